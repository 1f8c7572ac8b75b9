/* Answers and stacks that are too large. */
#include <string.h>
#include "applets/stack/deploy/send.h"
#include "base/mem.h"
#include "unit.h"

static int answer_too_much(struct cli *, const struct cli_request *, struct arena *,
			   struct cli_answer *answer, struct errmsg *msg)
{
	answer->status = 200;
	return errmsg_set(msg, ERR_LIMIT, "unix:///s: the answer is too large");
}

TEST(a_large_answer_is_no_lost_link)
{
	struct cli cli = { .host = "unix:///s", .exchange = answer_too_much };
	struct errmsg msg = { "" };
	const struct json *root;

	CHECK_INT(cli_get(&cli, nullptr, "/tasks?near=a", &root, &msg), ERR_LIMIT);
	CHECK_STR(msg.text, "the answer to /tasks is too large for this command: narrow it by a "
			    "name or a filter");
	CHECK(!cli.is_cut_off);
}

TEST(a_stack_may_have_12_mib_of_secrets_and_configs_together)
{
	enum { HALF = SEND_PAYLOAD_BYTES_MAX / 2 / 3 * 4 }; /* in base64 */
	char *data = mem_new(HALF + sizeof("more"));
	struct stack_payload half = { .spec.data = data };
	const struct stack stack = { .payloads = { { &half, 1 }, { &half, 1 } } };

	memset(data, 'A', HALF);
	CHECK_INT(send_check_size(&stack, nullptr), 0);
	memset(data + HALF, 'A', strlen("more"));
	CHECK_INT(send_check_size(&stack, nullptr), ERR_LIMIT);
	mem_free(data);
}
