/* up.h - the phases of `up`, which `run` uses, too. Pure.
 *
 * up.c has the order of all steps. docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_UP_H
#define SB_APPLETS_STACK_COMPOSE_UP_UP_H
#include "applets/lib/cli/progress.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/project/dependency_order.h"

/* How far `up` has come: preparing, sending files to the nodes, deploying, or deployed. */
enum up_stage { UP_PREPARING, UP_SYNCING, UP_SWITCHING, UP_SWITCHED };

struct up {
	struct project project; /* loaded with PROJECT_WHOLE */
	struct up_options o;
	/* the service of `run`: prepared, not deployed; or NULL */
	struct declared_service *one_off;
	/* The remaining fields start as zero, and the phases fill them in. */
	struct host host;
	struct release_plan release;
	enum up_stage stage;
	const struct json *containers; /* the project's containers of Docker's Compose */
	struct labels composes_networks; /* networks of Docker's Compose: name -> id */
	struct strings folders; /* bind folders to create */
	struct strings changed_networks;
	/* services that must complete their update, and not only start, for `up` to succeed */
	struct strings proving;
	int is_first; /* the swarm had no service of the project */
	int has_busy_port;
	int has_board; /* one line for each service replaces the usual progress */
	/* a service's route has a new port, which its running tasks may have to serve */
	int has_new_route;
	const char *routes; /* as in struct stack_deploy */
	uint64_t revision; /* the revision that the deploy has made, or 0 */
	struct list before; /* struct task: the newest ones, before the deploy */
	struct dependency_order starts; /* starts the services that the deploy has left stopped */
	struct errmsg msg;
};

/* Returns false with --no-start, and for `create`. */
static inline bool up_starts_containers(const struct up *u)
{
	return u->o.no_start <= 0;
}

/* Returns true with --detach or --wait. */
static inline bool up_is_detached(const struct up *u)
{
	return u->o.detach > 0 || u->o.wait > 0;
}

/* Returns true if `up` succeeds only when the services work, and not as soon as they start. */
static inline bool up_needs_working_services(const struct up *u)
{
	return u->o.wait > 0 || u->o.rolls_back > 0;
}

/* Chooses the services and checks them. Changes nothing. 0, or an error with u->msg. */
[[nodiscard]] int up_check(struct up *u, const struct strings *keys);
/* Like up_check for a dry run, and also gives the services the labels that a deploy would. */
[[nodiscard]] int up_preview(struct up *u, const struct strings *keys);

/* Prepares the release, and deploys it. Like up_wait and foreground_run, it prints its errors, and
 * returns an exit status. */
[[nodiscard]] int up_deploy(struct up *u);
/* If the deploy has changed nothing, sends all reads of up_wait and of the rest of `up` in
 * advance. */
void up_announce_wait(const struct up *u);
/* Starts the services that are stopped, and waits for all chosen services. */
[[nodiscard]] int up_wait(struct up *u);
/* The foreground alternative to up_wait: shows the logs until the named services end, or stops them
 * after Ctrl-C. */
[[nodiscard]] int foreground_run(struct up *u);
/* Runs a whole `up` with other options and arguments. Returns the exit status. */
[[nodiscard]] int up_services(struct cli *cli, const struct up_options *o,
			      const struct strings *keys);
/* Returns true if another chosen service waits for more than the start of d: for its completion if
 * `suffix` is ":completed", or for its health if `suffix` is "". */
bool up_is_awaited(const struct up *u, const struct declared_service *d, const char *suffix);
/* Returns the goal that `up --wait` waits for. `timeout` is in seconds. */
struct progress_goal up_goal(const struct project *p, const struct option_number *timeout);
/* Returns true if another service awaits this one with service_healthy, and not as an optional
 * one. */
bool up_must_be_healthy(const struct up *u, const struct declared_service *d);
#endif
