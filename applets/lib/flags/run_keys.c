/* Implements run_keys.h. */
#include "applets/lib/flags/run_keys.h"
#include <assert.h>
#include <string.h>

/* Keys whose option is not simply the key with dashes in place of underscores. */
static const struct {
	const char *key;
	enum run_id id;
} renamed_keys[] = {
	{ "annotations", RUN_ANNOTATION }, { "cgroup", RUN_CGROUPNS },
	{ "cpuset", RUN_CPUSET_CPUS },	   { "device_cgroup_rules", RUN_DEVICE_RULE },
	{ "devices", RUN_DEVICE },	   { "userns_mode", RUN_USERNS },
	{ "weight", RUN_BLKIO_WEIGHT },	   { "weight_device", RUN_BLKIO_DEVICE },
};

enum run_id run_keys_option(struct arena *a, struct slice key)
{
	char *name = arena_str(a, key);
	enum run_id id = 0;

	for (size_t i = 0; i < sizeof(renamed_keys) / sizeof(*renamed_keys); i++)
		if (slice_is(key, renamed_keys[i].key))
			return renamed_keys[i].id;
	for (char *c = strchr(name, '_'); c; c = strchr(c, '_'))
		*c = '-';
	while (id < RUN_IDS && strcmp(run_options[id].name, name) != 0)
		id++;
	assert(id < RUN_IDS);
	return id;
}

const char *run_keys_name(struct arena *a, enum run_id id)
{
	char *key = arena_str(a, slice_of(run_options[id].name));

	for (size_t i = 0; i < sizeof(renamed_keys) / sizeof(*renamed_keys); i++)
		if (renamed_keys[i].id == id)
			return renamed_keys[i].key;
	for (char *c = strchr(key, '-'); c; c = strchr(c, '-'))
		*c = '_';
	return key;
}
