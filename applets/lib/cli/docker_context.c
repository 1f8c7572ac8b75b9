/* Implements docker_context.h. */
#include "applets/lib/cli/docker_context.h"
#include "codec/json.h"
#include "crypt/sha256.h"

const char *docker_context_config(struct arena *a, const char *docker_config, const char *home)
{
	if (docker_config && *docker_config)
		return docker_config;
	return arena_printf(a, "%s/.docker", home ? home : "");
}

const char *docker_context_folder(struct arena *a, const char *config, const char *kind,
				  const char *name)
{
	uint8_t hash[SHA256_LEN];
	char id[SHA256_HEX];

	sha256(slice_of(name), hash);
	sha256_hex(hash, id);
	return arena_printf(a, "%s/contexts/%s/%s", config, kind, id);
}

int docker_context_host(struct arena *a, struct slice meta, const char **host, struct errmsg *msg)
{
	const struct json *root, *endpoint;
	const char *found;

	if (json_parse(a, meta, &root, msg) < 0)
		return errmsg_prefix(msg, ERR_INVALID, "its meta.json");
	endpoint = json_get(json_get(root, "Endpoints"), "docker");
	found = json_text(a, json_get(root, "Metadata"), DOCKER_CONTEXT_SWARM);
	if (!*found)
		found = json_text(a, endpoint, "Host");
	if (!*found)
		return errmsg_set(msg, ERR_INVALID,
				  "it has no address: set one with 'docker context update'");
	if (json_is_true(json_get(endpoint, "SkipTLSVerify")))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "swarmbox always verifies the server: replace skip-tls-verify by "
				  "ca=FILE with 'docker context update'");
	*host = found;
	return 0;
}
