/* `compose up`. All that can be checked is checked before the first build, and the host's folders
 * and containers change only just before the deploy. */
#include <string.h>

#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/cli/resolve.h"
#include "applets/stack/compose/up/up.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/data/binds.h"
#include "applets/stack/compose/data/checkout_labels.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/file_versions.h"
#include "applets/stack/compose/data/home_choice.h"
#include "applets/stack/compose/data/left_data.h"
#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/own_folder.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/projection.h"
#include "applets/stack/compose/data/release_sync.h"
#include "applets/stack/compose/data/replica_volumes.h"
#include "applets/stack/compose/data/volume_owner.h"
#include "applets/stack/compose/images/engine_progress.h"
#include "applets/stack/compose/images/images.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/stack/compose/up/anonymous_volumes.h"
#include "applets/stack/compose/up/copy_notice.h"
#include "applets/stack/compose/up/fetched_backup.h"
#include "applets/stack/compose/up/healthchecks.h"
#include "applets/stack/compose/up/host_networks.h"
#include "applets/stack/compose/up/host_ports.h"
#include "applets/stack/compose/up/hostnames.h"
#include "applets/stack/compose/up/network_changes.h"
#include "applets/stack/compose/up/one_host.h"
#include "applets/stack/compose/up/port_limits.h"
#include "applets/stack/compose/up/proxy_variables.h"
#include "applets/stack/compose/up/renamed_project.h"
#include "applets/stack/compose/up/service_groups.h"
#include "applets/stack/compose/up/summary.h"
#include "applets/stack/compose/up/takeover.h"
#include "applets/lib/routes/labelled.h"
#include "applets/stack/deploy/changes.h"
#include "applets/stack/deploy/externals.h"
#include "applets/stack/deploy/history.h"
#include "applets/stack/deploy/renames.h"
#include "applets/stack/deploy/send.h"
#include "base/timefmt.h"
#include "applets/lib/model/settings.h"

/* On a container: these hashes of the services that it restarts with. */
#define DEPENDS_LABEL "com.docker.compose.depends_on.hashes"

/* Returns why the options do not go together, or NULL. */
static const char *find_option_conflict(const struct up_options *o, const struct strings *keys)
{
	if (o->folders.value != FOLDERS_KEEP &&
	    (keys->count || o->no_recreate > 0 || o->rolls_back > 0))
		return "--folders changes the whole project: it excludes services, "
		       "--no-recreate and --rollback-on-failure";
	if (o->keeps_host_files > 0 && o->replaces_host_files > 0)
		return "--keep-host-files and --replace-host-files exclude each other";
	if (o->builds > 0 && o->no_build > 0)
		return "--build and --no-build exclude each other";
	if (o->rolls_back > 0 && o->detach <= 0 && o->wait <= 0)
		return "--rollback-on-failure needs --detach or --wait";
	if (o->no_recreate > 0 && (o->force_recreate > 0 || o->renews_volumes > 0))
		return "--no-recreate excludes --force-recreate and --renew-anon-volumes";
	if ((o->detach > 0 || o->wait > 0) && (o->aborts_on_exit > 0 || o->aborts_on_failure > 0 ||
					       o->exit_code_from || o->attach.count))
		return "--detach and --wait exclude --abort-on-container-*, --exit-code-from and "
		       "--attach";
	return history_refuse_message(o->message);
}

static struct declared_service *find_by_key(struct up *u, struct slice key)
{
	struct declared_service *m = project_find_key(&u->project, key);

	if (!m)
		errmsg_set(&u->msg, 0, "no such service: %.*s", SLICE_SHOWN(key));
	return m;
}

int up_apply_scales(struct up *u)
{
	struct arena *a = u->project.cli->arena;

	for (uint32_t i = 0; i < u->o.scales.count; i++) {
		struct slice number = slice_of(u->o.scales.items[i]);
		struct declared_service *m = find_by_key(u, slice_cut(&number, '='));
		uint64_t *replicas = arena_new(a, sizeof(*replicas));

		if (!m)
			return ERR_NOT_FOUND;
		if (!m->spec->mode.replicated || slice_to_u64(number, REPLICAS_MAX, replicas) < 0)
			return errmsg_set(&u->msg, ERR_INVALID,
					  "--scale %s: needs a replicated service and a number",
					  u->o.scales.items[i]);
		const uint64_t *written = m->spec->mode.replicated->replicas;

		if (*replicas > 1 && (!written || *written <= 1) &&
		    labels_get(&m->spec->labels, PROJECT_CONTAINER_LABEL))
			return errmsg_set(&u->msg, ERR_INVALID,
					  "--scale %s: remove the container_name to scale it",
					  u->o.scales.items[i]);
		if (!m->is_chosen)
			return errmsg_set(
				&u->msg, ERR_INVALID,
				"--scale %s: the command leaves that service out: name it",
				u->o.scales.items[i]);
		m->spec->mode.replicated->replicas = replicas;
		service_groups_scale(&u->project, m);
	}
	return u->o.exit_code_from && !find_by_key(u, slice_of(u->o.exit_code_from)) ?
		       ERR_NOT_FOUND :
		       0;
}

static int64_t find_second_join(const struct objects *nodes)
{
	int64_t first_ns = INT64_MAX, second_ns = INT64_MAX;

	OBJECTS_EACH(node, n, nodes) {
		const int64_t ns = n->meta.created_at;

		if (!ns || ns >= second_ns)
			continue;
		second_ns = ns > first_ns ? ns : first_ns;
		first_ns = ns < first_ns ? ns : first_ns;
	}
	return second_ns;
}

/* A socket may be forwarded from elsewhere, and two computers may have one name: both must fit. */
int up_find_host(struct up *u)
{
	struct cli *cli = u->project.cli;
	struct slice address = slice_of(cli->host);
	const struct json *info;
	struct objects *nodes = &u->host.nodes;
	struct buf name;

	if (cli_get(cli, cli->arena, "/info", &info, &u->msg) < 0 ||
	    objects_list(cli, cli->arena, "/nodes", &node_table, nodes, &u->msg) < 0)
		return ERR_IO;
	u->host.is_alone = nodes->count == 1;
	u->host.grown_ns = find_second_join(nodes);
	u->host.node_id = json_text(cli->arena, json_get(info, "Swarm"), "NodeID");
	u->host.name = json_text(cli->arena, info, "Name");
	u->host.time = json_text(cli->arena, info, "SystemTime");
	const struct json *ours = json_get(info, "Swarmbox");
	const struct json *cluster = json_get(json_get(info, "Swarm"), "Cluster");

	(void)json_to_u64(json_get(cluster, "SubnetSize"), &u->host.subnet_bits); /* or unknown */
	u->host.network_binding = json_text(cli->arena, ours, "NetworkBinding");
	u->host.bridge_binding = json_text(cli->arena, ours, "BridgeBinding");
	buf_init(&name, ERRMSG_MAX);
	u->host.is_here =
		(slice_has_prefix(address, "unix:") || slice_has_prefix(address, "tcp://127.")) &&
		cli->read_file(cli, "/proc/sys/kernel/hostname", ERRMSG_MAX, &name, &u->msg) == 0 &&
		slice_is(slice_trim(buf_slice(&name)), u->host.name);
	buf_done(&name);
	return 0;
}

/* Returns 1 if only a new task can run the service soon: all its tasks have ended, or wait for a
 * long delay. */
static int has_service_ended(const struct service *s, const struct list *tasks)
{
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);)
		if (task_is_active(t) && !task_is_dead(t) &&
		    !(condition_has_long_delay(t) &&
		      condition_find_ended(tasks->items, tasks->count, t)))
			return 0;
	return project_last_task(tasks, s) != NULL;
}

static int is_member_changed(const struct declared_service *m)
{
	return !m->stored || m->spec->task_template.force_update ||
	       !slice_equal(slice_of(labels_get(&m->spec->labels, PROJECT_HASH_LABEL)),
			    slice_of(labels_get(&m->stored->spec.labels, PROJECT_HASH_LABEL)));
}

static int has_changed_member(const struct project *p)
{
	const struct declared_service *m = p->declared;

	while (m < p->declared + p->count && !(m->is_chosen && is_member_changed(m)))
		m++;
	return m < p->declared + p->count;
}

/* Returns 1 if the file has a policy for the service's updates, or if its last update failed. */
static int must_prove_update(const struct declared_service *m)
{
	const struct update_status *last = m->stored->update_status;

	return m->spec->update_config || settings_of_service(m->spec).deadline_ns ||
	       (last && last->state == UPDATE_PAUSED);
}

/* Returns 1 if a container of the stored version may only be slow, as in a long migration. */
static int may_member_recover(const struct up *u, const struct declared_service *m)
{
	for (const struct task *t = NULL; project_next_task(&u->before, m->stored, &t);)
		if (condition_may_recover(t))
			return 1;
	return 0;
}

/* Returns 1 if a label names a port for a route that the stored service lacks. */
static int has_new_route_port(const struct declared_service *m)
{
	const struct service_spec *had = &m->stored->spec;

	for (uint32_t i = 0; labelled_has_routes(m->spec) && service_labels_at(m->spec, i); i++) {
		const struct label *l = service_labels_at(m->spec, i);
		const struct labels *old = i < m->spec->labels.count ?
						   &had->labels :
						   &had->task_template.container_spec->labels;

		if (labelled_key_ends(l->key, ".port") &&
		    !slice_is(slice_of(labels_get(old, l->key)), l->value))
			return 1;
	}
	return 0;
}

/* Each update of a job is a new run. */
static int choose_restarts(struct up *u, const struct strings *keys)
{
	struct project *p = &u->project;
	int err = p->service_count + p->one_offs.count ?
			  project_tasks(p, p->cli->arena, TASKS_SERVING, &u->before, &u->msg) :
			  0;

	for (struct declared_service *m = p->declared; m < p->declared + p->count && err == 0;
	     m++) {
		if (!m->stored || !m->is_chosen)
			continue;
		const struct replicated_mode *had = m->stored->spec.mode.replicated;
		int has_ended = !m->stored->job_status && u->o.no_start <= 0 &&
				has_service_ended(m->stored, &u->before);
		int is_named = !keys->count || strings_have(keys, m->details->key);

		m->is_kept = (u->o.no_recreate > 0 && !has_ended &&
			      !(had && had->replicas && !*had->replicas)) ||
			     (u->o.no_start > 0 && m->stored->job_status);
		if (!m->is_kept && u->o.no_start <= 0 && must_prove_update(m))
			u->proving = strings_with(p->cli->arena, &u->proving, m->spec->name);
		m->is_chosen = !m->is_kept;
		if (m->is_kept && u->o.no_start <= 0)
			m->is_kept = !project_pass_over_settled(p, m->stored, keys);
		m->details->may_recover = may_member_recover(u, m);
		u->has_new_route |= has_new_route_port(m);
		m->spec->task_template.force_update =
			has_ended || (is_named ? u->o.force_recreate : u->o.recreates_all) > 0;
	}
	return err;
}

/* The managers would take an earlier run of a migration as the go for a changed dependent. */
static void rerun_awaited_members(struct up *u)
{
	const struct project *p = &u->project;

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		for (uint32_t k = 0; k < m->after->count && m->is_chosen && is_member_changed(m);
		     k++) {
			const struct declared_service *d = project_find(p, m->after->items[k]);

			if (!strchr(m->after->items[k], ':') || !d->stored || !d->is_chosen ||
			    !project_all_rest(d->stored, &u->before))
				continue;
			if (in_place_is_set(&d->spec->task_template) && !is_member_changed(d) &&
			    u->o.no_deps <= 0)
				d->details->is_rerun = 1;
			else if (!project_is_stopped(d->stored))
				d->spec->task_template.force_update = 1;
		}
	}
}

static int label_kept_member(struct cli *cli, const struct declared_service *m, struct errmsg *msg)
{
	const struct slice hooks = plan_encode(cli->arena, &hooks_table, &m->details->hooks);
	struct labels *labels = &m->container->labels;
	int is_kept = in_place_is_set(&m->spec->task_template);

	if (is_kept && m->details->restarts_always)
		*labels = labels_with(cli->arena, labels, RESTART_ALWAYS_LABEL, "true");
	if (slice_is(hooks, "{}"))
		return 0;
	if (!is_kept && m->is_chosen)
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"%s: \"pre_start\", \"post_start\" and \"pre_stop\" run only if a "
			"service restarts in place: make them part of its command",
			m->details->place);
	if (is_kept)
		*labels =
			labels_with(cli->arena, labels, HOOKS_LABEL, arena_str(cli->arena, hooks));
	return 0;
}

/* The managers let nothing wait for a stopped service. So beside one, new services begin stopped,
 * too, and this command starts all in their order. */
static int choose_stopped_members(struct up *u)
{
	struct project *p = &u->project;
	int begins_stopped = u->o.no_start > 0;

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++)
		begins_stopped |= (m->is_chosen || m->is_kept) && project_is_stopped(m->stored);
	for (struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		const struct service_mode *mode = &m->spec->mode;
		struct labels *labels = &m->container->labels;

		if ((mode->replicated || mode->global) && !labels_get(labels, RESTART_LABEL))
			*labels = labels_with(p->cli->arena, labels, RESTART_LABEL, "in-place");
		if (label_kept_member(p->cli, m, &u->msg) < 0)
			return ERR_UNSUPPORTED;
		if (m->is_chosen && healthchecks_check_periods(p, m, &u->msg) < 0)
			return ERR_INVALID;
		m->details->is_stopped = begins_stopped && in_place_is_set(&m->spec->task_template);
		if (u->o.no_start <= 0 || !m->is_chosen || m->details->is_stopped)
			continue;
		if (!mode->replicated)
			return errmsg_set(&u->msg, ERR_INVALID,
					  "%s: --no-start needs a replicated service",
					  m->details->place);
		if (!m->stored || !project_last_task(&u->before, m->stored))
			mode->replicated->replicas = arena_new(p->cli->arena, sizeof(uint64_t));
	}
	return 0;
}

/* The same files in another folder change no service. */
static void label_member(const struct project *p, struct declared_service *m)
{
	const struct task_spec settings = { .container_spec = m->container,
					    .resources = m->spec->task_template.resources };
	const struct strings *followed = &m->details->restarts_with;
	struct labels *labels = &m->spec->labels;
	struct arena *a = p->cli->arena;
	const struct label origin[] = { { PROJECT_FILES_LABEL, p->files },
					{ PROJECT_FOLDER_LABEL, p->folder },
					{ PROJECT_LABELS "image", json_text(a, m->image, "Id") },
					{ PROJECT_PORTS_LABEL, "True" },
					{ PROJECT_VERSION_LABEL, PROJECT_VERSION } };
	const char *names = "";

	*labels = labels_with(a, labels, PROJECT_HASH_LABEL,
			      file_versions_hash(a, &task_spec_table, &settings));
	for (size_t i = 0; i < sizeof(origin) / sizeof(*origin); i++) {
		const char *value = is_member_changed(m) ?
					    origin[i].value :
					    labels_get(&m->stored->spec.labels, origin[i].key);

		if (value)
			*labels = labels_with(a, labels, origin[i].key, value);
	}
	for (uint32_t k = 0; k < followed->count; k++)
		names = arena_printf(a, "%s%s%s", names, k ? "," : "", followed->items[k]);
	if (followed->count)
		*labels = labels_with(a, labels, PROJECT_RESTARTS_LABEL, names);
	if (p->edge->globals.is_compatible > 0)
		*labels = labels_with(a, labels, PROJECT_COMPATIBLE_LABEL, "True");
	resolve_zone(p->cli, labels);
}

/* Applies `restart: true` of depends_on: the dependency's new settings change a label. */
static void label_restarts(struct project *p)
{
	struct arena *a = p->cli->arena;

	for (struct declared_service *m = p->declared; m < p->declared + p->count; m++)
		if (m->is_chosen)
			label_member(p, m);
	for (struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		const char *all = "";

		for (uint32_t k = 0; k < m->details->restarts_with.count; k++) {
			const struct declared_service *d =
				project_find(p, m->details->restarts_with.items[k]);
			const struct service_spec *spec =
				d->is_chosen || !d->stored ? d->spec : &d->stored->spec;
			const char *hash = labels_get(&spec->labels, PROJECT_HASH_LABEL);

			all = arena_printf(a, "%s%s%s", all, k ? "," : "", hash ? hash : "");
		}
		if (*all)
			m->container->labels =
				labels_with(a, &m->container->labels, DEPENDS_LABEL, all);
	}
}

static int prepare_binds(struct up *u)
{
	struct release_plan *r = &u->record;

	if (projection_check(&u->project, r->is_one_off, &u->msg) < 0 ||
	    home_choice_read_choice(r, &u->msg) < 0 || own_folder_choose(r, &u->msg) < 0)
		return ERR_INVALID;
	replica_volumes_gather(r, &u->before);
	data_nodes_locate(r);
	if (release_sync_check(r, &u->before, &u->msg) < 0 ||
	    binds_prepare(r, &u->folders, &u->msg) < 0)
		return ERR_INVALID;
	return home_choice_check_choice(r, &u->msg);
}

int up_check(struct up *u, const struct strings *keys)
{
	struct project *p = &u->project;
	struct arena *a = p->cli->arena;
	struct network_spec *networks = p->stack.networks.items;
	struct stack stack;
	struct plan plan;

	if (p->is_quiet)
		u->o.quiet_pull = u->o.build.quiet = OPTION_YES;
	proxy_variables_apply(p);
	takeover_announce(p);
	for (uint32_t i = 0; i < p->stack.networks.count; i++)
		networks[i].labels =
			labels_with(a, &networks[i].labels, PROJECT_HASH_LABEL,
				    file_versions_hash(a, &network_spec_table, &networks[i]));
	if (project_choose(p, keys, u->o.no_deps <= 0, &u->msg) < 0 ||
	    project_check(p, 1, &u->msg) < 0 || send_check_size(&p->stack, &u->msg) < 0 ||
	    up_apply_scales(u) < 0 || project_read_for_up(p, &u->msg) < 0 || up_find_host(u) < 0 ||
	    service_groups_find_outside(p, &u->msg) < 0 || choose_restarts(u, keys) < 0 ||
	    choose_stopped_members(u) < 0)
		return ERR_INVALID;
	u->record = (struct release_plan){ p, &u->host, &u->o, .is_one_off = u->one_off != NULL };
	if (fetched_backup_check(p, &u->msg) < 0 || project_record_read(&u->record, &u->msg) < 0)
		return ERR_INVALID;
	projection_prepare(p, &u->host);
	stack = project_chosen_stack(p);
	if ((u->host.is_here && externals_check_paths(p->cli, &stack, p->folder, &u->msg) < 0) ||
	    prepare_binds(u) < 0 || host_networks_prepare(p, &u->host, &u->msg) < 0)
		return ERR_INVALID;
	home_choice_label(p, &u->host, u->one_off);
	stack = project_chosen_stack(p);
	/* The advice to stop Docker's Compose comes last: by then all else is in order. */
	if (externals_check(p->cli, &stack, &u->msg) < 0 ||
	    plan_deploy(a, &stack, 0, &p->state, &plan, &u->msg) < 0 ||
	    takeover_find(p, &u->host, &u->containers, &u->composes_networks, &u->msg) < 0)
		return ERR_INVALID;
	u->changed_networks = plan.old_networks;
	p->stack.joined = plan_joined_networks(a, p->name, &p->state);
	return 0;
}

static int replaces_networks(const struct up *u)
{
	return !u->one_off && u->o.no_start <= 0;
}

static int check_awaited_members(struct up *u)
{
	const struct project *p = &u->project;

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++)
		if (m->is_chosen && up_is_awaited(u, m, "") &&
		    healthchecks_require(p, m, !up_must_be_healthy(u, m), &u->msg) < 0)
			return ERR_INVALID;
	return 0;
}

static int prepare_project(struct up *u)
{
	struct project *p = &u->project;

	if (network_changes_check(p, &u->changed_networks, replaces_networks(u), &u->msg) < 0 ||
	    network_changes_check_room(p, &u->host, &u->changed_networks, &u->msg) < 0)
		return ERR_INVALID;
	int err = images_prepare(p, &u->host, &u->o, &u->msg);

	if (err < 0)
		return err;
	if (u->o.no_start <= 0 && check_awaited_members(u) < 0)
		return ERR_INVALID;
	if (u->one_off)
		u->one_off->is_chosen = 0;
	anonymous_volumes_name(p, &u->host, u->containers, u->o.renews_volumes > 0);
	if (hostnames_inherit(p, u->containers, &u->msg) < 0)
		return ERR_IO;
	file_versions_prepare(p, &u->host, &u->o, u->one_off, &u->before);
	if (file_versions_check_volumes(p, &u->msg) < 0)
		return ERR_INVALID;
	label_restarts(p);
	checkout_labels_apply(&u->record, has_changed_member(p));
	if (u->o.no_start <= 0)
		rerun_awaited_members(u);
	if (replaces_networks(u) && network_changes_prepare(p, &u->changed_networks, &u->msg) < 0)
		return ERR_INVALID;
	if (p->is_dry)
		return 0;
	if ((json_count(u->containers) || p->replaced.count) &&
	    takeover_rehearse(p, project_removes_orphans(p, u->o.remove_orphans), &u->msg) < 0)
		return ERR_INVALID;
	for (uint32_t i = 0; i < u->folders.count; i++) {
		err = p->edge->make_folder(u->folders.items[i], &u->msg);
		if (err < 0 &&
		    !(err == ERR_DENIED && missing_sources_is_engines(p, u->folders.items[i])))
			return errmsg_prefix(&u->msg, err, "create the folder of a bind yourself");
	}
	u->has_busy_port = u->o.no_start <= 0 && host_ports_has_busy(p, &u->host);
	return takeover_remove_networks(p, &u->composes_networks, &u->msg);
}

int up_preview(struct up *u, const struct strings *keys)
{
	u->project.is_quiet = 1;
	return up_check(u, keys) < 0 ? ERR_INVALID : prepare_project(u);
}

/* Removes or names the services that the files lack, and those of each `run` that has ended. */
static int tend_orphans(struct up *u, int removes)
{
	struct project *p = &u->project;
	int warns = !removes && !project_is_set(p, "COMPOSE_IGNORE_ORPHANS");
	struct list ended = { NULL, 0 };

	for (const struct service *s = p->services; s < p->services + p->service_count && warns;
	     s++)
		if (!project_find(p, s->spec.name) &&
		    !strings_have(&p->stack.inactive, project_key_of(p, s)))
			cli_printf(p->cli, CLI_ERR,
				   "warning: the files no longer have the service %s: "
				   "--remove-orphans removes it\n",
				   project_key_of(p, s));
	for (uint32_t i = 0; i < p->one_offs.count; i++) {
		const struct service *s = LIST_AT(&p->one_offs, struct service, i);
		const struct task *t = project_last_task(&u->before, s);

		if (t && (task_is_dead(t) || in_place_has_ended(t)) &&
		    !labels_get(&s->spec.labels, ONE_OFF_REMOVE_LABEL))
			project_add_service(p, &ended, s);
	}
	if (ended.count && warns)
		cli_printf(p->cli, CLI_ERR,
			   "warning: 'run' has left %u orphan container(s): "
			   "--remove-orphans removes them\n",
			   ended.count);
	return removes ? compose_down_services(p, &ended, &(struct down_options){ 0 }) : 0;
}

static int print_dry_deploy(struct up *u, const struct stack *stack, int prunes)
{
	struct project *p = &u->project;
	struct cli real = p->edge->plain; /* a comparison is a POST that changes nothing */
	struct plan plan;
	struct buf out;

	if (plan_deploy(real.arena, stack, prunes, &p->state, &plan, &u->msg) < 0 ||
	    plan_check_labels(stack, &p->state, &u->msg) < 0 ||
	    send_comparisons(&real, &plan, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	send_print_plan_warnings(p->cli, &plan);
	buf_init(&out, CLI_TEXT_MAX);
	changes_write(real.arena, &plan, &p->state, 1, &out);
	cli_write(p->cli, CLI_OUT, &out);
	buf_done(&out);
	project_tell(p, "Project", p->name, "Planned, and not applied");
	return 0;
}

/* An update stops a task with its grace period, and starts its successor. So --timeout and
 * --no-start stop the outdated tasks before. */
static int stop_changed_members(struct up *u)
{
	struct project *p = &u->project;
	struct dependency_order stop = { .project = p,
					 .kind = DESIRED_STOP,
					 .timeout = u->o.timeout,
					 .is_final = 1,
					 .is_temporary = u->o.no_start <= 0 };

	for (const struct declared_service *m = p->declared; m < p->declared + p->count; m++) {
		if (!m->is_chosen || !m->stored || !is_member_changed(m) ||
		    !in_place_is_set(&m->stored->spec.task_template))
			continue;
		if (u->o.no_start > 0 || (stop.timeout.given && !m->spec->update_config &&
					  !project_all_rest(m->stored, &u->before)))
			dependency_order_add(&stop, m->stored);
	}
	if (stop.entries.count && !p->is_dry &&
	    takeover_rehearse(p, project_removes_orphans(p, u->o.remove_orphans), &u->msg) < 0)
		return ERR_INVALID;
	return dependency_order_finish(&stop, &u->msg);
}

/* A task that the deploy has replaced starts by itself, and must not run twice. */
static int needs_start_wish(const struct up *u, const struct service *s, const struct list *newest)
{
	for (const struct task *t = NULL; s->job_status && project_next_task(&u->before, s, &t);)
		if (task_is_of_run(s, t) && in_place_is_cut_short(t))
			return 1;
	for (const struct task *t = NULL; project_next_task(&u->before, s, &t);)
		if ((task_is_active(t) && in_place_is_stopped(t)) ||
		    (project_awaits_start(t, newest) && project_find_task(newest, t->meta.id)))
			return in_place_is_set(&s->spec.task_template);
	return project_is_stopped(s);
}

int up_choose_starts(struct up *u)
{
	struct project *p = &u->project;
	struct list newest = { NULL, 0 };

	if (u->before.count)
		project_announce_tasks(p, TASKS_NEWEST);
	up_announce_wait(u);
	int err = project_read_swarm(p, &u->msg);

	u->starts = (struct dependency_order){ .project = p,
					       .kind = DESIRED_START,
					       .is_silent = !p->is_dry };
	if (err == 0 && u->before.count)
		err = project_tasks(p, p->cli->arena, TASKS_NEWEST, &newest, &u->msg);
	for (struct declared_service *m = p->declared; m < p->declared + p->count && err == 0;
	     m++) {
		const struct replicated_mode *mode = m->spec->mode.replicated;

		m->is_chosen = (m->is_chosen || m->is_kept) && m->stored;
		if (m->is_chosen && m->is_kept && mode && mode->replicas &&
		    m->stored->spec.mode.replicated && u->o.scales.count)
			err = project_scale(p->cli, m->stored, *mode->replicas, &u->msg);
		if (m->is_chosen && u->o.no_start <= 0 && needs_start_wish(u, m->stored, &newest))
			dependency_order_add(&u->starts, m->stored);
	}
	return err;
}

static int has_orphans(const struct project *p)
{
	for (uint32_t i = 0; i < p->service_count; i++)
		if (!project_find(p, p->services[i].spec.name))
			return 1;
	return 0;
}

/* Returns the exit status. */
static int switch_release(struct up *u, const struct stack_deploy *how)
{
	struct project *p = &u->project;
	struct plan plan = { 0 };

	if (has_changed_member(p))
		images_flush(p, &u->host);
	if (release_sync_is_visible(&u->record))
		u->stage = UP_DELIVERING;
	if (home_choice_store_choice(&u->record, &u->msg) < 0 ||
	    release_sync_run(&u->record, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	u->stage = UP_SWITCHING;
	if (stop_changed_members(u) < 0)
		return cli_failed(p->cli, &u->msg);
	if (tend_orphans(u, how->prunes) != 0 ||
	    (replaces_networks(u) && network_changes_apply(p, &u->changed_networks) != 0))
		return CLI_FAILED;
	struct stack stack = project_chosen_stack(p);
	/* Only the deploy's own lines name the orphans that it removes. */
	const int is_muted = u->has_board && !(how->prunes && has_orphans(p));

	if (is_muted)
		project_mute(p, 1);
	const int status = p->is_dry ? print_dry_deploy(u, &stack, how->prunes) :
				       stack_deploy(p->cli, &stack, how, &plan);

	if (is_muted)
		project_mute(p, 0);
	u->revision = plan.revision;
	return status;
}

/* A dry run only names what would need a yes. */
static int confirm_takeover(struct up *u)
{
	struct project *p = &u->project;
	const struct volume_owner owner = { .project = p,
					    .node_id = u->host.node_id,
					    .is_known =
						    u->record.stored.meta.id || p->service_count };
	const char *taking = volume_owner_warn_of_takeover(&owner);
	const char *leaving = takeover_warn_of_left_folders(&u->record, u->containers);

	if (p->is_dry)
		return 0;
	return cli_require_consent(p->cli, taking ? taking : leaving, u->o.agrees > 0, &u->msg);
}

int up_deploy(struct up *u)
{
	struct project *p = &u->project;
	struct stack_deploy how = { .prunes = project_removes_orphans(p, u->o.remove_orphans),
				    .rolls_back = u->o.rolls_back > 0,
				    .routes = u->routes,
				    .checkout = u->record.checkout,
				    .message = u->o.message,
				    .login = u->o.with_logins < 0 ? NULL : engine_progress_login };
	struct stack stack;

	if ((how.prunes || u->o.renews_volumes > 0 || project_scales_down(p)) &&
	    removal_guard_check(p->cli, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	if (confirm_takeover(u) < 0 || prepare_project(u) < 0)
		return cli_failed(p->cli, &u->msg);
	left_data_warn(&u->record, how.prunes);
	network_changes_warn_of_partings(p);
	left_data_warn_of_mounts(&u->record);
	stack = project_chosen_stack(p);
	if (renames_check(p->cli, &stack, &p->state, how.prunes ? NULL : "--remove-orphans",
			  &u->msg) < 0 ||
	    renamed_project_check(&u->record, &u->folders, &u->msg) < 0 ||
	    (release_sync_is_visible(&u->record) && !p->is_dry &&
	     takeover_rehearse(p, how.prunes, &u->msg) < 0))
		return cli_failed(p->cli, &u->msg);
	port_limits_tell(p);
	how.files = own_folder_list_versions(&u->record);
	if (switch_release(u, &how) != 0) {
		release_sync_give_up(&u->record);
		return CLI_FAILED;
	}
	u->stage = UP_SWITCHED;
	if (u->o.with_logins > 0)
		registry_auth_warn_of_services(p->cli, &stack.services);
	projection_tell(p, &u->host);
	takeover_remove_containers(p, u->containers);
	if (project_record_save(&u->record, 1, &u->msg) < 0 || up_choose_starts(u) < 0)
		return cli_failed(p->cli, &u->msg);
	projection_warn_of_kept_copies(p);
	return 0;
}

static int wants_plain_progress(const struct project *p)
{
	const char *kind = p->edge->globals.progress;

	return slice_is(slice_of(kind ? kind : p->cli->env(p->cli, "COMPOSE_PROGRESS")), "plain");
}

/* Returns the exit status. */
static int run_release(struct cli *cli, struct up *u, const struct strings *keys)
{
	const struct up_options *o = &u->o;
	struct project *p = &u->project;

	if (find_option_conflict(o, keys))
		return cli_usage(cli, "%s", find_option_conflict(o, keys));
	if (project_load(cli, PROJECT_WHOLE, keys, p, &u->msg) < 0 || up_check(u, keys) < 0)
		return cli_failed(cli, &u->msg);
	one_host_warn_of_eth0(p);
	if (one_host_confirm_routes(p, o, NULL, &u->routes, &u->msg) < 0)
		return cli_failed(cli, &u->msg);
	u->is_first = !p->service_count;
	u->has_board = cli->out_is_tty && cli->err_is_tty && (o->detach > 0 || o->wait > 0) &&
		       o->no_start <= 0 && !p->is_dry && !p->is_quiet && !wants_plain_progress(p);
	const struct strings saved = summary_list_saved(p);
	int status = up_deploy(u);

	if (status != 0)
		return status;
	if (o->detach <= 0 && o->wait <= 0 && o->no_start <= 0 && !p->is_dry) {
		summary_tell_saved(p, &saved);
		copy_notice_tell(p);
		return u->has_busy_port && host_ports_check(p, &u->host, 1) ? CLI_FAILED :
									      foreground_run(u);
	}
	status = up_wait(u);
	if (status != 0 && cli->is_cut_off)
		return status;
	if (!cli->wait(cli, 0)) {
		home_choice_tell(&u->record, u->is_first);
		copy_notice_tell(p);
	}
	summary_tell_saved(p, &saved);
	if (o->rolls_back > 0)
		status = history_conclude(cli, p->name, u->revision, status);
	else
		status = history_review(cli, p->name, u->revision, p->new_network, status);
	if (u->has_board)
		project_mute(p, 1);
	if (status == 0 && !u->is_first && !p->is_dry)
		status = stack_prune(cli, &p->stack);
	if (status == 0 && cli->wait(cli, 0))
		return PROJECT_INTERRUPTED;
	if (status == 0 && u->has_board)
		summary_print(p);
	return status;
}

int up_services(struct cli *cli, const struct up_options *o, const struct strings *keys)
{
	static const char *const stages[] = {
		[UP_PREPARING] = "has not begun, and the services are as before",
		[UP_DELIVERING] = "has reached no service, but its files may be in their folders",
		[UP_SWITCHING] = "may have reached some services and their folders",
		[UP_SWITCHED] = "is with the managers, which go on without this command",
	};
	struct up u = { .o = *o };
	const int status = run_release(cli, &u, keys);

	if (status == CLI_FAILED && cli->is_cut_off && u.host.node_id && !u.project.is_dry)
		cli_printf(cli, CLI_ERR, "The link is lost. The release %s: %s.\n", stages[u.stage],
			   u.stage == UP_SWITCHED ?
				   "'history' shows its outcome, and another 'up' finishes it" :
				   "run 'up' again to finish it");
	return status;
}
