/* Implements moved_checkout.h.
 *
 * Easy to get wrong: a missing folder and a checkout with files are no move. A CI job deletes its
 * checkout, and the next one brings only the release's files. And a folder on an unmounted disk is
 * missing, too; only its node knows on which disk it has been. */
#include <string.h>

#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/stack/compose/data/moved_checkout.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "base/timefmt.h"
#include "applets/lib/model/container_state.h"

enum {
	REPORT_WAIT_MS = 90000, /* a node may have to measure large volumes first */
	REPORT_PAUSE_MS = 250,
	LIVE_MOVE_S = 300, /* from a running project's move to another disk until its `up` */
	EMPTY_LOOKS = 8, /* the managers store a report a moment after they have its sizes */
};

/* An engine creates a missing source again when it restarts a container. */
static int is_path_vacant(const struct project *p, const char *path)
{
	struct strings names = { 0 };

	return project_is_missing(p, path) ||
	       (p->edge->list(p->cli->arena, path, &names, NULL) == 0 && !names.count);
}

/* Returns the key's root, if its recorded folder is this host's and vacant, and this checkout has
 * that path; else NULL. */
static const struct bind_root *find_left_root(const struct release_plan *r, const char *key)
{
	const struct project *p = r->project;
	const char *known = labels_get(&r->folders, key);

	if (!project_path_of_key(key) || !known || persistent_is_tie(known) ||
	    projects_is_own(known))
		return NULL;
	const struct volume_answer *v = project_volume_find(p, known);
	const char *local = project_path_local(p, project_path_of_key(key));
	const struct bind_root *root = release_plan_find_root(r, local);

	return root && root->is_used && v && strcmp(v->node_id, r->host->node_id) == 0 &&
			       is_path_vacant(p, known) && !project_is_missing(p, local) ?
		       root :
		       NULL;
}

/* Returns until when the task has surely used the old folder, in Unix ns. A container outlives the
 * move of its folder, so its last minutes do not count. */
static int64_t find_task_use_ns(const struct project *p, const struct task *t)
{
	const struct task_run *run = t->status.run;
	const int64_t recent_ns = p->cli->wall_ns(p->cli) - LIVE_MOVE_S * SECOND_NS;

	if (!task_is_active(t) || !container_state_is_up(t))
		return run && run->ended_at ? run->ended_at : t->status.timestamp;
	return run && run->started_at > recent_ns ? run->started_at : recent_ns;
}

/* Returns the same for the project; INT64_MAX if that is not known, as after `down`. */
static int64_t find_last_use_ns(const struct project *p)
{
	struct errmsg ignored = { "" };
	struct list tasks = { 0 };
	int64_t last_ns = 0;

	if (project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &ignored) < 0)
		return INT64_MAX;
	for (uint32_t i = 0; i < tasks.count; i++) {
		const int64_t ns = find_task_use_ns(p, LIST_AT(&tasks, struct task, i));

		last_ns = ns > last_ns ? ns : last_ns;
	}
	return last_ns ? last_ns : INT64_MAX;
}

/* A renamed folder is older than the swarm's knowledge of it, and a folder from another disk is
 * younger than its last use. Any other folder is a copy, which may lack the later writes. */
static int is_older_copy(const struct release_plan *r, const char *key)
{
	const struct project *p = r->project;
	const char *local = project_path_local(p, project_path_of_key(key));
	const struct volume_answer *v = project_volume_find(p, labels_get(&r->folders, key));
	const int64_t born_ns = p->edge->birth ? (int64_t)p->edge->birth(local) : 0;

	/* Editors and programs replace a file as a whole. */
	if (!v || v->is_file)
		return 0;
	return born_ns > v->stored.meta.created_at && born_ns < find_last_use_ns(p);
}

/* One folder's data also speaks for the others that have left, which may never have had any. */
static int has_data_arrived(const struct release_plan *r)
{
	int has_data = 0;

	for (uint32_t i = 0; i < r->folders.count; i++) {
		const char *key = r->folders.items[i].key;
		const struct bind_root *root = find_left_root(r, key);

		if (!root || !release_files_has_own_data(r, root, project_path_of_key(key)))
			continue;
		if (is_older_copy(r, key))
			return 0;
		has_data = 1;
	}
	return has_data;
}

struct left_folder {
	const struct release_plan *release;
	const char *known, *api_path;
	int has_vanished; /* its node says that it has left a disk that is still there */
	int looks; /* that have found an empty folder, and no report */
};

static int look_at_left_folder(void *context, struct arena *a, struct errmsg *msg)
{
	struct left_folder *x = context;
	const struct project *p = x->release->project;
	struct volume_answer v;
	int err = volume_query_measure(p->cli, x->api_path, VOLUME_QUERY_MEASURE_MS, nullptr);

	if (err == 0)
		err = volume_query_get(p->cli, a, x->api_path, &v, msg);
	if (err < 0)
		return err;
	const struct holder_answer *h = volume_answer_holder(&v, x->release->host->node_id);
	const struct slice why = slice_of(h ? h->err : nullptr);

	x->has_vanished = slice_is(why, VANISHED_GONE) || slice_is(why, VANISHED_BARE);
	/* A folder that was only emptied gets no such report. */
	return !h || why.len || !h->is_seen ||
	       (!project_is_missing(p, x->known) && ++x->looks >= EMPTY_LOOKS) ||
	       h->node_state != HOLDER_NODE_READY;
}

int moved_checkout_is_here(const struct release_plan *r, const char *key)
{
	struct cli *cli = r->project->cli;
	struct left_folder x = { r, .known = labels_get(&r->folders, key) };
	const struct waiting_loop loop = { cli,
					   look_at_left_folder,
					   &x,
					   .outlasts_elections = 1,
					   .limit_ms = REPORT_WAIT_MS,
					   .pause_ms = REPORT_PAUSE_MS };

	if (!r->host->is_here || !find_left_root(r, key) || !has_data_arrived(r))
		return 0;
	x.api_path =
		cli_path(cli->arena, "/swarm/volumes/%s", volume_ref_of(cli, cli->arena, x.known));
	(void)waiting_run(&loop, &(struct errmsg){ "" }); /* without a report, the user is asked */
	return x.has_vanished;
}
