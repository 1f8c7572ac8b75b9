/* Implements page.h. The port has a server of its own, which knows no engine; applets/web/gate.h
 * decides about each request. */
#include <stdio.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/managing/page.h"
#include "applets/daemon/ports/ports.h"
#include "applets/manager/authority.h"
#include "applets/manager/state/state.h"
#include "applets/web/gate.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/log.h"
#include "io/sock.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/settings.h"

enum { INIT_S = 30 };

/* Unanswered requests. The rest of the connections, views and log streams is for other people. */
enum {
	SESSION_REQUESTS_MAX = 8,	/* of one browser, which opens six connections */
	PROGRAMS_REQUESTS_MAX = 150,	/* of all tokens: a blocking query for each service */
};

/* ---- requests ---- */

static int serves_everything(struct slice method, struct slice target)
{
	(void)method;
	(void)target;
	return 1;
}

/* Returns 0 if the login has used up its share. The table has a place for each connection. */
static int admit_request(struct page *p, uint64_t id, const struct web_login *login)
{
	int is_program = login->role == WEB_PROGRAM;
	int left = is_program ? PROGRAMS_REQUESTS_MAX : SESSION_REQUESTS_MAX;
	struct page_request *place = NULL;

	for (struct page_request *r = p->requests + SERVER_PUBLIC_MAX; r-- > p->requests;) {
		if (api_server_client(&p->server, r->id) < 0)
			place = r;
		else
			left -= is_program ? r->is_program : strcmp(r->login, login->hash) == 0;
	}
	if (!place || left <= 0)
		return 0;
	place->id = id;
	place->is_program = is_program;
	memcpy(place->login, login->hash, sizeof(place->login));
	return 1;
}

static struct leader_clock read_leader_clock(const struct page *p)
{
	return manager_leader_clock(p->managing->manager, clock_now_ms(), clock_wall_ns());
}

/* Without a leader the use is not stored: each request would wait for one. */
static void note_login_use(struct page *p, struct arena *a, const struct web_login *login)
{
	const struct manager *m = p->managing->manager;
	struct event ev = { .kind = EVENT_REQUEST };

	if (!web_login_is_use_due(login, read_leader_clock(p).now_ns) || !manager_is_ready(m))
		return;
	ev.request = (struct event_request){ api_server_draw(&p->server), SLICE("POST"),
		.target = slice_of(arena_printf(a, "/swarm/logins/%s/used", login->hash)) };
	daemon_deliver(p->queue, MANAGER, &ev);
}

/* Strangers reach this port, so the log limits the rate of these lines. */
static void log_refusal(const struct http_head *head, const struct gate_verdict *v)
{
	struct slice query = head->target, path = slice_cut(&query, '?');

	log_printf(LOG_INFO, "audit: %s %s: %.*s %.*s: refused with status %d",
		   v->login ? author_via_names[v->author.via] : "web page",
		   v->login ? v->login->name : "without a login", SLICE_SHOWN(head->method),
		   SLICE_SHOWN(path), v->reply.status);
}

static void pass_page_request(struct page *p, struct arena *a, struct event *ev,
			      const struct gate_verdict *v)
{
	if (!slice_has_prefix(v->target, "/v1/kv/"))	/* the store knows no authors */
		ev->request.target = author_mark(a, &v->author, v->target);
	if (slice_is(v->target, "/metrics"))
		p->metrics(p->context, &p->server, ev->request.id);
	else if (command_runs_wants(&ev->request))
		command_runs_take(&p->runs, &ev->request, &v->author);
	else if (v->is_change && slice_has_prefix(v->target, "/swarm/stacks/"))
		releases_take(&p->releases, &p->server, &ev->request);
	else
		daemon_deliver(p->queue, MANAGER, ev);
}

static void on_page_request(void *context, uint64_t id, const struct http_head *head,
			    struct slice body)
{
	struct page *p = context;
	struct gate_request r = { .cluster = state_cluster(manager_state(p->managing->manager)),
				  .head = head,
				  .hostname = p->config->node.hostname,
				  .clock = read_leader_clock(p) };
	struct gate_verdict v;
	struct arena a;

	arena_init(&a);
	entropy_fill(r.random, sizeof(r.random));
	gate_decide(&a, &r, &v);
	/* Logging in and out removes the request's own login. */
	if (!v.reply.status && !slice_has_prefix(v.target, "/swarm/logins/") &&
	    !admit_request(p, id, v.login)) {
		v.reply.status = 429;
		v.reply.body = SLICE("{\"message\":\"too many requests are open\"}\n");
	}
	if (v.reply.status >= 400)
		log_refusal(head, &v);
	if (v.reply.status) {
		api_server_reply(&p->server, id, &v.reply);
	} else {
		struct event ev = { .kind = EVENT_REQUEST, .request = { id, v.method, v.target,
				    SLICE("application/json"), body } };
		/* Each step of the manager may replace the stored login. */
		const struct web_login *login = model_copy(&a, &web_login_table, v.login);

		pass_page_request(p, &a, &ev, &v);
		note_login_use(p, &a, login);
	}
	arena_done(&a);
}

static void on_page_sent(void *context, uint64_t id)
{
	struct page *p = context;

	event_queue_sent(p->queue, id);
}

static void on_page_gone(void *context, uint64_t id)
{
	struct page *p = context;

	releases_gone(&p->releases, id);
	event_queue_gone(p->queue, id);
}

static void on_page_client(void *context, int fd)
{
	struct page *p = context;

	api_server_take(&p->server, fd);
}

/* ---- the port ---- */

/* Keeps the present certificate after an error. */
static int renew_page_cert(struct page *p, const struct cluster *c, struct arena *a,
			   struct errmsg *msg)
{
	const char *name = settings_of_swarm(&c->spec).web_cert;
	const struct payload *secret = !name ? NULL :
		state_find_name(manager_state(p->managing->manager), OBJECT_SECRET, name);
	int64_t now_s = clock_wall_ns() / SECOND_NS;
	uint8_t source[SHA256_LEN];
	struct site_cert *cert;
	struct buf pem;
	int err;

	if (name && !secret)
		return errmsg_set(msg, ERR_NOT_FOUND, "--web-cert: secret %s not found", name);
	sha256(slice_of(secret ? secret->meta.id :
			arena_printf(a, "%ju %jd", c->meta.version, now_s / CA_PAGE_S)), source);
	if (p->ports->page.site.cert && memcmp(source, p->cert_source, sizeof(source)) == 0)
		return 0;
	buf_init(&pem, SECRET_DATA_MAX);
	err = secret ? base64_decode(slice_of(secret->spec.data), &pem) :
		       authority_certify_page(c, &p->config->node, now_s, &pem, msg);
	if (err == 0)
		err = site_cert_new(buf_slice(&pem), buf_slice(&pem), &cert, msg);
	buf_wipe(&pem);
	if (err < 0)
		return errmsg_prefix(msg, err, "--web-cert");
	site_cert_free(p->ports->page.site.cert);
	p->ports->page.site.cert = cert;
	memcpy(p->cert_source, source, sizeof(source));
	return 0;
}

static void close_page_port(struct page *p)
{
	if (p->address[0])
		close(tls_port_stop(&p->ports->page));
	p->address[0] = '\0';
	site_cert_free(p->ports->page.site.cert);
	p->ports->page.site.cert = NULL;
}

static int open_page_port(struct page *p, const char *text, struct errmsg *msg)
{
	struct ip address;
	uint16_t port = 0;
	int fd = ip_parse_port(slice_of(text), &address, &port);

	if (fd == 0)
		fd = sock_listen_tcp(address, port, msg);
	if (fd < 0)
		return errmsg_prefix(msg, fd, "--web-addr %s", text);
	p->handler = (struct api_server_handler){ p, serves_everything, on_page_request,
						  on_page_sent, on_page_gone, NULL, NULL };
	if (!p->server.loop)
		api_server_init_public(&p->server, p->loop, &p->handler, SLICE(GATE_HEADERS));
	p->runs.loop = p->loop;
	p->runs.server = &p->server;
	p->runs.api_path = p->config->api_path;
	p->ports->page.accepted = on_page_client;
	p->ports->page.context = p;
	if (tls_port_start(&p->ports->page, p->loop, fd) < 0) {
		close(fd);
		return errmsg_set(msg, ERR_LIMIT, "too many descriptors");
	}
	snprintf(p->address, sizeof(p->address), "%s", text);
	ports_open_dual_stack(p->ports);
	log_printf(LOG_INFO, "web page: https://%s", text);
	return 0;
}

static void follow_port(struct page *p, const struct cluster *c, const char *address)
{
	struct errmsg msg = { "" };
	struct arena a;

	arena_init(&a);
	if (!address || (p->address[0] && strcmp(address, p->address) != 0))
		close_page_port(p);
	if (address && renew_page_cert(p, c, &a, &msg) == 0 && !p->address[0])
		(void)open_page_port(p, address, &msg);		/* msg has the error */
	if (msg.text[0] && strcmp(msg.text, p->why.text) != 0)
		log_printf(LOG_ERROR, "web page: %s", msg.text);
	p->why = msg;
	arena_done(&a);
}

/* A manager that has not been ready yet, or was removed, may still know revoked logins. */
void page_follow(struct page *p, int is_due)
{
	const struct cluster *c = p->managing->manager && p->process->announced ?
				  state_cluster(manager_state(p->managing->manager)) : NULL;
	struct settings set;

	if (!c || (!is_due && c->meta.version == p->version))
		return;
	if (!p->releases.managing)
		releases_start(&p->releases, p->loop, p->managing);
	/* At the daemon's start, only the settings of `init` are new. */
	const bool is_news = p->version || c->meta.created_at / SECOND_NS + INIT_S >
						   clock_wall_ns() / SECOND_NS;

	p->version = c->meta.version;
	set = settings_of_swarm(&c->spec);
	follow_port(p, c, p->config->node.error || !set.has_web ? NULL : set.web_address);
	for (struct page_request *r = p->requests; r < p->requests + SERVER_PUBLIC_MAX && r->id;
	     r++) {
		if (!web_login_find(&c->logins, r->login, read_leader_clock(p)))
			api_server_break(&p->server, r->id);
	}
	if (p->config->node.error || c->is_sealed)
		set.notify_url = NULL;
	alerter_follow(&p->alerter, &set, p->config->api_path, is_news);
}

void page_done(struct page *p)
{
	releases_done(&p->releases);
	command_runs_done(&p->runs);
	close_page_port(p);
	if (p->server.loop)
		api_server_done(&p->server);
	alerter_stop(&p->alerter);
}
