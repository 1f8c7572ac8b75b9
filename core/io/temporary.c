/* Implements temporary.h. The handler reads the list, so the list changes only while the signals
 * are held. Other code may replace the handler meanwhile: that handler then stays. */
#include "io/temporary.h"
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

static const int ending_signals[] = { SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM };

enum { ENDING_SIGNALS = sizeof(ending_signals) / sizeof(ending_signals[0]) };

static struct {
	struct temporary *newest;
	pid_t owner;
	struct sigaction former[ENDING_SIGNALS];
} tracked;

static void remove_tracked(void)
{
	for (const struct temporary *t = tracked.newest; t; t = t->older)
		(void)unlinkat(t->parent_fd, t->name, t->is_folder ? AT_REMOVEDIR : 0);
}

static void on_ending_signal(int number)
{
	if (getpid() == tracked.owner)
		remove_tracked();
	for (size_t i = 0; i < ENDING_SIGNALS; i++) {
		if (ending_signals[i] == number && tracked.former[i].sa_handler != SIG_DFL)
			tracked.former[i].sa_handler(number);
	}
	(void)signal(number, SIG_DFL);
	(void)raise(number);
}

static struct sigaction read_signal_action(int number)
{
	struct sigaction action = { .sa_handler = SIG_DFL };

	(void)sigaction(number, NULL, &action); /* it fails only for an invalid number */
	return action;
}

static sigset_t set_of_ending_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < ENDING_SIGNALS; i++)
		sigaddset(&set, ending_signals[i]);
	return set;
}

void temporary_hold(struct temporary_hold *h)
{
	const int error = errno;
	const sigset_t held = set_of_ending_signals();

	sigprocmask(SIG_BLOCK, &held, &h->before);
	errno = error;
}

void temporary_release(const struct temporary_hold *h)
{
	const int error = errno;

	sigprocmask(SIG_SETMASK, &h->before, NULL);
	errno = error;
}

void temporary_track(struct temporary *t)
{
	const struct sigaction ours = { .sa_handler = on_ending_signal,
					.sa_mask = set_of_ending_signals() };
	struct temporary_hold hold;

	temporary_hold(&hold);
	t->older = tracked.newest;
	tracked.newest = t;
	tracked.owner = getpid();
	for (size_t i = 0; i < ENDING_SIGNALS; i++) {
		const struct sigaction now = read_signal_action(ending_signals[i]);

		if (now.sa_handler != SIG_IGN && now.sa_handler != on_ending_signal)
			(void)sigaction(ending_signals[i], &ours, &tracked.former[i]);
	}
	temporary_release(&hold);
}

static void restore_former_handlers(void)
{
	for (size_t i = 0; i < ENDING_SIGNALS; i++) {
		if (read_signal_action(ending_signals[i]).sa_handler == on_ending_signal)
			(void)sigaction(ending_signals[i], &tracked.former[i], NULL);
	}
}

void temporary_forget(struct temporary *t)
{
	struct temporary **link = &tracked.newest;
	struct temporary_hold hold;

	temporary_hold(&hold);
	while (*link && *link != t)
		link = &(*link)->older;
	if (*link)
		*link = t->older;
	if (!tracked.newest)
		restore_former_handlers();
	temporary_release(&hold);
}
