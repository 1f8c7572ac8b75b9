/* project.h - a Compose project: the services that its files declare, and those that the swarm
 * stores. Pure.
 *
 *	project.c	finds the files, variables and name, and loads them (stack/load/load.h)
 *	project_swarm.c	reads its services and tasks from the swarm
 *	project_host.c	describes the manager that answers
 *	project_choice.c	chooses the services that a command is about
 *
 * In all of stack/compose, unless a comment says otherwise, a function returns 0 or an error with
 * msg, and its results live in the command's arena.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_H
#include "applets/lib/cli/objects.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/volume_answer.h"
#include "applets/stack/compose/compose.h"
#include "applets/stack/deploy/stack.h"

/* Service labels with comma-separated lists: the compose files, and the services whose restart also
 * restarts this one. */
#define PROJECT_FILES_LABEL    "com.docker.compose.project.config_files"
#define PROJECT_RESTARTS_LABEL "com.docker.compose.depends_on.restart"
#define PROJECT_NAME_VARIABLE  "COMPOSE_PROJECT_NAME"

enum { PROJECT_INTERRUPTED = 130 }; /* the exit status after SIGINT */

/* A service of the project. */
struct declared_service {
	struct service_spec *spec;
	struct container_spec *container;
	struct stack_service *details;
	struct strings *after;
	int is_chosen; /* the command applies to it */
	int skips_deploy; /* it is started and scaled, but not deployed, as with --no-recreate */
	int has_void_ports; /* its networks are all internal, so its published ports were dropped */
	int is_constrained; /* set by binds_prepare: a constraint keeps the service on one host */
	/* after binds_prepare: id of the node on which the service's new data is created */
	const char *origin;
	const struct service *stored; /* set by project_read_swarm; NULL if it is not deployed */
	const struct json *image; /* the image's inspection in the manager's engine, or NULL */
	/* Sources of the binds whose files are sent through the swarm (data/projection.h). Tasks
	 * get a copy of copied_sources. Tasks on this host mount live_sources directly. */
	struct strings copied_sources, live_sources;
	/* the members of copied_sources and live_sources that are already deployed in that way, so
	 * the user is not told again */
	struct strings told_sources;
	/* a source that tasks will mount directly, but of which the deployed service had only a
	 * copy */
	const char *regained_source;
	/* with regained_source: the stored service's task template */
	const struct task_spec *copy_readers;
	/* the bound files that are copied to tasks, but are only Git LFS pointers */
	struct strings pointers;
	/* After data_nodes_locate: */
	const char *data_node; /* id of the node that has its data so far, or NULL */
	/* id of the node with data that no service of the project mounts yet */
	const char *added_data_node;
	bool is_unfit_for_home; /* it cannot run on the project's home (data/home_choice.h) */
	/* a deployed service of the project already mounts the data on data_node */
	bool has_used_data;
	struct list lan_needs; /* struct affinity_need, from host_networks_prepare */
	/* the versions of the checkout's files that the service binds, for PROJECTS_FILES_LABEL; or
	 * NULL */
	const char *checkout_files;
};

struct project {
	struct cli *cli;
	const struct compose_edge *edge;
	const char *name, *folder;
	const char *files; /* absolute paths of the compose files, separated by commas */
	int is_dry; /* requests that would change something are not sent, and succeed */
	int is_quiet; /* progress is not printed */
	int is_named_by_command; /* by -p, the environment or --env-file: not by its own files */
	bool is_named_by_folder; /* the user has given no name, not even in the files */
	int has_files; /* 0 if no file was read, and only -p or a variable names the project */
	struct labels sources; /* the compose and env files: absolute path -> base64 */
	struct labels variables; /* from env files and options */
	struct list env_file_values; /* struct label: all that the env files set */
	struct stack stack;
	struct declared_service *declared; /* one for each of stack.services */
	uint32_t count;
	/* node id of the manager that answers; "" if it is not a manager; NULL until it is asked */
	const char *manager_id;
	/* After project_read_swarm: */
	struct plan_state state;
	/* ids of the services and networks to remove and create again (network_changes_prepare) */
	struct strings replaced;
	const char *new_network; /* the name of a network that `up` has replaced, or NULL */
	struct service *services; /* the project's services in the swarm */
	uint32_t service_count;
	struct list volumes; /* struct volume_answer, after project_read_volumes */
	/* set by home_choice_label: services that newly depend on a host */
	struct strings new_needs;
	struct list one_offs; /* struct service: those of `run`, which are not in `services` */
};

/* The manager that this command talks to, and what it reports about the swarm. */
struct host {
	const char *node_id, *name, *time;
	struct objects nodes; /* all nodes of the swarm */
	int is_here; /* the command runs on this manager */
	int is_alone; /* the swarm has no other node */
	int64_t grown_ns; /* when the second node joined, unless is_alone */
	uint64_t subnet_bits; /* the prefix length of a new network without a subnet; 0: unknown */
	/* The engine's default addresses for published ports: in new networks, and in "bridge"; or
	 * "". */
	const char *network_binding, *bridge_binding;
};

/* Describes the manager that this command talks to in *host, which must be zeroed. */
[[nodiscard]] int project_find_host(struct cli *cli, struct host *host, struct errmsg *msg);

enum project_depth {
	PROJECT_NAME, /* files are read only if nothing else names the project */
	PROJECT_TEXT, /* the merged tree, with its variables */
	PROJECT_TEXT_IF_ANY, /* like PROJECT_TEXT, but the files are optional */
	PROJECT_OUTLINE, /* the tree, profiles and volumes, if there are files */
	PROJECT_UNCHECKED, /* like PROJECT_OUTLINE, but the files are required */
	PROJECT_WHOLE,
};

/* Loads the project, and prints its warnings if depth is PROJECT_WHOLE. The profiles of the
 * services whose keys are in `named` become active. */
[[nodiscard]] int project_load(struct cli *cli, enum project_depth depth,
			       const struct strings *named, struct project *p, struct errmsg *msg);
/* Like project_load, with the command line's settings as `typed` of struct stack_source. */
[[nodiscard]] int project_load_typed(struct cli *cli, enum project_depth depth,
				     const struct strings *named, struct slice typed,
				     struct project *p, struct errmsg *msg);
/* Returns true if the variable `name`, COMPOSE_REMOVE_ORPHANS or COMPOSE_IGNORE_ORPHANS, is
 * true. */
bool project_is_set(const struct project *p, const char *name);
/* Returns true if --remove-orphans is set, or without that flag, if COMPOSE_REMOVE_ORPHANS is
 * true. */
bool project_removes_orphans(const struct project *p, int flag);
/* Returns true if a chosen service has fewer replicas than its deployed version. */
bool project_scales_down(const struct project *p);
/* Returns the command's arguments. */
struct strings project_arguments(const struct cli *cli);
/* Marks the services with these keys as chosen, which means that the command applies to them.
 * Without keys, all are chosen. */
[[nodiscard]] int project_choose(struct project *p, const struct strings *keys,
				 int with_dependencies, struct errmsg *msg);
/* Refuses a chosen service that lacks a file. With with_claims, as for a deploy, it also refuses a
 * service that uses another's port or name, and a project without services. */
[[nodiscard]] int project_check(const struct project *p, int with_claims, struct errmsg *msg);
/* Returns the service with this key, or NULL. */
struct declared_service *project_find_key(const struct project *p, struct slice key);
/* Returns true if the spec has this network: a name for a declared spec, an id for a stored one. */
bool project_has_network(const struct service_spec *spec, const char *network);
/* Returns the service with this name in the API, or NULL. Text from a colon on is ignored. */
struct declared_service *project_find(const struct project *p, const char *name);
/* Returns a stack of the chosen services and what they use. Deploying it leaves the others
 * alone. */
struct stack project_chosen_stack(const struct project *p);
[[nodiscard]] int project_read_swarm(struct project *p, struct errmsg *msg);
/* Like project_read_swarm, and in the same round trip requests what the checks of `up` need
 * next. */
[[nodiscard]] int project_read_for_up(struct project *p, struct errmsg *msg);
/* Like project_read_swarm, but uses p->state as it is instead of asking the swarm. */
[[nodiscard]] int project_take_state(struct project *p, struct errmsg *msg);
/* Reads p->volumes: all volumes that may concern the project, including those that its services
 * mount and those in `names`. */
[[nodiscard]] int project_read_volumes(struct project *p, const struct strings *names,
				       struct errmsg *msg);
/* Requests in advance what `up` reads once its tasks run: the history, and the state to prune. */
void project_announce_review(const struct project *p, bool reads_history);
/* Returns true if the deployed version of the service came from a checkout at this path. */
bool project_has_deployed(const struct project *p, const struct declared_service *d);
/* Returns true if this computer has nothing at that path; a link counts as its target. */
bool project_is_missing(const struct project *p, const char *path);
/* Returns the number of replicas; 1 in another mode. */
uint64_t project_replicas(const struct service_spec *spec);
/* Turns the discarding of standard output on or off. */
void project_mute(const struct project *p, int is_on);
/* Discards the text. Set it as cli->write to load a project without printing its warnings. */
void project_write_nothing(struct cli *cli, int to, struct slice text);
/* Returns the stream for a build's steps: CLI_OUT, or CLI_ERR while the project is muted. */
int project_steps_stream(const struct cli *cli);
/* These two work on lists of const struct service *. A list that grows must have begun empty. */
void project_add_service(const struct project *p, struct list *to, const struct service *s);
bool project_lists_service(const struct list *services, const struct service *s);
/* Returns a stored service's key in the file. */
const char *project_key_of(const struct project *p, const struct service *s);
/* Returns ERR_NOT_FOUND with a msg that suggests the nearest key, also for "shop_web". */
[[nodiscard]] int project_refuse_key(const struct project *p, const char *key, struct errmsg *msg);
/* Fills *to with the stored services (const struct service *) that have these keys, or with all if
 * there are no keys. */
[[nodiscard]] int project_stored(const struct project *p, const struct strings *keys,
				 struct list *to, struct errmsg *msg);
/* Loads the project with PROJECT_OUTLINE, reads the swarm, and fills *to as project_stored does.
 * Without keys, it lists the files' active services. */
[[nodiscard]] int project_open(struct cli *cli, const struct strings *keys, struct project *p,
			       struct list *to, struct errmsg *msg);
/* Like project_open, but includes orphans. It loads the files only for a key that the swarm
 * lacks. */
[[nodiscard]] int project_open_lazily(struct cli *cli, const struct strings *keys,
				      struct project *p, struct list *to, struct errmsg *msg);
/* Prints a line of progress as Compose does, unless that is off: " Container p-web-1 Started". */
void project_tell(const struct project *p, const char *kind, const char *name, const char *event);
/* Selects tasks. A staged task is preparing to replace another task, or has failed to; it has never
 * run. */
enum project_which {
	TASKS_ALL, /* all except staged tasks */
	TASKS_WITH_STAGED, /* all tasks; in a staged task, `replaces` is "" */
	TASKS_NEWEST, /* tasks with their service's current spec, including staged ones */
	/* like TASKS_NEWEST, but with the old task while its replacement is being prepared */
	TASKS_SERVING,
};
/* Fills *to with the project's tasks (struct task), allocated in a. */
[[nodiscard]] int project_tasks(const struct project *p, struct arena *a, enum project_which which,
				struct list *to, struct errmsg *msg);
/* Like project_tasks, but if s is not NULL, it may omit the tasks of other services. */
[[nodiscard]] int project_tasks_of(const struct project *p, const struct service *s,
				   struct arena *a, enum project_which which, struct list *to,
				   struct errmsg *msg);
/* Sends the request of project_tasks in advance (lib/cli/prefetch.h). */
void project_announce_tasks(const struct project *p, enum project_which which);
/* Moves *t, at first NULL, to the service's next task among these. Returns false at the end. */
bool project_next_task(const struct list *tasks, const struct service *s, const struct task **t);
/* Like project_next_task, but visits only the current task of each replica (model/condition.h). */
int project_next_current(const struct list *tasks, const struct service *s, const struct task **t);
/* Returns the state of the replica to which t belongs, computed from that replica's tasks in the
 * list (model/condition.h). The replica may have no task in the list. */
struct condition project_slot(const struct list *tasks, const struct task *t);
/* Returns the newest of the service's current tasks, or NULL. */
const struct task *project_last_task(const struct list *tasks, const struct service *s);
/* Returns the task with this id among these, or NULL. */
const struct task *project_find_task(const struct list *tasks, const char *id);
/* Returns Compose's name for a task's container. */
const char *project_container_name(const struct project *p, const struct service *s,
				   const struct task *t);
/* Like project_tell, for the task's container. */
void project_tell_task(const struct project *p, const struct service *s, const struct task *t,
		       const char *event);
/* Returns "web-1"; for a global service, "web-" and the start of the node's id. */
const char *project_task_name(struct arena *a, const char *key, const struct task *t);
#endif
