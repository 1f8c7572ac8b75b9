/* Implements error_rule.h. A streak is a period in which a route answers nearly only with 5xx. Its
 * duration is measured from its first to its last error, so it does not grow while the route
 * receives no requests. */
#include "applets/manager/health/error_rule.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/history/rollback_plan.h"
#include "applets/manager/state/claims.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"

/* The precision of the times in a node's reports. */
static constexpr int64_t PERIOD_NS = SESSION_LOAD_MS * MS_NS;
/* The shortest streak of errors that is reported. A shorter one may be a single burst, or the other
 * nodes may not have reported their successful answers yet. */
static constexpr int64_t SHORTEST_NS = 2 * PERIOD_NS;
/* After the leader asks them to watch a route, the other nodes report within this time. */
static constexpr int64_t GATHER_NS = SECOND_NS;
/* A notice ends this long after the last error. */
static constexpr int64_t NOTICE_NS = 30 * SECOND_NS;
/* A release is not blamed for a route's errors if the route still worked this long after the
 * release's rollout. */
static constexpr int64_t PROVEN_NS = 30 * SECOND_NS;
/* A release is not blamed for a route's errors if the first error comes more than this long after
 * the release. */
static constexpr int64_t BLAMED_NS = SECOND_NS * 24 * 3600;

enum { FINDINGS_MAX = 100 }; /* for each severity, which is as many as `health` lists */

enum route_health { ROUTE_WORKS, ROUTE_FAILS, ROUTE_FAILS_LONG, ROUTE_HEALTHS };

/* Returns true if a task that may have given the last error still runs. */
static bool has_task_of_errors(const struct state *state, const struct failing_route *r)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, r->service_id, &it); t;
	     t = state_tasks_next(&it)) {
		const bool serves = task_is_active(t) && t->running_at && !in_place_is_at_rest(t);

		if (serves && t->running_at < r->streak.count.last_ns - PERIOD_NS)
			return true;
	}
	return false;
}

/* Classifies a route by its error streak. While new tasks have not yet shown whether they also
 * fail, the result is ROUTE_FAILS, whose notice keeps the alert open. */
static enum route_health judge_failing_route(const struct api_context *context,
					     const struct service *s, const struct failing_route *r)
{
	const struct error_count *c = &r->streak.count;
	const int64_t lasted_ns = c->last_ns - c->first_ns;

	if (c->answers < ERROR_STREAK_ANSWERS || lasted_ns < SHORTEST_NS)
		return ROUTE_WORKS;
	if (context->wall_ns - r->reported_ns < GATHER_NS)
		return ROUTE_WORKS;
	if (!service_count(context->state, s).due)
		return ROUTE_WORKS; /* a user has stopped it */
	const bool is_late = lasted_ns >= settings_of_service(&s->spec).alert_after_ns;

	if (is_late && has_task_of_errors(context->state, r))
		return ROUTE_FAILS_LONG;
	return context->wall_ns - c->last_ns < NOTICE_NS ? ROUTE_FAILS : ROUTE_WORKS;
}

/* ---- the release that it began with ---- */

/* Returns true if the route's streak of errors began with the release that was made at
 * release_ns. */
static bool began_with_release(const struct service *s, const struct failing_route *r,
			       int64_t release_ns)
{
	const struct update_status *u = s->update_status;
	const int64_t first_ns = r->streak.count.first_ns;
	int64_t rolled_out_ns = release_ns;

	if (release_ns > first_ns + PERIOD_NS || first_ns - release_ns > BLAMED_NS)
		return false;
	if (u && u->started_at >= release_ns)
		rolled_out_ns = u->completed_at ? u->completed_at : first_ns;
	return r->good_ns < rolled_out_ns + PROVEN_NS;
}

static bool is_only_scaling(const struct revision *revision)
{
	for (uint32_t i = 0; i < revision->changes.count; i++) {
		if (strcmp(revision->changes.items[i].value, "replicas") != 0)
			return false;
	}
	return revision->changes.count > 0;
}

/* Returns the stack's last release before that time, or NULL. */
static const struct revision *find_release_before(const struct state *state, const char *stack,
						  int64_t time_ns)
{
	const struct revision *found = nullptr;

	for (const struct revision *r = revisions_next(state, stack, 0);
	     r && r->meta.created_at <= time_ns; r = revisions_next(state, stack, r->number)) {
		if (!is_only_scaling(r))
			found = r;
	}
	return found;
}

static bool is_of_project(const struct service *s)
{
	return labels_get(&s->spec.labels, PERSISTENT_COMPOSE_LABEL) && revisions_stack_of(s);
}

static const char *word_stack_command(struct arena *a, const struct service *s, const char *verb)
{
	if (is_of_project(s))
		return arena_printf(a, "swarmbox compose -p %s %s", revisions_stack_of(s), verb);
	return arena_printf(a, "swarmbox stack %s %s", verb, revisions_stack_of(s));
}

/* Returns the sentences that blame a revision for the errors, or "". The text begins with a full
 * stop, to be appended to another sentence. */
static const char *blame_stack_revision(struct call *c, const struct service *s,
					const struct failing_route *r)
{
	const struct state *state = c->turn->state;
	const char *stack = revisions_stack_of(s);
	const struct revision *release =
		find_release_before(state, stack, r->streak.count.first_ns + PERIOD_NS);
	struct arena *a = c->turn->arena;

	if (!release || !began_with_release(s, r, release->meta.created_at))
		return "";
	const char *blame = arena_printf(a,
					 ". The errors began with revision %ju of "
					 "%s",
					 release->number, stack);
	const struct revision *newest = revisions_newest(state, stack);

	if (newest->restores)
		/* the newest revision is itself a rollback, so do not advise another one */
		return blame;
	if (release != newest && !has_task_of_errors(state, r))
		/* advise no rollback: a later release may already have fixed the errors */
		return blame;
	if (release != newest)
		return arena_printf(a, "%s. To choose a revision to roll back to, see '%s'", blame,
				    word_stack_command(a, s, "history"));
	if (!rollback_plan_exists(c->api, c->turn, stack))
		return blame;
	return arena_printf(a, "%s. To undo it: %s", blame, word_stack_command(a, s, "rollback"));
}

/* Returns the sentences that blame the service's last update for the errors, or "". The text begins
 * with a full stop. */
static const char *blame_service_update(struct arena *a, const struct service *s,
					const struct failing_route *r)
{
	const struct update_status *u = s->update_status;

	if (!u || u->state >= UPDATE_ROLLBACK_STARTED || !s->previous_spec)
		return "";
	if (!began_with_release(s, r, u->started_at))
		return "";
	return arena_printf(a,
			    ". The errors began with its last update. To undo it: swarmbox service "
			    "rollback %s",
			    s->spec.name);
}

/* ---- the words ---- */

/* Returns the route's first host and path, or else its name. Returns NULL if the service no longer
 * has the route. */
static const char *name_failing_route(struct call *c, const struct failing_route *r)
{
	const struct strings *served = &claims_find(deploy_routes_claims(c), r->service_id)->served;
	const char *shown = nullptr;

	for (uint32_t i = 0; i < served->count && !shown; i++) {
		struct lb_route *route;

		if (route_parse(served->items[i], &route, NULL) < 0)
			continue;
		const struct lb_settings *set = &route->set;

		if (strcmp(set->name, r->name) == 0)
			shown = arena_printf(c->turn->arena, "%s%s",
					     set->host.count ? set->host.items[0] : "",
					     set->path.count ? set->path.items[0] : "");
		route_free(route);
	}
	return shown && !*shown ? r->name : shown;
}

static const char *word_logs_command(struct arena *a, const struct service *s)
{
	const char *key = labels_get(&s->spec.labels, PROJECT_SERVICE_LABEL);

	if (key && is_of_project(s))
		return word_stack_command(a, s, arena_printf(a, "logs %s", key));
	return arena_printf(a, "swarmbox service logs %s", s->spec.name);
}

static const char *word_route_errors(struct call *c, const struct service *s,
				     const struct failing_route *r, const char *route)
{
	const struct error_count *count = &r->streak.count;
	struct arena *a = c->turn->arena;
	const char *blame = revisions_stack_of(s) ? blame_stack_revision(c, s, r) :
						    blame_service_update(a, s, r);
	char since[TIME_TEXT_MAX];

	time_format(count->first_ns / SECOND_NS * SECOND_NS, since);
	return arena_printf(a,
			    "the route %s of service %s answers with errors: %ju of %ju answers "
			    "since %s were 5xx. See '%s'%s",
			    route, s->spec.name, count->errors, count->answers, since,
			    word_logs_command(a, s), blame);
}

/* The worst route of one service. */
struct route_finding {
	enum route_health health;
	const struct failing_route *route;
	const char *shown;
};

/* Judges the routes of the service at *e, and leaves *e at the next service. */
static struct route_finding find_worst_route(struct call *c, const struct service *s,
					     struct map_entry **e)
{
	struct route_finding worst = { .health = ROUTE_WORKS };

	for (; *e && slice_has_prefix((*e)->key, s->meta.id); *e = map_next(*e)) {
		const struct failing_route *r = (*e)->value;
		const enum route_health health = judge_failing_route(c->turn, s, r);
		const char *shown = health > worst.health ? name_failing_route(c, r) : nullptr;

		if (shown)
			worst = (struct route_finding){ health, r, shown };
	}
	return worst;
}

struct list error_rule_find(struct call *c, const struct failing_routes *all)
{
	struct map_entry *e = map_first(&all->routes);
	struct list found = {};
	int counts[ROUTE_HEALTHS] = {};

	while (e) {
		const struct failing_route *first = e->value;
		const struct service *s = state_service(c->turn->state, first->service_id);

		if (!s || !scope_allows(&c->author.stacks, revisions_stack_of(s))) {
			e = map_next(e);
			continue;
		}
		const struct route_finding f = find_worst_route(c, s, &e);

		if (f.health == ROUTE_WORKS || ++counts[f.health] > FINDINGS_MAX)
			continue;
		const struct error_finding finding = {
			.service_id = s->meta.id,
			.is_late = f.health == ROUTE_FAILS_LONG,
			.text = word_route_errors(c, s, f.route, f.shown),
		};

		found.items = arena_grow(c->turn->arena, found.items, found.count, sizeof(finding));
		*LIST_AT(&found, struct error_finding, found.count++) = finding;
	}
	return found;
}
