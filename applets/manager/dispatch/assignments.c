/*
 * Sends each node's session its tasks, networks and secrets. Implements the assignments part of
 * assignments.h; the messages are in model/session.h.
 *
 * For each session this file remembers what the agent knows about each task, and which tasks may
 * have changed. A complete message is an incremental one after forgetting everything.
 *
 * Easy to get wrong: a task's status comes from the agent and is not sent back. Each status changes
 * the task's version, so a new version alone does not mean that the agent needs a message.
 */
#include "applets/manager/network/allocate.h"
#include "applets/lib/model/encryption.h"
#include <stddef.h>
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include "applets/manager/dispatch/recipient.h"
#include "applets/manager/dispatch/told_payloads.h"
#include "applets/manager/state/dependencies.h"
#include "base/mem.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/session.h"

enum {
	/* Effects left for the rest of the step: timer, snapshot, log lines. */
	EFFECTS_SPARE = 64,
	/* Bytes of secrets, configs and the netmap in one step; the rest follows in the next. */
	PAYLOADS_PER_RUN = 2 << 20,
	/* Bytes of the netmap in one message, but always one record. */
	NETMAP_PIECE = 256 * 1024,
	/* Encoding a task or a record takes as long as so many of these bytes, beyond its own. */
	TASK_COST = 16 << 10, RECORD_COST = 7 << 10,
	/* So many removed records may wait in memory, and as many as there are others. */
	NETMAP_REMOVED_MAX = 100,
	/* Sessions served in one step; the others follow in the next. A new leader gets thousands
	 * at once. */
	SESSIONS_PER_RUN = 256,
	/* In a larger swarm, a changed list of nodes goes only to nodes that use a network: with
	 * 1,000 nodes, each join would send 100 MB. */
	NODES_TOLD_MAX = 128,
	TOLD_ID_BYTES = 48,	/* an id and its pointers in a short list */
};

/* What the agent knows about a task, as far as it can change: everything else is fixed when the
 * task is assigned. */
struct told {
	uint32_t orders;	/* see flags_to_tell */
	uint64_t wish;		/* its serial, or 0 */
	struct strings networks;	/* ids, in arena */
	struct told_payloads payloads;	/* likewise */
	struct arena arena;
};

/* Appends the session to the list that assignments_run works through. */
static void mark_due(struct assignments *d, struct recipient *s)
{
	if (s->due)
		return;
	s->due = d->last_due ? &d->last_due->next_due : &d->first_due;
	*s->due = s;
	s->next_due = NULL;
	d->last_due = s;
}

static void unmark_due(struct assignments *d, struct recipient *s)
{
	if (!s->due)
		return;
	if (d->last_due == s)
		d->last_due = s->due == &d->first_due ? NULL :
			(struct recipient *)((char *)s->due - offsetof(struct recipient, next_due));
	*s->due = s->next_due;
	if (s->next_due)
		s->next_due->due = s->due;
	s->due = NULL;
}

static void mark_all(struct assignments *d, int node)
{
	for (struct map_entry *e = map_first(&d->nodes); e; e = map_next(e)) {
		struct recipient *s = e->value;

		s->node_due |= node;
		mark_due(d, s);
	}
}

static void told_free(struct told *t)
{
	if (t)
		arena_done(&t->arena);
	mem_free(t);
}

static void forget_all(struct recipient *s)
{
	for (struct map_entry *e = map_first(&s->tasks); e; e = map_next(e))
		told_free(e->value);
	map_done(&s->tasks);
	map_done(&s->dirty);
	map_done(&s->networks);
	map_done(&s->lost_networks);
	map_done(&s->entries);
	map_done(&s->payloads);
}

static void free_recipient(struct recipient *s)
{
	forget_all(s);
	map_done(&s->pids);
	mem_free(s);
}

static void forget_sent(struct recipient *s)
{
	map_init(&s->tasks);
	map_init(&s->dirty);
	map_init(&s->networks);
	map_init(&s->lost_networks);
	map_init(&s->payloads);
	s->complete_due = 1;
	s->more_due = 0;
	s->netmap_version = 0;
	s->node_list = LIST_NONE;
	map_init(&s->entries);
}

void assignments_init(struct assignments *d)
{
	*d = (struct assignments){ 0 };
	map_init(&d->nodes);
	arena_init(&d->managers_arena);
	netmap_init(&d->netmap);
	transfer_plan_init(&d->transfers);
}

void assignments_done(struct assignments *d)
{
	for (struct map_entry *e = map_first(&d->nodes); e; e = map_next(e))
		free_recipient(e->value);
	map_done(&d->nodes);
	while (d->rivals.all.count)
		mem_free(map_remove(&d->rivals.all, map_first(&d->rivals.all)->key));
	arena_done(&d->managers_arena);
	netmap_done(&d->netmap);
	transfer_plan_done(&d->transfers);
}

/* A session that its node has replaced, or whose node was removed, is told nothing more. */
static void leave_out(struct assignments *d, struct recipient *s)
{
	unmark_due(d, s);
	if (map_get(&d->nodes, slice_of(s->node_id)) == s)
		map_remove(&d->nodes, slice_of(s->node_id));
	s->is_left_out = 1;
}

struct recipient *assignments_up(struct assignments *d, struct address session,
				 const char *node_id)
{
	struct recipient *old = map_get(&d->nodes, slice_of(node_id)), *s = mem_new(sizeof(*s));

	assert(strlen(node_id) <= ID_LEN);
	if (old)
		leave_out(d, old);
	s->session = session;
	memcpy(s->node_id, node_id, strlen(node_id));
	forget_sent(s);
	map_init(&s->pids);
	s->node_due = 1;
	map_set(&d->nodes, slice_of(node_id), s);
	mark_due(d, s);
	return s;
}

void assignments_down(struct assignments *d, struct recipient *s)
{
	leave_out(d, s);
	free_recipient(s);
}

struct address assignments_session(const struct assignments *d, const char *node_id)
{
	const struct recipient *s = map_get(&d->nodes, slice_of(node_id));

	return s ? s->session : address_here(0);
}

const struct recipient *assignments_find(const struct assignments *d, const char *node_id)
{
	return map_get(&d->nodes, slice_of(node_id));
}

void assignments_described(struct recipient *s)
{
	s->is_described = 1;
}

int assignments_is_described(const struct assignments *d, const char *node_id)
{
	const struct recipient *s = map_get(&d->nodes, slice_of(node_id));

	return s && s->is_described;
}

static uint32_t pid_of_status(const struct task_status *status)
{
	return status->container_status ? (uint32_t)status->container_status->pid : 0;
}

void assignments_confirm(struct recipient *s, const struct state *state,
			 const struct list *statuses)
{
	for (uint32_t i = 0; i < statuses->count; i++) {
		const struct session_status *in = LIST_AT(statuses, struct session_status, i);
		const struct task *t = state_task(state, in->task_id);

		if (t && slice_is(slice_of(t->node_id), s->node_id))
			map_set(&s->pids, slice_of(in->task_id),
				(void *)(uintptr_t)pid_of_status(&in->status));
	}
}

int assignments_is_confirmed(const struct assignments *d, const struct task *t)
{
	const struct recipient *s = d ? map_get(&d->nodes, slice_of(t->node_id)) : NULL;
	uintptr_t pid = s ? (uintptr_t)map_get(&s->pids, slice_of(t->meta.id)) : 0;

	return pid && !s->is_doubted && pid == pid_of_status(&t->status);
}

void assignments_resync(struct assignments *d, struct recipient *s)
{
	if (s->is_left_out)
		return;
	forget_all(s);
	forget_sent(s);
	mark_due(d, s);
}

static int has_same_strings(const struct strings *a, const struct strings *b)
{
	uint32_t i = 0;

	while (i < a->count && i < b->count && strcmp(a->items[i], b->items[i]) == 0)
		i++;
	return i == a->count && i == b->count;
}

static struct strings copy_to_arena(struct arena *a, const struct strings *from)
{
	struct strings to = { 0 };

	for (uint32_t i = 0; i < from->count; i++)
		to = strings_with(a, &to, arena_str(a, slice_of(from->items[i])));
	return to;
}

void assignments_managers(struct assignments *d, const struct strings *ids,
			  const struct strings *addresses)
{
	struct arena *a = &d->managers_arena;

	if (has_same_strings(ids, &d->manager_ids) && has_same_strings(addresses, &d->managers))
		return;
	arena_reset(a);
	d->manager_ids = copy_to_arena(a, ids);
	d->managers = copy_to_arena(a, addresses);
	d->transfers.is_due = 1;
	mark_all(d, 1);
}

static void note_network_gone(struct assignments *d, const char *id)
{
	for (struct map_entry *e = map_first(&d->nodes); e; e = map_next(e)) {
		struct recipient *s = e->value;

		if (!map_find(&s->networks, slice_of(id)))
			continue;
		map_set(&s->lost_networks, slice_of(id), NULL);
		mark_due(d, s);
	}
}

static void note_task(struct assignments *d, const struct change *change)
{
	struct recipient *s = map_get(&d->nodes, slice_of(change->node_id));

	if (!s)
		return;
	if (change->action == CHANGE_REMOVE)
		map_remove(&s->pids, slice_of(change->id));
	if (!s->complete_due)
		map_set(&s->dirty, slice_of(change->id), NULL);
	mark_due(d, s);
}

static void note_node_change(struct assignments *d, const char *id)
{
	struct recipient *s = map_get(&d->nodes, slice_of(id));

	if (!s)
		return;
	s->node_due = 1;
	mark_due(d, s);
}

void assignments_note(struct assignments *d, const struct change *change)
{
	if (change->kind == OBJECT_TASK)
		note_task(d, change);
	else if (change->kind == OBJECT_NODE)
		note_node_change(d, change->id);
	else if (change->kind == OBJECT_CLUSTER ||
		 (change->kind == OBJECT_SECRET && d->netmap.secrets.count) ||
		 (change->kind == OBJECT_CONFIG && netmap_has_pages(&d->netmap)))
		mark_all(d, 1);
	else if (change->kind == OBJECT_NETWORK && change->action == CHANGE_REMOVE)
		note_network_gone(d, change->id);
	netmap_note(&d->netmap, change);
	transfers_note(&d->transfers, change);
}

/* A message to one session while it is built. */
struct message {
	struct recipient *session;
	const struct state *state;
	struct arena *arena;
	struct session_assign assign;
	struct task *tasks;		/* room for SESSION_TASKS_MAX, or all that changed */
	struct network *networks;	/* room for all networks */
	struct effects *fx;
	size_t *payload_bytes;		/* bytes sent in this step, with the costs */
};

static uintptr_t uses_of(const struct recipient *s, const char *network_id)
{
	return (uintptr_t)map_get(&s->networks, slice_of(network_id));
}

/* A node chooses the MTU by the option. */
static struct network network_for_node(struct arena *a, struct network n)
{
	if (encryption_made_for_tunnel(&n))
		n.spec.options = labels_with(a, &n.spec.options, ENCRYPTED_OPTION, "");
	n.is_made_for_tunnel = 0;
	return n;
}

/* Counts one more use of the network. Returns 0 if the network does not exist. */
static int count_use(struct message *m, const char *id)
{
	const struct network *n = state_network(m->state, id);
	uintptr_t uses = uses_of(m->session, id);

	if (!n)
		return 0;
	if (!map_find(&m->session->networks, slice_of(id)))
		m->networks[m->assign.networks.count++] = network_for_node(m->arena, *n);
	map_set(&m->session->networks, slice_of(id), (void *)(uses + 1));
	return 1;
}

static void use_network(struct message *m, struct told *told, const char *id)
{
	if (!count_use(m, id))
		return;		/* the task is dead and its network already removed */
	told->networks = strings_with(&told->arena, &told->networks,
				      arena_str(&told->arena, slice_of(id)));
}

static void add_id(struct message *m, struct strings *list, const char *id)
{
	list->items[list->count++] = arena_str(m->arena, slice_of(id));
}

static void drop_network(struct recipient *s, const char *id)
{
	uintptr_t uses = uses_of(s, id);

	if (uses)
		map_set(&s->networks, slice_of(id), (void *)(uses - 1));
}

static void use_entry(struct message *m, const char *id)
{
	if (!map_find(&m->session->entries, slice_of(id)) && count_use(m, id))
		map_set(&m->session->entries, slice_of(id), NULL);
}

/* Every node accepts connections to published ports, so it needs the networks into which these
 * lead: the ingress network, and those for IPv6 clients. */
static void tell_entries(const struct assignments *d, struct message *m)
{
	const struct network *ingress = d->netmap.published ? ingress_network(m->state) : NULL;
	const struct map *ipv6 = d->netmap.is_ipv6_open ? &d->netmap.entries : NULL;
	struct recipient *s = m->session;
	struct map_entry *next;

	for (struct map_entry *e = map_first(&s->entries); e; e = next) {
		next = map_next(e);
		if ((ingress && slice_is(e->key, ingress->meta.id)) ||
		    (ipv6 && map_find(ipv6, e->key)))
			continue;
		drop_network(s, e->key.data);
		map_remove(&s->entries, e->key);
	}
	if (ingress)
		use_entry(m, ingress->meta.id);
	for (struct map_entry *e = ipv6 ? map_first(ipv6) : NULL; e; e = map_next(e))
		use_entry(m, e->key.data);
}

/* Called last: another task in the same message may use the network. */
static void fill_networks_removed(struct message *m)
{
	struct recipient *s = m->session;
	struct map_entry *next;

	for (struct map_entry *e = map_first(&s->networks); e; e = next) {
		next = map_next(e);
		if (e->value && !map_find(&s->lost_networks, e->key))
			continue;
		add_id(m, &m->assign.networks_removed, e->key.data);
		map_remove(&s->networks, e->key);
	}
	map_done(&s->lost_networks);
	map_init(&s->lost_networks);
}

static void send_payloads(struct message *m, struct told *told, const struct task *t)
{
	*m->payload_bytes +=
		told_payloads_send(&told->payloads, &told->arena, m->session, m->state, t, m->fx);
}

/* Returns the desired state and the flags that the agent acts on, as one number. */
static uint32_t flags_to_tell(const struct task *t)
{
	/* The agent ends such a task when it sees that a manager has stored this. */
	int is_heard = t->status.run && t->status.run->activity == ACTIVITY_RESTARTING &&
		       !in_place_is_set(&t->spec);

	return (uint32_t)(t->retention << 10 | t->desired_state << 6 |
			  !t->replaces << 5 | is_heard << 4 |
			  (t->status.state == TASK_ORPHANED) << 3 |
			  t->is_lost << 2 | t->is_held << 1 | t->may_restart_alone) |
	       (uint32_t)dependencies_digest(t) << 16;
}

static void tell_task(struct message *m, const struct task *t)
{
	struct told *told = map_get(&m->session->tasks, slice_of(t->meta.id));
	uint64_t wish = t->wish ? t->wish->serial : 0;

	if (told && task_is_dead(t))
		told_payloads_drop(&told->payloads, m->session);
	if (told && told_payloads_are_outdated(&told->payloads, m->state, t))
		send_payloads(m, told, t);
	else if (told && told->orders == flags_to_tell(t) && told->wish == wish)
		return;
	m->tasks[m->assign.tasks.count++] = *t;
	*m->payload_bytes += TASK_COST;
	if (!told) {
		const struct list *has = &t->networks_attachments;

		told = mem_new(sizeof(*told));
		if (has->count)		/* an arena's usual first block is larger than a task */
			arena_init_sized(&told->arena, has->count * TOLD_ID_BYTES);
		map_set(&m->session->tasks, slice_of(t->meta.id), told);
		for (uint32_t i = 0; i < has->count; i++)
			use_network(m, told, LIST_AT(has, struct network_attachment,
						     i)->network.id);
		send_payloads(m, told, t);
	}
	told->orders = flags_to_tell(t);
	told->wish = wish;
}

static void tell_removed(struct message *m, const char *id)
{
	struct told *told = map_remove(&m->session->tasks, slice_of(id));

	if (!told)
		return;
	add_id(m, &m->assign.removed, id);
	for (uint32_t i = 0; i < told->networks.count; i++)
		drop_network(m->session, told->networks.items[i]);
	told_payloads_drop(&told->payloads, m->session);
	told_free(told);
}

static int has_room(const struct effects *fx, size_t payload_bytes)
{
	return effects_room(fx) > EFFECTS_SPARE && payload_bytes <= PAYLOADS_PER_RUN;
}

static void fill_tasks(struct message *m)
{
	struct recipient *s = m->session;
	struct map_entry *next;

	for (struct map_entry *e = map_first(&s->dirty); e; e = next) {
		const struct task *t = state_task(m->state, e->key.data);

		next = map_next(e);
		if (m->assign.tasks.count == SESSION_TASKS_MAX ||
		    !has_room(m->fx, *m->payload_bytes)) {
			m->assign.more = 1;
			break;
		}
		if (t && t->node_id && t->status.state >= TASK_ASSIGNED &&
		    strcmp(t->node_id, s->node_id) == 0)
			tell_task(m, t);
		else
			tell_removed(m, e->key.data);
		map_remove(&s->dirty, e->key);
	}
	fill_networks_removed(m);
}

static void begin_complete(struct message *m)
{
	struct recipient *s = m->session;
	struct state_tasks it;

	s->complete_due = 0;
	m->assign.complete = 1;
	for (const struct task *t = state_node_tasks(m->state, s->node_id, &it); t;
	     t = state_tasks_next(&it))
		map_set(&s->dirty, slice_of(t->meta.id), NULL);
}

/* Allocates lists for everything that one message can contain. */
static void make_message_lists(struct message *m)
{
	size_t networks = m->state->objects[OBJECT_NETWORK].count, dirty = m->session->dirty.count;

	m->tasks = arena_array(m->arena, dirty < SESSION_TASKS_MAX ? dirty : SESSION_TASKS_MAX,
			       sizeof(*m->tasks));
	m->networks = arena_array(m->arena, networks, sizeof(*m->networks));
	m->assign.tasks.items = m->tasks;
	m->assign.networks.items = m->networks;
	m->assign.removed.items = arena_array(m->arena, dirty, sizeof(char *));
	m->assign.networks_removed.items =
		arena_array(m->arena, networks + m->session->networks.count, sizeof(char *));
}

static int needs_node_list(const struct assignments *d, const struct recipient *s)
{
	if (d->netmap.checks_both_paths || d->netmap.is_sealed ||
	    s->node_list == LIST_SENT_FOR_CHECK)
		return 1;
	/* The tasks of a new session may use networks. */
	return (s->node_list == LIST_NONE && s->dirty.count) || s->networks.count ||
	       d->netmap.published || d->netmap.nodes.count <= NODES_TOLD_MAX;
}

/* Adds a record, unless it is a list of nodes that can wait. */
static void tell_record(const struct assignments *d, struct message *m,
			const struct netmap_record *r)
{
	struct strings *list = &m->assign.netmap;
	struct recipient *s = m->session;
	const char *text = NULL;

	if (r == netmap_of_nodes(&d->netmap)) {
		int is_first = s->node_list == LIST_NONE;

		s->node_list = needs_node_list(d, s) ? LIST_SENT : LIST_HELD_BACK;
		if (d->netmap.checks_both_paths || d->netmap.is_sealed)	/* its end is told, too */
			s->node_list = LIST_SENT_FOR_CHECK;
		if (s->node_list == LIST_HELD_BACK && !is_first)
			return;
		/* Without any record, lb and dns would keep the netmap of an earlier daemon. */
		if (s->node_list == LIST_HELD_BACK)
			text = arena_printf(m->arena, "{\"node\":\"%s\",\"nodes\":"
					    "[{\"id\":\"%s\"}]}", s->node_id, s->node_id);
	}
	list->items = arena_grow(m->arena, list->items, list->count, sizeof(*list->items));
	list->items[list->count] = text ? text : netmap_text(r, s->node_id, m->arena);
	*m->payload_bytes += RECORD_COST + strlen(list->items[list->count++]);
}

/* Adds the records that are newer than the last ones sent. Returns 1 if others must follow in the
 * next message. The agent needs all of them before it stops a task. */
static int fill_netmap(const struct assignments *d, struct message *m)
{
	const struct netmap_record *r = netmap_after(&d->netmap, m->session->netmap_version);
	const size_t end = *m->payload_bytes + NETMAP_PIECE;

	while (r && *m->payload_bytes < end + m->assign.netmap.count * (size_t)RECORD_COST &&
	       *m->payload_bytes <= PAYLOADS_PER_RUN) {
		tell_record(d, m, r);
		r = netmap_next(r, &m->session->netmap_version);
	}
	return r != NULL;
}

static void note_transfers(struct assignments *d, struct slice node_id)
{
	struct recipient *s = map_get(&d->nodes, node_id);

	if (!s)
		return;
	s->transfers_due = 1;
	mark_due(d, s);
}

static void fill_transfers(const struct assignments *d, struct message *m)
{
	const struct list *all = map_get(&d->transfers.nodes, slice_of(m->session->node_id));

	m->assign.has_transfers = m->session->transfers_due;
	m->session->transfers_due = 0;
	if (all && (m->assign.has_transfers || m->assign.complete))
		m->assign.transfers = *all;
}

/* Returns 1 if another message must follow. */
static int run_session(struct assignments *d, struct recipient *s, const struct state *state,
		       struct effects *fx, size_t *payload_bytes)
{
	struct message m = { .session = s, .state = state, .arena = &fx->arena,
			     .fx = fx, .payload_bytes = payload_bytes };

	if (!s->complete_due && !s->more_due && !s->dirty.count && !s->lost_networks.count &&
	    !s->transfers_due && s->netmap_version == d->netmap.version)
		return 0;
	if (s->complete_due)
		begin_complete(&m);
	make_message_lists(&m);
	fill_transfers(d, &m);
	m.assign.more = m.assign.netmap_more = fill_netmap(d, &m);
	if (!m.assign.more) {
		tell_entries(d, &m);
		fill_tasks(&m);
		if (s->node_list == LIST_HELD_BACK)
			tell_record(d, &m, netmap_of_nodes(&d->netmap));
	}
	if (!m.assign.complete && !s->more_due && !m.assign.tasks.count &&
	    !m.assign.has_transfers &&
	    !m.assign.removed.count && !m.assign.networks_removed.count && !m.assign.netmap.count)
		return 0;		/* the agent already knows all of it */
	s->more_due = m.assign.more;
	m.assign.applies_to = m.assign.complete ? 0 : s->version;
	m.assign.results_in = ++s->version;
	recipient_send(s, &(struct session_order){ .assign = &m.assign }, fx);
	return s->more_due;
}

static void sweep_netmap(struct assignments *d)
{
	if (d->netmap.removed <= NETMAP_REMOVED_MAX ||
	    d->netmap.removed <= d->netmap.records.count / 2)
		return;
	for (struct map_entry *e = map_first(&d->nodes); e; e = map_next(e)) {
		if (((const struct recipient *)e->value)->netmap_version != d->netmap.version)
			return;
	}
	netmap_sweep(&d->netmap);
}

static void move_doubts(struct assignments *d, enum doubt from, enum doubt to)
{
	for (struct map_entry *e = map_first(&d->nodes); e; e = map_next(e)) {
		struct recipient *s = e->value;

		if (s->doubt != from)
			continue;
		s->doubt = to;
		if (to == DOUBT_ENDED)
			mark_due(d, s);
	}
}

void assignments_doubt(struct recipient *s)
{
	assert(s->node_due && s->doubt == DOUBT_NONE);
	s->doubt = DOUBT_NEW;
}

void assignments_prove(struct assignments *d)
{
	d->doubts = 0;
	move_doubts(d, DOUBT_NEW, DOUBT_ASKED);
}

void assignments_proved(struct assignments *d)
{
	move_doubts(d, DOUBT_ASKED, DOUBT_ENDED);
}

int assignments_is_due(const struct assignments *d)
{
	return d->first_due ||
	       ((netmap_is_due(&d->netmap) || d->transfers.is_due) && d->nodes.count > 0);
}

void assignments_run(struct assignments *d, const struct state *state, struct effects *fx)
{
	uint64_t known = d->netmap.version, keyring = d->netmap.keyring_version;
	size_t payload_bytes = 0;

	if (d->nodes.count == 0)
		return;
	if (state_is_large(state) && (netmap_is_due(&d->netmap) || d->transfers.is_due))
		payload_bytes = PAYLOADS_PER_RUN / 2;	/* these take the other half of the step */
	netmap_run(&d->netmap, state);
	if (d->netmap.version != known)
		mark_all(d, d->netmap.keyring_version != keyring);
	if (netmap_is_due(&d->netmap))	/* a node must not stop a task that a record still has */
		return;
	if (d->transfers.is_due)
		transfers_run(d, state, note_transfers);
	if (d->transfers.is_due)
		return;
	for (uint32_t i = 0; i < SESSIONS_PER_RUN && d->first_due; i++) {
		struct recipient *s = d->first_due;
		int removed = recipient_tell_role(d, s, state, fx);

		if (removed < 0) {
			leave_out(d, s);
			continue;
		}
		while (!removed && has_room(fx, payload_bytes) &&
		       run_session(d, s, state, fx, &payload_bytes))
			;
		if (!has_room(fx, payload_bytes))
			return;
		unmark_due(d, s);
	}
	sweep_netmap(d);
}
