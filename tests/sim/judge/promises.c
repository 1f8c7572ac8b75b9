/* What the manual promises if only a volume's home is lost. Implements the promises part of
 * private.h.
 *
 * The judge accepts no other fault as an excuse for breaking these rules. So they apply only to a
 * drill, in which one host is lost and no other fault is near in time. */
#include "private.h"

/* The time that the judge allows for one copy. Without faults, a simulated copy takes at most 0.4
 * s, and the leader's order reaches both nodes soon. */
#define COPY_US (3 * SECOND_US / 2)
/* The time to notice that the home is down, perhaps after an election, to unpack the copy and to
 * start the tasks. */
#define TAKEOVER_US (60 * SECOND_US)

/* Returns true if a service should run a task on the volume, and replaces a lost task. */
static bool is_needed(const struct judge *j, const struct history *h)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		if (specs_need(s, h) && !s->is_job && !s->may_give_up)
			return true;
	}
	return false;
}

static uint64_t find_longest_wait_us(const struct judge *j, const struct history *h)
{
	uint64_t wait_us = 0;

	for (const struct spec *s = j->specs; s; s = s->next) {
		if (specs_limit(j, s, h) && s->wait_us > wait_us)
			wait_us = s->wait_us;
	}
	return wait_us + wait_us / DRIFT_PART;
}

void promises_drill(struct judge *j, struct history *h, int machine, int is_predicted)
{
	const uint64_t now_us = j->world->now_us;
	const uint64_t every_us = specs_interval_us(j, h);

	if (!h->is_followed || h->home != machine || !is_needed(j, h))
		return;
	h->drilled_us = now_us;
	if (every_us && now_us > every_us + COPY_US)
		h->kept_us = now_us - every_us - COPY_US;
	if (is_predicted)
		h->promised_us = now_us + find_longest_wait_us(j, h) + TAKEOVER_US;
}

void promises_look(struct judge *j, struct history *h)
{
	if (!h->promised_us || j->world->now_us <= h->promised_us)
		return;
	h->promised_us = 0;
	judge_rule(j, EXCUSE_NONE, "the predicted failover of volume %s does not happen", h->name);
}

void promises_start(struct judge *j, struct history *h, int machine)
{
	if (!h->drilled_us || machine == h->home)
		return;
	const struct write *found = judge_data(j, machine, h);
	const struct write *first_lost = nullptr;

	for (const struct write *w = h->newest; w && w != found; w = w->before)
		first_lost = w;
	/* `found` is NULL if the task has started without any copy; losses.c judges that case. */
	if (found && first_lost && first_lost->at_us < h->kept_us)
		judge_rule(j, EXCUSE_NONE, "the failover of volume %s loses the writes of %ju s",
			   h->name, (h->drilled_us - first_lost->at_us) / SECOND_US);
	h->drilled_us = h->kept_us = h->promised_us = 0;
}
