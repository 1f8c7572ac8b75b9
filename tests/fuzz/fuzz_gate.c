/* The web page's gate: a request without a secret never passes, and a program's request reaches
 * only routes that read. The same holds at the read-only socket. A deploy token stays in its
 * stack. */
#include "applets/daemon/server/read_only_api.h"
#include "applets/manager/api/api.h"
#include "applets/manager/router/router.h"
#include "applets/web/gate.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	/* The hash of "token". */
	struct web_login login = {
		"3c469e9d6c5875d37a43f353d4f88e61fcf812c66eee3457465a40b0da4153e0",
		"shop", WEB_PROGRAM, 0, 0, .stack = NULL };
	const struct cluster cluster = { .logins = { &login, 1 } };
	struct gate_verdict v;
	struct http_head head;
	struct arena a;

	if (http_parse_request((struct slice){ (const char *)data, size }, 0, &head) <= 0)
		return 0;
	arena_init(&a);
	gate_decide(&a, &(struct gate_request){ &cluster, "h1", &head, { 1, 0 }, { 0 } }, &v);
	fuzz_require(v.reply.status || memmem(data, size, "token", 5));
	if (!v.reply.status && !slice_has_prefix(head.target, "/logout"))
		fuzz_require(api_place(&(struct event_request){ .method = v.method,
							       .target = v.target }) < API_CHANGE);
	if (read_only_api_check(&head, NULL) == 0)
		fuzz_require(api_place(&(struct event_request){ .method = head.method,
				.target = read_only_api_target(head.target) }) < API_CHANGE);
	login.role = WEB_DEPLOYER;
	login.stack = "shop";
	gate_decide(&a, &(struct gate_request){ &cluster, "h1", &head, { 1, 0 }, { 0 } }, &v);
	fuzz_require(v.reply.status || slice_has_prefix(v.target, "/swarm/stacks/shop/"));
	arena_done(&a);
	return 0;
}
