/* A folder's record, which several jobs may want to write at once. */
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/transfer/folders.h"
#include "applets/transfer/job.h"
#include "applets/transfer/job_fail.h"
#include "applets/transfer/job_volumes.h"
#include "applets/transfer/marks.h"
#include "scratch.h"
#include "unit.h"

enum { JOBS = 4, ROUNDS = 10 };

/* Begins when the pipe closes. */
static _Noreturn void find_folder_as_job(const char *folder, const int gate[2])
{
	struct transfer x = { .action = TRANSFER_EXPORT };
	char byte = 0;

	job_state = (struct job){ .order.what = &x, .folder = scratch_file(folder, "copies") };
	arena_init(&job_state.arena);
	folders_begin();
	close(gate[1]);
	_exit(read(gate[0], &byte, 1) != 0 || !folders_find(folder).exists);
}

TEST(all_jobs_find_a_new_folder_at_the_same_time)
{
	for (int round = 0; round < ROUNDS; round++) {
		char folder[SCRATCH_PATH];
		int gate[2] = { -1, -1 }, status = -1;
		pid_t jobs[JOBS];

		scratch_make(folder);
		CHECK_INT(pipe(gate), 0);
		for (int i = 0; i < JOBS; i++) {
			jobs[i] = fork();
			if (jobs[i] == 0)
				find_folder_as_job(folder, gate);
		}
		close(gate[0]);
		close(gate[1]);
		for (int i = 0; i < JOBS; i++)
			CHECK(waitpid(jobs[i], &status, 0) == jobs[i] && status == 0);
		scratch_remove(folder);
	}
}

TEST(a_mark_that_is_read_across_an_exchange_is_torn)
{
	struct transfer x = { .action = TRANSFER_RESTORE, .generation = 7 };
	char folder[SCRATCH_PATH];
	int status = -1;

	scratch_make(folder);
	const pid_t job = fork();

	if (job == 0) {
		job_state = (struct job){ .order.what = &x };
		arena_init(&job_state.arena);
		job_state.folder = arena_printf(&job_state.arena, "%s/copies", folder);
		const char *name = arena_printf(&job_state.arena, "%s/data", folder);

		folders_begin();
		folders_create(name);
		const struct job_volume before = folders_find(name);

		job_check(mkdir(marks_fresh(before.root), 0700), name);
		marks_replace(before.root);
		const struct job_volume after = folders_find(name);

		_exit(!marks_is_torn(&before, marks_of_volume(&before)) ||
		      marks_is_torn(&after, marks_of_volume(&after)));
	}
	CHECK(waitpid(job, &status, 0) == job && status == 0);
	scratch_remove(folder);
}
