#!/bin/bash
# The binary in a container is the same node as on the host.
. "$(dirname "$0")/../lib.sh"
lab_begin 1

# As docs/reference/install.md says it, but only with the capabilities for ports below 1024 and for owners of
# secrets. CONFINING has the others.
CONFINING=(--cap-add SETUID --cap-add SETGID --cap-add SYS_CHROOT --cap-add KILL)
node() {
	d 1 "$@" -d --net host --pid host --read-only --cap-drop ALL --cap-add NET_BIND_SERVICE \
		--cap-add CHOWN --security-opt no-new-privileges \
		-v /var/run/docker.sock:/var/run/docker.sock \
		-v /run/swarmbox:/run/swarmbox:rshared -v swarmbox:/var/lib/swarmbox swarmbox init
}
started() { d 1 inspect -f '{{.State.StartedAt}}' "$(d 1 ps -q --filter name=web)"; }

check "the image" x 1 env BUILD="$(dirname "$SWARMBOX")" "$LAB_TREE/tools/image"
check "a node in a container" node run --name node
check "answers on the host" eventually 10 sb 1 node ls
check "a secret" x 1 sh -c "echo word | $SWARMBOX secret create key -"
check "a service" sb 1 service create --name web --replicas 1 -p 80:80 --secret source=key,uid=7,mode=0400 lab/box
check "has the secret" is "word 7 400" d 1 exec "$(d 1 ps -q --filter name=web)" \
	sh -c 'echo $(cat /run/secrets/key) $(stat -c "%u %a" /run/secrets/key)'
check "runs" eventually 10 is 1 running 1 --filter name=web
check "is served" eventually 5 has . x 1 curl -sf -m 2 http://127.0.0.1/cgi-bin/who
check "the container is its task's" has '^web\.1\.[a-z0-9]{25}$' \
	d 1 ps --filter name=web --format '{{.Names}}'

check "by the node's own lb" has "swarmbox lb" x 1 ps axo args
check "the command in the container" has web d 1 exec node /swarmbox service ls
check "and in one of its own" has web \
	d 1 run --rm -v /run/swarmbox:/run/swarmbox swarmbox service ls
check "the image has no /tmp for ssh, and names the client's image" \
	fails "at ssh://root@127.0.0.1: ssh needs a writable /tmp .*make image CLIENT=1" \
	d 1 run --rm swarmbox -H ssh://root@127.0.0.1 node ls

before=$(started)
check "the node's container restarts" d 1 restart -t 10 node
check "it is the same swarm" eventually 10 has web sb 1 service ls
check "its task was not touched" is "$before" started
check "its task is one" is 1 running 1 --filter name=web
check "is served again" eventually 5 has . x 1 curl -sf -m 2 http://127.0.0.1/cgi-bin/who
check "the node's container is killed and started" d 1 restart -s KILL node
check "it is the same swarm" eventually 10 has web sb 1 service ls
check "its task was not touched" is "$before" started

check "an upgrade" sb 1 upgrade "$(version_new two)"
check "outlasts the container" eval 'd 1 rm -f node && node run --name node "${CONFINING[@]}"'
check "  with its read-only image" eventually 20 is two version_running 1
look_at_lb() { x 1 python3 "$LAB_TREE/tests/lab/sandbox/look.py" lb "$1"; }
check "with four more capabilities, lb has its own user" \
	eventually 10 is "65520 net_bind_service filtered" look_at_lb rights
check "  and root folder" has 'netmap.json.lb$' look_at_lb root
check "  and serves" eventually 5 has . x 1 curl -sf -m 2 http://127.0.0.1/cgi-bin/who
check "its task was not touched" is "$before" started

check "leave" sb 1 leave --force
check "the daemon waits for another swarm" has "Swarm: inactive" sb 1 info
check "removes its tasks" is node d 1 ps -a --format '{{.Names}}'
check "and its state" is "" d 1 run --rm -v swarmbox:/v lab/box ls /v
lab_end
