/* auth_file.h - where `podman login` keeps its logins, and which entry of such a file, or of
 * Docker's config.json, belongs to an image. Pure.
 *
 * The files and their keys are those of containers-auth.json(5).
 */
#ifndef SB_APPLETS_CLI_AUTH_FILE_H
#define SB_APPLETS_CLI_AUTH_FILE_H
#include "applets/lib/cli/cli.h"

/* The parts of an image's name that select its login. The texts are in an arena. */
struct auth_subject {
	const char *host; /* with its port; REFERENCE_HUB for each name of Docker Hub */
	const char *address; /* the registry as Docker names it: the host, or Docker Hub's URL */
	const char *path; /* the repository's path: "library/nginx" */
};

struct auth_subject auth_file_subject(struct arena *a, const char *image);

/* Returns Podman's files in the order of the search, in the command's arena. They need not exist.
 * With $DOCKER_CONFIG, Podman uses that folder in place of its default files. */
struct strings auth_file_podman_paths(struct cli *cli);

/* Returns the member of "auths" or "credHelpers" whose key fits best: the longest namespace of the
 * repository, else the registry. NULL: no key fits. entries may be NULL. */
const struct json *auth_file_find_entry(const struct json *entries, const struct auth_subject *s);
#endif
