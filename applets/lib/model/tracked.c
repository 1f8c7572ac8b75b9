/* Implements tracked.h. A list maps the paths of a release's files to their digests, sorted by
 * path. In a list of changes, a path without a digest is removed. */
#include "applets/lib/model/tracked.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "model_private.h"

static const struct field folder_fields[] = {
	ROW(tracked_folder, volume, "Volume", FIELD_STRING, OMIT),
	ROW(tracked_folder, versions, "Versions", FIELD_STRINGS, OMIT),
	ROW(tracked_folder, unsure_at, "UnsureAt", FIELD_U64, OMIT),
	ROW(tracked_folder, last, "Last", FIELD_LABELS, OMIT),
	ROW(tracked_folder, next, "Next", FIELD_LABELS, OMIT),
	{ 0 },
};
const struct table tracked_folder_table = { "TrackedFolder", sizeof(struct tracked_folder),
					    TABLE_NO_EXTRA, folder_fields };

static const struct field state_fields[] = {
	ROW(tracked_state, lists, "Lists", FIELD_STRINGS, OMIT),
	ROW(tracked_state, synced, "Delivered", FIELD_STRING, OMIT),
	ROW(tracked_state, present, "Present", FIELD_STRING, OMIT),
	ROW(tracked_state, pending, "Pending", FIELD_STRING, OMIT),
	ROW(tracked_state, is_replaced, "Replaced", FIELD_BOOL, OMIT),
	ROW(tracked_state, is_compared, "Compared", FIELD_BOOL, OMIT),
	ROW(tracked_state, unsure_at, "UnsureAt", FIELD_U64, OMIT),
	ROW(tracked_state, data, "Data", FIELD_LABELS, OMIT),
	ROW(tracked_state, versions, "Versions", FIELD_STRINGS, OMIT),
	ROW(tracked_state, left, "Left", FIELD_STRINGS, OMIT),
	{ 0 },
};
static const struct table index_table = { "TrackedState", sizeof(struct tracked_state),
					  TABLE_NO_EXTRA, state_fields };

/* ---- lists ---- */

static int compare_paths(const void *a, const void *b)
{
	return strcmp(((const struct label *)a)->key, ((const struct label *)b)->key);
}

static const char *find_digest(const struct labels *files, const char *path)
{
	const struct label key = { path, NULL };

	if (!files->count)
		return NULL;
	const struct label *f =
		bsearch(&key, files->items, files->count, sizeof(key), compare_paths);

	return f ? f->value : NULL;
}

static void append_file(struct arena *a, struct labels *files, const char *path, const char *digest)
{
	files->items = arena_grow(a, files->items, files->count, sizeof(struct label));
	files->items[files->count++] = (struct label){ path, digest };
}

/* Returns `files` (path -> digest) with the changes applied. The changes may have any order, and
 * the last one for a path wins. */
static struct labels apply_changes(struct arena *a, struct labels files, struct labels changes)
{
	struct labels result = { 0 };
	struct map all = { 0 };

	for (uint32_t i = 0; i < files.count; i++)
		map_set(&all, slice_of(files.items[i].key), &files.items[i]);
	for (uint32_t i = 0; i < changes.count; i++)
		map_set(&all, slice_of(changes.items[i].key), &changes.items[i]);
	for (const struct map_entry *e = map_first(&all); e; e = map_next(e)) {
		const struct label *f = e->value;

		if (f->value)
			append_file(a, &result, f->key, f->value);
	}
	map_done(&all);
	return result;
}

/* Returns the changes within the bind. Removals come first, and a folder is removed after its
 * files. */
static struct labels list_changes(struct arena *a, struct labels from, struct labels to,
				  const char *bind)
{
	struct labels changes = { 0 };

	for (uint32_t i = from.count; i-- > 0;) {
		if (host_path_is_within(from.items[i].key, bind) &&
		    !find_digest(&to, from.items[i].key))
			append_file(a, &changes, from.items[i].key, NULL);
	}
	for (uint32_t i = 0; i < to.count; i++) {
		const struct label f = to.items[i];

		if (host_path_is_within(f.key, bind) &&
		    !slice_is(slice_of(find_digest(&from, f.key)), f.value))
			append_file(a, &changes, f.key, f.value);
	}
	return changes;
}

/* Returns true if two digests match, or both are NULL. */
static bool is_same_content(const char *a, const char *b)
{
	return (!a && !b) || release_is_same(a, b);
}

/* ---- names ---- */

const char *tracked_path(struct arena *a, const char *source)
{
	const char *below =
		projects_is_own(source) ? strchr(source + strlen(PROJECTS_FOLDER "/"), '/') : NULL;

	if (!below || !host_path_is_within(below, "/" PROJECTS_WRITTEN))
		return NULL;
	return arena_printf(a, ".%s", below + strlen("/" PROJECTS_WRITTEN));
}

const char *tracked_object_store(struct arena *a, const char *volume)
{
	const char *path = tracked_path(a, volume);

	if (!path || !persistent_path(volume))
		return NULL;
	const size_t top_len = strlen(volume) - strlen(path + 1) - strlen(PROJECTS_WRITTEN);

	return arena_printf(a, "%.*stracked-%s", (int)top_len, volume,
			    release_version(a, path, &(struct labels){ 0 }));
}

const char *tracked_name(struct arena *a, struct label file)
{
	return release_version(a, "file", &(struct labels){ &file, 1 });
}

const char *tracked_version(struct arena *a, const char *bind, const struct labels *files)
{
	struct arena scratch;

	arena_init(&scratch);
	const struct labels part = list_changes(&scratch, (struct labels){ 0 }, *files, bind);
	const char *version = arena_printf(a, "%s=%s", bind, release_version(a, bind, &part));

	arena_done(&scratch);
	return version;
}

const char *tracked_bind(struct arena *a, const char *version)
{
	const char *end = strrchr(version, '=');

	return arena_str(a, (struct slice){ version, end ? (size_t)(end - version) : 0 });
}

/* ---- the object store ---- */

static void write_object(const struct tracked *t, const char *name, const struct table *table,
			 const void *object)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, table, MODEL_STORE, object);
	t->disk->write(t, name, buf_slice(&text));
	buf_done(&text);
}

/* Stores a list in the object store, and returns its name. */
static const char *write_list(const struct tracked *t, struct labels files)
{
	const char *name = release_version(t->arena, "list", &files);

	if (!t->disk->read(t, name).len)
		write_object(t, name, &tracked_folder_table,
			     &(struct tracked_folder){ .next = files });
	return name;
}

/* Returns false if the list is missing or damaged. name may be NULL. */
static bool read_list(const struct tracked *t, const char *name, struct labels *files)
{
	struct tracked_folder list;

	if (!name || model_parse(t->arena, &tracked_folder_table, MODEL_STORE,
				 t->disk->read(t, name), &list, NULL) < 0)
		return false;
	*files = list.next;
	return true;
}

static void put_list_first(struct tracked *t, const char *name)
{
	struct strings all = strings_with(t->arena, &(struct strings){ 0 }, name);

	for (uint32_t i = 0; i < t->state.lists.count; i++) {
		if (strcmp(t->state.lists.items[i], name) != 0)
			all = strings_with(t->arena, &all, t->state.lists.items[i]);
	}
	t->state.lists = all;
}

/* Writes the object store's index. pending: the name of the file list that an unfinished job works
 * towards, or NULL. The binds of earlier releases stay in the index, because a rollback may need
 * them. */
static void save_state(struct tracked *t, const char *pending)
{
	const struct strings known[] = { t->folder->versions, t->state.versions };
	struct strings *versions = &t->state.versions;

	*versions = (struct strings){ 0 };
	for (const struct strings *s = known; s < known + 2; s++) {
		for (uint32_t i = 0; i < s->count; i++) {
			const char *bind = tracked_bind(t->arena, s->items[i]);
			const char *version = pending ?
						      arena_printf(t->arena, "%s=", bind) :
						      tracked_version(t->arena, bind, &t->present);

			if (!strings_have(versions, version))
				*versions = strings_with(t->arena, versions, version);
		}
	}
	t->state.present = write_list(t, t->present);
	t->state.pending = pending;
	t->state.is_replaced = 0;
	write_object(t, TRACKED_INDEX, &index_table, &t->state);
}

void tracked_read(struct tracked *t)
{
	if (model_parse(t->arena, &index_table, MODEL_STORE, t->disk->read(t, TRACKED_INDEX),
			&t->state, NULL) < 0)
		t->state = (struct tracked_state){ 0 };
}

void tracked_doubt(struct tracked *t)
{
	tracked_read(t);
	t->state.is_replaced = 1;
	t->state.is_compared = 0;
	t->state.left.count = 0;
	if (t->state.present)
		write_object(t, TRACKED_INDEX, &index_table, &t->state);
}

/* Updates t->present, the files that the folder is believed to have, for each path at which the
 * disk already matches `files`. */
static void recognise_files(struct tracked *t, struct labels files)
{
	const struct labels changes = list_changes(t->arena, t->present, files, ".");
	struct labels found = { 0 };

	for (uint32_t i = 0; i < changes.count; i++) {
		const struct label f = changes.items[i];

		if (slice_equal(slice_of(t->disk->look(t, f.key)), slice_of(f.value)))
			append_file(t->arena, &found, f.key, f.value);
	}
	t->present = apply_changes(t->arena, t->present, found);
}

/* Reads the list of the folder's current release files into t->present, and corrects it after an
 * interrupted job or an import. Returns false if there is no such list. */
static bool read_present(struct tracked *t)
{
	struct labels files;

	if (!read_list(t, t->state.present, &t->present)) {
		t->state = (struct tracked_state){ 0 };
		return false;
	}
	if (read_list(t, t->state.pending, &files))
		recognise_files(t, files);
	for (uint32_t i = 0; i < t->state.lists.count && t->state.is_replaced; i++) {
		if (read_list(t, t->state.lists.items[i], &files))
			recognise_files(t, files);
	}
	return true;
}

/* Removes from *versions those that the list `files` provides. Returns false if it provides
 * none. */
static bool take_versions(struct arena *a, struct labels files, struct strings *versions)
{
	const struct strings all = *versions;

	*versions = (struct strings){ 0 };
	for (uint32_t i = 0; i < all.count; i++) {
		const char *version = all.items[i], *bind = tracked_bind(a, version);

		if (!*bind || strcmp(tracked_version(a, bind, &files), version) != 0)
			*versions = strings_with(a, versions, version);
	}
	return versions->count < all.count;
}

/* ---- from one list to another ---- */

/* Copies the current release files at the paths in `changes` to the object store, so that a
 * rollback can restore them. */
static void keep_present(const struct tracked *t, struct labels changes)
{
	for (uint32_t i = 0; i < changes.count; i++) {
		const char *path = changes.items[i].key, *digest = find_digest(&t->present, path);

		if (digest && *digest != RELEASE_FOLDER)
			t->disk->keep(t, (struct label){ path, digest });
	}
}

static bool is_bound_folder(const struct tracked *t, const char *path)
{
	for (uint32_t i = 0; i < t->folder->versions.count; i++) {
		if (strcmp(tracked_bind(t->arena, t->folder->versions.items[i]), path) == 0)
			return true;
	}
	return false;
}

/* Removes the folders above a removed file that are now empty, as git does in a checkout. */
static void remove_empty_folders(const struct tracked *t, const char *file, struct labels wanted)
{
	char *path = arena_str(t->arena, slice_of(file));

	for (char *end = strrchr(path, '/'); end; end = strrchr(path, '/')) {
		*end = '\0';
		if (find_digest(&wanted, path) || is_bound_folder(t, path) ||
		    (t->disk->look(t, path) &&
		     !t->disk->put(t, (struct label){ path, NULL }, RELEASE_OF_FOLDER)))
			return;
	}
}

/* Removes the empty folders that an interrupted job may have left after removing their files. */
static void finish_removals(const struct tracked *t, struct labels wanted)
{
	struct labels before;

	if (!t->state.pending || !read_list(t, t->state.present, &before))
		return;
	for (uint32_t i = 0; i < before.count; i++) {
		const char *path = before.items[i].key;

		if (!find_digest(&t->present, path) && !find_digest(&wanted, path))
			remove_empty_folders(t, path, wanted);
	}
}

static void name_left_file(struct tracked *t, const char *path)
{
	if (t->state.left.count < TRACKED_LEFT_MAX)
		t->state.left = strings_with(t->arena, &t->state.left, path);
}

/* What to do with a path whose file differs between the wanted release and the current one. */
enum file_step {
	FILE_FITS, /* the folder already has the wanted content */
	FILE_IS_DATA, /* it has left the release, but no rollback may remove it */
	FILE_IS_EDITED, /* a task or an operator has changed it, so it stays */
	FILE_CHANGES,
};

/* Decides what to do with one path. wanted: without a digest, the path should be removed. on_disk:
 * the digest of what is there, or NULL. */
static enum file_step choose_file_step(const struct tracked *t, struct label wanted,
				       const char *on_disk)
{
	if (slice_equal(slice_of(on_disk), slice_of(wanted.value)))
		return FILE_FITS;
	/* Keep a path that has held tasks' data, because it may have the only copy. */
	if (!wanted.value && find_digest(&t->state.data, wanted.key))
		return FILE_IS_DATA;
	/* Keep a folder that a container mounts. */
	if (!wanted.value && is_bound_folder(t, wanted.key))
		return FILE_IS_DATA;
	/* Change only a file that still has its release's content. A deletion counts as an edit. */
	if (!is_same_content(on_disk, find_digest(&t->present, wanted.key)))
		return FILE_IS_EDITED;
	return FILE_CHANGES;
}

/* Brings one path to the wanted content, unless it has data or an edit. Returns false if that has
 * failed, so that the path keeps the file of another release. */
static bool change_file(struct tracked *t, struct label f, struct labels wanted)
{
	const char *on_disk = t->disk->look(t, f.key);

	assert(t->state.pending); /* so the next job can recognise this change */
	switch (choose_file_step(t, f, on_disk)) {
	case FILE_FITS:
	case FILE_IS_DATA:
		break;
	case FILE_IS_EDITED:
		name_left_file(t, f.key);
		break;
	case FILE_CHANGES:
		if (!t->disk->put(t, f, on_disk))
			return false;
		if (!f.value)
			remove_empty_folders(t, f.key, wanted);
		break;
	}
	return true;
}

/* Changes the folder's release files to `wanted`. Returns false if there was nothing to change. */
static bool change_files(struct tracked *t, struct labels wanted)
{
	const struct labels changes = list_changes(t->arena, t->present, wanted, ".");
	struct labels done = { 0 };

	if (!changes.count)
		return false;
	keep_present(t, changes);
	t->state.left.count = 0;
	save_state(t, write_list(t, wanted));
	for (const struct label *f = changes.items; f < changes.items + changes.count; f++) {
		if (change_file(t, *f, wanted))
			append_file(t->arena, &done, f->key, f->value);
	}
	t->present = apply_changes(t->arena, t->present, done);
	return true;
}

/* Reads into *files the newest stored file list in which the bind has a wanted version. Returns
 * false if there is none. */
static bool find_list(const struct tracked *t, const char *bind, struct labels *files)
{
	for (uint32_t i = 0; i < t->state.lists.count; i++) {
		if (read_list(t, t->state.lists.items[i], files) &&
		    strings_have(&t->folder->versions, tracked_version(t->arena, bind, files)))
			return true;
	}
	return false;
}

/* Sets *wanted to the release files that the folder should have. Returns false if the object store
 * lacks the wanted version of a bind; that bind then keeps its files. */
static bool find_wanted(const struct tracked *t, struct labels *wanted)
{
	struct arena *a = t->arena;
	struct labels files;
	bool is_whole = true;

	*wanted = t->present;
	/* Iterate backwards, so that a bind inside another bind is applied last, and wins. */
	for (uint32_t i = t->folder->versions.count; i-- > 0;) {
		const char *bind = tracked_bind(a, t->folder->versions.items[i]);

		if (find_list(t, bind, &files))
			*wanted = apply_changes(a, *wanted, list_changes(a, *wanted, files, bind));
		else
			is_whole = false;
	}
	return is_whole;
}

/* Records the files of `last` that `next` lacks as tasks' data, which a rollback must not remove.
 * tracked_note undoes this for a file that `up` removes. */
static void note_data(struct tracked *t, struct labels last, struct labels next)
{
	for (uint32_t i = 0; i < last.count; i++) {
		if (!find_digest(&next, last.items[i].key))
			append_file(t->arena, &t->data, last.items[i].key, "");
	}
}

/* After an import, records in t->state.left the files that differ from the current release. They
 * stay until the next `up` or rollback, and may be older than all stored releases. */
static void name_imported_files(struct tracked *t)
{
	struct labels files;

	if (!t->state.is_replaced || t->state.is_compared ||
	    !read_list(t, t->state.present, &files))
		return;
	for (uint32_t i = 0; i < files.count; i++) {
		const struct label *f = &files.items[i];

		if (*f->value != RELEASE_FOLDER &&
		    !release_is_same(t->disk->look(t, f->key), f->value))
			name_left_file(t, f->key);
	}
	t->state.is_compared = 1;
	write_object(t, TRACKED_INDEX, &index_table, &t->state);
}

static bool has_wanted_versions(const struct tracked *t)
{
	for (uint32_t i = 0; i < t->folder->versions.count; i++) {
		if (!strings_have(&t->state.versions, t->folder->versions.items[i]))
			return false;
	}
	return true;
}

/* Which command has chosen the release files that the folder should have. */
enum chooser {
	CHOOSER_KNOWN, /* a rollback, or an `up` that has told this node its files */
	CHOOSER_OLDER_UP, /* an older `up`, which does not report files that have become data */
	/* an older client's `up`, whose release is not completely in the object store */
	CHOOSER_OLDER_UP_UNKNOWN,
};

/* Returns which command has chosen the wanted release files. is_whole: the object store has all of
 * them. synced: gets the file list of the last `up`. */
static enum chooser find_chooser(const struct tracked *t, bool is_whole, struct labels *synced)
{
	if (t->folder->unsure_at <= t->state.unsure_at)
		return CHOOSER_KNOWN;
	/* Without the last `up`'s file list, there is nothing to compare the older client's release
	 * with. */
	if (!read_list(t, t->state.synced, synced))
		return CHOOSER_KNOWN;
	return is_whole ? CHOOSER_OLDER_UP : CHOOSER_OLDER_UP_UNKNOWN;
}

void tracked_fit(struct tracked *t)
{
	struct labels wanted, synced;

	tracked_read(t);
	if (has_wanted_versions(t)) {
		name_imported_files(t);
		return;
	}
	/* Change nothing without a list of the current release files, because they cannot then be
	 * distinguished from data. */
	if (!read_present(t))
		return;
	const bool is_whole = find_wanted(t, &wanted);

	switch (find_chooser(t, is_whole, &synced)) {
	case CHOOSER_KNOWN:
		break;
	/* files that the older client's release lacks may have become tasks' data */
	case CHOOSER_OLDER_UP:
		note_data(t, synced, wanted);
		t->state.data = apply_changes(t->arena, t->state.data, t->data);
		break;
	/* any file may have become tasks' data, so empty the object store: no rollback may touch a
	 * file */
	case CHOOSER_OLDER_UP_UNKNOWN:
		(void)change_files(t, synced); /* the older client assumes these files */
		t->disk->sweep(t, &(struct map){});
		return;
	}
	if (t->state.is_replaced)
		t->state.left.count = 0;
	finish_removals(t, wanted);
	if (change_files(t, wanted) || t->state.pending || t->state.is_replaced)
		save_state(t, nullptr);
}

/* ---- a file sync ---- */

struct list tracked_list(struct arena *a, const struct release_head *head,
			 const struct list *ordered)
{
	const struct list both[] = { head->folders, *ordered };
	struct tracked_folder *all = arena_array(a, both[0].count + both[1].count, sizeof(*all));
	uint32_t count = 0;

	for (const struct list *l = both; l < both + 2; l++) {
		for (uint32_t i = 0; i < l->count; i++) {
			const struct tracked_folder *f = LIST_AT(l, struct tracked_folder, i);
			uint32_t k = 0;

			if (!f->volume)
				continue;
			while (k < count && strcmp(all[k].volume, f->volume) != 0)
				k++;
			if (k == count)
				all[count++] = *f;
			all[k].unsure_at = f->unsure_at;
		}
	}
	return (struct list){ all, count };
}

void tracked_open(struct tracked *t, int is_listed)
{
	struct labels synced;

	t->is_listed = is_listed;
	tracked_read(t);
	if (!read_present(t) && is_listed) {
		t->present = t->folder->last;
		t->state.present = write_list(t, t->present);
		put_list_first(t, t->state.present);
	}
	t->state.unsure_at = t->folder->unsure_at;
	note_data(t, t->folder->last, t->folder->next);
	if (is_listed && read_list(t, t->state.synced, &synced))
		note_data(t, synced, t->folder->next);
}

static bool is_entry_of_folder(const struct tracked *t, const struct release_entry *e)
{
	/* Ignore a file in the user's project folder, or among the read-only release files. */
	if (e->root || !host_path_is_within(e->path, PROJECTS_WRITTEN))
		return false;
	return host_path_is_within(e->name, tracked_path(t->arena, t->folder->volume));
}

void tracked_note(struct tracked *t, struct release_entry *e, const char *at_path)
{
	if (!t->state.present || !is_entry_of_folder(t, e))
		return;
	const char *had = find_digest(&t->present, e->name);
	const bool is_repeated = e->next && slice_is(slice_of(e->last), e->next);

	/* A file that the release does not change matters only if a rollback has changed it. */
	if (is_repeated && (!e->was_there || slice_is(slice_of(had), e->next)))
		return;
	append_file(t->arena, &t->changes, e->name, e->next);
	if (!e->next) /* `up` removes the file, so it is no task's data */
		append_file(t->arena, &t->data, e->name, nullptr);
	else if (!had &&
		 at_path) /* it was there before any release, so no rollback may remove it */
		append_file(t->arena, &t->data, e->name, "");
	if (e->from)
		return;
	/* `up` knows only its last release. After a rollback, compare with the file that this node
	 * has put there instead. */
	if (is_repeated || is_same_content(at_path, had)) {
		e->last = had;
		e->was_there = had != nullptr;
	}
}

void tracked_begin(struct tracked *t, const struct release_head *head)
{
	if (!t->is_listed && t->changes.count && head->folders.count) {
		/* Empty this object store: the files now belong to a bind of a parent folder or
		 * subfolder, which has its own store. */
		t->disk->sweep(t, &(struct map){ 0 });
		t->changes.count = 0;
	}
	if (!t->is_listed && !t->changes.count)
		return;
	keep_present(t, t->changes);
	t->state.data = apply_changes(t->arena, t->state.data, t->data);
	save_state(t, write_list(t, apply_changes(t->arena, t->present, t->changes)));
}

/* Saves the index without the file lists that no version in `kept` needs, and then removes the
 * unneeded files from the object store. */
static void forget_versions(struct tracked *t, struct strings kept)
{
	const struct strings lists = t->state.lists;
	struct map needed = { 0 };
	struct labels files;

	t->state.lists = (struct strings){ 0 };
	for (uint32_t i = 0; i < lists.count; i++) {
		if (!read_list(t, lists.items[i], &files) ||
		    (!take_versions(t->arena, files, &kept) && i > 0))
			continue;
		t->state.lists = strings_with(t->arena, &t->state.lists, lists.items[i]);
		map_set(&needed, slice_of(lists.items[i]), NULL);
		for (uint32_t k = 0; k < files.count; k++)
			map_set(&needed, slice_of(tracked_name(t->arena, files.items[k])), NULL);
	}
	save_state(t, NULL);
	map_set(&needed, slice_of(t->state.present), NULL);
	map_set(&needed, SLICE(TRACKED_INDEX), NULL);
	t->disk->sweep(t, &needed);
	map_done(&needed);
}

void tracked_finish(struct tracked *t, const struct strings *kept)
{
	struct labels next = t->folder->next;

	if (!t->is_listed && !t->changes.count)
		return;
	if (!t->is_listed) { /* an older client's `up` lists only the changed files */
		if (!read_list(t, t->state.synced, &next))
			next = t->present;
		next = apply_changes(t->arena, next, t->changes);
	}
	t->present = apply_changes(t->arena, t->present, t->changes);
	keep_present(t, t->changes);
	t->state.left.count = 0;
	t->state.synced = write_list(t, next);
	put_list_first(t, t->state.synced);
	(void)change_files(t, next); /* the state is saved in any case */
	forget_versions(t, *kept);
}
