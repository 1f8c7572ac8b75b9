/* Implements own_tags.h. */
#include "docker/own_tags.h"
#include <string.h>
#include "crypt/sha256.h"
#include "docker/reference.h"
#include "model/task.h"

enum { LIST_TIMEOUT_MS = 120000 }; /* containerd's store measures each image for a list */

#define ID_PREFIX "sha256:"

static const char *const kind_names[] = {
	[OWN_TAG_PUSHED] = "pushed",
	[OWN_TAG_NAMED] = "named",
	[OWN_TAG_CONFIG] = "config",
	[OWN_TAG_LOADING] = "loading",
};

static int is_hex_digest(struct slice hex)
{
	for (size_t i = 0; i < hex.len; i++) {
		if (!hex.data[i] || !strchr("0123456789abcdef", hex.data[i]))
			return 0;
	}
	return hex.len == SHA256_HEX - 1;
}

enum own_tag_kind own_tags_kind(struct slice key)
{
	struct slice name = slice_cut(&key, '-');

	for (int kind = OWN_TAG_PUSHED; kind <= OWN_TAG_LOADING; kind++) {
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

const char *own_tags_of_name(struct arena *a, const char *name)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(slice_of(reference_familiar(a, name)), hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "%s-%s", kind_names[OWN_TAG_NAMED], hex);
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
