/* Loads a mapping by its table of keys. */
#include <string.h>
#include "applets/lib/cli/words.h"
#include "applets/stack/load/private.h"

static void warn_of_dropped(struct loader *l, const struct key *key, const struct yaml *child)
{
	const char *other = key->load ? "; " LOAD_COMPOSE_UP " applies it" : "";
	const char *why = key->use.class.instead;

	if (!why && key->use.support == SUPPORT_IF_RESTRICTING)
		why = "stacks do not apply this value";
	if (!why)
		why = load_is_compose(l) ? "swarmbox does not support it" :
					   "stacks do not support it";
	if (key->use.support == SUPPORT_DEPRECATED)
		load_warn(l, child, "\"%s\" is deprecated and ignored%s", key->name, other);
	else if (key->use.support == SUPPORT_NOT_YET)
		load_warn(l, child, "\"%s\" is not supported yet and ignored%s", key->name, other);
	else
		load_warn(l, child, "\"%.*s\" is ignored: %s%s", SLICE_ARGS(child->key), why,
			  other);
}

static bool is_key_dropped(const struct loader *l, const struct key *key)
{
	return key->use.support >= SUPPORT_IF_RESTRICTING && !(key->load && load_is_compose(l));
}

static int use_key(struct loader *l, const struct key *key, const struct yaml *child, void *out)
{
	const bool is_dropped = is_key_dropped(l, key);
	const bool has_effect = !is_dropped && key->use.support != SUPPORT_VOID;
	const bool must_apply = !has_effect && restricting_is_value(&key->use.class, child);
	int err;

	if (must_apply && key->use.support != SUPPORT_IF_RESTRICTING)
		return restricting_refuse_key(l, key, child);
	if (is_dropped && !must_apply) {
		warn_of_dropped(l, key, child);
		return 0;
	}
	if (!key->load)
		return 0;
	load_enter(l, child->key);
	if (must_apply)
		child = restricting_keep_items(l, &key->use.class, child);
	err = key->load(l, child, (char *)out + key->offset);
	load_leave(l);
	return err;
}

static bool is_row_of(const struct key *row, struct slice key)
{
	if (!key.len)
		return false;
	if (!strchr(row->name, ' '))
		return key.data[0] == row->name[0] && slice_is(key, row->name);
	return words_have(row->name, key);
}

static int refuse_unknown_key(struct loader *l, const struct yaml *child, const struct key *keys)
{
	struct typos meant = { .typed = child->key };

	for (; keys->name; keys++)
		for (struct slice names = slice_of(keys->name); names.len;)
			typos_offer(&meant, slice_cut(&names, ' '));
	return load_fail_mistyped(l, child, "unknown key", &meant);
}

int load_map(struct loader *l, const struct yaml *node, const struct key *keys, void *out)
{
	if (yaml_is_null(node))
		return 0;
	if (node->type != YAML_MAP)
		return load_fail(l, node, "must be a mapping");
	for (const struct yaml *child = node->first; child; child = child->next) {
		const struct key *key = keys;
		int err;

		while (key->name && !is_row_of(key, child->key))
			key++;
		if (!key->name && slice_has_prefix(child->key, "x-"))
			continue;
		if (!key->name)
			return refuse_unknown_key(l, child, keys);
		err = use_key(l, key, child, out);
		if (err < 0)
			return err;
	}
	return 0;
}
