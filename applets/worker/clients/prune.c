/* Answers a client's POST /volumes/prune, and spares the volumes that services need. See clients.h.
 *
 * No filter lets the engine spare a volume by its name. So this file lists the unused volumes,
 * chooses among them by the engine's rules, and removes them one by one. The engine itself gets
 * each prune that cannot take a needed volume. */
#include "applets/worker/clients/clients.h"
#include "base/mem.h"
#include "http/url.h"
#include "model/volume.h"

enum {
	API_PRUNE_ALL = 142, /* from this version on, Docker spares named volumes without `all` */
	PODMAN_PRUNE_ALL = 6, /* from this version on, Podman spares them */
	PRUNE_WAIT_MS = 10000, /* for the engine and the assignments, after a start */
};

struct prune {
	struct arena arena; /* owns all that follows */
	uint64_t client, end_ms;
	int version; /* of the API in the request; 0: none */
	const struct json *filters;
	enum { PRUNE_WAIT, PRUNE_LIST, PRUNE_MEASURE, PRUNE_REMOVE } step;
	struct strings chosen, removed;
	uint64_t *bytes; /* of each chosen volume */
	uint32_t next; /* index in `chosen` */
	uint64_t reclaimed_bytes;
};

int prune_serves(struct slice method, struct slice target)
{
	struct http_url url;
	struct slice path;
	struct arena a;

	if (!slice_is(method, "POST") || http_url_split(target, &url) < 0)
		return 0;
	arena_init(&a);
	int is_prune = http_path_normal(&a, url.path, &path) == 0;

	if (is_prune) {
		(void)http_path_version(&path);
		is_prune = slice_is(path, "/volumes/prune");
	}
	arena_done(&a);
	return is_prune;
}

void prune_done(struct pruner *pruner)
{
	if (!pruner->prune)
		return;
	arena_done(&pruner->prune->arena);
	mem_free(pruner->prune);
	pruner->prune = NULL;
}

static void refuse_prune(struct pruner *pruner, int status, const char *why)
{
	client_reply_error(pruner->step, pruner->prune->client, status, why);
	prune_done(pruner);
}

/* ---- filters: {"KEY":{"VALUE":true}}, or from old clients {"KEY":["VALUE"]} ---- */

static struct slice filter_value(const struct json *item)
{
	return json_type(item) == JSON_STRING ? json_string(item) : json_key(item);
}

/* Counts the filter's labels that the volume has: KEY or KEY=VALUE. To Podman, KEY= means KEY. */
static size_t count_filter_labels(struct pruner *pruner, const struct json *volume,
				  const struct json *filter)
{
	size_t count = 0;

	for (const struct json *f = json_first(filter); f; f = json_next(f)) {
		struct slice value = filter_value(f);
		int has_sign = slice_find(value, '=') < value.len;
		const char *key = arena_str(pruner->step->arena, slice_cut(&value, '='));
		const struct json *label = json_get(json_get(volume, "Labels"), key);
		int has_value = pruner->engine->versions.is_podman ? value.len > 0 : has_sign;

		count += label && (!has_value || slice_equal(json_string(label), value));
	}
	return count;
}

/* Podman takes a key with '*' for a pattern. This file has no patterns. */
static int has_label_pattern(const struct json *filter)
{
	for (const struct json *f = json_first(filter); f; f = json_next(f)) {
		struct slice value = filter_value(f);

		if (slice_find(value, '*') < slice_find(value, '='))
			return 1;
	}
	return 0;
}

/* Returns 1 or 0 as Go reads a boolean; -1 for any other filter. */
static int truth_of_filter(const struct json *filter)
{
	static const char *const words[] = { "0",     "1",    "f",     "t",    "F",	"T",
					     "false", "true", "False", "True", "FALSE", "TRUE" };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]) && json_count(filter) == 1; i++) {
		if (slice_is(filter_value(json_first(filter)), words[i]))
			return (int)(i % 2);
	}
	return -1;
}

/* Returns the name of a filter that the engine would refuse or this file lacks, or NULL. */
static const char *find_bad_filter(struct pruner *pruner, const struct json *filters)
{
	for (const struct json *f = json_first(filters); f; f = json_next(f)) {
		struct slice key = json_key(f);
		int is_known = slice_is(key, "label") || slice_is(key, "label!") ||
			       (slice_is(key, "until") && pruner->engine->versions.is_podman) ||
			       (slice_is(key, "all") && truth_of_filter(f) >= 0);

		if (!is_known || (json_type(f) != JSON_OBJECT && json_type(f) != JSON_ARRAY) ||
		    (pruner->engine->versions.is_podman && has_label_pattern(f)))
			return arena_str(pruner->step->arena, key);
	}
	return NULL;
}

/* The engine gets the request with a version that it knows. Podman goes by its own version. */
static int takes_named_volumes(const struct pruner *pruner)
{
	const struct json *all = json_get(pruner->prune->filters, "all");
	int version = pruner->prune->version;

	if (all)
		return truth_of_filter(all) != 0;
	if (pruner->engine->versions.is_podman)
		return pruner->engine->versions.podman_major < PODMAN_PRUNE_ALL;
	if (!version || version > pruner->engine->versions.highest)
		version = pruner->engine->versions.highest;
	if (version < pruner->engine->versions.lowest)
		version = pruner->engine->versions.lowest;
	return version < API_PRUNE_ALL;
}

/* ---- the steps ---- */

void prune_take(struct pruner *pruner, const struct event_request *ev)
{
	struct slice filters;
	struct slice path;
	struct http_url url;

	if (pruner->prune) {
		client_reply_error(pruner->step, ev->id, 409,
				   "a prune operation is already running");
		return;
	}
	struct prune *p = mem_new(sizeof(*p));

	pruner->prune = p;
	arena_init(&p->arena);
	p->client = ev->id;
	p->end_ms = pruner->step->now_ms + PRUNE_WAIT_MS;
	(void)http_url_split(ev->target, &url); /* prune_serves has checked both */
	(void)http_path_normal(&p->arena, url.path, &path);
	p->version = http_path_version(&path);
	/* Docker also reads them from a form in the body, and Podman also as "Filters". */
	if (http_query_find(ev->body, "filters", &p->arena, &filters) != ERR_NOT_FOUND ||
	    http_query_find(url.query, "Filters", &p->arena, &filters) != ERR_NOT_FOUND) {
		refuse_prune(pruner, 400,
			     "invalid filter: give it in the query parameter 'filters'");
		return;
	}
	int err = http_query_find(url.query, "filters", &p->arena, &filters);

	if (err == ERR_NOT_FOUND || (err >= 0 && !filters.len))
		return;
	if (err < 0 ||
	    json_parse(&p->arena, arena_copy(&p->arena, filters), &p->filters, NULL) < 0 ||
	    (json_type(p->filters) != JSON_OBJECT && json_type(p->filters) != JSON_NULL))
		refuse_prune(pruner, 400, "invalid filter");
}

/* Fills the map with the names of the volumes that the swarm needs here. */
static void find_needed_volumes(struct pruner *pruner, struct map *needed)
{
	map_init(needed);
	duties_volumes(pruner->duties, needed);
	for (struct map_entry *e = map_first(&pruner->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		struct strings names = { 0 };

		if (t->spec && !t->removed)
			names = writers_volumes(pruner->tasks, t->spec);
		for (uint32_t i = 0; i < names.count; i++)
			map_set(needed, slice_of(names.items[i]), pruner);
	}
}

/* Large volumes may take any time, and a timeout would count as a silent engine. */
static void ask_for_prune(struct pruner *pruner, const char *method, const char *target)
{
	struct docker_request request =
		docker_request(pruner->step->arena, method, 0, "%s", target);

	(void)call_start(pruner->engine, CALL_PRUNE, NULL, &request, 0);
}

/* Before version 6, Podman lists what matches any filter, so `until` must stand alone. The engine
 * refuses to remove a volume that is in use. */
static void list_unused_volumes(struct pruner *pruner)
{
	const struct json *until = json_get(pruner->prune->filters, "until");
	struct json_writer writer;
	struct buf filters;

	buf_init(&filters, DOCKER_BODY_MAX);
	json_begin(&writer, &filters);
	json_open_object(&writer);
	json_write_key(&writer, until ? "until" : "dangling");
	if (until)
		json_write_node(&writer, until);
	else
		json_write_raw(&writer, SLICE("[\"true\"]"));
	json_close_object(&writer);
	pruner->prune->step = PRUNE_LIST;
	if (filters.len > DOCKER_TARGET_MAX / 4) /* escaping may triple it */
		refuse_prune(pruner, 400, "invalid filter 'until'");
	else
		ask_for_prune(pruner, "GET",
			      arena_printf(pruner->step->arena, "/volumes?filters=%s",
					   docker_escape(pruner->step->arena, buf_str(&filters))));
	buf_done(&filters);
}

static void begin_prune(struct pruner *pruner)
{
	const char *bad = find_bad_filter(pruner, pruner->prune->filters);
	struct map needed;

	find_needed_volumes(pruner, &needed);
	if (!needed.count)
		refuse_prune(pruner, REPLY_BY_ENGINE, "");
	else if (bad)
		refuse_prune(pruner, 400,
			     arena_printf(pruner->step->arena, "invalid filter '%.99s'", bad));
	else
		list_unused_volumes(pruner);
	map_done(&needed);
}

void prune_pump(struct pruner *pruner)
{
	const struct prune *p = pruner->prune;

	if (!p || p->step != PRUNE_WAIT)
		return;
	/* With any other filter, Podman takes named volumes also without `all`. */
	if (pruner->engine->state == ENGINE_UP && !pruner->engine->versions.is_podman &&
	    !takes_named_volumes(pruner))
		refuse_prune(pruner, REPLY_BY_ENGINE, "");
	else if (pruner->engine->state == ENGINE_UP && pruner->session->settled)
		begin_prune(pruner);
	else if (pruner->step->now_ms < p->end_ms)
		worker_retry_at(pruner->step, p->end_ms);
	else if (pruner->engine->state != ENGINE_UP)
		refuse_prune(pruner, 503, "the engine does not answer");
	else
		refuse_prune(
			pruner, 503,
			"the managers have not said yet which volumes services need: try again "
			"later, or name the volumes with 'docker volume rm'");
}

/* Docker takes only local volumes without options. It spares those with all labels of `label!`,
 * and Podman those with any. */
static int matches_prune(struct pruner *pruner, const struct json *volume)
{
	const struct json *wanted = json_get(pruner->prune->filters, "label");
	const struct json *spared = json_get(pruner->prune->filters, "label!");
	size_t sparing = count_filter_labels(pruner, volume, spared);

	if (count_filter_labels(pruner, volume, wanted) < json_count(wanted))
		return 0;
	if (pruner->engine->versions.is_podman)
		return !sparing &&
		       (takes_named_volumes(pruner) ||
			!volume_name_is_valid(json_text(pruner->step->arena, volume, "Name")));
	return slice_is(json_string(json_get(volume, "Driver")), "local") &&
	       !json_count(json_get(volume, "Options")) &&
	       (!sparing || sparing < json_count(spared));
}

static void choose_volumes(struct pruner *pruner, const struct json *volumes)
{
	struct prune *p = pruner->prune;
	size_t count = json_count(volumes);

	p->chosen.items = (const char **)arena_array(&p->arena, count, sizeof(char *));
	p->removed.items = (const char **)arena_array(&p->arena, count, sizeof(char *));
	p->bytes = arena_array(&p->arena, count, sizeof(*p->bytes));
	for (const struct json *v = json_first(volumes); v; v = json_next(v)) {
		struct slice name = json_string(json_get(v, "Name"));

		if (name.len && name.len <= VOLUME_NAME_MAX && matches_prune(pruner, v))
			p->chosen.items[p->chosen.count++] = arena_str(&p->arena, name);
	}
	strings_sort(&p->chosen);
}

static void note_sizes(struct prune *p, const struct json *volumes)
{
	struct map sizes;

	map_init(&sizes);
	for (uint32_t i = 0; i < p->chosen.count; i++)
		map_set(&sizes, slice_of(p->chosen.items[i]), &p->bytes[i]);
	for (const struct json *v = json_first(volumes); v; v = json_next(v)) {
		uint64_t *bytes = map_get(&sizes, json_string(json_get(v, "Name")));

		if (bytes) /* -1 stands for an unknown size */
			(void)json_to_u64(json_get(json_get(v, "UsageData"), "Size"), bytes);
	}
	map_done(&sizes);
}

static void answer_prune(struct pruner *pruner)
{
	const struct prune *p = pruner->prune;
	struct json_writer writer;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&writer, &text);
	json_open_object(&writer);
	json_write_key(&writer, "VolumesDeleted");
	json_write_strings(&writer, p->removed.items, p->removed.count);
	json_put_u64(&writer, "SpaceReclaimed", p->reclaimed_bytes);
	json_close_object(&writer);
	client_reply_json(pruner->step, p->client, 200, buf_slice(&text));
	buf_done(&text);
	prune_done(pruner);
}

/* Asks what is needed before each removal: a service may have been deployed meanwhile. */
static void remove_next_volume(struct pruner *pruner)
{
	struct arena *a = pruner->step->arena;
	struct prune *p = pruner->prune;
	struct map needed;

	find_needed_volumes(pruner, &needed);
	while (p->next < p->chosen.count && map_get(&needed, slice_of(p->chosen.items[p->next])))
		p->next++;
	map_done(&needed);
	if (p->next == p->chosen.count || !pruner->session->settled) {
		answer_prune(pruner);
	} else if (p->step == PRUNE_LIST) {
		p->step = PRUNE_MEASURE;
		ask_for_prune(pruner, "GET", "/system/df?type=volume");
	} else {
		p->step = PRUNE_REMOVE;
		ask_for_prune(
			pruner, "DELETE",
			arena_printf(a, "/volumes/%s", docker_escape(a, p->chosen.items[p->next])));
	}
}

void prune_reply(struct pruner *pruner, const struct event_engine_reply *ev)
{
	const struct json *answer = NULL;
	struct prune *p = pruner->prune;

	if (p->step == PRUNE_LIST && ev->status != 200) {
		client_reply_json(pruner->step, p->client, ev->status, ev->body);
		prune_done(pruner);
		return;
	}
	if (p->step != PRUNE_REMOVE)
		/* An invalid answer lists nothing. */
		(void)json_parse(pruner->step->arena, ev->body, &answer, NULL);
	if (p->step == PRUNE_LIST) {
		choose_volumes(pruner, json_get(answer, "Volumes"));
	} else if (p->step == PRUNE_MEASURE) {
		note_sizes(p, json_get(answer, "Volumes"));
	} else if (ev->status < 300) {
		p->reclaimed_bytes += p->bytes[p->next];
		p->removed.items[p->removed.count++] = p->chosen.items[p->next];
	}
	p->next +=
		p->step == PRUNE_REMOVE; /* the engine, too, passes over a volume that it keeps */
	remove_next_volume(pruner);
}

void prune_lost(struct pruner *pruner)
{
	if (pruner->prune && pruner->prune->step != PRUNE_WAIT)
		refuse_prune(pruner, 503, "the engine has failed during this request");
}
