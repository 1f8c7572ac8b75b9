/* container.h - runs a task as a container of the local engine. Pure. */
#ifndef SB_DOCKER_CONTAINER_H
#define SB_DOCKER_CONTAINER_H
#include "docker/docker.h"
#include "applets/lib/engine/template.h"
#include "applets/lib/model/session.h"

enum { CONTAINER_CREATE_MS = 120000 };	/* for the answer to a request that creates or connects */

/* Where the node keeps its tasks' secrets, configs and sent files, and who mounts them. */
struct container_files {
	const char *dir;
	bool is_podman;
	/* Only for a pre_start's container (model/pre_start.h): */
	const char *step_folder;
	const char *task_id;	/* of the task that has the files */
};

/*
 * Builds POST /containers/create for a task with a container_spec. Fills in the templates in
 * environment, hostname and mounts. Contains all network attachments of the task: engines before
 * API_MANY_NETWORKS accept only one. Mounts secrets and configs from files.dir/TASK-ID/NUMBER,
 * numbered in the order of the spec, secrets first. The container may execute these files, even if
 * the host has mounted that folder with noexec.
 * Of these, it mounts only those of files.step_folder. The caller chooses the other mounts.
 * 0; ERR_INVALID (a template, a host entry) or ERR_LIMIT (body size) with msg.
 */
int container_create_request(struct arena *a, const struct task *t,
			     const struct template_node *node, struct container_files files,
			     struct docker_request *out, struct errmsg *msg);
/* Returns the JSON of a custom profile, in a. NULL for another mode, for no `seccomp`, and for a
 * profile that is not base64 of an object: then the engine's default applies. */
const char *container_seccomp_profile(struct arena *a, const struct confinement *seccomp);
/* Derives a container's MAC address from its IPv4 address, as Docker does. */
void container_mac(uint32_t address, uint8_t mac[6]);
enum { CONTAINER_MAC_TEXT = 18 };	/* with its NUL */
/* Does the same with texts; a prefix length may follow the address. 0, or ERR_INVALID. */
int container_mac_text(const char *address, char mac[CONTAINER_MAC_TEXT]);
/* The following have a MAC address as a number of 48 bits. */
uint64_t container_mac_derived(uint32_t address);
void container_mac_bytes(uint64_t number, uint8_t mac[6]);
void container_mac_format(uint64_t number, char mac[CONTAINER_MAC_TEXT]);
/* Parses "02:11:11:11:11:11". Returns 0 for another text. */
uint64_t container_mac_parse(struct slice text);
/* Returns true if a container with that address ("10.0.1.3/24") can have this MAC address in place
 * of the derived one: it is for one interface, and no node or address of the subnet has it. */
bool container_mac_is_free(uint64_t number, const char *address);
/* Returns 1 if the error of a request to connect says that the container is connected already. */
int container_was_connected(int status, const char *error);
/* Connects a created container to one more network, with the address that the manager chose. */
struct docker_request container_connect_request(struct arena *a, const char *container,
						const struct network_attachment *attachment);
/*
 * Builds a client's request to create a container, so that the container gets the addresses that
 * the managers chose. query: of the client's target; body: of its request. attachments: struct
 * network_attachment; named: how the request names each of these networks. dns_options: they
 * replace those of the request, unless the list is empty.
 */
struct docker_request container_attach_request(struct arena *a, struct slice query,
					       const struct json *body,
					       const struct list *attachments,
					       const struct strings *named,
					       struct strings dns_options);
/* For engines before API_MANY_NETWORKS: leaves one network in a request to create a container.
 * Returns the members of EndpointsConfig that it has removed (const struct json *). */
struct list container_split_request(struct arena *a, struct docker_request *create);
/* Connects a container as such a member says. */
struct docker_request container_endpoint_request(struct arena *a, const char *container,
						 const struct json *endpoint);
/* Removes a container from a network. */
struct docker_request container_disconnect_request(struct arena *a, const char *container,
						   const char *network);
/* Converts a grace period to the engine's unit: whole seconds, rounded up. */
int64_t container_grace_s(int64_t grace_ns);
struct docker_request container_start_request(struct arena *a, const char *container);
struct docker_request container_unpause_request(struct arena *a, const char *container);
/* Makes the engine send the stop signal, and kill the container after the grace period. grace_ns <
 * 0: the period that the container was created with. */
struct docker_request container_stop_request(struct arena *a, const char *container,
					     int64_t grace_ns);
/* Removes the container and its anonymous volumes. */
struct docker_request container_remove_request(struct arena *a, const char *container);
/* The same, but the volumes stay. */
struct docker_request container_release_request(struct arena *a, const char *container);
struct docker_request container_inspect_request(struct arena *a, const char *name_or_id);
/* The same by Podman's own route, whose answer also has is_stopped_by_user. */
struct docker_request container_podman_inspect_request(struct arena *a, const char *container);
/* Makes Podman run the container's health check now; the answer arrives when the check has
 * ended. */
struct docker_request container_check_request(struct arena *a, const char *container);
/* Asks how much CPU time and memory the container uses. */
struct docker_request container_usage_request(struct arena *a, const char *container);
/* Reads the answer: fills all of usage but task_id. 0, or ERR_INVALID. */
int container_usage_read(struct arena *a, struct slice body, struct session_usage *usage);
/* Lists all containers with this node's label, running or not. */
struct docker_request container_list_request(struct arena *a, const char *node_id);
/* Requests the log, with timestamps. since, tail: as in the engine's API, or NULL. */
struct docker_request container_logs_request(struct arena *a, const char *container,
					     const struct session_logs *logs);

enum container_state { CONTAINER_CREATED, CONTAINER_RUNNING, CONTAINER_EXITED, CONTAINER_REMOVING };
enum container_health { HEALTH_NONE, HEALTH_STARTING, HEALTH_HEALTHY, HEALTH_UNHEALTHY };

struct container {
	const char *id;
	const char *task_id;	/* from our labels; NULL if absent */
	const char *node_id;
	enum container_state state;
	const char *image_id;		/* in this engine; only set from a list; "": not known */
	const char *project_name;	/* likewise: Compose's name for it, or NULL */
	int64_t created_s;		/* likewise; Unix time */
	/* the fields below are only set from an inspect answer */
	enum container_health health;	/* HEALTH_NONE: the container has no health check */
	struct strings check_command;	/* that check's words, while it is HEALTH_STARTING */
	int64_t check_timeout_ns;	/* that check's timeout, likewise; 0: the default */
	struct slice checked;		/* when its last check began; empty: never */
	struct slice check_output;	/* of that check */
	int64_t failed_checks;		/* in a row */
	int64_t started_at, finished_at;	/* Unix ns of its last start and end; 0: never */
	int is_paused, is_stopped_by_user;
	int stop_signal;		/* 0: the default, or not known */
	int64_t pid;
	int64_t exit_code;
	int out_of_memory;
	const char *error;		/* the engine's error from the last start or stop; NULL if
					 * none */
	struct list ports;		/* struct port_config, host mode, in the engine's order */
	const char *name;
	struct strings networks;	/* names of its networks, */
	struct strings addresses;	/* and its address in each; "" = not known */
	struct strings macs;		/* likewise, its MAC address in each */
	/* Before Docker 25, it has this MAC address whenever it is in that network; 0: any. */
	uint64_t own_mac;
	const char *network_mode;
	const char *resolv_path;	/* of its resolv.conf on the host; "": not made yet */
	const char *first_dns;		/* the first DNS server that it was created with; "": none;
					 * NULL: not known */
	struct strings image_volumes, anonymous;	/* as in struct container_status */
};

/* Parses an inspect answer into a. 0, or ERR_INVALID with msg. */
int container_parse(struct arena *a, struct slice body, struct container *out,
		    struct errmsg *msg);
/* Parses a list answer into a list of struct container. 0, or ERR_INVALID with msg. */
int container_list_parse(struct arena *a, struct slice body, struct list *out,
			 struct errmsg *msg);
/* Returns the first warning of a create answer, such as a limit that the kernel lacks; or NULL. */
const struct json *container_warnings(struct arena *a, struct slice body);
/* Returns the id from a create answer; NULL if it has none. */
const char *container_created_id(struct arena *a, struct slice body);
#endif
