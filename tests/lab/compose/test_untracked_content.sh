#!/bin/bash
# From another computer, a new bind gets the checkout's untracked content once if the user says so,
# with its owners and modes, and never over data that exists.
# shellcheck disable=SC2317,SC2329,SC2016 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/compose/checkout.sh
. "$LAB_TREE/tests/lab/compose/checkout.sh"
lab_begin 1
modes() { x 1 env -C "$OWN/$1/project/$2" stat -c %n=%u:%g:%a "${@:3}" | xargs; }
sum_of() { sha256sum <"$1"; }
# Kills `up` while it sends a folder. The folder is so large that the transfer cannot end before the
# kill.
is_interrupted() {
	truncate -s 4G data/db/huge
	"$SWARMBOX" compose -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" up -d --untracked=send 2>"$LAB_TMP/said" &
	local client=$!
	eventually 60 grep -q "sending to" "$LAB_TMP/said"
	kill -KILL "$client"
	wait "$client"
	local status=$?
	rm data/db/huge && [ "$status" = 137 ]
}

check "a swarm" sb 1 init --advertise-addr "$(address 1)"
project shop ./data:/data ./redis.conf:/redis.conf
mkdir -p data/db data/.git && echo tracked >data/README && commit data/README
echo secret >redis.conf && chmod 600 redis.conf
head -c 40M /dev/urandom >data/db/table && ln -s db/table data/link
chown -R 999:998 data/db && chmod 700 data/db && chmod 640 data/db/table

check "a script must choose" fails "untracked=send" up --yes
check "a send is interrupted" is_interrupted
check "  so the next up asks again" fails "data would start without" up
check "the content is sent" has "./data is sent" up --untracked=send
check "  whole" is "$(sum_of data/db/table)" inside 'sha256sum </data/link'
check "  beside the tracked file, and with the single file" is "tracked secret" inside 'cat /data/README /redis.conf | xargs'
check "  without a repository" not inside 'test -e /data/.git'
check "  with its owners and modes" is "db=999:998:700 db/table=999:998:640" modes shop data db db/table
check "  also for the single file" is 600 inside 'stat -c %a /redis.conf'
check "  and all is well" eventually 20 sb 1 health
check "a second up asks nothing, and replaces nothing" has "Keeping service shop_app" up

inside 'echo production >/data/db/table && echo changed >/redis.conf'
check "the option sends nothing over the data" has "so it is not sent" up --untracked=send
check "  which still has its content" is "production changed" inside 'cat /data/db/table /redis.conf | xargs'
check "a deleted folder is sent again" eval 'far down && sb 1 volume rm --yes $OWN/shop/project/data && up --untracked=send'
check "  whole" is "$(sum_of data/db/table)" inside 'sha256sum </data/db/table'
check "  but not the single file" is changed inside 'cat /redis.conf'
check "a tracked file is still delivered" eval 'echo second >data/README && up && is second inside "cat /data/README"'
check "down" far down

mkdir "$LAB_TMP/plain" && cd "$LAB_TMP/plain" && binds ./conf:/conf || exit
sed -i 's/restart: always/&, user: "1234:56"/' compose.yml
mkdir -m 700 conf && (umask 077 && echo ann >conf/users)
check "without git, a folder is asked about, too" fails "conf would start without" far run --rm -T app cat /conf/users
check "  and run can send it" is ann eval 'far run --rm -T --untracked=send app cat /conf/users 2>/dev/null'
check "  for the service's user" is ".=1234:56:700 users=1234:56:600" modes plain conf . users
check "  so that up asks nothing" eval 'up && is ann inside "cat /conf/users"'
lab_end
