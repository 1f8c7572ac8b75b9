#!/bin/bash
# The main path with a realistic project (shop/shop.sh), from the first `up` to a recovery on a blank host.
# The shop's own data judges each step.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/shop/shop.sh
. "$LAB_TREE/tests/lab/shop/shop.sh"
shop_begin 3
checkout=$(shop_folder 1)

must() {
	check "$@" && return
	{ sb 1 health; sb 1 stack ps --no-trunc shop; sb 1 volume ls; shop_compose 1 logs --tail 10; } 2>&1 |
		sed 's/^/      /'
	lab_end
}
containers() { d 1 ps -q --filter "label=com.docker.compose.$1" | sort | grep .; }
replicas_on() { running "$1" --filter "label=com.docker.compose.service=$2"; }
layers() { d 1 image inspect -f '{{range .RootFS.Layers}}{{println .}}{{end}}' shop-web | grep .; }
compare_layers() { layers | paste - "$LAB_TMP/layers" | awk '{ print $1 == $2 ? "same" : "new" }' | xargs; }
image_of() { sb 1 service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}' "shop_$1"; }
index_of() {
	shop_curl -o /dev/null -w '%header{docker-content-digest}' -H 'Accept: application/vnd.oci.image.index.v1+json' \
		"http://$SHOP_REGISTRY/v2/$1/manifests/1"
}

# judge I VERSION: checks the version and the data that clients of host I receive.
judge() {
	must "  the shop answers at h$1" shop_await "$1"
	check "  with version $2" is "$2" shop_answers "$1" version
	check "  the rows of both databases" shop_has_rows "$1"
	check "  the uploads in the folder" shop_has_files "$1" media
	check "  and those in the volume" shop_has_files "$1" uploads
}

must "a swarm of one" sb 1 init --advertise-addr "$(address 1)"
must "a checkout" shop_install 1
must "the first up" shop_up 1
must "  and a sale" eval 'shop_await 1 && shop_sell 1'
judge 1 1
check "  a pulled image is pinned to its index" is "$SHOP_REGISTRY/postgres:1@$(index_of postgres)" image_of db

all=$(containers project=shop) database=$(containers service=db)
layers >"$LAB_TMP/layers"
must "an unchanged up --build" shop_up 1 --build
check "  keeps all containers" is "$all" containers project=shop

for i in 2 3; do must "manager $i" join $i --token "$(token 1 manager)" "$(address 1)"; done
judge 2 1

shop_edit "$checkout" 2
sed -i 's/proxy 1/proxy 2/' "$checkout/proxy/nginx.conf"
must "a release" shop_up 1 --build
check "  changes one of three layers" is 'same same new' compare_layers
judge 3 2
check "  the proxy has its new file" is 'proxy 2' shop_proxy 3 answer
must "  a sale" shop_sell 3

must "a rollback" shop_compose 1 rollback
judge 1 1
check "  the proxy has its former file" is 'proxy 1' shop_proxy 1 answer
check "  the database has run all the time" is "$database" containers service=db

must "a bucket" s3_start 0
must "backups are on" offsite_enable --schedule @yearly --image "$SHOP_RESTIC"
grep -o 'SWMKEY-[^ ]*' "$LAB_TMP/out" >"$LAB_TMP/recovery.key"
must "  the first run ends" eventually 120 offsite_is_idle
cp -r "$SHOP_SALES" "$LAB_TMP/saved"
must "verify" sb 1 offsite verify --format '{{.Service}} {{.Outcome}}'
check "  has started both services with data" is 2 echo "$(grep -cE '^shop_(db|web) passed$' "$LAB_TMP/out")"
check "  health is calm" eventually 30 sb 1 health
must "a sale after the backup" shop_sell 1

must "the database moves" sb 1 volume move shop_rows h2
check "  and runs there" eventually 30 is 1 replicas_on 2 db
judge 2 1
must "the uploads move" sb 1 volume move /srv/shop/media h3
check "  with both replicas and their image" eventually 30 is 2 replicas_on 3 web
judge 3 1

for i in 2 3; do "$LAB" crash $i; done
must "a blank host" eval 'host_clean 1 && shop_mount 1'
must "  recovers the swarm" sb 1 offsite recover -y --credentials "$CREDENTIALS" --key-file "$LAB_TMP/recovery.key" \
	--image "$SHOP_RESTIC" --nodes 1 --advertise-addr "$(address 1)" "$DESTINATION"
SHOP_SALES=$LAB_TMP/saved
judge 1 1
check "  and sells again" eval 'shop_sell 1 && shop_has_rows 1 && shop_has_files 1 media'
lab_end
