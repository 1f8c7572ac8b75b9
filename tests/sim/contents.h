/* contents.h - what the simulated machines have in their volumes and copies. Pure.
 *
 * A volume's content is a history of writes, independent of the product's version counters. A
 * container writes when it starts, each second, and after each snapshot of its volume. So no copy
 * has all writes while the container runs, unless its host is idle.
 */
#ifndef SB_TESTS_SIM_CONTENTS_H
#define SB_TESTS_SIM_CONTENTS_H
#include "content.h"
#include "sim.h"

void contents_init(struct sim *sim);
void contents_done(struct sim *sim);

/* These two return the host's volume or copy, or NULL if it is absent. host and folder may be
 * NULL. */
struct content *contents_find(const struct host *host, const char *name);
struct content_copy *contents_copy(const struct host *host, const char *folder);
/* Returns true if a container of the host mounts the volume. runs: only running containers
 * count. */
bool contents_are_used(const struct host *host, const char *name, int runs);

/* Returns the path of a volume's or folder's files (compose/memfs.h), in a or borrowed. */
const char *contents_root(struct arena *a, const char *name);
/* Returns true if the host has files at the path of that volume, folder or tie. A tie is a host
 * path that tasks need, but in which they keep no data. */
bool contents_have_files(const struct host *host, const char *name);
/* Returns true if the host has a single file at the path that is this name. */
bool contents_is_file(const struct host *host, const char *name);
/* Records as volumes the folders that the transfer names, if they exist on the host. */
void contents_notice(struct host *host, const struct transfer *x);
/* Gives the volume the files of `copied`, which may be NULL. */
void contents_unpack(struct host *host, const char *name, const struct content *copied);

/* These two simulate the engine: it creates the volume if it does not exist, or removes it. */
struct content *contents_create(struct host *host, const char *name);
void contents_remove(struct host *host, const char *name);
/* Somebody outside the swarm fills a volume. */
void contents_fill(struct host *host, const char *name);
/* As `docker system prune --volumes`, for one volume. Returns false if a container runs on it. */
bool contents_prune(struct host *host, const char *name);
/* Like contents_prune, but tells the judge that the operator has deleted the volume. */
int contents_delete(struct host *host, const char *name);
/* Records the writes of a container that starts. */
void contents_started(struct host *host, const struct container *c);
/* The container acknowledges a write to each of its volumes, if it can. */
void contents_write(struct host *host, const struct container *c);
/* Like contents_write, for loading a dump. runs: the number of containers that had started on the
 * dump's data. */
void contents_load(struct host *host, const struct container *c, uint64_t runs, int is_torn);
/* Adds a volume to a copy. */
void contents_capture(struct host *host, struct content *volume, struct content_copy *copy);
void contents_store(struct host *host, const char *folder, const struct content_copy *copy);
/* Returns the write that represents an imported archive. runs: the number of containers that had
 * started on its data. */
struct write *contents_import(struct host *host, uint64_t runs);
/* Simulates TRANSFER_STAGE: stores an archive's content for the volume `name` in the staging folder
 * of the upload `id`. Returns that content. */
struct content *contents_stage(struct host *host, const char *name, const char *id);
/* Removes the copies that the worker has not needed for a long time, as the daemon does. Call it
 * each second. */
void contents_sweep(struct host *host);
/* Gives `to`, the same machine as a new node, the volumes of `from`, but not its copies. */
void contents_inherit(struct host *to, struct host *from);
#endif
