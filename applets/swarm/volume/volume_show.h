/* volume_show.h - `volume ls` and `volume inspect`, and the texts that describe a volume. Pure.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_SWARM_VOLUME_VOLUME_SHOW_H
#define SB_APPLETS_SWARM_VOLUME_VOLUME_SHOW_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/volume_answer.h"

/* The commands. Their options are struct rows_options and struct inspect_options. */
[[nodiscard]] int volume_show_list(struct cli *cli);
[[nodiscard]] int volume_show_details(struct cli *cli);

/* Returns the names of the services that use the volume, or a volume that is moved together with
 * it, in the command's arena. The list is empty if the volume cannot be read. */
struct strings volume_show_users_of_set(struct cli *cli, const char *name);
/* Returns the node and the age of the volume's copy, or "" if the volume is not copied. */
const char *volume_show_copy(struct cli *cli, const struct volume_answer *v);
/* Returns the age of a backup as the API has it, or why no backup exists; "" for NULL. */
const char *volume_show_backup(struct cli *cli, const struct offsite_part_status *backup);
/* Returns "12.3MB", as docker writes sizes; in a. */
const char *volume_show_size(struct arena *a, uint64_t bytes);
#endif
