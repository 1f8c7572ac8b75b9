/* Implements report.h. Names of routes need no escapes: route.c has checked them. */
#include "applets/lb/report/report.h"
#include <inttypes.h>
#include <stdio.h>
#include "applets/lib/routes/request_log.h"
#include "base/timefmt.h"
#include "codec/json.h"

enum { TARGET_SHOWN = 1024, TEXT_SHOWN = 256 };	/* bytes in the log; the second of other texts */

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
	buf_printf(out, "],\"unserved\":%" PRIu64 ",\"duration_ms\":%" PRIu64 ",\"latency\":\"",
		   m->unserved, m->duration_ms);
	latency_build(&m->latency, out);
	buf_add_str(out, "\",\"backends\":[");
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
	LATENCY,
	UP,
	FAMILIES = 12
};

static const char *const families[FAMILIES][2] = {
	{ "connections", "Open connections of clients" },
	{ "connections_total", "Accepted connections" },
	{ "retries_total", "Requests sent to another backend" },
	{ "errors_total", "Refused or failed requests and connections" },
	{ "requests_total", "Finished requests" },
	{ "responses_total", "Responses by status" },
	{ "request_seconds_total", "Duration of the finished requests" },
	{ "response_seconds", "Time until the response began" },
	{ "backend_up", "1 if the backend works" },
	{ "backend_active", "Requests in progress" },
	{ "backend_requests_total", "Requests sent" },
	{ "backend_failures_total", "Requests that failed" },
};

static void write_member_latency(const struct lb_member *m, struct buf *out)
{
	static const char name[] = "swarmbox_lb_response_seconds";
	const char *route = m->route->set.name;
	uint64_t count = 0;

	for (int i = 0; i < LATENCY_BUCKETS; i++) {
		struct json_writer w;

		count += m->latency.counts[i];
		buf_printf(out, "%s_bucket{route=\"%s\",le=\"", name, route);
		json_begin(&w, out);
		if (i < LATENCY_BUCKETS - 1)
			json_write_nano(&w, latency_bounds_ms[i] * MS_NS);
		else
			buf_add_str(out, "+Inf");
		buf_printf(out, "\"} %" PRIu64 "\n", count);
	}
	buf_printf(out, "%s_sum{route=\"%s\"} %" PRIu64 ".%03u\n", name, route,
		   m->latency.sum_ms / 1000, (unsigned)(m->latency.sum_ms % 1000));
	buf_printf(out, "%s_count{route=\"%s\"} %" PRIu64 "\n", name, route, count);
}

static void write_member_metric(const struct lb_member *m, int family, struct buf *out)
{
	char start[ROUTE_NAME_MAX + 64], address[REPORT_ADDRESS_MAX];

	snprintf(start, sizeof(start), "swarmbox_lb_%s{route=\"%s\"", families[family][0],
		 m->route->set.name);
	if (family == REQUESTS)
		buf_printf(out, "%s} %" PRIu64 "\n", start, m->requests);
	if (family == LATENCY)
		write_member_latency(m, out);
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
		const char *type = strstr(name, "_total") ? "counter" : "gauge";

		buf_printf(out, "# HELP swarmbox_lb_%s %s.\n# TYPE swarmbox_lb_%s %s\n", name,
			   families[f][1], name, f == LATENCY ? "histogram" : type);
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

/* Appends a client's text in printable ASCII that needs no escapes between quotes. */
static void add_client_text(struct slice text, size_t max, struct buf *out)
{
	const size_t end = out->len + max;

	for (size_t i = 0; i < text.len && out->len < end; i++) {
		uint8_t c = (uint8_t)text.data[i];

		if (c == '"' || c == '\\' || c < ' ' || c > '~')
			buf_printf(out, "%%%02X", c);
		else
			buf_add_char(out, (char)c);
	}
}

/* Writes the Common Log Format: httpd.apache.org/docs/2.4/logs.html#common */
static void write_common_line(const struct lb_access *a, const struct http_message *request,
			      struct buf *out)
{
	char time[TIME_TEXT_MAX];

	time_format(a->wall_ns, time);
	const int month = (time[5] - '0') * 10 + time[6] - '1';

	origin_add_address(a->from, 0, out);
	buf_printf(out, " - - [%.2s/%.3s/%.4s:%.8s +0000] \"", time + 8,
		   &"JanFebMarAprMayJunJulAugSepOctNovDec"[3 * month], time, time + 11);
	if (a->target.len) {
		add_client_text(message_part(request, HTTP_METHOD), TEXT_SHOWN, out);
		buf_add_char(out, ' ');
		add_client_text(message_text_at(request, a->target), TARGET_SHOWN, out);
		buf_printf(out, " HTTP/%d.%d", request->version / 10, request->version % 10);
	} else {
		buf_add_char(out, '-');
	}
	buf_printf(out, "\" %d %" PRIu64 "\n", a->status, a->bytes);
}

static void add_client_member(const char *key, struct slice text, size_t max, struct buf *out)
{
	buf_printf(out, "\",\"%s\":\"", key);
	add_client_text(text, max, out);
}

void report_access(enum lb_log format, const struct lb_access *a, struct buf *out)
{
	const struct http_message *request = a->request ? a->request : &(struct http_message){};
	struct slice target = message_text_at(request, a->target);
	char backend[REPORT_ADDRESS_MAX] = "";

	if (format == LB_LOG_COMMON) {
		write_common_line(a, request, out);
		return;
	}
	if (format == LB_LOG_OFF)
		target.len = slice_find(target, '?');
	if (a->backend)
		report_address(a->backend->address, a->backend->port, backend);
	request_log_begin_entry(a->wall_ns, out);
	buf_add_str(out, ",\"client\":\"");
	origin_add_address(a->from, 0, out);
	add_client_member("method", message_part(request, HTTP_METHOD), TEXT_SHOWN, out);
	add_client_member("target", target, TARGET_SHOWN, out);
	add_client_member("host", message_text_at(request, a->host), TEXT_SHOWN, out);
	add_client_member("agent", message_find(request, "user-agent"), TEXT_SHOWN, out);
	buf_printf(out, "\",\"status\":%d,\"bytes\":%" PRIu64 ",\"duration_ms\":%" PRIu64
		   ",\"response_ms\":%" PRIu64 ",\"held_ms\":%" PRIu64 ",\"route\":\"%s\","
		   "\"backend\":\"%s\",\"tries\":%d,\"id\":\"%s\",\"error\":\"%s\"}\n", a->status,
		   a->bytes, a->duration_ms, a->response_ms, a->held_ms, a->route, backend,
		   a->tries, a->id, report_reasons[a->reason].text);
}
