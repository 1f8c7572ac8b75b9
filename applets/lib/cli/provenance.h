/* provenance.h - gathers what image_settle (images/image.h) needs to know about an image of the
 * manager's engine. Pure. */
#ifndef SB_APPLETS_CLI_PROVENANCE_H
#define SB_APPLETS_CLI_PROVENANCE_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/engine/images/image.h"

/* The state for one command. Set `cli`, and zero the other fields. */
struct provenance {
	struct cli *cli;
	int knows_store; /* this field and the following are private */
	enum image_store store;
	struct strings silent; /* registries that did not answer, and are not asked again */
	struct list answers; /* the registries' answers, cached for services with the same image */
};

struct provenance_query {
	const char *name; /* the image's name, with a tag */
	const struct json *about; /* the engine's inspection of the image */
	const char *login; /* as in the header X-Registry-Auth, or NULL */
	uint64_t timeout_ms; /* for each question to the registry */
	int is_pulled; /* this command has pulled the image */
	/* Results: */
	const char *digest; /* set for IMAGE_PULLED; the index's digest if the image has an index */
	struct list platforms; /* struct platform; empty if the registry has not named them */
	struct errmsg why; /* why the registry has not confirmed the image */
};

enum image_store provenance_store(struct provenance *p);
/* Returns the image's origin. It is IMAGE_UNSURE only if neither the registry nor the engine
 * reveals it. */
enum image_origin provenance_find(struct provenance *p, struct provenance_query *q);
/* Converts an array of OCI platforms, or of descriptors with a platform, to a list of struct
 * platform in a. */
struct list provenance_platforms(struct arena *a, const struct json *from);
#endif
