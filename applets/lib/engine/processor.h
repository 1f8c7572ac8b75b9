/* processor.h - which images a host can run. Pure.
 *
 * A processor has Go's name, as in an image, or that of `uname -m`, as in Docker's /info.
 */
#ifndef SB_DOCKER_PROCESSOR_H
#define SB_DOCKER_PROCESSOR_H
#include "base/slice.h"

/* Returns the set of processors that an entry of binfmt_misc emulates, given its file's text
 * (Linux, admin-guide/binfmt-misc). */
uint32_t processor_emulated(struct slice entry);
/* Returns false if the host certainly cannot run programs for the wanted processor. Either name may
 * be unknown or NULL. emulated: the union of the results of processor_emulated. */
bool processor_runs(const char *host, uint32_t emulated, const char *wanted);
/* Returns a platform such as "linux/arm/v7" for a host's processor; NULL if that is unknown. */
const char *processor_platform(const char *host);
#endif
