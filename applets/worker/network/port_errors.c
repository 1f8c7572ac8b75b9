/* Published ports that lb cannot serve on this node, or serves from an outdated netmap: reports
 * them in the status of their tasks. See private.h. */
#include "applets/worker/private.h"
#include <string.h>
#include "base/mem.h"
#include "model/session.h"

/* Reports the tasks of this service; NULL: all tasks that have an error now. */
static void report_tasks(struct worker *w, const char *service_id)
{
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->state != TASK_RUNNING || !t->spec || !t->spec->service_id)
			continue;
		if (service_id ? strcmp(t->spec->service_id, service_id) == 0 :
		    port_errors_error(w, t, NULL) != NULL)
			task_changed(w, t);
	}
}

/* Reads lb's status of one port: a line of lb_status. */
static void take_port_status(struct worker *w, const struct json *port)
{
	struct slice protocol = json_string(json_get(port, "protocol"));
	struct slice error = json_string(json_get(port, "error"));
	const char *service = arena_str(&w->fx->arena, json_string(json_get(port, "service")));
	struct errmsg *why = NULL;
	uint64_t published, address = 0;
	char *key;

	if (json_to_u64(json_get(port, "published"), &published) < 0)
		return;
	(void)json_to_u64(json_get(port, "address"), &address);	/* usually absent */
	key = arena_printf(&w->fx->arena, "%s %.*s/%llu %x", service, SLICE_ARGS(protocol),
			   (unsigned long long)published, (unsigned)address);
	if (error.len) {
		why = mem_new(sizeof(*why));
		errmsg_set(why, 0, SESSION_PORT_CLOSED "%llu/%.*s is not served on this node: %.*s",
			   (unsigned long long)published, SLICE_ARGS(protocol), SLICE_ARGS(error));
	}
	if (!why && !map_find(&w->ports_errors, slice_of(key)))
		return;
	mem_free(why ? map_set(&w->ports_errors, slice_of(key), why) :
		 map_remove(&w->ports_errors, slice_of(key)));
	report_tasks(w, service);
}

void port_errors_done(struct worker *w)
{
	for (struct map_entry *e = map_first(&w->ports_errors); e; e = map_next(e))
		mem_free(e->value);
	map_done(&w->ports_errors);
}

void port_errors_status(struct worker *w, struct slice status, int whole)
{
	const struct json *port;

	if (whole && w->ports_errors.count) {
		report_tasks(w, NULL);
		port_errors_done(w);
	}
	while (status.len) {
		if (json_parse(&w->fx->arena, slice_cut(&status, '\n'), &port, NULL) == 0)
			take_port_status(w, port);
	}
}

/* Replaces the file when it has twice the size of the netmap, and after a failure. */
static void write_netmap(struct worker *w)
{
	struct effect_publish *x = &effects_add(w->fx, EFFECT_PUBLISH)->publish;
	struct buf *news = &w->plane.news, whole;

	x->name = SLICE("netmap.json");
	x->append = w->netmap_bytes &&
		    w->netmap_bytes + news->len <= 2 * w->plane.bytes + NETMAP_SPARE;
	buf_init(&whole, news->max);
	if (!x->append)
		data_plane_records(&w->plane, &whole);
	x->body = arena_copy(&w->fx->arena, buf_slice(x->append ? news : &whole));
	w->netmap_bytes = x->body.len + (x->append ? w->netmap_bytes : 0);
	buf_done(&whole);
	buf_done(news);
}

void port_errors_publish(struct worker *w)
{
	/* Until the netmap is complete, lb and dns keep the one of the last daemon. */
	if (!w->plane.known || !w->plane.news.len)
		return;
	w->netmap_new = 1;
	write_netmap(w);
}

void port_errors_retry(struct worker *w)
{
	if (w->netmap_retry_ms && w->now_ms >= w->netmap_retry_ms) {
		w->netmap_retry_ms = 0;
		write_netmap(w);
	} else if (w->netmap_retry_ms) {
		worker_retry_at(w, w->netmap_retry_ms);
	}
}

void port_errors_published(struct worker *w, struct slice why)
{
	int had = w->netmap_why.text[0] != '\0';

	if (why.len)
		problems_set(&w->problems, PROBLEM_NETMAP, NULL, arena_str(&w->fx->arena, why));
	else
		problems_clear(&w->problems, PROBLEM_NETMAP, NULL);
	if (why.len) {
		w->netmap_bytes = 0;
		w->netmap_retry_ms = w->now_ms + NETMAP_RETRY_MS;
		worker_retry_at(w, w->netmap_retry_ms);
	}
	if (had == (why.len > 0) && !(had && w->netmap_new))
		return;
	report_tasks(w, NULL);
	w->netmap_new = 0;
	w->netmap_why.text[0] = '\0';
	if (why.len)
		errmsg_set(&w->netmap_why, 0, "published ports still lead to old tasks: %.*s",
			   SLICE_ARGS(why));
	report_tasks(w, NULL);
}

const char *port_errors_error(const struct worker *w, const struct worker_task *t,
			      uint64_t *causes)
{
	struct slice service = slice_of(t->spec ? t->spec->service_id : NULL);
	const struct map_entry *e;

	if (!service.len)
		return NULL;
	if (w->netmap_why.text[0] && data_plane_has_ports(&w->plane, service.data))
		return w->netmap_why.text;
	e = map_from(&w->ports_errors, service);
	if (!e || !slice_has_prefix(e->key, service.data))
		return NULL;
	if (causes)
		*causes = CAUSE_PORT_CLOSED;
	return ((const struct errmsg *)e->value)->text;
}
