#!/bin/bash
# One of two engines fails. If its containers end with it, they are replaced on the other host
# at once. With live-restore they stay until one ends. The node gets no new tasks, and `node ls`
# says why.
. "$(dirname "$0")/../lib.sh"
lab_begin 2

# on I: the tasks of web that the swarm has running on host I.
on() { sb 1 service ps web | awk -v h="h$1" '$4 == h && $5 == "Running" && $6 == "Running"' | wc -l; }
spread() { echo "$(on 1) $(on 2)"; }
node() { sb 1 node ls | grep " h2 "; }
elsewhere() { sb 1 service ps "$1" | awk '$4 == "h1" && $6 == "Running"' | wc -l; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a worker has the networks of its host" has 'bridge +bridge +local' api 2 network ls
check "four replicas" sb 1 service create --detach --name web --replicas 4 lab/box
check "two on each host" eventually 10 is "2 2" spread

check "an engine stops with its containers" "$LAB" stop 2
check "all replicas run on the other host" eventually 20 is "4 0" spread
check "in as many containers" is 4 running 1
check "node ls says why" has "Down \(engine does not answer" node
check "a new service" sb 1 service create --detach --name more --replicas 3 lab/box
check "runs elsewhere" eventually 10 is 3 elsewhere more
check "and has nothing there" not has " h2 " sb 1 service ps more
check "remove it" sb 1 service rm more

x 2 sh -c 'echo "{\"live-restore\": true}" >/etc/docker/daemon.json'
check "the engine starts, with live-restore" "$LAB" start 2
check "its node is ready" eventually 10 has " Ready " node
check "and runs nothing that runs elsewhere" eventually 10 is 0 running 2
check "four more replicas" sb 1 service scale --detach web=8
check "go there" eventually 10 is "4 4" spread
one=$(d 2 inspect -f '{{.State.Pid}}' "$(d 2 ps -q | head -1)")
check "the engine stops, its containers live" "$LAB" stop 2
check "node ls says so" eventually 5 has "Disconnected \(engine does not answer" node
check "one of them ends" x 2 kill -9 "$one"
check "it alone runs on the other host" eventually 20 is "5 3" spread
check "a new service" sb 1 service create --detach --name more --replicas 3 lab/box
check "runs elsewhere" eventually 10 is 3 elsewhere more
check "and has nothing there" not has " h2 " sb 1 service ps more
check "after the grace time of 5 minutes all run elsewhere" eventually 330 is "8 0" spread
check "the engine starts" "$LAB" start 2
check "and ends what runs elsewhere" eventually 20 is 0 running 2
check "a task there" sb 1 service create --quiet --name stuck --constraint node.hostname==h2 lab/box
shim=$(x 2 awk '/^PPid/ {print $2}' "/proc/$(d 2 inspect -f '{{.State.Pid}}' "$(d 2 ps -q)")/status")
check "its runtime hangs" x 2 kill -STOP "$shim"
check "while it is removed" sb 1 service rm stuck
check "the node stays ready" always 100 has " Ready " node
lab_end
