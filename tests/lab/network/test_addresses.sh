#!/bin/bash
# Fixed addresses, the host's network, and macvlan and local networks, on two hosts.
. "$(dirname "$0")/../lib.sh"
lab_begin 2

c() { sb 1 compose "$@"; }
in_task() { sb 1 service exec "$1" sh -c "$2"; }
fetches() { in_task "$1" "timeout 2 wget -qO- http://$2/cgi-bin/who"; }
node_of() { sb 1 service ps "$1" --filter desired-state=running --format '{{.Node}}'; }
docker_cli() { x 1 env DOCKER_HOST=unix:///run/swarmbox/docker.sock docker "$@"; }
on_docker() { if d 1 version | grep -q Podman; then skip "$1" "Podman lacks it"; else check "$@"; fi; }
add_lan() { x "$1" sh -c "ip link add $2 type veth peer name peer-$2 && ip link set $2 up && ip link set peer-$2 up"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  of two" join 2 --token "$(token 1 worker)" "$(address 1)"
mkdir -p "$LAB_TMP/p" && cd "$LAB_TMP/p" || exit 1

cat >compose.yaml <<'Y'
x-box: &box {image: lab/box, restart: always, stop_signal: SIGKILL}
services:
  client:
    <<: *box
    networks: [back]
    deploy: {placement: {constraints: [node.hostname==h1]}}
  server:
    <<: *box
    mac_address: "02:00:00:aa:bb:01"
    networks: {back: {ipv4_address: 172.28.0.2, link_local_ips: [169.254.7.7], priority: 1}, another: }
    ports: ["8080:80"]
    deploy:
      placement: {constraints: [node.hostname==h2]}
      update_config: {order: start-first, monitor: 1ms}
  onhost: {<<: *box, network_mode: host, command: [httpd, -f, -p, "8099"]}
  alone: {<<: *box, network_mode: none}
  bridged: {<<: *box, network_mode: bridge}
networks:
  another:
  back:
    driver: bridge
    ipam: {config: [{subnet: 172.28.0.0/24, gateway: 172.28.0.254, ip_range: 172.28.0.0/28, aux_addresses: {a: 172.28.0.3}}]}
Y
check "up, with the network's first free address" c up -d
check "the task has it" has 'inet 172.28.0.2/24' in_task p_server 'ip a'
on_docker "  and the link-local address" has 'inet 169.254.7.7/' in_task p_server 'ip a'
check "  and the MAC address" has 'ether 02:00:00:aa:bb:01' in_task p_server 'ip a'
check "the other node reaches it" eventually 10 fetches p_client 172.28.0.2
check "its name leads to it" has '172.28.0.2\b' in_task p_client 'nslookup server'
check "its port is published" eventually 10 x 1 curl -sf -m 2 http://127.0.0.1:8080/cgi-bin/who
check "others get neither it nor a reserved address" has 'inet 172.28.0.([4-9]|1[0-5])/' in_task p_client 'ip a'
check "the host's network is the manager's" has 'LISTEN.*:8099' x 1 ss -ltn
check "none has only the loopback" not has eth0 in_task p_alone 'ip a'
check "bridge is the engine's" has p_bridged eval 'd 1 network inspect bridge; d 2 network inspect bridge'
check "Docker's client cannot add a replica" fails "only one task" docker_cli service scale -d p_server=2
check "  and its update" docker_cli service update -d --env-add NEW=1 p_server
check "  does not wait for its own address" eventually 20 is 1 in_task p_server "echo \$NEW"
check "  and keeps it" eventually 10 fetches p_client 172.28.0.2
check "the service moves" sb 1 service update -q --constraint-rm node.hostname==h2 \
	--constraint-add node.hostname==h1 p_server
check "  with its addresses" eventually 10 fetches p_client 172.28.0.2
check "another service cannot have the address" fails "p_server already has this address" \
	sb 1 service create -d --name thief --network name=p_back,ip=172.28.0.2 lab/box
check "down" c down

# The network that connects the lab's hosts serves as their common LAN.
net=$("$LAB" ip 1)
lan=$(x 1 ip -o -4 address show to "$net" | cut -d" " -f2) net=${net%.*}
cat >compose.yaml <<Y
x-box: &box {image: lab/box, restart: always, stop_signal: SIGKILL}
services:
  one:
    <<: *box
    networks: {default: , lan: {ipv4_address: $net.201, mac_address: "02:00:00:aa:bb:02"}}
    deploy: {placement: {constraints: [node.hostname==h1]}}
  two:
    <<: *box
    networks: [default, lan]
    deploy: {placement: {constraints: [node.hostname==h2]}}
  camera: {<<: *box, networks: [cameras], ports: ["8080:80"]}
  guest: {<<: *box, networks: {default: , own: {ipv4_address: 192.168.78.9}}}
  friend: {<<: *box, networks: [own]}
networks:
  lan:
    driver: macvlan
    driver_opts: {parent: $lan}
    ipam: {config: [{subnet: $net.0/24, ip_range: $net.208/28}]}
  cameras: {driver: macvlan, driver_opts: {parent: cam0}, ipam: {config: [{subnet: 192.168.77.0/24}]}}
  own: {external: true}
Y
check "an external network must exist" has 'network own declared as external' c up -d
check "only h2 has an interface" add_lan 2 cam0
check "  and another" add_lan 2 own0
check "  with a local macvlan network" d 2 network create -d macvlan -o parent=own0 --subnet 192.168.78.0/24 own
check "  which its node reports" eventually 25 has '"own": *"macvlan"' sb 1 node inspect h2
check "h2 knows the fixed address at another host" x 2 \
	ip neighbour replace "$net.201" lladdr 02:00:00:aa:bb:ff dev "$lan" nud stale
check "up" eval 'c up -d 2>said'
check "  tells the LAN where it is now" eventually 10 has 02:00:00:aa:bb:02 x 2 ip neighbour show "$net.201"
check "  names the port without an effect" has '"ports" has no effect' cat said
check "the task has its address in the LAN" has "inet $net.201/24" in_task p_one 'ip a'
check "  and its MAC address" has 'ether 02:00:00:aa:bb:02' in_task p_one 'ip a'
check "the other host reaches it" eventually 10 x 2 curl -sf -m 2 "http://$net.201/cgi-bin/who"
check "the other task has an address of the range" has "inet $net.208/24" in_task p_two 'ip a'
check "  and reaches it in the LAN" eventually 10 fetches p_two "$net.201"
check "  and by name in the overlay" eventually 10 fetches p_two one
check "a task goes to its parent interface" is h2 node_of p_camera
check "  or to its local network" is h2 node_of p_guest
check "  with its address there" has 'inet 192.168.78.9/24' in_task p_guest 'ip a'
on_docker "  and its name" eventually 10 fetches p_friend guest
check "  beside the overlay's names" eventually 10 fetches p_guest two
check "Docker's client updates it" docker_cli service update -d --env-add NEW=1 p_guest
check "  and keeps the network" eventually 20 has 'inet 192.168.78.9/24' in_task p_guest "[ \"\$NEW\" ] && ip a"
check "service create takes a local network" sb 1 service create -q --name flags --stop-signal SIGKILL \
	--network name=own,ip=192.168.78.10,mac-address=02:00:00:aa:bb:03 lab/box
check "  with its addresses" has '02:00:00:aa:bb:03' in_task flags 'ip a | grep -B1 192.168.78.10/'
check "  and update removes it" sb 1 service update -d --network-rm own flags
before=$(c ps -q)
sed 's/{parent: cam0}/{parent: cam0, macvlan_mode: brigde}/' compose.yaml >typo.yaml
c -f typo.yaml up -d 2>said
check "a typo in a network's mode is refused" is 1 echo $?
check "  is named" has 'network p_cameras: invalid macvlan_mode "brigde"' tail -n 1 said
check "  stops no container" is "$before" c ps -q
sed 's/{parent: cam0}/{parent: cam0.5000}/' compose.yaml >typo.yaml
check "so is a VLAN that cannot exist" has 'no node has the interface cam0.5000' c -f typo.yaml up -d
check "  and it stops no container" is "$before" c ps -q
check "the daemon of h2 is killed" sb_kill 2
check "  and starts again" start 2
check "  and all is well" eventually 20 sb 1 health
check "  with the same containers" is "$before" c ps -q
check "down" c down
check "  removes the declared networks" eventually 10 not has p_ d 2 network ls
check "  but not the local network" has own d 2 network ls
cd / || exit 1
lab_end
