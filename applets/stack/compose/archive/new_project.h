/* new_project.h - creates the project of an archive, by an `up` of its files. Pure.
 *
 * The compose file and the release's files are unpacked into a temporary folder, which counts as a
 * checkout on another computer. So the project gets the swarm's own folder. Each function with an
 * int returns 0, or an error with x->up.msg, unless it says otherwise.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_NEW_PROJECT_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_NEW_PROJECT_H
#include "applets/stack/compose/archive/archive_reader.h"
#include "applets/stack/compose/up/up.h"

/* The caller sets the first four members, and zeroes the others. */
struct new_project {
	const struct project *named; /* has only the name */
	struct archive_reader *reader;
	bool has_yes;
	struct labels image_names; /* from saved_images_choose_names */
	struct up up; /* after new_project_check: the services as they will be */
	/* The temporary folder, or NULL. A guard removes it if this process dies. */
	const char *folder;
};

/* Reads the archive up to its images. Refuses if a secret is missing, or the managers would refuse
 * the deploy, as for a host or a port that is taken. Changes nothing. */
[[nodiscard]] int new_project_check(struct new_project *x);
/* Creates the services, and starts none. home: id of a node, or NULL. Returns an exit status. */
[[nodiscard]] int new_project_create(struct new_project *x, const char *home);
/* Starts them all. Returns an exit status. */
[[nodiscard]] int new_project_start(struct new_project *x);
/* Removes the temporary folder. The caller then ends the guard. */
void new_project_done(struct new_project *x);
#endif
