/* Implements log.h. Every process that writes to the log file may shorten it. The file may be
 * inherited; a process recognises a file of log_open by its flags: it is also open for reading. */
#include "io/log.h"
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/clock.h"
#include "io/output.h"

#define LEVEL_NAME "SWARMBOX_LOG_LEVEL"

enum {
	KINDS = 256,		/* two kinds may share an entry, and then share its limit */
	LAST_MAX = 200,		/* bytes kept of a suppressed line */
};

static struct kind {
	uint64_t paid_ms;	/* each line advances it by LOG_EVERY_MS; it may be LOG_BURST lines
				 * ahead */
	uint32_t left_out;
	enum log_level level;
	char last[LAST_MAX];	/* the newest suppressed line */
} kinds[KINDS];
static uint32_t left_out;	/* number of kinds with suppressed lines */

/* A ring: byte number n is at n % LOG_RECENT_MAX. */
static struct {
	char bytes[LOG_RECENT_MAX];
	uint64_t end;
} recent;

const char *const log_level_names[] = { "error", "warn", "info", "debug" };

enum { LEVEL_UNKNOWN = -1 };
static int level_now = LEVEL_UNKNOWN;

/* ---- the level ---------------------------------------------------------------------- */

int log_level_parse(struct slice text, enum log_level *level)
{
	for (int i = LOG_ERROR; i <= LOG_DEBUG; i++) {
		if (slice_is(text, log_level_names[i])) {
			*level = (enum log_level)i;
			return 0;
		}
	}
	return ERR_INVALID;
}

void log_set_level(enum log_level level)
{
	level_now = (int)level;
	(void)setenv(LEVEL_NAME, log_level_names[level], 1);	/* if this fails, the next program
								 * uses the default level */
}

enum log_level log_level_now(void)
{
	enum log_level level = LOG_INFO;
	const char *text;

	if (level_now == LEVEL_UNKNOWN) {
		text = getenv(LEVEL_NAME);
		if (text)
			(void)log_level_parse(slice_of(text), &level);	/* an unknown name leaves
									 * the default */
		level_now = (int)level;
	}
	return (enum log_level)level_now;
}

void log_place(char *place, size_t size)
{
	struct stat st;
	ssize_t n = fstat(STDERR_FILENO, &st) == 0 && S_ISREG(st.st_mode) ?
		readlink("/proc/self/fd/2", place, size - 1) : 0;

	if (n > 0)
		place[n] = '\0';
	else
		snprintf(place, size, getenv("JOURNAL_STREAM") ? "the system's journal" :
			 "standard error");
}

int log_is_discarded(void)
{
	struct stat own, null;

	return fstat(STDERR_FILENO, &own) == 0 && stat("/dev/null", &null) == 0 &&
	       S_ISCHR(own.st_mode) && own.st_rdev == null.st_rdev;
}

/* ---- lines -------------------------------------------------------------------------- */

/* Keeps the newer half, from the beginning of a line. */
static void shorten_file(size_t size)
{
	char *text = mem_new(LOG_FILE_MAX / 2), *from;
	ssize_t n = pread(STDERR_FILENO, text, LOG_FILE_MAX / 2, (off_t)(size - LOG_FILE_MAX / 2));

	from = n > 0 ? memchr(text, '\n', (size_t)n) : NULL;
	if (from && ftruncate(STDERR_FILENO, 0) == 0)
		(void)!write(STDERR_FILENO, from + 1, (size_t)(text + n - from - 1));
	mem_free(text);
}

static void shorten_if_long(void)
{
	int flags = fcntl(STDERR_FILENO, F_GETFL);
	struct stat st;

	if (flags < 0 || (flags & O_ACCMODE) != O_RDWR || !(flags & O_APPEND) ||
	    fstat(STDERR_FILENO, &st) < 0 || !S_ISREG(st.st_mode) || st.st_size <= LOG_FILE_MAX)
		return;
	shorten_file((size_t)st.st_size);
}

int log_open(const char *path, struct errmsg *msg)
{
	int fd = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	int err = 0;

	if (fd < 0 || dup2(fd, STDOUT_FILENO) < 0 || dup2(fd, STDERR_FILENO) < 0)
		err = errmsg_set(msg, ERR_IO, "%s: %s", path, strerror(errno));
	if (fd > STDERR_FILENO)
		close(fd);
	shorten_if_long();	/* a program that cannot start writes no line that does this */
	return err;
}

/* Writes "2026-11-24T00:22:22.123Z info ". Returns its length. */
static size_t write_head(char *out, size_t size, enum log_level level)
{
	int64_t now_ns = clock_wall_ns();
	time_t seconds = (time_t)(now_ns / 1000000000);
	struct tm t;

	gmtime_r(&seconds, &t);
	return (size_t)snprintf(out, size, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ %-5s ",
		t.tm_year + 1900, t.tm_mon + 1, t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec,
		(int)(now_ns / 1000000 % 1000), log_level_names[level]);
}

static void keep_recent(struct slice line)
{
	for (size_t i = 0; i < line.len; i++)
		recent.bytes[recent.end++ % LOG_RECENT_MAX] = line.data[i];
}

void log_recent(struct buf *out)
{
	uint64_t at = recent.end > LOG_RECENT_MAX ? recent.end - LOG_RECENT_MAX : 0;

	if (at > 0) {	/* begin with a complete line */
		while (recent.bytes[at % LOG_RECENT_MAX] != '\n')
			at++;
		at++;
	}
	for (; at < recent.end; at++)
		buf_add_char(out, recent.bytes[at % LOG_RECENT_MAX]);
}

static void write_line(enum log_level level, struct slice text)
{
	char line[LOG_LINE_MAX];
	size_t n, room;

	n = write_head(line, sizeof(line), level);
	room = sizeof(line) - n - 1;
	for (; text.len && room; room--)
		line[n++] = slice_cut_shown(&text);
	line[n++] = '\n';
	keep_recent((struct slice){ line, n });
	/* A single write, so that lines of two processes do not mix. If the disk is full, the line
	 * is lost. */
	if (output_write(OUTPUT_ERR, (struct slice){ line, n }) < 0)
		return;
	shorten_if_long();
}

/* Returns 1 if a line may be written now. */
static int may_write_line(struct kind *k, uint64_t now_ms)
{
	if (k->paid_ms < now_ms)
		k->paid_ms = now_ms;
	if (k->paid_ms + LOG_EVERY_MS > now_ms + (uint64_t)LOG_BURST * LOG_EVERY_MS)
		return 0;
	k->paid_ms += LOG_EVERY_MS;
	return 1;
}

static void tell_left_out(struct kind *k, uint64_t now_ms)
{
	char text[LAST_MAX + 40];

	if (k->left_out == 0 || !may_write_line(k, now_ms))
		return;
	snprintf(text, sizeof(text), k->left_out > 1 ? "%s (%u more like this)" : "%s", k->last,
		 k->left_out - 1);
	k->left_out = 0;
	left_out--;
	write_line(k->level, slice_of(text));
}

void log_settle(void)
{
	uint64_t now_ms = left_out ? clock_now_ms() : 0;

	for (int i = 0; i < KINDS && left_out; i++)
		tell_left_out(&kinds[i], now_ms);
}

void log_write(enum log_level level, uint64_t kind, struct slice text)
{
	struct kind *k = &kinds[kind % KINDS];
	uint64_t now_ms;

	if (level > log_level_now())
		return;
	now_ms = clock_now_ms();
	tell_left_out(k, now_ms);
	if (level == LOG_DEBUG || kind == LOG_KIND_UNLIMITED ||
	    (k->left_out == 0 && may_write_line(k, now_ms))) {
		write_line(level, text);
		return;
	}
	left_out += k->left_out == 0;
	k->left_out++;
	k->level = level;
	snprintf(k->last, sizeof(k->last), "%.*s", SLICE_ARGS(text));
}

void log_printf(enum log_level level, const char *format, ...)
{
	char text[LOG_LINE_MAX];
	va_list args;

	if (level > log_level_now())
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	/* For the format "%s", the text itself is the kind. */
	log_write(level, effects_log_kind(strcmp(format, "%s") == 0 ? text : format),
		  slice_of(text));
}
