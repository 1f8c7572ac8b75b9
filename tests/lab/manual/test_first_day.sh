#!/bin/bash
# What README.md tells a new user to do: a swarm of three hosts, two stacks, a host that is lost, a host
# that reboots, and back to nothing.
. "$(dirname "$0")/../lib.sh"
lab_begin 3

# run_line I LINE: runs a line that swarmbox has printed on host I.
run_line() {
	local i=$1
	read -ra words <<<"$2"
	[ "${words[0]}" = swarmbox ] && sb "$i" "${words[@]:1}"
}
served() { x 0 curl -sf -m $((2 + PATIENCE_S)) "http://$("$LAB" ip "$1"):$2/cgi-bin/who"; }
ready() { sb 2 node ls --format json | grep -c '"Status":"Ready"'; }
file() { printf 'services:\n  web:\n    image: lab/box\n    ports: ["%s:80"]\n    deploy: {replicas: 3}\n' "$1"; }

check "the first host" has "swarm join-token" sb 1 init
line=$(sb 1 swarm join-token manager | grep -o 'swarmbox join.*')
check "the printed line lets a host join" run_line 2 "$line"
check "and another one" run_line 3 "$line"
file 8081 >"$LAB_TMP/one.yml"
file 8082 >"$LAB_TMP/two.yml"
check "a stack" sb 1 stack deploy -c "$LAB_TMP/one.yml" one
check "from another host, too" sb 2 stack deploy -c "$LAB_TMP/two.yml" two
for i in 1 2 3; do check "host $i answers both" eventually 1 eval "served $i 8081 && served $i 8082"; done

check "a host is lost" "$LAB" crash 3
check "the stacks are served" eventually 10 served 2 8081
check "its tasks start elsewhere" eventually 60 has "h3 .*Down" sb 1 node ls
check "all of them" eventually 30 is 6 eval 'echo $(($(running 1) + $(running 2)))'
check "its node is demoted" sb 1 node demote h3
check "and removed" eventually 10 sb 1 node rm h3
check "a new host replaces it" host_clean 3
check "its daemon runs" start 3
check "docker's command lets it join, under the same name" has "joined a swarm as a manager" \
	api 3 swarm ${line#swarmbox }

check "a host reboots" eval '"$LAB" crash 1 && "$LAB" boot 1'
check "the stacks are served" eventually 10 served 2 8082
check "it says how to start the node" has "start it with" sb 1 node ls
check "it starts" sb 1 manager --foreground=false
check "all are ready" eventually 20 is 3 ready
check "host 1 answers" eventually 20 served 1 8081

check "the stacks go" sb 1 stack rm one two
for i in 3 2 1; do check "host $i leaves" sb "$i" leave --force; done
left() { for i in 1 2 3; do d "$i" ps -aq; d "$i" network ls -q --filter driver=overlay; x "$i" ls /var/lib/swarmbox; done; }
check "nothing is left" is "" left
lab_end
