#!/bin/bash
# A project's single service connects from the address that its names give: the real Zabbix agent and
# PostgreSQL admit it by its name, and nginx finds it at an address that it has resolved only once.
# shellcheck disable=SC2317,SC2329,SC2016 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
pinned_find theirs docker-compose
lab_begin 2
command -v mmdebstrap >/dev/null || { unavailable "real applications" "no mmdebstrap"; lab_end; }
PROJECT=$LAB_TREE/tests/lab/applications/access
export SERVERS_HOST APP_HOST RELEASE_NAME=one REPLICAS=1

# Gives both hosts Debian's programs and the project's files, without PostgreSQL's compiler.
make_image() {
	local cache=${BUILD:-$LAB_TREE/build}/applications system host
	mkdir -p "$cache" && system=$("$PROJECT/../images/system" "$PROJECT/packages" "$cache") &&
		tar --delete --wildcards '*/libLLVM*' '*/libz3*' <"$system" >"$LAB_TMP/image.tar" &&
		tar -rf "$LAB_TMP/image.tar" --mode=a+rX -C "$PROJECT/.." access || return
	for host in 1 2; do
		image_import "$host" -c 'ENV PATH=/usr/sbin:/usr/bin' - lab/access <"$LAB_TMP/image.tar" || return
	done
	rm "$LAB_TMP/image.tar"
}

ours() { x 1 timeout $((120 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
dockers() { x 1 env DOCKER_HOST=unix:///run/docker.sock "${theirs:?}" "$@"; }
c() { "$compose" "$@"; }
in_service() { c exec -T "$1" sh -c "$2" </dev/null; }
containers() { ours ps -q "$@" | sort | xargs; }

# Sends a Zabbix request: the protocol's header, the length of the key, and the key.
ask_agent() {
	in_service "$1" 'printf "ZBXD\1\16\0\0\0\0\0\0\0agent.hostname" | socat -t3 - TCP:agent:10050,connect-timeout=3 |
		tr -cd "[:print:]"'
}
ask_db() { in_service "$1" "PGCONNECT_TIMEOUT=5 psql -h db -U postgres -Atc 'select 1' ${2:-postgres} 2>&1"; }
ask_proxy() { in_service proxy "busybox timeout 5 busybox wget -qO- http://127.0.0.1/$1"; }
resolve() { in_service mirror "getent $1 $2" | awk '{ print $1; exit }'; }
canonical() { python3 -c 'import ipaddress, sys; print(ipaddress.ip_address(input().strip("[]")))'; }
# source_by PROTOCOL: prints the source address that the service `mirror` sees when app connects
# with that socat protocol.
source_by() { in_service app "echo | socat -t1 -T3 - $1:mirror:7000" | canonical; }
# comes_from PROTOCOL DATABASE NAME: succeeds if the service `mirror` sees app's traffic come from
# the address of NAME in that getent database.
comes_from() { is "$(resolve "$2" "$3")" source_by "$1"; }

is_known_by_name() {
	local name path
	check "  the agent answers app" eventually 30 has watched ask_agent app
	for name in app app-host p-app-1; do
		check "  app connects from the address of $name" eventually 10 comes_from TCP4 ahostsv4 $name
	done
	check "  also by UDP" eventually 10 comes_from UDP4 ahostsv4 app
	check "  and by IPv6" eventually 10 comes_from TCP6 ahostsv6 app
	for path in "" first/ host/; do
		check "  nginx finds it at /$path" eventually 10 is "$RELEASE_NAME" ask_proxy "$path"
	done
}

all_works() {
	is_known_by_name
	check "  PostgreSQL admits app" eventually 60 is 1 ask_db app
	check "  its port answers" eventually 10 is "$RELEASE_NAME" x 0 curl -sm 3 "$("$LAB" ip 1):8080"
}

# Prints how many replicas answer 9 requests for a name.
count_replicas() {
	in_service mirror "for i in 1 2 3 4 5 6 7 8 9; do busybox wget -qO- $1/address; done" | sort -u | wc -l
}
# Opens a connection from app, which sends a line whenever the file /go appears.
open_connection() {
	c exec -d app sh -c '(while :; do [ ! -e /go ] || { cat /go; rm /go; }; sleep 0.1; done) |
		socat - TCP4:mirror:7001 >/echoed'
}
connection_echoes() {
	in_service app "echo $1 >/next && mv /next /go" && eventually 10 has "$1" in_service app 'cat /echoed'
}
# app sends a datagram from its port 5000. The mirror then keeps sending datagrams to that port.
begin_flow() {
	in_service app 'echo hello | socat -u - UDP4:mirror:5001,sourceport=5000,reuseaddr' &&
		c exec -d mirror sh -c 'while :; do echo tick; sleep 0.2; done |
			socat -u - UDP4-SENDTO:$(getent ahostsv4 app | sed "s/ .*//;q"):5000,bind=:5001'
}
flow_arrives() { has tick in_service app 'cat /datagrams'; }

check "an image of Debian's programs" make_image || lab_end
cp "$PROJECT/compose.yaml" "$LAB_TMP" && cd "$LAB_TMP" || exit

if [[ $(engine_words 1) == *podman* ]]; then
	skip "Docker's Compose" "the engine is Podman"
else
	compose=dockers
	check "Docker's Compose runs the project" c up -d
	is_known_by_name
	check "  PostgreSQL admits its container's name" eventually 60 is 1 ask_db app template1
	check "  but not the service's name" has 'no pg_hba.conf entry' ask_db app
	check "  and it ends" c down -t 0
fi

compose=ours
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  of two hosts" join 2 --token "$(token 1 worker)" "$(address 1)"
SERVERS_HOST=$(x 1 hostname) APP_HOST=$(x 1 hostname)
check "the project runs on one host" c up -d --wait || lab_end
all_works
check "  the agent rejects another service" not has watched ask_agent mirror
check "  and so does PostgreSQL" has 'no pg_hba.conf entry' ask_db mirror
check "  app reaches itself by its name" is one in_service app 'busybox wget -qO- app'
check "  the container of a run is not app" has 'no pg_hba.conf entry' \
	c run --rm -T --no-deps app psql -h db -U postgres -c 'select 1'
servers=$(containers agent db proxy mirror) vip=$(resolve ahostsv4 app)
check "  it begins a flow of datagrams" eval 'begin_flow && eventually 10 flow_arrives'

RELEASE_NAME=two
check "a release" c up -d --wait
all_works
check "  the flow reaches the new task" eventually 10 flow_arrives

APP_HOST=$(x 2 hostname)
check "a move to the other host" c up -d --wait
check "  app runs there" has app d 2 ps
all_works
check "  the flow has followed" eventually 10 flow_arrives
check "  app sends and gets 4 MB" is 4000000 in_service app \
	'head -c 4000000 /dev/zero | socat -t20 - TCP4:mirror:7001 | wc -c'

RELEASE_NAME=three
check "a release there" c up -d --wait
check "  the old task has reached the other host while it stopped" is 2 \
	in_service mirror 'grep -c "bye from two" /recorded'
all_works

check "app opens a connection" eval 'open_connection && connection_echoes before'
REPLICAS=3
check "three replicas" c up -d --wait
check "  the service's name leads to all" eventually 10 is 3 count_replicas app
check "  p-app-1 leads to one" eventually 10 is 1 count_replicas p-app-1
check "  which is the first" is "$(in_service app 'cat /www/address')" \
	in_service mirror 'busybox wget -qO- p-app-1/address'
check "  the address that this name gave still serves" is three ask_proxy first/
check "  the connection goes on" connection_echoes scaled
REPLICAS=1
check "one replica again" c up -d --wait
all_works
check "no server was replaced" is "${servers:?}" containers agent db proxy mirror
check "the nft program reads the rules that it prints" x 2 sh -c 'nft list table ip swarmbox >/tmp/rules &&
	nft list table ip6 swarmbox >>/tmp/rules && grep -q "snat to" /tmp/rules && unshare -n nft -f /tmp/rules'

# If another process owns our nftables table, the kernel refuses all our rules.
exec {owner}> >(x 1 nft -i >/dev/null)
echo 'delete table ip swarmbox; add table ip swarmbox { flags owner; }' >&$owner
check "a node without rules gets app's own address" eventually 20 not is "$vip" resolve ahostsv4 app
check "  and app connects from there" eventually 20 comes_from TCP4 ahostsv4 app
exec {owner}>&-
check "with the rules, the virtual IP is back" eventually 30 is "$vip" source_by TCP4
check "all is well" eventually 30 has '^All is well' sb 1 health
lab_end
