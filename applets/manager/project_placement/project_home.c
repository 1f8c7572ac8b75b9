/* A project's home. Implements the project_home part of private.h.
 *
 * Easy to get wrong: tasks move to the home, and the home depends on where tasks are. So each rule
 * must give the same node after such a move, and no two projects may follow each other. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"
#include "applets/lib/model/interface.h"

/* Each returns the node that one service speaks for, or NULL. */
typedef const char *vote_function(struct pass *turn, const struct project_service *r);

static const char *vote_by_move(struct pass *turn, const struct project_service *r)
{
	(void)turn;
	return r->move && r->move->state == PROJECT_MOVING ? r->move->to : NULL;
}

static const char *find_data_node(struct pass *turn, const struct project_service *r)
{
	const struct volume *v = project_service_first_volume(turn->state, r);

	if (v && v->move && v->move->to)
		return v->move->to;
	return state_node(turn->state, r->data_id) ? r->data_id : NULL;
}

/* A project that an outage or a drain has sent elsewhere stays there. */
static const char *vote_by_choice(struct pass *turn, const struct project_service *r)
{
	const struct project_move *move = r->move;
	int is_there = 0, is_elsewhere = 0;

	if (!move || move->state != PROJECT_MOVED ||
	    !node_query_is_open(state_node(turn->state, move->to)))
		return NULL;
	for (const struct project_service *o = r->first; o < r->end; o++) {
		is_there |= o->is_single && is_same_node(o->site_id, move->to);
		is_elsewhere |= o->is_single && o->site_id;
	}
	return is_there || !is_elsewhere ? move->to : NULL;
}

/* The data of a service with a constraint stays behind in a failover, and must not call the project
 * back. Nor does it overrule the host that a user has chosen for the other services. */
static const char *vote_by_data(struct pass *turn, const struct project_service *r)
{
	const char *node_id = find_data_node(turn, r);

	if (!node_id || !project_data_is_placed(turn, r->service))
		return node_id;
	const char *chosen_id = vote_by_choice(turn, r);
	const bool has_other_choice = chosen_id && !is_same_node(chosen_id, node_id);

	for (const struct project_service *o = r->first; o < r->end; o++) {
		if (!has_other_choice && !find_data_node(turn, o))
			continue;
		if (project_service_is_with_home(turn, o))
			return NULL;
	}
	return node_id;
}

static const char *vote_by_need(struct pass *turn, const struct project_service *r)
{
	return project_service_pin(turn->state, r);
}

/* Returns the host that the service was first deployed to, if that can take it; else NULL. */
static const char *find_origin(struct pass *turn, const struct project_service *r)
{
	const char *origin = settings_of_service(&r->service->spec).origin;

	return node_query_is_open(state_node(turn->state, origin)) &&
			       project_service_fits(turn, r, origin) ?
		       origin :
		       NULL;
}

static const char *vote_by_origin(struct pass *turn, const struct project_service *r)
{
	return project_service_needs_host(r) ? find_origin(turn, r) : NULL;
}

/* Programs of that host may use the address, and reach it only there. */
static const char *vote_by_address(struct pass *turn, const struct project_service *r)
{
	return r->is_single && interface_is_fixed(&r->service->spec.task_template) ?
		       find_origin(turn, r) :
		       NULL;
}

/* Only an older watcher than the project's own counts. */
const struct project_service *project_home_find_watcher(struct pass *turn,
							const struct project_service *r)
{
	const struct list *watchers = project_service_watchers(turn);
	const struct project_service *found = NULL;
	int64_t oldest_ns = INT64_MAX;

	for (uint32_t i = 0; i < watchers->count; i++) {
		const struct project_service *w = *LIST_AT(watchers, struct project_service *, i);

		if (w->first == r->first && w->service->meta.created_at < oldest_ns)
			oldest_ns = w->service->meta.created_at;
	}
	for (uint32_t i = 0; i < watchers->count; i++) {
		struct project_service *w = *LIST_AT(watchers, struct project_service *, i);

		if (w->service->meta.created_at >= oldest_ns ||
		    !service_shares_network(r->service, w->service) ||
		    !project_service_place(turn->state, project_service_study(turn, w)))
			continue;
		found = w;
		oldest_ns = w->service->meta.created_at;
	}
	return found;
}

static const char *vote_by_watcher(struct pass *turn, const struct project_service *r)
{
	const struct project_service *watcher = project_home_find_watcher(turn, r);

	return watcher ? project_service_place(turn->state, watcher) : NULL;
}

static const char *vote_by_site(struct pass *turn, const struct project_service *r)
{
	(void)turn;
	return r->is_single ? r->site_id : NULL;
}

/* Only there do tasks see the changes of a read-only bind (model/projected.h). */
static const char *vote_by_source(struct pass *turn, const struct project_service *r)
{
	struct slice lines = slice_of(settings_of_service(&r->service->spec).sources_text);
	const struct node *n =
		state_node(turn->state, arena_str(turn->arena, slice_cut(&lines, '\n')));

	return node_query_is_open(n) ? n->meta.id : NULL;
}

static const char *vote_by_peer(struct pass *turn, const struct project_service *r)
{
	const struct volume *v = project_service_first_volume(turn->state, r);

	return v && v->copy ? v->copy->peer : NULL;
}

/* Returns the node with the most votes, an open one first; or NULL. Of equal nodes, that with more
 * of the project's tasks wins. */
static const char *count_votes(struct pass *turn, const struct project_service *r,
			       vote_function *vote)
{
	const uint32_t count = (uint32_t)(r->end - r->first);
	const char **votes = arena_array(turn->arena, count, sizeof(*votes));
	const char *best = NULL;
	uint64_t best_score = 0;

	for (uint32_t i = 0; i < count; i++)
		votes[i] = r->first[i].is_one_off ? NULL : vote(turn, &r->first[i]);
	for (uint32_t i = 0; i < count; i++) {
		uint64_t same = 0, tasks = 0;

		if (!votes[i] || is_same_node(votes[i], best))
			continue;
		for (uint32_t k = 0; k < count; k++) {
			same += is_same_node(votes[i], votes[k]);
			tasks += is_same_node(votes[i], r->first[k].site_id);
		}
		same += node_query_is_open(state_node(turn->state, votes[i])) ? count : 0;
		if (same * (count + 1) + tasks > best_score) {
			best = votes[i];
			best_score = same * (count + 1) + tasks;
		}
	}
	return best;
}

static const struct {
	vote_function *vote;
	int gathers; /* 0: it only chooses a first host */
} home_rules[HOME_RULES] = {
	[HOME_MOVE] = { vote_by_move, 1 },	 [HOME_DATA] = { vote_by_data, 1 },
	[HOME_PEER] = { vote_by_peer, 0 },	 [HOME_NEED] = { vote_by_need, 1 },
	[HOME_CHOICE] = { vote_by_choice, 1 },	 [HOME_ORIGIN] = { vote_by_origin, 0 },
	[HOME_WATCHER] = { vote_by_watcher, 1 }, [HOME_SITE] = { vote_by_site, 1 },
	[HOME_ADDRESS] = { vote_by_address, 0 }, [HOME_SOURCE] = { vote_by_source, 0 },
};

const char *project_home_vote(struct pass *turn, const struct project_service *r,
			      enum home_rule rule)
{
	(void)project_home_find(turn, r); /* the votes read the study of the whole project */
	return r->is_one_off ? NULL : home_rules[rule].vote(turn, r);
}

const struct project_home *project_home_find(struct pass *turn, const struct project_service *r)
{
	if (r->first->home)
		return r->first->home;
	struct project_home *home = r->first->home = arena_new(turn->arena, sizeof(*home));

	for (struct project_service *one = r->first; one < r->end; one++)
		(void)project_service_study(turn, one); /* the votes read the results */
	for (enum home_rule i = 0; i < HOME_RULES && !home->refuge_id; i++) {
		const char *node_id = count_votes(turn, r, home_rules[i].vote);

		if (!home->node_id && node_id && i != HOME_PEER) {
			home->node_id = node_id;
			home->rule = i;
			home->is_firm = i != HOME_SITE;
			home->has_data = i == HOME_DATA;
			home->gathers =
				home_rules[i].gathers && project_data_exists(turn, r->project);
		}
		if (node_query_is_open(state_node(turn->state, node_id)))
			home->refuge_id = node_id;
	}
	return home;
}

void project_home_forget(struct project_service *r)
{
	r->first->home = NULL;
}
