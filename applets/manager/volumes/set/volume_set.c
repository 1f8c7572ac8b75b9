/* Passes each event to its subject, and asserts what holds after every step. Implements
 * volume_set.h. */
#include <assert.h>
#include "applets/manager/volumes/set/private.h"

static int64_t shorter_limit(int64_t a_ns, int64_t b_ns)
{
	return a_ns && (!b_ns || a_ns < b_ns) ? a_ns : b_ns;
}

static int is_copied(const struct volume_set *set)
{
	uint32_t i = 0;

	while (i < set->count && !set->members[i]->copy && !set->members[i]->former)
		i++;
	return i < set->count;
}

static void add_limits(struct set_policy *p, const struct service *service)
{
	if (whole_copy_wait_ns(service) > p->wait_ns)
		p->wait_ns = whole_copy_wait_ns(service);
	p->age_max_ns =
		shorter_limit(p->age_max_ns, settings_of_service(&service->spec).copy_age_max_ns);
}

static void add_interval(struct set_policy *p, const struct service *service)
{
	const struct settings own = settings_of_service(&service->spec);

	p->every_ns = shorter_limit(p->every_ns, own.copy_every_ns);
	p->fence_ns = shorter_limit(p->fence_ns, own.is_fenced ? own.copy_wait_ns : 0);
	p->may_reverse |= service->may_reverse_copies;
}

/* A stopped service's limits guard its data, too. Its interval counts if no service that runs has
 * one. Beside such a service it only continues a copy: a new copy would bring a failover. */
struct set_policy volume_set_policy(const struct state *s, const struct volume_set *set)
{
	struct set_policy p = { .copier_count = set->task_count };

	for (uint32_t i = 0; i < set->labelled.count; i++) {
		add_limits(&p, *LIST_AT(&set->labelled, const struct service *, i));
		add_interval(&p, *LIST_AT(&set->labelled, const struct service *, i));
	}
	for (uint32_t i = 0; i < set->user_count; i++) {
		const struct service *service = state_service(s, set->tasks[i]->service_id);
		const int64_t patience_ns = settings_of_service(&service->spec).volume_wait_ns;

		add_limits(&p, service);
		if (patience_ns < 0 || (p.patience_ns >= 0 && patience_ns > p.patience_ns))
			p.patience_ns = patience_ns;
		if (i == set->task_count && (!set->task_count || (!p.every_ns && is_copied(set))))
			p.copier_count = set->user_count;
		if (i < p.copier_count && set->copying != COPYING_NEVER)
			add_interval(&p, service);
	}
	p.wait_ns = p.wait_ns ? p.wait_ns : HOME_WAIT_NS;
	p.fence_ns = p.fence_ns < p.wait_ns ? p.fence_ns : p.wait_ns;
	return p;
}

/* Returns 1 if a failover or an undone move may yet need a copy from before the last regrouping. */
static int depends_on_copy(const struct set_step *x)
{
	int has_copy = 0, is_unsettled = members_are_lost(x);

	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		has_copy |= v->former || (x->set->copy && x->set->copy->copied_at);
		is_unsettled |= v->arrival && v->arrival->from;
	}
	return has_copy && is_unsettled;
}

/* A report names its generation, but no folder. So a member that returns to its former copy needs a
 * new generation: else a late report of the abandoned copy would count for the former one. */
static void fence_abandoned_copies(struct set_step *x)
{
	for (uint32_t i = 0; i < x->set->count; i++) {
		struct volume *v = x->set->members[i];
		const struct volume *stored = state_volume(x->state, v->name);
		const char *folder = stored && v->former ? stored->folder : NULL;

		if (folder && !slice_is(slice_of(v->former->folder), folder) && !v->arrival)
			members_begin_generation(x, v);
	}
}

/* Gives the members one generation, of the present era. Restored managers must first hear from all
 * nodes: a new generation would hide a newer mark that is yet to come. */
static void unite_members(struct set_step *x)
{
	struct volume_set *set = x->set;
	const int may_resume = set->task_count && !x->event->awaited;
	int differs = set->is_regrouped, is_restored = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		differs |= set->members[i]->generation != set->members[0]->generation;
		is_restored |= set->members[i]->era && set->members[i]->era != x->event->era;
	}
	if (is_restored && !may_resume)
		return;
	for (uint32_t i = 0; is_restored && i < set->count; i++)
		arrivals_end_past(x, set->members[i]);
	if (is_restored)
		replication_outdate(set);
	if (is_restored || (differs && !depends_on_copy(x)))
		members_begin_generation(x, NULL);
	else if (set->is_regrouped)
		fence_abandoned_copies(x);
	set->is_regrouped &= depends_on_copy(x);
	for (uint32_t i = 0; may_resume && i < set->count; i++) {
		struct volume *v = set->members[i];

		v->since = is_restored ? v->generation : v->since;
		v->era = x->event->era;
	}
}

static int has_home_at(const struct volume *v, const char *node_id)
{
	return node_id && volume_home(v) && volume_home(v) == volume_holder(v, node_id);
}

/* Detaches the members whose home is not that node. */
static void part_by_home(struct set_step *x, struct volume_set *set, const char *node_id)
{
	const struct volume_set all = *set;

	for (uint32_t i = 0; i < all.count; i++) {
		x->set = set;
		if (!has_home_at(all.members[i], node_id))
			operation_detach(x, all.members[i]);
	}
	x->set = set;
}

static void check_set(struct set_step *x)
{
	const struct volume_set all = *x->set;
	struct volume_set *set = x->set;
	const uint64_t era = x->event->era;

	for (uint32_t i = 0; i < all.count; i++) {
		x->set = set;
		homes_check(x, all.members[i]);
	}
	part_by_home(x, set, x->old_home);
	if (x->has_parted)
		return; /* the next check finds the sets as they are now */
	replication_follow(x);
	unite_members(x);
	if (x->event->awaited && set->members[0]->era != era && (set->members[0]->era || era > 1))
		return;
	if (set->operation.kind == OPERATION_MOVE && members_are_lost(x))
		moves_end_lost(x);
	switch (set->operation.kind) {
	case OPERATION_NONE:
	case OPERATION_MOVE:
		if (members_are_lost(x)) {
			failover_run(x);
		} else {
			if (set->copying != COPYING_LATER)
				replication_keep(x);
			moves_run(x);
		}
		failover_end_waiting(x);
		break;
	case OPERATION_IMPORT:
		moves_run_imports(x);
		break;
	case OPERATION_UNPACK:
		arrivals_run(x);
		break;
	}
}

/* The end of an arrival learns from the loss that it has replaced the content. An operator may end
 * that warning before. */
static void take_command(struct set_step *x, struct volume *v)
{
	const int had_loss = v->loss != NULL;

	set_commands_run(x, v);
	if (had_loss && !v->loss && v->arrival)
		members_note_replaced(v);
}

static void take_event(struct set_step *x, struct volume *v)
{
	switch (x->event->kind) {
	case SET_ORDERS:
		set_orders_list(x);
		break;
	case SET_WAIT:
		wait_reason_explain(x, v);
		break;
	case SET_CHECK:
		check_set(x);
		break;
	case SET_HOLDING:
		holders_report(x, v);
		break;
	case SET_FOUND:
		found_copies_note(x, v);
		break;
	case SET_FIRST_HOME:
		homes_choose_first(x, v);
		break;
	case SET_START:
		homes_start(x, v);
		break;
	default:
		take_command(x, v);
	}
}

static struct volume_set *copy_set(struct arena *a, const struct volume_set *set)
{
	struct volume_set *next = arena_new(a, sizeof(*next));

	*next = *set;
	next->parted = NULL;
	next->copy = set->copy ? model_copy(a, &volume_copy_table, set->copy) : NULL;
	next->members = arena_array(a, set->count, sizeof(struct volume *));
	for (uint32_t i = 0; i < set->count; i++)
		next->members[i] = model_copy(a, &volume_table, set->members[i]);
	return next;
}

/* Asserts that each set has one home, and that its operation and its members agree. Returns the
 * number of members. */
static uint32_t assert_sets(struct set_step *x, const struct volume_set *set)
{
	uint32_t count = 0;

	for (; set; count += set->count, set = set->parted) {
		const enum operation_kind kind = set->operation.kind;
		int has_arrival = 0, has_import = 0;

		for (uint32_t i = 0; i < set->count; i++) {
			SET_ASSERT(x, set->count == 1 ||
					      has_home_at(set->members[i], members_home_id(set)));
			has_arrival |= set->members[i]->arrival != NULL;
			has_import |= set->members[i]->import != NULL;
		}
		SET_ASSERT(x, has_arrival == (kind == OPERATION_UNPACK));
		SET_ASSERT(x, has_arrival || has_import == (kind == OPERATION_IMPORT));
		SET_ASSERT(x, kind != OPERATION_MOVE || set->operation.move.to);
	}
	return count;
}

static uint32_t find_member(const struct volume_set *set, const char *name)
{
	uint32_t i = 0;

	while (i < set->count && strcmp(set->members[i]->name, name) != 0)
		i++;
	assert(i < set->count);
	return i;
}

/* Sets x->result.next only if the event may have changed the set. */
static void run_step(struct set_step *x)
{
	const enum set_event_kind kind = x->event->kind;
	const int is_question = kind == SET_ORDERS || kind == SET_WAIT;
	const struct volume_set *set = x->set;
	struct volume_set *next = is_question ? x->set : copy_set(x->arena, set);
	struct volume *const *members = next->members;
	struct volume *named = members[find_member(set, x->event->volume)];

	x->set = next;
	take_event(x, named);
	if (is_question || x->result.refusal)
		return;
	part_by_home(x, next, members_home_id(next));
	SET_ASSERT(x, assert_sets(x, next) == set->count);
	for (uint32_t i = 0; i < set->count && kind != SET_INHERIT; i++)
		SET_ASSERT(x, members[i]->generation >= set->members[i]->generation);
	x->result.next = next;
	x->result.member = named;
}

struct set_result volume_set_step(const struct volume_set *set, const struct set_event *event)
{
	const struct pass *turn = event->turn;
	struct volume_set asked = *set;
	struct set_step x = { event,	     turn->state, turn->arena,
			      turn->wall_ns, &asked,	  .old_home = members_home_id(set) };

	if (!event->fault)
		set_assert_run(&x, run_step);
	const char *fault = event->fault ? event->fault : x.result.fault;

	if (fault)
		x.result = (struct set_result){ .fault = fault, .refusal = fault, .wait = fault };
	if (!x.result.next) {
		x.result.next = set;
		x.result.member = set->members[find_member(set, event->volume)];
	}
	/* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): only x.set points to `asked` */
	return x.result;
}
