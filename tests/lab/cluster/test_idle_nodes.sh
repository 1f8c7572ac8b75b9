#!/bin/bash
# Idle nodes fall quiet, and still find faults. tests/bench/idle has the figures.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

is_well() { has '^All is well' sb 1 health; }
packets() { x 2 nft list chain inet count "$1" | grep -oP 'packets \K\d+'; }
# pauses CHAIN SECONDS: succeeds if host 2 sends no packet that the nftables chain CHAIN counts
# during that time.
pauses() { always "$2" is "$(packets "$1")" packets "$1"; }
silences() { sb 1 logs | awk '/a node does not answer/ { n++ } END { print n + 0 }'; }
sessions() { sb 1 logs | grep -c 'is with node'; }

check "counters" x 2 nft 'add table inet count
	add chain inet count networks { type filter hook output priority 0; }
	add chain inet count session { type filter hook output priority 0; }
	add rule inet count networks udp dport 2377 counter
	add rule inet count session tcp dport 2377 counter'
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a service with a port runs there" sb 1 service create -q --name web -p 8080:80 \
	--constraint node.role==worker lab/box
check "the networks fall quiet" eventually 20 pauses networks 12

for wrong in 4s 2h soon -1m ''; do
	check "a heartbeat of '$wrong' is refused" fails 'from 5s to 1h' sb 1 node update --heartbeat="$wrong" h2
done
before=$(sessions)
check "a long heartbeat" sb 1 node update --heartbeat 10m h2
check "  the session falls quiet" eventually 5 pauses session 20
check "  the link is lost" "$LAB" cut 2
check "  the node stays ready" always 8 not has Down sb 1 node ls
check "  the link returns" "$LAB" heal 2
check "  the node takes an order" sb 1 service scale web=2
check "  all in one session" is "$before" sessions
check "  all is well" eventually 10 is_well
check "the usual heartbeat" sb 1 node update --heartbeat default h2
check "  the probes are back" eventually 5 not pauses session 3

check "the port answers" eventually 5 x 0 curl -sf -m 2 "http://$("$LAB" ip 1):8080/cgi-bin/who"
before=$(silences)
check "the worker loses power" "$LAB" crash 2
check "  it is down" eventually 5 has Down sb 1 node ls
check "  and silent" eventually 40 not is "$before" silences
check "  its tasks are removed" sb 1 service scale -d web=0
check "  it boots" "$LAB" boot 2
check "  the tunnel stays closed until it has no task" x 2 "$WIRE_TABLES" -I INPUT -p udp --dport 2377 -j DROP
check "  it starts" start 2
check "  it is ready" eventually 10 not has Down sb 1 node ls
check "  its tasks are gone" eventually 10 is '' sb 1 service ps -q web
check "  the tunnel is opened" x 2 "$WIRE_TABLES" -D INPUT -p udp --dport 2377 -j DROP
check "  no warning about its silence stays" eventually 20 always 12 is_well

check "a long heartbeat again" sb 1 node update --heartbeat 10m h2
check "  the manager is paused" sb 1 node update --availability pause h1
check "  a fenced task runs on the worker" sb 1 service create -q --name db --mount source=data,target=/data \
	--label swarmbox.copy=1h --label swarmbox.copy.wait=4s --label swarmbox.copy.fence=true lab/box
check "  the manager is active" sb 1 node update --availability active h1
check "  the task keeps running" always 8 is 1 running 2
check "  the link is lost" "$LAB" cut 2
check "  the node stops the task long before its next heartbeat" eventually 10 is 0 running 2
lab_end
