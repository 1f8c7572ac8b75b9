/*
 * Requests that the daemon itself answers, whatever the node's role: they reach neither the manager
 * nor the engine. See api.h.
 */
#include "applets/daemon/api/api.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/docker_socket.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/managing/disk.h"
#include "applets/daemon/managing/export.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/managing/page.h"
#include "applets/daemon/metrics/exporter.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/working/working.h"
#include "applets/swarm/health/commands.h"
#include "codec/json.h"
#include "applets/daemon/api/netview.h"
#include "applets/lib/engine/images/image_flush.h"
#include "applets/lib/engine/images/image_offer.h"
#include "io/log.h"

enum { TEXT_MAX = 2 * LOG_RECENT_MAX };

static void reply_text(struct local_api *l, uint64_t id, const char *type, const struct buf *text)
{
	const struct http_reply reply = { .status = 200, .content_type = slice_of(type),
					  .body = buf_slice(text) };

	api_server_reply(l->server, id, &reply);
}

static void send_log(struct local_api *l, uint64_t id, struct slice body)
{
	struct buf text;

	(void)body;
	buf_init(&text, TEXT_MAX);
	log_recent(&text);
	reply_text(l, id, "text/plain", &text);
	buf_done(&text);
}

static void send_level(struct local_api *l, uint64_t id, struct slice body)
{
	char place[FILE_PATH_MAX];
	struct json_writer w;
	struct buf text;

	(void)body;
	log_place(place, sizeof(place));
	buf_init(&text, 8 * FILE_PATH_MAX);
	json_begin(&w, &text);
	json_open_object(&w);
	json_put_str(&w, "Level", log_level_names[log_level_now()]);
	json_put_str(&w, "Place", place);
	json_close_object(&w);
	buf_add_char(&text, '\n');
	reply_text(l, id, "application/json", &text);
	buf_done(&text);
}

static void set_level(struct local_api *l, uint64_t id, struct slice body)
{
	const struct json *root = NULL;
	enum log_level level;
	struct arena a;
	int err;

	arena_init(&a);
	err = json_parse(&a, body, &root, NULL);
	if (err == 0)
		err = log_level_parse(json_string(json_get(root, "Level")), &level);
	arena_done(&a);
	if (err < 0) {
		daemon_refuse(l->server, id, 400, "Level must be error, warn, info or debug");
		return;
	}
	log_printf(LOG_INFO, "log level: %s", log_level_names[level]);
	log_set_level(level);
	send_level(l, id, body);
}

static void send_backup(struct local_api *l, uint64_t id, struct slice body)
{
	(void)body;
	if (backup_admit(l->backup, id) < 0)
		return;
	authors_note(l->authors, id, "backup", NULL);
	backup_request(l->backup, id);
}

static void send_page_status(struct local_api *l, uint64_t id, struct slice body)
{
	char address[IP_TEXT_MAX];
	struct json_writer w;
	struct buf text;

	(void)body;
	page_follow(l->page, 1);
	buf_init(&text, TEXT_MAX);
	json_begin(&w, &text);
	json_open_object(&w);
	json_put_str(&w, "Error", l->page->why.text);
	json_put_str(&w, "NodeAddr",
		     ip_format(address_ip(l->config->node.advertise_addr), address));
	json_close_object(&w);
	reply_text(l, id, "application/json", &text);
	buf_done(&text);
}

static void send_trial_alert(struct local_api *l, uint64_t id, struct slice body)
{
	(void)body;
	page_follow(l->page, 1);
	alerter_try(&l->page->alerter, id);
}

static void send_problems(struct local_api *l, uint64_t id, struct slice body)
{
	struct buf text;

	(void)body;
	buf_init(&text, 2 * PROBLEMS_TEXT_MAX);
	worker_problems(l->working->worker, &text);
	reply_text(l, id, "text/plain", &text);
	buf_done(&text);
}

static void send_own_metrics(struct local_api *l, uint64_t id, struct slice body)
{
	(void)body;
	exporter_request(l->exporter, l->server, id);
}

static void switch_docker_socket(struct local_api *l, uint64_t id, bool is_wanted)
{
	struct errmsg msg = { "" };
	int err = helpers_docker_socket(l->helpers, is_wanted, &msg);

	waiting_follow_socket(l->waiting);
	if (err < 0)
		daemon_refuse(l->server, id, 409, msg.text);
	else
		api_server_reply(l->server, id, &(struct http_reply){ .status = 200 });
}

static void take_socket_on(struct local_api *l, uint64_t id, struct slice body)
{
	(void)body;
	switch_docker_socket(l, id, true);
}

static void take_socket_off(struct local_api *l, uint64_t id, struct slice body)
{
	(void)body;
	switch_docker_socket(l, id, false);
}

static void answer_image_offer(void *context, uint64_t id, int err, const char *text)
{
	struct local_api *l = context;
	const struct http_reply reply = { .status = 200, .content_type = SLICE("application/json"),
					  .body = slice_of(text) };

	if (err < 0)
		daemon_refuse(l->server, id, err == ERR_INVALID ? 400 : 500, text);
	else
		api_server_reply(l->server, id, &reply);
}

static void take_image_offer(struct local_api *l, uint64_t id, struct slice body)
{
	jobs_offer(l->jobs, body, (struct jobs_client){ answer_image_offer, l, id });
}

static void take_image_flush(struct local_api *l, uint64_t id, struct slice body)
{
	jobs_flush(l->jobs, body, (struct jobs_client){ answer_image_offer, l, id });
}

static const struct local_route {
	const char *method, *path;
	void (*answer)(struct local_api *l, uint64_t id, struct slice body);
	int needs_node;	/* 1: not available while the node is locked, or in no swarm */
} routes[] = {
	{ "GET", EXPORT_PATH, send_backup, 1 },
	{ "GET", "/metrics", send_own_metrics, 1 },
	{ "GET", "/v1/problems", send_problems, 1 },
	{ "GET", "/v1/web", send_page_status, 1 },
	{ "POST", ALERTS_TRIAL_PATH, send_trial_alert, 1 },
	{ "POST", IMAGE_OFFER_PATH, take_image_offer, 1 },
	{ "POST", IMAGE_FLUSH_PATH, take_image_flush, 1 },
	{ "GET", "/v1/log", send_log, 0 },
	{ "GET", "/v1/log/level", send_level, 0 },
	{ "PUT", "/v1/log/level", set_level, 0 },
	{ "POST", DOCKER_SOCKET_ROUTE "/on", take_socket_on, 0 },
	{ "POST", DOCKER_SOCKET_ROUTE "/off", take_socket_off, 0 },
};

static const struct local_route *find_route(struct slice method, struct slice target)
{
	for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
		if (slice_is(method, routes[i].method) && slice_is(target, routes[i].path))
			return &routes[i];
	}
	return NULL;
}

int local_serves(struct slice method, struct slice target)
{
	if (find_route(method, target) || worker_serves(method, target))
		return 1;
	int serves = managing_serves(method, target);

	return serves ? serves : netview_kind(method, target) != NETVIEW_NONE;
}

int local_request(struct local_api *l, uint64_t id, const struct http_head *head, struct slice body)
{
	const struct local_route *r = find_route(head->method, head->target);

	if (!r || (r->needs_node && !l->queue->began))
		return 0;
	r->answer(l, id, body);
	return 1;
}
