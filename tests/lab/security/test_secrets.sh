#!/bin/bash
# Secrets and configs: created with our command line and with docker's, mounted in tasks, and stored
# nowhere else.
. "$(dirname "$0")/../lib.sh"
lab_begin 2

text="s3cr3t-$RANDOM$RANDOM"
# crash_task I SERVICE: dumps the core of the program that the service's init started on host I.
crash_task() {
	x "$1" sh -c 'kill -SEGV $(cat /proc/$0/task/$0/children)' "$(d "$1" inspect -f '{{.State.Pid}}' "$(task "$1" "$2")")"
}
# crash_daemons I: host I's daemons get a signal that dumps core, without a limit for its size; prints
# the core files that this makes.
crash_daemons() {
	x "$1" sh -c 'for p in /proc/[0-9]*; do
			case $(readlink $p/exe) in */swarmbox*) ;; *) continue ;; esac
			prlimit --core=unlimited --pid ${p#/proc/} 2>/dev/null	# if the lab may do that
			readlink $p/cwd
		done' | sort -u >"$LAB_TMP/folders"
	[ -s "$LAB_TMP/folders" ] || echo "no daemon runs"
	sb_kill "$1" ABRT
	x "$1" xargs -I{} find {} -maxdepth 1 -name 'core*' -newer "$LAB_TMP/folders" <"$LAB_TMP/folders"
}
task() { d "$1" ps -q --filter label=com.docker.swarm.service.name="$2"; }
# read_in I SERVICE PATH: the file in the service's container on host I.
read_in() { d "$1" exec "$(task "$1" "$2")" cat "$3"; }
# traces I: files on host I that hold the secret, but for those of the log, which is sealed.
traces() { holders "$1" -F "$text"$'\n'"$(printf %s "$text" | base64)" /run /var/lib/swarmbox /var/lib/docker /etc; }

check "a swarm of two" sb 1 init --advertise-addr "$("$LAB" ip 1)"
check "a worker" sb 2 join --token "$(sb 1 swarm join-token -q worker)" "$("$LAB" ip 1)"

echo "-- making them"
check "from standard input" x 1 sh -c "printf %s $text | $SWARMBOX secret create key - | grep -E '^[a-z0-9]{25}$'"
check "by docker's client" x 1 sh -c "printf 'listen 80;' >/run/site.conf &&
	DOCKER_HOST=unix:///run/swarmbox/docker.sock docker config create site /run/site.conf; rm /run/site.conf"
check "they are listed" has 'key +.* ago' sb 1 secret ls
check "by docker's client too" has ' site ' api 1 config ls
check "a name is taken once" fails 'secret key already exists' x 1 sh -c "echo x | $SWARMBOX secret create key"
check "a secret is not shown" not has "$(printf %s "$text" | base64 -w0)" sb 1 secret inspect key
check "a config is" has 'listen 80;' sb 1 config inspect --pretty site

echo "-- using them"
check "a service on the worker" sb 1 service create --name web --constraint node.role==worker \
	--secret key --secret source=key,target=/var/run/my_key,uid=65534,gid=65534,mode=0400 \
	--config source=site,target=/etc/site.conf lab/box
check "its secret is where docker has it" is "$text" read_in 2 web /run/secrets/key
check "and at a path of its own" is "$text" read_in 2 web /var/run/my_key
check "with owner and mode" is "65534 65534 400" d 2 exec "$(task 2 web)" stat -c '%u %g %a' /var/run/my_key
check "the default mode is 444" is 444 d 2 exec "$(task 2 web)" stat -c %a /run/secrets/key
check "its config too" is 'listen 80;' read_in 2 web /etc/site.conf
check "the container cannot write it" fails "Read-only file system" d 2 exec "$(task 2 web)" sh -c 'echo x >/run/secrets/key'
check "an unknown secret is refused" fails 'secret not found: nokey' sb 1 service create --secret nokey lab/box
check "one in use stays" fails "secret 'key' is in use by the following service: web" sb 1 secret rm key

echo "-- and nowhere else"
check "not on the manager's disk" is "" traces 1
check "on the worker in the task's files alone" is "0 1" \
	eval 'traces 2 | sed "s,^/run/swarmbox/tasks/[a-z0-9]*/,," | sort | xargs'
check "which are in memory" is tmpfs x 2 stat -f -c %T /run/swarmbox/tasks
check "not in what inspect shows" not has "$text" d 2 inspect "$(task 2 web)"
check "not in arguments or environment" not has "$text" x 2 ps axeww
if [ "$(cat /proc/sys/kernel/core_pattern)" = core ]; then
	check "a task that knows the secret" sb 1 service create -q --name know --init --ulimit core=-1 --secret key \
		--constraint node.role==worker --restart-condition none lab/box \
		sh -c 'k=$(cat /run/secrets/key); while :; do sleep 1; done'
	check "crashes" crash_task 2 know
	check "which leaves a core file in its container" eventually 10 has '/core' traces 2
	check "that goes with the service" sb 1 service rm know
	check "and has not been anywhere else" eventually 20 not has '/core' traces 2
	check "the daemons' crashes leave none" is "" crash_daemons 2
	check "the worker goes on" start 2
else
	skip "core files" "/proc/sys/kernel/core_pattern is not \"core\""
fi
check "a new task gets them, too" sb 1 service update --force web
check "as the old one did" is "$text" read_in 2 web /run/secrets/key
check "the engine restarts" eval '"$LAB" stop 2 && "$LAB" start 2'
check "the next task has the secret" eventually 60 is "$text" read_in 2 web /run/secrets/key
check "a killed task is replaced" d 2 kill "$(task 2 web)"
check "and its files go" eventually 20 is 1 x 2 sh -c 'ls /run/swarmbox/tasks | wc -l'
check "after the service nothing is left" sb 1 service rm web
check "on the worker" eventually 20 is "" traces 2
check "now they can go" sb 1 secret rm key
check "now they can go" sb 1 config rm site

echo "-- templates"
check "a config that is one" x 1 sh -c "echo '{{.Service.Name}}.{{.Task.Slot}} {{index .Service.Labels \"a.b\"}} {{env \"A\"}}' |
	$SWARMBOX config create --template-driver golang who -"
check "a service with it, in its host's network" sb 1 service create --name tell --label a.b=c \
	--env 'A={{if eq .Task.Slot "1"}}one{{else}}more{{end}}' --network host \
	--constraint node.role==worker --config who lab/box
check "the task's own text" is "tell.1 c one" read_in 2 tell /who
check "the same in its environment" has '^A=one$' d 2 exec "$(task 2 tell)" env
check "its network is the host's" is "$(x 2 readlink /proc/self/ns/net)" \
	d 2 exec "$(task 2 tell)" readlink /proc/self/ns/net
check "--format takes templates, too" is "tell 1/1" sb 1 service ls --format '{{.Name}} {{.Replicas}}'
check "it goes" sb 1 service rm tell

echo "-- rotation"
check "a secret that its service checks" x 1 sh -c "echo good-1 | $SWARMBOX secret create word -"
check "the service" sb 1 service create --name safe --constraint node.role==worker --secret word lab/box \
	sh -c 'grep -q good /run/secrets/word || exit 7; trap exit TERM; while :; do sleep 1; done'
check "other content" x 1 sh -c "echo good-2 | $SWARMBOX secret rotate word"
check "reaches the task" is good-2 read_in 2 safe /run/secrets/word
check "wrong content" has 'was rolled back' x 1 sh -c "echo bad | $SWARMBOX secret rotate word"
check "leaves the service with the content before" eventually 10 is good-2 read_in 2 safe /run/secrets/word
check "wrong content twice in a row, by the id" has 'was rolled back' x 1 sh -c "echo bad-1 | $SWARMBOX secret rotate -d word
	echo bad-2 | $SWARMBOX secret rotate \$($SWARMBOX secret ls -qf name=word)"
check "leads back to the good content, too" eventually 30 is good-2 read_in 2 safe /run/secrets/word
check "it goes, too" sb 1 service rm safe
check "with its secret" sb 1 secret rm word

echo "-- in a stack"
mkdir "$LAB_TMP/stack"
printf %s "$text" >"$LAB_TMP/stack/key.txt"
echo 'listen 81;' >"$LAB_TMP/stack/site.conf"
cat >"$LAB_TMP/stack/shop.yml" <<'Y'
services:
  web:
    image: lab/box
    secrets: [key, {source: outside, target: /etc/outside, mode: 0400}]
    configs: [{source: site, target: /etc/site.conf}]
    deploy: {placement: {constraints: [node.role == worker]}}
secrets:
  key: {file: ./key.txt}
  outside: {external: true}
configs:
  site: {file: ./site.conf}
Y
check "an external secret must be there" fails 'secret "outside" is declared as external' \
	sb 1 stack deploy -c "$LAB_TMP/stack/shop.yml" shop
check "now it is" x 1 sh -c "echo other | $SWARMBOX secret create outside -"
check "a stack with files" sb 1 stack deploy -c "$LAB_TMP/stack/shop.yml" shop
check "its secret" is "$text" read_in 2 shop_web /run/secrets/key
check "the external one" is other read_in 2 shop_web /etc/outside
check "its config" is 'listen 81;' read_in 2 shop_web /etc/site.conf
check "diff finds nothing" is "" sb 1 stack diff -c "$LAB_TMP/stack/shop.yml" shop
check "again: nothing changes" sb 1 stack deploy -c "$LAB_TMP/stack/shop.yml" shop
echo 'listen 82;' >"$LAB_TMP/stack/site.conf"
check "diff sees other content" has 'Data: content' sb 1 stack diff -c "$LAB_TMP/stack/shop.yml" shop
check "a deploy replaces it" sb 1 stack deploy -c "$LAB_TMP/stack/shop.yml" shop
check "in the tasks" is 'listen 82;' read_in 2 shop_web /etc/site.conf
check "there is one config" is 1 x 1 sh -c "$SWARMBOX config ls -q --filter name=shop | wc -l"
check "all of it goes" sb 1 stack rm shop
check "but for what was there before" is outside x 1 sh -c \
	"$SWARMBOX secret ls --format json | sed 's/.*\"Name\":\"\([^\"]*\)\".*/\1/'"
lab_end
