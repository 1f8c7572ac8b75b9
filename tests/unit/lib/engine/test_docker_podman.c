/* The requests that Podman receives. tests/lab/services/test_mounts.sh shows how Podman handles
 * them. */
#include <string.h>
#include "applets/lib/engine/container.h"
#include "applets/lib/engine/podman.h"
#include "applets/lib/model/volume.h"
#include "quotes.h"
#include "unit.h"

#define MOUNT(type, more) "'Mounts':[{'Type':'" type "','Target':'/t'," more "}]"

static const struct template_node node = { "n1", "host", "linux", "x86_64" };
static const struct container_files files = { .dir = "/f", .is_podman = true };

static int parse_podman_task(struct arena *a, const char *members, struct task *t)
{
	const char *text = arena_printf(
		a, "{'ID':'t1','Slot':2,'Spec':{'ContainerSpec':{'Image':'i',%s}}}", members);

	return model_parse(a, &task_table, MODEL_STORE, slice_of(quotes(a, text)), t, NULL);
}

static void expect_fitted(const char *version, const char *members, const char *part)
{
	struct docker_request r;
	struct arena a;
	struct task t;

	arena_init(&a);
	CHECK_INT(parse_podman_task(&a, members, &t), 0);
	podman_fit(&a, &t, &node, version);
	CHECK_INT(container_create_request(&a, &t, &node, files, &r, NULL), 0);
	if (!strstr(arena_str(&a, r.body), quotes(&a, part)))
		CHECK_STR(arena_str(&a, r.body), part);
	arena_done(&a);
}

TEST(a_check_keeps_its_words_on_each_podman)
{
	static const char check[] = "'Healthcheck':{'Test':['CMD','sh','-c','exit 1']}";
	static const char plain[] = "'Healthcheck':{'Test':['CMD','ls','/']}";
	static const char packed[] = "'Test':['[\\'sh\\',\\'-c\\',\\'exit 1\\']']";

	expect_fitted("4.9.3", check, packed);
	expect_fitted("5.7.1", check, packed);
	expect_fitted("5.8.0", check, check);
	expect_fitted("6.1.1", check, check);
	expect_fitted("5.4.2", plain, plain);
}

TEST(podman_lets_a_container_execute_its_configs)
{
	expect_fitted("5.4.2", "'Configs':[{'ConfigID':'c','File':{'Name':'/start.sh'}}]",
		      "'Binds':['/f/t1/0:/start.sh:ro,exec']");
	/* The short form cannot express this path. */
	expect_fitted("5.4.2", "'Configs':[{'ConfigID':'c','File':{'Name':'/a:b'}}]",
		      "'Source':'/f/t1/0','Target':'/a:b','ReadOnly':true");
}

TEST(podman_may_create_a_source_only_on_request)
{
	expect_fitted(NULL, MOUNT("bind", "'Source':'{{if .Task.Slot}}/s{{end}}'"),
		      "/../s','Target':'/t'");
	expect_fitted(NULL, MOUNT("bind", "'Source':'/s'"), "/../s','Target':'/t'");
	expect_fitted(NULL, MOUNT("bind", "'Source':'/s','BindOptions':{'CreateMountpoint':true}"),
		      "'Binds':['/s:/t:rw,rprivate']");
}

TEST(options_that_podman_drops_take_the_short_form)
{
	expect_fitted(NULL,
		      MOUNT("bind", "'Source':'/s','ReadOnly':true,"
				    "'BindOptions':{'Propagation':'rslave'}"),
		      "/../s:/t:ro,rslave']");
	expect_fitted(NULL, MOUNT("bind", "'Source':'/s','BindOptions':{'NonRecursive':true}"),
		      "'BindOptions':{'NonRecursive':true}");
	expect_fitted(NULL,
		      MOUNT("volume", "'Source':'v{{.Task.Slot}}','VolumeOptions':{'NoCopy':true}"),
		      "'Binds':['v2:/t:rw,nocopy']");
	expect_fitted(NULL, MOUNT("tmpfs", "'TmpfsOptions':{'SizeBytes':4096}"),
		      "'Tmpfs':{'/t':'rw,size=4096,notmpcopyup'}");
	expect_fitted(NULL, MOUNT("tmpfs", "'TmpfsOptions':{'Mode':448}"),
		      "'Tmpfs':{'/t':'rw,mode=700,notmpcopyup'}");
}

TEST(a_volume_is_created_with_its_options_and_labels)
{
	static const char mount[] =
		MOUNT("volume", "'Source':'v{{.Task.Slot}}',"
				"'VolumeOptions':{'Labels':{'a':'b'},'DriverConfig':"
				"{'Options':{'device':':/{{.Node.Hostname}}'}}}");
	struct docker_request r;
	struct arena a;
	struct task t;

	arena_init(&a);
	CHECK_INT(parse_podman_task(&a, mount, &t), 0);
	const struct mount *m = t.spec.container_spec->mounts.items;

	CHECK(podman_needs_volume(m));
	CHECK_INT(podman_volume_request(&a, &t, &node, m, &r, NULL), 0);
	CHECK_STR(r.target, "/volumes/create");
	CHECK_STR(arena_str(&a, r.body), quotes(&a, "{'Name':'v2','Labels':{'a':'b'},'Driver':'',"
						    "'DriverOpts':{'device':':/host'}}"));
	arena_done(&a);
}

/* options: "KEY:VALUE KEY:VALUE" */
static uint64_t digest_of_words(const char *name, const char *options)
{
	struct driver_config d = { .name = name };
	struct arena a;

	arena_init(&a);
	for (struct slice rest = slice_of(options); rest.len;) {
		struct slice value = slice_cut(&rest, ' '), key = slice_cut(&value, ':');

		d.options = labels_with(&a, &d.options, arena_str(&a, key), arena_str(&a, value));
	}
	uint64_t digest = volume_digest(&d);

	arena_done(&a);
	return digest;
}

TEST(a_digest_ignores_only_what_engines_change)
{
	uint64_t asked = digest_of_words(NULL, "o:uid=7,noquota type:tmpfs");

	CHECK(asked == digest_of_words("local", "NOQUOTA:true UID:7 o:uid=7 type:tmpfs"));
	CHECK(asked != digest_of_words("local", "UID:8 o:uid=8 type:tmpfs"));
	CHECK(asked != digest_of_words("local", "o:uid=7"));
	CHECK(asked != digest_of_words("sshfs", "o:uid=7 type:tmpfs"));
	CHECK(digest_of_words("sshfs", "") == digest_of_words("sshfs:latest", ""));
	CHECK(digest_of_words("reg:5000/a", "") != digest_of_words("reg:5000/b", ""));
}
