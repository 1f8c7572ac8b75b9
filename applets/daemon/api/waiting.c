/*
 * The daemon while it has neither manager nor worker, because the host is in no swarm, or because
 * the data folder is locked. It serves the part of the API that works without them, until a client
 * creates or joins a swarm, or sends the unlock key. See private.h.
 *
 * That client gets its answer when the node is ready, or the reason why it cannot start.
 */
#include <stdio.h>
#include <string.h>
#include <netinet/in.h>
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/private.h"
#include "applets/daemon/managing/recover.h"
#include "applets/daemon/processes/standby.h"
#include "applets/manager/api/api.h"
#include "applets/manager/router/router.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/json.h"
#include "codec/netmap.h"
#include "docker/docker.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	ACTIVE_MS = 2000,	/* longest time between an unlocked node's start and the answer; an
				 * election takes less */
	ENTER_MS = 60000,	/* the same for a new node, which may have to copy a large log */
	REQUEST_MAX = 16 << 10,	/* bytes of a new swarm's settings: they fit into node.json */
};

/* ---- the answer ------------------------------------------------------------------------- */

/* Answers an init as Docker does. */
static void answer_node_id(struct daemon *d, uint64_t request, const char *node_id)
{
	char text[ID_LEN + 4];

	snprintf(text, sizeof(text), "\"%s\"\n", node_id);
	api_server_reply(&d->server, request, &(struct http_reply){
		.status = 200, .content_type = SLICE("application/json"), .body = slice_of(text) });
}

void waiting_answer(struct daemon *d, int status, const char *why)
{
	const struct manager_config *node = &d->config->node;

	loop_timer_clear(&d->loop, &d->starter_timer);
	if (!d->starter)
		return;
	if (why)
		daemon_refuse(d, d->starter, status, why);
	else if (d->config->create && node->begin == RAFT_FOUND)
		answer_node_id(d, d->starter, node->node_id);
	else
		api_server_reply(&d->server, d->starter, &(struct http_reply){ .status = 200 });
	d->starter = 0;
}

/* The next program does the same as `swarmbox init --force-new-cluster` on a stopped node. */
void waiting_alone(struct daemon *d, const struct effect_reply *x)
{
	struct swarm_entry *e = arena_new(&d->arena, sizeof(*e));
	struct manager_config node;
	struct errmsg msg = { { 0 } };
	int founder;

	if (node_file_load(&d->arena, d->config->data_dir, &node, &founder, &msg) < 0 ||
	    model_parse(&d->arena, &swarm_entry_table, MODEL_API, x->body, e, &msg) < 0) {
		daemon_refuse(d, x->to.id, 400, msg.text);
		return;
	}
	d->alone = e;
	answer_node_id(d, x->to.id, node.node_id);
	daemon_restart(d);
}

static void on_starter_time(struct loop_timer *t)
{
	static const char late[] = "Timeout was reached before node joined. The attempt to join "
		"the swarm will continue in the background. Use the \"docker info\" command to see "
		"the current swarm status of your node. Keep all other managers running until it "
		"votes. If this host was a manager under another name, demote that node";
	struct daemon *d = t->context;

	waiting_answer(d, 503, d->config->create ? late : NULL);
	daemon_tell(d, late);
}

void waiting_ended(struct daemon *d)
{
	if (!d->starter)
		return;
	d->starter_timer = (struct loop_timer){ .call = on_starter_time, .context = d };
	loop_timer_set(&d->loop, &d->starter_timer,
		       clock_now_ms() + (d->config->create ? ENTER_MS : ACTIVE_MS));
}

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
static int take_addresses(struct daemon *d, const struct swarm_entry *e, struct errmsg *msg)
{
	struct manager_config *node = &d->config->node;
	enum { NAME_MS = 3000 };	/* for each address of a host name */
	const char *manager;
	char address[IP_TEXT_MAX];
	int err;

	node->contacts = (struct strings){ 0 };
	for (uint32_t i = 0; i < e->remote_addrs.count; i++) {
		err = address_of_manager(&d->arena, e->remote_addrs.items[i], false, NAME_MS,
					 &manager, msg);
		if (err < 0)
			return errmsg_prefix(msg, ERR_INVALID, err == ERR_INVALID ?
					     "remote address" : "manager %s",
					     e->remote_addrs.items[i]);
		node->contacts = strings_with(&d->arena, &node->contacts, manager);
	}
	ip_format(address_usual(node), address);
	err = address_full(&d->arena, "--listen-addr", text_given(e->listen_addr), "0.0.0.0",
			   &node->listen_addr, msg);
	if (err == 0)
		err = address_advertise(&d->arena, text_given(e->advertise_addr), address, node,
					msg);
	if (err == 0)
		err = address_data_path(&d->arena, text_given(e->data_path_addr), node, msg);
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
static int describe_node(struct daemon *d, const struct swarm_entry *e, int joins,
			 struct slice request, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	char *ids = arena_new(&d->arena, 2 * (ID_LEN + 1));
	struct rng rng;
	uint64_t seed;
	int err;

	if (request.len > REQUEST_MAX)
		return errmsg_set(msg, ERR_LIMIT, "the request is too long");
	if (!joins && !time_is_set(clock_wall_ns()))
		return errmsg_set(msg, ERR_INVALID, "this host's clock is not set, and the swarm's "
				  "certificates need the date: wait for NTP, or run 'date -s'");
	err = take_addresses(d, e, msg);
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
	c->availability = arena_str(&d->arena, slice_of(e->availability));
	if (joins) {	/* the managers give it an id */
		snprintf(c->token, sizeof(c->token), "%s", e->join_token ? e->join_token : "");
		return 0;
	}
	entropy_fill(&seed, sizeof(seed));
	rng_init(&rng, seed);
	id_new(&rng, ids);
	id_new(&rng, ids + ID_LEN + 1);
	c->node.wishes = arena_str(&d->arena, request);
	c->node.default_pool = address_other_pool();
	c->node.node_id = ids;
	c->node.swarm_id = ids + ID_LEN + 1;
	if (e->auto_lock_managers || e->spec.encryption.auto_lock_managers)
		draw_unlock_key(c);
	return 0;
}

static void enter_from_outside(struct daemon *d, const struct api_context *turn, int joins,
			       const struct event_request *ev)
{
	const struct manager_config before = d->config->node;
	const struct swarm_entry *e = turn->swarm;
	struct errmsg msg = { { 0 } };
	const char *engine = NULL;

	if (d->config->create) {
		api_error(turn->fx, address_here(ev->id), 503, "this node is already joining a "
			  "swarm");
		return;
	}
	if (engine_choice_check(d, ev->target, &engine, &msg) < 0 ||
	    describe_node(d, e, joins, ev->body, &msg) < 0) {
		api_error(turn->fx, address_here(ev->id), 400, "%s", msg.text);
		d->config->node = before;
		arena_reset(&d->arena);
		return;
	}
	engine_choice_take(d, engine);
	d->config->create = 1;
	d->starter = ev->id;
	if (e->join_token)
		mem_wipe((char *)(uintptr_t)e->join_token, strlen(e->join_token));
	loop_stop(&d->loop);
}

/* The request of the command that started this daemon is refused: tells the command, and ends. */
static void end_command(struct daemon *d, struct slice body)
{
	const struct json *root = NULL;
	const char *why;

	(void)json_parse(&d->arena, body, &root, NULL);		/* our own text */
	why = json_text(&d->arena, root, "message");
	log_printf(LOG_ERROR, "%s", why);
	daemon_tell(d, why);
	d->ended = 1;
	d->status = 1;
}

/* A service whose folder was restored waits for `init --force-new-cluster`: if it ended, that
 * command would start a daemon outside the service. */
int waiting_is_outside(struct daemon *d)
{
	const char *folder = d->config->data_dir;
	struct manager_config node = { 0 };
	int founder;

	return !node_file_exists(folder) ||
	       (service_manager_is_parent() &&
		node_file_load(&d->arena, folder, &node, &founder, NULL) == 0 && node.raft_id == 0);
}

int waiting_outside(struct daemon *d, struct errmsg *msg)
{
	struct daemon_config *c = d->config;
	struct event_request first = {
		.method = SLICE("POST"), .body = c->request, .type = SLICE("application/json"),
		.target = c->joins ? SLICE("/swarm/join") : SLICE("/swarm/init"),
	};
	int err = daemon_listen(d, local_serves, msg);

	c->node.node_id = c->node.advertise_addr = "";
	if (err < 0)
		return err;
	/* The lb and dns of a node that has left end when their last connection does. */
	loop_reap_all(&d->loop);
	if (c->request.len) {
		first.id = api_server_draw(&d->server);
		waiting_request(d, &first);
		mem_wipe((char *)(uintptr_t)c->request.data, c->request.len);
	} else {
		log_printf(LOG_INFO, "this host is in no swarm: 'swarmbox init' creates one, "
			   "'swarmbox join' joins one");
		daemon_tell(d, "ready\n");
	}
	while (err == 0 && !c->create && !d->ended)
		err = loop_run(&d->loop, msg);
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
void waiting_follow_socket(struct daemon *d)
{
	if (d->dir.locked)
		d->server_handler.serves =
			docker_socket_is_wanted(d->config) ? serves_only_swarm : serves_all;
}

static void leave_locked(struct daemon *d)
{
	struct errmsg msg = { { 0 } };

	if (network_init(d, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	daemon_left(d);
	log_printf(LOG_WARNING, "left the swarm while locked, so this node's containers still "
		   "exist. Remove them with: docker rm -f $(docker ps -aq --filter "
		   "label=" LABEL_NODE_ID "=%s)",
		   d->config->node.node_id);
	d->restart = 1;
	d->ended = 1;
	loop_stop(&d->loop);
}

static void try_key(struct daemon *d, struct api_context *turn, uint64_t request)
{
	struct errmsg msg = { { 0 } };
	int err = lock_try(d, &turn->unlock_key, &msg);

	mem_wipe(&turn->unlock_key, sizeof(turn->unlock_key));
	if (err == 0) {
		log_printf(LOG_INFO, "unlocked");
		d->starter = request;
		loop_stop(&d->loop);
		return;
	}
	log_printf(LOG_WARNING, "not unlocked: %s", msg.text);
	api_error(turn->fx, address_here(request), err == ERR_DENIED ? 401 : 500,
		  "swarm could not be unlocked: %s", msg.text);
}

int waiting_locked(struct daemon *d, struct errmsg *msg)
{
	int err;

	lock_inherit(d);
	if (!d->dir.locked)
		return 0;
	err = daemon_listen(d, serves_all, msg);
	if (err < 0)
		return err;
	waiting_follow_socket(d);
	log_printf(LOG_WARNING, "this node is locked: unlock it with 'swarmbox swarm unlock'");
	daemon_tell(d, "locked\n");
	while (err == 0 && d->dir.locked && !d->ended)
		err = loop_run(&d->loop, msg);
	d->server_handler.serves = local_serves;
	return err;
}

/* ---- requests ---------------------------------------------------------------------------- */

void waiting_request(struct daemon *d, const struct event_request *ev)
{
	struct arena arena;
	struct effects fx;
	struct api api;
	struct api_context turn = { .arena = &arena, .fx = &fx, .locked = d->dir.locked };
	enum api_outcome outcome;

	arena_init(&arena);
	effects_init(&fx);
	api_init(&api, &d->config->node);
	outcome = api_request(&api, &turn, ev);
	if (outcome == API_UNLOCK)
		try_key(d, &turn, ev->id);
	else if (outcome == API_INIT || outcome == API_JOIN)
		enter_from_outside(d, &turn, outcome == API_JOIN, ev);
	if (outcome == API_LEAVE) {
		leave_locked(d);
		effects_add(&fx, EFFECT_REPLY)->reply =
			(struct effect_reply){ .to.id = ev->id, .status = 200 };
	}
	for (uint32_t i = 0; i < fx.count; i++) {
		daemon_answer(d, &fx.items[i].reply);
		if (d->config->request.len && !d->config->create)
			end_command(d, fx.items[i].reply.body);
	}
	api_done(&api);
	effects_done(&fx);
	arena_done(&arena);
}
