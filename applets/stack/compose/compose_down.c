/* `compose down`, implemented as a pruning deploy without services. This lets the services that the
 * command does not remove keep their networks and volumes. */
#include <string.h>

#include "applets/lib/cli/applet.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/data/own_checkout.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/data/volume_owner.h"
#include "applets/stack/compose/images/image_origins.h"
#include "applets/stack/compose/project/dependency_order.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/stack/compose/remaining_data.h"
#include "applets/lib/routes/labelled.h"
#include "applets/stack/deploy/history.h"
#include "applets/stack/deploy/stack_reading.h"
#include "applets/swarm/volume/volume_change.h"
#include "applets/swarm/volume/volume.h"
#include "base/ascii.h"
#include "codec/yaml.h"
#include "docker/reference.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"

static bool is_removed_by_down(const struct project *p, const struct service *s,
			       const struct strings *keys, const struct down_options *o)
{
	const char *key = project_key_of(p, s);

	if (keys->count)
		return strings_have(keys, key);
	if (!p->has_files || yaml_get(yaml_get(p->stack.tree, "services"), key))
		return true;
	if (project_removes_orphans(p, o->remove_orphans) && !strings_have(&p->stack.inactive, key))
		return true;
	cli_printf(p->cli, CLI_ERR, "warning: service %s stays: %s removes it\n", key,
		   strings_have(&p->stack.inactive, key) ? "its --profile" : "--remove-orphans");
	return false;
}

static void add_own_volumes(const struct project *p, const struct service *s, unsigned kinds,
			    struct strings *names)
{
	const struct list *mounts = &s->spec.task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);
		const char *stack = m->volume_options ?
					    labels_get(&m->volume_options->labels, STACK_LABEL) :
					    NULL;
		/* The compose files may have made a volume external since the deploy, so check
		 * them, too. */
		int is_named = stack && strcmp(stack, p->name) == 0 && m->source &&
			       (!p->has_files || strstr(m->source, SLOT_TEMPLATE) ||
				strings_have(&p->stack.volumes, m->source));

		if ((is_named && (kinds & VOLUMES_NAMED)) ||
		    (persistent_is_anonymous(m) && (kinds & VOLUMES_ANONYMOUS)))
			*names = strings_with(p->cli->arena, names, m->source);
	}
}

void compose_down_add_volumes(const struct project *p, const struct list *services, unsigned kinds,
			      struct strings *names)
{
	for (uint32_t i = 0; i < services->count; i++)
		add_own_volumes(p, *LIST_AT(services, const struct service *, i), kinds, names);
}

/* Adds the anonymous volumes that the next `up` would reuse, including those that an earlier `down`
 * has left. */
static void add_resting_volumes(const struct project *p, const struct strings *keys,
				struct strings *names)
{
	const struct yaml *services = p->has_files ? yaml_get(p->stack.tree, "services") : NULL;
	struct arena *a = p->cli->arena;
	struct errmsg ignored = { "" };
	struct list all;

	if (!services || volume_query_list(p->cli, a, stack_reading_of_volumes(a, p->name, names),
					   &all, &ignored) < 0)
		return;
	for (const struct yaml *s = services->first; s; s = s->next) {
		const char *key = arena_str(a, s->key);
		const char *own = arena_printf(
			a, "%s:", stack_fit_name(a, arena_printf(a, "%s_%s", p->name, key)));

		OBJECTS_EACH(volume_answer, v, &all) {
			const char *name = v->stored.name;

			if ((!keys->count || strings_have(keys, key)) && !persistent_path(name) &&
			    slice_has_prefix(slice_of(v->stored.key), own))
				*names = strings_with(a, names, persistent_for_slots(a, name, 1));
		}
	}
}

int compose_down_remove_volume(const struct project *p, const char *name,
			       const struct volume_change_options *options)
{
	const struct applet volume = { .name = "volume", .commands = volume_commands };
	struct cli inner = *p->cli;

	inner.command = applet_command(&volume, "rm");
	inner.options = options;
	/* the inner command would print the volume's name again */
	project_mute(&(struct project){ .cli = &inner }, 1);
	inner.args = (char *const *)(uintptr_t)&name;
	inner.arg_count = 1;
	return inner.command->run(&inner);
}

static int delete_own_volumes(const struct volume_owner *owner, const struct strings *names)
{
	const struct project *p = owner->project;
	struct cli *cli = p->cli;
	struct errmsg msg = { "" };
	struct list all;
	int status = 0;

	if (!names->count)
		return 0;
	const char *path = stack_reading_of_volumes(cli->arena, p->name, names);

	if (volume_query_list(cli, cli->arena, path, &all, &msg) < 0)
		return cli_failed(cli, &msg);
	OBJECTS_EACH(volume_answer, e, &all) {
		const char *name = e->stored.name, *spared = NULL;

		if (!volume_owner_lists_volume(names, name))
			continue;
		if (cli->wait(cli, 0)) /* after Ctrl-C, no volume is deleted */
			return CLI_FAILED;
		if (!p->is_dry && e->users.count) {
			cli_printf(cli, CLI_ERR, "warning: volume %s stays: a service uses it\n",
				   name);
			continue;
		}
		if (!volume_owner_may_delete(owner, e, &spared))
			continue;
		if (p->is_dry) {
			project_tell(p, "Volume", name, "Removed");
			continue;
		}
		cli_printf(cli, CLI_ERR, "Removing volume %s\n", name);
		const struct volume_change_options options = {
			.force = strings_have(&p->stack.mounting_volumes, name) ? OPTION_YES : 0,
			.spared = spared,
		};

		status |= compose_down_remove_volume(p, name, &options);
	}
	if (status == 0)
		return 0;
	return cli_fail(cli, "the services are gone: use 'swarmbox volume rm' for what remains");
}

int compose_down_prepare_deletion(struct project *p, const struct down_options *o,
				  struct volume_owner *owner, struct errmsg *msg)
{
	const struct checkout_question q = {
		arena_printf(p->cli->arena, "deleting the volumes of project %s", p->name),
		o->agrees > 0,
	};
	const char *variable = p->cli->env(p->cli, PROJECT_NAME_VARIABLE);

	/* Refuse an empty variable here; other commands treat it as unset, as Compose does. */
	if (variable && !*variable && !p->edge->globals.name)
		return errmsg_set(msg, ERR_INVALID,
				  PROJECT_NAME_VARIABLE " is empty, so nothing was removed: set or "
							"unset it, or add -p %s",
				  p->name);
	if (own_checkout_confirm(p, q, msg) < 0)
		return ERR_DENIED;
	return volume_owner_read(p, owner, msg);
}

/* Adds a service's image to those to remove. If `own` is empty, the image has the default name of a
 * build. */
static void add_removed_image(const struct project *p, const char *key, struct slice own,
			      struct strings *images)
{
	const struct down_options *o = p->cli->options;
	struct strings keys = project_arguments(p->cli);
	struct arena *a = p->cli->arena;
	char *built = arena_printf(a, "%s-%s", p->name, key);
	const char *name = own.len ? arena_str(a, own) : built;

	for (char *c = built; *c; c++)
		*c = ascii_lower(*c);
	if ((!keys.count || strings_have(&keys, key)) && !strings_have(images, name) &&
	    (o->images.value == IMAGES_ALL || strcmp(name, built) == 0))
		*images = strings_with(a, images, name);
}

/* Returns the name of another project that uses the image's name, or that has built or pulled the
 * image for its next `up`. Returns NULL if there is none. */
static const char *find_other_user(const struct image_origins *origins)
{
	for (uint32_t i = 0; i < origins->others.count && !origins->users.count; i++) {
		const struct image_gift *gift = LIST_AT(&origins->others, struct image_gift, i);

		if (gift->image.holds_name && gift->image.is_newest)
			return gift->project;
	}
	return origins->users.count ? origins->users.items[0] : nullptr;
}

static int remove_image_name(struct cli *cli, const char *name, struct errmsg *msg)
{
	return cli_send(cli, "DELETE", arena_printf(cli->arena, "/images/%s", name), SLICE(""),
			msg);
}

static int remove_unshared_image(struct project *p, const char *name, struct errmsg *msg)
{
	struct cli *cli = p->cli;
	const char *familiar = reference_familiar(cli->arena, name);
	struct image_origins origins;

	if (image_origins_read(p, familiar, ORIGINS_ALL, &origins, msg) < 0)
		return ERR_IO;
	/* Also remove the tag that keeps this project's image. It exists only if another project
	 * has taken the image's name. */
	if (origins.own)
		(void)remove_image_name(cli, own_tags_kept_name(cli->arena, p->name, familiar),
					msg);
	if (find_other_user(&origins)) {
		cli_printf(cli, CLI_ERR, "warning: image %s stays: %s uses it\n", name,
			   find_other_user(&origins));
		return 0;
	}
	const int err = remove_image_name(cli, name, msg);

	if (err == 0)
		cli_printf(cli, CLI_ERR, "Removing image %s\n", name);
	else if (err == ERR_EXISTS)
		cli_printf(cli, CLI_ERR, "warning: image %s stays: a container uses it\n", name);
	return err == ERR_EXISTS || err == ERR_NOT_FOUND ? 0 : err;
}

/* Removes the images of `down --rmi`. It also reads the compose files, because an earlier `down`
 * may have removed the services. */
static int remove_project_images(struct project *p, const struct strings *spared)
{
	const struct yaml *services = p->has_files ? yaml_get(p->stack.tree, "services") : NULL;
	struct strings images = { NULL, 0 };
	struct cli *cli = p->cli;
	int status = 0;

	for (const struct yaml *s = services ? services->first : NULL; s; s = s->next) {
		const struct yaml *image = yaml_get(s, "image");

		add_removed_image(p, arena_str(cli->arena, s->key),
				  yaml_is_null(image) ? SLICE("") : image->text, &images);
	}
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		const char *key = project_key_of(p, s);
		const char *image = labels_get(&s->spec.labels, STACK_IMAGE_LABEL);
		const int is_orphan = p->has_files && !yaml_get(services, key);

		/* For an orphan (a service that the compose files no longer have), remove only the
		 * image that the project has built. */
		if (!strings_have(spared, s->spec.name))
			add_removed_image(p, key, slice_of(is_orphan ? NULL : image), &images);
	}
	for (uint32_t i = 0; i < images.count; i++) {
		struct errmsg msg = { "" };

		if (reference_is_valid(slice_of(images.items[i])) &&
		    remove_unshared_image(p, images.items[i], &msg) < 0)
			status = cli_failed(cli, &msg);
	}
	return status;
}

/* Returns true if one of these services depends on s, so that s must be removed later. Returns
 * false if all of them can stop their containers without being removed, because they are then
 * stopped in dependency order first. */
static bool has_running_dependent(const struct list *services, const struct service *s)
{
	const struct service *const *all = services->items;
	int has_dependent = 0, all_in_place = 1;

	for (uint32_t i = 0; i < services->count; i++) {
		has_dependent |= project_depends_on(all[i], s);
		all_in_place &= in_place_is_set(&all[i]->spec.task_template);
	}
	return has_dependent && !all_in_place;
}

/* Returns a stack whose deploy spares all of the project's services except those in `doomed`. */
static struct stack stack_without(const struct project *p, const struct list *doomed)
{
	const struct service *one_offs = p->one_offs.items;
	struct stack rest = { .name = p->name };

	for (uint32_t i = 0; i < p->service_count + p->one_offs.count; i++) {
		const struct service *s =
			i < p->service_count ? &p->services[i] : &one_offs[i - p->service_count];

		if (!project_lists_service(doomed, s))
			rest.spared = strings_with(p->cli->arena, &rest.spared, s->spec.name);
	}
	return rest;
}

static int remove_service_wave(struct project *p, const struct list *wave,
			       const struct down_options *o)
{
	const struct service *const *all = wave->items;
	const struct stack rest = stack_without(p, wave);
	struct dependency_order stop = { .project = p,
					 .kind = DESIRED_STOP,
					 .timeout = o->timeout,
					 .is_final = 1,
					 .precedes_removal = true,
					 .goes_on = true };
	struct errmsg msg = { "" };
	struct list tasks;
	struct plan plan;
	int status;

	for (uint32_t i = 0; i < wave->count; i++) {
		/* Stop a job first only with --timeout. Its removal stops it anyway, but with the
		 * job's own grace period. */
		if (all[i]->job_status ? o->timeout.given : dependency_order_applies_to(all[i]))
			dependency_order_add(&stop, all[i]);
		else if (o->timeout.given)
			cli_printf(p->cli, CLI_ERR,
				   "warning: --timeout is ignored for %s: "
				   "stop_grace_period applies\n",
				   project_key_of(p, all[i]));
	}
	if (project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &msg) < 0 ||
	    dependency_order_finish(&stop, &msg) < 0)
		return cli_failed(p->cli, &msg);
	status = stack_deploy(p->cli, &rest,
			      &(struct stack_deploy){ .prunes = 1, .is_interim = o->is_interim },
			      &plan);
	if (status == 0 && plan.services.count && !p->is_dry) {
		const struct stack_removal gone =
			stack_removal_of(p->cli->arena, p->name, plan.services, &tasks);

		status = stack_wait_until_gone(p->cli, &gone);
	}
	for (uint32_t i = 0; i < wave->count && status == 0; i++)
		for (const struct task *t = NULL; project_next_current(&tasks, all[i], &t);)
			if (task_is_active(t))
				project_tell_task(p, all[i], t, "Removed");
	return status;
}

/* Returns true if `services` includes all of the project's services, not counting the one-off
 * services of `compose run`. */
static bool is_whole_project(const struct project *p, const struct list *services)
{
	for (uint32_t i = 0; i < p->service_count; i++)
		if (!project_lists_service(services, &p->services[i]))
			return false;
	return true;
}

/* Removes the services in rounds, dependents first. This is needed because some services cannot be
 * stopped, and run until they are removed. */
int compose_down_services(struct project *p, const struct list *services,
			  const struct down_options *o)
{
	struct strings volumes = { NULL, 0 };
	struct volume_owner owner = { .project = p };
	struct errmsg msg = { "" };
	struct down_options how = *o;
	int status = 0;

	how.is_interim |= is_whole_project(p, services);
	if (o->volumes > 0)
		compose_down_add_volumes(p, services, VOLUMES_ANONYMOUS, &volumes);
	if (volumes.count && compose_down_prepare_deletion(p, o, &owner, &msg) < 0)
		return cli_failed(p->cli, &msg);
	for (struct list left = *services; left.count && status == 0;) {
		struct list wave = { NULL, 0 }, later = { NULL, 0 };

		for (uint32_t i = 0; i < left.count; i++) {
			const struct service *s = *LIST_AT(&left, const struct service *, i);

			project_add_service(p, has_running_dependent(&left, s) ? &later : &wave, s);
		}
		status = remove_service_wave(p, wave.count ? &wave : &later, &how);
		/* An empty wave means a dependency cycle. All of `later` was then removed together,
		 * so nothing is left. */
		left = wave.count ? later : wave;
	}
	return status ? status : delete_own_volumes(&owner, &volumes);
}

/* Detaches the service of a finished `run` from its networks, so that they can be removed. */
static int detach_one_off(struct cli *cli, const struct service *s, struct errmsg *msg)
{
	struct service_spec spec = s->spec;

	if (!spec.task_template.networks.count && !labelled_is_server(&spec))
		return 0;
	spec.task_template.networks.count = 0;
	spec.networks.count = 0;
	spec.endpoint_spec = NULL;
	return cli_send(cli, "POST",
			arena_printf(cli->arena, "%s?version=%ju",
				     cli_path(cli->arena, "/services/%s/update", s->meta.id),
				     s->meta.version),
			plan_encode(cli->arena, &service_spec_table, &spec), msg);
}

/* Returns true if a `run` without --rm has left a container, with its files and its log. */
static bool has_left_container(const struct service *s, const struct list *tasks)
{
	const struct task *t = project_last_task(tasks, s);

	return t && (task_is_dead(t) || in_place_has_ended(t)) &&
	       !labels_get(&s->spec.labels, ONE_OFF_REMOVE_LABEL);
}

/* Adds the services of `run` that `down` removes. With --volumes this includes finished ones, whose
 * containers would block the deletion of the volumes. */
static int add_doomed_one_offs(struct project *p, const struct strings *keys,
			       const struct down_options *o, struct list *doomed,
			       struct errmsg *msg)
{
	const int removes_all = project_removes_orphans(p, o->remove_orphans);
	struct list tasks;
	int err = p->one_offs.count ? project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, msg) : 0;

	for (uint32_t i = 0; i < p->one_offs.count && err == 0; i++) {
		const struct service *s = LIST_AT(&p->one_offs, struct service, i);

		if (keys->count && !strings_have(keys, project_key_of(p, s)))
			continue;
		if (!removes_all && o->volumes <= 0 && has_left_container(s, &tasks))
			err = detach_one_off(p->cli, s, msg);
		else if (removes_all || project_all_rest(s, &tasks))
			project_add_service(p, doomed, s);
		else
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s still runs: --remove-orphans removes it\n",
				   s->spec.name);
	}
	return err;
}

/* Lists the networks that the project has joined. It also reads the compose files, because `rm` may
 * have removed the services that had joined one. */
static struct strings list_joined_networks(const struct project *p)
{
	struct strings names = plan_joined_networks(p->cli->arena, p->name, &p->state);

	for (uint32_t i = 0; i < p->stack.joined.count; i++)
		names = strings_with(p->cli->arena, &names, p->stack.joined.items[i]);
	return names;
}

/* Returns the volume names without those that the compose files give to services which the command
 * does not name. Such services keep their volumes even while they are not deployed. */
static struct strings without_others_volumes(const struct project *p, const struct strings *names)
{
	struct strings rest = {};

	for (uint32_t i = 0; i < names->count; i++) {
		if (!strings_have(&p->stack.volumes_of_others, names->items[i]))
			rest = strings_with(p->cli->arena, &rest, names->items[i]);
	}
	return rest;
}

int compose_down_project(struct project *p, const struct strings *keys,
			 const struct down_options *o)
{
	struct strings volumes = keys->count ? p->stack.volumes_of_named : p->stack.volumes;
	struct volume_owner owner = { .project = p };
	struct list doomed = { NULL, 0 };
	struct errmsg msg = { "" };
	struct cli *cli = p->cli;

	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		if (is_removed_by_down(p, s, keys, o))
			project_add_service(p, &doomed, s);
	if (add_doomed_one_offs(p, keys, o, &doomed, &msg) < 0)
		return cli_failed(cli, &msg);
	compose_down_add_volumes(p, &doomed, VOLUMES_NAMED | VOLUMES_ANONYMOUS, &volumes);
	if (keys->count)
		volumes = without_others_volumes(p, &volumes);
	if (o->volumes > 0)
		add_resting_volumes(p, keys, &volumes);
	if (o->volumes > 0 && compose_down_prepare_deletion(p, o, &owner, &msg) < 0)
		return cli_failed(cli, &msg);
	struct stack rest = stack_without(p, &doomed);

	rest.joined = list_joined_networks(p);
	for (int kind = 0; kind < PAYLOAD_KINDS && o->kept_payloads; kind++)
		rest.payloads[kind] = o->kept_payloads[kind];
	const struct down_options how = { .timeout = o->timeout, .is_interim = !keys->count };
	int status = compose_down_services(p, &doomed, &how);

	if (status == 0 && o->volumes > 0 && is_whole_project(p, &doomed))
		status = history_end(cli, p->name);

	/* Skip the prune in a dry run that leaves some services, because only the manager knows
	 * what those services still use. */
	if (status == 0 && !(p->is_dry && rest.spared.count))
		status = stack_prune(cli, &rest);
	if (status == 0 && o->images.given)
		status = cli->wait(cli, 0) ? CLI_FAILED : remove_project_images(p, &rest.spared);
	if (status != 0 || o->volumes <= 0)
		return status;
	status = delete_own_volumes(&owner, &volumes);
	if (status == 0 && !rest.spared.count)
		project_record_drop(p);
	return status;
}

int compose_down_run(struct cli *cli)
{
	const struct down_options *o = cli->options;
	const struct strings keys = project_arguments(cli);
	struct errmsg msg = { "" };
	struct list named;
	struct project p;

	if (removal_guard_check(cli, &msg) < 0 || project_open(cli, &keys, &p, &named, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!p.service_count && !p.one_offs.count && o->volumes <= 0 && !o->images.given)
		cli_printf(cli, CLI_ERR, "warning: the swarm has no service of the project %s\n",
			   p.name);
	const int status = compose_down_project(&p, &keys, o);

	if (status == 0 && !p.is_dry && !keys.count)
		remaining_data_tell(&p);
	return status;
}
