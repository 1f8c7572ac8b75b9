/* extract.h - writes the entries of an archive to this computer's disk. Pure. */
#ifndef SB_APPLETS_CLI_EXTRACT_H
#define SB_APPLETS_CLI_EXTRACT_H
#include "codec/tar.h"

/* Writes an archive's entries into one folder at a time, and nothing outside of it. It skips
 * devices. Each function returns 0, or ERR_IO with msg. */
struct extractor {
	int (*open)(const char *folder, struct errmsg *msg);
	int (*add)(const struct tar_entry *e, struct errmsg *msg);
	/* appends to the last entry */
	int (*write)(struct slice bytes, uint64_t at, struct errmsg *msg);
	int (*close)(int is_whole, struct errmsg *msg); /* unless is_whole, drops the last entry */
};

extern const struct extractor extract_to_disk; /* the implementation that does the I/O */
#endif
