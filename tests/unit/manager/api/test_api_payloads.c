/* /secrets and /configs, and the services that use them. */
#include <string.h>
#include "api_fake.h"
#include "base/buf.h"
#include "applets/lib/model/payload.h"
#include "unit.h"

static struct api_fake fake;

#define SECRET "{\"Name\":\"key\",\"Labels\":{\"a\":\"b\"},\"Data\":\"aGVsbG8=\"}"

static const struct payload *find_stored(enum object_kind kind, const char *name)
{
	return state_find_name(&fake.state, kind, name);
}

static const char *payload_update_target(const char *noun, const struct payload *p)
{
	return arena_printf(&fake.arena, "/%ss/%s/update?version=%llu", noun, p->spec.name,
			    (unsigned long long)p->meta.version);
}

TEST(a_secrets_data_is_stored_and_never_shown)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", SECRET), 201);
	CHECK_STR(find_stored(OBJECT_SECRET, "key")->spec.data, "aGVsbG8=");
	CHECK_STR(fake.body, arena_printf(&fake.arena, "{\"ID\":\"%s\"}\n",
					  find_stored(OBJECT_SECRET, "key")->meta.id));
	CHECK_INT(api_fake_call(&fake, "GET", "/secrets/key", NULL), 200);
	CHECK(strstr(fake.body, "\"Spec\":{\"Name\":\"key\",\"Labels\":{\"a\":\"b\"}}"));
	CHECK_INT(api_fake_call(&fake, "GET", "/secrets?filters={\"label\":[\"a=b\"]}", NULL), 200);
	CHECK(strstr(fake.body, "\"Name\":\"key\"") && !strstr(fake.body, "aGVs"));
	CHECK_INT(api_fake_call(&fake, "GET", "/configs", NULL), 200);
	CHECK_STR(fake.body, "[]\n");
	api_fake_done(&fake);
}

TEST(a_configs_data_is_shown)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/configs/create", SECRET), 201);
	CHECK_INT(api_fake_call(&fake, "GET", "/configs/key", NULL), 200);
	CHECK(strstr(fake.body, "\"Data\":\"aGVsbG8=\""));
	api_fake_done(&fake);
}

/* Builds data of n bytes, all 'a'; n must be a multiple of 3. */
static const char *make_big_body(size_t n)
{
	struct buf b;
	const char *text;

	buf_init(&b, 2 << 20);
	buf_add_str(&b, "{\"Name\":\"big\",\"Data\":\"");
	for (size_t i = 0; i < n; i += 3)
		buf_add_str(&b, "YWFh");
	buf_add_str(&b, "\"}");
	text = arena_str(&fake.arena, buf_slice(&b));
	buf_done(&b);
	return text;
}

TEST(names_and_sizes_have_dockers_limits)
{
	static const char *const names[] = { "", "-a", "a-", "a b", "a/b", ".a" };

	api_fake_init(&fake);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", arena_printf(
			&fake.arena, "{\"Name\":\"%s\",\"Data\":\"YQ==\"}", names[i])), 400);
	CHECK_STR(api_fake_error(&fake, "POST", "/secrets/create", "{\"Name\":\"a\"}"),
		  "rpc error: code = InvalidArgument desc = secret data must be larger than 0 and "
		  "less than 512000 bytes");
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", make_big_body(512001)), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", make_big_body(511998)), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/configs/create", make_big_body(1024001)), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/configs/create", make_big_body(1023999)), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create",
				"{\"Name\":\"a\",\"Data\":\"no base64\"}"), 400);
	CHECK_STR(api_fake_error(&fake, "POST", "/secrets/create", make_big_body(3)),
		  "rpc error: code = AlreadyExists desc = secret big already exists");
	api_fake_done(&fake);
}

TEST(only_labels_change)
{
	const struct payload *p;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", SECRET), 201);
	p = find_stored(OBJECT_SECRET, "key");
	CHECK_INT(api_fake_call(&fake, "POST", payload_update_target("secret", p),
				"{\"Name\":\"key\",\"Labels\":{\"c\":\"d\"}}"), 200);
	p = find_stored(OBJECT_SECRET, "key");
	CHECK_STR(labels_get(&p->spec.labels, "c"), "d");
	CHECK_STR(p->spec.data, "aGVsbG8=");
	CHECK_INT(api_fake_call(&fake, "POST", payload_update_target("secret", p), SECRET), 200);
	p = find_stored(OBJECT_SECRET, "key");
	CHECK_STR(api_fake_error(&fake, "POST", payload_update_target("secret", p),
				 "{\"Name\":\"key\",\"Data\":\"aGVsbG9v\"}"),
		  "rpc error: code = InvalidArgument desc = only updates to Labels are allowed");
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/key/update?version=1", SECRET), 500);
	CHECK_STR(api_fake_error(&fake, "POST", "/secrets/key/update", SECRET),
		  "invalid secret version");
	api_fake_done(&fake);
}

#define WEB(secrets) "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"," \
	"\"Secrets\":[" secrets "]}}}"
#define FILE_OF(name) "\"File\":{\"Name\":\"" name "\",\"UID\":\"0\",\"GID\":\"0\",\"Mode\":292}"

TEST(a_service_names_secrets_that_exist_and_keeps_them)
{
	const struct payload_reference *r;
	const struct service *web;

	api_fake_init(&fake);
	CHECK_STR(api_fake_error(&fake, "POST", "/services/create",
				 WEB("{" FILE_OF("a") ",\"SecretName\":\"key\","
				     "\"SecretID\":\"x\"}")),
		  "rpc error: code = InvalidArgument desc = secret not found: key");
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", SECRET), 201);
	CHECK_STR(api_fake_error(&fake, "POST", "/services/create",
				 WEB("{" FILE_OF("a") ",\"SecretName\":\"key\"},"
				     "{" FILE_OF("a") ",\"SecretName\":\"key\"}")),
		  "rpc error: code = InvalidArgument desc = secret references 'key' and 'key' have "
		  "a conflicting target: 'a'");
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create",
				WEB("{\"SecretName\":\"key\"}")), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create",
				WEB("{" FILE_OF("a") ",\"SecretName\":\"key\"}")), 201);
	web = state_find_name(&fake.state, OBJECT_SERVICE, "web");
	r = web->spec.task_template.container_spec->secrets.items;
	CHECK_STR(r->id, find_stored(OBJECT_SECRET, "key")->meta.id);
	CHECK_STR(api_fake_error(&fake, "DELETE", "/secrets/key", NULL),
		  "rpc error: code = InvalidArgument desc = secret 'key' is in use by the "
		  "following service: web");
	CHECK_INT(api_fake_call(&fake, "DELETE", "/services/web", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/secrets/key", NULL), 204);
	CHECK(!find_stored(OBJECT_SECRET, "key"));
	api_fake_done(&fake);
}

#define REFERENCE "{" FILE_OF("a") ",\"SecretName\":\"key\"}"
#define NEW_KEY "{\"Name\":\"key\",\"Data\":\"aGVsbG9v\"}"

static const char *rotate_target(const char *name)
{
	return arena_printf(&fake.arena, "%s&rotate=1", payload_update_target("secret",
			    find_stored(OBJECT_SECRET, name)));
}

static const char *id_in_web(const struct service_spec *spec)
{
	return LIST_AT(&spec->task_template.container_spec->secrets, struct payload_reference,
		       0)->id;
}

TEST(new_data_makes_a_new_object_and_updates_the_services)
{
	const struct service *web;
	const char *old;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", SECRET), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create", WEB(REFERENCE)), 201);
	old = arena_str(&fake.arena, slice_of(find_stored(OBJECT_SECRET, "key")->meta.id));
	CHECK_INT(api_fake_call(&fake, "POST", rotate_target("key"), NEW_KEY), 200);
	web = state_find_name(&fake.state, OBJECT_SERVICE, "web");
	CHECK_STR(find_stored(OBJECT_SECRET, "key")->spec.data, "aGVsbG9v");
	CHECK_STR(id_in_web(&web->spec), find_stored(OBJECT_SECRET, "key")->meta.id);
	CHECK_STR(id_in_web(web->previous_spec), old);
	CHECK(((const struct payload *)state_find(&fake.state, OBJECT_SECRET, old))->replaced);
	CHECK_INT(api_fake_call(&fake, "GET", "/secrets", NULL), 200);
	CHECK_INT(json_count(api_fake_json(&fake)), 1);
	CHECK_INT(api_fake_call(&fake, "GET", arena_printf(&fake.arena, "/secrets/%s", old), NULL),
		  404);
	/* The same data again changes nothing. */
	CHECK_INT(api_fake_call(&fake, "POST", rotate_target("key"), NEW_KEY), 200);
	CHECK_INT(fake.state.objects[OBJECT_SECRET].count, 2);
	api_fake_done(&fake);
}

TEST(a_deploy_with_new_data_returns_to_the_spec_before_both_changes)
{
	const struct service *web;
	const char *old;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", SECRET), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create", WEB(REFERENCE)), 201);
	old = arena_str(&fake.arena, slice_of(find_stored(OBJECT_SECRET, "key")->meta.id));
	web = state_find_name(&fake.state, OBJECT_SERVICE, "web");
	CHECK_INT(api_fake_call(&fake, "POST", "/swarm/batch", arena_printf(&fake.arena,
		"{\"Requests\":[{\"Method\":\"POST\",\"Path\":\"%s\",\"Body\":" NEW_KEY "},"
		"{\"Method\":\"POST\",\"Path\":\"/services/web/update?version=%llu\",\"Body\":"
		"%s}]}", rotate_target("key"), (unsigned long long)web->meta.version,
		WEB(REFERENCE))), 200);
	web = state_find_name(&fake.state, OBJECT_SERVICE, "web");
	CHECK_STR(id_in_web(&web->spec), find_stored(OBJECT_SECRET, "key")->meta.id);
	CHECK_STR(id_in_web(web->previous_spec), old);
	CHECK_INT(web->spec_version, fake.state.applied);
	api_fake_done(&fake);
}

TEST(a_manual_rollback_uses_the_newest_data_if_the_old_is_gone)
{
	const struct service *web;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", SECRET), 201);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create", WEB(REFERENCE)), 201);
	web = state_find_name(&fake.state, OBJECT_SERVICE, "web");
	CHECK_INT(api_fake_call(&fake, "POST", arena_printf(&fake.arena,
		"/services/web/update?version=%llu", (unsigned long long)web->meta.version),
		WEB("")), 200);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/secrets/key", NULL), 204);
	web = state_find_name(&fake.state, OBJECT_SERVICE, "web");
	CHECK_STR(api_fake_error(&fake, "POST", arena_printf(&fake.arena,
		"/services/web/update?version=%llu&rollback=previous",
		(unsigned long long)web->meta.version), "{}"),
		"rpc error: code = InvalidArgument desc = secret not found: key");
	CHECK_INT(api_fake_call(&fake, "POST", "/secrets/create", SECRET), 201);
	CHECK_INT(api_fake_call(&fake, "POST", arena_printf(&fake.arena,
		"/services/web/update?version=%llu&rollback=previous",
		(unsigned long long)web->meta.version), "{}"), 200);
	web = state_find_name(&fake.state, OBJECT_SERVICE, "web");
	CHECK_STR(id_in_web(&web->spec), find_stored(OBJECT_SECRET, "key")->meta.id);
	api_fake_done(&fake);
}

/* A former bug: lists were not counted, and each variable had a limit of its own. */
TEST(the_templates_of_a_service_share_one_limit)
{
#define COSTLY \
	"\"A={{$a := printf `%150s` ``}}{{range split $a ` `}}{{$b := split $a ` `}}{{end}}\""
#define WITH(env) "{\"Name\":\"t\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"," \
	"\"Env\":[" env "]}}}"
#define FOUR COSTLY "," COSTLY "," COSTLY "," COSTLY
#define MANY FOUR "," FOUR "," FOUR "," FOUR	/* with 32 bits, a list needs half the memory */
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create", WITH(MANY)), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/services/create", WITH(COSTLY)), 201);
	api_fake_done(&fake);
}
