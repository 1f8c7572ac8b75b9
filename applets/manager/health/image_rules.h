/* image_rules.h - the rule `image` of health: a built image that the swarm keeps is on no node.
 * Pure.
 *
 * A rollback to such an image is refused.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_IMAGE_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_IMAGE_RULES_H
#include "applets/manager/health/volume_rules.h"

struct revision;

struct image_search {
	const struct volume_rules *out;
	const char **object; /* is set to the service's id before each finding */
	struct arena *arena; /* owns `named` */
	/* the lost images reported so far, kept over all steps of an evaluation */
	struct strings *named;
	/* private; zeroed at first: the pairs of image id and service name that have been
	 * checked */
	struct map seen;
};

/* These functions report each lost image only once, so call them in this order. The first warns if
 * a service cannot start without the image. The other two give a notice if only a rollback needs
 * it. They find nothing except on the leader. */
void image_rules_judge_present(struct image_search *x, const struct service *s);
void image_rules_judge_revision(struct image_search *x, const struct revision *r);
void image_rules_judge_former(struct image_search *x, const struct service *s);
void image_rules_done(struct image_search *x);
#endif
