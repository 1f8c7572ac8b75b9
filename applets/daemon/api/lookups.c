/* Implements lookups.h. Image names are searched in the whole body of a request. A match outside of
 * the image field does no harm, because the manager compares the name with the image in the
 * service's spec. */
#include "applets/daemon/api/lookups.h"
#include <stdio.h>
#include <string.h>
#include "docker/reference.h"
#include "http/url.h"

#define LOOKUP_FOLDER "/distribution/"
#define LOOKUP_END    "/json"

enum { OMITTING_CLIENT = 29 };

const char *lookups_image(struct arena *a, struct slice method, struct slice target)
{
	const size_t end = strlen(LOOKUP_END);
	struct http_url url;
	struct slice name;

	if (!slice_is(method, "GET") ||
	    !memmem(target.data, target.len, LOOKUP_FOLDER, strlen(LOOKUP_FOLDER)) ||
	    http_url_split(target, &url) < 0 || http_path_normal(a, url.path, &name) < 0)
		return NULL;
	(void)http_path_version(&name); /* only strips the version */
	if (!slice_has_prefix(name, LOOKUP_FOLDER))
		return NULL;
	name = slice_after(name, LOOKUP_FOLDER);
	if (name.len <= end ||
	    !slice_is((struct slice){ name.data + name.len - end, end }, LOOKUP_END))
		return NULL;
	name.len -= end;
	if (name.len >= LOOKUPS_NAME_SIZE || slice_find(name, '@') < name.len ||
	    !reference_is_valid(name))
		return NULL;
	return arena_str(a, name);
}

void lookups_begin(struct lookups *l, const char *image, uint64_t now_ms)
{
	struct failed_lookup *f = &l->failed[l->next++ % LOOKUPS_MAX];

	(void)snprintf(f->image, sizeof(f->image), "%s", image); /* lookups_image has checked it */
	f->end_ms = now_ms + LOOKUPS_KEPT_MS;
}

struct slice lookups_omitted(struct slice method, struct slice target, struct slice agent)
{
	struct slice path = slice_cut(&target, '?');
	uint64_t major;

	(void)http_path_version(&path); /* only strips the version */
	if (!slice_is(method, "POST") || !target.len || !slice_has_prefix(path, "/services/") ||
	    !slice_is(slice_cut(&agent, '/'), "Docker-Client") ||
	    slice_to_u64(slice_cut(&agent, '.'), UINT32_MAX, &major) < 0 || major < OMITTING_CLIENT)
		return SLICE("");
	path = slice_after(path, "/services/");
	const struct slice service = slice_cut(&path, '/');

	return slice_is(path, "update") ? service : SLICE("");
}

bool lookups_is_outage(int status)
{
	return !status || status == 429 || status >= 500;
}

void lookups_end(struct lookups *l, const char *image, int status, uint64_t now_ms)
{
	for (struct failed_lookup *f = l->failed; f < l->failed + LOOKUPS_MAX; f++) {
		if (now_ms < f->end_ms && strcmp(f->image, image) == 0) {
			f->end_ms = 0;
			break;
		}
	}
	if (lookups_is_outage(status))
		lookups_begin(l, image, now_ms);
}

static bool has_quoted_image(struct slice body, const char *image, char after)
{
	char text[LOOKUPS_NAME_SIZE + 2];
	const int n = snprintf(text, sizeof(text), "\"%s%c", image, after);

	return body.len && memmem(body.data, body.len, text, (size_t)n);
}

const char *lookups_take(struct lookups *l, struct slice body, uint64_t now_ms)
{
	const char *plain = NULL;

	for (struct failed_lookup *f = l->failed; f < l->failed + LOOKUPS_MAX; f++) {
		if (now_ms >= f->end_ms)
			continue;
		if (has_quoted_image(body, f->image, '"')) {
			/* Forget only one failed lookup of this tag, because another client may be
			 * about to send the same tag. */
			f->end_ms = plain && strcmp(plain, f->image) == 0 ? f->end_ms : 0;
			plain = f->image;
		} else if (has_quoted_image(body, f->image, '@')) {
			f->end_ms = 0;
		}
	}
	return plain;
}
