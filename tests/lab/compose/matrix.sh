# shellcheck shell=bash disable=SC2016,SC2034 # containers expand these, and the test reads the variables
# The project of test_mount_matrix.sh, its operator's checkout, and its clients. Sourced after lib.sh.
TABLE=$LAB_TREE/tests/lab/compose/matrix.txt
read -ra SERVICES <<<"${ONLY:-one pair site files db}"
declare -A PORT=([one]=8081 [pair]=8082 [site]=8083 [files]=8084 [db]=8085)
declare -A replicas=([one]=1 [pair]=2 [site]=2 [files]=1 [db]=1)
added=()        # the folders that `one` has got later
is_copied=0     # the services have the labels for copies
operator_copies_media=1 # see copy_media
manager=1       # that operator and clients talk to

# mounts [SERVICE]: the table's lines as NAME SERVICE SOURCE MODE FILES RULES.
mounts() {
	awk -v only=" ${1:-${SERVICES[*]}} " -v place="$PLACE" '/^[a-z]/ && index(only, " " $2 " ") {
		print $1, $2, $3, $4, $5, place == "laptop" ? $6 : $7 }' "$TABLE"
}

# ---- hosts ----

# The server answers with its host name and each line of each small file. ?PATH=ROW appends a row first.
make_images() {
	local box script='#!/bin/sh
		cd /m && { [ -z "$QUERY_STRING" ] || echo "${QUERY_STRING#*=}" >>"${QUERY_STRING%=*}"; } || exit
		printf "\r\n%s\n" "$(hostname)"
		find * -type f -size -100k -exec grep -H . {} + | sort'
	box=$(d 1 run -d --net none lab/box sh -c 'mkdir -p /w/cgi-bin && echo "$0" >/w/cgi-bin/m && chmod +x /w/cgi-bin/m' "$script") &&
		d 1 wait "$box" && d 1 commit "$box" lab/server && d 1 commit -c 'VOLUME /m/image' "$box" lab/store &&
		d 1 rm "$box" && d 1 save -o "$LAB_TMP/images.tar" lab/server lab/store
}

# prepare_host I: gives host I its own /srv, which no other host sees, and restic's image.
prepare_host() {
	local srv
	srv=$("$LAB" dir "$1")/srv
	mkdir -p "$srv" && x "$1" mount --bind "$srv" /srv && restic_image "$1"
}

join_others() { for i in 2 3; do join $i --token "$(token 1 manager)" "$(address 1)" || return; done; }

# host_of SERVICE: the number of the host of its first replica.
host_of() { sb $manager service ps -f desired-state=running --format '{{.Node}}' "m_$1" | sed -n '1s/^h//p'; }

# volumes_of SERVICE: prints the names under which `volume ls` lists the service's volumes and
# folders.
volumes_of() { sb $manager volume ls -f "service=m_$1" --format '{{.Name}}'; }

# are_copied_after TIME: each copied service has a copy that began after this time, in Unix seconds.
are_copied_after() {
	x $manager curl -sS --unix-socket /run/swarmbox/docker.sock http://swarm/swarm/volumes |
		python3 -ISc 'import datetime, json, sys
copies = {v["Name"]: v["Copy"].get("CopiedAt", "1970-01-01T00:00:00") for v in json.load(sys.stdin) if v["Users"] and "Copy" in v}
print(copies)
sys.exit(datetime.datetime.fromisoformat(min(copies.values())[:19] + "+00:00").timestamp() <= int(sys.argv[1]))' "$1"
}

# ---- the operator ----

checkout() { if [ "$PLACE" = laptop ]; then echo "$LAB_TMP/m"; else echo "$("$LAB" dir 1)/srv/m"; fi; }
git() { command git -c user.name=user -c user.email=user@example.org -c init.defaultBranch=main "$@"; }

compose() {
	local command=(timeout $((120 + PATIENCE_S)) "$SWARMBOX" compose -p m --progress quiet)
	if [ "$PLACE" = laptop ]; then
		(cd "$LAB_TMP/m" && "${command[@]}" -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" "$@")
	else
		x 1 env -C /srv/m PWD=/srv/m "${command[@]}" "$@"
	fi
}

print_service() {
	local name source mode image=lab/server
	[[ $1 != one && $1 != db ]] || image=lab/store
	printf '%s\n' "  $1:" "    image: $image" "    command: httpd -f -h /w" "    restart: always" \
		"    stop_signal: SIGKILL" "    ports: ['${PORT[$1]}:80']" "    volumes:"
	while read -r name _ source mode _; do
		[ "$source" = - ] || echo "      - $source:/m/$name:$mode"
	done < <(mounts "$1")
	[ "$1" != one ] || for name in "${added[@]}"; do echo "      - ./$name:/m/$name"; done
	printf '%s\n' "    deploy:" "      replicas: ${replicas[$1]}" "      labels:" "        example.service: $1"
	[ $is_copied = 0 ] || [ "$PLACE $1" = "checkout files" ] ||
		printf '        %s\n' "swarmbox.copy: 8s" "swarmbox.copy.wait: 3s"
	[ "$1" != db ] || printf '        %s\n' "swarmbox.backup.dump: cat /m/image/rows" \
		"swarmbox.backup.load: cat >/m/image/rows"
}

# check_out RELEASE: each release edits one file of a folder, and replaces another, as a bundler does.
check_out() (
	local name files tracked=(compose.yml)
	mkdir -p "$(checkout)" && cd "$(checkout)" && git init -q || exit
	while read -r name _ _ _ files _; do
		case $files in
		empty) : >>"$name" ;;
		file) echo "$1" >"$name" && tracked+=("$name") ;;
		small | large)
			rm -rf "$name"/part-* && mkdir -p "$name/part-$1" && echo "$1" | tee "$name/index" >"$name/part-$1/page"
			tracked+=("$name/index" "$name/part-$1")
			[ "$files" = small ] || head -c 600000 /dev/zero >"$name/film"
			;;
		esac
	done < <(mounts)
	{
		echo services:
		for name in "${SERVICES[@]}"; do print_service "$name"; done
		echo 'volumes: {rows: {}, uploads: {}, tables: {}}'
	} >compose.yml
	git add -u && git add "${tracked[@]}" && git commit -q --allow-empty -m "release $1"
)

# swarmbox does not send a checkout's large read-only folder, so the operator copies it to the other
# hosts.
copy_media() {
	local i to
	[ "$PLACE $operator_copies_media" = "checkout 1" ] && [ -d "$(checkout)/media" ] || return 0
	for i in 2 3; do
		to=$("$LAB" dir $i)/srv/m/media
		mkdir -p "$to" && rm -rf "$to"/part-* && cp -a "$(checkout)/media/." "$to" || return
	done
}

remove_media() { rm -rf "$("$LAB" dir 2)/srv/m/media" "$("$LAB" dir 3)/srv/m/media"; }

# ---- the clients ----

ask() { x 0 curl -sSf -m 20 "http://$("$LAB" ip $manager):${PORT[$1]}/cgi-bin/m${2:+?$2}"; }

# answers SERVICE: asks until each replica has answered, and prints each different answer once.
answers() {
	local -A seen=() texts=()
	local answer
	for _ in {1..40}; do
		answer=$(ask "$1") || return
		seen[${answer%%$'\n'*}]=1 texts[${answer#*$'\n'}]=1
		[ ${#seen[@]} -lt "${replicas[$1]}" ] || { printf '%s\n' "${!texts[@]}" && return; }
	done
	echo "only ${#seen[@]} of ${replicas[$1]} replicas answer"
	return 1
}
