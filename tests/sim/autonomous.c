/* Implements autonomous.h. */
#include "autonomous.h"

void autonomous_store(struct host *host, struct slice text)
{
	host->identity.stored = arena_copy(&host->sim->data, text);
	host->identity.store_count++;
	host_deliver(host, 0, WORKER, &(struct event){ .kind = EVENT_STORED });
}
