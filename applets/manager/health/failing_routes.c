/* Implements failing_routes.h. The nodes report at different moments, so one node's good answers
 * must not count as a recovery before the others' errors have arrived. */
#include "applets/manager/health/failing_routes.h"
#include <stdio.h>
#include "applets/manager/dispatch/assignments.h"
#include "applets/manager/pass/pass.h"
#include "applets/lib/routes/route.h"
#include "base/id.h"
#include "base/mem.h"
#include "base/timefmt.h"

enum {
	REVIEW_MS = 2 * SESSION_LOAD_MS, /* each node with traffic reports in that time */
	/* how long a route is still watched after a streak, so that the watch list does not change
	 * with each error */
	WATCH_S = 60,
	FAILING_ROUTES_MAX = 5000, /* further routes wait until one of these has recovered */
};

/* These limits keep the sums and times within 64 bits. */
static constexpr uint64_t REPORTED_ANSWERS_MAX = UINT64_C(1) << 40;
static constexpr uint64_t REPORTED_AGE_MAX_MS = UINT64_C(1) << 40;

struct stored_route {
	struct failing_route route; /* its strings point to the arrays below */
	char service_id[ID_LEN + 1], name[ROUTE_NAME_MAX + 1];
};

static void drop_failing_route(struct failing_routes *all, struct slice key)
{
	struct failing_route *r = map_remove(&all->routes, key);

	map_done(&r->nodes);
	mem_free(r);
	all->has_changed = true;
}

void failing_routes_done(struct failing_routes *all)
{
	while (all->routes.count)
		drop_failing_route(all, map_first(&all->routes)->key);
	map_done(&all->watchers);
	*all = (struct failing_routes){};
}

void failing_routes_forget_node(struct failing_routes *all, const char *node_id)
{
	/* the map is a set, so there is no value to free */
	(void)map_remove(&all->watchers, slice_of(node_id));
}

/* ---- the sums ---- */

static bool is_plausible_report(const struct state *state, const struct session_answers *a)
{
	const size_t name_len = slice_of(a->route).len;

	if (!a->service_id || !state_service(state, a->service_id))
		return false;
	if (!name_len || name_len > ROUTE_NAME_MAX)
		return false;
	if (a->errors > a->answers || a->answers > REPORTED_ANSWERS_MAX)
		return false;
	return a->last_ms <= a->first_ms && a->first_ms <= REPORTED_AGE_MAX_MS &&
	       a->good_ms <= REPORTED_AGE_MAX_MS;
}

static struct failing_route *new_failing_route(const struct session_answers *a, int64_t now_ns)
{
	struct stored_route *s = mem_new(sizeof(*s));

	(void)snprintf(s->service_id, sizeof(s->service_id), "%s", a->service_id); /* it fits */
	(void)snprintf(s->name, sizeof(s->name), "%s", a->route); /* it fits */
	s->route = (struct failing_route){ .service_id = s->service_id,
					   .name = s->name,
					   .reported_ns = now_ns,
					   .failing_ns = now_ns };
	return &s->route;
}

/* Records when the route last answered successfully on the reporting node. Ends the route's streak
 * of errors if that was after the streak began, and the node has seen no errors. */
static void note_good_past(struct failing_route *r, const struct session_answers *a, int64_t now_ns)
{
	const int64_t good_ns = now_ns - (int64_t)a->good_ms * MS_NS;

	if (good_ns > r->good_ns)
		r->good_ns = good_ns;
	if (!a->errors && good_ns > r->streak.count.first_ns)
		r->streak = (struct error_streak){};
}

static void add_reported_answers(struct failing_route *r, const struct session_answers *a,
				 int64_t now_ns)
{
	struct error_count count = {
		.answers = a->answers,
		.errors = a->errors,
		.first_ns = now_ns - (int64_t)a->first_ms * MS_NS,
		.last_ns = now_ns - (int64_t)a->last_ms * MS_NS,
	};

	if (a->good_ms)
		note_good_past(r, a, now_ns);
	if (!a->answers || count.last_ns < r->good_ns)
		return;
	if (count.first_ns < r->good_ns)
		count.first_ns = r->good_ns;
	error_streak_add(&r->streak, &count);
	if (r->streak.count.errors)
		r->failing_ns = now_ns;
	else
		r->good_ns = count.first_ns;
}

/* Returns true if these answers alone would start a streak. Occasional errors of a watched
 * service's other routes must not keep the service watched. */
static bool begins_streak(const struct session_answers *a)
{
	struct error_streak streak = {};

	error_streak_add(&streak,
			 &(struct error_count){ .answers = a->answers, .errors = a->errors });
	return streak.count.errors > 0;
}

static void take_route_answers(struct failing_routes *all, const struct pass *pass,
			       const char *node_id, const struct session_answers *a)
{
	const struct slice key =
		slice_of(arena_printf(pass->arena, "%s %s", a->service_id, a->route));
	struct failing_route *r = map_get(&all->routes, key);

	if (!r && begins_streak(a) && all->routes.count < FAILING_ROUTES_MAX) {
		r = new_failing_route(a, pass->wall_ns);
		map_set(&all->routes, key, r);
		all->has_changed = true;
	}
	if (!r)
		return;
	/* After a broken connection, the node repeats answers that are already in the sum. */
	if (a->is_past && map_find(&r->nodes, slice_of(node_id)))
		return;
	map_set(&r->nodes, slice_of(node_id), nullptr);
	add_reported_answers(r, a, pass->wall_ns);
}

static void review_failing_routes(struct failing_routes *all, const struct pass *pass)
{
	all->reviewed_ns = pass->wall_ns;
	for (struct map_entry *e = map_first(&all->routes), *next; e; e = next) {
		struct failing_route *r = e->value;

		next = map_next(e);
		error_streak_review(&r->streak, pass->wall_ns);
		const bool is_over = !r->streak.count.errors &&
				     pass->wall_ns - r->failing_ns >= WATCH_S * SECOND_NS;

		if (is_over || !state_service(pass->state, r->service_id))
			drop_failing_route(all, e->key);
	}
}

/* ---- the orders ---- */

static void write_watch_order(const struct failing_routes *all, struct arena *a, struct buf *out)
{
	const char **ids = (const char **)arena_array(a, all->routes.count + 1, sizeof(*ids));
	struct session_watch watch = { .service_ids = { ids, 0 } };
	const char *last = "";
	struct json_writer w;

	for (struct map_entry *e = map_first(&all->routes); e; e = map_next(e)) {
		const struct failing_route *r = e->value;

		if (strcmp(r->service_id, last) != 0)
			ids[watch.service_ids.count++] = r->service_id;
		last = r->service_id;
	}
	json_begin(&w, out);
	model_encode(&w, &session_order_table, MODEL_STORE,
		     &(struct session_order){ .watch = &watch });
}

static bool lacks_watch_order(const struct failing_routes *all, const struct pass *pass,
			      const struct node *n)
{
	if (map_find(&all->watchers, slice_of(n->meta.id)))
		return false;
	return assignments_session(pass->sessions, n->meta.id).id != 0;
}

static void send_watch_orders(struct failing_routes *all, const struct pass *pass)
{
	struct buf order;

	if (all->has_changed)
		map_done(&all->watchers);
	all->has_changed = false;
	buf_init(&order, JSON_TEXT_MAX);
	write_watch_order(all, pass->arena, &order);
	for (struct map_entry *e = state_first(pass->state, OBJECT_NODE); e; e = map_next(e)) {
		if (!lacks_watch_order(all, pass, state_entry(e)))
			continue;
		effects_send(pass->fx, assignments_session(pass->sessions, e->key.data),
			     buf_slice(&order));
		map_set(&all->watchers, e->key, nullptr);
	}
	buf_done(&order);
}

void failing_routes_take(struct failing_routes *all, const struct pass *pass, const char *node_id,
			 const struct list *answers)
{
	for (uint32_t i = 0; i < answers->count; i++) {
		const struct session_answers *a = LIST_AT(answers, struct session_answers, i);

		if (is_plausible_report(pass->state, a))
			take_route_answers(all, pass, node_id, a);
	}
	if (pass->wall_ns - all->reviewed_ns >= REVIEW_MS * MS_NS)
		review_failing_routes(all, pass);
	const bool has_new_watcher =
		all->routes.count && lacks_watch_order(all, pass, state_node(pass->state, node_id));

	if (all->has_changed || has_new_watcher)
		send_watch_orders(all, pass);
}
