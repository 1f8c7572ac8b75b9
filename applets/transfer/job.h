/* job.h - carries out one transfer, in a process of its own (launch.h). I/O.
 *
 * A job blocks, and its first error ends its process (job_fail): so the functions below return no
 * errors, and the process has one struct job. It may be killed at any moment.
 */
#ifndef SB_APPLETS_TRANSFER_JOB_H
#define SB_APPLETS_TRANSFER_JOB_H
#include "applets/transfer/owners.h"
#include "applets/transfer/stored.h"
#include "base/ip.h"
#include "step/step.h"
#include "codec/frames.h"
#include "io/channel_config.h"
#include "model/lineage.h"
#include "model/session.h"

/* launch.c sets the fields up to `arena`. */
struct job {
	struct effect_transfer order;
	const char *folder;		/* DATA/copies */
	const char *frozen_link;	/* see freezer_freeze */
	const char *engine_path;
	struct owners owners;		/* of the files that the job reads or writes next */
	struct tls_identity identity;	/* to dial; peer_request wipes the key */
	struct tls_anchor anchors[TLS_ANCHORS_MAX];
	uint32_t anchor_count;
	int fd;				/* the accepted connection; for an
					 * archive: a blocking socket to the daemon */
	struct tls *tls;		/* its state; else NULL */
	struct arena arena;
	struct job_volume *volumes;	/* see job_volumes_find */
	struct buf message;		/* the last received message */
	const char *unfinished;		/* a folder to remove after a failure, or NULL */
	const char *note;		/* for the node's log after a success, or NULL */
	const char *obstacle;		/* as in struct volume_copy */
	int is_accepted, is_frozen, is_in_slot;
};

extern struct job job_state;

/* Fails if fd's disk is almost full, because the node's log needs room, too. fd may be -1. */
void job_check_room(int fd);
/* Writes to a file, after job_check_room. */
void job_write(int fd, struct slice bytes);
/* Removes a folder with its content, as far as possible. Works outside a job, too. */
void job_remove_tree(const char *path);

/* Makes DATA/copies the working directory. */
void job_enter_copies(void);
/* Returns the refusal if the path may mean another file to the engine (io/host_root.h), else NULL.
 * Call it before the job is confined. */
const char *job_check_path(const char *path);
/* Fails with that refusal, unless it is NULL. */
void job_refuse_unseen(const char *refusal);
/* Sends a line of progress to the job's descriptor, unless the last one is recent. */
void job_progress(const char *text);
#endif
