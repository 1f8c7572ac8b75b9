/* /containers/json with the filter is-task. The engine does not know which of its containers are
 * tasks, so it gets the other filters, and this file selects by the containers' labels.
 * A list by Compose's labels or by name shows projects as on one host: one container for each slot,
 * under Compose's name, on a manager also those of other nodes.
 * Implements the containers part of private.h. */
#include "applets/manager/api/private.h"
#include "applets/manager/api/engine_routing.h"
#include "applets/manager/pass/current_task.h"
#include "base/timefmt.h"
#include "docker/docker.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/engine/project_labels.h"

struct slice containers_engines_query(struct arena *a, struct slice query)
{
	const struct json *filters;
	struct slice text;
	struct body b;

	if (http_query_find(query, "filters", a, &text) < 0 ||
	    json_parse(a, text, &filters, NULL) < 0)
		return query;
	body_begin(&b);
	json_open_object(&b.w);
	for (const struct json *m = json_first(filters); m; m = json_next(m)) {
		if (slice_is(json_key(m), "is-task"))
			continue;
		json_put_member(&b.w, m);
	}
	json_close_object(&b.w);
	text = arena_copy(a, buf_slice(&b.text));
	buf_reset(&b.text);
	buf_add_str(&b.text, "filters=");
	http_url_encode(&b.text, text);
	while (query.len) {
		text = slice_cut(&query, '&');
		if (!slice_has_prefix(text, "filters="))
			buf_printf(&b.text, "&%.*s", SLICE_ARGS(text));
	}
	text = arena_copy(a, buf_slice(&b.text));
	buf_done(&b.text);
	return text;
}

/* Returns "/" and Compose's name, or NULL if the container lacks Compose's labels. */
static const char *listed_project_name(struct call *c, const struct task *t)
{
	const struct service *s = t && project_labels_passed(&t->service_labels).count ?
		state_service(c->turn->state, t->service_id) : NULL;
	const char *name = s ? project_labels_name(c->turn->arena, s, t) : NULL;

	return name ? arena_printf(c->turn->arena, "/%s", name) : NULL;
}

/* Returns the name under which the list shows a project's container, or NULL if it does not. */
static const char *name_in_list(struct call *c, const struct task *t, const char *slots_name)
{
	const struct condition slot = current_task_slot(c->turn->state, t);

	if (slot.current ? t == slot.current || t == slot.with_container : !task_is_dead(t))
		return slots_name;
	if (!task_is_active(t) || !http_query_bool(c->query, "all"))
		return NULL;
	return arena_printf(c->turn->arena, "/%s", task_name(c->turn->arena, t));
}

static void write_near_container(struct call *c, struct json_writer *w, const struct json *e)
{
	const char *id = json_text(c->turn->arena, json_get(e, "Labels"), LABEL_TASK_ID);
	const struct task *t = state_task(c->turn->state, id);
	const char *name = listed_project_name(c, t);

	if (!name) {
		json_write_node(w, e);
		return;
	}
	name = name_in_list(c, t, name);
	if (name) {
		docker_open_copy(w, e, (const char *const[]){ "Names", NULL });
		json_printf(w, "'Names':[%s]", name);
		json_close_object(w);
	}
}

static struct slice first_listed_name(const struct json *e)
{
	return json_string(json_first(json_get(e, "Names")));
}

/* Returns 1 if a list without a state omits the container, as name_in_list does. The daemon has
 * given the slot's current container Compose's name, and all others still have the engine's. */
static int is_beside_current(struct call *c, const struct json *list, const struct json *e)
{
	const char *name = project_labels_name_of_container(c->turn->arena, json_get(e, "Labels"),
							    first_listed_name(e));
	const int is_successor = !slice_is(json_string(json_get(e, "State")), "exited");

	if (!name || (is_successor && http_query_bool(c->query, "all")))
		return 0;
	name = arena_printf(c->turn->arena, "/%s", name);
	for (const struct json *o = json_first(list); o; o = json_next(o)) {
		if (json_get(json_get(o, "Labels"), LABEL_TASK_ID) &&
		    slice_is(first_listed_name(o), name))
			return 1;
	}
	return 0;
}

static const char *far_container_state(const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (task_is_dead(t))
		return "exited";
	if (run ? !run->started_at : !task_has_begun(t))
		return "created";
	if (!run || container_state_is_up(t))
		return run && run->activity == ACTIVITY_PAUSED ? "paused" : "running";
	return run->activity == ACTIVITY_RESTARTING ? "restarting" : "exited";
}

static int is_in_engines_list(const struct json *list, const struct task *t)
{
	for (const struct json *e = json_first(list); e; e = json_next(e)) {
		const struct json *id = json_get(json_get(e, "Labels"), LABEL_TASK_ID);

		if (slice_is(json_string(id), t->meta.id))
			return 1;
	}
	return 0;
}

static void write_far_container(struct call *c, struct json_writer *w, const struct filters *f,
				const struct task *t)
{
	const char *name = listed_project_name(c, t), *state = far_container_state(t);
	const struct node *node = name && t->node_id ?
		state_node(c->turn->state, t->node_id) : NULL;
	struct arena *a = c->turn->arena;
	struct labels labels;

	name = node && engine_routing_container_id(t) ? name_in_list(c, t, name) : NULL;
	if (!name)
		return;
	if (node->status.state == NODE_DOWN)
		state = "dead";
	labels = project_labels_of_task(a, t);
	labels = labels_with(a, &labels, LABEL_TASK_ID, t->meta.id);
	labels = labels_with(a, &labels, LABEL_NODE_ID, t->node_id);
	if (!filters_labels(f, "label", &labels) || !filters_exact(f, "status", state) ||
	    !(filters_within(f, "name", name) || filters_within(f, "name", name + 1)) ||
	    (!filters_have(f, "status") && !http_query_bool(c->query, "all") &&
	     http_list_has(SLICE("created,exited,dead"), state)))
		return;
	json_open_object(w);
	json_printf(w, "'Id':%s,'Names':[%s],'Image':%s,'Created':%jd,'State':%s,'Status':%s,"
		    "'Ports':[],'Mounts':[],'HostConfig':{},'NetworkSettings':{'Networks':{}}",
		    engine_routing_container_id(t), name, t->spec.container_spec->image,
		    t->meta.created_at / SECOND_NS, state,
		    arena_printf(a, "%s on %s", state, monitor_node_name(node)));
	model_write_labels(w, "Labels", &labels);
	json_close_object(w);
}

/* Returns the project that a filter by label names, or NULL. */
static const char *find_filtered_project(const struct filters *f)
{
	for (uint32_t i = 0; i < f->count; i++) {
		if (strcmp(f->items[i].key, "label") == 0 &&
		    slice_has_prefix(slice_of(f->items[i].value), PROJECT_NAME_LABEL "="))
			return f->items[i].value + strlen(PROJECT_NAME_LABEL "=");
	}
	return NULL;
}

/* Spares the names and labels of other projects' tasks. project may be NULL. */
static bool may_be_of_project(const struct task *t, const char *project)
{
	const char *own = project ? labels_get(&t->service_labels, PROJECT_NAME_LABEL) : NULL;

	return !own || strcmp(own, project) == 0;
}

/* Adds nothing with a filter that only an engine can apply. The own engine, which has sent `list`,
 * knows no name that a running container's service has got since. */
static void write_far_containers(struct call *c, struct json_writer *w, const struct filters *f,
				 const struct json *list)
{
	for (uint32_t i = 0; i < f->count; i++) {
		if (!http_list_has(SLICE("label,status,name"), f->items[i].key))
			return;
	}
	const char *project = find_filtered_project(f);

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (!may_be_of_project(t, project))
			continue;
		if (!slice_is(slice_of(t->node_id), c->api->config->node_id) ||
		    (filters_have(f, "name") && !is_in_engines_list(list, t)))
			write_far_container(c, w, f, t);
	}
}

enum api_outcome container_tasks(struct call *c)
{
	const struct json *list;
	struct filters f;
	int shows_projects;
	struct body b;

	if (filters_read(c, NULL, &f) < 0 ||
	    filters_check(c, &f, "is-task", filters_truths, 400) < 0)
		return API_REPLIED;
	if (json_parse(c->turn->arena, c->request->body, &list, NULL) < 0)
		return fail(c, 503, "the container engine does not answer");
	if (json_type(list) != JSON_ARRAY)
		return fail(c, 400, "%s", json_text(c->turn->arena, list, "message"));
	body_begin(&b);
	json_open_array(&b.w);
	shows_projects = c->turn->state && !filters_have(&f, "is-task");
	for (const struct json *e = json_first(list); e; e = json_next(e)) {
		int is_task = json_get(json_get(e, "Labels"), LABEL_TASK_ID) != NULL;

		if (shows_projects)
			write_near_container(c, &b.w, e);
		else if (filters_have(&f, "is-task") ? filters_truth(&f, "is-task", is_task) :
						       !is_beside_current(c, list, e))
			json_write_node(&b.w, e);
	}
	if (shows_projects)
		write_far_containers(c, &b.w, &f, list);
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}

enum api_outcome container_begin(struct call *c)
{
	return ask_engine_instead(c);
}
