/* serving.h - what requests.c needs of serving.c, which runs requests at this manager. Pure.
 *
 * docs/reference/api.md describes `?confirmed`, which spares a read its round trip.
 */
#ifndef SB_APPLETS_MANAGER_SERVING_H
#define SB_APPLETS_MANAGER_SERVING_H
#include "applets/manager/private.h"

/* Answers the request with the status 503. */
void serving_refuse(struct step *s, struct request *r, const char *why);
/* Call it after the request's reply has been added to the effects. */
void serving_finish(struct step *s, struct request *r);
/* Makes the request wait for a leader, with a new time limit: it may have waited long already. */
void serving_await_leader(struct step *s, struct request *r);
/* Returns 1 for a read request, which the leader answers after confirming that it still leads. */
int serving_is_read(const struct request *r);
/* Lets the API handle the request. Afterwards the request is in the list of its next stage, or
 * freed. */
void serving_run(struct step *s, struct request *r);
/* Runs a request on the leader. r must be in the stage HELD, and stays there if it may not run
 * yet. */
void serving_lead(struct step *s, struct request *r);
#endif
