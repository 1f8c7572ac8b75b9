#!/bin/bash
# The names of services resolve with any resolver options: those of the file, of the host and of the engine.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 1
cd "$LAB_TMP" || exit
OUTSIDE=$(bare_address 0)

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
container() { d 1 ps -q --filter "label=com.docker.compose.service=$1"; }
file_of() { d 1 exec "$(container "$1")" cat /etc/resolv.conf; }
# resolve SERVICE NAME: asks with glibc, in the network of the container and with its resolv.conf. One process asks
# four times, so that `rotate` reaches each server.
resolve() {
	file_of "$1" >task.conf &&
		x 1 nsenter -n -t "$(d 1 inspect -f '{{.State.Pid}}' "$(container "$1")")" unshare -m sh -c \
			'mount --bind task.conf /etc/resolv.conf && getent ahostsv4 "$0" "$0" "$0" "$0" >found' "$2" &&
		awk '{ print $1 }' found | sort -u
}
note_of() { d 1 exec "$(container "$1")" cat "/notes/$2"; }
engine_resolves() { d 1 exec "$(container "$1")" nslookup -type=a db. 127.0.0.11; }
set_options() { x 1 sh -c 'printf "nameserver %s\noptions %s\n" "$0" "$1" >/etc/resolv.conf' "$OUTSIDE" "$1"; }

cat >compose.yaml <<Y
name: p
services:
  db: {image: lab/box, restart: always, networks: [default, closed]}
  dots: {image: lab/box, dns_opt: ["ndots:1"]}
  guest: {image: lab/box, command: [sleep, 1d], network_mode: "service:dots"}
  many: {image: lab/box, dns_opt: ["ndots:5", use-vc, rotate, edns0], dns_search: [office.test], ports: ["8080:80"]}
  servers: {image: lab/box, dns_opt: ["ndots:2", rotate], dns: [$OUTSIDE]}
  inner: {image: lab/box, dns_opt: ["ndots:5"], dns_search: [office.test], networks: [closed]}
  plain: {image: lab/box, restart: always, environment: [VERSION]}
  ported:
    image: lab/box
    ports: ["8081:80"]
    dns_opt: ["ndots:1"]
    depends_on: [db]
    volumes: ["notes:/notes"]
    pre_start:
      - {command: sh -c 'nslookup -type=a db. && nslookup -type=a nas.lan >/notes/server && cat /etc/resolv.conf >>/notes/server', dns: [$OUTSIDE]}
      - {command: sh -c 'nslookup -type=a db. && cp /etc/resolv.conf /notes/search', dns_search: [step.test], dns_opt: [edns0]}
      - {command: cp /etc/resolv.conf /notes/bridge, network_mode: bridge, dns: [$OUTSIDE]}
  stepped:
    image: lab/box
    depends_on: [db]
    volumes: ["own:/notes"]
    pre_start: [{command: sh -c 'nslookup -type=a db. && cp /etc/resolv.conf /notes/dots', dns_opt: ["ndots:2"]}]
  hidden:
    image: lab/box
    depends_on: [db]
    networks: [closed]
    volumes: ["apart:/notes"]
    pre_start: [{command: sh -c 'nslookup -type=a db. && cp /etc/resolv.conf /notes/search', dns_search: [step.test]}]
volumes: {notes: , own: , apart: }
networks: {closed: {internal: true}}
Y
x 0 timeout 900 sh -c 'echo $$ >server.pid; exec dnsmasq -d -C /dev/null --no-resolv --no-hosts --bind-interfaces \
	"--listen-address=$0" --address=/#/ --host-record=nas.lan.office.test,192.0.2.1 --host-record=nas.lan,192.0.2.2' \
	"$OUTSIDE" &>/dev/null &
disown
trap 'kill "$(cat server.pid)"; lab_leave' EXIT
check "the host has a server" set_options timeout:2
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  runs the project" c up -d --wait || lab_end
check "a step with a server of its own finds db and an outside name" has 192.0.2.2 note_of ported server
check "  through the server that asks its own" has "^nameserver (127.0.0.11|$OUTSIDE)" note_of ported server
check "a step has its own search domain" has '^search .*step.test' note_of ported search
check "  also in an internal network" has '^search .*step.test' note_of hidden search
check "  and its own option" has '^options .*edns0' note_of ported search
check "  also ndots" has '^options .*ndots:2' note_of stepped dots
check "  and its own server in another network" has "^nameserver $OUTSIDE" note_of ported bridge
db=$(resolve plain db)
for service in dots guest many servers; do check "$service finds db" is "${db:?}" resolve $service db; done
check "inner finds db" has '^10\.' resolve inner db
check "  and learns that its search domain lacks that name" \
	has NXDOMAIN d 1 exec "$(container inner)" nslookup -type=a db.office.test.
check "a container that is no task" api 1 run -d --label com.docker.compose.service=visitor --network p_default \
	--dns-option ndots:1 lab/box
check "  finds db" is "$db" resolve visitor db
check "ndots still puts the search domain first" is 192.0.2.1 resolve many nas.lan
check "  unlike the default" is 192.0.2.2 resolve plain nas.lan

check "the host gets the option" set_options 'ndots:3 timeout:2'
VERSION=2 check "  and the project a new container" c up -d --wait plain
check "  which finds db" is "$db" resolve plain db
if [[ $(engine_words 1) == *podman* ]]; then
	skip "Docker's DNS server and daemon.json" "Podman has neither"
	lab_end
fi
check "  has the option" has '^options .*ndots:3' file_of plain
check "  and gets the name from Docker's server, too" has "Address: $db" engine_resolves plain

echo '{"dns-opts": ["ndots:4"]}' >engine.json
check "the host boots without the option" eval '"$LAB" crash 1 && "$LAB" boot 1 && set_options timeout:2 && start 1'
check "  and the container starts again" eventually 20 is "$db" resolve plain db
check "the engine gets the option" \
	eval '"$LAB" stop 1 && cp engine.json "$("$LAB" dir 1)/etc-docker/daemon.json" && "$LAB" start 1'
VERSION=3 check "  a new container" eventually 15 c up -d --wait plain
check "  finds db" eventually 15 is "$db" resolve plain db
check "  and has the option" has '^options .*ndots:4' file_of plain
lab_end
