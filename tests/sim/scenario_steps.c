/* Events from outside: hosts that join, fail and return, time that passes. Implements the steps
 * part of scenario.h. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/mounts/pinned.h"
#include "backups.h"
#include "autonomous.h"
#include "bucket.h"
#include "contents.h"
#include "homing.h"
#include "images.h"
#include "migrations.h"
#include "older_orders.h"
#include "paths.h"
#include "run_steps.h"
#include "scenario.h"
#include "traffic/balancer.h"
#include "traffic/calls.h"
#include "transfers.h"
#include "versions.h"
#include "container_steps.h"
#include "engine_steps.h"
#include "volume_steps.h"
#include "shares.h"
#include "stops.h"

enum { READY_WITHIN_US = 20 * SECOND, LOOK_US = 10 * MS };

struct host *scenario_host(struct scenario *s, const char *name)
{
	struct host *leader = seen_leader(s->sim);

	if (strcmp(name, "leader") == 0 && leader)
		return leader;
	for (int i = 0; i < HOSTS; i++) {
		struct host *host = &s->sim->hosts[i];

		if (strcmp(name, host->name) == 0 ||
		    (strcmp(name, "follower") == 0 && host != leader && host_runs(host) &&
		     !host->is_worker))
			return host;
	}
	errmsg_set(&s->error, 0, "there is no %s", name);
	return NULL;
}

static uint64_t number_of(struct scenario *s, const char *word)
{
	uint64_t n = 0;

	if (slice_to_u64(slice_of(word), 1000000, &n) < 0)
		errmsg_set(&s->error, 0, "%s is no number", word);
	return n;
}

/* ---- time and members ---- */

static uint64_t duration_of(struct scenario *s, const char *number, const char *unit)
{
	uint64_t us = strcmp(unit, "ms") == 0 ? MS : strcmp(unit, "s") == 0 ? SECOND : 0;

	if (!us)
		errmsg_set(&s->error, 0, "%s is neither ms nor s", unit);
	return number_of(s, number) * us;
}

static void wait_some_time(struct scenario *s, char *const *args)
{
	sim_pass(s->sim, duration_of(s, args[0], args[1]));
}

static void wait_until_agreed(struct scenario *s)
{
	uint64_t begin = s->sim->now_us;
	char why[256] = "";

	while (!s->sim->failed && !check_agreed(s->sim, why)) {
		if (s->sim->now_us > begin + READY_WITHIN_US)
			sim_fail(s->sim, "the swarm is not ready: %s", why);
		sim_pass(s->sim, LOOK_US);
	}
}

/* Returns NULL with s->error if there are no more. */
static struct host *begin_host(struct scenario *s, enum node_role role)
{
	struct host *host;

	if (s->sim->host_count == HOSTS) {
		errmsg_set(&s->error, 0, "there are no more hosts");
		return NULL;
	}
	host = &s->sim->hosts[s->sim->host_count++];
	host->used = 1;
	host->identity.wanted = role;
	(void)nodes_look_up(host);
	host_start(host, 0);
	return host;
}

/* Its events are the same in every scenario: they are not shown. */
static void begin_swarm(struct scenario *s, char *const *args)
{
	uint64_t managers = number_of(s, args[0]), workers = args[1] ? number_of(s, args[1]) : 0;

	for (uint64_t i = 0; i < managers + workers && !s->error.text[0]; i++) {
		(void)begin_host(s, i < managers ? ROLE_MANAGER : ROLE_WORKER);
		wait_until_agreed(s);
	}
	s->event_count = 0;
}

static void join_as(struct scenario *s, char *const *args)
{
	const struct host *host = begin_host(s, strcmp(args[1], "manager") == 0 ? ROLE_MANAGER :
					      ROLE_WORKER);

	if (host && strcmp(host->name, args[0]) != 0)
		errmsg_set(&s->error, 0, "the next host is %s", host->name);
}

static void client_disconnects(struct scenario *s, char *const *args)
{
	scenario_give_up(s, (int)number_of(s, args[0]));
}

/* ---- the process and the machine ---- */

static void host_is_killed(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host && host->up)
		host_crash_for(host, 0, NEVER_US);
}

static void host_loses_power(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host && host->up)
		host_crash_for(host, 1, NEVER_US);
	if (host && !host->engine.away)
		engine_leave(host, NEVER_US, 1);
}

static void host_starts(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		engine_return(host);
	if (host)
		host_start(host, 0);
}

static void host_starts_in_mode(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->config.is_safe_mode = strcmp(args[1], "safe") == 0;
	host_starts(s, args);
}

static void host_is_restarted(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host && host_runs(host))
		host_stop(host);	/* the service manager starts it again */
}

static void clock_is_off(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	uint64_t us = strcmp(args[2], "hours") == 0 ? number_of(s, args[1]) * 60 * MINUTE :
						      duration_of(s, args[1], args[2]);

	if (host)
		host->wall_ns = (int64_t)us * 1000 * (*args[3] == 'a' ? 1 : -1);
}

static void host_is_frozen(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host_pause(host, NEVER_US);
}

static void host_continues(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host_resume(host);
}

/* A new machine with the same name and address joins. */
static void host_is_replaced(struct scenario *s, char *const *args)
{
	struct host *old = scenario_host(s, args[0]), *host;

	if (!old)
		return;
	if (old->up)
		host_crash_for(old, 1, NEVER_US);
	old->exited = 1;
	host = begin_host(s, old->identity.role);
	if (!host)
		return;
	memcpy(host->name, old->name, sizeof(host->name));
	memcpy(host->address, old->address, sizeof(host->address));
	snprintf(old->name, sizeof(old->name), "old-%.8s", host->name);
	old->address[0] = '\0';
}

/* ---- the network ---- */

/* Its agent chooses no other manager until it hears of them again. */
static void agent_connects_to(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]), *to = scenario_host(s, args[1]);

	if (!host || !to)
		return;
	nodes_set_contacts(host, &to, 1);
	agents_reset(host);
}

static void set_cut(struct scenario *s, const char *name, uint8_t cut)
{
	const struct host *host = scenario_host(s, name);

	for (struct host *other = s->sim->hosts; host && other < s->sim->hosts + HOSTS; other++) {
		if (other != host)
			s->sim->cut[host->number][other->number] =
				s->sim->cut[other->number][host->number] = cut;
		if (cut && (other == host || other->agent.at == host))
			agents_cut(other);
	}
}

/* Blocks messages in one direction, so that the connection stays for now. */
static void host_hears_nothing(struct scenario *s, char *const *args)
{
	const struct host *to = scenario_host(s, args[0]), *from = scenario_host(s, args[1]);

	if (to && from)
		s->sim->cut[from->number][to->number] = 1;
}

static void hosts_are_separated(struct scenario *s, char *const *args)
{
	char *const back[] = { args[1], args[0] };

	host_hears_nothing(s, args);
	host_hears_nothing(s, back);
}

static void connection_breaks(struct scenario *s, char *const *args)
{
	struct host *a = scenario_host(s, args[0]), *b = scenario_host(s, args[1]);

	if (a && b)
		net_reset(s->sim, a, b);
}

static void host_is_cut_off(struct scenario *s, char *const *args)
{
	set_cut(s, args[0], 1);
}

static void host_is_connected(struct scenario *s, char *const *args)
{
	set_cut(s, args[0], 0);
}

/* ---- disks, engines, containers ---- */

/* For swarms that begin later. */
static void set_snapshot_entries(struct scenario *s, char *const *args)
{
	for (int i = 0; i < HOSTS; i++)
		s->sim->hosts[i].config.snapshot_entries = (uint32_t)number_of(s, args[0]);
}

static void set_segment_bytes(struct scenario *s, char *const *args)
{
	s->sim->plan.segment_bytes = (uint32_t)number_of(s, args[0]);
}

static void disk_is_copied(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		store_copy(host);
}

static void disk_is_set_back(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (!host)
		return;
	if (host->up || host->copy.raft_id != host->store.raft_id) {
		errmsg_set(&s->error, 0, "%s runs, or has no copy", host->name);
		return;
	}
	faults_damage(host, SET_BACK);
	store_set_back(host);
}

static void log_is_lost(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (!host || host->up) {
		errmsg_set(&s->error, 0, "%s runs", args[0]);
		return;
	}
	faults_damage(host, LOST);
	disk_erase(&host->store.disk);
}

static void disk_hangs(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->store.disk_hangs = 1;
}

static void disk_works(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->store.disk_fails = host->store.disk_hangs = 0;
}

static void disk_fails(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->store.disk_fails = 1;
}

static void announce_exit(struct scenario *s, const char *name, enum exit_reason exit_reason)
{
	struct host *host = scenario_host(s, name);

	if (!host)
		return;
	host->program.exit_reason = exit_reason;
	host_deliver(host, 0, WORKER, &(struct event){ .kind = EVENT_TIMER });
}

static void host_announces_stop(struct scenario *s, char *const *args)
{
	announce_exit(s, args[0], EXIT_REASON_STOPPED);
}

static void host_announces_shutdown(struct scenario *s, char *const *args)
{
	announce_exit(s, args[0], EXIT_REASON_SHUTDOWN);
}

/* Returns a container that a user has created; NULL with s->error: no such
 * container. */
static struct container *users_container(struct scenario *s, struct host *host, const char *name)
{
	struct container *c = host ? engine_find(host, slice_of(name)) : NULL;

	if (!c)
		errmsg_set(&s->error, 0, "there is no container %s", name);
	return c;
}

static void container_starts(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[1]);
	struct container *c = users_container(s, host, args[0]);

	if (!c)
		return;
	engine_started(host, c);
	engine_event(host, c, "start");
}

static void container_is_removed(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[1]);
	struct container *c = users_container(s, host, args[0]);

	if (!c)
		return;
	engine_event(host, c, "destroy");
	engine_free(host, c);
}

static void add_ending_image(struct scenario *s, const char *name, uint64_t after_us, int exit_code)
{
	if (s->image_count == SCENARIO_IMAGES) {
		errmsg_set(&s->error, 0, "too many images");
		return;
	}
	s->images[s->image_count++] = (struct scenario_image){
		arena_str(&s->arena, slice_of(name)), after_us, exit_code };
}

static void containers_fail(struct scenario *s, char *const *args)
{
	add_ending_image(s, args[0], SECOND, 1);
}

static void containers_fail_later(struct scenario *s, char *const *args)
{
	add_ending_image(s, args[0], duration_of(s, args[1], args[2]), 1);
}

static void containers_complete(struct scenario *s, char *const *args)
{
	add_ending_image(s, args[0], duration_of(s, args[1], args[2]), 0);
}

static void disk_continues(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->store.disk_hangs = 0;
}

static void device_is_plugged(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[1]);

	if (host)
		host->devices = strings_with(&s->arena, &host->devices,
					     arena_str(&s->arena, slice_of(args[0])));
}

static void host_can_encrypt(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->encryption_obstacle =
			strcmp(args[1], "can") == 0 ? NULL : "it lacks a module: load it";
}

static void devices_are_unplugged(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->devices.count = 0;
}

static void host_gets_runtime(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->runtimes = strings_with(&s->arena, &(struct strings){ NULL, 0 },
					      arena_str(&s->arena, slice_of(args[1])));
}

static void containers_need(struct scenario *s, char *const *args)
{
	s->busy_image = arena_str(&s->arena, slice_of(args[0]));
	s->load = number_of(s, args[1]);
}

static void containers_stay_ill(struct scenario *s, char *const *args)
{
	s->ill_image = arena_str(&s->arena, slice_of(args[0]));
}

static void containers_recover(struct scenario *s, char *const *args)
{
	(void)args;
	s->ill_image = NULL;
	s->image_count = 0;
}

static void ended_are_pruned(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	for (struct container *c = host ? host->engine.containers : NULL, *next; c; c = next) {
		next = c->next;
		if (c->state != EXITED)
			continue;
		engine_event(host, c, "destroy");
		engine_free(host, c);
	}
}

static void show_dead_namespaces(struct scenario *s, char *const *args)
{
	char why[256];

	(void)args;
	scenario_event(s->sim, "%s", shares_have_settled(s->sim, why) ? "none is dead" : why);
}

static void host_cannot_restore(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->restore_error = strcmp(args[1], "cannot") == 0 ? ERR_FULL : 0;
}

static void host_dies_restoring(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->dies_restoring = 1;
}

static void host_loses_copies(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		map_done(&host->copies);
}

static void backup_is_made(struct scenario *s, char *const *args)
{
	(void)args;
	if (!backups_take(s->sim))
		errmsg_set(&s->error, 0, "the leader's log is not at rest");
}

static void backup_is_restored(struct scenario *s, char *const *args)
{
	(void)args;
	if (!backups_restore(s->sim))
		errmsg_set(&s->error, 0, "there is no backup, or its manager has left");
}

static void host_joins_again(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host && !backups_rejoin(host))
		errmsg_set(&s->error, 0, "there are no more hosts");
}

static void host_leaves(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (!host)
		return;
	host->to_leave = 1;
	faults_tell_to_leave(host);
}

/* Their hostnames are ambiguous, and their ids differ from run to run. */
static void remove_former_nodes(struct scenario *s, char *const *args)
{
	struct host *leader = scenario_host(s, "leader");

	(void)args;
	for (struct host *old = s->sim->hosts; leader && old < s->sim->hosts + HOSTS; old++) {
		char *demote[] = { "swarmbox", "node", "demote", old->node_id };
		char *remove[] = { "swarmbox", "node", "rm", old->node_id };

		if (!old->has_rejoined || old->removed_index)
			continue;
		if (nodes_is_manager(old))
			scenario_command(s, leader, demote, 4);
		scenario_command(s, leader, remove, 4);
	}
}

/* A compromised node knows each task and its generation. */
static void host_asks_for_volumes(struct scenario *s, char *const *args)
{
	struct host *thief = scenario_host(s, args[0]), *home = scenario_host(s, args[1]);
	const struct map_entry *e = state_first(&s->sim->checks.shadow, OBJECT_TASK);

	for (; e && thief && home; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct volume_copy *copy =
			pinned_copy(&s->arena, &s->sim->checks.shadow, t, 0);

		if (copy && task_is_active(t))
			scenario_event(s->sim, "%s is %s", t->meta.id, transfers_ask(home, thief,
				arena_printf(&s->arena, "%s %ju 0+0", t->meta.id,
					     copy->generation)) ? "sent" : "refused");
	}
}

static void host_claims_copies(struct scenario *s, char *const *args)
{
	struct host *liar = scenario_host(s, args[0]);
	const struct map_entry *e = state_first(&s->sim->checks.shadow, OBJECT_TASK);

	for (; e && liar; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct volume_copy *copy =
			pinned_copy(&s->arena, &s->sim->checks.shadow, t, 0);

		if (copy)
			agents_send_up(liar, &(struct effect_session_send){ { 0, liar->session },
				slice_of(arena_printf(&s->arena, "{\"Copied\":{\"TaskID\":\"%s\","
					"\"Generation\":%ju}}", t->meta.id,
					copy->generation - (args[1] != NULL))) });
	}
}

/* ---- the list ---- */

static const struct {
	const char *text;	/* * = any word, given to run */
	void (*run)(struct scenario *s, char *const *args);
} steps[] = {
	{ "a swarm of * managers", begin_swarm },
	{ "a swarm of * managers and * workers", begin_swarm },
	{ "all hosts have level *", versions_step_all },
	{ "* is installed with level *", versions_step_install },
	{ "the orders for * show level *", older_orders_step },
	{ "the managers stop with the data of level *", migrations_age },
	{ "the next * leaders fail while they migrate", migrations_plan_faults },
	{ "after * *", wait_some_time },
	{ "the client of request * disconnects", client_disconnects },
	{ "the next command is killed after * requests", run_steps_lose_client },
	{ "the next command loses its * after * requests", run_steps_lose_client },	/* link */
	{ "events are not shown", run_steps_hide_events },
	{ "delays follow the seed *", run_steps_draw_times },
	{ "* joins as *", join_as },
	{ "* is killed", host_is_killed },
	{ "* loses power", host_loses_power },
	{ "* starts", host_starts },
	{ "* starts in * mode", host_starts_in_mode },	/* safe or normal */
	{ "* is restarted", host_is_restarted },
	{ "* is frozen", host_is_frozen },
	{ "* continues", host_continues },
	{ "* announces a stop", host_announces_stop },
	{ "* announces its shutdown", host_announces_shutdown },
	{ "* is replaced by a new machine", host_is_replaced },
	{ "* gets the address *", homing_move },
	{ "* is a clone of *", homing_clone },	/* it is switched off */
	{ "* joins again with the * token", homing_repair },	/* worker, manager or wrong */
	{ "* joins again with the * token and the key of *", homing_repair },
	{ "* connects to *", agent_connects_to },
	{ "* is cut off", host_is_cut_off },
	{ "* and * cannot reach each other", hosts_are_separated },
	{ "* hears nothing from *", host_hears_nothing },
	{ "the connection between * and * breaks", connection_breaks },
	{ "* is connected again", host_is_connected },
	{ "snapshots after * entries", set_snapshot_entries },
	{ "log segments of * bytes", set_segment_bytes },
	{ "the disk of * hangs", disk_hangs },
	{ "the disk of * continues", disk_continues },
	{ "the disk of * fails", disk_fails },
	{ "the disk of * works again", disk_works },
	{ "the disk of * is copied", disk_is_copied },
	{ "the disk of * is restored from the copy", disk_is_set_back },
	{ "the clock of * is * * *", clock_is_off },	/* ahead or behind */
	{ "the log of * is lost", log_is_lost },
	{ "the engine of * stops", engine_steps_stop },
	{ "the engine of * starts", engine_steps_start },
	{ "the engine of * ignores changes of containers", engine_steps_ignore_changes },
	{ "the engine of * takes no more requests", engine_steps_take_no_calls },
	{ "the engine of * * describe images", images_hide },
	{ "the engine of * is Docker *", engine_steps_set_version },
	{ "the engine of * restarts", engine_steps_restart },
	{ "the engine of * restarts to turn live-restore on", engine_steps_turn_live_restore_on },
	{ "the engine of * miscounts its endpoints", engine_steps_miscount },
	{ "the engine of * shows its networks", engine_steps_show_networks },
	{ "the engine of * switches its store", engine_steps_switch_store },
	{ "the hidden containers of * end", engine_steps_kill_hidden },
	{ "each host gets * requests a second for *", balancer_set_load },
	{ "* gets * requests a minute for * with * percent errors", balancer_send_requests },
	{ "* also gets * requests a minute for * that no task answers", balancer_send_unserved },
	{ "* keeps a request for * to *", balancer_keep_request },
	{ "the lb of * restarts", balancer_restart },
	{ "the messages about answers are counted", balancer_show_messages },
	{ "* * restore volumes", host_cannot_restore },
	{ "* loses power when it restores a volume", host_dies_restoring },
	{ "* loses its copies", host_loses_copies },
	{ "* has data in volume *", volume_steps_fill },
	{ "* gets the empty volume *", volume_steps_add_empty },
	{ "* gets the NFS volume *", volume_steps_add_nfs },
	{ "volume * of * is pruned", volume_steps_prune },
	{ "the data disk of * is *", volume_steps_change_disk },
	{ "* reports * free bytes", volume_steps_report_room },
	{ "the writers of * are *", volume_steps_set_idle },	/* idle or busy */
	{ "the writers of * write once", volume_steps_write_once },
	{ "* counts the work for copies", volume_steps_count_work },
	{ "* is behind NAT", volume_steps_hide_host },
	{ "* is lost for good", volume_steps_lose_host },
	{ "the judge expects all to work", volume_steps_judge },
	{ "the machines show their volumes", volume_steps_show },
	{ "the bucket is *", bucket_change },
	{ "dumps are *", bucket_change_dumps },	/* whole, hanging, failing or truncated */
	{ "volume * is too busy to capture", bucket_make_busy },
	{ "folder * is too large to capture", bucket_make_huge },
	{ "all images have the VOLUME *", bucket_declare_volume },
	{ "containers of * cannot read restored files", bucket_change_format },
	{ "the bucket shows its snapshots", bucket_show },
	{ "the swarm * saves with its clock * hours off", bucket_save_other },
	{ "a backup is made", backup_is_made },
	{ "the backup is restored", backup_is_restored },
	{ "* leaves the swarm", host_leaves },
	{ "* leaves and joins again", host_joins_again },
	{ "the former nodes are removed", remove_former_nodes },
	{ "* builds *", images_build },
	{ "* builds a broken *", images_build_broken },	/* its containers are of "broken" */
	{ "* prunes its images", images_prune },
	{ "* loses the image *", images_remove },
	{ "* uses the store of containerd", images_use_containerd },
	{ "the registry gets a new app5", images_publish },
	{ "the registry is *", images_set_registry },	/* working, limited or silent */
	{ "the registry counts its pulls", images_count_pulls },
	{ "the machines show their versions of *", images_show },
	{ "* asks * for all volumes", host_asks_for_volumes },
	{ "* claims to have all copies", host_claims_copies },
	{ "* claims to have all copies of an * generation", host_claims_copies },
	{ "* is plugged into *", device_is_plugged },
	{ "* * encrypt", host_can_encrypt },	/* can or cannot */
	{ "* loses its devices", devices_are_unplugged },
	{ "* has only the runtime *", host_gets_runtime },
	{ "* closes the * path", paths_close },	/* plain or tunnel */
	{ "* opens all paths", paths_open },
	{ "the machines show their paths", paths_show },
	{ "* calls *", calls_show },
	{ "* shows its store", autonomous_show },
	{ "the store of * is damaged", autonomous_damage },
	{ "* shows its ports and problems", autonomous_show_ports },
	{ "* crashes", container_steps_crash },
	{ "a child of * is killed for memory", container_steps_starve },
	{ "* is killed for memory, and its engine misses why", container_steps_starve_unnoticed },
	{ "* is * by hand", container_steps_act },
	{ "* turns *", container_steps_act },
	{ "the machines show their containers", container_steps_show },
	{ "* counts its containers", container_steps_count },
	{ "* prunes its containers", ended_are_pruned },
	{ "the machines show their namespaces", show_dead_namespaces },
	{ "containers of * never get healthy", containers_stay_ill },
	{ "new containers work", containers_recover },
	{ "containers of * fail", containers_fail },
	{ "containers of * fail after * *", containers_fail_later },
	{ "containers of * need * percent of a CPU", containers_need },
	{ "containers of * complete after * *", containers_complete },
	{ "running containers of * need * s to stop", stops_make_slow },
	{ "running containers of * hang in their stop", stops_make_hang },
	{ "the hung containers of * end", stops_end_hung },
	{ "container * of * starts", container_starts },
	{ "container * of * is removed", container_is_removed },
};

/* "1 worker" is a step with "workers". */
static int is_same_word(struct slice word, const char *other)
{
	return slice_is(word, other) || (word.len && word.data[word.len - 1] == 's' &&
		slice_is((struct slice){ word.data, word.len - 1 }, other));
}

/* Returns 1 if the words are this step; fills args. */
static int is_step(const char *text, char *const *words, int count, char *args[4])
{
	struct slice rest = slice_of(text);
	int n = 0;

	for (int i = 0; i < count; i++) {
		struct slice word = slice_cut(&rest, ' ');

		if (slice_is(word, "*") && n < 4)
			args[n++] = words[i];
		else if (!is_same_word(word, words[i]))
			return 0;
	}
	return rest.len == 0;
}

void scenario_step(struct scenario *s, char *const *words, int count)
{
	if (count > 3 && strcmp(words[0], "in") == 0) {	/* "in 300 ms STEP" */
		run_steps_put_off(s, duration_of(s, words[1], words[2]), words + 3, count - 3);
		return;
	}
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		char *args[4] = { NULL };

		if (is_step(steps[i].text, words, count, args)) {
			steps[i].run(s, args);
			return;
		}
	}
	errmsg_set(&s->error, 0, "no such step: the list is at the end of scenario_steps.c");
}
