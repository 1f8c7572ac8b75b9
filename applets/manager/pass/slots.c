/* Sorts a service's tasks into slots and changes them. Implements service_pass.h and pass.h. */
#include "applets/manager/pass/service_pass.h"
#include <stdlib.h>
#include <string.h>
#include "applets/manager/pass/confinement.h"
#include "applets/manager/pass/sole_writer.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/engine/template.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/container_state.h"
#include "applets/manager/state/sealed.h"

#define NODE_LOST_MAX_NS (24 * 3600 * SECOND_NS)

int service_pass_room(struct service_pass *sc, uint32_t n)
{
	if (txn_has_room(sc->turn->txn, n))
		return 1;
	sc->cut = 1;
	return 0;
}

int64_t time_after(int64_t at_ns, int64_t ns)
{
	if (ns > AFTER_MAX_NS)
		ns = AFTER_MAX_NS;
	return at_ns > INT64_MAX - ns ? INT64_MAX : at_ns + ns;
}

void service_pass_wake(struct service_pass *sc, int64_t at_ns)
{
	if (sc->wake_ns == 0 || at_ns < sc->wake_ns)
		sc->wake_ns = at_ns;
}

/* A lost node's object last changed when the node went down, or when a user edited it since. */
static int64_t given_up_at(const struct node *n)
{
	return time_after(n->meta.updated_at, NODE_LOST_MAX_NS);
}

enum node_fitness node_fitness(const struct pass *turn, const char *node_id)
{
	const struct node *n = state_node(turn->state, node_id);

	if (!n)
		return NODE_GONE;
	if (n->status.state == NODE_DOWN)
		return turn->wall_ns < given_up_at(n) ? NODE_LOST : NODE_GONE;
	return n->spec.availability == AVAILABILITY_DRAIN ? NODE_DRAINED : NODE_FITS;
}

void service_pass_wake_when_gone(struct service_pass *sc, const char *node_id)
{
	if (node_fitness(sc->turn, node_id) == NODE_LOST)
		service_pass_wake(sc, given_up_at(state_node(sc->turn->state, node_id)));
}

int task_has_ended(const struct pass *turn, const struct task *t)
{
	enum node_fitness fitness;

	if (task_is_dead(t) || t->status.state < TASK_ASSIGNED || t->replaces)
		return 1;
	fitness = node_fitness(turn, t->node_id);
	return fitness == NODE_GONE || fitness == NODE_LOST;
}

bool task_is_given_up(const struct pass *turn, const struct task *t)
{
	return node_fitness(turn, t->node_id) == NODE_GONE && !sole_writer_may_be_running(turn, t);
}

/* Returns 1 if no node needs to know about the removal. */
static int may_remove_task(const struct pass *turn, const struct task *t)
{
	return task_is_dead(t) || t->status.state < TASK_ASSIGNED || t->replaces ||
	       task_is_given_up(turn, t);
}

static void drop_task(struct service_pass *sc, const struct task *t)
{
	struct txn *txn = sc->turn->txn;
	struct task changed = *t;

	if (txn_touches(txn, OBJECT_TASK, t->meta.id) || !service_pass_room(sc, 1))
		return;
	if (may_remove_task(sc->turn, t)) {
		txn_remove(txn, OBJECT_TASK, t->meta.id, t->meta.version);
		return;
	}
	service_pass_wake_when_gone(sc, t->node_id);
	if (t->desired_state != TASK_REMOVE) {
		changed.desired_state = TASK_REMOVE;
		changed.is_lost = 0;
		txn_put(txn, OBJECT_TASK, &changed);
	}
}

/* Returns 1 if the task is a user's container in a network: only its node ends it. Then checks
 * again when that node is gone. */
static int keep_attachment(struct service_pass *sc, const struct task *t)
{
	if (!task_is_attachment(t) || task_is_dead(t) ||
	    node_fitness(sc->turn, t->node_id) == NODE_GONE)
		return 0;
	service_pass_wake_when_gone(sc, t->node_id);
	return 1;
}

void service_pass_drop_all(struct service_pass *sc, const char *service_id)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(sc->turn->state, service_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!keep_attachment(sc, t))
			drop_task(sc, t);
	}
}

static int compare_places(const struct task *a, const struct task *b)
{
	if (a->slot != b->slot)
		return a->slot < b->slot ? -1 : 1;
	if (a->slot != 0)
		return 0;
	return slice_compare(slice_of(a->node_id), slice_of(b->node_id));
}

static int compare_tasks(const void *left, const void *right)
{
	const struct task *a = *(const struct task *const *)left;
	const struct task *b = *(const struct task *const *)right;
	int order = compare_places(a, b);

	if (order)
		return order;
	if (!a->replaces != !b->replaces)
		return a->replaces ? 1 : -1;
	if (a->meta.created_at != b->meta.created_at)
		return a->meta.created_at > b->meta.created_at ? -1 : 1;
	return strcmp(b->meta.id, a->meta.id);
}

static void cut_into_slots(struct service_pass *sc, const struct task **tasks, uint32_t count)
{
	struct slot *slot = NULL;

	sc->slots = arena_array(sc->turn->arena, count, sizeof(*sc->slots));
	for (uint32_t i = 0; i < count; i++) {
		const int is_first = !slot || compare_places(slot->tasks[0], tasks[i]) != 0;

		if (tasks[i]->replaces && (is_first || slot->staged)) {
			drop_task(sc, tasks[i]);
			continue;
		}
		if (is_first) {
			slot = &sc->slots[sc->slot_count++];
			slot->number = tasks[i]->slot;
			slot->node_id = tasks[i]->slot ? NULL : tasks[i]->node_id;
			slot->tasks = &tasks[i];
		}
		if (tasks[i]->replaces)
			slot->staged = tasks[i];
		else
			slot->count++;
		slot->busy |= txn_touches(sc->turn->txn, OBJECT_TASK, tasks[i]->meta.id);
	}
}

void service_pass_collect(struct service_pass *sc)
{
	const struct state *s = sc->turn->state;
	const char *id = sc->service->meta.id;
	const struct task **tasks;
	struct state_tasks it;
	uint32_t n = 0;

	tasks = arena_array(sc->turn->arena, state_tasks_of(s, OBJECT_SERVICE, id)->tasks.count,
			    sizeof(*tasks));
	for (const struct task *t = state_service_tasks(s, id, &it); t; t = state_tasks_next(&it)) {
		if (t->desired_state == TASK_REMOVE)
			drop_task(sc, t);
		else
			tasks[n++] = t;
	}
	if (n)
		qsort(tasks, n, sizeof(struct task *), compare_tasks);
	cut_into_slots(sc, tasks, n);
}

void slot_desire(struct service_pass *sc, struct slot *slot, const struct task *t, int desired)
{
	struct task changed = *t;

	slot->busy = 1;
	if (desired > TASK_COMPLETE && t->status.state < TASK_ASSIGNED) {
		txn_remove(sc->turn->txn, OBJECT_TASK, t->meta.id, t->meta.version);
		return;
	}
	changed.desired_state = desired;
	changed.is_lost = 0;
	if (desired > TASK_COMPLETE && t->node_id && !task_is_dead(t) &&
	    task_is_given_up(sc->turn, t)) {
		changed.status.timestamp = sc->turn->wall_ns;
		changed.status.state = TASK_ORPHANED;
		changed.status.message = "Task belonged to a node that has been deleted";
	}
	txn_put(sc->turn->txn, OBJECT_TASK, &changed);
}

void slot_put(struct service_pass *sc, struct slot *slot, const struct task *changed)
{
	slot->busy = 1;
	txn_put(sc->turn->txn, OBJECT_TASK, changed);
}

void slot_drop(struct service_pass *sc, struct slot *slot)
{
	slot->busy = 1;
	for (uint32_t i = 0; i < slot->count; i++)
		drop_task(sc, slot->tasks[i]);
	if (slot->staged)
		drop_task(sc, slot->staged);
}

int service_shares_network(const struct service *a, const struct service *b)
{
	const struct network_target *of_a = a->spec.task_template.networks.items;
	const struct network_target *of_b = b->spec.task_template.networks.items;

	for (uint32_t i = 0; i < a->spec.task_template.networks.count; i++) {
		for (uint32_t n = 0; n < b->spec.task_template.networks.count; n++) {
			if (slice_equal(slice_of(of_a[i].target), slice_of(of_b[n].target)))
				return 1;
		}
	}
	return 0;
}

struct list service_host_ports(struct arena *a, const struct service *service)
{
	const struct list *all = &service->endpoint.ports;
	struct port_config *ports = arena_array(a, all->count, sizeof(*ports));
	struct list host = { .items = ports };

	for (uint32_t i = 0; i < all->count; i++) {
		const struct port_config *p = LIST_AT(all, struct port_config, i);

		if (p->publish_mode == PUBLISH_HOST)
			ports[host.count++] = *p;
	}
	return host;
}

/* Returns 0 if every node can run the service. It may use more than the swarm's level, see
 * txn_limit; that part is not promised yet. */
static uint64_t task_level(const struct pass *turn, const struct service *service)
{
	const uint32_t needed = level_needed(&service_spec_table, &service->spec).level;
	const uint32_t promised = state_level(turn->state);
	const uint32_t level = needed < promised ? needed : promised;

	if (level > LEVEL_OLDEST)
		return level;
	/* By any level, a node knows that only its rules keep the task in its internal networks. */
	if (confinement_is_internal(turn->state, service, &service->spec.task_template) &&
	    labelled_joins_ingress(&service->spec))
		return LEVEL_OLDEST;
	return 0;
}

static const struct driver_config *default_log_driver(const struct state *s)
{
	const struct task_defaults *defaults =
		state_cluster(s) ? state_cluster(s)->spec.task_defaults : NULL;

	return defaults ? defaults->log_driver : NULL;
}

struct task service_pass_task(const struct service_pass *sc)
{
	const struct service *service = sc->service;
	struct task t = {
		.spec = service->spec.task_template,
		.service_id = service->meta.id,
		.service_name = service->spec.name,
		.status = { .timestamp = sc->turn->wall_ns, .message = "created" },
		.spec_version = service->spec_version,
		.ports = service_host_ports(sc->turn->arena, service),
		.registry_auth = service->registry_auth,
		.job_iteration = service->job_status ? &service->job_status->iteration : NULL,
		.level = task_level(sc->turn, service),
	};

	if (sealed_is_swarm(sc->turn->state))
		sealed_mark_task(&t);
	if (!task_log_driver(&t))
		t.log_driver = default_log_driver(sc->turn->state);
	if (t.spec.container_spec && template_needs_labels(t.spec.container_spec))
		t.service_labels = service->spec.labels;
	else
		t.service_labels = project_labels_passed(&service->spec.labels);
	return t;
}

int job_is_stopped(const struct service *s)
{
	return s->job_status && s->wish && s->wish->kind == DESIRED_STOP;
}

int task_is_working(const struct task *t)
{
	return task_is_active(t) && !task_is_dead(t) && task_has_begun(t) &&
	       !in_place_is_stopped(t) && (!t->status.run || container_state_is_up(t));
}

const struct task *slot_active(const struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (task_is_active(slot->tasks[i]))
			return slot->tasks[i];
	}
	return NULL;
}

int slot_is_leaving(const struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (task_is_active(slot->tasks[i]) && slot->tasks[i]->leaves_at)
			return 1;
	}
	return 0;
}

uint64_t autoscale_limit(const struct service_spec *spec, uint64_t replicas)
{
	const struct scale_range range = settings_of_service(spec).autoscale;

	if (!range.max)
		return replicas;
	return replicas < range.min ? range.min : replicas > range.max ? range.max : replicas;
}
