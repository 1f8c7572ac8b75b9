/* Takes a client's prune of containers, and spares those with RETENTION_KEPT. See prune_request.h.
 *
 * The engine itself gets the prune if there is nothing to spare. */
#include "applets/worker/clients/prune_request.h"
#include "applets/lib/engine/project_labels.h"

static bool is_spared(const struct pruner *pruner, const struct json *container)
{
	const struct json *labels = json_get(container, "Labels");
	const struct slice id = json_string(json_get(labels, LABEL_TASK_ID));
	const struct worker_task *t = id.len ? task_get(pruner->tasks, id) : NULL;

	if (!t)
		return false;
	/* Until the leader has sent the node's tasks, spare every container of a project's task,
	 * because it may have to stay. */
	if (!t->spec && !pruner->session->settled)
		return json_get(labels, PROJECT_NAME_LABEL) != NULL;
	return task_keeps_container(t);
}

static bool may_spare_any(const struct pruner *pruner)
{
	for (struct map_entry *e = map_first(&pruner->tasks->all); e; e = map_next(e)) {
		if (task_keeps_container(e->value) || !pruner->session->settled)
			return true;
	}
	return false;
}

void container_prune_begin(struct pruner *pruner)
{
	const char *bad = prune_request_find_bad_filter(pruner, "until", 1);

	if (!may_spare_any(pruner)) {
		prune_request_refuse(pruner, REPLY_BY_ENGINE, "");
	} else if (bad || prune_request_read_until(pruner) < 0) {
		prune_request_refuse(pruner, 400,
				     arena_printf(pruner->step->arena, "invalid filter '%.99s'",
						  bad ? bad : "until"));
	} else {
		pruner->prune->step = PRUNE_LIST;
		prune_request_call(pruner, "GET", "/containers/json?all=1&size=1");
	}
}

static bool has_ended(const struct json *container)
{
	const struct slice state = json_string(json_get(container, "State"));

	return slice_is(state, "exited") || slice_is(state, "created") || slice_is(state, "dead") ||
	       slice_is(state, "stopped"); /* a state of Podman */
}

static void choose_containers(struct pruner *pruner, const struct json *all)
{
	struct prune *p = pruner->prune;

	p->bytes = arena_array(&p->arena, json_count(all) + 1, sizeof(*p->bytes));
	for (const struct json *c = json_first(all); c; c = json_next(c)) {
		if (!has_ended(c) || is_spared(pruner, c))
			continue;
		if (!prune_request_is_old(pruner, c) || !prune_request_matches_labels(pruner, c))
			continue;
		/* stays 0 if absent */
		(void)json_to_u64(json_get(c, "SizeRw"), &p->bytes[p->chosen.count]);
		p->chosen = strings_with(&p->arena, &p->chosen, json_text(&p->arena, c, "Id"));
	}
}

static void answer_client(struct pruner *pruner)
{
	const struct strings *removed = &pruner->prune->removed;
	struct json_writer writer;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&writer, &text);
	json_open_object(&writer);
	json_put_strings(&writer, "ContainersDeleted", removed->items, removed->count);
	prune_request_answer(pruner, &writer, &text);
}

/* The engine refuses to remove a container that has started meanwhile. */
void container_prune_reply(struct pruner *pruner, const struct event_engine_reply *ev)
{
	struct arena *a = pruner->step->arena;
	struct prune *p = pruner->prune;
	const struct json *all = NULL;

	if (p->step == PRUNE_LIST) {
		(void)json_parse(a, ev->body, &all, NULL); /* an invalid answer lists nothing */
		choose_containers(pruner, all);
	} else if (ev->status < 300) {
		p->reclaimed_bytes += p->bytes[p->next];
		p->removed = strings_with(&p->arena, &p->removed, p->chosen.items[p->next]);
	}
	p->next += p->step == PRUNE_REMOVE;
	p->step = PRUNE_REMOVE;
	if (p->next == p->chosen.count)
		answer_client(pruner);
	else
		prune_request_call(pruner, "DELETE",
				   arena_printf(a, "/containers/%s",
						docker_escape(a, p->chosen.items[p->next])));
}
