/* Implements single_file.h. */
#include "applets/transfer/restore/single_file.h"
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/transfer/restore/restore.h"
#include "applets/transfer/volumes/folders.h"
#include "applets/transfer/volumes/marks.h"
#include "model/kept.h"
#include "model/volume.h"

void single_file_copy(struct job *job, const char *from, const char *to)
{
	const int in = job_check(open(from, O_RDONLY), from);
	struct stat st;

	(void)unlink(to); /* it seldom exists */
	const int out = job_check(open(to, O_WRONLY | O_CREAT | O_EXCL, 0600), to);

	job_check(fstat(in, &st), from);
	while (job_check(sendfile(out, in, NULL, MANIFEST_BLOCK), to))
		job_check_room(job, out);
	job_check(fchown(out, st.st_uid, st.st_gid), to);
	job_check(fchmod(out, st.st_mode & 07777), to);
	job_check(futimens(out, (struct timespec[]){ st.st_mtim, st.st_mtim }), to);
	job_check(fsync(out), to);
	close(in);
	close(out);
}

const char *single_file_name(struct job *job, const char *volume)
{
	char id[ID_LEN + 1];

	volume_id(volume, id);
	return arena_printf(&job->arena, "file.%s", id);
}

int single_file_place(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;

	if (*name != '/' || access(single_file_name(job, name), F_OK) < 0)
		return 0;
	if (!folders_find(volumes, name).exists)
		folders_create(volumes, name); /* the exchange removes an empty folder */
	job_volumes_find(volumes);
	struct job_volume *v = volumes->items;

	*v = (struct job_volume){
		.root = v->place, .place = v->place, .user = v->user, .inner_mount = v->inner_mount
	};
	if (v->root && marks_settle(volumes, v->root))
		marks_refuse_newer(volumes, v->root);
	if (chores_outdated(volumes, name)) {
		single_file_copy(job, single_file_name(job, name), marks_fresh(volumes, v->root));
		marks_replace(volumes, v->root);
	}
	return 1;
}
