/* The options of `docker run`: from flags and labels to the engine's request, and to a node. */
#include <string.h>
#include <sys/stat.h>

#include "api_fake.h"
#include "applets/daemon/host/device_list.h"
#include "applets/manager/placement/requirements.h"
#include "applets/manager/placement/constraint.h"
#include "applets/swarm/service/service.h"
#include "cli_fake.h"
#include "applets/lib/engine/container.h"
#include "io/file.h"
#include "applets/lib/model/devices.h"
#include "quotes.h"
#include "scratch.h"
#include "stack_render.h"
#include "unit.h"

static struct arena a;

static struct container_spec container_with(const char *option, const char *value)
{
	return (struct container_spec){
		.image = "i",
		.labels = labels_with(&a, &(struct labels){ NULL, 0 },
				      arena_printf(&a, RUN_PREFIX "%s", option), value),
	};
}

static const char *request_for(struct container_spec *spec)
{
	static const struct template_node node = { "n1", "host", "linux", "x86_64" };
	static const struct container_files files = { .dir = "/f" };
	struct port_config port = { .target_port = 81 };
	const struct task t = { .meta.id = "t",
				.spec.container_spec = spec,
				.ports = { &port, 1 } };
	const struct json *root;
	struct docker_request r;

	if (container_create_request(&a, &t, &node, files, &r, NULL) < 0 ||
	    json_parse(&a, r.body, &root, NULL) < 0)
		return "";
	return arena_str(&a, r.body);
}

/* The texts have ' in place of ". A NULL request means that the value is refused. */
static const struct {
	const char *option, *value, *request;
} run_values[] = {
	{ "privileged", "true", "'Privileged':true" },
	{ "privileged", "yes", NULL },
	{ "shm-size", "1g", "'ShmSize':1073741824" },
	{ "shm-size", "", NULL },
	{ "cpu-quota", "-1", "'CpuQuota':-1" },
	{ "cpu-quota", "-2", NULL },
	{ "domainname", "[x", "'Domainname':'[x','Tty'" },
	{ "pid", "container:a", NULL },
	{ "platform", "linux//", NULL },
	{ "device", "/dev/a",
	  "{'PathOnHost':'/dev/a','PathInContainer':'/dev/a','CgroupPermissions':'rwm'}" },
	{ "device", "/dev/a:r", "'PathInContainer':'/dev/a','CgroupPermissions':'r'" },
	{ "device", "/dev/pci-0:14.0:/dev/b:rw",
	  "'/dev/pci-0:14.0','PathInContainer':'/dev/b','CgroupPermissions':'rw'" },
	{ "device", "['v.com/c=0','/dev/a','v.com/c=1:2']",
	  "'Driver':'cdi','Count':0,'DeviceIDs':['v.com/c=0','v.com/c=1:2']" },
	{ "device", "/dev/a:/dev/b:rx", NULL },
	{ "device", "/dev/a:", NULL },
	{ "device", ":/dev/b", NULL },
	{ "device", "ttyUSB0", NULL },
	{ "device", "['/dev/a',5]", NULL },
	{ "device", "['/dev/a'", NULL },
	{ "device-cgroup-rule", "c 189:* rmw", "'DeviceCgroupRules':['c 189:* rmw']" },
	{ "device-cgroup-rule", "c 189 rmw", NULL },
	{ "device-read-bps", "/dev/a:1k", "'BlkioDeviceReadBps':[{'Path':'/dev/a','Rate':1024}]" },
	{ "blkio-weight-device", "/dev/a:1001", NULL },
	{ "gpus", "all", "'Driver':'','Count':-1,'DeviceIDs':[],'Capabilities':[['gpu']]" },
	{ "gpus", "driver=d", "'Driver':'d','Count':1" },
	{ "gpus", "'device=0,2',capabilities=video,options=a=b",
	  "'Count':0,'DeviceIDs':['0','2'],'Capabilities':[['video','gpu']],'Options':{'a':'b'}" },
	{ "gpus", "capability=tpu", "'Capabilities':[['tpu']]" },
	{ "gpus", "2,device=0", NULL },
	{ "gpus", "device=0,2", NULL },
	{ "gpus", "'device=0", NULL },
	{ "gpus", "colour=red", NULL },
	{ "tmpfs", "['/a','/b:ro','/a:exec,uid=5']", "'Tmpfs':{'/a':'exec,uid=5','/b':'ro'}" },
	{ "tmpfs", "a", NULL },
	{ "annotation", "a=b=c", "'Annotations':{'a':'b=c'}" },
	{ "expose", "['80-82','82','53/udp']",
	  "{'81/tcp':{},'80/tcp':{},'82/tcp':{},'53/udp':{}}" },
	{ "expose", "82-80", NULL },
	{ "security-opt", "['label=disable','systempaths=unconfined']",
	  "'SecurityOpt':['label=disable'],'MaskedPaths':[],'ReadonlyPaths':[]" },
	{ "security-opt", "seccomp=/etc/profile.json", NULL },
	{ "relabel", "/a:y", NULL },
	{ "colour", "red", NULL },
};

TEST(a_label_reaches_the_engine_or_is_refused_and_has_no_effect)
{
	arena_init(&a);
	for (size_t i = 0; i < sizeof(run_values) / sizeof(*run_values); i++) {
		struct container_spec plain = { .image = "i" };
		struct container_spec c =
			container_with(run_values[i].option, quotes(&a, run_values[i].value));
		const char *request = request_for(&c), *wanted = run_values[i].request;
		int err = run_check_label(c.labels.items->key, c.labels.items->value, NULL);

		if ((err == 0) != (wanted != NULL))
			CHECK_STR(run_values[i].value, wanted ? "a valid value" : "a wrong value");
		if (wanted && !strstr(request, quotes(&a, wanted)))
			CHECK_STR(request, wanted);
		if (!wanted && strcmp(run_values[i].option, "colour") != 0)
			CHECK_STR(request, request_for(&plain));
	}
	arena_done(&a);
}

TEST(a_relabelled_bind_is_no_mount)
{
	struct mount mounts[] = {
		{ .type = "bind", .source = "/s", .target = "/a", .read_only = 1 },
		{ .type = "bind", .source = "/s", .target = "/b" }
	};
	struct container_spec c;

	arena_init(&a);
	c = container_with("relabel", "/a:Z");
	c.mounts = (struct list){ mounts, 2 };
	CHECK(strstr(request_for(&c),
		     quotes(&a, "'Mounts':[{'Type':'bind','Source':'/s','Target':"
				"'/b','ReadOnly':false}],'Binds':['/s:/a:ro,Z']")));
	arena_done(&a);
}

/* ---- flags ---- */

/* Returns the requests of an update, or its error. */
static const char *update_with_flags(const char *flags)
{
	const char *stored = quotes(
		&a, "{'ID':'s','Spec':{'TaskTemplate':{'ContainerSpec':{'Image':'i','Labels':{"
		    "'swarmbox.run.device':'/dev/a:/dev/b','swarmbox.run.privileged':'true',"
		    "'swarmbox.run.tmpfs':'/t:ro','swarmbox.run.uts':'host'}}}}}");
	const struct fake_answer answers[] = {
		{ "GET /services/web", 200, stored, 0, 0 },
		{ "POST /services/s/update", 200, "{}", 0, 0 },
		{ NULL, 0, NULL, 0, 0 },
	};
	const char *result;
	struct cli_fake f;

	cli_fake_init(&f, answers);
	cli_fake_run(&f, service_commands, arena_printf(&a, "update -d %s web", flags));
	result = arena_str(&a, buf_slice(f.status ? &f.err : &f.log));
	cli_fake_done(&f);
	return result;
}

TEST(flags_add_replace_and_remove_options)
{
	/* A text that begins with ! must be absent. */
	static const char *const cases[][2] = {
		{ "--device-add /dev/c", "device':'[\\'/dev/a:/dev/b\\',\\'/dev/c\\']'" },
		{ "--device-add /dev/c:/dev/b", "device':'/dev/c:/dev/b'" },
		{ "--device-rm /dev/a", "!run.device" },
		{ "--device-rm /dev/b", "!run.device" },
		{ "--device-rm /dev/c", "device':'/dev/a:/dev/b'" },
		{ "--tmpfs-add /t:exec", "tmpfs':'/t:exec'" },
		{ "--tmpfs-rm /t", "!run.tmpfs" },
		{ "--privileged=false", "!run.privileged" },
		{ "--relabel-add /b:z", "no bind mount has the target /b" },
		{ "--relabel-add /b:z --mount-add type=bind,src=/a,dst=/b", "relabel':'/b:z'" },
		{ "--uts=", "!run.uts" },
		{ "--shm-size 1g", "privileged':'true','swarmbox.run.shm-size':'1g'" },
		{ "--shm-size big", "--shm-size: 'big' is not a size" },
		{ "--memory-swap 1k", "has no effect without a memory limit" },
		{ "--limit-memory 16m --memory-swap 1k --memory-swappiness 0",
		  "'SwapBytes':1024,'MemorySwappiness':0" },
		{ "--memory-swappiness 101", "must be 0 to 100" },
	};

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *got = update_with_flags(cases[i][0]);
		int is_absent = *cases[i][1] == '!';

		if ((strstr(got, quotes(&a, cases[i][1] + is_absent)) == NULL) != is_absent ||
		    (is_absent && !strstr(got, "POST")))
			CHECK_STR(got, cases[i][1]);
	}
	arena_done(&a);
}

/* ---- compose files ---- */

TEST(an_empty_dns_server_is_dropped_and_an_empty_tmpfs_refused)
{
	static const char *const cases[][2] = {
		{ "dns: \"${U:-}\"", "\"NoNewPrivileges\":false}},\"Resources\"" },
		{ "dns: [\"${U:-}\", a]", "\"Nameservers\":[\"a\"]" },
		{ "tmpfs: ''", "is not an absolute path" },
	};

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *file = arena_printf(&a, "services: {web: {image: i, %s}}", cases[i][0]);
		const char *got;
		struct buf out;

		buf_init(&out, 1 << 20);
		stack_render_as(DIALECT_COMPOSE, slice_of(file), slice_of(NULL), &out);
		got = arena_str(&a, buf_slice(&out));
		buf_done(&out);
		if (!strstr(got, cases[i][1]))
			CHECK_STR(got, cases[i][1]);
	}
	arena_done(&a);
}

/* ---- the API ---- */

static int post_task_template(struct api_fake *f, const char *version, const char *members)
{
	const struct service *s = state_find_name(&f->state, OBJECT_SERVICE, "web");
	const char *path = !s ? "/services/create" :
				arena_printf(&f->arena, "%s/services/web/update?version=%llu",
					     version, (unsigned long long)s->meta.version);

	return api_fake_call(
		f, "POST", path,
		quotes(&f->arena,
		       arena_printf(&f->arena, "{'Name':'web','TaskTemplate':{%s}}", members)));
}

TEST(the_api_refuses_a_wrong_option)
{
	static struct api_fake f;

	api_fake_init(&f);
	CHECK_INT(
		post_task_template(
			&f, "", "'ContainerSpec':{'Image':'i','Labels':{'swarmbox.run.pid':'x'}}"),
		400);
	CHECK_INT(post_task_template(
			  &f, "",
			  "'ContainerSpec':{'Image':'i','Labels':{'swarmbox.run.pd':'host'}}"),
		  400);
	api_fake_done(&f);
}

TEST(the_api_names_a_node_whose_engine_may_drop_an_option)
{
	static struct api_fake f;

	api_fake_init(&f);
	((struct node *)(uintptr_t)state_node(&f.state, "node1"))
		->description.engine.engine_version = "5.4.2";
	CHECK_INT(post_task_template(&f, "",
				     "'ContainerSpec':{'Image':'i','Labels':{"
				     "'swarmbox.run.runtime':'r','swarmbox.run.device':'v/c=0'}}"),
		  201);
	CHECK(strstr(f.body, "A runtime may have no effect on host1: it needs Docker, not Podman"));
	CHECK(strstr(f.body, "A CDI device may have no effect on host1: it needs Docker 25"));
	api_fake_done(&f);
}

TEST(only_a_client_that_knows_swap_removes_it)
{
	static const char plain[] = "'ContainerSpec':{'Image':'i'}";
	static struct api_fake f;
	const struct service *s;

	api_fake_init(&f);
	CHECK_INT(post_task_template(&f, "",
				     "'ContainerSpec':{'Image':'i'},'Resources':{'SwapBytes':5}"),
		  201);
	CHECK_INT(post_task_template(&f, "/v1.41", plain), 200);
	s = state_find_name(&f.state, OBJECT_SERVICE, "web");
	CHECK(s->spec.task_template.resources && s->spec.task_template.resources->swap_bytes);
	CHECK_INT(*s->spec.task_template.resources->swap_bytes, 5);
	CHECK_INT(post_task_template(&f, "", plain), 200);
	s = state_find_name(&f.state, OBJECT_SERVICE, "web");
	CHECK(!s->spec.task_template.resources);
	api_fake_done(&f);
}

/* ---- nodes ---- */

static const char *missing_on(const struct node *n, const char *option, const char *value)
{
	struct container_spec c = container_with(option, value);
	const struct requirements needs =
		requirements_read(&a, &(struct task_spec){ .container_spec = &c });
	const char *missing = requirements_missing(&needs, n);

	return missing ? missing : "";
}

static void write_below(const char *root, const char *folder, const char *name, const char *text)
{
	const char *path = arena_printf(&a, "%s%s", root, folder);

	CHECK_INT(file_mkdirs(path, S_IRWXU, NULL), 0);
	scratch_write(scratch_file(path, name), text, strlen(text));
}

TEST(a_node_fits_if_it_has_the_device_or_its_list_cannot_tell)
{
	static const char *const fitting[][2] = {
		{ "device", "/dev/dri/" },    { "device", "/dev/dri/card0:/dev/x" },
		{ "device", "/dev/tty5" },    { "device", "/srv/node" },
		{ "device", "/dev//a" },      { "device", "v.com/c=0" },
		{ "device", "w.com/d=all" },  { "gpus", "all" },
		{ "gpus", "device=0" },	      { "gpus", "device=GPU-12" },
		{ "gpus", "capability=tpu" }, { "runtime", "io.containerd.kata.v2" },
	};
	static const char *const lacking[][2] = {
		{ "device", "/dev/dr" },
		{ "device", "/dev/dri/card1:/dev/dri/card0" },
		{ "device", "v.com/c=1" },
		{ "gpus", "2" },
		{ "gpus", "device=1" },
		{ "gpus", "device=GPU-13" },
		{ "gpus", "driver=amd" },
		{ "gpus", "driver=cdi,device=v.com/c=1" },
		{ "device-read-bps", "/dev/sda:1" },
		{ "runtime", "runsc" },
	};
	struct node n = { .description.runtimes = { (const char *[]){ "runc" }, 1 } };
	char root[SCRATCH_PATH];

	arena_init(&a);
	scratch_make(root);
	write_below(root, "/dev/dri", "card0", "");
	write_below(root, "/dev/pts", "0", "");
	write_below(root, "/dev", "nvidia0", "");
	write_below(root, "/proc/driver/nvidia/gpus/0", "information", "GPU UUID: \t GPU-12\n");
	write_below(root, "/etc/cdi", "v.yaml", "kind: v.com/c\ndevices: [{name: \"0\"}, 5]");
	write_below(root, "/etc/cdi", "broken.yaml", "kind: [");
	write_below(root, "/run/cdi", "w.json",
		    quotes(&a, "{\n\t'kind':'w.com/d',\n\t'devices':[{'name':'all'}]}"));
	n.description.devices = device_list_read(&a, root);
	scratch_remove(root);
	CHECK_INT(n.description.devices.count, 5);
	for (size_t i = 0; i < sizeof(fitting) / sizeof(*fitting); i++)
		CHECK_STR(missing_on(&n, fitting[i][0], fitting[i][1]), "");
	for (size_t i = 0; i < sizeof(lacking) / sizeof(*lacking); i++)
		if (!*missing_on(&n, lacking[i][0], lacking[i][1]))
			CHECK_STR(lacking[i][1], "missing");
	arena_done(&a);
}

static bool is_of_platform(const char *architecture, const char *platform)
{
	struct container_spec c = container_with("platform", platform);
	const struct requirements needs =
		requirements_read(&a, &(struct task_spec){ .container_spec = &c });
	const struct node n = { .description.platform = { architecture, "linux" } };

	return platforms_match(&needs.platform, &n);
}

TEST(a_platform_means_the_names_that_nodes_report)
{
	arena_init(&a);
	CHECK(is_of_platform("x86_64", "linux/amd64") && is_of_platform("x86_64", "amd64"));
	CHECK(is_of_platform("aarch64", "linux/arm64/v8") && is_of_platform("aarch64", "linux"));
	CHECK(is_of_platform("armv7l", "linux/arm/v7") && is_of_platform("armv7l", "linux/arm/v6"));
	CHECK(is_of_platform("armv6l", "linux/arm") && !is_of_platform("armv6l", "linux/arm/v7"));
	CHECK(!is_of_platform("x86_64", "linux/arm/v7") && !is_of_platform("x86_64", "windows"));
	arena_done(&a);
}

TEST(a_node_with_too_many_devices_may_have_any)
{
	struct node n = { .meta.id = "n" };
	char root[SCRATCH_PATH];

	arena_init(&a);
	scratch_make(root);
	for (int i = 0; i <= DEVICES_BYTES_MAX / 200; i++)
		write_below(root, "/dev", arena_printf(&a, "%0200d", i), "");
	n.description.devices = device_list_read(&a, root);
	scratch_remove(root);
	CHECK(n.description.devices.count <= DEVICES_BYTES_MAX / 200);
	CHECK_STR(missing_on(&n, "device", "/dev/other"), "");
	arena_done(&a);
}
