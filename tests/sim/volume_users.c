/*
 * Implements volume_users.h. Each request describes a whole spec, so a lost answer needs no care.
 *
 * This file calls its services keepers. `single` has a volume of its own, `slots` one for each
 * replica, and `front` and `back` share one. In some runs they are sidecars of each other, or of
 * `vpn`, which has no volume. Each has a second name, to which users rename it.
 */
#include "volume_users.h"
#include <stdio.h>
#include <string.h>
#include "backups.h"
#include "check_health.h"
#include "check_volumes.h"
#include "data_disks.h"
#include "failover_drill.h"
#include "applets/lib/model/causes.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"
#include "applets/lib/model/volume.h"
#include "shares.h"
#include "volume_habits.h"

enum {
	SPEC_MAX = 4096,
	TARGET_MAX = 200,
	COPY_EVERY_MAX_S = 12,
	COPY_WAIT_MAX_S = 30,
	/* long enough for a node to be down, its wait to end, and the judge's deadline to pass */
	DRILL_S = 90,
	LEAVING_MAX_S = 60, /* the longest time that a container takes to stop in a drill */
	GRACE_S = 90,
	STOP_MAX_S = 100,
	HANG_MAX_S = 120,
	PATIENCE_S = 20, /* the operator reads a message only after a task has waited this long */
	/* after this long, the operator also changes services that are not stuck themselves */
	LAST_RESORT_S = 90,
};

enum { SINGLE, SLOTS, FRONT, BACK, VPN, KINDS, KEEPERS = KINDS + VPN };

static const char *const keeper_names[KEEPERS] = { "single",  "slots",	"front",  "back", "vpn",
						   "single2", "slots2", "front2", "back2" };
static const char *const content_names[] = { "own", "part.1", "part.2", "common", "extra" };
enum { NAMES = sizeof(content_names) / sizeof(*content_names) };

void volume_users_plan(struct sim *sim)
{
	static const enum sim_option off[] = { OPT_ROT,	  OPT_MISDIRECT, OPT_LOSE,
					       OPT_ROLES, OPT_SET_BACK,	 OPT_TOKENS };
	struct plan *p = &sim->plan;

	p->has_volumes = 1;
	p->hosts = rng_chance(&sim->rng, 1, 6) ? 3 : 1;
	p->workers = p->hosts == 1 ? (int)sim_between(sim, 2, 3) : 1;
	p->spare = 0;
	p->kv_us = 0;
	p->faults_us = sim_between(sim, 40, p->hosts == 1 ? 150 : 50) * SECOND;
	p->nemesis_us = sim_between(sim, 4, 30) * SECOND;
	p->user_us = sim_between(sim, 3, 12) * SECOND;
	p->snapshot_entries = 150;
	p->habits = rng_next(&sim->rng);
	for (size_t i = 0; i < sizeof(off) / sizeof(*off); i++)
		sim->options[off[i]] = 0;
	/* Make faults rarer, because managers that crash all the time would move no volume. */
	sim->options[OPT_CRASH] /= 4;
	sim->options[OPT_DISK_DIES] /= 8;
}

static int has_habit(const struct sim *sim, enum habit habit)
{
	return (int)(sim->plan.habits >> habit & 1);
}

static bool does_sometimes(struct sim *sim, enum habit habit, uint64_t of)
{
	return sim->faults && has_habit(sim, habit) && rng_chance(&sim->rng, 1, of);
}

static bool has_groups(const struct sim *sim)
{
	return has_habit(sim, HABIT_SHARES) && sim->seed % 3 == 0;
}

static bool has_folder(const struct sim *sim)
{
	return has_habit(sim, HABIT_FOLDER) && !sim->plan.is_mixed && !has_groups(sim);
}

static bool keeps_replicas_together(const struct sim *sim, int keeper)
{
	return has_habit(sim, HABIT_TOGETHER) && has_habit(sim, HABIT_REPLICAS) &&
	       !sim->plan.is_mixed && !has_groups(sim) && keeper != SLOTS;
}

static const char *content_name(const struct sim *sim, uint64_t index)
{
	return index == 0 && has_folder(sim) ? "/own" : content_names[index];
}

static uint64_t count_keepers(const struct sim *sim)
{
	return has_groups(sim) ? KINDS : VPN;
}

static void send_wish(struct sim *sim, const char *method, const char *target, const char *body)
{
	(void)clients_send(sim, NULL, REQUEST_VOLUME, method, target, slice_of(body));
}

static struct host *draw_machine(struct sim *sim)
{
	struct host *host;

	do
		host = &sim->hosts[rng_below(&sim->rng, (uint64_t)sim->host_count)];
	while (host->has_rejoined);
	return host;
}

static const char *draw_content_name(struct sim *sim)
{
	return content_name(sim, rng_below(&sim->rng, NAMES));
}

/* ---- services ---- */

static void add_keeper_mounts(struct sim *sim, struct buf *b, int keeper)
{
	static const char *const sources[KINDS] = { "own", "part.{{.Task.Slot}}", "common",
						    "common" };
	static const char mount[] = "{\"Type\":\"volume\",\"Source\":\"%s\",\"Target\":\"/%s\"}";

	buf_add_str(b, ",\"Mounts\":[");
	if (keeper == SINGLE && has_folder(sim))
		buf_add_str(b, "{\"Type\":\"bind\",\"Source\":\"/own\",\"Target\":\"/data\"}");
	else
		buf_printf(b, mount, sources[keeper], "data");
	if (keeper == FRONT ? !does_sometimes(sim, HABIT_MOUNTS, 3) :
			      keeper == SINGLE && does_sometimes(sim, HABIT_MOUNTS, 4)) {
		buf_add_char(b, ',');
		buf_printf(b, mount, "extra", "extra");
	}
	buf_add_char(b, ']');
}

/* Adds random labels that make the service a sidecar: in the network of `vpn`, or with the
 * processes or volumes of `single`. */
static void add_keeper_shares(struct sim *sim, struct buf *b, int keeper)
{
	if (keeper != VPN && rng_chance(&sim->rng, keeper == SINGLE ? 3 : 1, 4))
		buf_add_str(b, ",\"" SHARE_NETWORK_LABEL "\":\"vpn\"");
	if (keeper == FRONT && rng_chance(&sim->rng, 1, 3))
		buf_add_str(b, ",\"" SHARE_PID_LABEL "\":\"single\"");
	if (keeper == BACK && rng_chance(&sim->rng, 1, 3))
		buf_add_str(b, ",\"" SHARE_VOLUMES_LABEL "\":\"single:ro\"");
}

/* Adds the labels that ask for copies. With fencing, the wait must allow some seconds to stop a
 * task. */
static void add_copy_labels(struct sim *sim, struct buf *b)
{
	const int is_varied = has_habit(sim, HABIT_LIMITS);
	const uint64_t every_s = is_varied ? sim_between(sim, 3, COPY_EVERY_MAX_S) : 5;
	const uint64_t wait_s = is_varied ? sim_between(sim, 1, COPY_WAIT_MAX_S) : 3;

	buf_printf(b, ",\"" COPY_LABEL "\":\"%jus\",\"" COPY_WAIT_LABEL "\":\"%jus\"", every_s,
		   wait_s);
	if (is_varied && rng_chance(&sim->rng, 1, 3))
		buf_printf(b, ",\"" COPY_AGE_LABEL "\":\"%jus\"", every_s * sim_between(sim, 1, 8));
	if (wait_s > COPY_WAIT_MAX_S / 2 && !sim->plan.is_mixed && rng_chance(&sim->rng, 1, 2))
		buf_add_str(b, ",\"" COPY_FENCE_LABEL "\":\"true\"");
}

static void write_keeper_spec(struct sim *sim, struct buf *b, int keeper, const char *name)
{
	const int is_together = keeps_replicas_together(sim, keeper);
	uint64_t replicas = keeper == SLOTS || is_together ? sim_between(sim, 1, 2) : 1;

	if (sim->faults && rng_chance(&sim->rng, 1, 6))
		replicas = does_sometimes(sim, HABIT_REPLICAS, 2) ? 2 : 0;
	buf_printf(b, "{\"Name\":\"%s\",\"Labels\":{\"" ALERT_AFTER_LABEL "\":\"%s\"", name,
		   CHECK_HEALTH_AFTER);
	if (is_together)
		buf_add_str(b, ",\"" TOGETHER_LABEL "\":\"common,extra,own\"");
	if (has_habit(sim, HABIT_COPIES) && keeper != VPN && rng_chance(&sim->rng, 3, 4))
		add_copy_labels(sim, b);
	if (does_sometimes(sim, HABIT_WAIT_LABEL, 4))
		buf_add_str(b, ",\"" VOLUME_WAIT_LABEL "\":\"5s\"");
	buf_printf(b, "},\"Mode\":{\"Replicated\":{\"Replicas\":%ju}},", replicas);
	buf_printf(b, "\"UpdateConfig\":{\"Monitor\":1000000000,\"FailureAction\":\"continue\",");
	buf_printf(b, "\"Order\":\"%s\"},",
		   rng_chance(&sim->rng, 1, 6) ? "start-first" : "stop-first");
	buf_add_str(b, "\"TaskTemplate\":{\"RestartPolicy\":{\"Delay\":1000000000},");
	if (does_sometimes(sim, HABIT_CONSTRAINTS, 3))
		buf_printf(b, "\"Placement\":{\"Constraints\":[\"node.hostname!=%s\"]},",
			   draw_machine(sim)->name);
	buf_printf(b, "\"ContainerSpec\":{\"Image\":\"app0\",\"Env\":[\"SIM_MARK=%ju\"]",
		   ++sim->clients.last_mark);
	if (has_habit(sim, HABIT_SLOW_STOPS) &&
	    (!has_habit(sim, HABIT_HUNG_STOPS) || rng_chance(&sim->rng, 1, 4)))
		buf_printf(b, ",\"StopGracePeriod\":%d000000000", GRACE_S);
	if (keeper != VPN)
		add_keeper_mounts(sim, b, keeper);
	buf_add_str(b, ",\"Labels\":{\"kind\":\"member\"");
	if (has_habit(sim, HABIT_IN_PLACE) && !sim->plan.is_mixed && rng_chance(&sim->rng, 1, 2))
		buf_add_str(b, ",\"" RESTART_LABEL "\":\"in-place\"");
	if (keeper == SINGLE && has_folder(sim))
		buf_add_str(b, ",\"" FOLDERS_LABEL "\":\"/own\"");
	if (has_groups(sim))
		add_keeper_shares(sim, b, keeper);
	buf_add_str(b, "}}}}");
}

static const struct service *find_keeper(const struct sim *sim, int keeper)
{
	return state_find_name(&sim->checks.shadow, OBJECT_SERVICE, keeper_names[keeper]);
}

static void deploy_keeper(struct sim *sim, int keeper, const char *query)
{
	const struct service *s = find_keeper(sim, keeper);
	char target[TARGET_MAX] = "/services/create";
	struct buf b;

	if (s)
		snprintf(target, sizeof(target), "/services/%s/update?version=%ju%s", s->meta.id,
			 s->meta.version, query);
	buf_init(&b, SPEC_MAX);
	write_keeper_spec(sim, &b, keeper % KINDS, keeper_names[keeper]);
	send_wish(sim, "POST", target, buf_str(&b));
	buf_done(&b);
}

static void deploy_later(struct sim *sim, struct happening *h)
{
	deploy_keeper(sim, (int)h->id, "");
}

static int draw_keeper(struct sim *sim)
{
	const int kind = (int)rng_below(&sim->rng, count_keepers(sim));

	return kind != VPN && find_keeper(sim, KINDS + kind) ? KINDS + kind : kind;
}

/* Renames the service as `up --remove-orphans` does: removes it, and creates it under its other
 * name. */
static void rename_keeper(struct sim *sim, int keeper)
{
	sim->marks[MARK_RENAMED]++;
	send_wish(sim, "DELETE", arena_printf(&sim->data, "/services/%s", keeper_names[keeper]),
		  "");
	sim_at(sim, sim_between(sim, 1, 500) * MS, deploy_later, NULL)->id =
		(uint64_t)(keeper < KINDS ? keeper + KINDS : keeper - KINDS);
}

static void change_keeper(struct sim *sim)
{
	int keeper = draw_keeper(sim);
	uint64_t what = rng_below(&sim->rng, 6);
	char target[TARGET_MAX];

	snprintf(target, sizeof(target), "/services/%s", keeper_names[keeper]);
	if (what == 0 && find_keeper(sim, keeper))
		send_wish(sim, "DELETE", target, "");
	else
		deploy_keeper(sim, keeper, what == 1 ? "&rollback=previous" : "");
}

/* ---- nodes and the swarm ---- */

static void set_availability(struct sim *sim, const struct node *n, int role, const char *to)
{
	char target[TARGET_MAX], body[TARGET_MAX];

	snprintf(target, sizeof(target), "/nodes/%s/update?version=%ju", n->meta.id,
		 n->meta.version);
	snprintf(body, sizeof(body), "{\"Role\":\"%s\",\"Availability\":\"%s\"}",
		 role == ROLE_MANAGER ? "manager" : "worker", to);
	send_wish(sim, "POST", target, body);
}

static void toggle_drain(struct sim *sim)
{
	const struct node *n = state_node(&sim->checks.shadow, draw_machine(sim)->node_id);

	if (n)
		set_availability(sim, n, n->spec.role,
				 n->spec.availability == AVAILABILITY_ACTIVE ? "drain" : "active");
}

/* Returns a container that runs and was not told to end, and its host; or NULL. */
static struct container *draw_container(struct sim *sim, struct host **host)
{
	struct container *drawn = NULL;
	uint64_t count = 0;

	for (struct host *at = sim->hosts; at < sim->hosts + HOSTS; at++) {
		for (struct container *c = at->engine.containers; c && !at->exited; c = c->next) {
			if (c->state != RUNNING || c->told_us || !rng_chance(&sim->rng, 1, ++count))
				continue;
			drawn = c;
			*host = at;
		}
	}
	return drawn;
}

/* Returns the index of the container's service in keeper_names, or KEEPERS if the service is
 * gone. */
static int keeper_of_container(const struct sim *sim, const struct container *c)
{
	int keeper = 0;

	while (keeper < KEEPERS && !(find_keeper(sim, keeper) &&
				     strcmp(find_keeper(sim, keeper)->meta.id, c->service) == 0))
		keeper++;
	return keeper;
}

/* Ends a container, which may take more than a minute, by a rename, a drain or an update. */
static void replace_some_task(struct sim *sim)
{
	struct host *host = NULL;
	struct container *c = draw_container(sim, &host);
	const struct node *n = c ? state_node(&sim->checks.shadow, host->node_id) : NULL;
	const int keeper = n ? keeper_of_container(sim, c) : KEEPERS;

	if (keeper == KEEPERS)
		return;
	if (has_habit(sim, HABIT_SLOW_STOPS)) {
		c->hangs = has_habit(sim, HABIT_HUNG_STOPS);
		c->stop_us = sim_between(sim, 65, c->hangs ? HANG_MAX_S : STOP_MAX_S) * SECOND;
	}
	if (keeper != VPN && has_habit(sim, HABIT_RENAME) && rng_chance(&sim->rng, 2, 3))
		rename_keeper(sim, keeper);
	else if (rng_chance(&sim->rng, 1, 3))
		set_availability(sim, n, n->spec.role, "drain");
	else
		deploy_keeper(sim, keeper, "");
}

/* Removes the node of a machine that has left; a manager's needs two calls. */
static int remove_former_node(struct sim *sim, const struct host *host)
{
	const struct node *n = state_node(&sim->checks.shadow, host->node_id);
	char target[TARGET_MAX];

	if (!n || !host->exited || check_nodes_member(sim, host->store.raft_id))
		return 0;
	snprintf(target, sizeof(target), "/nodes/%s?force=1", n->meta.id);
	if (n->spec.role == ROLE_MANAGER)
		set_availability(sim, n, ROLE_WORKER, "active");
	else
		send_wish(sim, "DELETE", target, "");
	return 1;
}

static void tend_former_hosts(struct sim *sim)
{
	for (struct host *host = sim->hosts; host < sim->hosts + sim->host_count; host++) {
		if (host->exited && !host->has_rejoined && rng_chance(&sim->rng, 1, 3))
			(void)backups_rejoin(host);
		if (rng_chance(&sim->rng, 1, 4))
			(void)remove_former_node(sim, host);
	}
}

static void toggle_leaving(struct sim *sim)
{
	const struct cluster *c = state_cluster(&sim->checks.shadow);
	char target[TARGET_MAX];

	if (!c || !does_sometimes(sim, HABIT_LEAVE, 2))
		return;
	snprintf(target, sizeof(target), "/swarm/update?version=%ju", c->meta.version);
	send_wish(sim, "POST", target,
		  labels_get(&c->spec.labels, VOLUMES_LABEL) ? "{\"Labels\":{}}" :
							       "{\"Labels\":{\"" VOLUMES_LABEL
							       "\":\"leave\"}}");
}

static void use_backup(struct sim *sim)
{
	if (!has_habit(sim, HABIT_BACKUP) || sim->plan.is_mixed)
		return;
	if (sim->backup && rng_chance(&sim->rng, 1, 2))
		(void)backups_restore(sim);
	else if (!sim->backup || rng_chance(&sim->rng, 1, 3))
		(void)backups_take(sim);
}

/* ---- volumes ---- */

/* Sends a request about the volume `name`. `rest` is the path after the name and the beginning of
 * the query; `node` ends the query. */
static void send_volume_command(struct sim *sim, const char *name, const char *rest,
				const char *node)
{
	char target[TARGET_MAX];

	snprintf(target, sizeof(target), "/swarm/volumes/%s%s%s%s", *name == '/' ? "%252F" : "",
		 name + (*name == '/'), rest, node);
	send_wish(sim, *rest == '/' ? "POST" : "DELETE", target, "");
}

static void move_some_volume(struct sim *sim)
{
	const char *name = draw_content_name(sim);

	if (rng_chance(&sim->rng, 1, 8))
		send_volume_command(sim, name, "/move?cancel=1", "");
	else
		send_volume_command(sim, name, "/move?node=", draw_machine(sim)->node_id);
}

/* Imports an archive into a random volume. The archive's upload to the node is not simulated. */
static void import_some_archive(struct sim *sim)
{
	const char *name = draw_content_name(sim);
	const struct volume_holder *home = volume_home(state_volume(&sim->checks.shadow, name));
	struct host *host = draw_machine(sim);
	char id[ID_LEN + 1];

	if (!has_habit(sim, HABIT_IMPORT))
		return;
	for (struct host *other = sim->hosts; home && other < sim->hosts + HOSTS; other++) {
		if (strcmp(other->node_id, home->node_id) == 0 && other->up)
			host = other;
	}
	id_new(&sim->rng, id);
	contents_stage(host, name, id);
	send_volume_command(sim, name, arena_printf(&sim->data, "/import?staged=%s&node=", id),
			    host->node_id);
}

static void give_up_some_data(struct sim *sim)
{
	static const char *const commands[] = {
		"/forget",
		"/forget?force=1",
		"/forget?node=",
		"/forget?keep=",
		"/forget?force=1&keep=",
		"",
		"?force=1",
		"?node=",
		"?force=1&node=",
	};
	const char *rest = commands[rng_below(&sim->rng, sizeof(commands) / sizeof(*commands))];
	const char *node = *rest && rest[strlen(rest) - 1] == '=' ? draw_machine(sim)->node_id : "";

	if (has_habit(sim, HABIT_GIVE_UP))
		send_volume_command(sim, draw_content_name(sim), rest, node);
}

static void prune_machine(struct host *host)
{
	const struct sim *sim = host->sim;

	for (int i = 0; i < NAMES && has_habit(sim, HABIT_PRUNE); i++)
		(void)contents_delete(host, content_name(sim, (uint64_t)i));
}

static void prune_some_machine(struct sim *sim)
{
	prune_machine(draw_machine(sim));
}

static void prune_and_deploy(struct sim *sim, struct happening *h)
{
	if (!sim->faults)
		return;
	sim->plan.habits |= UINT64_C(1) << HABIT_PRUNE;
	for (int i = 0; i < sim->host_count; i++)
		prune_machine(&sim->hosts[i]);
	deploy_keeper(sim, (int)h->id, "");
}

/* Removes a service, deletes its volumes and deploys it again, as `stack rm`, `docker volume rm`
 * and a new deploy do. */
static void start_afresh(struct sim *sim)
{
	uint64_t keeper = (uint64_t)draw_keeper(sim);

	send_wish(sim, "DELETE", arena_printf(&sim->data, "/services/%s", keeper_names[keeper]),
		  "");
	sim_at(sim, sim_between(sim, 4, 7) * SECOND, prune_and_deploy, NULL)->id = keeper;
}

/* ---- faults ---- */

static void switch_machine_off(struct sim *sim)
{
	struct host *host = draw_machine(sim);
	uint64_t for_us = sim_between(sim, 1, rng_chance(&sim->rng, 1, 4) ? 200 : 20) * SECOND;

	if (!host->up || host->engine.away)
		return;
	if (nodes_is_manager(host))
		for_us = for_us / 10;
	sim->marks[MARK_OFF_LONG] += for_us > 2 * MINUTE;
	host_crash_for(host, 1, for_us);
	host_forget_netmap(host);
	engine_leave(host, for_us, 1);
	if (host->hidden || does_sometimes(sim, HABIT_HIDE, 2))
		data_disks_toggle(host);
	else if (does_sometimes(sim, HABIT_SET_BACK, 1))
		data_disks_set_back(host);
}

static void cut_for_long(struct sim *sim)
{
	net_partition(sim, sim_between(sim, 1, 20) * SECOND);
	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (host->agent.epoch && (sim->cut[host->number][host->agent.at->number] ||
					  sim->cut[host->agent.at->number][host->number]))
			agents_cut(host);
	}
}

static void crash_some_task(struct sim *sim)
{
	struct host *host = draw_machine(sim);

	for (struct container *c = host->engine.containers; c; c = c->next) {
		if (c->state == RUNNING && rng_chance(&sim->rng, 1, 2))
			engine_ended(host, c, 1);
		else if (c->state == RUNNING && has_groups(sim) && host_runs(host) &&
			 !host->engine.away && rng_chance(&sim->rng, 1, 2))
			shares_restart(host, c);
	}
	prune_machine(host);
}

void volume_users_strike(struct sim *sim)
{
	static void (*const faults[])(struct sim *) = { switch_machine_off, switch_machine_off,
							cut_for_long, crash_some_task };

	tend_former_hosts(sim);
	faults[rng_below(&sim->rng, sizeof(faults) / sizeof(*faults))](sim);
}

static void volume_user_acts(struct sim *sim, struct happening *h)
{
	static void (*const acts[])(struct sim *) = {
		change_keeper,	    change_keeper,	change_keeper,	     change_keeper,
		toggle_drain,	    toggle_drain,	toggle_leaving,	     use_backup,
		use_backup,	    move_some_volume,	move_some_volume,    give_up_some_data,
		prune_some_machine, switch_machine_off, switch_machine_off,  cut_for_long,
		crash_some_task,    crash_some_task,	import_some_archive, start_afresh,
		replace_some_task,
	};

	(void)h;
	if (!sim->faults)
		return;
	sim_at(sim, sim_between(sim, 10 * MS, sim->plan.user_us), volume_user_acts, NULL);
	tend_former_hosts(sim);
	if (does_sometimes(sim, HABIT_SET_BACK, 2))
		data_disks_save(draw_machine(sim));
	acts[rng_below(&sim->rng, sizeof(acts) / sizeof(*acts))](sim);
}

void volume_users_slow_down(struct sim *sim, struct container *c)
{
	if (!sim->plan.has_volumes)
		return;
	c->stop_us = does_sometimes(sim, HABIT_SLOW_STOPS, 3) ?
			     sim_between(sim, 1, STOP_MAX_S) * SECOND :
			     0;
	c->hangs = c->stop_us && does_sometimes(sim, HABIT_HUNG_STOPS, 3);
}

void volume_users_start(struct sim *sim)
{
	if (!sim->plan.has_volumes)
		return;
	for (int i = 0; i < NAMES; i++) {
		if (does_sometimes(sim, HABIT_EARLIER_DATA, 3))
			contents_fill(draw_machine(sim), content_names[i]);
	}
	for (uint64_t keeper = 0; keeper < count_keepers(sim); keeper++) {
		if (rng_chance(&sim->rng, 2, 3))
			sim_at(sim, sim_between(sim, 1000, 3000) * MS, deploy_later, NULL)->id =
				keeper;
	}
	sim_at(sim, 3 * SECOND, volume_user_acts, NULL);
}

/* ---- phase 2 ---- */

void volume_users_end(struct sim *sim)
{
	for (struct host *host = sim->hosts; sim->plan.has_volumes && host < sim->hosts + HOSTS;
	     host++) {
		if (host->identity.enrolled)
			host_start(host, 0);
		for (struct container *c = host->engine.containers; c; c = c->next) {
			if (!c->told_us)
				volume_users_slow_down(sim, c); /* no delay without faults */
		}
	}
}

/* Finds the advised command that starts with `begin` in the text. Returns the volume that it names,
 * or NULL. */
static const struct volume *volume_of_advice(struct sim *sim, const char *text, const char *begin)
{
	const char *name = strstr(text, begin);

	if (!name)
		return NULL;
	name += strlen(begin);
	return state_volume(&sim->checks.shadow,
			    arena_str(&sim->data, (struct slice){ name, strcspn(name, " '") }));
}

/* Runs the command that the text advises. The operator gives up data only if it is gone, or if the
 * swarm asks for a choice. */
static int follow_advice(struct sim *sim, const char *text)
{
	const struct volume *forgotten = volume_of_advice(sim, text, "'swarmbox volume forget ");
	const struct volume *moved = volume_of_advice(sim, text, "'swarmbox volume move ");

	/* the advice moves a project; the simulation moves its volume instead */
	if (strstr(text, "'swarmbox compose -p "))
		moved = volume_of_advice(sim, text, ", but its volume ");
	if (forgotten && strstr(text, " --keep HOST'")) {
		uint64_t i = rng_below(&sim->rng, forgotten->holders.count);
		const struct volume_holder *h =
			LIST_AT(&forgotten->holders, struct volume_holder, i);

		if (volume_home(forgotten) && !state_node(&sim->checks.shadow, h->node_id))
			h = volume_home(forgotten);
		send_volume_command(sim, forgotten->name, "/forget?force=1&keep=", h->node_id);
	} else if (forgotten &&
		   (strstr(text, "give up the other data") || strstr(text, " the replicas of "))) {
		struct slice host = slice_of(strstr(text, " --node ") + strlen(" --node "));

		send_volume_command(sim, forgotten->name, "/forget?force=1&node=",
				    arena_str(&sim->data, slice_cut(&host, '\'')));
	} else if (strstr(text, "its task there must end first")) {
		for (int keeper = 0; keeper < KEEPERS; keeper++) {
			if (strstr(text,
				   arena_printf(&sim->data, "service %s ", keeper_names[keeper])))
				deploy_keeper(sim, keeper, "");
		}
	} else if (forgotten && strstr(text, "(--keep ") && rng_chance(&sim->rng, 1, 2)) {
		struct slice host = slice_of(strstr(text, "(--keep ") + strlen("(--keep "));

		send_volume_command(sim, forgotten->name,
				    "/forget?keep=", arena_str(&sim->data, slice_cut(&host, ' ')));
	} else if (forgotten && (!check_volumes_is_alive(sim, volume_home(forgotten)) ||
				 (volume_is_missing(volume_home(forgotten)) &&
				  check_volumes_is_behind(sim, forgotten)))) {
		send_volume_command(sim, forgotten->name, "/forget", "");
	} else if (moved && strstr(text, ", but its volume ")) {
		struct slice host = slice_of(strstr(text, MOUNTS_AWAITED) + strlen(MOUNTS_AWAITED));

		send_volume_command(sim, moved->name,
				    "/move?node=", arena_str(&sim->data, slice_cut(&host, ',')));
	} else {
		return 0;
	}
	sim->marks[MARK_FOLLOWED]++;
	return 1;
}

static int lift_constraint(struct sim *sim)
{
	char why[256];
	int is_stuck = 0;

	/* Find out whether any service has been stuck for a long time. The cause may be another
	 * service's constraint, because services that run together or share a volume block each
	 * other. */
	for (int keeper = 0; keeper < KEEPERS; keeper++)
		is_stuck |= find_keeper(sim, keeper) &&
			    !check_service(sim, find_keeper(sim, keeper), why);
	is_stuck &= sim->now_us > sim->kv.whole_us + (uint64_t)LAST_RESORT_S * SECOND;
	const struct cluster *c = state_cluster(&sim->checks.shadow);

	/* While the swarm has the setting VOLUMES_LABEL, a task that does not follow a volume
	 * prevents the volume's move. So remove the setting. */
	if (is_stuck && labels_get(&c->spec.labels, VOLUMES_LABEL)) {
		send_wish(sim, "POST",
			  arena_printf(&sim->data, "/swarm/update?version=%ju", c->meta.version),
			  "{\"Labels\":{}}");
		return 1;
	}
	for (int keeper = 0; keeper < KEEPERS; keeper++) {
		const struct service *s = find_keeper(sim, keeper);
		const struct placement *p = s ? s->spec.task_template.placement : NULL;

		if ((p && p->constraints.count && (is_stuck || !check_service(sim, s, why))) ||
		    (is_stuck && s && s->update_status &&
		     s->update_status->state == UPDATE_ROLLBACK_PAUSED) ||
		    (is_stuck && s && keeper % KINDS != SLOTS &&
		     !keeps_replicas_together(sim, keeper % KINDS) &&
		     *s->spec.mode.replicated->replicas > 1)) {
			deploy_keeper(sim, keeper, "");
			return 1;
		}
	}
	return 0;
}

/* Deploys a main service again that was removed or stopped, if a sidecar waits for it. */
static int bring_back_owner(struct sim *sim)
{
	for (int keeper = 0; keeper < KEEPERS; keeper++) {
		const struct service *s = find_keeper(sim, keeper);
		struct state_guests it;

		if (state_guests(&sim->checks.shadow, keeper_names[keeper], &it) &&
		    (!s || !*s->spec.mode.replicated->replicas)) {
			/* first remove constraints, which may keep the services apart */
			if (!lift_constraint(sim))
				deploy_keeper(sim, keeper, "");
			return 1;
		}
	}
	return 0;
}

static int repair_nodes(struct sim *sim)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		const struct node *n = state_node(&sim->checks.shadow, host->node_id);

		if (n && !host->exited && n->spec.availability != AVAILABILITY_ACTIVE) {
			set_availability(sim, n, n->spec.role, "active");
			return 1;
		}
		if (remove_former_node(sim, host))
			return 1;
	}
	return 0;
}

void volume_users_follow(struct sim *sim)
{
	if (!clients_quiet(sim) ||
	    (sim->plan.has_volumes && (repair_nodes(sim) || bring_back_owner(sim))) ||
	    sim->now_us < sim->kv.whole_us + (uint64_t)PATIENCE_S * SECOND)
		return;
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_TASK); e;
	     e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (!t->node_id && task_shown_desire(t) <= TASK_COMPLETE && t->status.err &&
		    rng_chance(&sim->rng, 1, 2) && follow_advice(sim, t->status.err))
			return;
	}
	(void)lift_constraint(sim);
}

void volume_users_answer(struct sim *sim, const char *warning)
{
	if (clients_quiet(sim) && !repair_nodes(sim) &&
	    (strstr(warning, " (removed)") || strstr(warning, " the replicas of ")))
		(void)follow_advice(sim, warning); /* if this fails, the warning stays */
}

/* ---- the drill ---- */

static void isolate_machine(struct host *host)
{
	for (int i = 0; i < HOSTS; i++)
		host->sim->cut[host->number][i] = host->sim->cut[i][host->number] =
			i != host->number;
	agents_cut(host);
}

/* Switches off the home of a service's volume for good. Before that, its copies may fail for a
 * while, and the service may change. */
static void lose_home_for_good(struct sim *sim, struct host *host, int keeper)
{
	const int has_no_transfers = rng_chance(&sim->rng, 1, 2);

	sim->marks[MARK_DRILL]++;
	for (struct host *other = sim->hosts; other < sim->hosts + HOSTS; other++)
		other->is_behind_nat = has_no_transfers;
	if (rng_chance(&sim->rng, 1, 2))
		deploy_keeper(sim, rng_chance(&sim->rng, 1, 2) ? keeper : draw_keeper(sim), "");
	sim_pass(sim, sim_between(sim, 1, has_no_transfers ? 40000 : 5000) * MS);
	sim_trace(sim, "---- %s is lost", host->name);
	if (rng_chance(&sim->rng, 1, 2)) {
		isolate_machine(host);
	} else {
		host_crash_for(host, 1, NEVER_US);
		engine_leave(host, NEVER_US, 1);
	}
}

/* Begins a drain of the host, or a move of one of the container's volumes, mostly to the node that
 * holds its copy. */
static void begin_leaving(struct sim *sim, const struct host *host, const struct container *c)
{
	const struct node *n = state_node(&sim->checks.shadow, host->node_id);
	const struct volume *v =
		c->volume_count ? state_volume(&sim->checks.shadow, c->volumes[0]) : NULL;

	if (!v || !v->copy || !v->copy->peer || rng_chance(&sim->rng, 1, 2))
		set_availability(sim, n, n->spec.role, "drain");
	else
		send_volume_command(sim, v->name, "/move?node=",
				    rng_chance(&sim->rng, 3, 4) ? v->copy->peer :
								  draw_machine(sim)->node_id);
}

/* Switches the host off for good, in most runs while its data is moving away and its containers are
 * slow to stop. The host may be a manager, but only if the swarm says that the data would fail
 * over. */
static void lose_home_as_predicted(struct sim *sim, struct host *host, const struct container *c)
{
	if (rng_chance(&sim->rng, 3, 4)) {
		for (struct container *slow = host->engine.containers; slow; slow = slow->next) {
			slow->hangs = 1;
			slow->stop_us = sim_between(sim, 1, LEAVING_MAX_S) * SECOND;
		}
		begin_leaving(sim, host, c);
		sim_pass(sim, sim_between(sim, 1, rng_chance(&sim->rng, 1, 3) ? 2000 : 30000) * MS);
	}
	if (sim->failed || !failover_drill_is_predicted(host))
		return;
	failover_drill_lose(host);
	failover_drill_await(sim);
}

void volume_users_drill(struct sim *sim)
{
	struct host *host = NULL;
	const struct container *c = draw_container(sim, &host);

	sim_trace(sim, "==== the drill");
	if (c && has_habit(sim, HABIT_COPIES) &&
	    (nodes_is_manager(host) || rng_chance(&sim->rng, 1, 2))) {
		lose_home_as_predicted(sim, host, c);
		return;
	}
	if (c && has_habit(sim, HABIT_COPIES))
		lose_home_for_good(sim, host, keeper_of_container(sim, c) % KEEPERS);
	else if (c && has_habit(sim, HABIT_SLOW_STOPS))
		replace_some_task(sim);
	else
		return;
	sim_pass(sim, (uint64_t)DRILL_S * SECOND);
}
