/* A large batch takes several steps of the leader, and is still one change or none. */
#include "applets/manager/private.h"
#include "tests/sim/scenario.h"
#include "unit.h"

enum { PARTS = 60, HAPPENINGS_MAX = 10000 };

static struct scenario *begin_batch_swarm(const char *nodes)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, arena_printf(&s->arena, "a swarm of %s", nodes));
	scenario_do(s, "events are not shown");
	scenario_do(s, "host1$ swarmbox network create -d overlay --subnet 10.9.0.0/24 net");
	return s;
}

static const char *write_idle_spec(struct arena *a, int number, const char *image)
{
	return arena_printf(a,
			    "{\"Name\":\"s%d\",\"Mode\":{\"Replicated\":{\"Replicas\":0}},"
			    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"%s\"},"
			    "\"Networks\":[{\"Target\":\"net\"}]}%s}",
			    number, image, number == 0 ? ",\"Colour\":\"red\"" : "");
}

/* Returns a batch request that creates the services s0, s1 and so on. Its last part creates the
 * service with the number `last`. */
static const char *write_large_batch(struct arena *a, int last)
{
	struct buf body;

	buf_init(&body, SCENARIO_TEXT_MAX);
	for (int i = 0; i < PARTS; i++)
		buf_printf(&body,
			   "%s{\"About\":\"part %d\",\"Method\":\"POST\","
			   "\"Path\":\"/services/create\",\"Body\":%s}",
			   i ? "," : "{\"Requests\":[", i,
			   write_idle_spec(a, i < PARTS - 1 ? i : last, "app0"));
	buf_add_str(&body, "]}");
	const char *text = arena_str(a, buf_slice(&body));

	buf_done(&body);
	return text;
}

static bool has_open_batch(const struct host *host)
{
	return host->manager->lead && host->manager->lead->batch;
}

/* Returns the leader, after its first step for the batch. */
static struct host *begin_large_batch(struct scenario *s, const char *via)
{
	struct host *leader = scenario_host(s, "leader");

	scenario_send(s, scenario_host(s, via), "POST", "/swarm/batch",
		      write_large_batch(&s->arena, PARTS - 1));
	for (int i = 0; i < HAPPENINGS_MAX && !has_open_batch(leader); i++)
		sim_pass_one(s->sim);
	return leader;
}

/* Checks that the swarm has this many services, each with its own virtual IP. */
static void check_batch_result(struct scenario *s, size_t services)
{
	struct map addresses = {};

	scenario_do(s, "after 20 s");
	const struct host *leader = scenario_host(s, "leader");
	const struct state *state = &leader->manager->state;

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);
		const struct virtual_ip *ip = service->endpoint.virtual_ips.items;

		if (ip && strcmp(service->spec.task_template.container_spec->image, "app0") == 0)
			map_set(&addresses, slice_of(ip->addr), nullptr);
	}
	const size_t address_count = addresses.count;

	map_done(&addresses);
	CHECK_INT(state->objects[OBJECT_SERVICE].count, services);
	CHECK_INT(address_count, services);
	CHECK(!has_open_batch(leader));
	CHECK_STR(s->error.text, "");
	CHECK(!s->sim->failed);
}

TEST(a_large_batch_keeps_the_warnings_of_its_first_step)
{
	struct scenario *s = begin_batch_swarm("1 manager");
	int status = 0;
	const char *answer = scenario_ask(s, scenario_host(s, "leader"), "POST", "/swarm/batch",
					  write_large_batch(&s->arena, PARTS - 1), &status);

	CHECK_INT(status, 200);
	CHECK(strstr(answer, "part 0: Colour has no effect"));
	check_batch_result(s, PARTS);
	scenario_free(s);
}

TEST(a_large_batch_whose_last_part_fails_changes_nothing)
{
	struct scenario *s = begin_batch_swarm("1 manager");
	int status = 0;

	scenario_ask(s, scenario_host(s, "leader"), "POST", "/swarm/batch",
		     write_large_batch(&s->arena, 1), &status);
	CHECK_INT(status, 409);
	check_batch_result(s, 0);
	scenario_free(s);
}

TEST(during_a_large_batch_reads_and_keys_are_served_and_changes_wait)
{
	struct scenario *s = begin_batch_swarm("1 manager");
	struct host *leader = begin_large_batch(s, "leader");
	const uint64_t applied = leader->manager->state.applied;

	scenario_send(s, leader, "POST", "/services/create",
		      write_idle_spec(&s->arena, PARTS - 1, "app1"));
	scenario_send(s, leader, "PUT", "/v1/kv/a", "b");
	scenario_send(s, leader, "GET", "/services", "");
	for (int i = 0; i < HAPPENINGS_MAX && s->calls->number == s->backgrounds; i++)
		sim_pass_one(s->sim);
	CHECK(has_open_batch(leader));
	CHECK(leader->manager->raft.base_index + leader->manager->raft.count > applied);
	check_batch_result(s, PARTS);
	scenario_free(s);
}

TEST(a_large_batch_whose_client_has_left_holds_no_other_change_back)
{
	struct scenario *s = begin_batch_swarm("1 manager");

	CHECK(has_open_batch(begin_large_batch(s, "leader")));
	scenario_give_up(s, s->backgrounds);
	scenario_send(s, scenario_host(s, "leader"), "POST", "/services/create",
		      write_idle_spec(&s->arena, 1, "app0"));
	check_batch_result(s, 1);
	scenario_free(s);
}

TEST(a_pass_runs_between_two_large_batches_that_are_refused)
{
	struct scenario *s = begin_batch_swarm("1 manager");
	struct host *leader = scenario_host(s, "leader");
	struct leadership *lead = leader->manager->lead;

	lead->users_first = 1;
	for (int i = 0; i < 2; i++)
		scenario_send(s, leader, "POST", "/swarm/batch", write_large_batch(&s->arena, 1));
	for (int i = 0; i < HAPPENINGS_MAX && !has_open_batch(leader); i++)
		sim_pass_one(s->sim);
	lead->pass_due = 1;
	for (int i = 0; i < HAPPENINGS_MAX && lead->pass_due; i++)
		sim_pass_one(s->sim);
	CHECK_INT(leader->manager->requests.stages[REQUEST_HELD].count, 1);
	check_batch_result(s, 0);
	scenario_free(s);
}

TEST(the_next_leader_begins_a_large_batch_again)
{
	struct scenario *s = begin_batch_swarm("3 managers");

	CHECK(has_open_batch(begin_large_batch(s, "follower")));
	scenario_do(s, "leader loses power");
	check_batch_result(s, PARTS);
	scenario_free(s);
}
