# shellcheck shell=bash
# Shared by the tests of `volume export` and `volume import`. Sourced after lib.sh.

# volume_folder I VOLUME: prints the path at which the test reaches the volume's folder on host I.
volume_folder() { echo "/proc/$("$LAB" pid "$1")/root$(d "$1" volume inspect -f '{{.Mountpoint}}' "$2")"; }

# staged I: lists host I's staging folders of archives, including those that await deletion.
staged() { x "$1" find /var/lib/swarmbox -maxdepth 2 -name 'archive.*' -o -name 'spent.*'; }

# inside SERVICE SCRIPT: runs the script in the service's task, in the folder of its volume.
inside() { sb 1 service exec "$1" sh -c "cd /data; $2"; }

# counter_service NAME VOLUME [OPTION...]: its task appends a byte to NAME.a and then to NAME.z, forever.
counter_service() {
	sb 1 service create -q --name "$1" --stop-grace-period 0s --restart-delay 0s \
		--mount "source=$2,target=/data" "${@:3}" lab/box sh -c "cd /data; : >$1.a; : >$1.z
		while :; do printf x >>$1.a; printf x >>$1.z; usleep 300; done"
}

# exports_one_moment I VOLUME: checks that host I's export is a consistent snapshot. The sizes of
# NAME.a and NAME.z (see counter_service) differ by at most a byte.
exports_one_moment() {
	local folder a ahead
	folder=$(mktemp -d -p "$LAB_TMP")
	(set -o pipefail && sb "$1" volume export -q "$2" | tar -C "$folder" -xf -) || return
	for a in "$folder"/*.a; do
		ahead=$(($(wc -c <"$a") - $(wc -c <"${a%a}z")))
		[[ -s $a && $ahead == [01] ]] || { echo "$a is $ahead bytes ahead" && return 1; }
	done
	rm -r "$folder"
}
