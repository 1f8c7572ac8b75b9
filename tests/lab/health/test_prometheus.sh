#!/bin/bash
# Debian's Prometheus, with the configuration of docs/reference/monitoring.md, and the queries of the
# dashboards of swarmprom.
. "$(dirname "$0")/../lib.sh"
command -v promtool >/dev/null || { unavailable "Prometheus" "not installed"; lab_end; }
export LAB_NET=192.0.2
. "$LAB_TREE/tests/lab/web/swarm.sh"
cd "$LAB_TMP" || exit

check "a service behind lb" sb 1 service create -q --name site --network shop_front \
	--label swarmbox.http.host=site.example --label swarmbox.http.port=80 lab/box httpd -f -h /etc
check "  gets a request" eventually 20 has ^root: x 1 curl -sS -H "Host: site.example" http://127.0.0.1/passwd
check "a task fails" sb 1 service create -d --name fails --restart-condition none --network shop_back \
	lab/box sh -c 'nslookup db; exit 1'
sb 1 swarm ca >swarm.pem
sb 1 web token prometheus >token
{
	echo "global: {scrape_interval: 2s}"
	sed -n '/^    scrape_configs:/,/^$/s/^    //p' "$LAB_TREE/docs/reference/monitoring.md"
	cat <<-END
		- job_name: swarm_sd
		  dockerswarm_sd_configs: [{host: "unix:///run/swarmbox/docker.sock", role: tasks}]
	END
} >prometheus.yml
check "the configuration is valid" promtool check config prometheus.yml || lab_end
x 1 prometheus --config.file=prometheus.yml --storage.tsdb.path=/run/prometheus >log 2>&1 & disown

query() { x 1 promtool query instant http://127.0.0.1:9090 "$1"; }
lint() { x 1 curl -fsS "http://127.0.0.1:2375/nodes/$1/metrics" >metrics && promtool check metrics <metrics; }
service=container_label_com_docker_swarm_service_name
node='* on(instance) group_left(node_name) node_meta'
while read -r expression; do
	check "$expression" eventually 25 has '=> [0-9]' query "$expression"
done <<END
sum(up{job="swarmbox"}) == 3
count(up{job="swarm_sd"}) >= 4
sum((node_time_seconds - node_boot_time_seconds) $node) > 0
100 - avg(irate(node_cpu_seconds_total{mode="idle"}[1m]) $node * 100) by (node_name)
sum((node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes) $node) > 0
sum(node_memory_MemTotal_bytes - node_memory_MemFree_bytes - node_memory_Cached_bytes - node_memory_Buffers_bytes - node_memory_Slab_bytes)
sum(node_memory_SwapTotal_bytes - node_memory_SwapFree_bytes)
sum((node_filesystem_free_bytes{mountpoint="/"} / node_filesystem_size_bytes{mountpoint="/"}) $node) > 0
node_load5 $node
sum(irate(node_disk_read_bytes_total[1m]) + irate(node_disk_writes_completed_total[1m]))
sum(rate(node_network_receive_bytes_total[1m])) > 0
count(container_last_seen{$service="shop_web"}) == 4
count(count(container_tasks_state{container_label_com_docker_stack_namespace="shop"}) by ($service)) == 3
sum(rate(container_cpu_usage_seconds_total{container_label_com_docker_swarm_node_id=~".+", id=~"/docker/.*"}[1m])) by ($service) > 0
topk(10, avg_over_time(container_memory_usage_bytes[1m])) > 0
sum(container_memory_rss + container_memory_cache) by (container_label_com_docker_swarm_task_name) > 0
sum(rate(container_network_receive_bytes_total[1m]) + rate(container_network_transmit_bytes_total[1m])) by ($service)
sum(irate(container_fs_reads_total[1m]) + irate(container_fs_writes_total[1m]))
engine_daemon_engine_info * on(instance) group_left(node_id) swarm_node_info
sum(engine_daemon_container_states_containers{state="running"}) == 8
sum(swarm_manager_leader) == 1 and max(swarm_manager_nodes{state="ready"}) == 3
swarm_service_replicas_running{service="shop_web",stack="shop"} == swarm_service_replicas_desired
swarm_task_restarts_total{service="fails"} == 1
histogram_quantile(0.9, swarm_raft_transaction_latency_seconds_bucket) > 0
histogram_quantile(0.9, swarm_raft_disk_latency_seconds_bucket) > 0
count({__name__=~"swarmbox_lb_.*_total"} > 0)
END
for i in 1 2 3; do check "promtool finds nothing in the metrics of host $i" is "" lint h$i; done
lab_end
