/* Any input must either parse as an env file or give a one-line error. A value must stay the same
 * when it is written in single quotes and parsed again. */
#include <stdint.h>
#include <string.h>

#include "applets/stack/load/dotenv.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *get_outer_variable(void *context, const char *name)
{
	(void)context;
	return *name == 'O' ? "o $x" : *name == 'E' ? "" : NULL;
}

static int read_fuzzed_env(struct arena *a, struct slice text, struct map *values)
{
	struct dotenv file = {
		.arena = a,
		.path = "f",
		.outside = { NULL, get_outer_variable, DIALECT_COMPOSE },
		.values = values,
	};
	struct errmsg msg = { "" };
	int err = dotenv_read(&file, text, &msg);

	fuzz_require(err == 0 || (strncmp(msg.text, "f:", 2) == 0 && !strchr(msg.text, '\n')));
	fuzz_require(file.bytes <= DOTENV_BYTES_MAX);
	return err;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct map values, again;
	struct arena a;

	arena_init(&a);
	map_init(&values);
	map_init(&again);
	(void)read_fuzzed_env(&a, (struct slice){ (const char *)data, size }, &values);
	for (struct map_entry *e = map_first(&values); e; e = map_next(e)) {
		const char *value = e->value;

		if (strpbrk(value, "'\\"))
			continue;
		fuzz_require(read_fuzzed_env(&a, slice_of(arena_printf(&a, "V='%s'", value)),
					     &again) == 0);
		fuzz_require(strcmp(map_get(&again, SLICE("V")), value) == 0);
	}
	map_done(&values);
	map_done(&again);
	arena_done(&a);
	return 0;
}
