# shellcheck shell=bash
# Probes of what a project leaves open, for swarmbox and for Docker's Compose. Sourced after lib.sh.

# write_box HOST: prints two YAML templates for services on that host: an HTTP server, and a UDP
# server at port 81.
write_box() {
	cat <<Y
x-box: &box {image: lab/box, stop_grace_period: 0s, deploy: {placement: {constraints: [node.hostname==h$1]}}}
x-udp: &udp
  <<: *box
  volumes: [/usr:/usr:ro, /lib:/lib:ro, /lib64:/lib64:ro]
  command:
    - /usr/bin/python3
    - -c
    - |
      import socket
      s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
      s.bind(("", 81))
      while True: s.sendto(b"yes", s.recvfrom(99)[1])
Y
}

# HTTP at port 8099 and DNS for outside.test, served from the lab's network outside all hosts. The
# servers end with the test.
OUTSIDE=${LAB_NET:-10.77.0}.1
outside_pids=()
outside_begin() {
	mkdir -p "$LAB_TMP/outside/cgi-bin" && echo outside >"$LAB_TMP/outside/index.html"
	(host_enter 0 busybox httpd -f -p 8099 -h "$LAB_TMP/outside") >/dev/null 2>&1 &
	outside_pids+=($!)
	(host_enter 0 python3 "$LAB_TREE/tests/lab/name_server.py" moody "$OUTSIDE" 192.0.2.3) >/dev/null 2>&1 &
	outside_pids+=($!)
	trap 'kill "${outside_pids[@]}"; lab_leave' EXIT
}

# verdict STATUSES CMD...: runs a probe. Prints "open" if it succeeds, "closed" if its exit status
# matches STATUSES, and otherwise the status.
verdict() {
	"${@:2}" >/dev/null 2>&1
	local status=$?
	if [ $status = 0 ]; then echo open; elif [[ $status =~ ^($1)$ ]]; then echo closed; else echo "status $status"; fi
}

# tcp FROM ADDRESS PORT, udp FROM ADDRESS PORT: probe the port. FROM is a host's number, or 0 for a
# client outside the hosts.
tcp() { verdict '7|28' x "$1" curl -gsf -m 2 "http://$2:$3/cgi-bin/who"; }
udp() {
	verdict 7 x "$1" python3 -c 'import socket, sys
host = sys.argv[1].strip("[]")
s = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_DGRAM)
s.settimeout(2)
s.connect((host, int(sys.argv[2])))
try: s.send(b"?") and s.recv(9)
except OSError: sys.exit(7)' "$2" "$3"
}
v4() { "$LAB" ip "$1"; }
v6() { echo "[$("$LAB" ip6 "$1")]"; }

# inside HOST SERVICE COMMAND...: runs in that service's container.
inside() { d "$1" exec "$(d "$1" ps -q --filter "label=com.docker.compose.service=$2" | head -1)" "${@:3}"; }
# fetch HOST SERVICE URL, resolve HOST SERVICE NAME [SERVER]: probe HTTP or DNS from the service's
# container.
fetch() { verdict 1 inside "$1" "$2" sh -c 'timeout 3 wget -qO- "$0" || exit 1' "$3"; }
resolve() {
	verdict 1 inside "$1" "$2" sh -c 'timeout 3 nslookup -type=a "$@" | grep -A1 ^Name: | grep -q ^Address' - "${@:3}"
}
# gateways HOST SERVICE: prints the first address of each subnet of the service's container.
gateways() { inside "$1" "$2" ip -4 route | sed -n 's,^\([0-9.]*\)\.0/.*,\1.1,p'; }

# agree WANTED NAME PROBE...: checks that the probe prints WANTED for each host of HOSTS. "@" stands
# for the host's number. The last host runs Docker's Compose. A probe that should be open is
# retried; a probe that should be closed is not.
agree() {
	local i side
	for i in $HOSTS; do
		side="node $i"
		[ "$i" != "$THEIRS" ] || side=Compose
		if [ "$1" = open ]; then
			check "$2: open ($side)" eventually 10 is open probe_at "$i" "${@:3}"
		else
			check "$2: closed ($side)" is closed probe_at "$i" "${@:3}"
		fi
	done
}

probe_at() {
	local word words=()
	for word in "${@:2}"; do
		case $word in
		@) words+=("$1") ;;
		@4) words+=("$(v4 "$1")") ;;
		@6) words+=("$(v6 "$1")") ;;
		*) words+=("$word") ;;
		esac
	done
	"${words[@]}"
}

ours() { timeout $((200 + PATIENCE_S)) "$SWARMBOX" compose -H "unix:///proc/$("$LAB" pid 1)/root/run/swarmbox/docker.sock" "$@"; }
# Runs `up`, and keeps its output in the file "said".
deploy() { ours up -d --wait >said 2>&1 || ! cat said; }
theirs() { timeout $((200 + PATIENCE_S)) "$COMPOSE" -H "unix:///proc/$("$LAB" pid "$THEIRS")/root/run/docker.sock" --progress quiet "$@"; }

# swarm_begin OPTION...: makes a swarm of hosts 1 and 2. The options go to `init`.
swarm_begin() {
	sb 1 init --advertise-addr "$(v4 1):2377" "$@" &&
		sb 2 join --advertise-addr "$(v4 2):2377" --token "$(token 1 worker)" "$(v4 1):2377"
}
