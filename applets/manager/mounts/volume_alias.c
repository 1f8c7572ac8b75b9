/* Implements volume_alias.h. An alias is shown only if it resolves to the same volume, so a command
 * that a message prints cannot reach other data. */
#include "applets/manager/mounts/volume_alias.h"
#include <string.h>
#include "applets/lib/model/project.h"
#include "applets/manager/state/mounted.h"

#define NAME_BYTES "_.-0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* A name without the ".2" of a replica. */
struct replica_name {
	const char *base;
	uint64_t slot; /* 0 if the name has no such suffix */
};

static struct replica_name split_slot(struct arena *a, const char *name)
{
	const char *dot = strrchr(name, '.');
	uint64_t slot = 0;

	if (!dot || slice_to_u64(slice_of(dot + 1), UINT32_MAX, &slot) < 0 || !slot)
		return (struct replica_name){ name, 0 };
	return (struct replica_name){ arena_str(a, (struct slice){ name, (size_t)(dot - name) }),
				      slot };
}

/* Returns the volume or folder that the replica mounts at the target, or nullptr. */
static const char *find_mounted(struct arena *a, const struct service *service, uint64_t slot,
				const char *target)
{
	const struct container_spec *c = service->spec.task_template.container_spec;
	const struct mount *m = c ? persistent_find_mount(c, target) : nullptr;
	const struct list all = m ? mounted_by_slot(a, service, slot) : (struct list){};

	if (m && persistent_bind_name(a, m) && mounted_find(&all, persistent_bind_name(a, m)))
		return persistent_bind_name(a, m);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *one = LIST_AT(&all, struct mounted, i);

		if (one->mount == m)
			return one->name;
	}
	return nullptr;
}

/* Returns the volume that was last used with this key, or nullptr. */
static const struct volume *find_by_key(const struct state *s, const char *key)
{
	const struct volume *best = nullptr;

	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (!slice_is(slice_of(v->key), key) || persistent_is_tie(v->name))
			continue;
		if (!best || (best->is_released == v->is_released ? v->turn > best->turn :
								    best->is_released))
			best = v;
	}
	return best;
}

/* Returns the volume that a service's replica mounts at the target, or nullptr. If the service is
 * gone, the volume is found by the key of the first replica's volume; the other replicas' volumes
 * have the same name plus their slot. */
static const char *find_at_place(struct arena *a, const struct state *s, struct replica_name owner,
				 const char *target)
{
	const struct service *service = state_find_name(s, OBJECT_SERVICE, owner.base);
	const char *name =
		service ? find_mounted(a, service, owner.slot ? owner.slot : 1, target) : nullptr;

	if (name)
		return name;
	const struct volume *first =
		find_by_key(s, persistent_anonymous_key(a, owner.base, target));

	if (!first || !owner.slot)
		return first ? first->name : nullptr;
	name = arena_printf(a, "%s.%ju", first->name, owner.slot);
	if (state_volume(s, name))
		return name;
	return owner.slot == 1 ? first->name : nullptr;
}

/* Returns the key of an anonymous volume that no task has recorded, or nullptr. */
static const char *find_key_in_service(struct arena *a, const struct state *s, const char *name)
{
	const char *owner = persistent_anonymous_owner(a, &(struct volume){ .name = name });
	const struct service *service = owner ? state_find_name(s, OBJECT_SERVICE, owner) : nullptr;

	if (!service || !service->spec.task_template.container_spec)
		return nullptr;
	const struct task t = mounted_slot_task(service, 1);

	return persistent_key(a, &t, name);
}

static const char *find_anonymous_key(struct arena *a, const struct state *s, const char *name)
{
	const struct volume *v = state_volume(s, name);

	return v && v->key ? v->key : find_key_in_service(a, s, name);
}

/* Returns the volume's alias without the suffix "~ID", or nullptr for a volume with a name of its
 * own. */
static const char *describe_place(struct arena *a, const struct state *s, const char *name)
{
	if (persistent_path(name)) {
		const struct volume *v = state_volume(s, name);
		const bool is_data = projects_is_own(name) && !projects_is_releases(name);

		return v && is_data && v->key && strstr(v->key, ":./") ? v->key : nullptr;
	}
	if (!persistent_looks_anonymous(name))
		return nullptr;
	const char *key = find_anonymous_key(a, s, name);

	if (!key)
		key = find_anonymous_key(a, s, split_slot(a, name).base);
	return key ? persistent_alias(a, key, name) : nullptr;
}

/* Returns the volume for an alias that ends in an id, or nullptr. */
static const char *find_by_id(struct arena *a, const struct state *s, const char *typed)
{
	const char *at = strrchr(typed, '~');

	if (!at || !at[1])
		return nullptr;
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const char *place = slice_has_prefix(slice_of(v->meta.id), at + 1) ?
					    describe_place(a, s, v->name) :
					    nullptr;

		if (place && strcmp(persistent_lasting_alias(a, place, v->name), typed) == 0)
			return v->name;
	}
	return nullptr;
}

/* Resolves an alias whose service name lacks the stack's prefix, as `down` and `df` print it.
 * Returns nullptr unless all stacks with such a service and target mean the same volume. */
static const char *find_in_any_stack(struct arena *a, const struct state *s,
				     struct replica_name owner, const char *target)
{
	const char *found = nullptr;

	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		for (uint32_t i = 0; i < v->mounts.count; i++) {
			struct slice service = slice_of(v->mounts.items[i].key);
			const struct slice stack = slice_cut(&service, '/');

			if (!slice_is(service, owner.base) ||
			    strcmp(v->mounts.items[i].value, target) != 0)
				continue;
			const char *full =
				arena_printf(a, "%.*s_%s", SLICE_ARGS(stack), owner.base);
			const char *name = find_at_place(
				a, s, (struct replica_name){ full, owner.slot }, target);

			if (!name && !owner.slot)
				name = v->name;
			if (found && !slice_is(slice_of(name), found))
				return nullptr;
			found = name;
		}
	}
	return found;
}

const char *volume_alias_resolve(struct arena *a, const struct state *s, const char *typed)
{
	const size_t owner_len = strcspn(typed, ":/");

	if (typed[owner_len] != ':' || state_volume(s, typed))
		return typed;
	const char *owner = arena_str(a, (struct slice){ typed, owner_len });
	const char *target = typed + owner_len + 1, *name = find_by_id(a, s, typed);
	const struct replica_name replica = split_slot(a, owner);

	if (!name)
		name = find_at_place(a, s, (struct replica_name){ owner, 0 }, target);
	if (!name && replica.slot)
		name = find_at_place(a, s, replica, target);
	if (!name)
		name = find_in_any_stack(a, s, replica, target);
	return name ? name : typed;
}

const char *volume_alias_show(struct arena *a, const struct state *s, const char *name)
{
	const char *place = describe_place(a, s, name);
	const struct volume *v = state_volume(s, name);

	if (!place)
		return name;
	if (strcmp(volume_alias_resolve(a, s, place), name) == 0)
		return place;
	return v ? persistent_lasting_alias(a, place, v->name) : name;
}

const char *volume_alias_rewrite(struct arena *a, const struct state *s, const char *text)
{
	constexpr size_t SHORTEST = 24; /* "a.anonymous." and its hash */
	const char *done = "", *rest = text;

	for (const char *at = text; s && at && *at;) {
		size_t len = strspn(at, NAME_BYTES);

		while (len && at[len - 1] == '.') /* the end of a sentence */
			len--;
		/* Skip a name within a path: it is a folder on some host. */
		const bool is_word = len >= SHORTEST && (at == text || at[-1] != '/');
		const char *word = is_word ? arena_str(a, (struct slice){ at, len }) : "";
		const char *alias = is_word && persistent_looks_anonymous(word) ?
					    volume_alias_show(a, s, word) :
					    word;

		if (alias != word) {
			done = arena_printf(a, "%s%.*s%s", done, (int)(at - rest), rest,
					    volume_argument(a, alias));
			rest = at + len;
		}
		at += len ? len : 1;
	}
	return rest == text ? text : arena_printf(a, "%s%s", done, rest);
}

struct strings volume_alias_rewrite_all(struct arena *a, const struct state *s,
					const struct strings *texts)
{
	struct strings all = { arena_array(a, texts->count + 1, sizeof(*all.items)), texts->count };

	for (uint32_t i = 0; i < texts->count; i++)
		all.items[i] = volume_alias_rewrite(a, s, texts->items[i]);
	return all;
}
