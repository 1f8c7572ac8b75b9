/* Implements stops.h. */
#include "stops.h"
#include <string.h>
#include "engine.h"
#include "applets/lib/model/condition.h"
#include "witness.h"

enum { KILLED_EXIT = 137, TERMINATED_EXIT = 143, STOP_MAX_S = 100000 };

static void end_slow_stop(struct sim *sim, struct happening *h)
{
	for (struct container *c = h->host->engine.containers; c; c = c->next) {
		if (c->serial == h->id && c->starts == h->more && c->state == RUNNING)
			engine_ended(h->host, c,
				     sim->now_us < c->told_us + c->stop_us ? KILLED_EXIT : 0);
	}
}

/* Plays the SIGKILL that the engine sends to a hanging container when the grace period ends. The
 * container survives, and the engine gives up only later. */
static void kill_in_vain(struct sim *sim, struct happening *h)
{
	(void)sim;
	h->host->engine.is_overdue = 1;
	for (struct container *c = h->host->engine.containers; c; c = c->next) {
		if (c->serial != h->id || c->starts != h->more || c->state != RUNNING)
			continue;
		c->killed_life = h->host->life;
		engine_event(h->host, c, "kill");
	}
	h->host->engine.is_overdue = 0;
}

bool stops_signal(struct host *host, struct container *c, uint64_t grace_us)
{
	struct sim *sim = host->sim;
	struct happening *end;

	if (!c->told_us) {
		check_stop(host, c);
		judge_stop(witness_look(sim), host->number, c);
		c->told_us = sim->now_us;
		c->told_life = c->killed_life = host->life;
		sim->marks[MARK_SLOW_STOP] += c->stop_us > MINUTE && grace_us > MINUTE;
		sim->marks[MARK_HUNG_STOP] += c->hangs != 0;
	}
	if (!c->hangs && (!grace_us || !c->stop_us)) {
		const int code = grace_us && rng_chance(&sim->rng, 1, 2) ? TERMINATED_EXIT : 0;

		engine_ended(host, c, grace_us ? code : KILLED_EXIT);
		return true;
	}
	if (!c->hangs || !host->engine.is_overdue)
		engine_event(host, c, "kill");
	if (c->hangs && !host->engine.is_overdue) {
		end = sim_at_host(host, 1, grace_us, kill_in_vain, NULL);
		end->id = c->serial;
		end->more = c->starts;
	}
	if (c->is_paused)
		engine_event(host, c, "unpause");
	c->is_paused = 0;
	if (c->hangs && !c->stop_us)
		return false;
	end = sim_at_host(host, 1, c->hangs || c->stop_us < grace_us ? c->stop_us : grace_us,
			  end_slow_stop, NULL);
	end->id = c->serial;
	end->more = c->starts;
	return false;
}

void stops_release(struct host *host)
{
	for (struct container *c = host->engine.containers; c; c = c->next) {
		if (c->hangs && c->told_us && c->state == RUNNING)
			engine_ended(host, c, KILLED_EXIT);
		c->hangs = 0;
	}
}

void stops_start_forgotten(struct sim *sim)
{
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		for (struct container *c = host->engine.containers; c; c = c->next) {
			const struct task *t = state_task(&sim->checks.shadow, c->task);

			if (!t || !task_is_active(t) || condition_of_task(t) != SLOT_HALTED ||
			    !judge_forgotten_stop(witness_judge(sim), c))
				continue;
			engine_started(host, c);
			engine_event(host, c, "start");
		}
	}
}

/* Returns true if `word` is the container's image or its service. A project's containers have an id
 * as their image, so steps select them by service. */
static bool is_of_image_or_service(const struct container *c, const char *word)
{
	struct slice name = slice_of(c->name);

	return strcmp(c->image, word) == 0 || slice_is(slice_cut(&name, '.'), word);
}

static void set_stop_manner(struct scenario *s, const char *image, uint64_t stop_us, int hangs)
{
	int count = 0;

	for (struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		for (struct container *c = host->engine.containers; c; c = c->next) {
			if (c->state != RUNNING || !is_of_image_or_service(c, image))
				continue;
			c->stop_us = stop_us;
			c->hangs = hangs;
			count++;
		}
	}
	if (!count)
		errmsg_set(&s->error, 0, "no container of %s runs", image);
}

void stops_make_slow(struct scenario *s, char *const *args)
{
	uint64_t seconds = 0;

	if (slice_to_u64(slice_of(args[1]), STOP_MAX_S, &seconds) < 0)
		errmsg_set(&s->error, 0, "%s is no number of seconds", args[1]);
	set_stop_manner(s, args[0], seconds * SECOND, 0);
}

void stops_make_hang(struct scenario *s, char *const *args)
{
	set_stop_manner(s, args[0], 0, 1);
}

void stops_end_hung(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		stops_release(host);
}
