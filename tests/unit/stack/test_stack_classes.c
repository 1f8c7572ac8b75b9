/* A key that restricts something is applied, or the file is refused. tools/docs checks that each
 * dropped key in the loader's table has a class. This file checks that each key of the
 * specifications has a row in that table. */
#include <string.h>

#include "applets/stack/load/private.h"
#include "stack_render.h"
#include "unit.h"

/* The keys of the Compose Specification and of version 3.13, by their mapping. The list omits the
 * keys below a key that is dropped or refused as a whole, such as `develop`. */
static const struct {
	const char *mapping, *keys;
} specified[] = {
	{ "", "configs include models name networks secrets services version volumes" },
	{ "configs.*", "content environment external file labels name template_driver" },
	{ "configs.*.external", "name" },
	{ "include[]", "env_file path project_directory" },
	{ "networks.*",
	  "attachable driver driver_opts enable_ipv4 enable_ipv6 external internal ipam labels "
	  "name" },
	{ "networks.*.external", "name" },
	{ "networks.*.ipam", "config driver options" },
	{ "networks.*.ipam.config[]", "aux_addresses gateway ip_range subnet" },
	{ "secrets.*", "driver driver_opts environment external file labels name template_driver" },
	{ "secrets.*.external", "name" },
	{ "services.*",
	  "annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent "
	  "cgroupns_mode command configs container_name cpu_count cpu_percent cpu_period "
	  "cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec "
	  "depends_on deploy develop device_cgroup_rules devices dns dns_opt dns_search "
	  "domainname entrypoint env_file environment expose extends external_links extra_hosts "
	  "gpus group_add healthcheck hostname image init ipc isolation label_file labels links "
	  "logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit models "
	  "network_mode networks oom_kill_disable oom_score_adj pid pids_limit platform ports "
	  "post_start pre_stop privileged profiles provider pull_policy pull_refresh_after "
	  "read_only restart runtime scale secrets security_opt shm_size stdin_open "
	  "stop_grace_period stop_signal storage_opt sysctls tmpfs tty ulimits use_api_socket "
	  "user userns_mode uts volumes volumes_from working_dir" },
	{ "services.*.blkio_config",
	  "device_read_bps device_read_iops device_write_bps device_write_iops weight "
	  "weight_device" },
	{ "services.*.blkio_config.device_read_bps[]", "path rate" },
	{ "services.*.blkio_config.device_read_iops[]", "path rate" },
	{ "services.*.blkio_config.device_write_bps[]", "path rate" },
	{ "services.*.blkio_config.device_write_iops[]", "path rate" },
	{ "services.*.blkio_config.weight_device[]", "path weight" },
	{ "services.*.build",
	  "additional_contexts args cache_from cache_to context dockerfile dockerfile_inline "
	  "entitlements extra_hosts isolation labels network no_cache platforms privileged "
	  "provenance pull sbom secrets shm_size ssh tags target ulimits" },
	{ "services.*.build.secrets[]", "gid mode source target uid" },
	{ "services.*.build.ulimits.*", "hard soft" },
	{ "services.*.configs[]", "gid mode source target uid" },
	{ "services.*.depends_on.*", "condition required restart" },
	{ "services.*.deploy",
	  "endpoint_mode labels mode placement replicas resources restart_policy "
	  "rollback_config update_config" },
	{ "services.*.deploy.placement", "constraints max_replicas_per_node preferences" },
	{ "services.*.deploy.placement.preferences[]", "spread" },
	{ "services.*.deploy.resources", "limits reservations" },
	{ "services.*.deploy.resources.limits", "cpus memory pids" },
	{ "services.*.deploy.resources.reservations", "cpus devices generic_resources memory" },
	{ "services.*.deploy.resources.reservations.devices[]",
	  "capabilities count device_ids driver options" },
	{ "services.*.deploy.resources.reservations.generic_resources[]",
	  "discrete_resource_spec" },
	{ "services.*.deploy.resources.reservations.generic_resources[].discrete_resource_spec",
	  "kind value" },
	{ "services.*.deploy.restart_policy", "condition delay max_attempts window" },
	{ "services.*.deploy.rollback_config",
	  "delay failure_action max_failure_ratio monitor order parallelism" },
	{ "services.*.deploy.update_config",
	  "delay failure_action max_failure_ratio monitor order parallelism" },
	{ "services.*.devices[]", "permissions source target" },
	{ "services.*.env_file[]", "format path required" },
	{ "services.*.extends", "file service" },
	{ "services.*.gpus[]", "capabilities count device_ids driver options" },
	{ "services.*.healthcheck",
	  "disable interval retries start_interval start_period test timeout" },
	{ "services.*.logging", "driver options" },
	{ "services.*.networks.*",
	  "aliases driver_opts gw_priority interface_name ipv4_address ipv6_address "
	  "link_local_ips mac_address priority" },
	{ "services.*.ports[]", "app_protocol host_ip mode name protocol published target" },
	{ "services.*.post_start[]", "command environment privileged user working_dir" },
	{ "services.*.pre_stop[]", "command environment privileged user working_dir" },
	{ "services.*.secrets[]", "gid mode source target uid" },
	{ "services.*.ulimits.*", "hard soft" },
	{ "services.*.volumes[]",
	  "bind consistency image read_only source target tmpfs type volume" },
	{ "services.*.volumes[].bind", "create_host_path propagation recursive selinux" },
	{ "services.*.volumes[].tmpfs", "mode size" },
	{ "services.*.volumes[].volume", "labels nocopy subpath" },
	{ "volumes.*", "driver driver_opts external labels name x-cluster-spec" },
	{ "volumes.*.external", "name" },
};

/* Returns the further keys that a mapping needs after the planted key, so that the loader reads
 * it. */
static const char *rest_of_mapping(struct slice step)
{
	if (slice_is(step, "bind"))
		return ", type: bind";
	if (slice_is(step, "tmpfs"))
		return ", type: tmpfs";
	return slice_is(step, "volume") ? ", type: volume" : "";
}

/* Returns a file with the key in that mapping. */
static const char *plant_key(struct arena *a, const char *mapping, struct slice key)
{
	const char *before = "{";
	const char *after = "}";

	for (struct slice rest = slice_of(mapping); rest.len;) {
		struct slice step = slice_cut(&rest, '.');
		const bool is_list = slice_find(step, '[') < step.len;

		step.len = slice_find(step, '[');
		before = arena_printf(a, "%s%s: %s{", before,
				      slice_is(step, "*") ? "n" : arena_str(a, step),
				      is_list ? "[" : "");
		after = arena_printf(a, "}%s%s%s", is_list ? "]" : "", rest_of_mapping(step),
				     after);
	}
	return arena_printf(a, "%s%.*s: n%s", before, SLICE_ARGS(key), after);
}

/* Returns true if the loader reaches the key, and has no row for it. */
static bool is_unknown_key(struct arena *a, const char *mapping, struct slice key)
{
	const char *file = plant_key(a, mapping, key);
	const char *wanted = arena_printf(a, "unknown key \"%.*s\"", SLICE_ARGS(key));
	const char *over = "services: {n: {image: i}}";
	struct buf out;

	if (strstr(mapping, "ulimits.*") && slice_is(key, "planted"))
		file = plant_key(a, mapping, SLICE("soft: 1, hard: 1, planted"));
	/* Compose reads only the secrets and configs that a service uses. */
	if (slice_has_prefix(slice_of(mapping), "secrets"))
		over = "services: {n: {image: i, secrets: [n]}}";
	if (slice_has_prefix(slice_of(mapping), "configs"))
		over = "services: {n: {image: i, configs: [n]}}";
	buf_init(&out, 1 << 16);
	stack_render_as(DIALECT_COMPOSE, slice_of(file), slice_of(over), &out);
	const bool is_unknown = strstr(buf_str(&out), wanted) != NULL;

	buf_done(&out);
	return is_unknown;
}

TEST(each_key_of_the_specifications_has_a_row_and_no_other_key_passes)
{
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(specified) / sizeof(*specified); i++) {
		const char *mapping = specified[i].mapping;

		CHECK_STR(is_unknown_key(&a, mapping, SLICE("planted")) ? "" : mapping, "");
		for (struct slice rest = slice_of(specified[i].keys); rest.len;) {
			const struct slice key = slice_cut(&rest, ' ');

			CHECK_STR(is_unknown_key(&a, mapping, key) ? arena_str(&a, key) : "", "");
		}
	}
	arena_done(&a);
}

TEST(each_dropped_key_of_a_service_has_a_class_and_a_key_without_one_restricts)
{
	for (const struct key *row = service_keys; row->name; row++) {
		if (row->use.support != SUPPORT_LOAD)
			CHECK_STR(row->use.class.effect == EFFECT_UNKNOWN ? row->name : "", "");
	}
	CHECK(key_class_restricts(&(struct key_class){ 0 }, SLICE("false")));
}

#define WEB(keys)      "services: {web: {image: i, " keys "}}\n"
#define NETWORK(keys)  WEB("") "networks: {default: {" keys "}}"
#define BRIDGE(option) NETWORK("driver_opts: {com.docker.network.bridge." option "}")

enum verdict { DEPLOYS, STACK_REFUSES, BOTH_REFUSE };

static const struct {
	const char *file;
	enum verdict verdict;
} verdicts[] = {
	{ WEB("security_opt: [no-new-privileges]"), DEPLOYS },
	{ WEB("security_opt: [\"seccomp:unconfined\", \"apparmor=mine\"]"), DEPLOYS },
	{ WEB("security_opt: [\"seccomp:unconfined\", \"no-new-privileges:false\"]"), DEPLOYS },
	{ WEB("security_opt: []"), DEPLOYS },
	{ WEB("network_mode: none"), DEPLOYS },
	{ WEB("network_mode: bridge"), DEPLOYS },
	{ WEB("network_mode: \"container:other\""), STACK_REFUSES },
	{ WEB("network_mode: host"), DEPLOYS },
	{ WEB("network_mode: $EMPTY"), DEPLOYS },
	{ WEB("userns_mode: auto"), DEPLOYS },
	{ WEB("userns_mode: host"), DEPLOYS },
	{ WEB("privileged: false, pid: host, devices: [/dev/a]"), DEPLOYS },
	{ WEB("ipc: none"), DEPLOYS },
	{ WEB("ipc: private"), DEPLOYS },
	{ WEB("cgroup: private"), DEPLOYS },
	{ WEB("cgroupns_mode: private"), BOTH_REFUSE },
	{ WEB("runtime: runsc"), DEPLOYS },
	{ WEB("runtime: nvidia"), DEPLOYS },
	{ WEB("shm_size: 63m"), DEPLOYS },
	{ WEB("shm_size: 64mb"), DEPLOYS },
	{ WEB("cpu_shares: 512"), DEPLOYS },
	{ WEB("cpu_shares: 2048, cpu_quota: -1, memswap_limit: -1, storage_opt: {}"), DEPLOYS },
	{ WEB("cpuset: \"0\""), DEPLOYS },
	{ WEB("pull_policy: never"), STACK_REFUSES },
	{ WEB("pull_policy: every_12h"), DEPLOYS },
	{ WEB("isolation: hyperv"), BOTH_REFUSE },
	{ WEB("volume_driver: crypt"), BOTH_REFUSE },
	{ WEB("volumes: [\"/a:/b:cached,noexec\"]"), BOTH_REFUSE },
	{ WEB("volumes: [\"/a:/b:readonly\"]"), BOTH_REFUSE },
	{ WEB("volumes: [\"/a:/b:ro,cached,\"]"), DEPLOYS },
	{ WEB("mem_limit: 64m, deploy: {resources: {limits: {memory: 1g}}}"), BOTH_REFUSE },
	{ WEB("pids_limit: 9, deploy: {resources: {limits: {pids: -1}}}"), BOTH_REFUSE },
	{ WEB("cpus: 2, mem_limit: 64m, deploy: {resources: {limits: {cpus: 1}}}"), DEPLOYS },
	{ WEB("networks: {default: {driver_opts: {mine: 1}}}"), BOTH_REFUSE },
	{ WEB("x-mine: 1") "---\n", DEPLOYS },
	{ WEB("") "---\nservices: {web: {read_only: true}}", STACK_REFUSES },
	{ NETWORK("enable_ipv4: No"), BOTH_REFUSE },
	{ NETWORK("enable_ipv4: Yes"), DEPLOYS },
	{ NETWORK("external: true, internal: true"), BOTH_REFUSE },
	{ NETWORK("external: true, internal: false"), DEPLOYS },
	{ NETWORK("external: true, driver_opts: {encrypted: \"\"}"), BOTH_REFUSE },
	{ NETWORK("driver_opts: {mine: \"\"}"), BOTH_REFUSE },
	{ NETWORK("driver_opts: {x-mine: 1, encrypted: \"\"}"), DEPLOYS },
	{ NETWORK("ipam: {options: {mine: 1}}"), BOTH_REFUSE },
	{ WEB("") "networks: {unused: {driver_opts: {mine: 1}}}", DEPLOYS },
	{ BRIDGE("enable_icc: \"true\""), DEPLOYS },
	{ BRIDGE("enable_icc: \"false\""), BOTH_REFUSE },
	{ BRIDGE("host_binding_ipv4: 0.0.0.0"), DEPLOYS },
	{ BRIDGE("host_binding_ipv4: 127.0.0.1"), STACK_REFUSES },
	{ BRIDGE("enable_ip_masquerade: \"false\""), BOTH_REFUSE },
	{ BRIDGE("enable_ip_masquerade: True"), DEPLOYS },
	{ BRIDGE("gateway_mode_ipv6: routed"), BOTH_REFUSE },
	{ BRIDGE("gateway_mode_ipv4: nat"), DEPLOYS },
	{ BRIDGE("inhibit_ipv4: 1"), BOTH_REFUSE },
	{ BRIDGE("name: br0"), DEPLOYS },
};

static void check_verdict(enum dialect dialect, const char *file, bool is_refused)
{
	struct buf out;

	buf_init(&out, 1 << 16);
	stack_render_as(dialect, slice_of(file), SLICE(""), &out);
	const bool has_failed = slice_has_prefix(buf_slice(&out), "error F:");
	const bool names_cause = strstr(buf_str(&out), "restrict") != NULL;

	buf_done(&out);
	CHECK_STR(has_failed == is_refused && names_cause == is_refused ? "" : file, "");
}

TEST(a_value_that_restricts_and_would_be_dropped_is_refused)
{
	for (size_t i = 0; i < sizeof(verdicts) / sizeof(*verdicts); i++) {
		check_verdict(DIALECT_STACK, verdicts[i].file, verdicts[i].verdict != DEPLOYS);
		check_verdict(DIALECT_COMPOSE, verdicts[i].file,
			      verdicts[i].verdict == BOTH_REFUSE);
	}
}

static void check_rendered(enum dialect dialect, const char *file, const char *wanted)
{
	struct buf out;

	buf_init(&out, 1 << 16);
	stack_render_as(dialect, slice_of(file), SLICE(""), &out);
	CHECK_STR(strstr(buf_str(&out), wanted) ? wanted : buf_str(&out), wanted);
	buf_done(&out);
}

TEST(a_stack_applies_the_values_that_restrict)
{
	static const char *const cases[][2] = {
		{ WEB("security_opt: [\"seccomp:unconfined\", \"no-new-privileges:true\"]"),
		  "run.security-opt\":\"no-new-privileges:true\"" },
		{ WEB("security_opt: [\"seccomp:unconfined\", apparmor=mine]"),
		  "\"seccomp:unconfined\" is ignored" },
		{ WEB("network_mode: none"), "\"Networks\":[{\"Target\":\"none\"}]" },
		{ WEB("network_mode: host"), "\"Target\":\"S_default\"" },
		{ WEB("mem_limit: 8m, memswap_limit: 8m"), "\"SwapBytes\":0" },
		{ WEB("blkio_config: {weight: 10}"), "run.blkio-weight\":\"10\"" },
		{ WEB("cpu_quota: 5000, cpu_period: 50000"),
		  "cpu-period\":\"50000\",\"swarmbox.run.cpu-quota\":\"5000\"" },
		{ WEB("cpu_period: 50000, cpus: 1"), "\"cpu_period\" is ignored" },
		{ WEB("cpu_shares: 512"), "run.cpu-shares\":\"512\"" },
		{ WEB("cpuset: \"0\""), "run.cpuset-cpus\":\"0\"" },
		{ WEB("annotations: {a: b}"), "run.annotation\":\"a=b\"" },
		{ WEB("cgroup_parent: small"), "run.cgroup-parent\":\"small\"" },
		{ WEB("storage_opt: {size: 1g}"), "run.storage-opt\":\"size=1g\"" },
		{ WEB("tmpfs: /run"), "run.tmpfs\":\"/run\"" },
		{ WEB("umask: \"027\""), "run.umask\":\"0027\"" },
		{ WEB("cgroup: private"), "run.cgroupns\":\"private\"" },
		{ WEB("userns_mode: auto"), "run.userns\":\"auto\"" },
		{ WEB("ipc: none"), "run.ipc\":\"none\"" },
		{ WEB("ipc: host"), "\"ipc\" is ignored" },
		{ WEB("runtime: runsc"), "run.runtime\":\"runsc\"" },
		{ WEB("shm_size: 1m"), "run.shm-size\":\"1m\"" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		check_rendered(DIALECT_STACK, cases[i][0], cases[i][1]);
}

TEST(a_macvlan_network_cannot_be_encrypted)
{
	check_verdict(DIALECT_COMPOSE,
		      NETWORK("driver: macvlan, driver_opts: {parent: eth0, encrypted: \"\"}"),
		      true);
}

TEST(a_stacks_bridge_network_keeps_its_encryption)
{
	check_rendered(DIALECT_STACK, NETWORK("driver: bridge, driver_opts: {encrypted: \"\"}"),
		       "\"Options\":{\"encrypted\":\"\"}");
}

TEST(a_projects_documents_merge_like_files)
{
	check_rendered(DIALECT_COMPOSE,
		       "services: {web: {image: i, ports: [\"80:80\"]}}\n---\n---\n"
		       "services: {web: {ports: !override [\"127.0.0.1:80:80\"]}}",
		       "\"Ports\":[{\"Protocol\":\"tcp\",\"TargetPort\":80,\"PublishedPort\":80,"
		       "\"PublishMode\":\"ingress\",\"HostIP\":\"127.0.0.1\"}]");
	check_rendered(DIALECT_COMPOSE,
		       "x-a: &a {read_only: true}\n" WEB("") "---\nservices: {web: *a}",
		       "\"ReadOnly\":true");
	check_rendered(DIALECT_COMPOSE, "include: [two.yml]", "\"User\":\"second\",");
	check_rendered(DIALECT_COMPOSE, "include: [two.yml]", "\"TTY\":true");
	check_rendered(DIALECT_COMPOSE, WEB("extends: {file: two.yml, service: two}"),
		       "\"User\":\"second\",");
	check_rendered(DIALECT_COMPOSE, WEB("") "---\n[a]", "error F:3:1: a compose file is");
}
