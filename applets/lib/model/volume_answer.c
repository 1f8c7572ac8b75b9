/* Implements volume_answer.h. The order of the rows is that of the answer's members. */
#include "applets/lib/model/volume_answer.h"
#include <string.h>
#include "applets/lib/model/answer.h"
#include "applets/lib/model/node.h"
#include "model_private.h"

static const char *const state_names[] = {
	[VOLUME_STATE_OTHER] = "",
	[VOLUME_STATE_UNDECIDED] = "undecided",
	[VOLUME_STATE_MOVING] = "moving",
	[VOLUME_STATE_RESTORING] = "restoring",
	[VOLUME_STATE_REMOVING] = "removing",
	[VOLUME_STATE_WAITING] = "waiting",
	[VOLUME_STATE_LOST] = "lost",
	[VOLUME_STATE_IN_USE] = "in use",
	[VOLUME_STATE_STOPPED] = "stopped",
	[VOLUME_STATE_UNUSED] = "unused",
	nullptr,
};

static const char *const holder_node_names[] = {
	[HOLDER_NODE_OTHER] = "",
	[HOLDER_NODE_UNKNOWN] = "unknown",
	[HOLDER_NODE_DOWN] = "down",
	[HOLDER_NODE_READY] = "ready",
	[HOLDER_NODE_DISCONNECTED] = "disconnected",
	[HOLDER_NODE_REMOVED] = "removed",
	nullptr,
};

static const struct field user_fields[] = {
	ROW(user_answer, service_id, "ServiceID", FIELD_STRING, 0),
	ROW(user_answer, name, "Name", FIELD_STRING, 0),
	ROW(user_answer, slot, "Slot", FIELD_U64, 0),
	ROW(user_answer, is_pinned, "Bound", FIELD_BOOL, 0),
	ROW(user_answer, is_scaled_down, "ScaledDown", FIELD_BOOL, 0),
	{},
};
static const struct table user_table = { "User", sizeof(struct user_answer), TABLE_NO_EXTRA,
					 user_fields };

static const struct field holder_fields[] = {
	ROW(holder_answer, node_id, "NodeID", FIELD_STRING, 0),
	ROW(holder_answer, host, "Host", FIELD_STRING, 0),
	ANSWER_OPEN_ENUM(holder_answer, node_state, "NodeState", holder_node_names),
	ROW_ENUM(holder_answer, standing, "Standing", holder_standing_names, 0),
	ROW(holder_answer, generation, "Generation", FIELD_U64, 0),
	ROW(holder_answer, is_seen, "Seen", FIELD_BOOL, 0),
	ROW(holder_answer, is_empty, "Empty", FIELD_BOOL, 0),
	ROW(holder_answer, is_shared, "Shared", FIELD_BOOL, 0),
	ROW(holder_answer, bytes, "Bytes", FIELD_U64_OPT, 0),
	ROW(holder_answer, err, "Err", FIELD_STRING, 0),
	ROW(holder_answer, replaceable_at, "SpareAt", FIELD_TIME, OMIT),
	ROW(holder_answer, left_at, "LeftAt", FIELD_TIME, OMIT),
	ROW(holder_answer, tracked, "Tracked", FIELD_STRINGS, OMIT),
	ROW(holder_answer, has_changed_files, "HasChangedFiles", FIELD_BOOL_OPT, 0),
	ROW(holder_answer, displaced, "Displaced", FIELD_STRINGS, OMIT),
	ROW(holder_answer, former_bytes, "FormerBytes", FIELD_U64_OPT, 0),
	{},
};
static const struct table holder_table = { "Holder", sizeof(struct holder_answer), TABLE_NO_EXTRA,
					   holder_fields };

static const struct field old_data_fields[] = {
	ROW(old_data_answer, node_id, "NodeID", FIELD_STRING, 0),
	ROW(old_data_answer, host, "Host", FIELD_STRING, 0),
	ROW(old_data_answer, path, "Path", FIELD_STRING, 0),
	ROW(old_data_answer, bytes, "Bytes", FIELD_U64_OPT, 0),
	ROW(old_data_answer, spared, "Spared", FIELD_STRING, 0),
	ROW(old_data_answer, advice, "Advice", FIELD_STRING, 0),
	{},
};
static const struct table old_data_table = { "OldData", sizeof(struct old_data_answer),
					     TABLE_NO_EXTRA, old_data_fields };

static const struct field computed_fields[] = {
	ANSWER_OPEN_ENUM(volume_answer, state, "State", state_names),
	ROW(volume_answer, node_id, "NodeID", FIELD_STRING, 0),
	ROW(volume_answer, host, "Host", FIELD_STRING, 0),
	ROW_TABLE(volume_answer, users, "Users", FIELD_LIST, 0, &user_table),
	ROW(volume_answer, group_tasks, "GroupTaskIDs", FIELD_STRINGS, 0),
	ROW_TABLE(volume_answer, holders, "Holders", FIELD_LIST, 0, &holder_table),
	ROW(volume_answer, is_measuring, "Measuring", FIELD_BOOL, 0),
	ROW(volume_answer, extra_bytes, "ExtraBytes", FIELD_U64_OPT, 0),
	ROW_TABLE(volume_answer, old_data, "OldData", FIELD_LIST, 0, &old_data_table),
	ROW_TABLE(volume_answer, backup, "Backup", FIELD_POINTER, 0, &offsite_part_status_table),
	ROW(volume_answer, copy_host, "CopyHost", FIELD_STRING, 0),
	ROW(volume_answer, move_host, "MoveHost", FIELD_STRING, 0),
	ROW(volume_answer, question, "Question", FIELD_STRING, 0),
	ROW(volume_answer, reason, "Reason", FIELD_STRING, 0),
	ROW(volume_answer, move_by_hand, "MoveByHand", FIELD_STRING, 0),
	ROW(volume_answer, moves_with, "MovesWith", FIELD_STRING, 0),
	ROW(volume_answer, is_file, "File", FIELD_BOOL, OMIT),
	ROW(volume_answer, former_copy_host, "FormerCopyHost", FIELD_STRING, 0),
	ROW(volume_answer, copy_age_ns, "CopyAge", FIELD_U64_OPT, 0),
	ROW(volume_answer, failover_host, "FailoverHost", FIELD_STRING, 0),
	ROW(volume_answer, failover_obstacle, "FailoverObstacle", FIELD_STRING, 0),
	ROW(volume_answer, loss_text, "LossText", FIELD_STRING, 0),
	ROW(volume_answer, alias, "Alias", FIELD_STRING, 0),
	{},
};
static const struct table computed_table = { "Volume", sizeof(struct volume_answer), TABLE_NO_EXTRA,
					     computed_fields };

/* Both parts have a member "Holders", and the decoder fills the first row of a name. So the answer
 * begins with the stored part, but the table that reads it begins with the computed part. */
static const struct field written_fields[] = {
	ROW_TABLE(volume_answer, stored, nullptr, FIELD_FLAT, 0, &volume_table),
	{ .kind = FIELD_FLAT, .table = &computed_table },
	{},
};
static const struct field read_fields[] = {
	{ .kind = FIELD_FLAT, .table = &computed_table },
	ROW_TABLE(volume_answer, stored, nullptr, FIELD_FLAT, 0, &volume_table),
	{},
};
const struct table volume_answer_table = { "Volume", sizeof(struct volume_answer), TABLE_NO_EXTRA,
					   written_fields };
static const struct table read_table = { "Volume", sizeof(struct volume_answer), TABLE_NO_EXTRA,
					 read_fields };

enum holder_node volume_answer_node_state(const struct node *n)
{
	if (!n)
		return HOLDER_NODE_REMOVED;
	switch ((enum node_state)n->status.state) {
	case NODE_DOWN:
		return HOLDER_NODE_DOWN;
	case NODE_READY:
		return HOLDER_NODE_READY;
	case NODE_DISCONNECTED:
		return HOLDER_NODE_DISCONNECTED;
	case NODE_UNKNOWN:
		break;
	}
	return HOLDER_NODE_UNKNOWN;
}

void volume_answer_decode(struct arena *a, const struct json *object, struct volume_answer *out)
{
	/* Ignore the error: a value that cannot be read is treated as absent. */
	(void)model_decode_answer(a, &read_table, object, out, nullptr);
	answer_fill_strings(&computed_table, out);
	if (!out->stored.name)
		out->stored.name = "";
}

struct list volume_answer_decode_list(struct arena *a, const struct json *array)
{
	struct volume_answer *all = arena_array(a, json_count(array) + 1, sizeof(*all));
	uint32_t count = 0;

	for (const struct json *e = json_first(array); e; e = json_next(e))
		volume_answer_decode(a, e, &all[count++]);
	return (struct list){ all, count };
}

const char *volume_answer_title(const struct volume_answer *v)
{
	return v->alias && *v->alias ? v->alias : v->stored.name;
}

const struct holder_answer *volume_answer_holder(const struct volume_answer *v, const char *node_id)
{
	for (uint32_t i = 0; v && node_id && i < v->holders.count; i++) {
		const struct holder_answer *h = LIST_AT(&v->holders, struct holder_answer, i);

		if (strcmp(h->node_id, node_id) == 0)
			return h;
	}
	return nullptr;
}

const struct holder_answer *volume_answer_home(const struct volume_answer *v)
{
	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		const struct holder_answer *h = LIST_AT(&v->holders, struct holder_answer, i);

		if (h->standing == HOLDER_HOME)
			return h;
	}
	return nullptr;
}
