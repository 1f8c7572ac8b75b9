/* lookups.h - remembers the tags whose digest a client has just failed to look up. Pure.
 *
 * Docker's client requests GET /distribution/IMAGE/json right before it updates a service, and
 * sends the plain tag if that lookup fails (moby, client/service_update.go). With
 * --no-resolve-image it sends the same update without a lookup. So only the failed lookup
 * distinguishes the two cases.
 *
 * `docker service update` of version 29 never looks the digest up, so the daemon does that for it.
 * During a registry outage, that client therefore keeps the digest even with --no-resolve-image.
 *
 * `swarmbox stack deploy` keeps the digest after any failure. If the service has a registry login,
 * Docker's client needs --with-registry-auth to keep it.
 */
#ifndef SB_APPLETS_DAEMON_API_LOOKUPS_H
#define SB_APPLETS_DAEMON_API_LOOKUPS_H
#include "base/arena.h"
#include "base/slice.h"

enum {
	/* the most clients between their lookup and their update; the oldest lookup is dropped */
	LOOKUPS_MAX = 16,
	/* how long a failure is remembered: longer than swarmbox's client waits for a registry */
	LOOKUPS_KEPT_MS = 20000,
	LOOKUPS_NAME_SIZE = 512, /* a repository has at most 255 bytes, and a tag 128 */
};

/* The recent failed lookups of image digests. The caller zeroes the struct; its fields are
 * private. */
struct lookups {
	struct failed_lookup {
		char image[LOOKUPS_NAME_SIZE];
		uint64_t end_ms; /* when the entry expires, or 0 if it is unused */
	} failed[LOOKUPS_MAX];
	uint32_t next;
};

/* Returns the tag that the request asks a registry about, in a; NULL for any other request. */
const char *lookups_image(struct arena *a, struct slice method, struct slice target);
/* Records the start of a lookup. It is treated as failed until it is answered, because the client
 * may give up earlier. */
void lookups_begin(struct lookups *l, const char *image, uint64_t now_ms);
/* Returns the name of the service if the request is an update by a client that omits the lookup
 * (Docker 29 or later, by its User-Agent). Otherwise returns an empty slice. */
struct slice lookups_omitted(struct slice method, struct slice target, struct slice agent);
/* Returns true if the engine's HTTP status (0 for no answer) means that the registry is
 * unavailable. A refused login or an unknown name is not an outage. */
bool lookups_is_outage(int status);
/* Records the engine's HTTP status for the lookup of this image. */
void lookups_end(struct lookups *l, const char *image, int status, uint64_t now_ms);
/* Forgets the failed lookups of the images that appear in a request's body, because a failure
 * applies to one request only. If the body contains such an image as a plain tag, returns the
 * image, borrowed until the next call. Otherwise returns NULL. */
const char *lookups_take(struct lookups *l, struct slice body, uint64_t now_ms);
#endif
