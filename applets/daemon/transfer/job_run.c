/* Implements job_run.h. */
#include "applets/daemon/transfer/job_run.h"
#include <unistd.h>
#include "applets/daemon/transfer/backup/backup_job.h"
#include "applets/daemon/transfer/capture/freezer.h"
#include "applets/daemon/transfer/copies/compare_job.h"
#include "applets/daemon/transfer/manifest/hash_index.h"
#include "applets/daemon/transfer/images/engine_store.h"
#include "applets/daemon/transfer/images/layers.h"
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/restore/displaced.h"
#include "applets/daemon/transfer/restore/housekeeping.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/restore/unpack.h"
#include "applets/daemon/transfer/inventory_job.h"
#include "applets/daemon/transfer/archives/tar_import.h"
#include "applets/daemon/transfer/archives/tar_jobs.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/obstacles.h"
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

/* Makes the path absolute, because a job changes its working directory. For '@', see io/sock.h. */
static void make_absolute(struct job *job, const char **path)
{
	char folder[FILE_PATH_MAX];

	if (**path != '/' && **path != '@' && getcwd(folder, sizeof(folder)))
		*path = arena_printf(&job->arena, "%s/%s", folder, *path);
}

static void send_data(struct job_run *run)
{
	const struct transfer *x = run->job.order.what;

	if (transfer_is_move(x)) { /* a move's source stores nothing */
		move_job_send(&run->copy);
		return;
	}
	job_enter_copies(&run->job);
	if (x->is_image)
		layers_send(&run->peer);
	else
		copy_job_send(&run->copy);
}

static void fetch_data(struct job_run *run)
{
	const struct transfer *x = run->job.order.what;

	job_enter_copies(&run->job);
	if (x->is_image)
		layers_fetch(&run->peer);
	else if (transfer_is_move(x))
		move_job_fetch(&run->copy);
	else
		copy_job_fetch(&run->copy);
}

static void restore_data(struct job_run *run)
{
	const struct transfer *x = run->job.order.what;

	if (slice_has_prefix(slice_of(x->slot), ARCHIVE_FORMER)) {
		displaced_bring_back(&run->volumes);
		return;
	}
	job_enter_copies(&run->job);
	if (transfer_as_restore(x)->is_precopy) {
		precopy_unpack(&run->volumes, &run->blocks);
		return;
	}
	blocks_enter(&run->blocks);
	const struct slice manifest = blocks_open(&run->blocks);

	if (!tar_import_place(&run->volumes))
		unpack_volumes(&run->volumes, &run->blocks, manifest);
}

static void export_data(struct job_run *run)
{
	if (run->job.order.what->backup)
		tar_jobs_send_folder(&run->peer, backup_job_fetch_for_client(&run->capture));
	else
		tar_jobs_export(&run->capture, &run->peer);
}

static void run_action(struct job_run *run)
{
	switch (run->job.order.what->action) {
	case TRANSFER_SEND:
		send_data(run);
		break;
	case TRANSFER_FETCH:
		fetch_data(run);
		break;
	case TRANSFER_RESTORE:
		restore_data(run);
		break;
	case TRANSFER_CLEAR:
		housekeeping_clear(&run->volumes);
		break;
	case TRANSFER_CHECK:
		housekeeping_check(&run->volumes);
		break;
	case TRANSFER_REMOVE:
		housekeeping_remove(&run->volumes);
		break;
	case TRANSFER_LIST:
		inventory_job_run(&run->volumes);
		break;
	case TRANSFER_EXPORT:
		export_data(run);
		break;
	case TRANSFER_STAGE:
		job_enter_copies(&run->job);
		tar_jobs_stage(&run->peer, &run->volumes, &run->blocks);
		break;
	case TRANSFER_BACKUP:
		backup_job_run(&run->capture);
		break;
	case TRANSFER_RELEASE:
		tar_jobs_release(&run->peer);
		break;
	case TRANSFER_DISCARD:
		tar_jobs_discard(&run->peer, &run->volumes);
		break;
	case TRANSFER_COMPARE:
		job_enter_copies(&run->job);
		compare_job_run(&run->copy);
		break;
	case TRANSFER_NONE:
	case TRANSFER_KEEP:
		job_fail(ERR_INVALID, "that transfer has no job");
	}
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
	obstacles_check(&run->volumes);
	room_init(&run->job);
	peer_begin(&run->peer);
	run_action(run);
	(void)!write(STDOUT_FILENO, run->job.note, slice_of(run->job.note).len);
	_exit(0);
}
