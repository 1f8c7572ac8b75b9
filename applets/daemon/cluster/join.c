/*
 * Joins a swarm: creates a key and a request, which a manager certifies. See cluster.h and
 * applets/daemon/cluster/agent_client.h.
 */
#include <string.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/address.h"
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
	struct enrol enrol;
	struct channel_config channels;
	struct tls_pin pin;	/* the authority that the token contains */
	struct loop_timer again;
	uint64_t end_ms;
	int status;		/* from enrol's `done` */
	struct buf answer;
};

/* Stores a manager's answer, even a refusal. Asks again if the manager is starting, overloaded, or
 * without a leader. */
static void on_join_answer(void *context, int status, struct slice body)
{
	struct joining *j = context;
	uint64_t now_ms = loop_now_ms(j->n->loop);

	if ((status == 503 || status == ERR_UNAVAILABLE) && now_ms < j->end_ms) {
		loop_timer_set(j->n->loop, &j->again, now_ms + AGAIN_MS);
		return;
	}
	j->status = status;
	buf_add_slice(&j->answer, body);
	loop_stop(j->n->loop);
}

static void on_again(struct loop_timer *t)
{
	struct joining *j = t->context;

	(void)enrol_start(&j->enrol, &j->n->config->node.contacts, NULL);
}

static int ask_to_join(struct joining *j, struct errmsg *msg)
{
	struct own_node *n = j->n;
	int err;

	j->channels = (struct channel_config){ .pin = &j->pin, .small = 1 };
	j->again = (struct loop_timer){ .call = on_again, .context = j };
	j->end_ms = clock_now_ms() + JOIN_MS;
	j->enrol.context = j;
	j->enrol.loop = n->loop;
	j->enrol.channels = &j->channels;
	j->enrol.manager_unit = identity_manager_unit;
	j->enrol.done = on_join_answer;
	err = enrol_start(&j->enrol, &n->config->node.contacts, msg);
	if (err == 0)
		err = loop_run(n->loop, msg);
	loop_timer_clear(n->loop, &j->again);
	enrol_done(&j->enrol);
	if (err == 0 && n->queue->ended)
		return errmsg_set(msg, ERR_UNAVAILABLE, "the daemon was stopped");
	if (err < 0 || j->status >= 0)
		return err;
	errmsg_set(msg, j->status, "%s", buf_str(&j->answer));
	return j->status == ERR_DENIED ?
		errmsg_prefix(msg, j->status, "the manager does not belong to the token's swarm, "
			      "or the token was replaced") : j->status;
}

/* Makes this node the one in the answer. */
static int take_join_answer(struct joining *j, struct slice key, struct errmsg *msg)
{
	struct own_node *n = j->n;
	struct manager_config *node = &n->config->node;
	const struct json *root;
	int err = json_parse(n->arena, buf_slice(&j->answer), &root, msg);

	if (err == 0 && j->status != 200)
		return errmsg_set(msg, ERR_DENIED, "the manager at %s refuses: %.*s",
				  node->contacts.items[0],
				  SLICE_ARGS(json_string(json_get(root, "message"))));
	if (err == 0)
		err = identity_take(n->trust, json_string(json_get(root, "Certificate")), key,
				    json_string(json_get(root, "Trust")), (struct slice){ NULL, 0 },
				    msg);
	if (err < 0)
		return errmsg_prefix(msg, err, "the manager at %s sent an invalid answer",
				     node->contacts.items[0]);
	/* n->trust is freed when the certificate is renewed. */
	node->node_id = arena_str(n->arena, slice_of(n->trust->cert.subject.common_name));
	for (const struct json *m = json_first(json_get(root, "Managers")); m; m = json_next(m)) {
		const char *manager = arena_str(n->arena, json_string(m));

		/* The node keeps to the family by which it has joined. */
		if (ip_family(address_ip(manager)) ==
		    ip_family(address_ip(node->contacts.items[0])))
			node->contacts = strings_with(n->arena, &node->contacts, manager);
	}
	return 0;
}

int join_swarm(struct own_node *n, struct errmsg *msg)
{
	static struct joining j;
	struct buf request, key;
	struct token token;
	int err = token_parse(slice_of(n->config->token), &token);

	if (err < 0)
		return errmsg_set(msg, err, "--token: not a join token: see 'swarmbox swarm "
				  "join-token manager' on a manager");
	j.n = n;
	memcpy(j.pin.digest, token.digest, sizeof(j.pin.digest));
	buf_init(&request, GREETING_MAX);
	buf_init(&j.answer, ENROL_ANSWER_MAX);
	buf_init(&key, X509_PEM_MAX);
	identity_request(&key,
			 &(struct trust_joiner){ n->config->token, n->config->availability,
						 n->config->node.hostname,
						 n->config->node.data_path_addr },
			 &request);
	mem_wipe(n->config->token, sizeof(n->config->token));
	j.enrol.request = buf_slice(&request);
	err = ask_to_join(&j, msg);
	if (err == 0)
		err = take_join_answer(&j, buf_slice(&key), msg);
	mem_wipe(key.data, key.len);
	mem_wipe(request.data, request.len);
	buf_done(&request);
	buf_done(&j.answer);
	buf_done(&key);
	return err;
}
