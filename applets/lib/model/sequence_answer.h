/* sequence_answer.h - the request that imports several uploaded archives, and its answers. Pure.
 *
 * The archives replace a project's data together. Each is a part: a volume, a folder or a database
 * dump. applets/swarm/volume/sequence.h describes the steps. answer.h has the rule for absent
 * strings.
 */
#ifndef SB_MODEL_SEQUENCE_ANSWER_H
#define SB_MODEL_SEQUENCE_ANSWER_H
#include "applets/lib/model/table.h"

/* the feature level that added this request, and a backup's record of the variables */
enum { SEQUENCE_LEVEL = 8 };

/* The settings with which some data was written, as digests. A weak password can be guessed from
 * its digest, so this is as sensitive as the data. */
struct data_origin {
	const char *project; /* NULL: a service outside any stack */
	int64_t saved_at; /* Unix ns; also the key of the secrets' digests */
	struct labels secrets; /* a secret's name -> a digest */
	/* "SERVICE/VARIABLE" -> a digest, and "SERVICE/" for each service whose variables are
	 * known. SERVICE lacks the project's prefix. */
	struct labels variables;
};

struct sequence_part {
	const char *volume; /* the name of the volume or folder that gets the data */
	const char *node_id; /* in a request, may be a hostname; if absent, the volume's node */
	const char *staged; /* the id of its archive on that node; absent before the fetch */
	/* For a volume that is on no node yet: the node on which to create it if possible, and the
	 * placement constraints of the service that mounts it. */
	const char *preferred;
	struct strings constraints;
	/* The part is a dump for the service with this name, and the managers choose `volume`. */
	const char *database;
	/* In a plan: */
	/* the part is skipped: a dump replaces this volume, or volumes replace this dump */
	int is_unused;
	const char *other_user; /* as in "project wiki", if another project uses the volume */
};

/* The body of POST /swarm/projects/NAME/data. */
struct sequence_request {
	struct list parts; /* struct sequence_part */
	struct data_origin *origin; /* the data's settings; if NULL, nothing is compared */
};

/* The answer of POST /swarm/projects/NAME/data?try=1: what the request would do. */
struct sequence_plan {
	struct list parts; /* struct sequence_part, each with its node's id */
	struct strings notes; /* for the user: the secrets and variables that differ */
	/* Sentences that the user must confirm: who else may use one of the volumes, and which
	 * databases would get another project's passwords. */
	struct strings shared, risks;
	struct strings services; /* names of the services that must run afterwards */
};

/* GET /swarm/projects/NAME/data */
struct sequence_progress {
	int is_running; /* the data is being replaced, or put back after a failure */
	const char *err; /* why the last attempt has failed */
	struct data_origin *origin; /* with ?origin=1: the project's present settings */
};

/* The body of POST /swarm/projects/NAME/export. */
struct project_export {
	struct strings volumes; /* names of volumes, and paths of folders or files */
};

/* The answer of POST /swarm/projects/NAME/secrets. */
struct project_secrets {
	struct labels files, values; /* a secret's id -> its data in base64 */
	struct strings templates; /* ids of the secrets whose data is a template */
};

extern const struct table project_export_table, project_secrets_table;
extern const struct table data_origin_table, sequence_request_table, sequence_plan_table;
extern const struct table sequence_progress_table;
#endif
