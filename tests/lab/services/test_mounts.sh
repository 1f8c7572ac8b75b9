#!/bin/bash
# A task gets the mounts and the health check that its file asks for, or the deploy reports the
# difference. The same checks hold for Docker and, with LAB_ENGINE, for Podman.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
FILE=$LAB_TMP/compose.yml
BOX='image: lab/box, command: [sleep, "1000"], stop_signal: KILL'
ON_H2='deploy: {placement: {constraints: [node.hostname==h2]}}'

deploy() { sb 1 stack deploy -d --yes --resolve-image never -c "$FILE" "$1" 2>&1; }
up() { sb 1 compose -f "$FILE" -p "$1" up -d; }
inside() { sb 1 service exec "$1" sh -c "$2"; }
tasks() { sb 1 service ps --no-trunc "$1"; }
prune() { x "$1" curl -sS -X POST --unix-socket /run/swarmbox/docker.sock http://swarm/v1.41/volumes/prune; }
nodes() { sb 1 service ps --filter desired-state=running --format '{{.Node}}' "$1" | xargs; }
# one_volume DEFINITION [MORE]: writes a Compose file whose service mounts a volume with this
# definition. MORE adds keys to the service.
one_volume() { printf 'services: {db: {%s, volumes: ["v:/v"], %s}}\nvolumes: {v: %s}\n' "$BOX" "${2:-}" "$1" >"$FILE"; }
bound_to() { one_volume "{driver_opts: {type: none, o: bind, device: $1}}" "$ON_H2"; }

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  with folders" x 2 sh -ec 'mkdir -p /run/one/below /run/two; echo one >/run/one/f
	mount -t tmpfs below /run/one/below; echo below >/run/one/below/f'

cat >"$FILE" <<END
services:
  all:
    <<: {$BOX, $ON_H2}
    user: "1000"
    healthcheck: {test: [CMD, sh, -c, "test -e /bin/sh"], interval: 1s}
    volumes:
      - {type: tmpfs, target: /t, tmpfs: {size: 10000000}}
      - {type: tmpfs, target: /www}
      - {type: bind, source: /run/one, target: /one, bind: {propagation: rprivate}}
      - /run/one/f:/f:ro
      - memory:/memory
  bare: {$BOX, volumes: ["empty:/www:nocopy"]}
  ill: {$BOX, healthcheck: {test: [CMD, sh, -c, "exit 1"], interval: 1s, retries: 1}, restart: "no"}
  lost: {$BOX, volumes: ["/run/absent:/v"], $ON_H2, restart: "no"}
  broken: {$BOX, volumes: ["broken:/v"], restart: "no"}
volumes:
  empty:
  memory: {driver_opts: {type: tmpfs, device: tmpfs, o: "nr_inodes=99,uid=1000"}, labels: {kind: fast}}
  broken: {driver_opts: {type: nosuchfs, device: ":/export"}}
END
check "a stack with many mounts" deploy s
check "a check keeps the blanks in its words" eventually 30 has 'Running  *Running' tasks s_all
check "  also one that fails" eventually 30 has unhealthy tasks s_ill
check "any user writes to a tmpfs with a size" inside s_all 'touch /t/f && grep " /t .*size=9768k" /proc/mounts'
check "a tmpfs begins empty" is "" inside s_all 'ls /www'
check "a bind has its file" is one inside s_all 'cat /f'
check "  and the mounts below its source" is below inside s_all 'cat /one/below/f'
check "a volume has its options" has '/memory tmpfs .*nr_inodes=99' inside s_all 'cat /proc/mounts'
check "  and its labels" is fast d 2 volume inspect -f '{{.Labels.kind}}' s_memory
check "nocopy leaves a volume empty" eventually 10 is "" inside s_bare 'ls /www'
check "a missing source fails the task" eventually 10 has '(Rejected|Failed).* /run/absent' tasks s_lost
check "  and is not created" not x 2 test -e /run/absent
check "a volume that cannot be mounted fails the task" eventually 10 has '(Rejected|Failed).*mount.*(nosuchfs|:/export)' tasks s_broken
check "the same file again names no volume" not has 'warning.*volume' deploy s
check "the stack goes" sb 1 stack rm s
if has Podman d 2 version >/dev/null; then
	check "what Podman ignores is named" has 'domain name may have no effect' \
		sb 1 service create -d --no-resolve-image --replicas 0 --domainname example.test lab/box
fi

bound_to /run/one
check "a volume binds a worker's folder" up p
check "  with its files" is one inside p_db 'cat /v/f'
bound_to /run/two
check "compose up names other options" has 'volume p_v on h2 keeps the driver and options' up p
check "  as health does" eventually 10 has 'warning.*volume p_v on h2 keeps' sb 1 health
one_volume '{}' "$ON_H2"
check "stack deploy names removed options" has 'volume p_v on h2 keeps' deploy p

check "two plain volumes" eval 'd 2 volume create n_v && d 2 volume create needless'
one_volume '{driver_opts: {type: nosuchfs, device: ":/export"}}' 'deploy: {replicas: 0}'
check "  of which a stopped service takes one for remote" deploy n
check "  as health says" eventually 10 has 'volume n_v is on the disk of h2' sb 1 health
check "  so a prune takes the other" has needless prune 2
check "  and spares that one" d 2 volume inspect n_v

one_volume '{external: true, name: mistyped}'
check "compose up refuses a missing external volume" fails 'external volume "mistyped" not found' up e
check "  and creates nothing" not has e_db sb 1 service ls
check "so does stack deploy" fails 'external volume "mistyped" not found' deploy w
one_volume '{external: true, name: nas}' 'scale: 2, restart: always'
check "only the worker gets a volume" d 2 volume create -o type=tmpfs -o device=tmpfs nas
check "  and reports it" eventually 5 has nas sb 1 volume ls -q
check "compose up finds it there" up e
check "  and both tasks go there" is "h2 h2" nodes e_db
check "that node is drained" sb 1 node update --availability drain h2
check "  so the tasks wait" eventually 10 has 'missing volume nas on 1 node' tasks e_db
check "  without an empty volume" not has nas d 1 volume ls -q
check "the manager gets the volume" d 1 volume create -o type=tmpfs -o device=tmpfs nas
check "  and the tasks" eventually 10 is "h1 h1" nodes e_db
lab_end
