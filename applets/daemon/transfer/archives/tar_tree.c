/* Implements tar_tree.h. A name's key is its path for the sink. The map has each folder before its
 * content, and a folder never becomes anything else. */
#include "applets/daemon/transfer/archives/tar_tree.h"
#include <sys/stat.h>

enum {
	NAME_BYTES_MAX = 255,
	TARGET_MAX = 4095, /* the longest target of a symbolic link in Linux */
	/* the longest chain of hard links that precede their targets in the archive */
	LINK_HOPS_MAX = 8,
	/* the least size of a manifest entry, without its name, attributes and data */
	ENTRY_BYTES_MIN = 16,
	IMPLIED_MODE = 0755,
};

/* A file, folder or link. Several names share a node if they are hard links. */
struct tar_node {
	uint32_t mode, uid, gid, mtime_ns; /* mode 0: a hard link whose target is still unknown */
	int64_t mtime_s;
	uint64_t size;
	struct slice attributes;
	struct slice data; /* a symbolic link's target; for the mode 0, the target's key */
};

void tar_tree_init(struct tar_tree *t, const struct tar_tree_config *config)
{
	memset(t, 0, sizeof(*t));
	t->config = *config;
	tar_read_init(&t->reader);
	buf_init(&t->key, TAR_TREE_PATH_MAX);
	buf_init(&t->target, TAR_TREE_PATH_MAX);
	buf_init(&t->scratch, t->config.manifest_max);
}

void tar_tree_done(struct tar_tree *t)
{
	tar_read_done(&t->reader);
	append_map_done(&t->names);
	buf_done(&t->key);
	buf_done(&t->target);
	buf_done(&t->scratch);
}

static struct manifest_entry describe_tar_node(const struct tar_node *n)
{
	return (struct manifest_entry){
		.attributes = n->attributes,
		.data = n->data,
		.numbers = { [ENTRY_MODE] = n->mode,
			     [ENTRY_UID] = n->uid,
			     [ENTRY_GID] = n->gid,
			     [ENTRY_MTIME_S] = (uint64_t)n->mtime_s,
			     [ENTRY_MTIME_NS] = n->mtime_ns,
			     [ENTRY_SIZE] = n->size },
	};
}

/* Returns false for a device, and for a hard link whose target is still unknown. */
static bool has_file(const struct tar_node *n)
{
	return n && n->mode && !S_ISCHR(n->mode);
}

static void create_tar_node(struct tar_tree *t, struct slice key, const struct tar_node *n)
{
	const struct manifest_entry e = describe_tar_node(n);

	t->config.sink->create(t->config.context, key, &e);
}

static void finish_tar_node(struct tar_tree *t, struct slice key, const struct tar_node *n)
{
	const struct manifest_entry e = describe_tar_node(n);

	t->config.sink->finish(t->config.context, key, &e);
}

/* ---- the data of a file ---- */

/* Passes on the block that ends at t->filled. */
static void pass_tar_block(struct tar_tree *t, struct slice block)
{
	if (*block.data || memcmp(block.data, block.data + 1, block.len - 1) != 0)
		t->config.sink->write(t->config.context, block, t->filled - block.len);
}

/* Appends n bytes to the open file; zeros for bytes = NULL. */
static void fill_open_file(struct tar_tree *t, const char *bytes, uint64_t n)
{
	while (n) {
		const size_t at = t->filled % MANIFEST_BLOCK;
		const size_t part = n < MANIFEST_BLOCK - at ? (size_t)n : MANIFEST_BLOCK - at;

		if (!bytes && part == MANIFEST_BLOCK) {
			t->filled += n - n % MANIFEST_BLOCK;
			n %= MANIFEST_BLOCK;
			continue;
		}
		t->filled += part;
		n -= part;
		if (bytes) {
			memcpy(t->block + at, bytes, part);
			bytes += part;
		} else {
			memset(t->block + at, 0, part);
		}
		if (at + part == MANIFEST_BLOCK || t->filled == t->open->size)
			pass_tar_block(t, (struct slice){ t->block, at + part });
	}
}

static void close_open_file(struct tar_tree *t)
{
	if (t->open) {
		fill_open_file(t, NULL, t->open->size - t->filled);
		finish_tar_node(t, buf_slice(&t->key), t->open);
	}
	t->open = NULL;
	t->filled = 0;
}

/* ---- names ---- */

static struct tar_node *find_tar_node(const struct tar_tree *t, struct slice key)
{
	const struct append_map_entry *e = append_map_find(&t->names, key);

	return e ? e->value : NULL;
}

static struct slice keep_tar_bytes(struct tar_tree *t, struct slice bytes)
{
	return (struct slice){ append_map_copy(&t->names, bytes), bytes.len };
}

static struct slice parent_of_key(struct slice key)
{
	while (key.data[--key.len] != '/')
		;
	return key;
}

static struct slice name_of_key(struct slice key)
{
	return slice_skip(key, parent_of_key(key).len + 1);
}

static uint64_t depth_of_key(struct slice key)
{
	uint64_t depth = 0;

	for (size_t i = 0; i < key.len; i++)
		depth += key.data[i] == '/';
	return depth;
}

static int refuse_tar_name(struct slice path, const char *why, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_INVALID, "%.*s in the archive: %s", SLICE_SHOWN(path), why);
}

/* Makes t->key from a path. Returns 1, or 0 if `strip` removes more parts than the path has. */
static int make_tar_key(struct tar_tree *t, struct slice path, struct errmsg *msg)
{
	uint64_t strip = t->config.strip;

	buf_reset(&t->key);
	if (!strip && slice_has_prefix(path, "/"))
		return refuse_tar_name(
			path,
			"the name is absolute: create the archive with 'tar -C FOLDER "
			"-cf FILE .', or use --strip-components",
			msg);
	for (struct slice rest = path; rest.len;) {
		struct slice part = slice_cut(&rest, '/');

		if (slice_is(part, ".."))
			return refuse_tar_name(path, "a name with '..' may leave the volume", msg);
		if (part.len > NAME_BYTES_MAX)
			return refuse_tar_name(path, "the name is too long", msg);
		if (part.len && strip) {
			strip--;
		} else if (part.len && !slice_is(part, ".")) {
			buf_add_char(&t->key, '/');
			buf_add_slice(&t->key, part);
		}
	}
	if (t->key.failed || depth_of_key(buf_slice(&t->key)) > MANIFEST_DEPTH_MAX)
		return refuse_tar_name(path, "the path is too long or too deep", msg);
	return !strip;
}

static int refuse_large_archive(struct errmsg *msg)
{
	return errmsg_set(msg, ERR_LIMIT,
			  "the archive has more files or data than the copy of a volume can hold");
}

/* Adds a path, and `bytes` of its attributes and data, to the estimates of memory and manifest
 * size. Returns ERR_LIMIT if either is too large. */
static int charge_tar_name(struct tar_tree *t, struct slice key, uint64_t bytes, struct errmsg *msg)
{
	if (bytes > t->config.manifest_max)
		return refuse_large_archive(msg);
	t->manifest_bytes += (size_t)bytes + ENTRY_BYTES_MIN + (key.len ? name_of_key(key).len : 0);
	t->memory_bytes +=
		(size_t)bytes + key.len + sizeof(struct tar_node) + sizeof(struct append_map_entry);
	if (t->manifest_bytes > t->config.manifest_max ||
	    t->memory_bytes > TAR_TREE_MEMORY_FACTOR * t->config.manifest_max)
		return refuse_large_archive(msg);
	return 0;
}

static struct tar_node *new_tar_node(struct tar_tree *t, uint32_t mode)
{
	const struct tar_entry *e = &t->reader.entry;
	struct tar_node *n = append_map_reserve(&t->names, sizeof(*n));

	*n = (struct tar_node){ .mode = mode,
				.uid = e->uid,
				.gid = e->gid,
				.mtime_s = e->mtime_s,
				.mtime_ns = e->mtime_ns };
	return n;
}

static int imply_folder(struct tar_tree *t, struct slice key, struct errmsg *msg)
{
	const int err = charge_tar_name(t, key, 0, msg);

	if (err < 0)
		return err;
	struct tar_node *n = new_tar_node(t, S_IFDIR | (key.len ? IMPLIED_MODE : t->config.mode));

	n->uid = t->config.uid;
	n->gid = t->config.gid;
	append_map_add(&t->names, key)->value = n;
	create_tar_node(t, key, n);
	return 0;
}

/* Adds the missing folders above the key. */
static int imply_folders(struct tar_tree *t, struct slice key, struct errmsg *msg)
{
	const struct tar_node *found = NULL;
	struct slice above = key;
	int err = 0;

	while (above.len && !found) {
		above = parent_of_key(above);
		found = find_tar_node(t, above);
	}
	if (found && !S_ISDIR(found->mode))
		return refuse_tar_name(t->reader.entry.path,
				       "its parent is a link or a file, not a folder", msg);
	for (size_t end = found ? above.len + 1 : 0; end < key.len && err == 0; end++) {
		if (key.data[end] == '/')
			err = imply_folder(t, (struct slice){ key.data, end }, msg);
	}
	return err;
}

/* ---- entries ---- */

/* Returns the target's node, or a placeholder for it; NULL after an error. Sets t->target. */
static struct tar_node *node_for_hard_link(struct tar_tree *t, struct errmsg *msg)
{
	const struct tar_entry *e = &t->reader.entry;
	struct tar_node *n;

	if (make_tar_key(t, e->link, msg) < 0)
		return NULL;
	buf_reset(&t->target);
	buf_add_slice(&t->target, buf_slice(&t->key));
	n = find_tar_node(t, buf_slice(&t->key));
	if (n && S_ISDIR(n->mode)) {
		refuse_tar_name(e->path, "a hard link cannot point to a folder", msg);
		return NULL;
	}
	if (n)
		return n;
	n = new_tar_node(t, 0);
	n->data = keep_tar_bytes(t, buf_slice(&t->key));
	return n;
}

static struct slice keep_tar_attributes(struct tar_tree *t)
{
	buf_reset(&t->scratch);
	for (struct map_entry *x = map_first(&t->reader.entry.attributes); x; x = map_next(x)) {
		if (!t->config.keeps(x->key.data)) {
			t->attributes++;
			continue;
		}
		manifest_add_string(&t->scratch, x->key);
		manifest_add_string(&t->scratch, *(const struct slice *)x->value);
	}
	return t->scratch.len ? keep_tar_bytes(t, buf_slice(&t->scratch)) : SLICE("");
}

/* Returns a new node for an archive entry that is not a hard link, or NULL after an error. */
static struct tar_node *node_for_entry(struct tar_tree *t, struct errmsg *msg)
{
	static const uint32_t types[] = { [TAR_FILE] = S_IFREG,
					  [TAR_SYMLINK] = S_IFLNK,
					  [TAR_DEVICE] = S_IFCHR,
					  [TAR_FOLDER] = S_IFDIR,
					  [TAR_FIFO] = S_IFIFO };
	const struct tar_entry *e = &t->reader.entry;
	struct tar_node *n = new_tar_node(t, types[e->kind] | e->mode);

	if (e->size > MANIFEST_DATA_MAX) {
		refuse_large_archive(msg);
		return NULL;
	}
	if (e->kind == TAR_SYMLINK && (!e->link.len || e->link.len > TARGET_MAX)) {
		refuse_tar_name(e->path, "the link's target is empty or too long", msg);
		return NULL;
	}
	n->attributes = keep_tar_attributes(t);
	n->size = e->size;
	if (e->kind == TAR_SYMLINK) {
		n->data = keep_tar_bytes(t, e->link);
		n->size = e->link.len;
	}
	return n;
}

/* Stores node n under the path t->key, and creates its file or link. `old` is the node that had
 * this path before, or NULL. */
static void place_tar_node(struct tar_tree *t, struct tar_node *n, const struct tar_node *old)
{
	const struct slice key = buf_slice(&t->key);

	append_map_add(&t->names, key)->value = n;
	if (old == n || (old && S_ISDIR(old->mode)))
		return;
	if (has_file(old))
		t->config.sink->remove(t->config.context, key);
	if (!has_file(n))
		return;
	if (t->reader.entry.kind == TAR_HARD_LINK) {
		t->config.sink->link(t->config.context, key, buf_slice(&t->target));
		return;
	}
	create_tar_node(t, key, n);
	if (S_ISREG(n->mode))
		t->open = n;
	else if (!S_ISDIR(n->mode))
		finish_tar_node(t, key, n);
}

/* Returns the bytes of the node's attributes and data in a copy's manifest. */
static uint64_t count_manifest_bytes(const struct tar_node *n)
{
	const uint64_t blocks = (n->size + MANIFEST_BLOCK - 1) / MANIFEST_BLOCK;

	return n->attributes.len + (S_ISREG(n->mode) ? blocks * SHA256_LEN : n->data.len);
}

static int take_tar_entry(struct tar_tree *t, struct errmsg *msg)
{
	const struct tar_entry *e = &t->reader.entry;
	struct tar_node *n =
		(e->kind == TAR_HARD_LINK ? node_for_hard_link : node_for_entry)(t, msg);
	const struct tar_node *old;
	struct slice key;
	int got = n ? make_tar_key(t, e->path, msg) : ERR_INVALID;

	if (got < 0 || (!got && e->kind == TAR_FOLDER))
		return got;
	key = buf_slice(&t->key);
	if (!key.len && e->kind != TAR_FOLDER)
		return refuse_tar_name(e->path,
				       t->config.strip ? "--strip-components leaves it no name" :
							 "the volume itself must be a folder",
				       msg);
	if (e->kind == TAR_FOLDER && depth_of_key(key) == MANIFEST_DEPTH_MAX)
		return refuse_tar_name(e->path, "the path is too long or too deep", msg);
	old = find_tar_node(t, key);
	if (old && S_ISDIR(old->mode) && e->kind != TAR_FOLDER)
		return refuse_tar_name(e->path, "the name is also that of a folder", msg);
	got = imply_folders(t, key, msg);
	if (got == 0)
		got = charge_tar_name(t, key, count_manifest_bytes(n), msg);
	if (got == 0)
		place_tar_node(t, n, old);
	t->has_root |= !key.len;
	return got;
}

int tar_tree_feed(struct tar_tree *t, struct slice bytes, struct errmsg *msg)
{
	struct tar_reader *r = &t->reader;
	int got = 0;

	while (bytes.len && got >= 0) {
		got = tar_read_next(r, &bytes, msg);
		if (got == TAR_DATA) {
			fill_open_file(t, NULL, r->data_at - t->filled);
			fill_open_file(t, r->data.data, r->data.len);
		} else if (got == TAR_ENTRY) {
			close_open_file(t);
			got = take_tar_entry(t, msg);
		}
	}
	return got < 0 ? got : 0;
}

/* ---- the end ---- */

/* Creates the hard links that have preceded their targets. */
static int resolve_hard_links(struct tar_tree *t, struct errmsg *msg)
{
	for (struct append_map_entry *x = t->names.entries; x < t->names.entries + t->names.count;
	     x++) {
		struct tar_node *n = x->value;

		if (n->mode)
			continue;
		struct slice target = n->data;

		for (int hops = 0; n && !n->mode && hops < LINK_HOPS_MAX; hops++) {
			target = n->data;
			n = find_tar_node(t, target);
		}
		if (n && S_ISDIR(n->mode))
			return refuse_tar_name(name_of_key(x->key),
					       "a hard link cannot point to a folder", msg);
		if (!n || !n->mode)
			return refuse_tar_name(name_of_key(x->key),
					       "the hard link's target is missing", msg);
		x->value = n;
		if (has_file(n))
			t->config.sink->link(t->config.context, x->key, target);
	}
	return 0;
}

/* Sets the metadata of all folders. This comes last, because creating a folder's content would
 * change its time, and the content would inherit its ACLs. */
static void finish_tar_folders(struct tar_tree *t)
{
	for (uint32_t i = t->names.count; i-- > 0;) {
		const struct tar_node *n = t->names.entries[i].value;

		t->devices += S_ISCHR(n->mode);
		if (S_ISDIR(n->mode))
			finish_tar_node(t, t->names.entries[i].key, n);
	}
}

/* Returns the archive's file if that becomes the volume, else NULL. */
static const struct append_map_entry *find_single_file(const struct tar_tree *t)
{
	const struct append_map_entry *only = t->names.count == 2 ? &t->names.entries[1] : NULL;
	const char *slash = strrchr(t->config.volume, '/');

	if (t->config.kind == TAR_TREE_FOLDER || !slash || !only ||
	    !S_ISREG(((const struct tar_node *)only->value)->mode))
		return NULL;
	if (t->config.kind == TAR_TREE_EITHER &&
	    (t->has_root || !slice_is(name_of_key(only->key), slash + 1)))
		return NULL;
	return only;
}

int tar_tree_finish(struct tar_tree *t, struct errmsg *msg)
{
	int err = tar_read_end(&t->reader, msg);

	if (err == 0 && !t->names.count)
		err = errmsg_set(msg, ERR_INVALID,
				 "--strip-components leaves nothing of the archive");
	if (err < 0)
		return err;
	close_open_file(t);
	err = resolve_hard_links(t, msg);
	if (err < 0)
		return err;
	const struct append_map_entry *file = find_single_file(t);

	if (!file && t->config.kind == TAR_TREE_FILE)
		return errmsg_set(msg, ERR_INVALID,
				  "%.200s is a single file, so the archive must contain exactly "
				  "one file, outside of any folder",
				  t->config.volume);
	if (file)
		t->single_file = file->key;
	else
		finish_tar_folders(t);
	return 0;
}

struct slice tar_tree_wrapper(const struct tar_tree *t)
{
	const struct append_map_entry *first = t->names.count > 1 ? &t->names.entries[1] : NULL;

	if (t->has_root || !first || !S_ISDIR(((const struct tar_node *)first->value)->mode))
		return SLICE("");
	for (const struct append_map_entry *x = first + 1; x < t->names.entries + t->names.count;
	     x++) {
		if (depth_of_key(x->key) == 1)
			return SLICE("");
	}
	return name_of_key(first->key);
}
