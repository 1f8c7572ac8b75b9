/* Implements project_trouble.h. To learn whether a move or a restore would be accepted, it calls
 * the same functions that decide on those requests. */
#include "applets/manager/health/project_trouble.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/api/volumes/move_targets.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/backups/restore_plan.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/volume_alias.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/volumes/last_backup.h"
#include "base/ascii.h"
#include "base/timefmt.h"
#include "applets/lib/engine/project_labels.h"

constexpr uint32_t NAMES_SHOWN = 8;

/* ---- what has happened ---- */

const char *project_trouble_owner(struct call *c, const struct volume *v)
{
	const struct project_part *part =
		project_data_part(project_data_of_volume(placement_view(c), v), v->name);
	const char *project =
		part ? revisions_stack_of(part->user) : data_writers_project(c->turn->arena, v);

	return project && state_project(c->turn->state, project) ? project : nullptr;
}

static bool is_drained(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	return n && n->spec.availability == AVAILABILITY_DRAIN;
}

static enum trouble_kind classify_data_host(const struct state *s, const char *node_id)
{
	if (!node_query_is_up(s, node_id))
		return TROUBLE_DATA_LOST;
	return is_drained(s, node_id) ? TROUBLE_DATA_DRAINED : TROUBLE_NONE;
}

/* Returns the volumes that the project's own services mount. Projects that share a volume have one
 * struct project_data. */
static struct list list_volumes(struct call *c, const char *project)
{
	const struct project_data *data = project_data_find(placement_view(c), project);
	struct arena *a = c->turn->arena;
	const struct volume **all = arena_array(a, data ? data->part_count + 1 : 1, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; data && i < data->part_count; i++) {
		const struct volume *v = data->parts[i].volume;

		if (data->names.count == 1 || strings_have(&v->stacks, project))
			all[count++] = v;
	}
	return (struct list){ (void *)all, count };
}

/* Finds the project's volumes on the given lost or drained node. If node_id is nullptr, uses the
 * first such node. */
static struct project_trouble find_data_outage(struct call *c, const char *project,
					       const char *node_id)
{
	const struct list all = list_volumes(c, project);
	struct project_trouble t = { .project = project, .node_id = node_id };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = *LIST_AT(&all, const struct volume *, i);
		const char *home = volume_home(v)->node_id;
		const enum trouble_kind kind = classify_data_host(c->turn->state, home);

		if (kind == TROUBLE_NONE || (t.node_id && strcmp(t.node_id, home) != 0))
			continue;
		t.kind = kind;
		t.node_id = home;
		t.volumes = strings_with(c->turn->arena, &t.volumes, v->name);
	}
	return t;
}

/* Returns the node to which the project could move now, or nullptr with *why. */
static const struct node *choose_target(struct call *c, const struct project_trouble *t,
					const char **why)
{
	const char *avoided = t->node_id;
	const struct move_search search = { project_data_find(placement_view(c), t->project),
					    .avoided = { &avoided, 1 } };

	if (!mounted_may_leave(c->turn->state))
		return move_targets_choose(c, &search, why);
	*why = "the swarm has the setting '--volumes leave'";
	return nullptr;
}

struct project_trouble project_trouble_find_outage(struct call *c, const char *project)
{
	struct project_trouble t = find_data_outage(c, project, nullptr);
	const char *why = nullptr;

	if (t.kind != TROUBLE_NONE || !project_data_exists(placement_view(c), project))
		return t;
	t.node_id = project_home_id(placement_view(c), project);
	/* Report the unavailable home node only if the project could move. Otherwise the problems
	 * of the individual services give better advice. */
	if (t.node_id && classify_data_host(c->turn->state, t.node_id) != TROUBLE_NONE &&
	    choose_target(c, &t, &why))
		t.kind = TROUBLE_HOME_CLOSED;
	return t;
}

struct project_trouble project_trouble_find_loss(struct call *c, const char *project)
{
	const struct list all = list_volumes(c, project);
	struct project_trouble t = { .project = project };
	const char *host = nullptr;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v = *LIST_AT(&all, const struct volume *, i);

		/* A volume that has vanished from a running host was not lost through a host's
		 * failure. */
		if (!v->loss || !v->loss->host || v->loss->cause == LOSS_VANISHED)
			continue;
		if (host && strcmp(host, v->loss->host) != 0)
			continue;
		host = v->loss->host;
		t.kind = TROUBLE_SET_BACK;
		t.volumes = strings_with(c->turn->arena, &t.volumes, v->name);
	}
	return t;
}

struct project_trouble project_trouble_find_on_node(struct call *c, const char *project,
						    const char *node_id, struct strings volumes)
{
	const struct project_trouble t = find_data_outage(c, project, node_id);

	if (t.kind != TROUBLE_NONE)
		return t;
	/* Removing a node begins a failover at once, so the project may already run without that
	 * node's newest data. */
	const struct project_trouble loss = project_trouble_find_loss(c, project);

	for (uint32_t i = 0; i < loss.volumes.count; i++) {
		const struct volume *v = state_volume(c->turn->state, loss.volumes.items[i]);
		const struct volume_holder *h = volume_holder(v, node_id);

		if (h && holder_has_lost_writes(c->turn->state, v, h))
			return loss;
	}
	return (struct project_trouble){ TROUBLE_DATA_IDLE, project, node_id, volumes };
}

/* ---- the words ---- */

struct wording {
	struct call *call;
	struct arena *arena;
	const struct state *state;
	const struct project_trouble *trouble;
	const struct volume *first; /* the first of the trouble's volumes, or nullptr */
	const char *host; /* the name of the lost or drained host */
};

static const struct volume *volume_at(const struct wording *w, uint32_t i)
{
	return state_volume(w->state, w->trouble->volumes.items[i]);
}

static const char *join_names(struct arena *a, const struct strings *names)
{
	const char *text = "";

	for (uint32_t i = 0; i < names->count && i < NAMES_SHOWN; i++)
		text = arena_printf(a, "%s%s%s", text, i ? ", " : "", names->items[i]);
	if (names->count > NAMES_SHOWN)
		text = arena_printf(a, "%s and %u more", text, names->count - NAMES_SHOWN);
	return text;
}

/* Adds the volume's display name to `titles`, unless the volume holds no user data. */
static void add_title(const struct wording *w, struct strings *titles, const struct volume *v)
{
	if (!persistent_is_tie(v->name) && !projects_is_releases(v->name))
		*titles = strings_with(w->arena, titles,
				       volume_alias_show(w->arena, w->state, v->name));
}

static const char *word_age(const struct wording *w, int64_t at_ns)
{
	char age[TIME_TEXT_MAX];

	duration_words(w->call->turn->wall_ns - at_ns, age);
	age[0] = ascii_lower(age[0]);
	return arena_str(w->arena, slice_of(age));
}

static const char *word_forget(const struct wording *w, const char *options)
{
	return arena_printf(w->arena, "'swarmbox volume forget --stack %s %s'", w->trouble->project,
			    options);
}

/* Returns "project shop is down (db, web)". */
static const char *word_headline(const struct wording *w, const struct strings *down)
{
	const char *project = w->trouble->project;
	struct stacks_cursor it;
	struct strings keys = {};
	bool is_any_running = false;

	for (const struct service *s = stacks_first(&w->state->stacks, project, &it); s;
	     s = stacks_next(&it)) {
		const char *key = labels_get(&s->spec.labels, PROJECT_SERVICE_LABEL);

		is_any_running |= service_count(w->state, s).running > 0;
		if (strings_have(down, s->spec.name))
			keys = strings_with(w->arena, &keys, key ? key : s->spec.name);
	}
	if (!keys.count)
		return arena_printf(w->arena, "project %s", project);
	strings_sort(&keys);
	return arena_printf(w->arena, "project %s is %sdown (%s)", project,
			    is_any_running ? "partly " : "", join_names(w->arena, &keys));
}

static const char *word_node_state(const struct wording *w)
{
	if (!state_node(w->state, w->trouble->node_id))
		return "was removed";
	return node_query_is_up(w->state, w->trouble->node_id) ? "is drained" : "is down";
}

/* Returns the sentence on how to continue on the same host. `remedy` says what brings a lost host
 * back, such as "start it". */
static const char *offer_return(const struct wording *w, const char *remedy)
{
	const char *id = w->trouble->node_id;
	const char *activate = arena_printf(
		w->arena, "run 'swarmbox node update --availability active %s'", w->host);

	if (node_query_is_up(w->state, id))
		remedy = activate;
	else if (is_drained(w->state, id))
		remedy = arena_printf(w->arena, "%s, and %s", remedy, activate);
	return arena_printf(w->arena, " To continue on %s, %s.", w->host, remedy);
}

static const char *offer_move(const struct wording *w)
{
	const char *why = nullptr;
	const struct project_data *data =
		project_data_find(placement_view(w->call), w->trouble->project);
	const struct node *to = data->move ? nullptr : choose_target(w->call, w->trouble, &why);

	if (data->move)
		return arena_printf(w->arena, " The project is moving to %s.",
				    node_query_name(w->state, data->move->to));
	if (!to)
		return arena_printf(w->arena, " The project cannot move: %s.", why);
	return arena_printf(w->arena, " To move the project, run 'swarmbox compose -p %s move %s'.",
			    w->trouble->project, monitor_node_name(to));
}

/* Returns the sentence that offers a failover to the copy, or, without a copy, a start without the
 * data. */
static const char *offer_forget(const struct wording *w, const struct volume_copy *copy)
{
	const char *command = word_forget(w, arena_printf(w->arena, "--node %s", w->host));
	struct arena *a = w->arena;
	struct strings uncopied = {};
	bool loses_files = false;

	for (uint32_t i = 0; i < w->trouble->volumes.count; i++) {
		const struct volume *v = volume_at(w, i);

		if (whole_copy_find(w->state, v, v->copy))
			continue;
		add_title(w, &uncopied, v);
		loses_files |= projects_is_releases(v->name);
	}
	const char *redeploy =
		loses_files ? ", and then 'swarmbox compose up -d' in its checkout" : "";

	if (!copy)
		return arena_printf(a, " To give up the data and start without it, run %s%s.",
				    command, redeploy);
	return arena_printf(
		a, " To fail over to the copy on %s, which is %s old%s,%s run %s%s.",
		node_query_name(w->state, copy->peer), word_age(w, copy->copied_at),
		uncopied.count ? arena_printf(a, " and lacks %s", join_names(a, &uncopied)) : "",
		copy->obstacle ?
			arena_printf(a, " fix the error that prevents unpacking it (%.300s), and",
				     copy->obstacle) :
			"",
		command, redeploy);
}

static const char *offer_restore(const struct wording *w, int64_t saved_at)
{
	const struct restore_query query = { "", w->trouble->project, "", .at_ns = INT64_MAX };
	struct errmsg why = { "" };
	struct restore_plan plan;

	if (!saved_at)
		return "";
	if (restore_plan_build(w->arena, w->state, &query, &plan, &why) < 0)
		return arena_printf(w->arena, " Its backup cannot be restored now: %s.", why.text);
	return arena_printf(
		w->arena,
		" To restore the backup, which is %s old, run 'swarmbox offsite restore "
		"--stack %s'.",
		word_age(w, saved_at), w->trouble->project);
}

/* Returns a sentence that offers to continue with the old data on another host, if that data is
 * newer than the backup and includes all of the lost volumes. Otherwise returns "". */
static const char *offer_old_data(const struct wording *w, struct last_backup saved)
{
	const struct volume_holder *old = last_backup_find_newer(w->state, w->first, saved);

	for (uint32_t i = 0; old && i < w->trouble->volumes.count; i++) {
		if (!volume_holder(volume_at(w, i), old->node_id))
			return "";
	}
	if (!old)
		return "";
	const char *host = holder_hostname(w->state, old);

	return arena_printf(w->arena, " To use the old data on %s%s, run %s.", host,
			    saved.run_at ? ", which is newer than the backup" : "",
			    word_forget(w, arena_printf(w->arena, "--keep %s", host)));
}

static const char *describe_lost_data(const struct wording *w, const char *headline)
{
	const struct volume *asked = w->first;
	const struct volume_copy *copy = nullptr;
	struct last_backup saved = {};

	assert(asked);
	for (uint32_t i = 0; i < w->trouble->volumes.count; i++) {
		const struct volume *v = volume_at(w, i);
		const struct last_backup own = last_backup_find(w->state, v);

		saved = own.run_at > saved.run_at ? own : saved;
		if (copy || !whole_copy_find(w->state, v, v->copy))
			continue;
		copy = whole_copy_find(w->state, v, v->copy);
		asked = v;
	}
	const struct lost_home lost =
		volume_use_ask(w->arena, w->state,
			       (struct set_event){ SET_WAIT, .volume = asked->name })
			.lost;
	const char *cause = arena_printf(w->arena, "%s: its data is on %s. That node %s%s%s.",
					 headline, w->host, word_node_state(w),
					 lost.delay ? ", and " : "", lost.delay ? lost.delay : "");

	if (repository_is_any_advancing(w->state))
		return arena_printf(w->arena,
				    "%s The swarm is being recovered from its "
				    "backup.",
				    cause);
	if (lost.fails_over && copy)
		return arena_printf(w->arena, "%s The project fails over to its copy on %s.", cause,
				    node_query_name(w->state, copy->peer));
	const char *forget = offer_forget(w, copy), *restore = offer_restore(w, saved.run_at);

	/* The options that lose the least data come first. */
	return arena_printf(w->arena, "%s%s%s%s%s", cause,
			    offer_return(w, wait_reason_advise_return(w->state, w->trouble->node_id,
								      w->call->turn->clock_ns)),
			    copy ? forget : offer_old_data(w, saved), restore, copy ? "" : forget);
}

/* Returns the reason why a project that has no data must stay on its home node. */
static const char *word_need(const struct wording *w)
{
	struct stacks_cursor it;

	for (const struct service *s = stacks_first(&w->state->stacks, w->trouble->project, &it); s;
	     s = stacks_next(&it)) {
		struct affinity_report report;

		if (affinity_report(placement_view(w->call), s, &report) && report.host_need)
			return arena_printf(w->arena,
					    "service %s must stay on %s because of "
					    "\"%s\"",
					    s->spec.name, w->host, report.host_need);
	}
	return arena_printf(w->arena, "its home is %s", w->host);
}

static const char *describe_closed_host(const struct wording *w, const char *headline)
{
	const bool has_data = w->trouble->kind == TROUBLE_DATA_DRAINED;
	const struct live_migration *leaving = live_migration_of_project(
		placement_view(w->call),
		project_data_find(placement_view(w->call), w->trouble->project));
	const char *remedy =
		wait_reason_advise_return(w->state, w->trouble->node_id, w->call->turn->clock_ns);
	const char *cause = arena_printf(
		w->arena, "%s: %s. That node %s.", headline,
		has_data ? arena_printf(w->arena, "its data is on %s", w->host) : word_need(w),
		word_node_state(w));

	if (leaving && leaving->from && leaving->obstacle)
		return arena_printf(w->arena, "%s.%s", leaving->obstacle, offer_move(w));
	if (leaving && leaving->from && leaving->to)
		return arena_printf(w->arena, "%s The project is moving to %s.", cause,
				    node_query_name(w->state, leaving->to));
	return arena_printf(w->arena, "%s%s%s", cause, offer_return(w, remedy), offer_move(w));
}

/* Returns "from the copy of TIME", or whatever else the project continues with. */
static const char *word_new_data(const struct wording *w)
{
	struct strings empty = {};
	const char *source = nullptr;
	char when[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < w->trouble->volumes.count; i++) {
		const struct volume *v = volume_at(w, i);

		if (v->loss->copied_at) {
			time_format(v->loss->copied_at / SECOND_NS * SECOND_NS, when);
			source = arena_printf(w->arena, "from the copy of %s", when);
		} else if (v->loss->cause != LOSS_FAILOVER) {
			add_title(w, &empty, v);
		} else if (!source) {
			source = "with restored data";
		}
	}
	if (!empty.count)
		return source ? source : "without that host's files";
	return arena_printf(w->arena, "%s%swithout the data of %s", source ? source : "",
			    source ? ", and " : "", join_names(w->arena, &empty));
}

/* Returns what the operator can do with the lost host's data, or "" while that data is
 * unreachable. */
static const char *offer_way_back(const struct wording *w)
{
	const struct volume_holder *old = nullptr;
	const char *force = "";

	for (uint32_t i = 0; i < w->trouble->volumes.count; i++) {
		const struct volume *v = volume_at(w, i);

		if (holder_is_back_on_lost_host(w->state, v))
			return arena_printf(w->arena, " " VOLUME_KEPT_DATA, w->host);
		force = pinned_writer(w->state, v, nullptr) ? " --force" : force;
		for (uint32_t k = 0; k < v->holders.count; k++) {
			const struct volume_holder *h =
				LIST_AT(&v->holders, struct volume_holder, k);

			if (volume_use_is_left(w->state, h) &&
			    holder_has_lost_writes(w->state, v, h))
				old = h;
		}
	}
	if (!old)
		return "";
	const char *text =
		arena_printf(w->arena, " The old data on %s may have newer writes.", w->host);
	const struct move_search search = { .data = project_data_find(placement_view(w->call),
								      w->trouble->project) };

	if (!node_query_is_up(w->state, old->node_id))
		return text;
	if (!search.data->move && !mounted_may_leave(w->state) &&
	    !move_targets_refuse(w->call, &search, state_node(w->state, old->node_id)))
		text = arena_printf(
			w->arena,
			"%s To move the project back with its present data, run 'swarmbox "
			"compose -p %s move %s', which keeps the old data.",
			text, w->trouble->project, w->host);
	return arena_printf(w->arena,
			    "%s To return to the old data and lose the writes made since then, run "
			    "%s.",
			    text,
			    word_forget(w, arena_printf(w->arena, "--keep %s%s", w->host, force)));
}

static const char *describe_set_back(const struct wording *w)
{
	return arena_printf(
		w->arena,
		"project %s: %s %s, so the project continues%s %s.%s To end this warning, "
		"run %s.",
		w->trouble->project, w->host, volume_use_loss_cause(w->first),
		volume_use_loss_place(w->arena, w->state, w->first), word_new_data(w),
		offer_way_back(w), word_forget(w, "--warnings"));
}

static const char *describe_idle_data(const struct wording *w)
{
	const char *project = w->trouble->project, *home = nullptr;
	struct strings unused = {};

	for (uint32_t i = 0; i < w->trouble->volumes.count; i++) {
		const struct volume_holder *h = volume_home(volume_at(w, i));

		if (h && strcmp(h->node_id, w->trouble->node_id) != 0)
			home = holder_hostname(w->state, h);
		else
			add_title(w, &unused, volume_at(w, i));
	}
	if (unused.count || !home)
		return arena_printf(w->arena,
				    "project %s: %s keeps data that no service uses now (%s).",
				    project, w->host,
				    unused.count ? join_names(w->arena, &unused) : "its files");
	return arena_printf(w->arena,
			    "project %s: %s has only old data. The present data is on %s.", project,
			    w->host, home);
}

static const char *name_host(const struct wording *w)
{
	if (w->first && w->trouble->kind == TROUBLE_SET_BACK)
		return w->first->loss->host;
	return volume_use_host(w->state, w->first, w->trouble->node_id);
}

const char *project_trouble_describe(struct call *c, const struct project_trouble *t,
				     const struct strings *down)
{
	struct wording w = { c, c->turn->arena, c->turn->state, .trouble = t };

	w.first = t->volumes.count ? volume_at(&w, 0) : nullptr;
	w.host = name_host(&w);
	switch (t->kind) {
	case TROUBLE_DATA_LOST:
		return describe_lost_data(&w, word_headline(&w, down));
	case TROUBLE_DATA_DRAINED:
	case TROUBLE_HOME_CLOSED:
		return describe_closed_host(&w, word_headline(&w, down));
	case TROUBLE_SET_BACK:
		return describe_set_back(&w);
	case TROUBLE_DATA_IDLE:
	case TROUBLE_NONE:
		break;
	}
	return describe_idle_data(&w);
}
