/* Takes a client's prune, and decides when it may begin. Implements that part of clients.h;
 * prune_request.h explains the design. */
#include "applets/worker/clients/prune_request.h"
#include "base/mem.h"
#include "http/url.h"

enum {
	/* after the daemon's start, how long a prune waits for the engine and the node's tasks */
	PRUNE_WAIT_MS = 10000,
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

static bool is_prune_at(struct slice method, struct slice target, const char *path)
{
	struct arena a;
	int version;

	arena_init(&a);
	const bool is_prune = slice_is(path_of_prune(&a, method, target, &version), path);

	arena_done(&a);
	return is_prune;
}

bool prune_serves(struct slice method, struct slice target)
{
	return is_prune_at(method, target, "/volumes/prune") ||
	       is_prune_at(method, target, "/images/prune") ||
	       is_prune_at(method, target, "/containers/prune");
}

bool prune_is_of_cache(struct slice method, struct slice target)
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

/* ---- the steps ---- */

static enum prune_kind kind_of_prune(struct slice path)
{
	if (slice_is(path, "/images/prune"))
		return PRUNE_OF_IMAGES;
	return slice_is(path, "/containers/prune") ? PRUNE_OF_CONTAINERS : PRUNE_OF_VOLUMES;
}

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
	p->kind = kind_of_prune(path_of_prune(&p->arena, ev->method, ev->target, &p->version));
	(void)http_url_split(ev->target, &url); /* prune_serves has checked it */
	/* Docker also reads filters from a form in the body, and Podman also from "Filters". */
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

/* Returns true if the node knows what the swarm needs. For images, it asks the leader. */
static bool knows_what_to_spare(struct pruner *pruner)
{
	if (!pruner->session->settled)
		return false;
	return pruner->prune->kind != PRUNE_OF_IMAGES || image_prune_is_informed(pruner);
}

enum prune_readiness { PRUNE_MAY_BEGIN, PRUNE_MUST_WAIT, PRUNE_LACKS_ENGINE, PRUNE_LACKS_MANAGERS };

static enum prune_readiness classify_readiness(struct pruner *pruner)
{
	const bool is_late = pruner->step->now_ms >= pruner->prune->end_ms;

	if (pruner->engine->state != ENGINE_UP)
		return is_late ? PRUNE_LACKS_ENGINE : PRUNE_MUST_WAIT;
	if (knows_what_to_spare(pruner))
		return PRUNE_MAY_BEGIN;
	if (!is_late)
		return PRUNE_MUST_WAIT;
	/* A prune of containers can proceed, because their labels show which ones may be needed. */
	return pruner->prune->kind == PRUNE_OF_CONTAINERS ? PRUNE_MAY_BEGIN : PRUNE_LACKS_MANAGERS;
}

static const struct {
	void (*begin)(struct pruner *pruner);
	void (*reply)(struct pruner *pruner, const struct event_engine_reply *ev);
	const char *without_managers; /* the error message if no manager answers */
} kinds[] = {
	[PRUNE_OF_VOLUMES] = { node_volume_prune_begin, node_volume_prune_reply,
			       "the managers have not yet reported which volumes services need: "
			       "try again later, or remove volumes by name with 'docker volume "
			       "rm'" },
	[PRUNE_OF_IMAGES] = { image_prune_begin, image_prune_reply,
			      "no manager has reported which images services need: try again "
			      "later, or remove images by name with 'docker image rm'" },
	[PRUNE_OF_CONTAINERS] = { container_prune_begin, container_prune_reply, NULL },
};

void prune_pump(struct pruner *pruner)
{
	const struct prune *p = pruner->prune;

	if (!p || p->step != PRUNE_WAIT)
		return;
	switch (classify_readiness(pruner)) {
	case PRUNE_MAY_BEGIN:
		kinds[p->kind].begin(pruner);
		break;
	case PRUNE_MUST_WAIT:
		worker_retry_at(pruner->step, p->end_ms);
		break;
	case PRUNE_LACKS_ENGINE:
		prune_request_refuse(pruner, 503, "the engine does not answer");
		break;
	case PRUNE_LACKS_MANAGERS:
		prune_request_refuse(pruner, 503, kinds[p->kind].without_managers);
		break;
	}
}

void prune_reply(struct pruner *pruner, const struct event_engine_reply *ev)
{
	const struct prune *p = pruner->prune;
	const bool lacks_list = p->step == PRUNE_LIST && ev->status != 200;

	/* The client gets the engine's own error, except that a prune of images has its own text
	 * for a failed list. */
	if (lacks_list && p->kind != PRUNE_OF_IMAGES) {
		client_reply_json(pruner->step, p->client, ev->status, ev->body);
		prune_done(pruner);
		return;
	}
	kinds[p->kind].reply(pruner, ev);
}

void prune_lost(struct pruner *pruner)
{
	if (pruner->prune && pruner->prune->step != PRUNE_WAIT)
		prune_request_refuse(pruner, 503, "the engine has failed during this request");
}
