#!/bin/bash
# Under systemd, the service takes over from a daemon that init has started: after `make install`, and
# with a copied binary. Each takes a project's data through a reboot, `leave` and a new `init`.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/install/daemon_service.sh
. "$(dirname "$0")/daemon_service.sh"
LAB_INIT=systemd lab_begin 1
own_unit=/etc/systemd/system/swarmbox.service

sb() { x 1 /usr/local/bin/swarmbox "${@:2}"; }
unit() { x 1 systemctl show -p "$1" --value swarmbox; }
in_unit() { is "$(unit MainPID)" daemon 1 && is 0 unit NRestarts; }
strays() { run 'for p in $(pidof swarmbox); do grep -L swarmbox.service /proc/$p/cgroup; done; true'; }
# Succeeds once host 1 has rebooted. It does not enter a host that is shutting down, because systemd
# would stop the entering process too.
has_rebooted() { host_pid 1 && [ "$REPLY" != "$1" ] && run systemctl is-active swarmbox; }
make_it() {
	make -s -C "$LAB_TREE" BUILD="$(dirname "$SWARMBOX")" -o "$(dirname "$SWARMBOX")/swarmbox" \
		DESTDIR="/proc/$("$LAB" pid 1)/root" "$1"
}

# lives_on ORDERS: runs the checks after systemd has taken over the daemon. ORDERS is the expected
# text of the project's file.
lives_on() {
	local init
	init=$("$LAB" pid 1)
	check "  the daemon is the service's" in_unit
	check "  and so are its helpers" eventually 10 is "" strays
	check "  a reboot" x 1 systemctl --no-block reboot
	check "  starts the service" eventually 60 has_rebooted "$init"
	check "  and the project, with its data" eventually 30 serves "$1"
	check "  which takes more" order ,later
	check "  leave" sb 1 leave --force
	check "  a new init asks the service" not has "daemon install" sb 1 init
	check "  which is still the only daemon" in_unit
	check "  the project runs again" shop_up swarmbox
	check "  with all its data" eventually 10 serves "$1,later"
}

check "make install" make_it install
run install -dm 700 /var/lib/swarmbox
check "init without root says so" fails "run this as root" x 1 setpriv --reuid 65534 swarmbox init
check "init names the command" has '^    swarmbox daemon install$' run swarmbox init
check "a project" shop_up swarmbox
check "  writes" order first
check "  and serves" eventually 10 serves first
check "a user is told of the engine's group" fails "needs root, or the group .* docker" \
	x 1 setpriv --reuid 65534 --regid 65534 --clear-groups swarmbox node ls
check "  which suffices" has Leader x 1 setpriv --reuid 65534 --regid 65534 --groups docker swarmbox node ls
check "a daemon by hand does not take over" fails "in use by another" sb 1 manager
check "systemctl takes over under requests" under_requests run systemctl enable --now swarmbox
lives_on first
check "a second service" run systemd-run --unit second /usr/local/bin/swarmbox manager
check "  gives up" eventually 10 is failed run systemctl show -p ActiveState --value second
check "a daemon for the background, too" fails "in use by another" sb 1 manager --foreground=false
check "  and the first stays" in_unit
check "systemctl stop" run systemctl stop swarmbox
check "  ends the daemon" is "" daemon 1
check "  and commands name the service" fails "start its service with 'systemctl start swarmbox'" sb 1 node ls
check "a daemon in the foreground" run systemd-run --unit front /usr/local/bin/swarmbox manager
check "  answers" eventually 10 sb 1 node ls
run systemctl start swarmbox
check "  and is not taken for the service" fails "runs in the foreground" sb 1 daemon install
run systemctl stop swarmbox front
check "daemon install keeps that unit" has "^Kept /usr/local/lib/" sb 1 daemon install
check "  and starts it" in_unit
check "leave" sb 1 leave --force
check "daemon uninstall keeps it, too" has "Kept /usr/local/lib/" sb 1 daemon uninstall
check "a node in another folder" sb 1 init --data-dir /srv/other
pid=$(daemon 1)
check "  fails the plain service" has "Job for swarmbox.service failed" run systemctl start swarmbox
check "  and keeps its daemon" is "$pid" daemon 1
check "  until daemon install passes that folder" has "has taken over" sb 1 daemon install
check "  to the same unit" has Leader sb 1 node ls
run 'swarmbox leave --force && swarmbox daemon uninstall; rm /etc/default/swarmbox' >/dev/null
check "a node with a port" sb 1 init --host tcp://127.0.0.1:2375
check "  fails the plain service, too" has "Job for swarmbox.service failed" run systemctl start swarmbox
check "  and daemon install" has "has taken over" sb 1 daemon install
check "  keeps the port" has Leader sb 1 -H tcp://127.0.0.1:2375 node ls
run 'swarmbox leave --force && swarmbox daemon uninstall' >/dev/null
check "make uninstall" make_it uninstall
run 'systemctl daemon-reload; rm -r /srv/shop /srv/other /etc/default/swarmbox'

copy="/tmp/my tools/swarmbox-linux-amd64" options="--data-dir '/srv/node state'"
put_binary "$copy"
check "not root" fails "this needs root" x 1 setpriv --reuid 65534 "$copy" daemon install
check "init of a copy names it, with its folder" has "^    '$copy' daemon install $options\$" \
	x 1 env -C /srv "$copy" init --data-dir "node state" --engine unix:///run/docker.sock
check "a project" shop_up "$copy"
check "  writes" order second
check "  and serves" eventually 10 serves second
check "other options are refused" fails "needs other options \($options\)" \
	x 1 "$copy" daemon install --data-dir /srv/other
put /bin/true /usr/local/bin/swarmbox
check "so is another binary in its place" fails "is a different binary" x 1 "$copy" daemon install
run rm /usr/local/bin/swarmbox
check "a read-only root is named" fails "Read-only file system: make that folder writable" \
	x 1 unshare -m sh -c 'mount -o remount,bind,ro / && "$0" daemon install' "$copy"
check "daemon install takes over under requests" under_requests has "has taken over" x 1 "$copy" daemon install
check "  and makes the links" has "Usage" run swarmbox-machine --help
pid=$(unit MainPID)
check "a second run" has "runs, and starts" x 1 "$copy" daemon install
check "  restarts nothing" is "$pid" unit MainPID
lives_on second
check "  in the same data folder" run 'test -e "/srv/node state/node.json" -a ! -e /var/lib/swarmbox/node.json'
before=$(container)
check "daemon uninstall" has "Removed $own_unit" sb 1 daemon uninstall
check "  ends the daemon" is "" daemon 1
check "  and leaves no unit" is "" run 'find /etc/systemd -name "swarmbox*"'
check "  also a second time" has "no service" sb 1 daemon uninstall
check "the next install finds the node" not has "waits for" sb 1 daemon install
check "  and its container" is "$before" container
run "echo Nice=1 >>$own_unit"
check "an edited unit stays" has "^Kept $own_unit" sb 1 daemon install
check "leave" sb 1 leave --force
check "  also after daemon uninstall" has "Kept $own_unit" sb 1 daemon uninstall
run "rm $own_unit /etc/default/swarmbox"

check "a locked swarm with its own runtime folder" has "daemon install --run-dir '/run/other'$" \
	sb 1 init --autolock --run-dir /run/other
check "  is not overlooked" fails "another --run-dir" sb 1 daemon install
check "  and needs its key after the takeover" has "is locked" sb 1 daemon install --run-dir /run/other
check "  in the service" in_unit
check "  whose socket the advice is about" fails "name the service's socket with -H" sb 1 node ls
lab_end
