/* terminal_stream.h - implements lib/cli/stream.h for a process. I/O. */
#ifndef SB_APPLETS_CLI_TERMINAL_STREAM_H
#define SB_APPLETS_CLI_TERMINAL_STREAM_H
#include "applets/lib/cli/stream.h"

extern const struct cli_stream terminal_stream;
/* A second stream, which can stay open while the command uses terminal_stream for other files. */
extern const struct cli_stream terminal_stream_second;
#endif
