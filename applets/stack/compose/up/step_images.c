/* Implements step_images.h. */
#include "applets/stack/compose/up/step_images.h"
#include <string.h>
#include "applets/lib/cli/resolve.h"
#include "applets/stack/compose/images/engine_progress.h"
#include "docker/reference.h"

/* Returns the service that builds the step's image. Returns NULL if there is none, or if the step
 * uses d's own image. */
static const struct declared_service *find_step_builder(const struct project *p,
							const struct declared_service *d,
							const struct hook *step)
{
	if (!step->image || !reference_is_valid(slice_of(step->image)))
		return nullptr;
	const char *name = reference_familiar(p->cli->arena, step->image);

	if (strcmp(name, d->container->image) == 0)
		return nullptr;
	for (const struct declared_service *b = p->declared; b < p->declared + p->count; b++)
		if (b->details->build && strcmp(b->container->image, name) == 0)
			return b;
	return nullptr;
}

static bool has_other_manager(const struct host *host)
{
	OBJECTS_EACH(node, n, &host->nodes)
		if (n->spec.role == ROLE_MANAGER && strcmp(n->meta.id, host->node_id) != 0)
			return true;
	return false;
}

/* Returns true if the constraint admits only that host, by its id, its name or its role. */
static bool names_only_host(const char *constraint, const struct host *host)
{
	struct slice rest = slice_of(constraint);
	const struct slice key = slice_trim(slice_cut(&rest, '='));

	if (slice_cut(&rest, '=').len || !rest.data)
		return false;
	const struct slice value = slice_trim(rest);

	if (slice_is_nocase(key, "node.role"))
		return slice_is_nocase(value, "manager") && !has_other_manager(host);
	if (slice_is_nocase(key, "node.hostname"))
		return slice_is_nocase(value, host->name);
	return slice_is_nocase(key, "node.id") && slice_is_nocase(value, host->node_id);
}

static bool is_kept_on_host(const struct declared_service *d, const struct host *host)
{
	const struct strings *all = &d->spec->task_template.placement->constraints;

	for (uint32_t i = 0; i < all->count; i++)
		if (names_only_host(all->items[i], host))
			return true;
	return host->is_alone;
}

/* Returns true if the service will start on the manager that this command talks to, because its
 * data or its project's home is there. */
static bool starts_on_host(const struct up *u, const struct declared_service *d)
{
	const struct release_plan *r = &u->release;
	const char *node_id = r->first_home ? r->first_home : r->home;

	if (d->spec->mode.global || project_replicas(d->spec) > 1)
		return false;
	if (d->data_node)
		node_id = d->data_node;
	else if (d->details->is_placed || d->is_constrained || d->is_unfit_for_home)
		return false;
	return slice_is(slice_of(node_id), u->host.node_id);
}

static bool is_in_registry(struct cli *cli, const struct declared_service *builder)
{
	struct container_spec container = { .image = builder->container->image };
	struct placement placement = {};
	struct task_spec spec = { .container_spec = &container, .placement = &placement };
	struct task_spec *task = &spec;
	struct errmsg ignored = {};

	if (!builder->details->has_own_image)
		return false;
	const bool has_login = engine_progress_login_header(cli, container.image) != nullptr;
	const int err = resolve_images(cli, &task, nullptr, 1, has_login, &ignored);
	const bool has_answered = err == 0 && !cli->warning;

	cli->warning = nullptr;
	return has_answered;
}

static int check_step_image(struct up *u, const struct declared_service *d, const struct hook *step)
{
	const struct declared_service *builder = find_step_builder(&u->project, d, step);
	struct cli *cli = u->project.cli;

	if (!builder)
		return 0;
	if (!starts_on_host(u, d) && !is_in_registry(cli, builder))
		return errmsg_set(
			&u->msg, ERR_INVALID,
			"%s: a pre_start step needs the image that %s builds, which "
			"other nodes cannot get: push it to a registry, add the "
			"constraint node.hostname==%s, or make the step a one-off service",
			d->details->place, builder->details->key, u->host.name);
	cli_printf(cli, CLI_ERR,
		   "warning: %s: a pre_start step uses the image of %s, but only %s gets that "
		   "build for a step: on another node, %s needs %s in a registry\n",
		   d->details->place, builder->details->key, u->host.name, d->details->key,
		   step->image);
	return 0;
}

int step_images_check(struct up *u)
{
	const struct project *p = &u->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen || d == u->one_off || is_kept_on_host(d, &u->host))
			continue;
		OBJECTS_EACH(hook, step, &d->details->hooks.at[HOOK_PRE_START])
			if (check_step_image(u, d, step) < 0)
				return ERR_INVALID;
	}
	return 0;
}
