/* Implements prune_request.h, and prune_done of clients.h. */
#include "applets/worker/clients/prune_request.h"
#include "base/mem.h"
#include "base/timefmt.h"

void prune_done(struct pruner *pruner)
{
	if (!pruner->prune)
		return;
	map_done(&pruner->prune->spared);
	arena_done(&pruner->prune->arena);
	mem_free(pruner->prune);
	pruner->prune = NULL;
}

void prune_request_refuse(struct pruner *pruner, int status, const char *why)
{
	client_reply_error(pruner->step, pruner->prune->client, status, why);
	prune_done(pruner);
}

void prune_request_answer(struct pruner *pruner, struct json_writer *writer, struct buf *text)
{
	json_put_u64(writer, "SpaceReclaimed", pruner->prune->reclaimed_bytes);
	json_close_object(writer);
	client_reply_json(pruner->step, pruner->prune->client, 200, buf_slice(text));
	buf_done(text);
	prune_done(pruner);
}

/* The call has no time limit: removing large volumes may take any time, and a timeout would make
 * the engine count as not responding. */
void prune_request_call(struct pruner *pruner, const char *method, const char *target)
{
	struct docker_request request =
		docker_request(pruner->step->arena, method, 0, "%s", target);

	(void)call_start(pruner->engine, CALL_PRUNE, NULL, &request, 0);
}

/* ---- filters: {"KEY":{"VALUE":true}}, or from old clients {"KEY":["VALUE"]} ---- */

struct slice prune_request_value(const struct json *item)
{
	return json_type(item) == JSON_STRING ? json_string(item) : json_key(item);
}

/* Counts the filter's labels that the object has: KEY or KEY=VALUE. To Podman, KEY= means KEY. */
static size_t count_filter_labels(struct pruner *pruner, const struct json *object,
				  const struct json *filter)
{
	size_t count = 0;

	for (const struct json *f = json_first(filter); f; f = json_next(f)) {
		struct slice value = prune_request_value(f);
		int has_sign = slice_find(value, '=') < value.len;
		const char *key = arena_str(pruner->step->arena, slice_cut(&value, '='));
		const struct json *label = json_get(json_get(object, "Labels"), key);
		int has_value = pruner->engine->versions.is_podman ? value.len > 0 : has_sign;

		count += label && (!has_value || slice_equal(json_string(label), value));
	}
	return count;
}

/* Returns 1 if a label key in the filter contains '*'. Podman treats such a key as a pattern, which
 * this file does not implement. */
static bool has_label_pattern(const struct json *filter)
{
	for (const struct json *f = json_first(filter); f; f = json_next(f)) {
		struct slice value = prune_request_value(f);

		if (slice_find(value, '*') < slice_find(value, '='))
			return true;
	}
	return false;
}

int prune_request_truth(const struct json *filter)
{
	static const char *const words[] = { "0",     "1",    "f",     "t",    "F",	"T",
					     "false", "true", "False", "True", "FALSE", "TRUE" };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]) && json_count(filter) == 1; i++) {
		if (slice_is(prune_request_value(json_first(filter)), words[i]))
			return (int)(i % 2);
	}
	return -1;
}

const char *prune_request_find_bad_filter(struct pruner *pruner, const char *flag, int has_until)
{
	for (const struct json *f = json_first(pruner->prune->filters); f; f = json_next(f)) {
		struct slice key = json_key(f);
		int is_known = slice_is(key, "label") || slice_is(key, "label!") ||
			       (slice_is(key, "until") && has_until) ||
			       (slice_is(key, flag) && prune_request_truth(f) >= 0);

		if (!is_known || (json_type(f) != JSON_OBJECT && json_type(f) != JSON_ARRAY) ||
		    (pruner->engine->versions.is_podman && has_label_pattern(f)))
			return arena_str(pruner->step->arena, key);
	}
	return NULL;
}

int prune_request_read_until(struct pruner *pruner)
{
	const struct json *filter = json_get(pruner->prune->filters, "until");
	int64_t *ns = &pruner->prune->until_ns;

	*ns = INT64_MAX;
	if (json_count(filter) != 1)
		return json_count(filter) ? ERR_INVALID : 0;
	const struct slice text = prune_request_value(json_first(filter));

	if (slice_to_fixed(text, 9, ns) == 0)
		return 0;
	if (duration_parse(text, ns) == 0) {
		*ns = pruner->step->wall_ns - *ns;
		return 0;
	}
	/* The time may lack its seconds, its minutes or the whole time of day, and its zone. So try
	 * each of these endings. */
	static const char *const endings[] = { "", ":00", ":00:00", "T00:00:00" };
	const size_t day = strlen("2006-01-02");
	size_t len = text.len < day ? text.len : day;

	while (len < text.len && !strchr("Zz+-", text.data[len]))
		len++;
	const struct slice zone = len < text.len ? slice_skip(text, len) : SLICE("Z");

	for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
		if (time_parse(slice_of(arena_printf(pruner->step->arena, "%.*s%s%.*s", (int)len,
						     text.data, endings[i], SLICE_ARGS(zone))),
			       ns) == 0)
			return 0;
	}
	return ERR_INVALID;
}

bool prune_request_is_old(const struct pruner *pruner, const struct json *object)
{
	uint64_t created_s = 0;

	/* without a date, the object counts as old */
	(void)json_to_u64(json_get(object, "Created"), &created_s);
	return (int64_t)created_s <= pruner->prune->until_ns / SECOND_NS;
}

/* Docker spares what has all labels of `label!`, and Podman what has any. */
bool prune_request_matches_labels(struct pruner *pruner, const struct json *object)
{
	const struct json *wanted = json_get(pruner->prune->filters, "label");
	const struct json *spared = json_get(pruner->prune->filters, "label!");
	size_t sparing = count_filter_labels(pruner, object, spared);

	if (count_filter_labels(pruner, object, wanted) != json_count(wanted))
		return false;
	if (!sparing)
		return true;
	return !pruner->engine->versions.is_podman && sparing < json_count(spared);
}
