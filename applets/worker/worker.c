/* The worker's step: passes each event to the file that handles it, then makes engine calls and
 * sends reports. See worker.h and private.h. */
#include "applets/worker/clients/container_names.h"
#include "applets/worker/private.h"
#include "applets/lib/engine/netview.h"
#include "applets/lib/model/window.h"
#include "base/mem.h"

/* The previous process may have ended after it wrote a task's secrets, and before it created the
 * container. If the task was removed since, only these files tell of it: treats them like a
 * container that is not assigned. */
static void add_left_files(struct worker *w, struct slice ids)
{
	while (ids.len)
		(void)task_add(&w->tasks, slice_cut(&ids, '\n'));
}

/* Gives each part the lower parts that it may use. */
static void connect_parts(struct worker *w)
{
	w->engine = (struct worker_engine){ .step = &w->step };
	w->session = (struct worker_session){ .step = &w->step, .engine = &w->engine };
	w->tasks = (struct worker_tasks){
		.step = &w->step, .engine = &w->engine, .session = &w->session };
	w->payloads = (struct task_payloads){
		.step = &w->step, .engine = &w->engine, .tasks = &w->tasks };
	w->ports = (struct port_errors){
		.step = &w->step, .tasks = &w->tasks, .plane = &w->plane };
	w->kernel = (struct worker_kernel){
		.step = &w->step, .session = &w->session, .tasks = &w->tasks, .plane = &w->plane,
		.ports = &w->ports };
	w->bridges = (struct bridges){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .plane = &w->plane, .kernel = &w->kernel };
	w->pulls = (struct pulls){ .step = &w->step, .engine = &w->engine, .tasks = &w->tasks };
	w->retained = (struct retained){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .pulls = &w->pulls };
	w->status = (struct status_reports){
		.unmanaged = &w->unmanaged.others,
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .ports = &w->ports, .kernel = &w->kernel,
		.bridges = &w->bridges };
	w->meter = (struct usage_meter){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .answers = { .step = &w->step, .session = &w->session } };
	w->volumes = (struct volume_report){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.status = &w->status };
	w->duties = (struct duties){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .pulls = &w->pulls, .retained = &w->retained,
		.volumes = &w->volumes };
	w->attach = (struct attach_requests){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .bridges = &w->bridges };
	w->pruner = (struct pruner){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .duties = &w->duties };
	w->drain = (struct task_drain){
		.step = &w->step, .session = &w->session, .tasks = &w->tasks, .plane = &w->plane };
	w->life = (struct lifecycle){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks, .payloads = &w->payloads, .bridges = &w->bridges,
		.pulls = &w->pulls, .retained = &w->retained, .duties = &w->duties,
		.attach = &w->attach, .drain = &w->drain };
	w->logs = (struct log_streams){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks };
	w->commands = (struct task_commands){
		.step = &w->step, .engine = &w->engine, .session = &w->session,
		.tasks = &w->tasks };
	w->upgrade = (struct binary_upgrade){ .step = &w->step, .session = &w->session };
	w->autonomy = (struct autonomy){
		.step = &w->step, .session = &w->session, .tasks = &w->tasks,
		.payloads = &w->payloads, .bridges = &w->bridges, .duties = &w->duties };
}

struct worker *worker_new(const struct worker_config *config, uint64_t seed)
{
	struct worker *w = mem_new(sizeof(*w));

	connect_parts(w);
	w->step.config = *config;
	w->engine.since_ns = config->engine_since_ns;
	rng_init(&w->step.rng, seed);
	lines_init(&w->engine.events);
	data_plane_init(&w->plane);
	w->plane.named = config->named_address;
	buf_init(&w->kernel.firewall_rules, SIZE_MAX / 2);
	add_left_files(w, config->left_files);
	start_checks_recall_fences(&w->duties, config->fences);
	confirmations_recall(&w->duties, config->saved_confirmations, false);
	confirmations_recall(&w->duties, config->confirmations, true);
	autonomy_init(&w->autonomy);
	return w;
}

void worker_free(struct worker *w)
{
	if (!w)
		return;
	autonomy_done(&w->autonomy);
	task_free_all(&w->tasks);
	bridge_free_all(&w->bridges);
	log_stream_free_all(&w->logs);
	commands_done(&w->commands);
	buf_done(&w->upgrade.binary);
	payloads_done(&w->payloads);
	duties_done(&w->duties);
	pulls_done(&w->pulls);
	retained_done(&w->retained);
	volume_report_done(&w->volumes);
	prune_done(&w->pruner);
	arena_done(&w->meter.arena);
	route_answers_done(&w->meter.answers);
	port_errors_done(&w->ports);
	attach_done(&w->attach);
	engine_state_done(&w->engine);
	data_plane_done(&w->plane);
	kernel_done(&w->kernel);
	problems_done(&w->unmanaged.others);
	old_containers_done(&w->unmanaged.old);
	problems_done(&w->step.problems);
	mem_free(w);
}

int worker_knows_engine(const struct worker *w)
{
	return w->engine.described;
}

bool worker_has_older_swarm(const struct worker *w)
{
	return w->session.older.by_node || w->session.older.by_transfers;
}

static void session_up(struct worker *w, const struct event_session_up *ev)
{
	enum { UNANSWERED_MS = 10000 };	/* a new leader of the largest swarm is faster */

	w->session.is_up = 1;
	w->session.unanswered_ms = w->step.now_ms + UNANSWERED_MS;
	w->session.id = ev->id;
	w->session.synced = 0;
	w->session.news = 1;
	w->session.older.by_node = w->session.older.by_transfers = false;
	status_new_session(&w->status);
	route_answers_new_session(&w->meter.answers);
	volume_report_want(&w->volumes, 0);
}

static void session_down(struct worker *w, const struct event_session_down *ev)
{
	if (!w->session.is_up || ev->id != w->session.id)
		return;
	w->session.is_up = 0;
	w->session.synced = 0;
	log_stream_lose_session(&w->logs);
	commands_end_all(&w->commands, NULL);
	buf_done(&w->upgrade.binary);
	volume_report_want(&w->volumes, 0);
}

/* Removes all tasks and networks that the complete assignment did not contain. */
static void remove_unassigned(struct worker *w)
{
	w->session.settled = 1;
	bridge_recheck(&w->bridges);
	for (struct map_entry *e = map_first(&w->tasks.all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->generation != w->session.generation)
			task_remove(&w->tasks, t);
	}
	for (struct map_entry *e = map_first(&w->bridges.all); e; e = map_next(e)) {
		struct task_bridge *n = e->value;

		if (n->generation != w->session.generation)
			bridge_remove(&w->bridges, n);
	}
}

static void assign_tasks(struct worker *w, const struct list *tasks)
{
	for (uint32_t i = 0; i < tasks->count; i++) {
		const struct task *spec = LIST_AT(tasks, struct task, i);
		struct worker_task *t = task_add(&w->tasks, slice_of(spec->meta.id));

		if (t)
			task_runner_assign(&w->life, t, spec);
		else if (effects_room(w->step.fx) > EFFECTS_MAX / 2)
			effects_log(w->step.fx, LOG_ERROR,
				    "task %s: more than %d tasks on this node", spec->meta.id,
				    WORKER_TASKS_MAX);
	}
}

static void take_netmap(struct worker *w, const struct session_assign *m)
{
	if (m->complete) {
		data_plane_begin(&w->plane);
		w->session.netmap_settled = 0;
	}
	for (uint32_t i = 0; i < m->netmap.count; i++)
		data_plane_record(&w->plane, slice_of(m->netmap.items[i]));
	if (!w->session.netmap_settled && !m->netmap_more) {
		data_plane_end(&w->plane);
		w->session.netmap_settled = 1;
	}
	if (!w->plane.news.len)
		return;
	if (w->plane.nodes_due)	/* the ingress network waits for our address */
		bridge_recheck(&w->bridges);
	port_errors_publish(&w->ports);
	kernel_netmap(&w->kernel);
}

static void take_assignment(struct worker *w, const struct session_assign *m)
{
	if (!m->complete && (!w->session.synced || m->applies_to != w->session.version)) {
		if (w->session.synced)
			status_resync(&w->session);
		return;
	}
	if (m->complete) {
		w->session.generation++;
		w->session.settled = 0;
		w->session.synced = 1;
	}
	w->session.version = m->results_in;
	w->session.is_partial = m->more && !w->session.is_recalled;
	if (m->complete || m->has_transfers)
		duties_assign(&w->duties, &m->transfers, m->complete);
	/* Before stopping tasks of the same message, so that they get no new connections. */
	take_netmap(w, m);
	for (uint32_t i = 0; i < m->networks.count; i++)
		bridge_assign(&w->bridges, LIST_AT(&m->networks, struct network, i));
	assign_tasks(w, &m->tasks);
	for (uint32_t i = 0; i < m->removed.count; i++) {
		struct worker_task *t = task_get(&w->tasks, slice_of(m->removed.items[i]));

		if (t)
			task_remove(&w->tasks, t);
	}
	for (uint32_t i = 0; i < m->networks_removed.count; i++) {
		struct task_bridge *n =
			bridge_get(&w->bridges, slice_of(m->networks_removed.items[i]));

		if (n)
			bridge_remove(&w->bridges, n);
	}
	payloads_assigned(&w->payloads);
	if (!w->session.settled && !m->more)
		remove_unassigned(w);
	one_writer_reassigned(&w->tasks);
}

static void leave_node(struct worker *w)
{
	w->session.leaving = w->session.news = 1;
	status_all(&w->status);
	autonomy_end(&w->autonomy);
	effects_log(w->step.fx, LOG_INFO,
		    "leaving: removing all containers and networks of the swarm");
	for (struct map_entry *e = map_first(&w->tasks.all); e; e = map_next(e))
		task_remove(&w->tasks, e->value);
	for (struct map_entry *e = map_first(&w->bridges.all); e; e = map_next(e))
		bridge_remove(&w->bridges, e->value);
	duties_assign(&w->duties, &(struct list){ 0 }, 0);
	data_plane_leave(&w->plane);
	kernel_netmap(&w->kernel);
}

static void tell_node(struct worker *w, const struct session_node *node,
		      const struct session_keyring *keyring)
{
	const struct strings *managers = &node->managers, *ids = &node->manager_ids;
	struct manager_address *list =
		arena_array(w->step.arena, managers->count, sizeof(*list));

	for (uint32_t i = 0; i < managers->count; i++)
		list[i] = (struct manager_address){
			.node_id = slice_of(i < ids->count ? ids->items[i] : NULL),
			.address = slice_of(managers->items[i]),
		};
	w->session.heartbeat_ms = HEARTBEAT_USUAL_MS;
	if (node->heartbeat_ms > HEARTBEAT_USUAL_MS && node->heartbeat_ms <= HEARTBEAT_MAX_MS)
		w->session.heartbeat_ms = (uint32_t)node->heartbeat_ms;
	effects_add(w->step.fx, EFFECT_NODE)->node = (struct effect_node){
		.role = node->role, .renew = node->renew, .heartbeat_ms = w->session.heartbeat_ms,
		.trust = slice_of(node->trust),
		.managers = list, .manager_count = managers->count,
		.has_keyring = 1, .follows_manager = node->follows_manager,
		.keyring = slice_of(keyring ? keyring->data : NULL),
		.acme = keyring && keyring->acme,
	};
}

/* Takes the parts of an order that an autonomous node stores. */
static void take_standing_order(struct worker *w, const struct session_order *order)
{
	if (order->node) {
		w->session.limits_logs = order->node->limits_logs;
		w->session.prunes_images = order->node->prunes_images;
	}
	autonomy_note(&w->autonomy, order);
	if (order->payload)
		payloads_take(&w->payloads, order->payload);
	if (order->assign)
		take_assignment(w, order->assign);
}

/* Follows the stored assignments, if no leader has sent any in time. */
static void work_alone(struct worker *w)
{
	const struct list orders = autonomy_recall(&w->autonomy);

	for (uint32_t i = 0; i < orders.count; i++)
		take_standing_order(w, LIST_AT(&orders, struct session_order, i));
	if (orders.count)
		w->session.synced = 0;
	const struct session_assign own = { .netmap = autonomy_netmap(&w->autonomy),
					    .netmap_more = 1 };

	if (own.netmap.count)
		take_netmap(w, &own);
}

static void session_message(struct worker *w, const struct event_session_message *ev)
{
	struct arena *a = w->step.arena;
	struct session_order order;
	struct errmsg msg = { { 0 } };
	struct slice object = ev->body;
	const struct slice bytes = session_cut_bytes(&object);

	if (!w->session.is_up || ev->id != w->session.id)
		return;
	if (model_parse(a, &session_order_table, MODEL_STORE, object, &order, &msg) < 0) {
		if (older_swarm_is_seen(&w->session))
			return;	/* asking again would only bring the same message */
		effects_log(w->step.fx, LOG_ERROR, "invalid message from the manager: %s",
			    msg.text);
		status_resync(&w->session);
		return;
	}
	if (order.leave && !w->session.leaving)
		leave_node(w);
	if (w->step.config.is_clone)
		return;
	if (order.is_clone)
		effects_add(w->step.fx, EFFECT_NODE)->node.is_clone = 1;
	if (older_swarm_refuses(&w->session, &order))
		return;
	if (order.node) {
		tell_node(w, order.node, order.keyring);
		volume_report_want(&w->volumes, w->step.config.transfer_port != 0);
	}
	if (order.assign && order.assign->complete)
		w->session.is_recalled = 0;
	take_standing_order(w, &order);
	if (order.logs)
		log_stream_order(&w->logs, order.logs);
	if (order.exec) {
		order.exec->bytes = bytes;
		commands_order(&w->commands, order.exec);
	}
	if (order.upgrade)
		binary_order(&w->upgrade, order.upgrade);
	if (order.count_requests)
		usage_order_traffic(&w->meter);
	if (order.measure_routes)
		route_answers_send_figures(&w->meter.answers);
	if (order.watch)
		route_answers_watch(&w->meter.answers, &order.watch->service_ids);
	if (order.measure.count)
		usage_order(&w->meter, &order.measure);
	if (order.measure_volumes)
		volume_report_measure(&w->volumes, order.measure_logs);
	if (order.round)
		idle_rounds_take(&w->duties, order.round);
	if (order.needed)
		image_prune_needed(&w->pruner, order.needed);
}

/* Returns 1 if a call about one container has timed out (io/engine_client.h). The engine may work
 * all the same: engine_sync_check finds that out. */
static int is_stuck_container(const struct engine_request *c, const struct event_engine_reply *ev)
{
	const struct worker_task *t =
		c->kind == CALL_TASK || c->kind == CALL_USAGE ? c->owner : NULL;

	return t && t->container[0] && ev->is_timeout;
}

static void engine_reply(struct worker *w, const struct event_engine_reply *ev)
{
	struct engine_request *found = call_find(&w->engine, ev->id), c;

	if (!found)
		return;		/* cancelled while the answer was on its way */
	c = call_end(&w->engine, found);
	if (c.kind == CALL_ARCHIVE) {	/* says nothing about the engine */
		commands_reply(&w->commands, c.owner, ev);
		return;
	}
	if (c.kind == CALL_HOST_NETWORKS) {
		host_networks_reply(&w->bridges, ev);
		return;
	}
	if (c.kind == CALL_INFO) {	/* a plug-in may delay it, while the engine works */
		engine_sync_info(w, ev);
		return;
	}
	if (ev->status == 0 && is_stuck_container(&c, ev)) {
		effects_log(w->step.fx, LOG_WARNING,
			    "container %.12s hangs: asking the engine again",
			    ((struct worker_task *)c.owner)->container);
		if (c.kind == CALL_TASK)
			task_hold(&w->tasks, c.owner);
		return;
	}
	w->engine.heard_ms = w->step.now_ms;
	w->engine.has_left |= (ev->status == 0 || c.kind == CALL_EVENTS) && ev->status < 300 &&
			      !ev->is_timeout;
	if (ev->status == 0) {
		if (c.kind == CALL_LOG)
			log_stream_reply(&w->logs, c.owner, ev);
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
		task_runner_reply(&w->life, c.owner, ev);
		break;
	case CALL_NETWORK:
		bridge_reply(&w->bridges, c.owner, ev);
		break;
	case CALL_LOG:
		log_stream_reply(&w->logs, c.owner, ev);
		break;
	case CALL_USAGE:
		usage_reply(&w->meter, c.owner, ev);
		break;
	case CALL_ATTACH:
		attach_reply(&w->attach, c.owner, ev);
		break;
	case CALL_COMMAND:
		commands_reply(&w->commands, c.owner, ev);
		break;
	case CALL_PRUNE: prune_reply(&w->pruner, ev); break;
	case CALL_UNMANAGED: unmanaged_reply(&w->unmanaged, &w->tasks, ev); break;
	case CALL_OLD_CONTAINER: old_containers_reply(&w->unmanaged.old, &w->tasks, ev); break;
	case CALL_PULL: pulls_reply(&w->pulls, c.owner, ev); break;
	case CALL_RETAINED:
		retained_reply(&w->retained, ev, transfer_jobs_is_fetching(&w->duties));
		break;
	case CALL_ARCHIVE:
	case CALL_HOST_NETWORKS:
	case CALL_INFO:
	case CALL_NONE:
		break;
	}
}

static void engine_data(struct worker *w, const struct event_engine_data *ev)
{
	const struct engine_request *c = call_find(&w->engine, ev->id);

	if (!c && backup_results_progress(&w->duties, ev))
		return;
	if (!c || c->kind != CALL_ARCHIVE)
		w->engine.heard_ms = w->step.now_ms;
	if (c && c->kind == CALL_TASK)
		log_stream_hook(&w->logs, c->owner, ev->body);
	if (c && c->kind == CALL_EVENTS)
		engine_sync_events(w, ev->body);
	else if (c && c->kind == CALL_TASK)
		hook_calls_data(&w->life, c->owner, ev->body);
	else if (c && c->kind == CALL_PULL)
		pulls_data(&w->pulls, c->owner, ev->body);
	else if (c && c->kind == CALL_LOG)
		log_stream_data(&w->logs, c->owner, ev->body);
	else if (c && (c->kind == CALL_COMMAND || c->kind == CALL_ARCHIVE))
		commands_data(&w->commands, c->owner, ev->body);
}

static void transfer_ended(struct worker *w, const struct event_transfer_done *ev)
{
	if (volume_report_ended(&w->volumes, ev))
		return;
	if (commands_job_ended(&w->commands, ev))
		volume_report_changed(&w->volumes, 0);	/* it may have been a delivery */
	else
		transfer_jobs_ended(&w->duties, ev);
}

static void take_client_request(struct worker *w, const struct event_request *ev)
{
	if (prune_serves(ev->method, ev->target))
		prune_take(&w->pruner, ev);
	else if (prune_is_of_cache(ev->method, ev->target))
		prune_cache(&w->pruner, ev);
	else
		attach_take(&w->attach, ev);
}

static void timer_due(struct worker *w)
{
	w->timer_ms = 0;
	if (w->engine.state == ENGINE_DOWN && w->engine.retry_ms &&
	    w->step.now_ms >= w->engine.retry_ms)
		engine_sync_probe(&w->engine);
	if (w->engine.state == ENGINE_UP && w->step.now_ms >= w->engine.check_ms) {
		engine_sync_check(&w->engine);
		task_problems_review_memory(&w->tasks);
		bridge_review_mtus(&w->bridges);
	}
	if (w->step.retry_ms && w->step.now_ms >= w->step.retry_ms) {
		w->step.retry_ms = 0;
		kernel_retry(&w->kernel);
		port_errors_retry(&w->ports);
		bridge_recheck(&w->bridges);
		task_retry(&w->tasks);
	}
}

static uint64_t sooner_ms(uint64_t a, uint64_t b)
{
	return !a || (b && b < a) ? b : a;
}

static void set_worker_timer(struct worker *w)
{
	uint64_t due = sooner_ms(w->step.retry_ms, w->status.report_ms);

	due = sooner_ms(due, sooner_ms(w->pulls.review_ms, retained_due_ms(&w->retained)));
	if (!w->session.is_unanswered)
		due = sooner_ms(due, w->session.unanswered_ms);
	if (w->engine.state == ENGINE_DOWN)
		due = sooner_ms(due, w->engine.retry_ms);
	else if (w->engine.state == ENGINE_UP)
		due = sooner_ms(due, w->engine.check_ms);
	if (due == w->timer_ms)
		return;
	w->timer_ms = due;
	effects_add(w->step.fx, EFFECT_TIMER)->timer.deadline_ms = due;
}

static void start_worker(struct worker *w)
{
	w->step.started_ns = w->step.wall_ns;
	engine_sync_probe(&w->engine);
	if (!w->step.config.is_clone)
		return;
	autonomy_end(&w->autonomy);
	data_plane_leave(&w->plane);
	kernel_netmap(&w->kernel);
}

static void stop_worker(struct worker *w)
{
	autonomy_save(&w->autonomy, true);
	status_all(&w->status);
	effects_add(w->step.fx, EFFECT_EXIT);
}

static void await_first_assignment(struct worker *w)
{
	struct worker_session *s = &w->session;

	if (s->synced || !s->is_up)
		s->unanswered_ms = 0;
	s->is_unanswered = s->unanswered_ms && w->step.now_ms >= s->unanswered_ms;
}

/* Makes the calls and sends the reports that an event has made possible. */
static void continue_work(struct worker *w)
{
	await_first_assignment(w);
	older_swarm_pump(&w->session);
	work_alone(w);
	autonomy_save(&w->autonomy, false);	/* before the engine stops or starts anything */
	shutdown_run(&w->life);
	bridge_pump(&w->bridges);
	pulls_pump(&w->pulls);
	task_runner_pump(&w->life);
	attach_pump(&w->attach);
	prune_pump(&w->pruner);
	commands_pump(&w->commands);
	log_stream_pump(&w->logs);
	unmanaged_pump(&w->unmanaged, &w->engine, &w->tasks);
	old_containers_pump(&w->unmanaged.old, &w->tasks);
	transfer_jobs_pump(&w->duties);
	volume_report_pump(&w->volumes);
	host_networks_pump(&w->bridges);
	retained_pump(&w->retained);
	if (retained_is_report_due(&w->retained))
		retained_report(&w->retained, image_transfers_second_copies(&w->duties));
	bridge_pump(&w->bridges);
	engine_sync_settled(w);
	autonomy_save(&w->autonomy, false);
	payloads_sweep(&w->payloads);
	drain_run(&w->drain);
	kernel_run(&w->kernel, bridge_expected(&w->bridges));
	status_flush(&w->status);
	problems_report(&w->status);
	route_answers_report(&w->meter.answers);
}

/* A command's input and output come thousands of times a second, and concern nothing else. */
static bool is_command_data(struct worker *w, const struct event *ev)
{
	if (ev->kind == EVENT_SESSION_MESSAGE)
		return window_is_piece(ev->session_message.body);
	const struct engine_request *c =
		ev->kind == EVENT_ENGINE_DATA ? call_find(&w->engine, ev->engine_data.id) : NULL;

	return c && (c->kind == CALL_COMMAND || c->kind == CALL_ARCHIVE);
}

void worker_step(struct worker *w, const struct event *ev, struct effects *fx)
{
	const bool is_data = is_command_data(w, ev);

	w->step.fx = fx;
	w->step.arena = &fx->arena;
	w->step.now_ms = ev->now_ms;
	w->step.wall_ns = ev->wall_ns;
	switch (ev->kind) {
	case EVENT_START: start_worker(w); break;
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
	case EVENT_TRAFFIC: usage_traffic(&w->meter, ev->traffic.lines); break;
	case EVENT_REQUESTS: log_stream_requests(&w->logs, &ev->requests); break;
	case EVENT_PROCESSES:
		task_runner_take_processes(&w->life, ev->processes.living);
		break;
	case EVENT_PORTS_STATUS:
		port_errors_status(&w->ports, ev->ports_status.body, ev->ports_status.whole);
		kernel_ports(&w->kernel, ev->ports_status.body, ev->ports_status.whole);
		break;
	case EVENT_TASK_FILES:
		task_files_written(&w->tasks, &ev->task_files);
		break;
	case EVENT_PUBLISHED:
		port_errors_published(&w->ports, ev->published.why);
		break;
	case EVENT_LINKS:
		kernel_links(&w->kernel, ev->links.messages);
		break;
	case EVENT_NETWORK_DONE:
		kernel_answered(&w->kernel, &ev->network_done);
		break;
	case EVENT_CONNECTED:
		drain_connected(&w->drain, &ev->connected);
		break;
	case EVENT_SOCKETS: listeners_take(&w->kernel, ev->sockets.lines); break;
	case EVENT_SILENT:
		kernel_silent(&w->kernel, ev->silent.peers);
		break;
	case EVENT_FIREWALL:
		kernel_firewall(&w->kernel, &ev->firewall);
		break;
	case EVENT_CHECKED: log_stream_checked(&w->logs, &ev->checked, w->plane.is_blocked); break;
	case EVENT_TRANSFER_ASKED: transfer_jobs_asked(&w->duties, &ev->transfer_asked); break;
	case EVENT_TRANSFER_DONE: transfer_ended(w, &ev->transfer_done); break;
	case EVENT_REQUEST: take_client_request(w, &ev->request); break;
	case EVENT_STORED: autonomy_stored(&w->autonomy, ev->stored.why); break;
	case EVENT_REMOVED: autonomy_end(&w->autonomy); break;
	default:		/* for the manager */
		return;
	}
	if (is_data)
		commands_pump(&w->commands);
	else
		continue_work(w);
	set_worker_timer(w);
}

const struct task *worker_next_running(const struct worker *w, const char *after,
				       const char **container, int64_t *pid)
{
	/* The id with its NUL is the next larger key. */
	struct map_entry *e = map_from(&w->tasks.all, (struct slice){ after, strlen(after) + 1 });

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
	return w->session.settled && w->engine.state == ENGINE_UP && !w->engine.quick &&
	       !w->tasks.quick_run.first;
}

bool worker_has_whole_netmap(const struct worker *w)
{
	return w->session.synced && w->session.netmap_settled && !w->session.is_recalled;
}

int worker_is_recalled(const struct worker *w)
{
	return w->session.is_recalled;
}

const char *worker_remapped_dir(const struct worker *w)
{
	return w && w->engine.remaps_users ? w->engine.dir : NULL;
}

const char *worker_engine_dir(const struct worker *w)
{
	return w->engine.dir;
}

const struct data_plane *worker_plane(const struct worker *w)
{
	return &w->plane;
}

void worker_problems(const struct worker *w, struct buf *lines)
{
	step_context_problems(&w->step, lines);
}

const struct session_load *worker_load(const struct worker *w)
{
	return w->step.config.load;
}

uint32_t worker_judge(const struct worker *w, const struct own_findings *f)
{
	return own_health_judge(&w->tasks, f);
}

int worker_keeps_copy(const struct worker *w, const char *slot)
{
	return volume_transfers_keep_copy(&w->duties, slot);
}

enum shutdown_stage worker_shutdown_stage(const struct worker *w)
{
	return shutdown_progress(&w->life);
}

struct netview worker_netview(const struct worker *w, struct arena *a, uint64_t now_ms,
			      int with_aliases)
{
	struct netview view = shown_networks_view(&w->bridges, a, now_ms, with_aliases);

	view.names = container_names_list(&w->tasks, a);
	return view;
}

int worker_prunes(struct slice method, struct slice target)
{
	return prune_serves(method, target);
}

int worker_serves(struct slice method, struct slice target)
{
	return attach_serves(method, target) || prune_serves(method, target) ||
	       prune_is_of_cache(method, target);
}
