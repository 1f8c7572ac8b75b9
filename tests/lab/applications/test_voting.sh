#!/bin/bash
# An application like Docker's voting example: five services, two networks, three hosts. Votes go in
# through any node, pass a queue and a worker to a database on other hosts, and come out through any
# node. Then the front end is updated while clients vote.
. "$(dirname "$0")/../lib.sh"
lab_begin 3
for i in 1 2 3; do x $i iptables -P FORWARD DROP; done

# Each service is the image's web server with a script of its own.
ask="timeout $((4 + PATIENCE_S)) wget -q -O -"
cat >"$LAB_TMP/vote" <<END
#!/bin/sh
printf 'Content-Type: text/plain\n\n'
$ask "http://queue/cgi-bin/queue?\$QUERY_STRING"
END
cat >"$LAB_TMP/queue" <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\n\n'
if [ "$QUERY_STRING" != next ]; then
	f=$(mktemp) && echo "$QUERY_STRING" >"$f" && mv "$f" "/tmp/vote.${f##*.}" && echo taken
	exit
fi
for f in /tmp/vote.*; do mv "$f" /tmp/next.$$ 2>/dev/null && cat /tmp/next.$$ && break; done
END
cat >"$LAB_TMP/store" <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\n\n'
if [ "$QUERY_STRING" = count ]; then sort /tmp/votes | uniq -c | sed 's/^ *//'; else echo "$QUERY_STRING" >>/tmp/votes; fi
END
cat >"$LAB_TMP/result" <<END
#!/bin/sh
printf 'Content-Type: text/plain\n\n'
$ask http://db/cgi-bin/store?count
END
cat >"$LAB_TMP/worker" <<END
#!/bin/sh
while :; do
	v=\$($ask http://queue/cgi-bin/queue?next)
	if [ -n "\$v" ]; then $ask "http://db/cgi-bin/store?\$v"; else sleep 0.1; fi
done
END
{
	echo 'version: "3.9"'
	echo services:
	service() {             # NAME HOST NETWORKS [LINE...]
		printf '  %s:\n    image: lab/box\n    networks: [%s]\n    configs:\n' "$1" "$3"
		printf '      - {source: %s, target: /www/cgi-bin/%s, mode: 0555}\n' "${4:-$1}" "${4:-$1}"
		[ -z "$2" ] || printf '    deploy: {placement: {constraints: ["node.hostname==%s"]}}\n' "$2"
	}
	service vote "" frontend
	cat <<-'END'
	    ports: ["5000:80"]
	    healthcheck: {test: wget -q -O /dev/null http://127.0.0.1/cgi-bin/who, interval: 1s}
	    deploy: {replicas: 2}
	END
	service queue h1 frontend
	service worker h3 "frontend, backend"
	echo '    command: sh /www/cgi-bin/worker'
	service db h2 backend store
	service result h3 backend
	echo '    ports: ["5001:80"]'
	printf 'networks:\n  frontend:\n  backend:\nconfigs:\n'
	for s in vote queue worker store result; do printf '  %s: {file: ./%s}\n' $s $s; done
} >"$LAB_TMP/voting.yml"

check "init" sb 1 init --advertise-addr "$(address 1)"
worker=$(token 1 worker)
check "a worker joins" join 2 --token "$worker" "$(address 1)"
check "and another" join 3 --token "$worker" "$(address 1)"
check "the stack" sb 1 stack deploy -c "$LAB_TMP/voting.yml" app
ready() { sb 1 service ls | grep -oE '[0-9]+/[0-9]+' | sort | xargs; }
check "all tasks run" eventually 40 is "1/1 1/1 1/1 1/1 2/2" ready

get() { x 0 curl -sf -m $((5 + PATIENCE_S)) "http://$("$LAB" ip "$1"):$2"; }
for i in 1 2 3; do
	check "a vote through host $i" eventually 5 has taken get $i "5000/cgi-bin/vote?cats"
	check "and another" has taken get $i "5000/cgi-bin/vote?dogs"
done
# The first vote through a host may have been repeated, after it was taken.
for i in 1 2 3; do
	check "host $i shows the result" eventually 10 has "^3 dogs" get $i 5001/cgi-bin/result
done
task() { d "$1" ps -q --filter "label=com.docker.swarm.service.name=app_$2" | head -1; }
check "the result's service does not see the queue" has NXDOMAIN d 3 exec "$(task 3 result)" nslookup queue

# Clients vote through every node while each task of the front end is replaced.
votes() {
	x 0 bash -c 'until [ -e "$1/stop" ]; do
		for a in "${@:2}"; do curl -sf -m 5 "http://$a:5000/cgi-bin/vote?x" | grep -c taken; done
	done' votes "$LAB_TMP" "$("$LAB" ip 1)" "$("$LAB" ip 2)" "$("$LAB" ip 3)" >"$LAB_TMP/votes"
}
before=$(d 1 ps -q; d 2 ps -q; d 3 ps -q)
votes &
eventually 5 test -s "$LAB_TMP/votes"
check "the front end is replaced" sb 1 service update --force app_vote
sleep 1
touch "$LAB_TMP/stop"
wait $!
check "each of its tasks" is 2 bash -c "comm -13 <(sort <<<'$before') <((for i in 1 2 3; do '$LAB' d \$i ps -q; done) | sort) | wc -l"
check "and no vote failed, of $(wc -l <"$LAB_TMP/votes")" is 1 sort -u "$LAB_TMP/votes"
check "the stack is removed" sb 1 stack rm app
lab_end
