/* Which swarm owns a destination: drills, recoveries, and the backup that a recovery chooses. The
 * scenario offsite_owner tests a swarm that finds another swarm writing there. */
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/private.h"
#include "applets/manager/backups/recovery.h"
#include "applets/manager/private.h"
#include "applets/backup/offsite/saved_states.h"
#include "applets/lib/model/backup_origin.h"
#include "tests/sim/scenario.h"
#include "unit.h"

#define OFFSITE "host1$ swarmbox offsite "
#define BUCKET	"the bucket shows its snapshots"

/* Returns a swarm with one backup, whose manager was restored from a file. */
static struct scenario *new_returned_swarm(void)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, OFFSITE "enable -q --keep last=1 /mnt/backups");
	scenario_do(s, "after 10 s");
	scenario_do(s, "a backup is made");
	scenario_do(s, "the backup is restored");
	scenario_do(s, "after 30 s");
	return s;
}

/* Changes the stored backup plan to what a recovery drill leaves behind. */
static void mark_as_drill(struct scenario *s)
{
	const struct state *both[] = { &scenario_host(s, "host1")->manager->state,
				       &s->sim->checks.shadow };

	for (int i = 0; i < 2; i++) {
		struct repository *r = (struct repository *)repository_find(both[i], OFFSITE_STATE);

		r->checked_at = 0;
		r->plan->accepted.count = 0;
		r->plan->since = r->plan->run_at + 1;
		r->plan->ended_at = both[0]->time_ns;
		r->plan->is_recovered = 1;
		r->plan->is_on = 0;
	}
}

TEST(a_drill_says_so_and_saves_only_after_a_takeover)
{
	static const char *const commands[] = { "offsite status", "offsite run", "offsite enable",
						"offsite enable /mnt/backups/", "health" };

	struct scenario *s = new_returned_swarm();

	CHECK_STR(s->error.text, "");
	mark_as_drill(s);
	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++) {
		const char *step = arena_printf(&s->arena, "host1$ swarmbox %s", commands[i]);

		CHECK(strstr(scenario_do(s, step), "is a drill"));
	}
	scenario_do(s, "the bucket is full");
	CHECK(strstr(scenario_do(s, OFFSITE "enable --take-over"), "nothing has changed"));
	scenario_do(s, "the bucket is working");
	CHECK(strstr(scenario_do(s, OFFSITE "run"), "is a drill"));
	CHECK(strstr(scenario_do(s, BUCKET), "state has 0\n"));
	scenario_do(s, OFFSITE "enable --take-over");
	scenario_do(s, "after 10 s");
	CHECK(strstr(scenario_do(s, BUCKET), "state has 1\n"));
	CHECK(strstr(scenario_do(s, "host1$ swarmbox health"), "All is well"));
	scenario_free(s);
}

TEST(a_drill_cannot_return_by_way_of_another_destination)
{
	struct scenario *s = new_returned_swarm();

	mark_as_drill(s);
	CHECK(strstr(scenario_do(s, OFFSITE "enable /mnt/own"), "Backups are on"));
	CHECK(strstr(scenario_do(s, OFFSITE "enable /mnt/backups"), "of another swarm"));
	CHECK(strstr(scenario_do(s, OFFSITE "run"), "is complete"));
	CHECK(strstr(scenario_do(s, OFFSITE "enable /mnt/backups"), "of another swarm"));
	CHECK(strstr(scenario_do(s, OFFSITE "enable /mnt/own/"), "Backups are on"));
	CHECK(strstr(scenario_do(s, BUCKET), "state has 0 "));
	scenario_free(s);
}

TEST(only_a_recovery_with_drill_is_one_when_backups_are_off)
{
	for (int i = 0; i < 2; i++) {
		struct scenario *s = new_returned_swarm();
		struct state *state = &s->sim->checks.shadow;
		struct restic_origin later = { "h1-a", .run_at = state->time_ns };
		const struct recovery_request request = { { .destination = "/mnt/backups" },
							  scenario_host(s, "host1")->node_id,
							  "00",
							  .is_drill = i,
							  .wall_ns = state->time_ns,
							  .origins = { &later, 1 } };

		CHECK_INT(recovery_begin(state, &request, NULL), 0);
		struct repository *r = repository_edit(&s->arena, state, OFFSITE_STATE);

		r->plan->is_on = 0;
		CHECK_INT(ownership_judge(r) == OWNERSHIP_DRILL, request.is_drill);
		scenario_free(s);
	}
}

/* ---- the choice of a recovery ---- */

#define DAY(n)	   "2026-01-0" #n "T03:00:00Z"
#define OLD(n)	   "run=" DAY(n) ";"
#define A(n)	   "writer=a run=" DAY(n) ";"
#define B(n, of_a) "writer=b after=a@" DAY(of_a) " run=" DAY(n) ";"

TEST(a_recovery_chooses_the_owners_last_backup_or_asks)
{
	static const struct {
		const char *tags, *at, *writer;
		int chosen; /* an index, or an error */
	} cases[] = {
		{ "", NULL, NULL, ERR_NOT_FOUND },
		{ OLD(1) OLD(2), NULL, NULL, 1 },
		{ OLD(1) "after=unnamed@" DAY(1) " " A(2), NULL, NULL, 1 },
		{ OLD(1) "after=unnamed@" DAY(1) " " A(2) OLD(3), NULL, NULL, ERR_INVALID },
		{ A(1) A(2) B(3, 2), NULL, NULL, 2 },
		{ A(1) A(2) B(3, 2), NULL, "a", 1 },
		{ A(1) A(2) B(3, 2), NULL, "c", ERR_NOT_FOUND },
		{ A(1) B(2, 9) A(9), NULL, NULL, 1 }, /* a's clock was ahead */
		{ A(1) B(2, 9) A(9), DAY(9), NULL, 2 },
		{ A(1) A(2) B(3, 1), NULL, NULL, ERR_INVALID },
		{ A(1) B(2, 1) A(3), DAY(4), NULL, ERR_INVALID },
		{ A(1) B(2, 1) A(3), DAY(3), NULL, 2 },
		{ A(1) B(2, 1) A(2), DAY(2), NULL, ERR_INVALID },
		{ A(1) B(2, 1) A(2), DAY(2), "b", 1 },
		{ A(1) B(2, 1) A(3) "after=b@" DAY(2) " " A(4), NULL, NULL, 3 },
		{ OLD(1) "mine writer=a,b after=@ after=a run=soon " OLD(2), NULL, NULL, 1 },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct saved_states_query q = { .at_ns = INT64_MAX, .writer = cases[i].writer };
		uint32_t index = 0;

		for (struct slice rest = slice_of(cases[i].tags); rest.len;) {
			struct restic_origin *o = repository_append(&a, &q.origins, sizeof(*o));

			for (struct slice tags = slice_cut(&rest, ';'); tags.len;)
				backup_origin_parse_tag(&a, slice_word(&tags), o);
		}
		CHECK(!cases[i].at || time_parse(slice_of(cases[i].at), &q.at_ns) == 0);
		const int err = saved_states_choose(&q, &index, NULL);

		CHECK_INT(err < 0 ? err : (int)index, cases[i].chosen);
	}
	arena_done(&a);
}

TEST(the_limits_of_origins_hide_no_writer)
{
	struct restic_origin all[BACKUP_ORIGIN_WRITERS_MAX + 1];
	struct labels accepted = { 0 };
	struct arena a;

	arena_init(&a);
	for (int i = 0; i <= BACKUP_ORIGIN_WRITERS_MAX; i++) {
		all[i] = (struct restic_origin){ arena_printf(&a, "w%d", i), .run_at = i + 1 };
		backup_origin_accept(&a, &accepted, &all[i]);
		CHECK_INT(backup_origin_is_accepted(&accepted, &all[i]),
			  i < BACKUP_ORIGIN_WRITERS_MAX);
		all[i].writer = i ? "busy" : "rare";
	}
	const struct list recent =
		backup_origin_recent(&a, &(struct list){ all, BACKUP_ORIGIN_WRITERS_MAX + 1 });
	const struct restic_origin *kept = recent.items;

	CHECK_INT(recent.count, BACKUP_ORIGIN_RECENT_MAX + 1);
	CHECK_STR(kept[0].writer, "rare");
	CHECK_INT(kept[BACKUP_ORIGIN_RECENT_MAX].run_at, BACKUP_ORIGIN_WRITERS_MAX + 1);
	arena_done(&a);
}
