/* rights.h - confines each kind of job (io/sandbox.h). I/O.
 *
 * Each transfer is a new process, `swarmbox transfer`, of the daemon's own binary. It has neither
 * the key of the swarm's authority nor that of the data folder. It gets only the keys of its
 * connection; if it dials, it gets the node's key, and wipes it after the TLS handshake. The
 * process stays root, but before it reads from the other node it gives up all capabilities and
 * system calls that its job does not need.
 *
 * A job that sends or receives a volume's copy keeps no capability, and sees only that copy's
 * folder. A job that reads volumes keeps at most `DAC_OVERRIDE` and `SYS_CHROOT`, and a job that
 * writes them keeps `CHOWN`, `DAC_OVERRIDE`, `FOWNER`, `FSETID` and `SETFCAP`. None of these jobs
 * can open a new connection. Only the job that runs restic keeps the daemon's rights, and it talks
 * to no node.
 *
 * The jobs that read or write volumes are kept from other files only on Linux 5.19 or newer with
 * Landlock, which does not cover changes of a file's owner or mode. A job also keeps `DAC_OVERRIDE`
 * if the copy's folder or the engine's socket belongs to another user. The receiver of an image can
 * send any request to the engine, and the engine obeys as root. A sender that dials leaves its TLS
 * handshake to a child process without any of these rights.
 */
#ifndef SB_APPLETS_TRANSFER_RIGHTS_H
#define SB_APPLETS_TRANSFER_RIGHTS_H
#include "applets/transfer/volumes/job_volumes.h"

/* Each of these leaves the job only what its next step needs. */
/* The engine's socket, and no files but the open ones. */
void rights_load_image(struct job *job);
/* The same, until rights_send_image. The working directory must be the job's folder. */
void rights_save_image(struct job *job);
/* Only the open descriptors, in an empty root directory. */
void rights_send_image(void);
/* The slot's folder, the volumes and the freezer, until rights_move_blocks. No new sockets. Call
 * blocks_enter and job_volumes_find first. */
void rights_capture(struct job_volumes *volumes);
/* After that, for a job without a folder: only reads the volumes. */
void rights_stream(struct job_volumes *volumes);
/* The engine's socket and all copies. */
void rights_remove(struct job *job);
/* The slot's folder and the volumes, with files of any owner; likewise. */
void rights_restore(struct job_volumes *volumes);
/* Only the folders of the order's volumes, with files of any owner. */
void rights_mark(struct job_volumes *volumes);
/* The same, and it may create files in the own folders of the order's `tracked`. */
void rights_fit(struct job_volumes *volumes);
/* Reads these volumes' and the projects' own folders, and the copies if the order lists them. */
void rights_survey(struct job_volumes *volumes, const struct job_volume *listed, size_t count);
/* Only the slot's folder, which becomes the root directory. */
void rights_move_blocks(struct job *job);
/* The slot's folder; and it may read the order's source. */
void rights_copy_source(struct job *job);
#endif
