/* Gives the input to the ACME client as a stored renewal, and its lines as the answers of a
 * certificate authority: "STATUS|HEADER|HEADER|BODY". The client must terminate, and the resulting
 * renewal must be storable. */
#include <string.h>
#include "applets/lb/acme/lego.h"
#include "applets/lb/acme/acme_renewal.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { NOW_S = 1800000000, STATUS_MAX = 599 };

static struct slice script;
static uint64_t waited_ms;

static int answer_from_script(struct remote_client *c, const struct remote_request *r,
			      struct arena *a, struct remote_answer *answer, struct errmsg *msg)
{
	struct slice line = slice_cut(&script, '\n'), first, second;
	uint64_t status;

	(void)c;
	fuzz_require(strncmp(r->url, "https://", strlen("https://")) == 0);
	if (slice_to_u64(slice_cut(&line, '|'), STATUS_MAX, &status) < 0)
		return errmsg_set(msg, ERR_UNAVAILABLE, "no answer");
	first = slice_cut(&line, '|');
	second = slice_cut(&line, '|');
	answer->status = (int)status;
	answer->headers =
		slice_of(arena_printf(a, "%s\n%s\n", arena_str(a, first), arena_str(a, second)));
	answer->body = line;
	return 0;
}

static void note_acme_wait(uint64_t ms)
{
	waited_ms += ms;
}

static void fill_with_ones(void *out, size_t n)
{
	memset(out, 1, n);
}

/* Uses the input both as the DNS provider's secret and as lego's log. */
static void fuzz_lego(struct acme acme, struct slice input)
{
	struct lego lego = { .hidden = { &(struct label){ "T", "a/b %41 token" }, 1 } };

	acme.account = "";
	(void)lego_prepare(&acme, &(struct lego_order){ "a", "p:s", input }, &lego, NULL);
	while (input.len)
		lego_take_line(&lego, slice_cut(&input, '\n'));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct arena arena;
	struct acme acme = { .exchange = answer_from_script,
			     .wait = note_acme_wait,
			     .random = fill_with_ones,
			     .arena = &arena,
			     .key = { 1 },
			     .now_s = NOW_S };
	struct acme_renewal r = { 0 };
	struct buf text;

	arena_init(&arena);
	buf_init(&text, RENEWAL_TEXT_MAX);
	script = (struct slice){ (const char *)data, size };
	waited_ms = 0;
	if (acme_renewal_parse(slice_cut(&script, '\n'), NOW_S, &r) < 0)
		acme.binding = (struct slice){ (const char *)data, size < 16 ? size : 16 };
	/* may fail on fuzzed input */
	(void)acme_order(&acme, "a.test", &r.progress, &text, &r.why);
	fuzz_require(waited_ms <= 4 * (uint64_t)ACME_POLL_MS);
	acme_renewal_count(&r, NOW_S, acme.told_s, 0);
	fuzz_require(r.next_s > NOW_S && r.next_s <= NOW_S + RENEWAL_TOLD_MAX_S);
	buf_reset(&text);
	acme_renewal_build(&r, &text);
	fuzz_require(!text.failed);
	fuzz_lego(acme, (struct slice){ (const char *)data, size });
	buf_done(&text);
	arena_done(&arena);
	return 0;
}
