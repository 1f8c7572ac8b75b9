/* Implements failover_forecast.h. */
#include "applets/manager/volumes/failover_forecast.h"
#include <string.h>
#include "applets/lib/model/settings.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/project_data.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/pass/sole_writer.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/placement/placing.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/manager/volumes/set_store.h"

/* A node is down after three heartbeats. If it is a manager, an election may come first. */
enum { MISSED_HEARTBEATS = 3, LATE_MS = 2000, ELECTION_MS = 10000 };

/* ---- the managers ---- */

const char *failover_forecast_check_quorum(const struct failover_site *site, const char *node_id)
{
	const struct strings *voters = &site->reachable_voters;
	const uint32_t left = voters->count - (strings_have(voters, node_id) ? 1 : 0);
	const char *host = node_query_name(site->pass->state, node_id);
	struct arena *a = site->pass->arena;

	if (!site->voter_count || left > site->voter_count / 2)
		return nullptr;
	if (site->voter_count == 1)
		return arena_printf(a,
				    "%s is the only manager, so nothing starts without it: use "
				    "three managers, or keep the data on a worker",
				    host);
	return arena_printf(
		a, "without %s, only %u of %u managers would answer, which is no quorum: %s", host,
		left, site->voter_count,
		voters->count < site->voter_count ? "start the missing managers" :
						    "promote a third node");
}

static int64_t estimate_notice_ns(const struct state *s, const struct node *home)
{
	if (!home)
		return 0;
	const int64_t ms =
		(int64_t)MISSED_HEARTBEATS * settings_heartbeat_ms(state_cluster(s), home);

	return (ms + LATE_MS + (home->spec.role == ROLE_MANAGER ? ELECTION_MS : 0)) * MS_NS;
}

/* ---- the services that stay ---- */

const char *failover_forecast_check_writer(const struct failover_site *site,
					   const struct service *service, const struct task *t)
{
	const char *volume = sole_writer_volume(site->pass, &service->spec, t);

	if (!volume)
		return nullptr;
	return arena_printf(site->pass->arena,
			    "writes to the network volume %s, so it waits until its node returns "
			    "or is removed",
			    volume);
}

/* Returns why the service would not follow the data, or nullptr. service may be nullptr. */
static const char *explain_staying(const struct failover_site *site, const struct service *service)
{
	if (!service)
		return nullptr;
	const struct task first = mounted_slot_task(service, 1);
	const char *why = failover_forecast_check_writer(site, service, &first);

	if (!why)
		return nullptr;
	return arena_printf(site->pass->arena,
			    "%s %s; if two of its containers may share that volume, give it the "
			    "container label " KEEP_LABEL "=false",
			    service->spec.name, why);
}

/* Returns the project that would fail over together with v, or nullptr. */
static const struct project_data *find_following_project(struct pass *pass, const struct volume *v)
{
	const struct project_data *data = project_data_of_volume(pass, v);

	return data && project_data_is_in_set(data, project_data_part(data, v->name)) ? data :
											nullptr;
}

static void add_staying(const struct failover_site *site, const struct service *service,
			struct strings *all)
{
	const char *why = explain_staying(site, service);

	if (why && !strings_have(all, why))
		*all = strings_with(site->pass->arena, all, why);
}

/* Returns the reasons why services would not fail over with v. `set` holds the volumes that are
 * copied together with v, and may be nullptr. */
static struct strings list_staying(const struct failover_site *site, const struct volume *v,
				   const struct volume_set *set)
{
	const struct project_data *data = find_following_project(site->pass, v);
	struct strings all = {};

	for (uint32_t i = 0; set && i < set->task_count; i++)
		add_staying(site, state_service(site->pass->state, set->tasks[i]->service_id),
			    &all);
	for (uint32_t i = 0; data && i < data->service_count; i++)
		add_staying(site, data->services[i], &all);
	return all;
}

/* Returns a reason if none of the tasks that use these volumes would start on the copy's node; else
 * nullptr. */
static const char *explain_all_staying(const struct failover_site *site,
				       const struct volume_set *set)
{
	const char *why = nullptr;

	for (uint32_t i = 0; i < set->task_count && (!i || why); i++)
		why = explain_staying(site,
				      state_service(site->pass->state, set->tasks[i]->service_id));
	return why;
}

/* ---- the tasks ---- */

/* The state of a check whether the copy's node could start all tasks. */
struct starts {
	const struct failover_site *site;
	const struct volume_set *set;
	const char *from, *to; /* ids of nodes */
	const char *obstacle; /* the first lasting obstacle, or nullptr */
	const char *delay; /* the first image that may still be on its way, or nullptr */
};

/* Returns true during a move or a drain. The tasks that are prepared on the target then already
 * hold the resources. */
static bool is_leaving(const struct starts *x)
{
	const struct node *home = state_node(x->site->pass->state, x->from);

	return x->set->operation.kind != OPERATION_NONE ||
	       (home && home->spec.availability == AVAILABILITY_DRAIN);
}

static const char *check_resources(const struct starts *x, const struct task *t)
{
	struct pass *pass = x->site->pass;
	const char *why = nullptr;
	struct task next = *t;
	struct placing all;

	next.spec = *pinned_spec(pass->state, t);
	placing_init(&all, pass);
	placing_group(&all, &next);
	const struct candidate *c = placing_find(&all, x->to);

	/* Ignore a node that accepts no tasks (FILTER_CLOSED): set/failover.c reports that case. */
	if (c && c->filter != FILTER_NONE && c->filter != FILTER_CLOSED)
		why = arena_printf(pass->arena, "service %s cannot run there: %s", t->service_name,
				   placing_explain(&all, c, 1));
	placing_done(&all);
	return why;
}

static void check_image(struct starts *x, const struct task *t)
{
	const struct pass *pass = x->site->pass;
	const struct container_spec *spec = t->spec.container_spec;

	if (!x->site->images ||
	    !pushed_is_lost_with(x->site->images, pass->state, t->service_id, spec, x->from))
		return;
	const char *why = arena_printf(pass->arena, "only %s has the pushed image %s so far",
				       node_query_name(pass->state, x->from), spec->image);

	/* An image is copied to a second node only from its first task on (transfers/pushed.h), so
	 * for a new task, this is only a delay. */
	if (pass->wall_ns < time_after(t->meta.created_at, COPY_GRACE_NS))
		x->delay = x->delay ? x->delay : why;
	else
		x->obstacle = why;
}

static const char *check_local_image(const struct starts *x, const struct task *t)
{
	const struct pass *pass = x->site->pass;
	const struct container_spec *spec = t->spec.container_spec;

	if (!x->site->images ||
	    !pushed_is_local_to(x->site->images, pass->state, spec, x->from, x->to))
		return nullptr;
	return arena_printf(pass->arena,
			    "it lacks the image %s, which was built or loaded on %s: load it "
			    "there, too, or run 'swarmbox image push %s' on a manager that has it",
			    spec->image, node_query_name(pass->state, x->from), spec->image);
}

/* Checks whether t could start. needs_peer says that it can start only on the copy's node. */
static void check_start(struct starts *x, const struct task *t, bool needs_peer)
{
	if (!x->obstacle && needs_peer && !is_leaving(x))
		x->obstacle = check_resources(x, t);
	if (!x->obstacle && needs_peer)
		x->obstacle = check_local_image(x, t);
	if (!x->obstacle)
		check_image(x, t);
}

static bool is_task_in_set(const struct volume_set *set, const struct task *t)
{
	for (uint32_t i = 0; i < set->task_count; i++) {
		if (set->tasks[i] == t)
			return true;
	}
	return false;
}

static void check_followers(struct starts *x, const struct service *s)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(x->site->pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && !task_is_dead(t) && t->slot &&
		    slice_is(slice_of(t->node_id), x->from) && !is_task_in_set(x->set, t))
			check_start(x, t, false);
	}
}

static void check_starts(struct starts *x, const struct volume *v, const struct service *only)
{
	const struct project_data *data = find_following_project(x->site->pass, v);

	x->obstacle = explain_all_staying(x->site, x->set);
	for (uint32_t i = 0; i < x->set->task_count; i++) {
		const struct task *t = x->set->tasks[i];

		if (!only || strcmp(t->service_id, only->meta.id) == 0)
			check_start(x, t, true);
	}
	if (only) {
		check_followers(x, only);
	} else if (data) {
		for (uint32_t i = 0; i < data->service_count; i++)
			check_followers(x, data->services[i]);
	}
}

/* ---- the verdict ---- */

static struct failover_forecast give_verdict(enum failover_verdict verdict, const char *to,
					     const char *why)
{
	return (struct failover_forecast){ .verdict = verdict, .to = to, .why = why };
}

/* Turns the answer to SET_FORESEE into a forecast. Reports lasting obstacles first, so that `up`
 * can show them before the first copy is complete. */
static struct failover_forecast judge_outlook(const struct failover_site *site,
					      const struct volume *v, const struct service *service,
					      const struct set_result *r)
{
	const char *from = volume_home(v)->node_id;
	const struct volume_copy *copy = r->outlook.copy ? r->outlook.copy : v->copy;
	const char *to = copy && !slice_is(slice_of(copy->peer), from) ? copy->peer : nullptr;
	struct starts starts = { .site = site, .set = r->next, .from = from, .to = to };

	if (r->fault)
		return give_verdict(FORECAST_CANNOT_RUN, to, r->fault);
	if (!to)
		return give_verdict(FORECAST_NOT_YET, nullptr,
				    copy && copy->err ? copy->err :
							"no node has been chosen for "
							"its copy yet");
	if (r->outlook.obstacle && !r->outlook.awaits_copy)
		return give_verdict(FORECAST_CANNOT_RUN, to, r->outlook.obstacle);
	if (copy->obstacle)
		return give_verdict(FORECAST_CANNOT_UNPACK, to, copy->obstacle);
	check_starts(&starts, v, service);
	if (starts.obstacle)
		return give_verdict(FORECAST_CANNOT_RUN, to, starts.obstacle);
	const char *quorum = failover_forecast_check_quorum(site, from);

	if (quorum)
		return give_verdict(FORECAST_NO_QUORUM, to, quorum);
	if (!r->outlook.copy)
		return give_verdict(FORECAST_NOT_YET, to, "its first copy is not complete yet");
	const char *delay = r->outlook.obstacle ? r->outlook.obstacle : starts.delay;

	return give_verdict(delay ? FORECAST_NOT_YET : FORECAST_FAILS_OVER, to, delay);
}

struct failover_forecast failover_forecast_find(const struct failover_site *site,
						const struct volume *v,
						const struct service *service)
{
	const struct state *s = site->pass->state;
	const struct node *home = state_node(s, volume_home(v)->node_id);

	/* `up` may ask before a project's first copy is ordered. */
	if (!v->copy && !v->former)
		return (struct failover_forecast){ .verdict = FORECAST_NOT_COPIED,
						   .staying = list_staying(site, v, nullptr) };
	const struct set_result r = set_store_ask(
		site->pass, (struct set_event){ SET_FORESEE, .volume = v->name,
						.notice_ns = estimate_notice_ns(s, home) });
	struct failover_forecast f = judge_outlook(site, v, service, &r);

	if (!failover_forecast_is_blocked(&f))
		f.staying = list_staying(site, v, r.next);
	return f;
}

bool failover_forecast_is_blocked(const struct failover_forecast *f)
{
	return f->why && f->verdict != FORECAST_NOT_YET;
}

const char *failover_forecast_explain(const struct failover_site *site,
				      const struct failover_forecast *f)
{
	return arena_printf(site->pass->arena, "cannot fail over%s%s: %.400s", f->to ? " to " : "",
			    f->to ? node_query_name(site->pass->state, f->to) : "", f->why);
}
