/* Implements placement_notes.h. The text of a host-dependent setting comes from a user's file, so
 * control characters are removed from the answer. */
#include "applets/lib/cli/placement_notes.h"

static const struct json *placement_of(const struct objects *all, const struct service *s)
{
	return json_get(objects_json(all, s), PLACEMENT_MEMBER);
}

struct objects placement_notes_read(struct cli *cli)
{
	const struct cli_request r = { .path = "/services?placement=1" };
	struct errmsg ignored = { "" };
	const struct json *all = NULL;

	(void)cli_call_shown(cli, &r, cli->arena, &all, &ignored); /* else the list is empty */
	return objects_of(cli->arena, &service_table, all);
}

const char *placement_notes_hold(struct arena *a, const struct json *service)
{
	const struct json *p = json_get(service, PLACEMENT_MEMBER);
	const char *way_out = json_text(a, p, "WayOut");

	return arena_printf(a, "%s%s%s", json_text(a, p, "Hold"), *way_out ? "; " : "", way_out);
}

bool placement_notes_is_needed(const struct objects *all, const char *node_id)
{
	OBJECTS_EACH(service, s, all)
		if (json_is_true(json_get(placement_of(all, s), "HasNeighbours")) &&
		    slice_is(json_string(json_get(placement_of(all, s), "NeededNodeID")), node_id))
			return true;
	return false;
}

static void warn_of_lost_need(struct cli *cli, const char *name, const struct json *placement)
{
	cli_printf(cli, CLI_ERR,
		   "warning: service %s has \"%s\", which depends on the host: check that it works "
		   "on its next host\n",
		   name, json_text(cli->arena, placement, "HostNeed"));
}

void placement_notes_warn_lifted(struct cli *cli, const struct objects *all, const char *node_id,
				 const struct strings *names)
{
	struct arena *a = cli->arena;

	OBJECTS_EACH(service, s, all) {
		const char *needed = json_text(a, placement_of(all, s), "NeededNodeID");

		if (*needed && (!node_id || slice_is(slice_of(needed), node_id)) &&
		    (!names || strings_have(names, s->spec.name)))
			warn_of_lost_need(cli, s->spec.name, placement_of(all, s));
	}
}

/* Warns if a move has left the service behind, or has taken it off a node that it needs. `was` and
 * `is` are its placement before and after the move. */
static void warn_of_move(struct cli *cli, const char *name, const struct json *was,
			 const struct json *is, const struct strings *told)
{
	struct arena *a = cli->arena;
	const struct slice needed = slice_of(json_text(a, was, "NeededNodeID"));
	const char *left = json_text(a, is, "LeftBehind");

	if (*left && !*json_text(a, was, "LeftBehind"))
		cli_printf(cli, CLI_ERR,
			   "warning: service %s cannot follow the services whose "
			   "host it must share, and waits: %s\n",
			   name, left);
	else if (needed.len && !strings_have(told, name) &&
		 !slice_is(needed, json_text(a, is, "NeededNodeID")))
		warn_of_lost_need(cli, name, was);
}

void placement_notes_warn_left(struct cli *cli, const struct objects *all,
			       const struct strings *told)
{
	const struct objects now = placement_notes_read(cli);

	OBJECTS_EACH(service, s, all) {
		const struct service *n = objects_find(&now, s->meta.id);

		if (n)
			warn_of_move(cli, s->spec.name, placement_of(all, s), placement_of(&now, n),
				     told);
	}
}
