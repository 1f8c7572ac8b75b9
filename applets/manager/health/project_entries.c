/* Implements project_entries.h. */
#include "applets/manager/health/project_entries.h"
#include <string.h>
#include "applets/lib/model/health_rules.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/health/project_trouble.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/state/revisions.h"

/* the most individual problems that all projects' reports list in one answer */
constexpr uint32_t DETAILS_MAX = 1000;

/* The condition under which a project's trouble explains a problem that a rule has found. */
enum link {
	LINK_DATA, /* a task of the service waits for a volume on the lost or drained host */
	LINK_HOME, /* the lost or drained host is the project's home */
	/* a task of the service has not started, for example because of a dependency */
	LINK_WAITING,
	LINK_STAYING, /* the project cannot leave the drained host */
	LINK_ALWAYS,
	LINK_VOLUME, /* the volume is on the lost or drained host */
	LINK_LOSS, /* the volume has lost its newest data */
};

static const struct linked_rule {
	enum health_rule rule;
	enum link link;
	bool means_down; /* the problem's service does not run as it should */
} linked_rules[] = {
	{ RULE_VOLUME, LINK_DATA, true },	   { RULE_PLACEMENT, LINK_HOME, true },
	{ RULE_REPLICAS, LINK_WAITING, true },	   { RULE_WAITING, LINK_WAITING, true },
	{ RULE_SCHEDULE, LINK_WAITING, false },	   { RULE_LEAVING, LINK_STAYING, false },
	{ RULE_ROUTE_ERRORS, LINK_ALWAYS, false }, { RULE_VOLUME_MISSING, LINK_VOLUME, false },
	{ RULE_COPY, LINK_VOLUME, false },	   { RULE_VOLUME_LOSS, LINK_LOSS, false },
};

/* The problems of one project's outage, or of its loss. */
struct group {
	bool is_loss;
	struct project_trouble trouble;
	int severity; /* the worst enum severity, or 0 if the group has no problems */
	struct strings services, down;
	struct list details;
};

static const char *copy_text(struct arena *a, const char *text)
{
	return text ? arena_str(a, slice_of(text)) : nullptr;
}

static void add_names(struct arena *a, struct strings *to, const struct strings *names)
{
	for (uint32_t i = 0; i < names->count; i++) {
		if (!strings_have(to, names->items[i]))
			*to = strings_with(a, to, copy_text(a, names->items[i]));
	}
}

static struct project_trouble find_trouble(struct call *c, const char *project, bool is_loss)
{
	return is_loss ? project_trouble_find_loss(c, project) :
			 project_trouble_find_outage(c, project);
}

/* Returns the group that collects the problems of the project's outage or data loss. Creates the
 * group on first use, so each project is analysed once. */
static struct group *find_group(struct project_entries *x, struct call *c, const char *project,
				bool is_loss)
{
	/* Search backwards: the rules check a project's services one after the other. */
	for (uint32_t i = x->groups.count; i > 0; i--) {
		struct group *g = LIST_AT(&x->groups, struct group, i - 1);

		if (g->is_loss == is_loss && strcmp(g->trouble.project, project) == 0)
			return g;
	}
	const struct project_trouble t = find_trouble(c, project, is_loss);
	struct group g = { is_loss, .trouble = { t.kind, copy_text(x->arena, project),
						 .node_id = copy_text(x->arena, t.node_id) } };

	add_names(x->arena, &g.trouble.volumes, &t.volumes);
	x->groups.items = arena_grow(x->arena, x->groups.items, x->groups.count, sizeof(g));
	*LIST_AT(&x->groups, struct group, x->groups.count++) = g;
	return LIST_AT(&x->groups, struct group, x->groups.count - 1);
}

static bool has_volume_of_trouble(struct call *c, const struct project_trouble *trouble,
				  const struct task *t)
{
	const struct list all = pinned_volumes(c->turn->arena, c->turn->state, t);

	for (uint32_t i = 0; i < all.count; i++) {
		if (strings_have(&trouble->volumes, LIST_AT(&all, struct mounted, i)->name))
			return true;
	}
	return false;
}

/* Returns true if a task of the service waits for a node. With needs_data, the task must also wait
 * for one of the volumes in trouble->volumes. */
static bool has_waiting_task(struct call *c, const struct project_trouble *trouble,
			     const struct service *s, bool needs_data)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(c->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_active(t) || t->status.state > TASK_PENDING)
			continue;
		if (!needs_data ||
		    (volume_use_is_awaited(t) && has_volume_of_trouble(c, trouble, t)))
			return true;
	}
	return false;
}

/* Returns true if the project's outage or data loss t explains a problem of the service s or of the
 * volume v. One of s and v is nullptr. */
static bool is_explained(struct call *c, const struct project_trouble *t, enum link link,
			 const struct service *s, const struct volume *v)
{
	struct pass *pass = placement_view(c);
	const struct live_migration *leaving = nullptr;

	switch (link) {
	case LINK_DATA:
	case LINK_WAITING:
		return s && has_waiting_task(c, t, s, link == LINK_DATA);
	case LINK_HOME:
		return s && slice_is(slice_of(project_home_id(pass, t->project)), t->node_id);
	case LINK_STAYING:
		leaving = s ? live_migration_of_service(pass, s) : nullptr;
		return t->kind == TROUBLE_DATA_DRAINED && leaving && leaving->obstacle;
	case LINK_ALWAYS:
		break;
	case LINK_VOLUME:
		return v && t->kind == TROUBLE_DATA_LOST && strings_have(&t->volumes, v->name);
	case LINK_LOSS:
		return v && strings_have(&t->volumes, v->name);
	}
	return t->kind == TROUBLE_DATA_LOST;
}

static const struct linked_rule *find_rule(const char *name)
{
	for (size_t i = 0; i < sizeof(linked_rules) / sizeof(*linked_rules); i++) {
		if (strcmp(health_rules[linked_rules[i].rule].name, name) == 0)
			return &linked_rules[i];
	}
	return nullptr;
}

static void add_detail(struct project_entries *x, struct group *g, const struct problem_answer *p)
{
	struct arena *a = x->arena;
	struct problem_answer detail = { .severity = p->severity,
					 .rule = copy_text(a, p->rule),
					 .object = copy_text(a, p->object),
					 .text = copy_text(a, p->text),
					 .services = arena_new(a, sizeof(struct strings)) };

	add_names(a, detail.services, p->services);
	add_names(a, &detail.volumes, &p->volumes);
	g->details.items = arena_grow(a, g->details.items, g->details.count, sizeof(detail));
	*LIST_AT(&g->details, struct problem_answer, g->details.count++) = detail;
	x->detail_count++;
}

bool project_entries_absorb(struct project_entries *x, struct call *c,
			    const struct problem_answer *problem)
{
	const struct linked_rule *rule = problem->subject ? nullptr : find_rule(problem->rule);

	if (!rule)
		return false;
	const struct service *s = state_service(c->turn->state, problem->object);
	const struct volume *v = state_find(c->turn->state, OBJECT_VOLUME, problem->object);
	const char *project = v ? project_trouble_owner(c, v) : s ? revisions_stack_of(s) : nullptr;

	if (!project || !scope_allows(&c->author.stacks, project) ||
	    !project_data_exists(placement_view(c), project))
		return false;
	struct group *g = find_group(x, c, project, rule->link == LINK_LOSS);

	if (g->trouble.kind == TROUBLE_NONE || !is_explained(c, &g->trouble, rule->link, s, v))
		return false;
	g->severity = problem->severity > g->severity ? problem->severity : g->severity;
	add_names(x->arena, &g->services, problem->services);
	if (rule->means_down)
		add_names(x->arena, &g->down, problem->services);
	if (x->detail_count < DETAILS_MAX)
		add_detail(x, g, problem);
	return true;
}

static struct problem_answer describe_entry(struct call *c, const struct project_trouble *t,
					    const struct strings *down, enum severity severity)
{
	char *id = arena_new(c->turn->arena, ID_LEN + 1);
	enum health_rule rule = RULE_VOLUME;

	if (t->kind == TROUBLE_SET_BACK)
		rule = RULE_VOLUME_LOSS;
	else if (t->kind == TROUBLE_HOME_CLOSED)
		rule = RULE_PLACEMENT;
	volume_id(t->project, id); /* the id of the project's record */
	return (struct problem_answer){ .severity = (int)severity,
					.rule = health_rules_name(rule, severity),
					.object = id,
					.text = project_trouble_describe(c, t, down),
					.volumes = t->volumes,
					.project = t->project };
}

struct list project_entries_next(struct project_entries *x, struct call *c)
{
	while (x->next < x->groups.count) {
		struct group *g = LIST_AT(&x->groups, struct group, x->next++);

		if (!g->severity)
			continue;
		const struct project_trouble now = find_trouble(c, g->trouble.project, g->is_loss);

		if (now.kind == TROUBLE_NONE && g->details.count)
			return g->details;
		if (now.kind == TROUBLE_NONE)
			continue;
		struct problem_answer *entry = arena_array(c->turn->arena, 1, sizeof(*entry));

		strings_sort(&g->services);
		*entry = describe_entry(c, &now, &g->down, (enum severity)g->severity);
		entry->services = &g->services;
		entry->details = g->details;
		return (struct list){ entry, 1 };
	}
	return (struct list){};
}

struct list project_entries_of_node(struct call *c, const char *node_id)
{
	struct arena *a = c->turn->arena;
	struct map owned = {}; /* a project's name -> struct strings: its volumes on that node */

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const struct volume_holder *h = volume_holder(v, node_id);
		const bool has_data = h && !h->is_shared && (!h->is_empty || h == volume_home(v));
		const char *project = has_data ? project_trouble_owner(c, v) : nullptr;

		if (!project || !scope_allows(&c->author.stacks, project))
			continue;
		if (!map_find(&owned, slice_of(project)))
			map_set(&owned, slice_of(project), arena_new(a, sizeof(struct strings)));
		struct strings *names = map_get(&owned, slice_of(project));

		*names = strings_with(a, names, v->name);
	}
	struct list all = { .items = arena_array(a, owned.count + 1,
						 sizeof(struct problem_answer)) };

	for (struct map_entry *e = map_first(&owned); e; e = map_next(e)) {
		const struct strings *names = e->value;
		const struct project_trouble t =
			project_trouble_find_on_node(c, arena_str(a, e->key), node_id, *names);
		struct problem_answer *entry = LIST_AT(&all, struct problem_answer, all.count++);

		*entry = describe_entry(c, &t, &(struct strings){}, SEVERITY_WARNING);
		entry->volumes = *names;
	}
	map_done(&owned);
	return all;
}
