/* Checks the fields that 0.6 added to the state, and to a project's folder on the host. They must
 * have the values that tests/golden/record and fill_level_5 of tests/lab/fill.sh gave them. */
#include <string.h>
#include "applets/manager/state/state.h"
#include "golden.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/release.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/volume.h"
#include "unit.h"

#define WIKI "/var/lib/swarmbox-projects/wiki"

static struct arena arena;
static struct state state;

static void end_wiki_test(void)
{
	state_done(&state);
	arena_done(&arena);
}

static void begin_wiki_test(void)
{
	arena_init(&arena);
	state_init(&state);
	unit_after_test(end_wiki_test);
	CHECK_INT(state_load(&state, golden_read("6b0127b3/manager.state"), NULL), 0);
	CHECK_INT(state_level(&state), 5);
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

TEST(released_replicas_stay_with_their_volume_and_excuse_no_port)
{
	begin_wiki_test();
	const struct service *web = state_find_name(&state, OBJECT_SERVICE, "wiki_web");

	CHECK(web != NULL);
	CHECK_STR(settings_of_service(&web->spec).together_volumes, "wiki_pages");
	CHECK_STR(web->excused_ports, "none");
}

TEST(released_tasks_have_their_refusal_and_their_images_volumes)
{
	begin_wiki_test();
	const struct task *deaf = find_running("deaf"), *db = find_running("wiki_db");

	CHECK(deaf->status.refusal && db->status.container_status);
	CHECK_INT(deaf->status.refusal->stage, REFUSAL_AWAITED);
	CHECK_STR(deaf->status.refusal->ports, "81");
	CHECK_STR(deaf->status.refusal->listeners, "127.0.0.1:81");
	CHECK(strings_have(&db->status.container_status->image_volumes, "/pg"));
}

/* If these fields had other values, the next `up` would send all files again, or rename one as a
 * conflict. */
TEST(a_released_record_knows_its_folders_import_and_the_earlier_file)
{
	begin_wiki_test();
	const struct project_record *wiki = find_recorded(OBJECT_PROJECT, "wiki");
	const struct volume *skin = find_recorded(OBJECT_VOLUME, WIKI "/project/skin");
	const struct slice former =
		golden_read("6b0127b3/projects/wiki/project/skin.before-1798962104080/style");
	const struct slice style = golden_read("6b0127b3/projects/wiki/project/skin/style");

	CHECK(wiki && wiki->earlier.count == 1 && skin && volume_home(skin));
	CHECK_INT(skin->replaced, 1798962104080);
	CHECK_STR(labels_get(&wiki->replaced, "wiki:./skin"), "1798962104080");
	CHECK(strings_have(&volume_home(skin)->displaced,
			   WIKI "/project/skin.before-1798962104080"));
	CHECK_STR(wiki->earlier.items[0],
		  arena_printf(&arena, "%s ./skin/style",
			       release_digest(&arena, RELEASE_FILE, former)));
	CHECK_STR(labels_get(&wiki->files, "./skin/style"),
		  release_digest(&arena, RELEASE_FILE, style));
}

TEST(a_released_writable_file_counts_as_changed_in_the_version_of_its_release)
{
	begin_wiki_test();
	const struct project_record *wiki = find_recorded(OBJECT_PROJECT, "wiki");
	const struct volume *releases = find_recorded(OBJECT_VOLUME, WIKI "/releases");
	struct label file = { "./settings",
			      release_digest(&arena, RELEASE_FILE, SLICE("default\n")) };
	const char *version = release_version(&arena, "./settings", &(struct labels){ &file, 1 });

	CHECK(wiki && releases && volume_home(releases));
	CHECK(slice_is(projects_version_of(labels_get(&wiki->folders, "wiki:./settings")),
		       version));
	CHECK(strings_have(&volume_home(releases)->edited, version));
	CHECK(slice_is(golden_read(arena_printf(
			       &arena, "6b0127b3/projects/wiki/releases/%s/settings", version)),
		       "edited\n"));
}

TEST(a_released_run_has_its_dump_beside_the_volumes)
{
	begin_wiki_test();
	const struct repository *wiki = find_recorded(OBJECT_REPOSITORY, "stack-wiki");

	CHECK(wiki && wiki->runs.count == 2 && wiki->snapshots.count > 0);
	const struct offsite_run *run = LIST_AT(&wiki->runs, struct offsite_run, 1);
	const struct offsite_run_part *parts = run->parts.items;

	CHECK_INT(run->parts.count, 6);
	CHECK_STR(parts[2].dump, "wiki_db");
	CHECK_STR(parts[4].name, "wiki_unused");
	CHECK(!parts[2].is_empty && parts[4].is_empty);
	CHECK(parts[5].kind == RESTIC_DUMP && parts[5].has_volumes);
	CHECK_STR(parts[5].pgdata, "/pg");
	CHECK_STR(labels_get(&wiki->image_volumes, "wiki_db"), "/pg\n");
	CHECK_INT(LIST_AT(&wiki->snapshots, struct offsite_snapshot, 0)->captured_at,
		  1798962197655358899);
	CHECK_INT(wiki->swept_at, 1798962131825503580);
}

TEST(a_released_verdict_has_each_services_outcome)
{
	begin_wiki_test();
	const struct repository *first = find_recorded(OBJECT_REPOSITORY, "state");

	CHECK(first && first->plan && first->plan->test_results.count == 2);
	const struct offsite_test_result *wiki =
		LIST_AT(&first->plan->test_results, struct offsite_test_result, 1);
	const struct offsite_service_result *results = wiki->results.items;

	CHECK_INT(first->plan->sweep_asked_at, 1798962298300650827);
	CHECK_INT(wiki->results.count, 2);
	CHECK_STR(results[1].service, "wiki_db");
	CHECK_INT(results[1].outcome, OFFSITE_PASSED);
	CHECK_STR(labels_get(&wiki->passed, "wiki_db dump"),
		  "84f0a1b8ca10fe04af35e533b9602e8ad6d03ba41cd1dda67781a8a85db1266e");
	CHECK(strings_have(&wiki->empty, "volume wiki_unused"));
}
