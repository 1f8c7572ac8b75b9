/* job_run.h - carries out the order of a job. I/O. */
#ifndef SB_APPLETS_TRANSFER_JOB_RUN_H
#define SB_APPLETS_TRANSFER_JOB_RUN_H

/* Carries out the order. The exit status is the negated `err` of struct event_transfer_done. The
 * standard output gets the text of an error, or `note`, or the result of TRANSFER_LIST. */
_Noreturn void job_run(void);
#endif
