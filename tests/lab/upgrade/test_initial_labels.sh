#!/bin/bash
# `health` lists the labels of a new swarm that the data of an older release lacks, and its command adopts
# them. A new swarm lacks none, whatever its options.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
lab_begin 2

notices() { sb 1 health | grep 'lacks labels' || true; }
listed() { notices | sed -n 's/^notice .* are off: \(.*\)\. To adopt .*/\1/p'; }
labels() { x 1 curl -sSf --unix-socket /run/swarmbox/docker.sock http://swarm/swarm | grep -o '"Labels":{[^}]*}'; }
# restore COMMIT: host 1 runs that release's swarm, without its services and its other node.
restore() {
	local golden=$LAB_TREE/tests/golden/$1
	host_clean 1 && sb 1 restore --key-file "$golden/manager.backup.key" "$golden/manager.backup" &&
		sb 1 init --force-new-cluster --advertise-addr "$(address 1)" &&
		eventually 20 has "Level: $NEW_LEVEL" sb 1 info &&
		sb 1 service ls -q | x 1 xargs "$SWARMBOX" service rm && sb 1 node rm --force h2
}
adopt() {
	local words
	read -ra words < <(notices | sed -n "s/.*run 'swarmbox \([^']*\)'.*/\1/p") && sb 1 "${words[@]}"
}

check "a new swarm with each setting off" sb 1 init --advertise-addr "$(address 1)" \
	--{encryption,exclusive-hosts,follow-manager,ipv6,limit-logs,prune-images}=false --short-names=inside
check "  has no notice" has '^All is well' sb 1 health

check "the swarm of 0.8" restore d94d3e7d
check "  lacks no label" is "" notices
check "the swarm of 0.7" restore 25d82f3d
check "  lacks one" is swarmbox.encryption listed
check "  which the operator turns off" sb 1 swarm update --encryption=false
check "  and so ends the notice" is "" notices

check "the swarm of 0.2" restore 7f8de1ea || lab_end
check "  gets a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  which is ready" eventually 20 has 'h2 +Ready' sb 1 node ls
all=$(echo swarmbox.{encryption,follow-manager,ipv6,limit-logs,prune-images,exclusive-hosts,short-names})
check "  lacks all seven, in one notice" is "${all// /, }" listed
check "  its lost volume is given up" eventually 30 sb 1 volume rm --force data.1
check "  and the notice is no warning" eventually 30 sb 1 health
before=$(labels)
x 2 iptables -I INPUT -p udp --dport 2377 -j DROP
check "while the tunnel's port is closed, its command fails" exits 1 adopt
check "  and changes no label" is "$before" labels
x 2 iptables -D INPUT -p udp --dport 2377 -j DROP
check "otherwise it adopts them" adopt
check "  so the swarm encrypts" has "Encryption: on" sb 1 info
check "  and the notice is gone" is "" notices
lab_end
