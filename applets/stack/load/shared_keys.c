/* Loads what a service and its `build` both have: ulimits, extra hosts, and the image's name. */
#include "applets/lib/flags/environment.h"
#include "applets/lib/flags/limits.h"
#include "applets/lib/flags/networks.h"
#include "applets/stack/load/private.h"
#include "base/ascii.h"

static const struct key ulimit_keys[] = {
	{ "soft", value_integer, offsetof(struct ulimit, soft), KEY_LOAD },
	{ "hard", value_integer, offsetof(struct ulimit, hard), KEY_LOAD },
	{ NULL },
};

static int load_ulimit(struct loader *l, const struct yaml *child, struct ulimit *u)
{
	int err;

	u->name = load_copy(l, child, child->key);
	if (!u->name)
		return ERR_LIMIT;
	if (child->type != YAML_MAP) {
		err = value_integer(l, child, &u->soft);
		u->hard = u->soft;
		return err;
	}
	if (!yaml_get(child, "soft") || !yaml_get(child, "hard"))
		return load_fail(l, child, "needs \"soft\" and \"hard\"");
	return load_map(l, child, ulimit_keys, u);
}

int services_load_ulimits(struct loader *l, const struct yaml *value, void *to)
{
	int err = 0;

	if (value->type != YAML_MAP)
		return load_fail(l, value, "must be a mapping");
	if (value->count > MODEL_LIST_MAX)
		return load_error(l, ERR_LIMIT, value, "has more than %d elements", MODEL_LIST_MAX);
	for (const struct yaml *child = value->first; child && err == 0; child = child->next) {
		load_enter(l, child->key);
		err = load_ulimit(l, child, load_item(l, to, sizeof(struct ulimit)));
		load_leave(l);
	}
	if (err == 0)
		limits_sort(to);
	return err;
}

/* Adds a host. A list keeps its order, a mapping is sorted by name. */
static int add_host(struct loader *l, const struct yaml *at, struct slice text, struct strings *out)
{
	const char *host = networks_parse_host(l->arena, text);

	if (!host)
		return load_fail(l, at, "must be NAME:ADDRESS");
	load_string(l, out, host);
	return load_spend(l, at, text.len);
}

/* In Compose, an item may have several addresses, as in NAME=ADDRESS,ADDRESS. */
static int add_listed_hosts(struct loader *l, const struct yaml *item, struct strings *out)
{
	struct slice rest = item->text;
	int err = 0;

	if (!load_is_compose(l) || slice_find(rest, ',') == rest.len)
		return add_host(l, item, rest, out);
	const struct slice name = slice_cut(&rest, slice_find(rest, '=') < rest.len ? '=' : ':');

	do
		err = add_host(l, item,
			slice_of(environment_join(l->arena, name, slice_cut(&rest, ','))), out);
	while (err == 0 && rest.data);
	return err;
}

/* A name in a mapping has an address, or a list of addresses. */
static int add_named_hosts(struct loader *l, const struct yaml *node, struct strings *out)
{
	struct map sorted;
	int err = 0;

	map_init(&sorted);
	for (struct yaml *host = node->first; host; host = host->next)
		map_set(&sorted, host->key, host);
	for (struct map_entry *e = map_first(&sorted); e && err == 0; e = map_next(e)) {
		struct strings all = { NULL, 0 };

		err = yaml_is_null(e->value) ? load_fail(l, e->value, "must be NAME:ADDRESS") :
			value_string_or_list(l, e->value, &all);
		for (uint32_t i = 0; i < all.count && err == 0; i++)
			err = add_host(l, e->value, slice_of(environment_join(l->arena, e->key,
				slice_of(all.items[i]))), out);
	}
	map_done(&sorted);
	return err;
}

int services_load_hosts(struct loader *l, const struct yaml *node, void *to)
{
	struct strings *out = to;
	int err;

	if (node->type == YAML_MAP)
		return add_named_hosts(l, node, out);
	err = load_check_list(l, node);
	for (const struct yaml *item = node->first; item && err == 0; item = item->next) {
		if (item->type != YAML_SCALAR)
			return load_fail(l, item, "must be NAME:ADDRESS");
		err = add_listed_hosts(l, item, out);
	}
	return err;
}

const char *built_image_name(struct loader *l, struct slice key)
{
	char *name = arena_printf(l->arena, "%s-%.*s", l->stack->name, SLICE_ARGS(key));

	for (char *c = name; *c; c++)
		*c = ascii_lower(*c);
	return name;
}

const char *services_built_image(struct loader *l, const struct yaml *service)
{
	const struct yaml *image = yaml_get(service, "image");

	return yaml_is_null(image) || !image->text.len ? built_image_name(l, service->key) :
		arena_str(l->arena, image->text);
}
