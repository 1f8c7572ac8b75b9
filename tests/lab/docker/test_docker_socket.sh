#!/bin/bash
# swarmbox at Docker's own socket, under systemd: over SSH, through restarts of the engine with and without
# socket activation, through a reboot, and until the package is removed.
# shellcheck source=tests/lab/lib.sh disable=SC2317,SC2016
. "$(dirname "$0")/../lib.sh"
LAB_INIT=systemd lab_begin 2

run() { x "$1" sh -c "${*:2}"; }
sees_swarm() { has 'web .* 1/1' x 1 docker service ls; }
bare() { x "$1" docker -H unix:///var/run/swarmbox-engine.sock "${@:2}"; }
tool_sees_swarm() { has web x 1 docker exec tool /box -H unix:///sock service ls; }
group_of() { run 1 "stat -Lc '%G %a' $1"; }
boot_id() { "$LAB" pid 1; }

check "a package" env SOURCE_DATE_EPOCH=1 "$LAB_TREE/tools/release/pack" "$LAB_TMP/release" 1.0.0 "amd64=$SWARMBOX"
for i in 1 2; do
	run $i 'rm -f /usr/sbin/policy-rc.d; cat >/root/swarmbox.deb' <"$LAB_TMP/release/swarmbox-linux-amd64.deb"
	check "host $i installs it" run $i dpkg -i /root/swarmbox.deb
done
check "init mentions the command" has "swarmbox docker-socket on" run 1 'swarmbox init && swarmbox leave --force'
check "Docker's own swarm" x 2 docker swarm init --advertise-addr "$(address 2)"
check "  is not hidden" fails "Docker's swarm mode.*'docker swarm leave'" x 2 swarmbox docker-socket on
check "  and init names it" fails "address in use: if Docker's own swarm mode" x 2 swarmbox init
check "  docker leaves it" x 2 docker swarm leave --force
for i in 1 2; do check "host $i: on" has '^on: ' x $i swarmbox docker-socket on; done
check "on again changes nothing" has '^on: ' x 1 swarmbox docker-socket on
check "docker runs a container outside a swarm" is hello x 1 docker run --rm lab/box echo hello
check "docker swarm init" x 1 docker swarm init --advertise-addr "$(address 1)"
check "docker swarm join" x 2 docker swarm join --token "$(x 1 docker swarm join-token -q worker)" "$(address 1)"
check "  make swarmbox's swarm" eventually 10 has 'h2 .*Ready' x 1 swarmbox node ls
check "  and leave the engine's mode off" is inactive bare 2 info -f '{{.Swarm.LocalNodeState}}'
check "docker service create" x 1 docker service create -q --name web --constraint node.role==manager lab/box
check "docker service ls" sees_swarm
mkdir "$LAB_TMP/bin"
printf '#!/bin/sh\nexec /usr/bin/ssh -i %s -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null "$@"\n' \
	"$(dirname "$("$LAB" dir 1)")/key" >"$LAB_TMP/bin/ssh"
chmod +x "$LAB_TMP/bin/ssh"
check "docker -H ssh://" has web x 0 env PATH="$LAB_TMP/bin:$PATH" docker -H "ssh://root@$("$LAB" ip 1)" service ls
check "a container that mounts the socket" x 1 docker run -d --name tool --restart always \
	-v /var/run/docker.sock:/sock -v /usr/bin/swarmbox:/box lab/box
check "  sees the swarm" tool_sees_swarm
check "so does a container that mounts the socket's folder" has web x 1 docker run --rm \
	-v /var/run:/host/run -v /usr/bin/swarmbox:/box --entrypoint /box lab/box -H unix:///host/run/docker.sock service ls

# still_works: succeeds if clients reach the swarm and the engine, and the sockets belong to the
# group docker.
still_works() {
	eventually 30 sees_swarm && eventually 10 tool_sees_swarm && has tool bare 1 ps &&
		is "docker 660" group_of /var/run/docker.sock && is "docker 660" group_of /var/run/swarmbox-engine.sock &&
		is docker x 1 stat -c %G /var/run/docker.sock
}
while read -r command; do
	check "$command" run 1 "$command"
	check "  it still works" still_works
done <<'END'
systemctl restart docker
systemctl restart docker.socket docker
systemctl stop docker && docker ps
systemctl restart swarmbox
systemctl stop swarmbox && docker ps && systemctl start swarmbox
END
reboot_host() {
	local before
	before=$(boot_id) && x 1 systemctl --no-block reboot && eventually 60 not is "$before" boot_id
}
check "a reboot" reboot_host
check "  it still works, also in the container that the engine has started" still_works

check "autolock" run 1 'swarmbox swarm update --autolock=true && swarmbox swarm unlock-key -q >/root/key'
check "a reboot locks the manager" reboot_host
check "  docker says so" eventually 30 is locked x 1 docker info -f '{{.Swarm.LocalNodeState}}'
check "  and shows no service" fails "needs to be unlocked" x 1 docker service ls
check "  but the containers" eventually 30 has tool x 1 docker ps
check "  and the engine's version" is "$(bare 1 version -f '{{.Server.Version}}')" \
	x 1 docker version -f '{{.Server.Version}}'
check "  and it runs a container" is hello run 1 'echo hello | docker run -i --rm lab/box cat'
check "  but prunes no volume" fails "this node is locked" x 1 docker volume prune -f
check "  off closes swarmbox's socket" has "needs to be unlocked" run 1 \
	'swarmbox docker-socket off && docker -H unix:///run/swarmbox/docker.sock ps'
check "  on opens it again" has tool run 1 'swarmbox docker-socket on && docker ps'
check "  docker unlocks it" run 1 'docker swarm unlock </root/key && swarmbox swarm update --autolock=false'
check "  it still works" still_works

check "the engine makes its socket itself" run 1 \
	'sed "/docker.socket/d; s,-H fd://,," /lib/systemd/system/docker.service >/etc/systemd/system/docker.service &&
	systemctl -q disable --now docker.socket && systemctl daemon-reload && systemctl restart docker'
check "  it still works" still_works
check "that engine restarts" x 1 systemctl restart docker
check "  it still works" still_works

check "off" has '^off' x 1 swarmbox docker-socket off
check "  docker sees the bare engine" fails "not a swarm manager" x 1 docker service ls
check "  the node still has its engine" x 1 swarmbox service scale web=2
check "  no unit stays" is "" run 1 'find /etc/systemd -name "*docker-socket*"'
check "removing the package" run 2 dpkg -r swarmbox
check "  undoes it" is inactive x 2 docker info -f '{{.Swarm.LocalNodeState}}'
check "  leaves no file" is "" run 2 'find /etc/systemd /run/*.sock /var/lib/swarmbox -name "*docker-socket*" -o -name "swarmbox-*"'
check "  and no process" eventually 10 not x 2 pidof swarmbox
lab_end
