/* Implements tool_images.h. No container uses these images between two runs, so a prune would
 * remove them. */
#include "applets/manager/health/tool_images.h"
#include "applets/manager/backups/repository.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/subjects.h"
#include "codec/base64.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/payload.h"

static void add_tool_image(struct arena *a, const char *chosen, const char *usual,
			   struct strings *keys)
{
	const char *key = own_tags_of_pull(a, chosen && *chosen ? chosen : usual);

	if (!strings_have(keys, key))
		*keys = strings_with(a, keys, key);
}

/* Adds lego's image. `secret` is the secret of acme-dns, which may name another image, or NULL. */
static void add_lego_image(struct arena *a, const struct payload *secret, struct strings *keys)
{
	struct restic_credentials lines = { 0 };
	struct errmsg ignored;
	struct arena scratch;
	struct buf text;

	arena_init(&scratch);
	buf_init(&text, JSON_TEXT_MAX);
	if (secret && base64_decode(slice_of(secret->spec.data), &text) == 0)
		(void)restic_read_lines(&scratch, buf_slice(&text), &lines,
					&ignored); /* lb warns of errors */
	add_tool_image(a, labels_get(&lines.variables, "LEGO_IMAGE"), LEGO_IMAGE, keys);
	buf_wipe(&text);
	arena_done(&scratch);
}

static void add_image_of_route(struct arena *a, const struct state *s, struct slice route,
			       struct strings *keys)
{
	while (route.len) {
		struct slice value = slice_cut(&route, '\n');

		if (slice_is(slice_cut(&value, '='), "acme-dns") && slice_cut(&value, ':').len)
			add_lego_image(a, state_find_name(s, OBJECT_SECRET, arena_str(a, value)),
				       keys);
	}
}

void tool_images_add(struct arena *a, const struct state *s, const struct route_records *known,
		     struct strings *keys)
{
	const struct traefik_shared *shared = route_records_shared(known, a, s);
	const struct offsite_plan *plan = repository_plan(s);

	if (plan && plan->is_on)
		add_tool_image(a, plan->settings.image, RESTIC_IMAGE, keys);
	if (plan && plan->pending)
		add_tool_image(a, plan->pending->image, RESTIC_IMAGE, keys);
	for (struct map_entry *e = state_first_routed(s); e; e = map_next(e)) {
		const struct labelled routes =
			route_cache_served(&known->cache, a, state_entry(e), shared);

		for (uint32_t i = 0; i < routes.texts.count; i++)
			add_image_of_route(a, s, slice_of(routes.texts.items[i]), keys);
	}
}
