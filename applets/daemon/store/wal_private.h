/* wal_private.h - what wal.c and wal_open.c share. I/O. */
#ifndef SB_APPLETS_STORE_WAL_PRIVATE_H
#define SB_APPLETS_STORE_WAL_PRIVATE_H
#include "applets/daemon/store/wal.h"

enum { WAL_NAME_MAX = 32 };

#define WAL_SPARE "wal-spare"	/* a file whose old content is irrelevant */

void wal_name(char out[WAL_NAME_MAX], uint64_t sequence);
/* Parses a segment's name: 1 and its number, or 0. */
int wal_sequence(const char *name, uint64_t *sequence);
/* Writes content (from walsegment_begin and walrecord_build with w->segment) to a new file. It gets
 * its name when it is durable: by wal_segment_publish, or wal_flush. */
int wal_segment_begin(struct wal *w, uint64_t sequence, struct buf *content, struct errmsg *msg);
int wal_segment_publish(const struct wal *w, struct errmsg *msg);
/* Continues the log in the published segment. */
void wal_segment_enter(struct wal *w);
#endif
