/* Loads what a service shares with another, for Compose's dialect: `network_mode`, `pid` and `ipc`
 * with service:NAME or container:NAME, and `volumes_from`. They become the labels of model/share.h.
 *
 * It runs after all services are loaded, because a service may name a later one. */
#include <string.h>

#include "applets/stack/load/private.h"
#include "applets/lib/model/share.h"

static const char *const share_keys[SHARE_KINDS] = { "network_mode", "pid", "ipc", "volumes_from" };

bool shares_is_reference(const struct yaml *value)
{
	return value && value->type == YAML_SCALAR &&
	       (slice_has_prefix(value->text, "service:") ||
		slice_has_prefix(value->text, "container:"));
}

static struct stack_service *details_at(const struct loader *l, uint32_t index)
{
	return LIST_AT(&l->stack->details, struct stack_service, index);
}

static struct service_spec *spec_at(const struct loader *l, uint32_t index)
{
	return LIST_AT(&l->stack->services, struct service_spec, index);
}

/* Returns the index of the service with this key, or with this name of its container; or -1. */
static int64_t find_shared_service(struct loader *l, struct slice name, int is_container)
{
	const char *key = arena_printf(l->arena, "container_name %.*s", SLICE_ARGS(name));
	const char *named = is_container ? map_get(&l->names, slice_of(key)) : NULL;

	for (uint32_t i = 0; i < l->stack->details.count; i++) {
		const char *own = details_at(l, i)->key;
		const char *usual = is_container && !named ?
					    arena_printf(l->arena, "%s-%s-1", l->stack->name, own) :
					    own;

		if (named ? strcmp(named, own) == 0 : slice_is(name, usual))
			return i;
	}
	return -1;
}

/* Merges the sidecar groups of the services with indexes a and b, so that all their members run
 * together. */
static void join_share_groups(struct loader *l, uint32_t a, uint32_t b)
{
	uint32_t from = details_at(l, a)->group, to = details_at(l, b)->group;

	for (uint32_t i = 0; i < l->stack->details.count; i++) {
		if (details_at(l, i)->group == from)
			details_at(l, i)->group = to;
	}
}

static int load_one_share(struct loader *l, uint32_t index, enum share_kind kind,
			  const struct yaml *at)
{
	struct labels *labels = &spec_at(l, index)->task_template.container_spec->labels;
	int is_container = slice_has_prefix(at->text, "container:");
	struct slice mode = at->text, name;
	const char *before = labels_get(labels, share_labels[kind]), *owner;
	int64_t other;

	if (is_container || kind != SHARE_VOLUMES)
		(void)slice_cut(&mode, ':');
	name = slice_cut(&mode, ':');
	if (at->type != YAML_SCALAR || !name.len ||
	    (mode.data &&
	     (kind != SHARE_VOLUMES || !(slice_is(mode, "ro") || slice_is(mode, "rw")))))
		return load_fail(l, at, "must be %s or container:NAME%s",
				 kind == SHARE_VOLUMES ? "SERVICE" : "service:NAME",
				 kind == SHARE_VOLUMES ? ", and may end with :ro or :rw" : "");
	other = find_shared_service(l, name, is_container);
	if (other < 0 && !is_container)
		return load_fail_no_service(l, at, name);
	if (other == index)
		return load_fail(l, at, "a service cannot share with itself");
	owner = other < 0 ? stack_fit_name(l->arena, arena_str(l->arena, name)) :
			    spec_at(l, (uint32_t)other)->name;
	if (other >= 0) {
		join_share_groups(l, index, (uint32_t)other);
		load_string(l, &details_at(l, index)->owners, details_at(l, (uint32_t)other)->key);
		details_at(l, (uint32_t)other)->lends_volumes |= kind == SHARE_VOLUMES;
	}
	if (kind != SHARE_VOLUMES || !before)
		before = "";
	owner = arena_printf(l->arena, "%s%s%s%s", before, *before ? "," : "", owner,
			     slice_is(mode, "ro") ? ":ro" : "");
	*labels = labels_with(l->arena, labels, share_labels[kind], owner);
	return load_spend(l, at, strlen(owner));
}

static int load_service_shares(struct loader *l, uint32_t index, const struct yaml *service)
{
	int err = 0;

	for (enum share_kind kind = 0; kind < SHARE_KINDS && err == 0; kind++) {
		const struct yaml *value = yaml_get(service, share_keys[kind]);

		if (kind == SHARE_VOLUMES ? yaml_is_null(value) : !shares_is_reference(value))
			continue;
		load_enter(l, value->key);
		if (kind != SHARE_VOLUMES)
			err = load_one_share(l, index, kind, value);
		else if (load_check_list(l, value) < 0)
			err = ERR_INVALID;
		else if (value->count >= SHARE_GROUP_MAX)
			err = load_fail(l, value, "at most %d services run together",
					SHARE_GROUP_MAX);
		for (const struct yaml *item = value->first; item && err == 0; item = item->next)
			err = load_one_share(l, index, kind, item);
		if (err == 0 && share_check(l->arena, spec_at(l, index), l->msg) < 0)
			err = load_placed(l, ERR_INVALID, value);
		load_leave(l);
	}
	return err;
}

/* Returns the replicas that the file gives a service: 0 also if it gives none, UINT64_MAX if the
 * service is global. */
static uint64_t stated_replicas(const struct service_spec *s)
{
	if (s->mode.global)
		return UINT64_MAX;
	return s->mode.replicated && s->mode.replicated->replicas ? *s->mode.replicated->replicas :
								    0;
}

/* Gives a service the replicas or the global mode that the file states for another service of its
 * sidecar group. */
static int spread_group_mode(struct loader *l, uint32_t index, const struct yaml *service)
{
	struct service_spec *own = spec_at(l, index);
	const struct stack_service *d = details_at(l, index);
	int is_stopped =
		own->mode.replicated && own->mode.replicated->replicas && !stated_replicas(own);

	for (uint32_t i = 0; i < l->stack->details.count; i++) {
		const struct service_spec *other = spec_at(l, i);
		const struct replicated_mode *theirs = other->mode.replicated;

		if (details_at(l, i)->group != d->group || is_stopped ||
		    !(own->mode.replicated || own->mode.global))
			continue;
		if (theirs && theirs->replicas && !*theirs->replicas &&
		    strings_have(&d->owners, details_at(l, i)->key))
			return load_fail(l, service, "it shares with %s, which has no replicas",
					 details_at(l, i)->key);
		if (!stated_replicas(other) || stated_replicas(other) == stated_replicas(own))
			continue;
		if (stated_replicas(own))
			return load_fail(l, service,
					 "it runs together with %s, so both need the same mode and "
					 "replicas: state them for only one",
					 details_at(l, i)->key);
		own->mode = other->mode;
		if (theirs) {
			own->mode.replicated = arena_new(l->arena, sizeof(*theirs));
			*own->mode.replicated = *theirs;
		}
	}
	return 0;
}

int shares_load(struct loader *l, const struct yaml *services)
{
	int (*const steps[])(struct loader *, uint32_t,
			     const struct yaml *) = { load_service_shares, spread_group_mode };
	int err = 0, has_groups = 0;

	for (uint32_t i = 0; i < l->stack->details.count; i++)
		details_at(l, i)->group = i;
	for (int step = 0; step <= has_groups; step++) {
		uint32_t i = 0;

		for (const struct yaml *s = services->first; s && err == 0; s = s->next, i++) {
			load_enter(l, s->key);
			err = steps[step](l, i, s);
			load_leave(l);
			has_groups |= details_at(l, i)->owners.count > 0;
		}
	}
	return err;
}
