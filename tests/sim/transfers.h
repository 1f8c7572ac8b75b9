/* transfers.h - simulated jobs that move images and volumes, and the invariants of copies. Pure. */
#ifndef SB_SIM_TRANSFERS_H
#define SB_SIM_TRANSFERS_H
#include "sim.h"

enum { IMAGE_LOCAL = 6 };	/* in scenarios, no registry has app6 */

/* Carries out EFFECT_TRANSFER. */
void transfers_effect(struct host *host, const struct effect_transfer *x);
/* Returns the id of the job with which `from` answers a request of `to`; 0: it refuses. */
uint64_t transfers_ask(struct host *from, const struct host *to, const char *request);
/* Observes a change of the committed state. */
void transfers_changed(struct sim *sim, const struct change *change);
/* A container starts: checks that its volume is of the task's generation. */
void transfers_check_start(struct host *host, const struct task *t);
void transfers_free(struct sim *sim);
#endif
