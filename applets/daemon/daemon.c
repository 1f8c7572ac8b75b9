/*
 * Wires the daemon's parts: gives each effect to its part, and starts and ends the parts in order.
 * See daemon.h and step/step.h. A folder calls only those before it:
 *
 *	server/     HTTP at the API's sockets
 *	host/       the options; the host's addresses, sockets and service manager
 *	events/     the queue of events; stop and restart
 *	ports/      the TCP ports, and TLS between nodes
 *	node/       the data folder, its lock, the certificate
 *	working/    the worker, its engine, tasks' files, transfers
 *	requests/   the request log
 *	managing/   the manager, its disk, its peers, the web page
 *	processes/  helpers, standby, upgrades, SIGTERM
 *	network/    the kernel's network, firewalls, the netmap
 *	metrics/    load, metrics and problems
 *	cluster/    joining, sessions, renewals
 *	api/        clients' requests and their answers
 *
 * A part's struct begins with what it borrows for the life of the process. The end of this file
 * sets these pointers; all other members begin as zero.
 *
 * Records are written and synced once in each iteration of the loop, before it sleeps: that is the
 * group commit.
 */
#include <stdio.h>
#include "applets/daemon/api/api.h"
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/daemon.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/detached.h"
#include "applets/daemon/host/process.h"
#include "applets/daemon/host/safe_mode.h"
#include "applets/daemon/managing/disk.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/managing/page.h"
#include "applets/daemon/managing/projected_sources.h"
#include "applets/daemon/metrics/exporter.h"
#include "applets/daemon/metrics/own_problems.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/ports/ports.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/processes/program.h"
#include "applets/daemon/requests/request_keeper.h"
#include "applets/daemon/working/dns_settings.h"
#include "applets/daemon/working/resolver_line.h"
#include "applets/daemon/working/task_files.h"
#include "applets/daemon/working/working.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/store/assignment_file.h"
#include "applets/lib/model/window.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/log.h"

enum {
	FDS_LEAST = 128,	/* for files, other managers, the engine, and some clients */
	ROUNDS_PER_TURN = 8,	/* then the loop handles the sockets */
};

struct managing_parts {
	struct managing machine;
	struct projected_sources sources;
	struct peers peers;
	struct recorder recorder;
	struct manager_disk disk;
	struct backup_sender backup;
	struct page page;
};

struct cluster_parts {
	struct starter starter;
	struct manager_contacts contacts;
	struct links links;
	struct node_renewal renewal;
	struct repair repair;
	struct own_session session;
};

struct api_parts {
	struct api_server_handler handler;
	struct event_merge events;
	struct authors authors;
	struct engine_calls calls;
	struct engine_choice choice;
	struct answers answers;
	struct waiting waiting;
	struct local_api local;
	struct api_clients clients;
};

struct daemon {
	struct loop loop;
	struct daemon_config *config;
	struct arena arena;
	struct problems problems;	/* found by the daemon itself */
	struct api_server server;
	struct event_queue queue;
	struct daemon_process process;
	struct own_node node;
	struct ports ports;
	struct working working;
	struct jobs jobs;
	struct helpers helpers;
	struct program program;
	struct stopping stopping;
	struct daemon_network network;
	struct daemon_firewall firewall;
	struct address_watch address_watch;
	struct own_problems own_problems;
	struct exporter exporter;
	struct request_keeper *requests;	/* NULL unless the node runs */
	struct managing_parts managing;
	struct cluster_parts cluster;
	struct api_parts api;
	int flush_due;
	struct loop_timer turn_timer;	/* set when an iteration has more to do than it may */
};

/* ---- events ------------------------------------------------------------------- */

/* A new node cannot start: leaves nothing of it behind. The daemon is outside the swarm again,
 * unless it only runs for that node. */
static void undo_node(struct daemon *d)
{
	(void)datadir_wipe(&d->node.dir, NULL);
	if (d->queue.began)	/* otherwise the helpers serve an earlier node's containers */
		helpers_end_all(&d->helpers);
	d->process.restart = d->config->request.len == 0 && !d->queue.ended;
}

static void announce_ready(struct daemon *d)
{
	struct errmsg msg = { { 0 } };
	int err = own_node_save_founded(&d->node, &msg);

	d->process.announced = 1;
	if (err < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	if (err < 0 && d->config->create) {
		daemon_tell(&d->process, msg.text);
		waiting_answer(&d->cluster.starter, 500, msg.text);
		undo_node(d);
		d->process.status = 1;
		event_queue_end(&d->queue);
		return;
	}
	log_printf(LOG_INFO, "node %s is ready", d->config->node.node_id);
	waiting_answer(&d->cluster.starter, 200, NULL);
	program_ready(&d->program, managing_find_older_node(&d->managing.machine));
}

static void on_daemon_signal(void *context, int signal)
{
	struct daemon *d = context;

	if (signal == SIGHUP)
		program_reload(&d->program);
	else
		stopping_begin(&d->stopping, signal);
}

/* ---- effects ------------------------------------------------------------------ */

/* An idle daemon keeps no spare blocks. */
static void recycle_memory(uint64_t now_ms)
{
	enum { RECYCLE_MS = 500 };
	static uint64_t next_ms;

	if (now_ms < next_ms)
		return;
	next_ms = now_ms + RECYCLE_MS;
	mem_recycle();
}

/* Ends an iteration, before the loop sleeps: sends the queued messages to the followers and then
 * writes to our own disk, so that both work in parallel. Handles the resulting events at once. */
static void end_turn(void *context)
{
	struct daemon *d = context;

	recycle_memory(loop_now_ms(&d->loop));
	log_settle();
	helpers_check_api(&d->helpers);
	request_keeper_review(d->requests);
	exporter_time_commits(&d->exporter);
	page_follow(&d->managing.page, 0);
	for (int i = 0; !d->queue.ended; i++) {
		struct event flush = { .kind = EVENT_FLUSH };
		int more = d->flush_due;

		d->flush_due = 0;
		if (more)
			daemon_deliver(&d->queue, MANAGER, &flush);
		links_flush(&d->cluster.session);
		more |= disk_sync_log(&d->managing.disk);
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

static void meet_engine(struct daemon *d, const struct effect_engine_versions *x)
{
	clients_versions(&d->server, x);
	d->working.engine_limits_logs =
		dns_settings_store(d->config->run_dir, d->config->engine_path, x);
	dns_settings_options(d->config->run_dir, d->working.dns_options);
	network_tell_of_engine(&d->network);
}

static void write_task_files(struct daemon *d, const struct effect_task_files *x)
{
	working_task_files(&d->working, x);
	projected_sources_link(&d->managing.sources, x);
}

static void set_managers(struct daemon *d, const struct effect *x)
{
	links_effect(&d->managing.peers, x);
	if (x->peers.is_known)	/* otherwise keep the addresses given by the user */
		(void)links_remember(&d->cluster.contacts, x->peers.managers, x->peers.count);
}

static void reach_silent_node(struct daemon *d, const struct effect *x)
{
	if (x->kind == EFFECT_ASK_REMOVED)
		renewal_ask_removed(&d->cluster.renewal, x->ask_removed.address);
	else
		calls_start(&d->cluster.links, x->call_worker.address);
}

static void restart_from_disk(struct daemon *d, const struct effect_restart *x)
{
	if (!disk_restart(&d->managing.disk, x))
		return;
	links_flush(&d->cluster.session);	/* sends RAFT_OUTDATED to the other managers */
	daemon_restart(&d->process);
}

static void stop_serving_tasks(struct daemon *d)
{
	task_files_remove_all(d->config->run_dir);
	network_wipe(&d->network);
	helpers_end_all(&d->helpers);
}

/* Removes everything of a node that has left its swarm. New clients wait for the next program. */
static void daemon_left(void *context)
{
	struct daemon *d = context;

	(void)assignment_file_wipe(&d->node.dir.folder, NULL);	/* disk_wipe reports a failure */
	jobs_wipe(&d->jobs);
	request_keeper_wipe(d->requests, d->config);
	disk_wipe(&d->managing.disk);
	stop_serving_tasks(d);
	api_server_hold(&d->server);
	mem_wipe(d->config->unlock_key, sizeof(d->config->unlock_key));
	d->process.left = 1;
}

static void check_own_node(struct daemon *d, const struct effect_check *x)
{
	if (x->is_metrics)
		exporter_check(&d->exporter, x);
	else
		network_check(&d->network, x);
}

static void carry_out_effect(struct daemon *d, enum who who, const struct effect *x)
{
	switch (x->kind) {
	case EFFECT_TIMER: event_queue_set_timer(&d->queue, who, x->timer.deadline_ms); break;
	case EFFECT_LOG: log_write(x->log.level, x->log.format, x->log.text); break;
	case EFFECT_EXIT:
		if (who == WORKER)
			break;	/* the manager decides when to exit */
		d->process.restart |= d->process.left;
		d->process.status = x->exit.status;
		event_queue_end(&d->queue);
		break;
	case EFFECT_WAL_APPEND: storage_append(&d->managing.disk.storage, &x->wal_append); break;
	case EFFECT_FLUSH: d->flush_due = 1; break;
	case EFFECT_SNAPSHOT_SAVE: disk_save(&d->managing.disk, &x->snapshot_save); break;
	case EFFECT_SNAPSHOT_READ:
		storage_read(&d->managing.disk.storage, &x->snapshot_read);
		break;
	case EFFECT_SNAPSHOT_STORE: disk_store(&d->managing.disk, &x->snapshot_store); break;
	case EFFECT_LOCK: lock_seal(&d->node, &d->managing.disk.storage, &x->lock); break;
	case EFFECT_LEVEL: disk_mark(&d->managing.disk, &x->level); break;
	case EFFECT_RESTART: restart_from_disk(d, &x->restart); break;
	case EFFECT_PEERS: set_managers(d, x); break;
	case EFFECT_PEER_DIAL:
	case EFFECT_PEER_DROP:
	case EFFECT_PEER_SEND: links_effect(&d->managing.peers, x); break;
	case EFFECT_ASK_REMOVED:
	case EFFECT_CALL_WORKER: reach_silent_node(d, x); break;
	case EFFECT_REPLY: daemon_answer(&d->api.answers, &x->reply); break;
	case EFFECT_REPLY_CHUNK: clients_piece(&d->api.answers, &x->reply_chunk); break;
	case EFFECT_SESSION_SEND:
		agent_session_send(&d->cluster.session, who, &x->session_send);
		break;
	case EFFECT_SESSION_DROP: agent_session_drop(&d->cluster.session, &x->session_drop); break;
	case EFFECT_ENGINE_CALL: engine_calls_start(&d->working, &x->engine_call); break;
	case EFFECT_ENGINE_CANCEL:
		engine_client_cancel(&d->working.engine, x->engine_cancel.id);
		break;
	case EFFECT_ENGINE_FLOW: working_engine_flow(&d->working, &x->engine_flow); break;
	case EFFECT_ENGINE_VERSIONS: meet_engine(d, &x->engine_versions); break;
	case EFFECT_TRAFFIC: network_traffic(&d->network); break;
	case EFFECT_REQUESTS: request_keeper_read(d->requests, &x->requests); break;
	case EFFECT_PROCESSES: working_processes(&d->working, &x->processes); break;
	case EFFECT_TASK_FILES: write_task_files(d, &x->task_files); break;
	case EFFECT_RESOLVER: resolver_line_change(&x->resolver); break;
	case EFFECT_PUBLISH:
		network_publish(&d->network, &x->publish);
		agent_session_follow_netmap(&d->cluster.session);
		break;
	case EFFECT_NETWORK: network_tell(&d->network, &x->network); break;
	case EFFECT_FIREWALL: firewall_set(&d->firewall, x->firewall.families); break;
	case EFFECT_PROBE: network_probe(&d->network, &x->probe); break;
	case EFFECT_ANNOUNCE: network_announce(&x->announce); break;
	case EFFECT_SOCKETS: sockets_report(d->network.queue, &x->sockets); break;
	case EFFECT_CONNECTIONS:
		connections_search(&d->network.connections, &x->connections);
		break;
	case EFFECT_TUNNEL: network_tunnel(&d->network, x->tunnel.is_needed); break;
	case EFFECT_CHECK: check_own_node(d, &x->check); break;
	case EFFECT_NODE: agent_session_node(&d->cluster.session, &x->node); break;
	case EFFECT_UPGRADE: program_upgrade(&d->program, x->upgrade.binary); break;
	case EFFECT_STORE: working_store(&d->working, x->store.text); break;
	case EFFECT_WIPE: daemon_left(d); break;
	case EFFECT_TRANSFER: jobs_transfer(&d->jobs, &x->transfer); break;
	case EFFECT_TRANSFERS:
		links_offer(&d->cluster.links, x->transfers.sends);
		working_keep_notes(&d->working, &x->transfers);
		agent_session_fences(&d->cluster.session, x->transfers.fences.len > 0);
		break;
	}
}

static void step_and_act(void *context, enum who who, struct event *ev, struct effects *fx)
{
	struct daemon *d = context;

	/* The message may bring a task, and the host's resolv.conf can change at any time. */
	if (who == WORKER && ev->kind == EVENT_SESSION_MESSAGE &&
	    !window_is_piece(ev->session_message.body))
		dns_settings_options(d->config->run_dir, d->working.dns_options);
	if (who == MANAGER)
		managing_step(&d->managing.machine, ev, fx);
	else
		worker_step(d->working.worker, ev, fx);
	for (uint32_t i = 0; i < fx->count; i++)
		carry_out_effect(d, who, &fx->items[i]);
}

static bool has_started_on_full_disk(const struct daemon *d)
{
	return d->managing.disk.storage.wal.is_read_only;
}

static void announce_if_ready(void *context)
{
	struct daemon *d = context;

	if (!d->process.announced &&
	    (d->node.is_manager ? managing_is_ready(&d->managing.machine) :
				  d->config->node.had_leader))
		announce_ready(d);
	/* Neither is proof for a binary on trial. */
	if (worker_is_recalled(d->working.worker) || has_started_on_full_disk(d))
		program_tell_ready(&d->program);
}

/* ---- start and end ------------------------------------------------------------ */

static int listen_for_clients(struct daemon *d, struct errmsg *msg)
{
	int err = loop_signals(&d->loop, on_daemon_signal, d, msg);
	char alive[FILE_PATH_MAX + 16];

	if (err < 0)
		return err;
	working_init(&d->working);
	err = daemon_listen(&d->api.clients, msg);
	if (err < 0)
		return err;
	detached_mark(d->config);
	snprintf(alive, sizeof(alive), DAEMON_ALIVE_PATH, d->config->run_dir);
	if (file_hold(alive, msg) < 0)
		log_printf(LOG_WARNING, "'standby end' may overlook this daemon: %s", msg->text);
	return 0;
}

static int create_node(struct daemon *d, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	int err = lock_create(&d->node, msg);

	d->node.founder = c->node.begin == RAFT_FOUND;
	if (err < 0)
		return err;
	if (d->node.founder && c->node.is_safe_mode)
		return errmsg_set(msg, ERR_INVALID, "a daemon in safe mode cannot create a swarm: "
				  "restart it without --safe-mode and " SAFE_MODE_VARIABLE);
	if (d->node.founder)
		err = identity_found(d->node.trust, c->node.node_id, c->node.swarm_id,
				     clock_wall_ns() / SECOND_NS, msg);
	else
		err = join_swarm(&d->node, msg);
	return err < 0 ? err : own_node_save_new(&d->node, msg);
}

static int load_node(struct daemon *d, struct errmsg *msg)
{
	int err = own_node_load(&d->node, msg);

	if (d->config->awaits_repair) {	/* the command sends it through the socket */
		mem_wipe((char *)(uintptr_t)d->config->request.data, d->config->request.len);
		d->config->request.len = 0;
	}
	if (err < 0)
		return err;
	lock_inherit(&d->node);
	if (d->node.dir.locked) {
		err = listen_for_clients(d, msg);
		if (err == 0)
			err = waiting_locked(&d->api.waiting, msg);
	}
	return err < 0 || d->queue.ended ? err : own_node_load_identity(&d->node, msg);
}

static int open_node(struct daemon *d, struct errmsg *msg)
{
	int err = 0;

	if (waiting_is_outside(&d->api.waiting)) {
		err = listen_for_clients(d, msg);
		if (err == 0)
			err = waiting_outside(&d->api.waiting, msg);
	}
	if (err < 0 || d->queue.ended)
		return err;
	err = own_node_open(&d->node, msg);
	if (err < 0)
		return err;
	address_watch_restore_routes(&d->address_watch);	/* also if the node stays locked */
	jobs_init(&d->jobs);
	err = d->config->create ? create_node(d, msg) : load_node(d, msg);
	if (err < 0 || d->queue.ended)
		return err;
	own_node_take_keys(&d->node);
	if (d->config->create || d->config->node.begin == RAFT_FORCE || d->config->node.is_clone ||
	    !identity_is_manager(d->node.trust))
		return 0;
	return calls_seek_original(&d->node, msg);
}

static void make_worker(struct daemon *d)
{
	uint16_t port = address_port(d->node.is_manager ? d->config->node.advertise_addr :
							  d->config->node.listen_addr);

	d->node.tls_info = d->node.trust->tls_info;
	working_create(&d->working, &(struct worker_config){
		.api_path = *d->config->api_path == '/' ? d->config->api_path : NULL,
		.api_is_new = d->helpers.api_is_new, .program = &d->program.told,
		.transfer_port = port, .tls = &d->node.tls_info,
		.cert_ends_s = &d->node.cert_ends_s, .is_clone = d->config->node.is_clone,
		.contacts = d->node.is_manager ? NULL : &d->config->node.contacts,
		.named_address = address_named(&d->config->node),
		.tunnel_key = d->network.tunnel_key, .load = &d->exporter.load,
		.oom_kill_ms = &d->exporter.oom_kill_ms,
		.encryption_obstacle = &d->own_problems.encryption_obstacle,
		.devices = &d->exporter.devices, .problems = &d->own_problems.all });
}

static void begin_machines(struct daemon *d)
{
	struct event start = { .kind = EVENT_START,
			       .start = { d->managing.disk.storage.wal.last } };

	if (d->managing.machine.local)
		local_node_watch(d->managing.machine.local, d->working.worker);
	if (d->config->node.is_clone)
		stop_serving_tasks(d);
	if (d->config->awaits_repair)
		daemon_tell(&d->process, "ready\n");
	projected_sources_start(&d->managing.sources);
	managing_begin(&d->managing.machine, &start);
	d->requests = request_keeper_new(&d->working, d->helpers.lb.netmap);
	/* Deliver all four before their effects: both ends must know the session before the first
	 * message arrives. */
	event_queue_begin(&d->queue);
	daemon_deliver(&d->queue, MANAGER, &start);
	daemon_deliver(&d->queue, WORKER, &start);
	agent_session_begin(&d->cluster.session);
	event_queue_release(&d->queue);
	renewal_start(&d->cluster.renewal);
	exporter_start(&d->exporter);
	address_watch_start(&d->address_watch);
	helpers_begin(&d->helpers);
	network_start(&d->network);
	waiting_ended(&d->cluster.starter);
}

static void end_daemon(struct daemon *d)
{
	exporter_done(&d->exporter);
	committed_close(&d->managing.machine.committed);
	page_done(&d->managing.page);
	d->process.restart &= d->stopping.phase == STOPPING_NOT;
	clients_end(&d->api.clients);
	engine_client_done(&d->working.engine);
	if (!d->process.restart)
		helpers_leave(&d->helpers, d->stopping.reason);
	request_keeper_free(d->requests);
	d->requests = NULL;
	agent_session_end(&d->cluster.session);
	renewal_done(&d->cluster.renewal);
	backup_done(&d->managing.backup);
	jobs_done(&d->jobs);
	projected_sources_done(&d->managing.sources);
	firewall_stop(&d->firewall);
	network_done(&d->network);
	address_watch_stop(&d->address_watch);
	loop_timer_clear(&d->loop, &d->process.restart_timer);
	loop_timer_clear(&d->loop, &d->cluster.starter.timer);
	contacts_done(&d->cluster.contacts);
	links_done(&d->cluster.links);
	own_node_done(&d->node);
	disk_done(&d->managing.disk);
}

static int prepare_daemon(struct daemon *d, struct errmsg *msg)
{
	int err = file_mkdirs(d->config->run_dir, 0755, msg);

	selinux_open_to_engine(d->config->run_dir);
	if (err == 0)
		err = process_raise_files(FDS_LEAST, msg);
	if (err == 0)
		err = loop_init(&d->loop, msg);
	if (err == 0)
		err = open_node(d, msg);
	if (err < 0 || d->queue.ended)
		return err;
	if (!d->config->create)
		(void)address_watch_follow(&d->address_watch);
	d->node.is_manager = identity_is_manager(d->node.trust) && !d->config->node.is_clone;
	if (!d->node.is_manager && d->config->node.begin == RAFT_FORCE)
		return errmsg_set(msg, ERR_INVALID, "--force-new-cluster: this node is a worker: "
				  "only a manager has the swarm's log");
	if (program_check_data(&d->program, msg) < 0)
		return ERR_UNSUPPORTED;
	if (!identity_is_manager(d->node.trust) && d->config->node.unlock_key)
		lock_open(&d->node);
	if (d->node.is_manager)
		safe_mode_watch(d->config, &d->problems);
	make_worker(d);
	err = disk_recover(&d->managing.disk, msg);
	if (err == 0 && !d->server.loop)	/* otherwise it listened while it was locked */
		err = listen_for_clients(d, msg);
	if (err == 0)
		err = network_init(&d->network, msg);
	return err < 0 ? err : links_start(&d->cluster.links, msg);
}

/* Ends a daemon without a node: it could not start, was stopped, or has left. */
static void end_early(struct daemon *d)
{
	if (!d->server.loop)
		return;
	waiting_answer(&d->cluster.starter, 503, "the daemon was stopped");
	/* Without our own listener, the socket may belong to another daemon. */
	if (!d->process.restart && d->server.listeners[SERVER_UNIX].events)
		helpers_leave(&d->helpers, d->stopping.reason);
	clients_end(&d->api.clients);
	engine_client_done(&d->working.engine);
}

static void fail_to_start(struct daemon *d, int err, const struct errmsg *msg)
{
	log_printf(LOG_ERROR, "%s", msg->text);
	if (d->config->create && err != ERR_EXISTS)
		undo_node(d);
	daemon_tell(&d->process, msg->text);
	waiting_answer(&d->cluster.starter, err == ERR_INVALID || err == ERR_DENIED ? 400 : 500,
		       msg->text);
	d->process.status = 1;
}

static void run_daemon(struct daemon *d)
{
	struct errmsg msg = { { 0 } };

	loop_before_sleep(&d->loop, end_turn, d);
	loop_reap_all(&d->loop);
	begin_machines(d);
	if (!d->queue.ended && loop_run(&d->loop, &msg) < 0) {
		log_printf(LOG_ERROR, "%s", msg.text);
		d->process.status = 1;
	}
	end_daemon(d);
}

/* ---- what each part borrows ---------------------------------------------------- */

static void wire_node_parts(struct daemon *d)
{
	d->queue = (struct event_queue){
		.loop = &d->loop, .step = step_and_act, .stepped = announce_if_ready,
		.context = d };
	d->process = (struct daemon_process){
		.loop = &d->loop, .config = d->config, .server = &d->server, .queue = &d->queue };
	d->node = (struct own_node){
		.loop = &d->loop, .config = d->config, .arena = &d->arena, .queue = &d->queue };
	d->ports = (struct ports){ .config = d->config, .problems = &d->problems };
	d->working = (struct working){
		.loop = &d->loop, .config = d->config, .queue = &d->queue, .dir = &d->node.dir };
	d->jobs = (struct jobs){
		.loop = &d->loop, .config = d->config, .arena = &d->arena, .queue = &d->queue,
		.node = &d->node, .working = &d->working };
	d->program = (struct program){
		.loop = &d->loop, .config = d->config, .arena = &d->arena, .process = &d->process,
		.node = &d->node, .working = &d->working, .helpers = &d->helpers };
	d->stopping = (struct stopping){
		.loop = &d->loop, .config = d->config, .queue = &d->queue, .process = &d->process,
		.node = &d->node, .working = &d->working, .managing = &d->managing.machine,
		.helpers = &d->helpers, .program = &d->program };
	d->network = (struct daemon_network){
		.loop = &d->loop, .config = d->config, .queue = &d->queue, .ports = &d->ports,
		.working = &d->working, .helpers = &d->helpers, .node = &d->node };
	d->firewall = (struct daemon_firewall){
		.loop = &d->loop, .config = d->config, .problems = &d->problems, .queue = &d->queue,
		.network = &d->network };
	d->address_watch = (struct address_watch){
		.loop = &d->loop, .config = d->config, .arena = &d->arena, .problems = &d->problems,
		.queue = &d->queue, .process = &d->process, .node = &d->node };
	d->exporter = (struct exporter){
		.loop = &d->loop, .config = d->config, .queue = &d->queue, .node = &d->node,
		.ports = &d->ports, .working = &d->working, .managing = &d->managing.machine,
		.disk = &d->managing.disk, .page = &d->managing.page, .helpers = &d->helpers,
		.network = &d->network, .own_problems = &d->own_problems };
}

static void wire_managing_parts(struct daemon *d)
{
	d->managing.machine = (struct managing){
		.config = d->config, .node = &d->node, .recorder = &d->managing.recorder };
	d->managing.sources = (struct projected_sources){
		.loop = &d->loop, .managing = &d->managing.machine, .problems = &d->problems };
	d->managing.peers = (struct peers){
		.loop = &d->loop, .config = d->config, .queue = &d->queue, .process = &d->process,
		.node = &d->node, .managing = &d->managing.machine };
	d->managing.recorder = (struct recorder){ .config = d->config, .process = &d->process };
	d->managing.backup = (struct backup_sender){
		.loop = &d->loop, .config = d->config, .server = &d->server, .node = &d->node,
		.managing = &d->managing.machine };
}

/* Sets single members: assigning these structs as a whole would make their unused buffers resident,
 * about 400 KB. */
static void wire_large_parts(struct daemon *d)
{
	d->helpers.loop = &d->loop;
	d->helpers.config = d->config;
	d->helpers.problems = &d->problems;
	d->helpers.server = &d->server;
	d->helpers.queue = &d->queue;
	d->helpers.process = &d->process;
	d->helpers.working = &d->working;
	d->own_problems.loop = &d->loop;
	d->own_problems.problems = &d->problems;
	d->own_problems.working = &d->working;
	d->own_problems.helpers = &d->helpers;
	d->own_problems.prober.probe = &d->network.probe;
	d->managing.disk.loop = &d->loop;
	d->managing.disk.config = d->config;
	d->managing.disk.queue = &d->queue;
	d->managing.disk.process = &d->process;
	d->managing.disk.node = &d->node;
	d->managing.disk.managing = &d->managing.machine;
	d->managing.disk.recorder = &d->managing.recorder;
	d->managing.page.loop = &d->loop;
	d->managing.page.config = d->config;
	d->managing.page.queue = &d->queue;
	d->managing.page.process = &d->process;
	d->managing.page.ports = &d->ports;
	d->managing.page.managing = &d->managing.machine;
	d->managing.page.metrics = exporter_request;
	d->managing.page.context = &d->exporter;
	d->managing.page.alerter = (struct alerter){
		.loop = &d->loop, .problems = &d->problems, .server = &d->server };
}

static void wire_cluster_parts(struct daemon *d)
{
	d->cluster.starter = (struct starter){
		.loop = &d->loop, .config = d->config, .arena = &d->arena, .server = &d->server,
		.process = &d->process };
	d->cluster.contacts = (struct manager_contacts){
		.config = d->config, .node = &d->node, .working = &d->working };
	d->cluster.links = (struct links){
		.loop = &d->loop, .config = d->config, .server = &d->server, .queue = &d->queue,
		.node = &d->node, .ports = &d->ports, .jobs = &d->jobs,
		.peers = &d->managing.peers };
	d->cluster.renewal = (struct node_renewal){
		.loop = &d->loop, .config = d->config, .server = &d->server, .queue = &d->queue,
		.process = &d->process, .node = &d->node, .starter = &d->cluster.starter,
		.links = &d->cluster.links, .network = &d->network };
	d->cluster.repair = (struct repair){ .process = &d->process, .links = &d->cluster.links };
	d->cluster.session = (struct own_session){
		.loop = &d->loop, .config = d->config, .queue = &d->queue, .process = &d->process,
		.node = &d->node, .peers = &d->managing.peers, .network = &d->network,
		.contacts = &d->cluster.contacts, .links = &d->cluster.links,
		.renewal = &d->cluster.renewal };
}

static void wire_api_parts(struct daemon *d)
{
	d->api.events = (struct event_merge){
		.loop = &d->loop, .config = d->config, .server = &d->server, .queue = &d->queue,
		.working = &d->working };
	d->api.authors = (struct authors){
		.server = &d->server, .queue = &d->queue, .port = &d->ports.api,
		.runs = &d->managing.page.runs };
	d->api.calls = (struct engine_calls){
		.loop = &d->loop, .config = d->config, .server = &d->server, .queue = &d->queue,
		.node = &d->node, .working = &d->working, .managing = &d->managing.machine,
		.events = &d->api.events, .authors = &d->api.authors, .resume = daemon_request,
		.context = &d->api.clients };
	d->api.choice = (struct engine_choice){
		.loop = &d->loop, .config = d->config, .arena = &d->arena, .node = &d->node,
		.helpers = &d->helpers, .events = &d->api.events, .calls = &d->api.calls };
	d->api.answers = (struct answers){
		.server = &d->server, .page = &d->managing.page, .starter = &d->cluster.starter,
		.links = &d->cluster.links, .renewal = &d->cluster.renewal,
		.repair = &d->cluster.repair, .events = &d->api.events, .calls = &d->api.calls };
	d->api.waiting = (struct waiting){
		.loop = &d->loop, .config = d->config, .arena = &d->arena, .server = &d->server,
		.server_handler = &d->api.handler, .queue = &d->queue, .process = &d->process,
		.node = &d->node, .network = &d->network, .starter = &d->cluster.starter,
		.choice = &d->api.choice, .answers = &d->api.answers, .leave = daemon_left,
		.context = d };
	d->api.local = (struct local_api){
		.config = d->config, .server = &d->server, .queue = &d->queue,
		.working = &d->working, .backup = &d->managing.backup, .page = &d->managing.page,
		.helpers = &d->helpers, .exporter = &d->exporter, .waiting = &d->api.waiting,
		.authors = &d->api.authors, .jobs = &d->jobs };
	d->api.clients = (struct api_clients){
		.loop = &d->loop, .config = d->config, .server = &d->server,
		.server_handler = &d->api.handler, .queue = &d->queue, .process = &d->process,
		.node = &d->node, .ports = &d->ports, .helpers = &d->helpers,
		.events = &d->api.events, .calls = &d->api.calls, .choice = &d->api.choice,
		.waiting = &d->api.waiting, .local = &d->api.local, .authors = &d->api.authors };
}

int daemon_run(struct daemon_config *config)
{
	static struct daemon only;
	struct daemon *d = &only;
	struct errmsg msg = { { 0 } };
	int err;

	d->config = config;
	wire_node_parts(d);
	wire_managing_parts(d);
	wire_large_parts(d);
	wire_cluster_parts(d);
	wire_api_parts(d);
	d->node.trust = mem_new(sizeof(*d->node.trust));
	d->managing.recorder.fd = -1;
	d->node.dir = (struct datadir){ .folder.fd = -1, .raft.fd = -1, .lock = -1 };
	d->turn_timer.call = on_turn_timer;
	arena_init(&d->arena);
	daemon_inherit_ready(config);
	err = program_init(&d->program, &msg);
	d->helpers.is_trial_boot = d->program.told.is_trial_boot;
	d->helpers.api_is_new = helpers_is_api_new(&d->helpers, clients_has_inherited());
	err = err < 0 ? err : prepare_daemon(d, &msg);
	if (err < 0)
		fail_to_start(d, err, &msg);
	if (err < 0 || d->queue.ended)
		end_early(d);
	else
		run_daemon(d);
	datadir_close(&d->node.dir);
	program_done(&d->program);
	if (d->process.restart) {
		clients_bequeath(&d->api.clients);
		program_exec_again(&d->program);
	}
	return d->process.status;
}
