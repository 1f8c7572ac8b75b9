/*
 * Gives waiting tasks addresses and then a node. Implements schedule_run of loops.h.
 *
 * Writes both in one change where possible, and handles the tasks of one service together.
 */
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/network/client_network.h"
#include "applets/manager/orchestrate/group_placing.h"
#include "applets/manager/orchestrate/lost_tasks.h"
#include "applets/manager/pass/predecessors.h"
#include "applets/manager/pass/sole_writer.h"
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/volumes/pinning.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/persistent.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/manager/backups/drill_seal.h"

/* Of struct placing in one pass, some ms of work; the next pass places the other tasks. */
enum { LOOKS_MAX = 300000 };
enum { SERVICES_PER_RUN = 16 };	/* with waiting tasks, at up to 100 us each */

struct scheduler {
	struct pass *turn;
	struct work_queue *queue;
	struct volume_control *volumes;
	struct placing nodes;		/* all 0 until a task waits */
	struct pools *pools;
	int has_written;
	bool has_handovers;		/* see predecessors_may_hand_over; set with `nodes` */
	/* For the current group: */
	struct group_needs members;
	const struct live_migration *live_migration;	/* of the service, or NULL */
	struct map staged;		/* key_of_slot -> the service's staged task */
	struct map former;		/* likewise -> a project's newest task that has run */
	const char *too_early;		/* what the service must wait for, or NULL */
	const char *not_back;		/* the same for a task that is held after an outage */
	const char *handover;		/* the same for tasks that are not staged */
	const char *hopeless;		/* why no node fits, or NULL */
	uint64_t hopeless_causes;	/* the same, as enum cause */
};

/* Returns 1 if t, which has a volume on each node, should return to that of its last node. */
static int prefers_home(struct scheduler *p, const struct task *t, const struct candidate *home)
{
	if (home->filter == FILTER_LEVEL)	/* its upgrade is no reason to leave the data */
		return 1;
	return home->unfit == FILTER_NONE && home->filter != FILTER_CLOSED &&
	       home->failures < FAILURES_MAX &&
	       (home->filter == FILTER_NONE || pinning_is_home_being_freed(p->turn->state, t));
}

/* Returns the node for t; NULL with *why, and perhaps *causes, if t must wait; NULL alone if the
 * next pass decides. */
static struct candidate *choose_any_node(struct scheduler *p, struct task *t, const char **why,
					 uint64_t *causes)
{
	const struct list volumes = pinned_volumes(p->turn->arena, p->turn->state, t);
	struct placing *all = &p->nodes;
	struct candidate *c = placing_find(all, t->node_id ? t->node_id : t->home);

	if (volumes.count) {
		struct pinning h = pinning_place(p->volumes, all, t, &volumes);

		*why = h.why ? affinity_report_wait(p->turn, t, h.why) : NULL;
		*causes = h.causes;
		return h.node;
	}
	if (t->node_id || (c && prefers_home(p, t, c))) {
		if (c && c->filter == FILTER_NONE)
			return c;
		*why = placing_explain(all, c, c ? 1 : 0);
		*causes = placing_causes(c, c ? 1 : 0) | (t->node_id ? 0 : CAUSE_HOME_AWAITED);
		if (!t->node_id)
			*why = arena_printf(p->turn->arena, MOUNTS_AWAITED "%s: %s",
					    c->node->description.hostname ?
					    c->node->description.hostname : t->home, *why);
		return NULL;
	}
	c = placing_find(all, t->move_to);
	if (!c || c->filter != FILTER_NONE)
		c = placing_best(all);
	if (!c && !p->hopeless) {
		p->hopeless = placing_explain(all, all->nodes, all->node_count);
		p->hopeless_causes = placing_causes(all->nodes, all->node_count);
	}
	*why = p->hopeless;
	*causes = p->hopeless_causes;
	return c;
}

static struct slice key_of_slot(const struct task *t)
{
	return t->slot ? map_id_key(&t->slot) : slice_of(t->node_id);
}

/* Returns 1 if the node will have room for t when `former` has ended there. For a port of the host,
 * replace.c gives up start-first, as on a single host. */
static int is_freed_soon(const struct candidate *c, const struct task *former, const struct task *t)
{
	if (c->filter == FILTER_NONE || c->filter == FILTER_CLOSED || c->unfit != FILTER_NONE ||
	    !task_occupies_node(former))
		return 0;
	if (!task_is_active(former))
		return !(former->status.causes & CAUSE_STOP_HANGS);
	return c->filter == FILTER_HOST_PORT && t->starts_first &&
	       model_equal_lists(&port_config_table, &former->ports, &t->ports);
}

/* Returns the last task of a project's slot if t may follow it on its node, now or soon. */
static const struct task *find_former(struct scheduler *p, const struct task *t)
{
	const struct task *former = t->slot ? map_get(&p->former, key_of_slot(t)) : NULL;
	const struct candidate *c = former ? placing_find(&p->nodes, former->node_id) : NULL;

	if (!c || c->failures >= FAILURES_MAX || c->has_unfit_disk ||
	    (t->move_to && strcmp(t->move_to, former->node_id) != 0))
		return NULL;
	return c->filter == FILTER_NONE || is_freed_soon(c, former, t) ? former : NULL;
}

/* The same, but a project's task goes where its needs say. Else it stays on its slot's node while
 * that is fit: a compose file may expect more of its host than it says. */
static struct candidate *choose_node(struct scheduler *p, struct task *t, const char **why,
				     uint64_t *causes)
{
	const struct task *former = find_former(p, t);
	const char *asked = t->move_to;
	struct candidate *c = placing_find(&p->nodes, former ? former->node_id : asked);
	const struct affinity_choice choice =
		affinity_choose(&p->nodes, t, former || (c && c->filter == FILTER_NONE) ? c : NULL);

	if (choice.why) {
		*why = choice.why;
		*causes = choice.causes;
		return NULL;
	}
	if (!choice.node && former && c->filter != FILTER_NONE && !mounted_has_any(t)) {
		*why = placing_explain(&p->nodes, c, 1);
		*causes = placing_causes(c, 1);
		return NULL;
	}
	/* Not stored: rebalancing would take it for a move. */
	if (choice.node || former)
		t->move_to = choice.node ? choice.node->node->meta.id : former->node_id;
	c = choose_any_node(p, t, why, causes);
	t->move_to = asked;
	if (!c || !t->replaces || c == choice.node ||
	    !live_migration_takes(p->live_migration, state_task(p->turn->state, t->replaces)))
		return c;
	/* The project's departure would drop it there at once, and stage the next. */
	*why = arena_printf(p->turn->arena, "it stays with a volume on %s",
			    node_query_name(p->turn->state, c->node->meta.id));
	return NULL;
}

/* The same for a task whose slot may have a volume that only some nodes have. */
static struct candidate *choose_for_slot(struct scheduler *p, struct task *t, const char **why,
					 uint64_t *causes)
{
	const struct unfitness *unfit = required_volumes_rate(&p->nodes, t, 1);
	struct candidate *c;

	if (!unfit)
		return choose_node(p, t, why, causes);
	placing_narrow(&p->nodes, NULL, unfit, NULL);
	c = choose_node(p, t, why, causes);
	placing_narrow(&p->nodes, NULL, NULL, NULL);
	p->hopeless = NULL;
	return c;
}

/* The same for a task that may belong to a group. */
static struct candidate *choose_in_group(struct scheduler *p, struct task *t, const char **why,
				       uint64_t *causes)
{
	struct group_choice choice;
	struct candidate *c;

	if (!p->members.view && share_has_any(t->spec.container_spec)) {
		*why = "it cannot run until its service is updated or the swarm is upgraded";
		return NULL;
	}
	if (!p->members.view)
		return choose_for_slot(p, t, why, causes);
	choice = t->replaces ? group_placing_foresee(&p->nodes, &p->members, t) :
			       group_placing_narrow(&p->nodes, &p->members, t);
	*causes = choice.causes;
	if (!choice.may_place) {
		*why = choice.why;
		return NULL;
	}
	p->hopeless = NULL;
	if (choice.anchor && !pinned_volumes(p->turn->arena, p->turn->state, t).count &&
	    !(t->replaces && p->live_migration)) {
		c = choice.anchor->filter == FILTER_NONE ? choice.anchor : NULL;
		*why = c ? NULL : placing_explain(&p->nodes, choice.anchor, 1);
	} else {
		c = choose_node(p, t, why, causes);
	}
	if (c && !choice.anchor && !t->replaces)
		group_placing_reserve(&p->members, t, c);
	if (!c && *why && choice.why && !(*causes & CAUSE_HOME_AWAITED))
		*why = arena_printf(p->turn->arena, "%s: %s", choice.why, *why);
	return c;
}

/* Gives t an address in each of its networks. Returns an error text, or NULL. */
static const char *give_addresses(struct scheduler *p, struct task *t)
{
	const struct service *service = state_service(p->turn->state, t->service_id);
	struct errmsg msg = { { 0 } };

	if (t->networks_attachments.count || pools_attach(p->pools, service, t, &msg) == 0)
		return NULL;
	t->is_trial = t->replaces != NULL;	/* a full network has its predecessor's address */
	if (t->is_trial && pools_attach(p->pools, service, t, &msg) == 0)
		return NULL;
	for (uint32_t i = 0; i < p->nodes.node_count; i++)
		lost_tasks_free_addresses(p->turn, p->nodes.nodes[i].node, t);
	return arena_str(p->turn->arena, slice_of(msg.text));
}

/* A task gets its addresses with its node, so that waiting tasks cannot fill a network. Returns
 * an error text, or NULL. */
static const char *make_pending(struct scheduler *p, struct task *t)
{
	const char *why = NULL;

	if (!task_is_attachment(t))
		t->networks_attachments = (struct list){ 0 };
	else if (t->status.state == TASK_NEW)
		why = give_addresses(p, t);
	if (!why && t->status.state == TASK_NEW) {
		t->status.state = TASK_PENDING;
		t->status.message = "pending task scheduling";
	}
	return why;
}

/* Gives the service the virtual IPs that the API has not: after a rollback, or if a network was
 * full. Returns 0 if this must wait because the transaction already changes the service. */
static int give_virtual_ips(struct scheduler *p, const char *service_id)
{
	const struct service *stored = state_service(p->turn->state, service_id);
	struct service service;

	if (!stored)
		return 1;
	service = *stored;
	/* If no address is free, the task's own status says so. */
	if (pools_virtual_ips(p->pools, &service, NULL) <= 0)
		return 1;
	if (txn_touches(p->turn->txn, OBJECT_SERVICE, service_id))
		return 0;
	txn_put(p->turn->txn, OBJECT_SERVICE, &service);
	return 1;
}

/* Returns what the task must wait for before it gets any node, or NULL. */
static const char *find_hindrance(struct scheduler *p, const struct task *t, uint64_t *causes)
{
	const char *why = restore_holds_find(p->turn, t).why;
	const char *seal = why ? NULL : drill_seal_explain_task(p->turn->arena, p->turn->state, t);

	if (seal) {
		*causes = CAUSE_SEALED;
		return seal;
	}
	if (!why)
		why = live_migration_explain_wait(p->turn, p->live_migration, t);
	if (!why && !in_place_is_stopped(t))
		why = t->is_held && !p->too_early ? p->not_back : p->too_early;
	if (!why && !in_place_is_stopped(t))
		why = start_order_hooks(p->turn, t);
	if (why || t->replaces)
		return why;
	return p->handover ? p->handover : fixed_address_must_wait(p->turn, t);
}

/* Returns why t gets no node while an earlier task may write to its network volume, or NULL. With a
 * node, t would end a lost task that may yet return. */
static const char *find_earlier_writer(struct scheduler *p, const struct task *t, uint64_t *causes)
{
	const struct task *writer = sole_writer_find_predecessor(p->turn, t);

	if (!writer)
		return NULL;
	if (sole_writer_is_out_of_reach(p->turn, writer))
		*causes = CAUSE_HOST_NEEDED;
	else if (t->desired_state == TASK_READY)
		return NULL;	/* it can be prepared; restart.c holds its start back */
	else
		*causes = CAUSE_WRITER_AWAITED;
	return sole_writer_explain(p->turn, t, writer);
}

/* Gives t its addresses and that node. Returns an error text, or NULL. */
static const char *assign_task(struct scheduler *p, struct task *t, struct candidate *c)
{
	t->is_trial = t->replaces && (p->members.view || p->live_migration || mounted_has_any(t) ||
				      interface_is_fixed(&t->spec));
	const char *why = give_addresses(p, t);

	if (why)
		return why;
	client_network_choose(p->turn->state, t, c->node);
	t->status.state = TASK_ASSIGNED;
	t->status.message = t->node_id ? "scheduler confirmed task can run on preassigned node" :
					 "scheduler assigned task to node";
	placing_assign(&p->nodes, c, t);
	affinity_note_assigned(p->turn, t);
	if (t->home && strcmp(t->home, t->node_id) != 0 && !t->replaces &&
	    !pinned_volumes(p->turn->arena, p->turn->state, t).count)
		effects_log(p->turn->fx, LOG_WARNING, "%s.%u leaves its volume on node %s",
			    t->service_name, (unsigned)t->slot, t->home);
	return NULL;
}

static void place_task(struct scheduler *p, const struct task *stored)
{
	struct task t = *stored;
	const char *why = make_pending(p, &t);
	struct candidate *c = NULL;
	uint64_t causes = 0;

	if (!why)
		why = find_hindrance(p, &t, &causes);
	if (!why)
		why = find_earlier_writer(p, &t, &causes);
	if (!why && task_is_attachment(&t))
		c = placing_find(&p->nodes, t.node_id);
	else if (!why)
		c = choose_in_group(p, &t, &why, &causes);
	else if (task_is_attachment(&t))
		t.status.state = TASK_REJECTED;		/* a client waits for the answer */
	if (!c && !why && !task_is_attachment(&t))
		return;
	if (c) {
		why = assign_task(p, &t, c);
		c = why ? NULL : c;
	}
	if (!c) {
		t.owners = stored->owners;
		t.awaits_health = t.is_trial = 0;
	}
	if (t.status.state == stored->status.state &&
	    t.networks_attachments.count == stored->networks_attachments.count &&
	    slice_equal(slice_of(why), slice_of(stored->status.err)))
		return;
	if (c)
		effects_log(p->turn->fx, LOG_DEBUG, "placement: task %s of service %s goes to node "
			    "%s, which has %u tasks, %u of the service (%u nodes were checked)",
			    t.meta.id, t.service_id, c->node->meta.id, c->load.active,
			    c->of_service, p->nodes.node_count);
	else
		effects_log(p->turn->fx, LOG_DEBUG, "placement: task %s of service %s waits: %s",
			    t.meta.id, t.service_id, why);
	p->has_written = 1;
	t.status.err = why;
	t.status.causes = !why ? 0 : causes_to_store(causes ? causes : CAUSE_OTHER);
	t.status.timestamp = p->turn->wall_ns;
	txn_put(p->turn->txn, OBJECT_TASK, &t);
}

static void index_slot_tasks(struct scheduler *p, const char *service_id)
{
	const struct service *s = state_service(p->turn->state, service_id);
	const int is_project = s && labels_get(&s->spec.labels, PERSISTENT_COMPOSE_LABEL);
	struct state_tasks it;

	map_done(&p->staged);
	map_done(&p->former);
	for (const struct task *t = state_service_tasks(p->turn->state, service_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct task *other = map_get(&p->former, key_of_slot(t));

		if (t->replaces)
			map_set(&p->staged, key_of_slot(t), (void *)(uintptr_t)t);
		else if (is_project && t->desired_state != TASK_REMOVE &&
			 (t->running_at || t->status.run || task_has_begun(t)) &&
			 condition_is_newer(t, other))
			map_set(&p->former, key_of_slot(t), (void *)(uintptr_t)t);
	}
}

/* A staged task and the task that it replaces will not run at once, so neither is in the other's
 * way. */
static void place_in_slot(struct scheduler *p, const struct task *t)
{
	const struct task *other = t->replaces ? state_task(p->turn->state, t->replaces) :
						 map_get(&p->staged, key_of_slot(t));

	if (!other || t->starts_first || other->starts_first) {
		place_task(p, t);
		return;
	}
	placing_count_as_free(&p->nodes, other, 1);
	p->hopeless = NULL;
	place_task(p, t);
	p->hopeless = NULL;
	placing_count_as_free(&p->nodes, other, 0);
}

static int compare_waiting(const void *left, const void *right)
{
	const struct task *a = *(const struct task *const *)left;
	const struct task *b = *(const struct task *const *)right;

	if (a->spec_version != b->spec_version)
		return a->spec_version < b->spec_version ? -1 : 1;
	if (!a->home != !b->home)
		return a->home ? -1 : 1;
	if (a->slot != b->slot)
		return a->slot < b->slot ? -1 : 1;
	return strcmp(a->meta.id, b->meta.id);
}

/* Returns the tasks of one service that still wait, sorted, and forgets the service's other tasks.
 * *from: the service's first entry in work_queue.waiting; afterwards the next service's. */
static const struct task **waiting_tasks(struct scheduler *p, struct map_entry **from,
					 uint32_t *count)
{
	struct pass *turn = p->turn;
	struct slice prefix = { (*from)->key.data, slice_find((*from)->key, ' ') + 1 };
	const char *service = arena_str(turn->arena, prefix);
	const struct task **list = NULL;

	*count = 0;
	while (*from && slice_has_prefix((*from)->key, service)) {
		struct slice key = (*from)->key;
		const struct task *t = state_task(turn->state, key.data + prefix.len);

		*from = map_next(*from);
		if (!t || t->status.state > TASK_PENDING || !(task_is_active(t) || t->replaces)) {
			map_remove(&p->queue->waiting, key);
		} else if (!txn_touches(turn->txn, OBJECT_TASK, t->meta.id)) {
			list = arena_grow(turn->arena, list, *count, sizeof(*list));
			list[(*count)++] = t;
		}
	}
	if (*count)
		qsort(list, *count, sizeof(*list), compare_waiting);
	return list;
}

/* A pass continues until it has changed a task: else tasks that fit nowhere could block others. */
static int may_place_more(const struct scheduler *p)
{
	return txn_has_room(p->turn->txn, 1) && (!p->has_written || p->nodes.looks < LOOKS_MAX);
}

/* Asked between two services. */
static bool has_written_enough(const struct scheduler *p)
{
	return p->has_written && txn_bytes(p->turn->txn) >= TXN_PASS_BYTES;
}

/* Places tasks of one service. Returns 1 if some must wait for the next pass. */
static int place_tasks(struct scheduler *p, const struct task **list, uint32_t count)
{
	const struct state *s = p->turn->state;

	if (!p->nodes.turn) {
		placing_init(&p->nodes, p->turn);
		p->has_handovers = predecessors_may_hand_over(s);
	}
	if (!give_virtual_ips(p, list[0]->service_id) ||
	    lost_tasks_are_back(s, list[0]->service_id))
		return 1;
	index_slot_tasks(p, list[0]->service_id);
	p->live_migration =
		live_migration_of_service(p->turn, state_service(s, list[0]->service_id));
	p->too_early = start_order_first(p->turn, state_service(s, list[0]->service_id));
	p->handover = !p->has_handovers ? NULL :
		predecessors_explain_handover(p->turn, state_service(s, list[0]->service_id));
	p->not_back = start_order_again(p->turn, state_service(s, list[0]->service_id));
	for (uint32_t i = 0, before = p->turn->txn->count; i < count; i++) {
		int begins_group = i == 0 || list[i]->spec_version != list[i - 1]->spec_version;

		/* A group counts only the service's tasks that the state has. */
		if (!may_place_more(p) || (begins_group && p->turn->txn->count > before))
			return 1;
		if (begins_group) {
			p->members = group_placing_begin(&p->nodes, list[i]);
			placing_group(&p->nodes, list[i]);
			p->hopeless = NULL;
		}
		place_in_slot(p, list[i]);
	}
	return 0;
}

/* Writes the pass's unwritten tasks with their nodes. After other placements, which a group would
 * not count, writes them without nodes. The last tasks may find no room. */
static void write_new_tasks(struct scheduler *p)
{
	struct pass *turn = p->turn;

	if (!p->has_written && may_place_more(p)) {
		place_tasks(p, turn->unwritten, turn->unwritten_count);
		if (p->has_written)
			return;
	}
	for (uint32_t i = 0; i < turn->unwritten_count && txn_has_room(turn->txn, 1); i++)
		txn_put(turn->txn, OBJECT_TASK, turn->unwritten[i]);
}

int schedule_run(struct work_queue *queue, struct volume_control *volumes, struct pass *turn)
{
	struct scheduler p = { .turn = turn, .queue = queue, .volumes = volumes };
	struct map_entry *e = map_from(&queue->waiting, slice_of(queue->next_waiting));
	/* A change during a pause concerns the services before it, too. */
	int must_repeat = *queue->next_waiting && queue->placeable;
	uint32_t services = 0;

	*queue->next_waiting = '\0';
	p.pools = pools_new(turn->state, turn->arena);
	while (e && may_place_more(&p) && !has_written_enough(&p)) {
		struct slice key = e->key;
		const char *service_id = arena_str(turn->arena, slice_cut(&key, ' '));
		uint32_t count;
		const struct task **list;

		if (services == SERVICES_PER_RUN) {
			snprintf(queue->next_waiting, sizeof(queue->next_waiting), "%s",
				 service_id);
			break;
		}
		list = waiting_tasks(&p, &e, &count);
		services += count > 0;
		if (count)
			must_repeat |= place_tasks(&p, list, count);
		else	/* if it must wait, the service changes, and so gets another check */
			(void)give_virtual_ips(&p, service_id);
	}
	if (turn->unwritten)
		write_new_tasks(&p);
	pools_free(p.pools);
	placing_done(&p.nodes);
	map_done(&p.staged);
	map_done(&p.former);
	return (e && !*queue->next_waiting) || must_repeat;
}
