#!/bin/bash
# Transfers under our systemd unit, beside a manager of a version without them (a135864, or PREVIOUS).
. "$(dirname "$0")/lib.sh"
only_slow "transfers beside an old node"
PREVIOUS=${PREVIOUS:-${BUILD:-$LAB_TREE/build}/a135864/build/swarmbox}
export LAB_INIT=systemd
lab_begin 3
[ -x "$PREVIOUS" ] || check "the old version builds" "$LAB_TREE/tests/lab/previous" a135864 || PREVIOUS=

sb() { x "$1" /usr/local/bin/swarmbox "${@:2}"; }
run_unit() {
	x "$1" sh -c 'cat >$0 && chmod +x $0' /usr/local/bin/swarmbox <"$2"
	sed s,@BIN@,/usr/local/bin, "$LAB_TREE/tools/units/swarmbox.service" |
		x "$1" sh -c 'cat >/etc/systemd/system/swarmbox.service; systemctl -q start swarmbox'
	eventually 20 has inactive sb "$1" info
}
copied() {
	sb 1 service create -q --name "$1" --copy-every 1s --stop-signal KILL "${@:3}" \
		--mount "source=$1,target=/data,volume-slot" "$2" sleep 1000
}

for i in 1 2; do check "host $i runs the unit" run_unit $i "$SWARMBOX"; done
check "init" sb 1 init --advertise-addr "$(address 1)"
d 1 tag lab/box lab/own
check "a service with copies" copied db lab/own
check "and another user's file" sb 1 service exec db sh -c \
	'cd /data; echo x >f; chown 70:70 . f; chmod 2710 . f'
if [ -n "$PREVIOUS" ]; then
	check "an old node" run_unit 3 "$PREVIOUS"
	check "joins" join 3 --token "$(token 1 manager)" "$(address 1)"
	check "and runs a task that wants copies" copied old lab/box --constraint node.hostname==h3
	check "which says why it has none" eventually 10 has "newer swarmbox" sb 1 service ps old
	check "it is no peer" has "no other node" sb 1 service ps db
	check "a push leaves it its own image" sb 1 image push -q lab/box
fi
check "a new node joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "as the peer" eventually 30 has "on h2" sb 1 service ps db
check "the task moves" sb 1 node update --availability drain --wait h1
check "with its file" is "70 2710 2" sb 1 service exec db stat -c '%u %a %s' /data/f
[ -z "$PREVIOUS" ] || check "the old node has logged no error" not has ' error ' sb 3 logs
lab_end
