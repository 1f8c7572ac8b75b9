#!/bin/bash
# Containers that share a network, processes, IPC or volumes, on real engines.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

c() { sb 1 compose "$@"; }
project() { mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" && cat >compose.yaml; }
inside() { c exec -T "$1" sh -c "$2"; }
# same KIND A B: checks that both services run, and share the namespace of this kind.
same() {
	local a
	a=$(inside "$2" "readlink /proc/self/ns/$1") && is "$a" inside "$3" "readlink /proc/self/ns/$1"
}
page() { x 0 curl -sm 2 "http://$("$LAB" ip 2):8080/page"; }
node_of() { c ps --format '{{.Node}}' "$1"; }
lost_in_update() {
	sb 1 service update -q --force media_app >/dev/null &
	while kill -0 $! 2>/dev/null; do
		[ "$(page)" = served ] || echo lost
	done
	wait $!
}
replicas() { sb 1 service ls --format '{{.Replicas}}' -f name=media_vpn -f name=media_app | xargs; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "host 2 joins" join 2 --token "$(token 1 worker)" "$(address 1)"
project media <<'Y'
services:
  vpn:
    image: lab/box
    container_name: tunnel
    command: [sleep, "10000"]
    restart: always
    ipc: shareable
    ports: ["8080:80"]
  app:
    image: lab/box
    command: [sh, -c, "echo served >/www/page; sleep 1; exec httpd -f -p 80 -h /www"]
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/page"], interval: 500ms, start_period: 1m}
    restart: always
    network_mode: service:vpn
  debug: {image: lab/box, command: [sleep, "10000"], pid: "container:tunnel", ipc: "service:vpn"}
  client: {image: lab/box, restart: always}
  data: {image: lab/box, command: [sh, -c, "echo kept >>/anonymous/f"], volumes: [/anonymous]}
  reader: {image: lab/box, restart: always, volumes_from: ["data:ro"]}
Y
check "up" c up --wait
check "the client is in the VPN's network" same net vpn app
check "  its processes are shared" same pid vpn debug
check "  and its IPC" same ipc vpn debug
check "the VPN's port leads to the client" eventually 5 is served page
check "  and so does the client's name" is served inside client 'wget -qO- http://app/page'
check "the volumes of a container that has completed" is kept inside reader 'cat /anonymous/f'
check "  are read-only" fails 'Read-only' inside reader 'touch /anonymous/f'
check "the VPN sets its DNS server" inside vpn 'echo nameserver 127.0.0.1 >/etc/resolv.conf'
check "  for the client, too" is "nameserver 127.0.0.1" inside app 'cat /etc/resolv.conf'
before=$(c ps -q vpn app debug reader)
check "up again" c up --wait vpn app debug
check "  restarts nothing" is "$before" c ps -q vpn app debug reader

at=$(node_of vpn)
vpn=$(c ps -q vpn) app=$(c ps -q app)
engine() { d "${at#h}" "$@"; }
started() { engine inspect -f '{{.State.StartedAt}}' "$app"; }
has_restarted() { [ "$(started)" != "$1" ]; }
vpn_crash() { x "${at#h}" sh -c "kill -KILL $(engine inspect -f '{{.State.Pid}}' "$vpn")"; }
vpn_restart() { engine restart -t 0 "$vpn"; }
for how in crash restart; do
	before=$(started)
	check "a $how of the VPN" "vpn_$how"
	check "  restarts the client's container" eventually 15 has_restarted "$before"
	check "  in the new network" eventually 10 same net vpn app
	check "  and the service without a restart policy" eventually 10 same pid vpn debug
done

check "Docker's client updates the VPN" "$LAB" api 1 service update -q --env-add NEW=1 media_vpn
check "  and the client" "$LAB" api 1 service update -q --env-add NEW=1 media_app
check "  which stay together" same net vpn app
check "it scales the client" "$LAB" api 1 service scale -d media_app=2
check "  and so the group" eventually 15 is "2/2 2/2" replicas
check "an update of the client loses no request at the VPN's port" is "" lost_in_update
check "it scales the VPN back" "$LAB" api 1 service scale -d media_vpn=1
check "  to one" eventually 15 is "1/1 1/1" replicas
check "  in one slot" eventually 15 is 1 eval 'node_of vpn | wc -l'
at=$(node_of vpn)
check "a drain" sb 1 node update --availability drain "$at"
check "  moves the group" eventually 20 is "h$((3 - ${at#h}))" node_of app
check "  together" eventually 10 same net vpn app
check "  with its port" eventually 5 is served page
check "the node is active again" sb 1 node update --availability active "$at"
check "  and the group returns to its project's data" eventually 30 is "$at" node_of app
check "  where it serves" eventually 20 is served c -p media exec -T vpn wget -qO- http://127.0.0.1/page

project other <<'Y'
services:
  guest: {image: lab/box, command: [sleep, "10000"], restart: always, network_mode: "container:tunnel"}
Y
check "another project names the VPN's container" c up --wait
check "  and is in its network" is served inside guest 'wget -qO- http://127.0.0.1/page'
check "the VPN's project goes down" c -p media down -v
check "  and the guest says why it waits" eventually 10 has "service media_vpn, which does not exist" \
	sb 1 service ps --no-trunc other_guest
check "  without a container" eventually 10 is "" eval 'd 1 ps -q; d 2 ps -q'
check "up refuses a container that is not there" fails 'compose.yaml:2:3: .*container tunnel' c up -d
check "down" c down
check "  leaves no container" eventually 20 is "" eval 'd 1 ps -aq; d 2 ps -aq'
cd / || exit 1
lab_end
