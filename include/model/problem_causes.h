/* problem_causes.h - which problems are mere symptoms of others. Pure. */
#ifndef SB_MODEL_PROBLEM_CAUSES_H
#define SB_MODEL_PROBLEM_CAUSES_H
#include "model/problem.h"

/* Returns true if a node's list, which may be NULL, has a cause of that kind of problem. Readers
 * then leave out such problems of this node and about it, because their remedy is a guess. */
bool problem_causes_explain(const struct problems *list, const char *symptom);
#endif
