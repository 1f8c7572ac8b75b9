/* Decides which of a service's rights its test gets. Implements restore_test_rights_copy of
 * restore_test_spec.h.
 *
 * Easy to get wrong: a setting that is present may grant nothing. Each service of a compose file
 * has empty privileges, and no-new-privileges only takes rights away. */
#include <string.h>
#include "applets/manager/backups/restore_test_spec.h"
#include "applets/lib/model/run.h"

#define DEFAULT_CAPABILITIES \
	"AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW " \
	"SETFCAP SETGID SETPCAP SETUID SYS_CHROOT" /* as in Docker */

/* Returns true if containers get this capability by default. Like the engines, it accepts the name
 * in any letter case, and with or without "CAP_". */
static bool is_default_capability(struct arena *a, const char *name)
{
	for (struct slice rest = SLICE(DEFAULT_CAPABILITIES); rest.len;) {
		const struct slice word = slice_word(&rest);
		const char *full = arena_printf(a, "CAP_%.*s", SLICE_ARGS(word));

		if (slice_is_nocase(slice_of(name), full) ||
		    slice_is_nocase(slice_of(name), full + strlen("CAP_")))
			return true;
	}
	return false;
}

/* Returns the dropped default capabilities: after cap_add ALL, only these drops have an effect. */
static struct strings list_single_drops(struct arena *a, const struct container_spec *c)
{
	struct strings drops = { 0 };

	for (uint32_t i = 0; i < c->capability_drop.count; i++) {
		if (is_default_capability(a, c->capability_drop.items[i]))
			drops = strings_with(a, &drops, c->capability_drop.items[i]);
	}
	return drops;
}

static const char *copy_capabilities(struct arena *a, const struct container_spec *from,
				     struct container_spec *to)
{
	const char *lacks = NULL;

	if (slice_is(slice_of(labels_get(&from->labels, RUN_PREFIX "privileged")), "true"))
		return "its privileged mode";
	for (uint32_t i = 0; i < from->capability_add.count; i++) {
		const char *name = from->capability_add.items[i];

		if (slice_is_nocase(slice_of(name), "ALL")) {
			to->capability_drop = list_single_drops(a, from);
			return "its capabilities beyond Docker's default set";
		}
		if (is_default_capability(a, name))
			to->capability_add = strings_with(a, &to->capability_add, name);
		else
			lacks = arena_printf(a, "the capability %s", name);
	}
	to->capability_drop = from->capability_drop;
	return lacks;
}

/* Engines accept only sysctls of the container's own namespaces. Those of a specific interface are
 * left out, because the test has no interface. */
static const char *copy_sysctls(struct arena *a, const struct container_spec *from,
				struct container_spec *to)
{
	const char *lacks = NULL;

	for (uint32_t i = 0; i < from->sysctls.count; i++) {
		const char *key = from->sysctls.items[i].key;

		if ((strstr(key, ".conf.") || strstr(key, ".neigh.")) && !strstr(key, ".all.") &&
		    !strstr(key, ".default.") && !strstr(key, ".lo."))
			lacks = arena_printf(a, "the sysctl %s", key);
		else
			to->sysctls =
				labels_with(a, &to->sysctls, key, from->sysctls.items[i].value);
	}
	return lacks;
}

static bool is_own_confinement(const struct confinement *c)
{
	return c && slice_of(c->mode).len && strcmp(c->mode, "default") != 0;
}

static const char *copy_confinement(struct arena *a, const struct container_spec *from,
				    struct container_spec *to)
{
	static const struct privileges no_new = { .no_new_privileges = 1 };
	struct strings options = run_get(a, &from->labels, RUN_SECURITY);
	const struct privileges *p = from->privileges;
	int has_own =
		p && (is_own_confinement(p->seccomp) || is_own_confinement(p->apparmor) ||
		      (p->selinux && (p->selinux->disable || slice_of(p->selinux->type).len)));

	to->privileges = p && p->no_new_privileges ? &no_new : NULL;
	for (uint32_t i = 0; i < options.count; i++) {
		const struct slice option = slice_of(options.items[i]);

		if (slice_has_prefix(option, "no-new-privileges"))
			to->labels = run_set(a, &to->labels, RUN_SECURITY,
					     &(struct strings){ &options.items[i], 1 });
		else
			has_own |= !strstr(option.data, "docker-default") &&
				   !slice_is(option, "seccomp=builtin");
	}
	return has_own ? "its security options" : NULL;
}

static const char *find_host_access(struct arena *a, const struct task_spec *task)
{
	static const enum run_id namespaces[] = { RUN_CGROUPNS, RUN_IPC, RUN_PID, RUN_USERNS,
						  RUN_UTS };
	const struct labels *labels = &task->container_spec->labels;
	const struct resource_limits *held = task->resources ? task->resources->reservations : NULL;
	const struct strings runtime = run_get(a, labels, RUN_RUNTIME);

	if (run_get(a, labels, RUN_DEVICE).count || run_get(a, labels, RUN_DEVICE_RULE).count ||
	    run_get(a, labels, RUN_GPUS).count || (held && held->generic_resources.count))
		return "its devices";
	for (size_t i = 0; i < sizeof(namespaces) / sizeof(*namespaces); i++) {
		const struct strings mode = run_get(a, labels, namespaces[i]);

		if (strings_have(&mode, "host"))
			return "its host's namespaces";
	}
	return runtime.count && !strings_have(&runtime, "runc") ? "its runtime" : NULL;
}

const char *restore_test_rights_copy(struct arena *a, const struct task_spec *task,
				     struct container_spec *to)
{
	const char *capability = copy_capabilities(a, task->container_spec, to);
	const char *sysctl = copy_sysctls(a, task->container_spec, to);
	const char *confinement = copy_confinement(a, task->container_spec, to);

	if (capability || sysctl)
		return capability ? capability : sysctl;
	return confinement ? confinement : find_host_access(a, task);
}
