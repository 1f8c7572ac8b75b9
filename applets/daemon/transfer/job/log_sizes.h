/* log_sizes.h - measures the log files of the containers of stacks and projects. I/O.
 *
 * It knows Docker's drivers json-file and local, and Podman's k8s-file. Other drivers, such as
 * journald, keep no file for a container.
 */
#ifndef SB_APPLETS_TRANSFER_LOG_SIZES_H
#define SB_APPLETS_TRANSFER_LOG_SIZES_H
#include "applets/lib/model/table.h"

struct job;

/* Returns `logs` of struct session_holdings. Asks the engine, so call it before the job is
 * confined. */
struct list log_sizes_measure(struct job *job);
#endif
