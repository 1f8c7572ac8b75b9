/* volume.h - the commands of `swarmbox volume`: the swarm's volumes on all hosts. Pure.
 *
 *	volume.c	the table of the commands
 *	volume_tar.c	export, import
 *	volume_show.c		ls, inspect
 *	volume_change.c	move, forget, rm
 */
#ifndef SB_APPLETS_VOLUME_VOLUME_H
#define SB_APPLETS_VOLUME_VOLUME_H
#include "applets/lib/cli/cli.h"

extern const struct command volume_commands[];
#endif
