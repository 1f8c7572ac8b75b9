#!/bin/bash
# A project that `compose load` creates beside its original has its own volumes for each slot, and
# `destroy` removes all of its data, also that of a job which has not run yet.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

compose() { sb 1 compose -p "$@"; }
inside() { sb 1 service exec "$1" sh -ec "$2" </dev/null; }
notes_of() { inside "$1_shard.1" 'cat /data/note' && inside "$1_shard.2" 'cat /data/note'; }
volumes() { { d 1 volume ls -q && d 2 volume ls -q; } | sort | xargs; }

mkdir "$LAB_TMP/wiki" && cd "$LAB_TMP/wiki" && echo conf >shard.conf || exit
cat >compose.yaml <<-END
	services:
	  shard:
	    image: lab/box
	    command: sleep 9999
	    stop_signal: KILL
	    volumes:
	      - {type: volume, source: shard, target: /data, volume: {slot: true}}
	      - ./shard.conf:/shard.conf:ro
	    deploy: {replicas: 2, placement: {constraints: [node.role==worker]}}
	jobs:
	  report:
	    image: lab/box
	    command: touch /reports/first
	    volumes: [reports:/reports]
	    deploy: {placement: {constraints: [node.role==worker]}}
	    triggers: {manual: true, schedule: [{cron: "0 0 29 2 *"}]}
	volumes: {shard: , reports: }
END

check "a swarm" eval 'sb 1 init --advertise-addr "$(address 1)" && join 2 --token "$(token 1 worker)" "$(address 1)"'
check "the original has data" eval 'compose wiki up -d --wait && compose wiki run --rm -T report &&
	inside wiki_shard.1 "echo one >/data/note" && inside wiki_shard.2 "echo two >/data/note"'
check "it is saved" eventually 10 eval 'compose wiki save -o ../wiki.tar && tar -tf ../wiki.tar volumes/reports/first'
check "and loaded under another name" eval 'compose copy load -i ../wiki.tar 2>../said || ! cat ../said'
check "without a word of temporary files" not grep /swarmbox- ../said
check "and ls names none" not has /swarmbox- sb 1 compose ls
check "but lists the copy" has '^copy ' sb 1 compose ls
check "each slot has its data" is $'one\ntwo' notes_of copy
check "in a volume of the copy" is 'copy_reports copy_shard.1 copy_shard.2 wiki_reports wiki_shard.1 wiki_shard.2' volumes
check "which the checkout finds" eval 'compose copy up -d --wait && is "$(notes_of wiki)" notes_of copy'
check "the copy is destroyed" compose copy destroy --yes
check "with all its volumes" eventually 10 is 'wiki_reports wiki_shard.1 wiki_shard.2' volumes
check "and the original keeps its data" is $'one\ntwo' notes_of wiki
lab_end
