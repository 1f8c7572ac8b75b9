/* The parts of a spec that are kept as received, and what earlier releases stored in them. */
#include "api_fake.h"
#include "unit.h"

#define CONTAINER(more)	  "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\"," more "}}"
#define MOUNT(more)	  CONTAINER("\"Mounts\":[{\"Target\":\"/a\"," more "}]")
#define TASK(more)	  "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\"}," more "}"
#define LABEL(key, value) "\"Labels\":{\"" key "\":\"" value "\"}," CONTAINER("\"TTY\":true")

static const char *spec_with(struct arena *a, const char *more)
{
	return arena_printf(a, "{\"Name\":\"s\",\"Mode\":{\"Replicated\":{\"Replicas\":1}},%s}",
			    more);
}

TEST(a_client_gets_back_the_json_that_it_sent)
{
	static const char *const parts[] = {
		"\"Privileges\":{\"NoNewPrivileges\":false,\"CredentialSpec\":null,\"New\":[1]}",
		"\"VolumeOptions\":{\"subpath\":\"\",\"Labels\":{},\"DriverConfig\":{}}",
		"\"TmpfsOptions\":{\"Mode\":0,\"Options\":[[\"exec\"],null]}",
		"\"Consistency\":\"cached\",\"imageoptions\":{}",
		"\"Preferences\":[null,{}]",
	};
	struct api_fake api;
	struct arena a;
	const char *task;

	arena_init(&a);
	api_fake_init(&api);
	task = arena_printf(&a,
			    "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\",%s,\"Mounts\":"
			    "[{\"Target\":\"/a\",%s,%s,%s}]},\"Placement\":{%s}}",
			    parts[0], parts[1], parts[2], parts[3], parts[4]);
	CHECK_INT(api_fake_call(&api, "POST", "/services/create", spec_with(&a, task)), 201);
	CHECK_INT(api_fake_call(&api, "GET", "/services/s", ""), 200);
	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++)
		CHECK(strstr(api.body, parts[i]));
	api_fake_done(&api);
	arena_done(&a);
}

TEST(a_mistake_that_a_release_stored_loads_and_does_not_block_an_update)
{
	static const char *const mistakes[] = {
		CONTAINER("\"Privileges\":7"),
		CONTAINER("\"Privileges\":{\"seccomp\":{\"Mode\":true}}"),
		MOUNT("\"BindOptions\":{\"NonRecursive\":\"yes\"}"),
		MOUNT("\"VolumeOptions\":{\"DriverConfig\":{\"Options\":{\"a\":1}}}"),
		MOUNT("\"TmpfsOptions\":{\"Mode\":4294967296}"),
		MOUNT("\"TmpfsOptions\":{\"Options\":[\"exec\"]}"),
		MOUNT("\"ImageOptions\":{\"Subpath\":1}"),
		TASK("\"Placement\":{\"Preferences\":{}}"),
		TASK("\"Placement\":{\"Preferences\":[{},{},{},{},{},{},{},{},{}]}"),
		TASK("\"Resources\":{\"Reservations\":{\"GenericResources\":[{}]}}"),
		LABEL("swarmbox.autoscale", "1-2:memory=50"),
		LABEL("swarmbox.copy", "1m"),
		LABEL("swarmbox.http.host", "a"),
		LABEL("swarmbox.rebalance", "often"),
		LABEL("swarmbox.schedule", "@daily"),
	};

	for (size_t i = 0; i < sizeof(mistakes) / sizeof(*mistakes); i++) {
		struct api_fake api;
		struct arena a;
		const char *spec, *path;

		arena_init(&a);
		api_fake_init(&api);
		spec = spec_with(&a, mistakes[i]);
		CHECK_INT(api_fake_call(&api, "POST", "/services/create", spec), 400);
		api_fake_put(&api, OBJECT_SERVICE,
			     arena_printf(&a, "{\"ID\":\"s1\",\"Spec\":%s}", spec));
		path = arena_printf(&a, "/services/s/update?version=%ju", api.state.applied);
		CHECK_INT(api_fake_call(&api, "POST", path,
					spec_with(&a, CONTAINER("\"Privileges\":8"))),
			  400);
		CHECK_INT(api_fake_call(&api, "POST", path, spec), 200);
		api_fake_done(&api);
		arena_done(&a);
	}
}

TEST(a_wrong_stored_member_leaves_its_neighbours_and_another_case_grants_no_right)
{
	struct container_spec c;
	struct arena a;
	int err;

	arena_init(&a);
	err = model_parse(
		&a, &container_spec_table, MODEL_STORE,
		SLICE("{\"Privileges\":{\"AppArmor\":1,\"seccomp\":{\"Mode\":\"unconfined\"},"
		      "\"NoNewPrivileges\":true},\"Mounts\":[{\"VolumeOptions\":"
		      "{\"NoCopy\":1,\"driverconfig\":{\"name\":\"nfs\"}}}]}"),
		&c, NULL);
	CHECK_INT(err, 0);
	CHECK(c.privileges->no_new_privileges && !c.privileges->seccomp);
	CHECK_STR(LIST_AT(&c.mounts, struct mount, 0)->volume_options->driver->name, "nfs");
	arena_done(&a);
}
