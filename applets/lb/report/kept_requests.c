/* Implements kept_requests.h. Each limit is a token bucket, stored as when it will be full. */
#include "applets/lb/report/kept_requests.h"
#include "applets/lib/routes/request_log.h"

enum { LINE_BYTES_MAX = REQUEST_LOG_ENTRY_MAX + LB_TASK_MAX };

static bool take_log_token(uint64_t *full_ms, uint64_t now_ms, uint64_t every_ms, uint64_t burst)
{
	const uint64_t next_ms = (*full_ms > now_ms ? *full_ms : now_ms) + every_ms;

	if (next_ms > now_ms + every_ms * burst)
		return false;
	*full_ms = next_ms;
	return true;
}

static bool has_room_for_line(const struct buf *out, size_t max)
{
	return out->len + LINE_BYTES_MAX <= max;
}

static bool admit_notable(struct lb_log_budget *budget, const struct lb_access *a, uint64_t now_ms,
			  const struct buf *out)
{
	uint64_t *full_ms = kept_requests_has_failed(a) ? &budget->failed_ms : &budget->slow_ms;

	return has_room_for_line(out, KEPT_WAITING_MAX) &&
	       take_log_token(full_ms, now_ms, KEPT_NOTABLE_EVERY_MS, KEPT_NOTABLE_BURST);
}

/* Returns true if an ordinary request may be logged. Half of the buffer is reserved for failed and
 * slow requests. */
static bool admit_ordinary(struct lb_log_budget *budget, uint64_t now_ms, const struct buf *out)
{
	return has_room_for_line(out, KEPT_WAITING_MAX / 2) &&
	       take_log_token(&budget->ordinary_ms, now_ms, KEPT_ORDINARY_EVERY_MS,
			      KEPT_ORDINARY_BURST);
}

/* Returns the name of the route's request log. An older manager sends no such name, so the
 * service's log is used. */
static const char *log_of_member(const struct lb_member *m)
{
	return m->route->request_log ? m->route->request_log : m->service;
}

bool kept_requests_add(struct lb_member *m, const struct lb_access *a, uint64_t now_ms,
		       struct buf *out)
{
	const bool keeps_all = m->pool->route->set.access_log.value != LB_LOG_OFF;
	const bool is_notable = kept_requests_is_notable(m->pool->route, a) &&
				admit_notable(&m->log, a, now_ms, out);

	if (!is_notable && !(keeps_all && admit_ordinary(&m->log, now_ms, out))) {
		m->log.dropped++;
		return false;
	}
	request_log_begin_spooled(log_of_member(m),
				  is_notable ? REQUESTS_NOTABLE : REQUESTS_ORDINARY, out);
	report_access(keeps_all ? LB_LOG_JSON : LB_LOG_OFF, a, out);
	return true;
}

bool kept_requests_tell_dropped(const struct lb_router *r, uint64_t now_ms, int64_t wall_ns,
				struct buf *out)
{
	bool has_more = false;

	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e)) {
		struct lb_member *m = e->value;

		if (!m->log.dropped)
			continue;
		if ((m->log.told_ms && now_ms - m->log.told_ms < KEPT_TELL_MS) ||
		    !has_room_for_line(out, KEPT_WAITING_MAX)) {
			has_more = true;
			continue;
		}
		request_log_begin_spooled(log_of_member(m), REQUESTS_NOTABLE, out);
		request_log_add_dropped(wall_ns, m->route->set.name, m->log.dropped, out);
		m->log.dropped = 0;
		m->log.told_ms = now_ms;
	}
	return has_more;
}
