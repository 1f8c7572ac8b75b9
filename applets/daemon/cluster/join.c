/*
 * Joins a swarm: creates a key and a request, which a manager certifies. See cluster.h and
 * applets/daemon/cluster/agent_client.h.
 */
#include <string.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/tunnel_needs.h"
#include "applets/daemon/node/own_node.h"
#include "base/mem.h"
#include "codec/json.h"
#include "crypt/token.h"
#include "io/clock.h"

enum {
	JOIN_MS = 20000,	/* as docker's join */
	AGAIN_MS = 250,
};

struct joining {
	struct own_node *n;
	struct join_wish wish;
	struct enrol enrol;
	struct channel_config channels;
	struct tls_pin pin;	/* the authority that the token contains */
	struct loop_timer again;
	uint64_t end_ms;
	int status;		/* from enrol's `done` */
	struct buf request, key, answer;
};

/* Stores a manager's answer, even a refusal. Asks again if the manager is starting, overloaded, or
 * without a leader. */
static void on_join_answer(void *context, int status, struct slice body)
{
	struct joining *j = context;
	uint64_t now_ms = loop_now_ms(j->n->loop);
	const int is_overloaded = status == ERR_TIMEOUT && !j->enrol.greeted;

	if ((status == 503 || status == ERR_UNAVAILABLE || is_overloaded) && now_ms < j->end_ms) {
		loop_timer_set(j->n->loop, &j->again, now_ms + AGAIN_MS);
		return;
	}
	j->status = status;
	buf_add_slice(&j->answer, body);
	j->wish.answered(j->wish.context);
}

static void on_again(struct loop_timer *t)
{
	struct joining *j = t->context;

	(void)enrol_start(&j->enrol, &j->wish.node->contacts, NULL);
}

static void free_joining(struct joining *j)
{
	loop_timer_clear(j->n->loop, &j->again);
	enrol_done(&j->enrol);
	buf_wipe(&j->key);
	buf_wipe(&j->request);
	buf_done(&j->answer);
	mem_free(j);
}

int join_begin(struct own_node *n, const struct join_wish *wish, struct joining **out,
	       struct errmsg *msg)
{
	const struct trust_joiner joiner = { wish->token, n->config->availability,
					     wish->node->hostname, wish->node->data_path_addr,
					     n->trust->anchor_count ? n->trust : NULL,
					     wish->node->is_clone,
					     tunnel_needs_obstacle(tunnel_needs_check()) };
	struct token token;
	int err = token_parse(slice_of(wish->token), &token);

	if (err < 0)
		return errmsg_set(msg, err, "--token: not a join token: see 'swarmbox swarm "
				  "join-token manager' on a manager");
	struct joining *j = mem_new(sizeof(*j));

	j->n = n;
	j->wish = *wish;
	memcpy(j->pin.digest, token.digest, sizeof(j->pin.digest));
	buf_init(&j->request, GREETING_MAX);
	buf_init(&j->answer, ENROL_ANSWER_MAX);
	buf_init(&j->key, X509_PEM_MAX);
	identity_request(&j->key, &joiner, &j->request);
	j->channels = (struct channel_config){ .pin = &j->pin, .small = 1 };
	j->again = (struct loop_timer){ .call = on_again, .context = j };
	j->end_ms = clock_now_ms() + JOIN_MS;
	j->enrol = (struct enrol){ .context = j, .loop = n->loop, .channels = &j->channels,
				   .manager_unit = identity_manager_unit, .done = on_join_answer,
				   .request = buf_slice(&j->request) };
	err = enrol_start(&j->enrol, &wish->node->contacts, msg);
	if (err < 0)
		free_joining(j);
	else
		*out = j;
	return err;
}

static int explain_no_answer(struct joining *j, struct errmsg *msg)
{
	if (!j->status || j->n->queue->ended)
		return errmsg_set(msg, ERR_UNAVAILABLE, "the daemon was stopped");
	errmsg_set(msg, j->status, "%s", buf_str(&j->answer));
	return j->status == ERR_DENIED ?
		errmsg_prefix(msg, j->status, "the manager does not belong to the token's swarm, "
			      "or the token was replaced") : j->status;
}

/* Makes this node the one in the answer. */
static int take_join_answer(struct joining *j, struct identity *t, struct errmsg *msg)
{
	struct own_node *n = j->n;
	struct manager_config *node = j->wish.node;
	const struct json *root;
	int err = json_parse(n->arena, buf_slice(&j->answer), &root, msg);

	if (err == 0 && j->status != 200)
		return errmsg_set(msg, ERR_DENIED, "the manager at %s refuses: %.*s",
				  node->contacts.items[0],
				  SLICE_ARGS(json_string(json_get(root, "message"))));
	if (err == 0)
		err = identity_take(t, json_string(json_get(root, "Certificate")),
				    buf_slice(&j->key),
				    json_string(json_get(root, "Trust")), (struct slice){ NULL, 0 },
				    msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "the manager at %s sent an invalid answer",
				     node->contacts.items[0]);
	/* t is freed when the certificate is renewed. */
	node->node_id = arena_str(n->arena, slice_of(t->cert.subject.common_name));
	for (const struct json *m = json_first(json_get(root, "Managers")); m; m = json_next(m)) {
		const char *manager = arena_str(n->arena, json_string(m));

		/* The node keeps to the family by which it has joined. */
		if (ip_family(address_ip(manager)) ==
		    ip_family(address_ip(node->contacts.items[0])))
			node->contacts = strings_with(n->arena, &node->contacts, manager);
	}
	return 0;
}

int join_finish(struct joining *j, struct identity *t, struct errmsg *msg)
{
	int err = j->status > 0 ? take_join_answer(j, t, msg) : explain_no_answer(j, msg);

	free_joining(j);
	return err;
}

static void end_join_wait(void *loop)
{
	loop_stop(loop);
}

int join_swarm(struct own_node *n, struct errmsg *msg)
{
	const struct join_wish wish = { n->config->token, &n->config->node, end_join_wait,
					n->loop };
	struct joining *j = NULL;
	int err = join_begin(n, &wish, &j, msg);

	mem_wipe(n->config->token, sizeof(n->config->token));
	if (err < 0)
		return err;
	err = loop_run(n->loop, msg);
	if (err < 0)
		free_joining(j);
	return err < 0 ? err : join_finish(j, n->trust, msg);
}
