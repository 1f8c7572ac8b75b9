/* The leader splits the work for many services over several steps, and parses their routes only
 * once. */
#include "applets/lib/model/settings.h"
#include "applets/manager/history/history.h"
#include "applets/manager/health/private.h"
#include "applets/manager/router/router.h"
#include "applets/manager/state/claims.h"
#include "control_fixture.h"
#include "unit.h"

enum { SERVICES = 600, PASSES_MAX = 100, TASK_BYTES_MAX = 4096 };

static void note_piece_change(void *context, const struct change *change)
{
	struct world *w = context;

	orchestrator_note(&w->control, change);
	assignments_note(&w->dispatch, change);
}

/* Applies the transaction. Unlike world_put, it does not run the control loops afterwards. */
static void apply_piece(struct world *w, struct txn *txn)
{
	struct slice entry;

	CHECK_INT(txn_finish(txn, &entry), 0);
	CHECK_INT(state_apply(&w->state, ++w->index, entry, note_piece_change, w, nullptr), 0);
	txn_done(txn);
}

/* Returns a swarm with one node, and services "s0", ... that the control loops have not seen yet.
 * Each is a stack of that name. */
static struct world *begin_crowded_world(uint64_t replicas, bool has_routes)
{
	struct world *w = world_new(1);
	struct container_spec container = { .image = "a" };
	struct replicated_mode mode = { &replicas };
	struct arena *a = &w->arena;
	struct txn txn;

	w->quiet = 1;
	world_node(w, "n1");
	txn_init(&txn, w->now_ns);
	for (int i = 0; i < SERVICES; i++) {
		const char *name = arena_printf(a, "s%d", i);
		struct service s = { .meta.id = name,
				     .spec = { .name = name,
					       .task_template.container_spec = &container,
					       .mode.replicated = &mode } };
		struct labels *labels = &s.spec.labels;

		*labels = labels_with(a, labels, VOLUME_STACK_LABEL, name);
		if (has_routes) {
			*labels = labels_with(a, labels, "swarmbox.http.host", name);
			*labels = labels_with(a, labels, "swarmbox.http.port", "80");
		}
		txn_put(&txn, OBJECT_SERVICE, &s);
	}
	apply_piece(w, &txn);
	return w;
}

static struct pass begin_piece(struct world *w, struct txn *txn)
{
	txn_init(txn, w->now_ns);
	return (struct pass){ &w->state, &w->rng, &w->arena, w->now_ns, .txn = txn, .fx = &w->fx };
}

TEST(a_pass_leaves_further_services_to_the_next_one)
{
	struct world *w = begin_crowded_world(2, false);
	bool is_due = true;

	for (int i = 0; i < PASSES_MAX && is_due; i++) {
		struct txn txn;
		struct pass pass = begin_piece(w, &txn);

		effects_reset(&w->fx);
		orchestrator_run(&w->control, &pass);
		CHECK(txn_bytes(&txn) < TXN_PASS_BYTES + 2 * TASK_BYTES_MAX);
		is_due = txn.count || pass.next_ns == w->now_ns;
		apply_piece(w, &txn);
	}
	CHECK_INT(state_tasks_of(&w->state, OBJECT_NODE, "n1")->load.active, 2 * SERVICES);
	world_free(w);
}

TEST(tasks_that_fit_nowhere_are_tried_in_pieces_and_then_left_alone)
{
	struct world *w = begin_crowded_world(1, false);
	struct txn txn;

	for (int round = 0; round < 2; round++) {
		struct node node = *state_node(&w->state, "n1");
		bool is_due = true;

		node.spec.availability = round ? AVAILABILITY_ACTIVE : AVAILABILITY_PAUSE;
		txn_init(&txn, w->now_ns);
		txn_put(&txn, OBJECT_NODE, &node);
		apply_piece(w, &txn);
		for (int i = 0; i < 3 * SERVICES && is_due; i++) {
			struct pass pass = begin_piece(w, &txn);

			effects_reset(&w->fx);
			orchestrator_run(&w->control, &pass);
			CHECK(txn.count <= SERVICES / 5);
			is_due = txn.count || pass.next_ns == w->now_ns;
			apply_piece(w, &txn);
		}
		CHECK(!is_due);
	}
	CHECK_INT(state_tasks_of(&w->state, OBJECT_NODE, "n1")->load.active, SERVICES);
	world_free(w);
}

TEST(needed_images_are_counted_rightly_while_services_change)
{
	struct world *w = begin_crowded_world(0, false);
	struct image_needs *needs = &w->dispatch.transfers.needs, fresh = {};
	struct txn txn;

	CHECK(!image_needs_read(needs, &w->state));
	txn_init(&txn, w->now_ns);
	for (struct map_entry *e = state_first(&w->state, OBJECT_SERVICE); map_next(e);
	     e = map_next(e))
		txn_remove(&txn, OBJECT_SERVICE, e->key.data,
			   ((const struct service *)state_entry(e))->meta.version);
	apply_piece(w, &txn);
	CHECK_INT(needs->others.count, 0);
	CHECK(image_needs_read(needs, &w->state) && image_needs_read(&fresh, &w->state));
	CHECK(fresh.others.count > 0 && needs->others.count == fresh.others.count);
	image_needs_done(&fresh);
	world_free(w);
}

TEST(a_pass_judges_only_some_revisions_and_asks_for_the_next_one)
{
	struct world *w = begin_crowded_world(0, false);
	struct rollout_watch watch = {};
	uint32_t judged = 0;
	bool is_due = true;
	struct txn txn;

	txn_init(&txn, w->now_ns);
	for (int i = 0; i < SERVICES; i++) {
		const char *stack = arena_printf(&w->arena, "s%d", i);
		const struct revision r = { .meta.id = revisions_id(&w->arena, stack, 1),
					    .stack = stack,
					    .number = 1,
					    .captures = 1 };

		txn_put(&txn, OBJECT_REVISION, &r);
	}
	apply_piece(w, &txn);
	for (int i = 0; i < PASSES_MAX && is_due; i++) {
		struct pass pass = begin_piece(w, &txn);

		CHECK(!rollout_status_run(&watch, &pass));
		CHECK(txn.count < SERVICES / 2);
		judged += txn.count;
		is_due = pass.next_ns == w->now_ns;
		apply_piece(w, &txn);
	}
	CHECK_INT(judged, SERVICES);
	CHECK(!is_due);
	world_free(w);
}

TEST(a_node_hears_nothing_until_all_pieces_of_the_netmap_are_ready)
{
	struct world *w = begin_crowded_world(0, true);
	const struct netmap_feed *feed = &w->dispatch.netmap;

	assignments_up(&w->dispatch, address_here(1), "n1");
	effects_reset(&w->fx);
	for (int i = 0; i < PASSES_MAX && (netmap_is_due(feed) || w->dispatch.transfers.is_due);
	     i++) {
		const size_t parsed = feed->routes.cache.services.count;
		const uint32_t published = feed->published;

		CHECK_INT(w->fx.count, 0);
		assignments_run(&w->dispatch, &w->state, &w->fx);
		CHECK(feed->routes.cache.services.count - parsed <= SERVICES / 3);
		CHECK(feed->published - published <= SERVICES / 3);
	}
	CHECK_INT(feed->published, SERVICES);
	CHECK(w->fx.count > 0);
	assignments_down(&w->dispatch, map_get(&w->dispatch.nodes, SLICE("n1")));
	world_free(w);
}

/* The main services' ids come first, so no sidecar would be reached if each piece of the work began
 * with the main services again. */
TEST(the_netmap_of_many_guests_comes_to_its_end)
{
	struct world *w = begin_crowded_world(0, false);
	struct netmap_feed *feed = &w->dispatch.netmap;
	struct txn txn;

	txn_init(&txn, w->now_ns);
	for (int i = 0; i < SERVICES; i++) {
		const char *owner = arena_printf(&w->arena, "s%d", i);
		struct service s = *world_service(w, owner);
		struct container_spec container = *s.spec.task_template.container_spec;

		container.labels =
			labels_with(&w->arena, &container.labels, SHARE_NETWORK_LABEL, owner);
		s.meta = (struct meta){ .id = arena_printf(&w->arena, "z%d", i) };
		s.spec.name = s.meta.id;
		s.spec.task_template.container_spec = &container;
		txn_put(&txn, OBJECT_SERVICE, &s);
	}
	apply_piece(w, &txn);
	for (int i = 0; i < PASSES_MAX && netmap_is_due(feed); i++)
		netmap_run(feed, &w->state);
	CHECK(!netmap_is_due(feed));
	world_free(w);
}

TEST(health_judges_only_some_services_in_a_step)
{
	struct world *w = begin_crowded_world(0, false);
	static const struct manager_config config = { .node_id = "n1" };
	struct api_context context = { .state = &w->state, .arena = &w->arena, .ready = 1 };
	struct view_health health;
	struct api api;
	struct call call = { .api = &api, .turn = &context };
	int steps = 0;

	api_init(&api, &config);
	view_health_init(&health);
	for (view_health_begin(&health, &call); health.is_running && steps < PASSES_MAX; steps++)
		view_health_continue(&health, &call);
	CHECK(steps >= SERVICES / 200);
	CHECK(strstr(buf_str(&health.text), "1 node, 600 services"));
	view_health_done(&health);
	api_done(&api);
	world_free(w);
}

/* Returns the list of hosts in the service's route, if the leader has that parsed. */
static const char **find_parsed_hosts(struct world *w, const char *id)
{
	struct netmap_feed *feed = &w->dispatch.netmap;
	struct lb_route *route = nullptr;

	for (int i = 0; i < PASSES_MAX && netmap_is_due(feed); i++)
		netmap_run(feed, &w->state);
	const struct claimant *by =
		claims_find(route_records_claims(&feed->routes, &w->arena, &w->state), id);

	static const char *none[] = { "not parsed before" };

	if (!by->served.count || claims_parse_route(by, by->served.items[0], &route) < 0)
		return none;
	const char **hosts = route->arena.used ? none : route->set.host.items;

	route_free(route);
	return hosts;
}

TEST(a_change_parses_only_the_routes_of_its_service)
{
	struct world *w = begin_crowded_world(0, true);
	struct service s = *world_service(w, "s1");
	const char **hosts = find_parsed_hosts(w, "s0");
	struct txn txn;

	CHECK_STR(hosts[0], "s0");
	CHECK_STR(find_parsed_hosts(w, "s1")[0], "s1");
	s.spec.labels = labels_with(&w->arena, &s.spec.labels, "swarmbox.http.host", "other");
	txn_init(&txn, w->now_ns);
	txn_put(&txn, OBJECT_SERVICE, &s);
	apply_piece(w, &txn);
	CHECK_INT(w->dispatch.netmap.routes.cache.services.count, SERVICES - 1);
	CHECK_STR(find_parsed_hosts(w, "s1")[0], "other");
	CHECK(find_parsed_hosts(w, "s0") == hosts);
	world_free(w);
}
