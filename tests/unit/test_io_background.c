/* Syncs in a thread. */
#include "io/background.h"
#include "unit.h"

struct told {
	struct loop loop;
	struct background syncer;
	int syncs, count, error;
};

static int count_sync(void *context)
{
	struct told *t = context;

	return ++t->syncs;
}

static void note_sync(void *context, int error)
{
	struct told *t = context;

	t->count++;
	t->error = error;
}

TEST(the_loop_hears_of_each_sync)
{
	struct told t = { 0 };

	CHECK_INT(loop_init(&t.loop, NULL), 0);
	background_init(&t.syncer, &t.loop, count_sync, note_sync, &t);
	for (int i = 1; i <= 3; i++) {
		CHECK_INT(background_begin(&t.syncer), 0);
		CHECK(t.syncer.busy);
		while (t.syncer.busy)
			CHECK_INT(loop_turn(&t.loop, 1000, NULL), 0);
		CHECK_INT(t.count, i);
		CHECK_INT(t.error, i);
	}
	/* Who waits hears of it at once, and the loop does not report it again. */
	CHECK_INT(background_begin(&t.syncer), 0);
	background_wait(&t.syncer);
	CHECK_INT(t.count, 4);
	CHECK_INT(loop_turn(&t.loop, 0, NULL), 0);
	CHECK_INT(t.count, 4);
	CHECK_INT(background_begin(&t.syncer), 0);
	background_end(&t.syncer);
	CHECK_INT(t.syncs, 5);
	CHECK_INT(t.count, 4);
	loop_done(&t.loop);
}
