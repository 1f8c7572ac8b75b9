/* GET /swarm/volumes. Implements the first part of volumes.h. Viewers of the web page may ask, so
 * no answer has a volume's options: they may contain a password. */
#include "applets/manager/api/volumes/volumes.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/model/answer.h"
#include "applets/lib/model/volume_answer.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/api/backups/backup_parts.h"
#include "applets/manager/api/volumes/old_data.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/project_data.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/mounts/volume_alias.h"
#include "applets/manager/placement/node_query.h"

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
	struct pass pass = { c->turn->state, .arena = c->turn->arena, .wall_ns = c->turn->wall_ns,
			     .txn = c->turn->txn };

	event.volume = c->ref;
	const struct set_result result = set_store_command(&pass, event);

	if (!result.refusal)
		return result.member;
	fail(c, result.fault ? 500 : 409, "%s", result.refusal);
	return NULL;
}

static bool stores_volume(const struct node *n, const struct volume *v)
{
	return volume_holder(v, n->meta.id) ||
	       (v->former && slice_is(slice_of(v->former->copy.peer), n->meta.id)) ||
	       (v->copy && slice_is(slice_of(v->copy->peer), n->meta.id));
}

void volumes_order_measuring(struct call *c, const struct volume *v)
{
	const struct api_context *context = c->turn;

	if (!context->dispatch || !http_query_bool(c->query, "measure"))
		return;
	for (struct map_entry *e = state_first(context->state, OBJECT_NODE);
	     e && effects_room(context->fx) > EFFECTS_MAX / 4; e = map_next(e)) {
		const struct node *n = state_entry(e);
		struct address session = assignments_session(context->dispatch, n->meta.id);

		if (session.id && n->status.state == NODE_READY && (!v || stores_volume(n, v)) &&
		    sizes_ask(&c->api->sizes, n->meta.id, context->now_ms))
			order_node(context->fx, session,
				   &(struct session_order){
					   .measure_volumes = 1,
					   .measure_logs =
						   node_query_level(context->state, n->meta.id) >=
						   SIZES_LOGS_LEVEL });
	}
}

static int compare_holders(const void *left, const void *right)
{
	const struct volume_holder *a = left, *b = right;
	int order = strcmp(a->host, b->host);

	return order ? order : strcmp(a->node_id, b->node_id);
}

/* Returns a copy of v->holders, the hosts that have data of the volume, with their current
 * hostnames and sorted by these. */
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

/* Returns a size for an answer, in the arena; NULL for a size that is not known. */
static uint64_t *hold_size(struct call *c, int64_t bytes)
{
	return bytes < 0 ? nullptr : answer_number(c->turn->arena, (uint64_t)bytes);
}

static struct holder_answer describe_holder(struct call *c, const struct volume *v,
					    const struct volume_holder *h)
{
	const struct sizes *sizes = &c->api->sizes;
	const uint64_t former =
		h->displaced.count ? sizes_find_former(sizes, h->node_id, v->name) : 0;
	struct holder_answer out = {
		.node_id = h->node_id,
		.host = h->host,
		.node_state = (int)volume_answer_node_state(state_node(c->turn->state, h->node_id)),
		.standing = h->standing,
		.generation = h->generation,
		.is_seen = h->is_seen,
		.is_empty = h->is_empty,
		.is_shared = h->is_shared,
		.bytes = hold_size(c, sizes_find(sizes, h->node_id, v->name)),
		.err = h->err,
		.replaceable_at = h->replaceable_at,
		.left_at = h->left_at,
		.tracked = h->tracked,
		.displaced = h->displaced,
	};

	if (h->tracked.count) {
		out.has_changed_files = arena_new(c->turn->arena, sizeof(*out.has_changed_files));
		*out.has_changed_files = h->edited.count > 0;
	}
	if (former)
		out.former_bytes = answer_number(c->turn->arena, former);
	return out;
}

static struct list list_holders(struct call *c, const struct volume *v)
{
	const struct volume_holder *sorted = sort_holders(c, v);
	struct holder_answer *all = arena_array(c->turn->arena, v->holders.count + 1, sizeof(*all));

	for (uint32_t i = 0; i < v->holders.count; i++)
		all[i] = describe_holder(c, v, &sorted[i]);
	return (struct list){ all, v->holders.count };
}

static struct list list_old_data(struct call *c, const struct volume *v)
{
	const struct state *s = c->turn->state;
	const struct list found = old_data_list(c->turn->arena, s, &c->api->sizes, v);
	struct old_data_answer *all = arena_array(c->turn->arena, found.count + 1, sizeof(*all));

	for (uint32_t i = 0; i < found.count; i++) {
		const struct old_data *old = LIST_AT(&found, struct old_data, i);

		all[i] = (struct old_data_answer){
			.node_id = old->holder->node_id,
			.host = holder_hostname(s, old->holder),
			.path = old->path,
			.bytes = hold_size(c, old->bytes),
			.spared = old->safety != OLD_DATA_SAFE ? old_data_explain(old) : nullptr,
			.advice = volume_alias_rewrite(c->turn->arena, s,
						       old_data_advise(c->turn->arena, s, v, old)),
		};
	}
	return (struct list){ all, found.count };
}

/* Sums the stored bytes over all nodes, because any node may still have a copy. */
static void add_stored_bytes(struct call *c, const struct volume *v, struct volume_answer *out)
{
	const struct sizes *sizes = &c->api->sizes;
	int64_t sum = 0;

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		int64_t bytes = sizes_find_stored(sizes, n->meta.id, v->name);

		sum = bytes > INT64_MAX - sum ? INT64_MAX : sum + bytes;
		out->is_measuring |= n->status.state == NODE_READY &&
				     sizes_is_awaited(sizes, n->meta.id, c->turn->now_ms) &&
				     stores_volume(n, v);
	}
	if (sum)
		out->extra_bytes = hold_size(c, sum);
}

static struct list list_users(struct arena *a, const struct list *users)
{
	struct user_answer *all = arena_array(a, users->count + 1, sizeof(*all));

	for (uint32_t i = 0; i < users->count; i++) {
		const struct volume_user *u = LIST_AT(users, struct volume_user, i);

		all[i] = (struct user_answer){ u->service->meta.id, u->service->spec.name, u->slot,
					       u->is_pinned, u->is_scaled_down };
	}
	return (struct list){ all, users->count };
}

static struct strings list_group_tasks(struct call *c, const struct volume *v)
{
	struct pinned_tasks it = { .with_followers = 1 };
	struct arena *a = c->turn->arena;
	struct strings ids = {};
	const struct task *t;

	while ((t = pinned_next(a, c->turn->state, v->meta.id, &it))) {
		if (group_has_volume(&t->group_volumes, v->name))
			ids = strings_with(a, &ids, t->meta.id);
	}
	return ids;
}

static const struct offsite_part_status *describe_backup(struct call *c, const struct volume *v)
{
	const struct offsite_plan *plan = repository_plan(c->turn->state);

	if (!plan || !plan->is_on)
		return nullptr;
	if (!c->covered.count)
		c->covered = coverage_all(c->turn->arena, c->turn->state);
	const struct covered *part =
		coverage_find(&c->covered, RESTIC_VOLUME,
			      persistent_path(v->name) ? persistent_path(v->name) : v->name);
	struct offsite_part_status *status = arena_new(c->turn->arena, sizeof(*status));

	if (part)
		*status = backup_parts_describe(c->turn->arena, c->turn->state, part);
	else
		status->omitted = coverage_reasons[OMITS_UNUSED];
	return status;
}

static void add_host_names(const struct state *s, const struct volume *v, struct volume_answer *out)
{
	const struct volume_holder *home = volume_home(v);

	if (home) {
		out->node_id = home->node_id;
		out->host = holder_hostname(s, home);
	}
	if (v->copy && v->copy->peer)
		out->copy_host = volume_use_host(s, v, v->copy->peer);
	else if (v->finds.count)
		out->copy_host =
			volume_use_host(s, v, LIST_AT(&v->finds, struct volume_find, 0)->node_id);
	if (v->move && v->move->to)
		out->move_host = volume_use_host(s, v, v->move->to);
	if (v->former)
		out->former_copy_host = volume_use_host(s, v, v->former->copy.peer);
}

/* Adds the age of the copy that a client shows, and the forecast of a failover. */
static void add_copy_facts(struct call *c, const struct volume *v, struct volume_answer *out)
{
	const struct volume_copy *copy =
		v->former && !(v->copy && v->copy->copied_at) ? &v->former->copy : out->stored.copy;

	if (copy && copy->copied_at)
		out->copy_age_ns =
			answer_number(c->turn->arena, whole_copy_age_ns(copy, c->turn->wall_ns));
	if (!copy || !volume_home(v))
		return;
	const struct failover_site site = placement_site(c->turn, placement_view(c));
	const struct failover_forecast f = failover_forecast_find(&site, v, nullptr);

	if (f.verdict == FORECAST_FAILS_OVER)
		out->failover_host = volume_use_host(c->turn->state, v, f.to);
	out->failover_obstacle = !f.why && f.staying.count ? f.staying.items[0] : f.why;
}

/* Adds the short name under which users know the volume (its alias), and replaces volume names by
 * their aliases in the answer's sentences. */
static void add_aliases(struct arena *a, const struct state *s, struct volume_answer *out)
{
	const char *alias = volume_alias_show(a, s, out->stored.name);
	const char **texts[] = { &out->question,  &out->reason,	    &out->move_by_hand,
				 &out->loss_text, &out->stored.err, &out->failover_obstacle };

	if (alias != out->stored.name)
		out->alias = alias;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		*texts[i] = volume_alias_rewrite(a, s, *texts[i]);
}

static void write_volume(struct call *c, struct body *b, const struct volume *v,
			 const struct list *users)
{
	const struct state *s = c->turn->state;
	struct arena *a = c->turn->arena;
	const struct project_data *project = project_data_moving_with(placement_view(c), v);
	struct volume_answer answer = {
		.stored = *v,
		.state = (int)volume_use_state(a, s, v, users),
		.users = list_users(a, users),
		.group_tasks = list_group_tasks(c, v),
		.holders = list_holders(c, v),
		.old_data = list_old_data(c, v),
		.backup = describe_backup(c, v),
		.question = holder_question(a, s, v),
		.reason = users->count ? volume_use_reason(placement_view(c), v) : nullptr,
		.move_by_hand = volume_use_by_hand(a, s, v),
		.moves_with = project ? project->names.items[0] : nullptr,
		.is_file = volume_is_file(v),
		.loss_text = volume_use_loss(a, s, v),
	};

	answer.stored.holders = (struct list){};
	answer.stored.copy = whole_copy_confirmed(a, s, v);
	add_stored_bytes(c, v, &answer);
	add_host_names(s, v, &answer);
	add_copy_facts(c, v, &answer);
	add_aliases(a, s, &answer);
	model_encode(&b->w, &volume_answer_table, MODEL_API, &answer);
}

static bool is_on_listed_node(const struct state *s, const struct volume *v,
			      const struct filters *f)
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (filters_exact(f, "node", h->node_id) ||
		    filters_exact(f, "node", holder_hostname(s, h)))
			return true;
	}
	return !filters_have(f, "node");
}

static bool has_listed_user(const struct list *users, const struct filters *f)
{
	for (uint32_t i = 0; i < users->count; i++) {
		const struct service *service = LIST_AT(users, struct volume_user, i)->service;

		if (filters_exact(f, "service", service->meta.id) ||
		    filters_exact(f, "service", service->spec.name))
			return true;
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
	volumes_order_measuring(c, NULL);
	return listing_of(c, OBJECT_VOLUME, &f, write_listed_volume);
}

enum api_outcome volumes_inspect(struct call *c)
{
	const struct volume *v = volumes_find(c);
	struct list users;
	struct body b;

	if (!v)
		return API_REPLIED;
	volumes_order_measuring(c, v);
	users = volume_use_shown_users(c->turn->arena, c->turn->state, v);
	body_begin(&b);
	write_volume(c, &b, v, &users);
	return body_send(c, 200, &b);
}
