/* Implements background.h. The eventfds also order the memory accesses of the two threads. */
#include "io/background.h"
#include <assert.h>
#include <errno.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { STACK_BYTES = 128 << 10, UNSHARE_FILES = 2 /* CLOSE_RANGE_UNSHARE */ };

static void signal_eventfd(int fd)
{
	uint64_t one = 1;

	while (write(fd, &one, sizeof(one)) < 0 && errno == EINTR)
		;
}

static void await_eventfd(int fd)
{
	uint64_t count;

	while (read(fd, &count, sizeof(count)) < 0 && errno == EINTR)
		;
}

/* Gives the thread its own table of descriptors. Before Linux 5.9, the table stays shared. */
static void keep_own_descriptors(const struct background *s)
{
	int last = s->begin_fd > s->end_fd ? s->begin_fd : s->end_fd;

	if (syscall(SYS_close_range, last + 1, ~0U, UNSHARE_FILES) < 0)
		return;
	for (int fd = 0; fd < last; fd++)
		if (fd != STDERR_FILENO && fd != s->begin_fd && fd != s->end_fd)
			close(fd);
}

static void *run_background(void *context)
{
	struct background *s = context;

	if (s->is_apart)
		keep_own_descriptors(s);
	for (;;) {
		await_eventfd(s->begin_fd);
		if (s->ending)
			return NULL;
		s->error = s->job(s->context);
		signal_eventfd(s->end_fd);
	}
}

static void await_job(struct background *s)
{
	await_eventfd(s->end_fd);
	s->busy = 0;
}

static void on_background_end(struct loop_watch *w, uint32_t events)
{
	struct background *s = w->context;

	(void)events;
	if (!s->busy)
		return;		/* background_wait was first */
	await_job(s);
	s->done(s->context, s->error);
}

void background_init(struct background *s, struct loop *l, int (*job)(void *context),
		     void (*done)(void *context, int error), void *context)
{
	*s = (struct background){ .loop = l, .job = job, .done = done, .context = context };
	s->watch = (struct loop_watch){ .call = on_background_end, .context = s };
}

static void close_eventfds(struct background *s)
{
	if (s->watch.events)
		loop_unwatch(s->loop, &s->watch);
	if (s->begin_fd >= 0)
		close(s->begin_fd);
	if (s->end_fd >= 0)
		close(s->end_fd);
}

static int start_thread(struct background *s)
{
	pthread_attr_t attributes;
	int err;

	s->begin_fd = eventfd(0, EFD_CLOEXEC);
	s->end_fd = eventfd(0, EFD_CLOEXEC);
	err = s->begin_fd < 0 || s->end_fd < 0 || pthread_attr_init(&attributes) != 0;
	if (!err) {
		(void)pthread_attr_setstacksize(&attributes, STACK_BYTES);
		err = loop_watch(s->loop, &s->watch, s->end_fd, EPOLLIN) < 0 ||
		      pthread_create(&s->thread, &attributes, run_background, s) != 0;
		(void)pthread_attr_destroy(&attributes);
	}
	if (err) {
		close_eventfds(s);
		return ERR_LIMIT;
	}
	s->started = 1;
	return 0;
}

int background_begin(struct background *s)
{
	assert(!s->busy);
	if (!s->started && start_thread(s) < 0)
		return ERR_LIMIT;
	s->busy = 1;
	signal_eventfd(s->begin_fd);
	return 0;
}

void background_wait(struct background *s)
{
	if (!s->busy)
		return;
	await_job(s);
	s->done(s->context, s->error);
}

void background_end(struct background *s)
{
	if (!s->started)
		return;
	if (s->busy)
		await_job(s);
	s->ending = 1;
	signal_eventfd(s->begin_fd);
	(void)pthread_join(s->thread, NULL);
	close_eventfds(s);
	s->started = s->ending = 0;
}
