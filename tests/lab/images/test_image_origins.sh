#!/bin/bash
# Whether an image was built or pulled, also without an answer from its registry; a refused login; the
# images of restic and lego in a prune; and images for another processor. It begins with 0.7.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/shop/shop.sh
. "$LAB_TREE/tests/lab/shop/shop.sh"
strict=${LAB_NET:-10.77.0}.11:5000 base=$SHOP_REGISTRY/base
shop_begin 1 --insecure-registry "$strict"
check "0.7 builds" "$LAB_TREE/tests/lab/previous" "$RELEASE_0_7" || lab_end
RELEASED=$(readlink -f "${BUILD:-$LAB_TREE/build}/$RELEASE_0_7/build/swarmbox")
export DOCKER_BUILDKIT=0

# project NAME IMAGE: writes a project whose one service runs IMAGE, and enters its folder.
project() {
	mkdir -p "$LAB_TMP/$1" && cd "$LAB_TMP/$1" && echo "services:
  app: {image: '$2', command: sleep 1000, stop_signal: SIGKILL, restart: always, network_mode: none}" >compose.yaml
}
c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
outage() { x 1 iptables "$1" OUTPUT -p tcp --dport 5000 -j REJECT --reject-with tcp-reset; }
spec() { sb 1 service inspect --format "{{json .Spec.TaskTemplate.$2}}" "$1"; }
is_built() { has '"swarmbox.image"' spec "$1" ContainerSpec.Labels; }
is_pinned() {
	is "\"${3:-$base}:$2@$(shop_curl -o /dev/null -w '%header{docker-content-digest}' \
		-H 'Accept: application/vnd.oci.image.index.v1+json' "http://$SHOP_REGISTRY/v2/base/manifests/$2")\"" \
		spec "$1" ContainerSpec.Image && not is_built "$1"
}
has_platforms() { has 'arm64.*amd64|amd64.*arm64' spec "$1" Placement.Platforms; }
containers() { d 1 ps -q --filter "label=com.docker.compose.project=${PWD##*/}" | sort | grep .; }
prune_engine() { d 1 container prune -f && d 1 image prune -af && "$LAB" image; }

check "more editions" shop_publish base:{2..7}
check "the engine has some" eval "d 1 pull -q $base:1 && d 1 pull -q $base:2 && d 1 pull -q $base:3"
check "the registry is down" outage -I
SWARMBOX=$RELEASED check "a swarm of 0.7" sb 1 init
project lost "$base:3"
SWARMBOX=$RELEASED check "  with a stopped project" eval 'c up -d && c stop'
project old "$base:1"
echo "  next: {extends: app, depends_on: {app: {condition: service_started, restart: true}}}" >>compose.yaml
SWARMBOX=$RELEASED check "  and a running one" c up -d --wait
check "  whose image counts as built" is_built old_app
before=$(containers)
check "the upgrade" eval 'sb_kill 1 TERM && start 1'
check "  raises the level" eventually 90 has "\"SwarmboxLevel\":$NEW_LEVEL" \
	x 1 curl -s --unix-socket /run/swarmbox/docker.sock http://swarm/swarm

project own "$SHOP_REGISTRY/own"
check "a build with a registry's name" eval "printf 'FROM lab/box\nENV A=1\n' | d 1 build -qt $SHOP_REGISTRY/own -"
check "  runs during the outage" c up -d --wait
check "  as built" is_built own_app
project new "$base:2"
check "an image that was pulled by hand is in doubt, as a warning says" \
	has "^warning: nodes get $base:2 from this manager" c up -d --wait
check "  and is held for a rollback" has '^swarmbox.invalid/image:pushed-' d 1 image inspect -f '{{join .RepoTags "\n"}}' "$base:2"
same=$(containers)
check "  until the registry is back" eval 'outage -D && c up -d --wait'
check "  which keeps its container" is "$same" containers
check "  and gives it its digest" is_pinned new_app 2
check "  for all platforms" has_platforms new_app
cd ../own && check "the build stays built when the registry answers" eval 'c up -d && is_built own_app && c down'

cd ../old || exit 1
check "the next up of the old project" c up -d --wait
check "  has its digest" is_pinned old_app 1
check "  for all platforms" has_platforms old_app
check "  and keeps its containers" always 2 is "$before" containers
check "a further up changes nothing" not has Updating c up -d --wait --pull always
check "  and keeps them, too" is "$before" containers
check "the project stops, and the engine is pruned" eval 'c stop && prune_engine'
check "  up brings it back" c up -d --wait
check "another image replaces the container" sb 1 service update -q --update-monitor 1s --image "$base:4" old_app
check "  and runs" is 4 c exec -T app sh -c 'echo $EDITION'
cd ../lost && check "up pulls what 0.7 has lost in a prune" c up -d --wait
check "  by its digest" is_pinned lost_app 3
check "these projects end" sb 1 stack rm old lost new

# ---- a refused login ----

check "a registry" destination_serve strict 1 5000 python3 "$LAB_TREE/tests/lab/images/strict_registry.py" \
	"$strict" "$SHOP_REGISTRY"
mkdir "$LAB_TMP/login"
echo "{\"auths\": {\"$strict\": {\"auth\": \"$(printf me:expired | base64)\"}}}" >"$LAB_TMP/login/config.json"
expired() { DOCKER_CONFIG=$LAB_TMP/login "$@"; }
check "  refuses a login for a public image" has 'denied|403' expired x 1 docker pull "$strict/base:5"
check "a node pulls without it" expired sb 1 service create -q --name public --with-registry-auth \
	--update-monitor 1s --stop-signal KILL "$strict/base:5" sleep 1000
shop_is_on_podman || check "  and the service has its digest" is_pinned public 5 "$strict/base"
project public "$strict/base:6"
check "so does up" expired c up -d --wait
check "  on the manager" d 1 image inspect "$strict/base:6"
check "  by its digest" is_pinned public_app 6 "$strict/base"

# ---- another processor ----

own=$(dpkg --print-architecture)
if [ "$own" = arm64 ]; then foreign=amd64 narrow=arm machine=3e; else foreign=arm64 narrow=386 machine=b7; fi
# publish_for PROCESSOR: pushes one OCI manifest that declares this processor, although its programs
# run here. The tag PROCESSOR-index is an index that lists the manifest for the host's processor.
publish_for() {
	x 0 env "PYTHONPATH=$LAB_TREE/tests/lab/shop" python3 -Bc 'from publish import *
folder, repository = Path(os.environ["SHOP_IMAGES"], "base"), sys.argv[1]
one = push_platform(repository, sys.argv[2], {"Env": ["EDITION=" + sys.argv[2]]}, (folder / "layer.tar.gz").read_bytes(),
                    "sha256:" + (folder / "diff_id").read_text().strip())
text = urlopen(Request(repository + "/manifests/" + one["digest"], headers={"Accept": one["mediaType"]})).read()
send("PUT", repository + "/manifests/" + sys.argv[2], text, one["mediaType"])
one["platform"]["architecture"] = sys.argv[3]
index = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": [one]}
send("PUT", f"{repository}/manifests/{sys.argv[2]}-index", json.dumps(index).encode(), index["mediaType"])
' "http://$SHOP_REGISTRY/v2/base" "$1" "$own"
}
# emulate enabled|disabled: the host's binfmt_misc seems to have an emulator.
emulate() {
	x 1 sh -c "cd /proc/sys/fs && mount -t tmpfs binfmt binfmt_misc && echo enabled >binfmt_misc/status &&
		printf '%s\n' $1 'interpreter /usr/bin/qemu' 'flags: F' 'offset 0' \
			'magic 7f454c460201010000000000000000000200${machine}00' >binfmt_misc/qemu"
}
is_refused() {
	exits 1 "$@" >"$LAB_TMP/said" 2>&1 && has "the image is for $foreign, which this node cannot run" cat "$LAB_TMP/said" &&
		return
	cat "$LAB_TMP/said"
	return 1
}
check "images for other processors" eval "publish_for $foreign && publish_for $narrow"
project site "$base:7"
check "a site" c up -d --wait
before=$(containers)
check "set-image with a foreign one fails" is_refused sb 1 stack set-image site "$base:$foreign"
check "  and the old task runs on" is "$before" containers
project site "$base:$foreign"
check "so does up, beside a disabled emulator" eval 'emulate disabled && is_refused c up -d'
check "  and the old task runs on" is "$before" containers
project site "$base:$narrow"
check "32 bits run on 64" c up -d --wait
check "  in a new task" is $narrow c exec -T app sh -c 'echo $EDITION'
project site "$base:$foreign"
check "with an emulator, the foreign one runs" eval 'emulate enabled && c up -d --wait'
check "  in a new task" is $foreign c exec -T app sh -c 'echo $EDITION'
check "an image that runs is not checked again" eval 'emulate disabled &&
	sb 1 service update -q --update-monitor 1s --env-add EDITION=again site_app'
check "  for a new task" is again c exec -T app sh -c 'echo $EDITION'
project site "$base:$foreign-index"
check "after down, an index outweighs a wrong configuration" eval 'c down && c up -d --wait'
check "  so that image runs" is $foreign c exec -T app sh -c 'echo $EDITION'
before=$(containers)
project site "$base:$foreign"
check "a release with the running version's wrong name" c up -d --wait
check "  replaces that version" not is "$before" containers
check "all services end" eval 'sb 1 stack rm site public && sb 1 service rm public'

# ---- restic and lego ----

lego=$(sed -n 's/^#define LEGO_IMAGE "\(.*\)"/\1/p' "$LAB_TREE/applets/lib/routes/subjects.h")
make_image() { echo "$1" >"$LAB_TMP/f" && tar -C "$LAB_TMP" -c f | d 1 import - "$1"; }
tools() { d 1 images --format '{{.Repository}}' | sed -nE 's,.*\b(restic|lego|own_lego)$,\1,p' | sort -u | xargs; }
# route NAME VARIABLE: creates a route with acme-dns and an unreachable ACME server. VARIABLE is the
# content of the DNS provider's secret.
route() {
	echo "$2" | sb 1 secret create "$1" - && sb 1 service create -d --name "$1" --replicas 0 --no-resolve-image \
		-l "swarmbox.http.host=$1.test" -l swarmbox.http.port=80 -l swarmbox.http.certificate=acme \
		-l swarmbox.http.acme-url=https://127.0.0.1:1/ -l "swarmbox.http.acme-dns=rfc2136:$1" "$base:7"
}
check "backups are on" eval 'folder_start && offsite_enable --schedule @yearly --image "$SHOP_RESTIC"'
check "  and rest" eventually 120 offsite_is_idle
check "two routes have acme-dns" eval "make_image $lego && make_image own_lego && route a A=1 && route b LEGO_IMAGE=own_lego"
check "a prune" api 1 system prune -af
check "  spares their images" is "lego own_lego restic" tools
check "backups and routes end" eval 'sb 1 offsite disable && sb 1 service rm a b'
check "  so a prune takes them" eval 'api 1 image prune -af && is "" tools'
lab_end
