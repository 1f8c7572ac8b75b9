/* Implements sequence_answer.h. */
#include "applets/lib/model/sequence_answer.h"
#include "model_private.h"

static const struct field origin_fields[] = {
	ROW(data_origin, project, "Project", FIELD_STRING, OMIT),
	ROW(data_origin, saved_at, "SavedAt", FIELD_TIME, OMIT),
	ROW(data_origin, secrets, "Secrets", FIELD_LABELS, OMIT),
	ROW(data_origin, variables, "Variables", FIELD_LABELS, OMIT),
	{},
};
const struct table data_origin_table = { "DataOrigin", sizeof(struct data_origin), TABLE_NO_EXTRA,
					 origin_fields };

static const struct field sequence_part_fields[] = {
	ROW(sequence_part, volume, "Volume", FIELD_STRING, 0),
	ROW(sequence_part, node_id, "NodeID", FIELD_STRING, OMIT),
	ROW(sequence_part, staged, "Staged", FIELD_STRING, OMIT),
	ROW(sequence_part, preferred, "Preferred", FIELD_STRING, OMIT),
	ROW(sequence_part, constraints, "Constraints", FIELD_STRINGS, OMIT),
	ROW(sequence_part, database, "Database", FIELD_STRING, OMIT),
	ROW(sequence_part, is_unused, "Unused", FIELD_BOOL, OMIT),
	ROW(sequence_part, other_user, "OtherUser", FIELD_STRING, OMIT),
	{},
};
static const struct table sequence_part_table = { "SequencePart", sizeof(struct sequence_part),
						  TABLE_NO_EXTRA, sequence_part_fields };

static const struct field sequence_request_fields[] = {
	ROW_TABLE(sequence_request, parts, "Parts", FIELD_LIST, 0, &sequence_part_table),
	ROW_TABLE(sequence_request, origin, "Origin", FIELD_POINTER, OMIT, &data_origin_table),
	{},
};
const struct table sequence_request_table = { "SequenceRequest", sizeof(struct sequence_request),
					      TABLE_NO_EXTRA, sequence_request_fields };

static const struct field sequence_plan_fields[] = {
	ROW_TABLE(sequence_plan, parts, "Parts", FIELD_LIST, 0, &sequence_part_table),
	ROW(sequence_plan, notes, "Notes", FIELD_STRINGS, OMIT),
	ROW(sequence_plan, shared, "Shared", FIELD_STRINGS, OMIT),
	ROW(sequence_plan, risks, "Risks", FIELD_STRINGS, OMIT),
	ROW(sequence_plan, services, "Services", FIELD_STRINGS, OMIT),
	{},
};
const struct table sequence_plan_table = { "SequencePlan", sizeof(struct sequence_plan),
					   TABLE_NO_EXTRA, sequence_plan_fields };

static const struct field sequence_progress_fields[] = {
	ROW(sequence_progress, is_running, "Running", FIELD_BOOL, 0),
	ROW(sequence_progress, err, "Err", FIELD_STRING, OMIT),
	ROW_TABLE(sequence_progress, origin, "Origin", FIELD_POINTER, OMIT, &data_origin_table),
	{},
};
const struct table sequence_progress_table = { "SequenceProgress", sizeof(struct sequence_progress),
					       TABLE_NO_EXTRA, sequence_progress_fields };

static const struct field project_export_fields[] = {
	ROW(project_export, volumes, "Volumes", FIELD_STRINGS, 0),
	{},
};
const struct table project_export_table = { "ProjectExport", sizeof(struct project_export),
					    TABLE_NO_EXTRA, project_export_fields };

static const struct field project_secrets_fields[] = {
	ROW(project_secrets, files, "Files", FIELD_LABELS, OMIT),
	ROW(project_secrets, values, "Values", FIELD_LABELS, OMIT),
	ROW(project_secrets, templates, "Templates", FIELD_STRINGS, OMIT),
	{},
};
const struct table project_secrets_table = { "ProjectSecrets", sizeof(struct project_secrets),
					     TABLE_NO_EXTRA, project_secrets_fields };
