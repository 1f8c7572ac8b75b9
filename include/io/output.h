/* output.h - the one writer of text to standard output and standard error. I/O.
 *
 * Logs, labels and names come from others, and a control sequence in them could retitle the user's
 * terminal, fill its clipboard or forge lines. So all text for a terminal passes codec/escapes.h.
 * A pipe or a file gets the bytes unchanged. tools/tidy refuses printf and its kin elsewhere.
 *
 * `to` is OUTPUT_OUT or OUTPUT_ERR. Functions with a result return 0 or ERR_IO.
 *
 * docs/reference/connecting.md has the rules that users see.
 */
#ifndef SB_IO_OUTPUT_H
#define SB_IO_OUTPUT_H
#include "base/slice.h"

enum { OUTPUT_OUT = 1, OUTPUT_ERR = 2 };

/* Records which streams are terminals, and which are the reading end of a pipe. Such a pipe
 * replaces a missing /dev/null, so its text is discarded. Call it early, because a sandbox may
 * forbid these queries. */
void output_init(void);
/* Writes what is still held, and ends the colours. Returns 0, or the errno by which standard output
 * has lost text at any time. */
[[nodiscard]] int output_done(void);
/* Writes text at once. */
[[nodiscard]] int output_write(int to, struct slice text);
/* Prints text (printf rules). For a pipe or a file, stdio buffers it until fflush or the exit. */
int output_printf(int to, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Writes without the filter: only for our own control sequences, and for the stream of a
 * container's terminal. */
[[nodiscard]] int output_write_raw(int to, struct slice bytes);
#endif
