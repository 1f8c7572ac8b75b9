#!/bin/bash
# With the manual's labels, the shop returns with all rows and roles, although its dump alone could not
# bring them: by a restore, and by a recovery on a blank host.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/shop/shop.sh
. "$LAB_TREE/tests/lab/shop/shop.sh"
shop_begin 1

must() {
	check "$@" && return
	{ sb 1 health; sb 1 offsite status; sb 1 service logs --tail 15 shop_db; } 2>&1 | sed 's/^/      /'
	lab_end
}
sql() { sb 1 service exec shop_db psql -h 127.0.0.1 -U "${2:-shop}" -d shop -Atqc "$1"; }
# returns COMMAND...: checks that the restore succeeds, reports that it uses the volumes, and brings
# back everything that was saved.
returns() {
	"$@" >"$LAB_TMP/said" 2>&1
	must "${*:3:2} succeeds" eval "cat '$LAB_TMP/said'; [ $? = 0 ]"
	check "  by the volumes" grep 'shop_db is restored from its volumes' "$LAB_TMP/said"
	check "  without a warning" not grep warning "$LAB_TMP/said"
	must "  the shop answers" shop_await 1
	check "  with the rows of both databases" shop_has_rows 1
	check "  the later role" is 1 sql 'select id from orders' grafana
	check "  the renamed table" is 7 sql 'select u from baskets'
	check "  and the files" shop_has_files 1 media
}

must "a swarm" sb 1 init --advertise-addr "$(address 1)"
must "a checkout" shop_install 1
# PostgreSQL's temporary server, which runs the init scripts, already passes this health check while
# an init script sleeps.
cat >"$(shop_folder 1)/compose.override.yaml" <<END
services:
  db:
    healthcheck: {test: pg_isready -U shop, interval: 1s}
    labels:
$(manual_labels postgres)
END
echo 'create table users (id int primary key); create table carts (u int references users); select pg_sleep(4);' |
	install -m 644 /dev/stdin "$(shop_folder 1)/db/init/30-carts.sql"
must "the shop runs" shop_up 1
must "  and sells" eval 'shop_await 1 && shop_sell 1'
must "  a role and a migration" sql 'create role grafana login; grant select on orders to grafana;
	insert into users values (7); insert into carts values (7); alter table carts rename to baskets'
folder_start
(umask 077 && offsite_enable --image "$SHOP_RESTIC" --schedule @yearly >"$LAB_TMP/key")
must "the first run ends" eventually 180 offsite_is_idle

must "a mistake" sql 'drop table orders, baskets; drop role grafana'
must "  also in the second database" sql 'drop database ledger with (force)'
returns sb 1 offsite restore --stack shop

must "a blank host" eval 'host_clean 1 && shop_mount 1'
returns sb 1 offsite recover -y --image "$SHOP_RESTIC" --key-file "$LAB_TMP/key" --advertise-addr "$(address 1)" \
	"$DESTINATION"
lab_end
