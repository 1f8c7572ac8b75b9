/* Implements quota.h. */
#include "applets/lib/model/quota.h"

/* how many streams a process or a group may have open per stream that is still free */
enum { PROCESS_PER_FREE = 3, GROUP_PER_FREE = 7 };

void quota_count(struct quota *s, struct asker holder)
{
	const uint32_t is_of_group = holder.group && holder.group == s->asker.group;

	s->taken++;
	s->by_group += is_of_group;
	s->by_process += is_of_group && holder.process && holder.process == s->asker.process;
}

bool quota_has_room(const struct quota *s, uint32_t places)
{
	const uint32_t left = s->taken < places ? places - s->taken : 0;

	return s->by_process < PROCESS_PER_FREE * left && s->by_group < GROUP_PER_FREE * left;
}
