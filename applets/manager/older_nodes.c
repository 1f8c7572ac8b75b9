/* Implements older_nodes.h. Both messages here are for binaries that have been released, so they
 * are spelled out, and do not follow today's tables. */
#include "applets/manager/older_nodes.h"
#include "base/mem.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/settings.h"

/* Old nodes understand no message that shows a text. But each release logs 64 bytes of an invalid
 * value, and ignores the message that contains it. So the refusal is sent as an invalid role. */
#define REFUSAL \
	"{\"Node\":{\"Role\":\"this swarmbox is too old: install the managers' version here\"}}"
/* Turns a node's fencing off. It looks like the first piece of a new assignment, which replaces the
 * node's list of transfers, including their fencing. The node's tasks and netmap would only change
 * with the last piece, which never comes. */
#define NO_TRANSFERS "{\"Assign\":{\"Complete\":true,\"More\":true,\"NetmapMore\":true}}"

/* How far the leader has got in turning the node's fencing off. A message is lost if its session
 * ends. But the node answers REFUSAL with a request for all assignments, and so confirms that it
 * has received NO_TRANSFERS before that. */
enum fence {
	FENCE_UNTOUCHED,
	FENCE_LIFTING, /* this session has got NO_TRANSFERS, and then REFUSAL */
	FENCE_LIFTED,
};

struct older_node {
	struct address session;
	enum fence fence;
	bool is_told; /* that session has got REFUSAL */
	bool is_restarting; /* we have ended the session, so the next one needs no REFUSAL */
	bool is_logged;
};

void older_nodes_done(struct older_nodes *o)
{
	map_done_with_values(&o->all);
	*o = (struct older_nodes){ 0 };
}

void older_nodes_hold(struct older_nodes *o, const char *node_id, struct address session)
{
	struct older_node *n = map_get(&o->all, slice_of(node_id));

	if (!n) {
		n = mem_new(sizeof(*n));
		/* the map has no entry for this node yet */
		(void)map_set(&o->all, slice_of(node_id), n);
	}
	n->session = session;
	n->is_told = n->is_restarting;
	n->is_restarting = false;
	if (n->fence == FENCE_LIFTING)
		n->fence = FENCE_UNTOUCHED;
}

void older_nodes_release(struct older_nodes *o, const char *node_id)
{
	mem_free(map_remove(&o->all, slice_of(node_id)));
}

static bool has_fenced_container(const struct state *s, const struct session_report *report)
{
	for (uint32_t i = 0; i < report->statuses.count; i++) {
		const struct session_status *in =
			LIST_AT(&report->statuses, struct session_status, i);
		const struct task *t = in->task_id ? state_task(s, in->task_id) : NULL;
		const struct service *service = t ? state_service(s, t->service_id) : NULL;

		if (service && in->status.state == TASK_RUNNING &&
		    settings_of_service(&service->spec).is_fenced)
			return true;
	}
	return false;
}

bool older_nodes_refuse(struct older_nodes *o, const struct state *s, const char *node_id,
			const struct session_report *report, struct effects *fx)
{
	struct older_node *n = map_get(&o->all, slice_of(node_id));
	const struct node *stored = state_node(s, node_id);

	if (!n || !stored)
		return false;
	/* Do not refuse the node before its description shows its version, because it may just have
	 * been upgraded. */
	if (!report->description && !n->is_told)
		return false;
	if (!n->is_logged)
		effects_log(fx, LOG_WARNING, "node %s (%.64s) is refused: " OLDER_NODE_MESSAGE,
			    node_id,
			    stored->description.hostname ? stored->description.hostname : "");
	n->is_logged = true;
	/* The fencing is off now, but the node awaits the rest of the assignment, and would restart
	 * no container meanwhile. So restart its session. */
	if (n->fence == FENCE_LIFTING && report->resync) {
		n->fence = FENCE_LIFTED;
		n->is_restarting = true;
		return true;
	}
	/* Leave the fencing on for a node that is marked as down: a copy may have taken over
	 * already. */
	if (n->fence == FENCE_UNTOUCHED && stored->status.state != NODE_DOWN &&
	    has_fenced_container(s, report)) {
		n->fence = FENCE_LIFTING;
		n->is_told = false;
		effects_send(fx, n->session, SLICE(NO_TRANSFERS));
	}
	if (!n->is_told)
		effects_send(fx, n->session, SLICE(REFUSAL));
	n->is_told = true;
	return false;
}

struct address older_nodes_next_removed(struct older_nodes *o, const struct state *s)
{
	if (o->checked_index == s->applied)
		return address_here(0);
	for (struct map_entry *e = map_first(&o->all); e; e = map_next(e)) {
		const struct address session = ((const struct older_node *)e->value)->session;

		if (!state_node(s, e->key.data)) {
			mem_free(map_remove(&o->all, e->key));
			return session;
		}
	}
	o->checked_index = s->applied;
	return address_here(0);
}
