/* import-swarm survives every answer of an engine, and writes only into its folder. */
#include <stdint.h>
#include <string.h>

#include "applets/stack/import/import.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int answer_with_input(struct cli *cli, const struct cli_request *r, struct arena *a,
			     struct cli_answer *answer, struct errmsg *msg)
{
	(void)r, (void)a, (void)msg;
	*answer = (struct cli_answer){ .status = 200, .body = *(const struct slice *)cli->world };
	return 0;
}

static void drop_import_output(struct cli *cli, int to, struct slice text)
{
	(void)cli, (void)to, (void)text;
}

static int check_import_path(const char *folder, const char *path, struct slice content,
			     struct errmsg *msg)
{
	(void)content, (void)msg;
	fuzz_require(strrchr(path, '/') == path + strlen(folder));
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = { (const char *)data, size };
	struct import_edge edge = { check_import_path };
	struct arena a;
	struct cli cli = {
		.command = import_commands, .path = "swarmbox import-swarm", .arena = &a,
		.args = (char *[]){ "to" }, .edge = &edge, .world = &input, .host = "engine",
		.exchange = answer_with_input, .write = drop_import_output,
	};

	arena_init(&a);
	import_commands->run(&cli);
	arena_done(&a);
	return 0;
}
