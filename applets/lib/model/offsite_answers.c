/* Implements offsite_answers.h. The order of the rows is that of the answers. */
#include "applets/lib/model/offsite_answers.h"
#include "base/timefmt.h"
#include "model_private.h"

static const char *const gap_names[] = { "", "named", "failing", nullptr };

static const struct field part_status_fields[] = {
	ROW(offsite_part_status, title, "Title", FIELD_STRING, 0),
	ROW(offsite_part_status, repository, "Repository", FIELD_STRING, 0),
	ROW(offsite_part_status, saved_at, "SavedAt", FIELD_STRING, 0),
	ROW(offsite_part_status, bytes, "Bytes", FIELD_U64_OPT, 0),
	ROW(offsite_part_status, omitted, "Omitted", FIELD_STRING, 0),
	ROW(offsite_part_status, err, "Err", FIELD_STRING, 0),
	ROW(offsite_part_status, repository_err, "RepositoryErr", FIELD_STRING, 0),
	ROW_ENUM(offsite_part_status, gap, "Gap", gap_names, OMIT),
	ROW(offsite_part_status, outside, "Outside", FIELD_STRING, OMIT),
	ROW(offsite_part_status, is_loose, "Loose", FIELD_BOOL, OMIT),
	ROW(offsite_part_status, is_dumped, "Dumped", FIELD_BOOL, OMIT),
	ROW(offsite_part_status, excused, "Excused", FIELD_STRING, OMIT),
	ROW(offsite_part_status, is_empty, "Empty", FIELD_BOOL, OMIT),
	ROW(offsite_part_status, had_files, "HadFiles", FIELD_BOOL, OMIT),
	ROW(offsite_part_status, obstacle, "Obstacle", FIELD_STRING, OMIT),
	{},
};
const struct table offsite_part_status_table = { "OffsitePartStatus",
						 sizeof(struct offsite_part_status), TABLE_NO_EXTRA,
						 part_status_fields };

static const struct field repository_status_fields[] = {
	ROW(offsite_repository_status, name, "Name", FIELD_STRING, 0),
	ROW(offsite_repository_status, activity, "Doing", FIELD_STRING, 0),
	ROW(offsite_repository_status, progress, "Progress", FIELD_STRING, 0),
	ROW(offsite_repository_status, restoring, "Restoring", FIELD_U64, 0),
	ROW(offsite_repository_status, restore_err, "RestoreErr", FIELD_STRING, 0),
	ROW(offsite_repository_status, err, "Err", FIELD_STRING, 0),
	ROW(offsite_repository_status, is_reverting, "Reverting", FIELD_BOOL, OMIT),
	ROW(offsite_repository_status, warnings, "Warnings", FIELD_STRINGS, OMIT),
	{},
};
static const struct table repository_status_table = { "OffsiteRepositoryStatus",
						      sizeof(struct offsite_repository_status),
						      TABLE_NO_EXTRA, repository_status_fields };

static const struct field status_fields[] = {
	ROW_TABLE(offsite_status, plan, "Plan", FIELD_STRUCT, 0, &offsite_plan_table),
	ROW(offsite_status, next_run, "NextRun", FIELD_STRING, 0),
	ROW(offsite_status, drill, "Drill", FIELD_STRING, OMIT),
	ROW(offsite_status, is_sealed, "Sealed", FIELD_BOOL, OMIT),
	ROW_TABLE(offsite_status, parts, "Parts", FIELD_LIST, 0, &offsite_part_status_table),
	ROW_TABLE(offsite_status, repositories, "Repositories", FIELD_LIST, 0,
		  &repository_status_table),
	{},
};
const struct table offsite_status_table = { "OffsiteStatus", sizeof(struct offsite_status),
					    TABLE_NO_EXTRA, status_fields };

/* For a list of texts that may be empty or absent. */
static const struct field texts_fields[] = { { .name = "", .kind = FIELD_STRINGS }, {} };
static const struct table texts_table = { "Texts", sizeof(struct strings), TABLE_NO_EXTRA,
					  texts_fields };

static const struct field restore_answer_fields[] = {
	ROW(offsite_restore_answer, repository, "Repository", FIELD_STRING, 0),
	ROW(offsite_restore_answer, state, "State", FIELD_STRING, OMIT),
	ROW(offsite_restore_answer, notes, "Notes", FIELD_STRINGS, 0),
	ROW(offsite_restore_answer, is_shortened, "Shortened", FIELD_BOOL, OMIT),
	ROW_TABLE(offsite_restore_answer, shared, "Shared", FIELD_POINTER, 0, &texts_table),
	ROW_TABLE(offsite_restore_answer, risks, "Risks", FIELD_POINTER, 0, &texts_table),
	ROW_TABLE(offsite_restore_answer, services, "Services", FIELD_POINTER, 0, &texts_table),
	ROW_TABLE(offsite_restore_answer, volumes, "Volumes", FIELD_POINTER, 0, &texts_table),
	{},
};
const struct table offsite_restore_answer_table = { "OffsiteRestoreAnswer",
						    sizeof(struct offsite_restore_answer),
						    TABLE_NO_EXTRA, restore_answer_fields };

static const struct field verify_answer_fields[] = {
	ROW(offsite_verify_answer, repository, "Repository", FIELD_STRING, 0),
	{},
};
const struct table offsite_verify_answer_table = { "OffsiteVerifyAnswer",
						   sizeof(struct offsite_verify_answer),
						   TABLE_NO_EXTRA, verify_answer_fields };

static const struct field key_answer_fields[] = {
	ROW(offsite_key_answer, key, "Key", FIELD_STRING, 0),
	{},
};
const struct table offsite_key_answer_table = { "OffsiteKeyAnswer",
						sizeof(struct offsite_key_answer), TABLE_NO_EXTRA,
						key_answer_fields };

int offsite_answers_read_status(struct arena *a, const struct json *json,
				struct offsite_status *out, struct errmsg *msg)
{
	const struct json *plan = json_get(json, "Plan");

	/* it fills *out even after an error */
	(void)model_decode_answer(a, &offsite_status_table, json, out, nullptr);
	out->next_run = out->next_run ? out->next_run : "";
	out->drill = out->drill ? out->drill : "";
	const struct json *part = json_first(json_get(json, "Parts"));

	for (uint32_t i = 0; i < out->parts.count; i++, part = part ? json_next(part) : nullptr) {
		struct offsite_part_status *p = LIST_AT(&out->parts, struct offsite_part_status, i);

		answer_fill_strings(&offsite_part_status_table, p);
		/* Treat an unknown kind of omission as GAP_NAMED, so that the backup run is not
		 * reported as complete. */
		if (p->gap == GAP_NONE && json_get(part, "Gap"))
			p->gap = GAP_NAMED;
	}
	for (uint32_t i = 0; i < out->repositories.count; i++)
		answer_fill_strings(
			&repository_status_table,
			LIST_AT(&out->repositories, struct offsite_repository_status, i));
	if (plan && json_type(plan) == JSON_OBJECT)
		return 0;
	return model_decode(a, &offsite_plan_table, MODEL_API, plan, &out->plan, msg);
}

int64_t offsite_answers_saved_ns(const struct offsite_part_status *part)
{
	int64_t at_ns = 0;

	(void)time_parse(slice_of(part->saved_at), &at_ns); /* "": never */
	return at_ns;
}
