# shellcheck shell=bash disable=SC2016 # the hosts' and tasks' shells expand these
# What the release 0.$MINOR puts into the swarm of test_skipped_releases.sh, beyond fill.sh.
# Hosts 1 to 3 are managers, and 4 and 5 are workers.
FAST=(--stop-grace-period 10ms --update-monitor 1ms --update-parallelism 0 --restart-delay 100ms)
SERVE=(lab/box sh -c 'echo ok >/www/index.html; seq 50000 >/www/long; exec httpd -f -h /www')

task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2"; }
# inside I SERVICE COMMAND: runs it through the engine, so the node needs no session with a manager.
inside() { d "$1" exec "$(task "$1" "$2" | head -n 1)" sh -c "$3"; }
# project NAME: host 1 gets that project's file from standard input.
project() { x 1 sh -c "mkdir -p /root/$1 && cat >/root/$1/compose.yaml"; }
compose() { sb 1 compose -f "/root/$1/compose.yaml" "${@:2}"; }
hosts_of() { sb 1 service ps -f desired-state=running --format '{{.Node}}' "$@" | sort -u | xargs; }

# only_on I CMD...: runs CMD while all hosts but I are paused, so that they receive no task.
only_on() {
	local i
	for i in $(seq 5 | grep -vx "$1"); do sb 1 node update --availability pause "h$i" || return; done
	"${@:2}" || return
	for i in $(seq 5); do sb 1 node update --availability active "h$i" || return; done
}

# What fill_swarm does for later releases, with the options of 0.1.
fill_first_release() {
	sb 1 swarm update --task-history-limit 3 && sb 1 node update --label-add rack=a h1 && fill_keys shop &&
		sb 1 network create --attachable --label tier=front shop &&
		sb 1 service create --name web --mode global --network name=shop,alias=www -p 8080:80 "${FAST[@]}" "${SERVE[@]}" &&
		sb 1 service create -d --name options --constraint node.labels.rack==none \
			--placement-pref spread=node.labels.rack --replicas-max-per-node 2 -l a=b \
			--container-label c=d --cap-add NET_ADMIN --cap-drop MKNOD --dns 192.0.2.53 \
			--dns-option ndots:2 --dns-search example.org --entrypoint /entry -e A=b \
			--group wheel --health-cmd true --health-interval 5s --host db:192.0.2.9 \
			--hostname 'h-{{.Task.Slot}}' --init --limit-cpu 0.5 --limit-memory 64m \
			--limit-pids 64 --reserve-memory 16m --log-driver json-file --log-opt max-size=1m \
			--mount type=bind,source=/srv,target=/b,readonly,bind-propagation=rslave \
			--mount source=v,target=/v,volume-nocopy,volume-label=x=y \
			--mount type=tmpfs,target=/t,tmpfs-size=1m --oom-score-adj -5 --read-only -t \
			-u 1:2 -w /srv --restart-condition on-failure --restart-max-attempts 3 \
			--restart-window 2m --stop-signal SIGQUIT --sysctl net.core.somaxconn=1024 \
			--ulimit nofile=1024:4096 --update-failure-action rollback \
			--update-order start-first --rollback-parallelism 3 lab/box -c 'x y' &&
		sb 1 service update -d --label-add updated=yes options
}

# Creates networks, ports and a volume, which every release supports. The update gives the service
# `store` a previous spec.
fill_services() {
	sb 1 network create --internal --subnet 10.8.0.0/24 --gateway 10.8.0.254 back &&
		sb 1 service create --name store --constraint node.hostname==h2 --network shop --network back -e V=1 \
			--mount source=store,target=/data -p 8081:80 -p mode=host,published=8082,target=80 "${FAST[@]}" "${SERVE[@]}" &&
		inside 2 store 'echo rows >/data/rows' && sb 1 service update --env-add V=2 store &&
		sb 1 service create --name inner --constraint node.hostname==h4 --network back --network shop \
			--endpoint-mode dnsrr "${FAST[@]}" "${SERVE[@]}"
}

fill_free() {
	only_on 1 sb 1 service create --name free --network shop --mount source=free,target=/data "${FAST[@]}" lab/box &&
		inside 1 free 'echo rows >/data/rows'
}

fill_stopped() {
	sb 1 service create --name stopped --constraint node.hostname==h4 --mount source=stopped,target=/data \
		"${FAST[@]}" lab/box && inside 4 stopped 'echo rows >/data/rows' && sb 1 service scale stopped=0 &&
		eventually 10 is "" task 4 stopped
}

fill_stack() {
	project mall <<-'YAML' && sb 1 stack deploy -c /root/mall/compose.yaml mall
		version: "3.8"
		services:
		  front:
		    image: lab/box
		    stop_grace_period: 10ms
		    deploy: {placement: {constraints: [node.hostname==h1]}, update_config: {monitor: 1ms}}
		  back:
		    image: lab/box
		    stop_grace_period: 10ms
		    ports: ["8083:80"]
		    deploy: {placement: {constraints: [node.hostname==h4]}, update_config: {monitor: 1ms}}
	YAML
}

# has_copy NAME WORD: host 3 has a complete copy of the service's volume, which contains WORD.
has_copy() {
	x 3 grep -rqs "$2" /var/lib/swarmbox/copies && has "on h3, " sb 1 service ps "$1"
}
# fill_database NAME HOST OPTION...: a service on that worker, whose volume has its copy on host 3.
fill_database() {
	sb 1 node update --label-add "$1=yes" "h$2" &&
		sb 1 service create --name "$1" --constraint "node.labels.$1==yes" --copy-every 1s "${@:3}" \
			--mount "source=$1,target=/data,volume-slot" "${FAST[@]}" lab/box sleep 100000 &&
		inside "$2" "$1" "cd /data && seq 100000 >long && for i in \$(seq 300); do echo \$i >\$i; done && echo $1-rows >rows" &&
		sb 1 node update --label-add "$1=yes" h3 && eventually 20 has_copy "$1" "$1-rows"
}

# ---- what only one release has stored ----

# Deploys routes that 0.3 treated differently: it ignored the routes and access rules in a
# container's labels, and let stacks share a host name.
fill_unguarded() {
	local stack
	project guarded <<-YAML || return
		services:
		  web:
		    image: lab/box
		    command: sh -c 'echo ok >/www/index.html; exec httpd -f -h /www'
		    stop_grace_period: 10ms
		    labels:
		      swarmbox.http.basic-auth-users: "ann:{SHA}$(printf right | openssl sha1 -binary | base64)"
		      swarmbox.http.new.host: new.test
		      swarmbox.http.new.port: "80"
		    deploy: {labels: {swarmbox.http.host: guarded.test, swarmbox.http.port: "80"}, update_config: {monitor: 1ms}}
	YAML
	for stack in guarded staging; do sb 1 stack deploy -c /root/guarded/compose.yaml $stack || return; done
	eventually 30 is 200 status guarded.test
}
check_unguarded() {
	check "the guard in a container's labels applies" eventually 20 is 401 status guarded.test
	check "  and admits its user" is 200 status guarded.test -u ann:right
	check "  their route is not served yet" is 404 status new.test
	check "  health names the shared host" has '^notice .*staging_web also claims requests for guarded.test' sb 1 health
	check "  the next deploy names the route" has 'now serves the route guarded_web.new' \
		sb 1 stack deploy -c /root/guarded/compose.yaml guarded
	check "  and serves it" eventually 10 is 200 status new.test -u ann:right
	check "  these stacks end" sb 1 stack rm guarded staging
}

# 0.5 spread replicas that share a volume over hosts, and reported success for a route whose port
# refuses connections.
fill_split() {
	sb 1 node update --label-add pair=yes h2 && sb 1 node update --label-add pair=yes h4 || return
	project pair <<-'YAML' && compose pair up -d --wait && is "h2 h4" hosts_of pair_split &&
		services:
		  split:
		    {image: lab/box, stop_signal: SIGKILL, restart: always, volumes: ["split:/v"],
		     deploy: {replicas: 2, placement: {constraints: [node.labels.pair==yes]}}}
		  deaf:
		    {image: lab/box, stop_signal: SIGKILL, restart: always, environment: [V=1],
		     labels: {swarmbox.http.host: deaf.test, swarmbox.http.port: 81},
		     deploy: {placement: {constraints: [node.hostname==h1]}}}
		volumes: {split: }
	YAML
		inside 2 pair_split 'touch /v/one' && inside 4 pair_split 'touch /v/two'
}
split_files() { { inside 2 pair_split 'ls /v' && inside 4 pair_split 'ls /v'; } | xargs; }
check_split() {
	check "health names replicas with separate data" eventually 20 \
		has "pair_split has separate data on .*forget pair_split --keep" sb 1 health
	check "  their up replaces nothing" keeps_containers compose pair up -d --wait
	x 1 sed -i s/V=1/V=2/ /root/pair/compose.yaml
	check "  a release only warns of a port that has always refused" has 'warning: pair_deaf: port 81' \
		compose pair up -d --wait --wait-timeout 60 --rollback-on-failure --force-recreate
	check "  and each replica keeps its data" is "one two" split_files
	check "  that project ends" eval 'compose pair down && eventually 20 sb 1 volume rm --force pair_split'
}

# 0.6 spread services that must run on the same host over several hosts.
fill_parted() {
	project cams <<-'YAML' && only_on 2 compose cams up -d --wait camera && only_on 4 compose cams up -d --wait &&
		x-box: &box {image: lab/box, stop_signal: SIGKILL, restart: always}
		services:
		  camera: {<<: *box, ipc: host, volumes: ["clips:/clips"]}
		  detector: {<<: *box, ipc: host}
		  web: *box
		volumes: {clips: }
	YAML
		is "h2 h4 h4" cams_hosts
}
cams_hosts() { for name in camera detector web; do hosts_of cams_$name; done | xargs; }
check_parted() {
	local advice="ipc: host.*'swarmbox service rebalance cams_detector'"
	check "up names parted neighbours, and replaces nothing" keeps_containers has "$advice" compose cams up -d --wait
	check "  health has a notice" eventually 20 has "^notice .*$advice" sb 1 health
	check "  its command" sb 1 service rebalance cams_detector
	check "  gathers only them" eventually 10 is "h2 h2 h4" cams_hosts
	check "  that project ends" compose cams down -v
}

fill_oddities() {
	case $MINOR in
	3) fill_unguarded ;;
	5) fill_split ;;
	6) fill_parted ;;
	esac
}
check_oddities() {
	case $MINOR in
	3) check_unguarded ;;
	5) check_split ;;
	6) check_parted ;;
	esac
}

fill_backups() {
	check "restic's image, and a bucket" eval 'restic_image_for_upgrade 1 2 3 4 && s3_start 0 && put 1 "$CREDENTIALS" /root/s3.env'
	CREDENTIALS=/root/s3.env check "backups off site" offsite_enable --schedule @yearly
	check "  have saved that project" eventually 120 offsite_is_idle
}

# Runs the functions above that the release supports, each as a check.
fill_old_swarm() {
	# The backup comes early, since restic takes seconds for each stack.
	! since 4 || { check "the page" sb 1 swarm update --web; fill_level_3 5; fill_backups; }
	if since 2; then fill_swarm 4 3; else check "objects of each kind" fill_first_release; fi
	check "services with ports and a volume" fill_services
	check "a volume without a constraint" fill_free
	check "a stopped service with data" fill_stopped
	check "a stack" fill_stack
	! since 3 || check "a project" fill_project
	! since 5 || fill_level_4
	! since 6 || fill_level_5
	! since 7 || fill_level_6
	check "what later releases do otherwise" fill_oddities
}
