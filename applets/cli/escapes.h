/* escapes.h - makes a program's output safe for a terminal, and keeps its colours. Pure. */
#ifndef SB_APPLETS_CLI_ESCAPES_H
#define SB_APPLETS_CLI_ESCAPES_H
#include "base/buf.h"

struct cli;

/*
 * Appends text to out. Keeps tabs, line ends and SGR, the sequence for colours (ECMA-48, 8.3.117),
 * and ends the colours with the text. Drops all other control sequences that begin with ESC [, and
 * writes '?' for any other control character (slice_control in base/slice.h), and for bytes that
 * are not UTF-8.
 */
void escapes_filter(struct slice text, struct buf *out);
/* Writes text to CLI_OUT or CLI_ERR: filtered if that is a terminal, else unchanged. */
void escapes_write(struct cli *cli, int to, struct slice text);
#endif
