/* Implements projection.h. The files become secrets, because they may be keys: each node keeps them
 * in memory, and new content replaces the tasks. Where they do not fit the tree of
 * model/projected.h, a folder becomes an empty tmpfs with its files mounted in it. */
#include <assert.h>
#include <string.h>

#include "applets/stack/compose/data/projection.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/project/project.h"
#include "applets/lib/flags/mounts.h"
#include "applets/lib/flags/payloads.h"
#include "applets/stack/deploy/send.h"
#include "base/path.h"
#include "codec/base64.h"
#include "crypt/sha256.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"

struct projection {
	struct project *project;
	const struct host *host;
	struct strings written; /* sources that a service may write to */
	struct map secrets; /* file's path -> name of the secret that carries its content */
	struct strings pointers; /* the paths in `secrets` that are Git LFS pointers */
	uint64_t files, bytes; /* totals of the files projected so far */
	/* number of the current service's binds that are in its tree of projected files
	 * (model/projected.h) */
	uint32_t binds;
};

/* A file or a folder in a bind. */
struct piece {
	/* its path below the bind's source: "/path", or "" for the source itself */
	const char *below;
	struct tar_entry entry;
	int has_names;
};

static void add_bind_piece(struct arena *a, struct list *all, const struct piece *piece)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(*piece));
	*LIST_AT(all, struct piece, all->count++) = *piece;
}

/* Omits .git, which changes with each `git status`, and may have a password in a remote's URL. */
static void omit_git_folder(struct strings *names)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < names->count; i++) {
		if (strcmp(names->items[i], ".git") != 0)
			names->items[count++] = names->items[i];
	}
	names->count = count;
}

/* Lists the files and folders of a bind's source in *pieces. Returns why they cannot be sent as
 * secrets, or NULL. */
static const char *list_pieces(struct projection *x, const char *source, struct list *pieces)
{
	const struct compose_edge *edge = x->project->edge;
	struct arena *a = x->project->cli->arena;
	struct strings queue = strings_with(a, &(struct strings){ NULL, 0 }, ""), names;
	uint64_t bytes = x->bytes, files = x->files;
	struct errmsg why = { "" };

	for (uint32_t i = 0; i < queue.count; i++) {
		const char *path = arena_printf(a, "%s%s", source, queue.items[i]);
		struct piece piece = { .below = queue.items[i] };

		names.count = 0;
		if (edge->look(a, path, i == 0, &piece.entry, &why) < 0 ||
		    (piece.entry.kind == TAR_FOLDER && edge->list(a, path, &names, &why) < 0))
			return arena_str(a, slice_of(why.text));
		omit_git_folder(&names);
		if (piece.entry.kind != TAR_FOLDER && piece.entry.kind != TAR_FILE)
			return arena_printf(a, "%s is a link or a special file", path);
		if (piece.entry.size > SECRET_DATA_MAX)
			return arena_printf(a, "%s has 500 KiB or more", path);
		if (!names.count && !map_get(&x->secrets, slice_of(path))) {
			bytes += piece.entry.size;
			files++;
		}
		if (bytes > BINDS_BYTES_MAX || files > BINDS_FILES_MAX ||
		    queue.count + names.count > 4 * BINDS_FILES_MAX)
			return arena_printf(a,
					    "a project can copy at most %d files with %d MiB to "
					    "the nodes",
					    BINDS_FILES_MAX, BINDS_BYTES_MAX >> 20);
		piece.has_names = names.count > 0;
		add_bind_piece(a, pieces, &piece);
		for (uint32_t k = 0; k < names.count; k++)
			queue = strings_with(a, &queue,
					     arena_printf(a, "%s/%s", piece.below, names.items[k]));
	}
	for (uint32_t i = 0; i < pieces->count; i++)
		if (LIST_AT(pieces, struct piece, i)->entry.kind == TAR_FILE)
			return NULL;
	return "it is empty";
}

/* Returns the name of a file's secret, which does not depend on the checkout's location. */
static const char *secret_name_of(const struct project *p, const char *path)
{
	const char *own = host_path_is_within(path, p->folder) ? path + strlen(p->folder) : path;
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(slice_of(own), hash);
	sha256_hex(hash, hex);
	return stack_fit_name(p->cli->arena, arena_printf(p->cli->arena, "%s_%.24s-%.12s", p->name,
							  strrchr(path, '/') + 1, hex));
}

/* Creates a secret for the file, unless it has one. Returns why that is not possible, or NULL. */
static const char *add_file_secret(struct projection *x, const char *path)
{
	struct project *p = x->project;
	struct arena *a = p->cli->arena;
	struct list *all = &p->stack.payloads[PAYLOAD_SECRET];
	struct payload_spec spec = {
		.name = secret_name_of(p, path),
		.labels = labels_with(a, &(struct labels){ NULL, 0 }, STACK_LABEL, p->name),
	};
	struct errmsg why = { "" };
	struct buf bytes, text;
	int err;

	if (map_get(&x->secrets, slice_of(path)))
		return NULL;
	buf_init(&bytes, SECRET_DATA_MAX);
	buf_init(&text, 2 * (size_t)SECRET_DATA_MAX);
	err = p->cli->read_file(p->cli, path, SECRET_DATA_MAX, &bytes, &why);
	base64_encode(buf_slice(&bytes), &text);
	spec.data = bytes.len ? arena_str(a, buf_slice(&text)) : STACK_EMPTY_TEMPLATE;
	if (!bytes.len) {
		spec.templating = arena_new(a, sizeof(*spec.templating));
		spec.templating->name = "golang";
	}
	if (release_is_pointer(buf_slice(&bytes)))
		x->pointers = strings_with(a, &x->pointers, path);
	x->bytes += bytes.len;
	x->files++;
	buf_wipe(&bytes);
	buf_wipe(&text);
	if (err < 0)
		return arena_str(a, slice_of(why.text));
	all->items = arena_grow(a, all->items, all->count, sizeof(struct stack_payload));
	*LIST_AT(all, struct stack_payload, all->count++) =
		(struct stack_payload){ .spec = spec, .is_mounted_file = 1 };
	map_set(&x->secrets, slice_of(path), arena_str(a, slice_of(spec.name)));
	return NULL;
}

static void add_empty_folder(struct arena *a, struct list *mounts, const char *target,
			     const struct tar_entry *e)
{
	/* The tmpfs belongs to root, so a folder with another owner must be readable by all. */
	const struct mount_draft draft = { .type = MOUNT_TMPFS,
					   .target = target,
					   .read_only = 1,
					   .tmpfs_mode = e->uid ? 0755 : e->mode & 0777 };

	mounts->items = arena_grow(a, mounts->items, mounts->count, sizeof(struct mount));
	/* This cannot fail, since the draft above is a valid mount. */
	(void)mounts_finish(a, &draft, LIST_AT(mounts, struct mount, mounts->count++), NULL);
}

/* Returns true if another mount in the bind's folder hides this path. */
static bool is_hidden_piece(struct arena *a, const struct declared_service *d, const char *top,
			    const char *path)
{
	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const char *target = LIST_AT(&d->container->mounts, struct mount, i)->target;

		target = path_clean(a, "/", slice_of(target));
		if (strlen(target) > strlen(top) && host_path_is_within(path, target))
			return true;
	}
	return false;
}

static void refer_to_piece(struct projection *x, struct declared_service *d, const char *source,
			   const char *top, const struct piece *piece)
{
	struct arena *a = x->project->cli->arena;
	struct list *secrets = &d->container->secrets;
	const struct payload_reference r = payload_reference_new(
		a, map_get(&x->secrets, slice_of(arena_printf(a, "%s%s", source, piece->below))),
		arena_printf(a, "%s%s", top, piece->below), arena_printf(a, "%u", piece->entry.uid),
		arena_printf(a, "%u", piece->entry.gid), piece->entry.mode & 0777);

	secrets->items = arena_grow(a, secrets->items, secrets->count, sizeof(r));
	*LIST_AT(secrets, struct payload_reference, secrets->count++) = r;
}

/* Labels a file's secret as projected. For a file outside the projected tree, the managers could
 * not otherwise tell it from a real secret. */
static void label_as_file(struct projection *x, const char *path)
{
	const struct list *all = &x->project->stack.payloads[PAYLOAD_SECRET];
	const char *name = map_get(&x->secrets, slice_of(path));

	for (uint32_t i = 0; i < all->count && name; i++) {
		struct payload_spec *spec = &LIST_AT(all, struct stack_payload, i)->spec;

		if (strcmp(spec->name, name) == 0)
			spec->labels = labels_with(x->project->cli->arena, &spec->labels,
						   PROJECTED_LABEL, "true");
	}
}

static void mount_each_piece(struct projection *x, struct declared_service *d,
			     const struct mount *bind, const struct list *pieces,
			     struct list *mounts)
{
	struct strings *own = &d->details->from_checkout[PAYLOAD_SECRET];
	struct arena *a = x->project->cli->arena;

	for (uint32_t i = 0; i < pieces->count; i++) {
		const struct piece *piece = LIST_AT(pieces, struct piece, i);
		const char *target = arena_printf(a, "%s%s", bind->target, piece->below);

		if (is_hidden_piece(a, d, bind->target, target))
			continue;
		*own = strings_with(a, own, target);
		label_as_file(x, arena_printf(a, "%s%s", bind->source, piece->below));
		if (piece->entry.kind == TAR_FILE)
			refer_to_piece(x, d, bind->source, bind->target, piece);
		else if (i == 0 || !piece->has_names)
			add_empty_folder(a, mounts, target, &piece->entry);
	}
}

static void add_label_line(struct arena *a, struct labels *all, const char *key, const char *line)
{
	const char *before = labels_get(all, key);

	*all = labels_with(a, all, key, before ? arena_printf(a, "%s\n%s", before, line) : line);
}

/* Returns true if the manager's engine can mount the source that this command reads. */
static bool is_source_live(const struct projection *x, const char *source)
{
	const struct cli *cli = x->project->cli;

	return x->host->is_here && (!cli->check_path || cli->check_path(source, NULL) == 0);
}

static void add_pieces_to_tree(struct projection *x, struct declared_service *d,
			       const struct mount *bind, const struct list *pieces)
{
	struct arena *a = x->project->cli->arena;
	const char *top = arena_printf(a, "%u%s", x->binds++, bind->target);

	add_label_line(a, &d->container->labels, FILES_LABEL, top);
	for (uint32_t i = 0; i < pieces->count; i++) {
		const struct piece *piece = LIST_AT(pieces, struct piece, i);
		const struct tar_entry *e = &piece->entry;

		if (e->kind == TAR_FILE)
			refer_to_piece(x, d, bind->source,
				       arena_printf(a, PROJECTED_PREFIX "%s", top), piece);
		else
			add_label_line(a, &d->container->labels, FILES_LABEL,
				       arena_printf(a, "%s%s\t%u %u %u", top, piece->below, e->uid,
						    e->gid, e->mode & 0777));
	}
	if (!is_source_live(x, bind->source))
		return;
	if (!d->live_sources.count)
		d->spec->labels = labels_with(a, &d->spec->labels, SOURCES_LABEL, x->host->node_id);
	add_label_line(a, &d->spec->labels, SOURCES_LABEL,
		       arena_printf(a, "%s\t%s", bind->target, bind->source));
}

/* Returns true if the container's path `name`, relative to `folder`, lies inside the bind, and the
 * bind's source has no file or folder at that place. */
static bool lacks_mount_point(struct projection *x, const struct mount *bind, const char *folder,
			      const char *name)
{
	struct arena *a = x->project->cli->arena;
	const char *path = path_clean(a, folder, slice_of(name));
	struct tar_entry found;

	return host_path_is_within(path, bind->target) &&
	       x->project->edge->look(
		       a, arena_printf(a, "%s%s", bind->source, path + strlen(bind->target)), 1,
		       &found, NULL) < 0;
}

/* Returns true if the bind can be part of the projected tree. Its names must have no tabs or line
 * breaks, and it must contain each mount point inside it, because the engine cannot create one in a
 * read-only bind. */
static bool fits_in_tree(struct projection *x, const struct declared_service *d,
			 const struct mount *bind, const struct list *pieces)
{
	const struct container_spec *c = d->container;
	const struct payload_reference *secrets = c->secrets.items, *configs = c->configs.items;
	bool fits =
		bind->target[1] && !strpbrk(bind->source, "\t\n") && !strpbrk(bind->target, "\t\n");

	for (uint32_t i = 0; i < pieces->count; i++)
		fits &= !strpbrk(LIST_AT(pieces, struct piece, i)->below, "\t\n");
	for (uint32_t i = 0; i < c->mounts.count; i++)
		fits &= !lacks_mount_point(x, bind, "/",
					   LIST_AT(&c->mounts, struct mount, i)->target);
	for (uint32_t i = 0; i < c->secrets.count; i++)
		fits &= !lacks_mount_point(x, bind, "/run/secrets", secrets[i].file->name);
	for (uint32_t i = 0; i < c->configs.count; i++)
		fits &= !lacks_mount_point(x, bind, "/", configs[i].file->name);
	return fits;
}

/* Returns true if the source is, or has been, a writable folder under /var/lib/swarmbox-projects.
 * Sending the checkout's files instead would hide that folder's data. */
static bool has_own_data(const struct project *p, const char *source)
{
	const char *key = project_path_key(p, source);

	if (!key)
		return false;
	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		if (projects_is_own(v->stored.name) && slice_of(v->stored.key).len &&
		    host_path_is_within(key, v->stored.key))
			return true;
	}
	return false;
}

static bool has_projected_files(const struct container_spec *c, const char *target)
{
	for (uint32_t i = 0; i < c->secrets.count; i++) {
		const struct payload_reference *r =
			LIST_AT(&c->secrets, struct payload_reference, i);
		const char *in_tree = projected_path_of(c, r);

		if (r->file &&
		    host_path_is_within(in_tree ? strchr(in_tree, '/') : r->file->name, target))
			return true;
	}
	return false;
}

/* Notes whether the stored service already has the bind in the same way, so that the user is not
 * told again. A source that tasks mount directly is mentioned only once there is a second node. */
static void compare_stored_bind(const struct projection *x, struct declared_service *d,
				const struct mount *bind, int is_live)
{
	struct arena *a = x->project->cli->arena;

	if (!d->stored ||
	    !has_projected_files(d->stored->spec.task_template.container_spec, bind->target))
		return;
	const struct labels live = projected_sources(a, &d->stored->spec, x->host->node_id);
	const int was_live = labels_get(&live, bind->target) != NULL;

	if (is_live && !was_live) {
		d->regained_source = bind->source;
		d->copy_readers = &d->stored->spec.task_template;
	}
	if (is_live == was_live && (!is_live || d->stored->meta.updated_at > x->host->grown_ns))
		d->told_sources = strings_with(a, &d->told_sources, bind->source);
}

/* Returns why a bind cannot be projected, that is, sent to the nodes as secrets. Otherwise it
 * returns NULL, and lists the bind's files and folders in *pieces. */
static const char *find_obstacle(struct projection *x, const struct declared_service *d,
				 const struct mount *bind, struct list *pieces)
{
	if (!bind->read_only)
		return "it is writable";
	if (has_own_data(x->project, bind->source))
		return "it has been writable";
	/* A node keeps the copied files only while their task runs, so they cannot serve another
	 * service's volumes_from afterwards. */
	if (d->details->lends_volumes &&
	    d->spec->task_template.restart_policy->condition != RESTART_ANY)
		return "another service needs it after this one has ended";
	/* Refuse if a service writes inside or around the source, since a copy would not show those
	 * writes. */
	for (uint32_t i = 0; i < x->written.count; i++) {
		const char *written = x->written.items[i];

		if (host_path_is_within(bind->source, written) ||
		    host_path_is_within(written, bind->source))
			return arena_printf(x->project->cli->arena, "a service writes to %s",
					    written);
	}
	/* The source must have at least one file and no link, and must stay within the limits. */
	return list_pieces(x, bind->source, pieces);
}

/* Adds what replaces the bind to the service's secrets and to mounts. Returns why the bind cannot
 * be projected, or NULL. */
static const char *replace_bind(struct projection *x, struct declared_service *d,
				const struct mount *bind, struct list *mounts)
{
	struct arena *a = x->project->cli->arena;
	const struct mount plain = { .source = bind->source,
				     .target = path_clean(a, "/", slice_of(bind->target)) };
	struct list pieces = { NULL, 0 };
	const char *why = find_obstacle(x, d, bind, &pieces);

	for (uint32_t i = 0; i < pieces.count && !why; i++)
		if (LIST_AT(&pieces, struct piece, i)->entry.kind == TAR_FILE)
			why = add_file_secret(
				x, arena_printf(a, "%s%s", bind->source,
						LIST_AT(&pieces, struct piece, i)->below));
	if (why)
		return why;
	for (uint32_t i = 0; i < x->pointers.count; i++)
		if (host_path_is_within(x->pointers.items[i], bind->source))
			d->pointers = strings_with(a, &d->pointers, x->pointers.items[i]);
	const int fits = fits_in_tree(x, d, &plain, &pieces);
	struct strings *told =
		fits && is_source_live(x, bind->source) ? &d->live_sources : &d->copied_sources;

	if (fits)
		add_pieces_to_tree(x, d, &plain, &pieces);
	else
		mount_each_piece(x, d, &plain, &pieces, mounts);
	*told = strings_with(a, told, bind->source);
	compare_stored_bind(x, d, &plain, told == &d->live_sources);
	return NULL;
}

static void replace_service_binds(struct projection *x, struct declared_service *d)
{
	struct arena *a = x->project->cli->arena;
	struct stack_bind *binds = d->details->binds.items;
	struct list mounts = { NULL, 0 };
	uint32_t next = 0, kept = 0;

	x->binds = 0;
	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const struct mount *one = LIST_AT(&d->container->mounts, struct mount, i);

		if (next < d->details->binds.count && binds[next].mount == i) {
			struct stack_bind b = binds[next++];

			/* Only a path in the project, or with a leading . or ~, is copied. Any
			 * other, such as /etc/hosts, means a file of the node. */
			b.why_kept = b.is_users ? replace_bind(x, d, one, &mounts) : "";
			if (!b.why_kept)
				continue;
			b.mount = mounts.count;
			binds[kept++] = b;
		}
		mounts.items = arena_grow(a, mounts.items, mounts.count, sizeof(*one));
		*LIST_AT(&mounts, struct mount, mounts.count++) = *one;
	}
	d->container->mounts = mounts;
	d->details->binds.count = kept;
}

void projection_prepare(struct project *p, const struct host *host)
{
	struct projection x = { .project = p, .host = host, .written = p->stack.inactive_binds };

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct stack_bind *binds = d->details->binds.items;
		const struct mount *mounts = d->container->mounts.items;

		for (uint32_t i = 0; i < d->details->binds.count; i++)
			if (binds[i].is_users && !binds[i].is_passing &&
			    !mounts[binds[i].mount].read_only)
				x.written = strings_with(p->cli->arena, &x.written,
							 mounts[binds[i].mount].source);
	}
	map_init(&x.secrets);
	/* Include the services that this command does not deploy, so that the limits always hit the
	 * same binds. */
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		replace_service_binds(&x, d);
	map_done(&x.secrets);
}

/* Sets *past by comparing the file with the deployed secret. The managers do the comparison,
 * because only they can read a secret. */
static int compare_projected_file(const struct project *p, const char *path,
				  enum pointer_past *past, struct errmsg *msg)
{
	const struct list *all = &p->stack.payloads[PAYLOAD_SECRET];
	const char *name = secret_name_of(p, path);
	struct stack one = { .name = p->stack.name };
	struct plan plan;

	for (uint32_t i = 0; i < all->count; i++) {
		struct stack_payload *file = LIST_AT(all, struct stack_payload, i);

		if (strcmp(file->spec.name, name) == 0)
			one.payloads[PAYLOAD_SECRET] = (struct list){ file, 1 };
	}
	if (plan_deploy(p->cli->arena, &one, 0, &p->state, &plan, msg) < 0 ||
	    send_comparisons(p->cli, &plan, msg) < 0)
		return ERR_IO;
	const struct plan_step *step = plan.steps.items;

	assert(plan.steps.count == 1);
	*past = step->has_new_data ? POINTER_REPLACES : POINTER_IS_SAME;
	*past = step->before ? *past : POINTER_IS_NEW;
	return 0;
}

int projection_check(const struct project *p, int is_one_off, struct errmsg *msg)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->pointers.count && d->is_chosen; i++) {
			const char *path = d->pointers.items[i];
			const int is_bound = strings_have(&d->copied_sources, path) ||
					     strings_have(&d->live_sources, path);
			enum pointer_past past = POINTER_IS_NEW;

			if (compare_projected_file(p, path, &past, msg) < 0)
				return ERR_IO;
			if (is_one_off && d->stored && past != POINTER_IS_NEW)
				continue; /* `run` uses the files of the last `up` */
			if (release_files_judge_pointer(p->cli, path, past, is_bound, msg) < 0)
				return errmsg_prefix(msg, ERR_INVALID, "%s", d->details->place);
		}
	}
	return 0;
}

void projection_tell(const struct project *p, const struct host *host)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen || p->is_quiet || p->edge->has_unpacked_files)
			continue;
		for (uint32_t i = 0; i < d->copied_sources.count; i++)
			if (!strings_have(&d->told_sources, d->copied_sources.items[i]))
				cli_printf(p->cli, CLI_ERR,
					   "%s gets a copy of %s: run 'up' after a change\n",
					   d->details->key, d->copied_sources.items[i]);
		for (uint32_t i = 0; i < d->live_sources.count && !host->is_alone; i++)
			if (!strings_have(&d->told_sources, d->live_sources.items[i]))
				cli_printf(p->cli, CLI_ERR,
					   "%s gets a copy of %s, except on %s: tasks there read "
					   "the original. For tasks elsewhere, run 'up' after a "
					   "change\n",
					   d->details->key, d->live_sources.items[i], host->name);
	}
}

/* Returns true if the deploy keeps the containers that read a projected copy of a bind. The
 * placement is not compared, because changing it replaces no container that still fits it. */
static bool keeps_copy_readers(const struct declared_service *d)
{
	struct task_spec now = d->stored->spec.task_template;

	now.placement = d->copy_readers->placement;
	return model_equal(&task_spec_table, d->copy_readers, &now);
}

void projection_warn_of_copies(const struct project *p)
{
	for (const struct declared_service *d = p->declared;
	     d < p->declared + p->count && !p->is_dry; d++)
		if (d->is_chosen && d->regained_source && d->live_sources.count &&
		    keeps_copy_readers(d))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s may read a copy of %s: after an edit, run 'up', "
				   "not a reload\n",
				   d->details->key, d->regained_source);
}
