/* The jobs that move no data: they check, clear and remove volumes. Implements the chores part of
 * restore.h.
 *
 * Easy to get wrong: swarmbox may run in a container that does not see the engine's folders. A
 * check must then let the task start, and nothing may count as lost. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/transfer/folders.h"
#include "applets/transfer/job.h"
#include "applets/transfer/job_fail.h"
#include "applets/transfer/job_volumes.h"
#include "applets/transfer/marks.h"
#include "applets/transfer/mirror.h"
#include "applets/transfer/own_mount.h"
#include "applets/transfer/restore.h"
#include "applets/transfer/rights.h"
#include "applets/transfer/runner.h"
#include "applets/transfer/shelf.h"
#include "docker/docker.h"
#include "model/kept.h"
#include "model/volume.h"

/* The name becomes a part of a request's path. */
static const char *check_chore_name(const char *name)
{
	if (!kept_name_is_valid(name))
		job_fail(ERR_INVALID, "%s: invalid name", name);
	return name;
}

static struct slice label_of_container(const struct json *container, const char *key)
{
	return json_string(json_get(json_get(container, "Labels"), key));
}

/* A host that has joined again, or comes from Docker's swarm, may still run a task of its earlier
 * node. No worker stops that container, and two databases on one folder destroy it. */
static void refuse_earlier_tasks(const char *name)
{
	const struct json **users = job_volumes_users(name, 1);
	struct slice own = { NULL, 0 };

	for (const struct json **c = users; *c; c++) {
		if (slice_is(label_of_container(*c, LABEL_TASK_ID), job_state.order.what->task_id))
			own = label_of_container(*c, LABEL_NODE_ID);
	}
	for (const struct json **c = users; *c && own.len; c++) {
		struct slice node = label_of_container(*c, LABEL_NODE_ID);
		struct slice state = json_string(json_get(*c, "State"));

		if (node.len && !slice_equal(node, own) &&
		    (slice_is(state, "running") || slice_is(state, "paused")))
			job_fail(ERR_IN_USE,
				 "a task of this host's earlier node still uses %s: there, run "
				 "'docker stop %s'",
				 name, job_volumes_user_name(*c));
	}
}

void chores_check(void)
{
	const struct transfer *x = job_state.order.what;
	struct errmsg why;

	job_volumes_find();
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (job_state.volumes[i].exists)
			refuse_earlier_tasks(x->volumes.items[i]);
		if (*x->volumes.items[i] == '/' && job_state.volumes[i].exists) {
			marks_require(x->volumes.items[i], &job_state.volumes[i]);
			folders_note_disk(x->volumes.items[i]);
		}
	}
	rights_mark();
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		struct job_volume *v = &job_state.volumes[i];
		const char *name = x->volumes.items[i];

		if (v->place && !marks_settle(v->place))
			v->place = NULL;
		if (v->place)
			marks_refuse_newer(v->place);
		if (v->place || !v->exists)
			marks_require(name, v);
	}
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *place = job_state.volumes[i].place;

		if (place &&
		    marks_write(place, marks_of_volume(&job_state.volumes[i]).step + x->step,
				&why) < 0)
			job_state.note =
				arena_printf(&job_state.arena, "cannot mark the volume %s: %s",
					     x->volumes.items[i], why.text);
	}
}

void chores_create(const char *name, const struct labels *labels)
{
	struct json_writer writer;
	struct buf body;

	if (kept_path(name))
		folders_create(name);
	if (kept_path(name) || runner_ask("/volumes/%s", check_chore_name(name), 0))
		return;
	buf_init(&body, DOCKER_BODY_MAX);
	json_begin(&writer, &body);
	json_open_object(&writer);
	json_put_str(&writer, "Name", name);
	model_write_labels(&writer, "Labels", labels);
	json_close_object(&writer);
	runner_tell("POST", "/volumes/create", buf_slice(&body));
	buf_done(&body);
}

const char *chores_outdated(const char *name)
{
	const struct job_volume *v = job_volumes_get(name);
	const char *slash = v->root ? strrchr(v->root, '/') : NULL;

	job_refuse_unseen(v->unseen);
	if (!slash)
		job_fail(ERR_IO, "the volume does not exist");
	if (access(arena_str(&job_state.arena,
			     (struct slice){ v->root, (size_t)(slash - v->root) }),
		   F_OK) < 0)
		job_fail(ERR_UNSUPPORTED,
			 "swarmbox cannot see %s: mount the engine's volumes there", v->root);
	if (marks_read(v->root) == job_state.order.what->generation)
		return NULL;
	if (v->user)
		job_fail(ERR_IN_USE, "another container uses %s: stop %s", name, v->user);
	return v->root;
}

/* The engine creates a volume's folder with this mode. A rootless engine owns the folder above. */
void chores_empty(const char *name, const char *root)
{
	const char *fresh = marks_fresh(root);
	struct stat above;

	job_check(mkdir(fresh, 0700), fresh);
	job_check(stat(arena_printf(&job_state.arena, "%s/..", fresh), &above), fresh);
	mirror_set_owner(fresh, above.st_uid, above.st_gid);
	job_check(chmod(fresh, 0755), fresh);
	job_check(fsync(job_check(open(fresh, O_RDONLY), fresh)), fresh);
	job_state.note = arena_printf(&job_state.arena, "volume %s begins empty", name);
	marks_replace(root);
}

void chores_clear(void)
{
	const char *name = check_chore_name(job_state.order.what->volumes.items[0]);
	struct errmsg why;

	chores_create(name, &job_state.order.what->labels);
	job_volumes_find();
	rights_restore();
	const struct job_volume *v = job_state.volumes;
	int is_seen = v->place && marks_settle(v->place);

	if (is_seen)
		marks_refuse_newer(v->place);
	if (is_seen && v->is_foreign) { /* its device is the user's */
		if (marks_write(v->place, 0, &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
		job_state.note = arena_printf(
			&job_state.arena, "volume %s has a device, so it keeps its content", name);
	} else if (chores_outdated(name)) {
		chores_empty(name, v->root);
	}
}

static int is_ended_task(const struct json *container)
{
	struct slice state = json_string(json_get(container, "State"));

	return json_get(json_get(container, "Labels"), LABEL_TASK_ID) &&
	       (slice_is(state, "exited") || slice_is(state, "dead") || slice_is(state, "stopped"));
}

void chores_remove(void)
{
	const char *name = check_chore_name(job_state.order.what->volumes.items[0]);
	struct arena *a = &job_state.arena;

	if (kept_path(name)) {
		shelf_free(name);
		folders_forget(name);
		return;
	}
	if (slice_is(slice_of(own_mount_volume()), name))
		job_fail(ERR_IN_USE, "%s has this node's own state: it must stay", name);
	job_volumes_find();
	if (job_state.volumes->place)
		marks_refuse_newer(job_state.volumes->place);
	rights_remove();
	const struct json **users = job_volumes_users(name, 1);

	for (const struct json **c = users; *c && job_state.volumes->exists; c++) {
		if (!is_ended_task(*c))
			job_fail(ERR_IN_USE, "another container uses %s: remove %s", name,
				 job_volumes_user_name(*c));
	}
	shelf_free(name); /* first: the order ends when the engine lacks the volume */
	if (!job_state.volumes->exists)
		return;
	for (const struct json **c = users; *c; c++) {
		const char *id = docker_escape(a, json_text(a, *c, "Id"));

		runner_tell("DELETE", arena_printf(a, "/containers/%s?v=1", id), SLICE(""));
	}
	runner_tell("DELETE", arena_printf(a, "/volumes/%s", name), SLICE(""));
	job_state.note = arena_printf(a, "volume %s is removed", name);
}
