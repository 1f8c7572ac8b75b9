/* Implements owners.h. The engine's API does not show its ranges. */
#include "applets/daemon/transfer/job/owners.h"
#include <endian.h>
#include <linux/capability.h>
#include <linux/posix_acl.h>
#include <stdio.h>
#include <string.h>
#include "io/file.h"
#include "applets/lib/io/host_root.h"

enum { USUAL_IDS = 65536, SUBIDS_BYTES_MAX = 1 << 20, ACL_HEAD_BYTES = 4, ACL_ENTRY_BYTES = 8 };

/* Returns 0 for a text that is no id. */
static uint32_t cut_owner_id(struct slice *rest, char end)
{
	uint64_t id = 0;

	return slice_to_u64(slice_cut(rest, end), UINT32_MAX, &id) < 0 ? 0 : (uint32_t)id;
}

void owners_parse(struct slice text, uint32_t root, struct owners_range out[OWNERS_RANGES_MAX])
{
	struct slice user = SLICE("");

	out[0] = (struct owners_range){ root, USUAL_IDS };
	for (size_t n = 0; text.len && n < OWNERS_RANGES_MAX;) {
		struct slice line = slice_trim(slice_cut(&text, '\n'));
		const struct slice name = slice_cut(&line, ':');
		const uint32_t first = cut_owner_id(&line, ':'), count = cut_owner_id(&line, ':');

		if (!count || slice_has_prefix(name, "#") ||
		    (n ? !slice_equal(name, user) : first != root))
			continue;
		user = name;
		out[n++] = (struct owners_range){ first, count };
	}
}

struct owners owners_read(const char *engine_dir)
{
	const char *slash = engine_dir ? strrchr(engine_dir, '/') : NULL;
	struct slice roots = slice_of(slash ? slash + 1 : NULL);
	struct owners o = { 0 };
	char path[FILE_PATH_MAX];
	struct buf text;

	for (int kind = 0; kind < OWNERS_KINDS && roots.len; kind++) {
		(void)snprintf(path, sizeof(path), "%s/etc/%s", host_root_path(),
			       kind == OWNERS_USER ? "subuid" : "subgid");
		buf_init(&text, SUBIDS_BYTES_MAX);
		/* the file may be missing if swarmbox runs in a container */
		(void)file_read(path, text.max, &text, NULL);
		owners_parse(buf_slice(&text), cut_owner_id(&roots, '.'), o.ranges[kind]);
		buf_done(&text);
	}
	return o;
}

uint32_t owners_map(const struct owners *o, enum owners_way way, enum owners_kind kind, uint32_t id)
{
	const struct owners_range *all = o->ranges[kind];
	uint32_t inside = 0;

	if (way == OWNERS_TO_HOST && id - OWNERS_OF_HOST < USUAL_IDS)
		return id - OWNERS_OF_HOST;
	for (const struct owners_range *r = all; r < all + OWNERS_RANGES_MAX; r++) {
		const uint32_t offset = id - (way == OWNERS_TO_HOST ? inside : r->first);

		if (offset < r->count)
			return offset + (way == OWNERS_TO_HOST ? r->first : inside);
		inside += r->count;
	}
	return id < inside && id < USUAL_IDS ? id + OWNERS_OF_HOST : id;
}

static void map_stored_id(const struct owners *o, enum owners_way way, enum owners_kind kind,
			  char *end)
{
	uint32_t id;

	memcpy(&id, end - sizeof(id), sizeof(id));
	id = htole32(owners_map(o, way, kind, le32toh(id)));
	memcpy(end - sizeof(id), &id, sizeof(id));
}

/* An ACL's entry begins with its tag and ends with the id. Capabilities of version 3 also end with
 * an id. */
void owners_map_attribute(const struct owners *o, enum owners_way way, const char *name,
			  char *value, size_t size)
{
	if (strcmp(name, "security.capability") == 0 && size == XATTR_CAPS_SZ_3)
		map_stored_id(o, way, OWNERS_USER, value + size);
	if (!slice_has_prefix(slice_of(name), "system.posix_acl_"))
		return;
	for (size_t at = ACL_HEAD_BYTES; at + ACL_ENTRY_BYTES <= size; at += ACL_ENTRY_BYTES) {
		if (value[at] == ACL_USER || value[at] == ACL_GROUP)
			map_stored_id(o, way, value[at] == ACL_USER ? OWNERS_USER : OWNERS_GROUP,
				      value + at + ACL_ENTRY_BYTES);
	}
}
