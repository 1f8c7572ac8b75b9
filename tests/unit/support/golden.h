/* golden.h - the files that released versions have written: tests/golden/README.md. I/O.
 *
 * A name is a path below tests/golden. Returned bytes are followed by a zero byte, which their
 * length excludes, and are valid until the test ends. A missing file fails the test, and is
 * returned as empty.
 */
#ifndef SB_UNIT_GOLDEN_H
#define SB_UNIT_GOLDEN_H
#include "base/arena.h"
#include "base/buf.h"

#define GOLDEN "tests/golden/"
enum { GOLDEN_MAX = 1 << 20 }; /* bytes of a file */

struct slice golden_read(const char *name);
/* Like golden_read, for any path. */
struct slice golden_read_path(const char *path);
/* Like golden_read, but with $GOLDEN_NEW a missing file is first created with these bytes. */
struct slice golden_keep(const char *name, struct slice bytes);
/* Fails the test, and says what to do, unless today's bytes equal the golden ones. `what` names the
 * bytes in the message. */
void golden_compare(const char *what, struct slice golden, struct slice today);
/* Returns the text with each `old` replaced by `now`, allocated in `a`. It is for a member that
 * today's code reads but does not write. */
struct slice golden_replace(struct arena *a, struct slice text, const char *old, const char *now);
/* Like golden_compare, for an autonomous node's orders. A release's orders have two more
 * members. */
void golden_compare_assignments(struct arena *a, struct slice golden, struct slice today);
/* Compares the bytes with the result of golden_keep, and returns that result. */
struct slice golden_check(const char *name, struct slice bytes);

/* Return the name of a message's file, which includes the number of its protocol. The name is valid
 * until the next call. */
const char *golden_of_managers(const char *message);
const char *golden_of_agents(const char *message);

/* Copies a golden folder's content into another folder. */
void golden_copy(const char *name, const char *to);
/* Returns a line "SHA256  PATH" for each file in the folder, sorted by path, as sha256sum does. */
const char *golden_sums(struct arena *a, const char *folder);
#endif
