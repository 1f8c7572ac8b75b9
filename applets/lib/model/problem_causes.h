/* problem_causes.h - which problems are mere symptoms of others. Pure. */
#ifndef SB_MODEL_PROBLEM_CAUSES_H
#define SB_MODEL_PROBLEM_CAUSES_H
#include "applets/lib/model/problem.h"

/* Returns true if a node has reported a problem that causes this symptom. Readers then omit the
 * symptom, because its remedy is only a guess. own: the list that has the symptom; of_subject: the
 * list of the node that the symptom is about, or NULL. */
bool problem_causes_explain(const struct problem *symptom, const struct problems *own,
			    const struct problems *of_subject);
/* Returns true for a kind that is a real problem only if all running nodes report it. */
bool problem_causes_need_all(const char *kind);
#endif
