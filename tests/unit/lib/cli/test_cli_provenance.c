/* Tests of lib/cli/provenance.h, with containerd's store and a registry that refuses. */
#include "applets/lib/cli/provenance.h"
#include "unit.h"

static int answer_as_refused(struct cli *cli, const struct cli_request *r, struct arena *a,
			     struct cli_answer *answer, struct errmsg *msg)
{
	(void)cli;
	(void)r;
	(void)a;
	(void)msg;
	*answer = (struct cli_answer){ .status = 403, .body = SLICE("{\"message\":\"denied\"}") };
	return 0;
}

static enum image_origin origin_after_refusal(const char *repository)
{
	struct arena a;

	arena_init(&a);
	struct cli cli = { .arena = &a, .exchange = answer_as_refused };
	struct provenance p = { &cli, .knows_store = 1, .store = IMAGE_STORE_DOCKER };
	struct provenance_query q = { .name = arena_printf(&a, "%s:1", repository) };
	const char *about =
		arena_printf(&a, "{\"Id\":\"sha256:%064d\",\"RepoDigests\":[\"%s@sha256:%064d\"]}",
			     1, repository, 1);
	const enum image_origin origin = json_parse(&a, slice_of(about), &q.about, NULL) < 0 ?
						 IMAGE_MISSING :
						 provenance_find(&p, &q);

	arena_done(&a);
	return origin;
}

TEST(a_refusal_by_docker_hub_leaves_the_provenance_of_a_users_image_open)
{
	CHECK_INT(origin_after_refusal("acme/private"), IMAGE_UNSURE);
	CHECK_INT(origin_after_refusal("shop"), IMAGE_FIXED);
}
