/* Takes a client's prune of volumes, and spares those that services need or that have old data.
 * See prune_request.h.
 *
 * The engine itself gets the prune only if the swarm needs no volume here. */
#include "applets/worker/clients/prune_request.h"
#include <assert.h>
#include "applets/lib/model/persistent.h"

enum {
	API_PRUNE_ALL = 142, /* from this version on, Docker spares named volumes without `all` */
	PODMAN_PRUNE_ALL = 6, /* from this version on, Podman also spares named volumes */
};

/* Returns 1 if the prune may delete named volumes. Docker decides by the request's API version, and
 * Podman by its own version. */
static bool takes_named_volumes(const struct pruner *pruner)
{
	const struct json *all = json_get(pruner->prune->filters, "all");
	int version = pruner->prune->version;

	if (all)
		return prune_request_truth(all) != 0;
	if (pruner->engine->versions.is_podman)
		return pruner->engine->versions.podman_major < PODMAN_PRUNE_ALL;
	if (!version || version > pruner->engine->versions.highest)
		version = pruner->engine->versions.highest;
	if (version < pruner->engine->versions.lowest)
		version = pruner->engine->versions.lowest;
	return version < API_PRUNE_ALL;
}

/* Fills the map with the names of the volumes that the swarm needs here. */
static void find_needed_volumes(struct pruner *pruner, struct map *needed)
{
	map_init(needed);
	volume_transfers_needed(pruner->duties, needed);
	for (struct map_entry *e = map_first(&pruner->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		struct strings names = { 0 };

		if (t->spec && !t->removed)
			names = writers_volumes(pruner->tasks, t->spec);
		for (uint32_t i = 0; i < names.count; i++)
			map_set(needed, slice_of(names.items[i]), pruner);
	}
}

/* Asks the engine for its unused volumes. Before version 6, Podman lists what matches any filter,
 * so `until` is sent without `dangling`. The list may then include volumes in use, which is safe
 * because the engine refuses to remove them. */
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
	/* URL escaping may triple the filter's length, and it must still fit the request's
	 * target. */
	if (filters.len > DOCKER_TARGET_MAX / 4)
		prune_request_refuse(pruner, 400, "invalid filter 'until'");
	else
		prune_request_call(
			pruner, "GET",
			arena_printf(pruner->step->arena, "/volumes?filters=%s",
				     docker_escape(pruner->step->arena, buf_str(&filters))));
	buf_done(&filters);
}

void node_volume_prune_begin(struct pruner *pruner)
{
	const char *bad =
		prune_request_find_bad_filter(pruner, "all", pruner->engine->versions.is_podman);
	struct map needed;

	find_needed_volumes(pruner, &needed);
	if (!needed.count)
		prune_request_refuse(pruner, REPLY_BY_ENGINE, "");
	else if (bad)
		prune_request_refuse(
			pruner, 400,
			arena_printf(pruner->step->arena, "invalid filter '%.99s'", bad));
	else
		list_unused_volumes(pruner);
	map_done(&needed);
}

/* Returns true if the engine's own prune would take this unused volume. */
static bool matches_prune(struct pruner *pruner, const struct json *volume)
{
	if (!prune_request_matches_labels(pruner, volume))
		return false;
	/* Podman prunes volumes of any driver. It names an anonymous volume in a form that a user's
	 * volume cannot have. */
	if (pruner->engine->versions.is_podman)
		return takes_named_volumes(pruner) ||
		       !volume_name_is_valid(json_text(pruner->step->arena, volume, "Name"));
	/* Docker knows an anonymous volume by its label. */
	const bool is_anonymous =
		json_get(json_get(volume, "Labels"), PERSISTENT_IMAGE_LABEL) != NULL;

	if (!is_anonymous && !takes_named_volumes(pruner))
		return false;
	/* Docker takes only local volumes without options. */
	if (!slice_is(json_string(json_get(volume, "Driver")), "local"))
		return false;
	return json_count(json_get(volume, "Options")) == 0;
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

		/* The engine reports an unknown size as -1, which fails to parse and leaves *bytes
		 * as it is. */
		if (bytes)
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
	json_put_strings(&writer, "VolumesDeleted", p->removed.items, p->removed.count);
	prune_request_answer(pruner, &writer, &text);
}

/* Removes the next chosen volume. Checks again which volumes are needed before each removal,
 * because a service may have been deployed meanwhile. */
static void remove_next_volume(struct pruner *pruner)
{
	struct arena *a = pruner->step->arena;
	struct prune *p = pruner->prune;
	struct map needed;

	find_needed_volumes(pruner, &needed);
	while (p->next < p->chosen.count && map_get(&needed, slice_of(p->chosen.items[p->next])))
		p->next++;
	map_done(&needed);
	/* While the node's task list is incomplete, a needed volume may look unused. */
	if (p->next == p->chosen.count || !pruner->session->settled) {
		answer_prune(pruner);
	} else if (p->step == PRUNE_LIST) {
		p->step = PRUNE_MEASURE;
		prune_request_call(pruner, "GET", "/system/df?type=volume");
	} else {
		p->step = PRUNE_REMOVE;
		prune_request_call(
			pruner, "DELETE",
			arena_printf(a, "/volumes/%s", docker_escape(a, p->chosen.items[p->next])));
	}
}

/* An invalid answer lists nothing. */
static const struct json *read_volume_list(struct pruner *pruner, struct slice body)
{
	const struct json *answer = NULL;

	(void)json_parse(pruner->step->arena, body, &answer, NULL);
	return json_get(answer, "Volumes");
}

void node_volume_prune_reply(struct pruner *pruner, const struct event_engine_reply *ev)
{
	struct prune *p = pruner->prune;

	switch (p->step) {
	case PRUNE_LIST:
		choose_volumes(pruner, read_volume_list(pruner, ev->body));
		break;
	case PRUNE_MEASURE:
		note_sizes(p, read_volume_list(pruner, ev->body));
		break;
	case PRUNE_REMOVE:
		assert(p->next < p->chosen.count);
		/* The engine's own prune, too, passes over a volume that it cannot remove. */
		if (ev->status < 300) {
			p->reclaimed_bytes += p->bytes[p->next];
			p->removed.items[p->removed.count++] = p->chosen.items[p->next];
		}
		p->next++;
		break;
	case PRUNE_WAIT:
	case PRUNE_USERS:
		assert(false); /* a prune of volumes makes no call in these steps */
	}
	remove_next_volume(pruner);
}
