/* What a client receives when another node's answer is relayed to it. */
#include "http/relayed.h"
#include "unit.h"

static void check_relayed(const char *answer, const char *expected)
{
	for (size_t cut = 0; cut <= strlen(answer); cut++) {
		struct relayed r;

		relayed_init(&r, 1000);
		CHECK_INT(relayed_feed(&r, (struct slice){ answer, cut }), 0);
		CHECK_INT(relayed_feed(&r, slice_of(answer + cut)), 0);
		relayed_end(&r, 502, "gone");
		CHECK_STR(buf_str(&r.out), expected);
		relayed_done(&r);
	}
}

TEST(a_relayed_answer_ends_the_connection_and_redirects_nowhere)
{
	check_relayed("HTTP/1.1 307 X\r\nconnection: keep-alive\r\nLocation: /\r\nA: b\r\n\r\nc",
		      "HTTP/1.1 307 X\r\nA: b\r\nConnection: close\r\n\r\nc");
	check_relayed("HTTP/1.1 103 X\r\n\r\nHTTP/1.1 200 OK\r\n\r\n",
		      "HTTP/1.1 103 X\r\nConnection: close\r\n\r\n"
		      "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n");
	check_relayed("HTTP/1.1 101 UPGRADED\r\n\r\nraw",
		      "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\n\r\nraw");
}

TEST(a_relayed_answer_that_is_no_http_or_too_long_becomes_an_error)
{
	static const char much[300] = "";
	struct relayed r;

	relayed_init(&r, 200);
	CHECK(relayed_feed(&r, SLICE("hello\r\n\r\n")) < 0);
	relayed_end(&r, 502, "gone");
	CHECK(slice_has_prefix(buf_slice(&r.out), "HTTP/1.1 502 "));
	CHECK(strstr(buf_str(&r.out), "{\"message\":\"gone\"}"));
	CHECK(relayed_feed(&r, (struct slice){ much, sizeof(much) }) < 0);
	relayed_done(&r);
}
