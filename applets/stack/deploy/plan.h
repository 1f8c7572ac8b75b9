/* plan.h - computes the API requests that deploy or remove a stack. Pure. */
#ifndef SB_STACK_PLAN_H
#define SB_STACK_PLAN_H
#include "applets/lib/cli/objects.h"
#include "applets/stack/load/load.h"
#include "codec/json.h"

struct plan_step {
	const char *method, *path;
	struct slice body;	/* JSON, or empty */
	const char *line;	/* printed after the change: "Creating network S_n" */
	const char *about;	/* precedes errors: "network S_n" */
	const char *service;	/* name of the service that it creates or updates; else NULL */
	struct strings after;	/* that service's start order (struct service) */
	struct strings started;	/* and its start_only */
	const struct json *before;	/* the object that it updates; else NULL */
	const struct payload_spec *payload;	/* the secret or config that it sends; else NULL */
	enum payload_kind kind;	/* of `payload` */
	int has_new_data;	/* set by the caller for changes.h: the manager has other data */
};

struct plan {
	struct list steps;		/* struct plan_step; secrets and configs first */
	struct strings services;	/* ids of services to remove, whose tasks end later */
	const char *query;		/* for send_plan: of the batch, with its '?'; or NULL */
	uint64_t revision;		/* that send_plan has made; 0: none */
	int is_noted;			/* that revision has the query's message */
	struct strings old_networks;	/* names: they differ from the file, and cannot change */
	struct strings warnings;	/* about networks that projects share */
	int may_lose_race;		/* another project may create its new network, too */
};

/* The stack's objects, and at least those of others that concern it (stack_reading.h). */
struct plan_state {
	struct objects services, payloads[PAYLOAD_KINDS];
	const struct json *networks;
	struct strings replaced;	/* ids: services and networks to remove and create again */
};

/*
 * Plans a deploy. prune: also remove the stack's services that are not in the file. An update
 * adds the spec's ForceUpdate to the stored one. A project joins a network that it declares, and
 * that another project or a user has created (engine/shared_network.h).
 * Like Docker's client with --resolve-image changed or never, it keeps the stored image if the
 * file still names the same one, without a digest. 0, or an error with msg: a required object
 * does not exist (ERR_NOT_FOUND), another owner has the name (ERR_EXISTS), an invalid answer
 * (ERR_INVALID). The manager checks the rest.
 */
int plan_deploy(struct arena *a, const struct stack *stack, int prune,
		const struct plan_state *state, struct plan *out, struct errmsg *msg);
/* Lets a project's services join `have`, a local network of the manager's engine, in place of the
 * declared network. It labels them, and the plan gets only warnings. 0, or ERR_EXISTS with msg as
 * above. */
int plan_join_local(struct arena *a, struct stack *stack, const struct plan_state *state,
		    const struct json *have, struct plan *out, struct errmsg *msg);
/* For a dry run: returns ERR_INVALID with msg if the manager would refuse a label; else 0. */
int plan_check_labels(const struct stack *stack, const struct plan_state *state,
		      struct errmsg *msg);

/* Returns the path to which a step's secret or config can be sent before the other steps. */
const char *plan_stage_path(struct arena *a, const struct plan_step *step);
/* Replaces the data in such a step by the id that the manager has answered. */
void plan_use_staged(struct arena *a, struct plan_step *step, const char *id);

/* Returns an object as the body of a request, in a. */
struct slice plan_encode(struct arena *a, const struct table *table, const void *object);
/* Returns 1 if a prune would remove the stack's stored service of that name. */
int plan_is_orphan(const struct stack *stack, const char *service);
/* Returns 1 if the service exists and the file still names the same image. */
int plan_keeps_image(const struct plan_state *state, const struct service_spec *want);

/* Returns the names of the networks that the stack's services have joined, in a. */
struct strings plan_joined_networks(struct arena *a, const char *stack,
				    const struct plan_state *state);
/* Plans what follows a deploy with prune: the removal of the stack's networks, secrets and configs
 * that are not in the file, and likewise of the other projects' networks in stack->joined. The
 * manager refuses each that is still in use. Errors as above. */
int plan_prune(struct arena *a, const struct stack *stack, const struct plan_state *state,
	       struct plan *out, struct errmsg *msg);

/* Plans a removal: services by name, then the stack's networks, except those that another project
 * has joined. No steps: no such stack. Errors as above. */
int plan_remove(struct arena *a, const char *stack, const struct plan_state *state,
		struct plan *out, struct errmsg *msg);
#endif
