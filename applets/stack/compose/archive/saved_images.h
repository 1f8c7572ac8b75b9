/* saved_images.h - saves and loads the images that no registry can provide. Pure.
 *
 * An image is exported by its id, so loading it changes no tag in the engine. It is tagged only
 * after the whole archive has been verified. Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_SAVED_IMAGES_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_SAVED_IMAGES_H
#include "applets/stack/compose/archive/archive_reader.h"
#include "applets/stack/compose/project/project.h"

/* Returns a struct archive_part for each image of p's declared services that is in no registry. */
struct list saved_images_list(const struct project *p);
/* Finds an engine that has the image, and sets *path to the request that exports it. */
[[nodiscard]] int saved_images_locate(const struct project *p, const struct archive_part *image,
				      const char **path, struct errmsg *msg);
/* Exports an image by the `path` from saved_images_locate, and writes it as the next part. */
[[nodiscard]] int saved_images_export(struct cli *cli, const char *path, struct archive_writer *w,
				      struct errmsg *msg);

struct loaded_image {
	const char *name; /* the image's name in the new project */
	const char *id; /* the image's id in the manager's engine */
	bool is_new; /* the manager's engine did not have the image before */
};

/* Fills `names`, which maps each image's path in the archive to its name in project p. A built
 * image is named after the project. If a name already means another image to other users of the
 * swarm, a name that begins with the project's name is chosen instead. */
[[nodiscard]] int saved_images_choose_names(struct project *p, const struct archive_index *index,
					    const struct strings *excluded, struct labels *names,
					    struct errmsg *msg);
/* Loads the image into the manager's engine, unless it is there already, and adds it to *loaded. */
[[nodiscard]] int saved_images_load(struct project *p, struct archive_reader *r,
				    const struct archive_part *image, const char *name,
				    struct list *loaded, struct errmsg *msg);
/* Both take a list of struct loaded_image. saved_images_name tags the images as a build of the
 * project would, unless a name has been taken meanwhile. saved_images_discard removes the new
 * images. */
[[nodiscard]] int saved_images_name(struct project *p, const struct list *loaded,
				    struct errmsg *msg);
void saved_images_discard(struct cli *cli, const struct list *loaded);
#endif
