#!/bin/bash
# The way of a user of the link swarmbox-machine: machines first, a swarm later, a project with
# ./data, a reboot, and then another swarm on the same machine.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
export LAB_INIT=systemd
lab_begin 2
key=$(dirname "$("$LAB" dir 1)")/key
mkdir "$LAB_TMP/bin" && "$SWARMBOX" --install -s "$LAB_TMP/bin" && ln -s "$SWARMBOX" "$LAB_TMP/bin/swarmbox"
export MACHINE_STORAGE_PATH=$LAB_TMP/store

# laptop COMMANDS: runs them outside the hosts, with an empty /run, so that they find no engine and
# no node.
laptop() {
	x 0 env PATH="$LAB_TMP/bin:$PATH" SHELL=/bin/sh unshare -m sh -c "mount -t tmpfs none /run && $*"
}
m() { laptop swarmbox-machine "${@@Q}"; }
in_swarm() { laptop "eval \$(swarmbox-machine env --swarm $1) && ${*:2}"; }
roles() { in_swarm "$1" "swarmbox node ls --format '{{.Hostname}}:{{.ManagerStatus}}' | sort | xargs"; }
shop() { m ssh m1 "cd /srv/shop && swarmbox-compose $*"; }
add_row() { shop exec -T db sh -c "'echo $1 >>/data/rows'"; }
rows() { shop exec -T db sh -c "'xargs </data/rows'"; }
links() { x "$1" find /usr/local/bin -name 'swarmbox-*' -lname /usr/local/bin/swarmbox -printf '%f\n' | sort; }

check "a computer without an engine is told to name a manager" fails "name a manager with -H ssh://" \
	laptop swarmbox node ls
check "two machines" m create -d generic --generic-ssh-key "$key" \
	--generic-ip-address "$("$LAB" ip 1),$("$LAB" ip 2)" m1 m2 || lab_end
check "after env, swarmbox names env --swarm" fails "env --swarm m1\)'$" \
	laptop "eval \$(swarmbox-machine env m1) && swarmbox node ls"
check "  which names join" fails "'swarmbox-machine join --swarm NAME m1'" m env --swarm m1
check "  as does create" fails "'swarmbox-machine join --swarm shop m1'" m create --swarm shop m1

engine=$(x 1 pidof dockerd)
check "a machine begins a swarm" m join --swarm shop m1 || lab_end
check "  its engine keeps running" is "$engine" x 1 pidof dockerd
check "  its host has all links" is "$("$SWARMBOX" --list | sed 's/^/swarmbox-/' | sort)" links 1
check "another joins as a worker" has "already is a manager" m join --swarm shop m2 m1
check "  as the swarm says" is "m1:Leader m2:" roles m1
check "a node keeps its role" has "already is a worker.*promote m2" m join --swarm shop --role manager m2
check "  and its swarm" fails "node of the swarm shop: .* ssh m2 swarmbox leave" m join --swarm other m2

x 1 sh -c 'mkdir -p /srv/shop/data && cd /srv/shop && echo before >data/rows && cat >compose.yml' <<'END'
services:
  db: {image: lab/box, command: sleep 1000, stop_signal: SIGKILL, restart: always, volumes: ["./data:/data"]}
END
check "a project with ./data" shop up -d --wait
check "  gets a row" add_row first
check "the machine reboots" m restart m1
check "  the project has its rows" eventually 30 is "before first" rows
check "  and gets another" add_row second

check "the manager leaves" m ssh m1 swarmbox leave --force
check "  the laptop is not told to init" fails "manager: run 'swarmbox machine join --swarm NAME m1'" \
	in_swarm m1 swarmbox node ls
check "  it gives no token" fails "m1: it has left the swarm" m join --swarm shop m2
check "it begins a new swarm" has "Creating the swarm shop" m join --swarm shop m1
check "  the project starts" shop up -d --wait
check "  and gets a row" add_row third
check "  the folder has them all" is "before first second third" x 1 xargs -a /srv/shop/data/rows
check "the old swarm's worker is no member" fails "m2: it is a node of another swarm" m join --swarm shop m2
check "  it leaves" m ssh m2 swarmbox leave
check "  and joins as a manager" m join --swarm shop --role manager m2
check "  as the swarm says" eventually 10 is "m1:Leader m2:Reachable" roles m2

x 2 systemctl stop swarmbox
check "a stopped manager gets advice about its machine" fails "refused: check that the machine m2 is up" \
	in_swarm m2 swarmbox node ls
check "  and join starts it" m join --swarm shop --role manager m2
check "  as its service" eventually 10 x 2 systemctl is-active swarmbox
check "  with its port" eventually 10 has Leader in_swarm m2 swarmbox node ls
lab_end
