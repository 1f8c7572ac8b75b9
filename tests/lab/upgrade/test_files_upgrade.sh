#!/bin/bash
# The tasks' files on a host whose runtime folder is on a disk: from the daemon's start, without the
# right to mount, in a mount namespace of its own, and after the upgrade from 0.7.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
OLD=$(realpath -m "${BUILD:-$LAB_TREE/build}/$RELEASE_0_7/build/swarmbox")
[ -x "$OLD" ] || check "0.7 builds" "$LAB_TREE/tests/lab/previous" "$RELEASE_0_7" || lab_end
lab_begin 1
cd "$LAB_TMP" || exit 1

RUN=/run/swarmbox
SECRET=s3cr3t-$RANDOM$RANDOM
old() { SWARMBOX=$OLD "$@"; }
compose() { sb 1 compose -f "$LAB_TMP/$1/compose.yaml" "${@:2}"; }
container() { d 1 ps -q --filter "label=com.docker.compose.project=$1"; }
containers() { d 1 ps -q --no-trunc | sort; }
file_system() { x 1 stat -f -c %T "$RUN/$1"; }
# restart_in WRAPPER...: kills host 1's daemon, and starts a new one through the program WRAPPER.
restart_in() { sb_kill 1 && x 1 "$@" "$SWARMBOX" manager --foreground=false; }
# restart_contained PROPAGATION: a new daemon that sees no process of the host, as in a container.
restart_contained() {
	sb_kill 1 && x 1 setsid -f unshare -m -p -f --mount-proc --propagation "$1" "$SWARMBOX" manager \
		>>"$LAB_TMP/log" 2>&1 && eventually 10 sb 1 node ls
}
# on_disk CMD...: runs CMD in the runtime folder, without the mounts below that folder.
on_disk() { x 1 unshare -m sh -ec "mount --bind $RUN /mnt; cd /mnt; $*"; }
# sources PROJECT: prints the owner, mode and content of the files that the engine will mount when
# the project's container next starts.
sources() {
	d 1 inspect -f '{{range .Mounts}}{{println .Source}}{{end}}' "$(container "$1")" | sort |
		x 1 xargs -I{} sh -ec 'stat -c "%n %u %g %a" {}; cat {}'
}
# restarts PROJECT: the same container starts again, and can run its config.
restarts() {
	local id started
	id=$(container "$1") && started=$(d 1 inspect -f '{{.State.StartedAt}}' "$id") &&
		compose "$1" restart && not is "$started" d 1 inspect -f '{{.State.StartedAt}}' "$id" &&
		is hello d 1 exec "$id" /greet
}
leave() { sb 1 leave --force && sb_kill 1; }

mkdir plain secret
cat >plain/compose.yaml <<'END'
services:
  app:
    image: lab/box
    stop_grace_period: 0s
    configs: [{source: greet, target: /greet, uid: "7", gid: "8", mode: 0750}]
configs:
  greet: {content: "#!/bin/sh\necho hello\n"}
END
cat >secret/compose.yaml <<'END'
services:
  app: {image: lab/box, stop_grace_period: 0s, secrets: [key]}
secrets:
  key: {file: ./key}
END
echo "$SECRET" >secret/key
truncate -s 32M disk && mkfs.ext4 -q disk && x 1 mkdir -p $RUN
check "the runtime folder gets a disk" "$LAB" mount 1 disk $RUN || lab_end

echo "-- a new node"
check "init" sb 1 init
check "  the tasks' folder is in memory" is tmpfs file_system tasks
check "  and so is that of lb's keyring" is tmpfs file_system netmap.json.lb/keys
check "  doctor does not miss a tmpfs" not has "is on a disk" sb 1 doctor
check "a project without a secret" compose plain up -d
check "  then one with a secret" compose secret up -d
check "  the first one restarts in place" restarts plain
files=$(sources plain)
check "the daemon restarts" restart_in env
check "  the files stay" is "$files" sources plain
check "  in the same mount" is 1 x 1 grep -c " $RUN/tasks" /proc/1/mountinfo
check "the node leaves" leave
check "  and no mount stays" not x 1 grep " $RUN/" /proc/1/mountinfo

echo "-- a daemon that cannot mount for the engine"
check "init without the right to mount" x 1 setpriv --bounding-set -sys_admin "$SWARMBOX" init
check "  doctor names the folder" has "refuses secrets.*$RUN/tasks is on a disk" sb 1 doctor
check "  and the remedy" has "Mount a tmpfs there" sb 1 doctor
check "  a project without a secret runs" compose plain up -d
check "  a secret is refused" has "$RUN/tasks is on a disk.*mount a tmpfs there" compose secret up -d
check "  and is on no disk" not on_disk grep -rF "$SECRET" .
check "  its project goes" compose secret down
check "the daemon gets a mount namespace" restart_in unshare -m --propagation slave
check "  the project restarts in place" restarts plain
check "  doctor names the folder" has "$RUN/tasks is on a disk" sb 1 doctor
check "  a secret is refused" has "$RUN/tasks is on a disk" compose secret up -d
check "  its project goes" compose secret down
files=$(sources plain)
check "the daemon gets a container" restart_contained private
check "  the engine keeps the files" is "$files" sources plain
check "  and the log says why they stay on the disk" has "does not see the daemon's mounts" cat log
check "the container shares its mounts" restart_contained unchanged
check "  the engine's folder is in memory" is tmpfs file_system tasks
check "  with the files" is "$files" sources plain
check "the daemon returns to the host" restart_in env
check "  a secret is accepted" compose secret up -d
check "the node leaves" leave

for has_hidden in no yes; do
	echo "-- from 0.7; has it hidden the files: $has_hidden"
	check "init" old sb 1 init
	check "a project without a secret" old compose plain up -d
	files=$(sources plain)
	check "  has its files on the disk" has hello on_disk grep -r hello tasks
	[ $has_hidden = no ] || check "  then one with a secret" old compose secret up -d
	before=$(containers)
	check "the upgrade" restart_in env
	check "  the folder is in memory" eventually 10 is tmpfs file_system tasks
	check "  with the files, their owners and their modes" eventually 10 is "$files" sources plain
	check "  the disk has none" is "" on_disk ls -A tasks
	check "  the container still has them" is hello d 1 exec "$(container plain)" /greet
	[ $has_hidden = yes ] || check "  a first secret" compose secret up -d
	check "  the project restarts in place" restarts plain
	check "  the secret is there" is "$SECRET" d 1 exec "$(container secret)" cat /run/secrets/key
	check "  and on no disk" not on_disk grep -rF "$SECRET" .
	[ $has_hidden = yes ] || check "  its project goes" compose secret down
	check "  no container is replaced" is "$before" containers
	check "the node leaves" leave
done
lab_end
