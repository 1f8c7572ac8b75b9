/* shares.h - containers that share a namespace or the volumes of another: what the engine does with
 * them, and the invariants. Pure. */
#ifndef SB_SIM_SHARES_H
#define SB_SIM_SHARES_H
#include "sim.h"

/* Reads the HostConfig of a new container. Returns false if a container that it names is
 * missing. */
[[nodiscard]] bool shares_create(struct host *host, struct container *c, const struct json *config);
/* Before a start: returns false if the container of a namespace does not run. Fails the run if the
 * container would not be in the namespaces that its task asks for. */
[[nodiscard]] bool shares_start(struct host *host, struct container *c);
/* As `docker restart`, but so fast that the worker never sees the container stopped. */
void shares_restart(struct host *host, struct container *c);
/* Notes that the worker has inspected a main container's process. If the managers know another
 * process, the worker cannot tell whether that restart came before or after a sidecar's start that
 * is under way, or that the previous daemon has made. */
void shares_inspected(struct host *host, const struct container *owner);
/* Returns the process id of a running container. */
uint64_t shares_pid(const struct container *c);
/* Returns true if a namespace of the container has ended, or is about to. */
bool shares_is_orphan(struct host *host, const struct container *c);
/* Checks a sidecar's task that has received its node: the tasks of its main services must be on
 * that node, with the same replica number. */
void shares_check_placed(struct sim *sim, const struct task *t);
/* Returns true if each running sidecar is in the namespaces of a container that runs. */
bool shares_have_settled(struct sim *sim, char why[256]);
#endif
