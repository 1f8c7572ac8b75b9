/* provenance.h - gathers what image_settle (images/image.h) needs to know about an image of the
 * manager's engine. Pure. */
#ifndef SB_APPLETS_CLI_PROVENANCE_H
#define SB_APPLETS_CLI_PROVENANCE_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/engine/images/image.h"

/* For one command. Zeroed at first, but for `cli`. */
struct provenance {
	struct cli *cli;
	int knows_store; /* private, as the following */
	enum image_store store;
	struct strings silent; /* registries that are not asked again */
	struct list answers; /* for services with the same image */
};

struct provenance_query {
	const char *name; /* with a tag */
	const struct json *about; /* its inspection */
	const char *login; /* as in the header X-Registry-Auth, or NULL */
	uint64_t timeout_ms; /* for each question to the registry */
	int is_pulled; /* by this command */
	/* Results: */
	const char *digest; /* for IMAGE_PULLED; of an index if the image has one */
	struct list platforms; /* struct platform; empty if the registry has not named them */
	struct errmsg why; /* the registry has not confirmed the image */
};

enum image_store provenance_store(struct provenance *p);
/* Returns IMAGE_UNSURE only if neither the registry nor the engine tells. */
enum image_origin provenance_find(struct provenance *p, struct provenance_query *q);
/* Returns struct platform for an array of OCI's platforms, or of descriptors with one. In a. */
struct list provenance_platforms(struct arena *a, const struct json *from);
#endif
