/* request_keeper.h - moves lb's spool into the request log, and reads that for the worker. I/O.
 *
 * A thread does all of that, because a manager that waits for its disk misses heartbeats. The
 * thread begins with the first request that lb keeps, or with the first reader.
 *
 * This folder calls working/ and the folders below it.
 */
#ifndef SB_APPLETS_DAEMON_REQUESTS_REQUEST_KEEPER_H
#define SB_APPLETS_DAEMON_REQUESTS_REQUEST_KEEPER_H

struct daemon_config;
struct effect_requests;
struct request_keeper;
struct working;

/* Starts to follow the spool beside that netmap. Borrows what `working` borrows. */
struct request_keeper *request_keeper_new(struct working *working, const char *netmap);
/* Stores the rest of the spool, and ends the thread. k may be NULL. */
void request_keeper_free(struct request_keeper *k);
/* Carries out EFFECT_REQUESTS. k may be NULL. */
void request_keeper_read(struct request_keeper *k, const struct effect_requests *x);
/* Deletes the requests of removed services, if the worker's netmap has changed. k may be NULL. */
void request_keeper_review(struct request_keeper *k);
/* Deletes the whole log, because the node leaves its swarm, and stores no more. k may be NULL. */
void request_keeper_wipe(struct request_keeper *k, const struct daemon_config *config);
#endif
