/* Uses the input as a destination's credentials, as a retention policy, and as restic's output. A
 * variable's name must be safe without quotes, because it goes into a shell script. */
#include "applets/manager/backups/retention.h"
#include "applets/daemon/transfer/backup/restic_output.h"
#include "base/id.h"
#include "codec/base64.h"
#include "fuzz.h"
#include "applets/lib/model/backup_origin.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = { (const char *)data, size };
	struct restic_credentials c = { 0 };
	struct arena a;
	struct restic_output output = { .arena = &a };
	struct retention_rules rules;
	uint64_t sum = 0;
	struct restic_origin origin = { 0 };
	struct buf text;

	arena_init(&a);
	buf_init(&text, JSON_TEXT_MAX);
	base64_encode(rest, &text);
	(void)restic_read_credentials(&a, arena_str(&a, rest), NULL, &c, NULL); /* any result */
	(void)restic_read_credentials(&a, "/backups", buf_str(&text), &c, NULL); /* any result */
	for (uint32_t i = 0; i < c.variables.count; i++) {
		const char *name = c.variables.items[i].key;

		fuzz_require(*name > '9' &&
			     !name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789")]);
	}
	if (retention_parse(arena_str(&a, rest), &rules, NULL) == 0) {
		for (int i = 0; i < RETENTION_RULES; i++)
			sum += rules.counts[i];
		fuzz_require(sum > 0 && sum <= RETENTION_MAX);
	}
	while (rest.len) {
		const struct slice line = slice_cut(&rest, '\n');

		backup_origin_parse_tag(&a, line, &origin);
		fuzz_require(name_is_valid(slice_of(backup_origin_name(&origin))));
		restic_output_take(&output, 0, line, 1);
		restic_output_take(&output, 1, line, 1);
		fuzz_require(!strchr(output.last.text, '\n'));
	}
	buf_done(&text);
	arena_done(&a);
	return 0;
}
