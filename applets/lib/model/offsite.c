/* The tables of offsite.h, and the repositories' passwords. */
#include "applets/lib/model/offsite.h"
#include "base/mem.h"
#include "crypt/sha256.h"
#include "crypt/token.h"
#include "model_private.h"

static const char *const stage_names[] = { "wanted",	"staged",   "importing", "restored",
					   "reverting", "reverted", NULL };
static const char *const phase_names[] = { "fetching", "switching", "reverting", "stuck", NULL };
static const char *const step_names[] = { "begin", "parts", "service", "clean", NULL };
static const char *const restore_test_stage_names[] = { "runs", "copies", "tells", NULL };
const char *const offsite_outcome_names[] = { "untried", "passed", "failed", NULL };

static const struct field settings_fields[] = {
	ROW(offsite_settings, destination, "Destination", FIELD_STRING, OMIT),
	ROW(offsite_settings, image, "Image", FIELD_STRING, OMIT),
	ROW(offsite_settings, secret, "Secret", FIELD_STRING, OMIT),
	ROW(offsite_settings, credentials, "Data", FIELD_STRING, OMIT | FIELD_HIDDEN),
	ROW(offsite_settings, schedule, "Schedule", FIELD_STRING, OMIT),
	ROW(offsite_settings, zone, "Zone", FIELD_STRING, OMIT),
	ROW(offsite_settings, keep, "Keep", FIELD_STRING, OMIT),
	ROW(offsite_settings, deadline_ns, "Deadline", FIELD_I64, OMIT),
	ROW(offsite_settings, is_append_only, "AppendOnly", FIELD_BOOL_OPT, OMIT),
	ROW(offsite_settings, takes_over, "TakeOver", FIELD_BOOL, OMIT),
	ROW(offsite_settings, wants_new_key, "NewKey", FIELD_BOOL, OMIT),
	ROW(offsite_settings, new_key, "Key", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(offsite_settings, upload_rate, "UploadRate", FIELD_U64_OPT, OMIT),
	ROW(offsite_settings, read_share, "ReadShare", FIELD_STRING, OMIT),
	ROW(offsite_settings, verify_schedule, "VerifySchedule", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table offsite_settings_table = { "OffsiteSettings", sizeof(struct offsite_settings),
					      TABLE_NO_EXTRA, settings_fields };

static const struct field host_fields[] = {
	ROW(offsite_host, id, "ID", FIELD_STRING, OMIT),
	ROW(offsite_host, name, "Name", FIELD_STRING, OMIT),
	ROW(offsite_host, labels, "Labels", FIELD_LABELS, OMIT),
	ROW(offsite_host, heir, "Heir", FIELD_STRING, OMIT),
	{ 0 },
};
static const struct table offsite_host_table = { "OffsiteHost", sizeof(struct offsite_host),
						 TABLE_NO_EXTRA, host_fields };

static const struct field recovery_fields[] = {
	ROW_TABLE(offsite_recovery, hosts, "Hosts", FIELD_LIST, OMIT, &offsite_host_table),
	ROW(offsite_recovery, nodes, "Nodes", FIELD_U64, OMIT),
	ROW(offsite_recovery, until, "Until", FIELD_TIME, OMIT),
	ROW(offsite_recovery, is_placed, "Placed", FIELD_BOOL, OMIT),
	{ 0 },
};
static const struct table offsite_recovery_table = { "OffsiteRecovery",
						     sizeof(struct offsite_recovery),
						     TABLE_NO_EXTRA, recovery_fields };

static const struct field result_fields[] = {
	ROW(offsite_service_result, service, "Service", FIELD_STRING, 0),
	ROW_ENUM(offsite_service_result, outcome, "Outcome", offsite_outcome_names, 0),
	ROW(offsite_service_result, reason, "Reason", FIELD_STRING, OMIT),
	ROW(offsite_service_result, lines, "Lines", FIELD_STRINGS, OMIT),
	{ 0 },
};
static const struct table result_table = { "OffsiteResult", sizeof(struct offsite_service_result),
					   TABLE_NO_EXTRA, result_fields };

static const struct field test_result_fields[] = {
	ROW(offsite_test_result, repository, "Repository", FIELD_STRING, OMIT),
	ROW(offsite_test_result, ended_at, "EndedAt", FIELD_TIME, OMIT),
	ROW(offsite_test_result, run_at, "RunAt", FIELD_TIME, OMIT),
	ROW(offsite_test_result, err, "Err", FIELD_STRING, OMIT),
	ROW(offsite_test_result, untried, "Untried", FIELD_STRINGS, OMIT),
	ROW(offsite_test_result, succeeded_at, "SucceededAt", FIELD_TIME, OMIT),
	ROW_TABLE(offsite_test_result, results, "Results", FIELD_LIST, OMIT, &result_table),
	ROW(offsite_test_result, passed, "Passed", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(offsite_test_result, empty, "Empty", FIELD_STRINGS, OMIT),
	{ 0 },
};
static const struct table test_result_table = { "OffsiteVerdict",
						sizeof(struct offsite_test_result), TABLE_NO_EXTRA,
						test_result_fields };

static const struct field bind_copy_fields[] = {
	ROW(offsite_copy, source, "Source", FIELD_STRING, 0),
	ROW(offsite_copy, path, "Path", FIELD_STRING, OMIT),
	ROW(offsite_copy, flaw, "Flaw", FIELD_STRING, OMIT),
	ROW(offsite_copy, is_from_backup, "FromBackup", FIELD_BOOL, OMIT),
	{ 0 },
};
static const struct table bind_copy_table = { "OffsiteCopy", sizeof(struct offsite_copy),
					      TABLE_NO_EXTRA, bind_copy_fields };

static const struct field verification_fields[] = {
	ROW(offsite_verification, repositories, "Repositories", FIELD_STRINGS, OMIT),
	ROW(offsite_verification, services, "Services", FIELD_STRINGS, OMIT),
	ROW_ENUM(offsite_verification, step, "Step", step_names, 0),
	ROW(offsite_verification, step_at, "StepAt", FIELD_TIME, OMIT),
	ROW(offsite_verification, service_id, "ServiceID", FIELD_STRING, OMIT),
	ROW_TABLE(offsite_verification, test_result, "Verdict", FIELD_STRUCT, 0,
		  &test_result_table),
	ROW_ENUM(offsite_verification, stage, "Stage", restore_test_stage_names,
		 OMIT | FIELD_INTERNAL),
	ROW(offsite_verification, node_id, "NodeID", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW_TABLE(offsite_verification, copies, "Copies", FIELD_LIST, OMIT | FIELD_INTERNAL,
		  &bind_copy_table),
	ROW(offsite_verification, digest, "Digest", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(offsite_verification, is_second, "Second", FIELD_BOOL, OMIT),
	ROW(offsite_verification, is_dry_run, "DryRun", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	{ 0 },
};
static const struct table verification_table = { "OffsiteVerification",
						 sizeof(struct offsite_verification),
						 TABLE_NO_EXTRA, verification_fields };

static const struct field plan_fields[] = {
	ROW(offsite_plan, is_on, "On", FIELD_BOOL, OMIT),
	ROW_TABLE(offsite_plan, settings, "Settings", FIELD_STRUCT, 0, &offsite_settings_table),
	ROW_TABLE(offsite_plan, pending, "Trial", FIELD_POINTER, OMIT, &offsite_settings_table),
	ROW(offsite_plan, pending_err, "TrialErr", FIELD_STRING, OMIT),
	ROW(offsite_plan, key, "Key", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(offsite_plan, era, "Era", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(offsite_plan, since, "Since", FIELD_TIME, OMIT),
	ROW(offsite_plan, run_at, "RunAt", FIELD_TIME, OMIT),
	ROW(offsite_plan, ended_at, "EndedAt", FIELD_TIME, OMIT),
	ROW(offsite_plan, is_retry, "Retry", FIELD_BOOL, OMIT),
	ROW(offsite_plan, is_wanted, "Wanted", FIELD_BOOL, OMIT),
	ROW(offsite_plan, wants_all_read, "WantsAllRead", FIELD_BOOL, OMIT),
	ROW(offsite_plan, reads_all, "ReadsAll", FIELD_BOOL, OMIT),
	ROW(offsite_plan, is_recovered, "Recovered", FIELD_BOOL, OMIT),
	ROW_TABLE(offsite_plan, recovery, "Recovery", FIELD_POINTER, OMIT, &offsite_recovery_table),
	ROW(offsite_plan, writer, "Writer", FIELD_STRING, OMIT),
	ROW(offsite_plan, accepted, "Accepted", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(offsite_plan, foreign_writer, "Rival", FIELD_STRING, OMIT),
	ROW(offsite_plan, serial, "Serial", FIELD_U64, OMIT),
	ROW(offsite_plan, is_probed, "Probed", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(offsite_plan, outage, "Outage", FIELD_STRING, OMIT),
	ROW_TABLE(offsite_plan, verification, "Verification", FIELD_POINTER, OMIT,
		  &verification_table),
	ROW(offsite_plan, verify_from, "VerifyFrom", FIELD_TIME, OMIT),
	ROW(offsite_plan, is_verify_cancelled, "VerifyCancelled", FIELD_BOOL, OMIT),
	ROW_TABLE(offsite_plan, test_results, "Verdicts", FIELD_LIST, OMIT, &test_result_table),
	ROW(offsite_plan, sweep_asked_at, "SweepAskedAt", FIELD_TIME, OMIT | FIELD_INTERNAL),
	ROW(offsite_plan, wanted_only, "WantedOnly", FIELD_STRINGS, OMIT | SINCE(8)),
	ROW(offsite_plan, only, "Only", FIELD_STRING, OMIT | SINCE(8)),
	ROW(offsite_plan, swarm_run_at, "SwarmRunAt", FIELD_TIME, OMIT | SINCE(8)),
	ROW(offsite_plan, swarm_ended_at, "SwarmEndedAt", FIELD_TIME, OMIT | SINCE(8)),
	{ 0 },
};
const struct table offsite_plan_table = { "OffsitePlan", sizeof(struct offsite_plan),
					  TABLE_NO_EXTRA, plan_fields };

static const struct field part_fields[] = {
	ROW_ENUM(offsite_part, kind, "Kind", restic_kind_names, 0),
	ROW(offsite_part, name, "Name", FIELD_STRING, OMIT),
	ROW(offsite_part, run_at, "RunAt", FIELD_TIME, OMIT),
	ROW(offsite_part, err, "Err", FIELD_STRING, OMIT),
	ROW(offsite_part, is_needless, "Needless", FIELD_BOOL, OMIT),
	ROW(offsite_part, asked, "Asked", FIELD_STRINGS, OMIT),
	ROW(offsite_part, captured_on, "CapturedOn", FIELD_STRING, OMIT),
	ROW(offsite_part, doubt, "Doubt", FIELD_STRING, OMIT),
	ROW(offsite_part, replaces, "Replaces", FIELD_STRINGS, OMIT),
	ROW(offsite_part, captured_at, "CapturedAt", FIELD_TIME, OMIT),
	ROW(offsite_part, excused, "Excused", FIELD_STRING, OMIT),
	ROW(offsite_part, is_empty, "Empty", FIELD_BOOL, OMIT),
	ROW(offsite_part, had_files, "HadFiles", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	{ 0 },
};
static const struct table offsite_part_table = { "OffsitePart", sizeof(struct offsite_part),
						 TABLE_NO_EXTRA, part_fields };

static const struct field snapshot_fields[] = {
	ROW(offsite_snapshot, id, "ID", FIELD_STRING, OMIT),
	ROW_ENUM(offsite_snapshot, kind, "Kind", restic_kind_names, 0),
	ROW(offsite_snapshot, names, "Names", FIELD_STRINGS, OMIT),
	ROW(offsite_snapshot, run_at, "RunAt", FIELD_TIME, OMIT),
	ROW(offsite_snapshot, node_id, "NodeID", FIELD_STRING, OMIT),
	ROW(offsite_snapshot, bytes, "Bytes", FIELD_U64, OMIT),
	ROW(offsite_snapshot, added_bytes, "AddedBytes", FIELD_U64, OMIT),
	ROW(offsite_snapshot, is_partial, "Partial", FIELD_BOOL, OMIT),
	ROW(offsite_snapshot, serial, "Serial", FIELD_U64, OMIT),
	ROW(offsite_snapshot, captured_at, "CapturedAt", FIELD_TIME, OMIT),
	ROW(offsite_snapshot, only, "Only", FIELD_STRING, OMIT | SINCE(8)),
	{ 0 },
};
static const struct table offsite_snapshot_table = { "OffsiteSnapshot",
						     sizeof(struct offsite_snapshot),
						     TABLE_NO_EXTRA, snapshot_fields };

static const struct field run_part_fields[] = {
	ROW_ENUM(offsite_run_part, kind, "Kind", restic_kind_names, OMIT),
	ROW(offsite_run_part, name, "Name", FIELD_STRING, OMIT),
	ROW(offsite_run_part, key, "Key", FIELD_STRING, OMIT),
	ROW(offsite_run_part, dump, "Dump", FIELD_STRING, OMIT),
	ROW(offsite_run_part, is_empty, "Empty", FIELD_BOOL, OMIT),
	ROW(offsite_run_part, has_volumes, "HasVolumes", FIELD_BOOL, OMIT),
	ROW(offsite_run_part, pgdata, "PGDATA", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(offsite_run_part, options, "Options", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	{ 0 },
};
static const struct table run_part_table = { "OffsiteRunPart", sizeof(struct offsite_run_part),
					     TABLE_NO_EXTRA, run_part_fields };

static const struct field run_fields[] = {
	ROW(offsite_run, serial, "Serial", FIELD_U64, OMIT),
	ROW(offsite_run, run_at, "RunAt", FIELD_TIME, OMIT),
	ROW_TABLE(offsite_run, parts, "Parts", FIELD_LIST, OMIT, &run_part_table),
	ROW(offsite_run, has_services, "Services", FIELD_BOOL, OMIT),
	ROW(offsite_run, mounts, "Mounts", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(offsite_run, secrets, "Secrets", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(offsite_run, variables, "Variables", FIELD_LABELS, SINCE(8) | FIELD_INTERNAL),
	{ 0 },
};
static const struct table run_table = { "OffsiteRun", sizeof(struct offsite_run), TABLE_NO_EXTRA,
					run_fields };

static const struct field job_fields[] = {
	ROW(offsite_job, id, "ID", FIELD_STRING, OMIT),
	ROW(offsite_job, node_id, "NodeID", FIELD_STRING, OMIT),
	ROW(offsite_job, began_at, "BeganAt", FIELD_TIME, OMIT),
	ROW_TABLE(offsite_job, order, "Order", FIELD_STRUCT, 0, &restic_order_table),
	{ 0 },
};
static const struct table offsite_job_table = { "OffsiteJob", sizeof(struct offsite_job),
						TABLE_NO_EXTRA, job_fields };

static const struct field request_fields[] = {
	ROW_TABLE(restore_request, part, "Part", FIELD_STRUCT, 0, &restic_part_table),
	ROW(restore_request, snapshot, "Snapshot", FIELD_STRING, OMIT),
	{ "Stage", FIELD_ENUM, .offset = offsetof(struct restore_request, stage),
	  .names = stage_names },
	ROW(restore_request, node_id, "NodeID", FIELD_STRING, OMIT),
	ROW(restore_request, folder, "Folder", FIELD_STRING, OMIT),
	ROW(restore_request, generation, "Generation", FIELD_U64, OMIT),
	ROW(restore_request, is_emptied, "Emptied", FIELD_BOOL, OMIT),
	ROW(restore_request, had_data, "HadData", FIELD_BOOL, OMIT),
	ROW(restore_request, lost_home, "LostHome", FIELD_STRING, OMIT),
	ROW(restore_request, err, "Err", FIELD_STRING, OMIT),
	ROW(restore_request, is_spare, "Spare", FIELD_BOOL, OMIT),
	ROW(restore_request, is_fallback, "Fallback", FIELD_BOOL, OMIT),
	ROW(restore_request, first_generation, "FirstGeneration", FIELD_U64, OMIT),
	{ 0 },
};
static const struct table restore_request_table = { "OffsiteWish", sizeof(struct restore_request),
						    TABLE_NO_EXTRA, request_fields };

static const struct field restore_fields[] = {
	ROW_ENUM(offsite_restore, phase, "Phase", phase_names, OMIT),
	ROW(offsite_restore, source, "Source", FIELD_STRING, OMIT),
	ROW(offsite_restore, is_requested, "Requested", FIELD_BOOL, OMIT),
	ROW(offsite_restore, is_blank, "Blank", FIELD_BOOL, OMIT),
	ROW(offsite_restore, awaits_services, "Awaits", FIELD_TIME, OMIT),
	ROW(offsite_restore, failures, "Failures", FIELD_U64, OMIT),
	ROW(offsite_restore, is_staged, "Staged", FIELD_BOOL, SINCE(8)),
	ROW(offsite_restore, era, "Era", FIELD_U64, SINCE(8)),
	{ 0 },
};
static const struct table restore_table = { "OffsiteRestore", sizeof(struct offsite_restore),
					    TABLE_NO_EXTRA, restore_fields };

static const struct field repository_fields[] = {
	ROW_TABLE(repository, meta, NULL, FIELD_FLAT, 0, &meta_table),
	ROW(repository, name, "Name", FIELD_STRING, OMIT),
	ROW_TABLE(repository, plan, "Plan", FIELD_POINTER, OMIT, &offsite_plan_table),
	ROW_TABLE(repository, parts, "Parts", FIELD_LIST, OMIT, &offsite_part_table),
	ROW_TABLE(repository, snapshots, "Snapshots", FIELD_LIST, OMIT, &offsite_snapshot_table),
	ROW(repository, expired, "Expired", FIELD_STRINGS, OMIT),
	ROW_TABLE(repository, job, "Job", FIELD_POINTER, OMIT, &offsite_job_table),
	ROW(repository, checked_at, "CheckedAt", FIELD_TIME, OMIT),
	ROW(repository, pruned_at, "PrunedAt", FIELD_TIME, OMIT),
	ROW(repository, checks, "Checks", FIELD_U64, OMIT),
	ROW(repository, reads_all, "ReadsAll", FIELD_BOOL, OMIT),
	ROW(repository, err, "Err", FIELD_STRING, OMIT),
	ROW_TABLE(repository, requests, "Wishes", FIELD_LIST, OMIT, &restore_request_table),
	ROW(repository, restore_err, "RestoreErr", FIELD_STRING, OMIT),
	ROW(repository, restore_at, "RestoreAt", FIELD_TIME, OMIT),
	ROW_TABLE(repository, restore, "Restore", FIELD_STRUCT, OMIT, &restore_table),
	ROW_TABLE(repository, runs, "Runs", FIELD_LIST, OMIT, &run_table),
	ROW_TABLE(repository, elsewhere, "Elsewhere", FIELD_LIST, OMIT, &offsite_snapshot_table),
	ROW(repository, restore_warnings, "RestoreWarnings", FIELD_STRINGS, OMIT),
	ROW(repository, swept_at, "SweptAt", FIELD_TIME, OMIT),
	ROW(repository, image_volumes, "ImageVolumes", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(repository, forgotten, "Forgotten", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(repository, filled, "Filled", FIELD_STRINGS, SINCE(8)),
	ROW(repository, kept, "Kept", FIELD_STRINGS, SINCE(8)),
	{ 0 },
};
const struct table repository_table = { "Repository", sizeof(struct repository), TABLE_NO_EXTRA,
					repository_fields };

int offsite_parse_from(const char *text, enum offsite_from *out, struct errmsg *msg)
{
	static const char *const names[] = { "", "volumes", "dump", "either" };

	for (enum offsite_from from = OFFSITE_FROM_BEST; from <= OFFSITE_FROM_EITHER; from++) {
		if (slice_is(slice_of(text), names[from])) {
			*out = from;
			return 0;
		}
	}
	return errmsg_set(msg, ERR_INVALID, "--from: must be volumes, dump or either");
}

enum offsite_outcome offsite_outcome_of(const struct offsite_test_result *result)
{
	if (result->err)
		return OFFSITE_FAILED;
	return result->succeeded_at == result->ended_at ? OFFSITE_PASSED : OFFSITE_UNTRIED;
}

struct offsite_span offsite_last_swarm_run(const struct offsite_plan *plan)
{
	return plan->only ? (struct offsite_span){ plan->swarm_run_at, plan->swarm_ended_at } :
			    (struct offsite_span){ plan->run_at, plan->ended_at };
}

const char *offsite_target(const struct restore_request *request)
{
	return request->part.target ? request->part.target : request->part.name;
}

bool offsite_is_restore_test(const char *name)
{
	const struct slice text = slice_of(name);

	return slice_is(text, RESTORE_TEST_SERVICE) || slice_is(text, RESTORE_TEST_REPOSITORY) ||
	       slice_has_prefix(text, RESTORE_TEST_SERVICE ".");
}

const char *offsite_password(struct arena *a, const char *key, const char *repository)
{
	char *text = arena_new(a, UNLOCK_TEXT_LEN + 1);
	struct seal_key derived;

	if (slice_is(slice_of(repository), OFFSITE_STATE))
		return key;
	sha256_hmac(slice_of(key), slice_of(repository), derived.bytes);
	unlock_build(&derived, text);
	mem_wipe(&derived, sizeof(derived));
	return text;
}
