#!/bin/bash
# In a swarm that does not encrypt, `health` and `network doctor` name VXLAN's port, and the tunnel's
# only for a network with the option. test_outside_faults.sh has the breaks of a default swarm.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 2

is_well() { has '^All is well' sb 1 health; }
findings() { sb 1 health || :; sb 1 network doctor || :; }
filter() { x 2 nft "add table ip other; add chain ip other c { type filter hook input priority 0; }; add rule ip other c $1"; }
mend() {
	check "  it is mended" x 2 nft delete table ip other
	check "  the finding ends" eventually 30 is_well
}

# The ingress network is created while encryption is on, so the nodes have the same MAC addresses
# with and without the tunnel.
check "init" sb 1 init --advertise-addr "$(address 1)"
check "encryption is turned off" sb 1 swarm update --encryption=false
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a service with a port" sb 1 service create -q --name web --mode global -p 8080:80 lab/box
check "a firewall drops the tunnel" filter 'udp dport 2377 drop'
check "  which no network needs" has ' 0 problems found' sb 1 network doctor
check "a network with the option" sb 1 network create -d overlay --opt encrypted secret
check "  and a service in it" sb 1 service create -q --name vault --mode global --network secret lab/box
check "  health names the port" eventually 30 has '^warning .*cannot reach those on h2.*2377/udp' sb 1 health
check "  so does network doctor" has '^h1: its containers in encrypted networks cannot reach those on h2' sb 1 network doctor
check "  and neither blames VXLAN" not has 4789 findings
mend

check "a firewall drops VXLAN" filter 'udp dport 4789 drop'
check "  health names the port" eventually 30 has '^warning .*packets of the swarm.s networks from h2.*4789' sb 1 health
check "  so does network doctor" has '^h2: it receives no packets of the swarm.s networks from h1' sb 1 network doctor
check "  and neither blames the tunnel" not has 2377 findings
mend

cp -a /etc/ufw "$LAB_TMP/ufw"
x 2 mount --bind "$LAB_TMP/ufw" /etc/ufw
x 2 sh -c 'ufw logging off; ufw allow 2377; ufw --force enable' >/dev/null
check "ufw's closed port is named" eventually 15 has "h2.*ufw closes port 4789/udp.*ufw allow 4789/udp" sb 1 health
check "  that rule" x 2 ufw allow 4789/udp
check "  helps" eventually 30 is_well
lab_end
