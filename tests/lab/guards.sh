# shellcheck shell=bash
# Sourced after lab_begin: a stack whose guards stand in labels of both kinds and both places.

# status HOST/PATH ARGS...: prints the status of a request from outside, through host 1.
status() { x 0 curl -sS -o /dev/null -w '%{http_code}' -m $((10 + PATIENCE_S)) --path-as-is --connect-to "::$("$LAB" ip 1):" "$@"; }
health() { sb 1 health || true; }
deploy() { sb 1 stack deploy -c "$LAB_TMP/shop.yml" shop >"$LAB_TMP/deployed" 2>&1 || { cat "$LAB_TMP/deployed"; false; }; }
# readable UID: prints the files in /run/swarmbox that contain a credential and that this user can
# read.
readable() {
	x 1 setpriv --reuid "$1" --regid "$1" --clear-groups grep -Rls -D skip -e "$HASH" -e k3y-value /run/swarmbox
	[ $? -le 2 ]
}
# Creates a service outside the stack that has the short name of the stack's authentication server,
# and admits everybody.
create_stranger() {
	sb 1 service create -q --no-resolve-image --name auth -p 8081:80 lab/box \
		sh -c 'mkdir /w && echo >/w/verify && exec httpd -f -h /w'
}

HASH=$(printf right | openssl sha1 -binary | base64)
cat >"$LAB_TMP/shop.yml" <<END
x-box: &box
  image: lab/box
  command: [sh, -c, "mkdir -p /w/admin && echo ok >/w/index.html && echo >/w/admin/index.html && exec httpd -f -h /w"]
  stop_signal: SIGKILL
services:
  kinds:
    <<: *box
    deploy:
      labels:
        swarmbox.http.port: "80"
        swarmbox.http.request-header: "X-Key: k3y-value"
        traefik.enable: "true"
        traefik.http.routers.closed.rule: Host(\`closed.test\`)
        traefik.http.routers.closed.middlewares: login
        traefik.http.middlewares.login.basicauth.users: "ann:{SHA}$HASH"
        swarmbox.http.part.host: closed.test
        swarmbox.http.part.path: /admin
        swarmbox.http.part.port: "80"
        swarmbox.http.part.allow: 0.0.0.0/0,::/0
        traefik.http.routers.open.rule: Host(\`open.test\`) && !PathPrefix(\`/admin\`)
        traefik.http.routers.office.rule: Host(\`office.test\`)
        swarmbox.http.office.port: "80"
        swarmbox.http.office.body-limit: "1"
  places:
    <<: *box
    labels:
      swarmbox.http.basic-auth-users: "ann:{SHA}$HASH"
      swarmbox.http.new.host: new.test
      swarmbox.http.new.port: "80"
      swarmbox.http.new.allow: 203.0.113.1
    deploy:
      labels:
        swarmbox.http.host: places.test
        swarmbox.http.port: "80"
        swarmbox.http.load.host: x
        swarmbox.http.load.port: "80"
        swarmbox.http.load.request-header: "X-Key: k3y-value"
        swarmbox.http.sso.host: sso.test
        swarmbox.http.sso.port: "80"
        swarmbox.http.sso.forward-auth: http://auth/verify
  auth:
    <<: *box
    command: [sh, -c, "echo /:a:b >/conf && echo >/verify && exec httpd -f -h / -c /conf"]
    ports: ["8080:80"]
END

check_guards() {
	check "a router admits its user" eventually 40 is 200 status closed.test -u ann:right
	check "  and nobody else" is 401 status closed.test
	check "  also not by a route within it" eventually 10 is 401 status closed.test/admin/
	check "  which admits that user" is 200 status closed.test/admin/ -u ann:right
	check "  also not by another host" eventually 10 is 404 status other.test
	check "swarmbox's limit applies to a router" is 413 status office.test -d large
	check "a password in the container's labels admits its user" eventually 40 is 200 status places.test -u ann:right
	check "  and nobody else" is 401 status places.test
	for path in /admin/ /%2e/admin/ //%61dmin/; do
		check "a rule excludes $path" is 404 status "open.test$path"
	done
	check "  and a path that Traefik reads as another" is 400 status open.test/.%2fadmin/
	check "forward authentication asks the stack's service" eventually 40 is 401 status sso.test
	check "  and follows its answer" is 200 status sso.test -u a:b
	check "lb can read the credentials" has netmap.json.lb/ readable 65520
	check "  and other users cannot" is "" readable 65534
}
