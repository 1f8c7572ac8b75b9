/* Keeps a volume's list of holders: the hosts that have data under its name. Implements the holders
 * part of private.h.
 *
 * The problem. A node lists what its engine has now. That may be less than the swarm relies on: a
 * prune has deleted the volume, its disk is not mounted, or a snapshot has set it back. Or the user
 * has deleted it on purpose, to start afresh. Mistaking a loss for such a request would start a
 * database empty.
 *
 * The design. While tasks may need a holder's data, its "mark" (the version counter of
 * model/lineage.h) never decreases. A list with less only sets the holder's `err`, and the tasks
 * wait. classify_listing decides what a list means. classify_home decides when a home is given up
 * without an operator's command. */
#include <assert.h>
#include "applets/manager/mounts/folder_origin.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/mounts/vanished.h"
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/state/group.h"
#include "applets/manager/volumes/set/private.h"
#include "applets/lib/model/project.h"

/* ---- what a node's list means ---- */

/* One node's report about one volume, beside what the state has stored about that node's data. */
struct listing {
	struct pass *pass;
	const struct volume *volume;
	/* the stored facts; for a node that had no data, only node_id is set */
	struct volume_holder known;
	const struct session_holding *listed; /* nullptr if the node lacks the volume */
	struct volume_mark mark; /* the version counter of `listed`, or zeros */
	uint64_t store; /* identifies where the engine keeps the listed volumes */
	bool is_folder;
	bool is_off_disk; /* the node's report is about another disk than its last one */
	bool is_counted_on; /* tasks may yet need the known data */
};

enum listing_kind {
	LISTING_PRESENT, /* the node has data, which the state records from now on */
	LISTING_NOT_CREATED, /* the node lacks a volume that a task has yet to create */
	LISTING_ABSENT, /* the node lacks a volume that no task needs */
	/* The following kinds apply only to data that tasks may need. */
	LISTING_FILE_AWAITED, /* the operator has yet to copy a single file there */
	/* the volume has the expected version, but is empty and on another disk */
	LISTING_OTHER_DISK,
	/* the user has deleted the volume, so the next task may start empty */
	LISTING_DELETED_BY_USER,
	LISTING_MISSING, /* the data is gone, older or replaced: tasks must wait */
};

static bool is_counted_on(struct pass *pass, const struct volume *v, const struct volume_holder *h)
{
	if (h->standing == HOLDER_HOME)
		return true;
	/* A move that fails returns to the former home. */
	if (v->arrival && slice_is(slice_of(v->arrival->from), h->node_id))
		return true;
	if (volume_home(v))
		return false;
	/* While the volume has no home node, data with a version counter may yet be chosen for a
	 * service that exists. */
	if (h->standing == HOLDER_UNSORTED && h->generation && !v->is_released)
		return true;
	return holder_is_awaited(pass->arena, pass->state, v, h);
}

/* Returns the node's report of the volume, or nullptr if the node lists a folder only to say that
 * its disk is missing. */
static const struct session_holding *find_mounted(const struct session_holding *in)
{
	return in && in->is_off_disk && !in->identity ? nullptr : in;
}

static bool is_off_disk(const struct volume_holder *known, const struct set_event *e)
{
	if (e->holding && e->holding->is_off_disk)
		return true;
	/* The engine keeps its volumes in another place than at the last list. */
	return known->store && e->store && known->store != e->store;
}

static struct listing read_listing(const struct volume *v, const struct set_event *e)
{
	const struct volume_holder *known = volume_holder(v, e->node_id);
	struct listing l = {
		.pass = e->pass,
		.volume = v,
		.known = known ? *known : (struct volume_holder){ .node_id = e->node_id },
		.listed = find_mounted(e->holding),
		.store = e->store,
		.is_folder = persistent_path(v->name) != nullptr,
	};

	l.mark = volume_mark_of_holding(l.listed);
	l.is_off_disk = is_off_disk(&l.known, e);
	l.is_counted_on = is_counted_on(e->pass, v, &l.known);
	return l;
}

/* Returns true if a change of the data is assumed to be intended by the user: no service uses the
 * volume, and no failure explains the change. */
static bool may_begin_anew(const struct listing *l)
{
	if (!l->volume->is_released)
		return false;
	/* If the data was already reported missing, its absence is a loss, and not the user's
	 * doing. */
	if (l->known.err)
		return false;
	return !l->is_off_disk;
}

static bool has_expected_mark(const struct listing *l)
{
	const struct volume *v = l->volume;

	if (lineage_descends(l->mark, volume_mark(v, &l->known)))
		return true;
	/* The node reports the generation of the new content that it was told to unpack. */
	if (v->arrival && l->mark.generation >= v->generation)
		return true;
	/* A host path without data (a tie) has no content that it could lose. */
	return persistent_is_tie(v->name);
}

/* Returns true if the user has replaced the folder. A folder keeps its version counter in that
 * case, so only its identity shows the change. */
static bool is_replaced_by_user(const struct listing *l)
{
	if (!l->is_folder || !l->listed)
		return false;
	if (l->mark.identity == l->known.identity)
		return false;
	return may_begin_anew(l) || l->listed->is_refilled;
}

/* Returns true if the listed data may take the place of the known data. */
static bool continues_known_data(const struct listing *l)
{
	return has_expected_mark(l) || is_replaced_by_user(l);
}

/* Returns true if the node lists an empty volume with the expected version counter on another disk.
 * A first start may give a new volume that counter on one disk, and after a crash on another. The
 * counters are then equal, but the first volume has stayed empty. */
static bool is_empty_on_other_disk(const struct listing *l)
{
	if (!l->is_off_disk)
		return false;
	/* A folder needs no such check: its identity differs on another disk. */
	if (l->is_folder)
		return false;
	if (!l->listed || !l->listed->is_empty)
		return false;
	if (l->known.is_empty)
		return false;
	if (!l->known.generation || l->listed->generation != l->known.generation)
		return false;
	return has_expected_mark(l);
}

static bool is_deleted_by_user(const struct listing *l)
{
	if (!may_begin_anew(l))
		return false;
	/* A missing folder may have been carried to another host, so a task must not start without
	 * it. */
	if (l->is_folder && holder_is_awaited(l->pass->arena, l->pass->state, l->volume, &l->known))
		return false;
	/* The swarm itself is replacing the content. */
	if (l->volume->arrival)
		return false;
	/* Data that still has a version counter was set back to an older state, and not deleted. */
	if (l->mark.generation)
		return false;
	/* The node has listed the volume before, and no longer does. */
	if (!l->listed && l->known.is_seen)
		return true;
	return !continues_known_data(l);
}

bool holders_lacks_file(const struct volume_holder *h)
{
	return h->identity == LINEAGE_NO_FOLDER && h->err && !h->generation && !h->is_seen;
}

static enum listing_kind classify_listing(const struct listing *l)
{
	const struct volume_holder *known = &l->known;

	if (l->is_counted_on) {
		/* While tasks wait for a single file, only a file at that path ends the wait. A
		 * folder in its place does not. */
		if (holders_lacks_file(known) && l->mark.identity != LINEAGE_NO_FOLDER)
			return LISTING_FILE_AWAITED;
		if (is_empty_on_other_disk(l))
			return LISTING_OTHER_DISK;
		if (is_deleted_by_user(l))
			return LISTING_DELETED_BY_USER;
		if (!continues_known_data(l))
			return LISTING_MISSING;
	}
	if (l->listed)
		return LISTING_PRESENT;
	/* A home is chosen before its first task creates the volume. */
	if (known->standing == HOLDER_HOME)
		return LISTING_NOT_CREATED;
	/* On a node that is not the home, a task that is about to start there also creates the
	 * volume. */
	if (!known->is_seen && pinned_writer(l->pass->state, l->volume, known->node_id))
		return LISTING_NOT_CREATED;
	return LISTING_ABSENT;
}

/* ---- the holder after a list ---- */

/* Returns why the node's data counts as missing (LISTING_MISSING), for the `err` of its struct
 * volume_holder. */
static const char *explain_missing(const struct listing *l)
{
	const bool is_other_folder = l->mark.identity != l->known.identity;

	/* The folder's disk is there, so someone has deleted or moved it (mounts/vanished.h). */
	if (l->is_folder && !l->is_off_disk) {
		if (!l->listed)
			return VANISHED_GONE;
		if (l->listed->is_empty && is_other_folder)
			return VANISHED_BARE;
	}
	/* The node itself does not find its data outdated, so report no new error: another node's
	 * report of a newer copy may have overtaken this list. */
	if (l->listed && !l->listed->is_behind && !is_other_folder)
		return l->known.err;
	if (!l->mark.generation)
		return MISSING_GONE;
	return is_other_folder ? MISSING_OTHER : MISSING_OLDER;
}

/* Returns true if the swarm has continued with other data after the version `generation` of v. */
static bool is_superseded(const struct volume *v, uint64_t generation)
{
	const struct volume_holder *home = volume_home(v);

	/* This is the generation of a copy that the operator has rejected in favour of other
	 * data. */
	if (v->displaced && generation == v->displaced->generation)
		return true;
	/* Generations from before a restore of the managers may have diverged, so they cannot be
	 * compared. */
	if (generation < v->since)
		return false;
	/* The home's own generation is never superseded: a home node that is away still has the
	 * current data, and its host may return as another node. */
	if (home && home->generation == generation)
		return false;
	return generation < v->generation;
}

/* Classifies data that a node has listed (LISTING_PRESENT). Returns its standing, such as
 * HOLDER_LEFT for old data. */
static int sort_listed_data(const struct listing *l)
{
	const struct volume_holder *known = &l->known;

	if (known->standing == HOLDER_HOME)
		return HOLDER_HOME;
	/* Data is classified when it is first listed, and again only when it has a higher version
	 * counter. */
	if (known->host && l->listed->generation <= known->generation)
		return known->standing;
	/* Data of unknown age is kept, even if its node was told to delete the volume. */
	if (!is_superseded(l->volume, l->listed->generation))
		return HOLDER_UNSORTED;
	return known->standing == HOLDER_DOOMED ? HOLDER_DOOMED : HOLDER_LEFT;
}

/* Returns true if the stored error (l->known.err) is about a failed deletion of the same data that
 * the node now lists. */
static bool has_failed_removal(const struct listing *l)
{
	if (l->is_counted_on)
		return false;
	return !volume_is_missing(&l->known) && continues_known_data(l);
}

static void take_listed_data(const struct listing *l, struct volume_holder *h)
{
	const struct session_holding *in = l->listed;

	assert(in);
	h->standing = sort_listed_data(l);
	if (!has_failed_removal(l))
		h->err = nullptr;
	h->generation = in->generation;
	h->step = in->step;
	h->identity = in->identity;
	h->lineage = in->line;
	h->is_seen = true;
	h->is_empty = in->is_empty;
	h->is_shared = in->is_shared;
	h->options = in->options;
	h->displaced = in->displaced;
	h->edited = in->edited;
	h->tracked = in->tracked;
	h->files = in->files;
	h->store = l->store;
	h->device = in->device;
	h->is_special = in->is_special;
	h->replaceable_at = in->replaceable_at;
}

/* Sets *h to what the swarm knows of the node's data of v after the node's report e. Returns false
 * if the node no longer counts as having such data. */
static bool apply_listing(const struct volume *v, const struct set_event *e,
			  struct volume_holder *h)
{
	const struct listing l = read_listing(v, e);

	*h = l.known;
	switch (classify_listing(&l)) {
	case LISTING_ABSENT:
	case LISTING_DELETED_BY_USER:
		return false;
	case LISTING_PRESENT:
		take_listed_data(&l, h);
		break;
	case LISTING_NOT_CREATED:
		*h = (struct volume_holder){ h->node_id, h->host, .standing = h->standing };
		break;
	case LISTING_FILE_AWAITED:
		break;
	case LISTING_OTHER_DISK:
		h->err = MISSING_OTHER;
		h->is_seen = true;
		break;
	case LISTING_MISSING:
		h->err = explain_missing(&l);
		h->is_seen = l.listed != nullptr;
		if (h->err)
			h->is_empty = false;
		break;
	}
	return true;
}

bool holders_agree(const struct volume *v, const struct set_event *event)
{
	const struct volume_holder *old = volume_holder(v, event->node_id);
	struct volume_holder next;

	if (!old)
		return v->holders.count >= VOLUME_HOLDERS_MAX || !find_mounted(event->holding);
	return apply_listing(v, event, &next) && model_equal(&volume_holder_table, old, &next);
}

/* ---- the volume after a list ---- */

static bool has_user(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !state_service(s, t->service_id))
		t = state_tasks_next(&it);
	return t != nullptr;
}

/* Returns true if the report `next` shows new writes. old may be nullptr. */
static bool has_new_writes(const struct volume *v, const struct volume_holder *old,
			   const struct volume_holder *next)
{
	if (next->generation > v->generation)
		return true;
	if (!old || old != volume_home(v))
		return false;
	return next->step > old->step || next->generation > old->generation;
}

/* Drops a home that has no wanted data, together with its copy and its move. */
static void drop_home(struct set_step *x, struct volume *v)
{
	SET_ASSERT(x, volume_home(v));
	replication_drop(x, v);
	operation_end_move(x);
	members_drop_holder(x, v, volume_home(v));
}

/* Adopts the lineage that the home node reports: the generation at which the volume's present
 * content began. A disk that was away during a restore of the managers may have content that they
 * never knew. */
static void follow_lineage(struct set_step *x, struct volume *v, const struct volume_holder *next)
{
	const bool is_unknown =
		next->generation > volume_home(v)->generation && next->generation < v->since;
	uint64_t lineage = next->lineage;

	/* If the node reports no lineage (the first generation of its content), assume that an
	 * import has begun the reported generation. */
	if (!lineage && is_unknown)
		lineage = next->generation;
	if (lineage <= v->lineage)
		return;
	/* If the node's version is newer than the state's, the next check adopts it together with
	 * its lineage (homes.c). */
	if (next->generation > v->generation)
		return;
	/* While new content is being unpacked, leave the lineage: the end of the unpacking sets
	 * it. */
	if (v->arrival)
		return;
	replication_begin_lineage(x, v, lineage);
}

/* Updates the volume after its home node has listed it. `next` is what the swarm knows of that
 * node's data afterwards. */
static void follow_home(struct set_step *x, struct volume *v, const struct volume_holder *next)
{
	const struct volume_holder *old = volume_home(v);
	const bool is_newly_missing = volume_is_missing(next) && !volume_is_missing(old);
	const bool is_emptied = old->files == TIE_FILLED && next->files == TIE_BARE;

	SET_ASSERT(x, next->standing == HOLDER_HOME);
	/* One more of the volumes that fail over together is lost, so the wait before a failover
	 * starts again. */
	if (x->set->lost_at && is_newly_missing)
		x->set->lost_at = x->wall_ns;
	/* The user has replaced the folder. Begin a new generation, so that the new folder does not
	 * reuse an earlier version counter. */
	if (persistent_path(v->name) && next->generation < old->generation)
		members_begin_generation(x, v);
	/* The disk of this host path is there, so the user has emptied the path, and tasks need not
	 * wait for its files. */
	if (is_emptied && !v->arrival)
		v->needs_files = false;
	follow_lineage(x, v, next);
}

static void end_holder(struct set_step *x, struct volume *v, struct volume_holder *h)
{
	if (h != volume_home(v)) {
		members_drop_holder(x, v, h);
		return;
	}
	/* If the home had a version counter, a task has run there since the loss, so the warning of
	 * that loss ends. */
	if (h->generation)
		v->loss = nullptr;
	drop_home(x, v);
}

void holders_report(struct set_step *x, struct volume *v)
{
	struct volume_holder *old = volume_holder(v, x->event->node_id);
	struct volume_holder next;

	if (holders_agree(v, x->event))
		return;
	if (!apply_listing(v, x->event, &next)) {
		if (old)
			end_holder(x, v, old);
		return;
	}
	/* The data has changed for a service that exists. */
	if (has_new_writes(v, old, &next) && has_user(x->state, v))
		v->is_released = false;
	if (old && old == volume_home(v))
		follow_home(x, v, &next);
	next.host = holder_hostname(x->state, &next);
	*members_holder(x, v, next.node_id) = next;
}

/* ---- holders that end ---- */

/* Returns true if the node `heir` has the data that the node `old` had, because its host or disk
 * has come to another node. */
static bool is_heir_of(const struct state *s, const struct volume *v,
		       const struct volume_holder *old, const struct volume_holder *heir)
{
	const struct node *was = state_node(s, old->node_id), *is = state_node(s, heir->node_id);

	if (old == heir)
		return false;
	/* `heir` must be a node of the swarm, and have listed data that is not classified yet. */
	if (!is || !heir->is_seen || heir->standing != HOLDER_UNSORTED)
		return false;
	/* Fewer steps in the same generation mean that the disk was reverted to an older state. */
	if (heir->generation == old->generation && heir->step < old->step)
		return false;
	const bool has_same_name = slice_is(slice_of(old->host), holder_hostname(s, heir));

	/* A folder's version counter is stored in the node's data directory, which starts empty on
	 * a new node. So compare the host's name and the folder's identity. */
	if (persistent_path(v->name) && !heir->generation)
		return has_same_name && heir->identity == old->identity &&
		       !node_query_is_up(s, old->node_id);
	/* Only the home's disk has the present generation, on whichever host it is now. */
	if (old->standing == HOLDER_HOME && heir->generation && heir->generation == v->generation)
		return true;
	/* Data of a node other than the home is recognised only by the same version counter on the
	 * same host. */
	if (heir->generation != old->generation)
		return false;
	if (!old->host || !has_same_name)
		return false;
	return !was || node_query_has_rejoined(was, is);
}

/* Passes the role of a lost node's data, such as being the home, to the node that now has that
 * data. Returns false if there is no such node. */
static bool pass_to_heir(struct set_step *x, struct volume *v, const struct volume_holder *old)
{
	struct volume_holder *all = v->holders.items;

	for (struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (!is_heir_of(x->state, v, old, h))
			continue;
		SET_ASSERT(x, h->standing == HOLDER_UNSORTED);
		/* A request to delete the data was meant for the former node, so the new node keeps
		 * it as old data. */
		h->standing = old->standing == HOLDER_DOOMED ? HOLDER_LEFT : old->standing;
		if (v->arrival && slice_is(slice_of(v->arrival->from), old->node_id))
			v->arrival->from = h->node_id;
		return true;
	}
	return false;
}

/* Returns true if v has a home node, or data on a node of the swarm. */
static bool has_present_holder(const struct state *s, const struct volume *v)
{
	const struct volume_holder *all = v->holders.items;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_HOME || state_node(s, all[i].node_id))
			return true;
	}
	return false;
}

/* Returns true if the swarm must remember that a removed node has data of v. */
static bool is_worth_remembering(const struct set_step *x, const struct volume *v,
				 const struct volume_holder *h)
{
	const struct state *s = x->state;

	if (h->standing == HOLDER_HOME)
		return true;
	if (holder_is_awaited(x->arena, s, v, h))
		return true;
	if (h->standing == HOLDER_DOOMED)
		return false;
	/* Remember a removed node's old data. Its host may join again, and that data must then not
	 * be mistaken for unknown data. */
	if (h->standing == HOLDER_LEFT)
		return has_present_holder(s, v) || v->loss;
	if (has_present_holder(s, v))
		return false;
	/* Remember the last host with the volume, or tasks that need an existing volume would get
	 * an empty one. */
	return required_volumes_is_needed(x->arena, s, v) || mount_users_strand(x->event->pass, v);
}

/* Processes a node's report on deleting its data of v. Returns true if the node no longer counts as
 * having such data. */
static bool take_removal_report(struct set_step *x, const struct volume *v, struct volume_holder *h)
{
	if (h->standing != HOLDER_DOOMED)
		return false;
	const struct job_report *r = job_reports_find(x->event->reports, v, h->node_id);

	if (!r || strcmp(r->ticket, v->meta.id) != 0)
		return false;
	/* The node could not delete the data, so it remains as old data. */
	if (r->causes) {
		h->standing = HOLDER_LEFT;
		h->err = arena_str(x->arena, slice_of(r->err));
		return false;
	}
	/* For a volume that the node's lists include, wait until its next list shows the
	 * deletion. */
	return volume_name_is_anonymous(v->name) || !h->is_seen;
}

/* Notes when the last task has stopped writing to a folder that was left behind. A host that was
 * cut off may write until it is back. */
static void note_left_time(struct set_step *x, const struct volume *v, struct volume_holder *h)
{
	const struct node *n = state_node(x->state, h->node_id);

	if (h->standing != HOLDER_LEFT || !persistent_path(v->name) || projects_is_own(v->name)) {
		h->left_at = 0;
		return;
	}
	if (h->left_at || state_level(x->state) < PROJECTS_FOLDER_FACTS_LEVEL)
		return;
	if (n && n->status.state == NODE_READY && !pinned_writer(x->state, v, h->node_id))
		h->left_at = x->wall_ns;
}

static void check_holder(struct set_step *x, struct volume *v, struct volume_holder *h)
{
	/* The node's list arrived before the node had a name. */
	if (slice_is(slice_of(h->host), h->node_id))
		h->host = holder_hostname(x->state, h);
	note_left_time(x, v, h);
	if (take_removal_report(x, v, h)) {
		members_drop_holder(x, v, h);
		return;
	}
	if (!holder_is_lost(x->state, h))
		return;
	if (pass_to_heir(x, v, h)) {
		members_drop_holder(x, v, h);
		return;
	}
	if (!state_node(x->state, h->node_id) && !is_worth_remembering(x, v, h))
		members_drop_holder(x, v, h);
}

/* Returns true if the node that keeps v's replaced copy has unpacked it as old data, or was
 * removed. */
static bool is_displaced_copy_settled(const struct state *s, const struct volume *v)
{
	const struct volume_holder *h = volume_holder(v, v->displaced->node_id);

	if (!state_node(s, v->displaced->node_id))
		return true;
	if (!h || h->standing == HOLDER_HOME)
		return false;
	return h->generation >= v->displaced->generation;
}

/* ---- a home that is given up ---- */

enum home_kind {
	HOME_WANTED, /* the home stays: it may have data, or it does no harm */
	HOME_OF_DELETED_CHECKOUT, /* the folder is gone, and its project uses another */
	/* In the following kinds, the home has never had the volume. */
	HOME_GUESSED_WRONGLY, /* the scheduler has chosen a host that lacks the folder */
	HOME_BLOCKING_MOVE, /* a move of the volume fails, because this home has nothing to copy */
	HOME_ONLY_PROMISED, /* a sidecar group has chosen it for a service that never started */
	HOME_HIDING_DATA, /* tasks would start empty there, although other hosts have data */
};

/* Returns true for a vanished folder that its project has replaced. Each CI job on a host deletes
 * its checkout, and the next job brings the files again. */
static bool is_deleted_checkout(const struct set_step *x, const struct volume *v)
{
	if (!vanished_is_holder(volume_home(v)))
		return false;
	/* Keep the home if the folder has a copy. Dropping the home would also drop the copy, which
	 * may be all that is left of the folder. */
	if (x->set->copy || v->former)
		return false;
	if (x->set->operation.kind != OPERATION_NONE)
		return false;
	return folder_origin_is_superseded(x->state, v);
}

/* Returns true if the swarm is sure that the home has never had the volume. */
static bool is_home_void(const struct set_step *x, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct node *n = state_node(x->state, home->node_id);
	const struct volume_copy *copy = x->set->copy;

	/* Only a node that answers can tell what it lacks. */
	if (!n || n->status.state != NODE_READY)
		return false;
	/* After a restore of the managers, the home node must have listed its volumes again. */
	if (n->counted_era != x->event->era)
		return false;
	/* All other nodes must have reported, too, and their copies must have been evaluated. */
	if (x->event->awaited || v->finds.count)
		return false;
	/* The node has listed the volume, has stored a version counter for it, or has lost it. */
	if (home->is_seen || home->generation || home->err)
		return false;
	/* An import or an unpacking is bringing content to the home. */
	if (v->arrival || v->import)
		return false;
	/* A copy shows that there has been data, which a service still wants. */
	const bool has_copy = v->former || (copy && copy->copied_at);

	if (has_copy && !v->is_released)
		return false;
	/* The node's list may be outdated: a task that is pinned there may have created the volume
	 * since. */
	return !pinned_writer(x->state, v, n->meta.id);
}

/* Returns true if v's home node was chosen only for a sidecar group, and the group's service that
 * mounts v has never started. */
static bool is_only_promised(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	bool is_of_group = false;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (group_has_volume(&t->group_volumes, v->name))
			is_of_group = true;
		else if (pinned_has_started(t))
			return false;
	}
	return is_of_group && v->is_released && !v->loss;
}

static bool has_data_of_replicas(const struct volume *v)
{
	const struct volume_holder *all = v->holders.items;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_OWN && !all[i].is_empty)
			return true;
	}
	return false;
}

static bool has_started_on_home(const struct state *s, const struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (pinned_has_started(t) && strcmp(t->node_id, volume_home(v)->node_id) == 0)
			return true;
	}
	return false;
}

/* Decides whether v's home should be given up. v must have a home. */
static enum home_kind classify_home(const struct set_step *x, const struct volume *v)
{
	const struct set_operation *op = &x->set->operation;
	const bool is_moving = op->kind == OPERATION_MOVE;
	const bool cannot_move = is_moving && op->move.copy.err;

	if (is_deleted_checkout(x, v))
		return HOME_OF_DELETED_CHECKOUT;
	if (!is_home_void(x, v))
		return HOME_WANTED;
	/* Nodes list folders and anonymous volumes only when asked. So only a task or a move can
	 * show that the scheduler has chosen a host that lacks the data. */
	if (persistent_path(v->name) || volume_name_is_anonymous(v->name))
		return folder_origin_is_mistaken(x->event->pass, v, cannot_move) ?
			       HOME_GUESSED_WRONGLY :
			       HOME_WANTED;
	if (cannot_move)
		return HOME_BLOCKING_MOVE;
	/* Keep the home node during a move: the move has stopped the sidecar group, which would
	 * choose the same node again. */
	if (!is_moving && is_only_promised(x->state, v))
		return HOME_ONLY_PROMISED;
	if (!has_data_of_replicas(v))
		return HOME_WANTED;
	/* Keep a home on which a task has started: it may have written there since the node's last
	 * list. */
	if (has_started_on_home(x->state, v))
		return HOME_WANTED;
	/* The operator or a label has already accepted that the tasks start without their data. */
	if (v->loss)
		return HOME_WANTED;
	return HOME_HIDING_DATA;
}

void holders_check(struct set_step *x, struct volume *v)
{
	/* Iterate backwards, because the last element takes the place of a removed element. */
	for (uint32_t i = v->holders.count; i-- > 0;)
		check_holder(x, v, LIST_AT(&v->holders, struct volume_holder, i));
	if (v->displaced && is_displaced_copy_settled(x->state, v))
		v->displaced = nullptr;
	if (!volume_home(v))
		return;
	switch (classify_home(x, v)) {
	case HOME_WANTED:
		break;
	case HOME_OF_DELETED_CHECKOUT:
	case HOME_GUESSED_WRONGLY:
	case HOME_BLOCKING_MOVE:
	case HOME_ONLY_PROMISED:
	case HOME_HIDING_DATA:
		drop_home(x, v);
		break;
	}
}
