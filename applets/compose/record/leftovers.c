/* Implements leftovers.h. docker/dropped.h decides; this file tells it what the project has had. */
#include "applets/compose/record/leftovers.h"
#include <string.h>
#include "docker/dropped.h"

/* After `down`, only the keys of anonymous volumes tell of the former services. Adds a service for
 * each such volume. */
static void add_removed_services(const struct project *p, struct list *before)
{
	struct arena *a = p->cli->arena;
	const char *prefix = arena_printf(a, "%s_", p->name);

	for (const struct json *v = json_first(p->volumes); v; v = json_next(v)) {
		struct slice target = json_string(json_get(v, "Key"));
		struct service_spec s = { .name = arena_str(a, slice_cut(&target, ':')) };
		const struct member *m = project_find(p, s.name);
		const char *name = json_text(a, v, "Name");

		if (kept_path(name) || json_count(json_get(v, "Users")) ||
		    (m && (m->stored || !m->is_chosen)) ||
		    !slice_has_prefix(slice_of(s.name), prefix) ||
		    strings_have(&p->stack.inactive, s.name + strlen(prefix)))
			continue;
		s.task_template.container_spec = arena_new(a, sizeof(struct container_spec));
		kept_add_mount(a, s.task_template.container_spec,
			       &(struct mount){ .source = kept_for_slots(a, name, 1),
						.target = arena_str(a, target) });
		dropped_add(a, before, &s);
	}
}

/* heirs: those for which a warning has advised an import. */
static void warn_of_former(const struct record *r, const struct dropped_change *change,
			   const struct service_spec *former, int needs_heir, struct strings *heirs)
{
	const struct project *p = r->project;
	const struct list all = dropped_find(p->cli->arena, change, former);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct dropped *d = LIST_AT(&all, struct dropped, i);
		const struct json *v = neighbours_find_volume(p, d->name);
		/* An import into an older volume would replace its data. */
		const int has_new_heir = d->heir && !neighbours_find_volume(p, d->heir) &&
					 !strings_have(heirs, d->heir);

		if (!v || json_get(v, "File") || strings_have(&r->moved, d->name) ||
		    (needs_heir && !has_new_heir))
			continue;
		if (has_new_heir)
			*heirs = strings_with(p->cli->arena, heirs, d->heir);
		cli_printf(p->cli, CLI_ERR, "warning: %s. %s\n", d->fact,
			   dropped_advise(p->cli->arena, d->name, has_new_heir ? d->heir : NULL));
	}
}

/* An orphan that stays, and a service that was removed earlier, lose nothing by this command. They
 * count only if another service begins empty in their place. */
void leftovers_warn(const struct record *r, int prunes)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct dropped_change change = { 0 };
	struct strings heirs = { 0 };

	if (r->options->folders.value != FOLDERS_KEEP)
		return; /* that option has its own messages */
	for (const struct member *m = p->members; m < p->members + p->count; m++) {
		if (m->is_chosen)
			dropped_add(a, &change.after, m->spec);
	}
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		const struct member *m = project_find(p, s->spec.name);

		dropped_add(a, &change.before, &s->spec);
		if (m ? !m->is_chosen : strings_have(&p->stack.inactive, project_key_of(p, s)))
			dropped_add(a, &change.after, &s->spec);
	}
	for (uint32_t i = 0; i < change.before.count; i++) {
		const struct service_spec *s = LIST_AT(&change.before, struct service_spec, i);

		warn_of_former(r, &change, s, !prunes && !project_find(p, s->name), &heirs);
	}
	const uint32_t stored = change.before.count;

	add_removed_services(p, &change.before);
	for (uint32_t i = stored; i < change.before.count; i++) {
		struct strings taken = heirs; /* of several removed ones, the user must choose */

		warn_of_former(r, &change, LIST_AT(&change.before, struct service_spec, i), 1,
			       &taken);
	}
}
