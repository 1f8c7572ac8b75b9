/* emulation.h - the other processors whose programs the kernel runs, by binfmt_misc. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_EMULATION_H
#define SB_APPLETS_DAEMON_HOST_EMULATION_H
#include <stdint.h>

/* Returns a set for engine/processor.h. A container that does not see the host's entries gets all
 * processors, because any of them may work. */
uint32_t emulation_read(void);
#endif
