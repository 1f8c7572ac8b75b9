#!/bin/bash
# "restart" shows changed files to the same container on a worker, as Docker's Compose does on host 3. A failed
# release with another image does not go back by itself.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/restrictions.sh
. "$(dirname "$0")/restrictions.sh"
pinned_find COMPOSE docker-compose
lab_begin 3
THEIRS=3

mkdir -p "$LAB_TMP/shop/conf" && cd "$LAB_TMP/shop" || exit 1
cat >compose.yaml <<'END'
services:
  app:
    image: ${IMAGE:-lab/box}
    command: [sh, -c, 'cat /version >>/data/starts; ! grep -q broken /conf/app.ini && exec sleep 9999']
    restart: always
    stop_grace_period: 2s
    volumes: ["./conf:/conf:ro", "data:/data"]
    secrets: [pw]
    configs: [motd]
    deploy: {placement: {constraints: [node.hostname==h2]}}
  guest: {image: lab/box, stop_signal: SIGKILL, restart: always, network_mode: "service:app", secrets: [pw], profiles: [guest]}
volumes: {data: {}}
secrets: {pw: {file: pw}}
configs: {motd: {file: motd}}
END
write() { echo "$1" | tee conf/app.ini motd >pw; }
read_all() { "$1" exec -T app cat /run/secrets/pw /motd /conf/app.ini /own | xargs; }

write one
check "a swarm" swarm_begin || lab_end
check "up" deploy || lab_end
check "  under Compose" theirs up -d --wait || lab_end
for side in ours theirs; do
	check "$side: a file of the container's own" "$side" exec -T app sh -c 'echo kept >/own'
done
write two
for side in ours theirs; do
	check "$side: restart" "$side" restart
	check "  gives the changed files to the same container" is "two two two kept" read_all "$side"
	check "$side: stop" "$side" stop
done
write three
for side in ours theirs; do
	check "$side: start" "$side" start
	check "  does the same" is "three three three kept" read_all "$side"
done
check "up finds nothing to replace" deploy
check "  so the container stays" is "three three three kept" read_all ours

# The sidecar is still starting with its main container when its own restart arrives.
check "a guest" ours --profile guest up -d --wait
write four
check "  restarts" ours --profile guest restart
check "  with the changed secret" is four ours exec -T guest cat /run/secrets/pw
check "  and goes" ours down guest

echo rotated >new
check "a rotation" sb 1 secret rotate -q shop_pw "$LAB_TMP/shop/new"
check "  outlasts down" eval 'ours down && deploy'
check "  and up" is rotated ours exec -T app cat /run/secrets/pw

# The same tag is built again. Each image records its start in the volume.
starts() { d 2 run --rm -v shop_data:/data:ro lab/box uniq /data/starts | xargs; }
build_version() { printf 'FROM lab/box\nRUN echo %s >/version\n' "$1" | d 1 build -q -t lab/app -; }
state() { sb 1 service inspect --format '{{.UpdateStatus.State}}' shop_app; }
echo IMAGE=lab/app >.env
check "version 1" eval 'build_version 1 && deploy'
check "  has proved itself" eventually 30 is completed state
echo broken >conf/app.ini
check "a bad file alone" has 'failed and was rolled back' ours up -d --wait
check "  goes back" eventually 30 is rollback_completed state
check "version 2" build_version 2
check "  with that file" has 'update is paused' ours up -d --wait
check "  pauses" eventually 30 is paused state
check "  and version 1 does not start on its data" always 3 is "1 2" starts
lab_end
