/* The phase of a project that leaves its host. Implements live_migration.h. */
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/project_placement/private.h"

/* The scheduler may need several passes to place a staged task, such as a sidecar. */
#define PLACING_PATIENCE_NS (2 * SECOND_NS)

/* ---- who goes along ---- */

/* The data of a service with a constraint moves only if the operator's command has included it. It
 * still belongs to the move when its own move is undone, so the project's move fails, too. */
static bool has_moving_data(struct pass *turn, const struct project_service *r, const char *to)
{
	const struct volume *v = project_service_first_volume(turn->state, r);

	if (v && v->move)
		return !v->move->is_automatic;
	return volume_home(v) && project_service_fits(turn, r, to) &&
	       !is_same_node(r->data_id, to) &&
	       is_same_node(r->data_id, project_home_find(turn, r)->stored.node_id);
}

static int is_free_group(struct pass *turn, const struct project_service *r, const char *to)
{
	if (!project_service_is_with_home(turn, r) || !r->group.count || r->volumes.count)
		return 0;
	/* A sidecar stays with its main container, whose own project decides the host. */
	if (home_rules_find_owner(turn, r))
		return 0;
	for (uint32_t i = 0; i < r->group.count; i++) {
		struct project_service *member =
			project_service_find(turn, r->group.members[i].service);

		if (!member || project_service_needs_host(member) ||
		    neighbours_find(turn, member)->count > 1)
			return 0;
		if (in_place_never_repeats(&member->service->spec.task_template))
			return 0;
	}
	return project_service_fits(turn, r, to);
}

static int goes_along(struct pass *turn, const struct live_migration *d,
		      const struct project_service *r)
{
	if (d->is_return)
		return is_free_group(turn, r, d->to);
	if (!project_service_is_with_home(turn, r))
		return r && !r->is_one_off && !d->from && has_moving_data(turn, r, d->to);
	if (!d->from && neighbours_is_held_by_other_project(turn, r, d->to))
		return 0;
	/* A service that cannot run on the target stays, unless it blocks the whole project. */
	return d->phase == LIVE_MIGRATION_BLOCKED || project_service_fits(turn, r, d->to);
}

int live_migration_takes(const struct live_migration *d, const struct task *t)
{
	if (!d || !t || !t->node_id)
		return 0;
	return d->from ? is_same_node(t->node_id, d->from) : !is_same_node(t->node_id, d->to);
}

int live_migration_accepts(const struct live_migration *d, const struct task *staged)
{
	if (!d)
		return 1;
	if (staged->meta.created_at < d->since_ns)
		return 0;
	return !staged->node_id || (staged->is_trial && is_same_node(staged->node_id, d->to));
}

const char *live_migration_explain_wait(struct pass *turn, const struct live_migration *d,
					const struct task *t)
{
	if (!d)
		return NULL;
	if (t->replaces)
		return d->obstacle;
	const int starts_first = !d->has_data && t->desired_state == TASK_RUNNING;

	if (d->phase != LIVE_MIGRATION_SWITCHING || starts_first)
		return NULL;
	return arena_printf(turn->arena, "its project is moving to %s",
			    node_query_name(turn->state, d->to));
}

/* ---- the target ---- */

static int is_drained(const struct node *n)
{
	return n && n->spec.availability == AVAILABILITY_DRAIN && n->status.state == NODE_READY;
}

/* Returns 1, and fills in the nodes, if a drain of v's home would move v to its copy's node. */
static int find_peer(const struct state *s, const struct volume *v, struct live_migration *d)
{
	if (!v->copy || (v->move && !v->move->is_automatic))
		return 0;
	*d = (struct live_migration){ .to = v->copy->peer, .from = volume_home(v)->node_id };
	return node_query_is_open(state_node(s, d->to));
}

/* Returns 1, and fills in the nodes, if a drain is moving v to its copy's node. */
static int find_drain(const struct state *s, const struct volume *v, struct live_migration *d)
{
	if (v->arrival)
		*d = (struct live_migration){ .to = volume_home(v)->node_id,
					      .from = v->arrival->from };
	return (v->arrival || find_peer(s, v, d)) && is_drained(state_node(s, d->from));
}

/* Returns 1, and fills in the nodes, if the service's sidecar group runs on another node than the
 * home. */
static int find_return(struct pass *turn, const struct service *s, struct live_migration *d)
{
	const struct project_service *r = project_service_find(turn, s);
	const struct project_home *home = r && r->group.count ? project_home_find(turn, r) : NULL;
	struct state_tasks it;

	if (!home || !home->gathers || !node_query_is_open(state_node(turn->state, home->node_id)))
		return 0;
	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_working(t) || is_same_node(t->node_id, home->node_id) ||
		    !node_query_is_open(state_node(turn->state, t->node_id)))
			continue;
		*d = (struct live_migration){ .to = home->node_id,
					      .from = t->node_id,
					      .is_return = 1 };
		return is_free_group(turn, r, d->to);
	}
	return 0;
}

static int find_target(struct pass *turn, const struct project_data *data, struct live_migration *d)
{
	if (data->move) {
		*d = (struct live_migration){ .to = data->move->to, .since_ns = data->move->at };
		return 1;
	}
	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct project_part *part = &data->parts[i];

		if (project_data_is_in_set(data, part) && find_drain(turn->state, part->volume, d))
			return 1;
	}
	for (uint32_t i = 0; i < data->service_count && turn->state->guests.count; i++) {
		if (find_return(turn, data->services[i], d))
			return 1;
	}
	return 0;
}

/* ---- the tasks ---- */

/* What the tasks and the volumes have reached. */
struct progress {
	int lacks_replacement, lacks_copy;
	int has_old_task, has_old_data;
};

static void note_failure(struct live_migration *d, const char *text, int64_t from_ns)
{
	if (d->failure && d->failure_ns <= from_ns)
		return;
	d->failure = text;
	d->failure_ns = from_ns;
}

static void note_failed_replacement(struct pass *turn, struct live_migration *d,
				    const struct task *t, int64_t from_ns)
{
	note_failure(d,
		     arena_printf(turn->arena, "service %s cannot run there: %.400s",
				  t->service_name,
				  t->status.err ? t->status.err : "its container has ended"),
		     from_ns);
}

/* Returns 1 if t has a replacement on the target: a prepared task, or a task that starts first. */
static int judge_replacements(struct pass *turn, struct live_migration *d, const struct task *t)
{
	struct state_tasks it;
	int has_replacement = 0;

	for (const struct task *o = state_service_tasks(turn->state, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->slot != t->slot || o->meta.created_at <= t->meta.created_at ||
		    o->meta.created_at < d->since_ns)
			continue;
		if (task_ended_badly(o))
			note_failed_replacement(turn, d, o, 0);
		else if (o->status.state == TASK_PENDING && o->status.err)
			note_failed_replacement(
				turn, d, o, time_after(o->status.timestamp, PLACING_PATIENCE_NS));
		else if (o->replaces)
			has_replacement |= task_is_prepared(o) && is_same_node(o->node_id, d->to);
		else
			has_replacement |= task_is_active(o);
	}
	return has_replacement;
}

static void judge_tasks(struct pass *turn, struct live_migration *d, const struct service *s,
			struct progress *p)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!live_migration_takes(d, t) || task_has_ended(turn, t))
			continue;
		/* The node itself protects the data against a container that hangs. */
		p->has_old_task |= !(t->status.causes & CAUSE_STOP_HANGS);
		if (s->job_status || in_place_never_repeats(&t->spec) || !task_is_working(t))
			continue;
		p->lacks_replacement |= !judge_replacements(turn, d, t);
	}
}

/* ---- the data ---- */

static void judge_part(struct pass *turn, struct live_migration *d, const struct project_data *data,
		       const struct project_part *part, struct progress *p)
{
	const struct volume *v = part->volume;
	const char *home_id = volume_home(v)->node_id;

	p->has_old_data |= v->arrival != NULL;
	if (d->from ? !is_same_node(home_id, d->from) : is_same_node(home_id, d->to))
		return;
	if (!goes_along(turn, d, project_service_find(turn, part->user)))
		return;
	if (d->from && !project_data_is_in_set(data, part))
		return;
	p->has_old_data = 1;
	/* Nothing stops a `compose run`, and the last copy would wait for its end. */
	p->lacks_copy |= !v->move || !v->move->copy.copied_at || move_check_find_one_off(turn, v);
	if (d->from || v->move)
		return;
	const char *why = v->err ? v->err : "its move was cancelled";

	/* A new part joins the move of its set at its next check. */
	note_failure(d, arena_printf(turn->arena, "volume %s: %s", v->name, why),
		     v->err ? 0 : time_after(v->meta.updated_at, PLACING_PATIENCE_NS));
}

/* ---- the phase ---- */

static void judge_live_migration(struct pass *turn, const struct project_data *data,
				 struct live_migration *d)
{
	struct progress p = { 0 };

	d->has_data = data->part_count > 0;
	d->obstacle =
		d->from && !d->is_return ? move_check_find_drain_obstacle(turn, data, d) : NULL;
	d->phase = d->obstacle ? LIVE_MIGRATION_BLOCKED : LIVE_MIGRATION_PREPARING;
	if (d->obstacle)
		return;
	for (uint32_t i = 0; i < data->service_count; i++) {
		if (goes_along(turn, d, project_service_find(turn, data->services[i])))
			judge_tasks(turn, d, data->services[i], &p);
	}
	for (uint32_t i = 0; i < data->part_count && !d->is_return; i++)
		judge_part(turn, d, data, &data->parts[i], &p);
	d->is_prepared = !p.lacks_replacement;
	if (p.lacks_replacement || p.lacks_copy)
		return;
	d->phase = p.has_old_task || p.has_old_data ? LIVE_MIGRATION_SWITCHING :
						      LIVE_MIGRATION_ARRIVED;
}

const struct live_migration *live_migration_of_project(struct pass *turn, struct project_data *data)
{
	if (!data)
		return NULL;
	if (!data->live_migration) {
		data->live_migration = arena_new(turn->arena, sizeof(*data->live_migration));
		if (find_target(turn, data, data->live_migration))
			judge_live_migration(turn, data, data->live_migration);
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

const struct live_migration *live_migration_of_service(struct pass *turn, const struct service *s)
{
	if (!s || !affinity_label_is_set(&s->spec))
		return NULL;
	struct project_services *x = project_service_of_pass(turn);

	if (x->live_migrations == LIVE_MIGRATIONS_UNKNOWN)
		x->live_migrations = may_any_depart(turn->state) ? LIVE_MIGRATIONS_POSSIBLE :
								   LIVE_MIGRATIONS_NONE;
	if (x->live_migrations == LIVE_MIGRATIONS_NONE)
		return NULL;
	const struct live_migration *d =
		live_migration_of_project(turn, project_data_of_service(turn, s));

	return d && goes_along(turn, d, project_service_find(turn, s)) ? d : NULL;
}

const struct live_migration *live_migration_foresee(struct pass *turn, struct project_data *data,
						    const char *from)
{
	const struct live_migration *present = live_migration_of_project(turn, data);

	if (!data || (present && !present->is_return))
		return present;
	struct live_migration *d = arena_new(turn->arena, sizeof(*d));

	for (uint32_t i = 0; i < data->part_count; i++) {
		if (project_data_is_in_set(data, &data->parts[i]) &&
		    find_peer(turn->state, data->parts[i].volume, d) &&
		    is_same_node(d->from, from)) {
			judge_live_migration(turn, data, d);
			return d;
		}
	}
	return NULL;
}

int live_migration_includes(struct pass *turn, const struct live_migration *d,
			    const struct service *s)
{
	return goes_along(turn, d, project_service_find(turn, s));
}
