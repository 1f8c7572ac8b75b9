/* The file in which the node that holds copies saves when they were last current. */
#include "applets/worker/transfers/transfer_assignment.h"
#include "golden.h"
#include "unit.h"

static const struct {
	const char *id;
	struct confirmation value;
} saved_samples[] = {
	{ "aaaaaaaaaaaaaaaaaaaaaaaaa",
	  { .generation = 3,
	    .step = 17,
	    .at_ns = 1'800'000'000'000'000'001,
	    .began_ms = 65'000,
	    .began_ns = 1'800'000'000'000'000'002 } },
	{ "bbbbbbbbbbbbbbbbbbbbbbbbb", /* it was read from the file of an earlier boot */
	  { .generation = 1,
	    .at_ns = 1'700'000'000'000'000'003,
	    .began_ns = 1'700'000'000'000'000'004 } },
};
enum { SAVED_SAMPLES = sizeof(saved_samples) / sizeof(*saved_samples) };

/* Returns the text that the daemon would save, in a, and frees the duties. */
static struct slice write_and_free(struct arena *a, struct duties *duties)
{
	struct step_context step = { .arena = a };
	const struct worker_session session = {};
	struct effect_transfers x = {};

	duties->step = &step;
	duties->session = &session;
	confirmations_write(duties, &x);
	duties_done(duties);
	*duties = (struct duties){};
	return x.confirmations;
}

TEST(confirmations_are_written_as_the_golden_file)
{
	struct duties duties = {};
	struct arena a;

	arena_init(&a);
	for (int i = 0; i < SAVED_SAMPLES; i++)
		confirmations_keep(&duties, slice_of(saved_samples[i].id), saved_samples[i].value);
	const struct slice golden =
		golden_check("level-8/confirmations", write_and_free(&a, &duties));

	confirmations_recall(&duties, golden, true);
	golden_compare("recalled confirmations", golden, write_and_free(&a, &duties));
	arena_done(&a);
}

TEST(the_golden_confirmations_keep_all_but_the_monotonic_time_after_a_boot)
{
	struct duties duties = {};

	confirmations_recall(&duties, golden_read("level-8/confirmations"), false);
	CHECK_INT(duties.confirmations.count, SAVED_SAMPLES);
	for (int i = 0; i < SAVED_SAMPLES; i++) {
		const struct confirmation *c =
			map_get(&duties.confirmations, slice_of(saved_samples[i].id));
		const struct confirmation *wanted = &saved_samples[i].value;

		CHECK(c && c->generation == wanted->generation && c->step == wanted->step);
		CHECK(c && c->at_ns == wanted->at_ns && c->began_ns == wanted->began_ns);
		CHECK(c && !c->began_ms);
	}
	duties_done(&duties);
}

/* The file is not synced, so a power cut may leave only its beginning. */
TEST(a_cut_file_of_confirmations_never_makes_a_copy_younger)
{
	const struct slice golden = golden_read("level-8/confirmations");

	for (struct slice cut = { golden.data, 0 }; cut.len < golden.len; cut.len++) {
		struct duties duties = {};

		confirmations_recall(&duties, cut, false);
		for (int i = 0; i < SAVED_SAMPLES; i++) {
			const struct confirmation *c =
				map_get(&duties.confirmations, slice_of(saved_samples[i].id));
			const struct confirmation *whole = &saved_samples[i].value;

			CHECK(!c || (c->generation == whole->generation && c->step == whole->step &&
				     c->at_ns == whole->at_ns && c->began_ns <= whole->began_ns));
		}
		duties_done(&duties);
	}
}
