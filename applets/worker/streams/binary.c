/* Receives a new swarmbox (struct session_upgrade), and checks it before the daemon tries it.
 * Implements the binary part of streams.h. A follower may repeat a request, so each order must be
 * harmless the second time. */
#include "applets/worker/streams/streams.h"
#include "codec/base64.h"
#include "crypt/sha256.h"
#include "applets/lib/model/version.h"

/* Returns why the received file must not run, or NULL. */
static const char *refuse_binary(struct slice binary, const struct session_upgrade *order)
{
	const struct version *v = version_find(binary);
	uint8_t hash[SHA256_LEN];
	char sum[SHA256_HEX];

	sha256(binary, hash);
	sha256_hex(hash, sum);
	if (!v || !slice_is(slice_of(order->version), v->text) ||
	    !slice_is(slice_of(order->sha256), sum))
		return "another file has arrived: run only one upgrade at a time";
	if (v->managers_protocol != version_own.managers_protocol ||
	    v->agents_protocol != version_own.agents_protocol)
		return "these two versions cannot talk to each other: NEWS says how to upgrade";
	if (version_level(v) < order->level)
		return "that version is too old for this node: the swarm's level has risen. See "
		       "\"Levels\" in the manual for how to downgrade";
	return NULL;
}

static void take_binary_piece(struct binary_upgrade *upgrade, const struct session_upgrade *order,
			      struct session_output *answer)
{
	if (base64_decode(slice_of(order->data), &upgrade->binary) < 0 || upgrade->binary.failed)
		answer->err = "the file is too large, or not base64";
	else if (order->sha256)
		answer->err = refuse_binary(buf_slice(&upgrade->binary), order);
	answer->offset = upgrade->binary.len;
	if (order->sha256 && !answer->err)
		effects_add(upgrade->step->fx, EFFECT_UPGRADE)->upgrade.binary =
			arena_copy(upgrade->step->arena, buf_slice(&upgrade->binary));
	if (order->sha256 || answer->err)
		buf_done(&upgrade->binary);
}

static bool runs_ordered_binary(const struct worker_program *program,
				const struct session_upgrade *order)
{
	const char *build = version_build_names[program->has_openssl ? BUILD_OPENSSL : BUILD_SMALL];

	return slice_is(slice_of(order->version), program->version) &&
	       (!order->build || slice_is(slice_of(order->build), build));
}

void binary_order(struct binary_upgrade *upgrade, const struct session_upgrade *order)
{
	const struct worker_program *program = upgrade->step->config.program;
	struct session_output answer = { .id = order->id };

	if (!program)
		return;
	if (order->offset == 0) {
		buf_done(&upgrade->binary);
		buf_init(&upgrade->binary, BINARY_MAX);
	}
	if (program->is_changing)
		answer.offset = order->offset;
	else if (runs_ordered_binary(program, order))
		answer.end = 1;
	else if (order->offset == upgrade->binary.len)
		take_binary_piece(upgrade, order, &answer);
	else if (order->sha256 && program->failure.text[0])
		answer.err = program->failure.text;
	status_output(upgrade->session, &answer);
}
