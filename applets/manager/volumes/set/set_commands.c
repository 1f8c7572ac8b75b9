/* What operators and backups ask for. Implements the commands part of private.h.
 *
 * A command only notes a wish or a choice; the next check acts on it. Refused here is what would
 * hide data or could not finish. The API adds its own guards, such as --force. */
#include "applets/manager/mounts/nested.h"
#include "applets/manager/mounts/vanished.h"
#include "applets/manager/volumes/set/private.h"

/* ---- moves ---- */

static const char *refuse_source(const struct set_step *x, const struct volume *v)
{
	struct arena *a = x->arena;
	const struct volume_holder *from = volume_source(v);
	const char *question = holder_question(a, x->state, v);

	if (volume_is_shared(v))
		return arena_printf(a,
				    "the data of %s is on no node's own disk, so its tasks may run "
				    "anywhere",
				    v->name);
	if (volume_fixed_kind(v))
		return arena_printf(
			a, "%s %s, so it cannot move: %s", v->name, volume_fixed_kind(v),
			volume_advise_move(a, x->set->members, x->set->count, v,
					   node_query_name(x->state, x->event->node_id)));
	if (question)
		return question;
	if (!from)
		return arena_printf(a,
				    "%s has no single host whose data counts: choose one with "
				    "'swarmbox volume forget %s --keep HOST'",
				    v->name, volume_argument(a, v->name));
	if (holder_is_lost(x->state, from))
		return wait_reason_explain_lost(x, v, from, NULL);
	if (state_node(x->state, from->node_id)->status.state != NODE_READY)
		return arena_printf(a,
				    "volume %s is on %s, which is not ready: see 'swarmbox health'",
				    v->name, holder_hostname(x->state, from));
	if (v->arrival || v->import)
		return arena_printf(a, "%s is still being unpacked on %s: try again afterwards",
				    v->name, holder_hostname(x->state, from));
	return NULL;
}

static const char *refuse_old_node(const struct set_step *x, const char *node_id)
{
	const struct volume *file = members_too_new(x, node_id);

	if (!file)
		return NULL;
	return arena_printf(
		x->arena, "%s is a single file, which release 0.7 cannot move: first upgrade %s",
		file->name,
		state_level(x->state) < VOLUME_FILE_LEVEL ? "the managers" :
							    node_query_name(x->state, node_id));
}

/* The move replaces what the target has under that name. */
static const char *refuse_target(const struct set_step *x, const struct volume *v)
{
	const char *to = x->event->node_id, *host = node_query_name(x->state, to);
	const struct set_operation *op = &x->set->operation;
	const struct volume_holder *h = volume_holder(v, to);

	if (op->kind == OPERATION_MOVE && !op->move.is_automatic && strcmp(op->move.to, to) != 0)
		return arena_printf(x->arena,
				    "%s is already moving to %s: first run 'swarmbox volume "
				    "move --cancel %s'",
				    v->name, node_query_name(x->state, op->move.to),
				    volume_argument(x->arena, v->name));
	if (h && h->standing == HOLDER_DOOMED)
		return arena_printf(x->arena,
				    "%s is still deleting its old %s: try again afterwards", host,
				    v->name);
	if (nested_carrier(x->state, v, to))
		return arena_printf(x->arena,
				    "%s has come to %s within %s, and may have newer files there: "
				    "to use those, run 'swarmbox volume forget %s --keep %s'",
				    v->name, host, nested_carrier(x->state, v, to)->name,
				    volume_argument(x->arena, v->name), host);
	if (h == volume_source(v) || !holder_bars_move(x->state, v, h))
		return NULL;
	return arena_printf(x->arena,
			    "%s has other data named %s, which may be newer: first give that "
			    "up with 'swarmbox volume forget %s --node %s'",
			    host, v->name, volume_argument(x->arena, v->name), host);
}

static const char *begin_move(struct set_step *x, struct volume *v)
{
	const char *why = NULL;

	for (uint32_t i = 0; i <= x->set->count && !why; i++) {
		const struct volume *member = i ? x->set->members[i - 1] : v;

		why = refuse_source(x, member);
		why = why ? why : refuse_target(x, member);
	}
	why = why ? why : refuse_old_node(x, volume_source(v)->node_id);
	why = why ? why : refuse_old_node(x, x->event->node_id);
	if (why)
		return why;
	operation_end_move(x);
	operation_move(x, x->event->node_id, 0);
	members_note_failure(x, NULL);
	return NULL;
}

static const char *cancel_move(struct set_step *x, const struct volume *v)
{
	const struct set_operation *op = &x->set->operation;

	if (v->arrival)
		return arena_printf(x->arena,
				    "it is too late: %s is being unpacked on its new host. "
				    "Move it back afterwards",
				    v->name);
	if (op->kind != OPERATION_MOVE)
		return arena_printf(x->arena, "%s is not moving", v->name);
	if (op->move.is_automatic)
		return arena_printf(x->arena,
				    "%s moves because its host is drained or fails a "
				    "constraint: undo that to end the move",
				    v->name);
	operation_end_move(x);
	return NULL;
}

/* ---- new content ---- */

static const char *want_copy(struct set_step *x, struct volume *v)
{
	if (!x->set->copy || !node_query_is_up(x->state, x->set->copy->peer))
		return "no node takes its copy";
	if (members_are_lost(x) || x->set->operation.kind != OPERATION_NONE)
		return "it is lost, moving or getting new content";
	if (members_writer(x) && !members_runner(x))
		return "its tasks are starting or stopping";
	replication_outdate(x->set);
	v->copy_wanted_at = x->wall_ns;
	return NULL;
}

static const char *begin_import(struct set_step *x, struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const char *node_id = x->event->node_id;

	if (home && strcmp(home->node_id, node_id) != 0 && !holder_is_lost(x->state, home))
		return arena_printf(x->arena,
				    "volume %s is on %s: omit --node, or first use 'swarmbox "
				    "volume forget'",
				    v->name, holder_hostname(x->state, home));
	if (x->set->operation.kind == OPERATION_MOVE || v->import || v->arrival)
		return arena_printf(x->arena,
				    "volume %s is moving or getting new content, as from an import "
				    "or another 'up': try again afterwards",
				    v->name);
	if (!home)
		members_holder(x, v, node_id)->standing = HOLDER_HOME;
	else if (strcmp(home->node_id, node_id) != 0)
		v->import_node = node_id;
	v->is_released &= v->meta.version != 0;
	v->err = NULL;
	v->failed_at = 0;
	operation_import(x, v, x->event->folder);
	return NULL;
}

/* The present home and its copies have only what the import has brought. */
static const char *return_to_holder(struct set_step *x, struct volume *v)
{
	SET_ASSERT(x, volume_holder(v, x->event->node_id));
	if (x->set->operation.kind != OPERATION_NONE)
		return arena_printf(x->arena, "volume %s is moving or getting new content",
				    v->name);
	replication_drop(x, v);
	members_set_home(x, v, x->event->node_id);
	members_begin_generation(x, v);
	v->line = v->generation;
	v->loss = NULL;
	return NULL;
}

/* Only the home's name remains, for the restore that follows. */
static void lose_all_hosts(struct set_step *x, struct volume *v)
{
	struct volume_holder *home = volume_home(v);

	replication_drop(x, v);
	operation_abandon(x, v);
	v->holders = (struct list){ home, home != NULL };
	if (home)
		home->node_id = x->event->node_id;
	v->displaced = NULL;
	v->import_node = NULL;
	v->finds.count = 0;
}

static void inherit_volume(struct set_step *x, struct volume *v)
{
	operation_abandon(x, v);
	v->holders.count = 0;
	v->generation = 0;
	members_set_home(x, v, x->event->node_id);
}

/* ---- giving data up ---- */

static void give_up_holder(struct set_step *x, struct volume *v, struct volume_holder *h)
{
	if (volume_may_be_newer(h))
		members_note_failure(x, NULL); /* a move that it has undone may begin again */
	if (h->standing == HOLDER_HOME) {
		operation_detach(x, v);
		v->needs_files = 0;
		v->loss = arena_new(x->arena, sizeof(*v->loss));
		*v->loss = (struct volume_loss){ LOSS_FORGOTTEN, x->wall_ns,
						 holder_hostname(x->state, h), 0 };
	}
	if (h->standing != HOLDER_DOOMED)
		h->standing = HOLDER_LEFT;
}

static const char *keep_holder(struct set_step *x, struct volume *v, struct volume_holder *kept)
{
	const struct state *s = x->state;
	/* The answer to the question may be data for which the tasks must wait. */
	const int is_answer = kept->standing < HOLDER_LEFT && holder_question(x->arena, s, v);
	struct volume_holder *all = v->holders.items;

	if (kept->standing == HOLDER_DOOMED)
		return arena_printf(x->arena, "%s is deleting that data: choose another host",
				    holder_hostname(s, kept));
	if (kept->standing != HOLDER_HOME && (members_home(x) || !is_answer) &&
	    !state_node(s, kept->node_id))
		return arena_printf(x->arena, "%s was removed: choose another host",
				    holder_hostname(s, kept));
	if (kept->err && !kept->is_seen && !is_answer)
		return arena_printf(x->arena,
				    "%s has no volume %s now: mount its disk, or omit --keep",
				    holder_hostname(s, kept), v->name);
	const struct task *t = kept == volume_home(v) ? vanished_find_task(s, v) : NULL;

	if (t)
		return arena_printf(x->arena,
				    "service %s still runs on the former %s: stop it first",
				    t->service_name, v->name);
	const int needs_file = volume_is_file(v) && !kept->is_seen;
	const int is_special = needs_file && volume_fixed_kind(v);

	for (struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (h != kept || (h->err && !is_answer))
			give_up_holder(x, v, h);
	}
	v->needs_files = 0;
	if (!is_answer)
		members_accept(kept);
	if (kept->standing != HOLDER_HOME)
		kept->standing = HOLDER_UNSORTED;
	if (needs_file) { /* until the node lists it: an engine would create a folder there */
		kept->identity = LINEAGE_NO_FOLDER;
		kept->is_special = is_special;
		kept->err = MISSING_FILE;
	}
	return NULL;
}

/* A node that has only a copy becomes a holder until it has deleted that. */
static void add_copy_holder(struct set_step *x, struct volume *v, const char *node_id)
{
	if (node_query_is_up(x->state, node_id))
		(void)members_holder(x, v, node_id); /* doomed with the others */
}

static void remove_copies(struct set_step *x, struct volume *v)
{
	if (x->set->copy)
		add_copy_holder(x, v, x->set->copy->peer);
	if (v->former)
		add_copy_holder(x, v, v->former->copy.peer);
	if (v->displaced)
		add_copy_holder(x, v, v->displaced->node_id);
	uint32_t unused = 0;

	while (unused < x->set->count && x->set->members[unused]->is_released)
		unused++;
	if (unused == x->set->count && !members_are_lost(x))
		x->set->copy = NULL; /* it has v's data, too */
	replication_drop(x, v);
	v->finds.count = 0;
	v->displaced = NULL;
	v->loss = NULL;
}

static int is_removed_from(const struct set_event *event, const char *node_id)
{
	return event->node_id ? strcmp(node_id, event->node_id) == 0 :
				!strings_have(&event->spared, node_id);
}

/* The data that is spared has never been theirs. */
static void forget_users(struct volume *v)
{
	v->project = NULL;
	v->writers = v->labels = v->options = (struct labels){ 0 };
	v->stacks = (struct strings){ 0 };
}

static void remove_data(struct set_step *x, struct volume *v)
{
	uint32_t count = 0;

	if (!x->event->node_id)
		remove_copies(x, v);
	if (x->event->spared.count)
		forget_users(v);
	struct volume_holder *all = v->holders.items;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (is_removed_from(x->event, all[i].node_id)) {
			if (!state_node(x->state, all[i].node_id))
				continue; /* out of reach */
			all[i].standing = HOLDER_DOOMED;
			all[i].err = NULL;
		}
		all[count++] = all[i];
	}
	v->holders.count = count;
}

/* The node's next list names the folder that counts. If there is none, the data is missing. */
static void expect_other_folder(struct volume_holder *h)
{
	if (!h || !h->is_seen)
		return;
	h->identity = 0;
	h->err = NULL;
}

void set_commands_run(struct set_step *x, struct volume *v)
{
	const enum set_event_kind kind = x->event->kind;
	struct volume_holder *h = volume_holder(v, x->event->node_id);

	if (h && holder_has_lost_writes(x->state, v, h) &&
	    (kind == SET_FORGET || kind == SET_KEEP || kind == SET_REMOVE))
		v->loss = NULL; /* the operator has decided about the data that it names */
	if (kind == SET_MOVE) {
		x->result.refusal = begin_move(x, v);
	} else if (kind == SET_CANCEL) {
		x->result.refusal = cancel_move(x, v);
	} else if (kind == SET_COPY) {
		x->result.refusal = want_copy(x, v);
	} else if (kind == SET_IMPORT) {
		x->result.refusal = begin_import(x, v);
	} else if (!h && (kind == SET_FORGET || kind == SET_RETURN ||
			  (kind == SET_KEEP && !volume_fixed_kind(v) &&
			   !nested_carrier(x->state, v, x->event->node_id)))) {
		x->result.refusal =
			"that node has no volume of this name: see 'swarmbox volume ls'";
	} else if (kind == SET_RETURN) {
		x->result.refusal = return_to_holder(x, v);
	} else if (kind == SET_FORGET) {
		give_up_holder(x, v, h);
	} else if (kind == SET_KEEP) { /* no node lists what the operator has copied by hand */
		x->result.refusal = keep_holder(x, v, members_holder(x, v, x->event->node_id));
	} else if (kind == SET_REMOVE) {
		remove_data(x, v);
	} else if (kind == SET_RECOVER) {
		lose_all_hosts(x, v);
	} else if (kind == SET_INHERIT) {
		inherit_volume(x, v);
	} else if (kind == SET_CARRIED) {
		expect_other_folder(h);
	} else {
		SET_ASSERT(x, kind == SET_END_WARNINGS);
		v->loss = NULL;
		v->err = NULL;
		v->failed_at = 0;
	}
}
