#!/bin/bash
# A swarm of two whole Debian 13 machines (tools/vms) on which SELinux enforces Debian's policy: h1, the
# manager, runs Docker, and h2 runs Podman.
# shellcheck disable=SC2317 # functions are called through check
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/machines.sh
. "$LAB_TREE/tests/lab/machines.sh"
# shellcheck source=tests/lab/restic.sh
. "$LAB_TREE/tests/lab/restic.sh"
restic_find
machines_begin "machines with SELinux" 0
export VMS_ARGS=security=selinux VMS_PREPARE=$LAB_TREE/tests/lab/install/selinux_image.sh
ENGINES=('' docker 'docker -H unix:///run/podman/podman.sock')
CONFINED='^system_u:system_r:container_t:s0:c[0-9]+,c[0-9]+'
# Filters out the expected denials: the three that the lab provokes, and those that Podman, systemd
# and semodule also cause without swarmbox. Only Podman runs nft.
EXPECTED='/entrypoint.*docker-init/d; /:c1\.c3 /d; /relabelfrom.*name="data"/d; /podman_t.*etc_runtime_t/d; /scontext=[^ ]*:systemd_/d; /comm="(nft|semodule)"/d'

box() { on 1 swarmbox "$@"; }
engine() { vms x "$1" "${ENGINES[$1]} $(printf '%q ' "${@:2}")"; }
compose() { on 1 env -C "/srv/$1" swarmbox compose --progress quiet "${@:2}"; }
# in_tasks I SERVICE COMMAND: runs COMMAND in each of the service's tasks on machine I.
in_tasks() {
	vms x "$1" "set -e; for c in \$(${ENGINES[$1]} ps -q -f name=$2); do
		${ENGINES[$1]} exec \$c sh -c '$3'; done" | xargs
}
page() { vms x 0 "curl -sSf -m 20 -H Host:shop.test http://$(vms ip "$1")/"; }
denials() { vms x "$1" "sed -nE 's/ (pid|ino|dev)=[^ ]+//g; s/.*avc: +denied +//p' /var/log/audit/audit.log | sort -u"; }
unexpected() { denials "$1" | sed -E "$EXPECTED"; }
evidence() {
	box service ps --no-trunc shop_web own_app
	for i in 1 2; do denials $i && on $i journalctl -q -n 30 -u swarmbox; done
}

# ---- the machines ----

start_docker() { vms x 1 "echo '{\"selinux-enabled\": true}' >/etc/docker/daemon.json && systemctl enable --now docker"; }
install_package() {
	put "$1" "$LAB_TMP/release/swarmbox-linux-amd64.deb" /tmp/swarmbox.deb && on "$1" dpkg -i /tmp/swarmbox.deb
}
import_box() { tar -C "$LAB_TMP/box" -c . | engine "$1" import - lab/box; }
join_as_told() { vms x 2 "$(box swarm join-token worker | grep -o 'swarmbox .*join .*--token.*')"; }

make_box
needed "the package" "$LAB_TREE/tools/release/pack" "$LAB_TMP/release" 1.0.0 "amd64=$SWARMBOX"
check "a labelled disk" vms image "$IMAGES/selinux" selinux-basics selinux-policy-default auditd \
	docker.io docker-cli podman aardvark-dns nftables || lab_end
check "the machines start" vms up "$IMAGES/selinux" "$IMAGES/selinux" || lab_end
needed "h1 starts Docker" start_docker
needed "h2 offers Podman's socket" on 2 systemctl enable --now podman.socket
for i in 1 2; do
	needed "h$i enforces" is Enforcing on $i getenforce
	needed "h$i has an image" import_box $i
	needed "h$i installs the package" install_package $i
done
needed "init" box init
needed "join" join_as_told

# ---- a project in a checkout ----

write_projects() {
	vms x 1 'mkdir -p /srv/shop/data /srv/shop/site /srv/own && cd /srv && echo secret >shop/key &&
		echo welcome >shop/site/index.html && echo setting >own/app.conf' &&
		put 1 "$LAB_TMP/shop.yml" /srv/shop/compose.yml && put 1 "$LAB_TMP/own.yml" /srv/own/compose.yml
}
cat >"$LAB_TMP/shop.yml" <<'END'
services:
  web:
    image: lab/box
    command: httpd -f -p 80 -h /site
    stop_signal: SIGKILL
    secrets: [key]
    configs: [motd]
    extra_hosts: ["far.test:192.0.2.9"]
    volumes: ["./data:/data:z", "./site:/site:ro", "store:/store"]
    deploy:
      replicas: 2
      labels: {swarmbox.http.host: shop.test, swarmbox.http.port: "80"}
secrets: {key: {file: key}}
configs: {motd: {content: "config\n"}}
volumes: {store: {}}
END
cat >"$LAB_TMP/own.yml" <<'END'
services:
  app:
    image: lab/box
    command: sleep 9999
    stop_signal: SIGKILL
    volumes: ["./data:/data", "./app.conf:/app.conf"]
END

# works WHEN I ROWS: on machine I, both replicas have all their files, and these rows in their data.
works() {
	local all="secret config welcome 192.0.2.9 $3 $3"
	needed "$1: both replicas read and write their mounts on h$2" soon is "$all $all" in_tasks "$2" shop_web \
		'touch /data/rows /store/rows && mkdir -p /data/sub /store/sub && cat /run/secrets/key /motd &&
		wget -qO- http://web/ && grep far.test /etc/hosts | cut -f 1 && cat /data/rows /store/rows'
	check "$1: they are confined" has "$CONFINED" in_tasks "$2" shop_web 'tr -d "\0" </proc/self/attr/current'
	for i in 1 2; do check "$1: h$i serves the route" soon is welcome page $i; done
}
write_rows() { in_tasks "$1" shop_web "echo $2 | tee /data/rows >/store/rows"; }

read_private() {
	vms x "$1" 'mkdir /srv/private && echo x >/srv/private/file && chcon -R -t container_file_t -l s0:c1,c2,c3 /srv/private' &&
		engine "$1" run --rm --network none -v /srv/private:/private lab/box cat /private/file
}

needed "two checkouts" write_projects
for i in 1 2; do check "h$i's containers cannot read another's folder" fails "t open .* Permission denied" read_private $i; done
# Debian's engines relabel only files that already have a label for containers.
check "the engine must not apply :z" has "lsetxattr.*permission denied" compose shop up -d --wait
check "the doctor names the remedy" has "chcon -R -t container_file_t -l s0 /srv/shop/data" box doctor
needed "which applies" on 1 chcon -R -t container_file_t -l s0 /srv/shop/data
needed "up" compose shop up -d --wait
needed "the tasks write" write_rows 1 first
works deployed 1 first

needed "the folder moves, with its volume" box volume move /srv/shop/data h2
works moved 2 first

# ---- a project's own folder ----

needed "a project in its own folder, without :z" compose own up -d --wait --folders=swarm
own() { compose own exec -T app sh -c "$1" | xargs; }
check "its task writes to a new folder, and to a release's file" is "row setting" \
	own 'echo row >/data/rows && touch /app.conf && cat /data/rows /app.conf'
check "a new release" eval 'vms x 1 "echo changed >/srv/own/app.conf" && compose own up -d --wait'
check "  is writable, too" is "row changed" own 'touch /app.conf && cat /data/rows /app.conf'

# ---- restores ----

import_restic() { engine "$1" import -c 'ENV PATH=/usr/bin:/bin' - "$RESTIC_IMAGE" <"$LAB_TMP/restic-image.tar"; }
CLIENT=$(vms ip 1) CLIENT=${CLIENT%.*}.1
mkdir "$LAB_TMP/offsite"
vms x 0 "exec $RCLONE serve restic --config '' --addr $CLIENT:8000 $LAB_TMP/offsite" &>"$LAB_TMP/rest.log" &
needed "restic's image" eval 'restic_image && import_restic 1 && import_restic 2'
needed "backups begin" box offsite enable "rest:http://$CLIENT:8000/lab"
needed "a backup" box offsite run
needed "the tasks write again" write_rows 2 second
needed "a restore" box offsite restore --stack shop
works restored 2 first

# ---- init: true ----

needed "a service with an init" box service create -d --name tini --init --constraint node.hostname==h1 lab/box sleep 9999
check "the doctor names the remedy" soon has "tini the engine's program for 'init: true'" box doctor
REMEDY=$(box doctor | grep -o "echo '(allow container_t.*init.cil")
needed "which applies" vms x 1 "$REMEDY"
check "the service runs under the init" soon is docker-init in_tasks 1 tini 'cat /proc/1/comm'

for i in 1 2; do
	check "h$i's doctor has nothing to say of SELinux" not has SELinux vms x $i 'swarmbox doctor; [ $? != 1 ]'
	check "h$i has denied nothing but the tries" is '' unexpected $i
done
finish
