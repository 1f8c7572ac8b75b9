#!/bin/bash
# The guides about a whole project, read from their pages. Each begins with the shop of docs/start.md, as that
# is before its backups. GUIDES="staging removing" chooses pages; PRINTED=FILE keeps all output.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/dumps.sh"
[ -x "$PG_BIN/postgres" ] || { unavailable "the guides" "PostgreSQL is missing"; lab_end; }
pinned_find COMPOSE docker-compose
export LAB_INIT=systemd LAB_NET=192.0.2
lab_begin 2
. "$LAB_TREE/tests/lab/manual/steps.sh"
. "$LAB_TREE/tests/lab/manual/postgres.sh"
cd "$LAB_TMP" || exit 1

# The pages' h4 is outside the shop's swarm. Here it is the second host.
eval "lab_$(declare -f run_on)"
run_on() { lab_run_on "${1/4/2}" "$2"; }
filled() { sed 1d "$1"; }
put() { x "$1" install -D -m 755 /dev/stdin "$2"; }
install_host() {
	put "$1" /root/swarmbox <"$SWARMBOX" && x "$1" /root/swarmbox daemon install && d "$1" tag lab/box busybox
}

take_start() {
	mkdir pages && sed '/^## Turn on backups/,$d' "$LAB_TREE/docs/start.md" >pages/start.md &&
		take_page "$(realpath --relative-to "$LAB_TREE" pages/start.md)" && run_on 1 'cp -r /srv/shop ~/start'
}

# A guide may have renamed or removed the shop.
renew_shop() {
	run_on 1 'swarmbox compose -p store destroy --yes; cd /srv/shop && cp -r ~/start/. . && swarmbox compose up --wait
		swarmbox compose exec -T db psql -U shop -c "create table if not exists orders as select text \$\$tea\$\$ as item"'
}

check "PostgreSQL's images" postgres_images || lab_end
for i in 1 2; do check "host $i is installed" install_host "$i" || lab_end; done
check "the other swarm" eval 'd 2 load <postgres.tar && run_on 4 "swarmbox init"'
check "Docker's Compose" eval 'put 2 /root/.docker/cli-plugins/docker-compose <"$COMPOSE"'
take_start || lab_end
for guide in ${GUIDES:-updates staging removing renaming handover}; do
	check "the shop is as after the start" renew_shop
	take_page "docs/guides/$guide.md"
done
lab_end
