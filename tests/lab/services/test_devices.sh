#!/bin/bash
# Devices, GPUs and the other options of a container on two hosts, of which only the worker has them.
# The GPU is an imitation.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/imitated_gpu.sh"
get_cdi_engine
lab_begin 2

create() { sb 1 service create -d --no-resolve-image --name "$@" lab/box; }
tasks() { sb 1 service ps --no-trunc "$1"; }
containers() { d 2 ps -q -f "label=com.docker.swarm.service.name=$1" "${@:2}"; }
inside() { d 2 exec "$(containers "$1" | head -1)" sh -c "$2"; }
settings() {
	# shellcheck disable=SC2046 # one word for each container
	d 2 inspect $(containers stick) -f '{{.Config.Hostname}}{{with .HostConfig}} {{.ShmSize}} {{len .Devices}} {{.MemorySwap}}{{end}}' |
		sed 's/^[0-9a-f]\{12\}/-/' | xargs
}

check "an engine for GPUs" imitate_engine 2
check "a manager" sb 1 init --advertise-addr "$(address 1)"
check "a worker" join 2 --token "$(token 1 worker)" "$(address 1)"

check "a service with a device" create stick --device /dev/net/stick:/dev/stick:r --shm-size 100m \
	--limit-memory 64m --memory-swap 16m --stop-grace-period 0s --tmpfs /scratch:size=1m,exec
check "one with a GPU" create gpu --gpus device=GPU-1234
check "one with two" create gpus --gpus 2
check "one with a runtime" create other --runtime other --pid host
# Some machines cannot start a privileged container. The next task's container then waits, and can
# be inspected.
check "a privileged one" create root --privileged --restart-delay 1h --constraint node.role==worker
check "the task says what it lacks" eventually 5 has 'missing device /dev/net/stick on 2 nodes' tasks stick
check "  as does health" eventually 5 has 'stick.*missing device /dev/net/stick' sb 1 health
check "the GPU is missing, too" has 'missing GPUs \(device=GPU-1234\) on 2 nodes' tasks gpu
check "the runtime is on the worker" eventually 10 is other eval "d 2 inspect -f '{{.HostConfig.Runtime}}' \$(containers other)"
check "  where the task sees the host's processes" inside other 'pidof dockerd'
check "the container is privileged" eventually 10 is true \
	eval "d 2 inspect -f '{{.HostConfig.Privileged}}' \$(containers root -a)"

# The hosts share /dev with this machine, so the worker gets a folder of its own there.
check "the device is plugged in" x 2 sh -c 'mount -t tmpfs own /dev/net && mknod /dev/net/stick c 1 5'
check "  and the GPU" imitate_gpu 2
check "the task reads its device" eventually 10 is 4 inside stick 'head -c 4 /dev/stick | wc -c'
check "  and has its tmpfs" inside stick 'grep "/scratch.*size=1024k" /proc/mounts | grep -v noexec'
check "the engine passes the GPU to its hook" eventually 10 is GPU-1234 \
	inside gpu 'tr "\0" "\n" </proc/1/environ | sed -n s/^NVIDIA_VISIBLE_DEVICES=//p'
check "one GPU is not two" has 'missing GPUs \(2\)' tasks gpus

both='104857600 1 83886080'
check "docker scales the service" api 1 service scale -d stick=2
check "  with its settings" eventually 10 is "- $both - $both" settings
check "docker updates it" api 1 service update -d --no-resolve-image --hostname new --update-parallelism 0 stick
check "  with its settings" eventually 10 is "new $both new $both" settings
check "inspect shows them" has '^ device:	/dev/net/stick:/dev/stick:r$' sb 1 service inspect --pretty stick
check "an update removes some" sb 1 service update -d --device-rm /dev/net/stick --shm-size '' --memory-swap -1 \
	--constraint-add node.role==worker stick
check "  from the containers" eventually 10 is "new 67108864 0 -1 new 67108864 0 -1" settings
check "docker's rollback" api 1 service rollback -d stick
check "  brings them back" eventually 20 is "new $both new $both" settings
check "the API refuses a wrong label" fails 'swarmbox.run.shm-size: "big" is not a size' \
	api 1 service update -d --container-label-add swarmbox.run.shm-size=big stick

check "the services end" sb 1 service rm stick gpu gpus other root
check "an engine with CDI" "$LAB" upgrade 2 "$CDI_ENGINE"
check "a service with a CDI device" create card --device vendor.test/card=one
check "  has it" eventually 20 inside card 'test -c /dev/card'
lab_end
