/* POST /swarm/volumes/NAME/forget and DELETE /swarm/volumes/NAME, see volumes.h. Both check whether
 * the request needs --force, and then make the change with volumes_submit. */
#include <string.h>
#include "applets/manager/api/volumes/old_data.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/mounts/nested.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/volumes/after_forget.h"
#include "applets/manager/api/volumes/volumes.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/project.h"
#include "base/timefmt.h"
#include "applets/manager/mounts/volume_alias.h"

/* Returns v's record of the host that `ref` names by node id, id prefix or hostname; NULL after
 * replying with an error. A host that has joined the swarm again has two records, and its name
 * means the current node. is_chosen: also accept a node that has the data, but has not reported
 * it. */
static const struct volume_holder *resolve_holder(struct call *c, const struct volume *v,
						  const char *ref, int is_chosen)
{
	enum { BY_PREFIX = 1, BY_OLD_NAME, BY_NAME, BY_ID };
	const struct state *s = c->turn->state;
	struct volume_holder *found = NULL;
	int best = 0, ties = 0;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		int rank = slice_has_prefix(slice_of(h->node_id), ref) ? BY_PREFIX : 0;

		if (slice_is_nocase(slice_of(holder_hostname(s, h)), ref))
			rank = state_node(s, h->node_id) ? BY_NAME : BY_OLD_NAME;
		if (strcmp(h->node_id, ref) == 0)
			rank = BY_ID;
		ties += rank == best;
		if (rank > best) {
			best = rank;
			found = h;
			ties = 0;
		}
	}
	const struct node *n = state_node(s, ref) ? state_node(s, ref) : state_node_named(s, ref);

	if (!found && is_chosen && n &&
	    (volume_fixed_kind(v) || nested_carrier(s, v, n->meta.id))) {
		found = arena_new(c->turn->arena, sizeof(*found));
		found->node_id = n->meta.id;
		return found;
	}
	if (!found)
		fail(c, 404, "%s has no volume %s: see 'swarmbox volume ls'", ref, v->name);
	else if (ties)
		fail(c, 400,
		     "%s matches several nodes: use a NodeID from 'swarmbox volume inspect "
		     "%s'",
		     ref, volume_argument(c->turn->arena, v->name));
	return ties ? NULL : found;
}

/* Reads a parameter that names a host; "" if it is absent. An empty name, as from an unset variable
 * of a script, must not count as absent. Returns 0, or -1 after replying with an error. */
static int read_host_parameter(struct call *c, const char *key, const char **host)
{
	struct slice ignored = { 0 };

	*host = query_text(c, key);
	if (**host || http_query_find(c->query, key, c->turn->arena, &ignored) == ERR_NOT_FOUND)
		return 0;
	fail(c, 400, "%s: must be a hostname or a node's id", key);
	return -1;
}

/* ---- forget ---- */

/* Returns a task that runs on data which is current in `stored` but given up in `next`; or NULL. */
static const struct task *find_displaced_task(const struct state *s, const struct volume *stored,
					      const struct volume *next)
{
	for (uint32_t i = 0; i < stored->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&stored->holders, struct volume_holder, i);
		const struct node *n = state_node(s, h->node_id);

		if (h->standing >= HOLDER_LEFT)
			continue;
		if (volume_holder(next, h->node_id)->standing != HOLDER_LEFT)
			continue;
		/* The data is unreachable. That is the normal case for `forget`, and needs no
		 * --force. */
		if (h->err || !n || n->status.state != NODE_READY)
			continue;
		const struct task *t = pinned_writer(s, stored, h->node_id);

		if (t && task_is_active(t))
			return t;
	}
	return NULL;
}

static const char *tell_what_follows(struct arena *a, const struct state *s, const struct volume *v,
				     const char *who)
{
	const struct after_forget next =
		after_forget_find(s, v, whole_copy_confirmed(a, s, state_volume(s, v->name)));
	char when[TIME_TEXT_MAX];

	if (pinned_is_used_on_each_node(s, v) && !pinned_has_task(a, s, v))
		return arena_printf(a, "%s will go on with the data of its other hosts.", who);
	switch (next.kind) {
	case AFTER_FORGET_UNDECIDED:
		return arena_printf(a,
				    "Several hosts still have data, and it is unknown which is the "
				    "newest: choose with 'swarmbox volume forget %s --keep HOST'.",
				    volume_argument(a, v->name));
	case AFTER_FORGET_CHOSEN_HOLDER:
	case AFTER_FORGET_FORMER_HOME:
	case AFTER_FORGET_REPLICAS_DATA:
		return arena_printf(a, "%s will use the data on %s.", who,
				    holder_hostname(s, next.holder));
	case AFTER_FORGET_COPY:
		time_format(next.copy->copied_at / SECOND_NS * SECOND_NS, when);
		return arena_printf(a, "%s will continue on %s, from the copy of %s.", who,
				    volume_use_host(s, v, next.copy->peer), when);
	case AFTER_FORGET_EMPTY:
		break;
	}
	if (volume_is_file(v) || volume_fixed_kind(state_volume(s, v->name)))
		return arena_printf(a, "%s will use what the next host has.", who);
	return arena_printf(a, "%s will start with an empty volume.", who);
}

static enum api_outcome reply_to_forget(struct call *c, const struct volume *v,
					const struct list *users)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;
	const char *text = tell_what_follows(
		a, s, v, users->count ? volume_use_names(a, users) : "The next task");
	const struct volume *stored = state_volume(s, v->name);
	const char *left = NULL, *older = NULL;
	struct body b;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (h->standing == HOLDER_LEFT && !node_query_is_up(s, h->node_id) &&
		    pinned_writer(s, v, h->node_id))
			text = arena_printf(a,
					    "%s\nIf %s is only cut off, it may still run the task: "
					    "switch it off.",
					    text, holder_hostname(s, h));
		if (!volume_use_is_left(s, h) || volume_is_blank(h) || (h->err && !h->is_seen))
			continue;
		if (volume_holder(stored, h->node_id)->standing != HOLDER_LEFT)
			left = left ? "HOST" : holder_hostname(s, h);
		else
			older = holder_hostname(s, h);
	}
	if (older && !volume_source(v))
		text = arena_printf(a,
				    "%s\n%s has old data: 'swarmbox volume forget %s --keep %s "
				    "--force' uses that instead.",
				    text, older, volume_argument(a, v->name), older);
	if (left)
		text = arena_printf(a, "%s\nNothing was deleted: %s does that.", text,
				    volume_use_advise_removal(a, v, left));
	body_begin(&b);
	json_printf(&b.w, "{'Text':%s}", volume_alias_rewrite(a, s, text));
	return body_later(c, 200, &b);
}

static bool has_pinned_user(const struct list *users)
{
	for (uint32_t i = 0; i < users->count; i++) {
		if (LIST_AT(users, struct volume_user, i)->is_pinned)
			return true;
	}
	return false;
}

/* Returns true if tasks write to v on that node, and none of v's services is pinned to the volume's
 * home node. node_id: NULL for any node. */
static bool is_used_without_home(const struct state *s, const struct volume *v,
				 const struct list *users, const char *node_id)
{
	if (!users->count || has_pinned_user(users))
		return false;
	/* Make an exception if the home node has lost its data, so that the operator can still give
	 * that node up. */
	if (volume_is_missing(volume_home(v)))
		return false;
	return pinned_writer(s, v, node_id) != NULL;
}

enum forget_kind {
	FORGET_SOURCE, /* the volume's current data */
	FORGET_NODE,
	FORGET_OTHERS, /* the data of all nodes but one */
};

/* Gives up the volume's data on the hosts that `kind` selects. h: the volume's record of the host
 * that the request names; for FORGET_SOURCE, it may be NULL. */
static enum api_outcome forget_data(struct call *c, const struct volume *v, enum forget_kind kind,
				    const struct volume_holder *h)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;
	const struct list users = volume_use_users(a, s, v->name);

	if (is_used_without_home(s, v, &users, kind == FORGET_NODE ? h->node_id : NULL))
		return fail(c, 409, "the tasks of %s do not follow %s: each uses what its node has",
			    volume_use_names(a, &users), v->name);
	if (!h)
		return fail(c, 409,
			    "%s has no single host with the current data: choose one with --node "
			    "or --keep",
			    v->name);
	const struct set_event event = { kind == FORGET_OTHERS ? SET_KEEP : SET_FORGET,
					 .volume = v->name, h->node_id };
	const struct set_result dry_run = volume_use_ask(a, s, event);

	if (dry_run.refusal)
		return fail(c, 409, "%s", dry_run.refusal);
	const struct task *t = find_displaced_task(s, v, dry_run.member);

	if (t && !http_query_bool(c->query, "force"))
		return fail(c, 409,
			    "service %s is running on the data on %s: --force stops it there",
			    t->service_name, volume_use_host(s, v, t->node_id));
	const struct volume *next = volumes_submit(c, event);

	return next ? reply_to_forget(c, next, &users) : API_REPLIED;
}

static enum api_outcome forget_warnings(struct call *c)
{
	if (!volumes_submit(c, (struct set_event){ .kind = SET_END_WARNINGS }))
		return API_REPLIED;
	return reply_later(c, 200, "{}");
}

enum api_outcome volume_removal_forget(struct call *c)
{
	const struct volume *v = volumes_find(c);
	const bool ends_warnings = http_query_bool(c->query, "warnings");
	const char *node = NULL, *keep = NULL;

	if (!v || read_host_parameter(c, "node", &node) < 0 ||
	    read_host_parameter(c, "keep", &keep) < 0)
		return API_REPLIED;
	if (!!*node + !!*keep + ends_warnings > 1)
		return fail(c, 400, "node, keep and warnings exclude each other");
	if (ends_warnings)
		return forget_warnings(c);
	if (!*node && !*keep)
		return forget_data(c, v, FORGET_SOURCE, volume_source(v));
	const struct volume_holder *h = resolve_holder(c, v, *node ? node : keep, *keep);

	if (!h)
		return API_REPLIED;
	return forget_data(c, v, *node ? FORGET_NODE : FORGET_OTHERS, h);
}

/* ---- rm ---- */

/* Returns true if h's host has data of the volume that no newer data has superseded. */
static bool has_valid_data(const struct state *s, const struct volume_holder *h)
{
	return h->standing != HOLDER_LEFT && h->standing != HOLDER_DOOMED && !volume_is_blank(h) &&
	       state_node(s, h->node_id);
}

static bool is_task_ending(const struct state *s, const struct task *t)
{
	return !task_is_active(t) || !state_service(s, t->service_id);
}

/* Returns a task that still writes to the volume on a node that must delete the data, or NULL.
 * only: the one host to look at, or NULL for all. */
static const struct task *find_last_writer(const struct state *s, const struct volume *v,
					   const struct volume_holder *only)
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct task *t = pinned_writer(s, v, h->node_id);
		const struct node *n = state_node(s, h->node_id);

		if (t && n && n->status.state == NODE_READY && (!only || h == only))
			return t;
	}
	return NULL;
}

/* Returns why the volume's data on h's host must not be deleted, or NULL. */
static const char *refuse_deleting(struct call *c, const struct volume *v,
				   const struct volume_holder *h)
{
	struct arena *a = c->turn->arena;
	const struct node *n = state_node(c->turn->state, h->node_id);
	const struct task *t = pinned_writer(c->turn->state, v, h->node_id);
	const char *host = holder_hostname(c->turn->state, h);

	if (!n)
		return NULL;
	if (t && !is_task_ending(c->turn->state, t) && n->status.state == NODE_READY)
		return arena_printf(a, "service %s uses %s on %s: stop its task there first",
				    t->service_name, v->name, host);
	if (v->move && slice_is(slice_of(v->move->to), h->node_id))
		return arena_printf(a, "%s is moving to %s: try again afterwards", v->name, host);
	if (v->arrival && slice_is(slice_of(v->arrival->from), h->node_id))
		return arena_printf(a,
				    "%s needs the data on %s until it is unpacked on its new host: "
				    "try again afterwards",
				    v->name, host);
	if (http_query_bool(c->query, "force") || h->standing == HOLDER_DOOMED)
		return NULL;
	if (n->status.state != NODE_READY)
		return arena_printf(
			a,
			"%s is not ready: 'swarmbox volume rm --force %s' makes it delete the data "
			"when it returns",
			host, volume_argument(a, v->name));
	if (h->is_shared)
		return arena_printf(a,
				    "%s keeps the data of %s elsewhere, and its driver may delete "
				    "that for all hosts: 'swarmbox volume rm --force' accepts that",
				    host, v->name);
	return NULL;
}

static const char *refuse_one(struct call *c, const struct volume *v, const struct volume_holder *h)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;
	const char *why = refuse_deleting(c, v, h);

	if (h->standing == HOLDER_HOME)
		return arena_printf(a,
				    "%s has the current data: add --old-data to delete only the "
				    "old data there",
				    holder_hostname(s, h));
	if (http_query_bool(c->query, "prune") && !old_data_may_remove(a, s, &c->api->sizes, v, h))
		return arena_printf(a, "%s has data that a prune spares", holder_hostname(s, h));
	if (!why && has_valid_data(s, h) && !http_query_bool(c->query, "force"))
		return arena_printf(a,
				    "the data on %s may be the newest: --force deletes it "
				    "nevertheless",
				    holder_hostname(s, h));
	return why;
}

/* Reads ?spare, the hosts that keep their data of the volume, into *spared. Returns 0, or -1 after
 * replying with an error. */
static int read_spared_nodes(struct call *c, const struct volume *v, struct strings *spared)
{
	struct arena *a = c->turn->arena;
	const char *list = NULL;

	if (read_host_parameter(c, "spare", &list) < 0)
		return -1;
	for (struct slice rest = slice_of(list); rest.len;) {
		const char *ref = arena_str(a, slice_cut(&rest, ','));
		const struct volume_holder *h = resolve_holder(c, v, ref, 0);

		if (!h)
			return -1;
		if (h->standing == HOLDER_HOME) {
			fail(c, 409, "%s has the current data, so it cannot be spared",
			     holder_hostname(c->turn->state, h));
			return -1;
		}
		*spared = strings_with(a, spared, h->node_id);
	}
	return 0;
}

static const char *refuse_all(struct call *c, const struct volume *v, const struct strings *spared)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;
	const struct list users = volume_use_users(a, s, v->name);
	const char *why = NULL;
	uint32_t valid = 0;

	if (users.count)
		return arena_printf(a,
				    "%s is used by %s: first remove the service, or its mount. "
				    "'swarmbox volume prune' deletes only old data",
				    v->name, volume_use_names(a, &users));
	if (v->move || v->import)
		return arena_printf(a, "%s is being %s: try again afterwards", v->name,
				    v->move ? "moved" : "imported");
	for (uint32_t i = 0; !why && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (strings_have(spared, h->node_id))
			continue;
		why = refuse_deleting(c, v, h);
		valid += has_valid_data(s, h) != 0;
	}
	if (!why && valid > 1 && !http_query_bool(c->query, "force"))
		return arena_printf(a,
				    "%u hosts have their own data named %s: 'swarmbox volume rm "
				    "--force' deletes all of it",
				    valid, v->name);
	return why;
}

/* Returns a folder within or around v whose files a deletion of v on that node must not touch, or
 * NULL. is_whole: v is deleted on all hosts, so only a folder that is in use matters. */
static const struct volume *find_needed_overlap(struct call *c, const struct volume *v,
						const char *node_id, bool is_whole)
{
	const struct state *s = c->turn->state;

	if (!is_whole)
		return nested_overlap(s, v, node_id);
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *other = state_entry(e);

		if ((nested_is_within(other, v) || nested_is_within(v, other)) &&
		    volume_holder(other, node_id) &&
		    volume_use_users(c->turn->arena, s, other->name).count)
			return other;
	}
	return NULL;
}

/* Returns why the removal must not delete the files of the folder v, or NULL. */
static const char *refuse_files(struct call *c, const struct volume *v,
				const struct set_event *event)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;

	if (!projects_owns_data(v->name))
		return arena_printf(
			a, "%s is not in a folder that swarmbox manages: delete it yourself",
			v->name);
	if (state_level(s) < FOLDER_DELETION_LEVEL)
		return "the swarm deletes folders only after its upgrade: see 'swarmbox health'";
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (!state_node(s, h->node_id) || strings_have(&event->spared, h->node_id))
			continue;
		if (event->node_id && strcmp(event->node_id, h->node_id) != 0)
			continue;
		if (node_query_level(s, h->node_id) < FOLDER_DELETION_LEVEL)
			return arena_printf(a,
					    "the swarmbox on %s is too old to delete a folder: run "
					    "'swarmbox upgrade' first",
					    holder_hostname(s, h));
		const struct volume *other = find_needed_overlap(c, v, h->node_id, !event->node_id);

		if (other)
			return arena_printf(a,
					    "%s shares files with %s, which is in use on %s: first "
					    "remove that mount",
					    v->name, persistent_path(other->name),
					    holder_hostname(s, h));
	}
	return NULL;
}

static bool may_have_copy(struct call *c, const struct volume *v, const char *node_id)
{
	if (v->copy && slice_is(slice_of(v->copy->peer), node_id))
		return true;
	if (v->former && slice_is(slice_of(v->former->copy.peer), node_id))
		return true;
	if (v->displaced && slice_is(slice_of(v->displaced->node_id), node_id))
		return true;
	return sizes_find_stored(&c->api->sizes, node_id, v->name) > 0;
}

static struct strings list_copy_nodes(struct call *c, const struct volume *v)
{
	struct strings ids = { 0 };

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		if (may_have_copy(c, v, e->key.data))
			ids = strings_with(c->turn->arena, &ids, e->key.data);
	}
	return ids;
}

enum api_outcome volume_removal_delete(struct call *c)
{
	const struct volume *v = volumes_find(c);
	const struct state *s = c->turn->state;
	const struct volume_holder *one = NULL;
	const char *node = NULL, *why;
	const struct task *writer;
	struct strings spared = { 0 };

	if (!v || read_host_parameter(c, "node", &node) < 0 || read_spared_nodes(c, v, &spared) < 0)
		return API_REPLIED;
	if (*node && spared.count)
		return fail(c, 400, "node and spare exclude each other");
	one = *node ? resolve_holder(c, v, node, 0) : NULL;
	if (*node && !one)
		return API_REPLIED;
	why = one ? refuse_one(c, v, one) : refuse_all(c, v, &spared);
	struct set_event event = { SET_REMOVE, .node_id = one ? one->node_id : NULL,
				   .spared = spared,
				   .deletes_files = http_query_bool(c->query, "files") };

	if (!one && http_query_bool(c->query, "copies"))
		event.copy_nodes = list_copy_nodes(c, v);
	if (!why && event.deletes_files)
		why = refuse_files(c, v, &event);
	/* With ?prune, the folder is already empty, so delete it too. If refuse_files forbids that,
	 * the node only forgets the folder. */
	if (!why && one && http_query_bool(c->query, "prune"))
		event.deletes_files = !refuse_files(c, v, &event);
	if (why)
		return fail(c, 409, "%s", why);
	writer = find_last_writer(s, v, one);
	if (writer)
		return fail(c, 423,
			    "a task of %s is still stopping on %s: try again when it has ended",
			    writer->service_name, volume_use_host(s, v, writer->node_id));
	if (!volumes_submit(c, event))
		return API_REPLIED;
	return reply_later(c, 200, NULL);
}
