/* The tables of move_answer.h. The order of the rows is that of an answer's members. */
#include "applets/lib/model/move_answer.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/project.h"
#include "model_private.h"

static const struct field need_fields[] = {
	ROW(need_answer, service, "Service", FIELD_STRING, 0),
	ROW(need_answer, need, "Need", FIELD_STRING, 0),
	{},
};
static const struct table need_table = { "Need", sizeof(struct need_answer), TABLE_NO_EXTRA,
					 need_fields };

static const struct field project_fields[] = {
	ROW(move_answer, projects, "Projects", FIELD_STRINGS, 0),
	ROW(move_answer, node_id, "NodeID", FIELD_STRING, 0),
	ROW(move_answer, host, "Host", FIELD_STRING, 0),
	ROW(move_answer, from, "From", FIELD_STRING, 0),
	ROW_TABLE(move_answer, needs, "Needs", FIELD_LIST, 0, &need_table),
	ROW(move_answer, services, "Services", FIELD_STRINGS, 0),
	ROW(move_answer, volumes, "Volumes", FIELD_STRINGS, 0),
	ROW(move_answer, is_deployed, "Deployed", FIELD_BOOL, 0),
	ROW(move_answer, is_unchanged, "Unchanged", FIELD_BOOL, 0),
	ROW(move_answer, keeps_old_data, "KeepsOldData", FIELD_BOOL, OMIT),
	{},
};
const struct table move_answer_project_table = { "Move", sizeof(struct move_answer), TABLE_NO_EXTRA,
						 project_fields };

static const struct field volume_fields[] = {
	ROW(move_answer, node_id, "NodeID", FIELD_STRING, 0),
	ROW(move_answer, host, "Host", FIELD_STRING, 0),
	ROW(move_answer, from, "From", FIELD_STRING, 0),
	ROW(move_answer, is_unchanged, "Unchanged", FIELD_BOOL, OMIT),
	ROW(move_answer, keeps_old_data, "KeepsOldData", FIELD_BOOL, OMIT),
	{},
};
const struct table move_answer_volume_table = { "Move", sizeof(struct move_answer), TABLE_NO_EXTRA,
						volume_fields };

static const char *const progress_names[] = {
	[PROJECT_MOVING] = "moving",
	[PROJECT_MOVED] = "moved",
	[PROJECT_NOT_MOVED] = "failed",
	nullptr,
};
static const struct field progress_fields[] = {
	ROW_ENUM(move_progress, state, "State", progress_names, 0),
	ROW(move_progress, node_id, "NodeID", FIELD_STRING, 0),
	ROW(move_progress, host, "Host", FIELD_STRING, 0),
	ROW(move_progress, step, "Step", FIELD_STRING, 0),
	ROW(move_progress, err, "Err", FIELD_STRING, 0),
	{},
};
const struct table move_answer_progress_table = { "MoveProgress", sizeof(struct move_progress),
						  TABLE_NO_EXTRA, progress_fields };

static const char *const outlook_names[] = {
	[OUTLOOK_OTHER] = "",	   [OUTLOOK_STOPS] = "stops",	      [OUTLOOK_BLOCKED] = "blocked",
	[OUTLOOK_MOVES] = "moves", [OUTLOOK_ELSEWHERE] = "elsewhere", nullptr,
};
static const struct field outlook_fields[] = {
	ANSWER_OPEN_ENUM(outlook, kind, "Fate", outlook_names),
	ROW(outlook, host, "Host", FIELD_STRING, 0),
	ROW(outlook, reason, "Reason", FIELD_STRING, 0),
	ROW(outlook, is_held, "Held", FIELD_BOOL, 0),
	{},
};
static const struct table outlook_table = { "Fate", sizeof(struct outlook), TABLE_NO_EXTRA,
					    outlook_fields };

static const struct field forecast_fields[] = {
	ROW(forecast_answer, service_id, "ServiceID", FIELD_STRING, 0),
	ROW(forecast_answer, name, "Name", FIELD_STRING, 0),
	ROW_TABLE(forecast_answer, drain, "Drain", FIELD_STRUCT, 0, &outlook_table),
	ROW_TABLE(forecast_answer, outage, "Outage", FIELD_STRUCT, 0, &outlook_table),
	ROW(forecast_answer, is_with_project, "WithProject", FIELD_BOOL, 0),
	ROW(forecast_answer, project, "Project", FIELD_STRING, OMIT),
	{},
};
const struct table move_answer_forecast_table = { "Forecast", sizeof(struct forecast_answer),
						  TABLE_NO_EXTRA, forecast_fields };

static const char *const planned_names[] = {
	[PLANNED_OTHER] = "",
	[PLANNED_PROJECT] = "project",
	[PLANNED_VOLUME] = "volume",
	nullptr,
};
static const struct field planned_fields[] = {
	ANSWER_OPEN_ENUM(planned_move, kind, "Kind", planned_names),
	ROW(planned_move, name, "Name", FIELD_STRING, 0),
	ROW(planned_move, is_in_use, "InUse", FIELD_BOOL, 0),
	ROW(planned_move, node_id, "NodeID", FIELD_STRING, 0),
	ROW(planned_move, host, "Host", FIELD_STRING, 0),
	ROW(planned_move, obstacle, "Obstacle", FIELD_STRING, 0),
	{},
};
const struct table move_answer_planned_table = { "PlannedMove", sizeof(struct planned_move),
						 TABLE_NO_EXTRA, planned_fields };

static const struct field rebalance_fields[] = {
	ROW(rebalance_move, project, "Name", FIELD_STRING, 0),
	ROW(rebalance_move, from, "From", FIELD_STRING, 0),
	ROW(rebalance_move, node_id, "NodeID", FIELD_STRING, 0),
	ROW(rebalance_move, host, "Host", FIELD_STRING, 0),
	ROW(rebalance_move, hold, "Hold", FIELD_STRING, 0),
	{},
};
const struct table move_answer_rebalance_table = { "RebalanceMove", sizeof(struct rebalance_move),
						   TABLE_NO_EXTRA, rebalance_fields };

static const struct field part_fields[] = {
	ROW(copied_part, name, "Name", FIELD_STRING, 0),
	ROW(copied_part, is_in_use, "InUse", FIELD_BOOL, 0),
	ROW(copied_part, is_whole, "Whole", FIELD_BOOL, 0),
	ROW(copied_part, bytes, "Bytes", FIELD_U64_OPT, 0),
	ROW(copied_part, peer, "Peer", FIELD_STRING, 0),
	ROW(copied_part, peer_free_bytes, "PeerFreeBytes", FIELD_U64_OPT, 0),
	ROW(copied_part, err, "Err", FIELD_STRING, 0),
	{},
};
static const struct table part_table = { "Part", sizeof(struct copied_part), TABLE_NO_EXTRA,
					 part_fields };

static const struct field gap_fields[] = {
	ROW(copy_gap, text, "Text", FIELD_STRING, 0),
	ROW(copy_gap, is_unintended, "Unintended", FIELD_BOOL, 0),
	{},
};
static const struct table gap_table = { "Gap", sizeof(struct copy_gap), TABLE_NO_EXTRA,
					gap_fields };

static const struct field copy_fields[] = {
	ROW(copy_answer, has_data, "HasData", FIELD_BOOL, 0),
	ROW_TABLE(copy_answer, parts, "Parts", FIELD_LIST, 0, &part_table),
	ROW_TABLE(copy_answer, gaps, "Gaps", FIELD_LIST, 0, &gap_table),
	{},
};
const struct table move_answer_copy_table = { "Copy", sizeof(struct copy_answer), TABLE_NO_EXTRA,
					      copy_fields };
