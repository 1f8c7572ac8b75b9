/* Implements undelete.h. */
#include "applets/backup/offsite/undelete.h"
#include <string.h>
#include "applets/stack/deploy/send.h"
#include "applets/lib/engine/shared_network.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/project.h"

struct undelete {
	struct cli *cli;
	struct plan *plan;
	struct strings created; /* paths and names already in the plan, to avoid duplicates */
	const struct json *networks; /* the swarm's existing networks */
};

/* Encodes the object in its stored form, which has fields that the API's form omits. */
static struct slice encode_stored(struct arena *a, const struct table *table, const void *object)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, table, MODEL_STORE, object);
	const struct slice body = arena_copy(a, buf_slice(&text));

	buf_wipe(&text);
	return body;
}

static struct plan_step *add_request(struct undelete *x, const char *noun, const char *name,
				     const char *path, struct slice body)
{
	struct arena *a = x->cli->arena;
	struct list *all = &x->plan->steps;
	const char *about = arena_printf(a, "%s %s", noun, name);

	all->items = arena_grow(a, all->items, all->count, sizeof(struct plan_step));
	struct plan_step *step = LIST_AT(all, struct plan_step, all->count++);

	*step = (struct plan_step){ "POST", path, body, arena_printf(a, "%s returns", about),
				    .about = about };
	return step;
}

/* Returns true if the object neither exists nor is in the plan yet. all: the API's list of the
 * swarm's objects of that kind. */
static bool must_create(struct undelete *x, const struct json *all, const char *path,
			const char *name)
{
	const char *key = arena_printf(x->cli->arena, "%s %s", path, name);

	for (const struct json *e = json_first(all); e; e = json_next(e)) {
		/* tidy: typed: this also reads networks, whose form in the API has no table */
		const struct json *spec = json_get(e, "Spec") ? json_get(e, "Spec") : e;

		if (slice_is_nocase(json_string(json_get(spec, "Name")), name))
			return false;
	}
	if (strings_have(&x->created, key))
		return false;
	x->created = strings_with(x->cli->arena, &x->created, key);
	return true;
}

static int add_payloads(struct undelete *x, enum payload_kind kind, const struct list *payloads,
			struct errmsg *msg)
{
	const char *noun = kind == PAYLOAD_SECRET ? "secret" : "config";
	const char *path = arena_printf(x->cli->arena, "/%ss", noun);
	const struct table *table =
		kind == PAYLOAD_SECRET ? &secret_spec_table : &config_spec_table;
	const char *create = arena_printf(x->cli->arena, "%s/create", path);
	const struct json *present = NULL;
	const int err = cli_get(x->cli, x->cli->arena, path, &present, msg);

	for (uint32_t i = 0; i < payloads->count && err == 0; i++) {
		const struct payload_spec *spec = &LIST_AT(payloads, struct payload, i)->spec;

		if (!must_create(x, present, path, spec->name))
			continue;
		struct plan_step *step = add_request(x, noun, spec->name, create,
						     encode_stored(x->cli->arena, table, spec));

		step->payload = spec;
		step->kind = kind;
	}
	return err;
}

static bool is_subnet_taken(const struct json *networks, const struct network_spec *spec)
{
	for (const struct json *n = json_first(networks); n; n = json_next(n)) {
		const struct json *ranges = json_get(json_get(n, "IPAM"), "Config");

		for (uint32_t i = 0; i < spec->ipam.config.count; i++) {
			const char *subnet =
				LIST_AT(&spec->ipam.config, struct ipam_config, i)->subnet;

			if (subnet &&
			    slice_is(json_string(json_get(json_first(ranges), "Subnet")), subnet))
				return true;
		}
	}
	return false;
}

static int add_networks(struct undelete *x, const struct list *networks, struct errmsg *msg)
{
	struct arena *a = x->cli->arena;
	const int err =
		cli_get(x->cli, a, cli_path(a, "/networks?filters=%s", "{\"scope\":[\"swarm\"]}"),
			&x->networks, msg);

	for (uint32_t i = 0; i < networks->count && err == 0; i++) {
		struct network_spec spec = LIST_AT(networks, struct network, i)->spec;

		if (!must_create(x, x->networks, "/networks", spec.name))
			continue;
		if (is_subnet_taken(x->networks, &spec))
			spec.ipam.config.count = 0;
		add_request(x, "network", spec.name, "/networks/create",
			    encode_stored(a, &network_spec_table, &spec));
	}
	return err;
}

static void refer_by_name(const struct list *references)
{
	for (uint32_t i = 0; i < references->count; i++)
		LIST_AT(references, struct payload_reference, i)->id = NULL;
}

static const char *join_names(struct arena *a, const struct strings *names)
{
	const char *text = "";

	for (uint32_t i = 0; i < names->count; i++)
		text = arena_printf(a, "%s%s%s", text, i ? "," : "", names->items[i]);
	return text;
}

/* Returns true if the network belonged to the service's project, but the existing network of that
 * name does not. */
static bool has_changed_owner(const struct undelete *x, const struct network_spec *saved,
			      const struct service_spec *s)
{
	const char *stack = objects_label(&s->labels, STACK_LABEL);

	for (const struct json *n = json_first(x->networks); n; n = json_next(n))
		if (slice_is(json_string(json_get(n, "Name")), saved->name))
			return strcmp(objects_label(&saved->labels, STACK_LABEL), stack) == 0 &&
			       !slice_is(json_string(json_get(json_get(n, "Labels"), STACK_LABEL)),
					 stack);
	return false;
}

static void add_service(struct undelete *x, const struct list *networks, struct service *s)
{
	struct task_spec *task = &s->spec.task_template;
	struct arena *a = x->cli->arena;

	refer_by_name(&task->container_spec->secrets);
	refer_by_name(&task->container_spec->configs);
	for (uint32_t i = 0; i < task->networks.count * networks->count; i++) {
		struct network_target *t =
			LIST_AT(&task->networks, struct network_target, i / networks->count);
		const struct network *n = LIST_AT(networks, struct network, i % networks->count);

		if (strcmp(t->target, n->meta.id) != 0)
			continue;
		t->target = n->spec.name;
		if (has_changed_owner(x, &n->spec, &s->spec))
			shared_network_mark(a, &s->spec, t->target, SHARED_NETWORK_JOINED);
	}
	s->spec.networks.count = 0; /* drop this duplicate of the task template's networks */
	add_request(x, "service", s->spec.name,
		    cli_path(a, "/services/create?after=%s&started=%s&registryAuth=%s",
			     join_names(a, &s->start_after), join_names(a, &s->start_only),
			     s->registry_auth ? s->registry_auth : ""),
		    encode_stored(a, &service_spec_table, &s->spec));
}

int undelete_prepare(struct cli *cli, struct offsite_stack *stack, struct plan *plan,
		     struct errmsg *msg)
{
	struct undelete x = { cli, .plan = plan };

	if (!stack->services.count)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "that backup has no services of the stack: choose an earlier one "
				  "with --at, or add --no-services");
	int err = add_payloads(&x, PAYLOAD_SECRET, &stack->secrets, msg);

	if (err == 0)
		err = add_payloads(&x, PAYLOAD_CONFIG, &stack->configs, msg);
	if (err == 0)
		err = add_networks(&x, &stack->networks, msg);
	for (uint32_t i = 0; i < stack->services.count; i++)
		add_service(&x, &stack->networks, LIST_AT(&stack->services, struct service, i));
	return err < 0 ? err : send_rehearsal(cli, plan, msg);
}

/* Restores the project's record (what the swarm stores about it besides its services), unless the
 * swarm still has one. A removed project keeps its record while its folders remain, and that record
 * is newer. */
static int restore_record(struct cli *cli, const struct project_record *record, struct errmsg *msg)
{
	const char *path = cli_path(cli->arena, "/swarm/projects/%s?version=0", record->name);
	struct errmsg why = { "" };
	const int err = cli_send(cli, "POST", path,
				 encode_stored(cli->arena, &project_record_table, record), &why);

	return err < 0 && err != ERR_STALE ? errmsg_set(msg, err, "%s", why.text) : 0;
}

int undelete_run(struct cli *cli, const char *name, const struct offsite_stack *stack,
		 struct plan *plan, struct errmsg *msg)
{
	const int err = stack->project ? restore_record(cli, stack->project, msg) : 0;

	plan->query = cli_path(cli->arena, "?stack=%s&by=%s", name, "offsite restore");
	return err < 0 ? err : send_plan(cli, plan, msg);
}
