/* compose_archive.h - `compose save` and `compose load`. Pure.
 *
 * The problem. Cloning, renaming and handing over a project need its settings, files, images and
 * data, as one stream that may be larger than any memory or spare disk of the client.
 *
 * The design. The client only renames the entries of tar archives. `save` joins each node's export
 * of its parts, which is a consistent snapshot, with the engines' exports of images. `load` splits
 * the stream again, and passes the data through the steps of swarm/volume/sequence.h.
 *
 *	archive_writer.h, archive_reader.h	the stream; model/archive_index.h lists its parts
 *	project_parts.h		which volumes and folders a project has
 *	saved_release.h		its settings as files, with portable_keys.h
 *	saved_images.h		its images
 *	new_project.h		creates a project from those files, as `up` does
 *	loaded_data.h		loads the data into a new or an existing project
 *
 * docs/reference/archives.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_COMPOSE_ARCHIVE_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_COMPOSE_ARCHIVE_H
#include "applets/lib/cli/cli.h"

struct archive_options {
	const char *file;
	struct strings excluded;
	int with_secrets, agrees, quiet;
};

/* Both return the exit status. */
[[nodiscard]] int compose_save_run(struct cli *cli);
[[nodiscard]] int compose_load_run(struct cli *cli);
#endif
