/* log.h - writes one line for each event to stderr. I/O.
 *
 *	2026-11-24T00:22:22.123Z info  text
 *
 * Callers must keep secrets out of the text. Control characters become '?', so that no text from
 * outside can forge a line. A line that cannot be written is dropped.
 *
 * Events that others can repeat must not fill the log. Lines with the same format are one kind. Of
 * each kind LOG_BURST lines are written at once, and then one in LOG_EVERY_MS: the newest
 * suppressed line, with the number of the others: "TEXT (41 more like this)". Only the audit log's
 * entries have LOG_KIND_UNLIMITED.
 *
 * Lines of LOG_DEBUG are written only if the level asks for them, and then all of them.
 *
 * A log file that log_open opened is cut to its newer half when it exceeds LOG_FILE_MAX: it shares
 * a small file system with the netmap.
 */
#ifndef SB_IO_LOG_H
#define SB_IO_LOG_H
#include "base/buf.h"
#include "base/err.h"
#include "base/log_level.h"
#include "base/slice.h"

enum {
	LOG_LINE_MAX = 2048,	/* longer lines are cut; an errmsg with its context fits */
	LOG_BURST = 10,
	LOG_EVERY_MS = 1000,
	LOG_FILE_MAX = 1 << 20,
	LOG_RECENT_MAX = 64 << 10,	/* bytes kept for log_recent */
};

/* "error", "warn", "info", "debug", as in docker. */
extern const char *const log_level_names[];
/* Finds a level by its name. ERR_INVALID: unknown. */
int log_level_parse(struct slice text, enum log_level *level);
/* Sets the level: less important lines are dropped before they are formatted. The level is LOG_INFO
 * at first, or that of the environment variable SWARMBOX_LOG_LEVEL. log_set_level changes the
 * variable as well, so that the level outlives an exec. */
void log_set_level(enum log_level level);
enum log_level log_level_now(void);

/* Redirects stdout and stderr to the end of the file, also for programs that this process starts.
 * ERR_IO with msg. */
int log_open(const char *path, struct errmsg *msg);
/* Returns 1 if stderr is /dev/null. */
int log_is_discarded(void);
/* Writes a line. kind: from effects_log_kind (base/log_level.h). */
void log_write(enum log_level level, uint64_t kind, struct slice text);
/* Formats and writes a line (printf rules). */
void log_printf(enum log_level level, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Writes into `place` where stderr goes, in words for the user: a file's path, "the journal",
 * ... */
void log_place(char *place, size_t size);
/* Appends the newest lines that this process has written to out, at most LOG_RECENT_MAX bytes. */
void log_recent(struct buf *out);
/* Writes the suppressed lines that are due. Call it from time to time. */
void log_settle(void);
#endif
