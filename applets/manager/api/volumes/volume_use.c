/* Implements volume_use.h. The state does not store a volume's users, so each query scans all
 * services. To keep that cheap, it compares plain texts before it evaluates a template. */
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/placement/node_query.h"
#include <stdlib.h>
#include <string.h>
#include "base/timefmt.h"
#include "applets/lib/model/project.h"

enum { NAMES_SHOWN = 3 };

/* Returns false if no source of the spec's mounts can become that name. */
static bool may_mount(const struct task_spec *spec, const char *name)
{
	const struct container_spec *c = spec->container_spec;

	if (persistent_path(name))
		return persistent_has_folders(c);
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;
		const char *template = source ? strstr(source, "{{") : NULL;

		if (template ? strncmp(source, name, (size_t)(template - source)) == 0 :
			       slice_is(slice_of(source), name))
			return true;
	}
	return false;
}

static int compare_users(const void *left, const void *right)
{
	const struct volume_user *a = left, *b = right;

	return strcmp(a->service->spec.name, b->service->spec.name);
}

/* Returns true if the spec mounts a volume with just that name, of any driver. */
static bool has_plain_mount(const struct task_spec *spec, const char *name)
{
	const struct container_spec *c = spec->container_spec;

	for (uint32_t i = 0; c && !persistent_path(name) && i < c->mounts.count; i++) {
		if (slice_is(slice_of(LIST_AT(&c->mounts, struct mount, i)->source), name))
			return true;
	}
	return false;
}

static struct list list_users(struct arena *a, const struct state *s, const char *name,
			      int of_any_driver)
{
	struct volume_user *all = NULL;
	uint32_t count = 0;

	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);
		const struct service_mode *mode = &service->spec.mode;
		struct mounted m = { .name = name };
		uint64_t slot = 0;

		if (!may_mount(&service->spec.task_template, name) ||
		    !(mounted_by_service(a, service, name, &slot) ||
		      (of_any_driver && has_plain_mount(&service->spec.task_template, name))))
			continue;
		volume_id(name, m.id);
		m.is_of_slot = slot != 0;
		all = arena_grow(a, all, count, sizeof(*all));
		all[count++] = (struct volume_user){
			.service = service,
			.slot = slot,
			.is_pinned = mounted_is_pinned(s, &service->spec, &m),
			.is_scaled_down = mode->replicated && mode->replicated->replicas &&
					  *mode->replicated->replicas < (slot ? slot : 1),
		};
	}
	if (count > 1)
		qsort(all, count, sizeof(*all), compare_users);
	return (struct list){ all, count };
}

struct list volume_use_users(struct arena *a, const struct state *s, const char *name)
{
	return list_users(a, s, name, 0);
}

struct list volume_use_shown_users(struct arena *a, const struct state *s, const struct volume *v)
{
	return list_users(a, s, v->name, volume_is_shared(v));
}

/* Returns true if v is on shared storage, and a task on some node mounts it. This scans the tasks
 * of `users`, because the state has no index of the tasks of such a volume. */
static bool has_running_user(const struct state *s, const struct volume *v,
			     const struct list *users)
{
	struct state_tasks it;

	for (uint32_t i = 0; i < users->count && volume_is_shared(v); i++) {
		const struct service *service = LIST_AT(users, struct volume_user, i)->service;

		for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
		     t = state_tasks_next(&it)) {
			if (task_occupies_node(t) && has_plain_mount(&t->spec, v->name))
				return true;
		}
	}
	return false;
}

const char *volume_use_names(struct arena *a, const struct list *users)
{
	const char *text = "";

	for (uint32_t i = 0; i < users->count && i < NAMES_SHOWN; i++) {
		const struct volume_user *u = LIST_AT(users, struct volume_user, i);

		text = arena_printf(a, "%s%s%s", text, i ? ", " : "", u->service->spec.name);
		if (u->slot)
			text = arena_printf(a, "%s.%ju", text, u->slot);
	}
	if (users->count > NAMES_SHOWN)
		return arena_printf(a, "%s and %u more", text, users->count - NAMES_SHOWN);
	return text;
}

bool volume_use_is_awaited(const struct task *t)
{
	return task_is_active(t) && t->status.state <= TASK_PENDING &&
	       (t->status.causes & CAUSE_HOME_AWAITED);
}

struct set_result volume_use_ask(struct arena *a, const struct state *s, struct set_event event)
{
	return set_store_ask(&(struct pass){ s, .arena = a, .wall_ns = s->time_ns }, event);
}

/* A waiting task's error comes first: the scheduler uses the same function, and also knows why a
 * node cannot take the task. */
const char *volume_use_reason(struct pass *pass, const struct volume *v)
{
	const struct state *s = pass->state;
	const struct task *t = volume_use_waiter(s, v);

	if (t && t->status.err)
		return t->status.err;
	if (volume_home(v) && v->holders.count == 1 && !holder_is_lost(s, volume_home(v)) &&
	    !volume_lacks_files(v))
		return NULL; /* the usual case: nothing to wait for */
	return set_store_ask(pass, (struct set_event){ SET_WAIT, .volume = v->name }).wait;
}

const char *volume_use_by_hand(struct arena *a, const struct state *s, const struct volume *v)
{
	int is_fixed = volume_fixed_kind(v) != NULL;

	for (uint32_t i = 0; i < v->set.count && v->set.count > 1; i++) {
		const struct volume *other = state_volume(s, v->set.items[i]);

		is_fixed |= other && volume_fixed_kind(other);
	}
	if (!is_fixed)
		return NULL;
	const struct set_result r =
		volume_use_ask(a, s, (struct set_event){ SET_WAIT, .volume = v->name });

	return volume_advise_move(a, r.next->members, r.next->count, r.member, "NODE");
}

struct task_status volume_use_status(struct arena *a, const struct state *s, const struct task *t)
{
	struct task_status status = t->status;

	if (!status.run || status.run->activity == ACTIVITY_UP || !task_is_active(t) ||
	    in_place_is_stopped(t) || in_place_has_ended(t))
		return status;
	const struct list all = pinned_volumes(a, s, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = state_volume(s, LIST_AT(&all, struct mounted, i)->name);
		const struct volume_holder *h = volume_holder(v, t->node_id);
		const struct set_event event = { SET_WAIT, .volume = v ? v->name : NULL,
						 .task = t };
		const int is_amiss = volume_is_missing(h) || volume_lacks_files(v);
		const char *why = is_amiss ? volume_use_ask(a, s, event).wait : NULL;

		if (!why)
			continue;
		status.causes = CAUSE_HOME_AWAITED;
		status.err = why;
		break;
	}
	return status;
}

const struct task *volume_use_waiter(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && (!volume_use_is_awaited(t) || mounted_is_followed(t, v->name)))
		t = state_tasks_next(&it);
	return t;
}

bool volume_use_is_left(const struct state *s, const struct volume_holder *h)
{
	return h->standing == HOLDER_LEFT && !h->is_shared && state_node(s, h->node_id);
}

enum volume_state volume_use_state(struct arena *a, const struct state *s, const struct volume *v,
				   const struct list *users)
{
	uint32_t doomed = 0;

	for (uint32_t i = 0; i < v->holders.count; i++)
		doomed += LIST_AT(&v->holders, struct volume_holder, i)->standing == HOLDER_DOOMED;
	if (holder_question(a, s, v))
		return VOLUME_STATE_UNDECIDED;
	if (v->move || (v->arrival && v->arrival->from && !v->import && !v->loss))
		return VOLUME_STATE_MOVING;
	if (v->arrival || v->import)
		return VOLUME_STATE_RESTORING;
	if (doomed && doomed == v->holders.count)
		return VOLUME_STATE_REMOVING;
	if (volume_use_waiter(s, v))
		return VOLUME_STATE_WAITING;
	if (volume_is_missing(volume_home(v)))
		return VOLUME_STATE_LOST;
	if (pinned_writer(s, v, NULL) || has_running_user(s, v, users))
		return VOLUME_STATE_IN_USE;
	return users->count ? VOLUME_STATE_STOPPED : VOLUME_STATE_UNUSED;
}

const char *volume_use_host(const struct state *s, const struct volume *v, const char *node_id)
{
	const struct volume_holder *h = volume_holder(v, node_id);

	return holder_hostname(s, h ? h : &(struct volume_holder){ .node_id = node_id });
}

/* Returns the names of v and of the volumes that move together with it, as far as they have lost
 * writes on h's node. They are listed together, because returning to only some of them would mix
 * data from two moments. */
static const char *name_lost_members(struct arena *a, const struct state *s, const struct volume *v,
				     const struct volume_holder *h)
{
	const char *names = volume_argument(a, v->name);

	for (uint32_t i = 0; i < v->set.count; i++) {
		const struct volume *other = state_volume(s, v->set.items[i]);
		const struct volume_holder *left = volume_holder(other, h->node_id);

		if (other != v && left && holder_has_lost_writes(s, other, left))
			names = arena_printf(a, "%s %s", names, volume_argument(a, other->name));
	}
	return names;
}

const char *volume_use_advise_removal(struct arena *a, const struct volume *v, const char *host)
{
	if (*v->name == '/' && !projects_owns_data(v->name)) /* it may hold the user's own files */
		return arena_printf(a, "'rm' on %s, and then 'swarmbox volume rm %s --node %s'",
				    host, volume_argument(a, v->name), host);
	return arena_printf(a, "'swarmbox volume rm %s --node %s%s'", volume_argument(a, v->name),
			    host, *v->name == '/' ? " --old-data" : "");
}

/* After a volume has lost data, returns a sentence that says which host still has the old data, and
 * which command ends the warning. */
static const char *tell_remains(struct arena *a, const struct state *s, const struct volume *v)
{
	const char *force = pinned_writer(s, v, NULL) ? " --force" : "";

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const char *host = holder_hostname(s, h);

		if (volume_use_is_left(s, h) && holder_has_lost_writes(s, v, h))
			return arena_printf(
				a,
				"The old data on %s may have newer writes: return to it with "
				"'swarmbox volume forget %s --keep %s%s', or delete it with %s",
				host, name_lost_members(a, s, v, h), host, force,
				volume_use_advise_removal(a, v, host));
	}
	return arena_printf(a, "%s'swarmbox volume forget %s --warnings' ends this warning",
			    holder_is_back_on_lost_host(s, v) ?
				    arena_printf(a, VOLUME_KEPT_DATA " ", v->loss->host) :
				    "",
			    volume_argument(a, v->name));
}

/* Returns true if a restore or an import has replaced the data of the volume's lost host. v->loss
 * records that as a failover without a copy. */
static bool is_loss_by_import(const struct volume *v)
{
	return v->loss->cause == LOSS_FAILOVER && !v->loss->copied_at;
}

/* Returns true if the volume's data loss is not reported yet. After a restore or an import, the
 * operator has chosen the content, so the loss is reported only when the lost host is back. */
static bool is_loss_untold(const struct state *s, const struct volume *v)
{
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (holder_has_lost_writes(s, v, h) && node_query_is_up(s, h->node_id))
			return false;
	}
	return is_loss_by_import(v);
}

const char *volume_use_loss_cause(const struct volume *v)
{
	static const char *const causes[] = {
		[LOSS_FAILOVER] = "was lost",
		[LOSS_WAITED] = "did not return in time",
		[LOSS_FORGOTTEN] = "was given up",
		[LOSS_VANISHED] = "no longer has the volume",
	};

	return causes[v->loss->cause];
}

const char *volume_use_loss_place(struct arena *a, const struct state *s, const struct volume *v)
{
	if (!volume_home(v))
		return "";
	const char *host = holder_hostname(s, volume_home(v));
	const bool has_moved_back =
		v->loss->cause != LOSS_VANISHED && v->loss->host && !strcmp(host, v->loss->host);

	return has_moved_back ? "" : arena_printf(a, " on %s", host);
}

const char *volume_use_loss(struct arena *a, const struct state *s, const struct volume *v)
{
	if (!v->loss || is_loss_untold(s, v))
		return NULL;
	const struct list users = volume_use_users(a, s, v->name);
	const char *cause = arena_printf(a, "%s %s", v->loss->host ? v->loss->host : "its host",
					 volume_use_loss_cause(v));
	const char *who = users.count ? volume_use_names(a, &users) : "the next task";
	const char *where = volume_use_loss_place(a, s, v);
	const char *from =
		v->loss->cause == LOSS_FORGOTTEN ? "without that data" : "with an empty volume";
	char when[TIME_TEXT_MAX];

	if (!v->loss->host && v->loss->cause == LOSS_VANISHED)
		cause = "no node has its newest data";
	if (volume_is_file(v) || volume_fixed_kind(v))
		from = "with what that host has";
	if (is_loss_by_import(v))
		from = "with restored data";
	if (v->loss->copied_at) {
		time_format(v->loss->copied_at / SECOND_NS * SECOND_NS, when);
		from = arena_printf(a, "from the copy of %s", when);
	}
	return arena_printf(a, "volume %s: %s, so %s %s%s %s. %s", v->name, cause, who,
			    users.count > 1 ? "continue" : "continues", where, from,
			    tell_remains(a, s, v));
}
