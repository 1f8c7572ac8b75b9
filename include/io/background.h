/* background.h - makes slow system calls in a thread, while the event loop continues. I/O.
 *
 * A disk that is busy, or an SD card that tidies up, may need seconds for one sync. A manager that
 * waits for it sends no heartbeats, and the others elect a new leader. The thread begins with the
 * first job.
 */
#ifndef SB_IO_BACKGROUND_H
#define SB_IO_BACKGROUND_H
#include <pthread.h>
#include "io/loop.h"

struct background {
	int busy;		/* read: from background_begin until `done` */
	/* Set before the first job: the thread gets no descriptor of the process but stderr. That
	 * also speeds up the loop: with a shared table, each system call counts references. */
	int is_apart;
	/* All fields below are private. */
	struct loop *loop;
	int (*job)(void *context);
	void (*done)(void *context, int error);
	void *context;
	pthread_t thread;
	int started;		/* the thread runs */
	int begin_fd, end_fd;	/* eventfds: to the thread, and back */
	struct loop_watch watch;	/* end_fd */
	int ending;		/* the thread ends instead of calling job */
	int error;		/* the result of job */
};

/* job is called in the thread, and then done in the loop, with its result. loop and context:
 * borrowed until background_end. */
void background_init(struct background *s, struct loop *l, int (*job)(void *context),
		     void (*done)(void *context, int error), void *context);
/* Lets the thread call job. Asserts that no other job runs. ERR_LIMIT: the system gives no thread
 * or descriptor, and neither job nor done is called. */
int background_begin(struct background *s);
/* Waits for a job that runs, and calls `done`. */
void background_wait(struct background *s);
/* Waits for a job that runs, without `done`, and ends the thread. Does nothing if there is
 * none. */
void background_end(struct background *s);
#endif
