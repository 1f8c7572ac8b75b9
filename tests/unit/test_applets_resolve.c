/* Time zones by their names. */
#include "applets/cli/resolve.h"
#include "cli_fake.h"
#include "model/settings.h"
#include "unit.h"

TEST(the_name_of_a_zone_becomes_the_last_line_of_its_file)
{
	static const struct {
		const char *name, *file, *result;
	} cases[] = {
		{ "Asia/Tokyo", "TZif2\n\1\nJST-9\n", "JST-9" },
		{ "Asia/Kyoto", NULL, "Asia/Kyoto" },
		{ "leapseconds", "text\n", "leapseconds" },
		{ "../../../etc/localtime", "TZif2\nJST-9\n", "../../../etc/localtime" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct labels labels = { &(struct label){ SCHEDULE_ZONE_LABEL, cases[i].name }, 1 };
		struct cli_fake f;

		cli_fake_init(&f, NULL);
		f.file = cases[i].file;
		resolve_zone(&f.cli, &labels);
		CHECK_STR(labels_get(&labels, SCHEDULE_ZONE_LABEL), cases[i].result);
		cli_fake_done(&f);
	}
}
