#!/bin/sh
# selinux_image.sh ROOT: prepares the image of test_selinux.sh, as VMS_PREPARE of tools/vms. An emulated
# machine would need minutes for a policy's module, and for the labels.
set -e
sed -i 's/^SELINUX=.*/SELINUX=enforcing/' "$1/etc/selinux/config"
# Each machine starts only its own engine.
chroot "$1" systemctl -q disable docker.service docker.socket containerd.service
# The rules that docs/reference/install.md asks for on Debian. Without the last three, Podman runs
# no container.
cat >"$1/tmp/shared.cil" <<'END'
(defaultrange (file dir lnk_file sock_file fifo_file) target low)
(allow podman_t kernel_t (system (module_request)))
(allow podman_t urandom_device_t (chr_file (getattr open read)))
(allow podman_t lib_t (file (execute_no_trans)))
END
chroot "$1" semodule -n -i /tmp/shared.cil
chroot "$1" setfiles -F /etc/selinux/default/contexts/files/file_contexts /
