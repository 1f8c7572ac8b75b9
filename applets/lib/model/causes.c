/* Implements causes.h. */
#include "applets/lib/model/causes.h"

bool causes_await_timely_stop(uint64_t causes)
{
	return (causes & CAUSE_WRITER_AWAITED) && !(causes & CAUSE_STOP_HANGS);
}

uint64_t causes_to_store(uint64_t causes)
{
	if (!causes)
		return 0;
	causes &= CAUSES_KNOWN;
	return causes ? causes : CAUSE_OTHER;
}
