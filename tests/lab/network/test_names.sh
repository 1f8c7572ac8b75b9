#!/bin/bash
# Names beside other DNS servers: port 53, the settings of service, engine and host, names that must not
# cross networks, and tasks that are not healthy yet. h1 has the host's settings, h2 the engine's.
. "$(dirname "$0")/../lib.sh"
lab_begin 2
SERVER=$LAB_TREE/tests/lab/name_server.py
H1=$("$LAB" ip 1) H2=$("$LAB" ip 2)
WIRE=${H1%.*}
PYTHON=()
for folder in /usr /lib /lib64 "$SERVER"; do PYTHON+=("--mount=type=bind,readonly,source=$folder,target=$folder"); done
is_podman() { [[ ${LAB_ENGINE:-} == *podman* ]]; }

# spawn I NAME ARG...: runs name_server.py on host I until `end I NAME`, or the test's end.
spawn() { x "$1" sh -c '"$@" >/dev/null 2>&1 & echo $! >"$0"' "$LAB_TMP/$2.pid" python3 "$SERVER" "${@:3}"; }
end() { x "$1" kill "$(cat "$LAB_TMP/$2.pid")"; }
# Taking the lab down does not stop programs that run outside its hosts.
trap 'cat "$LAB_TMP"/wire*.pid | xargs -r kill; lab_leave' EXIT
on() { sb 1 service create -d -q --no-resolve-image --name "$2" --constraint "node.hostname==h$1" "${@:3}" >/dev/null; }
task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=$2" | grep -m1 .; }
in_task() { local id; id=$(task "$1" "$2") && d "$1" exec "$id" "${@:3}"; }
# ask I SERVICE PROTOCOL SERVER NAME: sends a DNS query from the task's network namespace.
ask() {
	local id
	id=$(task "$1" "$2") &&
		x "$1" nsenter -n -t "$(d "$1" inspect -f '{{.State.Pid}}' "$id")" python3 "$SERVER" ask "${@:3}"
}
# resolve I SERVICE NAME: the address that the task's C library finds.
resolve() { in_task "$1" "$2" ping -c1 -W1 -w1 "$3" 2>&1 | sed -n '1{s/^PING [^(]*(\([^)]*\)).*/\1/;p}'; }
who() { in_task "$1" "$2" timeout 5 wget -qO- "$3/cgi-bin/who" | cut -d' ' -f1; }
vip() { sb 1 dns query "$1"; }
outside() { x 0 python3 "$SERVER" ask "$1" "$2" a.test; }
both_answer() { is "$1" outside udp "$2" && is "$1" outside tcp "$2"; }
names_work() { for p in udp tcp; do is "$(vip db.a)" ask "$1" "$2" "$p" 10.9.1.1 db || return; done; }

for i in 1 2 3; do
	[ $i = 1 ] || x 0 ip addr add "$WIRE.$i/24" dev br0
	spawn 0 "wire$i" serve "$WIRE.$i" "192.0.2.$i"
done
spawn 1 resolver serve 0.0.0.0 192.0.2.11
"$LAB" stop 2
echo "{\"dns\": [\"$WIRE.3\"], \"dns-search\": [\"engine.test\"], \"dns-opts\": [\"attempts:4\"]}" \
	>"$("$LAB" dir 2)/etc-docker/daemon.json"
"$LAB" start 2
check "a host has its own server on 0.0.0.0:53" eventually 5 both_answer 192.0.2.11 "$H1"
check "init" sb 1 init --advertise-addr "$(address 1)"
check "a worker joins" join 2 --token "$(token 1 worker)" "$(address 1)"
sb 1 network create -d overlay --subnet 10.9.1.0/24 a >/dev/null
sb 1 network create -d overlay proxy >/dev/null
x 1 sh -c 'printf "nameserver %s\nsearch late.example\noptions timeout:7\n" "$1" >/etc/resolv.conf' - "$WIRE.1"
on 2 db --network a --hostname own -p 8083:80 lab/box
on 1 web --network a --hostname neighbour -p 8081:80 lab/box
on 1 foreign --hostname db -p 8082:80 lab/box
on 1 search --network a -p 8084:80 --dns-search mine.example lab/box
on 1 chooser --network a -p 8085:80 --dns "$WIRE.2" lab/box
on 2 peer --network a --replicas 2 --hostname 'peer{{.Task.Slot}}' --health-cmd false --health-start-period 1h lab/box
cat >"$LAB_TMP/blog.yml" <<'END'
services: {store: {image: lab/box, hostname: store, networks: [proxy], deploy: {placement: {constraints: [node.hostname==h1]}}}}
networks: {proxy: {external: true}}
END
cat >"$LAB_TMP/shop.yml" <<'END'
services:
  store: {image: lab/box, hostname: ours, deploy: {placement: {constraints: [node.hostname==h2]}}}
  web: {image: lab/box, networks: [default, proxy], depends_on: [store], deploy: {placement: {constraints: [node.hostname==h1]}}}
networks: {proxy: {external: true}}
END
for stack in blog shop; do sb 1 stack deploy -d -q --resolve-image never -c "$LAB_TMP/$stack.yml" $stack >/dev/null; done
check "the tasks run" eventually 20 is 6 running 1

check "names work beside the host's server" eventually 10 names_work 1 web
check "  which still answers" both_answer 192.0.2.11 "$H1"
for service in web search chooser; do
	check "$service finds its own db, not a foreign host name" eventually 10 is own who 1 $service db
done
if is_podman; then
	skip "127.0.0.11, and daemon.json" "Podman has neither"
else
	check "also by 127.0.0.11" is "$(vip db.a)" ask 1 web udp 127.0.0.11 db
	check "a task in the ingress network alone does not find its neighbour's" is "code 3" ask 1 foreign udp 127.0.0.11 neighbour
	check "the engine's servers count" is 192.0.2.3 resolve 2 db a.test
	check "  and its search list and options" is $'nameserver 10.9.1.1\nsearch engine.test\noptions attempts:4 ndots:0' \
		in_task 2 db cat /etc/resolv.conf
fi
check "a stack's own service wins over a shared network's" eventually 10 is ours who 1 shop_web store
check "  which has its full name" eventually 10 is store who 1 shop_web store.proxy

check "the host's server answers outside names" is 192.0.2.1 resolve 1 web a.test
check "a service's own server replaces it" is 192.0.2.2 resolve 1 chooser a.test
check "the host's later search list counts" has '^search late.example$' in_task 1 web cat /etc/resolv.conf
check "  and its options" has '^options.* timeout:7' in_task 1 web cat /etc/resolv.conf
check "a service's search list replaces it" is "search mine.example" in_task 1 search grep ^search /etc/resolv.conf
check "a name without a dot resolves outside" is 192.0.2.1 resolve 1 web printer
check "the operator keeps such names inside" sb 1 swarm update --short-names inside
check "  and then it does not exist" eventually 5 is "code 3" ask 1 web udp 10.9.1.1 printer
x 1 sh -c 'echo "nameserver $1" >/etc/resolv.conf' - "$WIRE.2"
check "the host's new server counts, despite the cache" eventually 5 is 192.0.2.2 resolve 1 web a.test

count() { in_task 1 web nslookup -type=a "$1" | grep -c '^Name:' || true; }
check "all.tasks lists the tasks that are not healthy yet" eventually 10 is 2 count all.tasks.peer
check "  and tasks does not" is 0 count tasks.peer
check "  and their host names resolve on other nodes" has '^10[.]9[.]1[.]' ask 1 web udp 10.9.1.1 peer2

# Prints the SELinux types of the task's files. The kernel stores these labels even if it does not
# run SELinux.
labels() {
	x 1 sh -c 'find /run/swarmbox/tasks/"$1"* -type f' - "$(sb 1 service ps -q labelled)" |
		x 1 python3 -c 'import os; print(*(os.getxattr(f.strip(), "security.selinux").split(b":")[2].decode() for f in open(0)))'
}
echo x | sb 1 secret create key - >/dev/null
echo x | sb 1 config create settings - >/dev/null
check "the host's files have SELinux labels" x 1 python3 -c \
	'import os; os.setxattr("/run", "security.selinux", b"system_u:object_r:var_run_t:s0")'
on 1 labelled --network a -p 8086:80 --secret key --config settings lab/box
files="container_file_t container_file_t"
is_podman || files+=" container_file_t"
check "  so secret, config and resolv.conf get the type for containers" eventually 10 is "$files" labels

# beside WHAT ANSWER: h2 answers at port 53, and its task still finds names.
beside() {
	check "$1 answers at port 53" eventually 15 both_answer "$2" "$H2"
	check "  and names work beside it" names_work 2 db
}
is_free() { is "" x 2 ss -Hlntu 'sport = 53'; }
serve=(--stop-signal SIGKILL "${PYTHON[@]}" lab/box /usr/bin/python3 "$SERVER" serve 0.0.0.0)
d 2 run -d --name hole -p 53:53/udp -p 53:53 "${serve[@]}" 192.0.2.21 >/dev/null
beside "a plain container" 192.0.2.21
d 2 rm -f hole >/dev/null
end 1 resolver
on 2 hole -p 53:53/udp -p 53:53 "${serve[@]}" 192.0.2.22
beside "a service with ingress ports" 192.0.2.22
check "  also through the other node" eventually 10 both_answer 192.0.2.22 "$H1"
check "  where names work, too" names_work 1 web
check "the doctor finds nothing" eventually 10 has ' 0 problems found' sb 1 network doctor
check "without a task, that service" sb 1 service scale -d hole=0
check "  refuses its clients" eventually 10 has 'Connection refused' outside tcp "$H1"
check "  but not the questions to dns" names_work 1 web
sb 1 service rm hole >/dev/null
errors() { x "$1" cat /run/swarmbox/swarmbox.log | grep 'error.* dns' || true; }
check "dns logs to that file" has 'dns: listens at' x 1 cat /run/swarmbox/swarmbox.log
for i in 1 2; do check "h$i logged no error of dns" is "" errors $i; done

check "the port is free" eventually 10 is_free
on 2 hole -p mode=host,published=53,target=53,protocol=udp -p mode=host,published=53,target=53 "${serve[@]}" 192.0.2.23
beside "a service in host mode" 192.0.2.23
sb 1 service rm hole >/dev/null
check "the port is free" eventually 10 is_free
on 2 hole --network host "${serve[@]}" 192.0.2.24
beside "a service in the host's network" 192.0.2.24
x 2 nft flush ruleset
check "names return after a flush of all rules" eventually 15 names_work 2 db
sb 1 service rm hole peer labelled >/dev/null

x 0 ip addr add "$WIRE.4/24" dev br0
spawn 0 wire4 silent "$WIRE.4"
x 1 sh -c 'echo "nameserver $1" >/etc/resolv.conf' - "$WIRE.4"
reported() { ask 1 web udp 10.9.1.1 "n$RANDOM.test" && has 'h1.*DNS servers in /etc/resolv.conf do not answer' sb 1 health; }
check "health names silent servers" eventually 30 reported
x 1 sh -c 'echo "nameserver $1" >/etc/resolv.conf' - "$WIRE.1"
mended() { is 192.0.2.1 resolve 1 web a.test && has 'All is well' sb 1 health; }
check "  until they are replaced" eventually 15 mended

sb_signal 2 STOP "$DAEMON"
sb_signal 2 KILL " dns "
check "dns has lost its port" eventually 5 is "" x 2 ss -Hlnt 'sport = 253'
x 2 sh -c 'busybox httpd -f -p 0.0.0.0:253 >/dev/null 2>&1 & echo $! >"$0"' "$LAB_TMP/other.pid"
check "another program takes it" eventually 5 has ':253 ' x 2 ss -Hlnt
sb_signal 2 CONT "$DAEMON"
check "  health names that" eventually 15 has 'h2.*dns cannot listen at 10.9.1.1:253' sb 1 health
end 2 other
check "  until the program ends" eventually 30 has 'All is well' sb 1 health
lab_end
