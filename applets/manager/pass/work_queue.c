/* Implements work_queue.h. */
#include "applets/manager/pass/work_queue.h"
#include <stdio.h>
#include "base/id.h"
#include "base/mem.h"

void work_queue_init(struct work_queue *q)
{
	*q = (struct work_queue){ 0 };
	map_init(&q->services);
	map_init(&q->waiting);
}

void work_queue_done(struct work_queue *q)
{
	map_done_with_values(&q->services);
	map_done(&q->waiting);
}

/* Checks the service at that time or earlier. Ignores NULL. */
static void work_queue_add_at(struct work_queue *q, const char *service_id, int64_t at_ns)
{
	int64_t *at;

	if (!service_id)
		return;
	at = map_get(&q->services, slice_of(service_id));
	if (!at) {
		at = mem_new(sizeof(*at));
		map_set(&q->services, slice_of(service_id), at);
		*at = at_ns;
	} else if (at_ns < *at) {
		*at = at_ns;
	}
}

void work_queue_add(struct work_queue *q, const char *service_id)
{
	work_queue_add_at(q, service_id, 0);
}

bool work_queue_is_due(const struct work_queue *q, const char *service_id)
{
	const int64_t *at_ns = map_get(&q->services, slice_of(service_id));

	return at_ns && !*at_ns;
}

void work_queue_add_task(struct work_queue *q, const char *service_id, const char *id)
{
	char key[2 * ID_LEN + 2];

	snprintf(key, sizeof(key), "%.*s %s", ID_LEN, service_id ? service_id : "", id);
	map_set(&q->waiting, slice_of(key), NULL);
}
