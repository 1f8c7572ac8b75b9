/* job_fail.h - ends a job at its first error. I/O.
 *
 * A job's parent needs only an error code and a text. So a job's functions return no errors: the
 * process prints the text, and exits with the code.
 */
#ifndef SB_APPLETS_RUNNER_JOB_FAIL_H
#define SB_APPLETS_RUNNER_JOB_FAIL_H
#include "base/err.h"

/* Prints the text, and exits with the negated error. */
_Noreturn void job_fail(int err, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns `result`, which comes from a system call on the file `name`. Ends the job with errno's
 * text if it is negative. */
int job_check(long result, const char *name);
/* Makes job_fail call `end` instead of printing. `end` must clean up, and call job_fail_print. */
void job_fail_through(void (*end)(void *context, int err, const char *text), void *context);
/* Writes the error to the standard output. address: the node that the job has connected to, or
 * NULL. */
void job_fail_print(const char *text, const char *address);
#endif
