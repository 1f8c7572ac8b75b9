/* Implements terminal_context.h. */
#include "applets/cli/terminal_context.h"
#include <stdlib.h>
#include <unistd.h>
#include "applets/cli/cli.h"
#include "applets/cli/docker_context.h"
#include "io/file.h"
#include "io/output.h"

static void set_api_variables(const char *host, const char *certificates)
{
	setenv("SWARMBOX_HOST", host, 1);
	setenv("SWARMBOX_CERT_PATH", certificates, 1);
}

static const char *copy_variable(struct arena *a, const char *name)
{
	return arena_str(a, slice_of(getenv(name)));
}

static int use_stored_context(struct arena *a, const char *name, bool only_remote,
			      struct errmsg *msg)
{
	const char *config = docker_context_config(a, getenv("DOCKER_CONFIG"), getenv("HOME"));
	const char *tls =
		arena_printf(a, "%s/docker", docker_context_folder(a, config, "tls", name));
	const char *host = NULL;
	struct buf meta;
	int err;

	buf_init(&meta, CLI_FILE_MAX);
	err = file_read(
		arena_printf(a, "%s/meta.json", docker_context_folder(a, config, "meta", name)),
		CLI_FILE_MAX, &meta, msg);
	if (err == ERR_NOT_FOUND)
		errmsg_set(msg, err, "%s has no such context: see 'docker context ls'", config);
	if (err == 0)
		err = docker_context_host(a, buf_slice(&meta), &host, msg);
	buf_done(&meta);
	if (err == 0 && !(only_remote && slice_has_prefix(slice_of(host), "unix://")))
		set_api_variables(host, access(tls, F_OK) == 0 ? tls : "");
	return err;
}

int terminal_context_use(const char *name, bool only_remote)
{
	struct errmsg msg = { "" };
	struct arena a;
	int err = 0;

	arena_init(&a);
	if (slice_is(slice_of(name), "default"))
		set_api_variables(copy_variable(&a, "DOCKER_HOST"),
				  *copy_variable(&a, "DOCKER_TLS_VERIFY") ?
					  copy_variable(&a, "DOCKER_CERT_PATH") :
					  "");
	else
		err = use_stored_context(&a, name, only_remote, &msg);
	arena_done(&a);
	if (err == 0)
		return 0;
	errmsg_prefix(&msg, err, "context \"%.80s\"", name);
	output_printf(OUTPUT_ERR, "swarmbox: %s\n", msg.text);
	return CLI_FAILED;
}
