/* Implements near.h. */
#include "applets/manager/api/near.h"
#include "applets/manager/api/scope.h"
#include "applets/lib/engine/project_labels.h"
#include "http/url.h"
#include "applets/lib/model/persistent.h"

struct near {
	const char *stack, *prefix;
	/* the query's parameters, each a comma-separated list */
	struct slice names, networks, keys;
};

struct near *near_read(struct arena *a, struct slice query)
{
	struct slice stack;

	if (http_query_find(query, "near", a, &stack) < 0)
		return NULL;
	struct near *n = arena_new(a, sizeof(*n));

	n->stack = stack.data;
	n->prefix = arena_printf(a, "%s_", n->stack);
	(void)http_query_find(query, "names", a, &n->names); /* each stays empty if it is absent */
	(void)http_query_find(query, "networks", a, &n->networks);
	(void)http_query_find(query, "keys", a, &n->keys);
	return n;
}

/* word may be NULL. */
static bool is_among_words(struct slice words, const char *word)
{
	while (word && words.len) {
		if (slice_is(slice_cut(&words, ','), word))
			return true;
	}
	return false;
}

static bool is_near_name(const struct near *n, struct slice names, const char *name)
{
	return slice_has_prefix(slice_of(name), n->prefix) || is_among_words(names, name);
}

static bool belongs_to_stack(const struct near *n, const struct state *s, enum object_kind kind,
			     const void *object)
{
	const char *stack = scope_stack_of(s, kind, object);

	return stack && strcmp(stack, n->stack) == 0;
}

/* A service refers to an engine's own network by name, not by id. */
static bool is_near_network(const struct near *n, const struct state *s, const char *target)
{
	const struct network *network = state_network(s, target);

	if (!network)
		return is_near_name(n, n->networks, target);
	return belongs_to_stack(n, s, OBJECT_NETWORK, network) ||
	       is_near_name(n, n->networks, network->spec.name);
}

static bool shares_network(const struct near *n, const struct state *s, const struct task_spec *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		if (is_near_network(n, s, LIST_AT(&t->networks, struct network_target, i)->target))
			return true;
	}
	return false;
}

/* Returns true if the service has mounts, and its name in its compose file is among n->keys. It may
 * be the same service under the project's former name, and write to the same data. */
static bool is_mounting_namesake(const struct near *n, const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;

	return c && c->mounts.count &&
	       is_among_words(n->keys, labels_get(&spec->labels, PROJECT_SERVICE_LABEL));
}

static bool is_own_or_named(const struct near *n, const struct state *s, enum object_kind kind,
			    const void *object)
{
	return belongs_to_stack(n, s, kind, object) ||
	       is_near_name(n, n->names, scope_name_of(kind, object));
}

static bool is_near_service(const struct near *n, const struct state *s,
			    const struct service *service)
{
	return is_own_or_named(n, s, OBJECT_SERVICE, service) ||
	       shares_network(n, s, &service->spec.task_template) ||
	       is_mounting_namesake(n, &service->spec);
}

static bool is_near_task(const struct near *n, const struct state *s, const struct task *t)
{
	const struct service *service = state_service(s, t->service_id);

	return !service || belongs_to_stack(n, s, OBJECT_SERVICE, service);
}

/* Another stack's folder may overlap one of this stack, so only named volumes are left out. */
static bool is_near_volume(const struct near *n, const struct state *s, const struct volume *v)
{
	const bool has_stack = v->stacks.count || labels_get(&v->labels, VOLUME_STACK_LABEL);

	return persistent_path(v->name) || !has_stack || strings_have(&v->stacks, n->stack) ||
	       is_own_or_named(n, s, OBJECT_VOLUME, v);
}

bool near_includes(const struct near *n, const struct state *s, enum object_kind kind,
		   const void *object)
{
	if (kind == OBJECT_SERVICE)
		return is_near_service(n, s, object);
	if (kind == OBJECT_TASK)
		return is_near_task(n, s, object);
	if (kind == OBJECT_VOLUME)
		return is_near_volume(n, s, object);
	if (kind == OBJECT_NETWORK || kind == OBJECT_SECRET || kind == OBJECT_CONFIG)
		return is_own_or_named(n, s, kind, object);
	return true;
}
