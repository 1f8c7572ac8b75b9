/* Reads and writes a project's home. Implements project_home.h, and its part of private.h.
 *
 * Easy to get wrong: a pass places tasks before its own write is applied. So readers get the home
 * that project_home_store writes. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"

enum { LEVEL_OF_HOMES = 8 };

bool project_home_can_be_stored(const struct state *s)
{
	return state_level(s) >= LEVEL_OF_HOMES;
}

/* Returns the record's home, unless its node was removed; or nullptr. */
static const struct stored_home *read_home(const struct state *s, const char *project)
{
	const struct project_record *r = state_project(s, project);

	return r && r->home && state_node(s, r->home->node_id) ? r->home : nullptr;
}

static void write_home(struct pass *pass, const char *project, struct stored_home home)
{
	const struct project_record *old = state_project(pass->state, project);
	char *id = arena_new(pass->arena, ID_LEN + 1);

	volume_id(project, id);
	struct project_record r =
		old ? *old : (struct project_record){ .meta.id = id, .name = project };

	r.home = &home;
	txn_put(pass->txn, OBJECT_PROJECT, &r);
}

/* ---- the events ---- */

enum home_event { HOME_STAYS, HOME_MISSING, HOME_DATA_LEFT, HOME_LEADER_LEFT, HOME_PROJECT_LEFT };

static bool has_data_on(struct pass *pass, struct project_service *first, const char *node_id)
{
	return home_rules_find_tied(pass, first, TIE_DATA, node_id) ||
	       home_rules_find_tied(pass, first, TIE_SIDE_DATA, node_id);
}

static bool has_begun(const struct project_service *first)
{
	for (const struct project_service *r = first; r < first->end; r++) {
		if (r->was_placed)
			return true;
	}
	return false;
}

/* Returns true if a task waits for that node. A program with `restart: "no"` is not started again
 * elsewhere, so it waits for its host. */
static bool has_waiting_task(const struct state *s, const struct project_service *first,
			     const char *node_id)
{
	for (const struct project_service *r = first; r < first->end; r++) {
		struct state_tasks it;

		if (!r->is_single || r->is_one_off ||
		    !in_place_never_repeats(&r->service->spec.task_template))
			continue;
		for (const struct task *t = state_service_tasks(s, r->service->meta.id, &it); t;
		     t = state_tasks_next(&it)) {
			if (!task_is_dead(t) && is_same_node(t->node_id, node_id))
				return true;
		}
	}
	return false;
}

/* Returns true if the project's only data is on a removed node. It then has no home until the data
 * gets another host, or is given up. */
static bool has_data_only_on_removed_node(struct pass *pass, struct project_service *first)
{
	for (const struct project_service *r = first; r < first->end; r++) {
		if (r->is_single && r->data_id && !state_node(pass->state, r->data_id))
			return !home_rules_find_host(pass, first, TIE_DATA);
	}
	return false;
}

static enum home_event classify_home(struct pass *pass, struct project_service *first,
				     const struct stored_home *home)
{
	if (!home)
		return has_data_only_on_removed_node(pass, first) ? HOME_STAYS : HOME_MISSING;
	if (home_rules_find_tied(pass, first, TIE_DATA, home->node_id))
		return HOME_STAYS;
	if (home_rules_find_host(pass, first, TIE_DATA))
		return HOME_DATA_LEFT;
	/* Services with data on the home node, or that depend on it, wait for that node. So it
	 * stays the home, and the other services return to it. */
	if (has_data_on(pass, first, home->node_id) ||
	    home_rules_find_tied(pass, first, TIE_NEED, home->node_id))
		return HOME_STAYS;
	const char *leader_id = home->follows ? home_rules_find_leader(pass, first) : nullptr;

	if (node_query_is_open(state_node(pass->state, leader_id)))
		return is_same_node(leader_id, home->node_id) ? HOME_STAYS : HOME_LEADER_LEFT;
	if (node_fitness(pass, home->node_id) == NODE_FITS)
		return HOME_STAYS;
	if (node_fitness(pass, home->node_id) == NODE_LOST &&
	    has_waiting_task(pass->state, first, home->node_id))
		return HOME_STAYS;
	/* The home is drained or down. It stays the home until a service has found another host. */
	if (home_rules_find_host(pass, first, TIE_TASK) || !has_begun(first))
		return HOME_PROJECT_LEFT;
	return HOME_STAYS;
}

static struct stored_home decide_home(struct pass *pass, struct project_service *first,
				      const struct stored_home *old)
{
	struct stored_home home = old ? *old : (struct stored_home){};

	switch (classify_home(pass, first, old)) {
	case HOME_STAYS:
		if (home.awaited_tasks && !home_rules_count_awaited(pass, first))
			home.awaited_tasks = 0;
		break;
	case HOME_LEADER_LEFT:
		home.node_id = home_rules_find_leader(pass, first);
		home.at = pass->wall_ns;
		break;
	case HOME_MISSING:
	case HOME_DATA_LEFT:
	case HOME_PROJECT_LEFT:
		home = home_rules_choose(pass, first);
		home.follows |= old && old->follows;
		break;
	}
	return home.node_id || !old ? home : *old;
}

/* ---- reading ---- */

static bool is_moving(const struct project_service *r)
{
	return r->move && r->move->state == PROJECT_MOVING;
}

/* Returns the first volume of the project's data on that node, or nullptr. */
static const struct volume *find_volume(struct pass *pass, struct project_service *first,
					const char *node_id)
{
	const struct project_service *r = home_rules_find_tied(pass, first, TIE_DATA, node_id);

	r = r ? r : home_rules_find_tied(pass, first, TIE_SIDE_DATA, node_id);
	return r ? project_service_first_volume(pass->state, r) : nullptr;
}

/* Returns a node for the services while their home is unavailable. v is a volume on that home, or
 * nullptr. */
static const char *find_refuge(struct pass *pass, struct project_service *first,
			       const struct volume *v)
{
	const char *const hosts[] = {
		v && v->copy ? v->copy->peer : nullptr,
		home_rules_find_host(pass, first, TIE_DATA),
		home_rules_find_host(pass, first, TIE_NEED),
		home_rules_find_leader(pass, first),
		home_rules_find_host(pass, first, TIE_TASK),
	};

	for (size_t i = 0; i < sizeof(hosts) / sizeof(*hosts); i++) {
		if (node_query_is_open(state_node(pass->state, hosts[i])))
			return hosts[i];
	}
	return nullptr;
}

const struct project_home *project_home_find(struct pass *pass, const struct project_service *r)
{
	struct project_service *first = r->first;

	if (first->home)
		return first->home;
	for (struct project_service *one = first; one < r->end; one++)
		/* the rules that choose the home read what this call caches */
		(void)project_service_study(pass, one);
	const struct stored_home *old = read_home(pass->state, r->project);
	const struct stored_home stored =
		old && is_moving(r) ? *old : decide_home(pass, first, old);
	const struct volume *v = find_volume(pass, first, stored.node_id);
	struct project_home *home = first->home = arena_new(pass->arena, sizeof(*home));

	home->stored = stored;
	home->is_new = stored.node_id && !(old && is_same_node(old->node_id, stored.node_id) &&
					   old->awaited_tasks == stored.awaited_tasks);
	home->node_id = v && v->move && v->move->to ? v->move->to : stored.node_id;
	if (is_moving(r))
		home->node_id = r->move->to;
	home->refuge_id = node_query_is_open(state_node(pass->state, home->node_id)) ?
				  home->node_id :
				  find_refuge(pass, first, v);
	home->has_data = !is_moving(r) && has_data_on(pass, first, stored.node_id);
	home->is_firm = home->has_data || stored.follows ||
			(r->move && is_same_node(r->move->to, home->node_id)) ||
			home_rules_find_tied(pass, first, TIE_NEED, stored.node_id);
	home->gathers = home->node_id && project_data_exists(pass, r->project);
	return home;
}

void project_home_note_assigned(struct project_service *r)
{
	const struct project_home *home = r->first->home;

	/* If a task could not go to the project's home node, discard the cached home. It is
	 * computed again, so that the other services join that task. */
	if (home && !is_same_node(home->node_id, r->site_id))
		r->first->home = nullptr;
}

const char *project_home_id(struct pass *pass, const char *project)
{
	const struct project_service *first = project_service_first(pass, project);
	const struct stored_home *home = read_home(pass->state, project);

	if (first)
		return project_home_find(pass, first)->node_id;
	return home ? home->node_id : nullptr;
}

/* ---- writing ---- */

bool project_home_store(struct pass *pass, const char *project)
{
	const struct project_service *first = project_service_first(pass, project);
	const struct project_record *r = state_project(pass->state, project);

	if (!project_home_can_be_stored(pass->state))
		return true;
	/* A move has already written the project's record in this pass. That write causes another
	 * check of the project, so the home can be stored then. */
	if (r && txn_touches(pass->txn, OBJECT_PROJECT, r->meta.id))
		return true;
	if (!txn_has_room(pass->txn, 1))
		return false;
	if (first && !is_moving(first) && project_home_find(pass, first)->is_new)
		write_home(pass, project, first->home->stored);
	/* Drop an unused home here, because clients do not see such a record, so no command would
	 * remove it. */
	if (first || !r || !r->home || !projects_has_only_home(r) ||
	    home_rules_is_awaiting(pass, r->home))
		return true;
	struct project_record rest = *r;

	rest.home = nullptr;
	if (rest.given_images.count)
		txn_put(pass->txn, OBJECT_PROJECT, &rest);
	else
		txn_remove(pass->txn, OBJECT_PROJECT, r->meta.id, r->meta.version);
	return true;
}

/* ---- before a deploy ---- */

/* Returns a node for a project whose services give it none: its stored home if that accepts tasks,
 * or else an available node with its data; or nullptr. */
static const char *find_data_host(const struct state *s, const struct stored_home *old,
				  const struct strings *data_nodes)
{
	/* After `down`, the project keeps its home. */
	if (old && !old->awaited_tasks && node_query_is_open(state_node(s, old->node_id)) &&
	    (!data_nodes->count || strings_have(data_nodes, old->node_id)))
		return old->node_id;
	for (uint32_t i = 0; i < data_nodes->count; i++) {
		if (node_query_is_open(state_node(s, data_nodes->items[i])))
			return data_nodes->items[i];
	}
	return nullptr;
}

/* Returns a refusal if the new release would have to run beside a service with the engine's socket
 * on another host, because a release never moves a project. A project that already runs apart from
 * that service is accepted. */
static const char *explain_new_watcher(struct pass *pass, struct project_service *first,
				       const struct project_service *r)
{
	const struct project_service *watcher = home_rules_find_watcher(pass, r);
	const char *home_id = project_home_find(pass, first)->node_id;

	if (!watcher || !r->is_single)
		return nullptr;
	const char *place = project_service_place(pass->state, watcher);

	if (!node_query_is_open(state_node(pass->state, place)) || is_same_node(place, home_id))
		return nullptr;
	for (const struct project_service *o = first; o < first->end; o++) {
		if (home_rules_find_watcher(pass, o) == watcher)
			return nullptr;
	}
	const char *host = node_query_name(pass->state, place);

	return arena_printf(pass->arena,
			    "%s joins the network of %s, which has the engine's socket on %s, but "
			    "project %s runs on %s: first run 'swarmbox compose move %s', or give "
			    "the service a placement constraint",
			    r->service->spec.name, watcher->service->spec.name, host, r->project,
			    node_query_name(pass->state, home_id), host);
}

struct home_answer project_home_answer(struct pass *pass, const char *project,
				       const struct home_request *request)
{
	struct project_service *first = project_service_first(pass, project);
	struct project_service *next = project_service_sketch(pass, project, &request->specs);
	const struct project_home *present =
		first ? project_home_find(pass, first) : &(struct project_home){};
	struct home_answer answer = {
		.node_id = present->refuge_id,
		.is_settled = is_same_node(present->refuge_id, present->node_id),
	};

	if (!answer.node_id)
		answer.node_id = find_data_host(pass->state, read_home(pass->state, project),
						&request->data_nodes);
	if (!answer.node_id) {
		const struct stored_home home = home_rules_choose(pass, next);

		answer.node_id = home.node_id;
		if (home.node_id && !present->node_id && pass->txn &&
		    project_home_can_be_stored(pass->state))
			write_home(pass, project, home);
	}
	for (const struct project_service *r = next; r < next->end; r++) {
		if (!project_service_fits(pass, r, answer.node_id))
			answer.unfit =
				strings_with(pass->arena, &answer.unfit, r->service->spec.name);
		if (answer.is_settled && !answer.refusal)
			answer.refusal = explain_new_watcher(pass, first, r);
	}
	return answer;
}
