#!/bin/bash
# Bad releases and their retries, `up` on two managers, and pulled images without their registry.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/images.sh
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 3 --insecure-registry 0.0.0.0/0

image=$("$LAB" ip 1):5000/box
login=$LAB_TMP/login

task() { d "$1" ps -q --filter label=com.docker.swarm.service.name="$2"; }
version() { d "$1" exec "$(task "$1" "$2")" cat /version; }
# commit I NAME VERSION: makes an image with that text in /version.
commit() {
	x "$1" sh -c "c=\$(docker create lab/box); echo $3 >/run/v; docker cp /run/v \$c:/version
		docker commit \$c $2 && docker rm \$c"
}
publish() { commit 1 "$image:$1" "$1" && x 1 docker --config "$login" push "$image:$1" && d 1 rmi "$image:$1"; }
create() { x 1 env DOCKER_CONFIG="$login" "$SWARMBOX" service create -q --with-registry-auth --stop-grace-period 1s "$@"; }
move() { sb 1 service update -q --constraint-rm "node.hostname==h$2" --constraint-add "node.hostname==h$3" "$1"; }
compose() { sb "$1" compose -p p -f "$LAB_TMP/p.yml" "${@:2}"; }
# fails_after REGEX CMD...: CMD prints such a line among others, and exits with 1.
fails_after() {
	local out status=0
	out=$("${@:2}" 2>&1) || status=$?
	echo "$out"
	[ "$status" = 1 ] && grep -Eq "$1" <<<"$out"
}
images() { d "$1" images -q --no-trunc; }
image_of() { d "$1" inspect -f '{{.Image}}' "$(task "$1" "$2")"; }

check "a registry" registry_start 1
check "a login" x 1 sh -c "echo s3same | docker --config $login login -u me --password-stdin ${image%/*}"
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "with a second manager" join 2 --token "$(token 1 manager)" "$(address 1)"
check "and a worker" join 3 --token "$(token 1 worker)" "$(address 1)"
for name in digest tag users lent; do check "the image $name" publish $name; done
check "a user pulls one" x 3 docker --config "$login" pull "$image:users"
for name in digest users lent; do
	check "the service $name" create --name $name --constraint node.hostname==h3 "$image:$name"
done
check "and one without a digest" create --name tag --no-resolve-image --constraint node.hostname==h3 "$image:tag"
unneeded="$(image_of 3 digest)|$(image_of 3 tag)" lent=$(image_of 3 lent)
check "three of them go" sb 1 service rm digest tag users

rm -r "$LAB_TMP/images"
check "a task moves although the registry has lost its image" move lent 3 2
check "  and runs the worker's image" is lent version 2 lent
check "a service with a bind takes no worker's image" fails_after 'No such image' \
	sb 1 service update -q --update-failure-action rollback --mount-add type=bind,src=/etc,dst=/e,ro lent

cat >"$LAB_TMP/p.yml" <<'END'
services:
  web:
    image: shop
    command: [sh, -c, "grep -q bad /version && { echo no such table; sleep 1; exit 3; }; exec sleep 9999"]
    stop_grace_period: 1s
    deploy: {update_config: {order: start-first}, placement: {constraints: [node.hostname==h1]}}
END
check "one manager has an image" commit 1 shop one
check "the other one has another" commit 2 shop other
check "up" compose 1 up -d
check "up on the other manager changes nothing" has 'Keeping service' compose 2 up -d
check "after a build there" commit 2 shop two
check "  it deploys" compose 2 up -d
check "  that image" eventually 5 is two version 1 p_web
check "  which the first manager keeps" has 'Keeping service' compose 1 up -d
check "ps tells the versions apart" has 'shop:latest@[0-9a-f]{12} ' compose 1 ps
check "  as does service ps" has VERSION sb 1 service ps p_web
good=$(task 1 p_web)
check "a bad build" commit 1 shop bad
check "fails with its last lines" fails_after 'p_web.1 \| no such table' compose 1 up -d
check "  and so does its retry" fails_after 'p_web.1 \| no such table' compose 1 up -d
check "  while the good task stays" is "$good" task 1 p_web
check "after a rollback" compose 1 rollback
check "  up" compose 1 up -d --force-recreate
check "  does not bring the bad build back" eventually 5 is two version 1 p_web

check "a service with a check" sb 1 service create -q --name w --constraint node.hostname==h3 \
	--stop-grace-period 1s --health-cmd true --health-interval 1s --update-order start-first \
	--update-failure-action rollback lab/box
good=$(task 3 w)
check "a bad update" sb 1 service update -d --health-cmd 'echo no database; false' w
check "and a second one, which shows its check" fails_after 'health check\) \| no database' \
	sb 1 service update -q --env-add A=1 w
check "  leave the good task" eventually 5 is "$good" task 3 w

check "the worker removes the images that it has pulled in vain" eventually 120 not has "$unneeded" images 3
check "  but no needed one" has "$lent" images 3
check "  nor a user's" d 3 image inspect "$image:users"
lab_end
