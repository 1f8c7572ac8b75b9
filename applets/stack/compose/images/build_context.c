/* Streams a build's folder to the manager's engine as a tar archive (Engine API: ImageBuild). A
 * Dockerfile that is not among the sent files goes under a name of its own, which an added line of
 * .dockerignore keeps out of the image. `cp` sends its files in the same way, but keeps their
 * owners, named pipes and hard links. */
#include <string.h>

#include "applets/lib/cli/stream.h"
#include "applets/stack/compose/images/build_context.h"
#include "applets/stack/compose/images/dockerignore.h"
#include "applets/stack/compose/images/engine_progress.h"
#include "applets/stack/compose/images/upload.h"
#include "base/path.h"
#include "codec/base64.h"

#define DOCKERFILE_NAME ".dockerfile.swarmbox"
#define IGNORE_NAME	".dockerignore"

struct packer {
	struct project *project;
	const char *folder;
	const char *name; /* the folder's name in the archive; NULL for a build */
	struct slice dockerfile;
	const char *dockerfile_name; /* the Dockerfile's name in the archive */
	struct slice ignore_text; /* empty, unless the Dockerfile is added to the folder's files */
	struct dockerignore rules;
	struct strings stack; /* paths below the folder that are still to pack; the last is next */
	struct map linked; /* for `cp`: "DEVICE:INODE" -> the file's first name in the archive */
	const char *open; /* the file that is being read, or NULL */
	uint64_t size, left; /* size of the open file, and its unread bytes */
	/* Only from build_context_open: */
	bool (*choose)(void *context, const char *below, struct tar_entry *e);
	void *context;
	struct buf piece;
	struct slice unread; /* the part of `piece` that is not read yet */
	bool has_ended;
};

static void put_text_entry(struct buf *out, const char *name, struct slice text)
{
	const struct tar_entry e = { .path = slice_of(name), .mode = 0644, .size = text.len };

	tar_write_head(out, &e);
	buf_add_slice(out, text);
	tar_write_padding(out, text.len);
}

static int push_folder_names(struct packer *x, const char *below, struct errmsg *msg)
{
	struct arena *a = x->project->cli->arena;
	struct strings names;
	int err =
		x->project->edge->list(a, arena_printf(a, "%s/%s", x->folder, below), &names, msg);

	for (uint32_t i = err ? 0 : names.count; i > 0; i--) {
		x->stack.items = arena_grow(a, x->stack.items, x->stack.count, sizeof(char *));
		x->stack.items[x->stack.count++] =
			arena_printf(a, "%s%s%s", below, *below ? "/" : "", names.items[i - 1]);
	}
	return err;
}

/* Completes the tar header of a file that `cp` sends. Returns 1, or 0 if an archive cannot hold the
 * file, or an error. */
static int complete_copied_entry(struct packer *x, const char *path, struct tar_entry *e,
				 struct errmsg *msg)
{
	struct cli *cli = x->project->cli;
	struct compose_inode inode;

	if (*x->name)
		e->path = slice_of(
			arena_printf(cli->arena, "%s%s", x->name, path + strlen(x->folder)));
	if (e->kind != TAR_FILE && e->kind != TAR_FIFO)
		return 1;
	const int err = x->project->edge->identify(path, &inode, msg);

	if (err < 0)
		return err;
	if (e->kind == TAR_FIFO && !inode.is_pipe) {
		cli_printf(cli, CLI_ERR, "warning: %s is not copied: it is a socket or a device\n",
			   path);
		return 0;
	}
	if (!inode.has_other_names)
		return 1;
	const struct slice key =
		slice_of(arena_printf(cli->arena, "%ju:%ju", inode.device, inode.number));
	const char *first = map_get(&x->linked, key);

	if (first) {
		e->kind = TAR_HARD_LINK;
		e->link = slice_of(first);
		e->size = 0;
	} else {
		map_set(&x->linked, key, arena_str(cli->arena, e->path));
	}
	return 1;
}

/* Completes the tar header of a file in a build context. Returns 1, or 0 if the file is left
 * out. */
static int complete_built_entry(struct tar_entry *e)
{
	e->uid = e->gid = 0;
	return e->kind != TAR_FIFO;
}

static int pack_next_entry(struct packer *x, struct buf *out, struct errmsg *msg)
{
	struct cli *cli = x->project->cli;
	const char *below = x->stack.items[--x->stack.count];
	const char *path = arena_printf(cli->arena, "%s%s%s", x->folder, *below ? "/" : "", below);
	int is_ignored = dockerignore_has(&x->rules, slice_of(below)), err;
	struct tar_entry e;
	uint64_t size;

	if ((is_ignored && !x->rules.has_exceptions) ||
	    (x->ignore_text.len && strcmp(below, IGNORE_NAME) == 0))
		return 0;
	err = x->project->edge->look(cli->arena, path, 0, &e, msg);
	if (err == 0 && x->choose && !x->choose(x->context, below, &e))
		return 0;
	if (err == 0 && e.kind == TAR_FOLDER)
		err = push_folder_names(x, below, msg);
	if (is_ignored || err < 0)
		/* An error in an ignored path does not count, because we may lack the right to read
		 * it. */
		return is_ignored ? 0 : err;
	e.path = slice_of(below);
	err = x->name ? complete_copied_entry(x, path, &e, msg) : complete_built_entry(&e);
	if (err <= 0)
		return err;
	tar_write_head(out, &e);
	if (!e.size)
		return 0;
	err = cli->stream->open(path, CLI_STREAM_READ, &size, msg);
	x->open = err == 0 ? path : NULL;
	x->size = x->left = e.size;
	return err;
}

static int pack_file_bytes(struct packer *x, struct buf *out, struct errmsg *msg)
{
	const struct cli_stream *stream = x->project->cli->stream;
	struct slice bytes;
	int err = stream->read(x->left < CLI_INPUT_MAX ? (size_t)x->left : CLI_INPUT_MAX, &bytes,
			       msg);

	if (err < 0)
		return err;
	if (!bytes.len)
		return errmsg_set(msg, ERR_IO, "%s has changed while it was read", x->open);
	buf_add_slice(out, bytes);
	x->left -= bytes.len;
	if (x->left)
		return 0;
	x->open = NULL;
	tar_write_padding(out, x->size);
	return stream->close(1, msg);
}

static int give_context_piece(void *packer, struct buf *out, struct errmsg *msg)
{
	struct packer *x = packer;
	int err = 0;

	while (err == 0 && (x->open || x->stack.count)) {
		if (out->len >= CLI_INPUT_MAX)
			return 1;
		err = x->open ? pack_file_bytes(x, out, msg) : pack_next_entry(x, out, msg);
	}
	if (x->ignore_text.len) {
		put_text_entry(out, DOCKERFILE_NAME, x->dockerfile);
		put_text_entry(out, IGNORE_NAME, x->ignore_text);
	}
	tar_write_end(out);
	return err;
}

static int read_small_file(struct cli *cli, const char *path, struct slice *text,
			   struct errmsg *msg)
{
	struct buf all;
	int err;

	buf_init(&all, CLI_FILE_MAX);
	err = cli->read_file(cli, path, CLI_FILE_MAX, &all, msg);
	*text = arena_copy(cli->arena, buf_slice(&all));
	buf_done(&all);
	return err;
}

const char *build_context_dockerfile(struct arena *a, const struct stack_build *b)
{
	return path_clean(a, b->context, slice_of(b->dockerfile ? b->dockerfile : "Dockerfile"));
}

int build_context_read_dockerfile(struct cli *cli, const struct stack_build *b, struct slice *text,
				  struct errmsg *msg)
{
	const char *path = build_context_dockerfile(cli->arena, b);

	if (b->dockerfile_text) {
		*text = slice_of(b->dockerfile_text);
		return 0;
	}
	const int err = read_small_file(cli, path, text, msg);

	if (err == 0 && !slice_trim(*text).len)
		return errmsg_set(msg, ERR_INVALID, "%s is empty: begin it with FROM", path);
	if (err == 0 && slice_find(*text, '\0') < text->len)
		return errmsg_set(msg, ERR_INVALID,
				  "%s has NUL bytes, as in UTF-16: save it as UTF-8", path);
	return err;
}

/* Returns the name in the archive of a plain file that is sent with the folder; else NULL. */
static const char *find_sent_name(const struct packer *x, const char *path)
{
	struct arena *a = x->project->cli->arena;
	const size_t folder_len = strlen(x->folder);

	if (strncmp(path, x->folder, folder_len) != 0 || path[folder_len] != '/')
		return NULL;
	const char *below = path + folder_len + 1;

	/* A link is archived as a link, without its target, so no part of the path may be one. */
	for (const char *at = path; strlen(at) > folder_len; at = path_clean(a, at, SLICE(".."))) {
		struct tar_entry e;

		if (x->project->edge->look(a, at, 0, &e, NULL) < 0 ||
		    e.kind != (at == path ? TAR_FILE : TAR_FOLDER))
			return NULL;
	}
	return dockerignore_has(&x->rules, slice_of(below)) ? NULL : below;
}

static int read_build_files(struct packer *x, const struct stack_build *b, struct errmsg *msg)
{
	struct cli *cli = x->project->cli;
	struct arena *a = cli->arena;
	const char *path = build_context_dockerfile(a, b);
	struct slice text;
	int err = build_context_read_dockerfile(cli, b, &x->dockerfile, msg);

	if (err < 0)
		return err;
	err = read_small_file(cli, arena_printf(a, "%s" IGNORE_NAME, path), &text, msg);
	if (err == ERR_NOT_FOUND)
		err = read_small_file(cli, arena_printf(a, "%s/" IGNORE_NAME, x->folder), &text,
				      msg);
	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	x->rules = dockerignore_parse(a, text);
	x->dockerfile_name = b->dockerfile_text ? NULL : find_sent_name(x, path);
	if (x->dockerfile_name)
		return 0;
	x->dockerfile_name = DOCKERFILE_NAME;
	x->ignore_text = slice_of(arena_printf(a, "%.*s\n" DOCKERFILE_NAME "\n%s", SLICE_ARGS(text),
					       err ? IGNORE_NAME "\n" : ""));
	return 0;
}

/* Returns the image of a line "FROM [--flag] IMAGE", or the empty slice. */
static struct slice base_image_of(struct slice line)
{
	struct slice word;

	line = slice_trim(line);
	if (!slice_is_nocase(slice_cut(&line, ' '), "from"))
		return (struct slice){ NULL, 0 };
	do
		word = slice_cut(&line, ' ');
	while (line.len && (!word.len || slice_has_prefix(word, "--")));
	return word;
}

/* Replaces each of two characters by its counterpart: base64 has another alphabet in URLs. */
static void swap_alphabet(char *text, size_t n, const char *from, const char *to)
{
	for (size_t i = 0; i < n; i++)
		text[i] = text[i] == from[0] ? to[0] : text[i] == from[1] ? to[1] : text[i];
}

int build_context_decode(struct arena *a, struct slice encoded, struct buf *out)
{
	char *text = arena_str(a, encoded);

	swap_alphabet(text, strlen(text), "-_", "+/");
	return base64_decode(slice_of(text), out);
}

/* Returns the header with the user's logins for the base images, or NULL. */
static const char *logins_for_bases(struct cli *cli, struct slice dockerfile)
{
	struct arena *a = cli->arena;
	struct strings servers = { NULL, 0 };
	struct errmsg ignored = { "" };
	struct buf all, one;
	struct json_writer w;
	const char *header;

	buf_init(&all, CLI_FILE_MAX);
	buf_init(&one, 2 * (size_t)CLI_FILE_MAX);
	json_begin(&w, &all);
	json_open_object(&w);
	while (dockerfile.len) {
		struct slice image = base_image_of(slice_cut(&dockerfile, '\n'));
		const struct json *login = NULL;
		const char *query = "";

		buf_reset(&one);
		if (image.len)
			(void)engine_progress_login(cli, arena_str(a, image), &query, &ignored);
		if (!*query ||
		    build_context_decode(a, slice_of(strchr(query, '=') + 1), &one) < 0 ||
		    json_parse(a, buf_slice(&one), &login, NULL) < 0 ||
		    strings_have(&servers, json_text(a, login, "serveraddress")))
			continue;
		servers = strings_with(a, &servers, json_text(a, login, "serveraddress"));
		json_write_key(&w, servers.items[servers.count - 1]);
		json_write_node(&w, login);
	}
	json_close_object(&w);
	buf_reset(&one);
	base64_encode(buf_slice(&all), &one);
	swap_alphabet(one.data, one.len, "+/", "-_");
	header = servers.count ? arena_str(a, buf_slice(&one)) : NULL;
	buf_wipe(&all);
	buf_wipe(&one);
	return header;
}

int build_context_build(struct project *p, const struct stack_build *b, const char *query,
			int quiet, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct packer x = { .project = p, .folder = b->context };
	struct upload upload = { p->cli, give_context_piece, &x, .quiet = quiet };
	struct cli_request r = { .upload = upload_next };
	int err;

	if (b->is_remote) {
		r = (struct cli_request){
			.path = arena_printf(a, "/build?%s%s", query,
					     cli_path(a, "&remote=%s&dockerfile=%s", b->context,
						      b->dockerfile ? b->dockerfile : "")),
		};
		return engine_progress_post(p->cli, &r, NULL, quiet, msg);
	}
	err = read_build_files(&x, b, msg);
	if (err == 0)
		err = push_folder_names(&x, "", msg);
	if (err < 0)
		return err;
	r.path = arena_printf(a, "/build?%s%s", query,
			      cli_path(a, "&dockerfile=%s", x.dockerfile_name));
	r.registry_config = logins_for_bases(p->cli, x.dockerfile);
	upload_init(&upload);
	err = engine_progress_post(p->cli, &r, &upload, quiet, msg);
	upload_done(&upload);
	if (x.open)
		(void)p->cli->stream->close(0, NULL); /* closing an input cannot lose data */
	return err;
}

int build_context_send(struct project *p, struct cli_request *r, const char *path, const char *name,
		       struct errmsg *msg)
{
	struct packer x = { .project = p, .folder = path, .name = name };
	struct cli_answer answer;

	if (*name) {
		x.stack.items = arena_grow(p->cli->arena, NULL, 0, sizeof(char *));
		x.stack.items[x.stack.count++] = "";
	} else if (push_folder_names(&x, "", msg) < 0) {
		return ERR_IO;
	}
	r->upload = give_context_piece;
	r->context = &x;
	const int err = cli_call(p->cli, r, p->cli->arena, &answer, msg);

	r->context = NULL;
	map_done(&x.linked);
	if (x.open)
		(void)p->cli->stream->close(0, NULL); /* closing an input cannot lose data */
	return err;
}

struct packer *build_context_open(struct project *p, const char *folder,
				  bool (*choose)(void *, const char *below, struct tar_entry *e),
				  void *context)
{
	struct packer *x = arena_new(p->cli->arena, sizeof(*x));

	*x = (struct packer){ p, folder, ".", .choose = choose, .context = context };
	x->stack.items = arena_grow(p->cli->arena, NULL, 0, sizeof(char *));
	x->stack.items[x->stack.count++] = "";
	buf_init(&x->piece, CLI_TEXT_MAX);
	return x;
}

int build_context_read(void *packer, size_t max, struct slice *bytes, struct errmsg *msg)
{
	struct packer *x = packer;

	if (!x->unread.len && !x->has_ended) {
		buf_reset(&x->piece);
		const int has_more = give_context_piece(x, &x->piece, msg);

		if (has_more < 0)
			return has_more;
		x->has_ended = !has_more;
		x->unread = buf_slice(&x->piece);
	}
	*bytes = (struct slice){ x->unread.data, x->unread.len < max ? x->unread.len : max };
	x->unread = slice_skip(x->unread, bytes->len);
	return 0;
}

void build_context_close(struct packer *x)
{
	if (x->open)
		/* closing an input cannot lose data */
		(void)x->project->cli->stream->close(0, NULL);
	map_done(&x->linked);
	buf_done(&x->piece);
}
