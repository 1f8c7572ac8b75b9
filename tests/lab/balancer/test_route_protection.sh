#!/bin/bash
# A route stays protected with labels of both kinds and in both places, with other spellings of a
# path, and beside an unrelated service that has the name of its authentication server. Users with
# read-only access see no credential.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
lab_begin 1
# shellcheck source=tests/lab/guards.sh
. "$here/../guards.sh"

watch() { x 1 curl -fsSk -m $((10 + PATIENCE_S)) -H "Authorization: Bearer $secret" "https://127.0.0.1:2378$1"; }

check "init" sb 1 init --traefik-labels follow --advertise-addr "$(address 1)"
check "the web port" sb 1 swarm update --web
check "a stack" deploy
check "a stranger" create_stranger
check_guards
check "the container's labels make a route, too" is 403 status new.test
more=(--label-add=swarmbox.http.more.{host=places.test,path=/admin,port=80})
check "a further route says what it inherits" has 'shop_places.more inherits basic-auth from route shop_places' \
	sb 1 service update -d "${more[@]}" shop_places
check "  lb has that route" eventually 10 has shop_places.more sb 1 lb export haproxy
check "  which asks for the password" is 401 status places.test/admin/
check "  and admits its user" is 200 status places.test/admin/ -u ann:right
check "an empty label is refused" fails 'is empty' \
	sb 1 service update -d --label-add swarmbox.http.more.basic-auth-users= shop_places
check "another service takes a path of that site" has 'shop_api inherits basic-auth from route shop_places' \
	sb 1 service create -q --no-resolve-image --name shop_api -l com.docker.stack.namespace=shop \
	--label=swarmbox.http.{host=places.test,path=/cgi-bin,port=80} lab/box
check "  lb has that route" eventually 10 has shop_api sb 1 lb export haproxy
check "  which asks for the password" is 401 status places.test/cgi-bin/who
check "  and admits its user" eventually 10 is 200 status places.test/cgi-bin/who -u ann:right
check "the value off" sb 1 service update -d --label-add swarmbox.http.more.basic-auth-users=off shop_places
check "  drops the password there" eventually 10 is 200 status places.test/admin/
check "  and only there" is 401 status places.test
check "all is well" eventually 20 has 'All is well' health

secret=$(sb 1 web token metrics)
check "a token reads the catalog" eventually 20 has 'basicauth.users=\(hidden\)' watch /v1/catalog/services
for path in /v1/catalog/{services?hidden=,service/shop_kinds,node/h1} /v1/health/service/shop_kinds \
	/metrics /nodes/h1/metrics '/swarm/health?routes=1'; do
	check "  and no credential in $path" not has 'SHA\}|k3y-' watch "$path"
done
check "  nor can it guess one" is '[]' watch '/v1/catalog/service/shop_kinds?tag=swarmbox.http.request-header=X-Key:+k3y-value'
check "the socket has them" has k3y x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/v1/catalog/services

check "the stack's server goes" sb 1 service rm shop_auth
check "  and health says so" eventually 30 has 'auth is not one service in a common network' health
check "  and the stranger does not replace it" is 503 status sso.test

idle='middleware login applies to no route'
check "an update names a guard without a route" has "$idle" \
	sb 1 service update -d --label-rm traefik.http.routers.closed.middlewares shop_kinds
check "  and so does health" has "$idle" health
cat >"$LAB_TMP/idle.yml" <<END
services:
  web:
    image: lab/box
    labels: [traefik.http.middlewares.login.ipallowlist.sourcerange=192.0.2.1]
    deploy: { replicas: 0 }
END
check "  and stack deploy" has "$idle" sb 1 stack deploy -d -c "$LAB_TMP/idle.yml" idle
check "  and compose up" has "$idle" sb 1 compose -f "$LAB_TMP/idle.yml" -p project up -d
check "the routers go" sb 1 service rm shop_kinds
check "  and root's export has the routes with credentials" eventually 10 has places.test sb 1 lb export nginx
lab_end
