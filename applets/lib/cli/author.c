/* Implements author.h. */
#include "applets/lib/cli/author.h"
#include <string.h>
#include "applets/lib/cli/cli.h"
#include "http/url.h"
#include "applets/lib/model/level.h"

const char *const author_via_names[] = { "unknown", "user", "container", "certificate", "login",
					 "token",   "tcp",  "node",	 "swarm",	NULL };

static const char *shorten_name(struct arena *a, const char *name)
{
	return arena_str(a, slice_head_utf8(slice_of(name), AUTHOR_NAME_MAX));
}

struct slice author_mark(struct arena *a, const struct author *author, struct slice target)
{
	struct slice query = target, path = slice_cut(&query, '?');
	const char *own = cli_path(a, "via=%s&author=%s", author_via_names[author->via],
				   shorten_name(a, author->name));

	if (author->claimed)
		own = arena_printf(a, "%s%s", own,
				   cli_path(a, "&claimed=%s", shorten_name(a, author->claimed)));
	if (author->level)
		own = arena_printf(a, "%s&client-level=%u", own, author->level);
	for (uint32_t i = 0; i < author->stacks.count; i++)
		own = arena_printf(a, "%s%s%s", own, i ? "," : "&only-stacks=",
				   cli_path(a, "%s", author->stacks.items[i]));
	return slice_of(arena_printf(a, "%.*s?%s%s%.*s", SLICE_ARGS(path), own,
				     query.len ? "&" : "", SLICE_ARGS(query)));
}

/* Returns "" for an absent parameter. */
static const char *read_parameter(struct arena *a, struct slice query, const char *name)
{
	struct slice value = { NULL, 0 };

	(void)http_query_find(query, name, a, &value); /* if absent, the value stays empty */
	return arena_str(a, value);
}

uint32_t author_parse_level(struct slice text)
{
	uint64_t number;

	return slice_to_u64(text, UINT64_MAX, &number) == 0 ? level_of_number(number) : 0;
}

struct author author_read(struct arena *a, struct slice query)
{
	struct author author = { AUTHOR_UNKNOWN, .name = "unknown" };
	const char *via = read_parameter(a, query, "via");

	if (!*via)
		return author;
	const char *claimed = shorten_name(a, read_parameter(a, query, "claimed"));
	struct slice stacks = slice_of(read_parameter(a, query, "only-stacks"));

	for (int i = 0; author_via_names[i]; i++)
		if (strcmp(via, author_via_names[i]) == 0)
			author.via = (enum author_via)i;
	author.name = shorten_name(a, read_parameter(a, query, "author"));
	if (*claimed && !author_is_person(author.name, claimed))
		author.claimed = claimed;
	author.level = author_parse_level(slice_of(read_parameter(a, query, "client-level")));
	while (stacks.len)
		author.stacks =
			strings_with(a, &author.stacks, arena_str(a, slice_cut(&stacks, ',')));
	return author;
}

bool author_is_person(const char *name, const char *person)
{
	const char *host = name ? strrchr(name, '@') : NULL;

	return name && (strcmp(name, person) == 0 ||
			(host && slice_is((struct slice){ name, (size_t)(host - name) }, person)));
}

const char *author_describe(struct arena *a, const char *name, const char *claimed)
{
	return claimed && *claimed ? arena_printf(a, "%s (claims to be %s)", name, claimed) : name;
}

const char *author_claim(struct cli *cli)
{
	const char *name = cli->env(cli, "SWARMBOX_USER");

	if (!slice_of(name).len)
		name = cli->env(cli, "SUDO_USER");
	return slice_of(name).len ? name : NULL;
}
