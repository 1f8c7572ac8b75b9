/* Log lines that somebody else can cause repeatedly: they do not fill the log, but are not
 * suppressed completely. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "base/slice.h"
#include "io/log.h"
#include "io_clock.h"
#include "scratch.h"
#include "unit.h"
#include "unit_text.h"

struct logged {
	char folder[SCRATCH_PATH];
	int out, err;		/* of the process itself */
};

static void log_begin(struct logged *l)
{
	scratch_make(l->folder);
	l->out = dup(STDOUT_FILENO);
	l->err = dup(STDERR_FILENO);
	if (log_open(scratch_file(l->folder, "log"), NULL) < 0)
		abort();
}

/* Returns the file's content, followed by a NUL. */
static char *read_logged(struct logged *l, size_t *len)
{
	char *text, *bytes;

	(void)dup2(l->out, STDOUT_FILENO);
	(void)dup2(l->err, STDERR_FILENO);
	close(l->out);
	close(l->err);
	bytes = scratch_read(scratch_file(l->folder, "log"), len);
	text = calloc(1, *len + 1);
	memcpy(text, bytes, *len);
	free(bytes);
	scratch_remove(l->folder);
	return text;
}

TEST(only_a_log_to_dev_null_is_discarded)
{
	struct logged l;
	size_t len;

	log_begin(&l);
	const int of_file = log_is_discarded();
	const int err = log_open("/dev/null", NULL);
	const int of_null = log_is_discarded();

	free(read_logged(&l, &len));
	CHECK_INT(err, 0);
	CHECK_INT(of_file, 0);
	CHECK_INT(of_null, 1);
}

TEST(lines_of_one_kind_are_limited_and_others_are_written)
{
	struct logged l;
	size_t len;
	char *text;

	log_begin(&l);
	io_clock_stop();
	for (int i = 0; i < 1000; i++)
		log_printf(LOG_WARNING, "node %d says nonsense", i);
	log_printf(LOG_WARNING, "another kind");
	io_clock_resume();
	text = read_logged(&l, &len);
	CHECK(unit_count(text, "says nonsense") <= LOG_BURST + 1);
	CHECK(unit_count(text, "says nonsense") >= LOG_BURST - 1);
	CHECK(strstr(text, "node 0 says nonsense"));
	CHECK_INT(unit_count(text, "another kind"), 1);
	free(text);
}

TEST(the_last_suppressed_line_is_printed_with_the_count)
{
	struct logged l;
	size_t len;
	char *text;

	log_begin(&l);
	io_clock_stop();
	for (int i = 1; i <= LOG_BURST + 5; i++)
		log_printf(LOG_WARNING, "told later: %d", i);
	for (int i = 0; i < 12; i++) {	/* slightly more than LOG_EVERY_MS */
		io_clock_advance(100);
		log_settle();
	}
	io_clock_resume();
	text = read_logged(&l, &len);
	CHECK(strstr(text, "told later: 15 (4 more like this)"));
	CHECK_INT(unit_count(text, "told later"), LOG_BURST + 1);
	free(text);
}

TEST(the_newer_half_of_a_log_file_is_kept)
{
	enum { LINE = 1900 };
	static char line[LINE];
	struct logged l;
	size_t len;
	char *text;

	memset(line, 'a', sizeof(line));
	log_begin(&l);
	for (uint64_t kind = 0; kind < 2 * LOG_FILE_MAX / LINE; kind++) {
		memcpy(line, kind == 0 ? "oldest" : "newest", 6);
		log_write(LOG_INFO, kind, (struct slice){ line, LINE });
	}
	text = read_logged(&l, &len);
	CHECK(len > LOG_FILE_MAX / 4 && len <= LOG_FILE_MAX + LOG_LINE_MAX);
	CHECK(!strstr(text, "oldest") && strstr(text, "newest"));
	CHECK(memcmp(text, "20", 2) == 0 && text[len - 1] == '\n');
	free(text);
}
