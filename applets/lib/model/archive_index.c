/* Implements archive_index.h. */
#include "applets/lib/model/archive_index.h"
#include "model_private.h"

static const char *const kind_names[] = { "release", "image", "dump", "volume",
					  "folder",  "file",  nullptr };

static const struct field archive_part_fields[] = {
	ROW_ENUM(archive_part, kind, "Kind", kind_names, 0),
	ROW(archive_part, name, "Name", FIELD_STRING, 0),
	ROW(archive_part, path, "Path", FIELD_STRING, 0),
	ROW(archive_part, service, "Service", FIELD_STRING, OMIT),
	ROW(archive_part, target, "Target", FIELD_STRING, OMIT),
	ROW(archive_part, slot, "Slot", FIELD_U64, OMIT),
	ROW(archive_part, id, "ID", FIELD_STRING, OMIT),
	ROW(archive_part, users, "Services", FIELD_STRINGS, OMIT),
	{},
};
static const struct table archive_part_table = { "ArchivePart", sizeof(struct archive_part),
						 TABLE_NO_EXTRA, archive_part_fields };

static const struct field archive_payload_fields[] = {
	ROW(archive_payload, key, "Key", FIELD_STRING, 0),
	ROW(archive_payload, name, "Name", FIELD_STRING, 0),
	ROW(archive_payload, has_value, "Saved", FIELD_BOOL, 0),
	{},
};
static const struct table archive_payload_table = { "ArchivePayload",
						    sizeof(struct archive_payload), TABLE_NO_EXTRA,
						    archive_payload_fields };

static const struct field archive_index_fields[] = {
	ROW(archive_index, format, "Format", FIELD_U64, 0),
	ROW_TABLE(archive_index, origin, "Origin", FIELD_STRUCT, 0, &data_origin_table),
	ROW_TABLE(archive_index, parts, "Parts", FIELD_LIST, OMIT, &archive_part_table),
	ROW_TABLE(archive_index, secrets, "Secrets", FIELD_LIST, OMIT, &archive_payload_table),
	ROW_TABLE(archive_index, configs, "Configs", FIELD_LIST, OMIT, &archive_payload_table),
	ROW(archive_index, specs, "Specs", FIELD_LABELS, OMIT),
	ROW(archive_index, released, "Released", FIELD_LABELS, OMIT),
	{},
};
const struct table archive_index_table = { "ArchiveIndex", sizeof(struct archive_index),
					   TABLE_NO_EXTRA, archive_index_fields };

bool archive_index_is_data(const struct archive_part *part)
{
	return part->kind >= ARCHIVE_OF_VOLUME;
}

bool archive_index_is_within(struct slice path, const char *outer)
{
	const size_t n = strlen(outer);

	return slice_has_prefix(path, outer) && (path.len == n || path.data[n] == '/');
}

static bool is_clean_path(const char *path)
{
	struct slice rest = slice_of(path);

	do {
		const struct slice name = slice_cut(&rest, '/');

		if (!name.len || slice_is(name, ".") || slice_is(name, ".."))
			return false;
	} while (rest.data);
	return true;
}

static bool is_valid_part(const struct archive_part *part)
{
	if (!slice_of(part->name).len || !is_clean_path(part->path))
		return false;
	return part->kind != ARCHIVE_OF_IMAGE || slice_of(part->id).len;
}

static bool has_valid_payloads(const struct list *all)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct archive_payload *p = LIST_AT(all, struct archive_payload, i);

		if (!slice_of(p->key).len || !slice_of(p->name).len)
			return false;
	}
	return true;
}

static bool is_valid_index(const struct archive_index *index)
{
	int earliest = ARCHIVE_OF_RELEASE;

	for (uint32_t i = 0; i < index->parts.count; i++) {
		const struct archive_part *part = LIST_AT(&index->parts, struct archive_part, i);

		if (!is_valid_part(part) || part->kind < earliest)
			return false;
		earliest = archive_index_is_data(part) ? ARCHIVE_OF_VOLUME : part->kind;
	}
	return slice_of(index->origin.project).len && has_valid_payloads(&index->secrets) &&
	       has_valid_payloads(&index->configs);
}

int archive_index_parse(struct arena *a, struct slice text, struct archive_index *out,
			struct errmsg *msg)
{
	const struct json *root = nullptr;
	uint64_t format = 0;

	if (json_parse(a, text, &root, nullptr) < 0 ||
	    json_to_u64(json_get(root, "Format"), &format) < 0)
		return errmsg_set(msg, ERR_CORRUPT, "its index cannot be read");
	if (format != ARCHIVE_FORMAT)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "the archive has format %ju, and this swarmbox reads format %d: "
				  "upgrade swarmbox",
				  format, ARCHIVE_FORMAT);
	if (model_decode(a, &archive_index_table, MODEL_API, root, out, msg) < 0)
		return errmsg_prefix(msg, ERR_CORRUPT, "its index cannot be read");
	return is_valid_index(out) ? 0 : errmsg_set(msg, ERR_CORRUPT, "its index is not valid");
}
