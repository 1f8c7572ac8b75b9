/* Where an engine's image is from, and our own tags. */
#include "applets/lib/engine/images/image.h"
#include "applets/lib/engine/own_tags.h"
#include "unit.h"

#define HEX_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define HEX_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

TEST(an_images_digests_and_tags_show_its_origin)
{
	static const struct {
		const char *name, *digest;
		enum image_store store;
		enum image_origin origin;
	} cases[] = {
		{ "shop", "", IMAGE_STORE_DOCKER, IMAGE_FIXED },
		{ "shop", "nginx@sha256:" HEX_B, IMAGE_STORE_DOCKER, IMAGE_FIXED },
		{ "shop@sha256:" HEX_B, "shop@sha256:" HEX_B, IMAGE_STORE_DOCKER, IMAGE_FIXED },
		{ "sha256:" HEX_A, "shop@sha256:" HEX_A, IMAGE_STORE_DOCKER, IMAGE_FIXED },
		{ "docker.io/library/shop:1", "shop@sha256:" HEX_B, IMAGE_STORE_DOCKER,
		  IMAGE_PULLED },
		{ "r.io:5000/shop", "r.io:5000/shop@sha256:" HEX_B, IMAGE_STORE_DOCKER,
		  IMAGE_PULLED },
		{ "shop", "shop@sha256:" HEX_A, IMAGE_STORE_DOCKER, IMAGE_UNSURE },
		{ "shop", "docker.io/library/shop@sha256:" HEX_B, IMAGE_STORE_PODMAN,
		  IMAGE_UNSURE },
		{ "shop", "localhost/shop@sha256:" HEX_B, IMAGE_STORE_PODMAN, IMAGE_FIXED },
		{ "docker.io/library/given", "given@sha256:" HEX_A, IMAGE_STORE_DOCKER,
		  IMAGE_FETCHED },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *about =
			arena_printf(&a,
				     "{\"Id\":\"sha256:" HEX_A
				     "\",\"RepoTags\":[\"%s\"],\"RepoDigests\":[\"%s\"]}",
				     own_tags_reference(&a, own_tags_of_name(&a, "given:latest")),
				     cases[i].digest);

		CHECK_INT(image_parse(&a, slice_of(about), cases[i].name, cases[i].store).origin,
			  cases[i].origin);
	}
	arena_done(&a);
}

/* The answers of Docker 29.7.2 with containerd's store. */
#define PULL_OF(repository) "\"Pull\":[{\"Repository\":\"" repository "\"}]"
#define BUILD \
	"\"Build\":[{\"Ref\":\"ww0h5dbi2xbktd7t74895t8j2\"," \
	"\"CreatedAt\":\"2027-01-03T06:13:43.321811432Z\"}]"

TEST(on_docker_29_only_the_registry_makes_an_image_pulled)
{
	static const struct {
		const char *name, *identity;
		int status; /* the registry's status, if it is asked and can be reached */
		enum image_origin shown, settled;
	} cases[] = {
		{ "10.85.0.1:5000/app", PULL_OF("10.85.0.1/app"), 200, IMAGE_UNSURE, IMAGE_PULLED },
		{ "registry:5000/app", PULL_OF("docker.io/registry/app"), 200, IMAGE_UNSURE,
		  IMAGE_PULLED },
		{ "[fd77::1]:5000/app", NULL, 200, IMAGE_UNSURE, IMAGE_PULLED },
		{ "nginx", PULL_OF("docker.io/library/nginx"), 200, IMAGE_UNSURE, IMAGE_PULLED },
		/* An image that was built; in the second row it was then also used as a base. */
		{ "shop", BUILD, 401, IMAGE_FIXED, IMAGE_FIXED },
		{ "shop", PULL_OF("docker.io/library/shop") "," BUILD, 401, IMAGE_UNSURE,
		  IMAGE_FIXED },
		/* An image from `docker build --push`. */
		{ "10.85.0.1:5000/app", BUILD, 200, IMAGE_UNSURE, IMAGE_PULLED },
		/* An image that was loaded, or built by the classic builder; in the later rows it
		 * was then also used as a base. */
		{ "lab/box", NULL, 401, IMAGE_FIXED, IMAGE_FIXED },
		{ "lab/box", PULL_OF("docker.io/lab/box"), 401, IMAGE_UNSURE, IMAGE_FIXED },
		{ "10.85.0.1:5000/app", PULL_OF("10.85.0.1/app"), 404, IMAGE_UNSURE, IMAGE_FIXED },
	};
	const enum image_store store = image_store_of(&(struct docker_versions){ .highest = 155 });
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *name = cases[i].name, *identity = cases[i].identity;
		const char *about = arena_printf(
			&a,
			"{\"Id\":\"sha256:" HEX_A "\",%s\"RepoDigests\":[\"%s@sha256:" HEX_A "\"]}",
			identity ? arena_printf(&a, "\"Identity\":{%s},", identity) : "", name);
		const enum image_origin shown =
			image_parse(&a, slice_of(about), name, store).origin;

		CHECK_INT(shown, cases[i].shown);
		CHECK_INT(image_settle(&a, shown, name, cases[i].status), cases[i].settled);
		CHECK_INT(image_settle(&a, shown, name, 0), shown);
	}
	arena_done(&a);
}

TEST(only_our_own_tags_have_a_key)
{
	static const char *const others[] = {
		"shop:pushed-" HEX_A,
		"swarmbox.invalid/image:pushed-abc",
		"swarmbox.invalid/image:other-" HEX_A,
		"swarmbox.invalid/image",
		"",
	};

	CHECK(slice_is(own_tags_key(SLICE("swarmbox.invalid/image:pushed-" HEX_A)),
		       "pushed-" HEX_A));
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CHECK_INT(own_tags_key(slice_of(others[i])).len, 0);
}

TEST(a_pulls_reason_comes_from_its_error_detail)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(image_pull_error(&a, SLICE("{\"errorDetail\":{\"message\":\"limit\"}}")),
		  "limit");
	arena_done(&a);
}

TEST(only_a_registrys_no_makes_an_image_built)
{
	static const int no_answers[] = { 0, 401, 403, 429, 500, 503 };
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(no_answers) / sizeof(*no_answers); i++) {
		CHECK_INT(image_settle(&a, IMAGE_UNSURE, "r.io/db:1", no_answers[i]), IMAGE_UNSURE);
		CHECK_INT(image_settle(&a, IMAGE_PULLED, "db:1", no_answers[i]), IMAGE_PULLED);
	}
	CHECK_INT(image_settle(&a, IMAGE_UNSURE, "r.io/db:1", 200), IMAGE_PULLED);
	CHECK_INT(image_settle(&a, IMAGE_UNSURE, "r.io/db:1", 404), IMAGE_FIXED);
	CHECK_INT(image_settle(&a, IMAGE_UNSURE, "me/shop:1", 403), IMAGE_FIXED);
	arena_done(&a);
}

TEST(the_tag_of_our_pull_shows_an_images_origin)
{
	struct arena a;

	arena_init(&a);
	const char *about = arena_printf(
		&a, "{\"RepoTags\":[\"%s\"],\"RepoDigests\":[\"db@sha256:" HEX_A "\"]}",
		own_tags_reference(&a, own_tags_of_pull(&a, "db:1")));

	CHECK_INT(image_parse(&a, slice_of(about), "db:1", IMAGE_STORE_PODMAN).origin,
		  IMAGE_PULLED);
	CHECK_INT(image_parse(&a, slice_of(about), "db:2", IMAGE_STORE_PODMAN).origin,
		  IMAGE_UNSURE);
	arena_done(&a);
}
