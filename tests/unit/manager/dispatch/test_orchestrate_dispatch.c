#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "control_fixture.h"
#include "control_specs.h"
#include "applets/lib/model/session.h"
#include "unit.h"

/* What an agent knows after applying every message. */
struct mirror {
	struct arena arena;
	struct map tasks;	/* id -> struct task */
	uint32_t tasks_told;
	struct map networks;
	uint64_t version;
	uint32_t messages, full;
	struct session_assign last;
	int netmaps;
	int gap;
};

static void mirror_init(struct mirror *m)
{
	*m = (struct mirror){ 0 };
	arena_init(&m->arena);
	map_init(&m->tasks);
	map_init(&m->networks);
}

static void mirror_done(struct mirror *m)
{
	arena_done(&m->arena);
	map_done(&m->tasks);
	map_done(&m->networks);
}

static void mirror_take(struct mirror *m, const struct session_assign *a)
{
	if (a->complete) {
		map_done(&m->tasks);
		map_done(&m->networks);
	} else if (a->applies_to != m->version) {
		m->gap = 1;
	}
	m->version = a->results_in;
	m->messages++;
	m->full += a->more != 0;
	m->netmaps += a->netmap.count > 0;
	for (uint32_t i = 0; i < a->tasks.count; i++) {
		const struct task *t = LIST_AT(&a->tasks, struct task, i);

		map_set(&m->tasks, slice_of(t->meta.id), model_copy(&m->arena, &task_table, t));
		m->tasks_told++;
	}
	for (uint32_t i = 0; i < a->removed.count; i++)
		map_remove(&m->tasks, slice_of(a->removed.items[i]));
	for (uint32_t i = 0; i < a->networks.count; i++)
		map_set(&m->networks,
			slice_of(LIST_AT(&a->networks, struct network, i)->meta.id), m);
	for (uint32_t i = 0; i < a->networks_removed.count; i++)
		map_remove(&m->networks, slice_of(a->networks_removed.items[i]));
	m->last = *a;
}

/* Runs assignments_run; passes the messages of sessions first, first + 1, ... to the mirrors. */
static void run_dispatch_all(struct world *w, uint64_t first, struct mirror *mirrors,
			     uint64_t count)
{
	effects_reset(&w->fx);
	do	/* as the leader's steps do, for the pieces of a large netmap */
		assignments_run(&w->dispatch, &w->state, &w->fx);
	while (netmap_is_due(&w->dispatch.netmap) && w->dispatch.nodes.count);
	for (uint32_t i = 0; i < w->fx.count; i++) {
		const struct effect *x = &w->fx.items[i];
		struct mirror *m = &mirrors[x->session_send.to.id - first];
		struct session_order order;
		struct errmsg msg = { { 0 } };

		CHECK_INT(x->kind, EFFECT_SESSION_SEND);
		CHECK(x->session_send.to.id >= first && x->session_send.to.id - first < count);
		CHECK_INT(model_parse(&m->arena, &session_order_table, MODEL_STORE,
				      x->session_send.body, &order, &msg),
			  0);
		CHECK(order.assign);
		mirror_take(m, order.assign);
	}
}

static void run_dispatch(struct world *w, uint64_t session, struct mirror *m)
{
	run_dispatch_all(w, session, m, 1);
}

/* Returns 1 if the agent knows everything that it acts upon. Its own status reports do not come
 * back. */
static int is_up_to_date(const struct task *known, const struct task *t)
{
	struct task now = *t;

	if (!known || (known->status.state == TASK_ORPHANED) != (t->status.state == TASK_ORPHANED))
		return 0;
	now.meta = known->meta;
	now.status = known->status;
	now.running_at = known->running_at;
	return model_equal(&task_table, known, &now);
}

/* Checks that the mirror equals the state for this node. */
static void check_mirror(struct world *w, const char *node, const struct mirror *m)
{
	struct state_tasks it;
	size_t n = 0;

	CHECK(!m->gap);
	for (const struct task *t = state_node_tasks(&w->state, node, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->status.state < TASK_ASSIGNED)
			continue;
		n++;
		CHECK(is_up_to_date(map_get(&m->tasks, slice_of(t->meta.id)), t));
		for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
			const struct network_attachment *a = LIST_AT(&t->networks_attachments,
				struct network_attachment, i);

			CHECK(!state_network(&w->state, a->network.id) ||
			      map_find(&m->networks, slice_of(a->network.id)));
		}
	}
	CHECK_INT(m->tasks.count, n);
	for (struct map_entry *e = map_first(&m->networks); e; e = map_next(e))
		CHECK(state_network(&w->state, e->key.data));
}

#define NET ",\"Networks\":[{\"Target\":\"net\"}]"
#define INGRESS PORTS("{\"TargetPort\":80,\"PublishedPort\":4000}")

TEST(a_new_leader_gives_an_early_service_its_virtual_ip_and_keeps_its_tasks)
{
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_network(w, "net", NULL, 0);
	world_create(w, "web", SERVICE(2, "a", NET, ""), NULL);
	((struct service *)(uintptr_t)world_service(w, "web"))->endpoint.virtual_ips.count = 0;
	world_new_leader(w);
	CHECK_INT(world_service(w, "web")->endpoint.virtual_ips.count, 1);
	CHECK_INT(w->task_count, 2);
	world_free(w);
}

TEST(complete_then_incremental)
{
	struct world *w = world_new(1);
	struct mirror m;

	mirror_init(&m);
	world_node(w, "n1");
	world_network(w, "net", NULL, 0);
	assignments_up(&w->dispatch, address_here(7), "n1");
	CHECK_INT(assignments_session(&w->dispatch, "n1").id, 7);
	CHECK_INT(assignments_session(&w->dispatch, "n2").id, 0);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.messages, 1);
	CHECK(m.last.complete);
	CHECK_INT(m.netmaps, 1);
	world_create(w, "web", SERVICE(2, "a", NET, INGRESS), NULL);
	world_network(w, "ingress", NULL, 1);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.messages, 2);
	CHECK(!m.last.complete);
	CHECK_INT(m.last.tasks.count, 2);
	CHECK_INT(m.last.networks.count, 2);
	CHECK_INT(m.netmaps, 2);
	check_mirror(w, "n1", &m);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.messages, 2);
	w->agents_stop = 1;
	world_scale(w, "web", 1);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.last.tasks.count, 1);
	CHECK_INT(m.netmaps, 3);	/* before the task has stopped */
	w->agents_stop = 0;
	world_settle(w);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.last.removed.count, 1);
	CHECK_INT(m.last.networks_removed.count, 0);
	world_remove(w, "web");
	run_dispatch(w, 7, &m);
	CHECK_INT(m.last.networks_removed.count, 2);
	check_mirror(w, "n1", &m);
	mirror_done(&m);
	world_free(w);
}

/* Each status changes the task's version, but the agent gets a message only when the task must
 * start or stop. */
TEST(status_reports_do_not_come_back)
{
	struct world *w = world_new(1);
	uint64_t version;
	struct mirror m;

	mirror_init(&m);
	world_node(w, "n1");
	assignments_up(&w->dispatch, address_here(7), "n1");
	run_dispatch(w, 7, &m);
	world_create(w, "web", SERVICE(1, "a", "", ""), NULL);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.messages, 2);
	version = world_task(w, 1)->meta.version;
	for (int i = 0; i < 3; i++) {
		world_end(w, 1, TASK_RUNNING);
		run_dispatch(w, 7, &m);
	}
	CHECK(world_task(w, 1)->meta.version >= version + 3);
	CHECK_INT(m.messages, 2);
	CHECK_INT(m.tasks_told, 1);
	w->agents_stop = 1;
	world_scale(w, "web", 0);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.tasks_told, 2);
	check_mirror(w, "n1", &m);
	mirror_done(&m);
	world_free(w);
}

/* The other nodes reach its tasks at that address. */
TEST(a_node_with_another_address_changes_the_netmap)
{
	struct world *w = world_new(1);
	struct node node;
	struct mirror m;

	mirror_init(&m);
	world_node(w, "n1");
	world_network(w, "ingress", NULL, 1);
	world_create(w, "web", SERVICE(1, "a", "", INGRESS), NULL);
	assignments_up(&w->dispatch, address_here(7), "n1");
	run_dispatch(w, 7, &m);
	CHECK_INT(m.netmaps, 1);
	node = *state_node(&w->state, "n1");
	node.status.addr = "192.0.2.9";
	world_put_node(w, &node);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.netmaps, 2);
	mirror_done(&m);
	world_free(w);
}

TEST(resync_and_a_new_session)
{
	struct world *w = world_new(1);
	struct recipient *old, *new;
	struct mirror m;

	mirror_init(&m);
	world_node(w, "n1");
	world_create(w, "web", SERVICE(2, "a", "", ""), NULL);
	old = assignments_up(&w->dispatch, address_here(7), "n1");
	run_dispatch(w, 7, &m);
	assignments_resync(&w->dispatch, old);
	run_dispatch(w, 7, &m);
	CHECK(m.last.complete);
	CHECK_INT(m.last.results_in, 2);
	CHECK(m.last.netmap.count > 0);
	check_mirror(w, "n1", &m);
	new = assignments_up(&w->dispatch, address_here(8), "n1");
	assignments_resync(&w->dispatch, old);	/* has no effect */
	assignments_down(&w->dispatch, old);
	CHECK_INT(assignments_session(&w->dispatch, "n1").id, 8);
	run_dispatch(w, 8, &m);
	CHECK(m.last.complete);
	assignments_down(&w->dispatch, new);
	CHECK_INT(assignments_session(&w->dispatch, "n1").id, 0);
	world_scale(w, "web", 3);
	run_dispatch(w, 8, &m);
	CHECK_INT(m.messages, 3);
	mirror_done(&m);
	world_free(w);
}

TEST(many_tasks_come_in_pieces)
{
	struct world *w = world_new(1);
	struct mirror m;

	mirror_init(&m);
	world_node(w, "n1");
	w->quiet = 1;
	world_create(w, "web", SERVICE(1000, "a", "", ""), NULL);
	assignments_up(&w->dispatch, address_here(7), "n1");
	for (uint32_t step = 1; step <= 8; step++) {
		run_dispatch(w, 7, &m);
		CHECK_INT(m.messages, step);
		CHECK(m.last.tasks.count <= 130);
	}
	CHECK_INT(m.full, 7);
	CHECK_INT(m.netmaps, 1);
	check_mirror(w, "n1", &m);
	mirror_done(&m);
	world_free(w);
}

TEST(a_change_sends_only_its_record_of_the_netmap)
{
	struct world *w = world_new(1);
	struct mirror m;
	char name[16];

	mirror_init(&m);
	world_node(w, "n1");
	world_network(w, "net", NULL, 0);
	for (int i = 0; i < 5; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		world_create(w, name, SERVICE(1, "a", NET, ""), NULL);
	}
	assignments_up(&w->dispatch, address_here(7), "n1");
	run_dispatch(w, 7, &m);
	CHECK_INT(m.last.netmap.count, 6);	/* and the nodes */
	world_scale(w, "s3", 2);
	run_dispatch(w, 7, &m);
	CHECK_INT(m.last.netmap.count, 1);
	CHECK(strstr(m.last.netmap.items[0], "\"s3\""));
	world_remove(w, "s3");
	run_dispatch(w, 7, &m);
	CHECK_INT(m.last.netmap.count, 1);
	CHECK_STR(m.last.netmap.items[0], "{\"id\":\"s3\"}");
	mirror_done(&m);
	world_free(w);
}

/* No task may be stopped before lb and dns know the whole netmap. */
TEST(a_large_netmap_comes_in_pieces_before_the_tasks)
{
	struct world *w = world_new(1);
	char name[16];
	struct mirror m;

	mirror_init(&m);
	world_node(w, "n1");
	w->quiet = 1;
	for (int i = 0; i < 1200; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		world_create(w, name, SERVICE(0, "a", "", PORTS("{\"TargetPort\":80}")), NULL);
	}
	world_create(w, "web", SERVICE(1, "a", "", ""), NULL);
	assignments_up(&w->dispatch, address_here(7), "n1");
	for (int step = 0; step < 20 && assignments_is_due(&w->dispatch); step++)
		run_dispatch(w, 7, &m);
	CHECK(m.netmaps >= 2);
	CHECK_INT(m.full, m.netmaps - 1);
	CHECK_INT(m.last.tasks.count, 1);
	CHECK(!m.last.netmap_more);
	CHECK_INT(m.tasks_told, 1);
	mirror_done(&m);
	world_free(w);
}

TEST(a_network_left_and_used_again_in_one_message)
{
	struct world *w = world_new(1);
	struct mirror m;

	mirror_init(&m);
	world_node(w, "n1");
	world_network(w, "net", NULL, 0);
	assignments_up(&w->dispatch, address_here(7), "n1");
	world_create(w, "s0", SERVICE(1, "a", NET, ""), NULL);
	run_dispatch(w, 7, &m);
	for (int i = 0; i < 20; i++) {
		world_remove(w, i % 2 ? "s1" : "s0");
		world_create(w, i % 2 ? "s0" : "s1", SERVICE(1, "a", NET, ""), NULL);
		run_dispatch(w, 7, &m);
		check_mirror(w, "n1", &m);
		CHECK_INT(m.last.networks.count, 0);
		CHECK_INT(m.last.networks_removed.count, 0);
	}
	mirror_done(&m);
	world_free(w);
}

/* ---- random events ---- */

enum { NODES = 3 };
static const char *const node_names[NODES] = { "n1", "n2", "n3" };

static void check_service(struct world *w, const char *name)
{
	const struct service *s = world_service(w, name);
	uint64_t wanted = *s->spec.mode.replicated->replicas, running = 0;
	struct state_tasks it;
	struct map seen;

	map_init(&seen);
	for (const struct task *t = state_service_tasks(&w->state, name, &it); t;
	     t = state_tasks_next(&it)) {
		const struct network_attachment *a = t->networks_attachments.items;
		char slot[32];

		if (t->desired_state > TASK_RUNNING)
			continue;
		CHECK_INT(t->desired_state, TASK_RUNNING);
		CHECK_INT(t->status.state, TASK_RUNNING);
		CHECK_STR(t->spec.container_spec->image,
			  s->spec.task_template.container_spec->image);
		CHECK_INT(t->networks_attachments.count, 1);
		running++;
		snprintf(slot, sizeof(slot), "%d", (int)t->slot);
		CHECK(!map_set(&seen, slice_of(slot), w));
		CHECK(!map_set(&seen, slice_of(a->addresses.items[0]), w));
	}
	map_done(&seen);
	CHECK_INT(running, wanted);
}

/* Checks that exactly one task runs on each node. */
static void check_global(struct world *w)
{
	struct state_tasks it;
	struct map seen;

	map_init(&seen);
	for (const struct task *t = state_service_tasks(&w->state, "agent", &it); t;
	     t = state_tasks_next(&it)) {
		if (t->desired_state > TASK_RUNNING)
			continue;
		CHECK_INT(t->status.state, TASK_RUNNING);
		CHECK(!map_set(&seen, slice_of(t->node_id), w));
	}
	CHECK_INT(seen.count, NODES);
	map_done(&seen);
}

static void set_disk(struct world *w, const char *name, const char *disk)
{
	struct node n = *state_node(&w->state, name);
	struct label label = { "disk", disk };

	n.spec.labels = (struct labels){ &label, 1 };
	world_put_node(w, &n);
}

static void random_update(struct world *w, const char *name)
{
	static const char *const images[] = { "a", "b", "c" };
	char spec[1024];

	snprintf(spec, sizeof(spec), SERVICE(%d, "%s", NET RESTART("\"Delay\":%d000000000")
		 PLACEMENT("\"Constraints\":[\"node.labels.disk!=hdd\"]"),
		 UPDATE("\"Parallelism\":%d,\"Order\":\"%s\",\"FailureAction\":\"%s\",\"Delay\":"
			"%d000000000")), images[rng_below(&w->rng, 3)],
		 (int)rng_below(&w->rng, 4), (int)rng_below(&w->rng, 9),
		 (int)rng_below(&w->rng, 4),
		 rng_chance(&w->rng, 1, 2) ? "start-first" : "stop-first",
		 rng_chance(&w->rng, 1, 2) ? "continue" : "rollback",
		 (int)rng_below(&w->rng, 3));
	world_update(w, name, spec, NULL);
}

static void random_event(struct world *w)
{
	const char *name = rng_chance(&w->rng, 1, 2) ? "web" : "db";
	uint32_t task = (uint32_t)rng_below(&w->rng, w->task_count + 1);
	const char *node = node_names[rng_below(&w->rng, NODES)];
	const struct task *t = world_task(w, task);

	switch (rng_below(&w->rng, 8)) {
	case 0:
		random_update(w, name);
		break;
	case 1:
		world_scale(w, name, rng_below(&w->rng, 12));
		break;
	case 2:
		world_node_state(w, node, rng_chance(&w->rng, 1, 3) ? NODE_DOWN : NODE_READY,
				 rng_chance(&w->rng, 1, 3) ? AVAILABILITY_DRAIN
							   : AVAILABILITY_ACTIVE);
		break;
	case 3:
		w->agents_stop = !w->agents_stop;
		break;
	case 4:
		world_new_leader(w);
		break;
	case 5:
		set_disk(w, node, rng_chance(&w->rng, 1, 2) ? "hdd" : "ssd");
		break;
	default:
		if (t && t->status.state >= TASK_ASSIGNED && !task_is_dead(t))
			world_end(w, task, rng_chance(&w->rng, 1, 2) ? TASK_FAILED : TASK_COMPLETE);
	}
	world_pass(w, (int64_t)rng_below(&w->rng, 8));
}

static void random_run(uint64_t seed)
{
	struct world *w = world_new(seed);
	struct recipient *sessions[NODES];
	struct mirror m[NODES];

	w->quiet = 1;
	w->refuse = 5;
	for (uint64_t i = 0; i < NODES; i++) {
		mirror_init(&m[i]);
		world_node(w, node_names[i]);
		sessions[i] = assignments_up(&w->dispatch, address_here(i + 1), node_names[i]);
	}
	world_network(w, "net", NULL, 0);
	world_create(w, "agent", "{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\"}},"
		"\"Mode\":{\"Global\":{}}}", NULL);
	world_create(w, "web", SERVICE(3, "a", NET, ""), NULL);
	world_create(w, "db", SERVICE(2, "a", NET, ""), NULL);
	for (int i = 0; i < 40 && !unit_failed(); i++) {
		random_event(w);
		if (rng_chance(&w->rng, 1, 10))
			assignments_resync(&w->dispatch, sessions[rng_below(&w->rng, NODES)]);
		run_dispatch_all(w, 1, m, NODES);
		for (int k = 0; k < NODES; k++)
			check_mirror(w, node_names[k], &m[k]);
	}
	w->agents_stop = 0;
	for (int i = 0; i < NODES; i++) {
		set_disk(w, node_names[i], "ssd");
		world_node_state(w, node_names[i], NODE_READY, AVAILABILITY_ACTIVE);
	}
	world_pass(w, 600);
	check_service(w, "web");
	check_service(w, "db");
	check_global(w);
	CHECK_STR(world_trace(w), "");
	if (unit_failed())
		fprintf(stderr, "seed %llu\n", (unsigned long long)seed);
	for (int i = 0; i < NODES; i++)
		mirror_done(&m[i]);
	world_free(w);
}

TEST(random_events_end_well)
{
	for (uint64_t seed = 1; seed <= 60 && !unit_failed(); seed++)
		random_run(seed);
}

TEST(in_a_large_swarm_a_node_hears_of_new_nodes_only_when_it_uses_a_network)
{
	struct world *w = world_new(1);
	struct mirror m;

	mirror_init(&m);
	for (int i = 0; i < 130; i++)
		world_node(w, arena_printf(&m.arena, "n%d", i));
	assignments_up(&w->dispatch, address_here(1), "n0");
	run_dispatch(w, 1, &m);
	world_node(w, "late");
	run_dispatch(w, 1, &m);
	CHECK_INT(m.netmaps, 1);
	world_network(w, "net", NULL, 0);
	world_create(w, "web", SERVICE(1, "a", ",\"Networks\":[{\"Target\":\"net\"}]"
		PLACEMENT("\"Constraints\":[\"node.id==n0\"]"), ""), NULL);
	run_dispatch(w, 1, &m);
	CHECK(m.last.tasks.count == 1 && m.last.netmap.count == 2);
	CHECK(strstr(m.last.netmap.items[1], "\"late\""));
	world_node(w, "later");
	run_dispatch(w, 1, &m);
	CHECK(strstr(m.last.netmap.items[0], "\"later\""));
	mirror_done(&m);
	world_free(w);
}
