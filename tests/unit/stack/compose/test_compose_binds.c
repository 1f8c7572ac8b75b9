/* Which folder a project gets when it is deployed from a second checkout on the same host. */
#include <string.h>

#include "applets/stack/compose/data/binds.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/release_plan.h"
#include "cli_fake.h"
#include "applets/lib/model/persistent.h"
#include "quotes.h"
#include "unit.h"

static const char *file_in_checkout;

static int look_at_any_folder(struct arena *a, const char *path, int follows, struct tar_entry *out,
			      struct errmsg *msg)
{
	(void)a, (void)path, (void)follows, (void)msg;
	*out = (struct tar_entry){ .kind = TAR_FOLDER };
	return 0;
}

static int list_checkout(struct arena *a, const char *path, struct strings *names,
			 struct errmsg *msg)
{
	(void)msg;
	*names = strings_with(a, names, strcmp(path, "/old/data") == 0 ? "rows" : file_in_checkout);
	return 0;
}

static const char *resolve_no_link(struct arena *a, const char *path)
{
	(void)a;
	return path;
}

static void check_second_checkout(const char *file, enum folders_choice choice, const char *source,
				  const char *said)
{
	const struct compose_edge edge = { .look = look_at_any_folder,
					   .list = list_checkout,
					   .resolve = resolve_no_link };
	const struct host host = { "n", "h", .is_here = 1 };
	struct mount bind = { .type = "bind", .source = "/new/data", .target = "/data" };
	struct stack_service details = { .key = "db",
					 .binds = { &(struct stack_bind){ .is_users = 1 }, 1 } };
	struct container_spec c = { .image = "db", .mounts = { &bind, 1 } };
	struct service_spec spec = { .task_template.container_spec = &c };
	struct declared_service m = { &spec, &c, &details, .is_chosen = 1 };
	struct errmsg msg = { "" };
	struct cli_fake f;
	struct project p = { &f.cli, &edge, "p", "/new", .declared = &m, .count = 1 };
	const struct up_options o = { .folders = { .given = 1, .value = choice } };
	struct release_plan r = { &p, &host, .options = &o };

	cli_fake_init(&f, NULL);
	const char *known =
		quotes(&f.arena, "[{'Name':'/old/data','Key':'p:./data','NodeID':'n'}]");

	f.answers = (struct fake_answer[]){
		{ .request = "GET /swarm/volumes", .status = 200, .body = known },
		{ .request = "GET /swarm/projects/p",
		  .status = 200,
		  .body = quotes(&f.arena, "{'ID':'r','Folders':{'p:./data':'/old/data'}}") },
		{ .request = NULL },
	};
	file_in_checkout = file;
	CHECK_INT(project_record_read(&r, &msg), 0);
	CHECK_INT(binds_prepare(&r, &(struct strings){ 0 }, &msg), 0);
	CHECK_STR(bind.source, source);
	CHECK(strstr(buf_str(&f.err), said));
	cli_fake_done(&f);
}

TEST(a_checkout_with_only_a_placeholder_keeps_the_projects_data)
{
	check_second_checkout(".gitkeep", FOLDERS_KEEP, "/old/data", "db uses /old/data");
	check_second_checkout(".gitignore", FOLDERS_KEEP, "/old/data", "db uses /old/data");
}

TEST(a_checkout_with_files_takes_the_place_of_data_only_when_asked)
{
	check_second_checkout("README.md", FOLDERS_KEEP, "/old/data", "--folders=checkout");
	check_second_checkout("rows", FOLDERS_CHECKOUT, "/new/data",
			      "takes the place of /old/data");
}
