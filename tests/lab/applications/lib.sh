# shellcheck shell=bash
# Real applications for lab tests. Sourced after ../lib.sh.
#
#	blog	WordPress and MariaDB, behind lb with HTTPS
#	broker	one RabbitMQ without a host name of its own
#	queue	a cluster of three RabbitMQ nodes
#	shop	a built application: a migration, two web servers, a worker and MariaDB
#
# Each has a folder here, which the test copies and may then change, and these functions:
#
#	NAME ARG...	`swarmbox compose` in that copy, on host $MANAGER
#	NAME_prepare	does what its user does before the first `up`
#	NAME_is_ready	it answers
#	NAME_fill	stores data through the application
#	NAME_has_data	the application returns that data, to a client of host $ENTRY
APPLICATIONS=$LAB_TREE/tests/lab/applications
IMAGES=(php wordpress mariadb rabbitmq) # folders of images/, each after its base
MANAGER=1 ENTRY=2
apps=() # the test names its applications
START_S=300 # for an application to start, while all hosts share two cores

# ---- images ----

# applications_images I...: gives these hosts the images lab/NAME. The first host builds them, unless
# the build's folder "applications" has them from the same recipes.
applications_images() {
	local cache=${BUILD:-$LAB_TREE/build}/applications hash tar name host
	hash=$(cd "$APPLICATIONS/images" && find . -type f -exec sha256sum {} + | LC_ALL=C sort | sha256sum)
	tar=$cache/images-${hash:0:16}.tar
	if [ ! -e "$tar" ]; then
		mkdir -p "$cache"
		for name in "${IMAGES[@]}"; do build_image "$1" "$name" "$cache" || return; done
		d "$1" save "${IMAGES[@]/#/lab/}" >"$tar.$$" && mv "$tar.$$" "$tar" || return
	fi
	for host; do d "$host" load -q -i "$tar" || return; done
}

# build_image I NAME CACHE: builds an image on host I. If its folder has a file "packages", the
# context also receives system.tar, a Debian with those packages.
build_image() {
	local context=$LAB_TMP/image system
	cp -r "$APPLICATIONS/images/$2" "$context" && chmod -R a+rX "$context" || return
	if [ -e "$context/packages" ]; then
		system=$("$APPLICATIONS/images/system" "$context/packages" "$3") &&
			cp "$system" "$context/system.tar" || return
	fi
	DOCKER_BUILDKIT=0 d "$1" build -t "lab/$2" "$context" && rm -r "$context"
}

# ---- all applications ----

copy_project() { cp -r "$APPLICATIONS/$1" "$LAB_TMP" && chmod -R a+rX "$LAB_TMP/$1"; }
new_password() { openssl rand -hex 12; }
request() { x 0 curl -sS --fail-with-body -m $((30 + PATIENCE_S)) "$@"; }

in_project() {
	(cd "$LAB_TMP/$1" && x "$MANAGER" timeout $((START_S + PATIENCE_S)) "$SWARMBOX" compose "${@:2}")
}

# must NAME CMD...: a check that ends the test if it fails, because the later checks would only time
# out.
must() {
	local app
	check "$@" && return
	{
		sb "$MANAGER" health
		for app in "${apps[@]}"; do sb "$MANAGER" stack ps --no-trunc "$app" && "$app" logs --tail 15; done
	} 2>&1 | sed 's/^/      /'
	lab_end
}

# Waits until the command succeeds. Polls only once a second, to leave the processors to the
# applications.
awaits() { eventually "$START_S" or_pause "$@"; }
or_pause() { "$@" || ! sleep 1; }

all_is_kept() {
	local app
	for app in "${apps[@]}"; do must "  $app has its data" awaits "${app}_has_data"; done
	must "  all is well" eventually 30 has '^All is well' sb "$MANAGER" health
}

# ---- blog ----

blog() { in_project blog "$@"; }

# blog_request PATH OPTION...: requests PATH from the blog over HTTPS, with these curl options.
blog_request() {
	request --cacert "$LAB_TMP/blog/chain.pem" --resolve "blog.test:443:$("$LAB" ip "$ENTRY")" \
		"https://blog.test$1" "${@:2}"
}

blog_prepare() (
	copy_project blog && cd "$LAB_TMP/blog" || exit
	printf 'DB_PASSWORD=%s\nDB_ROOT_PASSWORD=%s\n' "$(new_password)" "$(new_password)" >.env
	openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=blog.test \
		-addext subjectAltName=DNS:blog.test -keyout key.pem -out chain.pem &&
		cat chain.pem key.pem | sb "$MANAGER" secret create blog_certificate -
)

blog_is_ready() { blog_request /; }

blog_fill() {
	local password nonce author=(-b "$LAB_TMP/cookies" -c "$LAB_TMP/cookies")
	password=$(new_password)
	openssl rand -base64 600000 >"$LAB_TMP/upload.txt"
	has 'Success!' blog_request '/wp-admin/install.php?step=2' -d weblog_title=Lab -d user_name=author \
		-d "admin_password=$password&admin_password2=$password&admin_email=author@blog.test" &&
		blog_request /wp-login.php "${author[@]}" -d "log=author&pwd=$password" &&
		nonce=$(blog_request '/wp-admin/admin-ajax.php?action=rest-nonce' "${author[@]}") || return
	author+=(-H "X-WP-Nonce: $nonce")
	blog_request '/?rest_route=/wp/v2/posts' "${author[@]}" \
		-d 'status=publish&title=Harvest&content=The+plums+are+ripe' &&
		blog_request '/?rest_route=/wp/v2/media' "${author[@]}" -F "file=@$LAB_TMP/upload.txt"
}

# Succeeds if the blog still has its post and its upload. The database stores the post and the
# upload's address, and WordPress's volume stores the uploaded file.
blog_has_data() {
	local path
	has 'The plums are ripe' blog_request '/?name=harvest' -i || return
	path=$(blog_request '/?rest_route=/wp/v2/media' | grep -oP '"source_url":"https:[\\/]+blog.test\K[^"]+')
	blog_request "${path//\\/}" | cmp - "$LAB_TMP/upload.txt"
}

# ---- queue ----

queue() { in_project queue "$@"; }

# queue_request NODE PATH OPTION...: the management API of rabbit1, 2 or 3; 4 is the broker.
queue_request() {
	request -u "clerk:$queue_password" -H 'Content-Type: application/json' \
		"http://$("$LAB" ip "$ENTRY"):1567$1/api/$2" "${@:3}"
}

queue_prepare() { rabbit_prepare queue; }

rabbit_prepare() {
	queue_password=${queue_password:-$(new_password)}
	copy_project "$1" && cat >"$LAB_TMP/$1/rabbitmq.env" <<-END
		RABBITMQ_DEFAULT_USER=clerk
		RABBITMQ_DEFAULT_PASS=$queue_password
		RABBITMQ_ERLANG_COOKIE=$(new_password)
	END
}

# Succeeds if each RabbitMQ node reports all three as running.
queue_is_ready() {
	local node
	for node in 1 2 3; do
		has '("running":true.*){3}' queue_request $node 'nodes?columns=name,running' || return
	done
}

queue_fill() { rabbit_fill 1; }

rabbit_fill() {
	queue_request "$1" queues/%2F/orders -X PUT -d '{"durable": true,
		"arguments": {"x-queue-type": "quorum", "x-delivery-limit": -1}}' &&
		is '{"routed":true}' queue_request "$1" exchanges/%2F/amq.default/publish -d '{"routing_key": "orders",
			"properties": {"delivery_mode": 2}, "payload": "ten crates", "payload_encoding": "string"}'
}

# rabbit_has_data NODE: succeeds if that RabbitMQ node delivers the test message, which then returns
# to the queue.
rabbit_has_data() {
	has '"payload":"ten crates"' queue_request "$1" queues/%2F/orders/get \
		-d '{"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"}'
}

queue_has_data() {
	local node
	queue_is_ready || return
	for node in 1 2 3; do rabbit_has_data $node || return; done
}

# ---- broker ----

broker() { in_project broker "$@"; }
broker_prepare() { rabbit_prepare broker; }
broker_is_ready() { has '"running":true' queue_request 4 'nodes?columns=name,running'; }
broker_fill() { rabbit_fill 4; }
broker_has_data() { rabbit_has_data 4; }

# ---- shop ----

# The page that the web servers should serve. It shows their release and, for each order, the item,
# the release of the worker that shipped it, and the columns of later migrations. A test that
# changes any of these updates the variable.
SHOP_PAGE='release 1: apples 1'

shop() { in_project shop "$@"; }
shop_request() { request "http://$("$LAB" ip "$ENTRY"):8080/" "$@"; }
shop_order() { shop_request -d "item=$1"; }

shop_sql() {
	shop exec -T db sh -c 'MYSQL_PWD=$(cat /run/secrets/db_root_password) mariadb --skip-ssl -N shop' <<<"$1"
}

shop_prepare() {
	copy_project shop && new_password >"$LAB_TMP/shop/db_password.txt" &&
		new_password >"$LAB_TMP/shop/db_root_password.txt"
}

shop_is_ready() { shop_request; }
shop_fill() { shop_order apples; }

shop_has_data() {
	local replica
	is "$SHOP_PAGE" shop_request || return
	for replica in 1 2; do
		is "$SHOP_PAGE" shop exec -T --index $replica web php -r 'readfile("http://127.0.0.1/");' || return
	done
}

# shop_write_release NUMBER STATEMENT...: changes the sources, and adds a migration.
shop_write_release() {
	echo "$1" >"$LAB_TMP/shop/app/release"
	printf '%s\n' "${@:2}" | install -m 644 /dev/stdin "$LAB_TMP/shop/app/migrations/$1.sql"
}

# Changes the password in the database and in the secret's file.
shop_change_password() {
	new_password >"$LAB_TMP/shop/db_password.txt" &&
		shop_sql "ALTER USER shop IDENTIFIED BY '$(<"$LAB_TMP/shop/db_password.txt")'"
}

# Prints the release of each successful run of the migration.
shop_runs() { shop_sql 'SELECT GROUP_CONCAT(version ORDER BY id) FROM runs'; }
