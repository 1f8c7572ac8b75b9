/* Implements restore_target.h. */
#include "applets/daemon/transfer/restore/restore_target.h"
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/restore/mirror.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/lib/model/persistent.h"
#include "docker/docker.h"

const char *restore_target_check_name(const char *name)
{
	if (!persistent_name_is_valid(name))
		job_fail(ERR_INVALID, "%s: invalid name", name);
	return name;
}

const char *restore_target_of(struct job *job, const struct manifest_entry *e)
{
	const char *name = e->numbers[ENTRY_DEPTH] ? NULL : arena_str(&job->arena, e->name);

	return name && strings_have(&job->order.what->volumes, name) ? name : NULL;
}

void restore_target_create(struct job_volumes *volumes, const char *name,
			   const struct labels *labels, const struct labels *options)
{
	struct json_writer writer;
	struct buf body;

	if (persistent_path(name)) {
		folders_create(volumes, name);
		return;
	}
	if (runner_ask(&volumes->job->runner, "/volumes/%s", restore_target_check_name(name), 0))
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
	/* Do nothing if the volume already has the ordered generation: the managers may repeat an
	 * order, and tasks may have written since. */
	if (marks_read(volumes, v->root) == volumes->job->order.what->generation)
		return NULL;
	if (v->user)
		job_fail(ERR_IN_USE, "another container uses %s: stop %s", name, v->user);
	job_volumes_refuse_mount(v);
	return v->root;
}

/* The new folder gets the mode with which the engine creates volumes, and the owner of its parent,
 * which matters for a rootless engine. For a dump, it keeps the owner and mode that the database
 * needed. */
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
