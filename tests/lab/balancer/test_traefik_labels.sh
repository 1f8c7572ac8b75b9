#!/bin/bash
# A stack with Traefik's labels and without Traefik: middlewares, rules, TLS, and the warnings.
# shellcheck disable=SC2016 # rules have backticks
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 1

ask() { x 0 curl -sS -i -m $((10 + PATIENCE_S)) --connect-to "::$("$LAB" ip 1):" "$@"; }
secure() { ask --cacert "$LAB_TMP/site" "$@"; }
docker_cli() { timeout 120 "$docker" -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" "$@"; }
both() { "$@" 2>&1; }
health() { sb 1 health || true; }

cat >"$LAB_TMP/shop.yml" <<END
x-box: &box
  image: lab/box
  command: /usr/bin/python3 -S /backend.py 8000
  volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, $here/backend.py:/backend.py:ro]
  stop_signal: SIGTERM
services:
  web:
    <<: *box
    labels:
      traefik.enable: "True"
      traefik.http.services.web.loadBalancer.server.port: "8000"
      traefik.http.routers.shop.rule: Host(\`shop.test\`)
      traefik.http.routers.shop.middlewares: secure@file
      traefik.http.routers.admin.rule: Host(\`shop.test\`) && PathPrefix(\`/admin\`) && !Path(\`/admin/ping\`)
      traefik.http.routers.admin.middlewares: staff@docker
      traefik.http.routers.inner.rule: Host(\`shop.test\`) && Path(\`/inner\`)
      traefik.http.routers.inner.middlewares: inner
      traefik.http.middlewares.inner.headers.allowedHosts: inner.test
      traefik.http.routers.sso.rule: Host(\`shop.test\`) && Path(\`/sso\`)
      traefik.http.routers.sso.middlewares: sso
  guard:
    <<: *box
    deploy:
      labels:
        traefik.enable: "true"
        traefik.http.middlewares.staff.chain.middlewares: login,strip
        traefik.http.middlewares.login.basicAuth.users: "ann:$(openssl passwd -apr1 right | sed 's/\$/$$/g')"
        traefik.http.middlewares.strip.stripPrefix.prefixes: /admin
        traefik.http.middlewares.sso.forwardAuth.address: http://guard:8000/verify
        traefik.http.middlewares.sso.forwardAuth.authResponseHeaders: X-Connection
END
cat >"$LAB_TMP/crowd.yml" <<'END'
services:
  web:
    image: lab/box
    command: sleep 1000
    deploy:
      labels:
        - traefik.enable=true
        - traefik.http.routers.crowd.rule=Host(`crowd.test`)
        - traefik.http.routers.crowd.middlewares=bouncer
        - traefik.http.middlewares.bouncer.plugin.crowdsec.enabled=true
END
openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=site \
	-addext subjectAltName=DNS:shop.test -keyout - 2>/dev/null >"$LAB_TMP/site"

check "init" sb 1 init --traefik-labels follow --advertise-addr "$(address 1)"
dynamic() { printf 'http:\n  middlewares:\n    secure:\n      headers:\n        %s\n' "$1" >"$LAB_TMP/dynamic.yml"; }
dynamic 'frameDeny: true'
check "Traefik's file" sb 1 config create dynamic "$LAB_TMP/dynamic.yml"
check "is named" sb 1 swarm update --traefik-config dynamic
check "the deploy says that a route gets no TLS" has 'shop_web: router shop: gets no TLS' \
	both sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop
check "labels on the container make a route" eventually 40 has X-Name ask shop.test
check "with the file's middleware" has 'X-Frame-Options: DENY' ask shop.test
dynamic 'referrerPolicy: same-origin'
check "a new file" sb 1 config rotate dynamic "$LAB_TMP/dynamic.yml"
check "changes the route" eventually 20 has 'Referrer-Policy: same-origin' ask shop.test
check "a host outside allowedHosts does not reach the next router" has '^HTTP/1.1 503' ask shop.test/inner
for path in /admin /admin.php /admin/ping/x //admin /%61dmin; do
	check "$path needs the password" has '^HTTP/1.1 401' ask --path-as-is "shop.test$path"
done
check "a negated path does not" has '^GET /admin/ping ' ask shop.test/admin/ping
check "a wrong password" has '^HTTP/1.1 401' ask -u ann:wrong shop.test/admin/x
check "the chain strips the prefix" has '^GET /x ' ask -u ann:right shop.test/admin/x
forwarded() { ask shop.test/sso | sed '1,/^\r$/d'; }
check "forwardAuth reaches a service by its short name" eventually 40 has '^X-Connection: ' forwarded

check "a certificate" sb 1 secret create site "$LAB_TMP/site"
check "as the default" sb 1 swarm update --traefik-cert site
check "gives the routes TLS" eventually 20 has 'Proto: https' secure https://shop.test
check "with their protection" has '^HTTP/[12.]* 401' secure https://shop.test/admin
check "and HTTP redirects" has '^HTTP/1.1 308' ask shop.test/admin

refusal='crowd_web: a route is not served: .*plugin is not supported'
check "a plug-in is named" has "$refusal" both sb 1 stack deploy -c "$LAB_TMP/crowd.yml" crowd
check "and not served" has '^HTTP/1.1 404' ask crowd.test
check "compose up names it" has "web: a route is not served" both sb 1 compose -f "$LAB_TMP/crowd.yml" -p project up -d
if docker=$("$LAB_TREE/tools/pinned" docker 2>&1); then
	check "docker's CLI names it" has "$refusal" both docker_cli stack deploy -d -c "$LAB_TMP/crowd.yml" crowd
	check "also for a new service" has 'traefik.enable=true' both docker_cli service create -d --name new \
		--no-resolve-image --label 'traefik.http.routers.new.rule=Host(`new.test`)' lab/box sleep 1000
else
	unavailable "docker's CLI" "$docker"
fi

check "the middlewares go" sb 1 service rm shop_guard
is_withdrawn() { [[ $(ask shop.test 2>&1) =~ ^HTTP/1.1\ 404|Failed\ to\ connect ]]; }
check "and the routes with them" eventually 20 is_withdrawn
check "health says why" has 'shop_web does not work: router admin: middleware staff is not defined' health
lab_end
