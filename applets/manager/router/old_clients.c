/* Implements old_clients.h. */
#include "applets/manager/router/old_clients.h"
#include "applets/lib/cli/words.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/version.h"

/* The routes that only our own commands use, and that change between releases. A client of any
 * level needs the others, or may rely on the manual for them. */
#define OWN_CHANGES \
	"/swarm/batch /swarm/projects/{} /swarm/projects/{}/files /swarm/volumes/{}/copy " \
	"/swarm/volumes/{}/discard /swarm/act/{} /swarm/logins /swarm/logins/{} /swarm/people/{}"
#define OWN_READS "/swarm/view /swarm/usage/{} /swarm/changes /swarm/logins"

static int refuse_client(struct call *c)
{
	fail(c, 400,
	     "this client is too old for the swarm: install swarmbox %.40s on its computer, and "
	     "run the command again",
	     version_text);
	return -1;
}

int old_clients_check_level(struct call *c, const char *pattern)
{
	const char *own = slice_is(c->request->method, "GET") ? OWN_READS : OWN_CHANGES;

	if (!c->author.level || c->author.level >= LEVEL_OLDEST)
		return 0;
	return words_have(own, slice_of(pattern)) ? refuse_client(c) : 0;
}

/* Returns true if the request has a service of `compose up` or `run` without its needs. */
static bool lacks_needs(const struct json *request)
{
	const struct json *spec = json_get(request, "Body"), *labels = json_get(spec, "Labels");

	if (!json_get(spec, "TaskTemplate") || json_get(labels, NEEDS_LABEL))
		return false;
	return json_get(labels, PROJECT_HASH_LABEL) || json_get(labels, PROJECT_ONE_OFF_LABEL);
}

/* Returns true if the request creates a service from a backup, which may be of any release. Only
 * `offsite restore` sends both of these parameters even if they are empty. */
static bool is_undelete(struct arena *a, const struct json *request)
{
	struct slice query = json_string(json_get(request, "Path")), name, value;
	bool has_started = false, has_login = false;

	if (!slice_is(slice_cut(&query, '?'), "/services/create"))
		return false;
	while (http_query_next(&query, a, &name, &value) > 0) {
		has_started |= slice_is(name, "started");
		has_login |= slice_is(name, "registryAuth");
	}
	return has_started && has_login;
}

/* Returns true if the request creates a service that the project's present revision still has. To
 * change a network, `up` removes its services without a revision, and an older client's removal
 * looks like that of 0.7. A refusal would leave the project without them. */
static bool ends_interim(const struct call *c, const struct json *request)
{
	const struct state *s = c->turn->state;
	const struct json *spec = json_get(request, "Body");
	const char *name = json_text(c->turn->arena, spec, "Name");
	const char *stack = json_text(c->turn->arena, json_get(spec, "Labels"), VOLUME_STACK_LABEL);
	const struct revision *r = revisions_newest(s, stack);

	return r && revisions_service(r, name) && !state_find_name(s, OBJECT_SERVICE, name);
}

int old_clients_check_batch(struct call *c, const struct json *requests)
{
	bool is_old_form = false;

	if (c->author.level)
		return 0;
	for (const struct json *r = json_first(requests); r; r = json_next(r)) {
		if (!lacks_needs(r))
			continue;
		if (is_undelete(c->turn->arena, r) || ends_interim(c, r))
			return 0;
		is_old_form = true;
	}
	return is_old_form ? refuse_client(c) : 0;
}
