/* Issues certificates to nodes that join, and renews them. Implements the enrol part of private.h.
 * A node that wants to join connects to the cluster port without a certificate (links.c), so only
 * its token proves that it may. */
#include "applets/manager/api/private.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/authority.h"
#include "applets/manager/api/encryption_rules.h"
#include "applets/manager/network/allocate.h"
#include "base/timefmt.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/older.h"

#define STILL_A_MEMBER "the node was demoted, but is still a member of the managers: try again"
#define CANNOT_ENCRYPT \
	"the swarm encrypts, but %s%s cannot, as %.*s. Or, on a trusted network, run 'swarmbox " \
	"swarm update --encryption=false' on a manager"

enum {
	OBSTACLE_MAX = 200,	/* leaves room for the rest of the refusal in a struct errmsg */
	CERTIFICATES_MAX = 16 << 10,
	HOSTNAME_MAX = 253,	/* RFC 1035, 2.3.4 */
};

static void write_manager_addresses(struct call *c, struct json_writer *w)
{
	json_put_array(w, "Managers");
	for (uint32_t i = 0; i < c->turn->manager_count; i++)
		json_write_str(w, c->turn->managers[i].addr);
	json_close_array(w);
}

/* {"NodeID", "SwarmID", "Certificate", "Trust", "Managers"} */
static void write_answer(struct call *c, const struct cluster *cluster, const char *node_id,
			 const struct buf *certificate, struct body *b)
{
	body_begin(b);
	json_open_object(&b->w);
	json_put_str(&b->w, "NodeID", node_id);
	json_put_str(&b->w, "SwarmID", cluster->meta.id);
	json_put_slice(&b->w, "Certificate", buf_slice(certificate));
	json_put_str(&b->w, "Trust", authority_trust(cluster, c->turn->arena));
	write_manager_addresses(c, &b->w);
	json_close_object(&b->w);
}

/* Writes the answer with the certificate that the body requests; index: see authority.h. Returns 0,
 * or -1 after replying with an error. */
static int certify_node(struct call *c, const struct json *body, const struct node *node,
			uint64_t index, struct body *b)
{
	const char *node_id = node->meta.id;
	enum node_role role = node->spec.role;
	const struct cluster *cluster = state_cluster(c->turn->state);
	struct ca_request what = {
		.csr = json_string(json_get(body, "CSR")),
		.node_id = node_id,
		.unit = authority_unit(role),
		.index = index,
		.now_s = c->turn->clock_ns / SECOND_NS,
	};
	struct errmsg msg = { "" };
	struct buf pem;
	int err;

	/* The certificate would have expired long ago. */
	if (!time_is_set(c->turn->clock_ns) && time_is_set(c->turn->wall_ns)) {
		fail(c, 503, "the manager's clock is not set: see 'swarmbox doctor' there");
		return -1;
	}
	buf_init(&pem, CERTIFICATES_MAX);
	err = authority_certify(cluster, &what, c->turn->rng, &pem, &msg);
	if (err < 0) {
		fail_text(c, err == ERR_INVALID ? 400 : 500,
			  err == ERR_INVALID ? INVALID_ARGUMENT : UNKNOWN, &msg);
	} else {
		write_answer(c, cluster, node_id, &pem, b);
		effects_log(c->turn->fx, LOG_INFO, "node %s has a %s's certificate", node_id,
			    role == ROLE_MANAGER ? "manager" : "worker");
	}
	buf_done(&pem);
	return err < 0 ? -1 : 0;
}

/* Returns 0, or -1 after replying with an error. */
static int read_availability(struct call *c, const struct json *body, int *availability)
{
	struct slice text = json_string(json_get(body, "Availability"));

	*availability = AVAILABILITY_ACTIVE;
	if (text.len == 0 || availability_parse(text, availability) == 0)
		return 0;
	fail(c, 400, INVALID_ARGUMENT "the availability of a node is active, pause or drain");
	return -1;
}

/* Returns the hostname to show until the node's agent reports one, or NULL if it is not a valid
 * name. */
static const char *read_hostname(struct call *c, const struct json *body)
{
	struct slice name = json_string(json_get(body, "Hostname"));

	for (size_t i = 0; i < name.len; i++) {
		if (name.data[i] <= ' ' || name.data[i] > '~')
			return NULL;
	}
	return name.len && name.len <= HOSTNAME_MAX ? arena_str(c->turn->arena, name) : NULL;
}

/* Returns the level of the binary that asks; 0 if it names none. */
static uint64_t read_level(const struct json *body)
{
	uint64_t level = 0;

	(void)json_to_u64(json_get(body, "Level"), &level);	/* else it stays 0 */
	return level;
}

/* Returns the node that joined with this key before, or NULL. */
static const struct node *find_asked(struct call *c, const char *key)
{
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *node = state_entry(e);

		if (node->join_key && strcmp(node->join_key, key) == 0)
			return node;
	}
	return NULL;
}

/* Each node's address in the tunnel follows from its id. */
static int is_tunnel_address_taken(const struct state *s, uint32_t address)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		if (netmap_tunnel_address(e->key.data) == address)
			return 1;
	}
	return 0;
}

/*
 * Builds the node that joins. A node may repeat its request if the connection failed before the
 * answer arrived; it then keeps its id. Once the node has reported, a repeated request comes from
 * somebody who recorded it, and fails. Returns 0, or -1 after replying with an error.
 */
static int make_node(struct call *c, const struct json *body, enum node_role role,
		     struct node *node)
{
	char *id = arena_new(c->turn->arena, ID_LEN + 1);
	struct buf key;
	const struct node *asked;
	struct errmsg msg = { "" };
	int err;

	buf_init(&key, X509_PEM_MAX);
	err = authority_request_key(json_string(json_get(body, "CSR")), &key, &msg);
	*node = (struct node){ .spec.role = role,
			       .description.hostname = read_hostname(c, body),
			       .description.level = read_level(body),
			       .join_key = arena_str(c->turn->arena, buf_slice(&key)) };
	buf_done(&key);
	if (err < 0) {
		fail_text(c, 400, INVALID_ARGUMENT, &msg);
		return -1;
	}
	asked = find_asked(c, node->join_key);
	if (asked && (asked->status.state != NODE_UNKNOWN || asked->spec.role != (int)role)) {
		fail(c, 403, PERMISSION_DENIED "another node has already joined with this request");
		return -1;
	}
	do {
		id_new(c->turn->rng, id);
	} while (is_tunnel_address_taken(c->turn->state, netmap_tunnel_address(id)));
	node->meta.id = id;
	netmap_set_address(c->turn->arena, node, json_string(json_get(body, "DataPathAddr")));
	if (asked)
		*node = *asked;
	return read_availability(c, body, &node->spec.availability);
}

/* A request at the cluster port has no author but the node itself. */
static void name_joining_node(struct call *c, const struct node *node, const char *how)
{
	if (c->author.via == AUTHOR_UNKNOWN)
		c->author = (struct author){ AUTHOR_NODE, .name = node->meta.id };
	audit_about(c, OBJECT_NODE, node);
	c->deed.detail = how;
}

/* Certifies an existing node's own key again. token_role limits the node's role, and never raises
 * it. A manager that Raft lacks returns as a worker, and so drops its log, which may be of the
 * time before --force-new-cluster; its session then promotes it. */
static enum api_outcome repair_node(struct call *c, const struct json *body,
				    enum node_role token_role)
{
	const struct state *state = c->turn->state;
	const char *earlier = json_text(c->turn->arena, body, "Certificate");
	const struct node *stored;
	struct x509_cert cert;
	struct body b;

	if (authority_recognise(state_cluster(state), earlier, json_string(json_get(body, "CSR")),
				&cert) < 0)
		return fail(c, 403, "this node has no certificate and key of this swarm: run "
			    "'swarmbox leave --force', and join as a new node");
	stored = state_node(state, cert.subject.common_name);
	if (!stored)
		return fail(c, 403, "this node was removed from the swarm: run 'swarmbox leave "
			    "--force', and join as a new node");
	const struct api_manager *member = api_manager_find(c->turn, stored->meta.id);
	struct node node = *stored;

	/* It would start from its copy of the log, and vote or lead beside its original. */
	if (member && member->reachable && json_is_true(json_get(body, "Clone")))
		return fail(c, 403, "this host is a clone of a manager that runs: run 'swarmbox "
			    "leave', and join as a new node");
	if (node.spec.role == ROLE_MANAGER && token_role != ROLE_MANAGER)
		return fail(c, 403, "this node is a manager: use the token of 'swarmbox swarm "
			    "join-token manager'");
	if (node.spec.role == ROLE_WORKER && member)
		return fail(c, 503, STILL_A_MEMBER);
	node.spec.role = member ? ROLE_MANAGER : ROLE_WORKER;
	if (certify_node(c, body, &node, c->turn->next_index, &b) < 0)
		return API_REPLIED;
	if (node.spec.role != stored->spec.role)
		(void)map_set(c->turn->returning, slice_of(node.meta.id), NULL);
	name_joining_node(c, stored, "again");
	txn_put(c->turn->txn, OBJECT_NODE, stored);	/* proves that we still lead */
	return body_later(c, 200, &b);
}

/* Returns the swarm's only node, or NULL. */
static const struct node *find_lone_node(const struct state *s)
{
	struct map_entry *first = state_first(s, OBJECT_NODE);

	return first && !map_next(first) ? state_entry(first) : NULL;
}

/* A lone node runs no tunnel, so the first join also needs that node to be able to encrypt. Returns
 * 0, or -1 after replying with an error. */
static int check_encryption(struct call *c, const struct json *body)
{
	const char *obstacle = json_text(c->turn->arena, body, "EncryptionObstacle");
	const struct node *lone = find_lone_node(c->turn->state);

	if (!encryption_is_on(state_cluster(c->turn->state)))
		return 0;
	if (*obstacle) {
		fail(c, 400, CANNOT_ENCRYPT, "the joining node", "", OBSTACLE_MAX, obstacle);
		return -1;
	}
	if (lone && lone->description.encryption_obstacle) {
		fail(c, 400, CANNOT_ENCRYPT, "its manager ", lone->description.hostname,
		     OBSTACLE_MAX, lone->description.encryption_obstacle);
		return -1;
	}
	return 0;
}

enum api_outcome swarm_enrol(struct call *c)
{
	const struct cluster *cluster = state_cluster(c->turn->state);
	enum node_role role = ROLE_MANAGER;
	const struct json *root;
	const char *too_old;
	struct slice token;
	struct node node;
	struct body b;

	if (read_body(c, &root) < 0)
		return API_REPLIED;
	const struct json *repair = json_get(root, "RepairToken");

	token = json_string(repair ? repair : json_get(root, "Token"));
	if (authority_token_fits(cluster->worker_token, token))
		role = ROLE_WORKER;
	else if (!authority_token_fits(cluster->manager_token, token))
		return fail(c, 400, INVALID_ARGUMENT "A valid join token is necessary to join "
			    "this cluster");
	if (repair)
		return repair_node(c, root, role);
	if (read_level(root) < LEVEL_OLDEST)
		return fail(c, 400, "this node cannot join: " OLDER_NODE_MESSAGE);
	too_old = level_rise_excludes(c->turn, level_of_number(read_level(root)));
	if (role == ROLE_MANAGER && too_old)
		return fail(c, 400, "this node cannot join as a manager: %s. Install a newer "
			    "version, or join as a worker", too_old);
	if (check_encryption(c, root) < 0 || make_node(c, root, role, &node) < 0 ||
	    certify_node(c, root, &node, c->turn->next_index, &b) < 0)
		return API_REPLIED;
	name_joining_node(c, &node, role == ROLE_MANAGER ? "as a manager" : "as a worker");
	txn_put(c->turn->txn, OBJECT_NODE, &node);
	return body_later(c, 200, &b);
}

/* The connection's certificate names the node (links.c). The manager that gets the request must
 * answer it itself: the leader would have to trust another manager about which node asks
 * (requests.c). */
enum api_outcome swarm_renew(struct call *c)
{
	const struct state *state = c->turn->state;
	const struct node *node = state_node(state, c->ref);
	const struct json *root;
	struct body b;

	if (read_body(c, &root) < 0)
		return API_REPLIED;
	if (!node)
		return fail(c, 403, PERMISSION_DENIED "the node no longer belongs to this swarm");
	/* With a worker's certificate the node could not take part in the majority that must remove
	 * it. */
	if ((int)authority_role(node, api_manager_find(c->turn, c->ref) != NULL) !=
	    node->spec.role)
		return fail(c, 503, STILL_A_MEMBER);
	if (certify_node(c, root, node, state->applied, &b) < 0)
		return API_REPLIED;
	return body_send(c, 200, &b);
}
