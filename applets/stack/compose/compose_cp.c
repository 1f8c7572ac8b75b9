/* `compose export`, and `cp` with the rules of `docker cp` (Engine API: ContainerArchiveInfo,
 * ContainerArchive, PutContainerArchive). An archive from a container is not trusted: the name of
 * its top entry comes only from the user's arguments. */
#include "applets/lib/cli/stream.h"
#include "applets/stack/compose/images/build_context.h"
#include "applets/stack/compose/project_containers.h"
#include "base/path.h"

enum { LINKS_MAX = 40 }; /* as in Linux */

/* Bits of Go's os.FileMode. */
#define MODE_FOLDER  0x80000000U
#define MODE_LINK    0x08000000U
#define MODE_SPECIAL 0x07000000U

/* The source or the destination. */
struct copy_end {
	const char *typed; /* the path, without the service */
	const struct chosen_container *in; /* the container, or NULL for this computer */
	const char *path; /* absolute, with links followed where `cp` follows them */
	const char *name; /* last component of the path, before links are followed */
	int exists;
	enum tar_kind kind;
};

struct copy {
	struct cli *cli;
	struct containers c;
	struct copy_end from, to;
	const char *folder, *name; /* where the copy goes; if name is "", into the folder itself */
	struct tar_reader reader;
	struct slice input; /* read, and not yet sent */
	int err;
};

/* Returns the service of "SERVICE:PATH", or NULL for a local path. */
static const char *split_copy_word(struct arena *a, const char *word, struct copy_end *end)
{
	const char *colon = *word == '/' || *word == '.' ? NULL : strchr(word, ':');

	end->typed = colon ? colon + 1 : word;
	return colon ? arena_printf(a, "%.*s", (int)(colon - word), word) : NULL;
}

static const char *last_path_part(const char *path)
{
	return strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
}

static bool means_contents(const struct copy_end *end)
{
	return strcmp(last_path_part(end->typed), ".") == 0;
}

static bool means_folder(const struct copy_end *end)
{
	return means_contents(end) || !*last_path_part(end->typed);
}

static bool is_standard_stream(const struct copy_end *end)
{
	return !end->in && strcmp(end->typed, "-") == 0;
}

static const char *archive_request_path(struct arena *a, const struct chosen_container *in,
					const char *path)
{
	return arena_printf(a, "%s%s", in->path, cli_path(a, "/archive?path=%s", path));
}

/* Parses the header that describes a path. It is base64; Podman uses the URL-safe alphabet. */
static const struct json *parse_path_header(struct arena *a, struct slice headers)
{
	const struct json *stat = NULL;
	struct buf text;

	buf_init(&text, CLI_FILE_MAX);
	while (headers.len) {
		struct slice value = slice_cut(&headers, '\n');

		if (slice_is_nocase(slice_cut(&value, ':'), "X-Docker-Container-Path-Stat") &&
		    build_context_decode(a, slice_trim(value), &text) == 0)
			/* after a failure, `stat` stays NULL */
			(void)json_parse(a, buf_slice(&text), &stat, NULL);
	}
	buf_done(&text);
	return stat;
}

static int look_in_container(struct copy *x, const struct copy_end *end, struct tar_entry *out)
{
	struct arena *a = x->cli->arena;
	struct cli_answer answer;
	struct buf headers;
	uint64_t mode = 0;
	const struct cli_request r = { .method = "HEAD",
				       .path = archive_request_path(a, end->in, end->path),
				       .headers = &headers };

	buf_init(&headers, CLI_FILE_MAX);
	int err = cli_call(x->cli, &r, a, &answer, &x->c.msg);
	const struct json *stat = parse_path_header(a, buf_slice(&headers));

	buf_done(&headers);
	/* The answer to HEAD has no error text, so ask for the container to get one. */
	if (err < 0 && cli_send(x->cli, "GET", arena_printf(a, "%s/json", end->in->path), SLICE(""),
				&x->c.msg) < 0)
		return ERR_IO;
	if (err < 0 || json_to_u64(json_get(stat, "mode"), &mode) < 0)
		return errmsg_set(&x->c.msg, ERR_NOT_FOUND,
				  "Could not find the file %s in container %s", end->path,
				  end->in->name);
	out->kind = mode & MODE_FOLDER	? TAR_FOLDER :
		    mode & MODE_LINK	? TAR_SYMLINK :
		    mode & MODE_SPECIAL ? TAR_FIFO :
					  TAR_FILE;
	out->link = json_string(json_get(stat, "linkTarget"));
	return 0;
}

static int look_at_copy_end(struct copy *x, struct copy_end *end, int follows)
{
	struct arena *a = x->cli->arena;
	struct tar_entry e = { .kind = TAR_FILE };

	end->path = path_clean(a, end->in ? "/" : x->cli->folder(x->cli), slice_of(end->typed));
	end->name = last_path_part(end->path);
	for (int i = 0; i < LINKS_MAX; i++) {
		int err = end->in ? look_in_container(x, end, &e) :
				    x->c.project.edge->look(a, end->path, 0, &e, &x->c.msg);

		end->exists = err == 0;
		end->kind = end->exists ? e.kind : TAR_FILE;
		if (end->kind != TAR_SYMLINK || !follows)
			return err;
		end->path = path_clean(a, path_clean(a, end->path, SLICE("..")), e.link);
	}
	return errmsg_set(&x->c.msg, ERR_LIMIT, "%s: too many symbolic links", end->typed);
}

/* Decides where the copy is written, by the rules of `docker cp`, and sets x->folder and
 * x->name. */
static int place_copy(struct copy *x)
{
	const struct copy_end *from = &x->from, *to = &x->to;
	const int err = look_at_copy_end(x, &x->to, 1);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	if (to->kind == TAR_FOLDER) {
		x->folder = to->path;
		x->name = means_contents(from) ? "" : from->name;
		return 0;
	}
	if (to->kind != TAR_FILE)
		return errmsg_set(&x->c.msg, ERR_INVALID,
				  "%s must be a directory or a regular file", to->typed);
	if (is_standard_stream(from) || (from->kind == TAR_FOLDER ? to->exists : means_folder(to)))
		return errmsg_set(&x->c.msg, ERR_INVALID, "%s: no such directory", to->typed);
	x->folder = path_clean(x->cli->arena, to->path, SLICE(".."));
	x->name = last_path_part(to->path);
	struct copy_end parent = { .typed = x->folder, .in = to->in };

	return look_at_copy_end(x, &parent, 1);
}

static int give_standard_input(void *context, struct buf *out, struct errmsg *msg)
{
	struct copy *x = context;
	const int err = x->input.len ? 0 : x->cli->stream->read(CLI_INPUT_MAX, &x->input, msg);
	const int has_more = x->input.len > 0;

	buf_add_slice(out, x->input);
	x->input.len = 0;
	return err < 0 ? err : has_more;
}

static int ignore_copy_answer(void *context, struct slice bytes)
{
	(void)context;
	(void)bytes;
	return 0;
}

static int copy_into_container(struct copy *x)
{
	struct cli *cli = x->cli;
	const struct containers_options *o = cli->options;
	struct cli_request r = {
		.method = "PUT",
		.path = arena_printf(cli->arena, "%s&noOverwriteDirNonDir=true%s",
				     archive_request_path(cli->arena, x->to.in, x->folder),
				     o->keeps_owners > 0 ? "&copyUIDGID=true" : ""),
		.piece = ignore_copy_answer, /* with a callback, there is no time limit */
		.upload = give_standard_input,
		.context = x,
	};
	struct cli_answer answer;
	uint64_t size;

	if (!is_standard_stream(&x->from))
		return build_context_send(&x->c.project, &r, x->from.path, x->name, &x->c.msg);
	if (cli->stream->open("-", CLI_STREAM_READ, &size, &x->c.msg) < 0)
		return ERR_IO;
	/* Read some input first: the request locks the container, which the program that writes our
	 * input may still need. */
	int err = cli->stream->read(CLI_INPUT_MAX, &x->input, &x->c.msg);

	if (err == 0)
		err = x->input.len ? cli_call(cli, &r, cli->arena, &answer, &x->c.msg) :
				     errmsg_set(&x->c.msg, ERR_INVALID,
						"standard input is empty: give a tar archive");
	(void)cli->stream->close(0, NULL); /* closing an input cannot lose data */
	return err;
}

/* Replaces the first part of a path in the archive, which is the source's name. */
static struct slice rebase_entry_path(const struct copy *x, struct arena *a, struct slice path)
{
	if (strcmp(x->from.path, "/") != 0)
		(void)slice_cut(&path, '/');
	return slice_of(arena_printf(a, "%s/%.*s", x->name, SLICE_ARGS(path)));
}

static int take_copied_entry(struct copy *x)
{
	struct tar_entry e = x->reader.entry;
	struct arena a;

	arena_init(&a);
	e.path = rebase_entry_path(x, &a, e.path);
	if (e.kind == TAR_HARD_LINK)
		e.link = rebase_entry_path(x, &a, e.link);
	const int err = x->c.project.edge->extract->add(&e, &x->c.msg);

	arena_done(&a);
	return err;
}

static int take_copied_piece(void *context, struct slice bytes)
{
	struct copy *x = context;
	int event;

	if (is_standard_stream(&x->to))
		x->cli->write(x->cli, CLI_OUT, bytes);
	do {
		event = tar_read_next(&x->reader, &bytes, &x->c.msg);
		if (event < 0)
			x->err = event;
		else if (event == TAR_ENTRY && x->folder)
			x->err = take_copied_entry(x);
		else if (event == TAR_DATA && x->folder)
			x->err = x->c.project.edge->extract->write(x->reader.data,
								   x->reader.data_at, &x->c.msg);
	} while (x->err == 0 && event != TAR_HUNGRY);
	return x->err < 0;
}

/* Downloads the tar archive at the API path, and passes its bytes to `take`. Returns true if the
 * whole archive has arrived without an error. */
static bool read_whole_archive(struct copy *x, const char *path, int (*take)(void *, struct slice))
{
	const struct cli_request r = { .path = path, .piece = take, .context = x };
	struct cli_answer answer;

	tar_read_init(&x->reader);
	const bool is_whole = cli_call(x->cli, &r, x->cli->arena, &answer, &x->c.msg) == 0 &&
			      x->err == 0 && tar_read_end(&x->reader, &x->c.msg) == 0;

	tar_read_done(&x->reader);
	return is_whole;
}

static int copy_out_of_container(struct copy *x)
{
	const struct extractor *extract = x->c.project.edge->extract;

	if (x->folder && extract->open(x->folder, &x->c.msg) < 0)
		return ERR_IO;
	const int is_whole =
		read_whole_archive(x, archive_request_path(x->cli->arena, x->from.in, x->from.path),
				   take_copied_piece);

	return (x->folder && extract->close(is_whole, &x->c.msg) < 0) || !is_whole ? ERR_IO : 0;
}

static int check_copy(struct copy *x)
{
	const struct containers_options *o = x->cli->options;
	struct copy_end *from = &x->from;

	if (!is_standard_stream(from) &&
	    look_at_copy_end(x, from, o->follows_link > 0 || means_folder(from)) < 0)
		return ERR_NOT_FOUND;
	if (from->kind == TAR_FIFO || (means_folder(from) && from->kind != TAR_FOLDER))
		return errmsg_set(&x->c.msg, ERR_INVALID, "%s is not a directory%s", from->typed,
				  means_folder(from) ? "" : " or regular file");
	return is_standard_stream(&x->to) ? 0 : place_copy(x);
}

static int make_one_copy(struct copy *x, const char *name)
{
	const struct project *p = &x->c.project;
	const char *way = x->from.in ? arena_printf(x->cli->arena, "%s:%s to %s", name,
						    x->from.typed, x->to.typed) :
				       arena_printf(x->cli->arena, "%s to %s:%s", x->from.typed,
						    name, x->to.typed);

	project_tell(p, name, "Copying", way);
	if (!p->is_dry && (x->from.in ? copy_out_of_container : copy_into_container)(x) < 0)
		return ERR_IO;
	project_tell(p, name, "Copied", way);
	return 0;
}

int compose_cp_run(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	struct copy x = { .cli = cli };
	const char *source = split_copy_word(cli->arena, cli->args[0], &x.from);
	const char *target = split_copy_word(cli->arena, cli->args[1], &x.to);

	if (!source == !target || !*x.from.typed || !*x.to.typed)
		return cli_fail(cli, "%s: give one SERVICE:PATH and one local path",
				source && target ? "copying between services is not supported" :
						   "unknown copy direction");
	if (project_containers_of_service(cli, source ? source : target,
					  WITH_RESTING | (o->all > 0 ? WITH_ONE_OFFS : 0),
					  &x.c) < 0)
		return cli_failed(cli, &x.c.msg);
	const uint32_t count = source ? 1 : x.c.count;
	struct copy *all = arena_array(cli->arena, count, sizeof(*all));

	if (count > 1 && is_standard_stream(&x.from))
		return cli_fail(cli, "standard input can reach only one replica: give --index");
	for (uint32_t i = 0; i < count; i++) {
		all[i] = x;
		(source ? &all[i].from : &all[i].to)->in = &x.c.items[i];
		if (check_copy(&all[i]) < 0)
			return cli_failed(cli, &all[i].c.msg);
	}
	for (uint32_t i = 0; i < count; i++)
		if (make_one_copy(&all[i], x.c.items[i].name) < 0)
			return cli_failed(cli, &all[i].c.msg);
	return 0;
}

static int take_exported_piece(void *context, struct slice bytes)
{
	struct copy *x = context;

	x->err = x->cli->stream->write(bytes, &x->c.msg);
	return x->err < 0 || take_copied_piece(x, bytes);
}

int compose_cp_export(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	struct copy x = { .cli = cli, .to.typed = "" };
	uint64_t size;

	if (project_containers_of_service(cli, cli->args[0], WITH_RESTING | WITH_ONE_OFFS, &x.c) <
	    0)
		return cli_failed(cli, &x.c.msg);
	if (!x.c.project.is_dry) {
		if (cli->stream->open(o->output ? o->output : "-", CLI_STREAM_REPLACE, &size,
				      &x.c.msg) < 0)
			return cli_failed(cli, &x.c.msg);
		const int is_whole = read_whole_archive(
			&x, arena_printf(cli->arena, "%s/export", x.c.items->path),
			take_exported_piece);

		if (cli->stream->close(is_whole, is_whole ? &x.c.msg : NULL) < 0 || !is_whole)
			return cli_failed(cli, &x.c.msg);
	}
	project_tell(&x.c.project, "Container", x.c.items->name, "Exported");
	return 0;
}
