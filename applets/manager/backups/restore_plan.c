/* Implements restore_plan.h. */
#include "applets/manager/backups/restore_plan.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/volumes/last_backup.h"
#include "applets/manager/backups/restore_sharers.h"
#include "applets/manager/backups/swaps.h"

#define SEE_LIST   ": see 'swarmbox offsite ls'"
#define RESTORE_AT "swarmbox offsite restore --at"

struct chooser {
	struct arena *arena;
	const struct state *state;
	const struct restore_query *query;
	struct list covered;
	struct errmsg *msg;
	const struct repository *source; /* that has the snapshots */
	struct list requests; /* struct restore_request, before their first step */
	struct strings emptied; /* the volumes that begin empty for a dump */
	struct strings unloaded; /* the services that get no dump */
	const char *unloadable; /* one of them that needs its dump, or NULL */
	struct strings notes, named, shared, risks; /* as in struct restore_plan */
	const struct offsite_run *run; /* likewise */
	struct restore_sharers sharing; /* only for a stack */
	const struct offsite_run *revived; /* the run whose services the client creates, or NULL */
};

/* A part with its snapshot. */
struct found {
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

static const char *title_of(const struct chooser *x, int kind, const char *name)
{
	return coverage_title(x->arena, &(struct restic_part){ kind, .name = name }, NULL);
}

static void add_note(struct chooser *x, const char *text)
{
	x->notes = strings_with(x->arena, &x->notes, text);
}

/* list: x->shared or x->risks. */
static void add_question(struct chooser *x, struct strings *list, const char *text)
{
	if (strings_have(list, text))
		return;
	add_note(x, text);
	*list = strings_with(x->arena, list, text);
}

static void leave_part(struct chooser *x, const struct offsite_run_part *part, const char *why)
{
	add_note(x, arena_printf(x->arena, "%s %s", title_of(x, part->kind, part->name), why));
	x->named = strings_with(x->arena, &x->named, part->name);
}

static const char *up_to_then(const struct chooser *x)
{
	if (x->query->is_exact)
		return " of that run";
	return x->query->at_ns < INT64_MAX ? " up to then" : "";
}

/* ---- one part ---- */

/* s may be NULL. */
static void note_start(struct chooser *x, const struct service *s)
{
	if (s && s->wish && s->wish->kind == DESIRED_STOP)
		add_note(x, arena_printf(x->arena, "%s is started for it, and then runs on",
					 s->spec.name));
}

static int check_dump_target(struct chooser *x, const char *name)
{
	const struct service *s = state_find_name(x->state, OBJECT_SERVICE, name);

	if (x->revived)
		return 0;
	if (!s || !coverage_can_load(s))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"dump %s needs that service, with one replica and a command in its "
			"label " BACKUP_LOAD_LABEL ": deploy it so, or fetch the dump with "
			"'swarmbox offsite get'",
			name);
	const struct strings emptied = coverage_emptied(x->arena, x->state, s);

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

static int check_volume_target(struct chooser *x, const char *name)
{
	const struct covered *c = coverage_find(&x->covered, RESTIC_VOLUME, name);

	if (c && c->service && (c->omission == OMITS_UNFOLLOWED || c->omission == OMITS_REMOTE))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"%s would not stop for %s: remove that service first, or use --as",
			c->service->spec.name, title_of(x, RESTIC_VOLUME, name));
	return 0;
}

static int wish_part(struct chooser *x, int kind, const char *name, const char *target,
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

/* ---- a part of a run ---- */

static int refuse_partial_run(const struct chooser *x, const struct offsite_run *run,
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

/* Returns the name under which the part returns, or NULL. */
static const char *find_target(const struct chooser *x, const struct offsite_run *run,
			       const struct offsite_run_part *part)
{
	const char *target =
		*x->query->as ? coverage_counterpart(x->arena, &x->covered, x->state,
						     x->query->stack, x->query->as, part) :
				coverage_replacement(&x->covered, x->state, x->source->name, part);

	/* The run may have the successor, too. */
	return target && runs_find_part(run, part->kind, target) ? part->name : target;
}

/* Returns why the database cannot return from the run's volumes, or NULL. Without its stack, it
 * gets no volume that has other data, too. db may be NULL. */
static const char *explain_dump(const struct chooser *x, const struct offsite_run *run,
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
	return coverage_why_dump(x->arena, x->state, db, dump, &saved, x->query->from);
}

static void note_emptied(struct chooser *x, const struct service *db)
{
	const struct strings own =
		db ? coverage_emptied(x->arena, x->state, db) : (struct strings){ 0 };

	for (uint32_t i = 0; i < own.count; i++) {
		x->emptied = strings_with(x->arena, &x->emptied, own.items[i]);
		x->named = strings_with(x->arena, &x->named, own.items[i]);
	}
}

/* Decides whether a database returns from its volumes or from its dump. target: its name now. */
static int choose_way(struct chooser *x, const struct offsite_run *run,
		      const struct offsite_run_part *dump, const char *target)
{
	const struct service *db = state_find_name(x->state, OBJECT_SERVICE, target);
	const struct offsite_snapshot *spare = runs_snapshot(x->source, run, dump);
	const int may_fall_back = x->query->from == OFFSITE_FROM_EITHER;
	const enum offsite_from from = may_fall_back ? OFFSITE_FROM_BEST : x->query->from;
	const char *why = explain_dump(x, run, dump, db);
	const int is_dump_only = db && data_writers_settings(db).is_dump_only;

	if (why && from == OFFSITE_FROM_VOLUMES)
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s cannot return from its volumes: %s; omit --from, or restore "
				  "a volume by its name",
				  target, why);
	if (why && from == OFFSITE_FROM_BEST && db && !coverage_can_load(db) && *x->query->stack &&
	    !*x->query->as) {
		add_note(x, arena_printf(x->arena, "%s cannot load its dump, and %s", target, why));
		x->unloaded = strings_with(x->arena, &x->unloaded, target);
		x->unloadable = target;
		return 0;
	}
	if (!why && from == OFFSITE_FROM_BEST && *x->query->as && coverage_can_load(db))
		why = "another stack keeps its own users and passwords";
	if (why && (dump->has_volumes || !is_dump_only) && from == OFFSITE_FROM_BEST) {
		const char *text = arena_printf(
			x->arena, "%s returns from its dump: %s; " COVERAGE_DUMP_CAVEAT, target,
			why);

		if (may_fall_back || *x->query->as)
			add_note(x, text);
		else
			add_question(x, &x->risks, text);
	}
	if (why || from == OFFSITE_FROM_DUMP) {
		note_emptied(x, db);
		return 0;
	}
	add_note(x, arena_printf(x->arena,
				 "%s returns from its volumes, not from its dump, with the "
				 "backup's passwords",
				 target));
	x->unloaded = strings_with(x->arena, &x->unloaded, target);
	if (!may_fall_back || !spare || !(x->revived || coverage_can_load(db)))
		return 0;
	*(struct restore_request *)repository_append(x->arena, &x->requests,
						     sizeof(struct restore_request)) =
		(struct restore_request){ { RESTIC_DUMP, dump->name, .target = target },
					  spare->id,
					  .node_id = spare->node_id,
					  .is_spare = 1 };
	note_start(x, db);
	return 0;
}

/* Returns 1 for the dump of a database that gets its volumes, and the other way round. */
static int is_passed_over(const struct chooser *x, const struct offsite_run_part *part,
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

static struct found find_of_kind(const struct chooser *x, int kind, const char *name)
{
	struct found f = { .part = { kind, .name = name } };

	f.snapshot = repository_search(x->state, &f.part, x->query->at_ns, &f.repository);
	if (f.snapshot && x->query->is_exact && f.snapshot->run_at != x->query->at_ns)
		f.snapshot = NULL;
	return f;
}

/* Returns the folder with a backup in which the path lies, the innermost if there are several. */
static struct found find_outer_folder(const struct chooser *x, const char *path)
{
	struct found f = { 0 };

	for (size_t n = *path == '/' ? strlen(path) : 0; n > 1 && !f.snapshot; n--) {
		if (path[n - 1] == '/')
			f = find_of_kind(x, RESTIC_VOLUME,
					 arena_str(x->arena, (struct slice){ path, n - 1 }));
	}
	return f;
}

static int refuse_unsaved_name(const struct chooser *x, const char *name)
{
	const struct found outer = find_outer_folder(x, name);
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

/* A volume often has the name of its service. If it has that database's data, the name means the
 * service. Else the part that is no longer saved is obsolete. */
static int find_named_part(const struct chooser *x, struct found *out)
{
	const struct slice typed = slice_of(x->query->name);
	const int is_dump = slice_has_prefix(typed, "dump:");
	const int is_volume = slice_has_prefix(typed, "volume:");
	const char *name = is_dump || is_volume ? strchr(typed.data, ':') + 1 : typed.data;
	const struct found none = { 0 };
	const struct found dump = is_volume ? none : find_of_kind(x, RESTIC_DUMP, name);
	const struct found volume = is_dump ? none : find_of_kind(x, RESTIC_VOLUME, name);
	const struct volume *v = state_volume(x->state, name);
	const struct last_backup saved =
		v ? last_backup_find(x->state, v) : (struct last_backup){ 0 };

	if (!dump.snapshot && !is_volume && saved.run_at && saved.run_at <= x->query->at_ns &&
	    strcmp(saved.name, name) != 0)
		return errmsg_set(
			x->msg, ERR_INVALID,
			"the dump of %s has taken the place of %s: name that service%s", saved.name,
			name,
			volume.snapshot ?
				", or put \"volume:\" before the name for its older files" :
				"");
	if (!dump.snapshot || !volume.snapshot) {
		*out = dump.snapshot ? dump : volume;
		return out->snapshot ? 0 : refuse_unsaved_name(x, name);
	}
	const struct offsite_run *run =
		runs_choose_for_dump(dump.repository, name, x->query->at_ns);
	const struct offsite_run_part *own = run ? runs_find_part(run, RESTIC_VOLUME, name) : NULL;

	if (run && run->run_at >= volume.snapshot->run_at && (!own || own->dump)) {
		*out = x->query->wants_file ? volume : dump;
		return 0;
	}
	if (dump.snapshot->run_at == volume.snapshot->run_at ||
	    (coverage_is_saved(&x->covered, &dump.part) &&
	     coverage_is_saved(&x->covered, &volume.part)))
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s is both a volume and a dump: write volume:%s or dump:%s",
				  name, name, name);
	*out = dump.snapshot->run_at > volume.snapshot->run_at ? dump : volume;
	return 0;
}

static int is_wished(const struct chooser *x, int kind, const char *target)
{
	return repository_find_request(&(struct repository){ .requests = x->requests }, kind,
				       target) != NULL;
}

/* Without the other volumes that it has lost, the task would still wait. A volume's copy is newer
 * than its backup, so that choice stays with the operator. */
static int wish_lost_companions(struct chooser *x, const struct found *f)
{
	const struct service *db = f->part.kind == RESTIC_DUMP ?
					   state_find_name(x->state, OBJECT_SERVICE, f->part.name) :
					   NULL;
	const struct list mounted = db ? mounted_by_slot(x->arena, db, 1) : (struct list){ 0 };
	const struct volume *v = db ? NULL : state_volume(x->state, f->part.name);
	struct strings names = v ? v->set : (struct strings){ 0 };
	int err = 0;

	for (uint32_t i = 0; i < mounted.count; i++)
		names = strings_with(x->arena, &names, LIST_AT(&mounted, struct mounted, i)->name);
	for (uint32_t i = 0; i < names.count && err == 0; i++) {
		const struct volume *lost = state_volume(x->state, names.items[i]);

		if (!lost || lost->copy || !holder_is_lost(x->state, volume_home(lost)) ||
		    strings_have(&x->emptied, lost->name))
			continue;
		const struct last_backup saved = last_backup_find(x->state, lost);
		const int kind =
			repository_dump_for(x->source, lost->name) ? RESTIC_DUMP : RESTIC_VOLUME;
		const struct offsite_snapshot *from =
			saved.run_at ?
				repository_newest(x->source, kind, saved.name, x->query->at_ns) :
				NULL;

		if (from && !is_wished(x, kind, saved.name) &&
		    !is_wished(x, RESTIC_VOLUME, lost->name))
			err = wish_part(x, kind, saved.name, saved.name, from);
	}
	return err;
}

/* Returns 1 if the name is that of a database whose dump has failed, beside good volumes. */
static int find_undumped_database(const struct chooser *x, struct found *out)
{
	const struct restore_query *q = x->query;
	const struct covered *c = *q->as ? NULL : coverage_find(&x->covered, RESTIC_DUMP, q->name);
	const struct repository *r = c ? repository_find(x->state, c->repository) : NULL;
	const struct offsite_run *run = r ? runs_choose_for_dump(r, q->name, q->at_ns) : NULL;

	if (!run || (q->is_exact && run->run_at != q->at_ns) ||
	    find_of_kind(x, RESTIC_DUMP, q->name).snapshot)
		return 0;
	const struct offsite_run_part *namesake = runs_find_part(run, RESTIC_VOLUME, q->name);

	*out = (struct found){ { RESTIC_DUMP, .name = q->name }, .repository = r };
	return !namesake || namesake->dump;
}

/* f: the service's last dump, if any. Its volumes may be of a later run, whose dump has failed. */
static int wish_database(struct chooser *x, const struct found *f)
{
	const char *name = f->part.name;
	const struct offsite_run *run = runs_choose_for_dump(x->source, name, x->query->at_ns);
	const struct offsite_run unlisted = { .run_at = f->snapshot ? f->snapshot->run_at : 0 };
	const struct offsite_run_part alone = { RESTIC_DUMP, .name = name };
	int err = run ? choose_way(x, run, runs_find_part(run, RESTIC_DUMP, name), name) :
			choose_way(x, &unlisted, &alone, name);

	assert(run || f->snapshot);
	x->run = run;
	if (err == 0 && !x->unloaded.count && !f->snapshot)
		return refuse_partial_run(x, run, &alone);
	if (err == 0 && !x->unloaded.count)
		return wish_part(x, RESTIC_DUMP, name, name, f->snapshot);
	for (uint32_t i = 0; run && i < run->parts.count && err == 0; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);
		const struct offsite_snapshot *n = runs_snapshot(x->source, run, p);

		if (n && slice_is(slice_of(p->dump), name))
			err = wish_part(x, p->kind, p->name, find_target(x, run, p), n);
	}
	return err == 0 && !x->requests.count ? check_dump_target(x, name) : err;
}

/* Sets *target to the name of the repository whose services get the data. */
static int wish_name(struct chooser *x, const char **target)
{
	const char *as = x->query->as;
	const struct service *into = *as ? state_find_name(x->state, OBJECT_SERVICE, as) : NULL;
	struct found f = { 0 };
	int err = find_undumped_database(x, &f) ? 0 : find_named_part(x, &f);

	if (err < 0)
		return err;
	/* A dump needs a service, so any other new name is for the volume's files. */
	if (*as && !into && find_of_kind(x, RESTIC_VOLUME, x->query->name).snapshot)
		f = find_of_kind(x, RESTIC_VOLUME, x->query->name);
	x->source = f.repository;
	x->run = runs_find(f.repository, f.snapshot ? f.snapshot->run_at : 0);
	*target = into && f.part.kind == RESTIC_DUMP ? coverage_repository(x->arena, into) :
						       f.repository->name;
	if (*as && f.part.kind == RESTIC_VOLUME &&
	    (!persistent_name_is_valid(as) || persistent_is_tie(as)))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"\"%.80s\" is no name for a volume: use letters, digits, '_', '.' and '-'",
			as);
	if (*as && f.part.kind == RESTIC_VOLUME && strcmp(as, f.part.name) != 0 &&
	    state_volume(x->state, as) && !repository_find_request(f.repository, RESTIC_VOLUME, as))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"volume %s exists: choose a new name, or refresh a whole stack with "
			"--stack and --as",
			as);
	if (f.part.kind == RESTIC_DUMP && !*as)
		err = wish_database(x, &f);
	else if (x->query->from ==
		 (f.part.kind == RESTIC_DUMP ? OFFSITE_FROM_VOLUMES : OFFSITE_FROM_DUMP))
		err = errmsg_set(x->msg, ERR_INVALID,
				 "--from does not fit %s: name a service without --as, or a stack",
				 title_of(x, f.part.kind, f.part.name));
	else
		err = wish_part(x, f.part.kind, f.part.name, *as ? as : f.part.name, f.snapshot);
	return err < 0 || *as ? err : wish_lost_companions(x, &f);
}

/* ---- a stack ---- */

static int choose_stack_run(struct chooser *x, const struct offsite_run **out)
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

/* Returns 1 for a checkout's read-only folder, on which a release after that run is running. */
static int has_newer_release(const struct chooser *x, const struct offsite_run *run,
			     const struct covered *c)
{
	const struct revision *newest = revisions_newest(x->state, x->query->stack);

	return c && !*x->query->as && newest && newest->meta.created_at > run->run_at &&
	       coverage_task(x->state, c->service, 1) &&
	       coverage_is_release_folder(x->arena, x->state, x->query->stack, c);
}

/* A database must not get a part of its files, so its dump and volumes stay together. */
static int is_skipped(struct chooser *x, const struct offsite_run_part *part, const char *target)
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

static int wish_run_part(struct chooser *x, const struct offsite_run *run,
			 const struct offsite_run_part *part, const char *repository)
{
	const struct covered *c = coverage_find(&x->covered, part->kind, part->name);
	const char *title = title_of(x, part->kind, part->name);
	const char *target = find_target(x, run, part);

	if (is_skipped(x, part, target))
		return 0;
	if (part->dump && c && !c->service && !x->revived && is_passed_over(x, part, target))
		leave_part(x, part, "is left out: no service uses it");
	if (is_passed_over(x, part, target))
		return 0;
	if (has_newer_release(x, run, c)) {
		leave_part(x, part,
			   "stays as it is: a newer release reads it. To set it back, restore it "
			   "by its name");
		return 0;
	}
	if (target && !*x->query->as &&
	    coverage_is_unused_root(x->arena, x->state, repository, run, part,
				    coverage_find(&x->covered, part->kind, target))) {
		leave_part(x, part,
			   arena_printf(x->arena,
					"stays as it is: it has the whole project, and no service "
					"uses it. To set it back: " RESTORE_AT " %s %s",
					time_as_text(x->arena, run->run_at),
					volume_argument(x->arena, part->name)));
		return 0;
	}
	if (!runs_snapshot(x->source, run, part))
		return refuse_partial_run(x, run, part);
	if (!target && *x->query->as && part->kind == RESTIC_VOLUME && c && !c->service) {
		leave_part(x, part, "is left out: no service uses it");
		return 0;
	}
	if (!target && *part->name == '/' && data_writers_is_outside(part->key ? part->key : "")) {
		leave_part(x, part, "stays as it is: it lies outside the project");
		return 0;
	}
	if (!target)
		return errmsg_set(
			x->msg, ERR_INVALID,
			"stack %s has nothing of its own in the place of %s: deploy it from a "
			"copy of the files in another folder, with the same profiles; or restore "
			"the other parts by name",
			x->query->as, title);
	if (!*x->query->as && c && c->service && strcmp(c->repository, repository) != 0 &&
	    !restore_sharers_is_mounted(&x->sharing, target))
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s belongs to service %s by now: restore the parts by name",
				  title, c->service->spec.name);
	return wish_part(x, part->kind, part->name, target, runs_snapshot(x->source, run, part));
}

/* A run without a serial number may have passed a part over, which then returns from its last
 * backup before. */
static int wish_older_parts(struct chooser *x, const struct offsite_run *run)
{
	int err = 0;

	for (uint32_t i = 0; i < x->covered.count && err == 0; i++) {
		const struct covered *c = LIST_AT(&x->covered, struct covered, i);
		const struct offsite_run_part part = { c->part.kind, .name = c->part.name };
		const struct offsite_snapshot *from =
			repository_newest(x->source, part.kind, part.name, run->run_at);

		if (!from || !c->service || c->omission || part.kind > RESTIC_DUMP ||
		    strcmp(c->repository, x->source->name) != 0 ||
		    is_wished(x, part.kind, part.name) || has_newer_release(x, run, c) ||
		    (part.kind == RESTIC_VOLUME && strings_have(&x->emptied, part.name)))
			continue;
		if (!is_skipped(x, &part, part.name))
			err = wish_part(x, part.kind, part.name, part.name, from);
	}
	return err;
}

static void ask_about_shared_data(struct chooser *x)
{
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *w = LIST_AT(&x->requests, struct restore_request, i);
		const struct strings why =
			restore_sharers_explain(&x->sharing, w->part.kind, w->part.target);

		for (uint32_t n = 0; n < why.count; n++)
			add_question(x, &x->shared, why.items[n]);
	}
}

static int wish_stack(struct chooser *x, const char **target)
{
	const char *as = x->query->as;
	const struct offsite_run *run = NULL;
	int err = choose_stack_run(x, &run);

	if (err < 0)
		return err;
	*target = *as ? arena_printf(x->arena, "stack-%s", as) : x->source->name;
	x->run = run;
	x->sharing = (struct restore_sharers){ x->arena, x->state, *as ? as : x->query->stack,
					       .saved = x->source, .run = run };
	const int is_deployed = coverage_services(x->arena, x->state, *target).count > 0;

	if (*as && (!is_deployed || strcmp(as, x->query->stack) == 0))
		return errmsg_set(x->msg, ERR_INVALID,
				  "%.255s is no other stack: deploy it first, from the same files",
				  as);
	if (!is_deployed && x->query->brings_services && run->has_services &&
	    runs_find_state(x->state, run))
		x->revived = run;
	else if (!is_deployed && x->query->brings_services)
		add_note(x, "that backup has no services: deploy the stack afterwards");
	for (uint32_t i = 0; i < run->parts.count && err == 0; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);

		if (p->kind == RESTIC_DUMP && find_target(x, run, p) &&
		    !is_skipped(x, p, find_target(x, run, p)))
			err = choose_way(x, run, p, find_target(x, run, p));
	}
	for (uint32_t i = 0; i < run->parts.count && err == 0; i++)
		err = wish_run_part(x, run, LIST_AT(&run->parts, struct offsite_run_part, i),
				    *target);
	if (err == 0 && !*as && !run->serial)
		err = wish_older_parts(x, run);
	const struct swaps_restore restore = { x->query->stack, run, x->requests, x->emptied };

	if (err == 0 && !*as && !x->query->is_forced)
		err = swaps_check(x->arena, x->state, &restore, x->msg);
	if (err == 0 && x->unloadable && !x->query->is_forced) /* a swap has the better remedy */
		err = check_dump_target(x, x->unloadable);
	if (err == 0 && !x->requests.count && !x->revived)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "stack %s has no data %sin its backup%s" SEE_LIST,
				  x->query->stack, x->query->skips_shared ? "of its own " : "",
				  up_to_then(x));
	ask_about_shared_data(x);
	return err;
}

/* ---- the requests ---- */

static int store_wishes(struct chooser *x, struct repository *r)
{
	const char *source = strcmp(x->source->name, r->name) != 0 ? x->source->name : NULL;
	const int has_failed = r->restore_err != NULL;

	/* A repeated command only shows the progress. */
	if (repository_has_requests(r, &x->requests) &&
	    !(has_failed && restore_steps_reopen(x->state, r)))
		return 0;
	if (r->requests.count &&
	    (!(has_failed || repository_is_recovering(repository_plan(x->state), r)) ||
	     !slice_equal(slice_of(source), slice_of(r->restore.source)) ||
	     !restore_steps_reopen(x->state, r)))
		return errmsg_set(
			x->msg, ERR_INVALID,
			"another restore of %s goes on: wait, or run 'swarmbox offsite cancel'",
			r->name);
	if (r->job && r->job->order.verb == RESTIC_FETCH)
		r->job = NULL;
	if (!r->requests.count)
		r->restore = (struct offsite_restore){ .source = source, .is_requested = 1 };
	if (x->revived) {
		r->restore.awaits_services = x->revived->run_at;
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
	struct chooser x = { a, s, q, coverage_all(a, s), .msg = msg };
	const char *target = NULL;
	int err = *q->stack ? wish_stack(&x, &target) : wish_name(&x, &target);

	if (err == 0)
		err = restore_holds_check_databases(
			a, s, &(struct repository){ .requests = x.requests }, msg);
	if (err < 0)
		return err;
	struct repository *r = repository_edit(a, s, target);

	err = q->is_dry_run ? 0 : store_wishes(&x, r);
	if (err == 0)
		*out = (struct restore_plan){
			r,	  x.notes,    x.revived ? runs_find_state(s, x.revived)->id : NULL,
			x.run,	  x.requests, x.named,
			x.shared, x.risks
		};
	return err;
}

static int find_state_of_stack(struct chooser *x, struct found *out)
{
	const struct offsite_run *run = NULL;
	const int err = choose_stack_run(x, &run);

	if (err < 0)
		return err;
	*out = (struct found){ { RESTIC_STATE, .name = OFFSITE_SWARM },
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
	struct chooser x = { a, s, q, coverage_all(a, s), .msg = msg };
	struct found f = find_of_kind(&x, RESTIC_VOLUME, q->name).snapshot ?
				 (struct found){ 0 } :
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
