/* Implements plan.h. */
#include <stdlib.h>
#include <string.h>

#include "applets/lib/flags/ports.h"
#include "applets/stack/deploy/network_diff.h"
#include "applets/stack/deploy/plan.h"
#include "base/ip.h"
#include "applets/lib/engine/shared_network.h"
#include "http/url.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/service.h"
#include "applets/lib/model/settings.h"

struct planner {
	struct arena *arena;
	struct plan *plan;
	struct errmsg *msg;
	const char *stack;
	const struct objects *services;	/* all services near the stack */
	struct list strangers;	/* after list_strangers: copies of the specs of other stacks */
};

/* verb: "Creating"; noun: "network". */
static struct plan_step *add_step(struct planner *p, const char *path, const char *verb,
				  const char *noun, const char *name)
{
	struct list *steps = &p->plan->steps;
	struct plan_step *step = LIST_AT(steps, struct plan_step, steps->count++);

	step->method = strcmp(verb, "Removing") == 0 ? "DELETE" : "POST";
	step->path = path;
	step->about = arena_printf(p->arena, "%s %s", noun, name);
	step->line = arena_printf(p->arena, "%s %s", verb, step->about);
	return step;
}

static int begin_plan(struct planner *p, const struct objects *services, size_t steps)
{
	*p->plan = (struct plan){ .steps = { NULL, 0 } };
	p->services = services;
	p->plan->steps.items = arena_array(p->arena, steps + 1, sizeof(struct plan_step));
	p->plan->services.items = arena_array(p->arena, services->count + 1, sizeof(char *));
	OBJECTS_EACH(service, s, services)
		if (!*s->meta.id || !*s->spec.name)
			return errmsg_set(p->msg, ERR_INVALID,
					  "the API's answer: a service without ID or name");
	return 0;
}

static int is_ours(const struct planner *p, const struct labels *labels)
{
	const char *stack = labels_get(labels, STACK_LABEL);

	return stack && strcmp(stack, p->stack) == 0;
}

static void list_strangers(struct planner *p)
{
	struct list *all = &p->strangers;

	OBJECTS_EACH(service, s, p->services) {
		if (is_ours(p, &s->spec.labels))
			continue;
		all->items = arena_grow(p->arena, all->items, all->count, sizeof(s->spec));
		*LIST_AT(all, struct service_spec, all->count++) = s->spec;
	}
}

static const struct json *find_network(const struct json *networks, const char *name)
{
	for (const struct json *e = json_first(networks); e; e = json_next(e))
		if (slice_is(json_string(json_get(e, "Name")), name))
			return e;
	return NULL;
}

static int is_stacks(const struct planner *p, const struct json *network)
{
	return slice_is(json_string(json_get(json_get(network, "Labels"), STACK_LABEL)), p->stack);
}

static struct shared_network describe_network(struct planner *p, const struct json *network)
{
	return (struct shared_network){
		json_text(p->arena, network, "Id"), json_text(p->arena, network, "Name"),
		json_text(p->arena, json_get(network, "Labels"), STACK_LABEL),
	};
}

/* Returns the key by which a project's file has declared the network; "": no project has. */
static const char *key_of_network(struct planner *p, const struct json *network)
{
	return json_text(p->arena, json_get(network, "Labels"), PROJECT_NETWORK_LABEL);
}

/* Returns a service by which another stack shares the network, or NULL. A user of our own network
 * that has it as external shares nothing. */
static const struct service *find_sharer(struct planner *p, const struct shared_network *n)
{
	OBJECTS_EACH(service, s, p->services)
		if (!is_ours(p, &s->spec.labels) && shared_network_find(&s->spec, n) &&
		    (strcmp(n->owner, p->stack) != 0 ||
		     shared_network_is_joined(&s->spec, n->name)))
			return s;
	return NULL;
}

static void add_plan_warning(struct planner *p, const char *text)
{
	p->plan->warnings = strings_with(p->arena, &p->plan->warnings, text);
}

static const char *encoded_path(struct planner *p, const char *front, const char *name)
{
	struct buf out;
	const char *path;

	buf_init(&out, 65536);
	buf_add_str(&out, front);
	http_url_encode(&out, slice_of(name));
	path = arena_str(p->arena, buf_slice(&out));
	buf_done(&out);
	return path;
}

static void remove_service(struct planner *p, const struct service *s)
{
	add_step(p, encoded_path(p, "/services/", s->meta.id), "Removing", "service", s->spec.name);
	p->plan->services.items[p->plan->services.count++] = s->meta.id;
}

struct slice plan_encode(struct arena *a, const struct table *table, const void *object)
{
	struct json_writer w;
	struct slice text;
	struct buf out;

	buf_init(&out, JSON_TEXT_MAX);
	json_begin(&w, &out);
	model_encode(&w, table, MODEL_API, object);
	text = arena_copy(a, buf_slice(&out));
	buf_done(&out);
	return text;
}

/* ---- deploy -------------------------------------------------------------------- */

static const struct service_spec *find_wanted(const struct stack *stack, const char *name)
{
	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct service_spec *s = LIST_AT(&stack->services, struct service_spec, i);

		if (strcmp(s->name, name) == 0)
			return s;
	}
	return NULL;
}

int plan_is_orphan(const struct stack *stack, const char *service)
{
	return !find_wanted(stack, service) && !strings_have(&stack->spared, service);
}

static int has_network(const struct stack *stack, struct slice name)
{
	for (uint32_t i = 0; i < stack->networks.count; i++)
		if (slice_is(name, LIST_AT(&stack->networks, struct network_spec, i)->name))
			return 1;
	for (uint32_t i = 0; i < stack->externals.count; i++)
		if (slice_is(name, stack->externals.items[i]))
			return 1;
	return 0;
}

static int check_externals(struct planner *p, const struct stack *stack,
			   const struct json *networks)
{
	for (uint32_t i = 0; i < stack->externals.count; i++) {
		const char *name = stack->externals.items[i];
		const struct json *network = find_network(networks, name);
		struct slice scope = json_string(json_get(network, "Scope"));
		const struct service_spec *first = stack->services.items;

		if (!network && first && labels_get(&first->labels, PROJECT_NAME_LABEL))
			return errmsg_set(p->msg, ERR_NOT_FOUND, "network %s declared as external, "
				"but could not be found: use 'swarmbox network create'", name);
		if (!network)
			return errmsg_set(p->msg, ERR_NOT_FOUND, "network \"%s\" is declared as "
				"external, but could not be found. You need to create a "
				"swarm-scoped network before the stack is deployed", name);
		if (!slice_is(scope, "swarm"))
			return errmsg_set(p->msg, ERR_INVALID, "network \"%s\" is declared as "
				"external, but it is not in the right scope: \"%.*s\" instead of "
				"\"swarm\"", name, SLICE_ARGS(scope));
	}
	return 0;
}

/* Returns 1 if a file has chosen the name of a project's network. key: NULL or "" in a stack. */
static int has_chosen_name(struct arena *a, const char *name, const char *stack, const char *key)
{
	return key && *key && strcmp(name, stack_fit_name(a, arena_printf(a, "%s_%s", stack, key)));
}

/* Stacks share no network. Two generated names are equal only by accident. */
static int may_join_network(struct planner *p, const struct json *have,
			    const struct network_spec *want)
{
	const char *key = labels_get(&want->labels, PROJECT_NETWORK_LABEL);
	const char *owner = describe_network(p, have).owner, *its_key = key_of_network(p, have);

	if (!key || !*owner || !*its_key)
		return key && !*owner;
	return has_chosen_name(p->arena, want->name, p->stack, key) ||
	       has_chosen_name(p->arena, want->name, owner, its_key);
}

static int check_existing_network(struct planner *p, const struct json *have,
				  const struct network_spec *want)
{
	const struct shared_network n = describe_network(p, have);
	const int is_project = labels_get(&want->labels, PROJECT_NETWORK_LABEL) != NULL;

	if (!is_stacks(p, have) && !may_join_network(p, have, want))
		return errmsg_set(p->msg, ERR_EXISTS, "network %s already exists, but does not "
			"belong to stack %s%s", n.name, p->stack,
			is_project ? ": set `external: true` to use it" : "");
	if (!is_project && network_diff_restriction(have, want))
		return errmsg_set(p->msg, ERR_EXISTS, "network %s exists without %s, which is a "
			"restriction, and a stack never replaces its networks: "
			"give it another name",
			n.name, network_diff_restriction(have, want));
	const struct service *sharer = find_sharer(p, &n);
	const char *lack = network_diff_for_sharing(p->arena, have, want);

	if (!is_project || !lack || (is_stacks(p, have) && !sharer))
		return 0;
	return errmsg_set(p->msg, ERR_EXISTS, "network %s, which %s, does not have %s: declare it "
		"as it is, give it another name, or set `external: true`", n.name,
		sharer ? arena_printf(p->arena, "service %s uses", sharer->spec.name) :
			 "exists already", lack);
}

static int check_network_names(struct planner *p, const struct shared_network *n,
			       const struct service_spec *spec)
{
	OBJECTS_EACH(service_spec, other, &p->strangers) {
		const char *clash = shared_network_clash(p->arena, n, spec, other);

		if (clash)
			return errmsg_set(p->msg, ERR_EXISTS, "%s", clash);
	}
	return 0;
}

/* Gives a copy of a service the labels of its shared networks, and checks its names there. */
static int share_networks(struct planner *p, const struct stack *stack, const struct json *networks,
			  struct service_spec *spec)
{
	const struct network_target *targets = spec->task_template.networks.items;

	for (uint32_t i = 0; i < spec->task_template.networks.count; i++) {
		const struct json *have = find_network(networks, targets[i].target);

		if (!have || !has_network(stack, slice_of(targets[i].target)))
			continue;
		const struct shared_network n = describe_network(p, have);
		const int is_external = strings_have(&stack->externals, n.name);

		if (is_external == is_stacks(p, have))
			shared_network_mark(p->arena, spec, n.name, is_external ?
					    SHARED_NETWORK_EXTERNAL : SHARED_NETWORK_JOINED);
		if (check_network_names(p, &n, spec) < 0)
			return ERR_EXISTS;
	}
	return 0;
}

/* Checks that the stack takes nothing from other owners. */
static int check_plan(struct planner *p, const struct stack *stack, const struct json *networks)
{
	int err = check_externals(p, stack, networks);

	list_strangers(p);
	for (uint32_t i = 0; i < stack->networks.count && err == 0; i++) {
		const struct network_spec *want = LIST_AT(&stack->networks, struct network_spec, i);
		const struct json *have = find_network(networks, want->name);

		err = have ? check_existing_network(p, have, want) : 0;
	}
	for (uint32_t i = 0; i < stack->services.count && err == 0; i++) {
		const struct service_spec *want = LIST_AT(&stack->services, struct service_spec, i);
		const struct service *s = objects_find_named(p->services, want->name);

		if (s && !is_ours(p, &s->spec.labels))
			err = errmsg_set(p->msg, ERR_EXISTS, "service %s already exists, but does "
				"not belong to stack %s", want->name, p->stack);
		else if (s && objects_check(p->services, s, p->msg) < 0)
			err = errmsg_prefix(p->msg, ERR_INVALID, "the API's answer");
	}
	return err;
}

/* ---- secrets and configs ---- */

static const struct {
	const char *noun, *create, *folder;
} payload_kinds[PAYLOAD_KINDS] = {
	{ "secret", "/secrets/create", "/secrets/" },
	{ "config", "/configs/create", "/configs/" },
};

static int check_payloads_plan(struct planner *p, const struct stack *stack,
			       const struct plan_state *state)
{
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		for (uint32_t i = 0; i < stack->payloads[kind].count; i++) {
			const struct stack_payload *want =
				LIST_AT(&stack->payloads[kind], struct stack_payload, i);
			const struct payload *have =
				objects_find_named(&state->payloads[kind], want->spec.name);
			const char *noun = payload_kinds[kind].noun;

			if (want->external && !have)
				return errmsg_set(p->msg, ERR_NOT_FOUND, "%s \"%s\" is declared as "
					"external, but could not be found: create it first", noun,
					want->spec.name);
			if (!want->external && have && !is_ours(p, &have->spec.labels))
				return errmsg_set(p->msg, ERR_EXISTS, "%s %s already exists, but "
					"does not belong to stack %s",
					noun, want->spec.name, p->stack);
		}
	}
	return 0;
}

/* Creates secrets and configs, or updates them: new data reaches the services of this plan, and
 * those of other stacks. */
static void create_payloads(struct planner *p, const struct stack *stack,
			    const struct plan_state *state, int kind)
{
	for (uint32_t i = 0; i < stack->payloads[kind].count; i++) {
		const struct stack_payload *want =
			LIST_AT(&stack->payloads[kind], struct stack_payload, i);
		const struct payload *have =
			objects_find_named(&state->payloads[kind], want->spec.name);
		struct plan_step *step;
		const char *path;

		if (want->external)
			continue;
		path = payload_kinds[kind].create;
		if (want->original)
			path = arena_printf(p->arena, "%s?original=%s", path, want->original);
		if (have)
			path = arena_printf(p->arena, "%s%s/update?version=%ju&rotate=1&deploy=1",
					    payload_kinds[kind].folder, have->meta.id,
					    have->meta.version);
		if (want->sender)
			path = arena_printf(p->arena, "%s%csender=%s&file=%s", path,
					    strchr(path, '?') ? '&' : '?', want->sender,
					    want->file);
		step = add_step(p, path, have ? "Updating" : "Creating", payload_kinds[kind].noun,
				want->spec.name);
		step->payload = &want->spec;
		step->kind = (enum payload_kind)kind;
		step->before = have ? objects_json(&state->payloads[kind], have) : NULL;
		/* Both kinds have the same members, but a secret's table omits the data. */
		step->body = plan_encode(p->arena, &config_spec_table, &want->spec);
	}
}

const char *plan_stage_path(struct arena *a, const struct plan_step *step)
{
	return arena_printf(a, "%s?stage=1", payload_kinds[step->kind].create);
}

void plan_use_staged(struct arena *a, struct plan_step *step, const char *id)
{
	struct payload_spec spec = *step->payload;

	spec.data = NULL;
	step->body = plan_encode(a, &config_spec_table, &spec);
	step->path = arena_printf(a, "%s%cstaged=%s", step->path,
				  strchr(step->path, '?') ? '&' : '?', id);
}

/* The first warning has Compose's words. */
static void warn_of_joining(struct planner *p, const struct json *have, struct network_spec want)
{
	const char *by = *key_of_network(p, have) ?
		arena_printf(p->arena, "for project \"%s\"", p->stack) : "by compose";

	add_plan_warning(p, arena_printf(p->arena, "a network with name %s exists but was not "
		"created %s. Set `external: true` to use an existing network", want.name, by));
	want.attachable &= json_is_true(json_get(have, "Attachable"));	/* a project's default */
	if (network_diff_exists(have, &want))
		add_plan_warning(p, arena_printf(p->arena, "network %s keeps its settings, which "
			"differ from the file's", want.name));
}

int plan_join_local(struct arena *a, struct stack *stack, const struct plan_state *state,
		    const struct json *have, struct plan *out, struct errmsg *msg)
{
	struct planner p = { a, out, msg, stack->name, .services = &state->services };
	const struct shared_network n = describe_network(&p, have);
	int err = 0;

	*out = (struct plan){ .query = NULL };
	list_strangers(&p);
	OBJECTS_EACH(network_spec, want, &stack->networks) {
		if (strcmp(want->name, n.name) != 0)
			continue;
		err = check_existing_network(&p, have, want);
		warn_of_joining(&p, have, *want);
	}
	for (uint32_t i = 0; i < stack->services.count && err == 0; i++) {
		struct service_spec *spec = LIST_AT(&stack->services, struct service_spec, i);

		if (shared_network_find(spec, &n))
			shared_network_mark(a, spec, n.name, SHARED_NETWORK_JOINED);
		err = check_network_names(&p, &n, spec);
	}
	return err;
}

static void create_networks(struct planner *p, const struct stack *stack,
			    const struct plan_state *state)
{
	for (uint32_t i = 0; i < stack->networks.count; i++) {
		const struct network_spec *want = LIST_AT(&stack->networks, struct network_spec, i);
		const struct json *have = find_network(state->networks, want->name);
		const char *id = json_text(p->arena, have, "Id");

		if (strings_have(&state->replaced, id)) {
			add_step(p, encoded_path(p, "/networks/", id), "Removing", "network",
				 want->name);
			have = NULL;
		}
		if (have && !is_stacks(p, have))
			warn_of_joining(p, have, *want);
		else if (have && network_diff_exists(have, want))
			p->plan->old_networks = strings_with(p->arena, &p->plan->old_networks,
							     want->name);
		if (have)
			continue;
		p->plan->may_lose_race |= has_chosen_name(p->arena, want->name, p->stack,
			labels_get(&want->labels, PROJECT_NETWORK_LABEL));
		add_step(p, "/networks/create", "Creating", "network", want->name)->body =
			plan_encode(p->arena, &network_spec_table, want);
	}
}

/* Keeps what was resolved for the image, if the file still names the same image. */
static void keep_image(struct task_spec *t, const struct service_spec *want,
		       const struct service *s)
{
	const char *before = labels_get(&s->spec.labels, STACK_IMAGE_LABEL);
	const struct task_spec *stored = &s->spec.task_template;

	if (!before || !stored->container_spec || !stored->container_spec->image ||
	    strchr(t->container_spec->image, '@') ||
	    settings_of_container(t->container_spec).pushed_image ||
	    strcmp(before, labels_get(&want->labels, STACK_IMAGE_LABEL)) != 0)
		return;
	t->container_spec->image = stored->container_spec->image;
	if (stored->placement)
		t->placement->platforms = stored->placement->platforms;
}

int plan_keeps_image(const struct plan_state *state, const struct service_spec *want)
{
	const struct service *s = objects_find_named(&state->services, want->name);

	return s && strcmp(objects_label(&s->spec.labels, STACK_IMAGE_LABEL),
			   labels_get(&want->labels, STACK_IMAGE_LABEL)) == 0;
}

int plan_check_labels(const struct stack *stack, const struct plan_state *state,
		      struct errmsg *msg)
{
	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct service_spec *want = LIST_AT(&stack->services, struct service_spec, i);
		const struct service *stored = objects_find_named(&state->services, want->name);
		const struct service_spec old = stored ? stored->spec : (struct service_spec){ 0 };
		const struct container_spec *was = old.task_template.container_spec;
		struct errmsg why = { "" };

		if (settings_check(&want->labels, SETTING_OF_SERVICE, &old.labels, &why) < 0 ||
		    settings_check(&want->task_template.container_spec->labels,
				   SETTING_OF_CONTAINER, was ? &was->labels : NULL, &why) < 0)
			return errmsg_set(msg, ERR_INVALID, "service %s: %s", want->name, why.text);
	}
	return 0;
}

/* Returns the query that names the services to wait for. */
static const char *start_order_query(struct planner *p, const struct plan_step *step)
{
	struct buf out;
	const char *query;

	buf_init(&out, STACK_TEXT_MAX);
	buf_add_str(&out, "after=");
	for (uint32_t k = 0; k < step->after.count; k++)
		buf_printf(&out, "%s%s", k ? "," : "", step->after.items[k]);
	for (uint32_t k = 0; k < step->started.count; k++)
		buf_printf(&out, "%s%s", k ? "," : "&started=", step->started.items[k]);
	query = arena_str(p->arena, buf_slice(&out));
	buf_done(&out);
	return query;
}

static struct plan_step *update_service(struct planner *p, const struct service_spec *want,
					const struct stack_service *details,
					const struct service *s)
{
	const struct container_spec *old = s->spec.task_template.container_spec;
	const char *pushed = old && old->image ? settings_of_container(old).pushed_image : NULL;
	struct container_spec container = *want->task_template.container_spec;
	struct placement placement = *want->task_template.placement;
	struct service_spec spec = *want;
	struct plan_step *step;

	spec.task_template.container_spec = &container;
	spec.task_template.placement = &placement;
	spec.task_template.force_update += s->spec.task_template.force_update;
	/* The same spec would resume after the failed slot, and take that one for done. */
	spec.task_template.force_update +=
		s->update_status && s->update_status->state == UPDATE_PAUSED &&
		!s->update_status->unprepared && !details->may_recover;
	keep_image(&spec.task_template, want, s);
	ports_open_addresses(p->arena, s->spec.endpoint_spec, &spec.endpoint_spec);
	if (pushed && strcmp(container.image, old->image) == 0 &&
	    !settings_of_container(&container).pushed_image)
		container.labels = labels_with(p->arena, &container.labels, PUSHED_LABEL, pushed);
	step = add_step(p, arena_printf(p->arena, "/services/%s/update?version=%llu%s", s->meta.id,
					(unsigned long long)s->meta.version,
					persistent_has_folders(old) ? "&exactBinds=1" : ""),
			"Updating", "service", want->name);
	step->line = arena_printf(p->arena, "%s (id: %s)", step->line, s->meta.id);
	step->body = plan_encode(p->arena, &service_spec_table, &spec);
	step->service = want->name;
	step->before = objects_json(p->services, s);
	return step;
}

int plan_deploy(struct arena *a, const struct stack *stack, int prune,
		const struct plan_state *state, struct plan *out, struct errmsg *msg)
{
	struct planner p = { .arena = a, .plan = out, .msg = msg, .stack = stack->name };
	int err = begin_plan(&p, &state->services, state->services.count +
		state->replaced.count + stack->networks.count + stack->services.count +
		stack->payloads[PAYLOAD_SECRET].count + stack->payloads[PAYLOAD_CONFIG].count);

	if (err == 0)
		err = check_plan(&p, stack, state->networks);
	if (err == 0)
		err = check_payloads_plan(&p, stack, state);
	if (err < 0)
		return err;
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
		create_payloads(&p, stack, state, kind);
	/* Before others are created, which may take their ports. */
	OBJECTS_EACH(service, s, p.services)
		if (strings_have(&state->replaced, s->meta.id) ||
		    (prune && is_ours(&p, &s->spec.labels) && plan_is_orphan(stack, s->spec.name)))
			remove_service(&p, s);
	create_networks(&p, stack, state);
	for (uint32_t i = 0; i < stack->services.count; i++) {
		struct service_spec want = *LIST_AT(&stack->services, struct service_spec, i);
		const struct stack_service *details =
			LIST_AT(&stack->details, struct stack_service, i);
		const struct service *s = objects_find_named(p.services, want.name);
		struct plan_step *step;

		if (share_networks(&p, stack, state->networks, &want) < 0)
			return ERR_EXISTS;
		if (s && strings_have(&state->replaced, s->meta.id))
			s = NULL;
		if (s) {
			step = update_service(&p, &want, details, s);
		} else {
			step = add_step(&p, "/services/create", "Creating", "service", want.name);
			step->body = plan_encode(a, &service_spec_table, &want);
			step->service = want.name;
		}
		step->after = *LIST_AT(&stack->after, struct strings, i);
		step->started = details->started;
		step->path = arena_printf(a, "%s%c%s", step->path, s ? '&' : '?',
					  start_order_query(&p, step));
		if (s ? details->adds_stopped : details->is_stopped)
			step->path = arena_printf(a, "%s&stopped=1", step->path);
		if (s && details->is_rerun)
			step->path = arena_printf(a, "%s&rerun=1", step->path);
	}
	return 0;
}

/* ---- remove -------------------------------------------------------------------- */

static int compare_services(const void *a, const void *b)
{
	const struct service *x = a, *y = b;

	return strcmp(x->spec.name, y->spec.name);
}

static int has_payload(const struct stack *stack, int kind, struct slice name)
{
	for (uint32_t i = 0; i < stack->payloads[kind].count; i++)
		if (slice_is(name, LIST_AT(&stack->payloads[kind], struct stack_payload, i)->
				   spec.name))
			return 1;
	return 0;
}

/* keep: a stack whose secrets or configs stay, or NULL. Data that was rotated by hand stays, too:
 * no file has it, and the next deploy would bring the replaced data back. */
static void remove_payloads(struct planner *p, const struct objects *all, int kind,
			    const struct stack *keep)
{
	OBJECTS_EACH(payload, x, all) {
		if (!is_ours(p, &x->spec.labels) ||
		    (keep && has_payload(keep, kind, slice_of(x->spec.name))))
			continue;
		const char *noun = payload_kinds[kind].noun;

		if (!json_is_true(json_get(objects_json(all, x), "Rotated")))
			add_step(p, encoded_path(p, payload_kinds[kind].folder, x->meta.id),
				 "Removing", noun, x->spec.name);
		else if (!keep || !(keep->services.count + keep->spared.count))
			add_plan_warning(p, arena_printf(p->arena, "%s %s stays, because its file "
				"lacks the rotated data: 'swarmbox %s rm %s' removes it",
				noun, x->spec.name, noun, x->spec.name));
	}
}

/* keep: a stack whose secrets, configs and networks stay, or NULL. */
static void remove_all_but(struct planner *p, const struct plan_state *state,
			   const struct stack *keep)
{
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
		remove_payloads(p, &state->payloads[kind], kind, keep);
	for (const struct json *e = json_first(state->networks); e; e = json_next(e)) {
		const struct shared_network n = describe_network(p, e);
		const int is_joined =
			keep && *key_of_network(p, e) && strings_have(&keep->joined, n.name);

		if (!(is_stacks(p, e) || is_joined) ||
		    (keep && has_network(keep, slice_of(n.name))))
			continue;
		const struct service *sharer = find_sharer(p, &n);

		if (!sharer)
			add_step(p, encoded_path(p, "/networks/", n.id), "Removing", "network",
				 n.name);
		else if (!keep || !(keep->services.count + keep->spared.count))
			add_plan_warning(p, arena_printf(p->arena, "network %s is still in use by "
				"service %s, so it stays", n.name, sharer->spec.name));
	}
}

struct strings plan_joined_networks(struct arena *a, const char *stack,
				    const struct plan_state *state)
{
	struct strings names = { NULL, 0 };

	OBJECTS_EACH(service, s, &state->services)
		if (is_ours(&(struct planner){ .stack = stack }, &s->spec.labels))
			shared_network_list(a, &s->spec, &names);
	return names;
}

static int begin_removal(struct planner *p, const struct plan_state *state)
{
	return begin_plan(p, &state->services, state->services.count +
		json_count(state->networks) + state->payloads[PAYLOAD_SECRET].count +
		state->payloads[PAYLOAD_CONFIG].count);
}

int plan_prune(struct arena *a, const struct stack *stack, const struct plan_state *state,
	       struct plan *out, struct errmsg *msg)
{
	struct planner p = { .arena = a, .plan = out, .msg = msg, .stack = stack->name };
	int err = begin_removal(&p, state);

	if (err == 0)
		remove_all_but(&p, state, stack);
	return err;
}

int plan_remove(struct arena *a, const char *stack, const struct plan_state *state,
		struct plan *out, struct errmsg *msg)
{
	struct planner p = { .arena = a, .plan = out, .msg = msg, .stack = stack };
	int err = begin_removal(&p, state);

	if (err < 0)
		return err;
	struct service *ours = arena_array(a, p.services->count + 1, sizeof(*ours));
	size_t count = 0;

	OBJECTS_EACH(service, s, p.services)
		if (is_ours(&p, &s->spec.labels))
			ours[count++] = *s;
	qsort(ours, count, sizeof(*ours), compare_services);
	for (size_t i = 0; i < count; i++)
		remove_service(&p, &ours[i]);
	remove_all_but(&p, state, NULL);
	return 0;
}
