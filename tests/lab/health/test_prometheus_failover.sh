#!/bin/bash
# Debian's Prometheus, with the configuration of docs/reference/monitoring.md, on a worker. Each manager
# is lost in turn, and then the leader is retired.
# shellcheck source=tests/lab/lib.sh disable=SC2317
. "$(dirname "$0")/../lib.sh"
command -v promtool >/dev/null || { unavailable "Prometheus" "not installed"; lab_end; }
export LAB_NET=192.0.2
lab_begin 4
cd "$LAB_TMP" || exit 1
page=$LAB_TREE/docs/reference/monitoring.md

# hosts QUERY: the instance of each series in the result, in order.
hosts() {
	x 4 promtool query instant http://127.0.0.1:9090 "$1" | sed -n 's/.*instance="\([^"]*\)".*/\1/p' | sort | xargs
}
lost() { hosts "$(sed -n 's/^    \(max by (instance).*\)/\1/p' "$page")"; }
# are_scraped HOST...: exactly these hosts have one series with a sample from after `since`, and one
# target that is up.
are_scraped() { is "$*" hosts "timestamp(node_load1) > $since" && is "$*" hosts 'up == 1'; }
all_but() { printf 'h%s\n' 1 2 3 4 | grep -vx "h$1" | xargs; }
leader() { sb "$1" node ls | sed -n 's/.* h\([1-3]\) .* Leader .*/\1/p'; }

check "init" sb 1 init --advertise-addr "$(address 1)" --web --web-addr 0.0.0.0:2378
for i in 2 3; do check "manager $i joins" join $i --token "$(token 1 manager)" "$(address 1)"; done
check "a worker joins" join 4 --token "$(token 1 worker)" "$(address 1)"
sb 1 swarm ca >swarm.pem
# shellcheck disable=SC2094 # the first token is a subcommand
sb 1 web token prometheus >token
{
	echo "global: {scrape_interval: 4s}"
	sed -n '/^    scrape_configs:/,/^$/s/^    //p' "$page"
} >prometheus.yml
check "the configuration is valid" promtool check config prometheus.yml || lab_end
x 4 prometheus --config.file=prometheus.yml --storage.tsdb.path=/run/prometheus >log 2>&1 & disown
since=$EPOCHSECONDS
check "each node is scraped once" eventually 30 are_scraped h1 h2 h3 h4 || lab_end
check "without ?shard, a manager lists all nodes" has '"h1".*"h4"|"h4".*"h1"' \
	x 4 curl -fsS --cacert swarm.pem -H @<(echo "Authorization: Bearer $(cat token)") https://192.0.2.12:2378/metrics/targets

for i in 1 2 3; do
	role=follower
	[ "$(leader $i)" != $i ] || role=leader
	"$LAB" crash $i
	since=$((EPOCHSECONDS + 1))
	check "h$i is lost, the $role: the others are scraped" eventually 30 are_scraped "$(all_but $i)"
	goal "seconds until then" $((EPOCHSECONDS - since)) 30
	check "  and the page's query names only h$i" eventually 15 is h$i lost
	"$LAB" boot $i
	check "  it returns" start $i
	since=$EPOCHSECONDS
	check "  and each node is scraped once" eventually 40 are_scraped h1 h2 h3 h4
done

old=$(leader 1)
check "the leader is demoted" sb $((old % 3 + 1)) node demote "h$old"
check "  and leaves" eventually 20 sb "$old" swarm leave
since=$((EPOCHSECONDS + 1))
check "  the others are scraped" eventually 30 are_scraped "$(all_but "$old")"
lab_end
