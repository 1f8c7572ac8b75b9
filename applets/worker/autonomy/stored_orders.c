/* Writes and reads the text in which the node stores its tasks on disk. See autonomy.h.
 *
 * Easy to get wrong: the text must stay the same when only the connection to the leader has come
 * and gone. */
#include "applets/worker/autonomy/autonomy.h"
#include "applets/lib/model/payload.h"

static void add_stored_line(const struct session_order *order, struct buf *out)
{
	struct json_writer w;

	json_begin(&w, out);
	model_encode(&w, &session_order_table, MODEL_BRIEF, order);
	buf_add_char(out, '\n');
}

static void add_assignment_line(struct session_assign m, struct buf *out)
{
	m.more = 1;
	add_stored_line(&(struct session_order){ .assign = &m }, out);
}

/* Appends a line for each referenced secret or config. written: the ids of those that the text
 * already contains. */
static void add_payload_lines(const struct autonomy *a, const struct list *references,
			      struct map *written, struct buf *out)
{
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	for (uint32_t i = 0; i < references->count; i++) {
		const char *id = LIST_AT(references, struct payload_reference, i)->id;

		if (map_set(written, slice_of(id), written))
			continue;
		struct session_payload p = payloads_encode(a->payloads, id, &text);

		if (p.data)
			add_stored_line(&(struct session_order){ .payload = &p }, out);
		buf_wipe(&text);
	}
}

static void add_task_line(const struct worker_task *t, struct buf *out)
{
	struct container_status container = { .container_id = t->container, .pid = t->pid };
	struct task_run run = t->restart.run;
	struct task task = *t->spec;

	task.meta = (struct meta){ .id = t->id, .created_at = task.meta.created_at };
	task.running_at = task.is_lost = 0;
	task.networks_attachments = t->given_networks;
	task.status = (struct task_status){
		.timestamp = t->timestamp,
		.state = t->state,
		.container_status = &container,
		.run = &run,
	};
	add_assignment_line((struct session_assign){ .tasks = { &task, 1 } }, out);
}

/* Returns the leader's orders about volumes that should be stored on disk. A task that is subject
 * to fencing must not run without managers, so it is left out, and its id is added to `fenced`. */
static struct list list_lasting_duties(const struct autonomy *a, struct strings *fenced)
{
	struct list all = { 0 };
	uint32_t count = 0;

	start_checks_list(a->duties, &all);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct transfer_message *x = LIST_AT(&all, struct transfer_message, i);

		if (x->action == TRANSFER_CHECK && x->fence_ms)
			*fenced = strings_with(a->step->arena, fenced, x->task_id);
		else
			*LIST_AT(&all, struct transfer_message, count++) = *x;
	}
	return (struct list){ all.items, count };
}

static void add_network_lines(const struct autonomy *a, struct buf *out)
{
	const struct strings records = own_records_list(a, true);

	for (uint32_t i = 0; i < records.count; i++)
		add_assignment_line((struct session_assign){ .netmap = { &records.items[i], 1 },
							     .netmap_more = i + 1 < records.count },
				    out);
	for (struct map_entry *e = map_first(&a->bridges->all); e; e = map_next(e)) {
		const struct task_bridge *bridge = e->value;

		if (!bridge->spec || bridge->removed)
			continue;
		struct network network = *bridge->spec;

		add_assignment_line((struct session_assign){ .networks = { &network, 1 } }, out);
	}
}

void stored_orders_build(struct autonomy *a, struct buf *out)
{
	struct session_node node = { .is_autonomous = 1 };
	struct session_keyring keyring = { .data = buf_str(&a->keyring) };
	struct strings fenced = { 0 };
	const struct list duties = list_lasting_duties(a, &fenced);
	struct map payloads;

	add_stored_line(&(struct session_order){ .node = &node, .keyring = &keyring }, out);
	add_assignment_line(
		(struct session_assign){ .complete = 1, .netmap_more = 1, .transfers = duties },
		out);
	add_network_lines(a, out);
	map_init(&payloads);
	for (struct map_entry *e = map_first(&a->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		/* Leave out, among others, a task that waits for another task (writes.awaited).
		 * Without managers, a restarted daemon would not know which task to wait for. */
		if (!restartable_outlasts_boot(a->tasks, t) || strings_have(&fenced, t->id) ||
		    !t->spec->spec.container_spec || t->writes.awaited[0])
			continue;
		add_payload_lines(a, &t->spec->spec.container_spec->secrets, &payloads, out);
		add_payload_lines(a, &t->spec->spec.container_spec->configs, &payloads, out);
		add_task_line(t, out);
	}
	map_done(&payloads);
}

int stored_orders_parse(struct arena *arena, struct slice text, struct list *orders,
			struct errmsg *msg)
{
	struct session_order *all = NULL;
	uint32_t count = 0;

	while (text.len) {
		all = arena_grow(arena, all, count, sizeof(*all));
		const int err = model_parse(arena, &session_order_table, MODEL_STORE,
					    slice_cut(&text, '\n'), &all[count++], msg);

		if (err < 0)
			return err;
	}
	*orders = (struct list){ all, count };
	return 0;
}
