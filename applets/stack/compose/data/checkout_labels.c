/* Implements checkout_labels.h. */
#include "applets/stack/compose/data/checkout_labels.h"
#include "applets/stack/compose/data/release_files.h"

void checkout_labels_note(const struct release_plan *r, const struct bind_root *x,
			  struct declared_service *m, const char *source)
{
	struct arena *a = r->project->cli->arena;
	const char *path = project_path_of_key(project_path_key(r->project, source));
	const struct labels files = release_files_within(a, &x->files, path);

	if (!files.count)
		return;
	m->checkout_files =
		arena_printf(a, "%s%s%s=%s", m->checkout_files ? m->checkout_files : "",
			     m->checkout_files ? "," : "", path, release_version(a, path, &files));
	if (x->is_replaced && !x->is_confirmed && x->member == m && release_plan_locate(r, path))
		cli_printf(
			r->project->cli, CLI_ERR,
			"warning: %s was restored, so it may have older files than this release, "
			"and 'up' writes into no checkout: see 'git status' there\n",
			release_plan_locate(r, path));
}

void checkout_labels_apply(const struct release_plan *r, int is_release)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;

	RELEASE_EACH_ROOT(r, x)
	{
		const struct bind_root noted = { .files = x->noted };

		is_release |= x->is_used && release_files_find_change(r, &noted, x->path);
	}
	for (struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		const char *files = m->checkout_files;

		if (m->stored && (!is_release || r->is_one_off))
			files = labels_get(&m->stored->spec.labels, PROJECTS_FILES_LABEL);
		if (m->is_chosen && files)
			m->spec->labels =
				labels_with(a, &m->spec->labels, PROJECTS_FILES_LABEL, files);
	}
}
