/* Finds the host-dependent settings of one service. Implements a part of needs.h.
 *
 * Easy to get wrong: values are read from the spec, and not from the file. In the spec they have
 * one form, even if a label has set them, and a bind has the source that tasks get. */
#include "applets/lib/flags/needs.h"
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/lib/flags/api_mounts.h"
#include "applets/lib/flags/run_keys.h"
#include "base/ip.h"
#include "base/path.h"
#include "codec/yaml.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/pre_start.h"

enum { NEED_TEXT_MAX = 200 }; /* bytes; a task's error must hold this text and the remedy */

struct finding {
	struct arena *arena;
	const struct needs_project *project;
	const struct needs_service *service;
	const struct service_spec *spec;
	const struct container_spec *container;
	struct list needs;
};

void needs_add(struct arena *a, struct list *needs, struct affinity_need need)
{
	for (uint32_t i = 0; i < needs->count; i++) {
		const struct affinity_need *had = LIST_AT(needs, struct affinity_need, i);

		if (had->kind == need.kind && strcmp(had->shared, need.shared) == 0 &&
		    strcmp(had->text, need.text) == 0)
			return;
	}
	needs->items = arena_grow(a, needs->items, needs->count, sizeof(need));
	*LIST_AT(needs, struct affinity_need, needs->count++) = need;
}

static void add_need(struct finding *f, enum affinity_kind kind, const char *shared,
		     const char *key, const char *value)
{
	const struct slice text = slice_of(arena_printf(f->arena, "%s: %s", key, value));

	needs_add(
		f->arena, &f->needs,
		(struct affinity_need){
			kind, shared, arena_str(f->arena, slice_head_utf8(text, NEED_TEXT_MAX)) });
}

static void need_host(struct finding *f, const char *key, const char *value)
{
	add_need(f, AFFINITY_HOST, "", key, value);
}

/* ---- addresses ---- */

#define DEFAULT_GATEWAYS  "172.17.0.1 10.88.0.1 host.containers.internal"
#define NAMES_OF_HOST	  "host-gateway host.docker.internal gateway.docker.internal"
#define NAMES_OF_LOOPBACK "localhost localhost.localdomain ip6-localhost 0.0.0.0"

static bool is_projects_gateway(const struct finding *f, struct ip address)
{
	for (uint32_t i = 0; i < f->project->networks.count; i++) {
		const struct network_spec *n =
			LIST_AT(&f->project->networks, struct network_spec, i);

		for (uint32_t k = 0; k < n->ipam.config.count && !strcmp(n->driver, "overlay");
		     k++) {
			const struct ipam_config *c =
				LIST_AT(&n->ipam.config, struct ipam_config, k);
			struct ip_subnet subnet = { 0 };

			/* if this fails, the subnet stays zeroed */
			(void)ip_parse_subnet(slice_of(c->subnet), &subnet);
			subnet.first.bytes[sizeof(subnet.first.bytes) - 1]++;
			(void)ip_parse(slice_of(c->gateway),
				       &subnet.first); /* default: the subnet's first host */
			if (ip_equal(subnet.first, address))
				return true;
		}
	}
	return false;
}

/* Returns true for the usual gateway of an engine's bridge. Docker's pools are 172.17-31.0.0/16 and
 * 192.168.0.0/16 in parts of /20, and Podman's is 10.89.0.0/16. 192.168.0.1 is excluded, because it
 * is usually a router. */
static bool is_bridges_gateway(struct ip address)
{
	const uint8_t *b = address.bytes + IPV4_AT;

	return ip_family(address) == IP_V4 && b[3] == 1 &&
	       ((b[0] == 172 && b[1] >= 17 && b[1] <= 31) || (b[0] == 10 && b[1] == 89) ||
		(b[0] == 192 && b[1] == 168 && b[2] && b[2] % 16 == 0));
}

/* Returns true if a name or an address without a port refers to the container's host. The loopback
 * address does not, because each container has its own. */
static bool is_host_itself(const struct finding *f, struct slice host)
{
	struct ip address;

	if (words_have(NAMES_OF_HOST " " DEFAULT_GATEWAYS, host))
		return true;
	return ip_parse(slice_cut(&host, '%'), &address) == 0 &&
	       (ip_is_link_local(address) || is_bridges_gateway(address) ||
		is_projects_gateway(f, address));
}

/* Cuts the next word off *rest, which is a URL or a list of options, and returns it. A word may be
 * "HOST[:PORT]"; *host receives its host. */
static struct slice cut_address(struct slice *rest, struct slice *host)
{
	struct slice word = { rest->data, 0 };
	uint16_t port = 0;

	while (word.len < rest->len && !strchr(" ,;=/@?\"'()", rest->data[word.len]))
		word.len++;
	*rest = slice_skip(*rest, word.len + (word.len < rest->len));
	if (word.len && word.data[word.len - 1] == ':') /* as in NFS's "HOST:/export" */
		word.len--;
	if (ip_split(word, host, &port) < 0)
		*host = word;
	return word;
}

static bool is_daemons_host(const struct finding *f, struct slice host)
{
	struct ip address;

	return is_host_itself(f, host) || words_have(NAMES_OF_LOOPBACK, host) ||
	       (ip_parse(host, &address) == 0 && ip_is_loopback(address));
}

/* Returns true for ":PORT", by which a daemon means its own host. Only a whole value matches:
 * within a longer one, it may be part of a password. */
static bool is_port_alone(struct slice value)
{
	uint64_t port;

	return slice_has_prefix(value, ":") &&
	       slice_to_u64(slice_skip(value, 1), UINT16_MAX, &port) == 0;
}

/* Records each option that refers to the host as a host-dependent setting. Options may contain
 * passwords, so the record shows only the matching word and its scheme. */
static void judge_addresses(struct finding *f, const char *prefix, const struct labels *options)
{
	for (const struct label *o = options->items; o < options->items + options->count; o++) {
		const char *key = arena_printf(f->arena, "%s%s", prefix, o->key);
		const char *end = o->value + strspn(o->value, "abcdefghijklmnopqrstuvwxyz+");
		const int scheme_len = strncmp(end, "://", 3) ? 0 : (int)(end - o->value) + 3;
		struct slice host;

		if ((scheme_len && slice_has_prefix(slice_of(o->value), "unix")) ||
		    is_port_alone(slice_of(o->value + scheme_len)))
			need_host(f, key, o->value);
		for (struct slice rest = slice_of(o->value); rest.len;) {
			const struct slice word = cut_address(&rest, &host);

			if (is_daemons_host(f, host))
				need_host(f, key,
					  arena_printf(f->arena, "%.*s%.*s", scheme_len, o->value,
						       SLICE_ARGS(word)));
		}
	}
}

static void judge_extra_hosts(struct finding *f)
{
	for (uint32_t i = 0; i < f->container->hosts.count; i++) {
		struct slice name = slice_of(f->container->hosts.items[i]);
		const struct slice address = slice_cut(&name, ' ');

		if (is_host_itself(f, address))
			need_host(f, "extra_hosts",
				  arena_printf(f->arena, "%.*s:%.*s", SLICE_ARGS(name),
					       SLICE_ARGS(address)));
	}
}

static void judge_dns(struct finding *f)
{
	const struct dns_config *dns = f->container->dns_config;

	for (uint32_t i = 0; dns && i < dns->nameservers.count; i++) {
		if (is_host_itself(f, slice_of(dns->nameservers.items[i])))
			need_host(f, "dns", dns->nameservers.items[i]);
	}
}

#define DIGITS	     "0123456789"
#define NAME_LETTERS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ._-"

/* Records each text that contains an address of the host as a host-dependent setting. Ignores
 * subnets, and gateways of other bridges without a port, because those usually only say whom a
 * program trusts. Any punctuation may surround an address, as in "tcp:HOST:80" and "HOST#53". */
static void judge_words(struct finding *f, const char *key, const struct strings *texts)
{
	for (uint32_t i = 0; i < texts->count; i++) {
		const char *text = texts->items[i];
		const int name_len = texts == &f->container->env ? (int)strcspn(text, "=") + 1 : 0;

		for (const char *at = text; *at; at += strcspn(at, NAME_LETTERS)) {
			const struct slice host = { at, strspn(at, NAME_LETTERS) };

			at += host.len;
			const size_t digits = strspn(at, ":#/") == 1 ? strspn(at + 1, DIGITS) : 0;
			const int len = (int)(host.len + (digits ? 1 + digits : 0));

			if (digits ? *at != '/' && !words_have(NAMES_OF_HOST, host) &&
					     is_host_itself(f, host) :
				     words_have(DEFAULT_GATEWAYS, host))
				need_host(f, key,
					  arena_printf(f->arena, "%.*s%.*s", name_len, text, len,
						       host.data));
		}
	}
}

static void judge_program(struct finding *f)
{
	judge_words(f, "entrypoint", &f->container->command);
	judge_words(f, "command", &f->container->args);
	judge_words(f, "environment", &f->container->env);
}

/* ---- logs, ports and the host's network ---- */

#define LOCAL_LOGS  "json-file k8s-file local none"
#define REMOTE_LOGS "fluentd-address gelf-address loki-url splunk-url syslog-address"

static void judge_logging(struct finding *f)
{
	const struct driver_config *log = f->spec->task_template.log_driver;
	int has_address = 0;

	if (!log || !slice_of(log->name).len || words_have(LOCAL_LOGS, slice_of(log->name)))
		return;
	judge_addresses(f, "", &log->options);
	for (uint32_t i = 0; i < log->options.count; i++) {
		const struct label *o = &log->options.items[i];

		has_address |= *o->value && words_have(REMOTE_LOGS, slice_of(o->key));
		/* A certificate's path pins the service, because the engine reads that file on its
		 * host. */
		if (*o->value == '/' && (strstr(o->key, "-tls-") || strstr(o->key, "path")))
			need_host(f, o->key, o->value);
	}
	if (!has_address)
		need_host(f, "logging.driver", log->name);
}

/* Records the first port in host mode as a host-dependent setting. Skips the others, because a
 * range would give many. */
static void judge_ports(struct finding *f)
{
	const struct endpoint_spec *e = f->spec->endpoint_spec;

	for (uint32_t i = 0; e && i < e->ports.count; i++) {
		const struct port_config *p = LIST_AT(&e->ports, struct port_config, i);

		if (p->publish_mode != PUBLISH_HOST)
			continue;
		need_host(f, "ports",
			  arena_printf(f->arena, "%ju, with mode: host",
				       p->published_port ? p->published_port : p->target_port));
		return;
	}
}

static void judge_networks(struct finding *f)
{
	const struct list *targets = &f->spec->task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		if (strcmp(LIST_AT(targets, struct network_target, i)->target, "host") == 0)
			add_need(f, AFFINITY_NETWORK, "", "network_mode", "host");
	}
}

static void judge_hooks(struct finding *f)
{
	for (int stage = 0; stage < HOOK_STAGES; stage++) {
		const struct list *hooks = &f->service->hooks.at[stage];

		for (uint32_t i = 0; i < hooks->count; i++) {
			if (LIST_AT(hooks, struct hook, i)->privileged)
				need_host(f, hooks_stage_names[stage], "privileged: true");
		}
	}
}

/* ---- mounts ---- */

/* In these lists, a folder that ends with a slash includes everything below it. */
#define HARMLESS_PATHS \
	"/etc/localtime /etc/timezone /usr/share/zoneinfo/ /etc/ssl/certs " \
	"/etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-bundle.crt /lib/modules/ " \
	"/sys/fs/cgroup /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/net " \
	"/dev/net/tun /dev/fuse"
#define ENGINE_PATHS \
	"/var/lib/docker/ /var/lib/containers/ /run/containerd/ /run/docker/ /run/podman/ " \
	"/run/swarmbox/"
/* The host provides these paths, so services do not exchange data through them. */
#define UNSHARED_PATHS \
	"/proc/ /sys/ /dev/disk/ /dev/dri/ /dev/log /run/udev/ /run/dbus/ /etc/machine-id " \
	"/etc/os-release /etc/hostname /etc/hosts /etc/resolv.conf /etc/passwd /etc/group " \
	"/etc/TZ /etc/ssl/cert.pem /etc/pki/tls/certs/ca-bundle.crt " \
	"/etc/pki/ca-trust/extracted/ /usr/share/ca-certificates/ /usr/lib/modules/"
#define LOCAL_PLUGINS "btrfs buttervolume lvm zfs"
#define REMOTE_TYPES  "nfs nfs4 cifs smb3 ceph glusterfs"

static bool is_listed_path(const char *path, const char *list)
{
	for (struct slice rest = slice_of(list); rest.len;) {
		const struct slice one = slice_cut(&rest, ' ');
		const size_t n = one.len - (one.data[one.len - 1] == '/');

		if (strncmp(path, one.data, n) == 0 &&
		    (!path[n] || (n < one.len && path[n] == '/')))
			return true;
	}
	return false;
}

/* Returns true if the path is the folder of one volume that does not belong to the project. */
static bool is_strangers_volume(const struct finding *f, const char *path)
{
	struct slice rest = slice_of(strstr(path, "/volumes/"));

	if (!rest.len)
		return false;
	rest = slice_skip(rest, strlen("/volumes/"));
	const struct slice name = slice_cut(&rest, '/');

	return !slice_has_prefix(name, arena_printf(f->arena, "%s_", f->project->name)) &&
	       !strings_have(&f->project->volumes, arena_str(f->arena, name));
}

/* Records how a mounted host path restricts the service's placement. is_persistent: the managers
 * already keep the service on the host of that path, as they do for data. */
static void judge_path(struct finding *f, const struct mount *m, const char *path,
		       int is_persistent, const char *text)
{
	if (host_path_is_within(path, "/var/run"))
		path += strlen("/var");
	if (is_listed_path(path, HARMLESS_PATHS) || projects_version_of(path).len)
		return;
	if (api_mounts_is_socket(m) ||
	    (is_listed_path(path, ENGINE_PATHS) && !is_strangers_volume(f, path))) {
		add_need(f, AFFINITY_ENGINE, "", "volumes", text);
		return;
	}
	if (persistent_is_declined(f->container))
		return;
	if (host_path_is_within(path, "/dev/shm")) {
		add_need(f, AFFINITY_NEIGHBOURS, "ipc", "volumes", text);
		return;
	}
	if (!is_persistent)
		need_host(f, "volumes", text);
	if (!is_listed_path(path, UNSHARED_PATHS) && (path[1] || !m->read_only))
		add_need(f, AFFINITY_NEIGHBOURS, path, "volumes", text);
}

static const char *describe_mount(struct arena *a, const char *source, const struct mount *m)
{
	return arena_printf(a, "%s:%s%s", source, m->target, m->read_only ? ":ro" : "");
}

static void judge_bind(struct finding *f, const struct mount *m, const struct labels *folders)
{
	const char *written = m->source;
	int is_persistent = 0;

	for (const struct label *k = folders->items; k < folders->items + folders->count; k++) {
		const char *folder = persistent_path(k->key), *own = strstr(k->value, ":.");

		if (!host_path_is_within(m->source, folder))
			continue;
		is_persistent = 1;
		if (own)
			written =
				arena_printf(f->arena, "%s%s", own + 1, m->source + strlen(folder));
	}
	judge_path(f, m, m->source, is_persistent, describe_mount(f->arena, written, m));
}

static bool is_local_plugin(struct arena *a, const char *name)
{
	for (struct slice rest = SLICE(LOCAL_PLUGINS); rest.len;) {
		if (strstr(name, arena_str(a, slice_cut(&rest, ' '))))
			return true;
	}
	return false;
}

/* Records how a volume with a driver restricts the service's placement. A plain volume needs
 * nothing here, because the managers keep a service with its data. */
static void judge_volume(struct finding *f, const struct mount *m)
{
	const struct driver_config *d = m->volume_options->driver;
	const char *key = labels_get(&m->volume_options->labels, PROJECT_VOLUME_LABEL);
	const char *with = arena_printf(f->arena, "%s, with",
					describe_mount(f->arena, key ? key : m->source, m));
	const int is_plugin = !volume_is_local(slice_of(d->name), SLICE(""));
	const char *option = is_plugin ? "mountpoint" : "device";
	const struct slice device = slice_of(labels_get(&d->options, option));
	const struct slice type = slice_of(labels_get(&d->options, "type"));
	const char *shared = arena_printf(f->arena, "volume:%s", m->source);

	judge_addresses(f, arena_printf(f->arena, "volumes: %s ", with), &d->options);
	if (is_plugin && is_local_plugin(f->arena, d->name)) {
		const char *text = arena_printf(f->arena, "%s driver: %s", with, d->name);

		need_host(f, "volumes", text);
		add_need(f, AFFINITY_NEIGHBOURS, shared, "volumes", text);
		return;
	}
	if (!device.len || words_have(REMOTE_TYPES, type))
		return;
	if (volume_is_local(SLICE(""), device)) {
		const char *path = path_clean(f->arena, "/", device);

		judge_path(f, m, path, 0, arena_printf(f->arena, "%s %s: %s", with, option, path));
	} else if (!is_plugin) {
		const char *text = arena_printf(f->arena, "%s type: %.*s", with, SLICE_SHOWN(type));

		if (!words_have("tmpfs ramfs", type))
			need_host(f, "volumes", text);
		add_need(f, AFFINITY_NEIGHBOURS, shared, "volumes", text);
	}
}

static void judge_mounts(struct finding *f)
{
	const struct labels folders = persistent_folders(f->arena, f->container);

	for (uint32_t i = 0; i < f->container->mounts.count; i++) {
		const struct mount *m = LIST_AT(&f->container->mounts, struct mount, i);

		if (slice_is(slice_of(m->type), "bind") &&
		    slice_has_prefix(slice_of(m->source), "/"))
			judge_bind(f, m, &folders);
		else if (m->source && m->volume_options && m->volume_options->driver &&
			 !persistent_is_declined(f->container))
			judge_volume(f, m);
	}
}

/* ---- the options of model/run.h ---- */

static bool is_harmless_value(enum run_id id, struct slice value)
{
	if (id != RUN_SECURITY)
		return words_have("false none private shareable", value);
	return !slice_has_prefix(value, "apparmor") ||
	       words_have(
		       "unconfined docker-default",
		       slice_skip(value, value.len > strlen("apparmor") ? sizeof("apparmor") : 0));
}

static void judge_options(struct finding *f)
{
	for (enum run_id id = 0; id < RUN_IDS && run_is_used(&f->container->labels); id++) {
		const struct strings values = run_get(f->arena, &f->container->labels, id);
		const char *key = run_keys_name(f->arena, id);
		const enum needs_class class =
			needs_class_of(NULL, (struct slice){ key, strlen(key) });

		for (uint32_t i = 0; i < values.count && class != NEEDS_NOTHING; i++) {
			if (is_harmless_value(id, slice_of(values.items[i])))
				continue;
			if (class == NEEDS_NEIGHBOURS)
				add_need(f, AFFINITY_NEIGHBOURS, key, key, values.items[i]);
			else
				need_host(f, key, values.items[i]);
		}
	}
}

/* ---- the table ---- */

struct needs_row {
	const char *mapping; /* as for needs_class_of; a volume's or network's begins with "/" */
	const char *keys; /* with blanks between them */
	enum needs_class class;
	/* finds the keys' host-dependent values; NULL if there are none, or another row finds
	 * them */
	void (*judge)(struct finding *f);
};

/* `text` is used only for the manual, where {NAME} is replaced by the value of the macro NAME. */
#ifndef NEEDS_ROW
#define NEEDS_ROW(mapping, keys, class, judge, text) { mapping, keys, NEEDS_##class, judge }
#endif
#define HARMLESS(mapping, keys) NEEDS_ROW(mapping, keys, NOTHING, NULL, "")

/* If a key has no rows for its own mapping, its class applies to everything below it. */
static const struct needs_row needs_rows[] = {
	NEEDS_ROW("", "network_mode networks", BY_VALUE, judge_networks,
		  "`host`, or a local bridge of the manager, pins all replicas. With "
		  "`service:NAME`, a service and its sidecars are pinned together."),
	NEEDS_ROW("networks.*", "ipv4_address ipv6_address", BY_VALUE, NULL,
		  "The service runs on the same host as the services with `network_mode: host` "
		  "of each project that uses this network."),
	NEEDS_ROW("", "ports", BY_VALUE, judge_ports, "`mode: host` pins the service."),
	NEEDS_ROW("ports", "mode", BY_VALUE, NULL, ""),
	NEEDS_ROW("", "extra_hosts", BY_VALUE, judge_extra_hosts,
		  "An *address of the host* pins the service. That is a link-local address, or "
		  "the gateway of a project's network or of an engine's bridge, such as "
		  "`172.18.0.1`, {DEFAULT_GATEWAYS}, {NAMES_OF_HOST}. A loopback address pins "
		  "it only in the options of logging and volumes."),
	NEEDS_ROW("", "dns", BY_VALUE, judge_dns, "An address of the host pins the service."),
	NEEDS_ROW("", "command entrypoint env_file environment", BY_VALUE, judge_program,
		  "{DEFAULT_GATEWAYS} pin the service, except as a subnet. Other addresses of "
		  "the host pin it if they are numeric and have a port."),
	NEEDS_ROW("", "logging", BY_VALUE, judge_logging,
		  "The drivers {LOCAL_LOGS} do not pin the service. Other drivers do, unless "
		  "one of {REMOTE_LOGS} points to another machine and no option refers to a "
		  "file."),
	NEEDS_ROW("logging", "driver options", BY_VALUE, NULL, ""),
	NEEDS_ROW("", "volumes", BY_VALUE, judge_mounts,
		  "Named volumes and folders that the swarm manages are data. Any other bind "
		  "pins the service. Services that bind the same path, or nested paths, run on "
		  "one host, except for a read-only `/` and {UNSHARED_PATHS}. `/dev/shm` is "
		  "treated like `ipc: host`."),
	NEEDS_ROW("volumes", "read_only source type", BY_VALUE, NULL,
		  "These mounts do not pin the service: a tmpfs, files that are copied to the "
		  "nodes, and {HARMLESS_PATHS}. A service that binds an engine's socket or one "
		  "of {ENGINE_PATHS} moves only with its project. With "
		  "`swarmbox.volume.keep=false`, no other mount pins the service."),
	NEEDS_ROW("/volumes", "driver driver_opts", BY_VALUE, NULL,
		  "Plugins and the types {REMOTE_TYPES} pin the service only if they use an "
		  "address of the host. A path in `device` or `mountpoint` is treated as a "
		  "bind. Services that share a volume of another type run on one host, and are "
		  "pinned unless the type is `tmpfs`. The same applies to a plugin whose name "
		  "contains one of {LOCAL_PLUGINS}."),
	NEEDS_ROW("", "security_opt", BY_VALUE, judge_options,
		  "An AppArmor profile of your own pins the service."),
	NEEDS_ROW("", "labels label_file", BY_VALUE, judge_options,
		  "A label `swarmbox.run.*` is treated like the key that it sets."),
	NEEDS_ROW("", "post_start pre_start pre_stop", BY_VALUE, judge_hooks,
		  "`privileged` pins the service. The keys of a `pre_start` step are treated "
		  "like the service's own."),
	NEEDS_ROW(
		"",
		"cgroup cgroup_parent cpu_rt_period cpu_rt_runtime cpuset device_cgroup_rules pid "
		"privileged storage_opt userns_mode uts",
		HOST, judge_options,
		"The values `false`, `private` and `service:NAME` do not pin it."),
	NEEDS_ROW(
		"blkio_config",
		"device_read_bps device_read_iops device_write_bps device_write_iops weight_device",
		HOST, judge_options, "They refer to a disk of the host."),
	NEEDS_ROW("swarmbox.run", "cpuset_mems", HOST, judge_options, ""),
	NEEDS_ROW("", "ipc volumes_from", NEIGHBOURS, judge_options,
		  "All services with `ipc: host` run on one host. If the value is another "
		  "service, this service becomes its sidecar."),
	NEEDS_ROW("", "devices gpus platform runtime", NOTHING, NULL,
		  "The service runs only on nodes that have them."),
	NEEDS_ROW("",
		  "cgroupns_mode credential_spec develop external_links models provider "
		  "pull_refresh_after use_api_socket volume_driver",
		  NOTHING, NULL, "They are ignored."),
	HARMLESS("",
		 "annotations attach blkio_config build cap_add cap_drop configs container_name "
		 "cpu_count cpu_percent cpu_period cpu_quota cpu_shares cpus depends_on deploy "
		 "dns_opt dns_search domainname expose group_add healthcheck hostname image init "
		 "isolation links mac_address mem_limit mem_reservation mem_swappiness "
		 "memswap_limit oom_kill_disable oom_score_adj pids_limit profiles pull_policy "
		 "triggers "
		 "read_only restart scale secrets shm_size stdin_open stop_grace_period "
		 "stop_signal sysctls tmpfs tty ulimits umask user working_dir"),
	HARMLESS("blkio_config", "weight"),
	HARMLESS("deploy", "endpoint_mode labels mode placement replicas resources restart_policy "
			   "rollback_config update_config"),
	HARMLESS("networks.*", "aliases driver_opts gw_priority interface_name link_local_ips "
			       "mac_address priority use_service_name_alias"),
	HARMLESS("ports", "app_protocol host_ip name protocol published target"),
	HARMLESS("volumes", "bind consistency image target tmpfs volume"),
	HARMLESS("volumes.bind", "create_host_path propagation recursive selinux"),
	HARMLESS("volumes.volume", "labels nocopy slot subpath"),
	HARMLESS("swarmbox.run", "relabel"),
	HARMLESS("/volumes", "external labels name x-cluster-spec"),
	HARMLESS("/networks", "attachable driver driver_opts enable_ipv4 enable_ipv6 external "
			      "internal ipam labels name"),
	{ .mapping = NULL },
};

enum needs_class needs_class_of(const char *mapping, struct slice key)
{
	for (const struct needs_row *r = needs_rows; r->mapping; r++) {
		if ((!mapping || strcmp(r->mapping, mapping) == 0) && words_have(r->keys, key))
			return r->class;
	}
	return NEEDS_UNKNOWN;
}

/* A YAML mapping, or a list of mappings, that must still be checked for unknown keys; and the keys
 * that lead to it. */
struct unjudged {
	const char *mapping;
	const struct yaml *node;
};

static void add_unjudged(struct arena *a, struct list *queue, const char *mapping,
			 const struct yaml *node)
{
	const struct needs_row *r = needs_rows;

	while (r->mapping && strcmp(r->mapping, mapping) != 0)
		r++;
	if (!r->mapping || !node)
		return;
	queue->items = arena_grow(a, queue->items, queue->count, sizeof(struct unjudged));
	*LIST_AT(queue, struct unjudged, queue->count++) = (struct unjudged){ mapping, node };
}

/* Records each unknown key of the compose file as a host-dependent setting. Its value is not shown,
 * because it may be a password. */
static void judge_unknown_keys(struct finding *f)
{
	struct arena *a = f->arena;
	struct list queue = { 0 };

	add_unjudged(a, &queue, "", f->service->keys);
	for (uint32_t i = 0; i < queue.count; i++) {
		const struct unjudged at = *LIST_AT(&queue, struct unjudged, i);

		for (const struct yaml *e = at.node->first; e; e = e->next) {
			const char *path =
				arena_printf(a, "%s%s%.*s", at.mapping, *at.mapping ? "." : "",
					     SLICE_SHOWN(e->key));

			if (at.node->type == YAML_LIST)
				add_unjudged(a, &queue, at.mapping, e);
			else if (needs_class_of(at.mapping, e->key) != NEEDS_UNKNOWN)
				add_unjudged(a, &queue, path, e);
			else if (!slice_has_prefix(e->key, "x-"))
				need_host(f, path, "...");
			for (const struct yaml *n = e->type == YAML_MAP ? e->first : NULL; n;
			     n = n->next)
				add_unjudged(a, &queue, arena_printf(a, "%s.*", path), n);
		}
	}
}

static void judge_container(struct finding *f)
{
	for (const struct needs_row *r = needs_rows; r->mapping; r++) {
		if (r->judge)
			r->judge(f);
	}
}

/* Records the host-dependent settings of the pre_start steps. Their mounts are already in the
 * service's list. */
static void judge_steps(struct finding *f)
{
	const struct list *steps = &f->service->hooks.at[HOOK_PRE_START];

	for (uint32_t i = 0; i < steps->count; i++) {
		struct hook step = *LIST_AT(steps, struct hook, i);
		struct service_spec spec = *f->spec;
		struct finding own = *f;

		step.privileged = 0; /* judge_hooks has recorded this setting */
		spec.task_template = pre_start_spec(f->arena, &f->spec->task_template, &step);
		own.spec = &spec;
		own.container = spec.task_template.container_spec;
		if (own.container)
			judge_container(&own);
		f->needs = own.needs;
	}
}

struct list needs_find(struct arena *a, const struct needs_project *project,
		       const struct needs_service *service)
{
	const struct service_spec *spec = service->spec;
	struct finding f = { a, project, service, spec, spec->task_template.container_spec, { 0 } };

	judge_container(&f);
	judge_steps(&f);
	judge_unknown_keys(&f);
	return f.needs;
}
