/* private.h - shared by the files of the loader. Pure. Only for applets/stack.
 *
 * Calls go one way: load.c, which merges the files (extend.c, merge.c, document.c); service.c and
 * the other sections; the files for single keys; values.c; key_table.c; loader.c. */
#ifndef SB_STACK_PRIVATE_H
#define SB_STACK_PRIVATE_H
#include "applets/lib/flags/driver_opts.h"
#include "applets/lib/flags/key_class.h"
#include "applets/stack/load/load.h"
#include "base/map.h"
#include "base/typos.h"
#include "codec/tar.h"
#include "codec/yaml.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/service.h"

/* A variable that a value has read. A node's `note` is a list of these. */
struct variable_use {
	const char *name;
	bool has_value;	/* it is neither unset nor empty */
	const struct variable_use *next;
};

struct loader {
	struct arena *arena;
	const struct stack_source *source;
	const char *file;	/* the file being read, for messages without a place */
	const char *folder;	/* while an included or extended file is read: the base of its
				 * relative paths; else NULL */
	struct map variables, included_variables;	/* name -> value, from env files */
	struct errmsg *msg;
	struct stack *stack;
	size_t text_left;	/* rest of STACK_TEXT_MAX */
	uint32_t port_count;	/* number of ports so far; limit: STACK_PORTS_MAX */
	struct slice path[YAML_DEPTH_MAX];	/* keys that lead to the current node */
	unsigned depth;
	struct map network_specs;	/* key in the file -> struct network_entry */
	struct map volume_specs;	/* key in the file -> struct volume_entry */
	struct map payload_specs[PAYLOAD_KINDS];	/* key -> struct payload_entry */
	struct map published;	/* "8080/tcp" -> name of the service that publishes it */
	struct map service_nodes;	/* key -> struct yaml, also of inactive services */
	struct map names;	/* for api_names_claim */
	struct stack_service *service;	/* the details of the service being loaded */
	struct network_entry *network;	/* while a network is loaded; else NULL */
	const struct map *own_environment;	/* while its env files are read; else NULL */
	const struct variable_use **uses;	/* the list for load_note_variable, or NULL */
	struct strings run[RUN_IDS];	/* that service's options so far */
};

struct network_entry {
	struct network_spec spec;	/* spec.name: the name in the API */
	int external, used;
	int is_open;		/* a project's file says `attachable: true` */
	const char *refusal;	/* an error that counts only if the network is used; or NULL */
};

struct payload_entry {
	struct payload_spec spec;	/* spec.name: the name in the API */
	int external;
	/* Compose reads only what a service uses. Until then: the mapping, else NULL. */
	const struct yaml *unread;
	const char *path;	/* of its file, if `file` describes that; else NULL */
	struct tar_entry file;
};

struct volume_entry {
	const char *name;	/* the name in the engine */
	int external;
	const char *driver;
	struct labels labels, options;
};

/* How a stack handles a key. The last four drop it, with a warning or, if it restricts, with a
 * refusal. Compose's dialect loads every key whose row has a function, and a stack's message then
 * names `compose up`. */
enum key_support {
	SUPPORT_LOAD,
	SUPPORT_VOID,	/* has no effect in either dialect: refused if it restricts, else silent */
	SUPPORT_IF_RESTRICTING,	/* a stack applies what restricts, and ignores other values */
	SUPPORT_IGNORED,	/* ignored, like in Docker's stacks */
	SUPPORT_DEPRECATED,
	SUPPORT_NOT_YET,	/* not supported yet, but Docker's stacks have it */
};

/* One row for each key of a mapping; load writes the value to (char *)out + offset. */
struct key {
	const char *name;	/* one or more, with blanks between them */
	int (*load)(struct loader *l, const struct yaml *value, void *to);
	uint32_t offset;
	struct {
		enum key_support support;
		struct key_class class;	/* wherever the key is dropped */
	} use;
};

/* For a row's `use`. The argument is its class. */
#define KEY_LOAD { .support = SUPPORT_LOAD }
#define KEY_VOID(...) { SUPPORT_VOID, __VA_ARGS__ }
#define KEY_IF_RESTRICTING(...) { SUPPORT_IF_RESTRICTING, __VA_ARGS__ }
#define KEY_IGNORED(...) { SUPPORT_IGNORED, __VA_ARGS__ }
#define KEY_DEPRECATED(...) { SUPPORT_DEPRECATED, __VA_ARGS__ }
#define KEY_NOT_YET(...) { SUPPORT_NOT_YET, __VA_ARGS__ }
#define KEY_HARMLESS KEY_IGNORED(CLASS_HARMLESS(NULL))

/* Limit for a name in a file: with the stack's prefix it fits into one line. */
enum { LOAD_NAME_MAX = 255 };

/* ---- loader.c: messages, memory, checks; key_table.c: load_map ---- */

/* Sets msg to "FILE:LINE:COLUMN: path: text". Returns err. */
int load_error(struct loader *l, int err, const struct yaml *at, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
#define load_fail(l, at, ...) load_error(l, ERR_INVALID, at, __VA_ARGS__)
/* Fails with `what`, the typed name in quotes, and the nearest name of the search, if any. */
int load_fail_mistyped(struct loader *l, const struct yaml *at, const char *what,
		       const struct typos *meant);
/* The same for a name that is not a key of `known`. */
int load_fail_undefined(struct loader *l, const struct yaml *at, const char *what,
			struct slice name, const struct map *known);
/* The same for a service that another one names, once all services are loaded. */
int load_fail_no_service(struct loader *l, const struct yaml *at, struct slice name);
/* Adds the position and the path in front of msg's text. Returns err. */
int load_placed(struct loader *l, int err, const struct yaml *at);
void load_warn(struct loader *l, const struct yaml *at, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Returns err; or 0, and notes l->msg as a struct stack_fault of the service being loaded. */
int load_defer(struct loader *l, int err, const char *claim, const char *other);
/* The file's name for source->typed. */
#define LOAD_TYPED "(options)"

/* Returns "FILE:LINE:COLUMN: path". */
const char *load_place(struct loader *l, const struct yaml *at);
/* Adds a warning that has its place already. */
void load_add_warning(struct loader *l, const char *text);
/* Adds a variable to *l->uses, if that is set and the dialect is Compose's. */
void load_note_variable(struct loader *l, const char *name, bool has_value);
int load_is_compose(const struct loader *l);
/* Ends a message of the stack's dialect. */
#define LOAD_COMPOSE_UP "'swarmbox compose up'"

void load_enter(struct loader *l, struct slice key);
void load_leave(struct loader *l);

/* Checks that the key of node is a name ([a-zA-Z0-9._-]+). 0 or an error. */
int load_check_key(struct loader *l, const struct yaml *node);
/* Loads a mapping by its rows (ended by name = NULL); null counts as an empty mapping. Ignores keys
 * that begin with "x-". */
int load_map(struct loader *l, const struct yaml *node, const struct key *keys, void *out);
/* Checks that node is a sequence, and not too long. 0 or an error. */
int load_check_list(struct loader *l, const struct yaml *node);
/* Counts n bytes against STACK_TEXT_MAX. 0 or ERR_LIMIT. */
int load_spend(struct loader *l, const struct yaml *at, size_t n);
/* Returns a NUL-terminated copy, which counts against STACK_TEXT_MAX. NULL: an error was set. */
const char *load_copy(struct loader *l, const struct yaml *at, struct slice text);
/* Appends a zeroed element to a list and returns it. */
void *load_item(struct loader *l, struct list *list, size_t size);
void load_string(struct loader *l, struct strings *list, const char *text);
/* Returns "S_name" for the stack S. */
const char *load_scoped(struct loader *l, struct slice name);
/* Converts m to labels (values: char *), and frees m. */
struct labels load_labels_of(struct loader *l, struct map *m);
/* Returns the labels with the stack's own label added. */
struct labels load_stack_labels(struct loader *l, const struct labels *labels);

/* ---- restricting.c: a function that returns int gives 0, or ERR_UNSUPPORTED ---- */

/* Returns true if the value, or an item of its list, restricts. An empty value never does. */
bool restricting_is_value(const struct key_class *class, const struct yaml *value);
/* Returns the value without the items of its list that restrict nothing, and warns of these. */
const struct yaml *restricting_keep_items(struct loader *l, const struct key_class *class,
					  const struct yaml *value);
/* Refuses the deploy of the service or network being loaded. */
int restricting_refuse(struct loader *l, const struct yaml *at, const char *text);
/* The same for a key that would be dropped. */
int restricting_refuse_key(struct loader *l, const struct key *row, const struct yaml *value);
/* Checks a mapping of a driver's options, which may be NULL. */
int restricting_check_options(struct loader *l, enum driver_opts_place place,
			      const struct yaml *options);
/* Passes a network's refusal on to the service being loaded. */
int restricting_check_network(struct loader *l, const struct network_entry *network);

/* ---- values.c: each function loads one value; the comment gives the type of *to ---- */

int value_node(struct loader *l, const struct yaml *value, void *to);	/* const struct yaml * */
int value_text(struct loader *l, const struct yaml *value, void *to);	/* const char * */
int value_bool(struct loader *l, const struct yaml *value, void *to);	/* int */
int value_bool_opt(struct loader *l, const struct yaml *value, void *to);	/* int * */
int value_count(struct loader *l, const struct yaml *value, void *to);	/* uint64_t */
int value_count_opt(struct loader *l, const struct yaml *value, void *to);	/* uint64_t * */
int value_integer(struct loader *l, const struct yaml *value, void *to);	/* int64_t */
int value_duration(struct loader *l, const struct yaml *value, void *to);	/* int64_t */
int value_duration_opt(struct loader *l, const struct yaml *value, void *to);	/* int64_t * */
int value_size(struct loader *l, const struct yaml *value, void *to);	/* int64_t */
int value_nano(struct loader *l, const struct yaml *value, void *to);	/* int64_t */
int value_mode(struct loader *l, const struct yaml *value, void *to);	/* int64_t: 0440 */
int value_strings(struct loader *l, const struct yaml *value, void *to);	/* struct strings */
/* Loads a list; a single text is a list of one. */
int value_string_or_list(struct loader *l, const struct yaml *value, void *to);
int value_command(struct loader *l, const struct yaml *value, void *to);	/* struct strings */
/* Loads a mapping, or a list of "key=value". */
int value_labels(struct loader *l, const struct yaml *value, void *to);	/* struct labels */
/* struct labels, from a mapping only */
int value_options(struct loader *l, const struct yaml *value, void *to);
/* Loads one of names (ended by NULL) as its index, an int. */
int value_choice(struct loader *l, const struct yaml *value, const char *const *names, int *to);
/* Fills m (key -> char *, NULL without a value; the last one counts) from a mapping or a list of
 * "key=value". */
int value_pairs(struct loader *l, const struct yaml *value, struct map *m);

/* Loads a list of struct hook. pre_start_steps_load completes those of `pre_start`. */
int hook_keys_load(struct loader *l, const struct yaml *value, void *to);

/* ---- pre_start_steps.c ---- */

/* Returns true if a step may have this key of a service. */
bool pre_start_steps_allows(struct slice key);
/* Returns a deep copy of a step, as merge_remove_tags leaves a service. */
const struct yaml *pre_start_steps_without_tags(struct arena *a, const struct yaml *step);
/* Calls files_rebase. A path in a step counts like the same key of its service. */
int pre_start_steps_rebase(struct loader *l, struct yaml *node);
/* Gives the steps in l->service their settings, and adds their files to the service's spec. */
int pre_start_steps_load(struct loader *l, const struct yaml *service, struct task_spec *task);

struct loaded_step {
	struct task_spec spec;
	struct stack_service details;
};
/* Loads a step that is merged with its service (service.c). */
int services_load_step(struct loader *l, const struct yaml *node, const struct task_spec *service,
		       struct loaded_step *out);

/* ---- document.c ---- */

/* The sections of a file, for top_keys. */
struct top {
	const struct yaml *version_at, *name, *include, *services, *networks, *volumes, *secrets,
		*configs, *jobs;
};
extern const struct key top_keys[];

/* Parses one of the files, and gives its variables their values. *root: its first document, whose
 * `next` leads to the others; only Compose's dialect has several. */
int load_file(struct loader *l, const struct stack_source *source, struct yaml **root);

/* ---- files.c: the files that a compose file names ---- */

/* Returns path as an absolute path without "." and "..". A relative path begins in folder;
 * for Compose, ~ is the user's home folder. */
const char *files_path(struct loader *l, const char *folder, struct slice path);
/* Appends a file's content, which counts against STACK_TEXT_MAX. 0, or an error of source->read. */
int files_read(struct loader *l, const struct yaml *at, const char *path, struct buf *out);
/* Makes the scalar at l->path absolute if it is a path relative to l->folder. 0 or ERR_LIMIT. */
int files_rebase(struct loader *l, struct yaml *node);
/* Adds the lines NAME=VALUE of one file to m (name -> char *). 0 or an error. */
int files_add_pairs(struct loader *l, const struct yaml *at, const char *path, struct map *m);
/* Does the same for all files of an `env_file` or `label_file`. node may be NULL. */
int files_load_pairs(struct loader *l, const struct yaml *node, struct map *m);
/* Returns a variable of the caller's environment, or else of the env files; NULL: it is not set.
 * Calls load_note_variable. */
const char *files_variable(void *loader, const char *name);

/* ---- variable_uses.c ---- */

/* Lets a service use the variables in `from`, the `include` or `extends` that has brought it. */
void variable_uses_inherit(struct loader *l, struct yaml *to, const struct yaml *from);
/* Sets the service's lists of variables: those in *l->uses, in its node, and in the networks,
 * volumes, secrets and configs that it uses. */
void variable_uses_finish(struct loader *l, const struct yaml *service, struct stack_service *to);

/* ---- extend.c ---- */

/* Carries out `include`, and then `extends`. *root: the merged tree. 0 or an error. */
int extend_files(struct loader *l, struct yaml **root);
/* Carries out only `extends`. */
int extend_services(struct loader *l, struct yaml *root);

/* ---- merge.c ---- */

/* Merges the tree of a later file into that of the first one, as docker does; both are maps. */
void merge_files(struct loader *l, struct yaml *to, struct yaml *from);
/* The same, but where both define a service or resource, the first one wins. */
void merge_below(struct loader *l, struct yaml *to, struct yaml *from);
/* For Compose's dialect: removes what is left of `!reset`, and the items of a service's lists that
 * a later item replaces. */
void merge_finish(struct yaml *root);
/* Removes the values with `!reset` and the tags `!override`, so that they affect no other file.
 * Those within a pre_start step stay, because they are about the step's service. */
void merge_remove_tags(struct yaml *root);
/* Removes a child from a map or list. node may be NULL. */
void merge_remove(struct yaml *from, const struct yaml *node);

/* ---- api_names.c ---- */

/* Returns the name in the API of the service with this key. */
const char *api_names_service(struct loader *l, struct slice key);
/* Refuses a name that another key has, too. kind: "name". 0 or an error. */
int api_names_claim(struct loader *l, const struct yaml *at, const char *kind, const char *name);
/* Adds an alias, which may be NULL, in each network (struct network_target). */
void api_names_add_alias(struct loader *l, struct list *targets, const char *alias);
/* Gives `to` an alias in the networks that it shares with `from`. */
void api_names_link(struct loader *l, const struct service_spec *from, struct service_spec *to,
		const char *alias);

/* ---- run_keys.c: the options of model/run.h; the loaders write to l->run, not to `to` ---- */

/* Loads the option that has the name of value's key. */
int run_keys_load(struct loader *l, const struct yaml *value, void *to);
int run_keys_load_blkio(struct loader *l, const struct yaml *value, void *to);
/* Loads `gpus`, or the `devices` of a reservation. */
int run_keys_load_gpus(struct loader *l, const struct yaml *value, void *to);
/* Checks a value and adds it. 0 or an error. */
int run_keys_add(struct loader *l, const struct yaml *at, enum run_id id, const char *value);
/* Loads a service's `memswap_limit` and `mem_swappiness` into r, which has its limits. */
int run_keys_load_swap(struct loader *l, const struct yaml *service, struct resources *r);
/* Moves the options to a container's labels. */
void run_keys_finish(struct loader *l, struct labels *labels);

/* ---- shared_keys.c ---- */

/* Returns the name of the image that a service's `build` makes. */
const char *services_built_image(struct loader *l, const struct yaml *service);
/* The same for a service without `image`. */
const char *built_image_name(struct loader *l, struct slice key);
int services_load_ulimits(struct loader *l, const struct yaml *value, void *to);	/* list */
int services_load_hosts(struct loader *l, const struct yaml *node, void *to);	/* struct strings */

/* ---- the sections of a file ---- */

/* Loads a struct stack_build *. */
int build_keys_load(struct loader *l, const struct yaml *value, void *to);
/* Gives all builds their bases, once the services are loaded. */
int build_keys_link(struct loader *l);
/* Loads an int. */
int build_keys_load_pull_policy(struct loader *l, const struct yaml *value, void *to);

/* `external:` of a network or volume: true, false, or a mapping with a name. */
struct external {
	int set;
	const char *name;
};
int external_load(struct loader *l, const struct yaml *value, void *to);
/* Returns the name in the API: from `external:` or `name`, unless that is empty; else the key, with
 * the stack's prefix unless it is external. NULL: an error was set (two names). */
const char *external_name(struct loader *l, const struct yaml *node, const struct external *e,
			  const char *name);

int networks_load(struct loader *l, const struct yaml *node);
/* Appends a service's networks (NULL: the default one) to targets, and marks them as used. */
int networks_attach(struct loader *l, const struct yaml *node, struct slice service,
		    struct list *targets);
/* Copies the used networks to l->stack. */
int networks_finish(struct loader *l);

/* ---- interface_keys.c ---- */

/* Loads the mapping of one of a service's networks. */
int interface_keys_load(struct loader *l, const struct yaml *node, struct network_target *target,
			int *uses_service_name);
/* Once the service has its networks: chooses the first, and claims the fixed addresses. */
int interface_keys_finish(struct loader *l, const struct yaml *service, struct service_spec *spec);

/* ---- network_mode.c ---- */

/* Gives a service, whose ports are loaded, its networks: by `networks` or `network_mode`. */
int network_mode_attach(struct loader *l, const struct yaml *service, struct service_spec *spec);

int secrets_load(struct loader *l, const struct yaml *node);
int configs_load(struct loader *l, const struct yaml *node);
/* Appends a service's secrets or configs (NULL: none) to its container. */
int payloads_attach(struct loader *l, const struct yaml *node, enum payload_kind kind,
		    struct container_spec *c, struct stack_service *details);
/* Returns the value of the variable that a secret's or config's `environment` names, or NULL. */
const char *payloads_variable(struct loader *l, const struct yaml *name);
/* Copies all secrets and configs of the top level to l->stack. */
void payloads_finish(struct loader *l);

int volumes_load(struct loader *l, const struct yaml *node);
/* Returns the `device` of a top-level volume that binds a folder with the local driver, or NULL. */
struct yaml *volumes_bound_folder(const struct yaml *volume);
/* Adds to stack.inactive_binds. Ignores what it cannot read. */
void mounts_note_inactive(struct loader *l, const struct yaml *service);
int mounts_load(struct loader *l, const struct yaml *value, void *to);	/* struct list */
/* Appends a read-only bind of one of the user's folders. 0 or an error. */
int mounts_add_folder(struct loader *l, const struct yaml *at, const char *source,
		      const char *target, struct list *to);
int ports_load(struct loader *l, const struct yaml *value, void *to);	/* struct list */
extern const struct key service_keys[];
int services_load(struct loader *l, const struct yaml *node);
/* Returns true for the value "service:NAME" or "container:NAME". value may be NULL. */
bool shares_is_reference(const struct yaml *value);
/* Reads such values of all services, and `volumes_from`. */
int shares_load(struct loader *l, const struct yaml *services);
/* Reads `depends_on` and `links` of all services. */
int order_load(struct loader *l, const struct yaml *services);

/* A service's `deploy:` section. */
struct deploy {
	int global, job;
	const struct yaml *mode_at;
	uint64_t *replicas;
	int endpoint_mode;
	struct labels labels;
	struct resources resources;
	struct restart_policy *restart_policy;
	struct update_config *update_config, *rollback_config;
	struct placement placement;
};
int deploy_load(struct loader *l, const struct yaml *value, void *to);	/* struct deploy */
/* Loads `restart:`, for a service without deploy.restart_policy. *to: NULL if it sets none.
 * has_policy: the service has that too. */
int deploy_restart(struct loader *l, const struct yaml *value, int has_policy,
		   struct restart_policy **to);
/* Returns true if a container that was stopped by hand returns with its engine. */
bool deploy_restarts_always(const struct yaml *service);
/* In Compose, `restart` gives what deploy.restart_policy omits. of_restart: from deploy_restart. */
void deploy_complete_restart(const struct yaml *service, const struct restart_policy *of_restart,
			     struct restart_policy *policy);
#endif
