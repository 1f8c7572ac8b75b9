/* Random service specs against the API and the control loops. The grammar is the model's own table,
 * so a new field is tested without a change here. SPECS in the environment: how many (1,500). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/manager/orchestrate/orchestrator.h"
#include "api_fake.h"
#include "base/timefmt.h"
#include "grammar.h"
#include "unit.h"

enum { SPECS_PER_SWARM = 12, PASSES = 3 };

/* Values that the API mostly accepts. */
static const struct grammar_rule plausible[] = {
	{ "Name", 98, .values = "'a'|'b'|'json-file'" },
	{ "Image", 98, .values = "'app'|'r.example:5000/a/b:1'" },
	{ "Type", .values = "'volume'|'volume'|'bind'|'tmpfs'" },
	{ "Source", .values = "'v'|'v.{{.Task.Slot}}'|'/etc'" },
	{ "Target", 98, .values = "'/a'|'/b'|'ingress'|'host'" },
	{ "Runtime", .values = "'container'|''|'attachment'" },
	{ "SpreadDescriptor", .values = "'node.labels.a'|'engine.labels.b'|'x'" },
	{ "Test", .values = "['CMD','true']|['NONE']" },
	{ "Env", .values = "['A=1']|['B={{.Node.ID}}','C']" },
	{ "Constraints",
	  .values = "['node.role==manager']|['node.ip!=10.0.0.0/8','node.labels.a!=b']" },
	{ "Options", .values = "{'device':':/'}|{'a':'b'}" },
	{ "Labels",
	  .values = "{}|{'a':'b'}|{'swarmbox.autoscale':'1-3:cpu=5'}|{'swarmbox.rebalance':'9'}|"
		    "{'swarmbox.schedule':'* * * * *'}|{'swarmbox.autoscale':'3-1:requests=0'}" },
	{ "TaskTemplate", .percent = 98 }, { "ContainerSpec", .percent = 98 },
	{ "TargetPort", .percent = 98 }, { "Mode", .percent = 98 },
	{ 0 },
};

/* Returns 1 if the spec has what the control loops and the workers rely on. */
static int is_sound_spec(const struct service_spec *s)
{
	const struct service_mode *m = &s->mode;
	const struct restart_policy *restart = s->task_template.restart_policy;
	const struct update_config *update = s->update_config;
	const struct task task = { .spec = s->task_template };

	for (uint32_t i = 0; s->endpoint_spec && i < s->endpoint_spec->ports.count; i++) {
		const struct port_config *p = LIST_AT(&s->endpoint_spec->ports, struct port_config,
						      i);

		if (!p->target_port || p->target_port > 65535 || p->published_port > 65535)
			return 0;
	}
	return !!m->replicated + !!m->global + !!m->replicated_job + !!m->global_job == 1 &&
	       *s->name && *task.spec.container_spec->image && !task_is_attachment(&task) &&
	       (!m->replicated || *m->replicated->replicas <= REPLICAS_MAX) &&
	       (!m->replicated_job || *m->replicated_job->max_concurrent > 0) &&
	       (!restart || ((!restart->window || *restart->window >= 0) &&
			     (!restart->delay || *restart->delay >= 0))) &&
	       (!update || (update->delay >= 0 && update->monitor >= 0)) &&
	       task_reservations(&task)->nano_cpus >= 0 &&
	       task_reservations(&task)->memory_bytes >= 0;
}

/* Returns 1 if the state accepts all that the control loops write. */
static int run_control_loops(struct api_fake *f)
{
	int ok = 1;

	for (int i = 0; i < PASSES && ok; i++) {
		struct orchestrator control;
		struct slice entry;
		struct txn txn;
		struct pass pass = { &f->state, &f->rng, &f->arena,
				     (int64_t)f->state.applied * 30 * SECOND_NS, .txn = &txn,
				     .fx = &f->fx };

		orchestrator_init(&control);
		orchestrator_all(&control, &f->state);
		txn_init(&txn, pass.wall_ns);
		orchestrator_run(&control, &pass);
		ok = txn_finish(&txn, &entry) == 0 &&
		     state_apply(&f->state, f->state.applied + 1, entry, api_fake_no_watch, NULL,
				 NULL) == 0;
		txn_done(&txn);
		orchestrator_done(&control);
	}
	return ok;
}

/* Creates a service, or updates "a". Returns 1 if the API accepts the spec, 0 if it refuses it, or
 * -1 after a fault. */
static int try_random_spec(struct api_fake *f, struct grammar *g)
{
	const struct service *old = state_find_name(&f->state, OBJECT_SERVICE, "a");
	uint64_t applied = f->state.applied;
	char target[64] = "/services/create";

	if (old && rng_chance(&g->rng, 1, 2))
		snprintf(target, sizeof(target), "/services/a/update?version=%u",
			 (unsigned)old->meta.version);
	buf_reset(&g->text);
	g->one_wrong_in = 10 + rng_below(&g->rng, 100);
	grammar_add_object(g, &service_spec_table);
	buf_add_char(&g->text, '\0');
	if (api_fake_call(f, "POST", target, g->text.data) >= 400)
		return f->state.applied == applied && strstr(f->body, "message") ? 0 : -1;
	for (struct map_entry *e = state_first(&f->state, OBJECT_SERVICE); e; e = map_next(e)) {
		if (!is_sound_spec(&((const struct service *)state_entry(e))->spec))
			return -1;
	}
	return run_control_loops(f) ? 1 : -1;
}

TEST(a_random_spec_is_refused_without_a_trace_or_is_sound)
{
	static struct api_fake f;
	uint64_t count = 1500, accepted = 0;
	struct grammar g = { .rules = plausible, .percent = 28, .more_in_five = 2 };
	int result = 0;

	(void)slice_to_u64(slice_of(getenv("SPECS")), UINT32_MAX, &count);	/* or the default */
	rng_init(&g.rng, 1);
	buf_init(&g.text, 1 << 20);
	for (uint64_t done = 0; done < count && result >= 0; done += SPECS_PER_SWARM) {
		api_fake_init(&f);
		for (int i = 0; i < SPECS_PER_SWARM && result >= 0; i++) {
			result = try_random_spec(&f, &g);
			accepted += result > 0;
		}
		api_fake_done(&f);
	}
	CHECK_STR(result < 0 ? g.text.data : "", "");
	CHECK(accepted > count / 20 && accepted < count / 2);
	buf_done(&g.text);
}
