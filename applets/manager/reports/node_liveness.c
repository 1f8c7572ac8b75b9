/*
 * Decides whether a node is ready or down, and stores what it reports about itself. Implements
 * parts of reports.h and private.h.
 *
 * `nodes` has an entry for each node that has a session, or a deadline to open one, or reports that
 * are not in the log yet. `news` lists only the last kind, so a pass takes time in proportion to
 * what it writes, not to the number of nodes.
 */
#include <string.h>
#include "applets/manager/reports/private.h"
#include "applets/manager/network/allocate.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/older.h"

#define DOWN_MESSAGE "heartbeat failure"	/* docker's */
#define LEFT_MESSAGE "it has left the swarm"
#define REPLACED_MESSAGE "its host runs a newer node"

struct node_news {
	struct arena arena;
	struct node_description *description;	/* NULL = no news */
	int state;				/* enum node_state; NODE_UNKNOWN = no news */
	const char *message;			/* reason for the state, or NULL */
	struct ip address;	/* its agent connects from there; not set: no news */
	int reported;				/* the node has sent a report */
	int left;				/* the node said that it leaves: no grace period
						 * when its session ends */
	int is_silent;				/* reports_silent has shortened the deadline */
	int is_awaited;				/* has got NODE_STOPPED_MORE_MS */
	uint64_t grace_ms;			/* as of its session's end */
	int replaced;				/* a newer node runs on its host */
	uint64_t deadline_ms;			/* without a session: the node counts as down then;
						 * 0 = no deadline */
};

static void node_free(struct node_news *n)
{
	if (n)
		arena_done(&n->arena);
	mem_free(n);
}

/* Sorts by time, then by node. */
struct deadline_key {
	char bytes[8 + ID_LEN];
};

static struct slice deadline_key(struct deadline_key *key, uint64_t deadline_ms,
				 struct slice node_id)
{
	size_t n = node_id.len < ID_LEN ? node_id.len : ID_LEN;

	for (int i = 7; i >= 0; i--, deadline_ms >>= 8)
		key->bytes[i] = (char)(deadline_ms & 0xff);
	memcpy(key->bytes + 8, node_id.data, n);
	return (struct slice){ key->bytes, 8 + n };
}

/* deadline_ms 0 removes the deadline. */
static void set_deadline(struct reports *t, struct slice node_id, struct node_news *n,
			 uint64_t deadline_ms)
{
	struct deadline_key key;

	if (n->deadline_ms)
		(void)map_remove(&t->deadlines, deadline_key(&key, n->deadline_ms, node_id));
	n->deadline_ms = deadline_ms;
	n->is_silent = 0;
	if (deadline_ms)
		(void)map_set(&t->deadlines, deadline_key(&key, deadline_ms, node_id), n);
}

uint64_t reports_deadline_ms(const struct reports *t)
{
	const struct map_entry *e = map_first(&t->deadlines);

	return e ? ((const struct node_news *)e->value)->deadline_ms : 0;
}

static int has_session(const struct reports *t, const char *node_id)
{
	return assignments_session(t->sessions, node_id).id != 0;
}

/* Returns the node's entry, created if necessary, and marks the node for the next pass. */
static struct node_news *node_news(struct reports *t, const char *node_id)
{
	struct node_news *n = map_get(&t->nodes, slice_of(node_id));

	(void)map_set(&t->news, slice_of(node_id), NULL);
	if (n)
		return n;
	n = mem_new(sizeof(*n));
	arena_init(&n->arena);
	map_set(&t->nodes, slice_of(node_id), n);
	return n;
}

/* Gives a node three heartbeats to open a session. */
static void begin_node_grace(struct reports *t, const struct state *s, const char *node_id,
			     uint64_t now_ms)
{
	const struct node *stored = state_node(s, node_id);
	struct node_news *n = node_news(t, node_id);
	int64_t ns = stored ? settings_of_node(&stored->spec).heartbeat_ns : 0;

	if (!ns && state_cluster(s))
		ns = state_cluster(s)->spec.dispatcher.heartbeat_period;
	n->grace_ms = ns / MS_NS * 3 > NODE_GRACE_MS ? (uint64_t)(ns / MS_NS * 3) : NODE_GRACE_MS;
	n->grace_ms += s->objects[OBJECT_NODE].count / NODES_PER_GRACE_S * 1000;
	set_deadline(t, slice_of(node_id), n, n->left ? now_ms : now_ms + n->grace_ms);
}

void reports_lead(struct reports *t, const struct state *s, uint64_t now_ms)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *stored = state_entry(e);

		/* An unknown node has never reported (pass/newcomers.c). */
		if (stored->status.state != NODE_DOWN && stored->status.state != NODE_UNKNOWN &&
		    !has_session(t, stored->meta.id))
			begin_node_grace(t, s, stored->meta.id, now_ms);
	}
}

/* Derives the node's state from its engine's. */
static int reported_state(const struct session_report *report)
{
	if (!*report->node_message)
		return NODE_READY;
	return report->gave_up ? NODE_DOWN : NODE_DISCONNECTED;
}

static int is_amount(int64_t resource)
{
	return resource >= 0 && resource <= TURN_RESOURCE_MAX;
}

int node_liveness_note(struct reports *t, const struct state *s, const char *node_id,
		       const struct session_report *report)
{
	const struct node_description *description = report->description;
	const struct node *keyed = description && description->tunnel_key ?
				   state_node_keyed(s, description->tunnel_key) : NULL;
	const char *message = report->node_message;
	struct node_news *n;

	if ((description && is_too_long(&node_description_table, description, TURN_NEWS_MAX)) ||
	    (message && strlen(message) > TURN_NEWS_MAX))
		return ERR_LIMIT;
	if (description && !(is_amount(description->resources.nano_cpus) &&
			     is_amount(description->resources.memory_bytes)))
		return ERR_INVALID;
	if (!description && !message && !report->left)
		return 0;
	n = node_news(t, node_id);
	n->reported = 1;
	n->left |= report->left;
	if (description &&
	    !(n->description && model_equal(&node_description_table, description, n->description)))
		n->description = model_copy(&n->arena, &node_description_table, description);
	if (keyed && strcmp(keyed->meta.id, node_id) != 0)
		n->description->tunnel_key = NULL;	/* the others could not reach that node */
	if (message)
		n->state = reported_state(report);
	if (message && !(n->message && strcmp(n->message, message) == 0))
		n->message = arena_str(&n->arena, slice_of(message));
	return 0;
}

void reports_session_begins(struct reports *t, const char *node_id, struct ip address)
{
	struct node_news *n = node_news(t, node_id);

	n->state = NODE_UNKNOWN;	/* until its next report */
	n->message = NULL;
	n->address = address;
	n->left = n->replaced = n->is_awaited = 0;
	set_deadline(t, slice_of(node_id), n, 0);
}

void reports_session_ends(struct reports *t, const struct state *s, const char *node_id,
			  uint64_t now_ms)
{
	struct node_news *n = node_news(t, node_id);

	n->state = NODE_UNKNOWN;
	n->message = NULL;
	begin_node_grace(t, s, node_id, now_ms);
}

void reports_silent(struct reports *t, const char *node_id, uint64_t now_ms)
{
	struct node_news *n = map_get(&t->nodes, slice_of(node_id));

	if (!n || n->deadline_ms <= now_ms + NODE_SILENT_GRACE_MS || n->grace_ms > NODE_GRACE_MS)
		return;
	set_deadline(t, slice_of(node_id), n, now_ms + NODE_SILENT_GRACE_MS);
	n->is_silent = 1;
}

void reports_heard(struct reports *t, const char *node_id)
{
	struct node_news *n = map_get(&t->nodes, slice_of(node_id));

	if (n && n->is_silent)
		set_deadline(t, slice_of(node_id), n,
			     n->deadline_ms + n->grace_ms - NODE_SILENT_GRACE_MS);
}

void reports_left(struct reports *t, const char *node_id, uint64_t now_ms)
{
	struct node_news *n = node_news(t, node_id);

	n->left = 1;
	if (!has_session(t, node_id))
		set_deadline(t, slice_of(node_id), n, now_ms);
}

void reports_older(struct reports *t, const struct state *s, const char *node_id,
		   const struct session_report *report, uint64_t now_ms)
{
	const struct session_report refused = { .description = report->description,
						.node_message = OLDER_NODE_MESSAGE };

	if (report->left)
		reports_left(t, node_id, now_ms);
	else if (report->description)	/* after an error, the stored one stays */
		(void)node_liveness_note(t, s, node_id, &refused);
}

void node_liveness_expire(struct reports *t, const struct state *s, uint64_t now_ms)
{
	struct map_entry *e;

	while ((e = map_first(&t->deadlines))) {
		struct node_news *n = e->value;
		struct slice node_id = map_find(&t->nodes, slice_of(e->key.data + 8))->key;
		const struct node *stored = state_node(s, node_id.data);

		if (n->deadline_ms > now_ms)
			break;
		const bool may_return = stored && !n->left && !n->replaced;

		if (may_return && node_is_older(stored)) {
			set_deadline(t, node_id, n, now_ms + NODE_OLDER_GRACE_MS);
			continue;
		}
		if (may_return && stored->description.is_stopped && !n->is_awaited) {
			n->is_awaited = 1;
			set_deadline(t, node_id, n, now_ms + NODE_STOPPED_MORE_MS);
			continue;
		}
		if (n->is_silent && 2 * t->deadlines.count > t->nodes.count) {
			set_deadline(t, node_id, n, now_ms + n->grace_ms - NODE_SILENT_GRACE_MS);
			continue;
		}
		n->state = NODE_DOWN;
		n->message = n->left ? LEFT_MESSAGE : n->replaced ? REPLACED_MESSAGE : DOWN_MESSAGE;
		(void)map_set(&t->news, node_id, NULL);
		set_deadline(t, node_id, n, 0);
	}
}

/* Returns the node's address as text; NULL: there is no news about it. */
static const char *address_news(struct arena *a, const struct api_manager *manager,
				const struct node_news *news)
{
	struct ip address = manager ? IP_ANY_V6 : news->address;

	if (manager)
		(void)ip_parse_port(slice_of(manager->addr), &address, &(uint16_t){ 0 });
	return ip_is_set(address) ? ip_format(address, arena_new(a, IP_TEXT_MAX)) : NULL;
}

/* Keeps the node's name if it reports a hostname that another node already has, or one of several
 * lines. An operator can free the name by removing the other node. */
static void keep_name(const struct state *s, struct node *node, const char *name)
{
	const char *wanted = node->description.hostname;
	int is_renamed = name && wanted && strcmp(name, wanted) != 0;
	const struct node *holder = is_renamed ? state_node_named(s, wanted) : NULL;

	if ((holder && strcmp(holder->meta.id, node->meta.id) != 0) ||
	    (wanted && strchr(wanted, '\n')))
		node->description.hostname = name;
}

static void merge_news(const struct state *s, const struct node_news *news, struct node *node)
{
	const char *name = node->description.hostname;

	if (news->description) {
		node->description = *news->description;
		keep_name(s, node, name);
	}
	if (news->left || news->replaced) {	/* `health` must not advise a repair */
		node->description.cert_ends_s = 0;
		node->description.contacts.count = 0;
	}
	if (news->state == NODE_UNKNOWN)
		return;
	/* A node leaves NODE_DOWN only when its engine answers: its tasks run elsewhere by now. */
	if (news->state != NODE_DISCONNECTED || node->status.state != NODE_DOWN)
		node->status.state = news->state;
	node->status.message = news->message && *news->message ? news->message : NULL;
}

/* Builds the node with the news merged in. Returns 0 if there is nothing to write. */
static int node_wanted(const struct reports *t, const struct api_context *view,
		       const struct manager_config *config, const char *node_id, struct node *node)
{
	const struct node_news *news = map_get(&t->nodes, slice_of(node_id));
	const struct node *stored = state_node(view->state, node_id);
	const struct api_manager *manager = api_manager_find(view, node_id);
	const struct cluster *cluster = state_cluster(view->state);
	int own = strcmp(node_id, config->node_id) == 0;
	const char *addr;

	if (!stored && !(has_session(t, node_id) && (own || (manager && news->reported))))
		return 0;
	if (!stored && !own && cluster && cluster->root_cert)
		return 0;	/* the node enrolled and was removed since */
	*node = stored ? *stored : (struct node){ .meta.id = node_id };
	if (!stored)
		node->spec.role = ROLE_MANAGER;
	if (!stored && own) {
		node->description.hostname = config->hostname;
		node->spec.availability = config->availability;
		netmap_set_address(view->arena, node, slice_of(config->data_path_addr));
	}
	merge_news(view->state, news, node);
	if (node->status.state != NODE_DOWN)
		node->down_at = 0;
	else if (stored && stored->status.state != NODE_DOWN &&
		 state_level(view->state) >= EVENT_TIMES_LEVEL)
		node->down_at = view->wall_ns;
	addr = address_news(view->arena, manager, news);
	if (addr)
		node->status.addr = addr;
	return !stored || !model_equal(&node_table, stored, node);
}

static void tell_same_address(const struct api_context *view, const struct node *node)
{
	const struct node *stored = state_node(view->state, node->meta.id), *other;
	const char *addr = node->status.addr;

	if (!addr || (stored && stored->status.addr && strcmp(stored->status.addr, addr) == 0))
		return;
	other = state_node_at(view->state, addr);
	if (other && other != stored && other->status.state != NODE_DOWN)
		effects_log(view->fx, LOG_WARNING, "nodes %s and %s have the same address, %s: "
			    "only encrypted networks reach both of them", other->meta.id,
			    node->meta.id, addr);
}

static int is_same_text(const char *a, const char *b)
{
	return a && b && strcmp(a, b) == 0;
}

/* When a host was installed again, its new node has joined with the same name and address. The old
 * node can never return, so it needs no grace period. Returns 1 if there is such a node. */
static int expire_replaced(struct reports *t, const struct state *s, const struct node *node,
			   uint64_t now_ms)
{
	if (!has_session(t, node->meta.id))
		return 0;
	for (struct map_entry *e = map_first(&t->deadlines); e; e = map_next(e)) {
		struct node_news *n = e->value;
		const struct node *old = state_node(s, e->key.data + 8);

		if (old && strcmp(old->meta.id, node->meta.id) != 0 &&
		    is_same_text(old->status.addr, node->status.addr) &&
		    is_same_text(old->description.hostname, node->description.hostname)) {
			n->replaced = 1;
			set_deadline(t, slice_of(old->meta.id), n, now_ms);
			return 1;
		}
	}
	return 0;
}

void node_liveness_write(struct reports *t, const struct api_context *view,
			 const struct manager_config *config, uint64_t now_ms)
{
	struct node node;

	for (struct map_entry *e = map_first(&t->news); e; e = map_next(e)) {
		if (!txn_has_room(view->txn, TXN_CHANGES_MAX / 2))
			return;
		if (!node_wanted(t, view, config, e->key.data, &node))
			continue;
		if (!expire_replaced(t, view->state, &node, now_ms))
			tell_same_address(view, &node);
		txn_put(view->txn, OBJECT_NODE, &node);
	}
}

void node_liveness_check_managers(struct reports *t, const struct api_context *view)
{
	for (uint32_t i = 0; i < view->manager_count; i++) {
		struct slice id = slice_of(view->managers[i].node_id);

		if (map_find(&t->nodes, id))
			(void)map_set(&t->news, id, NULL);
	}
}

/* Keeps the entry itself, which records what the node's session has said. */
static void drop_news(struct node_news *n)
{
	arena_done(&n->arena);
	n->description = NULL;
	n->state = NODE_UNKNOWN;
	n->message = NULL;
	n->address = IP_ANY_V6;
}

void node_liveness_settle(struct reports *t, const struct api_context *view,
			  const struct manager_config *config)
{
	struct map_entry *next;
	struct node node;
	int is_up;

	for (struct map_entry *e = map_first(&t->news); e; e = next) {
		struct node_news *n = map_get(&t->nodes, e->key);

		next = map_next(e);
		/* News of a manager that Raft's configuration does not name yet must wait until it
		 * does. */
		is_up = has_session(t, e->key.data);
		if (node_wanted(t, view, config, e->key.data, &node) ||
		    (is_up && !state_node(view->state, e->key.data)))
			continue;
		if (is_up || n->deadline_ms) {
			drop_news(n);
		} else {
			(void)map_remove(&t->nodes, e->key);
			node_free(n);
		}
		(void)map_remove(&t->news, e->key);
	}
}

void node_liveness_done(struct reports *t)
{
	for (struct map_entry *e = map_first(&t->nodes); e; e = map_next(e))
		node_free(e->value);
	map_done(&t->nodes);
	map_done(&t->news);
	map_done(&t->deadlines);
}
