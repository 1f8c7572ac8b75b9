/* Tests how the read-only socket treats different spellings of one request.
 * tests/lab/walk_routes.py tries all routes. */
#include "applets/daemon/server/read_only_api.h"
#include "base/arena.h"
#include "unit.h"

static int check_reading_get(const char *target, const char *headers)
{
	struct http_head head;
	struct arena a;

	arena_init(&a);
	const char *text =
		arena_printf(&a, "GET %s HTTP/1.1\r\nHost: d\r\n%s\r\n", target, headers);
	int err = http_parse_request(slice_of(text), 0, &head);

	if (err > 0)
		err = read_only_api_check(&head, NULL);
	arena_done(&a);
	return err;
}

TEST(the_reading_socket_takes_only_normal_paths)
{
	static const char *const targets[] = {
		"/v1/kv/../../services",
		"/services/..%2Fswarm",
		"/services/web%2Flogs",
		"/services/%2e%2e",
		"/containers/x/logs?/json",
		"/services/",
		"//services",
		"/containers/x/export/json",
		"http://d/services",
	};

	CHECK_INT(check_reading_get("/v1.41/containers/shop_web.1.x/json?size=1", ""), 0);
	for (size_t i = 0; i < sizeof(targets) / sizeof(*targets); i++)
		CHECK_INT(check_reading_get(targets[i], ""), ERR_DENIED);
}

TEST(the_reading_socket_takes_no_body_and_no_upgrade)
{
	CHECK_INT(check_reading_get("/images/json", "Content-Length: 0\r\n"), 0);
	CHECK_INT(check_reading_get("/images/json", "Content-Length: 1\r\n"), ERR_DENIED);
	CHECK_INT(check_reading_get("/images/json", "Transfer-Encoding: chunked\r\n"), ERR_DENIED);
	CHECK_INT(check_reading_get("/images/json", "Connection: Upgrade\r\nUpgrade: tcp\r\n"),
		  ERR_DENIED);
}
