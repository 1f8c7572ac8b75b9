/* Implements left_data.h. engine/dropped_data.h decides; this file tells it what the project has
 * had. */
#include "applets/stack/compose/data/left_data.h"
#include <string.h>
#include "applets/lib/engine/dropped_data.h"

/* Adds a stand-in service to *before for each unused anonymous volume of the project. After `down`,
 * the keys of these volumes are the only trace of the former services. */
static void add_removed_services(const struct project *p, struct list *before)
{
	struct arena *a = p->cli->arena;
	const char *prefix = arena_printf(a, "%s_", p->name);

	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		struct slice target = slice_of(v->stored.key);
		struct service_spec s = { .name = arena_str(a, slice_cut(&target, ':')) };
		const struct declared_service *d = project_find(p, s.name);
		const char *name = v->stored.name;

		if (persistent_path(name) || v->users.count ||
		    (d && (d->stored || !d->is_chosen)) ||
		    !slice_has_prefix(slice_of(s.name), prefix) ||
		    strings_have(&p->stack.inactive, s.name + strlen(prefix)))
			continue;
		s.task_template.container_spec = arena_new(a, sizeof(struct container_spec));
		persistent_add_mount(a, s.task_template.container_spec,
				     &(struct mount){ .source = persistent_for_slots(a, name, 1),
						      .target = arena_str(a, target) });
		dropped_data_add(a, before, &s);
	}
}

/* Warns that a service no longer mounts some data, and prints the command that copies the data to
 * the new mount. It advises caution if the image changes: another program, or a database's next
 * version, may be unable to read the files. */
static void warn_with_remedy(const struct project *p, const struct service_spec *former,
			     const struct dropped *d)
{
	struct arena *a = p->cli->arena;
	const char *image = labels_get(&former->labels, STACK_IMAGE_LABEL);
	const char *lead = "To carry it over afterwards";

	if (!d->heir) {
		cli_printf(p->cli, CLI_ERR, "warning: %s. %s\n", d->fact,
			   dropped_data_advise(a, d->title));
		return;
	}
	if (image && !slice_is(slice_of(labels_get(&d->user->labels, STACK_IMAGE_LABEL)), image))
		lead = "Only if the new image can read it, carry it over afterwards";
	cli_printf(p->cli, CLI_ERR,
		   "warning: %s. %s%s: swarmbox volume export %s | swarmbox volume import %s\n",
		   d->fact, lead,
		   project_volume_named(p, d->heir) ? ", in place of what is there" : "",
		   volume_argument(a, d->title), volume_argument(a, d->heir_title));
}

/* What `up` does to a service that was deployed before. If the compose files lack the service and
 * this command does not remove it, it loses no data now. It then causes a warning only if another
 * service starts in its place; if it is already gone, only at that other service's first start. */
enum former_state { FORMER_CHANGES, FORMER_STAYS, FORMER_IS_GONE };

/* Warns of each volume or folder that the earlier service `former` has used, and that will be
 * unused after `up`. Returns the number of warnings. */
static int warn_of_former(const struct release_plan *r, const struct dropped_change *change,
			  const struct service_spec *former, enum former_state state)
{
	const struct project *p = r->project;
	const struct list all = dropped_data_find(p->cli->arena, change, former);
	int count = 0;

	if (project_find(p, former->name))
		state = FORMER_CHANGES;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct dropped *d = LIST_AT(&all, struct dropped, i);
		const struct volume_answer *v = project_volume_named(p, d->name);

		if (!v || v->is_file || strings_have(&r->moved, d->name) ||
		    (state != FORMER_CHANGES && !d->heir) ||
		    (state == FORMER_IS_GONE && project_volume_named(p, d->heir)))
			continue;
		warn_with_remedy(p, former, d);
		count++;
	}
	return count;
}

void left_data_warn(const struct release_plan *r, int prunes)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct dropped_change change = { 0 };
	int count = 0;

	if (r->options->folders.value != FOLDERS_KEEP)
		return; /* --folders prints its own messages */
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen)
			dropped_data_add(a, &change.after, d->spec);
	}
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		const struct declared_service *d = project_find(p, s->spec.name);

		dropped_data_add(a, &change.before, &s->spec);
		if (d ? !d->is_chosen : strings_have(&p->stack.inactive, project_key_of(p, s)))
			dropped_data_add(a, &change.after, &s->spec);
	}
	const uint32_t stored = change.before.count;

	for (uint32_t i = 0; i < stored; i++)
		count += warn_of_former(r, &change, LIST_AT(&change.before, struct service_spec, i),
					prunes ? FORMER_CHANGES : FORMER_STAYS);
	if (count)
		/* After a warning about a deployed service, do not also warn about services that
		 * were removed earlier. `health` reports their data, and importing it would replace
		 * newer data. */
		return;
	add_removed_services(p, &change.before);
	for (uint32_t i = stored; i < change.before.count; i++)
		warn_of_former(r, &change, LIST_AT(&change.before, struct service_spec, i),
			       FORMER_IS_GONE);
}

/* ---- files and hosts ---- */

/* Returns true if `had` is a writable single file that container c no longer mounts, neither as a
 * new version nor inside a folder. */
static bool is_dropped_file(const struct container_spec *c, const struct mount *had)
{
	if (had->read_only || !projects_version_of(had->source).len)
		return false;
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (!projects_is_own(m->source))
			continue;
		if (projects_version_of(m->source).len ?
			    strcmp(strrchr(m->source, '/'), strrchr(had->source, '/')) == 0 :
			    host_path_is_within(had->target, m->target))
			return false;
	}
	return true;
}

static void warn_of_dropped_files(const struct release_plan *r, const struct declared_service *d)
{
	const struct project *p = r->project;
	const struct list *mounts = &d->stored->spec.task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *had = LIST_AT(mounts, struct mount, i);

		if (is_dropped_file(d->container, had))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s no longer has its writable file %s: if a task "
				   "has changed that, it remains in %s\n",
				   d->spec->name, had->target, had->source);
	}
}

/* Prints nothing with the option --folders, which has its own messages. */
void left_data_warn_of_mounts(const struct release_plan *r)
{
	const struct project *p = r->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen && d->stored && r->options->folders.value == FOLDERS_KEEP)
			warn_of_dropped_files(r, d);
	}
}
