/* load.h - converts a compose file to services and networks. Pure.
 *
 * Does the same as Docker's `stack deploy` (docker/cli cli/compose/loader and convert) or, in the
 * other dialect, as Compose (compose-spec/compose-go). Errors have line numbers. Tables define how
 * to handle each key of each mapping.
 *
 * `compose up` gives a container the same settings as Compose 5.8 does, except for the keys
 * that cause a warning and the differences in the manual.
 *
 * A key that restricts is applied or refused (lib/flags/key_class.h).
 *
 * In `environment`, `labels` and options, Docker rewrites unquoted numbers and dates: `022` becomes
 * `18`, and `1.10` becomes `1.1`. The loader keeps the text and warns. With quotes, both agree.
 * Where a key takes a number, both follow YAML, so `replicas: 010` is 8.
 *
 * docs/reference/compose-files.md has the rules that users see.
 */
#ifndef SB_STACK_LOAD_H
#define SB_STACK_LOAD_H
#include "applets/stack/load/interpolate.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/hooks.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/engine/project_labels.h"

struct map;
struct tar_entry;
struct yaml;

#define STACK_LABEL "com.docker.stack.namespace"
#define STACK_IMAGE_LABEL "com.docker.stack.image"
/* On the services and volumes of a Compose project. */
#define STACK_PROJECT_LABEL PROJECT_NAME_LABEL
#define STACK_SERVICE_LABEL PROJECT_SERVICE_LABEL
#define STACK_VOLUME_LABEL PROJECT_VOLUME_LABEL
/* A secret or config has data. As a template, this base64 of {{""}} gives an empty file. */
#define STACK_EMPTY_TEMPLATE "e3siIn19"

enum {
	/* Limit for the total size of all texts, interpolated and copied: aliases could repeat a
	 * text of YAML_TEXT_MAX bytes in each of YAML_NODES_MAX nodes. */
	STACK_TEXT_MAX = 32 * 1024 * 1024,
	STACK_PORTS_MAX = 20000,	/* in all services: a short range can mean many ports */
	STACK_WARNINGS_MAX = 1000,	/* more than a user reads; the last one says that others are
					 * missing */
};

struct stack_source {
	const char *file;	/* for messages */
	struct slice text;
	const struct stack_source *over;	/* a later file, of which only `file`, `text`
						 * and `over` count: it wins; or NULL */
	const char *dir;	/* absolute: base folder for relative paths in the file */
	struct strings env_files;	/* absolute paths: files with further variables */
	int skip_interpolation;	/* only merge the files into stack.tree; variables stay */
	int skip_services;	/* load only stack.tree, profiles and volumes */
	enum dialect dialect;
	struct strings named;	/* keys of services whose profiles are active, too */
	struct slice typed;	/* options for named[0], as a file that wins; without variables */
	int keeps_unused;	/* stack.networks also has those without a service */
	int defers_faults;	/* see struct stack_fault */
	const struct map *ingredients;	/* as in struct dotenv, for what `env` gives; or NULL */
	void *context;
	/* Returns a variable of the caller's environment, or NULL. */
	const char *(*env)(void *context, const char *name);
	/* Appends a file's content to out, up to out's limit. 0, or an error with msg. */
	int (*read)(void *context, const char *path, struct buf *out, struct errmsg *msg);
	/* Likewise for a file whose variables only serve the compose files. May be NULL. */
	int (*read_variables)(void *context, const char *path, struct buf *out, struct errmsg *msg);
	/* Gives a path's kind, mode and owner. 0 or an error. May be NULL. */
	int (*look)(void *context, const char *path, struct tar_entry *out);
};

/* An error that counts only if a command uses the service. */
struct stack_fault {
	const char *key;	/* of the service */
	const char *claim;	/* a port or name that `other` has, too; else NULL */
	const char *other;
	const char *text;
};

enum payload_kind { PAYLOAD_SECRET, PAYLOAD_CONFIG, PAYLOAD_KINDS };

struct stack_payload {
	struct payload_spec spec;	/* spec.name: the name in the API */
	int external;			/* must already exist, so it has no data here */
	const char *original;		/* for the caller: name of the copied object, or NULL */
	int is_mounted_file;		/* Compose mounts it, so a restart shows its changes */
	const char *path;		/* of the key `file`, or NULL */
	const char *sender, *file;	/* for the caller: as in struct payload, or both NULL */
};

enum build_state { BUILD_LOADED, BUILD_CHECKED, BUILD_DONE };

/* `build:`. A text that the file lacks is NULL. */
struct stack_build {
	const char *context;	/* an absolute path, or with is_remote a URL */
	const char *dockerfile, *dockerfile_text, *target, *network;
	const char *platform;	/* the service's */
	int is_remote, no_cache, pulls;
	int64_t shm_bytes;
	struct strings args, labels, contexts, ssh;	/* "NAME=value" */
	struct strings hosts;	/* "ADDRESS NAME" */
	struct strings tags, cache_from, cache_to;
	struct strings secrets;	/* as docker's --secret takes them */
	struct strings variables;	/* "NAME=value": what these secrets read */
	const char *refusal;	/* an error that counts only if the image is built; or NULL */
	struct strings platforms, uncached_stages, entitlements;
	struct list ulimits;	/* struct ulimit */
	const char *provenance, *sbom;
	const char *image, *place;	/* the service's, with the image as written */
	/* struct stack_build *: of the services that `additional_contexts` names, whatever their
	 * profiles. `contexts` has their images. */
	struct list bases;
	enum build_state state;	/* the caller sets BUILD_DONE */
};

/* Returns b or a direct or indirect base of it, whose own bases have all reached that state. In a
 * loaded stack, that is never NULL, which stands for a circle. */
struct stack_build *build_find_next(struct stack_build *b, enum build_state state);

enum stack_pull { PULL_MISSING, PULL_ALWAYS, PULL_NEVER, PULL_BUILD };

struct stack_bind {
	uint32_t mount;		/* the index among the container's mounts */
	int is_users;		/* the source lies in the project, or begins with . or ~ */
	int is_passing;		/* `run -v` gives a path in or above the project */
	int may_create;		/* a missing source becomes a folder */
	const char *why_kept;	/* for the caller: why the files do not travel */
	const char *place;	/* "FILE:LINE:COLUMN: path" */
};

/* Follows the name of an env_file's entry among a service's variables. */
#define STACK_ENV_FILE_ENTRY " in an env_file"

/* What a file says of a service beside its spec. */
struct stack_service {
	const char *key;	/* its name in the file */
	const char *place;	/* "FILE:LINE:COLUMN: path" */
	struct strings started;	/* names in its `after` that need not be healthy */
	/* Only in Compose's dialect: */
	struct strings restarts_with;	/* names in its `after` whose new tasks replace its own */
	struct strings owners;	/* keys of the services that it shares with (model/share.h) */
	uint32_t group;		/* equal for services that run together */
	int lends_volumes;	/* another service names it in `volumes_from` */
	struct strings env;	/* the container's, without the escapes for templates */
	/* The sorted names of the variables that it uses, with and without a value. A name with a
	 * blank stands for an env_file or one of its entries. */
	struct strings set_variables, unset_variables;
	bool has_env_file;
	struct list binds;	/* struct stack_bind */
	/* Targets of the secrets and configs that have the owner and mode of their files. */
	struct strings from_checkout[PAYLOAD_KINDS];
	int may_recover;	/* for the caller: a paused update keeps its tasks */
	struct stack_build *build;	/* or NULL */
	struct hooks hooks;
	int restarts_always;	/* `always`, and not `unless-stopped` */
	int has_own_image;	/* the file names the image */
	int is_placed;		/* the file has constraints */
	int is_stopped;		/* for the caller: a new service is only created */
	bool adds_stopped;	/* likewise: so are the replicas that a stored service gains */
	int is_rerun;		/* for the caller: its ended containers start again */
	int pull;		/* enum stack_pull */
	int64_t pull_period_ns;	/* with PULL_ALWAYS: `up` keeps a younger image; 0: none */
	int *is_attached;	/* NULL: `up` shows its logs */
};

struct stack {
	const char *name;
	struct yaml *tree;	/* the merged files, with the values of variables; its `services`
				 * include the jobs (job_tree.h) */
	struct list services;	/* struct service_spec, in the file's order, with the stack's prefix
				 * in their names */
	struct list after;	/* struct strings, one for each service: names of services that must
				 * start before it (model/service.h: start_after) */
	struct list details;	/* struct stack_service, one for each service */
	struct strings inactive;	/* keys of services whose profiles are not active */
	struct strings inactive_binds;	/* sources of their writable binds in the project */
	struct strings profiles;	/* of all services */
	struct strings spared;	/* for the caller: names of other services that a prune leaves */
	struct strings volumes;	/* names of active services' volumes, except external */
	/* If the source names services: the volumes of these, and of all others, active or not. */
	struct strings volumes_of_named, volumes_of_others;
	/* Those of `volumes` that only mount something, such as a tmpfs or an export of NFS. Their
	 * removal deletes no data elsewhere, as a plugin's might. */
	struct strings mounting_volumes;
	struct list networks;	/* struct network_spec: those that a service uses, with the stack's
				 * prefix in their names */
	struct list payloads[PAYLOAD_KINDS];	/* struct stack_payload */
	struct strings externals;	/* names of networks that must already exist */
	/* Names of networks that a prune removes, even if another project has created them. With
	 * skip_services, those that the files declare; else for the caller. */
	struct strings joined;
	struct list faults;	/* struct stack_fault */
	struct strings warnings;	/* "FILE:LINE:COLUMN: path: what is ignored" */
};

/*
 * Loads the files. 0, or ERR_INVALID, ERR_LIMIT, ERR_UNSUPPORTED, or an error of source->read, with
 * msg "FILE:LINE:COLUMN: path: why". All of *out lives in a.
 */
int stack_load(struct arena *a, const char *name, const struct stack_source *source,
	       struct stack *out, struct errmsg *msg);

/* Checks a stack's name, which must be valid in services' names. 0 or ERR_INVALID. */
int stack_check_name(const char *name, struct errmsg *msg);
/* Returns a valid name of a service or network for any text, in a. A dot becomes a dash, and a name
 * that is too long ends with a hash. */
const char *stack_fit_name(struct arena *a, const char *text);
/* Returns 1 if a build's context, or a compose file's name, is a URL. */
int files_is_remote(struct slice context);
/* The error for such a compose file; it takes the name. */
#define FILES_REMOTE_REFUSAL \
	"%s: only local compose files are read: clone or download it, and give that path"
#endif
