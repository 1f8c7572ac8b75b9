/* Compares the nodes' lists of their volumes with the state, and submits each difference as an
 * event (set/volume_set.h). Implements the inventory parts of private.h and volume_control.h.
 *
 * A node's list is kept only until the state agrees with it. After that it may be outdated. */
#include "applets/manager/volumes/private.h"
#include "applets/manager/mounts/holder.h"
#include <string.h>
#include "base/mem.h"
#include "applets/lib/model/tracked.h"

enum {
	LOOKS_PER_PASS = 20000, /* volumes to look at in one pass, which takes some ms */
	/* the budget for changes in one pass: ten for each volume, and one for each host with its
	 * data */
	WEIGHT_PER_PASS = 4000,
	VOLUME_WEIGHT = 10,
	REPEAT_PART = 32, /* a further change of a volume costs its first change divided by this */
	/* the most bytes of paths in one node's list, because they are stored */
	DISPLACED_BYTES_MAX = 64 << 10,
	/* the most volume names in one node's copies; a node sends no more */
	COPY_NAMES_MAX = 2 * VOLUMES_OF_NODE_MAX,
};
/* How long a node that has never reported may delay new volumes. */
#define FIRST_COUNT_NS (30 * SECOND_NS)

struct node_list {
	struct arena arena, copies_arena;
	struct map holdings; /* name -> struct session_holding */
	struct map copies; /* name -> struct volume_find, the newest */
	uint32_t copy_names; /* the number of volume names that copies_arena holds */
	size_t displaced_bytes;
	uint64_t store;
	int is_whole;
	int is_unread; /* the node's list is complete, but not all of it has been processed */
};

void inventory_forget(struct volume_control *c, const char *node_id)
{
	struct node_list *l = map_remove(&c->lists, slice_of(node_id));

	if (!l)
		return;
	map_done(&l->holdings);
	map_done(&l->copies);
	arena_done(&l->arena);
	arena_done(&l->copies_arena);
	mem_free(l);
}

/* Validates a reported copy. The folder's name will be a part of a path on other nodes. */
static bool is_valid_copy(const struct session_stored *in)
{
	for (uint32_t i = 0; i < in->volumes.count; i++) {
		if (!persistent_name_is_valid(in->volumes.items[i]))
			return false;
	}
	return volume_name_is_valid(in->folder) && strlen(in->folder) <= 2 * ID_LEN &&
	       !slice_has_prefix(slice_of(in->folder), ARCHIVE_FOLDER) &&
	       in->volumes.count <= SESSION_STORED_VOLUMES_MAX &&
	       (in->generation | in->step) < LINEAGE_NUMBER_MAX;
}

static void add_stored_copy(struct node_list *l, const struct session_stored *in, int64_t wall_ns)
{
	struct volume_find find = { .folder = in->folder,
				    .volumes = in->volumes,
				    .generation = in->generation,
				    .step = in->step,
				    /* kept if the copy's age exceeds the swarm's time */
				    .copied_at = 1,
				    .found_at = wall_ns };

	if (!is_valid_copy(in) || l->copy_names + in->volumes.count > COPY_NAMES_MAX)
		return;
	if (in->age_ms < (uint64_t)(wall_ns / MS_NS))
		find.copied_at = wall_ns - (int64_t)in->age_ms * MS_NS;
	l->copy_names += in->volumes.count;
	struct volume_find *saved = model_copy(&l->copies_arena, &volume_find_table, &find);

	for (uint32_t i = 0; i < in->volumes.count; i++) {
		struct slice name = slice_of(in->volumes.items[i]);

		if (volume_find_is_newer(saved, map_get(&l->copies, name)))
			map_set(&l->copies, name, saved);
	}
}

static void limit_displaced(struct node_list *l, struct strings *paths, uint32_t max)
{
	uint32_t n = 0;

	while (n < paths->count && n < max &&
	       l->displaced_bytes + slice_of(paths->items[n]).len < DISPLACED_BYTES_MAX)
		l->displaced_bytes += slice_of(paths->items[n++]).len + 1;
	paths->count = n;
}

void inventory_report(struct volume_control *c, const char *node_id,
		      const struct session_holdings *in, int64_t wall_ns)
{
	struct node_list *l = map_get(&c->lists, slice_of(node_id));

	if (!l) {
		l = mem_new(sizeof(*l));
		arena_init(&l->arena);
		arena_init(&l->copies_arena);
		map_set(&c->lists, slice_of(node_id), l);
	} else if (l->is_whole) { /* keep `copies`: only a session's first list has them */
		map_done(&l->holdings);
		arena_reset(&l->arena);
		l->displaced_bytes = 0;
	}
	for (uint32_t i = 0; i < in->copies.count && c->era > 1; i++)
		add_stored_copy(l, LIST_AT(&in->copies, struct session_stored, i), wall_ns);
	for (uint32_t i = 0; i < in->items.count && l->holdings.count < VOLUMES_OF_NODE_MAX; i++) {
		struct session_holding h = *LIST_AT(&in->items, struct session_holding, i);

		limit_displaced(l, &h.tracked, VOLUME_EDITED_MAX);
		limit_displaced(l, &h.edited, VOLUME_EDITED_MAX);
		limit_displaced(l, &h.displaced, VOLUME_DISPLACED_MAX);
		if (persistent_name_is_valid(h.name) &&
		    (h.generation | h.step | h.identity | h.line) < LINEAGE_NUMBER_MAX &&
		    !map_find(&l->holdings, slice_of(h.name)))
			map_set(&l->holdings, slice_of(h.name),
				model_copy(&l->arena, &session_holding_table, &h));
	}
	l->store = in->store < LINEAGE_NUMBER_MAX ? in->store : 0;
	l->is_whole = l->is_unread = !in->more;
}

bool inventory_is_unread(const struct volume_control *c, const char *node_id)
{
	const struct node_list *l = map_get(&c->lists, slice_of(node_id));

	return l && l->is_unread;
}

struct inventory {
	struct set_store store;
	size_t looks, weight;
	int is_full; /* an event must wait for the next pass */
};

static void submit_event(struct inventory *c, const struct volume *stored, struct set_event event)
{
	const uint32_t count = (uint32_t)c->store.sets.count,
		       holders = stored ? stored->holders.count : 0;

	c->is_full = c->weight > WEIGHT_PER_PASS ||
		     !txn_has_room(c->store.pass->txn, count + SET_MEMBERS_MAX);
	if (c->is_full)
		return;
	(void)set_store_submit(&c->store, event); /* such an event is never refused */
	c->weight +=
		VOLUME_WEIGHT + (c->store.sets.count > count ? holders : holders / REPEAT_PART);
}

/* Returns true if the state agrees with the node about this volume; otherwise submits the event.
 * `stored` is NULL if the state lacks the volume. */
static bool sort_holding(struct inventory *c, const struct volume *stored, struct set_event event)
{
	const struct volume unknown = { .meta.id = "", .name = event.volume };

	if (holders_agree(stored ? stored : &unknown, &event))
		return true;
	submit_event(c, stored, event);
	return false;
}

/* Returns true if the state agrees with the node's list of volumes. Otherwise submits an event for
 * each difference. */
static bool sort_list(struct inventory *c, const char *node_id, const struct node_list *l)
{
	const struct state *s = c->store.pass->state;
	struct set_event event = { SET_HOLDING, c->store.pass, .node_id = node_id,
				   .store = l->store };
	bool agrees = true;

	for (struct map_entry *e = map_first(&l->holdings); e; e = map_next(e), c->looks++) {
		struct session_holding *in = e->value;

		if (in->line > in->generation)
			in->line = 0;
		if (!persistent_is_tie(in->name))
			in->files = TIE_UNKNOWN;
		event.volume = in->name;
		event.holding = in;
		agrees &= sort_holding(c, state_volume(s, in->name), event);
	}
	event.holding = NULL;
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e), c->looks++) {
		const struct volume *v = state_entry(e);
		const struct volume_holder *h = volume_holder(v, node_id);

		event.volume = v->name;
		/* Process the volumes that the state expects on the node, but that its list lacks.
		 * Some anonymous volumes are skipped, because a node lists those only while a
		 * service mounts them. */
		if (h && !map_find(&l->holdings, slice_of(v->name)) &&
		    !holder_removes_only_copy(s, h) &&
		    !(volume_name_is_anonymous(v->name) && !h->is_seen &&
		      (h->standing == HOLDER_DOOMED || h->err)))
			agrees &= sort_holding(c, v, event);
	}
	return agrees;
}

static bool has_made_copy(const struct node_list *l, const struct volume_find *find)
{
	for (uint32_t i = 0; i < find->volumes.count; i++) {
		const struct session_holding *h =
			map_get(&l->holdings, slice_of(find->volumes.items[i]));

		if (h && h->generation >= find->generation)
			return true;
	}
	return false;
}

/* Returns true if the state agrees with the node's list about the node's failover copy of that
 * volume. Otherwise submits the difference as an event. */
static bool sort_copy(struct inventory *c, const char *node_id, const struct node_list *l,
		      const char *name, uint64_t era)
{
	const struct state *s = c->store.pass->state;
	const struct volume *v = state_volume(s, name);
	const struct volume_find *in = map_get(&l->copies, slice_of(name)), *known = NULL;

	c->looks++;
	/* Ignore a copy made by version 0.2. Its version counter (generation) is a log index, which
	 * cannot be compared with today's counters. */
	if (in && ((v && v->era == era) ||
		   in->generation < (uint64_t)(state_cluster(s)->meta.created_at / MS_NS)))
		in = NULL;
	for (uint32_t i = 0; v && i < v->finds.count; i++) {
		if (slice_is(slice_of(LIST_AT(&v->finds, struct volume_find, i)->node_id), node_id))
			known = LIST_AT(&v->finds, struct volume_find, i);
	}
	if (in ? known && known->found_at == in->found_at : !known)
		return true;
	struct volume_find find = in ? *in : (struct volume_find){ 0 };

	find.node_id = node_id;
	find.is_own = has_made_copy(l, &find);
	submit_event(c, v,
		     (struct set_event){ SET_FOUND, .volume = name, node_id,
					 .find = in ? &find : NULL });
	return false;
}

/* Returns true if the state agrees with the failover copies that the node has listed. */
static bool sort_copies(struct inventory *c, const char *node_id, const struct node_list *l,
			uint64_t era)
{
	bool agrees = true;

	for (struct map_entry *e = map_first(&l->copies); e; e = map_next(e))
		agrees &= sort_copy(c, node_id, l, e->key.data, era);
	for (struct map_entry *e = state_first(c->store.pass->state, OBJECT_VOLUME); e;
	     e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (v->finds.count)
			agrees &= sort_copy(c, node_id, l, v->name, era);
	}
	return agrees;
}

/* Stores that the node has listed its volumes in this era, which is the time since the last restore
 * of the managers. Returns true if the state already says so. */
static bool mark_counted(struct inventory *c, const struct node *stored, uint64_t era)
{
	struct txn *txn = c->store.pass->txn;
	struct node n = *stored;

	if (n.counted_era == era)
		return true;
	n.counted_era = era;
	if (!txn_touches(txn, OBJECT_NODE, n.meta.id) &&
	    txn_has_room(txn, (uint32_t)c->store.sets.count + 1))
		txn_put(txn, OBJECT_NODE, &n);
	return false;
}

/* An era is the time between two restores of the managers. After a restore, marks each node that
 * has never listed its volumes with the backup's era, before any node has the current one. The
 * leader then waits for such a node, which may have gained volumes since the backup. Returns true
 * once that is stored. */
static bool note_former_nodes(struct inventory *c, uint64_t era)
{
	const struct state *s = c->store.pass->state;
	uint64_t last = 0;
	bool is_stored = true;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && last < era; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->counted_era != ERA_UNLISTED && n->counted_era > last)
			last = n->counted_era;
	}
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && last < era; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!n->counted_era)
			is_stored &= mark_counted(c, n, last ? last : 1);
	}
	return is_stored;
}

bool inventory_run(struct volume_control *c, struct pass *pass)
{
	struct inventory all = { .store.pass = pass };
	struct map_entry *e = map_first(&c->lists), *next;

	if (e && c->era > 1 && !note_former_nodes(&all, c->era))
		e = NULL;
	for (; e && all.looks < LOOKS_PER_PASS; e = next) {
		const struct node *n = state_node(pass->state, e->key.data);
		struct node_list *l = e->value;

		next = map_next(e);
		l->is_unread = 0;
		/* A manager's first report may come before its node is stored. */
		if (!n || !l->is_whole)
			continue;
		int agrees = 1;

		if (n->counted_era && n->counted_era != c->era) /* the managers were restored */
			agrees = sort_copies(&all, n->meta.id, l, c->era);
		agrees &= sort_list(&all, n->meta.id, l);
		l->is_unread = all.is_full;
		if (agrees && mark_counted(&all, n, c->era))
			inventory_forget(c, n->meta.id);
	}
	(void)set_store_write(&all.store); /* the changes start the next pass */
	return e != NULL;
}

/* Returns true if the node's host has joined again, and has reported under its new id. */
static bool has_counted_heir(const struct state *s, const struct node *old, uint64_t era)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->counted_era == era && n->description.hostname &&
		    slice_is(slice_of(old->description.hostname), n->description.hostname) &&
		    slice_equal(slice_of(old->status.addr), slice_of(n->status.addr)))
			return true;
	}
	return false;
}

const struct node *inventory_awaited(struct volume_control *c, struct pass *pass)
{
	const struct state *s = pass->state;
	int64_t raised_at = state_cluster(s)->meta.updated_at;

	if (pass->knows_awaited)
		return pass->awaited;
	pass->knows_awaited = 1;
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && !pass->awaited;
	     e = map_next(e)) {
		const struct node *n = state_entry(e);
		int64_t from = n->meta.created_at > raised_at ? n->meta.created_at : raised_at;
		/* A node that is too old for a session lists its volumes after its upgrade. */
		int may_list = n->description.transfer_port || node_level(n) < LEVEL_OLDEST;

		/* The backup may be from before the node described itself. A node that has never
		 * connected may be left over from a failed join, so the wait for it is limited. */
		int is_undescribed = n->counted_era && !n->description.engine.engine_version;
		int is_unmet = is_undescribed && n->status.state == NODE_UNKNOWN;

		if (n->counted_era == c->era || !(may_list || is_undescribed))
			continue;
		from = is_unmet ? n->meta.updated_at : from;
		if (n->counted_era && !is_unmet) {
			if (n->status.state != NODE_DOWN || !has_counted_heir(s, n, c->era))
				pass->awaited = n;
		} else if ((n->status.state == NODE_READY || is_unmet) &&
			   pass->wall_ns < time_after(from, FIRST_COUNT_NS)) {
			pass->awaited = n;
			volume_control_wake(c, time_after(from, FIRST_COUNT_NS));
		}
	}
	return pass->awaited;
}

struct set_event inventory_event(struct volume_control *c, struct pass *pass,
				 enum set_event_kind kind, const char *volume)
{
	return (struct set_event){ kind,
				   pass,
				   volume,
				   .era = c->era,
				   .awaited = inventory_awaited(c, pass),
				   .reports = &c->reports,
				   .queue = c->queue };
}
