#!/bin/bash
# The keys that restrict a project's traffic, beside Docker's Compose: each is probed from a client, a
# neighbour and the task. Hosts 1 and 2 are a swarm whose tasks run on host 2; host 3 runs Compose.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/restrictions.sh"
pinned_find COMPOSE docker-compose
LAB_IP=46 lab_begin 3
outside_begin
THEIRS=3 BINDING=com.docker.network.bridge.host_binding_ipv4

mkdir -p "$LAB_TMP/"{p,q} && cd "$LAB_TMP/p" || exit 1
{ write_box 2 && cat; } >compose.yaml <<Y
services:
  db: {<<: *box, networks: [back], ports: ["5432:80", {target: 80, published: 5433, mode: host}]}
  routed: {<<: *box, networks: [back], labels: {swarmbox.http.host: routed.test, swarmbox.http.port: 80}}
  both: {<<: *box, networks: [back, default], ports: ["8001:80"]}
  families:
    <<: *box
    command: sh -c 'httpd -p 81 -h /www && exec httpd -f -h /www'
    ports:
      - 0.0.0.0:8002-8003:80-81
      - "[::]:8004:80"
      - {target: 80, published: 8005, host_ip: 0.0.0.0}
      - {target: 80, published: 8006, host_ip: 0.0.0.0, mode: host}
      - 0.0.0.0:8007:80
      - "[::]:8007:80"
  datagrams: {<<: *udp, ports: ["0.0.0.0:8008:81/udp", "[::]:8009:81/udp"]}
  bound: {<<: *box, networks: {wide: {priority: 9}, near: {}, back: {}}, ports: ["8010:80", "0.0.0.0:8011:80"]}
  unbound: {<<: *box, networks: [default, near], ports: ["8012:80"]}
networks:
  back: {internal: true, name: back}
  near: {name: p_near, driver_opts: {$BINDING: 127.0.0.1}}
  wide: {}
Y
{ write_box 2 && cat; } >../q/compose.yaml <<Y
services:
  guest: {<<: *box, networks: [near], ports: ["8020:80"]}
  lodger: {<<: *box, networks: [back], ports: ["8021:80"]}
networks:
  near: {name: p_near, external: true}
  back: {name: back, external: true}
Y

check "a swarm" swarm_begin || lab_end
check "up" deploy || lab_end
check "  names the ports without an effect" has 'services.db: "ports" has no effect' cat said
check "a project in its networks" ours -f ../q/compose.yaml up -d --wait
check "both under Compose" eval 'theirs up -d --wait && theirs -f ../q/compose.yaml up -d --wait' || lab_end

# ---- from a client, at each node ----
HOSTS="1 2 3"
agree open "an internal and another network" tcp 0 @4 8001
agree open "  by IPv6" tcp 0 @6 8001
agree closed "only internal networks" tcp 0 @4 5432
agree closed "  from the host itself" tcp @ 127.0.0.1 5432
agree closed "  in host mode" tcp 0 @4 5433
agree closed "  an external one" tcp 0 @4 8021
for port in 8002 8005; do
	agree open "0.0.0.0:$port by IPv4" tcp 0 @4 $port
	agree closed "  by IPv6" tcp 0 @6 $port
done
agree closed "  at ::1" tcp @ '[::1]' 8002
agree open "  the range's second port" tcp 0 @4 8003
agree closed "    by IPv6" tcp 0 @6 8003
agree open "[::] by IPv6" tcp 0 @6 8004
agree closed "  by IPv4" tcp 0 @4 8004
agree open "both families, by IPv4" tcp 0 @4 8007
agree open "  by IPv6" tcp 0 @6 8007
agree open "UDP at 0.0.0.0 by IPv4" udp 0 @4 8008
agree closed "  by IPv6" udp 0 @6 8008
agree open "UDP at [::] by IPv6" udp 0 @6 8009
agree closed "  by IPv4" udp 0 @4 8009
for port in 8010 8020; do
	agree open "port $port at the binding address" tcp @ 127.0.0.1 $port
	agree closed "  by IPv4" tcp 0 @4 $port
	agree closed "  by IPv6" tcp 0 @6 $port
done
agree open "a port's own address wins" tcp 0 @4 8011
agree open "only the first network's binding counts" tcp 0 @4 8012
for i in 1 2; do
	check "a route leads in at node $i" eventually 10 x 0 curl -sf -m 2 -H 'Host: routed.test' "http://$(v4 $i)/cgi-bin/who"
done

# ---- at the tasks' host ----
HOSTS="2 3"
agree open "0.0.0.0 in host mode by IPv4" tcp 0 @4 8006
agree closed "  by IPv6" tcp 0 @6 8006
agree open "a neighbour in the internal network" fetch @ both http://db/cgi-bin/who
agree open "  reaches the task with a route" fetch @ db http://routed/cgi-bin/who
agree closed "a neighbour in another network" fetch @ families http://db/cgi-bin/who
agree open "a task with another network: a server outside" fetch @ both "http://$OUTSIDE:8099/"
agree open "  an outside name" resolve @ both outside.test
for service in db routed lodger; do
	agree open "$service: a neighbour" fetch @ $service http://both/cgi-bin/who
	agree closed "  a server outside" fetch @ $service "http://$OUTSIDE:8099/"
	agree closed "  an outside name" resolve @ $service outside.test
	agree closed "  an outside DNS server" resolve @ $service outside.test "$OUTSIDE"
	agree closed "  a port at node 1" fetch @ $service "http://$(v4 1):8001/cgi-bin/who"
	for gateway in $(gateways 2 $service); do
		check "  a port at its gateway $gateway" is closed fetch 2 $service "http://$gateway:8001/cgi-bin/who"
		check "  a route there" is closed verdict 1 inside 2 $service nc -w 2 "$gateway" 80 -e true
		check "  an outside name there" is closed resolve 2 $service outside.test "$gateway"
	done
done
check "the task with a route has only its network's gateway" is 1 eval 'gateways 2 routed | wc -l'
check "other tasks reach the routes" is open verdict 1 inside 2 both nc -w 2 "$(gateways 2 both | head -1)" 80 -e true
one_off='wget -qO- http://both/cgi-bin/who >/dev/null && ! timeout 3 wget -qO- http://'$OUTSIDE':8099/ && echo inside'
check "run stays inside, even with ports" has '^inside' ours run --rm -T -p 8030:80 routed sh -c "$one_off"
check "  as under Compose" has '^inside' theirs run --rm -T -p 8030:80 routed sh -c "$one_off"
check "all is well" eventually 30 sb 1 health

# ---- updates and refusals ----
check "Docker's client keeps a port's family" api 1 service update -d --label-add a=b p_families
check "  in the service" has '0\.0\.0\.0:8005->80' sb 1 service ls
check "  and on the wire" is closed tcp 0 "$(v6 1)" 8005
sed -i 's/"8001:80"/"0.0.0.0:8001:80"/; s/0.0.0.0:8002-8003/8002-8003/' compose.yaml
check "another deploy" deploy
check "  says what it closes" has 'p_both: this deploy closes port 8001/tcp for IPv6' cat said
check "  and closes it" eventually 10 is closed tcp 0 "$(v6 1)" 8001
check "  keeps IPv4" eventually 10 is open tcp 0 "$(v4 1)" 8001
check "  and opens what the file opens" eventually 10 is open tcp 0 "$(v6 1)" 8002
# If another process owns our nftables table, the kernel refuses all our rules.
exec {owner}> >(x 2 nft -i >/dev/null)
echo 'delete table ip swarmbox; add table ip swarmbox { flags owner; }' >&$owner
check "a node loses its rules" eventually 20 has nftables sb 1 health
check "  starts a task with a route" ours up -d --wait --force-recreate routed
check "    which answers there" eventually 10 x 0 curl -fsS -m 3 -H 'Host: routed.test' "http://$(v4 2)/cgi-bin/who"
check "    and has no way out" is closed fetch 2 routed "http://$OUTSIDE:8099/"
check "  but with an interface in the ingress network" sb 1 swarm update --open-ingress
check "    such a task does not start" has 'lacks nftables or VXLAN' ours up -d --wait --force-recreate routed
exec {owner}>&-
sed -i 's/  wide: {}/  wide: {driver_opts: {com.docker.network.bridge.enable_icc: "false"}}/' compose.yaml
check "enable_icc is refused" fails 'enable_icc" restricts' ours up -d
lab_end
