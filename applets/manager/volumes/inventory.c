/* Sorts what the nodes hold into the volumes' holders. Implements the inventory parts of private.h
 * and volume_control.h.
 *
 * A node's list is kept only until the state agrees with it. After that it may be outdated. */
#include "applets/manager/volumes/private.h"
#include <string.h>
#include "base/mem.h"
#include "model/session.h"

enum {
	LOOKS_PER_PASS = 20000, /* at volumes: some ms */
	WEIGHT_PER_PASS = 4000, /* holders in the changed volumes, and ten for each volume */
	VOLUME_WEIGHT = 10,
	DISPLACED_BYTES_MAX = 64 << 10, /* of the paths in one node's list, which are stored */
	COPY_NAMES_MAX = 2 * VOLUMES_OF_NODE_MAX, /* in one node's copies: a node sends no more */
};
/* A node that has never reported delays new volumes only for so long. */
#define FIRST_COUNT_NS (30 * SECOND_NS)

struct node_list {
	struct arena arena, copies_arena;
	struct map holdings; /* name -> struct session_holding */
	struct map copies; /* name -> struct volume_find, the newest */
	uint32_t copy_names; /* in copies_arena */
	size_t displaced_bytes;
	uint64_t store;
	int is_whole;
};

static void free_node_list(struct node_list *l)
{
	if (!l)
		return;
	map_done(&l->holdings);
	map_done(&l->copies);
	arena_done(&l->arena);
	arena_done(&l->copies_arena);
	mem_free(l);
}

void inventory_done(struct volume_control *c)
{
	for (struct map_entry *e = map_first(&c->lists); e; e = map_next(e))
		free_node_list(e->value);
	map_done(&c->lists);
}

void inventory_forget(struct volume_control *c, const char *node_id)
{
	free_node_list(map_remove(&c->lists, slice_of(node_id)));
}

/* The folder's name will be a part of a path on other nodes. */
static int is_valid_copy(const struct session_stored *in)
{
	for (uint32_t i = 0; i < in->volumes.count; i++) {
		if (!kept_name_is_valid(in->volumes.items[i]))
			return 0;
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
				    .copied_at = 1, /* older than the swarm's clock can say */
				    .found_at = wall_ns };

	if (!is_valid_copy(in) || l->copy_names + in->volumes.count > COPY_NAMES_MAX)
		return;
	if (in->age_ms < (uint64_t)(wall_ns / MS_NS))
		find.copied_at = wall_ns - (int64_t)in->age_ms * MS_NS;
	l->copy_names += in->volumes.count;
	struct volume_find *kept = model_copy(&l->copies_arena, &volume_find_table, &find);

	for (uint32_t i = 0; i < in->volumes.count; i++) {
		struct slice name = slice_of(in->volumes.items[i]);

		if (found_copies_is_newer(kept, map_get(&l->copies, name)))
			map_set(&l->copies, name, kept);
	}
}

static void limit_displaced(struct node_list *l, struct strings *paths)
{
	uint32_t n = 0;

	while (n < paths->count && n < VOLUME_DISPLACED_MAX &&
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
		map_init(&l->holdings);
		map_init(&l->copies);
		map_set(&c->lists, slice_of(node_id), l);
	} else if (l->is_whole) { /* the copies stay: only a session's first list has them */
		map_done(&l->holdings);
		arena_done(&l->arena);
		arena_init(&l->arena);
		map_init(&l->holdings);
		l->displaced_bytes = 0;
	}
	for (uint32_t i = 0; i < in->copies.count && c->era > 1; i++)
		add_stored_copy(l, LIST_AT(&in->copies, struct session_stored, i), wall_ns);
	for (uint32_t i = 0; i < in->items.count && l->holdings.count < VOLUMES_OF_NODE_MAX; i++) {
		struct session_holding h = *LIST_AT(&in->items, struct session_holding, i);

		limit_displaced(l, &h.displaced);
		if (kept_name_is_valid(h.name) &&
		    (h.generation | h.step | h.identity) < LINEAGE_NUMBER_MAX &&
		    !map_find(&l->holdings, slice_of(h.name)))
			map_set(&l->holdings, slice_of(h.name),
				model_copy(&l->arena, &session_holding_table, &h));
	}
	l->store = in->store < LINEAGE_NUMBER_MAX ? in->store : 0;
	l->is_whole = !in->more;
}

/* Returns 1 if tasks may yet need the holder's data, so that its mark must never go back. */
static int is_counted_on(struct pass *turn, const struct volume *v, const struct volume_holder *h)
{
	return h->standing == HOLDER_HOME ||
	       (v->arrival && slice_is(slice_of(v->arrival->from), h->node_id)) ||
	       (!volume_home(v) &&
		((h->standing == HOLDER_UNSORTED && h->generation && !v->is_released) ||
		 bound_is_awaited(turn->arena, turn->state, v, h)));
}

static void take_holding(const struct volume *v, struct volume_holder *h,
			 const struct session_holding *in)
{
	/* A home that is away keeps its mark, and its host may return as another node. */
	const struct volume_holder *home = volume_home(v);
	int is_older = in->generation >= v->since && in->generation < v->generation &&
		       !(home && home->generation == in->generation);

	is_older |= v->displaced && in->generation == v->displaced->generation;
	if ((!h->host || in->generation > h->generation) && h->standing != HOLDER_HOME &&
	    (!is_older || h->standing != HOLDER_DOOMED))
		h->standing = is_older ? HOLDER_LEFT : HOLDER_UNSORTED;
	h->generation = in->generation;
	h->step = in->step;
	h->identity = in->identity;
	h->is_seen = 1;
	h->is_empty = in->is_empty;
	h->is_shared = in->is_shared;
	h->options = in->options;
	h->displaced = in->displaced;
}

/* Returns 1 if the node lists a folder only to say that its disk is missing. in may be NULL. */
static int is_unmounted(const struct session_holding *in)
{
	return in && in->is_off_disk && !in->identity;
}

/* Applies a node's report to a copy of its holder. in: NULL if the node has no such volume. Returns
 * 0 if the holder ends. */
static int judge_holding(struct pass *turn, const struct volume *v, struct volume_holder *h,
			 const struct session_holding *in, uint64_t store)
{
	const int is_off_disk = (in && in->is_off_disk) || (h->store && store && h->store != store);
	const int may_begin_anew = v->is_released && !h->err && !is_off_disk;

	in = is_unmounted(in) ? NULL : in;
	const struct volume_mark found = volume_mark_of_holding(in);
	int has_steps = bound_level(turn->state, h->node_id) != 0;
	int counts = is_counted_on(turn, v, h);
	int descends = (has_steps ? lineage_descends(found, volume_mark(v, h)) :
				    found.generation >= h->generation) ||
		       (v->arrival && found.generation >= v->generation);

	/* A folder keeps its mark when the user replaces it. A missing folder may have been
	 * carried to another host, so a task must not start without it. */
	int is_folder = kept_path(v->name) != NULL;

	descends |= kept_is_tie(v->name);
	descends |= is_folder && in && (may_begin_anew || in->is_refilled) &&
		    found.identity != h->identity;
	if (counts && may_begin_anew &&
	    !(is_folder && bound_is_awaited(turn->arena, turn->state, v, h)) && !v->arrival &&
	    !found.generation && (!descends || (!in && h->is_seen)))
		return 0; /* the user wants to start afresh */
	if (counts && !descends) {
		/* A peer's report of a copy may have overtaken this list. */
		if (!in || in->is_behind || !has_steps || found.identity != h->identity)
			h->err = !found.generation	       ? MISSING_GONE :
				 found.identity == h->identity ? MISSING_OLDER :
								 MISSING_OTHER;
		h->is_seen = in != NULL;
		h->is_empty &= !h->err;
		return 1;
	}
	if (counts || !descends || volume_is_missing(h))
		h->err = NULL;
	if (in) {
		take_holding(v, h, in);
		h->store = store;
		return 1;
	}
	/* A task that is on its way creates the volume. */
	counts = h->standing == HOLDER_HOME ||
		 (!h->is_seen && bound_writer(turn->state, v->meta.id, h->node_id));
	*h = (struct volume_holder){ h->node_id, h->host, .standing = h->standing };
	return counts;
}

struct inventory {
	struct edits edits;
	size_t looks, weight;
	uint64_t store; /* of the present list */
};

/* Returns NULL if the volume must wait for the next pass. */
static struct volume *begin_edit(struct inventory *c, const char *name)
{
	struct pass *turn = c->edits.turn;
	struct volume *v;
	char id[ID_LEN + 1];

	volume_id(name, id);
	if (txn_touches(turn->txn, OBJECT_VOLUME, id))
		return NULL;
	if (map_find(&c->edits.volumes, slice_of(id)))
		return edits_volume(&c->edits, name);
	if (c->weight > WEIGHT_PER_PASS ||
	    !txn_has_room(turn->txn, (uint32_t)c->edits.volumes.count + 1))
		return NULL;
	v = edits_volume(&c->edits, name);
	c->weight += VOLUME_WEIGHT + v->holders.count;
	return v;
}

static int has_user(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !state_service(s, t->service_id))
		t = state_tasks_next(&it);
	return t != NULL;
}

/* Returns 1 if the state agrees with the node about this volume. */
static int sort_holding(struct inventory *c, const struct volume *stored, const char *node_id,
			const struct session_holding *in)
{
	struct pass *turn = c->edits.turn;
	const struct volume_holder *old = volume_holder(stored, node_id);
	struct volume_holder h = old ? *old : (struct volume_holder){ .node_id = node_id };
	int stays = judge_holding(turn, stored, &h, in, c->store);

	if (old ? stays && model_equal(&volume_holder_table, old, &h) :
		  stored->holders.count >= VOLUME_HOLDERS_MAX || is_unmounted(in))
		return 1;
	struct volume *v = begin_edit(c, stored->name);

	if (v && stays) {
		int has_advanced = old && h.standing == HOLDER_HOME &&
				   (h.step > old->step || h.generation > old->generation);

		if ((has_advanced || h.generation > v->generation) && has_user(turn->state, v))
			v->is_released = 0; /* the data has changed for a service that exists */
		if (kept_path(v->name) && old && h.standing == HOLDER_HOME &&
		    h.generation < old->generation) /* the new folder must repeat no mark */
			edits_begin(v, edits_next_generation(turn, v, 0));
		h.host = bound_host(turn->state, &h);
		*edits_holder(turn, v, node_id) = h;
	} else if (v) {
		if (h.standing == HOLDER_HOME) {
			v->move = NULL;
			v->copy = NULL;
			v->loss = h.generation ? NULL : v->loss; /* no task has seen it yet */
		}
		edits_drop_holder(v, volume_holder(v, node_id));
	}
	return 0;
}

int inventory_awaits_word(const struct state *s, const struct volume_holder *h)
{
	return h->standing == HOLDER_DOOMED && !h->is_seen && !h->generation &&
	       bound_level(s, h->node_id);
}

/* Returns 1 if the state agrees with the list. */
static int sort_list(struct inventory *c, const char *node_id, const struct node_list *l)
{
	const struct state *s = c->edits.turn->state;
	int agrees = 1;

	c->store = bound_level(s, node_id) ? l->store : 0;
	for (struct map_entry *e = map_first(&l->holdings); e; e = map_next(e), c->looks++) {
		const struct volume unknown = { .meta.id = "", .name = e->key.data };
		const struct volume *v = state_volume(s, e->key.data);
		struct session_holding *in = e->value;

		if (state_level(s) < LINEAGE_LEVEL)
			volume_strip_holding(in);
		agrees &= sort_holding(c, v ? v : &unknown, node_id, in);
	}
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e), c->looks++) {
		const struct volume *v = state_entry(e);
		const struct volume_holder *h = volume_holder(v, node_id);

		/* An older node's list has no anonymous volume. */
		if (h && !map_find(&l->holdings, slice_of(v->name)) &&
		    !inventory_awaits_word(s, h) &&
		    !(volume_name_is_anonymous(v->name) && !h->is_seen &&
		      (h->standing == HOLDER_DOOMED || h->err)))
			agrees &= sort_holding(c, v, node_id, NULL);
	}
	return agrees;
}

/* Returns the node's newest copy of that volume if the state may not know it, else NULL. A copy of
 * level 1 has a log index for its generation, which says nothing beside today's marks. */
static const struct volume_find *find_news(const struct inventory *c, const struct node_list *l,
					   const char *name, uint64_t era)
{
	const struct state *s = c->edits.turn->state;
	const struct volume_find *find = map_get(&l->copies, slice_of(name));
	const struct volume *v = state_volume(s, name);

	if (!find || (v && v->era == era) ||
	    find->generation < (uint64_t)(state_cluster(s)->meta.created_at / MS_NS))
		return NULL;
	return find;
}

static int has_made_copy(const struct node_list *l, const struct volume_find *find)
{
	for (uint32_t i = 0; i < find->volumes.count; i++) {
		const struct session_holding *h =
			map_get(&l->holdings, slice_of(find->volumes.items[i]));

		if (h && h->generation >= find->generation)
			return 1;
	}
	return 0;
}

/* Returns 1 if the state agrees with the list about the node's copy of that volume. */
static int sort_copy(struct inventory *c, const char *node_id, const struct node_list *l,
		     const char *name, uint64_t era)
{
	struct pass *turn = c->edits.turn;
	const struct volume_find *in = find_news(c, l, name, era);
	const struct volume_find *known =
		found_copies_find(state_volume(turn->state, name), node_id);

	c->looks++;
	if (in ? known && known->found_at == in->found_at : !known)
		return 1;
	struct volume *v = begin_edit(c, name);

	if (!v)
		return 0;
	found_copies_note(turn, v, node_id, in);
	if (in)
		found_copies_find(v, node_id)->is_own = has_made_copy(l, in);
	return 0;
}

/* Returns 1 if the state agrees with the list's copies. */
static int sort_copies(struct inventory *c, const char *node_id, const struct node_list *l,
		       uint64_t era)
{
	int agrees = 1;

	for (struct map_entry *e = map_first(&l->copies); e; e = map_next(e))
		agrees &= sort_copy(c, node_id, l, e->key.data, era);
	for (struct map_entry *e = state_first(c->edits.turn->state, OBJECT_VOLUME); e;
	     e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (v->finds.count)
			agrees &= sort_copy(c, node_id, l, v->name, era);
	}
	return agrees;
}

/* Returns 1 if the state says so already. */
static int mark_counted(struct inventory *c, const struct node *stored, uint64_t era)
{
	struct txn *txn = c->edits.turn->txn;
	struct node n = *stored;

	if (n.counted_era == era)
		return 1;
	n.counted_era = era;
	if (!txn_touches(txn, OBJECT_NODE, n.meta.id) &&
	    txn_has_room(txn, (uint32_t)c->edits.volumes.count + 1))
		txn_put(txn, OBJECT_NODE, &n);
	return 0;
}

/* A node of the backup may have gained volumes since, also if it had yet to send its first list. So
 * it gets the backup's era, before any node has the present one. Returns 1 when that is stored. */
static int note_former_nodes(struct inventory *c, uint64_t era)
{
	const struct state *s = c->edits.turn->state;
	uint64_t last = 0;
	int is_stored = 1;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && last < era; e = map_next(e)) {
		const struct node *n = state_entry(e);

		last = n->counted_era > last ? n->counted_era : last;
	}
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && last < era; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!n->counted_era && (last || node_level(n) >= VOLUMES_LEVEL ||
					!n->description.engine.engine_version))
			is_stored &= mark_counted(c, n, last ? last : 1);
	}
	return is_stored;
}

int inventory_run(struct volume_control *c, struct pass *turn)
{
	struct inventory all = { .looks = 0 };
	struct map_entry *e = map_first(&c->lists), *next;

	edits_init(&all.edits, turn);
	if (e && c->era > 1 && !note_former_nodes(&all, c->era))
		e = NULL;
	for (; e && all.looks < LOOKS_PER_PASS; e = next) {
		const struct node *n = state_node(turn->state, e->key.data);
		const struct node_list *l = e->value;

		next = map_next(e);
		/* A manager's first report may come before its node is stored. */
		if (!n || !l->is_whole)
			continue;
		int agrees = 1;

		if (n->counted_era && n->counted_era != c->era) /* the managers were restored */
			agrees = sort_copies(&all, n->meta.id, l, c->era);
		agrees &= sort_list(&all, n->meta.id, l);
		if (agrees && mark_counted(&all, n, c->era))
			inventory_forget(c, n->meta.id);
	}
	edits_write(&all.edits);
	return e != NULL;
}

/* Returns 1 if the node's host has joined again, and has reported under its new id. */
static int has_counted_heir(const struct state *s, const struct node *old, uint64_t era)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->counted_era == era && n->description.hostname &&
		    slice_is(slice_of(old->description.hostname), n->description.hostname) &&
		    slice_equal(slice_of(old->status.addr), slice_of(n->status.addr)))
			return 1;
	}
	return 0;
}

const struct node *inventory_awaited(struct volume_control *c, struct pass *turn)
{
	const struct state *s = turn->state;
	int64_t raised_at = state_cluster(s)->meta.updated_at;

	if (turn->knows_awaited)
		return turn->awaited;
	turn->knows_awaited = 1;
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && !turn->awaited;
	     e = map_next(e)) {
		const struct node *n = state_entry(e);
		int64_t from = n->meta.created_at > raised_at ? n->meta.created_at : raised_at;
		int may_list = node_level(n) >= VOLUMES_LEVEL && n->description.transfer_port;

		/* The backup may be from before the node has described itself. A node that has
		 * never connected may be the rest of a failed join, so the wait for it ends. */
		int is_undescribed = n->counted_era && !n->description.engine.engine_version;
		int is_unmet = is_undescribed && n->status.state == NODE_UNKNOWN;

		if (n->counted_era == c->era || !(may_list || is_undescribed))
			continue;
		from = is_unmet ? n->meta.updated_at : from;
		if (n->counted_era && !is_unmet) {
			if (n->status.state != NODE_DOWN || !has_counted_heir(s, n, c->era))
				turn->awaited = n;
		} else if ((n->status.state == NODE_READY || is_unmet) &&
			   turn->wall_ns < time_after(from, FIRST_COUNT_NS)) {
			turn->awaited = n;
			volume_control_wake(c, time_after(from, FIRST_COUNT_NS));
		}
	}
	return turn->awaited;
}
