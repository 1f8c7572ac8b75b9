/* Implements job_run.h. */
#include "applets/transfer/job_run.h"
#include <unistd.h>
#include "applets/transfer/backup_job.h"
#include "applets/transfer/copy.h"
#include "applets/transfer/folders.h"
#include "applets/transfer/job.h"
#include "applets/transfer/layers.h"
#include "applets/transfer/lookup.h"
#include "applets/transfer/peer.h"
#include "applets/transfer/restore.h"
#include "applets/transfer/room.h"
#include "applets/transfer/survey.h"
#include "applets/transfer/tar_jobs.h"
#include "crypt/seal.h"
#include "io/entropy.h"
#include "io/file.h"

/* A job changes its working directory. '@': see io/sock.h. */
static void make_absolute(const char **path)
{
	char folder[FILE_PATH_MAX];

	if (**path != '/' && **path != '@' && getcwd(folder, sizeof(folder)))
		*path = arena_printf(&job_state.arena, "%s/%s", folder, *path);
}

static void move_data(void)
{
	const struct transfer *x = job_state.order.what;

	if (x->action != TRANSFER_SEND || !x->is_move)
		job_enter_copies();
	if (x->action == TRANSFER_RESTORE)
		(x->is_move ? ready_prepare : unpack_volumes)();
	else if (x->action == TRANSFER_STAGE)
		tar_jobs_stage();
	else if (x->image)
		(x->action == TRANSFER_SEND ? layers_send : layers_fetch)();
	else if (x->is_move)
		(x->action == TRANSFER_SEND ? move_send : move_fetch)();
	else
		(x->action == TRANSFER_SEND ? copy_send : copy_fetch)();
}

void job_run(void)
{
	static void (*const actions[TRANSFER_ACTIONS])(void) = {
		[TRANSFER_CLEAR] = chores_clear,     [TRANSFER_CHECK] = chores_check,
		[TRANSFER_REMOVE] = chores_remove,   [TRANSFER_LIST] = survey_volumes,
		[TRANSFER_EXPORT] = tar_jobs_export, [TRANSFER_BACKUP] = backup_job_run,
	};
	const struct transfer *x = job_state.order.what;
	uint64_t seed;

	make_absolute(&job_state.folder);
	make_absolute(&job_state.frozen_link);
	make_absolute(&job_state.engine_path);
	seal_init();
	entropy_fill(&seed, sizeof(seed));
	lookup_seed(seed);
	folders_begin();
	room_init(job_state.folder);
	peer_begin();
	(actions[x->action] ? actions[x->action] : move_data)();
	(void)!write(STDOUT_FILENO, job_state.note, slice_of(job_state.note).len);
	_exit(0);
}
