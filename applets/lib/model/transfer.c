/* Implements transfer.h. Easy to get wrong: the order of the table's rows is that of the JSON, and
 * an autonomous node stores these bytes. */
#include "applets/lib/model/transfer.h"
#include <assert.h>
#include "applets/lib/model/lineage.h"
#include "applets/lib/model/restic.h"
#include "applets/lib/model/tracked.h"
#include "applets/lib/model/volume.h"
#include "model_private.h"

static const char *const action_names[] = { "none",    "send",	  "fetch",   "restore",
					    "clear",   "check",	  "remove",  "keep",
					    "list",    "export",  "stage",   "backup",
					    "release", "discard", "compare", NULL };
static const uint8_t action_levels[TRANSFER_ACTIONS] = { [TRANSFER_COMPARE] = 8 };
static const struct field member_fields[] = {
	ROW(transfer_member, name, "Name", FIELD_STRING, 0),
	ROW(transfer_member, labels, "Labels", FIELD_LABELS, OMIT),
	{ 0 },
};
static const struct table member_table = {
	"TransferMember",
	sizeof(struct transfer_member),
	TABLE_NO_EXTRA,
	member_fields,
};

static const struct field idle_copy_fields[] = {
	ROW(idle_copy, id, "ID", FIELD_STRING, SINCE(8)),
	ROW(idle_copy, generation, "Generation", FIELD_U64, SINCE(8)),
	ROW(idle_copy, step, "Step", FIELD_U64, SINCE(8)),
	ROW(idle_copy, digest, "Digest", FIELD_U64, SINCE(8)),
	ROW(idle_copy, confirmed_at, "ConfirmedAt", FIELD_TIME, SINCE(8)),
	ROW(idle_copy, age_ms, "Age", FIELD_U64, SINCE(8)),
	ROW(idle_copy, slot, "Slot", FIELD_STRING, SINCE(8)),
	ROW(idle_copy, volumes, "Volumes", FIELD_STRINGS, SINCE(8)),
	ROW(idle_copy, filled, "Filled", FIELD_STRINGS, SINCE(8)),
	ROW(idle_copy, fingerprint, "Fingerprint", FIELD_U64, SINCE(8)),
	ROW(idle_copy, has_obstacle, "Obstacle", FIELD_BOOL, SINCE(8)),
	ROW(idle_copy, needs_inspection, "Inspect", FIELD_BOOL, SINCE(8)),
	{ 0 },
};
const struct table idle_copy_table = {
	"IdleCopy",
	sizeof(struct idle_copy),
	TABLE_NO_EXTRA,
	idle_copy_fields,
};

static const struct field message_fields[] = {
	{ .name = "Action",
	  .kind = FIELD_ENUM,
	  .offset = offsetof(struct transfer_message, action),
	  .names = action_names,
	  .levels = action_levels },
	ROW(transfer_message, task_id, "TaskID", FIELD_STRING, OMIT),
	ROW(transfer_message, peer, "NodeID", FIELD_STRING, OMIT),
	ROW(transfer_message, address, "Addr", FIELD_STRING, OMIT),
	ROW(transfer_message, image, "Image", FIELD_STRING, OMIT),
	ROW(transfer_message, image_id, "ID", FIELD_STRING, OMIT),
	ROW(transfer_message, is_trusted, "Trust", FIELD_BOOL, OMIT),
	ROW(transfer_message, slot, "Slot", FIELD_STRING, OMIT),
	ROW(transfer_message, volumes, "Volumes", FIELD_STRINGS, OMIT),
	ROW(transfer_message, generation, "Generation", FIELD_U64, OMIT),
	ROW(transfer_message, restores, "Restores", FIELD_U64, OMIT),
	ROW(transfer_message, every_ms, "Interval", FIELD_U64, OMIT),
	ROW(transfer_message, is_copied, "Copied", FIELD_BOOL, OMIT),
	ROW(transfer_message, is_final, "Final", FIELD_BOOL, OMIT),
	ROW(transfer_message, labels, "Labels", FIELD_LABELS, OMIT),
	ROW(transfer_message, strip, "Strip", FIELD_U64, OMIT),
	ROW(transfer_message, config, "Config", FIELD_STRING, OMIT),
	ROW(transfer_message, is_second_copy, "Spare", FIELD_BOOL, OMIT),
	ROW(transfer_message, images, "Images", FIELD_STRINGS, OMIT),
	ROW_TABLE(transfer_message, marks, "Marks", FIELD_LIST, OMIT, &volume_mark_table),
	ROW(transfer_message, level, "Level", FIELD_U64, OMIT),
	ROW(transfer_message, step, "Step", FIELD_U64, OMIT),
	ROW(transfer_message, is_move, "Move", FIELD_BOOL, OMIT),
	ROW_TABLE(transfer_message, members, "Members", FIELD_LIST, OMIT, &member_table),
	ROW(transfer_message, may_reverse, "Reverse", FIELD_BOOL, OMIT),
	ROW(transfer_message, kept, "Kept", FIELD_STRINGS, OMIT),
	ROW(transfer_message, lent_key, "LentKey", FIELD_STRING, OMIT),
	ROW(transfer_message, fence_ms, "Fence", FIELD_U64, OMIT),
	ROW_TABLE(transfer_message, backup, "Backup", FIELD_POINTER, OMIT, &restic_order_table),
	ROW(transfer_message, sources, "Sources", FIELD_STRINGS, OMIT),
	ROW(transfer_message, filled, "Filled", FIELD_STRINGS, OMIT),
	ROW_TABLE(transfer_message, tracked, "Tracked", FIELD_LIST, OMIT, &tracked_folder_table),
	ROW(transfer_message, deletes_files, "DeletesFiles", FIELD_BOOL, SINCE(8)),
	ROW(transfer_message, is_dump, "Dump", FIELD_BOOL, SINCE(8)),
	ROW(transfer_message, owner, "Owner", FIELD_STRING, SINCE(8)),
	ROW(transfer_message, dropped, "Dropped", FIELD_STRING, SINCE(8)),
	ROW_TABLE(transfer_message, copies, "Copies", FIELD_LIST, SINCE(8), &idle_copy_table),
	{ 0 },
};
const struct table transfer_message_table = {
	"Transfer",
	sizeof(struct transfer_message),
	TABLE_NO_EXTRA,
	message_fields,
};

/* The member of union transfer_details that a transfer has. */
enum details {
	DETAILS_NONE,
	DETAILS_IMAGE,
	DETAILS_COPY,
	DETAILS_RESTORE,
	DETAILS_CHECK,
	DETAILS_REMOVE,
	DETAILS_KEEP,
	DETAILS_LIST,
	DETAILS_STAGE,
	DETAILS_RELEASE,
	DETAILS_DISCARD,
	DETAILS_COMPARE,
};

static enum details details_of(const struct transfer *x)
{
	switch (x->action) {
	case TRANSFER_NONE:
	case TRANSFER_SEND:
	case TRANSFER_FETCH:
		return x->is_image ? DETAILS_IMAGE : DETAILS_COPY;
	case TRANSFER_RESTORE:
	case TRANSFER_CLEAR:
		return DETAILS_RESTORE;
	case TRANSFER_CHECK:
		return DETAILS_CHECK;
	case TRANSFER_REMOVE:
		return DETAILS_REMOVE;
	case TRANSFER_KEEP:
		return DETAILS_KEEP;
	case TRANSFER_LIST:
		return DETAILS_LIST;
	case TRANSFER_STAGE:
		return DETAILS_STAGE;
	case TRANSFER_RELEASE:
		return DETAILS_RELEASE;
	case TRANSFER_DISCARD:
		return DETAILS_DISCARD;
	case TRANSFER_COMPARE:
		return DETAILS_COMPARE;
	case TRANSFER_EXPORT:
	case TRANSFER_BACKUP:
		break;
	}
	return DETAILS_NONE;
}

const struct transfer_image *transfer_as_image(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_IMAGE);
	return &x->as.image;
}

const struct transfer_copy *transfer_as_copy(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_COPY);
	return &x->as.copy;
}

const struct transfer_restore *transfer_as_restore(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_RESTORE);
	return &x->as.restore;
}

const struct transfer_check *transfer_as_check(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_CHECK);
	return &x->as.check;
}

const struct transfer_remove *transfer_as_remove(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_REMOVE);
	return &x->as.remove;
}

const struct transfer_keep *transfer_as_keep(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_KEEP);
	return &x->as.keep;
}

const struct transfer_list *transfer_as_list(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_LIST);
	return &x->as.list;
}

const struct transfer_stage *transfer_as_stage(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_STAGE);
	return &x->as.stage;
}

const struct transfer_release *transfer_as_release(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_RELEASE);
	return &x->as.release;
}

const struct transfer_discard *transfer_as_discard(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_DISCARD);
	return &x->as.discard;
}

const struct transfer_compare *transfer_as_compare(const struct transfer *x)
{
	assert(details_of(x) == DETAILS_COMPARE);
	return &x->as.compare;
}

/* ---- questions to a transfer of any action ---- */

bool transfer_is_copy(const struct transfer *x)
{
	return details_of(x) == DETAILS_COPY;
}

bool transfer_is_final(const struct transfer *x)
{
	return transfer_is_copy(x) && x->as.copy.is_final;
}

bool transfer_is_move(const struct transfer *x)
{
	if (details_of(x) == DETAILS_RESTORE)
		return x->as.restore.is_precopy;
	return transfer_is_copy(x) && x->as.copy.is_move;
}

bool transfer_is_second_copy(const struct transfer *x)
{
	return details_of(x) == DETAILS_IMAGE && x->as.image.is_second_copy;
}

bool transfer_has_archive(const struct transfer *x)
{
	return slice_has_prefix(slice_of(x->slot), ARCHIVE_FOLDER);
}

bool transfer_changes_volume(const struct transfer *x)
{
	char id[ID_LEN + 1];

	if (details_of(x) != DETAILS_RESTORE && details_of(x) != DETAILS_REMOVE)
		return false;
	if (x->volumes.count != 1)
		return false;
	volume_id(x->volumes.items[0], id);
	return slice_is(slice_of(x->task_id), id);
}

uint64_t transfer_interval_ms(const struct transfer *x)
{
	return transfer_is_copy(x) ? x->as.copy.every_ms : 0;
}

struct strings transfer_filled(const struct transfer *x)
{
	if (details_of(x) == DETAILS_COPY)
		return x->as.copy.filled;
	if (details_of(x) == DETAILS_RESTORE)
		return x->as.restore.filled;
	if (details_of(x) == DETAILS_CHECK)
		return x->as.check.filled;
	return (struct strings){};
}

struct list transfer_tracked(const struct transfer *x)
{
	if (details_of(x) == DETAILS_CHECK)
		return x->as.check.tracked;
	if (details_of(x) == DETAILS_RELEASE)
		return x->as.release.tracked;
	return (struct list){};
}

struct transfer transfer_to_precopy(const struct transfer *fetch)
{
	const struct transfer_copy *copy = transfer_as_copy(fetch);
	struct transfer x = *fetch;

	assert(copy->is_move);
	x.action = TRANSFER_RESTORE;
	x.as.restore = (struct transfer_restore){ .members = copy->members,
						  .filled = copy->filled,
						  .is_precopy = true };
	return x;
}

void transfer_add_idle(struct arena *a, struct list *all, struct idle_copy copy)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(copy));
	*LIST_AT(all, struct idle_copy, all->count++) = copy;
}

struct transfer *transfer_clone(struct arena *a, const struct transfer *x)
{
	const struct transfer_message borrowed = transfer_to_message(x);
	struct transfer *owned = arena_new(a, sizeof(*owned));
	struct transfer_message own;

	model_copy_to(a, &transfer_message_table, &borrowed, &own);
	*owned = transfer_from_message(&own);
	return owned;
}

bool transfer_equal(const struct transfer *a, const struct transfer *b)
{
	const struct transfer_message of_a = transfer_to_message(a), of_b = transfer_to_message(b);

	return model_equal(&transfer_message_table, &of_a, &of_b);
}

/* ---- as it is sent and stored ---- */

/* The only mapping between the members of a transfer and those of its message. CARRY copies a value
 * in either direction, so that both directions always agree. */
#define CARRY(of_transfer, of_message) \
	do { \
		if (way == TO_MESSAGE) \
			m->of_message = x->of_transfer; \
		else \
			x->of_transfer = m->of_message; \
	} while (0)

enum carry_way { TO_MESSAGE, FROM_MESSAGE };

static void carry_members(struct transfer *x, struct transfer_message *m, enum carry_way way)
{
	CARRY(task_id, task_id);
	CARRY(level, level);
	CARRY(peer, peer);
	CARRY(address, address);
	CARRY(slot, slot);
	CARRY(volumes, volumes);
	CARRY(generation, generation);
	CARRY(marks, marks);
	CARRY(backup, backup);
	switch (details_of(x)) {
	case DETAILS_NONE:
		break;
	case DETAILS_IMAGE:
		CARRY(as.image.name, image);
		CARRY(as.image.id, image_id);
		CARRY(as.image.config, config);
		CARRY(as.image.lent_key, lent_key);
		CARRY(as.image.is_trusted, is_trusted);
		CARRY(as.image.is_second_copy, is_second_copy);
		break;
	case DETAILS_COPY:
		CARRY(as.copy.every_ms, every_ms);
		CARRY(as.copy.is_copied, is_copied);
		CARRY(as.copy.is_final, is_final);
		CARRY(as.copy.is_move, is_move);
		CARRY(as.copy.may_reverse, may_reverse);
		CARRY(as.copy.members, members);
		CARRY(as.copy.filled, filled);
		CARRY(as.copy.images, images);
		CARRY(as.copy.receiver_step, step);
		CARRY(as.copy.restores, restores);
		break;
	case DETAILS_RESTORE:
		CARRY(as.restore.copy_generation, restores);
		CARRY(as.restore.copy_step, step);
		CARRY(as.restore.labels, labels);
		CARRY(as.restore.members, members);
		CARRY(as.restore.filled, filled);
		CARRY(as.restore.is_precopy, is_move);
		break;
	case DETAILS_CHECK:
		CARRY(as.check.fence_ms, fence_ms);
		CARRY(as.check.added_steps, step);
		CARRY(as.check.filled, filled);
		CARRY(as.check.tracked, tracked);
		break;
	case DETAILS_REMOVE:
		CARRY(as.remove.kept_slots, kept);
		CARRY(as.remove.deletes_files, deletes_files);
		break;
	case DETAILS_KEEP:
		CARRY(as.keep.images, images);
		CARRY(as.keep.doomed_images, sources);
		CARRY(as.keep.awaited_ties, filled);
		break;
	case DETAILS_LIST:
		CARRY(as.list.has_copies, is_copied);
		break;
	case DETAILS_STAGE:
		CARRY(as.stage.strip, strip);
		CARRY(as.stage.is_dump, is_dump);
		CARRY(as.stage.owner, owner);
		CARRY(as.stage.dropped, dropped);
		CARRY(as.stage.sources, sources);
		break;
	case DETAILS_RELEASE:
		CARRY(as.release.sources, sources);
		CARRY(as.release.kept_versions, kept);
		CARRY(as.release.tracked, tracked);
		break;
	case DETAILS_DISCARD:
		CARRY(as.discard.paths, sources);
		break;
	case DETAILS_COMPARE:
		CARRY(as.compare.copies, copies);
		CARRY(as.compare.is_peer, is_copied);
		break;
	}
}

struct transfer transfer_from_message(const struct transfer_message *m)
{
	struct transfer x = { .action = (enum transfer_action)m->action };
	struct transfer_message source = *m;

	x.is_image = m->image && transfer_is_copy(&x);
	carry_members(&x, &source, FROM_MESSAGE);
	return x;
}

struct transfer_message transfer_to_message(const struct transfer *x)
{
	struct transfer_message m = { .action = (int)x->action };
	struct transfer source = *x;

	carry_members(&source, &m, TO_MESSAGE);
	return m;
}
