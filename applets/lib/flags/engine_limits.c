/* Implements engine_limits.h. */
#include "applets/lib/flags/engine_limits.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/flags/driver_opts.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/run.h"

#define MOUNTS_PATH "TaskTemplate.ContainerSpec.Mounts."

/* An older engine mounts the whole volume. */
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

static const struct {
	struct engine_limit limit;
	bool (*is_used)(struct arena *a, const struct task_spec *spec);
} engine_limits[] = {
	{ { "subpath", MOUNTS_PATH "VolumeOptions.Subpath", 26 }, has_subpath },
	{ { "recursive: readonly", MOUNTS_PATH "BindOptions.ReadOnlyForceRecursive", 25 },
	  has_recursive_read_only },
	{ { DRIVER_OPTS_SYSCTLS, "TaskTemplate.Networks.DriverOpts: " DRIVER_OPTS_SYSCTLS, 27 },
	  has_interface_sysctls },
	{ { "runtime", "A runtime", ANY_DOCKER }, has_confining_runtime },
};

static struct list find_new_limits(struct arena *a, const struct task_spec *spec,
				   const struct task_spec *before)
{
	enum { LIMITS = sizeof(engine_limits) / sizeof(*engine_limits) };
	struct engine_limit *found = arena_array(a, LIMITS, sizeof(*found));
	uint32_t count = 0;

	for (size_t i = 0; i < LIMITS; i++) {
		if (before && engine_limits[i].is_used(a, before))
			continue;
		if (engine_limits[i].is_used(a, spec))
			found[count++] = engine_limits[i].limit;
	}
	return (struct list){ found, count };
}

struct list engine_limits_find(struct arena *a, const struct task_spec *spec)
{
	return find_new_limits(a, spec, NULL);
}

const char *engine_limits_name(struct arena *a, uint64_t docker)
{
	if (docker == ANY_DOCKER)
		return "Docker, not Podman";
	return arena_printf(a, "Docker %llu or later", (unsigned long long)docker);
}

static int check_limit(struct arena *a, const struct engine_limit *limit, bool is_placed,
		       const struct objects *nodes, struct errmsg *msg)
{
	const struct node *older = NULL;
	bool has_newer = false;

	OBJECTS_EACH(node, n, nodes) {
		if (!engine_is_older(&n->description.engine, limit->docker))
			has_newer = true;
		else if (!older)
			older = n;
	}
	if (!older || (is_placed && has_newer))
		return 0;
	return errmsg_set(msg, ERR_UNSUPPORTED,
			  "\"%s\" restricts, but the engine of %.64s would drop it: it needs %s; "
			  "%s, or remove it",
			  limit->key,
			  older->description.hostname ? older->description.hostname :
							older->meta.id,
			  engine_limits_name(a, limit->docker),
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
