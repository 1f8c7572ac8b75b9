/* task_table.h - prints lists of tasks: service ps, stack ps, node ps. Pure. */
#ifndef SB_APPLETS_CLI_TASK_TABLE_H
#define SB_APPLETS_CLI_TASK_TABLE_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/rows.h"

/*
 * Requests the tasks at path ("/tasks?filters=...") and the names that belong to them, and prints
 * them. empty: printed on stderr, with a line break, instead of a table without rows; NULL: print
 * the empty table. Returns the exit status.
 */
int task_table_print(struct cli *cli, const char *path, const struct rows_options *o,
		     const char *empty);

/* Returns "*:8080->80/tcp, ..." for a list of struct port_config. host != 0: only ports in host
 * mode, else only those in ingress mode. */
const char *task_table_ports(struct arena *a, const struct list *ports, int host);
/* Returns an image's name without the digest after a tag. */
const char *task_table_image(struct arena *a, const char *image, int no_trunc);
struct container_spec;
/* Adds the image to `seen`, which is empty at first. Returns 1 if that has another version of the
 * same tag. c may be NULL. */
int task_table_note_version(struct arena *a, struct labels *seen, const struct container_spec *c);
#endif
