/* entry.h - the envelope of a command in the log: its type, the request, the answer. Pure.
 *
 * Every RAFT_COMMAND entry has this form:
 *
 *	type u8, request id 16 bytes, status, length of body (varints, base/bytes.h), body,
 *	payload (the rest)
 *
 * In a swarm above level 1 (model/level.h), two bytes come before a transaction: ENTRY_LEVEL, and
 * the level. All later versions keep these two, whatever follows them.
 *
 * The entry contains the answer so that every manager can give it: if a manager fails, its client
 * can repeat the request at another one and gets the same answer.
 */
#ifndef SB_APPLETS_MANAGER_STATE_ENTRY_H
#define SB_APPLETS_MANAGER_STATE_ENTRY_H
#include <stdint.h>
#include "base/arena.h"
#include "base/slice.h"

enum entry_type {
	ENTRY_TXN = 1,		/* payload: a transaction as JSON (txn.c) */
	ENTRY_KV = 2,		/* payload: a command of the key-value store (kv.h) */
};

enum {
	REQUEST_ID_LEN = 16,	/* 128 random bits, so that two requests never have the same id by
				 * chance */
	ENTRY_BODY_MAX = 8192,	/* a node's certificates and the managers' addresses */
	ENTRY_LEVEL = 3,
	ENTRY_HEAD_MAX = 2 + 1 + REQUEST_ID_LEN + 2 + 2,
	ENTRY_OVERHEAD_MAX = ENTRY_HEAD_MAX + ENTRY_BODY_MAX,
};

/* Identifies one request of a client, however often it is sent. All zero = no id. */
struct request_id {
	uint8_t bytes[REQUEST_ID_LEN];
};

/* The answer to a request: an HTTP status and JSON text, which may be empty. */
struct outcome {
	int status;
	struct slice body;
};

struct entry {
	enum entry_type type;
	struct request_id id;
	/* For a transaction. The answer to an ENTRY_KV is known only when it is applied: 0,
	 * empty. */
	struct outcome outcome;
	struct slice payload;
	uint32_t level;		/* that it needs; 0 counts as 1 */
};

int request_id_is_none(struct request_id id);
/* Returns 1 for the status of an HTTP answer (200 to 599). Only damaged or foreign data contains
 * another one, which must not reach a client: writing it would fail an assertion. */
int outcome_status_is_valid(uint64_t status);
/* Returns the entry's bytes, in a. Asserts that the body has at most ENTRY_BODY_MAX bytes and that
 * the status is valid; 0 is valid for an ENTRY_KV, and for a transaction without a request id. */
struct slice entry_build(struct arena *a, const struct entry *e);
/* Returns the level that an entry needs; also if this version cannot parse it. */
uint32_t entry_level(struct slice bytes);
/* Slices are borrowed from bytes. Returns 0, or ERR_INVALID for an unknown type or an invalid
 * length or status; then *e is unchanged. */
int entry_parse(struct slice bytes, struct entry *e);
#endif
