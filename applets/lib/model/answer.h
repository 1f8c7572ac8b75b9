/* answer.h - decodes an answer of the API, which may come from a newer version. Pure. */
#ifndef SB_MODEL_ANSWER_H
#define SB_MODEL_ANSWER_H
#include "applets/lib/model/table.h"

/* As model_decode with MODEL_API, but fills *out even if it returns an error: each value that it
 * cannot read, such as a new name of an enum, counts as absent. msg names the first of them. */
int model_decode_answer(struct arena *a, const struct table *table, const struct json *node,
			void *out, struct errmsg *msg);
#endif
