#!/bin/bash
# Other implementations of WireGuard understand `swarmbox tunnel`: wireguard-go, and Linux in a virtual
# machine. It takes some minutes, because a session is renewed after two.
. "$(dirname "$0")/../lib.sh"
lab_begin 0
here=$(cd "$(dirname "$0")" && pwd)

DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends wireguard-go \
	wireguard-tools qemu-system-x86 kmod cpio >"$LAB_TMP/apt" 2>&1 ||
	{ unavailable "WireGuard elsewhere" "its packages cannot be installed"; lab_end; }

# A copy, so that the script finds the program by its name.
mkdir -p "$LAB_TMP/bin" && cp "$SWARMBOX" "$LAB_TMP/bin/swarmbox"
exchange() {
	PATH=$LAB_TMP/bin:$PATH timeout 400 unshare -n -m -p -f --kill-child --mount-proc \
		sh "$here/../wireguard" "$@"
}
check "wireguard-go answers, also in renewed sessions and after a crash" has "^all packets were answered" exchange go 200

# A machine with Debian's kernel, busybox, ip and our program.
make_machine() {
	local r=$LAB_TMP/root package f
	package=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')
	mkdir -p "$r"/{bin,dev,proc,sys,run,var,tmp,etc,lib,lib64}
	(cd "$LAB_TMP" && apt-get -qq download "$package" && dpkg-deb -x "$package"_*.deb kernel) || return 1
	kernel=$(ls "$LAB_TMP/kernel/lib/modules")
	depmod -b "$LAB_TMP/kernel" "$kernel"
	(cd "$LAB_TMP/kernel" && for f in tun veth vxlan nf_tables wireguard; do
		modprobe -d . -S "$kernel" --show-depends $f
	done | sed -n 's,.*/\(lib/modules/[^ ]*\).*,\1,p' | sort -u | cpio -pdm --quiet "$r"
	cp "lib/modules/$kernel"/modules.{dep,alias,symbols,builtin} "$r/lib/modules/$kernel")
	cp "$(command -v busybox)" "$LAB_TMP/bin/swarmbox" "$here/../wireguard" "$(command -v ip)" "$r/bin"
	(cd "$r/bin" && ./busybox --list | grep -vxE 'ip|busybox' | xargs -n1 ln -sf busybox)
	ldd "$(command -v ip)" | grep -o '/[^ ]*' | xargs -I{} cp --parents -L {} "$r"
	ln -s ../run "$r/var/run"
	cat >"$r/init" <<-'END'
		#!/bin/sh
		mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
		for m in tun veth vxlan nf_tables; do modprobe $m; done
		sh /bin/wireguard kernel 10
		poweroff -f
	END
	chmod +x "$r/init"
	(cd "$r" && find . | cpio -o -H newc --quiet | gzip -1) >"$LAB_TMP/initrd"
}
run_machine() {
	timeout 400 qemu-system-x86_64 -m 512 -cpu max -nographic -no-reboot -nic none \
		-kernel "$LAB_TMP/kernel/boot/vmlinuz-$kernel" -initrd "$LAB_TMP/initrd" \
		-append "console=ttyS0 quiet random.trust_cpu=on panic=-1"
}
if make_machine >"$LAB_TMP/make" 2>&1; then
	run_machine >"$LAB_TMP/console" 2>&1 </dev/null
	check "Linux answers, also after a crash at either end" has "^all packets were answered" cat "$LAB_TMP/console"
	check "  and its tunnel has its own user, NET_ADMIN and a filter" \
		has "^its rights: 65521 0000000000001000 2 " cat "$LAB_TMP/console"
	check "  and reports a peer that has stopped answering" has "^its problems: handshake a" cat "$LAB_TMP/console"
else
	cat "$LAB_TMP/make"
	unavailable "Linux answers" "its kernel cannot be downloaded"
fi
lab_end
