/* Checks the fields that 0.7 added to the state, and 0.7's record of a folder's git-tracked files.
 * They must have the values that tests/golden/record and fill_level_5 and fill_level_6 of
 * tests/lab/fill.sh gave them. */
#include <string.h>
#include "applets/manager/state/state.h"
#include "golden.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/tracked.h"
#include "applets/lib/model/volume.h"
#include "unit.h"

#define SKIN "/var/lib/swarmbox-projects/wiki/project/skin"

static struct arena arena;
static struct state state;

static void end_album_test(void)
{
	state_done(&state);
	arena_done(&arena);
}

static void begin_album_test(void)
{
	arena_init(&arena);
	state_init(&state);
	unit_after_test(end_album_test);
	CHECK_INT(state_load(&state, golden_read("25d82f3d/manager.state"), NULL), 0);
	CHECK_INT(state_level(&state), 6);
}

static const void *find_recorded(enum object_kind kind, const char *name)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return state_find(&state, kind, id);
}

/* Returns the service's running task, or an empty task if it has none. */
static const struct task *find_running(const char *service)
{
	static const struct task none;

	for (struct map_entry *e = state_first(&state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (t->status.state == TASK_RUNNING && strcmp(t->service_name, service) == 0)
			return t;
	}
	return &none;
}

TEST(released_tasks_need_their_host_or_follow_their_home)
{
	begin_album_test();
	const struct task *mail = find_running("album_mail");
	const struct task *cache = find_running("album_cache");

	CHECK_STR(mail->needed_host, state_node_named(&state, "h1")->meta.id);
	CHECK(!mail->follows_home);
	CHECK_STR(cache->needed_host, NULL);
	CHECK(cache->follows_home);
}

TEST(a_released_path_that_is_only_read_needs_its_files)
{
	begin_album_test();
	const struct volume *photos = find_recorded(OBJECT_VOLUME, "album:/srv/photos");

	CHECK(photos && photos->needs_files && volume_home(photos));
	CHECK_INT(volume_home(photos)->files, TIE_FILLED);
}

TEST(a_released_volume_knows_the_tool_that_has_written_to_it)
{
	begin_album_test();
	const struct volume *keys = find_recorded(OBJECT_VOLUME, "album_keys");

	CHECK(keys != NULL);
	CHECK_STR(keys->project, "album");
	CHECK_STR(labels_get(&keys->writers, "tool"), "saved");
}

TEST(a_released_run_knows_its_mounts_and_the_volume_that_has_lost_its_files)
{
	begin_album_test();
	const struct repository *wiki = find_recorded(OBJECT_REPOSITORY, "stack-wiki");
	const struct repository *album = find_recorded(OBJECT_REPOSITORY, "stack-album");

	CHECK(wiki && wiki->runs.count == 2 && album && album->parts.count > 0);
	CHECK_STR(
		labels_get(&LIST_AT(&wiki->runs, struct offsite_run, 1)->mounts, "wiki_web:/skin"),
		SKIN);
	CHECK(LIST_AT(&album->parts, struct offsite_part, 0)->had_files);
}

/* ---- struct tracked_disk: the released store, and a folder whose one file is `style` ---- */

static struct slice style;

static struct slice read_released(const struct tracked *t, const char *name)
{
	const char *store = strrchr(tracked_object_store(t->arena, SKIN), '/');

	return golden_read(arena_printf(t->arena, "25d82f3d/projects/wiki%s/%s", store, name));
}

static void skip_write(const struct tracked *t, const char *name, struct slice text)
{
	(void)t;
	(void)name;
	(void)text;
}

static void skip_sweep(const struct tracked *t, const struct map *needed)
{
	(void)t;
	(void)needed;
}

static const char *look_at_style(const struct tracked *t, const char *path)
{
	if (strcmp(path, "./skin/style") != 0)
		return NULL;
	return release_digest(t->arena, RELEASE_FILE, style);
}

static void skip_keep(const struct tracked *t, struct label file)
{
	(void)t;
	(void)file;
}

static int put_style(const struct tracked *t, struct label file, const char *present)
{
	(void)present;
	style = read_released(t, tracked_name(t->arena, file));
	return 1;
}

TEST(a_released_store_takes_its_folder_back_to_the_first_release)
{
	static const struct tracked_disk disk = { read_released, skip_write, skip_sweep,
						  look_at_style, skip_keep,  put_style };
	const char *first = "./skin=f5588a4674b5bc83"; /* as the first revision names it */
	const struct tracked_folder folder = { SKIN, .versions = { &first, 1 } };
	struct tracked t = { &disk, NULL, &arena, .folder = &folder };

	begin_album_test();
	style = golden_read("25d82f3d/projects/wiki/project/skin/style");
	CHECK(slice_is(style, "two\n"));
	tracked_fit(&t);
	CHECK(slice_is(style, "one\n"));
	CHECK_INT(t.state.left.count, 0);
}
