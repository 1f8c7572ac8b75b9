/*
 * Implements check_volumes.h.
 *
 * Easy to get wrong: a node that is cut off may still start a task that the swarm has given up.
 * Such a start is not checked, and its writes count only if they continue the newest content.
 */
#include "check_volumes.h"
#include <string.h>
#include "applets/manager/volumes/bound.h"
#include "applets/manager/state/mounted.h"
#include "health.h"
#include "http/url.h"
#include "model/settings.h"
#include "volume_uses.h"

enum {
	COMMAND_US = 30 * SECOND, /* a request is carried out within this time, or never */
};

/* Tasks that are assigned from an entry on may start once without the newest data. */
struct excuse {
	uint64_t from; /* 0: not set */
	int is_told; /* health must say so */
	int is_chosen; /* by a command or a label, which may give a copy up, too */
	const struct write *least; /* the copy from which they must continue */
};

/* The history of a name that counts. */
struct line {
	const char *name;
	int is_known; /* `newest` is; else the next bound task begins the history */
	const struct write *newest;
	const struct write *imported; /* it may take the place of `newest`; NULL: nothing may */
	int is_free; /* a service has that volume on each of its nodes */
	uint64_t free_until; /* the last entry for which that was so */
	int may_wait; /* as in struct volume_uses, at the last change of a service */
	int was_released; /* no service has used it at some time since the last start */
	int has_vanished; /* the volume with `newest` has gone since the last start */
	int was_removed; /* likewise, from a disk that has stayed */
	int is_set_back; /* likewise, it has returned to an earlier state */
	const struct host *lost_on; /* where and when either has happened */
	uint64_t lost_us;
	struct content replaced[HOSTS]; /* with the latest mark that each disk has lost */
	uint64_t proof_us; /* the managers know of a start or a copy of `newest` from then */
	uint64_t commanded_us; /* when the operator last gave a command for it; 0: never */
	struct excuse excuse;
	const struct host *failed_from; /* the home that had sent the copy of the last failover */
	const struct write *failed_over; /* the copy that the managers chose before their restore */
	struct map apart; /* service id -> its last struct content, if that began while is_free */
	int is_restored; /* restored managers have neither found `newest` nor started a task */
	/* When managers were restored who know of data; 0: they have given it up since. */
	uint64_t informed_us;
};

/* A task as it was assigned. */
struct placed {
	uint64_t index, at_us;
	/* For each name whose data the swarm knew on another node: the content there. */
	struct content_copy elsewhere;
};

void check_volumes_init(struct sim *sim)
{
	map_init(&sim->checks.lines);
	map_init(&sim->checks.placed);
}

void check_volumes_done(struct sim *sim)
{
	for (struct map_entry *e = map_first(&sim->checks.lines); e; e = map_next(e))
		map_done(&((struct line *)e->value)->apart);
	map_done(&sim->checks.lines);
	map_done(&sim->checks.placed);
}

/* ---- the history of a name ---- */

/* A swarm of level 1 knows only where the tasks of one service have run. */
static void review_line(struct sim *sim, struct line *line)
{
	const struct state *state = &sim->checks.shadow;
	struct volume_uses uses = volume_uses_find(state, line->name);
	int is_free = uses.is_free || (uses.count != 1 && state_level(state) < VOLUMES_LEVEL);

	if (is_free || line->is_free) {
		line->is_known = 0;
		line->free_until = state->applied;
	}
	line->is_free = is_free;
	line->may_wait = uses.may_wait;
	line->was_released |= !uses.count;
}

static struct line *line_of_name(struct sim *sim, const char *name)
{
	struct line *line = map_get(&sim->checks.lines, slice_of(name));

	if (line)
		return line;
	line = arena_new(&sim->data, sizeof(*line));
	line->name = arena_str(&sim->data, slice_of(name));
	map_init(&line->apart);
	map_set(&sim->checks.lines, slice_of(name), line);
	review_line(sim, line);
	return line;
}

int check_volumes_was_led(struct sim *sim, const char *name, const struct task *t)
{
	const struct placed *placed = map_get(&sim->checks.placed, slice_of(t->meta.id));
	uint64_t commanded_us = line_of_name(sim, name)->commanded_us;

	if (!placed && sim->checks.restored_ns)
		return 1;
	return commanded_us && (!placed || placed->at_us < commanded_us + COMMAND_US);
}

int check_volumes_is_free(struct sim *sim, const char *name)
{
	return volume_uses_find(&sim->checks.shadow, name).is_free;
}

struct host *check_volumes_host(struct sim *sim, const char *node_id)
{
	for (struct host *host = sim->hosts; node_id && host < sim->hosts + HOSTS; host++) {
		if (host->used && strcmp(host->node_id, node_id) == 0)
			return host;
	}
	return NULL;
}

static int has_newest(const struct host *host, const struct line *line)
{
	const struct content *volume = contents_find(host, line->name);

	return line->is_known && volume && contents_include(volume->last, line->newest);
}

static int has_later_mark(const struct content *a, const struct content *b)
{
	return a->mark != b->mark ? a->mark > b->mark : a->step > b->step;
}

/* ---- excuses ---- */

static void grant_excuse(struct sim *sim, struct line *line, int is_told, const struct write *least)
{
	sim_trace(sim, "volumes: tasks may continue without the newest data of %s", line->name);
	line->excuse = (struct excuse){ sim->checks.shadow.applied, is_told, line->excuse.is_chosen,
					least };
}

static int was_commanded(const struct sim *sim, const struct line *line)
{
	return line->commanded_us && sim->now_us < line->commanded_us + COMMAND_US;
}

const struct write *check_volumes_copied(struct sim *sim, const struct volume *v)
{
	const struct host *peer;
	const struct content *copied;

	if (!v || !v->copy || !v->copy->copied_at)
		return NULL;
	peer = check_volumes_host(sim, v->copy->peer);
	if (!peer || peer->exited || peer->removed_index || peer->restore_error)
		return NULL;
	copied = contents_in_copy(contents_copy(peer, v->folder), v->name);
	return copied ? copied->last : NULL;
}

/* Returns the copy from which tasks must continue after a loss. A backup may name a copy of data
 * that was given up later; then the copy that the nodes have reported counts. */
static const struct write *least_content(struct sim *sim, const struct line *line,
					 const struct volume *old, const struct volume *v)
{
	const struct write *known = check_volumes_copied(sim, old),
			   *found = check_volumes_copied(sim, v);

	if (line->is_restored && known && found && !contents_include(line->newest, known) &&
	    contents_include(line->newest, found))
		return found;
	return known;
}

/* Returns 1 if the home's disk has had a later mark, or restored managers have found a copy of a
 * later generation. Neither need have a later write. */
static int is_home_rewound(struct sim *sim, const struct line *line, const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct host *host = home ? check_volumes_host(sim, home->node_id) : NULL;
	const struct content *volume = contents_find(host, v->name);

	for (const struct host *peer = sim->hosts; volume && peer < sim->hosts + HOSTS; peer++) {
		for (struct map_entry *e = map_first(&peer->copies); e; e = map_next(e)) {
			const struct content *copied = contents_in_copy(e->value, v->name);

			if (sim->checks.restored_ns && copied && copied->mark > volume->mark)
				return 1;
		}
	}
	return volume && has_later_mark(&line->replaced[host - sim->hosts], volume);
}

/* Returns why the leader may not declare this loss, or NULL. */
static const char *refute_loss(struct sim *sim, const struct line *line, const struct volume *old,
			       enum volume_loss_cause cause)
{
	const struct state *state = &sim->checks.shadow;
	const struct volume_holder *home = volume_home(old);
	const struct node *n = home ? state_node(state, home->node_id) : NULL;
	struct volume_uses uses = volume_uses_find(state, line->name);

	switch (cause) {
	case LOSS_FAILOVER:
		if (n && n->status.state == NODE_READY && n->meta.version < state->applied)
			return "its home is ready";
		if (n && uses.is_fenced &&
		    contents_are_used(check_volumes_host(sim, n->meta.id), line->name, 1))
			return "its home still runs the task, in spite of the fence";
		return uses.is_copied || (old && (old->copy || old->finds.count)) ?
			       NULL :
			       "it is not copied";
	case LOSS_WAITED:
		return uses.may_wait || line->may_wait || volume_uses_may_leave(state) ?
			       NULL :
			       "nothing limits the wait";
	case LOSS_FORGOTTEN:
		if (old && old->loss && old->loss->cause == LOSS_FORGOTTEN)
			return NULL; /* the leader carries that command out */
		return was_commanded(sim, line) ? NULL : "the operator has given no command";
	case LOSS_VANISHED:
		if (!old || !(old->copy || old->finds.count))
			return "it is not copied";
		if (line->has_vanished || line->is_set_back || is_home_rewound(sim, line, old))
			return NULL;
		return home && has_newest(check_volumes_host(sim, home->node_id), line) ?
			       "its home has it" :
			       NULL;
	}
	return "the cause is unknown";
}

static void note_loss(struct sim *sim, struct line *line, const struct volume *old,
		      const struct volume *v)
{
	static const enum mark marks[] = {
		[LOSS_FAILOVER] = MARK_FAILOVER,
		[LOSS_WAITED] = MARK_WAITED_OUT,
		[LOSS_FORGOTTEN] = MARK_FORGOTTEN,
		[LOSS_VANISHED] = MARK_VANISHED,
	};
	enum volume_loss_cause cause = (enum volume_loss_cause)v->loss->cause;
	const char *wrong = refute_loss(sim, line, old, cause);
	int has_copy = cause == LOSS_FAILOVER || cause == LOSS_VANISHED;

	if (has_copy && !v->loss->copied_at)
		wrong = "only a warning says so";
	if (wrong) {
		sim_fail(sim, "the data of volume %s is given up, but %s", v->name, wrong);
		return;
	}
	sim->marks[marks[cause]]++;
	line->informed_us = 0;
	line->excuse.is_chosen |= !has_copy;
	/* The home's last capture may not have reached the peer. */
	if (has_copy && v->arrival && volume_home(old) &&
	    v->arrival->generation == volume_home(old)->generation)
		line->failed_from = check_volumes_host(sim, v->arrival->from);
	grant_excuse(sim, line, 1, has_copy ? least_content(sim, line, old, v) : NULL);
}

static int is_given_up(const struct volume_holder *h)
{
	return !h || h->standing == HOLDER_LEFT || h->standing == HOLDER_DOOMED;
}

/* The operator may give up newer data than the home's, and delete the home's. */
static void note_command(struct sim *sim, struct line *line, const struct volume *old,
			 const struct volume *v)
{
	if (!old || !was_commanded(sim, line))
		return;
	line->excuse.is_chosen |= old->finds.count && old->is_released && !(v && v->finds.count);
	if (old->loss && !(v && v->loss))
		line->excuse.is_told = 0;
	for (uint32_t i = 0; i < old->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&old->holders, struct volume_holder, i);
		const struct volume_holder *now = v ? volume_holder(v, h->node_id) : NULL;
		int is_deleted = now && now->standing == HOLDER_DOOMED;

		if ((h->standing != HOLDER_HOME || is_deleted) && !is_given_up(h) &&
		    is_given_up(now) &&
		    (volume_is_missing(h) ||
		     has_newest(check_volumes_host(sim, h->node_id), line))) {
			grant_excuse(sim, line, 0, NULL);
			line->excuse.is_chosen = 1;
		}
	}
}

/* A restored swarm cannot wait for a machine that it does not know, or whose node the operator has
 * removed before it could report. */
static void excuse_unheard(struct sim *sim)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (!host->is_unheard || state_node(&sim->checks.shadow, host->node_id))
			continue;
		for (struct map_entry *e = map_first(&sim->checks.lines); e; e = map_next(e)) {
			if (has_newest(host, e->value))
				grant_excuse(sim, e->value, 0, NULL);
		}
	}
}

/* ---- committed changes ---- */

static void check_copy_exists(struct sim *sim, const struct volume_copy *old,
			      const struct volume_copy *copy, const char *folder)
{
	const struct host *peer = copy ? check_volumes_host(sim, copy->peer) : NULL;

	if (!peer || !old || copy->copied_at <= old->copied_at || peer->exited)
		return;
	sim->marks[MARK_COPIED]++;
	if (!contents_copy(peer, folder) && !peer->restored)
		sim_fail(sim, "the swarm counts on a copy that %s lacks", peer->name);
}

static void trace_volume(struct sim *sim, const struct volume *v)
{
	const char *holders = "";

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct host *host = check_volumes_host(sim, h->node_id);

		holders = arena_printf(&sim->data, "%s %s:%s:%ju.%jx%s%s%s", holders,
				       host ? host->name : "?", holder_standing_names[h->standing],
				       h->generation % 1000000, h->step, h->err ? ":missing" : "",
				       h->is_seen ? "" : ":unseen", h->is_empty ? ":empty" : "");
	}
	sim_trace(sim, "volumes: %s, generation %ju, era %ju, group %u,%s%s%s%s%s%s %s", v->name,
		  v->generation % 1000000, v->era, v->set.count, holders,
		  !v->copy	     ? "" :
		  v->copy->is_final  ? " final" :
		  v->copy->copied_at ? " copied" :
				       " uncopied",
		  v->move ? " moves" : "", v->arrival ? " arrives" : "", v->loss ? " loss" : "",
		  v->is_released ? " released" : "",
		  v->err		  ? v->err :
		  v->copy && v->copy->err ? v->copy->err :
					    "");
}

static void note_import(struct sim *sim, struct line *line, const struct volume *old,
			const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	const struct content *volume =
		home ? contents_find(check_volumes_host(sim, home->node_id), v->name) : NULL;

	if (!old || !old->import || !old->arrival || v->import || !line->imported || !volume ||
	    volume->last != line->imported || home->generation != v->generation || line->is_free)
		return;
	sim->marks[MARK_IMPORTED]++;
	line->is_known = 1;
	line->newest = line->imported;
	line->imported = NULL;
	line->has_vanished = line->was_removed = line->is_set_back = 0;
	line->excuse = (struct excuse){ 0 };
}

/* The leader renews a loss that expires before a task has run. That takes no home away. */
static int is_later_loss(const struct volume *old, const struct volume *v)
{
	return v->loss->at != old->loss->at && (v->loss->at - old->loss->at < VOLUME_LOSS_NS ||
						(volume_home(old) && !volume_home(v)));
}

/* An undone failover brings back the loss from before it. That was checked, and excuses no more. */
static int is_earlier_loss(const struct volume *old, const struct volume *v)
{
	const struct volume_loss *earlier = old && old->arrival ? old->arrival->loss : NULL;

	return earlier && !v->arrival && earlier->at == v->loss->at &&
	       earlier->cause == v->loss->cause && earlier->copied_at == v->loss->copied_at;
}

static void note_proof(struct sim *sim, struct line *line, const struct volume *v)
{
	const struct content_copy *copy =
		v->copy ? contents_copy(check_volumes_host(sim, v->copy->peer), v->folder) : NULL;

	if (copy && copy->step && copy->step == v->copy->step &&
	    copy->generation == v->copy->generation && copy->at_us > line->proof_us)
		line->proof_us = copy->at_us;
}

static void note_volume_change(struct sim *sim, const struct volume *old, const struct volume *v)
{
	struct line *line = line_of_name(sim, v ? v->name : old->name);
	const struct volume_loss *before = old ? old->loss : NULL;

	if (v && sim->tracing)
		trace_volume(sim, v);
	note_command(sim, line, old, v);
	if (!v)
		return;
	note_import(sim, line, old, v);
	note_proof(sim, line, v);
	if (old && old->era != v->era && volume_home(v) &&
	    has_newest(check_volumes_host(sim, volume_home(v)->node_id), line))
		line->is_restored = 0;
	if (v->loss && !is_earlier_loss(old, v) &&
	    (!before || is_later_loss(old, v) || before->cause != v->loss->cause ||
	     before->copied_at != v->loss->copied_at))
		note_loss(sim, line, old, v);
	if (old && v->generation < old->generation)
		sim_fail(sim, "the generation of volume %s falls", v->name);
	check_copy_exists(sim, old ? old->copy : NULL, v->copy, v->folder);
	sim->marks[MARK_VOLUME_MOVED] += old && old->move && v->arrival && !old->arrival;
}

static const struct content *known_elsewhere(struct sim *sim, const struct task *t,
					     const char *name)
{
	const struct volume *v = state_volume(&sim->checks.shadow, name);

	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct content *there =
			contents_find(check_volumes_host(sim, h->node_id), name);

		if (h->is_seen && !h->is_empty && !is_given_up(h) && there && there->last &&
		    strcmp(h->node_id, t->node_id) != 0)
			return there;
	}
	return NULL;
}

static void note_placed(struct sim *sim, const struct task *t)
{
	struct list mounts = mounted_by_task(&sim->data, t);
	struct placed *placed;

	if (!mounts.count)
		return;
	sim_trace(sim, "volumes: task %s.%ju.%s is assigned to %s", t->service_name, t->slot,
		  t->meta.id, t->node_id);
	placed = arena_new(&sim->data, sizeof(*placed));
	placed->index = sim->checks.shadow.applied;
	placed->at_us = sim->now_us;
	map_set(&sim->checks.placed, slice_of(t->meta.id), placed);
	for (uint32_t i = 0; i < mounts.count && i < COPY_VOLUMES; i++) {
		const char *name =
			line_of_name(sim, LIST_AT(&mounts, struct mounted, i)->name)->name;
		const struct content *there = known_elsewhere(sim, t, name);

		if (there)
			placed->elsewhere.volumes[placed->elsewhere.count++] = *there;
	}
}

/* At level 1, nodes report no volumes: a name's history begins with the first task that is known to
 * run. */
static void note_first_run(struct sim *sim, const struct task *t)
{
	const struct placed *placed = map_get(&sim->checks.placed, slice_of(t->meta.id));
	const struct list mounts = placed ? mounted_by_task(&sim->data, t) : (struct list){ 0 };

	for (uint32_t i = 0; i < mounts.count; i++) {
		struct line *line = line_of_name(sim, LIST_AT(&mounts, struct mounted, i)->name);
		const struct content *volume =
			contents_find(check_volumes_host(sim, t->node_id), line->name);

		if (!volume || line->is_known || line->is_free || placed->index <= line->free_until)
			continue;
		line->is_known = 1;
		line->newest = volume->last;
	}
}

/* The entry that assigns a task must end a final copy. The volume's next check is too late: among
 * many volumes, a short task may have ended by then. */
static void check_copy_is_open(struct sim *sim, const struct task *t)
{
	const struct list bound = bound_volumes(&sim->data, &sim->checks.shadow, t);

	for (uint32_t i = 0; i < bound.count; i++) {
		const char *name = LIST_AT(&bound, struct mounted, i)->name;
		const struct volume *v = state_volume(&sim->checks.shadow, name);

		if (v && v->copy && v->copy->is_final && volume_home(v) &&
		    strcmp(volume_home(v)->node_id, t->node_id) == 0)
			sim_fail(sim, "a task gets volume %s, and its copy stays final", name);
	}
}

static void note_task_of_volume(struct sim *sim, const struct task *old, const struct task *t)
{
	if (t->node_id && !(old && old->node_id))
		note_placed(sim, t);
	if (t->node_id && t->awaits_check && !(old && old->awaits_check))
		check_copy_is_open(sim, t);
	if (old && !old->running_at && t->running_at && task_is_active(t) &&
	    state_level(&sim->checks.shadow) < VOLUMES_LEVEL)
		note_first_run(sim, t);
	if (old && old->copy && t->copy && t->copy->copied_at > old->copy->copied_at)
		check_copy_exists(sim, old->copy, t->copy,
				  arena_printf(&sim->data, "%s.%ju", t->service_id, t->slot));
}

static void note_counted(struct sim *sim, const struct node *old, const struct node *n)
{
	struct host *host = n ? check_volumes_host(sim, n->meta.id) : NULL;
	const struct entry_seen *last = sim->checks.committed[sim->checks.committed_count - 1];

	if (!n)
		excuse_unheard(sim);
	else if (host && n->counted_era != (old ? old->counted_era : 0) &&
		 n->counted_era > last->term / RAFT_FORCE_TERMS)
		host->is_unheard = 0;
}

static void review_lines(struct sim *sim)
{
	for (struct map_entry *e = map_first(&sim->checks.lines); e; e = map_next(e))
		review_line(sim, e->value);
}

void check_volumes_changed(struct sim *sim, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE || change->kind == OBJECT_CLUSTER)
		review_lines(sim);
	if (change->kind == OBJECT_VOLUME)
		note_volume_change(sim, change->old, change->object);
	if (change->kind == OBJECT_TASK && change->object)
		note_task_of_volume(sim, change->old, change->object);
	if (change->kind == OBJECT_NODE)
		note_counted(sim, change->old, change->object);
}

void check_volumes_request(struct sim *sim, const struct event_request *request)
{
	static const char routes[] = "/swarm/volumes/";
	struct slice name = request->target;

	if (slice_is(request->method, "GET") || !slice_has_prefix(name, routes))
		return;
	name = slice_skip(name, sizeof(routes) - 1);
	name = slice_cut(&name, '?');
	name = slice_cut(&name, '/');
	for (int i = 0; i < 2; i++) /* a folder's name is encoded twice */
		(void)http_url_decode(&sim->data, name, &name);
	line_of_name(sim, arena_str(&sim->data, name))->commanded_us = sim->now_us;
}

/* The log's indexes begin again at the backup's. */
void check_volumes_restored(struct sim *sim)
{
	map_done(&sim->checks.placed);
	for (struct map_entry *e = map_first(&sim->checks.lines); e; e = map_next(e)) {
		struct line *line = e->value;
		const struct volume *v = state_volume(&sim->checks.shadow, line->name);

		line->informed_us =
			volume_home(v) && volume_home(v)->generation && !v->loss ? sim->now_us : 0;
		line->free_until = line->proof_us = 0;
		line->is_restored = 1;
		if (line->excuse.least)
			line->failed_over = line->excuse.least;
		if (line->excuse.from || line->has_vanished || line->is_set_back)
			grant_excuse(sim, line, 0, NULL);
	}
	review_lines(sim);
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++)
		host->is_unheard = 1;
	excuse_unheard(sim);
}

/* ---- what happens on the machines ---- */

/* Returns a node's machine with a copy that has more of the lost history than the volume, or NULL.
 * The operator's commands and the labels that end a wait may give a copy up. */
static const struct host *find_better_copy(const struct sim *sim, const struct line *line,
					   const struct content *volume)
{
	if (line->excuse.is_chosen || (volume->last && volume->last == line->failed_over))
		return NULL;
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->exited || host == line->failed_from ||
		    !state_node(&sim->checks.shadow, host->node_id))
			continue;
		for (struct map_entry *e = map_first(&host->copies); e; e = map_next(e)) {
			const struct content *copied = contents_in_copy(e->value, line->name);

			if (copied && !slice_has_prefix(e->key, ARCHIVE_FOLDER) &&
			    contents_include(line->newest, copied->last) &&
			    !contents_include(volume->last, copied->last))
				return host;
		}
	}
	return NULL;
}

/* The task lacks a write that counts. */
static void check_excused(struct host *host, const struct container *c, const struct line *line,
			  const struct content *volume)
{
	struct sim *sim = host->sim;
	const struct host *better = line->is_restored ? find_better_copy(sim, line, volume) : NULL;

	if (line->was_removed && line->was_released) {
		sim->marks[MARK_AFRESH]++;
		return;
	}
	if (!line->excuse.from)
		sim_fail(sim, "%s starts on %s without the newest data of volume %s", c->name,
			 host->name, line->name);
	else if (!contents_include(volume->last, line->excuse.least))
		sim_fail(sim, "%s starts on %s with older data than the copy of volume %s", c->name,
			 host->name, line->name);
	else if (line->is_restored && line->informed_us && !line->excuse.is_chosen &&
		 !volume->last && volume->created_us > line->informed_us)
		sim_fail(sim, "%s starts on a new volume %s, although the backup knows of data",
			 c->name, line->name);
	else if (better)
		sim_fail(sim,
			 "%s starts on %s after a restore, but %s has a newer copy of volume %s",
			 c->name, host->name, better->name, line->name);
	else if (line->excuse.is_told && !health_tells_loss(sim, line->name))
		sim_fail(sim, "%s starts without the newest data of volume %s, and health hides it",
			 c->name, line->name);
	sim->marks[MARK_DATA_LEFT]++;
}

/* Two services may have had two histories under one name before it was bound. Until the operator
 * chooses, the service away from the home may continue exactly its own. */
static int stays_apart(struct host *host, const struct line *line, const struct task *t)
{
	const struct volume *v = state_volume(&host->sim->checks.shadow, line->name);
	const struct volume_holder *h = volume_holder(v, host->node_id);

	return volume_home(v) && h && h->standing == HOLDER_UNSORTED &&
	       map_get(&line->apart, slice_of(t->service_id)) == contents_find(host, line->name);
}

void check_volumes_start(struct host *host, const struct container *c, const struct content *volume)
{
	struct sim *sim = host->sim;
	const struct task *t = state_task(&sim->checks.shadow, c->task);
	const struct placed *placed = map_get(&sim->checks.placed, slice_of(c->task));
	struct line *line = line_of_name(sim, volume->name);
	uint64_t index = placed ? placed->index : 0;
	int ignores_data =
		placed && !volume->last && contents_in_copy(&placed->elsewhere, line->name);

	sim_trace(sim, "volumes: %s starts on %s of %s, from run %ju", c->name, line->name,
		  host->name, volume->last ? volume->last->runs : 0);
	if (!t || !task_is_active(t) || !slice_is(slice_of(t->node_id), host->node_id))
		return;
	if (volume->is_shared || line->is_free || (line->free_until && index <= line->free_until) ||
	    (!line->is_known && state_level(&sim->checks.shadow) < VOLUMES_LEVEL)) {
		map_set(&line->apart, slice_of(t->service_id), contents_find(host, line->name));
		return; /* for level 1, see note_first_run */
	}
	if (stays_apart(host, line, t))
		return;
	(void)map_remove(&line->apart, slice_of(t->service_id)); /* the host owns the content */
	if (line->imported && contents_include(volume->last, line->imported))
		line->imported = NULL;
	else if (line->is_known ? !contents_include(volume->last, line->newest) : ignores_data)
		check_excused(host, c, line, volume);
	else
		sim->marks[MARK_AT_HOME] += line->is_known != 0;
	sim->marks[MARK_FOUND] += !line->is_known && volume->last;
	if (index >= line->excuse.from)
		line->excuse = (struct excuse){ 0 };
	line->is_known = 1;
	line->newest = volume->last;
	line->failed_from = NULL;
	line->has_vanished = line->was_removed = line->is_set_back = line->is_restored = 0;
	line->was_released = !volume_uses_find(&sim->checks.shadow, line->name).count;
	if (placed && placed->at_us > line->proof_us)
		line->proof_us = placed->at_us;
}

void check_volumes_written(struct host *host, const struct content *volume)
{
	struct line *line = line_of_name(host->sim, volume->name);

	if (line->is_known && volume->last->before == line->newest)
		line->newest = volume->last;
}

/* Until the swarm has heard of it, the import may yet be undone. */
void check_volumes_imported(struct host *host, const struct content *volume)
{
	line_of_name(host->sim, volume->name)->imported = volume->last;
}

void check_volumes_replaced(struct host *host, const struct content *old, int is_unmounted)
{
	struct line *line = line_of_name(host->sim, old->name);
	const struct content *now = contents_find(host, old->name);
	const struct volume_holder *home =
		volume_home(state_volume(&host->sim->checks.shadow, old->name));
	const int was_newest = line->is_known && contents_include(old->last, line->newest) &&
			       !has_newest(host, line);
	int vanishes = was_newest && (!now || !now->mark);

	vanishes |= !now && line->excuse.from && home && home->generation &&
		    strcmp(home->node_id, host->node_id) == 0;
	vanishes |=
		!now && (line->is_set_back || (line->imported && old->last == line->imported) ||
			 (line->excuse.least && contents_include(old->last, line->excuse.least)));
	if (has_later_mark(old, &line->replaced[host - host->sim->hosts]))
		line->replaced[host - host->sim->hosts] = *old;
	line->has_vanished |= vanishes;
	line->was_removed |= vanishes && !is_unmounted;
	if (!was_newest)
		return;
	line->is_set_back = 1;
	line->lost_on = host;
	line->lost_us = host->sim->now_us;
	/* As before a restore: the managers cannot learn that this data has existed. */
	if (host->is_unheard && !line->excuse.from)
		grant_excuse(host->sim, line, 0, NULL);
}

/* Nothing outside a disk can know of its writes since the last start or copy. */
void check_volumes_mounted(struct host *host, const struct content *volume, uint64_t from_us)
{
	struct line *line = line_of_name(host->sim, volume->name);

	if (line->is_set_back && line->lost_on == host && from_us >= line->proof_us &&
	    from_us <= line->lost_us && contents_include(line->newest, volume->last))
		line->newest = volume->last;
}

/* Likewise for a copy that is newer than the managers knew at a failover. */
void check_volumes_reverted(struct host *host, const struct content_copy *copy)
{
	for (uint32_t i = 0; i < copy->count; i++) {
		struct line *line = line_of_name(host->sim, copy->volumes[i].name);
		const struct volume *v = state_volume(&host->sim->checks.shadow, line->name);

		if (volume_home(v) && volume_home(v) == volume_holder(v, host->node_id) &&
		    v->arrival && v->arrival->generation == copy->generation &&
		    v->arrival->step <= copy->step &&
		    contents_include(line->excuse.least, copy->volumes[i].last))
			line->excuse.least = copy->volumes[i].last;
	}
}

void check_volumes_stored(struct host *host, const struct content_copy *old,
			  const struct content_copy *copy)
{
	for (uint32_t i = 0; old && old->step && i < copy->count; i++) {
		const struct line *line = line_of_name(host->sim, copy->volumes[i].name);
		const struct content *was = contents_in_copy(old, line->name);

		if (!was || contents_include(copy->volumes[i].last, was->last))
			continue;
		if (old->generation == copy->generation ||
		    (line->is_known && contents_include(line->newest, was->last) &&
		     !line->excuse.from && !line->imported &&
		     !(line->was_removed && line->was_released)))
			sim_fail(host->sim, "older data replaces the copy of volume %s on %s",
				 line->name, host->name);
	}
}
