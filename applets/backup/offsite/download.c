/* Implements download.h. */
#include "applets/backup/offsite/download.h"
#include <string.h>
#include "applets/lib/cli/stream.h"
#include "applets/swarm/volume/volume_tar.h"
#include "base/path.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "codec/tar.h"
#include "applets/lib/model/project.h"

enum { PRIVATE_FILE = 0600, PRIVATE_FOLDER = 0700 };

struct download {
	struct cli *cli;
	const struct offsite_edge *edge;
	const char *to; /* the absolute target path, or NULL for standard output */
	const char *name; /* the local name of the file or folder, or NULL before its tar entry */
	struct tar_reader reader;
	int is_open; /* whether edge->extract or the output stream is open */
};

/* Opens the local folder into which the archive's first entry is extracted, and chooses that
 * entry's local name. */
static int open_target(struct download *x, const struct tar_entry *e, struct slice own_name,
		       struct errmsg *msg)
{
	struct arena *a = x->cli->arena;
	uint64_t size = 0;

	x->name = "";
	if (!x->to && e->kind != TAR_FILE)
		return errmsg_set(msg, ERR_INVALID,
				  "only a file can go to standard output: give a path");
	if (!x->to)
		return x->cli->stream->open("-", CLI_STREAM_CREATE, &size, msg);
	const char *path =
		x->edge->look(x->to) == PATH_FOLDER ? path_clean(a, x->to, own_name) : x->to;

	if (x->edge->look(path) != PATH_FREE)
		return errmsg_set(msg, ERR_EXISTS, "%s exists: choose another path, or remove it",
				  path);
	x->name = strrchr(path, '/') + 1;
	return x->edge->extract->open(path_clean(a, path, SLICE("..")), msg);
}

/* Sets *name to NAME in a path "./NAME/REST", and returns REST. The archive's paths are "./", and
 * then "./NAME" with all below it. */
static struct slice path_below_name(struct slice path, struct slice *name)
{
	(void)slice_cut(&path, '/');
	*name = slice_cut(&path, '/');
	return path;
}

static int take_entry(struct download *x, struct errmsg *msg)
{
	struct tar_entry e = x->reader.entry;
	struct slice name;
	const struct slice below = path_below_name(e.path, &name);
	struct arena a;
	int err = 0;

	if (!name.len)
		return 0;
	if (!x->name) {
		err = open_target(x, &e, name, msg);
		x->is_open = err == 0;
	}
	if (err < 0 || !x->to)
		return err;
	arena_init(&a);
	e.path = slice_of(arena_printf(&a, "%s/%.*s", x->name, SLICE_ARGS(below)));
	if (e.kind == TAR_HARD_LINK)
		e.link = slice_of(arena_printf(&a, "%s/%s", x->name,
					       arena_str(&a, path_below_name(e.link, &name))));
	err = x->edge->extract->add(&e, msg);
	arena_done(&a);
	return err;
}

static int take_archive_bytes(void *context, struct slice bytes, struct errmsg *msg)
{
	struct download *x = context;
	int event, err = 0;

	do {
		event = tar_read_next(&x->reader, &bytes, msg);
		if (event < 0)
			err = event;
		else if (event == TAR_ENTRY)
			err = take_entry(x, msg);
		else if (event == TAR_DATA && x->is_open && x->to)
			err = x->edge->extract->write(x->reader.data, x->reader.data_at, msg);
		else if (event == TAR_DATA && x->is_open)
			err = x->cli->stream->write(x->reader.data, msg);
	} while (err == 0 && event != TAR_HUNGRY);
	return err;
}

int download_part(struct cli *cli, const char *title, const char *query, const char *to,
		  struct errmsg *msg)
{
	const struct offsite_options *o = cli->options;
	struct download x = { cli, .edge = cli->edge };
	struct volume_tar_exchange job = { title,
					   arena_printf(cli->arena, "/swarm/offsite/get?%s", query),
					   .context = &x, .is_quiet = o->rows.quiet == OPTION_YES,
					   .write = take_archive_bytes };
	struct errmsg ignored = { "" }; /* only the first error is reported */

	if (strcmp(to, "-") != 0)
		x.to = path_clean(cli->arena, cli->folder(cli), slice_of(to));
	if (x.to && x.edge->look(x.to) == PATH_TAKEN)
		return errmsg_set(msg, ERR_EXISTS, "%s exists: choose another path, or remove it",
				  x.to);
	if (x.to && *to && to[strlen(to) - 1] == '/' && x.edge->look(x.to) != PATH_FOLDER)
		return errmsg_set(msg, ERR_NOT_FOUND, "there is no folder %s: create it first",
				  x.to);
	tar_read_init(&x.reader);
	int err = volume_tar_exchange(cli, &job, msg);

	if (err == 0)
		err = tar_read_end(&x.reader, msg);
	tar_read_done(&x.reader);
	if (!x.is_open)
		return err;
	const int closed = (x.to ? x.edge->extract->close :
				   cli->stream->close)(err == 0, err == 0 ? msg : &ignored);

	return err < 0 ? err : closed;
}

/* ---- a project's files ---- */

static int write_source(const struct offsite_edge *edge, struct slice path, struct slice base64,
			int64_t now_s, struct errmsg *msg)
{
	struct buf bytes;
	int err = 0;

	for (size_t n = 1; n < path.len && err == 0; n++) {
		if (path.data[n] == '/')
			err = edge->extract->add(&(struct tar_entry){ TAR_FOLDER,
								      { path.data, n },
								      .mode = PRIVATE_FOLDER },
						 msg);
	}
	buf_init(&bytes, PROJECTS_SOURCES_MAX);
	if (err == 0 && base64_decode(base64, &bytes) < 0)
		err = errmsg_set(msg, ERR_CORRUPT, "the saved %.*s is damaged", SLICE_SHOWN(path));
	if (err == 0)
		err = edge->extract->add(&(struct tar_entry){ TAR_FILE, path, .mode = PRIVATE_FILE,
							      .size = bytes.len, .mtime_s = now_s },
					 msg);
	if (err == 0)
		err = edge->extract->write(buf_slice(&bytes), 0, msg);
	buf_wipe(&bytes);
	return err;
}

/* Returns the project's saved compose and env files as JSON, or NULL if there are no such files. */
static const struct json *parse_sources(struct arena *a, const struct project_record *project)
{
	const struct json *files = NULL;
	struct buf text;

	buf_init(&text, PROJECTS_SOURCES_MAX);
	if (project && base64_decode(slice_of(project->sources), &text) == 0)
		/* NULL on error */
		(void)json_parse(a, arena_copy(a, buf_slice(&text)), &files, NULL);
	buf_wipe(&text);
	return files;
}

/* Writes OFFSITE_FETCHED_FILE, which lists the files that the project bind-mounts. Without that
 * list, `up` would mount an empty folder for each missing file. */
static int write_fetched_file(struct cli *cli, const struct project_record *project,
			      struct errmsg *msg)
{
	const struct offsite_edge *edge = cli->edge;
	const char *text =
		"# While this file exists, 'swarmbox compose up' refuses a missing bind that is\n"
		"# read-only, or has one of these files.\n";
	struct buf lines;

	buf_init(&lines, CLI_FILE_MAX);
	buf_add_str(&lines, text);
	for (uint32_t i = 0; i < project->files.count; i++)
		buf_printf(&lines, "%s\n", project->files.items[i].key);
	int err = edge->extract->add(
		&(struct tar_entry){ TAR_FILE, SLICE(OFFSITE_FETCHED_FILE), .mode = PRIVATE_FILE,
				     .size = lines.len, .mtime_s = cli->wall_ns(cli) / SECOND_NS },
		msg);

	if (err == 0)
		err = edge->extract->write(buf_slice(&lines), 0, msg);
	buf_done(&lines);
	return err;
}

int download_sources(struct cli *cli, const struct offsite_stack *stack, const char *folder,
		     struct errmsg *msg)
{
	const struct offsite_edge *edge = cli->edge;
	struct arena *a = cli->arena;
	const struct json *files = parse_sources(a, stack->project);
	const char *to = path_clean(a, cli->folder(cli), slice_of(folder));

	if (strcmp(folder, "-") == 0)
		return errmsg_set(msg, ERR_INVALID, "these files need a folder: give its path");
	if (!json_first(files))
		return errmsg_set(
			msg, ERR_NOT_FOUND,
			"that backup has no compose files for this name: only 'swarmbox compose "
			"up' of 0.5 or later stores them, unless a label excludes them");
	for (const struct json *f = json_first(files); f; f = json_next(f)) {
		if (edge->look(path_clean(a, to, json_key(f))) != PATH_FREE)
			return errmsg_set(msg, ERR_EXISTS, "%s exists: choose another folder",
					  path_clean(a, to, json_key(f)));
	}
	int err = edge->make_folder(to, msg);

	if (err < 0 || edge->extract->open(to, msg) < 0)
		return ERR_IO;
	for (const struct json *f = json_first(files); f && err == 0; f = json_next(f)) {
		err = write_source(edge, json_key(f), json_string(f), cli->wall_ns(cli) / SECOND_NS,
				   msg);
		if (err == 0)
			cli_printf(cli, CLI_OUT, "%s\n", path_clean(a, to, json_key(f)));
	}
	if (err == 0 && stack->is_rolled_back)
		cli_printf(
			cli, CLI_ERR,
			"warning: these are the files of the last 'up', which a rollback has "
			"undone: correct them before the next 'up', or it repeats that release\n");
	if (err == 0 && stack->secrets.count + stack->configs.count + stack->project->files.count) {
		cli_printf(cli, CLI_ERR,
			   "warning: the files of secrets, configs and binds are not included. "
			   "'up' lists the ones that it needs, and 'swarmbox compose cp' copies "
			   "them from the running tasks\n");
		if (edge->look(path_clean(a, to, SLICE(OFFSITE_FETCHED_FILE))) == PATH_FREE)
			err = write_fetched_file(cli, stack->project, msg);
	}
	return edge->extract->close(err == 0, msg) < 0 ? ERR_IO : err;
}
