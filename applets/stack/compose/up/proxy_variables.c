/* Gives containers the `proxies` of docker's config.json as variables, as Compose does. */
#include "applets/lib/cli/registry_auth.h"
#include "applets/stack/compose/up/proxy_variables.h"
#include "applets/stack/compose/project/project.h"
#include "base/ascii.h"

static const struct {
	const char *key, *variable;
} proxy_variables[] = {
	{ "allProxy", "ALL_PROXY" },	 { "ftpProxy", "FTP_PROXY" }, { "httpProxy", "HTTP_PROXY" },
	{ "httpsProxy", "HTTPS_PROXY" }, { "noProxy", "NO_PROXY" },
};

/* Adds a variable to the environment, unless the service sets it itself, even to an empty value. */
static void add_unless_set(struct arena *a, struct strings *env, const char *name,
			   struct slice value)
{
	for (uint32_t i = 0; i < env->count; i++) {
		struct slice pair = slice_of(env->items[i]);

		if (slice_is(slice_cut(&pair, '='), name))
			return;
	}
	*env = strings_with(a, env, arena_printf(a, "%s=%s", name, arena_str(a, value)));
}

static void add_proxy(struct project *p, const char *upper, struct slice value)
{
	struct arena *a = p->cli->arena;
	char *lower = arena_str(a, slice_of(upper));

	for (char *c = lower; *c; c++)
		*c = ascii_lower(*c);
	for (uint32_t i = 0; i < p->count; i++) {
		add_unless_set(a, &p->declared[i].container->env, upper, value);
		add_unless_set(a, &p->declared[i].container->env, lower, value);
	}
}

void proxy_variables_apply(struct project *p)
{
	const char *host = p->cli->env(p->cli, "DOCKER_HOST"), *path;
	const struct json *root = NULL, *all, *chosen;
	struct errmsg msg;
	int err = docker_config_read(p->cli, &root, &path, &msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		cli_printf(p->cli, CLI_ERR, "warning: %s is not read: %s\n", path, msg.text);
	if (err < 0)
		return;
	all = json_get(root, "proxies");
	chosen = json_get(all, host && *host ? host : "unix:///var/run/docker.sock");
	if (!chosen)
		chosen = json_get(all, "default");
	for (size_t i = 0; i < sizeof(proxy_variables) / sizeof(*proxy_variables); i++) {
		const struct slice value = json_string(json_get(chosen, proxy_variables[i].key));

		if (value.len)
			add_proxy(p, proxy_variables[i].variable, value);
	}
}
