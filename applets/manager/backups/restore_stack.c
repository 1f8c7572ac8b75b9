/* Implements a part of restore_planner.h:
 * the restore of a whole stack. */
#include "applets/manager/backups/restore_planner.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/state/revisions.h"
#include "applets/manager/backups/swaps.h"

int restore_stack_choose_run(struct restore_planner *x, const struct offsite_run **out)
{
	const char *stack = x->query->stack;

	x->source = repository_find(x->state, arena_printf(x->arena, "stack-%s", stack));
	*out = runs_choose(x->state, x->source, x->query->at_ns);
	if (!*out)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "no project or stack named %.255s has a backup%s" SEE_LIST, stack,
				  restore_planner_up_to_then(x));
	if (x->query->is_exact && (*out)->run_at != x->query->at_ns)
		return errmsg_set(x->msg, ERR_NOT_FOUND,
				  "that run has no backup of stack %.255s" SEE_LIST, stack);
	return 0;
}

/* Returns true for a checkout's read-only folder that a running release uses, if that release is
 * newer than x->run. c may be NULL. */
static bool has_newer_release(const struct restore_planner *x, const struct covered *c)
{
	const struct revision *newest = revisions_newest(x->state, x->query->stack);

	if (!c || *x->query->as)
		return false;
	if (!newest || newest->meta.created_at <= x->run->run_at)
		return false;
	return coverage_task(x->state, c->service, 1) &&
	       restore_destination_is_release_folder(x, c);
}

/* Returns 1, with a note, if --skip-shared leaves the target as it is. A database must not get only
 * some of its files, so its dump and volumes are skipped together. */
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
	const char *title = restore_planner_title_of(x, part->kind, target);

	restore_planner_add_note(
		x, slice_has_prefix(slice_of(why.items[0]), title) ?
			   arena_printf(x->arena, "%s, so it is skipped", why.items[0]) :
			   arena_printf(x->arena, "%s is skipped: %s", title, why.items[0]));
	x->named = strings_with(x->arena, &x->named, target);
	return 1;
}

/* What a stack's restore does with one volume, folder or dump of the chosen backup. */
enum part_fate {
	FATE_RETURNS,
	FATE_OTHER_WAY, /* its database is restored the other way: by dump, or by volumes */
	/* The part stays as it is, with a note: */
	FATE_UNUSED,
	FATE_NEWER_RELEASE,
	FATE_UNUSED_ROOT,
	FATE_OUTSIDE,
	/* The restore is refused: */
	FATE_NOT_SAVED,
	FATE_NO_COUNTERPART,
	FATE_OF_OTHER_STACK,
};

/* Classifies a part that has no counterpart in the stack of --as. is_unused: no service mounts
 * it. */
static enum part_fate classify_without_target(const struct restore_planner *x,
					      const struct offsite_run_part *part, bool is_unused)
{
	assert(*x->query->as);
	if (part->kind == RESTIC_VOLUME && is_unused)
		return FATE_UNUSED;
	/* A folder outside the checkout is left unchanged, because both stacks may bind that same
	 * folder. */
	if (*part->name == '/' && data_writers_is_outside(part->key ? part->key : ""))
		return FATE_OUTSIDE;
	return FATE_NO_COUNTERPART;
}

/* Decides whether a stack's restore restores this volume, folder or dump. c: the current data with
 * the same name, or NULL. target: the name under which it would be restored, or NULL. */
static enum part_fate classify_part(const struct restore_planner *x,
				    const struct offsite_run_part *part, const struct covered *c,
				    const char *target)
{
	const bool is_unused = c && !c->service, is_in_place = !*x->query->as;

	/* Skip a part whose database is restored the other way (by dump, or by volumes). Add a note
	 * if the service no longer mounts this volume, because the dump will not fill it. */
	if (restore_database_is_passed_over(x, part, target))
		return part->dump && is_unused && !x->undeleted ? FATE_UNUSED : FATE_OTHER_WAY;
	/* A restore sets data back, but not the code that is running. */
	if (has_newer_release(x, c))
		return FATE_NEWER_RELEASE;
	/* A whole checkout is not restored just because a tool has once bound it. */
	if (is_in_place && restore_destination_is_unused_root(x, part, target))
		return FATE_UNUSED_ROOT;
	/* Any other part must have a snapshot in exactly this run. */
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
	const char *title = restore_planner_title_of(x, part->kind, part->name);
	const char *target = restore_destination_find(x, x->run, part);

	if (skip_if_shared(x, part, target))
		return 0;
	switch (classify_part(x, part, c, target)) {
	case FATE_RETURNS:
		return restore_planner_request_part(x, part->kind, part->name, target,
						    runs_snapshot(x->source, x->run, part));
	case FATE_OTHER_WAY:
		break;
	case FATE_UNUSED:
		restore_planner_leave_part(x, part, "is left out: no service uses it");
		break;
	case FATE_NEWER_RELEASE:
		restore_planner_leave_part(
			x, part,
			"stays as it is: a newer release reads it. To restore it anyway, give its "
			"name");
		break;
	case FATE_UNUSED_ROOT:
		restore_planner_leave_part(
			x, part,
			arena_printf(x->arena,
				     "stays as it is: it contains the whole project, and no "
				     "service uses it. To restore it anyway: " RESTORE_AT " %s %s",
				     restore_planner_time_as_text(x->arena, x->run->run_at),
				     volume_argument(x->arena, part->name)));
		break;
	case FATE_OUTSIDE:
		restore_planner_leave_part(x, part, "stays as it is: it is outside the project");
		break;
	case FATE_NOT_SAVED:
		return restore_database_refuse_partial_run(x, x->run, part);
	case FATE_NO_COUNTERPART:
		return errmsg_set(
			x->msg, ERR_INVALID,
			"stack %s has nothing of its own in the place of %s: deploy it from a "
			"copy of the files in another folder, with the same profiles; or restore "
			"the other parts by name",
			x->query->as, title);
	case FATE_OF_OTHER_STACK:
		return errmsg_set(x->msg, ERR_INVALID,
				  "%s now belongs to service %s: restore the parts by name", title,
				  c->service->spec.name);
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
	return !restore_name_is_requested(x, c->part.kind, c->part.name) &&
	       !has_newer_release(x, c);
}

/* Requests the stack's volumes and dumps that the chosen backup run lacks, each from its last
 * earlier backup. An old run without a serial number may have skipped them. */
static int plan_older_parts(struct restore_planner *x)
{
	int err = 0;

	for (uint32_t i = 0; i < x->covered.count && err == 0; i++) {
		const struct covered *c = LIST_AT(&x->covered, struct covered, i);
		const struct offsite_run_part part = { c->part.kind, .name = c->part.name };
		const struct offsite_snapshot *from =
			repository_newest(x->source, part.kind, part.name, x->run->run_at);

		if (from && is_left_over(x, c) && !skip_if_shared(x, &part, part.name))
			err = restore_planner_request_part(x, part.kind, part.name, part.name,
							   from);
	}
	return err;
}

static void ask_about_shared_data(struct restore_planner *x)
{
	for (uint32_t i = 0; i < x->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&x->requests, struct restore_request, i);
		const struct strings why = restore_sharers_explain(&x->sharing, request->part.kind,
								   request->part.target);

		for (uint32_t n = 0; n < why.count; n++)
			restore_planner_add_question(x, &x->shared, why.items[n]);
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

	/* --as needs another deployed stack, because only its services show which volumes receive
	 * the data. */
	if (*q->as && (!is_deployed || strcmp(q->as, q->stack) == 0))
		return errmsg_set(x->msg, ERR_INVALID,
				  "%.255s must be another deployed project or stack: deploy it "
				  "first, from the same files",
				  q->as);
	if (is_deployed || !q->brings_services)
		return 0;
	/* The services of a removed stack are recreated from the swarm's state in the same backup
	 * run. */
	if (x->run->has_services && runs_find_state(x->state, x->run))
		x->undeleted = x->run;
	else
		restore_planner_add_note(
			x, "that backup has no services: deploy the stack afterwards");
	return 0;
}

/* Databases are planned first: the choice between dump and volumes decides about their volumes. */
static int plan_run(struct restore_planner *x)
{
	const struct offsite_run_part *parts = x->run->parts.items;
	int err = 0;

	for (uint32_t i = 0; i < x->run->parts.count && err == 0; i++) {
		if (parts[i].kind != RESTIC_DUMP)
			continue;
		const char *target = restore_destination_find(x, x->run, &parts[i]);

		if (target && !skip_if_shared(x, &parts[i], target))
			err = restore_database_choose_way(x, x->run, &parts[i], target);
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
	/* A service may use another volume by now. Check that first, because its error has better
	 * advice. */
	const int err = *x->query->as ? 0 : swaps_check(x->arena, x->state, &restore, x->msg);

	if (err < 0)
		return err;
	return x->unloadable ? restore_planner_check_dump_target(x, x->unloadable) : 0;
}

int restore_stack_plan(struct restore_planner *x)
{
	int err = restore_stack_choose_run(x, &x->run);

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
				  restore_planner_up_to_then(x));
	ask_about_shared_data(x);
	return 0;
}
