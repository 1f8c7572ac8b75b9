#!/bin/bash
# Transfers under our systemd unit, beside a worker of a version without them (a135864, or PREVIOUS).
# Then copies in both directions with a worker of the release 7f8de1ea (or RELEASED), and with one of 0.3.
. "$(dirname "$0")/../lib.sh"
PREVIOUS=${PREVIOUS:-${BUILD:-$LAB_TREE/build}/a135864/build/swarmbox}
export LAB_INIT=systemd
lab_begin 3
RELEASED=${RELEASED:-${BUILD:-$LAB_TREE/build}/7f8de1ea/build/swarmbox}
[ -x "$RELEASED" ] || check "the release builds" "$LAB_TREE/tests/lab/previous" 7f8de1ea || lab_end
[ -x "$PREVIOUS" ] || check "the old version builds" "$LAB_TREE/tests/lab/previous" a135864 || PREVIOUS=

sb() { x "$1" /usr/local/bin/swarmbox "${@:2}"; }
# By a new file: the processes that outlive the daemon keep the old one in use.
put() { x "$1" sh -c 'cat >$0.tmp && chmod +x $0.tmp && mv $0.tmp $0' /usr/local/bin/swarmbox <"$2"; }
run_unit() {
	put "$1" "$2"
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
	check "joins" join 3 --token "$(token 1 worker)" "$(address 1)"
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

# So many files that today's nodes store them in packs, which the release does not know.
change_to() { x "$1" systemctl stop swarmbox && put "$1" "$2" && x "$1" systemctl start swarmbox; }
write_files() { sb 1 service exec db sh -c "cd /data; for i in \$(seq 300); do echo $1 \$i >$1\$i; done
	head -c 300000 /dev/urandom >$1"; }
sums() { sb 1 service exec db sh -c 'cd /data; md5sum * | md5sum'; }
has_pack() { has 'pack[12]' x "$1" find /var/lib/swarmbox/copies; }
move_to() {
	sb 1 node update --availability active "h$1" &&
		sb 1 node update --availability drain --wait "h$((3 - $1))" && eventually 30 is 1 running "$1"
}
check "the manager is the peer" sb 1 node update --availability active h1
check "many files" write_files new
check "are stored in packs" eventually 30 eval 'has_pack 1 && has_pack 2'
check "host 2 goes back to the release" change_to 2 "$RELEASED"
check "where the task writes more" eventually 30 write_files old
SUMS=$(sums)
check "the release sends them" move_to 1
check "all arrive" eventually 10 is "$SUMS" sums
check "the task writes again" write_files third
SUMS=$(sums)
check "the release fetches from packs" move_to 2
check "all arrive" eventually 10 is "$SUMS" sums
check "it has removed the packs" not has_pack 2

RELEASED=${BUILD:-$LAB_TREE/build}/47c62312/build/swarmbox
[ -x "$RELEASED" ] || check "0.3 builds" "$LAB_TREE/tests/lab/previous" 47c62312 || lab_end
round=0
for binary in "$SWARMBOX" "$RELEASED" "$SWARMBOX"; do
	check "host 2 changes to $binary" change_to 2 "$binary"
	for to in 1 2; do
		check "  the task writes" eventually 30 write_files "round$((++round))"
		SUMS=$(sums)
		check "  it moves to host $to" move_to $to
		check "  all arrive" eventually 10 is "$SUMS" sums
	done
done
lab_end
