/* Implements job_run.h. */
#include "applets/daemon/transfer/job_run.h"
#include <unistd.h>
#include "applets/daemon/transfer/backup/backup_job.h"
#include "applets/daemon/transfer/capture/freezer.h"
#include "applets/daemon/transfer/manifest/hash_index.h"
#include "applets/daemon/transfer/images/engine_store.h"
#include "applets/daemon/transfer/images/layers.h"
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/restore/restore.h"
#include "applets/daemon/transfer/inventory_job.h"
#include "applets/daemon/transfer/archives/tar_jobs.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "crypt/seal.h"
#include "io/entropy.h"
#include "io/file.h"

static void end_failed_job(void *context, int err, const char *text)
{
	struct job_run *run = context;

	if (run->job.frozen_link)
		freezer_release(&run->capture);
	if (run->job.unfinished)
		job_remove_tree(run->job.unfinished);
	engine_store_abandon(&run->job);
	blocks_abandon(&run->blocks, err);
	job_fail_print(text, run->job.order.what->address);
	peer_give_up(&run->peer, err, text);
}

static void write_for_runner(void *context, int fd, struct slice bytes)
{
	struct job *job = context;

	job_write(job, fd, bytes);
}

void job_run_init(struct job_run *run)
{
	struct job *job = &run->job;

	arena_init(&job->arena);
	job->runner.arena = &job->arena;
	job->runner.write = write_for_runner;
	job->runner.context = job;
	run->peer.job = job;
	run->volumes.job = job;
	run->volumes.locked_fd = -1;
	blocks_init(&run->blocks, job);
	run->capture.job = job;
	run->capture.volumes = &run->volumes;
	run->capture.blocks = &run->blocks;
	run->copy = (struct copy_job){ job, &run->peer, &run->volumes, &run->blocks,
				       .capture = &run->capture };
	job_fail_through(end_failed_job, run);
}

/* A job changes its working directory. '@': see io/sock.h. */
static void make_absolute(struct job *job, const char **path)
{
	char folder[FILE_PATH_MAX];

	if (**path != '/' && **path != '@' && getcwd(folder, sizeof(folder)))
		*path = arena_printf(&job->arena, "%s/%s", folder, *path);
}

static void move_data(struct job_run *run)
{
	const struct transfer *x = run->job.order.what;

	if (x->action != TRANSFER_SEND || !transfer_is_move(x))
		job_enter_copies(&run->job);
	if (x->action == TRANSFER_RESTORE)
		(transfer_is_move(x) ? precopy_unpack : unpack_volumes)(&run->volumes,
									&run->blocks);
	else if (x->action == TRANSFER_STAGE)
		tar_jobs_stage(&run->peer, &run->volumes, &run->blocks);
	else if (x->is_image)
		(x->action == TRANSFER_SEND ? layers_send : layers_fetch)(&run->peer);
	else if (transfer_is_move(x))
		(x->action == TRANSFER_SEND ? move_job_send : move_job_fetch)(&run->copy);
	else
		(x->action == TRANSFER_SEND ? copy_job_send : copy_job_fetch)(&run->copy);
}

static void run_action(struct job_run *run)
{
	const struct transfer *x = run->job.order.what;

	if (x->action == TRANSFER_CLEAR)
		housekeeping_clear(&run->volumes);
	else if (x->action == TRANSFER_RESTORE &&
		 slice_has_prefix(slice_of(x->slot), ARCHIVE_FORMER))
		displaced_bring_back(&run->volumes);
	else if (x->action == TRANSFER_CHECK)
		housekeeping_check(&run->volumes);
	else if (x->action == TRANSFER_REMOVE)
		housekeeping_remove(&run->volumes);
	else if (x->action == TRANSFER_LIST)
		inventory_job_run(&run->volumes);
	else if (x->action == TRANSFER_EXPORT && x->backup)
		tar_jobs_send_folder(&run->peer, backup_job_fetch_for_client(&run->capture));
	else if (x->action == TRANSFER_EXPORT)
		tar_jobs_export(&run->capture, &run->peer);
	else if (x->action == TRANSFER_RELEASE)
		tar_jobs_release(&run->peer);
	else if (x->action == TRANSFER_DISCARD)
		tar_jobs_discard(&run->peer, &run->volumes);
	else if (x->action == TRANSFER_BACKUP)
		backup_job_run(&run->capture);
	else
		move_data(run);
}

void job_run(struct job_run *run)
{
	const struct transfer *x = run->job.order.what;
	uint64_t seed;

	run->job.runner.is_prompt = x->action == TRANSFER_LIST || x->action == TRANSFER_CHECK;
	make_absolute(&run->job, &run->job.folder);
	make_absolute(&run->job, &run->job.frozen_link);
	make_absolute(&run->job, &run->job.runner.engine_path);
	seal_init();
	entropy_fill(&seed, sizeof(seed));
	hash_index_seed(seed);
	container_mounts_begin(&run->job);
	folders_begin(&run->volumes);
	room_init(&run->job);
	peer_begin(&run->peer);
	run_action(run);
	(void)!write(STDOUT_FILENO, run->job.note, slice_of(run->job.note).len);
	_exit(0);
}
