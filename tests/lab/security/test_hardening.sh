#!/bin/bash
# The shipped binary's hardening takes effect, in a running process and in test code that is
# compiled with the same flags.
. "$(dirname "$0")/../lib.sh"
lab_begin 0
T=$LAB_TMP
build=${SWARMBOX%/*}

# Prints the permissions of each page of the RELRO segment in process $1, without repetitions.
relro_pages() {
	python3 - "$1" "$(readelf -lW "$SWARMBOX" | awk '$1 == "GNU_RELRO" { print $3, $6 }')" <<-'END'
		import os, sys
		maps = [line.split() for line in open(f"/proc/{sys.argv[1]}/maps")]
		spans = [([int(n, 16) for n in m[0].split("-")], m[1]) for m in maps]
		base = next(span[0] for (span, _), m in zip(spans, maps) if m[-1] == os.readlink(f"/proc/{sys.argv[1]}/exe"))
		begin, size = (int(n, 16) for n in sys.argv[2].split())
		print(*{mode for (a, b), mode in spans if a < base + begin + size and b > base + begin})
	END
}
writable_code() { awk '$2 ~ /wx/' "/proc/$1/maps"; }

# Compiles like the release, and links with the libraries' musl.
overflow_make() {
	cat >"$T/overflow.c" <<-'END'
		#include <stdio.h>
		#include <stdlib.h>
		#include <string.h>
		static char to[8], from[64] = "text";
		int main(int argc, char **argv)
		{
			size_t n = (size_t)atoi(argv[argc - 1]);

			if (strcmp(argv[1], "memcpy") == 0)
				memcpy(to, from, n);
			if (strcmp(argv[1], "memmove") == 0)
				memmove(to, from, n);
			if (strcmp(argv[1], "memset") == 0)
				memset(to, 0, n);
			if (strcmp(argv[1], "snprintf") == 0)
				snprintf(to, n, "%s", argv[2]);
			if (strcmp(argv[1], "source") == 0)
				memcpy(from, to, n);
			return puts(to) < 0 || puts(from) < 0;
		}
	END
	make -s -C "$LAB_TREE" -f Makefile -f - BUILD="$build" "$T/overflow" <<-END
		$T/overflow.o: ; \$(cc_release) \$(flags_release) -c $T/overflow.c -o \$@
		$T/overflow: $T/overflow.o ; \$(link_release)
	END
}
signal_of() { "$@" >/dev/null 2>&1; [ $? -gt 128 ] && echo killed || echo ended; }

unshare -n "$SWARMBOX" dns --listen 0.0.0.0:53 --netmap /dev/null >"$T/log" 2>&1 &
pid=$!
check "a process runs" eventually 60 grep -q :0035 "/proc/$pid/net/udp"
check "its relocated constants are read-only" is r--p relro_pages $pid
check "no page is both writable and executable" is "" writable_code $pid
kill $pid
check "the binary has a build id" has "Build ID: [0-9a-f]{40}" readelf -n "$SWARMBOX"
case $(uname -m) in
x86_64) check "functions begin with a landing pad" has endbr64 objdump --disassemble=main "$SWARMBOX.debug" ;;
aarch64) check "functions sign their return address" has paciasp objdump --disassemble=main "$SWARMBOX.debug" ;;
esac

check "a program with the release's flags" overflow_make
for call in memcpy memmove memset snprintf source; do
	check "$call: all of a buffer" is ended signal_of "$T/overflow" $call 8
	check "$call: one byte more ends the process" is killed signal_of "$T/overflow" $call 9
done
lab_end
