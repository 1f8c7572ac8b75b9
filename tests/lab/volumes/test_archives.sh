#!/bin/bash
# `volume export` and `volume import`, with the archives and the readers of other programs.
# test_archives_faults.sh has several hosts, and failures.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archives.sh"
lab_begin 1
cd "$LAB_TMP" || exit 1

# Creates a tree with every kind of file and attribute that a volume may contain.
make_tree() (
	set -e
	long=$(printf 'long%.0s' {1..60})
	mkdir -p "tree/$long/$long" tree/empty tree/sticky
	cd tree
	head -c 300000 /dev/urandom >big
	for i in 1 3 5 7 9 11; do echo "$i" | dd of=holes bs=64K seek="$i" conv=notrunc status=none; done
	truncate -s 1M holes
	echo deep >"$long/$long/ü$long"
	touch nothing $'new\nline' $'latin-\xe9' ' blank' ./-dash capable
	ln big "$long/twin"
	ln -s "$long/$long" far
	ln -s /etc/passwd outside
	mkfifo pipe
	chown -h 3000000:70 big far . && chmod 4750 big && chmod 1777 sticky && chmod 700 .
	setfacl -m u:1234:rwx,g::r holes && setfacl -dm g:77:rx empty
	setfattr -n user.binary -v 0x000aff nothing
	setcap cap_net_bind_service=ep capable
	touch -d '1969-12-31 12:00:00' nothing
)
# describe FOLDER [TIME [ATTRIBUTES]]: prints everything about its files. TIME is a time format for
# `find -printf`.
describe() (
	cd "$1" || exit 2
	find . -printf "%p %y %m %U:%G %n %l ${2:-%T@}\n" | sed '/ d /s/ [0-9]*  /  /' | sort
	find . -type f -exec md5sum {} + | sort
	[ "${3:-yes}" = no ] || find . -print0 | sort -z | xargs -0 getfattr -hde hex -m '^(user|system|security.cap)'
)
same_as_tree() { diff -a <(describe tree "${@:2}") <(describe "$1" "${@:2}"); }
imports() { sb 1 volume import "$@" && same_as_tree "$(volume_folder 1 "$1")" "${TIME:-}" "${ATTRIBUTES:-}"; }
# unpacks PROGRAM OPTION...: checks that the program recreates the tree from our archive. bsdtar
# sets no time on ".".
unpacks() { mkdir "by-$1" && "$@" -C "by-$1" -xpf ours.tar && touch -r tree "by-$1" && same_as_tree "by-$1"; }
piped() { "${@:2}" | imports "$1"; }

for program in bsdtar setfacl setfattr setcap; do
	command -v $program >/dev/null || { unavailable archives "$program is missing" && lab_end; }
done
check "a tree" make_tree
check "init returns when its node is ready" has ' Ready ' x 1 sh -c \
	'"$0" init --advertise-addr "$1" >/dev/null && "$0" node ls' "$SWARMBOX" "$(address 1)"
released=$LAB_TREE/tests/golden/47c62312/volume.tar
mkdir released && tar -C released --xattrs --numeric-owner -xpf "$released"
check "an archive of 0.3 becomes a volume" sb 1 volume import released "$released"
check "  with all that tar finds in it" diff <(describe released) <(describe "$(volume_folder 1 released)")
# The order of the entries is the file system's, so the bytes may differ.
mkdir again && sb 1 volume export -q released | tar -C again --xattrs --numeric-owner -xpf -
check "  and its export has the same" diff <(describe released) <(describe again)
check "GNU tar's pax format becomes a new volume" piped new \
	tar -C tree --format=pax --xattrs --xattrs-include='*' --sparse -cf - .
check "which exports to a file" has "new: exported .*MB from h1" sb 1 volume export new "$PWD/ours.tar"
check "that only its owner reads" is 600 stat -c %a ours.tar
check "GNU tar unpacks it" unpacks tar --xattrs --xattrs-include='*'
check "bsdtar unpacks it" unpacks bsdtar
check "and so does an import" imports again "$PWD/ours.tar"
check "bsdtar's archive" piped bsd bsdtar -C tree --format=pax -cf - .
check "the holes stay" test "$(stat -c %b "$(volume_folder 1 again)/holes")" -lt 2048
# Prints the megabytes that the daemon has written. The count includes its jobs that have ended.
written_mb() { x 1 awk '/^wchar/ { print int($2 / 1000000) }' "/proc/$(daemon 1)/io"; }
head -c 20000000 /dev/urandom >large && tar --remove-files -cf large.tar large
before_mb=$(written_mb)
check "an archive of 20 MB" sb 1 volume import -q large "$PWD/large.tar"
check "  is written once" has '^2[01]$' echo $(($(written_mb) - before_mb))
# A rename cannot cross file systems, so the import copies the unpacked files.
mkdir far && x 1 sh -c "mount -t tmpfs none $PWD/far && mkdir $PWD/far/folder && touch $PWD/far/file"
far=/proc/$("$LAB" pid 1)/root$PWD/far
check "a folder on another disk" sb 1 volume import -q "$PWD/far/folder" "$PWD/ours.tar"
check "  gets the same" same_as_tree "$far/folder"
tar -C tree --sparse -cf single.tar holes
check "a single file there" sb 1 volume import -q "$PWD/far/file" "$PWD/single.tar"
check "  too" cmp tree/holes "$far/file"
ATTRIBUTES=no TIME=%Ts
check "GNU tar's own format" piped gnu tar -C tree --sparse -cf - .
touch tree/nothing # busybox has no times before 1970
check "busybox's archive" piped busybox busybox tar -C tree -cf - .
tar -cf wrapped.tar tree
check "an archive of the folder itself" imports wrapped --strip-components 1 "$PWD/wrapped.tar"
check "gets a hint" has "warning: everything is in the folder tree" sb 1 volume import wrapped "$PWD/wrapped.tar"

check "a service with two files that change together" counter_service db data
check "an export has them at one moment" exports_one_moment 1 data
inside db 'echo before >mark'
check "a backup" sb 1 volume export -q data -o "$PWD/backup.tar"
check "does not replace a file" fails "already exists" sb 1 volume export -q data "$PWD/backup.tar"
check "or hide a full disk" fails "No space left.*not complete" sb 1 volume export -q data /dev/full
check "or go to a terminal" has "is a terminal" script -qec "'$LAB' x 1 '$SWARMBOX' volume export data" /dev/null
inside db 'echo after >mark'
head -c 2048 backup.tar >cut.tar
gzip -k backup.tar
tar -C tree -P -cf escapes.tar ../cut.tar
while read -r file why; do
	check "$file is refused" fails "$why.*unchanged" sb 1 volume import -q data "$PWD/$file"
done <<EOF
cut.tar truncated
backup.tar.gz gzip -dc
tree/big not a tar archive
escapes.tar may leave the volume
EOF
check "and the data is intact" is after inside db 'cat mark'
check "a restore" sb 1 volume import data "$PWD/backup.tar"
check "gives the next task the backup's content" eventually 10 is before inside db 'cat mark'
check "and keeps the earlier content" is after sh -c "cat $(volume_folder 1 data).before-*/mark"
check "nothing staged stays" eventually 10 is "" staged 1
lab_end
