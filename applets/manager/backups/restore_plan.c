/* Implements restore_plan.h. */
#include "applets/manager/backups/restore_plan.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/model/project.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/backups/restore_steps.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/volumes/last_backup.h"
#include "applets/manager/backups/restore_sharers.h"
#include "applets/manager/backups/swaps.h"

#define SEE_LIST   ": see 'swarmbox offsite ls'"
#define RESTORE_AT "swarmbox offsite restore --at"

struct restore_planner {
	struct arena *arena;
	const struct state *state;
	const struct restore_query *query;
	struct list covered;
	struct errmsg *msg;
	const struct repository *source; /* that has the snapshots */
	const char *target; /* the name of the repository whose services get the data */
	struct list requests; /* struct restore_request, before their first step */
	struct strings emptied; /* the volumes that begin empty for a dump */
	struct strings unloaded; /* the services that get no dump */
	const char *unloadable; /* one of them that needs its dump, or NULL */
	struct strings notes, named, shared, risks; /* as in struct restore_plan */
	const struct offsite_run *run; /* likewise */
	struct restore_sharers sharing; /* only for a stack */
	const struct offsite_run
		*undeleted; /* the run whose services the client creates, or NULL */
};

/* A part with its snapshot. */
struct saved_part {
	struct restic_part part;
	const struct offsite_snapshot *snapshot; /* NULL: it has no backup */
	const struct repository *repository;
};

static const char *time_as_text(struct arena *a, int64_t at_ns)
{
	char time[TIME_TEXT_MAX];

	time_format(at_ns, time);
	return arena_printf(a, "%.19sZ", time);
}

static const char *title_of(const struct restore_planner *x, int kind, const char *name)
{
	return coverage_title(x->arena, &(struct restic_part){ kind, .name = name }, NULL);
}

static void add_note(struct restore_planner *x, const char *text)
{
	x->notes = strings_with(x->arena, &x->notes, text);
}

/* list: x->shared or x->risks. */
static void add_question(struct restore_planner *x, struct strings *list, const char *text)
{
	if (strings_have(list, text))
		return;
	add_note(x, text);
	*list = strings_with(x->arena, list, text);
}

static void leave_part(struct restore_planner *x, const struct offsite_run_part *part,
		       const char *why)
{
	add_note(x, arena_printf(x->arena, "%s %s", title_of(x, part->kind, part->name), why));
	x->named = strings_with(x->arena, &x->named, part->name);
}

static const char *up_to_then(const struct restore_planner *x)
{
	if (x->query->is_exact)
		return " of that run";
	return x->query->at_ns < INT64_MAX ? " up to then" : "";
}

/* ---- one part ---- */

/* s may be NULL. */
static void note_start(struct restore_planner *x, const struct service *s)
{
	if (s && s->wish && s->wish->kind == DESIRED_STOP)
		add_note(x, arena_printf(x->arena, "%s is started for it, and then runs on",
					 s->spec.name));
}

static int check_dump_target(struct restore_planner *x, const char *name)
{
	const struct service *s = state_find_name(x->state, OBJECT_SERVICE, name);

	if (x->undeleted)
		return 0;
	if (!s || !dumps_can_load(s))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"dump %s needs that service, with one replica and a command in its "
			"label " BACKUP_LOAD_LABEL ": deploy it so, or fetch the dump with "
			"'swarmbox offsite get'",
			name);
	const struct strings emptied = dumps_emptied(x->arena, x->state, s);

	for (uint32_t i = 0; i < emptied.count; i++)
		add_note(x,
			 arena_printf(x->arena,
				      "%s begins empty for it; its present content stays beside it",
				      title_of(x, RESTIC_VOLUME, emptied.items[i])));
	note_start(x, s);
	if (!emptied.count)
		add_question(x, &x->risks,
			     arena_printf(x->arena,
					  "%s has no volume that may begin empty, so the dump goes "
					  "into its present data, and cannot be undone",
					  name));
	return 0;
}

static int check_volume_target(struct restore_planner *x, const char *name)
{
	const struct covered *c = coverage_find(&x->covered, RESTIC_VOLUME, name);

	if (!c || !c->service)
		return 0;
	/* A restore holds only the tasks that follow the volume; any other would write on. */
	if (c->omission == OMITS_UNFOLLOWED || c->omission == OMITS_REMOTE)
		return errmsg_set(
			x->msg, ERR_INVALID,
			"%s would not stop for %s: remove that service first, or use --as",
			c->service->spec.name, title_of(x, RESTIC_VOLUME, name));
	return 0;
}

static int request_part(struct restore_planner *x, int kind, const char *name, const char *target,
			const struct offsite_snapshot *from)
{
	const struct restore_request w = { { kind, name, .target = target },
					   from->id,
					   .node_id = from->node_id };

	add_note(x, arena_printf(x->arena, "%s returns as of %s%s%s", title_of(x, kind, name),
				 time_as_text(x->arena, from->run_at),
				 strcmp(name, target) != 0 ? " into " : "",
				 strcmp(name, target) != 0 ? target : ""));
	*(struct restore_request *)repository_append(x->arena, &x->requests, sizeof(w)) = w;
	return kind == RESTIC_DUMP ? check_dump_target(x, target) : check_volume_target(x, target);
}

/* ---- the targets ---- */

/* Returns 1 if a service of the stack can write to anything in that folder. */
static int is_written_by_stack(struct arena *a, const struct state *state, const char *repository,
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
				return 1;
		}
	}
	return 0;
}

/* Returns true for a checkout's folder that has a release's files, and that the stack only
 * reads. */
static bool is_release_folder(const struct restore_planner *x, const struct covered *c)
{
	const char *name = c->part.name;

	if (!c->service || *name != '/' || projects_is_own(name))
		return false;
	if (is_written_by_stack(x->arena, x->state, c->repository, name))
		return false;
	/* The swarm has a tie for such a folder. After a recovery, it is a volume instead. */
	return state_volume(x->state, arena_printf(x->arena, "%s:%s", x->query->stack, name)) ||
	       database_has_release_files(x->arena, x->state, c->service, name);
}

/* Returns true for the project's root, or a folder above it, that no service has: a tool such as a
 * linter has bound the whole checkout. target: the name under which the part would return. */
static bool is_unused_root(const struct restore_planner *x, const struct offsite_run_part *part,
			   const char *target)
{
	const char *path = part->key ? strstr(part->key, ":.") : nullptr;

	if (!path || path[strspn(path, ":./")])
		return false;
	const struct covered *c = coverage_find(&x->covered, part->kind, target);
	const struct volume *v = state_volume(x->state, part->name);

	if (coverage_services(x->arena, x->state, x->target).count)
		return !c || !c->service;
	/* For a removed stack, the run's services count, if it has recorded their mounts. */
	const bool knows_users = x->run->mounts.count || (v && v->writers.count);

	return knows_users && !swaps_has_volume(&x->run->mounts, part->name);
}

/* Returns true for a volume or folder that a service of the repository mounts. */
static bool is_mounted_in(const struct covered *c, const char *repository)
{
	return c->part.kind == RESTIC_VOLUME && c->service &&
	       strcmp(c->repository, repository) == 0;
}

/* Returns the volume that the stack mounts in the part's place. An anonymous one may have got
 * another name since, but has the same key. */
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

/* Returns a name or key of the stack as the other stack would have it; NULL if it is not the
 * stack's own. text may be NULL. */
static const char *rename_for_target(struct arena *a, const char *stack, const char *as,
				     const char *text)
{
	const size_t n = strlen(stack);

	if (!text || strncmp(text, stack, n) != 0 || (text[n] != '_' && text[n] != ':'))
		return NULL;
	return arena_printf(a, "%s%s", as, text + n);
}

/* Returns what stands for the part in the stack of --as, and only in that; or NULL. */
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

		/* The original's own data is never a target, also if both stacks mount it. */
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

/* Returns the name under which the part returns, or NULL. */
static const char *find_target(const struct restore_planner *x, const struct offsite_run *run,
			       const struct offsite_run_part *part)
{
	const char *target = *x->query->as ? find_counterpart(x, part) : find_replacement(x, part);

	/* If the run has that volume too, each of the two gets its own data. */
	return target && runs_find_part(run, part->kind, target) ? part->name : target;
}

/* ---- a database ---- */

static int refuse_partial_run(const struct restore_planner *x, const struct offsite_run *run,
			      const struct offsite_run_part *missing)
{
	const struct offsite_run *whole = run;
	const char *earlier = "";

	while (whole && runs_find_missing(x->source, whole))
		whole = runs_choose(x->state, x->source, whole->run_at - 1);
	if (whole)
		earlier = arena_printf(x->arena, "take the last whole one with --at %s, or ",
				       time_as_text(x->arena, whole->run_at));
	return errmsg_set(x->msg, ERR_INVALID,
			  "the backup of %s lacks %s: %srestore its parts by name",
			  time_as_text(x->arena, run->run_at),
			  title_of(x, missing->kind, missing->name), earlier);
}

/* Returns why the database cannot return from the run's volumes, or NULL. Without its stack, it
 * gets no volume that has other data, too. db may be NULL. */
static const char *explain_dump(const struct restore_planner *x, const struct offsite_run *run,
				const struct offsite_run_part *dump, const struct service *db)
{
	struct offsite_run saved = { 0 };

	if (!db)
		return dump->has_volumes ? NULL : "that backup lacks its volumes";
	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);
		const char *target = find_target(x, run, p);

		if (p->kind != RESTIC_VOLUME || !target || !runs_snapshot(x->source, run, p))
			continue;
		const struct strings data = coverage_database(x->arena, x->state, db).needed;

		if (!*x->query->stack && !p->dump && strings_have(&data, target))
			return arena_printf(x->arena, "%s may have other data, and needs --stack",
					    target);
		struct offsite_run_part *renamed =
			repository_append(x->arena, &saved.parts, sizeof(*p));

		*renamed = *p;
		renamed->name = target;
	}
	return dumps_why_needed(x->arena, x->state, db, dump, &saved, x->query->from);
}

static void note_emptied(struct restore_planner *x, const struct service *db)
{
	const struct strings own =
		db ? dumps_emptied(x->arena, x->state, db) : (struct strings){ 0 };

	for (uint32_t i = 0; i < own.count; i++) {
		x->emptied = strings_with(x->arena, &x->emptied, own.items[i]);
		x->named = strings_with(x->arena, &x->named, own.items[i]);
	}
}

enum database_way {
	DATABASE_FROM_VOLUMES,
	DATABASE_FROM_DUMP, /* as --from or a label has asked */
	DATABASE_FROM_DUMP_INSTEAD, /* the user must learn why */
	DATABASE_UNLOADABLE, /* it needs its dump, and cannot load it */
	DATABASE_REFUSED, /* --from asks for volumes that cannot return */
};

/* db: the service that gets the data, or NULL. *why: from explain_dump; may get another reason. */
static enum database_way classify_database(const struct restore_query *q,
					   const struct offsite_run_part *dump,
					   const struct service *db, const char **why)
{
	/* The user's choice counts, or the restore is refused. */
	if (q->from == OFFSITE_FROM_DUMP)
		return DATABASE_FROM_DUMP;
	if (q->from == OFFSITE_FROM_VOLUMES)
		return *why ? DATABASE_REFUSED : DATABASE_FROM_VOLUMES;
	/* Another stack gets the dump if it can load one: the volumes have the original's
	 * logins. */
	if (!*why && *q->as && dumps_can_load(db))
		*why = "another stack keeps its own users and passwords";
	/* Else the volumes come first. */
	if (!*why)
		return DATABASE_FROM_VOLUMES;
	/* With --force, a stack's own restore can go on without the dump. */
	const bool is_own_stack = *q->stack && !*q->as;

	if (is_own_stack && db && !dumps_can_load(db))
		return DATABASE_UNLOADABLE;
	/* Its label has asked for the dump alone, so the user expects no volumes. */
	if (db && data_writers_settings(db).is_dump_only && !dump->has_volumes)
		return DATABASE_FROM_DUMP;
	return DATABASE_FROM_DUMP_INSTEAD;
}

static void explain_dump_instead(struct restore_planner *x, const char *target, const char *why)
{
	const char *text =
		arena_printf(x->arena, "%s returns from its dump: %s; " DUMPS_CAVEAT, target, why);

	/* `--from either` has agreed to the dump, and --as leaves the original as it is. */
	if (x->query->from == OFFSITE_FROM_EITHER || *x->query->as)
		add_note(x, text);
	else
		add_question(x, &x->risks, text);
}

/* With `--from either`, the dump is loaded if the database does not start on its volumes. */
static void request_spare_dump(struct restore_planner *x, const struct offsite_run *run,
			       const struct offsite_run_part *dump, const char *target)
{
	const struct service *db = state_find_name(x->state, OBJECT_SERVICE, target);
	const struct offsite_snapshot *spare = runs_snapshot(x->source, run, dump);

	if (x->query->from != OFFSITE_FROM_EITHER || !spare)
		return;
	/* The labels of a service that the client has yet to create are not known. */
	if (!x->undeleted && !dumps_can_load(db))
		return;
	*(struct restore_request *)repository_append(x->arena, &x->requests,
						     sizeof(struct restore_request)) =
		(struct restore_request){ { RESTIC_DUMP, dump->name, .target = target },
					  spare->id,
					  .node_id = spare->node_id,
					  .is_spare = 1 };
	note_start(x, db);
}

/* Adds the database to x->unloaded, or its volumes to x->emptied. target: its name now. */
static int choose_way(struct restore_planner *x, const struct offsite_run *run,
		      const struct offsite_run_part *dump, const char *target)
{
	const struct service *db = state_find_name(x->state, OBJECT_SERVICE, target);
	const char *why = explain_dump(x, run, dump, db);

	switch (classify_database(x->query, dump, db, &why)) {
	case DATABASE_FROM_VOLUMES:
		assert(!why);
		add_note(x, arena_printf(x->arena,
					 "%s returns from its volumes, not from its dump, with the "
					 "backup's passwords",
					 target));
		x->unloaded = strings_with(x->arena, &x->unloaded, target);
		request_spare_dump(x, run, dump, target);
		break;
	case DATABASE_FROM_DUMP:
		note_emptied(x, db);
		break;
	case DATABASE_FROM_DUMP_INSTEAD:
		explain_dump_instead(x, target, why);
		note_emptied(x, db);
		break;
	case DATABASE_UNLOADABLE:
		add_note(x, arena_printf(x->arena, "%s cannot load its dump, and %s", target, why));
		x->unloaded = strings_with(x->arena, &x->unloaded, target);
		x->unloadable = target;
		break;
	case DATABASE_REFUSED:
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s cannot return from its volumes: %s; omit --from, or restore "
				  "a volume by its name",
				  target, why);
	}
	return 0;
}

/* Returns 1 for the dump of a database that gets its volumes, and the other way round. */
static int is_passed_over(const struct restore_planner *x, const struct offsite_run_part *part,
			  const char *target)
{
	const struct covered *c = target ? coverage_find(&x->covered, part->kind, target) : NULL;

	if (part->kind == RESTIC_DUMP)
		return target && strings_have(&x->unloaded, target);
	if (c && c->service)
		return strings_have(&x->emptied, target);
	return part->dump && !strings_have(&x->unloaded, part->dump);
}

/* ---- a name ---- */

static struct saved_part find_of_kind(const struct restore_planner *x, int kind, const char *name)
{
	struct saved_part f = { .part = { kind, .name = name } };

	f.snapshot = repository_search(x->state, &f.part, x->query->at_ns, &f.repository);
	if (f.snapshot && x->query->is_exact && f.snapshot->run_at != x->query->at_ns)
		f.snapshot = NULL;
	return f;
}

/* Returns the folder with a backup in which the path lies, the innermost if there are several. */
static struct saved_part find_outer_folder(const struct restore_planner *x, const char *path)
{
	struct saved_part f = { 0 };

	for (size_t n = *path == '/' ? strlen(path) : 0; n > 1 && !f.snapshot; n--) {
		if (path[n - 1] == '/')
			f = find_of_kind(x, RESTIC_VOLUME,
					 arena_str(x->arena, (struct slice){ path, n - 1 }));
	}
	return f;
}

static int refuse_unsaved_name(const struct restore_planner *x, const char *name)
{
	const struct saved_part outer = find_outer_folder(x, name);
	const char *whole = repository_whole_name(x->arena, x->state, name, x->query->at_ns);
	const char *advice =
		whole ? arena_printf(x->arena, " (did you mean %s?)", whole) : SEE_LIST;

	if (outer.snapshot)
		return errmsg_set(
			x->msg, ERR_INVALID,
			"%s is saved within %s: restore that folder, or fetch this one with "
			"'swarmbox offsite get'",
			name, outer.part.name);
	if (repository_find(x->state, arena_printf(x->arena, "stack-%s", name)))
		advice = SEE_LIST ", or put --stack before the name";
	return errmsg_set(x->msg, ERR_NOT_FOUND,
			  "no volume, folder or dump named %.255s has a backup%s%s", name,
			  up_to_then(x), advice);
}

/* The backups that a typed name may mean. */
struct namesakes {
	const char *name; /* without "volume:" or "dump:" */
	bool wants_volume; /* "volume:" has preceded it */
	struct saved_part volume, dump;
	struct last_backup newest; /* the backup with the newest data of that volume */
};

enum name_meaning {
	NAME_OF_VOLUME,
	NAME_OF_DUMP,
	NAME_OF_DUMPED_VOLUME, /* whose newest data is in the dump of another name */
	NAME_AMBIGUOUS,
	NAME_UNSAVED,
};

static struct namesakes find_namesakes(const struct restore_planner *x)
{
	assert(x->query->name);
	const struct slice typed = slice_of(x->query->name);
	const bool wants_dump = slice_has_prefix(typed, "dump:");
	struct namesakes all = { typed.data, .wants_volume = slice_has_prefix(typed, "volume:") };

	if (wants_dump || all.wants_volume)
		all.name = strchr(typed.data, ':') + 1;
	if (!all.wants_volume)
		all.dump = find_of_kind(x, RESTIC_DUMP, all.name);
	if (!wants_dump)
		all.volume = find_of_kind(x, RESTIC_VOLUME, all.name);
	const struct volume *v = state_volume(x->state, all.name);

	if (v)
		all.newest = last_backup_find(x->state, v);
	return all;
}

/* Returns true if the volume, which often has its service's name, has only that database's data. */
static bool is_volume_of_dump(const struct restore_planner *x, const struct namesakes *all)
{
	const struct offsite_run *run =
		runs_choose_for_dump(all->dump.repository, all->name, x->query->at_ns);

	if (!run || run->run_at < all->volume.snapshot->run_at)
		return false;
	const struct offsite_run_part *own = runs_find_part(run, RESTIC_VOLUME, all->name);

	return !own || own->dump;
}

static enum name_meaning classify_name(const struct restore_planner *x, const struct namesakes *all)
{
	const struct offsite_snapshot *volume = all->volume.snapshot, *dump = all->dump.snapshot;
	const bool is_in_other_dump = all->newest.run_at && all->newest.run_at <= x->query->at_ns &&
				      strcmp(all->newest.name, all->name) != 0;

	/* Files that are older than a dump return only if the user asks for just these. */
	if (!dump && is_in_other_dump && !all->wants_volume)
		return NAME_OF_DUMPED_VOLUME;
	if (!dump)
		return volume ? NAME_OF_VOLUME : NAME_UNSAVED;
	if (!volume)
		return NAME_OF_DUMP;
	/* If both are of one database, the name means its service. But only a volume has files. */
	if (is_volume_of_dump(x, all))
		return x->query->wants_file ? NAME_OF_VOLUME : NAME_OF_DUMP;
	/* Two parts of one run, or two that are still being saved, have the same right to it. */
	if (dump->run_at == volume->run_at)
		return NAME_AMBIGUOUS;
	if (coverage_is_saved(&x->covered, &all->dump.part) &&
	    coverage_is_saved(&x->covered, &all->volume.part))
		return NAME_AMBIGUOUS;
	/* Else the part with the older backup is obsolete. */
	return dump->run_at > volume->run_at ? NAME_OF_DUMP : NAME_OF_VOLUME;
}

static int find_named_part(const struct restore_planner *x, struct saved_part *out)
{
	const struct namesakes all = find_namesakes(x);

	switch (classify_name(x, &all)) {
	case NAME_OF_VOLUME:
		*out = all.volume;
		break;
	case NAME_OF_DUMP:
		*out = all.dump;
		break;
	case NAME_OF_DUMPED_VOLUME:
		return errmsg_set(
			x->msg, ERR_INVALID,
			"the dump of %s has taken the place of %s: name that service%s",
			all.newest.name, all.name,
			all.volume.snapshot ?
				", or put \"volume:\" before the name for its older files" :
				"");
	case NAME_AMBIGUOUS:
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s is both a volume and a dump: write volume:%s or dump:%s",
				  all.name, all.name, all.name);
	case NAME_UNSAVED:
		return refuse_unsaved_name(x, all.name);
	}
	assert(out->snapshot && out->repository);
	return 0;
}

static int is_requested(const struct restore_planner *x, int kind, const char *target)
{
	return repository_find_request(&(struct repository){ .requests = x->requests }, kind,
				       target) != NULL;
}

/* Returns the volumes that the part's task needs beside it. */
static struct strings list_companions(const struct restore_planner *x,
				      const struct restic_part *part)
{
	const struct service *db = part->kind == RESTIC_DUMP ?
					   state_find_name(x->state, OBJECT_SERVICE, part->name) :
					   nullptr;
	struct strings names = {};

	if (!db) {
		const struct volume *v = state_volume(x->state, part->name);

		return v ? v->set : names;
	}
	const struct list mounted = mounted_by_slot(x->arena, db, 1);

	for (uint32_t i = 0; i < mounted.count; i++)
		names = strings_with(x->arena, &names, LIST_AT(&mounted, struct mounted, i)->name);
	return names;
}

/* Without the other volumes that it has lost, the task would still wait. So these return, too. */
static int request_if_lost(struct restore_planner *x, const char *name)
{
	const struct volume *v = state_volume(x->state, name);

	if (!v || !holder_is_lost(x->state, volume_home(v)))
		return 0;
	/* A volume's copy is newer than its backup, so that choice stays with the operator. */
	if (v->copy)
		return 0;
	/* It gets new content already. */
	if (strings_have(&x->emptied, v->name) || is_requested(x, RESTIC_VOLUME, v->name))
		return 0;
	const struct last_backup saved = last_backup_find(x->state, v);
	const int kind = repository_dump_for(x->source, v->name) ? RESTIC_DUMP : RESTIC_VOLUME;

	if (!saved.run_at || is_requested(x, kind, saved.name))
		return 0;
	const struct offsite_snapshot *from =
		repository_newest(x->source, kind, saved.name, x->query->at_ns);

	return from ? request_part(x, kind, saved.name, saved.name, from) : 0;
}

/* Returns true if the name is that of a database whose dump has failed, beside good volumes. */
static bool find_undumped_database(const struct restore_planner *x, struct saved_part *out)
{
	const struct restore_query *q = x->query;
	const struct covered *c =
		*q->as ? nullptr : coverage_find(&x->covered, RESTIC_DUMP, q->name);
	const struct repository *r = c ? repository_find(x->state, c->repository) : nullptr;
	const struct offsite_run *run = r ? runs_choose_for_dump(r, q->name, q->at_ns) : nullptr;

	if (!run || find_of_kind(x, RESTIC_DUMP, q->name).snapshot)
		return false;
	if (q->is_exact && run->run_at != q->at_ns)
		return false;
	const struct offsite_run_part *namesake = runs_find_part(run, RESTIC_VOLUME, q->name);

	/* A volume of that name with other data keeps the name. */
	if (namesake && !namesake->dump)
		return false;
	*out = (struct saved_part){ { RESTIC_DUMP, .name = q->name }, .repository = r };
	return true;
}

/* f: the service's last dump, if any. Its volumes may be of a later run, whose dump has failed. */
static int plan_database(struct restore_planner *x, const struct saved_part *f)
{
	const char *name = f->part.name;
	const struct offsite_run *run = runs_choose_for_dump(x->source, name, x->query->at_ns);
	const struct offsite_run unlisted = { .run_at = f->snapshot ? f->snapshot->run_at : 0 };
	const struct offsite_run_part alone = { RESTIC_DUMP, .name = name };
	int err = run ? choose_way(x, run, runs_find_part(run, RESTIC_DUMP, name), name) :
			choose_way(x, &unlisted, &alone, name);

	assert(run || f->snapshot);
	x->run = run;
	if (err < 0)
		return err;
	/* It needs its dump. */
	if (!x->unloaded.count)
		return f->snapshot ? request_part(x, RESTIC_DUMP, name, name, f->snapshot) :
				     refuse_partial_run(x, run, &alone);
	/* It gets the volumes that the dump would have emptied. */
	for (uint32_t i = 0; run && i < run->parts.count && err == 0; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);
		const struct offsite_snapshot *n = runs_snapshot(x->source, run, p);

		if (n && slice_is(slice_of(p->dump), name))
			err = request_part(x, p->kind, p->name, find_target(x, run, p), n);
	}
	return err == 0 && !x->requests.count ? check_dump_target(x, name) : err;
}

/* With --as, a volume's backup goes only into a volume that has no data of its own. */
static int check_new_volume(const struct restore_planner *x, const struct saved_part *f)
{
	const char *as = x->query->as;

	if (!persistent_name_is_valid(as) || persistent_is_tie(as))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"\"%.80s\" is no name for a volume: use letters, digits, '_', '.' and '-'",
			as);
	/* Its own name means a plain restore. */
	if (strcmp(as, f->part.name) == 0 || !state_volume(x->state, as))
		return 0;
	/* An earlier attempt of this restore has made that volume. */
	if (repository_find_request(f->repository, RESTIC_VOLUME, as))
		return 0;
	return errmsg_set(x->msg, ERR_INVALID,
			  "volume %s exists: choose a new name, or refresh a whole stack with "
			  "--stack and --as",
			  as);
}

/* For a part that can return in only one way. */
static int request_single_part(struct restore_planner *x, const struct saved_part *f,
			       const char *target)
{
	const enum offsite_from other =
		f->part.kind == RESTIC_DUMP ? OFFSITE_FROM_VOLUMES : OFFSITE_FROM_DUMP;

	if (x->query->from == other)
		return errmsg_set(x->msg, ERR_INVALID,
				  "--from does not fit %s: name a service without --as, or a stack",
				  title_of(x, f->part.kind, f->part.name));
	return request_part(x, f->part.kind, f->part.name, target, f->snapshot);
}

static void take_source(struct restore_planner *x, const struct saved_part *f)
{
	assert(f->repository);
	x->source = f->repository;
	x->target = f->repository->name;
	x->run = runs_find(f->repository, f->snapshot ? f->snapshot->run_at : 0);
}

static int plan_under_other_name(struct restore_planner *x, struct saved_part f)
{
	const char *as = x->query->as;
	const struct service *into = state_find_name(x->state, OBJECT_SERVICE, as);
	const struct saved_part volume = find_of_kind(x, RESTIC_VOLUME, x->query->name);

	/* A dump needs a service, so any other new name is for the volume's files. */
	if (!into && volume.snapshot)
		f = volume;
	take_source(x, &f);
	if (into && f.part.kind == RESTIC_DUMP)
		x->target = coverage_repository(x->arena, into);
	const int err = f.part.kind == RESTIC_VOLUME ? check_new_volume(x, &f) : 0;

	return err < 0 ? err : request_single_part(x, &f, as);
}

static int plan_in_place(struct restore_planner *x, const struct saved_part *f)
{
	take_source(x, f);
	int err = f->part.kind == RESTIC_DUMP ? plan_database(x, f) :
						request_single_part(x, f, f->part.name);
	const struct strings companions = list_companions(x, &f->part);

	for (uint32_t i = 0; i < companions.count && err == 0; i++)
		err = request_if_lost(x, companions.items[i]);
	return err;
}

static int plan_name(struct restore_planner *x)
{
	struct saved_part f = {};
	const int err = find_undumped_database(x, &f) ? 0 : find_named_part(x, &f);

	if (err < 0)
		return err;
	return *x->query->as ? plan_under_other_name(x, f) : plan_in_place(x, &f);
}

/* ---- a stack ---- */

static int choose_stack_run(struct restore_planner *x, const struct offsite_run **out)
{
	const char *stack = x->query->stack;

	x->source = repository_find(x->state, arena_printf(x->arena, "stack-%s", stack));
	*out = runs_choose(x->state, x->source, x->query->at_ns);
	if (!*out)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "no stack named %.255s has a backup%s" SEE_LIST, stack,
				  up_to_then(x));
	if (x->query->is_exact && (*out)->run_at != x->query->at_ns)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "that run has no backup of stack %.255s" SEE_LIST, stack);
	return 0;
}

/* Returns true for a checkout's read-only folder, on which a release after x->run is running. c may
 * be NULL. */
static bool has_newer_release(const struct restore_planner *x, const struct covered *c)
{
	const struct revision *newest = revisions_newest(x->state, x->query->stack);

	if (!c || *x->query->as)
		return false;
	if (!newest || newest->meta.created_at <= x->run->run_at)
		return false;
	return coverage_task(x->state, c->service, 1) && is_release_folder(x, c);
}

/* Returns 1, with a note, if --skip-shared leaves the target as it is. A database must not get a
 * part of its files, so its dump and volumes stay together. */
static int skip_if_shared(struct restore_planner *x, const struct offsite_run_part *part,
			  const char *target)
{
	if (!x->query->skips_shared || !target)
		return 0;
	const struct covered *c = coverage_find(&x->covered, part->kind, target);
	const char *db = c && c->service ? c->service->spec.name : part->dump;
	struct strings why = restore_sharers_explain(&x->sharing, part->kind, target);

	if (!why.count && part->dump)
		why = restore_sharers_explain(&x->sharing, RESTIC_DUMP, db);
	if (!why.count || strings_have(&x->named, target))
		return why.count > 0;
	const char *title = title_of(x, part->kind, target);

	add_note(x, slice_has_prefix(slice_of(why.items[0]), title) ?
			    arena_printf(x->arena, "%s, so it is skipped", why.items[0]) :
			    arena_printf(x->arena, "%s is skipped: %s", title, why.items[0]));
	x->named = strings_with(x->arena, &x->named, target);
	return 1;
}

/* What a stack's restore does with one part of its run. */
enum part_fate {
	FATE_RETURNS,
	FATE_OTHER_WAY, /* its database returns from the dump instead, or from the volumes */
	/* It stays as it is, with a note: */
	FATE_UNUSED,
	FATE_NEWER_RELEASE,
	FATE_UNUSED_ROOT,
	FATE_OUTSIDE,
	/* The restore is refused: */
	FATE_NOT_SAVED,
	FATE_NO_COUNTERPART,
	FATE_OF_OTHER_STACK,
};

/* For a part in whose place the stack of --as has nothing. is_unused: no service mounts it. */
static enum part_fate classify_without_target(const struct restore_planner *x,
					      const struct offsite_run_part *part, bool is_unused)
{
	assert(*x->query->as);
	if (part->kind == RESTIC_VOLUME && is_unused)
		return FATE_UNUSED;
	/* Both stacks may bind the same folder outside their checkouts. */
	if (*part->name == '/' && data_writers_is_outside(part->key ? part->key : ""))
		return FATE_OUTSIDE;
	return FATE_NO_COUNTERPART;
}

/* c: what has the part's name today, or NULL. target: from find_target. */
static enum part_fate classify_part(const struct restore_planner *x,
				    const struct offsite_run_part *part, const struct covered *c,
				    const char *target)
{
	const bool is_unused = c && !c->service, is_in_place = !*x->query->as;

	/* A dump does not fill a volume that its service no longer mounts; the user must know. */
	if (is_passed_over(x, part, target))
		return part->dump && is_unused && !x->undeleted ? FATE_UNUSED : FATE_OTHER_WAY;
	/* A restore sets data back, but not the code that is running. */
	if (has_newer_release(x, c))
		return FATE_NEWER_RELEASE;
	/* Nor a whole checkout, only because a tool has once bound it. */
	if (is_in_place && is_unused_root(x, part, target))
		return FATE_UNUSED_ROOT;
	/* Any other part must be of this very run. */
	if (!runs_snapshot(x->source, x->run, part))
		return FATE_NOT_SAVED;
	if (!target)
		return classify_without_target(x, part, is_unused);
	const bool is_of_other = c && c->service && strcmp(c->repository, x->target) != 0;

	/* Data that another stack has taken over stays, unless this one still mounts it, too. */
	if (is_in_place && is_of_other && !restore_sharers_is_mounted(&x->sharing, target))
		return FATE_OF_OTHER_STACK;
	return FATE_RETURNS;
}

static int plan_run_part(struct restore_planner *x, const struct offsite_run_part *part)
{
	const struct covered *c = coverage_find(&x->covered, part->kind, part->name);
	const char *title = title_of(x, part->kind, part->name);
	const char *target = find_target(x, x->run, part);

	if (skip_if_shared(x, part, target))
		return 0;
	switch (classify_part(x, part, c, target)) {
	case FATE_RETURNS:
		return request_part(x, part->kind, part->name, target,
				    runs_snapshot(x->source, x->run, part));
	case FATE_OTHER_WAY:
		break;
	case FATE_UNUSED:
		leave_part(x, part, "is left out: no service uses it");
		break;
	case FATE_NEWER_RELEASE:
		leave_part(x, part,
			   "stays as it is: a newer release reads it. To set it back, restore it "
			   "by its name");
		break;
	case FATE_UNUSED_ROOT:
		leave_part(x, part,
			   arena_printf(x->arena,
					"stays as it is: it has the whole project, and no service "
					"uses it. To set it back: " RESTORE_AT " %s %s",
					time_as_text(x->arena, x->run->run_at),
					volume_argument(x->arena, part->name)));
		break;
	case FATE_OUTSIDE:
		leave_part(x, part, "stays as it is: it lies outside the project");
		break;
	case FATE_NOT_SAVED:
		return refuse_partial_run(x, x->run, part);
	case FATE_NO_COUNTERPART:
		return errmsg_set(
			x->msg, ERR_INVALID,
			"stack %s has nothing of its own in the place of %s: deploy it from a "
			"copy of the files in another folder, with the same profiles; or restore "
			"the other parts by name",
			x->query->as, title);
	case FATE_OF_OTHER_STACK:
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s belongs to service %s by now: restore the parts by name",
				  title, c->service->spec.name);
	}
	return 0;
}

/* Returns true for a volume or dump of the stack's services that has no decision yet. */
static bool is_left_over(const struct restore_planner *x, const struct covered *c)
{
	if (!c->service || strcmp(c->repository, x->source->name) != 0)
		return false;
	if (c->omission || c->part.kind > RESTIC_DUMP)
		return false;
	if (c->part.kind == RESTIC_VOLUME && strings_have(&x->emptied, c->part.name))
		return false;
	return !is_requested(x, c->part.kind, c->part.name) && !has_newer_release(x, c);
}

/* A run without a serial number may have passed a part over, which then returns from its last
 * backup before. */
static int plan_older_parts(struct restore_planner *x)
{
	int err = 0;

	for (uint32_t i = 0; i < x->covered.count && err == 0; i++) {
		const struct covered *c = LIST_AT(&x->covered, struct covered, i);
		const struct offsite_run_part part = { c->part.kind, .name = c->part.name };
		const struct offsite_snapshot *from =
			repository_newest(x->source, part.kind, part.name, x->run->run_at);

		if (from && is_left_over(x, c) && !skip_if_shared(x, &part, part.name))
			err = request_part(x, part.kind, part.name, part.name, from);
	}
	return err;
}

static void ask_about_shared_data(struct restore_planner *x)
{
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *w = LIST_AT(&x->requests, struct restore_request, i);
		const struct strings why =
			restore_sharers_explain(&x->sharing, w->part.kind, w->part.target);

		for (uint32_t n = 0; n < why.count; n++)
			add_question(x, &x->shared, why.items[n]);
	}
}

/* Sets the stack that gets the data, and whether the client creates its services. */
static int choose_target_stack(struct restore_planner *x)
{
	const struct restore_query *q = x->query;

	x->target = *q->as ? arena_printf(x->arena, "stack-%s", q->as) : x->source->name;
	x->sharing = (struct restore_sharers){ x->arena, x->state, *q->as ? q->as : q->stack,
					       .saved = x->source, .run = x->run };
	const bool is_deployed = coverage_services(x->arena, x->state, x->target).count > 0;

	/* Only the services of another stack tell where its data belongs. */
	if (*q->as && (!is_deployed || strcmp(q->as, q->stack) == 0))
		return errmsg_set(x->msg, ERR_INVALID,
				  "%.255s is no other stack: deploy it first, from the same files",
				  q->as);
	if (is_deployed || !q->brings_services)
		return 0;
	/* A removed stack gets its services from the same run's state. */
	if (x->run->has_services && runs_find_state(x->state, x->run))
		x->undeleted = x->run;
	else
		add_note(x, "that backup has no services: deploy the stack afterwards");
	return 0;
}

/* The databases come first: their ways decide about their volumes. */
static int plan_run(struct restore_planner *x)
{
	const struct offsite_run_part *parts = x->run->parts.items;
	int err = 0;

	for (uint32_t i = 0; i < x->run->parts.count && err == 0; i++) {
		if (parts[i].kind != RESTIC_DUMP)
			continue;
		const char *target = find_target(x, x->run, &parts[i]);

		if (target && !skip_if_shared(x, &parts[i], target))
			err = choose_way(x, x->run, &parts[i], target);
	}
	for (uint32_t i = 0; i < x->run->parts.count && err == 0; i++)
		err = plan_run_part(x, &parts[i]);
	if (err < 0 || *x->query->as)
		return err;
	return x->run->serial ? 0 : plan_older_parts(x);
}

/* Refuses a restore after which a service would not run on the backup's data. --force skips
 * this. */
static int check_services_get_data(struct restore_planner *x)
{
	const struct swaps_restore restore = { x->query->stack, x->run, x->requests, x->emptied };
	/* A service may use another volume by now. That refusal has the better remedy. */
	const int err = *x->query->as ? 0 : swaps_check(x->arena, x->state, &restore, x->msg);

	if (err < 0)
		return err;
	return x->unloadable ? check_dump_target(x, x->unloadable) : 0;
}

static int plan_stack(struct restore_planner *x)
{
	int err = choose_stack_run(x, &x->run);

	if (err == 0)
		err = choose_target_stack(x);
	if (err == 0)
		err = plan_run(x);
	if (err == 0 && !x->query->is_forced)
		err = check_services_get_data(x);
	if (err < 0)
		return err;
	if (!x->requests.count && !x->undeleted)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "stack %s has no data %sin its backup%s" SEE_LIST,
				  x->query->stack, x->query->skips_shared ? "of its own " : "",
				  up_to_then(x));
	ask_about_shared_data(x);
	return 0;
}

/* ---- the requests ---- */

/* Returns true if the restore that r has can take the new requests. source: as in struct
 * offsite_restore. has_failed: before this command. */
static bool join_restore(const struct restore_planner *x, struct repository *r, const char *source,
			 bool has_failed)
{
	/* A user's restore that goes well is left alone. A recovery may get other backups. */
	if (!has_failed && !repository_is_recovering(repository_plan(x->state), r))
		return false;
	/* All requests read from one repository. */
	if (!slice_equal(slice_of(source), slice_of(r->restore.source)))
		return false;
	return restore_steps_reopen(x->state, r);
}

static int store_requests(struct restore_planner *x, struct repository *r)
{
	const char *source = strcmp(x->source->name, r->name) != 0 ? x->source->name : NULL;
	const int has_failed = r->restore_err != NULL;

	/* A repeated command only shows the progress, unless it can try a failed restore again. */
	if (repository_has_requests(r, &x->requests) &&
	    !(has_failed && restore_steps_reopen(x->state, r)))
		return 0;
	if (r->requests.count && !join_restore(x, r, source, has_failed))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"another restore of %s goes on: wait, or run 'swarmbox offsite cancel'",
			r->name);
	if (r->job && r->job->order.verb == RESTIC_FETCH)
		r->job = NULL;
	if (!r->requests.count)
		r->restore = (struct offsite_restore){ .source = source, .is_requested = 1 };
	if (x->undeleted) {
		r->restore.awaits_services = x->undeleted->run_at;
		r->restore.is_blank = 1;
	}
	for (uint32_t i = 0; i < x->emptied.count; i++) /* an earlier attempt took the other way */
		repository_drop_request(r, RESTIC_VOLUME, x->emptied.items[i]);
	for (uint32_t i = 0; i < x->unloaded.count; i++)
		repository_drop_request(r, RESTIC_DUMP, x->unloaded.items[i]);
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *w = LIST_AT(&x->requests, struct restore_request, i);

		repository_request(x->arena, r, &w->part,
				   &(struct offsite_snapshot){ w->snapshot, .node_id = w->node_id })
			->is_spare = w->is_spare;
	}
	if (*x->query->stack)
		repository_drop_other_requests(repository_plan(x->state), r, &x->requests);
	r->restore_err = NULL;
	r->restore_warnings.count = 0;
	return 0;
}

int restore_plan_build(struct arena *a, const struct state *s, const struct restore_query *q,
		       struct restore_plan *out, struct errmsg *msg)
{
	struct restore_planner x = { a, s, q, coverage_all(a, s), .msg = msg };
	int err = *q->stack ? plan_stack(&x) : plan_name(&x);

	if (err == 0)
		err = restore_holds_check_databases(
			a, s, &(struct repository){ .requests = x.requests }, msg);
	if (err < 0)
		return err;
	struct repository *r = repository_edit(a, s, x.target);

	err = q->is_dry_run ? 0 : store_requests(&x, r);
	if (err == 0)
		*out = (struct restore_plan){ .repository = r,
					      .notes = x.notes,
					      .state = x.undeleted ?
							       runs_find_state(s, x.undeleted)->id :
							       nullptr,
					      .run = x.run,
					      .requests = x.requests,
					      .named = x.named,
					      .shared = x.shared,
					      .risks = x.risks };
	return err;
}

static int find_state_of_stack(struct restore_planner *x, struct saved_part *out)
{
	const struct offsite_run *run = NULL;
	const int err = choose_stack_run(x, &run);

	if (err < 0)
		return err;
	*out = (struct saved_part){ { RESTIC_STATE, .name = OFFSITE_SWARM },
				    runs_find_state(x->state, run),
				    repository_find(x->state, OFFSITE_STATE) };
	if (!out->snapshot || !run->has_services)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "the backup of %s no longer has the services of stack %s",
				  time_as_text(x->arena, run->run_at), x->query->stack);
	return 0;
}

int restore_plan_fetch(struct arena *a, const struct state *s, const struct restore_query *q,
		       struct restic_order *out, struct errmsg *msg)
{
	struct restore_planner x = { a, s, q, coverage_all(a, s), .msg = msg };
	struct saved_part f = find_of_kind(&x, RESTIC_VOLUME, q->name).snapshot ?
				      (struct saved_part){ 0 } :
				      find_outer_folder(&x, q->name);
	const char *inside = f.snapshot ? q->name + strlen(f.part.name) : "";
	struct restic_part *part = arena_new(a, sizeof(*part));
	int err = 0;

	if (!f.snapshot)
		err = *q->stack ? find_state_of_stack(&x, &f) : find_named_part(&x, &f);
	if (err < 0)
		return err;
	assert(f.snapshot && f.repository);
	*part = f.part;
	*out = (struct restic_order){ RESTIC_FETCH,
				      .repository = f.repository->name,
				      .parts = { part, 1 },
				      .snapshots = strings_with(a, &(struct strings){ 0 },
								f.snapshot->id),
				      .run_at = f.snapshot->run_at,
				      .inside = inside };
	return 0;
}
