/* Implements pack.h. */
#include "applets/daemon/transfer/blocks/pack.h"
#include "base/bytes.h"
#include "base/err.h"

void pack_add_row(struct buf *table, const char *hash, uint32_t length)
{
	buf_add(table, hash, SHA256_LEN);
	buf_add_uint(table, 4, length);
}

void pack_end_table(struct buf *table)
{
	char hash[SHA256_LEN];

	buf_add_uint(table, 4, table->len / PACK_ROW);
	manifest_hash(buf_slice(table), hash);
	buf_add(table, hash, SHA256_LEN);
}

int pack_parse(struct slice tail, uint64_t file_bytes, struct slice *rows)
{
	struct slice found;
	uint64_t sum = 0;
	size_t count;

	if (tail.len < PACK_END)
		return ERR_CORRUPT;
	count = bytes_get_u32(tail.data + tail.len - PACK_END);
	if (count > PACK_BLOCKS_MAX || count * PACK_ROW > tail.len - PACK_END)
		return ERR_CORRUPT;
	found.len = count * PACK_ROW;
	found.data = tail.data + tail.len - PACK_END - found.len;
	for (size_t at = 0; at < found.len; at += PACK_ROW) {
		uint32_t length = bytes_get_u32(found.data + at + SHA256_LEN);

		if (length > MANIFEST_BLOCK)
			return ERR_CORRUPT;
		sum += length;
	}
	if (sum > PACK_BYTES_MAX || sum + found.len + PACK_END != file_bytes)
		return ERR_CORRUPT;
	if (!manifest_match((struct slice){ found.data, found.len + 4 },
			    tail.data + tail.len - SHA256_LEN))
		return ERR_CORRUPT;
	*rows = found;
	return 0;
}
