/* Implements emulation.h. */
#include "applets/daemon/host/emulation.h"
#include <stdio.h>
#include "applets/lib/engine/processor.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"

#define BINFMT_FOLDER "/proc/sys/fs/binfmt_misc"

enum { BINFMT_ENTRY_MAX = 4096 }; /* the kernel writes one page */

/* Returns the text of a file in binfmt_misc, or the empty slice if it cannot be read. */
static struct slice read_binfmt_entry(const char *name, struct buf *text)
{
	char path[FILE_PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s" BINFMT_FOLDER "/%s", host_root_path(), name);
	buf_reset(text);
	return file_read(path, BINFMT_ENTRY_MAX, text, NULL) < 0 ? SLICE("") : buf_slice(text);
}

uint32_t emulation_read(void)
{
	char path[FILE_PATH_MAX];
	struct buf text;

	(void)snprintf(path, sizeof(path), "%s" BINFMT_FOLDER, host_root_path());
	buf_init(&text, BINFMT_ENTRY_MAX);
	const struct slice status = read_binfmt_entry("status", &text);
	uint32_t set = !status.len && host_root_is_apart() ? UINT32_MAX : 0;

	if (slice_has_prefix(status, "enabled")) {
		for (struct dir d = dir_open(path); dir_next(&d);)
			set |= processor_emulated(read_binfmt_entry(d.name, &text));
	}
	buf_done(&text);
	return set;
}
