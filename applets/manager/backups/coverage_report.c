/* What users are told of a part. Implements the reasons, places, titles and standings of
 * coverage.h. */
#include "applets/manager/backups/coverage.h"
#include "applets/lib/model/persistent.h"

#define ACCEPT "; accept that with the label " BACKUP_EXCLUDE_LABEL

const char *const coverage_reasons[] = {
	[OMITS_DUMPED] = "a dump takes its place",
	[OMITS_EXCLUDED] = "a label excludes it",
	[OMITS_HOSTS_PATH] = "it belongs to the host",
	[OMITS_UNUSED] = "no service writes to it",
	[OMITS_UNCLAIMED] = "its service's labels are unknown: run that service once",
	[OMITS_UNFOLLOWED] = ("each node has its own" ACCEPT),
	[OMITS_FOLDER] = ("a bind that tasks do not follow needs the label " BACKUP_INCLUDE_LABEL),
	[OMITS_NAMELESS] = ("it ends with its task, without the label " KEEP_LABEL),
	[OMITS_OF_TASK] = "each task has its own",
	[OMITS_REMOTE] = ("its data is on other storage" ACCEPT),
	[OMITS_SHARDS] = "each replica has its own volumes, which are saved instead",
	[OMITS_OF_IMAGE] = "the image's VOLUME ends with its task: mount a volume at that path",
	[OMITS_HIDDEN] = ("the image's VOLUME lies outside the mount above it, and ends with its "
			  "task: copy its data out, and mount a volume at exactly that path"),
	[OMITS_UNTIL_DEPLOY] = "its next 'up' or deploy adds it, unless a label excludes it",
	[OMITS_DESTINATION] = ("the backups lie in it, so bind only the folders beside them, "
			       "or name it in the label " BACKUP_EXCLUDE_LABEL),
	[OMITS_OTHER_HOST] = "only that path of another host is saved: give each host its own path",
};

struct covered coverage_place(struct arena *a, const struct state *s, const struct covered *c)
{
	const struct offsite_plan *plan = repository_plan(s);
	const char *destination = plan ? plan->settings.destination : NULL;
	struct covered placed = *c;

	if (c->part.kind != RESTIC_VOLUME || *c->part.name != '/')
		return placed;
	placed.is_outside |=
		data_writers_lies_outside(a, s, repository_stack(c->repository), c->part.name);
	if (placed.is_outside && !c->omission && destination &&
	    host_path_is_within(destination, c->part.name))
		placed.omission = c->service ? OMITS_DESTINATION : OMITS_UNUSED;
	return placed;
}

const char *coverage_title(struct arena *a, const struct restic_part *part, const struct covered *c)
{
	if (part->kind == RESTIC_STATE)
		return "the swarm's state";
	if (c && c->earlier)
		return arena_printf(a, "earlier image %.*s", VOLUME_NAME_MAX, c->earlier);
	if (part->kind == RESTIC_OWN_IMAGE)
		return arena_printf(a, "image %.*s", VOLUME_NAME_MAX,
				    c ? c->service->spec.task_template.container_spec->image :
				    part->alias ? part->alias :
						  part->name);
	return arena_printf(a, "%s %s",
			    *part->name == '/' ? "folder" : restic_kind_names[part->kind],
			    part->name);
}

struct backup_standing coverage_standing(const struct state *s, const struct covered *c)
{
	const struct repository *r = c->omission ? NULL : repository_find(s, c->repository);
	const struct offsite_part *p = repository_part(r, c->part.kind, c->part.name);
	const struct offsite_snapshot *last =
		repository_newest(r, c->part.kind, c->part.name, INT64_MAX);
	struct backup_standing is = { .doubt = r ? r->err : NULL };

	if (p) {
		is.err = p->err;
		is.obstacle = p->doubt;
		is.is_needless = p->is_needless;
		is.is_empty = p->is_empty;
		is.had_files = p->had_files;
		is.excused = p->excused;
	}
	is.is_dumped = c->omission == OMITS_DUMPED ||
		       (c->part.kind == RESTIC_VOLUME && repository_dump_for(r, c->part.name));
	if (is.err && repository_plan(s)->outage)
		is.err = repository_plan(s)->outage;
	if (last) {
		is.saved_at =
			c->part.kind == RESTIC_OWN_IMAGE && p && !p->err ? p->run_at : last->run_at;
		is.bytes = last->bytes;
	}
	return is;
}
