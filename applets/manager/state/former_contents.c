/* Implements former_contents.h. The secret's or config's name is the salt, so that all its versions
 * compute the same hash for one content. */
#include "applets/manager/state/former_contents.h"
#include <string.h>
#include "applets/lib/model/volume.h"
#include "crypt/sha256.h"

static const char *hash_content_digest(struct arena *a, const char *name, struct slice digest)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256_hmac(slice_of(name), digest, hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "%.*s", PAYLOAD_HASH_DIGITS, hex);
}

static const char *hash_content(struct arena *a, const struct payload *p)
{
	uint8_t hash[SHA256_LEN];
	char digest[SHA256_HEX];

	sha256(slice_of(p->spec.data), hash);
	sha256_hex(hash, digest);
	return hash_content_digest(a, p->spec.name, slice_of(digest));
}

/* Puts the hash at the end of the list, also if it was in there before. */
static void append_content(struct arena *a, struct strings *all, const char *hash)
{
	const char **items = (const char **)arena_array(a, all->count + 1, sizeof(char *));
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		if (strcmp(all->items[i], hash) != 0)
			items[count++] = all->items[i];
	}
	items[count++] = hash;
	const uint32_t dropped = count > PAYLOAD_FORMER_MAX;

	*all = (struct strings){ items + dropped, count - dropped };
}

/* Returns the hashes of p's earlier contents, and last that of its own. */
static struct strings list_all_contents(struct arena *a, const struct payload *p)
{
	struct strings all = p->former;

	append_content(a, &all, hash_content(a, p));
	return all;
}

/* Returns the hashes of the secret's earlier contents, which `down` has stored in the stack's
 * newest revision. */
static struct strings read_deleted_contents(struct arena *a, const struct state *s,
					    const struct payload *heir)
{
	const char *stack = labels_get(&heir->spec.labels, VOLUME_STACK_LABEL);
	const struct revision *r = stack ? revisions_newest(s, stack) : nullptr;
	struct slice rest = slice_of(r ? labels_get(&r->secret_contents, heir->spec.name) : "");
	struct strings all = {};

	while (rest.len)
		all = strings_with(a, &all, arena_str(a, slice_cut(&rest, ' ')));
	return all;
}

struct labels former_contents_of_revision(struct arena *a, const struct state *s,
					  const struct revision *r)
{
	struct labels contents = r->secret_contents;

	if (state_level(s) < PAYLOAD_FORMER_LEVEL)
		return contents;
	for (struct map_entry *e = state_first(s, OBJECT_SECRET); e; e = map_next(e)) {
		const struct payload *p = state_entry(e);
		const char *stack = labels_get(&p->spec.labels, VOLUME_STACK_LABEL);

		if (p->replaced || !slice_is(slice_of(stack), r->stack))
			continue;
		const struct strings all = list_all_contents(a, p);
		const char *text = "";

		for (uint32_t i = 0; i < all.count; i++)
			text = arena_printf(a, "%s%s ", text, all.items[i]);
		contents = labels_with(a, &contents, p->spec.name, text);
	}
	return contents;
}

struct strings former_contents_list(struct arena *a, const struct state *s, enum object_kind kind,
				    const struct payload *heir)
{
	const struct payload *last = state_find_name(s, kind, heir->spec.name);
	struct strings all = {};

	if (state_level(s) < PAYLOAD_FORMER_LEVEL)
		return all;
	/* After `down`, no object holds the name, so use the newest object that had it. */
	for (struct map_entry *e = last ? nullptr : state_first(s, kind); e; e = map_next(e)) {
		const struct payload *p = state_entry(e);

		if (p->staged || strcmp(p->spec.name, heir->spec.name) != 0)
			continue;
		if (!last || p->meta.version > last->meta.version)
			last = p;
	}
	if (!last)
		return kind == OBJECT_SECRET ? read_deleted_contents(a, s, heir) : all;
	return labels_get(&last->spec.labels, VOLUME_STACK_LABEL) ? list_all_contents(a, last) :
								    all;
}

bool former_contents_has(struct arena *a, const struct payload *p, struct slice digest)
{
	return strings_have(&p->former, hash_content_digest(a, p->spec.name, digest));
}
