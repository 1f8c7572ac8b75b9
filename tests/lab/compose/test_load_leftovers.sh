#!/bin/bash
# A `compose load` takes no name of another image, and leaves no data when it fails or is killed.
# The checkout can deploy over the project that it creates.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 1
export COMPOSE_PROGRESS=quiet

compose() { sb 1 compose -p "$@"; }
inside() { sb 1 service exec "$1" sh -ec "$2" </dev/null; }
image_of() { d 1 image inspect -f '{{.Id}}' "$1"; }
build_tool() { printf 'FROM lab/box\nRUN echo %s >/version\n' "$1" | d 1 build -q -t lab/tool -; }
waiting() { x 1 sh -c 'cd /var/lib/swarmbox/copies && ls -d archive.* spent.* 2>/dev/null; :'; }
refuses() { ! "$@" 2>"$LAB_TMP/said" && has truncated cat "$LAB_TMP/said"; }
whole_parts() { x 1 sh -c 'ls /var/lib/swarmbox/copies/archive.*/manifest 2>/dev/null'; }
# stall PROJECT: starts a load, and sends it the whole archive except its end.
stall() {
	rm -f stalled pid && mkfifo stalled && exec {stalled}<>stalled || return
	x 1 sh -c "echo \$\$ >$PWD/pid; exec $SWARMBOX compose -p $1 load -y -i $PWD/stalled" {stalled}>&- &
	cat cut.tar >&"$stalled" && eventually 20 has manifest whole_parts
}

mkdir "$LAB_TMP/wiki" && cd "$LAB_TMP/wiki" && echo released >note || exit
cat >compose.yaml <<-END
	services:
	  app:
	    image: lab/tool
	    command: sleep 9999
	    stop_signal: KILL
	    volumes: [./note:/note, pages:/pages]
	  shard:
	    image: lab/box
	    command: sleep 9999
	    stop_signal: KILL
	    volumes: [{type: volume, source: shard, target: /data, volume: {slot: true}}]
	    deploy: {replicas: 2}
	volumes: {pages: , shard: }
END

check "a project has an image that no registry has" eval 'sb 1 init --advertise-addr "$(address 1)" && build_tool saved &&
	compose wiki up -d --wait --folders=swarm && inside wiki_app "echo written >/note; seq 9999 >/pages/one"'
cd "$LAB_TMP" || exit
check "it is saved" eval 'compose wiki save -o wiki.tar && head -c -3000 wiki.tar >cut.tar'
check "the name then means another image" eval 'build_tool other && other=$(image_of lab/tool)'

check "a truncated archive is refused" refuses compose copy load -y -i cut.tar
check "and its data goes at once" eventually 10 is '' waiting
check "likewise for a project that exists" eval 'refuses compose wiki load -y -i cut.tar && eventually 10 is "" waiting'
check "and after a load is killed" eval 'stall wiki && x 1 kill -KILL "$(cat pid)" && eventually 10 is "" waiting'
check "destroy removes what a load that hangs has sent" eval 'stall copy && compose copy destroy --yes &&
	eventually 10 is "" waiting && x 1 kill "$(cat pid)"'
check "a truncated import leaves nothing" eval 'sb 1 volume export wiki_pages pages.tar &&
	head -c 20000 pages.tar >short.tar && refuses sb 1 volume import wiki_pages short.tar && eventually 10 is "" waiting'
check "nor does a save whose reader ends" eval 'compose wiki save | head -c 10000 >/dev/null; eventually 10 is "" waiting'

check "the archive is loaded as a new project" eval 'compose copy load -i wiki.tar 2>said || ! cat said'
check "its single file causes no warning" not grep strip-components said
check "it has the saved image" is saved inside copy_app 'cat /version'
check "under a name of its own" has 'is named copy-app' cat said
check "so the name keeps its image" is "${other-}" image_of lab/tool
check "the slots are told apart" has 'shard \(replica 1\), shard \(replica 2\)' eval 'compose copy --dry-run load -i wiki.tar 2>&1'
check "the checkout deploys over it" eval '(cd wiki && compose copy up -d --wait)'
check "and leaves the file's content" is written inside copy_app 'cat /note'
check "destroy removes the image's own name" eval 'compose copy destroy --yes && eventually 10 is "" d 1 images -q copy-app'
check "and leaves the other" is "${other-}" image_of lab/tool
lab_end
