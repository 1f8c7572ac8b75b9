/* Implements small_swarm.h, except for the hash. */
#include "small_swarm.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/placement/placing.h"
#include "applets/manager/state/draft.h"
#include "applets/manager/volumes/pinning.h"
#include "applets/manager/volumes/private.h"
#include "applets/manager/mounts/eviction.h"
#include "applets/manager/placement/node_query.h"

#define START_NS (INT64_C(1700000000) * SECOND_NS)
#define LONG_NS	 (600 * SECOND_NS)
enum { ROUNDS_MAX = 40 };

const char *const small_host_names[] = { "h0", "h1", "h2" };
const char *const small_volume_names[] = { "a", "b" };

static struct {
	struct state state;
	struct small_swarm shown; /* the swarm whose objects `state` has */
	struct volume_control control;
	struct work_queue queue;
	struct effects fx;
	struct arena lasting, scratch;
	struct object *cluster;
} leader;

/* The context for playing one step (a "move") of the search over the swarm's states. */
struct play {
	struct small_swarm *w;
	struct arena *arena;
	struct pass pass;
	struct draft draft;
	struct txn txn;
};

/* ---- the state ---- */

static void show_object(struct object **shown, struct object *wanted)
{
	if (wanted && wanted != *shown)
		(void)state_install(&leader.state, wanted);
	else if (!wanted && *shown)
		(void)state_take(&leader.state, (*shown)->kind, object_meta(*shown)->id);
	*shown = wanted;
}

void small_swarm_return(const struct small_swarm *w)
{
	for (int h = 0; h < SMALL_HOSTS; h++)
		show_object(&leader.shown.hosts[h].node, w->hosts[h].node);
	for (int v = 0; v < SMALL_VOLUMES; v++)
		show_object(&leader.shown.records[v], w->records[v]);
	show_object(&leader.shown.service, w->service);
	show_object(&leader.shown.task, w->task);
	leader.state.applied = w->index;
	leader.control.era = w->era;
}

void small_swarm_begin(void)
{
	memset(&leader, 0, sizeof(leader));
	state_init(&leader.state);
	work_queue_init(&leader.queue);
	volume_control_init(&leader.control, &leader.queue);
	effects_init(&leader.fx);
	arena_init(&leader.lasting);
	arena_init(&leader.scratch);
	show_object(&leader.cluster,
		    object_copy(&leader.lasting, OBJECT_CLUSTER,
				&(struct cluster){ .meta.id = "swarm", .level = LEVEL_OWN }));
}

void small_swarm_end(void)
{
	small_swarm_return(&(struct small_swarm){ 0 });
	show_object(&leader.cluster, NULL);
	volume_control_done(&leader.control);
	work_queue_done(&leader.queue);
	effects_done(&leader.fx);
	state_done(&leader.state);
	arena_done(&leader.lasting);
	arena_done(&leader.scratch);
}

const struct volume *small_swarm_record(const struct small_swarm *w, int volume)
{
	return w->records[volume] ? (const void *)w->records[volume]->data : NULL;
}

static void put_node(struct play *p, int h)
{
	struct small_host *host = &p->w->hosts[h];
	const struct node n = {
		.meta = { .id = small_host_names[h], .updated_at = p->w->wall_ns },
		.spec.availability = host->is_drained ? AVAILABILITY_DRAIN : AVAILABILITY_ACTIVE,
		.status.state = host->is_down ? NODE_DOWN : NODE_READY,
		.description = { .hostname = small_host_names[h],
				 .swarmbox_version = "test",
				 .level = LEVEL_OWN,
				 .transfer_port = 1,
				 .engine.engine_version = "1" },
		.counted_era = host->counted_era,
	};

	host->node = host->is_removed ? NULL : object_copy(p->arena, OBJECT_NODE, &n);
}

/* Puts the task on the host, or makes it wait if `host` is SMALL_NOWHERE. */
static void put_task(struct play *p, int host)
{
	assert(p->w->service);
	const struct service *s = (const void *)p->w->service->data;
	const struct task t = {
		.meta = { .id = "task", .created_at = p->w->wall_ns },
		.spec = s->spec.task_template,
		.service_id = s->meta.id,
		.service_name = s->spec.name,
		.slot = 1,
		.desired_state = TASK_RUNNING,
		.node_id = host < 0 ? NULL : small_host_names[host],
		.status.state = host < 0 ? TASK_PENDING : TASK_RUNNING,
		.running_at = host < 0 ? 0 : p->w->wall_ns,
	};

	p->w->runs_on = host;
	p->w->task = p->w->is_stopped ? NULL : object_copy(p->arena, OBJECT_TASK, &t);
}

static void put_service(struct play *p)
{
	struct label labels[] = { { COPY_LABEL, "10s" }, { COPY_WAIT_LABEL, "30s" } };
	struct mount mounts[] = { { .type = "volume", .source = "a", .target = "/a" },
				  { .type = "volume", .source = "b", .target = "/b" } };
	struct container_spec container = { .image = "box",
					    .mounts = { mounts, (uint32_t)p->w->mounts } };
	uint64_t replicas = !p->w->is_stopped;
	struct replicated_mode mode = { &replicas };
	const struct service s = { .meta.id = "db",
				   .spec = { .name = "db",
					     .labels = { labels, p->w->is_copied ? 2 : 0 },
					     .task_template.container_spec = &container,
					     .mode.replicated = &mode } };

	p->w->service = object_copy(p->arena, OBJECT_SERVICE, &s);
	put_task(p, SMALL_NOWHERE);
}

static void begin_pass(struct play *p)
{
	p->w->wall_ns += MS_NS;
	small_swarm_return(p->w);
	arena_reset(&leader.scratch);
	effects_reset(&leader.fx);
	draft_begin(&p->draft, &leader.state);
	p->txn = (struct txn){ .draft = &p->draft };
	p->pass = (struct pass){ &leader.state, .arena = &leader.scratch, .wall_ns = p->w->wall_ns,
				 .txn = &p->txn, .fx = &leader.fx };
}

/* Ends a run of the leader's control loop, and stores its changes. Returns true if it has changed a
 * volume. */
static bool end_pass(struct play *p)
{
	bool has_changed = false;

	for (int v = 0; v < SMALL_VOLUMES && p->draft.changed.count; v++) {
		const struct volume *next = state_volume(&p->draft.state, small_volume_names[v]);

		if (next == small_swarm_record(p->w, v))
			continue;
		p->w->records[v] = next ? object_copy(p->arena, OBJECT_VOLUME, next) : NULL;
		if (next)
			object_meta(p->w->records[v])->version = ++p->w->index;
		p->w->is_warned[v] |= next && next->loss;
		has_changed = true;
	}
	draft_done(&p->draft);
	small_swarm_return(p->w);
	return has_changed;
}

/* Passes the event to the leader's rules for volumes. Returns true if it has changed a volume. */
static bool submit_event(struct play *p, int volume, struct set_event event)
{
	begin_pass(p);
	const struct set_event known = inventory_event(&leader.control, &p->pass, event.kind, NULL);

	event.volume = small_volume_names[volume];
	event.era = known.era;
	event.awaited = known.awaited;
	event.reports = known.reports;
	event.queue = known.queue;
	(void)set_store_command(&p->pass, event);
	return end_pass(p);
}

/* ---- the hosts ---- */

static int index_of(const char *const *names, int count, const char *name)
{
	int i = count - 1;

	while (i >= 0 && !slice_is(slice_of(name), names[i]))
		i--;
	return i;
}

static int host_of(const char *node_id)
{
	return index_of(small_host_names, SMALL_HOSTS, node_id);
}

static int volume_of(const char *name)
{
	return index_of(small_volume_names, SMALL_VOLUMES, name);
}

static bool is_up(const struct small_host *host)
{
	return !host->is_down && !host->is_removed;
}

static struct small_copy *find_copy(struct small_host *host, const char *folder)
{
	for (struct small_copy *c = host->copies; c < host->copies + SMALL_COPIES; c++) {
		if (slice_equal(slice_of(c->folder), slice_of(folder)))
			return c;
	}
	return NULL;
}

static void store_copy(struct play *p, struct small_host *host, struct small_copy copy)
{
	struct small_copy *place = find_copy(host, copy.folder);

	place = place ? place : find_copy(host, NULL);
	copy.folder = arena_str(p->arena, slice_of(copy.folder));
	if (place)
		*place = copy;
	else
		p->w->violation = "a host has more copies than this model can hold";
}

static void report_found_copy(struct play *p, int h, int v)
{
	struct volume_find best = { 0 };

	for (const struct small_copy *c = p->w->hosts[h].copies;
	     c < p->w->hosts[h].copies + SMALL_COPIES; c++) {
		struct volume_find find = { small_host_names[h],
					    c->folder,
					    .generation = c->generation,
					    .step = c->step,
					    .copied_at = p->w->wall_ns - SECOND_NS,
					    .found_at = p->w->wall_ns };

		if (!c->folder || !c->volumes[v].exists ||
		    slice_has_prefix(slice_of(c->folder), ARCHIVE_FOLDER))
			continue;
		for (int i = 0; i < SMALL_VOLUMES; i++) {
			if (c->volumes[i].exists)
				find.volumes = strings_with(p->arena, &find.volumes,
							    small_volume_names[i]);
			find.is_own |= c->volumes[i].exists &&
				       p->w->hosts[h].disks[i].generation >= c->generation;
		}
		if (volume_find_is_newer(&find, best.folder ? &best : NULL))
			best = find;
	}
	if (best.folder)
		(void)submit_event(
			p, v,
			(struct set_event){ SET_FOUND, .node_id = best.node_id, .find = &best });
}

/* Reports the host's volumes to the leader. Returns true if that has changed a volume's record. */
static bool report_volumes(struct play *p, int h)
{
	struct small_host *host = &p->w->hosts[h];
	bool has_changed = false;

	for (int v = 0; v < SMALL_VOLUMES && is_up(host); v++) {
		const struct small_disk *d = &host->disks[v];
		const struct volume *stored = small_swarm_record(p->w, v);
		const struct session_holding in = { small_volume_names[v], d->generation,
						    !d->content,	   .step = d->step,
						    .is_behind = 1,	   .line = d->line };
		struct pass pass = { &leader.state, .arena = &leader.scratch };
		const struct set_event event = { SET_HOLDING, &pass, .node_id = small_host_names[h],
						 .holding = d->exists ? &in : NULL };

		if (stored ? !holders_agree(stored, &event) : d->exists)
			has_changed |= submit_event(p, v, event);
		if (host->counted_era != p->w->era)
			report_found_copy(p, h, v);
	}
	if (!is_up(host) || host->counted_era == p->w->era)
		return has_changed;
	host->counted_era = p->w->era;
	put_node(p, h);
	return true;
}

/* Returns the orders of both volumes: struct set_order, in the move's arena. */
static struct list list_orders(struct play *p)
{
	struct pass pass = { &leader.state, .arena = p->arena };
	struct list all = { 0 };

	small_swarm_return(p->w);
	for (int v = 0; v < SMALL_VOLUMES; v++) {
		const struct set_result r = set_store_ask(
			&pass, (struct set_event){ SET_ORDERS, .volume = small_volume_names[v],
						   .era = p->w->era });

		for (uint32_t i = 0; i < r.orders.count; i++) {
			all.items = arena_grow(p->arena, all.items, all.count,
					       sizeof(struct set_order));
			*LIST_AT(&all, struct set_order, all.count++) =
				*LIST_AT(&r.orders, struct set_order, i);
		}
		if (r.next->count == SMALL_VOLUMES)
			break;
	}
	return all;
}

static void report_job(struct play *p, int h, const struct transfer *job, struct session_copied in)
{
	in.task_id = job->task_id;
	in.generation = job->generation;
	in.is_final = transfer_is_final(job);
	in.is_draft = transfer_is_move(job) && !transfer_is_final(job);
	in.err = in.causes ? "it has failed" : NULL;
	copies_report(&leader.control, &leader.state, small_host_names[h], &in, p->w->wall_ns);
}

static void write_volumes(struct small_swarm *w)
{
	for (int v = 0; v < w->mounts && w->runs_on >= 0; v++) {
		w->hosts[w->runs_on].disks[v].content |= w->next_write;
		w->newest[v] = w->hosts[w->runs_on].disks[v].content;
	}
	w->next_write <<= w->runs_on >= 0;
}

/* Writes a volume's version counters as a node's job does. The lineage id comes from the leader's
 * order to keep that volume. */
static void mark_disk(struct play *p, struct small_host *host, int v, uint64_t generation,
		      uint64_t step)
{
	struct small_disk *d = &host->disks[v];
	const struct volume_mark old = { small_volume_names[v], d->generation, .lineage = d->line };
	const struct volume *record = small_swarm_record(p->w, v);
	const struct volume_holder *holder =
		record ? volume_holder(record, small_host_names[host - p->w->hosts]) : NULL;
	struct transfer job = { .generation = generation };

	if (holder && !record->arrival)
		lineage_add(p->arena, &job.marks, volume_mark(record, holder));
	*d = (struct small_disk){ 1, d->content, generation, step, lineage_next(&job, old) };
}

static void fetch_copy(struct play *p, struct small_host *from, int h, const struct transfer *job)
{
	struct small_copy copy = { job->slot, .generation = job->generation };
	uint64_t highest = 0;

	for (uint32_t i = 0; i < job->volumes.count; i++) {
		const int v = volume_of(job->volumes.items[i]);

		p->w->hosts[h].disks[v].exists |= transfer_is_move(job);
		copy.volumes[v] = from->disks[v];
		highest = from->disks[v].step > highest ? from->disks[v].step : highest;
	}
	if (transfer_is_move(job) && !transfer_is_final(job)) {
		report_job(p, h, job, (struct session_copied){ 0 });
		return;
	}
	copy.step = lineage_copy_step(highest);
	for (int v = 0; v < SMALL_VOLUMES; v++) {
		if (copy.volumes[v].exists)
			mark_disk(p, from, v, copy.generation, copy.step);
	}
	store_copy(p, &p->w->hosts[h], copy);
	if (!transfer_is_move(job))
		store_copy(p, from, copy);
	report_job(p, h, job, (struct session_copied){ .step = copy.step });
	write_volumes(p->w);
}

static void change_volume(struct play *p, int h, const struct transfer *job)
{
	struct small_host *host = &p->w->hosts[h];
	const int v = volume_of(job->volumes.items[0]);
	const struct small_copy *copy = job->slot ? find_copy(host, job->slot) : NULL;

	if (job->action == TRANSFER_REMOVE) {
		host->disks[v] = (struct small_disk){ 0 };
		report_job(p, h, job, (struct session_copied){ 0 });
		return;
	}
	const uint64_t generation = transfer_as_restore(job)->copy_generation;
	const uint64_t step = transfer_as_restore(job)->copy_step;

	if (job->slot && (!copy || copy->generation < generation ||
			  (step && (!copy->volumes[v].exists ||
				    (copy->generation == generation && copy->step < step))))) {
		report_job(p, h, job, (struct session_copied){ .causes = CAUSE_COPY_LOST });
	} else if (host->disks[v].generation < job->generation) {
		host->disks[v] = (struct small_disk){ 1, copy ? copy->volumes[v].content : 0,
						      .generation = job->generation };
	}
}

/* Lets the host carry out the leader's orders, or fail at them. Returns false if it has nothing to
 * do. */
static bool work_on_orders(struct play *p, int h, int fails)
{
	const struct list all = list_orders(p);
	bool has_worked = false;

	for (uint32_t i = 0; i < all.count && is_up(&p->w->hosts[h]); i++) {
		const struct set_order *o = LIST_AT(&all, struct set_order, i);
		const enum transfer_action action = (enum transfer_action)o->job.action;
		const int fetches = action == TRANSFER_SEND && host_of(o->job.peer) == h &&
				    host_of(o->node_id) >= 0 && host_of(o->node_id) != h &&
				    is_up(&p->w->hosts[host_of(o->node_id)]);
		const int changes = host_of(o->node_id) == h &&
				    (action == TRANSFER_RESTORE || action == TRANSFER_CLEAR ||
				     action == TRANSFER_REMOVE);

		if ((fetches || changes) && fails)
			report_job(p, h, &o->job, (struct session_copied){ .causes = CAUSE_OTHER });
		else if (fetches)
			fetch_copy(p, &p->w->hosts[host_of(o->node_id)], h, &o->job);
		else if (changes)
			change_volume(p, h, &o->job);
		has_worked |= fetches || changes;
	}
	return has_worked;
}

static void mark_kept_copies(struct play *p)
{
	const struct list all = list_orders(p);

	for (int h = 0; h < SMALL_HOSTS; h++) {
		for (struct small_copy *c = p->w->hosts[h].copies;
		     c < p->w->hosts[h].copies + SMALL_COPIES; c++) {
			c->is_kept =
				c->folder && slice_has_prefix(slice_of(c->folder), ARCHIVE_FOLDER);
			for (uint32_t i = 0; i < all.count && c->folder; i++) {
				const struct set_order *o = LIST_AT(&all, struct set_order, i);

				c->is_kept |=
					slice_is(slice_of(o->job.slot), c->folder) &&
					(host_of(o->node_id) == h || host_of(o->job.peer) == h);
			}
		}
	}
}

/* ---- the task ---- */

static bool has_writes(uint64_t content, uint64_t wanted)
{
	return (content & wanted) == wanted;
}

/* Starts the task on host h, and checks the data that it finds. A label permits a failover to a
 * copy, and `health` must then warn. */
static void start_task(struct play *p, int h)
{
	struct small_swarm *w = p->w;

	for (int v = 0; v < w->mounts; v++) {
		const struct small_disk *d = &w->hosts[h].disks[v];
		const struct volume *record = small_swarm_record(w, v);
		const int is_failover =
			w->may_fail_over[v] && d->content && (w->is_warned[v] || w->era > 1);

		if (!has_writes(d->content, w->newest[v]) && !w->has_consent[v] && !is_failover)
			w->violation = "the task starts on outdated data";
		mark_disk(p, &w->hosts[h], v, record->generation, d->step + 1);
		w->has_consent[v] = w->may_fail_over[v] = w->is_warned[v] = 0;
	}
	put_task(p, h);
	write_volumes(w);
}

/* Places, starts or stops the task as the scheduler would. Returns true if it has started or
 * stopped, or a volume has changed. */
static bool tend_task(struct play *p)
{
	struct small_swarm *w = p->w;
	struct placing all;

	w->wait = NULL;
	if (!w->task)
		return false;
	begin_pass(p);
	const struct task *stored = (const void *)w->task->data;
	struct task t = *stored;

	if (t.node_id) {
		const int must_stop = !node_query_is_open(state_node(&leader.state, t.node_id)) ||
				      eviction_is_required(&leader.scratch, &leader.state, &t);

		if (must_stop)
			put_task(p, SMALL_NOWHERE);
		return end_pass(p) || must_stop;
	}
	const struct list volumes = pinned_volumes(&leader.scratch, &leader.state, &t);

	placing_init(&all, &p->pass);
	placing_group(&all, &t);
	const struct pinning choice = pinning_place(&leader.control, &all, &t, &volumes);
	const int host = choice.node ? host_of(choice.node->node->meta.id) : SMALL_NOWHERE;

	w->wait = choice.why ? arena_str(p->arena, slice_of(choice.why)) : NULL;
	placing_done(&all);
	const int has_changed = end_pass(p);

	if (host >= 0)
		start_task(p, host);
	return has_changed || host >= 0;
}

static void settle_swarm(struct play *p)
{
	for (int round = 0; round < ROUNDS_MAX; round++) {
		int has_changed = 0;

		small_swarm_return(p->w);
		for (int h = 0; h < SMALL_HOSTS; h++)
			has_changed |= report_volumes(p, h);
		for (int v = 0; v < SMALL_VOLUMES; v++)
			has_changed |= submit_event(p, v, (struct set_event){ .kind = SET_CHECK });
		if (has_changed)
			continue;
		job_reports_done(&leader.control.reports);
		map_done(&leader.control.due);
		if (!tend_task(p)) {
			mark_kept_copies(p);
			return;
		}
	}
	p->w->violation = "the leader never comes to rest";
}

/* ---- the moves ---- */

static bool has_newest(const struct small_swarm *w, int h, int v)
{
	return w->hosts[h].disks[v].exists &&
	       has_writes(w->hosts[h].disks[v].content, w->newest[v]);
}

/* Notes that the failover wait in the service's label is over for each volume whose newest data is
 * unreachable on its home. */
static void permit_failovers(struct small_swarm *w)
{
	for (int v = 0; v < SMALL_VOLUMES && w->is_copied; v++) {
		const struct volume_holder *home = volume_home(small_swarm_record(w, v));
		const int h = home ? host_of(home->node_id) : SMALL_NOWHERE;

		w->may_fail_over[v] |= h < 0 || !is_up(&w->hosts[h]) || !has_newest(w, h, v);
	}
}

/* Excuses the loss of writes that no host reports, because restored managers cannot know about
 * them. */
static void excuse_unknown_writes(struct small_swarm *w)
{
	for (int v = 0; v < SMALL_VOLUMES; v++) {
		int is_known = 0, is_heard = 1;

		for (int h = 0; h < SMALL_HOSTS; h++) {
			is_known |= has_newest(w, h, v) && !w->hosts[h].is_removed;
			is_heard &= w->hosts[h].counted_era == w->era;
		}
		w->has_consent[v] |= !is_known && !is_heard;
	}
}

/* Returns true if the API would accept the command. It refuses the others, some even with
 * --force. */
static bool may_submit(const struct small_swarm *w, struct small_move m)
{
	const struct volume *v = small_swarm_record(w, m.volume);
	const struct volume_holder *h =
		m.host < 0 ? NULL : volume_holder(v, small_host_names[m.host]);
	const int has_lost_home = volume_home(v) && host_of(volume_home(v)->node_id) < 0;

	switch (m.command) {
	case SET_MOVE:
		return v && is_up(&w->hosts[m.host]) && !w->hosts[m.host].is_drained &&
		       h != volume_source(v);
	case SET_IMPORT:
		return is_up(&w->hosts[m.host]) && !(h && h->standing == HOLDER_DOOMED);
	case SET_FORGET:
		return m.host < 0 ? has_lost_home : h != NULL;
	case SET_KEEP:
		return h != NULL;
	case SET_RETURN:
		return h && volume_home(v) && h != volume_home(v);
	case SET_REMOVE:
		if (!v || v->move || v->import || v->arrival)
			return false;
		return m.host < 0 ? m.volume >= w->mounts :
				    h && h->standing != HOLDER_HOME && w->runs_on != m.host;
	case SET_INHERIT:
		return has_lost_home && is_up(&w->hosts[m.host]);
	default:
		return v != NULL;
	}
}

/* Recovers the swarm: all disks are blank, and the volumes' homes are no longer nodes. */
static void recover_swarm(struct play *p)
{
	put_task(p, SMALL_NOWHERE);
	for (int h = 0; h < SMALL_HOSTS; h++) {
		memset(p->w->hosts[h].disks, 0, sizeof(p->w->hosts[h].disks));
		memset(p->w->hosts[h].copies, 0, sizeof(p->w->hosts[h].copies));
	}
	for (int v = 0; v < SMALL_VOLUMES; v++)
		(void)submit_event(p, v, (struct set_event){ SET_RECOVER, .node_id = "lost" });
}

static int run_command(struct play *p, struct small_move m)
{
	struct small_swarm *w = p->w;
	struct set_event event = { m.command,
				   .node_id = m.host < 0 ? NULL : small_host_names[m.host] };
	struct task slot = { .meta.id = "" };

	if (!may_submit(w, m))
		return 0;
	if (m.command == SET_RECOVER) {
		recover_swarm(p);
		return 1;
	}
	if (m.command == SET_FORGET && m.host < 0)
		event.node_id = volume_home(small_swarm_record(w, m.volume))->node_id;
	if (m.command == SET_IMPORT) {
		struct small_copy archive = { arena_printf(p->arena, ARCHIVE_FOLDER "%d", m.volume),
					      .generation = ARCHIVE_GENERATION };

		archive.volumes[m.volume] = (struct small_disk){ 1, .content = w->next_write };
		w->next_write <<= 1;
		event.folder = archive.folder;
		store_copy(p, &w->hosts[m.host], archive);
	}
	event.task = &slot;
	/* Giving up another host's data is no consent to lose the newest. */
	if (m.command == SET_FORGET || m.command == SET_REMOVE)
		w->has_consent[m.volume] |=
			m.host < 0 || has_newest(w, m.host, m.volume) ||
			volume_source(small_swarm_record(w, m.volume)) ==
				volume_holder(small_swarm_record(w, m.volume), event.node_id);
	w->has_consent[m.volume] |= m.command == SET_KEEP || m.command == SET_IMPORT ||
				    m.command == SET_RETURN || m.command == SET_INHERIT;
	return submit_event(p, m.volume, event);
}

static void wait_for_long(struct small_swarm *w)
{
	w->wall_ns += LONG_NS;
	permit_failovers(w);
	for (int h = 0; h < SMALL_HOSTS; h++) {
		for (struct small_copy *c = w->hosts[h].copies;
		     c < w->hosts[h].copies + SMALL_COPIES; c++) {
			if (!c->is_kept && is_up(&w->hosts[h]) && w->hosts[h].counted_era == w->era)
				*c = (struct small_copy){ 0 };
		}
	}
}

static int change_host(struct play *p, struct small_move m)
{
	struct small_swarm *w = p->w;
	struct small_host *host = &w->hosts[m.host];
	int removed = 0;

	for (int h = 0; h < SMALL_HOSTS; h++)
		removed += w->hosts[h].is_removed;
	if (host->is_removed ||
	    (m.action == SMALL_REMOVE_HOST && (!host->is_down || removed == SMALL_HOSTS - 1)) ||
	    (m.action == SMALL_PRUNE && !host->disks[m.volume].exists))
		return 0;
	if (m.action == SMALL_LOSE_COPIES) {
		memset(host->copies, 0, sizeof(host->copies));
		return 1;
	}
	if (m.action == SMALL_PRUNE) {
		/* Deleting a volume that no service mounts is the way to start afresh. */
		w->has_consent[m.volume] |= small_swarm_record(w, m.volume) &&
					    small_swarm_record(w, m.volume)->is_released;
		host->disks[m.volume] = (struct small_disk){ 0 };
		if (w->runs_on == m.host && m.volume < w->mounts)
			put_task(p, SMALL_NOWHERE);
		return 1;
	}
	host->is_down ^= m.action == SMALL_POWER;
	host->is_drained ^= m.action == SMALL_DRAIN;
	host->is_removed = m.action == SMALL_REMOVE_HOST;
	if (host->is_removed)
		permit_failovers(w);
	put_node(p, m.host);
	return 1;
}

static int begin_move(struct play *p, struct small_move m)
{
	struct small_swarm *w = p->w;

	switch (m.action) {
	case SMALL_COMMAND:
		return run_command(p, m);
	case SMALL_WORK:
	case SMALL_FAIL:
		return work_on_orders(p, m.host, m.action == SMALL_FAIL);
	case SMALL_WAIT:
		wait_for_long(w);
		return 1;
	case SMALL_MOUNT:
	case SMALL_SCALE:
		w->mounts = m.action == SMALL_MOUNT ? SMALL_VOLUMES + 1 - w->mounts : w->mounts;
		w->is_stopped ^= m.action == SMALL_SCALE;
		put_service(p);
		return 1;
	case SMALL_RESTORE:
		memcpy(w->records, w->backup, sizeof(w->records));
		put_task(p, SMALL_NOWHERE);
		return ++w->era == 2;
	default:
		return change_host(p, m);
	}
}

bool small_swarm_play(struct small_swarm *w, struct arena *a, struct small_move move)
{
	struct play p = { .w = w, .arena = a };

	small_swarm_return(w);
	if (!begin_move(&p, move))
		return false;
	excuse_unknown_writes(w);
	settle_swarm(&p);
	return true;
}

struct small_swarm small_swarm_new(struct arena *a, int is_copied, int mounts)
{
	struct small_swarm w = { START_NS,	  .era = 1,
				 .next_write = 1, .is_copied = is_copied,
				 .is_stopped = 1, .mounts = mounts };
	struct play p = { .w = &w, .arena = a };

	for (int h = 0; h < SMALL_HOSTS; h++) {
		w.hosts[h].counted_era = w.era;
		put_node(&p, h);
	}
	put_service(&p);
	return w;
}
