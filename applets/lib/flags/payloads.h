/* payloads.h - parses the values of --secret and --config. Pure. */
#ifndef SB_APPLETS_SPEC_PAYLOADS_H
#define SB_APPLETS_SPEC_PAYLOADS_H
#include "base/arena.h"
#include "base/err.h"
#include "applets/lib/model/service.h"

/*
 * Parses "NAME", or "source=NAME,target=PATH,uid=0,gid=0,mode=0444", like Docker (docker/cli
 * opts/secret.go). The manager finds the id by the name. 0, or ERR_INVALID with msg.
 */
int payload_reference_parse(struct arena *a, const char *text, struct payload_reference *out,
			    struct errmsg *msg);
/* Builds a reference, with Docker's defaults for NULL and negative parameters. */
struct payload_reference payload_reference_new(struct arena *a, const char *name,
					       const char *target, const char *uid,
					       const char *gid, int64_t mode);
#endif
