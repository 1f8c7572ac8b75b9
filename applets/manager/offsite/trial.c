/* Builds the service that `verify` starts in the place of another. Implements the trial part of
 * private.h.
 *
 * The original's spec may reach live data in many ways, and later versions will add more. So this
 * file copies the settings that it knows to be harmless, instead of removing those that are not. */
#include <string.h>
#include "applets/manager/offsite/private.h"
#include "applets/manager/state/group.h"
#include "model/run.h"

enum { LAST_TO_SURVIVE = 1000 }; /* if memory runs out, the kernel kills the trial first */

static const char *const harmless_labels[] = {
	PUSHED_LABEL, FILES_LABEL, RUN_PREFIX "shm-size", RUN_PREFIX "tmpfs", RUN_PREFIX "platform",
};

static void note_lack(struct trial *t, const char *what)
{
	t->lacks = t->lacks ? t->lacks : what;
}

static void note_lacks(const struct offsite_pass *k, const struct service *s, struct trial *t)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct strings before = cover_dependencies(k->arena, k->state, s);
	const struct group group = group_find(k->arena, k->state, s);

	if (before.count > 1)
		note_lack(t, arena_printf(k->arena, "service %s", before.items[1]));
	if (group.count && group.members[0].shares.count)
		note_lack(t, "its group");
	if (s->job_status)
		note_lack(t, "the services that a job works on");
	if (labels_get(&c->labels, HOOKS_LABEL))
		note_lack(t, "its hooks");
	if (labels_get(&c->labels, SOCKET_LABEL))
		note_lack(t, "the socket");
	if (c->capability_add.count || c->sysctls.count || c->privileges ||
	    labels_get(&c->labels, RUN_PREFIX "privileged") ||
	    labels_get(&c->labels, RUN_PREFIX "device") ||
	    labels_get(&c->labels, RUN_PREFIX "gpus"))
		note_lack(t, "its privileges or devices");
}

/* Returns the name of the volume or folder that the mount gives slot 1 as a whole, or NULL. */
static const char *find_mounted_name(const struct offsite_pass *k, const struct list *mounted,
				     const struct mount *m)
{
	const struct volume *folder =
		kept_path(m->source) ? state_volume(k->state, m->source) : NULL;

	if (kept_path(m->source))
		return folder && !volume_is_file(folder) ? folder->name : NULL;
	for (uint32_t i = 0; i < mounted->count; i++) {
		const struct mounted *each = LIST_AT(mounted, struct mounted, i);

		if (slice_is(slice_of(each->mount->target), m->target))
			return each->name;
	}
	return kept_is_nameless(m) ? m->target : NULL;
}

static void add_scratch_mount(const struct offsite_pass *k, const struct mount *m, const char *name,
			      struct trial *t)
{
	struct container_spec *c = t->service.spec.task_template.container_spec;
	const struct volume_options *had = m->volume_options;
	struct volume_options *options = arena_new(k->arena, sizeof(*options));

	if (!labels_get(&t->volumes, name))
		t->volumes = labels_with(k->arena, &t->volumes, name,
					 arena_printf(k->arena, OFFSITE_TRIAL ".%s.%u",
						      t->service.meta.id, t->volumes.count));
	options->no_copy = had ? had->no_copy : kept_path(m->source) != NULL;
	options->subpath = had ? had->subpath : NULL;
	kept_add_mount(k->arena, c,
		       &(struct mount){ "volume", labels_get(&t->volumes, name), m->target,
					m->read_only, .volume_options = options });
}

static void copy_mounts(const struct offsite_pass *k, const struct service *s, struct trial *t)
{
	const struct list *mounts = &s->spec.task_template.container_spec->mounts;
	const struct list mounted = mounted_by_slot(k->arena, s, 1);

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);
		const char *name = find_mounted_name(k, &mounted, m);

		if (slice_is_nocase(slice_of(m->type), "tmpfs"))
			kept_add_mount(k->arena, t->service.spec.task_template.container_spec, m);
		else if (name)
			add_scratch_mount(k, m, name, t);
		else if (!m->source || !slice_has_prefix(slice_of(m->source), "/etc/"))
			note_lack(t, arena_printf(k->arena, "what it mounts at %s", m->target));
	}
}

static struct container_spec *copy_container(struct arena *a, const struct container_spec *from)
{
	struct container_spec *c = arena_new(a, sizeof(*c));

	*c = (struct container_spec){ .image = from->image,
				      .command = from->command,
				      .args = from->args,
				      .hostname = from->hostname,
				      .env = from->env,
				      .dir = from->dir,
				      .user = from->user,
				      .groups = from->groups,
				      .init = from->init,
				      .stop_signal = "KILL",
				      .tty = from->tty,
				      .open_stdin = from->open_stdin,
				      .read_only = from->read_only,
				      .healthcheck = from->healthcheck,
				      .secrets = from->secrets,
				      .configs = from->configs,
				      .capability_drop = from->capability_drop,
				      .ulimits = from->ulimits,
				      .oom_score_adj = LAST_TO_SURVIVE };
	for (size_t i = 0; i < sizeof(harmless_labels) / sizeof(*harmless_labels); i++) {
		const char *value = labels_get(&from->labels, harmless_labels[i]);

		if (value)
			c->labels = labels_with(a, &c->labels, harmless_labels[i], value);
	}
	return c;
}

/* The original's node has its secrets and its repository's password already. */
static struct placement *copy_placement(const struct offsite_pass *k, const struct service *s)
{
	const struct placement *from = s->spec.task_template.placement;
	const struct task *t = cover_task(k->state, s, 0);
	struct placement *p = arena_new(k->arena, sizeof(*p));

	if (from)
		*p = (struct placement){ from->constraints, .platforms = from->platforms };
	if (t && bound_is_open(state_node(k->state, t->node_id)))
		p->constraints =
			strings_with(k->arena, &(struct strings){ 0 },
				     arena_printf(k->arena, KEPT_CONSTRAINT "%s", t->node_id));
	return p;
}

static struct labels build_labels(struct arena *a, const struct service *s)
{
	const struct settings set = cover_settings(s);
	struct labels all = labels_with(a, &(struct labels){ 0 }, BACKUP_LABEL, "off");

	if (set.backup_dump)
		all = labels_with(a, &all, BACKUP_DUMP_LABEL, set.backup_dump);
	if (set.backup_load)
		all = labels_with(a, &all, BACKUP_LOAD_LABEL, set.backup_load);
	return all;
}

struct trial trial_build(const struct offsite_pass *k, const struct service *s, const char *id)
{
	static uint64_t one = 1;
	static struct replicated_mode single = { &one };
	static struct restart_policy never = { .condition = RESTART_NONE };
	static struct network_target no_network = { .target = "none" };
	const struct task_spec *from = &s->spec.task_template;
	struct resources *resources = arena_new(k->arena, sizeof(*resources));
	struct trial t = { .service = { .meta.id = id,
					.registry_auth = s->registry_auth,
					.image_configs = s->image_configs } };

	resources->limits = from->resources ? from->resources->limits : NULL;
	t.service.spec = (struct service_spec){
		OFFSITE_TRIAL, build_labels(k->arena, s),
		.task_template = { copy_container(k->arena, from->container_spec), resources,
				   &never, copy_placement(k, s), .networks = { &no_network, 1 },
				   .runtime = from->runtime },
		.mode.replicated = &single
	};
	note_lacks(k, s, &t);
	copy_mounts(k, s, &t);
	return t;
}
