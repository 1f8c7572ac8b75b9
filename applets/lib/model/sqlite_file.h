/* sqlite_file.h - recognises an SQLite database that keeps its newest commits in a WAL. Pure.
 *
 * The WAL lies beside the database. If a container binds only the database's file, the WAL is in
 * the container, where no backup, copy or export reads it.
 *
 * Source: SQLite's "Database File Format", section 1.3.
 */
#ifndef SB_APPLETS_LIB_MODEL_SQLITE_FILE_H
#define SB_APPLETS_LIB_MODEL_SQLITE_FILE_H
#include <string.h>
#include "base/slice.h"

enum { SQLITE_FILE_HEAD_BYTES = 20 };

/* The end of a message that begins with the file's path, or with "it". */
#define SQLITE_FILE_HAS_WAL \
	"is an SQLite database whose WAL is outside the bind, so it cannot be saved " \
	"consistently: bind the database's folder instead"

/* Returns true for a database in WAL mode. head: the beginning of the file, of any length. */
static inline bool sqlite_file_has_wal(struct slice head)
{
	static const char magic[] = "SQLite format 3";
	enum { WRITE_VERSION_AT = 18, VERSION_WAL = 2 };

	return head.len >= SQLITE_FILE_HEAD_BYTES && memcmp(head.data, magic, sizeof(magic)) == 0 &&
	       head.data[WRITE_VERSION_AT] == VERSION_WAL;
}
#endif
