/* Syncs in a thread. */
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>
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

static int is_descriptor_open(void *context)
{
	return fcntl(((struct told *)context)->syncs, F_GETFD) >= 0;
}

TEST(a_thread_apart_holds_no_descriptor_of_the_loop)
{
	int can_unshare = syscall(SYS_close_range, ~0U, ~0U, 0) == 0, ends[2];
	struct told t = { 0 };
	char byte;

	CHECK_INT(loop_init(&t.loop, NULL), 0);
	CHECK_INT(pipe2(ends, O_NONBLOCK), 0);
	t.syncs = ends[1];
	background_init(&t.syncer, &t.loop, is_descriptor_open, note_sync, &t);
	t.syncer.is_apart = 1;
	CHECK_INT(background_begin(&t.syncer), 0);
	background_wait(&t.syncer);
	CHECK_INT(t.error, !can_unshare);
	CHECK_INT(close(ends[1]), 0);
	CHECK_INT(read(ends[0], &byte, 1), 0);	/* no copy keeps the pipe open */
	close(ends[0]);
	background_end(&t.syncer);
	loop_done(&t.loop);
}
