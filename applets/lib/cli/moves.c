/* Implements moves.h by polling the tasks. */
#include "applets/lib/cli/moves.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/cli/node_volumes.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/move_answer.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/lib/cli/waiting.h"
#include "base/map.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/start_outcome.h"
#include "applets/lib/model/container_state.h"

enum {
	MOVE_BEGINS_MS = 3000,	/* the leader needs a moment to begin a volume's move */
	MOVE_FAILS_MS = 20000,	/* after copies have failed for so long, the volume counts as
				 * staying */
	NEED_SETTLES_MS = 1000,	/* after a drain or a move, a task's cause may be an old one */
};

struct moves {
	struct cli *cli;
	const char *subject;	/* the node or service */
	int quiet;
	int is_eager;		/* as in struct waiting_loop */
	int (*poll)(struct moves *m);	/* returns 1 while tasks move, then 0; or an error */
	struct arena look;	/* emptied before each poll */
	struct map shown;	/* "id state" of the tasks that the user has seen */
	uint64_t moved_ms;	/* when a task last made progress */
	int64_t since_ns;	/* the start of the rebalancing or the drain, in the swarm's time */
	unsigned on_node;	/* draining: number of tasks on the node */
	struct node_volumes volumes;	/* draining: the node's volumes, in `look` */
	unsigned held;		/* draining: tasks that wait for one of them */
	unsigned kept;		/* draining: tasks that run on, because such a volume cannot move */
	struct strings needy;	/* draining: ids of the services that wait for a host, in `look` */
	/* draining: the managers' forecast for the node, in `look`; empty: it was not needed */
	struct list forecast;	/* struct forecast_answer */
	unsigned blocked;	/* draining: tasks whose project cannot leave */
	const char *runs_on;	/* rebalancing: the node of a task that should run, in `look` */
	uint64_t copying_ms;	/* draining: when a volume was last on its way */
	uint64_t slot;		/* starting: the only replica; 0: all */
	unsigned arrived, failed;	/* new tasks */
	struct errmsg msg;
};

/* Reads the tasks that pass one filter. Returns their number, or an error with m->msg. */
static int read_moving_tasks(struct moves *m, const char *key, const char *value, struct task **out)
{
	const char *filter = arena_printf(&m->look, "{\"%s\":[\"%s\"]}", key, value);
	struct objects all;
	int err = objects_list_exact(m->cli, &m->look,
				     cli_path(&m->look, "/tasks?filters=%s", filter), &task_table,
				     &all, &m->msg);

	*out = all.items;
	return err < 0 ? err : (int)all.count;
}

/* Returns a node. If it cannot be read, it has only the id as its host's name. */
static struct node read_node(struct moves *m, const char *id)
{
	struct node n;

	if (objects_get(m->cli, &m->look, cli_path(&m->look, "/nodes/%s", id), &node_table, &n,
			NULL) < 0)
		n.description.hostname = id;
	return n;
}

/* Returns the id if the service cannot be read. */
static const char *read_service_name(struct moves *m, const char *id)
{
	struct service s;

	return objects_get(m->cli, &m->look, cli_path(&m->look, "/services/%s", id), &service_table,
			   &s, NULL) < 0 ? id : s.spec.name;
}

/* Shows a new task once when it waits, runs or has failed. */
static void show_new_task(struct moves *m, const struct task *t)
{
	const char *key = arena_printf(&m->look, "%s %d", t->meta.id, t->status.state);
	const char *err = t->status.err ? t->status.err : "";
	int runs = condition_of_task(t) == SLOT_READY, failed = task_ended_badly(t);

	if (t->status.state != TASK_RUNNING && task_occupies_node(t))
		m->moved_ms = m->cli->now_ms(m->cli);
	if ((!runs && !failed && !*err) || map_set(&m->shown, slice_of(key), m))
		return;
	m->moved_ms = m->cli->now_ms(m->cli);
	m->arrived += runs != 0;
	m->failed += failed != 0;
	if (!m->quiet)
		cli_printf(m->cli, CLI_ERR, "%s.%u %s%s%s%s%.*s\n",
			   t->service_id ? read_service_name(m, t->service_id) : "",
			   (unsigned)t->slot, runs ? "runs" : failed ? "failed" : "waits",
			   runs || failed || t->node_id ? " on " : "",
			   t->node_id ? read_node(m, t->node_id).description.hostname : "",
			   *err ? ": " : "", (int)strcspn(err, "\r\n"), err);
}

static int look_at_moves(void *context, struct arena *unused, struct errmsg *msg)
{
	struct moves *m = context;

	(void)unused;	/* the result of the last look must outlast the loop */
	arena_reset(&m->look);
	const int result = m->poll(m);

	if (result > 0 && m->cli->now_ms(m->cli) > m->moved_ms + WAITING_STALL_MS)
		return errmsg_set(msg, ERR_TIMEOUT, "no task has moved for a minute (the manager "
				  "keeps trying)");
	return result < 0 ? result : !result;
}

static int wait_for_moves(struct moves *m, int (*poll)(struct moves *m))
{
	m->poll = poll;
	m->moved_ms = m->cli->now_ms(m->cli);
	map_init(&m->shown);
	const struct waiting_loop loop = { m->cli, look_at_moves, m, .is_eager = m->is_eager };
	const int result = waiting_run(&loop, &m->msg);

	map_done(&m->shown);
	if (result == 0)
		return cli_fail(m->cli, "interrupted (the tasks continue to move)");
	return result < 0 ? cli_failed(m->cli, &m->msg) : 0;
}

/* ---- a drained node ---- */

static int awaits_needed_host(const struct task *t)
{
	return task_is_active(t) && (t->status.causes & CAUSE_HOST_NEEDED);
}

/* Returns 1 if the task waits for its project's data, which stays on the drained node. */
static int awaits_project_data(const struct moves *m, const struct task *t)
{
	return task_is_active(t) && (t->status.causes & CAUSE_HOME_AWAITED) && !m->volumes.moving &&
	       node_volumes_holds_project(&m->volumes, t);
}

/* Returns 1 if the slot of old has a newer task that should run and does not run yet; 0; or an
 * error. all: the n tasks of old's service. */
static int awaits_successor(struct moves *m, const struct task *old, const struct task *all, int n)
{
	struct conditions later;

	condition_init(&later, &m->look, &(struct service){ 0 }, (size_t)n, 0);
	/* Only the slot's last task on this node was replaced by the drain. */
	for (const struct task *t = all; t < all + n; t++) {
		if (t->slot == old->slot && t->meta.created_at > old->meta.created_at &&
		    slice_is(slice_of(t->node_id), m->subject) && t->status.state != TASK_REJECTED)
			return 0;
	}
	for (const struct task *t = all; t < all + n; t++) {
		if (t->slot != old->slot || t->meta.created_at <= old->meta.created_at ||
		    (!task_is_active(t) && t->meta.updated_at < m->since_ns))
			continue;	/* an earlier drain or update may have left failures */
		/* The end of the drain tells of these, once for each project. */
		if (!awaits_needed_host(t) && !awaits_project_data(m, t))
			show_new_task(m, t);
		condition_add(&later, t);
	}
	const struct condition *c = later.slots;

	if (!later.count || !task_is_active(c->task) || c->task->status.state == TASK_RUNNING)
		return 0;
	if (awaits_needed_host(c->task)) {
		if (!strings_have(&m->needy, old->service_id))
			m->needy = strings_with(&m->look, &m->needy, old->service_id);
		return m->cli->now_ms(m->cli) < m->copying_ms + NEED_SETTLES_MS;
	}
	if ((c->task->status.causes & CAUSE_HOME_AWAITED) &&
	    node_volumes_holds(&m->volumes, c->task)) {
		m->held++;
		return 0;
	}
	if (condition_has_failed(c) || m->failed > CONDITION_FAILURES * m->on_node)
		return errmsg_set(&m->msg, ERR_IO, "replacements keep failing (the node stays "
				  "drained, and the manager keeps trying)");
	return 1;
}

static int compare_by_service(const struct task *a, const struct task *b)
{
	return slice_compare(slice_of(a->service_id), slice_of(b->service_id));
}

static int compare_by_slot(const void *left, const void *right)
{
	const struct task *a = left, *b = right;
	int order = compare_by_service(a, b);

	return order ? order : (a->slot > b->slot) - (a->slot < b->slot);
}

/* Returns 1 while volumes leave the node, 0, or an error. A large one may take hours. */
static int poll_drained_volumes(struct moves *m, int is_down)
{
	const struct node_volumes *s = &m->volumes;
	uint64_t now_ms = m->cli->now_ms(m->cli);
	int err = node_volumes_read(m->cli, &m->look, m->subject, &m->volumes, &m->msg);

	if (err < 0)
		return err;
	if (s->moving > s->failing && !is_down) {
		m->moved_ms = m->copying_ms = now_ms;
		return 1;
	}
	return !is_down && ((s->failing && now_ms < m->copying_ms + MOVE_FAILS_MS) ||
			    (s->copied && now_ms < m->copying_ms + MOVE_BEGINS_MS));
}

/* Only a project with a copy leaves as a whole. Without an answer, each task counts by itself. */
static void read_forecast(struct moves *m, int is_down)
{
	const struct cli_request r = { .path = cli_path(&m->look, "/nodes/%s/forecast",
							m->subject) };
	const struct json *answer = NULL;

	if (is_down || !(m->volumes.copied || m->volumes.moving) ||
	    cli_call_shown(m->cli, &r, &m->look, &answer, &(struct errmsg){ "" }) < 0)
		answer = NULL;
	m->forecast = answer_decode_list(&m->look, &move_answer_forecast_table, answer);
}

/* Returns the drain's outlook for a service that leaves only with its project; else NULL. */
static const struct outlook *find_departure(const struct forecast_answer *s)
{
	return s->is_with_project ? &s->drain : NULL;
}

static const struct outlook *find_departure_of_task(const struct moves *m, const struct task *t)
{
	OBJECTS_EACH(forecast_answer, s, &m->forecast)
		if (task_is_active(t) && slice_is(slice_of(t->service_id), s->service_id))
			return find_departure(s);
	return NULL;
}

static int is_blocked(const struct outlook *departure)
{
	return departure && departure->kind == OUTLOOK_BLOCKED;
}

static int poll_drain(struct moves *m)
{
	int is_down = read_node(m, m->subject).status.state == NODE_DOWN;
	struct task *old = NULL, *all = NULL;
	int moving = poll_drained_volumes(m, is_down), n = 0;
	int count = moving < 0 ? moving : read_moving_tasks(m, "node", m->subject, &old);
	const int is_stuck = !moving && !is_down && (m->volumes.failing || m->volumes.copied);

	read_forecast(m, is_down);
	m->held = m->kept = m->blocked = 0;
	m->needy = (struct strings){ 0 };
	if (count <= 0)
		return count < 0 ? count : moving;
	m->on_node = (unsigned)count;
	qsort(old, (size_t)count, sizeof(*old), compare_by_slot);
	for (const struct task *t = old; t < old + count; t++) {
		int waits;

		if (t == old || compare_by_service(t, t - 1) != 0)
			n = read_moving_tasks(m, "service", t->service_id ? t->service_id : "",
					      &all);
		if (n < 0 && n != ERR_NOT_FOUND)
			return n;
		const struct outlook *departure = find_departure_of_task(m, t);

		if (is_blocked(departure)) {
			m->blocked++;
			continue;
		}
		if (is_stuck && !departure && task_is_active(t) &&
		    node_volumes_holds(&m->volumes, t)) {
			m->kept++;
			continue;
		}
		waits = n > 0 && t->slot && !t->job_iteration && !task_ended_by_itself(t) ?
			awaits_successor(m, t, all, n) : 0;
		if (waits < 0)
			return waits;
		if (!is_down && !task_is_dead(t)) {
			waits = 1;	/* the task's own grace period limits this */
			m->moved_ms = m->cli->now_ms(m->cli);
		}
		moving |= waits || task_is_active(t);
	}
	return moving;
}

static int is_leaving_data(struct moves *m)
{
	struct cluster swarm;

	return objects_get(m->cli, &m->look, CLI_SWARM, &cluster_table, &swarm, NULL) == 0 &&
	       strcmp(objects_label(&swarm.spec.labels, VOLUMES_LABEL), "leave") == 0;
}

static void print_needy_services(struct moves *m)
{
	const struct objects all = placement_notes_read(m->cli);

	OBJECTS_EACH(service, s, &all) {
		if (strings_have(&m->needy, s->meta.id))
			cli_printf(m->cli, CLI_ERR, "service %s waits: %s\n", s->spec.name,
				   placement_notes_hold(&m->look, objects_json(&all, s)));
	}
}

static void print_blocked_projects(struct moves *m)
{
	struct strings told = { 0 };

	OBJECTS_EACH(forecast_answer, s, &m->forecast) {
		const char *why = s->drain.reason;

		if (!is_blocked(find_departure(s)) || strings_have(&told, why))
			continue;
		told = strings_with(&m->look, &told, why);
		cli_printf(m->cli, CLI_ERR, "%s\n", why);
	}
}

/* Names what the drained node still holds. Returns the exit status. */
static int report_drain(struct moves *m)
{
	const int runs_on = m->kept || m->blocked;
	const int has_data = (m->volumes.count || m->held) && (runs_on || !is_leaving_data(m));

	if (!has_data && !m->needy.count)
		return 0;
	if (has_data)	/* a project's entry also says why it runs on */
		node_volumes_print(m->cli, &m->volumes);
	else
		print_blocked_projects(m);
	if (m->needy.count)
		print_needy_services(m);
	(void)cli_fail(m->cli, "the node is drained, but services need %s: their tasks %s",
		       has_data ? "the data on it" : "it",
		       runs_on ? "keep running there until the data can move" :
				 "wait until it is active again");
	return MOVES_DATA_STAYS;
}

int moves_wait_drained(struct cli *cli, const char *node_id)
{
	struct moves m = { .cli = cli, .subject = node_id, .copying_ms = cli->now_ms(cli) };
	int status;

	arena_init(&m.look);
	m.since_ns = read_node(&m, node_id).meta.updated_at;
	status = wait_for_moves(&m, poll_drain);
	if (status == 0)
		status = report_drain(&m);
	arena_done(&m.look);
	return status;
}

/* ---- rebalancing ---- */

static int poll_rebalancing(struct moves *m)
{
	struct service service;
	struct task *all = NULL;
	int n = objects_get(m->cli, &m->look, cli_path(&m->look, "/services/%s", m->subject),
			    &service_table, &service, &m->msg);

	if (n == 0)
		n = read_moving_tasks(m, "service", m->subject, &all);
	if (n < 0)
		return n;
	m->runs_on = NULL;
	for (int i = 0; i < n; i++) {
		if (task_is_active(&all[i]))
			m->runs_on = all[i].node_id;
		if (all[i].meta.created_at > m->since_ns || all[i].status.state <= TASK_PENDING)
			show_new_task(m, &all[i]);
	}
	if (m->failed)
		return errmsg_set(&m->msg, ERR_IO, "a new task of %s failed, so no further tasks "
				  "move", m->subject);
	return service.rebalancing_since != 0;
}

/* The managers would wait until such a service runs again. */
static int is_resting(const struct task *all, int n)
{
	int rests = 0, runs = 0;

	for (int i = 0; i < n; i++) {
		rests |= task_is_active(&all[i]) && in_place_is_at_rest(&all[i]);
		runs |= task_is_active(&all[i]) && !in_place_is_at_rest(&all[i]);
	}
	return rests && !runs;
}

static void tell_of_rest(const struct moves *m)
{
	if (!m->quiet)
		cli_printf(m->cli, CLI_ERR, "%s does not move: it is not running\n", m->subject);
}

/* "0 tasks moved" does not say why a project's single service stays. */
static void explain_single(struct moves *m)
{
	const struct cli_request r = { .path = cli_path(&m->look, "/services/%s", m->subject) };
	const struct json *service;

	if (cli_call_shown(m->cli, &r, &m->look, &service, &m->msg) < 0)
		return;
	const struct json *p = json_get(service, PLACEMENT_MEMBER);

	if (!json_is_true(json_get(p, "IsSingle")))
		return;
	if (m->runs_on && slice_is(json_string(json_get(p, "HomeID")), m->runs_on))
		cli_printf(m->cli, CLI_ERR, "%s is %s on %s, its project's home: %s\n", m->subject,
			   m->arrived ? "now" : "already", json_text(&m->look, p, "Home"),
			   json_text(&m->look, p, "HomeReason"));
	else if (!m->arrived && json_get(p, "WayOut"))
		cli_printf(m->cli, CLI_ERR, "%s does not move: %s\n", m->subject,
			   placement_notes_hold(&m->look, service));
	else if (!m->arrived && !json_get(p, "RunsOn"))
		tell_of_rest(m);
	else if (!m->arrived)
		cli_printf(m->cli, CLI_ERR, "%s does not move: %s\n", m->subject,
			   json_get(p, "Split") ? json_text(&m->look, p, "Split") :
						  "its project's home cannot take it now");
}

int moves_rebalance(struct cli *cli, const char *service, int detach, int quiet)
{
	struct moves m = { .cli = cli, .subject = service, .quiet = quiet };
	const struct objects before = detach ? (struct objects){ 0 } : placement_notes_read(cli);
	struct task *all = NULL;
	int n, status = 0;

	arena_init(&m.look);
	n = read_moving_tasks(&m, "service", service, &all);
	for (int i = 0; i < n; i++) {
		if (all[i].meta.created_at > m.since_ns)
			m.since_ns = all[i].meta.created_at;
	}
	const int rests = is_resting(all, n);

	if (rests)
		tell_of_rest(&m);
	else if (n < 0 || cli_send(cli, "POST",
				   cli_path(&m.look, "/services/%s/rebalance", service), SLICE(""),
				   &m.msg) < 0)
		status = cli_failed(cli, &m.msg);
	else if (!detach)
		status = wait_for_moves(&m, poll_rebalancing);
	if (status == 0 && !detach && !quiet && !rests)
		explain_single(&m);
	if (m.arrived)
		placement_notes_warn_left(cli, &before, &(struct strings){ NULL, 0 });
	arena_done(&m.look);
	if (status == 0 && detach)
		cli_printf(cli, CLI_OUT, "%s\n", service);
	else if (status == 0)
		cli_printf(cli, CLI_OUT, "%s: %u %s moved\n", service, m.arrived,
			   m.arrived == 1 ? "task" : "tasks");
	return status;
}

/* ---- stops and starts ---- */

enum { NODE_RETURN_MS = 30000 };	/* an engine may restart meanwhile */

/* Returns 0, or an error with m->msg if the task's node cannot carry out a request now. */
static int check_node_of_wish(struct moves *m, const struct task *t)
{
	const struct node n = read_node(m, t->node_id);

	if (n.status.state != NODE_DOWN && n.status.state != NODE_DISCONNECTED)
		return 0;
	return errmsg_set(&m->msg, ERR_UNAVAILABLE, "%s: its container on %s may still run as "
			  "before, because that node or its engine does not answer "
			  "(the change applies when it returns: see 'swarmbox "
			  "health')", m->subject, n.description.hostname);
}

/* t has yet to carry out its wish. Returns 0, or an error with m->msg if it is held up. */
static int await_wish_of(struct moves *m, const struct task *t)
{
	/* A container's last end or refusal says nothing about its next start. */
	const int has_run = t->status.state == TASK_RUNNING || start_outcome_is_refused(t);

	if (t->status.err && !has_run)
		return errmsg_set(&m->msg, ERR_UNAVAILABLE, "%s: %s (the manager keeps trying)",
				  m->subject, t->status.err);
	if (!task_occupies_node(t))
		return 0;
	const uint64_t now_ms = m->cli->now_ms(m->cli);

	/* A node that works needs at most the grace period, so it is checked only now and then. */
	if (now_ms < m->moved_ms + NODE_RETURN_MS)
		return 0;
	m->moved_ms = now_ms;
	return check_node_of_wish(m, t);
}

static int poll_stop(struct moves *m)
{
	struct service service;
	struct task *all = NULL;
	int n = objects_get_exact(m->cli, &m->look, cli_path(&m->look, "/services/%s", m->subject),
				  &service_table, &service, &m->msg), waits = 0;

	if (n == 0)
		n = read_moving_tasks(m, "service", m->subject, &all);
	for (int i = 0; i < n; i++) {
		struct task *t = &all[i];

		t->wish = in_place_newer_state(t->wish, service.wish);
		if (!task_is_active(t) || !in_place_is_pending(t) ||
		    (in_place_is_stopped(t) && !task_occupies_node(t)))
			continue;
		if (await_wish_of(m, t) < 0)
			return ERR_UNAVAILABLE;
		waits = 1;
	}
	/* The managers give up the task of a node that is down, which may be only cut off. */
	for (int i = 0; i < n && !waits; i++) {
		const struct task *t = &all[i];

		if ((!m->slot || t->slot == m->slot) && !task_is_active(t) &&
		    container_state_is_up(t) && check_node_of_wish(m, t) < 0)
			return ERR_UNAVAILABLE;
	}
	return n < 0 ? n : waits;
}

static int poll_start(struct moves *m)
{
	struct service service;
	struct conditions slots;
	struct task *all = NULL;
	int n = objects_get_exact(m->cli, &m->look, cli_path(&m->look, "/services/%s", m->subject),
				  &service_table, &service, &m->msg);

	if (n == 0)
		n = read_moving_tasks(m, "service", m->subject, &all);
	if (n < 0)
		return n;
	const struct desired_container *wish = service.wish;

	condition_init(&slots, &m->look, &service, (size_t)n, 0);
	for (int i = 0; i < n; i++) {
		if (m->slot && all[i].slot != m->slot)
			continue;
		condition_add(&slots, &all[i]);
		if (m->slot)
			wish = in_place_newer_state(wish, all[i].wish);
	}
	if (!wish)
		return 0;
	const struct start_outcome outcome = start_outcome_of(&service, &slots, wish->serial);
	const struct task *t = outcome.task;

	if (outcome.failure)
		return errmsg_set(&m->msg, ERR_IO, "%s on %s: %s (see 'swarmbox service ps %s')",
				  t->slot ? arena_printf(&m->look, "%s.%ju", m->subject, t->slot) :
				  m->subject, t->node_id ?
				  read_node(m, t->node_id).description.hostname : "no node",
				  outcome.failure, m->subject);
	if (outcome.is_open && task_is_active(t) && await_wish_of(m, t) < 0)
		return ERR_UNAVAILABLE;
	return outcome.is_open;
}

int moves_wait_wish(struct cli *cli, const char *service, enum desired_action kind, uint64_t slot)
{
	struct moves m = { .cli = cli, .subject = service, .is_eager = 1, .slot = slot };
	int status;

	arena_init(&m.look);
	status = wait_for_moves(&m, kind == DESIRED_STOP ? poll_stop : poll_start);
	arena_done(&m.look);
	return status;
}
