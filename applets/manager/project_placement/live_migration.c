/* The phase of a project that leaves its host. Implements live_migration.h. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"

/* How long a replacement task may lack a node before its project's move fails. The scheduler may
 * need several passes to place it, as for a sidecar. */
#define PLACING_PATIENCE_NS (2 * SECOND_NS)

/* ---- who goes along ---- */

/* Returns true if the data of r, a service with a constraint, takes part in the project's move to
 * `to`. It does only if the operator's command has included it. It still counts when its own move
 * is undone, so that the project's move fails, too. */
static bool has_moving_data(struct pass *pass, const struct project_service *r, const char *to)
{
	const struct volume *v = project_service_first_volume(pass->state, r);

	if (v && v->move)
		return !v->move->is_automatic;
	return volume_home(v) && project_service_fits(pass, r, to) &&
	       !is_same_node(r->data_id, to) &&
	       is_same_node(r->data_id, project_home_find(pass, r)->stored.node_id);
}

static bool is_free_group(struct pass *pass, const struct project_service *r, const char *to)
{
	if (!project_service_is_with_home(pass, r) || !r->group.count || r->volumes.count)
		return false;
	/* A sidecar stays with its main container, whose own project decides the host. */
	if (home_rules_find_owner(pass, r))
		return false;
	for (uint32_t i = 0; i < r->group.count; i++) {
		struct project_service *member =
			project_service_find(pass, r->group.members[i].service);

		if (!member || project_service_needs_host(member) ||
		    neighbours_find(pass, member)->count > 1)
			return false;
		if (in_place_never_repeats(&member->service->spec.task_template))
			return false;
	}
	return project_service_fits(pass, r, to);
}

static bool goes_along(struct pass *pass, const struct live_migration *migration,
		       const struct project_service *r)
{
	if (migration->is_return)
		return is_free_group(pass, r, migration->to);
	if (!project_service_is_with_home(pass, r))
		return r && !r->is_one_off && !migration->from &&
		       has_moving_data(pass, r, migration->to);
	if (!migration->from && neighbours_is_held_by_other_project(pass, r, migration->to))
		return false;
	/* A service that cannot run on the target stays, unless it blocks the whole project. */
	return migration->phase == LIVE_MIGRATION_BLOCKED ||
	       project_service_fits(pass, r, migration->to);
}

bool live_migration_takes(const struct live_migration *migration, const struct task *t)
{
	if (!migration || !t || !t->node_id)
		return false;
	return migration->from ? is_same_node(t->node_id, migration->from) :
				 !is_same_node(t->node_id, migration->to);
}

bool live_migration_accepts(const struct live_migration *migration, const struct task *staged)
{
	if (!migration)
		return true;
	if (staged->meta.created_at < migration->since_ns)
		return false;
	return !staged->node_id ||
	       (staged->is_trial && is_same_node(staged->node_id, migration->to));
}

const char *live_migration_explain_wait(struct pass *pass, const struct live_migration *migration,
					const struct task *t)
{
	if (!migration)
		return NULL;
	if (t->replaces)
		return migration->obstacle;
	const int starts_first = !migration->has_data && t->desired_state == TASK_RUNNING;

	if (migration->phase != LIVE_MIGRATION_SWITCHING || starts_first)
		return NULL;
	return arena_printf(pass->arena, "its project is moving to %s",
			    node_query_name(pass->state, migration->to));
}

/* ---- the target ---- */

static bool is_drained(const struct node *n)
{
	return n && n->spec.availability == AVAILABILITY_DRAIN && n->status.state == NODE_READY;
}

/* Returns 1, and fills in the nodes, if a drain of v's home would move v to its copy's node. */
static int find_peer(const struct state *s, const struct volume *v,
		     struct live_migration *migration)
{
	if (!v->copy || (v->move && !v->move->is_automatic))
		return 0;
	*migration =
		(struct live_migration){ .to = v->copy->peer, .from = volume_home(v)->node_id };
	return node_query_is_open(state_node(s, migration->to));
}

/* Returns 1, and fills in the nodes, if a drain is moving v to its copy's node. */
static int find_drain(const struct state *s, const struct volume *v,
		      struct live_migration *migration)
{
	if (v->arrival)
		*migration = (struct live_migration){ .to = volume_home(v)->node_id,
						      .from = v->arrival->from };
	return (v->arrival || find_peer(s, v, migration)) &&
	       is_drained(state_node(s, migration->from));
}

/* Returns 1, and fills in the nodes, if the service's sidecar group runs on another node than the
 * home. */
static int find_return(struct pass *pass, const struct service *s, struct live_migration *migration)
{
	const struct project_service *r = project_service_find(pass, s);
	const struct project_home *home = r && r->group.count ? project_home_find(pass, r) : NULL;
	struct state_tasks it;

	if (!home || !home->gathers || !node_query_is_open(state_node(pass->state, home->node_id)))
		return 0;
	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_working(t) || is_same_node(t->node_id, home->node_id) ||
		    !node_query_is_open(state_node(pass->state, t->node_id)))
			continue;
		*migration = (struct live_migration){ .to = home->node_id,
						      .from = t->node_id,
						      .is_return = 1 };
		return is_free_group(pass, r, migration->to);
	}
	return 0;
}

static int find_target(struct pass *pass, const struct project_data *data,
		       struct live_migration *migration)
{
	if (data->move) {
		*migration =
			(struct live_migration){ .to = data->move->to, .since_ns = data->move->at };
		return 1;
	}
	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct project_part *part = &data->parts[i];

		if (project_data_is_in_set(data, part) &&
		    find_drain(pass->state, part->volume, migration))
			return 1;
	}
	for (uint32_t i = 0; i < data->service_count && pass->state->guests.count; i++) {
		if (find_return(pass, data->services[i], migration))
			return 1;
	}
	return 0;
}

/* ---- the tasks ---- */

/* What a project's move still waits for among its tasks and volumes. */
struct progress {
	int lacks_replacement, lacks_copy;
	int has_old_task, has_old_data;
};

static void note_failure(struct live_migration *migration, const char *text, int64_t from_ns)
{
	if (migration->failure && migration->failure_ns <= from_ns)
		return;
	migration->failure = text;
	migration->failure_ns = from_ns;
}

static void note_failed_replacement(struct pass *pass, struct live_migration *migration,
				    const struct task *t, int64_t from_ns)
{
	note_failure(migration,
		     arena_printf(pass->arena, "service %s cannot run there: %.400s",
				  t->service_name,
				  t->status.err ? t->status.err : "its container has ended"),
		     from_ns);
}

/* Returns true if t has a replacement on the target: a prepared task, or a task that starts
 * first. */
static bool judge_replacements(struct pass *pass, struct live_migration *migration,
			       const struct task *t)
{
	struct state_tasks it;
	bool has_replacement = false;

	for (const struct task *o = state_service_tasks(pass->state, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->slot != t->slot || o->meta.created_at <= t->meta.created_at ||
		    o->meta.created_at < migration->since_ns)
			continue;
		if (task_ended_badly(o))
			note_failed_replacement(pass, migration, o, 0);
		else if (o->status.state == TASK_PENDING && o->status.err)
			note_failed_replacement(
				pass, migration, o,
				time_after(o->status.timestamp, PLACING_PATIENCE_NS));
		else if (o->replaces)
			has_replacement |=
				task_is_prepared(o) && is_same_node(o->node_id, migration->to);
		else
			has_replacement |= task_is_active(o);
	}
	return has_replacement;
}

static void judge_tasks(struct pass *pass, struct live_migration *migration,
			const struct service *s, struct progress *p)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!live_migration_takes(migration, t) || task_has_ended(pass, t))
			continue;
		/* Do not wait for a container whose stop hangs: its node itself protects the data
		 * against it. */
		p->has_old_task |= !(t->status.causes & CAUSE_STOP_HANGS);
		if (s->job_status || in_place_never_repeats(&t->spec) || !task_is_working(t))
			continue;
		p->lacks_replacement |= !judge_replacements(pass, migration, t);
	}
}

/* ---- the data ---- */

static void judge_part(struct pass *pass, struct live_migration *migration,
		       const struct project_data *data, const struct project_part *part,
		       struct progress *p)
{
	const struct volume *v = part->volume;
	const char *home_id = volume_home(v)->node_id;

	p->has_old_data |= v->arrival != NULL;
	if (migration->from ? !is_same_node(home_id, migration->from) :
			      is_same_node(home_id, migration->to))
		return;
	if (!goes_along(pass, migration, project_service_find(pass, part->user)))
		return;
	if (migration->from && !project_data_is_in_set(data, part))
		return;
	p->has_old_data = 1;
	/* Nothing stops a `compose run`, and the last copy would wait for its end. */
	p->lacks_copy |= !v->move || !v->move->copy.copied_at || move_check_find_one_off(pass, v);
	if (migration->from || v->move)
		return;
	const char *why = v->err ? v->err : "its move was cancelled";

	/* A new volume joins the project's move only at its next check, so without an error, the
	 * failure becomes final only after a delay. */
	note_failure(migration, arena_printf(pass->arena, "volume %s: %s", v->name, why),
		     v->err ? 0 : time_after(v->meta.updated_at, PLACING_PATIENCE_NS));
}

/* ---- the phase ---- */

static void judge_live_migration(struct pass *pass, const struct project_data *data,
				 struct live_migration *migration)
{
	struct progress p = { 0 };

	migration->has_data = data->part_count > 0;
	migration->obstacle = migration->from && !migration->is_return ?
				      move_check_find_drain_obstacle(pass, data, migration) :
				      NULL;
	migration->phase = migration->obstacle ? LIVE_MIGRATION_BLOCKED : LIVE_MIGRATION_PREPARING;
	if (migration->obstacle)
		return;
	for (uint32_t i = 0; i < data->service_count; i++) {
		if (goes_along(pass, migration, project_service_find(pass, data->services[i])))
			judge_tasks(pass, migration, data->services[i], &p);
	}
	for (uint32_t i = 0; i < data->part_count && !migration->is_return; i++)
		judge_part(pass, migration, data, &data->parts[i], &p);
	migration->is_prepared = !p.lacks_replacement;
	if (p.lacks_replacement || p.lacks_copy)
		return;
	migration->phase = p.has_old_task || p.has_old_data ? LIVE_MIGRATION_SWITCHING :
							      LIVE_MIGRATION_ARRIVED;
}

const struct live_migration *live_migration_of_project(struct pass *pass, struct project_data *data)
{
	if (!data)
		return NULL;
	if (!data->live_migration) {
		data->live_migration = arena_new(pass->arena, sizeof(*data->live_migration));
		if (find_target(pass, data, data->live_migration))
			judge_live_migration(pass, data, data->live_migration);
		else
			data->live_migration->to = NULL;
	}
	return data->live_migration->to ? data->live_migration : NULL;
}

/* Returns false if no project can be migrating. Each case of find_target needs a move, a drained
 * node or a sidecar, and most swarms have none. */
static bool may_any_depart(const struct state *s)
{
	for (struct map_entry *e = state_first(s, OBJECT_PROJECT); e; e = map_next(e)) {
		const struct project_record *r = state_entry(e);

		if (r->move && r->move->state == PROJECT_MOVING)
			return true;
	}
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		if (is_drained(state_entry(e)))
			return true;
	}
	return s->guests.count > 0;
}

const struct live_migration *live_migration_of_service(struct pass *pass, const struct service *s)
{
	if (!s || !affinity_label_is_set(&s->spec))
		return NULL;
	struct project_services *x = project_service_of_pass(pass);

	if (x->live_migrations == LIVE_MIGRATIONS_UNKNOWN)
		x->live_migrations = may_any_depart(pass->state) ? LIVE_MIGRATIONS_POSSIBLE :
								   LIVE_MIGRATIONS_NONE;
	if (x->live_migrations == LIVE_MIGRATIONS_NONE)
		return NULL;
	const struct live_migration *migration =
		live_migration_of_project(pass, project_data_of_service(pass, s));

	return migration && goes_along(pass, migration, project_service_find(pass, s)) ? migration :
											 NULL;
}

const struct live_migration *live_migration_foresee(struct pass *pass, struct project_data *data,
						    const char *from)
{
	const struct live_migration *present = live_migration_of_project(pass, data);

	if (!data || (present && !present->is_return))
		return present;
	struct live_migration *migration = arena_new(pass->arena, sizeof(*migration));

	for (uint32_t i = 0; i < data->part_count; i++) {
		if (project_data_is_in_set(data, &data->parts[i]) &&
		    find_peer(pass->state, data->parts[i].volume, migration) &&
		    is_same_node(migration->from, from)) {
			judge_live_migration(pass, data, migration);
			return migration;
		}
	}
	return NULL;
}

bool live_migration_includes(struct pass *pass, const struct live_migration *migration,
			     const struct service *s)
{
	return goes_along(pass, migration, project_service_find(pass, s));
}
