/* Parses the input as a Dockerfile, whose result must not depend on the declared arguments, and as
 * an entry of binfmt_misc. */
#include <stdlib.h>
#include "applets/lib/engine/dockerfile.h"
#include "applets/lib/engine/processor.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct slice bytes = { (const char *)data, size };
	struct errmsg why;
	struct arena a;

	arena_init(&a);
	const char *text = arena_str(&a, bytes);
	const struct strings all = dockerfile_arguments(&a, text, "arm64", "linux/arm/v7");

	(void)processor_emulated(bytes);
	(void)dockerfile_find_users_workdir(bytes);
	(void)dockerfile_check(bytes, NULL, DOCKERFILE_PODMAN_4, &why);
	if (dockerfile_check(slice_of(text), "last", DOCKERFILE_CLASSIC, &why) !=
	    dockerfile_check(slice_of(dockerfile_declare(&a, text, &all)), "last",
			     DOCKERFILE_CLASSIC, &why))
		abort();
	arena_done(&a);
	return 0;
}
