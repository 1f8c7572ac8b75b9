/* Implements own_tags.h. */
#include "applets/lib/engine/own_tags.h"
#include <string.h>
#include "crypt/sha256.h"
#include "docker/reference.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/task.h"

enum { LIST_TIMEOUT_MS = 120000 }; /* containerd's store measures each image for a list */

#define ID_PREFIX "sha256:"

static const char *const kind_names[] = {
	[OWN_TAG_PUSHED] = "pushed",   [OWN_TAG_NAMED] = "named",   [OWN_TAG_CONFIG] = "config",
	[OWN_TAG_LOADING] = "loading", [OWN_TAG_PULLED] = "pulled", [OWN_TAG_LENT] = "lent",
};

static bool is_hex_digest(struct slice hex)
{
	for (size_t i = 0; i < hex.len; i++) {
		if (!hex.data[i] || !strchr("0123456789abcdef", hex.data[i]))
			return false;
	}
	return hex.len == SHA256_HEX - 1;
}

enum own_tag_kind own_tags_kind(struct slice key)
{
	struct slice name = slice_cut(&key, '-');

	for (int kind = OWN_TAG_PUSHED; kind <= OWN_TAG_LENT; kind++) {
		if (slice_is(name, kind_names[kind]) && is_hex_digest(key))
			return (enum own_tag_kind)kind;
	}
	return OWN_TAG_NONE;
}

const char *own_tags_of_id(struct arena *a, enum own_tag_kind kind, const char *id)
{
	struct slice text = slice_of(id);

	if (!slice_has_prefix(text, ID_PREFIX) || !is_hex_digest(slice_after(text, ID_PREFIX)))
		return NULL;
	return arena_printf(a, "%s-%s", kind_names[kind], id + strlen(ID_PREFIX));
}

static const char *key_of_text(struct arena *a, enum own_tag_kind kind, const char *text)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(slice_of(text), hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "%s-%s", kind_names[kind], hex);
}

const char *own_tags_of_name(struct arena *a, const char *name)
{
	return key_of_text(a, OWN_TAG_NAMED, reference_familiar(a, name));
}

const char *own_tags_of_pull(struct arena *a, const char *name)
{
	struct slice digest = slice_of(name);
	const char *text = reference_familiar(a, arena_str(a, slice_cut(&digest, '@')));
	const char *tag = strrchr(text, ':');

	if (digest.len && tag)
		text = arena_printf(a, "%.*s@%.*s", (int)(tag - text), text, SLICE_ARGS(digest));
	return key_of_text(a, OWN_TAG_PULLED, text);
}

const char *own_tags_of_need(struct arena *a, const struct container_spec *spec)
{
	const char *pushed = own_tags_of_id(a, OWN_TAG_PUSHED, task_image_id_of(spec));

	return pushed || !spec || !spec->image ? pushed : own_tags_of_pull(a, spec->image);
}

bool own_tags_trusts_workers(const struct task_spec *task)
{
	const struct container_spec *spec = task->container_spec;
	const struct privileges *p = spec->privileges;

	for (uint32_t i = 0; i < task->networks.count; i++) {
		if (strcmp(LIST_AT(&task->networks, struct network_target, i)->target, "host") == 0)
			return false;
	}
	for (uint32_t i = 0; i < spec->mounts.count; i++) {
		const struct mount *m = LIST_AT(&spec->mounts, struct mount, i);
		const struct driver_config *d =
			m->volume_options ? m->volume_options->driver : NULL;

		if (!slice_is(slice_of(m->type), "tmpfs") &&
		    (!slice_is(slice_of(m->type), "volume") || (d && d->options.count)))
			return false;
	}
	for (uint32_t i = 0; i < spec->labels.count; i++) {
		const struct slice key = slice_of(spec->labels.items[i].key);

		if (slice_has_prefix(key, "swarmbox.run.") ||
		    slice_has_prefix(key, "swarmbox.share.") || slice_is(key, HOOKS_LABEL))
			return false;
	}
	return !spec->capability_add.count && !(p && (p->selinux || p->seccomp || p->apparmor));
}

const char *own_tags_of_loan(struct arena *a, const char *service_id, const struct task_spec *task)
{
	return key_of_text(a, OWN_TAG_LENT,
			   arena_printf(a, "%s %s %d", service_id, task->container_spec->image,
					own_tags_trusts_workers(task)));
}

const char *own_tags_of_spec(struct arena *a, const struct container_spec *spec)
{
	const char *id = task_image_id_of(spec);

	if (id)
		return own_tags_of_id(a, OWN_TAG_PUSHED, id);
	if (!spec || !spec->image || strchr(spec->image, '@'))
		return NULL;
	return own_tags_of_name(a, spec->image);
}

const char *own_tags_id(struct arena *a, const char *key)
{
	return arena_printf(a, ID_PREFIX "%s", key + slice_find(slice_of(key), '-') + 1);
}

const char *own_tags_reference(struct arena *a, const char *key)
{
	return arena_printf(a, OWN_TAGS_REPOSITORY ":%s", key);
}

struct slice own_tags_key(struct slice reference)
{
	if (!slice_is(slice_cut(&reference, ':'), OWN_TAGS_REPOSITORY) ||
	    own_tags_kind(reference) == OWN_TAG_NONE)
		return SLICE("");
	return reference;
}

struct docker_request own_tags_list_request(struct arena *a)
{
	return docker_request(a, "GET", LIST_TIMEOUT_MS, "/images/json?filters=%s",
			      docker_escape(a, "{\"reference\":[\"" OWN_TAGS_REPOSITORY "\"]}"));
}

const char *own_tags_kept_name(struct arena *a, const char *project, const char *name)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(slice_of(name), hash);
	sha256_hex(hash, hex);
	return arena_printf(a, OWN_TAGS_KEPT ":%s-%.12s", project, hex);
}
