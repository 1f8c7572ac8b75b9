/* Implements empty_values.h. */
#include "applets/stack/load/empty_values.h"

#include "applets/lib/cli/words.h"
#include "applets/stack/load/job_tree.h"
#include "applets/stack/load/private.h"

/* The optional keys in the value of one of `owners`, or in the items of its list. */
static const struct {
	const char *owners, *keys;
} optional_keys[] = {
	{ "bind", "propagation selinux" },
	{ "build", "dockerfile" },
	{ "configs secrets", "gid target uid" },
	{ "deploy", "endpoint_mode mode" },
	{ "env_file", "format" },
	{ "ports", "mode protocol published" },
	{ "restart_policy", "condition" },
	{ "rollback_config update_config", "failure_action" },
	{ "volume", "subpath" },
	{ "volumes", "consistency source" },
};

#define LISTS_WITH_OPTIONAL_ITEMS \
	"aliases annotations args cache_from cache_to dns environment labels sysctls tags"

/* Returns true for an empty optional value. `owner` is the nearest key above the node, or empty for
 * a key of the service itself. */
static bool is_empty_option(struct slice owner, const struct yaml *node)
{
	if (node->type != YAML_SCALAR || node->text.len)
		return false;
	/* A merged list of pairs is a mapping, in which an empty item has an empty key. */
	if (!node->key.len)
		return words_have(LISTS_WITH_OPTIONAL_ITEMS, owner);
	if (yaml_is_null(node))
		return false;
	if (!owner.len)
		return slice_is(node->key, "dns");
	for (size_t i = 0; i < sizeof(optional_keys) / sizeof(*optional_keys); i++)
		if (words_have(optional_keys[i].owners, owner))
			return words_have(optional_keys[i].keys, node->key);
	return false;
}

static void remove_from_service(struct loader *l, struct yaml *service)
{
	struct {
		struct yaml *parent, **link;
		struct slice owner;
	} levels[YAML_DEPTH_MAX + 2] = { { .parent = service, .link = &service->first } };
	unsigned depth = 1;

	while (depth) {
		auto level = &levels[depth - 1];
		struct yaml *node = *level->link;

		if (!node) {
			depth--;
			continue;
		}
		if (is_empty_option(level->owner, node)) {
			variable_uses_inherit(l, service, node);
			*level->link = node->next;
			level->parent->count--;
			continue;
		}
		level->link = &node->next;
		if (slice_has_prefix(node->key, "x-"))
			continue;
		levels[depth].parent = node;
		levels[depth].link = &node->first;
		levels[depth++].owner = node->key.len ? node->key : level->owner;
	}
}

void empty_values_remove(struct loader *l, struct yaml *root)
{
	for (struct yaml *service = nullptr; job_tree_next(root, &service);)
		remove_from_service(l, service);
}
