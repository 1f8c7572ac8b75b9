/* Implements socket.h. */
#include "socket.h"
#include <string.h>
#include "../images.h"
#include "applets/manager/router/router.h"
#include "applets/manager/api/engine_routing.h"
#include "codec/base64.h"
#include "computers.h"
#include "http/url.h"
#include "applets/lib/model/window.h"
#include "programs.h"

enum { BODY_MAX = 64 << 20, LOOK_US = 10 * MS, PASSAGE_US = 2 * MS };

struct socket_call {
	struct host *host;
	const struct cli_request *request;
	struct call_seen seen;
	struct arena *arena;
	struct cli_answer *answer;
	struct errmsg *msg;
};

static int answer_socket_call(const struct socket_call *x, int status, struct slice body)
{
	const struct cli_request *r = x->request;

	*x->answer = (struct cli_answer){ .status = status, .body = arena_copy(x->arena, body) };
	if (r->piece && status / 100 == 2)
		r->piece(r->context, x->answer->body);
	return 0;
}

static int ask_hosts_engine(const struct socket_call *x, struct host *host)
{
	struct buf body;

	if (host->engine.away)
		return answer_socket_call(x, 503,
					  SLICE("{\"message\":\"the engine does not answer\"}"));
	buf_init(&body, BODY_MAX);
	const int status = programs_call(host, &x->seen, &body);

	answer_socket_call(x, status, buf_slice(&body));
	buf_done(&body);
	return 0;
}

/* Returns the container with that id, or NULL if it is gone, has ended, or its host is
 * unreachable. */
static const struct container *find_attached(const struct socket_call *x, struct host *host,
					     struct slice id)
{
	const struct container *c = engine_find(host, id);

	return c && host_runs(host) && host_runs(x->host) && !host->sim->failed ? c : NULL;
}

/* Stands for `attach`, and for `wait`: both end with the container. */
static int follow_container(const struct socket_call *x, struct host *host, struct slice id)
{
	const struct cli_request *r = x->request;
	struct sim *sim = host->sim;
	const uint64_t end_us = sim->now_us + (r->timeout_ms ? r->timeout_ms : CLI_TIMEOUT_MS) * MS;
	const struct container *c = find_attached(x, host, id);
	uint64_t idle_us = 0;
	struct buf output;

	for (; c && (!r->piece || c->state != EXITED) && sim->now_us < end_us;
	     c = find_attached(x, host, id)) {
		if (r->piece && sim->now_us >= idle_us) {
			idle_us = r->idle_ms ? sim->now_us + r->idle_ms * MS : UINT64_MAX;
			if (r->piece(r->context, SLICE("")))
				break;
		}
		sim_pass(sim, LOOK_US);
	}
	c = find_attached(x, host, id);
	buf_init(&output, BODY_MAX);
	if (c)
		programs_output(c, &output);
	answer_socket_call(x, 200, buf_slice(&output));
	buf_done(&output);
	return 0;
}

static struct host *find_reached_host(struct sim *sim, const struct engine_route *r)
{
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (r->node_id ? strcmp(host->node_id, r->node_id) == 0 :
				 engine_find(host, slice_of(r->exec)) != NULL)
			return host;
	}
	return NULL;
}

static int pass_to_node(struct socket_call *x, const struct engine_route *r)
{
	struct sim *sim = x->host->sim;
	struct host *host = find_reached_host(sim, r);
	struct slice rest = slice_of(r->target), id;
	const struct slice path = slice_cut(&rest, '?');

	sim_pass(sim, PASSAGE_US);
	if (r->refusal)
		return answer_socket_call(
			x, 409,
			slice_of(arena_printf(x->arena, "{\"message\":\"%s\"}", r->refusal)));
	if (!host || !host_runs(host) || sim->cut[host->number][x->host->number])
		return answer_socket_call(
			x, 503, SLICE("{\"message\":\"the container's node is not connected\"}"));
	x->seen.target = slice_of(r->target);
	if (http_path_match(path, "/containers/{}/attach", &id) ||
	    http_path_match(path, "/containers/{}/wait", &id))
		return follow_container(x, host, id);
	return ask_hosts_engine(x, host);
}

/* Sends a stream's input to the leader in separate requests, as the leader expects it. */
static int feed_in_pieces(const struct socket_call *x, struct slice id, int is_raw)
{
	struct cli_request one = {
		.method = "POST", .path = arena_printf(x->arena, "/swarm/exec/%.*s", SLICE_ARGS(id))
	};
	struct buf bytes, body;
	int more, err;

	buf_init(&bytes, BODY_MAX);
	buf_init(&body, BODY_MAX);
	do {
		buf_reset(&bytes);
		buf_reset(&body);
		more = x->request->upload(x->request->context, &bytes, x->msg);
		buf_add_str(&body, "{\"Data\":\"");
		const int fits_raw = is_raw && bytes.len <= WINDOW_PIECE_MAX;

		if (!fits_raw)
			base64_encode(buf_slice(&bytes), &body);
		buf_add_str(&body, more ? "\"}" : "\",\"Close\":true}");
		if (fits_raw)
			session_add_bytes(&body, buf_slice(&bytes));
		one.body = buf_slice(&body);
		err = more < 0 ? more :
				 scenario_exchange(x->host, &one, x->arena, x->answer, x->msg);
	} while (err == 0 && more && x->answer->status / 100 == 2);
	buf_done(&bytes);
	buf_done(&body);
	return err;
}

/* Answers a request for which the manager needs the engine's data. A simulated engine has no
 * networks or containers outside the swarm. */
static int ask_manager_and_engine(const struct socket_call *x)
{
	struct cli_request r = *x->request;
	struct slice asked;
	struct buf body;

	buf_init(&body, BODY_MAX);
	if (computers_disk(x->host) && !x->host->engine.away &&
	    api_adds_engine(x->arena, x->seen.method, x->seen.target, &asked)) {
		if (slice_is(asked, "/info") || slice_is(asked, "/version"))
			engine_carry_out(x->host, &x->seen, &body);
		else if (!slice_has_prefix(asked, "/networks/"))
			buf_add_str(&body, "[]");
		r.body = buf_slice(&body);
	}
	const int err = scenario_exchange(x->host, &r, x->arena, x->answer, x->msg);

	buf_done(&body);
	return err;
}

static struct engine_route find_call_reach(const struct socket_call *x)
{
	const struct manager *m = x->host->manager;

	if (!m)
		return (struct engine_route){ 0 };
	if (!computers_disk(x->host) && !slice_has_prefix(x->seen.target, "/nodes/"))
		return (struct engine_route){ 0 };
	return engine_routing_find(
		x->arena,
		(struct engine_routing_origin){ manager_state(m), x->host->node_id,
						manager_is_ready(m), .body = x->seen.body },
		&(struct http_head){ .method = x->seen.method, .target = x->seen.target });
}

static int build_on_host(const struct socket_call *x, struct slice query)
{
	struct slice key, value;

	while (http_query_next(&query, x->arena, &key, &value) > 0) {
		if (slice_is(key, "t") && !images_build_dockerfile(x->host, computers_dockerfile(),
								   arena_str(x->arena, value)))
			return answer_socket_call(
				x, 500, SLICE("{\"message\":\"the Dockerfile has no VERSION\"}"));
	}
	return answer_socket_call(x, 200, SLICE(""));
}

int socket_exchange(struct host *host, const struct cli_request *r, struct arena *a,
		    struct cli_answer *answer, struct errmsg *msg)
{
	const struct call_seen seen = { slice_of(r->method ? r->method : "GET"), slice_of(r->path),
					r->body };
	struct socket_call x = { host, r, seen, a, answer, msg };
	struct slice query = seen.target, id;
	const struct slice path = slice_cut(&query, '?');

	if (!host_runs(host))
		return errmsg_set(msg, ERR_UNAVAILABLE, "%s does not run", host->name);
	if (slice_has_prefix(seen.target, "/distribution/")) /* there is no registry */
		return answer_socket_call(&x, images_names_build(host, path) ? 404 : 200,
					  SLICE("{}"));
	if (slice_is(path, "/build"))
		return build_on_host(&x, query);
	if (r->upload && http_path_match(path, "/swarm/exec/{}/input", &id))
		return feed_in_pieces(&x, id, http_query_bool(query, "raw"));
	const struct engine_route reach = find_call_reach(&x);

	if (reach.node_id || reach.exec)
		return pass_to_node(&x, &reach);
	if (slice_has_prefix(seen.target, "/images/") || reach.word)
		return ask_hosts_engine(&x, host);
	return ask_manager_and_engine(&x);
}
