/* Implements copy_notice.h. A node measures a volume only when it is asked to, so the command waits
 * up to PATIENCE_MS for the sizes. */
#include "applets/stack/compose/up/copy_notice.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/move_answer.h"
#include "applets/stack/compose/project/project_volumes.h"
#include <string.h>
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/volume_show.h"
#include "applets/lib/model/settings.h"

enum { PATIENCE_MS = 10000 };

struct copy_news {
	const struct project *p;
	bool has_answer;
	struct copy_answer copy; /* the last answer, in the command's arena */
};

static bool has_copy_label(const struct project *p)
{
	const struct declared_service *d = p->declared;

	while (d < p->declared + p->count && !labels_get(&d->spec->labels, COPY_LABEL))
		d++;
	return d < p->declared + p->count;
}

static bool is_new_part(const struct project *p, const struct copied_part *part)
{
	const struct volume_answer *v = project_volume_find(p, part->name);

	return !v || !v->stored.copy || !v->stored.copy->peer;
}

static int look_at_copy(void *context, struct arena *scratch, struct errmsg *msg)
{
	struct copy_news *x = context;
	struct cli *cli = x->p->cli;
	const struct cli_request r = { .path = cli_path(scratch, "/swarm/projects/%s/copy",
							x->p->name) };
	const struct json *answer = nullptr;
	const int err = cli_call_shown(cli, &r, scratch, &answer, msg);
	const struct copied_part *unmeasured = nullptr;
	bool has_news = false, lacks_peer = false;

	if (err < 0)
		return err;
	answer_decode(cli->arena, &move_answer_copy_table, answer, &x->copy);
	x->has_answer = true;
	OBJECTS_EACH(copied_part, part, &x->copy.parts) {
		if (!part->is_in_use)
			continue;
		has_news |= is_new_part(x->p, part);
		lacks_peer |= !*part->peer && !*part->err;
		unmeasured = part->bytes ? unmeasured : part;
	}
	if (!has_news)
		return 1;
	if (!unmeasured)
		return !lacks_peer;
	const char *ref = volume_ref_of(cli, scratch, unmeasured->name);

	return cli_get(cli, scratch, cli_path(scratch, "/swarm/volumes/%s?measure=1", ref), &answer,
		       msg);
}

/* Prints all volumes and folders that are copied to the same node as `first`, and warns if that
 * node lacks room. When volumes are added, all are copied again from the start, and the last
 * complete copy is kept meanwhile. */
static void tell_of_peer(const struct project *p, const struct list *parts,
			 const struct copied_part *first)
{
	struct arena *a = p->cli->arena;
	const char *names = "";
	uint64_t needed_bytes = 0;

	OBJECTS_EACH(copied_part, part, parts) {
		if (strcmp(part->peer, first->peer) != 0)
			continue;
		if (part->bytes && !part->is_whole)
			needed_bytes += *part->bytes;
		if (is_new_part(p, part))
			names = arena_printf(
				a, "%s%s%s (%s)", names, *names ? ", " : "", part->name,
				part->bytes ? volume_show_size(a, *part->bytes) : "not measured");
	}
	if (*names && !p->is_quiet)
		cli_printf(p->cli, CLI_ERR, "Copying to %s from now on: %s\n", first->peer, names);
	if (first->peer_free_bytes && needed_bytes > *first->peer_free_bytes)
		cli_printf(p->cli, CLI_ERR,
			   "warning: the copy of %s needs %s, and %s has only %s free: make room "
			   "there, or name a mount in the label " COPY_EXCLUDE_LABEL "\n",
			   p->name, volume_show_size(a, needed_bytes), first->peer,
			   volume_show_size(a, *first->peer_free_bytes));
}

/* Returns true, and notes the text, if it is not empty and has not come before. */
static bool note_new_text(struct arena *a, struct strings *seen, const char *text)
{
	if (!*text || strings_have(seen, text))
		return false;
	*seen = strings_with(a, seen, text);
	return true;
}

static void tell_of_parts(const struct project *p, const struct list *parts)
{
	struct arena *a = p->cli->arena;
	struct strings peers = {}, errors = {};

	OBJECTS_EACH(copied_part, part, parts) {
		if (note_new_text(a, &peers, part->peer))
			tell_of_peer(p, parts, part);
		if (note_new_text(a, &errors, part->err) && !part->is_whole)
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s has no copy, and cannot fail over: %s\n", p->name,
				   part->err);
	}
}

void copy_notice_tell(const struct project *p)
{
	struct copy_news x = { .p = p };
	const struct waiting_loop loop = { p->cli, look_at_copy, &x, .limit_ms = PATIENCE_MS };

	if (p->is_dry || !has_copy_label(p))
		return;
	/* a timeout is no error: `health` reports the same facts later */
	(void)waiting_run(&loop, &(struct errmsg){ "" });
	if (x.has_answer && !x.copy.has_data)
		cli_printf(p->cli, CLI_ERR,
			   "warning: %s has no volume or folder that the label " COPY_LABEL
			   " could copy\n",
			   p->name);
	tell_of_parts(p, &x.copy.parts);
	OBJECTS_EACH(copy_gap, gap, &x.copy.gaps)
		cli_printf(p->cli, CLI_ERR, "%s%s\n", gap->is_unintended ? "warning: " : "",
			   gap->text);
}
