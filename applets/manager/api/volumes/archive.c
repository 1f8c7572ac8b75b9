/* Implements archive.h. Uploading an archive (`stage`) may take hours, so the `import` request that
 * follows repeats all checks. */
#include "applets/manager/api/volumes/archive.h"
#include "applets/manager/api/volumes/old_data.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/api/volumes/volumes.h"
#include "applets/manager/mounts/nested.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/project_inventory.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/sequence_answer.h"

enum { STRIP_MAX = 64 };

/* Returns the id of the named node, or else of the only candidate; NULL after replying with an
 * error. v may be NULL. */
static const char *choose_archive_node(struct call *c, const struct volume *v, const char *named)
{
	const struct volume_holder *h = volume_source(v);
	const struct state *s = c->turn->state;
	struct errmsg msg = { "" };
	const struct node *n;
	int status = 0;

	if (*named) {
		n = resolve(c, OBJECT_NODE, named, &status, &msg);
		if (!n)
			fail_text(c, status, "", &msg);
		return n ? n->meta.id : NULL;
	}
	if (h)
		return h->node_id;
	if (s->objects[OBJECT_NODE].count == 1) {
		n = state_entry(state_first(s, OBJECT_NODE));
		return n->meta.id;
	}
	fail(c, 400, "volume %s has no single host: choose one with --node HOST", c->ref);
	return NULL;
}

/* Returns 0 if the node can run the job, or -1 after replying with an error. way_out: the advice to
 * give if the node is not connected. */
static int check_archive_node(struct call *c, const struct volume *v, const char *node_id,
			      const char *way_out)
{
	const struct node *n = state_node(c->turn->state, node_id);
	const struct volume_holder *h = volume_holder(v, node_id);
	const char *host = h ? holder_hostname(c->turn->state, h) : n->description.hostname;

	if (!host)
		host = node_id;
	if (persistent_is_tie(c->ref))
		fail(c, 400, "%s only keeps tasks on its host: they store no data there", c->ref);
	else if (h && h->is_shared)
		fail(c, 400, "volume %s has a device or a driver: use the tools of that storage",
		     c->ref);
	else if (!n || !assignments_session(c->turn->dispatch, node_id).id)
		/* 503: it may reconnect, as after an election */
		fail(c, n && n->status.state != NODE_DOWN ? 503 : 409,
		     "%s, the host for volume %s, is not connected: %s", host, c->ref, way_out);
	else if (h && h->standing == HOLDER_DOOMED)
		fail(c, 409, "volume %s is being removed from %s", c->ref, host);
	else
		return 0;
	return -1;
}

static enum api_outcome begin_archive(struct call *c, const char *node_id, struct transfer *x)
{
	x->volumes = (struct strings){ &c->ref, 1 };
	return exec_archive(c, state_node(c->turn->state, node_id), x);
}

bool archive_may_read(struct call *c, const struct volume *v, const char *node_id,
		      const char *way_out)
{
	const struct volume_holder *h = volume_holder(v, node_id);

	if (check_archive_node(c, v, node_id, way_out) < 0)
		return false;
	if (!h || h->standing != HOLDER_HOME || !v->arrival)
		return true;
	fail(c, 409, "volume %s is still receiving its content: try again afterwards", c->ref);
	return false;
}

enum api_outcome archive_export(struct call *c)
{
	const struct volume *v = volumes_find(c);
	const char *node_id = v ? choose_archive_node(c, v, query_text(c, "node")) : NULL;
	const struct volume_holder *h = volume_holder(v, node_id);

	if (!node_id || !archive_may_read(c, v, node_id, "bring it back, or use --node HOST"))
		return API_REPLIED;
	if (h && volume_is_missing(h) && !*query_text(c, "node"))
		return fail(c, 409, "the host of volume %s %s: --node HOST exports what is there",
			    c->ref, h->err);
	if (!h)
		return fail(c, 404, "that host has no volume %s: see 'swarmbox volume inspect %s'",
			    c->ref, volume_argument(c->turn->arena, c->ref));
	return begin_archive(c, node_id, &(struct transfer){ .action = TRANSFER_EXPORT });
}

/* Returns a service that has a volume of that name on each node, or NULL. The leader does not stop
 * its tasks for an import. */
static const struct service *find_unpinned_user(struct call *c)
{
	struct list users = volume_use_users(c->turn->arena, c->turn->state, c->ref);

	for (uint32_t i = 0; i < users.count; i++) {
		const struct volume_user *u = LIST_AT(&users, struct volume_user, i);

		if (!u->is_pinned && !u->is_scaled_down)
			return u->service;
	}
	return NULL;
}

const char *archive_choose_import_node(struct call *c, const char *named)
{
	const struct volume *v = state_volume(c->turn->state, c->ref);
	const struct volume_holder *home = volume_home(v);
	const struct service *user;
	const char *node_id;

	if (!persistent_name_is_valid(c->ref)) {
		fail(c, 400,
		     "\"%.80s\" is not a valid volume name: use letters, digits, '_', '.' and '-'",
		     c->ref);
		return NULL;
	}
	node_id = choose_archive_node(c, v, named);
	if (!node_id)
		return NULL;
	user = find_unpinned_user(c);
	const struct set_event event = { SET_IMPORT, .volume = c->ref, node_id,
					 .folder = ARCHIVE_FOLDER };
	const char *refusal = volume_use_ask(c->turn->arena, c->turn->state, event).refusal;

	if (refusal)
		fail(c, 409, "%s", refusal);
	else if (user && !volume_is_shared(v))
		fail(c, 409,
		     "service %s is not bound to one volume %s, so its tasks would not stop for "
		     "the import: give it one replica, or import before you deploy it",
		     user->spec.name, c->ref);
	else if (check_archive_node(c, v, node_id,
				    home ? "bring it back, or choose another one with --node HOST" :
					   "choose another one with --node HOST") == 0)
		return node_id;
	return NULL;
}

static enum api_outcome drop_staged_parts(struct call *c)
{
	const char *node_id = choose_archive_node(c, NULL, query_text(c, "node"));

	if (!node_id)
		return API_REPLIED;
	if (!assignments_session(c->turn->dispatch, node_id).id)
		return fail(c, 503, "%s is not connected",
			    node_query_name(c->turn->state, node_id));
	if (node_query_level(c->turn->state, node_id) < SEQUENCE_LEVEL)
		return fail(c, 409, "dropping parts needs level %d: run 'swarmbox upgrade'",
			    SEQUENCE_LEVEL);
	return begin_archive(
		c, node_id,
		&(struct transfer){ .action = TRANSFER_STAGE, .as.stage.dropped = c->ref });
}

/* Returns the owner to record with an uploaded archive, or NULL. Unless ?owner is given, that is
 * the project whose `destroy` would remove the volume. */
static const char *choose_stage_owner(struct call *c, const char *node_id)
{
	const struct volume *v = state_volume(c->turn->state, c->ref);

	if (node_query_level(c->turn->state, node_id) < SEQUENCE_LEVEL)
		return NULL;
	if (*query_text(c, "owner"))
		return query_text(c, "owner");
	return v ? project_inventory_owner(c->turn->arena, v) : NULL;
}

enum api_outcome archive_stage(struct call *c)
{
	struct transfer x = { .action = TRANSFER_STAGE };
	const char *strip = query_text(c, "strip"), *from = query_text(c, "from"), *node_id;

	if (http_query_bool(c->query, "drop"))
		return drop_staged_parts(c);
	if (*strip && slice_to_u64(slice_of(strip), STRIP_MAX, &x.as.stage.strip) < 0)
		return fail(c, 400, "the number of components to strip must be 0 to %d", STRIP_MAX);
	node_id = archive_choose_import_node(c, query_text(c, "node"));
	if (!node_id)
		return API_REPLIED;
	if (*from && persistent_path(from) != from)
		return fail(c, 400, "from: give an absolute path");
	x.as.stage.sources = (struct strings){ &from, *from != '\0' };
	x.as.stage.owner = choose_stage_owner(c, node_id);
	x.as.stage.is_dump = http_query_bool(c->query, "dump");
	if (x.as.stage.is_dump && node_query_level(c->turn->state, node_id) < SEQUENCE_LEVEL)
		return fail(c, 409, "a dump needs level %d: run 'swarmbox upgrade'",
			    SEQUENCE_LEVEL);
	return begin_archive(c, node_id, &x);
}

const char *archive_find_staged(struct call *c, const char *staged)
{
	if (strlen(staged) == ID_LEN && name_is_valid(slice_of(staged)))
		return arena_printf(c->turn->arena, ARCHIVE_FOLDER "%s", staged);
	fail(c, 400, "staged: give the ID from the answer of the request 'stage'");
	return NULL;
}

enum api_outcome archive_import(struct call *c)
{
	const char *folder = archive_find_staged(c, query_text(c, "staged")), *node_id;

	if (!folder)
		return API_REPLIED;
	node_id = archive_choose_import_node(c, query_text(c, "node"));
	if (!node_id)
		return API_REPLIED;
	if (!volumes_submit(c,
			    (struct set_event){ SET_IMPORT, .node_id = node_id, .folder = folder }))
		return API_REPLIED;
	return reply_later(c, 202, NULL);
}

/* ---- old data ---- */

/* Deletes the old data that the body's "Paths" list and the user has confirmed, but only if all of
 * it is still safe to delete. */
static enum api_outcome prune_paths(struct call *c, const struct volume *v,
				    const struct volume_holder *h)
{
	struct arena *a = c->turn->arena;
	const struct list all = old_data_list(a, c->turn->state, &c->api->sizes, v);
	struct transfer x = { .action = TRANSFER_DISCARD };
	struct strings *paths = &x.as.discard.paths;
	const struct json *root;

	if (read_body(c, &root) < 0)
		return API_REPLIED;
	for (const struct json *e = json_first(json_get(root, "Paths")); e; e = json_next(e)) {
		const char *path = arena_str(a, json_string(e));
		const struct old_data *old = old_data_find(&all, h, path);

		if (!old || old->safety != OLD_DATA_SAFE)
			return fail(c, 409, "%s",
				    old ? old_data_explain(old) : "it is no longer old data");
		if (!strings_have(paths, *path ? path : v->name))
			*paths = strings_with(a, paths, *path ? path : v->name);
		if (!*path)
			x.generation = h->generation;
	}
	if (!paths->count)
		return fail(c, 400, "Paths: name the old data, with \"\" for the volume's own");
	return begin_archive(c, h->node_id, &x);
}

enum api_outcome archive_discard(struct call *c)
{
	const struct state *s = c->turn->state;
	const struct volume *v = volumes_find(c);
	const char *node_id = v ? choose_archive_node(c, v, query_text(c, "node")) : NULL;
	const struct volume_holder *h = volume_holder(v, node_id);
	struct transfer x = { .action = TRANSFER_DISCARD };

	if (!node_id)
		return API_REPLIED;
	const char *host = volume_use_host(s, v, node_id);

	if (!h)
		return fail(c, 404, "%s has no volume %s: see 'swarmbox volume ls'", host, c->ref);
	if (!state_node(s, node_id) || !assignments_session(c->turn->dispatch, node_id).id)
		return fail(c, 409, "%s is not connected: try again when it is back", host);
	if (http_query_bool(c->query, "prune"))
		return prune_paths(c, v, h);
	if (old_data_is_needed(s, v))
		return fail(c, 409,
			    "%s is being moved or restored, and may need its old data: try again "
			    "afterwards",
			    c->ref);
	const struct volume *other = nested_overlap(s, v, node_id);

	if (other && volume_is_missing(volume_holder(other, node_id)))
		return fail(c, 409,
			    "%s lacks %s, which may be inside old data of %s: bring that back "
			    "first, or forget it",
			    host, persistent_path(other->name), c->ref);
	if (!http_query_bool(c->query, "left"))
		return begin_archive(c, node_id, &x);
	if (*v->name != '/' || h->standing != HOLDER_LEFT || !h->generation)
		return fail(c, 409, "the swarm has not left %s on %s: delete it yourself", c->ref,
			    host);
	if (!projects_owns_data(v->name) && nested_has_release_files(c->turn->arena, s, v->key))
		return fail(
			c, 409,
			"%s contains files of a checkout, which 'up' needs: delete the other files "
			"yourself",
			c->ref);
	if (other)
		return fail(c, 409, "%s overlaps %s, which is in use on %s: move that away first",
			    c->ref, persistent_path(other->name), host);
	x.generation = h->generation;
	return begin_archive(c, node_id, &x);
}
