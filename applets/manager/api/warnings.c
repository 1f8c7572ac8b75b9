/* Implements warnings.h. */
#include "applets/manager/api/warnings.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/redaction.h"
#include "applets/manager/mounts/volume_alias.h"

enum { WARNING_TEXT_MAX = 1024, WARNINGS_KEPT = 100 };

#define MORE_WARNINGS "further warnings do not fit into this answer"

void warnings_add(struct call *c, const char *format, ...)
{
	char text[WARNING_TEXT_MAX];
	struct redaction foreign;
	va_list args;

	if (c->warnings.count >= WARNINGS_KEPT)
		return;
	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args); /* a long name is cut */
	va_end(args);
	redaction_init(&foreign, c->turn->state, &c->author.stacks);
	const char *shown = volume_alias_rewrite(c->turn->arena, c->turn->state,
						 redaction_hide(&foreign, c->turn->arena, text));

	redaction_done(&foreign);
	if (!strings_have(&c->warnings, shown))
		c->warnings = strings_with(c->turn->arena, &c->warnings, shown);
}

void warnings_add_all(struct call *c, const char *about, const struct strings *texts)
{
	for (uint32_t i = 0; i < texts->count; i++)
		warnings_add(c, "%s%s%s", about ? about : "", about && *about ? ": " : "",
			     texts->items[i]);
}

void warnings_ignored(struct call *c, const struct table *table, const struct json *root)
{
	const struct strings paths = model_ignored(c->turn->arena, table, root);

	for (uint32_t i = 0; i < paths.count; i++) {
		/* Clients before API 1.44 send CheckDuplicate, and that check always happens. */
		if (table != &network_spec_table || strcmp(paths.items[i], "CheckDuplicate") != 0)
			warnings_add(c, "%s has no effect: swarmbox knows no such setting",
				     paths.items[i]);
	}
}

static void write_as_array(struct arena *a, struct json_writer *w, const struct strings *texts)
{
	(void)a;
	json_write_strings(w, texts->items, texts->count);
}

static void write_as_line(struct arena *a, struct json_writer *w, const struct strings *texts)
{
	const char *line = "";

	for (uint32_t i = 0; i < texts->count; i++)
		line = arena_printf(a, "%s%s%s", line, i ? "; " : "", texts->items[i]);
	json_write_str(w, line);
}

/* Returns the JSON of as many warnings as fit. */
static const char *fitting_warnings(const struct call *c,
				    void (*write)(struct arena *, struct json_writer *,
						  const struct strings *))
{
	struct strings shown = c->warnings;
	struct arena scratch;
	struct json_writer w;
	struct buf out;

	arena_init(&scratch);
	buf_init(&out, WARNINGS_BYTES);
	for (uint32_t count = shown.count;; count--) {
		json_begin(&w, &out);
		write(&scratch, &w, &shown);
		if (!out.failed || !count)
			break;
		buf_reset(&out);
		arena_reset(&scratch);
		shown = strings_with(&scratch, &(struct strings){ c->warnings.items, count - 1 },
				     MORE_WARNINGS);
	}
	const char *text = arena_str(c->turn->arena, buf_slice(&out));

	buf_done(&out);
	arena_done(&scratch);
	return text;
}

/* Returns the warnings as a JSON array of at most WARNINGS_BYTES, in the arena; NULL without any.
 * The last element says if some do not fit. */
static const char *warnings_json(const struct call *c)
{
	return c->warnings.count ? fitting_warnings(c, write_as_array) : NULL;
}

const char *warnings_line(const struct call *c)
{
	return fitting_warnings(c, write_as_line);
}

enum api_outcome warnings_reply(struct call *c, int status, const char *members)
{
	const char *warnings = warnings_json(c);
	struct arena *a = c->turn->arena;

	if (warnings)
		members = arena_printf(a, "%s%s\"Warnings\":%s", members, *members ? "," : "",
				       warnings);
	return reply_later(c, status, *members ? arena_printf(a, "{%s}\n", members) : NULL);
}
