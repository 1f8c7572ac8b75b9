/*
 * The driver of manager and worker in one process, see daemon.h and step/step.h.
 *
 * Events that occur while effects are being carried out (messages between manager and worker, a
 * pipelined request) wait in a queue, so a step never runs inside another. Records are written and
 * synced once in each iteration of the loop, before it sleeps: that is the group commit.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "applets/manager/api/api.h"
#include "applets/manager/authority/authority.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/private.h"
#include "applets/daemon/working/dns_settings.h"
#include "applets/daemon/working/task_files.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/log.h"
#include "applets/daemon/host/process.h"
#include "io/sock.h"

enum {
	FDS_WANTED = 2 * SERVER_CONNECTIONS_MAX + AGENTS_MAX + SERVER_SPARE_FDS,
	FDS_LEAST = 128,	/* for files, other managers, the engine, and some clients */
	ROUNDS_PER_TURN = 8,	/* then the loop handles the sockets */
	FLUSH_MS = 1000,	/* for the last replies at the end of the process */
	/* How long to wait for the previous daemon to release the data folder: if it was killed
	 * during a sync, it holds the folder until the disk has finished. */
	LOCK_MS = 5000,
	LEFT_FILES_MAX = 1 << 20,	/* bytes of task ids */
	SETTLE_MS = 300,	/* between a change of the host's addresses and our check */
};

/* Environment variables that pass the API's listeners to the next program (exec_again). */
static const char *const listener_names[SERVER_LISTENERS] = {
	[SERVER_UNIX] = "SWARMBOX_API_FD", [SERVER_TCP] = "SWARMBOX_API_TCP_FD",
};

struct queued {
	struct queued *next;
	enum who who;
	struct event ev;
};

/* ---- events ------------------------------------------------------------------- */

static void carry_out_effect(struct daemon *d, enum who who, const struct effect *x);

/* Notes in node.json that the swarm exists, so that this node never founds it again after losing
 * its log. Removes the root's key from the data folder, because the log contains it now. */
static int save_founded(struct daemon *d, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	int err = d->founder ? node_file_save(c->data_dir, &c->node, 0, msg) : 0;

	d->founder = 0;
	if (err < 0 || d->trust->root_key.len == 0)
		return err;
	d->trust->root_key.len = 0;
	return identity_save(d->trust, &d->dir, msg);
}

/* A new node cannot start: leaves nothing of it behind. The daemon is outside the swarm again,
 * unless it only runs for that node. */
static void undo_node(struct daemon *d)
{
	(void)datadir_wipe(&d->dir, NULL);
	if (d->began)	/* otherwise the helpers serve an earlier node's containers */
		helpers_end_all(d);
	d->restart = d->config->request.len == 0 && !d->ended;
}

static void announce_ready(struct daemon *d)
{
	struct errmsg msg = { { 0 } };
	int err = save_founded(d, &msg);

	d->announced = 1;
	if (err < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	if (err < 0 && d->config->create) {
		daemon_tell(d, msg.text);
		waiting_answer(d, 500, msg.text);
		undo_node(d);
		d->ended = 1;
		d->status = 1;
		loop_stop(&d->loop);
		return;
	}
	log_printf(LOG_INFO, "node %s is ready", d->config->node.node_id);
	waiting_answer(d, 200, NULL);
	daemon_tell(d, "ready\n");
	program_ready(d);
}

/* A client that has created a swarm may use or update the node at once, so the agent's first
 * report must be stored by then. */
static int is_node_ready(const struct daemon *d)
{
	if (!d->is_manager)
		return d->welcome;
	return manager_is_ready(d->manager) && (!d->founder ||
		state_node(manager_state(d->manager), d->config->node.node_id)->status.state !=
		NODE_UNKNOWN);
}

static void step_machine(struct daemon *d, enum who who, struct event *ev)
{
	struct effects *fx = &d->machines[who].fx;

	ev->now_ms = clock_now_ms();
	ev->wall_ns = clock_wall_ns();
	effects_reset(fx);
	fx->log_level = log_level_now();
	d->stepping = 1;
	if (who == MANAGER && d->manager) {
		recorder_event(d, ev);
		manager_step(d->manager, ev, fx);
		recorder_effects(d, fx);
		if (!manager_is_behind(d->manager))
			committed_note(&d->committed, manager_raft(d->manager));
	} else if (who == MANAGER) {
		local_node_step(d->local, ev, fx);
	} else {
		worker_step(d->worker, ev, fx);
	}
	for (uint32_t i = 0; i < fx->count; i++)
		carry_out_effect(d, who, &fx->items[i]);
	d->stepping = 0;
	if (!d->announced && is_node_ready(d))
		announce_ready(d);
}

static void enqueue_event(struct daemon *d, enum who who, const struct event *ev)
{
	struct queued *q = mem_new(sizeof(*q) + event_bytes(ev));

	q->who = who;
	event_copy(&q->ev, ev, q + 1);
	*d->last = q;
	d->last = &q->next;
}

static void drain_queue(struct daemon *d)
{
	while (d->first && !d->ended) {
		struct queued *q = d->first;

		d->first = q->next;
		if (!d->first)
			d->last = &d->first;
		step_machine(d, q->who, &q->ev);
		mem_free(q);
	}
}

void daemon_deliver(struct daemon *d, enum who who, struct event *ev)
{
	if (d->ended)
		return;
	if (d->stepping) {
		enqueue_event(d, who, ev);
		return;
	}
	step_machine(d, who, ev);
	drain_queue(d);
}

static void on_machine_timer(struct loop_timer *t)
{
	struct machine *m = t->context;
	struct event ev = { .kind = EVENT_TIMER };

	daemon_deliver(m->daemon, m->who, &ev);
}

void daemon_stop(struct daemon *d)
{
	struct event ev = { .kind = EVENT_STOP };

	d->is_stopping = 1;
	if (!d->began) {
		d->ended = 1;
		loop_stop(&d->loop);
		return;
	}
	log_printf(LOG_INFO, "stopping: containers keep running");
	(d->restart ? api_server_hold : api_server_stop)(&d->server);
	daemon_deliver(d, WORKER, &ev);
	daemon_deliver(d, MANAGER, &ev);
}

static void on_daemon_signal(void *context, int signal)
{
	struct daemon *d = context;

	if (signal == SIGHUP)
		program_reload(d);
	else
		stopping_begin(d, signal);
}

/* ---- effects ------------------------------------------------------------------ */

/* Ends an iteration, before the loop sleeps: sends the queued messages to the followers and then
 * writes to our own disk, so that both work in parallel. Handles the resulting events at once. */
static void end_turn(void *context)
{
	struct daemon *d = context;

	log_settle();
	helpers_check_api(d);
	exporter_time_commits(d);
	page_follow(d, 0);
	for (int i = 0; !d->ended; i++) {
		struct event flush = { .kind = EVENT_FLUSH };
		int more = d->flush_due;

		d->flush_due = 0;
		if (more)
			daemon_deliver(d, MANAGER, &flush);
		links_flush(d);
		more |= disk_sync_log(d);
		if (!more)
			return;
		if (i == ROUNDS_PER_TURN) {
			loop_timer_set(&d->loop, &d->turn_timer, loop_now_ms(&d->loop));
			return;
		}
	}
}

static void on_turn_timer(struct loop_timer *t)
{
	(void)t;	/* nothing to do: end_turn runs at the end of the iteration that this timer
			 * causes */
}

static void send_machine_session(struct daemon *d, enum who from,
				 const struct effect_session_send *x)
{
	if (from == WORKER)
		agent_session_send_up(d, x);
	else if (x->to.id == d->own)
		agent_session_send_down(d, x);
	else
		agent_server_send(&d->agents, x->to.id, x->body);
}

static void drop_machine_session(struct daemon *d, const struct effect_session_drop *x)
{
	if (x->to.id == d->own)
		agent_session_restart_own(d);
	else
		links_agent_drop(d, x);
}

static void meet_engine(struct daemon *d, const struct effect_engine_versions *x)
{
	clients_versions(d, x);
	dns_settings_store(d->config->run_dir, d->config->engine_path, x->is_podman);
}

static void write_task_files(struct daemon *d, const struct effect_task_files *x)
{
	struct event ev = { .kind = EVENT_TASK_FILES, .task_files.task_id = x->task_id };
	struct errmsg msg = { { 0 } };

	if (task_files_apply(d->config->run_dir, x, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	ev.task_files.why = slice_of(msg.text);
	if (x->count)
		daemon_deliver(d, WORKER, &ev);
}

static void look_at_processes(struct daemon *d, const struct effect_processes *x)
{
	struct event ev = { .kind = EVENT_PROCESSES };
	struct buf living;

	buf_init(&living, x->lines.len + 1);
	process_living(x->lines, &living);
	ev.processes.living = buf_slice(&living);
	daemon_deliver(d, WORKER, &ev);
	buf_done(&living);
}

void daemon_left(struct daemon *d)
{
	jobs_wipe(d);
	disk_wipe(d);
	helpers_end_all(d);
	api_server_hold(&d->server);
	mem_wipe(d->config->unlock_key, sizeof(d->config->unlock_key));
	d->left = 1;
}

static void set_machine_timer(struct daemon *d, enum who who, uint64_t deadline_ms)
{
	struct loop_timer *timer = &d->machines[who].timer;

	if (deadline_ms == 0)
		loop_timer_clear(&d->loop, timer);
	else if (!timer->place || timer->deadline_ms != deadline_ms)
		loop_timer_set(&d->loop, timer, deadline_ms);
}

static void carry_out_effect(struct daemon *d, enum who who, const struct effect *x)
{
	switch (x->kind) {
	case EFFECT_TIMER: set_machine_timer(d, who, x->timer.deadline_ms); break;
	case EFFECT_LOG: log_write(x->log.level, x->log.format, x->log.text); break;
	case EFFECT_EXIT:
		if (who == WORKER)
			break;	/* the manager decides when to exit */
		d->ended = 1;
		d->restart |= d->left;
		d->status = x->exit.status;
		loop_stop(&d->loop);
		break;
	case EFFECT_WAL_APPEND: storage_append(&d->storage, &x->wal_append); break;
	case EFFECT_FLUSH: d->flush_due = 1; break;
	case EFFECT_SNAPSHOT_SAVE: disk_save(d, &x->snapshot_save); break;
	case EFFECT_SNAPSHOT_READ: storage_read(&d->storage, &x->snapshot_read); break;
	case EFFECT_SNAPSHOT_STORE: disk_store(d, &x->snapshot_store); break;
	case EFFECT_LOCK: lock_seal(d, &x->lock); break;
	case EFFECT_LEVEL: disk_mark(d, &x->level); break;
	case EFFECT_RESTART: disk_restart(d, &x->restart); break;
	case EFFECT_PEERS:
	case EFFECT_PEER_DIAL:
	case EFFECT_PEER_DROP:
	case EFFECT_PEER_SEND: links_effect(d, x); break;
	case EFFECT_ASK_REMOVED: renewal_ask_removed(d, x->ask_removed.address); break;
	case EFFECT_REPLY: daemon_answer(d, &x->reply); break;
	case EFFECT_REPLY_CHUNK: clients_piece(d, &x->reply_chunk); break;
	case EFFECT_SESSION_SEND: send_machine_session(d, who, &x->session_send); break;
	case EFFECT_SESSION_DROP: drop_machine_session(d, &x->session_drop); break;
	case EFFECT_ENGINE_CALL: engine_calls_start(d, &x->engine_call); break;
	case EFFECT_ENGINE_CANCEL: engine_client_cancel(&d->engine, x->engine_cancel.id); break;
	case EFFECT_ENGINE_FLOW: engine_client_flow(&d->engine, &x->engine_flow); break;
	case EFFECT_ENGINE_VERSIONS: meet_engine(d, &x->engine_versions); break;
	case EFFECT_TRAFFIC: network_traffic(d); break;
	case EFFECT_PROCESSES: look_at_processes(d, &x->processes); break;
	case EFFECT_TASK_FILES: write_task_files(d, &x->task_files); break;
	case EFFECT_RESOLVER: task_files_resolver(d->config->run_dir, &x->resolver); break;
	case EFFECT_PUBLISH: network_publish(d, &x->publish); break;
	case EFFECT_NETWORK: network_tell(d, &x->network); break;
	case EFFECT_FIREWALL: firewall_set(d, x->firewall.families); break;
	case EFFECT_PROBE: network_probe(d, &x->probe); break;
	case EFFECT_CONNECTIONS: connections_search(&d->connections, &x->connections); break;
	case EFFECT_TUNNEL: network_tunnel(d, x->tunnel.is_needed); break;
	case EFFECT_CHECK:
		(x->check.is_metrics ? exporter_check : network_check)(d, &x->check);
		break;
	case EFFECT_NODE: agent_session_node(d, &x->node); break;
	case EFFECT_UPGRADE: program_upgrade(d, x->upgrade.binary); break;
	case EFFECT_WIPE: daemon_left(d); break;
	case EFFECT_TRANSFER: jobs_transfer(d, &x->transfer); break;
	case EFFECT_TRANSFERS: links_offer(d, x->transfers.sends); break;
	}
}

/* ---- start and end ------------------------------------------------------------ */

/* Creates a new node: first its certificate, then node.json. */
static int create_node(struct daemon *d, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	int err = lock_create(d, msg);

	d->founder = c->node.begin == RAFT_FOUND;
	if (err < 0)
		return err;
	if (d->founder)
		err = identity_found(d->trust, c->node.node_id, c->node.swarm_id,
				     clock_wall_ns() / SECOND_NS, msg);
	else
		err = join_swarm(d, msg);
	if (err == 0)
		err = identity_save(d->trust, &d->dir, msg);
	if (err == 0)
		err = engine_socket_save(c, &d->dir, msg);
	return err < 0 ? err : node_file_save(c->data_dir, &c->node, d->founder, msg);
}

static int load_node(struct daemon *d, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	int err = node_file_load(&d->arena, c->data_dir, &c->node, &d->founder, msg);

	if (err < 0)
		return err;
	if (c->node.raft_id == 0)
		return errmsg_set(msg, ERR_INVALID, "%s: restored from a backup: run 'swarmbox "
				  "init --force-new-cluster' to make it the swarm's only manager; "
				  "if others still run, remove the folder and join them instead",
				  c->data_dir);
	if (d->founder && c->node.begin == RAFT_JOIN)
		c->node.begin = RAFT_FOUND;
	err = waiting_locked(d, msg);
	if (err < 0 || d->ended)
		return err;
	err = identity_load(d->trust, &d->dir, msg);
	if (err == ERR_NOT_FOUND)
		return errmsg_set(msg, ERR_CORRUPT, "%s/identity: missing, so this node has no "
				  "certificate: restore the folder from a copy, or leave the swarm "
				  "with 'swarmbox leave --force' and join again",
				  c->data_dir);
	if (err == 0 && strcmp(c->node.node_id, d->trust->cert.subject.common_name) != 0)
		return errmsg_set(msg, ERR_CORRUPT, "%s/identity: it belongs to another node",
				  c->data_dir);
	return err;
}

static int open_node(struct daemon *d, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	int err = waiting_is_outside(d) ? waiting_outside(d, msg) : 0;

	if (err < 0 || d->ended)
		return err;
	err = daemon_open_folder(&d->dir, c->data_dir, msg);
	/* A daemon that was just killed may still hold the lock. */
	for (int i = 0; i < LOCK_MS / 10; i++) {
		if (err != ERR_LOCKED || daemon_is_served(c->api_path))
			break;
		(void)poll(NULL, 0, 10);
		err = datadir_open(&d->dir, c->data_dir, msg);
	}
	if (err < 0)
		return err;
	if (c->create && node_file_exists(c->data_dir))
		return errmsg_set(msg, ERR_EXISTS, "This node is already part of a swarm. Use "
				  "\"swarmbox leave\" to leave this swarm first.");
	families_restore_routes(d);	/* also if the node stays locked */
	jobs_init(d);
	err = c->create ? create_node(d, msg) : load_node(d, msg);
	if (err == 0 && !d->ended && d->trust->root_key.len) {
		c->node.swarm_id = arena_str(&d->arena,
					     slice_of(d->trust->cert.subject.organisation));
		c->node.root_cert = arena_str(&d->arena, d->trust->roots);
		c->node.root_key = arena_str(&d->arena, d->trust->root_key);
	}
	entropy_fill(c->node.secrets.bytes, sizeof(c->node.secrets.bytes));
	return err;
}

static void make_machines(struct daemon *d)
{
	struct buf left_files;
	uint64_t seed;
	uint16_t port = address_port(d->is_manager ? d->config->node.advertise_addr :
						     d->config->node.listen_addr);

	buf_init(&left_files, LEFT_FILES_MAX);
	task_files_list(d->config->run_dir, &left_files);
	entropy_fill(&seed, sizeof(seed));
	d->tls_info = d->trust->tls_info;
	snprintf(d->files_dir, sizeof(d->files_dir), "%s/tasks", d->config->run_dir);
	d->worker = worker_new(&(struct worker_config){
		.node_id = d->config->node.node_id, .hostname = d->config->node.hostname,
		.files_dir = d->files_dir,
		.api_path = *d->config->api_path == '/' ? d->config->api_path : NULL,
		.api_is_new = d->api_is_new, .program = &d->program.told, .transfer_port = port,
		.left_files = buf_slice(&left_files), .tls = &d->tls_info,
		.named_address = address_named(&d->config->node),
		.tunnel_key = d->tunnel_key, .load = &d->exporter.load,
		.devices = &d->exporter.devices, .problems = &d->own_problems.all }, seed);
	buf_done(&left_files);
	for (int i = MANAGER; i <= WORKER; i++) {
		d->machines[i].daemon = d;
		d->machines[i].who = (enum who)i;
		d->machines[i].timer.call = on_machine_timer;
		d->machines[i].timer.context = &d->machines[i];
		effects_init(&d->machines[i].fx);
	}
}

/* Adopts the previous program's listener. Returns 1 if there is one. */
static int adopt_listener(struct daemon *d, int which)
{
	int fd = daemon_inherit(listener_names[which]);

	return fd >= 0 && api_server_adopt(&d->server, which, fd, NULL) == 0;
}

int daemon_listen(struct daemon *d, int (*serves)(struct slice method, struct slice target),
		  struct errmsg *msg)
{
	int err = loop_signals(&d->loop, on_daemon_signal, d, msg);

	if (err < 0)
		return err;
	d->server_handler = (struct api_server_handler){ d, serves, clients_request, clients_sent,
							 clients_gone };
	api_server_init(&d->server, &d->loop, &d->server_handler, clients_headers(0),
			d->config->engine_path);
	engine_calls_begin(d);
	event_merge_begin(d);
	if (!adopt_listener(d, SERVER_UNIX))
		err = helpers_listen(d, msg);
	if (err == 0)
		engine_choice_begin(d);
	if (err == 0 && d->config->tls_files[TLS_FILE_CA])
		return api_tls_start(d, msg);
	if (err == 0 && d->config->api_tcp[0] && !adopt_listener(d, SERVER_TCP))
		err = api_server_listen_tcp(&d->server, address_ip(d->config->api_tcp),
					    address_port(d->config->api_tcp), msg);
	return err;
}

/* ---- addresses ---------------------------------------------------------------- */

static void await_address(struct daemon *d, const char *named)
{
	if (!address_is_missing(named)) {
		problems_clear(&d->problems, PROBLEM_ADDRESS, named ? named : "");
	} else if (!problems_find(&d->problems, PROBLEM_ADDRESS, named)) {
		log_printf(LOG_WARNING, "this host lacks the node's address (%s): waiting for it",
			   named);
		problems_set(&d->problems, PROBLEM_ADDRESS, named, NULL);
	}
}

/* Returns 1 if this node has a new address. */
static int follow_address(struct daemon *d)
{
	struct daemon_config *c = d->config;
	struct errmsg msg = { { 0 } };
	static uint64_t first_ms;
	uint64_t now = loop_now_ms(&d->loop), since = first_ms ? first_ms : (first_ms = now);
	char text[IP_TEXT_MAX];
	const char *awaited = address_awaited(&c->node, text);
	int has_moved = address_follow(&d->arena, &c->node, now - since >= ADDRESS_WAIT_MS);

	if (has_moved)
		log_printf(LOG_INFO, "this node's address is now %s", c->node.advertise_addr);
	/* A folder that the recovery refuses must stay as it is. */
	if ((((d->began || has_moved) && address_settle(&d->arena, &c->node)) || has_moved) &&
	    node_file_save(c->data_dir, &c->node, d->founder, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	if (has_moved || (awaited == text && c->node.advertise_named))
		problems_clear(&d->problems, PROBLEM_ADDRESS, awaited);
	await_address(d, address_awaited(&c->node, text));
	await_address(d, c->node.data_path_named);
	return has_moved;
}

/* Restarts the node if its address has changed, because every connection used the old one. */
static void on_addresses_timer(struct loop_timer *t)
{
	struct daemon *d = t->context;

	families_restore_routes(d);
	if (follow_address(d))
		daemon_restart(d);
	else	/* a wait may end, or a route may come, without news */
		loop_timer_set(&d->loop, t, loop_now_ms(&d->loop) + ADDRESS_WAIT_MS / 10);
}

/* Waits until the changes are complete: the old address is removed before the new one is added. */
static void on_addresses(struct loop_watch *w, uint32_t events)
{
	struct daemon *d = w->context;

	(void)events;
	sock_drain(w->fd);
	loop_timer_set(&d->loop, &d->addresses_timer, loop_now_ms(&d->loop) + SETTLE_MS);
}

static void watch_addresses(struct daemon *d)
{
	int fd = sock_address_changes();

	d->addresses = (struct loop_watch){ .call = on_addresses, .context = d };
	d->addresses_timer = (struct loop_timer){ .call = on_addresses_timer, .context = d };
	/* The address may have come since the daemon's start. */
	loop_timer_set(&d->loop, &d->addresses_timer, loop_now_ms(&d->loop) + SETTLE_MS);
	if (fd >= 0 && loop_watch(&d->loop, &d->addresses, fd, EPOLLIN) == 0)
		return;
	log_printf(LOG_WARNING, "cannot watch this host's addresses: changes take effect after a "
		   "restart");
	if (fd >= 0)
		close(fd);
}

static void begin_machines(struct daemon *d)
{
	struct event start = { .kind = EVENT_START, .start = { d->storage.wal.last } };

	if (d->manager)
		committed_open(&d->committed, &d->dir.raft, manager_raft(d->manager), &start.start);
	/* Deliver all four before their effects: both ends must know the session before the first
	 * message arrives. */
	d->began = 1;
	d->stepping = 1;
	daemon_deliver(d, MANAGER, &start);
	daemon_deliver(d, WORKER, &start);
	agent_session_begin(d);
	d->stepping = 0;
	drain_queue(d);
	renewal_start(d);
	exporter_start(d);
	watch_addresses(d);
	helpers_begin(d);
	network_start(d);
	waiting_ended(d);
}

/* Sends the last replies, and keeps the listeners for the next program. */
static void end_api(struct daemon *d)
{
	api_server_flush(&d->server, FLUSH_MS);
	for (int i = 0; d->restart && i < SERVER_LISTENERS; i++)
		d->listeners[i] = api_server_release(&d->server, i);
	api_server_done(&d->server);
	api_tls_stop(d);
	engine_calls_end(d);
	event_merge_end(d);
	loop_timer_clear(&d->loop, &d->engine_timer);
}

static void end_daemon(struct daemon *d)
{
	exporter_done(d);
	committed_close(&d->committed);
	page_done(d);
	d->restart &= d->stopping.phase == STOPPING_NOT;
	end_api(d);
	if (!d->restart)
		helpers_leave(d);
	agent_session_end(d);
	renewal_done(d);
	backup_done(d);
	jobs_done(d);
	netlink_watch_stop(&d->links_watch);
	firewall_stop(d);
	if (d->rules_fd > 0)
		close(d->rules_fd);
	d->rules_fd = 0;
	connections_done(&d->connections);
	probe_stop(&d->probe);
	if (d->addresses.events)
		loop_close(&d->loop, &d->addresses);
	loop_timer_clear(&d->loop, &d->addresses_timer);
	loop_timer_clear(&d->loop, &d->restart_timer);
	loop_timer_clear(&d->loop, &d->starter_timer);
	links_done(d);
	disk_done(d);
}

static int prepare_daemon(struct daemon *d, struct errmsg *msg)
{
	int err = file_mkdirs(d->config->run_dir, 0755, msg);

	if (err == 0)
		err = process_raise_files(FDS_WANTED, FDS_LEAST, msg);
	if (err == 0)
		err = loop_init(&d->loop, msg);
	if (err == 0)
		err = open_node(d, msg);
	if (err < 0 || d->ended)
		return err;
	if (!d->config->create)
		(void)follow_address(d);
	d->is_manager = strcmp(d->trust->cert.subject.unit, authority_manager_unit) == 0;
	if (!d->is_manager && d->config->node.begin == RAFT_FORCE)
		return errmsg_set(msg, ERR_INVALID, "--force-new-cluster: this node is a worker: "
				  "only a manager has the swarm's log");
	if (!d->is_manager && d->config->node.unlock_key)
		lock_open(d);
	make_machines(d);
	err = disk_recover(d, msg);
	if (err == 0 && !d->server.loop)	/* otherwise it listened while it was locked */
		err = daemon_listen(d, local_serves, msg);
	if (err == 0)
		err = network_init(d, msg);
	return err < 0 ? err : links_start(d, msg);
}

static void inherit_ready(struct daemon_config *c)
{
	int fd = daemon_inherit(DAEMON_READY_NAME);

	if (fd >= 0 && fcntl(fd, F_SETFD, FD_CLOEXEC) == 0)
		c->ready_fd = fd;
}

/* Replaces the process by the next program, which starts again from the disk's content. */
static void exec_again(struct daemon *d)
{
	struct daemon_config *c = d->config;
	char engine[FILE_PATH_MAX + 8], host[FILE_PATH_MAX + 8];
	char *argv[24] = { "swarmbox", d->alone ? "init" : "manager", "--foreground",
			   "--data-dir", c->data_dir, "--run-dir", c->run_dir, "--host", host };
	int n = 9;

	snprintf(engine, sizeof(engine), "unix://%s", c->engine_path);
	snprintf(host, sizeof(host), c->api_tcp[0] ? "tcp://%s" : "unix://%s",
		 c->api_tcp[0] ? c->api_tcp : c->api_path);
	if (c->engine_origin == ORIGIN_OPTION) {
		argv[n++] = "--engine";
		argv[n++] = engine;
	}
	for (int i = 0; i < TLS_FILES && c->tls_files[i]; i++) {
		argv[n++] = (char *)(uintptr_t)api_tls_options[i];
		argv[n++] = (char *)(uintptr_t)c->tls_files[i];
	}
	if (d->alone)
		argv[n++] = "--force-new-cluster";
	if (d->alone && d->alone->advertise_addr && *d->alone->advertise_addr) {
		argv[n++] = "--advertise-addr";
		argv[n++] = (char *)(uintptr_t)d->alone->advertise_addr;
	}
	if (!d->alone && c->record[0]) {
		argv[n++] = "--record";
		argv[n++] = c->record;
	}
	if (!d->alone && c->core_dumps)
		argv[n++] = "--core-dumps";
	for (int i = 0; i < SERVER_LISTENERS; i++) {
		if (d->listeners[i] >= 0)
			daemon_bequeath(listener_names[i], d->listeners[i]);
	}
	program_exec(d, argv);
}

/* Ends a daemon without a node: it could not start, was stopped, or has left. */
static void end_early(struct daemon *d)
{
	if (!d->server.loop)
		return;
	waiting_answer(d, 503, "the daemon was stopped");
	/* Without our own listener, the socket may belong to another daemon. */
	if (!d->restart && d->server.listeners[SERVER_UNIX].events)
		helpers_leave(d);
	end_api(d);
}

static void fail_to_start(struct daemon *d, int err, const struct errmsg *msg)
{
	log_printf(LOG_ERROR, "%s", msg->text);
	if (d->config->create && err != ERR_EXISTS)
		undo_node(d);
	daemon_tell(d, msg->text);
	waiting_answer(d, err == ERR_INVALID || err == ERR_DENIED ? 400 : 500, msg->text);
	d->status = 1;
}

static void run_daemon(struct daemon *d)
{
	struct errmsg msg = { { 0 } };

	loop_before_sleep(&d->loop, end_turn, d);
	loop_reap_all(&d->loop);
	begin_machines(d);
	if (!d->ended && loop_run(&d->loop, &msg) < 0) {
		log_printf(LOG_ERROR, "%s", msg.text);
		d->status = 1;
	}
	end_daemon(d);
}

int daemon_run(struct daemon_config *config)
{
	static struct daemon d;
	struct errmsg msg = { { 0 } };
	int err;

	d.config = config;
	d.last = &d.first;
	d.trust = mem_new(sizeof(*d.trust));
	d.recorder.fd = -1;
	d.dir = (struct datadir){ .folder.fd = -1, .raft.fd = -1, .lock = -1 };
	d.turn_timer.call = on_turn_timer;
	arena_init(&d.arena);
	inherit_ready(config);
	err = program_init(&d, &msg);
	d.api_is_new = helpers_is_api_new(&d, getenv(listener_names[SERVER_UNIX]) != NULL);
	err = err < 0 ? err : prepare_daemon(&d, &msg);
	if (err < 0)
		fail_to_start(&d, err, &msg);
	if (err < 0 || d.ended)
		end_early(&d);
	else
		run_daemon(&d);
	datadir_close(&d.dir);
	program_done(&d);
	if (d.restart)
		exec_again(&d);
	return d.status;
}
