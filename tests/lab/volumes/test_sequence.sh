#!/bin/bash
# Each command that puts data in place, against each kind of target (docs/reference/volumes.md, "How data
# is put in place"). A further command needs a row in TABLE, and a function put_NAME.
# COMMANDS="restore import" runs only those rows.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
lab_begin 2

# Each target is a project of that name, with the volume `rows` and the folder ./disk/files. HOST gets the
# data. OTHERS is what the last four targets contain there beforehand.
TARGETS=(empty older newer mounted shared small failing)
TABLE='
COMMAND HOST OTHERS empty  older   newer   mounted shared small   failing
restore 1    newer  placed placed  placed  placed  asks   refused fails
clone   1    newer  placed placed  placed  placed  asks   refused fails
import  1    newer  placed placed  placed  placed  placed refused fails
load    1    newer  placed placed  placed  placed  spared refused fails
move    2    empty  placed refused refused placed  placed refused fails
volume  2    empty  placed refused refused placed  placed refused fails
recover 1    empty  placed kept    kept    placed  placed refused fails
drill   1    empty  placed sealed  sealed  placed  placed refused fails'

# put_NAME TARGET [--yes]: runs the command. Before the targets are prepared, save_NAME may save the data.
put_restore() { offsite restore --stack "$@"; }
save_restore() { offsite_enable --schedule @yearly >"$LAB_TMP/key" && eventually 200 offsite_is_idle; }

put_clone() {
	local origin=origin
	[ "$1" != failing ] || origin="origin-failing"
	offsite restore --stack "$origin" --as "$@"
}
save_clone() { deploy origin && deploy origin-failing && save_restore; }

put_import() {
	sb 1 volume import -q "$(files "$1")" "$TOP/$1/files.tar" && sb 1 volume import -q "$1_rows" "$TOP/$1/rows.tar"
}
export_target() {
	sb 1 volume export -q "$(files "$1")" "$TOP/$1/files.tar" && sb 1 volume export -q "$1_rows" "$TOP/$1/rows.tar"
}
save_import() { for_all export_target; }

put_load() { sb 1 compose -p "$1" load -qy -i "$TOP/$1/project.tar" "${@:2}"; }
save_target() { sb 1 compose -p "$1" save -q -o "$TOP/$1/project.tar"; }
save_load() { for_all save_target; }

put_move() { sb 1 compose -p "$1" move -q h2; }
put_volume() { sb 1 volume move -q "$1_rows" h2; }

remove_containers() {
	local ids
	mapfile -t ids < <(d 1 ps -aq)
	d 1 rm -f "${ids[@]}"
}

# One recovery covers all projects. The outcomes are checked only after the small disk has grown.
recover_all() {
	sb_kill 1 && sb_kill 2 && remove_containers && x 1 sh -c 'rm -rf /var/lib/swarmbox/*' || return
	offsite recover --nodes 1 --key-file "$LAB_TMP/key" "$@" "$DESTINATION" >"$LAB_TMP/recovery.small" 2>&1
	x 1 mount -o remount,size=32m "$TOP/small/disk"
}
put_recover() {
	if [ "$1" = small ]; then cat "$LAB_TMP/recovery.small"; else cat "$LAB_TMP/recovery"; fi | tee "$TOP/$1/all"
	! grep -q "^swarmbox.*[ /]$1[_/]" "$TOP/$1/all"
}
put_drill() { put_recover "$@"; }
save_recover() { save_restore; }
save_drill() { save_restore; }
begin_recover() { recover_all "${1:---yes}"; }
begin_drill() { recover_all --drill; }

# ---- the projects ----

files() { echo "$TOP/$1/disk/files"; }
inside() { sb 1 service exec "$1_app" sh -ec "$2" </dev/null; }
content() { inside "$1" 'cat /files/note /rows/note'; }
container() { d 1 ps -q --filter "name=^$1_app"; }

# Deploys a target's project. Its service has restart: "no", so only the tested command starts it
# again. It fails on poisoned data.
deploy() {
	local host
	mkdir -p "$(files "$1")" && x 2 mount -t tmpfs disk "$TOP/$1/disk" || return
	for host in 1 2; do
		case $1 in
		mounted) x "$host" sh -ec "mkdir -p $(files "$1"); mount -t tmpfs disk $(files "$1"); mkdir $(files "$1")/lost+found" ;;
		small) x "$host" sh -ec "mount -t tmpfs -o size=32m disk $TOP/$1/disk; mkdir $(files "$1")" ;;
		esac || return
	done
	cat >"$TOP/$1/compose.yaml" <<-END
		services:
		  app:
		    image: lab/box
		    command: sh -c '[ ! -e /files/poison ] && exec sleep 9999'
		    restart: "no"
		    stop_signal: KILL
		    volumes: ['./disk/files:/files', 'rows:/rows']
		    labels: {swarmbox.backup.exclude: image}
		volumes: {rows: }
	END
	sb 1 compose -f "$TOP/$1/compose.yaml" up -d --home h1 && eventually 30 inside "$1" true &&
		inside "$1" 'echo saved | tee /files/note /rows/note; head -c 3000000 /dev/urandom >/files/large' || return
	[[ $1 != *failing ]] || inside "$1" 'touch /files/poison'
	[ "$1" != shared ] || sb 1 service create -q --name wiki_app -l com.docker.stack.namespace=wiki \
		--mount source=shared_rows,target=/rows,readonly --container-label swarmbox.backup.exclude=image \
		--stop-signal KILL lab/box sleep 9999
}

# prepare TARGET: gives the target what it has before the command, and notes that in the file `before`.
prepare() {
	local state=$others folder rows=/var/lib/docker/volumes/$1_rows/_data
	folder=$(files "$1")
	[[ $1 != @(empty|older|newer) ]] || state=$1
	echo "$state" >"$TOP/$1/before"
	[ "$host" = 1 ] || rows=$TOP/$1/disk/unused
	x "$host" sh -ec "mkdir -p $folder $rows; find $folder $rows -type f -delete" || return
	[ "$state" = empty ] || x "$host" sh -ec "echo $state | tee $folder/note $rows/note" || return
	[ "$state" != older ] || x "$host" touch -d 2001-01-01 "$folder/note" "$rows/note" || return
	[ "$1" != small ] || x "$host" mount -o remount,size=2m "$TOP/small/disk" || return
	container "$1" >"$TOP/$1/container"
}

for_all() {
	local target pid pids=() status=0
	for target in "${TARGETS[@]}"; do
		"$1" "$target" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid" || status=1; done
	return $status
}

put() {
	"put_$command" "$@" >"$TOP/$1/said" 2>&1 </dev/null
	echo $? >"$TOP/$1/status"
}

# ---- the outcomes ----

before() { cat "$TOP/$1/before"; }
ended() { is "$2" cat "$TOP/$1/status" || ! cat "$TOP/$1/said"; }
said() { has "$2" cat "$TOP/$1/said"; }
old_data() { x "$host" sh -c "cat $TOP/$1/disk/files.before-*/note $(files "$1")/.swarmbox-old-data/*/note 2>/dev/null; :"; }

placed() {
	ended "$1" 0 && is $'saved\nsaved' content "$1" && is saved x "$host" cat "$(files "$1")/note" || return
	[ "$1" != shared ] || is saved sb 1 service exec wiki_app cat /rows/note || return
	[ "$(before "$1")" = empty ] || is "$(before "$1")" old_data "$1" || return
	[ "$1" = mounted ] || return 0
	# The disk is still the same, and its old data is not exported.
	x "$host" mountpoint "$(files "$1")" && sb 1 volume export -q "$(files "$1")" "$TOP/$1/again.tar" &&
		not has swarmbox tar -tf "$TOP/$1/again.tar"
}

# No service has stopped, and the target is as before.
is_untouched() {
	local want
	want=$(before "$1")
	is "${want#empty}" x "$host" sh -c "cat $(files "$1")/note 2>/dev/null; :" && is "" old_data "$1" || return
	[ -e "$LAB_TMP/recovery" ] || is "$(cat "$TOP/$1/container")" container "$1"
}

refused() {
	local why='has files on the target'
	[ "$1" != small ] || why='room|disk is almost full'
	ended "$1" 1 && said "$1" "$why" || return
	[ -e "$LAB_TMP/recovery" ] || is_untouched "$1"
}

asks() { ended "$1" 1 && said "$1" 'is shared with project wiki' && is_untouched "$1" && put "$1" --yes && placed "$1"; }

# Even --yes does not replace data that another project uses.
spared() {
	ended "$1" 1 && said "$1" 'is shared with project wiki' && is_untouched "$1" || return
	put "$1" --exclude rows && ended "$1" 0 && is $'saved\n'"$(before "$1")" content "$1"
}

# Runs the printed commands verbatim.
run_printed() {
	local words
	while read -ra words; do
		sb 1 "${words[@]:1}" </dev/null
	done < <(grep -oE "$2" "$TOP/$1/said")
	:
}

is_set_back() {
	run_printed "$1" "swarmbox offsite restore --at [^ ]* [^ ]*\\b$1[_/][^ ]*" && is $'saved\nsaved' content "$1"
}
kept() { ended "$1" 0 && is "$1"$'\n'"$1" content "$1" && is_untouched "$1" && is_set_back "$1"; }

# Checks that a drill has left the service stopped and its data untouched. A drill starts a service
# only on data that the drill itself has restored.
sealed() {
	ended "$1" 0 && said "$1" "service $1_app is not started" && is "" container "$1" && is_untouched "$1" &&
		is_set_back "$1"
}

fails_to_start() {
	ended "$1" 1 && said "$1" "service $1_app does not run" && x "$host" test -e "$(files "$1")/poison" || return
	[ "$host" = 1 ] || said "$1" '^    swarmbox compose -p failing move h1$' || return
	[ "$(before "$1")" != empty ] || return 0
	run_printed "$1" 'swarmbox volume import --from .*' && is newer x 1 cat "$(files "$1")/note"
}

# ---- the rows ----

begin_row() {
	TOP=$LAB_TMP/$command
	rm -rf "$LAB_TMP/offsite" "$LAB_TMP/recovery" && folder_start
	[ -z "${is_used-}" ] || { host_clean 1 && host_clean 2; } || return
	is_used=1
	restic_image 1 && sb 1 init --advertise-addr "$(address 1)" || return
	[ "$host" = 1 ] || join 2 --token "$(token 1 worker)" "$(address 1)" || return
	for_all deploy || return
	! declare -F "save_$command" || "save_$command" || return
	for_all prepare || return
	declare -F "begin_$command" || return 0
	"begin_$command" && { offsite recover >"$LAB_TMP/recovery" 2>&1 || :; }
}

while read -r command host others outcomes <&3; do
	[[ $command && $command != COMMAND && " ${COMMANDS:-$command} " == *" $command "* ]] || continue
	if ! begin_row >"$LAB_TMP/row.log" 2>&1; then
		check "$command: its targets are prepared" not cat "$LAB_TMP/row.log"
		continue
	fi
	for_all put
	read -ra outcomes <<<"$outcomes"
	for i in "${!TARGETS[@]}"; do
		check "$command, ${TARGETS[i]}: ${outcomes[i]}" "${outcomes[i]/fails/fails_to_start}" "${TARGETS[i]}"
	done
done 3<<<"$TABLE"
lab_end
