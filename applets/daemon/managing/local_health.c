/* GET /swarm/health on a worker, in the form of the managers' answer. See local_node.h. */
#include "applets/daemon/managing/local_node.h"
#include "applets/manager/health/private.h"
#include "applets/worker/worker.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/problem_causes.h"

struct local_findings {
	struct body body;
	const char *node_id;
	enum severity status;
};

static void write_local_problem(struct local_findings *f, enum severity severity, const char *rule,
				const char *subject, const char *text)
{
	const struct problem_answer problem = { .severity = (int)severity,
						.rule = rule,
						.object = f->node_id ? f->node_id : "",
						.subject = subject ? subject : "",
						.text = text };

	if (severity > SEVERITY_NOTICE && severity > f->status)
		f->status = severity;
	model_encode(&f->body.w, &health_answer_problem_table, MODEL_API, &problem);
}

static void add_local_problem(void *context, enum severity severity, enum health_rule rule,
			      const char *subject, const char *text)
{
	write_local_problem(context, severity, health_rules_name(rule, severity), subject, text);
}

static void add_reported_problems(struct local_findings *f, const struct worker *w, struct arena *a)
{
	struct problems all = { 0 };
	struct buf lines;

	buf_init(&lines, (size_t)2 * PROBLEMS_TEXT_MAX);
	worker_problems(w, &lines);
	problems_read(&all, buf_slice(&lines));
	for (struct map_entry *e = map_first(&all.items); e; e = map_next(e)) {
		const struct problem *p = e->value;
		const struct problem_words *words = problem_words(p->kind);
		const char *cause = problem_fill(a, words->cause, p->subject, p->detail);
		const char *remedy = problem_fill(a, words->remedy, p->subject, p->detail);

		if (!problem_causes_explain(p, &all, NULL))
			write_local_problem(f, words->severity, p->kind, p->subject,
					    arena_printf(a, "this node: %s. %s", cause, remedy));
	}
	problems_done(&all);
	buf_done(&lines);
}

void local_health_answer(struct call *c, const struct worker *w)
{
	const struct manager_config *config = c->api->config;
	const char *lost = api_without_leader(c);
	struct local_findings f = { .node_id = config->node_id, .status = SEVERITY_OK };
	struct arena *a = c->turn->arena;

	body_begin(&f.body);
	json_open_object(&f.body.w);
	json_put_array(&f.body.w, "problems");
	if (worker_load(w))
		f.status = health_write_own_load(c, &f.body.w, worker_load(w));
	if (config->error)
		add_local_problem(&f, SEVERITY_CRITICAL, RULE_NODE, "", config->error);
	else if (lost)
		add_local_problem(&f, SEVERITY_WARNING, RULE_MANAGERS, "", lost);
	add_reported_problems(&f, w, a);
	uint32_t tasks = worker_judge(w, &(struct own_findings){ a, add_local_problem, &f });
	const struct health_summary summary = {
		.level = manager_level(config),
		.status = (int)f.status,
		.text = arena_printf(a, "this worker, with %u task%s", tasks,
				     tasks == 1 ? "" : "s"),
	};

	json_close_array(&f.body.w);
	model_encode_members(&f.body.w, &health_answer_summary_table, &summary);
	json_close_object(&f.body.w);
	(void)body_send(c, 200, &f.body); /* it always replies */
}
