/* start.h - start-up work that other C runtimes do before main, but static musl does not. I/O. */
#ifndef SB_BOX_START_H
#define SB_BOX_START_H

/* Makes the program's relocated constants read-only (RELRO), such as its tables of functions.
 * 0, or -1 with errno. */
[[nodiscard]] int start_protect(void);
/* Opens /dev/null on each closed standard descriptor, so that the next file or socket does not get
 * that number. Without /dev/null, it uses the read end of a pipe without a writer, which
 * io/output.h treats the same way. Call it first in the process. Returns 0, or -1 with errno. */
[[nodiscard]] int start_open_streams(void);
#endif
