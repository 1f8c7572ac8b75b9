/* upload.h - compresses an archive on its way to the manager's engine, and shows the progress.
 * Pure. Every engine recognizes gzip by itself. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_UPLOAD_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_UPLOAD_H
#include "applets/lib/cli/cli.h"

struct upload {
	struct cli *cli;
	int (*give)(void *source, struct buf *out,
		    struct errmsg *msg); /* as a request's `upload` */
	void *source;
	int quiet;
	uint64_t total_bytes; /* that `give` has; 0: unknown */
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
/* A request's `upload`, with that struct as its context. */
[[nodiscard]] int upload_next(void *upload, struct buf *out, struct errmsg *msg);
#endif
