/* Implements changes.h. Compares JSON by its paths: what the API has now, and what a step sends. */
#include <stdio.h>
#include <string.h>

#include "applets/stack/deploy/changes.h"
#include "base/map.h"
#include "applets/lib/model/settings.h"

enum { PATH_SHOWN = 1024 };	/* bytes of a member's path */

/* What the manager adds to each service, as "PATH: VALUE". */
static const char *const defaults[] = {
	"TaskTemplate.Runtime: container", "TaskTemplate.ContainerSpec.Isolation: default",
	"Mode.Replicated.Replicas: 1", "EndpointSpec.Mode: vip",
};

/* Networks of services are ids in the API, and names in a file. */
static struct slice name_of_network(const struct json *networks, struct slice id)
{
	for (const struct json *e = json_first(networks); e; e = json_next(e))
		if (slice_equal(json_string(json_get(e, "Id")), id))
			return json_string(json_get(e, "Name"));
	return id;
}

static int is_nothing(const struct json *node)
{
	int64_t number;

	switch (json_type(node)) {
	case JSON_NULL: return 1;
	case JSON_BOOL: return !json_is_true(node);
	case JSON_NUMBER: return json_to_i64(node, &number) == 0 && number == 0;
	case JSON_STRING: return json_string(node).len == 0;
	case JSON_ARRAY:
	case JSON_OBJECT: return 1;	/* its members speak for it */
	}
	return 0;
}

struct walk {
	struct arena *arena;
	const struct plan_state *state;
	struct map *lines;	/* "PATH: VALUE" */
	int hides_data;		/* of a secret: the API does not return it */
	char path[PATH_SHOWN];
};

/* FNV-1a: tells contents apart without showing them. */
static uint64_t hash_text(struct slice text)
{
	uint64_t hash = 0xcbf29ce484222325;

	for (size_t i = 0; i < text.len; i++)
		hash = (hash ^ (unsigned char)text.data[i]) * 0x100000001b3;
	return hash;
}

static int ends_with(const char *path, size_t length, const char *end)
{
	size_t n = strlen(end);

	return length >= n && memcmp(path + length - n, end, n) == 0;
}

static void add_member_line(struct walk *w, size_t length, const struct json *node)
{
	struct slice text = json_string(node);
	struct json_writer json;
	struct buf line;

	int is_data = length == 4 && memcmp(w->path, "Data", 4) == 0;

	/* Without a number, a service has one replica. */
	if ((is_nothing(node) && !ends_with(w->path, length, ".Replicas")) ||
	    (is_data && w->hides_data))
		return;
	/* These two only repeat other settings. */
	if (ends_with(w->path, length, "Labels." NEEDS_LABEL) ||
	    ends_with(w->path, length, "Labels." ORIGIN_LABEL))
		return;
	/* The manager adds the ids. After a rollback a service has an id that no list shows. */
	if (text.data && (ends_with(w->path, length, "ConfigID") ||
			  ends_with(w->path, length, "SecretID")) &&
	    (objects_find(&w->state->payloads[PAYLOAD_SECRET], text.data) ||
	     objects_find(&w->state->payloads[PAYLOAD_CONFIG], text.data)))
		return;
	buf_init(&line, JSON_TEXT_MAX);
	buf_printf(&line, "%.*s: ", (int)length, w->path);
	if (json_type(node) == JSON_STRING && ends_with(w->path, length, ".Target"))
		text = name_of_network(w->state->networks, text);
	json_begin(&json, &line);
	if (is_data)
		buf_printf(&line, "content %016llx", (unsigned long long)hash_text(text));
	else if (json_type(node) == JSON_STRING)
		buf_add_slice(&line, text);
	else
		json_write_node(&json, node);
	map_set(w->lines, buf_slice(&line), w);
	buf_done(&line);
}

/* Appends ".KEY" or "[I]" to the path and returns its new length. */
static size_t extend_path(struct walk *w, size_t length, const struct json *node, size_t index)
{
	struct slice key = json_key(node);
	int n = key.data ? snprintf(w->path + length, PATH_SHOWN - length, "%s%.*s",
				    length ? "." : "", SLICE_ARGS(key)) :
		snprintf(w->path + length, PATH_SHOWN - length, "[%zu]", index);

	length += n > 0 ? (size_t)n : 0;
	return length < PATH_SHOWN ? length : PATH_SHOWN - 1;
}

/* Fills lines with all members of a tree that are not empty. */
static void flatten_tree(struct walk *w, const struct json *root)
{
	struct { const struct json *next; size_t length, index; } levels[JSON_DEPTH_MAX + 1];
	unsigned depth = 1;

	levels[0].next = json_first(root);
	levels[0].length = levels[0].index = 0;
	while (depth) {
		const struct json *node = levels[depth - 1].next;
		size_t length;

		if (!node) {
			depth--;
			continue;
		}
		length = extend_path(w, levels[depth - 1].length, node, levels[depth - 1].index++);
		levels[depth - 1].next = json_next(node);
		add_member_line(w, length, node);
		if (json_first(node) && depth <= JSON_DEPTH_MAX) {
			levels[depth].next = json_first(node);
			levels[depth].length = length;
			levels[depth++].index = 0;
		}
	}
}

static int is_default(struct slice line)
{
	for (size_t i = 0; i < sizeof(defaults) / sizeof(*defaults); i++)
		if (slice_is(line, defaults[i]))
			return 1;
	return 0;
}

static void write_missing(struct map *from, struct map *in, const char *sign, struct buf *out)
{
	for (struct map_entry *e = map_first(from); e; e = map_next(e)) {
		struct slice line = e->key;

		if (map_find(in, line) || is_default(line))
			continue;
		buf_add_str(out, sign);
		buf_add_slice(out, line);
		buf_add_char(out, '\n');
	}
}

static void add_order_line(struct walk *w, const char *service)
{
	map_set(w->lines, slice_of(arena_printf(w->arena, "StartAfter: %s", service)), w);
}

/* Writes what an update changes of `before`, below its line. */
static void compare_specs(struct arena *a, const struct plan_step *step,
			  const struct plan_state *state, struct buf *out)
{
	struct map had, gets;
	struct walk w = { .arena = a, .state = state, .lines = &had };
	const struct json *after = NULL;
	struct buf lines;

	map_init(&had);
	map_init(&gets);
	buf_init(&lines, JSON_TEXT_MAX);
	/* tidy: typed: the difference also shows what only a newer manager knows */
	const struct json *stored = json_get(step->before, "Spec");

	flatten_tree(&w, stored);
	w.hides_data = !json_get(stored, "Data");
	for (const struct json *e = json_first(json_get(step->before, "StartAfter")); e;
	     e = json_next(e))
		add_order_line(&w, arena_str(a, json_string(e)));
	for (const struct json *e = json_first(json_get(step->before, "StartAfterStarted")); e;
	     e = json_next(e))
		add_order_line(&w, arena_printf(a, "%.*s:started", SLICE_ARGS(json_string(e))));
	w.lines = &gets;
	for (uint32_t i = 0; i < step->started.count; i++)
		add_order_line(&w, arena_printf(a, "%s:started", step->started.items[i]));
	for (uint32_t i = 0; i < step->after.count; i++)
		add_order_line(&w, step->after.items[i]);
	if (json_parse(a, step->body, &after, NULL) == 0)
		flatten_tree(&w, after);
	write_missing(&had, &gets, "  - ", &lines);
	write_missing(&gets, &had, "  + ", &lines);
	if (step->has_new_data)
		buf_add_str(&lines, "  + Data: new content\n");
	if (lines.len)
		buf_printf(out, "%s\n", step->line);
	buf_add_slice(out, buf_slice(&lines));
	buf_done(&lines);
	map_done(&had);
	map_done(&gets);
}

void changes_write(struct arena *a, const struct plan *plan, const struct plan_state *state,
		   struct buf *out)
{
	for (uint32_t i = 0; i < plan->steps.count; i++) {
		const struct plan_step *step = LIST_AT(&plan->steps, struct plan_step, i);

		if (step->before)
			compare_specs(a, step, state, out);
		else
			buf_printf(out, "%s\n", step->line);
	}
}
