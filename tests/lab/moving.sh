# shellcheck shell=bash
# For lab tests whose hosts change their addresses, or are cloned.

# at N: prints the address in the lab's subnet that ends with N.
at() { "$LAB" ip 1 | sed "s/[0-9]*\$/$1/"; }
# move I N: replaces host I's address with the one in the lab's subnet that ends with N.
move() {
	x "$1" sh -ec "ip -4 addr flush dev eth0; ip addr add $(at "$2")/24 dev eth0
		ip route replace default via $(at 1)"
}
# copy_node I J: host J gets a copy of host I's data folder.
copy_node() { x "$1" tar -C /var/lib/swarmbox -c . | x "$2" tar -C /var/lib/swarmbox -x; }
node_id() { sb "$1" info --format '{{.Swarm.NodeID}}'; }
