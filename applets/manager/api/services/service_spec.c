/* Reads the spec of a service from a request, adds defaults and checks it. Implements the
 * service_spec part of private.h. */
#include <string.h>
#include "applets/manager/api/services/interface_rules.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/unapplied.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/pass/service_pass.h"
#include "applets/lib/flags/ports.h"
#include "applets/lib/model/interface.h"

/* ---- names for services without one ---- */

static const char *const adjectives[] = {
	"able", "amber", "bold", "brave", "bright", "calm", "clever", "crisp", "eager", "fair",
	"fast", "gentle", "glad", "happy", "keen", "kind", "lively", "lucid", "merry", "neat",
	"proud", "quick", "quiet", "ready", "sharp", "steady", "sunny", "swift", "vivid", "warm",
	"wise", "witty",
};

static const char *const surnames[] = {
	"abel", "babbage", "bohr", "boole", "cantor", "curie", "darwin", "dijkstra", "euclid",
	"euler", "faraday", "fermat", "galois", "gauss", "goedel", "hopper", "kepler", "knuth",
	"lamport", "liskov", "lovelace", "maxwell", "meitner", "mendel", "newton", "noether",
	"pascal", "perlman", "ritchie", "shannon", "tesla", "turing",
};

#define PICK(rng, list) (list)[rng_below(rng, sizeof(list) / sizeof((list)[0]))]

static const char *free_name(struct call *c)
{
	enum { TRIES = 32 };
	struct rng *rng = c->turn->rng;
	const char *name = NULL;
	char id[ID_LEN + 1];

	for (int i = 0; i < TRIES; i++) {
		const char *first = PICK(rng, adjectives);

		name = arena_printf(c->turn->arena, "%s_%s", first, PICK(rng, surnames));
		if (!state_find_name(c->turn->state, OBJECT_SERVICE, name))
			return name;
	}
	id_new(rng, id);
	return arena_printf(c->turn->arena, "%s_%s", name, id);
}

/* ---- defaults ---- */

static void fill_count(struct arena *a, uint64_t **count, uint64_t value)
{
	if (*count)
		return;
	*count = arena_new(a, sizeof(uint64_t));
	**count = value;
}

static void fill_mode(struct arena *a, struct service_mode *mode)
{
	struct job_mode *job = mode->replicated_job;

	if (job) {
		fill_count(a, &job->max_concurrent, 1);
		fill_count(a, &job->total_completions, *job->max_concurrent);
	}
	if (mode->global || job || mode->global_job || mode->extra.len)
		return;
	if (!mode->replicated)
		mode->replicated = arena_new(a, sizeof(*mode->replicated));
	fill_count(a, &mode->replicated->replicas, 1);
}

int knows_old_networks(const struct call *c)
{
	return c->version && c->version < 144;
}

static void fill_in(struct call *c, struct service_spec *spec)
{
	struct task_spec *t = &spec->task_template;

	fill_mode(c->turn->arena, &spec->mode);
	if (t->networks.count == 0)
		t->networks = spec->networks;
	else if (spec->networks.count)
		warnings_add(c, "Networks has no effect beside TaskTemplate.Networks");
	if (c->ref || t->networks.items != spec->networks.items || !knows_old_networks(c))
		spec->networks = (struct list){ 0 };
	if (!t->runtime || !*t->runtime)
		t->runtime = "container";
	if (t->container_spec && (!t->container_spec->isolation || !*t->container_spec->isolation))
		t->container_spec->isolation = "default";
}

/* Gives the ports their addresses in the usual text. Returns 0, or -1 after replying with an
 * error. */
static int fill_port_addresses(struct call *c, struct service_spec *spec)
{
	const struct service_spec *old = replaced_spec(c);
	struct errmsg msg = { "" };

	ports_keep_addresses(c->turn->arena, old ? old->endpoint_spec : NULL, &spec->endpoint_spec);
	for (uint32_t i = 0; spec->endpoint_spec && i < spec->endpoint_spec->ports.count; i++) {
		struct port_config *p = LIST_AT(&spec->endpoint_spec->ports, struct port_config, i);
		const int family = p->host_family;

		if (ports_parse_address(c->turn->arena, slice_of(p->host_ip), p, &msg) < 0) {
			fail_text(c, 400, INVALID_ARGUMENT "EndpointSpec: HostIP ", &msg);
			return -1;
		}
		p->host_family = p->host_ip ? IP_EITHER : family;
	}
	return 0;
}

/* A client of an older API does not know the fields for swap, and so drops them in an update. */
static void keep_unknown_swap(struct call *c, struct task_spec *t)
{
	enum { API_SWAP = 152 };
	const struct service_spec *old = replaced_spec(c);
	const struct resources *had = old ? old->task_template.resources : NULL;

	if (!had || !c->version || c->version >= API_SWAP || (!had->swap_bytes && !had->swappiness))
		return;
	if (!t->resources)
		t->resources = arena_new(c->turn->arena, sizeof(*t->resources));
	if (t->resources->swap_bytes || t->resources->swappiness)
		return;
	t->resources->swap_bytes = had->swap_bytes;
	t->resources->swappiness = had->swappiness;
}

static int has_mesh_port(const struct service_spec *spec)
{
	const struct list *ports = spec->endpoint_spec ? &spec->endpoint_spec->ports : NULL;

	for (uint32_t i = 0; ports && i < ports->count; i++)
		if (LIST_AT(ports, struct port_config, i)->publish_mode == PUBLISH_INGRESS)
			return 1;
	return 0;
}

/* The engine refuses a container on the host's network (or on none) and another one, and each task
 * would fail for it. The bridge goes together with others: a task has its way out in each case. */
static int check_engines(struct call *c, const struct service_spec *spec)
{
	const struct list *targets = &spec->task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		const char *name = LIST_AT(targets, struct network_target, i)->target;

		if (!network_is_engines(name) || strcmp(name, "bridge") == 0)
			continue;
		if (targets->count > 1) {
			fail(c, 400, INVALID_ARGUMENT "a service in the engine's network \"%s\" "
			     "cannot be in another one", name);
			return -1;
		}
		if (has_mesh_port(spec)) {
			fail(c, 400, INVALID_ARGUMENT "a service in the engine's network \"%s\" "
			     "cannot publish ports on every node: its containers listen on their "
			     "host, if at all", name);
			return -1;
		}
	}
	return 0;
}

/* Replaces names of networks by ids; the engine's own networks have only names. */
static int fill_networks(struct call *c, struct list *targets)
{
	struct errmsg msg = { "" };
	int status;

	for (uint32_t i = 0; i < targets->count; i++) {
		struct network_target *t = LIST_AT(targets, struct network_target, i);
		const struct network *n;

		if (network_is_engines(t->target) || (t->target && interface_is_local(t)))
			continue;
		n = resolve(c, OBJECT_NETWORK, t->target ? t->target : "", &status, &msg);
		if (!n && status == 404 && interface_rules_find_local(c, t))
			continue;
		if (!n) {
			fail_text(c, status == 404 ? 500 : status, "", &msg);
			return -1;
		}
		if (n->spec.ingress) {
			fail(c, 400, INVALID_ARGUMENT "Service cannot be explicitly attached to "
			     "the ingress network \"%s\"", n->spec.name);
			return -1;
		}
		t->target = arena_str(c->turn->arena, slice_of(n->meta.id));
	}
	return 0;
}

int service_spec_read(struct call *c, struct service_spec *spec)
{
	struct errmsg msg = { "" };
	const struct json *root;
	int status;

	if (read_body(c, &root) < 0)
		return -1;
	if (model_decode_request(c->turn->arena, &service_spec_table, root, replaced_spec(c), spec,
				 &msg) < 0) {
		fail_text(c, 400, INVALID_ARGUMENT, &msg);
		return -1;
	}
	warnings_ignored(c, &service_spec_table, root);
	keep_unknown_swap(c, &spec->task_template);
	unapplied_remove(c, spec, replaced_spec(c));
	fill_in(c, spec);
	if (fill_port_addresses(c, spec) < 0)
		return -1;
	if (!c->ref && (!spec->name || !*spec->name))
		spec->name = free_name(c);
	status = validate_service(c, spec, &msg);
	if (status) {
		fail_text(c, status, "", &msg);
		return -1;
	}
	if (check_payloads(c, spec) < 0 || check_engines(c, spec) < 0)
		return -1;
	if (spec->mode.replicated)
		*spec->mode.replicated->replicas =
			autoscale_limit(spec, *spec->mode.replicated->replicas);
	if (fill_networks(c, &spec->task_template.networks) < 0 ||
	    interface_rules_check(c, spec) < 0)
		return -1;
	unapplied_service(c, spec);
	return 0;
}

/* Checks that the ingress network exists if the ports need it: an operator may have removed it.
 * Returns 0, or -1 after replying with an error. */
static int check_ingress(struct call *c, const struct endpoint *endpoint)
{
	if (!ingress_is_needed(endpoint) || ingress_network(c->turn->state))
		return 0;
	fail(c, 400, FAILED_PRECONDITION "service needs ingress network, but no ingress network "
	     "is present");
	return -1;
}

int service_endpoint(struct call *c, const struct service *old,
		     const struct service_spec *spec, struct endpoint *endpoint)
{
	struct errmsg msg = { "" };
	int err;

	/* A batch has released the ports of the services that it updates (batch.c). */
	if (old && c->before && state_service(c->before, old->meta.id))
		old = state_service(c->before, old->meta.id);
	*endpoint = (struct endpoint){ 0 };
	if (spec->endpoint_spec)
		endpoint->spec = *spec->endpoint_spec;
	err = allocate_ports(c->turn->state, c->turn->arena, old, spec, endpoint, &msg);
	if (err == 0) {
		if (c->pools && !old)
			allocate_first_virtual_ips(c->pools, spec, endpoint);
		else
			allocate_virtual_ips(c->turn->state, c->turn->arena, spec, endpoint);
		return check_ingress(c, endpoint);
	}
	if (err == ERR_LIMIT)
		fail_text(c, 500, "rpc error: code = ResourceExhausted desc = ", &msg);
	else
		fail_text(c, 400, INVALID_ARGUMENT, &msg);
	return -1;
}

/* ---- insertDefaults ---- */

static struct update_config *shown_update(struct arena *a, struct update_config *given)
{
	struct update_config *u = given ? given : arena_new(a, sizeof(*u));

	if (given)
		return given;
	u->parallelism = 1;
	u->monitor = UPDATE_MONITOR_DEFAULT;
	return u;
}

static void show_container(struct arena *a, struct container_spec *spec)
{
	if (!spec->stop_grace_period) {
		spec->stop_grace_period = arena_new(a, sizeof(int64_t));
		*spec->stop_grace_period = STOP_GRACE_DEFAULT;
	}
	if (!spec->dns_config)
		spec->dns_config = arena_new(a, sizeof(*spec->dns_config));
}

static void show_restart(struct arena *a, struct task_spec *t)
{
	if (!t->restart_policy)
		t->restart_policy = arena_new(a, sizeof(*t->restart_policy));
	if (t->restart_policy->delay)
		return;
	t->restart_policy->delay = arena_new(a, sizeof(int64_t));
	*t->restart_policy->delay = RESTART_DELAY_DEFAULT;
}

void service_spec_show_defaults(struct arena *a, struct service_spec *spec)
{
	struct task_spec *t = &spec->task_template;

	if (t->container_spec)
		show_container(a, t->container_spec);
	if (!t->resources)
		t->resources = arena_new(a, sizeof(*t->resources));
	show_restart(a, t);
	if (!t->placement)
		t->placement = arena_new(a, sizeof(*t->placement));
	spec->update_config = shown_update(a, spec->update_config);
	spec->rollback_config = shown_update(a, spec->rollback_config);
}
