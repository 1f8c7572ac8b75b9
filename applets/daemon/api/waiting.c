/*
 * The daemon while it has neither manager nor worker, because the host is in no swarm, or because
 * the data folder is locked. It serves the part of the API that works without them, until a client
 * creates or joins a swarm, or sends the unlock key. See api.h.
 *
 * That client gets its answer when the node is ready, or the reason why it cannot start.
 */
#include <stdio.h>
#include <string.h>
#include <netinet/in.h>
#include "applets/daemon/api/api.h"
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/service_manager.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/managing/recover.h"
#include "applets/daemon/processes/standby.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/json.h"
#include "applets/lib/net/netmap.h"
#include "docker/docker.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	REQUEST_MAX = 16 << 10,	/* bytes of a new swarm's settings: they fit into node.json */
};

/* ---- outside a swarm --------------------------------------------------------------------- */

static void draw_unlock_key(struct daemon_config *c)
{
	struct seal_key key;

	entropy_fill(key.bytes, sizeof(key.bytes));
	unlock_build(&key, c->unlock_key);
	mem_wipe(&key, sizeof(key));
}

/* Docker's clients send "" for what is not given. */
static const char *text_given(const char *text)
{
	return text && *text ? text : NULL;
}

/* Sets the addresses of a new node, and those of the managers to join. */
static int take_addresses(struct waiting *w, const struct swarm_entry *e, struct errmsg *msg)
{
	struct manager_config *node = &w->config->node;
	char address[IP_TEXT_MAX];
	int err = address_of_managers(w->arena, &e->remote_addrs, &node->contacts, msg);

	if (err < 0)
		return err;
	ip_format(address_usual(node), address);
	err = address_full(w->arena, "--listen-addr", text_given(e->listen_addr), "0.0.0.0",
			   &node->listen_addr, msg);
	if (err == 0)
		err = address_advertise(w->arena, text_given(e->advertise_addr), address, node,
					msg);
	if (err == 0)
		err = address_data_path(w->arena, text_given(e->data_path_addr), node, msg);
	/* Only a swarm whose level has IPv6 nodes answers by IPv6. */
	if (err == 0 && node->contacts.count &&
	    ip_family(address_ip(node->contacts.items[0])) == IP_V4 &&
	    (ip_family(address_ip(node->advertise_addr)) == IP_V6 ||
	     ip_family(address_ip(node->data_path_addr)) == IP_V6))
		return errmsg_set(msg, ERR_INVALID, "this node's address would be IPv6, but the "
				  "manager's is IPv4: join at an IPv6 address of the manager");
	return err;
}

/* Sets the properties of a new node, as the client wants them. */
static int describe_node(struct waiting *w, const struct swarm_entry *e, int joins,
			 struct slice request, struct errmsg *msg)
{
	struct daemon_config *c = w->config;
	char *ids = arena_new(w->arena, 2 * (ID_LEN + 1));
	struct rng rng;
	uint64_t seed;
	int err;

	if (request.len > REQUEST_MAX)
		return errmsg_set(msg, ERR_LIMIT, "the request is too long");
	if (!joins && !time_is_set(clock_wall_ns()))
		return errmsg_set(msg, ERR_INVALID, "this host's clock is not set, and the swarm's "
				  "certificates need the date: wait for NTP, or run 'date -s'");
	err = take_addresses(w, e, msg);
	if (err < 0)
		return err;
	if (joins && !c->node.contacts.count)
		return errmsg_set(msg, ERR_INVALID, "at least 1 RemoteAddr is required to join");
	if (text_given(e->availability) &&
	    availability_parse(slice_of(e->availability), &c->node.availability) < 0)
		return errmsg_set(msg, ERR_INVALID, "invalid Availability: \"%s\"",
				  e->availability);
	c->node.begin = joins ? RAFT_JOIN : RAFT_FOUND;
	recover_draw_raft_id(&c->node);
	c->availability = arena_str(w->arena, slice_of(e->availability));
	if (joins) {	/* the managers give it an id */
		snprintf(c->token, sizeof(c->token), "%s", e->join_token ? e->join_token : "");
		return 0;
	}
	entropy_fill(&seed, sizeof(seed));
	rng_init(&rng, seed);
	id_new(&rng, ids);
	id_new(&rng, ids + ID_LEN + 1);
	c->node.wishes = arena_str(w->arena, request);
	c->node.default_pool = address_other_pool();
	c->node.node_id = ids;
	c->node.swarm_id = ids + ID_LEN + 1;
	if (e->auto_lock_managers || e->spec.encryption.auto_lock_managers)
		draw_unlock_key(c);
	return 0;
}

static void enter_from_outside(struct waiting *w, const struct api_context *turn, int joins,
			       const struct event_request *ev)
{
	const struct manager_config before = w->config->node;
	const struct swarm_entry *e = turn->swarm;
	struct errmsg msg = { { 0 } };
	const char *engine = NULL;

	if (w->config->create) {
		managing_error(turn->fx, ev->id, 503, "this node is already joining a swarm");
		return;
	}
	if (engine_choice_check(w->choice, ev->target, &engine, &msg) < 0 ||
	    describe_node(w, e, joins, ev->body, &msg) < 0) {
		managing_error(turn->fx, ev->id, 400, msg.text);
		w->config->node = before;
		arena_reset(w->arena);
		return;
	}
	engine_choice_take(w->choice, engine);
	w->config->create = 1;
	w->starter->id = ev->id;
	if (e->join_token)
		mem_wipe((char *)(uintptr_t)e->join_token, strlen(e->join_token));
	loop_stop(w->loop);
}

/* The request of the command that started this daemon is refused: tells the command, and ends. */
static void end_command(struct waiting *w, struct slice body)
{
	const struct json *root = NULL;
	const char *why;

	(void)json_parse(w->arena, body, &root, NULL);		/* our own text */
	why = json_text(w->arena, root, "message");
	log_printf(LOG_ERROR, "%s", why);
	daemon_tell(w->process, why);
	w->queue->ended = 1;
	w->process->status = 1;
}

/* A service whose folder was restored waits for `init --force-new-cluster`: if it ended, that
 * command would start a daemon outside the service. */
int waiting_is_outside(struct waiting *w)
{
	const char *folder = w->config->data_dir;
	struct manager_config node = { 0 };
	int founder;

	return !node_file_exists(folder) ||
	       (service_manager_is_parent() &&
		node_file_load(w->arena, folder, &node, &founder, NULL) == 0 && node.raft_id == 0);
}

int waiting_outside(struct waiting *w, struct errmsg *msg)
{
	struct daemon_config *c = w->config;
	struct event_request first = {
		.method = SLICE("POST"), .body = c->request, .type = SLICE("application/json"),
		.target = c->joins ? SLICE("/swarm/join") : SLICE("/swarm/init"),
	};
	int err = 0;

	c->node.node_id = c->node.advertise_addr = "";
	/* The lb and dns of a node that has left end when their last connection does. */
	loop_reap_all(w->loop);
	if (c->request.len) {
		first.id = api_server_draw(w->server);
		waiting_request(w, &first);
		mem_wipe((char *)(uintptr_t)c->request.data, c->request.len);
	} else {
		log_printf(LOG_INFO, "this host is in no swarm: 'swarmbox init' creates one, "
			   "'swarmbox join' joins one");
		daemon_tell(w->process, "ready\n");
	}
	while (err == 0 && !c->create && !w->queue->ended)
		err = loop_run(w->loop, msg);
	return err;
}

/* ---- locked ------------------------------------------------------------------------------ */

static int serves_all(struct slice method, struct slice target)
{
	(void)method;
	(void)target;
	return 1;
}

static int serves_only_swarm(struct slice method, struct slice target)
{
	static const char *const about_node[] = { "_ping", "info", "version", NULL };

	return standby_needs_daemon(method, target) || standby_is_below(target, about_node);
}

/* At Docker's own socket, a refusal would take `docker ps` from the whole host. */
void waiting_follow_socket(struct waiting *w)
{
	if (w->node->dir.locked)
		w->server_handler->serves =
			docker_socket_is_wanted(w->config) ? serves_only_swarm : serves_all;
}

static void leave_locked(struct waiting *w)
{
	struct errmsg msg = { { 0 } };

	if (network_init(w->network, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	w->leave(w->context);
	log_printf(LOG_WARNING, "left the swarm while locked, so this node's containers still "
		   "exist. Remove them with: docker rm -f $(docker ps -aq --filter "
		   "label=" LABEL_NODE_ID "=%s)",
		   w->config->node.node_id);
	w->process->restart = 1;
	event_queue_end(w->queue);
}

static void try_key(struct waiting *w, struct api_context *turn, uint64_t request)
{
	struct errmsg msg = { { 0 } };
	int err = lock_try(w->node, &turn->unlock_key, &msg);

	mem_wipe(&turn->unlock_key, sizeof(turn->unlock_key));
	if (err == 0) {
		log_printf(LOG_INFO, "unlocked");
		w->starter->id = request;
		loop_stop(w->loop);
		return;
	}
	log_printf(LOG_WARNING, "not unlocked: %s", msg.text);
	managing_error(turn->fx, request, err == ERR_DENIED ? 401 : 500,
		       arena_printf(turn->arena, "swarm could not be unlocked: %s", msg.text));
}

int waiting_locked(struct waiting *w, struct errmsg *msg)
{
	int (*serves)(struct slice method, struct slice target) = w->server_handler->serves;
	int err = 0;

	waiting_follow_socket(w);
	log_printf(LOG_WARNING, "this node is locked: unlock it with 'swarmbox swarm unlock'");
	daemon_tell(w->process, "locked\n");
	while (err == 0 && w->node->dir.locked && !w->queue->ended)
		err = loop_run(w->loop, msg);
	w->server_handler->serves = serves;
	return err;
}

/* ---- requests ---------------------------------------------------------------------------- */

void waiting_request(struct waiting *w, const struct event_request *ev)
{
	struct arena arena;
	struct effects fx;
	struct api_context turn = { .arena = &arena, .fx = &fx, .locked = w->node->dir.locked };
	enum api_outcome outcome;

	arena_init(&arena);
	effects_init(&fx);
	outcome = managing_request(&w->config->node, &turn, ev);
	if (outcome == API_UNLOCK)
		try_key(w, &turn, ev->id);
	else if (outcome == API_INIT || outcome == API_JOIN)
		enter_from_outside(w, &turn, outcome == API_JOIN, ev);
	if (outcome == API_LEAVE) {
		leave_locked(w);
		effects_add(&fx, EFFECT_REPLY)->reply =
			(struct effect_reply){ .to.id = ev->id, .status = 200 };
	}
	for (uint32_t i = 0; i < fx.count; i++) {
		const struct effect_log *line = &fx.items[i].log;

		if (fx.items[i].kind == EFFECT_LOG) {
			log_write(line->level, line->format, line->text);
			continue;
		}
		daemon_answer(w->answers, &fx.items[i].reply);
		if (w->config->request.len && !w->config->create)
			end_command(w, fx.items[i].reply.body);
	}
	effects_done(&fx);
	arena_done(&arena);
}
