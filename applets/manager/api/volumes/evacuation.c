/* Implements evacuation.h. A project moves as a whole. A stack's volumes move in sets, one after
 * the other, so they only prefer a common target node. A set is a group of volumes that must move
 * together. A leaver is a project or a set that must leave the node. */
#include "applets/manager/api/volumes/evacuation.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/model/move_answer.h"
#include "applets/manager/api/volumes/move_targets.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/project_placement/spreading.h"
#include "applets/manager/volumes/forecast.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/mounts/volume_alias.h"

/* ---- the forecast ---- */

static struct outlook describe_fate(struct arena *a, const struct state *s, struct fate fate)
{
	static const enum outlook_kind kinds[] = { [FATE_ELSEWHERE] = OUTLOOK_ELSEWHERE,
						   [FATE_MOVES] = OUTLOOK_MOVES,
						   [FATE_RUNS_ON] = OUTLOOK_BLOCKED,
						   [FATE_STOPS] = OUTLOOK_STOPS };

	return (struct outlook){ .kind = (int)kinds[fate.kind],
				 .host = fate.to ? node_query_name(s, fate.to) : nullptr,
				 .reason = volume_alias_rewrite(a, s, fate.why),
				 .is_held = fate.is_held };
}

enum api_outcome evacuation_forecast(struct call *c)
{
	const struct node *n = find_object(c, OBJECT_NODE);
	struct body b;

	if (!n)
		return API_REPLIED;
	const struct failover_site site = placement_site(c->turn, placement_view(c));
	const struct list all = forecast_node(&site, n);

	body_begin(&b);
	json_open_array(&b.w);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct forecast *f = LIST_AT(&all, struct forecast, i);
		const struct forecast_answer answer = {
			f->service->meta.id,
			f->service->spec.name,
			describe_fate(c->turn->arena, c->turn->state, f->drain),
			describe_fate(c->turn->arena, c->turn->state, f->outage),
			f->is_with_project,
			project_data_of_service(placement_view(c), f->service) ?
				revisions_stack_of(f->service) :
				nullptr
		};

		model_encode(&b.w, &move_answer_forecast_table, MODEL_API, &answer);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}

/* ---- what must leave ---- */

/* The order in which data leaves the node. The moves that are most likely to fail go first. Those
 * are the moves of ties (host paths that tasks need, but keep no data in), because only the move
 * shows whether the target has such a path's files. But a tie inside a folder comes after the
 * folders, because the folder's move may bring all its files. */
enum leaver_rank {
	LEAVER_PROJECT_WITH_TIE,
	LEAVER_PROJECT,
	LEAVER_TIE,
	LEAVER_FOLDER,
	LEAVER_NESTED_TIE,
	LEAVER_VOLUME,
	LEAVER_FOLLOWER, /* a project whose target node depends on another project's */
};

struct leaver {
	const char *name;
	/* the project, or NULL for a group of volumes that move together */
	const struct project_data *data;
	const struct volume *volume; /* for a group of volumes: one of them */
	const char *stack; /* the stack of that group of volumes, or "" */
	enum leaver_rank rank;
	int is_in_use;
	const struct node *to; /* the target, or NULL if there is an obstacle */
	const char *obstacle;
};

struct evacuation {
	struct call *c;
	struct pass *view;
	const char *node_id;
	struct move_search search; /* the settings that all searches for a target node share */
	struct leaver *all;
	uint32_t count;
};

static struct leaver *add_leaver(struct evacuation *e, struct leaver leaver)
{
	e->all = arena_grow(e->view->arena, e->all, e->count, sizeof(leaver));
	e->all[e->count] = leaver;
	return &e->all[e->count++];
}

static bool is_project_running(const struct evacuation *e, const struct project_data *data)
{
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(e->view->state, e->node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *s = state_service(e->view->state, t->service_id);

		if (task_is_active(t) && !in_place_is_at_rest(t) &&
		    project_data_of_service(e->view, s) == data)
			return true;
	}
	return false;
}

static enum leaver_rank rank_volume(const struct evacuation *e, const struct volume *v)
{
	const char *path = persistent_path(v->name);

	if (!persistent_is_tie(v->name))
		return path ? LEAVER_FOLDER : LEAVER_VOLUME;
	for (struct map_entry *m = state_first(e->view->state, OBJECT_VOLUME); m; m = map_next(m)) {
		const struct volume *folder = state_entry(m);

		if (*folder->name == '/' && volume_holder(folder, e->node_id) &&
		    (host_path_is_within(folder->name, path) ||
		     host_path_is_within(path, folder->name)))
			return LEAVER_NESTED_TIE;
	}
	return LEAVER_TIE;
}

static enum leaver_rank rank_project(const struct evacuation *e, const struct project_data *data,
				     enum move_role tie)
{
	if (tie == MOVE_FOLLOWS)
		return LEAVER_FOLLOWER;
	for (uint32_t i = 0; i < data->part_count; i++) {
		if (rank_volume(e, data->parts[i].volume) == LEAVER_TIE)
			return LEAVER_PROJECT_WITH_TIE;
	}
	return LEAVER_PROJECT;
}

static void list_projects(struct evacuation *e)
{
	const struct state *s = e->view->state;
	struct strings seen = { 0 };

	for (struct map_entry *m = state_service_from(s, ""); m; m = map_next(m)) {
		const struct project_data *data = project_data_of_service(e->view, state_entry(m));

		if (!data || data->is_too_large || strings_have(&seen, data->names.items[0]))
			continue;
		seen = strings_with(e->view->arena, &seen, data->names.items[0]);
		const enum move_role tie = move_check_find_role(e->view, data, e->node_id);

		if (tie != MOVE_NOT_NEEDED)
			add_leaver(e, (struct leaver){ data->names.items[0], data, .stack = "",
						       .rank = rank_project(e, data, tie),
						       .is_in_use = is_project_running(e, data) });
	}
}

static bool is_at_home_on(const struct volume *v, const char *node_id)
{
	return volume_home(v) && volume_home(v) == volume_holder(v, node_id);
}

static bool has_pinned_user(const struct list *users)
{
	uint32_t i = 0;

	while (i < users->count && !LIST_AT(users, struct volume_user, i)->is_pinned)
		i++;
	return i < users->count;
}

/* Returns the stack of the services that use the volume, or the volume's own stack if no service
 * uses it; or "". The volumes of replicas 2 and higher get no stack, so that replicas with their
 * own data do not gather on one node. */
static const char *find_stack(const struct evacuation *e, const struct volume *v)
{
	const struct list users = volume_use_users(e->view->arena, e->view->state, v->name);
	const char *own = labels_get(&v->labels, VOLUME_STACK_LABEL);
	struct slice key = slice_of(v->key);

	for (uint32_t i = 0; i < users.count; i++) {
		const struct volume_user *u = LIST_AT(&users, struct volume_user, i);

		if (u->slot <= 1 && revisions_stack_of(u->service))
			return revisions_stack_of(u->service);
	}
	if (persistent_path(v->name) && key.len)
		own = arena_str(e->view->arena, slice_cut(&key, ':'));
	return own && !users.count ? own : "";
}

/* Returns true if an unused folder's files move, or have moved, as part of an outer folder. Moving
 * the inner folder separately would create two diverging copies. */
static bool is_carried_along(const struct evacuation *e, const struct volume *inner)
{
	const struct state *s = e->view->state;

	for (struct map_entry *m = state_first(s, OBJECT_VOLUME); m; m = map_next(m)) {
		const struct volume *v = state_entry(m);

		if (v == inner || *v->name != '/' || !host_path_is_within(inner->name, v->name) ||
		    !volume_holder(v, e->node_id))
			continue;
		const struct list users = volume_use_users(e->view->arena, s, v->name);

		if (has_pinned_user(&users))
			return true;
	}
	return false;
}

static struct leaver *find_set(const struct evacuation *e, const struct volume *v)
{
	for (uint32_t i = 0; i < e->count; i++) {
		if (e->all[i].volume && strings_have(&e->all[i].volume->set, v->name))
			return &e->all[i];
	}
	return NULL;
}

static void add_volume(struct evacuation *e, const struct volume *v)
{
	struct arena *a = e->view->arena;
	const struct list users = volume_use_users(a, e->view->state, v->name);
	const enum leaver_rank rank = rank_volume(e, v);
	struct leaver *set = find_set(e, v);

	if (!users.count && (persistent_is_tie(v->name) || is_carried_along(e, v)))
		return;
	if (!set)
		set = add_leaver(e, (struct leaver){ v->name, NULL, v, "", .rank = rank });
	if (strcmp(v->name, set->name) < 0) {
		set->name = v->name;
		set->volume = v;
	}
	set->rank = rank < set->rank ? rank : set->rank;
	set->stack = *set->stack ? set->stack : find_stack(e, v);
	set->is_in_use |= has_pinned_user(&users) && pinned_is_in_use(e->view->state, v);
}

static int compare_leavers(const void *left, const void *right)
{
	const struct leaver *a = left, *b = right;

	if (a->rank != b->rank)
		return a->rank < b->rank ? -1 : 1;
	return strcmp(a->stack, b->stack) ? strcmp(a->stack, b->stack) : strcmp(a->name, b->name);
}

/* Returns the names of the unused volumes that the listed projects take along. */
static struct strings list_idle_volumes(const struct evacuation *e)
{
	struct strings names = { 0 };

	for (const struct leaver *p = e->all; p && p < e->all + e->count; p++) {
		if (!slice_is(slice_of(project_home_id(e->view, p->name)), e->node_id))
			continue;
		const struct list idle = project_data_list_idle(e->view, p->data, e->node_id);

		for (uint32_t i = 0; i < idle.count; i++)
			names = strings_with(e->view->arena, &names,
					     (*LIST_AT(&idle, const struct volume *, i))->name);
	}
	return names;
}

static void list_leavers(struct evacuation *e)
{
	list_projects(e);
	const struct strings idle = list_idle_volumes(e);

	for (struct map_entry *m = state_first(e->view->state, OBJECT_VOLUME); m; m = map_next(m)) {
		const struct volume *v = state_entry(m);

		if (is_at_home_on(v, e->node_id) && !project_data_moving_with(e->view, v) &&
		    !strings_have(&idle, v->name))
			add_volume(e, v);
	}
	if (e->count)
		qsort(e->all, e->count, sizeof(*e->all), compare_leavers);
}

/* ---- where to ---- */

/* Returns true if the projects must move together, because a volume of `other` is among the volumes
 * that always move with a volume of `one`. */
static bool share_set(const struct project_data *one, const struct project_data *other)
{
	for (uint32_t i = 0; i < one->part_count; i++) {
		const struct strings *set = &one->parts[i].volume->set;

		for (uint32_t n = 0; n < set->count; n++) {
			if (project_data_part(other, set->items[n]))
				return true;
		}
	}
	return false;
}

static struct list list_companions(const struct evacuation *e, const struct leaver *p)
{
	struct list all = { arena_array(e->view->arena, e->count, sizeof(void *)), 0 };

	for (const struct leaver *o = e->all; o < e->all + e->count; o++) {
		if (o != p && o->data && share_set(p->data, o->data))
			*LIST_AT(&all, const struct project_data *, all.count++) = o->data;
	}
	return all;
}

static void choose_for_project(struct evacuation *e, struct leaver *p)
{
	const struct state *s = e->view->state;
	const struct node *only =
		state_node(s, move_check_find_only_target(e->view, p->data, e->node_id));
	struct move_search search = e->search;

	search.data = p->data;
	search.companions = list_companions(e, p);
	search.emptied = e->node_id;
	search.preferred = move_check_find_preferred(e->view, p->data, e->node_id);
	if (!only) {
		p->to = move_targets_choose(e->c, &search, &p->obstacle);
	} else if (strings_have(&search.avoided, only->meta.id)) {
		p->obstacle = "its other parts are on a node to which it could not move";
	} else {
		p->obstacle = p->data->move ? NULL : move_targets_refuse(e->c, &search, only);
		p->to = p->obstacle ? NULL : only;
	}
}

/* `set` is a group of volumes that must leave this node. Returns the node to which other data of
 * the same stack has moved or will move, or NULL. */
static const char *find_stacks_node(const struct evacuation *e, const struct leaver *set)
{
	const struct state *s = e->view->state;

	for (const struct leaver *o = e->all; o < set; o++) {
		if (o->to && strcmp(o->data ? o->name : o->stack, set->stack) == 0)
			return o->to->meta.id;
	}
	for (struct map_entry *m = state_first(s, OBJECT_VOLUME); m; m = map_next(m)) {
		const struct volume *v = state_entry(m);

		if (volume_holder(v, e->node_id) && volume_home(v) &&
		    !is_at_home_on(v, e->node_id) && strcmp(find_stack(e, v), set->stack) == 0)
			return volume_home(v)->node_id;
	}
	return NULL;
}

/* Chooses the target node for a group of volumes that move together. Prefers a node that fits all
 * volumes of their stack; only if there is none, looks for a node for this group alone. */
static void choose_for_set(struct evacuation *e, struct leaver *set)
{
	struct move_search search = e->search;

	search.preferred = *set->stack ? find_stacks_node(e, set) : NULL;
	for (const struct leaver *o = set; o < e->all + e->count; o++) {
		if (o == set || (*set->stack && strcmp(o->stack, set->stack) == 0))
			search.volumes = strings_with(e->view->arena, &search.volumes, o->name);
	}
	set->to = move_targets_choose(e->c, &search, &set->obstacle);
	if (set->to || search.volumes.count == 1)
		return;
	search.volumes.count = 1;
	set->to = move_targets_choose(e->c, &search, &set->obstacle);
}

static void write_leaver(struct call *c, struct json_writer *w, const struct leaver *x)
{
	struct planned_move move = { .kind = x->data ? PLANNED_PROJECT : PLANNED_VOLUME,
				     .name = x->name,
				     .is_in_use = x->is_in_use };

	if (x->to) {
		move.node_id = x->to->meta.id;
		move.host = monitor_node_name(x->to);
	} else {
		move.obstacle = volume_alias_rewrite(c->turn->arena, c->turn->state,
						     x->obstacle ? x->obstacle : "");
	}
	model_encode(w, &move_answer_planned_table, MODEL_API, &move);
}

enum api_outcome evacuation_moves(struct call *c)
{
	const struct node *n = find_object(c, OBJECT_NODE);
	struct arena *a = c->turn->arena;
	struct body b;

	if (!n)
		return API_REPLIED;
	struct evacuation e = { c, placement_view(c), .node_id = n->meta.id };
	struct move_search *search = &e.search;

	search->avoided = strings_with(a, &search->avoided, n->meta.id);
	for (struct slice rest = slice_of(query_text(c, "avoid")); rest.len;) {
		const struct node *avoided =
			state_node(c->turn->state, arena_str(a, slice_cut(&rest, ',')));

		if (avoided && !strings_have(&search->avoided, avoided->meta.id))
			search->avoided = strings_with(a, &search->avoided, avoided->meta.id);
	}
	list_leavers(&e);
	body_begin(&b);
	json_open_array(&b.w);
	for (struct leaver *x = e.all; x && x < e.all + e.count; x++) {
		(x->data ? choose_for_project : choose_for_set)(&e, x);
		for (uint32_t i = 0; x->to && i < (x->data ? x->data->service_count : 1); i++)
			search->planned = strings_with(a, &search->planned, x->to->meta.id);
		write_leaver(c, &b.w, x);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}

/* ---- an even spread ---- */

enum api_outcome evacuation_rebalance(struct call *c)
{
	const struct state *s = c->turn->state;
	const struct list all = spreading_plan(placement_view(c));
	struct body b;

	body_begin(&b);
	json_open_array(&b.w);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct spreading_move *m = LIST_AT(&all, struct spreading_move, i);
		const struct rebalance_move move = { m->project, node_query_name(s, m->from), m->to,
						     node_query_name(s, m->to), m->hold };

		model_encode(&b.w, &move_answer_rebalance_table, MODEL_API, &move);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}
