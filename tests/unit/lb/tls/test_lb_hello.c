/* The server's name in a ClientHello. */
#include "applets/lb/tls/client_hello.h"
#include "unit.h"

/* With an empty extension, and the name "A.test." */
static const char hello[] = "\1\0\0\x3f\3\3rrrrrrrrrrrrrrrrrrrrrrrrrrrrrrrr\0\0\2\xc0\x2b\1\0"
			    "\0\x14\0\x17\0\0\0\0\0\x0c\0\x0a\0\0\7A.test.";

static void add_hello_record(struct buf *out, size_t from, size_t to)
{
	buf_add(out, (char[]){ 22, 3, 1, 0, (char)(to - from) }, 5);
	buf_add(out, hello + from, to - from);
}

TEST(a_name_is_found_however_records_and_reads_split_the_hello)
{
	char host[ROUTE_HOST_MAX];
	struct buf in, scratch;
	int wrong = 0;

	buf_init(&in, CLIENT_HELLO_MAX);
	buf_init(&scratch, CLIENT_HELLO_MAX);
	for (size_t split = 1; split < sizeof(hello) - 1; split++) {
		buf_reset(&in);
		add_hello_record(&in, 0, split);
		add_hello_record(&in, split, sizeof(hello) - 1);
		for (size_t n = 0; n < in.len; n++)
			wrong += client_hello_find_name((struct slice){ in.data, n }, &scratch,
							host) != ERR_MORE;
		wrong += client_hello_find_name(
				 (struct slice){ unit_guard(in.data, in.len), in.len }, &scratch,
				 host) != 6 ||
			 memcmp(host, "a.test", 6) != 0;
	}
	buf_done(&in);
	buf_done(&scratch);
	CHECK_INT(wrong, 0);
}

TEST(another_protocol_and_an_endless_hello_are_refused)
{
	static char endless[CLIENT_HELLO_MAX] = "\x16\3\1\xff\xff";
	char host[ROUTE_HOST_MAX];
	struct buf scratch;

	buf_init(&scratch, CLIENT_HELLO_MAX);
	CHECK_INT(client_hello_find_name(SLICE("G"), &scratch, host), ERR_INVALID);
	CHECK_INT(client_hello_find_name((struct slice){ endless, CLIENT_HELLO_MAX - 1 }, &scratch,
					 host),
		  ERR_MORE);
	CHECK_INT(
		client_hello_find_name((struct slice){ endless, CLIENT_HELLO_MAX }, &scratch, host),
		ERR_INVALID);
}
