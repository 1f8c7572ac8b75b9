/* Implements run_steps.h. */
#include "run_steps.h"
#include <string.h>

static uint64_t read_step_number(struct scenario *s, const char *word)
{
	uint64_t n = 0;

	if (slice_to_u64(slice_of(word), INT64_MAX, &n) < 0)
		errmsg_set(&s->error, 0, "%s is no number", word);
	return n;
}

void run_steps_lose_client(struct scenario *s, char *const *args)
{
	s->is_client_killed = !args[1];
	s->last_of_client = read_step_number(s, args[1] ? args[1] : args[0]);
}

void run_steps_hide_events(struct scenario *s, char *const *args)
{
	(void)args;
	s->hides_events = 1;
}

void run_steps_draw_times(struct scenario *s, char *const *args)
{
	rng_init(&s->sim->rng, read_step_number(s, args[0]));
	s->draws_times = 1;
}

/* Plays a step that run_steps_put_off has scheduled. h->ev has its words, each with its NUL. */
static void play_later_step(struct sim *sim, struct happening *h)
{
	struct slice rest = arena_copy(&sim->scenario->arena, h->ev.request.body);
	char *words[SCENARIO_WORDS];
	int count = 0;

	while (rest.len)
		words[count++] = arena_str(&sim->scenario->arena, slice_cut(&rest, '\0'));
	scenario_step(sim->scenario, words, count);
}

void run_steps_put_off(struct scenario *s, uint64_t delay_us, char *const *words, int count)
{
	const char *end = words[count - 1] + strlen(words[count - 1]);
	const struct event ev = { .kind = EVENT_REQUEST,
				  .request.body = { words[0], (size_t)(end - words[0]) } };

	sim_at(s->sim, delay_us, play_later_step, &ev);
}
