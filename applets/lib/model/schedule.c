/* Implements schedule.h. */
#include "applets/lib/model/schedule.h"

const char *const schedule_missed_names[] = { "run", "skip", nullptr };
const char *const schedule_overlap_names[] = { "skip", "replace", "queue", nullptr };

uint32_t schedule_count(const char *text)
{
	uint32_t count = 0;

	for (struct slice rest = slice_of(text); rest.data; count++)
		(void)slice_cut(&rest, ';');
	return count;
}

struct slice schedule_value(const char *text, uint32_t index)
{
	struct slice rest = slice_of(text);
	struct slice value = {};

	for (uint32_t i = 0; i <= index && rest.data; i++)
		value = slice_cut(&rest, ';');
	return slice_trim(value);
}

static int find_schedule_policy(const char *const *names, struct slice value)
{
	for (int i = 0; names[i]; i++) {
		if (slice_is(value, names[i]))
			return i;
	}
	return 0;
}

int schedule_read(const struct schedule *all, uint32_t index, struct schedule_entry *out,
		  struct errmsg *msg)
{
	out->times = schedule_value(all->times, index);
	out->zone = schedule_value(all->zones, index);
	out->missed = (enum schedule_missed)find_schedule_policy(
		schedule_missed_names, schedule_value(all->missed, index));
	out->overlap = (enum schedule_overlap)find_schedule_policy(
		schedule_overlap_names, schedule_value(all->overlap, index));
	return cron_parse(out->times, out->zone, &out->cron, msg);
}

bool schedule_is_readable(const struct schedule *all)
{
	const uint32_t count = schedule_count(all->times);
	struct schedule_entry one;

	if (count > SCHEDULES_MAX)
		return false;
	for (uint32_t i = 0; i < count; i++) {
		if (schedule_read(all, i, &one, nullptr) < 0)
			return false;
	}
	return count > 0;
}

int schedule_check(const struct schedule *all, struct errmsg *msg)
{
	const char *const lists[] = { all->zones, all->missed, all->overlap };
	const uint32_t count = schedule_count(all->times);
	struct schedule_entry one;

	if (count > SCHEDULES_MAX)
		return errmsg_set(msg, ERR_INVALID, "a job has at most %d schedules",
				  SCHEDULES_MAX);
	for (size_t i = 0; i < sizeof(lists) / sizeof(*lists); i++) {
		if (schedule_count(lists[i]) > 1 && schedule_count(lists[i]) != count)
			return errmsg_set(msg, ERR_INVALID,
					  "\"%.*s\" must have one value, or one for each schedule",
					  SLICE_SHOWN(slice_of(lists[i])));
	}
	for (uint32_t i = 0; i < count; i++) {
		if (schedule_read(all, i, &one, msg) < 0)
			return ERR_INVALID;
		if (!cron_next(&one.cron, 0))
			return errmsg_set(msg, ERR_INVALID, "no year has that day");
	}
	return 0;
}

int64_t schedule_next(const struct schedule *all, int64_t after_ns)
{
	struct schedule_entry one;
	int64_t first_ns = 0;

	for (uint32_t i = 0; i < schedule_count(all->times); i++) {
		if (schedule_read(all, i, &one, nullptr) < 0)
			continue;
		const int64_t next_ns = cron_next(&one.cron, after_ns);

		if (next_ns && (!first_ns || next_ns < first_ns))
			first_ns = next_ns;
	}
	return first_ns;
}
