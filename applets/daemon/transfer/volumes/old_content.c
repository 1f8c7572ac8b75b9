/* Implements old_content.h. Easy to get wrong: whatever is in doubt must not count as unchanged. */
#include "applets/daemon/transfer/volumes/old_content.h"
#include <sys/stat.h>
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "io/dir.h"
#include "applets/lib/model/project.h"

static enum content_state find_state(struct job_volumes *volumes, const char *name,
				     const char *path, struct marks_history past)
{
	const bool is_users = *name == '/' && !projects_owns_data(name);
	struct stat st;

	if (is_users && lstat(arena_printf(&volumes->job->arena, "%s/.git", path), &st) == 0)
		return CONTENT_CHECKOUT;
	/* a single file may belong to a git checkout */
	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		return CONTENT_UNKNOWN;
	/* On a file system without birth times, such as NFS, the path may even lead to the data
	 * that is in use, so its state is unknown. */
	if (!past.generation || (is_users && !dir_birth(path)))
		return CONTENT_UNKNOWN;
	if (!past.marked_at || measure_is_newer(path, past.marked_at))
		return CONTENT_CHANGED;
	return CONTENT_UNCHANGED;
}

struct session_content old_content_examine(struct job_volumes *volumes, const char *name,
					   const char *place, const char *displaced)
{
	const struct marks_history past = marks_history(volumes, place, displaced);
	/* Removing a volume that is a link does not delete the link's target. */
	const bool is_link = !displaced && *name != '/' && marks_link_target(volumes, place);

	return (struct session_content){
		.name = name,
		.ending = displaced ? marks_ending(volumes, place, displaced) : NULL,
		.generation = past.generation,
		.state = is_link ? CONTENT_UNKNOWN :
				   (int)find_state(volumes, name, displaced ? displaced : place,
						   past),
	};
}
