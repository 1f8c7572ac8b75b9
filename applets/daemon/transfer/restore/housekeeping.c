/* Implements housekeeping.h.
 *
 * Easy to get wrong: swarmbox may run in a container that does not see the engine's folders. A
 * check must then let the task start, and nothing may count as lost. */
#include "applets/daemon/transfer/restore/housekeeping.h"
#include <unistd.h>
#include "applets/daemon/transfer/blocks/stored_copies.h"
#include "applets/daemon/transfer/job/own_mount.h"
#include "applets/daemon/transfer/release/release_paths.h"
#include "applets/daemon/transfer/release/release_store.h"
#include "applets/daemon/transfer/restore/folder_deletion.h"
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/restore/single_file.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/replaceable.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "docker/docker.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/volume.h"

static struct slice label_of_container(const struct json *container, const char *key)
{
	return json_string(json_get(json_get(container, "Labels"), key));
}

/* Fails if a task of this host's earlier node still uses the volume. That happens on a host that
 * has joined again, or comes from Docker's swarm. No worker stops that container, and two databases
 * on one folder destroy it. Returns the container of the task that is about to start, or NULL. */
static const struct json *refuse_earlier_tasks(struct job_volumes *volumes, const char *name)
{
	const struct json **users = volume_users_list(volumes->job, name, 1);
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
				 name, volume_users_name(volumes->job, *c));
	}
	return starting;
}

/* Fails if a host path that the tasks read (a tie) has no files. A user may have emptied the path
 * on purpose; the managers then drop the requirement. So a start without managers, which has no
 * added_steps, fails only if the path's disk is missing. */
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
		} else if (!v->unseen) {
			/* the engine creates the folders below the project's folder */
			release_paths_make_top(volumes->job, name);
		}
	}
	volume_users_expect_mounts(volumes->job, starting);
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

void housekeeping_empty(struct job_volumes *volumes, const char *name, const char *root)
{
	(void)restore_target_make_empty(volumes, root); /* marks_replace finds the result by name */
	volumes->job->note = arena_printf(&volumes->job->arena, "volume %s begins empty", name);
	if (volumes->items->is_file)
		single_file_replace(volumes, root, NULL);
	else
		marks_replace(volumes, root);
}

/* Returns true if the volume's content is the user's own, which the swarm never empties. */
static bool must_keep_content(const struct job_volume *v, bool is_known_file)
{
	/* Keep the content of a device or a driver's storage, which existed before the volume. */
	if (v->is_foreign)
		return true;
	/* Keep a single file that exists, because it may be a program's settings. */
	if (is_known_file || v->is_file)
		return access(v->place, F_OK) == 0;
	return false;
}

void housekeeping_clear(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *name = restore_target_check_name(job->order.what->volumes.items[0]);
	const bool is_known_file = folders_is_known_file(volumes, name);
	struct errmsg why;

	if (is_known_file)
		folders_expect_file(volumes, name);
	restore_target_create(volumes, name, &transfer_as_restore(job->order.what)->labels, NULL);
	job_volumes_find(volumes);
	rights_restore(volumes);
	const struct job_volume *v = volumes->items;
	const bool is_seen = v->place && marks_settle(volumes, v->place);

	if (is_seen)
		marks_refuse_newer(volumes, v->place);
	if (is_seen && must_keep_content(v, is_known_file)) {
		if (marks_write(volumes, v->place, 0, &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
		job->note = arena_printf(&job->arena, "volume %s %s, so it keeps its content", name,
					 *name == '/' ? "is a file" : "has a device");
	} else if (restore_target_outdated(volumes, name)) {
		housekeeping_empty(volumes, name, v->root);
	}
}

static bool is_ended_task(const struct json *container)
{
	struct slice state = json_string(json_get(container, "State"));

	return json_get(json_get(container, "Labels"), LABEL_TASK_ID) &&
	       (slice_is(state, "exited") || slice_is(state, "dead") || slice_is(state, "stopped"));
}

/* Fails if a container uses the volume or folder, except for the containers of ended tasks. */
static void refuse_other_users(struct job *job, const char *name, const struct json **users)
{
	for (const struct json **c = users; *c; c++) {
		if (!is_ended_task(*c))
			job_fail(ERR_IN_USE, "another container uses %s: remove %s", name,
				 volume_users_name(job, *c));
	}
}

static void remove_folder(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	const bool deletes_files = transfer_as_remove(job->order.what)->deletes_files;

	if (deletes_files)
		refuse_other_users(job, name, volume_users_list(job, name, 1));
	stored_copies_free(job, name);
	if (deletes_files)
		folder_deletion_run(volumes, name);
	folders_forget(volumes, name);
}

void housekeeping_remove(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *name = restore_target_check_name(job->order.what->volumes.items[0]);
	struct arena *a = &job->arena;

	if (persistent_path(name)) {
		remove_folder(volumes, name);
		return;
	}
	if (slice_is(slice_of(own_mount_volume(job)), name))
		job_fail(ERR_IN_USE, "%s has this node's own state: it must stay", name);
	job_volumes_find(volumes);
	if (volumes->items->place)
		marks_refuse_newer(volumes, volumes->items->place);
	rights_remove(job);
	const struct json **users = volume_users_list(volumes->job, name, 1);

	if (volumes->items->exists)
		refuse_other_users(job, name, users);
	/* Delete the volume's stored copies first. Once the engine lacks the volume, the managers
	 * stop repeating this job, so copies that were left would stay. */
	stored_copies_free(job, name);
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
