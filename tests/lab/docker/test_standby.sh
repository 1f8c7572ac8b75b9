#!/bin/bash
# Without a service manager: what outlives the daemon, and swarmbox at Docker's socket.
# test_traffic_outlives_daemon.sh and test_docker_socket.sh have the same under systemd.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
lab_begin 1
mkdir "$LAB_TMP/bin"
cp "$SWARMBOX" "$LAB_TMP/bin/swarmbox"
SWARMBOX=$LAB_TMP/bin/swarmbox

pid() { x 1 pgrep -f "^swarmbox $1 "; }
pids() { for name; do pid "$name" || return; done; }
has_no_daemon() { is "" daemon 1; }
end_daemon() { sb_signal 1 "$1" "$DAEMON" && eventually 10 has_no_daemon; }
tool() { x 1 docker exec "$(x 1 docker ps -q -f name=tool)" "$@"; }
asks_swarm() { has 'tool .* 1/1' tool /box -H unix:///sock service ls; }
route() { x 1 curl -sSf -m 5 -H Host:x http://127.0.0.1/cgi-bin/who; }
mounted=(--mount "type=bind,src=$SWARMBOX,dst=/box")

check "a daemon outside a swarm" start 1
check "  has no standby" not pid standby
check "docker-socket on" has '^on: .* leads to swarmbox; the bare engine' sb 1 docker-socket on
check "docker creates a swarm" x 1 docker swarm init --advertise-addr "$(address 1)"
check "  which is not the engine's" is inactive \
	x 1 docker -H unix:///run/swarmbox-engine.sock info -f '{{.Swarm.LocalNodeState}}'
check "a task that mounts the socket" sb 1 service create -q --name tool "${mounted[@]}" \
	--mount type=bind,src=/var/run/docker.sock,dst=/sock --label swarmbox.http.host=x \
	--label swarmbox.http.port=80 lab/box
check "  sees the swarm" eventually 5 asks_swarm
check "so does a plain container" has tool x 1 docker run --rm --network none "${mounted[@]}" \
	-v /var/run/docker.sock:/sock lab/box /box -H unix:///sock service ls
check "lb serves" eventually 5 route
container=$(x 1 docker ps -q -f name=tool)
before=$(pids lb dns standby)

check "the daemon is killed" end_daemon KILL
sb 1 node ls >"$LAB_TMP/waited" 2>&1 &
check "  lb serves" route
check "  the next daemon starts" start 1
check "  and answers a client that has waited" wait $! || cat "$LAB_TMP/waited"
check "  with the same helpers" is "$before" pids lb dns standby

# fails_to_start: starts a daemon that fails after it has taken over the API's socket.
fails_to_start() {
	x 1 python3 - "$SWARMBOX" <<-'END'
		import socket, subprocess, sys
		with socket.create_server(("", 2377)):
		    start = subprocess.run([sys.argv[1], "manager", "--foreground=false"], capture_output=True)
		assert b"2377" in start.stderr and start.returncode == 1, start
	END
}
has_socket() { x 1 test -S /run/swarmbox/docker.sock; }
fails_until_no_client_waits() { fails_to_start && not has_socket; }
check "after another crash, a start fails" eval 'end_daemon KILL && fails_to_start'
check "  and leaves the standby its socket" has_socket
check "  failing starts keep no client waiting for ever" eventually 15 fails_until_no_client_waits
x 1 sh -c ': >/run/swarmbox/swarmbox.log' # without their errors
check "  the next one works, with the same helpers" eval 'start 1 && is "$before" pids lb dns standby'

x 1 sh -c 'echo restart >/run/swarmbox/stopping'
check "a restart, as OpenRC and procd announce it" end_daemon TERM
check "  keeps lb" route
check "  and the others" eval 'start 1 && is "$before" pids lb dns standby'

before=$(pids dns standby)
# Sends Traefik's requests while the daemon stops: the services, the version, and then each
# service's tasks. The engine is slow.
ask_through_stop() {
	x 1 python3 - "$(daemon 1)" "$(x 1 pgrep -ox dockerd)" <<-END
		import http.client, os, signal, socket, sys, threading
		api, engine = http.client.HTTPConnection("d"), int(sys.argv[2])
		for path in ["/services", "/version"] + ["/tasks"] * 20:
		    if not api.sock:
		        api.sock = socket.socket(socket.AF_UNIX)
		        api.sock.connect("/run/swarmbox/docker.sock")
		    api.request("GET", path)
		    answer = api.getresponse()
		    assert answer.read() and answer.status == 200
		    if path == "/services":
		        os.kill(engine, signal.SIGSTOP)
		        threading.Timer(0.4, os.kill, (engine, signal.SIGCONT)).start()
		        os.kill(int(sys.argv[1]), signal.SIGTERM)
	END
}
check "a stop lets a client finish its questions" ask_through_stop
check "  and ends the daemon" eventually 10 has_no_daemon
check "  which starts again" start 1
check "an explicit stop" end_daemon TERM
check "  closes lb's port" eventually 5 exits 7 route
check "  commands say so" fails "cannot reach the manager" sb 1 service ls
check "  tasks hear it, too" eventually 5 fails "daemon does not run" tool /box -H unix:///sock service ls
check "  a prune is refused" fails "daemon does not run" x 1 docker volume prune -f
check "  docker ps works" is "$container" x 1 docker ps -q -f name=tool
check "  and logs no error" not x 1 grep -w error /run/swarmbox/swarmbox.log
check "the next daemon" start 1
check "  has the same dns and standby" is "$before" pids dns standby
check "  the task has a working socket" eventually 5 asks_swarm
check "  and was never replaced" is "$container" x 1 docker ps -aq -f name=tool

end_dns() { sb_signal 1 KILL ' dns ' && has 'h1.* dns keeps ending .signal 9' sb 1 health; }
check "a helper that keeps ending is a problem" eventually 15 end_dns

check "docker-socket off" has '^off' sb 1 docker-socket off
check "  docker sees the bare engine" fails "not a swarm manager" x 1 docker service ls
check "  and the daemon does" has tool api 1 ps
check "standby end spares a running daemon's helpers" fails "stop it first" sb 1 standby end
x 1 sh -c "echo $("$LAB" ip 1) alias.test >>/etc/hosts"
x 1 sh -c "echo $("$LAB" ip 2) h1.other.test >>/etc/hosts"
for host in unix:///run/none.sock tcp://127.0.0.1:1 tcp://localhost tcp://H1:2376 ssh://root@h1 \
	tcp://alias.test:2376/ ssh://root@h1:22/run/swarmbox/docker.sock; do
	check "  also with -H $host" fails "the daemon is running" sb 1 standby end -H $host
done

# ask_slowly SECONDS: starts a request that takes that long. Its answer goes to $LAB_TMP/slow.
ask_slowly() {
	tool sh -c "rm -f /tmp/asked; cd /www/cgi-bin
		echo '#!/bin/sh' >slow; echo 'touch /tmp/asked; sleep $1; echo; echo done' >>slow; chmod +x slow"
	x 1 curl -sS -H Host:x http://127.0.0.1/cgi-bin/slow >"$LAB_TMP/slow" 2>&1 &
	eventually 5 tool test -e /tmp/asked
}
ends_all() { x 1 sh -c '"$0" standby end && ! pgrep -af "^swarmbox "' "$SWARMBOX"; }
is_replaced() { not is "$container" x 1 docker ps -q -f name=tool && asks_swarm; }
starts_again() {
	start 1 && eventually 20 is_replaced && eventually 5 route && container=$(x 1 docker ps -q -f name=tool)
}
has_second_lb() {
	is 2 x 1 pgrep -cf '^swarmbox lb ' &&
		is "$(x 1 pgrep -nf '^swarmbox lb ')" x 1 head -n 1 /run/swarmbox/netmap.json.lb.lock
}
check "a stop during a request" eval 'ask_slowly 4 && end_daemon TERM'
for host in ssh://root@h2 tcp://h2:2376 "tcp://$(address 2)" tcp://h1.other.test ssh://h1@h2/run/h1 \
	ssh://h1.unknown.test tcp://localhost.unknown.test; do
	check "  standby end refuses -H $host" fails "run it on that host" sb 1 standby end -H "$host"
done
check "  also before the verb" fails "run it on that host" sb 1 -H ssh://root@h2 standby end
check "  and ends nothing" pid '(lb|dns)'
check "  standby end leaves no process" ends_all
check "  and lets the request finish" eval 'wait $! && is done cat "$LAB_TMP/slow"'
check "  the next daemon serves" starts_again
check "a crash during a long request" eval 'ask_slowly 300 && end_daemon KILL'
check "  another lb takes the ports" x 1 setsid -f bash -c \
	'exec -a swarmbox "$0" lb --netmap /run/swarmbox/netmap.json >/dev/null 2>&1' "$SWARMBOX"
check "  while the first keeps the request" eventually 5 has_second_lb
check "  standby end ends both" eval 'ends_all >"$LAB_TMP/ended" 2>&1' || cat "$LAB_TMP/ended"
check "  and says why it waits" has "open connections" cat "$LAB_TMP/ended"
check "  the next daemon serves" starts_again
check "a stop during a long request" eval 'ask_slowly 300 && end_daemon TERM'
ends_all >"$LAB_TMP/ended" 2>&1 &
ending=$!
check "  a daemon starts while standby end waits" eval \
	'eventually 5 has "open connections" cat "$LAB_TMP/ended" && starts_again'
before=$(pids dns standby)
wait $ending
check "  which fails" is 1 echo $?
check "  says why" has "started meanwhile" cat "$LAB_TMP/ended"
check "  and ends none of its helpers" eval 'route && is "$before" pids dns standby'

check "on again" sb 1 docker-socket on
check "a stop, and the binary is deleted" eval 'end_daemon TERM && mv "$SWARMBOX" "$LAB_TMP/away"'
check "  all processes end" eventually 10 not x 1 pgrep -f '^swarmbox '
check "  the engine has its socket" fails "not a swarm manager" x 1 docker service ls
mv "$LAB_TMP/away" "$SWARMBOX"
x 1 sh -c 'cd /run/swarmbox && rm daemon.alive && mkdir daemon.alive'
check "with a new socket, and no place for its mark" start 1
check "  the task is replaced" eventually 20 is_replaced
check "  standby end still sees the daemon" fails "the daemon is running" sb 1 standby end
check "leave" sb 1 leave --force
check "  ends all helpers" eventually 10 not x 1 pgrep -f '^swarmbox (lb|dns|tunnel|standby) '
lab_end
