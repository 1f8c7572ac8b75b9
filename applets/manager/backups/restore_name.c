/* Implements a part of restore_planner.h:
 * the restore of one named volume, folder or dump. */
#include "applets/manager/backups/restore_planner.h"
#include "applets/manager/state/mounted.h"
#include "applets/lib/model/persistent.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/mounts/holder.h"
#include "applets/manager/volumes/last_backup.h"

struct saved_part restore_name_find_of_kind(const struct restore_planner *x, int kind,
					    const char *name)
{
	struct saved_part part = { .part = { kind, .name = name } };

	part.snapshot = repository_search(x->state, &part.part, x->query->at_ns, &part.repository);
	if (part.snapshot && x->query->is_exact && part.snapshot->run_at != x->query->at_ns)
		part.snapshot = NULL;
	return part;
}

struct saved_part restore_name_find_outer_folder(const struct restore_planner *x, const char *path)
{
	struct saved_part part = { 0 };

	for (size_t n = *path == '/' ? strlen(path) : 0; n > 1 && !part.snapshot; n--) {
		if (path[n - 1] == '/')
			part = restore_name_find_of_kind(
				x, RESTIC_VOLUME,
				arena_str(x->arena, (struct slice){ path, n - 1 }));
	}
	return part;
}

static int refuse_unsaved_name(const struct restore_planner *x, const char *name)
{
	const struct saved_part outer = restore_name_find_outer_folder(x, name);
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
			  restore_planner_up_to_then(x), advice);
}

/* The backups that a typed name may mean. */
struct namesakes {
	const char *name; /* without "volume:" or "dump:" */
	bool wants_volume; /* the name had the prefix "volume:" */
	struct saved_part volume, dump;
	struct last_backup newest; /* the backup with the newest data of that volume */
};

enum name_meaning {
	NAME_OF_VOLUME,
	NAME_OF_DUMP,
	NAME_OF_DUMPED_VOLUME, /* a volume whose newest data is in a dump with another name */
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
		all.dump = restore_name_find_of_kind(x, RESTIC_DUMP, all.name);
	if (!wants_dump)
		all.volume = restore_name_find_of_kind(x, RESTIC_VOLUME, all.name);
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

	/* Files that are older than a dump are restored only if the user asks for them with
	 * "volume:". */
	if (!dump && is_in_other_dump && !all->wants_volume)
		return NAME_OF_DUMPED_VOLUME;
	if (!dump)
		return volume ? NAME_OF_VOLUME : NAME_UNSAVED;
	if (!volume)
		return NAME_OF_DUMP;
	/* If the volume and the dump are of one database, the name means its service. The exception
	 * is a request for a file, because only a volume has files. */
	if (is_volume_of_dump(x, all))
		return x->query->wants_file ? NAME_OF_VOLUME : NAME_OF_DUMP;
	/* The name is ambiguous if the dump and the volume are from the same backup run, or if
	 * backups still include both. */
	if (dump->run_at == volume->run_at)
		return NAME_AMBIGUOUS;
	if (coverage_is_saved(&x->covered, &all->dump.part) &&
	    coverage_is_saved(&x->covered, &all->volume.part))
		return NAME_AMBIGUOUS;
	/* Else the part with the older backup is obsolete. */
	return dump->run_at > volume->run_at ? NAME_OF_DUMP : NAME_OF_VOLUME;
}

int restore_name_find_part(const struct restore_planner *x, struct saved_part *out)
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
			"the dump of %s has replaced the backups of %s: restore that service%s",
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

bool restore_name_is_requested(const struct restore_planner *x, int kind, const char *target)
{
	return repository_find_request(&(struct repository){ .requests = x->requests }, kind,
				       target) != NULL;
}

/* Returns the other volumes that a task needs together with the volume or dump `part`: all volumes
 * of the database, or the volumes that move together with that volume. */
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

/* Also restores the volume `name`, which the same task mounts, if its host is lost: the task would
 * otherwise still wait for it. */
static int request_if_lost(struct restore_planner *x, const char *name)
{
	const struct volume *v = state_volume(x->state, name);

	if (!v || !holder_is_lost(x->state, volume_home(v)))
		return 0;
	/* Skip a volume with a failover copy. The copy is newer than the backup, so the operator
	 * must choose between them. */
	if (v->copy)
		return 0;
	/* The volume already gets new content. */
	if (strings_have(&x->emptied, v->name) ||
	    restore_name_is_requested(x, RESTIC_VOLUME, v->name))
		return 0;
	const struct last_backup saved = last_backup_find(x->state, v);
	const int kind = repository_dump_for(x->source, v->name) ? RESTIC_DUMP : RESTIC_VOLUME;

	if (!saved.run_at || restore_name_is_requested(x, kind, saved.name))
		return 0;
	const struct offsite_snapshot *from =
		repository_newest(x->source, kind, saved.name, x->query->at_ns);

	return from ? restore_planner_request_part(x, kind, saved.name, saved.name, from) : 0;
}

/* Returns true if the name is that of a database whose dump has failed, but whose volumes were
 * saved. */
static bool find_undumped_database(const struct restore_planner *x, struct saved_part *out)
{
	const struct restore_query *q = x->query;
	const struct covered *c =
		*q->as ? nullptr : coverage_find(&x->covered, RESTIC_DUMP, q->name);
	const struct repository *r = c ? repository_find(x->state, c->repository) : nullptr;
	const struct offsite_run *run = r ? runs_choose_for_dump(r, q->name, q->at_ns) : nullptr;

	if (!run || restore_name_find_of_kind(x, RESTIC_DUMP, q->name).snapshot)
		return false;
	if (q->is_exact && run->run_at != q->at_ns)
		return false;
	const struct offsite_run_part *namesake = runs_find_part(run, RESTIC_VOLUME, q->name);

	/* If a volume of that name has other data, the name means that volume. */
	if (namesake && !namesake->dump)
		return false;
	*out = (struct saved_part){ { RESTIC_DUMP, .name = q->name }, .repository = r };
	return true;
}

/* Plans the restore of one database, from its dump or its volumes. part: the service's last dump,
 * if any. Its volumes may come from a later backup run, whose dump has failed. */
static int plan_database(struct restore_planner *x, const struct saved_part *part)
{
	const char *name = part->part.name;
	const struct offsite_run *run = runs_choose_for_dump(x->source, name, x->query->at_ns);
	const struct offsite_run unlisted = { .run_at =
						      part->snapshot ? part->snapshot->run_at : 0 };
	const struct offsite_run_part alone = { RESTIC_DUMP, .name = name };
	int err = run ? restore_database_choose_way(x, run, runs_find_part(run, RESTIC_DUMP, name),
						    name) :
			restore_database_choose_way(x, &unlisted, &alone, name);

	assert(run || part->snapshot);
	x->run = run;
	if (err < 0)
		return err;
	/* The database needs its dump. */
	if (!x->unloaded.count)
		return part->snapshot ? restore_planner_request_part(x, RESTIC_DUMP, name, name,
								     part->snapshot) :
					restore_database_refuse_partial_run(x, run, &alone);
	/* Restore the database from its volumes instead: request each volume that its dump would
	 * have emptied. */
	for (uint32_t i = 0; run && i < run->parts.count && err == 0; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);
		const struct offsite_snapshot *snapshot = runs_snapshot(x->source, run, p);

		if (snapshot && slice_is(slice_of(p->dump), name))
			err = restore_planner_request_part(
				x, p->kind, p->name, restore_destination_find(x, run, p), snapshot);
	}
	return err == 0 && !x->requests.count ? restore_planner_check_dump_target(x, name) : err;
}

/* With --as, a volume's backup goes only into a volume that has no data of its own. */
static int check_new_volume(const struct restore_planner *x, const struct saved_part *part)
{
	const char *as = x->query->as;

	if (!persistent_name_is_valid(as) || persistent_is_tie(as))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"\"%.80s\" is not a valid volume name: use letters, digits, '_', '.' and "
			"'-'",
			as);
	/* --as with the volume's own name means a plain restore. */
	if (strcmp(as, part->part.name) == 0 || !state_volume(x->state, as))
		return 0;
	/* The volume may exist if an earlier attempt of this restore has created it. */
	if (repository_find_request(part->repository, RESTIC_VOLUME, as))
		return 0;
	return errmsg_set(x->msg, ERR_INVALID,
			  "volume %s exists: choose a new name, or refresh a whole stack with "
			  "--stack and --as",
			  as);
}

/* Requests a part that can be restored in only one way. */
static int request_single_part(struct restore_planner *x, const struct saved_part *part,
			       const char *target)
{
	const enum offsite_from other =
		part->part.kind == RESTIC_DUMP ? OFFSITE_FROM_VOLUMES : OFFSITE_FROM_DUMP;

	if (x->query->from == other)
		return errmsg_set(x->msg, ERR_INVALID,
				  "--from does not fit %s: name a service without --as, or a stack",
				  restore_planner_title_of(x, part->part.kind, part->part.name));
	return restore_planner_request_part(x, part->part.kind, part->part.name, target,
					    part->snapshot);
}

static void take_source(struct restore_planner *x, const struct saved_part *part)
{
	assert(part->repository);
	x->source = part->repository;
	x->target = part->repository->name;
	x->run = runs_find(part->repository, part->snapshot ? part->snapshot->run_at : 0);
}

static int plan_under_other_name(struct restore_planner *x, struct saved_part part)
{
	const char *as = x->query->as;
	const struct service *into = state_find_name(x->state, OBJECT_SERVICE, as);
	const struct saved_part volume =
		restore_name_find_of_kind(x, RESTIC_VOLUME, x->query->name);

	/* A dump can only be restored into a service. So if --as names no service, restore the
	 * volume. */
	if (!into && volume.snapshot)
		part = volume;
	take_source(x, &part);
	if (into && part.part.kind == RESTIC_DUMP)
		x->target = coverage_repository(x->arena, into);
	const int err = part.part.kind == RESTIC_VOLUME ? check_new_volume(x, &part) : 0;

	return err < 0 ? err : request_single_part(x, &part, as);
}

static int plan_in_place(struct restore_planner *x, const struct saved_part *part)
{
	take_source(x, part);
	int err = part->part.kind == RESTIC_DUMP ? plan_database(x, part) :
						   request_single_part(x, part, part->part.name);
	const struct strings companions = list_companions(x, &part->part);

	for (uint32_t i = 0; i < companions.count && err == 0; i++)
		err = request_if_lost(x, companions.items[i]);
	return err;
}

int restore_name_plan(struct restore_planner *x)
{
	struct saved_part part = {};
	const int err = find_undumped_database(x, &part) ? 0 : restore_name_find_part(x, &part);

	if (err < 0)
		return err;
	return *x->query->as ? plan_under_other_name(x, part) : plan_in_place(x, &part);
}
