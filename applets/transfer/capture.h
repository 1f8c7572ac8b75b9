/* capture.h - capture_volumes of job.h, with another way to stop the writers: for tests. I/O. */
#ifndef SB_APPLETS_TRANSFER_CAPTURE_H
#define SB_APPLETS_TRANSFER_CAPTURE_H
#include <stdint.h>
#include "base/slice.h"

struct capture_pause {
	void (*freeze)(void); /* NULL: nothing writes to the volumes */
	void (*thaw)(void);
	uint32_t recent_max; /* files, and folders, that a short freeze looks at on suspicion */
};

/* Returns the manifest, which is valid until the next call. */
struct slice capture_with(struct slice old_manifest, const struct capture_pause *pause);
#endif
