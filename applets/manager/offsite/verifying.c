/* Tries the way back. Implements the verifying parts of private.h and offsite.h.
 *
 * A verification uses what a real restore would: for each service with data it deploys a stand-in
 * (trial.c), and wishes the backup into that. The wishes belong to OFFSITE_TRIAL_REPOSITORY, and
 * name only scratch volumes. All that is left of a step is in the state, so a new leader cleans up
 * after an earlier one. */
#include <string.h>
#include "applets/manager/offsite/private.h"
#include "applets/manager/offsite/runs.h"
#include "applets/manager/volumes/set_store.h"
#include "model/condition.h"

#define SETTLE_NS (5 * SECOND_NS) /* a program without a health check must run so long */

enum { UNTRIED_MAX = 20 };

struct verifier {
	struct offsite_pass *k;
	struct offsite_plan *plan; /* a copy, like the next two */
	struct offsite_verification *v;
	struct repository *wishes; /* OFFSITE_TRIAL_REPOSITORY */
	const struct repository *source; /* that is being verified; may be NULL */
	const struct offsite_run *run; /* likewise */
};

struct strings verifying_choose(struct arena *a, const struct state *s, const char *repository)
{
	const struct list covered = cover_all(a, s);
	struct strings names = { 0 };

	for (uint32_t i = 0; i < covered.count; i++) {
		const struct covered *c = LIST_AT(&covered, struct covered, i);

		if (c->service && !c->omission && !cover_standing(s, c).is_needless &&
		    (!repository || strcmp(repository, c->repository) == 0) &&
		    !strings_have(&names, c->repository))
			names = strings_with(a, &names, c->repository);
	}
	strings_sort(&names);
	return names;
}

int64_t verifying_next(const struct offsite_pass *k)
{
	const int64_t ahead = (k->turn->ahead_ns + MINUTE_NS / 2) / MINUTE_NS * MINUTE_NS;
	const int64_t next = k->plan->is_on ?
				     records_next_verification(&k->plan->settings,
							       k->plan->verify_from - ahead) :
				     INT64_MAX;

	return next == INT64_MAX ? next : next + ahead;
}

static void enter_step(struct offsite_verification *v, enum verify_step step, int64_t wall_ns)
{
	v->step = (int)step;
	v->step_at = wall_ns;
}

void verifying_begin(struct arena *a, struct offsite_plan *plan, struct strings repositories,
		     int64_t wall_ns)
{
	if (!plan->verification) {
		plan->verification = arena_new(a, sizeof(*plan->verification));
		plan->verify_from = wall_ns;
		plan->is_verify_cancelled = 0;
	}
	struct strings *all = &plan->verification->repositories;

	for (uint32_t i = 0; i < repositories.count; i++) {
		if (!strings_have(all, repositories.items[i]))
			*all = strings_with(a, all, repositories.items[i]);
	}
}

void verifying_cancel(struct offsite_plan *plan, int64_t wall_ns)
{
	struct offsite_verification *v = plan->verification;

	if (!v)
		return;
	plan->is_verify_cancelled = 1;
	v->repositories.count = 0;
	v->services.count = 0;
	enter_step(v, VERIFY_CLEAN, wall_ns);
}

static void add_untried(struct verifier *x, const char *text)
{
	struct strings *all = &x->v->verdict.untried;

	if (all->count < UNTRIED_MAX)
		*all = strings_with(x->k->arena, all, arena_printf(x->k->arena, "%.400s", text));
}

/* err NULL: the step has succeeded. */
static void end_step(struct verifier *x, const char *err)
{
	x->v->verdict.err = x->v->verdict.err ? x->v->verdict.err : err;
	enter_step(x->v, VERIFY_CLEAN, x->k->turn->wall_ns);
}

/* ---- wishes ---- */

static void begin_wishes(struct verifier *x, int is_blank)
{
	x->wishes->wishes.count = 0;
	x->wishes->restore_err = NULL;
	x->wishes->restore_at = x->k->turn->wall_ns;
	x->wishes->restore = (struct offsite_restore){ .source = x->source->name,
						       .is_requested = 1,
						       .is_blank = is_blank };
}

/* Returns where the service's stand-in gets the part, or NULL. */
static const char *find_trial_target(const struct trial *t, const struct service *s,
				     const struct offsite_run_part *part)
{
	if (part->kind == RESTIC_VOLUME)
		return labels_get(&t->volumes, part->name);
	return strcmp(part->name, s->spec.name) == 0 && cover_settings(s).backup_load ?
		       OFFSITE_TRIAL :
		       NULL;
}

/* Adds the services that get the part to those to try. Returns 1 if there is any. */
static int add_part_users(struct verifier *x, const struct list *services,
			  const struct offsite_run_part *part)
{
	int has_any = 0;

	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		const struct trial t = trial_build(x->k, s, "");

		if (!find_trial_target(&t, s, part))
			continue;
		has_any = 1;
		if (!strings_have(&x->v->services, s->spec.name))
			x->v->services = strings_with(x->k->arena, &x->v->services, s->spec.name);
	}
	return has_any;
}

static void wish_data_checked(struct verifier *x)
{
	struct arena *a = x->k->arena;
	const struct list services = cover_services(a, x->k->state, x->source->name);

	for (uint32_t i = 0; x->run && i < x->run->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&x->run->parts, struct offsite_run_part, i);
		const struct restic_part part = { p->kind, p->name, .is_only_checked = 1 };

		if (add_part_users(x, &services, p))
			continue;
		records_wish(a, x->wishes, &part, runs_snapshot(x->source, x->run, p));
		add_untried(x,
			    arena_printf(a, "%s was only read: %s", cover_title(a, &part, NULL),
					 p->kind == RESTIC_DUMP ?
						 "its service lacks the label " BACKUP_LOAD_LABEL :
						 "no service can get it as a scratch volume"));
	}
}

/* Also names what the backup is too old for. */
static void wish_images_checked(struct verifier *x)
{
	struct arena *a = x->k->arena;

	for (uint32_t i = 0; i < x->k->covered.count; i++) {
		const struct covered *c = LIST_AT(&x->k->covered, struct covered, i);
		struct restic_part part = c->part;

		if (c->omission || strcmp(c->repository, x->source->name) != 0 ||
		    cover_standing(x->k->state, c).is_needless)
			continue;
		const struct offsite_snapshot *n =
			part.kind == RESTIC_OWN_IMAGE ?
				records_newest(x->source, part.kind, part.name, INT64_MAX) :
				NULL;

		part.is_only_checked = 1;
		if (n)
			records_wish(a, x->wishes, &part, n);
		else if (!x->run || !runs_find_part(x->run, part.kind, part.name))
			add_untried(x, arena_printf(a, "%s is not in that backup",
						    cover_title(a, &part, c)));
	}
}

/* ---- the steps ---- */

static int has_data_to_save(const struct verifier *x)
{
	for (uint32_t i = 0; i < x->k->covered.count; i++) {
		const struct covered *c = LIST_AT(&x->k->covered, struct covered, i);

		if (c->part.kind <= RESTIC_DUMP && !c->omission &&
		    strcmp(c->repository, x->source->name) == 0 &&
		    !cover_standing(x->k->state, c).is_needless)
			return 1;
	}
	return 0;
}

static void begin_repository(struct verifier *x)
{
	struct offsite_verification *v = x->v;
	struct arena *a = x->k->arena;

	if (!x->plan->ended_at)
		return; /* the run's backup is the one to try */
	x->run = runs_choose(a, x->k->state, x->source, INT64_MAX);
	v->verdict = (struct offsite_verdict){ v->repositories.items[0],
					       .run_at = x->run ? x->run->run_at : 0 };
	const struct offsite_run_part *missing =
		x->run ? runs_find_missing(x->source, x->run) : NULL;

	if (!x->source || !x->source->snapshots.count ||
	    (!(x->run && x->run->parts.count) && has_data_to_save(x))) {
		end_step(x, "it has no backup yet: run 'swarmbox offsite run'");
	} else if (missing) {
		end_step(x,
			 arena_printf(a, "its last backup lacks %s: see 'swarmbox offsite status'",
				      cover_title(a,
						  &(struct restic_part){ missing->kind,
									 .name = missing->name },
						  NULL)));
	} else {
		begin_wishes(x, 0);
		wish_data_checked(x);
		wish_images_checked(x);
		enter_step(v, VERIFY_PARTS, x->k->turn->wall_ns);
	}
}

static void begin_service(struct verifier *x)
{
	struct offsite_pass *k = x->k;
	const struct service *s =
		state_find_name(k->state, OBJECT_SERVICE, x->v->services.items[0]);
	char *id = arena_new(k->arena, ID_LEN + 1);

	if (!s || !x->run || runs_find_missing(x->source, x->run)) {
		end_step(x, "its services or its backup have changed meanwhile: verify it again");
		return;
	}
	if (state_find_name(k->state, OBJECT_SERVICE, OFFSITE_TRIAL)) {
		end_step(x, "a service has the name " OFFSITE_TRIAL ": remove it");
		return;
	}
	id_new(k->turn->rng, id);
	const struct trial t = trial_build(k, s, id);

	begin_wishes(x, 1);
	for (uint32_t i = 0; i < x->run->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&x->run->parts, struct offsite_run_part, i);
		const struct restic_part part = { p->kind, p->name,
						  .target = find_trial_target(&t, s, p) };

		if (part.target)
			records_wish(k->arena, x->wishes, &part,
				     runs_snapshot(x->source, x->run, p));
	}
	txn_put(k->turn->txn, OBJECT_SERVICE, &t.service);
	x->v->service_id = id;
	enter_step(x->v, VERIFY_SERVICE, k->turn->wall_ns);
}

/* A service that lacks something in its trial may fail for that alone. */
static void end_failed_start(struct verifier *x, const char *reason)
{
	struct offsite_pass *k = x->k;
	const char *name = x->v->services.items[0];
	const struct service *s = state_find_name(k->state, OBJECT_SERVICE, name);
	const char *lacks = s ? trial_build(k, s, "").lacks : NULL;

	if (lacks)
		add_untried(
			x, arena_printf(
				   k->arena,
				   "%s was not tried: it has not started (%s), perhaps because its "
				   "trial lacks %s",
				   name, reason, lacks));
	end_step(x, lacks ? NULL :
			    arena_printf(k->arena,
					 "%s does not start on its backup: %s; if it needs another "
					 "service, say so with depends_on",
					 name, reason));
}

static int has_passed_trial(const struct task *t, int64_t wall_ns)
{
	const enum condition_kind is = condition_of_task(t);

	return is == SLOT_COMPLETED || task_has_succeeded(t) ||
	       (is == SLOT_READY && wall_ns >= t->running_at + SETTLE_NS);
}

static void follow_service(struct verifier *x)
{
	struct offsite_pass *k = x->k;
	struct state_tasks it;
	const struct task *t = NULL;

	for (const struct task *each = state_service_tasks(k->state, x->v->service_id, &it); each;
	     each = state_tasks_next(&it))
		t = !t || each->meta.created_at > t->meta.created_at ? each : t;
	const enum condition_kind is = t ? condition_of_task(t) : SLOT_VACANT;
	const char *reason = t ? condition_reason_of_task(k->arena, t) : NULL;
	const int is_restored = !x->wishes->wishes.count;
	const int64_t since =
		x->wishes->restore_at > x->v->step_at ? x->wishes->restore_at : x->v->step_at;

	if (x->wishes->restore_err)
		end_step(x, x->wishes->restore_err);
	else if (!state_service(k->state, x->v->service_id))
		end_step(x, "the service " OFFSITE_TRIAL " was removed");
	else if (is_restored && t && has_passed_trial(t, k->turn->wall_ns))
		end_step(x, NULL);
	else if (is >= SLOT_STOPPED && !x->wishes->job)
		end_failed_start(x, reason ? reason : "it has ended");
	else if (is_restored && k->turn->wall_ns > since + PATIENCE_NS)
		end_failed_start(x, reason ? reason : "it is not healthy after ten minutes");
}

/* Returns 1 while a node that is up has a task of the trial. */
static int has_trial_task(const struct verifier *x)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(x->k->state, x->v->service_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_occupies_node(t) && bound_is_up(x->k->state, t->node_id))
			return 1;
	}
	return 0;
}

/* Returns a scratch volume that a node which is up has yet to delete, or NULL. */
static const struct volume *remove_scratch_volumes(struct offsite_pass *k)
{
	const struct volume *left = NULL;

	for (struct map_entry *e = state_first(k->state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const struct volume_holder *all = v->holders.items;
		int is_wanted = 0;

		if (!slice_has_prefix(slice_of(v->name), OFFSITE_TRIAL "."))
			continue;
		for (uint32_t i = 0; i < v->holders.count; i++) {
			is_wanted |= all[i].standing != HOLDER_DOOMED && !all[i].err;
			left = bound_is_up(k->state, all[i].node_id) ? v : left;
		}
		if (is_wanted && !v->import && !v->arrival &&
		    txn_has_room(k->turn->txn, SET_MEMBERS_MAX + 2))
			(void)set_store_command(
				k->turn, (struct set_event){ SET_REMOVE, .volume = v->name });
	}
	return left;
}

/* Returns 1 when nothing of the trial is left, or waiting is useless. */
static int clean_up(struct verifier *x)
{
	struct offsite_pass *k = x->k;
	const struct service *s =
		x->v->service_id ? state_service(k->state, x->v->service_id) : NULL;
	const int is_late = k->turn->wall_ns > x->v->step_at + PATIENCE_NS;

	*x->wishes = (struct repository){ x->wishes->meta, .name = x->wishes->name };
	if (s && !txn_touches(k->turn->txn, OBJECT_SERVICE, s->meta.id))
		txn_remove(k->turn->txn, OBJECT_SERVICE, s->meta.id, s->meta.version);
	if (s || (x->v->service_id && has_trial_task(x) && !is_late))
		return 0;
	const struct volume *left = remove_scratch_volumes(k);

	if (left && is_late && !x->v->verdict.err)
		x->v->verdict.err = arena_printf(
			k->arena, "its scratch volume is left over: run 'swarmbox volume rm %s'",
			left->name);
	return !left || is_late;
}

static void end_repository(struct verifier *x)
{
	struct offsite_verification *v = x->v;
	struct offsite_verdict *known = records_verdict(x->plan, v->repositories.items[0]);

	known = known ? known : records_add(x->k->arena, &x->plan->verdicts, sizeof(*known));
	v->verdict.ended_at = x->k->turn->wall_ns;
	v->verdict.succeeded_at = v->verdict.err ? known->succeeded_at : v->verdict.ended_at;
	*known = v->verdict;
	*v = (struct offsite_verification){ { v->repositories.items + 1,
					      v->repositories.count - 1 },
					    .step_at = x->k->turn->wall_ns };
}

/* The verdicts of removed stacks would pile up. */
static void end_verification(struct verifier *x)
{
	struct offsite_verdict *all = x->plan->verdicts.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < x->plan->verdicts.count; i++) {
		if (map_find(&x->k->deployed, slice_of(all[i].repository)))
			all[count++] = all[i];
	}
	x->plan->verdicts.count = count;
	x->plan->verification = NULL;
}

static void continue_after_cleaning(struct verifier *x)
{
	struct offsite_verification *v = x->v;

	if (v->service_id && v->services.count)
		v->services = (struct strings){ v->services.items + 1, v->services.count - 1 };
	v->service_id = NULL;
	if (!v->repositories.count)
		end_verification(x);
	else if (v->services.count && !v->verdict.err)
		begin_service(x);
	else
		end_repository(x);
}

static void take_step(struct verifier *x)
{
	switch ((enum verify_step)x->v->step) {
	case VERIFY_BEGIN:
		if (x->v->repositories.count)
			begin_repository(x);
		else
			end_verification(x);
		break;
	case VERIFY_PARTS:
		if (!x->wishes->wishes.count || x->wishes->restore_err)
			end_step(x, x->wishes->restore_err);
		break;
	case VERIFY_SERVICE:
		follow_service(x);
		break;
	case VERIFY_CLEAN:
		if (clean_up(x))
			continue_after_cleaning(x);
		break;
	}
}

/* Returns 1 if it has stored a change. */
static int store_if_changed(struct offsite_pass *k, const struct repository *r)
{
	const struct repository *stored = records_find(k->state, r->name);

	if (stored ? model_equal(&repository_table, stored, r) : !r->wishes.count)
		return 0;
	txn_put(k->turn->txn, OBJECT_REPOSITORY, r);
	return 1;
}

int verifying_run(struct offsite_pass *k)
{
	const int is_due = !k->plan->verification && !k->plan->recovery &&
			   verifying_next(k) <= k->turn->wall_ns;

	if ((!k->plan->verification && !is_due) || !txn_has_room(k->turn->txn, 4))
		return 0;
	struct repository *state = records_edit(k->arena, k->state, OFFSITE_STATE);

	if (is_due)
		verifying_begin(k->arena, state->plan, verifying_choose(k->arena, k->state, NULL),
				k->turn->wall_ns);
	struct offsite_verification *v = state->plan->verification;
	struct verifier x = { k, state->plan, v,
			      .wishes =
				      records_edit(k->arena, k->state, OFFSITE_TRIAL_REPOSITORY) };

	if (v->repositories.count)
		x.source = records_find(k->state, v->repositories.items[0]);
	if (v->verdict.run_at)
		x.run = runs_choose(k->arena, k->state, x.source, v->verdict.run_at);
	take_step(&x);
	const int has_new_wishes = store_if_changed(k, x.wishes);

	return store_if_changed(k, state) || has_new_wishes;
}
