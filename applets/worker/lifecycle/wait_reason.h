/* wait_reason.h - tells why a task is still PREPARING. Pure. */
#ifndef SB_APPLETS_WORKER_LIFECYCLE_WAIT_REASON_H
#define SB_APPLETS_WORKER_LIFECYCLE_WAIT_REASON_H

struct lifecycle;

/* Reports what a task is waiting for, once it has been PREPARING for a few seconds. Sets no timer,
 * because the periodic engine check causes steps often enough. */
void wait_reason_review(struct lifecycle *life);
#endif
