#!/bin/bash
# The read-only socket and a deploy token reach only their routes. Traefik works at that socket.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
lab_begin 1
T=$LAB_TMP

cat >"$T/shop.yml" <<'END'
services:
  web:
    image: lab/box
    command: sh -c 'echo ok >/www/index.html; exec httpd -f -h /www'
    labels: [swarmbox.socket=read-only]
    volumes: [/var/run/docker.sock:/a.sock, "/run/docker.sock:/b.sock:ro"]
    deploy:
      labels:
        - traefik.enable=true
        - traefik.http.routers.web.rule=Host(`web`)
        - traefik.http.services.web.loadbalancer.server.port=80
END
root_of() { echo "/proc/$(d 1 inspect -f '{{.State.Pid}}' "$(d 1 ps -q -f "name=$1")")/root"; }
get() { x 1 curl -sS -m 60 --unix-socket "$root/a.sock" "http://d$1" "${@:2}"; }
walk() { x 1 python3 "$LAB_TREE/tests/lab/walk_routes.py" "$@"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)" --web --notify http://127.0.0.1:9/s3same
check "  that leaves Traefik's labels alone" sb 1 swarm update --traefik-labels ignore
check "a stack" sb 1 stack deploy -c "$T/shop.yml" shop || lab_end
root=$(root_of shop_web)
check "the socket lists services" has shop_web get /services
check "  and has only its routes" walk "$root/a.sock" && cat "$T/out"
check "  also in place of the engine's" x 1 test "$root/a.sock" -ef "$root/b.sock"
check "  /info names the swarm" has '"Cluster"' get /v1.41/info
check "  but not its hook" not has s3same get '/v1.41/info?hidden=0'
sb 1 swarm ca >"$T/ca"
sb 1 web token --stack shop ci >"$T/token"
check "a token has only its routes" walk 127.0.0.1:2378 "$T/ca" "$T/token" && cat "$T/out"

label=--container-label=swarmbox.socket
bind=--mount=type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock
check "a wrong value is refused" fails 'neither full nor' sb 1 service create $label=ro $bind lab/box
check "  and the wrong place" fails 'belongs to a container' sb 1 service create --label swarmbox.socket=read-only $bind lab/box
check "  and no socket" fails 'has no socket' sb 1 service create $label=read-only lab/box
check "  and the sockets' folder" fails 'socket that allows changes' sb 1 service create $label=read-only $bind \
	--mount type=bind,src=/var/run/,dst=/host lab/box
check "the host's users have no access" is 700 x 1 stat -c %a /run/swarmbox/read-only
check "docker reads" has '_web.1.*iB' x 1 docker -H "unix://$root/a.sock" stats --no-stream
check "  and cannot write" fails 'only lists and inspects' x 1 docker -H "unix://$root/a.sock" service rm shop_web

cat >"$T/compose.yml" <<'END'
name: blog
services:
  migrate: {image: "127.0.0.1:9/box:1", command: "true"}
  app:
    image: 127.0.0.1:9/box:1
    command: sleep 1000
    stop_signal: KILL
    depends_on: {migrate: {condition: service_completed_successfully}}
    labels: [swarmbox.socket=read-only]
    volumes: ["/var/run/docker.sock:/a.sock:ro"]
END
ci() { x 1 env SWARMBOX_HOST=https://127.0.0.1:2378/ SSL_CERT_FILE="${ca-$T/ca}" SWARMBOX_TOKEN="$secret" "$SWARMBOX" stack "$@"; }
# No registry has these images.
for tag in 1 2; do d 1 tag lab/box 127.0.0.1:9/box:$tag; done
check "a project" sb 1 compose -f "$T/compose.yml" up -d
check "  gets the same socket" x 1 test "$root/a.sock" -ef "$(root_of 'blog.app')/a.sock"
secret=$(sb 1 web token --stack blog blog)
check "  a token releases it" ci set-image blog 127.0.0.1:9/box:2
check "  after its migration" has 'box:2.* Exited .* 0$' sb 1 service ps blog_migrate
check "  and rolls it back" ci rollback blog
check "  to the old image" has 'blog_app .*box:1' sb 1 service ls
digest=$(printf 'sha256:%064d' 0)
check "  a digest can be forced" ci set-image -d --force blog "app=127.0.0.1:9/box@$digest"
if get /version | grep -qi podman; then
	check "  Podman asks no registry" has 'no registry gave' ci set-image -d blog 127.0.0.1:9/box:2
else
	check "  the next tag needs the registry" fails 'cannot get .* from the registry' ci set-image -d blog 127.0.0.1:9/box:2
fi
ca='' check "an unknown authority is refused" fails 'certificate' ci history blog
secret='' check "  and no token" fails 'needs .SWARMBOX_TOKEN' ci history blog
check "the project ends" sb 1 compose -f "$T/compose.yml" down

traefik=$("$LAB_TREE/tools/pinned" traefik) || { unavailable "Traefik" "no Traefik"; lab_end; }
system=()
for folder in usr lib lib64; do system+=(--mount "type=bind,readonly,src=/$folder,dst=/$folder"); done
routes() { is ok x 0 curl -s -m 2 -H "Host: $1" "http://$("$LAB" ip 1):8000/"; }
follows() {
	sb 1 service update -d --label-add "traefik.http.routers.web.rule=Host(\`$1\`)" shop_web &&
		eventually 20 routes "$1"
}
check "a network for containers" sb 1 network create -d overlay --attachable plain
check "Traefik, without root" sb 1 service create -q --name traefik --user 65534 $label=read-only $bind \
	--network shop_default --network plain -p mode=host,published=8000,target=8000 "${system[@]}" \
	--mount "type=bind,readonly,src=$traefik,dst=/traefik" lab/box /traefik --entrypoints.web.address=:8000 \
	--providers.swarm.refreshSeconds=1 --providers.{swarm,docker}.exposedByDefault=false \
	--global.checkNewVersion=false --log.level=DEBUG
check "  routes to a service" eventually 20 routes web
check "a container starts" api 1 run -d --network plain -l traefik.enable=true \
	-l 'traefik.http.routers.plain.rule=Host(`plain`)' -l traefik.http.services.plain.loadbalancer.server.port=80 \
	lab/box sh -c 'echo ok >/www/index.html; exec httpd -f -h /www'
check "  Traefik gets its event" eventually 20 routes plain
containers=$(d 1 ps -q)
sb_signal 1 KILL "$DAEMON"
check "the daemon restarts after a crash" start 1
check "  Traefik follows the swarm" follows crashed
sb_signal 1 TERM "$DAEMON"
check "without a daemon, the socket answers" eventually 20 has 'does not run' get /services
check "  and still refuses" has 'only lists' get /volumes
check "the daemon starts" start 1
check "  Traefik follows the swarm" follows stopped
check "an upgrade" sb 1 upgrade "$(version_new 9.9)"
check "  Traefik follows the swarm" follows upgraded
check "no container was replaced" is "$containers" d 1 ps -q
check "Traefik was never refused" not has 'only lists' sb 1 service logs traefik
check "all of swarmbox's processes die" eval 'sb_kill 1 && start 1'
check "  Traefik gets a new socket" follows anew
lab_end
