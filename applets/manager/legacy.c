/* Implements legacy.h. Every message between managers passes here, so only messages of the right
 * length are read. */
#include "applets/manager/legacy.h"
#include "applets/manager/peer_message.h"
#include "base/bytes.h"
#include "codec/json.h"
#include "raft/message.h"

/* The highest number that the early version accepts. */
#define PROBE_NUMBER ((uint64_t)INT64_MAX / 2)

enum {
	TERM_AT = 2, /* after the message's kind and Raft's type */
	HEAD_BYTES = TERM_AT + 8,
	VOTE_REPLY_BYTES = HEAD_BYTES + 2,
	/* index, log_term, commit, round, and the number of entries */
	EARLY_HEARTBEAT_BYTES = HEAD_BYTES + 4 * 8 + 4,
};

static int has_raft_type(struct slice message, enum raft_message_type type)
{
	return message.len >= HEAD_BYTES && message.data[0] == PEER_RAFT &&
	       message.data[1] == (char)type;
}

int legacy_needs_probe(struct slice message)
{
	return has_raft_type(message, RAFT_VOTE) || has_raft_type(message, RAFT_VOTE_REPLY);
}

void legacy_probe_build(struct buf *out)
{
	const struct raft_message probe = {
		.type = RAFT_VOTE,
		.term = PROBE_NUMBER,
		.index = PROBE_NUMBER,
		.log_term = PROBE_NUMBER,
		.pre = 1,
	};

	peer_message_build(out, &(struct peer_message){ .kind = PEER_RAFT });
	raft_message_build(out, &probe);
}

enum early_sign legacy_manager_sign(struct slice message)
{
	if (message.len == EARLY_HEARTBEAT_BYTES && has_raft_type(message, RAFT_APPEND))
		return EARLY_LEADER;
	if (message.len == VOTE_REPLY_BYTES && has_raft_type(message, RAFT_VOTE_REPLY) &&
	    bytes_get_u64(message.data + TERM_AT) == PROBE_NUMBER)
		return EARLY_VOTER;
	return EARLY_NO_SIGN;
}

int legacy_is_report(struct arena *a, struct slice report)
{
	const struct json *root;

	return json_parse(a, report, &root, NULL) == 0 && json_get(root, "Addr") != NULL;
}
