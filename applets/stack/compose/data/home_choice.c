/* Implements home_choice.h.
 *
 * Easy to get wrong: a changed label creates a new revision. So a label's value must depend neither
 * on the manager that answers, nor on the services that the command names. */
#include "applets/stack/compose/data/home_choice.h"
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/lib/flags/needs.h"
#include "applets/swarm/volume/move_client.h"
#include "applets/stack/deploy/plan.h"
#include "codec/yaml.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

/* Returns the service's settings that depend on the host. With is_final, d->spec is what the deploy
 * will send, and is examined; otherwise the stored spec is. */
static struct list find_own_needs(const struct project *p, const struct declared_service *d,
				  int is_final)
{
	struct arena *a = p->cli->arena;
	const struct needs_project project = { p->name, .networks = p->stack.networks,
					       .volumes = p->stack.volumes };
	const struct needs_service service = {
		.spec = is_final || !d->stored ? d->spec : &d->stored->spec,
		.hooks = d->details->hooks,
		.keys = yaml_get(yaml_get(p->stack.tree, "services"), d->details->key),
	};
	struct list needs = { 0 };

	if (is_final || d->stored)
		needs = needs_find(a, &project, &service);
	for (uint32_t i = 0; i < d->lan_needs.count; i++)
		needs_add(a, &needs, *LIST_AT(&d->lan_needs, struct affinity_need, i));
	return needs;
}

static void add_groups_needs(const struct project *p, const struct declared_service *d,
			     const struct declared_service *one_off, struct list *needs)
{
	for (const struct declared_service *o = p->declared; o < p->declared + p->count; o++) {
		if (o == d || o->details->group != d->details->group)
			continue;
		const struct list theirs = find_own_needs(p, o, o->is_chosen && o != one_off);

		needs_add_of_group(p->cli->arena, needs, &theirs);
	}
}

bool home_choice_needs_host(struct arena *a, const struct service_spec *spec)
{
	const struct list needs = affinity_label_read(a, spec);

	return affinity_label_find(&needs, AFFINITY_HOST) ||
	       affinity_label_find(&needs, AFFINITY_NETWORK);
}

static const char *choose_origin(const struct declared_service *d, const struct host *host)
{
	const char *origin = d->stored ? labels_get(&d->stored->spec.labels, ORIGIN_LABEL) : NULL;

	return origin ? origin : host->node_id;
}

/* Returns true if the deployed service has depended on its host. A service from `stack deploy` has
 * no NEEDS_LABEL, and is left on the host where it has always run. */
static bool had_host_need(struct arena *a, const struct declared_service *d)
{
	return d->stored && (!affinity_label_is_set(&d->stored->spec) ||
			     home_choice_needs_host(a, &d->stored->spec));
}

/* Returns true if the service gets ORIGIN_LABEL. A fixed address affects only the choice of the
 * first host, so the label is not added to a deployed service, where it would create a revision. */
static bool has_origin(struct arena *a, const struct declared_service *d)
{
	if (home_choice_needs_host(a, d->spec))
		return true;
	return interface_is_fixed(&d->spec->task_template) &&
	       (!d->stored || labels_get(&d->stored->spec.labels, ORIGIN_LABEL));
}

void home_choice_label(struct project *p, const struct host *host,
		       const struct declared_service *one_off)
{
	struct arena *a = p->cli->arena;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen)
			continue;
		struct list needs = find_own_needs(p, d, 1);

		add_groups_needs(p, d, one_off, &needs);
		if (affinity_label_is_set(d->spec))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s: 'up' replaces the label " NEEDS_LABEL
				   ": to choose a host, use deploy.placement.constraints\n",
				   d->details->place);
		affinity_label_write(a, d->spec, &needs);
		if (home_choice_needs_host(a, d->spec) && !had_host_need(a, d))
			p->new_needs = strings_with(a, &p->new_needs, d->spec->name);
		if (has_origin(a, d) && !labels_get(&d->spec->labels, ORIGIN_LABEL))
			d->spec->labels = labels_with(a, &d->spec->labels, ORIGIN_LABEL,
						      choose_origin(d, host));
	}
}

static const char *path_of_placements(const struct project *p)
{
	struct arena *a = p->cli->arena;
	const char *filters = arena_printf(a, "{\"label\":{\"" STACK_LABEL "=%s\":true}}", p->name);

	return cli_path(a, "/services?placement=1&filters=%s", filters);
}

void home_choice_announce(const struct project *p, const struct host *host)
{
	if (!host->is_alone)
		prefetch_announce(p->cli, path_of_placements(p));
}

/* Returns the project's services with their placement. Returns NULL if the swarm has only one node,
 * or if the managers do not answer. */
static const struct json *list_placed_services(const struct project *p, const struct host *host)
{
	const struct json *services = NULL;
	struct errmsg ignored = { "" };

	if (host->is_alone ||
	    cli_get(p->cli, p->cli->arena, path_of_placements(p), &services, &ignored) < 0)
		return NULL;
	return services;
}

static const struct json *find_homed_placement(const struct json *services)
{
	for (const struct json *s = json_first(services); s; s = json_next(s)) {
		if (json_get(json_get(s, PLACEMENT_MEMBER), "HomeID"))
			return json_get(s, PLACEMENT_MEMBER);
	}
	return NULL;
}

/* ---- the home, from the managers ---- */

static bool belongs_on_home(const struct declared_service *d)
{
	return !d->details->is_placed && !d->spec->mode.global && !d->spec->mode.global_job &&
	       !persistent_is_declined(d->container) &&
	       (project_replicas(d->spec) <= 1 || !persistent_needs_spread(d->spec));
}

/* Returns the part of a service's spec that the managers need to choose a home. It omits paths in
 * the project's folder on the hosts, which do not tie the service to a host. */
static struct service_spec describe_service(const struct release_plan *r,
					    const struct declared_service *d)
{
	struct arena *a = r->project->cli->arena;
	struct container_spec *container = model_copy(a, &container_spec_table, d->container);
	struct mount *mounts = container->mounts.items;
	struct service_spec spec = *d->spec;
	struct declared_service sketch = *d;

	container->mounts.count = 0;
	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const struct bind_root *root =
			mounts[i].source ? release_plan_find_root(r, mounts[i].source) : NULL;

		if (!root || !root->source)
			mounts[container->mounts.count++] = mounts[i];
	}
	spec.task_template.container_spec = container;
	sketch.spec = &spec;
	const struct list needs = find_own_needs(r->project, &sketch, 1);

	affinity_label_write(a, &spec, &needs);
	spec.labels = labels_with(a, &spec.labels, ORIGIN_LABEL, r->host->node_id);
	*container = (struct container_spec){ .labels = d->container->labels,
					      .mounts = d->container->mounts };
	return spec;
}

/* Returns the ids of the nodes that have the project's data. If the project binds a path in the
 * checkout, the id of the checkout's node comes last. */
static struct strings list_data_nodes(const struct release_plan *r)
{
	const struct project *p = r->project;
	struct strings all = {};
	bool has_local_path = false;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (belongs_on_home(d) && d->data_node)
			all = strings_with(p->cli->arena, &all, d->data_node);
	}
	RELEASE_EACH_ROOT(r, root)
	has_local_path |= root->is_used && !root->source;
	return has_local_path ? strings_with(p->cli->arena, &all, r->host->node_id) : all;
}

/* Returns true if deploying the service requires knowing the project's home: it has binds or newly
 * mounted data, or it uses a network from outside the project. */
static bool depends_on_home(const struct project *p, const struct declared_service *d)
{
	const char *prefix = arena_printf(p->cli->arena, "%s_", p->name);
	const struct list *networks = &d->spec->task_template.networks;

	for (uint32_t i = 0; i < networks->count && p->service_count; i++) {
		if (!slice_has_prefix(slice_of(LIST_AT(networks, struct network_target, i)->target),
				      prefix))
			return true;
	}
	return d->details->binds.count || d->added_data_node;
}

int home_choice_ask(struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct service_spec *specs = arena_array(a, p->count + 1, sizeof(*specs));
	struct home_request request = { { specs, 0 }, list_data_nodes(r) };
	struct cli plain = p->edge->plain; /* bypasses --dry-run: try=1 changes nothing */
	bool asks = false, stores = false;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		asks |= d->is_chosen && depends_on_home(p, d);
	r->home = r->first_home;
	if (r->home || r->host->is_alone || !asks)
		return 0;
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen)
			specs[request.specs.count++] = describe_service(r, d);
	}
	RELEASE_EACH_ROOT(r, root)
	stores |= root->source && !root->node_id && !p->is_dry;
	const struct cli_request post = {
		.method = "POST",
		.path = cli_path(a, "/swarm/projects/%s/home?try=%s", p->name, stores ? "0" : "1"),
		.body = plan_encode(a, &home_request_table, &request),
	};
	const struct json *answer = nullptr;
	struct errmsg why = { "" };
	const int err = cli_call_shown(p->is_dry ? &plain : p->cli, &post, a, &answer, &why);

	/* During an upgrade, the leader may not know the request yet. */
	if (err < 0)
		return err == ERR_NOT_FOUND ? 0 : errmsg_set(msg, err, "%s", why.text);
	if (json_get(answer, "Refusal") && !r->is_one_off)
		return errmsg_set(msg, ERR_EXISTS, "%s", json_text(a, answer, "Refusal"));
	r->home = json_get(answer, "NodeID") ? json_text(a, answer, "NodeID") : nullptr;
	r->is_home_settled = json_is_true(json_get(answer, "Settled"));
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		d->is_unfit_for_home = json_get(json_get(answer, "Unfit"), d->spec->name);
	return 0;
}

static const char *name_node(const struct release_plan *r, const char *node_id)
{
	const struct node *n = objects_find(&r->host->nodes, node_id);

	return n ? n->description.hostname : project_volume_host(r->project, node_id);
}

int home_choice_check_service(const struct release_plan *r, const struct declared_service *d,
			      const char *node_id, const char *path, struct errmsg *msg)
{
	const bool is_on_home =
		r->is_home_settled && !r->is_one_off && belongs_on_home(d) && !d->is_constrained;
	/* Compare with the host of the service's own data first, so that a project which already
	 * runs on several hosts stays that way. */
	const char *place = d->has_used_data ? d->data_node : is_on_home ? r->home : nullptr;

	if (!path && d->added_data_node && place && strcmp(d->added_data_node, place) != 0)
		node_id = d->added_data_node;
	if (!place || !node_id || strcmp(node_id, place) == 0)
		return 0;
	struct arena *a = r->project->cli->arena;
	const char *host = name_node(r, node_id);

	return errmsg_set(
		msg, ERR_EXISTS,
		"%s: %s needs %.150s on %s, but %s on %s: first run 'swarmbox compose move "
		"%s'%s",
		d->details->place, d->details->key, path ? path : "data that is", host,
		d->has_used_data ? "has its data" :
				   arena_printf(a, "project %s runs", r->project->name),
		name_node(r, place), host,
		d->has_used_data ? "" : ", or give the service a placement constraint");
}

/* ---- the option --home ---- */

/* Asks the managers to check the node of --home. This changes nothing, so a dry run asks, too. */
static int try_first_home(struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	struct cli real = p->edge->plain;
	struct move_client trial = { &real, .project = p->name };

	if (move_client_ask(&trial, MOVE_CLIENT_TRY, r->options->home, msg) < 0)
		return errmsg_prefix(msg, ERR_INVALID, "--home");
	r->first_home = trial.answer.node_id;
	return 0;
}

int home_choice_read(struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	const char *name = r->options->home;
	struct node n;

	if (!name)
		return 0;
	if (!*name)
		return errmsg_set(msg, ERR_INVALID, "--home: the node's name is empty");
	if (!p->service_count)
		return try_first_home(r, msg);
	if (objects_get(p->cli, a, cli_path(a, "/nodes/%s", name), &node_table, &n, msg) < 0)
		return errmsg_prefix(msg, ERR_INVALID, "--home");
	const struct json *home = find_homed_placement(list_placed_services(p, r->host));

	if (!home)
		return r->host->is_alone ? 0 : try_first_home(r, msg);
	if (slice_is(json_string(json_get(home, "HomeID")), n.meta.id))
		return 0;
	return errmsg_set(msg, ERR_EXISTS,
			  "--home applies only to a new project, and %s already runs on %s: omit "
			  "--home, or first run 'swarmbox compose move %s'",
			  p->name, json_text(a, home, "Home"), name);
}

/* Returns the id of the node where the service's folders are or would begin, or NULL. */
static const char *find_folders_node(const struct declared_service *d)
{
	return d->is_chosen && (d->is_constrained || persistent_has_folders(d->container)) ?
		       d->origin :
		       NULL;
}

int home_choice_check(const struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;

	for (const struct declared_service *d = p->declared;
	     d < p->declared + p->count && r->first_home; d++) {
		const char *node_id = d->data_node ? d->data_node : find_folders_node(d);

		if (!node_id || strcmp(node_id, r->first_home) == 0 || d->details->is_placed ||
		    d->spec->mode.global || d->spec->mode.global_job)
			continue;
		return errmsg_set(
			msg, ERR_EXISTS,
			"--home %s: service %s has %s on %s: omit --home, and then run 'swarmbox "
			"compose move %s'%s",
			r->options->home, d->details->key, d->data_node ? "its data" : "a folder",
			strcmp(node_id, r->host->node_id) == 0 ? r->host->name :
								 project_volume_host(p, node_id),
			r->options->home,
			d->data_node || !r->host->is_here || r->options->folders.given ?
				"" :
				"; or add --folders=swarm, if the checkout has no data");
	}
	return 0;
}

int home_choice_store(const struct release_plan *r, struct errmsg *msg)
{
	struct move_client choice = { r->project->cli, .project = r->project->name };

	return r->first_home ? move_client_ask(&choice, MOVE_CLIENT_BEGIN, r->first_home, msg) : 0;
}

/* ---- after the deploy ---- */

/* Prints a note if a service that depends on its host runs on another host than this one. The user
 * has probably chosen its settings, such as a socket's path, for this host. */
static void tell_of_other_host(const struct project *p, const struct host *host, const char *name,
			       const struct json *placement)
{
	struct arena *a = p->cli->arena;
	const char *needed = json_text(a, placement, "NeededNodeID");

	if (*needed && strcmp(needed, host->node_id) != 0 && strings_have(&p->new_needs, name))
		cli_printf(p->cli, CLI_ERR,
			   "%s does not run on %s: %s. If it needs %s, give it "
			   "deploy.placement.constraints: [node.hostname==%s]\n",
			   name, host->name, json_text(a, placement, "Hold"), host->name,
			   host->name);
}

/* Prints a new project's home, and the services that run elsewhere because they do not fit
 * there. */
static void tell_of_first_home(const struct project *p, const struct objects *all,
			       const struct json *home)
{
	struct arena *a = p->cli->arena;
	const char *host = json_text(a, home, "Home"), *away = "";
	const char *why =
		json_text(a, home, json_get(home, "FirstReason") ? "FirstReason" : "HomeReason");
	int has_single = 0;

	OBJECTS_EACH(service, s, all) {
		const struct json *placement = json_get(objects_json(all, s), PLACEMENT_MEMBER);
		const char *runs_on = json_text(a, placement, "RunsOn");

		has_single |= json_is_true(json_get(placement, "IsSingle"));
		if (*runs_on && strcmp(runs_on, host) != 0)
			away = arena_printf(a, "%s%s%s on %s", away, *away ? ", " : "",
					    s->spec.name, runs_on);
	}
	if (*away)
		cli_printf(p->cli, CLI_ERR,
			   "%s has its home on %s: %s. That host cannot take all its services, so "
			   "it runs %s\n",
			   p->name, host, why, away);
	else if (has_single)
		cli_printf(p->cli, CLI_ERR,
			   "%s lives on %s: %s. To use further hosts, give a service replicas or "
			   "deploy.placement\n",
			   p->name, host, why);
}

void home_choice_tell(const struct release_plan *r, int is_first)
{
	const struct project *p = r->project;
	const struct json *services = p->is_dry ? NULL : list_placed_services(p, r->host);
	const struct json *home = find_homed_placement(services);
	struct arena *a = p->cli->arena;
	const struct objects all = objects_of(a, &service_table, services);
	struct strings told = { 0 };

	OBJECTS_EACH(service, s, &all) {
		const struct json *placement = json_get(objects_json(&all, s), PLACEMENT_MEMBER);
		const char *apart =
			json_text(a, placement, json_get(placement, "Apart") ? "Apart" : "Split");

		if (!r->first_home)
			tell_of_other_host(p, r->host, s->spec.name, placement);
		if (!*apart || strings_have(&told, apart))
			continue;
		told = strings_with(a, &told, apart);
		cli_printf(p->cli, CLI_ERR, "warning: %s\n", apart);
	}
	if (is_first && home && !p->is_quiet)
		tell_of_first_home(p, &all, home);
}
