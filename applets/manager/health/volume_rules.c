/* Implements volume_rules.h. A task that waits for its data may wait forever, so it is reported at
 * once, unless the data is being transferred. Data that a move has left behind is not a problem. */
#include "applets/manager/health/volume_rules.h"
#include "applets/manager/api/autonomous.h"
#include "applets/manager/api/volumes/loose_replicas.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/volume_options.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/volumes/last_backup.h"
#include "applets/manager/mounts/folder_origin.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/mounts/vanished.h"
#include "applets/manager/volumes/set_faults.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/placement/node_query.h"
#include "base/ascii.h"
#include "applets/lib/model/affinity_label.h"

/* how long a failed move is shown, like a failed update */
#define FAILURE_SHOWN_NS (3600 * SECOND_NS)

static const char *give_reason(const struct volume_rules *r, const char *text)
{
	return text && *text ? arena_printf(r->api_context->arena, ": %.300s", text) : "";
}

/* Returns the reason why a copy on another host fails, and the next step. */
static const char *give_peer_reason(const struct volume_rules *r, const char *text)
{
	return arena_printf(r->api_context->arena, "%s. See 'swarmbox logs' on both hosts",
			    give_reason(r, text));
}

/* Returns the copy's error and the next step. Adds the host, which a node's error does not name,
 * after `word` ("to" or "on"). */
static const char *give_copy_error(const struct volume_rules *r, const char *word,
				   const struct volume_copy *c)
{
	if (!c->err || !c->peer)
		return arena_printf(r->api_context->arena,
				    "%s. See 'swarmbox volume ls' and 'swarmbox node ls'",
				    give_reason(r, c->err));
	return arena_printf(r->api_context->arena, " %s %s%s", word,
			    volume_use_host(r->api_context->state, NULL, c->peer),
			    give_peer_reason(r, c->err));
}

/* Returns true if a move or an import is bringing one of the task's volumes and has not failed, or
 * if no node has reported that volume yet. */
static bool is_data_coming(const struct volume_rules *r, const struct task *t)
{
	const struct state *s = r->api_context->state;
	const struct list all = pinned_volumes(r->api_context->arena, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);
		const struct volume_holder *home = volume_home(v);
		const struct node *n = home ? state_node(s, home->node_id) : NULL;

		if (!v || !v->holders.count)
			return true;
		if (n && n->status.state == NODE_READY &&
		    (v->move ? !v->move->copy.err : v->arrival || v->import))
			return true;
	}
	return false;
}

/* Returns true if only some of the tasks that share t's volumes mount a tie (a host path that tasks
 * need, but keep no data in). The other tasks can fail over even if the copy's node lacks that
 * path. */
static bool may_fail_over_in_part(const struct volume_rules *r, const struct task *t)
{
	const struct state *s = r->api_context->state;
	struct arena *a = r->api_context->arena;
	const struct list all = pinned_volumes(a, s, t);
	const struct volume *v =
		all.count ? state_volume(s, LIST_AT(&all, struct mounted, 0)->name) : NULL;

	for (uint32_t i = 0; v && i < v->set.count; i++) {
		const struct volume *tie = state_volume(s, v->set.items[i]);

		if (tie && persistent_is_tie(tie->name) &&
		    mount_users_do_without(a, s, &v->set, tie))
			return true;
	}
	return false;
}

/* Returns the first of the task's volumes that is copied and has a home, or NULL. */
static const struct volume *find_copied_volume(const struct volume_rules *r, const struct task *t)
{
	const struct list all = pinned_volumes(r->api_context->arena, r->api_context->state, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v =
			state_volume(r->api_context->state, LIST_AT(&all, struct mounted, i)->name);

		if (v && v->copy && volume_home(v))
			return v;
	}
	return NULL;
}

/* Reports what would prevent the task's failover. `project` names its project if the data is copied
 * with the project, and is NULL otherwise. Too few managers are only a notice: the copies may be
 * meant only for drains, and the rule `quorum` warns of a missing manager. */
static void judge_failover(const struct volume_rules *r, const char *project, const struct task *t)
{
	const struct failover_site site = placement_site(r->api_context, r->view);
	const struct volume *v = find_copied_volume(r, t);
	struct arena *a = r->api_context->arena;

	if (!v)
		return;
	const struct failover_forecast f = failover_forecast_find(&site, v, NULL);
	const char *who = project ? arena_printf(a, "project %s", project) :
				    arena_printf(a, "%s.%ju", t->service_name, t->slot);

	for (uint32_t i = 0; i < f.staying.count; i++)
		r->found(
			r->context, SEVERITY_NOTICE, RULE_FAILOVER,
			arena_printf(a, "%s fails over only in part: %s", who, f.staying.items[i]));
	if (!failover_forecast_is_blocked(&f))
		return;
	if (f.verdict == FORECAST_CANNOT_UNPACK && may_fail_over_in_part(r, t))
		who = arena_printf(a, "a service that shares the volumes of %s", who);
	r->found(r->context, f.verdict == FORECAST_NO_QUORUM ? SEVERITY_NOTICE : SEVERITY_WARNING,
		 RULE_FAILOVER,
		 arena_printf(a, "%s %s", who, failover_forecast_explain(&site, &f)));
}

/* Reports an overdue or failed copy. `project` names the task's project if the data is copied with
 * the project, and is NULL otherwise. */
static void judge_copy(const struct volume_rules *r, const char *project, const struct task *t,
		       int64_t every_ns)
{
	const struct volume_copy *c =
		pinned_copy(r->api_context->arena, r->api_context->state, t, 0);

	if (!c)
		return;
	const char *what =
		project ? arena_printf(r->api_context->arena, "the data of project %s", project) :
			  arena_printf(r->api_context->arena, "the volume of %s.%ju",
				       t->service_name, t->slot);
	const int is_late = c->copied_at ? whole_copy_is_old(c, every_ns, r->api_context->wall_ns) :
					   t->running_at < r->api_context->wall_ns - COPY_GRACE_NS;

	if (is_late)
		r->found(r->context, SEVERITY_WARNING, RULE_COPY,
			 arena_printf(r->api_context->arena, "%s has no recent copy%s", what,
				      give_copy_error(r, "on", c)));
	else if (c->err)
		r->found(r->context, SEVERITY_NOTICE, RULE_COPY,
			 arena_printf(r->api_context->arena, "%s could not be copied%s", what,
				      give_copy_error(r, "to", c)));
	if (!is_late)
		judge_failover(r, project, t);
}

/* Returns true if the service's data is copied with its project, which volume_rules_project checks
 * once. */
static bool is_copied_with_project(const struct volume_rules *r, const struct service *s)
{
	const struct project_data *data = project_data_of_service(r->view, s);
	const struct list all =
		data ? mounted_by_slot(r->api_context->arena, s, 1) : (struct list){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const char *name = LIST_AT(&all, struct mounted, i)->name;

		if (project_data_is_in_set(data, project_data_part(data, name)))
			return true;
	}
	return false;
}

static void judge_task_copy(const struct volume_rules *r, const struct service *s,
			    const struct task *t, int64_t every_ns)
{
	if (!is_copied_with_project(r, s))
		judge_copy(r, NULL, t, every_ns);
}

/* Returns a running task that uses the volume, or NULL. */
static const struct task *find_running_writer(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !(task_is_active(t) && t->running_at))
		t = state_tasks_next(&it);
	return t;
}

/* Checks the project's copies: one for each host that holds some of the project's data. */
static void judge_project_copies(const struct volume_rules *r, const struct project_data *data)
{
	struct arena *a = r->api_context->arena;
	struct strings hosts = { 0 };
	int64_t every_ns = INT64_MAX;

	for (uint32_t i = 0; i < data->service_count; i++) {
		const int64_t own_ns = settings_of_service(&data->services[i]->spec).copy_every_ns;

		if (own_ns && own_ns < every_ns)
			every_ns = own_ns;
	}
	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct volume *v = data->parts[i].volume;
		const struct task *t = find_running_writer(r->api_context->state, v);

		if (!t || !project_data_is_in_set(data, &data->parts[i]) ||
		    strings_have(&hosts, volume_home(v)->node_id))
			continue;
		hosts = strings_with(a, &hosts, volume_home(v)->node_id);
		judge_copy(r, data->names.items[0], t, every_ns);
	}
}

void volume_rules_project(const struct volume_rules *r, const struct service *s)
{
	const struct project_data *data = project_data_of_service(r->view, s);
	int is_notice = 0;
	const char *split = affinity_report_split(r->view, s, &is_notice);

	if (split && !affinity_report_apart(r->view, s))
		r->found(r->context, is_notice ? SEVERITY_NOTICE : SEVERITY_WARNING,
			 RULE_PROJECT_SPLIT, split);
	if (!data || !data->is_copied || s != data->services[0])
		return;
	judge_project_copies(r, data);
	const struct list gaps = move_check_list_gaps(r->view, data);

	for (uint32_t i = 0; i < gaps.count; i++) {
		const struct failover_gap *gap = LIST_AT(&gaps, struct failover_gap, i);

		r->found(r->context, gap->is_unintended ? SEVERITY_WARNING : SEVERITY_NOTICE,
			 RULE_PROJECT_COPY, gap->text);
	}
}

/* Checks the copies of a stopped service. They continue while a service without the copy label uses
 * its volumes. */
static void judge_stopped_copy(const struct volume_rules *r, const struct service *s,
			       int64_t every_ns)
{
	const struct state *state = r->api_context->state;
	const struct list all = mounted_by_slot(r->api_context->arena, s, 1);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v =
			state_volume(state, LIST_AT(&all, struct mounted, i)->name);
		const struct task *t =
			volume_home(v) ? pinned_writer(state, v, volume_home(v)->node_id) : NULL;
		const struct service *user = t ? state_service(state, t->service_id) : NULL;

		if (user && t->running_at && !settings_of_service(&user->spec).copy_every_ns) {
			judge_task_copy(r, user, t, every_ns);
			return;
		}
	}
}

/* Returns a sentence with the age of `what`, or "" if at_ns is 0. */
static const char *describe_age(const struct volume_rules *r, const char *what, int64_t at_ns)
{
	char age[TIME_TEXT_MAX];

	if (!at_ns)
		return "";
	duration_words(r->api_context->wall_ns - at_ns, age);
	age[0] = ascii_lower(age[0]);
	return arena_printf(r->api_context->arena, ". Its %s is %s old", what, age);
}

/* Returns the ages of the copy and the backup of a lost volume. The task's stored reason cannot
 * include them, because they keep changing. */
static const char *describe_ages(const struct volume_rules *r, const struct task *t)
{
	const struct state *s = r->api_context->state;
	const struct list all = pinned_volumes(r->api_context->arena, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);

		if (!v || v->import || v->arrival || !holder_is_lost(s, volume_home(v)))
			continue;
		const struct volume_copy *copy = whole_copy_find(s, v, v->copy);

		return arena_printf(r->api_context->arena, "%s%s",
				    describe_age(r, "copy", copy ? copy->copied_at : 0),
				    describe_age(r, "last backup", last_backup_find(s, v).run_at));
	}
	return "";
}

uint64_t volume_rules_service(const struct volume_rules *r, const struct service *s,
			      uint64_t running, int is_overdue)
{
	const char *other =
		volume_options_of_tasks(r->api_context->arena, r->api_context->state, s);
	struct settings settings;
	struct state_tasks it;
	uint64_t waiting = 0;

	if (other)
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_OPTIONS, other);
	if (mounted_data(&s->spec.task_template) == DATA_NONE &&
	    !r->api_context->state->guests.count && !affinity_label_is_set(&s->spec))
		return 0;
	settings = settings_of_service(&s->spec);
	for (const struct task *t = state_service_tasks(r->api_context->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		enum severity severity =
			running || s->job_status ? SEVERITY_WARNING : SEVERITY_CRITICAL;

		if (settings.copy_every_ns && task_is_active(t) && t->running_at)
			judge_task_copy(r, s, t, settings.copy_every_ns);
		if (!volume_use_is_awaited(t) || autonomous_unreached(r->api_context, t))
			continue;
		if (r->api_context->wall_ns - t->meta.created_at < settings.alert_after_ns &&
		    !is_overdue && is_data_coming(r, t))
			severity = SEVERITY_NOTICE;
		r->found(r->context, severity,
			 t->status.causes & CAUSE_HOST_NEEDED ? RULE_PLACEMENT : RULE_VOLUME,
			 arena_printf(r->api_context->arena, "%s.%ju waits: %s%s", s->spec.name,
				      t->slot,
				      t->status.err ? t->status.err : "its volume is elsewhere",
				      describe_ages(r, t)));
		waiting++;
	}
	if (settings.copy_every_ns && !running && !waiting)
		judge_stopped_copy(r, s, settings.copy_every_ns);
	return waiting;
}

/* Returns when the volume's last task ended, as far as the state shows, or 0 if a task should be
 * running. */
static int64_t find_stop_time(const struct state *s, const struct volume *v)
{
	int64_t stopped_ns = 0;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t))
			return 0;
		stopped_ns = t->meta.updated_at > stopped_ns ? t->meta.updated_at : stopped_ns;
	}
	return stopped_ns ? stopped_ns : v->meta.updated_at;
}

/* Returns true if one of the volumes that are copied together with v is missing on its home node.
 * Another warning reports that. */
static bool is_set_incomplete(const struct state *s, const struct volume *v)
{
	for (uint32_t i = 0; i < v->set.count; i++) {
		if (volume_is_missing(volume_home(state_volume(s, v->set.items[i]))))
			return true;
	}
	return false;
}

static void judge_last_copy(const struct volume_rules *r, const struct volume *v)
{
	int64_t stopped_ns = find_stop_time(r->api_context->state, v);

	if (!stopped_ns || (!v->copy->err && r->api_context->wall_ns - stopped_ns < COPY_GRACE_NS))
		return;
	/* A volume that no service uses is not assigned another node for its copy, so do not warn
	 * while the copy's node is down. */
	if (v->is_released && v->copy->peer &&
	    !node_query_is_up(r->api_context->state, v->copy->peer))
		return;
	if (v->is_released && is_set_incomplete(r->api_context->state, v))
		return;
	r->found(r->context, SEVERITY_WARNING, RULE_COPY,
		 arena_printf(r->api_context->arena,
			      "the stopped volume %s has no copy of its last writes%s", v->name,
			      give_copy_error(r, "on", v->copy)));
}

static void judge_replicas(const struct volume_rules *r, const struct volume *v)
{
	const char *split = loose_replicas_split(r->api_context->arena, r->api_context->state, v);
	const char *left = loose_replicas_left(r->api_context->arena, r->api_context->state, v);

	if (split)
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_SPLIT, split);
	if (left)
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_LEFT, left);
}

/* Returns true if the node with the volume's data is lost, but a task reports that it waits for
 * something else. */
static bool is_loss_hidden(const struct volume_rules *r, const struct volume *v)
{
	const struct state *s = r->api_context->state;
	struct pinned_tasks it = { 0 };
	const struct task *t;

	if (!holder_is_lost(s, volume_home(v)))
		return false;
	while ((t = pinned_next(r->api_context->arena, s, v->meta.id, &it))) {
		if (!t->node_id && t->status.err && !autonomous_unreached(r->api_context, t))
			return true;
	}
	return false;
}

/* Returns true if the stack of a service with that name has services. Both names may contain
 * "_". */
static bool is_stack_deployed(struct arena *a, const struct state *s, const char *service)
{
	for (const char *end = strchr(service, '_'); end; end = strchr(end + 1, '_')) {
		if (revisions_has_services(s,
					   arena_printf(a, "%.*s", (int)(end - service), service)))
			return true;
	}
	return false;
}

/* Returns true if the service now has another anonymous volume at v's mount point, as after `up
 * -V`. Only the first replica's volume has the key that identifies the mount point. */
static bool is_renewed(struct arena *a, const struct state *state, const struct service *s,
		       const struct volume *v)
{
	const char *end = v->key ? NULL : strrchr(v->name, '.');
	const struct volume *first =
		end ? state_volume(state, arena_printf(a, "%.*s", (int)(end - v->name), v->name)) :
		      v;
	const char *key = first ? first->key : NULL;
	const struct list *mounts = &s->spec.task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);

		if (persistent_is_anonymous(m) &&
		    (!key ||
		     strcmp(key, persistent_anonymous_key(a, s->spec.name, m->target)) == 0))
			return true;
	}
	return false;
}

/* Reports an anonymous volume that its service has left behind. No Compose file names it, so a user
 * might never look for it. After `down` there is no report, because the replica will use it
 * again. */
static void judge_released(const struct volume_rules *r, const struct volume *v)
{
	const struct state *s = r->api_context->state;
	struct arena *a = r->api_context->arena;
	const char *name = persistent_anonymous_owner(a, v);
	const struct service *owner = name ? state_find_name(s, OBJECT_SERVICE, name) : NULL;

	if (!name || (owner && is_renewed(a, s, owner, v)) || !is_stack_deployed(a, s, name) ||
	    volume_use_users(a, s, v->name).count)
		return;
	r->found(r->context, SEVERITY_NOTICE, RULE_VOLUME_UNUSED,
		 arena_printf(a,
			      "%s has left data in an anonymous volume: 'swarmbox volume export %s "
			      "FILE' saves it, and 'swarmbox volume rm %s' deletes it",
			      name, v->name, v->name));
}

/* What keeps tasks from the volume's data. */
enum data_trouble {
	DATA_FINE, /* also if a waiting task already reports the reason */
	DATA_UNDECIDED,
	DATA_VANISHED_UNDER_TASK, /* a task still runs on a folder that is gone */
	/* the folder is gone but has a copy, and its project now uses another folder */
	DATA_ONLY_IN_COPY,
	DATA_MISSING,
	DATA_LACKS_FILES, /* a host path that tasks need (a tie) lacks its files */
};

static bool is_only_in_copy(const struct state *s, const struct volume *v)
{
	if (!vanished_is_holder(volume_home(v)))
		return false;
	if (!v->copy && !v->former)
		return false;
	return folder_origin_is_superseded(s, v);
}

static enum data_trouble classify_data(const struct volume_rules *r, const struct volume *v,
				       bool is_undecided)
{
	const struct state *s = r->api_context->state;
	enum data_trouble trouble = DATA_FINE;

	if (is_undecided && !volume_use_waiter(s, v))
		return DATA_UNDECIDED;
	if (vanished_find_task(s, v))
		return DATA_VANISHED_UNDER_TASK;
	if (is_only_in_copy(s, v))
		return DATA_ONLY_IN_COPY;
	/* New content is on its way. */
	if (v->arrival)
		return DATA_FINE;
	if (volume_is_missing(volume_home(v)) || is_loss_hidden(r, v))
		trouble = DATA_MISSING;
	else if (volume_lacks_files(v) && !v->is_released)
		trouble = DATA_LACKS_FILES;
	if (trouble != DATA_FINE && volume_use_waiter(s, v))
		return DATA_FINE;
	return trouble;
}

static void judge_data(const struct volume_rules *r, const struct volume *v, bool is_undecided)
{
	const struct state *s = r->api_context->state;
	struct arena *a = r->api_context->arena;

	switch (classify_data(r, v, is_undecided)) {
	case DATA_FINE:
		break;
	case DATA_UNDECIDED:
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_CHOICE,
			 volume_use_reason(r->view, v));
		break;
	case DATA_VANISHED_UNDER_TASK:
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_MISSING,
			 volume_use_ask(a, s, (struct set_event){ SET_WAIT, .volume = v->name })
				 .wait);
		break;
	case DATA_ONLY_IN_COPY:
		r->found(r->context, SEVERITY_NOTICE, RULE_VOLUME_MISSING,
			 arena_printf(a,
				      "volume %s is gone, and its project uses another folder: "
				      "'swarmbox volume rm %s' deletes its last copy",
				      v->name, volume_argument(a, v->name)));
		break;
	case DATA_MISSING:
		r->found(r->context,
			 pinned_writer(s, v, volume_home(v)->node_id) ? SEVERITY_CRITICAL :
									SEVERITY_WARNING,
			 RULE_VOLUME_MISSING, volume_use_reason(r->view, v));
		break;
	case DATA_LACKS_FILES:
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_MISSING,
			 volume_use_reason(r->view, v));
		break;
	}
}

/* Finds a move whose copies fail, or else the last move, import or failover if that has failed. */
static void judge_failure(const struct volume_rules *r, const struct volume *v)
{
	struct arena *a = r->api_context->arena;

	if (v->move && v->move->copy.err)
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_MOVE,
			 arena_printf(a, "volume %s cannot be copied to %s%s", v->name,
				      volume_use_host(r->api_context->state, v, v->move->to),
				      give_peer_reason(r, v->move->copy.err)));
	else if (v->err && r->api_context->wall_ns - v->failed_at < FAILURE_SHOWN_NS)
		r->found(r->context, SEVERITY_WARNING, RULE_VOLUME_MOVE,
			 arena_printf(
				 a,
				 "volume %s%s. 'swarmbox volume forget %s --warnings' ends this "
				 "warning",
				 v->name, give_reason(r, v->err), volume_argument(a, v->name)));
}

static bool may_lack_last_copy(const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (!v->copy || v->copy->is_final)
		return false;
	/* The volume is copied again after the move or the import. */
	if (v->move || v->arrival)
		return false;
	/* If the volume has never existed on its home node, there is nothing to copy. */
	return !home || home->is_seen;
}

void volume_rules_volume(const struct volume_rules *r, const struct volume *v)
{
	const struct state *s = r->api_context->state;
	const bool is_undecided = holder_question(r->api_context->arena, s, v) != NULL;
	const char *loss = volume_use_loss(r->api_context->arena, s, v);
	const struct volume_holder *home = volume_home(v);

	judge_data(r, v, is_undecided);
	if (v->holders.count > 1 && !volume_is_shared(v) && !is_undecided)
		judge_replicas(r, v);
	if (v->is_released && home && !home->is_empty)
		judge_released(r, v);
	if (loss)
		r->found(r->context,
			 holder_is_back_on_lost_host(s, v) ? SEVERITY_NOTICE : SEVERITY_WARNING,
			 RULE_VOLUME_LOSS, loss);
	judge_failure(r, v);
	if (may_lack_last_copy(v))
		judge_last_copy(r, v);
}

void volume_rules_faults(const struct volume_rules *r, const char **object)
{
	const struct set_faults *faults = r->api_context->set_faults;

	for (struct map_entry *e = faults ? map_first(&faults->texts) : NULL; e; e = map_next(e)) {
		char *id = arena_new(r->api_context->arena, ID_LEN + 1);

		volume_id(e->key.data, id);
		*object = id;
		r->found(r->context, SEVERITY_CRITICAL, RULE_VOLUME_BUG, e->value);
	}
}
