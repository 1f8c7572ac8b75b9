/* Implements nameview.h. A filter is a list of its values, or an object with them as keys; the
 * engine refuses a mixture of both forms. */
#include "applets/daemon/api/nameview.h"
#include "applets/lib/routes/pattern.h"
#include "docker/docker.h"
#include "applets/lib/engine/project_labels.h"

struct renamed {
	struct buf bytes;
	struct json_writer w;
};

static struct json_writer *begin_renamed(struct renamed *text)
{
	buf_init(&text->bytes, (size_t)2 * JSON_TEXT_MAX);
	json_begin(&text->w, &text->bytes);
	return &text->w;
}

/* Returns the text in the arena, or `unchanged` if the text is too long. */
static struct slice end_renamed(struct arena *a, struct renamed *text, struct slice unchanged)
{
	const struct slice whole =
		text->bytes.failed ? unchanged : arena_copy(a, buf_slice(&text->bytes));

	buf_done(&text->bytes);
	return whole;
}

/* Returns the parsed text, or NULL if it is not JSON. The engine refuses such a text, so no error
 * is needed here. */
static const struct json *parse_or_null(struct arena *a, struct slice text)
{
	const struct json *root = NULL;

	return json_parse(a, text, &root, NULL) == 0 ? root : NULL;
}

static struct slice read_filter_value(const struct json *filter, const struct json *element)
{
	return json_type(filter) == JSON_ARRAY ? json_string(element) : json_key(element);
}

/* ---- lists and inspections ---- */

/* Returns the ids of the tasks whose Compose name matches a regular expression of the filter. As in
 * Docker, each expression is tried on the name with and without a leading slash. */
static struct strings find_matching_tasks(const struct netview *v, const struct json *filter)
{
	const struct netview_name *names = v->names.items;
	struct strings ids = { NULL, 0 };

	for (const struct json *e = json_first(filter); e; e = json_next(e)) {
		const struct pattern *p = NULL;

		if (pattern_compile(v->arena, read_filter_value(filter, e), 0, &p))
			continue;
		for (uint32_t i = 0; i < v->names.count; i++) {
			const char *path = arena_printf(v->arena, "/%s", names[i].name);

			if (strings_have(&ids, names[i].task_id))
				continue;
			if (pattern_matches(p, slice_of(path)) > 0 ||
			    pattern_matches(p, slice_of(names[i].name)) > 0)
				ids = strings_with(v->arena, &ids, names[i].task_id);
		}
	}
	return ids;
}

/* Adds the ids of the tasks whose Compose names match to the filter `name`. The engine then finds
 * their containers, because a task's id is part of its container's name. */
static struct slice add_matching_tasks(const struct netview *v, struct slice filters)
{
	const struct json *root = parse_or_null(v->arena, filters);
	const struct json *filter = json_get(root, "name");
	const struct strings ids = find_matching_tasks(v, filter);
	const bool is_list = json_type(filter) == JSON_ARRAY;
	struct renamed text;

	if (!ids.count)
		return filters;
	struct json_writer *w = begin_renamed(&text);

	docker_open_copy(w, root, (const char *const[]){ "name", NULL });
	(is_list ? json_put_array : json_put_object)(w, "name");
	for (const struct json *e = json_first(filter); e; e = json_next(e))
		(is_list ? json_write_node : json_put_member)(w, e);
	for (uint32_t i = 0; i < ids.count; i++) {
		if (is_list)
			json_write_str(w, ids.items[i]);
		else
			json_put_bool(w, ids.items[i], 1);
	}
	(is_list ? json_close_array : json_close_object)(w);
	json_close_object(w);
	return end_renamed(v->arena, &text, filters);
}

/* Replaces Compose's name of a container by its id in the filter `key`, which is `before` or
 * `since`. Each of these filters has one value. */
static struct slice replace_name_by_id(const struct netview *v, struct slice filters,
				       const char *key)
{
	const struct netview_name *names = v->names.items;
	const struct json *root = parse_or_null(v->arena, filters);
	const struct json *filter = json_get(root, key);
	struct renamed text;

	for (uint32_t i = 0; json_first(filter) && i < v->names.count; i++) {
		if (!slice_is(read_filter_value(filter, json_first(filter)), names[i].name))
			continue;
		docker_open_copy(begin_renamed(&text), root, (const char *const[]){ key, NULL });
		json_write_key(&text.w, key);
		(json_type(filter) == JSON_ARRAY ? json_open_array : json_open_object)(&text.w);
		if (json_type(filter) == JSON_ARRAY)
			json_write_str(&text.w, names[i].container);
		else
			json_put_bool(&text.w, names[i].container, 1);
		(json_type(filter) == JSON_ARRAY ? json_close_array : json_close_object)(&text.w);
		json_close_object(&text.w);
		return end_renamed(v->arena, &text, filters);
	}
	return filters;
}

/* Returns Compose's name of the container with that id, or NULL. */
static const char *find_shown_name(const struct netview *v, struct slice container)
{
	const struct netview_name *names = v->names.items;

	for (uint32_t i = 0; i < v->names.count; i++) {
		if (slice_is(container, names[i].container))
			return names[i].name;
	}
	return NULL;
}

static void write_named_container(const struct netview *v, struct json_writer *w,
				  const struct json *container)
{
	const char *name = find_shown_name(v, json_string(json_get(container, "Id")));

	if (!name) {
		json_write_node(w, container);
		return;
	}
	const char *path = arena_printf(v->arena, "/%s", name);

	json_open_object(w);
	for (const struct json *m = json_first(container); m; m = json_next(m)) {
		if (slice_is(json_key(m), "Name"))
			json_put_str(w, "Name", path);
		else if (slice_is(json_key(m), "Names"))
			json_printf(w, "'Names':[%s]", path);
		else
			json_put_member(w, m);
	}
	json_close_object(w);
}

static void write_named_endpoints(const struct netview *v, struct json_writer *w,
				  const struct json *network)
{
	docker_open_copy(w, network, (const char *const[]){ "Containers", NULL });
	json_put_object(w, "Containers");
	for (const struct json *m = json_first(json_get(network, "Containers")); m;
	     m = json_next(m)) {
		const char *name = find_shown_name(v, json_key(m));

		if (!name) {
			json_put_member(w, m);
			continue;
		}
		json_write_key_slice(w, json_key(m));
		docker_open_copy(w, m, (const char *const[]){ "Name", NULL });
		json_put_str(w, "Name", name);
		json_close_object(w);
	}
	json_close_object(w);
	json_close_object(w);
}

struct slice nameview_answer(const struct netview *v, struct slice body)
{
	const struct json *root = v->names.count ? parse_or_null(v->arena, body) : NULL;
	struct renamed text;

	if (!root)
		return body;
	struct json_writer *w = begin_renamed(&text);

	if (json_type(root) == JSON_ARRAY) {
		json_open_array(w);
		for (const struct json *e = json_first(root); e; e = json_next(e))
			write_named_container(v, w, e);
		json_close_array(w);
	} else if (json_type(json_get(root, "Containers")) == JSON_OBJECT) {
		write_named_endpoints(v, w, root);
	} else {
		write_named_container(v, w, root);
	}
	buf_add_char(&text.bytes, '\n');
	return end_renamed(v->arena, &text, body);
}

/* ---- events ---- */

static struct slice drop_container_filter(struct arena *a, struct slice filters)
{
	const struct json *root = parse_or_null(a, filters);
	struct renamed text;

	if (!json_first(json_get(root, "container")))
		return filters;
	docker_open_copy(begin_renamed(&text), root, (const char *const[]){ "container", NULL });
	json_close_object(&text.w);
	return end_renamed(a, &text, filters);
}

/* Returns true if the filter is empty or selects the event's actor. As in Docker, a value selects
 * an actor whose id or name begins with it. `name` is the actor's Compose name, or NULL. */
static bool is_wanted_actor(struct arena *a, const struct json *filter, const struct json *actor,
			    const char *name)
{
	const struct slice id = json_string(json_get(actor, "ID"));
	const struct slice own = json_string(json_get(json_get(actor, "Attributes"), "name"));

	for (const struct json *e = json_first(filter); e; e = json_next(e)) {
		const char *start = arena_str(a, read_filter_value(filter, e));

		if (slice_has_prefix(id, start) || slice_has_prefix(own, start) ||
		    slice_has_prefix(slice_of(name), start))
			return true;
	}
	return !json_first(filter);
}

struct slice nameview_event(struct arena *a, struct slice filters, struct slice line)
{
	const struct json *event = parse_or_null(a, line);
	const struct json *actor = json_get(event, "Actor");
	const struct json *attributes = json_get(actor, "Attributes");
	const char *name = project_labels_name_of_container(
		a, attributes, json_string(json_get(attributes, "name")));
	struct renamed text;

	if (!is_wanted_actor(a, json_get(parse_or_null(a, filters), "container"), actor, name))
		return SLICE("");
	if (!name)
		return line;
	struct json_writer *w = begin_renamed(&text);

	docker_open_copy(w, event, (const char *const[]){ "Actor", NULL });
	json_write_key(w, "Actor");
	docker_open_copy(w, actor, (const char *const[]){ "Attributes", NULL });
	json_write_key(w, "Attributes");
	docker_open_copy(w, attributes, (const char *const[]){ "name", NULL });
	json_put_str(w, "name", name);
	for (int i = 0; i < 3; i++)
		json_close_object(w);
	return end_renamed(a, &text, line);
}

struct slice nameview_filters(const struct netview *v, enum netview_kind kind, struct slice filters)
{
	if (kind == NETVIEW_CONTAINERS) {
		filters = replace_name_by_id(v, filters, "before");
		filters = replace_name_by_id(v, filters, "since");
		return add_matching_tasks(v, filters);
	}
	return kind == NETVIEW_EVENTS ? drop_container_filter(v->arena, filters) : filters;
}
