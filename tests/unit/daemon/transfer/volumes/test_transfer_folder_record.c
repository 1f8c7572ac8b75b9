/* A folder's record, which several jobs may want to write at once. */
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/job_run.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "scratch.h"
#include "unit.h"

enum { JOBS = 4, ROUNDS = 10 };

static struct job_run tested; /* in the process of a job */

/* Acts as a job that looks up the folder's record. It starts when the pipe `gate` closes. */
static _Noreturn void find_folder_as_job(const char *folder, const int gate[2])
{
	struct transfer x = { .action = TRANSFER_EXPORT };
	char byte = 0;

	tested.job = (struct job){ .order.what = &x, .folder = scratch_file(folder, "copies") };
	job_run_init(&tested);
	folders_begin(&tested.volumes);
	close(gate[1]);
	_exit(read(gate[0], &byte, 1) != 0 || !folders_find(&tested.volumes, folder).exists);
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
		tested.job = (struct job){ .order.what = &x };
		job_run_init(&tested);
		tested.job.folder = arena_printf(&tested.job.arena, "%s/copies", folder);
		const char *name = arena_printf(&tested.job.arena, "%s/data", folder);

		folders_begin(&tested.volumes);
		folders_create(&tested.volumes, name);
		const struct job_volume before = folders_find(&tested.volumes, name);

		job_check(mkdir(marks_fresh(&tested.volumes, before.root), 0700), name);
		marks_replace(&tested.volumes, before.root);
		const struct job_volume after = folders_find(&tested.volumes, name);

		_exit(!marks_is_torn(&tested.volumes, &before,
				     marks_of_volume(&tested.volumes, &before)) ||
		      marks_is_torn(&tested.volumes, &after,
				    marks_of_volume(&tested.volumes, &after)));
	}
	CHECK(waitpid(job, &status, 0) == job && status == 0);
	scratch_remove(folder);
}
