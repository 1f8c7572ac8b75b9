/* Each key of the Compose Specification does what the specification says, or gives a warning or an
 * error that names it. */
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "stack_render.h"
#include "unit.h"

/* Files with a place for one more key. */
static const struct {
	const char *name, *before, *after;
} places[] = {
	{ "top", "services: {web: {image: i}}\n", "" },
	{ "volume", "services: {web: {image: i, volumes: [\"v:/v\"]}}\nvolumes: {v: {", "}}" },
	{ "secret", "services: {web: {image: i, secrets: [s]}}\nsecrets: {s: {", "}}" },
	{ "config", "services: {web: {image: i, configs: [c]}}\nconfigs: {c: {", "}}" },
	{ "service", "services: {other: {image: o}, web: {image: i, ",
	  "}}\nvolumes: {v: }\nsecrets: {s: {file: web.env}}\nconfigs: {c: {file: web.env}}" },
	{ "deploy", "services: {web: {image: i, deploy: {", "}}}" },
};

#define IGNORED(key, value) { "service", key ": " value, "\"" key "\" is ignored" }
#define OPTION(key, value, label) { "service", key ": " value, "\"swarmbox.run." label "\":" }
#define REFUSED(key, value) { "service", key ": " value, "\"" key "\" restricts" }

/* What a key does: a part of what stack_render writes; "": nothing, without a message. */
static const struct {
	const char *place, *key, *effect;
} keys[] = {
	{ "top", "version: \"3.8\"", "" },
	{ "top", "name: shop", "" },
	{ "top", "include: [last.yml]", "\"Name\":\"S_last\"" },
	{ "top", "include: [sub/a.yml]", "\"Source\":\"/dir/sub/data\"" },
	{ "top", "include: [sub/a.yml]", "\"User\":\"of sub\"" },
	{ "top", "include: [{path: sub/a.yml, env_file: web.env}]", "\"User\":\"as it is\"" },
	{ "top", "include: [{path: sub/a.yml, project_directory: b}]", "\"/dir/b/data\"" },
	{ "top", "version: \"2.4\"", "" },
	{ "top", "models: {m: {model: x}}", "" },
	{ "top", "x-any: {a: b}", "" },
	{ "top", "networks: {default: {name: n}}", "\"Name\":\"n\"" },
	{ "top", "networks: {default: {driver: bridge}}",
	  "\"bridge\" is ignored: a stack's networks are overlay networks" },
	{ "top", "networks: {default: {driver_opts: {x-a: b}}}", "\"Options\":{\"x-a\":\"b\"}" },
	{ "top", "networks: {default: {ipam: {driver: d}}}", "\"Driver\":\"d\"}" },
	{ "top", "networks: {default: {ipam: {options: {x-a: b}}}}", "{\"x-a\":\"b\"}}" },
	{ "top", "networks: {default: {ipam: {config: [{subnet: 10.5.0.0/24}]}}}",
	  "\"Config\":[{\"Subnet\":\"10.5.0.0/24\"}]}" },
	{ "top", "networks: {default: {ipam: {config: [{subnet: 10.5.0.0/24,"
	  " gateway: 10.5.0.9}]}}}",
	  "\"Config\":[{\"Subnet\":\"10.5.0.0/24\",\"Gateway\":\"10.5.0.9\"}]}" },
	{ "top", "networks: {default: {ipam: {config: [{ip_range: 10.5.0.0/25}]}}}",
	  "\"ip_range\" is ignored" },
	{ "top", "networks: {default: {ipam: {config: [{aux_addresses: {a: 10.5.0.4}}]}}}",
	  "\"aux_addresses\" is ignored" },
	{ "top", "networks: {default: {external: true}}", "external default" },
	{ "top", "networks: {default: {internal: true}}", "\"Internal\":true" },
	{ "top", "networks: {default: {attachable: true}}", "\"Attachable\":true" },
	{ "top", "networks: {default: {enable_ipv4: false}}", "\"enable_ipv4\" restricts" },
	{ "top", "networks: {default: {enable_ipv6: true}}", "\"EnableIPv6\":true" },
	{ "top", "networks: {default: {labels: {a: b}}}", "\"a\":\"b\"" },
	{ "volume", "name: other", "\"Source\":\"other\"" },
	{ "volume", "driver: d",
	  "\"com.docker.stack.namespace\":\"S\"},\"DriverConfig\":{\"Name\":\"d\"}}" },
	{ "volume", "driver_opts: {a: b}",
	  "\"com.docker.stack.namespace\":\"S\"},\"DriverConfig\":{\"Options\":{\"a\":\"b\"}}}" },
	{ "volume", "external: true", "\"Source\":\"v\",\"Target\":\"/v\",\"VolumeOptions\":{}" },
	{ "volume", "labels: {a: b}", "\"a\":\"b\"" },
	{ "secret", "name: other, file: web.env", "secret {\"Name\":\"other\"" },
	{ "secret", "environment: TAG",
	  "secret {\"Name\":\"S_s\",\"Labels\":{\"com.docker.stack.namespace\":\"S\"},"
	  "\"Data\":\"MS4y\"}" },
	{ "secret", "file: web.env", "\"Data\":\"IyBhIGNvbW1lbnQK" },
	{ "secret", "external: true",
	  "external secret {\"Name\":\"s\",\"Labels\":{\"com.docker.stack.namespace\":\"S\"}}" },
	{ "secret", "labels: {a: b}, file: web.env", "\"Labels\":{\"a\":\"b\"" },
	{ "secret", "driver: d",
	  "driver: the swarm stores its secrets itself" },
	{ "secret", "driver_opts: {a: b}",
	  "driver_opts: the swarm stores its secrets itself" },
	{ "secret", "template_driver: golang, file: web.env",
	  "\"Templating\":{\"Name\":\"golang\"}" },
	{ "config", "name: other, content: x",
	  "config {\"Name\":\"other\",\"Labels\":{\"com.docker.stack.namespace\":\"S\"},"
	  "\"Data\":\"eA==\"}" },
	{ "config", "content: \"$TAG\"",
	  "config {\"Name\":\"S_c\",\"Labels\":{\"com.docker.stack.namespace\":\"S\"},"
	  "\"Data\":\"MS4y\"}" },
	{ "config", "environment: TAG",
	  "config {\"Name\":\"S_c\",\"Labels\":{\"com.docker.stack.namespace\":\"S\"},"
	  "\"Data\":\"MS4y\"}" },
	{ "config", "file: web.env", "\"Data\":\"IyBhIGNvbW1lbnQK" },
	{ "config", "external: true",
	  "external config {\"Name\":\"c\",\"Labels\":{\"com.docker.stack.namespace\":\"S\"}}" },
	{ "config", "labels: {a: b}, content: x",
	  "config {\"Name\":\"S_c\",\"Labels\":{\"a\":\"b\","
	  "\"com.docker.stack.namespace\":\"S\"},\"Data\":\"eA==\"}" },
	{ "config", "template_driver: golang, content: x", "\"Templating\":{\"Name\":\"golang\"}" },
	IGNORED("develop", "{watch: []}"),
	OPTION("annotations", "{a: b}", "annotation"),
	IGNORED("attach", "false"),
	IGNORED("build", "."),
	OPTION("blkio_config", "{weight: 1}", "blkio-weight"),
	{ "service", "cap_add: [NET_ADMIN]", "\"CapabilityAdd\":[\"CAP_NET_ADMIN\"]}" },
	{ "service", "cap_drop: [CHOWN]", "\"CapabilityDrop\":[\"CAP_CHOWN\"]}" },
	IGNORED("cgroup", "host"),
	OPTION("cgroup_parent", "x", "cgroup-parent"),
	{ "service", "command: a b", "\"Args\":[\"a\",\"b\"]" },
	{ "service", "container_name: x", "\"container_name\" is deprecated and ignored" },
	{ "service", "cpu_count: 1",
	  "\"cpu_count\" is ignored: use deploy.resources.limits.cpus" },
	{ "service", "cpu_percent: 1",
	  "\"cpu_percent\" is ignored: use deploy.resources.limits.cpus" },
	OPTION("cpu_shares", "1", "cpu-shares"),
	OPTION("cpu_quota", "1", "cpu-quota"),
	{ "service", "cpu_period: 1", "\"cpu_period\" is ignored: stacks apply it only with" },
	{ "service", "cpu_rt_period: 1",
	  "\"cpu_rt_period\" is ignored: use deploy.resources.limits.cpus" },
	{ "service", "cpu_rt_runtime: 1",
	  "\"cpu_rt_runtime\" is ignored: use deploy.resources.limits.cpus" },
	{ "service", "cpus: 1", "\"Limits\":{\"NanoCPUs\":1000000000}" },
	OPTION("cpuset", "\"1\"", "cpuset-cpus"),
	{ "service", "credential_spec: {file: x}",
	  "\"credential_spec\" is not supported yet and ignored" },
	{ "service", "depends_on: [other]", "S_web starts after S_other" },
	{ "service", "depends_on: {other: {condition: service_completed_successfully}}",
	  "S_web starts after S_other:completed" },
	{ "service", "depends_on: {other: {condition: service_completed_successfully}}",
	  "\"Condition\":\"on-failure\"" },
	{ "service", "depends_on: {other: {restart: true}}",
	  "\"restart\" is ignored: tasks do not restart with the service that they depend on" },
	{ "service", "depends_on: {gone: {required: false}}", "" },
	IGNORED("device_cgroup_rules", "[a]"),
	IGNORED("devices", "[\"/dev/a\"]"),
	{ "service", "dns: 192.0.2.1", "\"DNSConfig\":{\"Nameservers\":[\"192.0.2.1\"]}}" },
	{ "service", "dns_opt: [a]", "\"DNSConfig\":{\"Options\":[\"a\"]}}" },
	{ "service", "dns_search: a", "\"DNSConfig\":{\"Search\":[\"a\"]}}" },
	IGNORED("domainname", "a"),
	{ "service", "entrypoint: a b", "\"Command\":[\"a\",\"b\"]" },
	{ "service", "env_file: web.env",
	  "\"Env\":[\"BOTH=file\",\"FROM_FILE=one two # not a comment\","
	  "\"QUOTED=\\\"as it is\\\"\",\"TAG=1.2\"]" },
	{ "service", "env_file: [{path: web.env, format: raw}]",
	  "\"Env\":[\"BOTH=file\",\"FROM_FILE=one two # not a comment\","
	  "\"QUOTED=\\\"as it is\\\"\",\"TAG=1.2\"]" },
	{ "service", "env_file: [{path: gone, required: false}]", "" },
	{ "service", "label_file: web.env, labels: [BOTH=b]", "{\"BOTH\":\"b\",\"FROM_FILE\":" },
	{ "service", "environment: {A: true}", "\"Env\":[\"A=true\"]" },
	{ "service", "extra_hosts: {a: [192.0.2.1, \"::1\"]}", "[\"192.0.2.1 a\",\"::1 a\"]" },
	{ "service", "ports: [{target: 80, published: 81-90, x-a: b}]", "\"PublishedPort\":81" },
	{ "service", "extends: {service: sub, file: sub/a.yml}", "\"Source\":\"/dir/sub/data\"" },
	{ "service", "environment: {A: b}", "\"Env\":[\"A=b\"]" },
	{ "service", "expose: [\"80\"]", "\"expose\" is deprecated and ignored" },
	{ "service", "extends: {service: base, file: other.yml}",
	  "\"Hostname\":\"h\",\"User\":\"u\"" },
	{ "service", "provider: {type: x}", "\"provider\" is ignored" },
	IGNORED("external_links", "[a]"),
	{ "service", "extra_hosts: [\"a=192.0.2.1\"]", "\"Hosts\":[\"192.0.2.1 a\"]}" },
	IGNORED("gpus", "all"),
	{ "service", "group_add: [a]", "\"Groups\":[\"a\"]" },
	{ "service", "healthcheck: {disable: true}", "\"Healthcheck\":{\"Test\":[\"NONE\"]}}" },
	{ "service", "healthcheck: {test: x}",
	  "\"Healthcheck\":{\"Test\":[\"CMD-SHELL\",\"x\"]}}" },
	{ "service", "healthcheck: {interval: 3s}", "\"Healthcheck\":{\"Interval\":3000000000}}" },
	{ "service", "healthcheck: {timeout: 3s}", "\"Healthcheck\":{\"Timeout\":3000000000}}" },
	{ "service", "healthcheck: {retries: 3}", "\"Healthcheck\":{\"Retries\":3}}" },
	{ "service", "healthcheck: {start_period: 3s}",
	  "\"Healthcheck\":{\"StartPeriod\":3000000000}}" },
	{ "service", "healthcheck: {start_interval: 3s}",
	  "\"Healthcheck\":{\"StartInterval\":3000000000}}" },
	{ "service", "hostname: a", "\"Hostname\":\"a\"" },
	{ "service", "init: true", "\"Init\":true}" },
	IGNORED("ipc", "host"),
	{ "service", "isolation: default", "\"Isolation\":\"default\"}" },
	{ "service", "labels: {a: b}", "\"a\":\"b\"" },
	IGNORED("links", "[other]"),
	{ "service", "logging: {driver: a}", "\"LogDriver\":{\"Name\":\"a\"}" },
	{ "service", "logging: {options: {a: b}}", "\"LogDriver\":{\"Options\":{\"a\":\"b\"}}" },
	IGNORED("mac_address", "a"),
	{ "service", "mem_limit: 1g", "\"Limits\":{\"MemoryBytes\":1073741824}" },
	{ "service", "mem_reservation: 1g", "\"Reservations\":{\"MemoryBytes\":1073741824}" },
	IGNORED("mem_swappiness", "1"),
	{ "service", "memswap_limit: 1g, mem_limit: 1g", "\"SwapBytes\":0" },
	{ "service", "network_mode: bridge", "[{\"Target\":\"bridge\"}]" },
	IGNORED("models", "[m]"),
	{ "service", "networks: [default]", "" },
	{ "service", "networks: {default: {aliases: [a]}}", "\"Aliases\":[\"a\"" },
	{ "service", "networks: {default: {driver_opts: {x-a: b}}}",
	  "\"Aliases\":[\"web\"],\"DriverOpts\":{\"x-a\":\"b\"}}" },
	{ "service", "networks: {default: {interface_name: a}}", "\"interface_name\" is ignored" },
	{ "service", "networks: {default: {ipv4_address: a}}", "\"ipv4_address\" is ignored" },
	{ "service", "networks: {default: {ipv6_address: a}}", "\"ipv6_address\" is ignored" },
	{ "service", "networks: {default: {link_local_ips: [a]}}",
	  "\"link_local_ips\" is ignored" },
	{ "service", "networks: {default: {mac_address: a}}", "\"mac_address\" is ignored" },
	{ "service", "networks: {default: {priority: 1}}", "\"priority\" is ignored" },
	{ "service", "networks: {default: {gw_priority: 1}}", "\"gw_priority\" is ignored" },
	IGNORED("oom_kill_disable", "true"),
	{ "service", "oom_score_adj: 5", "\"OomScoreAdj\":5}" },
	IGNORED("pid", "host"),
	{ "service", "pids_limit: 1", "\"Limits\":{\"Pids\":1}" },
	IGNORED("platform", "linux/arm64"),
	{ "service", "ports: [\"127.0.0.1:80:81/udp\"]",
	  "\"PublishMode\":\"ingress\",\"HostIP\":\"127.0.0.1\"}" },
	{ "service", "ports: [{target: 80, published: \"81\", protocol: udp, mode: host}]",
	  "\"Mode\":\"vip\",\"Ports\":[{\"Protocol\":\"udp\",\"TargetPort\":80,"
	  "\"PublishedPort\":81,\"PublishMode\":\"host\"}]}" },
	{ "service", "ports: [{target: 80, name: a}]", "\"name\" is ignored" },
	{ "service", "ports: [{target: 80, host_ip: \"::1\", mode: host}]", "\"HostIP\":\"::1\"" },
	{ "service", "ports: [\"[::1]:80:81\"]", "\"PublishMode\":\"ingress\",\"HostIP\":\"::1\"" },
	{ "service", "ports: [{target: 80, app_protocol: a}]", "\"app_protocol\" is ignored" },
	REFUSED("post_start", "[{command: a}]"),
	IGNORED("pre_stop", "[{command: a}]"),
	IGNORED("privileged", "true"),
	IGNORED("pull_policy", "always"),
	IGNORED("pull_refresh_after", "1d"),
	{ "service", "read_only: true", "\"ReadOnly\":true}" },
	{ "service", "restart: on-failure:3",
	  "\"RestartPolicy\":{\"Condition\":\"on-failure\",\"MaxAttempts\":3}" },
	OPTION("runtime", "a", "runtime"),
	{ "service", "scale: 2", "\"Replicas\":2" },
	OPTION("security_opt", "[apparmor=a]", "security-opt"),
	IGNORED("shm_size", "1g"),
	{ "service", "secrets: [s]",
	  "\"Secrets\":[{\"File\":{\"Name\":\"s\",\"UID\":\"0\",\"GID\":\"0\",\"Mode\":292},"
	  "\"SecretName\":\"S_s\"}]}" },
	{ "service", "secrets: [{source: s, target: t, uid: \"1\", gid: \"2\", mode: 0400}]",
	  "\"Secrets\":[{\"File\":{\"Name\":\"t\",\"UID\":\"1\",\"GID\":\"2\",\"Mode\":256},"
	  "\"SecretName\":\"S_s\"}]}" },
	{ "service", "configs: [c]",
	  "\"Configs\":[{\"File\":{\"Name\":\"c\",\"UID\":\"0\",\"GID\":\"0\",\"Mode\":292},"
	  "\"ConfigName\":\"S_c\"}]}" },
	{ "service", "configs: [{source: c, target: t, uid: \"1\", gid: \"2\", mode: 0400}]",
	  "\"Configs\":[{\"File\":{\"Name\":\"t\",\"UID\":\"1\",\"GID\":\"2\",\"Mode\":256},"
	  "\"ConfigName\":\"S_c\"}]}" },
	{ "service", "sysctls: {a: 1}", "\"Sysctls\":{\"a\":\"1\"}}" },
	{ "service", "stdin_open: true", "\"OpenStdin\":true}" },
	{ "service", "stop_grace_period: 3s", "\"StopGracePeriod\":3000000000}" },
	{ "service", "stop_signal: INT", "\"StopSignal\":\"INT\"}" },
	OPTION("storage_opt", "{size: 1g}", "storage-opt"),
	OPTION("tmpfs", "/a", "tmpfs"),
	OPTION("umask", "027", "umask"),
	{ "service", "tty: true", "\"TTY\":true}" },
	{ "service", "ulimits: {nofile: 5}",
	  "\"Ulimits\":[{\"Name\":\"nofile\",\"Hard\":5,\"Soft\":5}]}" },
	{ "service", "ulimits: {nofile: {soft: 5, hard: 6}}",
	  "\"Ulimits\":[{\"Name\":\"nofile\",\"Hard\":6,\"Soft\":5}]}" },
	IGNORED("use_api_socket", "true"),
	{ "service", "user: me", "\"User\":\"me\"" },
	IGNORED("uts", "host"),
	IGNORED("userns_mode", "host"),
	{ "service", "volumes: [\"v:/a:ro\"]",
	  "{\"Type\":\"volume\",\"Source\":\"S_v\",\"Target\":\"/a\",\"ReadOnly\":true,"
	  "\"VolumeOptions\":{\"Labels\":{\"com.docker.stack.namespace\":\"S\"}}}]" },
	{ "service", "volumes: [{type: bind, source: ., target: /a, read_only: true}]",
	  "{\"Type\":\"bind\",\"Source\":\"/dir\",\"Target\":\"/a\",\"ReadOnly\":true}]" },
	{ "service", "volumes: [{type: volume, target: /a, consistency: cached}]",
	  "\"Consistency\":\"cached\"" },
	{ "service", "volumes: [{type: bind, source: ., target: /a,"
	  " bind: {propagation: shared}}]",
	  "{\"Type\":\"bind\",\"Source\":\"/dir\",\"Target\":\"/a\","
	  "\"BindOptions\":{\"Propagation\":\"shared\"}}]" },
	{ "service", "volumes: [{type: bind, source: ., target: /a,"
	  " bind: {create_host_path: true}}]",
	  "\"create_host_path\" is ignored" },
	{ "service", "volumes: [{type: bind, source: ., target: /a,"
	  " bind: {recursive: disabled}}]",
	  "\"NonRecursive\":true" },
	{ "service", "volumes: [{type: bind, source: ., target: /a, bind: {selinux: z}}]",
	  "\"selinux\" is ignored" },
	{ "service", "volumes: [{type: volume, source: v, target: /a, volume: {labels: {a: b}}}]",
	  "\"labels\" is ignored" },
	{ "service", "volumes: [{type: volume, source: v, target: /a, volume: {nocopy: true}}]",
	  "{\"Type\":\"volume\",\"Source\":\"S_v\",\"Target\":\"/a\","
	  "\"VolumeOptions\":{\"NoCopy\":true,"
	  "\"Labels\":{\"com.docker.stack.namespace\":\"S\"}}}]" },
	{ "service", "volumes: [{type: volume, source: v, target: /a, volume: {subpath: a}}]",
	  "{\"Type\":\"volume\",\"Source\":\"S_v\",\"Target\":\"/a\","
	  "\"VolumeOptions\":{\"Labels\":{\"com.docker.stack.namespace\":\"S\"},"
	  "\"Subpath\":\"a\"}}]" },
	{ "service", "volumes: [{type: tmpfs, target: /a, tmpfs: {size: 1m}}]",
	  "\"TmpfsOptions\":{\"SizeBytes\":1048576}" },
	{ "service", "volumes: [{type: tmpfs, target: /a, tmpfs: {mode: 0700}}]",
	  "\"TmpfsOptions\":{\"Mode\":448}" },
	{ "service", "volumes: [{type: image, source: i, target: /a, image: {subpath: a}}]",
	  "\"image\" is not volume, bind or tmpfs" },
	{ "service", "volumes_from: [other]",
	  "\"volumes_from\" is ignored: name the volume in both services" },
	{ "service", "working_dir: /a", "\"Dir\":\"/a\"" },
	{ "deploy", "x-any: 1", "" },
	{ "deploy", "mode: global", "\"Global\"" },
	{ "deploy", "endpoint_mode: dnsrr", "\"Mode\":\"dnsrr\"" },
	{ "deploy", "replicas: 3", "\"Replicas\":3}" },
	{ "deploy", "labels: {a: b}", "\"a\":\"b\"" },
	{ "deploy", "rollback_config: {parallelism: 3, delay: 3s, failure_action: continue,"
	  " monitor: 3s, max_failure_ratio: 0.5, order: start-first}",
	  "\"RollbackConfig\":{\"Parallelism\":3,\"Delay\":3000000000,"
	  "\"FailureAction\":\"continue\",\"Monitor\":3000000000,\"MaxFailureRatio\":0.5" },
	{ "deploy", "update_config: {parallelism: 3, delay: 3s, failure_action: rollback,"
	  " monitor: 3s, max_failure_ratio: 0.5, order: start-first}",
	  "\"UpdateConfig\":{\"Parallelism\":3,\"Delay\":3000000000,"
	  "\"FailureAction\":\"rollback\",\"Monitor\":3000000000,\"MaxFailureRatio\":0.5" },
	{ "deploy", "resources: {limits: {cpus: \"0.5\", memory: 50M, pids: 5}}",
	  "\"Limits\":{\"NanoCPUs\":500000000,\"MemoryBytes\":52428800,\"Pids\":5}}" },
	{ "deploy", "resources: {reservations: {cpus: \"0.5\", memory: 50M}}",
	  "\"Reservations\":{\"NanoCPUs\":500000000,\"MemoryBytes\":52428800}}" },
	{ "deploy", "resources: {reservations: {generic_resources: [{discrete_resource_spec"
	  ": {kind: gpu, value: 2}}]}}",
	  "\"Reservations\":{\"GenericResources\":[{\"DiscreteResourceSpec\":{\"Kind\":\"gp"
	  "u\",\"Value\":2}}]}}" },
	{ "deploy", "resources: {reservations: {devices: [{capabilities: [gpu]}]}}",
	  "\"devices\" is ignored" },
	{ "deploy", "restart_policy: {condition: on-failure, delay: 3s, max_attempts: 3,"
	  " window: 3s}",
	  "\"RestartPolicy\":{\"Condition\":\"on-failure\",\"Delay\":3000000000,"
	  "\"MaxAttempts\":3,\"Window\":3000000000}" },
	{ "deploy", "placement: {constraints: [node.role == manager]}",
	  "\"Constraints\":[\"node.role == manager\"]}" },
	{ "deploy", "placement: {preferences: [{spread: node.labels.a}]}",
	  "\"Preferences\":[{\"Spread\":{\"SpreadDescriptor\":\"node.labels.a\"}}]}" },
	{ "deploy", "placement: {max_replicas_per_node: 3}", "\"MaxReplicas\":3}" },
};

static void render_with_key(size_t place, const char *key, struct buf *out)
{
	struct buf text;

	buf_init(&text, 1 << 16);
	buf_printf(&text, "%s%s%s", places[place].before, key, places[place].after);
	stack_render(buf_slice(&text), out);
	buf_done(&text);
}

TEST(each_key_has_its_effect_or_a_message)
{
	int wrong = 0;

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++) {
		struct buf with, without;
		size_t place = 0;

		while (strcmp(places[place].name, keys[i].place) != 0)
			place++;
		buf_init(&with, 1 << 16);
		buf_init(&without, 1 << 16);
		render_with_key(place, keys[i].key, &with);
		render_with_key(place, "", &without);
		if (*keys[i].effect ? !strstr(buf_str(&with), keys[i].effect) ||
				      strstr(buf_str(&without), keys[i].effect) != NULL :
		    strcmp(buf_str(&with), buf_str(&without)) != 0) {
			printf("%s: %s\n%s", keys[i].place, keys[i].key, buf_str(&with));
			wrong++;
		}
		buf_done(&with);
		buf_done(&without);
	}
	CHECK_INT(wrong, 0);
}
