/* The tasks that keep users' containers in the swarm's networks. Implements a part of private.h. */
#include <string.h>
#include "applets/manager/reports/private.h"
#include "applets/manager/pass/confinement.h"
#include "base/mem.h"

/* A user's container that a node wants to put into a network. */
struct wanted_attachment {
	struct arena arena;
	struct task *task;		/* names its network as the user did */
};

static void free_attachment(struct wanted_attachment *a)
{
	if (a)
		arena_done(&a->arena);
	mem_free(a);
}

uint32_t attachments_count(const struct reports *t, const struct state *s,
			   const char *node_id)
{
	struct state_tasks it;
	uint32_t n = 0;

	for (const struct task *has = state_node_tasks(s, node_id, &it); has;
	     has = state_tasks_next(&it))
		n += task_is_attachment(has) ? 1 : 0;
	for (struct map_entry *e = map_first(&t->attachments); e; e = map_next(e)) {
		const struct wanted_attachment *a = e->value;

		n += strcmp(a->task->node_id, node_id) == 0;
	}
	return n;
}

int attachments_note(struct reports *t, const struct state *s, const char *node_id,
		     const struct task *in)
{
	const struct network_target *network = in->spec.networks.items;
	struct task task = {
		.meta.id = in->meta.id, .service_id = in->meta.id, .node_id = node_id,
		.service_name = in->service_name && *in->service_name ? in->service_name :
				in->meta.id,
		.spec = { .runtime = RUNTIME_ATTACHMENT, .networks = in->spec.networks },
		.desired_state = TASK_RUNNING,
	};
	struct wanted_attachment *a;

	if (!in->meta.id || strlen(in->meta.id) != ID_LEN || in->spec.networks.count != 1 ||
	    !network->target || state_service(s, in->meta.id))
		return ERR_INVALID;
	if (is_too_long(&task_table, &task, TURN_ATTACHMENT_MAX))
		return ERR_LIMIT;
	a = mem_new(sizeof(*a));
	arena_init(&a->arena);
	a->task = model_copy(&a->arena, &task_table, &task);
	free_attachment(map_set(&t->attachments, slice_of(in->meta.id), a));
	return 0;
}

/* Finds the network that a user wants for a container. Returns an error text, or NULL. */
static const char *resolve_attachment(const struct api_context *view, struct task *task)
{
	struct network_target *target = task->spec.networks.items;
	const void *found = NULL;
	const struct network *network;
	size_t matches;

	if (state_lookup(view->state, OBJECT_NETWORK, target->target, &found, &matches) < 0 ||
	    ((const struct network *)found)->pending_delete)
		return arena_printf(view->arena, "network %s not found", target->target);
	network = found;
	if (!network->spec.attachable)
		return arena_printf(view->arena, "Could not attach to network %s: rpc error: code "
				    "= PermissionDenied desc = network %s not manually attachable",
				    network->spec.name, network->spec.name);
	if (confinement_keeps_out(view->state, network, task->node_id))
		return arena_printf(view->arena, "network %s is open only on its project's hosts "
				    "and on the managers: start the container there, or give the "
				    "network 'attachable: true' in the project's file",
				    network->spec.name);
	target->target = network->meta.id;
	return NULL;
}

/* Creates the tasks; schedule.c gives them their addresses. A refused one ends at once, and so its
 * node gets the reason. */
void attachments_write(struct reports *t, const struct api_context *view)
{
	for (struct map_entry *e = map_first(&t->attachments); e; e = map_next(e)) {
		const struct wanted_attachment *a = e->value;
		struct task *task = model_copy(view->arena, &task_table, a->task);

		if (state_task(view->state, e->key.data))
			continue;
		if (!txn_has_room(view->txn, TXN_CHANGES_MAX / 2))
			return;
		task->status.timestamp = view->wall_ns;
		task->status.err = resolve_attachment(view, task);
		if (task->status.err) {
			task->status.state = TASK_REJECTED;
			task->spec.networks.count = 0;
		}
		txn_put(view->txn, OBJECT_TASK, task);
	}
}

void attachments_settle(struct reports *t, const struct state *s)
{
	struct map_entry *next;

	for (struct map_entry *e = map_first(&t->attachments); e; e = next) {
		next = map_next(e);
		if (state_task(s, e->key.data))
			free_attachment(map_remove(&t->attachments, e->key));
	}
}

void attachments_done(struct reports *t)
{
	for (struct map_entry *e = map_first(&t->attachments); e; e = map_next(e))
		free_attachment(e->value);
	map_done(&t->attachments);
}
