/* project_images.h - records which images were given to which project. Pure.
 *
 * The problem. All projects share the image names in a manager's engine. After a build for staging,
 * the name `shop` means staging's image, and production cannot tell from the engine that the image
 * is not its own.
 *
 * The design. A client reports each image that it has built, pulled or adopted for a project, and
 * the managers keep it in that project's record (struct project_image). For each engine and name,
 * at most one project holds the name: the project whose build or pull has last changed it. `compose
 * up` uses these facts in stack/compose/images/image_origins.h.
 *
 * A build may come before the first `up`, and its image stays in the engine after `down -v`. So a
 * record may contain nothing but images. The API hides such a record.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_IMAGES_H
#define SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_IMAGES_H
#include "applets/lib/model/project.h"
#include "applets/manager/api/api.h"

struct call;

/* Removes the project's record. Keeps only its images whose names the project still holds, which
 * means that its build or pull was the last to change the name. */
void project_images_remove_record(struct call *c, const struct project_record *r);
/*
 * GET /swarm/projects/NAME/images?node=ID&name=IMAGE answers with these members:
 *
 *	Images	each project's struct project_image for that node and name, with "Project"; absent
 *		if the swarm's level is too low to store them
 *	Users	the other projects, stacks and services that use an image of that name
 *	Set	this project's services for which `stack set-image` has replaced that name
 *
 * Without all=1, the answer does not grow with the number of projects: it has no Users, and only
 * the images of this project and of the projects that hold the name.
 */
[[nodiscard]] enum api_outcome project_images_read(struct call *c);
/* Returns the last image of each name that each manager has built for the project c->ref: struct
 * project_image. */
struct list project_images_list_built(struct call *c);
/* Returns the other projects, stacks and services that use the image under its name. */
struct strings project_images_list_sharers(struct call *c, const struct project_image *image);
/* Merges the images that a request reports with those of the old record, and returns the result in
 * *images. Also updates the other projects' records. old may be nullptr. Returns false after
 * replying with an error. */
[[nodiscard]] bool project_images_merge(struct call *c, const struct project_record *old,
					struct list *images);
/* POST /swarm/projects/NAME/images: merges and stores a body that has only "GivenImages". */
[[nodiscard]] enum api_outcome project_images_store(struct call *c);
#endif
