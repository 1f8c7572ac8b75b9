#!/bin/bash
# Tools made for Docker's swarm mode, with swarmbox at Docker's own socket. Traefik and Terraform's provider
# run for real. For CapRover, Dokploy and Portainer, this file and tools/*.js make their calls.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2329,SC2016
. "$(dirname "$0")/../lib.sh"
declare -A program
for name in docker dockerode traefik tofu; do
	program[$name]=$("$LAB_TREE/tools/pinned" $name 2>&1) || { unavailable "tools" "${program[$name]}"; lab_end; }
done
lab_begin 2

SOCKET=/var/run/docker.sock SCRIPTS=$LAB_TREE/tests/lab/tools NODE=$(readlink -f "$(command -v node)")
MODULES=${program[dockerode]%/*} IP1=$("$LAB" ip 1) IP2=$("$LAB" ip 2)
# Containers of lab/box borrow Node.js and the scripts from the host.
folders=(/usr /lib /lib64 "$NODE" "$MODULES" "$SCRIPTS")
borrowed=(-e "NODE_PATH=$MODULES" --mount "type=bind,source=$SOCKET,target=$SOCKET")
for folder in "${folders[@]}"; do borrowed+=(--mount "type=bind,readonly,source=$folder,target=$folder"); done

# on I ARG...: Docker's CLI 29 in host I.
on() { x "$1" "${program[docker]}" -H "unix://$SOCKET" "${@:2}"; }
task_of() { on 1 ps -q --filter status=running --filter "label=com.docker.swarm.service.name=$1" | head -n 1; }
# step SERVICE TOOL STEP ARG...: a step of tools/TOOL.js, in the service's container on host 1.
step() { on 1 exec "$(task_of "$1")" "$NODE" "$SCRIPTS/$2.js" "${@:3}"; }
get() { x 0 curl -fsS -m 5 "$@"; }
errors_of() { { "$@" >/dev/null; } 2>&1; }

for i in 1 2; do
	check "host $i: the daemon" start $i
	check "  takes Docker's socket" has '^on: ' sb $i docker-socket on
done

# ---- CapRover ----

captain() { step captain-captain caprover "$@"; }
# nginx's configuration names the engine's DNS server.
through_nginx() {
	local address
	address=$(captain reload nslookup -type=a "$1." 127.0.0.11 | grep -oP '^Address: \K[0-9.]+') &&
		captain reload timeout 5 wget -qO- "http://$address:$2"
}

check "CapRover's installer makes the swarm" on 1 run --rm "${borrowed[@]}" lab/box \
	"$NODE" "$SCRIPTS/caprover.js" install "$IP1" "${folders[@]}"
check "  its server gives itself a network and a secret" eventually 60 is salty get "http://$IP1:3000" ||
	on 1 service logs captain-captain
check "  and starts its proxy" eventually 30 get "http://$IP1/cgi-bin/who"
check "  which finds the server" eventually 30 is salty through_nginx captain-captain 3000
check "a node joins, and writes no error" is "" errors_of \
	on 2 swarm join --token "$(captain token)" "$IP1:2377" --advertise-addr "$IP2:2377"
check "  the list of nodes" eventually 20 is "h1 manager ready $IP1 linux true, h2 worker ready $IP2 linux true" \
	captain nodes
proxy=$(task_of captain-nginx)
for version in 1 2; do
	check "deploy $version, with 64 KiB of variables" captain deploy shop $version
	check "  the proxy finds it" eventually 30 is $version through_nginx shop 80/version
done
check "  also by its alias" eventually 10 is 2 through_nginx srv-captain--shop 80/version
check "an app on the other node" on 1 service create -q --name far --network captain-overlay-network \
	--constraint node.role==worker --hostname far-away lab/box
check "  the proxy finds it" eventually 10 has far-away through_nginx far 80/cgi-bin/who
check "reloads have not replaced the proxy" is "${proxy:-a container}" task_of captain-nginx
check "the server's log" has '^20.*Z .*ready' captain logs captain-captain

# ---- Dokploy, with Traefik ----

dokploy() { step dokploy dokploy "$@"; }
through_traefik() { get -H "Host: $1" "http://$IP1/$2"; }
secret() { echo password | on 1 secret create "$1" -; }
backends() { through_traefik blog.test 'cgi-bin/who?[1-8]' | cut -d' ' -f1 | sort -u | xargs; }
stack_containers() {
	local task
	for task in $(on 1 stack ps blog -q --no-trunc --filter desired-state=running); do
		on 1 inspect --format '{{.Status.ContainerStatus.ContainerID}}' "$task"
	done | grep -cE '^[0-9a-f]{64}$'
}
listeners() { x "$1" ss -Htln 'sport = :80'; }
cat >"$LAB_TMP/routes.yml" <<'END'
http:
  routers: {app: {rule: "Host(`app.test`)", service: app}}
  services: {app: {loadBalancer: {servers: [{url: "http://app:80"}]}}}
END
cat >"$LAB_TMP/blog.yml" <<'END'
services:
  web:
    image: lab/box
    hostname: "{{.Node.Hostname}}"
    networks: [dokploy-network]
    deploy:
      mode: global
      labels:
        - traefik.enable=true
        - traefik.swarm.network=dokploy-network
        - traefik.http.routers.blog.rule=Host(`blog.test`)
        - traefik.http.routers.blog.entrypoints=web
        - traefik.http.services.blog.loadbalancer.server.port=80
networks: {dokploy-network: {external: true}}
END

for i in 2 1; do check "Dokploy's installer: host $i leaves its swarm" on $i swarm leave --force; done
check "  swarm init" on 1 swarm init --advertise-addr "$IP1"
check "  the swarm is active" has 'Swarm: active' on 1 info
check "  network rm -f" on 1 network rm -f dokploy-network
check "  network create" on 1 network create --driver overlay --attachable dokploy-network
check "  a secret" secret dokploy_auth_secret
check "  its server" on 1 service create -q --name dokploy --network dokploy-network "${borrowed[@]}" \
	--mount type=volume,source=dokploy,target=/root/.docker --publish published=3000,target=80,mode=host \
	--secret source=dokploy_auth_secret,target=/run/secrets/dokploy_auth_secret \
	--update-parallelism 1 --update-order stop-first --constraint 'node.role == manager' lab/box
check "  Traefik is a plain container" on 1 run -d --name dokploy-traefik --restart always -p 80:80/tcp \
	-v $SOCKET:$SOCKET:ro -v "${program[traefik]}:/traefik:ro" -v /lib:/lib:ro -v /lib64:/lib64:ro \
	-v "$LAB_TMP/routes.yml:/routes.yml:ro" lab/box /traefik --global.checknewversion=false \
	--entrypoints.web.address=:80 --providers.file.filename=/routes.yml \
	--providers.swarm.{exposedbydefault=false,refreshseconds=1} \
	--providers.docker.{exposedbydefault=false,network=dokploy-network}
check "  which joins the network while it runs" on 1 network connect dokploy-network dokploy-traefik
check "a node joins" on 2 swarm join --token "$(on 1 swarm join-token -q worker)" "$IP1:2377"
for version in 1 2; do
	check "deploy $version of the same tag, with 64 KiB of variables" dokploy deploy app $version
	check "  Traefik calls it by name" eventually 30 is $version through_traefik app.test version
done
check "a stack with Traefik's labels" on 1 stack deploy -c "$LAB_TMP/blog.yml" --prune --with-registry-auth blog
check "  Traefik's swarm provider finds both tasks" eventually 30 is "h1 h2" backends || on 1 logs dokploy-traefik
check "  Dokploy finds their containers" is 2 stack_containers
check "  lb leaves these labels alone" is "" listeners 2
check "  and lb leaves port 80" eventually 10 is "" listeners 2
check "a container of a Compose project, on that network" on 1 run -d --network dokploy-network --hostname plain \
	-l traefik.enable=true -l 'traefik.http.routers.plain.rule=Host(`plain.test`)' \
	-l traefik.http.services.plain.loadbalancer.server.port=80 lab/box
check "  Traefik's Docker provider finds it" eventually 20 has plain through_traefik plain.test cgi-bin/who
settings=$(dokploy removeTraefik)
check "without Traefik, port 80 stays free" always 2 is "" listeners 1
check "Dokploy creates Traefik again" dokploy createTraefik "$settings"
check "  it calls the app by name" eventually 30 is 2 through_traefik app.test version
check "  and the stack" eventually 30 is "h1 h2" backends
check "Dokploy's cleanup" on 1 system prune --all --force
check "  a deploy after it" dokploy deploy app 3
check "  is served" eventually 30 is 3 through_traefik app.test version
check "a stop" on 1 service scale app=0
check "a start" on 1 service scale app=1
check "Dokploy updates itself" on 1 service update -q --force --image lab/box:latest dokploy
check "the swarm has no problem" eventually 30 sb 1 health
check "the services go" on 1 service rm dokploy app blog_web

# ---- Portainer ----

{
	echo 'x-tool: &tool'
	echo "  {image: lab/box, networks: [agent_network], environment: [NODE_PATH=$MODULES], volumes: ["
	for folder in "${folders[@]}"; do echo "    '$folder:$folder:ro',"; done
	cat <<END
    "$SOCKET:$SOCKET", "/var/lib/docker/volumes:/var/lib/docker/volumes"]}
services:
  agent:
    <<: *tool
    command: [$NODE, $SCRIPTS/portainer.js, agent]
    deploy: {mode: global, placement: {constraints: [node.platform.os == linux]}}
  portainer:
    <<: *tool
    ports: ["9000:80"]
    deploy: {placement: {constraints: [node.role == manager]}}
networks: {agent_network: {driver: overlay, attachable: true}}
END
} >"$LAB_TMP/portainer.yml"

check "Portainer's stack" on 1 stack deploy -c "$LAB_TMP/portainer.yml" portainer
check "  each agent advertises its address, and finds the other" eventually 60 is "h1 leader 2, h2 worker 2" \
	step portainer_portainer portainer agents
check "  no agent has failed" is "" on 1 service ps -q --filter desired-state=shutdown portainer_agent
check "  the server's port" eventually 10 get "http://$IP2:9000/cgi-bin/who"
check "a server by docker run sees the swarm" is "2 nodes, 2 services, stacks: portainer" \
	on 1 run --rm "${borrowed[@]}" lab/box "$NODE" "$SCRIPTS/portainer.js" snapshot
check "stack rm" on 1 stack rm portainer

# ---- Terraform's provider ----

mkdir "$LAB_TMP/tf"
cp "$SCRIPTS/main.tf" "$LAB_TMP/tf"
echo "provider_installation {
  filesystem_mirror { path = \"${program[tofu]%/bin/tofu}/plugins\" }
}" >"$LAB_TMP/tofurc"
tofu() { x 1 env HOME="$LAB_TMP" TF_CLI_CONFIG_FILE="$LAB_TMP/tofurc" "${program[tofu]}" -chdir="$LAB_TMP/tf" "$@" -no-color; }

check "tofu init" tofu init
for text in one two; do
	check "apply $text" tofu apply -auto-approve -var text=$text
	check "  its container reaches its service" eventually 20 is $text \
		on 1 exec tf-client timeout 5 wget -qO- http://tf-web/version
done
check "nothing is left to change" tofu plan -detailed-exitcode -var text=two
check "destroy" tofu destroy -auto-approve -var text=two
check "  leaves no service" is "" on 1 service ls -q
check "  and no network" is "" on 1 network ls -q --filter name=tf
lab_end
