/* Implements checkout_labels.h. */
#include "applets/stack/compose/data/checkout_labels.h"
#include "applets/stack/compose/data/release_files.h"

void checkout_labels_note(const struct release_plan *r, const struct bind_root *root,
			  struct declared_service *d, const char *source)
{
	struct arena *a = r->project->cli->arena;
	const char *path = project_path_of_key(project_path_key(r->project, source));
	const struct labels files = release_files_within(a, &root->files, path);

	if (!files.count)
		return;
	d->checkout_files =
		arena_printf(a, "%s%s%s=%s", d->checkout_files ? d->checkout_files : "",
			     d->checkout_files ? "," : "", path, release_version(a, path, &files));
	if (root->is_replaced && !root->is_confirmed && root->service == d &&
	    release_plan_locate(r, path))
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

	RELEASE_EACH_ROOT(r, root)
	{
		const struct bind_root noted = { .files = root->noted };

		is_release |= root->is_used && release_files_find_change(r, &noted, root->path);
	}
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const char *files = d->checkout_files;

		if (d->stored && (!is_release || r->is_one_off))
			files = labels_get(&d->stored->spec.labels, PROJECTS_FILES_LABEL);
		if (d->is_chosen && files)
			d->spec->labels =
				labels_with(a, &d->spec->labels, PROJECTS_FILES_LABEL, files);
	}
}
