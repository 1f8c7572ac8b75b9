/* volume_ref.h - names a volume in a path of the API, from what a user has typed. Pure.
 *
 * A folder is a volume whose name is its absolute path. A user may type a relative path, such as
 * "./data", "data/" or "..", which begins in the working directory. If that is the checkout of a
 * project which has moved, the path stands for the folder in which the swarm keeps that data now.
 * An alias, such as "shop_db:/data", is passed on: the managers resolve it.
 */
#ifndef SB_APPLETS_LIB_CLI_VOLUME_REF_H
#define SB_APPLETS_LIB_CLI_VOLUME_REF_H
#include "applets/lib/cli/cli.h"

/* Returns the volume's reference, for use as an argument of cli_path; in a, or borrowed. Only a
 * relative path costs a request. */
const char *volume_ref_of(struct cli *cli, struct arena *a, const char *name);
/* Returns "/swarm/volumes/REF", in a. */
const char *volume_ref_path(struct cli *cli, struct arena *a, const char *name);
#endif
