#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "io/clock.h"
#include "io/loop.h"

static void on_lane(struct loop_watch *w, uint32_t events);
static void on_rest(struct loop_timer *t);

static int lane_init(struct loop *l, struct loop_lane *lane)
{
	lane->loop = l;
	lane->watch = (struct loop_watch){ .call = on_lane, .context = lane };
	lane->rest = (struct loop_timer){ .call = on_rest, .context = lane };
	lane->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	return lane->epoll_fd < 0 ? ERR_IO : loop_watch(l, &lane->watch, lane->epoll_fd, EPOLLIN);
}

int loop_init(struct loop *l, struct errmsg *msg)
{
	int err;

	memset(l, 0, sizeof(*l));
	l->signal_fd = -1;
	for (int i = 0; i < LANES; i++)
		l->lanes[i].epoll_fd = -1;
	l->now_ms = clock_now_ms();
	l->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	err = l->epoll_fd < 0 ? ERR_IO : 0;
	for (int i = LANE_NONE + 1; i < LANES && err == 0; i++)
		err = lane_init(l, &l->lanes[i]);
	return err < 0 ? errmsg_set(msg, ERR_IO, "epoll: %s", strerror(errno)) : 0;
}

void loop_done(struct loop *l)
{
	if (l->signal_fd >= 0)
		close(l->signal_fd);
	if (l->epoll_fd >= 0)
		close(l->epoll_fd);
	for (int i = 0; i < LANES; i++) {
		if (l->lanes[i].epoll_fd >= 0)
			close(l->lanes[i].epoll_fd);
	}
	for (uint32_t i = 0; i < l->timer_count; i++)
		l->heap[i]->place = 0;
	mem_free(l->heap);
	memset(l, 0, sizeof(*l));
	l->signal_fd = -1;
	l->epoll_fd = -1;
}

void loop_stop(struct loop *l)
{
	l->stopped = 1;
}

uint64_t loop_now_ms(const struct loop *l)
{
	return l->now_ms;
}

void loop_before_sleep(struct loop *l, void (*call)(void *context), void *context)
{
	l->before_sleep = call;
	l->before_sleep_context = context;
}

/* ---- watches ---- */

static int control_epoll(struct loop *l, int operation, struct loop_watch *w, uint32_t events)
{
	struct epoll_event e = { .events = events, .data.ptr = w };
	int epoll_fd = w->lane == LANE_NONE ? l->epoll_fd : l->lanes[w->lane].epoll_fd;

	if (epoll_ctl(epoll_fd, operation, w->fd, &e) == 0)
		return 0;
	return errno == ENOSPC || errno == ENOMEM ? ERR_LIMIT : ERR_IO;
}

int loop_watch(struct loop *l, struct loop_watch *w, int fd, uint32_t events)
{
	int err;

	assert(w->events == 0 && events != 0 && w->call);
	w->fd = fd;
	err = control_epoll(l, EPOLL_CTL_ADD, w, events);
	if (err == 0)
		w->events = events;
	return err;
}

int loop_rewatch(struct loop *l, struct loop_watch *w, uint32_t events)
{
	int err;

	assert(w->events != 0 && events != 0);
	if (events == w->events)
		return 0;
	err = control_epoll(l, EPOLL_CTL_MOD, w, events);
	if (err == 0)
		w->events = events;
	return err;
}

/* Removes a watch from the rest of the current batch, which would otherwise use freed memory. */
static void forget_batched(struct loop *l, struct loop_watch *w)
{
	for (int i = l->batch_at; i < l->batch_count; i++)
		if (l->batch[i].data.ptr == w)
			l->batch[i].data.ptr = NULL;
	w->events = 0;
}

void loop_unwatch(struct loop *l, struct loop_watch *w)
{
	if (w->events == 0)
		return;
	control_epoll(l, EPOLL_CTL_DEL, w, 0);
	forget_batched(l, w);
}

void loop_close(struct loop *l, struct loop_watch *w)
{
	int fd = w->fd;

	if (w->events == 0)
		return;
	if (l->copied)
		loop_unwatch(l, w);
	close(fd);
	forget_batched(l, w);
}

void loop_copied(struct loop *l, int copied)
{
	l->copied += copied ? 1 : -1;
}

/* ---- lanes ----
 * Each lane is an epoll instance that the loop's own epoll watches. If only one event is requested
 * at a time, the kernel serves the watches of an epoll instance in turn. */

static void add_debt(struct loop_lane *lane, uint64_t us)
{
	lane->debt_us += us;
	if (lane->debt_us > LANE_REST_MAX_US)
		lane->debt_us = LANE_REST_MAX_US;
}

int loop_is_over(struct loop *l, enum lane lane)
{
	struct loop_lane *its = &l->lanes[lane];

	if (its->running) {
		uint64_t used_us = clock_used_us();

		add_debt(its, used_us - its->used_us);
		its->used_us = used_us;
	}
	return its->debt_us >= LANE_SLICE_US + its->extra_us;
}

void loop_charge(struct loop *l, enum lane lane, uint64_t us)
{
	add_debt(&l->lanes[lane], us);
}

static void on_rest(struct loop_timer *t)
{
	struct loop_lane *lane = t->context;

	(void)loop_rewatch(lane->loop, &lane->watch, EPOLLIN);
}

static void on_lane(struct loop_watch *w, uint32_t events)
{
	struct loop_lane *lane = w->context;
	struct loop *l = lane->loop;
	enum lane which = (enum lane)(lane - l->lanes);
	uint64_t rested_us = clock_now_us() - lane->at_us;
	uint64_t others_us = clock_used_us() - lane->used_us;
	struct epoll_event e;

	(void)events;
	lane->debt_us -= rested_us < lane->debt_us ? rested_us : lane->debt_us;
	if (lane->is_behind && which == LANE_SESSIONS)
		lane->extra_us = others_us < LANE_EXTRA_MAX_US ? others_us : LANE_EXTRA_MAX_US;
	lane->used_us += others_us;
	lane->running = 1;
	while (!loop_is_over(l, which) && epoll_wait(lane->epoll_fd, &e, 1, 0) == 1) {
		struct loop_watch *inner = e.data.ptr;

		inner->call(inner, e.events);
	}
	lane->running = 0;
	lane->is_behind = loop_is_over(l, which);
	lane->extra_us = 0;
	lane->at_us = clock_now_us();
	if (lane->debt_us < LANE_SLICE_US)
		return;
	/* Lanes never report EPOLLPRI, so the loop ignores this lane until the timer. */
	(void)loop_rewatch(l, w, EPOLLPRI);
	loop_timer_set(l, &lane->rest, (lane->at_us + lane->debt_us) / 1000);
}

int loop_enter(struct loop *l, struct loop_watch *w, enum lane lane)
{
	uint32_t events = w->events;

	if (w->lane == lane)
		return 0;
	loop_unwatch(l, w);
	w->lane = lane;
	return events ? loop_watch(l, w, w->fd, events) : 0;
}

static void dispatch_batch(struct loop *l)
{
	for (l->batch_at = 0; l->batch_at < l->batch_count; l->batch_at++) {
		struct epoll_event *e = &l->batch[l->batch_at];
		struct loop_watch *w = e->data.ptr;

		if (w)
			w->call(w, e->events);
	}
	l->batch_count = 0;
}

/* ---- timers ----
 * A binary heap of pointers; `place` allows removing a timer from the middle. */

static int is_earlier_timer(const struct loop_timer *a, const struct loop_timer *b)
{
	if (a->deadline_ms != b->deadline_ms)
		return a->deadline_ms < b->deadline_ms;
	return a->order < b->order;
}

static void put_in_heap(struct loop *l, uint32_t i, struct loop_timer *t)
{
	l->heap[i] = t;
	t->place = i + 1;
}

static void sift_up(struct loop *l, uint32_t i, struct loop_timer *t)
{
	while (i > 0 && is_earlier_timer(t, l->heap[(i - 1) / 2])) {
		put_in_heap(l, i, l->heap[(i - 1) / 2]);
		i = (i - 1) / 2;
	}
	put_in_heap(l, i, t);
}

static void sift_down(struct loop *l, uint32_t i, struct loop_timer *t)
{
	for (;;) {
		uint32_t child = 2 * i + 1;

		if (child + 1 < l->timer_count &&
		    is_earlier_timer(l->heap[child + 1], l->heap[child]))
			child++;
		if (child >= l->timer_count || !is_earlier_timer(l->heap[child], t))
			break;
		put_in_heap(l, i, l->heap[child]);
		i = child;
	}
	put_in_heap(l, i, t);
}

void loop_timer_clear(struct loop *l, struct loop_timer *t)
{
	uint32_t i = t->place - 1;
	struct loop_timer *last;

	if (t->place == 0)
		return;
	t->place = 0;
	last = l->heap[--l->timer_count];
	if (last == t)
		return;
	if (i > 0 && is_earlier_timer(last, l->heap[(i - 1) / 2]))
		sift_up(l, i, last);
	else
		sift_down(l, i, last);
}

void loop_timer_set(struct loop *l, struct loop_timer *t, uint64_t deadline_ms)
{
	loop_timer_clear(l, t);
	assert(t->call);
	if (l->timer_count == l->timer_capacity) {
		l->timer_capacity = l->timer_capacity ? l->timer_capacity * 2 : 16;
		l->heap = mem_resize(l->heap, l->timer_capacity * sizeof(*l->heap));
	}
	t->deadline_ms = deadline_ms;
	t->order = l->timer_order++;
	sift_up(l, l->timer_count++, t);
}

/* Runs the due timers. Timers set meanwhile wait for the next iteration, so that a timer for "at
 * once" cannot block the loop. */
static void run_timers(struct loop *l)
{
	uint64_t end = l->timer_order;

	while (l->timer_count > 0) {
		struct loop_timer *t = l->heap[0];

		if (t->deadline_ms > l->now_ms || t->order >= end)
			break;
		assert(t->place == 1);	/* else its owner overwrote it, and it would stay due */
		loop_timer_clear(l, t);
		t->call(t);
	}
}

/* Returns how long epoll may wait. Reads the clock again, because the callbacks took time. */
static int sleep_ms(struct loop *l, int timeout_ms)
{
	uint64_t wait_ms;

	if (l->stopped)
		return 0;
	if (l->timer_count == 0)
		return timeout_ms;
	l->now_ms = clock_now_ms();
	if (l->heap[0]->deadline_ms <= l->now_ms)
		return 0;
	wait_ms = l->heap[0]->deadline_ms - l->now_ms;
	if (timeout_ms >= 0 && (uint64_t)timeout_ms < wait_ms)
		return timeout_ms;
	return wait_ms > INT_MAX ? INT_MAX : (int)wait_ms;
}

int loop_turn(struct loop *l, int timeout_ms, struct errmsg *msg)
{
	int n;

	run_timers(l);
	if (l->before_sleep)
		l->before_sleep(l->before_sleep_context);
	n = epoll_wait(l->epoll_fd, l->batch, LOOP_BATCH, sleep_ms(l, timeout_ms));
	if (n < 0 && errno != EINTR)
		return errmsg_set(msg, ERR_IO, "epoll: %s", strerror(errno));
	l->now_ms = clock_now_ms();
	l->batch_count = n > 0 ? n : 0;
	dispatch_batch(l);
	return 0;
}

int loop_run(struct loop *l, struct errmsg *msg)
{
	int err = 0;

	l->stopped = 0;
	while (!l->stopped && err == 0)
		err = loop_turn(l, -1, msg);
	return err;
}

/* ---- signals and child processes ---- */

void loop_child(struct loop *l, struct loop_child *c, pid_t pid)
{
	assert(l->signal_fd >= 0 && c->call && pid > 0);
	c->pid = pid;
	c->next = l->children;
	l->children = c;
}

void loop_child_forget(struct loop *l, struct loop_child *c)
{
	struct loop_child **at = &l->children;

	while (*at && *at != c)
		at = &(*at)->next;
	if (*at)
		*at = c->next;
}

/* Finds the children that have ended. One signal may stand for several children. A callback can
 * change the list, so the search starts again after each. */
static void reap_children(struct loop *l)
{
	for (;;) {
		struct loop_child *c = l->children;
		int status = 0;
		pid_t any = l->reaps_all ? waitpid(-1, &status, WNOHANG) : 0;

		while (c && c->pid != (l->reaps_all ? any : waitpid(c->pid, &status, WNOHANG)))
			c = c->next;
		if (c) {
			loop_child_forget(l, c);
			c->call(c, status);
		} else if (any <= 0) {
			return;
		}
	}
}

void loop_reap_all(struct loop *l)
{
	l->reaps_all = 1;
	reap_children(l);
}

static void signal_ready(struct loop_watch *w, uint32_t events)
{
	struct loop *l = w->context;
	struct signalfd_siginfo info;

	(void)events;
	while (read(w->fd, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
		if (info.ssi_signo == SIGCHLD)
			reap_children(l);
		else if (l->on_signal)
			l->on_signal(l->signal_context, (int)info.ssi_signo);
	}
}

int loop_signals(struct loop *l, void (*call)(void *context, int signal), void *context,
	struct errmsg *msg)
{
	sigset_t set;

	assert(l->signal_fd < 0);
	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_BLOCK, &set, &l->old_mask);
	signal(SIGPIPE, SIG_IGN);
	l->signal_fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	if (l->signal_fd < 0)
		return errmsg_set(msg, ERR_IO, "signalfd: %s", strerror(errno));
	l->on_signal = call;
	l->signal_context = context;
	l->signal_watch.call = signal_ready;
	l->signal_watch.context = l;
	if (loop_watch(l, &l->signal_watch, l->signal_fd, EPOLLIN) < 0)
		return errmsg_set(msg, ERR_IO, "signalfd: epoll refused it");
	return 0;
}

void loop_signals_restore(const struct loop *l)
{
	sigprocmask(SIG_SETMASK, &l->old_mask, NULL);
	signal(SIGPIPE, SIG_DFL);
}
