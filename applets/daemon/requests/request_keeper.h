/* request_keeper.h - moves lb's spool into the request log, and reads the log for the worker. I/O.
 *
 * The spool is the file in which the load balancer (lb) records HTTP requests. A space is one
 * project's part of the log (request_store.h).
 *
 * A thread does all of this work, because a manager that waits for its disk misses heartbeats. The
 * thread starts with the first request that lb records, or with the first reader.
 *
 * This folder calls working/ and the folders below it.
 */
#ifndef SB_APPLETS_DAEMON_REQUESTS_REQUEST_KEEPER_H
#define SB_APPLETS_DAEMON_REQUESTS_REQUEST_KEEPER_H

struct daemon_config;
struct effect_requests;
struct request_keeper;
struct working;

/* Starts to watch lb's spool, which is beside the file `netmap`. Borrows the same objects as
 * `working`. */
struct request_keeper *request_keeper_new(struct working *working, const char *netmap);
/* Stores the rest of the spool, and ends the thread. k may be NULL. */
void request_keeper_free(struct request_keeper *k);
/* Carries out EFFECT_REQUESTS. k may be NULL. */
void request_keeper_read(struct request_keeper *k, const struct effect_requests *x);
/* Deletes the request logs of removed projects, if the worker's routing table has changed. k may be
 * NULL. */
void request_keeper_review(struct request_keeper *k);
/* Deletes the whole log, because the node leaves its swarm, and stores no more. k may be NULL. */
void request_keeper_wipe(struct request_keeper *k, const struct daemon_config *config);
#endif
