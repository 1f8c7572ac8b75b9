/* The input is an engine's log stream. The lines must not depend on how the stream is split, and no
 * text may remain buffered at the end. The first byte chooses the client's options, and the second
 * the size of the pieces. */
#include <stdint.h>
#include "applets/manager/api/streams/log_lines.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int read_log(unsigned options, struct slice in, size_t step, struct buf *out)
{
	struct log_output to = { .out = out,
				 .timestamps = options & 1,
				 .details = options & 2,
				 .is_raw = options & 4,
				 .is_brief = options & 8 };
	struct log_position at = { .has_begun = false };
	struct log_lines *r = log_lines_new(&to, &at, "task=1 ", to.details && (options & 16));
	int err = 0;

	buf_init(out, SIZE_MAX / 2);
	for (; in.len && err == 0; in = slice_skip(in, in.len < step ? in.len : step))
		err = log_lines_feed(r, (struct slice){ in.data, in.len < step ? in.len : step });
	log_lines_finish(r);
	fuzz_require(to.held_bytes == 0);
	log_lines_free(r);
	return err;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf whole, cut;

	/* Skip large inputs: a log frame of more than 64 KiB is read in parts, so its lines depend
	 * on how the stream is split. */
	if (size < 2 || size > 64 << 10)
		return 0;
	const struct slice in = { (const char *)data + 2, size - 2 };

	fuzz_require(read_log(data[0], in, size, &whole) ==
		     read_log(data[0], in, 1 + (size_t)data[1], &cut));
	fuzz_require(slice_equal(buf_slice(&whole), buf_slice(&cut)));
	buf_done(&whole);
	buf_done(&cut);
	return 0;
}
