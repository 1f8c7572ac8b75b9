/* The worker's part in volumes: holdings, checks, changes, copies and prunes. */
#include <stdio.h>
#include <string.h>
#include "docker/docker.h"
#include "applets/lib/model/tracked.h"
#include "applets/lib/model/volume.h"
#include "worker_rig.h"
#include "unit.h"

/* ---- holdings ---- */

TEST(each_session_gets_a_list_and_then_only_its_changes)
{
	struct rig *r = rig_new();

	CHECK(rig_end_list(r, "{'Name':'b','Generation':5},{'Name':'a'}"));
	for (int i = 0; i < 20; i++)
		rig_tell_volume_event(r, "a");
	rig_advance(r, SOON_MS);
	CHECK(rig_end_list(r, "{'Name':'a'},{'Name':'b','Generation':5}"));
	rig_advance(r, SOON_MS);
	CHECK_INT(r->job_count, 2);
	rig_lose_engine(r);
	rig_advance(r, SOON_MS);
	CHECK(rig_end_list(r, ""));
	rig_open_session(r);
	CHECK(rig_end_list(r, ""));
	CHECK_STR(buf_str(&r->lists), "a:0 b:5 \n\n\n");
	rig_free(r);
}

TEST(only_an_empty_volume_is_listed_each_minute)
{
	struct rig *r = rig_new();

	CHECK(rig_end_list(r, "{'Name':'a','Empty':true}"));
	rig_advance(r, MINUTE_MS);
	CHECK(rig_end_list(r, "{'Name':'a'}"));
	rig_tell_volume_event(r,
			      "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef");
	rig_advance(r, 20 * (uint64_t)MINUTE_MS);
	CHECK_INT(r->job_count, 2);
	CHECK_INT(r->pieces, 2);
	rig_free(r);
}

TEST(a_failed_list_is_repeated_and_not_sent)
{
	struct rig *r = rig_new();

	CHECK(rig_end_transfer(r, TRANSFER_LIST, ERR_IO));
	rig_advance(r, SOON_MS);
	CHECK(rig_end_list(r, "{'Name':'../a'}"));
	rig_advance(r, SOON_MS);
	CHECK(rig_end_list(r, "{'Name':'a'}"));
	CHECK_STR(buf_str(&r->lists), "a:0 \n");
	rig_free(r);
}

TEST(the_longest_list_arrives_whole_and_a_longer_list_not_at_all)
{
	struct rig *r = rig_new();
	struct buf items;

	buf_init(&items, JSON_TEXT_MAX);
	for (int i = 0; i <= VOLUMES_OF_NODE_MAX; i++)
		buf_printf(&items,
			   "%s{'Name':'v%0254d','Generation':1000000000000000,'Empty':true}",
			   i ? "," : "", i);
	CHECK(rig_end_list(r, buf_str(&items)));
	CHECK_INT(r->pieces, 0);
	rig_advance(r, SOON_MS);
	CHECK(rig_end_list(r, strchr(buf_str(&items), '}') + 2));
	CHECK_INT(r->lists.len, VOLUMES_OF_NODE_MAX * (VOLUME_NAME_MAX + 18) + 1);
	buf_done(&items);
	rig_free(r);
}

TEST(copies_with_the_longest_names_arrive_in_pieces_before_the_volumes)
{
	struct rig *r = rig_new();
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	buf_add_str(&text, "{'Name':'a'}],'Copies':[");
	for (int copy = 0; copy < 5; copy++) {
		buf_printf(&text, "%s{'Folder':'f%d','Volumes':[", copy ? "," : "", copy);
		for (int i = 0; i < SESSION_STORED_VOLUMES_MAX; i++)
			buf_printf(&text, "%s'v%0254d'", i ? "," : "", i);
		buf_add_str(&text, "]}");
	}
	CHECK(rig_end_list(r, buf_str(&text)));
	CHECK_STR(buf_str(&r->lists), "[f0] [f1] [f2] [f3] [f4] a:0 \n");
	CHECK_INT(r->pieces, 4);
	buf_done(&text);
	rig_free(r);
}

TEST(sizes_delay_no_list_and_come_with_a_current_list)
{
	struct rig *r = rig_new();

	rig_order(r, &(struct session_order){ .measure_volumes = 1 });
	CHECK(rig_end_list(r, "{'Name':'a'}"));
	CHECK(rig_end_job(r, rig_open_job(r, TRANSFER_LIST, 1), 0,
			  "{'Name':'a','Bytes':9},{'Name':'b'}"));
	CHECK(rig_end_list(r, "{'Name':'a','Generation':3}"));
	rig_order(r, &(struct session_order){ .measure_volumes = 1 });
	CHECK(rig_end_job(r, rig_open_job(r, TRANSFER_LIST, 1), ERR_IO, "why"));
	CHECK(rig_end_list(r, "{'Name':'a','Generation':3}"));
	CHECK_STR(buf_str(&r->lists), "a:0 \na:3 9B measured\na:3 measured\n");
	rig_free(r);
}

TEST(a_list_that_began_before_a_change_ended_is_repeated_and_always_sent)
{
	struct rig *r = rig_new();

	CHECK(rig_end_list(r, ""));
	rig_tell_volume_event(r, "a");
	rig_add_transfer(r, TRANSFER_REMOVE, NULL, "a");
	rig_assign(r);
	CHECK(rig_end_transfer(r, TRANSFER_REMOVE, 0));
	CHECK(rig_end_list(r, "{'Name':'a'}"));
	CHECK(rig_end_list(r, ""));
	CHECK_STR(buf_str(&r->lists), "\n\n");
	rig_assign(r);
	CHECK(!rig_open_job(r, TRANSFER_REMOVE, 0));
	rig_free(r);
}

/* ---- checks and changes ---- */

/* Ends the worker's jobs that list its volumes. A task's first start also waits for such a job if
 * it has begun after the volume's check. */
static void end_open_lists(struct rig *r)
{
	while (rig_end_list(r, ""))
		rig_advance(r, SOON_MS / 10);
}

static int pass_check(struct rig *r)
{
	const int has_ended = rig_end_transfer(r, TRANSFER_CHECK, 0);

	end_open_lists(r);
	return has_ended;
}

TEST(a_task_starts_only_after_the_check_of_its_present_generation)
{
	struct rig *r = rig_new();

	rig_add_task(r, "db", "a")->awaits_check = 1;
	r->tasks[0].desired_state = TASK_READY;
	rig_assign(r);
	CHECK_INT(r->statuses[0].state, TASK_PREPARING);
	rig_add_transfer(r, TRANSFER_CHECK, "0", "a");
	rig_assign(r);
	CHECK(pass_check(r));
	CHECK_INT(r->statuses[0].state, TASK_READY);
	r->tasks[0].desired_state = TASK_RUNNING;
	r->transfers[0].generation++;
	rig_assign(r);
	CHECK(rig_end_transfer(r, TRANSFER_CHECK, ERR_IO));
	rig_advance(r, SOON_MS);
	CHECK_STR(r->states[0], "created");
	CHECK(pass_check(r));
	CHECK_INT(r->statuses[0].state, TASK_RUNNING);
	rig_free(r);
}

TEST(a_task_starts_although_its_releases_files_cannot_be_brought)
{
	struct tracked_folder folder = { .volume = "a" };
	struct rig *r = rig_new();

	rig_add_task(r, "db", "a")->awaits_check = 1;
	rig_add_transfer(r, TRANSFER_CHECK, "0", "a")->tracked = (struct list){ &folder, 1 };
	rig_assign(r);
	for (int i = 0; i < 4; i++) {
		const struct rig_job *job = rig_open_job(r, TRANSFER_CHECK, 0);

		CHECK(job && job->tracked == (i != 2));
		CHECK(rig_end_transfer(r, TRANSFER_CHECK, i == 2 ? 0 : ERR_FULL));
		end_open_lists(r);
		rig_advance(r, SOON_MS);
	}
	CHECK_INT(r->statuses[0].state, TASK_RUNNING);
	rig_free(r);
}

TEST(a_list_that_hangs_on_another_folder_delays_a_checked_task_only_for_a_minute)
{
	struct rig *r = rig_new();

	CHECK(rig_end_list(r, ""));
	rig_add_task(r, "db", "a")->awaits_check = 1;
	rig_add_transfer(r, TRANSFER_CHECK, "0", "a");
	rig_assign(r);
	CHECK(rig_end_transfer(r, TRANSFER_CHECK, 0));
	rig_advance(r, MINUTE_MS - SOON_MS);
	CHECK_STR(r->states[0], "created");
	rig_advance(r, 2 * SOON_MS);
	CHECK_STR(r->states[0], "running");
	rig_free(r);
}

TEST(a_newer_volume_rejects_its_task_and_a_lost_one_lets_it_wait)
{
	for (int is_lost = 0; is_lost <= 1; is_lost++) {
		struct rig *r = rig_new();

		CHECK(rig_end_list(r, ""));
		rig_add_task(r, "db", "a")->awaits_check = 1;
		rig_add_transfer(r, TRANSFER_CHECK, "0", "a");
		rig_assign(r);
		CHECK(rig_end_transfer(r, TRANSFER_CHECK, is_lost ? ERR_NO_VOLUME : ERR_STALE));
		CHECK_INT(r->statuses[0].state, is_lost ? TASK_PREPARING : TASK_REJECTED);
		CHECK_INT(r->statuses[0].causes, is_lost ? 0 : CAUSE_OTHER);
		CHECK(rig_end_list(r, ""));
		CHECK_INT(r->pieces, 2);
		rig_free(r);
	}
}

TEST(a_change_waits_for_running_tasks_and_new_tasks_wait_for_it)
{
	for (int action = TRANSFER_RESTORE; action <= TRANSFER_REMOVE; action++) {
		if (action == TRANSFER_CHECK)
			continue;
		struct rig *r = rig_new();

		rig_add_task(r, "db", "a{{.Task.Slot}}");
		rig_add_task(r, "other", "b");
		rig_assign(r);
		rig_add_transfer(r, action, NULL, "a1");
		rig_assign(r);
		CHECK(!rig_open_job(r, action, 0));
		r->tasks[0].desired_state = TASK_SHUTDOWN;
		rig_assign(r);
		rig_advance(r, MINUTE_MS);
		rig_add_task(r, "db", "a1");
		rig_assign(r);
		CHECK(!r->states[2]);
		CHECK(rig_end_transfer(r, action, 0));
		CHECK_STR(r->states[2], "running");
		CHECK(!r->copy_err);
		rig_free(r);
	}
}

TEST(a_change_is_repeated_if_its_volume_is_removed_before_the_leader_knows)
{
	static const char *const events[] = {
		"{'Type':'volume','Action':'destroy','Actor':{'ID':'a'}}\n",
		"{'Type':'volume','Action':'remove','Actor':{'Attributes':{'name':'a'}}}\n",
	};

	for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
		struct rig *r = rig_new();
		struct slice line = slice_of(rig_quote(r, events[i]));

		rig_add_transfer(r, TRANSFER_RESTORE, NULL, "a");
		rig_assign(r);
		CHECK(rig_end_transfer(r, TRANSFER_RESTORE, 0));
		CHECK(!rig_open_job(r, TRANSFER_RESTORE, 0));
		rig_step(r, (struct event){ .kind = EVENT_ENGINE_DATA,
					    .engine_data = { r->events_call, line } });
		rig_advance(r, SOON_MS);
		CHECK(rig_open_job(r, TRANSFER_RESTORE, 0));
		rig_free(r);
	}
}

TEST(a_failed_change_is_reported_again_to_the_next_leader)
{
	struct rig *r = rig_new();

	rig_add_transfer(r, TRANSFER_CLEAR, NULL, "a");
	for (int i = 0; i < 2; i++) {
		r->copy_err = NULL;
		rig_assign(r);
		CHECK(rig_end_transfer(r, TRANSFER_CLEAR, ERR_IN_USE));
		CHECK_STR(r->copy_err, "why");
		CHECK(!rig_open_job(r, TRANSFER_CLEAR, 0));
		rig_open_session(r);
	}
	rig_free(r);
}

/* ---- copies ---- */

static struct rig_job *ask_for_copy(struct rig *r, const char *request)
{
	rig_step(r, (struct event){ .kind = EVENT_TRANSFER_ASKED,
				    .transfer_asked = { SLICE("peer"), slice_of(request) } });
	return rig_open_job(r, TRANSFER_SEND, 0);
}

TEST(a_copy_freezes_all_tasks_of_its_volume_and_a_final_copy_awaits_their_end)
{
	struct rig *r = rig_new();

	rig_add_task(r, "db", "a");
	rig_add_task(r, "backup", "a");
	rig_add_task(r, "other", "b");
	rig_add_transfer(r, TRANSFER_SEND, "0", "a");
	rig_assign(r);
	/* refused: the request lacks "+STEP", the copy's version */
	CHECK(!ask_for_copy(r, "0 7 0"));
	CHECK(ask_for_copy(r, "0 7 0+0"));
	CHECK_INT(rig_open_job(r, TRANSFER_SEND, 0)->writers, 2);
	CHECK(rig_end_transfer(r, TRANSFER_SEND, 0));
	r->transfers[0].task_id = "ticket";
	r->transfers[0].is_final = 1;
	for (int i = 0; i < 2; i++) {
		r->tasks[i].desired_state = TASK_SHUTDOWN;
		rig_assign(r);
		rig_advance(r, MINUTE_MS);
		CHECK_INT(ask_for_copy(r, "ticket 7 1+0") != NULL, i);
	}
	rig_add_task(r, "backup", "a");
	rig_assign(r);
	CHECK(!r->states[3]);
	CHECK(rig_end_transfer(r, TRANSFER_SEND, 0));
	CHECK_STR(r->states[3], "running");
	rig_free(r);
}

TEST(a_silent_engine_does_not_give_up_a_living_task_with_a_bound_volume)
{
	for (int is_bound = 0; is_bound <= 1; is_bound++) {
		struct rig *r = rig_new();

		rig_add_task(r, "db", "a")->awaits_check = is_bound;
		rig_add_transfer(r, is_bound ? TRANSFER_CHECK : TRANSFER_KEEP, "0", "a");
		rig_assign(r);
		CHECK_INT(pass_check(r), is_bound);
		r->is_down = 1;
		rig_lose_engine(r);
		rig_advance(r, 2 * (uint64_t)ENGINE_GRACE_LIVE_MS);
		CHECK_INT(r->gave_up, !is_bound);
		rig_free(r);
	}
}

/* ---- prunes ---- */

static const char *prune_rig(struct rig *r, const char *version, const char *filters)
{
	const char *target = arena_printf(&r->arena, "%s/volumes/prune?filters=%s", version,
					  docker_escape(&r->arena, rig_quote(r, filters)));

	r->status = 0;
	r->answer = NULL;
	r->unused = "{'Volumes':[{'Name':'kept','Driver':'local'},{'Name':'used','Driver':'local'},"
		    "{'Name':'x','Driver':'local','Labels':{'k':'v'},'UsageData':{'Size':5}},"
		    "{'Name':'y','Driver':'local','UsageData':{'Size':-1}},"
		    "{'Name':'nfs','Driver':'local','Options':{'device':':/'}}]}";
	r->unused = r->other_unused ? r->other_unused : r->unused;
	rig_step(r, (struct event){ .kind = EVENT_REQUEST,
				    .request = { .id = 1,
						 .method = SLICE("POST"),
						 .target = slice_of(target) } });
	return r->answer;
}

static void need_two_volumes(struct rig *r)
{
	rig_add_task(r, "db", "used");
	rig_add_transfer(r, TRANSFER_KEEP, "", "other");
	rig_add_transfer(r, TRANSFER_KEEP, "", "kept");
	rig_add_transfer(r, TRANSFER_KEEP, "", "another");
	rig_assign(r);
}

TEST(a_prune_spares_needed_volumes_and_follows_the_filters_of_docker)
{
	static const struct {
		const char *version, *filters, *removed;
		int bytes;
	} cases[] = {
		{ "/v1.41", "", "'x','y'", 5 },
		{ "/v1.47", "{'all':{'true':true}}", "'x','y'", 5 },
		{ "", "{'all':['1'],'label':['k']}", "'x'", 5 },
		{ "/v1.41", "{'label':{'k=w':true}}", "", 0 },
		{ "/v1.41", "{'label!':{'k=v':true}}", "'y'", 0 },
	};
	struct rig *r = rig_new();

	need_two_volumes(r);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *expected =
			arena_printf(&r->arena, "{'VolumesDeleted':[%s],'SpaceReclaimed':%d}",
				     cases[i].removed, cases[i].bytes);

		CHECK_STR(prune_rig(r, cases[i].version, cases[i].filters), rig_quote(r, expected));
	}
	CHECK(!strstr(buf_str(&r->calls), "/volumes/kept"));
	CHECK(strstr(prune_rig(r, "/v1.41", "{'until':['1h']}"), "invalid filter 'until'"));
	CHECK(strstr(prune_rig(r, "/v1.47", "{'all':['yes']}"), "invalid filter 'all'"));
	CHECK(strstr(prune_rig(r, "/v1.41", "{"), "invalid filter"));
	r->other_unused =
		"{'Volumes':[{'Name':'y','Driver':'local'},"
		"{'Name':'kept','Driver':'local','Labels':{'com.docker.volume.anonymous':''}},"
		"{'Name':'x','Driver':'local','Labels':{'com.docker.volume.anonymous':''}}]}";
	CHECK(strstr(prune_rig(r, "/v1.47", ""), "[\"x\"]"));
	rig_free(r);
}

TEST(old_engines_and_podman_prune_named_volumes_for_any_client)
{
	struct rig *r = rig_new_of("{'ApiVersion':'1.41','MinAPIVersion':'1.12'}");

	need_two_volumes(r);
	CHECK(strstr(prune_rig(r, "/v1.44", ""), "[\"x\",\"y\"]"));
	rig_free(r);
	r = rig_new_of("{'ApiVersion':'1.44','MinAPIVersion':'1.24',"
		       "'Components':[{'Name':'Podman Engine'}]}");
	need_two_volumes(r);
	CHECK(strstr(prune_rig(r, "/v1.44", "{'until':['1h']}"), "[\"nfs\",\"x\",\"y\"]"));
	CHECK(strstr(buf_str(&r->calls), "until"));
	/* Podman 5 would list each unused volume for these two filters. */
	CHECK(!strstr(buf_str(&r->calls), "dangling"));
	rig_free(r);
}

#define ANONYMOUS "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

TEST(a_prune_takes_nothing_that_podman_would_spare)
{
	static const struct {
		const char *podman, *filters, *answer;
	} cases[] = {
		{ "5.4.2", "", "['" ANONYMOUS "','x']" },
		{ "6.0.0", "", "['" ANONYMOUS "']" },
		{ "10.1.0", "", "['" ANONYMOUS "']" },
		{ "6.0.0", "{'all':['true']}", "['" ANONYMOUS "','x']" },
		{ "5.4.2", "{'all':['false']}", "['" ANONYMOUS "']" },
		{ "5.4.2", "{'label!':['k=']}", "['" ANONYMOUS "']" },
		{ "6.0.0", "{'all':['1'],'label!':['k','other']}", "['" ANONYMOUS "']" },
		{ "5.4.2", "{'label!':['k*']}", "invalid filter" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char version[200];

		(void)snprintf(version, sizeof(version),
			       "{'ApiVersion':'1.41','MinAPIVersion':'1.24',"
			       "'Components':[{'Name':'Podman Engine','Version':'%s'}]}",
			       cases[i].podman);
		struct rig *r = rig_new_of(version);

		r->other_unused = "{'Volumes':[{'Name':'kept'},{'Name':'x','Labels':{'k':'v'}},"
				  "{'Name':'" ANONYMOUS "'}]}";
		need_two_volumes(r);
		CHECK(strstr(prune_rig(r, "/v1.41", cases[i].filters),
			     rig_quote(r, cases[i].answer)));
		rig_free(r);
	}
}

TEST(a_prune_ignores_no_filter)
{
	static const char *const requests[][2] = {
		{ "/v1.41/volumes/prune", "filters={\"label\":[\"k\"]}" },
		{ "/v1.47/volumes/prune", "filters={\"all\":[\"1\"]}" },
		{ "/v1.41/volumes/prune?Filters=%7B%7D", "" },
	};
	struct rig *r = rig_new();

	need_two_volumes(r);
	CHECK(strstr(prune_rig(r, "/v1.41", "{'all':['false']}"), "\"VolumesDeleted\":[]"));
	for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
		r->status = 0;
		rig_step(r, (struct event){ .kind = EVENT_REQUEST,
					    .request = { .id = 1,
							 .method = SLICE("POST"),
							 .target = slice_of(requests[i][0]),
							 .body = slice_of(requests[i][1]) } });
		CHECK_INT(r->status, 400);
	}
	CHECK(!strstr(buf_str(&r->calls), "DELETE"));
	rig_free(r);
}

TEST(a_prune_waits_for_the_first_assignment)
{
	struct rig *r = rig_new();

	CHECK(!prune_rig(r, "/v1.41", ""));
	rig_advance(r, MINUTE_MS);
	CHECK_INT(r->status, 503);
	CHECK(!prune_rig(r, "/v1.41", ""));
	rig_assign(r);
	CHECK_INT(r->status, REPLY_BY_ENGINE);
	rig_free(r);
}

/* ---- archives ---- */

#define ARCHIVE_ID "abcdefghijklmnopqrstuvwxy"

/* Orders an export or import. Returns the id of the job and of its connection, or 0 if no job has
 * started. */
static uint64_t order_rig_archive(struct rig *r, const char *id, int action)
{
	struct transfer_message x = { .action = action };
	int before = r->job_count;

	x.volumes = strings_with(&r->arena, &x.volumes, "a");
	rig_order(r,
		  &(struct session_order){ .exec = &(struct session_exec){ id, .archive = &x } });
	rig_order(r, &(struct session_order){ .exec = &(struct session_exec){ id, .credit = 8 } });
	return r->job_count > before ? r->jobs[before].id : 0;
}

static void send_rig_output(struct rig *r, uint64_t id)
{
	rig_step(r, (struct event){ .kind = EVENT_ENGINE_DATA,
				    .engine_data = { id, SLICE("\1\0\0\0\0\0\0\3tar") } });
}

TEST(an_archive_has_ended_only_when_both_its_connection_and_its_job_have)
{
	struct rig *r = rig_new();
	uint64_t id = order_rig_archive(r, ARCHIVE_ID, TRANSFER_EXPORT);

	CHECK(rig_end_job(r, rig_open_job(r, TRANSFER_EXPORT, 0), 0, NULL));
	send_rig_output(r, id);
	CHECK_STR(r->output.data, "dGFy");
	rig_step(r, (struct event){ .kind = EVENT_ENGINE_REPLY,
				    .engine_reply = { .id = id, .status = 200 } });
	CHECK(r->output.end && r->output.exit_code && !r->output.err);
	r->output.end = 0;
	id = order_rig_archive(r, ARCHIVE_ID, TRANSFER_STAGE);
	rig_step(r, (struct event){ .kind = EVENT_ENGINE_REPLY,
				    .engine_reply = { .id = id, .status = 200 } });
	CHECK(!r->output.end);
	CHECK(rig_end_job(r, rig_open_job(r, TRANSFER_STAGE, 0), ERR_FULL, "no room"));
	CHECK_STR(r->output.err, "no room");
	rig_free(r);
}

TEST(a_task_that_starts_ends_an_export_only_during_the_capture)
{
	struct rig *r = rig_new();
	uint64_t id;

	rig_add_task(r, "db", "a");
	rig_assign(r);
	id = order_rig_archive(r, ARCHIVE_ID, TRANSFER_EXPORT);
	rig_add_task(r, "other", "b");
	rig_assign(r);
	CHECK(id && !r->output.end);
	rig_add_task(r, "side", "a");
	rig_assign(r);
	CHECK_STR(r->output.err, "a task started while the volume was being read: try again");
	CHECK_INT(r->cancelled_job, id);
	send_rig_output(r, order_rig_archive(r, ARCHIVE_ID, TRANSFER_EXPORT));
	rig_add_task(r, "late", "a");
	rig_assign(r);
	CHECK_STR(r->output.data, "dGFy");
	rig_free(r);
}

TEST(archives_are_limited_and_end_with_their_session)
{
	struct rig *r = rig_new();
	char id[] = ARCHIVE_ID;

	CHECK(!order_rig_archive(r, id, TRANSFER_REMOVE));
	for (id[0] = '0'; order_rig_archive(r, id, TRANSFER_STAGE);)
		id[0]++;
	CHECK_INT(r->job_count, 1 + 8); /* the first is the session's list */
	CHECK(strstr(r->output.err, "too many"));
	rig_step(r, (struct event){ .kind = EVENT_SESSION_DOWN, .session_down.id = r->session });
	CHECK_INT(r->cancelled_job, r->jobs[8].id);
	rig_free(r);
}
