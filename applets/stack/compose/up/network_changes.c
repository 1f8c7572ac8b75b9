/* Implements network_changes.h. */
#include <string.h>

#include "applets/stack/compose/up/network_changes.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/deploy/network_diff.h"
#include "base/ip.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

/* Returns the service of a `run` that has ended, or NULL. */
static const struct service *find_ended_one_off(const struct project *p, const struct list *tasks,
						const char *name)
{
	for (uint32_t i = 0; i < p->one_offs.count; i++) {
		const struct service *s = LIST_AT(&p->one_offs, struct service, i);

		if (strcmp(s->spec.name, name) == 0 && project_all_rest(s, tasks))
			return s;
	}
	return NULL;
}

/* Adds the network's services. Returns NULL, or a service that this command may not stop. */
static const char *add_network_users(const struct project *p, const struct list *tasks,
				     const char *id, struct list *users)
{
	OBJECTS_EACH(service, s, &p->state.services) {
		const char *name = s->spec.name;
		const struct declared_service *d = project_find(p, name);
		const struct service *ended = find_ended_one_off(p, tasks, name);
		int is_user = 0;

		OBJECTS_EACH(network_target, n, &s->spec.task_template.networks)
			is_user |= slice_is(slice_of(n->target), id);
		if (!is_user)
			continue;
		if (ended) {
			project_add_service(p, users, ended);
			continue;
		}
		if (!d || !d->is_chosen || !d->stored)
			return name;
		/* A service from `stack deploy` must not be removed yet: until this deploy, only
		 * its tasks show which node has its data. */
		if (!labels_get(&d->stored->spec.labels, PROJECT_HASH_LABEL) &&
		    settings_of_service(d->spec).origin)
			return name;
		project_add_service(p, users, d->stored);
	}
	return NULL;
}

/* Returns true if the network lacks one of the file's labels. A network without the config hash is
 * not from `up`, and is not replaced because of labels. */
static bool lacks_wanted_label(const struct network_spec *want, const struct json *labels)
{
	for (uint32_t i = 0; i < want->labels.count; i++) {
		const struct label *l = &want->labels.items[i];

		if (!slice_has_prefix(slice_of(l->key), PROJECT_LABELS) &&
		    !slice_is(json_string(json_get(labels, l->key)), l->value))
			return json_get(labels, PROJECT_HASH_LABEL) &&
			       slice_is(json_string(json_get(labels, STACK_LABEL)),
					labels_get(&want->labels, STACK_LABEL));
	}
	return false;
}

static const struct json *find_stored_network(const struct project *p, const char *name)
{
	const struct json *have = json_first(p->state.networks);

	while (have && !slice_is(json_string(json_get(have, "Name")), name))
		have = json_next(have);
	return have;
}

/* Returns the swarm's network that `want` should replace, or NULL. */
static const struct json *find_outdated_network(const struct project *p,
						const struct strings *changed,
						const struct network_spec *want)
{
	const struct json *have = find_stored_network(p, want->name);
	const struct json *labels = json_get(have, "Labels");

	/* Compare the config hash first, since the manager may store a setting in another form than
	 * the compose file has. */
	if (slice_is(json_string(json_get(labels, PROJECT_HASH_LABEL)),
		     labels_get(&want->labels, PROJECT_HASH_LABEL)))
		return NULL;
	return strings_have(changed, want->name) || lacks_wanted_label(want, labels) ? have : NULL;
}

/* Refuses a parent interface that no node has. The managers would accept it, since such a node may
 * join later. */
static int check_new_parent(const struct project *p, const struct network_spec *want,
			    struct errmsg *msg)
{
	const char *parent = labels_get(&want->options, INTERFACE_PARENT_OPTION);
	struct objects nodes;

	if (!interface_is_direct_driver(want->driver))
		return 0;
	if (objects_list(p->cli, p->cli->arena, "/nodes", &node_table, &nodes, msg) < 0)
		return ERR_IO;
	OBJECTS_EACH(node, n, &nodes)
		if (interface_has_parent(&n->description, want))
			return 0;
	return errmsg_set(msg, ERR_NOT_FOUND,
			  "network %s: no node has the interface %s, so its services could not "
			  "start again: correct driver_opts.parent, see 'ip link' on the hosts",
			  want->name, parent);
}

static int check_replaceable(struct project *p, const char *id, struct errmsg *msg)
{
	struct list users = { NULL, 0 };
	struct list tasks;

	if (project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, msg) < 0)
		return ERR_IO;
	const char *other = add_network_users(p, &tasks, id, &users);

	if (!other)
		return 0;
	return errmsg_set(msg, ERR_EXISTS,
			  "%s uses it: run 'up' for all of its services, or give it another name",
			  other);
}

int network_changes_check(struct project *p, const struct strings *changed, int replaces,
			  struct errmsg *msg)
{
	OBJECTS_EACH(network_spec, want, &p->stack.networks) {
		const struct json *have = find_outdated_network(p, changed, want);
		const char *lack = have ? network_diff_restriction(have, want) : NULL;

		if (!lack || !strings_have(changed, want->name))
			continue;
		const int err =
			replaces ? check_replaceable(p, json_text(p->cli->arena, have, "Id"), msg) :
				   errmsg_set(msg, ERR_EXISTS, "run 'up' first, which replaces it");

		if (err < 0)
			return errmsg_prefix(msg, err,
					     "network %s would be kept without %s, which is a "
					     "restriction",
					     want->name, lack);
	}
	return 0;
}

/* Counts only the addresses that are held permanently, so a job's tasks are left out. */
static uint64_t count_needed_addresses(const struct project *p, const struct network_spec *network)
{
	const struct slice id = json_string(json_get(find_stored_network(p, network->name), "Id"));
	const bool has_virtual_ips = !interface_is_direct_driver(network->driver);
	uint64_t count = 0;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen && !d->stored)
			continue;
		const struct service_spec *spec = d->is_chosen ? d->spec : &d->stored->spec;
		const struct endpoint_spec *endpoint = spec->endpoint_spec;
		const bool is_vip = !endpoint || endpoint->mode == ENDPOINT_VIP;

		OBJECTS_EACH(network_target, n, &spec->task_template.networks) {
			/* The files have a network's name, and a stored service has its id. */
			if (strcmp(n->target, network->name) != 0 && !slice_is(id, n->target))
				continue;
			count += has_virtual_ips && is_vip && !interface_address(n);
			count += in_place_is_set(&spec->task_template) ? project_replicas(spec) : 0;
		}
	}
	return count;
}

/* Returns the number of usable addresses, without the first, the last and the gateway; or 0 if the
 * size is unknown. */
static uint64_t room_of_prefix(uint64_t bits)
{
	return bits && bits <= 30 ? (UINT64_C(1) << (32 - bits)) - 3 : 0;
}

static uint64_t room_of_subnet(struct slice subnet)
{
	uint32_t first;
	uint8_t bits;

	return ipv4_parse_subnet(subnet, &first, &bits) == 0 ? room_of_prefix(bits) : 0;
}

static uint64_t room_of_stored_network(const struct json *network)
{
	const struct json *config = json_first(json_get(json_get(network, "IPAM"), "Config"));

	return room_of_subnet(json_string(json_get(config, "Subnet")));
}

/* Returns the network's number of addresses. An outdated network may be kept or replaced, so the
 * larger of the two sizes is used. */
static uint64_t find_network_room(const struct project *p, const struct host *host,
				  const struct strings *changed, const struct network_spec *want)
{
	const struct json *have = find_stored_network(p, want->name);
	const uint64_t stored = room_of_stored_network(have);
	uint64_t wanted = room_of_prefix(host->subnet_bits);

	if (have && !find_outdated_network(p, changed, want))
		return stored;
	OBJECTS_EACH(ipam_config, c, &want->ipam.config)
		if (room_of_subnet(slice_of(c->subnet)))
			wanted = room_of_subnet(slice_of(c->subnet));
	return wanted && stored > wanted ? stored : wanted;
}

static int check_addresses(const struct project *p, const struct network_spec *network,
			   uint64_t room, struct errmsg *msg)
{
	const uint64_t needed = count_needed_addresses(p, network);
	unsigned bits = 24;

	if (!room || needed <= room)
		return 0;
	/* suggest twice the room, since updates need more addresses */
	while (bits > 16 && room_of_prefix(bits) < 2 * needed)
		bits--;
	return errmsg_set(msg, ERR_LIMIT,
			  "network %s has %ju addresses, but its services and replicas need %ju: "
			  "give it a larger subnet under \"networks\", as with "
			  "\"ipam: {config: [{subnet: 10.99.0.0/%u}]}\"",
			  network->name, room, needed, bits);
}

int network_changes_check_room(const struct project *p, const struct host *host,
			       const struct strings *changed, struct errmsg *msg)
{
	OBJECTS_EACH(network_spec, want, &p->stack.networks) {
		if (check_addresses(p, want, find_network_room(p, host, changed, want), msg) < 0)
			return ERR_LIMIT;
	}
	return 0;
}

int network_changes_check_stored_room(const struct project *p, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;

	for (const struct json *n = json_first(p->state.networks); n; n = json_next(n)) {
		const struct network_spec network = { .name = json_text(a, n, "Name"),
						      .driver = json_text(a, n, "Driver") };

		if (check_addresses(p, &network, room_of_stored_network(n), msg) < 0)
			return ERR_LIMIT;
	}
	return 0;
}

int network_changes_prepare(struct project *p, const struct strings *changed, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;

	OBJECTS_EACH(network_spec, want, &p->stack.networks) {
		const char *id = json_text(a, find_outdated_network(p, changed, want), "Id");
		struct list users = { NULL, 0 }, tasks;

		if (!*id)
			continue;
		if (project_tasks(p, a, TASKS_ALL, &tasks, msg) < 0)
			return ERR_IO;
		if (add_network_users(p, &tasks, id, &users))
			continue;
		const int err = users.count ? check_new_parent(p, want, msg) : 0;

		if (err < 0)
			return err;
		p->replaced = strings_with(a, &p->replaced, id);
		for (uint32_t i = 0; i < users.count; i++)
			p->replaced = strings_with(
				a, &p->replaced,
				(*LIST_AT(&users, const struct service *, i))->meta.id);
	}
	return 0;
}

static int remove_changed_network(struct project *p, const struct network_spec *want,
				  const struct json *have)
{
	const char *id = json_text(p->cli->arena, have, "Id");
	struct list users = { NULL, 0 }, tasks;
	struct errmsg msg = { "" };

	/* Read the swarm again: --remove-orphans may have just removed some services of the
	 * network. */
	if (project_read_swarm(p, &msg) < 0 ||
	    project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &msg) < 0)
		return cli_failed(p->cli, &msg);
	const char *other = add_network_users(p, &tasks, id, &users);

	if (other && !want->attachable && json_is_true(json_get(have, "Attachable")))
		cli_printf(p->cli, CLI_ERR,
			   "warning: network %s stays attachable, because %s uses it: run 'up' for "
			   "all of its services, or remove that one\n",
			   want->name, other);
	if (other && lacks_wanted_label(want, json_get(have, "Labels")))
		cli_printf(p->cli, CLI_ERR,
			   "warning: network %s keeps its labels, because %s uses it\n", want->name,
			   other);
	if (other)
		return 0;
	cli_printf(p->cli, CLI_ERR,
		   "Network %s has new settings: replacing it and its containers\n", want->name);
	p->new_network = want->name;
	if (compose_down_services(p, &users, &(struct down_options){ .is_interim = 1 }) != 0)
		return CLI_FAILED;
	if (cli_send(p->cli, "DELETE", cli_path(p->cli->arena, "/networks/%s", id), SLICE(""),
		     &msg) < 0)
		cli_printf(p->cli, CLI_ERR, "warning: %s\n", msg.text);
	return project_read_swarm(p, &msg) < 0 ? cli_failed(p->cli, &msg) : 0;
}

int network_changes_apply(struct project *p, const struct strings *changed)
{
	int status = 0;

	for (uint32_t i = 0; i < p->stack.networks.count && status == 0; i++) {
		const struct network_spec *want =
			LIST_AT(&p->stack.networks, struct network_spec, i);
		const struct json *have = find_outdated_network(p, changed, want);

		if (have)
			status = remove_changed_network(p, want, have);
	}
	return status;
}

/* Returns the id of a network by its name in a service's spec; "" if the swarm lacks it. */
static const char *find_network_id(const struct project *p, const struct network_target *t)
{
	return json_text(p->cli->arena, find_stored_network(p, t->target), "Id");
}

/* Returns true if the service's new containers would be in a network of the stored service. */
static bool meets_stored_service(const struct project *p, const struct declared_service *d,
				 const struct service *s)
{
	OBJECTS_EACH(network_target, t, &d->spec->task_template.networks)
		if (project_has_network(&s->spec, find_network_id(p, t)))
			return true;
	return false;
}

/* Returns a network that both specs have, or NULL. Both must be declared, or both stored. */
static const char *find_common_network(const struct service_spec *one,
				       const struct service_spec *other)
{
	OBJECTS_EACH(network_target, t, &one->task_template.networks)
		if (project_has_network(other, t->target))
			return t->target;
	return NULL;
}

/* Returns the keys of the services whose current containers could no longer reach d, separated by
 * commas; or "". */
static const char *list_parted_services(const struct project *p, const struct declared_service *d)
{
	const char *keys = "";

	for (const struct declared_service *o = p->declared; o < p->declared + p->count; o++) {
		if (o == d || !o->stored || project_is_stopped(o->stored))
			continue;
		if (!find_common_network(&d->stored->spec, &o->stored->spec))
			continue;
		if (find_common_network(d->spec, o->spec) && !meets_stored_service(p, d, o->stored))
			keys = arena_printf(p->cli->arena, "%s%s%s", keys, *keys ? ", " : "",
					    o->details->key);
	}
	return keys;
}

void network_changes_warn_of_partings(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen || !d->stored || project_is_stopped(d->stored))
			continue;
		const char *keys = list_parted_services(p, d);

		if (*keys)
			cli_printf(
				p->cli, CLI_ERR,
				"warning: %s changes its networks, so the present containers of "
				"%s cannot reach it until they are replaced: to lose no request, "
				"first deploy with the old and the new networks\n",
				d->details->key, keys);
	}
}
