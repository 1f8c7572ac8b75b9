# shellcheck shell=bash disable=SC2034 # the tests read these variables
# lego's images, Pebble and Knot, for the tests of DNS-01. Sourced after lib.sh. lego gets Knot as its only
# resolver, and the lab's wire has no way out.
#
# LEGO names a binary of lego 5. Without it, the pinned lego runs; while Debian has only lego 4, that
# runs behind lego_5_by_4.sh, which proves nothing about lego 5 itself.
LEGO_IMAGE=$(sed -n 's/^#define LEGO_IMAGE "\(.*\)"/\1/p' "$LAB_TREE/applets/lib/routes/subjects.h")

is_lego_5() { "$1" --help | grep -q -e --log.format; }

# dns01_begin HOSTS: starts a lab with that many hosts, and enters $LAB_TMP.
dns01_begin() {
	local program
	[ -n "${LEGO:-}" ] || pinned_find LEGO lego
	for program in "$LEGO" pebble knotd; do
		command -v "$program" >/dev/null || { unavailable "DNS-01" "$program is missing"; lab_end; }
	done
	LEGO=$(realpath "$(command -v "$LEGO")")
	lab_begin "$1"
	cd "$LAB_TMP" || exit 1
	ip=$("$LAB" ip 1) right=$(openssl rand -base64 32) binding=$(printf '%043d' 0)
	certificate pebble "IP:$ip"
	echo "id:$binding" >account
}

# pack_lego BINARY: fills the folder `image`. Like the maker's image, it has busybox and /lego.
pack_lego() {
	local file
	rm -rf image && mkdir -p image/{bin,tmp} && cp "$1" image/lego && cp /bin/busybox image/bin || return
	for file in sh cat sleep mkdir; do ln -s busybox "image/bin/$file"; done
	for file in $(ldd image/lego 2>/dev/null | grep -o '/[^ ]*'); do cp --parents "$file" image; done
}
# import_lego I NAME: imports the folder `image` on host I as the image NAME.
import_lego() { tar -C image -c . | image_import "$1" -c 'ENTRYPOINT ["/lego"]' - "$2"; }
# load_lego I...: gives these hosts lego under the image name that swarmbox uses by default.
load_lego() {
	local i
	pack_lego "$LEGO" || return
	is_lego_5 "$LEGO" || { mv image/lego image/lego4 && install "$LAB_TREE/tests/lab/balancer/lego_5_by_4.sh" image/lego; }
	for i; do import_lego "$i" "$LEGO_IMAGE" || return; done
}

# start_servers SECONDS: starts the DNS server and Pebble, whose certificates are valid for SECONDS.
start_servers() {
	printf '%s\n' '@ 1 SOA ns admin 1 60 60 60 1' '@ 1 NS ns' "ns 1 A $ip" '*.dyn 1 CNAME me.dyndns.example.' >test.zone
	cat >knot.conf <<-END
		server:
		  listen: $ip@53
		  rundir: $LAB_TMP
		database:
		  storage: $LAB_TMP
		key:
		  - id: updater
		    algorithm: hmac-sha256
		    secret: $right
		acl:
		  - id: update
		    key: updater
		    action: update
		zone:
		  - domain: test
		    storage: $LAB_TMP
		    acl: update
	END
	echo '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "httpPort": 80,
		"certificate": "pebble", "privateKey": "pebble", "certificateValidityPeriod": '"$1"',
		"externalAccountBindingRequired": true, "externalAccountMACKeys": {"id": "'"$binding"'"}}}' >json
	x 1 sh -c "cd $LAB_TMP; exec >servers.log 2>&1; knotd -c knot.conf &
		PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 pebble -config json -dnsserver $ip:53 &"
	eventually 30 x 1 curl -sk -o "$LAB_TMP/root" https://127.0.0.1:15000/roots/0 &&
		eventually 10 has 'server started' cat servers.log
}
# provider create|rotate TOKEN LINE...: creates or rotates the secret with the DNS provider's
# settings. Each LINE is a further variable.
provider() {
	printf '%s\n' "RFC2136_NAMESERVER=$ip:53" RFC2136_TSIG_KEY=updater RFC2136_TSIG_ALGORITHM=hmac-sha256. \
		"RFC2136_TSIG_SECRET=$2" RFC2136_POLLING_INTERVAL=1 "LEGO_OPTIONS=--dns.resolvers $ip" "${@:3}" >variables
	sb 1 secret "$1" knot "$LAB_TMP/variables"
}
certificate() {
	openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj "/CN=$1" \
		-addext "subjectAltName=$2" -keyout - 2>/dev/null >"$1"
}
# router NAME HOST OPTION...: creates a service whose Traefik labels define a router for HOST with
# these options.
router() {
	local options=("rule=Host(\`$2\`)" "${@:3}")
	sb 1 service create -d --name "$1" --replicas 0 --no-resolve-image --label traefik.enable=true \
		"${options[@]/#/--label=traefik.http.routers.$1.}" lab/box
}
health() { sb "${AT:-1}" health --routes || true; }
# serial HOST [AUTHORITY]: prints the serial number of lb's certificate for HOST. Fails if the
# certificate is not valid.
serial() (
	set -o pipefail
	x 0 openssl s_client -connect "$("$LAB" ip "${AT:-1}"):${PORT:-443}" -servername "$1" -verify_hostname "$1" \
		-verify_return_error -CAfile "$LAB_TMP/${2:-root}" </dev/null 2>/dev/null | openssl x509 -noout -serial
)
lego_containers() { d 1 ps -aq --filter label=swarmbox.job; }

