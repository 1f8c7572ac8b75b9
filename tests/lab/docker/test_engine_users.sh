#!/bin/bash
# Engines whose containers are not the host's root: userns-remap on host 1, and at last a rootless
# engine on host 2.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../restic.sh"
restic_find
lab_begin 2
cd "$LAB_TMP" || exit 1
OWNERS="0:0 0:0 70:71"

create() { sb 1 service create -q --no-resolve-image --update-monitor 1ms --stop-grace-period 0s --name "$@" lab/box; }
owners() { sb 1 service exec db stat -c %u:%g /data /data/roots /data/users | xargs; }
exported() { sb 1 volume export -q data | tar -tv --numeric-owner | awk '{print $2}' | sort | tr / : | xargs; }

for i in 1 2; do x $i sh -c 'echo daemon:200000:65536 >/etc/subuid; echo daemon:300000:65536 >/etc/subgid'; done
echo '{"userns-remap": "daemon"}' >"$("$LAB" dir 1)/etc-docker/daemon.json"
"$LAB" stop 1 && "$LAB" start 1 && "$LAB" image
check "init" sb 1 init
check "a secret" eval 'echo sesame | sb 1 secret create pw -'
check "a network" sb 1 network create -d overlay a
check "a service with both" create web --network a -p 8080:80 --secret source=pw,uid=1000,gid=1001,mode=0400 || lab_end
check "  its user reads the secret" is sesame d 1 exec -u 1000 "$(d 1 ps -q)" cat /run/secrets/pw
check "  which has its group" is 1001 sb 1 service exec web stat -c %g /run/secrets/pw
check "  its name answers" eventually 10 sb 1 service exec web wget -qO- web/cgi-bin/who
check "  and its port" eventually 10 x 0 curl -sf -m 2 "$("$LAB" ip 1):8080/cgi-bin/who"
check "a service with the host's users" create plain --userns host --secret source=pw,uid=1000
check "  has the same owner" is 1000 sb 1 service exec plain stat -c %u /run/secrets/pw

mkdir files && touch files/{roots,users} && chown 70:71 files/users && tar -C files -cf files.tar .
check "a service with a volume" create db --mount source=data,target=/data
check "an ordinary archive is imported" sb 1 volume import data "$PWD/files.tar"
check "  the task sees its owners" eventually 20 is "$OWNERS" owners
check "  and writes" sb 1 service exec db sh -c 'echo new >/data/roots'
check "an export has these owners" is "$OWNERS" exported
s3_start 0
check "restic's image" restic_image 1 2
check "backups" offsite_enable
check "a backup" sb 1 offsite run
check "an ordinary node joins" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  and is ready" eventually 10 has "h2 +Ready" sb 1 node ls
for node in h2 h1; do
	check "the volume moves to $node" sb 1 volume move data $node
	check "  with its owners" eventually 20 is "$OWNERS" owners
	check "  an owner changes" sb 1 service exec db chown 5 /data/users
	check "  the backup is restored there" sb 1 offsite restore data
	check "  with its owners" eventually 20 is "$OWNERS" owners
done

check "host 2 leaves" sb 2 leave
sb_kill 2 TERM
x 2 install -d -o daemon /run/user
x 2 setsid -f setpriv --reuid daemon --regid daemon --clear-groups env HOME=/run/user XDG_RUNTIME_DIR=/run/user \
	rootlesskit --copy-up=/run --copy-up=/etc sh -c 'rm -f /run/docker /run/containerd /etc/docker
		exec dockerd --bridge none --iptables=false --ip-forward=false -s vfs' >rootless.log 2>&1
engine=--engine=unix:///run/user/docker.sock named="engine is rootless, which is unsupported"
check "a rootless engine" eventually 20 x 2 curl -sf --unix-socket /run/user/docker.sock http://x/info || tail rootless.log
check "  the doctor names it" has "$named" sb 2 doctor $engine
check "  and join" has "$named" join 2 $engine --token "$(token 1 worker)" "$(address 1)"
check "  and health" eventually 10 has "warning +node h2: its $named" sb 1 health
sb 2 leave >/dev/null && sb_kill 2 TERM
check "  and init" has "$named" sb 2 init $engine
lab_end
