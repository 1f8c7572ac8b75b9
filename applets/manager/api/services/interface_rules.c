/* Implements interface_rules.h. An address that another service has is refused here, because the
 * task would wait for it forever. */
#include "applets/manager/api/services/interface_rules.h"
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/manager/network/allocate.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/engine/container.h"
#include "applets/lib/model/interface.h"

#define NAMESPACE_LABEL "com.docker.stack.namespace"

struct wanted_interface {
	struct call *call;
	const struct service_spec *spec;
	const struct network_target *target;
	const struct network *network; /* NULL for a local network */
	const char *name; /* the network's name */
	struct settings set;
	struct errmsg why;
};

bool interface_rules_find_local(struct call *c, struct network_target *target)
{
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e && target->target;
	     e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!labels_get(&n->description.networks, target->target))
			continue;
		target->driver_opts =
			labels_with(c->turn->arena, &target->driver_opts, LOCAL_OPTION, "true");
		return true;
	}
	return false;
}

static bool may_have_two_tasks(const struct service_spec *spec)
{
	const struct service_mode *mode = &spec->mode;

	if (mode->replicated_job)
		return *mode->replicated_job->max_concurrent > 1;
	return !mode->replicated || *mode->replicated->replicas > 1 ||
	       settings_of_service(spec).autoscale.max > 1;
}

static bool is_same_address(const char *with_prefix, const char *address)
{
	struct slice text = slice_of(with_prefix);

	return address && slice_is(slice_cut(&text, '/'), address);
}

/* Returns true if the spec has the wanted IPv4 or MAC address in the same network. */
static bool fixes_same_address(const struct wanted_interface *w, const struct service_spec *other)
{
	const struct network_target *all = other->task_template.networks.items;
	const uint64_t mac = container_mac_parse(slice_of(w->set.mac_address));

	for (uint32_t i = 0; i < other->task_template.networks.count; i++) {
		if (!all[i].driver_opts.count || strcmp(all[i].target, w->target->target) != 0)
			continue;
		const struct settings set = settings_of_interface(&all[i].driver_opts);

		return is_same_address(set.ip, w->set.ip) ||
		       (mac && mac == container_mac_parse(slice_of(set.mac_address)));
	}
	return false;
}

/* Returns the index of the service's virtual IP with that address, or -1. s may be NULL. */
static int find_wanted_vip(const struct service *s, const char *address)
{
	for (uint32_t i = 0; s && i < s->endpoint.virtual_ips.count; i++)
		if (is_same_address(LIST_AT(&s->endpoint.virtual_ips, struct virtual_ip, i)->addr,
				    address))
			return (int)i;
	return -1;
}

/* Gives s another virtual IP in place of the one at `index`. The state still has the old address,
 * so the allocator picks a different one. */
static void move_virtual_ip(struct call *c, const struct service *s, uint32_t index)
{
	const struct virtual_ip *old = s->endpoint.virtual_ips.items;
	struct virtual_ip *rest =
		arena_array(c->turn->arena, s->endpoint.virtual_ips.count, sizeof(*rest));
	struct service changed = *s;
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->endpoint.virtual_ips.count; i++)
		if (i != index)
			rest[count++] = old[i];
	changed.endpoint.virtual_ips = (struct list){ rest, count };
	allocate_virtual_ips(c->turn->state, c->turn->arena, &changed.spec, &changed.endpoint);
	txn_put(c->turn->txn, OBJECT_SERVICE, &changed);
}

/* Returns true if `other` belongs to the same stack, and the request is part of a deploy's batch.
 * Such services may swap addresses; the client that loads the stack's file checks for
 * duplicates. */
static bool is_deployed_together(const struct wanted_interface *w, const struct service_spec *other)
{
	const char *stack = labels_get(&w->spec->labels, NAMESPACE_LABEL);

	return w->call->before && stack &&
	       slice_is(slice_of(labels_get(&other->labels, NAMESPACE_LABEL)), stack);
}

/* Returns the name of the service or container whose task was assigned the address dynamically. */
static const char *find_address_holder(const struct wanted_interface *w)
{
	for (struct map_entry *e = state_first(w->call->turn->state, OBJECT_TASK); e;
	     e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct network_attachment *n = t->networks_attachments.items;

		for (uint32_t i = 0; task_is_active(t) && i < t->networks_attachments.count; i++)
			if (n[i].addresses.count &&
			    is_same_address(n[i].addresses.items[0], w->set.ip) &&
			    !slice_is(slice_of(t->service_name), w->spec->name) &&
			    !fixes_same_address(w,
						&(struct service_spec){ .task_template = t->spec }))
				return t->service_name;
	}
	return NULL;
}

static int check_other_services(struct wanted_interface *w)
{
	struct call *c = w->call;
	const char *holder = w->set.ip ? find_address_holder(w) : NULL;
	const struct service *moved = NULL;

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e && !holder;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (&s->spec == replaced_spec(c))
			continue;
		if (find_wanted_vip(s, w->set.ip) >= 0 && c->before &&
		    find_wanted_vip(state_service(c->before, s->meta.id), w->set.ip) < 0)
			moved = s;
		else if (find_wanted_vip(s, w->set.ip) >= 0 ||
			 (fixes_same_address(w, &s->spec) && !is_deployed_together(w, &s->spec)))
			holder = s->spec.name;
	}
	if (holder)
		return errmsg_set(&w->why, ERR_IN_USE,
				  "%s already has this address: choose another, or remove it first",
				  holder);
	if (moved)
		move_virtual_ip(c, moved, (uint32_t)find_wanted_vip(moved, w->set.ip));
	return 0;
}

static int check_wanted_mac(struct wanted_interface *w)
{
	const struct network_spec *n = &w->network->spec;
	const struct ipam_config *config = n->ipam.config.items;
	const uint64_t mac = container_mac_parse(slice_of(w->set.mac_address));
	uint32_t address;

	if (slice_is(slice_of(n->driver), "ipvlan"))
		return errmsg_set(&w->why, ERR_INVALID,
				  "with ipvlan, a task has the MAC address of its host");
	if (container_mac_is_free(mac, config->subnet) ||
	    (ipv4_parse(slice_of(w->set.ip), &address) == 0 &&
	     mac == container_mac_derived(address)))
		return 0;
	return errmsg_set(&w->why, ERR_IN_USE,
			  "the MAC address %s belongs to a node or another address: choose another",
			  w->set.mac_address);
}

static int check_wanted_interface(struct wanted_interface *w)
{
	const struct labels *options = &w->target->driver_opts;

	for (uint32_t i = 0; i < options->count; i++)
		if (interface_check_option(options->items[i].key, options->items[i].value,
					   &w->why) < 0)
			return errmsg_prefix(&w->why, ERR_INVALID, "%s", options->items[i].key);
	if (!w->network || (!w->set.ip && !w->set.mac_address))
		return 0;
	if ((w->set.ip && allocate_check_address(w->network, w->set.ip, &w->why) < 0) ||
	    (w->set.mac_address && check_wanted_mac(w) < 0))
		return ERR_INVALID;
	return check_other_services(w);
}

int interface_rules_check(struct call *c, const struct service_spec *spec)
{
	const struct network_target *all = spec->task_template.networks.items;

	for (uint32_t i = 0; i < spec->task_template.networks.count; i++) {
		struct wanted_interface w = {
			.call = c,
			.spec = spec,
			.target = &all[i],
			.network = state_network(c->turn->state, all[i].target),
			.set = settings_of_interface(&all[i].driver_opts),
		};

		w.name = w.network ? w.network->spec.name : all[i].target;
		if (check_wanted_interface(&w) == 0)
			continue;
		fail(c, 400, INVALID_ARGUMENT "network %s: %s", w.name, w.why.text);
		return -1;
	}
	if (!interface_is_fixed(&spec->task_template) || !may_have_two_tasks(spec))
		return 0;
	fail(c, 400,
	     INVALID_ARGUMENT "a service with a fixed IP or MAC address can have only one task: "
			      "give it one replica, or remove the address");
	return -1;
}
