/* /swarm/init, /swarm/join and /swarm/leave: checks the request, which the manager or the daemon
 * then carries out. Implements private.h. */
#include "applets/manager/api/private.h"
#include "applets/manager/api/autonomous.h"
#include "applets/manager/network/allocate.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/link.h"

static int knows_leader(const struct api_context *turn)
{
	for (uint32_t i = 0; i < turn->manager_count; i++) {
		if (turn->managers[i].leader)
			return 1;
	}
	return 0;
}

static int is_being_demoted(const struct call *c)
{
	const struct state *state = c->turn->state;
	const struct node *own = state ? state_node(state, c->api->config->node_id) : NULL;

	return own && own->spec.role == ROLE_WORKER;
}

/* A manager or a locked node leaves only with ?force. The texts are Docker's, including the blank
 * at the end of one. */
enum api_outcome swarm_leave(struct call *c)
{
	static const char last[] = "Removing the last manager erases all current state of the "
		"swarm. Use `--force` to ignore this message. ";
	static const char way_back[] = "The only way to restore a swarm that has lost consensus "
		"is to reinitialize it with `--force-new-cluster`. Use `--force` to suppress this "
		"message.";
	const char *why = "";
	int all, reachable;

	if (is_outside(c))
		return fail(c, 503, "This node is not part of a swarm");
	count_managers(c->turn, &all, &reachable);
	if (c->turn->locked && !http_query_bool(c->query, "force"))
		return fail(c, 503, "Swarm is encrypted and locked. Please unlock it first or use "
			    "`--force` to ignore this message.");
	if (http_query_bool(c->query, "force") ||
	    !api_manager_find(c->turn, c->api->config->node_id))
		return API_LEAVE;
	if (all > 1 && knows_leader(c->turn) && is_being_demoted(c))
		return fail(c, 503, "this node was demoted, but is not a worker yet: try again in "
			    "a few seconds");
	if (!knows_leader(c->turn))
		why = "Doing so may lose the consensus of your cluster. ";
	else if (reachable - 2 <= all - reachable)
		why = arena_printf(c->turn->arena, "Removing this node leaves %d managers out of "
				   "%d. Without a Raft quorum your swarm will be inaccessible. ",
				   reachable - 1, all);
	return fail(c, 503, "You are attempting to leave the swarm on a node that is "
		    "participating as a manager. %s%s", all == 1 ? "" : why,
		    all == 1 ? last : way_back);
}

/* Checks what a new swarm should be like. Returns 0, or -1 after replying with an error. */
static int check_wishes(struct call *c, struct swarm_entry *e)
{
	uint64_t bits = e->subnet_size ? e->subnet_size : 24, port = e->data_path_port;

	if (bits > 29)
		fail(c, 400, "subnet size is out of range: %llu", (unsigned long long)bits);
	else if (port && (port < 1024 || port > 49151))
		fail(c, 400, "Datapath port number is not in valid range (1024-49151) : %llu",
		     (unsigned long long)port);
	else if (port == TUNNEL_PORT || port == TUNNEL_VXLAN_PORT)
		fail(c, 400, "encrypted networks need port %u: choose another data path port",
		     (unsigned)port);
	else if (!allocate_pools_fit(&e->default_addr_pool, bits))
		fail(c, 400, "invalid address pool: must be an IPv4 prefix such as 10.0.0.0/8, "
		     "with room for a subnet of /%llu", (unsigned long long)bits);
	else if (e->auto_lock_managers && settings_of_swarm(&e->spec).is_autonomous)
		fail(c, 400, AUTONOMOUS_LOCKED ": choose one of them");
	else if (swarm_check_spec(c, &e->spec, NULL) == 0)
		return 0;
	return -1;
}

static enum api_outcome pass_to_driver(struct call *c, int status)
{
	effects_add(c->turn->fx, EFFECT_REPLY)->reply = (struct effect_reply){
		.to = c->from, .status = status, .body = c->request->body };
	return API_REPLIED;
}

static enum api_outcome refuse_second(struct call *c)
{
	return fail(c, 503, API_IN_A_SWARM);
}

/* Docker's clients expect a refusal from a node that works. */
static int wants_repair(struct call *c)
{
	return http_query_bool(c->query, "repair") || c->api->config->error ||
	       c->api->config->lost_ms || (c->turn->state && !knows_leader(c->turn));
}

static enum api_outcome enter_swarm(struct call *c, enum api_outcome how)
{
	struct errmsg msg = { "" };
	const struct json *root;

	if (!is_outside(c) && how == API_JOIN && wants_repair(c))
		return pass_to_driver(c, API_REPAIR);
	if (!is_outside(c) && (how == API_JOIN || !c->turn->state))
		return refuse_second(c);
	c->turn->swarm = arena_new(c->turn->arena, sizeof(*c->turn->swarm));
	if (read_body(c, &root) < 0)
		return API_REPLIED;
	if (model_decode_request(c->turn->arena, &swarm_entry_table, root, NULL, c->turn->swarm,
				 &msg) < 0)
		return fail_text(c, 400, "", &msg);
	c->turn->swarm->auto_lock_managers |= c->turn->swarm->spec.encryption.auto_lock_managers;
	if (c->turn->swarm->force_new_cluster && how == API_INIT)
		return pass_to_driver(c, API_START_ALONE);	/* also for a restored folder */
	if (!is_outside(c))
		return refuse_second(c);
	if (how == API_INIT && check_wishes(c, c->turn->swarm) < 0)
		return API_REPLIED;
	return how;
}

enum api_outcome swarm_create(struct call *c)
{
	return enter_swarm(c, API_INIT);
}

enum api_outcome swarm_enter(struct call *c)
{
	return enter_swarm(c, API_JOIN);
}
