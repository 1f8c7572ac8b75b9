/* The input has three lines: a URL, a proxy's address and its exceptions (NO_PROXY). No value that
 * goes into a request may contain a line break. */
#include <stdint.h>
#include <string.h>
#include "fuzz.h"
#include "http/proxy.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *address, *exceptions;

static const char *get_fuzzed_variable(const char *name)
{
	return strcmp(name, "NO_PROXY") == 0 ? exceptions : address;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = { (const char *)data, size };
	struct errmsg msg = { "" };
	struct proxy p = { .name = NULL };
	struct proxy_url to;
	struct arena a;
	const char *url;

	arena_init(&a);
	url = arena_str(&a, slice_cut(&rest, '\n'));
	address = arena_str(&a, slice_cut(&rest, '\n'));
	exceptions = arena_str(&a, rest);
	if (proxy_split_url(&a, url, &to, &msg) == 0 &&
	    proxy_choose(&a, &to, get_fuzzed_variable, &p, &msg) == 0) {
		fuzz_require(to.port && *to.name && !strpbrk(to.host_and_port, " \r\n"));
		fuzz_require(!*p.headers || strcmp(strpbrk(p.headers, "\r\n"), "\r\n") == 0);
		fuzz_require(!p.name || (p.port && !proxy_is_excepted(slice_of(exceptions), &to)));
	} else {
		fuzz_require(*msg.text);
	}
	arena_done(&a);
	return 0;
}
