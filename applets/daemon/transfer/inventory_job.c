/* Lists the engine's named volumes and the node's copies. Implements inventory_job.h.
 *
 * Easy to get wrong: the swarm may ignore a volume that is reported as empty, so a folder that
 * cannot be read must not be reported as empty. */
#include "applets/daemon/transfer/inventory_job.h"
#include <errno.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/blocks.h"
#include "applets/daemon/transfer/blocks/stored_copies.h"
#include "applets/daemon/transfer/job/log_sizes.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job/own_mount.h"
#include "applets/daemon/transfer/release/release_store.h"
#include "applets/daemon/transfer/release/release_versions.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/old_content.h"
#include "applets/daemon/transfer/volumes/user_path.h"
#include "applets/daemon/transfer/volumes/replaceable.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "base/bytes.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/dir.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/problem.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/volume.h"

enum { NICEST = 19 };
/* the time limit for checking a mount; short, because a dead mount answers at once, and all task
 * starts wait for this list */
enum { MOUNT_LOOK_MS = 100 };

/* Returns true if the managers rely on this node's data for the volume. */
static bool is_volume_kept(const struct job *job, const char *name)
{
	const struct list *marks = &job->order.what->marks;

	for (uint32_t i = 0; i < marks->count; i++) {
		if (strcmp(LIST_AT(marks, struct volume_mark, i)->name, name) == 0)
			return true;
	}
	return false;
}

static void add_content(struct job *job, struct list *contents, struct session_content content,
			uint64_t bytes)
{
	if (contents->count == VOLUMES_OF_NODE_MAX)
		return;
	content.bytes = bytes;
	contents->items =
		arena_grow(&job->arena, contents->items, contents->count, sizeof(content));
	*LIST_AT(contents, struct session_content, contents->count++) = content;
}

/* Adds the volume's old contents to the list. Returns the bytes of those that were replaced. */
static uint64_t measure_contents(struct job_volumes *volumes, const struct job_volume *v,
				 const struct session_holding *h, struct list *contents)
{
	struct job *job = volumes->job;
	uint64_t sum = 0;

	if (h->bytes && h->generation && !is_volume_kept(job, h->name))
		add_content(job, contents, old_content_examine(volumes, h->name, v->place, NULL),
			    *h->bytes);
	for (uint32_t i = 0; i < h->displaced.count; i++) {
		const char *path = h->displaced.items[i];
		const uint64_t bytes = measure_bytes(job, path);

		add_content(job, contents, old_content_examine(volumes, h->name, v->place, path),
			    bytes);
		sum += bytes;
	}
	return sum;
}

static struct list measure_stored(struct job_volumes *volumes, const struct job_volume *listed,
				  const struct session_holding *items, uint32_t count,
				  struct list *contents)
{
	struct job *job = volumes->job;
	struct list sizes = { 0 };

	if (!job->order.measures)
		return sizes;
	for (uint32_t i = 0; i < count; i++) {
		uint64_t bytes =
			listed[i].root ?
				measure_bytes(job, precopy_folder(volumes, listed[i].root)) :
				0;
		const uint32_t index = sizes.count;
		const uint64_t displaced =
			measure_contents(volumes, &listed[i], &items[i], contents);

		measure_add(job, &sizes, items[i].name, bytes + displaced);
		if (index < sizes.count)
			LIST_AT(&sizes, struct session_holding, index)->former_bytes = displaced;
	}
	stored_copies_measure(job, &sizes);
	return sizes;
}

static void look_at_volume(struct job_volumes *volumes, const struct job_volume *v,
			   struct session_holding *h)
{
	struct job *job = volumes->job;
	const struct volume_mark mark = marks_of_volume(volumes, v);

	if (!job->order.measures && marks_is_torn(volumes, v, mark))
		job_fail(ERR_UNAVAILABLE, "%s has changed meanwhile", h->name);
	h->is_shared = !v->place;
	h->device = v->device;
	h->generation = mark.generation;
	h->step = mark.step;
	h->identity = mark.identity;
	h->line = mark.lineage;
	h->is_special = v->is_foreign && persistent_path(h->name);
	if (!v->root)
		return;
	if (v->is_file) {
		h->replaceable_at = replaceable_read(volumes, v->root);
		/* A single file counts as empty if no task has used it, and the swarm has its
		 * content elsewhere. */
		h->is_empty |=
			!mark.generation && replaceable_is_unchanged(volumes, v->root, v->root);
	}
	h->is_empty |= !v->is_covered && measure_is_empty(v->root) &&
		       !marks_is_replacing(volumes, v->root);
	release_store_report(job, h);
	if (projects_is_releases(h->name))
		h->edited = release_versions_edited(job, v->root);
	if (job->order.measures)
		h->bytes = measure_folder(job, v->root);
}

/* Returns 0 unless the folder has a whole copy. Other jobs replace a manifest in one step. */
static int look_at_copy(struct job_volumes *volumes, const char *name, struct session_stored *copy)
{
	struct job *job = volumes->job;
	struct arena *a = &job->arena;
	const char *path = arena_printf(a, "%s/%s/manifest", job->folder, name);
	struct manifest_entry e;
	struct stat st;

	if (slice_has_prefix(slice_of(name), ARCHIVE_FOLDER) || stat(path, &st) < 0)
		return 0;
	int64_t age_ns = clock_wall_ns() - (st.st_mtim.tv_sec * SECOND_NS + st.st_mtim.tv_nsec);
	struct manifest_file file = manifest_file_read(job, path);
	int got = file.is_whole ? 1 : ERR_CORRUPT;
	struct manifest_reader r = { 0 };

	*copy = (struct session_stored){ .folder = arena_str(a, slice_of(name)),
					 .age_ms = age_ns > 0 ? (uint64_t)(age_ns / MS_NS) : 0 };
	if (got > 0) {
		copy->generation = bytes_get_u64(file.manifest.data);
		copy->step = marks_step_of_copy(
			volumes, arena_printf(a, "%s/%s", job->folder, name), copy->generation);
		r = blocks_reader(file.manifest);
		got = manifest_next(&r, &e);
	}
	for (; got > 0; got = manifest_next(&r, &e)) {
		const char *volume = e.numbers[ENTRY_DEPTH] ? NULL : arena_str(a, e.name);

		if (persistent_name_is_valid(volume) &&
		    copy->volumes.count < SESSION_STORED_VOLUMES_MAX)
			copy->volumes = strings_with(a, &copy->volumes, volume);
	}
	manifest_file_done(&file);
	return got == 0 && copy->volumes.count;
}

static struct list list_copies(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	struct session_stored *all = NULL;
	uint32_t count = 0;

	if (!transfer_as_list(job->order.what)->has_copies)
		return (struct list){ 0 };
	for (struct dir d = dir_open(job->folder); job_next_name(&d, job->folder);) {
		struct session_stored copy;

		if (count == VOLUMES_OF_NODE_MAX || !look_at_copy(volumes, d.name, &copy))
			continue;
		all = arena_grow(&job->arena, all, count, sizeof(*all));
		all[count++] = copy;
	}
	return (struct list){ all, count };
}

static uint64_t digest_of_volume(struct job *job, const struct json *about)
{
	struct arena *a = &job->arena;
	struct driver_config driver = { .name = json_text(a, about, "Driver") };

	for (const struct json *e = json_first(json_get(about, "Options")); e; e = json_next(e))
		driver.options = labels_with(a, &driver.options, arena_str(a, json_key(e)),
					     arena_str(a, json_string(e)));
	return volume_digest(&driver);
}

/* Returns true if the inventory includes the volume. Anonymous volumes and the node's own volume
 * are left out unless the swarm tracks them: an engine may have thousands that no service needs,
 * and the swarm would offer to remove the node's own. */
static bool is_volume_listed(struct job_volumes *volumes, const char *name,
			     const struct json *about, const char *own)
{
	if (!volume_name_is_anonymous(name) && strcmp(name, own) != 0)
		return volume_name_is_valid(name);
	return is_volume_kept(volumes->job, name) ||
	       marks_read(volumes, json_text(&volumes->job->arena, about, "Mountpoint")) != 0;
}

/* Identifies the engine's folder `volumes`, which Docker and Podman keep even without volumes. */
static uint64_t identify_volume_store(struct job *job)
{
	const char *root = job->order.request;

	if (!root || !*root)
		return 0;
	return disks_identify_folder(job, arena_printf(&job->arena, "%s/volumes", root));
}

static int is_mount_dead(const void *path)
{
	return statfs(path, &(struct statfs){ 0 }) < 0 && errno == ENOTCONN;
}

static void add_container_mounts(struct job_volumes *volumes, struct problems *found)
{
	struct job *job = volumes->job;
	const struct list all = container_mounts_list(job);

	for (uint32_t i = 0; i < all.count && !job->order.measures; i++) {
		const struct container_mount *m = LIST_AT(&all, struct container_mount, i);
		enum problem_kind kind = PROBLEM_CONTAINER_MOUNT;

		if (user_path_look_within(MOUNT_LOOK_MS, is_mount_dead, m->path))
			kind = PROBLEM_DEAD_MOUNT;
		else if (volume_users_write_to_mount(volumes->job, m))
			kind = PROBLEM_MOUNTED_DATA;
		problems_set(found, kind, m->path, m->bind);
	}
}

/* Returns the lines of problems_write for the mounts that the node's container lacks, and for those
 * that containers have made. */
static const char *list_mount_problems(struct job_volumes *volumes, const struct strings *folders)
{
	struct job *job = volumes->job;
	struct arena *a = &job->arena;
	const char *root = job->order.request, *option = NULL;
	struct problems found = { 0 };
	struct buf lines;

	if (root && *root &&
	    host_root_compare(a, arena_printf(a, "%s/volumes", root), &option) == ERR_UNSUPPORTED)
		problems_set(&found, PROBLEM_IMAGE_OPTION, option,
			     "moves, copies and backups of volumes");
	for (uint32_t i = 0; i < folders->count; i++) {
		const char *name = folders->items[i];
		const int err = persistent_is_tie(name) ? 0 : host_root_compare(a, name, &option);

		if (err == ERR_AMBIGUOUS)
			problems_set(&found, PROBLEM_IMAGE_OPTION, option,
				     "checking that its projects' folders are the host's");
		else if (err < 0)
			problems_set(&found, PROBLEM_UNSEEN_FOLDER, name, option);
	}
	add_container_mounts(volumes, &found);
	buf_init(&lines, PROBLEMS_TEXT_MAX);
	problems_write(&found, &lines);
	const char *text = arena_str(a, buf_slice(&lines));

	buf_done(&lines);
	problems_done(&found);
	return text;
}

void inventory_job_run(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	struct arena *a = &job->arena;
	const struct json *answer = runner_ask(&job->runner, "/volumes%s", "", 0);
	const struct json *list = json_get(answer, "Volumes");
	const struct strings folders = folders_names(volumes);
	const uint64_t store = identify_volume_store(job);
	const char *own = own_mount_volume(job), *unseen = list_mount_problems(volumes, &folders);
	const uint32_t changes = job->container_mounts.changes;
	const size_t most = json_count(list) + folders.count;
	struct job_volume *listed = arena_array(a, most, sizeof(*listed));
	struct session_holding *items = arena_array(a, most, sizeof(*items));
	struct json_writer writer;
	struct buf text;
	uint32_t count = 0;

	if (!answer)
		job_fail(ERR_UNSUPPORTED, "the engine does not know that request");
	for (const struct json *about = json_first(list); about; about = json_next(about)) {
		items[count].name = json_text(a, about, "Name");
		items[count].options = digest_of_volume(job, about);
		if (is_volume_listed(volumes, items[count].name, about, own))
			listed[count++] = job_volumes_read(volumes, about);
	}
	for (uint32_t i = 0; i < folders.count; i++) {
		items[count] = (struct session_holding){ .name = folders.items[i] };
		listed[count] = folders_find(volumes, folders.items[i]);
		items[count].is_off_disk = folders_is_off_disk(volumes, folders.items[i]);
		if (!job->order.measures)
			items[count].files = folders_find_files(volumes, folders.items[i]);
		folders_judge_replacement(volumes, &listed[count], &items[count]);
		count += listed[count].exists || items[count].is_off_disk;
	}
	for (uint32_t i = 0; i < count; i++) { /* old data may be beside a link's target */
		if (listed[i].place)
			items[i].displaced = marks_surely_displaced(volumes, listed[i].place,
								    VOLUME_DISPLACED_MAX);
	}
	container_mounts_prune(job);
	if (job->container_mounts.changes != changes && !job->order.measures)
		job_fail(ERR_UNAVAILABLE, "a container's mount has changed meanwhile");
	struct list logs = {};

	if (job->order.measures) {
		(void)setpriority(PRIO_PROCESS, 0, NICEST); /* the tasks come first */
		logs = log_sizes_measure(job);
	}
	rights_inventory(volumes, listed, count);
	for (uint32_t i = 0; i < count; i++)
		look_at_volume(volumes, &listed[i], &items[i]);
	struct session_holdings all = {
		{ items, count }, list_copies(volumes), .logs = logs, .store = store
	};

	all.stored = measure_stored(volumes, listed, items, count, &all.contents);
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&writer, &text);
	model_encode(&writer, &session_holdings_table, MODEL_STORE, &all);
	buf_printf(&text, "\n%s", unseen);
	if (text.failed)
		job_fail(ERR_LIMIT, "there are too many: remove some");
	job->note = buf_str(&text);
}
