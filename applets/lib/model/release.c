/* Implements release.h. */
#include "applets/lib/model/release.h"
#include <string.h>
#include "crypt/sha256.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"
#include "model_private.h"

enum { DIGEST_DIGITS = 32, POINTER_MAX = 1023 };

static const struct field head_fields[] = {
	ROW(release_head, count, "Count", FIELD_U64, OMIT),
	ROW(release_head, writes, "Write", FIELD_BOOL, OMIT),
	ROW(release_head, keeps, "Keep", FIELD_BOOL, OMIT),
	ROW(release_head, stamp, "Stamp", FIELD_U64, OMIT),
	ROW_TABLE(release_head, folders, "Folders", FIELD_LIST, OMIT, &tracked_folder_table),
	ROW(release_head, takes_back, "TakeBack", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table release_head_table = { "ReleaseHead", sizeof(struct release_head),
					  TABLE_NO_EXTRA, head_fields };

static const struct field entry_fields[] = {
	ROW(release_entry, name, "Name", FIELD_STRING, OMIT),
	ROW(release_entry, path, "Path", FIELD_STRING, OMIT),
	ROW(release_entry, root, "Root", FIELD_STRING, OMIT),
	ROW(release_entry, from, "From", FIELD_STRING, OMIT),
	ROW(release_entry, last, "Last", FIELD_STRING, OMIT),
	ROW(release_entry, next, "Next", FIELD_STRING, OMIT),
	ROW(release_entry, target, "Target", FIELD_STRING, OMIT),
	ROW(release_entry, size, "Size", FIELD_U64, OMIT),
	ROW(release_entry, uid, "UID", FIELD_U64, OMIT | FIELD_32_BITS),
	ROW(release_entry, gid, "GID", FIELD_U64, OMIT | FIELD_32_BITS),
	ROW(release_entry, mode, "Mode", FIELD_U64, OMIT | FIELD_32_BITS),
	ROW(release_entry, has_bytes, "Bytes", FIELD_BOOL, OMIT),
	ROW(release_entry, was_there, "WasThere", FIELD_BOOL, OMIT),
	ROW(release_entry, earlier, "Earlier", FIELD_STRING, OMIT),
	ROW(release_entry, top, "Top", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table release_entry_table = { "ReleaseEntry", sizeof(struct release_entry),
					   TABLE_NO_EXTRA, entry_fields };

/* ---- the decision ---- */

bool release_is_file(const char *digest)
{
	return digest && (*digest == RELEASE_FILE || *digest == RELEASE_PROGRAM);
}

bool release_is_same(const char *a, const char *b)
{
	if (release_is_file(a) && release_is_file(b))
		return strcmp(a + 1, b + 1) == 0;
	return a && b && strcmp(a, b) == 0;
}

/* Returns true if the digest is that of the file in the new, the last or an earlier release. */
static bool is_from_release(const struct release_entry *e, const char *digest)
{
	for (struct slice rest = slice_of(e->earlier); rest.len;) {
		const struct slice one = slice_cut(&rest, ' ');

		if (slice_is(one, digest) ||
		    (release_is_file(digest) && release_is_file(one.data) &&
		     slice_is(slice_skip(one, 1), digest + 1)))
			return true;
	}
	return release_is_same(digest, e->last) || release_is_same(digest, e->next);
}

/* Decides what to do with a file that keeps its path. present: the digest of what is there, or
 * NULL. */
static enum release_step decide_in_place(const struct release_entry *e, const char *present)
{
	if (!present && !e->next)
		return RELEASE_LEAVE;
	/* Deleting a release's file on the host also counts as an edit. */
	if (!present)
		return e->was_there ? RELEASE_CONFLICT : RELEASE_WRITE;
	/* The file was edited on the host. If no release uses its name now, it is data. */
	if (!is_from_release(e, present))
		return e->last || e->next ? RELEASE_CONFLICT : RELEASE_LEAVE;
	if (!e->next)
		return RELEASE_REMOVE;
	/* A folder may contain data, and a rename cannot exchange it with a file. */
	if ((*present == RELEASE_FOLDER) != (*e->next == RELEASE_FOLDER))
		return RELEASE_CONFLICT;
	return strcmp(present, e->next) == 0 ? RELEASE_LEAVE : RELEASE_WRITE;
}

static bool is_version(const char *path)
{
	return slice_has_prefix(slice_of(path), PROJECTS_RELEASES "/");
}

/* Decides what to do with a file that gets a new path, if the file at its old path `from` has not
 * been edited. */
static enum release_step decide_unedited_move(const struct release_entry *e, const char *at_path,
					      const char *at_from)
{
	if (!at_path)
		return strcmp(at_from, e->next) == 0 ? RELEASE_CARRY : RELEASE_WRITE;
	if (release_is_same(at_path, e->next))
		return RELEASE_LEAVE;
	/* Between two folders below releases/, the file at the new path differs only if tasks have
	 * changed it. Keep that change. */
	if (is_version(e->from) && is_version(e->path) && !e->top)
		return RELEASE_LEAVE;
	return RELEASE_OBSTACLE;
}

/* Decides for a file that gets a new path, based on the file that tasks use. An earlier release may
 * have left another file at the new path. */
static enum release_step decide_move(const struct release_entry *e, const char *at_path,
				     const char *at_from, int keeps)
{
	if (release_is_same(at_from, e->last) || release_is_same(at_from, e->next))
		return decide_unedited_move(e, at_path, at_from);
	if (!keeps)
		return RELEASE_CONFLICT;
	/* The file was edited on the host, so carry the edit to the new path. A file at the new
	 * path that equals neither the edit nor the new release's file is an obstacle. */
	if (release_is_same(at_path, at_from))
		return RELEASE_LEAVE;
	return !at_path || release_is_same(at_path, e->next) ? RELEASE_CARRY : RELEASE_OBSTACLE;
}

/* Returns true if the file at `from` is as an `up` has left it, which need not be the last one. */
static bool is_untouched(const struct release_entry *e, const char *at_from)
{
	struct label only = { e->name, at_from };
	struct slice from = slice_of(e->from);
	struct arena a;

	arena_init(&a);
	const int is_empty = release_is_same(at_from, release_digest(&a, RELEASE_FILE, SLICE("")));
	const int fits_version =
		slice_is(slice_cut(&from, '/'), PROJECTS_RELEASES) &&
		slice_is(slice_cut(&from, '/'),
			 release_version(&a, e->name, &(struct labels){ &only, 1 }));

	arena_done(&a);
	return fits_version || (is_empty && !e->last); /* a new, empty data file is untouched */
}

enum release_step release_decide(const struct release_entry *e, const char *at_path,
				 const char *at_from, int keeps)
{
	const int is_unchanged = e->next && slice_is(slice_of(e->last), e->next);

	if (release_is_file(at_from)) {
		struct release_entry known = *e;

		if (!release_is_same(at_from, e->last) && is_untouched(e, at_from))
			known.last = at_from;
		return decide_move(&known, at_path, at_from, keeps || is_unchanged);
	}
	/* If the release does not change a file, the host's edit or deletion stays. */
	if (is_unchanged && (at_path || e->was_there))
		return RELEASE_LEAVE;
	const enum release_step step = decide_in_place(e, at_path);

	return step == RELEASE_CONFLICT && keeps ? RELEASE_LEAVE : step;
}

enum release_step release_overrule(const struct release_entry *e, const char *at_path,
				   const char *at_from)
{
	if (release_is_file(at_from) && at_path && release_is_same(at_path, e->next))
		return RELEASE_LEAVE;
	if (release_is_file(at_from) && at_path && !release_is_same(at_path, at_from))
		return RELEASE_OBSTACLE;
	return e->next ? RELEASE_WRITE : RELEASE_LEAVE;
}

/* The format is in docs/spec.md of git-lfs. The second URL is that of its first versions. */
bool release_is_pointer(struct slice content)
{
	const struct slice first = slice_trim(slice_cut(&content, '\n'));
	int has_id = 0, has_size = 0;

	if (first.len + content.len >= POINTER_MAX ||
	    !(slice_is(first, "version https://git-lfs.github.com/spec/v1") ||
	      slice_is(first, "version https://hawser.github.com/spec/v1")))
		return false;
	while (content.len) {
		const struct slice line = slice_cut(&content, '\n');

		has_id |= slice_has_prefix(line, "oid sha256:");
		has_size |= slice_has_prefix(line, "size ");
	}
	return has_id && has_size;
}

static bool stays_below(const char *path)
{
	for (struct slice rest = slice_of(path); rest.data;) {
		const struct slice part = slice_cut(&rest, '/');

		if (!part.len || slice_is(part, ".") || slice_is(part, ".."))
			return false;
	}
	return slice_of(path).len > 0;
}

bool release_entry_is_valid(const struct release_entry *e)
{
	if (!e->name || !stays_below(e->path) || e->size > RELEASE_BYTES_MAX)
		return false;
	if (e->from && (!e->next || (*e->from != '/' && !stays_below(e->from))))
		return false;
	if (e->top && (!stays_below(e->top) || !slice_has_prefix(slice_of(e->path), e->top) ||
		       !strchr("/", e->path[strlen(e->top)])))
		return false;
	if (release_is_file(e->next))
		return true;
	if (e->next && *e->next == RELEASE_LINK)
		return !e->has_bytes && slice_of(e->target).len > 0;
	return !e->has_bytes && (!e->next || *e->next == RELEASE_FOLDER);
}

/* ---- digests ---- */

static void hash_block(struct release_hash *h)
{
	uint8_t hash[BLAKE2B_LEN];

	blake2b_hash((struct slice){ h->bytes, BLAKE2B_LEN + h->filled }, hash);
	memcpy(h->bytes, hash, BLAKE2B_LEN);
	h->filled = 0;
}

void release_hash_add(struct release_hash *h, struct slice bytes)
{
	while (bytes.len) {
		const size_t room = RELEASE_BLOCK - h->filled;
		const size_t n = bytes.len < room ? bytes.len : room;

		memcpy(h->bytes + BLAKE2B_LEN + h->filled, bytes.data, n);
		h->filled += n;
		bytes = slice_skip(bytes, n);
		if (h->filled == RELEASE_BLOCK)
			hash_block(h);
	}
}

const char *release_hash_finish(struct release_hash *h, struct arena *a, enum release_kind kind)
{
	char hex[SHA256_HEX];

	_Static_assert((int)BLAKE2B_LEN == (int)SHA256_LEN, "sha256_hex takes either");
	hash_block(h);
	sha256_hex((const uint8_t *)h->bytes, hex);
	memset(h->bytes, 0, BLAKE2B_LEN);
	return arena_printf(a, "%c%.*s", kind, DIGEST_DIGITS, hex);
}

const char *release_digest(struct arena *a, enum release_kind kind, struct slice text)
{
	struct release_hash h = { 0 };

	release_hash_add(&h, text);
	return release_hash_finish(&h, a, kind);
}

const char *release_version(struct arena *a, const char *path, const struct labels *files)
{
	struct release_hash hash = { 0 };

	release_hash_add(&hash, (struct slice){ path, strlen(path) + 1 });
	for (uint32_t i = 0; i < files->count; i++) {
		const struct label *f = &files->items[i];

		release_hash_add(&hash, (struct slice){ f->key, strlen(f->key) + 1 });
		release_hash_add(&hash, (struct slice){ f->value, strlen(f->value) + 1 });
	}
	return arena_printf(a, "%.*s", PROJECTS_VERSION_LEN,
			    release_hash_finish(&hash, a, RELEASE_FILE) + 1);
}
