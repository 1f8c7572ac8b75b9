#!/bin/bash
# Everyday compose files (everyday/) give their clients the same under Docker's Compose, on one node, and
# after a second node has joined and a release. Where they do not, `up` names a remedy that works.
# test_everyday_needs.sh has the files that rely on their host.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
COMPOSE=''
pinned_find COMPOSE docker-compose
pinned_find TRAEFIK traefik
lab_begin 2
# shellcheck source=tests/lab/compose/everyday.sh
. "$LAB_TREE/tests/lab/compose/everyday.sh"
export TRAEFIK
PROJECTS=(traefik nginx resolver gateway vpn uploads migration loopback hostnet hostport sidecar named)

container() { d 1 ps -q --filter "label=com.docker.compose.project=$1" --filter "label=com.docker.compose.service=$2"; }

# ---- what clients get ----

# Traefik uses any address of the container that it sees, so this also prints the container's
# networks and ports.
visit_traefik() {
	get -H 'Host: exposed.test' "$IP" && get -H 'Host: published.test' "$IP" &&
		$SOCKET 1 inspect -f '{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}{{.HostConfig.NetworkMode}}
			{{json .Config.ExposedPorts}} {{json (index .NetworkSettings.Ports "80/tcp" 0)}}' "$(container traefik published)"
}
visit_nginx() { get "$IP:8002" "$IP:8002/client"; }
visit_resolver() {
	local protocol
	for protocol in udp tcp; do
		x 0 python3 -S "$LAB_TREE/tests/lab/name_server.py" ask "$protocol" "$IP" nas.home.test | grep -x '[0-9.]*' || return
	done
}
visit_gateway() { get "$IP:8004"; }
# Requests a page as a VPN client would. A veth pair stands in for the VPN's tunnel.
visit_vpn() {
	x 1 unshare -n sh -ec 'ip link add tunnel type veth peer name "wg$$" netns "$0"
		trap "ip link del tunnel" EXIT
		nsenter -n -t "$0" sh -c "ip addr add 10.8.0.1/24 dev wg$$; ip link set wg$$ up"
		ip addr add 10.8.0.2/24 dev tunnel; ip link set tunnel up; ip route add default via 10.8.0.1
		curl -fsS -m 3 10.94.0.80' "$(d 1 inspect -f '{{.State.Pid}}' "$(container vpn vpn)")"
}
visit_uploads() { get "$IP:8006"{,,,}; }
visit_migration() { get "$IP:8007"{,/data/schema}; }
visit_loopback() { x 1 curl -fsS -m 3 127.0.0.1:8008 && exits '7|28' get "$IP:8008" 2>/dev/null; }
visit_hostnet() { get "$IP:8009"; }
visit_hostport() { get "$IP:8010"; }
visit_sidecar() { get "$IP:8011"; }
visit_named() { get "$IP:8012"; }

check "an image with nginx, dnsmasq and nft" make_image /usr/sbin/{nginx,dnsmasq,nft} || lab_end
echo "the host" >"$LAB_TMP/index.html"
check "a program of the host" x 1 busybox httpd -p 11434 -h "$LAB_TMP"

SOCKET=d
check "Docker's Compose runs all projects" each theirs up -d
for example in "${PROJECTS[@]}"; do check "  $example serves" eventually 15 record "$example"; done
check "  and removes them" each theirs down -v

SOCKET=api
check "a swarm of one" sb 1 init --advertise-addr "$(address 1)"
check "  runs all projects" each ours up -d
compare_all

check "a second node joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and is ready" eventually 10 has 'h2 +Ready' sb 1 node ls
VERSION=v2
check "  a release of all projects" each ours up -d --rollback-on-failure
compare_all
check "  nothing has moved" is 0 running 2
check "  all is well" eventually 20 sb 1 health

# ---- first deploys on two nodes ----

check "host-gateway: down" ours gateway down
check "  and up" ours gateway up -d
check "  finds its host" is_as_recorded gateway

check "a new project in Traefik's network gets no warning" not has Traefik ours blog up -d
check "  and answers" eventually 15 is v2 get -H 'Host: blog.test' "$IP"
sed -i 's/^    expose:/    deploy: {placement: {constraints: [node.hostname==h2]}}\n&/' "$LAB_TMP/everyday/blog.yaml"
unseen='sees only the containers of h1, and blog_app runs on h2: .*\[node.hostname==h1\]'
check "up names a service that a constraint hides from Traefik" has "$unseen" ours blog up -d
check "  and so does health" has "$unseen" sb 1 health
check "  and up in the foreground" says "$unseen" TERM "$LAB" x 1 "$SWARMBOX" compose -p blog -f "$LAB_TMP/everyday/blog.yaml" up
sed -i 's/hostname==h2/hostname==h1/' "$LAB_TMP/everyday/blog.yaml"
check "  the advice ends the warning" not has Traefik ours blog up -d
check "  and the blog answers" eventually 15 is v2 get -H 'Host: blog.test' "$IP"

cat >"$LAB_TMP/stack.yaml" <<'END'
services:
  proxy:
    image: lab/apps
    command: [/traefik, --providers.swarm.refreshseconds=1, --providers.swarm.exposedbydefault=false,
      --providers.providersthrottleduration=100ms, --entrypoints.web.address=:80, --global.checknewversion=false]
    ports: ["8080:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro", "$TRAEFIK:/traefik:ro"]
    deploy: {placement: {constraints: [node.role==manager]}}
  app:
    image: lab/box
    deploy:
      labels: [traefik.enable=true, "traefik.http.routers.s.rule=Host(`s.test`)", traefik.http.services.s.loadbalancer.server.port=80]
END
check "a stack with Traefik's provider swarm" sb 1 stack deploy --resolve-image never -c "$LAB_TMP/stack.yaml" s
check "  serves" eventually 20 get -H 'Host: s.test' "$IP:8080/cgi-bin/who"
check "  after each refresh" always 5 get -m 20 -H 'Host: s.test' "$IP:8080/cgi-bin/who"
check "  its task shows one network" is s_default \
	api 1 inspect -f '{{range .NetworksAttachments}}{{.Network.Spec.Name}}{{end}}' "$(sb 1 service ps -q s_app)"

check "host-gateway: a second replica" ours gateway up -d --scale app=2
check "  runs on the other node" is 1 running 2 --filter label=com.docker.compose.project=gateway
check "  without it" ours gateway up -d
check "  the first stays with its host" is 1 running 1 --filter label=com.docker.compose.project=gateway

cat >"$LAB_TMP/everyday/plain.yaml" <<'END'
services:
  proxy: {image: lab/box, entrypoint: [sh, -c, "exec httpd -f"], command: [--providers.docker], ports: ["8090:80"], network_mode: bridge}
  app: {image: lab/box}
END
check "up names a bridge that a port takes away" has 'proxy is in the ingress network instead' ours plain up -d
check "  Traefik's default routers find all services on its host" has '^h[12]$' hosts_of_project plain
check "  down" ours plain down
lab_end
