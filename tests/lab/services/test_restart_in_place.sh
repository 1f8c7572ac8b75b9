#!/bin/bash
# A worker starts the same container again: after a crash, without its manager, after the engine's restart and
# after a power cut.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"

# The program notes each start, exits with the status in /end, and with 0 at SIGTERM.
# shellcheck disable=SC2016 # the container's shell expands it
PROGRAM='trap "exit 0" TERM; echo started; echo >>/starts
	until [ -s /end ]; do sleep 0.3; done; status=$(cat /end); rm /end; exit $status'
create() { sb 1 service create -d --name "$@" lab/box sh -c "$PROGRAM"; }
kept() { create "$@" --container-label swarmbox.restart=in-place; }
ids() { d 2 ps -q "${@:2}" --filter "label=com.docker.swarm.service.name=$1"; }
inside() { d 2 exec "$(ids "$1")" sh -c "$2"; }
starts() { inside "$1" 'wc -l </starts'; }
end() { d 2 exec -d "$(ids "$1")" sh -c "echo $2 >/end"; }
by_hand() { d 2 "$1" "$(ids "$2" -a)"; }
shows() { eventually 20 has "$2" sb 1 service ps --no-trunc "$1"; }
identity() { inside db 'hostname; ip -4 addr | grep -o "inet [0-9.]*" | sort; cat /run/secrets/word'; }
namespace() { inside "$1" 'readlink /proc/self/ns/net'; }
shares() { is "$(namespace db)" namespace guest; }
secret() { echo sesame | sb 1 secret create word -; }

lab_begin 2
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "the manager is paused" sb 1 node update --availability pause h1
check "a secret" secret
check "a network" sb 1 network create -d overlay back
check "a database" kept db --secret word --network back -p 8080:80 --mount source=data,target=/data
check "a guest in its network" kept guest --share-network db
check "one with a check" kept checked --health-cmd '! cat /ill' --health-interval 1s --health-retries 1
check "one with an attempt" kept once --restart-condition on-failure --restart-max-attempts 1
check "a service that always restarts" kept ever --container-label swarmbox.restart.always=true
check "a service of Docker's rule" create plain --restart-condition on-failure --constraint node.hostname==h2
check "a job" create job --mode replicated-job --restart-condition none
check "all run" eventually 40 is 7 running 2 || lab_end
before=$(identity)

check "the database crashes" end db 3
check "and starts with its files" eventually 5 is 2 starts db
check "its guest follows it" eventually 10 shares
check "a first failure" end once 1
check "gets an attempt" eventually 5 is 2 starts once
check "a second failure" end once 4
check "gets none" shows once 'Exited.*\(4\)'

check "a check fails" inside checked 'echo disk is full >/ill'
check "ps has its output" shows checked 'Unhealthy.*disk is full'
check "the cause goes away" inside checked 'rm /ill'
check "the container recovers" shows checked 'Running +Running'
check "without a restart" is 1 starts checked
check "docker restart" by_hand restart checked
check "starts it once" eventually 5 is 2 starts checked
check "docker kill" by_hand kill checked
check "leaves it stopped" shows checked Stopped
check "docker start" by_hand start checked
check "is noticed" shows checked 'Running +Running'

check "the manager is cut off" "$LAB" cut 1
check "a pinned task crashes at once" end plain 1
check "its node restarts it" eventually 15 is 2 starts plain
check "a task that could move crashes" end checked 1
check "and so does the database" end db 1
check "which starts again" eventually 10 is 3 starts db
check "the other waits" always 2 is "" ids checked
check "the link returns" "$LAB" heal 1
check "and then it starts" eventually 30 is 4 starts checked
check "docker stop" by_hand stop checked
check "leaves it stopped, too" shows checked Stopped

power_cut() { "$LAB" crash 2 && "$LAB" boot 2 && sb 2 worker --foreground=false; }
engine_restart() { "$LAB" stop 2 && "$LAB" start 2; }
count=3
for outage in engine_restart power_cut; do
	# Podman's containers outlive its service.
	[[ $outage = engine_restart && ${LAB_ENGINE:-} = *podman* ]] && continue
	check "docker stop of the service that always restarts" by_hand stop ever
	check "holds for now" shows ever Stopped
	check "$outage" "$outage"
	check "the database has its files" eventually 40 is $((++count)) starts db
	check "its host name, address and secret" is "$before" identity
	check "and its guest" eventually 10 shares
	check "always means again" eventually 10 is $((count - 2)) starts ever
	check "the service of Docker's rule has a new task" eventually 20 is 1 starts plain
	check "and so has the job" eventually 20 is 1 starts job
	check "the stopped and the ended container stay down" is 5 running 2
done
check "the log has each start" is "$count" grep -c started <(sb 1 service logs db)
check "a one-off command" kept command --container-label swarmbox.one-off=true --restart-condition none
check "runs" eventually 20 is 1 starts command
check "until a power cut" power_cut
check "which is no success" eventually 40 has '"ExitCode": ?255' eval 'api 1 inspect "$(sb 1 service ps -q command)"'
lab_end
