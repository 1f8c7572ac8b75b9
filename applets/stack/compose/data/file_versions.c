/* Implements file_versions.h. Owners and modes differ between checkouts, but a command should not
 * change them by accident.
 *
 * Easy to get wrong: a checkout that changes any other setting of a service is recorded as the
 * service's checkout. The next `up` there must still not apply the owners of its files, so
 * OWNERS_LABEL records how they differed from the deployed ones. */
#include <string.h>

#include "applets/stack/compose/data/file_versions.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/project/project_volumes.h"
#include "applets/lib/flags/mounts.h"
#include "crypt/sha256.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"

/* A service's label: "NODE:HASH", where HASH covers how the file owners of the checkout in
 * PROJECT_FOLDER_LABEL differ from the deployed ones; or "remote" if that checkout is on another
 * computer. */
#define OWNERS_LABEL PROJECT_LABELS "project.file_owners"

enum { HASH_DIGITS_SHOWN = 16 };

struct owner {
	uint32_t uid, gid, mode;
};

/* A file or folder that the swarm puts into the container, with its owner. A folder of a bind that
 * is sent as secrets (model/projected.h) has neither `file` nor `tmpfs`. */
struct owned {
	const char *key; /* identifies the path in any checkout */
	const char *path;
	struct owner owner;
	struct payload_file *file;
	struct mount *tmpfs;
	const struct owned *deployed; /* its counterpart in the stored service, or NULL */
};

static const char *hash_of_bytes(struct arena *a, struct slice bytes)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(bytes, hash);
	sha256_hex(hash, hex);
	return arena_str(a, (struct slice){ hex, HASH_DIGITS_SHOWN });
}

const char *file_versions_hash(struct arena *a, const struct table *table, const void *object)
{
	struct task_spec former;

	if (table == &task_spec_table) {
		former = image_version_uncorrected(a, object);
		object = &former;
	}
	return hash_of_bytes(a, plan_encode(a, table, object));
}

/* Returns true if the stored service's config hash (PROJECT_HASH_LABEL) would stay the same with
 * container c. */
static bool has_stored_hash(struct arena *a, const struct declared_service *d,
			    struct container_spec *c)
{
	const struct task_spec settings = { .container_spec = c,
					    .resources = d->spec->task_template.resources };

	return d->stored &&
	       slice_is(slice_of(labels_get(&d->stored->spec.labels, PROJECT_HASH_LABEL)),
			file_versions_hash(a, &task_spec_table, &settings));
}

static void take_label_from(struct arena *a, struct labels *to, const struct labels *from,
			    const char *key)
{
	const char *value = labels_get(from, key);

	*to = value ? labels_with(a, to, key, value) : labels_without(a, to, key);
}

static bool is_read_only_tmpfs(const struct mount *m)
{
	return m->read_only && slice_is(slice_of(m->type), "tmpfs");
}

/* ---- owners and modes ---- */

static void add_owned_path(struct arena *a, struct list *all, struct owned one)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(one));
	*LIST_AT(all, struct owned, all->count++) = one;
}

static uint32_t read_owner_id(const char *text)
{
	uint64_t id = 0;

	(void)slice_to_u64(slice_of(text), UINT32_MAX, &id); /* else root */
	return (uint32_t)id;
}

/* Returns a list of struct owned, with the projected folders first and in their order. `details`
 * describes the checkout's service, whose explicit settings are left out; it is NULL for a stored
 * container. */
static struct list list_owned_paths(struct arena *a, const struct container_spec *c,
				    const struct stack_service *details)
{
	const struct list tree = projected_list(a, c);
	struct list all = { NULL, 0 };

	for (uint32_t i = 0; i < tree.count; i++) {
		const struct projected_entry *e = LIST_AT(&tree, struct projected_entry, i);

		if (e->kind == PROJECTED_FOLDER)
			add_owned_path(a, &all,
				       (struct owned){ .key = projected_target(e),
						       .path = projected_target(e),
						       .owner = { e->uid, e->gid, e->mode } });
	}
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (is_read_only_tmpfs(m) && m->tmpfs_options &&
		    (!details || strings_have(&details->from_checkout[PAYLOAD_SECRET], m->target)))
			add_owned_path(
				a, &all,
				(struct owned){ .key = arena_printf(a, "tmpfs %s", m->target),
						.path = m->target,
						.owner.mode = (uint32_t)m->tmpfs_options->mode,
						.tmpfs = m });
	}
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		const struct list *used = kind == PAYLOAD_SECRET ? &c->secrets : &c->configs;

		for (uint32_t i = 0; i < used->count; i++) {
			const struct payload_reference *r =
				LIST_AT(used, struct payload_reference, i);
			const char *in_tree = projected_path_of(c, r);
			struct owned one = { .file = r->file };

			if (details && !in_tree &&
			    !strings_have(&details->from_checkout[kind], r->file->name))
				continue;
			one.path = in_tree ? strchr(in_tree, '/') : r->file->name;
			one.key = arena_printf(a, "%d %s %s", kind, r->name, one.path);
			one.owner = (struct owner){ read_owner_id(r->file->uid),
						    read_owner_id(r->file->gid),
						    (uint32_t)r->file->mode };
			add_owned_path(a, &all, one);
		}
	}
	return all;
}

static void store_owners(struct arena *a, struct container_spec *c, const struct list *all)
{
	const struct list tree = projected_list(a, c);
	const struct owned *folder = all->items;
	const char *label = NULL;

	for (uint32_t i = 0; i < tree.count; i++) {
		const struct projected_entry *e = LIST_AT(&tree, struct projected_entry, i);

		if (e->kind == PROJECTED_FILE)
			break;
		label = label ? arena_printf(a, "%s\n%s", label, e->path) : e->path;
		if (e->kind == PROJECTED_BIND)
			continue;
		const struct owner o = (folder++)->owner;

		label = arena_printf(a, "%s\t%u %u %u", label, o.uid, o.gid, o.mode);
	}
	if (label)
		c->labels = labels_with(a, &c->labels, FILES_LABEL, label);
	for (uint32_t i = 0; i < all->count; i++) {
		const struct owned *one = LIST_AT(all, struct owned, i);
		const struct mount_draft draft = { .type = MOUNT_TMPFS,
						   .target = one->path,
						   .read_only = 1,
						   .tmpfs_mode = one->owner.mode };

		if (one->tmpfs)
			(void)mounts_finish(a, &draft, one->tmpfs, NULL); /* the draft is valid */
		if (!one->file)
			continue;
		one->file->uid = arena_printf(a, "%u", one->owner.uid);
		one->file->gid = arena_printf(a, "%u", one->owner.gid);
		one->file->mode = one->owner.mode;
	}
}

/* Returns the deployed owner and mode, with the executable bit of the checkout, which git keeps. */
static struct owner find_kept_owner(const struct owned *one)
{
	struct owner kept = one->deployed->owner;

	if (one->file && (kept.mode ^ one->owner.mode) & 0100)
		kept.mode = one->owner.mode & 0100 ? kept.mode | 0100 | (kept.mode & 0044) >> 2 :
						     kept.mode & ~0111U;
	return kept;
}

/* Sets `deployed` of each item. Returns a line for each path whose owner or mode differs from the
 * deployed one, and stores the first such path in *first. */
static const char *compare_owners(struct arena *a, const struct declared_service *d,
				  const struct list *all, const char **first)
{
	struct list had = { NULL, 0 };
	const char *lines = "";
	struct map by_key;

	if (d->stored)
		had = list_owned_paths(a, d->stored->spec.task_template.container_spec, NULL);
	map_init(&by_key);
	for (uint32_t i = 0; i < had.count; i++)
		map_set(&by_key, slice_of(LIST_AT(&had, struct owned, i)->key),
			LIST_AT(&had, struct owned, i));
	for (uint32_t i = 0; i < all->count; i++) {
		struct owned *one = LIST_AT(all, struct owned, i);
		const struct owner own = one->owner;

		one->deployed = map_get(&by_key, slice_of(one->key));
		const struct owner kept = one->deployed ? find_kept_owner(one) : own;

		if (own.uid == kept.uid && own.gid == kept.gid && own.mode == kept.mode)
			continue;
		*first = *lines ? *first : one->path;
		lines = arena_printf(a, "%s%s %u %u %u\n", lines, one->key, own.uid, own.gid,
				     own.mode);
	}
	map_done(&by_key);
	return lines;
}

/* Makes the service's user the owner of files that it could not read, because another computer's
 * user ids mean nothing on the hosts. This applies only to a new file or a new user: an `up`
 * without changes must restart nothing. */
static void open_to_user(const struct project *p, const struct declared_service *d,
			 const struct list *all)
{
	const struct slice written = slice_of(d->container->user);
	const struct slice user =
		written.len ? written : json_string(json_get(json_get(d->image, "Config"), "User"));
	const int is_new_user =
		d->stored &&
		!slice_equal(written, slice_of(d->stored->spec.task_template.container_spec->user));
	struct slice group = user;
	const struct slice name = slice_cut(&group, ':');
	uint64_t uid = 0, gid = UINT64_MAX;
	const int is_number = slice_to_u64(name, UINT32_MAX - 1, &uid) == 0;

	if (!name.len || slice_is(name, "root") || (is_number && !uid))
		return;
	/* a group name leaves gid matching no file */
	(void)slice_to_u64(group, UINT32_MAX - 1, &gid);
	for (uint32_t i = 0; i < all->count; i++) {
		struct owned *one = LIST_AT(all, struct owned, i);
		struct owner *o = &one->owner;

		if ((one->deployed && !is_new_user) || o->mode & (o->gid == gid ? 0040 : 0004))
			continue;
		if (!is_number) {
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s runs as %.*s, who may be unable to read %s (owner "
				   "%u, mode %o): give the service's user as a number\n",
				   d->details->key, SLICE_SHOWN(name), one->path, o->uid, o->mode);
			return;
		}
		o->uid = (uint32_t)uid;
	}
}

/* Returns true if the service was deployed from this checkout, and the checkout's owners have
 * changed since. */
static bool has_own_checkout_changed(const struct project *p, const struct declared_service *d,
				     const struct host *host, const char *note)
{
	const struct labels *labels = &d->stored->spec.labels;
	const struct slice noted = slice_of(labels_get(labels, OWNERS_LABEL));

	return project_has_deployed(p, d) &&
	       (!noted.len || (slice_has_prefix(noted, host->node_id) && !slice_is(noted, note)));
}

static const char *note_owners(struct arena *a, const struct host *host, const char *differences)
{
	if (!host->is_here)
		return "remote";
	return arena_printf(a, "%s:%s", host->node_id, hash_of_bytes(a, slice_of(differences)));
}

/* Decides whether the service's files get the checkout's owners and modes, or keep the deployed
 * ones. Returns the value for OWNERS_LABEL, or NULL if the service has no such files. */
static const char *settle_owners(const struct project *p, struct declared_service *d,
				 const struct host *host, int is_forced)
{
	struct arena *a = p->cli->arena;
	const struct list all = list_owned_paths(a, d->container, d->details);
	const char *first = NULL;

	if (!all.count)
		return NULL;
	const char *note = note_owners(a, host, compare_owners(a, d, &all, &first));

	if (host->is_here && (!first || is_forced || has_own_checkout_changed(p, d, host, note)))
		return note_owners(a, host, "");
	for (uint32_t i = 0; i < all.count; i++) {
		struct owned *one = LIST_AT(&all, struct owned, i);

		if (one->deployed)
			one->owner = find_kept_owner(one);
	}
	if (!host->is_here)
		open_to_user(p, d, &all);
	else if (d->is_chosen && !p->is_quiet && !project_has_deployed(p, d))
		cli_printf(
			p->cli, CLI_ERR,
			"%s keeps the deployed owner and mode of %s: run 'up --force-recreate' to "
			"apply those of this checkout\n",
			d->details->key, first);
	store_owners(a, d->container, &all);
	return note;
}

const struct payload_reference *file_versions_find_file(const struct list *references,
							const char *path)
{
	const struct payload_reference *all = references->items;

	for (uint32_t i = 0; i < references->count; i++)
		if (strcmp(all[i].file->name, path) == 0)
			return &all[i];
	return NULL;
}

void file_versions_prepare(struct project *p, const struct host *host, const struct up_options *o,
			   const struct declared_service *one_off)
{
	struct arena *a = p->cli->arena;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const int is_replaced = d->spec->task_template.force_update != 0;

		if (!d->is_chosen && d != one_off)
			continue;
		const char *note = settle_owners(p, d, host, is_replaced && o->force_recreate > 0);

		/* OWNERS_LABEL must change only together with PROJECT_FOLDER_LABEL, so an unchanged
		 * service keeps its value. */
		if (!is_replaced && has_stored_hash(a, d, d->container))
			take_label_from(a, &d->spec->labels, &d->stored->spec.labels, OWNERS_LABEL);
		else if (note)
			d->spec->labels = labels_with(a, &d->spec->labels, OWNERS_LABEL, note);
	}
}

static uint32_t count_constraints(const struct service_spec *spec)
{
	return spec->task_template.placement ? spec->task_template.placement->constraints.count : 0;
}

int file_versions_check_volumes(const struct project *p, struct errmsg *msg)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		/* A new constraint may choose the host, and so settle which data is used. */
		if (!d->is_chosen || d->skips_deploy || !d->stored ||
		    count_constraints(d->spec) > count_constraints(&d->stored->spec) ||
		    (!d->spec->task_template.force_update &&
		     has_stored_hash(p->cli->arena, d, d->container)))
			continue;
		for (uint32_t i = 0; i < d->container->mounts.count; i++) {
			const char *name = LIST_AT(&d->container->mounts, struct mount, i)->source;
			const struct volume_answer *v = project_volume_find(p, name);

			if (v && *v->question)
				return errmsg_set(msg, ERR_IN_USE, "%s could not start again: %s",
						  d->details->key, v->question);
		}
	}
	return 0;
}
