# shellcheck shell=bash
# Fills a swarm with every kind of object, and with as many settings as can coexist. fill_swarm uses
# only what 0.2 has. Sourced after lib.sh, by the labs of upgrades and tests/golden/record.

# rest I METHOD PATH [CURL OPTION...]: a request to host I's API, which must succeed.
rest() {
	x "$1" curl -sS --fail-with-body -m $((10 + PATIENCE_S)) --unix-socket /run/swarmbox/docker.sock \
		-H 'Content-Type: application/json' -X "$2" "${@:4}" "http://swarm$3"
}

# fill_keys PREFIX: uses each command of the key-value store.
fill_keys() {
	local key
	for key in kept 'flagged?flags=18446744073709551615' 'first?cas=0' gone tree/a tree/b; do
		rest 1 PUT "/v1/kv/$1/$key" -d "value of ${key%\?*}" || return
	done
	rest 1 DELETE "/v1/kv/$1/gone" && rest 1 DELETE "/v1/kv/$1/kept?cas=1" &&
		rest 1 DELETE "/v1/kv/$1/tree/?recurse"
}

fill_settings() {
	sb 1 swarm update --task-history-limit 3 --cert-expiry 8760h --max-snapshots 2 \
		--snapshot-interval 5000 --web --web-name swarm.example.org &&
		sb 1 web token metrics && sb 1 web --read-only --name visitor &&
		sb 1 node update --label-add rack=a --label-add swarmbox.zone=eu h1
}

fill_networks() {
	sb 1 network create --attachable --label tier=front shop &&
		sb 1 network create --internal -o encrypted -o com.docker.network.driver.mtu=1300 --ipv6 \
			--subnet 10.9.0.0/24 --subnet fd00:9::/64 --gateway 10.9.0.254 \
			--ip-range 10.9.0.0/25 --aux-address printer=10.9.0.9 private
}

fill_payloads() {
	echo -n 'not a real password' | sb 1 secret create -l owner=shop password - &&
		echo -n '{{.Service.Name}}' | sb 1 config create -l owner=shop --template-driver golang site -
}

# Creates a server on each node. It answers at the published port 8080, as `web` in its network, and
# behind lb as host x.
fill_web() {
	sb 1 service create --name web --mode global --network name=shop,alias=www -p 8080:80 \
		--secret password --config source=site,target=/site,uid=1,gid=2,mode=0440 \
		-l swarmbox.http.host=x -l swarmbox.http.port=80 -l swarmbox.catalog.port=80 \
		--stop-grace-period 10ms --update-monitor 1ms --update-parallelism 0 \
		lab/box sh -c 'echo ok >/www/index.html; exec httpd -f -h /www'
}

# fill_copied HOST PEER: creates the service db, whose volume is on host HOST and is copied to host
# PEER.
fill_copied() {
	sb 1 node update --label-add data=yes "h$1" &&
		sb 1 service create --name db --constraint node.labels.data==yes --copy-every 1s \
			-l swarmbox.copy.wait=10m -l swarmbox.copy.max-age=24h --network shop \
			--mount source=data,target=/data,volume-slot --stop-grace-period 10ms \
			--update-monitor 1ms lab/box sleep 100000 &&
		sb 1 service exec db sh -c 'cd /data && echo first >rows && mkdir -m 750 folder &&
			ln rows folder/same && ln -s ../rows folder/link && mkfifo pipe && : >empty &&
			truncate -s 131072 long && echo end >>long && chown 1:2 long && chmod 4640 long &&
			touch -hd "2020-02-03 04:05:06" rows folder/link folder pipe empty long .' &&
		x "$1" python3 -c 'import os; os.setxattr("/var/lib/docker/volumes/data.1/_data/rows", "user.a", b"b")' &&
		sb 1 node update --label-add data=yes "h$2" &&
		eventually 20 has "on h$2, " sb 1 service ps db
}

fill_jobs() {
	sb 1 service create --name once --mode replicated-job --max-concurrent 1 lab/box true &&
		sb 1 service create -d --name yearly --mode global-job --schedule '0 0 29 2 *' \
			-l swarmbox.schedule.zone=UTC lab/box true
}

# Creates a service with many options. No node meets its constraint, so the options need not work in
# the lab. An update then gives the service a previous spec.
fill_options() {
	sb 1 service create -d --name options --constraint node.labels.rack==none \
		--placement-pref spread=node.labels.rack --replicas-max-per-node 2 \
		--autoscale 1-3:cpu=60 -l swarmbox.alert-after=1h --container-label c=d \
		--cap-add NET_ADMIN --cap-drop MKNOD --dns 192.0.2.53 --dns-option ndots:2 \
		--dns-search example.org --endpoint-mode dnsrr --entrypoint /entry -e 'A=ü "b"' \
		--generic-resource GPU=2 --group wheel --health-cmd true --health-interval 5s \
		--health-retries 4 --health-start-interval 1s --health-start-period 2s \
		--health-timeout 3s --host db:192.0.2.9 --hostname 'h-{{.Task.Slot}}' --init \
		--isolation default --limit-cpu 0.5 --limit-memory 64m --limit-pids 64 \
		--reserve-cpu 0.1 --reserve-memory 16m --log-driver json-file --log-opt max-size=1m \
		--mount type=bind,source=/srv,target=/b,readonly,bind-propagation=rslave \
		--mount source=v,target=/v,volume-nocopy,volume-label=x=y,volume-driver=local,volume-opt=o=ro \
		--mount type=tmpfs,target=/t,tmpfs-size=1m,tmpfs-mode=1777 \
		--network name=private,alias=all,driver-opt=x-o=p --oom-score-adj -5 \
		-p mode=host,published=5353,target=53,protocol=udp --read-only -t -u 1:2 -w /srv \
		--restart-condition on-failure --restart-delay 1s --restart-max-attempts 3 \
		--restart-window 2m --stop-signal SIGQUIT --stop-grace-period 0s \
		--sysctl net.core.somaxconn=1024 --ulimit nofile=1024:4096 \
		--update-delay 1s --update-failure-action rollback --update-max-failure-ratio 0.25 \
		--update-monitor 9s --update-order start-first --update-parallelism 2 \
		--rollback-delay 2s --rollback-failure-action continue --rollback-max-failure-ratio 0.5 \
		--rollback-monitor 8s --rollback-order start-first --rollback-parallelism 3 \
		lab/box -c 'x y' &&
		sb 1 service update -d --label-add updated=yes options &&
		rest 1 POST /services/create -d '{"Name":"raw","Labels":{"swarmbox.rebalance":"2"},"Unknown":{"kept":[1,null]},
			"Mode":{"Replicated":{"Replicas":0}},"TaskTemplate":{"Runtime":"container",
			"Placement":{"Platforms":[{"Architecture":"amd64","OS":"linux"}]},
			"ContainerSpec":{"Image":"lab/box","OpenStdin":true,"Privileges":{"CredentialSpec":null,
			"SELinuxContext":{"Disable":true,"User":"","Role":"","Type":"","Level":""},
			"NoNewPrivileges":true}}}}'
}

# fill_project: uses the features that 0.3 added. Writes /root/project/compose.yaml on host 1.
fill_project() {
	x 1 sh -c 'mkdir -p /root/project/site && cd /root/project && echo ok >site/index.html &&
		cat >compose.yaml' <<-'YAML' && sb 1 compose -f /root/project/compose.yaml up -d --wait
			x-quick: &quick {image: lab/box, stop_grace_period: 10ms, deploy: {update_config: {monitor: 1ms}}}
			services:
			  migrate:
			    <<: *quick
			    command: sh -c 'echo run >>/state/runs'
			    volumes: ["state:/state"]
			    # Otherwise 0.4 may create the volume away from app's folder.
			    deploy: {update_config: {monitor: 1ms}, placement: {constraints: [node.hostname==h1]}}
			  app:
			    <<: *quick
			    command: httpd -f -h /www
			    restart: always
			    container_name: the-app
			    shm_size: 32m
			    volumes: ["state:/state", "./site:/www:ro", "./uploads:/uploads", /scratch]
			    depends_on: {migrate: {condition: service_completed_successfully}}
			    labels:
			      traefik.enable: "true"
			      traefik.http.routers.app.rule: Host(`app.test`) && !PathPrefix(`/admin`)
			      traefik.http.routers.app.middlewares: limit
			      traefik.http.middlewares.limit.ratelimit.average: "1000"
			      traefik.http.services.app.loadbalancer.server.port: "80"
			  sidecar: {<<: *quick, command: sleep 100000, restart: always, network_mode: "service:app"}
			volumes: {state: {labels: {owner: shop}}}
		YAML
}

# fill_notes RELEASE: deploys the project `notes`, with what 0.4 has added, from host 1. Each start of its
# container adds a line to a folder, an anonymous volume and the container's own files.
fill_notes() {
	x 1 sh -c 'mkdir -p /root/notes && cat >/root/notes/compose.yaml' <<-YAML &&
		services:
		  app:
		    image: lab/box
		    command: sh -c 'echo $1 | tee -a /folder/starts /anonymous/starts /starts;
		      until rm /crash 2>/dev/null; do sleep 1; done; exit 3'
		    restart: always
		    stop_grace_period: 10ms
		    volumes: ["./data:/folder", /anonymous]
		    post_start: [{command: touch /hooked}]
		    labels: [swarmbox.backup=live]
		    deploy: {update_config: {monitor: 1ms}}
	YAML
		sb 1 compose -f /root/notes/compose.yaml up -d --wait
}
notes_starts() { sb 1 service exec notes_app sh -c "xargs <${1:-}/starts"; }
# notes_crash STARTS: makes the container of `notes` exit, and waits until it has restarted and its
# record of starts equals STARTS.
notes_crash() { d 1 exec "$(d 1 ps -qf name=notes)" touch /crash && eventually 20 is "$1" notes_starts; }

# fill_level_3 HOST: uses and checks the features that 0.4 added. HOST becomes autonomous.
fill_level_3() {
	check "an autonomous node" sb 1 node update --autonomous --heartbeat 10s "h$1"
	check "  stores its assignments" eventually 10 x "$1" test -s /var/lib/swarmbox/assignments
	check "defaults for routes" sb 1 swarm update --route-defaults response-timeout=10m
	check "a project with a folder" fill_notes one
	check "  a second release" fill_notes two
	check "  which succeeds" eventually 20 has '^2 .*succeeded' sb 1 stack history notes
	check "  a restart in place" notes_crash "two two"
	check "  and a deploy token" sb 1 web token --stack notes ci
}

# fill_blog RELEASE: commits and deploys the project `blog`, whose folder is under
# /var/lib/swarmbox-projects. Because ./pages contains a link, it is not sent as secrets, so each
# release stores a version of it.
fill_blog() {
	x 1 sh -c "mkdir -p /root/blog/pages /root/blog/uploads && cd /root/blog && cat >compose.yaml &&
		echo $1 >pages/index.html && ln -sf index.html pages/home &&
		echo logo >uploads/logo && echo unrotated >word &&
		git init -q && git config remote.origin.url https://example.org/blog.git && git add . &&
		git -c user.name=ann -c user.email=ann@example.org commit -qm $1" <<-'YAML' && blog_up --message "release $1"
			x-quick: &quick
			  image: lab/box
			  restart: always
			  stop_grace_period: 10ms
			  deploy: {update_config: {monitor: 1ms}, placement: {constraints: [node.hostname==h1]}}
			services:
			  db:
			    <<: *quick
			    command: sleep 100000
			    volumes: ["db:/db"]
			    secrets: [word]
			    labels: [swarmbox.backup.dump=echo rows, swarmbox.backup.load=cat >/db/loaded]
			  app:
			    <<: *quick
			    command: httpd -f -h /pages
			    volumes: ["./pages:/pages:ro", "./uploads:/uploads"]
			    depends_on: [db]
			volumes: {db: }
			secrets: {word: {file: word}}
		YAML
}
blog_up() { SWARMBOX_USER=ann sb 1 compose -f /root/blog/compose.yaml up -d --wait --folders=swarm "$@"; }
blog_files() { sb 1 service exec blog_app sh -c 'cat /pages/index.html /uploads/logo /uploads/photo | xargs'; }

# fill_level_4: uses and checks the features that 0.5 added. Each step also leaves entries in the
# audit log.
fill_level_4() {
	check "a project with its own folder" fill_blog one
	check "  to which a task writes" sb 1 service exec blog_app sh -c 'echo photo >/uploads/photo'
	check "  a rotated secret" eval 'echo rotated | sb 1 secret rotate -q blog_word -'
	check "  a second release" fill_blog two
	check "  which succeeds" eventually 20 has 'succeeded.*release two' sb 1 stack history blog
	check "  with its files and the data" is "two logo photo" blog_files
	check "a login for that stack" sb 1 web --name bob --stack blog --expires 30d
	check "a token that expires" sb 1 web token --expires 30d graphs
}

# fill_wiki RELEASE: commits and deploys the project `wiki`. Its replicas share a volume, it has a tracked
# file in a writable folder and a writable single file, and its database has a built image with a VOLUME.
fill_wiki() {
	x 1 sh -c "mkdir -p /root/wiki/skin /root/wiki/db && cd /root/wiki && cat >compose.yaml &&
		echo $1 >skin/style && echo default >settings && printf 'FROM lab/box\nVOLUME /pg\n' >db/Dockerfile &&
		git init -q && git add . && git -c user.name=ann -c user.email=ann@example.org commit -qm $1" <<-'YAML' &&
			x-quick: &quick {restart: always, stop_grace_period: 10ms}
			x-deploy: &deploy {update_config: {monitor: 1ms}, placement: {constraints: [node.hostname==h1]}}
			services:
			  web:
			    <<: *quick
			    image: lab/box
			    command: httpd -f -h /skin
			    volumes: ["pages:/pages", "./skin:/skin", "./settings:/settings"]
			    labels: {swarmbox.http.host: wiki.test, swarmbox.http.port: 80}
			    deploy: {<<: *deploy, replicas: 2}
			  db:
			    <<: *quick
			    build: db
			    command: sh -c 'echo rows >/pg/rows; exec sleep 100000'
			    environment: [PGDATA=/pg]
			    volumes: ["db:/pg", "unused:/unused"]
			    labels: [swarmbox.backup.dump=cat /pg/rows, swarmbox.backup.load=cat >/pg/loaded]
			    deploy: *deploy
			volumes: {pages: , db: , unused: }
		YAML
		wiki_up
}
wiki_up() { sb 1 compose -f /root/wiki/compose.yaml up -d --wait --folders=swarm; }
wiki_files() { sb 1 service exec wiki_web sh -c 'cat /skin/style /settings /pages/home | xargs'; }

# fill_level_5: uses and checks the features that 0.6 added.
fill_level_5() {
	local skin=/var/lib/swarmbox-projects/wiki/project/skin
	check "a project with replicas, and files that it can change" fill_wiki one
	check "  a task changes them" sb 1 service exec wiki_web sh -c 'echo edited >/settings && echo home >/pages/home'
	check "  an import replaces its folder" eval "sb 1 volume export -q $skin | x 1 sh -c 'cat >/root/skin.tar' &&
		sb 1 volume import -q $skin /root/skin.tar"
	check "  a second release" fill_wiki two
	check "  which succeeds" eventually 20 has '^2 .*succeeded' sb 1 stack history wiki
	check "  with its file and the data" is "two edited home" wiki_files
}

# fill_album RELEASE: deploys the project `album`, whose file chooses no host. One service has a
# setting that depends on the host, one reads a host path, and one can run anywhere. Only `compose
# run` writes to the volume.
fill_album() {
	x 1 sh -c 'mkdir -p /root/album /srv/photos && echo photo >/srv/photos/first &&
		cat >/root/album/compose.yaml' <<-YAML && album_compose up -d --wait
			x-quick: &quick
			  image: lab/box
			  restart: always
			  stop_grace_period: 10ms
			  deploy: {update_config: {monitor: 1ms}}
			services:
			  mail: {<<: *quick, extra_hosts: ["relay:host-gateway"]}
			  viewer: {<<: *quick, volumes: ["/srv/photos:/library:ro"]}
			  cache: {<<: *quick, environment: [RELEASE=$1], labels: {swarmbox.http.host: album.test, swarmbox.http.port: 80}}
			  tool: {image: lab/box, profiles: [tools], volumes: ["keys:/keys"]}
			volumes: {keys: }
		YAML
}
album_compose() { sb 1 compose -f /root/album/compose.yaml "$@"; }
album_tool() { album_compose run --rm -T tool sh -c "$1"; }

# fill_level_6: uses and checks the features that 0.7 added. fill_level_5 already creates the stores
# of tracked files.
fill_level_6() {
	check "a project with needs" fill_album one
	check "  its tool writes" album_tool 'echo key >/keys/first'
	check "  a second release" fill_album two
	check "  which succeeds" eventually 20 has '^2 .*succeeded' sb 1 stack history album
}

# fill_radio: deploys the project `radio`, whose file chooses no host. It publishes a port for only
# one IP version, and has a service that only a user starts again and a volume that is excluded from
# copies.
fill_radio() {
	x 1 sh -c 'mkdir -p /root/radio && echo tuned >/root/radio/word &&
		cat >/root/radio/compose.yaml' <<-'YAML' && radio_compose up -d --wait
			x-quick: &quick {image: lab/box, stop_grace_period: 10ms, deploy: {update_config: {monitor: 1ms}}}
			services:
			  player:
			    <<: *quick
			    restart: always
			    ports: ["0.0.0.0:8090:80"]
			    volumes: ["songs:/songs", "buffer:/buffer"]
			    secrets: [word]
			    labels: {swarmbox.backup.live: /buffer}
			    deploy: {update_config: {monitor: 1ms}, labels: {swarmbox.copy.exclude: /buffer}}
			  tuner: {<<: *quick, restart: "no"}
			volumes: {songs: , buffer: }
			secrets: {word: {file: word}}
		YAML
}
radio_compose() { sb 1 compose -f /root/radio/compose.yaml "$@"; }
radio_host() { sb 1 service ps -f desired-state=running --format '{{.Node}}' radio_player; }

# fill_level_7 HOST: uses and checks the features that 0.8 added. `radio` ends up on HOST. A swarm
# of 0.8 also encrypts its traffic.
fill_level_7() {
	check "a format for alerts" sb 1 swarm update --notify-format gotify
	check "a project that is one set" eval "sb 1 node update --availability pause h$1 && fill_radio &&
		sb 1 node update --availability active h$1"
	check "  with data" sb 1 service exec radio_player sh -c 'echo song >/songs/first'
	check "  moves" radio_compose move "h$1"
	check "  to that host" eventually 20 is "h$1" radio_host
	check "  and its services stop and start at once" eval 'radio_compose stop && radio_compose start'
}

# fill_swarm HOST PEER: fills the swarm with the functions above, each as a check. HOST and PEER go
# to fill_copied.
fill_swarm() {
	local part
	check "keys" fill_keys shop
	for part in settings networks payloads web jobs options; do check "$part" fill_$part; done
	check "a copied volume" fill_copied "$1" "$2"
}
