/* What `up` does with an image whose pull a power cut has interrupted. */
#include "applets/stack/compose/images/images.h"
#include "applets/stack/compose/project/project.h"
#include "cli_fake.h"
#include "applets/lib/engine/images/image_flush.h"
#include "applets/lib/model/settings.h"
#include "quotes.h"
#include "unit.h"

#define PULLED "{'Id':'sha256:1','RepoDigests':['web@sha256:2']}"
#define FLUSH  "POST " IMAGE_FLUSH_PATH " "
#define PULL   "POST /images/create "

/* `image` is the engine's description of web:2, or NULL. `changes` lists the expected requests
 * other than GET. */
static void check_pull_case(const char *image, const char *torn, int pull_status,
			    const char *changes)
{
	struct cli_fake f;
	struct container_spec container = { .image = "web:2" };
	struct replicated_mode mode = { 0 };
	struct placement placement = { 0 };
	struct service_spec spec = { .mode.replicated = &mode,
				     .task_template = { .container_spec = &container,
							.placement = &placement } };
	struct stack_service details = { .place = "web", .has_own_image = 1, .pull = PULL_MISSING };
	struct strings after = { 0 };
	struct declared_service member = { &spec, &container, &details, .after = &after,
					   .is_chosen = 1 };
	struct project p = { .cli = &f.cli, .name = "p", .declared = &member, .count = 1 };
	const char *sent = "";

	cli_fake_init(&f, NULL);
	f.cli.command = compose_commands;
	spec.labels = labels_with(&f.arena, &spec.labels, STACK_IMAGE_LABEL, container.image);
	f.answers = (struct fake_answer[]){
		{ "GET /info", 200, .body = "{}" },
		{ "GET /nodes", 200, .body = "[]" },
		{ "GET /images/", image ? 200 : 404, quotes(&f.arena, image ? image : "{}"),
		  .once = 1 },
		{ "GET /images/", 200, .body = quotes(&f.arena, PULLED) },
		{ "GET /swarm/projects/p/images", 200, .body = "{}" },
		{ "GET /", 500, .body = "{}" },
		{ "POST " IMAGE_FLUSH_PATH, 200,
		  .body = arena_printf(&f.arena, "{\"Torn\":\"%s\"}", torn) },
		{ "POST /images/create", pull_status, .body = "{}" },
		{ "DELETE /images/", 200, .body = "[]" },
		{ .request = NULL },
	};
	const struct host host = { .node_id = "n1" };
	const int err = images_prepare(&p, &host, &(struct up_options){}, &(struct list){},
				       &(struct errmsg){ "" });

	for (struct slice rest = buf_slice(&f.log); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');
		const struct slice request = slice_cut(&line, '?');

		if (slice_has_prefix(request, "POST") || slice_has_prefix(request, "DELETE"))
			sent = arena_printf(&f.arena, "%s%.*s ", sent, SLICE_ARGS(request));
	}
	CHECK_STR(sent, changes);
	CHECK_INT(err == 0, pull_status == 200);
	cli_fake_done(&f);
}

TEST(up_lets_the_manager_note_and_sync_a_pull)
{
	check_pull_case(NULL, "", 200, FLUSH PULL FLUSH);
}

TEST(up_removes_the_layers_of_a_torn_pull_and_pulls_again)
{
	check_pull_case(NULL, "web:1", 200,
			FLUSH PULL PULL "DELETE /images/web:1 DELETE /images/web:2 " PULL FLUSH);
	check_pull_case(PULLED, "web:2", 200, FLUSH FLUSH PULL "DELETE /images/web:2 " PULL FLUSH);
}

TEST(up_refuses_a_torn_image_while_its_registry_is_down)
{
	check_pull_case(PULLED, "web:2", 500, FLUSH FLUSH PULL);
}

TEST(up_takes_an_image_that_is_not_the_torn_one)
{
	check_pull_case(PULLED, "web:1", 200, FLUSH);
	check_pull_case("{'Id':'sha256:3'}", "web:2", 200, "");
}
