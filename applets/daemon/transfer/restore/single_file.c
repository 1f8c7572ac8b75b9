/* Implements single_file.h. */
#include "applets/daemon/transfer/restore/single_file.h"
#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/replaceable.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/volume.h"

void single_file_expect(struct job_volumes *volumes, const char *name, struct slice manifest)
{
	struct manifest_entry e;

	if (*name == '/' &&
	    (manifest_find_volume(manifest, name, &e) ? S_ISREG(e.numbers[ENTRY_MODE]) :
							folders_is_known_file(volumes, name)))
		folders_expect_file(volumes, name);
}

/* Returns true if the file at `place` can be deleted without loss, because it equals `e`, the entry
 * of a copy that replaces it. e may be NULL. */
static bool is_present_file_redundant(struct job *job, const char *place,
				      const struct manifest_entry *e)
{
	if (!e)
		return false;
	/* Keep the present file during an import or a restore, because a failed one returns to the
	 * replaced content (displaced.h). */
	if (transfer_has_archive(job->order.what))
		return false;
	return replaceable_equals(job, place, e);
}

void single_file_replace(struct job_volumes *volumes, const char *place,
			 const struct manifest_entry *e)
{
	const char *fresh = marks_fresh(volumes, place);

	if (access(place, F_OK) < 0) {
		/* Without an old file, marks_settle cannot detect that this replacement was
		 * interrupted. So record the new file first: if the job ends before it writes the
		 * version counter, the record keeps the file from being mistaken for the user's. */
		replaceable_note(volumes, place, fresh);
		if (!volumes->is_unconfined)
			(void)selinux_share(fresh); /* on failure, `doctor` reports the mount */
	}
	if (is_present_file_redundant(volumes->job, place, e))
		marks_replace_and_delete(volumes, place, fresh);
	else
		marks_replace(volumes, place);
	replaceable_forget(volumes, place);
}

void single_file_copy(struct job *job, const char *from, const char *to)
{
	const int in = job_check(open(from, O_RDONLY), from);
	struct stat st;

	(void)unlink(to); /* errors are ignored: the target seldom exists */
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
	folders_expect_file(volumes, name);
	job_volumes_find(volumes);
	const struct job_volume *v = volumes->items;

	if (v->root && marks_settle(volumes, v->root))
		marks_refuse_newer(volumes, v->root);
	const char *place = restore_target_outdated(volumes, name);

	if (place) {
		single_file_copy(job, single_file_name(job, name), marks_fresh(volumes, place));
		single_file_replace(volumes, place, NULL);
	}
	return 1;
}
