/* A client's prune of images. */
#include <string.h>
#include "applets/lib/engine/own_tags.h"
#include "unit.h"
#include "worker_rig.h"

#define HEX(c)	 "000000000000000000000000000000000000000000000000000000000000000" c
#define IMAGE(c) "{'Id':'sha256:" HEX(c) "',"
#define PINNED	 "app@sha256:" HEX("f")
#define ALL	 "'dangling':['false']"
#define NAMELESS "sha256%3A" HEX("7")

static void ask_for_image_prune(struct rig *r, const char *filters)
{
	const char *target = arena_printf(&r->arena, "/v1.41/images/prune?filters=%s",
					  docker_escape(&r->arena, rig_quote(r, filters)));

	r->status = 0;
	r->answer = NULL;
	r->containers = "[{'ImageID':'sha256:" HEX("1") "'}]";
	/* clang-format off */
	r->unused = "[" IMAGE("1") "'RepoTags':['used:1','used:2']},"
		IMAGE("2") "'RepoTags':['<none>:<none>'],'RepoDigests':['" PINNED "']},"
		IMAGE("3") "'RepoTags':['localhost/built:latest']},"
		IMAGE("4") "'RepoTags':null},"
		IMAGE("5") "'RepoTags':['" OWN_TAGS_REPOSITORY ":lent-" HEX("e") "']},"
		IMAGE("6") "'RepoTags':['new:1'],'Created':2000,'Labels':{'k':'v'},'Size':30,"
			   "'SharedSize':10},"
		IMAGE("7") "'RepoDigests':['<none>@<none>'],'Created':1000,'Size':5,"
			   "'SharedSize':-1}]";
	/* clang-format on */
	rig_step(r, (struct event){ .kind = EVENT_REQUEST,
				    .request = { .id = 1,
						 .method = SLICE("POST"),
						 .target = slice_of(target) } });
}

static void tell_needed_images(struct rig *r, uint64_t id)
{
	const char *keys[] = { own_tags_of_pull(&r->arena,
						"docker.io/library/app:1@sha256:" HEX("f")),
			       own_tags_of_pull(&r->arena, "built"), "pushed-" HEX("4") };

	rig_order(r,
		  &(struct session_order){ .needed = &(struct session_needed){ id, { keys, 3 } } });
}

static struct rig *new_rig_with_lists(void)
{
	struct rig *r = rig_new();

	rig_assign(r);
	return r;
}

TEST(a_prune_spares_needed_images_and_follows_the_filters_of_docker)
{
	static const struct {
		const char *filters;
		int takes_named, takes_nameless;
	} cases[] = {
		{ "", 0, 1 },
		{ "{'dangling':{'true':true}}", 0, 1 },
		{ "{" ALL "}", 1, 1 },
		{ "{" ALL ",'label':['k=v']}", 1, 0 },
		{ "{" ALL ",'label!':['k']}", 0, 1 },
		{ "{" ALL ",'until':['1500']}", 0, 1 },
		{ "{" ALL ",'until':['1970-01-01T00:20']}", 0, 1 },
		{ "{" ALL ",'until':['1970-01-01T02:20+02:00']}", 0, 1 },
		{ "{" ALL ",'until':['1970-01-01T23']}", 1, 1 },
		{ "{" ALL ",'until':['1970-01-02']}", 1, 1 },
		{ "{" ALL ",'until':['1970-01-02-02:00']}", 1, 1 },
	};
	struct rig *r = new_rig_with_lists();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const int a = cases[i].takes_named;
		const int b = cases[i].takes_nameless;

		ask_for_image_prune(r, cases[i].filters);
		tell_needed_images(r, r->asks_images);
		CHECK_STR(r->answer,
			  rig_quote(r, arena_printf(
					       &r->arena,
					       "{'ImagesDeleted':[%s%s%s],'SpaceReclaimed':%d}",
					       a ? "{'Deleted':'new%3A1'}" : "", a && b ? "," : "",
					       b ? "{'Deleted':'" NAMELESS "'}" : "",
					       20 * a + 5 * b)));
	}
	ask_for_image_prune(r, "{'until':['soon']}");
	tell_needed_images(r, r->asks_images);
	CHECK(strstr(r->answer, "invalid filter 'until'"));
	rig_free(r);
}

TEST(no_image_is_pruned_without_the_leaders_answer_to_that_question)
{
	struct rig *r = new_rig_with_lists();

	ask_for_image_prune(r, "{" ALL "}");
	tell_needed_images(r, r->asks_images + 1);
	rig_advance(r, MINUTE_MS);
	CHECK_INT(r->status, 503);
	CHECK(!strstr(buf_str(&r->calls), "DELETE"));
	rig_free(r);
}
