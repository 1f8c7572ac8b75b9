/* Implements hard_links.h. `firsts` maps a file's number to its entry's offset in the manifest. */
#include "applets/daemon/transfer/manifest/hard_links.h"
#include <string.h>
#include <sys/stat.h>

/* Appends a copy of the file's first entry, at `offset` in out, under the name of e. Returns false
 * if that entry has no hashes, as in a scan that only measures. */
static bool repeat_entry(struct buf *out, size_t offset, const struct manifest_entry *e)
{
	struct manifest_reader r = { .rest = { out->data + offset, out->len - offset },
				     .depth_max = MANIFEST_DEPTH_MAX };
	struct manifest_entry first;
	struct buf copy; /* `out` may move as it grows */

	if (manifest_next(&r, &first) <= 0)
		return false;
	first.name = e->name;
	first.numbers[ENTRY_DEPTH] = e->numbers[ENTRY_DEPTH];
	buf_init(&copy, out->len + e->name.len + sizeof(e->numbers));
	manifest_add(&copy, &first);
	manifest_append(out, buf_slice(&copy));
	out->failed |= copy.failed;
	buf_done(&copy);
	return true;
}

void hard_links_add_entry(struct buf *out, struct append_map *firsts,
			  const struct manifest_entry *e)
{
	const struct slice key = { (const char *)&e->numbers[ENTRY_INODE], sizeof(uint64_t) };

	if (S_ISREG(e->numbers[ENTRY_MODE]) && e->numbers[ENTRY_LINKS] > 1) {
		const struct append_map_entry *first = append_map_find(firsts, key);

		if (!first)
			append_map_add(firsts, key)->number = out->len;
		else if (repeat_entry(out, first->number, e))
			return;
	}
	manifest_add(out, e);
}
