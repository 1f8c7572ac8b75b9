#!/bin/bash
# A shop with PostgreSQL, Redis, uploads and a worker has one copy label, and takes an order each 100 ms.
# It moves without losing an order or a job. Then its home loses power, and all of it serves on the peer.
# SHOP_MB: the size of its uploads (100). tests/bench/reactions holds it to its goals, with 1,000.
# shellcheck disable=SC2317,SC2329,SC2016 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 3
command -v mmdebstrap >/dev/null || { unavailable "real applications" "no mmdebstrap"; lab_end; }
PROJECT=$LAB_TREE/tests/lab/applications/orders
WAIT_MS=20000
manager=1

# Gives all hosts Debian's programs and the project's files, without PostgreSQL's compiler.
make_image() {
	local cache=${BUILD:-$LAB_TREE/build}/applications system host
	mkdir -p "$cache" && system=$("$PROJECT/../images/system" "$PROJECT/packages" "$cache") &&
		tar --delete --wildcards '*/libLLVM*' '*/libz3*' <"$system" >"$LAB_TMP/image.tar" &&
		tar -rf "$LAB_TMP/image.tar" --mode=a+rX -C "$PROJECT/.." orders || return
	image_import 1 -c 'ENV PATH=/usr/sbin:/usr/bin' - lab/orders <"$LAB_TMP/image.tar" &&
		d 1 save lab/orders >"$LAB_TMP/image.tar" || return
	for host in 2 3; do
		d "$host" load -q <"$LAB_TMP/image.tar" || return
	done
	rm "$LAB_TMP/image.tar"
}

c() { x "$manager" timeout $((300 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
in_service() { c exec -T "$1" sh -c "$2" </dev/null; }
now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }
hosts() { sb "$manager" stack ps -f desired-state=running --format '{{.Node}}' shop | sort -u | xargs; }
copies() { sb "$manager" volume ls --format '{{.Copy}}' | cut -d, -f1 | sort -u | xargs; }

# Places an order; at most four run at once. Each success appends "TIME ID" to the file
# `acknowledged`.
order() {
	[ "$(x 0 curl -sf --connect-timeout 1 -m 10 "http://$("$LAB" ip 1):8080/cgi-bin/order?$1")" != ok ] || echo "$(now_ms) $1" >>acknowledged
}
take_orders() {
	local id=0
	until [ -e stop ]; do
		if [ "$(jobs -rp | wc -l)" -lt 4 ]; then
			order $((id + $1)) &
		fi
		((++id))
		lab_pause 0.1
	done
	wait
}
begin_orders() {
	rm -f stop && : >acknowledged
	take_orders "$1" &>/dev/null &
	client=$!
}
end_orders() { touch stop && wait "$client"; }
has_more_than() { [ "$(wc -l <acknowledged)" -gt "$1" ]; }
takes_orders() { eventually 30 has_more_than $(($(wc -l <acknowledged) + 10)); }
outage_ms() { sort -n acknowledged | awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most + 0 }'; }

rows() { in_service web "psql -Atc 'select id from $1'" | sort -u; }
# lacks TABLE: prints the acknowledged orders that the table lacks.
lacks() { local found && found=$(rows "$1") && cut -d' ' -f2 acknowledged | sort -u | comm -23 - <(echo "$found"); }
orders_without_upload() {
	local orders && orders=$(rows orders) && [ -n "$orders" ] &&
		in_service web 'cd /uploads && find . -name "[0-9]*" -size +0 | cut -c3-' | sort | comm -13 - <(echo "$orders")
}

check "an image of Debian's programs" make_image || lab_end
cp "$PROJECT/compose.yaml" "$LAB_TMP" && cd "$LAB_TMP" || exit
check "three managers" eval 'sb 1 init --advertise-addr $(address 1) &&
	join 2 --token $(token 1 manager) $(address 1) && join 3 --token $(token 1 manager) $(address 1)'
check "the shop begins on h2" c up --wait --home h2 || lab_end
check "  as a whole" is h2 hosts
check "  and gets its uploads" in_service web "head -c ${SHOP_MB:-100}M /dev/urandom >/uploads/large"
check "  all volumes have a copy on one peer" eventually 60 has '^h[13]$' copies

begin_orders 0
check "it takes orders" takes_orders
check "  through a restart" eval 'c restart && takes_orders'
end_orders
restart_ms=$(outage_ms)
echo "time  the outage of a restart in ms: $restart_ms"

begin_orders 100000
check "it takes orders again" takes_orders
check "compose move" c move h3
check "  brings all of it" is h3 hosts
check "  and it takes orders there" takes_orders
end_orders
goal "the outage of a move in ms" "$(outage_ms)" $((restart_ms * 3 / 2))
check "  no order is lost" is "" lacks orders
check "  nor a job" eventually 20 is "" lacks invoices
check "  nor an upload" is "" orders_without_upload
check "  all is well" eventually 90 has '^All is well' sb 1 health

check "it has a copy again" eventually 60 has '^h[12]$' copies
peer=$(copies)
begin_orders 200000
check "  while it takes orders" eval 'takes_orders && lab_pause 8; takes_orders'
check "its home loses power" "$LAB" crash 3
lab_pause 3
check "  the shop serves again" eventually 40 has_more_than $(($(wc -l <acknowledged) + 10))
end_orders
goal "the outage of a failover in ms" "$(outage_ms)" $((WAIT_MS + 10000))
check "  all of it on the peer" is "$peer" hosts
check "  with orders of that run" has '^2[0-9]{5}$' rows orders
check "  and each order has its upload" is "" orders_without_upload
lab_end
