/* Uses the input as a spool of the request log, and as a node's entries. A valid line must name a
 * plain file. For any line, the commands must print one line without control characters. */
#include <stdint.h>
#include "applets/lib/cli/request_printer.h"
#include "applets/lib/routes/latency.h"
#include "applets/lib/routes/request_log.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void print_fuzzed_entry(struct slice entry, bool as_json)
{
	struct buf out;

	buf_init(&out, SIZE_MAX / 2);
	if (request_printer_write(entry, "h1", as_json, &out)) {
		for (size_t i = 0; i + 1 < out.len; i++)
			fuzz_require(!slice_control(slice_skip(buf_slice(&out), i)));
	}
	buf_done(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	for (struct slice rest = { (const char *)data, size }; rest.len;) {
		struct spooled_request r = { .entry = slice_cut(&rest, '\n') };
		const struct latency h = latency_parse(r.entry);

		fuzz_require(latency_percentile_ms(&h, 95) <=
			     latency_bounds_ms[LATENCY_BUCKETS - 2]);
		if (request_log_parse_spooled(r.entry, &r)) {
			fuzz_require(r.series < REQUEST_SERIES);
			fuzz_require(slice_find(r.log_id, '/') == ID_LEN);
		}
		print_fuzzed_entry(r.entry, false);
		print_fuzzed_entry(r.entry, true);
	}
	return 0;
}
