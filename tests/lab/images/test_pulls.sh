#!/bin/bash
# When nodes pull a tag, on both of Docker's image stores: from Debian's docker-registry with a
# credential helper, from a silent registry, and from a registry at its rate limit.
# shellcheck disable=SC2317,SC2329 # check calls the functions
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/images.sh"
lab_begin 0
command -v docker-registry >/dev/null || { unavailable "pulls of tags" "no docker-registry"; lab_end; }
hosts_of classic containerd classic || lab_end

registry=$("$LAB" ip 3):5000
image=$registry/app
mkdir "$LAB_TMP/login"
echo "{\"credHelpers\": {\"$registry\": \"lab\"}}" >"$LAB_TMP/login/config.json"
printf '#!/bin/sh\necho %s\n' \''{"Username": "me", "Secret": "s3same"}'\' >"$LAB_TMP/login/docker-credential-lab"
chmod +x "$LAB_TMP/login/docker-credential-lab"
# This server ends with its host.
x 3 /usr/bin/python3 "$LAB_TREE/tests/lab/images/limited_registry.py" 5001 >"$LAB_TMP/limited.log" 2>/dev/null &

with_login() { x "$1" env DOCKER_CONFIG="$LAB_TMP/login" PATH="$LAB_TMP/login:$PATH" "${@:2}"; }
publish() { build 3 "$image" "$1" && with_login 3 docker push "$image"; }
update() { sb 1 service update -q --force --update-parallelism 0 app; }
silence() { x 3 iptables "$1" INPUT -p tcp --dport 5000 -j DROP; }
requests() { grep -c " /v2/$1/" "$LAB_TMP/limited.log"; }
# Succeeds if the rate-limited image has cost at most five pulls. The engine sends several requests
# for one pull, so an image that was pulled once is the unit.
few_pulls() { test "$(requests "limited$1")" -le $((5 * $(requests "once$1"))); }

check "the registry answers" registry_start 3
check "and gets an image" publish one
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a service with the helper's login" with_login 1 "$SWARMBOX" service create -q --name app --mode global \
	--restart-delay 1s --with-registry-auth --no-resolve-image "$image"
check "runs the tag" is "one one" versions app 1 2
check "the tag moves" publish two
for i in 1 2; do check "the task on host $i restarts" crash_task $i app; done
check "with the node's image" is "one one" versions app 1 2
check "a forced update" update
check "pulls the tag" is "two two" versions app 1 2
check "the tag moves again" publish three
check "the worker restarts" eval 'sb_kill 2 && start 2'
check "and so does its task" crash_task 2 app
check "with the node's image" is "two two" versions app 1 2
check "an update" update
check "pulls it" is "three three" versions app 1 2

check "a fourth version" publish four
check "the registry falls silent" silence -I
from=$SECONDS
check "an update still works" update
goal "seconds of an update without the registry" $((SECONDS - from)) 15
check "with the nodes' image" is "three three" versions app 1 2
check "health says so" eventually 60 has "h1: it uses its earlier version of $image" sb 1 health
check "the registry returns" silence -D
check "and the problem ends" eventually 90 has "All is well" sb 1 health

for i in 1 2; do check "host $i builds that name" build $i "$image" "own$i"; done
check "an update" update
check "keeps these images" is "own1 own2" versions app 1 2
check "which is no problem" has "All is well" sb 1 health

for i in 1 2; do
	check "host $i pulls once by hand" has 'rate limit|429' d $i pull "$("$LAB" ip 3):5001/once$i"
	check "ten replicas on host $i meet a rate limit" sb 1 service create -d --name "limited$i" --replicas 10 \
		--no-resolve-image --constraint "node.hostname==h$i" "$("$LAB" ip 3):5001/limited$i"
done
check "each host pulls at most five times in a minute" always 60 eval 'few_pulls 1 && few_pulls 2'
for i in 1 2; do
	check "health names the limit of host $i" has "h$i: it cannot get the image .*limited$i.*(rate limit|429)" sb 1 health
done
check "the services end" sb 1 service rm limited1 limited2
check "and so does the problem" eventually 20 has "All is well" sb 1 health
lab_end
