/* Answers the request that has started this node: init, join or unlock. See cluster.h. */
#include <stdio.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "io/clock.h"

enum {
	ACTIVE_MS = 2000, /* longest time between an unlocked node's start and the answer; an
				 * election takes less */
	/* the longest wait for a new node to be ready; it may have to copy a large Raft log */
	ENTER_MS = 60000,
};

/* Answers an init as Docker does. */
static void answer_node_id(struct starter *s, uint64_t request, const char *node_id)
{
	char text[ID_LEN + 4];

	snprintf(text, sizeof(text), "\"%s\"\n", node_id);
	api_server_reply(s->server, request,
			 &(struct http_reply){ .status = 200,
					       .content_type = SLICE("application/json"),
					       .body = slice_of(text) });
}

void waiting_answer(struct starter *s, int status, const char *why)
{
	const struct manager_config *node = &s->config->node;

	loop_timer_clear(s->loop, &s->timer);
	if (!s->id)
		return;
	if (why)
		daemon_refuse(s->server, s->id, status, why);
	else if (s->config->create && node->begin == RAFT_FOUND)
		answer_node_id(s, s->id, node->node_id);
	else
		api_server_reply(s->server, s->id, &(struct http_reply){ .status = 200 });
	s->id = 0;
}

/* Restarts the daemon, which then acts like `swarmbox init --force-new-cluster` on a stopped
 * node. */
void waiting_alone(struct starter *s, const struct effect_reply *x)
{
	struct swarm_entry *e = arena_new(s->arena, sizeof(*e));
	struct manager_config node;
	struct errmsg msg = { { 0 } };
	int founder;

	if (node_file_load(s->arena, s->config->data_dir, &node, &founder, &msg) < 0 ||
	    model_parse(s->arena, &swarm_entry_table, MODEL_API, x->body, e, &msg) < 0) {
		daemon_refuse(s->server, x->to.id, 400, msg.text);
		return;
	}
	s->process->alone = e;
	answer_node_id(s, x->to.id, node.node_id);
	daemon_restart(s->process);
}

static void on_starter_time(struct loop_timer *t)
{
	static const char late[] =
		"Timeout was reached before node joined. The attempt to join "
		"the swarm will continue in the background. Use the \"docker info\" command to see "
		"the current swarm status of your node. Keep all other managers running until it "
		"votes. If this host was a manager under another name, demote that node";
	struct starter *s = t->context;

	waiting_answer(s, 503, s->config->create ? late : NULL);
	daemon_tell(s->process, late);
}

void waiting_ended(struct starter *s)
{
	if (!s->id)
		return;
	s->timer = (struct loop_timer){ .call = on_starter_time, .context = s };
	loop_timer_set(s->loop, &s->timer,
		       clock_now_ms() + (s->config->create ? ENTER_MS : ACTIVE_MS));
}
