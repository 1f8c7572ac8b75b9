#!/bin/bash
# An autonomous worker boots without its manager. test_autonomous_machine.sh has a whole machine.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
SECRET=secret-$RANDOM-$RANDOM
STORE=/var/lib/swarmbox/assignments

create() { sb 1 service create -q --stop-signal KILL --name "$@"; }
needed() {
	check "$@" && return
	"$LAB" x 2 tail -n 30 /run/swarmbox/swarmbox.log
	lab_end
}
make_secrets() {
	echo "$SECRET" | sb 1 secret create key - &&
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=till.test \
			-addext subjectAltName=DNS:till.test -keyout - | sb 1 secret create cert -
}
get() { "$LAB" x 2 curl -sSk -m 5 --resolve "till.test:443:$("$LAB" ip 2)" "$@"; }
# Host 1 also runs a task of `till`. That task must receive no request while host 1 is unreachable.
pages() { for _ in 1 2 3 4; do get "$1" 2>&1; done | sort -u; }
services() { d 2 ps --format '{{.Label "com.docker.swarm.service.name"}}' | sort | xargs; }
container() { d 2 ps -q --filter "name=^$1"; }
start_of() { d 2 inspect -f '{{.Id}} {{.State.StartedAt}}' "$(container "$1")"; }
rows() { d 2 exec "$(container till)" timeout 5 wget -qO- db/rows | xargs; }
files() { "$LAB" x 2 find /var/lib/swarmbox -name 'assignments*' -printf '%f\n' | sort | xargs; }
power_cycle() { "$LAB" crash 2 && "$LAB" boot 2 && "$LAB" cut 2; }
late() {
	echo 'services: {app: {image: lab/box, deploy: {placement: {constraints: [node.hostname==h2]}}}}' >"$LAB_TMP/late.yaml"
	sb 1 compose -p late -f "$LAB_TMP/late.yaml" "$@"
}
own_rules() { sb 2 health --format json | grep -oP '"rule": ?"\K[^"]+' | xargs; }
start_daemon() { sb 2 worker --foreground=false; }

LAB_DISK_MB=64 lab_begin 2
PORT=http://$("$LAB" ip 2):8080
needed "init" sb 1 init --advertise-addr "$(address 1)"
needed "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
needed "secrets" make_secrets
needed "a network" sb 1 network create -d overlay shop
# shellcheck disable=SC2016 # the container's shell expands them
needed "a global service" create till --mode global --network shop -p 8080:80 --secret key -e V=v1 \
	-l swarmbox.http.host=till.test -l swarmbox.http.port=80 -l swarmbox.http.certificate=cert \
	lab/box sh -c 'echo $V $(cat /run/secrets/key) >/index.html; exec httpd -f -h /'
needed "the manager is paused" sb 1 node update --availability pause h1
needed "one with a volume" create db --network shop --mount source=data,target=/data \
	lab/box sh -c 'echo row >>/data/rows; exec httpd -f -h /data'
needed "a service that can move" create free lab/box sleep 9999
needed "the manager is active" sb 1 node update --availability active h1
check "an ordinary worker stores nothing" is "" files
needed "the command names the risk" has 'thief.*secrets' \
	sb 1 node update --autonomous --label-add swarmbox.tls=true h2
needed "the worker stores its assignments" eventually 5 is "assignments assignments.key" files
check "sealed" not "$LAB" x 2 grep -rqE "$SECRET|$(echo "$SECRET" | base64)|lab/box" /var/lib/swarmbox
needed "its route has a certificate" eventually 5 is "v1 $SECRET" pages https://till.test

needed "it loses link and power" power_cycle
needed "its daemon starts" start_daemon
needed "what can run nowhere else starts" eventually 10 is "db till" services
needed "the port answers, with the secret" eventually 10 is "v1 $SECRET" pages "$PORT"
check "the route, too" eventually 10 is "v1 $SECRET" pages https://till.test
check "a name leads to the data" eventually 10 is "row row" rows
before=$(start_of db) written=$("$LAB" x 2 stat -c %y $STORE)
check "a roll-out does not wait" sb 1 service update -q --env-add V=v2 till
check "health says what the node lacks" has 'node h2 is behind.*till' sb 1 health
check "compose claims no start there" has 'late-app-1 Waiting' late up -d
needed "  and removes that project" late down
check "the worker blames no firewall for its lost link" always 20 is managers own_rules
check "it has written nothing meanwhile" is "$written" "$LAB" x 2 stat -c %y $STORE
needed "the link returns" "$LAB" heal 2
needed "it takes the update" eventually 30 is "v2 $SECRET" pages "$PORT"
check "and replaces nothing else" is "$before" start_of db
needed "all is well" eventually 30 sb 1 health
check "a mistyped token is named" fails 'check the token' sb 2 join --token SWMTKN-1-x "$(address 1)"

needed "it loses link and power again" power_cycle
data=$(d 2 volume inspect -f '{{.Mountpoint}}' data)
needed "and its volume's disk" "$LAB" x 2 mount -t tmpfs none "${data%/*}"
needed "and gets no address" "$LAB" x 2 ip address del "$("$LAB" ip 2)/24" dev eth0
needed "its daemon starts again" start_daemon
needed "the database waits" eventually 10 "$LAB" x 2 grep 'task db.* waits' /run/swarmbox/swarmbox.log
check "only the till runs" eventually 10 is till services
check "and answers on its host" eventually 10 is "v2 $SECRET" pages http://127.0.0.1:8080
needed "the disk returns" "$LAB" x 2 umount "${data%/*}"
check "the database starts" eventually 10 is "row row row" rows

needed "the address returns" "$LAB" x 2 ip address add "$("$LAB" ip 2)/24" dev eth0
needed "the link returns again" "$LAB" heal 2
needed "the setting ends" sb 1 node update --autonomous=false h2
check "the store is wiped" eventually 30 is "" files
needed "the node follows the swarm's setting" sb 1 node update --label-rm swarmbox.autonomous h2
needed "which is switched on" sb 1 swarm update --autonomous
check "the store is back" eventually 5 is "assignments assignments.key" files
needed "the node is removed" sb 1 node rm --force h2
check "that wipes the store" eventually 10 is "" files
check "the manager has one" "$LAB" x 1 test -e $STORE
needed "it leaves" sb 1 leave --force
check "that wipes it, too" eventually 5 not "$LAB" x 1 test -e $STORE -o -e $STORE.key
lab_end
