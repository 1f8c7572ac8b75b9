/* Implements user_path.h.
 *
 * Easy to get wrong: only SIGKILL ends a call that waits for an NFS server, and the daemon reads a
 * job's output until each copy of that descriptor is closed. */
#include "applets/daemon/transfer/volumes/user_path.h"
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/measure.h"
#include "io/dir.h"
#include "io/file.h"
#include "io/spawn.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/release.h"

struct probe_walk {
	struct arena *arena;
	struct strings ours; /* the swarm's own folders, with symbolic links resolved */
	const char **folders; /* all that were found, in the order of the walk */
	uint32_t folder_count, name_count;
};

static bool is_of_swarm(const struct probe_walk *w, const char *path)
{
	static const char *const endings[] = { ".swarmbox-", ".before-", ".undone-",
					       RELEASE_ASIDE };

	for (uint32_t i = 0; i < w->ours.count; i++) {
		if (!slice_has_prefix(slice_of(path), w->ours.items[i]))
			continue;
		const struct slice end = slice_of(path + strlen(w->ours.items[i]));

		for (size_t n = 0; n < sizeof(endings) / sizeof(*endings); n++) {
			if (!end.len || slice_has_prefix(end, endings[n]))
				return true;
		}
	}
	return false;
}

/* Returns true if the walk is over. Else it has queued the name, if that is a folder. */
static bool visit_name(struct probe_walk *w, const char *folder, const char *name)
{
	const char *path = arena_printf(w->arena, "%s/%s", folder, name);
	struct stat st;

	if (++w->name_count > USER_PATH_NAMES_MAX)
		return true;
	if (host_path_is_placeholder(name) || strcmp(name, OLD_DATA_FOLDER) == 0 ||
	    is_of_swarm(w, path))
		return false;
	if (lstat(path, &st) < 0)
		return errno != ENOENT;
	if (S_ISDIR(st.st_mode)) {
		w->folders = arena_grow(w->arena, w->folders, w->folder_count, sizeof(path));
		w->folders[w->folder_count++] = path;
	}
	return S_ISREG(st.st_mode) || S_ISLNK(st.st_mode);
}

static int visit_folder(struct probe_walk *w, const char *path)
{
	struct dir d = dir_open(path);
	int is_over = 0;

	while (!is_over && dir_next(&d))
		is_over = visit_name(w, path, d.name);
	return dir_close(&d) < 0 ? errno != ENOENT : is_over;
}

bool user_path_has_files(struct arena *a, const char *path, const struct strings *ours)
{
	struct probe_walk w = { .arena = a };

	for (uint32_t i = 0; i < ours->count; i++)
		w.ours = strings_with(a, &w.ours, file_resolve(a, ours->items[i]));
	bool has_files = visit_folder(&w, file_resolve(a, path));

	for (uint32_t i = 0; i < w.folder_count && !has_files; i++)
		has_files = visit_folder(&w, w.folders[i]);
	return has_files;
}

int user_path_look_within(int timeout_ms, int (*look)(const void *context), const void *context)
{
	uint8_t answer = 0;
	int ends[2];

	if (pipe(ends) < 0)
		return 0;
	const struct spawn_copy copy = { true, { ends[1] }, .death_signal = SIGKILL };
	struct errmsg ignored;
	const pid_t pid = spawn_fork(&copy, &ignored);

	if (pid == 0) {
		close(STDOUT_FILENO);
		close(STDERR_FILENO);
		answer = (uint8_t)look(context);
		_exit(write(ends[1], &answer, 1) != 1);
	}
	close(ends[1]);
	if (pid > 0 && poll(&(struct pollfd){ ends[0], POLLIN, 0 }, 1, timeout_ms) == 1 &&
	    read(ends[0], &answer, 1) == 1)
		(void)waitpid(pid, NULL, 0); /* only reaps the child, which has answered */
	else if (pid > 0)
		(void)kill(pid, SIGKILL); /* it may have ended */
	close(ends[0]);
	return answer;
}
