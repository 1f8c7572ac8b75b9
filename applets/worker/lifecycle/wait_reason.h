/* awaited.h - tells why a task is still PREPARING. Pure. */
#ifndef SB_APPLETS_WORKER_AWAITED_H
#define SB_APPLETS_WORKER_AWAITED_H

struct lifecycle;

/* Reports what each task waits for that has been PREPARING for some seconds. Sets no timer: the
 * check of the engine causes a step often enough. */
void awaited_review(struct lifecycle *life);
#endif
