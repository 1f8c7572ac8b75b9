/* Hourly runs for OFFSITE_DAYS days, with stacks that come and go, and a clock that jumps. Only the
 * backups' control loop runs; the bucket (tests/sim/bucket.h) answers each job at once. */
#include <stdlib.h>
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/restore_plan.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/transfers/transfer_plan.h"
#include "tests/sim/bucket.h"
#include "unit.h"

#define HOUR_NS (3600 * SECOND_NS)

enum { DAYS = 6, PASSES_MAX = 400, RESULT_BYTES_MAX = 1 << 20, FLEETING_STACKS = 30 };

struct years {
	struct scenario *s;
	struct state *state;
	struct backup_loop control;
	struct arena scratch;
	struct rng rng;
	int64_t wall_ns, ahead_ns;
	const struct service *fleeting; /* the template of the short-lived services */
	int is_deployed;
};

static void note_years_change(void *context, const struct change *change)
{
	backup_loop_note(context, change);
}

static void commit_years_txn(struct years *y, struct txn *txn)
{
	struct slice entry = { 0 };

	if (txn->count) {
		CHECK_INT(txn_finish(txn, &entry), 0);
		CHECK_INT(state_apply(y->state, y->state->applied + 1, entry, note_years_change,
				      &y->control, NULL),
			  0);
	}
	txn_done(txn);
}

static void answer_job(struct years *y, struct host *host, const struct transfer *x)
{
	struct restic_report report = { 0 };
	struct buf text;

	buf_init(&text, RESULT_BYTES_MAX);
	CHECK_INT(bucket_run(host, x, &text), 0);
	CHECK(text.len < SESSION_REPORT_MAX);
	CHECK_INT(model_parse(&y->scratch, &restic_report_table, MODEL_STORE, buf_slice(&text),
			      &report, NULL),
		  0);
	report.id = x->task_id;
	report.is_over = 1;
	backup_loop_report(&y->control, y->state, host->node_id, &report);
	buf_done(&text);
}

static void run_years_pass(struct years *y)
{
	struct host *host = scenario_host(y->s, "host1");
	struct transfer_plan plan;
	struct txn txn;

	txn_init(&txn, y->wall_ns += SECOND_NS);
	backup_loop_run(&y->control, &(struct pass){ y->state, &y->rng, &y->scratch, y->wall_ns,
						     y->ahead_ns, .txn = &txn });
	commit_years_txn(y, &txn);
	transfer_plan_init(&plan);
	plan.era = y->control.era;
	backup_jobs_plan(&plan, y->state);
	const struct list *jobs = map_get(&plan.nodes, slice_of(host->node_id));

	for (uint32_t i = 0; jobs && i < jobs->count; i++) {
		const struct transfer x =
			transfer_from_message(LIST_AT(jobs, struct transfer_message, i));

		answer_job(y, host, &x);
	}
	transfer_plan_done(&plan);
	arena_reset(&y->scratch);
}

static void run_next_hour(struct years *y)
{
	const uint64_t serial = repository_plan(y->state)->serial;
	int passes = 0;

	y->wall_ns += HOUR_NS - (y->wall_ns - y->ahead_ns) % HOUR_NS;
	do {
		run_years_pass(y);
		CHECK(++passes < PASSES_MAX && !y->s->sim->failed);
	} while (!unit_failed() && !repository_plan(y->state)->ended_at);
	CHECK_INT(repository_plan(y->state)->serial, serial + 1);
	for (struct map_entry *e = state_first(y->state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		CHECK(!r->err && !repository_has_failure(r, repository_plan(y->state)->run_at));
	}
}

/* Deploys the fleeting service in a stack of another name, or removes it. */
static void toggle_fleeting_stack(struct years *y)
{
	struct service *s = model_copy(&y->scratch, &service_table, y->fleeting);
	struct txn txn;

	txn_init(&txn, y->wall_ns);
	s->meta.version = 0;
	s->spec.labels = labels_with(
		&y->scratch, &s->spec.labels, "com.docker.stack.namespace",
		arena_printf(&y->scratch, "preview%ju", rng_below(&y->rng, FLEETING_STACKS)));
	if (y->is_deployed)
		txn_remove(&txn, OBJECT_SERVICE, s->meta.id,
			   state_service(y->state, s->meta.id)->meta.version);
	else
		txn_put(&txn, OBJECT_SERVICE, s);
	y->is_deployed = !y->is_deployed;
	commit_years_txn(y, &txn);
}

/* Asks for each part of each listed backup by its time. The shop must return as a whole. */
static void restore_listed_backup(struct years *y, const struct repository *r,
				  const struct offsite_snapshot *snapshot)
{
	const int is_shop = strcmp(r->name, "stack-shop") == 0 || r->plan;
	struct restore_query q = { is_shop ? "" : snapshot->names.items[0], is_shop ? "shop" : "",
				   "", .at_ns = snapshot->run_at };
	struct errmsg msg = { "" };
	struct restore_plan choice = { 0 };

	CHECK(bucket_has_part(
		y->s, snapshot->id,
		&(struct restic_part){ snapshot->kind, .name = *snapshot->names.items }));
	if (r->plan && snapshot->run_at < repository_plan(y->state)->since)
		return;
	q.from = OFFSITE_FROM_EITHER; /* so the dump must be there, too */
	(void)restore_plan_build(&y->scratch, y->state, &q, &choice, &msg);
	CHECK_STR(msg.text, "");
	CHECK_INT(choice.repository->requests.count, is_shop ? 3 : 1);
	for (uint32_t i = 0; i < choice.repository->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&choice.repository->requests, struct restore_request, i);
		const struct offsite_snapshot *own =
			repository_newest(choice.repository, request->part.kind, request->part.name,
					  snapshot->run_at);

		CHECK(bucket_has_part(y->s, request->snapshot, &request->part) &&
		      own->run_at == snapshot->run_at);
	}
}

static void restore_listed_backups(struct years *y)
{
	for (struct map_entry *e = state_first(y->state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		for (uint32_t i = 0; i < r->snapshots.count && !unit_failed(); i++)
			restore_listed_backup(y, r,
					      LIST_AT(&r->snapshots, struct offsite_snapshot, i));
	}
}

static void begin_years(struct years *y, const char *options)
{
	struct scenario *s = y->s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1$ swarmbox service create -q --name db --label "
		       "com.docker.stack.namespace=shop --label swarmbox.backup.dump=a --label "
		       "swarmbox.backup.load=b --mount source=rows,target=/a app0");
	scenario_do(s, "host1$ swarmbox service create -q --name app --label "
		       "com.docker.stack.namespace=shop --mount source=files,target=/a app0");
	scenario_do(s, "host1$ swarmbox service create -q --name preview --label "
		       "com.docker.stack.namespace=preview --mount source=drafts,target=/a app0");
	scenario_do(s, arena_printf(&s->arena,
				    "host1$ swarmbox offsite enable -q --schedule @hourly --keep "
				    "hourly=6,daily=4,monthly=6,yearly=2 %s/mnt/backups",
				    options));
	scenario_do(s, "after 20 s");
	y->state = &s->sim->checks.shadow;
	y->control = (struct backup_loop){ repository_plan(y->state)->era,
					   .node_id = scenario_host(s, "host1")->node_id };
	y->wall_ns = y->state->time_ns;
	y->fleeting = model_copy(&s->arena, &service_table,
				 state_find_name(y->state, OBJECT_SERVICE, "preview"));
	y->is_deployed = 1;
	arena_init(&y->scratch);
	rng_init(&y->rng, 1);
}

/* Simulates hourly backups. The leader's clock jumps ahead and is later set back; the swarm's time
 * follows the jump, and then stays ahead. */
static void run_years(const char *options, int is_pruned)
{
	struct years y = { 0 };
	uint64_t days = DAYS;

	(void)slice_to_u64(slice_of(getenv("OFFSITE_DAYS")), UINT16_MAX,
			   &days); /* keeps the default if the variable is not set */
	begin_years(&y, options);
	for (uint64_t hour = 0; hour < 24 * days && !unit_failed(); hour++) {
		if (hour == 8 * days)
			y.wall_ns += HOUR_NS * 24 * 400;
		if (hour == 8 * days + 30)
			y.ahead_ns = HOUR_NS * 24 * 400;
		if (rng_chance(&y.rng, 1, 20 + (uint32_t)days / 4))
			toggle_fleeting_stack(&y);
		run_next_hour(&y);
		if (hour % 25 == 24 || hour + 1 == 24 * days)
			restore_listed_backups(&y);
	}
	/* allows for a week's expired snapshots */
	CHECK(!is_pruned || bucket_count(y.s) < 200 + 3 * 24 * 7);
	repository_find(y.state, OFFSITE_STATE)->plan->sweep_asked_at = y.wall_ns;
	run_next_hour(&y);
	CHECK(is_pruned ? bucket_count(y.s) < 200 : bucket_count(y.s) >= days * 24 * 3);
	backup_loop_done(&y.control);
	arena_done(&y.scratch);
	scenario_free(y.s);
}

TEST(hourly_runs_end_and_each_listed_backup_can_return)
{
	run_years("", 1);
}

TEST(so_they_do_at_an_append_only_destination)
{
	run_years("--append-only ", 0);
}
