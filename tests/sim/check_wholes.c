/* Implements check_wholes.h. */
#include "check_wholes.h"
#include <string.h>
#include "check_affinity.h"
#include "check_tasks.h"
#include "check_volumes.h"
#include "health.h"
#include "applets/lib/model/project.h"
#include "witness.h"

enum { CALM_US = 5 * SECOND, HEALTH_MAX = 1 << 20 };

/* Returns the service's project if the service has one replica and no placement settings, or else
 * NULL. */
static const char *project_of_single(const struct sim *sim, const struct service *s)
{
	const struct placement *p = s->spec.task_template.placement;

	if (!s->spec.mode.replicated || *s->spec.mode.replicated->replicas != 1 ||
	    (p && (p->constraints.count || p->preferences.count || p->max_replicas)))
		return NULL;
	return check_affinity_whole(sim, s->meta.id);
}

static bool is_single_of(const struct sim *sim, const struct service *s, const char *project)
{
	return slice_is(slice_of(project_of_single(sim, s)), project);
}

/* ---- a split ---- */

static unsigned find_working_hosts(const struct sim *sim)
{
	unsigned hosts = 0;

	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		const struct node *n = state_node(&sim->checks.shadow, host->node_id);

		if (n && n->spec.availability == AVAILABILITY_ACTIVE &&
		    !witness_was_troubled(host, CALM_US))
			hosts |= 1U << host->number;
	}
	return hosts;
}

static bool is_project_split(const struct sim *sim, const char *project)
{
	const struct project_record *r = state_project(&sim->checks.shadow, project);
	unsigned hosts = 0;

	/* the move will bring the project together again */
	if (r && r->move && r->move->state == PROJECT_MOVING)
		return false;
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (is_single_of(sim, s, project))
			hosts |= check_affinity_hosts(sim, s->meta.id);
	}
	hosts &= find_working_hosts(sim);
	return (hosts & (hosts - 1)) != 0;
}

/* Returns true if the leader's `health` does not report the split project. Returns false if no
 * leader answers. */
static bool is_project_hidden(struct sim *sim, const char *project)
{
	struct buf health;

	buf_init(&health, HEALTH_MAX);
	bool is_hidden = health_of_leader(sim, &health);
	const struct json *root = NULL;
	struct arena a;

	arena_init(&a);
	if (is_hidden && json_parse(&a, buf_slice(&health), &root, NULL) < 0)
		sim_fail(sim, "health is no JSON");
	for (const struct json *p = json_first(json_get(root, "problems")); p; p = json_next(p)) {
		const char *rule = json_text(&a, p, "rule");

		if (!strstr(rule, "copy") &&
		    slice_is(slice_of(check_affinity_whole(sim, json_text(&a, p, "object"))),
			     project))
			is_hidden = false;
	}
	arena_done(&a);
	buf_done(&health);
	return is_hidden;
}

void check_wholes_look(struct sim *sim)
{
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_SERVICE);
	     e && sim->needs; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const char *project = project_of_single(sim, s);
		int *split_s = project ? check_affinity_split_s(sim, s->meta.id) : NULL;

		if (!split_s)
			continue;
		*split_s = is_project_split(sim, project) ? *split_s + 1 : 0;
		if (*split_s <= SPLIT_MAX_S)
			continue;
		*split_s = 0;
		if (!is_project_hidden(sim, project))
			continue;
		check_tasks_trace(sim);
		sim_fail(sim, "project %s runs on two hosts, and health has no word of it",
			 project);
	}
}

/* ---- the order of stops ---- */

static bool depends_on(const struct service *s, const struct service *dependency)
{
	for (uint32_t i = 0; i < s->start_after.count; i++) {
		struct slice entry = slice_of(s->start_after.items[i]);

		if (slice_is(slice_cut(&entry, ':'), dependency->spec.name))
			return true;
	}
	return false;
}

static bool must_leave(const struct sim *sim, const char *project, const struct task *t)
{
	const struct project_record *r = state_project(&sim->checks.shadow, project);
	const struct node *n = state_node(&sim->checks.shadow, t->node_id);

	if (!n || n->status.state != NODE_READY)
		return false;
	if (r && r->move && r->move->state == PROJECT_MOVING)
		return strcmp(r->move->to, t->node_id) != 0;
	return n->spec.availability == AVAILABILITY_DRAIN;
}

static bool has_served_calmly(const struct sim *sim, const struct container *c)
{
	return c->state == RUNNING && c->started_us + CALM_US < sim->now_us && !c->hangs &&
	       (c->health == NO_CHECK || c->health == HEALTHY);
}

/* Returns true if the task's container serves, and no other container of its service does. */
static bool serves_alone(const struct sim *sim, const struct host *host, const struct task *t)
{
	const struct container *c = host->engine.containers;

	while (c && !(strcmp(c->task, t->meta.id) == 0 && has_served_calmly(sim, c) && !c->told_us))
		c = c->next;
	return c && check_affinity_hosts(sim, t->service_id) == 1U << host->number;
}

static void check_stop_order(struct sim *sim, const struct service *s, const struct task *t)
{
	const struct host *host = check_volumes_host(sim, t->node_id);
	const char *project = project_of_single(sim, s);

	if (!project || !host || witness_was_troubled(host, CALM_US) ||
	    !must_leave(sim, project, t) || !serves_alone(sim, host, t) ||
	    t->spec_version != s->spec_version)
		return;
	for (const struct container *c = host->engine.containers; c; c = c->next) {
		const struct service *other = state_service(&sim->checks.shadow, c->service);

		if (!other || !has_served_calmly(sim, c) || !is_single_of(sim, other, project) ||
		    !depends_on(other, s) || depends_on(s, other))
			continue;
		check_tasks_trace(sim);
		sim_fail(sim, "%s is stopped on %s before %s, which depends on it", s->spec.name,
			 host->name, other->spec.name);
	}
}

void check_wholes_changed(struct sim *sim, const struct change *change)
{
	if (change->kind != OBJECT_TASK || !change->old || !change->object || !sim->needs)
		return;
	const struct task *old = change->old, *t = change->object;
	const struct service *s = state_service(&sim->checks.shadow, t->service_id);

	if (s && t->node_id && old->desired_state <= TASK_RUNNING &&
	    t->desired_state == TASK_SHUTDOWN)
		check_stop_order(sim, s, t);
}
