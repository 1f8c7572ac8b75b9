#!/bin/bash
# The recipes of docs/guides/ci.md, read from that page, with a private registry and three managers.
# The token is used at host 2, which does not lead.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
. "$LAB_TREE/tests/lab/images.sh"
command -v docker-registry >/dev/null || { unavailable "deploy tokens" "no docker-registry"; lab_end; }
lab_begin 3 --insecure-registry 0.0.0.0/0
T=$LAB_TMP
registry=$("$LAB" ip 1):5000
image=$registry/shop
url=https://$("$LAB" ip 2):2378
mkdir "$T/bin" && ln -s "$SWARMBOX" "$T/bin/swarmbox"
with_curl=$(printf -- '--mount type=bind,readonly,src=/%s,dst=/%s ' usr usr lib lib lib64 lib64)lab/box

# recipe HOST HEADING [TAG]: runs the commands below that heading. Host 0 is CI: it has no swarmbox daemon.
recipe() {
	local script
	script=$(sed -n "/^## $2/,/^## /s/^    //p" "$LAB_TREE/docs/guides/ci.md" |
		sed "s|https://192.0.2.11:2378|$url|; s|registry.example.org|$registry|; s|curlimages/curl|$with_curl|")
	[ -n "$script" ] && x "$1" env -C "$T" PATH="$T/bin:$PATH" SWARMBOX_TOKEN="${secret:-}" TAG="${3:-}" sh -ec "$script"
}
ci() { x 0 env SWARMBOX_HOST="$url" SSL_CERT_FILE="$T/swarm.pem" SWARMBOX_TOKEN="$secret" "$SWARMBOX" "$@"; }
post() { x 0 curl -s --fail-with-body --cacert "$T/swarm.pem" -H "Authorization: Bearer $secret" -d "${2:-}" "$url/swarm/stacks/shop/$1"; }
as_admin() { x 1 env DOCKER_CONFIG="$T/login" "$@"; }
# push TAG VERSION [COMMAND]: builds an image of that version, and pushes it to the registry under
# TAG.
push() { build 1 "$image:$1" "${@:2}" && as_admin docker push "$image:$1"; }
runs() { eventually 10 is "$1" versions "${2:-shop_web}" 3; }
newest() { sb 2 stack history --format "${1:-{{.Revision\}\}}" shop | tail -n 1; }
# night REGEX: runs the scheduled job follow-shop now, and checks that its log matches REGEX.
night() { sb 2 service update -d --force follow-shop && eventually 30 has "$1" sb 2 service logs follow-shop; }

cat >"$T/shop.yml" <<END
services:
  web: &app
    image: $image:1
    deploy:
      placement: {constraints: [node.hostname==h3]}
      update_config: {order: start-first}
  queue: *app
END
check "a registry" registry_start 1
check "  with a login" as_admin sh -c "echo s3same | docker login -u me --password-stdin $registry"
check "  and images" eval 'push 1 one && push 2 two && push 3 three && push bad bad false'
check "a swarm" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "host $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
for name in other shop; do
	check "the stack $name" as_admin "$SWARMBOX" stack deploy --with-registry-auth -c "$T/shop.yml" $name
done
check "a token" recipe 2 "Making a token" || lab_end
secret=$(cat "$T/token")
check "  is listed" has ' ci +deploy:shop +token +20' sb 1 web ls
check "  has its name alone" fails 'in use' sb 1 web token --stack other ci
check "  needs a stack" fails 'not found' sb 1 web token --stack shob x
check "  and a lifetime" fails 'as in 30d' sb 1 web token --stack shop --expires 0d x

check "a release by our command" recipe 0 "In CI" 2 || lab_end
check "  runs in both services" eval 'runs two && runs two shop_queue'
check "  but not in the other stack" runs one other_web
check "  has the token's name" is "2 ci succeeded" newest '{{.Revision}} {{.By}} {{.Outcome}}'
check "  and a digest" has "shop:2@" ci stack history shop
check "the same again" has 'already' ci stack set-image shop "$image:2"
check "an unknown tag" fails 'cannot get .* from the registry' ci stack set-image shop "$image:9"
check "another repository" fails 'only an image.s tag' ci stack set-image shop web=lab/box:latest
check "another stack" fails 'can only' ci stack set-image other "$image:2"
check "  and its service" fails 'no service other_web' ci stack set-image shop "other_web=$image:2"
check "no tag" fails 'NAME:TAG' ci stack set-image shop "$image"
check "two tags" fails 'two images' ci stack set-image shop "$image:1" "$image:3"
check "another command" fails 'can only' ci service ls
check "another parameter" fails 'parameter' post images "image=$image:3&interim=1"
check "an unknown revision" fails 'no revision 9' post rollback to=9
check "  none has changed anything" is 2 newest

check "a bad release by curl fails" exits 22 recipe 0 "With curl" bad
cp "$T/out" "$T/answer"
check "  says why" has 'revision 3: failed: .*exit.*rollback to revision 2: succeeded' cat "$T/answer"
check "  and is undone" runs two
check "without that, it stays" exits 1 ci stack set-image --message 'Try & see' shop "web=$image:bad"
check "  with its message" is 'Try & see' newest '{{.Note}}'
check "  and its retry fails" fails 'failed' post images "image=web=$image:bad"
check "  until a rollback by curl" has succeeded post rollback by=ann
check "  in the token's name" is ci newest '{{.By}}'

check "a job follows a tag" eval 'push stable four && recipe 2 "Following a tag"'
check "  deploys it" eval 'night succeeded && runs four'
check "  leaves it" night '\{\}'
check "  undoes a broken image" eval 'push stable five false && night "rollback to.*succeeded" && runs four'
revision=$(newest)
check "  and tries it only once" eval 'night "have failed in revision" && is $revision newest'

recipe 0 "With curl" 3 >"$T/answer" 2>&1 &
client=$!
check "during a release" eventually 10 is $((revision + 1)) newest
check "  the leader dies" sb_kill 1
check "  and curl gets its answer" wait $client
check "  which is true" eval 'has succeeded cat "$T/answer" && runs three'
mv "$T/images" "$T/away"
check "no rollback to an image that is gone" fails 'cannot get .* from the registry' post rollback
mv "$T/away" "$T/images"
check "a rollback by our command" eval 'ci stack rollback shop && runs four'
check "a deploy names the release that it undoes" has "warning: shop_web no longer runs $image:stable@.*which ci has released" \
	x 2 env DOCKER_CONFIG="$T/login" "$SWARMBOX" stack deploy --with-registry-auth -c "$T/shop.yml" shop
check "  and a rollback names none" not has "no longer runs" sb 2 stack rollback shop
check "set-image at the socket" eval 'sb 2 stack set-image shop "$image:1" && has "^root@h2 .*shop:1@" newest "{{.By}} {{.Images}}"'

check "an admin's change fails" exits 1 sb 2 service update --entrypoint false shop_web
check "  a token cannot undo it" fails 'more than tags' ci stack rollback shop
check "  nor by a failure" fails 'not rolled back' post images "image=$image:2&rollback-on-failure=1"

check "no log has the token" is "" holders 2 -F "$secret" /run/swarmbox /var/lib/swarmbox
check "the token is revoked" sb 2 web rm ci
check "  and refused" eventually 5 fails 'expired or removed' ci stack history shop
secret=$(sb 2 web token --stack shop --expires 5s short)
check "a token expires" eventually 10 fails 'expired or removed' ci stack history shop
lab_end
