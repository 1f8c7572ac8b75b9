# shellcheck shell=bash disable=SC2034 # the tests read these variables
# The shop: a realistic project for labs and benchmarks. Sourced after lib.sh. ./project has its files:
#
#	web	built in three layers: base, dependencies and code. Two replicas at the route shop.test, with
#		uploads in the volume `uploads` and in ./media. web/app/cgi-bin/shop lists its actions.
#	proxy	nginx before web, at port 8088, with proxy/nginx.conf
#	db	PostgreSQL, like the official image. Init scripts add the database `ledger` and the role `clerk`.
#
#	shop_begin 1                            # instead of lab_begin
#	check "a swarm" sb 1 init
#	check "a checkout" shop_install 1
#	check "it runs" shop_up 1
#	check "a sale" eval 'shop_await 1 && shop_sell 1'
#	check "its rows" shop_has_rows 1
#
# With SHOP_MB=300, web's image has that many MB of real files, half in the base and half in the dependencies.
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
# shellcheck source=tests/lab/shop/images.sh
. "$LAB_TREE/tests/lab/shop/images.sh"
export SHOP_REGISTRY=${LAB_NET:-10.77.0}.1:5000 SHOP_IMAGES=''
SHOP_MB=${SHOP_MB:-0}
SHOP_RESTIC=$SHOP_REGISTRY/restic:1     # for the option --image of `offsite`
SHOP_SALES=''                           # a folder with what the shop has acknowledged

# ---- hosts and images ----

# shop_begin N [DOCKERD ARG...]: N hosts, and a registry on the wire with edition 1 of each image. Ends the
# test if that fails.
shop_begin() {
	local program
	for program in "$PG_BIN/postgres" $SHOP_NGINX docker-registry; do
		command -v "$program" >/dev/null || { unavailable "the shop" "no ${program##*/}"; lab_end; }
	done
	[[ $SHOP_MB =~ ^(0|[1-9][0-9]*)$ ]] || { echo "SHOP_MB=$SHOP_MB: not a whole number" >&2; exit 1; }
	restic_find
	lab_begin 0
	SHOP_SALES=$LAB_TMP/sales
	mkdir -p "$SHOP_SALES"/{uploads,media} && : >"$SHOP_SALES/numbers"
	check "the shop's images" shop_make_images || lab_end
	lab_new "$@" --insecure-registry "$SHOP_REGISTRY" || exit 1
	check "a registry" shop_start_registry || lab_end
	check "  has them" shop_publish {base,nginx,postgres,restic}:1 || lab_end
}

shop_start_registry() {
	local CREDENTIALS DESTINATION_PID       # it is no destination of backups
	cat >"$LAB_TMP/registry.yml" <<-END
		version: 0.1
		storage: {filesystem: {rootdirectory: '$LAB_TMP/registry'}}
		http: {addr: '$SHOP_REGISTRY'}
	END
	destination_serve registry 0 "${SHOP_REGISTRY##*:}" docker-registry serve "$LAB_TMP/registry.yml"
}

# shop_publish NAME:EDITION...: the registry gets further editions of these images.
shop_publish() { x 0 python3 -BS "$LAB_TREE/tests/lab/shop/publish.py" "$@"; }

shop_is_on_podman() { grep -qs ^podman "${LAB_ENGINE:-}/version"; }

# ---- the operator ----

# shop_checkout FOLDER: the project's files, with its .env and dependencies.
shop_checkout() {
	mkdir -p "$1" && cp -r "$LAB_TREE/tests/lab/shop/project/." "$1" && cp -a "$SHOP_IMAGES/vendor" "$1/web" &&
		chmod -R a+rX "$1/db" &&
		printf '%s\n' "REGISTRY=$SHOP_REGISTRY" {SHOP_PASSWORD=shop,CLERK_PASSWORD=clerk}-s3same >"$1/.env"
}

# shop_mount I...: gives these hosts a /srv of their own, so that none sees another's ./media. Repeat it
# after a boot.
shop_mount() {
	local i srv
	for i; do
		srv=$("$LAB" dir "$i")/srv
		mkdir -p "$srv" && x "$i" mount --bind "$srv" /srv || return
	done
}

# shop_folder I: where host I's /srv/shop is, seen from outside.
shop_folder() { echo "$("$LAB" dir "$1")/srv/shop"; }

# shop_install I: each host gets its /srv, and this one a checkout there.
# shellcheck disable=SC2046 # numbers
shop_install() { shop_mount $("$LAB" hosts) && shop_checkout "$(shop_folder "$1")"; }

# shop_compose I ARG...: `swarmbox compose` in that checkout.
shop_compose() { x "$1" sh -c 'cd /srv/shop && exec "$@"' - "$SWARMBOX" compose "${@:2}"; }

# shop_up I [OPTION...]: deploys the shop. On Podman the manager builds, because buildx would need
# BuildKit's image from the internet.
shop_up() {
	! shop_is_on_podman || set -- "$@" --builder manager
	shop_compose "$1" up -d --wait "${@:2}"
}

# shop_edit FOLDER VERSION: changes one line of the code in that checkout.
shop_edit() { echo "$2" >"$1/web/app/version"; }

# ---- the clients, which connect to host I from outside the hosts ----

# shop_route I ACTION [CURL OPTION...] asks web through its route; shop_proxy I PATH [...] asks the proxy.
shop_route() { shop_curl -H 'Host: shop.test' "http://$("$LAB" ip "$1")/cgi-bin/shop/$2" "${@:3}"; }
shop_proxy() { shop_curl "http://$("$LAB" ip "$1"):8088/$2" "${@:3}"; }
shop_curl() { x 0 curl -sS --fail-with-body -m 60 "$@"; }

# shop_answers I ACTION: asks until both replicas have answered, and prints each different answer once.
shop_answers() {
	local -A replicas=() texts=()
	local answer replica
	for _ in {1..40}; do
		answer=$(shop_route "$1" "$2" -w '%header{x-replica}') || { echo "$answer"; return 1; }
		replica=${answer##*$'\n'}
		replicas[$replica]=1 texts[${answer%"$replica"}]=1
		[ ${#replicas[@]} = 2 ] || continue
		[ ${#texts[@]} = 1 ] || echo "the replicas disagree:"
		printf %s "${!texts[@]}"
		return
	done
	echo "only $replica answers"
	return 1
}

# shop_await I: waits until both replicas and the proxy reach the database, whatever it holds.
shop_await() { eventually 30 shop_answers "$1" orders && eventually 30 shop_proxy "$1" cgi-bin/shop/orders; }

# shop_sell I: through the proxy, stores a row in each database and a file in both uploads and
# media. Records them in the folder SHOP_SALES.
shop_sell() {
	local file number=$(($(wc -l <"$SHOP_SALES/numbers") + 1))
	is stored shop_proxy "$1" "cgi-bin/shop/order?$number" && echo $number >>"$SHOP_SALES/numbers" || return
	for file in {uploads,media}/$number.jpg; do
		head -c 50000 /dev/urandom >"$LAB_TMP/upload" &&
			is stored shop_proxy "$1" "cgi-bin/shop/put?$file" --data-binary "@$LAB_TMP/upload" &&
			mv "$LAB_TMP/upload" "$SHOP_SALES/$file" || return
	done
}

# shop_has_rows I: succeeds if each replica finds exactly the rows that shop_sell has recorded, in
# both databases.
shop_has_rows() {
	is "$(<"$SHOP_SALES/numbers")" shop_answers "$1" orders && is "$(<"$SHOP_SALES/numbers")" shop_answers "$1" invoices
}

# shop_has_files I uploads|media: succeeds if each replica finds exactly the files that shop_sell
# has recorded.
shop_has_files() { is "$(cd "$SHOP_SALES" && LC_ALL=C && md5sum "$2"/*)" shop_answers "$1" "sums?$2"; }
