/* Implements drill_seal.h. Easy to get wrong: `:ro` does not limit what a program can ask of a
 * socket, and a volume's name does not tell where its data lies. */
#include "applets/manager/backups/drill_seal.h"
#include <string.h>
#include <strings.h>
#include "applets/lib/model/interface.h"
#include "applets/lib/model/pre_start.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/share.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/sealed.h"
#include "base/path.h"

/* A task, and what is needed to judge it. */
struct seal_look {
	struct arena *arena;
	const struct state *state;
	const struct task *task;
	const struct container_spec *container;
};

/* ---- ways around the node's rules ---- */

static const char *explain_networks(const struct seal_look *x)
{
	const struct list *targets = &x->task->spec.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *target = LIST_AT(targets, struct network_target, i);
		const struct network *n = state_network(x->state, target->target);

		if (slice_is(slice_of(target->target), "host"))
			return "it uses the host's network";
		if (interface_is_local(target) || (n && interface_is_direct_driver(n->spec.driver)))
			return arena_printf(x->arena, "its network %s is outside the swarm",
					    n ? n->spec.name : target->target);
	}
	return nullptr;
}

static bool is_hosts_capability(const char *name)
{
	static const char *const all[] = { "ALL",      "BPF",	     "DAC_READ_SEARCH", "SYS_ADMIN",
					   "SYS_BOOT", "SYS_MODULE", "SYS_RAWIO" };
	const size_t prefix = strncasecmp(name, "CAP_", strlen("CAP_")) == 0 ? strlen("CAP_") : 0;

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++) {
		if (strcasecmp(name + prefix, all[i]) == 0)
			return true;
	}
	return false;
}

static bool has_run_value(const struct seal_look *x, enum run_id id, const char *value)
{
	const struct strings values = run_get(x->arena, &x->container->labels, id);

	return value ? strings_have(&values, value) : values.count > 0;
}

static const char *explain_privileges(const struct seal_look *x)
{
	const struct strings *added = &x->container->capability_add;

	if (has_run_value(x, RUN_PRIVILEGED, "true"))
		return "it is privileged";
	if (has_run_value(x, RUN_PID, "host") || has_run_value(x, RUN_IPC, "host"))
		return "it shares a namespace with the host";
	if (has_run_value(x, RUN_DEVICE, nullptr) || has_run_value(x, RUN_DEVICE_RULE, nullptr))
		return "it has a device of the host";
	for (uint32_t i = 0; i < added->count; i++) {
		if (is_hosts_capability(added->items[i]))
			return arena_printf(x->arena, "it has the capability %s", added->items[i]);
	}
	return nullptr;
}

/* The engine sends the log lines itself, so no rule for containers stops them. */
static const char *explain_log_driver(const struct seal_look *x)
{
	static const char *const locals[] = { "journald", "json-file", "k8s-file", "local",
					      "none" };
	const struct driver_config *driver = task_log_driver(x->task);

	if (!driver || !slice_of(driver->name).len)
		return nullptr;
	for (size_t i = 0; i < sizeof(locals) / sizeof(*locals); i++) {
		if (strcmp(driver->name, locals[i]) == 0)
			return nullptr;
	}
	return arena_printf(x->arena, "its log driver %s sends to another server", driver->name);
}

/* A hook's mounts are in its service's list, so only its other settings are checked here. */
static const char *explain_hook(const struct seal_look *x, const struct hook *h, int stage)
{
	if (h->privileged)
		return "it is privileged";
	if (stage != HOOK_PRE_START)
		return nullptr;
	if (slice_is(slice_of(h->network), "host"))
		return "it uses the host's network";
	const struct task step = { .spec = pre_start_spec(x->arena, &x->task->spec, h) };
	const struct seal_look own = { x->arena, x->state, &step, step.spec.container_spec };

	if (!own.container)
		/* the node cannot create this hook's container either, so it never runs */
		return nullptr;
	const char *why = explain_privileges(&own);

	return why ? why : explain_log_driver(&own);
}

static const char *explain_hooks(const struct seal_look *x)
{
	const struct hooks all = hooks_of_spec(x->arena, &x->task->spec);

	for (int stage = 0; stage < HOOK_STAGES; stage++) {
		for (uint32_t i = 0; i < all.at[stage].count; i++) {
			const char *why =
				explain_hook(x, LIST_AT(&all.at[stage], struct hook, i), stage);

			if (why)
				return arena_printf(x->arena, "%s in a hook", why);
		}
	}
	return nullptr;
}

/* ---- mounts ---- */

enum content_origin { CONTENT_UNKNOWN, CONTENT_FILLED, CONTENT_KEPT };

static enum content_origin find_exact_origin(const struct state *s, const char *name)
{
	enum content_origin origin = CONTENT_UNKNOWN;

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (strings_have(&r->filled, name))
			return CONTENT_FILLED;
		if (strings_have(&r->kept, name))
			origin = CONTENT_KEPT;
	}
	return origin;
}

/* Returns whether the drill has restored this volume or path, or has found existing data in it. For
 * a path, the innermost known folder that contains it decides. */
static enum content_origin find_origin(const struct seal_look *x, const char *name)
{
	char *folder = arena_printf(x->arena, "%s", name);
	enum content_origin origin = find_exact_origin(x->state, folder);

	while (origin == CONTENT_UNKNOWN && *folder == '/') {
		*strrchr(folder, '/') = '\0';
		origin = find_exact_origin(x->state, folder);
	}
	return origin;
}

static bool may_have_sockets(const char *path)
{
	static const char *const folders[] = { "/dev", "/run", "/var/run" };

	for (size_t i = 0; i < sizeof(folders) / sizeof(*folders); i++) {
		if (host_path_is_within(path, folders[i]) || host_path_is_within(folders[i], path))
			return true;
	}
	return host_path_is_socket(path);
}

static const char *explain_unfilled(const struct seal_look *x, const char *name)
{
	return arena_printf(x->arena, "it can write to %s, which the drill has not filled", name);
}

/* Returns true if the task gets that path on the host where the drill has filled it. */
static bool stays_with_folder(const struct seal_look *x, const char *path)
{
	const struct labels folders = persistent_folders(x->arena, x->container);

	for (uint32_t i = 0; i < folders.count; i++) {
		if (*folders.items[i].key == '/' && host_path_is_within(path, folders.items[i].key))
			return true;
	}
	return coverage_fits_one_host(x->state, &x->task->spec);
}

static const char *explain_bind(const struct seal_look *x, const struct mount *m,
				const char *source)
{
	const char *path = path_clean(x->arena, "/", slice_of(source));

	if (may_have_sockets(path))
		return arena_printf(x->arena, "%s gives it access to the host's programs", path);
	if (m->read_only)
		return nullptr;
	const enum content_origin origin = find_origin(x, path);

	/* A project's folder under /var/lib/swarmbox-projects is on the drill's own node, so
	 * writing there is harmless. */
	if (origin == CONTENT_UNKNOWN && projects_is_own(path))
		return nullptr;
	if (origin == CONTENT_FILLED && stays_with_folder(x, path))
		return nullptr;
	return explain_unfilled(x, path);
}

/* Where a volume's data lies. */
struct volume_storage {
	bool is_remote;
	const char *device; /* the host's folder that it binds, or nullptr */
};

/* Returns where the mounted volume stores its data. A volume that exists keeps its driver and
 * options, whatever the mount asks for. */
static struct volume_storage find_storage(const struct seal_look *x, const struct mount *m,
					  const char *name)
{
	const struct driver_config *driver =
		m->volume_options ? m->volume_options->driver : nullptr;
	const struct volume *v = state_volume(x->state, name);
	struct volume_storage storage = {};

	if (driver && !slice_is(slice_of(labels_get(&driver->options, "type")), "tmpfs")) {
		const char *device = labels_get(&driver->options, "device");

		storage.is_remote = !volume_is_local(slice_of(driver->name), slice_of(device));
		storage.device = device;
	}
	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		storage.is_remote |= h->is_shared != 0;
		storage.device = h->device ? h->device : storage.device;
	}
	return storage;
}

static const char *explain_volume(const struct seal_look *x, const struct mount *m,
				  const char *name)
{
	const struct volume_storage storage = find_storage(x, m, name);
	const char *title = arena_printf(x->arena, "volume %s", *name ? name : m->target);

	if (!storage.is_remote && storage.device && *storage.device == '/' &&
	    may_have_sockets(storage.device))
		return arena_printf(x->arena, "%s gives it access to the host's programs", title);
	if (m->read_only)
		return nullptr;
	if (storage.is_remote)
		return arena_printf(x->arena, "it can write to %s, which is on other storage",
				    title);
	const enum content_origin origin = find_exact_origin(x->state, name);

	/* Refuse a volume with data that the drill has not restored, or that may have such data in
	 * a host's folder. Any other volume is safe, because the drill's engine creates it in its
	 * own store. */
	if (origin == CONTENT_KEPT || (origin == CONTENT_UNKNOWN && storage.device))
		return explain_unfilled(x, title);
	return nullptr;
}

static const char *explain_mounts(const struct seal_look *x)
{
	const char *why = nullptr;

	for (uint32_t i = 0; i < x->container->mounts.count && !why; i++) {
		const struct mount *m = LIST_AT(&x->container->mounts, struct mount, i);
		const char *given = m->source ? m->source : "";
		const char *expanded = mounted_expand(x->arena, x->task, given);
		const char *source = expanded ? expanded : given;

		if (slice_is(slice_of(m->type), "tmpfs"))
			continue;
		why = slice_is(slice_of(m->type), "bind") ? explain_bind(x, m, source) :
							    explain_volume(x, m, source);
	}
	return why;
}

/* ---- a task ---- */

static const char *explain_own_settings(struct arena *a, const struct state *s,
					const struct task *t)
{
	const struct seal_look x = { a, s, t, t->spec.container_spec };

	if (!x.container)
		return nullptr;
	const char *why = explain_networks(&x);

	why = why ? why : explain_privileges(&x);
	why = why ? why : explain_log_driver(&x);
	why = why ? why : explain_hooks(&x);
	return why ? why : explain_mounts(&x);
}

/* Returns a service that must run before this one, but may not start while the drill is sealed; or
 * NULL. */
static const char *find_barred_dependency(struct arena *a, const struct state *s,
					  const struct service *service)
{
	struct strings names = strings_with(a, &(struct strings){}, service->spec.name);

	for (uint32_t i = 0; i < names.count; i++) {
		const struct service *next = state_find_name(s, OBJECT_SERVICE, names.items[i]);

		if (!next)
			continue;
		const struct task t = mounted_slot_task(next, 1);

		if (i > 0 && explain_own_settings(a, s, &t))
			return next->spec.name;
		struct strings needed = coverage_dependencies(a, s, next);
		const struct list shares = share_list(a, t.spec.container_spec);

		for (uint32_t n = 0; n < shares.count; n++)
			needed = strings_with(a, &needed, LIST_AT(&shares, struct share, n)->owner);
		for (uint32_t n = 0; n < needed.count; n++) {
			if (!strings_have(&names, needed.items[n]))
				names = strings_with(a, &names, needed.items[n]);
		}
	}
	return nullptr;
}

const char *drill_seal_explain_task(struct arena *a, const struct state *s, const struct task *t)
{
	if (!sealed_is_swarm(s))
		return nullptr;
	const struct service *service = state_service(s, t->service_id);
	const char *why = explain_own_settings(a, s, t);
	const char *needed = !why && service ? find_barred_dependency(a, s, service) : nullptr;

	if (needed)
		why = arena_printf(a, "it needs %s, which is not started either", needed);
	return why ? arena_printf(a, "the drill is sealed, and %s", why) : nullptr;
}

const char *drill_seal_explain_service(struct arena *a, const struct state *s,
				       const struct service *service)
{
	const struct task t = mounted_slot_task(service, 1);

	return drill_seal_explain_task(a, s, &t);
}

/* ---- what the drill has filled ---- */

static void add_name_once(struct arena *a, struct strings *names, const char *name)
{
	if (!strings_have(names, name))
		*names = strings_with(a, names, name);
}

void drill_seal_note_kept(struct arena *a, const struct state *s, struct repository *r,
			  const char *name)
{
	if (sealed_is_swarm(s))
		add_name_once(a, &r->kept, name);
}

void drill_seal_note_present(struct arena *a, const struct state *s, struct repository *r)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		for (uint32_t i = 0; i < v->holders.count; i++) {
			const struct volume_holder *h =
				LIST_AT(&v->holders, struct volume_holder, i);

			if (state_node(s, h->node_id) && h->is_seen && !h->is_empty)
				drill_seal_note_kept(a, s, r, v->name);
		}
	}
}

void drill_seal_note_filled(struct arena *a, const struct state *s, struct repository *r)
{
	const bool is_recovering = repository_is_recovering(repository_plan(s), r);

	for (uint32_t i = 0; i < r->requests.count && sealed_is_swarm(s); i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);

		if (request->part.kind != RESTIC_VOLUME || request->part.is_only_checked)
			continue;
		/* A recovery leaves existing data in place, unlike a user's restore, so the drill
		 * has not filled this volume. */
		if (is_recovering && strings_have(&r->kept, offsite_target(request)))
			continue;
		if (request->stage == OFFSITE_RESTORED)
			add_name_once(a, &r->filled, offsite_target(request));
	}
}
