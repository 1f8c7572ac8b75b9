# shellcheck shell=bash
# What the labs with whole machines (tools/vms) share. Source it after lib.sh. The machines' processors
# are emulated, so no check says how soon something happens.
#
#   machines_begin WHAT HOSTS   lab_begin HOSTS, or ends the test if machines cannot run here
#   vms ARG...                  tools/vms, for this lab's machines; their images belong in $IMAGES
#   on I WORD...                runs a command on machine I
#   put I FILE PATH             copies a file to machine I
#   soon CMD...                 waits for CMD to succeed
#   needed NAME CMD...          a check without which the later ones would only wait for their deadlines
#   finish                      lab_end; after a failure, first prints what the test's `evidence` says
#   make_box                    $LAB_TMP/box: the files of an image with busybox

machines_begin() {
	local program
	if [ "$(uname -m)" != x86_64 ]; then
		skip "$1" "the machines run this computer's binary, and are x86_64"
		lab_end
	fi
	for program in qemu-system-x86_64 qemu-img mmdebstrap; do
		command -v $program >/dev/null && continue
		unavailable "$1" "no $program"
		lab_end
	done
	lab_begin "$2"
	# shellcheck disable=SC2034 # for the test
	IMAGES=${BUILD:-$LAB_TREE/build}/vms
	export VMS_NAME=$LAB_NAME-vms
	trap 'vms down; lab_leave' EXIT
	vms down # a killed test may have left machines with this name
}

vms() { "$LAB_TREE/tools/vms" "$@"; }
on() { vms x "$1" "timeout 600 $(printf '%q ' "${@:2}")"; }
put() { on "$1" tee "$3" <"$2" >/dev/null; }

# Polls slowly, because more frequent requests would slow the emulated machines down.
soon() { eventually 300 paced "$@"; }
paced() { "$@" || ! sleep 3; }

needed() { check "$@" || finish; }
finish() {
	# shellcheck disable=SC2154 # lib.sh counts
	[ "$lab_failed" = 0 ] || evidence 2>&1 | sed 's/^/      /'
	lab_end
}

make_box() {
	local program
	mkdir -p "$LAB_TMP/box/bin"
	cp "$(command -v busybox)" "$LAB_TMP/box/bin"
	for program in $(busybox --list | grep -vx busybox); do ln -s busybox "$LAB_TMP/box/bin/$program"; done
}
