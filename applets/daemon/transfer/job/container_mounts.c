/* Implements container_mounts.h. A note is a file that records the host's mounts at a shared bind
 * when a container starts. It has the bind's source, a NUL, and then lines: the folder's identity,
 * mode and owners, the number of mounts under the source, and the `key` of each mount under or
 * within it.
 *
 * Easy to get wrong: a mount has another id in each namespace, and systemd gives each start of the
 * daemon a new namespace. So a note has no mount ids. */
#include "applets/daemon/transfer/job/container_mounts.h"
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/job.h"
#include "base/path.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/volume.h"

enum { HAS_MOUNT_ID = 0x1000, MOUNT_ID_AT = 0x90 }; /* statx(2), since Linux 5.8 */
enum { TABLE_MAX = 64 << 20, PIECE_BYTES = 4096 }; /* a namespace has at most 100,000 mounts */

struct container_mounts_note {
	const char *file, *source, *keys;
	struct container_mount folder; /* the identity, mode and owners of the bind's source */
	uint64_t under_count;
};

/* A line of proc_pid_mountinfo(5). */
struct table_row {
	struct container_mount mount;
	const char *key; /* its device, root and mount point, between two line ends */
};

static uint64_t cut_number(struct slice *rest, char end)
{
	uint64_t n = 0;

	(void)slice_to_u64(slice_cut(rest, end), UINT64_MAX, &n); /* else it is 0 */
	return n;
}

/* Returns true for the types that containers usually mount. Not for fuseblk, which is a disk. */
static bool is_containers_type(struct slice type)
{
	return slice_is(type, "fuse") || slice_has_prefix(type, "fuse.") ||
	       slice_is(type, "tmpfs") || slice_is(type, "ramfs");
}

static struct table_row parse_row(struct arena *a, struct slice line)
{
	struct table_row row = { .mount.mount_id = cut_number(&line, ' ') };

	(void)cut_number(&line, ' '); /* the parent's id */
	const uint64_t high = cut_number(&line, ':'), low = cut_number(&line, ' ');
	const struct slice root = slice_cut(&line, ' '), point = slice_cut(&line, ' ');

	while (line.len && !slice_is(slice_cut(&line, ' '), "-"))
		continue; /* the options and the optional fields */
	row.mount.may_be_disk = !is_containers_type(slice_cut(&line, ' '));
	row.mount.path = path_unescape(a, point);
	row.mount.device = slice_is(root, "/") ? makedev((unsigned)high, (unsigned)low) : 0;
	row.key = arena_printf(a, "\n%ju:%ju %.*s %.*s\n", high, low, SLICE_ARGS(root),
			       SLICE_ARGS(point));
	return row;
}

/* Returns the struct table_row of each mount, in a. */
static struct list read_mount_table(struct arena *a, int fd)
{
	char piece[PIECE_BYTES];
	struct list rows = { 0 };
	struct buf text;

	buf_init(&text, TABLE_MAX);
	(void)lseek(fd, 0, SEEK_SET); /* if this fails, the table reads as empty */
	for (ssize_t n = read(fd, piece, sizeof(piece)); n > 0; n = read(fd, piece, sizeof(piece)))
		buf_add(&text, piece, (size_t)n);
	for (struct slice rest = buf_slice(&text); rest.len; rows.count++) {
		rows.items = arena_grow(a, rows.items, rows.count, sizeof(struct table_row));
		*LIST_AT(&rows, struct table_row, rows.count) =
			parse_row(a, slice_cut(&rest, '\n'));
	}
	buf_done(&text);
	return rows;
}

static void add_mounts_of_note(struct job *job, const struct container_mounts_note *note,
			       const struct list *rows)
{
	struct list *found = &job->container_mounts.found;
	const uint32_t before = found->count;
	uint64_t under_count = 0;
	int is_void = 0;

	for (uint32_t i = 0; i < rows->count; i++) {
		const struct table_row *row = LIST_AT(rows, struct table_row, i);
		const int is_under = host_path_is_within(note->source, row->mount.path);
		struct container_mount m = note->folder;

		if (strstr(note->keys, row->key)) {
			under_count += (uint64_t)is_under;
		} else if (host_path_is_within(row->mount.path, note->source) &&
			   (is_under || !row->mount.may_be_disk)) {
			m.bind = note->source;
			m.may_be_disk = row->mount.may_be_disk;
			m.path = arena_str(&job->arena, slice_of(row->mount.path));
			m.mount_id = row->mount.mount_id;
			m.device = row->mount.device;
			m.identity = is_under ? m.identity : 0;
			found->items =
				arena_grow(&job->arena, found->items, found->count, sizeof(m));
			*LIST_AT(found, struct container_mount, found->count++) = m;
		} else {
			is_void |= is_under;
		}
	}
	if (is_void || under_count < note->under_count)
		found->count = before;
}

static void find_container_mounts(struct job *job)
{
	struct container_mounts *all = &job->container_mounts;
	const uint32_t before = all->found.count;
	struct arena a;

	arena_init(&a);
	const struct list rows = read_mount_table(&a, all->table_fd);

	all->found = (struct list){ 0 };
	for (uint32_t i = 0; i < all->notes.count; i++)
		add_mounts_of_note(job, LIST_AT(&all->notes, struct container_mounts_note, i),
				   &rows);
	all->changes += all->found.count != before;
	arena_done(&a);
}

static const char *folder_of_notes(struct job *job)
{
	const char *slash = strrchr(job->frozen_link, '/');

	return arena_printf(&job->arena, "%.*sshared-binds",
			    slash ? (int)(slash + 1 - job->frozen_link) : 0, job->frozen_link);
}

static int open_mount_table(void)
{
	return open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
}

void container_mounts_begin(struct job *job)
{
	struct list *notes = &job->container_mounts.notes;
	const char *folder = folder_of_notes(job);
	struct arena *a = &job->arena;

	for (struct dir d = dir_open(folder); dir_next(&d);) {
		struct container_mounts_note note = { .file = arena_printf(a, "%s/%s", folder,
									   d.name) };
		struct buf text;

		buf_init(&text, TABLE_MAX);
		(void)file_read(note.file, TABLE_MAX, &text, NULL); /* it may have been dropped */
		struct slice rest = buf_slice(&text);

		note.source = arena_str(a, slice_cut(&rest, '\0'));
		note.folder.identity = cut_number(&rest, ' ');
		note.folder.mode = (uint32_t)cut_number(&rest, ' ');
		note.folder.uid = (uint32_t)cut_number(&rest, ' ');
		note.folder.gid = (uint32_t)cut_number(&rest, '\n');
		note.under_count = cut_number(&rest, '\n');
		note.keys = arena_str(a, rest);
		buf_done(&text);
		if (!note.under_count || strlen(d.name) != ID_LEN)
			continue; /* file_write's temporary file */
		notes->items = arena_grow(a, notes->items, notes->count, sizeof(note));
		*LIST_AT(notes, struct container_mounts_note, notes->count++) = note;
	}
	if (!notes->count)
		return;
	job->container_mounts.table_fd = open_mount_table();
	find_container_mounts(job);
}

struct list container_mounts_list(struct job *job)
{
	struct pollfd changed = { job->container_mounts.table_fd, POLLPRI, 0 };

	if (job->container_mounts.notes.count && poll(&changed, 1, 0) == 1)
		find_container_mounts(job);
	return job->container_mounts.found;
}

/* Calls statx without a mask, which FUSE answers for any user, without asking its server. */
const struct container_mount *container_mounts_find(struct job *job, int fd, const char *name)
{
	const int how = AT_STATX_DONT_SYNC | (fd == AT_FDCWD ? 0 : AT_SYMLINK_NOFOLLOW);
	struct statx st;
	uint64_t mount_id;

	if (!container_mounts_list(job).count || statx(fd, name, how | AT_NO_AUTOMOUNT, 0, &st) < 0)
		return NULL;
	memcpy(&mount_id, (const char *)&st + MOUNT_ID_AT, sizeof(mount_id));
	for (uint32_t i = 0; i < job->container_mounts.found.count; i++) {
		const struct container_mount *m =
			LIST_AT(&job->container_mounts.found, struct container_mount, i);

		if (st.stx_mask & HAS_MOUNT_ID ?
			    m->mount_id == mount_id :
			    m->device == makedev(st.stx_dev_major, st.stx_dev_minor))
			return m;
	}
	return NULL;
}

const struct container_mount *container_mounts_find_within(struct job *job, const char *path)
{
	const struct list all = container_mounts_list(job);

	for (uint32_t i = 0; i < all.count; i++) {
		if (host_path_is_within(LIST_AT(&all, struct container_mount, i)->path, path))
			return LIST_AT(&all, struct container_mount, i);
	}
	return NULL;
}

struct strings container_mounts_shared_binds(struct job *job, const struct json *container)
{
	struct arena *a = &job->arena;
	struct strings all = { 0 };

	for (const struct json *m = json_first(json_get(container, "Mounts")); m;
	     m = json_next(m)) {
		const char *source = json_text(a, m, "Source");

		if (*source == '/' && strstr(json_text(a, m, "Propagation"), "shared"))
			all = strings_with(a, &all, file_resolve(a, source));
	}
	return all;
}

void container_mounts_expect(struct job *job, const char *source, uint64_t identity)
{
	if (container_mounts_find_within(job, source))
		return;
	const int fd = job_check(open_mount_table(), "/proc/self/mountinfo");
	struct arena *a = &job->arena;
	const struct list rows = read_mount_table(a, fd);
	uint32_t under_count = 0;
	struct stat st = { .st_mode = 0755 };
	char id[ID_LEN + 1];
	struct errmsg why;
	struct buf text;

	close(fd);
	for (uint32_t i = 0; i < rows.count; i++)
		under_count += (uint32_t)host_path_is_within(
			source, LIST_AT(&rows, struct table_row, i)->mount.path);
	buf_init(&text, TABLE_MAX);
	buf_add(&text, source, strlen(source) + 1);
	(void)stat(source, &st); /* if it is missing, the engine creates it */
	buf_printf(&text, "%ju %u %u %u\n%u\n", identity, st.st_mode & 07777, st.st_uid, st.st_gid,
		   under_count);
	for (uint32_t i = 0; i < rows.count; i++) {
		const struct table_row *row = LIST_AT(&rows, struct table_row, i);

		if (host_path_is_within(source, row->mount.path) ||
		    host_path_is_within(row->mount.path, source))
			buf_add_slice(&text, slice_of(row->key));
	}
	volume_id(source, id);
	if (file_mkdirs(folder_of_notes(job), 0700, &why) < 0 ||
	    file_write(arena_printf(a, "%s/%s", folder_of_notes(job), id), buf_slice(&text), 0600,
		       0, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	buf_done(&text);
}

void container_mounts_prune(struct job *job)
{
	const struct list *notes = &job->container_mounts.notes;
	const struct json *all =
		notes->count ? runner_ask(&job->runner, "/containers/json?all=%s", "1", 0) : NULL;

	for (uint32_t i = 0; i < notes->count; i++) {
		const struct container_mounts_note *note =
			LIST_AT(notes, struct container_mounts_note, i);
		int is_needed = container_mounts_find_within(job, note->source) != NULL;

		for (const struct json *c = json_first(all); c && !is_needed; c = json_next(c)) {
			const struct strings shared = container_mounts_shared_binds(job, c);

			is_needed = strings_have(&shared, note->source);
		}
		if (!is_needed)
			(void)unlink(note->file); /* another job may be faster */
	}
}

void container_mounts_forget(struct job *job, const char *folder)
{
	for (uint32_t i = 0; i < job->container_mounts.notes.count; i++) {
		const struct container_mounts_note *note =
			LIST_AT(&job->container_mounts.notes, struct container_mounts_note, i);

		if (host_path_is_within(note->source, file_resolve(&job->arena, folder)))
			(void)unlink(note->file); /* another job may be faster */
	}
}
