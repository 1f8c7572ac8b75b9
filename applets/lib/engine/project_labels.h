/* project_labels.h - the labels and names by which tools find Compose's containers. Pure.
 *
 * `compose up` labels the service, and each new task passes these labels on to its container. They
 * are no part of the task's spec, so changing them replaces no container.
 */
#ifndef SB_DOCKER_PROJECT_LABELS_H
#define SB_DOCKER_PROJECT_LABELS_H
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/task.h"

/* If this variable is set, `compose` reads no files, and uses only what the swarm has stored about
 * the project. */
#define PROJECT_WITHOUT_FILES "SWARMBOX_COMPOSE_WITHOUT_FILES"

#define PROJECT_LABELS	      "com.docker.compose."
#define PROJECT_NAME_LABEL    PROJECT_LABELS "project"
#define PROJECT_SERVICE_LABEL PROJECT_LABELS "service"
#define PROJECT_NETWORK_LABEL PROJECT_LABELS "network"
#define PROJECT_VOLUME_LABEL  PROJECT_LABELS "volume"
#define PROJECT_FOLDER_LABEL  PROJECT_LABELS "project.working_dir"
/* The service's container_name. */
#define PROJECT_CONTAINER_LABEL PROJECT_LABELS "container-name"
/* If this label is set, the containers' names have "_" in place of "-". */
#define PROJECT_COMPATIBLE_LABEL PROJECT_LABELS "compatibility"
/* The optional dependencies, separated by commas. The service stops waiting for one if it fails. */
#define PROJECT_OPTIONAL_LABEL PROJECT_LABELS "depends_on.optional"
/* On a service that was defined in the compose file's section `jobs`: the job's key in that
 * section. */
#define PROJECT_JOB_LABEL PROJECT_LABELS "job"
/* The jobs that `run` runs before this service, separated by commas: "KEY" or "KEY:completed". */
#define PROJECT_JOBS_FIRST_LABEL PROJECT_LABELS "depends_on.jobs"
/* The service's networks with `attachable: true`, separated by commas. Containers on any node may
 * join them. */
#define PROJECT_ATTACHABLE_LABEL PROJECT_LABELS "attachable"
/* "True" on the service and the container of a `run`. */
#define PROJECT_ONE_OFF_LABEL PROJECT_LABELS "oneoff"
/* On a service or network: the hash of its settings. */
#define PROJECT_HASH_LABEL PERSISTENT_COMPOSE_LABEL
/* If a container has this label, swarmbox's socket shows its published ports. Containers created by
 * 0.5 lack it, so an upgrade alone gives a proxy no new route. */
#define PROJECT_PORTS_LABEL PROJECT_LABELS "shows-ports"
/* Only a service with this label passes its project labels on to its containers. */
#define PROJECT_VERSION_LABEL PROJECT_LABELS "version"
/* On a container: the configuration hashes of the services whose change must also restart this
 * container. */
#define PROJECT_HASHES_LABEL "com.docker.compose.depends_on.hashes"
/* The value of PROJECT_VERSION_LABEL. It is in every spec, so a change would replace containers. */
#define PROJECT_VERSION "5.5.0"

/* Returns the labels that a service passes on to its containers; borrowed. */
struct labels project_labels_passed(const struct labels *service);
/* Returns the labels of the task's container spec, plus the project's labels. */
struct labels project_labels_of_task(struct arena *a, const struct task *t);
/* Returns Compose's name for the task's container, or NULL if the service is in no project. */
const char *project_labels_name(struct arena *a, const struct service *s, const struct task *t);
/* Returns Compose's name for the task's container, using only the labels that the task carries.
 * This works on the task's node, without the service. */
const char *project_labels_name_of_task(struct arena *a, const struct task *t);
/* Returns Compose's name for a container, given its labels as a JSON object. name: the engine's
 * name, with or without its slash. Returns NULL if the container has only inherited such labels
 * from its image. */
const char *project_labels_name_of_container(struct arena *a, const struct json *labels,
					     struct slice name);
/* Returns false if no container of the service can have this name. */
bool project_labels_may_name(const struct service *s, const char *name);
/* Returns true if these are the labels of a one-off from `compose run`. */
bool project_labels_is_one_off(const struct labels *labels);
/* Returns true if PROJECT_OPTIONAL_LABEL has the name. */
bool project_labels_is_optional(const struct service_spec *spec, const char *name);
#endif
