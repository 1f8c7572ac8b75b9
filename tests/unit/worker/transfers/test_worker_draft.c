/* Plays a move's target that fetches a preliminary copy (the draft), and unpacks it with the result
 * `err`. Once the target reports the draft as ready, the leader stops the tasks. */
#include "unit.h"
#include "worker_rig.h"

static void unpack_draft(struct rig *r, const char *volume, int err)
{
	struct transfer_message *x = rig_add_transfer(r, TRANSFER_FETCH, NULL, volume);

	x->is_move = 1;
	x->every_ms = SOON_MS;
	CHECK(rig_end_list(r, ""));
	rig_assign(r);
	CHECK(rig_end_transfer(r, TRANSFER_FETCH, 0));
	CHECK(rig_end_transfer(r, TRANSFER_RESTORE, err));
}

TEST(a_draft_of_a_named_volume_is_ready_after_the_next_list)
{
	struct rig *r = rig_new();

	unpack_draft(r, "data", 0);
	CHECK_INT(r->drafts, 0);
	CHECK(rig_end_list(r, ""));
	CHECK_INT(r->drafts, 1);
	rig_free(r);
}

TEST(the_leader_learns_of_a_folders_files_before_its_draft_is_ready)
{
	struct rig *r = rig_new();

	unpack_draft(r, "/srv/data", 0);
	rig_advance(r, SOON_MS);
	CHECK_INT(r->drafts, 0);
	CHECK(!rig_open_job(r, TRANSFER_FETCH, 0));
	CHECK(rig_end_list(r, "{'Name':'/srv/data'}"));
	CHECK_STR(buf_str(&r->lists), "\n/srv/data:0 \n");
	CHECK_INT(r->drafts, 1);
	rig_free(r);
}

TEST(a_list_that_hangs_does_not_keep_a_folder_from_moving)
{
	struct rig *r = rig_new();

	unpack_draft(r, "/srv/data", 0);
	rig_advance(r, MINUTE_MS + SOON_MS);
	CHECK(rig_end_transfer(r, TRANSFER_FETCH, 0)); /* after a slow draft, another follows */
	CHECK(rig_end_transfer(r, TRANSFER_RESTORE, 0));
	CHECK_INT(r->drafts, 1);
	rig_free(r);
}

TEST(a_failed_draft_waits_for_no_list)
{
	struct rig *r = rig_new();

	unpack_draft(r, "/srv/data", ERR_IO);
	CHECK_STR(r->copy_err, "why");
	CHECK(rig_end_list(r, ""));
	CHECK_INT(r->drafts, 0);
	rig_free(r);
}
