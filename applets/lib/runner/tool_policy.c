/* Implements tool_policy.h. Both programs are written in Go, whose library reads the same
 * variables for proxies and authorities. */
#include "applets/lib/runner/tool_policy.h"
#include <stdlib.h>
#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/runner/tool.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/io/trust_store.h"

enum { AUTHORITIES_MAX = 8 << 20 }; /* Mozilla's list has 220 KB */

static const struct {
	const char *name, *in_lower_case;
} proxy_variables[] = {
	{ "HTTPS_PROXY", "https_proxy" },
	{ "HTTP_PROXY", "http_proxy" },
	{ "NO_PROXY", "no_proxy" },
};

static void pass_host_variable(struct arena *a, const char *name, struct strings *all)
{
	const char *value = getenv(name);

	if (value)
		*all = strings_with(a, all, arena_printf(a, "%s=%s", name, value));
}

struct strings tool_policy_environment(struct arena *a)
{
	static const char *const others[] = { "SSL_CERT_FILE", "SSL_CERT_DIR", "DOCKER_CONFIG",
					      "DOCKER_AUTH_CONFIG", "REGISTRY_AUTH_FILE" };
	struct strings all = { 0 };

	for (size_t i = 0; i < sizeof(proxy_variables) / sizeof(*proxy_variables); i++) {
		pass_host_variable(a, proxy_variables[i].name, &all);
		pass_host_variable(a, proxy_variables[i].in_lower_case, &all);
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		pass_host_variable(a, others[i], &all);
	return all;
}

static void add_host_proxy(struct arena *a, struct labels *variables)
{
	for (size_t i = 0; i < sizeof(proxy_variables) / sizeof(*proxy_variables); i++) {
		const char *name = proxy_variables[i].name;
		const char *value = getenv(name);

		if (!value || !*value)
			value = getenv(proxy_variables[i].in_lower_case);
		if (value && !labels_get(variables, name))
			*variables = labels_with(a, variables, name, value);
	}
}

/* Gives the program the host's certificate authorities through $SSL_CERT_FILE. Go also reads the
 * image's /etc/ssl/certs, so nothing is lost if the host has no list. */
static void add_host_authorities(struct arena *a, struct tool_program *p)
{
	struct web_trust trust;
	struct buf pem;

	buf_init(&pem, AUTHORITIES_MAX);
	buf_add_slice(&pem, slice_of(p->authorities));
	web_trust_init(&trust, a);
	trust.copy = &pem;
	/* on failure, the program reports the certificate that it refuses */
	(void)trust_store_load(&trust, NULL);
	if (pem.len && !labels_get(&p->variables, "SSL_CERT_FILE")) {
		p->files = labels_with(a, &p->files, "authorities", arena_str(a, buf_slice(&pem)));
		p->variables = labels_with(a, &p->variables, "SSL_CERT_FILE", "/tmp/authorities");
	}
	buf_done(&pem);
}

void tool_policy_apply(struct arena *a, struct tool_program *p)
{
	if (p->is_offline)
		return;
	add_host_proxy(a, &p->variables);
	add_host_authorities(a, p);
}

/* ---- the login: registry_auth.h needs three functions of a command ---- */

/* Returns an environment variable for finding root's registry login. The variables for root's
 * folders are replaced, because a system service lacks them, and sudo may keep another user's. */
static const char *get_login_variable(struct cli *cli, const char *name)
{
	if (strcmp(name, "HOME") == 0)
		return arena_printf(cli->arena, "%s/root", host_root_path());
	if (strcmp(name, "XDG_RUNTIME_DIR") == 0)
		return arena_printf(cli->arena, "%s/run/user/0", host_root_path());
	if (strcmp(name, "XDG_CONFIG_HOME") == 0)
		return nullptr;
	return getenv(name);
}

static int read_login_file(struct cli *cli, const char *path, size_t max, struct buf *out,
			   struct errmsg *msg)
{
	/* Look for Podman's /run/containers below the host's root. No variable points to that
	 * folder, so get_login_variable cannot redirect it. */
	if (slice_has_prefix(slice_of(path), "/run/containers/"))
		path = arena_printf(cli->arena, "%s%s", host_root_path(), path);
	return file_read(path, max, out, msg);
}

/* Refuses to run a credential helper: it may wait for a passphrase, and its errors would go into
 * the job's result. */
static int refuse_login_helper(struct cli *cli, const char *const *argv, struct slice input,
			       struct buf *out, struct errmsg *msg)
{
	(void)cli;
	(void)input;
	(void)out;
	return errmsg_set(msg, ERR_UNSUPPORTED, "a job cannot ask %s", argv[0]);
}

const char *tool_policy_login(struct arena *a, const char *image, struct errmsg *msg)
{
	struct cli cli = { .arena = a,
			   .env = get_login_variable,
			   .read_file = read_login_file,
			   .ask_program = refuse_login_helper };
	struct errmsg why = { "" };
	const char *query;

	if (registry_auth_query(&cli, image, &query, &why) < 0) {
		*msg = why;
		return NULL;
	}
	return *query ? strchr(query, '=') + 1 : NULL;
}
