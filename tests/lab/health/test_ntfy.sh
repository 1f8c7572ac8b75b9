#!/bin/bash
# Alerts to a real ntfy, which admits only its users.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
pinned_find NTFY ntfy
lab_begin 1
cd "$LAB_TMP" || exit 1
server=ntfy.test:8090

# Raise ntfy's request limit, which the test's own polling would use up.
printf '%s\n' 'listen-http: 127.0.0.1:8090' "auth-file: $LAB_TMP/users" 'auth-default-access: deny-all' \
	'visitor-request-limit-burst: 100000' >ntfy.yml
export NTFY_CONFIG_FILE=$LAB_TMP/ntfy.yml
# messages TOPIC: prints a line "TITLE|PRIORITY|TEXT" for each message that a subscriber of the
# topic receives.
messages() (
	set -o pipefail
	x 1 curl -sSf -H "Authorization: Bearer $token" "http://$server/$1/json?poll=1" | python3 -c 'import json, sys
for m in map(json.loads, sys.stdin):
	print(m.get("title"), m.get("priority"), m["message"], sep="|")'
)
trial() { sb 1 health --notify "$1" --test-alert; }

x 1 sh -c 'echo 127.0.0.1 ntfy.test >>/etc/hosts'
x 1 "$NTFY" serve >ntfy.log 2>&1 &
disown
check "ntfy" eventually 10 x 1 curl -sf "http://$server/v1/health" || lab_end
check "a user" env NTFY_PASSWORD='s3:s@me' "$NTFY" user add --role admin me
token=$("$NTFY" token add me 2>&1 | grep -o 'tk_[a-z0-9]*')
check "init" sb 1 init

check "a wrong token is named" fails "status 401.*unauthorized" trial "http://:tk_wrong@$server/trial"
check "a password" trial "http://me:s3%3As%40me@$server/trial?title=shop"
check "  brings plain text, with the user's title" has '^shop\|None\|[^{]*trial' messages trial
check "a template" trial "http://:$token@$server/template?tpl=1&m=%7B%7B.text%7D%7D&t=%7B%7B.trial%7D%7D"
check "  reads the JSON" has '^true\|None\|[^{]*trial' messages template

check "the swarm's hook has a token" sb 1 swarm update --notify "http://:$token@$server/alerts"
check "a service that cannot run" sb 1 service create -d --name web --constraint node.hostname==none \
	--label swarmbox.alert-after=1s lab/box
check "  has high priority" eventually 30 has '^swarmbox\|4\|critical: .*web' messages alerts
check "its removal" sb 1 service rm web
check "  has not" eventually 20 has '^swarmbox\|None\|resolved: .*web' messages alerts
lab_end
