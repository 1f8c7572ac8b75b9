/* The worker's step: passes each event to the file that handles it, then makes engine calls and
 * sends reports. See worker.h and private.h. */
#include "applets/worker/private.h"
#include "base/mem.h"
#include "codec/json.h"

/* The previous process may have ended after it wrote a task's secrets, and before it created the
 * container. If the task was removed since, only these files tell of it: treats them like a
 * container that is not assigned. */
static void add_left_files(struct worker *w, struct slice ids)
{
	while (ids.len)
		(void)task_add(w, slice_cut(&ids, '\n'));
}

struct worker *worker_new(const struct worker_config *config, uint64_t seed)
{
	struct worker *w = mem_new(sizeof(*w));

	w->config = *config;
	rng_init(&w->rng, seed);
	lines_init(&w->events);
	arena_init(&w->description_arena);
	arena_init(&w->measure_arena);
	map_init(&w->ports_errors);
	map_init(&w->tasks);
	map_init(&w->networks);
	map_init(&w->logs);
	map_init(&w->commands);
	map_init(&w->payloads);
	map_init(&w->duties);
	arena_init(&w->duties_arena);
	holdings_init(w);
	data_plane_init(&w->plane);
	w->plane.named = config->named_address;
	arena_init(&w->routes_arena);
	buf_init(&w->firewall_rules, SIZE_MAX / 2);
	add_left_files(w, config->left_files);
	return w;
}

void worker_free(struct worker *w)
{
	if (!w)
		return;
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e))
		task_free(e->value);
	for (struct map_entry *e = map_first(&w->networks); e; e = map_next(e))
		bridge_free(e->value);
	for (struct map_entry *e = map_first(&w->logs); e; e = map_next(e))
		log_stream_free(e->value);
	map_done(&w->tasks);
	map_done(&w->networks);
	map_done(&w->logs);
	commands_done(w);
	buf_done(&w->binary);
	payloads_done(w);
	duties_done(w);
	pulls_done(&w->pulls);
	stock_done(&w->stock);
	holdings_done(w);
	prune_done(w);
	arena_done(&w->description_arena);
	arena_done(&w->measure_arena);
	port_errors_done(w);
	attach_done(w);
	lines_done(&w->events);
	data_plane_done(&w->plane);
	arena_done(&w->routes_arena);
	arena_done(&w->host_networks.arena);
	buf_done(&w->firewall_rules);
	problems_done(&w->problems);
	mem_free(w);
}

int worker_knows_engine(const struct worker *w)
{
	return w->described;
}

void worker_retry_at(struct worker *w, uint64_t when_ms)
{
	if (!when_ms)
		when_ms = 1;
	if (!w->retry_ms || when_ms < w->retry_ms)
		w->retry_ms = when_ms;
}

uint64_t worker_backoff(struct worker *w, unsigned tries, uint64_t first_ms, uint64_t max_ms)
{
	uint64_t ms = tries < 16 ? first_ms << tries : max_ms;

	if (ms > max_ms)
		ms = max_ms;
	return ms - rng_below(&w->rng, ms / 4 + 1);
}

static void session_up(struct worker *w, const struct event_session_up *ev)
{
	w->session_up = 1;
	w->session = ev->id;
	w->synced = 0;
	w->news = 1;
	w->description_due = w->described;
	w->report_ms = w->sent_ms = 0;
	w->left = 0;
	w->problems_sent = 0;
	w->has_sent_problems = 0;
	holdings_want(w, 0);
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e))
		task_changed(w, e->value);
}

static void session_down(struct worker *w, const struct event_session_down *ev)
{
	if (!w->session_up || ev->id != w->session)
		return;
	w->session_up = 0;
	w->synced = 0;
	log_stream_end_all(w, NULL);
	commands_end_all(w, NULL);
	buf_done(&w->binary);
	holdings_want(w, 0);
}

/* Removes all tasks and networks that the complete assignment did not contain. */
static void remove_unassigned(struct worker *w)
{
	w->settled = w->net_check = 1;
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->generation != w->generation)
			task_remove(w, t);
	}
	for (struct map_entry *e = map_first(&w->networks); e; e = map_next(e)) {
		struct task_bridge *n = e->value;

		if (n->generation != w->generation)
			bridge_remove(w, n);
	}
}

static void assign_tasks(struct worker *w, const struct list *tasks)
{
	for (uint32_t i = 0; i < tasks->count; i++) {
		const struct task *spec = LIST_AT(tasks, struct task, i);
		struct worker_task *t = task_add(w, slice_of(spec->meta.id));

		if (t)
			task_assign(w, t, spec);
		else if (effects_room(w->fx) > EFFECTS_MAX / 2)
			effects_log(w->fx, LOG_ERROR, "task %s: more than %d tasks on this node",
				    spec->meta.id, WORKER_TASKS_MAX);
	}
}

static void take_netmap(struct worker *w, const struct session_assign *m)
{
	if (m->complete) {
		data_plane_begin(&w->plane);
		w->netmap_settled = 0;
	}
	for (uint32_t i = 0; i < m->netmap.count; i++)
		data_plane_record(&w->plane, slice_of(m->netmap.items[i]));
	if (!w->netmap_settled && !m->netmap_more) {
		data_plane_end(&w->plane);
		w->netmap_settled = 1;
	}
	if (!w->plane.news.len)
		return;
	w->net_check |= w->plane.nodes_due;	/* the ingress network waits for our address */
	port_errors_publish(w);
	kernel_netmap(w);
}

static void take_assignment(struct worker *w, const struct session_assign *m)
{
	if (!m->complete && (!w->synced || m->applies_to != w->version)) {
		if (w->synced)
			status_resync(w);
		return;
	}
	if (m->complete) {
		w->generation++;
		w->settled = 0;
		w->synced = 1;
		w->news |= w->has_early_leader;
		w->has_early_leader = 0;
	}
	w->version = m->results_in;
	if (m->complete || m->has_transfers)
		duties_assign(w, &m->transfers, m->complete);
	/* Before stopping tasks of the same message, so that they get no new connections. */
	take_netmap(w, m);
	for (uint32_t i = 0; i < m->networks.count; i++)
		bridge_assign(w, LIST_AT(&m->networks, struct network, i));
	assign_tasks(w, &m->tasks);
	for (uint32_t i = 0; i < m->removed.count; i++) {
		struct worker_task *t = task_get(w, slice_of(m->removed.items[i]));

		if (t)
			task_remove(w, t);
	}
	for (uint32_t i = 0; i < m->networks_removed.count; i++) {
		struct task_bridge *n = bridge_get(w, slice_of(m->networks_removed.items[i]));

		if (n)
			bridge_remove(w, n);
	}
	payloads_assigned(w);
	if (!w->settled && !m->more)
		remove_unassigned(w);
}

static void leave_node(struct worker *w)
{
	w->leaving = 1;
	effects_log(w->fx, LOG_INFO, "leaving: removing all containers and networks of the swarm");
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e))
		task_remove(w, e->value);
	for (struct map_entry *e = map_first(&w->networks); e; e = map_next(e))
		bridge_remove(w, e->value);
	duties_assign(w, &(struct list){ 0 }, 0);
	data_plane_leave(&w->plane);
	kernel_netmap(w);
}

/* Managers of an older version do not send the ids. */
static void tell_node(struct worker *w, const struct session_node *node,
		      const struct session_keyring *keyring)
{
	const struct strings *managers = &node->managers, *ids = &node->manager_ids;
	struct manager_address *list =
		arena_array(&w->fx->arena, managers->count, sizeof(*list));

	for (uint32_t i = 0; i < managers->count; i++)
		list[i] = (struct manager_address){
			.node_id = slice_of(i < ids->count ? ids->items[i] : NULL),
			.address = slice_of(managers->items[i]),
		};
	effects_add(w->fx, EFFECT_NODE)->node = (struct effect_node){
		.role = node->role, .renew = node->renew,
		.trust = slice_of(node->trust),
		.managers = list, .manager_count = managers->count,
		.has_keyring = 1,
		.keyring = slice_of(keyring ? keyring->data : NULL),
		.acme = keyring && keyring->acme,
	};
}

/* Returns 1 if a manager of the early version (applets/manager/legacy.h) sent the order. Its netmap
 * is one object, without networks: tasks would find no names here. */
static int is_early_order(struct arena *a, struct slice text)
{
	const struct json *order, *netmap;

	if (json_parse(a, text, &order, NULL) < 0)
		return 0;
	netmap = json_get(json_get(order, "Assign"), "Netmap");
	return netmap && json_type(netmap) == JSON_OBJECT;
}

/* Keeps the containers as they are. Asking again would only bring the same message. */
static void refuse_early_order(struct worker *w)
{
	if (!w->has_early_leader)
		effects_log(w->fx, LOG_ERROR, WORKER_EARLY_LEADER);
	w->has_early_leader = w->news = 1;
	w->synced = 0;
}

static void session_message(struct worker *w, const struct event_session_message *ev)
{
	struct arena *a = &w->fx->arena;
	struct session_order order;
	struct errmsg msg = { { 0 } };

	if (!w->session_up || ev->id != w->session)
		return;
	if (model_parse(a, &session_order_table, MODEL_STORE, ev->body, &order, &msg) < 0) {
		if (is_early_order(a, ev->body)) {
			refuse_early_order(w);
			return;
		}
		effects_log(w->fx, LOG_ERROR, "invalid message from the manager: %s", msg.text);
		status_resync(w);
		return;
	}
	if (order.leave && !w->leaving)
		leave_node(w);
	if (order.node) {
		tell_node(w, order.node, order.keyring);
		w->stores_volumes = order.node->wants_holdings;
		holdings_want(w, w->stores_volumes && w->config.transfer_port);
		holdings_want_options(w, order.node->wants_options);
	}
	if (order.payload)
		payloads_take(w, order.payload);
	if (order.assign)
		take_assignment(w, order.assign);
	if (order.logs)
		log_stream_order(w, order.logs);
	if (order.exec)
		commands_order(w, order.exec);
	if (order.upgrade)
		binary_order(w, order.upgrade);
	if (order.count_requests)
		effects_add(w->fx, EFFECT_TRAFFIC);
	if (order.measure.count)
		usage_order(w, &order.measure);
	if (order.measure_volumes)
		holdings_measure(w);
}

/* Returns 1 if a call about one container has timed out (io/engine_client.h). The engine may work
 * all the same: engine_sync_check finds that out. */
static int is_stuck_container(const struct call *c, const struct event_engine_reply *ev)
{
	const struct worker_task *t =
		c->kind == CALL_TASK || c->kind == CALL_USAGE ? c->owner : NULL;

	return t && t->container[0] && ev->is_timeout;
}

static void engine_reply(struct worker *w, const struct event_engine_reply *ev)
{
	struct call *found = call_find(w, ev->id), c;

	if (!found)
		return;		/* cancelled while the answer was on its way */
	c = call_end(w, found);
	if (c.kind == CALL_ARCHIVE) {	/* says nothing about the engine */
		commands_reply(w, c.owner, ev);
		return;
	}
	if (c.kind == CALL_HOST_NETWORKS) {
		host_networks_reply(w, ev);
		return;
	}
	if (c.kind == CALL_INFO) {	/* a plug-in may delay it, while the engine works */
		engine_sync_info(w, ev);
		return;
	}
	if (ev->status == 0 && is_stuck_container(&c, ev)) {
		effects_log(w->fx, LOG_WARNING, "container %.12s hangs: asking the engine again",
			    ((struct worker_task *)c.owner)->container);
		if (c.kind == CALL_TASK)
			task_hold(w, c.owner);
		return;
	}
	w->engine_heard_ms = w->now_ms;
	if (ev->status == 0) {
		if (c.kind == CALL_LOG)
			log_stream_end(w, c.owner, "the engine does not answer");
		engine_sync_lost(w, ev->why.len ? ev->why : SLICE("no answer"));
		return;
	}
	switch (c.kind) {
	case CALL_ENGINE:
		engine_sync_reply(w, ev);
		break;
	case CALL_EVENTS:
		engine_sync_lost(w, SLICE("its event stream has ended"));
		break;
	case CALL_TASK:
		task_reply(w, c.owner, ev);
		break;
	case CALL_NETWORK:
		bridge_reply(w, c.owner, ev);
		break;
	case CALL_LOG:
		log_stream_reply(w, c.owner, ev);
		break;
	case CALL_USAGE:
		usage_reply(w, c.owner, ev);
		break;
	case CALL_ATTACH:
		attach_reply(w, c.owner, ev);
		break;
	case CALL_COMMAND:
		commands_reply(w, c.owner, ev);
		break;
	case CALL_PRUNE:
		prune_reply(w, ev);
		break;
	case CALL_PULL: pulls_reply(w, c.owner, ev); break;
	case CALL_STOCK: stock_reply(w, ev); break;
	case CALL_ARCHIVE:
	case CALL_HOST_NETWORKS:
	case CALL_INFO:
	case CALL_NONE:
		break;
	}
}

static void engine_data(struct worker *w, const struct event_engine_data *ev)
{
	const struct call *c = call_find(w, ev->id);

	if (!c || c->kind != CALL_ARCHIVE)
		w->engine_heard_ms = w->now_ms;
	if (c && c->kind == CALL_EVENTS)
		engine_sync_events(w, ev->body);
	else if (c && c->kind == CALL_PULL)
		pulls_data(w, c->owner, ev->body);
	else if (c && c->kind == CALL_LOG)
		log_stream_data(w, c->owner, ev->body);
	else if (c && (c->kind == CALL_COMMAND || c->kind == CALL_ARCHIVE))
		commands_data(w, c->owner, ev->body);
}

static void transfer_ended(struct worker *w, const struct event_transfer_done *ev)
{
	if (!holdings_ended(w, ev) && !commands_job_ended(w, ev))
		duties_ended(w, ev);
}

static void take_client_request(struct worker *w, const struct event_request *ev)
{
	(worker_prunes(ev->method, ev->target) ? prune_take : attach_take)(w, ev);
}

static void timer_due(struct worker *w)
{
	w->timer_ms = 0;
	if (w->engine == ENGINE_DOWN && w->engine_retry_ms && w->now_ms >= w->engine_retry_ms)
		engine_sync_probe(w);
	if (w->engine == ENGINE_UP && w->now_ms >= w->engine_check_ms)
		engine_sync_check(w);
	if (w->retry_ms && w->now_ms >= w->retry_ms) {
		w->retry_ms = 0;
		kernel_retry(w);
		port_errors_retry(w);
		w->net_check = 1;
		task_retry(w);
	}
}

static uint64_t sooner_ms(uint64_t a, uint64_t b)
{
	return !a || (b && b < a) ? b : a;
}

static void set_worker_timer(struct worker *w)
{
	uint64_t due = sooner_ms(w->retry_ms, w->report_ms);

	due = sooner_ms(due, sooner_ms(w->pulls.review_ms, stock_due_ms(w)));
	if (w->engine == ENGINE_DOWN)
		due = sooner_ms(due, w->engine_retry_ms);
	else if (w->engine == ENGINE_UP)
		due = sooner_ms(due, w->engine_check_ms);
	if (due == w->timer_ms)
		return;
	w->timer_ms = due;
	effects_add(w->fx, EFFECT_TIMER)->timer.deadline_ms = due;
}

static void stop_worker(struct worker *w)
{
	status_all(w);
	effects_add(w->fx, EFFECT_EXIT);
}

/* Makes the calls and sends the reports that an event has made possible. */
static void continue_work(struct worker *w)
{
	farewell_run(w);
	bridge_pump(w);
	pulls_pump(w);
	task_pump(w);
	attach_pump(w);
	prune_pump(w);
	commands_pump(w);
	duties_pump(w);
	holdings_pump(w);
	host_networks_pump(w);
	stock_pump(w);
	bridge_pump(w);
	engine_sync_settled(w);
	payloads_sweep(w);
	drain_run(w);
	kernel_run(w);
	status_flush(w);
	problems_report(w);
	set_worker_timer(w);
}

void worker_step(struct worker *w, const struct event *ev, struct effects *fx)
{
	w->fx = fx;
	w->now_ms = ev->now_ms;
	w->wall_ns = ev->wall_ns;
	switch (ev->kind) {
	case EVENT_START:
		engine_sync_probe(w);
		break;
	case EVENT_TIMER:
		timer_due(w);
		break;
	case EVENT_STOP:
		stop_worker(w);
		return;		/* the containers keep running */
	case EVENT_SESSION_UP:
		session_up(w, &ev->session_up);
		break;
	case EVENT_SESSION_DOWN:
		session_down(w, &ev->session_down);
		break;
	case EVENT_SESSION_MESSAGE:
		session_message(w, &ev->session_message);
		break;
	case EVENT_ENGINE_REPLY:
		engine_reply(w, &ev->engine_reply);
		break;
	case EVENT_ENGINE_DATA:
		engine_data(w, &ev->engine_data);
		break;
	case EVENT_TRAFFIC: usage_traffic(w, ev->traffic.lines); break;
	case EVENT_PROCESSES:
		engine_sync_processes(w, ev->processes.living);
		break;
	case EVENT_PORTS_STATUS:
		port_errors_status(w, ev->ports_status.body, ev->ports_status.whole);
		kernel_ports(w, ev->ports_status.body, ev->ports_status.whole);
		break;
	case EVENT_TASK_FILES:
		task_files_written(w, &ev->task_files);
		break;
	case EVENT_PUBLISHED:
		port_errors_published(w, ev->published.why);
		break;
	case EVENT_LINKS:
		kernel_links(w, ev->links.messages);
		break;
	case EVENT_NETWORK_DONE:
		kernel_answered(w, &ev->network_done);
		break;
	case EVENT_CONNECTED:
		drain_connected(w, &ev->connected);
		break;
	case EVENT_SILENT:
		kernel_silent(w, ev->silent.peers);
		break;
	case EVENT_FIREWALL:
		kernel_firewall(w, &ev->firewall);
		break;
	case EVENT_CHECKED: log_stream_checked(w, &ev->checked); break;
	case EVENT_TRANSFER_ASKED: duties_asked(w, &ev->transfer_asked); break;
	case EVENT_TRANSFER_DONE: transfer_ended(w, &ev->transfer_done); break;
	case EVENT_REQUEST:
		take_client_request(w, &ev->request);
		break;
	default:		/* for the manager */
		return;
	}
	continue_work(w);
}

const struct task *worker_next_running(const struct worker *w, const char *after,
				       const char **container, int64_t *pid)
{
	/* The id with its NUL is the next larger key. */
	struct map_entry *e = map_from(&w->tasks, (struct slice){ after, strlen(after) + 1 });

	for (; e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->running || !t->spec || t->pid <= 0)
			continue;
		*container = t->container;
		*pid = t->pid;
		return t->spec;
	}
	return NULL;
}

int worker_is_settled(const struct worker *w)
{
	return w->settled && w->engine == ENGINE_UP && !w->quick && !w->quick_run.first;
}

const char *worker_engine_dir(const struct worker *w)
{
	return w->engine_dir;
}
