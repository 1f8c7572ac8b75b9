/* image_origins.h - reads and reports which project has built or pulled which image. Pure.
 *
 * The managers keep these facts in the projects' records (project_images.h in
 * applets/manager/api/volumes). An image that no project has built or pulled under its present name
 * was put there by hand, and all projects may use it.
 *
 * containerd's store deletes an image when a build takes its last name. So before a build or pull
 * moves a name away from another project's image, that image gets a tag in OWN_TAGS_KEPT.
 *
 * A name is in its familiar form. Errors are as in project/project.h. Nothing is recorded in a dry
 * run, outside a swarm, or in a swarm whose level is too low.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_ORIGINS_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_ORIGINS_H
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/project.h"
#include "applets/stack/compose/project/project.h"

/* An image that a project has built or pulled under the name. */
struct image_gift {
	const char *project;
	struct project_image image;
};

/* What the swarm knows about one image name in the engine of the manager that this command talks
 * to. */
struct image_origins {
	bool is_recorded; /* the swarm records which project has built or pulled which image */
	const struct project_image *own; /* this project's newest image, if it is in that engine */
	struct list others; /* struct image_gift, of other projects */
	struct strings users; /* other projects, stacks and services that use the name */
	struct strings set; /* this project's services whose image `stack set-image` has replaced */
};

enum image_origins_extent {
	/* without `users`, and with only those `others` whose image has the name now */
	ORIGINS_BRIEF,
	ORIGINS_ALL,
};

/* Requests the answer for a brief image_origins_read in advance (lib/cli/prefetch.h). It needs
 * p->manager_id. */
void image_origins_announce(const struct project *p, const char *name);
[[nodiscard]] int image_origins_read(struct project *p, const char *name,
				     enum image_origins_extent extent, struct image_origins *out,
				     struct errmsg *msg);
/* Returns the other project whose build or pull has given the name to the image with this id.
 * Returns nullptr if there is none, or if this project has built or pulled the same image. */
const struct image_gift *image_origins_find_holder(const struct image_origins *o, const char *id);

/* Call these two before and after a build or pull that may give these names to other images. The
 * first protects other projects' images, and the second records the result. *moves carries the
 * names' earlier ids from the first call to the second. */
[[nodiscard]] int image_origins_begin_move(struct project *p, const struct strings *names,
					   struct list *moves, struct errmsg *msg);
[[nodiscard]] int image_origins_end_move(struct project *p, const struct list *moves, bool is_built,
					 struct errmsg *msg);
#endif
