/* Implements scan.h. The "base" is the earlier manifest with which the files are compared. A file
 * that has changed is opened only once, as volume_reader.h demands. */
#include "applets/daemon/transfer/capture/scan.h"
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/capture/capture.h"
#include "applets/daemon/transfer/capture/staging_pool.h"
#include "applets/daemon/transfer/capture/volume_reader.h"
#include "applets/daemon/transfer/manifest/hard_links.h"
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/job/room.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "io/dir.h"
#include "applets/lib/model/tracked.h"

enum {
	STAT_BLOCK = 512, /* the unit of st_blocks */
	TOUCHED_MAX =
		16 << 20, /* how much of the next manifest's memory is touched before a freeze */
};

/* A folder that the scan is in. */
struct level {
	int fd;
	/* the folder's listing; zeroed if the folder is unchanged, and its names come from the
	 * earlier manifest */
	struct dir names;
	/* the range of the folder's entries in the earlier manifest, if the folder is unchanged;
	 * otherwise 0 */
	uint32_t next, end;
	int has_moved; /* the folder's entries have another depth in the earlier manifest */
	size_t path_length;
	dev_t device;
	int is_in_memory; /* tmpfs does not note a write through mmap in the ctime */
};

struct walk {
	struct capture *capture;
	struct scan *scan;
	uint32_t volume; /* the volume's entry in the earlier manifest, or HASH_INDEX_NONE */
	dev_t device; /* the device of the volume's folder */
	int is_file_in_memory; /* as in struct level, for a volume that is a single file */
	int pool; /* see staging_pool */
	const char *store; /* see volume_reader_find_store */
	uint32_t depth; /* the number of open levels */
	struct level levels[MANIFEST_DEPTH_MAX + 1];
	struct buf data;
	struct append_map firsts; /* see hard_links_add_entry */
	uint64_t total_bytes; /* the total size of the files that were visited */
	struct hash_index counted; /* the blocks that SCAN_COUNT has seen */
	int has_zeros;
	char zeros_hash[SHA256_LEN]; /* of a whole block of zeros */
};

struct span {
	size_t from, to;
};

bool scan_matches_stamp(const struct manifest_entry *e, const struct stat *st, dev_t of_volume)
{
	const uint64_t *n = e->numbers;

	return n[ENTRY_STAMP] && n[ENTRY_STAMP] == (uint64_t)volume_reader_ctime_ns(st) &&
	       n[ENTRY_INODE] == manifest_inode(of_volume, st->st_dev, st->st_ino) &&
	       n[ENTRY_MODE] == st->st_mode && n[ENTRY_SIZE] == (uint64_t)st->st_size &&
	       n[ENTRY_LINKS] == st->st_nlink;
}

static bool is_entry_in_memory(const struct walk *w)
{
	return w->depth ? w->levels[w->depth - 1].is_in_memory : w->is_file_in_memory;
}

/* Returns true if `old`, an entry of the earlier manifest, still describes the file. */
static bool is_entry_current(const struct walk *w, const struct manifest_entry *old,
			     const struct stat *st)
{
	if (!scan_matches_stamp(old, st, w->device))
		return false;
	return !S_ISREG(st->st_mode) ||
	       (!is_entry_in_memory(w) && (w->scan->kind != SCAN_FIRST || w->pool >= 0 ||
					   blocks_have(w->capture->blocks, old->data)));
}

/* ---- a file's content ---- */

static void count_block(struct walk *w, struct slice block, char hash[SHA256_LEN])
{
	uint32_t probes = 0;

	manifest_hash(block, hash);
	if (hash_index_next(&w->counted, bytes_get_u64(hash), &probes) != HASH_INDEX_NONE)
		return;
	hash_index_add(&w->counted, bytes_get_u64(hash), 0);
	w->scan->needed_bytes +=
		blocks_have(w->capture->blocks, (struct slice){ hash, SHA256_LEN }) ? 0 : block.len;
	if (w->scan->needed_bytes > w->scan->room_bytes)
		room_refuse(w->capture->job, 0, w->scan->room_bytes);
}

/* Adds the block's hash to w->data, and stores a changed block. The block is first compared with
 * its stored version, which is several times as fast as hashing it. */
static void capture_block(struct walk *w, struct slice block, struct slice old_hashes)
{
	int is_zeros = block.data == volume_reader_zeros().data;
	char hash[SHA256_LEN];

	if (is_zeros && w->has_zeros) {
		memcpy(hash, w->zeros_hash, SHA256_LEN);
	} else if (w->data.len < old_hashes.len &&
		   slice_equal(block,
			       blocks_peek(w->capture->blocks, old_hashes.data + w->data.len))) {
		memcpy(hash, old_hashes.data + w->data.len, SHA256_LEN);
	} else if (w->scan->kind == SCAN_COUNT) {
		count_block(w, block, hash);
	} else {
		memcpy(hash, blocks_add(w->capture->blocks, block).data, SHA256_LEN);
		w->scan->work++;
	}
	if (is_zeros)
		memcpy(w->zeros_hash, hash, SHA256_LEN);
	w->has_zeros |= is_zeros;
	manifest_append(&w->data, (struct slice){ hash, SHA256_LEN });
}

/* Puts the hashes of the file's blocks into w->data. `old` is the entry of that inode in the
 * earlier manifest, or zeroed. */
static void capture_file(struct walk *w, const struct volume_file *f,
			 const struct manifest_entry *old, struct manifest_entry *e)
{
	struct slice old_hashes = S_ISREG(old->numbers[ENTRY_MODE]) ? old->data : SLICE("");
	uint64_t *size = &e->numbers[ENTRY_SIZE];

	if (w->scan->kind == SCAN_MEASURE) {
		uint64_t bytes = (uint64_t)f->st.st_blocks * STAT_BLOCK;

		bytes = bytes < *size ? bytes : *size;
		if (bytes > old->numbers[ENTRY_SIZE])
			w->scan->needed_bytes += bytes - old->numbers[ENTRY_SIZE];
		return;
	}
	/* record no ctime, because relying on it would need a sync */
	if (w->scan->kind == SCAN_COUNT)
		e->numbers[ENTRY_STAMP] = 0;
	struct volume_reader r = volume_reader_open(w->capture->job, f, &e->numbers[ENTRY_STAMP]);

	w->scan->work++;
	buf_reset(&w->data);
	if (w->pool >= 0) {
		staging_pool_file(w->capture, w->pool, &r, e, &w->data);
	} else {
		for (struct slice b = volume_reader_next(&r); b.len && !w->data.failed;
		     b = volume_reader_next(&r))
			capture_block(w, b, old_hashes);
	}
	if (r.done != *size && w->capture->job->is_frozen)
		job_fail(ERR_IO, "%s: changes outside the task, or cannot be read", e->name.data);
	*size = r.done;
	e->data = buf_slice(&w->data);
}

/* ---- entries ---- */

static void check_manifest_limits(const struct walk *w)
{
	if (w->scan->out.failed || w->data.failed || w->scan->assumed.failed)
		job_fail(ERR_LIMIT, MANIFEST_TOO_LARGE);
}

/* Enters a folder, and takes ownership of fd. `known` is the folder's entry in the earlier manifest
 * if that still lists the folder's names, or else HASH_INDEX_NONE. */
static void enter_folder(struct walk *w, int fd, dev_t device, const char *name, uint32_t known)
{
	struct level *l = &w->levels[w->depth];

	if (w->depth == MANIFEST_DEPTH_MAX)
		job_fail(ERR_LIMIT, "%s: the folders are too deep", name);
	*l = (struct level){
		.fd = fd,
		.device = device,
		.path_length = w->depth ? l[-1].path_length + 1 + strlen(name) : 0,
		.is_in_memory = volume_reader_is_in_memory(fd),
	};
	w->depth++;
	if (known != HASH_INDEX_NONE) {
		l->next = known + 1;
		l->end = w->scan->base->nodes[known].end;
		l->has_moved =
			manifest_index_entry(w->scan->base, known).numbers[ENTRY_DEPTH] + 1 !=
			w->depth;
		return;
	}
	l->names = dir_open_at(fd, ".");
	l->fd = job_check(l->names.fd, name);
	close(fd);
}

static void leave_folder(struct walk *w, const char *root)
{
	struct level *l = &w->levels[--w->depth];

	job_check(dir_close(&l->names), root);
	if (l->end) /* if the folder was listed instead, dir_close has closed the descriptor */
		close(l->fd);
}

/* Adds the file at fd, and takes fd. Enters it if it is a folder. */
static void capture_entry(struct walk *w, int fd, const char *name)
{
	struct scan *s = w->scan;
	struct manifest_entry old = { 0 };
	struct volume_file f = { .fd = fd, .depth = w->depth };

	job_check(fstat(fd, &f.st), name);
	if (!w->depth) {
		volume_reader_check_top(name, &f.st);
		w->device = f.st.st_dev;
		w->is_file_in_memory = S_ISREG(f.st.st_mode) && volume_reader_is_in_memory(fd);
	}
	f.volume_device = w->device;
	f.is_in_memory = is_entry_in_memory(w);
	(void)snprintf(f.name, sizeof(f.name), "%s", name);
	/* Exports have no size limit. Backups have none either, because they also run as
	 * TRANSFER_EXPORT. */
	if (w->capture->job->order.what->action != TRANSFER_EXPORT)
		volume_reader_check_size(&f, &w->total_bytes);
	struct manifest_entry e = volume_reader_describe(w->capture->job, &f);
	uint32_t known = manifest_index_find(s->base, w->volume, e.numbers[ENTRY_INODE], &old);
	int is_current = is_entry_current(w, &old, &f.st);

	s->is_unsettled |= !e.numbers[ENTRY_STAMP];
	if (is_current && s->kind != SCAN_FIRST)
		e.attributes = old.attributes;
	else if (s->kind != SCAN_MEASURE)
		volume_reader_complete(w->capture->job, &f, &e);
	if (is_current)
		e.data = old.data;
	else if (S_ISREG(f.st.st_mode))
		capture_file(w, &f, &old, &e);
	if (manifest_keeps(f.st.st_mode))
		hard_links_add_entry(&s->out, &w->firsts, &e);
	check_manifest_limits(w);
	if (S_ISDIR(f.st.st_mode))
		enter_folder(w, fd, f.st.st_dev, name,
			     is_current && s->kind > SCAN_FIRST ? known : HASH_INDEX_NONE);
	else
		close(fd);
}

static void assume_tree(struct walk *w, uint32_t known)
{
	struct scan *s = w->scan;
	struct span span = { .from = s->out.len };
	struct span last = { 0 };

	manifest_append(&s->out, manifest_index_tree(s->base, known));
	span.to = s->out.len;
	if (s->assumed.len)
		memcpy(&last, s->assumed.data + s->assumed.len - sizeof(last), sizeof(last));
	if (last.to == span.from) {
		s->assumed.len -= sizeof(last);
		span.from = last.from;
	}
	buf_add(&s->assumed, &span, sizeof(span));
	check_manifest_limits(w);
}

static bool is_assumed_entry(const struct walk *w, uint32_t known)
{
	return w->scan->kind == SCAN_CHOSEN && !w->scan->base->nodes[known].is_chosen;
}

/* Returns true if a container's mount hides `file` in the folder fd, and then adds it to the
 * manifest under `name`. Hidden content cannot change, so the earlier manifest's entry is kept.
 * Without such an entry, the copy gets an empty mount point. */
static bool keep_hidden_tree(struct walk *w, int fd, const char *file, const char *name,
			     uint32_t known)
{
	const struct container_mount *m = container_mounts_find(w->capture->job, fd, file);
	struct manifest_entry e = { 0 };

	if (!m)
		return false;
	if (known != HASH_INDEX_NONE)
		e = manifest_index_entry(w->scan->base, known);
	if (e.numbers[ENTRY_DEPTH] == w->depth && slice_is(e.name, name)) {
		manifest_append(&w->scan->out, manifest_index_tree(w->scan->base, known));
	} else {
		const struct volume_file f = {
			.st = { .st_mode = S_IFDIR | m->mode, .st_uid = m->uid, .st_gid = m->gid },
			.depth = w->depth,
		};

		e = volume_reader_describe(w->capture->job, &f);
		e.name = slice_of(name);
		manifest_add(&w->scan->out, &e);
	}
	check_manifest_limits(w);
	return true;
}

/* Adds a file or subfolder of the open folder to the manifest. `known` is its probable number in
 * the earlier manifest, or HASH_INDEX_NONE. `old` is that earlier entry, or NULL. */
static void visit_name(struct walk *w, const char *name, uint32_t known, struct manifest_entry *old)
{
	const struct level *l = &w->levels[w->depth - 1];
	uint64_t mode = old ? old->numbers[ENTRY_MODE] : 0;
	/* Read an executable's attributes again in the first scan, because manifests written by
	 * commit 7f8de1ea lack file capabilities. */
	int may_lack_attributes = w->scan->kind == SCAN_FIRST && S_ISREG(mode) && (mode & 0111);
	struct stat st;
	int fd;

	if (l->path_length + 1 + strlen(name) > VOLUME_READER_PATH_MAX)
		job_fail(ERR_LIMIT, "a path is too long");
	if (strcmp(name, OLD_DATA_FOLDER) == 0 || keep_hidden_tree(w, l->fd, name, name, known))
		return;
	if (old && !S_ISDIR(mode) && !may_lack_attributes &&
	    fstatat(l->fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && is_entry_current(w, old, &st)) {
		old->name = slice_of(name);
		old->numbers[ENTRY_DEPTH] = w->depth;
		hard_links_add_entry(&w->scan->out, &w->firsts, old);
		check_manifest_limits(w);
		return;
	}
	fd = openat(l->fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (fd >= 0 || errno != ENOENT)
		capture_entry(w, job_check(fd, name), name);
}

static void copy_entry_name(const struct manifest_entry *e, char name[NAME_MAX + 1])
{
	memcpy(name, e->name.data, e->name.len);
	name[e->name.len] = '\0';
}

/* Visits the next name in an unchanged folder, taking it from the earlier manifest. */
static void step_by_base(struct walk *w, struct level *l)
{
	uint32_t known = l->next;
	struct manifest_entry old;
	char name[NAME_MAX + 1];

	l->next = w->scan->base->nodes[known].end;
	if (w->store && w->depth == 1 &&
	    slice_is(manifest_index_entry(w->scan->base, known).name, TRACKED_IN_COPY))
		return; /* skip the record of tracked files, which capture_tree has added already */
	if (!l->has_moved && is_assumed_entry(w, known)) {
		assume_tree(w, known);
		return;
	}
	old = manifest_index_entry(w->scan->base, known);
	copy_entry_name(&old, name);
	visit_name(w, name, known, &old);
}

static void step_by_listing(struct walk *w, const struct dir *found)
{
	uint64_t inode = manifest_inode(w->device, w->levels[w->depth - 1].device, found->inode);
	struct manifest_entry old;
	uint32_t known = manifest_index_find(w->scan->base, w->volume, inode, &old);

	if (known == HASH_INDEX_NONE)
		visit_name(w, found->name, known, NULL);
	else if (is_assumed_entry(w, known) && old.numbers[ENTRY_DEPTH] == w->depth &&
		 slice_is(old.name, found->name))
		assume_tree(w, known);
	else
		visit_name(w, found->name, known, &old);
}

static void capture_tree(struct walk *w, const char *name, const char *root)
{
	w->pool = staging_pool(w->capture, slice_of(name));
	w->volume = manifest_index_volume(w->scan->base, name);
	if (keep_hidden_tree(w, AT_FDCWD, root, name, w->volume))
		return;
	capture_entry(w, job_check(open(root, O_PATH | O_CLOEXEC), root), name);
	w->store = w->depth ? volume_reader_find_store(w->capture->job, name) : NULL;
	if (w->store)
		capture_entry(w, job_check(open(w->store, O_PATH | O_CLOEXEC), w->store),
			      TRACKED_IN_COPY);
	while (w->depth) {
		struct level *l = &w->levels[w->depth - 1];

		if (!l->end && dir_next(&l->names))
			step_by_listing(w, &l->names);
		else if (l->next < l->end)
			step_by_base(w, l);
		else
			leave_folder(w, root);
	}
	append_map_done(&w->firsts);
}

void scan_init(struct blocks *blocks, struct scan *s)
{
	size_t likely = s->base->manifest.len;

	buf_init(&s->assumed, MANIFEST_MAX);
	buf_init(&s->out, MANIFEST_MAX);
	if (s->kind == SCAN_CHOSEN && buf_reserve(&s->out, likely))
		memset(s->out.data, 0, likely < TOUCHED_MAX ? likely : TOUCHED_MAX);
	buf_add_uint(&s->out, MANIFEST_HEAD, blocks->job->order.what->generation);
}

void scan_run(struct capture *capture, struct scan *s)
{
	const struct strings *names = &capture->job->order.what->volumes;
	struct walk *w = mem_new(sizeof(*w));

	w->capture = capture;
	w->scan = s;
	buf_init(&w->data, MANIFEST_MAX);
	for (uint32_t i = 0; i < names->count; i++) {
		if (s->roots[i])
			capture_tree(w, names->items[i], s->roots[i]);
	}
	buf_done(&w->data);
	hash_index_done(&w->counted);
	mem_free(w);
}

/* ---- after the thaw ---- */

enum { HIDDEN_FD = -2 }; /* for a folder under a container's mount, where nothing changes */

static int open_volume_root(struct job *job, const struct scan *s, const char *name)
{
	const struct strings *names = &job->order.what->volumes;

	for (uint32_t i = 0; i < names->count; i++) {
		if (!s->roots[i] || strcmp(names->items[i], name) != 0)
			continue;
		if (container_mounts_find(job, AT_FDCWD, s->roots[i]))
			return HIDDEN_FD;
		return open(s->roots[i], O_PATH | O_DIRECTORY | O_CLOEXEC);
	}
	return -1;
}

/* An assumed entry in a folder that cannot be opened counts as changed. */
uint32_t scan_doubts(struct job *job, struct scan *s)
{
	struct manifest_reader r = blocks_reader(buf_slice(&s->out));
	struct slice spans = buf_slice(&s->assumed);
	int folders[MANIFEST_DEPTH_MAX + 1];
	uint64_t depth = 0;
	uint32_t doubts = 0;
	dev_t device = 0;
	const char *store = NULL;

	while (spans.len) {
		size_t at = s->out.len - r.rest.len;
		struct manifest_entry e;
		char name[NAME_MAX + 1];
		struct span span;
		struct stat st;
		int fd;

		memcpy(&span, spans.data, sizeof(span));
		if (at >= span.to) {
			spans = slice_skip(spans, sizeof(span));
			continue;
		}
		blocks_next(&r, &e);
		copy_entry_name(&e, name);
		while (depth > e.numbers[ENTRY_DEPTH])
			close(folders[--depth]);
		if (!depth) {
			folders[depth++] = open_volume_root(job, s, name);
			device = folders[0] >= 0 && fstat(folders[0], &st) == 0 ? st.st_dev : 0;
			store = volume_reader_find_store(job, name);
			continue;
		}
		if (store && depth == 1 && strcmp(name, TRACKED_IN_COPY) == 0) {
			folders[depth++] = open(store, O_PATH | O_CLOEXEC);
			continue;
		}
		fd = folders[depth - 1];
		if (fd >= 0 && container_mounts_find(job, fd, name))
			fd = HIDDEN_FD;
		if (at >= span.from && fd != HIDDEN_FD)
			doubts += fd < 0 || fstatat(fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
				  !scan_matches_stamp(&e, &st, device);
		if (S_ISDIR(e.numbers[ENTRY_MODE]))
			folders[depth++] =
				fd < 0 ? fd :
					 openat(fd, name,
						O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	}
	while (depth)
		close(folders[--depth]);
	buf_done(&s->assumed);
	return doubts;
}
