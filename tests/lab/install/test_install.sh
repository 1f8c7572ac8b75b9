#!/bin/bash
# make install: the binary, its links, the unit files, and what a service manager runs.
. "$(dirname "$0")/../lib.sh"
lab_begin 1
root=$LAB_TMP/root
bin=$root/usr/bin
unit=$root/usr/lib/systemd/system/swarmbox.service
rc=$root/usr/share/swarmbox

# --old-file: installs the binary under test without building it again.
install_it() {
	make -s -C "$LAB_TREE" BUILD="$(dirname "$SWARMBOX")" -o "$(dirname "$SWARMBOX")/swarmbox" \
		DESTDIR="$root" PREFIX=/usr "$@" install
}
links() {
	local a
	for a in $("$SWARMBOX" --list); do
		[ "$(readlink "$bin/swarmbox-$a")" = swarmbox ] || echo "swarmbox-$a: no link"
		"$bin/swarmbox-$a" --help >"$LAB_TMP/help" || echo "swarmbox-$a --help: $?"
		grep -q "^Usage: *swarmbox[ -]$a" "$LAB_TMP/help" || head -n 1 "$LAB_TMP/help"
	done
}

check "install" install_it
check "the binary" cmp "$SWARMBOX" "$bin/swarmbox"
check "the manual" diff -r "$LAB_TREE/docs" "$root/usr/share/doc/swarmbox/docs"
check "each link is its applet" is "" links
check "no mark is left in a unit" not grep -r @BIN@ "$root/usr"
check "the units name the binary" is 3 sh -c "grep -rl /usr/bin/swarmbox $root/usr/lib $rc | wc -l"
for i in openrc procd; do
	check "$i's is a shell script" sh -n "$rc/$i/swarmbox"
	check "INIT=$i installs it" install_it INIT=$i
	check "as a program" test -x "$root/etc/init.d/swarmbox"
	check "and no other's" cmp "$rc/$i/swarmbox" "$root/etc/init.d/swarmbox"
done
if command -v systemd-analyze >/dev/null; then
	# The check wants the program where the unit says it is.
	sed "s,/usr/bin/,$bin/," "$unit" >"$LAB_TMP/swarmbox.service"
	check "systemd takes the unit" \
		is "" systemd-analyze verify --man=no "$LAB_TMP/swarmbox.service"
else
	unavailable "systemd takes the unit" "no systemd-analyze"
fi

# What the unit runs, with the rights that it leaves, and an exit status to look at.
rights_left=$(sed -n 's/^CapabilityBoundingSet=//p' "$unit" | sed 's/CAP_/,+/g' | tr -d ' \n' | tr A-Z a-z)
manager() {
	x 1 sh -c "setsid -f sh -c 'setpriv --no-new-privs --bounding-set=-all$rights_left \
		$bin/swarmbox manager >/run/out 2>&1; echo \$? >/run/status'"
}
started() { d 1 inspect -f '{{.State.StartedAt}}' "$(d 1 ps -q --filter name=web)"; }
terminate() { x 1 sh -c 'rm -f /run/status; kill $(pidof swarmbox)'; }

check "before there is a swarm, the unit's command" manager
check "answers docker's" eventually 5 has "Swarm: inactive" api 1 info
check "SIGTERM" terminate
check "ends it" eventually 5 is 0 x 1 cat /run/status
check "init tells how it starts again" has "After a reboot, start this node" x 1 "$bin/swarmbox-init"
check "a second daemon ends after its wait for the lock" fails "in use by another swarmbox daemon" \
	x 1 timeout $((10 + PATIENCE_S)) "$bin/swarmbox" manager
check "a service" sb 1 service create --name web --publish 8080:80 lab/box
before=$(started)
sb_kill 1 TERM
check "the unit's command" manager
check "goes on with the swarm" eventually 10 has "1/1" sb 1 service ls
check "a network" sb 1 network create -d overlay back
check "and a service in it" sb 1 service create --name db --network back lab/box
check "the kernel refuses nothing" not x 1 grep -iE "refused a|not permitted" /run/out
check "it ends" sb 1 service rm db
check "and its container" eventually 20 is 1 running 1
check "SIGTERM" terminate
check "ends it with status 0" eventually 10 is 0 x 1 cat /run/status
check "no process is left" eventually 5 not x 1 pidof swarmbox
check "containers run on" is 1 running 1
check "started once more" manager
check "answers" eventually 10 has "1/1" sb 1 service ls
check "with the same container" is "$before" started
check "is served" eventually 5 has . x 1 curl -sf -m 2 http://127.0.0.1:8080/cgi-bin/who
# lb and dns take traffic from anybody: they may bind low ports, and make the system calls of their
# lists.
rights() {
	x 1 sh -c 'for p in $(pidof swarmbox); do
		grep -q netmap "/proc/$p/cmdline" && cat "/proc/$p/status"
	done' | awk '/^(CapEff|NoNewPrivs|Seccomp):/ {printf "%s ", $2}'
}
check "lb and dns have given up all that they do not need" \
	is "0000000000000400 1 2 0000000000000400 1 2 " rights
check "uninstall" make -s -C "$LAB_TREE" DESTDIR="$root" PREFIX=/usr uninstall
check "leaves no file" is "" find "$root" ! -type d
lab_end
