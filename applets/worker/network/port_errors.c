/* Published ports that lb cannot serve on this node, or serves from an outdated netmap: reports
 * them in the status of their tasks. See kernel.h. */
#include "applets/worker/network/kernel.h"
#include <string.h>
#include "base/mem.h"
#include "applets/lib/model/session.h"

enum {
	NETMAP_RETRY_MS = 1000,
	NETMAP_SPARE = 64 * 1024,	/* a file of this size is never too large */
};

/* Reports the tasks of this service; NULL: all tasks that have an error now. */
static void report_tasks(struct port_errors *ports, const char *service_id)
{
	for (struct map_entry *e = map_first(&ports->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->state != TASK_RUNNING || !t->spec || !t->spec->service_id)
			continue;
		if (service_id ? strcmp(t->spec->service_id, service_id) == 0 :
		    port_errors_error(ports, t, NULL) != NULL)
			task_changed(ports->tasks, t);
	}
}

/* Reads lb's status of one port: a line of lb_status. */
static void take_port_status(struct port_errors *ports, const struct json *port)
{
	struct slice protocol = json_string(json_get(port, "protocol"));
	struct slice error = json_string(json_get(port, "error"));
	const char *service = arena_str(ports->step->arena, json_string(json_get(port, "service")));
	struct errmsg *why = NULL;
	struct slice address = json_string(json_get(port, "address"));
	uint64_t published, family = 0;
	char *key;

	if (json_to_u64(json_get(port, "published"), &published) < 0)
		return;
	(void)json_to_u64(json_get(port, "family"), &family);	/* usually absent */
	key = arena_printf(ports->step->arena, "%s %.*s/%llu %u %.*s", service,
			   SLICE_ARGS(protocol), (unsigned long long)published, (unsigned)family,
			   SLICE_ARGS(address));
	if (error.len) {
		why = mem_new(sizeof(*why));
		errmsg_set(why, 0, SESSION_PORT_CLOSED "%llu/%.*s is not served on this node: %.*s",
			   (unsigned long long)published, SLICE_ARGS(protocol), SLICE_ARGS(error));
	}
	if (!why && !map_find(&ports->errors, slice_of(key)))
		return;
	mem_free(why ? map_set(&ports->errors, slice_of(key), why) :
		 map_remove(&ports->errors, slice_of(key)));
	report_tasks(ports, service);
}

void port_errors_done(struct port_errors *ports)
{
	map_done_with_values(&ports->errors);
}

void port_errors_status(struct port_errors *ports, struct slice status, int whole)
{
	const struct json *port;

	if (whole && ports->errors.count) {
		report_tasks(ports, NULL);
		port_errors_done(ports);
	}
	while (status.len) {
		if (json_parse(ports->step->arena, slice_cut(&status, '\n'), &port, NULL) == 0)
			take_port_status(ports, port);
	}
}

/* Replaces the file when it has twice the size of the netmap, and after a failure. */
static void write_netmap(struct port_errors *ports)
{
	struct effect_publish *x = &effects_add(ports->step->fx, EFFECT_PUBLISH)->publish;
	struct buf *news = &ports->plane->news, whole;

	x->name = SLICE("netmap.json");
	x->append = ports->netmap_bytes &&
		    ports->netmap_bytes + news->len <= 2 * ports->plane->bytes + NETMAP_SPARE;
	buf_init(&whole, news->max);
	if (!x->append)
		data_plane_records(ports->plane, &whole);
	x->body = arena_copy(ports->step->arena, buf_slice(x->append ? news : &whole));
	ports->netmap_bytes = x->body.len + (x->append ? ports->netmap_bytes : 0);
	buf_done(&whole);
	buf_done(news);
}

void port_errors_publish(struct port_errors *ports)
{
	/* Until the netmap is complete, lb and dns keep the one of the last daemon. */
	if (!ports->plane->known || !ports->plane->news.len)
		return;
	ports->netmap_new = 1;
	write_netmap(ports);
}

void port_errors_retry(struct port_errors *ports)
{
	if (ports->netmap_retry_ms && ports->step->now_ms >= ports->netmap_retry_ms) {
		ports->netmap_retry_ms = 0;
		write_netmap(ports);
	} else if (ports->netmap_retry_ms) {
		worker_retry_at(ports->step, ports->netmap_retry_ms);
	}
}

void port_errors_published(struct port_errors *ports, struct slice why)
{
	int had = ports->netmap_why.text[0] != '\0';

	if (why.len)
		problems_set(&ports->step->problems, PROBLEM_NETMAP, NULL,
			     arena_str(ports->step->arena, why));
	else
		problems_clear(&ports->step->problems, PROBLEM_NETMAP, NULL);
	if (why.len) {
		ports->netmap_bytes = 0;
		ports->netmap_retry_ms = ports->step->now_ms + NETMAP_RETRY_MS;
		worker_retry_at(ports->step, ports->netmap_retry_ms);
	}
	if (had == (why.len > 0) && !(had && ports->netmap_new))
		return;
	report_tasks(ports, NULL);
	ports->netmap_new = 0;
	ports->netmap_why.text[0] = '\0';
	if (why.len)
		errmsg_set(&ports->netmap_why, 0, "published ports still lead to old tasks: %.*s",
			   SLICE_ARGS(why));
	report_tasks(ports, NULL);
}

const char *port_errors_error(const struct port_errors *ports, const struct worker_task *t,
			      uint64_t *causes)
{
	struct slice service = slice_of(t->spec ? t->spec->service_id : NULL);
	const struct map_entry *e;

	if (!service.len)
		return NULL;
	if (ports->netmap_why.text[0] && data_plane_has_ports(ports->plane, service.data))
		return ports->netmap_why.text;
	e = map_from(&ports->errors, service);
	if (!e || !slice_has_prefix(e->key, service.data))
		return NULL;
	if (causes)
		*causes = CAUSE_PORT_CLOSED;
	return ((const struct errmsg *)e->value)->text;
}
