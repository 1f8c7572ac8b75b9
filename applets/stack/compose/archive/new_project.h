/* new_project.h - creates a project from an archive, by running `up` on its files. Pure.
 *
 * The compose file and the release's files are unpacked into a temporary folder, which is treated
 * as a checkout on another computer. So the project's files are stored under
 * /var/lib/swarmbox-projects. Each function that returns an int returns 0, or an error with
 * x->up.msg, unless it says otherwise.
 *
 * A built image whose name begins with the old project's name is renamed for the new project, and
 * an image whose name is in use becomes PROJECT-SERVICE. The file has no constraints on a node's
 * id, and no subnets for networks without fixed addresses.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_NEW_PROJECT_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_NEW_PROJECT_H
#include "applets/stack/compose/archive/archive_reader.h"
#include "applets/stack/compose/up/up.h"

/* The caller sets the first four members, and zeroes the others. */
struct new_project {
	const struct project *named; /* a project of which only the name is set */
	struct archive_reader *reader;
	bool has_yes;
	struct labels image_names; /* from saved_images_choose_names */
	struct up up; /* set by new_project_check: the services to create */
	/* The temporary folder, or NULL. A child process removes it if this process dies. */
	const char *folder;
};

/* Reads the archive up to its images. Refuses if a secret is missing, or the managers would refuse
 * the deploy, as for a host or a port that is taken. Changes nothing. */
[[nodiscard]] int new_project_check(struct new_project *x);
/* Creates the services, and starts none. home: id of a node, or NULL. Returns an exit status. */
[[nodiscard]] int new_project_create(struct new_project *x, const char *home);
/* Starts all created services. Returns an exit status. */
[[nodiscard]] int new_project_start(struct new_project *x);
/* Removes the temporary folder. The caller must then end the guard process (compose_edge.guard). */
void new_project_done(struct new_project *x);
#endif
