/* Implements bind_checks.h. */
#include "applets/stack/compose/data/bind_checks.h"
#include "applets/stack/compose/data/missing_sources.h"
#include "applets/lib/model/sqlite_file.h"

int bind_checks_source(struct bind_walk *w, const struct declared_service *d,
		       const struct stack_bind *b)
{
	const struct mount *bind = project_bind_mount(d, b);
	const char *source = bind->source;
	/* The engine creates such a folder itself, for example after each boot. */
	const int is_engines = b->may_create && !b->is_users && !bind->bind_options &&
			       bind_walk_is_hosts_path(source);

	if (host_path_is_socket(source))
		return missing_sources_check_socket(w->release, d, b, w->home, w->msg);
	if (is_engines || bind_walk_look(w, source) != PATH_MISSING)
		return 0;
	if (!b->may_create)
		return missing_sources_refuse(b, source, w->msg);
	*w->missing = strings_with(w->project->cli->arena, w->missing, source);
	return 0;
}

/* Returns true if the node to which the service was constrained has left the swarm, and the source
 * is not available on this host either. */
static bool has_lost_node(struct bind_walk *w, const struct declared_service *d, const char *source)
{
	if (w->constrained_to || !d->stored)
		return false;
	if (!persistent_find_constraint(&d->stored->spec, d->spec))
		return false;
	return !w->host->is_here || bind_walk_look(w, source) == PATH_MISSING;
}

int bind_checks_new(struct bind_walk *w, const struct declared_service *d,
		    const struct stack_bind *b)
{
	const struct mount *bind = project_bind_mount(d, b);

	/* A path in the project, or with a leading . or ~, means the user's files. Tasks can mount
	 * those only if the command runs on the manager's host. */
	if (b->is_users && !w->host->is_here)
		return errmsg_set(w->msg, ERR_UNSUPPORTED,
				  "%s: %s is on this computer, and cannot be copied to the nodes: "
				  "%s; %suse a named volume, or copy the project to %s and run "
				  "this command there",
				  b->place, bind->source, b->why_kept,
				  bind->read_only ? "" : "add :ro to send its files, ",
				  w->host->name);
	if (b->is_users && !bind_walk_is_here(w, w->constrained_to))
		return errmsg_set(
			w->msg, ERR_EXISTS,
			"%s: the service has its folders on node %s: run this command "
			"there, or copy them here and run 'swarmbox compose down %s' first",
			b->place, w->constrained_to, d->details->key);
	if (has_lost_node(w, d, bind->source))
		return errmsg_set(w->msg, ERR_NOT_FOUND,
				  "%s: the node that had %s has left: run this command on a host "
				  "that has it, or run 'swarmbox compose down %s' to start afresh",
				  b->place, bind->source, d->details->key);
	const int err = bind_walk_is_here(w, w->constrained_to) ? bind_checks_source(w, d, b) : 0;

	if (b->is_users && bind->read_only && !*w->unseen.text &&
	    !missing_sources_find_stored(d, bind))
		cli_printf(w->project->cli, CLI_ERR,
			   "%s runs on %s, because %s is not copied to other nodes: "
			   "%s\n",
			   d->details->key, w->host->name, bind->source, b->why_kept);
	return err;
}

int bind_checks_each_node(struct bind_walk *w, const struct declared_service *d,
			  const struct stack_bind *b)
{
	const int result = missing_sources_check_own(w->release, d, b, w->home, w->msg);

	if (result > 0)
		*w->missing = strings_with(w->project->cli->arena, w->missing,
					   project_bind_mount(d, b)->source);
	return result < 0 ? result : 0;
}

void bind_checks_warn_of_wal(struct bind_walk *w, const struct declared_service *d,
			     const struct stack_bind *b)
{
	const struct mount *bind = project_bind_mount(d, b);
	struct cli *cli = w->project->cli;
	struct errmsg ignored = { "" };
	struct tar_entry e;
	struct buf head;

	if (bind->read_only || w->project->edge->look(cli->arena, bind->source, 1, &e, nullptr) < 0)
		return;
	if (e.kind != TAR_FILE)
		return;
	buf_init(&head, CLI_FILE_MAX);
	/* A longer file gives ERR_LIMIT, after its beginning has been read. */
	(void)cli->read_file(cli, bind->source, SQLITE_FILE_HEAD_BYTES, &head, &ignored);
	if (sqlite_file_has_wal(buf_slice(&head)))
		cli_printf(cli, CLI_ERR,
			   "warning: %s: %s " SQLITE_FILE_HAS_WAL ". Its backups and copies fail\n",
			   b->place, bind->source);
	buf_done(&head);
}
