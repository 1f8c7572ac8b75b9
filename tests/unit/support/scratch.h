/* scratch.h - a test's own folder, and damage to the files in it. I/O. */
#ifndef SB_UNIT_SCRATCH_H
#define SB_UNIT_SCRATCH_H
#include <stddef.h>

enum { SCRATCH_PATH = 256 };

/* Creates an empty folder under $TMPDIR or /tmp. */
void scratch_make(char path[SCRATCH_PATH]);
/* Removes the folder and its content. */
void scratch_remove(const char *path);
/* Returns the path of a file in the folder, valid until the next call. */
const char *scratch_file(const char *folder, const char *name);
/* Reads a whole file of *n bytes, which the caller frees; NULL if the file does not exist. */
char *scratch_read(const char *path, size_t *n);
void scratch_write(const char *path, const void *bytes, size_t n);
/* Returns the number of names with this prefix; the first one in `name`, if that is not NULL. */
int scratch_count(const char *folder, const char *prefix, char name[SCRATCH_PATH]);
#endif
