# shellcheck shell=bash
# For the tests of images, after lib.sh.

# hosts_of STORE...: starts a lab with one host for each image store, classic or containerd. The
# hosts use the lab's engine.
hosts_of() {
	local host=0 store
	LAB_STORE=$1 check "hosts: $*" lab_new $# --insecure-registry 0.0.0.0/0 || return
	for store; do
		host=$((host + 1))
		[ "$store" = "$1" ] || check "host $host gets its store" use_store $host "$store" || return
		check "host $host has its store" is "$store" store_of $host || return
	done
}

use_store() {
	local is_containerd=false
	[ "$2" = classic ] || is_containerd=true
	echo "{\"features\": {\"containerd-snapshotter\": $is_containerd}}" >"$("$LAB" dir "$1")/etc-docker/daemon.json"
	"$LAB" stop "$1" && "$LAB" start "$1" && "$LAB" image
}

# registry_start I: Debian's docker-registry at port 5000 of host I, for the user "me" with the password
# "s3same". It ends with its host.
registry_start() {
	# shellcheck disable=SC2016 # a hash of bcrypt
	echo 'me:$2b$05$ettaJC3L5pUY2T2QiSt05entnCDELyXG35/ktO8F08p2DTBdhtyh2' >"$LAB_TMP/users"
	cat >"$LAB_TMP/registry.yml" <<-END
		version: 0.1
		storage: {filesystem: {rootdirectory: $LAB_TMP/images}}
		http: {addr: ":5000"}
		auth: {htpasswd: {realm: lab, path: $LAB_TMP/users}}
	END
	x "$1" docker-registry serve "$LAB_TMP/registry.yml" >"$LAB_TMP/registry.log" 2>&1 &
	eventually 10 has 401 x "$1" curl -s -o /dev/null -w '%{http_code}' "http://$("$LAB" ip "$1"):5000/v2/"
}

# build I NAME VERSION [COMMAND]: makes an image that has VERSION in /version, with buildx if the lab has it.
build() {
	local folder=$LAB_TMP/context
	mkdir -p "$folder"
	echo "$3" >"$folder/version"
	printf 'FROM lab/box\nCOPY version /\nSTOPSIGNAL KILL\nCMD %s\n' "${4:-sleep 1000}" >"$folder/Dockerfile"
	d "$1" build -q -t "$2" "$folder"
}

tasks_on() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2"; }

# versions SERVICE I...: prints /version of the service's tasks on these hosts.
versions() {
	local host id all=()
	for host in "${@:2}"; do
		for id in $(tasks_on "$host" "$1"); do all+=("$(d "$host" exec "$id" cat /version)"); done
	done
	echo "${all[*]}"
}

# crash_task I SERVICE: kills the service's task on host I, and waits for the replacement task.
crash_task() {
	local old
	old=$(tasks_on "$1" "$2")
	d "$1" kill "$old" && eventually 20 has_other_task "$1" "$2" "$old"
}

has_other_task() { tasks_on "$1" "$2" | grep -qv "$3"; }

# shrink I: mounts a disk of 6 MB over a folder in which host I's engine needs room. With
# containerd's store, the host pretends to use the system's containerd, with a root folder of its
# own.
shrink() {
	case $(engine_words "$1") in
	*podman*) SMALL=/var/tmp ;;
	*classic) SMALL=/var/lib/docker/tmp ;;
	*docker26*)
		SMALL=/run/small
		x "$1" sh -c 'mkdir -p /run/small /run/containerd /etc/containerd; touch /run/containerd/containerd.sock
			echo "root = \"/run/small\" # moved" >/etc/containerd/config.toml'
		;;
	*) SMALL=/var/lib/docker/containerd ;;
	esac
	x "$1" mount -t tmpfs -o size=6m small "$SMALL"
}
grow() { x "$1" sh -c "umount -l $SMALL && rm -f /run/containerd/containerd.sock"; }
