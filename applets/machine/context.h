/* context.h - docker's context of a machine: `docker --context NAME ps`. Pure.
 *
 * lib/cli/docker_context.h describes its files. The config's member "DockerContext" tells
 * whether the machine has one. docker reaches the engine by it, and swarmbox the machine's swarm.
 */
#ifndef SB_MACHINE_CONTEXT_H
#define SB_MACHINE_CONTEXT_H
#include "applets/machine/certificates.h"

#define CONTEXT_MEMBER "DockerContext"

/* Gives the machine a context. ERR_EXISTS: docker has another context with this name. */
int context_claim(struct machine *m, struct errmsg *msg);
/* Writes the machine's context, if it has one; with c->cert "" it leaves the certificates alone.
 * Errors of struct world's write_file. */
int context_write(struct machine *m, const struct certificates *c, struct errmsg *msg);
/* Removes it. */
int context_remove(struct machine *m, struct errmsg *msg);
#endif
