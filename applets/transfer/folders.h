/* folders.h - gives the jobs a user's folder (model/kept.h) in the shape of a volume. I/O.
 *
 * DATA/folders/ID has the file `name`, the mark, and `_data`: a symbolic link to the folder. A tie
 * has an empty directory instead, so that it moves without content. Nothing here deletes a user's
 * file, or writes into the folder. Errors end the job.
 */
#ifndef SB_APPLETS_TRANSFER_FOLDERS_H
#define SB_APPLETS_TRANSFER_FOLDERS_H
#include "applets/transfer/job.h"

/* Comes first in each job. Fails if the order would bring a folder to where it cannot go. */
void folders_begin(void);
/* Returns the names that this node has seen or that the order asks for. */
struct strings folders_names(void);
struct job_volume folders_find(const char *name);
/* Returns 1 if a container of the engine's list binds the folder, or something below it. */
int folders_is_user(const struct json *container, const char *name);
/* Creates the folder if it is missing. */
void folders_create(const char *name);
/* Removes the mark, so that the node no longer reports the folder. */
void folders_forget(const char *name);
#endif
