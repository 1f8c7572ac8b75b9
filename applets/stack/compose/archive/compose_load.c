/* `compose load`. Implements a part of compose_archive.h.
 *
 * All that can be refused is refused before the first byte of data is read. Nothing changes until
 * the archive's checksum is known to be right. */
#include "applets/lib/cli/stream.h"
#include "applets/stack/compose/archive/compose_archive.h"
#include "applets/stack/compose/archive/loaded_data.h"
#include "applets/stack/compose/archive/new_project.h"
#include "applets/stack/compose/archive/project_parts.h"
#include "applets/stack/compose/archive/saved_images.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/stack/compose/stored/stored_services.h"

struct loader {
	struct project project;
	const struct archive_options *o;
	struct archive_reader reader;
	struct loaded_data data;
	struct list images; /* struct loaded_image */
	const struct new_project *created;
	/* true if nodes may hold uploaded data that must be dropped, since the load will not use
	 * it */
	bool has_waiting_parts;
	struct errmsg msg;
};

static int fail_unchanged(const struct loader *l)
{
	return cli_fail(l->project.cli, "%s; nothing has changed", l->msg.text);
}

static void tell_step(const struct loader *l, const char *step)
{
	if (!l->data.is_quiet)
		cli_printf(l->project.cli, CLI_ERR, "%s: %s\n", l->project.name, step);
}

static int confirm_replacement(struct loader *l)
{
	const char *step =
		arena_printf(l->project.cli->arena, "replacing the data of %s", l->project.name);

	(void)loaded_data_tell(&l->data); /* an existing project always needs confirmation */
	return sequence_ask(&l->data.sequence, step, l->o->agrees > 0, &l->msg);
}

/* Asks for confirmation if loading a new project would replace data, or if a secret here has
 * another value than the saved data was used with. The managers can check a database's settings
 * only once its service exists. But a new project uses the archive's variables, so only a secret
 * can differ, and the plan has a note for each secret that does. */
static int confirm_creation(struct loader *l)
{
	struct sequence *s = &l->data.sequence;
	const char *step = s->plan.notes.count ? "loading data under other secrets" : nullptr;

	if (loaded_data_tell(&l->data))
		step = "replacing that data";
	const int err = sequence_ask(s, step, l->o->agrees > 0, &l->msg);

	s->has_consent = err == 0;
	return err;
}

/* Prints what the load would do, and returns the exit status of the dry run. */
static int print_plan(const struct loader *l)
{
	struct cli *cli = l->project.cli;

	(void)loaded_data_tell(&l->data); /* a dry run asks nothing */
	sequence_tell(&l->data.sequence);
	OBJECTS_EACH(archive_part, part, &l->reader.index.parts) {
		cli_printf(cli, CLI_OUT, "The archive has %s as %s\n", part->name, part->path);
	}
	cli_printf(cli, CLI_OUT, "%s would %s\n", l->project.name,
		   l->project.service_count ? "get that data" : "be created");
	return 0;
}

static int load_images(struct loader *l, const struct labels *names)
{
	OBJECTS_EACH(archive_part, part, &l->reader.index.parts) {
		if (part->kind != ARCHIVE_OF_IMAGE ||
		    project_parts_is_excluded(&l->o->excluded, part))
			continue;
		const char *name = labels_get(names, part->path);

		tell_step(l, arena_printf(l->project.cli->arena, "loading the image %s", name));
		if (saved_images_load(&l->project, &l->reader, part, name, &l->images, &l->msg) < 0)
			return ERR_IO;
	}
	return 0;
}

/* Cleans up after the command has died. Runs in the guard, a child process (compose_edge.guard). */
static void clean_up_after_death(void *context, int signal)
{
	struct loader *l = context;

	if (signal)
		return;
	if (l->created->folder)
		l->project.edge->remove_scratch(l->created->folder);
	if (l->has_waiting_parts)
		sequence_drop(&l->data.sequence);
}

/* Restarts the cleanup process. It is a fork of this process, so it does not see later changes. */
static int renew_guard(struct loader *l, bool has_waiting_parts)
{
	l->has_waiting_parts = has_waiting_parts;
	return l->project.edge->guard(clean_up_after_death, l, &l->msg);
}

static int fetch_to_end(struct loader *l)
{
	if (renew_guard(l, true) < 0)
		return ERR_IO;
	const int err = loaded_data_fetch(&l->data, &l->msg);

	return err < 0 ? err : archive_reader_finish(&l->reader, &l->msg);
}

static int swap_data(struct loader *l)
{
	if (!l->data.sequence.request.parts.count)
		return 0;
	tell_step(l, "the archive is whole: putting the data in place");
	/* The managers finish putting the uploaded data in place even if this process dies, so the
	 * cleanup process must no longer drop that data. */
	if (renew_guard(l, false) < 0) {
		l->has_waiting_parts = true;
		return ERR_IO;
	}
	const int err = sequence_swap(&l->data.sequence, &l->msg);

	l->has_waiting_parts = err < 0 && err != ERR_UNAVAILABLE;
	return err;
}

/* Checks that the services work after the load, and returns the exit status. `replaced` lists the
 * volumes whose old data can undo the load. */
static int judge_load(struct loader *l, struct strings replaced)
{
	struct cli *cli = l->project.cli;
	struct sequence_result result = { "the data is loaded", .volumes = replaced,
					  .is_quiet = l->data.is_quiet };

	if (sequence_list_services(cli, l->project.name, &result.services, &l->msg) < 0)
		return cli_failed(cli, &l->msg);
	const int status = sequence_judge(cli, &result);

	if (status == 0)
		tell_step(l, "loaded");
	return status;
}

/* Loads the archive's data into an existing project. This function and load_as_new return the exit
 * status. */
static int load_into_existing(struct loader *l)
{
	struct project *p = &l->project;
	struct project_record record;

	stored_services_declare(p);
	if (project_read_volumes(p, &(struct strings){}, &l->msg) < 0 ||
	    project_record_get(p, &record, &l->msg) < 0)
		return cli_failed(p->cli, &l->msg);
	l->data.project = p;
	l->data.home = record.home ? record.home->node_id : nullptr;
	if (loaded_data_check(&l->data, &record.folders, &l->msg) < 0)
		return cli_failed(p->cli, &l->msg);
	if (p->is_dry)
		return print_plan(l);
	if (confirm_replacement(l) < 0)
		return cli_failed(p->cli, &l->msg);
	if (fetch_to_end(l) < 0)
		return fail_unchanged(l);
	if (swap_data(l) < 0)
		return cli_failed(p->cli, &l->msg);
	return judge_load(l, loaded_data_list_volumes(&l->data));
}

static int load_as_new(struct loader *l, struct new_project *x)
{
	struct cli *cli = l->project.cli;

	if (saved_images_choose_names(&l->project, &l->reader.index, &l->o->excluded,
				      &x->image_names, &l->msg) < 0)
		return cli_failed(cli, &l->msg);
	if (new_project_check(x) < 0)
		return cli_failed(cli, &x->up.msg);
	l->data.project = &x->up.project;
	l->data.home = x->up.release.home ? x->up.release.home : x->up.host.node_id;
	if (loaded_data_check(&l->data, &x->up.release.next.folders, &l->msg) < 0)
		return cli_failed(cli, &l->msg);
	if (l->project.is_dry)
		return print_plan(l);
	if (confirm_creation(l) < 0)
		return cli_failed(cli, &l->msg);
	if (load_images(l, &x->image_names) < 0 || fetch_to_end(l) < 0 ||
	    saved_images_name(&l->project, &l->images, &l->msg) < 0) {
		saved_images_discard(cli, &l->images);
		return fail_unchanged(l);
	}
	if (new_project_create(x, loaded_data_find_home(&l->data)) != 0)
		return CLI_FAILED;
	if (swap_data(l) < 0)
		return cli_fail(cli,
				"%s; %s is created, but stopped and without the data: load it "
				"again, and then start it",
				l->msg.text, l->project.name);
	return new_project_start(x) != 0 ? CLI_FAILED : judge_load(l, (struct strings){});
}

/* Loads from the stream, which must be open. Returns the exit status. */
static int load_archive(struct loader *l)
{
	struct project *p = &l->project;
	struct new_project x = { p, &l->reader, .has_yes = l->o->agrees > 0 };

	if (archive_reader_open(&l->reader, p->cli->arena, p->edge->archive->read, &l->msg) < 0 ||
	    project_parts_check_excluded(&l->o->excluded, &l->reader.index.parts, &l->msg) < 0 ||
	    project_read_swarm(p, &l->msg) < 0)
		return cli_failed(p->cli, &l->msg);
	l->created = &x;
	const int status = p->service_count ? load_into_existing(l) : load_as_new(l, &x);

	if (l->has_waiting_parts)
		sequence_drop(&l->data.sequence);
	new_project_done(&x);
	(void)p->edge->guard(nullptr, nullptr, nullptr); /* only ends the cleanup process */
	l->created = nullptr;
	return status;
}

int compose_load_run(struct cli *cli)
{
	struct loader l = { .o = cli->options };
	const char *file = l.o->file ? l.o->file : "-";
	uint64_t size = 0;

	if (removal_guard_check(cli, &l.msg) < 0 ||
	    project_load(cli, PROJECT_NAME, &(struct strings){}, &l.project, &l.msg) < 0)
		return cli_failed(cli, &l.msg);
	const struct compose_edge *edge = l.project.edge;
	const int err = edge->archive->open(file, CLI_STREAM_READ, &size, &l.msg);

	if (err < 0)
		return err == ERR_INVALID ? cli_usage(cli, "%s", l.msg.text) :
					    cli_failed(cli, &l.msg);
	if (slice_is(slice_of(file), "-"))
		edge->return_to_terminal();
	l.data = (struct loaded_data){ .reader = &l.reader,
				       .excluded = &l.o->excluded,
				       .is_quiet = l.o->quiet > 0 || l.project.is_quiet };
	const int status = load_archive(&l);

	archive_reader_done(&l.reader);
	/* closing a file that was only read cannot lose data */
	(void)edge->archive->close(0, nullptr);
	return status;
}
