/* Implements unapplied.h. A released version of swarmbox has accepted all these settings, so this
 * file only warns about them, and refuses none. */
#include "applets/manager/api/unapplied.h"
#include <string.h>
#include "applets/manager/api/volumes/volume_options.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/network/client_network.h"
#include "applets/manager/placement/constraint.h"
#include "applets/manager/state/mounted.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/flags/driver_opts.h"
#include "applets/lib/flags/engine_limits.h"
#include "codec/dns_message.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/engine/container.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/link.h"

#define CONTAINER_PATH	"TaskTemplate.ContainerSpec."
#define ENDPOINT_OPTION "com.docker.network.endpoint."

enum {
	RESOLVERS_MAX = 3, /* the most name servers that a C library or the engine's DNS uses */
	FILE_MODE_MAX = 0777,
};

static bool is_given(const char *text)
{
	return text && *text;
}

static bool is_other_than(const char *text, const char *word)
{
	return is_given(text) && strcmp(text, word) != 0;
}

static void warn_if(struct call *c, int is_set, const char *path, const char *why)
{
	if (is_set)
		warnings_add(c, "%s has no effect: %s", path, why);
}

/* ---- what only some nodes apply ---- */

/* If the setting is used, warns of the nodes whose engine is older than that version of Docker. */
static void warn_of_engines(struct call *c, int is_set, const char *path, uint64_t docker)
{
	struct arena *a = c->turn->arena;
	const struct node *first = NULL;
	uint32_t count = 0;

	if (!is_set)
		return;
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!engine_is_older(&n->description.engine, docker))
			continue;
		first = first ? first : n;
		count++;
	}
	if (!first)
		return;
	const char *host =
		first->description.hostname ? first->description.hostname : first->meta.id;
	const char *more = count > 1 ? arena_printf(a, " and %u more", count - 1) : "";
	const char *need = engine_limits_name(a, docker, 0);

	warnings_add(c, "%s may have no effect on %.64s%s: it needs %s", path, host, more, need);
}

static void warn_of_engine_limits(struct call *c, const struct task_spec *spec)
{
	const struct list limits = engine_limits_find(c->turn->arena, spec);

	for (uint32_t i = 0; i < limits.count; i++) {
		const struct engine_limit *limit = LIST_AT(&limits, struct engine_limit, i);

		warn_of_engines(c, !limit->steers, limit->path, limit->docker);
	}
}

/* ---- a service's container ---- */

static void warn_of_confinement(struct call *c, const struct privileges *p)
{
	const struct confinement none = { NULL, NULL };
	const struct confinement *seccomp = p->seccomp ? p->seccomp : &none;
	const struct confinement *apparmor = p->apparmor ? p->apparmor : &none;
	int is_custom = slice_is(slice_of(seccomp->mode), "custom");

	if (container_seccomp_profile(c->turn->arena, seccomp))
		warn_of_engines(c, 1, CONTAINER_PATH "Privileges.Seccomp.Profile", ANY_DOCKER);
	else
		warn_if(c, is_custom || is_given(seccomp->profile),
			CONTAINER_PATH "Privileges.Seccomp.Profile",
			"it must be base64 of a JSON object, with the mode custom");
	warn_if(c,
		!is_custom && is_other_than(seccomp->mode, "default") &&
			is_other_than(seccomp->mode, "unconfined"),
		CONTAINER_PATH "Privileges.Seccomp.Mode",
		"it must be default, unconfined or custom");
	warn_if(c,
		is_other_than(apparmor->mode, "default") &&
			is_other_than(apparmor->mode, "disabled"),
		CONTAINER_PATH "Privileges.AppArmor.Mode", "it must be default or disabled");
	warn_if(c, is_given(apparmor->profile), CONTAINER_PATH "Privileges.AppArmor.Profile",
		"Docker's API has no profiles for AppArmor");
}

static void warn_of_mount(struct call *c, const struct labels *labels, const struct mount *m)
{
	const struct bind_options *bind = m->bind_options;
	const struct volume_options *volume = m->volume_options;
	const int is_short = persistent_creates_source(c->turn->arena, labels, m);

	warn_if(c, m->image_options && is_given(m->image_options->subpath),
		CONTAINER_PATH "Mounts.ImageOptions", "it is for mounts of images");
	warn_of_engines(c, bind && bind->create_mountpoint && !is_short,
			CONTAINER_PATH "Mounts.BindOptions.CreateMountpoint", 23);
	warn_of_engines(c,
			volume && !is_given(m->source) &&
				(volume->driver || volume->no_copy || volume->labels.count),
			CONTAINER_PATH "Mounts.VolumeOptions of a volume without a name",
			ANY_DOCKER);
	warn_of_engines(
		c,
		volume && volume->no_copy &&
			(is_given(volume->subpath) || (m->target && strchr(m->target, ':'))),
		CONTAINER_PATH "Mounts.VolumeOptions.NoCopy", ANY_DOCKER);
	warn_of_engines(c, m->tmpfs_options && m->tmpfs_options->options.count,
			CONTAINER_PATH "Mounts.TmpfsOptions.Options", 27);
}

static void warn_of_file_modes(struct call *c, const struct list *references, const char *member)
{
	for (uint32_t i = 0; i < references->count; i++) {
		if (LIST_AT(references, struct payload_reference, i)->file->mode > FILE_MODE_MAX)
			warnings_add(c,
				     CONTAINER_PATH "%s.File.Mode: bits above 0777 have no effect",
				     member);
	}
}

static void warn_of_names(struct call *c, const struct container_spec *s)
{
	static const char *const ours[] = { LABEL_TASK,	   LABEL_TASK_ID,    LABEL_TASK_NAME,
					    LABEL_NODE_ID, LABEL_SERVICE_ID, LABEL_SERVICE_NAME };

	for (size_t i = 0; i < sizeof(ours) / sizeof(*ours); i++) {
		if (labels_get(&s->labels, ours[i]))
			warnings_add(c,
				     CONTAINER_PATH "Labels: %s has no effect: the swarm sets it",
				     ours[i]);
	}
	for (uint32_t i = 0; i < s->hosts.count; i++) {
		struct slice rest = slice_of(s->hosts.items[i]);

		(void)slice_word(&rest); /* the address */
		if (!slice_word(&rest).len)
			warnings_add(c,
				     CONTAINER_PATH "Hosts: \"%.64s\" has no effect: it must be "
						    "\"ADDRESS NAME\"",
				     s->hosts.items[i]);
	}
}

/* Warns about the `docker run` options (model/run.h) that older or other engines silently
 * ignore. */
static void warn_of_run_options(struct call *c, const struct labels *labels)
{
	struct arena *a = c->turn->arena;
	const struct strings devices = run_get(a, labels, RUN_DEVICE);
	int has_cdi = 0;

	for (uint32_t i = 0; i < devices.count; i++)
		has_cdi |= *devices.items[i] != '/';
	warn_of_engines(c, has_cdi, "A CDI device", 25);
	warn_of_engines(c, run_get(a, labels, RUN_ANNOTATION).count > 0, "An annotation", 24);
	warn_of_engines(c, run_get(a, labels, RUN_GPUS).count > 0, "A request for GPUs",
			ANY_DOCKER);
	warn_of_engines(c, run_get(a, labels, RUN_RUNTIME).count > 0, "A runtime", ANY_DOCKER);
	warn_of_engines(c, run_get(a, labels, RUN_DOMAINNAME).count > 0, "A domain name",
			ANY_DOCKER);
	warn_of_engines(c, run_get(a, labels, RUN_CGROUPNS).count > 0, "A cgroup namespace",
			ANY_DOCKER);
}

static void warn_of_container(struct call *c, const struct container_spec *s)
{
	const struct credential_spec *account =
		s->privileges ? s->privileges->credential_spec : NULL;
	const struct health_config *h = s->healthcheck;

	warn_if(c,
		account && (is_given(account->config) || is_given(account->file) ||
			    is_given(account->registry)),
		CONTAINER_PATH "Privileges.CredentialSpec", "it is for Windows");
	warn_if(c, is_other_than(s->isolation, "default"), CONTAINER_PATH "Isolation",
		"it is for Windows");
	if (s->privileges)
		warn_of_confinement(c, s->privileges);
	warn_of_engines(c, s->healthcheck && s->healthcheck->start_interval,
			CONTAINER_PATH "Healthcheck.StartInterval", 25);
	warn_of_engines(c,
			h && !h->test.count &&
				(h->interval || h->timeout || h->retries || h->start_period),
			CONTAINER_PATH "Healthcheck without a Test", ANY_DOCKER);
	for (uint32_t i = 0; i < s->mounts.count; i++)
		warn_of_mount(c, &s->labels, LIST_AT(&s->mounts, struct mount, i));
	warn_of_file_modes(c, &s->secrets, "Secrets");
	warn_of_file_modes(c, &s->configs, "Configs");
	warn_of_names(c, s);
	warn_of_run_options(c, &s->labels);
}

/* ---- the rest of a service ---- */

static void warn_of_resources(struct call *c, const struct resources *r)
{
	warn_if(c, r->limits && r->limits->generic_resources.count,
		"TaskTemplate.Resources.Limits.GenericResources", "they can only be reserved");
	warn_if(c, r->reservations && r->reservations->pids,
		"TaskTemplate.Resources.Reservations.Pids", "processes can only be limited");
	warn_if(c, r->swap_bytes && !(r->limits && r->limits->memory_bytes),
		"TaskTemplate.Resources.SwapBytes", "it needs a memory limit");
	warn_of_engines(c, r->swap_bytes && *r->swap_bytes < 0,
			"TaskTemplate.Resources.SwapBytes of -1", ANY_DOCKER);
	warn_of_engines(c, r->swappiness != NULL, "TaskTemplate.Resources.MemorySwappiness",
			ANY_DOCKER);
}

static void warn_of_placement(struct call *c, const struct placement *p)
{
	uint32_t levels = 0;

	for (uint32_t i = 0; i < p->preferences.count; i++) {
		struct slice key =
			slice_of(LIST_AT(&p->preferences, struct preference, i)->spread.label);

		if (slice_has_prefix(key, "node.labels.") ||
		    slice_has_prefix(key, "engine.labels."))
			levels++;
		else
			warnings_add(
				c,
				"TaskTemplate.Placement.Preferences: \"%.*s\" has no effect: it "
				"must begin with node.labels. or engine.labels.",
				SLICE_SHOWN(key));
	}
	if (levels > SPREAD_LEVELS_MAX)
		warnings_add(c,
			     "TaskTemplate.Placement.Preferences: only the first %d have an effect",
			     SPREAD_LEVELS_MAX);
}

static void warn_of_interface(struct call *c, const struct network_target *n, int has_ingress)
{
	const struct network *stored = state_network(c->turn->state, n->target);

	for (uint32_t i = 0; i < n->aliases.count; i++) {
		struct slice alias = slice_of(n->aliases.items[i]);

		if (alias.len && dns_name_from(alias, &(struct dns_name){ 0 }) < 0)
			warnings_add(
				c,
				"TaskTemplate.Networks.Aliases: \"%.*s\" has no effect: it is not "
				"a DNS name",
				SLICE_SHOWN(alias));
	}
	for (uint32_t i = 0; i < n->driver_opts.count; i++) {
		const char *key = n->driver_opts.items[i].key;
		const char *path = arena_printf(c->turn->arena,
						"TaskTemplate.Networks.DriverOpts: %.64s", key);

		if (strcmp(key, GW_PRIORITY_OPTION) == 0 && has_ingress)
			warn_if(c, 1, path, "published ports and routes need the default route");
		else if (strcmp(key, GW_PRIORITY_OPTION) == 0 ||
			 strcmp(key, ENDPOINT_OPTION "ifname") == 0)
			warn_of_engines(c, 1, path, 28);
		else if (strcmp(key, LINK_LOCAL_OPTION) == 0)
			warn_of_engines(c, 1, path, ANY_DOCKER);
		else if (strcmp(key, IP6_OPTION) == 0)
			warn_if(c, stored && !interface_is_direct_driver(stored->spec.driver), path,
				"in an overlay network it follows from the IPv4 address");
		else
			warn_if(c, stored && !driver_opts_is_applied(OPTS_OF_INTERFACE, key), path,
				"the options are " ENDPOINT_OPTION "sysctls and .ifname");
	}
}

static void warn_of_networks(struct call *c, const struct service_spec *spec)
{
	const struct list *targets = &spec->task_template.networks;
	const struct network_target *all = targets->items;
	struct map seen;

	map_init(&seen);
	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *n = &all[i];
		int has_settings = n->aliases.count || n->driver_opts.count;

		if (network_is_engines(n->target)) {
			warn_if(c, has_settings, "TaskTemplate.Networks: an alias or option",
				"the network is the engine's own");
			warn_if(c, targets->count > 1, "TaskTemplate.Networks: bridge",
				"a task in a network of the swarm is not in the engine's bridge");
		} else if (map_find(&seen, slice_of(n->target))) {
			warn_if(c, has_settings, "TaskTemplate.Networks: a network's second entry",
				"put all aliases and options into the first");
		} else {
			warn_of_interface(c, n,
					  labelled_joins_ingress(spec) &&
						  !client_network_suits(c->turn->state, spec));
			map_set(&seen, slice_of(n->target), NULL);
		}
	}
	map_done(&seen);
}

/* Returns true if nodes reach each other at this port, so that a service would get their
 * packets. */
static bool is_port_of_swarm(const struct call *c, const struct port_config *p)
{
	uint64_t data_path = state_cluster(c->turn->state)->data_path_port;
	struct ip address;

	if (ip_parse(slice_of(p->host_ip), &address) == 0 && ip_is_loopback(address))
		return false;
	if (p->protocol == PROTOCOL_UDP)
		return p->published_port == (data_path ? data_path : VXLAN_PORT) ||
		       p->published_port == TUNNEL_PORT || p->published_port == TUNNEL_VXLAN_PORT;
	for (uint32_t i = 0; i < c->turn->manager_count && p->protocol == PROTOCOL_TCP; i++) {
		uint16_t port = 0;

		if (ip_parse_port(slice_of(c->turn->managers[i].addr), &address, &port) == 0 &&
		    port == p->published_port)
			return true;
	}
	return false;
}

static void warn_of_ports(struct call *c, const struct service_spec *spec)
{
	const struct list *ports = &spec->endpoint_spec->ports;
	const struct list *targets = &spec->task_template.networks;
	const char *only = targets->count ? LIST_AT(targets, struct network_target, 0)->target : "";
	uint32_t on_every_node = 0;

	for (uint32_t i = 0; i < ports->count; i++) {
		const struct port_config *p = LIST_AT(ports, struct port_config, i);

		on_every_node += p->publish_mode == PUBLISH_INGRESS;
		if (is_port_of_swarm(c, p))
			warnings_add(c,
				     "the swarm's nodes need port %u to reach each other: publish "
				     "another port",
				     (unsigned)p->published_port);
		warn_if(c, strcmp(only, "none") == 0, "EndpointSpec.Ports",
			"the service is in the network \"none\"");
		warn_if(c,
			strcmp(only, "host") == 0 && p->published_port &&
				p->published_port != p->target_port,
			"EndpointSpec.Ports.PublishedPort",
			"in the network \"host\", a task listens at its own port");
	}
	if (on_every_node > NETMAP_PORTS_MAX)
		warnings_add(c, "EndpointSpec.Ports: only the first %d are published on every node",
			     NETMAP_PORTS_MAX);
	if (on_every_node && spec->mode.replicated &&
	    *spec->mode.replicated->replicas > NETMAP_BACKENDS_MAX)
		warnings_add(c, "Mode.Replicated.Replicas: a published port reaches only %d tasks",
			     NETMAP_BACKENDS_MAX);
}

/* Warns if the spec has more name servers than a container uses. In a network of the swarm,
 * swarmbox's own DNS server takes the first place in the list. */
static void warn_of_servers(struct call *c, const struct service_spec *spec)
{
	const struct dns_config *dns = spec->task_template.container_spec->dns_config;
	const struct list *targets = &spec->task_template.networks;
	int has_dns = labelled_joins_ingress(spec);

	for (uint32_t i = 0; i < targets->count; i++)
		has_dns |= !network_is_engines(LIST_AT(targets, struct network_target, i)->target);
	if (dns && dns->nameservers.count > (uint32_t)(RESOLVERS_MAX - has_dns))
		warnings_add(c, CONTAINER_PATH "DNSConfig.Nameservers: only the first %d are asked",
			     RESOLVERS_MAX - has_dns);
}

static void warn_of_copy_limits(struct call *c, const struct service_spec *spec)
{
	static const char *const limits[] = { COPY_WAIT_LABEL, COPY_AGE_LABEL, COPY_FENCE_LABEL };

	for (size_t i = 0; i < sizeof(limits) / sizeof(*limits); i++) {
		if (labels_get(&spec->labels, limits[i]) && !labels_get(&spec->labels, COPY_LABEL))
			warnings_add(c,
				     "label %s makes no copies: it takes effect only if a service "
				     "of the volume or project has " COPY_LABEL,
				     limits[i]);
	}
	if (!labels_get(&spec->labels, COPY_LABEL) || !affinity_label_is_set(spec))
		return;
	if (mounted_may_leave(c->turn->state))
		warnings_add(c, "label " COPY_LABEL " copies only this service's volumes, because "
				"the swarm has '--volumes leave'");
}

void unapplied_service(struct call *c, const struct service_spec *spec)
{
	const struct task_spec *t = &spec->task_template;
	const struct strings others = volume_options_of_spec(c->turn->arena, c->turn->state, spec);
	struct errmsg why = { "" };

	warnings_add_all(c, NULL, &others);
	if (settings_find_ignored(&t->container_spec->labels, SETTING_OF_CONTAINER, &why))
		warnings_add(c, "%s", why.text);
	warn_of_container(c, t->container_spec);
	warn_of_engine_limits(c, t);
	if (t->resources)
		warn_of_resources(c, t->resources);
	if (t->placement)
		warn_of_placement(c, t->placement);
	warn_of_copy_limits(c, spec);
	warn_of_networks(c, spec);
	warn_of_servers(c, spec);
	if (spec->endpoint_spec)
		warn_of_ports(c, spec);
	warn_if(c,
		spec->rollback_config && spec->rollback_config->failure_action == FAILURE_ROLLBACK,
		"RollbackConfig.FailureAction", "a rollback that fails can only pause or continue");
}

/* ---- what a service must not store ---- */

static void remove_swap_setting(struct call *c, int64_t **value, const char *path, int64_t max)
{
	if (!*value || (**value >= -1 && **value <= max))
		return;
	warn_if(c, 1, path,
		max == SWAPPINESS_MAX ? "it must be 0 to 100" : "it must be a size, or -1");
	*value = NULL;
}

static const struct json *parse_members(struct arena *a, struct slice members)
{
	const struct json *object = NULL;

	/* Parsing cannot fail, because the decoder has written this text. */
	(void)json_parse(a, slice_of(arena_printf(a, "{%.*s}", SLICE_ARGS(members))), &object,
			 NULL);
	return object;
}

/* Returns the JSON members whose keys also occur in `stored`. */
static struct slice stored_members(struct arena *a, struct slice members, struct slice stored)
{
	struct map names;
	struct body b;

	if (!members.len || !stored.len)
		return (struct slice){ NULL, 0 };
	map_init(&names);
	for (const struct json *m = json_first(parse_members(a, stored)); m; m = json_next(m))
		map_set(&names, json_key(m), NULL);
	body_begin(&b);
	json_open_object(&b.w);
	for (const struct json *m = json_first(parse_members(a, members)); m; m = json_next(m)) {
		if (!map_find(&names, json_key(m)))
			continue;
		json_put_member(&b.w, m);
	}
	members = arena_copy(a, slice_skip(buf_slice(&b.text), 1));
	buf_done(&b.text);
	map_done(&names);
	return members;
}

void unapplied_remove(struct call *c, struct service_spec *spec, const struct service_spec *stored)
{
	struct resources *r = spec->task_template.resources;

	spec->extra =
		stored_members(c->turn->arena, spec->extra, stored ? stored->extra : SLICE(""));
	if (!r)
		return;
	if (r->swappiness && *r->swappiness == -1) /* as if absent */
		r->swappiness = NULL;
	remove_swap_setting(c, &r->swap_bytes, "TaskTemplate.Resources.SwapBytes", INT64_MAX);
	remove_swap_setting(c, &r->swappiness, "TaskTemplate.Resources.MemorySwappiness",
			    SWAPPINESS_MAX);
}

/* ---- other objects ---- */

void unapplied_network(struct call *c, const struct network_spec *spec)
{
	const enum driver_opts_place place = driver_opts_place_of(
		spec->driver, labels_get(&spec->labels, PROJECT_NAME_LABEL) != NULL);

	for (uint32_t i = 0; i < spec->options.count; i++) {
		const char *key = spec->options.items[i].key;
		const char *path = arena_printf(c->turn->arena, "Options: %.64s", key);

		warn_if(c, !driver_opts_is_applied(place, key), path,
			interface_is_direct_driver(spec->driver) ?
				"the options are parent and the driver's own" :
				"the options are encrypted and " NETWORK_MTU_OPTION);
	}
	warn_if(c, spec->ipam.options.count > 0, "IPAM.Options",
		"the default driver has no options");
	for (uint32_t i = 0; i < spec->ipam.config.count; i++) {
		const struct ipam_config *range =
			LIST_AT(&spec->ipam.config, struct ipam_config, i);

		warn_if(c,
			range->subnet && strchr(range->subnet, ':') &&
				(is_given(range->ip_range) ||
				 (is_given(range->gateway) &&
				  !interface_is_direct_driver(spec->driver)) ||
				 range->auxiliary_addresses.count),
			"IPAM.Config: a range, gateway or auxiliary address of IPv6",
			"IPv6 addresses follow from the IPv4 addresses");
	}
}

void unapplied_payload(struct call *c, const struct payload_spec *spec)
{
	warn_if(c, spec->driver && spec->driver->options.count, "Driver.Options",
		"the swarm itself stores the data");
	warn_if(c, spec->templating && spec->templating->options.count, "Templating.Options",
		"the driver golang has no options");
}

void unapplied_swarm(struct call *c, const struct cluster_spec *spec)
{
	static const char snapshots[] = "managers take snapshots by the size of their log";
	static const char ticks[] = "managers have their own timing";
	const struct raft_settings *r = &spec->raft;
	const struct raft_settings usual = RAFT_SETTINGS_DEFAULT;

	warn_if(c, r->snapshot_interval && r->snapshot_interval != usual.snapshot_interval,
		"Raft.SnapshotInterval", snapshots);
	warn_if(c, r->keep_old_snapshots && *r->keep_old_snapshots, "Raft.KeepOldSnapshots",
		"use 'swarmbox backup' to keep old states");
	warn_if(c,
		r->log_entries_for_slow_followers &&
			r->log_entries_for_slow_followers != usual.log_entries_for_slow_followers,
		"Raft.LogEntriesForSlowFollowers", snapshots);
	warn_if(c, r->election_tick && r->election_tick != usual.election_tick, "Raft.ElectionTick",
		ticks);
	warn_if(c, r->heartbeat_tick && r->heartbeat_tick != usual.heartbeat_tick,
		"Raft.HeartbeatTick", ticks);
}
