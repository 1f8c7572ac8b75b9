/* A tag keeps its digest if the client's lookup at the registry has failed. */
#include <stdio.h>
#include <string.h>
#include "api_fake.h"
#include "unit.h"

#define DIGEST "@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static const char *stored_login = "";

/* Returns "IMAGE PLATFORMS WARNED" after an update of a service with the stored image. WARNED
 * is 1 if the digest is kept, and 2 for the advice to log in. */
static const char *update_image(const char *stored, const char *image, const char *query)
{
	static char result[256];
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	api_fake_init(&f);
	const int created = api_fake_call(
		&f, "POST", arena_printf(&a, "/services/create?registryAuth=%s", stored_login),
		arena_printf(
			&a,
			"{\"Name\":\"w\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"%s\"},"
			"\"Placement\":{\"Platforms\":[{\"OS\":\"linux\"}]}}}",
			stored));
	const struct service *s = state_find_name(&f.state, OBJECT_SERVICE, "w");
	const int updated = api_fake_call(
		&f, "POST",
		arena_printf(&a, "/services/w/update?version=%ju%s", s ? s->meta.version : 0,
			     query),
		arena_printf(
			&a,
			"{\"Name\":\"w\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"%s\"}}}",
			image));

	s = state_find_name(&f.state, OBJECT_SERVICE, "w");
	*result = '\0';
	if (created == 201 && updated == 200) {
		const struct task_spec *t = &s->spec.task_template;

		(void)snprintf(result, sizeof(result), "%s %u %d", t->container_spec->image,
			       t->placement ? t->placement->platforms.count : 0,
			       strstr(f.body, "add --with-registry-auth") ?
				       2 :
				       strstr(f.body, "keeps the version that it has") != NULL);
	}
	api_fake_done(&f);
	arena_done(&a);
	return result;
}

TEST(an_unresolved_tag_keeps_its_digest_and_platforms)
{
	CHECK_STR(update_image("app:1" DIGEST, "app:1", "&unresolved=app:1"),
		  "app:1" DIGEST " 1 1");
	CHECK_STR(update_image("docker.io/library/app:latest" DIGEST, "app", "&unresolved=app"),
		  "docker.io/library/app:latest" DIGEST " 1 1");
}

TEST(a_client_that_has_asked_no_registry_gets_the_plain_tag)
{
	CHECK_STR(update_image("app:1" DIGEST, "app:1", ""), "app:1 0 0");
	CHECK_STR(update_image("app:1" DIGEST, "app:1", "&unresolved=other:1"), "app:1 0 0");
}

TEST(no_tag_gets_the_digest_of_another)
{
	CHECK_STR(update_image("app:1" DIGEST, "app:2", "&unresolved=app:2"), "app:2 0 0");
	CHECK_STR(update_image("r:5000/app" DIGEST, "r:5000/app:latest",
			       "&unresolved=r:5000/app:latest"),
		  "r:5000/app:latest 0 0");
}

TEST(a_lookup_without_the_services_login_says_nothing_about_the_registry)
{
	stored_login = "e30=";
	const int is_dropped = strcmp(update_image("app:1" DIGEST, "app:1", "&unresolved=app:1"),
				      "app:1 0 2") == 0;
	const char *with_login =
		update_image("app:1" DIGEST, "app:1", "&unresolved=app:1&registryAuth=e30=");

	stored_login = "";
	CHECK(is_dropped);
	CHECK_STR(with_login, "app:1" DIGEST " 1 1");
}

/* Returns the login that a `compose run` of shop's web gets with this image; "" for none. */
static const char *login_of_run(const char *image)
{
	static char result[16];
	struct api_fake f;
	struct arena a;

	arena_init(&a);
	api_fake_init(&f);
	(void)api_fake_call(&f, "POST", "/services/create?registryAuth=e30=",
			    "{\"Name\":\"shop_web\",\"TaskTemplate\":{\"ContainerSpec\":"
			    "{\"Image\":\"private.test/app:1\"}}}");
	(void)api_fake_call(
		&f, "POST", "/services/create",
		arena_printf(
			&a,
			"{\"Name\":\"run\",\"Labels\":{\"com.docker.compose.project\":\"shop\","
			"\"com.docker.compose.service\":\"web\",\"com.docker.compose.oneoff\":"
			"\"True\"},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"%s\"}}}",
			image));
	const struct service *s = state_find_name(&f.state, OBJECT_SERVICE, "run");

	(void)snprintf(result, sizeof(result), "%.*s",
		       SLICE_ARGS(slice_of(s ? s->registry_auth : "refused")));
	api_fake_done(&f);
	arena_done(&a);
	return result;
}

TEST(a_run_gets_the_login_of_its_service_only_for_the_same_image)
{
	CHECK_STR(login_of_run("private.test/app:1"), "e30=");
	CHECK_STR(login_of_run("other.test/app:1"), "");
}
