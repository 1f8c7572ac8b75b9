/* release_store.h - the store of a writable folder (model/tracked.h). I/O; an error ends the job.
 *
 * A tracked folder is a project's folder that both releases and tasks write to. Its store keeps an
 * index and copies of the releases' files, so that a rollback can bring them back.
 *
 * A store may come from another node. So none of its paths may leave the folder, and no link is
 * followed.
 */
#ifndef SB_APPLETS_TRANSFER_RELEASE_STORE_H
#define SB_APPLETS_TRANSFER_RELEASE_STORE_H
#include "applets/daemon/transfer/job/job.h"
#include "applets/lib/model/tracked.h"

enum release_store_use {
	RELEASE_STORE_READ,
	RELEASE_STORE_CHANGE, /* locks the store */
	RELEASE_STORE_CREATE, /* locks the store, and creates it if it is missing */
};

/* Opens the store, until the job ends. The folder must have a tracked_object_store. */
struct tracked release_store_open(struct job *job, const struct tracked_folder *folder,
				  enum release_store_use use);
/* Updates the files in each of the order's tracked folders to the folder's versions. */
void release_store_fit(struct job *job);
/* Adds the state of the folder's store to its report. Does nothing if h has no store. */
void release_store_report(struct job *job, struct session_holding *h);
/* Handles the store when a volume is about to get the content in the folder `next`. Content from
 * another node carries its store, which is moved out of `next` and replaces this host's store. For
 * an import from an archive, the present store stays, and notes that the folder is replaced. */
void release_store_arrive(struct job *job, const char *volume, const char *next);
#endif
