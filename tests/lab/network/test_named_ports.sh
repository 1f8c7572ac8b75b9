#!/bin/bash
# A server that listens at $HOSTNAME gets the clients of its ports and routes, on two hosts. A service
# that refuses them all is a warning.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
lab_begin 2

c() { x 1 timeout $((60 + PATIENCE_S)) "$SWARMBOX" compose "$@"; }
# get HOST PORT [PATH]: sends a request from outside the hosts.
get() { x 0 curl -sSf -m 30 -H 'Host: next.test' "http://$("$LAB" ip "$1"):$2/${3:-cgi-bin/who}"; }
size() { get "$@" | wc -c; }
chains() { x "$1" nft list table ip swarmbox | awk '/chain (to|from)-/ { n++ } END { print n + 0 }'; }

cd "$LAB_TMP" && cat >compose.yaml <<'Y'
name: p
x-box: &box {image: lab/box, restart: always}
x-there: &there {constraints: [node.hostname==h2]}
services:
  next:
    <<: *box
    environment: [VERSION]
    command:
      - sh
      - -c
      - |
        at=$$(grep -m1 -w $$HOSTNAME /etc/hosts | cut -f1)
        head -c 1000000 /dev/urandom >/www/large
        printf '#!/bin/sh\necho; for i in $$(seq 60); do echo $$i; sleep 0.1; done' >/www/cgi-bin/slow
        chmod +x /www/cgi-bin/slow
        sleep 2
        httpd -p $$at:3001 -h /www
        exec httpd -f -p $$at:3000 -h /www
    healthcheck: {test: "wget -qO- $$HOSTNAME:3000/cgi-bin/who", interval: 1s, retries: 60}
    ports: ["8080:3000"]
    deploy:
      placement: *there
      update_config: {order: start-first}
      labels: {swarmbox.http.host: next.test, swarmbox.http.port: "3001"}
  plain: {<<: *box, ports: ["8081:80"], deploy: {placement: *there}}
  deaf:
    <<: *box
    command: httpd -f -p 127.0.0.1:80
    ports: ["8082:80"]
    deploy: {labels: {swarmbox.alert-after: 70s}}
Y
# With --open-ingress, clients' connections reach the tasks in the ingress network.
# test_project_network.sh tests a swarm without that option.
check "a swarm" sb 1 init --advertise-addr "$(address 1)" --open-ingress
check "  of two" join 2 --token "$(token 1 worker)" "$(address 1)"
check "  whose second host is strict about addresses" \
	x 2 sysctl -w net.ipv4.conf.{all,default}.{rp_filter=1,arp_ignore=1}
check "up" c up -d --wait || lab_end
name=$(c exec -T next hostname)
check "the server listens at one address" not has ' (0.0.0.0|::):300' c exec -T next netstat -ltn
for host in 1 2; do
	check "its port at h$host, with the client's address" is "${name:?} $(bare_address 0)" get $host 8080
	check "  from that host itself" has "^$name " x $host curl -sSf -m 10 127.0.0.1:8080/cgi-bin/who
	check "  its route" has "^$name " get $host 80
	check "  a large answer" is 1000000 size $host 8080 large
done
check "other tasks reach it by its name" has "^$name " c exec -T plain wget -qO- next:3000/cgi-bin/who
check "  and by its port" has "^$name " c exec -T plain wget -qO- "$("$LAB" ip 1):8080/cgi-bin/who"
check "a server at all addresses answers" get 1 8081
check "  and needs no rules" is "0 2" eval 'echo $(chains 1) $(chains 2)'
check "a narrow path to the client" x 1 ip route add "$(bare_address 0)" dev eth0 mtu lock 1000
check "  carries a large answer" is 1000000 size 1 8080 large

# Prints the number of the task's chains after each nftables transaction that has changed them.
chains_seen() {
	awk '/^(add|delete) chain ip swarmbox (to|from)-/ { n += $1 == "add" ? 1 : -1; changed = 1 }
		/new generation/ && changed { print 2 + n; changed = 0 }' changes | sort -u | xargs
}
x 2 stdbuf -oL nft monitor >changes 2>&1 &
disown
get 1 8080 cgi-bin/slow >slow &
reader=$!
check "an answer has begun" eventually 5 has . c exec -T next pidof slow
check "the daemon dies" x 2 kill -KILL "$(daemon 2)"
check "  and returns" eventually 5 sb 2 worker --foreground=false
check "  the answer goes on" wait $reader
check "  to its end" is 60 tail -1 slow
check "  and its rules were never missing" eventually 5 is 2 chains_seen

check "a restart" c restart next
check "  the port answers again" eventually 10 get 1 8080
asks_until_stopped() { until [ -e stop ]; do get 1 8080 && get 2 80 || return; done; }
check "  it is healthy" c up --wait next
asks_until_stopped >/dev/null &
asker=$!
export VERSION=2
check "start-first" c up --wait next
touch stop
check "  loses no request" wait $asker

check "a service that refuses everybody is a warning" \
	eventually 90 has '^warning .*p_deaf refuse connections to their port 80' sb 1 health
check "  and the only line" is 1 eval 'sb 1 health | wc -l'
check "down" c down
check "  removes the rules" eventually 10 not has 'chain (to|from)-' x 2 nft list ruleset
lab_end
