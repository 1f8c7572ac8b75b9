/* What `up` stores of a service's host-dependent settings, and prints about a project's home. */
#include <string.h>

#include "applets/stack/compose/data/binds.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/home_choice.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/data/replica_volumes.h"
#include "applets/stack/compose/up/copy_notice.h"
#include "applets/stack/compose/up/host_networks.h"
#include "applets/stack/deploy/changes.h"
#include "cli_fake.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"
#include "quotes.h"
#include "unit.h"

struct deploying {
	struct cli_fake f;
	struct fake_answer answers[7];
	struct project p;
	struct host host;
	struct up_options options;
	struct errmsg msg;
};

/* The manager has the system's paths and each path that contains "full", and lacks all others. */
static int look_at_full_paths(struct arena *a, const char *path, int follows, struct tar_entry *out,
			      struct errmsg *msg)
{
	(void)a, (void)follows, (void)msg;
	*out = (struct tar_entry){ .kind = TAR_FOLDER };
	return strstr(path, "full") || host_path_is_of_system(path) ? 0 : ERR_NOT_FOUND;
}

static int list_one_file(struct arena *a, const char *path, struct strings *names,
			 struct errmsg *msg)
{
	(void)path, (void)msg;
	*names = strings_with(a, names, "file");
	return 0;
}

static const char *resolve_to_itself(struct arena *a, const char *path)
{
	(void)a;
	return path;
}

static const char *lack_variable(void *context, const char *name)
{
	(void)context, (void)name;
	return NULL;
}

static struct objects list_ready_nodes(struct arena *a)
{
	const char *text = quotes(a, "[{'ID':'n1','Status':{'State':'ready'}},"
				     "{'ID':'n2','Status':{'State':'ready'}}]");
	const struct json *nodes = nullptr;

	(void)json_parse(a, slice_of(text), &nodes, nullptr); /* it is valid */
	return objects_of(a, &node_table, nodes);
}

/* Loads the project "p" for the manager "n1". `volumes` lists the swarm's volumes. */
static void begin_deploying(struct deploying *d, const char *file, const char *volumes)
{
	static const struct compose_edge edge = { .look = look_at_full_paths,
						  .list = list_one_file,
						  .resolve = resolve_to_itself };
	static const struct command up = { .name = "up" };
	const struct stack_source source = { "F", slice_of(file), .dir = "/shop",
					     .dialect = DIALECT_COMPOSE, .env = lack_variable };
	struct arena *a = &d->f.arena;
	struct project *p = &d->p;

	*d = (struct deploying){ .host = { "n1", "h1", .is_here = 1 } };
	cli_fake_init(&d->f, NULL);
	d->f.answers = d->answers;
	d->answers[0] =
		(struct fake_answer){ "GET /swarm/volumes", 200, .body = quotes(a, volumes) };
	d->host.nodes = list_ready_nodes(a);
	d->answers[1] = (struct fake_answer){ "GET /nodes", 200, .body = "[]" };
	d->answers[2] = (struct fake_answer){
		"GET /networks", 200,
		.body = quotes(
			a, "[{'Name':'br','Driver':'bridge'},{'Name':'lan','Driver':'macvlan'}]")
	};
	d->answers[3] = (struct fake_answer){ "GET /swarm/projects/", 404, .body = "{}" };
	d->f.cli.command = &up;
	*p = (struct project){ &d->f.cli, &edge, "p", .folder = "/shop" };
	(void)stack_load(a, "p", &source, &p->stack, &d->msg); /* an error shows in d->msg */
	CHECK_STR(d->msg.text, "");
	p->count = p->stack.details.count;
	p->declared = arena_array(a, p->count + 1, sizeof(*p->declared));
	for (uint32_t i = 0; i < p->count; i++) {
		struct service_spec *spec = LIST_AT(&p->stack.services, struct service_spec, i);

		p->declared[i] = (struct declared_service){
			spec, spec->task_template.container_spec,
			LIST_AT(&p->stack.details, struct stack_service, i), .is_chosen = 1
		};
	}
}

/* Takes the steps of up_check that decide about a service's place. */
static void label_project(struct deploying *d)
{
	struct release_plan r = { &d->p, &d->host, .options = &d->options };

	CHECK_INT(project_record_read(&r, &d->msg), 0);
	replica_volumes_gather(&r, &(struct list){ 0 });
	data_nodes_locate(&r);
	CHECK_INT(home_choice_ask(&r, &d->msg), 0);
	CHECK_INT(binds_prepare(&r, &(struct strings){ 0 }, &d->msg), 0);
	CHECK_INT(host_networks_prepare(&d->p, &(struct host){ .name = NULL }, &d->msg), 0);
	home_choice_label(&d->p, &d->host, NULL);
}

static const char *label_of_first(const struct deploying *d, const char *key)
{
	const char *value = labels_get(&d->p.declared->spec->labels, key);

	return value ? value : "";
}

static const char *tie_of_first(const struct deploying *d)
{
	const struct strings *all = &d->p.declared->spec->task_template.placement->constraints;

	return all->count ? all->items[0] : "";
}

#define A(keys)		     "services: {a: {image: i, " keys "}}\n"
#define AB(a_keys, b_keys)   "services: {a: {image: i, " a_keys "}, b: {image: i, " b_keys "}}\n"
#define BIND(text)	     A("volumes: ['" text "']")
#define VOLUME(keys)	     A("volumes: ['v:/v']") "volumes: {v: {" keys "}}"
#define LOG(driver, options) A("logging: {driver: " driver ", options: {" options "}}")
#define HOST(text)	     "host\t\t" text
#define NEAR(shared, text)   "neighbours\t" shared "\t" text
#define PATH(path, rest)     HOST("volumes: " path rest) "\n" NEAR(path, "volumes: " path rest)
#define ENGINE(text)	     { BIND(text), "engine\t\tvolumes: " text }
#define FIXED		     "networks: {n: {ipv4_address: 10.7.0.9}}"
#define SUBNET		     "networks: {n: {ipam: {config: [{subnet: 10.7.0.0/24}]}}}"
#define OF_HOST		     "network\t\tnetwork_mode: host"

/* Each file with the label that its service "a" gets, or NULL if no setting depends on the host. */
static const struct {
	const char *file, *label;
} shapes[] = {
	{ A("mem_limit: 1g, cap_add: [NET_ADMIN], sysctls: {a: b}, tmpfs: /t, shm_size: 1g"),
	  NULL },
	{ A("devices: [/dev/dri], gpus: all, runtime: runsc, platform: linux/arm64"), NULL },
	{ A("privileged: false, cgroup: private, ipc: shareable"), NULL },
	{ A("security_opt: ['no-new-privileges:true', 'apparmor:unconfined']"), NULL },
	{ A("security_opt: [apparmor=mine]"), HOST("security_opt: apparmor=mine") },
	{ A("privileged: true"), HOST("privileged: true") },
	{ A("labels: {swarmbox.run.privileged: 'true'}"), HOST("privileged: true") },
	{ A("pid: host, uts: host"), HOST("pid: host") "\n" HOST("uts: host") },
	{ A("userns_mode: host, cgroup: host"),
	  HOST("cgroup: host") "\n" HOST("userns_mode: host") },
	{ A("blkio_config: {weight: 100, device_read_bps: [{path: /dev/sda, rate: 1m}]}"),
	  HOST("device_read_bps: /dev/sda:1m") },
	{ A("post_start: [{command: x, privileged: true}]"), HOST("post_start: privileged: true") },
	{ A("ipc: host"), NEAR("ipc", "ipc: host") },

	{ A("ports: ['80:80', '127.0.0.1:81:81']"), NULL },
	{ A("ports: [{target: 80, published: 8080, mode: host}, "
	    "{target: 90, published: 9090, mode: host}]"),
	  HOST("ports: 8080, with mode: host") },
	{ A("extra_hosts: ['nas:192.168.1.5', 'ads:0.0.0.0', 'host.docker.internal:10.0.0.4']"),
	  NULL },
	{ A("extra_hosts: ['h:host-gateway']"), HOST("extra_hosts: h:host-gateway") },
	{ A("extra_hosts: {h: 172.17.0.1}"), HOST("extra_hosts: h:172.17.0.1") },
	{ A("networks: [n], extra_hosts: ['h:10.7.0.1']") SUBNET, HOST("extra_hosts: h:10.7.0.1") },
	{ A("dns: [1.1.1.1, 192.168.0.1, 192.168.1.1, 172.20.0.53]"), NULL },
	{ A("dns: [127.0.0.1, 127.0.0.11, '::1'], extra_hosts: ['me:127.0.0.1']"), NULL },
	{ A("dns: [172.20.0.1, 'fe80::1']"), HOST("dns: 172.20.0.1") "\n" HOST("dns: fe80::1") },
	{ A("environment: {A: 'http://localhost', TRUST: 172.17.0.1/16, B: 172.17.0.10}"), NULL },
	{ A("environment: {DB: 'pg://me:secret@172.17.0.1:5432/1'}"),
	  HOST("environment: DB=172.17.0.1:5432") },
	{ A("command: proxy --to=172.17.0.1"), HOST("command: 172.17.0.1") },
	{ A("command: socat - TCP:172.17.0.1:80"), HOST("command: 172.17.0.1:80") },
	{ A("command: [\"ping 10.88.0.1\\ntrue\"]"), HOST("command: 10.88.0.1") },
	{ A("environment: {UP: '172.17.0.1#5335'}"), HOST("environment: UP=172.17.0.1#5335") },
	{ A("environment: {DB: '172.18.0.1:5432:secret'}"),
	  HOST("environment: DB=172.18.0.1:5432") },
	{ A("environment: {TRUST: 172.18.0.1, A: '127.0.0.1:80', B: '0.0.0.0:80', C: ''}"), NULL },

	{ LOG("json-file", "tag: localhost"), NULL },
	{ LOG("syslog", "syslog-address: 'udp://logs.example:514'"), NULL },
	{ LOG("syslog", "syslog-address: 'udp://127.0.0.1:514'"),
	  HOST("syslog-address: udp://127.0.0.1:514") },
	{ LOG("syslog", "syslog-address: 'unixgram:///dev/log'"),
	  HOST("syslog-address: unixgram:///dev/log") },
	{ LOG("syslog", "syslog-address: 'tcp+tls://a:1', syslog-tls-key: /k"),
	  HOST("syslog-tls-key: /k") },
	{ LOG("gelf", "gelf-address: 'udp://[::1]:12201'"),
	  HOST("gelf-address: udp://[::1]:12201") },
	{ LOG("fluentd", "fluentd-address: ':24224'"), HOST("fluentd-address: :24224") },
	{ LOG("loki", "loki-url: 'http://me:secret@localhost:3100/push?key=secret'"),
	  HOST("loki-url: http://localhost:3100") },
	{ LOG("fluentd", ""), HOST("logging.driver: fluentd") },
	{ LOG("journald", ""), HOST("logging.driver: journald") },
	{ LOG("unheard-of", ""), HOST("logging.driver: unheard-of") },

	{ A("volumes: ['/etc/localtime:/l', '/lib/modules/6:/m:ro', '/dev/net/tun:/t', /v]"),
	  NULL },
	{ BIND("/etc/ssl/certs/mine.pem:/c"), PATH("/etc/ssl/certs/mine.pem", ":/c") },
	{ BIND("/var/log/proxy:/log"), PATH("/var/log/proxy", ":/log") },
	{ BIND("/var/run/mysqld/mysqld.sock:/s"),
	  HOST("volumes: /var/run/mysqld/mysqld.sock:/s") "\n" NEAR(
		  "/run/mysqld/mysqld.sock", "volumes: /var/run/mysqld/mysqld.sock:/s") },
	{ BIND("/:/rootfs:ro"), HOST("volumes: /:/rootfs:ro") },
	{ BIND("/:/rootfs"), PATH("/", ":/rootfs") },
	{ BIND("/sys/class:/s"), HOST("volumes: /sys/class:/s") },
	{ BIND("/sys/fs/cgroup/:/sys/fs/cgroup:ro"), NULL },
	{ BIND("/var/run/dbus:/d:ro"), HOST("volumes: /var/run/dbus:/d:ro") },
	{ BIND("/etc/machine-id:/i:ro"), HOST("volumes: /etc/machine-id:/i:ro") },
	{ BIND("/dev/shm:/dev/shm"), NEAR("ipc", "volumes: /dev/shm:/dev/shm") },
	{ BIND("./data:/data"), NEAR("/shop/data", "volumes: ./data:/data") },
	{ BIND("/mnt/full:/m:ro"), NEAR("/mnt/full", "volumes: /mnt/full:/m:ro") },
	{ A("volumes: ['/var/log/a:/a'], labels: {swarmbox.volume.keep: 'false'}"), NULL },
	{ A("volumes: ['/run/docker.sock:/s'], labels: {swarmbox.volume.keep: 'false'}"),
	  "engine\t\tvolumes: /run/docker.sock:/s" },
	{ AB("volumes: ['/var/lib/docker/volumes/rows/_data:/s']",
	     "volumes: ['v:/v']") "volumes: {v: {name: rows}}",
	  "engine\t\tvolumes: /var/lib/docker/volumes/rows/_data:/s" },
	ENGINE("/var/run/docker.sock:/s:ro"),
	ENGINE("/run/user/1000/podman/podman.sock:/s"),
	ENGINE("/var/lib/docker/volumes:/src:ro"),
	ENGINE("/var/lib/docker/volumes/p_db/_data:/src"),
	{ BIND("/var/lib/docker/volumes/q_db:/s"), PATH("/var/lib/docker/volumes/q_db", ":/s") },

	{ VOLUME(""), NULL },
	{ VOLUME("driver_opts: {type: nfs, o: 'addr=192.168.1.5,rw', device: ':/x'}"), NULL },
	{ VOLUME("driver: rclone, driver_opts: {remote: 's3:b', path: /x}"), NULL },
	{ VOLUME("driver_opts: {type: cifs, o: 'password=secret,addr=127.0.0.1', device: //a/b}"),
	  HOST("volumes: v:/v, with o: 127.0.0.1") },
	{ VOLUME("driver_opts: {type: cifs, o: 'password=a@:2024,addr=nas', device: //a/b}"),
	  NULL },
	{ VOLUME("driver: zfs"), HOST("volumes: v:/v, with driver: zfs") "\n" NEAR(
					 "volume:p_v", "volumes: v:/v, with driver: zfs") },
	{ VOLUME("driver_opts: {type: nfs, device: 'localhost:/x'}"),
	  HOST("volumes: v:/v, with device: localhost") },
	{ VOLUME("driver_opts: {type: tmpfs, device: tmpfs}"),
	  NEAR("volume:p_v", "volumes: v:/v, with type: tmpfs") },
	{ VOLUME("driver_opts: {type: overlay, device: overlay, o: lowerdir=/a}"),
	  HOST("volumes: v:/v, with type: overlay") "\n" NEAR(
		  "volume:p_v", "volumes: v:/v, with type: overlay") },
	{ VOLUME("driver_opts: {type: none, o: bind, device: /srv/db/}"),
	  HOST("volumes: v:/v, with device: /srv/db") "\n" NEAR(
		  "/srv/db", "volumes: v:/v, with device: /srv/db") },

	{ A("network_mode: host"), OF_HOST },
	{ A("network_mode: br"), "network\t\tnetworks: br" },
	{ A("network_mode: lan"), NULL },
	{ A(FIXED) SUBNET, NULL },
	{ AB(FIXED, "network_mode: host") SUBNET,
	  NEAR("address:p_n/10.7.0.9", "ipv4_address: 10.7.0.9") },
	{ AB("network_mode: host", FIXED) SUBNET,
	  OF_HOST "\n" NEAR("address:p_n", "network_mode: host") },
	{ A(FIXED) "networks: {n: {external: true}}",
	  NEAR("address:n/10.7.0.9", "ipv4_address: 10.7.0.9") },
	{ AB("network_mode: host", "networks: [n]") "networks: {n: {external: true}}",
	  OF_HOST "\n" NEAR("address:n", "network_mode: host") },
	{ AB("network_mode: 'service:b'", "privileged: true, ipc: host"),
	  HOST("privileged: true") },
	{ AB("privileged: true", "volumes: ['/var/log/a:/a']"), HOST("privileged: true") },
	{ A("pid: host, deploy: {placement: {constraints: [node.role==worker]}}"),
	  HOST("pid: host") },
};

TEST(a_service_gets_the_needs_of_its_keys_and_values)
{
	for (size_t i = 0; i < sizeof(shapes) / sizeof(*shapes); i++) {
		const char *label = shapes[i].label ? shapes[i].label : "nothing";
		struct deploying d;

		begin_deploying(&d, shapes[i].file, "[]");
		label_project(&d);
		CHECK_STR(arena_printf(&d.f.arena, "%s%s", shapes[i].file,
				       label_of_first(&d, NEEDS_LABEL)),
			  arena_printf(&d.f.arena, "%s%s", shapes[i].file, label));
		if (*label == 'h' || strstr(label, "network\t"))
			CHECK_STR(label_of_first(&d, ORIGIN_LABEL), "n1");
		CHECK(!strstr(tie_of_first(&d), "node.id"));
		cli_fake_done(&d.f);
	}
}

TEST(two_fixed_addresses_are_neighbours_only_of_the_hosts_network)
{
	struct affinity_need all[] = { { AFFINITY_NEIGHBOURS, "address:n/10.7.0.9", "" },
				       { AFFINITY_NEIGHBOURS, "address:n/10.7.0.90", "" },
				       { AFFINITY_NEIGHBOURS, "address:n", "" },
				       { AFFINITY_NEIGHBOURS, "address:n2", "" } };
	const struct list first = { all, 1 };

	CHECK(!affinity_label_find_shared(&first, &(struct list){ &all[1], 1 }));
	CHECK(affinity_label_find_shared(&first, &(struct list){ &all[2], 1 }));
	CHECK(!affinity_label_find_shared(&first, &(struct list){ &all[3], 1 }));
}

/* Returns the first service as an `up` on the manager "n2" has stored it; in a. */
static const struct service *store_from_other_manager(struct arena *a, const char *file)
{
	struct service *s = arena_new(a, sizeof(*s));
	struct deploying d;

	begin_deploying(&d, file, "[]");
	d.host = (struct host){ "n2", .name = "h2" };
	label_project(&d);
	s->spec = *(struct service_spec *)model_copy(a, &service_spec_table, d.p.declared->spec);
	cli_fake_done(&d.f);
	return s;
}

#define GATEWAY "extra_hosts: ['h:host-gateway']"

TEST(another_manager_keeps_the_origin)
{
	struct deploying d;

	begin_deploying(&d, A(GATEWAY), "[]");
	d.p.declared->stored = store_from_other_manager(&d.f.arena, A(GATEWAY));
	label_project(&d);
	CHECK_STR(label_of_first(&d, ORIGIN_LABEL), "n2");
	CHECK_STR(tie_of_first(&d), "");
	cli_fake_done(&d.f);
}

TEST(a_manager_without_the_local_bridge_keeps_the_need)
{
	struct deploying d;

	begin_deploying(&d, A("network_mode: br"), "[]");
	d.p.declared->stored = store_from_other_manager(&d.f.arena, A("network_mode: br"));
	d.answers[1].body =
		quotes(&d.f.arena, "[{'Description':{'SwarmboxNetworks':{'br':'bridge'}}}]");
	d.answers[2].body = "[]";
	label_project(&d);
	CHECK_STR(label_of_first(&d, NEEDS_LABEL), "network\t\tnetworks: br");
	cli_fake_done(&d.f);
}

TEST(a_member_that_the_command_leaves_out_counts_as_it_is_deployed)
{
	struct deploying d;

	begin_deploying(&d, AB("network_mode: 'service:b'", "volumes: ['/srv/b:/b']"), "[]");
	d.p.declared[1].is_chosen = 0;
	d.p.declared[1].stored =
		store_from_other_manager(&d.f.arena, A("volumes: ['/srv/b:/b'], uts: host"));
	label_project(&d);
	CHECK_STR(label_of_first(&d, NEEDS_LABEL), HOST("uts: host"));
	cli_fake_done(&d.f);
}

TEST(a_stack_over_a_project_has_no_needs_and_keeps_no_further_bind)
{
	struct container_spec c = { .image = "i" };
	struct service_spec spec = { .task_template.container_spec = &c };
	struct arena a;

	arena_init(&a);
	struct service_spec had = store_from_other_manager(&a, A(GATEWAY))->spec;

	had.labels = labels_with(&a, &had.labels, PERSISTENT_COMPOSE_LABEL, "1");
	persistent_complete(&a, &had, &spec);
	CHECK(affinity_label_is_set(&had) && !affinity_label_is_set(&spec));
	CHECK(!labels_get(&c.labels, KEEP_LABEL));
	arena_done(&a);
}

TEST(replicas_stay_with_a_volume_that_they_only_read)
{
	struct deploying d;

	begin_deploying(&d, A("volumes: ['v:/v:ro'], scale: 2") "volumes: {v: {external: true}}",
			"[]");
	label_project(&d);
	CHECK_STR(label_of_first(&d, TOGETHER_LABEL), "v");
	cli_fake_done(&d.f);
}

#define ON_N2(name, more) "[{'Name':'" name "','Key':'q:x','NodeID':'n2','Host':'h2'" more "}]"
#define LEFT_N1		  ",'Holders':[{'NodeID':'n1','Standing':'left'}]"
#define WITH_DB(keys)	  AB("volumes: ['./up:/up']", "volumes: ['v:/v']" keys) "volumes: {v: }"

TEST(a_new_folder_begins_beside_the_data_that_it_belongs_to)
{
	/* Each row: the file; the swarm's volumes; the node on which the folder begins, or "" if a
	 * constraint decides that; and the managers' answer if they name another home than n1. */
	static const char *const cases[][4] = {
		{ BIND("/media/tv:/tv"), ON_N2("/media", ""), "n2" },
		{ BIND("/media:/m:ro"), ON_N2("/media/tv", ""), "n2" },
		{ BIND("/media/tv:/tv"), ON_N2("q:/media", ",'Users':[{}]"), "n2" },
		{ BIND("/media/tv:/tv"), ON_N2("q:/media", ""), "n1" },
		{ BIND("/media:/m:ro"), ON_N2("/media", ""), "n2" },
		{ BIND("/media2:/m"), ON_N2("/media", ""), "n1" },
		{ BIND("/full/tv:/tv"), ON_N2("/full", ""), "n1" },
		{ BIND("/full/tv:/tv"), ON_N2("/full", LEFT_N1), "n2" },
		{ BIND("/full:/m:ro"), ON_N2("/full/tv", LEFT_N1), "n1" },
		{ BIND("/data:/d"), ON_N2("/data", ""), "" },
		{ BIND("/full:/d"), ON_N2("/full", LEFT_N1), "n2" },
		{ BIND("./data:/d"), ON_N2("q:/shop", ""), "n1" },
		{ A("volumes: ['/media/tv:/tv', '/full:/f']"), ON_N2("/media", ""), "n1" },
		{ WITH_DB(""), ON_N2("p_v", ""), "n2", "{'NodeID':'n2'}" },
		{ WITH_DB(""), ON_N2("p_v", ""), "n1", "{'NodeID':'n1'}" },
		{ WITH_DB(""), ON_N2("p_v", ""), "n1", "{'NodeID':'n2','Unfit':{'p_a':true}}" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct deploying d;

		begin_deploying(&d, cases[i][0], cases[i][1]);
		d.answers[4] = (struct fake_answer){
			"POST /swarm/projects/p/home", 200,
			.body = quotes(&d.f.arena, cases[i][3] ? cases[i][3] : "{'NodeID':'n1'}")
		};
		label_project(&d);
		CHECK_STR(arena_printf(&d.f.arena, "%zu %s", i,
				       *tie_of_first(&d) ? "" : label_of_first(&d, ORIGIN_LABEL)),
			  arena_printf(&d.f.arena, "%zu %s", i, cases[i][2]));
		cli_fake_done(&d.f);
	}
}

static void check_told(int is_alone, int is_first, const char *said)
{
	const char *one = "{'SwarmboxPlacement':{'HomeID':'n2','Home':'h2','HomeReason':'why',"
			  "'IsSingle':true,'Apart':'apart'}}";
	struct deploying d;

	begin_deploying(&d, A(""), "[]");
	d.answers[0] = (struct fake_answer){
		"GET /services?placement=1", 200,
		.body = quotes(&d.f.arena, arena_printf(&d.f.arena, "[{},%s,%s]", one, one))
	};
	d.host.is_alone = is_alone;
	home_choice_tell(&(struct release_plan){ &d.p, .host = &d.host }, is_first);
	CHECK_STR(buf_str(&d.f.err), said);
	cli_fake_done(&d.f);
}

TEST(up_names_the_home_once_and_parted_neighbours_each_time)
{
	check_told(1, 1, "");
	check_told(0, 0, "warning: apart\n");
	check_told(0, 1,
		   "warning: apart\np lives on h2: why. To use further hosts, give a service "
		   "replicas or deploy.placement\n");
}

static void check_room_told(const char *free_bytes, const char *said)
{
	struct deploying d;

	begin_deploying(&d, A("deploy: {labels: {swarmbox.copy: 10s}}"), "[]");
	struct arena *a = &d.f.arena;
	const char *db = arena_printf(a,
				      "{'Name':'db','Bytes':2000000,'Peer':'h2',"
				      "'PeerFreeBytes':%s}",
				      free_bytes);
	const char *files = "{'Name':'files','Bytes':3000000,'Peer':'h2'}";

	d.answers[0] = (struct fake_answer){
		"GET /swarm/projects/p/copy", 200,
		.body = quotes(a, arena_printf(a, "{'HasData':true,'Parts':[%s,%s]}", db, files))
	};
	copy_notice_tell(&d.p);
	CHECK_STR(buf_str(&d.f.err), said);
	cli_fake_done(&d.f);
}

#define COPYING "Copying to h2 from now on: db (2.0MB), files (3.0MB)\n"

TEST(up_warns_if_all_parts_of_a_copy_together_exceed_the_peers_room)
{
	check_room_told("5000000", COPYING);
	check_room_told("4000000", COPYING
			"warning: the copy of p needs 5.0MB, "
			"and h2 has only 4.0MB free: "
			"make room there, or name a mount in the label swarmbox.copy.exclude\n");
}

TEST(a_dry_run_does_not_list_the_needs)
{
	struct plan_step step = { .line = "Updating" };
	const struct plan plan = { .steps = { &step, 1 } };
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 1000);
	step.body = slice_of(quotes(&a, "{'Labels':{'a':'b','swarmbox.needs':'nothing'}}"));
	CHECK_INT(json_parse(&a, SLICE("{}"), &step.before, NULL), 0);
	changes_write(&a, &plan, &(struct plan_state){ 0 }, &out);
	CHECK_STR(buf_str(&out), "Updating\n  + Labels.a: b\n");
	buf_done(&out);
	arena_done(&a);
}
