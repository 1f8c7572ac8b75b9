/* Implements docker_info.h. */
#include "applets/lib/engine/docker_info.h"
#include <string.h>
#include "codec/json.h"

enum {
	RESOURCES_MAX = 256,	/* generic resources of an engine, such as GPUs */
};

/* Converts the engine's "key=value" strings to sorted labels. */
static struct labels info_labels(struct arena *a, const struct json *list)
{
	struct labels out = { 0 };

	for (const struct json *n = json_first(list); n; n = json_next(n)) {
		struct slice value = json_string(n), key = slice_cut(&value, '=');
		char *k = arena_str(a, key), *v = arena_str(a, value);

		out = labels_with(a, &out, k, v);
	}
	return out;
}

static int plugin_before(const struct engine_plugin *x, const struct engine_plugin *y)
{
	int order = strcmp(x->type, y->type);

	return order ? order < 0 : strcmp(x->name, y->name) < 0;
}

/* Returns struct engine_plugin, sorted as in the API's node description. */
static struct list info_plugins(struct arena *a, const struct json *plugins)
{
	enum { PLUGINS_MAX = 128, PLUGIN_NAME_MAX = 400 };	/* an engine has about twenty */
	struct engine_plugin *items = arena_array(a, PLUGINS_MAX, sizeof(*items));
	struct list out = { items, 0 };

	for (const struct json *t = json_first(plugins); t; t = json_next(t)) {
		for (const struct json *n = json_first(t); n; n = json_next(n)) {
			struct engine_plugin x = { arena_str(a, json_key(t)),
						   arena_str(a, json_string(n)) };
			uint32_t at = out.count;

			if (at == PLUGINS_MAX || strlen(x.type) + strlen(x.name) > PLUGIN_NAME_MAX)
				continue;
			for (out.count++; at > 0 && plugin_before(&x, &items[at - 1]); at--)
				items[at] = items[at - 1];
			items[at] = x;
		}
	}
	return out;
}

/* Reads "GenericResources", such as GPUs, which the engine's configuration lists. */
static struct list info_resources(struct arena *a, const struct json *list)
{
	struct generic_resource *items = arena_array(a, json_count(list), sizeof(*items));
	struct list out = { items, 0 };

	for (const struct json *node = json_first(list); node; node = json_next(node))
		if (out.count < RESOURCES_MAX && model_decode(a, &generic_resource_table, MODEL_API,
				node, &items[out.count], NULL) == 0)
			out.count++;
	return out;
}

/* Returns the keys of "Runtimes", or the ids of "DiscoveredDevices"; sorted. */
static struct strings info_names(struct arena *a, const struct json *all)
{
	enum { NAMES_MAX = 100, NAME_BYTES_MAX = 120 };
	struct strings out = { arena_array(a, NAMES_MAX, sizeof(*out.items)), 0 };

	for (const struct json *e = json_first(all); e && out.count < NAMES_MAX; e = json_next(e)) {
		struct slice name = json_key(e).len ? json_key(e) : json_string(json_get(e, "ID"));

		if (name.len && name.len <= NAME_BYTES_MAX)
			out.items[out.count++] = arena_str(a, name);
	}
	strings_sort(&out);
	return out;
}

int docker_info_parse(struct arena *a, struct slice body, const char *hostname,
		      struct node_description *out, struct errmsg *msg)
{
	const struct json *root;
	int64_t cpus = 0, memory = 0;
	int err = json_parse(a, body, &root, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "the engine's /info");
	if (!json_get(root, "ServerVersion"))
		return errmsg_set(msg, ERR_INVALID, "the engine's /info has no ServerVersion");
	json_to_i64(json_get(root, "NCPU"), &cpus);
	json_to_i64(json_get(root, "MemTotal"), &memory);
	*out = (struct node_description){
		.hostname = hostname ? hostname : json_text(a, root, "Name"),
		.platform = { json_text(a, root, "Architecture"), json_text(a, root, "OSType") },
		.resources = { cpus > 0 && cpus < 100000 ? cpus * INT64_C(1000000000) : 0, memory,
			       info_resources(a, json_get(root, "GenericResources")) },
		.engine = {
			.engine_version = json_text(a, root, "ServerVersion"),
			.labels = info_labels(a, json_get(root, "Labels")),
			.plugins = info_plugins(a, json_get(root, "Plugins")),
		},
		.runtimes = info_names(a, json_get(root, "Runtimes")),
		.engine_devices = info_names(a, json_get(root, "DiscoveredDevices")),
	};
	return 0;
}
