# shellcheck shell=bash
# A project's checkout in the present folder, and its operator. Sourced after lib.sh.
# shellcheck disable=SC2034 # the tests read it
OWN=/var/lib/swarmbox-projects

git() { command git -c user.name=user -c user.email=user@example.org -c init.defaultBranch=main "$@"; }
commit() { git add "$@" && git commit -qm change; }
# `far` runs compose in the current folder as if from another computer, and `near` runs it in that
# folder on the manager.
far() { timeout 200 "$SWARMBOX" compose -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" --progress quiet "$@"; }
near() { x 1 env -C "$PWD" "PWD=$PWD" timeout 200 "$SWARMBOX" compose --progress quiet "$@"; }
up() { far up -d --wait "$@"; }
inside() { far exec -T app sh -c "$1"; }
# binds BIND...: writes a Compose file whose one service has these mounts.
binds() {
	echo "services:
  app: {image: lab/box, command: sleep 9999, stop_signal: SIGKILL, restart: always, volumes: [$(IFS=, && echo "$*")]}" >compose.yml
}
# The repository is its own origin, so that it and its clones belong to the project on each computer.
project() {
	mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" && binds "${@:2}" && git init -q && commit compose.yml &&
		git config remote.origin.url "$PWD"
}
clone() { git clone -q "$PWD" "$LAB_TMP/$1" && cd "$LAB_TMP/$1" || return; }
# hosts_of SERVICE [MANAGER]: prints the hosts of the service's tasks, each once.
hosts_of() { sb "${2:-1}" service ps -f desired-state=running --format '{{.Node}}' "$1" | sort -u | xargs; }
