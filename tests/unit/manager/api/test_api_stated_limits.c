/* The manual's table of sizes has the numbers that the code enforces. */
#include <string.h>
#include "api_fake.h"
#include "io/file.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/release.h"
#include "unit.h"

enum { PAGE_BYTES_MAX = 1 << 20, STREAMS_TRIED = 1000, THOUSAND = 1000 };

static struct api_fake fake;

static void check_stated(const char *text)
{
	struct buf page;

	buf_init(&page, PAGE_BYTES_MAX);
	const int is_stated =
		file_read("docs/reference/limits.md", PAGE_BYTES_MAX, &page, NULL) == 0 &&
		strstr(buf_str(&page), text);

	buf_done(&page);
	if (!is_stated)
		CHECK_STR("not in docs/reference/limits.md", text);
}

/* Returns how many streams the manager accepts. `asker` is "GROUP.PROCESS", or "" for an unknown
 * client. */
static int count_event_streams(const char *asker)
{
	int count = 0;

	api_fake_init(&fake);
	while (count < STREAMS_TRIED &&
	       api_fake_call(&fake, "GET", arena_printf(&fake.arena, "/events?asker=%s", asker),
			     NULL) == API_ALL_EVENTS)
		count++;
	api_fake_done(&fake);
	return count;
}

TEST(the_manual_states_how_many_streams_of_events_a_process_gets)
{
	const int all = count_event_streams(""), own = count_event_streams("7.7");
	struct arena a;

	arena_init(&a);
	check_stated(arena_printf(&a, "| Streams of events at a manager | %d; for one process %d |",
				  all, own));
	arena_done(&a);
}

TEST(the_manual_states_the_exact_sizes_of_secrets_configs_and_releases)
{
	struct arena a;

	arena_init(&a);
	check_stated(arena_printf(
		&a, "| A secret; a config | one byte less than %d KiB; than %d,%03d KiB",
		(SECRET_DATA_MAX + 1) >> 10, ((CONFIG_DATA_MAX + 1) >> 10) / THOUSAND,
		((CONFIG_DATA_MAX + 1) >> 10) % THOUSAND));
	check_stated(arena_printf(
		&a, "| %d,%03d, with the folders of read-only binds; %d GiB, and %d MiB of paths",
		RELEASE_FILES_MAX / THOUSAND, RELEASE_FILES_MAX % THOUSAND, RELEASE_BYTES_MAX >> 30,
		RELEASE_NAMES_MAX >> 20));
	arena_done(&a);
}
