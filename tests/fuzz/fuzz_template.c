/* template_run ends in time for all templates; errors are one line. The first line is the data. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "codec/template.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct slice look_up_own_name(void *context, struct slice function, struct slice name)
{
	(void)context;
	return slice_is(function, "config") ? (struct slice){ NULL, 0 } : name;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice text = { (const char *)data, size }, first = slice_cut(&text, '\n');
	struct template_data values = { .missing = size % 2 ? TEMPLATE_MISSING_EMPTY :
					TEMPLATE_MISSING_FAILS };
	struct errmsg msg = { { 0 } };
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 1 << 16);
	if (json_parse(&a, first, &values.dot, &msg) == 0) {
		values.lookup = size % 2 ? look_up_own_name : NULL;
		if (template_run(&a, text, &values, &out, &msg) < 0)
			fuzz_require(slice_has_prefix(slice_of(msg.text), "template: ") &&
				     !strchr(msg.text, '\n'));
		else
			fuzz_require(!out.failed);
	}
	buf_done(&out);
	arena_done(&a);
	return 0;
}
