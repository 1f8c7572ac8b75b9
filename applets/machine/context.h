/* context.h - docker's context of a machine: `docker --context NAME ps`. Pure.
 *
 * Docker keeps contexts in $DOCKER_CONFIG/contexts, or ~/.docker/contexts: meta/ID/meta.json and
 * tls/ID/docker/{ca,cert,key}.pem, where ID is the SHA-256 sum of the name. The config's member
 * "DockerContext" tells whether the machine has one.
 */
#ifndef SB_MACHINE_CONTEXT_H
#define SB_MACHINE_CONTEXT_H
#include "applets/machine/certificates.h"

#define CONTEXT_MEMBER "DockerContext"

/* Gives the machine a context. ERR_EXISTS: docker has another context with this name. */
int context_claim(struct machine *m, struct errmsg *msg);
/* Writes the machine's context, if it has one. Errors of struct world's write_file. */
int context_write(struct machine *m, const struct certificates *c, struct errmsg *msg);
/* Removes it. */
int context_remove(struct machine *m, struct errmsg *msg);
#endif
