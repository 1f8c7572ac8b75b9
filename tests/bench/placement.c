/*
 * placement [NODES]: places 100,000 tasks of 100 services on 5,000 nodes, from nothing,
 * and then scales one service. Prints the CPU time for deciding and writing the log's entries, and
 * together with applying them to the state.
 */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include "applets/manager/orchestrate/orchestrator.h"

enum { SERVICES = 100, REPLICAS = 1000, NODES_MAX = 20000 };
#define NOW_NS INT64_C(1700000000123456789)

static struct state state;
static struct orchestrator control;
static struct effects fx;
static struct rng rng;

static double cpu_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void require_placement(int ok, const char *what)
{
	if (ok)
		return;
	fprintf(stderr, "placement: %s\n", what);
	exit(1);
}

static void note_bench_change(void *context, const struct change *change)
{
	orchestrator_note(context, change);
}

static void apply_bench_txn(struct txn *txn)
{
	struct slice entry;

	require_placement(txn_finish(txn, &entry) == 0 &&
			  state_apply(&state, state.applied + 1, entry, note_bench_change, &control,
				      NULL) == 0, "an entry is refused");
	txn_done(txn);
}

/* meta: of a whole object; without an id, a new object. */
static void put_bench_object(enum object_kind kind, struct meta *meta)
{
	char id[ID_LEN + 1];
	struct txn txn;

	id_new(&rng, id);
	if (!meta->id)
		meta->id = id;
	txn_init(&txn, NOW_NS);
	txn_put(&txn, kind, meta);
	apply_bench_txn(&txn);
	meta->id = NULL;
}

static void measure_passes(const char *what, const char *goal)
{
	double begin = cpu_ms(), deciding = 0, longest = 0;
	struct arena a;

	arena_init(&a);
	for (int more = 1; more; arena_reset(&a)) {
		struct txn txn;
		struct pass pass = { &state, &rng, &a, NOW_NS, .txn = &txn, .fx = &fx };
		double from = cpu_ms(), took;

		txn_init(&txn, NOW_NS);
		orchestrator_run(&control, &pass);
		took = cpu_ms() - from;
		deciding += took;
		longest = took > longest ? took : longest;
		more = txn.count || pass.next_ns == NOW_NS;
		apply_bench_txn(&txn);
	}
	arena_done(&a);
	printf("%-34s %10.1f  deciding %.1f, longest pass %.1f; goal %s\n", what, cpu_ms() - begin,
	       deciding, longest, goal);
}

static void require_even(uint64_t nodes, uint64_t tasks)
{
	uint64_t sum = 0;

	for (struct map_entry *e = map_first(&state.node_tasks); e; e = map_next(e)) {
		const struct node_load *load = &((struct task_group *)e->value)->load;

		require_placement(load->active <= tasks / nodes + 1, "a node has too many tasks");
		sum += load->active;
	}
	require_placement(sum == tasks, "tasks have no node");
}

int main(int argc, char **argv)
{
	uint64_t nodes = 5000, replicas = REPLICAS;
	struct replicated_mode mode = { &replicas };
	struct container_spec container = { .image = "registry.example/shop/web:1.0" };
	struct service service = { .spec = { .task_template.container_spec = &container } };
	struct cluster cluster = { .spec.orchestration.task_history_retention_limit = 5 };
	struct node node = { .status.state = NODE_READY };
	char name[32];

	require_placement(argc < 2 || (slice_to_u64(slice_of(argv[1]), NODES_MAX, &nodes) == 0 &&
				       nodes > 0), "how many nodes?");
	state_init(&state);
	orchestrator_init(&control);
	effects_init(&fx);
	rng_init(&rng, 1);
	put_bench_object(OBJECT_CLUSTER, &cluster.meta);
	node.description.hostname = service.spec.name = name;
	service.spec.mode.replicated = &mode;
	for (unsigned i = 0; i < nodes + SERVICES; i++) {
		snprintf(name, sizeof(name), "name%u", i);
		if (i < nodes)
			put_bench_object(OBJECT_NODE, &node.meta);
		else
			put_bench_object(OBJECT_SERVICE, &service.meta);
	}
	measure_passes("100,000 tasks placed (CPU ms)", "1000");
	service = *(const struct service *)state_entry(state_first(&state, OBJECT_SERVICE));
	replicas += 10;
	service.spec.mode.replicated = &mode;
	service.spec_version = 0;
	put_bench_object(OBJECT_SERVICE, &service.meta);
	measure_passes("one service gets 10 more (CPU ms)", "5");
	require_even(nodes, SERVICES * REPLICAS + 10);
	return 0;
}
