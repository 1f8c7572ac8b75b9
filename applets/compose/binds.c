/* Binds of a project. Under Compose they all lie on one host; a swarm's task may run on another.
 *
 * Read-only files of the user's travel as secrets, because they may be keys: each node keeps them
 * in memory, and new content replaces the tasks. A folder becomes an empty tmpfs with its files
 * mounted in it. Any other bind keeps its service on the host that has the path. */
#include <string.h>

#include "applets/compose/private.h"
#include "applets/spec/mounts.h"
#include "applets/spec/payloads.h"
#include "codec/base64.h"
#include "crypt/sha256.h"

#define HOST_CONSTRAINT "node.id=="

struct travel {
	struct project *project;
	const struct host *host;
	struct strings written; /* sources that a service may write to */
	struct strings *missing;
	struct map secrets; /* path -> name */
	uint64_t files, bytes; /* that travel so far */
	struct errmsg *msg;
};

/* A file or an empty folder in a bind. */
struct piece {
	const char *below; /* "" or "/path" */
	struct tar_entry entry;
};

/* Returns 1 for what each host has of its own. */
static int is_system_path(const char *path)
{
	static const char *const folders[] = {
		"/dev",
		"/proc",
		"/sys",
		"/run",
		"/var/run",
		"/var/log",
		"/var/lib/docker",
		"/var/lib/containers",
		"/lib/modules",
		"/etc/localtime",
		"/etc/timezone",
		"/etc/machine-id",
		"/etc/os-release",
		"/etc/ssl/certs",
		"/usr/share/zoneinfo",
	};

	for (size_t i = 0; i < sizeof(folders) / sizeof(*folders); i++)
		if (stack_is_within(path, folders[i]))
			return 1;
	return !path[1];
}

static struct mount *mount_of_bind(const struct member *m, const struct stack_bind *b)
{
	return LIST_AT(&m->container->mounts, struct mount, b->mount);
}

static void add_bind_piece(struct arena *a, struct list *all, const struct piece *piece)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(*piece));
	*LIST_AT(all, struct piece, all->count++) = *piece;
}

/* Lists what the source has. Returns why that cannot travel, or NULL. */
static const char *list_pieces(struct travel *t, const char *source, struct list *pieces)
{
	const struct compose_edge *edge = t->project->edge;
	struct arena *a = t->project->cli->arena;
	struct strings queue = strings_with(a, &(struct strings){ NULL, 0 }, ""), names;
	uint64_t bytes = t->bytes, files = t->files;
	struct errmsg why = { "" };

	for (uint32_t i = 0; i < queue.count; i++) {
		const char *path = arena_printf(a, "%s%s", source, queue.items[i]);
		struct piece piece = { .below = queue.items[i] };

		names.count = 0;
		if (edge->look(a, path, i == 0, &piece.entry, &why) < 0 ||
		    (piece.entry.kind == TAR_FOLDER && edge->list(a, path, &names, &why) < 0))
			return arena_str(a, slice_of(why.text));
		if (piece.entry.kind != TAR_FOLDER && piece.entry.kind != TAR_FILE)
			return arena_printf(a, "%s is a link or a special file", path);
		if (piece.entry.size > SECRET_DATA_MAX)
			return arena_printf(a, "%s has 500 KiB or more", path);
		if (!names.count && !map_get(&t->secrets, slice_of(path))) {
			bytes += piece.entry.size;
			files++;
		}
		if (bytes > BINDS_BYTES_MAX || files > BINDS_FILES_MAX ||
		    queue.count + names.count > 4 * BINDS_FILES_MAX)
			return arena_printf(a, "at most %d files with %d MiB travel in a project",
					    BINDS_FILES_MAX, BINDS_BYTES_MAX >> 20);
		if (!names.count)
			add_bind_piece(a, pieces, &piece);
		for (uint32_t k = 0; k < names.count; k++)
			queue = strings_with(a, &queue,
					     arena_printf(a, "%s/%s", piece.below, names.items[k]));
	}
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): without names, it is a piece */
	return queue.count == 1 && LIST_AT(pieces, struct piece, 0)->entry.kind == TAR_FOLDER ?
		       "it is empty" :
		       NULL;
}

/* The name does not depend on where the project lies. */
static const char *secret_name_of(const struct project *p, const char *path)
{
	const char *own = stack_is_within(path, p->folder) ? path + strlen(p->folder) : path;
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(slice_of(own), hash);
	sha256_hex(hash, hex);
	return stack_fit_name(p->cli->arena, arena_printf(p->cli->arena, "%s_%.24s-%.12s", p->name,
							  strrchr(path, '/') + 1, hex));
}

/* Makes a secret of the file, unless that exists. Returns why it cannot, or NULL. */
static const char *add_file_secret(struct travel *t, const char *path)
{
	struct project *p = t->project;
	struct arena *a = p->cli->arena;
	struct list *all = &p->stack.payloads[PAYLOAD_SECRET];
	struct payload_spec spec = {
		.name = secret_name_of(p, path),
		.labels = labels_with(a, &(struct labels){ NULL, 0 }, STACK_LABEL, p->name),
	};
	struct errmsg why = { "" };
	struct buf bytes, text;
	int err;

	if (map_get(&t->secrets, slice_of(path)))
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
	t->bytes += bytes.len;
	t->files++;
	buf_wipe(&bytes);
	buf_wipe(&text);
	if (err < 0)
		return arena_str(a, slice_of(why.text));
	all->items = arena_grow(a, all->items, all->count, sizeof(struct stack_payload));
	*LIST_AT(all, struct stack_payload, all->count++) = (struct stack_payload){ .spec = spec };
	map_set(&t->secrets, slice_of(path), arena_str(a, slice_of(spec.name)));
	return NULL;
}

static void add_empty_folder(struct arena *a, struct list *mounts, const char *target)
{
	const struct mount_draft draft = {
		.type = MOUNT_TMPFS, .target = target, .read_only = 1, .tmpfs_mode = 0755
	};

	mounts->items = arena_grow(a, mounts->items, mounts->count, sizeof(struct mount));
	/* The draft is valid. */
	(void)mounts_finish(a, &draft, LIST_AT(mounts, struct mount, mounts->count++), NULL);
}

/* Returns 1 if another mount in the bind's folder hides this path. */
static int is_hidden_piece(struct arena *a, const struct member *m, const char *top,
			   const char *path)
{
	for (uint32_t i = 0; i < m->container->mounts.count; i++) {
		const char *target = LIST_AT(&m->container->mounts, struct mount, i)->target;

		target = stack_path(a, "/", slice_of(target));
		if (strlen(target) > strlen(top) && stack_is_within(path, target))
			return 1;
	}
	return 0;
}

/* Adds what replaces the bind to the member's secrets and to mounts. Returns why the bind cannot
 * travel, or NULL. */
static const char *send_bind(struct travel *t, struct member *m, const struct mount *bind,
			     struct list *mounts)
{
	struct arena *a = t->project->cli->arena;
	const char *top = stack_path(a, "/", slice_of(bind->target)), *why = NULL;
	struct list pieces = { NULL, 0 }, *secrets = &m->container->secrets;

	if (!bind->read_only)
		return "it is writable";
	/* A node keeps the files only while their task runs. */
	if (m->details->lends_volumes &&
	    m->spec->task_template.restart_policy->condition != RESTART_ANY)
		return "another service needs it after this one has ended";
	for (uint32_t i = 0; i < t->written.count; i++)
		if (stack_is_within(bind->source, t->written.items[i]) ||
		    stack_is_within(t->written.items[i], bind->source))
			return arena_printf(a, "a service writes to %s", t->written.items[i]);
	why = list_pieces(t, bind->source, &pieces);
	for (uint32_t i = 0; i < pieces.count && !why; i++)
		if (LIST_AT(&pieces, struct piece, i)->entry.kind == TAR_FILE)
			why = add_file_secret(
				t, arena_printf(a, "%s%s", bind->source,
						LIST_AT(&pieces, struct piece, i)->below));
	for (uint32_t i = 0; i < pieces.count && !why; i++) {
		const struct piece *piece = LIST_AT(&pieces, struct piece, i);
		const char *target = arena_printf(a, "%s%s", top, piece->below);
		const char *name = map_get(
			&t->secrets, slice_of(arena_printf(a, "%s%s", bind->source, piece->below)));

		if (i == 0 && *piece->below)
			add_empty_folder(a, mounts, top);
		if (is_hidden_piece(a, m, top, target))
			continue;
		if (piece->entry.kind == TAR_FOLDER) {
			add_empty_folder(a, mounts, target);
			continue;
		}
		secrets->items = arena_grow(a, secrets->items, secrets->count,
					    sizeof(struct payload_reference));
		*LIST_AT(secrets, struct payload_reference, secrets->count++) =
			payload_reference_new(
				a, name, target, arena_printf(a, "%u", piece->entry.uid),
				arena_printf(a, "%u", piece->entry.gid), piece->entry.mode & 0777);
	}
	return why;
}

/* Returns the constraint with which an earlier `up` has tied the member to a host, or NULL. */
static const char *find_earlier_tie(const struct member *m)
{
	const struct placement *had = m->stored ? m->stored->spec.task_template.placement : NULL;

	for (uint32_t i = 0; had && i < had->constraints.count; i++)
		if (slice_has_prefix(slice_of(had->constraints.items[i]), HOST_CONSTRAINT) &&
		    !strings_have(&m->spec->task_template.placement->constraints,
				  had->constraints.items[i]))
			return had->constraints.items[i];
	return NULL;
}

void binds_tie(struct arena *a, struct member *m, const struct host *host)
{
	struct strings *constraints = &m->spec->task_template.placement->constraints;
	const char *tie = find_earlier_tie(m);

	if (m->is_tied)
		return;
	m->is_tied = 1;
	if (!tie)
		tie = arena_printf(a, HOST_CONSTRAINT "%s", host->node_id);
	if (!strings_have(constraints, tie))
		*constraints = strings_with(a, constraints, tie);
}

/* Notes a missing source, which becomes a folder. */
static int check_bind_source(struct travel *t, const struct stack_bind *b, const char *source)
{
	struct arena *a = t->project->cli->arena;
	struct tar_entry found;

	if (t->project->edge->look(a, source, 1, &found, NULL) != ERR_NOT_FOUND)
		return 0;
	if (!b->may_create)
		return errmsg_set(t->msg, ERR_NOT_FOUND,
				  "%s: %s does not exist: create it, or set bind.create_host_path",
				  b->place, source);
	*t->missing = strings_with(a, t->missing, source);
	return 0;
}

/* Sets *needs_tie if the member must stay on the host of this bind. why: it cannot travel. */
static int keep_bind(struct travel *t, const struct member *m, const struct stack_bind *b,
		     const char *why, int *needs_tie)
{
	const struct mount *bind = mount_of_bind(m, b);
	struct cli *cli = t->project->cli;
	const char *here = arena_printf(cli->arena, HOST_CONSTRAINT "%s", t->host->node_id);
	const char *before = find_earlier_tie(m);

	if (b->is_users && !t->host->is_here)
		return errmsg_set(t->msg, ERR_UNSUPPORTED,
				  "%s: %s is on this computer, and cannot go to the nodes: %s; "
				  "%suse a named volume, or copy the project to %s and run this "
				  "command there",
				  b->place, bind->source, why,
				  bind->read_only ? "" : "add :ro to send its files, ",
				  t->host->name);
	if (b->is_users && before && strcmp(before, here) != 0)
		return errmsg_set(
			t->msg, ERR_EXISTS,
			"%s: the service has its folders on node %s: run this command "
			"there, or copy them here and run 'swarmbox compose down %s' first",
			b->place, before + strlen(HOST_CONSTRAINT), m->details->key);
	/* A file that places the service itself means the paths of those nodes. */
	if (!b->is_users &&
	    (m->spec->mode.global || m->spec->mode.global_job || m->details->is_placed))
		return 0;
	if (b->is_users && bind->read_only)
		cli_printf(cli, CLI_ERR, "%s runs on %s, because %s does not travel: %s\n",
			   m->details->key, t->host->name, bind->source, why);
	*needs_tie = 1;
	return t->host->is_here && (!before || strcmp(before, here) == 0) ?
		       check_bind_source(t, b, bind->source) :
		       0;
}

static int prepare_member_binds(struct travel *t, struct member *m)
{
	struct arena *a = t->project->cli->arena;
	const struct list *binds = &m->details->binds;
	struct list mounts = { NULL, 0 };
	int needs_tie = 0;
	uint32_t next = 0;

	for (uint32_t i = 0; i < m->container->mounts.count; i++) {
		const struct mount *one = LIST_AT(&m->container->mounts, struct mount, i);
		const struct stack_bind *b = NULL;
		const char *why = "";

		if (next < binds->count && LIST_AT(binds, struct stack_bind, next)->mount == i)
			b = LIST_AT(binds, struct stack_bind, next++);
		if (b && b->is_users)
			why = send_bind(t, m, one, &mounts);
		if (!why)
			continue;
		if (b && m->is_chosen && (b->is_users || !is_system_path(one->source)) &&
		    keep_bind(t, m, b, why, &needs_tie) < 0)
			return ERR_INVALID;
		mounts.items = arena_grow(a, mounts.items, mounts.count, sizeof(*one));
		*LIST_AT(&mounts, struct mount, mounts.count++) = *one;
	}
	m->container->mounts = mounts;
	if (needs_tie)
		binds_tie(a, m, t->host);
	return 0;
}

int binds_prepare(struct project *p, const struct host *host, struct strings *missing,
		  struct errmsg *msg)
{
	struct travel t = { .project = p, .host = host, .missing = missing, .msg = msg };
	int err = 0;

	for (const struct member *m = p->members; m < p->members + p->count; m++) {
		for (uint32_t i = 0; i < m->details->binds.count; i++) {
			const struct stack_bind *b =
				LIST_AT(&m->details->binds, struct stack_bind, i);

			if (b->is_users && !mount_of_bind(m, b)->read_only)
				t.written = strings_with(p->cli->arena, &t.written,
							 mount_of_bind(m, b)->source);
		}
	}
	map_init(&t.secrets);
	/* Also members that are not chosen, so the limits always hit the same binds. */
	for (struct member *m = p->members; m < p->members + p->count && err == 0; m++)
		err = prepare_member_binds(&t, m);
	map_done(&t.secrets);
	return err;
}
