/* disk_usage.h - what a project has on the disks of all hosts: `compose df`, and the list that
 * `down` prints. Pure.
 *
 * The managers know the volumes and folders, and have the nodes measure them and the logs
 * (lib/model/disk_answer.h). The images come from each node's engine. All of this needs only the
 * project's name, and works after `down`.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DISK_USAGE_H
#define SB_APPLETS_STACK_COMPOSE_DISK_USAGE_H
#include "applets/lib/model/disk_answer.h"
#include "applets/stack/compose/project/project.h"

/* A line of `compose df`: one thing on one host. */
struct disk_row {
	const char *node_id, *host;
	const char *type; /* "data", "copy", "old data", "image" or "logs" */
	const char *name;
	const struct disk_item *item; /* NULL for an image and for logs */
	const uint64_t *bytes; /* NULL if the size is unknown */
	const struct disk_image *image; /* of an image's row, else NULL */
};

struct disk_usage {
	struct disk_answer answer;
	struct list rows; /* struct disk_row, sorted by host */
	struct strings
		silent_hosts; /* hosts that have not answered, whose rows may be old or missing */
};

/* Reads the project's volumes and folders with the last known sizes, in one request. */
[[nodiscard]] int disk_usage_read(const struct project *p, struct disk_answer *out,
				  struct errmsg *msg);
/* Makes all nodes measure their disks, and waits for them. A host that does not answer is no
 * error. */
[[nodiscard]] int disk_usage_measure(const struct project *p, struct disk_usage *out,
				     struct errmsg *msg);
/* Prints the rows to standard output, as --format of the command's options asks, or as a table. */
[[nodiscard]] int disk_usage_print(struct cli *cli, const struct disk_usage *usage,
				   enum rows_form form, struct errmsg *msg);
/* Returns the places where services mount this volume or folder, separated by commas. */
const char *disk_usage_mounts(struct arena *a, const struct disk_item *item);
/* `compose df`. Returns the exit status. */
[[nodiscard]] int disk_usage_run(struct cli *cli);
#endif
