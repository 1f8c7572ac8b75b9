/* Implements report.h. Names of routes need no escapes: route.c has checked them. */
#include "applets/lb/report/report.h"
#include <inttypes.h>
#include <stdio.h>
#include "base/timefmt.h"
#include "codec/json.h"

enum { TARGET_SHOWN = 1024 };	/* bytes of a target in the log */

const struct report_reason report_reasons[] = {
#define X(name, status, text) { status, text },
	LB_REASONS(X)
#undef X
};

const char *report_address(struct ip address, uint16_t port, char out[REPORT_ADDRESS_MAX])
{
	return ip_format_port(ip_is_set(address) ? address : IP_ANY_V4, port, out);
}

static const char *backend_state(const struct lb_backend *b)
{
	return b->down ? "down" : b->failures ? "ejected" : !b->weight ? "drained" :
		b->backup ? "backup" : "up";
}

static void write_member_stats(const struct lb_member *m, struct buf *out)
{
	char address[REPORT_ADDRESS_MAX];
	const char *comma = "";

	buf_printf(out, "{\"service\":\"%s\",\"route\":\"%s\",\"requests\":%" PRIu64
		   ",\"responses\":", m->service, m->route->set.name, m->requests);
	for (int i = 0; i < 5; i++)
		buf_printf(out, "%c%" PRIu64, i ? ',' : '[', m->responses[i]);
	buf_printf(out, "],\"unserved\":%" PRIu64 ",\"duration_ms\":%" PRIu64 ",\"backends\":[",
		   m->unserved, m->duration_ms);
	for (uint32_t i = 0; i < m->pool->backend_count; i++) {
		const struct lb_backend *b = m->pool->backends[i];

		if (b->member != m)
			continue;
		buf_printf(out, "%s{\"task\":\"%s\",\"address\":\"%s\",\"state\":\"%s\","
			   "\"active\":%u,\"requests\":%" PRIu64 ",\"failures\":%" PRIu64 "}",
			   comma, b->task, report_address(b->address, b->port, address),
			   backend_state(b), b->open, b->requests, b->errors);
		comma = ",";
	}
	buf_add_str(out, "]}\n");
}

void report_stats(const struct lb_router *r, const struct lb_totals *t, struct buf *out)
{
	const char *comma = "";

	buf_printf(out, "{\"connections\":%u,\"accepted\":%" PRIu64 ",\"retries\":%" PRIu64
		   ",\"errors\":{", t->connections, t->accepted, t->retries);
	for (int i = LB_FINE + 1; i < LB_REASON_COUNT; i++) {
		if (!t->errors[i])
			continue;
		buf_printf(out, "%s\"%s\":%" PRIu64, comma, report_reasons[i].text, t->errors[i]);
		comma = ",";
	}
	buf_add_str(out, "}}\n");
	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e))
		if (((const struct lb_member *)e->value)->pool)
			write_member_stats(e->value, out);
}

/* ---- Prometheus ---- */

enum family {
	CONNECTIONS,
	ACCEPTED,
	RETRIES,
	ERRORS,
	REQUESTS,
	RESPONSES,
	SECONDS,
	UP,
	FAMILIES = 11
};

static const char *const families[FAMILIES][2] = {
	{ "connections", "Open connections of clients" },
	{ "connections_total", "Accepted connections" },
	{ "retries_total", "Requests sent to another backend" },
	{ "errors_total", "Refused or failed requests and connections" },
	{ "requests_total", "Finished requests" },
	{ "responses_total", "Responses by status" },
	{ "request_seconds_total", "Duration of the finished requests" },
	{ "backend_up", "1 if the backend works" },
	{ "backend_active", "Requests in progress" },
	{ "backend_requests_total", "Requests sent" },
	{ "backend_failures_total", "Requests that failed" },
};

static void write_member_metric(const struct lb_member *m, int family, struct buf *out)
{
	char start[ROUTE_NAME_MAX + 64], address[REPORT_ADDRESS_MAX];

	snprintf(start, sizeof(start), "swarmbox_lb_%s{route=\"%s\"", families[family][0],
		 m->route->set.name);
	if (family == REQUESTS)
		buf_printf(out, "%s} %" PRIu64 "\n", start, m->requests);
	if (family == SECONDS)
		buf_printf(out, "%s} %" PRIu64 ".%03u\n", start, m->duration_ms / 1000,
			   (unsigned)(m->duration_ms % 1000));
	for (int i = 0; family == RESPONSES && i < 5; i++)
		buf_printf(out, "%s,code=\"%dxx\"} %" PRIu64 "\n", start, i + 1, m->responses[i]);
	for (uint32_t i = 0; family >= UP && i < m->pool->backend_count; i++) {
		const struct lb_backend *b = m->pool->backends[i];
		uint64_t values[] = { !b->down && !b->failures, b->open, b->requests, b->errors };

		if (b->member == m)
			buf_printf(out, "%s,backend=\"%s\"} %" PRIu64 "\n", start,
				   report_address(b->address, b->port, address),
				   values[family - UP]);
	}
}

void report_metrics(const struct lb_router *r, const struct lb_totals *t, struct buf *out)
{
	uint64_t totals[] = { t->connections, t->accepted, t->retries };

	for (int f = 0; f < FAMILIES; f++) {
		const char *name = families[f][0];

		buf_printf(out, "# HELP swarmbox_lb_%s %s.\n# TYPE swarmbox_lb_%s %s\n", name,
			   families[f][1], name, strstr(name, "_total") ? "counter" : "gauge");
		if (f < ERRORS)
			buf_printf(out, "swarmbox_lb_%s %" PRIu64 "\n", name, totals[f]);
		for (int i = LB_FINE + 1; f == ERRORS && i < LB_REASON_COUNT; i++)
			buf_printf(out, "swarmbox_lb_%s{reason=\"%s\"} %" PRIu64 "\n", name,
				   report_reasons[i].text, t->errors[i]);
		for (struct map_entry *e = map_first(&r->members); f > ERRORS && e; e = map_next(e))
			if (((const struct lb_member *)e->value)->pool)
				write_member_metric(e->value, f, out);
	}
}

/* ---- the access log ---- */

void report_request(const struct http_message *request, struct buf *out)
{
	struct slice host = message_find(request, "host");
	struct slice method = message_part(request, HTTP_METHOD);
	struct slice target = message_part(request, HTTP_TARGET);

	buf_printf(out, "%.*s ", SLICE_SHOWN(method));
	for (size_t i = 0; i < target.len && i < TARGET_SHOWN; i++) {
		uint8_t c = (uint8_t)target.data[i];

		if (c == '"' || c == '\\' || c > '~')
			buf_printf(out, "%%%X", c);
		else
			buf_add_char(out, (char)c);
	}
	buf_printf(out, " HTTP/%d.%d\n%.*s", request->version / 10, request->version % 10,
		   SLICE_SHOWN(host));
}

/* Writes the Common Log Format: httpd.apache.org/docs/2.4/logs.html#common */
static void write_common_line(const struct lb_access *a, const char *time, struct buf *out)
{
	struct slice rest = a->request.len ? a->request : SLICE("-"), line = slice_cut(&rest, '\n');
	int month = (time[5] - '0') * 10 + time[6] - '1';

	origin_add_address(a->from, 0, out);
	buf_printf(out, " - - [%.2s/%.3s/%.4s:%.8s +0000] \"%.*s\" %d %" PRIu64 "\n", time + 8,
		   &"JanFebMarAprMayJunJulAugSepOctNovDec"[3 * month], time, time + 11,
		   SLICE_ARGS(line), a->status, a->bytes);
}

void report_access(enum lb_log format, const struct lb_access *a, struct buf *out)
{
	struct slice host = a->request, line = slice_cut(&host, '\n');
	struct slice method = slice_cut(&line, ' '), target = slice_cut(&line, ' ');
	char time[TIME_TEXT_MAX], backend[REPORT_ADDRESS_MAX] = "";
	struct json_writer w;

	time_format(a->wall_ns / MS_NS * MS_NS, time);
	if (format == LB_LOG_COMMON) {
		write_common_line(a, time, out);
		return;
	}
	if (a->backend)
		report_address(a->backend->address, a->backend->port, backend);
	buf_printf(out, "{\"time\":\"%s\",\"client\":\"", time);
	origin_add_address(a->from, 0, out);
	buf_printf(out, "\",\"method\":\"%.*s\",\"target\":\"%.*s\",\"host\":", SLICE_ARGS(method),
		   SLICE_ARGS(target));
	json_begin(&w, out);
	json_write_string(&w, host);
	buf_printf(out, ",\"status\":%d,\"bytes\":%" PRIu64 ",\"duration_ms\":%" PRIu64
		   ",\"route\":\"%s\",\"backend\":\"%s\",\"tries\":%d,\"id\":\"%s\","
		   "\"error\":\"%s\"}\n", a->status, a->bytes, a->duration_ms, a->route,
		   backend, a->tries, a->id, report_reasons[a->reason].text);
}
