/* upload.h - compresses an archive for the manager's engine, and shows the progress. Pure.
 *
 * Every engine recognizes gzip by itself. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_UPLOAD_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_UPLOAD_H
#include "applets/lib/cli/cli.h"

struct upload {
	struct cli *cli;
	int (*give)(void *source, struct buf *out,
		    struct errmsg *msg); /* as a request's `upload` */
	void *source;
	int quiet;
	uint64_t total_bytes; /* bytes that `give` will supply, or 0 if unknown */
	int is_packed; /* `give` sets it while its bytes are compressed already */
	/* private: */
	struct gzip *gzip; /* NULL on the manager itself */
	struct buf plain;
	uint64_t given_bytes, sent_bytes, shown_ms;
	int is_line_open;
};

/* Completes a struct whose public fields are set. */
void upload_init(struct upload *u);
void upload_done(struct upload *u);
/* The `upload` callback for a cli_request, whose context must be a struct upload. */
[[nodiscard]] int upload_next(void *upload, struct buf *out, struct errmsg *msg);
#endif
