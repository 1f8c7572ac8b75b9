/* Implements service_groups.h. */
#include "applets/stack/compose/up/service_groups.h"
#include "applets/stack/compose/project/project_state.h"
#include <string.h>
#include "base/path.h"
#include "applets/lib/model/share.h"

static bool is_stopped_service(const struct declared_service *d)
{
	const struct replicated_mode *mode = d->spec->mode.replicated;

	return mode && mode->replicas && !*mode->replicas;
}

static bool has_stopped_owner(const struct project *p, const struct declared_service *d)
{
	for (const struct declared_service *o = p->declared; o < p->declared + p->count; o++) {
		if (is_stopped_service(o) && strings_have(&d->details->owners, o->details->key))
			return true;
	}
	return false;
}

void service_groups_scale(struct project *p, const struct declared_service *d)
{
	/* Each round may stop the sidecars of a sidecar. */
	for (int has_stopped = 1; has_stopped;) {
		has_stopped = 0;
		for (struct declared_service *o = p->declared; o < p->declared + p->count; o++) {
			if (o->details->group != d->details->group || !o->spec->mode.replicated ||
			    is_stopped_service(o) ||
			    (is_stopped_service(d) && !has_stopped_owner(p, o)))
				continue;
			o->spec->mode.replicated->replicas = d->spec->mode.replicated->replicas;
			has_stopped = is_stopped_service(d);
		}
	}
}

/* Returns true if a project's service has a container of this name, which is among its aliases. */
static bool has_container_named(struct arena *a, const struct service_spec *spec, const char *name)
{
	if (!*objects_label(&spec->labels, STACK_SERVICE_LABEL))
		return false;
	OBJECTS_EACH(network_target, n, &spec->task_template.networks) {
		for (uint32_t i = 0; i < n->aliases.count; i++)
			if (strcmp(stack_fit_name(a, n->aliases.items[i]), name) == 0)
				return true;
	}
	return false;
}

/* Replaces the name in *found by that of the one service that has this name, or a container of this
 * name. */
static int find_outside_owner(const struct project *p, const struct declared_service *d,
			      const char **found, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct strings all = { NULL, 0 };
	struct objects services;
	const int err = objects_list(p->cli, a, "/services", &service_table, &services, msg);

	if (err < 0)
		return err;
	OBJECTS_EACH(service, s, &services) {
		if (strcmp(s->spec.name, *found) == 0)
			return 0;
		if (!project_find(p, s->spec.name) && has_container_named(a, &s->spec, *found))
			all = strings_with(a, &all, s->spec.name);
	}
	if (all.count > 1)
		return errmsg_set(
			msg, ERR_AMBIGUOUS,
			"%s: container:%s may be %s or %s: write the service's name there",
			d->details->place, *found, all.items[0], all.items[1]);
	if (!all.count)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "%s: no service of the swarm has the container %s: start its "
				  "project with 'swarmbox compose up' first",
				  d->details->place, *found);
	*found = all.items[0];
	return 0;
}

/* Returns true if the service has no container, and will get none by itself. */
static bool lacks_container(const struct project *p, const struct declared_service *d)
{
	struct arena *a = p->cli->arena;
	struct errmsg ignored = { "" };
	const struct json *container;
	struct list tasks;

	if (!d->stored)
		return true;
	if (project_tasks(p, a, TASKS_NEWEST, &tasks, &ignored) < 0 ||
	    !project_all_rest(d->stored, &tasks))
		return false;
	const struct task *t = project_last_task(&tasks, d->stored);
	const struct container_status *c = t ? t->status.container_status : NULL;

	return t && in_place_is_set(&t->spec) &&
	       (!c || !slice_of(c->container_id).len ||
		cli_get(p->cli, a, cli_path(a, "/containers/%s/json", c->container_id), &container,
			&ignored) == ERR_NOT_FOUND);
}

int service_groups_find_outside(struct project *p, struct errmsg *msg)
{
	static const char *const shared[SHARE_KINDS] = { "network namespace", "PID namespace",
							 "IPC namespace", "volume" };
	struct arena *a = p->cli->arena;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct list shares = share_list(a, d->is_chosen ? d->container : NULL);
		const char *text = NULL;

		for (uint32_t i = 0; i < shares.count; i++) {
			struct share *s = LIST_AT(&shares, struct share, i);
			const struct declared_service *owner = project_find(p, s->owner);
			int is_further = i && s[-1].kind == s->kind;

			if (owner && !owner->is_chosen && lacks_container(p, owner))
				return errmsg_set(msg, ERR_NOT_FOUND,
						  "cannot share %s with service %s: container "
						  "missing: start it, or omit --no-deps",
						  shared[s->kind], owner->details->key);
			if (!owner && find_outside_owner(p, d, &s->owner, msg) < 0)
				return ERR_NOT_FOUND;
			text = is_further ? arena_printf(a, "%s,%s", text, s->owner) : s->owner;
			if (s->is_read_only)
				text = arena_printf(a, "%s:ro", text);
			d->container->labels =
				labels_with(a, &d->container->labels, share_labels[s->kind], text);
		}
	}
	return 0;
}

static bool has_mount_at(struct arena *a, const struct container_spec *c, const char *target)
{
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const char *own = LIST_AT(&c->mounts, struct mount, i)->target;

		if (strcmp(path_clean(a, "/", slice_of(own)), target) == 0)
			return true;
	}
	return false;
}

static bool declares_volume_at(struct arena *a, const struct declared_service *d,
			       const char *target)
{
	const struct json *declared = json_get(json_get(d->image, "Config"), "Volumes");

	for (const struct json *e = json_first(declared); e; e = json_next(e)) {
		if (strcmp(path_clean(a, "/", json_key(e)), target) == 0)
			return true;
	}
	return !d->image && d->stored &&
	       has_mount_at(a, d->stored->spec.task_template.container_spec, target);
}

bool service_groups_inherits(const struct project *p, const struct declared_service *d,
			     const char *target)
{
	struct arena *a = p->cli->arena;
	struct strings queue = strings_with(a, &(struct strings){ NULL, 0 }, d->spec->name);

	for (uint32_t i = 0; i < queue.count; i++) {
		const struct declared_service *o = project_find(p, queue.items[i]);
		const struct list shares = share_list(a, o ? o->container : NULL);

		/* Assume that another project's service has the mount, since its mounts are unknown
		 * here. */
		if (!o || (i && (has_mount_at(a, o->container, target) ||
				 declares_volume_at(a, o, target))))
			return true;
		for (uint32_t k = 0; k < shares.count; k++) {
			const struct share *s = LIST_AT(&shares, struct share, k);

			if (s->kind == SHARE_VOLUMES && !strings_have(&queue, s->owner))
				queue = strings_with(a, &queue, s->owner);
		}
	}
	return false;
}
