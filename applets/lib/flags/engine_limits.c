/* Implements engine_limits.h. */
#include "applets/lib/flags/engine_limits.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/flags/driver_opts.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/pre_start.h"

#define MOUNTS_PATH "TaskTemplate.ContainerSpec.Mounts."

/* Returns true if a mount has a subpath. An older engine would mount the whole volume. */
static bool has_subpath(struct arena *a, const struct task_spec *spec)
{
	(void)a;
	OBJECTS_EACH(mount, m, &spec->container_spec->mounts) {
		if (m->volume_options && slice_of(m->volume_options->subpath).len)
			return true;
	}
	return false;
}

static bool has_recursive_read_only(struct arena *a, const struct task_spec *spec)
{
	(void)a;
	OBJECTS_EACH(mount, m, &spec->container_spec->mounts) {
		if (m->bind_options && m->bind_options->read_only_force_recursive)
			return true;
	}
	return false;
}

static bool has_interface_sysctls(struct arena *a, const struct task_spec *spec)
{
	(void)a;
	OBJECTS_EACH(network_target, n, &spec->networks) {
		if (labels_get(&n->driver_opts, DRIVER_OPTS_SYSCTLS))
			return true;
	}
	return false;
}

static bool has_confining_runtime(struct arena *a, const struct task_spec *spec)
{
	const struct strings runtime = run_get(a, &spec->container_spec->labels, RUN_RUNTIME);

	return runtime.count &&
	       !words_have(ENGINE_LIMITS_PLAIN_RUNTIMES, slice_of(runtime.items[0]));
}

static bool has_umask(struct arena *a, const struct task_spec *spec)
{
	return run_get(a, &spec->container_spec->labels, RUN_UMASK).count > 0;
}

static const struct {
	struct engine_limit limit;
	bool (*is_used)(struct arena *a, const struct task_spec *spec);
} engine_limits[] = {
	{ { "subpath", MOUNTS_PATH "VolumeOptions.Subpath", 26, 0, false }, has_subpath },
	{ { "recursive: readonly", MOUNTS_PATH "BindOptions.ReadOnlyForceRecursive", 25, 0, false },
	  has_recursive_read_only },
	{ { DRIVER_OPTS_SYSCTLS, "TaskTemplate.Networks.DriverOpts: " DRIVER_OPTS_SYSCTLS, 27, 0,
	    false },
	  has_interface_sysctls },
	{ { "runtime", "A runtime", ANY_DOCKER, 0, false }, has_confining_runtime },
	{ { "umask", "A umask", 29, 8, true }, has_umask },
};

static bool is_limit_used(struct arena *a, size_t index, const struct list *specs)
{
	OBJECTS_EACH(task_spec, spec, specs) {
		if (engine_limits[index].is_used(a, spec))
			return true;
	}
	return false;
}

bool engine_limits_is_dropped(const struct engine_limit *limit,
			      const struct engine_description *engine)
{
	struct slice version = slice_of(engine->engine_version);
	uint64_t minor = 0;

	if (engine_is_older(engine, limit->docker))
		return true;
	if (!engine_is_older(engine, limit->docker + 1))
		return false;
	(void)slice_cut(&version, '.');
	return slice_to_u64(slice_cut(&version, '.'), UINT16_MAX, &minor) == 0 &&
	       minor < limit->minor;
}

static struct list find_new_limits(struct arena *a, const struct task_spec *spec,
				   const struct task_spec *before)
{
	enum { LIMITS = sizeof(engine_limits) / sizeof(*engine_limits) };
	struct engine_limit *found = arena_array(a, LIMITS, sizeof(*found));
	const struct list now = pre_start_all_specs(a, spec);
	const struct list old = before ? pre_start_all_specs(a, before) : (struct list){};
	uint32_t count = 0;

	for (size_t i = 0; i < LIMITS; i++) {
		if (is_limit_used(a, i, &now) && !is_limit_used(a, i, &old))
			found[count++] = engine_limits[i].limit;
	}
	return (struct list){ found, count };
}

struct list engine_limits_find(struct arena *a, const struct task_spec *spec)
{
	return find_new_limits(a, spec, NULL);
}

const char *engine_limits_name(struct arena *a, uint64_t docker, uint64_t minor)
{
	if (docker == ANY_DOCKER)
		return "Docker, not Podman";
	if (minor)
		return arena_printf(a, "Docker %ju.%ju or later", docker, minor);
	return arena_printf(a, "Docker %llu or later", (unsigned long long)docker);
}

static int check_limit(struct arena *a, const struct engine_limit *limit, bool is_placed,
		       const struct objects *nodes, struct errmsg *msg)
{
	const struct node *older = NULL;
	bool has_newer = false;

	OBJECTS_EACH(node, n, nodes) {
		if (!engine_limits_is_dropped(limit, &n->description.engine))
			has_newer = true;
		else if (!older)
			older = n;
	}
	if (!older || ((is_placed || limit->steers) && has_newer))
		return 0;
	return errmsg_set(msg, ERR_UNSUPPORTED,
			  "\"%s\" restricts, but the engine of %.64s would drop it: it needs %s; "
			  "%s, or remove it",
			  limit->key,
			  older->description.hostname ? older->description.hostname :
							older->meta.id,
			  engine_limits_name(a, limit->docker, limit->minor),
			  has_newer ? "exclude such nodes by a constraint" : "install that");
}

int engine_limits_check(struct cli *cli, const struct task_spec *spec,
			const struct task_spec *before, struct errmsg *msg)
{
	const struct list limits = find_new_limits(cli->arena, spec, before);
	const bool is_placed = spec->placement && spec->placement->constraints.count;
	struct objects nodes = { 0 };

	if (!limits.count)
		return 0;
	int err = objects_list(cli, cli->arena, "/nodes", &node_table, &nodes, msg);

	for (uint32_t i = 0; i < limits.count && err == 0; i++)
		err = check_limit(cli->arena, LIST_AT(&limits, struct engine_limit, i), is_placed,
				  &nodes, msg);
	return err;
}
