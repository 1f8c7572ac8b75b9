/* Implements project_users.h. Each request describes a whole spec, so a lost answer needs no care.
 * The project `blog` may join a network of `watch`, whose agent may have the engine's socket. */
#include "project_users.h"
#include "volume_habits.h"
#include <string.h>
#include "check_affinity.h"
#include "check_health.h"
#include "check_tasks.h"
#include "check_volumes.h"
#include "contents.h"
#include "health.h"
#include "failover_drill.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "projects.h"
#include "volume_users.h"

enum {
	BODY_MAX = 1 << 16,
	TRIES_MAX = 100,
	STILL_S = 40, /* the swarm has settled after this long without a new container */
	REST_MAX_S = 300,
	PATIENCE_S = 30, /* how long the operator waits between two remedies */
	DRILL_S = 40,
	/* how long a project with data, but without a copy, waits for its home */
	HOME_WAIT_S = 120,
};

enum { SHOP_APP, SHOP_DB, SHOP_WEB, SHOP_JOB, BLOG_APP, BLOG_DB, WATCH_AGENT, WATCH_UI, MEMBERS };

static const char *const member_names[MEMBERS] = {
	"shop_app", "shop_db", "shop_web",    "shop_job",
	"blog_app", "blog_db", "watch_agent", "watch_ui"
};

static const char *const dependencies[MEMBERS] = {
	[SHOP_APP] = "shop_db",
	[SHOP_WEB] = "shop_app",
	[BLOG_APP] = "blog_db",
};

/* What the operator's files say about a service. */
static struct shape {
	/* what it needs of its host, and what it shares with other services: words as in
	 * projects.h, or NULL */
	const char *need, *shared;
	const char *data; /* a volume or a folder, or NULL */
	const char *excluded; /* a hostname that a constraint excludes, or NULL */
	const struct host *origin;
	uint64_t replicas;
	int has_copy, starts_first, joins_network;
	int is_outside; /* its folder lies outside the project */
	int has_dependency;
} shapes[MEMBERS];

static uint64_t followed_us;
/* in this run, few services have host-dependent settings or constraints, so that more moves
 * succeed */
static int are_plain;

void project_users_plan(struct sim *sim)
{
	struct plan *p = &sim->plan;

	volume_users_plan(sim);
	p->has_projects = 1;
	p->habits = sim->seed * UINT64_C(0x9e3779b97f4a7c15) >> HABIT_IDLE << HABIT_IDLE;
	are_plain = rng_chance(&sim->rng, 1, 2);
	p->workers = p->hosts == 1 ? 3 : 1;
	p->faults_us = sim_between(sim, 60, p->hosts == 1 ? 180 : 80) * SECOND;
	/* In half of the runs, turn most faults off. The checks of services that must share a host
	 * skip failing hosts, and so would never apply if hosts failed all the time. */
	if (rng_chance(&sim->rng, 1, 2)) {
		sim->options[OPT_ERROR] = sim->options[OPT_HANG] = sim->options[OPT_CRASH] = 0;
		sim->options[OPT_DISK_DIES] = sim->options[OPT_SESSION] = 0;
		p->nemesis_us *= 3;
	}
}

static bool is_one_of(struct sim *sim, uint64_t of)
{
	return rng_chance(&sim->rng, 1, of);
}

static struct host *draw_host(struct sim *sim)
{
	struct host *host;

	do
		host = &sim->hosts[rng_below(&sim->rng, (uint64_t)sim->host_count)];
	while (host->has_rejoined);
	return host;
}

static void send_order(struct sim *sim, const char *method, const char *target, const char *body)
{
	for (int i = 0; i < TRIES_MAX; i++) { /* each try draws a host, which may be no manager */
		if (clients_send(sim, NULL, REQUEST_VOLUME, method, target, slice_of(body)))
			return;
	}
}

/* ---- services ---- */

static const struct service *find_member(const struct sim *sim, int member)
{
	return state_find_name(&sim->checks.shadow, OBJECT_SERVICE, member_names[member]);
}

static bool is_same_project(int a, int b)
{
	return *member_names[a] == *member_names[b];
}

bool project_users_is_job(const struct container *c)
{
	return slice_has_prefix(slice_of(c->name), member_names[SHOP_JOB]);
}

static const char *draw_own_need(struct sim *sim, int member)
{
	if (member == WATCH_AGENT && !is_one_of(sim, 4))
		return "engine";
	if (is_one_of(sim, 5))
		return "host";
	return is_one_of(sim, 10) ? "network" : NULL;
}

static void draw_needs(struct sim *sim, int member)
{
	static const char *const shared[] = { "/srv/logs", "/srv/logs/app", "/srv/logs/db",
					      "/srv/logs2", "ipc" };
	struct shape *s = &shapes[member];

	s->need = draw_own_need(sim, member);
	s->shared = is_one_of(sim, are_plain ? 10 : 2) ?
			    shared[rng_below(&sim->rng, sizeof(shared) / sizeof(*shared))] :
			    NULL;
	s->excluded = is_one_of(sim, are_plain ? 30 : 8) ? draw_host(sim)->name : NULL;
	s->replicas = member == SHOP_WEB || (member == WATCH_UI && is_one_of(sim, 3)) ?
			      sim_between(sim, 1, 3) :
			      1;
}

static void draw_shape(struct sim *sim, int member, const struct host *origin)
{
	const int is_db = member == SHOP_DB || member == BLOG_DB;
	struct shape *s = &shapes[member];

	*s = (struct shape){ .origin = origin };
	draw_needs(sim, member);
	if (is_db ? !is_one_of(sim, 4) :
		    (member == SHOP_APP || member == BLOG_APP) && is_one_of(sim, 2))
		s->data = arena_printf(&sim->data, is_one_of(sim, 4) ? "/%s" : "%s.data",
				       member_names[member]);
	s->is_outside = s->data && *s->data == '/' && is_one_of(sim, 3);
	s->has_copy = s->data && is_one_of(sim, is_db ? 2 : 4);
	s->has_dependency = dependencies[member] && is_one_of(sim, 2);
	s->starts_first = !s->data && is_one_of(sim, 5);
	s->joins_network = (member == WATCH_AGENT || member == BLOG_APP) && !is_one_of(sim, 3);
}

static void put_member_labels(struct sim *sim, struct json_writer *w, int member)
{
	const struct shape *s = &shapes[member];
	const int has_origin = (s->need && *s->need != 'e') || (s->data && *s->data == '/');
	struct strings needs = { 0 };

	if (s->need)
		needs = strings_with(&sim->data, &needs, s->need);
	if (s->shared)
		needs = strings_with(&sim->data, &needs, s->shared);
	const struct labels labels =
		projects_labels(sim, member_names[member], &needs,
				has_origin && *s->origin->node_id ? s->origin : NULL);

	json_write_key(w, "Labels");
	json_open_object(w);
	for (uint32_t i = 0; i < labels.count; i++)
		json_put_str(w, labels.items[i].key, labels.items[i].value);
	json_put_str(w, ALERT_AFTER_LABEL, CHECK_HEALTH_AFTER);
	if (s->has_copy) {
		json_put_str(w, COPY_LABEL, "5s");
		json_put_str(w, COPY_WAIT_LABEL, member == SHOP_DB && sim->seed % 2 ? "12s" : "3s");
	}
	json_close_object(w);
}

/* Returns the service's task template as JSON. A new value of `mark` makes the service replace its
 * containers. */
static const char *member_template(struct arena *a, int member, uint64_t mark)
{
	const struct shape *s = &shapes[member];
	const int is_folder = s->data && *s->data == '/';
	const char *placement = "null", *mount = "", *folders = "";

	if (s->excluded)
		placement =
			arena_printf(a, "{\"Constraints\":[\"node.hostname!=%s\"]}", s->excluded);
	if (s->data)
		mount = arena_printf(a, "{\"Type\":\"%s\",\"Source\":\"%s\",\"Target\":\"/d\"}",
				     is_folder ? "bind" : "volume", s->data);
	if (is_folder)
		folders = arena_printf(a, ",\"" FOLDERS_LABEL "\":\"%s%s\"", s->data,
				       s->is_outside ? "" : "\\tproject:./data");
	return arena_printf(
		a,
		"{\"RestartPolicy\":{\"Delay\":1000000000},\"Placement\":%s,\"Networks\":[%s],"
		"\"ContainerSpec\":{\"Image\":\"app0\",\"Env\":[\"SIM_MARK=%ju\"],\"Mounts\":[%s],"
		"\"Labels\":{\"kind\":\"member\"%s%s}}}",
		placement, s->joins_network ? "{\"Target\":\"watch_default\"}" : "", mark, mount,
		member == SHOP_JOB ? "" : ",\"" RESTART_LABEL "\":\"in-place\"", folders);
}

static void deploy_member(struct sim *sim, int member, int is_release)
{
	const struct service *s = find_member(sim, member);
	const uint64_t mark =
		s && !is_release ? check_mark(&s->spec.task_template) : ++sim->clients.last_mark;
	struct json_writer w;
	struct buf b;

	buf_init(&b, BODY_MAX);
	json_begin(&w, &b);
	json_open_object(&w);
	json_put_str(&w, "Name", member_names[member]);
	put_member_labels(sim, &w, member);
	json_write_key(&w, "Mode");
	json_write_raw(
		&w, slice_of(member == SHOP_JOB ?
				     "{\"ReplicatedJob\":{}}" :
				     arena_printf(&sim->data, "{\"Replicated\":{\"Replicas\":%ju}}",
						  shapes[member].replicas)));
	if (member != SHOP_JOB) {
		json_write_key(&w, "UpdateConfig");
		json_printf(&w, "{'Monitor':1000000000,'FailureAction':'continue','Order':%s}",
			    shapes[member].starts_first ? "start-first" : "stop-first");
	}
	json_write_key(&w, "TaskTemplate");
	json_write_raw(&w, slice_of(member_template(&sim->data, member, mark)));
	json_close_object(&w);
	const char *after = shapes[member].has_dependency ? dependencies[member] : "";

	send_order(sim, "POST",
		   s ? arena_printf(&sim->data, "/services/%s/update?version=%ju&after=%s",
				    s->meta.id, s->meta.version, after) :
		       arena_printf(&sim->data, "/services/create?after=%s", after),
		   buf_str(&b));
	buf_done(&b);
}

static void deploy_member_later(struct sim *sim, struct happening *h)
{
	if (sim->faults)
		deploy_member(sim, (int)h->id, (int)h->more);
}

static int draw_member(struct sim *sim)
{
	return (int)rng_below(&sim->rng, MEMBERS);
}

/* Schedules the deploys of all services in the project of `of_member`. As with `up`, they are sent
 * either almost at once, or over several seconds. */
static void deploy_project(struct sim *sim, int of_member, uint64_t in_us)
{
	const uint64_t within_ms = is_one_of(sim, 2) ? 20 : 3000;

	if (!state_find_name(&sim->checks.shadow, OBJECT_NETWORK, "watch_default"))
		send_order(sim, "POST", "/networks/create",
			   "{\"Name\":\"watch_default\",\"Driver\":\"overlay\",\"Labels\":{"
			   "\"com.docker.stack.namespace\":\"watch\"}}");
	for (int member = 0; member < MEMBERS; member++) {
		if (!is_same_project(member, of_member))
			continue;
		struct happening *h = sim_at(sim, in_us + sim_between(sim, 1, within_ms) * MS,
					     deploy_member_later, NULL);

		h->id = (uint64_t)member;
		h->more = (uint64_t)is_one_of(sim, 2);
	}
}

static void deploy_some_project(struct sim *sim)
{
	deploy_project(sim, draw_member(sim), 0);
}

static void edit_some_member(struct sim *sim)
{
	const int member = draw_member(sim);

	draw_needs(sim, member);
	deploy_member(sim, member, is_one_of(sim, 2));
}

static void remove_some_member(struct sim *sim)
{
	send_order(sim, "DELETE",
		   arena_printf(&sim->data, "/services/%s", member_names[draw_member(sim)]), "");
}

static void rebalance_member(struct sim *sim, int member)
{
	send_order(sim, "POST",
		   arena_printf(&sim->data, "/services/%s/rebalance", member_names[member]), "");
}

static void rebalance_some_project(struct sim *sim)
{
	const int of_member = draw_member(sim);

	for (int member = 0; member < MEMBERS; member++) {
		if (is_same_project(member, of_member) && !is_one_of(sim, 3))
			rebalance_member(sim, member);
	}
}

/* ---- nodes and data ---- */

static void move_member_data(struct sim *sim, int member, const struct host *to)
{
	const struct shape *s = &shapes[member];

	if (s->data)
		send_order(sim, "POST",
			   arena_printf(&sim->data,
					*s->data == '/' ? "/swarm/volumes/%%252F%s/move?node=%s" :
							  "/swarm/volumes/%s.data/move?node=%s",
					member_names[member], to->node_id),
			   "");
}

static void move_some_data(struct sim *sim)
{
	move_member_data(sim, is_one_of(sim, 2) ? SHOP_DB : draw_member(sim), draw_host(sim));
}

static void order_project_move(struct sim *sim, int member, const char *query)
{
	const char *name = member_names[member];

	send_order(sim, "POST",
		   arena_printf(&sim->data, "/swarm/projects/%.*s/move?%s", (int)strcspn(name, "_"),
				name, query),
		   "");
}

static void cancel_project_move(struct sim *sim, struct happening *h)
{
	if (sim->faults)
		order_project_move(sim, (int)h->id, "cancel=1");
}

static void free_disk(struct sim *sim, struct happening *h)
{
	sim->hosts[h->id].is_full = sim->hosts[h->id].restore_error = 0;
}

static void spoil_target(struct sim *sim, struct happening *h)
{
	struct host *host = &sim->hosts[h->id];

	if (!sim->faults || !host->up || host->engine.away)
		return;
	const uint64_t for_us = sim_between(sim, 1, 25) * SECOND;

	if (!nodes_is_manager(host) && is_one_of(sim, 3)) {
		host_crash_for(host, 1, for_us);
		host_forget_netmap(host);
		engine_leave(host, for_us, 1);
		return;
	}
	if (is_one_of(sim, 2))
		host->is_full = 1;
	else
		host->restore_error = ERR_FULL;
	sim_at(sim, for_us, free_disk, NULL)->id = h->id;
}

/* Moves a random project, and sometimes cancels the move or disturbs its target. Each step of a
 * move is short, so most of these troubles come early. */
static void move_some_project(struct sim *sim)
{
	const int member = draw_member(sim);
	const struct host *to = draw_host(sim);
	const uint64_t in_us = sim_between(sim, 1, is_one_of(sim, 3) ? 6000 : 1500) * MS;

	order_project_move(sim, member,
			   is_one_of(sim, 4) ? "" :
					       arena_printf(&sim->data, "node=%s", to->node_id));
	if (is_one_of(sim, 5))
		sim_at(sim, in_us, cancel_project_move, NULL)->id = (uint64_t)member;
	else if (is_one_of(sim, 3))
		sim_at(sim, in_us, spoil_target, NULL)->id = (uint64_t)to->number;
}

static void set_drain(struct sim *sim, const struct node *n, int is_drained, int lifts)
{
	const char *role = n->spec.role == ROLE_MANAGER ? "manager" : "worker";

	send_order(sim, "POST",
		   arena_printf(&sim->data, "/nodes/%s/update?version=%ju%s", n->meta.id,
				n->meta.version, lifts ? "&liftNeeds=1" : ""),
		   arena_printf(&sim->data, "{\"Role\":\"%s\",\"Availability\":\"%s\"}", role,
				is_drained ? "drain" : "active"));
}

/* Drains a random node, sometimes as `node update --move-volumes` does. */
static void drain_some_node(struct sim *sim)
{
	const struct host *host = draw_host(sim), *to = draw_host(sim);
	const struct node *n = state_node(&sim->checks.shadow, host->node_id);
	const int lifts = is_one_of(sim, 3);

	if (!n)
		return;
	set_drain(sim, n, 1, lifts);
	for (int member = 0; member < MEMBERS && lifts; member++) {
		if (shapes[member].data && contents_find(host, shapes[member].data))
			move_member_data(sim, member, to);
	}
}

static void end_some_drain(struct sim *sim)
{
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_NODE); e;
	     e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->spec.availability == AVAILABILITY_DRAIN && !is_one_of(sim, 3))
			set_drain(sim, n, 0, 0);
	}
}

static void remove_some_node(struct sim *sim)
{
	if (is_one_of(sim, 3))
		admins_remove(sim);
}

static void project_user_acts(struct sim *sim, struct happening *h)
{
	static void (*const acts[])(struct sim *) = {
		deploy_some_project, deploy_some_project, edit_some_member,
		remove_some_member,  move_some_data,	  rebalance_some_project,
		drain_some_node,     drain_some_node,	  end_some_drain,
		end_some_drain,	     remove_some_node,	  volume_users_strike,
		volume_users_strike, volume_users_strike, volume_users_strike,
		move_some_project,   move_some_project,	  move_some_project,
	};

	(void)h;
	if (!sim->faults)
		return;
	sim_at(sim, sim_between(sim, 10 * MS, 2 * sim->plan.user_us), project_user_acts, NULL);
	acts[rng_below(&sim->rng, sizeof(acts) / sizeof(*acts))](sim);
}

static void deploy_all_projects(struct sim *sim, struct happening *h)
{
	const struct host *origin = NULL;

	(void)h;
	for (int member = 0; member < MEMBERS; member++) {
		const int is_first = member == 0 || !is_same_project(member, member - 1);

		origin = is_first && (!origin || is_one_of(sim, 2)) ? draw_host(sim) : origin;
		draw_shape(sim, member, origin);
		if (is_first)
			deploy_project(sim, member, sim_between(sim, 100, 8000) * MS);
	}
	sim_at(sim, 10 * SECOND, project_user_acts, NULL);
}

void project_users_start(struct sim *sim)
{
	followed_us = 0;
	sim_at(sim, 2 * SECOND, deploy_all_projects, NULL);
}

/* ---- phase 2 ---- */

static void wait_for_rest(struct sim *sim)
{
	uint64_t made = 0;

	for (int waited_s = 0, still_s = 0; still_s < STILL_S && !sim->failed; waited_s++) {
		const uint64_t before = made;

		sim_pass(sim, SECOND);
		made = 0;
		for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++)
			made += host->engine.serial;
		still_s = made == before ? still_s + 1 : 0;
		if (waited_s > REST_MAX_S)
			sim_fail(sim, "containers are still replaced, %d s after the last change",
				 waited_s);
	}
}

/* Returns true if a task of the service waits. With or_staged, this includes a replacement task
 * beside which the old task still runs. */
static bool has_waiting_task(const struct sim *sim, const struct service *s, int or_staged)
{
	struct state_tasks it;

	for (const struct task *t = s ? state_service_tasks(&sim->checks.shadow, s->meta.id, &it) :
					NULL;
	     t; t = state_tasks_next(&it)) {
		if ((task_is_active(t) || (or_staged && t->replaces)) &&
		    t->status.state < TASK_ASSIGNED)
			return true;
	}
	return false;
}

void project_users_rest(struct sim *sim)
{
	struct buf health;

	wait_for_rest(sim);
	buf_init(&health, BODY_MAX);
	for (int member = health_of_leader(sim, &health) ? 0 : MEMBERS; member < MEMBERS;
	     member++) {
		const struct service *s = find_member(sim, member);

		if (!has_waiting_task(sim, s, 0) || strstr(buf_str(&health), s->meta.id))
			continue;
		check_tasks_trace(sim);
		sim_fail(sim, "a task of %s waits, and health has no word of it", s->spec.name);
	}
	buf_done(&health);
	followed_us = sim->now_us;
}

static bool needs_its_host(const struct shape *s)
{
	return s->need && *s->need != 'e';
}

/* Acts as the operator for a waiting service that must share a host with a service elsewhere: moves
 * its data, or redeploys it with a constraint. Returns false if neither applies; the service must
 * then start without help. */
static bool take_way_out(struct sim *sim, int member)
{
	const unsigned hosts =
		check_affinity_neighbour_hosts(sim, find_member(sim, member)->meta.id);
	struct shape *s = &shapes[member];

	if (hosts && s->data) {
		move_member_data(sim, member, &sim->hosts[__builtin_ctz(hosts)]);
	} else if (hosts && needs_its_host(s)) {
		s->excluded = "nowhere";
		deploy_member(sim, member, 0);
	}
	return hosts && (s->data || needs_its_host(s));
}

static void drop_constraints(struct sim *sim)
{
	for (int member = 0; member < MEMBERS; member++) {
		const struct service *s = find_member(sim, member);
		const struct placement *p = s ? s->spec.task_template.placement : NULL;

		if (!p || !p->constraints.count ||
		    strings_have(&p->constraints, "node.hostname!=nowhere"))
			continue;
		shapes[member].excluded = "nowhere";
		deploy_member(sim, member, 0);
	}
}

static void bring_back_dependency(struct sim *sim, int member)
{
	for (int other = 0; other < MEMBERS; other++) {
		if (slice_is(slice_of(dependencies[member]), member_names[other]) &&
		    shapes[member].has_dependency && !find_member(sim, other))
			deploy_member(sim, other, 0);
	}
}

void project_users_follow(struct sim *sim)
{
	if (!sim->plan.has_projects || sim->now_us < followed_us + (uint64_t)PATIENCE_S * SECOND)
		return;
	followed_us = sim->now_us;
	for (int member = 0; member < MEMBERS; member++) {
		if (!has_waiting_task(sim, find_member(sim, member), 1))
			continue;
		drop_constraints(sim);
		bring_back_dependency(sim, member);
		if (clients_quiet(sim) && take_way_out(sim, member))
			return;
	}
}

void project_users_answer(struct sim *sim, const char *warning)
{
	static const char command[] = "'swarmbox compose -p ";
	struct slice rest = slice_of(strstr(warning, command));

	if (!rest.len || !clients_quiet(sim) ||
	    sim->now_us < followed_us + (uint64_t)PATIENCE_S * SECOND)
		return;
	followed_us = sim->now_us;
	rest = slice_skip(rest, strlen(command));
	const struct slice project = slice_cut(&rest, ' ');

	(void)slice_cut(&rest, ' '); /* skip the word "move" */
	const struct slice name = slice_cut(&rest, '\'');

	/* A host that has joined again shares its name with its former node. */
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (slice_is(name, host->name) && !host->exited)
			send_order(sim, "POST",
				   arena_printf(&sim->data, "/swarm/projects/%.*s/move?node=%s",
						SLICE_ARGS(project), host->node_id),
				   "");
	}
}

/* ---- the drill ---- */

/* Returns true if the stored service has a need (projects.h) of this kind. It reads the stored
 * spec, which lost requests may have left older than the operator's files. */
static bool has_need(const struct service *s, const char *kind)
{
	const char *needs = s ? labels_get(&s->spec.labels, NEEDS_LABEL) : NULL;

	for (struct slice rest = slice_of(needs); rest.len;) {
		if (slice_has_prefix(slice_cut(&rest, '\n'), kind))
			return true;
	}
	return false;
}

static bool has_constraint(const struct service *s)
{
	return s->spec.task_template.placement &&
	       s->spec.task_template.placement->constraints.count;
}

static bool is_free_single(const struct sim *sim, int member)
{
	const struct service *s = find_member(sim, member);

	return (has_need(s, "nothing") || has_need(s, "engine")) && !has_need(s, "neighbours") &&
	       !shapes[member].data && !has_constraint(s) && s->spec.mode.replicated &&
	       *s->spec.mode.replicated->replicas == 1;
}

static unsigned hosts_of_member(const struct sim *sim, int member)
{
	return check_affinity_hosts(sim, find_member(sim, member)->meta.id);
}

/* Checks that the project's services with one replica and no host-dependent settings run on one
 * host. If the project's data is on one host, it must be the same host. */
static void check_gathered(struct sim *sim, int member)
{
	unsigned singles = 0, data = 0;
	bool has_free_data = false;

	for (int other = 0; other < MEMBERS; other++) {
		if (!is_same_project(member, other) || !find_member(sim, other))
			continue;
		singles |= is_free_single(sim, other) ? hosts_of_member(sim, other) : 0;
		if (!shapes[other].data || !hosts_of_member(sim, other))
			continue;
		data |= hosts_of_member(sim, other);
		has_free_data |= !has_constraint(find_member(sim, other));
	}
	if (singles == hosts_of_member(sim, member) && (!has_free_data || (data & singles)))
		return;
	check_tasks_trace(sim);
	sim_fail(sim, "%s runs away from its project, after a rebalance", member_names[member]);
}

static void gather_projects(struct sim *sim)
{
	for (int member = 0; member < MEMBERS; member++) {
		if (is_free_single(sim, member))
			rebalance_member(sim, member);
	}
	wait_for_rest(sim);
	for (int member = 0; member < MEMBERS; member++) {
		if (is_free_single(sim, member))
			check_gathered(sim, member);
	}
}

static bool is_copied(const struct sim *sim, int member)
{
	int has_copy = shapes[member].has_copy;

	for (int other = 0; other < MEMBERS && !shapes[member].is_outside; other++)
		has_copy |= is_same_project(member, other) && find_member(sim, other) &&
			    shapes[other].has_copy;
	return shapes[member].data && has_copy;
}

/* Returns a bit for each service that runs on `host`, and must keep running if that host is lost.
 * Services that must share a host with a copied service do not count, unless they have a
 * constraint. */
static unsigned find_survivors(const struct sim *sim, const struct host *host)
{
	unsigned survivors = 0;
	int has_any_constraint = 0;

	for (int member = 0; member < MEMBERS; member++)
		has_any_constraint |=
			find_member(sim, member) && has_constraint(find_member(sim, member));
	for (int member = 0; member < MEMBERS; member++) {
		if (!find_member(sim, member) || shapes[member].has_dependency)
			continue;
		if (is_free_single(sim, member) || (is_copied(sim, member) && !has_any_constraint))
			survivors |= (hosts_of_member(sim, member) >> host->number & 1) << member;
	}
	return survivors;
}

/* Returns true if the project of the service `member` has data, but no failover copy. Such a
 * project may wait for its home node. */
static bool may_await_home(const struct sim *sim, int member)
{
	int has_data = 0, has_copy = 0;

	for (int other = 0; other < MEMBERS; other++) {
		if (!is_same_project(member, other) || !find_member(sim, other))
			continue;
		has_data |= shapes[other].data != NULL;
		has_copy |= shapes[other].has_copy;
	}
	return has_data && !has_copy;
}

static struct host *draw_busy_worker(struct sim *sim)
{
	struct host *drawn = NULL;
	uint64_t count = 0;

	for (struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		if (!nodes_is_manager(host) && find_survivors(sim, host) && is_one_of(sim, ++count))
			drawn = host;
	}
	return drawn;
}

/* Makes all drained nodes active again. The operator leaves a drain in place unless a task waits,
 * but the services of the lost host need a node. */
static void end_all_drains(struct sim *sim)
{
	for (const struct host *host = sim->hosts; host < sim->hosts + HOSTS; host++) {
		const struct node *n = state_node(&sim->checks.shadow, host->node_id);

		if (!n || n->spec.availability == AVAILABILITY_ACTIVE)
			continue;
		set_drain(sim, n, 0, 0);
		wait_for_rest(sim);
	}
}

static void check_moves_have_ended(struct sim *sim)
{
	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_PROJECT); e;
	     e = map_next(e)) {
		const struct project_record *r = state_entry(e);

		if (r->move && r->move->state == PROJECT_MOVING)
			sim_fail(sim, "all is well, but project %s is still moving", r->name);
	}
}

void project_users_drill(struct sim *sim)
{
	end_all_drains(sim);
	sim_trace(sim, "==== the projects are gathered");
	gather_projects(sim);
	check_moves_have_ended(sim);
	struct host *host = sim->failed ? NULL : draw_busy_worker(sim);

	if (!host)
		return;
	const unsigned survivors = find_survivors(sim, host);
	const uint64_t lost_us = sim->now_us;

	failover_drill_lose(host);
	sim_pass(sim, (uint64_t)DRILL_S * SECOND);
	failover_drill_await(sim);
	for (int member = 0; member < MEMBERS; member++) {
		if (!(survivors >> member & 1))
			continue;
		while (!hosts_of_member(sim, member) && may_await_home(sim, member) &&
		       sim->now_us < lost_us + (uint64_t)(DRILL_S + HOME_WAIT_S) * SECOND &&
		       !sim->failed)
			sim_pass(sim, SECOND);
		if (hosts_of_member(sim, member))
			continue;
		check_tasks_trace(sim);
		sim_fail(sim, "%s does not go on without %s", member_names[member], host->name);
	}
	wait_for_rest(sim);
}
