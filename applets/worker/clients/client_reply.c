/* Answers the clients' requests. See clients.h. */
#include "applets/worker/clients/clients.h"
#include "codec/json.h"

void client_reply_json(struct step_context *step, uint64_t client, int status, struct slice body)
{
	effects_add(step->fx, EFFECT_REPLY)->reply = (struct effect_reply){
		.to = address_here(client),
		.status = status,
		.body = arena_copy(step->arena, body),
		.type = body.len ? SLICE("application/json") : SLICE(""),
	};
}

void client_reply_error(struct step_context *step, uint64_t client, int status, const char *why)
{
	struct json_writer writer;
	struct buf text;

	buf_init(&text, DOCKER_BODY_MAX);
	json_begin(&writer, &text);
	json_open_object(&writer);
	json_put_str(&writer, "message", why);
	json_close_object(&writer);
	client_reply_json(step, client, status, buf_slice(&text));
	buf_done(&text);
}
