/* Loads `depends_on`. Docker's stacks ignore it, so a file that docker accepts must not fail here:
 * what cannot be followed causes a warning. In Compose's dialect it is an error, and `links` and
 * shares are dependencies, too. */
#include "applets/stack/load/private.h"
#include "applets/lib/model/scheduled_job.h"

struct dependency {
	int condition, required, restart;
};

enum { CONDITION_STARTED, CONDITION_HEALTHY, CONDITION_COMPLETED };

static int load_condition_of(struct loader *l, const struct yaml *value, void *to)
{
	static const char *const names[] = {
		"service_started", "service_healthy", "service_completed_successfully", NULL,
	};

	return value_choice(l, value, names, to);
}

#define DEPENDENCY(name_, load_, member) \
	{ name_, load_, offsetof(struct dependency, member), KEY_LOAD }

static const struct key dependency_keys[] = {
	DEPENDENCY("condition", load_condition_of, condition),
	DEPENDENCY("required", value_bool, required),
	DEPENDENCY("restart", value_bool, restart),
	{ NULL },
};

/* One service while the order is checked. */
struct vertex {
	const struct yaml *at;
	struct strings after;
	uint32_t *before;	/* for each of `after`: the index of that service */
	uint32_t next;		/* the next one to visit */
	int is_open;		/* it waits, maybe through others, for the visited service */
};

struct order {
	struct loader *l;
	struct map names;	/* key in the file -> its vertex */
	struct vertex *all;
	uint32_t count;
};

/* A service whose completion others await runs once, unless the file has a restart policy. */
static void run_until_complete(struct loader *l, size_t index)
{
	struct service_spec *s = LIST_AT(&l->stack->services, struct service_spec, index);

	if (s->task_template.restart_policy || scheduled_job_has_one_attempt(s))
		return;
	s->task_template.restart_policy = arena_new(l->arena, sizeof(struct restart_policy));
	s->task_template.restart_policy->condition = RESTART_ON_FAILURE;
}

static struct stack_service *details_of_vertex(const struct order *o, const struct vertex *v)
{
	return LIST_AT(&o->l->stack->details, struct stack_service, v - o->all);
}

static int label_optional(struct order *o, const struct vertex *v, const char *name)
{
	struct service_spec *s = LIST_AT(&o->l->stack->services, struct service_spec, v - o->all);
	const char *all = labels_get(&s->labels, PROJECT_OPTIONAL_LABEL);

	all = all ? arena_printf(o->l->arena, "%s,%s", all, name) : name;
	s->labels = labels_with(o->l->arena, &s->labels, PROJECT_OPTIONAL_LABEL, all);
	return load_spend(o->l, v->at, strlen(all) + s->labels.count * sizeof(struct label));
}

/* d: what holds unless `at` is a mapping that says otherwise. */
static int add_dependency(struct order *o, struct vertex *v, const struct yaml *at,
			  struct slice name, struct dependency d)
{
	const struct vertex *other = map_get(&o->names, name);
	int err = at->type == YAML_MAP ? load_map(o->l, at, dependency_keys, &d) : 0;
	const char *scoped = api_names_service(o->l, name);

	if (err < 0)
		return err;
	if (d.restart && !load_is_compose(o->l))
		load_warn(o->l, at, "\"restart\" is ignored: tasks do not restart with the service "
			  "that they depend on; " LOAD_COMPOSE_UP " applies it");
	if (!other && d.required && load_is_compose(o->l))
		return load_fail_no_service(o->l, at, name);
	if (!other && d.required)
		load_warn(o->l, at, "there is no service \"%.*s\": starts without it",
			  SLICE_SHOWN(name));
	if (!other)
		return 0;
	if (!d.required && load_is_compose(o->l) && label_optional(o, v, scoped) < 0)
		return ERR_LIMIT;
	if (d.condition == CONDITION_COMPLETED)
		run_until_complete(o->l, (size_t)(other - o->all));
	if (d.condition == CONDITION_STARTED)
		load_string(o->l, &details_of_vertex(o, v)->started, scoped);
	if (d.restart && load_is_compose(o->l))
		load_string(o->l, &details_of_vertex(o, v)->restarts_with, scoped);
	v->before[v->after.count] = (uint32_t)(other - o->all);
	v->after.items[v->after.count++] = arena_printf(o->l->arena, "%s%s",
		scoped, d.condition == CONDITION_COMPLETED ? ":completed" : "");
	return load_spend(o->l, at, name.len);
}

static int load_dependencies(struct order *o, struct vertex *v, const struct yaml *node)
{
	const struct dependency usual = {
		.condition = load_is_compose(o->l) ? CONDITION_STARTED : CONDITION_HEALTHY,
		.required = 1,
	};
	int err = 0;

	if (!node || yaml_is_null(node))
		return 0;
	if (node->type != YAML_MAP)
		err = load_check_list(o->l, node);
	v->at = node;
	for (const struct yaml *child = node->first; child && err == 0; child = child->next)
		err = add_dependency(o, v, child, node->type == YAML_MAP ? child->key :
				     child->text, usual);
	return err;
}

/* Loads "SERVICE" or "SERVICE:ALIAS". */
static int load_link(struct order *o, struct vertex *v, const struct yaml *item)
{
	struct slice alias = item->text, name = slice_cut(&alias, ':');
	const struct vertex *other = map_get(&o->names, name);
	struct service_spec *specs = o->l->stack->services.items;

	if (other && alias.len)
		api_names_link(o->l, &specs[v - o->all], &specs[other - o->all],
			   arena_str(o->l->arena, alias));
	for (uint32_t i = 0; other && i < v->after.count; i++)
		if (&o->all[v->before[i]] == other)
			return 0;
	v->at = v->at ? v->at : item;
	return add_dependency(o, v, item, name, (struct dependency){ CONDITION_STARTED, 1, 1 });
}

/* Adds the services whose containers this one shares, unless it waits for them already. */
static int load_owners(struct order *o, struct vertex *v, const struct yaml *service)
{
	const struct strings *owners = &details_of_vertex(o, v)->owners;
	const struct yaml plain = { .type = YAML_SCALAR };
	int err = 0;

	for (uint32_t i = 0; i < owners->count && err == 0; i++) {
		const struct vertex *other = map_get(&o->names, slice_of(owners->items[i]));
		uint32_t k = 0;

		while (k < v->after.count && &o->all[v->before[k]] != other)
			k++;
		v->at = v->at ? v->at : service;
		if (k == v->after.count)
			err = add_dependency(o, v, &plain, slice_of(owners->items[i]),
					     (struct dependency){ CONDITION_STARTED, 1, 0 });
	}
	return err;
}

static int load_vertex(struct order *o, struct vertex *v, const struct yaml *service)
{
	const struct yaml *on = yaml_get(service, "depends_on");
	const struct yaml *links = load_is_compose(o->l) ? yaml_get(service, "links") : NULL;
	size_t room = (on ? on->count : 0) + (links ? links->count : 0) +
		      details_of_vertex(o, v)->owners.count + 1;
	int err;

	v->before = arena_array(o->l->arena, room, sizeof(*v->before));
	v->after.items = arena_array(o->l->arena, room, sizeof(char *));
	load_enter(o->l, SLICE("depends_on"));
	err = load_dependencies(o, v, on);
	load_leave(o->l);
	if (err < 0 || !links)
		return err;
	load_enter(o->l, links->key);
	err = load_check_list(o->l, links);
	for (const struct yaml *item = links->first; item && err == 0; item = item->next)
		err = load_link(o, v, item);
	load_leave(o->l);
	return err;
}

/* Removes dependencies that close a circle, from the vertex `from` on. stack: room for all. */
static int open_circles(struct order *o, uint32_t from, uint32_t *stack)
{
	uint32_t depth = 0;

	stack[depth++] = from;
	while (depth) {
		struct vertex *v = &o->all[stack[depth - 1]], *other;

		v->is_open = v->next < v->after.count;
		if (!v->is_open) {
			depth--;
			continue;
		}
		other = &o->all[v->before[v->next]];
		if (other->is_open && load_is_compose(o->l))
			return load_fail(o->l, v->at, "%s and %s depend on each other",
				details_of_vertex(o, v)->key, details_of_vertex(o, other)->key);
		if (other->is_open) {
			load_warn(o->l, v->at, "%s waits for this service: starts without it",
				  v->after.items[v->next]);
			v->after.count--;
			v->after.items[v->next] = v->after.items[v->after.count];
			v->before[v->next] = v->before[v->after.count];
			continue;
		}
		v->next++;
		if (other->next < other->after.count)
			stack[depth++] = v->before[v->next - 1];
	}
	return 0;
}

int order_load(struct loader *l, const struct yaml *services)
{
	struct order o = { .l = l, .count = (uint32_t)services->count };
	uint32_t *stack = arena_array(l->arena, services->count, sizeof(*stack)), i = 0;
	int err = 0;

	map_init(&o.names);
	o.all = arena_array(l->arena, services->count, sizeof(*o.all));
	for (const struct yaml *child = services->first; child; child = child->next)
		map_set(&o.names, child->key, &o.all[i++]);
	i = 0;
	for (const struct yaml *child = services->first; child && err == 0; child = child->next) {
		load_enter(l, child->key);
		err = load_vertex(&o, &o.all[i], child);
		if (err == 0)
			err = load_owners(&o, &o.all[i], child);
		i++;
		load_leave(l);
	}
	for (i = 0; i < o.count && err == 0; i++)
		err = open_circles(&o, i, stack);
	for (i = 0; i < o.count && err == 0; i++)
		*(struct strings *)load_item(l, &l->stack->after, sizeof(struct strings)) =
			o.all[i].after;
	map_done(&o.names);
	return err;
}
