/* requests.h - events and effects of the API's requests. Pure. */
#ifndef SB_STEP_REQUESTS_H
#define SB_STEP_REQUESTS_H
#include "base/slice.h"
#include "applets/lib/step/address.h"

struct event_request {
	uint64_t id;
	struct slice method, target, type, body;	/* type: Content-Type */
};

/* Everything sent so far is written to the client's socket, and the answer has more pieces. */
struct event_request_sent {
	uint64_t id;
};

struct event_request_gone {	/* the client closed the connection before the answer was
				 * complete */
	uint64_t id;
};

enum {
	/* Status that no client receives: the engine of the client's node answers instead. (HTTP:
	 * "Misdirected Request", RFC 9110 15.5.20) */
	REPLY_BY_ENGINE = 421,
};

struct effect_reply {
	struct address to;
	int status;		/* HTTP */
	struct slice type, body;	/* type: Content-Type */
	struct slice headers;	/* further header lines, each "Name: value\r\n" */
	int more;		/* EFFECT_REPLY_CHUNK follows */
};

struct effect_reply_chunk {
	struct address to;
	struct slice body;
	int more;		/* more pieces follow */
	int broken;		/* the rest of the answer is lost: close the connection, so that
				 * the client notices */
};
#endif
