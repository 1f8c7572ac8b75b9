/* Implements fetched_backup.h. Compose creates a missing bind source as a folder. Here that folder
 * would take the place of a configuration file that the backup did not include. */
#include "applets/stack/compose/up/fetched_backup.h"
#include "applets/stack/compose/data/release_plan.h"
#include "base/path.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/offsite.h"

static bool is_written_by_any(const struct project *p, const char *source)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->details->binds.count; i++) {
			const struct mount *bind = project_bind_at(d, i);

			if (!bind->read_only && host_path_is_within(source, bind->source))
				return true;
		}
	}
	return false;
}

/* Returns true if the bind source had files from a release. `files` has the lines of
 * OFFSITE_FETCHED_FILE. */
static bool had_release_files(const struct project *p, struct slice files, const char *source)
{
	while (files.len) {
		const struct slice line = slice_cut(&files, '\n');

		if (slice_has_prefix(line, "./") &&
		    host_path_is_within(path_clean(p->cli->arena, p->folder, line), source))
			return true;
	}
	return !is_written_by_any(p, source);
}

int fetched_backup_check(const struct project *p, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *path = path_clean(a, p->folder, SLICE(OFFSITE_FETCHED_FILE));
	struct tar_entry found;
	struct buf files;
	int lacks_any = 0;

	if (p->edge->look(a, path, 1, &found, NULL) < 0 || found.kind != TAR_FILE)
		return 0;
	buf_init(&files, CLI_FILE_MAX);
	const int err = p->cli->read_file(p->cli, path, CLI_FILE_MAX, &files, msg);

	for (const struct declared_service *d = p->declared; d < p->declared + p->count && err == 0;
	     d++) {
		for (uint32_t i = 0; i < d->details->binds.count && d->is_chosen; i++) {
			const char *source = project_bind_at(d, i)->source;

			if (!LIST_AT(&d->details->binds, struct stack_bind, i)->is_users ||
			    !project_is_missing(p, source) ||
			    !had_release_files(p, buf_slice(&files), source))
				continue;
			cli_printf(p->cli, CLI_ERR, "%s needs %s\n", d->details->key, source);
			lacks_any = 1;
		}
	}
	buf_done(&files);
	if (!lacks_any)
		return err;
	return errmsg_set(msg, ERR_NOT_FOUND,
			  "'offsite get' has not fetched these files, so nothing was changed: take "
			  "them from your repository or with 'swarmbox compose cp', or delete %s "
			  "to go on without them",
			  path);
}
