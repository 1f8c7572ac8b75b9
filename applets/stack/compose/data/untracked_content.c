/* Implements untracked_content.h. */
#include "applets/stack/compose/data/untracked_content.h"
#include <string.h>
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/images/build_context.h"
#include "applets/swarm/volume/volume_tar.h"
#include "base/timefmt.h"

const char *untracked_content_find(const struct release_plan *r, const struct bind_root *root)
{
	const struct project *p = r->project;
	struct tar_entry e;

	if (root->adopted || p->edge->look(p->cli->arena, root->local, 1, &e, nullptr) < 0)
		return nullptr;
	if (e.kind != TAR_FOLDER && !e.size)
		return nullptr;
	return release_files_find_data(r, root, 0);
}

/* ---- the choice ---- */

/* Returns true if the bind would start without any data. */
static bool would_start_empty(const struct release_plan *r, const struct bind_root *root)
{
	const bool is_recorded = release_plan_locate(r, root->path) != nullptr;

	/* A dry run asks no node. */
	if (r->project->is_dry)
		return !is_recorded && (root->is_new || root->is_file);
	if (root->is_file || root->is_new)
		return root->is_absent;
	/* Otherwise the swarm knows the volume. It still starts empty if no deploy has used it and
	 * it has no files, which happens after an earlier send has failed. */
	const struct volume_answer *v = project_volume_find(r->project, root->volume);
	const struct holder_answer *home = volume_answer_home(v);

	return !is_recorded && !v->users.count && (root->is_absent || (home && home->is_empty));
}

/* Warns of untracked content that is not sent to the swarm: once for each checkout, and again after
 * each change, because the user may expect an edit to arrive. */
static void tell_of_unsent(const struct release_plan *r, const struct bind_root *root)
{
	const bool is_asked = r->options->untracked.given;
	const bool is_told = labels_get(&r->folders, root->key) &&
			     slice_is(slice_of(r->stored.checkout), r->next.checkout);
	const char *file = root->untracked;

	if (is_told && !(is_asked && r->options->untracked.value == UNTRACKED_SEND))
		file = release_files_find_data(r, root, r->stored.meta.updated_at / SECOND_NS + 1);
	if (!file)
		return;
	if (root->is_file)
		cli_printf(r->project->cli, CLI_ERR,
			   "warning: %s is data that the swarm already has, so it is not sent: to "
			   "deliver it with each 'up', add it to git or mount it :ro\n",
			   file);
	else
		cli_printf(r->project->cli, CLI_ERR,
			   "warning: %s is data, like every file in %s that git does not track, so "
			   "it is not sent: add it to git, or use 'swarmbox compose cp'\n",
			   file, root->path);
}

/* Asks the user whether to send the bound path's untracked content, and sets root->sends_untracked.
 * Returns 0, or ERR_DENIED without an answer. */
static int ask_about_root(const struct release_plan *r, struct bind_root *root, struct errmsg *msg)
{
	struct cli *cli = r->project->cli;
	struct arena *a = cli->arena;
	const char *fact =
		root->is_file ?
			arena_printf(a, "%.150s would start empty, because git does not track it",
				     root->path) :
			arena_printf(
				a,
				"%.100s would start without the files that git does not track, "
				"such as %.150s",
				root->path, root->untracked);

	if (r->project->is_dry) {
		cli_printf(cli, CLI_ERR,
			   "warning: %s; 'up' would ask whether to send that content\n", fact);
		return 0;
	}
	root->sends_untracked = cli->ask(cli, arena_printf(a, "%s. Send that content once?", fact),
					 CLI_TERMINAL_ONLY);
	if (root->sends_untracked || cli->ask(cli, "Start without it?", CLI_TERMINAL_ONLY))
		return 0;
	return errmsg_set(msg, ERR_DENIED,
			  "%s: %s: add --untracked=send to send that content once, or "
			  "--untracked=skip to start without it",
			  root->bind->place, fact);
}

static int choose_for_root(const struct release_plan *r, struct bind_root *root, struct errmsg *msg)
{
	const struct volume_answer *v = project_volume_find(r->project, root->volume);
	const struct option_number *option = &r->options->untracked;

	if (v && (v->stored.import || v->stored.arrival) && !release_plan_locate(r, root->path) &&
	    !root->is_file)
		return errmsg_set(msg, ERR_UNAVAILABLE,
				  "%s is still unpacking the content of %s: try again afterwards",
				  v->host, root->path);
	if (!would_start_empty(r, root)) {
		tell_of_unsent(r, root);
		return 0;
	}
	if (!option->given)
		return ask_about_root(r, root, msg);
	root->sends_untracked = option->value == UNTRACKED_SEND;
	return 0;
}

int untracked_content_choose(struct release_plan *r, struct errmsg *msg)
{
	RELEASE_EACH_ROOT(r, root)
	{
		if (root->untracked && choose_for_root(r, root, msg) < 0)
			return ERR_DENIED;
	}
	return 0;
}

/* ---- sending ---- */

/* A file keeps its owner, because a local container may have given it to a user of its image. Only
 * the checkout's owner is replaced, by the service's user, because that id means nothing on a
 * node. */
void untracked_content_set_owner(const struct release_plan *r, const struct bind_root *root,
				 struct tar_entry *e)
{
	const struct project *p = r->project;
	const struct service_user user = release_files_find_user(root);
	struct tar_entry checkout;

	if (p->edge->look(p->cli->arena, p->folder, 1, &checkout, nullptr) < 0 ||
	    e->uid != checkout.uid)
		return;
	switch (user.kind) {
	case SERVICE_USER_ROOT:
		break;
	case SERVICE_USER_NUMBER:
		e->uid = (uint32_t)user.uid;
		e->gid = (uint32_t)user.gid;
		break;
	/* the id of a named user is unknown here, so everyone gets the owner's rights */
	case SERVICE_USER_NAME:
		e->mode |= (e->mode & 0700) >> 3 | (e->mode & 0700) >> 6;
		break;
	}
}

struct sent_folder {
	const struct release_plan *release;
	const struct bind_root *root;
};

/* Omits the release's own files, and paths that the swarm stores as separate binds. */
static bool choose_sent_entry(void *context, const char *below, struct tar_entry *e)
{
	const struct sent_folder *x = context;
	const struct release_plan *r = x->release;
	const char *path = arena_printf(r->project->cli->arena, "%s/%s", x->root->path, below);

	if (strcmp(strrchr(path, '/'), "/.git") == 0)
		return false;
	if (e->kind != TAR_FOLDER && labels_get(&x->root->files, path))
		return false;
	if (*below &&
	    labels_get(&r->folders,
		       project_path_key(r->project, project_path_local(r->project, path))))
		return false;
	untracked_content_set_owner(r, x->root, e);
	return true;
}

int untracked_content_send_folder(struct release_plan *r, const struct bind_root *root,
				  struct errmsg *msg)
{
	struct project *p = r->project;
	struct sent_folder folder = { r, root };

	/* Read the volumes again: a build may have taken minutes since they were checked. */
	if (project_read_volumes(p, &p->stack.volumes, msg) < 0)
		return ERR_IO;
	const struct volume_answer *v = project_volume_find(p, root->volume);

	if (v && (root->is_new || v->users.count))
		return errmsg_set(msg, ERR_STALE,
				  "another command has created %s meanwhile: run this one again",
				  root->path);
	struct packer *archive = build_context_open(p, p->edge->resolve(p->cli->arena, root->local),
						    choose_sent_entry, &folder);
	struct volume_tar_exchange exchange = { .read = build_context_read,
						.context = archive,
						.is_quiet = p->is_quiet,
						.node_id = root->node_id };
	const int err = volume_tar_send(p->cli, &exchange, root->volume, msg);

	build_context_close(archive);
	return err < 0 ? errmsg_prefix(msg, err, "cannot send %s", root->path) : 0;
}
