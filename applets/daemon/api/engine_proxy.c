/* Implements engine_proxy.h. The manager may reply during a call to it. So replies only change a
 * proxied request's fields, and its timer does the rest. */
#include "applets/daemon/api/engine_proxy.h"
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/lib/cli/feed.h"
#include "applets/daemon/events/events.h"
#include "base/mem.h"
#include "codec/base64.h"
#include "docker/docker.h"
#include "http/chunk.h"
#include "http/relayed.h"
#include "http/url.h"
#include "applets/lib/model/window.h"

/* the most bytes that may wait for the client; the leader's flow control sends fewer */
enum { WAITING_MAX = WINDOW_MAX * SESSION_REPORT_MAX };
enum { LOOK_MS = 1000 };

struct proxied_request {
	struct engine_proxy *all;
	int client;
	struct loop_watch watch;
	struct loop_timer timer;
	uint64_t request, input_request; /* input_request is 0 while no input is in flight */
	char stream[ID_LEN + 1]; /* the leader's id of the stream, or "" until it is open */
	struct proxied_exec exec; /* the exec instance; without an instance, only node_id is set */
	struct relayed answer;
	/* the bytes of answer.out that were sent; the buffer grows by at most one window before it
	 * is emptied */
	size_t sent;
	struct window window; /* limits the input that is sent before input_request is answered */
	/* the number of input pieces sent; the time when input_request was sent */
	uint64_t inputs, asked_ms;
	/* the pieces sent since input_request; how many of them were full */
	uint32_t ahead, full_ahead;
	/* the number of full pieces that the answer to input_request confirms */
	uint32_t full_before;
	/* the body parser of a request that feeds input; valid once has_head is set */
	struct http_body body;
	bool is_feed, has_head, is_raw;
	bool creates_exec, owes_credit, has_all_input, has_ended;
	bool is_whole; /* the engine has ended its answer */
};

const struct proxied_exec *engine_proxy_find_exec(const struct engine_proxy *all, const char *id)
{
	for (uint64_t i = 0; i < all->exec_count && i < ENGINE_PROXY_EXECS_MAX; i++)
		if (strcmp(all->execs[i].id, id) == 0)
			return &all->execs[i];
	return NULL;
}

static void remember_exec(struct engine_proxy *all, const struct proxied_exec *exec)
{
	const struct proxied_exec *known = engine_proxy_find_exec(all, exec->id);

	if (!all->execs)
		all->execs = mem_new(ENGINE_PROXY_EXECS_MAX * sizeof(*exec));
	if (known)
		all->execs[known - all->execs].is_cut |= exec->is_cut;
	else
		all->execs[all->exec_count++ % ENGINE_PROXY_EXECS_MAX] = *exec;
}

static void read_created_exec(struct proxied_request *p, struct arena *a)
{
	struct slice rest = buf_slice(&p->answer.out);
	const struct json *body = NULL;

	(void)json_parse_first(a, slice_skip(rest, slice_find(rest, '{')), &body, &rest, NULL);
	if (json_string(json_get(body, "Id")).len == ENGINE_ROUTING_ID_LEN)
		snprintf(p->exec.id, sizeof(p->exec.id), "%s", json_text(a, body, "Id"));
}

/* Ends the proxied request. `why` is the error, or NULL if the engine has closed the connection. */
static void end_proxied(struct proxied_request *p, int status, const char *why)
{
	if (p->has_ended)
		return;
	p->has_ended = true;
	p->is_whole = !why;
	p->exec.is_cut = why && p->answer.has_head;
	relayed_end(&p->answer, status,
		    why ? why : "the engine of the task's node does not answer");
	if (p->exec.id[0])
		remember_exec(p->all, &p->exec);
}

static void free_proxied(struct proxied_request *p)
{
	(void)map_remove(&p->all->requests, map_id_key(&p->request));
	(void)map_remove(&p->all->requests, map_id_key(&p->input_request));
	loop_close(p->all->loop, &p->watch);
	loop_timer_clear(p->all->loop, &p->timer);
	relayed_done(&p->answer);
	mem_free(p);
}

static void close_proxied(struct proxied_request *p)
{
	struct event_queue *queue = p->all->queue;
	const uint64_t request = p->request;

	free_proxied(p);
	event_queue_gone(queue, request);
}

/* Sends a POST to the manager. Stores the request's id in *id; pass NULL to ignore the answer. */
static void post_to_manager(struct proxied_request *p, uint64_t *id, const char *target,
			    struct slice body)
{
	struct event ev = { .kind = EVENT_REQUEST };

	ev.request = (struct event_request){ api_server_draw(p->all->server), SLICE("POST"),
					     slice_of(target), SLICE("application/json"), body };
	if (id) {
		*id = ev.request.id;
		map_set(&p->all->requests, map_id_key(id), p);
	}
	daemon_deliver(p->all->queue, MANAGER, &ev);
}

/* Replaces *in by the bytes of the request's body that it contains, and records whether the body is
 * complete. The relay always writes the HTTP head in one piece. Returns false if the request is
 * malformed or cut off. */
static bool unwrap_feed(struct proxied_request *p, struct slice *in)
{
	static char body[WINDOW_PIECE_MAX]; /* memmove within the input is several times slower */
	struct slice rest = *in, piece;
	struct http_head head;
	size_t used;
	int got = p->has_head ? 0 : http_parse_request(rest, 0, &head);

	if (got < 0 || !in->len)
		return false;
	if (!p->has_head) {
		http_body_init(&p->body, http_request_body(&head), head.content_length);
		(void)slice_cut(&head.target, '?'); /* head.target is now only the query */
		p->is_raw = http_query_bool(head.target, "raw");
	}
	p->has_head = true;
	rest = slice_skip(rest, (size_t)got);
	for (*in = (struct slice){ body, 0 };
	     (got = http_body_read(&p->body, rest, &used, &piece)) == 1;
	     rest = slice_skip(rest, used)) {
		memcpy(body + in->len, piece.data, piece.len);
		in->len += piece.len;
	}
	p->has_all_input = got == 0;
	return got == 0 || got == ERR_MORE;
}

/* Sends a piece of input. One request at a time waits until the node has written all input so far.
 * While it waits, up to a window of further pieces is sent without waiting. */
static void post_input_piece(struct proxied_request *p, struct slice bytes)
{
	const bool is_ahead = p->input_request != 0;
	char target[sizeof("/swarm/exec/?number=18446744073709551615&ahead=1") + ID_LEN];
	struct buf body;

	p->full_ahead += bytes.len >= WINDOW_PIECE_FULL;
	p->ahead = is_ahead ? p->ahead + 1 : 0;
	if (!is_ahead) {
		p->full_before = p->full_ahead;
		p->full_ahead = 0;
		p->asked_ms = loop_now_ms(p->all->loop);
	}
	buf_init(&body, ARCHIVE_REQUEST_MAX);
	buf_add_str(&body, "{\"Data\":\"");
	if (!p->is_raw)
		base64_encode(bytes, &body);
	buf_add_str(&body, p->has_all_input ? "\",\"Close\":true}" : "\"}");
	if (p->is_raw)
		session_add_bytes(&body, bytes);
	snprintf(target, sizeof(target), "/swarm/exec/%s?number=%ju&ahead=%d", p->stream,
		 (uintmax_t)++p->inputs, is_ahead);
	post_to_manager(p, is_ahead ? NULL : &p->input_request, target, buf_slice(&body));
	buf_done(&body);
}

/* Reads a piece of the client's input and sends it to the manager. Returns true if it has sent a
 * piece. */
static bool pass_clients_input(struct proxied_request *p)
{
	static char bytes[WINDOW_PIECE_MAX];

	if (!p->stream[0] || p->has_ended || (p->input_request && p->ahead >= p->window.size))
		return false;
	const ssize_t n = p->has_all_input ? -1 : recv(p->watch.fd, bytes, sizeof(bytes), 0);
	struct slice piece = { bytes, n < 0 ? 0 : (size_t)n };

	/* Pieces that were sent without waiting need a request that confirms them, even an empty
	 * one. */
	if (n < 0 && (p->input_request || !p->ahead))
		return false;
	if (n >= 0 && p->is_feed && !unwrap_feed(p, &piece)) {
		end_proxied(p, 400, "the request's body is malformed or incomplete");
		loop_timer_set(p->all->loop, &p->timer, loop_now_ms(p->all->loop));
		return false;
	}
	p->has_all_input |= n == 0;
	post_input_piece(p, piece);
	return true;
}

/* Returns true if the client has disconnected. A disconnect looks like the end of the input, so the
 * socket is polled. Otherwise a silent command would keep occupying one of the node's few
 * streams. */
static bool has_client_left(struct proxied_request *p)
{
	if (!p->has_all_input || p->input_request)
		return false;
	loop_timer_set(p->all->loop, &p->timer, loop_now_ms(p->all->loop) + LOOK_MS);
	return poll(&(struct pollfd){ .fd = p->client }, 1, 0) > 0;
}

/* Half-closes the socket after a complete answer, and discards further input. Closing a socket with
 * unread input would reset it, and `docker exec -i` would fail after all its output. Returns false
 * once the client has closed its end. */
static bool await_clients_close(struct proxied_request *p)
{
	char dropped[1 << 14];

	(void)shutdown(p->watch.fd, SHUT_WR);
	const ssize_t n = recv(p->watch.fd, dropped, sizeof(dropped), 0);

	if (n > 0)
		loop_timer_set(p->all->loop, &p->timer, loop_now_ms(p->all->loop));
	return n > 0 || (n < 0 && errno == EAGAIN);
}

static void continue_proxied(struct loop_timer *timer)
{
	struct proxied_request *p = timer->context;
	struct buf *out = &p->answer.out;
	/* Hold the answer back until the new exec instance is recorded, so the client cannot use it
	 * earlier. */
	const size_t due = p->creates_exec && !p->has_ended ? 0 : out->len - p->sent;
	const ssize_t n = due ? send(p->watch.fd, out->data + p->sent, due, MSG_NOSIGNAL) : 0;

	p->sent += n > 0 ? (size_t)n : 0;
	if (p->sent == out->len)
		out->len = p->sent = 0;
	if (p->is_whole && !out->len && await_clients_close(p))
		return;
	if ((n < 0 && errno != EAGAIN) || (p->has_ended && !out->len) || has_client_left(p)) {
		close_proxied(p);
		return;
	}
	if (p->owes_credit && n == (ssize_t)due) {
		p->owes_credit = false;
		event_queue_sent(p->all->queue, p->request);
	}
	while (pass_clients_input(p))
		;
}

static void on_proxied_event(struct loop_watch *w, uint32_t events)
{
	struct proxied_request *p = w->context;

	if (events & (EPOLLHUP | EPOLLERR))
		close_proxied(p);
	else
		continue_proxied(&p->timer);
}

/* Creates a proxied request with a socket pair, and sets *other to the pair's other end. Returns
 * NULL on failure. */
static struct proxied_request *new_proxied(struct engine_proxy *all, int client, int *other)
{
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0)
		return NULL;
	struct proxied_request *p = mem_new(sizeof(*p));

	*p = (struct proxied_request){ .all = all,
				       .client = client,
				       .watch = { .call = on_proxied_event, .context = p },
				       .timer = { .call = continue_proxied, .context = p },
				       .window.size = WINDOW_FIRST };
	if (loop_watch(all->loop, &p->watch, pair[0], EPOLLIN | EPOLLOUT | (uint32_t)EPOLLET) < 0) {
		close(pair[0]);
		close(pair[1]);
		mem_free(p);
		return NULL;
	}
	relayed_init(&p->answer, WAITING_MAX);
	*other = pair[1];
	return p;
}

struct slice engine_proxy_fed_command(struct slice method, struct slice target)
{
	struct slice id = { NULL, 0 };

	target.len = slice_find(target, '?');
	(void)http_path_version(&target); /* only strips the version */
	if (!slice_is(method, "POST") || !http_path_match(target, "/swarm/exec/{}/input", &id) ||
	    id.len != ID_LEN || !name_is_valid(id))
		id.len = 0;
	return id;
}

int engine_proxy_open_feed(struct engine_proxy *all, struct slice command, int client)
{
	int other;
	struct proxied_request *p = new_proxied(all, client, &other);

	if (!p)
		return ERR_LIMIT;
	p->is_feed = true;
	snprintf(p->stream, sizeof(p->stream), "%.*s", SLICE_ARGS(command));
	p->request = api_server_draw(all->server); /* never sent; only a key for the map */
	map_set(&all->requests, map_id_key(&p->request), p);
	return other;
}

int engine_proxy_open(struct engine_proxy *all, const struct engine_route *to, int client)
{
	char target[sizeof("/nodes//engine?raw=1") + ID_LEN];
	struct buf marked;
	int other;
	struct proxied_request *p = new_proxied(all, client, &other);

	if (!p)
		return ERR_LIMIT;
	p->creates_exec = to->creates_exec;
	snprintf(p->exec.id, sizeof(p->exec.id), "%s", to->exec ? to->exec : "");
	snprintf(p->exec.node_id, sizeof(p->exec.node_id), "%s", to->node_id);
	snprintf(target, sizeof(target), "/nodes/%s/engine?raw=1", p->exec.node_id);
	buf_init(&marked, ERRMSG_MAX);
	/* The result can be ignored: asker_mark always fills `marked` for a target that opens a
	 * stream, as this one does. */
	(void)asker_mark(all->port, client, slice_of(target), &marked);
	post_to_manager(p, &p->request, buf_str(&marked), SLICE(""));
	buf_done(&marked);
	return other;
}

/* Each piece of the leader's answer is one line, a struct session_output, and any raw bytes. */
static void take_answer_line(struct proxied_request *p, struct slice piece)
{
	const struct slice line = slice_cut(&piece, '\n');
	struct session_output output = { .id = NULL };
	struct errmsg ignored = { "" };
	struct buf bytes;
	struct arena a;

	arena_init(&a);
	buf_init(&bytes, SESSION_REPORT_MAX);
	if (model_parse(&a, &session_output_table, MODEL_STORE, line, &output, &ignored) < 0 ||
	    base64_decode(slice_of(output.data), &bytes) < 0 ||
	    relayed_feed(&p->answer, piece.len ? piece : buf_slice(&bytes)) < 0)
		end_proxied(p, 502, "the answer of the task's node is not valid");
	if (output.id && !p->stream[0]) {
		snprintf(p->stream, sizeof(p->stream), "%s", output.id);
		p->is_raw = feed_is_raw(&a, line);
	}
	if (output.end && p->creates_exec)
		read_created_exec(p, &a);
	if (output.end)
		end_proxied(p, 503, output.err);
	p->owes_credit = true;
	buf_done(&bytes);
	arena_done(&a);
}

static struct proxied_request *wake_proxied(struct engine_proxy *all, uint64_t id)
{
	struct proxied_request *p = map_get(&all->requests, map_id_key(&id));

	if (p)
		loop_timer_set(all->loop, &p->timer, loop_now_ms(all->loop));
	return p;
}

int engine_proxy_take_reply(struct engine_proxy *all, const struct effect_reply *x)
{
	struct proxied_request *p = wake_proxied(all, x->to.id);
	struct arena a;

	if (!p)
		return 0;
	const int is_input = x->to.id == p->input_request;

	if (is_input) {
		(void)map_remove(&all->requests, map_id_key(&p->input_request));
		p->input_request = 0;
		window_adapt(&p->window, p->full_before, loop_now_ms(all->loop) - p->asked_ms);
	}
	arena_init(&a);
	/* A 404 for input means that the command has ended. Send no more input; the output stream
	 * reports the result. */
	if (is_input && x->status == 404 && !p->is_feed)
		p->has_all_input = true;
	else if (x->status >= 300)
		end_proxied(p, x->status, docker_error(&a, x->status, x->body));
	else if (!is_input)
		take_answer_line(p, x->body);
	else if (p->is_feed && p->has_all_input && !p->ahead)
		end_proxied(p, 200, "the command has all its input");
	arena_done(&a);
	return 1;
}

int engine_proxy_take_piece(struct engine_proxy *all, const struct effect_reply_chunk *x)
{
	struct proxied_request *p = wake_proxied(all, x->to.id);

	if (p && x->broken)
		end_proxied(p, 503, "the connection to the swarm's leader broke");
	else if (p && !p->has_ended)
		take_answer_line(p, x->body);
	return p != NULL;
}

void engine_proxy_close_all(struct engine_proxy *all)
{
	while (all->requests.count)
		free_proxied(map_first(&all->requests)->value);
	mem_free(all->execs);
	all->execs = NULL;
	all->exec_count = 0;
}
