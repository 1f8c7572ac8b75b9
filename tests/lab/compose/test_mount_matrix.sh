#!/bin/bash
# Every kind of mount (matrix.txt) through every operation. After each, a client reads every mount through
# every replica, and writes a row to all data.
#
#	PLACE		laptop (the default), or checkout: on a manager
#	OPERATIONS	these, instead of each once
#	ONLY		these services, instead of all
#	MINUTES, SEED	instead, a random walk of that length, which prefers pairs that it has not had
# shellcheck disable=SC2317 # the operations are called by name
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
PLACE=${PLACE:-laptop}
# shellcheck source=tests/lab/compose/matrix.sh
. "$LAB_TREE/tests/lab/compose/matrix.sh"
ALL=(release add rollback scale drain copies failover return backup restore up down recover)
ONCE='release restore up release rollback scale drain release return failover drain return add down recover release'
restic_find
lab_begin 3

# ---- the model ----

rows=()                                         # that the services have acknowledged
revision=1 left=1                               # releases, by the table's rules
declare -A delivered=([site]=1 [files]=1)       # likewise, for each service
saved='' way_back=''                            # commands that set the model back
serial=1                                        # for new releases, rows and folders

row_file() { if [ "$2" = empty ]; then echo "$1"; else echo "$1/rows"; fi; }

# expected SERVICE: prints the lines that the service should answer, according to the model.
expected() {
	local name files rules row release
	while read -r name _ _ _ files rules; do
		[[ $rules != data* ]] || for row in "${rows[@]}"; do echo "$(row_file "$name" "$files"):$row"; done
		case ${rules#*,} in
		revision) release=$revision ;; delivered | tracked) release=${delivered[$1]} ;; left) release=$left ;; *) continue ;;
		esac
		if [ "$files" = file ]; then echo "$name:$release"; else printf "$name/%s:$release\n" index "part-$release/page"; fi
	done < <(mounts "$1")
	[ "$1" != one ] || for name in "${added[@]}"; do echo "$name/rows:$name"; done
}

# refusal OPERATION [HOST]: sets `refused` and `message` if the table expects a refusal now.
refusal() {
	local where host
	read -r refused where message < <(sed -nE "s/^!\s+$1\s+$PLACE\s+//p" "$TABLE") || return
	[ "$1" = release ] || [ "$operator_copies_media" = 1 ] || return
	host=$(host_of "$refused")
	if [[ $where = !* ]]; then [ "!h$host" != "$where" ]; else [ "h$host h$2" = "$where $where" ]; fi
}

# ---- the judge ----

must() {
	check "$@" && return
	echo "      after: $done_so_far"
	{ sb $manager health; sb $manager volume ls; sb $manager stack ps --no-trunc -f desired-state=running m; } 2>&1 |
		sed 's/^/      /'
	lab_end
}

# judge [SERVICE]: checks the mounts of all services except SERVICE.
judge() {
	local service
	for service in "${SERVICES[@]}"; do
		[ "$service" != "${1:-}" ] || continue
		must "  $service has its mounts" eventually 30 is "$(expected "$service" | LC_ALL=C sort)" answers "$service"
	done
}

# Succeeds if `health` has no warning. The exception is after a rollback, when it must warn that the
# checkout has the files of another release.
is_well() {
	[ "$PLACE" = checkout ] && [ "$revision" != "$left" ] || { sb 1 health; return; }
	sb 1 health >"$LAB_TMP/health"
	has 'files of another release in its checkout' cat "$LAB_TMP/health" &&
		! grep -E '^(warning|critical)' "$LAB_TMP/health" | grep -v 'files of another release in its checkout'
}

write_row() {
	local name service files rules file
	rows+=("row$((++serial))")
	while read -r name service _ _ files rules; do
		file=$(row_file "$name" "$files")
		[[ $rules != data* ]] || has "^$file:row$serial\$" ask "$service" "$file=row$serial" || return
	done < <(mounts)
	written_at=$EPOCHSECONDS
}

# ---- the operations ----

# deploy RELEASE: deploys it, and updates the model. A folder that has moved away from its checkout
# receives no files from there.
deploy() {
	check_out "$1" && compose up -d --wait || return
	revision=$1 left=$1 delivered[files]=$1 way_back=''
	refusal release || delivered[site]=$1
}

# deploy_new RELEASE [FOLDER]: like deploy, but also records in way_back how a rollback resets the
# model.
deploy_new() {
	local before
	before="target=$(compose history --format '{{.Revision}}' | tail -1) revision=$revision added=(${added[*]})"
	added+=("${@:2}")
	deploy "$1" && way_back=$before
}

do_up() { deploy "$left"; }

do_release() {
	refusal release || { deploy_new $((++serial)); return; }
	check_out $((++serial)) && exits 1 compose up -d >"$LAB_TMP/said" 2>&1 && has "$message" cat "$LAB_TMP/said" &&
		check_out "$left"
}

# Adds a folder. First moves the service away from the checkout and from the other folders.
do_add() {
	local host=2 folder=folder$((++serial))
	[ "$(host_of site)" != 2 ] || host=3
	sb 1 volume move -q m_rows h"$host" && deploy_new "$left" "$folder" && eventually 30 answers one &&
		ask one "$folder/rows=$folder"
}

do_rollback() {
	local target name rules undone
	[ -n "$way_back" ] || do_release || return
	[ -n "$way_back" ] || do_add || return
	undone=$revision
	eval "$way_back"
	[ "$PLACE" != laptop ] || [ "$revision" = "$undone" ] || delivered[site]=$revision
	way_back=''
	compose rollback "$target" >"$LAB_TMP/said" 2>&1 || { cat "$LAB_TMP/said" && return 1; }
	[ "$revision" = "$left" ] || [ "$last" != release ] || while read -r name _ _ _ _ rules; do
		[[ $rules != *delivered && $rules != left ]] || has "present files in ./$name," cat "$LAB_TMP/said" || return
	done < <(mounts)
}

do_scale() {
	replicas[pair]=$((replicas[pair] % 3 + 1)) replicas[site]=$(((replicas[site] + 1) % 3 + 1))
	sb 1 service scale "m_pair=${replicas[pair]}" "m_site=${replicas[site]}"
}

do_copies() { is_copied=$((!is_copied)) && do_up; }

# forget_warnings REGEX: clears the warnings about volumes whose text begins with REGEX.
forget_warnings() {
	local volume
	for volume in $(sb 1 health | grep -oP "volume \K\S+(?=: $1)"); do
		sb 1 volume forget "$volume" --warnings || return
	done
}

choose_host() { host=$(host_of "${SERVICES[dice % ${#SERVICES[@]}]}"); }

do_drain() {
	local host option=--move-volumes
	[ "$is_copied" = 0 ] || option=--wait
	[ "$is_copied" = 0 ] || eventually 30 are_copied_after 0 || return
	choose_host
	if refusal drain "$host"; then
		remove_media
		exits 2 sb 1 node update --availability drain --move-volumes "h$host" >"$LAB_TMP/said" 2>&1 ||
			{ cat "$LAB_TMP/said" && return 1; }
		has "$message" cat "$LAB_TMP/said" || return
		forget_warnings 'the move to h. is undone' || return
		copy_media || return
	fi
	sb 1 node update --availability drain "$option" "h$host" && is 0 running "$host" --filter name=m_ &&
		sb 1 node update --availability active "h$host"
}

# Leaves the host cut off, so that `judge` checks the copies. after_failover reconnects it.
do_failover() {
	local host
	[ "$is_copied" = 1 ] || do_copies || return
	choose_host
	eventually 30 are_copied_after "$written_at" || return
	refusal failover "$host" && absent=$refused && remove_media
	"$LAB" cut "$host" || return
	lost=$host manager=$((host % 3 + 1))
	[ -z "$absent" ] || eventually 30 has "$message" sb "$manager" health
}

# Reconnects the lost host and discards its diverged data, as `health` advises.
after_failover() {
	"$LAB" heal "$lost" && manager=1 && eventually 60 not has 'Down|Unreachable|Unknown' sb 1 node ls || return
	copy_media && forget_warnings "h$lost was lost" || return
	lost='' absent=''
}

do_return() {
	local service
	for service in "${SERVICES[@]}"; do
		[ "$(host_of "$service")" = 1 ] || sb 1 volume move -q "$(volumes_of "$service" | head -1)" h1 || return
	done
}

note_backup() { saved="rows=(${rows[*]}) delivered=([site]=${delivered[site]} [files]=${delivered[files]})"; }
do_backup() { offsite run && note_backup; }
do_restore() { offsite restore --stack m && eval "$saved"; }
do_down() { compose down && added=() && do_up; }

do_recover() {
	local i
	do_backup || return
	for i in 1 2 3; do "$LAB" crash "$i" && rm -rf --one-file-system "$("$LAB" dir "$i")" || return; done
	for i in 1 2 3; do "$LAB" boot "$i" && prepare_host "$i" || return; done
	sb 1 offsite recover -y --key-file "$LAB_TMP/recovery.key" --nodes 1 --advertise-addr "$(address 1)" \
		"$DESTINATION" && join_others && d 1 load -i "$LAB_TMP/images.tar" && eventually 120 offsite_is_idle ||
		return
	way_back=''
	# The next deploy treats the restored ./media as a folder of the swarm, which moves with the
	# project like the others.
	[ "$PLACE" != checkout ] || { judge && operator_copies_media=0 && do_release; }
}

run() {
	done_so_far+=" $1"
	must "$1" eval "copy_media && do_$1"
	judge "$absent"
	[ -z "$lost" ] || { must "  the host returns" after_failover && judge; }
	must "  all data takes a row" write_row
	must "  all is well" eventually 60 is_well
	last=$1
}

# Runs a random sequence of operations for MINUTES. If possible, each step picks an operation that
# has never directly followed the previous one.
walk() {
	local -A pairs=()
	local next fresh end=$((SECONDS + MINUTES * 60)) state=${SEED:-1}
	while [ $SECONDS -lt $end ]; do
		fresh=()
		for next in "${ALL[@]}"; do [ -n "${pairs[$last-$next]:-}" ] || fresh+=("$next"); done
		[ ${#fresh[@]} -gt 0 ] || fresh=("${ALL[@]}")
		state=$(((state * 1103515245 + 12345) % 2147483648))
		dice=$((state >> 8)) next=${fresh[(state >> 16) % ${#fresh[@]}]}
		pairs[$last-$next]=1
		run "$next"
	done
	echo "seed ${SEED:-1}: ${#pairs[@]} of $((${#ALL[@]} ** 2)) pairs"
}

done_so_far='' last=backup lost='' absent='' dice=1
must "three hosts" eval 'prepare_host 1 && prepare_host 2 && prepare_host 3 && make_images'
must "a swarm of one" sb 1 init --advertise-addr "$(address 1)"
must "the first up, from the $PLACE" do_up
must "  all data takes a row" eval 'for s in ${SERVICES[*]}; do eventually 30 answers $s; done && write_row'
must "two more managers" join_others
folder_start
must "backups" offsite_enable --schedule @yearly
grep -o 'SWMKEY-[^ ]*' "$LAB_TMP/out" >"$LAB_TMP/recovery.key"
must "  the first one ends" eventually 120 offsite_is_idle
note_backup
if [ -n "${MINUTES:-}" ]; then walk; else for operation in ${OPERATIONS:-$ONCE}; do run "$operation"; done; fi
lab_end
