#!/bin/bash
# The driver virtualbox controls a machine in the real VirtualBox, which emulates the processor:
# virtualbox/host names the stand-ins. That runs about 3 million instructions a second, so the guest is a
# kernel with busybox and an SSH server. It has no engine, and `create` ends where it would install one.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
parts=$(dirname "$0")/virtualbox built=${BUILD:-$LAB_TREE/build}/virtualbox
if [ "${1:-}" != inside ]; then
	[ "$(uname -m)" = x86_64 ] || { skip VirtualBox "it needs x86_64"; lab_end; }
	for program in syslinux mcopy sfdisk ssh; do
		command -v $program >/dev/null || { unavailable VirtualBox "no $program"; lab_end; }
	done
	"$parts/build" "$built" && exec "$parts/host" "$built/virtualbox" "$0" inside
	exit 1
fi
lab_begin 0
export MACHINE_STORAGE_PATH=$LAB_TMP/store
folder=$MACHINE_STORAGE_PATH/machines/v
cp "$built/guest.raw" "$LAB_TMP"
mkdir "$LAB_TMP/shared"
echo hello >"$LAB_TMP/shared/file"

m() { "$SWARMBOX" machine "$@"; }
create() { m create --virtualbox-image "$LAB_TMP/guest.raw" --virtualbox-memory 256 "$@" v; }
provisions() { has 'OS type not recognized' create --virtualbox-share-folder "$LAB_TMP/shared:src" "$@"; }
known() { for kind in vms hdds dvds; do VBoxManage list "$kind"; done; }
slowly() { eventually 1500 paced "$@"; }
paced() { "$@" || ! sleep 5; }
needed() { check "$@" || { tail "$folder/console.log" "$folder/v/Logs/VBox.log"; lab_end; }; }
emulator() { pgrep VirtualBoxVM; }
# These two functions keep waiting after the command's own timeout, which a boot on a busy computer
# can exceed.
create_patiently() { provisions --keep || slowly provisions --resume; }
start_patiently() {
	m start v 2>"$LAB_TMP/said" && return
	cat "$LAB_TMP/said"
	grep -qE 'ssh: (not done after|connect to host)' "$LAB_TMP/said" && slowly m ssh v true
}
# Interrupts the command's wait for the guest.
start_briefly() {
	timeout 900 "$SWARMBOX" machine start v &
	local pid=$!
	eventually 60 paced is Running m status v && sleep 5 && kill "$pid"
	wait "$pid"
	is Running m status v
}
through_nat() {
	VBoxManage controlvm v natpf1 ssh,tcp,127.0.0.1,2222,,22 &&
		ssh -i "$folder/id_ed25519" -o "UserKnownHostsFile=$folder/known_hosts" -o HostKeyAlias=v \
			-p 2222 root@127.0.0.1 hostname
}

check "a disk that is too small is refused" has 'Failed to resize' create --virtualbox-disk-size 10
check "and so is too little memory" has 'Invalid RAM size' create --virtualbox-memory 1
check "VirtualBox keeps nothing of these" is "" known

needed "create boots the disk, and provisions over SSH" create_patiently
check "status" is Running m status v
check "the guest has the seed's name and address, and the shared folder" \
	is "v $(m ip v)/24 hello" m ssh v 'echo $(hostname) $(ip -o -4 address show eth1 | cut -d " " -f 7) $(cat /src/file)'
check "its other interface has an address of the NAT" is v through_nat
check "start refuses" fails 'already running' m start v
# If the machine trusts another certificate authority, `start` waits for SSH and does not provision.
echo another >"$folder/ca.pem"

VBoxManage controlvm v pause
check "a paused machine" is Paused m status v
check "continues" start_patiently
VBoxManage controlvm v savestate >/dev/null 2>&1
check "a saved machine" is Saved m status v
# After a restore, the interface with the mock network's tunnel sends nothing.
check "continues" start_briefly

VBoxManage controlvm v pause
needed "stop, of a paused machine" m stop v
check "has pressed the power button" grep -q 'The guest shuts down' "$folder/console.log"
check "status" is Stopped m status v
needed "start" start_patiently
check "has booted the guest again" is "v" m ssh v 'test ! -e /src && hostname'

kill -KILL "$(emulator)"
check "a machine whose process is killed" eventually 10 is Stopped m status v
check "has aborted" has '^VMState="aborted"' VBoxManage showvminfo v --machinereadable
check "and starts again" start_briefly
check "kill" m kill v
check "start, at once" start_briefly
VBoxManage controlvm v savestate >/dev/null 2>&1
check "kill, of a saved machine" m kill v
check "status" is Stopped m status v
check "start" start_briefly
check "rm, of a running machine" m rm -y v
check "ends its process" eventually 10 not emulator
check "leaves no file" is "" ls "$MACHINE_STORAGE_PATH/machines"
check "and nothing in VirtualBox" is "" known
lab_end
