/* Implements the steps of sequence.h for a client's stream; sequence_judge.c has the last step.
 * manager/api/volumes/staged_parts.h describes the requests. */
#include "applets/swarm/volume/sequence.h"
#include "applets/lib/cli/waiting.h"
#include "applets/lib/model/answer.h"
#include "applets/swarm/volume/volume_tar.h"

enum { SEQUENCE_KEEP_MS = 30000 };

/* query: without the '?'. */
static int post_parts(struct sequence *s, const char *query, struct cli_answer *answer,
		      struct errmsg *msg)
{
	struct arena *a = s->cli->arena;
	struct json_writer w;
	struct buf body;

	buf_init(&body, CLI_FILE_MAX);
	json_begin(&w, &body);
	model_encode(&w, &sequence_request_table, MODEL_API, &s->request);
	const struct cli_request request = {
		.method = "POST",
		.path = arena_printf(a, "%s?%s", cli_path(a, "/swarm/projects/%s/data", s->project),
				     query),
		.body = buf_slice(&body),
	};
	const int err = cli_call(s->cli, &request, a, answer, msg);

	buf_done(&body);
	return err;
}

int sequence_read_origin(struct cli *cli, const char *project, struct data_origin *out,
			 struct errmsg *msg)
{
	const struct json *json = nullptr;
	struct sequence_progress answer;
	const int err = cli_get(cli, cli->arena,
				cli_path(cli->arena, "/swarm/projects/%s/data?origin=1", project),
				&json, msg);

	if (err < 0)
		return err;
	answer_decode(cli->arena, &sequence_progress_table, json, &answer);
	*out = answer.origin ? *answer.origin : (struct data_origin){ .project = project };
	return 0;
}

int sequence_check(struct sequence *s, struct errmsg *msg)
{
	const struct json *json = nullptr;
	struct cli_answer answer;
	int err = post_parts(s, "try=1", &answer, msg);

	if (err == 0)
		err = json_parse(s->cli->arena, answer.body, &json, msg);
	if (err < 0)
		return err;
	if (model_decode_answer(s->cli->arena, &sequence_plan_table, json, &s->plan, msg) < 0)
		return ERR_CORRUPT;
	s->owner = arena_printf(s->cli->arena, "%s.%ju", s->project, s->cli->now_ms(s->cli));
	if (s->plan.parts.count != s->request.parts.count)
		return errmsg_set(msg, ERR_CORRUPT, "the managers have not checked all parts");
	for (uint32_t i = 0; i < s->plan.parts.count; i++)
		*LIST_AT(&s->request.parts, struct sequence_part, i) =
			*LIST_AT(&s->plan.parts, struct sequence_part, i);
	return 0;
}

static void print_lines(struct cli *cli, const char *kind, const struct strings *lines)
{
	for (uint32_t i = 0; i < lines->count; i++)
		cli_printf(cli, CLI_ERR, "%s: %s\n", kind, lines->items[i]);
}

void sequence_tell(const struct sequence *s)
{
	print_lines(s->cli, "note", &s->plan.notes);
	print_lines(s->cli, "warning", &s->plan.shared);
	print_lines(s->cli, "warning", &s->plan.risks);
}

int sequence_ask(struct sequence *s, const char *step, bool has_yes, struct errmsg *msg)
{
	const bool has_warnings = s->plan.shared.count || s->plan.risks.count;

	sequence_tell(s);
	const int err = cli_require_consent(
		s->cli, !step && has_warnings ? "replacing that data" : step, has_yes, msg);

	s->has_consent = err == 0 && has_warnings;
	return err;
}

int sequence_fetch(struct sequence *s, struct sequence_part *part,
		   struct volume_tar_exchange *input, struct errmsg *msg)
{
	struct arena *a = s->cli->arena;

	input->path = cli_path(a, "/swarm/volumes/%s/stage?node=%s&dump=%s&owner=%s",
			       cli_path(a, "%s", part->volume), part->node_id,
			       part->database ? "1" : "0", s->owner);
	const int err = volume_tar_exchange(s->cli, input, msg);

	part->staged = input->id;
	return err;
}

static int read_no_input(void *context, size_t max, struct slice *bytes, struct errmsg *msg)
{
	(void)context, (void)max, (void)msg;
	*bytes = SLICE("");
	return 0;
}

static bool is_first_staged_on_node(const struct sequence *s, const struct sequence_part *part)
{
	for (const struct sequence_part *other = s->request.parts.items; other < part; other++) {
		if (other->staged && strcmp(other->node_id, part->node_id) == 0)
			return false;
	}
	return part->staged != nullptr;
}

/* Keeps the staged content from expiring. A node restarts the expiry time of everything that this
 * command has staged whenever more arrives. So this sends each node the smallest possible upload,
 * an empty dump. */
void sequence_keep(struct sequence *s)
{
	const uint64_t now_ms = s->cli->now_ms(s->cli);

	if (!s->kept_ms)
		s->kept_ms = now_ms;
	if (now_ms - s->kept_ms < SEQUENCE_KEEP_MS)
		return;
	s->kept_ms = now_ms;
	for (uint32_t i = 0; i < s->request.parts.count; i++) {
		const struct sequence_part *part =
			LIST_AT(&s->request.parts, struct sequence_part, i);
		struct sequence_part empty = { part->volume, .node_id = part->node_id };
		struct volume_tar_exchange input = { part->volume, .read = read_no_input,
						     .is_quiet = 1 };
		struct errmsg ignored = { "" };

		empty.database = "";
		/* Ignore a failure: the next call of sequence_keep tries again. */
		if (is_first_staged_on_node(s, part))
			(void)sequence_fetch(s, &empty, &input, &ignored);
	}
}

int sequence_drop_on_node(struct cli *cli, const char *node_id, const char *owner,
			  struct errmsg *msg)
{
	struct volume_tar_exchange e = {
		owner,
		cli_path(cli->arena, "/swarm/volumes/%s/stage?node=%s&drop=1", owner, node_id),
		.read = read_no_input, .is_quiet = 1
	};

	return volume_tar_exchange(cli, &e, msg);
}

void sequence_drop(const struct sequence *s)
{
	struct strings nodes = {};

	for (uint32_t i = 0; i < s->request.parts.count; i++) {
		const char *node_id = LIST_AT(&s->request.parts, struct sequence_part, i)->node_id;
		struct errmsg ignored = { "" }; /* after an error, the parts expire */

		if (!node_id || strings_have(&nodes, node_id))
			continue;
		nodes = strings_with(s->cli->arena, &nodes, node_id);
		(void)sequence_drop_on_node(s->cli, node_id, s->owner, &ignored);
	}
}

static int look_at_swap(void *context, struct arena *a, struct errmsg *msg)
{
	const struct sequence *s = context;
	const struct cli_request request = { .path = cli_path(a, "/swarm/projects/%s/data",
							      s->project) };
	const struct json *json = nullptr;
	struct sequence_progress progress;
	const int err = cli_call_shown(s->cli, &request, a, &json, msg);

	if (err < 0)
		return err;
	answer_decode(a, &sequence_progress_table, json, &progress);
	if (progress.is_running)
		return 0;
	return slice_of(progress.err).len ? errmsg_set(msg, ERR_IO, "%s", progress.err) : 1;
}

int sequence_swap(struct sequence *s, struct errmsg *msg)
{
	const struct waiting_loop loop = { s->cli, look_at_swap, s, .is_eager = 1,
					   .outlasts_elections = 1 };
	struct cli_answer answer;
	const int err = post_parts(s, s->has_consent ? "yes=1" : "yes=0", &answer, msg);

	if (err < 0)
		return err;
	const int result = waiting_run(&loop, msg);

	if (result == 0)
		return errmsg_set(msg, ERR_UNAVAILABLE,
				  "interrupted (the managers replace all parts or none)");
	return result < 0 ? result : 0;
}
