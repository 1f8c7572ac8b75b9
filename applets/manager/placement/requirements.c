/* Implements requirements.h. run_get returns only valid values, so no parser can fail here. */
#include "applets/manager/placement/requirements.h"
#include "applets/lib/model/devices.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/pre_start.h"
#include "applets/lib/flags/engine_limits.h"
#include "applets/lib/model/settings.h"

struct need { /* only one of the first four members is set */
	struct slice device;
	struct run_gpus *gpus;
	const char *runtime;
	const struct engine_limit *engine;
	const char *text;
};

static struct need need_of_value(struct arena *a, enum run_id id, const char *value)
{
	struct need n = { .device = run_key(id, value) };
	struct run_device device;

	if (id == RUN_RUNTIME)
		return (struct need){ .runtime = value,
				      .text = arena_printf(a, "runtime %.100s", value) };
	if (id == RUN_GPUS) {
		n.gpus = arena_new(a, sizeof(*n.gpus));
		(void)run_parse_gpus(a, slice_of(value), n.gpus);
		n.text = arena_printf(a, "GPUs (%.100s)", value);
		return n;
	}
	if (id == RUN_DEVICE && run_parse_device(slice_of(value), &device) == 0)
		n.device = device.source;
	n.text = arena_printf(a, "device %.150s", arena_str(a, n.device));
	return n;
}

/* Returns the list of struct platform that match the text. */
static struct list expand_platform(struct arena *a, struct slice text)
{
	/* 32-bit ARM nodes report their variant, and can run earlier variants, too. */
	static const char *const arms[] = { "armv8l", "armv7l", "armv6l", "armv5tel" };
	enum { ARMS = sizeof(arms) / sizeof(*arms) };
	struct platform *all = arena_array(a, ARMS + 1, sizeof(*all));
	struct slice word = slice_cut(&text, '/');
	uint32_t count = 1;

	/* A single word may also be an architecture. */
	if (text.data || slice_is(word, "linux") || slice_is(word, "windows")) {
		all->os = arena_str(a, word);
		word = slice_cut(&text, '/');
	}
	all->architecture = arena_str(a, word);
	for (int i = 0; i < ARMS && slice_is(word, "arm"); i++) {
		if (slice_compare(slice_after(slice_of(arms[i]), "arm"), text) >= 0)
			all[count++] = (struct platform){ arms[i], all->os };
	}
	return (struct list){ all, count };
}

static void add_node_need(struct arena *a, struct requirements *to, struct need need)
{
	to->all.items = arena_grow(a, to->all.items, to->all.count, sizeof(need));
	*LIST_AT(&to->all, struct need, to->all.count++) = need;
}

static void add_option_needs(struct arena *a, struct requirements *to, const struct labels *labels)
{
	static const enum run_id ids[] = { RUN_DEVICE,	   RUN_GPUS,	    RUN_RUNTIME,
					   RUN_READ_BPS,   RUN_READ_IOPS,   RUN_WRITE_BPS,
					   RUN_WRITE_IOPS, RUN_BLKIO_DEVICE };
	struct strings values;

	for (size_t k = 0; k < sizeof(ids) / sizeof(*ids); k++) {
		values = run_get(a, labels, ids[k]);
		for (uint32_t i = 0; i < values.count; i++)
			add_node_need(a, to, need_of_value(a, ids[k], values.items[i]));
	}
	values = run_get(a, labels, RUN_PLATFORM);
	if (values.count && !to->platform.platforms.count)
		to->platform.platforms = expand_platform(a, slice_of(values.items[0]));
}

static void add_engine_needs(struct arena *a, struct requirements *to, const struct task_spec *spec)
{
	const struct list limits = engine_limits_find(a, spec);

	for (uint32_t i = 0; i < limits.count; i++) {
		const struct engine_limit *limit = LIST_AT(&limits, struct engine_limit, i);
		const char *text = arena_printf(a, "%s, for its %s",
						engine_limits_name(a, limit->docker, limit->minor),
						limit->key);

		if (limit->steers)
			add_node_need(a, to, (struct need){ .engine = limit, .text = text });
	}
}

struct requirements requirements_read(struct arena *a, const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;
	struct requirements out = { .all = { NULL, 0 } };

	if (!c || (!run_is_used(&c->labels) && !labels_get(&c->labels, HOOKS_LABEL)))
		return out;
	const struct list specs = pre_start_all_specs(a, spec);

	for (uint32_t i = 0; i < specs.count; i++)
		add_option_needs(a, &out,
				 &LIST_AT(&specs, struct task_spec, i)->container_spec->labels);
	add_engine_needs(a, &out, spec);
	return out;
}

const char *requirements_missing(const struct requirements *needs, const struct node *node)
{
	const struct node_description *d = &node->description;

	for (uint32_t i = 0; i < needs->all.count; i++) {
		const struct need *n = LIST_AT(&needs->all, struct need, i);

		if (n->engine  ? engine_limits_is_dropped(n->engine, &d->engine) :
		    n->runtime ? !devices_has_runtime(d, n->runtime) :
		    n->gpus    ? !devices_has_gpus(d, n->gpus) :
				 !devices_has(d, n->device))
			return n->text;
	}
	return NULL;
}

const char *requirements_missing_network(struct arena *a, const struct state *s,
					 const struct task_spec *spec, const struct node *node)
{
	const struct network_target *all = spec->networks.items;

	for (uint32_t i = 0; i < spec->networks.count; i++) {
		const struct network *n = state_network(s, all[i].target);

		if (n && interface_is_direct_driver(n->spec.driver) &&
		    !interface_has_parent(&node->description, &n->spec))
			return arena_printf(a, "interface %.32s",
					    labels_get(&n->spec.options, INTERFACE_PARENT_OPTION));
		if (interface_is_local(&all[i]) &&
		    !labels_get(&node->description.networks, all[i].target))
			return arena_printf(a, "network %.64s", all[i].target);
	}
	return NULL;
}
