/* spool.h - gets the layers that a node sends from its engine. I/O; an error ends the job.
 *
 * A node runs one export at a time. The layers to send are buffered in an unnamed file, so that a
 * slow receiver delays no other receiver.
 */
#ifndef SB_APPLETS_TRANSFER_SPOOL_H
#define SB_APPLETS_TRANSFER_SPOOL_H
#include "applets/daemon/transfer/images/engine_store.h"

/* a receiver first asks for the layers that it lacks, and may then ask for all layers */
enum { SPOOL_ROUNDS = 2 };

struct spool {
	struct image_offer offer;
	/* private: */
	struct job *job;
	struct image_export export;
	int fd;
	uint64_t places[IMAGE_LAYERS_MAX]; /* the layers' offsets in the file fd */
	uint64_t export_bytes; /* the space that an export uses on that file's disk */
	int exporters[SPOOL_ROUNDS]; /* sockets, each good for one export */
	int exports;
};

/* Describes the image in s->offer, and drops all of the job's rights. The working directory must be
 * the job's folder. */
void spool_init(struct spool *s, struct job *job, const char *id);
/* Stores the layers to send, replacing earlier ones. Call it at most SPOOL_ROUNDS times. */
void spool_fill(struct spool *s);
/* Reads n bytes, from offset `at`, of a layer that spool_fill has stored. */
void spool_read(const struct spool *s, uint32_t layer, uint64_t at, char *bytes, size_t n);
#endif
