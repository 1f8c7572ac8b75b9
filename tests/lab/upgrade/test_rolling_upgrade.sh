#!/bin/bash
# Tests the upgrade from the last release to this version. Three managers and a worker run under
# that release's unit, with every kind of object and under HTTP load. They are upgraded node by node
# while the level is held, downgraded, and upgraded again. Then the level rises. No request fails,
# and no container is replaced.
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/lab/lib.sh
. "$here/../lib.sh"
# shellcheck source=tests/lab/fill.sh
. "$here/../fill.sh"
OLD_LEVEL=$((NEW_LEVEL - 1))
unit=$(git -C "$LAB_TREE" show "$RELEASE:tools/units/swarmbox.service") ||
	{ unavailable "levels" "they need git's history ('git fetch --unshallow')"; lab_end; }
LAB_INIT=systemd lab_begin 4
OLD=${BUILD:-$LAB_TREE/build}/$RELEASE/build/swarmbox
[ -x "$OLD" ] || check "the release builds" "$here/../previous" "$RELEASE" || lab_end
NEW=$(version_new new)
data=/var/lib/swarmbox

# These hosts do not share the test's files. sb runs the installed release, which follows each
# upgrade of its node.
sb() { x "$1" /usr/local/bin/swarmbox "${@:2}"; }
old() { x "$1" /root/old "${@:2}"; }
new() { x "$1" /root/new "${@:2}"; }
# as_release CMD...: runs CMD with sb redefined to run the last release.
as_release() (
	sb() { old "$@"; }
	"$@"
)
put() { x "$1" sh -c "cat >$3.tmp && chmod 700 $3.tmp && mv $3.tmp $3" <"$2"; }
versions() { for i in 1 2 3 4; do version_running "$i"; done | sed "s/$RELEASE/old/" | xargs; }
leader() { sb 1 node ls | sed -n 's/.* h\([1-3]\) .* Leader .*/\1/p' | grep .; }
leaders_version() { version_running "$(leader)"; }
level() { rest 1 GET /swarm | python3 -c 'import json; print(json.load(open(0)).get("SwarmboxLevel", 1))'; }
ready() { sb 1 node ls | grep -v Unreachable | grep -c ' Ready '; }
pages() { for i in 1 2 3 4; do x 0 curl -sSf -m 2 "http://$("$LAB" ip "$i"):8080/"; done | xargs; }
containers() {
	for i in 1 2 3 4; do d $i ps -q | sort | x $i xargs docker inspect -f '{{.Id}} {{.State.StartedAt}}'; done
}
files() { x "$1" sh -c "cd $data && find . -type f ! -name lock -exec sha256sum {} + | sort"; }
inventory() { python3 "$here/../inventory.py" "/proc/$("$LAB" pid "$1")/root/run/swarmbox/docker.sock" "$OLD_LEVEL"; }

# works NAME: all nodes serve the published port, and run a task with a new secret.
works() {
	eventually 30 is 4 ready && eventually 30 is "ok ok ok ok" pages &&
		echo "$1" | sb 1 secret create "$1" - &&
		sb 2 service create --name "$1" --mode global-job --restart-condition none --secret "$1" lab/box \
			grep "$1" "/run/secrets/$1" && sb 3 service rm "$1" && eventually 10 sb 1 secret rm "$1"
}
# copies WORD: checks that a word that db writes on the worker reaches the volume's copy on host 3.
copies() {
	sb 1 service exec db sh -c "echo written-$1 >/data/last" && eventually 30 x 3 grep -rqs "written-$1" "$data/copies"
}
# Prints the values that these managers have lost. Each answers from its own state. Newer versions
# may add members.
has_all() { for i in "$@"; do inventory "$i" | LC_ALL=C comm -23 "$LAB_TMP/inventory" -; done; }
is_whole() {
	check "  the swarm works" works "$1"
	check "  no manager has lost anything" eventually 10 is "" has_all 1 2 3
	check "  no container was replaced" eventually 10 is "$before" containers
	check "  copies continue" copies "$1"
}

# handover I: checks that host I's daemon passes the same input to a new binary's test run as the
# last release does. The test binary records what it receives, and exits.
handover() {
	gcc -x c -include unistd.h -o "$LAB_TMP/probe" - <<<'int main(int n, char **argv) {
		return execv("/usr/local/bin/handover", argv); }' &&
		cat "$(version_new trial)" >>"$LAB_TMP/probe" && put 1 "$LAB_TMP/probe" /root/probe &&
		put "$1" "$here/../handover" /usr/local/bin/handover &&
		has "after 0 of 1 nodes.*failed" new 1 upgrade --node "h$1" /root/probe &&
		x "$1" sh -c "cat $data/handover && rm $data/handover" |
		diff "$LAB_TREE/tests/golden/$RELEASE/handover.txt" -
}

check "all commands, options and routes remain" "$here/../compare_interfaces" "$OLD" "$SWARMBOX" 4 &&
	sed 's/^/      /' "$LAB_TMP/out"

# ---- the release fills a swarm ----

for i in 1 2 3 4; do
	put $i "$OLD" /usr/local/bin/swarmbox && put $i "$OLD" /root/old && put $i "$NEW" /root/new
done
put 1 "$(dirname "$("$LAB" dir 1)")/key" /root/key
check "a machine store" old 1 machine create -d generic --generic-ip-address "$("$LAB" ip 4)" \
	--generic-ssh-key /root/key edge
for i in 1 2 3 4; do
	x $i sh -c 'cat >/etc/systemd/system/swarmbox.service; systemctl -q enable --now swarmbox' \
		<<<"${unit//@BIN@//usr/local/bin}"
	check "host $i runs the release" eventually 20 has inactive sb $i info
done
check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "a manager joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
check "a worker joins" join 4 --token "$(token 1 worker)" "$(address 1)"
fill_swarm 4 3
check "lb serves Traefik's labels" sb 1 swarm update --traefik-labels follow
check "a project" fill_project
check "the route under load has a value that only lb may read" \
	sb 1 service update -q --label-add 'swarmbox.http.request-header=X-Key: k3y' web
fill_level_3 4
fill_level_4
fill_level_5
fill_level_6
fill_level_7 2
kinds="album audit configs keys logins networks nodes projects radio record releases revisions secrets services swarm tasks"
kinds+=" volumes wiki"
inventory 1 >"$LAB_TMP/inventory"
check "the inventory has each kind" is "$kinds" sh -c "cut -d' ' -f1 $LAB_TMP/inventory | uniq | xargs"
check "a backup" eval 'old 1 backup -q /root/backup | put 4 /dev/stdin /root/key &&
	x 1 cat /root/backup | put 4 /dev/stdin /root/backup'
before=$(containers)

web=$(d 4 ps -q --filter name=web)
x 0 python3 "$here/../traffic.py" ask "$LAB_TMP" 1 20 "$("$LAB" ip 2)" 8080 >"$LAB_TMP/port" &
clients=($!)
x 0 python3 "$here/../traffic.py" ask "$LAB_TMP" 1 20 "$("$LAB" ip 3)" 80 >"$LAB_TMP/lb" &
clients+=($!)
x 0 nsenter --net="/proc/$("$LAB" pid 4)/root/proc/$(d 4 inspect -f '{{.State.Pid}}' "$web")/ns/net" \
	python3 "$here/../traffic.py" ask "$LAB_TMP" 1 20 web 80 \
	"$(d 4 exec "$web" sed -n 's/^nameserver //p' /etc/resolv.conf)" >"$LAB_TMP/name" &
clients+=($!)
trap 'touch "$LAB_TMP/stop"; wait "${clients[@]}"; lab_leave' EXIT

# ---- up and back, while the level is held ----

# followers: the managers that do not lead.
followers() { seq 3 | grep -vx "$(leader)"; }
for i in $(followers); do
	check "follower h$i is upgraded" new 1 upgrade --hold-level --node "h$i" /root/new
done
check "  the release leads" is "$RELEASE" leaders_version
is_whole led-by-old
check "the others are upgraded" new 1 upgrade --hold-level /root/new
check "  all run this version" is "new new new new" versions
check "  health names the hold" eventually 10 has "stays at level $OLD_LEVEL; the level is held" new 1 health
check "  the level stays" always 8 is $OLD_LEVEL level
for i in $(followers); do check "follower h$i goes back" new 1 upgrade --node "h$i" /root/old; done
check "  this version leads" is new leaders_version
is_whole led-by-new
check "the others go back" new 1 upgrade /root/old
check "  all run the release" is "old old old old" versions
is_whole back

# ---- the managers go up for good ----

check "the worker is no longer autonomous" sb 1 node update --autonomous=false h4
check "managers lock their data" sb 1 swarm update --autolock=true
check "the release hands over what the golden file says" handover 2
for i in 1 2; do check "the release's command upgrades h$i" old 1 upgrade --node h$i /root/new; done
check "  which hands over the same" handover 2
put 3 "$NEW" /usr/local/bin/swarmbox
check "a package upgrades h3" x 3 systemctl reload swarmbox
check "  only the worker has the release" eventually 20 is "new new new old" versions
check "  the level is still held" is $OLD_LEVEL level
check "the hold ends" new 1 swarm update --hold-level=false --autolock=false
check "  the worker is autonomous again" new 1 node update --autonomous h4
check "  and the level rises" eventually 20 is $NEW_LEVEL level
check "  as info says" has "Level: $NEW_LEVEL" new 2 info
check "  the installed command follows the upgrade" is 'swarmbox new' sb 1 version
check "  and health misses no label" not has "lacks labels|is too old" new 1 health
check "  node ls shows both versions" has "h4 .*$RELEASE" new 1 node ls
# The managers now store each project's home, which gives its record a new version. All else must stay.
sed -i -E '/^(projects|radio|record|wiki) \S+ \.(UpdatedAt|Version\.Index) /d' "$LAB_TMP/inventory"
is_whole risen

pids=$(for i in 1 2 3; do x $i systemctl show -p MainPID swarmbox; done)
check "the swarm cannot go back" fails 'level' new 1 upgrade /root/old
check "nor can one manager" fails 'level' new 1 upgrade --node h2 /root/old
check "nor with the release's command" has 'level' old 1 upgrade --node h2 /root/old
check "  all keep their version" is "new new new old" versions
for i in 1 2; do
	check "  and h$i its binary" x $i sh -c "cmp /root/new $data/swarmbox && ! test -e $data/swarmbox.new"
done
check "  and their process" is "$pids" eval 'for i in 1 2 3; do x $i systemctl show -p MainPID swarmbox; done'
check "the old worker is not promoted" fails "has level $OLD_LEVEL.*need level $NEW_LEVEL" new 1 node promote h4
check "  and stays a worker" is worker new 1 node inspect -f '{{.Spec.Role}}' h4

touch "$LAB_TMP/stop"
wait "${clients[@]}"
for by in port lb name; do
	check "no request by $by failed, of $(tail -n 1 "$LAB_TMP/$by" | cut -d' ' -f1)" \
		has '^[1-9][0-9]* 0 ' cat "$LAB_TMP/$by"
done
lb_log() { for i in 1 2 3 4; do x "$i" journalctl -t swarmbox; done | grep ' lb: '; }
check "lb has logged its starts" has "port 80/http: open" lb_log
check "  and has always got its predecessor's sockets" not has "no hand-over" lb_log
check "no container was replaced" is "$before" containers

# ---- afterwards ----

check "this version's up of the unchanged project" new 1 compose -f /root/project/compose.yaml up -d --wait
check "  replaces no container" eventually 10 is "$before" containers
check "  and the migration has found its volume" is "run run" \
	eval 'new 1 service exec project_app cat /state/runs | xargs'
for i in 1 4; do
	check "  h$i serves its route" is ok x 0 curl -sSf -m 20 -H 'Host: app.test' "http://$("$LAB" ip $i)/"
done

check "this version's up of the project with needs" new 1 compose -f /root/album/compose.yaml up -d --wait
check "  replaces no container" eventually 10 is "$before" containers
check "  and its service still needs its host" has host-gateway new 1 service inspect -f '{{json .SwarmboxPlacement}}' album_mail

check "this version's up of the project that has moved" radio_compose up -d --wait
check "  replaces no container" eventually 10 is "$before" containers
check "  and keeps its data" is song new 1 service exec radio_player cat /songs/first

check "this version's up of the project with replicas and a built image" new 1 compose -f /root/wiki/compose.yaml up -d --wait
check "  replaces no container" eventually 10 is "$before" containers
check "  and keeps the changed file" is "two edited home" wiki_files

check "this version's up of the project with its own folder" new 1 compose -f /root/blog/compose.yaml up -d --wait
check "  replaces no container" eventually 10 is "$before" containers
check "  and keeps the rotated secret" is rotated new 1 service exec blog_db cat /run/secrets/word
check "the release's command brings new files" as_release fill_blog three
check "  beside the data" is "three logo photo" blog_files
check "a rollback" new 1 stack rollback blog
check "  finds the files that the release has stored" eventually 10 is "two logo photo" blog_files
check "the audit log continues" has 'stack rollback +blog' old 2 audit

check "a rollback of tracked files" new 1 stack rollback wiki
check "  finds them in the release's store" eventually 10 is "one edited home" wiki_files

check "the release's container still restarts in place" notes_crash "two two two"
check "its project returns to the first release" new 1 stack rollback notes
for place in folder anonymous; do
	check "  with all data in /$place" eventually 10 is "one two two two one" notes_starts /$place
done

for name in $(new 1 service ls --format '{{.Name}}'); do
	case $name in
	options | yearly) detach=--detach ;; # their tasks do not start
	*) detach=--quiet ;;
	esac
	check "$name can be updated" new 1 service update $detach --env-add LEVEL=2 "$name"
done
check "  the tasks have the change" is 2 new 1 service exec web sh -c "echo \$LEVEL"
check "  and serve" eventually 20 is "ok ok ok ok" pages
check "the volume leaves the old worker" eval 'new 1 service exec db sh -c "echo second >>/data/rows" &&
	new 1 node update --label-rm data h4 && eventually 30 is 1 running 3 --filter name=db'
check "  with all its data" eventually 10 is "first second" eval 'new 1 service exec db cat /data/folder/same | xargs'

x 2 sh -c "systemctl stop swarmbox && mv $data/swarmbox /root/stored"
folder=$(files 2)
check "the release refuses a data folder of the new level" fails 'newer version' \
	x 2 timeout $((10 + PATIENCE_S)) /root/old manager --foreground
check "  and changes no file" is "$folder" files 2
x 2 mv /root/stored $data/swarmbox
pid=$("$LAB" pid 2)
check "that host reboots" eval 'x 2 systemctl reboot; eventually 30 not is "$pid" "$LAB" pid 2'
check "  the installed release starts the stored binary" eventually 60 is new version_running 2
check "  and the swarm works" works rebooted

"$LAB" cut 4
x 4 sh -c 'systemctl stop swarmbox; docker ps -q | xargs docker kill >/dev/null'
sb_kill 4 && x 4 rm -rf /run/swarmbox && put 4 "$NEW" /usr/local/bin/swarmbox
check "the autonomous worker starts this version without managers" x 4 systemctl start --no-block swarmbox
check "  and serves what the release has stored" eventually 30 is ok x 4 curl -sSf -m 2 http://127.0.0.1:8080/
check "  as this version" is new version_running 4
"$LAB" heal 4
put 4 "$OLD" /usr/local/bin/swarmbox
check "  it goes back to the release" x 4 systemctl reload swarmbox
check "  which runs" eventually 30 is "$RELEASE" version_running 4

check "the old worker leaves" eval 'sb 4 leave && eventually 20 has inactive sb 4 info'
x 4 rm -rf $data/copies # the release leaves them on an overlay file system
check "  and cannot join as a manager" fails "has level $OLD_LEVEL.*need level $NEW_LEVEL" join 4 --token "$(token 1 manager)" "$(address 1)"
check "  the swarm has three managers" is 3 eval 'new 1 node ls -q --filter role=manager | wc -l'

check "the old machine store works" has 'edge +- +generic +Running .* v[0-9]' new 1 machine ls -t 60
check "  with SSH" is h4 new 1 machine ssh edge hostname

"$LAB" cut 4
x 4 systemctl stop swarmbox
check "the old backup restores" new 4 restore --key-file /root/key /root/backup
check "  as a swarm" new 4 init --force-new-cluster --advertise-addr "$(address 4)"
# Some changes are expected, because this host has other data than host 1, which made the backup.
# The restored swarm creates new tasks, forgets the volume album_keys, which only `compose run` has
# used, and raises the generation of the read-only path /srv/photos.
id_of() { sed -nE "s,^volumes (\S+) \.Name \".*$1\"$,\1,p" "$LAB_TMP/inventory"; }
changed="(tasks|nodes) |volumes (\S+ .(Holders|State|GroupTaskIDs)|$(id_of album_keys) |$(id_of /srv/photos) .Generation)"
other_changes() { has_all 4 | sed -E "/^($changed)/d"; }
check "  with all its objects" is "" other_changes
# The autonomous node is down only after its three heartbeats of 10 s.
check "  and the task that reads that path waits" eventually 35 \
	has 'Pending.*the managers were restored' new 4 service ps --no-trunc album_viewer
lab_end
