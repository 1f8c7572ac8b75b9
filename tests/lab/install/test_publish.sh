#!/bin/bash
# The workflow's scripts make a release of a tag, at a mock of GitHub and a real registry. A minimal Debian then
# installs it by the command in its notes, and serves a project.
#
# The tested binary stands in for the cross compilers' work, also for arm64, and busybox for the Debian of the client's
# image. tests/cross and test_laptop.sh test the real ones.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
[ "$(uname -m)" = x86_64 ] || { skip "a release" "only on amd64"; lab_end; }
for program in skopeo docker-registry htpasswd mmdebstrap; do
	command -v $program >/dev/null || { unavailable "a release" "no $program"; lab_end; }
done
lab_begin 1
# shellcheck source=tests/lab/bare.sh
. "$LAB_TREE/tests/lab/bare.sh"
sources=$(realpath "${BUILD:-$LAB_TREE/build}/deps/src") number=$(<"$LAB_TREE/tools/release/VERSION")
registry=127.0.0.1:5000
image="$registry"/ann/swarmbox
cd "$LAB_TMP" || exit 1

make_clone() (
	mkdir -p clone/build/deps && cp -r "$sources" clone/build/deps/src && cd clone || exit
	git -C "$LAB_TREE" ls-files -z --cached --others --exclude-standard | tar -C "$LAB_TREE" --null -T - -c | tar -x
	printf '#!/bin/sh\ninstall -D %s build/cross/$1/$2\n' "$(version_new "$number")" >tools/release/cross
	echo '#!/bin/sh' >tools/packages
	git init -q && git add tools && git -c user.name=a -c user.email=a@example.org commit -qm a
)
# as_job [VARIABLE=VALUE...] COMMAND...: runs the command with the variables of a GitHub Actions job
# for the release's tag.
as_job() {
	x 1 env -u BUILD -u DEPS -u MAKEFLAGS -u VERSION -C "$LAB_TMP/clone" HOME="$LAB_TMP" DOCKER_CONFIG="$LAB_TMP/.docker" \
		GITHUB_SERVER_URL=http://127.0.0.1:8000 GITHUB_API_URL=http://127.0.0.1:8001 GITHUB_REPOSITORY=Ann/Swarmbox \
		GITHUB_REF_NAME="v$number" GITHUB_ACTOR=ann GITHUB_TOKEN=job-token REGISTRY="$registry" \
		CLIENT_BASE="$registry"/base ARCHS="amd64 arm64" OPENSSL_ARCHS= "$@"
}
build() { as_job RELEASE_KEY="$(<key)" "$@" tools/release/publish build; }
upload() { as_job "$@" tools/release/publish upload; }
login() { echo job-token | as_job docker login -u ann --password-stdin "$registry"; }
make_base() {
	local name
	mkdir -p base/{bin,usr/local/bin} && cp /bin/busybox base/bin && login || return
	for name in sh rm ln chmod; do ln -s busybox "base/bin/$name"; done
	for name in apt-get git; do echo '#!/bin/sh' | install /dev/stdin "base/bin/$name"; done
	printf 'FROM scratch\nCOPY . /\n' >base/Dockerfile
	as_job docker buildx build --push --platform linux/amd64,linux/arm64 -t "$registry"/base ../base &&
		as_job docker logout "$registry"
}
platforms() { as_job skopeo inspect --raw "docker://$1" | grep -oP '"architecture": *"\K\w+' | xargs; }
drafts() { x 1 curl -sf -H 'Authorization: Bearer job-token' 127.0.0.1:8001/repos/Ann/Swarmbox/releases | grep -oP '"draft": \K\w+'; }
run() { x 1 sh -c "$*"; }

mkdir -p site .config/containers .docker/cli-plugins
ln -s "$(command -v docker-buildx)" .docker/cli-plugins
printf '[[registry]]\nlocation = "%s"\ninsecure = true\n' "$registry" >.config/containers/registries.conf
htpasswd -Bbn ann job-token >users
cat >registry.yml <<END
version: 0.1
storage: {filesystem: {rootdirectory: $LAB_TMP/images}}
http: {addr: "$registry"}
auth: {htpasswd: {realm: lab, path: $LAB_TMP/users}}
END
x 1 docker-registry serve "$LAB_TMP/registry.yml" >registry.log 2>&1 &
x 1 python3 "$LAB_TREE/tests/lab/install/github.py" "$LAB_TMP/site" >github.log 2>&1 &
ssh-keygen -qt ed25519 -N '' -f key
check "a clone" make_clone
for port in 5000 8001; do check "a server at $port" eventually 10 x 1 curl -s 127.0.0.1:$port; done
check "a base for the client" make_base

check "no release without a tag" fails "tag an unchanged commit" build
git -C clone tag "v$number"
check "nor with another number" fails "not 99.1" build GITHUB_REF_NAME=99.1
check "nor without a key" fails "RELEASE_KEY is not set" build RELEASE_KEY=
check "nor without an address" fails "GITHUB_REPOSITORY is not set" build GITHUB_REPOSITORY=
check "the tag builds" build || lab_end
chmod 644 clone/build/release/* # as an artifact of a job
check "another repository does not get it" fails "no signed release for" upload GITHUB_REPOSITORY=Bob/Swarmbox
echo >>clone/build/release/NEWS
check "a damaged file" fails "NEWS has a wrong sum" upload
truncate -s -1 clone/build/release/NEWS
check "a wrong token" fails "401 .*Bad credentials" upload GITHUB_TOKEN=other
check "an image that fails" exits 1 upload CLIENT_BASE="$registry"/none
check "  leaves only a draft" is true drafts
check "the next attempt" upload || lab_end
check "  leaves only the release" is false drafts
check "  with all files" diff -r clone/build/release "site/Ann/Swarmbox/releases/download/v$number"
check "  and the key in its notes" grep -F "$(cut -d ' ' -f 1,2 key.pub)" site/notes
check "a published release stays" fails "published already" upload
login >/dev/null 2>&1
for name in "$image"{,-client}:{"$number",latest}; do check "$name" is "amd64 arm64" platforms "$name"; done
check "the node's image runs" has "^swarmbox $number$" as_job docker run --rm "$image:$number" version
check "the client's, too" has "^swarmbox $number$" as_job docker run --rm --entrypoint swarmbox "$image-client" version

unset LAB_ENGINE LAB_STORE
export PATH=/usr/bin:$PATH # the CLI for that Debian's engine
check "a minimal Debian" bare_with_docker || lab_end
check "  boots" lab_new 1 || lab_end
check "  without a compiler, or swarmbox" is "" run 'for p in cc gcc make swarmbox; do ! command -v $p; done'
tar -c site | x 1 tar -xC /tmp
run busybox httpd -p 127.0.0.1:8000 -h /tmp/site
check "the command in the notes installs" has "^swarmbox $number is in" run "$(grep -m 1 '^    curl' site/notes)"
run 'mkdir /srv/shop && echo "services: {web: {image: lab/box, ports: [8080:80]}}" >/srv/shop/compose.yaml'
check "a project" run 'cd /srv/shop && swarmbox init && swarmbox compose up --wait'
check "  is served" eventually 20 run curl -sf -m 2 http://127.0.0.1:8080/cgi-bin/who
lab_end
