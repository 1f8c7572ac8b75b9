#!/bin/bash
# Three whole machines with default settings: the kernels of h1 and h2 have WireGuard, and h3's lacks it.
# Their wire shows no request, and connections outlast a tunnel's crash and an upgrade.
# shellcheck source=tests/lab/lib.sh disable=SC2016,SC2317
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/machines.sh
. "$(dirname "$0")/../machines.sh"
machines_begin "machines with the kernel's WireGuard" 0

evidence() {
	local i
	on 1 swarmbox health
	for i in 1 2 3; do on $i tail -n 30 /run/swarmbox/swarmbox.log; done
}
in_web() { on "$1" sh -c 'docker exec $(docker ps -q --filter name=web) "$@"' - "${@:2}"; }
# hosts I COMMAND: the machines whose tasks answer when machine I repeats this command.
hosts() { on "$1" sh -c "for n in 1 2 3 4 5 6; do $2; done" | sort -u | xargs; }
on_the_wire() { if grep -qa "$1" "$(vms dir 1)"/../h?/packets.pcap; then echo readable; else echo unreadable; fi; }
kind() { on "$1" ip -d link show swarmbox0 | grep -owE 'wireguard|tun' | sort -u; }

make_box
mkdir -p "$LAB_TMP/box/www/cgi-bin"
printf '#!/bin/sh\necho; hostname\n' | install /dev/stdin "$LAB_TMP/box/www/cgi-bin/who"
printf '#!/bin/sh\necho; while echo tick; do sleep 0.2; done\n' | install /dev/stdin "$LAB_TMP/box/www/cgi-bin/ticks"
tar -C "$LAB_TMP/box" -cf "$LAB_TMP/box.tar" .
openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=shop.test \
	-addext subjectAltName=DNS:shop.test -keyout - -out - 2>/dev/null >"$LAB_TMP/site"
prepare() {
	put "$1" "$SWARMBOX" /usr/local/bin/swarmbox && on "$1" chmod +x /usr/local/bin/swarmbox &&
		on "$1" docker import - lab/box <"$LAB_TMP/box.tar"
}
deploy() {
	on 1 swarmbox secret create site - <"$LAB_TMP/site" && on 1 swarmbox network create -d overlay back &&
		on 1 swarmbox service create -q --name web --mode global --network back -p 8080:80 \
			--hostname '{{.Node.Hostname}}' -l swarmbox.http.host=shop.test -l swarmbox.http.port=80 \
			-l swarmbox.http.certificate=site lab/box httpd -f -h /www
}

check "a disk with Docker" vms image "$IMAGES/docker" docker.io docker-cli || lab_end
check "the machines start" vms up "$IMAGES"/{docker,docker,docker} || lab_end
needed "h3's kernel gets no WireGuard" on 3 sh -c 'echo install wireguard /bin/false >/etc/modprobe.d/lab.conf'
for i in 1 2 3; do needed "h$i gets the program and an image" prepare $i; done
needed "init, without flags" on 1 swarmbox init
token=$(on 1 swarmbox swarm join-token -q worker)
for i in 2 3; do needed "h$i joins" on $i swarmbox join --token "$token" "$(vms ip 1):2377"; done
needed "a service on each machine" deploy
for i in 1 2; do check "h$i's kernel encrypts" soon is wireguard kind $i; done
check "h3 encrypts by itself" soon is tun kind 3

for i in 1 2 3; do
	check "h$i's published port leads to all tasks" soon is "h1 h2 h3" \
		hosts $i "curl -s -m 20 'http://127.0.0.1:8080/cgi-bin/who?published-words'"
	check "h$i's task reaches all by name" soon is "h1 h2 h3" \
		hosts $i 'docker exec $(docker ps -q) timeout 20 wget -qO- "http://web/cgi-bin/who?private-words"'
done
check "HTTPS requests reach all tasks" soon is "h1 h2 h3" \
	hosts 2 "curl -sk -m 20 --resolve shop.test:443:$(vms ip 1) 'https://shop.test/cgi-bin/who?password-words'"
check "a client's plain request is answered" vms x 0 "curl -sf -m 20 'http://$(vms ip 2):8080/cgi-bin/who?public-words'"
check "  and the capture has it" is readable on_the_wire public-words
for word in published private password; do
	check "the capture lacks the $word words" is unreadable on_the_wire $word-words
done

# h2's task keeps a connection to each of the others.
for i in 1 3; do
	address=$(on $i sh -c 'docker inspect -f {{.NetworkSettings.Networks.back.IPAddress}} $(docker ps -q)')
	on 2 sh -c "docker exec -d \$(docker ps -q) wget -q -O /ticks$i http://$address/cgi-bin/ticks"
done
ticks() { in_web 2 grep -c tick "/ticks$1"; }
has_more_ticks() { [ "$(ticks "$1")" -gt "$2" ]; }
go_on() { soon has_more_ticks 1 $(($(ticks 1) + 5)) && soon has_more_ticks 3 $(($(ticks 3) + 5)); }
program() { on "$1" sh -c 'readlink /proc/$(pgrep -f "^swarmbox tunnel")/exe'; }
check "long connections" soon eval 'has_more_ticks 1 0 && has_more_ticks 3 0'
put 1 "$(version_new two)" /root/new
check "an upgrade" on 1 swarmbox upgrade /root/new
for i in 1 2 3; do check "  replaces h$i's tunnel" soon is /var/lib/swarmbox/swarmbox program $i; done
check "  the connections go on" go_on
check "the manager's daemon crashes" on 1 sh -c 'kill -9 $(cat /var/lib/swarmbox/lock)'
check "  the connections go on" go_on
for i in 2 3; do
	check "without it, h$i's tunnel crashes" on $i sh -c 'kill -9 $(pgrep -f "^swarmbox tunnel")'
	check "  the connections go on" go_on
done
check "h2's kernel still encrypts" is wireguard kind 2
check "the capture lacks their requests" is unreadable on_the_wire cgi-bin/ticks
finish
