/* Implements verification.h. */
#include "applets/manager/backups/verification.h"
#include <string.h>
#include "applets/manager/backups/restore_plan.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/backups/restore_test_spec.h"
#include "applets/manager/backups/restore_test.h"
#include "applets/manager/volumes/set_store.h"
#include "applets/manager/placement/node_query.h"

/* the most empty volumes that a result lists, since all results must fit into one object */
enum { EMPTY_MAX = 20 };

struct strings verification_choose(struct arena *a, const struct state *s, const char *repository)
{
	const struct list covered = coverage_all(a, s);
	struct strings names = { 0 };

	for (uint32_t i = 0; i < covered.count; i++) {
		const struct covered *c = LIST_AT(&covered, struct covered, i);

		if (c->omission || coverage_standing(s, c).is_needless)
			continue;
		if (repository && strcmp(repository, c->repository) != 0)
			continue;
		/* A removed stack has no service to start. */
		if (!c->service && !coverage_services(a, s, c->repository).count)
			continue;
		if (!strings_have(&names, c->repository))
			names = strings_with(a, &names, c->repository);
	}
	strings_sort(&names);
	return names;
}

int64_t verification_next(const struct backup_pass *backups)
{
	const int64_t ahead = (backups->pass->ahead_ns + MINUTE_NS / 2) / MINUTE_NS * MINUTE_NS;
	const int64_t next =
		backups->plan->is_on ?
			repository_next_verification(&backups->plan->settings,
						     backups->plan->verify_from - ahead) :
			INT64_MAX;

	return next == INT64_MAX ? next : next + ahead;
}

static void enter_step(struct offsite_verification *v, enum verify_step step, int64_t wall_ns)
{
	v->step = (int)step;
	v->step_at = wall_ns;
}

void verification_begin(struct arena *a, struct offsite_plan *plan, struct strings repositories,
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

void verification_cancel(struct offsite_plan *plan, int64_t wall_ns)
{
	struct offsite_verification *v = plan->verification;

	if (!v)
		return;
	plan->is_verify_cancelled = 1;
	v->repositories.count = 0;
	v->services.count = 0;
	enter_step(v, VERIFY_CLEAN, wall_ns);
}

/* ---- requests ---- */

/* How the tests use a part of the backup. */
enum part_use { PART_UNUSED, PART_BOUND, PART_RESTORED };

static void add_service_to_try(struct verifier *x, const struct service *s)
{
	if (!strings_have(&x->v->services, s->spec.name))
		x->v->services = strings_with(x->k->arena, &x->v->services, s->spec.name);
}

/* Adds the services that have data in this saved volume or dump to x->v->services, which get
 * restore tests. Returns how these tests use the data. */
static enum part_use add_part_users(struct verifier *x, const struct list *services,
				    const struct offsite_run_part *part)
{
	enum part_use use = PART_UNUSED;

	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		const struct restore_test_spec t = restore_test_spec_build(x->k, s, x->run, x->v);

		if (restore_test_spec_target(&t, s, part) ||
		    (t.has_second && part->kind == RESTIC_DUMP &&
		     strcmp(part->name, s->spec.name) == 0)) {
			use = PART_RESTORED;
			add_service_to_try(x, s);
		}
		for (uint32_t n = 0; n < t.binds.count; n++) {
			const struct restore_test_bind *b =
				LIST_AT(&t.binds, struct restore_test_bind, n);

			if (b->part == part && use == PART_UNUSED)
				use = PART_BOUND;
			if (b->part == part && b->is_written)
				add_service_to_try(x, s);
		}
	}
	return use;
}

/* Requests a read of each saved volume and dump that no test restores as a whole. That includes a
 * folder of which a test's bind uses only a piece. */
static void request_data_checks(struct verifier *x)
{
	struct arena *a = x->k->arena;
	const struct list services = coverage_services(a, x->k->state, x->source->name);

	for (uint32_t i = 0; i < x->run->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&x->run->parts, struct offsite_run_part, i);
		const struct restic_part part = { p->kind, p->name, .is_only_checked = 1 };
		const enum part_use use = add_part_users(x, &services, p);
		const struct covered *c = coverage_find(&x->k->covered, p->kind, p->name);

		if (p->is_empty && x->v->test_result.empty.count < EMPTY_MAX)
			x->v->test_result.empty = strings_with(a, &x->v->test_result.empty,
							       coverage_title(a, &part, NULL));
		if (use != PART_RESTORED && restore_test_spec_is_too_large(x->k, p)) {
			restore_test_note(x,
					  arena_printf(a,
						       "%s was not fetched: it is read live, and "
						       "may be huge",
						       coverage_title(a, &part, NULL)));
			continue;
		}
		if (use != PART_RESTORED)
			repository_request(a, x->requests, &part,
					   runs_snapshot(x->source, x->run, p));
		if (use != PART_UNUSED || (p->kind == RESTIC_VOLUME && !(c && c->service)))
			continue; /* such a part needs no note that it was only read */
		restore_test_note(
			x, arena_printf(a, "%s was only read: %s", coverage_title(a, &part, NULL),
					p->kind == RESTIC_DUMP ?
						"its service lacks the label " BACKUP_LOAD_LABEL :
						"no service can get it as a scratch volume"));
	}
	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *s = *LIST_AT(&services, const struct service *, i);

		if (restore_test_spec_build(x->k, s, x->run, x->v).gap)
			add_service_to_try(x, s); /* so its result names the missing data */
	}
}

/* Requests a read of each saved image. Also adds notes for data that is newer than the backup, and
 * for an image's VOLUME inside a mount, which only seems to be saved with that mount. */
static void request_image_checks(struct verifier *x)
{
	struct arena *a = x->k->arena;

	for (uint32_t i = 0; i < x->k->covered.count; i++) {
		const struct covered *c = LIST_AT(&x->k->covered, struct covered, i);
		struct restic_part part = c->part;

		if (strcmp(c->repository, x->source->name) != 0)
			continue;
		if (c->omission == OMITS_HIDDEN)
			restore_test_note(x, arena_printf(a, "%s is not in the backups: %s",
							  coverage_title(a, &part, c),
							  coverage_reasons[c->omission]));
		if (c->omission || coverage_standing(x->k->state, c).is_needless)
			continue;
		const struct offsite_snapshot *snapshot =
			part.kind == RESTIC_OWN_IMAGE ?
				repository_newest(x->source, part.kind, part.name, INT64_MAX) :
				NULL;

		part.is_only_checked = 1;
		if (snapshot)
			repository_request(a, x->requests, &part, snapshot);
		else if (!x->run || !runs_find_part(x->run, part.kind, part.name))
			restore_test_note(x, arena_printf(a, "%s is not in that backup",
							  coverage_title(a, &part, c)));
	}
}

/* ---- the steps ---- */

static bool has_data_to_save(const struct verifier *x)
{
	for (uint32_t i = 0; i < x->k->covered.count; i++) {
		const struct covered *c = LIST_AT(&x->k->covered, struct covered, i);

		if (c->part.kind <= RESTIC_DUMP && !c->omission &&
		    strcmp(c->repository, x->source->name) == 0 &&
		    !coverage_standing(x->k->state, c).is_needless)
			return true;
	}
	return false;
}

/* Returns which services have passed earlier restore tests, each with a digest of its settings at
 * that time. Omits services that no longer exist. */
static struct labels recall_passes(const struct verifier *x)
{
	const struct offsite_test_result *known =
		repository_test_result(x->plan, x->v->repositories.items[0]);
	struct labels all = { 0 };

	for (uint32_t i = 0; known && i < known->passed.count; i++) {
		const struct label *pass = &known->passed.items[i];
		struct slice key = slice_of(pass->key);

		if (state_find_name(x->k->state, OBJECT_SERVICE,
				    arena_str(x->k->arena, slice_word(&key))))
			all = labels_with(x->k->arena, &all, pass->key, pass->value);
	}
	return all;
}

static void begin_reading(struct verifier *x)
{
	restore_test_begin_requests(x, 0);
	if (x->run)
		request_data_checks(x);
	request_image_checks(x);
	x->v->is_dry_run = 0;
	enter_step(x->v, VERIFY_PARTS, x->k->pass->wall_ns);
}

/* Plans a real restore without running it. Records the error if it would be refused; otherwise
 * requests a dry run for each volume that it would replace. */
static void ask_for_restore(struct verifier *x, const char *stack, const char *name)
{
	struct arena *a = x->k->arena;
	const struct restore_query query = { name, stack, "", x->run->run_at, .is_dry_run = 1 };
	struct errmsg why = { "" };
	struct restore_plan chosen = { 0 };
	const int err = restore_plan_build(a, x->k->state, &query, &chosen, &why);

	/* ERR_NOT_FOUND, a backup with nothing to restore, is not an error here. The restore tests
	 * decide whether such a backup is good. */
	if (err < 0 && err != ERR_NOT_FOUND && !x->v->test_result.err)
		x->v->test_result.err = arena_printf(a, "a restore would be refused: %s", why.text);
	for (uint32_t i = 0; i < chosen.requests.count; i++) {
		struct restore_request request =
			*LIST_AT(&chosen.requests, struct restore_request, i);

		request.part.is_only_checked = request.part.is_dry_run = 1;
		if (request.part.kind == RESTIC_VOLUME)
			repository_request(a, x->requests, &request.part,
					   &(struct offsite_snapshot){
						   request.snapshot, .node_id = request.node_id });
	}
}

/* A scratch volume accepts any data, unlike the original volumes. So a dry run of a real restore
 * checks the originals: the plan shows what the managers refuse, and its requests what the nodes
 * refuse. */
static void begin_dry_run(struct verifier *x)
{
	const char *stack = repository_stack(x->source->name);

	restore_test_begin_requests(x, 0);
	if (x->run && stack)
		ask_for_restore(x, stack, "");
	for (uint32_t i = 0; x->run && !stack && i < x->run->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&x->run->parts, struct offsite_run_part, i);

		if (p->kind == RESTIC_VOLUME)
			ask_for_restore(x, "", arena_printf(x->k->arena, "volume:%s", p->name));
	}
	if (!x->requests->requests.count) {
		begin_reading(x);
		return;
	}
	x->v->is_dry_run = 1;
	enter_step(x->v, VERIFY_PARTS, x->k->pass->wall_ns);
}

/* Continues the verification after its dry run or its reading of the backup has ended. It goes on
 * even after a refused dry run: the operator must know whether the data is intact. */
static void end_parts(struct verifier *x)
{
	if (!x->v->is_dry_run) {
		restore_test_end_step(x, x->requests->restore_err);
		return;
	}
	if (!x->v->test_result.err)
		x->v->test_result.err = x->requests->restore_err;
	begin_reading(x);
}

static bool has_backup_to_test(const struct verifier *x)
{
	if (!x->source || !x->source->snapshots.count)
		return false;
	/* If the stack has no data to save, a backup with only images can be tested too. */
	return (x->run && x->run->parts.count) || !has_data_to_save(x);
}

static void begin_repository(struct verifier *x)
{
	struct offsite_verification *v = x->v;
	struct arena *a = x->k->arena;

	if (!x->plan->ended_at)
		return; /* wait for the running backup, and test that one */
	x->run = runs_choose(x->k->state, x->source, INT64_MAX);
	v->test_result = (struct offsite_test_result){ v->repositories.items[0],
						       .run_at = x->run ? x->run->run_at : 0,
						       .passed = recall_passes(x) };
	const struct offsite_run_part *missing =
		x->run ? runs_find_missing(x->source, x->run) : NULL;

	if (!has_backup_to_test(x)) {
		restore_test_end_step(x, "it has no backup yet: run 'swarmbox offsite run'");
	} else if (missing) {
		restore_test_end_step(
			x,
			arena_printf(a, "its last backup lacks %s: see 'swarmbox offsite status'",
				     coverage_title(a,
						    &(struct restic_part){ missing->kind,
									   .name = missing->name },
						    NULL)));
	} else {
		begin_dry_run(x);
	}
}

/* Returns true while a node that is up has a task of the test. */
static bool has_test_task(const struct verifier *x)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(x->k->state, x->v->service_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_occupies_node(t) && node_query_is_up(x->k->state, t->node_id))
			return true;
	}
	return false;
}

/* Returns a scratch volume that a node which is up has yet to delete, or NULL. */
static const struct volume *remove_scratch_volumes(struct backup_pass *backups)
{
	const struct volume *left = NULL;

	for (struct map_entry *e = state_first(backups->state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const struct volume_holder *all = v->holders.items;
		int is_wanted = 0;

		if (!slice_has_prefix(slice_of(v->name), RESTORE_TEST_SERVICE "."))
			continue;
		for (uint32_t i = 0; i < v->holders.count; i++) {
			is_wanted |= all[i].standing != HOLDER_DOOMED && !all[i].err;
			left = node_query_is_up(backups->state, all[i].node_id) ? v : left;
		}
		if (is_wanted && !v->import && !v->arrival &&
		    txn_has_room(backups->pass->txn, SET_MEMBERS_MAX + 2))
			(void)set_store_command(
				backups->pass, (struct set_event){ SET_REMOVE, .volume = v->name });
	}
	return left;
}

/* Removes the restore test's service and scratch volumes. Returns true when nothing of the test is
 * left, or further waiting is useless. */
static bool clean_up(struct verifier *x)
{
	struct backup_pass *backups = x->k;
	const struct service *s =
		x->v->service_id ? state_service(backups->state, x->v->service_id) : NULL;
	const int is_late = backups->pass->wall_ns > x->v->step_at + PATIENCE_NS;

	*x->requests = (struct repository){ x->requests->meta, .name = x->requests->name };
	if (s && !txn_touches(backups->pass->txn, OBJECT_SERVICE, s->meta.id))
		txn_remove(backups->pass->txn, OBJECT_SERVICE, s->meta.id, s->meta.version);
	if (s || (x->v->service_id && has_test_task(x) && !is_late))
		return false;
	const struct volume *left = remove_scratch_volumes(backups);

	if (left && is_late && !x->v->test_result.err)
		x->v->test_result.err = arena_printf(
			backups->arena,
			"its scratch volume is left over: run 'swarmbox volume rm %s'", left->name);
	return !left || is_late;
}

static void end_repository(struct verifier *x)
{
	struct offsite_verification *v = x->v;
	struct offsite_test_result *known =
		repository_test_result(x->plan, v->repositories.items[0]);
	/* The repository is verified if it has no error, and a test has succeeded or no service was
	 * left untried. A stack with only images has no service to start, so it passes. */
	const int is_verified = !v->test_result.err &&
				(v->test_result.succeeded_at || !v->test_result.untried.count);

	known = known ? known :
			repository_append(x->k->arena, &x->plan->test_results, sizeof(*known));
	v->test_result.ended_at = x->k->pass->wall_ns;
	v->test_result.succeeded_at = is_verified ? v->test_result.ended_at : known->succeeded_at;
	*known = v->test_result;
	*v = (struct offsite_verification){ { v->repositories.items + 1,
					      v->repositories.count - 1 },
					    .step_at = x->k->pass->wall_ns };
}

/* Also drops the test results of removed stacks, which would pile up. */
static void end_verification(struct verifier *x)
{
	struct offsite_test_result *all = x->plan->test_results.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < x->plan->test_results.count; i++) {
		if (map_find(&x->k->deployed, slice_of(all[i].repository)))
			all[count++] = all[i];
	}
	x->plan->test_results.count = count;
	x->plan->verification = NULL;
}

static void continue_after_cleaning(struct verifier *x)
{
	struct offsite_verification *v = x->v;
	const struct service *tried =
		v->service_id && v->services.count ?
			state_find_name(x->k->state, OBJECT_SERVICE, v->services.items[0]) :
			NULL;
	const int has_second =
		tried && x->run && restore_test_spec_build(x->k, tried, x->run, v).has_second;

	if (v->service_id && v->services.count && !has_second)
		v->services = (struct strings){ v->services.items + 1, v->services.count - 1 };
	*v = (struct offsite_verification){ v->repositories,
					    v->services,
					    v->step,
					    v->step_at,
					    .test_result = v->test_result,
					    .is_second = has_second };
	if (!v->repositories.count)
		end_verification(x);
	else if (v->services.count)
		restore_test_begin(x);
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
		if (!x->requests->requests.count || x->requests->restore_err)
			end_parts(x);
		break;
	case VERIFY_SERVICE:
		restore_test_step(x);
		break;
	case VERIFY_CLEAN:
		if (clean_up(x))
			continue_after_cleaning(x);
		break;
	}
}

/* Returns true if it has stored a change. */
static bool store_if_changed(struct backup_pass *backups, const struct repository *r)
{
	const struct repository *stored = repository_find(backups->state, r->name);

	if (stored ? model_equal(&repository_table, stored, r) : !r->requests.count && !r->job)
		return false;
	txn_put(backups->pass->txn, OBJECT_REPOSITORY, r);
	return true;
}

bool verification_step(struct backup_pass *backups)
{
	const int is_due = !backups->plan->verification && !backups->plan->recovery &&
			   verification_next(backups) <= backups->pass->wall_ns;

	if ((!backups->plan->verification && !is_due) || !txn_has_room(backups->pass->txn, 4))
		return false;
	struct repository *state = repository_edit(backups->arena, backups->state, OFFSITE_STATE);

	if (is_due)
		verification_begin(backups->arena, state->plan,
				   verification_choose(backups->arena, backups->state, NULL),
				   backups->pass->wall_ns);
	struct offsite_verification *v = state->plan->verification;
	struct verifier x = { backups, state->plan, v,
			      .requests = repository_edit(backups->arena, backups->state,
							  RESTORE_TEST_REPOSITORY) };

	if (v->repositories.count)
		x.source = repository_find(backups->state, v->repositories.items[0]);
	if (v->test_result.run_at)
		x.run = runs_choose(backups->state, x.source, v->test_result.run_at);
	take_step(&x);
	const int has_new_requests = store_if_changed(backups, x.requests);

	return store_if_changed(backups, state) || has_new_requests;
}
