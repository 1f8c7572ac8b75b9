#!/bin/bash
# The way back stays: through prunes at swarmbox's socket, and through an outage of the registry.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
command -v docker-registry >/dev/null || { unavailable "the way back" "no docker-registry"; lab_end; }
registry=${LAB_NET:-10.77.0}.1:5000
export DOCKER_BUILDKIT=0
lab_begin 2 --insecure-registry "$registry"

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
# make_image HOST NAME EDITION [LINE]: builds an image with that value of $EDITION, and with a
# further Dockerfile line.
make_image() { printf 'FROM lab/box\nENV EDITION=%s\n%s\n' "$3" "${4:-}" | d "$1" build -q -t "$2" -; }
release() { printf 'FROM lab/box\nENV EDITION=%s\n' "$1" >Dockerfile && c up -d --wait --build; }
edition() { sb 1 service exec "$1" sh -c 'echo $EDITION'; }
image_of() { sb 1 service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' "$1"; }
rubbish() { d 1 images --format '{{.Repository}}' 'rubbish*' | sort | xargs; }

cd "$LAB_TMP" || exit 1
echo "{version: 0.1, storage: {filesystem: {rootdirectory: '$LAB_TMP/images'}},
  http: {addr: '$registry'}}" >registry.yml
host_enter 0 docker-registry serve registry.yml >/dev/null 2>&1 &
server=$!
# Kills the registry only once: soon afterwards, a process of another lab may have its id.
end_registry() { [ -z "$server" ] || kill -KILL "$server"; server=; }
trap 'end_registry; lab_leave' EXIT
mkdir p && cd p || exit 1
echo 'services: {web: {build: ., deploy: {update_config: {monitor: 1s}}}}' >compose.yaml
echo "{version: '3.8', services: {web: {image: '$registry/app', deploy: {update_config: {monitor: 1s}}}}}" >../s.yml

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "  with a worker" join 2 --token "$(token 1 worker)" "$(address 1)"
check "a registry" eventually 5 x 0 curl -sSf "http://$registry/v2/"
check "  has an image" eval "make_image 1 $registry/app 1 && d 1 push $registry/app"
check "  in a newer version, too" eval "d 1 tag $registry/app old && make_image 1 $registry/app 2 &&
	d 1 push $registry/app && d 1 tag old $registry/app && d 1 rmi old"
check "  and one that no host has" eval "make_image 1 $registry/far 5 && d 1 push $registry/far && d 1 rmi $registry/far"
check "the worker pulls that" \
	sb 1 service create -q --name far --constraint node.hostname==h2 --update-monitor 1s "$registry/far"
check "from now on, the swarm leaves pulled images alone" sb 1 swarm update --prune-images=false
check "a service" sb 1 service create -q --name w --constraint node.hostname==h1 --update-monitor 1s "$registry/app"
check "  another" sb 1 service create -d --name theirs --replicas 0 "$registry/app"
check "  and a stack" api 1 stack deploy -c ../s.yml s

# ---- the digest ----
keeps_digest() {
	pinned=$(image_of w)
	check "  have its digest" has "@sha256:" image_of s_web
	kept='keeps the version that it has'
	kill -STOP $server
	check "with a silent registry, our update keeps the digest" has "$kept" sb 1 service update --image "$registry/app" w
	end_registry
	check "without the registry, our update says what it keeps" has "$kept" sb 1 service update --image "$registry/app" w
	check "  the digest" is "$pinned" image_of w
	check "so does docker's update" \
		has "$kept" api 1 service update -d --image "$registry/app" theirs
	check "  the digest" is "$pinned" image_of theirs
	check "docker's deploy" has "$kept" api 1 stack deploy -c ../s.yml s
	check "  the digest" is "$pinned" image_of s_web
	check "our deploy" has "$kept" sb 1 stack deploy -c ../s.yml s
	check "  the digest" is "$pinned" image_of s_web
	check "the newer version still runs" is "2 2" eval 'echo $(edition w) $(edition s_web)'
	tasks=$(sb 1 service ps -q -f desired-state=running w s_web)
	sed 's,/app,/app:absent,' ../s.yml >../absent.yml
	sed 's,/app,/app:missing,' ../s.yml >../missing.yml
	check "an update that cannot be prepared" exits 1 sb 1 service update -q --image "$registry/app:absent" w
	check "  is undone with the running digest" has "$kept" sb 1 service update --image "$registry/app" w
	check "so is such a deploy" exits 1 sb 1 stack deploy -q -c ../absent.yml s
	check "  and a second one" exits 1 sb 1 stack deploy -q -c ../missing.yml s
	check "  by ours" has "$kept" sb 1 stack deploy -c ../s.yml s
	check "  and both tasks have stayed" is "$tasks" sb 1 service ps -q -f desired-state=running w s_web
	# From version 29 on, docker sends the same requests with and without --no-resolve-image, so
	# use swarmbox's own client there.
	[[ $(engine_words 1) == cli2[0-8]* ]] && client=api || client=sb
	check "--no-resolve-image" "$client" 1 service update -q --no-resolve-image --image "$registry/app" w
	check "  drops the digest" is "$registry/app:latest" image_of w
	check "  so the host's older version runs" is 1 edition w
}
pinned=
if [[ $(engine_words 1) == *podman* ]]; then
	skip "a service keeps its digest" "Podman cannot ask a registry for one"
	end_registry
else
	keeps_digest
fi

# ---- prunes ----
check "the other service goes" sb 1 service rm theirs
check "the stack goes" sb 1 stack rm s
sed 's/deploy: {/&placement: {constraints: [node.hostname==h2]}, /' compose.yaml >worker.yaml
for n in 31 32; do
	COMPOSE_FILE=worker.yaml COMPOSE_PROJECT_NAME=built$n check "the worker runs a built image" release $n
done
check "a release" release 21
check "  and another" release 22
check "the project stops" c stop
check "a service with an image of the worker's own" eval 'make_image 2 own 7 &&
	sb 1 service create -d --name own --replicas 0 --constraint node.hostname==h2 own'
check "unused images" eval 'make_image 1 rubbish-a 8 "LABEL keep=yes" && make_image 1 rubbish-b 9 &&
	d 1 tag rubbish-b rubbish-c && make_image 1 lost 10 && make_image 1 lost 11'
check "a wrong filter is refused" fails "invalid filter 'name'" api 1 image prune -f --filter name=x
check "a plain prune takes the nameless one" has '^deleted: (sha256:)?[0-9a-f]{64}$' api 1 image prune -f
check "  and only that" is "rubbish-a rubbish-b rubbish-c" rubbish
# The filter allows 24 hours, because lab/box was built when the whole test run began.
check "until" has 'space: 0B' api 1 image prune -af --filter until=24h
check "label!" has '^untagged: (docker.io/library/)?rubbish-c' api 1 image prune -af --filter 'label!=keep'
check "  spares its image" is rubbish-a rubbish
for host in 1 2; do check "h$host prunes all" api $host system prune -af; done
check "  the unused image is gone" is "" rubbish
check "  no image is lost" not has 'no running node has' sb 1 health
check "the project starts" c up -d --wait --no-build
check "  and returns to its first release" c rollback 1
check "  which runs" is 21 edition p_web
check "the scaled service starts" sb 1 service scale own=1
if [ -n "$pinned" ]; then
	check "the registry's version returns" sb 1 service rollback -q w
	check "  and runs" is 2 edition w
fi

# The steps of `system prune` without the builder's cache, which Podman lacks.
prune_engine() { d "$1" container prune -f && d "$1" network prune -f && d "$1" image prune -af; }
for host in 1 2; do prune_engine $host >/dev/null & pruning[host]=$!; done
check "both engines prune" wait "${pruning[@]}"
# The worker may store a built image under another id than the builder does, and the prune may
# remove our tag.
check "  a new task gets the old one's built image" sb 1 service update -q --force built31_web
check "  which runs" is 31 edition built31_web
# With containerd's store, Docker 26 sends no event for the prune, so the node must notice it when
# it next lists the images.
check "  health names the lost release" \
	eventually 40 has '^notice +service p_web cannot return to revision 2: no running node has the image p-web' sb 1 health
check "  the service's rollback is refused" fails 'no running node has the previous image' sb 1 service rollback p_web
check "  and the service runs on" is 21 edition p_web
# Docker 26's prune keeps only one name of an image that is in use, and that name may be our tag.
after_prune() { check_known_on 'docker26 containerd' engine-prunes-used-image "$@"; }
after_prune "a pulled image still serves a new task" sb 1 service update -q --force far
after_prune "  also on another node" \
	sb 1 service update -q --constraint-rm node.hostname==h2 --constraint-add node.hostname==h1 far
check "  which runs" is 5 edition far

check "the worker's daemon stops" sb_kill 2 TERM
for host in 2 1; do check "  h$host's engine prunes" prune_engine $host; done
check "  the daemon returns" start 2
check "  and hands the last copy on" \
	sb 1 service update -q --constraint-rm node.hostname==h2 --constraint-add node.hostname==h1 built32_web
check "  which runs" is 32 edition built32_web

echo 'services: {web: {build: ., command: [sh, -c, "echo edition $$EDITION"],
  deploy: {mode: replicated-job, placement: {constraints: [node.hostname==h2]}}}}' >job.yaml
check "the base image returns" "$LAB" image
COMPOSE_FILE=job.yaml COMPOSE_PROJECT_NAME=job check "a job with a built image ends" release 33
check "  the worker's daemon stops" sb_kill 2 TERM
for host in 2 1; do check "  h$host's engine prunes images" d $host image prune -af; done
check "  the daemon returns" start 2
check "  and the job runs again" sb 1 service update -q --force job_web
check "  with the ended container's image" has '^edition 33 edition 33$' eval 'sb 1 service logs --raw job_web | xargs'
lab_end
