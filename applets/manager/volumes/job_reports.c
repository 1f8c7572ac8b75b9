/* Implements job_reports.h. */
#include "applets/manager/volumes/job_reports.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/model/causes.h"

#define FULL_NS (600 * SECOND_NS) /* a full node is passed over for up to so long */
enum { KEY_MAX = 2 * ID_LEN + 2 };

static struct slice write_key(char key[KEY_MAX], const char *id, const char *node_id)
{
	snprintf(key, KEY_MAX, "%.*s %.*s", ID_LEN, id, ID_LEN, node_id);
	return slice_of(key);
}

void job_reports_done(struct job_reports *all)
{
	map_done_with_values(&all->last);
	map_done(&all->full);
}

void job_reports_add(struct job_reports *all, const char *id, const char *node_id,
		     const struct job_report *r, int is_full, int64_t wall_ns)
{
	struct job_report *saved = mem_new(sizeof(*saved));
	char key[KEY_MAX];

	*saved = *r;
	struct job_report *last = map_set(&all->last, write_key(key, id, node_id), saved);

	/* The state may lack the last report yet, whose mark a later failure must not hide. */
	if (last && r->causes && last->generation == r->generation && last->step > r->step)
		saved->step = last->step;
	/* Nor may it hide a whole copy. The next attempt reports the failure again. */
	if (last && !last->causes && r->causes && !(r->causes & CAUSE_COPY_LOST) &&
	    last->generation == r->generation && strcmp(last->ticket, id) != 0 &&
	    strcmp(r->ticket, id) != 0)
		*saved = *last;
	mem_free(last);
	if (wall_ns >= all->full_until_ns) {
		map_done(&all->full);
		all->full_until_ns = wall_ns + FULL_NS;
	}
	if (is_full)
		map_set(&all->full, slice_of(key), NULL);
	else if (!r->causes)
		(void)map_remove(&all->full, slice_of(key)); /* it has no value */
}

void job_reports_forget(struct job_reports *all, const char *id)
{
	struct map_entry *e;

	while ((e = map_from(&all->last, slice_of(id))) && slice_has_prefix(e->key, id))
		mem_free(map_remove(&all->last, e->key));
}

const struct job_report *job_reports_get(const struct job_reports *all, const char *id,
					 uint64_t generation, const char *node_id)
{
	char key[KEY_MAX];
	const struct job_report *r = node_id && all->last.count ?
					     map_get(&all->last, write_key(key, id, node_id)) :
					     NULL;

	return r && r->generation == generation ? r : NULL;
}

const struct job_report *job_reports_find(const struct job_reports *all, const struct volume *v,
					  const char *node_id)
{
	return job_reports_get(all, v->meta.id, v->generation, node_id);
}

int job_reports_is_full(const struct job_reports *all, const struct volume *v, const char *node_id)
{
	char key[KEY_MAX];

	return map_find(&all->full, write_key(key, v->meta.id, node_id)) != NULL;
}

const char *job_reports_ticket(struct arena *a, const struct volume *v)
{
	return arena_printf(a, "%s.%ju", v->meta.id, v->turn);
}

void job_reports_apply(struct arena *a, const struct job_report *r, int is_final,
		       struct volume_copy *copy)
{
	copy->err = *r->err ? arena_str(a, slice_of(r->err)) : NULL;
	if (r->causes & CAUSE_COPY_LOST)
		copy->copied_at = copy->is_final = 0;
	if (r->causes || copy->is_final)
		return;
	copy->copied_at = r->copied_at;
	copy->step = r->step;
	copy->obstacle = *r->obstacle ? arena_str(a, slice_of(r->obstacle)) : NULL;
	copy->is_final = is_final;
}
