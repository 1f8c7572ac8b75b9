/* channel_config.h - what the daemon's TLS connections between nodes share with those of its
 * transfers, which run in other processes. I/O. */
#ifndef SB_IO_CHANNEL_CONFIG_H
#define SB_IO_CHANNEL_CONFIG_H
#include "crypt/tls.h"

enum {
	CHANNEL_CONNECT_MS = 1000,	/* for the TCP connection: one round trip, and one lost
					 * SYN */
	CHANNEL_SHAKE_MS = 5000,	/* from then until channel_keep: some round trips and, on a
					 * slow processor, 200 ms of arithmetic */
	CHANNEL_READ_BYTES = 64 << 10,	/* read at once, into one buffer that all channels share */
};

/* The certificates, as in struct tls_config. Every channel made with it borrows it. */
struct channel_config {
	const struct tls_identity *identity;
	const struct tls_anchor *anchors;
	uint32_t anchor_count;
	struct tls_pin *pin;	/* for one channel at a time */
	int strangers;
	int small;		/* a client: use TLS_BUFFER_SMALL */
};
#endif
