/* payload.h - secrets and configs: small files that the swarm keeps for its tasks. Pure.
 *
 * Both have the same form (Engine API: Secret, Config). Only their labels can be changed. New data
 * makes a new object with the same name; the old one has no name from then on, and remains until no
 * task uses it. A secret's data reaches only the nodes that run a task with that secret, and an
 * archive of `compose save`.
 */
#ifndef SB_MODEL_PAYLOAD_H
#define SB_MODEL_PAYLOAD_H
#include "applets/lib/model/service.h"

enum {
	PAYLOAD_NAME_MAX = 64,
	PAYLOAD_STAGED_S = 300,	/* then staged data is removed: its deploy has failed */
	PAYLOAD_FORMER_MAX = 64,	/* earlier contents that an object remembers */
	PAYLOAD_HASH_DIGITS = 16,	/* of each of them, and of `sender` and `file` */
	PAYLOAD_FORMER_LEVEL = 8,	/* of these three fields */
	/* Docker's limits in bytes: 500 KiB and 1,000 KiB. */
	SECRET_DATA_MAX = 512000 - 1,
	CONFIG_DATA_MAX = 1024000 - 1,
};

struct payload_spec {
	const char *name;
	struct labels labels;
	const char *data;		/* base64 */
	struct driver_config *driver;		/* an external store: the API refuses it */
	struct driver_config *templating;	/* "golang": data is a template */
	struct slice extra;
};

struct payload {
	struct meta meta;
	struct payload_spec spec;
	int replaced;		/* internal: the object has no name, and clients do not see it */
	int staged;		/* internal, with `replaced`: data for a deploy that follows */
	/* Internal: tells the deployed data that a rotation by hand has replaced; or NULL. */
	const char *superseded;
	/* Internal, in a stack: hashes of its name's earlier contents, oldest first. */
	struct strings former;
	/* Internal: hashes of the checkout that has sent this content, and of the file's path in
	 * it; or NULL. A rollback removes the sender. */
	const char *sender, *file;
};

extern const struct table secret_table, config_table, secret_spec_table, config_spec_table;
#endif
