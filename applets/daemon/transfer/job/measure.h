/* measure.h - measures folders. I/O. */
#ifndef SB_APPLETS_TRANSFER_MEASURE_H
#define SB_APPLETS_TRANSFER_MEASURE_H
#include "applets/lib/model/table.h"

/* In a folder that cannot be renamed, this subfolder has the old data (volumes/fixed_folder.h).
 * Wherever it lies, no copy, export or backup includes it. */
#define OLD_DATA_FOLDER ".swarmbox-old-data"

struct job;

/* Returns the disk space of a folder or file, or NULL. A hard-linked file's size is divided among
 * its names. */
uint64_t *measure_folder(struct job *job, const char *path);
/* Returns 1 if anything in the folder has changed after that time, or cannot be read. */
int measure_is_newer(const char *path, int64_t since_ns);
/* Returns true for an entry of the folder fd that belongs to its disk, and is no part of its data:
 * OLD_DATA_FOLDER, or an empty lost+found. */
bool measure_is_no_data(int fd, const char *name);
/* Returns true for a readable folder that has only entries for which measure_is_no_data is true. */
bool measure_is_empty(const char *path);
/* Returns the bytes that a folder or file takes on the disk; 0 if that is not known. */
uint64_t measure_bytes(struct job *job, const char *path);
/* Adds a struct session_holding with a name and bytes. */
void measure_add(struct job *job, struct list *sizes, const char *name, uint64_t bytes);
#endif
