/* Revisions of stacks: their limits, and what a rollback keeps of the present. */
#include <string.h>
#include "api_fake.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/transfers/pushed.h"
#include "unit.h"

static struct api_fake fake;

static void begin_with_history(void)
{
	static struct pushed no_images;

	api_fake_init(&fake);
	fake.dispatch.transfers.pushed = &no_images;
	((struct cluster *)state_cluster(&fake.state))->level = LEVEL_OWN;
}

static const struct service *stack_member(const char *name)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, name);
}

/* Creates or updates a service of the stack "s". `labels` and `container` are JSON members, each
 * after a comma. */
static int deploy_member(const char *name, const char *labels, const char *container)
{
	const struct service *s = stack_member(name);
	struct arena a;

	arena_init(&a);
	const char *path =
		s ? arena_printf(&a, "/services/%s/update?version=%ju", name, s->meta.version) :
		    "/services/create";
	const char *body =
		arena_printf(&a,
			     "{\"Name\":\"%s\",\"Labels\":{\"" VOLUME_STACK_LABEL "\":\"s\"%s},"
			     "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"app\"%s}}}",
			     name, labels, container);
	const int status = api_fake_call(&fake, "POST", path, body);

	arena_done(&a);
	return status;
}

TEST(a_stack_keeps_five_revisions_until_its_last_service_goes)
{
	begin_with_history();
	for (int i = 0; i < 20; i++)
		CHECK_INT(deploy_member("web", i % 2 ? ",\"a\":\"b\"" : "", ""), i ? 200 : 201);
	CHECK_INT(revisions_newest(&fake.state, "s")->number, 20);
	CHECK_INT(fake.state.objects[OBJECT_REVISION].count, REVISIONS_KEPT);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/services/web", NULL), 200);
	CHECK_INT(fake.state.objects[OBJECT_REVISION].count, 0);
	api_fake_done(&fake);
}

TEST(a_revision_that_no_snapshot_could_hold_is_listed_but_not_restored)
{
	struct buf label;

	begin_with_history();
	buf_init(&label, REVISION_BYTES_MAX);
	buf_add_str(&label, ",\"long\":\"");
	while (label.len < REVISION_BYTES_MAX / 16)
		buf_add_char(&label, 'x');
	buf_add_char(&label, '"');
	for (char name[] = "a"; *name <= 'p'; ++*name)
		CHECK_INT(deploy_member(name, buf_str(&label), ""), 201);
	buf_done(&label);
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm/stacks/s/history", NULL), 200);
	CHECK_STR(api_fake_error(&fake, "POST", "/swarm/stacks/s/rollback?to=1", NULL),
		  "revision 1 was too large to keep: deploy its files again");
	api_fake_done(&fake);
}

TEST(the_check_of_a_rollback_names_its_changes_without_their_values)
{
	begin_with_history();
	CHECK_INT(deploy_member("web", "", ",\"Env\":[\"KEY=first\"]"), 201);
	CHECK_INT(deploy_member("web", "", ",\"Env\":[\"KEY=second\"]"), 200);
	CHECK_INT(deploy_member("cache", "", ""), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/stacks/s/rollback?to=1&check=1", NULL), 200);
	CHECK(strstr(fake.body, "\"From\":2,\"To\":1,\"Changes\":["
				"{\"Service\":\"cache\",\"What\":\"removed\",\"Image\":\"app\","
				"\"NewImage\":\"\"},"
				"{\"Service\":\"web\",\"What\":\"env KEY\",\"Image\":\"app\","
				"\"NewImage\":\"app\"}],\"Warnings\":[]}"));
	CHECK(stack_member("cache"));
	api_fake_done(&fake);
}

#define MOUNT(hash) \
	",\"Mounts\":[{\"Type\":\"volume\",\"Target\":\"/data\"," \
	"\"Source\":\"web.anonymous." hash "\"}]"

TEST(a_rollback_keeps_the_present_anonymous_volume_and_its_copies)
{
	begin_with_history();
	CHECK_INT(deploy_member("web", "", MOUNT("111111111111")), 201);
	CHECK_INT(deploy_member("web", ",\"a\":\"b\",\"" COPY_LABEL "\":\"1m\"",
				MOUNT("222222222222")),
		  200);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/stacks/s/rollback?to=1", NULL), 200);
	const struct service_spec *spec = &stack_member("web")->spec;
	const struct mount *m = spec->task_template.container_spec->mounts.items;

	CHECK(!labels_get(&spec->labels, "a"));
	CHECK_STR(labels_get(&spec->labels, COPY_LABEL), "1m");
	CHECK_STR(m->source, "web.anonymous.222222222222");
	api_fake_done(&fake);
}

#define SOCKET_WITH(labels) \
	",\"Labels\":{" labels "},\"Mounts\":[{\"Type\":\"bind\",\"Target\":\"/s\"," \
	"\"Source\":\"/var/run/docker.sock\"}]"

TEST(a_misspelt_label_gets_no_socket_that_writes)
{
	static const char *const wrong[] = {
		SOCKET_WITH("\"swarmbox.soket\":\"read-only\""),
		SOCKET_WITH("\"swrambox.socket\":\"read-only\""),
		SOCKET_WITH("\"SWARMBOX_SOCKET\":\"ro\""),
		SOCKET_WITH("\"swarmbox.socket:read-only\":\"\""),
		SOCKET_WITH("\"com.swarmbox.docker-socket\":\"ro\""),
		SOCKET_WITH("\"swarmbox.api\":\"readonly\""),
		SOCKET_WITH("\"swarmbox.read-only\":\"true\""),
	};

	begin_with_history();
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		CHECK_INT(deploy_member("a", "", wrong[i]), 400);
		CHECK(strstr(fake.body, "the socket would allow changes"));
	}
	CHECK_INT(deploy_member("a", ",\"swarmbox-socket\":\"read-only\"", SOCKET_WITH("")), 400);
	CHECK_INT(deploy_member("a", "", SOCKET_WITH("\"swarmbox.socket\":\"read-only\"")), 201);
	CHECK_INT(deploy_member("a", "", wrong[0]), 400);
	CHECK_INT(deploy_member("b", "", SOCKET_WITH("\"swarmbox.x\":\"\",\"socket\":\"\"")), 201);
	CHECK_INT(deploy_member("c", "", ",\"Labels\":{\"swarmbox.sockets\":\"2\"}"), 201);
	api_fake_done(&fake);
}

#define REMOVAL(name) "{\"Requests\":[{\"Method\":\"DELETE\",\"Path\":\"/services/" name "\"}]}"

TEST(a_deploy_token_is_named_when_its_stack_goes_and_when_the_name_returns)
{
	static const char token[] =
		"{\"Name\":\"ci\",\"Role\":\"deploy\",\"Stack\":\"s\","
		"\"ExpiresAt\":\"2099-01-01T00:00:00Z\",\"Hash\":"
		"\"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\"}";
	static const char creation[] =
		"{\"Requests\":[{\"Method\":\"POST\",\"Path\":\"/services/create\",\"Body\":"
		"{\"Name\":\"c\",\"Labels\":{\"" VOLUME_STACK_LABEL "\":\"s\"},"
		"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"app\"}}}}]}";

	begin_with_history();
	CHECK_INT(deploy_member("a", "", ""), 201);
	CHECK_INT(deploy_member("b", "", ""), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/logins", token), 200);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/batch", REMOVAL("a")), 200);
	CHECK(!strstr(fake.body, "token"));
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/batch", REMOVAL("b")), 200);
	CHECK(strstr(fake.body, "swarmbox web rm ci"));
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/batch", creation), 200);
	CHECK(strstr(fake.body, "swarmbox web rm ci"));
	api_fake_done(&fake);
}

TEST(a_token_rolls_back_to_another_spelling_of_the_repository)
{
	static const char service[] =
		"{\"Name\":\"c\",\"Labels\":{\"" VOLUME_STACK_LABEL "\":\"s\"},"
		"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"docker.io/me/app@sha256:"
		"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\"}}}";

	begin_with_history();
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create", service), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/stacks/s/images?image=me/app:2", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/stacks/s/rollback?only=images", NULL), 200);
	api_fake_done(&fake);
}

TEST(a_revisions_message_has_a_limit)
{
	struct buf path;

	begin_with_history();
	CHECK_INT(deploy_member("web", "", ""), 201);
	buf_init(&path, 2 * PROVENANCE_NOTE_MAX);
	buf_printf(&path, "/swarm/stacks/s/images?image=app:2&message=%0*d",
		   PROVENANCE_NOTE_MAX + 1, 0);
	CHECK_INT(api_fake_call(&fake, "POST", buf_str(&path), NULL), 400);
	CHECK_INT(revisions_newest(&fake.state, "s")->number, 1);
	path.len--;
	CHECK_INT(api_fake_call(&fake, "POST", buf_str(&path), NULL), 200);
	CHECK_INT(slice_of(revisions_newest(&fake.state, "s")->origin.note).len,
		  PROVENANCE_NOTE_MAX);
	buf_done(&path);
	api_fake_done(&fake);
}
