/* The first line is a path, the rest a .dockerignore. Without exceptions, all that lies in an
 * ignored folder is ignored. */
#include <stdint.h>

#include "applets/stack/compose/ignore.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice text = { (const char *)data, size }, path = slice_cut(&text, '\n');
	struct ignore rules;
	struct arena a;

	arena_init(&a);
	rules = ignore_parse(&a, text);
	if (ignore_has(&rules, path) && !rules.has_exceptions && path.len + 2 <= IGNORE_PATH_MAX &&
	    slice_find(path, '\0') == path.len)
		fuzz_require(
			ignore_has(&rules, slice_of(arena_printf(&a, "%.*s/x", SLICE_ARGS(path)))));
	arena_done(&a);
	return 0;
}
