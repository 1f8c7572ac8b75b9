/* Implements health_answer.h. The order of the rows is that of the answer's members. */
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/answer.h"
#include "model_private.h"

static const char *const severity_names[] = {
	[SEVERITY_OTHER] = "",
	[SEVERITY_OK] = "ok",
	[SEVERITY_NOTICE] = "notice",
	[SEVERITY_WARNING] = "warning",
	[SEVERITY_CRITICAL] = "critical",
	nullptr,
};

/* A list behind a pointer, so that an absent list differs from an empty one. */
static const struct field names_fields[] = {
	{ .name = "", .kind = FIELD_STRINGS },
	{},
};
static const struct table names_table = { "Names", sizeof(struct strings), TABLE_NO_EXTRA,
					  names_fields };

static const struct field detail_fields[] = {
	ANSWER_OPEN_ENUM(problem_answer, severity, "severity", severity_names),
	ROW(problem_answer, rule, "rule", FIELD_STRING, 0),
	ROW(problem_answer, object, "object", FIELD_STRING, 0),
	ROW(problem_answer, subject, "subject", FIELD_STRING, 0),
	ROW(problem_answer, text, "text", FIELD_STRING, 0),
	ROW_TABLE(problem_answer, services, "services", FIELD_POINTER, 0, &names_table),
	ROW(problem_answer, volumes, "volumes", FIELD_STRINGS, OMIT),
	{},
};
static const struct table detail_table = { "Problem", sizeof(struct problem_answer), TABLE_NO_EXTRA,
					   detail_fields };

static const struct field problem_fields[] = {
	{ .kind = FIELD_FLAT, .table = &detail_table },
	ROW(problem_answer, project, "project", FIELD_STRING, OMIT),
	ROW_TABLE(problem_answer, details, "details", FIELD_LIST, OMIT, &detail_table),
	{},
};
const struct table health_answer_problem_table = { "Problem", sizeof(struct problem_answer),
						   TABLE_NO_EXTRA, problem_fields };

static const struct field certificate_fields[] = {
	ROW(certificate_answer, secret, "secret", FIELD_STRING, 0),
	ROW(certificate_answer, expires_ms, "expires", FIELD_I64, 0),
	{},
};
static const struct table certificate_table = { "Certificate", sizeof(struct certificate_answer),
						TABLE_NO_EXTRA, certificate_fields };

static const struct field route_fields[] = {
	ROW(route_answer, service, "service", FIELD_STRING, 0),
	ROW(route_answer, route, "route", FIELD_STRING, 0),
	ROW(route_answer, host, "host", FIELD_STRING, 0),
	ROW_TABLE(route_answer, certificates, "certificates", FIELD_LIST, 0, &certificate_table),
	{},
};
const struct table health_answer_route_table = { "Route", sizeof(struct route_answer),
						 TABLE_NO_EXTRA, route_fields };

static const struct field summary_fields[] = {
	ROW(health_summary, level, "level", FIELD_U64, 0),
	ANSWER_OPEN_ENUM(health_summary, status, "status", severity_names),
	ROW(health_summary, text, "summary", FIELD_STRING, 0),
	ROW(health_summary, leader, "leader", FIELD_STRING, 0),
	{},
};
const struct table health_answer_summary_table = { "Health", sizeof(struct health_summary),
						   TABLE_NO_EXTRA, summary_fields };

const char *health_answer_severity_name(enum severity severity)
{
	return severity_names[severity];
}

static struct problem_answer decode_problem(struct arena *a, const struct json *object)
{
	struct problem_answer p;

	/* Ignore the error: a value that cannot be read is treated as absent. */
	(void)model_decode_answer(a, &health_answer_problem_table, object, &p, nullptr);
	const char *subject = p.subject;

	answer_fill_strings(&health_answer_problem_table, &p);
	p.subject = subject;
	p.json = object;
	return p;
}

struct health_answer health_answer_decode(struct arena *a, const struct json *object)
{
	const struct json *array = json_get(object, "problems");
	struct problem_answer *problems = arena_array(a, json_count(array) + 1, sizeof(*problems));
	struct health_answer h = { .problems.items = problems };

	for (const struct json *e = json_first(array); e; e = json_next(e))
		problems[h.problems.count++] = decode_problem(a, e);
	h.routes = answer_decode_list(a, &health_answer_route_table, json_get(object, "routes"));
	/* Ignore the error: a value that cannot be read is treated as absent. */
	(void)model_decode_answer(a, &health_answer_summary_table, object, &h.summary, nullptr);
	if (!h.summary.text)
		h.summary.text = "";
	return h;
}
