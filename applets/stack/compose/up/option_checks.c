/* Implements option_checks.h. */
#include "applets/stack/compose/up/option_checks.h"
#include "applets/stack/compose/up/service_groups.h"
#include "applets/stack/deploy/history.h"

const char *option_checks_find_conflict(const struct up_options *o, const struct strings *keys)
{
	if (o->folders.value != FOLDERS_KEEP &&
	    (keys->count || o->no_recreate > 0 || o->rolls_back > 0))
		return "--folders changes the whole project: it cannot be combined with service "
		       "names, --no-recreate or --rollback-on-failure";
	if (o->keeps_host_files > 0 && o->replaces_host_files > 0)
		return "--keep-host-files and --replace-host-files exclude each other";
	if (o->builds > 0 && o->no_build > 0)
		return "--build and --no-build exclude each other";
	if (o->rolls_back > 0 && o->detach <= 0 && o->wait <= 0)
		return "--rollback-on-failure needs --detach or --wait";
	if (o->no_recreate > 0 && (o->force_recreate > 0 || o->renews_volumes > 0))
		return "--no-recreate cannot be combined with --force-recreate or "
		       "--renew-anon-volumes";
	if ((o->detach > 0 || o->wait > 0) && (o->aborts_on_exit > 0 || o->aborts_on_failure > 0 ||
					       o->exit_code_from || o->attach.count))
		return "--detach and --wait cannot be combined with --abort-on-container-*, "
		       "--exit-code-from or --attach";
	return history_refuse_message(o->message);
}

static struct declared_service *find_by_key(struct up *u, struct slice key)
{
	struct declared_service *d = project_find_key(&u->project, key);

	if (!d)
		errmsg_set(&u->msg, 0, "no such service: %.*s", SLICE_SHOWN(key));
	return d;
}

int option_checks_apply_scales(struct up *u)
{
	struct arena *a = u->project.cli->arena;

	for (uint32_t i = 0; i < u->o.scales.count; i++) {
		struct slice number = slice_of(u->o.scales.items[i]);
		struct declared_service *d = find_by_key(u, slice_cut(&number, '='));
		uint64_t *replicas = arena_new(a, sizeof(*replicas));

		if (!d)
			return ERR_NOT_FOUND;
		if (!d->spec->mode.replicated || labels_get(&d->spec->labels, PROJECT_JOB_LABEL) ||
		    slice_to_u64(number, REPLICAS_MAX, replicas) < 0)
			return errmsg_set(&u->msg, ERR_INVALID,
					  "--scale %s: needs a replicated service and a number",
					  u->o.scales.items[i]);
		const uint64_t *written = d->spec->mode.replicated->replicas;

		if (*replicas > 1 && (!written || *written <= 1) &&
		    labels_get(&d->spec->labels, PROJECT_CONTAINER_LABEL))
			return errmsg_set(&u->msg, ERR_INVALID,
					  "--scale %s: remove the container_name to scale it",
					  u->o.scales.items[i]);
		if (!d->is_chosen)
			return errmsg_set(
				&u->msg, ERR_INVALID,
				"--scale %s: the command does not include that service: add it to "
				"the service names",
				u->o.scales.items[i]);
		d->spec->mode.replicated->replicas = replicas;
		service_groups_scale(&u->project, d);
	}
	return u->o.exit_code_from && !find_by_key(u, slice_of(u->o.exit_code_from)) ?
		       ERR_NOT_FOUND :
		       0;
}
