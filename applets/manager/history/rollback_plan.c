/* Implements rollback_plan.h. */
#include "applets/manager/state/former_contents.h"
#include "applets/manager/history/rollback_plan.h"
#include <string.h>
#include "applets/manager/api/scope.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/history/history.h"
#include "applets/manager/history/release_scope.h"
#include "applets/manager/history/rollback_mounts.h"
#include "applets/manager/migrate/old_projects.h"
#include "applets/manager/state/draft.h"
#include "applets/manager/state/group.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/manager/pass/update_state.h"
#include "applets/lib/engine/dropped_data.h"
#include "applets/lib/flags/ports.h"
#include "applets/lib/engine/shared_network.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/engine/project_labels.h"
#include "docker/reference.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/projected.h"

/* A service's change. `now` is NULL for a creation, and `wanted` for a removal. */
struct rollback_change {
	const struct service *now, *wanted;
};

struct rollback {
	struct call *call;
	struct arena *arena;
	const struct revision *newest, *target;
	bool undoes_release; /* the leader undoes only the changes of the newest revision */
	struct revision *result;
	struct draft *draft;
	struct body parts; /* the requests of the batch */
	struct strings networks; /* names of the networks that the batch creates */
	struct strings pulls;
	struct list changes; /* struct rollback_change */
};

/* Replies that the target cannot be restored. Returns -1, as all functions here do after a
 * reply. */
static int refuse_rollback(const struct rollback *x, const char *noun, const char *name,
			   const char *advice)
{
	fail(x->call, 409,
	     "revision %ju needs the %s %s, which is gone: %s, or choose another revision",
	     x->target->number, noun, name, advice);
	return -1;
}

static void choose_default_target(struct rollback *x)
{
	const struct state *s = x->call->turn->state;
	const struct revision *good = revisions_before(s, x->newest, REVISION_SUCCEEDED);
	const struct strings skips = revision_log_list_skips(x->arena, s, x->newest);

	x->target = revision_log_find_target(s, x->newest);
	x->result->rolls_back = good && x->target != good;
	warnings_add_all(x->call, NULL, &skips);
	if (x->target && x->target == good && good->message && revisions_stable(s, good))
		warnings_add(x->call,
			     "revision %ju has succeeded, but %s: if that repeats, roll back to "
			     "revision %ju, which has run stably",
			     good->number, good->message, revisions_stable(s, good)->number);
}

/* Returns the command that shows the history, for error messages. A deploy token gets `stack
 * history`, because it can use only the `stack` commands. */
static const char *name_history_command(const struct rollback *x)
{
	const struct service *first = x->newest->services.items;

	if (x->newest->services.count && labels_get(&first->spec.labels, PROJECT_HASH_LABEL) &&
	    x->call->author.via != AUTHOR_TOKEN)
		return arena_printf(x->arena, "swarmbox compose -p %s history", x->call->ref);
	return arena_printf(x->arena, "swarmbox stack history %s", x->call->ref);
}

/* Returns the last earlier revision that first succeeded and then failed while it was still
 * monitored, or NULL. */
static const struct revision *find_withdrawn(const struct rollback *x)
{
	const struct revision *r = x->newest;

	do
		r = revisions_before(x->call->turn->state, r, REVISION_FAILED);
	while (r && !(r->is_baking && r->message));
	return r;
}

/* Sets x->target. After a rollback there is no default target, because it could be the release that
 * the rollback has undone. */
static int choose_rollback_target(struct rollback *x)
{
	struct call *c = x->call;
	const struct state *s = c->turn->state;
	const char *to = query_text(c, "to"), *from = query_text(c, "from");
	uint64_t number = 0;

	if (x->undoes_release && x->newest->base) {
		x->target = revisions_find(s, c->ref, x->newest->base);
	} else if (!*to) {
		choose_default_target(x);
	} else if (slice_to_u64(slice_of(to), UINT32_MAX, &number) == 0) {
		x->target = state_find(s, OBJECT_REVISION, revisions_id(x->arena, c->ref, number));
	}
	if (*from && strcmp(from, arena_printf(x->arena, "%ju", x->newest->number)) != 0)
		fail(c, 409, "%s is now at revision %ju: see its history", c->ref,
		     x->newest->number);
	else if (!*to && !revisions_has_services(s, c->ref))
		fail(c, 409,
		     "project %s is down: run 'swarmbox compose up', or give the number of the "
		     "revision to start, from '%s'",
		     c->ref, name_history_command(x));
	else if (!*to && x->newest->restores && x->newest->outcome != REVISION_FAILED)
		fail(c, 409,
		     "the last change was already a rollback, to revision %ju: for another one, "
		     "give a revision number from '%s'",
		     x->newest->restores, name_history_command(x));
	else if (!x->target && *to)
		fail(c, 404, "%s has no revision %.40s: see '%s'", c->ref, to,
		     name_history_command(x));
	else if (!x->target && find_withdrawn(x))
		fail(c, 404,
		     "revision %ju has run, but has failed since (%s): to return to it anyway, "
		     "give its number",
		     find_withdrawn(x)->number, find_withdrawn(x)->message);
	else if (!x->target)
		fail(c, 404, "%s has no earlier revision that has run: deploy a corrected one",
		     c->ref);
	else if (!x->target->services.count)
		fail(c, 409, "revision %ju was too large to keep: deploy its files again",
		     x->target->number);
	else if (x->undoes_release && release_scope_is_empty(x->arena, x->target, x->newest))
		fail(c, 409, "this deploy has changed nothing");
	else
		return 0;
	return -1;
}

/* Adds one API request to the rollback's batch: a POST with `body`, or a DELETE if body is NULL. */
static void add_rollback_part(struct rollback *x, const char *name, const char *path,
			      const struct table *table, const void *body)
{
	json_open_object(&x->parts.w);
	json_printf(&x->parts.w, "'About':%s,'Method':%s,'Path':%s", name, body ? "POST" : "DELETE",
		    path);
	if (body) {
		json_write_key(&x->parts.w, "Body");
		model_encode(&x->parts.w, table, MODEL_API, body);
	}
	json_close_object(&x->parts.w);
}

static void note_service_change(struct rollback *x, const struct service *now,
				const struct service *wanted)
{
	struct list *all = &x->changes;

	all->items = arena_grow(x->arena, all->items, all->count, sizeof(struct rollback_change));
	*LIST_AT(all, struct rollback_change, all->count++) =
		(struct rollback_change){ now, wanted };
}

static bool belongs_to_target(const struct rollback *x, const struct labels *labels)
{
	return slice_is(slice_of(labels_get(labels, VOLUME_STACK_LABEL)), x->target->stack);
}

/* Makes the revision's version of one of the stack's configs or bind files the current one under
 * its name again, so that it matches the revision's files. */
static void restore_name(struct rollback *x, enum object_kind kind,
			 const struct payload_reference *r)
{
	const struct payload *old = state_find(&x->draft->state, kind, r->id);
	const struct payload *now = state_find_name(&x->draft->state, kind, r->name);
	struct payload changed;

	if (!old || !old->replaced || !belongs_to_target(x, &(now ? now : old)->spec.labels) ||
	    *query_text(x->call, "only"))
		return;
	const struct strings former = former_contents_list(x->arena, &x->draft->state, kind, old);

	if (now) {
		changed = *now;
		changed.replaced = 1;
		draft_put(x->draft, kind, &changed);
	}
	changed = *old;
	changed.replaced = 0;
	/* later files from the checkout that sent this content must not count as edits of it */
	changed.sender = nullptr;
	changed.former = former;
	draft_put(x->draft, kind, &changed);
}

/* Returns the secret that the service has in the same file, or NULL. s may be NULL. */
static const struct payload *find_secret_in_file(const struct state *state, const struct service *s,
						 const char *file)
{
	const struct list *all = s ? &s->spec.task_template.container_spec->secrets : NULL;

	for (uint32_t i = 0; all && i < all->count; i++) {
		const struct payload_reference *r = LIST_AT(all, struct payload_reference, i);

		if (strcmp(r->file->name, file) == 0)
			return state_find(state, OBJECT_SECRET, r->id);
	}
	return NULL;
}

/* Makes the reference r point to the secret's current version, because a rotated value may have
 * leaked. file: the secret's path in the container if the secret holds a bind's file, whose earlier
 * content older versions of swarmbox did not keep; else NULL. */
static int renew_secret(struct rollback *x, const struct service *now, struct payload_reference *r,
			const char *file)
{
	const struct state *state = x->call->turn->state;
	const struct payload *used = find_secret_in_file(state, now, r->file->name);
	const struct payload *next = used ? used : state_find_name(state, OBJECT_SECRET, r->name);

	if (!next && file)
		return refuse_rollback(x, "file", file, "run 'swarmbox compose up' with its files");
	if (!next)
		return refuse_rollback(x, "secret", r->name, "create it again");
	if (strcmp(next->meta.id, r->id) == 0)
		return 0;
	if (file)
		warnings_add(x->call,
			     "the current %s stays, because the version of revision %ju is gone: "
			     "run 'swarmbox compose up' with that revision's files",
			     file, x->target->number);
	else if (now ? now->meta.created_at > x->target->meta.created_at :
		       !revisions_has_services(state, x->target->stack))
		warnings_add(x->call,
			     "the services use the present value of secret %s, which may differ "
			     "from that of revision %ju",
			     next->spec.name, x->target->number);
	else
		warnings_add(x->call,
			     "secret %s was rotated after revision %ju: the services keep the "
			     "present value of %s",
			     r->name, x->target->number, next->spec.name);
	r->id = next->meta.id;
	r->name = next->spec.name;
	return 0;
}

static int restore_payloads(struct rollback *x, const struct service *now,
			    const struct container_spec *c)
{
	const struct state *state = x->call->turn->state;

	for (uint32_t i = 0; i < c->configs.count; i++)
		restore_name(x, OBJECT_CONFIG, LIST_AT(&c->configs, struct payload_reference, i));
	for (uint32_t i = 0; i < c->secrets.count; i++) {
		struct payload_reference *r = LIST_AT(&c->secrets, struct payload_reference, i);
		const char *in_tree = projected_path_of(c, r);

		if (retained_specs_is_file(state, c, r) && state_find(state, OBJECT_SECRET, r->id))
			restore_name(x, OBJECT_SECRET, r);
		else if (renew_secret(x, now, r, in_tree ? strchr(in_tree, '/') : NULL) < 0)
			return -1;
	}
	return 0;
}

/* Warns if the network's settings differ from the revision's. The rollback leaves them, because
 * they change only by creating the network again, which would stop all of its services. */
static void warn_of_network_settings(struct rollback *x, const struct network_spec *then,
				     struct network_spec now)
{
	const int is_composed =
		labels_get(&now.labels, PROJECT_HASH_LABEL) && belongs_to_target(x, &now.labels);

	if (labels_get(&now.labels, PROJECT_NETWORK_LABEL) &&
	    !slice_equal(slice_of(labels_get(&now.labels, VOLUME_STACK_LABEL)),
			 slice_of(labels_get(&then->labels, VOLUME_STACK_LABEL))))
		now.labels = then->labels; /* ignore that another project owns the network now */
	/* PROJECT_HASH_LABEL covers a subnet that the user chose, so ignore an automatic subnet */
	if (is_composed)
		now.ipam.config = then->ipam.config;
	if (model_equal(&network_spec_table, then, &now))
		return;
	warnings_add(x->call,
		     "network %s keeps its present settings%s: for those of revision %ju, %s",
		     now.name, now.attachable && !then->attachable ? ", and stays attachable" : "",
		     x->target->number,
		     is_composed ? "run 'swarmbox compose up' with that revision's files" :
				   "remove it and its services, and create them as they were");
}

static bool is_in_network(const struct rollback *x, const struct network *n)
{
	const struct shared_network shared = { n->meta.id, n->spec.name, "" };

	for (struct map_entry *e = state_first(x->call->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (belongs_to_target(x, &s->spec.labels) && shared_network_find(&s->spec, &shared))
			return true;
	}
	return false;
}

/* The name of a network that the revision declared may have passed to another owner. The stack
 * joins that network only if the author may access its owner. */
static int join_present_network(struct rollback *x, struct service_spec *service,
				const struct network *then, const struct network *now)
{
	const struct strings *stacks = &x->call->author.stacks;
	const char *name = now->spec.name;

	if (belongs_to_target(x, &now->spec.labels) || strcmp(then->meta.id, now->meta.id) == 0 ||
	    !(belongs_to_target(x, &then->spec.labels) || shared_network_is_joined(service, name)))
		return 0;
	shared_network_mark(x->arena, service, name, SHARED_NETWORK_JOINED);
	if (scope_allows(stacks, scope_stack_of(NULL, OBJECT_NETWORK, now)) ||
	    is_in_network(x, now))
		return 0;
	fail(x->call, 403,
	     "revision %ju needs the network %s, which now has another owner: roll "
	     "back on a manager",
	     x->target->number, name);
	return -1;
}

/* Returns the network with this id as the target has recorded it, or NULL. */
static const struct network *find_recorded_network(const struct rollback *x, const char *id)
{
	const struct network *all = x->target->networks.items;

	for (uint32_t i = 0; i < x->target->networks.count; i++)
		if (strcmp(all[i].meta.id, id) == 0)
			return &all[i];
	return nullptr;
}

/* Returns true if the stack's files declared the network, as their own or as a shared network. */
static bool was_declared(const struct rollback *x, const struct service_spec *service,
			 const struct network_spec *spec)
{
	if (belongs_to_target(x, &spec->labels))
		return true;
	return shared_network_is_joined(service, spec->name) &&
	       labels_get(&spec->labels, PROJECT_NETWORK_LABEL);
}

/* Returns true if another network has got this subnet since the revision's network was removed. */
static bool is_subnet_taken(const struct rollback *x, const struct ipam_config *ours)
{
	for (struct map_entry *e = state_first(&x->draft->state, OBJECT_NETWORK); e;
	     e = map_next(e)) {
		const struct list *taken =
			&((const struct network *)state_entry(e))->spec.ipam.config;

		if (taken->count &&
		    slice_equal(slice_of(ours->subnet),
				slice_of(LIST_AT(taken, struct ipam_config, 0)->subnet)))
			return true;
	}
	return false;
}

static void create_network_again(struct rollback *x, const struct network_spec *spec)
{
	struct network_spec again = *spec;

	/* If the network belonged to another project, which has removed it, create it again as this
	 * stack's own. */
	if (!belongs_to_target(x, &spec->labels)) {
		again.labels = labels_without(x->arena, &again.labels, PROJECT_HASH_LABEL);
		again.labels =
			labels_with(x->arena, &again.labels, VOLUME_STACK_LABEL, x->target->stack);
		again.labels =
			labels_with(x->arena, &again.labels, PROJECT_NAME_LABEL, x->target->stack);
	}
	if (again.ipam.config.count && is_subnet_taken(x, again.ipam.config.items))
		again.ipam.config.count = 0;
	if (!again.ipam.config.count)
		warnings_add(x->call,
			     "network %s is created again with another "
			     "subnet",
			     spec->name);
	x->networks = strings_with(x->arena, &x->networks, spec->name);
	add_rollback_part(x, spec->name, "/networks/create", &network_spec_table, &again);
}

/* Finds a removed network again by its name, or creates it if the stack declared it. */
static int restore_network(struct rollback *x, struct service_spec *service,
			   struct network_target *t)
{
	const struct network *then = find_recorded_network(x, t->target);

	if (!then)
		return 0;
	const struct network_spec *spec = &then->spec;
	const struct network *now = state_find_name(&x->draft->state, OBJECT_NETWORK, spec->name);

	if (now) {
		t->target = now->meta.id;
		warn_of_network_settings(x, spec, now->spec);
		return join_present_network(x, service, then, now);
	}
	t->target = spec->name;
	/* The batch already creates this network, for another service. */
	if (strings_have(&x->networks, spec->name))
		return 0;
	if (!was_declared(x, service, spec))
		return refuse_rollback(x, "network", spec->name, "create it again");
	create_network_again(x, spec);
	return 0;
}

/* Returns true if a deploy after the target revision may have set the service's replicas, as
 * opposed to mere scaling. A revision that is no longer stored may have set them, too. That doubt
 * is ignored with ?only, so that it cannot block a deploy token's rollback. */
static bool has_deployed_replicas(const struct rollback *x, const char *name)
{
	for (uint64_t n = x->target->number; n < x->newest->number; n++) {
		const struct revision *r =
			revisions_next(x->call->turn->state, x->target->stack, n);

		if ((r->number != n + 1 && !*query_text(x->call, "only")) ||
		    (r->services.count && !revisions_service(r, name)) || /* added again later */
		    slice_has_prefix(slice_of(labels_get(&r->changes, name)), "replicas"))
			return true;
	}
	return false;
}

static void keep_present_scale(struct rollback *x, const struct service_mode *now,
			       struct service_spec *spec)
{
	if (!now->replicated != !spec->mode.replicated || !now->global != !spec->mode.global ||
	    !now->global_job != !spec->mode.global_job)
		warnings_add(x->call,
			     "%s keeps its present mode: only a new service can have another",
			     spec->name);
	else if (has_deployed_replicas(x, spec->name))
		return;
	spec->mode = *now;
}

static bool has_same_repository(const struct rollback *x, const struct service *a,
				const struct service *b)
{
	return a && b &&
	       reference_is_same_repository(x->arena, a->spec.task_template.container_spec->image,
					    b->spec.task_template.container_spec->image);
}

/* With ?only=images, refuses any change of the service except its image's tag or digest. `now` or
 * `wanted` may be NULL. */
static int check_rollback_scope(const struct rollback *x, const char *name,
				const struct service *now, const struct service *wanted)
{
	const char *what = difference_describe(x->arena, now, wanted);

	if (!*query_text(x->call, "only") || !*what ||
	    (strcmp(what, "image") == 0 && has_same_repository(x, now, wanted)))
		return 0;
	fail(x->call, 403,
	     "revision %ju differs in more than tags (%s: %s): roll back on a manager",
	     x->target->number, name, what);
	return -1;
}

/* Checks that the revision's image is still available. A built image exists only on nodes, and must
 * be on one of them. The leader cannot ask a registry, so other images are added to x->pulls for
 * the daemon to check. */
static int check_restored_image(struct rollback *x, const struct service *now,
				const struct service *wanted)
{
	const struct container_spec *c = wanted->spec.task_template.container_spec;
	const struct api_context *context = x->call->turn;
	struct state_tasks it;

	if (now && strcmp(difference_image(now), difference_image(wanted)) == 0)
		return 0;
	for (const struct task *t = state_service_tasks(context->state, wanted->meta.id, &it); t;
	     t = state_tasks_next(&it))
		if (task_is_active(t) && t->status.state == TASK_RUNNING &&
		    strcmp(t->spec.container_spec->image, c->image) == 0 &&
		    slice_equal(slice_of(task_image_id(t)), slice_of(task_image_id_of(c))))
			return 0;
	if (context->dispatch &&
	    pushed_is_lost(context->dispatch->transfers.pushed, context->state, wanted->meta.id, c))
		return refuse_rollback(x, "image", difference_image(wanted),
				       "start a node that has it, deploy that version again");
	if (!task_image_id_of(c) && !strings_have(&x->pulls, c->image))
		x->pulls = strings_with(x->arena, &x->pulls, c->image);
	return 0;
}

static void add_list_parameter(struct buf *out, const char *name, const struct strings *items)
{
	buf_printf(out, "&%s=", name);
	for (uint32_t i = 0; i < items->count; i++) {
		buf_add_str(out, i ? "," : "");
		http_url_encode(out, slice_of(items->items[i]));
	}
}

static void add_service_part(struct rollback *x, const struct service *now, struct service *wanted)
{
	struct buf path;

	buf_init(&path, API_BODY_MAX);
	if (now)
		buf_printf(&path, "/services/%s/update?version=%ju", now->meta.id,
			   now->meta.version);
	else
		buf_add_str(&path, "/services/create?");
	add_list_parameter(&path, "after", &wanted->start_after);
	add_list_parameter(&path, "started", &wanted->start_only);
	/* for the same repository, keep the current login, which is newer */
	if (!has_same_repository(x, now, wanted))
		add_list_parameter(&path, "registryAuth",
				   &(struct strings){ &wanted->registry_auth, 1 });
	struct service_spec spec = wanted->spec;

	ports_open_addresses(x->arena, now ? now->spec.endpoint_spec : NULL, &spec.endpoint_spec);
	add_rollback_part(x, spec.name, buf_str(&path), &service_spec_table, &spec);
	buf_done(&path);
}

static void warn_of_stopped_tasks(struct rollback *x, const struct service *now)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(x->call->turn->state, now->meta.id, &it);

	while (t && condition_of_task(t) != SLOT_STOPPED && condition_of_task(t) != SLOT_HALTED)
		t = state_tasks_next(&it);
	if (t && condition_of_task(t) == SLOT_STOPPED)
		warnings_add(x->call,
			     "%s stays stopped: once its data fits that release, run 'swarmbox "
			     "compose start'",
			     now->spec.name);
	else if (t)
		warnings_add(x->call,
			     "%s has a container that was stopped by hand: "
			     "'swarmbox compose restart --no-deps SERVICE' starts it",
			     now->spec.name);
}

/* Leaves a one-off service, such as a database migration, as it is: a rollback cannot undo it, and
 * must not repeat it. `now` may be NULL. */
static void spare_one_off(struct rollback *x, const struct service *now,
			  const struct service_spec *then)
{
	x->result->spared = strings_with(x->arena, &x->result->spared, then->name);
	if (!now || difference_is_release(&now->spec, then))
		warnings_add(x->call, "%s runs once: it is neither repeated nor undone",
			     then->name);
}

/* Finds the secrets, configs, networks and data of the revision's spec as they are today. */
static int restore_references(struct rollback *x, const struct service *now,
			      struct service_spec *spec)
{
	const struct task_spec *task = &spec->task_template;

	if (restore_payloads(x, now, task->container_spec) < 0)
		return -1;
	for (uint32_t i = 0; i < task->networks.count; i++)
		if (restore_network(x, spec, LIST_AT(&task->networks, struct network_target, i)) <
		    0)
			return -1;
	return rollback_mounts_adapt(x->call, x->target->number, now, spec);
}

/* Returns true if the rollback must keep the service's current force_update counter, because the
 * revision's value would cause an unwanted restart. */
static bool keeps_force_update(const struct service *now, const struct service_spec *wanted)
{
	/* A forced update would run a scheduled job. */
	if (now->job_status)
		return true;
	/* A paused rollout should start again, so it gets the revision's force_update counter. */
	if (update_state_is_paused(now))
		return false;
	return !difference_is_release(&now->spec, wanted);
}

/* Copies the settings that a rollback leaves unchanged into the revision's spec. */
static void keep_present_settings(struct rollback *x, const struct service *now,
				  struct service_spec *wanted)
{
	const bool is_automatic = x->newest->rolls_back && x->newest->outcome == REVISION_FAILED;

	/* A user's rollback keeps the current image ids (IMAGE_ENGINES_LABEL). An automatic
	 * rollback restores the old ids, so that the next deploy sees the failed image as a change
	 * again. */
	if (!is_automatic)
		image_version_carry(x->arena, &now->spec, wanted);
	keep_present_scale(x, &now->spec.mode, wanted);
	if (keeps_force_update(now, wanted))
		wanted->task_template.force_update = now->spec.task_template.force_update;
}

static int restore_service(struct rollback *x, const struct service *recorded)
{
	const char *name = recorded->spec.name;
	const struct service *now = state_find_name(x->call->turn->state, OBJECT_SERVICE, name);
	struct service today = *recorded;

	(void)old_projects_convert(x->arena, x->call->turn->state, x->target, &today.spec);
	if (now && !belongs_to_target(x, &now->spec.labels))
		/* another stack has this name now; the batch will refuse to create the service */
		now = nullptr;
	if (strings_have(&x->target->one_offs, name)) {
		spare_one_off(x, now, &today.spec);
		return 0;
	}
	struct service *wanted = model_copy(x->arena, &service_table, &today);

	if (restore_references(x, now, &wanted->spec) < 0)
		return -1;
	if (now) {
		warn_of_stopped_tasks(x, now);
		keep_present_settings(x, now, &wanted->spec);
		/* An unchanged service needs a request only if its rollout has paused. */
		if (!update_state_is_paused(now) && !*difference_describe(x->arena, now, wanted))
			return 0;
	}
	if (check_rollback_scope(x, name, now, wanted) < 0)
		return -1;
	if (check_restored_image(x, now, wanted) < 0)
		return -1;
	note_service_change(x, now, wanted);
	add_service_part(x, now, wanted);
	return 0;
}

static void warn_of_dropped_data(const struct rollback *x)
{
	const struct state *state = x->call->turn->state;
	const struct rollback_change *all = x->changes.items;
	struct dropped_change change = { 0 };
	struct strings changed = { 0 };

	for (uint32_t i = 0; i < x->changes.count; i++) {
		if (all[i].wanted)
			dropped_data_add(x->arena, &change.after, &all[i].wanted->spec);
		if (all[i].now)
			changed = strings_with(x->arena, &changed, all[i].now->spec.name);
	}
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!slice_is(slice_of(revisions_stack_of(s)), x->target->stack))
			continue;
		dropped_data_add(x->arena, &change.before, &s->spec);
		if (!strings_have(&changed, s->spec.name))
			dropped_data_add(x->arena, &change.after, &s->spec);
	}
	for (uint32_t i = 0; i < change.before.count; i++) {
		const struct list left = dropped_data_find(
			x->arena, &change, LIST_AT(&change.before, struct service_spec, i));

		for (uint32_t k = 0; k < left.count; k++) {
			const struct dropped *d = LIST_AT(&left, struct dropped, k);
			const int is_persistent = state_volume(state, d->name) != NULL;

			/* Unlike a deploy's warning, this one does not advise importing the dropped
			 * data: that would replace the data that the rollback uses again. */
			if (is_persistent || (d->heir && !host_path_is_of_system(d->name)))
				warnings_add(x->call, "%s. %s", d->fact,
					     is_persistent ?
						     dropped_data_advise(x->arena, d->title) :
						     "Copy it on its host");
		}
	}
}

/* Returns true if the rollback is about the service with that name. */
static bool concerns_service(const struct rollback *x, const char *name)
{
	const struct revision *r = x->newest;

	if (!x->undoes_release || !revisions_service(r, name))
		return true;
	if (strings_have(&r->excused, name))
		return strings_have(&r->spared, name);
	/* One-off services are not restored, but they must be exempted from running again. */
	return labels_get(&r->changes, name) || strings_have(&x->target->one_offs, name);
}

/* Restores one of the target's services. An automatic rollback uses the version that actually ran
 * before the release. */
static int restore_from_origin(struct rollback *x, const char *name)
{
	const struct state *state = x->call->turn->state;
	const struct revision *target = x->target;

	if (x->undoes_release && !strings_have(&target->one_offs, name))
		x->target = release_scope_find_origin(state, target, x->newest,
						      state_find_name(state, OBJECT_SERVICE, name));
	if (x->target != target)
		warnings_add(x->call, "%s returns to revision %ju, which it ran before this deploy",
			     name, x->target->number);
	const int err = restore_service(x, revisions_service(x->target, name));

	x->target = target;
	return err;
}

/* Removals come first: restored services may need their ports. */
static int plan_rollback(struct rollback *x)
{
	const struct state *state = x->call->turn->state;

	json_open_array(&x->parts.w);
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!slice_is(slice_of(revisions_stack_of(s)), x->target->stack) ||
		    revisions_service(x->target, s->spec.name) ||
		    !concerns_service(x, s->spec.name))
			continue;
		if (check_rollback_scope(x, s->spec.name, s, NULL) < 0)
			return -1;
		note_service_change(x, s, NULL);
		add_rollback_part(x, s->spec.name,
				  arena_printf(x->arena, "/services/%s", s->meta.id), NULL, NULL);
	}
	for (uint32_t i = 0; i < x->target->services.count; i++) {
		const char *name = LIST_AT(&x->target->services, struct service, i)->spec.name;

		if (concerns_service(x, name) && restore_from_origin(x, name) < 0)
			return -1;
	}
	json_close_array(&x->parts.w);
	warn_of_dropped_data(x);
	return 0;
}

/* Returns true if the preview includes the services' specs. The web page and API tokens never get
 * them, because specs contain the values of variables. */
static bool shows_specs(struct call *c)
{
	return strcmp(query_text(c, "check"), "specs") == 0 && c->author.via != AUTHOR_LOGIN &&
	       c->author.via != AUTHOR_TOKEN;
}

static void write_previewed_change(const struct rollback *x, struct json_writer *w,
				   const struct rollback_change *one)
{
	struct arena *a = x->arena;
	const struct service *named = one->now ? one->now : one->wanted;
	const char *what = difference_describe(a, one->now, one->wanted);

	if (!*what)
		what = "its paused rollout starts again";
	json_open_object(w);
	json_printf(w, "'Service':%s,'What':%s,'Image':%s,'NewImage':%s", named->spec.name, what,
		    one->now ? difference_image(one->now) : "",
		    one->wanted ? difference_image(one->wanted) : "");
	if (one->now && one->wanted && group_replicas(one->now) != group_replicas(one->wanted))
		json_printf(w, "'Replicas':%ju,'NewReplicas':%ju", group_replicas(one->now),
			    group_replicas(one->wanted));
	if (one->wanted && shows_specs(x->call)) {
		json_write_key(w, "Wanted");
		model_encode(w, &service_table, MODEL_API, one->wanted);
	}
	json_close_object(w);
}

static void reply_with_preview(const struct rollback *x)
{
	struct body b;

	body_begin(&b);
	json_open_object(&b.w);
	json_put_strings(&b.w, "Pulls", x->pulls.items, x->pulls.count);
	json_put_strings(&b.w, "Networks", x->networks.items, x->networks.count);
	json_printf(&b.w, "'From':%ju,'To':%ju", x->newest->number, x->target->number);
	json_put_array(&b.w, "Changes");
	for (uint32_t i = 0; i < x->changes.count; i++)
		write_previewed_change(x, &b.w, LIST_AT(&x->changes, struct rollback_change, i));
	json_close_array(&b.w);
	json_put_strings(&b.w, "Warnings", x->call->warnings.items, x->call->warnings.count);
	json_close_object(&b.w);
	body_send(x->call, 200, &b);
}

static const struct json *finish_rollback(struct rollback *x)
{
	struct call *c = x->call;
	struct errmsg msg = { "" };
	const struct json *parts;

	if (http_query_bool(c->query, "check")) {
		reply_with_preview(x);
		return NULL;
	}
	if (json_parse(x->arena, buf_slice(&x->parts.text), &parts, &msg) < 0) {
		fail_text(c, 413, "the revision is too large to restore: ", &msg);
		return NULL;
	}
	x->result->restores = x->target->number;
	x->result->origin = x->target->origin;
	x->result->origin.note = NULL; /* the note is about the original deploy */
	x->result->warnings = c->warnings;
	c->turn->rollback = x->result;
	return parts;
}

const struct json *rollback_plan_make(struct call *c, struct draft *draft)
{
	struct rollback x = { .call = c, .arena = c->turn->arena, .draft = draft };

	x.newest = revision_log_find_newest(c);
	x.result = arena_new(x.arena, sizeof(*x.result));
	x.undoes_release = x.newest && c->author.via == AUTHOR_SWARM && !x.newest->restores;
	if (!x.newest || choose_rollback_target(&x) < 0)
		return NULL;
	const struct revision closed = rollout_status_close(c->turn, x.newest);

	if (x.target == x.newest)
		x.target = &closed;
	body_begin(&x.parts);
	const struct json *parts = plan_rollback(&x) < 0 ? NULL : finish_rollback(&x);

	buf_done(&x.parts.text);
	return parts;
}

bool rollback_plan_exists(struct api *api, const struct api_context *context, const char *stack)
{
	const struct event_request request = { .method = SLICE("POST") };
	struct api_context own = *context;
	struct call c = { .api = api, .turn = &own, .request = &request, .ref = stack };
	struct arena scratch;
	struct draft draft;

	arena_init(&scratch);
	own.arena = &scratch;
	own.fx = arena_new(&scratch, sizeof(*own.fx)); /* receives the refusal */
	effects_init(own.fx);
	draft_begin(&draft, context->state);
	const bool exists = rollback_plan_make(&c, &draft) != NULL;

	draft_done(&draft);
	effects_done(own.fx);
	arena_done(&scratch);
	return exists;
}
