/* The worker's part of a job with restic. */
#include "unit.h"
#include "worker_rig.h"

static struct rig *begin_backup_job(void)
{
	static struct restic_order order = { .verb = RESTIC_SAVE };
	struct rig *r = rig_new();

	rig_add_transfer(r, TRANSFER_BACKUP, "job", "data")->backup = &order;
	rig_assign(r);
	return r;
}

TEST(a_backup_runs_once_and_each_leader_gets_its_result)
{
	struct rig *r = begin_backup_job();

	CHECK(rig_end_job(r, rig_open_job(r, TRANSFER_BACKUP, 0), 0, "{'Bytes':7}"));
	CHECK(r->backup.is_over && !r->backup.err);
	r->backup = (struct restic_report){ 0 };
	rig_open_session(r);
	rig_assign(r);
	rig_advance(r, MINUTE_MS);
	CHECK_STR(r->backup.id, "job");
	CHECK_INT(r->backup.bytes, 7);
	CHECK(!rig_open_job(r, TRANSFER_BACKUP, 0));
	rig_free(r);
}

TEST(a_backup_without_a_whole_result_has_failed)
{
	struct rig *r = begin_backup_job();

	CHECK(rig_end_job(r, rig_open_job(r, TRANSFER_BACKUP, 0), 0, "{'Bytes':"));
	CHECK(r->backup.is_over && r->backup.err);
	rig_free(r);
}

TEST(a_backup_reports_its_progress_and_ends_when_it_is_withdrawn)
{
	struct rig *r = begin_backup_job();
	const uint64_t id = rig_open_job(r, TRANSFER_BACKUP, 0)->id;

	rig_step(r, (struct event){ .kind = EVENT_ENGINE_DATA,
				    .engine_data = { id, SLICE("1 MB\n") } });
	CHECK_STR(r->backup.progress, "1 MB");
	CHECK(!r->backup.is_over);
	r->transfer_count = 0;
	rig_assign(r);
	CHECK_INT(r->cancelled_job, id);
	rig_free(r);
}
