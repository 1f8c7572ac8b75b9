/* Implements autonomous.h. */
#include "applets/manager/api/autonomous.h"
#include <string.h>
#include "applets/manager/api/warnings.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/loops.h"

#define THEFT_WARNING \
	"a thief of an autonomous node's disk can read its tasks' secrets, configs and " \
	"registry logins, and its routes' keys: encrypt that disk"

enum { SHOWN_NAMES_MAX = 3 };

static void warn_of_stored_secrets(struct call *c, const struct node *stored, const struct node *n,
				   const struct cluster_spec *swarm)
{
	if (autonomy_is_absent(c->turn->state, stored) && !node_is_autonomous(n, swarm))
		warnings_add(c, "%s is down: the secrets stay on its disk until it reconnects",
			     monitor_node_name(n));
}

int autonomous_check_node(struct call *c, const struct node *stored, const struct node_spec *spec)
{
	const struct cluster *cluster = state_cluster(c->turn->state);
	struct node changed = *stored;

	if (!cluster)
		return 0;
	changed.spec = *spec;
	warn_of_stored_secrets(c, stored, &changed, &cluster->spec);
	if (!settings_of_node(spec).is_autonomous || settings_of_node(&stored->spec).is_autonomous)
		return 0;
	if (cluster->spec.encryption.auto_lock_managers) {
		fail(c, 400,
		     AUTONOMOUS_LOCKED ": first run 'swarmbox swarm update --autolock=false'");
		return -1;
	}
	warnings_add(c, THEFT_WARNING);
	return 0;
}

int autonomous_check_swarm(struct call *c, const struct cluster_spec *spec)
{
	const struct state *s = c->turn->state;
	const int is_on = settings_of_swarm(spec).is_autonomous;
	const int begins = is_on && !settings_of_swarm(&state_cluster(s)->spec).is_autonomous;

	if (is_on && spec->encryption.auto_lock_managers) {
		fail(c, 400, AUTONOMOUS_LOCKED ": add --autonomous=false or --autolock=false");
		return -1;
	}
	if (begins)
		warnings_add(c, THEFT_WARNING);
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (spec->encryption.auto_lock_managers &&
		    settings_of_node(&n->spec).is_autonomous) {
			fail(c, 400,
			     AUTONOMOUS_LOCKED
			     ": first run 'swarmbox node update --autonomous=false %s'",
			     monitor_node_name(n));
			return -1;
		}
		warn_of_stored_secrets(c, n, n, spec);
	}
	return 0;
}

const struct node *autonomous_awaited(const struct api_context *context, const struct task *t)
{
	struct pass pass = { .state = context->state, .arena = context->arena };

	return autonomy_awaited_node(&pass, state_service(context->state, t->service_id), t);
}

const struct node *autonomous_unreached(const struct api_context *context, const struct task *t)
{
	const struct node *n = autonomous_awaited(context, t);

	return n && context->dispatch && assignments_session(context->dispatch, n->meta.id).id ?
		       NULL :
		       n;
}

/* Sorts the names, of which there must be at least one, and returns "a, b, c and N more". */
static const char *join_first_names(struct arena *a, struct strings names)
{
	strings_sort(&names);
	const char *text = names.items[0];

	for (uint32_t i = 1; i < names.count && i < SHOWN_NAMES_MAX; i++)
		text = arena_printf(a, "%s, %s", text, names.items[i]);
	if (names.count > SHOWN_NAMES_MAX)
		text = arena_printf(a, "%s and %u more", text, names.count - SHOWN_NAMES_MAX);
	return text;
}

/* Returns the stack of the task if the task is a working replica, or else NULL. */
static const char *stack_of_replica(const struct state *s, const struct task *t)
{
	const struct service *service = state_service(s, t->service_id);

	if (!service || !t->slot || t->job_iteration || !task_is_active(t) || !in_place_is_well(t))
		return NULL;
	return labels_get(&service->spec.labels, "com.docker.stack.namespace");
}

const char *autonomous_left_out(const struct api_context *context, const struct node *n)
{
	const struct state *s = context->state;
	struct strings names = { 0 }, tied = { 0 };
	struct state_tasks it;

	if (n->spec.role == ROLE_MANAGER || !autonomy_applies(s, n))
		return NULL;
	for (const struct task *t = state_node_tasks(s, n->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const char *stack = stack_of_replica(s, t);

		if (stack && t->may_restart_alone && !strings_have(&tied, stack))
			tied = strings_with(context->arena, &tied, stack);
	}
	for (const struct task *t = state_node_tasks(s, n->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const char *stack = stack_of_replica(s, t);

		if (stack && !t->may_restart_alone && strings_have(&tied, stack) &&
		    !strings_have(&names, t->service_name))
			names = strings_with(context->arena, &names, t->service_name);
	}
	return names.count ? join_first_names(context->arena, names) : NULL;
}

/* Returns the names of the services whose tasks the node keeps, although they are outdated. */
static struct strings list_missed_services(const struct api_context *context, const struct node *n)
{
	struct pass pass = { .state = context->state, .arena = context->arena };
	struct strings names = { 0 };
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(context->state, n->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service_pass sc = {
			.turn = &pass, .service = state_service(context->state, t->service_id)
		};

		if (t->may_restart_alone && task_occupies_node(t) &&
		    !strings_have(&names, t->service_name) &&
		    (!sc.service || t->desired_state > TASK_RUNNING || in_place_is_pending(t) ||
		     task_is_dirty(&sc, t)))
			names = strings_with(context->arena, &names, t->service_name);
	}
	return names;
}

/* Returns the leader's version of swarmbox if the node runs a different one, or else NULL. */
static const char *find_missed_version(const struct api_context *context, const struct node *n)
{
	for (uint32_t i = 0; i < context->manager_count; i++) {
		const struct node *m = state_node(context->state, context->managers[i].node_id);

		if (m && context->managers[i].leader &&
		    strcmp(node_version(m), node_version(n)) != 0)
			return node_version(m);
	}
	return NULL;
}

const char *autonomous_missed(const struct api_context *context, const struct node *n)
{
	if (!autonomy_is_absent(context->state, n))
		return NULL;
	const struct strings names = list_missed_services(context, n);
	const char *version = find_missed_version(context, n), *text = "";
	struct arena *a = context->arena;

	if (names.count)
		text = arena_printf(a, "when it reconnects, it applies the changes of %s",
				    join_first_names(a, names));
	if (version)
		text = arena_printf(a, "%s%sit needs 'swarmbox upgrade' to %.48s", text,
				    *text ? "; " : "", version);
	return *text ? text : NULL;
}
