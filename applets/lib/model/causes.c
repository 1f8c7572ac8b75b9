/* Implements causes.h. */
#include "applets/lib/model/causes.h"
#include "applets/lib/model/level.h"

int causes_await_timely_stop(uint64_t causes)
{
	return (causes & CAUSE_WRITER_AWAITED) && !(causes & CAUSE_STOP_HANGS);
}

uint64_t causes_to_store(uint64_t causes, uint32_t level)
{
	if (!causes)
		return 0;
	causes &= level > LEVEL_OLDEST ? CAUSES_KNOWN : CAUSES_OF_LEVEL_6;
	return causes ? causes : CAUSE_OTHER;
}
