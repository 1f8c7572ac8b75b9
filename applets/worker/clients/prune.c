/* Takes a client's prune, and spares the volumes that services need. See clients.h.
 *
 * No filter lets the engine spare a volume by its name. So this file lists the unused volumes,
 * chooses among them by the engine's rules, and removes them one by one. The engine itself gets
 * the prune only if the swarm needs no volume here. */
#include "applets/worker/clients/prune_request.h"
#include "base/mem.h"
#include "http/url.h"
#include "applets/lib/model/persistent.h"

enum {
	API_PRUNE_ALL = 142, /* from this version on, Docker spares named volumes without `all` */
	PODMAN_PRUNE_ALL = 6, /* from this version on, Podman spares them */
	PRUNE_WAIT_MS = 10000, /* for the engine and the assignments, after a start */
};

/* Returns the path without its version, in a; empty if the request is no POST. */
static struct slice path_of_prune(struct arena *a, struct slice method, struct slice target,
				  int *version)
{
	struct http_url url;
	struct slice path;

	if (!slice_is(method, "POST") || http_url_split(target, &url) < 0 ||
	    http_path_normal(a, url.path, &path) < 0)
		return SLICE("");
	*version = http_path_version(&path);
	return path;
}

static int is_prune_at(struct slice method, struct slice target, const char *path)
{
	struct arena a;
	int version;

	arena_init(&a);
	const int is_prune = slice_is(path_of_prune(&a, method, target, &version), path);

	arena_done(&a);
	return is_prune;
}

int prune_serves(struct slice method, struct slice target)
{
	return is_prune_at(method, target, "/volumes/prune") ||
	       is_prune_at(method, target, "/images/prune") ||
	       is_prune_at(method, target, "/containers/prune");
}

int prune_is_of_cache(struct slice method, struct slice target)
{
	return is_prune_at(method, target, "/build/prune");
}

void prune_cache(struct pruner *pruner, const struct event_request *ev)
{
	if (pruner->engine->versions.is_podman)
		client_reply_json(pruner->step, ev->id, 200,
				  SLICE("{\"CachesDeleted\":[],\"SpaceReclaimed\":0}"));
	else
		client_reply_error(pruner->step, ev->id, REPLY_BY_ENGINE, "");
}

/* The engine gets the request with a version that it knows. Podman goes by its own version. */
static int takes_named_volumes(const struct pruner *pruner)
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

/* ---- the steps ---- */

void prune_take(struct pruner *pruner, const struct event_request *ev)
{
	struct slice filters;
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
	p->is_of_images = slice_is(path_of_prune(&p->arena, ev->method, ev->target, &p->version),
				   "/images/prune");
	p->is_of_containers = is_prune_at(ev->method, ev->target, "/containers/prune");
	(void)http_url_split(ev->target, &url); /* prune_serves has checked it */
	/* Docker also reads them from a form in the body, and Podman also as "Filters". */
	if (http_query_find(ev->body, "filters", &p->arena, &filters) != ERR_NOT_FOUND ||
	    http_query_find(url.query, "Filters", &p->arena, &filters) != ERR_NOT_FOUND) {
		prune_request_refuse(pruner, 400,
				     "invalid filter: give it in the query parameter 'filters'");
		return;
	}
	int err = http_query_find(url.query, "filters", &p->arena, &filters);

	if (err == ERR_NOT_FOUND || (err >= 0 && !filters.len))
		return;
	if (err < 0 ||
	    json_parse(&p->arena, arena_copy(&p->arena, filters), &p->filters, NULL) < 0 ||
	    (json_type(p->filters) != JSON_OBJECT && json_type(p->filters) != JSON_NULL))
		prune_request_refuse(pruner, 400, "invalid filter");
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
		prune_request_refuse(pruner, 400, "invalid filter 'until'");
	else
		prune_request_call(
			pruner, "GET",
			arena_printf(pruner->step->arena, "/volumes?filters=%s",
				     docker_escape(pruner->step->arena, buf_str(&filters))));
	buf_done(&filters);
}

static void begin_prune(struct pruner *pruner)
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

void prune_pump(struct pruner *pruner)
{
	const struct prune *p = pruner->prune;

	if (!p || p->step != PRUNE_WAIT)
		return;
	const int is_ready = pruner->engine->state == ENGINE_UP && pruner->session->settled;
	const int is_late = pruner->step->now_ms >= p->end_ms;

	if (p->is_of_containers && (is_ready || (is_late && pruner->engine->state == ENGINE_UP)))
		container_prune_begin(pruner);
	else if (is_ready && !p->is_of_images)
		begin_prune(pruner);
	else if (is_ready && image_prune_is_informed(pruner))
		image_prune_begin(pruner);
	else if (!is_late)
		worker_retry_at(pruner->step, p->end_ms);
	else if (pruner->engine->state != ENGINE_UP)
		prune_request_refuse(pruner, 503, "the engine does not answer");
	else if (p->is_of_images)
		prune_request_refuse(
			pruner, 503,
			"no manager says which images services need: try again later, or name "
			"the images with 'docker image rm'");
	else
		prune_request_refuse(
			pruner, 503,
			"the managers have not said yet which volumes services need: try again "
			"later, or name the volumes with 'docker volume rm'");
}

/* Docker takes only local volumes without options. It knows anonymous ones by their label. */
static int matches_prune(struct pruner *pruner, const struct json *volume)
{
	if (!prune_request_matches_labels(pruner, volume))
		return 0;
	if (pruner->engine->versions.is_podman)
		return takes_named_volumes(pruner) ||
		       !volume_name_is_valid(json_text(pruner->step->arena, volume, "Name"));
	if (!takes_named_volumes(pruner) &&
	    !json_get(json_get(volume, "Labels"), PERSISTENT_IMAGE_LABEL))
		return 0;
	return slice_is(json_string(json_get(volume, "Driver")), "local") &&
	       !json_count(json_get(volume, "Options"));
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

void prune_send_answer(struct pruner *pruner, struct json_writer *writer, struct buf *text)
{
	json_put_u64(writer, "SpaceReclaimed", pruner->prune->reclaimed_bytes);
	json_close_object(writer);
	client_reply_json(pruner->step, pruner->prune->client, 200, buf_slice(text));
	buf_done(text);
	prune_done(pruner);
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
	prune_send_answer(pruner, &writer, &text);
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
		prune_request_call(pruner, "GET", "/system/df?type=volume");
	} else {
		p->step = PRUNE_REMOVE;
		prune_request_call(
			pruner, "DELETE",
			arena_printf(a, "/volumes/%s", docker_escape(a, p->chosen.items[p->next])));
	}
}

void prune_reply(struct pruner *pruner, const struct event_engine_reply *ev)
{
	const struct json *answer = NULL;
	struct prune *p = pruner->prune;

	if (p->is_of_images) {
		image_prune_reply(pruner, ev);
		return;
	}
	if (p->is_of_containers && (p->step != PRUNE_LIST || ev->status == 200)) {
		container_prune_reply(pruner, ev);
		return;
	}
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
		prune_request_refuse(pruner, 503, "the engine has failed during this request");
}
