/*
 * Work that waits for the end of the loop's iteration, or for a time. See main.h.
 *
 * An event of a socket only notes what has happened, and defers the jobs that wait for it. Jobs run
 * before the loop sleeps, one after the other. So no job frees what a caller above it still uses,
 * and a connection with many streams sends all their frames at once.
 */
#include "applets/lb/edge/main.h"

enum { ROUNDS_MAX = 8 }; /* runs of one job in an iteration of the loop */

/* The waiting jobs form a circular list whose head is app->jobs. */
void lb_init_jobs(struct lb_app *app)
{
	app->jobs.next = app->jobs.previous = &app->jobs;
}

void lb_defer(struct lb_app *app, struct lb_job *job)
{
	if (job->next)
		return;
	job->next = &app->jobs;
	job->previous = app->jobs.previous;
	job->previous->next = app->jobs.previous = job;
}

void lb_cancel(struct lb_job *job)
{
	if (!job->next)
		return;
	job->next->previous = job->previous;
	job->previous->next = job->next;
	job->next = NULL;
}

void lb_run_jobs(struct lb_app *app)
{
	for (int round = 0; round < ROUNDS_MAX && app->jobs.next != &app->jobs; round++) {
		lb_defer(app, &app->round_end);
		for (;;) {
			struct lb_job *job = app->jobs.next;

			lb_cancel(job);
			if (job == &app->round_end)
				break;
			job->run(job->context);
		}
	}
}

void lb_wake_by(struct lb_app *app, struct loop_timer *t, uint64_t deadline_ms)
{
	if (!t->place || t->deadline_ms > deadline_ms)
		loop_timer_set(&app->loop, t, deadline_ms);
}
