/* transfers.h - simulated jobs that move images and volumes. Pure. */
#ifndef SB_SIM_TRANSFERS_H
#define SB_SIM_TRANSFERS_H
#include "sim.h"

/* Carries out EFFECT_TRANSFER. */
void transfers_effect(struct host *host, const struct effect_transfer *x);
/* Returns 1 if the effect is the input of a job, and has been carried out. */
int transfers_flow(struct host *host, const struct effect_engine_flow *x);
/* Returns the id of the job with which `from` answers a request of `to`; 0: it refuses. */
uint64_t transfers_ask(struct host *from, const struct host *to, const char *request);
void transfers_free(struct sim *sim);
#endif
