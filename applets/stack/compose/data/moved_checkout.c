/* Implements moved_checkout.h.
 *
 * Easy to get wrong: a rollback or an older client may give a key another folder, and leave its
 * identity in the record. So the stored identity includes the path at which it was read. */
#include "applets/stack/compose/data/moved_checkout.h"
#include <string.h>
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "base/path.h"

enum {
	REPORT_WAIT_MS = 90000, /* a node may have to measure large volumes first */
	REPORT_PAUSE_MS = 250,
	/* how often to poll if the old path exists again; the managers store a node's report a
	 * moment after they have its sizes */
	EMPTY_LOOKS = 8,
};

/* Returns the identity of the folder at `path`, in the form that the record stores for volume
 * `name`; or nullptr if the file system gives it no identity. */
static const char *read_identity(const struct project *p, const char *path, const char *name)
{
	struct arena *a = p->cli->arena;
	const char *folder = p->edge->resolve(a, path);
	struct compose_inode inode;
	struct tar_entry e;

	if (p->edge->look(a, folder, 1, &e, nullptr) < 0)
		return nullptr;
	if (e.kind != TAR_FOLDER)
		folder = path_clean(a, folder, SLICE(".."));
	if (p->edge->identify(folder, &inode, nullptr) < 0 || !inode.born_ns)
		return nullptr;
	return arena_printf(a, "%jx:%ju:%jd %s", inode.subvolume, inode.number, inode.born_ns,
			    name);
}

void moved_checkout_note(struct release_plan *r)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const struct labels *all = &r->next.folders;

	for (uint32_t i = 0; i < all->count && r->host->is_here; i++) {
		const char *key = all->items[i].key, *name = all->items[i].value;
		const struct volume_answer *v = project_volume_find(p, name);

		if (!project_path_of_key(key) || persistent_is_tie(name) || projects_is_own(name))
			continue;
		if (v && strcmp(v->node_id, r->host->node_id) != 0)
			continue;
		const char *local = project_path_local(p, project_path_of_key(key));

		/* Record nothing if this checkout's path is not the recorded folder, unless
		 * --folders was given: the recorded path may by now lead to a new folder in place
		 * of the moved one. */
		if (strcmp(p->edge->resolve(a, local), p->edge->resolve(a, name)) != 0 &&
		    !r->options->folders.given)
			continue;
		const char *identity = read_identity(p, name, name);

		if (identity)
			r->next.identities = labels_with(a, &r->next.identities, key, identity);
	}
}

bool moved_checkout_is_here(const struct release_plan *r, const char *key, const char *local)
{
	const char *name = labels_get(&r->folders, key);
	const char *known = labels_get(&r->stored.identities, key);

	if (!name || !known)
		return false;
	return slice_is(slice_of(read_identity(r->project, local, name)), known) &&
	       !slice_is(slice_of(read_identity(r->project, name, name)), known);
}

struct old_folder {
	const struct release_plan *release;
	const char *name, *api_path;
	int looks; /* number of polls that have found an empty folder, and no report */
};

static int look_at_old_folder(void *context, struct arena *a, struct errmsg *msg)
{
	struct old_folder *x = context;
	const struct project *p = x->release->project;
	struct volume_answer v;
	int err = volume_query_measure(p->cli, x->api_path, VOLUME_QUERY_MEASURE_MS, nullptr);

	if (err == 0)
		err = volume_query_get(p->cli, a, x->api_path, &v, msg);
	if (err < 0)
		return err;
	const struct holder_answer *h = volume_answer_holder(&v, x->release->host->node_id);

	if (!h || slice_of(h->err).len || !h->is_seen || h->node_state != HOLDER_NODE_READY)
		return 1;
	/* Stop waiting after a few polls if the path exists again: the node may not notice that an
	 * empty folder has replaced another empty one. */
	return !project_is_missing(p, x->name) && ++x->looks >= EMPTY_LOOKS;
}

void moved_checkout_await_report(const struct release_plan *r, const char *name)
{
	struct cli *cli = r->project->cli;
	struct old_folder x = {
		r,
		name,
		.api_path = cli_path(cli->arena, "/swarm/volumes/%s",
				     volume_ref_of(cli, cli->arena, name)),
	};
	const struct waiting_loop loop = { cli,
					   look_at_old_folder,
					   &x,
					   .outlasts_elections = 1,
					   .limit_ms = REPORT_WAIT_MS,
					   .pause_ms = REPORT_PAUSE_MS };

	if (!r->project->is_dry)
		/* `up` can go on without the node's report */
		(void)waiting_run(&loop, &(struct errmsg){ "" });
}
