/* Implements job_reports.h. */
#include "applets/manager/volumes/job_reports.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/model/causes.h"

#define FULL_NS	  (600 * SECOND_NS) /* the longest time for which a full node gets no copy */
#define DRAFT_KEY " draft"
enum { KEY_MAX = 2 * ID_LEN + 1 + sizeof(DRAFT_KEY) };

static struct slice write_key(char key[KEY_MAX], const char *id, const char *node_id, bool is_draft)
{
	snprintf(key, KEY_MAX, "%.*s %.*s%s", ID_LEN, id, ID_LEN, node_id,
		 is_draft ? DRAFT_KEY : "");
	return slice_of(key);
}

void job_reports_done(struct job_reports *all)
{
	map_done_with_values(&all->last);
	map_done_with_values(&all->full);
}

static void note_room(struct job_reports *all, struct slice key, enum peer_room room)
{
	mem_free(map_remove(&all->full, key));
	if (room == ROOM_ENOUGH)
		return;
	enum peer_room *saved = mem_new(sizeof(*saved));

	*saved = room;
	(void)map_set(&all->full, key, saved); /* there was no old value */
}

/* Lets the nodes that were full try to store a copy again, by rating them ROOM_FOR_COPY. With
 * ROOM_ENOUGH, such a node would be preferred to a node that holds the copy and only lacks the room
 * to unpack it, which would cost a whole new copy. */
static void readmit_full_nodes(struct job_reports *all)
{
	for (struct map_entry *e = map_first(&all->full); e; e = map_next(e))
		*(enum peer_room *)e->value = ROOM_FOR_COPY;
}

void job_reports_add(struct job_reports *all, const char *id, const char *node_id,
		     const struct job_report *r, int is_full, int64_t wall_ns)
{
	struct job_report *saved = mem_new(sizeof(*saved));
	char key[KEY_MAX];

	*saved = *r;
	struct job_report *last =
		map_set(&all->last, write_key(key, id, node_id, r->is_draft), saved);

	/* The swarm's state may not include the previous report yet. So if a later attempt has
	 * failed, keep the previous report's version counter (step). */
	if (last && r->causes && last->generation == r->generation && last->step > r->step)
		saved->step = last->step;
	/* A failure must not hide the report of a complete copy. The next attempt reports the
	 * failure again. */
	if (last && !last->causes && r->causes && !(r->causes & CAUSE_COPY_LOST) &&
	    last->generation == r->generation && strcmp(last->ticket, id) != 0 &&
	    strcmp(r->ticket, id) != 0)
		*saved = *last;
	mem_free(last);
	if (wall_ns >= all->full_until_ns) {
		readmit_full_nodes(all);
		all->full_until_ns = wall_ns + FULL_NS;
	}
	if (is_full)
		note_room(all, write_key(key, id, node_id, false),
			  r->causes ? ROOM_NONE : ROOM_FOR_COPY);
	else if (!r->causes)
		note_room(all, write_key(key, id, node_id, false), ROOM_ENOUGH);
}

static void remove_entries_of(struct map *entries, const char *id)
{
	struct map_entry *e;

	while ((e = map_from(entries, slice_of(id))) && slice_has_prefix(e->key, id))
		mem_free(map_remove(entries, e->key));
}

void job_reports_forget(struct job_reports *all, const char *id)
{
	remove_entries_of(&all->last, id);
}

void job_reports_forget_room(struct job_reports *all, const char *id)
{
	remove_entries_of(&all->full, id);
}

static const struct job_report *get_report(const struct job_reports *all, const char *id,
					   uint64_t generation, const char *node_id, bool is_draft)
{
	char key[KEY_MAX];

	if (!node_id || !all->last.count)
		return NULL;
	const struct job_report *r = map_get(&all->last, write_key(key, id, node_id, is_draft));

	return r && r->generation == generation ? r : NULL;
}

const struct job_report *job_reports_get(const struct job_reports *all, const char *id,
					 uint64_t generation, const char *node_id)
{
	return get_report(all, id, generation, node_id, false);
}

const struct job_report *job_reports_find(const struct job_reports *all, const struct volume *v,
					  const char *node_id)
{
	return job_reports_get(all, v->meta.id, v->generation, node_id);
}

const struct job_report *job_reports_find_draft(const struct job_reports *all,
						const struct volume *v, const char *node_id)
{
	return get_report(all, v->meta.id, v->generation, node_id, true);
}

enum peer_room job_reports_room(const struct job_reports *all, const struct volume *v,
				const char *node_id)
{
	char key[KEY_MAX];
	const enum peer_room *room =
		map_get(&all->full, write_key(key, v->meta.id, node_id, false));

	return room ? *room : ROOM_ENOUGH;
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
