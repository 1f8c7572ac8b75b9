/* Builds the service that `verify` starts in the place of another. Implements restore_test_spec.h.
 *
 * The original's spec may reach live data in many ways, and later versions will add more. So this
 * file copies the settings that it knows to be harmless, instead of removing those that are not. */
#include "applets/manager/backups/restore_test_spec.h"
#include <string.h>
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/state/group.h"
#include "applets/manager/placement/node_query.h"
#include "base/path.h"
#include "crypt/sha256.h"
#include "applets/lib/engine/hostname.h"
#include "applets/lib/model/hooks.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/run.h"

enum { LAST_TO_SURVIVE = 1000 }; /* if memory runs out, the kernel kills the test first */

static const char *const harmless_labels[] = {
	PUSHED_LABEL,	      FILES_LABEL,	     RUN_PREFIX "shm-size",
	RUN_PREFIX "tmpfs",   RUN_PREFIX "platform", RUN_PREFIX "domainname",
	RUN_PREFIX "relabel",
};

struct test_builder {
	const struct backup_pass *k;
	struct arena *arena;
	const struct service *original;
	struct task first; /* the real service's task for replica 1 */
	const struct offsite_run *run;
	const struct offsite_verification *v;
	struct container_spec *container; /* the test's container */
	int has_empty_volume;
	struct restore_test_spec test;
};

static void note_lack(struct test_builder *b, const char *what)
{
	b->test.lacks = b->test.lacks ? b->test.lacks : what;
}

static void note_gap(struct test_builder *b, const char *what)
{
	b->test.gap = what;
	note_lack(b, what);
}

/* ---- other services ---- */

/* Returns true if the test does not need `step`, a one-time dependency such as a migration, because
 * the restored data already has its effects. */
static bool is_step_done(const struct test_builder *b, const struct service *step)
{
	const char *awaited = arena_printf(b->arena, "%s:completed", step->spec.name);

	return (step->job_status || strings_have(&b->original->start_after, awaited)) &&
	       !b->has_empty_volume && !b->test.takes_dump;
}

/* Records the other services that the isolated test lacks, which may excuse a failed start. The
 * test also lacks a network, but nearly every service has one. So the missing network is an excuse
 * only for a job, and for a service that shares a network with another stack, because depends_on
 * cannot name that stack's services. */
static void note_lacking_services(struct test_builder *b)
{
	const struct service *s = b->original;
	const struct state *state = b->k->state;
	const struct strings before = coverage_dependencies(b->arena, state, s);
	const struct group group = group_find(b->arena, state, s);
	const struct hooks hooks = hooks_of_spec(b->arena, &s->spec.task_template);

	for (uint32_t i = 1; i < before.count; i++) {
		const struct service *other =
			state_find_name(state, OBJECT_SERVICE, before.items[i]);

		if (other && !is_step_done(b, other))
			note_lack(b, arena_printf(b->arena, "service %s", before.items[i]));
	}
	if (group.count && group.members[0].shares.count)
		note_lack(b, "its group");
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *other = state_entry(e);

		if (other->job_status || offsite_is_restore_test(other->spec.name) ||
		    !service_shares_network(s, other))
			continue;
		if (s->job_status)
			note_lack(b, "the services that a job works on");
		else if (strcmp(coverage_repository(b->arena, s),
				coverage_repository(b->arena, other)) != 0)
			note_lack(b, "the services that share its network from outside its stack");
	}
	if (hooks.at[HOOK_PRE_START].count || hooks.at[HOOK_POST_START].count)
		note_lack(b, "its hooks");
}

/* ---- mounts ---- */

static bool gets_saved_files(const struct test_builder *b, const char *name)
{
	return runs_find_part(b->run, RESTIC_VOLUME, name) && !strings_have(&b->test.emptied, name);
}

/* Returns "what it mounts at TARGET (WHY)" for a test's result. why may be NULL. */
static const char *describe_mount(struct test_builder *b, const struct mount *m, const char *why)
{
	return arena_printf(b->arena, why ? "what it mounts at %s (%s)" : "what it mounts at %s",
			    m->target, why);
}

static void add_scratch_mount(struct test_builder *b, const struct mount *m, const char *name)
{
	const struct volume_options *had = m->volume_options;
	struct volume_options *options = arena_new(b->arena, sizeof(*options));
	struct labels *volumes = &b->test.volumes;

	if (!labels_get(volumes, name))
		*volumes = labels_with(b->arena, volumes, name,
				       arena_printf(b->arena, RESTORE_TEST_SERVICE ".%s.%u",
						    b->test.service.meta.id, volumes->count));
	b->has_empty_volume |= *name != ':' && !gets_saved_files(b, name);
	options->no_copy = had ? had->no_copy : *name == '/';
	/* An empty volume lacks the subpath, and the engine would refuse it. */
	options->subpath = had && gets_saved_files(b, name) ? had->subpath : NULL;
	persistent_add_mount(b->arena, b->container,
			     &(struct mount){ "volume", labels_get(volumes, name), m->target,
					      m->read_only, .volume_options = options });
}

/* Gives the test a scratch volume in place of the named volume. A volume that no backup has would
 * also be empty after a real loss, so it does not excuse a failed start. */
static void copy_volume_mount(struct test_builder *b, const struct mount *m, const char *name)
{
	const struct covered *c = coverage_find(&b->k->covered, RESTIC_VOLUME, name);

	add_scratch_mount(b, m, name);
	if (!c || runs_find_part(b->run, RESTIC_VOLUME, name) ||
	    strings_have(&b->test.emptied, name))
		return;
	/* After a real loss, this volume's data would come from another backup, from remote storage
	 * or from another service. So record that the test lacks it. */
	if (!c->omission || c->omission == OMITS_REMOTE || m->read_only)
		note_lack(b, describe_mount(b, m, NULL));
}

/* Returns the run's innermost folder or file that contains the path, or NULL. */
static const struct offsite_run_part *find_saved_folder(const struct offsite_run *run,
							const char *path)
{
	const struct offsite_run_part *all = run->parts.items, *found = NULL;

	for (uint32_t i = 0; i < run->parts.count; i++) {
		if (all[i].kind == RESTIC_VOLUME && *all[i].name == '/' &&
		    host_path_is_within(path, all[i].name) &&
		    (!found || host_path_is_within(all[i].name, found->name)))
			found = &all[i];
	}
	return found;
}

struct offsite_copy *restore_test_spec_find_copy(const struct offsite_verification *v,
						 const char *source)
{
	for (uint32_t i = 0; i < v->copies.count; i++) {
		if (strcmp(LIST_AT(&v->copies, struct offsite_copy, i)->source, source) == 0)
			return LIST_AT(&v->copies, struct offsite_copy, i);
	}
	return NULL;
}

/* Returns true for /etc/localtime and similar files, of which an image has its own version. */
static bool is_system_setting(const char *path)
{
	return host_path_is_of_system(path) &&
	       (host_path_is_within(path, "/etc") || host_path_is_within(path, "/usr"));
}

/* Returns true if the test may load its dump into that bind's folder. If a restore empties no known
 * folder for the dump, any writable folder may have the database. */
static bool may_get_dump(const struct test_builder *b, const char *source)
{
	const struct strings *emptied = &b->test.emptied;

	return b->test.takes_dump && (!emptied->count || strings_have(emptied, source));
}

bool restore_test_spec_is_too_large(const struct backup_pass *backups,
				    const struct offsite_run_part *part)
{
	const struct covered *c = coverage_find(&backups->covered, part->kind, part->name);

	return c && c->is_outside && c->part.is_live;
}

/* What the test gets in the place of a bind. */
enum bind_supply {
	SUPPLY_EMPTY_VOLUME, /* for a folder whose backup may be too large for the node's disk */
	SUPPLY_RESTORED_VOLUME,
	SUPPLY_COPY, /* from the backup if it has the path, else from the host */
};

/* Decides what the test gets in place of a bind. v: the swarm's record of that path, or NULL. */
static enum bind_supply classify_bind(const struct test_builder *b,
				      const struct restore_test_bind *bind, const struct volume *v)
{
	/* A restore fills only a whole saved folder, so a path inside one is copied instead. */
	if (!bind->part || strcmp(bind->part->name, bind->source) != 0)
		return SUPPLY_COPY;
	/* A volume cannot stand for a single file. */
	if (v && volume_is_file(v))
		return SUPPLY_COPY;
	if (restore_test_spec_is_too_large(b->k, bind->part))
		return SUPPLY_EMPTY_VOLUME;
	/* Use a volume only if the swarm has a record v, because nothing else shows that the path
	 * is a folder. */
	return v ? SUPPLY_RESTORED_VOLUME : SUPPLY_COPY;
}

/* Of the operating system's files, only settings and logs are copied. */
static bool may_copy_path(const char *path)
{
	return !host_path_is_of_system(path) || is_system_setting(path) ||
	       slice_has_prefix(slice_of(path), "/var/log/");
}

/* Gives the test its copy of the bind's files, or records that the copy is missing. is_folder: the
 * swarm knows that the path is a folder, so an empty volume can stand for it. */
static void mount_copy(struct test_builder *b, const struct mount *m,
		       const struct restore_test_bind *bind, bool is_folder)
{
	const struct offsite_copy *copy = restore_test_spec_find_copy(b->v, bind->source);
	const bool has_copy = copy && copy->path;

	if (may_copy_path(bind->source))
		*(struct restore_test_bind *)repository_append(b->arena, &b->test.binds,
							       sizeof(*bind)) = *bind;
	if (has_copy)
		persistent_add_mount(b->arena, b->container,
				     &(struct mount){ "bind", copy->path, m->target,
						      .read_only = m->read_only });
	else if (is_folder)
		add_scratch_mount(b, m, bind->source);
	/* A copy without a flaw is complete. A flawed copy of a volume's folder is empty, as it
	 * would be in a real restore, so nothing is recorded for it either. */
	if (has_copy && (!copy->flaw || is_folder))
		return;
	/* The image has its own version of the file. */
	if (is_system_setting(bind->source))
		return;
	/* Without its saved data, even a successful start proves nothing. Any other missing mount
	 * only excuses a failure. */
	if (bind->part && bind->is_written)
		note_gap(b, describe_mount(b, m, "its node has made no copy"));
	else
		note_lack(b, describe_mount(b, m, copy ? copy->flaw : nullptr));
}

static void copy_bind(struct test_builder *b, const struct mount *m, const char *source)
{
	const struct volume *v = state_volume(b->k->state, source);
	const bool is_emptied = strings_have(&b->test.emptied, source);
	const struct restore_test_bind bind = {
		.source = source,
		.part = is_emptied ? nullptr : find_saved_folder(b->run, source),
		.is_written = !m->read_only,
		.is_for_dump = !m->read_only && may_get_dump(b, source),
	};

	switch (classify_bind(b, &bind, v)) {
	case SUPPLY_EMPTY_VOLUME:
		add_scratch_mount(b, m, arena_printf(b->arena, ":%s", m->target));
		note_lack(b, describe_mount(b, m, "it is read live, and may be huge"));
		break;
	case SUPPLY_RESTORED_VOLUME:
		add_scratch_mount(b, m, source);
		break;
	case SUPPLY_COPY:
		mount_copy(b, m, &bind, v && !volume_is_file(v));
		break;
	}
}

static void copy_mounts(struct test_builder *b)
{
	const struct list *mounts = &b->first.spec.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);
		const struct slice type = slice_of(m->type);
		const char *name = slice_of(m->source).len ?
					   mounted_expand(b->arena, &b->first, m->source) :
					   arena_printf(b->arena, ":%s", m->target);

		if (slice_is_nocase(type, "tmpfs"))
			persistent_add_mount(b->arena, b->container, m);
		else if (name && slice_is_nocase(type, "bind"))
			copy_bind(b, m, path_clean(b->arena, "/", slice_of(name)));
		else if (name)
			copy_volume_mount(b, m, name);
		else
			note_lack(b, describe_mount(b, m, NULL));
	}
}

/* Records data that the backup cannot give the test: volumes that are newer than the backup, and a
 * dump that the service has no command to load. */
static void note_gaps(struct test_builder *b)
{
	for (uint32_t i = 0; i < b->k->covered.count; i++) {
		const struct covered *c = LIST_AT(&b->k->covered, struct covered, i);

		if (c->service != b->original || c->omission || c->part.kind > RESTIC_DUMP ||
		    coverage_standing(b->k->state, c).is_needless)
			continue;
		if (c->part.kind == RESTIC_DUMP ? !b->test.takes_dump :
						  strings_have(&b->test.emptied, c->part.name))
			continue;
		if (!runs_find_part(b->run, c->part.kind, c->part.name) ||
		    (c->part.kind == RESTIC_DUMP &&
		     !data_writers_settings(b->original).backup_load))
			note_gap(b, coverage_title(b->arena, &c->part, c));
	}
}

/* ---- the service ---- */

/* Gives the test the real service's host name, and resolves the service's names to 127.0.0.1. A
 * program may store its data under its host name, or connect to itself by any of its names. */
static void copy_names(struct test_builder *b)
{
	const struct list *networks = &b->first.spec.networks;
	const struct strings *extra = &b->first.spec.container_spec->hosts;
	const char *own = hostname_of_task(b->arena, &b->first);
	const char *host = own ? mounted_expand(b->arena, &b->first, own) : NULL;

	b->container->hostname = host ? host : RESTORE_TEST_SERVICE;
	const char *line =
		arena_printf(b->arena, "127.0.0.1 %s %s", b->original->spec.name,
			     strstr(b->container->hostname, "{{") ? RESTORE_TEST_SERVICE :
								    b->container->hostname);

	for (uint32_t i = 0; i < networks->count; i++) {
		const struct strings *aliases =
			&LIST_AT(networks, struct network_target, i)->aliases;

		for (uint32_t n = 0; n < aliases->count; n++) {
			if (volume_name_is_valid(aliases->items[n]))
				line = arena_printf(b->arena, "%s %s", line, aliases->items[n]);
		}
	}
	b->container->hosts = strings_with(b->arena, &b->container->hosts, line);
	/* A proxy does not start if a name of its extra_hosts is unknown. */
	for (uint32_t i = 0; i < extra->count; i++) {
		const char *names = strchr(extra->items[i], ' ');

		if (names)
			b->container->hosts =
				strings_with(b->arena, &b->container->hosts,
					     arena_printf(b->arena, "127.0.0.1%s", names));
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
				      .ulimits = from->ulimits,
				      .oom_score_adj = LAST_TO_SURVIVE };
	for (size_t i = 0; i < sizeof(harmless_labels) / sizeof(*harmless_labels); i++) {
		const char *value = labels_get(&from->labels, harmless_labels[i]);

		if (value)
			c->labels = labels_with(a, &c->labels, harmless_labels[i], value);
	}
	return c;
}

/* Prefers the real service's node, which already has its secrets and its repository's password. */
const char *restore_test_spec_node(const struct backup_pass *backups, const struct service *s)
{
	const struct task *t = coverage_task(backups->state, s, 0);

	return t && node_query_is_open(state_node(backups->state, t->node_id)) ? t->node_id : NULL;
}

static struct placement *copy_placement(const struct test_builder *b)
{
	const struct placement *from = b->first.spec.placement;
	const char *node_id =
		b->v->node_id ? b->v->node_id : restore_test_spec_node(b->k, b->original);
	struct placement *p = arena_new(b->arena, sizeof(*p));

	if (from)
		*p = (struct placement){ from->constraints, .platforms = from->platforms };
	if (node_id)
		p->constraints =
			strings_with(b->arena, &(struct strings){ 0 },
				     arena_printf(b->arena, PERSISTENT_CONSTRAINT "%s", node_id));
	return p;
}

static struct labels build_labels(struct arena *a, const struct service *s)
{
	const struct settings set = data_writers_settings(s);
	struct labels all = labels_with(a, &(struct labels){ 0 }, BACKUP_LABEL, "off");

	if (set.backup_dump)
		all = labels_with(a, &all, BACKUP_DUMP_LABEL, set.backup_dump);
	if (set.backup_load)
		all = labels_with(a, &all, BACKUP_LOAD_LABEL, set.backup_load);
	return all;
}

/* Decides whether the test loads the database's dump or starts on its volumes. The first test
 * chooses as a real restore would; a second test always loads the dump. */
static void choose_test_way(struct test_builder *b)
{
	const struct service *s = b->original;
	const struct state *state = b->k->state;
	const struct offsite_run_part *dump = runs_find_part(b->run, RESTIC_DUMP, s->spec.name);

	if (!dump)
		return;
	const struct offsite_run saved = runs_list_volumes(
		b->arena, repository_find(state, b->v->repositories.items[0]), b->run);

	b->test.takes_dump = b->v->is_second ||
			     dumps_why_needed(b->arena, state, s, dump, &saved, OFFSITE_FROM_BEST);
	b->test.has_second = !b->test.takes_dump && data_writers_settings(s).backup_load;
	if (b->test.takes_dump)
		b->test.emptied = dumps_emptied(b->arena, state, s);
}

struct restore_test_spec restore_test_spec_build(const struct backup_pass *backups,
						 const struct service *s,
						 const struct offsite_run *run,
						 const struct offsite_verification *v)
{
	static uint64_t one = 1;
	static struct replicated_mode single = { &one };
	static struct restart_policy never = { .condition = RESTART_NONE };
	static struct network_target no_network = { .target = "none" };
	const struct task_spec *from = &s->spec.task_template;
	struct resources *resources = arena_new(backups->arena, sizeof(*resources));
	struct test_builder b = {
		backups, backups->arena,
		s,	 .run = run,
		.v = v,	 .container = copy_container(backups->arena, from->container_spec)
	};

	b.first = mounted_slot_task(s, 1);
	b.test.service = (struct service){ .meta.id = v->service_id ? v->service_id : "",
					   .registry_auth = s->registry_auth,
					   .image_configs = s->image_configs };
	resources->limits = from->resources ? from->resources->limits : NULL;
	b.test.service.spec = (struct service_spec){
		.name = RESTORE_TEST_SERVICE,
		.labels = build_labels(backups->arena, s),
		.task_template = { b.container, resources, &never, copy_placement(&b),
				   .networks = { &no_network, 1 }, .runtime = from->runtime },
		.mode.replicated = &single
	};
	choose_test_way(&b);
	copy_names(&b);
	/* Only the first thing that the test lacks is recorded. Missing data and mounts come first,
	 * because they can change while the settings stay the same, and must then change
	 * restore_test_spec_digest. */
	note_gaps(&b);
	copy_mounts(&b);
	note_lacking_services(&b);
	note_lack(&b, restore_test_rights_copy(backups->arena, from, b.container));
	return b.test;
}

const char *restore_test_spec_target(const struct restore_test_spec *t, const struct service *s,
				     const struct offsite_run_part *part)
{
	if (part->kind == RESTIC_VOLUME)
		return strings_have(&t->emptied, part->name) ? NULL :
							       labels_get(&t->volumes, part->name);
	return t->takes_dump && strcmp(part->name, s->spec.name) == 0 &&
			       data_writers_settings(s).backup_load ?
		       RESTORE_TEST_SERVICE :
		       NULL;
}

const char *restore_test_spec_digest(struct arena *a, const struct service *s,
				     const struct restore_test_spec *t)
{
	const struct container_spec *original = s->spec.task_template.container_spec;
	struct service_spec spec = t->service.spec;
	struct container_spec c = *spec.task_template.container_spec;
	char *hex = arena_new(a, SHA256_HEX);
	uint8_t hash[SHA256_LEN];
	struct json_writer w;
	struct buf text;

	/* Hash the original's mounts, because those of the test get new names each time. */
	c.mounts = original->mounts;
	spec.task_template.container_spec = &c;
	spec.task_template.placement = NULL;
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	json_open_array(&w);
	model_encode(&w, &service_spec_table, MODEL_STORE, &spec);
	json_write_str(&w, t->lacks);
	json_write_str(&w, t->takes_dump ? "dump" : "volumes");
	json_write_str(&w, labels_get(&original->labels, PROJECTS_FILES_LABEL));
	json_close_array(&w);
	sha256(buf_slice(&text), hash);
	buf_wipe(&text);
	sha256_hex(hash, hex);
	return hex;
}
