/* GET /swarm/volumes. Implements the first part of volumes.h. Viewers of the web page may ask, so
 * no answer has a volume's options: they may contain a password. */
#include "applets/manager/api/volumes/volumes.h"
#include <stdlib.h>
#include <string.h>
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/api/backups/backup_parts.h"
#include "applets/manager/api/volumes/old_data.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/project_data.h"

const struct volume *volumes_find(struct call *c)
{
	const struct volume *v = state_volume(c->turn->state, c->ref);
	const char *meant = v ? NULL : find_whole_name(c, OBJECT_VOLUME, c->ref);

	if (meant)
		fail(c, 404, "volume %s not found (did you mean %s?)", c->ref, meant);
	else if (!v)
		fail(c, 404, "volume %s not found: see 'swarmbox volume ls'", c->ref);
	return v;
}

const struct volume *volumes_submit(struct call *c, struct set_event event)
{
	struct pass turn = { c->turn->state, .arena = c->turn->arena, .wall_ns = c->turn->wall_ns,
			     .txn = c->turn->txn };

	event.volume = c->ref;
	const struct set_result result = set_store_command(&turn, event);

	if (!result.refusal)
		return result.member;
	fail(c, result.fault ? 500 : 409, "%s", result.refusal);
	return NULL;
}

static int stores_volume(const struct node *n, const struct volume *v)
{
	return volume_holder(v, n->meta.id) ||
	       (v->former && slice_is(slice_of(v->former->copy.peer), n->meta.id)) ||
	       (v->copy && slice_is(slice_of(v->copy->peer), n->meta.id));
}

/* Asks each node that can answer; with v, only its holders and its peer. */
static void order_measuring(struct call *c, const struct volume *v)
{
	const struct api_context *turn = c->turn;

	if (!turn->dispatch || !http_query_bool(c->query, "measure"))
		return;
	for (struct map_entry *e = state_first(turn->state, OBJECT_NODE);
	     e && effects_room(turn->fx) > EFFECTS_MAX / 4; e = map_next(e)) {
		const struct node *n = state_entry(e);
		struct address session = assignments_session(turn->dispatch, n->meta.id);

		if (session.id && n->status.state == NODE_READY && (!v || stores_volume(n, v)) &&
		    sizes_ask(&c->api->sizes, n->meta.id, turn->now_ms))
			order_node(turn->fx, session,
				   &(struct session_order){ .measure_volumes = 1 });
	}
}

static int compare_holders(const void *left, const void *right)
{
	const struct volume_holder *a = left, *b = right;
	int order = strcmp(a->host, b->host);

	return order ? order : strcmp(a->node_id, b->node_id);
}

/* Returns the holders with their nodes' present hostnames, and sorted by these. */
static const struct volume_holder *sort_holders(struct call *c, const struct volume *v)
{
	struct volume_holder *all = arena_array(c->turn->arena, v->holders.count + 1, sizeof(*all));

	for (uint32_t i = 0; i < v->holders.count; i++) {
		all[i] = *LIST_AT(&v->holders, struct volume_holder, i);
		all[i].host = holder_hostname(c->turn->state, &all[i]);
	}
	qsort(all, v->holders.count, sizeof(*all), compare_holders);
	return all;
}

static void write_holders(struct call *c, struct json_writer *w, const struct volume *v)
{
	const struct sizes *sizes = &c->api->sizes;
	const struct volume_holder *all = sort_holders(c, v);

	json_put_array(w, "Holders");
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = &all[i];
		const struct node *n = state_node(c->turn->state, h->node_id);
		int64_t bytes = sizes_find(sizes, h->node_id, v->name);

		json_open_object(w);
		json_printf(w,
			    "'NodeID':%s,'Host':%s,'NodeState':%s,'Standing':%s,'Generation':%ju",
			    h->node_id, h->host, n ? node_state_names[n->status.state] : "removed",
			    holder_standing_names[h->standing], h->generation);
		json_put_bool(w, "Seen", h->is_seen);
		json_put_bool(w, "Empty", h->is_empty);
		json_put_bool(w, "Shared", h->is_shared);
		if (bytes >= 0)
			json_put_i64(w, "Bytes", bytes);
		if (h->err)
			json_put_str(w, "Err", h->err);
		if (h->replaceable_at) {
			char time[TIME_TEXT_MAX];

			time_format(h->replaceable_at, time);
			json_put_str(w, "SpareAt", time);
		}
		if (h->tracked.count) {
			json_put_strings(w, "Tracked", h->tracked.items, h->tracked.count);
			json_put_bool(w, "HasChangedFiles", h->edited.count > 0);
		}
		if (h->displaced.count) {
			json_put_strings(w, "Displaced", h->displaced.items, h->displaced.count);
			if (sizes_find_former(sizes, h->node_id, v->name))
				json_printf(w, "'FormerBytes':%ju",
					    sizes_find_former(sizes, h->node_id, v->name));
		}
		json_close_object(w);
	}
	json_close_array(w);
}

static void write_old_data(struct call *c, struct json_writer *w, const struct volume *v)
{
	const struct state *s = c->turn->state;
	const struct list all = old_data_list(c->turn->arena, s, &c->api->sizes, v);

	json_put_array(w, "OldData");
	for (uint32_t i = 0; i < all.count; i++) {
		const struct old_data *old = LIST_AT(&all, struct old_data, i);
		const char *advice = old_data_advise(c->turn->arena, s, v, old);

		json_open_object(w);
		json_printf(w, "'NodeID':%s,'Host':%s", old->holder->node_id,
			    holder_hostname(s, old->holder));
		if (old->path)
			json_put_str(w, "Path", old->path);
		if (old->bytes >= 0)
			json_put_i64(w, "Bytes", old->bytes);
		if (old->verdict != OLD_DATA_SAFE)
			json_put_str(w, "Spared", old_data_explain(old));
		if (advice)
			json_put_str(w, "Advice", advice);
		json_close_object(w);
	}
	json_close_array(w);
}

/* Any node may still have a copy. */
static void write_stored_bytes(struct call *c, struct json_writer *w, const struct volume *v)
{
	const struct sizes *sizes = &c->api->sizes;
	int64_t sum = 0;
	int is_measuring = 0;

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		int64_t bytes = sizes_find_stored(sizes, n->meta.id, v->name);

		sum = bytes > INT64_MAX - sum ? INT64_MAX : sum + bytes;
		is_measuring |= n->status.state == NODE_READY &&
				sizes_is_awaited(sizes, n->meta.id, c->turn->now_ms) &&
				stores_volume(n, v);
	}
	json_put_bool(w, "Measuring", is_measuring);
	if (sum)
		json_put_i64(w, "ExtraBytes", sum);
}

static void write_users(struct json_writer *w, const struct list *users)
{
	json_put_array(w, "Users");
	for (uint32_t i = 0; i < users->count; i++) {
		const struct volume_user *u = LIST_AT(users, struct volume_user, i);

		json_open_object(w);
		json_printf(w, "'ServiceID':%s,'Name':%s,'Slot':%ju", u->service->meta.id,
			    u->service->spec.name, u->slot);
		json_put_bool(w, "Bound", u->is_bound);
		json_put_bool(w, "ScaledDown", u->is_scaled_down);
		json_close_object(w);
	}
	json_close_array(w);
}

/* These tasks wait and move with the volume, although only their group or a neighbour mounts it. */
static void write_group_tasks(struct call *c, struct json_writer *w, const struct volume *v)
{
	struct pinned_tasks it = { .with_followers = 1 };
	const struct task *t;

	json_put_array(w, "GroupTaskIDs");
	while ((t = pinned_next(c->turn->arena, c->turn->state, v->meta.id, &it))) {
		if (group_has_volume(&t->group_volumes, v->name))
			json_write_str(w, t->meta.id);
	}
	json_close_array(w);
}

static void write_moving_project(struct call *c, struct json_writer *w, const struct volume *v)
{
	const struct project_data *data = project_data_moving_with(placement_view(c), v);

	if (data)
		json_put_str(w, "MovesWith", data->names.items[0]);
}

static void write_volume_backup(struct call *c, struct json_writer *w, const struct volume *v)
{
	const struct offsite_plan *plan = repository_plan(c->turn->state);

	if (!plan || !plan->is_on)
		return;
	if (!c->covered.count)
		c->covered = coverage_all(c->turn->arena, c->turn->state);
	const struct covered *part =
		coverage_find(&c->covered, RESTIC_VOLUME,
			      persistent_path(v->name) ? persistent_path(v->name) : v->name);

	json_write_key(w, "Backup");
	if (part)
		backup_parts_write(c->turn->arena, w, c->turn->state, part);
	else
		json_printf(w, "{'Omitted':%s}", "no service writes to it");
}

static void write_volume(struct call *c, struct body *b, const struct volume *v,
			 const struct list *users)
{
	const struct state *s = c->turn->state;
	struct arena *a = c->turn->arena;
	const struct volume_holder *home = volume_home(v);
	const char *question = holder_question(a, s, v);
	const char *reason = users->count ? volume_use_reason(a, s, v) : NULL;
	const char *by_hand = volume_use_by_hand(a, s, v), *loss = volume_use_loss(a, s, v);
	struct volume shown = *v;
	struct body more;

	body_begin(&more);
	json_open_object(&more.w);
	json_put_str(&more.w, "State", volume_use_state(a, s, v, users));
	if (home)
		json_printf(&more.w, "'NodeID':%s,'Host':%s", home->node_id,
			    holder_hostname(s, home));
	write_users(&more.w, users);
	write_group_tasks(c, &more.w, v);
	write_holders(c, &more.w, v);
	write_stored_bytes(c, &more.w, v);
	write_old_data(c, &more.w, v);
	write_volume_backup(c, &more.w, v);
	if (v->copy && v->copy->peer)
		json_put_str(&more.w, "CopyHost", volume_use_host(s, v, v->copy->peer));
	else if (v->finds.count)
		json_put_str(
			&more.w, "CopyHost",
			volume_use_host(s, v, LIST_AT(&v->finds, struct volume_find, 0)->node_id));
	if (v->move && v->move->to)
		json_put_str(&more.w, "MoveHost", volume_use_host(s, v, v->move->to));
	if (question)
		json_put_str(&more.w, "Question", question);
	if (reason)
		json_put_str(&more.w, "Reason", reason);
	if (by_hand)
		json_put_str(&more.w, "MoveByHand", by_hand);
	write_moving_project(c, &more.w, v);
	if (volume_is_file(v))
		json_printf(&more.w, "'File':true");
	if (v->former)
		json_put_str(&more.w, "FormerCopyHost",
			     volume_use_host(s, v, v->former->copy.peer));
	if (loss)
		json_put_str(&more.w, "LossText", loss);
	shown.holders.count = 0;
	body_object(b, &volume_table, &shown, slice_skip(buf_slice(&more.text), 1));
	b->text.failed |= more.text.failed;
	buf_done(&more.text);
}

static int is_on_listed_node(const struct state *s, const struct volume *v, const struct filters *f)
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (filters_exact(f, "node", h->node_id) ||
		    filters_exact(f, "node", holder_hostname(s, h)))
			return 1;
	}
	return !filters_have(f, "node");
}

static int has_listed_user(const struct list *users, const struct filters *f)
{
	for (uint32_t i = 0; i < users->count; i++) {
		const struct service *service = LIST_AT(users, struct volume_user, i)->service;

		if (filters_exact(f, "service", service->meta.id) ||
		    filters_exact(f, "service", service->spec.name))
			return 1;
	}
	return !filters_have(f, "service");
}

static void write_listed_volume(struct call *c, struct body *b, const void *object,
				const struct filters *f)
{
	const struct volume *v = object;
	struct list users;

	if (!filters_prefix(f, "name", v->name) || !is_on_listed_node(c->turn->state, v, f))
		return;
	users = volume_use_shown_users(c->turn->arena, c->turn->state, v);
	if (has_listed_user(&users, f))
		write_volume(c, b, v, &users);
}

enum api_outcome volumes_list(struct call *c)
{
	static const char *const keys[] = { "name", "node", "service", NULL };
	struct filters f;

	if (filters_read(c, keys, &f) < 0)
		return API_REPLIED;
	order_measuring(c, NULL);
	return listing_of(c, OBJECT_VOLUME, &f, write_listed_volume);
}

enum api_outcome volumes_inspect(struct call *c)
{
	const struct volume *v = volumes_find(c);
	struct list users;
	struct body b;

	if (!v)
		return API_REPLIED;
	order_measuring(c, v);
	users = volume_use_shown_users(c->turn->arena, c->turn->state, v);
	body_begin(&b);
	write_volume(c, &b, v, &users);
	return body_send(c, 200, &b);
}
