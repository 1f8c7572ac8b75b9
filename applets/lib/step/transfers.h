/* transfers.h - events and effects for images and volumes that are sent between nodes. Pure. */
#ifndef SB_STEP_TRANSFERS_H
#define SB_STEP_TRANSFERS_H
#include "base/slice.h"

/* Another node asks for data. The request is refused unless this step issues an EFFECT_TRANSFER
 * that sends. */
struct event_transfer_asked {
	struct slice node_id; /* from its certificate */
	struct slice request;
};

struct event_transfer_done { /* the answer to EFFECT_TRANSFER */
	uint64_t id;
	int err; /* ERR_DENIED: refused for now. ERR_NOT_FOUND: no such image.
				 * ERR_NO_COPY, ERR_NO_VOLUME: this node lacks that data.
				 * ERR_STALE: it has newer data */
	struct slice why;
	/* For TRANSFER_LIST, the JSON of session_holdings_table. For a fetched copy, see
	 * TRANSFER_RESULT_FULL. */
	struct slice result;
};

struct volume_writer { /* a running container */
	const char *container;
	int64_t pid;
};

struct effect_transfer { /* start a job, which EVENT_TRANSFER_DONE ends */
	uint64_t id;
	const struct transfer *what; /* model/transfer.h; NULL: cancel the job */
	/* the request to the sender; for TRANSFER_LIST, the engine's root folder */
	const char *request;
	const struct volume_writer *writers; /* freeze them while the volumes are read */
	uint32_t writer_count;
	int measures; /* TRANSFER_LIST adds the volumes' sizes */
	const char *engine_dir; /* the engine's root folder; NULL or "": it is not known */
};

/* The result of a fetch of volumes is "STEP,FULL,SAME,DIGEST,FINGERPRINT OBSTACLE", as in struct
 * volume_copy and struct idle_copy. FULL and SAME are empty, or these words: */
#define TRANSFER_RESULT_FULL "full" /* the node lacks the room to unpack the copy */
#define TRANSFER_RESULT_SAME "same" /* the copy has not changed */

struct effect_transfers {
	int sends; /* other nodes will ask for data, so even a worker needs its cluster port */
	struct slice fences; /* keep this text for the next worker's config, until the host boots */
	struct slice confirmations; /* kept in the same way as `fences` */
	bool saves_confirmations; /* also keep them beyond a boot, but without a sync */
};
#endif
