#!/bin/bash
# Debian 13's cloud-init validates and applies the seeds of the drivers qemu and virtualbox. The
# hypervisors are stubs that fail to start the machine. cloud-init has no network.
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/bare.sh"
lab_begin 0
command -v mmdebstrap >/dev/null || { unavailable "cloud-init" "no mmdebstrap"; lab_end; }
export MACHINE_STORAGE_PATH=$LAB_TMP/store
check "a Debian with cloud-init" bare_system bare-cloud-init trixie "cloud-init genisoimage iproute2" "" || lab_end

mkdir "$LAB_TMP/bin"
cat >"$LAB_TMP/bin/VBoxManage" <<'END'
#!/bin/sh
case $1 in
-name | startvm) echo 'VBoxManage: error: a stub'; exit 1 ;;
list) printf 'Name: vboxnet0\nIPAddress: 192.168.56.1\n' ;;
createvm) : >"$0.made" ;;
showvminfo)
	[ -e "$0.made" ] || { echo 'VBoxManage: error: Details: code (0x80bb0001)'; exit 1; }
	printf '%s\n' 'VMState="poweroff"' 'macaddress1="080027105511"' 'macaddress2="0800278225AB"' ;;
esac
END
chmod +x "$LAB_TMP/bin/VBoxManage"
ln -s VBoxManage "$LAB_TMP/bin/qemu-img"
ln -s VBoxManage "$LAB_TMP/bin/qemu-system-x86_64"

# seed DRIVER NAME: creates that machine's cloud-init seed, and puts it into a new copy of the
# system.
seed() {
	local name=$2
	own=$LAB_TMP/$1
	mkdir -p "$own"/{root,up,work}
	has "a stub" env PATH="$LAB_TMP/bin:$PATH" "$SWARMBOX" machine create --keep -d "$1" "--$1-image" none "$name" &&
		cp "$MACHINE_STORAGE_PATH/machines/$name/seed.iso" "$own/up" &&
		guest sh -ec 'echo "datasource_list: [NoCloud]" >/etc/cloud/cloud.cfg.d/99.cfg
			mkdir -p /var/lib/cloud/seed/nocloud && ln -s /var/lib/cloud/seed/nocloud /seed
			for f in $(isoinfo -f -i /seed.iso); do isoinfo -x $f -i /seed.iso >/seed$f; done'
}
guest() {
	unshare -m -n -u -i -p -f sh -ec 'mount -t overlay -o "lowerdir=$1,upperdir=$2/up,workdir=$2/work" overlay "$2/root"
		cd "$2/root"; shift 2; mount -t proc proc proc; mount -t sysfs -o ro sysfs sys; mount -t tmpfs dev dev
		mknod -m 666 dev/null c 1 3; mknod dev/urandom c 1 9
		exec env -i PATH=/usr/sbin:/usr/bin chroot . "$@"' - "$LAB_ROOT" "$own" "$@"
}
valid() { has "^Valid schema /seed/$1$" guest cloud-init schema --config-file "/seed/$1" "${@:2}"; }
common_checks() {
	check "$1: blkid finds its label" has 'LABEL="cidata".*TYPE="iso9660"' guest blkid -p /seed.iso
	check "$1: user-data is valid" valid user-data
	check "$1: vendor-data is a script" guest sh -c 'grep -qx "#!/bin/sh" /seed/vendor-data && sh -n /seed/vendor-data'
}

# YAML would take this name for a number.
check "qemu: a seed" seed qemu 010 || lab_end
common_checks qemu
check "qemu: it leaves the network to cloud-init" is "meta-data user-data vendor-data" guest sh -c 'ls /seed/ | xargs'
check "qemu: cloud-init applies it" guest sh -c 'cloud-init init --local && cloud-init init'
check "qemu: and finds the whole system's data valid" has "Valid schema user-data" guest cloud-init schema --system
check "qemu: the host has the machine's name" is 010 guest cat /etc/hostname
check "qemu: root accepts its key" is "$(cat "$MACHINE_STORAGE_PATH/machines/010/id_ed25519.pub")" \
	guest cat /root/.ssh/authorized_keys
check "qemu: the engine's script waits to run" guest sh -c 'grep -q docker.io /var/lib/cloud/instance/scripts/vendor/*'

check "virtualbox: a seed" seed virtualbox v || lab_end
common_checks virtualbox
check "virtualbox: network-config is valid" valid network-config --schema-type network-config
address=$("$SWARMBOX" machine inspect v -f '{{.Driver.IPAddress}}')
guest useradd -rU systemd-network
for kind in eni netplan networkd; do
	check "virtualbox: it gives the address to $kind" guest sh -c "cloud-init devel net-convert -p /seed/network-config \
		-k yaml -D debian -O $kind -d /$kind && grep -rF $address/24 /$kind && grep -rF 08:00:27:82:25:ab /$kind"
done
guest sh -c 'echo "disable_root: perhaps" >>/seed/user-data'
check "the validator would refuse wrong data" has "Invalid" guest cloud-init schema --config-file /seed/user-data
lab_end
