/* A simulated process: its steps and their effects, its end and restart. Implements the host part
 * of sim.h. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/authority.h"
#include "applets/manager/peer_message.h"
#include "applets/lib/model/version.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/net/netmap.h"
#include "traffic/balancer.h"
#include "raft/record.h"
#include "autonomous.h"
#include "check_restarts.h"
#include "check_affinity.h"
#include "witness.h"
#include "homing.h"
#include "compose/programs.h"
#include "container_steps.h"
#include "scenario.h"
#include "sim.h"
#include "transfers.h"
#include "migrations.h"
#include "older_orders.h"
#include "paths.h"
#include "versions.h"

enum { LONG_US = 100 * MS };

/* ---- events for a process that does not run -------------------------------------- */

int host_runs(const struct host *host)
{
	return host->up && !host->stopped && !host->exited;
}

struct slice host_address(const struct host *host)
{
	struct slice address = { NULL, 0 };

	(void)ip_split(slice_of(host->address), &address, &(uint16_t){ 0 });
	return address;
}

/* Returns 1 if the event must wait. */
static int waits_for_host(struct happening *h)
{
	struct host *host = h->host;

	if (!host->stopped && !host->busy)
		return 0;
	h->kept = 1;
	h->next = NULL;
	*host->waiting_last = h;
	host->waiting_last = &h->next;
	return 1;
}

static void waiting_drop(struct host *host)
{
	while (host->waiting) {
		struct happening *h = host->waiting;

		host->waiting = h->next;
		mem_free(h);
	}
	host->waiting_last = &host->waiting;
}

static void wake_host(struct host *host)
{
	struct happening *h = host->waiting;

	if (host->stopped || host->busy)
		return;
	host->waiting = NULL;
	host->waiting_last = &host->waiting;
	sim_again(host->sim, h);
}

void host_idle(struct host *host)
{
	host->busy = 0;
	if (host->busy_us + LONG_US < host->sim->now_us)
		host->resumed_us = host->sim->now_us;
	wake_host(host);
}

void host_resume(struct host *host)
{
	if (!host->stopped)
		return;
	sim_trace(host->sim, "%s goes on", host->name);
	host->stopped = 0;
	host->resumed_us = host->sim->now_us;
	wake_host(host);
}

static void resume_due(struct sim *sim, struct happening *h)
{
	(void)sim;
	host_resume(h->host);
}

void host_pause(struct host *host, uint64_t for_us)
{
	if (!host_runs(host))
		return;
	host->sim->marks[MARK_PAUSE]++;
	host->stopped = 1;
	sim_trace(host->sim, "%s is stopped", host->name);
	sim_at_host(host, 0, for_us, resume_due, NULL);
}

/* ---- the end of a process ----------------------------------------------------------- */

static void start_due(struct sim *sim, struct happening *h);

/* A power cut loses the file's writes, which are never synced: then only the log can count. */
static void keep_committed(struct host *host, int power)
{
	struct sim_committed *c = &host->store.committed;
	const struct raft *r = c->is_open ? manager_raft(host->manager) : NULL;

	if (r && !power && !manager_is_behind(host->manager)) {
		c->content = (struct event_start){ 0, r->commit, raft_commit_term(r), 1 };
		c->raft_id = r->id;
	}
	if (r && r->commit > c->shown_index) {
		c->shown_index = r->commit;
		c->shown_id = r->id;
	}
	if (r && power && c->shown_index > r->durable_index)
		c->shown_id = 0;
	c->content.is_commit_exact &= !power;
	c->is_open = 0;
}

static void end_process(struct host *host, int power)
{
	keep_committed(host, power);
	if (host->manager)
		manager_free(host->manager);
	if (host->worker)
		worker_free(host->worker);
	local_node_free(host->local);
	host->manager = NULL;
	host->local = NULL;
	host->worker = NULL;
	host->up = host->stopping = host->stopped = host->busy = host->dying = 0;
	host->flush_due = host->turn_due = host->ready = host->leaving = 0;
	waiting_drop(host);
	host->led_term = host->config_changes = host->refused = 0;
	host->prevotes = (struct prevotes_seen){ 0 };
	seen_crash(host);
	if (power)
		host->fences[0] = host->confirmations[0] = '\0';
	store_crash(host, power);
	net_crash(host, power);
	agents_crash(host, power);
	engine_crash(host);
	clients_crash(host);
	host->life++;		/* drops the events for the old process */
}

void host_start(struct host *host, uint64_t delay_us)
{
	if (!host->up && host->used)
		sim_at_host(host, 0, delay_us, start_due, NULL);
}

void host_crash(struct host *host, int power, const char *why)
{
	struct sim *sim = host->sim;
	uint64_t for_us = rng_chance(&sim->rng, 1, 6) ? 5 * SECOND : 300 * MS;

	if (!host->up)
		return;
	sim_trace(sim, "---- %s dies: %s%s", host->name, why, power ? ", power cut" : "");
	sim->marks[MARK_POWER] += power != 0;
	end_process(host, power);
	if (!host->exited)
		host_start(host, sim_between(sim, 1 * MS, sim->faults ? for_us : 100 * MS));
}

void host_crash_for(struct host *host, int power, uint64_t for_us)
{
	sim_trace(host->sim, "---- %s is switched off", host->name);
	end_process(host, power);
	host_start(host, for_us);
}

static int loses_power(struct host *host)
{
	return sim_fault(host->sim, OPT_POWER, 10);
}

int host_died(struct host *host)
{
	if (!host->dying)
		return 0;
	host_crash(host, loses_power(host), "between two operations of the disk");
	return 1;
}

void host_restart(struct host *host)
{
	sim_trace(host->sim, "---- %s restarts itself", host->name);
	end_process(host, 0);
	host_start(host, sim_between(host->sim, 1 * MS, 50 * MS));
}

static void process_exit(struct host *host, int status)
{
	struct sim *sim = host->sim;

	if (sim->clients.leaving || host->leaving) {
		sim_trace(sim, "---- %s has left", host->name);
		scenario_event(sim, "%s has left", host->name);
		sim->marks[MARK_REMOVED_LEFT] += host->identity.removed != 0;
		end_process(host, 0);
		host->exited = 1;
		return;
	}
	if (status != 0 || !host->stopping) {
		sim_fail(sim, "%s: the process ended with status %d", host->name, status);
		return;
	}
	sim->marks[MARK_STOP]++;
	sim_trace(sim, "---- %s has stopped", host->name);
	end_process(host, 0);
	host_start(host, sim_between(sim, 1 * MS, sim->faults ? 2 * SECOND : 100 * MS));
}

void host_stop(struct host *host)
{
	struct event stop = { .kind = EVENT_STOP };

	host->stopping = 1;
	host_deliver(host, 0, WORKER, &stop);
	host_deliver(host, 0, MANAGER, &stop);
}

/* ---- steps --------------------------------------------------------------------------- */

static void finish_task_files(struct host *host, const struct effect_task_files *x)
{
	struct event done = { .kind = EVENT_TASK_FILES, .task_files.task_id = x->task_id };

	for (uint32_t i = 0; i < x->count; i++) {
		struct slice rest = x->files[i].content;
		const struct slice line = slice_cut(&rest, '\n');

		scenario_event(host->sim, "%.*s gets the %s \"%.*s\"", SLICE_ARGS(x->task_id),
			       x->files[i].is_secret ? "secret" : "config", SLICE_ARGS(line));
	}
	programs_take_files(host, x);
	if (x->count)
		host_deliver(host, 0, WORKER, &done);
}

static void pass_flow_on(struct host *host, const struct effect_engine_flow *x)
{
	if (!transfers_flow(host, x))
		engine_flow_sim(host, x);
}

static void finish_firewall(struct host *host)
{
	struct event done = { .kind = EVENT_FIREWALL };

	host_deliver(host, 0, WORKER, &done);
}

/* Simulated tasks have no connections. */
static void finish_search(struct host *host, const struct effect_connections *x)
{
	for (uint32_t i = 0; i < x->count && x->action >= CONNECTIONS_REPORT; i++) {
		struct event idle = { .kind = EVENT_CONNECTED,
				      .connected = { x->addresses[i], CONNECTION_NONE } };

		host_deliver(host, 0, WORKER, &idle);
	}
}

/* The simulated network has no faults of this kind. */
/* Each version passes its trial, except "fails-on-HOST". "brittle" lasts until the next trial. */
static void try_version(struct host *host, struct slice binary)
{
	const struct version *v = version_find(binary);
	const char *version = v->text;

	scenario_event(host->sim, "%s tries version %s%s", host->name, version,
		       version_has_openssl(binary) ? " with OpenSSL" : "");
	for (struct host *other = host->sim->hosts; other < host->sim->hosts + HOSTS; other++) {
		if (host > other && strcmp(version, "mute") == 0)	/* cuts off all but host1 */
			host->sim->cut[host->number][other->number] = 1;
		if (strcmp(other->version, "brittle") != 0)
			continue;
		snprintf(other->version, sizeof(other->version), "1");
		finish_firewall(other);		/* after any event, the worker reports it */
	}
	if (strstr(version, host->name)) {
		errmsg_set(&host->program.failure, 0, "the new version crashed");
	} else {
		host->program.has_openssl = version_has_openssl(binary);
		snprintf(host->version, sizeof(host->version), "%s", version);
		host->binary.level = version_level(v);
	}
	host->program.is_changing = 1;
	host_stop(host);
}

static void carry_out_host_effect(struct host *host, enum who who, const struct effect *x);

/* Checks what the step wrote and applied, before any other host sees it. */
static void look_at_step(struct host *host, const struct effects *fx)
{
	if (host->rival)
		return;
	for (uint32_t i = 0; i < fx->count && !host->sim->failed; i++) {
		if (fx->items[i].kind == EFFECT_WAL_APPEND)
			seen_append(host, &fx->items[i].wal_append);
	}
	if (!host->sim->failed)
		check_step(host);
	scenario_look(host->sim);
}

static void after_step(struct host *host, enum who who)
{
	if (!host->up || !host->manager)
		return;
	if (who == MANAGER && !host->ready && manager_is_ready(host->manager)) {
		host->ready = 1;
		host->store.founder = host->store.forced = 0;
	}
	if (who == MANAGER && (host->flush_due || store_due(host)))
		host_turn(host);
}

static void step_host(struct host *host, enum who who, struct event *ev)
{
	struct effects *fx = &host->fx[who];
	struct sim *sim = host->sim;

	ev->now_ms = host_now_ms(host);
	ev->wall_ns = host_wall_ns(host);
	trace_event(host, who, ev);
	if (ev->kind == EVENT_WAL_DONE)
		host->store.syncing = 0;	/* the next sync may start */
	effects_reset(fx);
	if (ev->kind == EVENT_PEER_MESSAGE) {
		check_nodes_heard(host, &ev->peer_message);
		seen_receive(host, &ev->peer_message);
	}
	if (ev->kind == EVENT_REQUEST) {
		judge_asked(witness_judge(sim), ev->request.id, ev->request.method,
			    ev->request.target);
		check_affinity_asked(sim, ev->request.target);
	}
	if (ev->kind == EVENT_PEER_DOWN)
		seen_down(host, ev->peer_down.id);
	if (who == WORKER && ev->kind == EVENT_SESSION_MESSAGE)
		ev->session_message.body =
			older_orders_rewrite(host, &fx->arena, ev->session_message.body);
	versions_enter(host);
	if (who == WORKER)
		worker_step(host->worker, ev, fx);
	else if (host->is_worker)
		local_node_step(host->local, ev, fx);
	else
		manager_step(host->manager, ev, fx);
	versions_leave(host);
	if (who == WORKER)
		check_restarts_effects(host, ev, fx);
	if (who == MANAGER && !host->is_worker) {
		migrations_stepped(host, ev, fx);
		if (fx->arena.used > host->longest_bytes)
			host->longest_bytes = fx->arena.used;
		look_at_step(host, fx);
	}
	for (uint32_t i = 0; i < fx->count && !sim->failed && host->up; i++) {
		if (sim_fault(sim, OPT_CRASH, 10000)) {
			sim->marks[MARK_CRASH]++;
			sim->marks[MARK_MID_STEP] += i > 0;
			host_crash(host, loses_power(host), "killed");
			return;
		}
		carry_out_host_effect(host, who, &fx->items[i]);
		if (host_died(host))
			return;
	}
	after_step(host, who);
}

static void deliver_event(struct sim *sim, struct happening *h)
{
	(void)sim;
	if (!h->host->up || h->host->exited || waits_for_host(h))
		return;
	if (h->ev.kind == EVENT_PEER_MESSAGE && !h->more &&
	    !net_hears(h->host, h->ev.peer_message.id))
		return;		/* unread messages are lost with the connection */
	step_host(h->host, h->who, &h->ev);
}

void host_deliver(struct host *host, uint64_t delay_us, enum who who, const struct event *ev)
{
	sim_at_host(host, 0, delay_us, deliver_event, ev)->who = who;
}

static void deliver_peer_down(struct sim *sim, struct happening *h)
{
	(void)sim;
	if (!h->host->up || h->host->exited || waits_for_host(h))
		return;
	h->host->peers[h->more].unheard_downs--;
	step_host(h->host, MANAGER, &h->ev);
}

void host_loses_peer(struct host *host, const struct host *other, const struct event *ev)
{
	host->peers[other->number].unheard_downs++;
	sim_at_host(host, 0, 0, deliver_peer_down, ev)->more = (uint64_t)other->number;
}

void host_step_worker(struct host *host, struct event *ev)
{
	step_host(host, WORKER, ev);
}

void host_hears(struct host *host, uint64_t raft_id, struct slice body)
{
	struct event ev = { .kind = EVENT_PEER_MESSAGE, .peer_message = { raft_id, body } };
	struct happening *h = sim_at_host(host, 0, 0, deliver_event, &ev);

	h->who = MANAGER;
	h->more = 1;
}

/* Sends the messages of this turn, then writes to the host's own disk. */
static void turn_end(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	struct event flush = { .kind = EVENT_FLUSH };

	if (!host->up || host->exited || waits_for_host(h))
		return;
	host->turn_due = 0;
	if (host->flush_due) {
		host->flush_due = 0;
		step_host(host, MANAGER, &flush);
	}
	if (h->life != host->life || sim->failed)
		return;
	store_sync(host);
	(void)host_died(host);
}

void host_turn(struct host *host)
{
	if (host->turn_due)
		return;
	host->turn_due = 1;
	sim_at_host(host, 0, sim_between(host->sim, 0, 60), turn_end, NULL);
}

/* ---- effects ------------------------------------------------------------------------- */

static void host_timer_due(struct sim *sim, struct happening *h)
{
	struct event ev = { .kind = EVENT_TIMER };

	(void)sim;
	if (!h->host->up || h->host->exited || h->host->timer[h->who] != h->id || waits_for_host(h))
		return;
	h->host->deadline[h->who] = 0;
	step_host(h->host, h->who, &ev);
}

static void set_host_timer(struct host *host, enum who who, uint64_t deadline_ms)
{
	struct happening *h;

	if (deadline_ms && host->deadline[who] == deadline_ms)
		return;		/* unchanged */
	host->deadline[who] = deadline_ms;
	host->timer[who]++;
	if (!deadline_ms)
		return;
	h = sim_at_host(host, 0, host_us_until(host, deadline_ms), host_timer_due, NULL);
	h->who = who;
	h->id = host->timer[who];
}

static void send_peer_message(struct host *host, enum who to, const struct effect_session_send *x)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE,
			    .session_message = { x->to.id, x->body } };
	struct sim *sim = host->sim;
	uint64_t at = sim->now_us + sim_between(sim, 0, sim->options[OPT_DELAY]) * MS;

	if (x->to.id != host->session)
		return;
	if (at < host->channel_us[to])
		at = host->channel_us[to];
	host->channel_us[to] = at;
	host_deliver(host, at - sim->now_us, to, &ev);
}

static void own_session_up(struct host *host)
{
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { ++host->sim->last_session, slice_of(host->node_id) } };

	host->session = up.session_up.id;
	host_deliver(host, 0, MANAGER, &up);
	host_deliver(host, 0, WORKER, &up);
}

static void drop_host_session(struct host *host, uint64_t id)
{
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = id };

	if (id != host->session)
		return;
	host_deliver(host, 0, MANAGER, &down);
	host_deliver(host, 0, WORKER, &down);
	own_session_up(host);
}

void host_cut_session(struct host *host)
{
	host->sim->marks[MARK_SESSION]++;
	if (host->is_worker)
		agents_reset(host);
	else
		drop_host_session(host, host->session);
}

/* Sends a session's message, from either the manager or the worker. */
static void send_host_session(struct host *host, enum who who, const struct effect_session_send *x)
{
	if (host->is_worker && who == WORKER)
		agents_send_up(host, x);
	else if (host->is_worker && x->to.id == host->own)
		agents_send_down(host, x);
	else if (who == MANAGER && x->to.id != host->session)
		agents_send(host, x);
	else
		send_peer_message(host, who == MANAGER ? WORKER : MANAGER, x);
}

static void drop_sim_session(struct host *host, const struct effect_session_drop *x)
{
	if (x->to.id == host->session)
		drop_host_session(host, x->to.id);
	else
		agents_drop(host, x);
}

static void send_peer(struct host *host, const struct effect_peer_send *x)
{
	seen_send(host, x);
	net_send(host, x->id, x->body);
}

static void set_peers(struct host *host, const struct effect_peers *x)
{
	if (x->is_known)
		store_set_contacts(host, x->managers, x->count);
	net_peers(host, x);
}

void host_forget_netmap(struct host *host)
{
	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e))
		mem_free(e->value);
	map_done(&host->netmap);
}

static void publish_record(struct host *host, struct slice text)
{
	struct errmsg msg = { { 0 } };
	struct netmap map;
	struct arena a;
	char *copy;

	arena_init(&a);
	if (netmap_parse(&a, text, &map, &msg) < 0) {
		sim_fail(host->sim, "%s publishes an invalid record: %s", host->name, msg.text);
	} else if (*map.id && !map.port_count && !map.network_count) {
		mem_free(map_remove(&host->netmap, slice_of(map.id)));
	} else {
		copy = mem_new(text.len + 1);
		memcpy(copy, text.data, text.len);
		mem_free(map_set(&host->netmap, slice_of(map.id), copy));
	}
	arena_done(&a);
}

static void publish_host_netmap(struct host *host, const struct effect_publish *x)
{
	struct event done = { .kind = EVENT_PUBLISHED };
	struct slice lines = x->body;

	if (!x->append)
		host_forget_netmap(host);
	while (lines.len)
		publish_record(host, slice_cut(&lines, '\n'));
	host_deliver(host, 0, WORKER, &done);
}

static void carry_out_host_effect(struct host *host, enum who who, const struct effect *x)
{
	trace_effect(host, who, x);
	if (x->kind == EFFECT_SESSION_SEND)
		balancer_note_message(host, x->session_send.body);
	switch (x->kind) {
	case EFFECT_TIMER: set_host_timer(host, who, x->timer.deadline_ms); break;
	case EFFECT_LOG: break;
	case EFFECT_EXIT:
		if (who == MANAGER)
			process_exit(host, x->exit.status);
		break;
	case EFFECT_WAL_APPEND: store_append(host, &x->wal_append); break;
	case EFFECT_FLUSH: host->flush_due = 1; break;
	case EFFECT_SNAPSHOT_SAVE: store_save(host, &x->snapshot_save); break;
	case EFFECT_SNAPSHOT_READ: storage_read(&host->store.storage, &x->snapshot_read); break;
	case EFFECT_SNAPSHOT_STORE: store_piece(host, &x->snapshot_store); break;
	case EFFECT_LOCK: store_lock(host, x->lock.unlock_key); break;
	case EFFECT_LEVEL: versions_marked(host, x->level.level); break;
	case EFFECT_RESTART: store_restart(host, &x->restart); break;
	case EFFECT_PEERS: set_peers(host, &x->peers); break;
	case EFFECT_PEER_DIAL: net_dial(host, x->peer_dial.address); break;
	case EFFECT_PEER_SEND: send_peer(host, &x->peer_send); break;
	case EFFECT_REPLY: clients_reply(host, &x->reply); break;
	case EFFECT_REPLY_CHUNK: clients_chunk(host, &x->reply_chunk); break;
	case EFFECT_SESSION_SEND: send_host_session(host, who, &x->session_send); break;
	case EFFECT_SESSION_DROP: drop_sim_session(host, &x->session_drop); break;
	case EFFECT_ENGINE_CALL: engine_call_sim(host, &x->engine_call); break;
	case EFFECT_ENGINE_CANCEL: engine_cancel_sim(host, x->engine_cancel.id); break;
	case EFFECT_ENGINE_FLOW: pass_flow_on(host, &x->engine_flow); break;
	case EFFECT_ENGINE_VERSIONS: break;
	case EFFECT_REQUESTS: balancer_read_requests(host, &x->requests); break;
	case EFFECT_TRAFFIC: balancer_tell_requests(host); break;
	case EFFECT_PROCESSES: engine_processes(host, x->processes.lines); break;
	case EFFECT_TASK_FILES: finish_task_files(host, &x->task_files); break;
	case EFFECT_PUBLISH: publish_host_netmap(host, &x->publish); break;
	case EFFECT_SOCKETS: container_steps_sockets(host, x->sockets.lines); break;
	case EFFECT_NETWORK:
	case EFFECT_ANNOUNCE:
	case EFFECT_PROBE: break;
	case EFFECT_CONNECTIONS: finish_search(host, &x->connections); break;
	case EFFECT_UPGRADE: try_version(host, x->upgrade.binary); break;
	case EFFECT_TRANSFERS:
		host->listens = x->transfers.sends;
		snprintf(host->fences, sizeof(host->fences), "%.*s",
			 SLICE_ARGS(x->transfers.fences));
		snprintf(host->confirmations, sizeof(host->confirmations), "%.*s",
			 SLICE_ARGS(x->transfers.confirmations));
		if (x->transfers.saves_confirmations)
			snprintf(host->saved_confirmations, sizeof(host->saved_confirmations), "%s",
				 host->confirmations);
		check_engine_fences(host);
		break;
	case EFFECT_RESOLVER:
	case EFFECT_TUNNEL: break;
	case EFFECT_TRANSFER: transfers_effect(host, &x->transfer); break;
	case EFFECT_FIREWALL: finish_firewall(host); break;
	case EFFECT_CHECK: paths_check(host, &x->check); break;
	case EFFECT_NODE:
		if (!x->node.is_stored)
			nodes_told(host, &x->node);
		break;
	case EFFECT_STORE: autonomous_store(host, x->store.text); break;
	case EFFECT_ASK_REMOVED: nodes_ask_removed(host, x->ask_removed.address); break;
	case EFFECT_CALL_WORKER: homing_call(host, x->call_worker.address); break;
	case EFFECT_PEER_DROP: net_drop(host, x->peer_drop.id); break;
	case EFFECT_WIPE: host->store.storage.failed = 1; break;
	}
}

/* ---- a host --------------------------------------------------------------------------- */

static void start_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	const struct worker_config worker = {
		.node_id = host->node_id, .hostname = host->name, .program = &host->program,
		.files_dir = "/run/tasks", .tunnel_key = host->tunnel_key, .transfer_port = 2377,
		.devices = &host->devices, .oom_kill_ms = &host->oom_kill_ms,
		.encryption_obstacle = &host->encryption_obstacle, .load = &host->load,
		.confirmations = slice_of(host->confirmations),
		.saved_confirmations = slice_of(host->saved_confirmations),
		.fences = slice_of(host->fences), .stored = host->identity.stored,
		.engine_since_ns = host->engine.away ? host_wall_ns(host) :
						       (int64_t)host->engine.since_ns,
	};
	struct event start = { .kind = EVENT_START };

	if (host->up || host->exited)
		return;
	if (!host->identity.enrolled) {
		nodes_join(host);
		return;
	}
	if (!versions_boot(host))
		return;
	sim_trace(sim, "---- %s starts, %u", host->name, host->life);
	host->up = 1;
	host->deadline[MANAGER] = host->deadline[WORKER] = 0;
	snprintf(host->tunnel_key, sizeof(host->tunnel_key), "key of host%d", host->number + 1);
	host->program.version = *host->version ? host->version : "1";
	host->program.is_changing = 0;
	host->program.exit_reason = EXIT_REASON_NONE;
	host->worker = homing_new_worker(host, worker);
	host->is_worker = !nodes_is_manager(host);
	if (host->is_worker) {
		store_wipe(host);
		host->local = local_node_new(&host->config);
	} else if (store_recover(host) < 0) {
		if (!sim->failed)
			host_crash(host, host->dying && loses_power(host), "it cannot start");
		return;
	}
	if (host->store.committed.raft_id == host->config.raft_id)
		start.start = host->store.committed.content;
	host->store.committed.is_open = !host->is_worker;
	start.start.record = host->is_worker ? 0 : host->store.storage.wal.last;
	host_deliver(host, 0, MANAGER, &start);
	host_deliver(host, 0, WORKER, &start);
	if (host->is_worker)
		agents_begin(host);
	else
		own_session_up(host);
	nodes_begin(host);
}

/* The founder has its identity before the swarm exists (identity.c). */
static void found_sim_swarm(struct host *host)
{
	struct sim *sim = host->sim;
	int64_t life_s = sim->plan.short_lives ? CA_NODE_MIN_S : CA_NODE_S;

	snprintf(host->node_id, sizeof(host->node_id), "node%021d", host->number);
	host->config.root_cert = authority_cert();
	host->config.root_key = authority_key();
	host->config.wishes = autonomous_wishes(sim);
	host->identity = (struct identity){ .enrolled = 1, .role = ROLE_MANAGER,
		.not_after_s = WALL_BASE / SECOND_NS + life_s,
		.renew_at_s = WALL_BASE / SECOND_NS + life_s / 2 };
}

void host_init(struct host *host, int number)
{
	struct sim *sim = host->sim;

	host->number = number;
	snprintf(host->name, sizeof(host->name), "host%d", number + 1);
	/* In each eighth run the hosts have only IPv6. */
	snprintf(host->address, sizeof(host->address),
		 sim->seed % 8 == 5 ? "[2001:db8::%d]:2377" : "192.0.2.%d:2377", number + 1);
	host->config = (struct manager_config){
		.node_id = host->node_id, .hostname = host->name, .listen_addr = "0.0.0.0:2377",
		.advertise_addr = host->address,
		.engine_socket = "/run/engine.sock", .data_dir = "/var/lib/swarmbox",
		.snapshot_entries = sim->plan.snapshot_entries, .list_piece_bytes = 500,
	};
	host->config.secrets.bytes[0] = (uint8_t)(number + 1);
	if (number == 0)
		found_sim_swarm(host);
	host->life = 1;
	host->binary.level = LEVEL_OWN;
	host->waiting_last = &host->waiting;
	effects_init(&host->fx[MANAGER]);
	effects_init(&host->fx[WORKER]);
	map_init(&host->netmap);
	if (sim->options[OPT_DRIFT]) {
		sim->marks[MARK_DRIFT] += number > 0;
		host->drift_ppm = (int64_t)sim_between(sim, 0, 2 * sim->options[OPT_DRIFT]) -
				  (int64_t)sim->options[OPT_DRIFT];
	}
	store_init(host);
	engine_init_sim(host);
}

void host_done(struct host *host)
{
	if (host->manager)
		manager_free(host->manager);
	if (host->worker)
		worker_free(host->worker);
	local_node_free(host->local);
	waiting_drop(host);
	effects_done(&host->fx[MANAGER]);
	effects_done(&host->fx[WORKER]);
	host_forget_netmap(host);
	store_done(host);
	engine_done_sim(host);
}
