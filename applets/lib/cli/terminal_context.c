/* Implements terminal_context.h. */
#include "applets/lib/cli/terminal_context.h"
#include <stdlib.h>
#include <unistd.h>
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/docker_context.h"
#include "io/file.h"
#include "io/output.h"

static const char *copy_variable(struct arena *a, const char *name)
{
	return arena_str(a, slice_of(getenv(name)));
}

static int read_stored_context(struct arena *a, const char *name, struct cli_endpoint *out,
			       struct errmsg *msg)
{
	const char *config = docker_context_config(a, getenv("DOCKER_CONFIG"), getenv("HOME"));
	const char *tls =
		arena_printf(a, "%s/docker", docker_context_folder(a, config, "tls", name));
	const char *host = "";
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
	if (err < 0)
		return errmsg_prefix(msg, err, "context \"%.80s\"", name);
	*out = (struct cli_endpoint){ host, access(tls, F_OK) == 0 ? tls : "" };
	return 0;
}

int terminal_context_find(struct arena *a, const char *name, struct cli_endpoint *out,
			  struct errmsg *msg)
{
	if (!slice_is(slice_of(name), "default"))
		return read_stored_context(a, name, out, msg);
	const bool has_tls = *copy_variable(a, "DOCKER_TLS_VERIFY");

	out->host = copy_variable(a, "DOCKER_HOST");
	out->certificates = has_tls ? copy_variable(a, "DOCKER_CERT_PATH") : "";
	return 0;
}

int terminal_context_use(const char *name, bool only_remote)
{
	struct errmsg msg = { "" };
	struct arena a;
	struct cli_endpoint to = { "", "" };

	arena_init(&a);
	const int err = terminal_context_find(&a, name, &to, &msg);

	if (err == 0 && !(only_remote && slice_has_prefix(slice_of(to.host), "unix://"))) {
		setenv("SWARMBOX_HOST", to.host, 1);
		setenv("SWARMBOX_CERT_PATH", to.certificates, 1);
	}
	arena_done(&a);
	if (err == 0)
		return 0;
	output_printf(OUTPUT_ERR, "swarmbox: %s\n", msg.text);
	return CLI_FAILED;
}
