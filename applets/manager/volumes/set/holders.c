/* Which hosts have data of a volume's name. Implements the holders part of private.h. */
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/folder_origin.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/mounts/vanished.h"
#include "applets/manager/volumes/set/private.h"

/* ---- a node's list ---- */

/* Returns 1 if tasks may yet need the holder's data, so that its mark must never go back. */
static int is_counted_on(struct pass *turn, const struct volume *v, const struct volume_holder *h)
{
	return h->standing == HOLDER_HOME ||
	       (v->arrival && slice_is(slice_of(v->arrival->from), h->node_id)) ||
	       (!volume_home(v) &&
		((h->standing == HOLDER_UNSORTED && h->generation && !v->is_released) ||
		 holder_is_awaited(turn->arena, turn->state, v, h)));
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
	h->line = in->line;
	h->is_seen = 1;
	h->is_empty = in->is_empty;
	h->is_shared = in->is_shared;
	h->options = in->options;
	h->displaced = in->displaced;
	h->edited = in->edited;
	h->tracked = in->tracked;
	h->files = in->files;
}

/* Returns the holding, unless the node lists a folder only to say that its disk is missing. */
static const struct session_holding *find_mounted(const struct session_holding *in)
{
	return in && in->is_off_disk && !in->identity ? NULL : in;
}

int holders_lacks_file(const struct volume_holder *h)
{
	return h->identity == LINEAGE_NO_FOLDER && h->err && !h->generation && !h->is_seen;
}

/* A first start may mark a new volume on one disk, and after a crash on another. The marks are then
 * alike, but the first volume has stayed empty. */
static int is_empty_twin(const struct volume_holder *h, const struct session_holding *in)
{
	return in && in->is_empty && !h->is_empty && h->generation &&
	       in->generation == h->generation;
}

/* Gives the node's holder as the report leaves it. Returns 0 if the holder ends. */
static int judge_holding(const struct volume *v, const struct set_event *e, struct volume_holder *h)
{
	struct pass *turn = e->turn;
	const struct volume_holder *old = volume_holder(v, e->node_id);

	*h = old ? *old : (struct volume_holder){ .node_id = e->node_id };
	const int is_off_disk = (e->holding && e->holding->is_off_disk) ||
				(h->store && e->store && h->store != e->store);
	const int may_begin_anew = v->is_released && !h->err && !is_off_disk;
	const struct session_holding *in = find_mounted(e->holding);
	const struct volume_mark found = volume_mark_of_holding(in);
	const int counts = is_counted_on(turn, v, h), is_folder = persistent_path(v->name) != NULL;
	const int may_have_vanished = is_folder && !is_off_disk;
	int descends = lineage_descends(found, volume_mark(v, h)) ||
		       (v->arrival && found.generation >= v->generation) ||
		       persistent_is_tie(v->name);

	if (counts && holders_lacks_file(h) && found.identity != LINEAGE_NO_FOLDER)
		return 1;
	if (counts && is_off_disk && !is_folder && descends && is_empty_twin(h, in)) {
		h->err = MISSING_OTHER;
		h->is_seen = 1;
		return 1;
	}
	/* A folder keeps its mark when the user replaces it. A missing folder may have been
	 * carried to another host, so a task must not start without it. */
	descends |= is_folder && in && (may_begin_anew || in->is_refilled) &&
		    found.identity != h->identity;
	if (counts && may_begin_anew &&
	    !(is_folder && holder_is_awaited(turn->arena, turn->state, v, h)) && !v->arrival &&
	    !found.generation && (!descends || (!in && h->is_seen)))
		return 0; /* the user wants to start afresh */
	if (counts && !descends) {
		/* A peer's report of a copy may have overtaken this list. */
		if (!in || in->is_behind || found.identity != h->identity)
			h->err = !found.generation	       ? MISSING_GONE :
				 found.identity == h->identity ? MISSING_OLDER :
								 MISSING_OTHER;
		if (may_have_vanished && (!in || (in->is_empty && found.identity != h->identity)))
			h->err = in ? VANISHED_BARE : VANISHED_GONE;
		h->is_seen = in != NULL;
		h->is_empty &= !h->err;
		return 1;
	}
	if (counts || !descends || volume_is_missing(h))
		h->err = NULL;
	if (in) {
		take_holding(v, h, in);
		h->store = e->store;
		h->device = state_level(turn->state) >= VOLUME_DEVICE_LEVEL ? in->device : NULL;
		if (state_level(turn->state) >= VOLUME_FILE_LEVEL) {
			h->is_special = in->is_special;
			h->replaceable_at = in->replaceable_at;
		}
		return 1;
	}
	/* A task that is on its way creates the volume. */
	const int stays = h->standing == HOLDER_HOME ||
			  (!h->is_seen && pinned_writer(turn->state, v, h->node_id));

	*h = (struct volume_holder){ h->node_id, h->host, .standing = h->standing };
	return stays;
}

int holders_agree(const struct volume *v, const struct set_event *event)
{
	const struct volume_holder *old = volume_holder(v, event->node_id);
	struct volume_holder h;

	if (!old)
		return v->holders.count >= VOLUME_HOLDERS_MAX || !find_mounted(event->holding);
	return judge_holding(v, event, &h) && model_equal(&volume_holder_table, old, &h);
}

static int has_user(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !state_service(s, t->service_id))
		t = state_tasks_next(&it);
	return t != NULL;
}

/* The home has no data that anybody wants, so its copy and its move end with it. */
static void drop_home(struct set_step *x, struct volume *v)
{
	replication_drop(x, v);
	operation_end_move(x);
	members_drop_holder(v, volume_home(v));
}

/* A disk that was away during a restore of the managers may have content that they never knew. */
static void follow_line(struct set_step *x, struct volume *v, const struct volume_holder *now)
{
	const int is_unknown =
		now->generation > volume_home(v)->generation && now->generation < v->since;
	const uint64_t line = !now->line && is_unknown ? now->generation : now->line;

	if (line > v->line && now->generation <= v->generation && !v->arrival)
		replication_begin_line(x, v, line);
}

void holders_report(struct set_step *x, struct volume *v)
{
	struct volume_holder *old = volume_holder(v, x->event->node_id), h;
	const int is_home = old && old == volume_home(v);

	if (holders_agree(v, x->event))
		return;
	if (judge_holding(v, x->event, &h)) {
		const int has_advanced =
			is_home && (h.step > old->step || h.generation > old->generation);

		/* One more member is lost, and the home has its whole time to bring it back. */
		if (is_home && x->set->lost_at && volume_is_missing(&h) && !volume_is_missing(old))
			x->set->lost_at = x->wall_ns;
		if ((has_advanced || h.generation > v->generation) && has_user(x->state, v))
			v->is_released = 0; /* the data has changed for a service that exists */
		if (persistent_path(v->name) && is_home && h.generation < old->generation)
			members_begin_generation(x, v); /* the new folder must repeat no mark */
		if (is_home && !v->arrival && old->files == TIE_FILLED && h.files == TIE_BARE)
			v->needs_files = 0; /* the disk is there: the user has emptied the path */
		if (is_home)
			follow_line(x, v, &h);
		h.host = holder_hostname(x->state, &h);
		*members_holder(x, v, h.node_id) = h;
	} else if (is_home) {
		v->loss = h.generation ? NULL : v->loss; /* no task has seen it yet */
		drop_home(x, v);
	} else if (old) {
		members_drop_holder(v, old);
	}
}

/* ---- holders that end ---- */

/* Returns 1 if `heir` is the data of `old`, whose host or disk has come to another node. */
static int is_heir_of(const struct state *s, const struct volume *v,
		      const struct volume_holder *old, const struct volume_holder *heir)
{
	const struct node *was = state_node(s, old->node_id), *is = state_node(s, heir->node_id);

	if (!is || !heir->is_seen || heir->standing != HOLDER_UNSORTED || old == heir ||
	    (heir->generation == old->generation && heir->step < old->step))
		return 0;
	if (persistent_path(v->name) && !heir->generation) /* a new data directory has no marks */
		return heir->identity == old->identity && !node_query_is_up(s, old->node_id) &&
		       slice_is(slice_of(old->host), holder_hostname(s, heir));
	if (old->standing == HOLDER_HOME && heir->generation && heir->generation == v->generation)
		return 1;
	return heir->generation == old->generation && old->host &&
	       slice_is(slice_of(holder_hostname(s, heir)), old->host) &&
	       (!was || node_query_has_rejoined(was, is));
}

/* Returns 1 if the holder should go: another has taken its place, or its node has left. Data that
 * was left behind is remembered, for the day when its host joins again. */
static int pass_on_holder(struct set_step *x, struct volume *v, const struct volume_holder *old)
{
	const struct state *s = x->state;
	struct volume_holder *all = v->holders.items;
	int knows_any = 0;

	if (!holder_is_lost(s, old))
		return 0;
	for (struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (is_heir_of(s, v, old, h)) {
			h->standing = old->standing == HOLDER_DOOMED ? HOLDER_LEFT : old->standing;
			if (v->arrival && slice_is(slice_of(v->arrival->from), old->node_id))
				v->arrival->from = h->node_id;
			return 1;
		}
		knows_any |= h->standing == HOLDER_HOME || state_node(s, h->node_id);
	}
	if (holder_is_awaited(x->arena, s, v, old))
		return 0;
	if (!knows_any && old->standing < HOLDER_LEFT &&
	    (required_volumes_is_needed(x->arena, s, v) || mount_users_strand(x->event->turn, v)))
		return 0; /* else its tasks would get an empty one */
	return !state_node(s, old->node_id) && old->standing != HOLDER_HOME &&
	       (old->standing != HOLDER_LEFT || !(knows_any || v->loss));
}

/* Returns 1 if a group has chosen the home, and the member that mounts the volume never started. */
static int is_only_promised(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	int is_of_group = 0;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (group_has_volume(&t->group_volumes, v->name))
			is_of_group = 1;
		else if (pinned_has_started(t))
			return 0;
	}
	return is_of_group && v->is_released && !v->loss;
}

/* Returns 1 if the home has no volume, and staying there would harm: a move finds nothing to copy,
 * or other hosts have data. A node's report may lag behind its tasks, so they count, too. */
static int is_home_void(const struct set_step *x, const struct volume *v)
{
	const struct volume_set *set = x->set;
	const struct volume_holder *home = volume_home(v), *all = v->holders.items;
	const struct node *n = home ? state_node(x->state, home->node_id) : NULL;
	const int cannot_move =
		set->operation.kind == OPERATION_MOVE && set->operation.move.copy.err;
	struct state_tasks it;
	int has_other_data = 0;

	if (!n || v->finds.count || x->event->awaited || home->is_seen || home->generation ||
	    home->err || v->arrival || v->import ||
	    ((v->former || (set->copy && set->copy->copied_at)) && !v->is_released) ||
	    n->status.state != NODE_READY || n->counted_era != x->event->era ||
	    pinned_writer(x->state, v, n->meta.id))
		return 0;
	if (persistent_path(v->name) || volume_name_is_anonymous(v->name))
		return folder_origin_is_mistaken(x->event->turn, v, cannot_move);
	/* A move has stopped the group, which would else choose the same home again. */
	if (cannot_move || (set->operation.kind != OPERATION_MOVE && is_only_promised(x->state, v)))
		return 1;
	for (uint32_t i = 0; i < v->holders.count; i++)
		has_other_data |= all[i].standing == HOLDER_OWN && !all[i].is_empty;
	for (const struct task *t = state_volume_tasks(x->state, v->meta.id, &it);
	     t && has_other_data; t = state_tasks_next(&it))
		has_other_data = !pinned_has_started(t) || strcmp(t->node_id, n->meta.id) != 0;
	return has_other_data && !v->loss;
}

void holders_check(struct set_step *x, struct volume *v)
{
	for (uint32_t i = v->holders.count; i-- > 0;) {
		struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct job_report *r = job_reports_find(x->event->reports, v, h->node_id);
		const int has_tried =
			h->standing == HOLDER_DOOMED && r && strcmp(r->ticket, v->meta.id) == 0;

		if (slice_is(slice_of(h->host), h->node_id)) /* its list came with its first name */
			h->host = holder_hostname(x->state, h);
		if (has_tried && r->causes) {
			h->standing = HOLDER_LEFT;
			h->err = arena_str(x->arena, slice_of(r->err));
		}
		if ((has_tried && !r->causes &&
		     (volume_name_is_anonymous(v->name) || !h->is_seen)) ||
		    pass_on_holder(x, v, h))
			members_drop_holder(v, h);
	}
	const struct volume_holder *keeper =
		v->displaced ? volume_holder(v, v->displaced->node_id) : NULL;

	if (v->displaced && (!state_node(x->state, v->displaced->node_id) ||
			     (keeper && keeper->standing != HOLDER_HOME &&
			      keeper->generation >= v->displaced->generation)))
		v->displaced = NULL;
	/* Each CI job on a host deletes its checkout, and the next one brings the files again. */
	const int is_left_checkout = vanished_is_holder(volume_home(v)) && !x->set->copy &&
				     !v->former && x->set->operation.kind == OPERATION_NONE &&
				     folder_origin_is_superseded(x->state, v);

	if (is_left_checkout || is_home_void(x, v))
		drop_home(x, v);
}
