/* The first line of the input is a path, and the rest is a .dockerignore. If the file has no
 * exceptions, everything inside an ignored folder must be ignored. */
#include <stdint.h>

#include "applets/stack/compose/images/dockerignore.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice text = { (const char *)data, size }, path = slice_cut(&text, '\n');
	struct dockerignore rules;
	struct arena a;

	arena_init(&a);
	rules = dockerignore_parse(&a, text);
	if (dockerignore_has(&rules, path) && !rules.has_exceptions &&
	    path.len + 2 <= DOCKERIGNORE_PATH_MAX && slice_find(path, '\0') == path.len)
		fuzz_require(dockerignore_has(
			&rules, slice_of(arena_printf(&a, "%.*s/x", SLICE_ARGS(path)))));
	arena_done(&a);
	return 0;
}
