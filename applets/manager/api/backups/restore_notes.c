/* Implements restore_notes.h. */
#include "applets/manager/api/backups/restore_notes.h"
#include <string.h>
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/pass/settled_one_off.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/volumes/last_backup.h"
#include "applets/manager/backups/saved_settings.h"
#include "base/timefmt.h"
#include "applets/manager/mounts/volume_alias.h"

struct notes {
	struct arena *arena;
	const struct state *state;
	const struct restore_plan *chosen;
	struct list covered;
	struct strings lines;
};

static void add_line(struct notes *x, const char *text)
{
	if (!strings_have(&x->lines, text))
		x->lines = strings_with(x->arena, &x->lines, text);
}

/* ---- services ---- */

static bool is_stopped_by(struct arena *a, const struct state *state, const struct service *s,
			  const struct restore_plan *chosen, const struct restore_request *request)
{
	const bool is_own = strcmp(coverage_repository(a, s), chosen->repository->name) == 0;

	if (request->part.kind == RESTIC_DUMP)
		return is_own;
	const char *path = bind_volume_path(a, state, NULL, request->part.target);
	const struct task first = mounted_slot_task(s, 1);

	return mounted_by_service(a, s, request->part.target, NULL) ||
	       (is_own && path && bind_volume_has_path(a, state, &first, path));
}

struct list restore_notes_services(struct arena *a, const struct state *state,
				   const struct restore_query *query,
				   const struct restore_plan *chosen)
{
	struct list all = { 0 };

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!s->spec.task_template.container_spec || data_writers_settings(s).is_one_off)
			continue;
		if (settled_one_off_applies(state, s)) /* a migration abandoned by a rollback */
			continue;
		bool is_affected = *query->stack &&
				   strcmp(coverage_repository(a, s), chosen->repository->name) == 0;

		for (uint32_t i = 0; i < chosen->requests.count && !is_affected; i++)
			is_affected = is_stopped_by(
				a, state, s, chosen,
				LIST_AT(&chosen->requests, struct restore_request, i));
		if (is_affected)
			*(const struct service **)repository_append(
				a, &all, sizeof(const struct service *)) = s;
	}
	return all;
}

/* ---- what stays as it is ---- */

static bool is_in_plan(const struct restore_plan *chosen, const char *name)
{
	const struct repository requested = { .requests = chosen->requests };

	return repository_find_request(&requested, RESTIC_VOLUME, name) ||
	       strings_have(&chosen->named, name);
}

/* Returns why the restore leaves out the volume or folder c. A volume that two stacks share is in
 * the backups of only one of them. */
static const char *explain_omission(const struct notes *x, const struct covered *c)
{
	const struct offsite_snapshot *saved =
		repository_newest(repository_find(x->state, c->repository), c->part.kind,
				  c->part.name, x->chosen->run->run_at);
	const char *stack = repository_stack(c->repository);
	char time[TIME_TEXT_MAX];

	if (c->omission == OMITS_DUMPED)
		return "its data is only in a dump, which is not being loaded";
	if (c->omission)
		return arena_printf(x->arena, "it is not saved (%s)",
				    coverage_reasons[c->omission]);
	if (!saved || strcmp(c->repository, x->chosen->repository->name) == 0)
		return "that backup does not include it";
	time_format(saved->run_at, time);
	return arena_printf(x->arena,
			    "it is shared with %s %s, whose backup includes it. To restore it for "
			    "both: swarmbox offsite restore --at %.19sZ %s",
			    stack ? "project" : "service",
			    stack ? stack : strchr(c->repository, '-') + 1, time,
			    volume_argument(x->arena, c->part.name));
}

static void note_omission(struct notes *x, const struct covered *c)
{
	if (is_in_plan(x->chosen, c->part.name))
		return;
	add_line(x, arena_printf(x->arena, "%s stays as it is: %s",
				 coverage_title(x->arena, &c->part, NULL), explain_omission(x, c)));
}

/* Returns true if c is a volume or folder with data of the stack that is being restored. Paths that
 * belong to the host, and mounts that the stack only reads, are not its data. */
static bool is_data_of_stack(const struct notes *x, const struct covered *c)
{
	if (c->part.kind != RESTIC_VOLUME ||
	    strcmp(c->repository, x->chosen->repository->name) != 0)
		return false;
	if (c->omission == OMITS_HOSTS_PATH || c->omission == OMITS_UNUSED)
		return false;
	if (c->service)
		return !c->omission || !c->is_only_read;
	return x->chosen->run->serial &&
	       !runs_find_part(x->chosen->run, RESTIC_VOLUME, c->part.name);
}

static void note_shared_omissions(struct notes *x, const struct service *s)
{
	const struct list mounted = mounted_by_slot(x->arena, s, 1);

	for (uint32_t i = 0; i < mounted.count; i++) {
		const char *name = LIST_AT(&mounted, struct mounted, i)->name;
		const struct covered *c = coverage_find(&x->covered, RESTIC_VOLUME, name);

		if (c && strcmp(c->repository, x->chosen->repository->name) != 0)
			note_omission(x, c);
	}
}

static void note_omissions(struct notes *x)
{
	const struct list services =
		coverage_services(x->arena, x->state, x->chosen->repository->name);

	for (uint32_t i = 0; i < x->covered.count; i++) {
		const struct covered *c = LIST_AT(&x->covered, struct covered, i);

		if (is_data_of_stack(x, c))
			note_omission(x, c);
	}
	for (uint32_t i = 0; i < services.count; i++)
		note_shared_omissions(x, *LIST_AT(&services, const struct service *, i));
}

/* Adds a note for each mount of the stack that the chosen backup lacks. A removed stack has no
 * labels left, so this uses the backup run's list of the mounts that the services wrote to. */
static void note_unsaved_mounts(struct notes *x)
{
	const struct offsite_run *run = x->chosen->run;

	for (uint32_t i = 0; i < run->mounts.count; i++) {
		const struct restic_part part = { RESTIC_VOLUME,
						  .name = run->mounts.items[i].value };
		struct slice key = slice_of(run->mounts.items[i].key);
		const char *service = arena_str(x->arena, slice_cut(&key, ':'));
		const struct covered *c = coverage_find(&x->covered, part.kind, part.name);

		if (runs_find_part(run, part.kind, part.name) ||
		    runs_find_part(run, RESTIC_DUMP, service))
			continue;
		if (c && !c->omission)
			note_omission(x, c);
		else if (!c || !is_data_of_stack(x, c))
			note_omission(x, &(struct covered){
						 part, .repository = x->chosen->repository->name });
	}
}

/* Adds a note for each volume that has a newer backup than the chosen one. That happens because a
 * removed stack's volumes are still saved, and may have changed after its last complete backup. */
static void note_newer_backups(struct notes *x, int64_t at_ns)
{
	const struct offsite_run *run = x->chosen->run;

	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);
		const struct restic_part part = { p->kind, .name = p->name };
		const struct offsite_snapshot *snapshot =
			repository_newest(x->chosen->repository, p->kind, p->name, at_ns);

		if (snapshot && snapshot->run_at > run->run_at)
			add_line(x,
				 arena_printf(x->arena,
					      "%s was saved again after the project or stack was "
					      "removed: to use that backup, restore it by name",
					      coverage_title(x->arena, &part, NULL)));
	}
}

/* ---- secrets and variables ---- */

/* Returns true if the services' current secrets and variables can be compared with the backup's. A
 * volume or dump that is restored under another name has no services to compare. */
static bool has_comparison(const struct restore_query *query, const struct restore_plan *chosen)
{
	return chosen->run && (*query->stack || !*query->as);
}

static struct settings_comparison compare_with_run(struct arena *a, const struct state *state,
						   const struct restore_query *query,
						   const struct restore_plan *chosen)
{
	const struct list services = restore_notes_services(a, state, query, chosen);
	struct settings_comparison x = { a, state,
					 saved_settings_of_run(chosen->source, chosen->run),
					 .project = repository_stack(chosen->repository->name),
					 .requests = chosen->requests };

	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *s = *LIST_AT(&services, const struct service *, i);

		if (strcmp(coverage_repository(a, s), chosen->repository->name) == 0)
			*(const struct service **)repository_append(
				a, &x.services, sizeof(const struct service *)) = s;
	}
	return x;
}

static void note_settings(struct notes *x, const struct restore_query *query)
{
	const struct settings_comparison both =
		compare_with_run(x->arena, x->state, query, x->chosen);
	const struct strings lines = saved_settings_explain(&both);

	for (uint32_t i = 0; i < lines.count; i++)
		add_line(x, lines.items[i]);
}

void restore_notes_ask_about_passwords(struct arena *a, const struct state *state,
				       const struct restore_query *query,
				       struct restore_plan *chosen)
{
	struct strings volumes = {};

	if (!has_comparison(query, chosen))
		return;
	for (uint32_t i = 0; i < chosen->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&chosen->requests, struct restore_request, i);

		if (request->part.kind == RESTIC_VOLUME)
			volumes = strings_with(a, &volumes, request->part.target);
	}
	const struct settings_comparison both = compare_with_run(a, state, query, chosen);
	const struct strings risks = saved_settings_find_risks(&both, &volumes);

	for (uint32_t i = 0; i < risks.count; i++) {
		chosen->risks = strings_with(a, &chosen->risks, risks.items[i]);
		chosen->notes = strings_with(a, &chosen->notes, risks.items[i]);
	}
}

struct strings restore_notes_list(struct arena *a, const struct state *state,
				  const struct restore_query *query,
				  const struct restore_plan *chosen)
{
	struct notes x = { a, state, chosen, coverage_all(a, state), .lines = chosen->notes };

	if (!chosen->run)
		return x.lines;
	if (*query->stack)
		note_omissions(&x);
	if (*query->stack && !coverage_services(a, state, chosen->repository->name).count) {
		note_unsaved_mounts(&x);
		note_newer_backups(&x, query->at_ns);
	}
	if (has_comparison(query, chosen))
		note_settings(&x, query);
	return volume_alias_rewrite_all(a, state, &x.lines);
}

/* ---- old data ---- */

static struct last_backup find_backup(const struct state *state,
				      const struct restore_request *request)
{
	for (struct map_entry *e = state_first(state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct list *all = &((const struct repository *)state_entry(e))->snapshots;

		for (uint32_t i = 0; i < all->count; i++) {
			const struct offsite_snapshot *snapshot =
				LIST_AT(all, struct offsite_snapshot, i);

			if (slice_is(slice_of(request->snapshot), snapshot->id))
				return (struct last_backup){ NULL, snapshot->run_at,
							     snapshot->node_id };
		}
	}
	return (struct last_backup){ 0 };
}

/* Returns the volumes whose content the request replaces. */
static struct strings list_replaced(struct arena *a, const struct state *state,
				    const struct restore_request *request)
{
	if (request->part.kind == RESTIC_VOLUME)
		return strings_with(a, &(struct strings){ 0 }, request->part.target);
	const struct service *s =
		request->part.kind == RESTIC_DUMP && !request->is_spare ?
			state_find_name(state, OBJECT_SERVICE, request->part.target) :
			NULL;

	return s ? dumps_emptied(a, state, s) : (struct strings){ 0 };
}

struct strings restore_notes_volumes(struct arena *a, const struct state *state,
				     const struct restore_plan *chosen)
{
	struct strings all = {};

	for (uint32_t i = 0; i < chosen->requests.count; i++) {
		const struct strings names = list_replaced(
			a, state, LIST_AT(&chosen->requests, struct restore_request, i));

		for (uint32_t n = 0; n < names.count; n++)
			all = strings_with(a, &all, names.items[n]);
	}
	return all;
}

/* A volume whose home node still has its data needs no question: the user has asked to replace
 * exactly that data. */
void restore_notes_ask_about_old_data(struct arena *a, const struct state *state,
				      struct restore_plan *chosen)
{
	for (uint32_t i = 0; i < chosen->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&chosen->requests, struct restore_request, i);
		const struct strings names = list_replaced(a, state, request);

		for (uint32_t n = 0; n < names.count; n++) {
			const struct volume *v = state_volume(state, names.items[n]);

			if (!v || (volume_home(v) && !holder_is_lost(state, volume_home(v))))
				continue;
			const struct volume_holder *h =
				last_backup_find_newer(state, v, find_backup(state, request));

			if (!h)
				continue;
			const char *text = arena_printf(
				a,
				"%s has old data of %s that is newer than the backup: 'swarmbox "
				"volume forget %s --keep %s' continues with that instead",
				holder_hostname(state, h), v->name, volume_argument(a, v->name),
				holder_hostname(state, h));

			chosen->risks = strings_with(a, &chosen->risks, text);
			chosen->notes = strings_with(a, &chosen->notes, text);
		}
	}
}
