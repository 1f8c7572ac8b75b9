/* Takes a project over from Docker's Compose. */
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/stack/compose/up/takeover.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/up/one_host.h"
#include "applets/stack/deploy/race.h"
#include "applets/stack/deploy/send.h"
#include "docker/docker.h"
#include "applets/lib/engine/own_files.h"
#include "applets/lib/model/persistent.h"

struct declared_service *takeover_find_service(const struct project *p,
					       const struct json *container)
{
	const struct json *labels = json_get(container, "Labels");

	if (json_get(labels, LABEL_TASK_ID) ||
	    slice_is(json_string(json_get(labels, PROJECT_ONE_OFF_LABEL)), "True"))
		return NULL;
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen &&
		    slice_is(json_string(json_get(labels, STACK_SERVICE_LABEL)), d->details->key))
			return d;
	return NULL;
}

#define SAVED_IMAGE "before-swarmbox"

enum { SAVE_MS = 3600000 }; /* a container may have written many GB */

static const char *project_filter_path(const struct project *p, const char *format_front,
				       const char *more)
{
	struct arena *a = p->cli->arena;
	const char *filters = arena_printf(a, "{\"label\":[\"" STACK_PROJECT_LABEL "=%s\",\"%s\"]}",
					   p->name, more);

	return arena_printf(a, "%s%s", format_front, cli_path(a, "filters=%s", filters));
}

static const char *path_of_containers(const struct project *p)
{
	return project_filter_path(p, "/containers/json?all=1&", PROJECT_HASH_LABEL);
}

static const char *path_of_networks(const struct project *p)
{
	return project_filter_path(p, "/networks?", PROJECT_NETWORK_LABEL);
}

void takeover_announce(const struct project *p)
{
	prefetch_announce(p->cli, path_of_containers(p));
	prefetch_announce(p->cli, path_of_networks(p));
}

static bool has_network_named(const struct stack *stack, const char *name)
{
	for (uint32_t i = 0; i < stack->networks.count; i++)
		if (strcmp(LIST_AT(&stack->networks, struct network_spec, i)->name, name) == 0)
			return true;
	return false;
}

/* Fills *ids with name -> id for Compose's networks that the swarm's networks must replace. */
static int list_composes_networks(struct project *p, struct labels *ids, struct errmsg *msg)
{
	const char *path = path_of_networks(p);
	struct arena *a = p->cli->arena;
	const struct json *all = NULL;
	int err = cli_get(p->cli, a, path, &all, msg);

	*ids = (struct labels){ NULL, 0 };
	for (const struct json *e = json_first(all); e && err == 0; e = json_next(e))
		if (slice_is(json_string(json_get(e, "Scope")), "local") &&
		    has_network_named(&p->stack, json_text(a, e, "Name")))
			*ids = labels_with(a, ids, json_text(a, e, "Name"), json_text(a, e, "Id"));
	return err;
}

static int check_network_guests(struct project *p, const struct label *network,
				const struct json *own, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const struct json *found = NULL;
	int err = cli_get(p->cli, a, cli_path(a, "/networks/%s", network->value), &found, msg);

	for (const struct json *e = json_first(json_get(found, "Containers")); e;
	     e = json_next(e)) {
		const struct json *c = json_first(own);
		const char *name = json_text(a, e, "Name");

		while (c && !slice_equal(json_string(json_get(c, "Id")), json_key(e)))
			c = json_next(c);
		if (!c)
			return errmsg_set(
				msg, ERR_IN_USE,
				"container %s uses Compose's network %s, which the swarm "
				"must replace: run 'docker network disconnect %s %s', and "
				"connect it again at swarmbox's socket after 'up'",
				name, network->key, network->key, name);
	}
	return err;
}

static bool is_tasks_container(const struct json *container)
{
	return json_get(json_get(container, "Labels"), LABEL_TASK_ID) != NULL;
}

int takeover_find(struct project *p, const struct host *host, const struct json **containers,
		  struct labels *networks, struct errmsg *msg)
{
	const char *path = path_of_containers(p);
	bool has_any = false, is_running = false;

	if (cli_get(p->cli, p->cli->arena, path, containers, msg) < 0 ||
	    list_composes_networks(p, networks, msg) < 0)
		return ERR_IO;
	for (uint32_t i = 0; i < networks->count; i++)
		if (check_network_guests(p, &networks->items[i], *containers, msg) < 0)
			return ERR_IN_USE;
	for (const struct json *e = json_first(*containers); e; e = json_next(e)) {
		struct slice state = json_string(json_get(e, "State"));

		if (is_tasks_container(e))
			continue;
		if (!has_any && one_host_check_reservations(p, host, msg) < 0)
			return ERR_LIMIT;
		has_any = true;
		is_running |= !slice_is(state, "exited") && !slice_is(state, "created") &&
			      !slice_is(state, "stopped");
	}
	if (is_running) {
		errmsg_set(msg, ERR_IN_USE,
			   "Docker's Compose runs the project %s on %s: run 'docker compose stop' "
			   "there first; the swarm then takes over its volumes",
			   p->name, host->name);
		if (!p->is_dry)
			return ERR_IN_USE;
		cli_printf(p->cli, CLI_ERR, "warning: %s\n", msg->text);
	}
	if (!has_any)
		*containers = NULL;
	return 0;
}

/* Returns true if the project's bind gets the content of `former`, a path on the manager. */
static bool continues_source(const struct release_plan *r, const struct mount *bind,
			     const char *former)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;

	RELEASE_EACH_ROOT(r, root)
	{
		if (!root->source || !host_path_is_within(bind->source, root->source))
			continue;
		if (root->adopted || (root->is_file && root->files.count))
			return true;
		return r->host->is_here &&
		       host_path_is_within(former, root->local); /* the same path, without data */
	}
	if (!r->host->is_here || !project_path_key(p, bind->source))
		return true;
	return strcmp(p->edge->resolve(a, bind->source), p->edge->resolve(a, former)) == 0;
}

const char *takeover_warn_of_left_folders(const struct release_plan *r,
					  const struct json *containers)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const char *step = NULL;

	for (const struct json *c = json_first(containers); c; c = json_next(c)) {
		const struct declared_service *d = takeover_find_service(p, c);

		if (!d || d->stored)
			continue;
		for (const struct json *e = json_first(json_get(c, "Mounts")); e;
		     e = json_next(e)) {
			const char *former = json_text(a, e, "Source");
			const struct mount *bind =
				persistent_find_mount(d->container, json_text(a, e, "Destination"));

			if (!slice_is(json_string(json_get(e, "Type")), "bind") ||
			    !json_is_true(json_get(e, "RW")))
				continue;
			if (!bind || !slice_is(slice_of(bind->type), "bind") ||
			    continues_source(r, bind, former))
				continue;
			cli_printf(p->cli, CLI_ERR,
				   "warning: Docker's Compose has the data of %s in %s on %s: to "
				   "keep using it, run the first 'up' in that checkout\n",
				   d->details->key, former, r->host->name);
			step = arena_printf(a, "starting %s without the data in %s",
					    d->details->key, former);
		}
	}
	return step;
}

int takeover_rehearse(struct project *p, int prunes, struct errmsg *msg)
{
	const struct stack stack = project_chosen_stack(p);
	struct plan_state state = p->state;
	struct plan plan;

	state.replaced = p->replaced;
	int err = plan_deploy(p->cli->arena, &stack, prunes, &state, &plan, msg);

	if (err < 0)
		return err;
	err = send_rehearsal(p->cli, &plan, msg);
	if (err == ERR_EXISTS)
		return race_explain_conflict(p->cli, &stack, &plan, state.replaced, msg);
	/* ERR_STALE is harmless: the deploy reads the swarm again */
	return err == ERR_STALE ? 0 : err;
}

int takeover_remove_networks(struct project *p, const struct labels *networks, struct errmsg *msg)
{
	struct labels all = {};
	/* List the networks again: a build may have taken long, so the earlier ids may be
	 * outdated. */
	int err = networks->count ? list_composes_networks(p, &all, msg) : 0;

	for (uint32_t i = 0; i < all.count && err == 0; i++) {
		cli_printf(p->cli, CLI_OUT, "Removing Compose's network %s\n", all.items[i].key);
		err = cli_send(p->cli, "DELETE",
			       cli_path(p->cli->arena, "/networks/%s", all.items[i].value),
			       SLICE(""), msg);
	}
	return err;
}

static int save_own_files(struct project *p, const struct declared_service *d,
			  const struct json *container, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *id = json_text(a, container, "Id"), *tag = rows_id(a, id, 0);
	const struct cli_request r = {
		.method = "POST",
		.path = cli_path(a, "/commit?container=%s&repo=" SAVED_IMAGE "&tag=%s", id, tag),
		.body = SLICE("{}"),
		.timeout_ms = SAVE_MS,
	};
	const struct json *changes = NULL;
	struct cli_answer answer;
	int err = cli_get(p->cli, a, cli_path(a, "/containers/%s/changes", id), &changes, msg);
	const struct strings mounts = own_files_list_mounts(a, container);
	const char *file = own_files_find(a, changes, &mounts);

	if (err < 0 || !*file)
		return err;
	errmsg_set(msg, 0,
		   "Compose's container of %s has files outside of volumes, such as %.200s: "
		   "the task starts without them; saving them in the image " SAVED_IMAGE ":%s",
		   d->details->key, file, tag);
	cli_printf(p->cli, CLI_ERR, "warning: %s\n", msg->text);
	return cli_call(p->cli, &r, a, &answer, msg);
}

/* The containers must go: with `restart: always`, the engine would start them beside the tasks. */
void takeover_remove_containers(struct project *p, const struct json *containers)
{
	struct arena *a = p->cli->arena;

	for (const struct json *e = json_first(containers); e; e = json_next(e)) {
		const struct declared_service *d = takeover_find_service(p, e);
		struct errmsg msg = { "" };

		if (!d)
			continue;
		const int err = save_own_files(p, d, e, &msg);
		const char *verb = p->is_dry ? "Would remove" : "Removing";

		cli_printf(p->cli, CLI_OUT, "%s Compose's container of %s\n",
			   err < 0 ? "Keeping" : verb, d->details->key);
		if (err < 0 ||
		    cli_send(p->cli, "DELETE", cli_path(a, "/containers/%s", json_text(a, e, "Id")),
			     SLICE(""), &msg) < 0)
			cli_printf(p->cli, CLI_ERR, "warning: remove it with 'docker rm': %s\n",
				   msg.text);
	}
}
