#!/bin/bash
# The driver qemu starts a real machine: a Debian made here from its packages, with cloud-init. $QEMU_IMAGE
# names another image. Software emulation takes some minutes, but the KVM of some virtual computers hangs.
. "$(dirname "$0")/../lib.sh"
lab_begin 0
for program in qemu-system-x86_64 qemu-img mmdebstrap syslinux mcopy; do
	command -v $program >/dev/null || { unavailable "a virtual machine" "no $program"; lab_end; }
done
export MACHINE_STORAGE_PATH=$LAB_TMP/store
m() { "$SWARMBOX" machine "$@"; }
docker_at() { (eval "$(m env --shell bash q1)" && docker "$@"); }

# Like Debian's images for clouds, but with the boot loader that needs the fewest steps: a small FAT
# partition for it, and the system behind that. mmdebstrap mounts /dev and more below $root: if this test
# is killed, its end must not remove them.
make_disk() {
	local disk=$1 root=$LAB_TMP/root
	unshare -m mmdebstrap --quiet --dpkgopt=force-unsafe-io --variant=minbase --include="apparmor,\
cloud-init,docker.io,ifupdown,iproute2,iptables,isc-dhcp-client,linux-image-cloud-amd64,netbase,openssh-server,\
systemd-sysv,udev" bookworm "$root" &&
	echo '/dev/vda2 / ext4 defaults 0 1' >"$root/etc/fstab" &&
	printf 'datasource_list: [NoCloud, None]\nlocale: false\nssh_genkeytypes: [ed25519]\n' \
		>"$root/etc/cloud/cloud.cfg.d/90_lab.cfg" &&
	printf 'DEFAULT linux\nLABEL linux\nLINUX linux\nINITRD initrd\nAPPEND root=/dev/vda2 rw console=ttyS0\n' \
		>"$LAB_TMP/syslinux.cfg" &&
	truncate -s 3G "$disk" &&
	printf '2048,131072,c,*\n133120,,L\n' | sfdisk -q "$disk" &&
	dd if=/usr/lib/syslinux/mbr/mbr.bin of="$disk" conv=notrunc status=none &&
	mformat -i "$disk@@1M" -T 131072 -h 64 -s 32 :: &&
	mcopy -i "$disk@@1M" "$LAB_TMP/syslinux.cfg" :: &&
	mcopy -i "$disk@@1M" "$root"/boot/vmlinuz-* ::linux &&
	mcopy -i "$disk@@1M" "$root"/boot/initrd.img-* ::initrd &&
	syslinux --install --offset 1048576 "$disk" &&
	mkfs.ext4 -q -d "$root" -E offset=$((133120 * 512)) "$disk" 2900M &&
	rm -r "$root"
}
make_image() {
	mkdir "$LAB_TMP/bin" && cp "$(command -v busybox)" "$LAB_TMP/bin" &&
	tar -C "$LAB_TMP" -c bin | docker_at import - box
}

[ -n "${QEMU_IMAGE:-}" ] || check "a disk image of Debian" make_disk "$LAB_TMP/debian.raw" || lab_end
export QEMU_IMAGE=${QEMU_IMAGE:-$LAB_TMP/debian.raw}
port=$((30000 + RANDOM % 2000))
trap 'm rm -f -y q1 >/dev/null 2>&1; lab_leave' EXIT
# On a busy computer the emulated one may need more time than create gives it.
create() { m create -d qemu --qemu-accel tcg --qemu-publish $port:80 "$@" q1; }
create_patiently() { create --keep || create --resume || create --resume; }
check "create" create_patiently || tail -n 40 "$MACHINE_STORAGE_PATH/machines/q1/console.log"
check "it has its name" is q1 m ssh q1 hostname
check "cloud-init has run our script" has 'config-scripts.vendor: SUCCESS' \
	m ssh q1 'ls /var/lib/cloud/instance/scripts/vendor/* && grep vendor /var/log/cloud-init.log'
check "and a kernel of its own" not is "$(uname -r)" m ssh q1 uname -r
check "ls shows it" has "^q1 .* Running .* v2" m ls
check "docker's CLI over TLS" is q1 docker_at info --format '{{.Name}}'
check "an image" make_image
check "a container" is hello docker_at run --rm box /bin/busybox echo hello
check "with a port" docker_at run -d --restart always -p 80:80 box /bin/busybox httpd -f -p 80 -h /bin
check "that is published here" eventually 20 curl -sfo "$LAB_TMP/got" -m 5 "http://127.0.0.1:$port/busybox"
check "a restart" m restart q1 || tail -n 40 "$MACHINE_STORAGE_PATH/machines/q1/console.log"
check "the container runs again" eventually 60 curl -sfo "$LAB_TMP/got" -m 5 "http://127.0.0.1:$port/busybox"
pid=$(cat "$MACHINE_STORAGE_PATH/machines/q1/qemu.pid")
check "rm" m rm -y q1
check "ends it" eventually 5 not test -e "/proc/$pid"
check "and leaves nothing" is "" ls "$MACHINE_STORAGE_PATH/machines"
lab_end
