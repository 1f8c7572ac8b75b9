#!/bin/bash
# The shop (shop/shop.sh), with Redis in an anonymous volume and a secret, is saved while it takes orders. It is
# loaded on a second swarm, and cloned to staging twice. A backup undoes a `destroy`. After the last
# `destroy`, no disk has any of its content.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/shop/shop.sh
. "$LAB_TREE/tests/lab/shop/shop.sh"
command -v redis-server >/dev/null || { unavailable "the shop with Redis" "no redis-server"; lab_end; }
shop_begin 3
cd "$LAB_TMP" || exit 1
checkout=$(shop_folder 1)
# Each kind of content has this word, so that a search finds it.
MARK=mark$RANDOM$RANDOM

must() { check "$@" || { sb 1 health 2>&1 | sed 's/^/      /'; lab_end; }; }
# inside I PROJECT SERVICE COMMAND...: runs the command in the service's container, through host I.
inside() { sb "$1" compose -p "$2" exec -T "${@:3}"; }
sql() { inside "$1" "$2" db psql -U shop -Atq -c "$3"; }
redis() { inside "$1" "$2" cache redis-cli "${@:3}"; }

add_to_shop() {
	pack_programs "$(command -v redis-server)" "$(command -v redis-cli)" &&
		tar -C root -c . | d 1 import -c 'VOLUME /data' -c 'ENV PATH=/usr/bin:/bin' \
			-c 'CMD ["redis-server", "--dir", "/data", "--appendonly", "yes"]' - lab/redis || return
	shop_edit "$checkout" "$MARK-image"
	echo "$MARK-secret" >"$checkout/key"
	# A folder that is too large to be sent as a config.
	mkdir "$checkout/static" && { echo "$MARK-release"; head -c 2M /dev/urandom; } >"$checkout/static/video"
	cat >"$checkout/compose.override.yaml" <<-'END'
		services:
		  web: {secrets: [key], volumes: ["./static:/static:ro"]}
		  cache: {image: lab/redis, restart: unless-stopped}
		  db: {deploy: {labels: {swarmbox.copy: 5s}}}
		secrets:
		  key: {file: key}
	END
	cat >"$checkout/staging.yaml" <<-'END'
		services:
		  proxy: {ports: !reset []}
		  web: {deploy: {replicas: 1, labels: {swarmbox.http.host: staging.test}}}
	END
}

# Places an order. Like a real application, it stores the upload before the row that refers to it.
order() {
	is stored shop_route 1 "put?uploads/$1.jpg" --data-binary "$MARK-upload-$1" &&
		is stored shop_route 1 "put?media/$1.jpg" --data-binary "$MARK-upload-$1" &&
		is stored shop_route 1 "order?$1" && echo "$1" >>taken
}
order_until_stopped() {
	local number=1
	until [ -e stop ]; do
		order $((++number)) || return
	done
}
has_taken() { [ "$(wc -l <taken)" -ge "$1" ]; }

# each_order_has_its_uploads I PROJECT LEAST: succeeds if the database has at least LEAST orders,
# and the uploaded files of each order exist.
each_order_has_its_uploads() {
	local orders
	orders=$(sql "$1" "$2" 'select id from orders order by id') || return
	[ "$(wc -l <<<"$orders")" -ge "$3" ] || { echo "only these orders: $orders"; return 1; }
	# shellcheck disable=SC2086 # numbers
	inside "$1" "$2" web sh -ec 'for n; do for f in /data/uploads/$n.jpg /data/media/$n.jpg; do
		[ "$(cat $f)" = "$0-upload-$n" ] || { echo "$f is wrong"; exit 1; }; done; done' "$MARK" $orders
}

clone() { (set -o pipefail && sb 1 compose -p shop save | sb 1 compose -p staging load --yes); }

# found_on I: the files on that host's disk that have the shop's content.
found_on() { find "$("$LAB" dir "$1")" -type f ! -path '*/rootfs/*' ! -path '*/merged/*' -exec grep -lsF "$MARK" {} +; }
kinds_on() { found_on "$1" | xargs -rd'\n' grep -ohaE "$MARK-[a-z]+" | sed "s/$MARK-//" | sort -u | xargs; }
# left_on I: prints what remains of the shop on host I, including objects that found_on cannot
# search. restic's cache is encrypted, and may stay.
left_on() {
	found_on "$1"
	x "$1" find /var/lib/swarmbox-projects /var/lib/swarmbox/copies -mindepth 1 -maxdepth 3 ! -name '.*' \
		! -path '*/copies/restic.*' 2>/dev/null
	d "$1" volume ls -q && d "$1" image ls --format '{{.Repository}}' | sed -n '/-web/p'
}

must "a swarm of two" eval 'sb 1 init --advertise-addr "$(address 1)" && join 2 --token "$(token 1 worker)" "$(address 1)"'
must "a second swarm" sb 3 init --advertise-addr "$(address 3)"
must "a checkout" eval 'shop_install 1 && add_to_shop'
must "the shop runs" eval 'shop_up 1 --folders=swarm && shop_await 1'
must "  with a first order" order 1
must "  a row" sql 1 shop "create table notes as select text '$MARK-row' as note; checkpoint"
must "  and a key in Redis" is OK redis 1 shop set cart "$MARK-cart"

order_until_stopped >orders.log 2>&1 &
customer=$!
must "it takes orders" eventually 30 has_taken 4
before=$(wc -l <taken)
must "  and is saved meanwhile" sb 1 compose -p shop save --with-secrets -o "$LAB_TMP/shop.tar"
check "  which has not stopped the orders" has_taken $((before + 1))
touch stop
wait $customer
check "  no order has failed" is '' cat orders.log

must "the second swarm loads it" sb 3 compose -p shop load -i "$LAB_TMP/shop.tar"
must "  and answers" shop_await 3
check "  with the built image" is "$MARK-image" shop_answers 3 version
check "  each order has its uploads" each_order_has_its_uploads 3 shop "$before"
check "  Redis has its key" is "$MARK-cart" redis 3 shop get cart
check "  web has its secret" is "$MARK-secret" inside 3 shop web cat /run/secrets/key

must "a bucket" s3_start 0
must "  for the second swarm" sb 3 offsite enable -q --schedule @yearly --image "$SHOP_RESTIC" \
	--credentials "$CREDENTIALS" "$DESTINATION"
must "  a later row" sql 3 shop 'insert into orders values (-1)'
must "  and a backup of the project" sb 3 compose -p shop backup
must "  which is destroyed" sb 3 compose -p shop destroy --yes
must "  and restored" sb 3 compose -p shop restore --yes
check "  with that row" eventually 30 is -1 sql 3 shop 'select min(id) from orders'
check "  and its image" eventually 30 is "$MARK-image" shop_answers 3 version

must "staging runs" shop_compose 1 -p staging -f compose.yaml -f compose.override.yaml -f staging.yaml \
	up -d --wait --folders=swarm
for round in first second; do
	must "the $round clone" clone
	check "  has all orders with their uploads" each_order_has_its_uploads 1 staging "$(wc -l <taken)"
	check "  and Redis' key" is "$MARK-cart" redis 1 staging get cart
	check "  staging changes" eval 'sql 1 staging "delete from orders" && redis 1 staging del cart'
	check "  and the shop takes one more order" order "1000${#round}"
done
check "the shop has all its orders" is "$(wc -l <taken)" sql 1 shop 'select count(*) from orders'

must "the shop moves, and leaves old data" shop_compose 1 move h2
must "  and gets a release" eval 'shop_edit "$checkout" "$MARK-image 2" && shop_up 1 --build'
rm -r "$checkout"
check "a search finds the content on h2" has 'cart image release row .*upload' kinds_on 2
must "staging is destroyed" sb 1 compose -p staging destroy --yes
check "  the shop is as it was" each_order_has_its_uploads 1 shop "$(wc -l <taken)"
"$LAB" crash 2
must "the shop's host is down" eventually 30 has 'h2 +Down' sb 1 node ls
must "the shop is destroyed" sb 1 compose -p shop destroy --yes
must "  on the second swarm, too" sb 3 compose -p shop destroy --yes --backups
check "  which has nothing left" is '' left_on 3
check "the builder's cache is emptied" d 1 builder prune -af
check "  h1 has nothing left" eventually 10 is '' left_on 1
must "h2 returns" eval '"$LAB" boot 2 && start 2'
check "  and deletes its part" eventually 120 is '' left_on 2
check "all is well" eventually 30 has 'All is well: 2 nodes, 0 services' sb 1 health
lab_end
