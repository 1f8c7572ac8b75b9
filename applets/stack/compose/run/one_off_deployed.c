/* Applies the options of `run` to a deployed service. Implements a part of one_off.h.
 *
 * The loader merges the options into a service that has only an image, so they mean the same as
 * with a checkout. An option is refused if the compose files could restrict it, or change where it
 * applies. */
#include <string.h>
#include "applets/stack/compose/deployed/deployed.h"
#include "applets/stack/compose/project/project_volumes.h"
#include "applets/stack/compose/run/one_off.h"

/* Returns an option that needs the project's files, or NULL. */
static const char *find_checkout_option(const struct one_off_options *o)
{
	if (o->up.builds > 0)
		return "--build";
	if (o->up.pull.given && o->up.pull.value == PULL_ALWAYS)
		return "--pull always";
	if (o->up.pull.given && o->up.pull.value == PULL_BUILD)
		return "--pull build";
	if (o->up.remove_orphans > 0)
		return "--remove-orphans";
	return o->ports.count ? "--publish" : nullptr;
}

static const char *find_typed_variable(void *cli, const char *name)
{
	return ((struct cli *)cli)->env(cli, name);
}

static int load_typed(const struct project *p, const struct declared_service *d, struct slice typed,
		      struct stack *out, struct errmsg *msg)
{
	struct cli *cli = p->cli;
	const char *key = d->details->key;
	const struct stack_source source = {
		.file = p->name,
		.text = slice_of(arena_printf(cli->arena, "services: {\"%s\": {image: any}}", key)),
		.dir = cli->folder(cli),
		.dialect = DIALECT_COMPOSE,
		.named = { &key, 1 },
		.typed = typed,
		.context = cli,
		.env = find_typed_variable,
	};

	return stack_load(cli->arena, p->name, &source, out, msg);
}

static struct slice name_of_pair(const char *pair)
{
	return (struct slice){ pair, strcspn(pair, "=") };
}

/* Returns `base` without the items that have the name of one of the others. */
static struct strings drop_namesakes(struct arena *a, const struct strings *base,
				     const struct strings *others)
{
	struct strings kept = {};

	for (uint32_t i = 0; i < base->count; i++) {
		bool is_named = false;

		for (uint32_t k = 0; k < others->count; k++)
			is_named |= slice_equal(name_of_pair(base->items[i]),
						name_of_pair(others->items[k]));
		if (!is_named)
			kept = strings_with(a, &kept, base->items[i]);
	}
	return kept;
}

static void override_items(struct arena *a, struct strings *base, const struct strings *typed)
{
	*base = drop_namesakes(a, base, typed);
	for (uint32_t i = 0; i < typed->count; i++)
		*base = strings_with(a, base, typed->items[i]);
}

/* Returns a mount of the project's volume with this key in the files, or NULL. */
static const struct mount *find_volume_by_key(const struct project *p, const char *key)
{
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		OBJECTS_EACH(mount, v, &s->spec.task_template.container_spec->mounts) {
			const struct volume_options *o = v->volume_options;

			if (o &&
			    slice_is(slice_of(labels_get(&o->labels, STACK_VOLUME_LABEL)), key))
				return v;
		}
	}
	return nullptr;
}

/* Checks a volume source that is no known key of the project. The compose files may still have that
 * key, for a volume that is external or that no deployed service mounts, and then it would mean
 * another name. */
static int check_full_name(struct project *p, const char *source, struct errmsg *msg)
{
	const char *prefixed = arena_printf(p->cli->arena, "%s_%s", p->name, source);
	const int err = project_read_volumes(p, &(struct strings){ &source, 1 }, msg);

	if (err < 0)
		return err;
	if (project_volume_named(p, prefixed))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "--volume %s: only the files tell whether that means %s: run "
				  "this command in the checkout of %s, or give the volume's full "
				  "name",
				  source, prefixed, p->name);
	if (!project_volume_named(p, source))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "--volume %s: no volume has that name: run this command in the "
				  "checkout of %s, or give the full name from 'swarmbox volume ls'",
				  source, p->name);
	return 0;
}

static int add_typed_mount(struct project *p, struct container_spec *c, struct mount typed,
			   struct errmsg *msg)
{
	if (slice_is(slice_of(typed.type), "bind"))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "--volume %s: a folder needs the checkout of %s: run this "
				  "command there, or use a named volume or a pipe",
				  typed.source, p->name);
	const struct mount *own = typed.source ? find_volume_by_key(p, typed.source) : nullptr;
	struct mount *old = persistent_find_mount(c, typed.target);

	if (own && own->volume_options->subpath)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "--volume %s: a volume with a subpath needs the checkout of %s",
				  typed.source, p->name);
	if (own) {
		typed.source = own->source;
		typed.volume_options = own->volume_options;
		typed.volume_options_text = own->volume_options_text;
	} else if (typed.source) {
		const int err = check_full_name(p, typed.source, msg);

		if (err < 0)
			return err;
	}
	if (old)
		*old = typed;
	else
		persistent_add_mount(p->cli->arena, c, &typed);
	return 0;
}

static void add_typed_labels(const struct project *p, struct container_spec *c,
			     const struct labels *loaded)
{
	const struct one_off_options *o = p->cli->options;
	struct arena *a = p->cli->arena;

	for (uint32_t i = 0; i < o->labels.count; i++) {
		const char *key = arena_str(a, name_of_pair(o->labels.items[i]));

		if (labels_get(loaded, key))
			c->labels = labels_with(a, &c->labels, key, labels_get(loaded, key));
	}
}

int one_off_deployed_prepare(struct project *p, struct declared_service *d, struct slice typed,
			     struct errmsg *msg)
{
	const struct one_off_options *o = p->cli->options;
	struct container_spec *c = d->container;
	struct arena *a = p->cli->arena;
	struct stack stack;

	if (find_checkout_option(o))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "%s needs the checkout of %s: run this command there, or omit it",
				  find_checkout_option(o), p->name);
	if (load_typed(p, d, typed, &stack, msg) < 0)
		return ERR_INVALID;
	const struct container_spec *given =
		LIST_AT(&stack.services, struct service_spec, 0)->task_template.container_spec;

	/* As under Compose, the command must not write into the service's anonymous volumes. */
	stored_services_unname_volumes(c);
	OBJECTS_EACH(mount, v, &given->mounts) {
		const int err = add_typed_mount(p, c, *v, msg);

		if (err < 0)
			return err;
	}
	override_items(a, &c->env, &given->env);
	override_items(a, &c->capability_add, &given->capability_add);
	override_items(a, &c->capability_drop, &given->capability_drop);
	add_typed_labels(p, c, &given->labels);
	if (o->entrypoint)
		c->command = given->command;
	if (o->has_service_ports <= 0)
		d->spec->endpoint_spec->ports.count = 0;
	return 0;
}
