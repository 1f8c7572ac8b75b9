/*
 * The rules of GET /swarm/health, see private.h and health_run.h.
 *
 * The rules have no memory but crashes.h and degraded.h, which follow the log. So they cost
 * little while no client asks, and a new leader comes to the same result.
 */
#include <stdarg.h>
#include <stdio.h>
#include "applets/manager/api/autonomous.h"
#include "applets/manager/api/redaction.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/migrate/migrate.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/health/affected.h"
#include "applets/manager/health/backup_rules.h"
#include "applets/manager/health/health_run.h"
#include "applets/manager/health/identity_rules.h"
#include "applets/manager/health/image_rules.h"
#include "applets/manager/health/private.h"
#include "applets/manager/health/service_rules.h"
#include "applets/manager/health/version_rules.h"
#include "applets/manager/health/volume_rules.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/mounts/unfit_files.h"
#include "applets/manager/health/clear_text.h"
#include "applets/lib/model/initial_labels.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/version.h"
#include "applets/manager/health/route_rules.h"
#include "applets/lib/model/offsite.h"
#include "applets/manager/mounts/volume_alias.h"

enum {
	PROBLEMS_MAX = 100,		/* listed of each severity */
	NAMES_MAX = 10000,		/* of services in all problems; then each gets one name */
	DISK_WARNING = 90, DISK_CRITICAL = 97, MEMORY_WARNING = 95,	/* percent used */
	VOTE_WAIT_MS = 30000,		/* a new manager usually votes within a second */
	PIECE_COST = 1000,		/* see struct health_part: about 3 ms */
	SERVICES_TOGETHER = 125,	/* in a group of stacks, or more */
	ENTRIES_TOGETHER = 10,		/* of projects, in one piece */
};

struct findings {
	const struct api_context *turn;
	struct json_writer *w;
	const char *object;	/* id of the object that the rules look at */
	struct strings also;	/* see struct volume_rules */
	int is_for_all;		/* their problems concern every stack */
	int hits_tasks;		/* they affect the tasks of the node that is the object */
	struct health_run *run;
	struct call *call;
	/* Images and volumes are on their way then, so any advice about them would be wrong. */
	int is_recovering;
	const struct strings *traefiks;	/* NULL: not listed yet */
	struct image_search images;
	struct volume_rules volumes;
	struct affected affected;
	struct redaction foreign;
};

/* Returns 1 if the object belongs to the reader's stacks, or concerns every stack. */
static int is_object_shown(const struct findings *f)
{
	const struct state *s = f->turn->state;

	if (!f->volumes.stacks.count || f->is_for_all)
		return 1;
	const enum object_kind kind = state_service(s, f->object) ? OBJECT_SERVICE : OBJECT_VOLUME;

	return scope_allows(&f->volumes.stacks,
			    scope_stack_of(s, kind, state_find(s, kind, f->object)));
}

/* n: NULL, or what nodes have reported. */
static void find_affected(struct findings *f, const struct node_finding *n)
{
	affected_reset(&f->affected);
	if (!f->affected.call)
		return;		/* a worker has no state */
	affected_add_object(&f->affected, f->object);
	for (uint32_t i = 0; i < f->also.count; i++)
		affected_add_object(&f->affected, f->also.items[i]);
	if (f->hits_tasks)
		affected_add_node(&f->affected, f->object);
	if (n && n->problem)
		affected_add_problem(&f->affected, n->problem, &n->nodes);
}

/* A login for some stacks gets a problem if it may see the object, or an affected service. */
static void write_problem(struct findings *f, enum severity severity, const char *rule,
			  const char *text, const struct node_finding *n)
{
	struct arena *a = f->turn->arena;

	if (f->run->counts[severity] >= PROBLEMS_MAX)
		return;
	find_affected(f, n);
	if (!f->affected.names.count && !is_object_shown(f))
		return;
	struct strings services = {
		arena_array(a, f->affected.names.count + 1, sizeof(char *)), 0 };
	const struct volume *v = f->object && f->turn->state && is_object_shown(f) ?
		state_find(f->turn->state, OBJECT_VOLUME, f->object) : NULL;
	const struct problem_answer problem = {
		.severity = (int)severity,
		.rule = rule,
		.object = f->object && (n || is_object_shown(f)) ? f->object : "",
		/* Alerts tell the problems of one node apart by their subject, too. */
		.subject = n ? redaction_hide_name(&f->foreign, a, n->subject) : NULL,
		.text = volume_alias_rewrite(a, f->turn->state,
					     redaction_hide(&f->foreign, a, text)),
		.services = &services,
		.volumes = v ? strings_with(a, &(struct strings){}, v->name) : (struct strings){},
	};

	for (struct map_entry *e = map_first(&f->affected.names); e; e = map_next(e)) {
		services.items[services.count++] = arena_str(a, e->key);
		if (++f->run->name_count >= NAMES_MAX)
			break;
	}
	if (f->call && project_entries_absorb(&f->run->projects, f->call, &problem))
		return;
	f->run->counts[severity]++;
	model_encode(f->w, &health_answer_problem_table, MODEL_API, &problem);
}

static void write_entry(struct findings *f, struct problem_answer entry)
{
	struct arena *a = f->turn->arena;

	entry.text = volume_alias_rewrite(a, f->turn->state,
					  redaction_hide(&f->foreign, a, entry.text));
	model_encode(f->w, &health_answer_problem_table, MODEL_API, &entry);
}

/* Writes the entries of some projects. Returns true after the last one. */
static bool write_next_entries(struct findings *f)
{
	for (int round = 0; round < ENTRIES_TOGETHER; round++) {
		const struct list all = project_entries_next(&f->run->projects, f->call);

		if (!all.count)
			return true;
		for (uint32_t i = 0; i < all.count; i++) {
			const struct problem_answer *p = LIST_AT(&all, struct problem_answer, i);

			if (f->run->counts[p->severity]++ < PROBLEMS_MAX)
				write_entry(f, *p);
		}
	}
	return false;
}

__attribute__((format(printf, 4, 5)))
static void add_problem(struct findings *f, enum severity severity, enum health_rule rule,
			const char *format, ...)
{
	char text[2 * ERRMSG_MAX];	/* a task's error, and what it means */
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	write_problem(f, severity, health_rules_name(rule, severity), text, NULL);
	f->also = (struct strings){ 0 };
}

static void add_volume_problem(void *context, enum severity severity, enum health_rule rule,
			       const char *text)
{
	add_problem(context, severity, rule, "%s", text);
}

static void add_node_problem(void *context, const struct node_finding *n)
{
	struct findings *f = context;

	f->object = n->node_id;
	write_problem(f, n->severity, n->kind, n->text, n);
}

/* The API accepts some wrong labels, because earlier versions did. */
static void judge_labels(struct findings *f, const struct labels *labels, enum setting_place place,
			 const char *owner)
{
	struct errmsg why = { "" };

	if (settings_find_ignored(labels, place, &why))
		add_problem(f, SEVERITY_NOTICE, RULE_LABEL, "%s: %s", owner, why.text);
}

static void judge_managers(struct findings *f)
{
	const struct state *state = f->turn->state;
	const char *secret = settings_of_swarm(&state_cluster(state)->spec).web_cert;
	int all, reachable;

	if (secret && !state_find_name(state, OBJECT_SECRET, secret))
		add_problem(f, SEVERITY_WARNING, RULE_CERTIFICATE,
			    "--web-cert: secret %s not found. Run 'swarmbox secret create %s FILE'",
			    secret, secret);
	f->is_for_all = 1;
	if (f->turn->lacks_level)
		add_problem(f, SEVERITY_CRITICAL, RULE_VERSION, "%s", level_rise_lacking(f->turn));
	else if (f->turn->disk_error)
		add_problem(f, SEVERITY_CRITICAL, RULE_DISK,
			    "the log cannot be written: %s. Make room on this manager's disk, or "
			    "repair it", f->turn->disk_error);
	count_managers(f->turn, &all, &reachable);
	if (reachable < all)
		add_problem(f, reachable > all / 2 ? SEVERITY_WARNING : SEVERITY_CRITICAL,
			    RULE_QUORUM,
			    "only %d of %d managers answer%s (missing: %s)%s. Check the missing "
			    "hosts, and 'swarmbox logs' there", reachable, all,
			    reachable == 1 ? "s" : "", managers_away(f->turn),
			    reachable <= all / 2 ? ": the swarm accepts no changes" :
			    reachable - 1 <= all / 2 ? ": one more failure stops all changes" : "");
	else if (!monitor_leader(f->turn))
		add_problem(f, SEVERITY_CRITICAL, RULE_QUORUM,
			    "the managers have no leader. If that lasts, see 'swarmbox logs' on "
			    "each");
	else if (all == 2)
		add_problem(f, SEVERITY_WARNING, RULE_QUORUM,
			    "the swarm has two managers, and needs both: promote a third node");
	f->is_for_all = 0;
}

static void judge_versions(struct findings *f)
{
	const char *mixed = version_rules_mixed(f->turn), *waiting = version_rules_waiting(f->turn);
	struct labels labels = state_cluster(f->turn->state)->spec.labels;

	/* The warning about clear text asks for that choice already. */
	if (clear_text_find(f->turn->arena, f->turn->state).is_sent)
		labels = labels_with(f->turn->arena, &labels, ENCRYPTION_LABEL, "false");
	const char *unset = initial_labels_describe_unset(f->turn->arena, &labels);

	if (mixed)
		add_problem(f, SEVERITY_NOTICE, RULE_VERSION, "%s. See 'swarmbox upgrade --help'",
			    mixed);
	if (waiting)
		add_problem(f, SEVERITY_NOTICE, RULE_LEVEL, "%s", waiting);
	if (unset)
		add_problem(f, SEVERITY_NOTICE, RULE_DEFAULTS, "%s", unset);
}

static void judge_binary(struct findings *f, const struct node *n)
{
	const struct api_manager *m = api_manager_find(f->turn, n->meta.id);
	/* A node that was promoted while it was down may be too old to become a member. */
	uint32_t level = m ? m->level : n->spec.role == ROLE_MANAGER && *node_version(n) ?
					node_level(n) : 0;
	const char *missed = autonomous_missed(f->turn, n);
	const char *too_old = level ? level_rise_excludes(f->turn, level) : NULL;
	const char *lacks =
		n->status.state == NODE_DOWN ? NULL : version_rules_unit_lacks(f->turn, n);

	if (missed)
		add_problem(f, SEVERITY_NOTICE, RULE_BEHIND,
			    "node %s is behind: %s. Check that host's link", monitor_node_name(n),
			    missed);
	if (too_old && !node_is_older(n))	/* judge_node names that */
		add_problem(f, SEVERITY_WARNING, RULE_VERSION,
			    "manager %s is excluded from managing the swarm: %s. Install a newer "
			    "version there, or demote it", monitor_node_name(n), too_old);
	if (m && n->description.installed_level &&
	    n->description.installed_level < STORED_COMMAND_LEVEL &&
	    n->description.installed_level < state_level(f->turn->state))
		add_problem(f, SEVERITY_NOTICE, RULE_INSTALLED,
			    "the swarmbox that is installed on manager %s is too old for its "
			    "data, so 'swarmbox backup' fails there: install version %s",
			    monitor_node_name(n), node_version(n));
	if (lacks)
		add_problem(f, SEVERITY_WARNING, RULE_UNIT, "%s", lacks);
}

static void judge_node_settings(struct findings *f, const struct node *n)
{
	const char *name = monitor_node_name(n), *left_out = autonomous_left_out(f->turn, n);

	judge_labels(f, &n->spec.labels, SETTING_OF_NODE, name);
	if (left_out)
		add_problem(f, SEVERITY_NOTICE, RULE_MOVABLE,
			    "without a manager, node %s starts only some of the services that "
			    "belong together: to start %s, too, add the constraint "
			    "node.hostname==%s", name, left_out, name);
}

static void judge_node(struct findings *f, const struct node *n)
{
	const struct api_manager *m = api_manager_find(f->turn, n->meta.id);
	const char *name = monitor_node_name(n), *older = version_rules_older(f->turn, n);

	if (m && m->reachable && !m->votes && f->turn->now_ms >= m->since_ms + VOTE_WAIT_MS)
		add_problem(f, SEVERITY_WARNING, RULE_QUORUM,
			    "manager %s has no vote, because it has not copied the leader's log "
			    "yet: if this lasts, demote it and promote it again", name);
	if (older)
		add_problem(f, SEVERITY_WARNING, RULE_NODE, "%s", older);
	/* Operators drain a node before they switch it off. */
	else if (n->status.state != NODE_READY)
		add_problem(f, n->status.state == NODE_UNKNOWN ||
			    n->spec.availability == AVAILABILITY_DRAIN ? SEVERITY_NOTICE :
			    SEVERITY_WARNING, RULE_NODE, "node %s %s%s", name,
			    n->status.state == NODE_DOWN ? "is down" : "is not ready",
			    identity_rules_absence(f->turn, n));
	else if (f->turn->dispatch && !assignments_session(f->turn->dispatch, n->meta.id).id)
		add_problem(f, SEVERITY_NOTICE, RULE_NODE,
			    "node %s is not connected to the leader. %s", name, HEALTH_CHECK_HOST);
}

static void judge_load(struct findings *f, const struct monitor *m, const struct node *n)
{
	const struct load_history *l = monitor_load_of(m, n);
	const uint8_t *used = l ? l->percents[(l->count - 1) % LOAD_HISTORY] : NULL;
	const char *name = monitor_node_name(n);
	char left[TIME_TEXT_MAX];

	if (!l)
		return;
	if (used[LOAD_DISK] >= DISK_WARNING)
		add_problem(f,
			    used[LOAD_DISK] >= DISK_CRITICAL ? SEVERITY_CRITICAL : SEVERITY_WARNING,
			    RULE_DISK,
			    "the disk of node %s is %d %% full: %ju MB are left. Make room there: "
			    "see 'docker system df'", name, used[LOAD_DISK],
			    (l->last.disk_bytes - l->last.disk_used) >> 20);
	if (used[LOAD_MEMORY] >= MEMORY_WARNING)
		add_problem(f, SEVERITY_WARNING, RULE_MEMORY,
			    "node %s uses %d %% of its memory. See 'docker stats' there", name,
			    used[LOAD_MEMORY]);
	if (!l->last.cert_left_s)
		return;
	duration_format((int64_t)l->last.cert_left_s * SECOND_NS, left);
	add_problem(f, SEVERITY_WARNING, RULE_CERTIFICATE,
		    "a certificate of node %s expires in %s: see 'swarmbox logs' there", name,
		    left);
}

static enum severity status_of_run(const struct health_run *run)
{
	if (run->counts[SEVERITY_CRITICAL])
		return SEVERITY_CRITICAL;
	return run->counts[SEVERITY_WARNING] ? SEVERITY_WARNING : SEVERITY_OK;
}

enum severity health_write_own_load(struct call *c, struct json_writer *w,
				    const struct session_load *load)
{
	const struct node own = { .meta.id = c->api->config->node_id,
				  .description.hostname = c->api->config->hostname };
	struct health_run run = {};
	struct findings f = { .turn = c->turn, .w = w, .object = own.meta.id, .run = &run };

	monitor_load(c->api->monitor, own.meta.id, load);
	judge_load(&f, c->api->monitor, &own);
	return status_of_run(&run);
}

/* Without a leader, the state still calls such a task running. */
static void judge_stopped(struct findings *f, const struct monitor *m, const struct service *s)
{
	const struct state *state = f->turn->state;
	struct state_tasks it;
	const struct task *t = state_service_tasks(state, s->meta.id, &it);

	while (t && !(map_find(&m->stopped, slice_of(t->meta.id)) && task_is_active(t) &&
		      (container_state_is_up(t) || in_place_is_well(t))))
		t = state_tasks_next(&it);
	const struct node *n = t ? state_node(state, t->node_id) : NULL;

	if (!n)
		return;
	const struct cluster_spec *swarm = &state_cluster(state)->spec;
	const char *advice = t->may_restart_alone &&
			     !node_stores_assignments(n, swarm, f->turn->manager_count) ?
		arena_printf(f->turn->arena, ". To let it restart without a leader in future, run "
			     "'swarmbox node update --autonomous "
			     "%s'", monitor_node_name(n)) : "";

	add_problem(f, SEVERITY_CRITICAL, RULE_STOPPED,
		    "service %s is stopped on %s, and waits for a leader: start more managers%s",
		    s->spec.name, monitor_node_name(n), advice);
}

static void judge_service(struct findings *f, struct api *api, const struct service *s)
{
	const struct monitor *m = api->monitor;
	const struct container_spec *container = s->spec.task_template.container_spec;

	if (offsite_is_restore_test(s->spec.name))
		return; /* its verification tells */
	if (m->stopped.count && !monitor_leader(f->turn))
		judge_stopped(f, m, s);
	service_rules_judge(&f->volumes, api, s);
	if (container && settings_of_container(container).is_one_off)
		return;
	judge_labels(f, &s->spec.labels, SETTING_OF_SERVICE, s->spec.name);
	if (container)
		judge_labels(f, &container->labels, SETTING_OF_CONTAINER, s->spec.name);
}

/* The other rules would judge an outdated state, and might crash on the same object. */
static void judge_safe_mode(struct findings *f, const struct manager_config *leader)
{
	f->is_for_all = 1;
	add_problem(f, SEVERITY_CRITICAL, RULE_SAFE_MODE,
		    "the leader %s runs in safe mode: containers keep running, but no task is "
		    "watched, started or replaced. Remove or change the object that crashed the "
		    "managers, then restart them without --safe-mode and SWARMBOX_SAFE_MODE",
		    leader->hostname);
}

static size_t count_shown_services(struct findings *f)
{
	const struct state *state = f->turn->state;
	size_t count = 0;

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		f->object = e->key.data;
		count += is_object_shown(f) ? 1 : 0;
	}
	f->object = NULL;
	return count;
}

static void judge_checkout(struct findings *f, const struct service *s)
{
	const char *text = unfit_files_of_checkout(f->turn->arena, s);

	if (text)
		add_problem(f, SEVERITY_WARNING, RULE_RELEASE_FILES, "%s", text);
}

static void judge_files(struct findings *f, const struct volume *v)
{
	const struct unfit_files found = unfit_files_of_volume(f->turn->arena, f->turn->state, v);

	if (found.other)
		add_problem(f, found.has_store ? SEVERITY_WARNING : SEVERITY_NOTICE,
			    RULE_RELEASE_FILES, "%s", found.other);
	if (found.changed)
		add_problem(f, SEVERITY_NOTICE, RULE_CHANGED_FILES, "%s", found.changed);
}

/* ---- the parts of an evaluation ---- */

static void judge_swarm_part(struct findings *f, const void *cluster)
{
	struct call *c = f->call;
	const struct state *state = c->turn->state;

	f->object = NULL;
	judge_versions(f);
	judge_labels(f, &((const struct cluster *)cluster)->spec.labels, SETTING_OF_SWARM,
		     "the swarm");
	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		f->object = e->key.data;
		judge_binary(f, state_entry(e));
		judge_node_settings(f, state_entry(e));
		f->is_for_all = f->hits_tasks = 1;
		judge_node(f, state_entry(e));
		judge_load(f, c->api->monitor, state_entry(e));
		f->is_for_all = f->hits_tasks = 0;
	}
	node_problems_judge(&c->api->monitor->problems, c->turn, add_node_problem, f);
	identity_rules_judge(c->turn, add_node_problem, f);
}

static void judge_service_part(struct findings *f, const void *service)
{
	if (!is_object_shown(f))
		return;
	judge_service(f, f->call->api, service);
	judge_checkout(f, service);
	const char *apart = affinity_report_apart(placement_view(f->call), service);

	if (apart)
		f->volumes.found(f->volumes.context, SEVERITY_NOTICE, RULE_NEIGHBOURS, apart);
	if (!f->is_recovering)
		volume_rules_project(&f->volumes, service);
}

static void judge_present_image_part(struct findings *f, const void *service)
{
	if (!f->is_recovering)
		image_rules_judge_present(&f->images, service);
}

static void judge_revision_part(struct findings *f, const void *revision)
{
	if (!f->is_recovering)
		image_rules_judge_revision(&f->images, revision);
}

static void judge_former_image_part(struct findings *f, const void *service)
{
	if (!f->is_recovering)
		image_rules_judge_former(&f->images, service);
}

static void judge_route_part(struct findings *f, const void *service)
{
	if (!f->traefiks) {
		struct strings *ids = arena_new(f->turn->arena, sizeof(*ids));

		*ids = route_rules_list_traefiks(f->turn->arena, f->turn->state);
		f->traefiks = ids;
	}
	route_rules_judge_service(f->call, &f->volumes, service, f->traefiks);
}

static void judge_traffic_part(struct findings *f, const void *)
{
	route_rules_judge_swarm(f->call, &f->volumes, &f->object);
}

static void judge_volume_part(struct findings *f, const void *volume)
{
	if (f->is_recovering)
		return;
	volume_rules_volume(&f->volumes, volume);
	judge_files(f, volume);
}

static void judge_last_part(struct findings *f, const void *)
{
	volume_rules_faults(&f->volumes, &f->object);
	logins_judge(&f->volumes, &f->object);
	f->is_for_all = 1;	/* these rules look only at the reader's stacks */
	backup_rules_judge(&f->volumes, &f->object);
}

/* Each part judges all objects of a kind. The problems are listed in this order. */
static const struct health_part {
	enum object_kind kind;
	uint32_t cost;	/* of one object, or one service of a revision; in about 2 us */
	void (*judge)(struct findings *f, const void *object);
} health_parts[] = {
	{ OBJECT_CLUSTER, 0, judge_swarm_part },
	{ OBJECT_SERVICE, 8, judge_service_part },
	{ OBJECT_SERVICE, 2, judge_present_image_part },
	{ OBJECT_REVISION, 2, judge_revision_part },
	{ OBJECT_SERVICE, 1, judge_former_image_part },
	{ OBJECT_SERVICE, 2, judge_route_part },
	{ OBJECT_CLUSTER, 0, judge_traffic_part },
	{ OBJECT_VOLUME, 4, judge_volume_part },
	{ OBJECT_CLUSTER, 0, judge_last_part },
};
enum { HEALTH_PARTS = sizeof(health_parts) / sizeof(*health_parts) };

/* ---- an evaluation ---- */

/* After a change of the state, a piece studies the projects that it meets again. So the list has
 * groups of whole stacks, each sorted by id. */
static struct strings list_services_by_stack(struct arena *a, const struct state *state)
{
	const struct stacks *stacks = &state->stacks;
	const size_t count = state->objects[OBJECT_SERVICE].count;
	struct strings ids = { arena_array(a, count, sizeof(*ids.items)), 0 };
	struct stacks_cursor it;
	uint32_t first = 0;	/* of the present group */

	for (const char *name = stacks_after(stacks, NULL); name;) {
		for (const struct service *s = stacks_first(stacks, name, &it); s;
		     s = stacks_next(&it))
			ids.items[ids.count++] = arena_str(a, slice_of(s->meta.id));
		name = stacks_after(stacks, name);
		if (name && ids.count - first < SERVICES_TOGETHER)
			continue;
		strings_sort(&(struct strings){ ids.items + first, ids.count - first });
		first = ids.count;
	}
	return ids;
}

static struct strings list_part_objects(const struct health_run *run, const struct state *state)
{
	const enum object_kind kind = health_parts[run->part].kind;

	if (kind == OBJECT_SERVICE)
		return run->services;
	struct strings ids = { arena_array(run->arena, state->objects[kind].count,
					   sizeof(*ids.items)), 0 };

	for (struct map_entry *e = state_first(state, kind); e; e = map_next(e))
		ids.items[ids.count++] = arena_str(run->arena, e->key);
	return ids;
}

static void judge_next_objects(struct findings *f)
{
	struct health_run *run = f->run;
	const struct state *state = f->turn->state;

	for (uint32_t cost = 0; run->part < HEALTH_PARTS && cost < PIECE_COST;) {
		const struct health_part *part = &health_parts[run->part];

		if (run->next == 0)
			run->ids = list_part_objects(run, state);
		if (run->next == run->ids.count) {
			run->part++;
			run->next = 0;
			continue;
		}
		f->object = run->ids.items[run->next++];
		const void *object = state_find(state, part->kind, f->object);

		if (!object)	/* it was removed after an earlier piece */
			continue;
		part->judge(f, object);
		cost += part->cost * (part->kind == OBJECT_REVISION ?
				      ((const struct revision *)object)->services.count : 1);
	}
}

/* The managers come first. In two states, nothing else is judged. */
static void judge_leadership(struct findings *f)
{
	struct call *c = f->call;

	judge_managers(f);
	f->run->shown_services = count_shown_services(f);
	if (migrate_is_held(c->turn->state)) {	/* the other rules would misread the old data */
		add_problem(f, SEVERITY_CRITICAL, RULE_VERSION, "%s",
			    level_rise_held(c->turn->state, c->turn->arena));
		f->run->part = HEALTH_PARTS;
	} else if (c->turn->dispatch && c->api->config->is_safe_mode) {
		judge_safe_mode(f, c->api->config);
		f->run->part = HEALTH_PARTS;
	}
}

void health_run_begin(struct health_run *run, struct arena *a, struct call *c)
{
	*run = (struct health_run){ .arena = a, .projects.arena = a,
				    .stacks = scope_copy(a, &c->author.stacks),
				    .services = list_services_by_stack(a, c->turn->state) };
}

bool health_run_continue(struct health_run *run, struct call *c, struct json_writer *w)
{
	const struct state *state = c->turn->state;
	struct findings f = { .turn = c->turn, .w = w, .affected.call = c, .run = run, .call = c,
			      .is_recovering = repository_is_any_advancing(state) };

	c->author.stacks = run->stacks;
	listing_resume_view(c);
	f.volumes = (struct volume_rules){ c->turn, add_volume_problem, &f, run->stacks, &f.also,
					   placement_view(c) };
	f.images = (struct image_search){ &f.volumes, &f.object, run->arena,
					  .named = &run->lost_images };
	redaction_init(&f.foreign, state, &run->stacks);
	if (run->part == 0)
		judge_leadership(&f);
	judge_next_objects(&f);
	const bool is_done = run->part == HEALTH_PARTS && write_next_entries(&f);

	image_rules_done(&f.images);
	affected_done(&f.affected);
	redaction_done(&f.foreign);
	listing_pause_view(c, !is_done);
	return is_done;
}

void health_run_end(const struct health_run *run, struct call *c, struct json_writer *w)
{
	const struct api_manager *leader = monitor_leader(c->turn);
	const struct state *state = c->turn->state;
	const size_t nodes = state->objects[OBJECT_NODE].count, services = run->shown_services;
	const struct health_summary summary = {
		.level = state_level(state),
		.status = (int)status_of_run(run),
		.text = arena_printf(c->turn->arena, "%zu node%s, %zu service%s", nodes,
				     nodes == 1 ? "" : "s", services, services == 1 ? "" : "s"),
		.leader = leader ? leader->node_id : "",
	};

	model_encode_members(w, &health_answer_summary_table, &summary);
}

/* ---- the request ---- */

struct health_request {
	struct health_run run;
	bool has_routes;
};

/* The problems are the list. The answer's other members are the text after it. */
static int write_health_piece(struct call *c, struct listing *l)
{
	struct health_request *answer = l->context;
	struct body rest;

	if (!health_run_continue(&answer->run, c, &l->body.w))
		return 1;
	body_begin(&rest);
	json_open_object(&rest.w);
	if (answer->has_routes)
		route_certificates_write(c, &rest.w);
	health_run_end(&answer->run, c, &rest.w);
	json_close_object(&rest.w);
	l->body.text.failed |= rest.text.failed;
	l->end = arena_printf(&l->arena, ",%s\n", buf_str(&rest.text) + strlen("{"));
	buf_done(&rest.text);
	return 0;
}

static enum api_outcome read_projects_of_node(struct call *c, const char *node_id)
{
	const struct list all = project_entries_of_node(c, node_id);
	struct body b;
	struct findings f = { .turn = c->turn, .w = &b.w };

	redaction_init(&f.foreign, c->turn->state, &c->author.stacks);
	body_begin(&b);
	json_open_object(&b.w);
	json_put_array(&b.w, "problems");
	for (uint32_t i = 0; i < all.count; i++)
		write_entry(&f, *LIST_AT(&all, struct problem_answer, i));
	json_close_array(&b.w);
	json_close_object(&b.w);
	redaction_done(&f.foreign);
	return body_send(c, 200, &b);
}

enum api_outcome health_read(struct call *c)
{
	if (*query_text(c, "projects-of"))
		return read_projects_of_node(c, query_text(c, "projects-of"));
	if (*query_text(c, "routes-of")) {
		struct body b;

		body_begin(&b);
		json_open_object(&b.w);
		route_certificates_write(c, &b.w);
		json_close_object(&b.w);
		return body_send(c, 200, &b);
	}
	struct listing *l = listing_new(c, write_health_piece);
	struct health_request *answer = arena_new(&l->arena, sizeof(*answer));

	answer->has_routes = *query_text(c, "routes") != '\0';
	health_run_begin(&answer->run, &l->arena, c);
	l->context = answer;
	buf_reset(&l->body.text);
	buf_add_str(&l->body.text, "{\"problems\":[");
	return listing_reply(c, l, (struct slice){ NULL, 0 });
}
