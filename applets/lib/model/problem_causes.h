/* problem_causes.h - which problems are mere symptoms of others. Pure. */
#ifndef SB_MODEL_PROBLEM_CAUSES_H
#define SB_MODEL_PROBLEM_CAUSES_H
#include "applets/lib/model/problem.h"

/* Returns true if a node has reported a cause of the problem. Readers then leave it out, because
 * its remedy is a guess. own: the list that has the problem; of_subject: the list of the node that
 * the problem is about, or NULL. */
bool problem_causes_explain(const struct problem *symptom, const struct problems *own,
			    const struct problems *of_subject);
/* Returns true for a kind that is a fault only if all running nodes report the same problem. */
bool problem_causes_need_all(const char *kind);
#endif
