/* wait_reason.h - tells why a task is still PREPARING. Pure. */
#ifndef SB_APPLETS_WORKER_LIFECYCLE_WAIT_REASON_H
#define SB_APPLETS_WORKER_LIFECYCLE_WAIT_REASON_H

struct lifecycle;

/* Reports what each task waits for that has been PREPARING for some seconds. Sets no timer: the
 * check of the engine causes a step often enough. */
void wait_reason_review(struct lifecycle *life);
#endif
