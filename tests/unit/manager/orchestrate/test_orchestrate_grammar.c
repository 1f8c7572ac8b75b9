/* Random service specs against the API and the control loops. The grammar is the model's own table,
 * so a new field is tested without a change here. SPECS in the environment: how many (1,500). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/manager/orchestrate/orchestrator.h"
#include "api_fake.h"
#include "base/timefmt.h"
#include "unit.h"

enum { SPECS_PER_SWARM = 12, PASSES = 3 };

struct grammar {
	struct rng rng;
	struct buf text;
	uint64_t one_wrong_in;	/* values */
};

/* Values that the API mostly accepts, as JSON with ' for ", separated by |. */
static const struct {
	const char *field, *values;
} plausible[] = {
	{ "Name", "'a'|'b'|'json-file'" },
	{ "Image", "'app'|'r.example:5000/a/b:1'" },
	{ "Type", "'volume'|'volume'|'bind'|'tmpfs'" },
	{ "Source", "'v'|'v.{{.Task.Slot}}'|'/etc'" },
	{ "Target", "'/a'|'/b'|'ingress'|'host'" },
	{ "Runtime", "'container'|''|'attachment'" },
	{ "SpreadDescriptor", "'node.labels.a'|'engine.labels.b'|'x'" },
	{ "Test", "['CMD','true']|['NONE']" },
	{ "Env", "['A=1']|['B={{.Node.ID}}','C']" },
	{ "Constraints", "['node.role==manager']|['node.ip!=10.0.0.0/8','node.labels.a!=b']" },
	{ "Options", "{'device':':/'}|{'a':'b'}" },
	{ "Labels", "{}|{'a':'b'}|{'swarmbox.autoscale':'1-3:cpu=5'}|{'swarmbox.rebalance':'9'}|"
		    "{'swarmbox.schedule':'* * * * *'}|{'swarmbox.autoscale':'3-1:requests=0'}" },
};

static const char wrong_values[] = "null|-1|65536|10001|9223372036854775807|-9223372036854775808|"
	"18446744073709551615|1e99|0.5|''|'='|'{{'|'%s%n'|'\\u0000'|'../..'|[]|[null]|[{}]|['']|{}|"
	"{'':''}|true";

static void add_one_of(struct grammar *g, const char *values)
{
	struct slice rest = slice_of(values), chosen = rest;

	for (uint64_t n = 1; rest.data; n++) {
		struct slice one = slice_cut(&rest, '|');

		if (rng_chance(&g->rng, 1, n))
			chosen = one;
	}
	for (size_t i = 0; i < chosen.len; i++)
		buf_add_char(&g->text, chosen.data[i] == '\'' ? '"' : chosen.data[i]);
}

static const char *values_of_field(const struct field *f)
{
	static const char *const by_kind[] = {
		[FIELD_STRING] = "'x'|'1'", [FIELD_STRINGS] = "['x']|['1','2']",
		[FIELD_BOOL] = "true|false", [FIELD_BOOL_OPT] = "true|false",
		[FIELD_I64] = "0|5000000|1000000000", [FIELD_I64_OPT] = "0|1000000000",
		[FIELD_U64] = "0|1|2|80", [FIELD_U64_OPT] = "0|1|2|3", [FIELD_NANO] = "0|0.5|1",
		[FIELD_TIME] = "null", [FIELD_LABELS] = "{'a':'b'}", [FIELD_RAW] = "{}|{'a':[1]}",
	};

	for (size_t i = 0; i < sizeof(plausible) / sizeof(*plausible); i++) {
		if (strcmp(plausible[i].field, f->name) == 0)
			return plausible[i].values;
	}
	return by_kind[f->kind];
}

static void add_random_object(struct grammar *g, const struct table *table);

static void add_random_value(struct grammar *g, const struct field *f)
{
	uint64_t n = 0;

	if (rng_chance(&g->rng, 1, g->one_wrong_in)) {
		add_one_of(g, wrong_values);
	} else if (f->kind == FIELD_LIST) {
		buf_add_char(&g->text, '[');
		while (rng_chance(&g->rng, 2, 5)) {
			buf_add_str(&g->text, n++ ? "," : "");
			add_random_object(g, f->table);
		}
		buf_add_char(&g->text, ']');
	} else if (f->kind == FIELD_STRUCT || f->kind == FIELD_POINTER) {
		add_random_object(g, f->table);
	} else if (f->kind == FIELD_ENUM) {
		while (f->names[n])
			n++;
		buf_printf(&g->text, "\"%s\"", f->names[rng_below(&g->rng, n)]);
	} else {
		add_one_of(g, values_of_field(f));
	}
}

static void add_random_object(struct grammar *g, const struct table *table)
{
	static const char *needed[] = {
		"Name", "TaskTemplate", "ContainerSpec", "Image", "Target", "TargetPort", "Mode",
	};
	const struct strings usual = { needed, sizeof(needed) / sizeof(*needed) };
	int n = 0;

	if (table->fields->name && !*table->fields->name) {
		add_random_value(g, table->fields);
		return;
	}
	buf_add_char(&g->text, '{');
	for (const struct field *f = table->fields; f->name; f++) {
		if (!rng_chance(&g->rng, strings_have(&usual, f->name) ? 98 : 28, 100))
			continue;
		buf_printf(&g->text, "%s\"%s\":", n++ ? "," : "", f->name);
		add_random_value(g, f);
	}
	buf_add_char(&g->text, '}');
}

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
	add_random_object(g, &service_spec_table);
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
	struct grammar g;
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
