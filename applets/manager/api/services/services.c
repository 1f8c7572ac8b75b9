/* /services. Implements private.h. */
#include <string.h>
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/services/guards.h"
#include "applets/manager/api/services/job_outcome.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/sharing.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/api/services/desired_container.h"
#include "applets/manager/orchestrate/autoscale.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/placement/constraint.h"
#include "applets/manager/pass/settled_one_off.h"
#include "applets/manager/state/group.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/manager/mounts/former_spec.h"
#include "applets/manager/volumes/volume_control.h"
#include "base/ascii.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/persistent.h"

/* ---- reading ---- */

static struct slice status_member(struct call *c, const struct service *s)
{
	const struct service_counts n = service_count(c->turn->state, s);

	return slice_of(arena_printf(c->turn->arena, "\"ServiceStatus\":{\"RunningTasks\":%ju,"
				     "\"DesiredTasks\":%ju,\"CompletedTasks\":%ju}", n.running,
				     n.desired, n.completed));
}

static struct slice join_members(struct call *c, struct slice a, struct slice b)
{
	if (!a.len || !b.len)
		return a.len ? a : b;
	return slice_of(arena_printf(c->turn->arena, "%.*s,%.*s", SLICE_ARGS(a), SLICE_ARGS(b)));
}

/* Writes the service with further members, or an empty slice. As in Docker, a service without ports
 * and networks has an endpoint without any settings. */
static void put_service(struct call *c, struct body *b, const struct service *s, struct slice more)
{
	const struct endpoint *e = &s->endpoint;
	struct service shown = *s;
	int is_empty = !e->ports.count && !e->virtual_ips.count && !e->spec.ports.count &&
		e->spec.mode == ENDPOINT_VIP && !e->spec.extra.len;

	if (is_empty)
		more = join_members(c, SLICE("\"Endpoint\":{\"Spec\":{}}"), more);
	if (settled_one_off_applies(c->turn->state, s))
		more = join_members(c, SLICE("\"Settled\":true"), more);
	if (!knows_old_networks(c))
		shown.spec.networks.count = 0;
	body_object(b, &service_table, &shown, more);
}

static int is_service_listed(const struct service *s, const struct filters *f)
{
	return filters_prefix(f, "id", s->meta.id) && filters_prefix(f, "name", s->spec.name) &&
	       filters_labels(f, "label", &s->spec.labels) &&
	       filters_exact(f, "mode", service_mode_name(s)) && filters_exact(f, "runtime",
									       "container");
}

static void write_service(struct call *c, struct body *b, const void *object,
			  const struct filters *f)
{
	if (is_service_listed(object, f))
		put_service(c, b, object, (struct slice){ NULL, 0 });
}

static void write_with_status(struct call *c, struct body *b, const void *object,
			      const struct filters *f)
{
	if (is_service_listed(object, f))
		put_service(c, b, object, join_members(c, status_member(c, object),
						       job_outcome_json(c->turn, object)));
}

static void write_with_placement(struct call *c, struct body *b, const void *object,
				 const struct filters *f)
{
	if (is_service_listed(object, f))
		put_service(c, b, object, join_members(c, status_member(c, object),
						       placement_member(c, object)));
}

enum api_outcome service_list(struct call *c)
{
	static const char *const keys[] = { "name", "id", "label", "mode", "runtime", NULL };
	struct filters f;

	if (filters_read(c, keys, &f) < 0)
		return API_REPLIED;
	if (http_query_bool(c->query, "placement"))
		return listing_of(c, OBJECT_SERVICE, &f, write_with_placement);
	return listing_of(c, OBJECT_SERVICE, &f, http_query_bool(c->query, "status") ?
			    write_with_status : write_service);
}

enum api_outcome service_inspect(struct call *c)
{
	const struct service *s = find_object(c, OBJECT_SERVICE);
	struct service *shown;
	struct body b;

	if (!s)
		return API_REPLIED;
	shown = model_copy(c->turn->arena, &service_table, s);
	if (http_query_bool(c->query, "insertDefaults"))
		service_spec_show_defaults(c->turn->arena, &shown->spec);
	const bool has_placement = strcmp(query_text(c, "placement"), "0") != 0;
	const struct slice placement = has_placement ? placement_member(c, s) : SLICE("");

	body_begin(&b);
	put_service(c, &b, shown, join_members(c, placement, job_outcome_json(c->turn, s)));
	return body_send(c, 200, &b);
}

/* ---- changing ---- */

/* Reads ?after=a,b:completed, the services to wait for (struct service); without it, keeps what is
 * stored. &started=a names services that may be unhealthy. Returns 0, or -1 after
 * replying with an error. */
static int read_start_order(struct call *c, struct service *service)
{
	struct strings *after = &service->start_after;
	struct arena *a = c->turn->arena;
	struct slice rest;

	if (http_query_find(c->query, "after", a, &rest) < 0)
		return 0;
	*after = (struct strings){ arena_array(a, rest.len + 1, sizeof(char *)), 0 };
	while (rest.len) {
		struct slice one = slice_cut(&rest, ','), how = one, name = slice_cut(&how, ':');

		if (!name_is_valid(name) || (how.data && !slice_is(how, "completed"))) {
			fail(c, 400, INVALID_ARGUMENT "after: \"%.*s\" is not NAME or "
			     "NAME:completed", SLICE_SHOWN(one));
			return -1;
		}
		after->items[after->count++] = arena_str(a, one);
	}
	rest = slice_of(query_text(c, "started"));
	service->start_only = (struct strings){ arena_array(a, rest.len + 1, sizeof(char *)), 0 };
	while (rest.len)
		service->start_only.items[service->start_only.count++] =
			arena_str(a, slice_cut(&rest, ','));
	return 0;
}

/* Reads ?registryAuth=; without it, keeps what is stored. Returns 0, or -1 after replying with an
 * error. */
static int read_registry_auth(struct call *c, const char **auth)
{
	struct slice value;

	if (http_query_find(c->query, "registryAuth", c->turn->arena, &value) < 0)
		return 0;
	for (size_t i = 0; i < value.len; i++) {
		if (ascii_is_alnum(value.data[i]) || strchr("-_+/=", value.data[i]))
			continue;
		fail(c, 400, "invalid X-Registry-Auth header: must be base64");
		return -1;
	}
	*auth = value.len ? arena_str(c->turn->arena, value) : NULL;
	return 0;
}

/* Checks what the service means for its volumes; a batch does so after its last part. Returns 0, or
 * -1 after replying with an error. */
static int check_volumes(struct call *c, const struct service *s, int may_refuse)
{
	struct sharing sh = { .arena = c->turn->arena, .before = c->turn->state,
			      .after = c->turn->state };
	const char *conflict = may_refuse && !c->before ? sharing_conflict(&sh, s) : NULL;

	if (!conflict)
		conflict = sharing_stale_folder(sh.arena, sh.before,
						state_service(sh.before, s->meta.id), &s->spec);
	if (conflict) {
		fail(c, 400, INVALID_ARGUMENT "%s", conflict);
		return -1;
	}
	if (!c->before)
		sharing_warn(&sh, s);
	warnings_add_all(c, NULL, &sh.warnings);
	return 0;
}

/* The same for its group. It is the last check, since it may change other services. */
static int check_group(struct call *c, struct service *s)
{
	return c->before ? 0 : group_rules_apply(c, c->turn->state, c->turn->txn, s);
}

/* Returns the login of the project's service whose image a `compose run` has, or NULL. The command
 * may come from a computer that has no login. */
static const char *find_inherited_login(struct call *c, const struct service_spec *spec)
{
	const char *project = labels_get(&spec->labels, PROJECT_NAME_LABEL);
	const char *key = labels_get(&spec->labels, PROJECT_SERVICE_LABEL);

	if (!project || !key || !project_labels_is_one_off(&spec->labels))
		return NULL;
	const struct service *s = state_find_name(c->turn->state, OBJECT_SERVICE,
		arena_printf(c->turn->arena, "%s_%s", project, key));
	const struct container_spec *its = s ? s->spec.task_template.container_spec : NULL;
	const struct container_spec *own = spec->task_template.container_spec;

	return its && own && strcmp(its->image, own->image) == 0 ? s->registry_auth : NULL;
}

enum api_outcome service_create(struct call *c)
{
	struct service service = { 0 };
	char id[ID_LEN + 1];

	if (service_spec_read(c, &service.spec) < 0 ||
	    read_start_order(c, &service) < 0 ||
	    read_registry_auth(c, &service.registry_auth) < 0)
		return API_REPLIED;
	if (state_find_name(c->turn->state, OBJECT_SERVICE, service.spec.name))
		return fail(c, 409, ALREADY_EXISTS "name conflicts with an existing object: "
			    "service %s already exists", service.spec.name);
	id_new(c->turn->rng, id);
	service.meta.id = id;
	if (!service.registry_auth)
		service.registry_auth = find_inherited_login(c, &service.spec);
	persistent_complete(c->turn->arena, NULL, &service.spec);
	if (http_query_bool(c->query, "stopped") &&
	    desired_container_read(c, DESIRED_STOP, &service) < 0)
		return API_REPLIED;
	if (service_endpoint(c, NULL, &service.spec, &service.endpoint) < 0 ||
	    check_volumes(c, &service, 1) < 0 || check_group(c, &service) < 0)
		return API_REPLIED;
	if (guards_check(c, NULL, &service.spec) < 0)
		return API_REPLIED;
	service.job_status = service_next_run(c, NULL, &service.spec);
	if (deploy_routes_of_service(c, NULL, &service) < 0)
		return API_REPLIED;
	audit_about(c, OBJECT_SERVICE, &service);
	txn_put(c->turn->txn, OBJECT_SERVICE, &service);
	return warnings_reply(c, 201, arena_printf(c->turn->arena, "\"ID\":\"%s\"", id));
}

static int same_mode(const struct service_mode *a, const struct service_mode *b)
{
	return (a->replicated != NULL) == (b->replicated != NULL) &&
	       (a->global != NULL) == (b->global != NULL) &&
	       (a->replicated_job != NULL) == (b->replicated_job != NULL);
}

static bool is_equal_with_defaults(struct arena *a, const struct service_spec *stored,
				   const struct service_spec *spec)
{
	struct service_spec *old = model_copy(a, &service_spec_table, stored);
	struct service_spec *new = model_copy(a, &service_spec_table, spec);

	service_spec_show_defaults(a, old);
	service_spec_show_defaults(a, new);
	return model_equal(&task_spec_table, &old->task_template, &new->task_template);
}

/* Keeps the stored task template if the new one differs only by naming defaults, as docker-py sends
 * them (insertDefaults): then no task needs to be replaced. */
static void keep_template(struct arena *a, const struct service_spec *stored,
			  struct service_spec *spec)
{
	if (model_equal(&task_spec_table, &stored->task_template, &spec->task_template) ||
	    is_equal_with_defaults(a, stored, spec))
		spec->task_template = stored->task_template;
}

/* Clients send all labels back. A push ends with its image, or a later return to that name would
 * run the old version, which no node may have by then. */
static void end_former_push(struct arena *a, const struct service_spec *old,
			    struct service_spec *spec)
{
	const struct container_spec *was = old->task_template.container_spec;
	struct container_spec *now = spec->task_template.container_spec;
	const char *pushed = was ? settings_of_container(was).pushed_image : NULL;

	if (pushed && now && task_image_id_of(was) && strcmp(was->image, now->image) != 0 &&
	    slice_is(slice_of(settings_of_container(now).pushed_image), pushed))
		now->labels = labels_without(a, &now->labels, PUSHED_LABEL);
}

/* Docker's client does not tell a relative path in its file from an absolute one. */
static void guess_project_folders(struct call *c, const struct service *stored,
				  struct service_spec *spec)
{
	const struct mount *m =
		persistent_follow_project(c->turn->arena, &stored->spec, spec, NULL);

	if (m)
		warnings_add(c, "%s keeps the project's folder %s: to change that, use 'swarmbox "
			     "stack deploy'", m->target, m->source);
}

/* Docker's client sends the same update after a failed lookup as with --no-resolve-image. So the
 * daemon, which has seen the lookup, adds ?unresolved=IMAGE (daemon/api/lookups.h).
 * A lookup without the service's login may fail while the registry works, and the nodes then
 * pull the tag. */
static void keep_unresolved_digest(struct call *c, const struct service *stored,
				   struct task_spec *task)
{
	const char *image = task->container_spec ? task->container_spec->image : NULL;
	/* After an update that has paused, tasks may still have that spec. */
	const struct service_spec *running =
		stored->update_status && stored->update_status->state == UPDATE_PAUSED ?
			retained_specs_fallback(stored) : NULL;
	const int keeps = !stored->registry_auth || *query_text(c, "registryAuth");

	if (!image || strcmp(query_text(c, "unresolved"), image) != 0)
		return;
	if (!keeps)
		task = model_copy(c->turn->arena, &task_spec_table, task);
	if (!image_version_keep(c->turn->arena, &stored->spec.task_template, task) &&
	    !(running && image_version_keep(c->turn->arena, &running->task_template, task)))
		return;
	if (keeps)
		warnings_add(c, "the registry of %s does not answer, so the service keeps the "
			     "version that it has", image);
	else
		warnings_add(c, "%s was looked up without the service's login, so each node uses "
			     "the version that it finds: add --with-registry-auth", image);
}

/* Finds the new spec. Returns 0, or -1 after replying with an error. */
static int wanted_spec(struct call *c, const struct service *stored, struct service_spec *spec,
		       int rollback)
{
	if (!rollback) {
		if (service_spec_read(c, spec) < 0)
			return -1;
		end_former_push(c->turn->arena, &stored->spec, spec);
		keep_unresolved_digest(c, stored, &spec->task_template);
		if (!*query_text(c, "exactBinds"))
			guess_project_folders(c, stored, spec);
		persistent_complete(c->turn->arena, &stored->spec, spec);
		keep_template(c->turn->arena, &stored->spec, spec);
		autoscale_keep(c->turn->arena, &stored->spec, spec);
		deploy_routes_keep_routers(&stored->spec, spec);
		return 0;
	}
	if (!stored->previous_spec) {
		fail(c, 400, FAILED_PRECONDITION "service %s does not have a previous spec",
		     stored->meta.id);
		return -1;
	}
	if (c->turn->dispatch &&
	    pushed_is_lost(c->turn->dispatch->transfers.pushed, c->turn->state, stored->meta.id,
			   stored->previous_spec->task_template.container_spec)) {
		fail(c, 400, FAILED_PRECONDITION "no running node has the previous image of "
		     "service %s: start a node that has it, or deploy that version again",
		     stored->spec.name);
		return -1;
	}
	*spec = *stored->previous_spec;
	const struct strings edited =
		former_spec_adapt(c->turn->arena, c->turn->state, &stored->spec, spec);

	for (uint32_t i = 0; i < edited.count; i++)
		warnings_add(c, FORMER_SPEC_EDITED, spec->name, edited.items[i]);
	autoscale_keep(c->turn->arena, &stored->spec, spec);
	image_version_carry(c->turn->arena, &stored->spec, spec);
	return renew_payloads(c, spec);
}

/* Accepts the values that Docker accepts (moby, daemon/cluster/services.go). */
static int check_update_options(struct call *c, const struct service *stored, int *rollback)
{
	const char *how = query_text(c, "rollback"), *from = query_text(c, "registryAuthFrom");

	*rollback = strcmp(how, "previous") == 0;
	if (*how && !*rollback && strcmp(how, "none") != 0) {
		fail(c, 500, "unrecognized rollback option %s", how);
		return -1;
	}
	/* registryAuthFrom counts only in a request without a login of its own. */
	if (*query_text(c, "registryAuth") || !*from || strcmp(from, "spec") == 0)
		return 0;
	if (strcmp(from, "previous-spec") != 0) {
		fail(c, 500, "unsupported registryAuthFrom value");
		return -1;
	}
	if (!stored->previous_spec) {
		fail(c, 500, "service does not have a previous spec");
		return -1;
	}
	if (stored->registry_auth)
		warnings_add(c, "registryAuthFrom has no effect: a service keeps only its last "
			     "login to a registry");
	return 0;
}

static int check_unchangeable(struct call *c, const struct service_spec *old,
			      const struct service_spec *new)
{
	if (strcmp(old->name, new->name) != 0) {
		fail(c, 501, UNIMPLEMENTED "renaming services is not supported");
		return -1;
	}
	if (!same_mode(&old->mode, &new->mode)) {
		fail(c, 501, UNIMPLEMENTED "service mode change is not allowed");
		return -1;
	}
	return 0;
}

/* A deploy forces an update only to deliver files, so a part of a batch asks for no run. */
static int check_forced_run(struct call *c, const struct service_spec *old,
			    const struct service_spec *new)
{
	const struct settings set = settings_of_service(new);

	if (c->before || !set.schedule.is_set || !set.forbids_manual_runs ||
	    new->task_template.force_update <= old->task_template.force_update)
		return 0;
	fail(c, 400, FAILED_PRECONDITION "job %s has manual: false, so only its schedule runs it: "
	     "to run it now, first deploy it without that setting", new->name);
	return -1;
}

static int has_node_of_platform(const struct state *s, const struct service_spec *spec)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		if (platforms_match(spec->task_template.placement, state_entry(e)))
			return 1;
	}
	return 0;
}

/* A global service leaves a node that its platforms exclude, before any new task is prepared. */
static int check_global_platforms(struct call *c, const struct service_spec *old,
				  const struct service_spec *new)
{
	const struct state *s = c->before ? c->before : c->turn->state;

	if (!new->mode.global || has_node_of_platform(s, new) || !has_node_of_platform(s, old))
		return 0;
	const struct platform *first = new->task_template.placement->platforms.items;

	fail(c, 400, FAILED_PRECONDITION "service %s: the image is for %.*s/%.*s, which no node "
	     "has: build or choose one for the nodes' processor", new->name,
	     SLICE_SHOWN(slice_of(first->os)), SLICE_SHOWN(slice_of(first->architecture)));
	return -1;
}

/* A node that is cut off cannot learn that its task may now be replaced elsewhere. */
static void warn_of_lost_tasks(struct call *c, const struct service *stored)
{
	const struct state *s = c->before ? c->before : c->turn->state;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, stored->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->is_lost && t->may_restart_alone && t->slot && state_node(s, t->node_id))
			warnings_add(c, "%s is down: if it is only cut off, it still runs and "
				     "restarts %s.%ju as it was",
				     monitor_node_name(state_node(s, t->node_id)), t->service_name,
				     t->slot);
	}
}

enum api_outcome service_update(struct call *c)
{
	const struct service *stored = find_object(c, OBJECT_SERVICE);
	struct service_spec spec;
	struct service service;
	struct endpoint endpoint;
	int rollback;

	if (!stored || check_version(c, "service", stored->meta.version) < 0 ||
	    check_update_options(c, stored, &rollback) < 0 ||
	    wanted_spec(c, stored, &spec, rollback) < 0 ||
	    check_unchangeable(c, &stored->spec, &spec) < 0 ||
	    check_global_platforms(c, &stored->spec, &spec) < 0 ||
	    service_endpoint(c, stored, &spec, &endpoint) < 0)
		return API_REPLIED;
	service = *stored;
	service.spec = spec;
	/* The way back stays open. */
	if (check_volumes(c, &service, !rollback) < 0 || read_start_order(c, &service) < 0 ||
	    read_registry_auth(c, &service.registry_auth) < 0 || check_group(c, &service) < 0)
		return API_REPLIED;
	if (!rollback &&
	    (check_forced_run(c, &stored->spec, &spec) < 0 || guards_check(c, stored, &spec) < 0))
		return API_REPLIED;
	if (http_query_bool(c->query, "rerun") &&
	    desired_container_read(c, DESIRED_START, &service) < 0)
		return API_REPLIED;
	if (desired_container_read_for_added(c, &service) < 0)
		return API_REPLIED;
	service.endpoint = endpoint;
	if (rollback && c->deed.action)
		c->deed.action = "service rollback";
	if (rollback)
		deploy_routes_of_rollback(c, &service);
	else if (deploy_routes_of_service(c, stored, &service) < 0)
		return API_REPLIED;
	if (c->deed.action)
		c->deed.service = memcpy(arena_new(c->turn->arena, sizeof(service)), &service,
					 sizeof(service));
	spec = service.spec;
	service.spec = stored->spec;
	service_change(c, &service, &spec, &endpoint, rollback);
	if (!model_equal(&service_spec_table, &spec, &stored->spec))
		warn_of_lost_tasks(c, stored);
	/* As after `docker service scale`. */
	if (!c->before && settings_of_service(&spec).autoscale.max &&
	    model_equal(&service_spec_table, &spec, &stored->spec))
		warnings_add(c, "nothing has changed: the label " AUTOSCALE_LABEL " sets the "
			     "replicas");
	return warnings_reply(c, 200, c->warnings.count ? "" : "\"Warnings\":null");
}

/* Not in Docker's API. The service has the member RebalancingSince until the moves have ended. */
enum api_outcome service_rebalance(struct call *c)
{
	const struct service *stored = find_object(c, OBJECT_SERVICE);
	struct errmsg why = { "" };
	struct service service;

	if (!stored)
		return API_REPLIED;
	if (rebalance_check(&stored->spec, &why) < 0)
		return fail(c, 400, FAILED_PRECONDITION "%s: %s", stored->spec.name, why.text);
	if (group_find(c->turn->arena, c->turn->state, stored).count)
		return fail(c, 400, FAILED_PRECONDITION GROUP_NOT_REBALANCED, stored->spec.name);
	service = *stored;
	service.rebalancing_since = c->turn->wall_ns;
	txn_put(c->turn->txn, OBJECT_SERVICE, &service);
	return reply_later(c, 200, NULL);
}

enum api_outcome service_remove(struct call *c)
{
	const struct service *s = find_object(c, OBJECT_SERVICE);

	if (!s)
		return API_REPLIED;
	txn_remove(c->turn->txn, OBJECT_SERVICE, s->meta.id, s->meta.version);
	return reply_later(c, 200, NULL);
}
