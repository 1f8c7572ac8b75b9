/*
 * Implements volume_tar.h. api/volumes/archive.h describes the requests.
 *
 * An export parses the archive while writing it. So it knows whether the archive is complete, and
 * can mark a broken archive in a pipe. An import sends its input over a second connection, from the
 * callback for the answer's first piece. Meanwhile the node sends nothing, unless it gives up.
 */
#include "applets/swarm/volume/volume_tar.h"
#include "applets/lib/cli/feed.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/stream.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/sequence.h"
#include "applets/swarm/volume/volume_show.h"
#include "codec/base64.h"
#include "codec/tar.h"
#include "applets/lib/model/session.h"

enum {
	REDRAW_MS = 200,
	LINE_MS = 10000, /* the time between two progress lines, without a terminal */
};

#define ROW(letter_, name_, kind_, member, placeholder_, help_) \
	{ name_, \
	  letter_, \
	  kind_, \
	  placeholder_, \
	  NULL, \
	  help_, \
	  offsetof(struct volume_tar_options, member), \
	  NULL }

const struct option volume_tar_export_options[] = {
	ROW('f', "force", OPTION_FLAG, force, NULL, "Replace an existing file"),
	ROW(0, "node", OPTION_STRING, node, "HOST",
	    "Export that host's data (default: the volume's host)"),
	ROW('o', "output", OPTION_STRING, output, "FILE", "The same as the argument FILE"),
	ROW('q', "quiet", OPTION_FLAG, quiet, NULL, "Do not show progress"),
	{ .name = NULL },
};

const struct option volume_tar_import_options[] = {
	ROW(0, "from", OPTION_STRING, from, "PATH",
	    "Import this folder of the volume's host, such as old data"),
	ROW(0, "node", OPTION_STRING, node, "HOST", "The host for a volume that has none yet"),
	ROW('q', "quiet", OPTION_FLAG, quiet, NULL, "Do not show progress"),
	ROW(0, "strip-components", OPTION_COUNT, strip, NULL,
	    "Remove this many folders from the start of each name"),
	{ .name = NULL },
};

struct archive_run {
	struct cli *cli;
	const struct volume_tar_options *options;
	const char *volume;
	int imports;
	int is_copy; /* the node reads one of its own folders, so no input is sent */
	const struct volume_tar_exchange *exchange; /* replaces the stream as input, or NULL */
	const char *id, *node_id, *host; /* from the answer's first line; NULL before it */
	struct feed_answer answer;
	struct buf bytes; /* one piece of the archive, encoded or decoded */
	struct tar_reader reader; /* of an export */
	uint64_t done, size; /* bytes; size 0: not known */
	uint64_t shown_ms;
	int is_drawn; /* the terminal's last line shows progress */
	int has_ended; /* the job has ended successfully */
	int is_written; /* all bytes that `reader` has parsed were written to the output */
	struct errmsg why; /* the first error */
};

static void erase_progress(struct archive_run *x)
{
	if (x->is_drawn)
		x->cli->write(x->cli, CLI_ERR | CLI_RAW, SLICE("\r\033[K"));
	x->is_drawn = 0;
}

static void tell_stage(struct archive_run *x, const char *text)
{
	erase_progress(x);
	if (x->options->quiet <= 0)
		cli_printf(x->cli, CLI_ERR, "%s: %s\n", x->volume, text);
	x->shown_ms = x->cli->now_ms(x->cli);
}

static void count_archive_bytes(void *context, size_t n)
{
	struct archive_run *x = context;
	struct cli *cli = x->cli;
	struct arena a;

	x->done += n;
	if (x->options->quiet > 0 ||
	    cli->now_ms(cli) - x->shown_ms < (cli->err_is_tty ? REDRAW_MS : LINE_MS))
		return;
	x->shown_ms = cli->now_ms(cli);
	erase_progress(x);
	arena_init(&a);
	const char *total =
		x->size ? arena_printf(&a, " of %s", volume_show_size(&a, x->size)) : "";

	cli_printf(cli, CLI_ERR, "%s: %s%s%s", x->volume, volume_show_size(&a, x->done), total,
		   cli->err_is_tty ? "" : "\n");
	arena_done(&a);
	x->is_drawn = cli->err_is_tty;
}

/* ---- the two directions ---- */

static int write_archive_piece(struct archive_run *x, struct slice bytes)
{
	int err = 0;

	if (x->exchange) {
		count_archive_bytes(x, bytes.len);
		return x->exchange->write(x->exchange->context, bytes, &x->why);
	}
	for (struct slice rest = bytes; rest.len && err >= 0;)
		err = tar_read_next(&x->reader, &rest, &x->why);
	if (err >= 0)
		err = x->cli->stream->write(bytes, &x->why);
	x->is_written = err == 0;
	count_archive_bytes(x, bytes.len);
	return err;
}

static int read_archive_input(void *context, size_t max, struct slice *bytes, struct errmsg *msg)
{
	const struct archive_run *x = context;

	return x->exchange ? x->exchange->read(x->exchange->context, max, bytes, msg) :
			     x->cli->stream->read(max, bytes, msg);
}

static int send_whole_input(struct archive_run *x, struct slice first_line)
{
	struct arena *a = x->cli->arena;
	struct feed f = { x->cli,
			  cli_path(a, "/swarm/exec/%s", x->id),
			  .read = read_archive_input,
			  .count = count_archive_bytes,
			  .context = x,
			  .is_raw = feed_is_raw(a, first_line) };
	const int err = feed_run(&f);

	/* ERR_NOT_FOUND means that the node's job has ended early. The job's answer will say why,
	 * so report no error here. */
	if (err == 0 || err == ERR_NOT_FOUND)
		return 0;
	x->why = f.why;
	return err;
}

/* ---- the answer ---- */

static int take_first_line(struct archive_run *x, struct slice line)
{
	struct arena *a = x->cli->arena;
	const bool fetches = x->exchange && !x->exchange->captures;
	const struct json *first = NULL;
	int err = cli_parse_shown(a, arena_copy(a, line), &first, &x->why);

	if (err < 0)
		return err;
	x->id = json_text(a, first, "ID");
	x->node_id = json_text(a, first, "NodeID");
	x->host = json_text(a, first, "Host");
	tell_stage(x, arena_printf(a, "%s %s",
				   x->imports ? "sending to" :
				   fetches    ? "fetching on" :
						"capturing on",
				   x->host));
	return x->imports && !x->is_copy ? send_whole_input(x, line) : 0;
}

static void show_remarks(struct archive_run *x, struct slice text)
{
	erase_progress(x);
	while (text.len) {
		struct slice line = slice_cut(&text, '\n');
		struct errmsg shown = { "" };

		errmsg_set(&shown, 0, "%.*s", SLICE_ARGS(line));
		cli_printf(x->cli, CLI_ERR, "warning: %s\n", shown.text);
	}
}

static int take_archive_output(struct archive_run *x, struct slice bytes)
{
	if (!x->imports)
		return write_archive_piece(x, bytes);
	if (x->exchange && x->exchange->output)
		buf_add_slice(x->exchange->output, bytes);
	return 0;
}

static int take_archive_line(struct archive_run *x, struct arena *a, struct slice line)
{
	struct session_output output = { .id = NULL };
	const int err = model_parse(a, &session_output_table, MODEL_STORE, line, &output, &x->why);

	if (err < 0)
		return err;
	if (output.err)
		return errmsg_set(&x->why, ERR_IO, "%s: %s", x->host, output.err);
	if (output.exit_code && *output.exit_code != 0)
		return errmsg_set(&x->why, ERR_IO, "it has exited with %jd", *output.exit_code);
	x->has_ended = output.exit_code != NULL;
	buf_reset(&x->bytes);
	if (base64_decode(slice_of(output.data), &x->bytes) < 0)
		return errmsg_set(&x->why, ERR_CORRUPT, "%s: the answer is not base64", x->host);
	if (slice_is(slice_of(output.stream), "stdout"))
		return take_archive_output(x, buf_slice(&x->bytes));
	if (x->bytes.len && !x->is_copy)
		show_remarks(x, buf_slice(&x->bytes));
	return 0;
}

static int take_archive_answer(void *context, struct slice bytes)
{
	struct archive_run *x = context;
	struct slice part;
	struct arena a;
	int err = 0;

	arena_init(&a);
	while (err == 0 && bytes.len) {
		const enum feed_part kind = feed_answer_next(&x->answer, &bytes, &part);

		if (kind == FEED_STDOUT)
			err = take_archive_output(x, part);
		else if (kind == FEED_LINE)
			err = x->id ? take_archive_line(x, &a, part) : take_first_line(x, part);
	}
	arena_done(&a);
	return err;
}

/* Runs the node's job to its end. Returns 0, or an error with x->why. */
static int run_archive_job(struct archive_run *x, const char *path)
{
	struct cli_request r = { .method = "POST",
				 .path = arena_printf(x->cli->arena, "%s%craw=1", path,
						      strchr(path, '?') ? '&' : '?'),
				 .piece = take_archive_answer,
				 .context = x };
	struct errmsg msg = { "the connection to the manager broke" };
	struct cli_answer answer;

	if (x->exchange)
		r.body = x->exchange->body;
	feed_answer_init(&x->answer);
	buf_init(&x->bytes, CLI_TEXT_MAX);
	/* Ignore the call's result: the answer's last line says whether the job has succeeded. */
	(void)cli_call(x->cli, &r, x->cli->arena, &answer, &msg);
	feed_answer_done(&x->answer);
	buf_done(&x->bytes);
	erase_progress(x);
	if (!x->why.text[0] && !x->has_ended)
		x->why = msg;
	return x->why.text[0] ? ERR_IO : 0;
}

/* ---- export ---- */

static int export_archive(struct archive_run *x)
{
	struct cli *cli = x->cli;
	const char *node = x->options->node ? x->options->node : "";
	struct buf mark;
	int err;

	tar_read_init(&x->reader);
	err = run_archive_job(x, cli_path(cli->arena, "/swarm/volumes/%s/export?node=%s",
					  volume_ref_of(cli, cli->arena, x->volume), node));
	/* The end marker comes last, so an error after it does not make the archive incomplete. */
	if (x->is_written && tar_read_end(&x->reader, err < 0 ? NULL : &x->why) == 0)
		err = 0;
	else
		err = x->why.text[0] ? ERR_IO : errmsg_set(&x->why, ERR_IO, "the answer is empty");
	buf_init(&mark, (size_t)2 * TAR_BLOCK);
	tar_read_spoil(&x->reader, &mark);
	(void)cli->stream->write(buf_slice(&mark), NULL); /* the export has failed already */
	buf_done(&mark);
	tar_read_done(&x->reader);
	return err;
}

int volume_tar_export_run(struct cli *cli)
{
	const struct volume_tar_options *o = cli->options;
	struct archive_run x = { .cli = cli, .options = o, .volume = cli->args[0] };
	const char *file = cli->arg_count > 1 ? cli->args[1] : o->output;
	int err;

	if (cli->arg_count > 1 && o->output)
		return cli_usage(cli, "give either FILE or --output");
	err = cli->stream->open(file ? file : "-",
				o->force > 0 ? CLI_STREAM_REPLACE : CLI_STREAM_CREATE, &x.size,
				&x.why);
	if (err < 0)
		return err == ERR_INVALID ? cli_usage(cli, "%s", x.why.text) :
					    cli_failed(cli, &x.why);
	err = export_archive(&x);
	if (cli->stream->close(err == 0, &x.why) < 0 || err < 0)
		return cli_fail(cli, "%s%s", x.why.text,
				x.done ? "; the archive is not complete" : "");
	tell_stage(&x, arena_printf(cli->arena, "exported %s from %s",
				    volume_show_size(cli->arena, x.done), x.host));
	return 0;
}

/* ---- import ---- */

static int look_at_import(void *context, struct arena *a, struct errmsg *msg)
{
	const struct archive_run *x = context;
	struct volume_answer v;
	const int err = volume_query_named(x->cli, a, x->volume, &v, msg);

	if (err < 0)
		return err;
	if (!v.stored.import && !v.stored.arrival)
		return v.stored.err ? errmsg_set(msg, ERR_INVALID, "%s", v.stored.err) : 1;
	const struct holder_answer *h = volume_answer_holder(&v, x->node_id);

	if (h && h->node_state == HOLDER_NODE_DOWN)
		return errmsg_set(
			msg, ERR_IO,
			"%s is down, and has the old or the new content, never a mix: when "
			"it is back, see 'swarmbox volume inspect %s'",
			x->host, volume_argument(a, x->volume));
	return 0;
}

static int await_import(struct archive_run *x, struct errmsg *msg)
{
	struct cli *cli = x->cli;
	const struct waiting_loop loop = { cli, look_at_import, x, .is_eager = 1,
					   .outlasts_elections = 1 };
	int got = waiting_run(&loop, &x->why);

	if (got == 0)
		got = errmsg_set(&x->why, ERR_UNAVAILABLE, "interrupted");
	if (got == ERR_UNAVAILABLE)
		return errmsg_set(msg, got,
				  "%s; the import goes on: see 'swarmbox volume inspect %s'",
				  x->why.text, volume_argument(cli->arena, x->volume));
	return got < 0 ? errmsg_set(msg, got, "%s", x->why.text) : 0;
}

static int import_staged(struct archive_run *x, struct errmsg *msg)
{
	struct cli *cli = x->cli;
	const int err =
		cli_send(cli, "POST",
			 cli_path(cli->arena, "/swarm/volumes/%s/import?node=%s&staged=%s",
				  volume_ref_of(cli, cli->arena, x->volume), x->node_id, x->id),
			 SLICE(""), msg);

	/* After a refusal, tell the node to drop the staged files. Without an answer the import may
	 * have begun, so leave them; the node deletes them when they expire. */
	if (err < 0 && err != ERR_UNAVAILABLE && err != ERR_TIMEOUT)
		(void)sequence_drop_on_node(cli, x->node_id, x->id, &(struct errmsg){ "" });
	if (err < 0)
		return err;
	tell_stage(x, x->is_copy || x->exchange ?
			      "unpacking" :
			      "the archive is complete: stopping the tasks, and unpacking");
	return await_import(x, msg);
}

/* Imports an archive from a file or from standard input. Returns the exit status, as does the next
 * function. */
static int import_stream(struct cli *cli)
{
	const struct volume_tar_options *o = cli->options;
	struct archive_run x = { .cli = cli, .options = o, .volume = cli->args[0], .imports = 1 };
	struct arena *a = cli->arena;
	struct errmsg msg = { "" };
	int err = cli->stream->open(cli->arg_count > 1 ? cli->args[1] : "-", CLI_STREAM_READ,
				    &x.size, &x.why);

	if (err < 0)
		return err == ERR_INVALID ? cli_usage(cli, "%s", x.why.text) :
					    cli_failed(cli, &x.why);
	err = run_archive_job(&x, cli_path(a, "/swarm/volumes/%s/stage?node=%s&strip=%s",
					   volume_ref_of(cli, a, x.volume), o->node ? o->node : "",
					   arena_printf(a, "%jd", (intmax_t)o->strip.value)));
	(void)cli->stream->close(0, NULL); /* closing an input cannot lose data */
	if (err < 0)
		return cli_fail(cli, "%s%s", x.why.text, x.id ? "; the volume is unchanged" : "");
	if (import_staged(&x, &msg) < 0)
		return cli_failed(cli, &msg);
	tell_stage(&x, arena_printf(a, "imported %s on %s", volume_show_size(a, x.done), x.host));
	return 0;
}

static int import_folder(struct cli *cli)
{
	const struct volume_tar_options *o = cli->options;
	struct errmsg msg = { "" };

	if (cli->arg_count > 1 || o->strip.given || *o->from != '/')
		return cli_usage(cli, "--from takes an absolute path, in the place of an archive");
	if (volume_tar_copy_folder(cli, o->node ? o->node : "", o->from, cli->args[0],
				   o->quiet == OPTION_YES, &msg) < 0)
		return cli_failed(cli, &msg);
	return 0;
}

int volume_tar_import_run(struct cli *cli)
{
	const struct volume_tar_options *o = cli->options;
	const char *name = cli->args[0];
	const int status = o->from ? import_folder(cli) : import_stream(cli);

	if (status)
		return status;
	return sequence_judge(cli, &(struct sequence_result){ "the data is imported",
							      volume_show_users_of_set(cli, name),
							      { &name, 1 },
							      .is_quiet = o->quiet == OPTION_YES });
}

/* ---- for other commands ---- */

int volume_tar_exchange(struct cli *cli, struct volume_tar_exchange *e, struct errmsg *msg)
{
	const struct volume_tar_options o = { .quiet = e->is_quiet };
	struct archive_run x = { cli,		&o,
				 e->title,	.imports = !e->write,
				 .exchange = e, .size = e->size };
	const int err = run_archive_job(&x, e->path);

	e->id = x.id;
	e->node_id = x.node_id;
	return err < 0 ? errmsg_set(msg, err, "%s", x.why.text) : 0;
}

int volume_tar_send(struct cli *cli, const struct volume_tar_exchange *e, const char *volume,
		    struct errmsg *msg)
{
	const struct volume_tar_options o = { .quiet = e->is_quiet };
	struct archive_run x = { cli, &o, volume, .imports = 1, .exchange = e, .size = e->size };
	const char *path = cli_path(cli->arena, "/swarm/volumes/%s/stage?node=%s",
				    volume_ref_of(cli, cli->arena, volume), e->node_id);

	if (run_archive_job(&x, path) < 0)
		return errmsg_set(msg, ERR_IO, "%s", x.why.text);
	return import_staged(&x, msg);
}

int volume_tar_copy_folder(struct cli *cli, const char *node_id, const char *from,
			   const char *volume, int is_quiet, struct errmsg *msg)
{
	const struct volume_tar_options o = { .quiet = is_quiet };
	struct archive_run x = { cli, &o, volume, .imports = 1, .is_copy = 1 };
	const char *path = cli_path(cli->arena, "/swarm/volumes/%s/stage?node=%s&from=%s",
				    volume_ref_of(cli, cli->arena, volume), node_id, from);

	if (run_archive_job(&x, path) < 0)
		return errmsg_set(msg, ERR_IO, "cannot copy %s: %s", from, x.why.text);
	return import_staged(&x, msg);
}
