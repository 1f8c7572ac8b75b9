#!/bin/bash
# A build is right or refused: with buildx, with a classic builder, and from a laptop with another processor.
# Host 2 is that laptop; a script before its docker claims the processor.
# shellcheck source=tests/lab/lib.sh disable=SC2016
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/laptop.sh
. "$LAB_TREE/tests/lab/laptop.sh"
lab_begin 2
own=$(dpkg --print-architecture)
mkdir "$LAB_TMP"/{site,foreign} && cd "$LAB_TMP/site" || exit 1
cat >../foreign/docker <<END
#!/bin/sh
echo "\$*" >>$LAB_TMP/calls
case "\$1 \$2 \${OFFERED:-}" in
version*old) case "\$*" in *Client*) echo 20.10.24 ;; *) echo $own ;; esac ;;
buildx*old) exit 1 ;;
version*) echo riscv64 ;;
'buildx inspect '?*) echo "Platforms: \$OFFERED" ;;
buildx*none) exit 1 ;;
*) exec $(command -v docker) "\$@" ;;
esac
END
chmod +x ../foreign/docker
foreign() { PATH=$LAB_TMP/foreign:$PATH "$@"; }
classic() { DOCKER_BUILDKIT=0 "$@"; }
build() { laptop 2 build -q "$@"; }
# gives TEXT CMD...: the command builds a new image with that text.
gives() { "${@:2}" && is "$1" d 1 run --rm --network none site-web cat /result && d 1 rmi site-web; }
needs_buildkit() { fails "build: $1.* BuildKit: install docker with buildx" "${@:2}"; }

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
check "the laptop reaches it" laptop_connect
echo 'services: {web: {build: {context: ., network: none}}}' >compose.yaml
printf 'FROM lab/box\nRUN echo skipped >/result\nRUN <<EOF\necho built >/result\nEOF\n' >Dockerfile
heredoc='line 3 of the Dockerfile has a heredoc'
check "the manager's builder gets no heredoc" needs_buildkit "$heredoc" build --builder manager
check "nor does a docker without BuildKit" needs_buildkit "$heredoc" classic build
check "buildx builds it" gives built build
check "also on another processor" gives built foreign build
check "  for the manager's" has "^buildx build --load .*--platform=linux/$own " cat ../calls
OFFERED="linux/riscv64*, linux/${own}x" check "unless it lacks that platform" needs_buildkit "$heredoc" foreign build
OFFERED=none check "or is missing" needs_buildkit "$heredoc" foreign build
OFFERED=old check "Docker 20.10 has BuildKit without buildx" gives built foreign build
OFFERED=old check "  unless the user declines it" needs_buildkit "$heredoc" classic foreign build
printf 'FROM lab/box\nRUN echo needed >/result\n' >>Dockerfile
check "a stage that the image does not need may have a heredoc" gives needed build --builder manager
printf 'FROM lab/box\nADD --checksum=sha256:00 http://127.0.0.1:1/f /\n' >Dockerfile
check "a checksum is not ignored" needs_buildkit 'line 2 of the Dockerfile has --checksum' build --builder manager

cat >Dockerfile <<END
# escape=\\
FROM --platform=\$BUILDPLATFORM lab/box AS for-$own
FROM for-\$TARGETARCH
ARG TARGETPLATFORM TARGETOS TARGETARCH
RUN echo \$TARGETPLATFORM \$TARGETOS \$TARGETARCH \$((1<<2)) "<<EOF" >/result
END
check "buildx sets the platform's arguments" gives "linux/$own linux $own 4 <<EOF" build
check "so does the manager's builder" gives "linux/$own linux $own 4 <<EOF" build --builder manager
check "and a docker without BuildKit" gives "linux/$own linux $own 4 <<EOF" classic build
check "the user's own value wins" gives "linux/$own mine $own 4 <<EOF" build --builder manager --build-arg TARGETOS=mine
sed -i 's/ TARGETOS TARGETARCH/ TARGETOS TARGETARCH=default/' Dockerfile
check "so does a stage's default" gives "linux/$own linux default 4 <<EOF" build --builder manager
printf 'FROM lab/box\nUSER 1000\nWORKDIR /app\n' >Dockerfile
check "a folder that stays root's is named" has 'warning: .*WORKDIR \(line 3 ' build --builder manager
echo 'services: {web: {build: {tags: ["me/web:1"]}}}' >compose.override.yaml
check "further tags reach the manager" eval 'build && is 1000 d 1 run --rm --network none me/web:1 stat -c %u /app'
rm compose.override.yaml
echo 'FROM lab/box' | iconv -t UTF-16 >Dockerfile
check "UTF-16 is named" fails 'site/Dockerfile has .* save it as UTF-8' build --builder manager
: >Dockerfile
check "so is an empty file" fails 'site/Dockerfile is empty' build --builder manager
rm Dockerfile
printf 'FROM lab/box\nRUN echo lower >/result\n' >dockerfile
check "the file may be named dockerfile" gives lower classic build
check "  also for the manager" gives lower build --builder manager

echo 'services: {web: {network_mode: none, stop_signal: SIGKILL, restart: always, deploy: {mode: global}}}' >compose.override.yaml
check "a global service" laptop 2 up -d --build --wait
printf 'FROM scratch\nCOPY dockerfile /\n' >dockerfile
DOCKER_DEFAULT_PLATFORM=linux/s390x check "  is built for another processor" build
check "  refuses that image" fails 'the image is for linux/s390x, which no node has' laptop 2 up -d
sb 1 service inspect -f '{{json .Spec}}' site_web | sed "s/\"$own\"/\"s390x\"/" >../spec
check "  from any client" has 'which no node has' x 1 curl -s --unix-socket /run/swarmbox/docker.sock --json @../spec \
	"http://swarm/services/site_web/update?version=$(sb 1 service inspect -f '{{.Version.Index}}' site_web)"
check "  and runs on" is lower laptop 2 exec -T web cat /result
check "  until its end" laptop 2 down
rm compose.override.yaml

seq 500000 >numbers
printf 'FROM lab/box\nCOPY numbers /\nRUN md5sum </numbers >/result\n' >Dockerfile
sent=$(wire_bytes 2 tx)
check "a context shows its bytes" has '^Sent [0-9.]+[kM]B$' laptop 2 build --builder manager
check "  is compressed" test $(($(wire_bytes 2 tx) - sent)) -lt $(($(wc -c <numbers) / 2))
check "  and arrives" gives "$(md5sum <numbers)" true
printf '?.txt\nnumbers\ndockerfile\n*.yaml\n' >.dockerignore && touch é.txt ab.txt
printf 'FROM lab/box\nCOPY . /site\nRUN (ls /site; cat /site/.dockerignore) >/result\n' >Dockerfile
check "the manager gets the files as they are, and ? is a character" \
	gives "$(printf 'Dockerfile\nab.txt\n'; cat .dockerignore)" build --builder manager
rm .dockerignore ./*.txt
printf 'numbers\n*.yaml\n*ockerfile*\n' >Dockerfile.dockerignore && touch page
printf 'FROM lab/box\nCOPY . /site\nRUN ls /site >/result\n' >Dockerfile
check "no rule for the context is ignored" fails 'without buildx ignores .*Dockerfile.dockerignore' classic build --builder docker
check "  so the manager builds" gives page classic build
echo '{services: {web: {build: {context: ., secrets: [s]}}}, secrets: {s: {file: Dockerfile}}}' >compose.yaml
check "a secret needs BuildKit" needs_buildkit secrets classic build
echo '{services: {web: {build: {context: ., secrets: [s]}}}, secrets: {s: {environment: TOKEN}}}' >compose.yaml
check "only a build needs its secret's variable" laptop 2 config -q
check "  and names it" fails 'the secret s needs the variable TOKEN' build
printf 'FROM lab/box\nRUN echo fetched >/result\n' >Dockerfile && tar -cf context.tar Dockerfile
check "a server has a context" d 2 run -d --network host -v "$PWD:/www" lab/box httpd -f -p 127.0.0.1:8099 -h /www
echo 'services: {web: {build: {context: "http://127.0.0.1:8099/context.tar", network: none}}}' >compose.yaml
check "an unseen Dockerfile gets a warning" has 'warning: the Dockerfile at a URL cannot be checked' classic build
check "  and is built" gives fetched true
lab_end
