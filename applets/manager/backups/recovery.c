/* Implements recovery.h.
 *
 * Easy to get wrong: the first manager has the id of a lost node, but may be any host. So
 * everything that was on that node is assigned to another id, as if the node had been removed like
 * the rest. */
#include "applets/manager/backups/recovery.h"
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/private.h"
#include "applets/manager/backups/retention.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/volumes/set_store.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/state/sealed.h"

#define LOST_MANAGER  "lostmanager00000000000000" /* the id that stands for the lost manager */
#define HOSTS_WAIT_NS (15 * MINUTE_NS)

/* ---- the saved state ---- */

struct rewriting {
	struct state *state;
	const struct recovery_request *request;
	struct arena arena;
	struct txn txn;
	struct errmsg *msg;
	int err;
};

static void ignore_rewrite(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

/* Applies w->txn to the saved state, without advancing its Raft index. Pointers to changed objects
 * become invalid. */
static void apply_rewrite(struct rewriting *w)
{
	struct slice entry = { 0 };

	if (w->err == 0)
		w->err = txn_finish(&w->txn, &entry);
	if (w->err == 0)
		w->err = state_apply(w->state, w->state->applied--, entry, ignore_rewrite, NULL,
				     w->msg);
	txn_done(&w->txn);
	txn_init(&w->txn, w->state->time_ns);
}

static const char *id_as_lost(const struct rewriting *w, const char *node_id)
{
	return slice_is(slice_of(node_id), w->request->node_id) ? LOST_MANAGER : node_id;
}

static void lose_volume(struct rewriting *w, struct arena *a, const struct volume *v)
{
	const char *home = volume_home(v) ? id_as_lost(w, volume_home(v)->node_id) : NULL;
	struct pass pass = { w->state, .arena = a, .wall_ns = w->request->wall_ns, .txn = &w->txn };

	(void)set_store_command(&pass, (struct set_event){ SET_RECOVER, .volume = v->name, home });
}

static void lose_node(struct rewriting *w, struct node *n, struct offsite_recovery *recovery)
{
	struct offsite_host *h = repository_append(&w->arena, &recovery->hosts, sizeof(*h));

	*h = (struct offsite_host){ id_as_lost(w, n->meta.id), n->description.hostname,
				    .labels = n->spec.labels };
	h->labels = labels_without(&w->arena, &h->labels, ADDRESS_LABEL);
	recovery->nodes += !w->request->nodes && n->status.state == NODE_READY;
	n->spec = (struct node_spec){ .role = ROLE_MANAGER };
}

/* Returns the command that loads the service's dump, or NULL. Also returns NULL for a service that
 * is stopped or scaled to 0: it gets no task for the load, so all other services would wait
 * forever. */
static const char *find_load_command(const struct service *s)
{
	const struct replicated_mode *mode = s->spec.mode.replicated;

	if ((mode && !*mode->replicas) || (s->wish && s->wish->kind == DESIRED_STOP))
		return NULL;
	return data_writers_settings(s).backup_load;
}

/* Chooses whether the database is restored from its dump or from its volumes. r has restore
 * requests for both, and this drops those that are not needed. */
static void choose_database_way(struct rewriting *w, struct repository *r, const struct service *db,
				int64_t at_ns)
{
	struct arena *a = &w->arena;
	const char *name = db->spec.name;
	const enum offsite_from from = w->request->from;
	const struct offsite_run *run = runs_choose_for_dump(r, name, at_ns);
	const struct offsite_run saved =
		run ? runs_list_volumes(a, r, run) : (struct offsite_run){ 0 };
	const struct strings emptied = dumps_emptied(a, w->state, db);
	const char *why = dumps_why_needed(a, w->state, db,
					   run ? runs_find_part(run, RESTIC_DUMP, name) :
						 &(struct offsite_run_part){ 0 },
					   &saved, from);

	why = from == OFFSITE_FROM_DUMP ? "--from says so" : why;
	if (why) {
		for (uint32_t i = 0; i < emptied.count; i++)
			repository_drop_request(r, RESTIC_VOLUME, emptied.items[i]);
		if (w->request->notes)
			buf_printf(w->request->notes,
				   "%s is restored from its dump: %s; " DUMPS_CAVEAT "\n", name,
				   why);
		return;
	}
	const bool is_of_run = run && runs_snapshot(r, run, runs_find_part(run, RESTIC_DUMP, name));

	/* Keep the dump as a fallback in case the database does not start, if the user allows that
	 * and the dump could replace the volumes. */
	if (from != OFFSITE_FROM_VOLUMES && emptied.count && is_of_run)
		repository_find_request(r, RESTIC_DUMP, name)->is_spare = 1;
	else
		repository_drop_request(r, RESTIC_DUMP, name);
	if (w->request->notes)
		buf_printf(w->request->notes, "%s is restored from its volumes\n", name);
}

/* Warns of each requested volume whose newest data is in a dump that will not be loaded. */
static void warn_of_newer_dumps(const struct rewriting *w, const struct repository *r)
{
	char volume_time[TIME_TEXT_MAX], dump_time[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < r->requests.count && w->request->notes; i++) {
		const struct restic_part *p =
			&LIST_AT(&r->requests, struct restore_request, i)->part;
		const char *db = p->kind == RESTIC_VOLUME ? repository_dump_for(r, p->name) : NULL;
		const struct offsite_snapshot *dump =
			db ? repository_newest(r, RESTIC_DUMP, db, INT64_MAX) : NULL;

		if (!dump || repository_find_request(r, RESTIC_DUMP, db))
			continue;
		time_format(repository_newest(r, p->kind, p->name, INT64_MAX)->run_at, volume_time);
		time_format(dump->run_at, dump_time);
		buf_printf(w->request->notes,
			   "warning: %s is restored as of %.19sZ, and the dump of %.19sZ is not "
			   "loaded: fetch it with 'swarmbox offsite get dump:%s .'\n",
			   p->name, volume_time, dump_time, db);
	}
}

/* Returns true if the recovery restores the part from r, provided that r has a snapshot of it. */
static bool is_to_return(const struct rewriting *w, const struct repository *r,
			 const struct covered *c)
{
	if (c->omission || strcmp(c->repository, r->name) != 0)
		return false;
	/* Skip a part that needed no backup: an image that a registry has, or a volume that had no
	 * data yet. */
	if (coverage_standing(w->state, c).is_needless)
		return false;
	return c->part.kind != RESTIC_DUMP || find_load_command(c->service);
}

/* Returns a part that this run has failed to save, but another run has saved; or NULL. */
static const struct offsite_run_part *find_gap(const struct rewriting *w,
					       const struct repository *r,
					       const struct offsite_run *run)
{
	for (uint32_t i = 0; i < run->parts.count; i++) {
		const struct offsite_run_part *p = LIST_AT(&run->parts, struct offsite_run_part, i);
		const bool is_needless = p->has_volumes && w->request->from != OFFSITE_FROM_DUMP;

		if (!is_needless && !runs_snapshot(r, run, p) &&
		    repository_newest(r, p->kind, p->name, INT64_MAX))
			return p;
	}
	return nullptr;
}

/* Chooses the backup run to restore, because a project's data is consistent only within one run.
 * Returns when the last run without a failed save began, or INT64_MAX if that is the newest run, or
 * if there is no such run. */
static int64_t choose_run(struct rewriting *w, const struct repository *r)
{
	const struct offsite_run *all = r->runs.items;
	uint32_t count = r->runs.count;

	while (count && find_gap(w, r, &all[count - 1]))
		count--;
	if (count == r->runs.count)
		return INT64_MAX;
	const struct offsite_run_part *gap = find_gap(w, r, &all[r->runs.count - 1]);
	const char *title = coverage_title(
		&w->arena, &(struct restic_part){ gap->kind, .name = gap->name }, nullptr);
	const char *owner = strchr(r->name, '-') + 1;
	char time[TIME_TEXT_MAX];

	time_format(count ? all[count - 1].run_at : 0, time);
	if (w->request->notes && count)
		buf_printf(w->request->notes,
			   "warning: %s is restored as of %.19sZ, because its later runs lack %s. "
			   "For a newer backup of one part, see 'swarmbox offsite ls %s'\n",
			   owner, time, title, owner);
	else if (w->request->notes)
		buf_printf(w->request->notes,
			   "warning: no run has all data of %s, so each part is restored from its "
			   "own last backup\n",
			   owner);
	return count ? all[count - 1].run_at : INT64_MAX;
}

static void request_all_parts(struct rewriting *w, struct repository *r, const struct list *covered)
{
	const int64_t at_ns = r->plan ? INT64_MAX : choose_run(w, r);

	r->job = NULL;
	r->requests.count = r->restore_warnings.count = 0;
	r->filled.count = r->kept.count = 0;
	r->restore = (struct offsite_restore){ 0 };
	r->err = r->restore_err = NULL;
	r->restore_at = w->request->wall_ns;
	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		struct offsite_snapshot *snapshot =
			LIST_AT(&r->snapshots, struct offsite_snapshot, i);

		snapshot->node_id = id_as_lost(w, snapshot->node_id);
	}
	for (uint32_t i = 0; i < covered->count && !r->plan; i++) {
		const struct covered *c = LIST_AT(covered, struct covered, i);
		const struct offsite_snapshot *last =
			repository_newest(r, c->part.kind, c->part.name, at_ns);

		/* The services come from the newest run, and may have data that the chosen run
		 * lacks. For such data, and for images, use the newest snapshot. */
		if (!last || c->part.kind == RESTIC_OWN_IMAGE)
			last = repository_newest(r, c->part.kind, c->part.name, INT64_MAX);
		if (!last || !is_to_return(w, r, c))
			continue;
		repository_request(&w->arena, r, &c->part, last);
		/* volumes sort before dumps, so the database's volumes have their restore requests
		 * by now */
		if (c->part.kind == RESTIC_DUMP)
			choose_database_way(w, r, c->service,
					    last->run_at > at_ns ? INT64_MAX : at_ns);
	}
	warn_of_newer_dumps(w, r);
}

static void rewrite_objects(struct rewriting *w, enum object_kind kind,
			    struct offsite_recovery *recovery)
{
	struct arena scratch;

	arena_init(&scratch);
	for (struct map_entry *e = state_first(w->state, kind), *next; e; e = next) {
		void *object = model_copy(kind == OBJECT_NODE ? &w->arena : &scratch,
					  object_table(kind), state_entry(e));
		const struct meta *meta = object;

		next = map_next(e);
		if (kind == OBJECT_TASK) {
			((struct task *)object)->node_id =
				id_as_lost(w, ((struct task *)object)->node_id);
			if (w->request->is_drill)
				sealed_mark_task(object);
		} else if (kind == OBJECT_VOLUME) {
			lose_volume(w, &scratch, object);
		} else if (kind == OBJECT_NODE) {
			lose_node(w, object, recovery);
		} else {
			const struct list covered = coverage_all(&scratch, w->state);

			request_all_parts(w, object, &covered);
		}
		if (kind == OBJECT_NODE && strcmp(meta->id, w->request->node_id) != 0)
			txn_remove(&w->txn, kind, meta->id, meta->version);
		else if (kind != OBJECT_VOLUME)
			txn_put(&w->txn, kind, object);
		apply_rewrite(w);
		arena_reset(&scratch);
	}
	arena_done(&scratch);
}

/* Drops the records of state snapshots that the destination no longer has. The recovered state was
 * saved before its own backup run pruned, so it may still list them. */
static void drop_pruned_states(const struct rewriting *w, struct repository *r)
{
	const struct list *found = &w->request->origins;
	struct offsite_snapshot *all = r->snapshots.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->snapshots.count; i++) {
		int exists = !found->count;

		for (uint32_t n = 0; n < found->count; n++)
			exists |= LIST_AT(found, struct restic_origin, n)->run_at == all[i].run_at;
		if (exists)
			all[count++] = all[i];
	}
	r->snapshots.count = count;
}

static void drop_pruned_parts(struct rewriting *w)
{
	for (struct map_entry *e = state_first(w->state, OBJECT_REPOSITORY), *next; e; e = next) {
		const struct repository *state = repository_find(w->state, OFFSITE_STATE);
		struct repository *r = model_copy(&w->arena, &repository_table, state_entry(e));

		next = map_next(e);
		if (r->plan)
			continue;
		retention_apply(&w->arena, r, state, (struct list){ 0 });
		runs_drop_spent(r, state);
		txn_put(&w->txn, OBJECT_REPOSITORY, r);
		apply_rewrite(w);
	}
}

static void rewrite_plan(struct rewriting *w, struct offsite_recovery *recovery)
{
	const struct offsite_settings *given = &w->request->settings;
	struct repository *r = repository_edit(&w->arena, w->state, OFFSITE_STATE);
	struct offsite_plan *plan = r->plan;
	struct offsite_verification *verification = plan->verification;

	drop_pruned_states(w, r);
	struct offsite_snapshot *own = repository_append(&w->arena, &r->snapshots, sizeof(*own));

	*own = (struct offsite_snapshot){ w->request->snapshot, RESTIC_STATE,
					  .run_at = plan->run_at, .serial = plan->serial };
	own->only = plan->only;
	if (plan->only && w->request->notes)
		buf_printf(w->request->notes,
			   "note: this run has saved only the data of %s, so all other data is "
			   "restored from earlier runs\n",
			   repository_stack(plan->only));
	own->names = strings_with(&w->arena, &own->names, OFFSITE_SWARM);
	for (struct map_entry *e = state_first(w->state, OBJECT_REPOSITORY); e; e = map_next(e))
		own->is_partial |= repository_has_failure(state_entry(e), plan->run_at);
	r->parts.count = 0;
	*plan = (struct offsite_plan){ !w->request->is_drill,  plan->settings,
				       .key = plan->key,       .since = plan->run_at + 1,
				       .run_at = plan->run_at, .ended_at = w->request->wall_ns,
				       .recovery = recovery,   .is_recovered = 1,
				       .serial = plan->serial, .verification = verification };
	plan->verify_from = plan->settings.verify_schedule ? w->request->wall_ns : 0;
	r->checked_at = 0;
	if (!w->request->is_drill)
		ownership_take_over(&w->arena, r, &w->request->origins);
	plan->settings.destination = given->destination;
	plan->settings.credentials = given->credentials;
	plan->settings.image = given->image;
	plan->settings.secret = NULL;
	repository_store_credentials(w->state, &w->txn, &plan->settings);
	txn_put(&w->txn, OBJECT_REPOSITORY, r);
	apply_rewrite(w);
}

/* Seals the swarm if this is a drill (drill_seal.h). That needs level 8, and the level can rise at
 * once, because a drill has no older manager. */
static void rewrite_seal(struct rewriting *w)
{
	struct cluster c = *state_cluster(w->state);

	c.is_sealed = w->request->is_drill;
	if (c.is_sealed && c.level < SEALED_LEVEL)
		c.level = SEALED_LEVEL;
	txn_put(&w->txn, OBJECT_CLUSTER, &c);
	apply_rewrite(w);
}

static bool is_destination_fresh(const struct offsite_plan *plan,
				 const struct recovery_request *request)
{
	int64_t last_ns = plan->run_at;

	for (uint32_t i = 0; i < request->origins.count; i++) {
		const int64_t run_at = LIST_AT(&request->origins, struct restic_origin, i)->run_at;

		last_ns = run_at > last_ns ? run_at : last_ns;
	}
	const int64_t next_ns = repository_next_run(&plan->settings, last_ns);

	return next_ns == INT64_MAX ||
	       repository_next_run(&plan->settings, next_ns) > request->wall_ns;
}

int recovery_begin(struct state *s, const struct recovery_request *request, struct errmsg *msg)
{
	struct offsite_recovery recovery = { .nodes = request->nodes,
					     .until = request->wall_ns + HOSTS_WAIT_NS };
	struct rewriting w = { s, request, .msg = msg };

	if (!repository_plan(s))
		return errmsg_set(msg, ERR_INVALID,
				  "this state lists no backups: use 'swarmbox restore'");
	if (request->original_may_run)
		*request->original_may_run = is_destination_fresh(repository_plan(s), request);
	arena_init(&w.arena);
	txn_init(&w.txn, s->time_ns);
	rewrite_seal(&w);
	rewrite_objects(&w, OBJECT_REPOSITORY, &recovery);
	rewrite_objects(&w, OBJECT_TASK, &recovery);
	rewrite_objects(&w, OBJECT_VOLUME, &recovery);
	rewrite_objects(&w, OBJECT_NODE, &recovery);
	rewrite_plan(&w, &recovery);
	drop_pruned_parts(&w);
	txn_done(&w.txn);
	arena_done(&w.arena);
	return w.err < 0 ? errmsg_prefix(msg, ERR_INVALID, "the saved state cannot be changed") : 0;
}

/* ---- the new hosts ---- */

static const char *find_heir(const struct offsite_recovery *recovery, const char *former)
{
	for (uint32_t i = 0; recovery && i < recovery->hosts.count; i++) {
		const struct offsite_host *h = LIST_AT(&recovery->hosts, struct offsite_host, i);

		if (slice_is(slice_of(former), h->id))
			return h->heir;
	}
	return NULL;
}

/* Data without a service may only go to a manager or to the lost node's replacement (its heir),
 * because the node learns the repository's password. */
const char *recovery_choose_node(const struct backup_pass *backups, const char *former,
				 const struct service *s)
{
	const char *heir = find_heir(backups->plan->recovery, former), *best = NULL;

	for (struct map_entry *e = state_first(backups->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (backup_jobs_obstacle(backups, n->meta.id))
			continue;
		/* The service must be able to run where its data is. */
		if (s && (!node_query_is_open(n) ||
			  !node_query_fits(backups->state, &s->spec.task_template, n)))
			continue;
		if (slice_equal(e->key, slice_of(heir ? heir : former)))
			return n->meta.id;
		if (!best && (s || n->spec.role == ROLE_MANAGER))
			best = n->meta.id;
	}
	return best;
}

/* Returns true if projects were deployed on that host. Their folders belong on a manager, where the
 * next `compose up` runs. */
static bool was_deploying_host(const struct backup_pass *backups, const struct offsite_host *h)
{
	bool was = strcmp(h->id, LOST_MANAGER) == 0;

	for (struct map_entry *e = state_first(backups->state, OBJECT_SERVICE); e && !was;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		was = slice_is(slice_of(settings_of_service(&s->spec).origin), h->id);
	}
	return was;
}

/* Returns the new node that replaces the lost host h: the node with the same hostname, or else the
 * node that replaces the fewest hosts so far. *places: how many hosts that node already
 * replaces. */
static const struct node *choose_heir(const struct backup_pass *backups, const struct list *hosts,
				      const struct offsite_host *h, uint32_t *places)
{
	const struct offsite_host *all = hosts->items;
	const int wants_leader = was_deploying_host(backups, h);
	const struct node *best = NULL;

	for (struct map_entry *e = state_first(backups->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		struct slice name = slice_of(n->description.hostname);
		uint32_t count = 0;

		if (n->counted_era != backups->control->era)
			continue;
		if (slice_equal(name, slice_of(h->name))) {
			*places = 0;
			return n;
		}
		for (uint32_t i = 0; i < hosts->count; i++)
			count += slice_equal(name, slice_of(all[i].name)) ||
				 slice_equal(e->key, slice_of(all[i].heir));
		const int is_first = wants_leader && slice_is(e->key, backups->control->node_id);
		const int has_first = wants_leader && best &&
				      strcmp(best->meta.id, backups->control->node_id) == 0;

		if (!best || is_first || (count < *places && !has_first)) {
			best = n;
			*places = count;
		}
	}
	return best;
}

/* Returns true if the object's change has found room in the transaction. */
static bool put_if_free(struct backup_pass *backups, enum object_kind kind,
			const struct meta *object)
{
	if (txn_touches(backups->pass->txn, kind, object->id) ||
	    !txn_has_room(backups->pass->txn, 2))
		return false;
	txn_put(backups->pass->txn, kind, object);
	return true;
}

/* Chooses the new node that replaces the lost host h (its heir), and gives it h's labels. A node
 * inherits the labels of at most one host. */
static void appoint_heir(struct backup_pass *backups, const struct list *hosts,
			 struct offsite_host *h)
{
	uint32_t places = 0;
	struct node n = *choose_heir(backups, hosts, h, &places);

	for (uint32_t i = 0; i < h->labels.count && !places; i++) {
		const struct label *l = &h->labels.items[i];

		if (!labels_get(&n.spec.labels, l->key))
			n.spec.labels =
				labels_with(backups->arena, &n.spec.labels, l->key, l->value);
	}
	if (put_if_free(backups, OBJECT_NODE, &n.meta))
		h->heir = n.meta.id;
}

/* If a constraint of the service has the id of a lost node, puts the id of the replacement node
 * there, and returns true. */
static bool pass_on_constraint(struct backup_pass *backups, const struct service *stored)
{
	const struct placement *p = stored->spec.task_template.placement;

	for (uint32_t i = 0; p && i < p->constraints.count; i++) {
		const char *text = p->constraints.items[i];
		const char *heir = slice_has_prefix(slice_of(text), PERSISTENT_CONSTRAINT) ?
					   find_heir(backups->plan->recovery,
						     text + strlen(PERSISTENT_CONSTRAINT)) :
					   NULL;

		if (!heir)
			continue;
		struct service *s = model_copy(backups->arena, &service_table, stored);

		s->spec.task_template.placement->constraints.items[i] =
			arena_printf(backups->arena, PERSISTENT_CONSTRAINT "%s", heir);
		s->spec_version = 0;
		(void)put_if_free(backups, OBJECT_SERVICE, &s->meta); /* or in the next pass */
		return true;
	}
	return false;
}

const char *recovery_awaited_dump(struct arena *a, const struct state *state)
{
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const struct repository *r = repository_find(state, coverage_repository(a, s));
		const struct restore_request *request =
			repository_find_request(r, RESTIC_DUMP, s->spec.name);

		if (!request || request->stage == OFFSITE_RESTORED || request->is_spare)
			continue;
		/* By removing the label, the user chooses to go on without the dump. */
		if (repository_is_recovering(repository_plan(state), r) &&
		    data_writers_settings(s).backup_load)
			return s->spec.name;
	}
	return NULL;
}

/* Returns true if the volume stands for files of the host that no backup restores: a path that
 * tasks need but keep no data in, or one of the host's own folders. */
static bool has_hosts_files(const struct backup_pass *backups, const struct volume *v)
{
	if (persistent_is_tie(v->name))
		return true;
	for (struct map_entry *e = state_first(backups->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		if (repository_find_request(state_entry(e), RESTIC_VOLUME, v->name))
			return false;
	}
	return bind_volume_is_of_host(backups->arena, backups->state, v->name);
}

/* If the volume stands for a lost host's own files (has_hosts_files), assigns it to the replacement
 * node at once, because there is no data to wait for. Returns true if the volume needed that. */
static bool pass_on_tie(struct backup_pass *backups, const struct volume *stored)
{
	const struct volume_holder *home = volume_home(stored);

	if (!home || state_node(backups->state, home->node_id) || !has_hosts_files(backups, stored))
		return false;
	const char *heir = recovery_choose_node(backups, home->node_id, NULL);

	if (!heir)
		return false;
	if (txn_has_room(backups->pass->txn, SET_MEMBERS_MAX)) /* else in the next pass */
		(void)set_store_command(
			backups->pass,
			(struct set_event){ SET_INHERIT, .volume = stored->name, heir });
	return true;
}

/* Returns a lost host that has no replacement node yet, or NULL. Hosts on which projects were
 * deployed come first, because the manager should replace them. */
static struct offsite_host *find_host_without_heir(const struct backup_pass *backups,
						   const struct list *hosts)
{
	struct offsite_host *any = NULL;

	for (uint32_t i = 0; i < hosts->count; i++) {
		struct offsite_host *h = LIST_AT(hosts, struct offsite_host, i);

		if (!h->heir && was_deploying_host(backups, h))
			return h;
		any = any || h->heir ? any : h;
	}
	return any;
}

void recovery_place(struct backup_pass *backups, struct offsite_recovery *recovery)
{
	uint64_t nodes = 0;
	int is_open = 0;

	for (struct map_entry *e = state_first(backups->state, OBJECT_NODE); e; e = map_next(e))
		nodes +=
			((const struct node *)state_entry(e))->counted_era == backups->control->era;
	if (!nodes || (nodes < recovery->nodes && backups->pass->wall_ns < recovery->until))
		return;
	struct offsite_host *h = find_host_without_heir(backups, &recovery->hosts);

	if (h) {
		appoint_heir(backups, &recovery->hosts, h);
		return;
	}
	for (struct map_entry *e = state_first(backups->state, OBJECT_SERVICE); e; e = map_next(e))
		is_open |= pass_on_constraint(backups, state_entry(e));
	for (struct map_entry *e = is_open ? NULL : state_first(backups->state, OBJECT_VOLUME); e;
	     e = map_next(e))
		is_open |= pass_on_tie(backups, state_entry(e));
	if (recovery->is_placed)
		return;
	recovery->is_placed = !is_open;
	recovery->until = backups->pass->wall_ns;
}
