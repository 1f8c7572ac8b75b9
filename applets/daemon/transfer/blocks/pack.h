/* pack.h - the format of a file with many blocks, "NAME.pack2". Pure.
 *
 *	pack	the blocks' bytes, then the table, then the table's digest
 *	table	for each block its digest and its length u32; then their count u32
 *
 * NAME is 64 random hexadecimal digits. 0.3 wrote "NAME.pack1", whose table has a SHA-256. Each
 * version removes the packs that it cannot read like unused blocks.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_BLOCKS_PACK_H
#define SB_APPLETS_DAEMON_TRANSFER_BLOCKS_PACK_H
#include "applets/daemon/transfer/manifest/manifest.h"

#define PACK_SUFFIX	  ".pack2"
#define PACK_FIRST_SUFFIX ".pack1" /* only read */

enum {
	/* the most bytes of blocks in one pack; rewriting a pack needs that much free space */
	PACK_BYTES_MAX = 16 << 20,
	PACK_BLOCKS_MAX = 16384,
	PACK_ROW = SHA256_LEN + 4,
	PACK_END = 4 + SHA256_LEN,
	PACK_TAIL_MAX = PACK_BLOCKS_MAX * PACK_ROW + PACK_END,
};

/* Adds a block's row to a table. */
void pack_add_row(struct buf *table, const char *hash, uint32_t length);
/* Completes a table: it is then all that follows the blocks. */
void pack_end_table(struct buf *table);
/* Finds the table's rows in `tail`, the end of a file of file_bytes. PACK_TAIL_MAX bytes are always
 * enough. Checks that each block's length is at most MANIFEST_BLOCK, and that the lengths add up to
 * the table's offset. Returns 0 or ERR_CORRUPT. */
[[nodiscard]] int pack_parse(struct slice tail, uint64_t file_bytes, struct slice *rows);
#endif
