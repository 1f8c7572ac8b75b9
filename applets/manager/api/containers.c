/* /containers/json with the filter is-task. The engine does not know which of its containers are
 * tasks, so it gets the other filters, and this file selects by the containers' labels.
 * Implements the containers part of private.h. */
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

enum api_outcome container_tasks(struct call *c)
{
	const struct json *list;
	struct filters f;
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
	for (const struct json *e = json_first(list); e; e = json_next(e)) {
		int is_task = json_get(json_get(e, "Labels"), LABEL_TASK_ID) != NULL;

		if (filters_truth(&f, "is-task", is_task))
			json_write_node(&b.w, e);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}

enum api_outcome container_begin(struct call *c)
{
	return ask_engine_instead(c);
}
