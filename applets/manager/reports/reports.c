/*
 * Implements reports.h. `nodes` has an entry for each node that has a session, or a deadline to
 * open one, or reports that are not in the log yet. `news` lists only the last kind, so a pass
 * takes time in proportion to what it writes, not to the number of nodes.
 */
#include "applets/manager/reports/reports.h"
#include <stdio.h>
#include <string.h>
#include "applets/manager/authority.h"
#include "applets/manager/reports/replaced.h"
#include "applets/manager/new_swarm.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/pass/confinement.h"
#include "applets/manager/transfers/pushed.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/older.h"

#define DOWN_MESSAGE "heartbeat failure"	/* docker's */
#define LEFT_MESSAGE "it has left the swarm"
#define REPLACED_MESSAGE "its host runs a newer node"

struct status_news {
	struct arena arena;
	const char *node_id;	/* node that reported it */
	struct task_status *status;
};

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

/* A user's container that a node wants to put into a network. */
struct wanted_attachment {
	struct arena arena;
	struct task *task;		/* names its network as the user did */
};

static void free_attachment(struct wanted_attachment *a)
{
	if (a)
		arena_done(&a->arena);
	mem_free(a);
}

static void status_free(struct status_news *n)
{
	if (n)
		arena_done(&n->arena);
	mem_free(n);
}

static void node_free(struct node_news *n)
{
	if (n)
		arena_done(&n->arena);
	mem_free(n);
}

void reports_init(struct reports *t, const struct assignments *sessions)
{
	*t = (struct reports){ .sessions = sessions };
	map_init(&t->statuses);
	map_init(&t->attachments);
	map_init(&t->nodes);
	map_init(&t->news);
	map_init(&t->deadlines);
}

void reports_done(struct reports *t)
{
	for (struct map_entry *e = map_first(&t->statuses); e; e = map_next(e))
		status_free(e->value);
	for (struct map_entry *e = map_first(&t->nodes); e; e = map_next(e))
		node_free(e->value);
	for (struct map_entry *e = map_first(&t->attachments); e; e = map_next(e))
		free_attachment(e->value);
	map_done(&t->statuses);
	map_done(&t->attachments);
	map_done(&t->nodes);
	map_done(&t->news);
	map_done(&t->deadlines);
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

/* A change that does not fit into any transaction would block all others. */
static int is_too_long(const struct table *table, const void *news, size_t max)
{
	struct json_writer w;
	struct buf text;
	int failed;

	buf_init(&text, max);
	json_begin(&w, &text);
	model_encode(&w, table, MODEL_STORE, news);
	failed = text.failed;
	buf_done(&text);
	return failed;
}

/* A daemon may restart before its report of a running task is stored. It then tells of the
 * container's end as of a task that is still starting. */
static int state_of_report(const struct task_status *in, const struct task_status *known)
{
	if (in->run && in->state == TASK_STARTING && known->state == TASK_RUNNING)
		return TASK_RUNNING;
	return in->state;
}

static void note_status(struct reports *t, const struct task *task, const struct session_status *in,
			uint32_t level)
{
	enum { STATUS_BYTES = 224 };	/* without an error; thousands may wait */
	struct status_news *n;

	n = map_get(&t->statuses, slice_of(in->task_id));
	const int state = state_of_report(&in->status, n ? n->status : &task->status);

	if (n ? state < n->status->state : t->statuses.count >= TURN_STATUSES_MAX)
		return;		/* the observed state never goes back */
	n = mem_new(sizeof(*n));
	arena_init_sized(&n->arena, STATUS_BYTES);
	n->node_id = arena_str(&n->arena, slice_of(task->node_id));
	n->status = model_copy(&n->arena, &task_status_table, &in->status);
	n->status->state = state;
	n->status->causes = causes_to_store(in->status.causes, level);
	if (level < AWAITED_LEVEL)
		n->status->awaited = NULL;
	status_free(map_set(&t->statuses, slice_of(in->task_id), n));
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

/* Returns 0; ERR_DENIED or ERR_LIMIT if it ignored some of the statuses. */
static int note_statuses(struct reports *t, const struct state *s, const char *node_id,
			 const struct list *statuses)
{
	int err = 0;

	for (uint32_t i = 0; i < statuses->count; i++) {
		const struct session_status *in = LIST_AT(statuses, struct session_status, i);
		const struct task *task = in->task_id ? state_task(s, in->task_id) : NULL;

		if (!task)
			continue;	/* the task was removed meanwhile */
		if (!task->node_id || strcmp(task->node_id, node_id) != 0)
			err = ERR_DENIED;
		else if (is_too_long(&task_status_table, &in->status, TURN_NEWS_MAX))
			err = ERR_LIMIT;
		else
			note_status(t, task, in, state_level(s));
	}
	return err;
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

static int note_description(struct reports *t, const struct state *s, const char *node_id,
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

/* Returns how many attachments the node has, or has asked for. */
static uint32_t count_attachments(const struct reports *t, const struct state *s,
				  const char *node_id)
{
	struct state_tasks it;
	uint32_t n = 0;

	for (const struct task *has = state_node_tasks(s, node_id, &it); has;
	     has = state_tasks_next(&it))
		n += task_is_attachment(has) ? 1 : 0;
	for (struct map_entry *e = map_first(&t->attachments); e; e = map_next(e)) {
		const struct wanted_attachment *a = e->value;

		n += strcmp(a->task->node_id, node_id) == 0;
	}
	return n;
}

static int note_attachment(struct reports *t, const struct state *s, const char *node_id,
			   const struct task *in)
{
	const struct network_target *network = in->spec.networks.items;
	struct task task = {
		.meta.id = in->meta.id, .service_id = in->meta.id, .node_id = node_id,
		.service_name = in->service_name && *in->service_name ? in->service_name :
				in->meta.id,
		.spec = { .runtime = RUNTIME_ATTACHMENT, .networks = in->spec.networks },
		.desired_state = TASK_RUNNING,
	};
	struct wanted_attachment *a;

	if (!in->meta.id || strlen(in->meta.id) != ID_LEN || in->spec.networks.count != 1 ||
	    !network->target || state_service(s, in->meta.id))
		return ERR_INVALID;
	if (is_too_long(&task_table, &task, TURN_ATTACHMENT_MAX))
		return ERR_LIMIT;
	a = mem_new(sizeof(*a));
	arena_init(&a->arena);
	a->task = model_copy(&a->arena, &task_table, &task);
	free_attachment(map_set(&t->attachments, slice_of(in->meta.id), a));
	return 0;
}

void reports_limit_times(struct session_report *report, int64_t now_ns)
{
	for (uint32_t i = 0; i < report->statuses.count; i++) {
		struct session_status *status = (struct session_status *)(uintptr_t)
			LIST_AT(&report->statuses, struct session_status, i);

		if (status->status.timestamp > now_ns)
			status->status.timestamp = now_ns;
		if (status->status.timestamp < 0)
			status->status.timestamp = 0;
	}
}

int reports_report(struct reports *t, const struct state *s, const char *node_id,
		   const struct session_report *report)
{
	int err = note_statuses(t, s, node_id, &report->statuses);
	int node_err = note_description(t, s, node_id, report);

	if (report->attach.count &&
	    count_attachments(t, s, node_id) + report->attach.count > TURN_ATTACHMENTS_MAX)
		err = ERR_LIMIT;
	for (uint32_t i = 0; i < report->attach.count && err == 0; i++)
		err = note_attachment(t, s, node_id, LIST_AT(&report->attach, struct task, i));
	return err < 0 ? err : node_err;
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
		(void)note_description(t, s, node_id, &refused);
}

/* Returns 1 if some node does not have the new root yet. Checks first the node that it found the
 * last time: a rotation may wait for days, and a swarm may have many nodes. */
static int rotation_waits(struct reports *t, const struct api_context *view,
			  const struct cluster *c)
{
	const struct node *n = state_node(view->state, t->waits_for);
	struct tls_info wanted;

	if (authority_wanted(c, view->arena, &wanted) < 0)
		return 1;
	if (!n || authority_has_changed(&wanted, n))
		n = authority_waits_for(&wanted, view->state);
	snprintf(t->waits_for, sizeof(t->waits_for), "%s", n ? n->meta.id : "");
	return n != NULL;
}

static void end_root_rotation(struct reports *t, const struct api_context *view,
			      const struct manager_config *config)
{
	const struct cluster *stored = state_cluster(view->state);
	struct cluster c;

	if (!stored || !stored->rotation || rotation_waits(t, view, stored))
		return;
	c = *stored;
	if (authority_rotation_end(&c, config, view->rng, view->arena) < 0)
		return;
	txn_put(view->txn, OBJECT_CLUSTER, &c);
	effects_log(view->fx, LOG_INFO, "every node has a certificate of the new root: the old "
		    "root and the old join tokens are now invalid");
}

/* Marks nodes as down whose grace period is over. */
static void expire_nodes(struct reports *t, const struct state *s, uint64_t now_ms)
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

static void write_nodes(struct reports *t, const struct api_context *view,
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

/* Managers' addresses come from Raft's configuration, not from reports, and may have changed. */
static void look_at_managers(struct reports *t, const struct api_context *view)
{
	for (uint32_t i = 0; i < view->manager_count; i++) {
		struct slice id = slice_of(view->managers[i].node_id);

		if (map_find(&t->nodes, id))
			(void)map_set(&t->news, id, NULL);
	}
}

/* Returns 1 if the status changes the task. The observed state never goes back. */
static int status_is_news(const struct task *task, const struct task_status *status)
{
	if (!task || status->state < task->status.state)
		return 0;
	return !model_equal(&task_status_table, &task->status, status);
}

static void write_statuses(struct reports *t, const struct state *s, struct txn *txn,
			   int64_t now_ns)
{
	for (struct map_entry *e = map_first(&t->statuses); e; e = map_next(e)) {
		const struct status_news *n = e->value;
		const struct task *stored = state_task(s, e->key.data);
		struct task task;

		if (!status_is_news(stored, n->status))
			continue;
		if (!txn_has_room(txn, TXN_CHANGES_MAX / 2) || txn_bytes(txn) > TXN_PASS_BYTES / 2)
			return;
		task = *stored;
		task.status = *n->status;
		if (task.status.state == TASK_RUNNING && task.running_at == 0)
			task.running_at = now_ns;	/* the node's clock may be behind */
		if (condition_of_port(stored) >= REFUSAL_AWAITED)
			task.refused_until = now_ns;
		txn_put(txn, OBJECT_TASK, &task);
	}
}

/* Finds the network that a user wants for a container. Returns an error text, or NULL. */
static const char *resolve_attachment(const struct api_context *view, struct task *task)
{
	struct network_target *target = task->spec.networks.items;
	const void *found = NULL;
	const struct network *network;
	size_t matches;

	if (state_lookup(view->state, OBJECT_NETWORK, target->target, &found, &matches) < 0 ||
	    ((const struct network *)found)->pending_delete)
		return arena_printf(view->arena, "network %s not found", target->target);
	network = found;
	if (!network->spec.attachable)
		return arena_printf(view->arena, "Could not attach to network %s: rpc error: code "
				    "= PermissionDenied desc = network %s not manually attachable",
				    network->spec.name, network->spec.name);
	if (confinement_keeps_out(view->state, network, task->node_id))
		return arena_printf(view->arena, "network %s is open only on its project's hosts "
				    "and on the managers: start the container there, or give the "
				    "network 'attachable: true' in the project's file",
				    network->spec.name);
	target->target = network->meta.id;
	return NULL;
}

/* Creates the tasks; schedule.c gives them their addresses. A refused one ends at once, and so its
 * node gets the reason. */
static void write_attachments(struct reports *t, const struct api_context *view)
{
	for (struct map_entry *e = map_first(&t->attachments); e; e = map_next(e)) {
		const struct wanted_attachment *a = e->value;
		struct task *task = model_copy(view->arena, &task_table, a->task);

		if (state_task(view->state, e->key.data))
			continue;
		if (!txn_has_room(view->txn, TXN_CHANGES_MAX / 2))
			return;
		task->status.timestamp = view->wall_ns;
		task->status.err = resolve_attachment(view, task);
		if (task->status.err) {
			task->status.state = TASK_REJECTED;
			task->spec.networks.count = 0;
		}
		txn_put(view->txn, OBJECT_TASK, task);
	}
}

void reports_write(struct reports *t, const struct api_context *view,
		   const struct manager_config *config, uint64_t now_ms)
{
	expire_nodes(t, view->state, now_ms);
	look_at_managers(t, view);
	if (!state_cluster(view->state))
		new_swarm_write(config, view->state, view->rng, view->arena, view->txn);
	end_root_rotation(t, view, config);
	write_nodes(t, view, config, now_ms);
	replaced_retire(view);
	write_statuses(t, view->state, view->txn, view->wall_ns);
	write_attachments(t, view);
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

static void settle_nodes(struct reports *t, const struct api_context *view,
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

void reports_settle(struct reports *t, const struct api_context *view,
		    const struct manager_config *config, const struct state *s)
{
	struct map_entry *next;
	uint32_t kept = 0;

	settle_nodes(t, view, config);
	/* A pass writes only the first statuses; the others may be many. */
	for (struct map_entry *e = map_first(&t->statuses); e && kept < TXN_CHANGES_MAX; e = next) {
		struct status_news *n = e->value;

		next = map_next(e);
		if (status_is_news(state_task(s, e->key.data), n->status))
			kept++;
		else
			status_free(map_remove(&t->statuses, e->key));
	}
	for (struct map_entry *e = map_first(&t->attachments); e; e = next) {
		next = map_next(e);
		if (state_task(s, e->key.data))
			free_attachment(map_remove(&t->attachments, e->key));
	}
}
