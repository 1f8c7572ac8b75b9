/* resolver.h - the resolv.conf of a task in the network of another. Pure. */
#ifndef SB_APPLETS_WORKER_RESOLVER_H
#define SB_APPLETS_WORKER_RESOLVER_H
#include "applets/worker/private.h"

/* As resolver_mount, but with the file of the task whose network t shares, if that has one. */
void resolver_share(struct worker *w, struct task *t, const struct task *owner);
#endif
