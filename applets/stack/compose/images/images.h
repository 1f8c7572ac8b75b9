/* images.h - chooses the image of each service, and pulls it if necessary. Pure.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGES_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGES_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

/* Builds or pulls the chosen members' images as necessary, and puts the versions in the specs. */
int images_prepare(struct project *p, const struct host *host, const struct up_options *o,
		   struct errmsg *msg);
/* Lets the manager sync its images, and the checkout if that is on its host. */
void images_flush(struct project *p, const struct host *host);
/* Sets m->image; to NULL if the manager's engine lacks it. */
int images_inspect(struct project *p, struct declared_service *m, struct errmsg *msg);
/* Pulls it there first. quiet: without the layers' progress. */
int images_pull(struct project *p, struct declared_service *m, int quiet, struct errmsg *msg);
#endif
