/* Implements a part of restore_planner.h:
 * which volume gets a saved part. */
#include "applets/manager/backups/restore_planner.h"
#include "applets/lib/model/persistent.h"
#include <string.h>
#include "applets/lib/model/project.h"
#include "applets/manager/backups/swaps.h"

/* Returns true if a service of the stack can write to anything in that folder. */
static bool is_written_by_stack(struct arena *a, const struct state *state, const char *repository,
				const char *folder)
{
	const struct list services = coverage_services(a, state, repository);

	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *s = *LIST_AT(&services, const struct service *, i);
		const struct list *mounts = &s->spec.task_template.container_spec->mounts;

		for (uint32_t n = 0; n < mounts->count; n++) {
			const struct mount *m = LIST_AT(mounts, struct mount, n);
			const char *path = m->read_only ? NULL : persistent_bind_name(a, m);

			if (path && (host_path_is_within(path, folder) ||
				     host_path_is_within(folder, path)))
				return true;
		}
	}
	return false;
}

bool restore_destination_is_release_folder(const struct restore_planner *x, const struct covered *c)
{
	const char *name = c->part.name;

	if (!c->service || *name != '/' || projects_is_own(name))
		return false;
	if (is_written_by_stack(x->arena, x->state, c->repository, name))
		return false;
	/* The swarm tracks such a folder under the name "STACK:PATH". After a recovery, it is an
	 * ordinary volume instead, which the second test covers. */
	return state_volume(x->state, arena_printf(x->arena, "%s:%s", x->query->stack, name)) ||
	       database_has_release_files(x->arena, x->state, c->service, name);
}

bool restore_destination_is_unused_root(const struct restore_planner *x,
					const struct offsite_run_part *part, const char *target)
{
	const char *path = part->key ? strstr(part->key, ":.") : nullptr;

	if (!path || path[strspn(path, ":./")])
		return false;
	const struct covered *c = coverage_find(&x->covered, part->kind, target);
	const struct volume *v = state_volume(x->state, part->name);

	if (coverage_services(x->arena, x->state, x->target).count)
		return !c || !c->service;
	/* The stack has no services now, so use the mounts that the backup run has recorded. If the
	 * part's users are unknown, assume that it was mounted. */
	const bool knows_users = x->run->mounts.count || (v && v->writers.count);

	return knows_users && !swaps_has_volume(&x->run->mounts, part->name);
}

/* Returns true for a volume or folder that a service of the repository mounts. */
static bool is_mounted_in(const struct covered *c, const char *repository)
{
	return c->part.kind == RESTIC_VOLUME && c->service &&
	       strcmp(c->repository, repository) == 0;
}

/* Returns the volume that the stack now mounts in place of the saved volume `part`. An anonymous
 * volume may have got another name since the backup, but has the same key. */
static const char *find_replacement(const struct restore_planner *x,
				    const struct offsite_run_part *part)
{
	const struct covered *own = coverage_find(&x->covered, part->kind, part->name);

	if (!part->key || (own && own->service))
		return part->name;
	for (uint32_t i = 0; i < x->covered.count; i++) {
		const struct covered *c = LIST_AT(&x->covered, struct covered, i);

		if (!is_mounted_in(c, x->source->name))
			continue;
		const struct volume *v = state_volume(x->state, c->part.name);

		if (v && slice_is(slice_of(v->key), part->key))
			return c->part.name;
	}
	return part->name;
}

/* Replaces the prefix `stack` of a volume's or service's name or key by `as`. Returns NULL if text
 * is NULL, or lacks that prefix. */
static const char *rename_for_target(struct arena *a, const char *stack, const char *as,
				     const char *text)
{
	const size_t n = strlen(stack);

	if (!text || strncmp(text, stack, n) != 0 || (text[n] != '_' && text[n] != ':'))
		return NULL;
	return arena_printf(a, "%s%s", as, text + n);
}

/* Returns the volume or service of the --as stack that corresponds to the saved `part`, or NULL.
 * The result is never a volume that the original stack uses under that name. */
static const char *find_counterpart(const struct restore_planner *x,
				    const struct offsite_run_part *part)
{
	const struct restore_query *q = x->query;
	const char *repository = arena_printf(x->arena, "stack-%s", q->as);
	const char *name = rename_for_target(x->arena, q->stack, q->as, part->name);
	const char *key = rename_for_target(x->arena, q->stack, q->as, part->key);

	if (part->kind == RESTIC_DUMP)
		return name;
	for (uint32_t i = 0; i < x->covered.count; i++) {
		const struct covered *c = LIST_AT(&x->covered, struct covered, i);

		/* The original's own data is never a target, even if both stacks mount it. */
		if (!is_mounted_in(c, repository) || strcmp(c->part.name, part->name) == 0)
			continue;
		const struct volume *v = state_volume(x->state, c->part.name);

		if (name && strcmp(name, c->part.name) == 0)
			return c->part.name;
		if (key && v && slice_is(slice_of(v->key), key))
			return c->part.name;
	}
	return nullptr;
}

const char *restore_destination_find(const struct restore_planner *x, const struct offsite_run *run,
				     const struct offsite_run_part *part)
{
	const char *target = *x->query->as ? find_counterpart(x, part) : find_replacement(x, part);

	/* If the backup also has a volume with the target's name, restore each of the two under its
	 * own name. */
	return target && runs_find_part(run, part->kind, target) ? part->name : target;
}
