/* measure.h - measures folders. I/O. */
#ifndef SB_APPLETS_TRANSFER_MEASURE_H
#define SB_APPLETS_TRANSFER_MEASURE_H
#include "applets/lib/model/table.h"

struct job;

/* Returns the bytes of a folder or file on the disk, or NULL. Each name counts its share. */
uint64_t *measure_folder(struct job *job, const char *path);
/* Returns 1 if anything in the folder has changed after that time, or cannot be read. */
int measure_is_newer(const char *path, int64_t since_ns);
/* Returns 1 for a folder that can be read, and has nothing in it. */
int measure_is_empty(const char *path);
/* Returns the bytes that a folder or file takes on the disk; 0 if that is not known. */
uint64_t measure_bytes(struct job *job, const char *path);
/* Adds a struct session_holding with a name and bytes. */
void measure_add(struct job *job, struct list *sizes, const char *name, uint64_t bytes);
#endif
