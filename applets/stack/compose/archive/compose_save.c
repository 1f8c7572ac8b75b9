/* `compose save`. Implements a part of compose_archive.h.
 *
 * Easy to get wrong: standard output is the archive, so all else goes to standard error. And the
 * dumps precede the data, so that each file to which a dump's rows refer is in the archive. */
#include <stdlib.h>
#include <string.h>
#include "applets/lib/cli/stream.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/settings.h"
#include "applets/stack/compose/archive/compose_archive.h"
#include "applets/stack/compose/archive/project_parts.h"
#include "applets/stack/compose/archive/saved_images.h"
#include "applets/stack/compose/archive/saved_release.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/stored/stored_services.h"
#include "applets/swarm/volume/sequence.h"
#include "applets/swarm/volume/volume_show.h"
#include "applets/swarm/volume/volume_tar.h"

/* A tar entry begins with its size, so a dump is cut into files. */
enum { DUMP_PIECE_BYTES = 4 << 20 };

/* A part of the archive (volume, folder, file, image or dump), and where `save` reads it from. */
struct part_source {
	struct archive_part saved;
	const char *node_id; /* node that stores the volume, folder or file */
	/* the part's name on that node, the request path of an image, or the command of a dump */
	const char *name;
};

struct saver {
	struct project project;
	const struct archive_options *o;
	bool is_quiet;
	struct list mounted; /* struct project_part */
	struct list sources; /* struct part_source, in the order of the index's parts */
	/* struct archive_part, including those that are excluded or have no data */
	struct list offered;
	struct archive_index index;
	struct archive_writer writer;
	struct errmsg msg;
};

/* ---- the parts ---- */

static void append_saved(struct arena *a, struct list *all, const struct archive_part *part)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(*part));
	*LIST_AT(all, struct archive_part, all->count++) = *part;
}

/* Adds the part to s->offered. Returns true if it must be saved, that is, unless --exclude names
 * it. */
static bool offer_part(struct saver *s, const struct archive_part *part)
{
	append_saved(s->project.cli->arena, &s->offered, part);
	return !project_parts_is_excluded(&s->o->excluded, part);
}

static void add_source(struct saver *s, struct part_source source)
{
	struct list *all = &s->sources;

	all->items = arena_grow(s->project.cli->arena, all->items, all->count, sizeof(source));
	*LIST_AT(all, struct part_source, all->count++) = source;
}

/* Adds the mounted volumes and folders. A volume without a host is skipped: no container has been
 * created with it, so it has no data. */
static int add_mounted_parts(struct saver *s)
{
	OBJECTS_EACH(project_part, part, &s->mounted) {
		if (!offer_part(s, &part->saved))
			continue;
		if (part->obstacle)
			return errmsg_set(&s->msg, ERR_UNSUPPORTED,
					  "%s cannot be saved, because %s: add --exclude %s",
					  part->saved.name, part->obstacle, part->saved.name);
		if (part->known && part->known->node_id)
			add_source(s, (struct part_source){ part->saved, part->known->node_id,
							    part->source });
	}
	return 0;
}

static int add_images(struct saver *s)
{
	const struct list images = saved_images_list(&s->project);

	OBJECTS_EACH(archive_part, image, &images) {
		struct part_source source = { .saved = *image };

		if (!offer_part(s, image))
			continue;
		if (saved_images_locate(&s->project, image, &source.name, &s->msg) < 0)
			return ERR_NOT_FOUND;
		add_source(s, source);
	}
	return 0;
}

static const char *find_label(const struct declared_service *d, const char *key)
{
	const char *own = labels_get(&d->spec->labels, key);

	return own ? own : labels_get(&d->container->labels, key);
}

static bool is_running(const struct list *tasks, const struct declared_service *d)
{
	for (const struct task *t = nullptr; project_next_current(tasks, d->stored, &t);) {
		if (task_is_active(t) && in_place_is_well(t))
			return true;
	}
	return false;
}

/* Adds the databases' dumps to the archive's parts. A project that loads a dump, unlike a
 * database's volume, keeps its own database passwords. */
static int add_dumps(struct saver *s)
{
	const struct project *p = &s->project;
	struct list tasks;

	if (project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &s->msg) < 0)
		return ERR_IO;
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct archive_part dump = { ARCHIVE_OF_DUMP, d->details->key,
						   .path = arena_printf(p->cli->arena, "dumps/%s",
									d->details->key) };

		if (!find_label(d, BACKUP_DUMP_LABEL) || !find_label(d, BACKUP_LOAD_LABEL))
			continue;
		if (offer_part(s, &dump) && project_replicas(d->spec) == 1 && is_running(&tasks, d))
			add_source(s, (struct part_source){
					      dump, .name = find_label(d, BACKUP_DUMP_LABEL) });
	}
	return 0;
}

static int rank_of_part(const struct archive_part *part)
{
	return archive_index_is_data(part) ? ARCHIVE_OF_VOLUME : part->kind;
}

/* Sorts the parts so that those of one node's export are adjacent, and grouped by kind. */
static int compare_sources(const void *a, const void *b)
{
	const struct part_source *x = a, *y = b;
	int order = rank_of_part(&x->saved) - rank_of_part(&y->saved);

	if (!order)
		order = slice_compare(slice_of(x->node_id), slice_of(y->node_id));
	if (!order)
		order = x->saved.kind - y->saved.kind;
	return order ? order : strcmp(x->saved.path, y->saved.path);
}

static int read_project(struct saver *s)
{
	struct project *p = &s->project;
	struct project_record record;

	if (project_read_swarm(p, &s->msg) < 0)
		return ERR_IO;
	if (!p->service_count)
		return errmsg_set(&s->msg, ERR_NOT_FOUND,
				  "project %s has no services: 'swarmbox compose ls -a' lists the "
				  "projects. If it is down, run 'create' in its checkout first",
				  p->name);
	stored_services_declare(p);
	if (project_read_volumes(p, &(struct strings){}, &s->msg) < 0 ||
	    project_record_get(p, &record, &s->msg) < 0)
		return ERR_IO;
	s->mounted = project_parts_list(p, &record.folders);
	OBJECTS_EACH(project_part, part, &s->mounted) {
		const char *digest = labels_get(&record.files, part->saved.name);

		if (part->saved.kind == ARCHIVE_OF_FILE && digest)
			s->index.released = labels_with(p->cli->arena, &s->index.released,
							part->saved.name, digest);
	}
	return sequence_read_origin(p->cli, p->name, &s->index.origin, &s->msg);
}

static int make_index(struct saver *s)
{
	s->index.format = ARCHIVE_FORMAT;
	if (read_project(s) < 0 || add_mounted_parts(s) < 0 || add_images(s) < 0 ||
	    add_dumps(s) < 0)
		return ERR_INVALID;
	if (s->sources.count)
		qsort(s->sources.items, s->sources.count, sizeof(struct part_source),
		      compare_sources);
	OBJECTS_EACH(part_source, source, &s->sources) {
		append_saved(s->project.cli->arena, &s->index.parts, &source->saved);
	}
	return project_parts_check_excluded(&s->o->excluded, &s->offered, &s->msg);
}

/* ---- the stream ---- */

static void tell_step(const struct saver *s, const char *step, const char *name)
{
	if (!s->is_quiet)
		cli_printf(s->project.cli, CLI_ERR, "%s: %s %s\n", s->project.name, step, name);
}

struct dump_cutter {
	struct saver *saver;
	const char *path;
	struct buf piece;
	uint32_t pieces;
};

static int write_dump_piece(struct dump_cutter *x, struct errmsg *msg)
{
	const char *path =
		arena_printf(x->saver->project.cli->arena, "%s/%08u", x->path, ++x->pieces);
	const int err = archive_writer_add(
		&x->saver->writer, (struct tar_entry){ TAR_FILE, slice_of(path), .mode = 0600 },
		buf_slice(&x->piece), msg);

	buf_reset(&x->piece);
	return err;
}

static int take_dump_output(void *context, struct slice bytes, struct errmsg *msg)
{
	struct dump_cutter *x = context;

	buf_add_slice(&x->piece, bytes);
	return x->piece.len < DUMP_PIECE_BYTES ? 0 : write_dump_piece(x, msg);
}

static int save_dump(struct saver *s, const struct part_source *dump)
{
	struct cli *cli = s->project.cli;
	const struct declared_service *d =
		project_find_key(&s->project, slice_of(dump->saved.name));
	const char *words[] = { "sh", "-c", dump->name };
	const struct session_exec order = {
		.command = { { words, 3 }, .attach_stdout = 1, .attach_stderr = 1 }
	};
	struct dump_cutter x = { s, .path = dump->saved.path };
	struct volume_tar_exchange e = { dump->saved.path,
					 cli_path(cli->arena, "/services/%s/exec",
						  d->stored->meta.id),
					 plan_encode(cli->arena, &session_exec_table, &order),
					 .context = &x,
					 .is_quiet = true,
					 .write = take_dump_output };

	tell_step(s, "saving the dump of", dump->saved.name);
	buf_init(&x.piece, DUMP_PIECE_BYTES + CLI_TEXT_MAX);
	int err = archive_writer_add_top(&s->writer, &s->msg);

	if (err == 0 && volume_tar_exchange(cli, &e, &s->msg) < 0)
		err = errmsg_prefix(&s->msg, ERR_IO,
				    "the dump of %s has failed (--exclude %s omits it)",
				    dump->saved.name, dump->saved.path);
	if (err == 0)
		err = write_dump_piece(&x, &s->msg);
	buf_done(&x.piece);
	return err;
}

/* Saves `first` and the following parts of the same node in one export. Returns their number. */
static int save_node_parts(struct saver *s, const struct part_source *first)
{
	const struct part_source *end = LIST_AT(&s->sources, struct part_source, s->sources.count);
	struct cli *cli = s->project.cli;
	struct project_export request = {};

	for (const struct part_source *x = first;
	     x < end && rank_of_part(&x->saved) == rank_of_part(&first->saved) &&
	     strcmp(x->node_id, first->node_id) == 0;
	     x++)
		request.volumes = strings_with(cli->arena, &request.volumes, x->name);
	struct volume_tar_exchange e = {
		s->project.name,
		cli_path(cli->arena, "/swarm/projects/%s/export?node=%s", s->project.name,
			 first->node_id),
		plan_encode(cli->arena, &project_export_table, &request),
		.context = &s->writer,
		.is_quiet = s->is_quiet,
		.write = archive_writer_feed,
		.captures = true,
	};

	archive_writer_begin_source(&s->writer, request.volumes.count);
	if (volume_tar_exchange(cli, &e, &s->msg) < 0 ||
	    archive_writer_end_source(&s->writer, &s->msg) < 0)
		return ERR_IO;
	return (int)request.volumes.count;
}

/* Returns the number of parts that it has written, or an error. */
static int save_next_parts(struct saver *s, const struct part_source *source)
{
	if (source->node_id)
		return save_node_parts(s, source);
	if (source->saved.kind == ARCHIVE_OF_DUMP)
		return save_dump(s, source) < 0 ? ERR_IO : 1;
	tell_step(s, "saving the image", source->saved.name);
	if (saved_images_export(s->project.cli, source->name, &s->writer, &s->msg) < 0)
		return errmsg_prefix(&s->msg, ERR_IO, "cannot export %s", source->saved.name);
	return 1;
}

static int write_archive(struct saver *s, const struct list *files)
{
	if (archive_writer_add_index(&s->writer, &s->msg) < 0)
		return ERR_IO;
	OBJECTS_EACH(saved_file, f, files) {
		if (archive_writer_add(&s->writer, f->entry, f->content, &s->msg) < 0)
			return ERR_IO;
	}
	for (uint32_t i = 0; i < s->sources.count;) {
		const int count = save_next_parts(s, LIST_AT(&s->sources, struct part_source, i));

		if (count < 0)
			return count;
		i += (uint32_t)count;
	}
	return archive_writer_finish(&s->writer, &s->msg);
}

/* Writes the archive to the stream, which must be open. */
static int save_project(struct saver *s)
{
	struct saved_release release = { &s->project, &s->mounted, &s->index,
					 .has_secret_values = s->o->with_secrets > 0 };

	if (make_index(s) < 0 || saved_release_make(&release, &s->msg) < 0)
		return ERR_INVALID;
	archive_writer_init(&s->writer, &s->index, s->project.cli->stream->write);
	const int err = write_archive(s, &release.files);

	if (err < 0)
		archive_writer_spoil(&s->writer);
	archive_writer_done(&s->writer);
	return err;
}

static int list_parts(struct saver *s)
{
	if (make_index(s) < 0)
		return cli_failed(s->project.cli, &s->msg);
	OBJECTS_EACH(archive_part, part, &s->index.parts) {
		cli_printf(s->project.cli, CLI_OUT, "%s would be saved as %s\n", part->name,
			   part->path);
	}
	return 0;
}

int compose_save_run(struct cli *cli)
{
	struct saver s = { .o = cli->options };
	uint64_t size = 0;

	if (project_load(cli, PROJECT_NAME, &(struct strings){}, &s.project, &s.msg) < 0)
		return cli_failed(cli, &s.msg);
	s.is_quiet = s.o->quiet > 0 || s.project.is_quiet;
	if (s.project.is_dry)
		return list_parts(&s);
	int err = cli->stream->open(s.o->file ? s.o->file : "-", CLI_STREAM_REPLACE, &size, &s.msg);

	if (err < 0)
		return err == ERR_INVALID ? cli_usage(cli, "%s", s.msg.text) :
					    cli_failed(cli, &s.msg);
	err = save_project(&s);
	if (cli->stream->close(err == 0, &s.msg) < 0 || err < 0)
		return cli_fail(cli, "%s%s", s.msg.text,
				s.writer.written_bytes && !s.o->file ?
					"; the archive is not complete" :
					"");
	tell_step(&s, "saved", volume_show_size(cli->arena, s.writer.written_bytes));
	return 0;
}
