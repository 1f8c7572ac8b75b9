/* Implements manifest_chain.h. A text is parsed only after its digest has matched. */
#include "applets/lib/engine/images/manifest_chain.h"

/* Returns the parsed text with that digest, and appends the text to *chain; or returns NULL. */
static const struct json *take_by_digest(struct arena *a, const struct strings *texts,
					 const char *digest, struct strings *chain)
{
	for (uint32_t i = 0; i < texts->count; i++) {
		const struct slice text = slice_of(texts->items[i]);
		const struct json *parsed;

		if (strcmp(image_offer_digest(a, text), digest) != 0 ||
		    json_parse(a, text, &parsed, NULL) < 0)
			continue;
		*chain = strings_with(a, chain, texts->items[i]);
		return parsed;
	}
	return NULL;
}

/* Returns true if the manifest has the offered image's configuration and number of layers. manifest
 * may be NULL. */
static bool describes_offer(const struct json *manifest, const struct image_offer *o)
{
	return slice_is(json_string(json_get(json_get(manifest, "config"), "digest")), o->digest) &&
	       json_count(json_get(manifest, "layers")) == o->count;
}

void manifest_chain_follow(struct arena *a, struct image_offer *o, const char *root)
{
	struct strings top = { NULL, 0 };
	const struct json *manifest = root ? take_by_digest(a, &o->manifests, root, &top) : NULL;
	struct strings chain = top;

	for (const struct json *e = json_first(json_get(manifest, "manifests"));
	     e && !describes_offer(manifest, o); e = json_next(e)) {
		chain = top;
		manifest = take_by_digest(a, &o->manifests, json_text(a, e, "digest"), &chain);
	}
	if (!describes_offer(manifest, o)) {
		manifest = NULL;
		chain.count = 0;
	}
	const struct json *layer = json_first(json_get(manifest, "layers"));

	for (uint32_t i = 0; i < o->count; i++, layer = layer ? json_next(layer) : NULL)
		o->layers[i].trusted_digest = layer ? json_text(a, layer, "digest") : NULL;
	o->manifests = chain;
}

void manifest_chain_add_kept(struct arena *a, struct image_offer *o)
{
	const struct json *manifest;

	if (!o->manifests.count ||
	    json_parse(a, slice_of(o->manifests.items[o->manifests.count - 1]), &manifest, NULL) <
		    0)
		return;
	for (int i = 0; o->manifests.count < IMAGE_MANIFESTS_MAX; i++) {
		const char *key = arena_printf(a, IMAGE_KEPT_MANIFEST "%d", i);
		const char *text = json_text(a, json_get(manifest, "annotations"), key);

		if (!*text)
			return;
		o->manifests = strings_with(a, &o->manifests, text);
	}
}
