/* Implements backup_job_run of backup_job.h. */
#include "applets/transfer/backup/backup_job.h"
#include "applets/transfer/backup/repository.h"
#include "applets/transfer/capture/capture.h"
#include "applets/transfer/job/spill.h"
#include "model/offsite.h"
#include "model/origin.h"

#define LIST_IDS "list snapshots --no-lock"
#define LIST_ALL "snapshots --json --no-lock"

enum { DAY_MS = 86400000 };

static struct restic_report run_restic_words(struct repository_client *repository,
					     const char *words)
{
	return repository_run(repository, words, (struct strings){ 0 }, (struct labels){ 0 });
}

/* `forget` succeeds also if a server refuses to delete a snapshot. With --prune, it would then
 * delete that snapshot's data, and each later check would fail. */
static void prune_repository(struct repository_client *repository, const struct strings *doomed)
{
	repository_run(repository, "forget", *doomed, (struct labels){ 0 });
	const struct strings left = run_restic_words(repository, LIST_IDS).snapshots;

	for (uint32_t i = 0; i < doomed->count; i++) {
		if (strings_have(&left, doomed->items[i]))
			job_fail(ERR_DENIED,
				 "the destination refuses to delete old backups: allow it, or run "
				 "'swarmbox offsite enable --append-only'");
	}
	run_restic_words(repository, "prune");
}

/* `snapshots` omits what it cannot read, and succeeds. */
static struct restic_report list_repository(struct repository_client *repository)
{
	const uint32_t count = run_restic_words(repository, LIST_IDS).snapshots.count;
	struct restic_report report = run_restic_words(repository, LIST_ALL);

	if (report.snapshots.count < count)
		report.err =
			arena_printf(&repository->job->arena, "%u of %u backups cannot be read",
				     count - report.snapshots.count, count);
	return report;
}

static struct restic_report with_recent_origins(struct job *job, struct restic_report report)
{
	report.origins = origin_recent(&job->arena, &report.origins);
	return report;
}

static struct restic_report run_restic_verb(struct capture *capture,
					    struct repository_client *repository,
					    struct transfer *x, const char *folder)
{
	const char *share = x->backup->share ? x->backup->share : "1/1";

	switch ((enum restic_verb)x->backup->verb) {
	case RESTIC_INIT: /* its lock is a write */
		run_restic_words(repository, "cat config --json");
		repository_check_unlocking(repository);
		return with_recent_origins(capture->job, run_restic_words(repository, LIST_ALL));
	case RESTIC_SAVE:
		return backup_save(capture, repository, x, folder);
	case RESTIC_LIST:
		return list_repository(repository);
	case RESTIC_FETCH:
		backup_fetch(capture, repository, x, folder);
		break;
	case RESTIC_PRUNE:
		prune_repository(repository, &x->backup->snapshots);
		break;
	case RESTIC_CHECK:
		repository_run(repository, "check --read-data-subset",
			       (struct strings){ &share, 1 }, (struct labels){ 0 });
		if (slice_is(slice_of(x->backup->repository), OFFSITE_STATE))
			return with_recent_origins(capture->job, list_repository(repository));
		return run_restic_words(repository, LIST_IDS);
	}
	return (struct restic_report){ 0 };
}

void backup_job_run(struct capture *capture)
{
	struct job *job = capture->job;
	struct transfer *x = model_copy(&job->arena, &transfer_table, job->order.what);
	const struct restic_order *order = x->backup;
	struct repository_client repository = { .job = job };
	struct json_writer w;
	static struct buf text;

	if (!order->destination || !order->repository || !order->password)
		job_fail(ERR_INVALID, "the order names no repository");
	/* To the code of copies, the job is that of an archive: it changes no mark. */
	x->action = order->verb == RESTIC_FETCH ? TRANSFER_STAGE : TRANSFER_EXPORT;
	x->volumes = (struct strings){ 0 };
	job->order.what = x;
	outside_deadline(order->deadline_ms ? order->deadline_ms : DAY_MS);
	const char *folder = repository_open(&repository, capture->volumes);

	job->unfinished = folder;
	spill_init(job);
	const struct restic_report report = run_restic_verb(capture, &repository, x, folder);

	job_remove_tree(folder);
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &restic_report_table, MODEL_STORE, &report);
	job->note = buf_str(&text);
}
