/* Implements check_health.h. */
#include "check_health.h"
#include <stdio.h>
#include <string.h>
#include "applets/manager/state/mounted.h"
#include "base/timefmt.h"
#include "check_affinity.h"
#include "check_tasks.h"
#include "check_volumes.h"
#include "contents.h"
#include "engine.h"
#include "health.h"
#include "applets/lib/model/settings.h"
#include "project_users.h"
#include "volume_users.h"
#include "witness.h"

enum {
	NEWS_S = 10, /* how long the leader may need to learn of an exit, or of a silent node */
	PAUSE_EVERY_S = 17,
	PAUSE_S = 35,
	WATCHED_MAX = 32,
	ANSWER_MAX = 1 << 20,
};

static struct watched_service {
	char id[ID_LEN + 1];
	/* seconds without enough containers: in all, and since the last fault */
	int64_t lacking_s, calm_s;
	int64_t unnamed_s;
	/* seconds with no container at all, and only a notice from this leader */
	int64_t noticed_s;
	/* That leader's term and process. The term alone repeats after each restore of the same
	 * backup. */
	uint64_t term, life;
	uint64_t working; /* the number of working containers at the last check */
} watched[WATCHED_MAX];

/* Returns the problems that the leader's `health` lists, or NULL if no leader answers. */
static const struct json *ask_leader_problems(struct sim *sim, struct arena *a)
{
	const struct json *root = NULL;
	struct buf out;

	buf_init(&out, ANSWER_MAX);
	if (health_of_leader(sim, &out) &&
	    json_parse(a, arena_copy(a, buf_slice(&out)), &root, NULL) < 0)
		sim_fail(sim, "health is no JSON");
	buf_done(&out);
	return json_get(root, "problems");
}

static bool problem_has(const struct json *p, const char *key, const char *value)
{
	return slice_is(json_string(json_get(p, key)), value);
}

/* Counts the service's containers that have worked since the last check. */
static uint64_t count_working(struct sim *sim, const struct service *s)
{
	uint64_t count = 0;

	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		for (const struct container *c = host->engine.containers; c && !host->exited;
		     c = c->next)
			count += strcmp(c->service, s->meta.id) == 0 && !c->is_paused &&
				 (c->health == NO_CHECK || c->health == HEALTHY) &&
				 (c->state == RUNNING ||
				  (c->state == EXITED && c->ended_us + SECOND >= sim->now_us));
	}
	return count;
}

static bool has_successor(const struct state *state, const struct task *t)
{
	struct state_tasks it;

	for (const struct task *o = state_service_tasks(state, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->slot == t->slot && o->meta.created_at > t->meta.created_at &&
		    (t->slot || strcmp(o->node_id, t->node_id) == 0))
			return true;
	}
	return false;
}

static uint64_t count_fit_nodes(const struct state *state)
{
	uint64_t count = 0;

	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		count += n->spec.availability == AVAILABILITY_ACTIVE &&
			 n->status.state == NODE_READY;
	}
	return count;
}

/* Returns how many containers the service should have. A task whose program has finished, or that
 * its user has stopped, needs none. */
static uint64_t count_wanted(const struct state *state, const struct service *s)
{
	uint64_t count = s->spec.mode.replicated ? *s->spec.mode.replicated->replicas : 0;
	struct state_tasks it;

	if (s->spec.mode.global)
		count = count_fit_nodes(state);
	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t && count;
	     t = state_tasks_next(&it)) {
		const struct desired_container *wish = in_place_newer_state(t->wish, s->wish);

		count -= (task_has_succeeded(t) || (wish && wish->kind == DESIRED_STOP)) &&
			 !has_successor(state, t);
	}
	return count;
}

static bool is_rolling_out(const struct service *s)
{
	return s->update_status && (s->update_status->state == UPDATE_UPDATING ||
				    s->update_status->state == UPDATE_ROLLBACK_STARTED);
}

static int64_t patience_s_of(const struct service *s)
{
	return settings_of_service(&s->spec).alert_after_ns / SECOND_NS;
}

/* Returns true if a container of the service is gone, but the engine withholds the answer from
 * which its worker would learn that. */
static bool is_end_withheld(struct sim *sim, const struct service *s)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(&sim->checks.shadow, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct host *host = check_volumes_host(sim, t->node_id);
		const char *id = t->status.container_status ?
					 t->status.container_status->container_id :
					 NULL;

		if (host && task_is_active(t) && id && !engine_find(host, slice_of(id)) &&
		    engine_withholds(host, id))
			return true;
	}
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		for (const struct container *c = host->engine.containers; c; c = c->next) {
			if ((c->state == EXITED || c->is_paused) &&
			    strcmp(c->service, s->meta.id) == 0 && engine_withholds(host, c->id))
				return true;
		}
	}
	return false;
}

/* Returns how long the leader may need to learn of a change. Runs about volumes partition and
 * replace managers for a long time. The leader then waits first for the other managers, and then
 * for the nodes that reported through them. */
static int64_t news_s_of(const struct sim *sim)
{
	return sim->plan.has_volumes && sim->plan.hosts > 1 ? 2 * NEWS_S : NEWS_S;
}

/* Demands that `health` reports the missing replicas. A problem about a rollout or a copy is not
 * enough. */
static void demand_naming(struct sim *sim, struct watched_service *w, const struct service *s,
			  const struct json *problems)
{
	const struct host *leader = seen_leader(sim);
	const int is_new_leader = w->term != leader->led_term || w->life != leader->life;
	int is_named = 0, has_alert = 0, is_unheard = 0;

	for (const struct json *p = json_first(problems); p; p = json_next(p)) {
		if (!problem_has(p, "object", w->id) || problem_has(p, "rule", "update") ||
		    problem_has(p, "rule", "copy"))
			continue;
		is_named = 1;
		is_unheard |= problem_has(p, "rule", "unheard");
		has_alert |= !problem_has(p, "severity", "notice");
	}
	w->unnamed_s = is_named ? 0 : w->unnamed_s + !is_end_withheld(sim, s);
	if (!is_named || has_alert || is_unheard || count_working(sim, s) || is_new_leader)
		w->noticed_s = 0;
	/* Restart the count: a new leader whose clock is behind the Raft log cannot know how much
	 * time has passed. */
	if (w->term && is_new_leader && host_wall_ns(leader) < sim->checks.shadow.time_ns)
		w->calm_s = 0;
	w->term = leader->led_term;
	w->life = leader->life;
	if (w->unnamed_s <= news_s_of(sim) && w->noticed_s++ <= patience_s_of(s) + NEWS_S &&
	    (has_alert || w->calm_s <= patience_s_of(s) + news_s_of(sim)))
		return;
	check_tasks_trace(sim);
	for (const struct json *p = json_first(problems); p; p = json_next(p))
		sim_trace(sim, "health: %.*s: %.*s",
			  SLICE_ARGS(json_string(json_get(p, "severity"))),
			  SLICE_ARGS(json_string(json_get(p, "text"))));
	sim_fail(sim, "%s has lacked working containers for %jd s, and health has %s", s->spec.name,
		 w->lacking_s, is_named ? "only a notice" : "no word of it");
}

static void watch_services(struct sim *sim, struct arena *a)
{
	struct watched_service before[WATCHED_MAX], *w = watched;
	const struct json *problems = NULL;

	memcpy(before, watched, sizeof(watched));
	memset(watched, 0, sizeof(watched));
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_SERVICE);
	     e && w < watched + WATCHED_MAX; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const uint64_t working = count_working(sim, s);
		const uint64_t wanted = count_wanted(&sim->checks.shadow, s);

		if (working >= wanted)
			continue;
		(void)snprintf(w->id, sizeof(w->id), "%s", s->meta.id); /* it fits */
		/* Carry the counters over from the last check, unless the service was scaled down
		 * to its working containers, and so was complete between the checks. */
		for (const struct watched_service *o = before; o < before + WATCHED_MAX; o++) {
			if (strcmp(o->id, w->id) == 0 && o->working < wanted)
				*w = *o;
		}
		w->working = working;
		/* Do not count the time of a rollout, which may lack one replica after another. */
		w->calm_s =
			sim->faults || is_end_withheld(sim, s) || (working && is_rolling_out(s)) ?
				0 :
				w->calm_s + 1;
		if (++w->lacking_s > patience_s_of(s) - NEWS_S) {
			problems = problems ? problems : ask_leader_problems(sim, a);
			if (problems)
				demand_naming(sim, w, s, problems);
		}
		w++;
	}
}

static void unpause_container(struct sim *sim, struct happening *h)
{
	(void)sim;
	for (struct container *c = h->host->engine.containers; c; c = c->next) {
		if (c->serial == h->id && c->is_paused) {
			c->is_paused = 0;
			engine_event(h->host, c, "unpause");
		}
	}
}

static void pause_some_container(struct sim *sim)
{
	struct host *host = &sim->hosts[rng_below(&sim->rng, (uint64_t)sim->host_count)];
	struct container *c = host->engine.containers;

	while (c && (c->state != RUNNING || c->told_us || !*c->task))
		c = c->next;
	if (!c || host->engine.away)
		return;
	c->is_paused = 1;
	engine_event(host, c, "pause");
	sim_at_host(host, 1, (uint64_t)PAUSE_S * SECOND, unpause_container, NULL)->id = c->serial;
}

static void look_at_health(struct sim *sim, struct happening *h)
{
	struct arena a;

	(void)h;
	arena_init(&a);
	watch_services(sim, &a);
	arena_done(&a);
	if (sim->faults && sim->seed % 3 == 0 && rng_chance(&sim->rng, 1, PAUSE_EVERY_S))
		pause_some_container(sim);
	sim_at(sim, SECOND, look_at_health, NULL);
}

void check_health_start(struct sim *sim)
{
	memset(watched, 0, sizeof(watched));
	if (sim->plan.services || sim->plan.has_volumes)
		sim_at(sim, SECOND, look_at_health, NULL);
}

void check_health_linger(struct sim *sim)
{
	int64_t wait_s = 0;

	for (const struct watched_service *w = watched; w < watched + WATCHED_MAX; w++) {
		const struct service *s = state_service(&sim->checks.shadow, w->id);

		if (s && patience_s_of(s) + NEWS_S + 1 - w->calm_s > wait_s)
			wait_s = patience_s_of(s) + NEWS_S + 1 - w->calm_s;
	}
	sim_pass(sim, (uint64_t)wait_s * SECOND);
}

/* Returns true if the id is a volume's, and its home has left the swarm: no node can copy it. */
static bool has_home_left(struct sim *sim, const char *id)
{
	const struct volume_holder *home =
		volume_home(state_find(&sim->checks.shadow, OBJECT_VOLUME, id));
	const struct host *host = home ? check_volumes_host(sim, home->node_id) : NULL;

	return host && host->exited;
}

/* Returns true if tasks were allowed to use a volume of this name on several hosts. */
static bool has_rival_data(const struct sim *sim, const char *id)
{
	const struct volume *v = state_find(&sim->checks.shadow, OBJECT_VOLUME, id);
	int count = 0;

	for (const struct host *host = sim->hosts; v && host < sim->hosts + HOSTS; host++) {
		const struct content *c = contents_find(host, v->name);

		count += c && (c->last || c->mark);
	}
	return count > 1;
}

/* Returns true if a task runs on other data than its volume's home has. That data gets no copy
 * until the operator chooses it. s may be NULL. */
static bool runs_on_rival_data(struct sim *sim, struct arena *a, const struct service *s)
{
	const struct state *state = &sim->checks.shadow;
	struct state_tasks it;

	for (const struct task *t = s ? state_service_tasks(state, s->meta.id, &it) : NULL; t;
	     t = state_tasks_next(&it)) {
		const struct list all = mounted_by_task(a, t);

		for (uint32_t i = 0; i < all.count && task_is_active(t) && t->running_at; i++) {
			const char *id = LIST_AT(&all, struct mounted, i)->id;
			const struct volume_holder *home =
				volume_home(state_find(state, OBJECT_VOLUME, id));

			if (home && strcmp(home->node_id, t->node_id) != 0 &&
			    has_rival_data(sim, id))
				return true;
		}
	}
	return false;
}

/* Returns true if a stopped volume cannot get a last copy: data that has gone or was set back is
 * not copied. */
static bool lacks_last_copy(struct sim *sim, const struct volume *v)
{
	return has_home_left(sim, v->meta.id) || check_volumes_is_behind(sim, v);
}

/* Returns true for a problem that healing the faults does not remove, and that the simulated users
 * do not fix. */
static bool is_lasting_fact(struct sim *sim, struct arena *a, const struct json *p)
{
	const struct state *state = &sim->checks.shadow;
	const struct service *s = state_service(state, json_text(a, p, "object"));
	const struct volume *v = state_find(state, OBJECT_VOLUME, json_text(a, p, "object"));

	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (*host->node_id && problem_has(p, "object", host->node_id))
			return host->exited ||
			       (sim->plan.has_projects && problem_has(p, "rule", "movable"));
	}
	if (problem_has(p, "rule", "update"))
		return !is_rolling_out(s) && s->update_status->state != UPDATE_COMPLETED;
	if (problem_has(p, "rule", "neighbours"))
		return check_affinity_is_parted(sim, json_text(a, p, "object"));
	if (problem_has(p, "rule", "project-copy")) /* it follows from the operator's files */
		return true;
	/* Accept a warning about a future failover that follows from the operator's files, or from
	 * where the data is. The simulated loss of a host checks that the prediction is right. */
	if (problem_has(p, "rule", "failover"))
		return problem_has(p, "severity", "notice") || count_fit_nodes(state) < 2 ||
		       strstr(json_text(a, p, "text"), "could be older than " COPY_AGE_LABEL);
	if (problem_has(p, "rule", "project-split") && problem_has(p, "severity", "notice"))
		return check_affinity_has_neighbours(sim, json_text(a, p, "object"));
	if (problem_has(p, "rule", "quorum"))
		return sim->checks.config.count == 2;
	/* The judge demands a copy if any other node meets the constraints. */
	if (problem_has(p, "rule", "copy") && strstr(json_text(a, p, "text"), "no other node") &&
	    sim->plan.has_volumes)
		return !judge_find_unsettled(witness_look(sim));
	if (problem_has(p, "rule", "copy") && v && sim->plan.has_volumes)
		return lacks_last_copy(sim, v);
	if (problem_has(p, "rule", "copy"))
		return count_fit_nodes(state) < 2 || runs_on_rival_data(sim, a, s) ||
		       has_home_left(sim, json_text(a, p, "object"));
	if (problem_has(p, "rule", "volume-choice") && sim->plan.has_volumes &&
	    check_volumes_is_behind(sim, v))
		/* the operator must choose between the data and a disk that may return */
		return true;
	/* Accept a choice between rival data: the managers record which data is newer only from
	 * level 2 on, and only while tasks must follow the volume. */
	if (problem_has(p, "rule", "volume-choice"))
		return (sim->plan.is_mixed || sim->plan.has_volumes) &&
		       has_rival_data(sim, json_text(a, p, "object"));
	if (problem_has(p, "rule", "volume-missing"))
		return check_volumes_is_behind(sim, v) || has_home_left(sim, v->meta.id);
	/* A failover that a host could not unpack is reported for an hour, because the next may
	 * fail, too. */
	if (problem_has(p, "rule", "volume-move"))
		return !v->move && (sim->plan.has_volumes ||
				    map_find(&sim->checks.not_unpacked, slice_of(v->name)));
	/* Accept a problem about a node. No host runs that node, because the answer to its join was
	 * lost. */
	return problem_has(p, "rule", "node") || problem_has(p, "rule", "volume-loss");
}

int check_health_is_silent(struct sim *sim, char why[256])
{
	struct arena a;

	arena_init(&a);
	const struct json *problems = ask_leader_problems(sim, &a), *p = json_first(problems);

	while (p && is_lasting_fact(sim, &a, p))
		p = json_next(p);
	if (p && sim->plan.has_volumes &&
	    (problem_has(p, "rule", "volume-choice") || problem_has(p, "rule", "copy") ||
	     problem_has(p, "rule", "volume-left")))
		volume_users_answer(sim, json_text(&a, p, "text"));
	if (p && sim->plan.has_projects && problem_has(p, "rule", "project-split"))
		project_users_answer(sim, json_text(&a, p, "text"));
	check_explain(why, "all has healed, but health says: %.200s",
		      p ? json_text(&a, p, "text") : "no leader");
	const int is_silent = problems && !p;

	arena_done(&a);
	return is_silent;
}
