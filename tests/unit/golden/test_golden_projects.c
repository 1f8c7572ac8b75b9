/* Checks the fields that 0.5 added to the state, and a project's folder on the host. They must have
 * the values that tests/golden/record and fill_level_4 of tests/lab/fill.sh gave them. */
#include "applets/manager/state/revisions.h"
#include "golden.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/release.h"
#include "applets/lib/model/volume.h"
#include "applets/lib/model/web.h"
#include "unit.h"

#define UPLOADS "/var/lib/swarmbox-projects/blog/project/uploads"

static struct arena arena;
static struct state state;

static void end_projects_test(void)
{
	state_done(&state);
	arena_done(&arena);
}

static void begin_projects_test(void)
{
	arena_init(&arena);
	state_init(&state);
	unit_after_test(end_projects_test);
	CHECK_INT(state_load(&state, golden_read("5f01a2f4/manager.state"), NULL), 0);
	CHECK_INT(state_level(&state), 4);
}

static const void *find_released(enum object_kind kind, const char *name)
{
	char id[ID_LEN + 1];

	volume_id(name, id);
	return state_find(&state, kind, id);
}

TEST(a_released_record_has_its_origin_and_its_folders)
{
	begin_projects_test();
	const struct project_record *blog = find_released(OBJECT_PROJECT, "blog");
	const struct project_record *notes = find_released(OBJECT_PROJECT, "notes");

	CHECK(blog && blog->has_own_folder && notes && !notes->has_own_folder);
	CHECK_STR(blog->computer, "h1");
	CHECK_STR(blog->checkout, "/root/blog");
	CHECK_STR(blog->remote, "example.org/blog");
	CHECK(strings_have(&blog->images, "lab/box") && strings_have(&blog->listed, "./uploads"));
	/* base64 of {"compose.yaml" */
	CHECK(slice_has_prefix(slice_of(blog->sources), "eyJjb21wb3NlLnlhbWwi"));
	CHECK_STR(labels_get(&blog->folders, "blog:./uploads"), UPLOADS);
	CHECK_STR(labels_get(&notes->folders, "notes:./data"), "/root/notes/data");
}

/* If today's code computed other digests than the release that wrote the record, the next `up`
 * would report conflicts, or replace the tasks. */
TEST(a_released_projects_files_have_the_digests_and_the_version_of_its_record)
{
	begin_projects_test();
	const struct project_record *blog = find_released(OBJECT_PROJECT, "blog");

	CHECK(blog && blog->files.count == 4);
	const struct labels pages = { blog->files.items, 3 };
	const char *version = release_version(&arena, "./pages", &pages);
	const struct slice logo = golden_read("5f01a2f4/projects/blog/project/uploads/logo");
	const struct slice page = golden_read(arena_printf(
		&arena, "5f01a2f4/projects/blog/releases/%s/pages/index.html", version));

	CHECK(slice_is(projects_version_of(labels_get(&blog->folders, "blog:./pages")), version));
	CHECK(slice_is(page, "three\n"));
	CHECK_STR(release_digest(&arena, RELEASE_FILE, page),
		  labels_get(&pages, "./pages/index.html"));
	CHECK_STR(release_digest(&arena, RELEASE_LINK, SLICE("index.html")),
		  labels_get(&pages, "./pages/home"));
	CHECK_STR(release_digest(&arena, RELEASE_FILE, logo),
		  labels_get(&blog->files, "./uploads/logo"));
}

TEST(a_released_own_folder_has_its_key_and_its_line)
{
	begin_projects_test();
	const struct volume *v = find_released(OBJECT_VOLUME, UPLOADS);

	CHECK(v != NULL);
	CHECK_STR(v->key, "blog:./uploads");
	CHECK_INT(v->lineage, 0x1a2d42449ef);
}

TEST(a_released_revision_has_its_author_commit_and_message)
{
	begin_projects_test();
	const struct revision *r = revisions_next(&state, "blog", 3);

	CHECK(r && r->is_baking && !r->origin.is_modified);
	CHECK_STR(r->by, "ann");
	CHECK_STR(r->author, "root@h1");
	CHECK_STR(r->origin.commit, "dfffc08cda7e299d592001c657093cfc865703a1");
	CHECK_STR(r->origin.note, "release three");
}

TEST(a_released_secret_remembers_its_rotation)
{
	begin_projects_test();
	const struct payload *word = state_find_name(&state, OBJECT_SECRET, "blog_word");

	CHECK(word && slice_has_prefix(slice_of(word->superseded), "9npvhep8nmo8ofsls02pafd9j:"));
	CHECK_STR(word->spec.data, "cm90YXRlZAo="); /* base64 of "rotated\n" */
}

TEST(a_released_login_keeps_its_limits)
{
	begin_projects_test();
	CHECK(!unit_failed() && state_cluster(&state)->logins.count == 5);
	const struct web_login *bob = LIST_AT(&state_cluster(&state)->logins, struct web_login, 3);

	CHECK_STR(bob->name, "bob");
	CHECK_STR(bob->maker, "root@h1");
	CHECK(bob->stacks.count == 1 && strings_have(&bob->stacks, "blog"));
	CHECK_INT(bob->life_ns, INT64_C(1000000000) * 30 * 24 * 3600);
}

TEST(a_released_audit_log_has_each_text_of_its_entries)
{
	begin_projects_test();
	CHECK_INT(state.audit.count, 80);
	CHECK_INT(state.audit.last, 80);
	const struct audit_entry rotation = audit_log_at(&state.audit, 41); /* of the snapshot */
	const struct audit_entry deploy = audit_log_at(&state.audit, 78); /* of the log */

	CHECK_INT(rotation.time_ns, 1798855484445403798);
	CHECK_STR(rotation.texts[AUDIT_ACTION], "secret update");
	CHECK_STR(rotation.texts[AUDIT_OBJECT], "blog_word");
	CHECK_STR(rotation.texts[AUDIT_STACK], "blog");
	CHECK_STR(deploy.texts[AUDIT_VIA], "user");
	CHECK_STR(deploy.texts[AUDIT_AUTHOR], "root@h1");
	CHECK_STR(deploy.texts[AUDIT_CLAIMED], "ann");
	CHECK_STR(deploy.texts[AUDIT_RESULT], "done: revision 4");
}

TEST(a_released_run_names_its_folders_and_its_dump)
{
	begin_projects_test();
	const struct repository *blog = find_released(OBJECT_REPOSITORY, "stack-blog");

	CHECK(blog && blog->runs.count == 1 && blog->snapshots.count == 3);
	const struct offsite_run *run = LIST_AT(&blog->runs, struct offsite_run, 0);
	const struct offsite_run_part *parts = run->parts.items;

	CHECK(run->serial == 1 && run->has_services && run->parts.count == 3);
	CHECK_INT(run->run_at, LIST_AT(&blog->snapshots, struct offsite_snapshot, 1)->run_at);
	CHECK_STR(parts[0].name, UPLOADS);
	CHECK_STR(parts[1].key, "blog:.releases");
	CHECK_STR(parts[2].name, "blog_db");
	CHECK_INT(parts[2].kind, RESTIC_DUMP);
}

TEST(a_released_plan_has_its_limits_and_its_verdict)
{
	begin_projects_test();
	const struct repository *first = find_released(OBJECT_REPOSITORY, "state");

	CHECK(first && first->plan && first->plan->test_results.count == 1);
	const struct offsite_settings *settings = &first->plan->settings;
	const struct offsite_test_result *verdict = first->plan->test_results.items;

	CHECK(settings->upload_rate && *settings->upload_rate == 100 << 20);
	CHECK_STR(settings->read_share, "5%");
	CHECK_STR(settings->verify_schedule, "@yearly");
	CHECK_STR(verdict->repository, "stack-blog");
	CHECK_STR(verdict->err, NULL);
	CHECK_INT(verdict->untried.count, 2);
	CHECK_INT(verdict->succeeded_at, 1798855684580544370);
}
