/* Implements node_problems.h. */
#include "applets/manager/health/node_problems.h"
#include <stdio.h>
#include "applets/manager/health/private.h"
#include "base/mem.h"
#include "codec/metrics.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/problem_causes.h"
#include "applets/lib/model/settings.h"

enum {
	/* the most nodes that a finding names; further nodes are only counted */
	NAMED_NODES_MAX = 3,
	/* how long a node tries to connect before it reports `not_listening` */
	REFUSED_BEFORE_S = 60,
	/* After a node's return, the tunnel needs up to three of its periodic checks to stop
	 * reporting that node as silent. */
	RETURN_SETTLES_S = 30,
	FINDINGS_MAX = 1000, /* `health` lists fewer, and a step must stay short */
	SHARED_KEY_MAX = sizeof(struct errmsg) + PROBLEM_SUBJECT_MAX + PROBLEM_DETAIL_MAX,
};

/* The nodes that report one problem. */
struct shared_problem {
	const struct problem *problem;
	const struct node *nodes[NAMED_NODES_MAX];
	const char **ids; /* the ids of all these nodes */
	uint32_t count;
};

struct refusal {
	int64_t since_ns;
	bool is_late;
};

void node_problems_forget(struct node_problems *p, const char *node_id)
{
	struct problems *list = map_remove(&p->lists, slice_of(node_id));

	if (list)
		problems_done(list);
	mem_free(list);
}

void node_problems_done(struct node_problems *p)
{
	while (p->lists.count)
		node_problems_forget(p, map_first(&p->lists)->key.data);
	map_done(&p->lists);
	map_done_with_values(&p->refusals);
	map_done_with_values(&p->returns);
}

static void forget_ended_refusals(struct node_problems *p)
{
	for (struct map_entry *e = map_first(&p->refusals), *next; e; e = next) {
		struct map_entry *list = map_first(&p->lists);

		next = map_next(e);
		while (list && !problems_find(list->value, PROBLEM_NOT_LISTENING, e->key.data))
			list = map_next(list);
		if (!list)
			mem_free(map_remove(&p->refusals, e->key));
	}
}

static void add_reported_problems(struct problems *list, const struct list *items)
{
	for (uint32_t i = 0; i < items->count && i < PROBLEMS_OF_NODE_MAX; i++)
		problems_add(list, LIST_AT(items, struct problem, i));
}

void node_problems_take(struct node_problems *p, const char *node_id,
			const struct session_problems *report)
{
	node_problems_forget(p, node_id);
	if (report->items.count || report->strays.count) {
		struct problems *list = mem_new(sizeof(*list));

		map_set(&p->lists, slice_of(node_id), list);
		add_reported_problems(list, &report->items);
		add_reported_problems(list, &report->strays);
	}
	forget_ended_refusals(p);
}

static bool is_refusal_problem(const struct problem *problem)
{
	return strcmp(problem->kind, problem_kinds[PROBLEM_NOT_LISTENING].name) == 0;
}

void node_problems_note_return(struct node_problems *p, const char *node_id)
{
	mem_free(map_set(&p->returns, slice_of(node_id), mem_new(sizeof(int64_t))));
}

static void age_returns(struct node_problems *p, int64_t wall_ns)
{
	for (struct map_entry *e = map_first(&p->returns), *next; e; e = next) {
		int64_t *since_ns = e->value;

		next = map_next(e);
		if (!*since_ns)
			*since_ns = wall_ns;
		if (wall_ns < *since_ns || wall_ns - *since_ns >= RETURN_SETTLES_S * SECOND_NS)
			mem_free(map_remove(&p->returns, e->key));
	}
}

void node_problems_age(struct node_problems *p, const struct state *state, const char *node_id,
		       int64_t wall_ns)
{
	const struct problems *list = map_get(&p->lists, slice_of(node_id));

	age_returns(p, wall_ns);
	for (struct map_entry *e = list ? map_first(&list->items) : NULL; e; e = map_next(e)) {
		const struct problem *problem = e->value;
		const struct service *s = state_service(state, problem->subject);
		struct refusal *r = map_get(&p->refusals, slice_of(problem->subject));

		if (!s || !is_refusal_problem(problem))
			continue;
		if (!r) {
			r = mem_new(sizeof(*r));
			r->since_ns = wall_ns - REFUSED_BEFORE_S * SECOND_NS;
			map_set(&p->refusals, slice_of(problem->subject), r);
		}
		r->is_late = wall_ns - r->since_ns >= settings_of_service(&s->spec).alert_after_ns;
	}
}

static enum severity severity_of_problem(const struct node_problems *p,
					 const struct problem *problem)
{
	const struct refusal *r = map_get(&p->refusals, slice_of(problem->subject));

	if (r && r->is_late && is_refusal_problem(problem))
		return SEVERITY_WARNING;
	return problem_words(problem->kind)->severity;
}

/* Returns the first problem in a node's list, or NULL if that node is down or removed. */
static struct map_entry *first_counted_problem(const struct state *state, struct map_entry *list)
{
	const struct node *n = state_node(state, list->key.data);

	if (!n || n->status.state == NODE_DOWN)
		return NULL;
	return map_first(&((const struct problems *)list->value)->items);
}

static bool is_of_kind(const struct problem *problem, enum problem_kind kind)
{
	return strcmp(problem->kind, problem_kinds[kind].name) == 0;
}

/* Returns true if a node would report this problem about another node that is switched off. */
static bool is_peers_silence(const struct problem *problem)
{
	static const enum problem_kind kinds[] = {
		PROBLEM_UDP,
		PROBLEM_ENCRYPTED,
		PROBLEM_HANDSHAKE,
		PROBLEM_PORT_UNREACHED,
		PROBLEM_ROUTE_UNREACHED,
		PROBLEM_NETWORK_UNREACHED,
		PROBLEM_DNS_UNREACHED,
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		if (is_of_kind(problem, kinds[i]))
			return true;
	}
	return false;
}

/* Returns true if the problem concerns a node that is not ready or was removed. Other nodes may
 * still try to reach a removed node. */
static bool is_about_absent_node(const struct state *state, const struct problem *problem)
{
	const struct node *other = state_node(state, problem->subject);

	if (other)
		return other->status.state != NODE_READY;
	return is_peers_silence(problem) || is_of_kind(problem, PROBLEM_FULL_UNREACHED);
}

static bool may_stem_from_outage(const struct node_problems *p, struct slice reporter_id,
				 const struct problem *problem)
{
	return is_peers_silence(problem) && (map_find(&p->returns, reporter_id) ||
					     map_find(&p->returns, slice_of(problem->subject)));
}

/* Returns false for a problem that an absent node, a recent outage or another problem explains.
 * `list` is the entry in p->lists of the node that reports the problem. */
static bool is_worth_showing(const struct node_problems *p, const struct state *state,
			     const struct map_entry *list, const struct problem *problem)
{
	const struct problems *of_subject = map_get(&p->lists, slice_of(problem->subject));

	return !is_about_absent_node(state, problem) &&
	       !may_stem_from_outage(p, list->key, problem) &&
	       !problem_causes_explain(problem, list->value, of_subject);
}

static const char *show_subject(const struct state *state, const char *subject)
{
	const struct node *n = state_node(state, subject);
	const struct service *s = state_service(state, subject);
	const struct network *network = state_network(state, subject);

	if (n)
		return monitor_node_name(n);
	if (s)
		return s->spec.name;
	return network ? network->spec.name : subject;
}

static const char *name_reporters(struct arena *a, const struct shared_problem *s)
{
	const char *text = s->count > 1 ? "nodes" : "node";

	for (uint32_t i = 0; i < s->count && i < NAMED_NODES_MAX; i++)
		text = arena_printf(a, "%s%s %s", text, i ? "," : "",
				    monitor_node_name(s->nodes[i]));
	if (s->count > NAMED_NODES_MAX)
		text = arena_printf(a, "%s and %u more", text, s->count - NAMED_NODES_MAX);
	return s->count > 1 ? arena_printf(a, "each of the %s", text) : text;
}

static struct node_finding word_finding(const struct node_problems *p,
					const struct api_context *context,
					const struct shared_problem *s)
{
	const struct problem *problem = s->problem;
	const struct problem_words *words = problem_words(problem->kind);
	const char *subject = show_subject(context->state, problem->subject);
	struct arena *a = context->arena;
	const char *reporters = problem_causes_need_all(problem->kind) ?
					"" :
					arena_printf(a, "%s: ", name_reporters(a, s));
	const struct node *peer = state_node(context->state, problem->subject);
	const bool may_be_away = peer && settings_heartbeat_ms(state_cluster(context->state),
							       peer) > HEARTBEAT_USUAL_MS;

	return (struct node_finding){
		.severity = severity_of_problem(p, problem),
		.kind = problem->kind,
		.subject = problem->subject,
		.node_id = s->nodes[0]->meta.id,
		.problem = problem,
		.nodes = { s->ids, s->count },
		.text = arena_printf(
			a, "%s%s. %s%s", reporters,
			problem_fill(a, words->cause, subject, problem->detail),
			may_be_away ?
				"First check if that node is offline: its heartbeat interval is "
				"long. " :
				"",
			problem_fill(a, words->remedy, subject, problem->detail)),
	};
}

static struct slice write_shared_key(const struct problem *problem, char key[SHARED_KEY_MAX])
{
	(void)snprintf(key, SHARED_KEY_MAX, "%s %s\t%s", problem->kind, problem->subject,
		       problem->detail); /* it fits */
	return slice_of(key);
}

static void share_problem(struct map *shared, struct arena *a, const struct node *n,
			  const struct problem *problem)
{
	char text[SHARED_KEY_MAX];
	struct shared_problem *s = map_get(shared, write_shared_key(problem, text));

	if (!s && shared->count < FINDINGS_MAX) {
		s = arena_new(a, sizeof(*s));
		s->problem = problem;
		map_set(shared, slice_of(text), s);
	}
	if (!s)
		return;
	s->ids = (const char **)arena_grow(a, (void *)s->ids, s->count, sizeof(*s->ids));
	s->ids[s->count] = n->meta.id;
	if (s->count++ < NAMED_NODES_MAX)
		s->nodes[s->count - 1] = n;
}

/* Fills an empty map with the names of the projects that have services. */
static void gather_running_projects(const struct state *state, struct map *projects)
{
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const char *name = labels_get(&s->spec.labels, PROJECT_NAME_LABEL);

		if (name)
			map_set(projects, slice_of(name), e);
	}
}

static bool is_about_unrelated_project(const struct map *projects, const struct problem *problem)
{
	return strcmp(problem->kind, problem_kinds[PROBLEM_COMPOSE].name) == 0 &&
	       !map_get(projects, slice_of(problem->detail));
}

/* Fills an empty map with a struct shared_problem, in a, for each problem that readers see. */
static void gather_shown_problems(const struct node_problems *p, const struct state *state,
				  struct arena *a, struct map *shared)
{
	struct map_entry *next;
	struct map projects;
	uint32_t running = 0;

	map_init(&projects);
	if (p->lists.count)
		gather_running_projects(state, &projects);
	for (struct map_entry *list = map_first(&p->lists); list; list = map_next(list)) {
		for (struct map_entry *e = first_counted_problem(state, list); e; e = map_next(e)) {
			if (is_about_unrelated_project(&projects, e->value))
				continue;
			if (is_worth_showing(p, state, list, e->value))
				share_problem(shared, a, state_node(state, list->key.data),
					      e->value);
		}
	}
	map_done(&projects);
	for (struct map_entry *e = state_first(state, OBJECT_NODE); e && shared->count;
	     e = map_next(e))
		running += ((const struct node *)state_entry(e))->status.state != NODE_DOWN;
	for (struct map_entry *e = map_first(shared); e; e = next) {
		const struct shared_problem *s = e->value;

		next = map_next(e);
		if (s->count < running && problem_causes_need_all(s->problem->kind))
			map_remove(shared, e->key);
	}
}

/* Returns true if a task itself reports the refused port. service_rules.c then shows the problem,
 * with the replica's name. The nodes' probes add what no task reports: published ports and other
 * runtimes. */
static bool is_reported_by_task(const struct state *state, const struct problem *problem)
{
	struct state_tasks it;

	if (!is_refusal_problem(problem))
		return false;
	const struct task *t = state_service_tasks(state, problem->subject, &it);

	while (t && condition_of_port(t) == REFUSAL_NONE)
		t = state_tasks_next(&it);
	return t != NULL;
}

void node_problems_judge(const struct node_problems *p, const struct api_context *api_context,
			 void (*found)(void *context, const struct node_finding *f), void *context)
{
	struct map shared;

	map_init(&shared);
	gather_shown_problems(p, api_context->state, api_context->arena, &shared);
	for (struct map_entry *e = map_first(&shared); e; e = map_next(e)) {
		struct node_finding finding = word_finding(p, api_context, e->value);

		if (!is_reported_by_task(api_context->state, finding.problem))
			found(context, &finding);
	}
	map_done(&shared);
}

void node_problems_metrics(const struct node_problems *p, const struct state *state,
			   struct metrics *out)
{
	char key[SHARED_KEY_MAX];
	struct map shared;
	struct arena a;
	int count = 0;

	arena_init(&a);
	map_init(&shared);
	gather_shown_problems(p, state, &a, &shared);
	for (struct map_entry *list = map_first(&p->lists); list; list = map_next(list)) {
		for (struct map_entry *e = first_counted_problem(state, list);
		     e && count < FINDINGS_MAX; e = map_next(e)) {
			const struct problem *problem = e->value;

			if (!is_worth_showing(p, state, list, problem) ||
			    !map_get(&shared, write_shared_key(problem, key)))
				continue;
			if (!count++)
				metrics_family(out,
					       "swarm_node_problem gauge A current problem of a "
					       "node; 'swarmbox health' shows its cause and "
					       "remedy.");
			metrics_sample(
				out, 1, "node rule subject severity",
				monitor_node_name(state_node(state, list->key.data)), problem->kind,
				show_subject(state, problem->subject),
				health_answer_severity_name(severity_of_problem(p, problem)));
		}
	}
	map_done(&shared);
	arena_done(&a);
}
