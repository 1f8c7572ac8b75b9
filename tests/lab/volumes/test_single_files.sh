#!/bin/bash
# A project's writable single files move, are copied and fail over with its other data: a
# configuration that the target's checkout has, too, and a database that is being written.
# shellcheck disable=SC2016 # the hosts' and tasks' shells expand these
. "$(dirname "$0")/../lib.sh"
lab_begin 3

SHOP=/var/lib/docker/projects/shop # each host has its own
CONF=$SHOP/proxy.conf
DB=/var/lib/docker/projects/db/app.db
must() { check "$@" || { sb 1 health; sb 1 volume ls; lab_end; }; }
runs_on() { has "^$1 Running" sb 1 service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' shop_app; }
task() { sb 1 service ps -q -f desired-state=running shop_app; }
inside() { sb 1 service exec shop_app sh -c "$1"; }
patiently() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" "$@"; }
compose() { patiently compose -f "$SHOP/compose.yml" "$@"; }
refuses() { exits 1 "${@:2}" &>"$LAB_TMP/refusal" && has "$1" cat "$LAB_TMP/refusal"; }
about() { x "$1" stat -c '%F %u:%g %a %y' "$2"; }
beside() { x "$1" find "$(dirname "$2")" -name "$(basename "$2").*" -printf '%f\n'; }
starts() { inside 'cat /data/starts'; }
# copied_after TIME: the managers know of a copy that began after this time, in Unix seconds.
copied_after() {
	x 1 curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/metrics |
		awk -v time="$1" '/^swarm_volume_copy_timestamp_seconds/ { print; new = $2 > time } END { exit !new }'
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"

# A commit writes its number to the journal, then in place to the file's first page, and then to its
# last page. So in a consistent snapshot these three numbers never rise in that order, and differ by
# at most 1.
x 1 install -D /dev/stdin "$SHOP/app.sh" <<'END'
read_page() { dd if=/app.db bs=4096 skip="$1" count=1 2>/dev/null | tr -d '\0' | head -n 1; }
write_page() { echo "$n" | dd of=/app.db bs=4096 seek="$1" conv=notrunc 2>/dev/null; }
n=$(tail -n 1 /data/journal 2>/dev/null) first=$(read_page 0) last=$(read_page 2000)
n=${n:-0} first=${first:-0} last=${last:-0}
if [ "$n" -ge "$first" ] && [ "$first" -ge "$last" ] && [ $((n - last)) -le 1 ]; then
	echo whole >>/data/starts
else
	echo "torn $n $first $last" >>/data/starts
fi
write_page 0 && write_page 2000
trap exit TERM
while :; do
	n=$((n + 1))
	echo $n >>/data/journal && write_page 0 && write_page 2000
	sleep 0.01
done
END
x 1 install -D /dev/stdin "$SHOP/compose.yml" <<'END'
services:
  app:
    image: lab/box
    command: sh /app.sh
    volumes: ["./app.sh:/app.sh:ro", "./proxy.conf:/etc/proxy.conf", "../db/app.db:/app.db", "data:/data"]
volumes: {data: {}}
END
x 1 install -D -m 640 -o 7 -g 8 /dev/stdin "$CONF" <<<first
x 1 sh -c "mkdir -p ${DB%/*} && { head -c 4096 /dev/zero; head -c $((1999 * 4096)) /dev/urandom; } >$DB"
filler() { x "$1" dd if="$DB" bs=4096 skip=1 count=1999 status=none | sha256sum; }
filled=$(filler 1)
must "a project binds two files and a volume" compose up -d
check "  and writes" eventually 10 inside 'test "$(tail -n 1 /data/journal)" -gt 5'
must "  volume ls has a file's size" eventually 10 has "^$DB +h1 +8\.[0-9]+MB" sb 1 volume ls

# ---- a move ----

before=$(task)
x 2 install -D /dev/stdin "$CONF" <<<other
check "other content on the target fails the move" refuses "proxy.conf has other content on the target" \
	patiently volume move "$DB" h2
check "  no task has stopped" is "$before" task
check "  that content stays" is other x 2 cat "$CONF"
check "  and nothing is at the other file's path" x 2 test ! -e "$DB"

x 2 install -D /dev/stdin "$CONF" <<<first
must "with an equal file there, the project moves" patiently volume move "$DB" h2
must "  the task runs there" eventually 20 runs_on h2
check "  on data of one moment" eventually 10 is $'whole\nwhole' starts
check "  with each commit" is "$(x 1 head -n 1 "$DB" | tr -d '\0')" \
	inside "sed -n $(x 1 head -n 1 "$DB" | tr -d '\0')p /data/journal"
check "  and all pages" is "$filled" filler 2
check "  a file keeps its owner, mode and time" is "$(about 1 "$CONF")" about 2 "$CONF"
check "  the checkout there gets no other file" is "" beside 2 "$CONF"
check "  all is well" eventually 10 sb 1 health

# ---- the checkout that was left ----

before=$(task)
check "up from the first checkout" compose up -d
check "  changes nothing" is "$before" task
x 1 sh -c "touch -r $DB $SHOP/../time && touch $DB"
check "up refuses a change of a file that no release brings" refuses "app.db has changed here since its move to h2" compose up -d
check "  unless the host's files are to stay" compose up -d --keep-host-files
x 1 touch -r "$SHOP/../time" "$DB"
x 1 sh -c "echo edited >>$CONF"
check "up refuses an edit that would not arrive" refuses "proxy.conf has changed.* h2" compose up -d
check "  and a move back does not displace it" refuses "proxy.conf has other content on the target" \
	patiently volume move "$DB" h1
check "  no task has stopped" is "$before" task
check "the edit is imported" eval "x 1 tar -C $SHOP -c proxy.conf | patiently volume import -q $CONF"
check "  the task reads it" eventually 20 is $'first\nedited' inside 'cat /etc/proxy.conf'
check "an export has the file by its name" is $'first\nedited' eval "sb 1 volume export -q $CONF | tar -xO proxy.conf"
former=$(x 2 sh -c "ls -t $CONF.before-*" | head -1)
check "its old data is imported" patiently volume import -q --from "$former" "$CONF"
check "  without the edit" is first inside 'cat /etc/proxy.conf'
must "  which is imported again" eval "x 1 tar -C $SHOP -c proxy.conf | patiently volume import -q $CONF"
check "an archive with several files is refused" refuses "must contain exactly one file" \
	eval "x 1 tar -C $SHOP -c . | patiently volume import -q $CONF"

must "a drain moves the project back" patiently node update --availability drain --move-volumes h2
must "  the task runs there" eventually 20 runs_on h1
check "  on data of one moment" eventually 10 is "6 whole" eval 'starts | uniq -c | xargs'
check "  the outdated database is old data" has '^app.db.before-[0-9]+$' beside 1 "$DB"
check "  which volume rm deletes" sb 1 volume rm --old-data "$DB"
check "  from the disk" is "" beside 1 "$DB"

# ---- a failover, to a host without the files, and back ----

check "a third host joins" join 3 --token "$(token 1 worker)" "$(address 1)"
must "the project moves there" patiently volume move "$DB" h3
check "  and runs" eventually 20 runs_on h3
check "only h2 can be the peer" eval 'sb 1 node update --availability active h2 && sb 1 node update --availability pause h1'
x 2 rm -r "$SHOP" "${DB%/*}"
check "copies are turned on" sb 1 service update -q --copy-every 1s --label-add swarmbox.copy.wait=1s shop_app
check "the task writes to its configuration" inside 'echo task >>/etc/proxy.conf'
check "  the peer has a copy" eventually 30 copied_after $((EPOCHSECONDS + 1))
"$LAB" crash 3
must "after a power cut, the task runs on the peer" eventually 60 runs_on h2
check "  on data of one moment" eventually 10 is "8 whole" eval 'starts | uniq -c | xargs'
check "  with all pages" is "$filled" filler 2
check "  and its configuration" is $'first\nedited\ntask' inside 'cat /etc/proxy.conf'

check "the lost host returns" eval '"$LAB" boot 3 && start 3'
check "  and gets a copy, although its file has later writes" eventually 60 copied_after $((EPOCHSECONDS + 1))
"$LAB" crash 2
must "the project fails over to it" eventually 60 runs_on h3
check "  on data of one moment" eventually 10 is "9 whole" eval 'starts | uniq -c | xargs'
check "  and the later writes are old data" has '^app.db.before-[0-9]+$' beside 3 "$DB"

# ---- without a copy ----

check "copies are turned off" sb 1 service update -q --copy-every "" shop_app
check "  the manager takes tasks again" sb 1 node update --availability active h1
x 1 rm "$DB"
"$LAB" crash 3
check "the home is lost" eventually 60 has "h3: that node is down" sb 1 service ps --no-trunc shop_app
must "  and its data is given up" sb 1 volume forget --force "$DB" "$CONF" shop_data
must "  the task runs" eventually 60 runs_on h1
check "  with a new file where the host had none" has '^regular' about 1 "$DB"
check "  and else with the host's" is $'first\nedited' inside 'cat /etc/proxy.conf'
lab_end
