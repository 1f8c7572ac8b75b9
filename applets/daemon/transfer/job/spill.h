/* spill.h - bounds a job's memory: its large allocations become mappings of nameless files in the
 * working directory, whose pages the kernel can drop. I/O; an error ends the job (job.h). */
#ifndef SB_APPLETS_TRANSFER_SPILL_H
#define SB_APPLETS_TRANSFER_SPILL_H
#include "base/slice.h"

struct job;

/* Routes the large allocations of base/mem.h to files. Further calls do nothing. */
void spill_init(struct job *job);
/* Returns the content of a file that never changes, for spill_unload. Empty: it is unreadable. */
struct slice spill_load(struct job *job, const char *path);
void spill_unload(struct slice content);
#endif
