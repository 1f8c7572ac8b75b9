/* Implements rate_limit.h. */
#include "applets/machine/rate_limit.h"

#include "base/timefmt.h"

/* The jobs of a command cannot queue for longer than QUEUE_MAX_MS. A longer wait means that the
 * clock was set back. */
enum { QUEUE_MAX_MS = 600000, NUMBER_MAX = 32 };

static int64_t read_whole_at_ms(struct machine *m, const char *path)
{
	struct buf text;
	int64_t at_ms = 0;

	buf_init(&text, NUMBER_MAX);
	/* If the file is missing or damaged, the full burst is available. */
	if (m->world->read_file(m->world, path, NUMBER_MAX, &text, NULL) == 0)
		(void)slice_to_i64(buf_slice(&text), &at_ms);
	buf_done(&text);
	return at_ms;
}

int rate_limit_wait(struct machine *m, const struct rate_limit *p)
{
	const char *folder = arena_printf(m->arena, "%s/cache", m->store);
	const char *path = arena_printf(m->arena, "%s/%s.pace", folder, p->name);
	int64_t allowance_ms = (int64_t)p->burst * p->gap_ms;
	struct world *w = m->world;

	w->lock(w, folder);
	int64_t now_ms = w->wall_ns(w) / MS_NS, at_ms = read_whole_at_ms(m, path);

	if (at_ms < now_ms || at_ms > now_ms + allowance_ms + QUEUE_MAX_MS)
		at_ms = now_ms;
	at_ms += p->gap_ms;
	/* If the store cannot be written, the provider's own refusals slow us down. */
	(void)w->write_file(w, path, slice_of(arena_printf(m->arena, "%lld", (long long)at_ms)),
			    0600, NULL);
	w->lock(w, NULL);
	int64_t pause_ms = at_ms - allowance_ms - now_ms;

	return pause_ms > 0 && w->wait(w, (uint64_t)pause_ms);
}
