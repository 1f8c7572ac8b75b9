/* unit_text.h - text functions for tests. I/O (as unit.h). */
#ifndef SB_UNIT_UNIT_TEXT_H
#define SB_UNIT_UNIT_TEXT_H
#include "base/arena.h"
#include "base/slice.h"

/* Returns text without its NUL, directly before an inaccessible page: see unit_guard. */
struct slice unit_guard_text(const char *text);
/* Counts how often word occurs in text. */
int unit_count(const char *text, const char *word);
/* Returns the value of the first "key":"..." in text; "" without that key, or if it is
 * too long. */
const char *unit_json_value(const char *text, const char *key, char out[64]);
/* Returns the bytes as lower-case hexadecimal digits, in a. */
const char *unit_hex(struct arena *a, struct slice bytes);
#endif
