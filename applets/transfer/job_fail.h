/* job_fail.h - ends a job at its first error. I/O. */
#ifndef SB_APPLETS_TRANSFER_JOB_FAIL_H
#define SB_APPLETS_TRANSFER_JOB_FAIL_H
#include "base/err.h"

_Noreturn void job_fail(int err, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns the result of a system call on that file; fails if the result is negative. */
int job_check(long result, const char *name);
#endif
