/* loop.h - a single-threaded event loop: descriptors, timers, signals, child processes. I/O.
 *
 * All structs below live in the caller's memory and must not be moved while they are registered; a
 * zeroed struct is not registered. Callbacks may register and unregister anything, including their
 * own struct and structs whose event is pending in the same iteration. After unregistering, no
 * callback follows, so the memory may be freed at once.
 *
 * One iteration: due timers, the before-sleep hook, epoll_wait (until an event or the next timer),
 * the callbacks.
 */
#ifndef SB_IO_LOOP_H
#define SB_IO_LOOP_H
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/types.h>
#include "base/err.h"

enum {
	LOOP_BATCH = 128,	/* events from one epoll_wait: 1.5 KiB */
	LANE_SLICE_US = 1000,	/* CPU time for a lane's callbacks in one iteration */
	/* Sessions that have used up their slice next get as much more as the rest of the loop has
	 * used since, up to this: else a busy leader reads only a few reports for each pass. */
	LANE_EXTRA_MAX_US = 32000,
	LANE_REST_MAX_US = 100000,	/* the longest pause of a lane */
};

/*
 * A lane is a group of watches that must not delay the others. Its callbacks get at most half of
 * the loop's time: after LANE_SLICE_US of CPU time the lane pauses for the same time. The watches
 * of a lane take turns, one event each, so none delays the rest of its lane for more than a slice.
 */
enum lane {
	LANE_NONE,		/* not in a lane: no limit */
	LANE_STRANGERS,		/* connections whose first message has not arrived yet */
	LANE_SESSIONS,		/* sessions of agents (applets/daemon/cluster/agent_server.h) */
	LANES,
};

struct loop_watch {
	/* events: EPOLLIN, EPOLLOUT, EPOLLRDHUP, EPOLLHUP, EPOLLERR as in epoll(7) */
	void (*call)(struct loop_watch *w, uint32_t events);
	void *context;		/* for the caller's use */
	int fd;			/* read: valid while registered */
	uint32_t events;	/* read: the events that it waits for; 0: not registered */
	enum lane lane;		/* read: loop_enter changes it */
};

struct loop_timer {
	void (*call)(struct loop_timer *t);
	void *context;		/* for the caller's use */
	uint64_t deadline_ms;	/* read */
	uint64_t order;		/* private */
	uint32_t place;		/* private: place in the heap + 1; 0: not set */
};

struct loop_child {
	/* status: from waitpid. The struct is unregistered before the call */
	void (*call)(struct loop_child *c, int status);
	void *context;		/* for the caller's use */
	pid_t pid;		/* read */
	struct loop_child *next;	/* private */
};

/* Private. */
struct loop_lane {
	struct loop *loop;
	int epoll_fd;		/* an epoll instance with the watches of this lane */
	struct loop_watch watch;	/* watches epoll_fd in the loop's own epoll */
	struct loop_timer rest;
	int running;		/* a callback of this lane is running */
	uint64_t used_us;	/* value of clock_used_us up to which CPU time is included in
				 * debt_us */
	uint64_t debt_us;	/* how long the lane must pause, from at_us on */
	uint64_t at_us;
	int is_behind;		/* its last slice was too short */
	uint64_t extra_us;	/* while it runs: see LANE_EXTRA_MAX_US */
};

/* All fields are private. */
struct loop {
	int epoll_fd;
	struct loop_lane lanes[LANES];
	int signal_fd;
	int stopped;
	int copied;		/* number of forked copies */
	uint64_t now_ms;
	struct epoll_event batch[LOOP_BATCH];
	int batch_at;		/* the event being dispatched */
	int batch_count;
	struct loop_timer **heap;
	uint32_t timer_count;
	uint32_t timer_capacity;
	uint64_t timer_order;
	int reaps_all;
	struct loop_child *children;
	struct loop_watch signal_watch;
	void (*on_signal)(void *context, int signal);
	void *signal_context;
	void (*before_sleep)(void *context);
	void *before_sleep_context;
	sigset_t old_mask;
};

/* Initialises the loop. 0, or ERR_IO with msg. */
int loop_init(struct loop *l, struct errmsg *msg);
/* Closes the loop's own descriptors; the caller closes those of watches. */
void loop_done(struct loop *l);
/* Runs iterations until loop_stop. 0, or ERR_IO with msg if epoll fails. */
int loop_run(struct loop *l, struct errmsg *msg);
/* Runs one iteration, which waits at most timeout_ms (-1: as long as loop_run would). 0 or
 * ERR_IO. */
int loop_turn(struct loop *l, int timeout_ms, struct errmsg *msg);
/* Makes loop_run return after the callbacks of this iteration. */
void loop_stop(struct loop *l);
/* Returns the monotonic time at which this iteration began (io/clock.h). */
uint64_t loop_now_ms(const struct loop *l);

/*
 * Registers fd; set w->call and w->context first. events may contain EPOLLET for edge-triggered
 * events (epoll(7)). 0, or ERR_LIMIT / ERR_IO: w is not registered.
 */
int loop_watch(struct loop *l, struct loop_watch *w, int fd, uint32_t events);
/* Changes the events that w waits for; does nothing if they are the same. Same errors. */
int loop_rewatch(struct loop *l, struct loop_watch *w, uint32_t events);
/* Unregisters w; the descriptor stays open. Does nothing if w is not registered. */
void loop_unwatch(struct loop *l, struct loop_watch *w);
/* Unregisters w and closes its descriptor, with one system call less than loop_unwatch and close.
 * Do not use it for a descriptor that has a duplicate (dup; for fork see loop_copied). */
void loop_close(struct loop *l, struct loop_watch *w);
/* Moves w to a lane; a zeroed watch is in LANE_NONE. 0, or an error of loop_watch: then w is not
 * registered. */
int loop_enter(struct loop *l, struct loop_watch *w, enum lane lane);
/* Returns 1 if the lane has used its slice: a callback should then leave further work for its next
 * event. Always 0 for LANE_NONE. */
int loop_is_over(struct loop *l, enum lane lane);
/* Adds to the time that the lane has used, for work that its messages cause elsewhere. */
void loop_charge(struct loop *l, enum lane lane, uint64_t us);
/* copied = 1 announces a forked copy of the process that may hold our descriptors, 0 the end of
 * that copy. While there is a copy, loop_close unregisters a descriptor before it closes it,
 * because epoll would continue to report it. */
void loop_copied(struct loop *l, int copied);

/* Sets or moves t to a deadline on the clock of loop_now_ms; a past deadline fires in the next
 * iteration. Timers fire in order of their deadlines, equal ones in the order in which they were
 * set. A timer is unset before its callback runs. The number of timers is unlimited: 8 bytes each
 * beside the caller's struct. */
void loop_timer_set(struct loop *l, struct loop_timer *t, uint64_t deadline_ms);
/* Unsets t. Does nothing if t is not set. */
void loop_timer_clear(struct loop *l, struct loop_timer *t);

/* Sets the hook that runs once in each iteration, before sleeping (group commit). To run again at
 * once, the hook must set a timer. */
void loop_before_sleep(struct loop *l, void (*call)(void *context), void *context);

/*
 * Blocks SIGTERM, SIGINT, SIGHUP and SIGCHLD and lets the loop deliver them: the first three to
 * call, SIGCHLD to the children below. Ignores SIGPIPE. 0, or ERR_IO with msg.
 */
int loop_signals(struct loop *l, void (*call)(void *context, int signal), void *context,
	struct errmsg *msg);
/* Restores the signal mask and SIGPIPE for another program (io/spawn.h). */
void loop_signals_restore(const struct loop *l);
/* Watches a child process for its exit. Call loop_signals before the fork. */
void loop_child(struct loop *l, struct loop_child *c, pid_t pid);
/* Stops watching c, without killing it or waiting for it. */
void loop_child_forget(struct loop *l, struct loop_child *c);
/* From now on also removes ended children that are not watched: those of the program before an
 * exec. */
void loop_reap_all(struct loop *l);
#endif
