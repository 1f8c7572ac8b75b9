#!/bin/bash
# From inside a task, each restricting key of a container closes what it closes under Docker's Compose.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
theirs=$("$LAB_TREE/tools/pinned" docker-compose 2>&1) || { unavailable Compose "$theirs"; lab_end; }
lab_begin 1
cd "$LAB_TMP" || exit 1

ours() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose -p ours "$@"; }
compose() { x 1 env DOCKER_HOST=unix:///run/docker.sock "$theirs" -p theirs "$@"; }
# probe BY SERVICE COMMAND: prints "open" if COMMAND succeeds in the service's container, and
# otherwise "closed". BY is the function that runs compose.
probe() { "$1" exec -T "$2" sh -c "exec 2>/dev/null; if ($3) >/dev/null; then echo open; else echo closed; fi" </dev/null; }
# closes KEY SERVICE COMMAND: checks that COMMAND succeeds in a plain service, and fails in SERVICE,
# which has the Compose setting KEY, under both Compose and swarmbox.
closes() {
	check "$1: open without it" is open probe ours plain "$3"
	check "  closed under Compose" is closed probe compose "$2" "$3"
	check "  and here" is closed probe ours "$2" "$3"
}

echo '{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}' >profile.json
cat >compose.yaml <<'END'
x-box: &box {image: lab/box, command: sleep 10000, stop_signal: SIGKILL, restart: always}
services:
  plain: {<<: *box, volumes: ["own:/data"]}
  confined:
    <<: *box
    cap_drop: [CHOWN]
    security_opt: [no-new-privileges, seccomp=profile.json]
    tmpfs: ["/tmp:noexec,size=8m"]
    shm_size: 1m
    ulimits: {nofile: 64}
    sysctls: {net.ipv4.icmp_echo_ignore_all: 1}
    cpuset: "0"
    volumes: ["data:/data:ro"]
  sealed: {<<: *box, network_mode: none, ipc: none, user: "65534"}
  small: {<<: *box, mem_limit: 16m, memswap_limit: 16m, pids_limit: 12}
volumes: {own: , data: }
---
services:
  confined: {read_only: true}
END
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "a stack is refused" fails 'compose.yaml:[0-9]+:.* may restrict.*compose up' sb 1 stack deploy -c compose.yaml ours
check "Compose runs the project" compose up -d
check "swarmbox runs it" ours up -d --wait

closes cap_drop confined 'touch /tmp/file && chown 5 /tmp/file'
closes no-new-privileges confined 'grep "NoNewPrivs:.*0" /proc/self/status'
closes seccomp confined 'mkdir /tmp/folder'
closes "read_only in a second document" confined 'touch /file'
closes "a read-only volume" confined 'touch /data/file'
closes "noexec of tmpfs" confined 'echo "#!/bin/sh" >/tmp/program && chmod +x /tmp/program && /tmp/program'
closes "the size of tmpfs" confined 'dd if=/dev/zero of=/tmp/large bs=1M count=9'
closes shm_size confined 'dd if=/dev/zero of=/dev/shm/large bs=1M count=2'
closes ulimits confined 'ulimit -n 65'
closes sysctls confined 'ping -c 1 -W 1 127.0.0.1'
if [ "$(nproc)" -gt 1 ]; then closes cpuset confined 'taskset -c 1 true'; fi
closes user sealed 'touch /etc/file'
closes "network_mode: none" sealed 'ip route | grep .'
closes "ipc: none" sealed 'grep /dev/shm /proc/mounts'
closes mem_limit small 'dd if=/dev/zero of=/dev/null bs=64M count=1'
# shellcheck disable=SC2016 # the task's shell expands it
closes pids_limit small 'for i in $(seq 16); do sleep 1 & done'
lab_end
