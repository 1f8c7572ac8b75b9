/* Implements restore_test.h.
 *
 * Easy to get wrong: a program also starts on an empty volume, and on a copy of live files. Neither
 * says anything about the backup. */
#include "applets/manager/backups/restore_test.h"
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/backups/restore_test_spec.h"
#include "applets/manager/pass/current_task.h"
#include "applets/lib/model/condition.h"

enum {
	UNTRIED_MAX = 20,
	STORED_LINES_MAX = 300, /* for all test results, which are stored in one object */
	TAIL_MS = 30000,
};

void restore_test_note(struct verifier *x, const char *text)
{
	struct strings *all = &x->v->test_result.untried;

	text = arena_str(x->k->arena, slice_head_utf8(slice_of(text), RESTIC_LINE_MAX));
	if (all->count < UNTRIED_MAX && !strings_have(all, text))
		*all = strings_with(x->k->arena, all, text);
}

void restore_test_end_step(struct verifier *x, const char *err)
{
	x->v->test_result.err = x->v->test_result.err ? x->v->test_result.err : err;
	x->v->step = VERIFY_CLEAN;
	x->v->step_at = x->k->pass->wall_ns;
}

void restore_test_begin_requests(struct verifier *x, int is_blank)
{
	x->requests->requests.count = 0;
	x->requests->restore_err = NULL;
	x->requests->restore_at = x->k->pass->wall_ns;
	x->requests->restore = (struct offsite_restore){ .source = x->v->repositories.items[0],
							 .is_requested = 1,
							 .is_blank = is_blank };
}

/* ---- results ---- */

static struct condition find_test_slot(const struct verifier *x)
{
	return current_task_slot(x->k->state,
				 &(struct task){ .service_id = x->v->service_id, .slot = 1 });
}

static void begin_reading_lines(struct verifier *x, const struct task *t)
{
	struct restic_part part = { RESTIC_DUMP, RESTORE_TEST_SERVICE, .task_id = t->meta.id };

	x->requests->job = NULL; /* the requests stay, so that no further task starts */
	backup_jobs_begin_now(x->k, x->requests, t->node_id,
			      (struct restic_order){ RESTIC_TAIL, .deadline_ms = TAIL_MS,
						     .parts = { &part, 1 } });
	x->v->stage = RESTORE_TEST_READS_OUTPUT;
}

/* Returns the name under which the current test is recorded in the test result's list `passed`: the
 * service's name, followed by " dump" for the test of its dump. */
static const char *key_of_pass(const struct verifier *x)
{
	return arena_printf(x->k->arena, "%s%s", x->v->services.items[0],
			    x->v->is_second ? " dump" : "");
}

/* Returns true during the test of a dump, if the test of the same service's volumes has passed. */
static bool has_first_test_passed(const struct verifier *x)
{
	const struct list *all = &x->v->test_result.results;

	return x->v->is_second && all->count &&
	       LIST_AT(all, struct offsite_service_result, all->count - 1)->outcome ==
		       OFFSITE_PASSED;
}

/* Adds a service's result to the verification. A database is tested twice, on its volumes and with
 * its dump, and has passed only if both tests have. */
static void add_result(struct verifier *x, const struct offsite_service_result *result)
{
	struct list *all = &x->v->test_result.results;

	if (x->v->is_second && result->outcome == OFFSITE_PASSED)
		return;
	if (has_first_test_passed(x))
		all->count--;
	*(struct offsite_service_result *)repository_append(x->k->arena, all, sizeof(*result)) =
		*result;
}

/* Records the outcome of the current service's restore test. reason: NULL only for
 * OFFSITE_PASSED. */
static void end_service(struct verifier *x, enum offsite_outcome outcome, const char *reason)
{
	if (reason && has_first_test_passed(x))
		reason = arena_printf(x->k->arena, "%s; its volumes have passed", reason);
	struct offsite_test_result *test_result = &x->v->test_result;
	const struct offsite_service_result result = { x->v->services.items[0], (int)outcome,
						       .reason = reason };
	const struct task *t = find_test_slot(x).with_container;
	struct arena *a = x->k->arena;

	add_result(x, &result);
	switch (outcome) {
	case OFFSITE_PASSED:
		if (x->v->digest)
			test_result->passed =
				labels_with(a, &test_result->passed, key_of_pass(x), x->v->digest);
		break;
	case OFFSITE_UNTRIED:
		restore_test_note(x, reason);
		break;
	case OFFSITE_FAILED:
		test_result->err = test_result->err ? test_result->err : reason;
		break;
	}
	if (outcome != OFFSITE_PASSED && t)
		begin_reading_lines(x, t);
	else
		restore_test_end_step(x, NULL);
}

static void end_without_data(struct verifier *x, const char *what)
{
	end_service(x, OFFSITE_UNTRIED,
		    arena_printf(x->k->arena, "%s was not tried: its test start lacks %s",
				 x->v->services.items[0], what));
}

/* Records that the service has not started in its restore test. If the isolated test lacks
 * something that the service has, such as its network, the service is only reported as untried,
 * unless the same test has passed before. */
static void end_failed_start(struct verifier *x, const struct restore_test_spec *t,
			     const char *reason)
{
	struct arena *a = x->k->arena;
	const char *name = x->v->services.items[0];
	const int has_passed =
		x->v->digest &&
		slice_is(slice_of(labels_get(&x->v->test_result.passed, key_of_pass(x))),
			 x->v->digest);

	if (t->lacks && !has_passed)
		end_service(x, OFFSITE_UNTRIED,
			    arena_printf(a,
					 "%s was not tried: it has not started (%.200s), perhaps "
					 "because its test start lacks %s",
					 name, reason, t->lacks));
	else
		end_service(x, OFFSITE_FAILED,
			    arena_printf(a, "%s does not start %s: %s; %s", name,
					 x->v->is_second ? "for its dump" : "on its backup", reason,
					 has_passed ?
						 "it has passed before with the same settings" :
						 "its data may be damaged, unless it needs a "
						 "service that is not in its depends_on"));
}

static uint32_t count_result_lines(const struct offsite_test_result *result)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < result->results.count; i++)
		count += LIST_AT(&result->results, struct offsite_service_result, i)->lines.count;
	return count;
}

/* Stores the test's last log lines. The result is kept even if the node cannot read them. */
static void take_last_lines(struct verifier *x)
{
	const struct restic_report *in =
		x->requests->job ? backup_jobs_result(x->k, x->requests) : NULL;
	const struct list *results = &x->v->test_result.results;
	struct offsite_service_result *result =
		LIST_AT(results, struct offsite_service_result, results->count - 1);
	uint32_t stored = count_result_lines(&x->v->test_result);
	struct arena *a = x->k->arena;

	if (x->requests->job && !in)
		return;
	for (uint32_t i = 0; i < x->plan->test_results.count; i++)
		stored += count_result_lines(
			LIST_AT(&x->plan->test_results, struct offsite_test_result, i));
	/* Half of STORED_LINES_MAX is reserved for the log lines of failed tests. */
	const int has_room = stored < (result->outcome == OFFSITE_FAILED ? STORED_LINES_MAX :
									   STORED_LINES_MAX / 2);

	for (uint32_t i = 0; in && has_room && i < in->lines.count && i < RESTIC_LINES_MAX; i++)
		result->lines =
			strings_with(a, &result->lines,
				     arena_str(a, slice_head_utf8(slice_of(in->lines.items[i]),
								  RESTIC_LINE_MAX)));
	restore_test_end_step(x, NULL);
}

/* ---- before the start ---- */

static void begin_copy(struct verifier *x, const struct restore_test_bind *b)
{
	struct restic_part part = { RESTIC_VOLUME, b->source, .is_live = !b->is_for_dump };
	struct restic_order order = { RESTIC_COPY, .parts = { &part, 1 } };
	const char *snapshot = b->part ? runs_snapshot(x->source, x->run, b->part)->id : NULL;

	if (b->part) {
		part.name = b->part->name;
		order.inside = b->source + strlen(part.name);
		order.snapshots = (struct strings){ &snapshot, 1 };
	}
	restore_test_begin_requests(x, 0);
	(b->part ? backup_jobs_begin : backup_jobs_begin_now)(x->k, x->requests, x->v->node_id,
							      order);
}

/* Processes the result of a job that has copied a bind's files for the restore test. A backup lacks
 * the files of a later release, so missing files are copied from the host instead. */
static void take_copy(struct verifier *x, const struct restic_report *in)
{
	struct arena *a = x->k->arena;
	const struct restic_order *order = &x->requests->job->order;
	const struct restic_part *part = order->parts.items;
	struct offsite_copy copy = { arena_printf(a, "%s%s", part->name,
						  order->inside ? order->inside : ""),
				     .is_from_backup = order->snapshots.count > 0 };

	x->requests->job = NULL;
	if (copy.is_from_backup && in->err) {
		end_service(x, OFFSITE_FAILED,
			    arena_printf(a, "%s cannot be restored: %s", copy.source, in->err));
	} else if (copy.is_from_backup && in->is_absent) {
		restore_test_note(x, arena_printf(a, "%s is not in that backup", copy.source));
		begin_copy(x, &(struct restore_test_bind){ .source = copy.source });
	} else {
		copy.path = slice_has_prefix(slice_of(in->path), "/") ?
				    arena_str(a, slice_of(in->path)) :
				    NULL;
		if (in->err || in->is_absent)
			copy.flaw = in->err ? arena_str(a, slice_of(in->err)) :
					      "it begins empty for the dump";
		*(struct offsite_copy *)repository_append(a, &x->v->copies, sizeof(copy)) = copy;
	}
}

static bool has_saved_copy(const struct verifier *x, const struct restore_test_spec *t)
{
	for (uint32_t i = 0; i < t->binds.count; i++) {
		const struct restore_test_bind *b = LIST_AT(&t->binds, struct restore_test_bind, i);
		const struct offsite_copy *copy = restore_test_spec_find_copy(x->v, b->source);

		if (b->is_written && copy && copy->is_from_backup)
			return true;
	}
	return false;
}

static void deploy_test(struct verifier *x, const struct service *s,
			const struct restore_test_spec *t)
{
	struct backup_pass *backups = x->k;

	if (state_find_name(backups->state, OBJECT_SERVICE, RESTORE_TEST_SERVICE)) {
		end_service(x, OFFSITE_FAILED,
			    "a service has the name " RESTORE_TEST_SERVICE ": remove it");
		return;
	}
	restore_test_begin_requests(x, 1);
	for (uint32_t i = 0; i < x->run->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&x->run->parts, struct offsite_run_part, i);
		const struct restic_part part = { p->kind, p->name,
						  .target = restore_test_spec_target(t, s, p) };

		if (part.target)
			repository_request(backups->arena, x->requests, &part,
					   runs_snapshot(x->source, x->run, p));
	}
	if (!x->requests->requests.count && !has_saved_copy(x, t)) {
		end_without_data(x, t->gap ? t->gap : "its data");
		return;
	}
	txn_put(backups->pass->txn, OBJECT_SERVICE, &t->service);
	x->v->digest = restore_test_spec_digest(backups->arena, s, t);
	x->v->stage = RESTORE_TEST_RUNS;
	x->v->step_at = backups->pass->wall_ns;
}

static void prepare_test(struct verifier *x, const struct service *s,
			 const struct restore_test_spec *t)
{
	if (x->requests->job) {
		const struct restic_report *in = backup_jobs_result(x->k, x->requests);

		if (in)
			take_copy(x, in);
		return;
	}
	for (uint32_t i = 0; x->v->node_id && i < t->binds.count; i++) {
		const struct restore_test_bind *b = LIST_AT(&t->binds, struct restore_test_bind, i);

		if (!restore_test_spec_find_copy(x->v, b->source)) {
			x->v->stage = RESTORE_TEST_COPIES;
			begin_copy(x, b);
			return;
		}
	}
	deploy_test(x, s, t);
}

/* ---- the start ---- */

/* Returns true if the real service, s, normally ends by itself. The test's exit status of 0 is
 * not enough to pass: some servers exit with 0 when they cannot read their data. */
static bool is_meant_to_end(const struct verifier *x, const struct service *s)
{
	const struct task *last = coverage_task(x->k->state, s, 0);

	return last && (task_has_succeeded(last) || condition_has_long_delay(last));
}

/* Returns true if another service waits for s to complete. Such a one-time step may still have a
 * server's health check, e.g. from a shared block of its compose file. */
static bool is_awaited_to_end(const struct verifier *x, const struct service *s)
{
	const struct list all = coverage_services(x->k->arena, x->k->state, x->source->name);
	const char *entry = arena_printf(x->k->arena, "%s:completed", s->spec.name);

	for (uint32_t i = 0; i < all.count; i++) {
		if (strings_have(&(*LIST_AT(&all, const struct service *, i))->start_after, entry))
			return true;
	}
	return false;
}

static bool has_passed_test(const struct verifier *x, const struct service *s,
			    const struct restore_test_spec *test, const struct task *t)
{
	const struct health_config *check = t->spec.container_spec->healthcheck;
	const int has_proof = (check && check->test.count > 1) ||
			      (test->takes_dump && data_writers_settings(s).backup_load);

	/* A job passes by its exit status. */
	if (task_has_succeeded(t) && s->job_status)
		return true;
	/* A one-time step passes by its exit status, too, unless it looks like a server and no
	 * service waits for it to complete. */
	if (task_has_succeeded(t))
		return is_meant_to_end(x, s) && (!has_proof || is_awaited_to_end(x, s));
	/* A server must stay ready for a while. */
	return condition_of_task(t) == SLOT_READY &&
	       x->k->pass->wall_ns >= t->running_at + (has_proof ? SETTLE_NS : UNCHECKED_SETTLE_NS);
}

/* Returns true for a long-running service that writes data. */
static bool is_data_server(const struct verifier *x, const struct service *s)
{
	const struct list *mounts = &s->spec.task_template.container_spec->mounts;
	int writes = data_writers_settings(s).backup_dump != NULL;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);

		writes |= !m->read_only && slice_of(m->source).len &&
			  !(*m->source == '/' && host_path_is_of_system(m->source));
	}
	return writes && !s->job_status && !is_meant_to_end(x, s);
}

/* Returns true if a passed test of s shows that the stack's backup is sound. A reader or a one-time
 * step, such as a chown, also works on a damaged database. So its test counts only if the stack has
 * no server that writes data. */
static bool can_verify_stack(const struct verifier *x, const struct service *s)
{
	const struct list all = coverage_services(x->k->arena, x->k->state, x->source->name);
	int has_server = 0;

	for (uint32_t i = 0; i < all.count; i++)
		has_server |= is_data_server(x, *LIST_AT(&all, const struct service *, i));
	return !has_server || is_data_server(x, s);
}

static void end_passed_test(struct verifier *x, const struct service *s,
			    const struct restore_test_spec *t)
{
	for (uint32_t i = 0; i < t->binds.count; i++) {
		const struct restore_test_bind *b = LIST_AT(&t->binds, struct restore_test_bind, i);
		const struct covered *c = coverage_find(&x->k->covered, RESTIC_VOLUME, b->source);

		if (b->is_written && !b->part && !b->is_for_dump && c && c->omission > OMITS_UNUSED)
			restore_test_note(
				x, arena_printf(x->k->arena,
						"%s can write to %s, which is not in the backups",
						s->spec.name, b->source));
	}
	if (can_verify_stack(x, s))
		x->v->test_result.succeeded_at = x->k->pass->wall_ns;
	end_service(x, OFFSITE_PASSED, NULL);
}

static void follow_test(struct verifier *x, const struct service *s,
			const struct restore_test_spec *test)
{
	struct backup_pass *backups = x->k;
	const struct task *t = find_test_slot(x).current;
	const enum condition_kind is = t ? condition_of_task(t) : SLOT_VACANT;
	const char *reason = t ? condition_reason_of_task(backups->arena, t) : NULL;
	const int is_restored = !x->requests->requests.count;
	const int has_passed = is_restored && t && has_passed_test(x, s, test, t);
	const int64_t since =
		x->requests->restore_at > x->v->step_at ? x->requests->restore_at : x->v->step_at;

	/* The restore of a dump has timed out because the test's task never became healthy. Report
	 * that as a failed start. */
	if (x->requests->restore_err && t && t->status.state == TASK_STARTING)
		end_failed_start(x, test, x->requests->restore_err);
	else if (x->requests->restore_err)
		end_service(x, OFFSITE_FAILED, x->requests->restore_err);
	else if (!state_service(backups->state, x->v->service_id))
		end_service(x, OFFSITE_FAILED, "the service " RESTORE_TEST_SERVICE " was removed");
	else if (has_passed && test->gap)
		end_without_data(x, test->gap);
	else if (has_passed)
		end_passed_test(x, s, test);
	else if (is >= SLOT_STOPPED && !x->requests->job)
		end_failed_start(x, test, reason ? reason : "it has ended");
	else if (is_restored && backups->pass->wall_ns > since + PATIENCE_NS)
		end_failed_start(x, test, reason ? reason : "it is not healthy after ten minutes");
}

/* Returns the real service that is being tested. If it or its backup has changed, fails the test
 * and returns NULL. */
static const struct service *require_original(struct verifier *x)
{
	const struct service *s =
		state_find_name(x->k->state, OBJECT_SERVICE, x->v->services.items[0]);

	if (s && x->run && !runs_find_missing(x->source, x->run))
		return s;
	end_service(x, OFFSITE_FAILED,
		    "its services or its backup have changed meanwhile: verify it again");
	return NULL;
}

void restore_test_begin(struct verifier *x)
{
	char *id = arena_new(x->k->arena, ID_LEN + 1);

	id_new(x->k->pass->rng, id);
	x->v->service_id = id;
	x->v->step = VERIFY_SERVICE;
	const struct service *s = require_original(x);

	if (!s)
		return;
	x->v->node_id = restore_test_spec_node(x->k, s);
	const struct restore_test_spec t = restore_test_spec_build(x->k, s, x->run, x->v);

	prepare_test(x, s, &t);
}

void restore_test_step(struct verifier *x)
{
	if (x->v->stage == RESTORE_TEST_READS_OUTPUT) {
		take_last_lines(x);
		return;
	}
	const struct service *s = require_original(x);

	if (!s)
		return;
	const struct restore_test_spec t = restore_test_spec_build(x->k, s, x->run, x->v);

	if (x->v->stage == RESTORE_TEST_COPIES)
		prepare_test(x, s, &t);
	else
		follow_test(x, s, &t);
}
