/* rights.h - confines each kind of job (io/sandbox.h). I/O. */
#ifndef SB_APPLETS_TRANSFER_RIGHTS_H
#define SB_APPLETS_TRANSFER_RIGHTS_H
#include "applets/transfer/job_volumes.h"

/* Each of these leaves the job only what its next step needs. */
/* The engine's socket, and no files but the open ones. */
void rights_load_image(void);
/* The same, until rights_send_image. The working directory must be the job's folder. */
void rights_save_image(void);
/* Only the open descriptors, in an empty root directory. */
void rights_send_image(void);
/* The slot's folder, the volumes and the freezer, until rights_move_blocks. No new sockets. Call
 * blocks_enter and job_volumes_find first. */
void rights_capture(void);
/* After that, for a job without a folder: only reads the volumes. */
void rights_stream(void);
/* The engine's socket and all copies. */
void rights_remove(void);
/* The slot's folder and the volumes, with files of any owner; likewise. */
void rights_restore(void);
/* Only the folders of the order's volumes, with files of any owner. */
void rights_mark(void);
/* Reads these volumes' folders, and the copies if the order lists them; nothing else. */
void rights_survey(const struct job_volume *volumes, size_t count);
/* Only the slot's folder, which becomes the root directory. */
void rights_move_blocks(void);
#endif
