/* Finds that the user has moved a checkout's folder on its host. Implements a part of record.h.
 *
 * Easy to get wrong: a missing folder and a checkout with files are no move. A CI job deletes its
 * checkout, and the next one brings only the release's files. And a folder on an unmounted disk is
 * missing, too; only its node knows on which disk it has been. */
#include <string.h>

#include "applets/cli/node_volumes.h"
#include "applets/compose/record/record.h"

enum {
	REPORT_WAIT_MS = 90000, /* a node may have to measure large volumes first */
	REPORT_PAUSE_MS = 250,
};

static int is_path_missing(const struct project *p, const char *path)
{
	struct tar_entry unused;

	return p->edge->look(p->cli->arena, path, 1, &unused, NULL) == ERR_NOT_FOUND;
}

/* An engine creates a missing source again when it restarts a container. */
static int is_path_vacant(const struct project *p, const char *path)
{
	struct strings names = { 0 };

	return is_path_missing(p, path) ||
	       (p->edge->list(p->cli->arena, path, &names, NULL) == 0 && !names.count);
}

/* Returns the key's place, if its recorded folder is this host's and vacant, and this checkout has
 * that path; else NULL. */
static const struct place *find_left_place(const struct record *r, const char *key)
{
	const struct project *p = r->project;
	const char *known = labels_get(&r->folders, key);

	if (!record_path(key) || !known || kept_is_tie(known) || projects_is_own(known))
		return NULL;
	const struct json *v = binds_find_volume(p, "Name", known);
	const char *local = record_local(p, record_path(key));
	const struct place *x = places_find(r, local);

	return x && x->is_used && slice_is(json_string(json_get(v, "NodeID")), r->host->node_id) &&
			       is_path_vacant(p, known) && !is_path_missing(p, local) ?
		       x :
		       NULL;
}

/* One folder's data also speaks for the others that have left, which may never have had any. */
static int has_data_arrived(const struct record *r)
{
	for (uint32_t i = 0; i < r->folders.count; i++) {
		const char *key = r->folders.items[i].key;
		const struct place *x = find_left_place(r, key);

		if (x && files_has_own_data(r, x, record_path(key)))
			return 1;
	}
	return 0;
}

static const struct json *find_hosts_holder(const struct record *r, const struct json *v)
{
	const struct json *h = json_first(json_get(v, "Holders"));

	while (h && !slice_is(json_string(json_get(h, "NodeID")), r->host->node_id))
		h = json_next(h);
	return h;
}

/* Returns 1 if the folder's node says that the folder has left a disk that is still there. */
static int ask_if_vanished(const struct record *r, const char *known)
{
	struct cli *cli = r->project->cli;
	struct arena *a = cli->arena;
	const char *path = cli_path(a, "/swarm/volumes/%s", node_volumes_ref(cli, a, known));
	const uint64_t end_ms = cli->now_ms(cli) + REPORT_WAIT_MS;
	struct errmsg ignored = { "" }; /* then the user is asked */

	do {
		const struct json *v = NULL;

		if (node_volumes_measure(cli, path) < 0 || cli_get(cli, a, path, &v, &ignored) < 0)
			return 0;
		const struct json *h = find_hosts_holder(r, v);
		const struct slice err = json_string(json_get(h, "Err"));

		if (err.len)
			return slice_is(err, VANISHED_GONE) || slice_is(err, VANISHED_BARE);
		/* A folder that was only emptied gets no such report. */
		if (!json_is_true(json_get(h, "Seen")) || !is_path_missing(r->project, known) ||
		    !slice_is(json_string(json_get(h, "NodeState")), "ready"))
			return 0;
	} while (cli->now_ms(cli) < end_ms && !cli->wait(cli, REPORT_PAUSE_MS));
	return 0;
}

int moved_is_here(const struct record *r, const char *key)
{
	return r->host->is_here && find_left_place(r, key) && has_data_arrived(r) &&
	       ask_if_vanished(r, labels_get(&r->folders, key));
}
