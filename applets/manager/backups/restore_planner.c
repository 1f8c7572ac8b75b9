/* Implements a part of restore_planner.h:
 * a plan's notes, questions and requests. */
#include "applets/manager/backups/restore_planner.h"
#include <string.h>
#include "applets/manager/backups/dumps.h"

const char *restore_planner_time_as_text(struct arena *a, int64_t at_ns)
{
	char time[TIME_TEXT_MAX];

	time_format(at_ns, time);
	return arena_printf(a, "%.19sZ", time);
}

const char *restore_planner_title_of(const struct restore_planner *x, int kind, const char *name)
{
	return coverage_title(x->arena, &(struct restic_part){ kind, .name = name }, NULL);
}

void restore_planner_add_note(struct restore_planner *x, const char *text)
{
	x->notes = strings_with(x->arena, &x->notes, text);
}

void restore_planner_add_question(struct restore_planner *x, struct strings *list, const char *text)
{
	if (strings_have(list, text))
		return;
	restore_planner_add_note(x, text);
	*list = strings_with(x->arena, list, text);
}

void restore_planner_leave_part(struct restore_planner *x, const struct offsite_run_part *part,
				const char *why)
{
	restore_planner_add_note(
		x, arena_printf(x->arena, "%s %s",
				restore_planner_title_of(x, part->kind, part->name), why));
	x->named = strings_with(x->arena, &x->named, part->name);
}

const char *restore_planner_up_to_then(const struct restore_planner *x)
{
	if (x->query->is_exact)
		return " of that run";
	return x->query->at_ns < INT64_MAX ? " up to then" : "";
}

void restore_planner_note_start(struct restore_planner *x, const struct service *s)
{
	if (s && s->wish && s->wish->kind == DESIRED_STOP)
		restore_planner_add_note(x, arena_printf(x->arena,
							 "%s is started for the restore, and keeps "
							 "running afterwards",
							 s->spec.name));
}

int restore_planner_check_dump_target(struct restore_planner *x, const char *name)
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
		restore_planner_add_note(
			x,
			arena_printf(x->arena,
				     "%s is emptied for the dump; its current content is kept "
				     "beside it",
				     restore_planner_title_of(x, RESTIC_VOLUME, emptied.items[i])));
	restore_planner_note_start(x, s);
	if (!emptied.count)
		restore_planner_add_question(
			x, &x->risks,
			arena_printf(x->arena,
				     "%s has no volume that may be emptied, so the dump is loaded "
				     "into its current data, which cannot be undone",
				     name));
	return 0;
}

static int check_volume_target(struct restore_planner *x, const char *name)
{
	const struct covered *c = coverage_find(&x->covered, RESTIC_VOLUME, name);

	if (!c || !c->service)
		return 0;
	/* A restore stops only the tasks that are pinned to the volume; any other task would keep
	 * writing. */
	if (c->omission == OMITS_UNFOLLOWED || c->omission == OMITS_REMOTE)
		return errmsg_set(
			x->msg, ERR_INVALID,
			"%s would not stop for %s: remove that service first, or use --as",
			c->service->spec.name, restore_planner_title_of(x, RESTIC_VOLUME, name));
	return 0;
}

int restore_planner_request_part(struct restore_planner *x, int kind, const char *name,
				 const char *target, const struct offsite_snapshot *from)
{
	const struct restore_request request = { { kind, name, .target = target },
						 from->id,
						 .node_id = from->node_id };

	restore_planner_add_note(x,
				 arena_printf(x->arena, "%s is restored as of %s%s%s",
					      restore_planner_title_of(x, kind, name),
					      restore_planner_time_as_text(x->arena, from->run_at),
					      strcmp(name, target) != 0 ? " into " : "",
					      strcmp(name, target) != 0 ? target : ""));
	*(struct restore_request *)repository_append(x->arena, &x->requests, sizeof(request)) =
		request;
	return kind == RESTIC_DUMP ? restore_planner_check_dump_target(x, target) :
				     check_volume_target(x, target);
}
