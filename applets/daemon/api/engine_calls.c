/*
 * Calls to the engine for requests that manager and engine answer together (api_adds_engine). The
 * engine is asked first, and the manager gets its answer as the body of the request. The answers
 * that mention networks are translated (netview.h). See api.h.
 */
#include "applets/daemon/api/api.h"
#include "applets/daemon/api/nameview.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/processes/standby.h"
#include "applets/daemon/working/dns_settings.h"
#include "applets/daemon/working/working.h"
#include "base/mem.h"
#include "applets/lib/engine/images/image.h"
#include "applets/daemon/api/netview.h"
#include "http/url.h"
#include "io/log.h"

enum {
	ASK_MS = 2000, /* a hung engine: then the manager answers alone */
	NEEDED_MS = 50000, /* for an answer without which the manager has none */
	OUTAGE_MS = 15000, /* as long as our own client waits for a registry */
	REMOVAL_LOOK_MS = 50,
	LIST_MAX = 8 << 20, /* some thousand networks or containers */
};

/* What becomes of the engine's answer. */
enum question_use {
	USE_AS_BODY, /* of the request to the manager */
	USE_AS_FACT, /* in the target of that request (netview_with_fact) */
	USE_AS_ANSWER, /* for the client */
	USE_AS_VERSIONS, /* of the engine's API, for the requests that follow a ping */
	USE_AS_LOOKUP, /* for the client; a failure counts for its next update (lookups.h) */
	USE_AS_OUTAGE, /* a lookup that the client has omitted; it counts for this update */
	USE_AS_RIVAL, /* a local container or volume comes before that of `reach` */
	USE_AS_RIVALS, /* likewise, for the names in a new container's body */
};

/* A connection of the server has at most one question, and a descriptor for the engine is reserved
 * for each connection. So the server's limit and its quotas also bound the questions. */
struct engine_question {
	struct engine_question *next;
	uint64_t id; /* of the request */
	struct arena arena;
	enum question_use use;
	struct slice method, target, type, body; /* of the request; in the arena */
	struct slice asked; /* the engine's target; likewise */
	struct slice headers; /* for the engine; likewise */
	struct slice in_outage; /* then replaces `target`; likewise */
	struct slice refusal; /* the answer to a lookup with the login; likewise */
	int refusal_status;
	struct engine_route reach;
	struct engine_calls *timed_by; /* set while `timer` is in use */
	struct loop_timer timer;
	uint64_t version, looks; /* the volume's before its removal; how often we have looked */
};

static struct engine_question **find_engine_question(struct engine_calls *c, uint64_t id)
{
	struct engine_question **at = &c->questions;

	while (*at && (*at)->id != id)
		at = &(*at)->next;
	return at;
}

static struct engine_question *unlink_question(struct engine_question **at)
{
	struct engine_question *q = *at;

	*at = q->next;
	return q;
}

static void free_question(struct engine_question *q)
{
	if (q->timed_by)
		loop_timer_clear(q->timed_by->loop, &q->timer);
	arena_done(&q->arena);
	mem_free(q);
}

static void ask_for_answer(struct engine_calls *c, uint64_t id, const struct http_head *head);

/* Without an answer, the engine gets the request itself: its answer may be too long for us. */
static void answer_from_engine(struct engine_calls *c, struct engine_question *q, int status,
			       struct slice body)
{
	const struct netview view = engine_calls_view(c->working, &q->arena, 1);
	struct http_reply reply = { .status = status, .content_type = SLICE("application/json") };

	if (!status) {
		api_server_pass(c->server, q->id);
		return;
	}
	const struct slice again = status == 404 ? netview_whole_id(&view, q->target) : SLICE("");

	if (again.len) {
		ask_for_answer(c, q->id,
			       &(struct http_head){ .method = q->method, .target = again });
		return;
	}
	reply.body = netview_answer(&view, q->target, body, &reply.status);
	api_server_reply(c->server, q->id, &reply);
}

static void answer_lookup(struct engine_calls *c, struct engine_question *q, int status,
			  struct slice body)
{
	const struct http_reply reply = { .status = status,
					  .content_type = SLICE("application/json"),
					  .body = body };

	lookups_end(&c->lookups, lookups_image(&q->arena, q->method, q->target), status,
		    loop_now_ms(c->loop));
	if (status)
		api_server_reply(c->server, q->id, &reply);
	else
		daemon_refuse(c->server, q->id, 503, "this host's engine does not answer");
}

static void learn_engine_versions(struct engine_calls *c, struct arena *a, int status,
				  struct slice body)
{
	struct errmsg ignored = { "" };
	struct docker_versions v;

	if (status == 200 && docker_version_parse(a, body, &v, &ignored) == 0)
		clients_versions(c->server, &(struct effect_engine_versions){ v.lowest, v.highest,
									      v.is_podman });
}

/* Spares most requests the list of names. */
static int may_name_container(struct slice target)
{
	return memmem(target.data, target.len, "container", strlen("container")) ||
	       memmem(target.data, target.len, "connect", strlen("connect"));
}

/* locals: as in struct engine_routing_origin. */
static struct engine_route find_request_reach(struct engine_calls *c, struct arena *a,
				       const struct http_head *head, struct slice body,
				       struct slice locals)
{
	struct engine_routing_origin origin = { .body = body, .locals = locals };

	if (may_name_container(head->target))
		origin.names = engine_calls_view(c->working, a, 0).names;
	return managing_reach(c->managing, a, head, origin);
}

static struct engine_route reach_anew(struct engine_calls *c, struct engine_question *q,
				      struct slice list)
{
	const struct http_head head = { .method = q->method, .target = q->target };

	return find_request_reach(c, &q->arena, &head, q->body, list);
}

/* The engine's part of an answer: the manager's turn. */
static void continue_with_manager(struct engine_calls *c, struct engine_question *q, int status,
				  struct slice body)
{
	const struct netview view = engine_calls_view(c->working, &q->arena, 0);
	struct event ev = { .kind = EVENT_REQUEST };

	ev.request = (struct event_request){ .id = q->id,
					     .method = q->method,
					     .target = q->target,
					     .type = q->type,
					     .body = q->body };
	if (q->use == USE_AS_VERSIONS)
		learn_engine_versions(c, &q->arena, status, body);
	else if (q->use == USE_AS_OUTAGE)
		ev.request.target = lookups_is_outage(status) ? q->in_outage : q->target;
	else if (q->use == USE_AS_FACT)
		ev.request.target = netview_with_fact(&view, q->target, q->asked, body);
	else if (!status || body.len > LIST_MAX)
		log_printf(LOG_WARNING, "the answer to %.*s lacks the engine's part: %s",
			   SLICE_ARGS(q->target),
			   status ? "it is too long" : "the engine does not answer");
	else if (netview_kind(q->method, q->target) == NETVIEW_CONTAINERS)
		ev.request.body = netview_answer(&view, q->target, body, &status);
	else if (netview_kind(q->method, q->target) == NETVIEW_NETWORK)
		ev.request.body = nameview_answer(&view, body);
	else
		ev.request.body = body;
	if (q->use == USE_AS_BODY && slice_has_prefix(q->asked, "/info"))
		ev.request.body =
			dns_settings_add_bindings(c->config->run_dir, &q->arena, ev.request.body);
	c->resume(c->context, &ev);
}

static int is_own_engine(const struct engine_calls *c, const struct engine_route *r)
{
	return slice_is(slice_of(r->node_id), c->config->node.node_id);
}

static void pass_to_own_engine(struct engine_calls *c, const struct engine_question *q,
			       struct slice target)
{
	if (netview_kind(q->method, target) == NETVIEW_CONTAINER)
		ask_for_answer(c, q->id,
			       &(struct http_head){ .method = q->method, .target = target });
	else
		api_server_pass_to(c->server, q->id, target, -1);
}

static void pass_to_passage(struct engine_calls *c, const struct engine_question *q)
{
	const struct slice fed = engine_proxy_fed_command(q->method, q->target);
	const int client = api_server_client(c->server, q->id);
	const int other = fed.len ? engine_proxy_open_feed(&c->proxy, fed, client) :
				    engine_proxy_open(&c->proxy, &q->reach, client);

	if (other < 0)
		daemon_refuse(c->server, q->id, 503, "too many connections are open: try again");
	else
		api_server_pass_to(c->server, q->id,
				   fed.len ? q->target : slice_of(q->reach.target), other);
}

/* The engine also finds a container by the start of its id, which may be a name such as "db". */
static int has_local_rival(struct engine_question *q, int status, struct slice body)
{
	const struct json *found;

	if (status != 200 || json_parse(&q->arena, body, &found, NULL) < 0)
		return 0;
	const char *name = json_text(&q->arena, found, "Name");

	return !q->reach.is_name || strcmp(name + (*name == '/'), q->reach.word) == 0;
}

static void note_engine_action(struct engine_calls *c, const struct engine_question *q)
{
	const struct engine_route *r = &q->reach;

	if (r->action)
		authors_note(c->authors, q->id, r->action, r->object_id);
}

/* Returns 1 if what this engine has found under the client's word is the swarm's own. */
static int is_swarms_object(struct engine_question *q, struct slice body)
{
	const struct json *found = NULL;

	(void)json_parse(&q->arena, body, &found, NULL); /* else it has no id */
	const char *id = json_text(&q->arena, found, "Id");

	return q->reach.volume || (*id && strstr(q->reach.target, id));
}

static void pass_to_tasks_engine(struct engine_calls *c, const struct engine_question *q)
{
	note_engine_action(c, q);
	if (is_own_engine(c, &q->reach))
		pass_to_own_engine(c, q, slice_of(q->reach.target));
	else
		pass_to_passage(c, q);
}

static void choose_container(struct engine_calls *c, struct engine_question *q, int status,
			     struct slice body)
{
	const struct engine_route *r = &q->reach;

	if (r->volume ? status != 404 : r->word && has_local_rival(q, status, body)) {
		if (is_swarms_object(q, body))
			note_engine_action(c, q);
		pass_to_own_engine(c, q, q->target);
		return;
	}
	if (r->refusal)
		daemon_refuse(c->server, q->id, 409, r->refusal);
	else if (r->is_name && !status && engine_client_is_timeout(&c->engine))
		daemon_refuse(c->server, q->id, 503,
			      "this host's engine does not answer: use the container's id");
	else
		pass_to_tasks_engine(c, q);
}

/* Docker's clients expect that the volume is gone when they get their answer. */
static void await_volume_removal(struct loop_timer *timer)
{
	struct engine_question *q = timer->context;
	struct engine_calls *c = q->timed_by;
	const struct volume *v = reach_anew(c, q, SLICE("")).volume;
	const struct volume_holder *h = volume_holder(v, q->reach.node_id);

	if (h && (h->standing == HOLDER_DOOMED || v->meta.version == q->version) &&
	    ++q->looks < NEEDED_MS / REMOVAL_LOOK_MS) {
		loop_timer_set(c->loop, timer, loop_now_ms(c->loop) + REMOVAL_LOOK_MS);
		return;
	}
	q = unlink_question(find_engine_question(c, q->id));
	if (h)
		daemon_refuse(c->server, q->id, 409,
			      arena_printf(&q->arena, "%s remains on %s: %s", v->name, h->host,
					   h->err ? h->err : "see 'swarmbox volume ls'"));
	else
		api_server_reply(c->server, q->id, &(struct http_reply){ .status = 204 });
	free_question(q);
}

int engine_calls_take_reply(struct engine_calls *c, const struct effect_reply *x)
{
	struct engine_question *q = *find_engine_question(c, x->to.id);

	if (q && x->status < 300)
		await_volume_removal(&q->timer);
	else
		engine_calls_gone(c, x->to.id);
	return q && x->status < 300;
}

/* Docker's ?force only ignores a missing volume, so it must not become the swarm's. */
static void remove_far_volume(struct engine_calls *c, struct engine_question *q)
{
	q->timed_by = c;
	q->timer = (struct loop_timer){ .call = await_volume_removal, .context = q };
	q->asked = slice_of(arena_printf(&q->arena, "/swarm%.*s", SLICE_ARGS(q->asked)));
	c->resume(c->context, &(struct event){ .kind = EVENT_REQUEST,
					       .request = { q->id, q->method, q->asked } });
}

static void continue_creation(struct engine_calls *c, struct engine_question *q,
			      struct engine_route r)
{
	struct event_request request = { q->id, q->method, q->target, NETVIEW_REWRITTEN, r.body };

	if (r.refusal)
		daemon_refuse(c->server, q->id, 409, r.refusal);
	else
		c->resume(c->context, &(struct event){ .kind = EVENT_REQUEST, .request = request });
}

/* Returns 1 if a lookup that has failed with a login gets its try without. */
static int repeat_without_login(struct engine_calls *c, struct engine_question *q, int status,
				struct slice body)
{
	if (q->use != USE_AS_LOOKUP || !q->headers.len || q->refusal_status || status == 200 ||
	    !image_may_blame_login(status))
		return 0;
	q->refusal_status = status;
	q->refusal = arena_copy(&q->arena, body);
	engine_client_call(&c->engine, &(struct engine_client_request){
		.id = q->id, .method = SLICE("GET"), .target = q->asked });
	return 1;
}

static void on_question_reply(void *context, uint64_t id, int status, struct slice body,
			      const char *why)
{
	struct engine_calls *c = context;
	struct engine_question **at = find_engine_question(c, id), *q;

	(void)why;
	if (!*at || repeat_without_login(c, *at, status, body))
		return;
	if ((*at)->reach.volume && status == 404 && slice_is((*at)->method, "DELETE")) {
		remove_far_volume(c, *at);
		return;
	}
	q = unlink_question(at);
	if (q->use == USE_AS_RIVAL)
		choose_container(c, q, status, body);
	else if (q->use == USE_AS_RIVALS)
		continue_creation(c, q, reach_anew(c, q, body));
	else if (q->refusal_status && status != 200)
		answer_lookup(c, q, q->refusal_status, q->refusal);
	else if (q->use == USE_AS_LOOKUP)
		answer_lookup(c, q, status, body);
	else if (q->use == USE_AS_ANSWER)
		answer_from_engine(c, q, status, body);
	else
		continue_with_manager(c, q, status, body);
	free_question(q);
}

void engine_calls_begin(struct engine_calls *c)
{
	c->handler = (struct engine_client_handler){ c, on_question_reply, NULL };
	engine_client_init(&c->engine, c->loop, &c->handler, c->config->engine_path);
	c->proxy = (struct engine_proxy){ .loop = c->loop, .server = c->server, .queue = c->queue };
}

void engine_calls_end(struct engine_calls *c)
{
	engine_client_done(&c->engine);
	engine_proxy_close_all(&c->proxy);
	while (c->questions)
		free_question(unlink_question(&c->questions));
}

static struct engine_question *new_question(uint64_t id, const struct http_head *head)
{
	struct engine_question *q = mem_new(sizeof(*q));

	q->id = id;
	arena_init(&q->arena);
	q->target = arena_copy(&q->arena, head->target);
	q->method = arena_copy(&q->arena, head->method);
	q->type = arena_copy(&q->arena, http_head_find(head, "Content-Type"));
	return q;
}

/* Takes over q. */
static void send_question(struct engine_calls *c, struct engine_question *q, uint64_t timeout_ms)
{
	q->next = c->questions;
	c->questions = q;
	engine_client_call(&c->engine,
			   &(struct engine_client_request){
				   .id = q->id,
				   .method = q->use == USE_AS_BODY ? q->method : SLICE("GET"),
				   .target = q->asked,
				   .headers = q->headers,
				   .timeout_ms = timeout_ms });
}

/* Sets q->asked. Returns 0 if the request needs no question. */
static int find_question_for(struct engine_calls *c, struct engine_question *q, struct slice body)
{
	enum netview_kind kind = netview_kind(q->method, q->target);
	struct netview view = { .arena = &q->arena };

	/* No worker follows the engine yet, and the client is about to choose its version. */
	if (!c->queue->began &&
	    standby_is_below(q->target, (const char *const[]){ "_ping", NULL })) {
		q->use = USE_AS_VERSIONS;
		q->asked = SLICE("/version");
		return 1;
	}
	if (kind != NETVIEW_NONE || slice_is(q->method, "DELETE"))
		view = engine_calls_view(c->working, &q->arena, 0);
	/* Only a manager has a part in these answers. */
	if (!c->managing->manager &&
	    (!slice_is(q->method, "GET") || kind == NETVIEW_NETWORK || kind == NETVIEW_NETWORKS))
		return 0;
	if (managing_adds_engine(&q->arena, q->method, q->target, &q->asked)) {
		if (kind == NETVIEW_NETWORK || kind == NETVIEW_CONTAINERS)
			q->asked = netview_target(&view, q->asked);
		return !c->node->dir.locked || slice_has_prefix(q->asked, "/info") ||
		       slice_has_prefix(q->asked, "/version");
	}
	q->use = USE_AS_FACT;
	q->asked = netview_question(&view, q->method, q->target, body);
	if (q->asked.len)
		q->body = arena_copy(&q->arena, body);
	return q->asked.len > 0;
}

int engine_calls_ask(struct engine_calls *c, uint64_t id, const struct http_head *head,
		     struct slice body)
{
	struct engine_question *q;
	int is_needed;

	if (slice_has_prefix(head->target, "/v1/kv/")) /* the most frequent requests */
		return 0;
	if (netview_kind(head->method, head->target) != NETVIEW_NONE &&
	    managing_serves(head->method, head->target) == 0) {
		if (c->node->dir.locked)
			return 0;
		engine_calls_pass(c, id);
		return 1;
	}
	q = new_question(id, head);
	const struct engine_route r = find_request_reach(c, &q->arena, head, body, SLICE(""));

	if (r.body.len && (r.word || r.refusal)) {
		q->use = USE_AS_RIVALS;
		q->body = arena_copy(&q->arena, body);
		q->asked = SLICE("/containers/json?all=1");
	} else if (!find_question_for(c, q, body)) {
		free_question(q);
		return 0;
	}
	is_needed = q->use == USE_AS_BODY &&
		    (!slice_is(q->method, "GET") || slice_has_prefix(q->asked, "/containers/"));
	send_question(c, q, is_needed || q->use == USE_AS_RIVALS ? NEEDED_MS : ASK_MS);
	return 1;
}

/* Takes over q. The engine waits for the registry as long as it likes. */
static void ask_for_lookup(struct engine_calls *c, struct engine_question *q,
			   const struct http_head *head)
{
	const struct slice login = http_head_find(head, "X-Registry-Auth");
	struct buf target;

	q->use = USE_AS_LOOKUP;
	lookups_begin(&c->lookups, lookups_image(&q->arena, q->method, q->target),
		      loop_now_ms(c->loop));
	buf_init(&target, HTTP_SERVE_HIJACK_MAX);
	api_server_fit_target(c->server, head->target, &target);
	q->asked = arena_copy(&q->arena, buf_slice(&target));
	buf_done(&target);
	if (login.len)
		q->headers = slice_of(
			arena_printf(&q->arena, "X-Registry-Auth: %.*s\r\n", SLICE_ARGS(login)));
	send_question(c, q, 0);
}

/* Without the client's login it asks with the service's, which the update then repeats. */
int engine_calls_look_up(struct engine_calls *c, const struct http_head *head,
			 const struct event_request *r)
{
	const struct slice service =
		lookups_omitted(head->method, head->target, http_head_find(head, "User-Agent"));
	const struct slice given = http_head_find(head, "X-Registry-Auth");
	const char *login = NULL;

	if (!service.len || !c->managing->manager)
		return 0;
	struct engine_question *q = new_question(r->id, head);
	struct arena *a = &q->arena;
	const char *image = managing_unpinned(c->managing, a, service, r->body, &login);

	if (!image) {
		free_question(q);
		return 0;
	}
	const struct docker_request lookup =
		image_manifest_request(a, image, given.len ? arena_str(a, given) : login);
	struct buf target;

	buf_init(&target, JSON_TEXT_MAX);
	buf_printf(&target, "%.*s&unresolved=%s", SLICE_ARGS(r->target), docker_escape(a, image));
	if (login && !given.len) {
		buf_add_str(&target, "&registryAuth=");
		http_url_encode(&target, slice_of(login));
	}
	q->use = USE_AS_OUTAGE;
	q->in_outage = arena_copy(a, buf_slice(&target));
	q->target = arena_copy(a, r->target);
	q->body = arena_copy(a, r->body);
	q->asked = slice_of(lookup.target);
	q->headers = lookup.headers;
	buf_wipe(&target);
	send_question(c, q, OUTAGE_MS);
	return 1;
}

static void start_feed(struct loop_timer *timer)
{
	struct engine_question *q = timer->context;

	pass_to_passage(q->timed_by, unlink_question(find_engine_question(q->timed_by, q->id)));
	free_question(q);
}

/* Takes over q. The server can pass a request on only after it has noted that we hold it. */
static void hold_feed(struct engine_calls *c, struct engine_question *q)
{
	q->next = c->questions;
	c->questions = q;
	q->timed_by = c;
	q->timer = (struct loop_timer){ .call = start_feed, .context = q };
	loop_timer_set(c->loop, &q->timer, loop_now_ms(c->loop));
}

/* A relay would end the connection, and with it the requests that follow (lib/cli/prefetch.h). */
static int is_image_inspection(const struct http_head *head)
{
	const struct slice target = head->target, end = SLICE("/json");

	return slice_is(head->method, "GET") && slice_has_prefix(target, "/images/") &&
	       !slice_is(target, "/images/json") &&
	       slice_equal(slice_skip(target, target.len - end.len), end);
}

int engine_calls_hold(struct engine_calls *c, uint64_t id, const struct http_head *head)
{
	if (slice_has_prefix(head->target, "/v1/kv/"))
		return 0;
	if (is_image_inspection(head)) {
		ask_for_answer(c, id, head);
		return 1;
	}
	struct engine_question *q = new_question(id, head);
	struct engine_route *r = &q->reach;

	if (c->managing->manager && engine_proxy_fed_command(q->method, q->target).len) {
		hold_feed(c, q);
		return 1;
	}
	if (c->managing->manager && lookups_image(&q->arena, q->method, q->target)) {
		ask_for_lookup(c, q, head);
		return 1;
	}
	*r = find_request_reach(c, &q->arena, head, SLICE(""), SLICE(""));
	const struct proxied_exec *exec =
		r->exec ? engine_proxy_find_exec(&c->proxy, r->exec) : NULL;

	if (exec)
		r->node_id = arena_str(&q->arena, slice_of(exec->node_id));
	/* Docker's client would take a command that still runs for a success. */
	if (exec && exec->is_cut)
		r->refusal = "the output is incomplete: the connection to the task's node broke";
	if (!r->refusal && (!r->node_id || (r->word && !r->is_name && is_own_engine(c, r)))) {
		note_engine_action(c, q);
		free_question(q);
		return 0;
	}
	q->use = USE_AS_RIVAL;
	q->asked = slice_of(r->word ? arena_printf(&q->arena, "/containers/%s/json", r->word) :
				      "/_ping");
	if (r->volume) {
		q->asked = slice_of(arena_printf(&q->arena, "/volumes/%s", r->volume->name));
		q->version = r->volume->meta.version;
	}
	send_question(c, q, r->is_name || r->volume ? NEEDED_MS : ASK_MS);
	return 1;
}

void engine_calls_pass(struct engine_calls *c, uint64_t id)
{
	enum netview_kind kind = NETVIEW_NONE;
	struct http_head head;

	if (c->queue->began && api_server_head(c->server, id, &head) == 0)
		kind = netview_kind(head.method, head.target);
	if (kind == NETVIEW_EVENTS) {
		event_merge_open(c->events,
				 &(struct effect_reply){ .to.id = id, .status = API_ALL_EVENTS });
		return;
	}
	if (kind == NETVIEW_NONE) {
		api_server_pass(c->server, id);
		return;
	}
	ask_for_answer(c, id, &head);
}

static void ask_for_answer(struct engine_calls *c, uint64_t id, const struct http_head *head)
{
	struct engine_question *q = new_question(id, head);
	const struct netview view = engine_calls_view(c->working, &q->arena, 0);
	struct buf target;

	q->use = USE_AS_ANSWER;
	buf_init(&target, HTTP_SERVE_HIJACK_MAX);
	api_server_fit_target(c->server, head->target, &target);
	q->asked = netview_target(&view, arena_copy(&q->arena, buf_slice(&target)));
	buf_done(&target);
	send_question(c, q, 0);
}

void engine_calls_gone(struct engine_calls *c, uint64_t id)
{
	struct engine_question **at = find_engine_question(c, id);

	if (!*at)
		return;
	engine_client_cancel(&c->engine, id);
	free_question(unlink_question(at));
}
