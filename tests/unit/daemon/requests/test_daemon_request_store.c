/* The request log on the disk: its order, its limits, and damage. */
#include <signal.h>
#include <sys/resource.h>
#include "applets/daemon/requests/request_store.h"
#include "base/strings.h"
#include "base/timefmt.h"
#include "docker/logmux.h"
#include "golden.h"
#include "io/dir.h"
#include "io/file.h"
#include "scratch.h"
#include "unit.h"

#define WEB	   "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define API	   "aaaaaaaaaaaaaaabbbbbbbbbb" /* in the same space of the store as WEB */
#define BLOG	   "ccccccccccccccccccccccccc"
#define FIRST_FILE WEB ".0.0000000000"

enum { FLOOD_ENTRIES = 1000, FLOOD_PADDING = 1000 };

static char folder[SCRATCH_PATH];
static struct request_store store;
static struct arena arena;
static struct buf spool, text;
static struct effect_requests page;

static void end_store_test(void)
{
	request_store_done(&store);
	arena_done(&arena);
	buf_done(&spool);
	buf_done(&text);
	scratch_remove(folder);
}

static void begin_store_test(void)
{
	scratch_make(folder);
	arena_init(&arena);
	store = (struct request_store){ arena_printf(&arena, "%s/requests", folder),
					.is_complete = true };
	map_set(&store.spaces, request_log_space_of(SLICE(WEB)), nullptr);
	map_set(&store.spaces, request_log_space_of(SLICE(BLOG)), nullptr);
	buf_init(&spool, SIZE_MAX / 2);
	buf_init(&text, SIZE_MAX / 2);
	unit_after_test(end_store_test);
}

/* The entry's time is its number, in seconds. */
static void spool_entry(const char *service, enum request_series series, int number, int padding)
{
	request_log_begin_spooled(service, series, &spool);
	request_log_begin_entry(number * SECOND_NS, &spool);
	buf_printf(&spool, ",\"n\":%d%*s}\n", number, padding, "");
}

static int store_spool(void)
{
	const int err = request_store_add(&store, buf_slice(&spool), nullptr);

	buf_reset(&spool);
	return err;
}

static void store_entry(const char *service, enum request_series series, int number)
{
	spool_entry(service, series, number, 0);
	CHECK_INT(store_spool(), 0);
}

static void store_flood(const char *service, int first, int megabytes)
{
	for (int i = 0; i < megabytes * FLOOD_ENTRIES; i++) {
		spool_entry(service, REQUESTS_ORDINARY, first + i, FLOOD_PADDING);
		if (i % FLOOD_ENTRIES == FLOOD_ENTRIES - 1)
			CHECK_INT(store_spool(), 0);
	}
}

/* Reads on to the end, and returns each entry's last value, followed by a blank. */
static const char *read_further(void)
{
	struct event_requests answer = {};
	enum logmux_stream stream;
	struct logmux mux;
	struct slice line;
	struct buf frames;

	buf_init(&frames, SIZE_MAX / 2);
	while (!answer.is_end &&
	       request_store_read(&store, &page, &frames, &answer, nullptr) == 0) {
		page.at = answer.next;
		page.has_tail = false;
	}
	page.is_past = false;
	logmux_init(&mux, 0);
	buf_reset(&text);
	for (struct slice rest = buf_slice(&frames);
	     logmux_next(&mux, &rest, &stream, &line) > 0;) {
		const char *value = (const char *)memrchr(line.data, ':', line.len) + 1;

		buf_printf(&text, "%.*s ", (int)strcspn(value, " }"), value);
	}
	buf_done(&frames);
	return answer.is_end ? buf_str(&text) : "an error";
}

static const char *read_log(struct effect_requests from)
{
	page = from;
	page.is_past = true;
	return read_further();
}

static uint64_t bytes_of_files(const char *prefix)
{
	struct strings names;
	uint64_t bytes = 0;
	struct stat st;

	(void)dir_list(&arena, store.folder, &names, nullptr); /* an error leaves the list empty */
	for (uint32_t i = 0; i < names.count; i++) {
		if (slice_has_prefix(slice_of(names.items[i]), prefix) &&
		    stat(scratch_file(store.folder, names.items[i]), &st) == 0)
			bytes += (uint64_t)st.st_size;
	}
	return bytes;
}

#define READ(...) read_log((struct effect_requests){ .log_id = __VA_ARGS__ })

TEST(both_series_of_one_service_come_in_order_of_time)
{
	begin_store_test();
	CHECK_STR(READ(WEB), "");
	for (int i = 1; i <= 6; i++)
		store_entry(i == 4 ? API : WEB, i % 3 ? REQUESTS_ORDINARY : REQUESTS_NOTABLE, i);
	CHECK_STR(READ(WEB), "1 2 3 5 6 ");
	CHECK_STR(READ(WEB, .since_ns = 3 * SECOND_NS), "3 5 6 ");
	CHECK_STR(READ(WEB, .has_tail = true, .tail = 1), "5 6 ");
	CHECK_STR(READ(WEB, .has_tail = true), "");
	store_entry(WEB, REQUESTS_NOTABLE, 7);
	CHECK_STR(read_further(), "7 ");
}

TEST(a_log_of_many_pages_and_files_comes_whole)
{
	begin_store_test();
	store_flood(WEB, 1, 2);
	for (int tail = 0; tail <= 1200; tail += 1200) {
		struct slice rest =
			slice_of(READ(WEB, .has_tail = tail > 0, .tail = (uint64_t)tail));

		for (int i = tail ? 2001 - tail : 1; i <= 2000; i++)
			CHECK(slice_is(slice_word(&rest), arena_printf(&arena, "%d", i)));
		CHECK(!slice_word(&rest).len);
	}
}

TEST(a_flood_stays_in_its_projects_space_and_spares_errors_and_other_services)
{
	begin_store_test();
	store_entry(WEB, REQUESTS_NOTABLE, 1);
	store_entry(API, REQUESTS_ORDINARY, 2);
	store_flood(BLOG, 3, 7);
	const uint64_t blog_bytes = bytes_of_files(BLOG);

	store_flood(WEB, 3, 12);
	CHECK(slice_has_prefix(slice_of(READ(WEB)), "1 ") && strstr(buf_str(&text), " 12002 "));
	CHECK_STR(READ(API), "2 ");
	store_flood(API, 3, 7);
	const uint64_t bytes = bytes_of_files(WEB) + bytes_of_files(API);

	CHECK(bytes <= REQUEST_STORE_PROJECT_BYTES);
	CHECK(bytes > REQUEST_STORE_PROJECT_BYTES - (2 * REQUEST_STORE_FILE_BYTES));
	CHECK_INT(bytes_of_files(BLOG), blog_bytes);
}

TEST(a_reader_whose_file_was_dropped_continues_with_the_oldest_entry)
{
	begin_store_test();
	store_entry(WEB, REQUESTS_ORDINARY, 1);
	CHECK_STR(READ(WEB), "1 ");
	store_flood(WEB, 2, 11);
	const char *followed = arena_str(&arena, slice_of(read_further()));

	CHECK(strcmp(followed, READ(WEB)) == 0 && strstr(followed, " 11001 "));
}

TEST(torn_lines_and_zeros_hide_no_other_entry)
{
	static const char zeros[(2 * REQUEST_STORE_PAGE_BYTES) + 5];

	begin_store_test();
	store_entry(WEB, REQUESTS_NOTABLE, 1);
	const char *path = arena_printf(&arena, "%s/" FIRST_FILE, store.folder);

	CHECK_INT(file_append(path, SLICE("{\"time\":\"2027-01-01T00:00:00Z\",\"a\":\"}"), nullptr),
		  0);
	CHECK_STR(READ(WEB), "1 ");
	store_entry(WEB, REQUESTS_NOTABLE, 2);
	CHECK_INT(file_append(path, (struct slice){ zeros, sizeof(zeros) }, nullptr), 0);
	store_entry(WEB, REQUESTS_NOTABLE, 3);
	CHECK_STR(read_further(), "2 3 ");
	CHECK_STR(READ(WEB), "1 2 3 ");
}

TEST(a_full_disk_loses_entries_and_the_log_counts_them)
{
	struct rlimit limit;

	begin_store_test();
	store_entry(WEB, REQUESTS_NOTABLE, 11);
	CHECK_INT(getrlimit(RLIMIT_FSIZE, &limit), 0);
	for (int i = 12; i <= 15; i++)
		spool_entry(WEB, REQUESTS_NOTABLE, i, 0);
	void (*const handler)(int) = signal(SIGXFSZ, SIG_IGN);
	const struct rlimit full = { (2 * bytes_of_files(WEB)) + 9, limit.rlim_max };

	CHECK_INT(setrlimit(RLIMIT_FSIZE, &full), 0);
	const int err = store_spool();

	CHECK_INT(setrlimit(RLIMIT_FSIZE, &limit), 0);
	CHECK(signal(SIGXFSZ, handler) != SIG_ERR && err < 0);
	CHECK_STR(READ(WEB), "11 12 3 "); /* "dropped":3 */
	store_entry(WEB, REQUESTS_NOTABLE, 16);
	CHECK_STR(READ(WEB), "11 12 3 16 ");
}

TEST(only_a_complete_netmap_deletes_a_missing_space)
{
	begin_store_test();
	store_entry(WEB, REQUESTS_NOTABLE, 1);
	store_entry(BLOG, REQUESTS_NOTABLE, 2);
	map_remove(&store.spaces, request_log_space_of(SLICE(WEB)));
	store.is_complete = false;
	store_entry(WEB, REQUESTS_NOTABLE, 3);
	CHECK(request_store_sweep(&store));
	CHECK_STR(READ(WEB), "1 3 ");
	store.is_complete = true;
	CHECK(request_store_sweep(&store));
	store_entry(WEB, REQUESTS_NOTABLE, 4);
	CHECK_INT(scratch_count(store.folder, WEB, nullptr), 0);
	CHECK_STR(READ(BLOG), "2 ");
}

TEST(an_invalid_spool_creates_no_file)
{
	begin_store_test();
	store.is_complete = false;
	spool_entry("../aaaaaaaaaaaaaaaaaaaaaa", REQUESTS_NOTABLE, 1, 0);
	spool_entry(WEB, REQUEST_SERIES, 1, 0);
	spool_entry(WEB, REQUESTS_NOTABLE, 1, REQUEST_LOG_ENTRY_MAX);
	buf_add_str(&spool,
		    WEB " 0 {\"time\":\"2027-01-01T00:00:00Z\",\"a\":\"\033\"}\n" WEB " 0 {");
	CHECK_INT(store_spool(), 0);
	CHECK_INT(scratch_count(folder, "requests", nullptr) + scratch_count(folder, "a", nullptr),
		  0);
}

TEST(the_golden_spool_gives_the_golden_file_and_that_is_read)
{
	begin_store_test();
	CHECK_INT(request_store_add(&store, golden_read("level-8/requests.spool"), nullptr), 0);
	CHECK_INT(file_read(scratch_file(store.folder, FIRST_FILE), GOLDEN_MAX, &text, nullptr), 0);
	golden_check("level-8/requests/" FIRST_FILE, buf_slice(&text));
	store.folder = GOLDEN "level-8/requests";
	CHECK_STR(READ(WEB),
		  "\"\" \"\" 7 "); /* two errors' names, and a number of dropped entries */
}
