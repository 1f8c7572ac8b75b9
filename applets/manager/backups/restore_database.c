/* Implements a part of restore_planner.h:
 * whether a database returns from its volumes or from its dump. */
#include "applets/manager/backups/restore_planner.h"
#include <assert.h>
#include "applets/manager/backups/dumps.h"

int restore_database_refuse_partial_run(const struct restore_planner *x,
					const struct offsite_run *run,
					const struct offsite_run_part *missing)
{
	const struct offsite_run *whole = run;
	const char *earlier = "";

	assert(run);
	while (whole && runs_find_missing(x->source, whole))
		whole = runs_choose(x->state, x->source, whole->run_at - 1);
	if (whole)
		earlier = arena_printf(x->arena, "use the last complete one with --at %s, or ",
				       restore_planner_time_as_text(x->arena, whole->run_at));
	return errmsg_set(x->msg, ERR_INVALID,
			  "the backup of %s lacks %s: %srestore its parts by name",
			  restore_planner_time_as_text(x->arena, run->run_at),
			  restore_planner_title_of(x, missing->kind, missing->name), earlier);
}

/* Returns why the database cannot be restored from the run's volumes, or NULL. Unless its whole
 * stack is restored, a volume that also has other data is ruled out. db may be NULL. */
static const char *explain_dump(const struct restore_planner *x, const struct offsite_run *run,
				const struct offsite_run_part *dump, const struct service *db)
{
	struct offsite_run saved = { 0 };

	if (!db)
		return dump->has_volumes ? NULL : "that backup lacks its volumes";
	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);
		const char *target = restore_destination_find(x, run, p);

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
	DATABASE_FROM_DUMP_INSTEAD, /* as a substitute; the user must be told why */
	DATABASE_UNLOADABLE, /* it needs its dump, and cannot load it */
	DATABASE_REFUSED, /* --from asks for volumes that cannot be restored */
};

/* Decides whether a database is restored from its dump or its volumes. db: the service that gets
 * the data, or NULL. *why: why the volumes cannot be used, or NULL; this may set a reason. */
static enum database_way classify_database(const struct restore_query *q,
					   const struct offsite_run_part *dump,
					   const struct service *db, const char **why)
{
	/* The user's choice is followed, or the restore is refused. */
	if (q->from == OFFSITE_FROM_DUMP)
		return DATABASE_FROM_DUMP;
	if (q->from == OFFSITE_FROM_VOLUMES)
		return *why ? DATABASE_REFUSED : DATABASE_FROM_VOLUMES;
	/* Another stack gets the dump if it can load one: the volumes have the original's
	 * logins. */
	if (!*why && *q->as && dumps_can_load(db))
		*why = "another stack keeps its own users and passwords";
	/* Otherwise prefer the volumes to the dump, if they can be used. */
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
	const char *text = arena_printf(x->arena,
					"%s is restored from its dump: "
					"%s; " DUMPS_CAVEAT,
					target, why);

	/* `--from either` has agreed to the dump, and --as leaves the original as it is. */
	if (x->query->from == OFFSITE_FROM_EITHER || *x->query->as)
		restore_planner_add_note(x, text);
	else
		restore_planner_add_question(x, &x->risks, text);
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
	restore_planner_note_start(x, db);
}

int restore_database_choose_way(struct restore_planner *x, const struct offsite_run *run,
				const struct offsite_run_part *dump, const char *target)
{
	const struct service *db = state_find_name(x->state, OBJECT_SERVICE, target);
	const char *why = explain_dump(x, run, dump, db);

	switch (classify_database(x->query, dump, db, &why)) {
	case DATABASE_FROM_VOLUMES:
		assert(!why);
		restore_planner_add_note(
			x, arena_printf(x->arena,
					"%s is restored from its volumes, not from its dump, with "
					"the backup's passwords",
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
		restore_planner_add_note(
			x, arena_printf(x->arena, "%s cannot load its dump, and %s", target, why));
		x->unloaded = strings_with(x->arena, &x->unloaded, target);
		x->unloadable = target;
		break;
	case DATABASE_REFUSED:
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s cannot be restored from its volumes: %s; omit --from, or "
				  "restore a volume by its name",
				  target, why);
	}
	return 0;
}

bool restore_database_is_passed_over(const struct restore_planner *x,
				     const struct offsite_run_part *part, const char *target)
{
	const struct covered *c = target ? coverage_find(&x->covered, part->kind, target) : NULL;

	if (part->kind == RESTIC_DUMP)
		return target && strings_have(&x->unloaded, target);
	if (c && c->service)
		return strings_have(&x->emptied, target);
	return part->dump && !strings_have(&x->unloaded, part->dump);
}
