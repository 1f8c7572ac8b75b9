/* Implements backup_job_run of backup_job.h. */
#include "applets/daemon/transfer/backup/backup_job.h"
#include <assert.h>
#include "applets/daemon/transfer/backup/restic_client.h"
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/job/spill.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/backup_origin.h"

#define LIST_IDS "list snapshots --no-lock"
#define LIST_ALL "snapshots --json --no-lock"

enum {
	DAY_MS = 86400000,
	/* the most snapshots to list, the newest ones, because restic describes all of them in one
	 * line of output */
	LISTED_MAX = 5000,
};

static struct restic_report run_restic_words(struct restic_client *repository, const char *words)
{
	return restic_client_run(repository, words, (struct strings){ 0 }, (struct labels){ 0 });
}

/* Deletes the `doomed` snapshots, checks that they are gone, and only then prunes. Before restic
 * 0.19, `forget` succeeds even if a server refuses to delete a snapshot. With --prune, it would
 * then delete that snapshot's data, and each later check would fail. */
static void prune_repository(struct restic_client *repository, const struct strings *doomed)
{
	restic_client_run(repository, "forget", *doomed, (struct labels){ 0 });
	const struct strings left = run_restic_words(repository, LIST_IDS).snapshots;

	for (uint32_t i = 0; i < doomed->count; i++) {
		if (strings_have(&left, doomed->items[i]))
			restic_client_fail_undeleted();
	}
	run_restic_words(repository, "prune");
}

/* Lists the snapshots, and reports an error if fewer than `count` appear. restic's `snapshots`
 * silently omits those that it cannot read. */
static struct restic_report list_snapshots(struct restic_client *repository, uint32_t count)
{
	struct arena *a = &repository->job->arena;
	struct restic_report report = run_restic_words(
		repository, count > LISTED_MAX ?
				    arena_printf(a, LIST_ALL " --latest=%d", LISTED_MAX) :
				    LIST_ALL);

	count = count < LISTED_MAX ? count : LISTED_MAX;
	if (report.snapshots.count < count)
		report.err = arena_printf(a, "%u of %u backups cannot be read",
					  count - report.snapshots.count, count);
	return report;
}

static uint32_t count_snapshots(struct restic_client *repository)
{
	return run_restic_words(repository, LIST_IDS).snapshots.count;
}

/* Returns the origins of the recent restic snapshots, which say which swarm wrote them. Damaged
 * snapshots are ignored, so that they cannot block new credentials; the next check reports them. */
static struct restic_report list_recent_origins(struct restic_client *repository)
{
	const struct restic_report all = list_snapshots(repository, count_snapshots(repository));

	return (struct restic_report){ .origins = backup_origin_recent(&repository->job->arena,
								       &all.origins) };
}

/* Reduces the report's snapshots to the wanted ids, because an append-only repository keeps more
 * ids than a report can hold. */
static struct restic_report with_wanted_ids(struct job *job, struct restic_report report,
					    const struct strings *wanted)
{
	struct map found = { 0 };
	uint32_t count = 0;

	for (uint32_t i = 0; i < report.snapshots.count; i++)
		map_set(&found, slice_of(report.snapshots.items[i]), NULL);
	if (wanted->count)
		report.snapshots.items =
			(const char **)arena_array(&job->arena, wanted->count, sizeof(char *));
	for (uint32_t i = 0; i < wanted->count; i++) {
		if (map_find(&found, slice_of(wanted->items[i])))
			report.snapshots.items[count++] = wanted->items[i];
	}
	report.snapshots.count = wanted->count ? count : report.snapshots.count;
	map_done(&found);
	return report;
}

static struct restic_report check_repository(struct restic_client *repository,
					     const struct restic_order *order)
{
	struct job *job = repository->job;
	const char *share = order->share ? order->share : "1/1";

	if (strcmp(share, RESTIC_NO_SHARE) == 0)
		run_restic_words(repository, "check");
	else
		restic_client_run(repository, "check --read-data-subset",
				  (struct strings){ &share, 1 }, (struct labels){ 0 });
	struct restic_report report = run_restic_words(repository, LIST_IDS);

	if (strcmp(order->repository, OFFSITE_STATE) == 0) {
		const struct restic_report states =
			list_snapshots(repository, report.snapshots.count);

		report.err = states.err;
		report.origins = backup_origin_recent(&job->arena, &states.origins);
	}
	return with_wanted_ids(job, report, &order->snapshots);
}

static struct restic_report run_restic_verb(struct capture *capture,
					    struct restic_client *repository, struct transfer *x,
					    const char *folder)
{
	switch ((enum restic_verb)x->backup->verb) {
	case RESTIC_INIT: /* this command takes restic's lock, which tests write access */
		run_restic_words(repository, "cat config --json");
		restic_client_check_unlocking(repository);
		return list_recent_origins(repository);
	case RESTIC_SAVE:
		return backup_save(capture, repository, x, folder);
	case RESTIC_LIST:
		return list_snapshots(repository, count_snapshots(repository));
	case RESTIC_FETCH: {
		const struct strings occupied = backup_fetch_keep_data(capture, x);

		if (!occupied.count)
			backup_fetch(capture, repository, x, folder);
		return (struct restic_report){ .occupied = occupied };
	}
	case RESTIC_COPY:
		return backup_fetch_copy(repository, x);
	case RESTIC_PRUNE:
		prune_repository(repository, &x->backup->snapshots);
		break;
	case RESTIC_CHECK:
		return check_repository(repository, x->backup);
	case RESTIC_PROBE:
		run_restic_words(repository, "cat config --json --no-lock");
		break;
	case RESTIC_CAPTURE:
	case RESTIC_LOAD:
	case RESTIC_TAIL:
		assert(0); /* these verbs need no repository, and never reach this function */
	}
	return (struct restic_report){ 0 };
}

/* Checks the managers' order for this job, and returns a copy of it that the job may modify. */
static struct transfer *begin_backup_job(struct job *job)
{
	struct transfer *x = transfer_clone(&job->arena, job->order.what);
	const struct restic_order *order = x->backup;

	/* RESTIC_LOAD needs no repository, because a client may have uploaded the database dump. */
	if (order->verb != RESTIC_LOAD &&
	    (!order->destination || !order->repository || !order->password))
		job_fail(ERR_INVALID, "the order names no repository");
	/* Present the job as an export or import to the code that copies volumes, so that it
	 * changes no volume's version counters. */
	x->action = order->verb == RESTIC_FETCH ? TRANSFER_STAGE : TRANSFER_EXPORT;
	x->volumes = (struct strings){ 0 };
	job->order.what = x;
	tool_deadline(order->deadline_ms ? order->deadline_ms : DAY_MS);
	return x;
}

static struct restic_report run_with_repository(struct capture *capture, struct transfer *x)
{
	struct restic_client repository = { .job = capture->job };
	const char *folder = restic_client_open(&repository, capture->volumes);

	capture->job->unfinished = folder;
	spill_init(capture->job);
	const struct restic_report report = run_restic_verb(capture, &repository, x, folder);

	job_remove_tree(folder);
	return report;
}

void backup_job_run(struct capture *capture)
{
	struct job *job = capture->job;
	struct transfer *x = begin_backup_job(job);
	struct restic_report report = { 0 };
	struct json_writer w;
	static struct buf text;

	if (x->backup->verb == RESTIC_CAPTURE)
		report = backup_save_capture(capture, x);
	else if (x->backup->verb == RESTIC_LOAD)
		backup_load_dump(job, x);
	else if (x->backup->verb == RESTIC_TAIL)
		report = backup_restore_test_tail(job, x);
	else if (x->backup->verb == RESTIC_COPY && !x->backup->snapshots.count)
		report = backup_restore_test_copy(job, x);
	else
		report = run_with_repository(capture, x);
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &restic_report_table, MODEL_STORE, &report);
	job->note = buf_str(&text);
}

const char *backup_job_fetch_for_client(struct capture *capture)
{
	struct restic_client repository = { .job = capture->job };
	const struct transfer *x = begin_backup_job(capture->job);

	/* Send no progress reports, because the connection carries the archive. */
	capture->job->progress_fd = -1;
	(void)restic_client_open(&repository, capture->volumes); /* its result is not needed here */
	return backup_fetch_inside(capture, &repository, x);
}
