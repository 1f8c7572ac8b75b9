/* pattern.h - regular expressions in the syntax of Go and RE2, with a limit on their work. Pure.
 *
 * github.com/google/re2/wiki/Syntax, on bytes, without \p, \C and \Q. The leftmost match wins, and
 * there the first alternative. The C library's regexec has other rules for the groups, no lazy
 * repeats, and no limit on its time.
 */
#ifndef SB_APPLETS_ROUTES_PATTERN_H
#define SB_APPLETS_ROUTES_PATTERN_H
#include "base/arena.h"
#include "base/buf.h"

enum {
	PATTERN_CODE_MAX = 4000, /* instructions: about one for each character, repeats included */
	PATTERN_GROUPS_MAX = 64, /* capturing groups, including the whole match; also their depth */
	PATTERN_STEPS_MAX = 300000, /* for one text: "(.*)" takes two for each byte */
};

enum { PATTERN_NOCASE = 1, PATTERN_WHOLE = 2 }; /* WHOLE: from the text's start to its end */

struct pattern;

/* Compiles an expression into a. Returns NULL, or what is wrong with it, as a static text. */
[[nodiscard]] const char *pattern_compile(struct arena *a, struct slice expression, unsigned flags,
					  const struct pattern **pattern);
/* Returns 1 if the text has a match, 0 if not, or ERR_LIMIT if the search takes too many steps. */
int pattern_matches(const struct pattern *p, struct slice text);
/* Appends the text with all matches replaced. In the replacement, $1, ${1}, $name and ${name} are
 * groups, empty if they do not exist, and $$ is $. Returns as pattern_matches; ERR_LIMIT also if
 * `out` is full. */
[[nodiscard]] int pattern_replace(const struct pattern *p, struct slice text,
				  struct slice replacement, struct buf *out);
#endif
