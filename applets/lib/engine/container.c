/* Implements the create request of container.h. The other requests are in container_calls.c,
 * parsing of answers is in container_answers.c. */
#include "applets/lib/engine/container.h"
#include <stdio.h>
#include <string.h>
#include "codec/base64.h"
#include "codec/json.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/engine/container_run.h"
#include "applets/lib/engine/hostname.h"
#include "applets/lib/engine/podman.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/pre_start.h"

/* Shared by all parts of the request; err is the first error. */
struct create {
	struct arena *a;
	struct json_writer *w;
	const struct task *task;
	const struct container_spec *spec;
	struct container_files files;
	struct strings binds;	/* mounts in the short form, which follow all others */
	struct template_values values;
	size_t template_work;
	struct errmsg *msg;
	int err;
};

static const char *fill_template(struct create *c, const char *text, int json)
{
	struct template_values values = c->values;
	const char *out;

	values.json = json;
	values.work = &c->template_work;
	out = template_expand(c->a, &values, text, c->err ? NULL : c->msg);
	if (out)
		return out;
	c->err = ERR_INVALID;
	return "";
}

static void put_filled(struct create *c, const char *key, const char *value)
{
	if (value && *value)
		json_put_str(c->w, key, value);
}

static void put_nonzero(struct create *c, const char *key, int64_t value)
{
	if (value)
		json_put_i64(c->w, key, value);
}

static void put_filled_strings(struct create *c, const char *key, const struct strings *s)
{
	if (s->count == 0)
		return;
	json_put_strings(c->w, key, s->items, s->count);
}

static void put_container_labels(struct create *c, const char *key, const struct labels *labels)
{
	json_put_object(c->w, key);
	for (uint32_t i = 0; i < labels->count; i++)
		json_put_str(c->w, labels->items[i].key, labels->items[i].value);
	json_close_object(c->w);
}

/* Writes "DOCKER_RESOURCE_GPU=a,b" for each kind of generic resource. GPU runtimes read it. */
static void put_resources_env(struct create *c)
{
	const struct list *all = &c->task->generic_resources;
	struct labels kinds = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		const struct generic_resource *g = LIST_AT(all, struct generic_resource, i);
		const char *value, *before;
		char *kind;

		if (!g->named && !g->discrete)
			continue;
		kind = arena_str(c->a, slice_of(g->named ? g->named->kind : g->discrete->kind));
		for (char *at = kind; *at; at++)
			*at = *at >= 'a' && *at <= 'z' ? (char)(*at - 'a' + 'A') : *at;
		value = g->named ? arena_str(c->a, slice_of(g->named->value)) :
			arena_printf(c->a, "%lld", (long long)g->discrete->value);
		before = labels_get(&kinds, kind);
		kinds = labels_with(c->a, &kinds, kind, before ?
				    arena_printf(c->a, "%s,%s", before, value) :
				    arena_printf(c->a, "DOCKER_RESOURCE_%s=%s", kind, value));
	}
	for (uint32_t i = 0; i < kinds.count; i++)
		json_write_str(c->w, kinds.items[i].value);
}

static void put_container_env(struct create *c)
{
	if (c->spec->env.count + c->task->generic_resources.count == 0)
		return;
	json_put_array(c->w, "Env");
	for (uint32_t i = 0; i < c->spec->env.count; i++)
		json_write_str(c->w, fill_template(c, c->spec->env.items[i], 0));
	put_resources_env(c);
	json_close_array(c->w);
}

static void put_task_labels(struct create *c)
{
	const struct task *t = c->task;
	struct labels l = project_labels_of_task(c->a, t);

	l = labels_with(c->a, &l, LABEL_TASK, "");
	for (enum run_id id = 0; id < RUN_IDS && run_is_used(&l); id++)
		l = run_set(c->a, &l, id, &(struct strings){ NULL, 0 });
	l = labels_without(c->a, &l, HOOKS_LABEL);	/* its variables may be passwords */
	l = labels_with(c->a, &l, LABEL_TASK_ID, t->meta.id);
	l = labels_with(c->a, &l, LABEL_TASK_NAME, c->values.task_name);
	l = labels_with(c->a, &l, LABEL_NODE_ID, c->values.node->id);
	l = labels_with(c->a, &l, LABEL_SERVICE_ID, t->service_id ? t->service_id : "");
	l = labels_with(c->a, &l, LABEL_SERVICE_NAME, t->service_name ? t->service_name : "");
	put_container_labels(c, "Labels", &l);
}

static void put_health(struct create *c)
{
	const struct health_config *h = c->spec->healthcheck;

	if (!h)
		return;
	json_put_object(c->w, "Healthcheck");
	put_filled_strings(c, "Test", &h->test);
	put_nonzero(c, "Interval", h->interval);
	put_nonzero(c, "Timeout", h->timeout);
	put_nonzero(c, "StartPeriod", h->start_period);
	put_nonzero(c, "StartInterval", h->start_interval);
	put_nonzero(c, "Retries", h->retries);
	json_close_object(c->w);
}

static const char *port_member_key(struct create *c, const struct port_config *p)
{
	static const char *const names[] = { "tcp", "udp", "sctp" };

	return arena_printf(c->a, "%u/%s", (unsigned)p->target_port, names[p->protocol]);
}

static int same_target(const struct port_config *x, const struct port_config *y)
{
	return x->target_port == y->target_port && x->protocol == y->protocol;
}

/* Writes one member for each target port; with bind, its list of host ports. */
static void put_port_members(struct create *c, const char *key, int bind)
{
	const struct list *ports = &c->task->ports;

	json_put_object(c->w, key);
	for (uint32_t i = 0; i < ports->count; i++) {
		const struct port_config *p = LIST_AT(ports, struct port_config, i);
		uint32_t before = 0;

		while (before < i && !same_target(LIST_AT(ports, struct port_config, before), p))
			before++;
		if (before < i)
			continue;
		json_write_key(c->w, port_member_key(c, p));
		if (!bind) {
			json_open_object(c->w);
			json_close_object(c->w);
			continue;
		}
		json_open_array(c->w);
		for (uint32_t k = i; k < ports->count; k++) {
			const struct port_config *q = LIST_AT(ports, struct port_config, k);

			if (!same_target(p, q))
				continue;
			json_open_object(c->w);
			if (q->host_ip)
				json_put_str(c->w, "HostIp", q->host_ip);
			else if (q->host_family)
				json_put_str(c->w, "HostIp",
					     q->host_family == IP_ONLY_V4 ? "0.0.0.0" : "::");
			json_put_str(c->w, "HostPort", q->published_port
				? arena_printf(c->a, "%u", (unsigned)q->published_port) : "");
			json_close_object(c->w);
		}
		json_close_array(c->w);
	}
	if (!bind)
		container_run_put_exposed(c->a, c->w, &c->spec->labels, ports);
	json_close_object(c->w);
}

static void put_raw(struct create *c, const char *key, struct slice json)
{
	if (json.len == 0)
		return;
	json_write_key(c->w, key);
	json_write_raw(c->w, slice_of(fill_template(c, arena_str(c->a, json), 1)));
}

/*
 * Writes the mount of a file or link in the task's folder. A bind mount inherits noexec from the
 * host's /run, and the daemon may lack the right to mount anything. So the engine must clear that
 * flag. Podman has the option `exec` for it, but only in the short form. Docker has no such option,
 * but a mount that is read-only without recursion is remounted with no other flag.
 */
static void put_task_file(struct create *c, const char *prefix, uint32_t number, const char *target)
{
	const char *id = c->files.task_id ? c->files.task_id : c->task->meta.id;
	const char *source = arena_printf(c->a, "%s/%s/%s%u", c->files.dir, id, prefix,
					  (unsigned)number);

	target = pre_start_path_in(c->files.step_folder, target);
	if (!target)
		return;
	if (c->files.is_podman && !strchr(source, ':') && !strchr(target, ':')) {
		c->binds = strings_with(c->a, &c->binds,
					arena_printf(c->a, "%s:%s:ro,exec", source, target));
		return;
	}
	json_open_object(c->w);
	put_filled(c, "Type", "bind");
	put_filled(c, "Source", source);
	put_filled(c, "Target", target);
	json_put_bool(c->w, "ReadOnly", 1);
	json_put_object(c->w, "BindOptions");
	json_put_bool(c->w, "ReadOnlyNonRecursive", 1);
	json_close_object(c->w);
	json_close_object(c->w);
}

/* Writes the mounts of secrets or configs; number is that of the first file. */
static void put_payloads(struct create *c, const struct list *all, const char *folder,
			 uint32_t number)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct payload_reference *r = LIST_AT(all, struct payload_reference, i);
		const char *name = r->file->name;

		if (!projected_path_of(c->spec, r))
			put_task_file(c, "", number + i, *name == '/' ? name :
				      arena_printf(c->a, "%s/%s", folder, name));
	}
}

static void put_sent_binds(struct create *c)
{
	const struct list all = projected_list(c->a, c->spec);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct projected_entry *e = LIST_AT(&all, struct projected_entry, i);

		if (e->kind == PROJECTED_BIND)
			put_task_file(c, PROJECTED_LINK, e->number, projected_target(e));
	}
}

static void put_mounts(struct create *c)
{
	if (c->spec->mounts.count + c->spec->secrets.count + c->spec->configs.count == 0)
		return;
	json_put_array(c->w, "Mounts");
	for (uint32_t i = 0; i < c->spec->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->spec->mounts, struct mount, i);
		const char *options = container_run_bind_options(c->a, &c->spec->labels, m);

		if (slice_is(slice_of(m->type), PODMAN_SHORT_MOUNT) && m->source) {
			c->binds = strings_with(c->a, &c->binds, fill_template(c, m->source, 0));
			continue;
		}
		if (options && m->source) {
			c->binds = strings_with(c->a, &c->binds, arena_printf(c->a, "%s:%s:%s",
				fill_template(c, m->source, 0), fill_template(c, m->target, 0),
				options));
			continue;
		}
		json_open_object(c->w);
		put_filled(c, "Type", m->type);
		put_filled(c, "Source", m->source ? fill_template(c, m->source, 0) : NULL);
		put_filled(c, "Target", m->target ? fill_template(c, m->target, 0) : NULL);
		json_put_bool(c->w, "ReadOnly", m->read_only);
		put_raw(c, "BindOptions", m->bind_options_text);
		put_raw(c, "VolumeOptions", m->volume_options_text);
		put_raw(c, "TmpfsOptions", m->tmpfs_options_text);
		json_close_object(c->w);
	}
	put_sent_binds(c);
	put_payloads(c, &c->spec->secrets, "/run/secrets", 0);
	put_payloads(c, &c->spec->configs, "", c->spec->secrets.count);
	json_close_array(c->w);
	put_filled_strings(c, "Binds", &c->binds);
}

/* Converts "IP name alias ..." (swarm API) to "name:IP" (engine API). */
static void put_hosts(struct create *c)
{
	if (c->spec->hosts.count == 0)
		return;
	json_put_array(c->w, "ExtraHosts");
	for (uint32_t i = 0; i < c->spec->hosts.count; i++) {
		struct slice names = slice_of(c->spec->hosts.items[i]), ip = slice_word(&names);

		for (struct slice name = slice_word(&names); name.len; name = slice_word(&names))
			json_write_str(c->w, arena_printf(c->a, "%.*s:%.*s", SLICE_ARGS(name),
							  SLICE_ARGS(ip)));
	}
	json_close_array(c->w);
}

static void put_ulimits(struct create *c)
{
	if (c->spec->ulimits.count == 0)
		return;
	json_put_array(c->w, "Ulimits");
	for (uint32_t i = 0; i < c->spec->ulimits.count; i++) {
		const struct ulimit *u = LIST_AT(&c->spec->ulimits, struct ulimit, i);

		json_open_object(c->w);
		put_filled(c, "Name", u->name);
		json_put_i64(c->w, "Hard", u->hard);
		json_put_i64(c->w, "Soft", u->soft);
		json_close_object(c->w);
	}
	json_close_array(c->w);
}

/* The engine's limit is for memory and swap together. */
static void put_swap(struct create *c, const struct resources *r)
{
	int64_t memory = r->limits ? r->limits->memory_bytes : 0;

	if (r->swap_bytes && *r->swap_bytes >= -1 && memory > 0)
		json_put_i64(c->w, "MemorySwap", *r->swap_bytes < 0 ||
			     *r->swap_bytes > INT64_MAX - memory ? -1 : memory + *r->swap_bytes);
	if (r->swappiness && *r->swappiness >= 0 && *r->swappiness <= SWAPPINESS_MAX)
		json_put_i64(c->w, "MemorySwappiness", *r->swappiness);
}

static void put_resources(struct create *c)
{
	const struct resources *r = c->task->spec.resources;

	if (r && r->limits) {
		put_nonzero(c, "NanoCpus", r->limits->nano_cpus);
		put_nonzero(c, "Memory", r->limits->memory_bytes);
		put_nonzero(c, "PidsLimit", r->limits->pids);
	}
	if (r && r->reservations)
		put_nonzero(c, "MemoryReservation", r->reservations->memory_bytes);
	if (r)
		put_swap(c, r);
}

static void put_selinux_label(struct create *c, const char *name, const char *value)
{
	if (value && *value)
		json_write_str(c->w, arena_printf(c->a, "label=%s:%s", name, value));
}

const char *container_seccomp_profile(struct arena *a, const struct confinement *seccomp)
{
	const struct json *root;
	const char *text = NULL;
	struct buf bytes;

	if (!seccomp || !slice_is(slice_of(seccomp->mode), "custom"))
		return NULL;
	buf_init(&bytes, DOCKER_BODY_MAX);
	if (base64_decode(slice_of(seccomp->profile), &bytes) == 0 &&
	    json_parse(a, buf_slice(&bytes), &root, NULL) == 0 && json_type(root) == JSON_OBJECT)
		text = arena_str(a, buf_slice(&bytes));
	buf_done(&bytes);
	return text;
}

/* Writes the privileges as the engine's security options. */
static void put_security(struct create *c)
{
	const struct privileges *p = c->spec->privileges;
	const char *profile = p ? container_seccomp_profile(c->a, p->seccomp) : NULL;
	const struct strings more = container_run_security(c->a, &c->spec->labels);

	if (!p) {
		put_filled_strings(c, "SecurityOpt", &more);
		return;
	}
	json_put_array(c->w, "SecurityOpt");
	if (p->selinux) {
		if (p->selinux->disable)
			json_write_str(c->w, "label=disable");
		put_selinux_label(c, "user", p->selinux->user);
		put_selinux_label(c, "role", p->selinux->role);
		put_selinux_label(c, "type", p->selinux->type);
		put_selinux_label(c, "level", p->selinux->level);
	}
	if (p->seccomp && slice_is(slice_of(p->seccomp->mode), "unconfined"))
		json_write_str(c->w, "seccomp=unconfined");
	if (profile)
		json_write_str(c->w, arena_printf(c->a, "seccomp=%s", profile));
	if (p->apparmor && slice_is(slice_of(p->apparmor->mode), "disabled"))
		json_write_str(c->w, "apparmor=unconfined");
	if (p->no_new_privileges)
		json_write_str(c->w, "no-new-privileges=true");
	for (uint32_t i = 0; i < more.count; i++)
		json_write_str(c->w, more.items[i]);
	json_close_array(c->w);
}

static void put_log_driver(struct create *c)
{
	const struct driver_config *d = task_log_driver(c->task);

	if (!d)
		return;
	json_put_object(c->w, "LogConfig");
	json_put_str(c->w, "Type", d->name);
	put_container_labels(c, "Config", &d->options);
	json_close_object(c->w);
}

/* The host's own network, for instance: there is no address of ours in it. */
static void put_engines_network(struct create *c)
{
	const struct list *targets = &c->task->spec.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		const char *name = LIST_AT(targets, struct network_target, i)->target;

		if (network_is_engines(name))
			json_put_str(c->w, "NetworkMode", name);
	}
}

/* Writes the DNS servers: first this node's dns, which listens at the gateway of each network. dns
 * refuses outside names to a task with servers of its own, so the container asks those next. */
static void put_dns_servers(struct create *c, const struct strings *own)
{
	const struct list *nets = &c->task->networks_attachments;
	struct strings servers = { 0 };

	for (uint32_t i = 0; i < nets->count && !servers.count; i++) {
		const struct network_attachment *n = LIST_AT(nets, struct network_attachment, i);

		if (n->gateway && *n->gateway)
			servers = strings_with(c->a, &servers, n->gateway);
	}
	for (uint32_t i = 0; own && i < own->count; i++)
		servers = strings_with(c->a, &servers, own->items[i]);
	put_filled_strings(c, "Dns", &servers);
}

static void put_shares(struct create *c)
{
	static const char *const keys[SHARE_KINDS] = { "NetworkMode", "PidMode", "IpcMode" };
	struct strings from = { NULL, 0 };

	for (uint32_t i = 0; i < c->task->shares.count; i++) {
		const struct share *s = LIST_AT(&c->task->shares, struct share, i);

		if (keys[s->kind])
			put_filled(c, keys[s->kind], arena_printf(c->a, "container:%s", s->owner));
		else
			from = strings_with(c->a, &from, arena_printf(c->a, "%s%s", s->owner,
					    s->is_read_only ? ":ro" : ""));
	}
	put_filled_strings(c, "VolumesFrom", &from);
}

static void put_host_config(struct create *c)
{
	const struct container_spec *s = c->spec;
	const struct list *nets = &c->task->networks_attachments;

	json_put_object(c->w, "HostConfig");
	json_write_key(c->w, "RestartPolicy");
	json_write_raw(c->w, SLICE("{\"Name\":\"no\"}"));
	if (nets->count)
		json_put_str(c->w, "NetworkMode",
			     LIST_AT(nets, struct network_attachment, 0)->network.spec.name);
	else
		put_engines_network(c);
	put_shares(c);
	put_resources(c);
	put_mounts(c);
	put_hosts(c);
	put_ulimits(c);
	put_security(c);
	put_log_driver(c);
	container_run_put_host(c->a, c->w, &s->labels);
	if (c->task->ports.count)
		put_port_members(c, "PortBindings", 1);
	if (s->init)
		json_put_bool(c->w, "Init", *s->init);
	json_put_bool(c->w, "ReadonlyRootfs", s->read_only);
	put_filled_strings(c, "CapAdd", &s->capability_add);
	put_filled_strings(c, "CapDrop", &s->capability_drop);
	put_filled_strings(c, "GroupAdd", &s->groups);
	put_nonzero(c, "OomScoreAdj", s->oom_score_adj);
	if (s->sysctls.count)
		put_container_labels(c, "Sysctls", &s->sysctls);
	put_dns_servers(c, s->dns_config ? &s->dns_config->nameservers : NULL);
	if (s->dns_config) {
		put_filled_strings(c, "DnsSearch", &s->dns_config->search);
		put_filled_strings(c, "DnsOptions", &s->dns_config->options);
	}
	json_close_object(c->w);
}

/* Engines before 28 derive the same one from the address. */
static void put_mac(struct create *c, const struct network_attachment *n)
{
	char mac[CONTAINER_MAC_TEXT];

	if (n->mac)
		container_mac_format(n->mac, mac);
	if (n->mac || (n->addresses.count && !n->shares_mac &&
		       container_mac_text(n->addresses.items[0], mac) == 0))
		json_put_str(c->w, "MacAddress", mac);
}

/* The engine looks up a link's alias only as the linked container. No container has this name, so
 * the question goes on to the other networks, and then to dns. */
static void put_hidden_names(struct create *c, const struct strings *names)
{
	if (!names->count)
		return;
	json_put_array(c->w, "Links");
	for (uint32_t i = 0; i < names->count; i++)
		json_write_str(c->w, arena_printf(c->a, "_swarmbox:%s", names->items[i]));
	json_close_array(c->w);
}

static void copy_asked(struct create *c, const struct json *asked, const char *key)
{
	if (!json_get(asked, key))
		return;
	json_write_key(c->w, key);
	json_write_node(c->w, json_get(asked, key));
}

/* Writes the addresses that the manager or the user chose, without their prefix lengths. */
static void put_endpoint_addresses(struct create *c, const struct network_attachment *n,
				   const struct settings *set)
{
	struct slice ipv4 = slice_of(n->addresses.count ? n->addresses.items[0] : NULL);
	struct slice ipv6 = slice_of(n->is_outside && set->ip6 ? set->ip6 :
				     n->addresses.count > 1 ? n->addresses.items[1] : NULL);
	struct strings link_local = { 0 };

	for (struct slice rest = slice_of(set->link_local_ips); rest.len;)
		link_local = strings_with(c->a, &link_local,
					  arena_str(c->a, slice_cut(&rest, ',')));
	if (!ipv4.len && !ipv6.len && !link_local.count)
		return;
	json_put_object(c->w, "IPAMConfig");
	if (ipv4.len)
		json_put_slice(c->w, "IPv4Address", slice_cut(&ipv4, '/'));
	if (ipv6.len)
		json_put_slice(c->w, "IPv6Address", slice_cut(&ipv6, '/'));
	put_filled_strings(c, "LinkLocalIPs", &link_local);
	copy_asked(c, json_get(n->asked, "IPAMConfig"), "LinkLocalIPs");
	json_close_object(c->w);
}

/* In an overlay network dns resolves the aliases: the engine would resolve them to the tasks on
 * this node only. */
static void put_endpoint(struct create *c, const struct network_attachment *n)
{
	const struct settings set = settings_of_interface(&n->driver_opts);
	const struct labels options = interface_engine_options(c->a, &n->driver_opts);
	const int is_negative = set.gw_priority && *set.gw_priority == '-';
	uint64_t priority;

	json_open_object(c->w);
	put_endpoint_addresses(c, n, &set);
	put_mac(c, n);
	if (slice_to_u64(slice_skip(slice_of(set.gw_priority), is_negative ? 1 : 0), INT32_MAX,
			 &priority) == 0)
		json_put_i64(c->w, "GwPriority", (is_negative ? -1 : 1) * (int64_t)priority);
	copy_asked(c, n->asked, "Links");
	copy_asked(c, n->asked, "DriverOpts");
	copy_asked(c, n->asked, "GwPriority");
	if (options.count)
		put_container_labels(c, "DriverOpts", &options);
	put_hidden_names(c, &n->hidden);
	if (n->is_outside)
		put_filled_strings(c, "Aliases", &n->aliases);
	json_close_object(c->w);
}

static void put_endpoints(struct create *c)
{
	const struct list *nets = &c->task->networks_attachments;

	for (uint32_t i = 0; i < nets->count; i++) {
		const struct network_attachment *n = LIST_AT(nets, struct network_attachment, i);

		json_write_key(c->w, n->network.spec.name);
		put_endpoint(c, n);
	}
}

static void put_networking(struct create *c)
{
	const struct network_attachment *first = c->task->networks_attachments.items;

	if (c->task->networks_attachments.count == 0)
		return;
	if (first->mac && first->has_one_mac)
		put_mac(c, first);
	json_put_object(c->w, "NetworkingConfig");
	json_put_object(c->w, "EndpointsConfig");
	put_endpoints(c);
	json_close_object(c->w);
	json_close_object(c->w);
}

static void put_container_body(struct create *c)
{
	const struct container_spec *s = c->spec;
	const struct strings domain = run_get(c->a, &s->labels, RUN_DOMAINNAME);
	const char *hostname = hostname_of_task(c->a, c->task);

	json_open_object(c->w);
	json_put_str(c->w, "Image", s->image);
	if (hostname)
		put_filled(c, "Hostname", fill_template(c, hostname, 0));
	put_filled(c, "Domainname", domain.count ? domain.items[0] : NULL);
	put_filled(c, "User", s->user);
	put_filled(c, "WorkingDir", s->dir);
	json_put_bool(c->w, "Tty", s->tty);
	json_put_bool(c->w, "OpenStdin", s->open_stdin);
	if (s->open_stdin && !s->tty && settings_of_container(s).is_one_off)
		json_put_bool(c->w, "StdinOnce", 1);
	put_filled_strings(c, "Entrypoint", &s->command);
	put_filled_strings(c, "Cmd", &s->args);
	put_container_env(c);
	put_task_labels(c);
	put_filled(c, "StopSignal", s->stop_signal);
	if (s->stop_grace_period)
		json_put_i64(c->w, "StopTimeout", container_grace_s(*s->stop_grace_period));
	put_health(c);
	if (c->task->ports.count || run_get(c->a, &s->labels, RUN_EXPOSE).count)
		put_port_members(c, "ExposedPorts", 0);
	put_host_config(c);
	put_networking(c);
	json_close_object(c->w);
}

int container_create_request(struct arena *a, const struct task *t,
			     const struct template_node *node, struct container_files files,
			     struct docker_request *out, struct errmsg *msg)
{
	struct json_writer w;
	struct buf b;
	struct create c = {
		.a = a, .w = &w, .files = files, .task = t,
		.spec = t->spec.container_spec, .msg = msg,
		.values = { .task = t, .task_name = task_name(a, t), .node = node },
	};

	buf_init(&b, DOCKER_BODY_MAX);
	json_begin(&w, &b);
	put_container_body(&c);
	if (!c.err && b.failed)
		c.err = errmsg_set(msg, ERR_LIMIT, "the container's settings exceed %d bytes",
				   DOCKER_BODY_MAX);
	*out = docker_request(a, "POST", CONTAINER_CREATE_MS, "/containers/create?name=%s",
			      docker_escape(a, c.values.task_name));
	out->body = arena_copy(a, buf_slice(&b));
	buf_done(&b);
	return c.err;
}

struct docker_request container_connect_request(struct arena *a, const char *container,
						const struct network_attachment *attachment)
{
	struct docker_request r = docker_request(a, "POST", CONTAINER_CREATE_MS,
		"/networks/%s/connect", docker_escape(a, attachment->network.spec.name));
	struct json_writer w;
	struct buf b;
	struct create c = { .a = a, .w = &w };

	buf_init(&b, DOCKER_BODY_MAX);
	json_begin(&w, &b);
	json_open_object(&w);
	json_put_str(&w, "Container", container);
	json_write_key(&w, "EndpointConfig");
	put_endpoint(&c, attachment);
	json_close_object(&w);
	r.body = arena_copy(a, buf_slice(&b));
	buf_done(&b);
	return r;
}

static void put_attached_host(struct create *c, const struct json *host,
			      const struct strings *named, const struct strings *dns_options)
{
	const char *changed[] = { "NetworkMode", "Dns", dns_options->count ? "DnsOptions" : NULL,
				  NULL };
	const struct list *nets = &c->task->networks_attachments;
	const char *mode = json_text(c->a, host, "NetworkMode");
	struct strings own = { 0 };

	for (uint32_t i = 0; i < named->count; i++) {
		if (strcmp(mode, named->items[i]) == 0)
			mode = LIST_AT(nets, struct network_attachment, i)->network.spec.name;
	}
	for (const struct json *s = json_first(json_get(host, "Dns")); s; s = json_next(s))
		own = strings_with(c->a, &own, arena_str(c->a, json_string(s)));
	json_write_key(c->w, "HostConfig");
	docker_open_copy(c->w, host, changed);
	json_put_str(c->w, "NetworkMode", mode);
	put_dns_servers(c, &own);
	put_filled_strings(c, "DnsOptions", dns_options);
	json_close_object(c->w);
}

struct docker_request container_attach_request(struct arena *a, struct slice query,
					       const struct json *body,
					       const struct list *attachments,
					       const struct strings *named,
					       struct strings dns_options)
{
	const char *mode = json_text(a, json_get(body, "HostConfig"), "NetworkMode");
	const char *changed[] = { "HostConfig", "NetworkingConfig",
				  strings_have(named, mode) ? "MacAddress" : NULL, NULL };
	const struct task t = { .networks_attachments = *attachments };
	struct docker_request r = {
		.method = "POST", .timeout_ms = CONTAINER_CREATE_MS,
		/* The client's query may exceed DOCKER_TARGET_MAX. */
		.target = arena_printf(a, "/containers/create?%.*s", SLICE_ARGS(query)),
	};
	struct json_writer w;
	struct buf b;
	struct create c = { .a = a, .w = &w, .task = &t };
	const char **ours = arena_array(a, named->count + 1, sizeof(*ours));

	for (uint32_t i = 0; i < named->count; i++)
		ours[i] = named->items[i];
	buf_init(&b, DOCKER_BODY_MAX);
	json_begin(&w, &b);
	docker_open_copy(&w, body, changed);
	for (uint32_t i = 0; i < named->count; i++) {
		const struct network_attachment *n =
			LIST_AT(attachments, struct network_attachment, i);

		/* A derived one would stay with the container when that gets another address. */
		if (n->has_one_mac && n->mac && strcmp(mode, named->items[i]) == 0)
			put_mac(&c, n);
	}
	put_attached_host(&c, json_get(body, "HostConfig"), named, &dns_options);
	json_put_object(&w, "NetworkingConfig");
	json_write_key(&w, "EndpointsConfig");
	docker_open_copy(&w, json_get(json_get(body, "NetworkingConfig"), "EndpointsConfig"),
			 ours);
	put_endpoints(&c);
	json_close_object(&w);
	json_close_object(&w);
	json_close_object(&w);
	r.body = arena_copy(a, buf_slice(&b));
	buf_done(&b);
	return r;
}
