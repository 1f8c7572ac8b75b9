/* Implements io/helper_problems.h. A confined helper can neither replace nor truncate the file, so
 * it overwrites the whole list in place, and ends it with a NUL. The file begins with the last
 * heartbeat. */
#include "applets/lib/io/helper_problems.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "applets/lib/io/helper.h"

enum { BEAT_MS = 4000, LIST_AT_BYTE = sizeof(uint64_t) };

static struct problems own_problems;
static int problems_fd = -1;

static void name_problems_file(const char *netmap, const char *applet, char path[HELPER_PATH_MAX])
{
	/* the buffer is large enough */
	(void)snprintf(path, HELPER_PATH_MAX, "%s.%s.problems", netmap, applet);
}

static bool store_own_problems(uint64_t changes_before)
{
	struct buf lines;

	if (own_problems.changes == changes_before)
		return false;
	buf_init(&lines, PROBLEMS_TEXT_MAX);
	problems_write(&own_problems, &lines);
	if (problems_fd >= 0) /* if the write fails, the next change rewrites the list */
		(void)!pwrite(problems_fd, buf_str(&lines), lines.len + 1, LIST_AT_BYTE);
	buf_done(&lines);
	return true;
}

void helper_problems_open(const char *netmap, const char *applet)
{
	char path[HELPER_PATH_MAX];

	name_problems_file(netmap, applet, path);
	(void)unlink(path); /* it may not exist */
	if (problems_fd >= 0)
		close(problems_fd);
	problems_fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	(void)store_own_problems(0);
}

bool helper_problem_set(enum problem_kind kind, const char *subject, const char *detail)
{
	uint64_t changes = own_problems.changes;

	problems_set(&own_problems, kind, subject, detail);
	return store_own_problems(changes);
}

bool helper_problem_clear(enum problem_kind kind, const char *subject)
{
	uint64_t changes = own_problems.changes;

	problems_clear(&own_problems, kind, subject);
	return store_own_problems(changes);
}

static void store_beats(uint64_t beats)
{
	/* after one success, this needs no new disk space */
	(void)!pwrite(problems_fd, &beats, sizeof(beats), 0);
}

void helper_problems_pause(void)
{
	if (problems_fd >= 0)
		store_beats(0);
}

static void on_beat_due(struct loop_timer *t)
{
	store_beats(loop_now_ms(t->context) + 1);
	loop_timer_set(t->context, t, loop_now_ms(t->context) + BEAT_MS);
}

void helper_problems_beat(struct loop *l)
{
	static struct loop_timer timer = { .call = on_beat_due };

	if (problems_fd < 0 || timer.context)
		return;
	timer.context = l;
	on_beat_due(&timer);
}

uint64_t helper_problems_read(const char *netmap, const char *applet, struct buf *lines)
{
	char path[HELPER_PATH_MAX];
	uint64_t beats = 0;
	struct buf text;

	name_problems_file(netmap, applet, path);
	buf_init(&text, PROBLEMS_TEXT_MAX);
	if (file_read(path, PROBLEMS_TEXT_MAX, &text, NULL) == 0 && text.len >= LIST_AT_BYTE) {
		struct slice rest = { text.data + LIST_AT_BYTE, text.len - LIST_AT_BYTE };

		memcpy(&beats, text.data, sizeof(beats));
		buf_add_slice(lines, slice_cut(&rest, '\0'));
		buf_add_char(lines, '\n');
	}
	buf_done(&text);
	return beats;
}
