#!/bin/bash
# Copies of unchanged data need no transfer, stay fresh, notice each change and damage, and fail over.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3

readonly COPIES=/var/lib/swarmbox/copies
readonly SHOP=/var/lib/docker/projects/shop # each host has its own
folder_on() { d "$1" volume inspect -f '{{.Mountpoint}}' "$2"; }
steps() { x 3 sh -c "cat $COPIES/*/step" | cksum; }
log_sum() { x 1 sh -c 'cat /var/lib/swarmbox/raft/wal-*' | cksum; }
fresh_count() { sb 1 volume ls --format '{{.Copy}}' | grep -cE '^h3, (less than a|[1-3]) second'; }
# Succeeds if, for several intervals, no transfer stores a copy, the log does not change, and all
# copies stay fresh.
is_idle() {
	local before
	before="$(steps) $(log_sum)"
	lab_pause 5
	is "$before" echo "$(steps) $(log_sum)" && is "$volumes" fresh_count
}
peer_has() { x 3 grep -rqsF "$1" "$COPIES"; }
# change NAME PATH TEXT: rewrites a file with the same size and mtime, and waits for its copy.
change() {
	x 2 sh -c "touch -r $2 /tmp/time && printf $3 1<>$2 && touch -r /tmp/time $2"
	check "$1 reaches the peer" eventually 5 peer_has "$3"
}

check "init" sb 1 init --advertise-addr "$(address 1)"
check "the home joins" join 2 --token "$(token 1 worker)" "$(address 1)"
x 1 sh -c "mkdir -p $SHOP/uploads && echo folder-0 >$SHOP/uploads/file && echo single-0 >$SHOP/app.db"
x 1 install /dev/stdin "$SHOP/compose.yaml" <<EOF
services:
  db:
    image: lab/box
    command: sleep 1000
    restart: always
    stop_signal: KILL
    volumes: ["data:/data", "./uploads:/uploads", "./app.db:/app.db"]
    deploy: {labels: {swarmbox.copy: 2s, swarmbox.copy.wait: 1s, swarmbox.copy.max-age: 30s}}
volumes: {data: {}}
EOF
cat >"$LAB_TMP/stack.yaml" <<EOF
services:
  db:
    image: lab/box
    command: sleep 1000
    volumes: ["data:/data"]
    deploy: {labels: {swarmbox.copy: 2s, swarmbox.copy.wait: 1s}}
volumes: {data: {}}
EOF
check "a project" sb 1 compose -f "$SHOP/compose.yaml" up -d || lab_end
check "it moves to the home" sb 1 compose -p shop move h2 || lab_end
sb 1 node update --availability pause h1 >/dev/null
check "a stack" sb 1 stack deploy -c "$LAB_TMP/stack.yaml" blog
check "a service" sb 1 service create -q --name plain --copy-every 2s --label swarmbox.copy.wait=1s \
	--mount source=plain,target=/data lab/box sleep 1000
check "all run" eventually 30 is 3 running 2 || lab_end
for name in shop_data blog_data plain; do x 2 sh -c "echo $name-0 >$(folder_on 2 $name)/file"; done
x 2 sh -c "cd $(folder_on 2 plain) && mkdir sub && ln file sub/link && ln -s file symlink && mkfifo pipe"
check "the peer joins" join 3 --token "$(token 1 worker)" "$(address 1)"
sb 1 node update --availability drain h1 >/dev/null # the project's first peer
volumes=$(sb 1 volume ls --format '{{.Name}}' | wc -l)
check "the copies become idle" eventually 30 is_idle

source_of() { d 2 inspect -f "{{range .Mounts}}{{if eq .Destination \"$1\"}}{{.Source}}{{end}}{{end}}" "$(d 2 ps -qf name=shop)"; }
change "a project's volume" "$(folder_on 2 shop_data)/file" shop_data-1
change "a stack's volume" "$(folder_on 2 blog_data)/file" blog_data-1
change "a write through a hard link" "$(folder_on 2 plain)/sub/link" plain-1
check "they become idle again" eventually 15 is_idle
change "a folder" "$(source_of /uploads)/file" folder-1
check "and again" eventually 15 is_idle
change "a single file" "$(source_of /app.db)" single-1
check "and again" eventually 15 is_idle

x 3 sh -c "for block in \$(grep -rlF plain-1 $COPIES); do printf damaged 1<>\$block; done"
check "a damaged block is fetched again" eventually 5 peer_has plain-1
x 3 sh -c "rm -r \$(dirname \$(grep -rlF blog_data-1 $COPIES))"
check "so is a lost copy" eventually 5 peer_has blog_data-1
check "and they become idle" eventually 15 is_idle

# After this wait, the copy's time in the managers' Raft log is older than the project's max-age.
check "they stay idle" always 30 is_idle
"$LAB" crash 2
sb_kill 1
sb_kill 3
check "the manager starts again" sb 1 manager --foreground=false
check "so does the peer" sb 3 worker --foreground=false
check "all fail over" eventually 60 is 3 running 3
check "with the last changes" is "shop_data-1 folder-1 single-1" \
	eval "sb 1 compose -p shop exec -T db cat /data/file /uploads/file /app.db | xargs"
lab_end
