/* `compose up`: the order of its steps, and when each one runs. The steps are in other files.
 *
 *	1. check	reads the swarm and plans. Changes nothing
 *	2. prepare	builds and pulls, and completes the specs. Changes no service
 *	3. switch	sends the files, and deploys
 *	4. finish	stores the record, waits for the services, and reports
 *
 * All that can be checked is checked before the first build. The host's folders and containers
 * change only just before the deploy. `run` has the same phases for the services that it needs.
 *
 * A static function that returns an int gives 0, or an error with u->msg, unless it says otherwise.
 */
#include "applets/stack/compose/up/up.h"
#include "applets/stack/compose/data/binds.h"
#include "applets/stack/compose/data/checkout_labels.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/file_senders.h"
#include "applets/stack/compose/data/file_versions.h"
#include "applets/stack/compose/data/home_choice.h"
#include "applets/stack/compose/data/left_data.h"
#include "applets/stack/compose/data/missing_sources.h"
#include "applets/stack/compose/data/moved_checkout.h"
#include "applets/stack/compose/data/own_checkout.h"
#include "applets/stack/compose/data/own_folder.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/projection.h"
#include "applets/stack/compose/data/release_sync.h"
#include "applets/stack/compose/data/replica_volumes.h"
#include "applets/stack/compose/data/untracked_content.h"
#include "applets/stack/compose/data/volume_owner.h"
#include "applets/stack/compose/images/engine_progress.h"
#include "applets/stack/compose/images/images.h"
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/stack/compose/stored/change_preview.h"
#include "applets/stack/compose/up/anonymous_volumes.h"
#include "applets/stack/compose/up/config_hash.h"
#include "applets/stack/compose/up/copy_notice.h"
#include "applets/stack/compose/up/fetched_backup.h"
#include "applets/stack/compose/up/healthchecks.h"
#include "applets/stack/compose/up/host_networks.h"
#include "applets/stack/compose/up/host_ports.h"
#include "applets/stack/compose/up/hostnames.h"
#include "applets/stack/compose/up/network_changes.h"
#include "applets/stack/compose/up/one_host.h"
#include "applets/stack/compose/up/option_checks.h"
#include "applets/stack/compose/up/orphans.h"
#include "applets/stack/compose/up/port_limits.h"
#include "applets/stack/compose/up/proxy_variables.h"
#include "applets/stack/compose/up/recreation.h"
#include "applets/stack/compose/up/renamed_project.h"
#include "applets/stack/compose/up/service_groups.h"
#include "applets/stack/compose/up/step_images.h"
#include "applets/stack/compose/up/summary.h"
#include "applets/stack/compose/up/takeover.h"
#include "applets/stack/compose/up/vanished_variables.h"
#include <assert.h>
#include "applets/lib/cli/registry_auth.h"
#include "applets/stack/deploy/externals.h"
#include "applets/stack/deploy/history.h"
#include "applets/stack/deploy/renames.h"
#include "applets/stack/deploy/send.h"

/* ---- what the command is to do ---- */

static bool removes_orphans(const struct up *u)
{
	return project_removes_orphans(&u->project, u->o.remove_orphans);
}

/* Returns true if the command may replace networks. That removes their containers, which only an
 * `up` that starts containers brings back. */
static bool replaces_networks(const struct up *u)
{
	return !u->one_off && up_starts_containers(u);
}

static bool has_only_schedules(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen && !project_jobs_is_scheduled(d))
			return false;
	return true;
}

static bool is_in_foreground(const struct up *u)
{
	return !up_is_detached(u) && up_starts_containers(u) && !u->project.is_dry &&
	       !has_only_schedules(&u->project);
}

static bool wants_plain_progress(const struct project *p)
{
	const char *kind = p->edge->globals.progress;

	return slice_is(slice_of(kind ? kind : p->cli->env(p->cli, "COMPOSE_PROGRESS")), "plain");
}

/* Returns true if `up` shows a live status line for each service. That needs a terminal, and a wait
 * during which the lines can change. */
static bool shows_board(const struct up *u)
{
	const struct project *p = &u->project;

	if (!p->cli->out_is_tty || !p->cli->err_is_tty)
		return false;
	if (!up_is_detached(u) || !up_starts_containers(u) || p->is_dry)
		return false;
	return !p->is_quiet && !wants_plain_progress(p);
}

static void enter_stage(struct up *u, enum up_stage stage)
{
	assert(stage > u->stage);
	u->stage = stage;
}

/* Asks the managers whether they would accept the deploy, before a step that is hard to undo. */
static int rehearse_deploy(struct up *u)
{
	return u->project.is_dry ? 0 : takeover_rehearse(&u->project, removes_orphans(u), &u->msg);
}

/* ---- 1. check ---- */

/* Chooses the services, and checks what the files alone can tell. */
static int check_files(struct up *u, const struct strings *keys)
{
	struct project *p = &u->project;

	proxy_variables_apply(p);
	config_hash_label_networks(p);
	if (project_choose(p, keys, u->o.no_deps <= 0, &u->msg) < 0)
		return ERR_INVALID;
	if (project_jobs_choose(p, keys, u->one_off, &u->msg) < 0)
		return ERR_INVALID;
	if (project_check(p, 1, &u->msg) < 0)
		return ERR_INVALID;
	if (send_check_size(&p->stack, &u->msg) < 0)
		return ERR_INVALID;
	return option_checks_apply_scales(u);
}

/* Reads the swarm, and decides which services get new containers. */
static int compare_with_swarm(struct up *u, const struct strings *keys)
{
	struct project *p = &u->project;

	if (project_read_for_up(p, &u->msg) < 0)
		return ERR_INVALID;
	if (project_find_host(p->cli, &u->host, &u->msg) < 0)
		return ERR_INVALID;
	u->host.is_here &= !p->edge->has_unpacked_files;
	if (service_groups_find_outside(p, &u->msg) < 0)
		return ERR_INVALID;
	if (recreation_choose(u, keys) < 0)
		return ERR_INVALID;
	return recreation_choose_stopped(u);
}

/* Decides where each bind's files and data lie (data/release_plan.h). */
static int plan_files_and_data(struct up *u)
{
	struct project *p = &u->project;
	struct release_plan *r = &u->release;

	*r = (struct release_plan){ p, &u->host, &u->o, .is_one_off = u->one_off != nullptr };
	if (fetched_backup_check(p, &u->msg) < 0)
		return ERR_INVALID;
	if (project_record_read(r, &u->msg) < 0)
		return ERR_INVALID;
	projection_prepare(p, &u->host);
	const struct stack stack = project_chosen_stack(p);

	if (u->host.is_here && externals_check_paths(p->cli, &stack, p->folder, &u->msg) < 0)
		return ERR_INVALID;
	if (projection_check(p, r->is_one_off, &u->msg) < 0)
		return ERR_INVALID;
	if (home_choice_read(r, &u->msg) < 0)
		return ERR_INVALID;
	if (own_folder_choose(r, &u->msg) < 0)
		return ERR_INVALID;
	replica_volumes_gather(r, &u->before);
	data_nodes_locate(r);
	if (host_networks_prepare(p, &u->host, &u->msg) < 0)
		return ERR_INVALID;
	if (home_choice_ask(r, &u->msg) < 0)
		return ERR_INVALID;
	if (release_sync_check(r, &u->before, &u->msg) < 0)
		return ERR_INVALID;
	if (untracked_content_choose(r, &u->msg) < 0)
		return ERR_DENIED;
	if (binds_prepare(r, &u->folders, &u->msg) < 0)
		return ERR_INVALID;
	if (project_record_confirm_checkout(r, &u->msg) < 0)
		return ERR_DENIED;
	return home_choice_check(r, &u->msg);
}

/* Checks the deploy against the swarm's networks and volumes, and against Docker's Compose. */
static int check_deploy(struct up *u)
{
	struct project *p = &u->project;
	struct plan plan;

	home_choice_label(p, &u->host, u->one_off);
	const struct stack stack = project_chosen_stack(p);

	if (externals_check(p->cli, &stack, &u->msg) < 0)
		return ERR_INVALID;
	if (plan_deploy(p->cli->arena, &stack, 0, &p->state, &plan, &u->msg) < 0)
		return ERR_INVALID;
	/* Check for Docker's Compose last, so that the user is told to stop it only when all else
	 * is in order. */
	if (takeover_find(p, &u->host, &u->containers, &u->composes_networks, &u->msg) < 0)
		return ERR_INVALID;
	u->changed_networks = plan.old_networks;
	p->stack.joined = plan_joined_networks(p->cli->arena, p->name, &p->state);
	return 0;
}

int up_check(struct up *u, const struct strings *keys)
{
	if (u->project.is_quiet)
		u->o.quiet_pull = u->o.build.quiet = OPTION_YES;
	takeover_announce(&u->project);
	if (check_files(u, keys) < 0)
		return ERR_INVALID;
	if (compare_with_swarm(u, keys) < 0)
		return ERR_INVALID;
	if (plan_files_and_data(u) < 0)
		return ERR_INVALID;
	return check_deploy(u);
}

/* ---- 2. prepare ---- */

static bool removes_anything(const struct up *u)
{
	return removes_orphans(u) || u->o.renews_volumes > 0 || project_scales_down(&u->project);
}

/* Asks before `up` takes over or abandons existing data. A dry run only prints the warnings. */
static int confirm_takeover(struct up *u)
{
	struct project *p = &u->project;
	const struct volume_owner owner = { .project = p,
					    .node_id = u->host.node_id,
					    .is_known =
						    u->release.stored.meta.id || p->service_count };
	const char *taking = volume_owner_warn_of_takeover(&owner);
	const char *leaving = takeover_warn_of_left_folders(&u->release, u->containers);

	if (p->is_dry)
		return 0;
	return cli_require_consent(p->cli, taking ? taking : leaving, u->o.agrees > 0, &u->msg);
}

static int check_awaited_services(struct up *u)
{
	const struct project *p = &u->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen && up_is_awaited(u, d, "") &&
		    healthchecks_require(p, d, !up_must_be_healthy(u, d), &u->msg) < 0)
			return ERR_INVALID;
	return 0;
}

/* Gives the services their images, and all that follows from these. */
static int complete_specs(struct up *u)
{
	struct project *p = &u->project;

	if (network_changes_check(p, &u->changed_networks, replaces_networks(u), &u->msg) < 0)
		return ERR_INVALID;
	if (network_changes_check_room(p, &u->host, &u->changed_networks, &u->msg) < 0)
		return ERR_INVALID;
	const int err = images_prepare(p, &u->host, &u->o, &u->release.next.given_images, &u->msg);

	if (err < 0)
		return err;
	if (up_starts_containers(u) && check_awaited_services(u) < 0)
		return ERR_INVALID;
	if (u->one_off) /* the service of `run` has its image now, and is deployed later */
		u->one_off->is_chosen = 0;
	anonymous_volumes_name(p, &u->host, u->containers, u->o.renews_volumes > 0);
	if (hostnames_inherit(p, u->containers, &u->msg) < 0)
		return ERR_IO;
	file_versions_prepare(p, &u->host, &u->o, u->one_off);
	if (file_versions_check_volumes(p, &u->msg) < 0)
		return ERR_INVALID;
	config_hash_label_services(p);
	checkout_labels_apply(&u->release, config_hash_has_changes(p));
	if (up_starts_containers(u))
		recreation_rerun_awaited(u);
	if (replaces_networks(u) && network_changes_prepare(p, &u->changed_networks, &u->msg) < 0)
		return ERR_INVALID;
	return 0;
}

static int make_bind_folders(struct up *u)
{
	const struct project *p = &u->project;

	for (uint32_t i = 0; i < u->folders.count; i++) {
		const int err = p->edge->make_folder(u->folders.items[i], &u->msg);

		/* If the user may not create the folder, go on if the engine will create it. */
		if (err == ERR_DENIED && missing_sources_is_engines(p, u->folders.items[i]))
			continue;
		if (err < 0)
			return errmsg_prefix(&u->msg, err,
					     "cannot create the folder of a bind, so "
					     "create it yourself");
	}
	return 0;
}

/* Makes the first changes to the host: its folders, and the networks of Docker's Compose. */
static int prepare_host(struct up *u)
{
	struct project *p = &u->project;
	const bool removes_first = json_count(u->containers) || p->replaced.count;

	assert(!p->is_dry);
	if (removes_first && rehearse_deploy(u) < 0)
		return ERR_INVALID;
	if (make_bind_folders(u) < 0)
		return ERR_IO;
	u->has_busy_port = up_starts_containers(u) && host_ports_has_busy(p, &u->host);
	return takeover_remove_networks(p, &u->composes_networks, &u->msg);
}

/* Warns of data that the release stops using, and refuses a second writer on the same data. */
static int check_before_switch(struct up *u)
{
	struct project *p = &u->project;
	const char *remedy = removes_orphans(u) ? nullptr : "--remove-orphans";

	left_data_warn(&u->release, removes_orphans(u));
	network_changes_warn_of_partings(p);
	left_data_warn_of_mounts(&u->release);
	const struct stack stack = project_chosen_stack(p);

	if (renames_check(p->cli, &stack, &p->state, remedy, &u->msg) < 0)
		return ERR_INVALID;
	if (renamed_project_check(&u->release, &u->folders, &u->msg) < 0)
		return ERR_INVALID;
	if (release_sync_is_visible(&u->release) && rehearse_deploy(u) < 0)
		return ERR_INVALID;
	port_limits_tell(p);
	return 0;
}

static int prepare_release(struct up *u)
{
	if (removes_anything(u) && removal_guard_check(u->project.cli, &u->msg) < 0)
		return ERR_DENIED;
	if (step_images_check(u) < 0)
		return ERR_INVALID;
	if (vanished_variables_confirm(u) < 0)
		return ERR_DENIED;
	if (confirm_takeover(u) < 0)
		return ERR_DENIED;
	if (complete_specs(u) < 0)
		return ERR_INVALID;
	vanished_variables_note(u);
	file_senders_note(&u->project, &u->release.here);
	if (!u->project.is_dry && prepare_host(u) < 0)
		return ERR_INVALID;
	return check_before_switch(u);
}

int up_preview(struct up *u, const struct strings *keys)
{
	assert(u->project.is_dry);
	u->project.is_quiet = 1;
	return up_check(u, keys) < 0 ? ERR_INVALID : complete_specs(u);
}

/* ---- 3. switch ---- */

static int sync_files(struct up *u)
{
	if (config_hash_has_changes(&u->project))
		images_flush(&u->project, &u->host);
	if (release_sync_is_visible(&u->release))
		enter_stage(u, UP_SYNCING);
	if (home_choice_store(&u->release, &u->msg) < 0)
		return ERR_IO;
	return release_sync_run(&u->release, &u->msg);
}

static int stop_outdated_tasks(struct up *u)
{
	struct dependency_order stops = recreation_list_stops(u);

	if (stops.entries.count && rehearse_deploy(u) < 0)
		return ERR_INVALID;
	return dependency_order_finish(&stops, &u->msg);
}

/* Prints what the deploy would change, for --dry-run. Returns the exit status. */
static int print_dry_deploy(struct up *u, const struct stack *stack, int prunes)
{
	struct project *p = &u->project;
	struct cli real = p->edge->plain; /* bypasses --dry-run: this POST changes nothing */
	struct change_preview preview = { p, .is_json = u->o.format != nullptr };
	struct plan plan;

	if (plan_deploy(real.arena, stack, prunes, &p->state, &plan, &u->msg) < 0 ||
	    plan_check_labels(stack, &p->state, &u->msg) < 0 ||
	    send_comparisons(&real, &plan, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	send_print_plan_warnings(p->cli, &plan);
	if (change_preview_add_plan(&preview, &plan, &u->msg) < 0 ||
	    change_preview_print(&preview, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	project_tell(p, "Project", p->name, "Planned, and not applied");
	return 0;
}

/* Deploys the services that the command applies to, or previews that in a dry run. Returns the exit
 * status. */
static int deploy_services(struct up *u, const struct stack_deploy *how)
{
	struct project *p = &u->project;
	const struct stack stack = project_chosen_stack(p);
	/* Hide the deploy's output under the live status lines, unless it removes orphans: only
	 * that output names them. */
	const bool is_muted = u->has_board && !(how->prunes && orphans_exist(p));
	struct plan plan = {};

	if (is_muted)
		project_mute(p, 1);
	const int status = p->is_dry ? print_dry_deploy(u, &stack, how->prunes) :
				       stack_deploy(p->cli, &stack, how, &plan);

	if (is_muted)
		project_mute(p, 0);
	u->revision = plan.revision;
	return status;
}

/* Returns true if the project is down, and its history may be that of another application. */
static bool inherits_foreign_history(const struct up *u)
{
	const struct release_plan *r = &u->release;

	if (u->project.service_count)
		return false;
	return r->is_checkout_confirmed || own_checkout_judge(u->project.cli->arena, &r->stored,
							      &r->here) == CHECKOUT_OF_OTHER_ORIGIN;
}

/* Sends the release's files to the nodes, and deploys the services. Returns the exit status. */
static int switch_release(struct up *u)
{
	struct project *p = &u->project;
	const struct stack_deploy how = { .prunes = removes_orphans(u),
					  .rolls_back = u->o.rolls_back > 0,
					  .routes = u->routes,
					  .files = own_folder_list_versions(&u->release),
					  .checkout = u->release.checkout,
					  .message = u->o.message,
					  .login = u->o.with_logins < 0 ? nullptr :
									  engine_progress_login };

	if (inherits_foreign_history(u) && history_end(p->cli, p->name) != 0)
		return CLI_FAILED;
	if (sync_files(u) < 0)
		return cli_failed(p->cli, &u->msg);
	enter_stage(u, UP_SWITCHING);
	if (stop_outdated_tasks(u) < 0)
		return cli_failed(p->cli, &u->msg);
	if (orphans_remove_or_warn(u, how.prunes) != 0)
		return CLI_FAILED;
	if (replaces_networks(u) && network_changes_apply(p, &u->changed_networks) != 0)
		return CLI_FAILED;
	return deploy_services(u, &how);
}

/* ---- 4. finish ---- */

/* Stores the project's record and cleans up after the deploy. `deployed` has the services that the
 * deploy has sent. */
static int record_release(struct up *u, const struct stack *deployed)
{
	struct project *p = &u->project;
	const enum record_moment moment =
		u->release.is_one_off ? RECORD_AFTER_RUN : RECORD_AFTER_UP;

	if (u->o.with_logins > 0)
		registry_auth_warn_of_services(p->cli, &deployed->services);
	projection_tell(p, &u->host);
	takeover_remove_containers(p, u->containers);
	moved_checkout_note(&u->release);
	if (project_record_save(&u->release, moment, &u->msg) < 0)
		return ERR_IO;
	if (recreation_choose_starts(u) < 0)
		return ERR_IO;
	projection_warn_of_copies(p);
	return 0;
}

int up_deploy(struct up *u)
{
	struct project *p = &u->project;

	if (prepare_release(u) < 0)
		return cli_failed(p->cli, &u->msg);
	const struct stack deployed = project_chosen_stack(p);

	if (switch_release(u) != 0) {
		release_sync_give_up(&u->release);
		return CLI_FAILED;
	}
	enter_stage(u, UP_SWITCHED);
	return record_release(u, &deployed) < 0 ? cli_failed(p->cli, &u->msg) : 0;
}

/* Finishes `up` in the foreground, and returns the exit status. `saved` is the result of
 * summary_list_saved before the deploy. */
static int finish_in_foreground(struct up *u, const struct strings *saved)
{
	const struct project *p = &u->project;

	summary_tell_saved(p, saved);
	copy_notice_tell(p);
	if (u->has_busy_port && host_ports_check(p, &u->host, 1) != 0)
		return CLI_FAILED;
	return foreground_run(u);
}

/* Removes what the project no longer uses after a successful release, and prints the summary.
 * Returns the exit status. */
static int clean_up_release(struct up *u)
{
	struct project *p = &u->project;
	const int status = u->is_first || p->is_dry ? 0 : stack_prune(p->cli, &p->stack);

	if (status != 0)
		return status;
	if (p->cli->wait(p->cli, 0))
		return PROJECT_INTERRUPTED;
	if (u->has_board)
		summary_print(p);
	return 0;
}

/* Returns true if the revision's outcome in the history decides whether the command succeeds. */
static bool needs_good_revision(const struct up *u, const struct strings *keys)
{
	if (!up_needs_working_services(u) || u->project.is_dry)
		return false;
	/* If this command has made no revision, the newest revision's outcome counts only if the
	 * command has covered all services. */
	return u->revision || (!keys->count && u->o.no_recreate <= 0);
}

/* Like finish_in_foreground, for --detach, --wait, --no-start and a dry run. */
static int finish_by_waiting(struct up *u, const struct strings *saved, const struct strings *keys)
{
	struct project *p = &u->project;
	struct cli *cli = p->cli;
	int status = up_wait(u);

	if (status != 0 && cli->is_cut_off)
		return status;
	const bool is_interrupted = cli->wait(cli, 0);
	const struct history_review review = {
		.stack = p->name,
		.revision = u->revision,
		.network = p->new_network,
		.needs_success = !is_interrupted && needs_good_revision(u, keys),
		.limit_ms = up_goal(p, &u->o.wait_timeout).timeout_ms,
	};

	if (!is_interrupted) {
		home_choice_tell(&u->release, u->is_first);
		copy_notice_tell(p);
	}
	summary_tell_saved(p, saved);
	if (u->o.rolls_back > 0 && u->revision)
		status = history_conclude(cli, p->name, u->revision, status);
	else
		status = history_review(cli, &review, status);
	if (u->has_board)
		project_mute(p, 1);
	return status != 0 ? status : clean_up_release(u);
}

/* ---- the command ---- */

/* Runs all phases of `up`. Returns the exit status. */
static int run_release(struct cli *cli, struct up *u, const struct strings *keys)
{
	struct project *p = &u->project;
	const char *conflict = option_checks_find_conflict(&u->o, keys);

	if (conflict)
		return cli_usage(cli, "%s", conflict);
	if (project_load(cli, PROJECT_WHOLE, keys, p, &u->msg) < 0)
		return cli_failed(cli, &u->msg);
	if (change_preview_refuse_format(u->o.format, p->is_dry))
		return cli_usage(cli, "%s", change_preview_refuse_format(u->o.format, p->is_dry));
	if (u->o.format) /* standard output has only the JSON */
		project_mute(p, 1);
	if (up_check(u, keys) < 0)
		return cli_failed(cli, &u->msg);
	one_host_warn_of_bridge(p);
	if (one_host_confirm_routes(p, &u->o, nullptr, &u->routes, &u->msg) < 0)
		return cli_failed(cli, &u->msg);
	u->is_first = !p->service_count;
	u->has_board = shows_board(u);
	const struct strings saved = summary_list_saved(p);
	const int status = up_deploy(u);

	if (status != 0)
		return status;
	return is_in_foreground(u) ? finish_in_foreground(u, &saved) :
				     finish_by_waiting(u, &saved, keys);
}

int up_services(struct cli *cli, const struct up_options *o, const struct strings *keys)
{
	static const char *const stages[] = {
		[UP_PREPARING] = "has not begun, and the services are as before",
		[UP_SYNCING] = "has reached no service, but its files may be in their folders",
		[UP_SWITCHING] = "may have reached some services and their folders",
		[UP_SWITCHED] = "has reached the managers, which continue without this command",
	};
	struct up u = { .o = *o };
	const int status = run_release(cli, &u, keys);

	if (status == CLI_FAILED && cli->is_cut_off && u.host.node_id && !u.project.is_dry)
		cli_printf(cli, CLI_ERR,
			   "The connection is lost. The release %s: "
			   "%s.\n",
			   stages[u.stage],
			   u.stage == UP_SWITCHED ?
				   "'history' shows its outcome, and another 'up' finishes it" :
				   "run 'up' again to finish it");
	return status;
}
