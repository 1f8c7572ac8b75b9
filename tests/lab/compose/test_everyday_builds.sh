#!/bin/bash
# Builds give the same images and streams as under Docker's Compose, with each of our builders, and Tab offers
# the same services. Host 2 is a laptop. With ENGINE=podman5, only the manager builds.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317,SC2329
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/laptop.sh
. "$LAB_TREE/tests/lab/laptop.sh"
COMPOSE='' BUILDX=''
pinned_find COMPOSE docker-compose
pinned_find BUILDX docker-buildx
lab_begin 2
own=linux/$(dpkg --print-architecture)
mkdir "$LAB_TMP/site" && cd "$LAB_TMP/site" || exit 1
mkdir -p ../{theirs,ours}/cli-plugins && ln -s "$BUILDX" ../theirs/cli-plugins

theirs() { DOCKER_CONFIG=$LAB_TMP/theirs x 1 "$COMPOSE" "$@"; }
ours() { sb 1 compose "$@"; }
classic() { DOCKER_BUILDKIT=0 ours "$@"; }
manager() { ours "$1" --builder manager "${@:2}"; }
away() { laptop 2 "$@"; }
output() { "$@" 2>/dev/null; }
errors() { { "$@" >/dev/null; } 2>&1; }
# project KEYS LINE...: writes a project whose one service has these keys under `build`, and a
# Dockerfile with these lines.
project() {
	echo "services: {web: {network_mode: none, stop_signal: SIGKILL, build: {context: ., $1}}}" >compose.yaml
	printf '%s\n' "${@:2}" >Dockerfile
}
result() { d 1 run --rm --network none site-web cat /result; }
gives() { "${@:2}" && is "$1" result && d 1 rmi site-web; }
platform() { d 1 image inspect -f '{{.Os}}/{{.Architecture}}' site-web; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
builders=(theirs ours classic manager)
[[ ${ENGINE:-} != podman* ]] || builders=(manager)
for by in "${builders[@]}"; do
	project 'no_cache: true, network: host, ulimits: {nofile: {soft: 321, hard: 654}}, extra_hosts: ["db:192.0.2.7"],
		isolation: default, args: {A: b}, target: one, shm_size: 8m, labels: {l: m}, tags: [more]' 'FROM lab/box AS one' 'ARG A' \
		'RUN echo $(ulimit -n) $(ulimit -Hn) $A $(grep -c "192.0.2.7.db" /etc/hosts) $(grep -c size=8192k /proc/mounts) >/result' \
		'FROM lab/box'
	check "$by: build has its steps on standard output" has 'RUN echo' output "$by" build
	check "  applies the keys" is '321 654 b 1 1' result
	check "  with labels and tags" is m d 1 image inspect -f '{{.Config.Labels.l}}' more
	sed -i 's/network: host/network: none/' compose.yaml # for a quiet build, Docker's Compose needs an entitlement
	check "  is quiet on request" is '' output "$by" build -q
	check "  up --build has the steps there, too" has 'RUN echo' output "$by" up -d --build
	[ "$by" = theirs ] || check "  run has only its command's output" is hi output "$by" run --build --rm -T web echo hi
	check "  down" "${by/manager/ours}" down
	project 'platforms: [linux/s390x]' 'FROM scratch' 'COPY Dockerfile /'
	[[ $by = classic || $by = manager ]] || check "  builds for another platform" eval '$by build && is linux/s390x platform'
	project 'network: host' 'FROM lab/box' 'RUN exit 7'
	check "  a failure is on standard error" has '(code|status):? 7' exits '[17]' errors "$by" build
	echo "services: {web: {platform: $own, build: {context: ., platforms: [linux/s390x]}}}" >compose.yaml
	echo 'FROM lab/box' >Dockerfile
	check "  platforms must have the service's" has platform exits 1 errors "$by" build
	project "network: none, platforms: [$own, linux/s390x]" 'FROM lab/box' 'ARG TARGETARCH' 'RUN test "$TARGETARCH" != s390x'
	check "  a platform that cannot be built fails the build" exits '[17]' "$by" build
	project 'network: none, provenance: mode=nonsense' 'FROM lab/box'
	[[ $by = classic || $by = manager ]] || check "  so does a wrong attestation" exits '[17]' "$by" build
	[ "$by" != theirs ] || continue
	if [[ $by = classic || $by = manager ]]; then
		project 'privileged: true' 'FROM lab/box'
		check "  and a privilege without BuildKit" has 'privileged build needs BuildKit' exits 1 errors "$by" build
		project "network: host, sbom: true, provenance: mode=max, no_cache_filter: [one]" 'FROM lab/box AS one' "RUN echo $by >/result"
		check "  what Compose ignores there is named" has 'warning: .* without .*sbom' "$by" build
		check "  and fails no build" gives "$by" true
	fi
	project 'network: host, ulimits: {nofile: {soft: 9, hard: 8}}' 'FROM lab/box' 'RUN true'
	check "  a limit that it cannot set fails the build" exits 1 "$by" build
done
[[ ${ENGINE:-} != podman* ]] || lab_end

check "the laptop reaches the swarm" laptop_connect
for by in theirs ours away; do
	cat >compose.yaml <<END
services:
  web:
    network_mode: none
    build: {network: none, additional_contexts: {below: "service:middle"}, dockerfile_inline: "FROM below\nRUN echo -n 3 >>/result"}
  middle:
    image: me/middle:1
    build: {network: none, additional_contexts: [root=service:base], dockerfile_inline: "FROM root\nRUN echo -n 2 >>/result"}
  base:
    build: {network: none, dockerfile_inline: "FROM lab/box\nRUN echo -n $by >/result"}
END
	check "$by: a service is built on others" gives "${by}23" "$by" build web
	sed -i "s/-n $by/-n new/" compose.yaml
	check "  and on their changes" has '^new23$' output "$by" run --rm -T web cat /result
	[ "$by" != theirs ] || continue
	printf '    profiles: [tools]\n' >>compose.yaml
	sed -i 's/FROM lab.box/FROM scratch/; s/RUN[^"]*/COPY Dockerfile ./' compose.yaml
	check "  also of another profile, and with --pull" "$by" build --pull
	project 'network: none, no_cache_filter: two' 'FROM lab/box AS one' 'RUN cat /proc/sys/kernel/random/uuid >/result' \
		'FROM one AS two' 'RUN cat /proc/sys/kernel/random/uuid >>/result'
	check "  no_cache_filter renews one stage" is 3 eval '{ output $by build -q && result && output $by build -q && result; } | sort -u | wc -l'
	project "platforms: [$own, linux/s390x], provenance: true" 'FROM scratch' 'COPY Dockerfile /'
	check "  several platforms and an attestation" eval '$by build >../steps 2>../said && not grep warning ../said'
	check "  are built" is 2 grep -c 'exporting attestation manifest.* done' ../steps
	check "  and the manager has its own" is "$own" platform
	check "  an option wins over the file" not has 'exporting attestation' "$by" build --provenance=false
done

project 'network: none, provenance: true, platforms: [linux/s390x]' 'FROM lab/box' 'RUN echo runs >/result'
check "up refuses a platform that the manager does not run" has 'does not run linux/s390x' exits 1 errors ours up -d --build
sed -i "s,linux/s390x,&\, $own," compose.yaml
check "  and builds the manager's among several" ours up -d --build
check "  and an unchanged build keeps the container" is "$(output ours ps -q)" eval 'errors ours up -d --build >../said && ours ps -q'
project 'platforms: [linux/s390x]' 'FROM scratch' 'COPY busybox /sleep' 'CMD ["/sleep", "600"]'
cp "$(command -v busybox)" .
check "build leaves an image for another processor" eval 'ours build && is linux/s390x platform'
sed -i "s,linux/s390x,&\, $own," compose.yaml
check "  and up builds one that runs" eval 'ours up -d --wait && is "$own" platform'
project 'network: none, privileged: true' 'FROM lab/box'
check "a file grants no entitlement" has 'without security.insecure: grant it with --allow' ours build
check "  and --allow asks the engine, which refuses" has 'security.insecure is not allowed' exits 1 ours build --allow security.insecure
check "a builder of buildx" ours build --builder default
check "  must exist" has 'no builder "none" found' exits 1 errors ours build --builder none
SSH_AUTH_SOCK='' check "an empty --ssh means the agent" has SSH_AUTH_SOCK exits 1 errors ours build --ssh ''

ln -s "$COMPOSE" ../theirs/cli-plugins/docker-compose && ln -s "$SWARMBOX" ../ours/cli-plugins/docker-compose
echo 'services: {web: {image: i, env_file: none}, worker: {image: i, profiles: [jobs]}, db: {image: i}}' >other.yaml
offers() { DOCKER_CONFIG=$LAB_TMP/$1 output x 1 docker __complete compose -f other.yaml "${@:2}" | cut -f1 | sort | xargs; }
touch none
ln -s "$BUILDX" ../ours/cli-plugins
project 'network: none' 'FROM lab/box' 'RUN echo asleep && sleep 999'
# Sends SIGINT to the build's process group, as a terminal does.
interrupted() {
	DOCKER_CONFIG=$LAB_TMP/$1 x 1 python3 -c 'import os, signal, subprocess, sys
signal.signal(signal.SIGINT, signal.SIG_DFL)
build = subprocess.Popen(["docker", "compose", "build"], stdout=subprocess.PIPE, start_new_session=True)
next(line for line in build.stdout if line.endswith(b" asleep\n"))
os.killpg(build.pid, signal.SIGINT)
sys.exit(build.wait())'
}
for by in theirs ours; do
	check "$by: Tab offers services" is ':4 web worker' offers "$by" exec w
	check "  commands" is ':4 restart' offers "$by" rest
	check "  and profiles" is ':4 jobs' offers "$by" --profile ''
	check "  Ctrl-C ends a build with status 130" exits 130 interrupted "$by"
done
lab_end
