#!/bin/bash
# A project fails over and moves back, by the commands that `health` prints. The returned host keeps the
# writes that the copy has lacked, in a named volume, an anonymous volume and a folder.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 3
mkdir -p "$LAB_TMP/p/uploads" && cd "$LAB_TMP/p" || exit 1

c() { far -p p "$@"; }
write() { c exec -T db sh -c "for d in /named /data /uploads; do echo $1 >\$d/row; done"; }
rows() { c exec -T db cat /named/row /data/row /uploads/row | xargs; }
# follow PATTERN: runs the command that `health` advises and that matches the pattern.
follow() {
	local words
	read -ra words < <(sb 1 health | grep -oP "'swarmbox \K[^']*$1[^']*") && sb 1 "${words[@]}"
}
count_critical() { grep -c ^critical <(sb 1 health); }
old_rows() {
	local path
	for path in $(sb 1 volume prune --dry-run --format '{{.Host}} {{.Path}}' | sed -n 's/^h2 //p'); do
		x 2 cat "$path/row"
	done | xargs
}

cat >compose.yaml <<'END'
services:
  db:
    image: lab/box
    command: sleep 1000
    stop_grace_period: 0s
    restart: always
    volumes: [named:/named, /data, ./uploads:/uploads]
    deploy: {labels: {swarmbox.copy: 1h, swarmbox.copy.wait: 1h}}
volumes: {named: {}}
END
check "init" sb 1 init --advertise-addr "$(address 1)"
for i in 2 3; do check "h$i joins" join $i --token "$(token 1 worker)" "$(address 1)"; done
check "the manager takes no tasks" sb 1 node update --availability pause h1
check "a project on h2" c up --wait --home h2
check "  gets a copy" eventually 60 has '^p_db:/data .*h3, .*ago' sb 1 volume ls
check "  and later writes" write uncopied

"$LAB" cut 2
check "health has one entry for it" eventually 60 has '^critical +project p is down \(db\)' sb 1 health
check "  and no other" is 1 count_critical
check "its command fails over" follow 'forget --stack p --node'
check "  to h3" eventually 60 write later
"$LAB" heal 2
check "health offers the way back" eventually 60 has 'compose -p p move h2' sb 1 health
check "  which is one command" has 'kept there as old data' follow 'move h2'
check "  and brings the present data" eventually 30 is "later later later" rows
check "a prune" sb 1 volume prune --force
check "  spares the writes that the copy has lacked" eventually 20 is "uncopied uncopied uncopied" old_rows
lab_end
