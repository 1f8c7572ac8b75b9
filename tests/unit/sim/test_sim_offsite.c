/* Backups off site under random faults, with the invariants of tests/sim/bucket.h; their retention;
 * and the state from which a recovery starts. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/backups/private.h"
#include "applets/manager/backups/recovery.h"
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/backups/restore_steps.h"
#include "applets/manager/backups/retention.h"
#include "applets/manager/private.h"
#include "tests/sim/contents.h"
#include "tests/sim/scenario.h"
#include "unit.h"

#define DAY_NS (86400 * SECOND_NS)

static struct scenario *new_saved_swarm(void)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 3 managers and 1 worker");
	scenario_do(s, "host1$ swarmbox node update --label-add disk=fast host4");
	scenario_do(
		s,
		"host1$ swarmbox service create -q --name db --constraint node.labels.disk==fast "
		"--mount source=data,target=/a --mount source=log,target=/b app0");
	scenario_do(s, "host1$ swarmbox service create -q --name wiki --constraint "
		       "node.hostname==host1 --mount source=pages,target=/a app0");
	scenario_do(s, "host1$ swarmbox offsite enable -q --keep last=2 /mnt/backups");
	scenario_do(s, "after 10 s");
	return s;
}

TEST(backups_and_restores_survive_random_faults)
{
	static const char *const requests[] = {
		"run -d",	    "run -d", "run -d --read-all", "restore -d data",
		"restore -d pages", "cancel", "verify -d"
	};
	static const char *const faults[][2] = { { "is killed", "starts" },
						 { "loses power", "starts" },
						 { "is cut off", "is connected again" } };
	static const char *const buckets[] = { "working", "working", "working", "full", "damaged" };

	for (uint64_t seed = 1; seed <= 3; seed++) {
		struct scenario *s = new_saved_swarm();
		struct arena *a = &s->arena;
		struct rng rng;

		rng_init(&rng, seed);
		for (int i = 0; i < 25; i++) {
			const char *const *fault = faults[rng_below(&rng, 3)];
			const int host = 1 + (int)rng_below(&rng, 4);

			scenario_do(s, arena_printf(a, "the bucket is %s",
						    buckets[rng_below(&rng, 5)]));
			scenario_do(s, arena_printf(a, "host1$ swarmbox offsite %s",
						    requests[rng_below(&rng, 7)]));
			scenario_do(s,
				    arena_printf(a, "after %d ms", 1 + (int)rng_below(&rng, 3000)));
			scenario_do(s, arena_printf(a, "host%d %s", host, fault[0]));
			scenario_do(s, rng_chance(&rng, 1, 4) ? "after 25 s" : "after 2 s");
			scenario_do(s, arena_printf(a, "host%d %s", host, fault[1]));
			scenario_do(s, "after 10 s");
			CHECK_STR(s->error.text, "");
		}
		scenario_do(s, "the bucket is working");
		scenario_do(s, "after 60 s");
		CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "is complete"));
		CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite restore data"), "is back"));
		CHECK(!s->sim->failed);
		scenario_free(s);
	}
}

TEST(a_year_of_daily_runs_keeps_the_ends_of_days_weeks_and_months)
{
	struct offsite_plan plan = { .settings.keep = "daily=2,weekly=3,monthly=3" };
	struct repository r = { .plan = &plan };
	const char *kept = "";
	char time[TIME_TEXT_MAX];
	struct arena a;

	arena_init(&a);
	for (int64_t day = 0; day < 365; day++) {
		struct offsite_snapshot *snapshot =
			repository_append(&a, &r.snapshots, sizeof(*snapshot));

		snapshot->run_at = (date_to_days((struct date){ 2026, 1, 1 }) + day) * DAY_NS;
		time_format(snapshot->run_at, time);
		snapshot->id = arena_printf(&a, "%.5s", time + strlen("2026-"));
		retention_apply(&a, &r, &r, (struct list){ 0 });
	}
	for (uint32_t i = 0; i < r.snapshots.count; i++)
		kept = arena_printf(&a, "%s %s", kept,
				    LIST_AT(&r.snapshots, struct offsite_snapshot, i)->id);
	CHECK_STR(kept, " 10-31 11-30 12-20 12-27 12-30 12-31");
	CHECK_INT(r.expired.count, 365 - 6);
	arena_done(&a);
}

/* Makes a run every `minutes` on one day and the next two. Returns the index of the run after which
 * the first one has expired, or 0. */
static int64_t find_first_expiry(const char *keep, int64_t minutes)
{
	struct offsite_plan plan = { .settings.keep = keep };
	struct repository r = { .plan = &plan };
	int64_t found = 0;
	struct arena a;

	arena_init(&a);
	for (int64_t i = 0; i * minutes < 3 * 24 * 60 && !found; i++) {
		struct offsite_snapshot *snapshot =
			repository_append(&a, &r.snapshots, sizeof(*snapshot));

		snapshot->run_at = plan.run_at = 100 * DAY_NS + i * minutes * 60 * SECOND_NS;
		snapshot->id = i ? "later" : "first";
		retention_apply(&a, &r, &r, (struct list){ 0 });
		found = strings_have(&r.expired, "first") ? i : 0;
	}
	arena_done(&a);
	return found;
}

TEST(under_the_default_rules_no_backup_expires_in_its_first_48_hours)
{
	CHECK_INT(find_first_expiry(OFFSITE_KEEP, 60), 48);
	CHECK_INT(find_first_expiry("last=3,daily=7,weekly=4,monthly=6", 60), 48);
	CHECK_INT(find_first_expiry("within=1d,last=1", 60), 24);
	CHECK_INT(find_first_expiry("last=3,daily=7", 60), 3);
	CHECK_INT(find_first_expiry(OFFSITE_KEEP, 1), RETENTION_RECENT_MAX);
}

TEST(an_age_is_given_once_in_hours_or_days)
{
	static const char *const wrong[] = { "within=",	  "within=48",	   "within=h",
					     "within=5m", "within=10000d", "within=1h,within=2h" };
	struct retention_rules rules;
	char text[64];

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		snprintf(text, sizeof(text), "last=1,%s", wrong[i]);
		CHECK_INT(retention_parse(text, &rules, NULL), ERR_INVALID);
	}
}

TEST(the_run_that_a_recovery_has_come_from_stays_for_a_week)
{
	struct offsite_plan plan = { .settings.keep = "last=1", .since = DAY_NS + 1 };
	struct repository r = { .plan = &plan };
	struct arena a;

	arena_init(&a);
	for (int64_t day = 0; day < 10; day++) {
		struct offsite_snapshot *snapshot =
			repository_append(&a, &r.snapshots, sizeof(*snapshot));

		snapshot->run_at = plan.run_at = (1 + day) * DAY_NS;
		snapshot->id = day ? "own" : "inherited";
		retention_apply(&a, &r, &r, (struct list){ 0 });
		CHECK_INT(strings_have(&r.expired, "inherited"), day > 7);
		CHECK(r.snapshots.count <= 2);
	}
	arena_done(&a);
}

TEST(a_retention_that_keeps_nothing_or_too_much_is_refused)
{
	static const char *const wrong[] = { "",	 "7",	     "daily",	  "daily=",
					     "daily=0",	 "daily=-1", "daily=401", "daily=1,daily=2",
					     ",daily=1", "days=1" };
	struct retention_rules rules;

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		CHECK_INT(retention_parse(wrong[i], &rules, NULL), ERR_INVALID);
	CHECK_INT(retention_parse("hourly=399, yearly=1", &rules, NULL), 0);
}

TEST(no_status_has_the_key_or_the_credentials_and_their_secret_stays)
{
	struct scenario *s = new_saved_swarm();
	static const char *const paths[] = { "/swarm/offsite", "/swarm/offsite/repositories",
					     "/swarm/volumes" };
	int status = 0;

	scenario_ask(s, scenario_host(s, "host1"), "POST", "/swarm/offsite",
		     "{\"Data\":\"QT1iY2Rl\"}", &status);
	CHECK_INT(status, 202);
	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		const char *text =
			scenario_ask(s, scenario_host(s, "host2"), "GET", paths[i], "", &status);

		CHECK(status == 200 && strstr(text, "service-db") && !strstr(text, "SWMKEY"));
		CHECK(!strstr(text, "QT1iY2Rl"));
	}
	scenario_do(s, "after 5 s");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox secret rm " OFFSITE_SECRET), "in use"));
	scenario_free(s);
}

TEST(a_recovery_begins_without_hosts_and_holds_each_task)
{
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	const struct recovery_request request = { { .destination = "/mnt/moved" },
						  scenario_host(s, "host1")->node_id,
						  "00",
						  .wall_ns = state->time_ns };
	const struct pass pass = { .state = state, .arena = &s->arena };
	const uint64_t index = state->applied;
	struct errmsg msg = { "" };

	CHECK_INT(recovery_begin(state, &request, &msg), 0);
	CHECK_INT(state->applied, index);
	CHECK_INT(state->objects[OBJECT_NODE].count, 1);
	CHECK_INT(repository_plan(state)->recovery->nodes, 4);
	CHECK_STR(repository_plan(state)->settings.destination, "/mnt/moved");
	CHECK_INT(repository_find(state, "service-db")->requests.count, 2);
	CHECK(!state_node(state, volume_home(state_volume(state, "pages"))->node_id));
	CHECK_INT(state->objects[OBJECT_TASK].count, 2);
	for (struct map_entry *e = state_first(state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		CHECK(!state_node(state, t->node_id) && restore_holds_find(&pass, t).why);
	}
	scenario_free(s);
}

TEST(a_run_that_is_cancelled_before_it_begins_has_failed)
{
	static const char *const paths[] = { "/swarm/offsite", "/swarm/offsite/run",
					     "/swarm/offsite/cancel" };
	struct scenario *s = new_saved_swarm();
	const struct state *state = &s->sim->checks.shadow;
	const int64_t run_at = repository_plan(state)->run_at;
	int status = 0;

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
		scenario_ask(s, scenario_host(s, "host1"), "POST", paths[i], "{}", &status);
	CHECK_INT(repository_plan(state)->run_at, run_at);
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite status"), "the run was cancelled"));
	scenario_free(s);
}

static void ignore_offsite_change(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

/* Stores the node, and runs only this control loop, until it has nothing to do. */
static void settle_offsite_loop(struct scenario *s, const struct node *n)
{
	struct state *state = &s->sim->checks.shadow;
	struct slice entry = { 0 };
	struct txn txn;
	struct rng rng;

	rng_init(&rng, 1);
	for (int i = 0; i < 20; i++) {
		txn_init(&txn, state->time_ns);
		if (i == 0)
			txn_put(&txn, OBJECT_NODE, n);
		else
			backup_loop_run(
				&(struct backup_loop){ n->counted_era, .node_id = n->meta.id },
				&(struct pass){ state, &rng, &s->arena, state->time_ns,
						.txn = &txn });
		if (txn.count && txn_finish(&txn, &entry) == 0)
			CHECK_INT(state_apply(state, state->applied + 1, entry,
					      ignore_offsite_change, NULL, NULL),
				  0);
		txn_done(&txn);
	}
}

TEST(a_dumped_database_returns_on_a_node_that_fits_only_later)
{
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	const char *id = scenario_host(s, "host1")->node_id;

	scenario_do(s, "host1$ swarmbox service update -q --label-add swarmbox.backup.dump=a "
		       "--label-add swarmbox.backup.load=b db");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "is complete"));
	const struct recovery_request request = {
		{ .destination = "/b" }, id, "00", .nodes = 1, .wall_ns = state->time_ns
	};

	CHECK_INT(recovery_begin(state, &request, NULL), 0);
	settle_offsite_loop(s, model_copy(&s->arena, &node_table, state_node(state, id)));
	CHECK(repository_plan(state)->recovery->is_placed);
	CHECK(strstr(repository_find(state, "service-db")->restore_err, "constraints of db:"));
	struct node *n = model_copy(&s->arena, &node_table, state_node(state, id));

	n->spec.labels = labels_with(&s->arena, &n->spec.labels, "disk", "fast");
	state->time_ns += 60 * SECOND_NS;
	/* free the node, which runs only one job at a time */
	repository_find(state, "service-wiki")->job->node_id = "another";
	settle_offsite_loop(s, n);
	const struct offsite_job *job = repository_find(state, "service-db")->job;

	CHECK(job && job->order.verb == RESTIC_FETCH);
	CHECK_STR(job->node_id, id);
	scenario_free(s);
}

TEST(a_recovery_names_a_newer_dump_that_it_cannot_load)
{
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	struct buf notes;

	buf_init(&notes, 4096);
	scenario_do(s, "host1$ swarmbox service update -q --label-add swarmbox.backup.dump=a wiki");
	scenario_do(s, "volume pages is too busy to capture");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "saved only as a dump"));
	const struct recovery_request request = { { .destination = "/b" },
						  scenario_host(s, "host1")->node_id,
						  "00",
						  .wall_ns = state->time_ns,
						  .notes = &notes };

	CHECK_INT(recovery_begin(state, &request, NULL), 0);
	CHECK(slice_has_prefix(buf_slice(&notes), "warning: pages is restored as of "));
	CHECK(strstr(arena_str(&s->arena, buf_slice(&notes)), "offsite get dump:wiki"));
	buf_done(&notes);
	scenario_free(s);
}

TEST(a_recovery_from_the_run_of_one_project_brings_back_the_others_too)
{
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	const int64_t swarm_run_at = repository_plan(state)->run_at;
	struct buf notes;

	buf_init(&notes, 4096);
	scenario_do(s, "host1$ swarmbox service create -q --name shop_db -l "
		       "com.docker.stack.namespace=shop --mount source=rows,target=/a app0");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run --stack shop"), "is complete"));
	const struct recovery_request request = { { .destination = "/b" },
						  scenario_host(s, "host1")->node_id,
						  "00",
						  .wall_ns = state->time_ns,
						  .notes = &notes };

	CHECK_INT(recovery_begin(state, &request, NULL), 0);
	const struct repository *wiki = repository_find(state, "service-wiki");
	const struct offsite_snapshot *pages =
		repository_newest(wiki, RESTIC_VOLUME, "pages", INT64_MAX);

	CHECK_INT(pages->run_at, swarm_run_at);
	CHECK_STR(repository_find_request(wiki, RESTIC_VOLUME, "pages")->snapshot, pages->id);
	CHECK(repository_find_request(repository_find(state, "stack-shop"), RESTIC_VOLUME, "rows"));
	CHECK(strstr(buf_str(&notes), "this run has saved only the data of shop"));
	buf_done(&notes);
	scenario_free(s);
}

/* The second run saves only one of the project's two hosts. */
TEST(a_recovery_takes_all_parts_of_a_project_from_one_run)
{
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	struct buf notes;

	buf_init(&notes, 4096);
	for (int host = 1; host <= 4; host += 3)
		scenario_do(s,
			    arena_printf(&s->arena,
					 "host1$ swarmbox service create -q --name shop_%d -l "
					 "com.docker.stack.namespace=shop --constraint "
					 "node.hostname==host%d --mount source=v%d,target=/a app0",
					 host, host, host));
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "is complete"));
	const int64_t whole_at = repository_plan(state)->run_at;

	scenario_do(s, "volume v4 is too busy to capture");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "timed out"));
	const struct recovery_request request = { { .destination = "/b" },
						  scenario_host(s, "host1")->node_id,
						  "00",
						  .wall_ns = state->time_ns,
						  .notes = &notes };

	CHECK_INT(recovery_begin(state, &request, NULL), 0);
	const struct repository *r = repository_find(state, "stack-shop");

	CHECK(repository_newest(r, RESTIC_VOLUME, "v1", INT64_MAX)->run_at > whole_at);
	CHECK_STR(repository_find_request(r, RESTIC_VOLUME, "v1")->snapshot,
		  repository_newest(r, RESTIC_VOLUME, "v1", whole_at)->id);
	CHECK(strstr(buf_str(&notes), "because its later runs lack volume v4"));
	buf_done(&notes);
	scenario_free(s);
}

/* `from` decides whether the node finds the data when it fetches a volume, or when it fetches the
 * dump. */
static void check_kept_database(enum offsite_from from)
{
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	const char *id = scenario_host(s, "host1")->node_id;
	const struct restic_report found = { .occupied = { (const char *[]){ "pages" }, 1 } };

	scenario_do(s, "host1$ swarmbox service update -q --label-add swarmbox.backup.dump=a "
		       "--label-add swarmbox.backup.load=b wiki");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "is complete"));
	const struct recovery_request request = {
		{ .destination = "/b" },   id,		"00", .nodes = 1,
		.wall_ns = state->time_ns, .from = from
	};

	CHECK_INT(recovery_begin(state, &request, NULL), 0);
	settle_offsite_loop(s, model_copy(&s->arena, &node_table, state_node(state, id)));
	struct repository *r = repository_edit(&s->arena, state, "service-wiki");
	struct pass pass = { .state = state, .arena = &s->arena };
	struct backup_pass backups = { nullptr, &pass, state, &s->arena,
				       .plan = repository_plan(state) };

	CHECK(r->job && repository_find_request(r, RESTIC_DUMP, "wiki"));
	restore_steps_take_result(&backups, r, &found);
	const struct restore_request *w = repository_find_request(r, RESTIC_VOLUME, "pages");

	CHECK(!repository_find_request(r, RESTIC_DUMP, "wiki"));
	CHECK(w && w->stage == OFFSITE_STAGED && !w->is_emptied);
	CHECK_INT(r->restore_warnings.count, 1);
	CHECK(strstr(r->restore_warnings.items[0],
		     from == OFFSITE_FROM_DUMP ? "Z dump:wiki" : "Z pages"));
	scenario_free(s);
}

TEST(a_recovery_loads_no_dump_into_a_database_that_has_kept_its_data)
{
	check_kept_database(OFFSITE_FROM_BEST);
	check_kept_database(OFFSITE_FROM_DUMP);
}

TEST(a_recovery_fetches_the_earlier_image_but_can_do_without_it)
{
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	const char *id = scenario_host(s, "host1")->node_id;

	scenario_do(s, "host1 builds app6");
	scenario_do(s, "host1$ swarmbox service create -q --name built app6");
	for (int release = 0; release < 2; release++) {
		scenario_do(s, "host1 builds app6");
		scenario_do(s, "host1$ swarmbox image push -d app6");
		scenario_do(s, "after 60 s");
	}
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "saving earlier image app6"));
	const struct recovery_request request = {
		{ .destination = "/b" }, id, "00", .nodes = 1, .wall_ns = state->time_ns
	};

	CHECK_INT(recovery_begin(state, &request, NULL), 0);
	struct repository *r = repository_edit(&s->arena, state, "service-built");
	struct txn txn;

	txn_init(&txn, state->time_ns);
	struct backup_pass backups = { .pass = &(struct pass){ state, .arena = &s->arena,
							       .txn = &txn },
				       .state = state,
				       .arena = &s->arena,
				       .plan = repository_plan(state),
				       .covered = coverage_all(&s->arena, state) };
	const struct list requests = r->requests;

	CHECK_INT(requests.count, 2);
	for (uint32_t i = 0; i < requests.count; i++) {
		struct restore_request *w = LIST_AT(&requests, struct restore_request, i);

		r->requests = (struct list){ w, 1 };
		r->restore = (struct offsite_restore){ .phase = RESTORE_SWITCHING };
		r->job = &(struct offsite_job){ .order.parts = { &w->part, 1 } };
		restore_steps_take_result(&backups, r, &(struct restic_report){ .err = "damaged" });
		r->job = NULL;
		restore_steps_next(&backups, r);
		CHECK_INT(r->requests.count, strstr(r->restore_err, "earlier image") ? 0 : 1);
	}
	txn_done(&txn);
	settle_offsite_loop(s, model_copy(&s->arena, &node_table, state_node(state, id)));
	CHECK(strstr(repository_find(state, "service-db")->restore_err, "constraints of db:"));
	scenario_free(s);
}

TEST(a_dump_holds_all_services_but_those_that_its_database_starts_after)
{
	static const char *order[] = { "db", "second", "first", "client" };
	static const char *after[] = { "second:completed", "first" };
	struct scenario *s = new_saved_swarm();
	struct state *state = &s->sim->checks.shadow;
	const struct pass pass = { .state = state, .arena = &s->arena };
	struct state_tasks it;

	for (int i = 1; i < 4; i++)
		scenario_do(s, arena_printf(&s->arena,
					    "host1$ swarmbox service create -q --name %s app0",
					    order[i]));
	for (int i = 0; i < 2; i++)
		((struct service *)state_find_name(state, OBJECT_SERVICE, order[i]))->start_after =
			(struct strings){ &after[i], 1 };
	repository_find(state, OFFSITE_STATE)->plan->recovery =
		&(struct offsite_recovery){ .is_placed = 1 };
	struct repository *r = (struct repository *)repository_find(state, "service-db");

	r->requests = (struct list){ &(struct restore_request){ { RESTIC_DUMP, .name = "db" },
								.stage = OFFSITE_STAGED },
				     1 };
	r->restore.phase = RESTORE_SWITCHING;
	for (int i = 0; i < 4; i++) {
		const struct service *each = state_find_name(state, OBJECT_SERVICE, order[i]);

		CHECK_INT(restore_holds_find(&pass, state_service_tasks(state, each->meta.id, &it))
					  .why != NULL,
			  i == 3);
	}
	scenario_free(s);
}

TEST(a_worker_gets_no_password_for_a_volume_that_it_only_reports)
{
	static const char *const ways_out[] = { "host1$ swarmbox service scale shop=1",
						"host1$ swarmbox volume move found host3" };

	for (size_t i = 0; i < sizeof(ways_out) / sizeof(*ways_out); i++) {
		struct scenario *s = scenario_new(0);

		scenario_do(s, "a swarm of 1 manager and 2 workers");
		scenario_do(s, "host1$ swarmbox service create -q --name shop --replicas 0 "
			       "--mount source=found,target=/a app0");
		scenario_do(s, "host2 has data in volume found");
		contents_find(scenario_host(s, "host2"), "found")->mark = 1000;
		scenario_do(s, "after 120 s");
		scenario_do(s, "host1$ swarmbox offsite enable -q /mnt/backups");
		CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "host2 reports it"));
		CHECK(!strstr(scenario_do(s, "the bucket shows its snapshots"), "service-shop"));
		scenario_do(s, ways_out[i]);
		CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite run"), "is complete"));
		CHECK(strstr(scenario_do(s, "the bucket shows its snapshots"), "service-shop"));
		scenario_free(s);
	}
}

TEST(a_recovery_cannot_be_cancelled_until_its_dump_is_given_up)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1$ swarmbox service create -q --name db --label swarmbox.backup.dump=a "
		       "--label swarmbox.backup.load=b app0");
	scenario_do(s, "host1$ swarmbox offsite enable -q /mnt/backups");
	scenario_do(s, "after 10 s");
	scenario_do(s, "the bucket is damaged");
	scenario_do(s, "host1$ swarmbox offsite restore -dy db");
	const struct state *state = &scenario_host(s, "host1")->manager->state;
	struct offsite_recovery recovery = { .is_placed = 1 };

	repository_find(state, OFFSITE_STATE)->plan->recovery = &recovery;
	repository_find(&s->sim->checks.shadow, OFFSITE_STATE)->plan->recovery = &recovery;
	((struct repository *)repository_find(state, "service-db"))->restore.is_requested = 0;
	((struct repository *)repository_find(&s->sim->checks.shadow, "service-db"))
		->restore.is_requested = 0;
	CHECK(strstr(scenario_do(s, "host1$ swarmbox offsite cancel"), "db would run without"));
	scenario_do(s, "host1$ swarmbox service update -q --label-rm swarmbox.backup.load db");
	CHECK(repository_plan(state)->recovery);
	scenario_do(s, "host1$ swarmbox offsite cancel");
	CHECK(!repository_plan(state)->recovery);
	scenario_free(s);
}
