/* Implements request_spaces.h. The netmap record of a revision history has the id that revision 0
 * of that history would have. */
#include "applets/manager/dispatch/request_spaces.h"
#include "applets/lib/routes/request_log.h"

/* Returns the id of the named service's request log. r is any revision of its project or stack.
 * Returns NULL if r is NULL, or if the swarm's level is too low to store when a history began. */
static const char *name_request_log(struct arena *a, const struct state *s,
				    const struct revision *r, const char *service_name)
{
	char space[ID_LEN + 1], log[ID_LEN + 1];

	if (!r || state_level(s) < REVISIONS_BEGAN_LEVEL)
		return nullptr;
	const int64_t began_at = revisions_began_at(revisions_newest(s, r->stack));

	volume_id(arena_printf(a, "%jd %s", began_at, r->stack), space);
	volume_id(service_name, log);
	return arena_printf(a, "%.*s%s", REQUEST_LOG_SPACE_LEN, space, log + REQUEST_LOG_SPACE_LEN);
}

const char *request_spaces_log_of(struct arena *a, const struct state *s,
				  const struct service *service)
{
	const char *stack = revisions_stack_of(service);
	const struct revision *r = stack ? revisions_next(s, stack, 0) : nullptr;
	const char *log = name_request_log(a, s, r, service->spec.name);

	return log ? log : service->meta.id;
}

const char *request_spaces_log_of_record(struct arena *a, const struct state *s, const char *id)
{
	const struct map_entry *e = map_from(&s->objects[OBJECT_REVISION], slice_of(id));
	const struct revision *r = e ? state_entry(e) : nullptr;

	if (!r || !r->stack || !slice_is(slice_of(id), revisions_id(a, r->stack, 0)))
		return nullptr;
	return name_request_log(a, s, r, "");
}

void request_spaces_mark(const struct revision *r, struct map *due)
{
	struct arena a;

	arena_init(&a);
	if (r->stack)
		map_set(due, slice_of(revisions_id(&a, r->stack, 0)), nullptr);
	arena_done(&a);
}
