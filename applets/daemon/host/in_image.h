/* in_image.h - finds what the container of swarmbox's own image lacks for a full node. I/O.
 *
 * docs/reference/install.md says what each option of `docker run` is needed for.
 */
#ifndef SB_APPLETS_DAEMON_HOST_IN_IMAGE_H
#define SB_APPLETS_DAEMON_HOST_IN_IMAGE_H
#include <stdbool.h>
#include <sys/types.h>
#include "applets/lib/model/problem.h"

struct loop;

/* Returns true if this process runs in a container of swarmbox's own image. */
bool in_image(void);
/* Returns the folder through which this process writes the settings of /proc/sys/net. */
const char *in_image_net_settings(void);
/* Sets a problem for each missing option of `docker run`. Does nothing on a host. */
void in_image_check(struct problems *found);
/* Adds the missing options to the findings of `doctor` (problems_write). Removes the findings that
 * those options cause, because they would wrongly advise changing the host. */
void in_image_explain(struct buf *found);
/* Starts the host's systemctl to list systemd's jobs, like service_manager_list_jobs. Returns
 * ERR_NOT_FOUND if the container sees no systemd. */
pid_t in_image_list_jobs(const struct loop *l, int output);
#endif
