/* Implements key_changes.h. Each version becomes a sorted map from its keys to their values. */
#include "applets/stack/compose/stored/key_changes.h"
#include <string.h>
#include "applets/lib/routes/redact.h"
#include "base/map.h"

enum { SECRET_BYTES_MIN = 4 }; /* a shorter secret, such as "1", occurs in too many other values */

/* A member of a service that has yet to be added to the map. */
struct pending_key {
	const char *path;
	const struct tree *value;
};

static bool has_part_nocase(const char *text, const char *part)
{
	const size_t length = strlen(part);

	for (struct slice rest = slice_of(text); rest.len >= length; rest = slice_skip(rest, 1))
		if (slice_same_nocase(rest.data, part, length))
			return true;
	return false;
}

static bool suggests_secret(const char *text)
{
	static const char *const words[] = { "pass", "pw",	   "secret", "token",
					     "key",  "credential", "auth" };
	const char *url = strstr(text, "://");

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (has_part_nocase(text, words[i]))
			return true;
	return url && strchr(url, '@');
}

void key_changes_add_secrets(struct arena *a, const struct strings *env, struct strings *secrets)
{
	for (uint32_t i = 0; i < env->count; i++) {
		struct slice value = slice_of(env->items[i]);
		const char *name = arena_str(a, slice_cut(&value, '='));

		if (value.len >= SECRET_BYTES_MIN && suggests_secret(name))
			*secrets = strings_with(a, secrets, arena_str(a, value));
	}
}

/* Returns true for the keys whose values only name other objects. */
static bool has_only_names(struct slice key)
{
	static const char *const keys[] = {
		"image",    "volumes",	  "secrets", "configs",
		"networks", "depends_on", "ports",   "x-release-files"
	};
	const struct slice top = { key.data, strcspn(key.data, ".[") };

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		if (slice_is(top, keys[i]))
			return true;
	return false;
}

/* Returns true for the keys whose values are free text, into which a file may put a password. */
static bool has_free_text(const char *key)
{
	static const char *const keys[] = { "command",	       "entrypoint",	"healthcheck.test",
					    "labels",	       "deploy.labels", "annotations",
					    "logging.options", "pre_start",	"post_start",
					    "pre_stop",	       "x-service-spec" };

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		if (slice_has_prefix(slice_of(key), keys[i]))
			return true;
	return false;
}

bool key_changes_has_secret_name(const struct strings *variables)
{
	for (uint32_t i = 0; i < variables->count; i++) {
		/* Skip names with a space, which stand for entries of an env_file: the compose file
		 * cannot interpolate those. */
		if (!strchr(variables->items[i], ' ') && suggests_secret(variables->items[i]))
			return true;
	}
	return false;
}

static bool must_hide(const char *key, const char *value, const struct strings *secrets)
{
	const char *label = strstr(key, "labels.");

	if (!value || has_only_names(slice_of(key)))
		return false;
	/* Always hide variables. A hook's value is hidden as a whole if it includes variables. */
	if (slice_has_prefix(slice_of(key), "environment.") || strstr(value, "\"environment\":"))
		return true;
	for (uint32_t i = 0; i < secrets->count; i++)
		if (strstr(value, secrets->items[i]))
			return true;
	if (label && redact_is_due(slice_of(label + strlen("labels.")), slice_of(value)))
		return true;
	return suggests_secret(key) || suggests_secret(value);
}

static const char *write_key_value(struct arena *a, const struct tree *value)
{
	const struct json *parsed = nullptr;
	struct json_writer w;
	struct buf text;

	if (value->type == JSON_STRING)
		return value->text;
	if (value->type == JSON_OBJECT && !value->first)
		return "(set)"; /* such as a network without settings */
	buf_init(&text, JSON_TEXT_MAX);
	tree_write(value, 0, &text);
	const char *written = arena_str(a, buf_slice(&text));

	buf_done(&text);
	/* Parse and write the text again, because tree_write escapes the '&' and '>' of shell
	 * commands. */
	if (json_parse(a, slice_of(written), &parsed, nullptr) < 0)
		return written;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	json_write_node(&w, parsed);
	written = arena_str(a, buf_slice(&text));
	buf_done(&text);
	return written;
}

/* Adds a value, or appends it if the key exists, since several ports may have one target. */
static void add_key_value(struct arena *a, struct map *all, const char *key, const char *value)
{
	const char *first = map_get(all, slice_of(key));

	map_set(all, slice_of(key),
		(void *)(first ? arena_printf(a, "%s %s", first, value) : value));
}

static void add_pending_key(struct arena *a, struct list *todo, const char *path,
			    const struct tree *value)
{
	todo->items = arena_grow(a, todo->items, todo->count, sizeof(struct pending_key));
	*LIST_AT(todo, struct pending_key, todo->count++) = (struct pending_key){ path, value };
}

/* Returns the name of an item in a list of mounts, ports, secrets or configs: its target, or else
 * its source. Returns NULL for other items. */
static const char *name_list_entry(struct arena *a, const struct tree *entry)
{
	if (entry->type != JSON_OBJECT)
		return nullptr;
	const struct tree *name =
		tree_find(entry, tree_find(entry, "target") ? "target" : "source");

	return name ? write_key_value(a, name) : nullptr;
}

/* Splits a key into its members. `other` has the keys of the other version: a list entry is split
 * only if both versions have it. */
static void expand_key(struct arena *a, struct pending_key k, const struct map *other,
		       struct list *todo, struct map *all)
{
	const struct tree *first = k.value->first;

	if (first && k.value->type == JSON_OBJECT) {
		for (const struct tree *e = first; e; e = e->next)
			add_pending_key(
				a, todo,
				arena_printf(a, "%s%s%s", k.path, *k.path ? "." : "", e->key), e);
	} else if (first && name_list_entry(a, first)) {
		for (const struct tree *e = first; e; e = e->next) {
			const char *name = name_list_entry(a, e);
			const char *path = arena_printf(a, "%s[%s]", k.path, name ? name : "");

			if (map_find(other, slice_of(path)))
				add_pending_key(a, todo, path, e);
			else
				add_key_value(a, all, path, write_key_value(a, e));
		}
	} else {
		add_key_value(a, all, k.path, write_key_value(a, k.value));
	}
}

static void flatten_service(struct arena *a, const struct described_service *s,
			    const struct map *other, struct map *all)
{
	struct list todo = {};

	if (s->keys)
		add_pending_key(a, &todo, "", s->keys);
	for (uint32_t i = 0; i < todo.count; i++)
		expand_key(a, *LIST_AT(&todo, struct pending_key, i), other, &todo, all);
	for (uint32_t i = 0; i < s->env.count; i++) {
		struct slice value = slice_of(s->env.items[i]);
		const struct slice name = slice_cut(&value, '=');

		add_key_value(a, all, arena_printf(a, "environment.%.*s", SLICE_ARGS(name)),
			      arena_str(a, value));
	}
}

static void flatten_against(struct arena *a, const struct described_service *s,
			    const struct described_service *other, struct map *all)
{
	struct map none = {}, others = {};

	flatten_service(a, other, &none, &others);
	flatten_service(a, s, &others, all);
	map_done(&others);
}

/* Returns true for a default value that every new service has. */
static bool is_default_of_new(const struct key_change *c)
{
	if (c->old)
		return false;
	return (strcmp(c->key, "deploy.mode") == 0 && strcmp(c->now, "replicated") == 0) ||
	       (strcmp(c->key, "deploy.replicas") == 0 && strcmp(c->now, "1") == 0);
}

struct list key_changes_list(struct arena *a, const struct described_service *old,
			     const struct described_service *now, const struct strings *secrets)
{
	struct map had = {}, gets = {};
	struct list all = {};

	flatten_against(a, old, now, &had);
	flatten_against(a, now, old, &gets);
	for (struct map_entry *e = map_first(&had); e; e = map_next(e))
		if (!map_find(&gets, e->key))
			map_set(&gets, e->key, nullptr);
	for (struct map_entry *e = map_first(&gets); e; e = map_next(e)) {
		struct key_change c = { arena_str(a, e->key), map_get(&had, e->key), e->value };

		if ((c.old && c.now && strcmp(c.old, c.now) == 0) || is_default_of_new(&c))
			continue;
		if ((now->interpolates_secret && has_free_text(c.key)) ||
		    must_hide(c.key, c.old, secrets) || must_hide(c.key, c.now, secrets)) {
			c.old = c.old ? KEY_CHANGES_HIDDEN : nullptr;
			c.now = c.now ? KEY_CHANGES_HIDDEN : nullptr;
		}
		all.items = arena_grow(a, all.items, all.count, sizeof(c));
		*LIST_AT(&all, struct key_change, all.count++) = c;
	}
	map_done(&had);
	map_done(&gets);
	return all;
}
