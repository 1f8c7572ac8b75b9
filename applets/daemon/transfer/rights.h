/* rights.h - confines each kind of job (io/sandbox.h). I/O.
 *
 * Each transfer is a new process, `swarmbox transfer`, of the daemon's own binary. Before it reads
 * from the other node, it gives up what its job does not need. A sender that dials leaves its TLS
 * handshake to a child process without rights.
 *
 * A job has neither the key of the swarm's authority nor the key of the data folder. It receives
 * only the keys of its connection. A job that dials receives the node's key, and wipes it after the
 * TLS handshake. docs/reference/security.md lists the capabilities that each kind of job keeps.
 */
#ifndef SB_APPLETS_TRANSFER_RIGHTS_H
#define SB_APPLETS_TRANSFER_RIGHTS_H
#include "applets/daemon/transfer/volumes/job_volumes.h"

/* Each of these functions drops all rights of the job except those that its comment lists. */
/* Keeps the engine's socket, and only the files that are already open. */
void rights_load_image(struct job *job);
/* Keeps the same rights as rights_load_image, until rights_send_image. The working directory must
 * be the job's folder. */
void rights_save_image(struct job *job);
/* Keeps only the open descriptors, in an empty root directory. */
void rights_send_image(void);
/* Keeps access to the job's folder in DATA/copies, the volumes and the cgroup freezer, until
 * rights_move_blocks. Allows no new sockets. Call blocks_enter and job_volumes_find first. */
void rights_capture(struct job_volumes *volumes);
/* Keeps only read access to the volumes. Call it after rights_capture in a job that stores no
 * copy. */
void rights_stream(struct job_volumes *volumes);
/* Keeps only read access to the working directory and to the volumes with these names. */
void rights_compare(struct job_volumes *volumes, const struct job_volume *all,
		    const struct strings *names);
/* Keeps the engine's socket and all copies. */
void rights_remove(struct job *job);
/* Keeps access to the job's folder in DATA/copies and to the volumes, with files of any owner. Call
 * blocks_enter and job_volumes_find first. */
void rights_restore(struct job_volumes *volumes);
/* Keeps the same rights as rights_restore, and access to `place`, the folder of an unpacked
 * archive, which the job may have to copy. */
void rights_import(struct job_volumes *volumes, const char *place);
/* Keeps only the folders of the order's volumes, with files of any owner. */
void rights_mark(struct job_volumes *volumes);
/* Keeps the same rights as rights_mark, and may also create files in the projects' folders of the
 * order's `tracked`. */
void rights_fit(struct job_volumes *volumes);
/* Keeps read access to these volumes, to the projects' folders, and to the copies if the order
 * lists them. */
void rights_inventory(struct job_volumes *volumes, const struct job_volume *listed, size_t count);
/* Keeps only the job's folder in DATA/copies, which becomes the root directory. */
void rights_move_blocks(struct job *job);
/* Keeps only the working directory, which becomes the root directory, with files of any owner. */
void rights_unpack(void);
/* Keeps the working directory with files of any owner, and read access to the order's source. */
void rights_copy_source(struct job *job);
#endif
