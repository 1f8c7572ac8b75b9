/* saved_images.h - the images of an archive: those that no registry has. Pure.
 *
 * An image is exported by its id, so loading it moves no name in the engine. It gets its name only
 * when the whole archive has proved to be sound. Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_SAVED_IMAGES_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_SAVED_IMAGES_H
#include "applets/stack/compose/archive/archive_reader.h"
#include "applets/stack/compose/project/project.h"

/* Returns a struct archive_part for each such image of p's declared services. */
struct list saved_images_list(const struct project *p);
/* Finds an engine that has the image, and gives the path of the request that exports it. */
[[nodiscard]] int saved_images_locate(const struct project *p, const struct archive_part *image,
				      const char **path, struct errmsg *msg);
/* Writes the index's next part from the answer to that request. */
[[nodiscard]] int saved_images_export(struct cli *cli, const char *path, struct archive_writer *w,
				      struct errmsg *msg);

struct loaded_image {
	const char *name; /* that it has in the new project */
	const char *id; /* in the manager's engine */
	bool is_new; /* that engine did not have it */
};

/* Gives each image's path its name in project p. That of a build follows the project's name. A name
 * under which others get another image is replaced by one of the project's own. */
[[nodiscard]] int saved_images_choose_names(struct project *p, const struct archive_index *index,
					    const struct strings *excluded, struct labels *names,
					    struct errmsg *msg);
/* Gives the image to the manager's engine, unless that has it, and adds it to *loaded. */
[[nodiscard]] int saved_images_load(struct project *p, struct archive_reader *r,
				    const struct archive_part *image, const char *name,
				    struct list *loaded, struct errmsg *msg);
/* Both take a list of struct loaded_image. The first gives them their names, as a build of the
 * project would, unless a name has been taken meanwhile. The second removes the new ones. */
[[nodiscard]] int saved_images_name(struct project *p, const struct list *loaded,
				    struct errmsg *msg);
void saved_images_discard(struct cli *cli, const struct list *loaded);
#endif
