# shellcheck shell=bash
# Sourced after lab_begin: stacks from one compose file, whose tasks answer with their stack's name.

# ask I URL ARGS...: curl from outside, through host I.
ask() { x 0 curl -sSik -m $((10 + PATIENCE_S)) --connect-to "::$("$LAB" ip "$1"):" "${@:2}"; }
# takers I HOST: prints the stacks that answer 20 requests for the host name HOST, sent through host
# I.
takers() { ask "$1" "http://$2/[1-20]" | sed -n 's/^X-Name: \([a-z]*\).*/\1/p' | sort -u | xargs; }
health() { sb 1 health "$@" || true; }
# deploy STACK, up STACK: deploy shop.yml under that name, as a stack or as a Compose project.
deploy() { x 1 env "STACK=$1" "$SWARMBOX" stack deploy -c "$LAB_TMP/shop.yml" "$1" 2>&1; }
up() { x 1 env "STACK=$1" "$SWARMBOX" compose -f "$LAB_TMP/shop.yml" -p "$1" up -d 2>&1; }
# label SERVICE KEY=VALUE: adds that label to the service.
label() { sb 1 service update --detach --label-add "$2" "$1" 2>&1; }
# create_other OPTIONS...: creates a service without routes, which answers "other" at its port 80.
create_other() {
	sb 1 service create -q --no-resolve-image --name other --stop-signal KILL "$@" lab/box \
		sh -c 'echo other >/index.html && exec httpd -f -h /' 2>&1
}

cat >"$LAB_TMP/shop.yml" <<END
services:
  web:
    image: lab/box
    command: /usr/bin/python3 -S /backend.py 8000 \$STACK
    volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, $LAB_TREE/tests/lab/balancer/backend.py:/backend.py:ro]
    stop_signal: SIGKILL
    deploy:
      labels:
        swarmbox.http.own.host: shop.test
        swarmbox.http.own.port: "8000"
        swarmbox.http.own.request-header: "X-Key: of-\$STACK"
        traefik.enable: "true"
        traefik.http.routers.r.rule: Host(\`router.test\`)
        traefik.http.routers.r.middlewares: whole
        traefik.http.middlewares.whole.buffering.maxRequestBodyBytes: "1000"
        traefik.http.services.s.loadbalancer.server.port: "8000"
END
