#!/bin/bash
# The lab works under cgroup v2, whatever this computer has: test_kernel.sh passes in a Debian 13 machine
# of tools/vms.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/machines.sh
. "$(dirname "$0")/../machines.sh"
machines_begin "a machine with cgroup v2" 0
IMAGE=$IMAGES/lab
# Mask the machine's own Docker, so that the lab cannot depend on anything that it has prepared.
export VMS_MB=2048 VMS_ARGS="systemd.mask=docker.service systemd.mask=containerd.service"

copy_lab() {
	(cd "$LAB_TREE" && tar -c tools/lab* tests/lab/lib.sh tests/lab/harness) | vms x 1 'mkdir -p /src && tar -C /src -xo'
}

check "a disk with the lab's programs" vms image "$IMAGE" docker.io docker-cli busybox-static tini e2fsprogs || lab_end
check "the machine starts" vms up "$IMAGE" || lab_end
check "it has only cgroup v2" is cgroup2fs vms x 1 stat -fc %T /sys/fs/cgroup
check "it gets the lab" copy_lab
check "test_kernel.sh passes there" vms x 1 LAB_PATIENCE_S=600 LAB_WAIT_S=600 bash /src/tests/lab/harness/test_kernel.sh &&
	sed 's/^/      /' "$LAB_TMP/out"
lab_end
