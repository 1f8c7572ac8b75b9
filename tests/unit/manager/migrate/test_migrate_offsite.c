/* What 0.4 has stored of its backups off site, and states that come from old backups. */
#include "applets/manager/migrate/loaded_state.h"
#include "applets/manager/backups/restore_plan.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/recovery.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/retention.h"
#include "applets/manager/backups/runs.h"
#include "migrated.h"
#include "applets/lib/model/backup_origin.h"
#include "unit.h"

#define OF_0_4	"04788534/manager.state"
#define NOTES	"stack-notes"
#define FOLDER	"/root/notes/data"
#define UNNAMED "notes_app.anonymous.91eff5f72754"
#define HOUR_NS (3600 * SECOND_NS)

static struct state saved;
static struct arena scratch;

static void forget_saved(void)
{
	state_done(&saved);
	arena_done(&scratch);
}

/* Returns when the state's last run began. */
static int64_t load_saved(const char *golden)
{
	migrated_load(&saved, golden);
	arena_init(&scratch);
	unit_after_test(forget_saved);
	return repository_plan(&saved)->run_at;
}

static struct repository *edit_saved(const char *name)
{
	return repository_edit(&scratch, &saved, name);
}

static void add_snapshot(struct repository *r, int kind, const char *name, int64_t run_at)
{
	struct offsite_snapshot *snapshot =
		repository_append(&scratch, &r->snapshots, sizeof(*snapshot));

	*snapshot = (struct offsite_snapshot){ arena_printf(&scratch, "%s@%jd", name, run_at), kind,
					       .run_at = run_at };
	snapshot->names = strings_with(&scratch, &snapshot->names, name);
}

/* Adds a run as 0.4 has stored it, which has saved only that volume of NOTES. */
static void add_run(int64_t run_at, const char *volume, bool has_failed)
{
	struct repository *state = edit_saved(OFFSITE_STATE), *notes = edit_saved(NOTES);

	add_snapshot(notes, RESTIC_VOLUME, volume, run_at);
	add_snapshot(state, RESTIC_STATE, OFFSITE_SWARM, run_at);
	LIST_AT(&state->snapshots, struct offsite_snapshot, state->snapshots.count - 1)
		->is_partial = has_failed;
	state->plan->run_at = state->plan->ended_at = state->checked_at = run_at;
	migrated_put(&saved, OBJECT_REPOSITORY, state);
	migrated_put(&saved, OBJECT_REPOSITORY, notes);
}

/* Returns the time of the volume's snapshot that a restore of NOTES as of at_ns would use. */
static int64_t restored_time(int64_t at_ns, const char *volume)
{
	const struct restore_query q = { "", "notes", "", .at_ns = at_ns };
	const struct repository *r = repository_find(&saved, NOTES);
	struct errmsg msg = { "" };
	struct restore_plan choice;

	if (restore_plan_build(&scratch, &saved, &q, &choice, &msg) < 0)
		return -1;
	const struct restore_request *request =
		repository_find_request(choice.repository, RESTIC_VOLUME, volume);

	for (uint32_t i = 0; request && i < r->snapshots.count; i++) {
		const struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		if (slice_is(slice_of(snapshot->id), request->snapshot))
			return snapshot->run_at;
	}
	return 0;
}

static bool is_accepted_at(int64_t run_at)
{
	return backup_origin_is_accepted(&repository_plan(&saved)->accepted,
					 &(struct restic_origin){ .run_at = run_at });
}

TEST(a_run_of_0_4_gets_a_record_and_restores_its_stack)
{
	const int64_t run_at = load_saved(OF_0_4);

	CHECK_INT(restored_time(INT64_MAX, FOLDER), -1);
	migrated_run(&saved);
	const struct repository *r = repository_find(&saved, NOTES);
	const struct offsite_run *run = r->runs.items;

	CHECK(r->runs.count == 1 && run->parts.count == 2);
	CHECK(run->run_at == run_at && run->has_services && !run->serial);
	CHECK(state_volume(&saved, FOLDER)->key);
	CHECK_STR(runs_find_part(run, RESTIC_VOLUME, FOLDER)->key,
		  state_volume(&saved, FOLDER)->key);
	CHECK_INT(restored_time(INT64_MAX, FOLDER), run_at);
	CHECK_INT(restored_time(INT64_MAX, UNNAMED), run_at);
	CHECK_INT(repository_find(&saved, "service-web")->runs.count, 0); /* it has only an image */
}

TEST(a_failed_run_of_0_4_and_its_retry_take_their_other_parts_from_the_run_before)
{
	const int64_t whole = load_saved(OF_0_4), failed = whole + HOUR_NS;
	const int64_t retry = failed + HOUR_NS;

	add_run(failed, FOLDER, true);
	add_run(retry, UNNAMED, false);
	migrated_run(&saved);
	const struct repository *r = repository_find(&saved, NOTES);

	CHECK(r->runs.count == 3);
	for (uint32_t i = 0; i < r->runs.count; i++)
		CHECK_INT(LIST_AT(&r->runs, struct offsite_run, i)->parts.count, 2);
	CHECK_INT(restored_time(whole, FOLDER), whole);
	CHECK_INT(restored_time(failed, FOLDER), failed);
	CHECK_INT(restored_time(failed, UNNAMED), whole);
	CHECK_INT(restored_time(retry, FOLDER), failed);
	CHECK_INT(restored_time(retry, UNNAMED), retry);
}

TEST(a_pruning_keeps_a_last_backup_that_two_runs_of_0_4_share)
{
	const int64_t whole = load_saved(OF_0_4);

	add_run(whole + HOUR_NS, FOLDER, true);
	add_run(whole + 2 * HOUR_NS, UNNAMED, false);
	add_run(whole + 3 * HOUR_NS, FOLDER "2", true);
	migrated_run(&saved);
	struct repository *r = edit_saved(NOTES);

	retention_apply(&scratch, r, repository_find(&saved, OFFSITE_STATE), (struct list){ 0 });
	CHECK_INT(r->expired.count, 0);
}

TEST(a_swarm_of_0_4_accepts_the_backups_up_to_its_last_run)
{
	const int64_t run_at = load_saved(OF_0_4);

	CHECK(!is_accepted_at(run_at));
	migrated_run(&saved);
	CHECK(is_accepted_at(run_at) && !is_accepted_at(run_at + 1));
}

TEST(a_rival_that_0_4_has_found_stays_one)
{
	const int64_t run_at = load_saved(OF_0_4);
	struct repository *r = edit_saved(OFFSITE_STATE);

	r->err = "another swarm has made newer backups there";
	r->plan->run_at = r->plan->ended_at = run_at + HOUR_NS;
	migrated_put(&saved, OBJECT_REPOSITORY, r);
	migrated_run(&saved);
	CHECK(is_accepted_at(run_at) && !is_accepted_at(run_at + 1));
}

static int64_t recover_as_0_4(bool is_drill)
{
	const int64_t recovered_at = load_saved(OF_0_4) + HOUR_NS;
	struct repository *r = edit_saved(OFFSITE_STATE);

	r->plan->is_on = !is_drill;
	r->plan->is_recovered = 1;
	r->plan->ended_at = recovered_at;
	r->checked_at = 0;
	migrated_put(&saved, OBJECT_REPOSITORY, r);
	migrated_run(&saved);
	return recovered_at;
}

TEST(a_recovery_by_0_4_has_taken_over_the_backups_up_to_its_time)
{
	const int64_t recovered_at = recover_as_0_4(false);

	CHECK(is_accepted_at(recovered_at) && !is_accepted_at(recovered_at + 1));
}

TEST(a_drill_of_0_4_stays_one)
{
	recover_as_0_4(true);
	CHECK_INT(repository_plan(&saved)->accepted.count, 0);
	CHECK_INT(ownership_judge(repository_find(&saved, OFFSITE_STATE)), OWNERSHIP_DRILL);
}

static void give_job(const char *repository, int verb, struct restic_part part)
{
	struct repository *r = edit_saved(repository);

	r->job = &(struct offsite_job){ "job", "node", .order = { verb, .parts = { &part, 1 } } };
	migrated_put(&saved, OBJECT_REPOSITORY, r);
}

TEST(an_open_run_of_0_4_begins_again)
{
	load_saved(OF_0_4);
	struct repository *r = edit_saved(OFFSITE_STATE);

	r->plan->ended_at = 0;
	migrated_put(&saved, OBJECT_REPOSITORY, r);
	give_job(NOTES, RESTIC_SAVE, (struct restic_part){ RESTIC_VOLUME, .name = FOLDER });
	migrated_run(&saved);
	CHECK(repository_plan(&saved)->ended_at && repository_plan(&saved)->is_wanted);
	CHECK(!repository_find(&saved, NOTES)->job);
}

TEST(only_a_fetch_that_would_load_its_dump_is_dropped)
{
	load_saved(OF_0_4);
	give_job("service-db", RESTIC_FETCH,
		 (struct restic_part){ RESTIC_DUMP, "db", .command = "load" });
	give_job(NOTES, RESTIC_FETCH, (struct restic_part){ RESTIC_VOLUME, .name = FOLDER });
	migrated_run(&saved);
	CHECK(!repository_find(&saved, "service-db")->job && repository_find(&saved, NOTES)->job);
}

static enum omission omission_of(const char *name)
{
	const struct list all = coverage_all(&scratch, &saved);

	return coverage_find(&all, RESTIC_VOLUME, name)->omission;
}

/* No migration can know the labels of a service that has ended under 0.6. */
TEST(data_that_0_6_has_left_without_a_service_is_named_unless_its_backups_go_on)
{
	const int64_t run_at = load_saved("6b0127b3/manager.state");
	struct volume left = *state_volume(&saved, "wiki_db");
	char id[ID_LEN + 1];

	volume_id("wiki_keys", id);
	left.meta = (struct meta){ .id = id };
	left.name = "wiki_keys";
	left.set = (struct strings){ 0 };
	migrated_put(&saved, OBJECT_VOLUME, &left);
	migrated_run(&saved);
	CHECK_INT(omission_of("wiki_keys"), OMITS_UNCLAIMED);
	struct repository *r = edit_saved("stack-wiki");

	add_snapshot(r, RESTIC_VOLUME, "wiki_keys", run_at);
	*(struct offsite_part *)repository_append(&scratch, &r->parts,
						  sizeof(struct offsite_part)) =
		(struct offsite_part){ RESTIC_VOLUME, "wiki_keys", .run_at = run_at };
	migrated_put(&saved, OBJECT_REPOSITORY, r);
	CHECK_INT(omission_of("wiki_keys"), OMITS_NOTHING);
}

static const char *const releases[] = { OF_0_4, "5f01a2f4/manager.state", "6b0127b3/manager.state",
					"25d82f3d/manager.state", "d94d3e7d/manager.state" };

TEST(the_repositories_of_later_releases_stay_as_they_are)
{
	for (size_t i = 1; i < sizeof(releases) / sizeof(*releases); i++) {
		struct state before, after;

		migrated_load(&before, releases[i]);
		migrated_load(&after, releases[i]);
		migrated_run(&after);
		CHECK(repository_find(&before, NOTES));
		for (struct map_entry *e = state_first(&before, OBJECT_REPOSITORY); e;
		     e = map_next(e))
			CHECK(model_equal(&repository_table, state_entry(e),
					  state_find(&after, OBJECT_REPOSITORY, e->key.data)));
		state_done(&before);
		state_done(&after);
	}
}

TEST(a_state_from_a_backup_gets_all_that_a_leader_would_convert)
{
	for (size_t i = 0; i < sizeof(releases) / sizeof(*releases); i++) {
		struct state s;

		migrated_load(&s, releases[i]);
		const uint64_t applied = s.applied;

		CHECK_INT(loaded_state_migrate(&s, NULL), 0);
		CHECK_INT(s.applied, applied);
		CHECK(repository_find(&s, NOTES)->runs.count);
		CHECK_INT(migrated_run(&s), 0);
		state_done(&s);
	}
}
