# shellcheck shell=bash
# Sourced after lib.sh. The lab has no GPU, so this imitates what the engine and swarmbox see of one.

# imitate_engine I: host I's engine gets NVIDIA's hook, which does nothing here, CDI, and the runtime
# "other". All files stay in the host's own memory and folders.
imitate_engine() {
	x "$1" sh -ec 'printf "#!/bin/sh\ncat >/dev/null\n" >/usr/bin/nvidia-container-runtime-hook
		chmod +x /usr/bin/nvidia-container-runtime-hook
		mkdir -p /run/cdi
		echo "{\"features\": {\"cdi\": true}, \"runtimes\": {\"other\": {\"path\": \"runc\"}}}" \
			>/etc/docker/daemon.json' && "$LAB" stop "$1" && "$LAB" start "$1"
}

# imitate_gpu I: host I gets NVIDIA's GPU 0 with the UUID GPU-1234, and the CDI device
# vendor.test/card=one, which is /dev/card in a container.
imitate_gpu() {
	x "$1" sh -ec 'mount -t tmpfs driver /proc/driver
		mkdir -p /proc/driver/nvidia/gpus/0000:01:00.0
		printf "Model: \t\t Imitation\nGPU UUID: \t GPU-1234\n" >/proc/driver/nvidia/gpus/0000:01:00.0/information
		cat >/run/cdi/card.yaml' <<'Y'
cdiVersion: 0.6.0
kind: vendor.test/card
devices:
  - name: one
    containerEdits: {deviceNodes: [{path: /dev/card, hostPath: /dev/zero}]}
Y
}

# get_cdi_engine: puts Docker 26 into $CDI_ENGINE, because older engines lack CDI. This engine does
# not see NVIDIA's hook.
get_cdi_engine() {
	CDI_ENGINE=${ENGINES_DIR:-${BUILD:-$LAB_TREE/build}/engines}/26
	"$LAB_TREE/tools/engines" get 26 "$CDI_ENGINE" || { unavailable "Docker 26" "cannot be downloaded"; lab_end; }
}
