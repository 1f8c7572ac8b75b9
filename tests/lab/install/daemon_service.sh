# shellcheck shell=bash
# Sourced after lib.sh by the tests of the daemon's own service. Host 1 has systemd, and so its own files.
# A project keeps a file in ./data, and serves it at a published port and through lb.

run() { x 1 sh -c "$*"; }
put() { x 1 sh -c 'mkdir -p "${0%/*}" && cat >"$0" && chmod +x "$0"' "$2" <"$1"; }
put_binary() { put "$SWARMBOX" "$1"; }
container() { d 1 inspect -f '{{.Id}} {{.State.StartedAt}}' "$(d 1 ps -q --filter name=shop)"; }
get() { x 0 curl -sf -m $((5 + PATIENCE_S)) -H 'Host: shop.test' "http://$("$LAB" ip 1):$1/orders"; }
serves() { is "$1" get 8080 && is "$1" get 80; }

# shop_up WORD...: deploys the project. The words are the command that starts swarmbox.
shop_up() {
	x 1 sh -c 'mkdir -p /srv/shop/data && touch /srv/shop/data/orders && cat >/srv/shop/compose.yml' <<-'END'
		services:
		  web:
		    image: lab/box
		    ports: ["8080:80"]
		    volumes: ["./data:/www"]
		    deploy:
		      labels: {swarmbox.http.host: shop.test, swarmbox.http.port: "80"}
	END
	x 1 env -C /srv/shop "$@" compose up -d
}
# order TEXT: the project's container appends it to its file.
order() { d 1 exec "$(d 1 ps -q --filter name=shop)" sh -c "printf $1 >>/www/orders"; }

# under_requests CMD...: CMD succeeds, no request fails meanwhile and for a second more, and the
# container stays.
under_requests() {
	local before orders status=0 client
	before=$(container) && orders=$(get 8080) || return
	rm -f "$LAB_TMP/stop"
	(until [ -e "$LAB_TMP/stop" ]; do serves "$orders" || exit; done) &
	client=$!
	"$@" && always 1 is "$before" container || status=1
	touch "$LAB_TMP/stop"
	wait $client && return $status
}
