#!/bin/bash
# Breaks a swarm from outside. Each time, traffic recovers, or `health` names the node and the true
# cause within 30 s; and each finding ends with its cause. SHORT=1 omits most ways.
# test_host_changes.sh has the breaks that change the settings of a host, and test_vxlan_port.sh those
# of a swarm that does not encrypt.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3

h1=$("$LAB" ip 1)
task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2" | head -1; }
# each_task_answers CMD...: succeeds if three different tasks answer CMD's six requests.
each_task_answers() {
	local names
	names=$("$@") && [ "$(cut -d' ' -f1 <<<"$names" | sort -u | wc -l)" = 3 ]
}
from_outside() { x 0 curl -sf -m 4 --fail-early -H 'Connection: close' "http://$("$LAB" ip "$1"):$2/cgi-bin/who?[1-6]"; }
from_task() {
	d "$1" exec "$(task "$1" "$2")" sh -ec "for i in 1 2 3 4 5 6; do timeout 4 wget -q -O - http://$2/cgi-bin/who; done"
}
traffic_works() {
	local host
	for host in 1 2 3; do
		echo "host $host"
		each_task_answers from_outside "$host" 8080 && from_outside "$host" 8000 >/dev/null &&
			each_task_answers from_task "$host" web &&
			each_task_answers from_task "$host" vault || return 1
	done
}
is_well() { has '^All is well' sb 1 health; }
# health_says REGEX: `health` prints a matching warning, and exits with 1 or 2.
health_says() { has "^(warning|critical) +$1" sb 1 health && exits '1|2' sb 1 health; }
on() { x "$1" sh -ec "$2"; }
helper() { sb_signal "$1" "$2" "swarmbox $3 "; }

# named WHAT REGEX HOST BREAK MEND: runs the shell line BREAK on the host, and checks that `health`
# reports the problem until the line MEND fixes it.
named() {
	check "$1" on "$3" "$4"
	check "  health names it" eventually 30 health_says "$2"
	[ $# = 5 ] || "${@:6}"
	check "  it is mended" on "$3" "$5"
	check "  the finding ends" eventually 30 is_well
	check "  traffic works" eventually 10 traffic_works
}
# mended WHAT CMD...: checks that traffic and health recover after the command.
mended() {
	check "$1" "${@:2}"
	check "  traffic recovers" eventually 30 traffic_works
	check "  all is well" eventually 30 is_well
}
# filter HOOK RULE: prints a shell line that adds a firewall rule, as another program would.
filter() { echo "nft 'add table ip other; add chain ip other c { type filter hook $1 priority -150; }; add rule ip other c $2'"; }
unfilter='nft delete table ip other'

check "init" sb 1 init --advertise-addr "$(address 1)"
worker=$(token 1 worker)
for host in 2 3; do check "host $host joins" join $host --token "$worker" "$(address 1)"; done
for network in front back; do check "a network" sb 1 network create -d overlay $network; done
check "a service with a port and a route" sb 1 service create --name web --mode global \
	--network front -p 8080:80 --label swarmbox.http.port=80 --label swarmbox.http.listen=8000 lab/box
check "a service in the other network" sb 1 service create --name vault --mode global \
	--network back lab/box
check "traffic works" eventually 20 traffic_works
check "a healthy swarm has no finding" always 12 is_well
for host in 1 2 3; do
	check "host $host has logged no error" not has ' error ' sb $host logs
done
check "network doctor finds nothing" has ' 0 problems found' sb 1 network doctor

all_readers_agree() {
	check "  the metrics have it" has '^swarm_node_problem\{node="h[13]",rule="port_unreached",subject="h2"' \
		x 1 curl -s --unix-socket /run/swarmbox/docker.sock http://node/metrics
	check "  so has the page's data" has port_unreached \
		x 1 curl -s -H "X-Swarmbox-Level: $NEW_LEVEL" --unix-socket /run/swarmbox/docker.sock http://node/swarm/view
	check "  network doctor" eventually 10 has '^h1: at h2 it cannot reach port 8080' sb 1 network doctor
	check "  and the doctor of one host" eventually 10 has 'cannot reach port 8080' sb 1 doctor
}
named "a firewall drops a published port" '.*: at h2 it cannot reach port 8080 of service web: (its|some) connections get no answer' \
	2 "$(filter prerouting 'tcp dport 8080 drop')" "$unfilter" all_readers_agree
mended "lb is killed" helper 2 KILL lb
mended "dns is killed" helper 2 KILL dns
mended "the tunnel is killed" helper 2 KILL tunnel
mended "the swarm's table is deleted" x 2 nft delete table ip swarmbox

if [ -n "${SHORT:-}" ]; then
	lab_end
	exit
fi

named "a firewall resets a published port" '.*: at h2 it cannot reach port 8080 .* are rejected' \
	2 "$(filter prerouting "iifname eth0 tcp dport 8080 reject with tcp reset")" "$unfilter"
named "a firewall rejects a route's port" ".*: at h2 it cannot reach lb's port 8000.*ufw allow 8000/tcp" \
	2 "$(filter input 'tcp dport 8000 reject')" "$unfilter"
doctor_says() { check "  so does network doctor" has "$1" sb 1 network doctor; }
blames_only_the_tunnel() {
	doctor_says '^h3: its containers in encrypted networks cannot reach those on h1'
	check "  no finding names a port or VXLAN" not has 'cannot reach port|4789' eval 'sb 1 health; sb 1 network doctor; :'
	check "  clients get the other tasks" eventually 5 from_outside 1 8080
}
check "a firewall drops plain VXLAN" on 3 "$(filter input 'udp dport 4789 drop')"
check "  network doctor finds nothing" has ' 0 problems found' sb 1 network doctor
check "  nor does health" always 12 is_well
mended "  it is opened" on 3 "$unfilter"
named "a firewall drops the tunnel" '.*encrypted networks cannot reach those on h3.*2377' \
	3 "$(filter input 'udp dport 2377 drop')" "$unfilter" blames_only_the_tunnel
named "it drops the tunnel from one host only" 'node h3: .*cannot reach those on h1.*2377' \
	3 "$(filter input "ip saddr $h1 udp dport 2377 drop")" "$unfilter"
named "it drops what comes out of the tunnel" '.*cannot reach those on h3.*4790/udp from the interface swarmbox0' \
	3 "$(filter input 'iifname swarmbox0 drop')" "$unfilter"
named "a path loses full packets" '.*its small packets reach h3, but no full ones' \
	3 "$(filter prerouting 'iifname eth0 meta l4proto udp ip length gt 1300 drop')" "$unfilter" \
	doctor_says '^h3: it receives small packets from h1, but no full ones'
named "a firewall drops what is forwarded to tasks" '.*cannot reach the tasks on h2 in the network' \
	2 "$(filter forward 'oifname "sb-*" drop')" "$unfilter"

named "a firewall drops tasks' questions for names" '.*: dns on h2 does not answer tasks.*port 53' \
	2 "$(filter input 'udp dport 53 drop')" "$unfilter"

named "a firewall drops only new questions" '.*: dns on h2 does not answer tasks.*port 53' \
	2 "$(filter input 'iifname "sb-*" ct state new meta l4proto udp drop')" "$unfilter"

check "a port at 127.0.0.1, and one at an address of no node" sb 1 service create -q --name bound \
	-p 127.0.0.1:8090:80 -p 198.51.100.7:8091:80 lab/box
check "  health names the address" eventually 30 health_says 'no running node has the address 198.51.100.7.*port 8091 of service bound'
check "  one node gets it" x 3 ip address add 198.51.100.7/32 dev lo
check "  the finding ends" eventually 30 is_well
check "  also for the doctors" eval 'sb 1 network doctor && sb 2 doctor'
check "  and in the metrics" not has port_address x 1 curl -s --unix-socket /run/swarmbox/docker.sock http://node/metrics
named "a firewall drops that port" 'node h2: at h2 it cannot reach port 8090 of service bound' \
	2 "$(filter output 'tcp dport 8090 drop')" "$unfilter"
mended "  the service is removed" sb 1 service rm bound

check "lb hangs" helper 2 STOP lb
check "  health names it" eventually 30 health_says 'node h2: its process lb hangs'
mended "  it is replaced" true
check "dns hangs" helper 3 STOP dns
check "  health names it" eventually 30 health_says 'node h3: its process dns hangs'
mended "  it is replaced" true

check "another program has a port" d 2 run -d --name squatter --network host lab/box httpd -f -p 8001
check "  a route wants it" sb 1 service create --name late --label swarmbox.http.port=80 \
	--label swarmbox.http.listen=8001 lab/box
check "  health names it" eventually 30 health_says 'node h2: it does not serve port 8001/tcp: .*in use'
mended "  the program ends" d 2 rm -f squatter

check "a port is closed on purpose" on 2 "$(filter prerouting 'tcp dport 8080 drop')"
check "  health names it" eventually 30 health_says '.*swarmbox.probes=off'
check "  the label is set" sb 1 service update -d --label-add swarmbox.probes=off web
check "  the finding ends" eventually 30 is_well
check "  the label is removed" sb 1 service update -d --label-rm swarmbox.probes web
mended "  the port is opened" on 2 "$unfilter"

# The server ends after its first connection.
check "a server that takes one connection" sb 1 service create --name once --restart-condition none \
	-p 8082:82 lab/box nc -l -p 82 -e echo hello
check "  the nodes' tries do not reach it" always 15 is 1/1 sb 1 service ls -f name=once --format '{{.Replicas}}'
check "  a client does" has hello x 0 busybox nc "$h1" 8082
check "  it is removed" sb 1 service rm once
check "a service publishes a port at which it does not listen" sb 1 service create --name deaf -p 8083:83 lab/box
check "a route's program listens at 127.0.0.1" sb 1 service create -q --name shy --label swarmbox.http.port=84 \
	--label swarmbox.http.host=shy lab/box httpd -f -p 127.0.0.1:84
check "  a notice says so" eventually 75 has '^notice .*service deaf refuse connections to their port 83' sb 1 health
check "  of both" eventually 15 has '^notice .*service shy refuse connections to their port 84' sb 1 health
mended "  they are removed" sb 1 service rm deaf shy

lab_end
