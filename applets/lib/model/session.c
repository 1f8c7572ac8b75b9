/* The tables of session.h. */
#include "applets/lib/model/session.h"
#include "codec/json_plain.h"
#include "applets/lib/model/tracked.h"
#include "applets/lib/model/volume.h"
#include "model_private.h"

static const struct field holding_fields[] = {
	ROW(session_holding, name, "Name", FIELD_STRING, 0),
	ROW(session_holding, generation, "Generation", FIELD_U64, OMIT),
	ROW(session_holding, is_empty, "Empty", FIELD_BOOL, OMIT),
	ROW(session_holding, is_shared, "Shared", FIELD_BOOL, OMIT),
	ROW(session_holding, options, "Options", FIELD_U64, OMIT),
	ROW(session_holding, bytes, "Bytes", FIELD_U64_OPT, OMIT),
	ROW(session_holding, step, "Step", FIELD_U64, OMIT),
	ROW(session_holding, identity, "Identity", FIELD_U64, OMIT),
	ROW(session_holding, is_behind, "Behind", FIELD_BOOL, OMIT),
	ROW(session_holding, displaced, "Displaced", FIELD_STRINGS, OMIT),
	ROW(session_holding, is_off_disk, "OffDisk", FIELD_BOOL, OMIT),
	ROW(session_holding, is_refilled, "Refilled", FIELD_BOOL, OMIT),
	ROW(session_holding, line, "Line", FIELD_U64, OMIT),
	ROW(session_holding, former_bytes, "FormerBytes", FIELD_U64, OMIT),
	ROW(session_holding, edited, "Edited", FIELD_STRINGS, OMIT),
	ROW(session_holding, tracked, "Tracked", FIELD_STRINGS, OMIT),
	ROW_ENUM(session_holding, files, "Files", tie_files_names, OMIT),
	ROW(session_holding, device, "Device", FIELD_STRING, OMIT),
	ROW(session_holding, is_special, "Special", FIELD_BOOL, OMIT),
	ROW(session_holding, replaceable_at, "SpareAt", FIELD_TIME, OMIT),
	{ 0 },
};
const struct table session_holding_table = {
	"Holding", sizeof(struct session_holding), TABLE_NO_EXTRA, holding_fields,
};

static const struct field stored_fields[] = {
	ROW(session_stored, folder, "Folder", FIELD_STRING, 0),
	ROW(session_stored, volumes, "Volumes", FIELD_STRINGS, OMIT),
	ROW(session_stored, generation, "Generation", FIELD_U64, OMIT),
	ROW(session_stored, age_ms, "AgeMs", FIELD_U64, OMIT),
	ROW(session_stored, step, "Step", FIELD_U64, OMIT),
	{ 0 },
};
const struct table session_stored_table = {
	"StoredCopy", sizeof(struct session_stored), TABLE_NO_EXTRA, stored_fields,
};

static const char *const content_state_names[] = {
	"unknown", "unchanged", "changed", "checkout", NULL,
};
static const struct field content_fields[] = {
	ROW(session_content, name, "Name", FIELD_STRING, OMIT),
	ROW(session_content, ending, "Ending", FIELD_STRING, OMIT),
	ROW(session_content, generation, "Generation", FIELD_U64, OMIT),
	ROW(session_content, bytes, "Bytes", FIELD_U64, OMIT),
	ROW_ENUM(session_content, state, "State", content_state_names, OMIT),
	{ 0 },
};
static const struct table content_table = {
	"Content", sizeof(struct session_content), TABLE_NO_EXTRA, content_fields,
};

static const struct field holdings_fields[] = {
	ROW_TABLE(session_holdings, contents, "Contents", FIELD_LIST, OMIT, &content_table),
	ROW_TABLE(session_holdings, copies, "Copies", FIELD_LIST, OMIT, &session_stored_table),
	ROW_TABLE(session_holdings, items, "Items", FIELD_LIST, OMIT, &session_holding_table),
	ROW_TABLE(session_holdings, stored, "Stored", FIELD_LIST, OMIT, &session_holding_table),
	ROW_TABLE(session_holdings, logs, "Logs", FIELD_LIST, SINCE(8), &session_holding_table),
	ROW(session_holdings, store, "Store", FIELD_U64, OMIT),
	ROW(session_holdings, more, "More", FIELD_BOOL, OMIT),
	ROW(session_holdings, is_measured, "Measured", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table session_holdings_table = {
	"Holdings", sizeof(struct session_holdings), TABLE_NO_EXTRA, holdings_fields,
};

static const char *const image_state_names[] = { "held", "coming", "failed", NULL };
static const struct field image_fields[] = {
	ROW(session_image, key, "Key", FIELD_STRING, 0),
	ROW(session_image, config, "Config", FIELD_STRING, OMIT),
	ROW_ENUM(session_image, state, "State", image_state_names, 0),
	ROW(session_image, is_absent, "Absent", FIELD_BOOL, SINCE(8)),
	ROW(session_image, is_local, "Local", FIELD_BOOL, SINCE(8)),
	{ 0 },
};
static const struct table image_table = {
	"Image", sizeof(struct session_image), TABLE_NO_EXTRA, image_fields,
};

static const struct field images_fields[] = {
	ROW_TABLE(session_images, items, "Items", FIELD_LIST, OMIT, &image_table),
	{ 0 },
};
const struct table session_images_table = {
	"Images", sizeof(struct session_images), TABLE_NO_EXTRA, images_fields,
};

static const struct field copied_fields[] = {
	ROW(session_copied, task_id, "TaskID", FIELD_STRING, OMIT),
	ROW(session_copied, generation, "Generation", FIELD_U64, OMIT),
	ROW(session_copied, age_ms, "Age", FIELD_U64, OMIT),
	ROW(session_copied, is_final, "Final", FIELD_BOOL, OMIT),
	ROW(session_copied, err, "Err", FIELD_STRING, OMIT),
	ROW(session_copied, causes, "Causes", FIELD_U64, OMIT),
	ROW(session_copied, step, "Step", FIELD_U64, OMIT),
	ROW(session_copied, is_full, "Full", FIELD_BOOL, OMIT),
	ROW(session_copied, is_draft, "Draft", FIELD_BOOL, OMIT),
	ROW(session_copied, obstacle, "Obstacle", FIELD_STRING, OMIT),
	{ 0 },
};
static const struct table copied_table = {
	"Copied", sizeof(struct session_copied), TABLE_NO_EXTRA, copied_fields,
};

static const char *const stage_names[] = { "question", "answer", "reminder", NULL };
static const struct field round_fields[] = {
	ROW_ENUM(session_round, stage, "Stage", stage_names, SINCE(8)),
	ROW(session_round, id, "ID", FIELD_U64, SINCE(8)),
	ROW(session_round, node_id, "NodeID", FIELD_STRING, SINCE(8)),
	ROW(session_round, asked_at, "AskedAt", FIELD_TIME, SINCE(8)),
	ROW(session_round, patience_ms, "Patience", FIELD_U64, SINCE(8)),
	ROW_TABLE(session_round, copies, "Copies", FIELD_LIST, SINCE(8), &idle_copy_table),
	{ 0 },
};
const struct table session_round_table = {
	"Round", sizeof(struct session_round), TABLE_NO_EXTRA, round_fields,
};

static const struct field assign_fields[] = {
	ROW(session_assign, complete, "Complete", FIELD_BOOL, OMIT),
	ROW(session_assign, more, "More", FIELD_BOOL, OMIT),
	ROW(session_assign, applies_to, "AppliesTo", FIELD_U64, OMIT),
	ROW(session_assign, results_in, "ResultsIn", FIELD_U64, OMIT),
	ROW_TABLE(session_assign, tasks, "Tasks", FIELD_LIST, OMIT, &task_table),
	ROW(session_assign, removed, "Removed", FIELD_STRINGS, OMIT),
	ROW_TABLE(session_assign, networks, "Networks", FIELD_LIST, OMIT, &network_table),
	ROW(session_assign, networks_removed, "NetworksRemoved", FIELD_STRINGS, OMIT),
	ROW(session_assign, netmap, "Netmap", FIELD_STRINGS, OMIT),
	ROW(session_assign, netmap_more, "NetmapMore", FIELD_BOOL, OMIT),
	ROW(session_assign, has_transfers, "HasTransfers", FIELD_BOOL, OMIT),
	ROW_TABLE(session_assign, transfers, "Transfers", FIELD_LIST, OMIT,
		  &transfer_message_table),
	{ 0 },
};
static const struct table assign_table = {
	"SessionAssign", sizeof(struct session_assign), TABLE_NO_EXTRA, assign_fields,
};

static const struct field logs_fields[] = {
	ROW(session_logs, id, "ID", FIELD_U64, 0), ROW(session_logs, flow, "Flow", FIELD_U64, OMIT),
	ROW(session_logs, credit, "Credit", FIELD_U64, OMIT),
	ROW(session_logs, task_id, "TaskID", FIELD_STRING, OMIT),
	ROW(session_logs, check, "Check", FIELD_BOOL, OMIT),
	ROW(session_logs, metrics, "Metrics", FIELD_BOOL, OMIT),
	ROW(session_logs, requests_of, "RequestsOf", FIELD_STRING, SINCE(8)),
	ROW(session_logs, cancel, "Cancel", FIELD_BOOL, OMIT),
	ROW(session_logs, stdout_too, "Stdout", FIELD_BOOL, OMIT),
	ROW(session_logs, stderr_too, "Stderr", FIELD_BOOL, OMIT),
	ROW(session_logs, follow, "Follow", FIELD_BOOL, OMIT),
	ROW(session_logs, details, "Details", FIELD_BOOL, OMIT),
	ROW(session_logs, since, "Since", FIELD_STRING, OMIT),
	ROW(session_logs, tail, "Tail", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table session_logs_table = {
	"SessionLogs", sizeof(struct session_logs), TABLE_NO_EXTRA, logs_fields,
};

static const struct field node_fields[] = {
	ROW_ENUM(session_node, role, "Role", role_names, 0),
	ROW(session_node, managers, "Managers", FIELD_STRINGS, OMIT),
	ROW(session_node, manager_ids, "ManagerIDs", FIELD_STRINGS, OMIT),
	ROW(session_node, trust, "Trust", FIELD_STRING, OMIT),
	ROW(session_node, heartbeat_ms, "Heartbeat", FIELD_U64, OMIT),
	ROW(session_node, is_autonomous, "Autonomous", FIELD_BOOL, OMIT),
	ROW(session_node, limits_logs, "LimitsLogs", FIELD_BOOL, OMIT),
	ROW(session_node, prunes_images, "PrunesImages", FIELD_BOOL, OMIT),
	ROW(session_node, wants_mounts, "WantsMounts", FIELD_BOOL, OMIT),
	ROW(session_node, follows_manager, "FollowsManager", FIELD_BOOL, OMIT),
	ROW(session_node, renew, "Renew", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table session_node_table = {
	"SessionNode", sizeof(struct session_node), TABLE_NO_EXTRA, node_fields,
};

static const struct field payload_fields[] = {
	ROW(session_payload, id, "ID", FIELD_STRING, 0),
	ROW(session_payload, data, "Data", FIELD_STRING, 0),
	ROW(session_payload, is_template, "Template", FIELD_BOOL, OMIT),
	{ 0 },
};
static const struct table payload_table = {
	"SessionPayload", sizeof(struct session_payload), TABLE_NO_EXTRA, payload_fields,
};

static const struct field exec_command_fields[] = {
	ROW(exec_command, cmd, "Cmd", FIELD_STRINGS, OMIT),
	ROW(exec_command, env, "Env", FIELD_STRINGS, OMIT),
	ROW(exec_command, user, "User", FIELD_STRING, OMIT),
	ROW(exec_command, working_dir, "WorkingDir", FIELD_STRING, OMIT),
	ROW(exec_command, tty, "Tty", FIELD_BOOL, OMIT),
	ROW(exec_command, attach_stdin, "AttachStdin", FIELD_BOOL, OMIT),
	ROW(exec_command, attach_stdout, "AttachStdout", FIELD_BOOL, OMIT),
	ROW(exec_command, attach_stderr, "AttachStderr", FIELD_BOOL, OMIT),
	ROW(exec_command, detach, "Detach", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table exec_command_table = {
	"ExecConfig", sizeof(struct exec_command), TABLE_NO_EXTRA, exec_command_fields,
};

static const struct field session_exec_fields[] = {
	ROW(session_exec, id, "ID", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(session_exec, task_id, "TaskID", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(session_exec, credit, "Credit", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(session_exec, cancel, "Cancel", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW_TABLE(session_exec, command, "", FIELD_FLAT, 0, &exec_command_table),
	ROW_TABLE(session_exec, archive, "Archive", FIELD_POINTER, OMIT | FIELD_INTERNAL,
		  &transfer_message_table),
	ROW(session_exec, is_engine, "Engine", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(session_exec, is_raw, "Raw", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(session_exec, data, "Data", FIELD_STRING, OMIT),
	ROW(session_exec, close, "Close", FIELD_BOOL, OMIT),
	ROW(session_exec, height, "Height", FIELD_U64, OMIT),
	ROW(session_exec, width, "Width", FIELD_U64, OMIT),
	{ 0 },
};
const struct table session_exec_table = {
	"Exec", sizeof(struct session_exec), TABLE_NO_EXTRA, session_exec_fields,
};

static const struct field session_upgrade_fields[] = {
	ROW(session_upgrade, id, "ID", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(session_upgrade, version, "Version", FIELD_STRING, OMIT),
	ROW(session_upgrade, offset, "Offset", FIELD_U64, OMIT),
	ROW(session_upgrade, data, "Data", FIELD_STRING, OMIT),
	ROW(session_upgrade, sha256, "SHA256", FIELD_STRING, OMIT),
	ROW(session_upgrade, level, "Level", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(session_upgrade, build, "Build", FIELD_STRING, SINCE(8)),
	{ 0 },
};
const struct table session_upgrade_table = {
	"Upgrade", sizeof(struct session_upgrade), TABLE_NO_EXTRA, session_upgrade_fields,
};

static const struct field session_output_fields[] = {
	ROW(session_output, id, "ID", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(session_output, stream, "Stream", FIELD_STRING, OMIT),
	ROW(session_output, data, "Data", FIELD_STRING, OMIT),
	ROW(session_output, written, "Written", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(session_output, end, "End", FIELD_BOOL, OMIT),
	ROW(session_output, exit_code, "ExitCode", FIELD_I64_OPT, OMIT),
	ROW(session_output, err, "Err", FIELD_STRING, OMIT),
	ROW(session_output, offset, "Offset", FIELD_U64, OMIT),
	{ 0 },
};
const struct table session_output_table = {
	"Output", sizeof(struct session_output), TABLE_NO_EXTRA, session_output_fields,
};

/* Recordings mask members with the name "Data". */
static const struct field keyring_fields[] = {
	ROW(session_keyring, data, "Data", FIELD_STRING, OMIT),
	ROW(session_keyring, acme, "Acme", FIELD_BOOL, OMIT),
	{ 0 },
};
static const struct table keyring_table = {
	"SessionKeyring", sizeof(struct session_keyring), TABLE_NO_EXTRA, keyring_fields,
};

static const struct field needed_fields[] = {
	ROW(session_needed, id, "ID", FIELD_U64, OMIT),
	ROW(session_needed, keys, "Keys", FIELD_STRINGS, OMIT),
	{ 0 },
};
static const struct table needed_table = {
	"Needed", sizeof(struct session_needed), TABLE_NO_EXTRA, needed_fields,
};

static const struct field watch_fields[] = {
	ROW(session_watch, service_ids, "ServiceIDs", FIELD_STRINGS, OMIT),
	{ 0 },
};
static const struct table watch_table = {
	"SessionWatch", sizeof(struct session_watch), TABLE_NO_EXTRA, watch_fields,
};

static const struct field order_fields[] = {
	ROW_TABLE(session_order, assign, "Assign", FIELD_POINTER, OMIT, &assign_table),
	ROW_TABLE(session_order, node, "Node", FIELD_POINTER, OMIT, &session_node_table),
	ROW_TABLE(session_order, keyring, "Keyring", FIELD_POINTER, OMIT, &keyring_table),
	ROW_TABLE(session_order, logs, "Logs", FIELD_POINTER, OMIT, &session_logs_table),
	ROW_TABLE(session_order, exec, "Exec", FIELD_POINTER, OMIT, &session_exec_table),
	ROW_TABLE(session_order, upgrade, "Upgrade", FIELD_POINTER, OMIT, &session_upgrade_table),
	ROW_TABLE(session_order, payload, "Payload", FIELD_POINTER, OMIT, &payload_table),
	ROW(session_order, measure, "Measure", FIELD_STRINGS, OMIT),
	ROW(session_order, count_requests, "CountRequests", FIELD_BOOL, OMIT),
	ROW(session_order, measure_routes, "MeasureRoutes", FIELD_BOOL, SINCE(8)),
	ROW_TABLE(session_order, watch, "Watch", FIELD_POINTER, OMIT, &watch_table),
	ROW(session_order, measure_volumes, "MeasureVolumes", FIELD_BOOL, OMIT),
	ROW(session_order, measure_logs, "MeasureLogs", FIELD_BOOL, SINCE(8)),
	ROW_TABLE(session_order, needed, "Needed", FIELD_POINTER, OMIT, &needed_table),
	ROW_TABLE(session_order, round, "Round", FIELD_POINTER, SINCE(8), &session_round_table),
	ROW(session_order, is_clone, "Clone", FIELD_BOOL, OMIT),
	ROW(session_order, leave, "Leave", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table session_order_table = {
	"SessionOrder", sizeof(struct session_order), TABLE_NO_EXTRA, order_fields,
};

static const struct field status_fields[] = {
	ROW(session_status, task_id, "TaskID", FIELD_STRING, 0),
	ROW_TABLE(session_status, status, "Status", FIELD_STRUCT, 0, &task_status_table),
	{ 0 },
};
static const struct table status_table = {
	"SessionStatus", sizeof(struct session_status), TABLE_NO_EXTRA, status_fields,
};

static const struct field log_fields[] = {
	ROW(session_log, id, "ID", FIELD_U64, 0),
	ROW(session_log, stream, "Stream", FIELD_STRING, OMIT),
	ROW(session_log, data, "Data", FIELD_STRING, OMIT),
	ROW(session_log, end, "End", FIELD_BOOL, OMIT),
	ROW(session_log, err, "Err", FIELD_STRING, OMIT),
	ROW(session_log, is_gone, "Gone", FIELD_BOOL, OMIT),
	ROW(session_log, lacks_details, "NoDetails", FIELD_BOOL, OMIT),
	ROW(session_log, is_broken, "Broken", FIELD_BOOL, OMIT),
	{ 0 },
};
static const struct table log_table = {
	"SessionLog", sizeof(struct session_log), TABLE_NO_EXTRA, log_fields,
};

static const struct field usage_fields[] = {
	ROW(session_usage, task_id, "TaskID", FIELD_STRING, 0),
	ROW(session_usage, cpu_ns, "CPU", FIELD_I64, OMIT),
	ROW(session_usage, memory_bytes, "Memory", FIELD_I64, OMIT),
	{ 0 },
};
static const struct table usage_table = {
	"SessionUsage", sizeof(struct session_usage), TABLE_NO_EXTRA, usage_fields,
};

static const struct field traffic_fields[] = {
	ROW(session_traffic, service_id, "ServiceID", FIELD_STRING, 0),
	ROW(session_traffic, requests, "Requests", FIELD_U64, 0),
	{ 0 },
};
static const struct table traffic_table = {
	"SessionTraffic", sizeof(struct session_traffic), TABLE_NO_EXTRA, traffic_fields,
};

static const struct field answers_fields[] = {
	ROW(session_answers, service_id, "ServiceID", FIELD_STRING, OMIT),
	ROW(session_answers, route, "Route", FIELD_STRING, OMIT),
	ROW(session_answers, answers, "Answers", FIELD_U64, OMIT),
	ROW(session_answers, errors, "Errors", FIELD_U64, OMIT),
	ROW(session_answers, first_ms, "First", FIELD_U64, OMIT),
	ROW(session_answers, last_ms, "Last", FIELD_U64, OMIT),
	ROW(session_answers, is_past, "Past", FIELD_BOOL, OMIT),
	ROW(session_answers, good_ms, "Good", FIELD_U64, OMIT),
	{ 0 },
};
static const struct table answers_table = {
	"SessionAnswers", sizeof(struct session_answers), TABLE_NO_EXTRA, answers_fields,
};

static const struct field figure_fields[] = {
	ROW(session_figure, service_id, "ServiceID", FIELD_STRING, SINCE(8)),
	ROW(session_figure, route, "Route", FIELD_STRING, SINCE(8)),
	ROW(session_figure, requests, "Requests", FIELD_U64, SINCE(8)),
	ROW(session_figure, errors, "Errors", FIELD_U64, SINCE(8)),
	ROW(session_figure, latency, "Latency", FIELD_STRING, SINCE(8)),
	{ 0 },
};
static const struct table figure_table = {
	"SessionFigure", sizeof(struct session_figure), TABLE_NO_EXTRA, figure_fields,
};

static const struct field figures_fields[] = {
	ROW_TABLE(session_figures, items, "Items", FIELD_LIST, SINCE(8), &figure_table),
	ROW(session_figures, is_partial, "Partial", FIELD_BOOL, SINCE(8)),
	{ 0 },
};
static const struct table figures_table = {
	"SessionFigures", sizeof(struct session_figures), TABLE_NO_EXTRA, figures_fields,
};

static const struct field load_fields[] = {
	ROW(session_load, cpu_percent, "CPU", FIELD_U64, OMIT),
	ROW(session_load, memory_used, "MemoryUsed", FIELD_U64, OMIT),
	ROW(session_load, memory_bytes, "Memory", FIELD_U64, OMIT),
	ROW(session_load, disk_used, "DiskUsed", FIELD_U64, OMIT),
	ROW(session_load, disk_bytes, "Disk", FIELD_U64, OMIT),
	ROW(session_load, cert_left_s, "CertLeft", FIELD_U64, OMIT),
	{ 0 },
};
static const struct table load_table = {
	"SessionLoad", sizeof(struct session_load), TABLE_NO_EXTRA, load_fields,
};

static const struct field problem_fields[] = {
	ROW(problem, kind, "Kind", FIELD_STRING, 0),
	ROW(problem, subject, "Subject", FIELD_STRING, OMIT),
	ROW(problem, detail, "Detail", FIELD_STRING, OMIT),
	{ 0 },
};
static const struct table problem_table = {
	"Problem", sizeof(struct problem), TABLE_NO_EXTRA, problem_fields,
};

static const struct field problems_fields[] = {
	ROW_TABLE(session_problems, items, "Items", FIELD_LIST, OMIT, &problem_table),
	ROW_TABLE(session_problems, strays, "Strays", FIELD_LIST, OMIT, &problem_table),
	{ 0 },
};
static const struct table problems_table = {
	"SessionProblems", sizeof(struct session_problems), TABLE_NO_EXTRA, problems_fields,
};

/* NodeMessage is written even if empty: "" means that the engine answers. */
static const struct field report_fields[] = {
	ROW_TABLE(session_report, statuses, "Statuses", FIELD_LIST, OMIT, &status_table),
	ROW_TABLE(session_report, description, "Description", FIELD_POINTER, OMIT,
		  &node_description_table),
	ROW(session_report, node_message, "NodeMessage", FIELD_STRING, 0),
	ROW(session_report, gave_up, "GaveUp", FIELD_BOOL, OMIT),
	ROW_TABLE(session_report, log, "Log", FIELD_POINTER, OMIT, &log_table),
	ROW_TABLE(session_report, output, "Output", FIELD_POINTER, OMIT, &session_output_table),
	ROW_TABLE(session_report, usage, "Usage", FIELD_POINTER, OMIT, &usage_table),
	ROW_TABLE(session_report, copied, "Copied", FIELD_POINTER, OMIT, &copied_table),
	ROW_TABLE(session_report, round, "Round", FIELD_POINTER, SINCE(8), &session_round_table),
	ROW_TABLE(session_report, backup, "Backup", FIELD_POINTER, OMIT, &restic_report_table),
	ROW_TABLE(session_report, holdings, "Holdings", FIELD_POINTER, OMIT,
		  &session_holdings_table),
	ROW_TABLE(session_report, images, "Images", FIELD_POINTER, OMIT, &session_images_table),
	ROW(session_report, asks_images, "AsksImages", FIELD_U64, OMIT),
	ROW_TABLE(session_report, traffic, "Traffic", FIELD_LIST, OMIT, &traffic_table),
	ROW_TABLE(session_report, answers, "Answers", FIELD_LIST, OMIT, &answers_table),
	ROW_TABLE(session_report, figures, "Figures", FIELD_POINTER, SINCE(8), &figures_table),
	ROW_TABLE(session_report, load, "Load", FIELD_POINTER, OMIT, &load_table),
	ROW_TABLE(session_report, problems, "Problems", FIELD_POINTER, OMIT, &problems_table),
	ROW_TABLE(session_report, attach, "Attach", FIELD_LIST, OMIT, &task_table),
	ROW(session_report, clone_name, "Clone", FIELD_STRING, OMIT),
	ROW(session_report, stopped, "Stopped", FIELD_STRINGS, OMIT),
	ROW(session_report, served, "Served", FIELD_STRINGS, OMIT),
	ROW(session_report, has_stopped, "HasStopped", FIELD_BOOL, OMIT),
	ROW(session_report, resync, "Resync", FIELD_BOOL, OMIT),
	ROW(session_report, left, "Left", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table session_report_table = {
	"SessionReport", sizeof(struct session_report), TABLE_NO_EXTRA, report_fields,
};

void session_add_bytes(struct buf *message, struct slice bytes)
{
	if (bytes.len)
		buf_add_char(message, '\0');
	buf_add_slice(message, bytes);
}

struct slice session_cut_bytes(struct slice *message)
{
	struct slice bytes = *message;

	*message = slice_cut(&bytes, '\0');
	return bytes;
}

int session_report_fits(struct slice report)
{
	const size_t bytes = session_cut_bytes(&report).len;
	size_t values = 1;

	for (size_t i = 0; i < report.len; i++) {
		char c = report.data[i];

		if (c != '"') {
			values += c == ',' || c == '[' || c == '{';
			continue;
		}
		i += json_plain_length(slice_skip(report, i + 1));
		for (i++; i < report.len && report.data[i] != '"'; i++) {
			if (report.data[i] == '\\')
				i++;
		}
	}
	return report.len + bytes <= SESSION_REPORT_MAX && values <= SESSION_VALUES_MAX;
}
