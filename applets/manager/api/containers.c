/* /containers/json with the filter is-task. The engine does not know which of its containers are
 * tasks, so it gets the other filters, and this file selects by the containers' labels.
 * Also docker compose's lists: compose recreates a container whose network has an unexpected id.
 * Implements the containers part of private.h. */
#include <string.h>
#include "applets/manager/api/private.h"
#include "docker/docker.h"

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
		json_write_key_slice(&b.w, json_key(m));
		json_write_node(&b.w, m);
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

/* Copies a container, with the swarm's id for each network of the swarm. */
static void write_with_ids(struct call *c, struct json_writer *w, const struct json *value,
			   int depth)
{
	static const char *const path[] = { "NetworkSettings", "Networks", NULL, "NetworkID" };
	const struct network *n = depth < 3 || !c->turn->state ? NULL : state_find_name(
		c->turn->state, OBJECT_NETWORK, arena_str(c->turn->arena, json_key(value)));

	if (json_type(value) != JSON_OBJECT || (depth == 3 && !n)) {
		json_write_node(w, value);
		return;
	}
	json_open_object(w);
	for (const struct json *m = json_first(value); m; m = json_next(m)) {
		json_write_key_slice(w, json_key(m));
		if (path[depth] && !slice_is(json_key(m), path[depth]))
			json_write_node(w, m);
		else if (n)
			json_write_str(w, n->meta.id);
		else
			write_with_ids(c, w, m, depth + 1);
	}
	json_close_object(w);
}

enum api_outcome container_tasks(struct call *c)
{
	static const char *const truths[] = { "false", "true", NULL };
	const struct json *list;
	struct filters f;
	struct body b;

	if (filters_read(c, NULL, &f) < 0 || filters_check(c, &f, "is-task", truths, 400) < 0)
		return API_REPLIED;
	if (json_parse(c->turn->arena, c->request->body, &list, NULL) < 0)
		return fail(c, 503, "the container engine does not answer");
	if (json_type(list) != JSON_ARRAY)
		return fail(c, 400, "%s", json_text(c->turn->arena, list, "message"));
	body_begin(&b);
	json_open_array(&b.w);
	for (const struct json *e = json_first(list); e; e = json_next(e)) {
		int is_task = json_get(json_get(e, "Labels"), LABEL_TASK_ID) != NULL;

		if (filters_exact(&f, "is-task", truths[is_task]))
			write_with_ids(c, &b.w, e, 0);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}

enum api_outcome container_begin(struct call *c)
{
	return ask_engine_instead(c);
}
