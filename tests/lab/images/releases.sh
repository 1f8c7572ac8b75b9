# shellcheck shell=bash
# A project that the laptop, host 3, builds for the manager 1 and the worker 2. Sourced after lib.sh.
# Its image has lab/box, dependencies and code; both are text that gzip about halves.
# shellcheck source=tests/lab/images.sh
. "$LAB_TREE/tests/lab/images.sh"
# shellcheck source=tests/lab/laptop.sh
. "$LAB_TREE/tests/lab/laptop.sh"
CODE_BYTES=400000

random_text() { head -c $(($1 / 2)) /dev/urandom | basenc --base16 -w 0; }

# releases_begin MANAGER,WORKER,LAPTOP: hosts with these stores, and the project as the working directory.
releases_begin() {
	# shellcheck disable=SC2086 # the words
	hosts_of ${1//,/ } && check "the laptop reaches the manager" laptop_connect || return
	[[ $(engine_words 3) != *podman* ]] || export DOCKER_BUILDKIT=0
	mkdir -p "$LAB_TMP/shop/app" && cd "$LAB_TMP/shop" || return
	echo 'services: {web: {build: ., restart: always, stop_signal: SIGKILL, network_mode: none,
  deploy: {mode: global, update_config: {monitor: 1s}}}}' >compose.yaml
	printf 'FROM lab/box\nCOPY vendor /\nCOPY app /\n' >Dockerfile
	random_text 3000000 >vendor
	{ echo meddle-here; random_text $CODE_BYTES; } >app/code
}

# release VERSION: leaves its output in ../said, and sets the bytes that the laptop has SENT and the worker GOT.
release() {
	local status=0
	SENT=$(wire_bytes 3 tx) GOT=$(wire_bytes 2 rx)
	[ "$(cat app/version 2>/dev/null)" = "$1" ] || echo "$1" >app/version
	laptop 3 up -d --build --wait >../said 2>&1 || status=$?
	SENT=$(($(wire_bytes 3 tx) - SENT)) GOT=$(($(wire_bytes 2 rx) - GOT))
	tail ../said
	return $status
}

said() { has "$1" cat ../said; }
serves() { is "$1 ${2:-$1}" versions shop_web 1 2; }
last_fetch() { sb "${1:-2}" logs | grep fetched | tail -1; }
running_image() { d "$1" inspect -f '{{.Image}}' "$(tasks_on "$1" shop_web)"; }

# is_whole I: checks that the export of host I's running image contains each layer that its
# configuration lists.
is_whole() {
	d "$1" save "$(running_image "$1")" >../saved.tar && python3 -c 'import gzip, hashlib, json, sys, tarfile
files = tarfile.open(sys.argv[1])
(image,) = json.load(files.extractfile("manifest.json"))
layers = [files.extractfile(name).read() for name in image["Layers"]]
found = ["sha256:" + hashlib.sha256(gzip.decompress(l) if l[:2] == b"\x1f\x8b" else l).hexdigest() for l in layers]
assert found == json.load(files.extractfile(image["Config"]))["rootfs"]["diff_ids"]' ../saved.tar
}
