/* The jobs that move no data: they check, clear and remove volumes. Implements the chores part of
 * restore.h.
 *
 * Easy to get wrong: swarmbox may run in a container that does not see the engine's folders. A
 * check must then let the task start, and nothing may count as lost. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/stored_copies.h"
#include "applets/daemon/transfer/job/own_mount.h"
#include "applets/daemon/transfer/release/release_paths.h"
#include "applets/daemon/transfer/release/release_store.h"
#include "applets/daemon/transfer/restore/mirror.h"
#include "applets/daemon/transfer/restore/restore.h"
#include "applets/daemon/transfer/restore/single_file.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/replaceable.h"
#include "docker/docker.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/volume.h"

/* The name becomes a part of a request's path. */
static const char *check_volume_name(const char *name)
{
	if (!persistent_name_is_valid(name))
		job_fail(ERR_INVALID, "%s: invalid name", name);
	return name;
}

static struct slice label_of_container(const struct json *container, const char *key)
{
	return json_string(json_get(json_get(container, "Labels"), key));
}

/* A host that has joined again, or comes from Docker's swarm, may still run a task of its earlier
 * node. No worker stops that container, and two databases on one folder destroy it. Returns the
 * container of the order's task, or NULL. */
static const struct json *refuse_earlier_tasks(struct job_volumes *volumes, const char *name)
{
	const struct json **users = job_volumes_users(volumes, name, 1);
	const struct json *starting = NULL;

	for (const struct json **c = users; *c; c++) {
		if (slice_is(label_of_container(*c, LABEL_TASK_ID),
			     volumes->job->order.what->task_id))
			starting = *c;
	}
	const struct slice own = label_of_container(starting, LABEL_NODE_ID);

	for (const struct json **c = users; *c && own.len; c++) {
		struct slice node = label_of_container(*c, LABEL_NODE_ID);
		struct slice state = json_string(json_get(*c, "State"));

		if (node.len && !slice_equal(node, own) &&
		    (slice_is(state, "running") || slice_is(state, "paused")))
			job_fail(ERR_IN_USE,
				 "a task of this host's earlier node still uses %s: there, run "
				 "'docker stop %s'",
				 name, job_volumes_user_name(volumes, *c));
	}
	return starting;
}

/* A user may have emptied the path on purpose. The managers then withdraw their demand, so a start
 * without them, which has no step, stops only at a missing disk. */
static void require_tie_files(struct job_volumes *volumes)
{
	const struct transfer_check *x = transfer_as_check(volumes->job->order.what);

	for (uint32_t i = 0; i < x->filled.count; i++) {
		const int files = folders_find_files(volumes, x->filled.items[i]);

		if (files == TIE_UNMOUNTED || (files == TIE_BARE && x->added_steps))
			job_fail(ERR_NO_VOLUME, "%s has no files",
				 persistent_path(x->filled.items[i]));
	}
}

static void check_folders(struct job_volumes *volumes)
{
	const struct strings *names = &volumes->job->order.what->volumes;
	const struct json *starting = NULL;

	for (uint32_t i = 0; i < names->count; i++) {
		const struct job_volume *v = &volumes->items[i];
		const char *name = names->items[i];
		const struct json *own =
			v->exists || *name == '/' ? refuse_earlier_tasks(volumes, name) : NULL;

		starting = own ? own : starting;
		if (persistent_is_tie(name))
			folders_require_path(volumes, name);
		if (*name == '/' && v->exists) {
			marks_require(volumes, name, v);
			folders_note_disk(volumes, name);
		} else if (!v->unseen) { /* the engine creates the rest */
			release_paths_make_top(volumes->job, name);
		}
	}
	folders_expect_mounts(volumes, starting);
}

void housekeeping_check(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const struct transfer *x = job->order.what;
	struct errmsg why;

	job_volumes_find(volumes);
	require_tie_files(volumes);
	check_folders(volumes);
	if (transfer_as_check(x)->tracked.count)
		rights_fit(volumes);
	else
		rights_mark(volumes);
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		struct job_volume *v = &volumes->items[i];
		const char *name = x->volumes.items[i];

		if (v->place && !marks_settle(volumes, v->place))
			v->place = NULL;
		if (v->place)
			marks_refuse_newer(volumes, v->place);
		if (v->place || !v->exists)
			marks_require(volumes, name, v);
	}
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *place = volumes->items[i].place;

		if (place && volumes->items[i].is_file)
			replaceable_forget(volumes, place);
		if (place && marks_write(volumes, place,
					 marks_of_volume(volumes, &volumes->items[i]).step +
						 transfer_as_check(x)->added_steps,
					 &why) < 0)
			job->note = arena_printf(&job->arena, "cannot mark the volume %s: %s",
						 x->volumes.items[i], why.text);
	}
	release_store_fit(job);
}

void restore_target_create(struct job_volumes *volumes, const char *name,
			   const struct labels *labels, const struct labels *options)
{
	struct json_writer writer;
	struct buf body;

	if (persistent_path(name))
		folders_create(volumes, name);
	if (persistent_path(name) ||
	    runner_ask(&volumes->job->runner, "/volumes/%s", check_volume_name(name), 0))
		return;
	buf_init(&body, DOCKER_BODY_MAX);
	json_begin(&writer, &body);
	json_open_object(&writer);
	json_put_str(&writer, "Name", name);
	model_write_labels(&writer, "Labels", labels);
	if (options && options->count)
		model_write_labels(&writer, "DriverOpts", options);
	json_close_object(&writer);
	runner_tell(&volumes->job->runner, "POST", "/volumes/create", buf_slice(&body));
	buf_done(&body);
}

const char *restore_target_outdated(struct job_volumes *volumes, const char *name)
{
	const struct job_volume *v = job_volumes_get(volumes, name);
	const char *slash = v->root ? strrchr(v->root, '/') : NULL;

	job_refuse_unseen(v->unseen);
	if (!slash)
		job_fail(ERR_IO, "the volume does not exist");
	if (access(arena_str(&volumes->job->arena,
			     (struct slice){ v->root, (size_t)(slash - v->root) }),
		   F_OK) < 0)
		job_fail(ERR_UNSUPPORTED,
			 "swarmbox cannot see %s: mount the engine's volumes there", v->root);
	if (marks_read(volumes, v->root) == volumes->job->order.what->generation)
		return NULL;
	if (v->user)
		job_fail(ERR_IN_USE, "another container uses %s: stop %s", name, v->user);
	job_volumes_refuse_mount(v);
	return v->root;
}

/* The engine creates a volume's folder with this mode. A rootless engine owns the folder above.
 * For a dump, the folder stays as its database has needed it. */
const char *restore_target_make_empty(struct job_volumes *volumes, const char *root)
{
	struct job *job = volumes->job;
	const char *fresh = marks_fresh(volumes, root);
	const int is_for_dump = transfer_has_archive(job->order.what);
	const char *target = marks_link_target(volumes, root);
	struct stat model;

	if (volumes->items->is_file)
		close(job_check(open(fresh, O_WRONLY | O_CREAT | O_EXCL, 0600), fresh));
	else
		job_check(mkdir(fresh, 0700), fresh);
	if (!is_for_dump || stat(target ? target : root, &model) < 0) {
		const int front = (int)(strrchr(fresh, '/') + 1 - fresh);

		job_check(stat(arena_printf(&job->arena, "%.*s", front, fresh), &model), fresh);
		model.st_mode = volumes->items->is_file ? 0644 : 0755;
	}
	mirror_set_owner(job, fresh, model.st_uid, model.st_gid);
	job_check(chmod(fresh, model.st_mode & 07777), fresh);
	job_check(fsync(job_check(open(fresh, O_RDONLY), fresh)), fresh);
	return fresh;
}

void restore_target_empty(struct job_volumes *volumes, const char *name, const char *root)
{
	(void)restore_target_make_empty(volumes, root); /* marks_replace knows its name */
	volumes->job->note = arena_printf(&volumes->job->arena, "volume %s begins empty", name);
	if (volumes->items->is_file)
		single_file_replace(volumes, root, NULL);
	else
		marks_replace(volumes, root);
}

void housekeeping_clear(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *name = check_volume_name(job->order.what->volumes.items[0]);
	const int is_known_file = folders_is_known_file(volumes, name);
	struct errmsg why;

	if (is_known_file)
		folders_expect_file(volumes, name);
	restore_target_create(volumes, name, &transfer_as_restore(job->order.what)->labels, NULL);
	job_volumes_find(volumes);
	rights_restore(volumes);
	const struct job_volume *v = volumes->items;
	int is_seen = v->place && marks_settle(volumes, v->place);

	if (is_seen)
		marks_refuse_newer(volumes, v->place);
	/* Its device is the user's, and so may be a single file: a program's settings, say. */
	if (is_seen &&
	    (v->is_foreign || ((is_known_file || v->is_file) && access(v->place, F_OK) == 0))) {
		if (marks_write(volumes, v->place, 0, &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
		job->note = arena_printf(&job->arena, "volume %s %s, so it keeps its content", name,
					 *name == '/' ? "is a file" : "has a device");
	} else if (restore_target_outdated(volumes, name)) {
		restore_target_empty(volumes, name, v->root);
	}
}

static int is_ended_task(const struct json *container)
{
	struct slice state = json_string(json_get(container, "State"));

	return json_get(json_get(container, "Labels"), LABEL_TASK_ID) &&
	       (slice_is(state, "exited") || slice_is(state, "dead") || slice_is(state, "stopped"));
}

void housekeeping_remove(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *name = check_volume_name(job->order.what->volumes.items[0]);
	struct arena *a = &job->arena;

	if (persistent_path(name)) {
		stored_copies_free(job, name);
		folders_forget(volumes, name);
		return;
	}
	if (slice_is(slice_of(own_mount_volume(job)), name))
		job_fail(ERR_IN_USE, "%s has this node's own state: it must stay", name);
	job_volumes_find(volumes);
	if (volumes->items->place)
		marks_refuse_newer(volumes, volumes->items->place);
	rights_remove(job);
	const struct json **users = job_volumes_users(volumes, name, 1);

	for (const struct json **c = users; *c && volumes->items->exists; c++) {
		if (!is_ended_task(*c))
			job_fail(ERR_IN_USE, "another container uses %s: remove %s", name,
				 job_volumes_user_name(volumes, *c));
	}
	stored_copies_free(job, name); /* first: the order ends when the engine lacks the volume */
	if (!volumes->items->exists)
		return;
	for (const struct json **c = users; *c; c++) {
		const char *id = docker_escape(a, json_text(a, *c, "Id"));

		runner_tell(&job->runner, "DELETE", arena_printf(a, "/containers/%s?v=1", id),
			    SLICE(""));
	}
	runner_tell(&job->runner, "DELETE", arena_printf(a, "/volumes/%s", name), SLICE(""));
	job->note = arena_printf(a, "volume %s is removed", name);
}
