/* Implements copy_notice.h. A node measures a volume only when it is asked to. */
#include "applets/stack/compose/up/copy_notice.h"
#include "applets/stack/compose/project/project_volumes.h"
#include <string.h>
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/volume_show.h"
#include "applets/lib/model/settings.h"

enum { PATIENCE_MS = 10000 };

struct copy_news {
	const struct project *p;
	const struct json *copy; /* the last answer, in the command's arena; or NULL */
};

static int has_copy_label(const struct project *p)
{
	const struct declared_service *d = p->declared;

	while (d < p->declared + p->count && !labels_get(&d->spec->labels, COPY_LABEL))
		d++;
	return d < p->declared + p->count;
}

static int is_new_part(const struct project *p, const struct json *part)
{
	const struct json *v =
		project_volume_find(p, "Name", json_text(p->cli->arena, part, "Name"));

	return !json_get(json_get(v, "Copy"), "NodeID");
}

static int look_at_copy(void *context, struct arena *scratch, struct errmsg *msg)
{
	struct copy_news *x = context;
	struct cli *cli = x->p->cli;
	const struct cli_request r = { .path = cli_path(scratch, "/swarm/projects/%s/copy",
							x->p->name) };
	const int err = cli_call_shown(cli, &r, cli->arena, &x->copy, msg);
	const struct json *unmeasured = NULL, *ignored;
	int has_news = 0, lacks_peer = 0;

	for (const struct json *e = json_first(json_get(x->copy, "Parts")); e; e = json_next(e)) {
		if (!json_is_true(json_get(e, "InUse")))
			continue;
		has_news |= is_new_part(x->p, e);
		lacks_peer |= !json_get(e, "Peer") && !json_get(e, "Err");
		unmeasured = json_get(e, "Bytes") ? unmeasured : e;
	}
	if (err < 0 || !has_news)
		return err < 0 ? err : 1;
	if (!unmeasured)
		return !lacks_peer;
	const char *ref = volume_ref_of(cli, scratch, json_text(scratch, unmeasured, "Name"));

	return cli_get(cli, scratch, cli_path(scratch, "/swarm/volumes/%s?measure=1", ref),
		       &ignored, msg);
}

static int has_same_text(const struct json *a, const struct json *b, const char *member)
{
	return slice_equal(json_string(json_get(a, member)), json_string(json_get(b, member)));
}

/* A larger set is copied from the start, beside its former copy. */
static void tell_of_peer(const struct project *p, const struct json *first)
{
	struct arena *a = p->cli->arena;
	const char *peer = json_text(a, first, "Peer"), *names = "";
	uint64_t needed_bytes = 0, free_bytes = 0;

	for (const struct json *e = first; e; e = json_next(e)) {
		uint64_t bytes = 0;
		const int is_measured = json_to_u64(json_get(e, "Bytes"), &bytes) == 0;

		if (!has_same_text(e, first, "Peer"))
			continue;
		needed_bytes += json_is_true(json_get(e, "Whole")) ? 0 : bytes;
		if (is_new_part(p, e))
			names = arena_printf(a, "%s%s%s (%s)", names, *names ? ", " : "",
					     json_text(a, e, "Name"),
					     is_measured ? volume_show_size(a, bytes) :
							   "not measured");
	}
	if (*names && !p->is_quiet)
		cli_printf(p->cli, CLI_ERR, "Copying to %s from now on: %s\n", peer, names);
	if (json_to_u64(json_get(first, "PeerFreeBytes"), &free_bytes) == 0 &&
	    needed_bytes > free_bytes)
		cli_printf(p->cli, CLI_ERR,
			   "warning: the copy of %s needs %s, and %s has only %s free: make room "
			   "there, or name a mount in the label " COPY_EXCLUDE_LABEL "\n",
			   p->name, volume_show_size(a, needed_bytes), peer,
			   volume_show_size(a, free_bytes));
}

/* Returns 1 if no earlier part has the same text as that member. */
static int is_first_with(const struct json *parts, const struct json *part, const char *member)
{
	const struct json *e = json_first(parts);

	while (!has_same_text(e, part, member))
		e = json_next(e);
	return e == part && json_get(part, member);
}

static void tell_of_parts(const struct project *p, const struct json *parts)
{
	struct arena *a = p->cli->arena;

	for (const struct json *e = json_first(parts); e; e = json_next(e)) {
		if (is_first_with(parts, e, "Peer"))
			tell_of_peer(p, e);
		if (is_first_with(parts, e, "Err") && !json_is_true(json_get(e, "Whole")))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s has no copy, and cannot fail over: %s\n", p->name,
				   json_text(a, e, "Err"));
	}
}

void copy_notice_tell(const struct project *p)
{
	struct copy_news x = { p, NULL };
	const struct waiting_loop loop = { p->cli, look_at_copy, &x, .limit_ms = PATIENCE_MS };

	if (p->is_dry || !has_copy_label(p))
		return;
	(void)waiting_run(&loop, &(struct errmsg){ "" }); /* `health` says the same later */
	if (x.copy && !json_is_true(json_get(x.copy, "HasData")))
		cli_printf(p->cli, CLI_ERR,
			   "warning: %s has no volume or folder that the label " COPY_LABEL
			   " could copy\n",
			   p->name);
	tell_of_parts(p, json_get(x.copy, "Parts"));
	for (const struct json *e = json_first(json_get(x.copy, "Gaps")); e; e = json_next(e))
		cli_printf(p->cli, CLI_ERR, "%s%s\n",
			   json_is_true(json_get(e, "Unintended")) ? "warning: " : "",
			   json_text(p->cli->arena, e, "Text"));
}
