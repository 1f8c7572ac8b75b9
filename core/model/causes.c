/* Implements causes.h. */
#include "model/causes.h"
#include <string.h>
#include "model/session.h"

/* The only reader of level 1's texts. message and err may be NULL. */
static uint64_t derive_causes(const char *message, const char *err)
{
	uint64_t causes = 0;

	if (message && strcmp(message, SESSION_FETCHING) == 0)
		causes |= CAUSE_FETCHING;
	if (message && strcmp(message, SESSION_STOPPING) == 0)
		causes |= CAUSE_STOPPING;
	if (!err || !*err)
		return causes;
	causes |= slice_has_prefix(slice_of(err), SESSION_PORT_CLOSED) ? CAUSE_PORT_CLOSED : 0;
	causes |= slice_has_prefix(slice_of(err), MOUNTS_AWAITED) ? CAUSE_HOME_AWAITED : 0;
	causes |= strstr(err, SESSION_COPY_LOST) ? CAUSE_COPY_LOST : 0;
	causes |= strstr(err, SESSION_VOLUME_LOST) ? CAUSE_VOLUME_LOST : 0;
	causes |= strstr(err, PLACING_MAX_REPLICAS) ? CAUSE_MAX_REPLICAS : 0;
	causes |= strstr(err, PLACING_HOST_PORT) ? CAUSE_HOST_PORT : 0;
	return causes ? causes : CAUSE_OTHER;
}

uint64_t causes_of_status(const struct task_status *status)
{
	return status->causes ? status->causes : derive_causes(status->message, status->err);
}

uint64_t causes_of_copy(const struct session_copied *copied)
{
	return copied->causes ? copied->causes : derive_causes(NULL, copied->err);
}

int causes_await_timely_stop(uint64_t causes)
{
	return (causes & CAUSE_WRITER_AWAITED) && !(causes & CAUSE_STOP_HANGS);
}

uint64_t causes_to_store(uint64_t causes, uint32_t level)
{
	static const uint64_t known[] = { CAUSES_OF_LEVEL_2, CAUSES_OF_LEVEL_3, CAUSES_OF_LEVEL_5,
					  CAUSES_OF_LEVEL_5, CAUSES_OF_LEVEL_6 };

	if (level < CAUSES_LEVEL || !causes)
		return 0;
	level -= CAUSES_LEVEL;
	causes &= level < sizeof(known) / sizeof(*known) ? known[level] : CAUSES_KNOWN;
	return causes ? causes : CAUSE_OTHER;
}
