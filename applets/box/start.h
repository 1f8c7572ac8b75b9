/* start.h - what a dynamic linker would do before main, and a static musl does not. I/O. */
#ifndef SB_BOX_START_H
#define SB_BOX_START_H

/* Makes the program's relocated constants read-only (RELRO), such as its tables of functions.
 * 0, or -1 with errno. */
int start_protect(void);
#endif
