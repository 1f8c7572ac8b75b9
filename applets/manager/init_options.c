/* Implements init_options.h. */
#include "applets/manager/init_options.h"
#include "codec/json.h"
#include "applets/lib/model/node.h"

void init_options_take(struct cluster *c, const char *wishes, struct arena *a)
{
	struct swarm_entry e;
	struct cluster_spec *to = &c->spec, *from = &e.spec;
	const struct json *root;

	if (json_parse(a, slice_of(wishes), &root, NULL) < 0 ||
	    model_decode(a, &swarm_entry_table, MODEL_API, root, &e, NULL) < 0)
		return;
	if (e.default_addr_pool.count)
		c->default_addr_pool = e.default_addr_pool;
	if (e.subnet_size)
		c->subnet_size = e.subnet_size;
	c->data_path_port = e.data_path_port;
	if (json_get(json_get(json_get(root, "Spec"), "Orchestration"),
		     "TaskHistoryRetentionLimit"))
		to->orchestration = from->orchestration;
	if (from->raft.snapshot_interval)
		to->raft.snapshot_interval = from->raft.snapshot_interval;
	if (from->raft.keep_old_snapshots)
		to->raft.keep_old_snapshots = from->raft.keep_old_snapshots;
	if (from->raft.log_entries_for_slow_followers)
		to->raft.log_entries_for_slow_followers = from->raft.log_entries_for_slow_followers;
	if (from->raft.election_tick)
		to->raft.election_tick = from->raft.election_tick;
	if (from->raft.heartbeat_tick)
		to->raft.heartbeat_tick = from->raft.heartbeat_tick;
	if (from->dispatcher.heartbeat_period)
		to->dispatcher = from->dispatcher;
	if (from->ca.node_cert_expiry)
		to->ca.node_cert_expiry = from->ca.node_cert_expiry;
	to->ca.force_rotate = from->ca.force_rotate;
	to->labels = from->labels;
	to->task_defaults_text = from->task_defaults_text;
	to->task_defaults = from->task_defaults;
}
