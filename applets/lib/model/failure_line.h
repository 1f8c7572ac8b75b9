/* failure_line.h - finds the cause of a program's failure among its last lines. Pure. */
#ifndef SB_MODEL_FAILURE_LINE_H
#define SB_MODEL_FAILURE_LINE_H
#include "applets/lib/model/table.h"

/* Returns true if the line seems to name an error. */
bool failure_line_is_error(const char *line);
/* Returns a short text, in a, made of the last line that looks like an error and the last line with
 * words. Both are included, because the guess of the error may be wrong. */
const char *failure_line_summarize(struct arena *a, const struct strings *lines);
#endif
