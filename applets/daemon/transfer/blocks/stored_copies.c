/* Finds a volume in all of the node's copies. Implements stored_copies.h.
 *
 * Easy to get wrong: one copy may have several volumes, which share its blocks. */
#include "applets/daemon/transfer/blocks/stored_copies.h"
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/blocks.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/lib/model/volume.h"
#include "base/bytes.h"
#include "io/dir.h"

enum { WEIGHT_BYTES = 4096 };

struct slot_volume {
	const char *name;
	uint64_t weight; /* its files' sizes, in WEIGHT_BYTES */
};

struct stored_slot {
	const char *slot, *path;
	struct manifest_file file;
	struct slot_volume volumes[SESSION_STORED_VOLUMES_MAX];
	uint32_t count; /* 0: the folder has no valid copy or draft */
	uint64_t weight;
};

static void list_slot_volumes(struct job *job, struct stored_slot *s, struct slice manifest)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct slot_volume *v = s->volumes;
	struct manifest_entry e;

	s->weight = s->count = 0;
	while (r.rest.len) {
		if (manifest_next(&r, &e) < 0 ||
		    (!e.numbers[ENTRY_DEPTH] && s->count == SESSION_STORED_VOLUMES_MAX)) {
			s->count = 0;
			return;
		}
		if (!e.numbers[ENTRY_DEPTH]) {
			v = &s->volumes[s->count++];
			*v = (struct slot_volume){ arena_str(&job->arena, e.name), 0 };
		}
		const uint64_t weight =
			1 + (uint64_t)(uint32_t)(e.numbers[ENTRY_SIZE] / WEIGHT_BYTES);

		v->weight += weight;
		s->weight += weight;
	}
}

/* Replaces *s, which is zeroed at first, by the next folder. Returns false at the end. */
static bool next_slot(struct job *job, struct dir *folders, struct stored_slot *s)
{
	struct arena *a = &job->arena;

	manifest_file_done(&s->file);
	do {
		if (!job_next_name(folders, job->folder))
			return false;
	} while (*folders->name == '.');
	s->slot = folders->name;
	s->path = arena_printf(a, "%s/%s", job->folder, folders->name);
	s->file = manifest_file_read(job, arena_printf(a, "%s/" STORED_COPY, s->path));
	if (!s->file.is_whole)
		s->file = manifest_file_read(job, arena_printf(a, "%s/" STORED_DRAFT, s->path));
	list_slot_volumes(job, s, s->file.manifest);
	return true;
}

void stored_copies_measure(struct job *job, struct list *sizes)
{
	struct dir folders = dir_open(job->folder);
	struct stored_slot s = { 0 };

	while (next_slot(job, &folders, &s)) {
		const uint64_t bytes = s.count ? measure_bytes(job, s.path) : 0;

		for (const struct slot_volume *v = s.volumes; v < s.volumes + s.count; v++)
			measure_add(job, sizes, v->name,
				    bytes / s.weight * v->weight +
					    bytes % s.weight * v->weight / s.weight);
	}
}

static bool has_slot_volume(const struct stored_slot *s, const char *name)
{
	for (uint32_t i = 0; i < s->count; i++) {
		if (strcmp(s->volumes[i].name, name) == 0)
			return true;
	}
	return false;
}

static void remove_slot(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY);

	if (fd < 0)
		return;
	(void)flock(fd, LOCK_EX); /* a cancelled job may still write */
	/* Remove the manifest first, so that a half-deleted folder never looks like a copy. */
	(void)unlinkat(fd, STORED_COPY, 0);
	job_remove_tree(path);
	close(fd);
}

static bool may_remove_slot(const struct transfer *x, const struct stored_slot *s)
{
	/* Another transfer needs the copy, perhaps for its other volumes. */
	if (strings_have(&transfer_as_remove(x)->kept_slots, s->slot))
		return false;
	/* An archive that waits for its import is no copy of the removed volume. */
	if (slice_has_prefix(slice_of(s->slot), ARCHIVE_FOLDER))
		return false;
	/* Keep a newer copy, because the managers that ordered the removal do not know about it. */
	return bytes_get_u64(s->file.manifest.data) <= x->generation;
}

void stored_copies_free(struct job *job, const char *name)
{
	struct dir folders = dir_open(job->folder);
	struct stored_slot s = { 0 };
	char id[ID_LEN + 1];

	while (next_slot(job, &folders, &s)) {
		if (has_slot_volume(&s, name) && may_remove_slot(job->order.what, &s))
			remove_slot(s.path);
	}
	volume_id(name, id);
	remove_slot(arena_printf(&job->arena, "%s/" STORED_SHADOW ".%s", job->folder, id));
}
