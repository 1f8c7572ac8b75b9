/* emulation.h - the other processors whose programs the kernel runs, by binfmt_misc. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_EMULATION_H
#define SB_APPLETS_DAEMON_HOST_EMULATION_H
#include <stdint.h>

/* Returns the processors that the kernel emulates, as a bit set for engine/processor.h. In a
 * container that cannot see the host's binfmt_misc entries, returns all processors, because any of
 * them may work. */
uint32_t emulation_read(void);
#endif
