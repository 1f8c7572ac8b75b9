/* witness.h - shows the judge (judge/judge.h) what an operator could see of a run, and carries out
 * its verdicts. I/O: it reads tests/known-faults.txt.
 *
 * Of the managers' state it passes on only the operator's own specs, each node's line of `node ls`,
 * and the moment at which a task gets its node. The judge learns of no home and no loss, and of
 * a copy only as a claim to check.
 */
#ifndef SB_TESTS_SIM_WITNESS_H
#define SB_TESTS_SIM_WITNESS_H
#include "judge/judge.h"
#include "sim.h"

void witness_init(struct sim *sim);
void witness_done(struct sim *sim);
/* Disables the judge in a run whose specs it cannot read, or that has too many services for it. The
 * simulator's own checks stay. */
void witness_dismiss(struct sim *sim);

/* These two return the judge, to pass it an event. witness_look first lets it look at the present
 * world. */
struct judge *witness_judge(struct sim *sim);
struct judge *witness_look(struct sim *sim);
/* Observes a committed change. */
void witness_changed(struct sim *sim, const struct change *change);
/* The managers have returned to a backup of that time, and the shadow state with them. */
void witness_restored(struct sim *sim, uint64_t backup_us);
/* Notes that a call to the host's engine, or a job, fails or hangs. */
void witness_mishap(struct host *host);
/* Returns true if the host, or its way to the leader, has failed within that time. */
bool witness_was_troubled(const struct host *host, uint64_t within_us);

/* Returns true if the judge finds nothing amiss in a swarm without faults; else fills why. */
bool witness_is_settled(struct sim *sim, char why[256]);
/* Returns an excuse's text, or a known fault's name. */
const char *witness_excuse_text(enum excuse excuse);
#endif
