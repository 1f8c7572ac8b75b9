#!/bin/bash
# lb's protection in a swarm: users from a secret, forward authentication by a service's name, and
# what `health` says while either is missing. balancer/middlewares.py tests the rest without a swarm.
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../lib.sh"
lab_begin 2

# ask I PATH ARGS...: curl from outside, through host I.
ask() { x 0 curl -sS -i -m $((10 + PATIENCE_S)) --connect-to "::$("$LAB" ip "$1"):" "shop.test$2" "${@:3}"; }
health() { sb 1 health || true; }
cat >"$LAB_TMP/shop.yml" <<END
services:
  web: &web
    image: lab/box
    command: /usr/bin/python3 -S /backend.py 8000
    volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro, $here/backend.py:/backend.py:ro]
    stop_signal: SIGTERM
    deploy:
      labels:
        swarmbox.http.port: "8000"
        swarmbox.http.admin.port: "8000"
        swarmbox.http.admin.path: /admin
        swarmbox.http.admin.basic-auth: users
        swarmbox.http.admin.basic-auth-header: X-User
        swarmbox.http.admin.response-header: |
          X-One: a, b
          X-Two: \$\$c
        swarmbox.http.sso.port: "8000"
        swarmbox.http.sso.path: /sso
        swarmbox.http.sso.forward-auth: http://auth:8000/verify
        swarmbox.http.sso.forward-auth-response-header: X-Name
  auth:
    <<: *web
    deploy:
      labels:
        swarmbox.http.host: auth.test
        swarmbox.http.port: "8000"
        swarmbox.http.basic-auth: "off"
        swarmbox.http.forward-auth: "off"
END
for i in 1 2; do x $i iptables -P FORWARD DROP; done
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a stack" sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop
for i in 1 2; do check "host $i serves the open route" eventually 40 has '^HTTP/1.1 200' ask $i /; done
check "without its secret, the route is closed" has no_protection ask 1 /admin
check "and health says so" has 'no users: secret users does not exist' health

htpasswd -nbB ann first >"$LAB_TMP/users"
check "the secret" sb 1 secret create users "$LAB_TMP/users"
check "admits its user" eventually 20 has '^X-User: ann' ask 1 /admin -u ann:first
check "with both lines of a label" is 2 grep -cE '^X-(One: a, b|Two: .c)' <(ask 1 /admin -u ann:first)
check "and no other password" has '^HTTP/1.1 401' ask 1 /admin -u ann:second
check "nor another spelling" has '^HTTP/1.1 400' ask 1 /ADMIN
check "the worker has no users" has no_protection ask 2 /admin -u ann:first
check "and health says so" eventually 30 has 'h2.*route shop_web.admin refuses clients.*swarmbox.tls' health
check "with the label" sb 1 node update --label-add swarmbox.tls=true h2
check "it has them" eventually 20 has '^X-User: ann' ask 2 /admin -u ann:first
check "and the problem ends" eventually 30 not has 'refuses clients' health
for i in 1 2; do
	check "host $i has them on no disk" not x $i grep -rsF -e "$(head -n 1 "$LAB_TMP/users")" \
		-e "$(base64 -w 0 "$LAB_TMP/users")" /var/lib/swarmbox
	check "but in memory" is tmpfs x $i stat -f -c %T /run/swarmbox/tasks/.keyring
done
check "the secret cannot be removed" fails shop_web sb 1 secret rm users
htpasswd -nbB ann second >"$LAB_TMP/users"
check "a new password" sb 1 secret rotate users "$LAB_TMP/users"
check "ends the old one" eventually 20 has '^HTTP/1.1 401' ask 2 /admin -u ann:first
check "and counts" eventually 20 has '^X-User: ann' ask 2 /admin -u ann:second

names_seen() { ask 2 /sso | grep ^X-Name | sort -u | wc -l; }
check "forward authentication adds its service's header" eventually 40 is 2 names_seen
check "which goes" sb 1 service rm shop_auth
check "then the route is closed" eventually 20 has no_protection ask 2 /sso
check "and health says so" eventually 30 has 'route shop_web.sso refuses clients: forward-auth: auth is' health
lab_end
