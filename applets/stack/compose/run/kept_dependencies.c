/* Tells the user which dependencies of `run` differ from their files. Implements a part of
 * one_off.h.
 *
 * `run` does not prepare the dependencies that the swarm has, so that nothing in their files can
 * reach the swarm. A silent preview of `up`, as for `config --hash`, tells whether they differ. */
#include "applets/stack/compose/data/stale_files.h"
#include "applets/stack/compose/run/one_off.h"
#include "applets/stack/compose/up/up.h"

/* Gives the services with these keys the labels that `up` would give them. */
static int preview_services(struct cli *cli, const struct strings *keys, struct up *preview)
{
	struct compose_globals *globals = &((struct compose_edge *)cli->edge)->globals;
	void (*write)(struct cli *, int, struct slice) = cli->write;
	const int was_dry = globals->is_dry;

	cli->write = project_write_nothing;
	globals->is_dry = OPTION_YES;
	int err = project_load(cli, PROJECT_WHOLE, keys, &preview->project, &preview->msg);

	if (err == 0)
		err = up_preview(preview, keys);
	globals->is_dry = was_dry;
	cli->write = write;
	return err;
}

static bool has_other_hash(const struct declared_service *d)
{
	return d && d->stored &&
	       !slice_equal(slice_of(labels_get(&d->spec->labels, PROJECT_HASH_LABEL)),
			    slice_of(labels_get(&d->stored->spec.labels, PROJECT_HASH_LABEL)));
}

void one_off_tell_of_dependencies(const struct project *p)
{
	struct up preview = { .o = { .no_deps = OPTION_YES, .agrees = OPTION_YES } };
	struct strings keys = {};
	struct list unchanged = {};

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->skips_deploy && d->stored)
			keys = strings_with(p->cli->arena, &keys, d->details->key);
	}
	if (!keys.count)
		return;
	if (preview_services(p->cli, &keys, &preview) < 0) {
		cli_printf(p->cli, CLI_ERR,
			   "warning: 'run' uses its dependencies as they are deployed, and cannot "
			   "compare them with the files: %s\n",
			   preview.msg.text);
		return;
	}
	for (uint32_t i = 0; i < keys.count; i++) {
		const char *key = keys.items[i];

		if (has_other_hash(project_find_key(&preview.project, slice_of(key))))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s differs from the files, and 'run' uses it as it is "
				   "deployed: 'up' deploys the change\n",
				   key);
		else
			project_add_service(p, &unchanged,
					    project_find_key(p, slice_of(key))->stored);
	}
	/* check secrets and configs separately, since the config hash omits their content */
	stale_files_warn(p, &unchanged);
}
