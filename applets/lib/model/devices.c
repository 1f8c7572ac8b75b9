/* Implements devices.h. */
#include "applets/lib/model/devices.h"
#include <string.h>

static bool is_within_path(struct slice path, struct slice folder)
{
	return path.len >= folder.len && slice_same(path.data, folder.data, folder.len) &&
	       (path.len == folder.len || path.data[folder.len] == '/');
}

static bool is_numbered_device(struct slice name, const char *prefix)
{
	return slice_has_prefix(name, prefix) &&
	       slice_to_u64(slice_after(name, prefix), UINT32_MAX, &(uint64_t){ 0 }) == 0;
}

bool devices_is_listed(struct slice path)
{
	static const char omitted[] = "block char cpu fd hugepages mqueue pts shm";
	struct slice rest = path, top;

	if (!slice_has_prefix(path, "/dev/") || is_numbered_device(path, "/dev/tty") ||
	    slice_has_prefix(path, "/dev/vcs"))
		return false;
	for (rest = slice_skip(path, 1); rest.data;) {
		struct slice part = slice_cut(&rest, '/');

		if (!part.len || part.data[0] == '.')
			return false;
	}
	rest = slice_after(path, "/dev/");
	top = slice_cut(&rest, '/');
	for (rest = SLICE(omitted); rest.len;) {
		if (slice_equal(slice_cut(&rest, ' '), top))
			return false;
	}
	return true;
}

bool devices_has(const struct node_description *node, struct slice name)
{
	int is_path = slice_has_prefix(name, "/");

	while (is_path && name.len > 1 && name.data[name.len - 1] == '/')
		name.len--;
	if (is_path && !devices_is_listed(name))
		return true;
	for (uint32_t i = 0; i < node->devices.count; i++) {
		struct slice have = slice_of(node->devices.items[i]);

		/* Match in both directions, because a listed path may be a link to a folder. */
		if (is_within_path(have, name) || is_within_path(name, have) ||
		    slice_is(have, DEVICES_MORE))
			return true;
	}
	for (uint32_t i = 0; i < node->engine_devices.count; i++) {
		if (slice_is(name, node->engine_devices.items[i]))
			return true;
	}
	return false;
}

/* Returns true if the node has a GPU of this driver ("": any), but the list does not say how
 * many. */
static bool has_uncounted_gpu(const struct node_description *node, const char *driver)
{
	static const struct {
		const char *driver, *path;
	} signs[] = {
		{ "amd", "/dev/kfd" },
		{ "nvidia", "/dev/dxg" }, /* Windows' subsystem for Linux */
		{ "nvidia", "/dev/nvgpu" }, /* Jetson, as is nvhost-gpu */
		{ "nvidia", "/dev/nvhost-gpu" },
	};

	for (size_t i = 0; i < sizeof(signs) / sizeof(*signs); i++) {
		if ((!*driver || strcmp(driver, signs[i].driver) == 0) &&
		    devices_has(node, slice_of(signs[i].path)))
			return true;
	}
	return false;
}

static bool has_nvidia_gpus(const struct node_description *node, const struct run_gpus *gpus)
{
	uint64_t count = 0, uuids = 0, index;

	for (uint32_t i = 0; i < node->devices.count; i++) {
		count += (uint64_t)is_numbered_device(slice_of(node->devices.items[i]),
						      DEVICES_NVIDIA);
		uuids += (uint64_t)slice_has_prefix(slice_of(node->devices.items[i]), "GPU-");
	}
	for (uint32_t i = 0; i < gpus->ids.count; i++) {
		struct slice id = slice_of(gpus->ids.items[i]);

		if (slice_to_u64(id, UINT32_MAX, &index) == 0 ?
			    index >= count :
			    uuids && slice_has_prefix(id, "GPU-") && !devices_has(node, id))
			return false;
	}
	return count && gpus->count <= (int64_t)count;
}

bool devices_has_gpus(const struct node_description *node, const struct run_gpus *gpus)
{
	const char *driver = gpus->driver;

	if (strcmp(driver, "cdi") == 0) {
		for (uint32_t i = 0; i < gpus->ids.count; i++) {
			if (!devices_has(node, slice_of(gpus->ids.items[i])))
				return false;
		}
		return true;
	}
	if ((!gpus->count && !gpus->ids.count) || has_uncounted_gpu(node, driver))
		return true;
	if (strcmp(driver, "nvidia") == 0 || (!*driver && strings_have(&gpus->capabilities, "gpu")))
		return has_nvidia_gpus(node, gpus);
	return strcmp(driver, "amd") != 0;
}

bool devices_has_runtime(const struct node_description *node, const char *name)
{
	/* Docker also accepts a containerd shim that it does not list: "io.containerd.kata.v2". */
	return !node->runtimes.count || strings_have(&node->runtimes, name) || strchr(name, '.');
}
