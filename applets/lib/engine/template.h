/* template.h - Go templates in a task's environment, hostname, mounts, secrets and configs. Pure.
 *
 * As in Docker's swarm, "." has .Service.ID .Service.Name .Service.Labels .Node.ID .Node.Hostname
 * .Node.Platform.OS .Node.Platform.Architecture .Task.ID .Task.Name .Task.Slot. See
 * codec/template.h for what else may stand in the braces.
 */
#ifndef SB_DOCKER_TEMPLATE_H
#define SB_DOCKER_TEMPLATE_H
#include "codec/template.h"
#include "applets/lib/model/task.h"

struct template_node {
	const char *id, *hostname, *os, *architecture;	/* NULL counts as "" */
};

struct template_values {
	const struct task *task;
	const char *task_name;
	const struct template_node *node;
	int json;	/* text is JSON: only the strings in it are templates */
	size_t *work;	/* as in struct template_data: one limit for all texts of a task */
};

/*
 * Returns text with its template evaluated, in a; text itself if it has none. NULL with msg: an
 * error in the template, or a result over 64 KiB.
 */
const char *template_expand(struct arena *a, const struct template_values *values,
			    const char *text, struct errmsg *msg);
/* Returns what "." is for a task's templates, in a. NULL: its texts are too long for JSON. */
const struct json *template_task(struct arena *a, const struct template_values *values);
/* Returns 1 if a template in the spec may need the service's labels: its tasks then keep them. */
int template_needs_labels(const struct container_spec *spec);
#endif
