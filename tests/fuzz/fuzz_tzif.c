/* Uses the input as a time zone's file, and as a zone's text. In each accepted zone, a daily
 * schedule must have a next time. */
#include <stdint.h>

#include "base/cron.h"
#include "base/timefmt.h"
#include "codec/tzif.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_zone(struct slice zone)
{
	const int64_t now_ns = 1802660400 * SECOND_NS;
	struct cron daily;

	if (cron_parse(SLICE("0 3 * * *"), zone, &daily, nullptr) == 0)
		fuzz_require(cron_next(&daily, now_ns) > now_ns);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct slice input = { (const char *)data, size };
	struct buf zone;

	try_zone(input);
	buf_init(&zone, 65536);
	if (tzif_write_zone(input, &zone) == 0)
		try_zone(buf_slice(&zone));
	buf_done(&zone);
	return 0;
}
