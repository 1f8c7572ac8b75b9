/* Implements record_spaces.h. A service that has lost its routes keeps the request log that is
 * named by the service's id. */
#include "applets/worker/network/record_spaces.h"
#include "applets/lib/routes/request_log.h"
#include "applets/worker/network/private.h"

void record_spaces_list(const struct data_plane *d, struct map *out)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;
		const struct slice log_id = *r->request_log ? slice_of(r->request_log) : e->key;

		if (r->bytes)
			map_set(out, request_log_space_of(log_id), nullptr);
	}
}
