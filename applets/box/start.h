/* start.h - what other runtimes do before main, and a static musl does not. I/O. */
#ifndef SB_BOX_START_H
#define SB_BOX_START_H

/* Makes the program's relocated constants read-only (RELRO), such as its tables of functions.
 * 0, or -1 with errno. */
[[nodiscard]] int start_protect(void);
/* Opens /dev/null on each standard descriptor that is closed, or the next file or socket would get
 * its number. Without that device, it takes the reading end of a pipe that has no writer, which
 * io/output.h treats alike. Comes first in the process. 0, or -1 with errno. */
[[nodiscard]] int start_open_streams(void);
#endif
