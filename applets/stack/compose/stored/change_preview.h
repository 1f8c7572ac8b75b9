/* change_preview.h - prints what a dry run of `up` or `rollback` would change. Pure.
 *
 * It writes the present and the planned services as compose files (as_compose_file.h), and compares
 * these. So it speaks in the file's terms, and our own labels do not appear. Errors are as in
 * project/project.h.
 *
 * docs/reference/projects.md has the output that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_STORED_CHANGE_PREVIEW_H
#define SB_APPLETS_STACK_COMPOSE_STORED_CHANGE_PREVIEW_H
#include "applets/stack/compose/project/project.h"

/* The caller sets the first two members, and zeroes the others. */
struct change_preview {
	const struct project *project; /* after project_read_swarm */
	bool is_json;
	struct list planned; /* struct service: what the command creates or updates */
	struct strings removed; /* names of services */
	struct strings renewed; /* names of the secrets and configs that get other content */
	struct list others; /* private: the changes of networks, volumes, secrets and configs */
};

/* Returns why a command cannot take this --format, or NULL. format may be NULL. */
[[nodiscard]] const char *change_preview_refuse_format(const char *format, bool is_dry);
/* Adds a service as the API writes one, with "Spec" and its start order. */
[[nodiscard]] int change_preview_add_service(struct change_preview *preview,
					     const struct json *service, struct errmsg *msg);
/* Adds all that a deploy would do. The plan has passed send_comparisons. */
[[nodiscard]] int change_preview_add_plan(struct change_preview *preview, const struct plan *plan,
					  struct errmsg *msg);
/* Adds a network that a rollback would create. */
void change_preview_add_network(struct change_preview *preview, const char *name);
/* Prints the changes on standard output, also while the project is muted. */
[[nodiscard]] int change_preview_print(struct change_preview *preview, struct errmsg *msg);
#endif
