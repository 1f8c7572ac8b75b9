#!/bin/bash
# The start and the guides, read from their pages (pages.py), on four hosts with systemd and a laptop.
# Each command must succeed, or end with the status in its comment, and print the lines that the page
# shows. GUIDES="restore postgres" chooses the guides after the start; PRINTED=FILE keeps all output.
#
# The lab has no registry, so its images stand in for the official ones. Both versions of PostgreSQL
# are this machine's, and only refuse each other's folders. No authority answers an order by ACME.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/restic.sh"
. "$LAB_TREE/tests/lab/dumps.sh"
if [ ! -x "$PG_BIN/postgres" ] || ! command -v htpasswd >/dev/null; then
	unavailable "the start and the guides" "PostgreSQL or htpasswd is missing"
	lab_end
fi
restic_find
pinned_find COMPOSE docker-compose
export LAB_INIT=systemd LAB_NET=192.0.2
lab_begin 4
. "$LAB_TREE/tests/lab/team.sh"
. "$LAB_TREE/tests/lab/manual/steps.sh"
. "$LAB_TREE/tests/lab/manual/postgres.sh"
cd "$LAB_TMP" || exit 1
SWARMBOX=$(version_new 0.9)
pages=(docs/start.md docs/guides/remote.md docs/guides/password.md docs/guides/release.md
	docs/guides/restore.md docs/guides/previews.md
	docs/guides/postgres.md docs/guides/stack.md
	docs/guides/patching.md docs/guides/upgrade.md docs/guides/offline-site.md docs/guides/host-loss.md
	docs/guides/retiring.md docs/guides/team.md docs/guides/recover.md docs/guides/from-docker-swarm.md)
join_token='' recovery_key='' cookie=''

# These hosts do not share the test's files, so use the binary that is installed there.
sb() { x "$1" /usr/local/bin/swarmbox "${@:2}"; }
put() { x "$1" install -D -m 755 /dev/stdin "$2"; }

install_host() {
	put "$1" /root/swarmbox <"$SWARMBOX" && x "$1" /root/swarmbox daemon install &&
		d "$1" tag lab/box busybox &&
		printf 'FROM lab/box\nRUN touch /www/index.html\n' | d "$1" build -q -t nginx:alpine - || return
	[ "$1" = 4 ] || { d "$1" load <postgres.tar && restic_image "$1"; }
}

# replace_hosts I...: all hosts are lost, and these return blank.
replace_hosts() {
	local i
	for i in 1 2 3 4; do "$LAB" crash "$i"; done
	for i; do "$LAB" boot "$i" && "$LAB" image && install_host "$i" || return; done
}

install_laptop() {
	local program
	mkdir -p laptop/bin && cp "$SWARMBOX" laptop/bin/swarmbox || return
	for program in ssh scp; do
		printf '#!/bin/sh\nexec /usr/bin/%s -F none -i %s -o UserKnownHostsFile=/dev/null %s "$@"\n' "$program" \
			"$(dirname "$("$LAB" dir 1)")/key" '-o StrictHostKeyChecking=no -o LogLevel=error' |
			install -m 755 /dev/stdin "laptop/bin/$program"
	done
}

# The comments in the pages call these functions.
has_rebooted() { eventually 90 x "$1" sh -c '[ ! -e /run/before-reboot ] && systemctl -q is-active swarmbox'; }
lose_swarm() { sb 1 offsite run && recovery_key=$(sb 1 offsite key) && replace_hosts 1; }
# Bob uses the leader, where a change of logins applies at once. The followers learn of it a heartbeat later.
bob_logs_in() {
	site=https://$("$LAB" ip "$(sb 1 node ls | sed -n 's/.* h\([1-3]\) .* Leader .*/\1/p')"):2378
	sb 1 swarm ca >swarm.pem && eventually 10 ask / -o /dev/null &&
		is 200 log_in bob "$(grep '^https:' printed)" &&
		cookie=$(awk -F '\t' 'NF == 7 { print $6 "=" $7 }' bob) && all_managers_answer_bob 200
}
# shellcheck disable=SC2034 # team.sh reads site
all_managers_answer_bob() {
	local i site
	for i in 1 2 3; do
		site=https://$("$LAB" ip "$i"):2378
		eventually 1 is "$1" status browser bob /swarm/view -b "$cookie" || return
	done
}
colleagues_work() {
	run_on 1 'useradd -m -G docker ann && runuser -u ann -- swarmbox compose up --wait --scale web=2' &&
		browser bob /swarm/stacks/shop/rollback -X POST --fail-with-body &&
		run_on 1 'SUDO_USER=carl swarmbox volume export shop_db ~/orders.tar'
}
replace_keys() {
	local old
	old=$(sb 1 offsite key) && sb 1 swarm ca --rotate && mkdir offsite/s3/bucket2 && DESTINATION=${DESTINATION}2 &&
		sb 1 offsite enable --new-key --credentials /root/s3.env "$DESTINATION" &&
		not is "$old" sb 1 offsite key && eventually 120 offsite_is_idle
}
start_dockers_swarm() {
	replace_hosts 1 2 && d 1 swarm init && d 2 swarm join --token "$(d 1 swarm join-token -q worker)" "$(address 1)" &&
		echo word | d 1 secret create key - || return
	d 1 stack deploy --resolve-image never -c - shop <<-'END' || return
		version: "3.9"
		services: {web: {image: "nginx:alpine", secrets: [key], deploy: {mode: global}}}
		secrets: {key: {external: true}}
	END
	eventually 30 has 2/2 d 1 service ls
}

# Replaces the pages' placeholders with the lab's values.
filled() {
	sed "s|SWMTKN-1-\.\.\.|$join_token|; s|SWMKEY-1-\.\.\.|$recovery_key|; s|s3:s3.example.org/backups|$DESTINATION|
		s/YOUR_KEY_ID/lab/; s/YOUR_SECRET_KEY/s3-s3same/; 1d" "$1"
}

check "PostgreSQL's images" postgres_images || lab_end
for i in 1 2 3 4; do check "host $i is installed" install_host "$i" || lab_end; done
check "Docker's Compose" eval 'put 1 /root/.docker/cli-plugins/docker-compose <"$COMPOSE"'
check "a laptop" install_laptop
check "a bucket" s3_start 0
take_page "${pages[0]}" || lab_end
run_on 1 'cp -r /srv/shop ~/start'
# Each guide begins with the project as the first page has left it. The last guide is an exception:
# it has its own hosts.
for page in "${pages[@]:1}"; do
	[[ -z ${GUIDES:-} || " $GUIDES " == *" $(basename "$page" .md) "* ]] || continue
	[ "$page" = "${pages[-1]}" ] ||
		check "the shop is as after the start" run_on 1 'cd /srv/shop && cp -r ~/start/. . && swarmbox compose up --build --wait'
	take_page "$page"
done
lab_end
