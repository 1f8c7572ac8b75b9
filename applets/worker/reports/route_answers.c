/* Implements route_answers.h. lb's counters begin again at 0 when lb restarts. */
#include "applets/worker/reports/route_answers.h"
#include "applets/lib/routes/route.h"
#include "applets/worker/reports/route_figures.h"
#include "base/id.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/json.h"
#include "applets/lib/model/error_streak.h"

enum {
	REPORTED_ERRORS = 2, /* a single error is normal */
	ROUTES_IN_REPORT = 500, /* so many fit into SESSION_REPORT_MAX */
	ERROR_CLASS = 5, /* 5xx: the last of a route's "responses" */
};

struct lb_counters {
	uint64_t good, errors;
};

struct route_record {
	struct lb_counters counters; /* lb's counters at the last reading */
	uint64_t reading; /* the number of the last reading that had this route */
	bool was_explained; /* the result of is_route_explained at the last reading */
	struct error_streak streak;
	struct error_count unsent;
	uint64_t good_ms; /* the start of the last period outside an error streak, or 0 */
	uint64_t mixed_ms; /* the end of the good_ms period if it also had errors, or 0 */
	/* the leader has received the route's history, and receives each further period */
	bool is_known;
	struct route_window *window; /* NULL until the route's first request */
};

static void free_route_record(struct route_record *r)
{
	mem_free(r->window);
	mem_free(r);
}

void route_answers_done(struct route_answers *all)
{
	for (struct map_entry *e = map_first(&all->routes); e; e = map_next(e))
		free_route_record(e->value);
	map_done(&all->routes);
	map_done(&all->watched);
}

/* ---- lb's counters ---- */

/* Reads a route's counters. A redirect or a refusal by lb, or a client that gave up, is not counted
 * as a good answer, because it does not show that the tasks work. */
static struct lb_counters read_lb_counters(const struct json *route)
{
	struct lb_counters counters = {};
	uint64_t unserved = 0;
	int class = 1;

	for (const struct json *e = json_first(json_get(route, "responses")); e; e = json_next(e)) {
		uint64_t count = 0;

		(void)json_to_u64(e, &count); /* else 0 */
		if (class == ERROR_CLASS)
			counters.errors = count;
		else
			counters.good += count;
		class += 1;
	}
	(void)json_to_u64(json_get(route, "unserved"), &unserved); /* else 0 */
	if (unserved <= counters.good)
		counters.good -= unserved;
	return counters;
}

/* Returns true if lb itself refuses the route's requests, for a reason that is intended or that
 * `health` already reports: the service has no task, or the route's access rules cannot be
 * applied. */
static bool is_route_explained(const struct route_answers *all, const struct json *route)
{
	const struct problems *problems = all->step->config.problems;
	const char *name = json_text(all->step->arena, route, "route");

	if (!json_first(json_get(route, "backends")))
		return true;
	return problems && problems_find(problems, PROBLEM_PROTECTION, name);
}

/* Returns when the period since the last reading began, at most SESSION_LOAD_MS ago. Only changed
 * counters are delivered, so an older reading means that lb was idle. */
static uint64_t start_of_period_ms(const struct route_answers *all)
{
	const uint64_t now_ms = all->step->now_ms;

	return now_ms - all->read_ms > SESSION_LOAD_MS ? now_ms - SESSION_LOAD_MS : all->read_ms;
}

static void add_route_period(const struct route_answers *all, struct route_record *r,
			     struct lb_counters now)
{
	const bool has_restarted = now.good < r->counters.good || now.errors < r->counters.errors;
	const struct lb_counters before = has_restarted ? (struct lb_counters){} : r->counters;
	const uint64_t start_ms = start_of_period_ms(all);
	/* A failure seldom begins exactly with a period, so its first errors are in the previous
	 * period. */
	const bool follows_errors = r->mixed_ms && start_ms - r->mixed_ms < SESSION_LOAD_MS;
	const struct error_count period = {
		.answers = now.good - before.good + now.errors - before.errors,
		.errors = now.errors - before.errors,
		.first_ns = (int64_t)(follows_errors ? r->good_ms : start_ms) * MS_NS,
		.last_ns = (int64_t)all->step->now_ms * MS_NS,
	};

	if (!period.answers)
		return;
	error_streak_add(&r->streak, &period);
	error_streak_review(&r->streak, period.last_ns);
	const bool has_worked = !r->streak.count.errors;

	if (has_worked)
		r->good_ms = start_ms;
	r->mixed_ms = has_worked && period.errors ? all->step->now_ms : 0;
	r->unsent = period;
}

static void count_route_figures(const struct route_answers *all, struct route_record *r,
				const struct json *route)
{
	struct route_figures totals = {
		.errors = r->counters.errors,
		.latency = latency_parse(json_string(json_get(route, "latency"))),
	};

	(void)json_to_u64(json_get(route, "requests"), &totals.requests); /* else 0 */
	if (!r->window && totals.requests)
		r->window = mem_new(sizeof(*r->window));
	if (r->window)
		route_figures_take(r->window, &totals, all->step->now_ms, all->readings == 1);
}

static void count_route_answers(struct route_answers *all, const struct json *route)
{
	const struct slice service = json_string(json_get(route, "service"));
	const struct slice name = json_string(json_get(route, "route"));

	if (service.len != ID_LEN || !name.len || name.len > ROUTE_NAME_MAX)
		return;
	const struct slice key = slice_of(
		arena_printf(all->step->arena, "%.*s %.*s", SLICE_ARGS(service), SLICE_ARGS(name)));
	const struct lb_counters now = read_lb_counters(route);
	const bool is_explained = is_route_explained(all, route);
	const bool is_baseline = all->readings == 1;
	struct route_record *r = map_get(&all->routes, key);

	if (!r) {
		r = mem_new(sizeof(*r));
		map_set(&all->routes, key, r);
	}
	if (!is_baseline && !is_explained && !r->was_explained)
		add_route_period(all, r, now);
	r->counters = now;
	count_route_figures(all, r, route);
	r->was_explained = is_explained;
	r->reading = all->readings;
}

static void forget_removed_routes(struct route_answers *all)
{
	for (struct map_entry *e = map_first(&all->routes), *next; e; e = next) {
		const struct route_record *r = e->value;

		next = map_next(e);
		if (r->reading != all->readings)
			free_route_record(map_remove(&all->routes, e->key));
	}
}

void route_answers_count(struct route_answers *all, struct slice lines)
{
	const bool has_file = lines.len > 0;
	struct arena scratch;

	all->readings++;
	arena_init(&scratch);
	while (lines.len) {
		const struct json *route;

		if (json_parse(&scratch, slice_cut(&lines, '\n'), &route, NULL) == 0)
			count_route_answers(all, route);
		arena_reset(&scratch);
	}
	arena_done(&scratch);
	if (has_file)
		forget_removed_routes(all);
	all->read_ms = all->step->now_ms;
	all->has_news = true;
}

/* ---- the reports ---- */

void route_answers_watch(struct route_answers *all, const struct strings *service_ids)
{
	map_done(&all->watched);
	for (uint32_t i = 0; i < service_ids->count; i++)
		map_set(&all->watched, slice_of(service_ids->items[i]), nullptr);
	all->has_news = true;
}

void route_answers_new_session(struct route_answers *all)
{
	route_answers_watch(all, &(struct strings){});
	for (struct map_entry *e = map_first(&all->routes); e; e = map_next(e))
		((struct route_record *)e->value)->is_known = false;
}

static struct slice service_of_key(struct slice key)
{
	return (struct slice){ key.data, ID_LEN };
}

static uint64_t age_of_answer_ms(const struct route_answers *all, int64_t time_ns)
{
	return all->step->now_ms - (uint64_t)(time_ns / MS_NS);
}

/* Returns true with *out if the leader needs a report of this route, and notes it as sent. */
static bool take_due_answers(const struct route_answers *all, const struct map_entry *e,
			     struct session_answers *out)
{
	struct route_record *r = e->value;

	error_streak_review(&r->streak, (int64_t)all->step->now_ms * MS_NS);
	const bool is_past = !r->is_known;
	const struct error_count count = is_past ? r->streak.count : r->unsent;
	const bool has_good_past = is_past && r->good_ms;

	r->unsent = (struct error_count){};
	r->is_known = r->streak.count.errors >= REPORTED_ERRORS ||
		      map_find(&all->watched, service_of_key(e->key));
	if (!r->is_known)
		return false;
	if (!count.answers && !has_good_past)
		return false;
	*out = (struct session_answers){
		.service_id = arena_str(all->step->arena, service_of_key(e->key)),
		.route = e->key.data + ID_LEN + 1,
		.answers = count.answers,
		.errors = count.errors,
		.first_ms = count.answers ? age_of_answer_ms(all, count.first_ns) : 0,
		.last_ms = count.answers ? age_of_answer_ms(all, count.last_ns) : 0,
		.is_past = is_past,
		.good_ms = has_good_past ? all->step->now_ms - r->good_ms : 0,
	};
	return true;
}

static void send_route_answers(const struct route_answers *all, struct list *due)
{
	if (due->count)
		status_usage(all->session, &(struct session_report){ .answers = *due });
	*due = (struct list){};
}

static struct session_figure describe_figures(struct arena *a, struct slice key,
					      const struct route_figures *sum)
{
	struct buf text;

	buf_init(&text, SESSION_REPORT_MAX);
	latency_build(&sum->latency, &text);
	const char *latency = arena_str(a, buf_slice(&text));

	buf_done(&text);
	return (struct session_figure){ arena_str(a, service_of_key(key)), key.data + ID_LEN + 1,
					sum->requests, sum->errors, latency };
}

void route_answers_send_figures(const struct route_answers *all)
{
	struct session_figures figures = {};
	struct list *items = &figures.items;
	struct arena *a = all->step->arena;

	for (struct map_entry *e = map_first(&all->routes); e; e = map_next(e)) {
		const struct route_record *r = e->value;

		if (!r->window)
			continue;
		const struct route_figures sum = route_figures_sum(r->window, all->step->now_ms);

		if (!sum.requests)
			continue;
		figures.is_partial = items->count == SESSION_FIGURES_MAX;
		if (figures.is_partial)
			break;
		items->items =
			arena_grow(a, items->items, items->count, sizeof(struct session_figure));
		*LIST_AT(items, struct session_figure, items->count++) =
			describe_figures(a, e->key, &sum);
	}
	status_usage(all->session, &(struct session_report){ .figures = &figures });
}

void route_answers_report(struct route_answers *all)
{
	struct list due = {};

	if (!all->has_news || !all->session->is_up || !all->session->synced)
		return;
	all->has_news = false;
	for (struct map_entry *e = map_first(&all->routes); e; e = map_next(e)) {
		struct session_answers answers;

		if (!take_due_answers(all, e, &answers))
			continue;
		due.items = arena_grow(all->step->arena, due.items, due.count, sizeof(answers));
		*LIST_AT(&due, struct session_answers, due.count++) = answers;
		if (due.count == ROUTES_IN_REPORT)
			send_route_answers(all, &due);
	}
	send_route_answers(all, &due);
}
