# shellcheck shell=bash disable=SC2034 # the tests read these variables
# restic's image and its destinations, for the tests of backups off site. Sourced after lib.sh.
#
# Each KIND_start I starts a server on host I, which ends with that host; on the wire (0) it ends with
# the test. It keeps its files in $LAB_TMP/offsite/KIND, and sets DESTINATION and CREDENTIALS, a file.
RESTIC_IMAGE=restic/restic:0.19.1

# restic_find: sets RESTIC and RCLONE, or ends the test. Comes before lab_begin.
restic_find() { pinned_find RESTIC restic && pinned_find RCLONE rclone; }

# restic_image I...: gives these hosts an image like that of restic's makers, with busybox and ssh.
restic_image() {
	local i root=$LAB_TMP/restic-image libraries
	if [ ! -e "$root.tar" ]; then
		mapfile -t libraries < <(ldd /usr/bin/ssh "$RESTIC" | grep -o '/[^ ]* ' | tr -d ' ' | sort -u)
		mkdir -p "$root"/{bin,etc,tmp,usr/bin} && cp -L --parents /usr/bin/ssh "${libraries[@]}" "$root" &&
			cp "$RESTIC" "$root/usr/bin" && cp "$(command -v busybox)" "$root/bin" || return
		for i in sh cat sleep; do ln -s busybox "$root/bin/$i"; done
		echo 'root:x:0:0:root:/root:/bin/sh' >"$root/etc/passwd"
		tar -C "$root" -cf "$root.tar" . && rm -r "$root" || return
	fi
	for i; do
		image_import "$i" -c 'ENTRYPOINT ["/usr/bin/restic"]' -c 'ENV PATH=/usr/bin:/bin' - $RESTIC_IMAGE \
			<"$root.tar" || return
	done
}

# restic_image_for_upgrade I...: like restic_image, but also tags the image with the name that 0.8
# and earlier use.
restic_image_for_upgrade() {
	local i
	restic_image "$@" || return
	for i; do d "$i" tag $RESTIC_IMAGE restic/restic:0.18.1 || return; done
}

# destination_serve KIND I PORT CMD...: runs the server CMD on host I, and waits until it listens at
# PORT. KIND names its log and its credentials file.
destination_serve() {
	(host_enter "$2" setpriv --pdeathsig KILL "${@:4}") >>"$LAB_TMP/$1.log" 2>&1 &
	DESTINATION_PID=$! CREDENTIALS=$LAB_TMP/$1.credentials
	disown
	eventually 10 has ":$3 " x "$2" ss -Hltn
}

s3_start() {
	mkdir -p "$LAB_TMP/offsite/s3/bucket"
	DESTINATION=s3:http://$("$LAB" ip "$1"):9000/bucket
	printf 'AWS_ACCESS_KEY_ID=lab\nAWS_SECRET_ACCESS_KEY=s3-s3same\n' >"$LAB_TMP/s3.credentials"
	destination_serve s3 "$1" 9000 "$RCLONE" serve s3 --config '' --addr :9000 \
		--dir-cache-time 1s --etag-hash '' --auth-key lab,s3-s3same "$LAB_TMP/offsite/s3"
}

# rest_start I [--append-only]: starts a REST server for restic on host I, and makes it the
# DESTINATION.
rest_start() {
	mkdir -p "$LAB_TMP/offsite/rest"
	DESTINATION=rest:http://$("$LAB" ip "$1"):8000
	printf 'RESTIC_REST_USERNAME=lab\nRESTIC_REST_PASSWORD=rest-s3same\n' >"$LAB_TMP/rest.credentials"
	destination_serve rest "$1" 8000 "$RCLONE" serve restic --config '' --addr :8000 \
		--cache-objects=false --user lab --pass rest-s3same "${@:2}" "$LAB_TMP/offsite/rest"
}

sftp_start() {
	local keys=$LAB_TMP/sftp-keys
	mkdir -p "$LAB_TMP/offsite/sftp" "$keys" && x "$1" mkdir -p /run/sshd || return
	[ -e "$keys/host" ] || { ssh-keygen -qt ed25519 -N '' -f "$keys/host" && ssh-keygen -qt ed25519 -N '' -f "$keys/user"; }
	DESTINATION=sftp://root@$("$LAB" ip "$1"):2222/$LAB_TMP/offsite/sftp
	{ cat "$keys/user" && echo "[$(bare_address "$1")]:2222 $(cat "$keys/host.pub")"; } >"$LAB_TMP/sftp.credentials"
	destination_serve sftp "$1" 2222 /usr/sbin/sshd -De -f /dev/null -p 2222 -h "$keys/host" -o PidFile=none \
		-o "AuthorizedKeysFile=$keys/user.pub" -o StrictModes=no -o 'Subsystem=sftp internal-sftp'
}

# Makes a folder the DESTINATION. All hosts of the lab see this folder, as if it were on NFS.
folder_start() {
	DESTINATION=$LAB_TMP/offsite/folder CREDENTIALS=
	mkdir -p "$DESTINATION"
}

# offsite COMMAND ARG...: runs `swarmbox offsite COMMAND` on host 1. offsite_enable turns on backups
# to the destination that was started last. offsite_is_idle [I] succeeds if the backup run has
# ended, according to host 1 or host I.
offsite() { sb 1 offsite "$1" -q "${@:2}"; }
offsite_enable() { offsite enable ${CREDENTIALS:+--credentials "$CREDENTIALS"} "$@" "$DESTINATION"; }
offsite_is_idle() {
	x "${1:-1}" curl -s --unix-socket /run/swarmbox/docker.sock http://swarm/swarm/offsite |
		grep '"EndedAt"' | grep -v '"Wanted"'
}

# restic_alone FOLDER REPOSITORY ARG...: restic on the files in $LAB_TMP/offsite/FOLDER.
restic_alone() {
	RESTIC_PASSWORD=$(sb 1 offsite key "$2") x 0 "$RESTIC" --no-cache -r "$LAB_TMP/offsite/$1/$2" "${@:3}"
}
