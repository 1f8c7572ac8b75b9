/* Implements loaded_data.h.
 *
 * Easy to get wrong: the single files that a project binds from its folder on the hosts are all
 * stored in one volume, `releases`. So they are uploaded as one part of the request, which has only
 * these files; the node keeps all other file versions in that volume
 * (daemon/transfer/release/release_versions.h). */
#include "applets/stack/compose/archive/loaded_data.h"
#include <string.h>
#include "applets/lib/model/project.h"
#include "applets/stack/compose/archive/project_parts.h"
#include "applets/swarm/volume/volume_tar.h"

enum { PIECE_BYTES = 128 << 10, PIECE_MAX = 4 * TAR_EXTENSION_MAX };

/* A part of the archive, and its destination in the project. */
struct part_pair {
	const struct archive_part *saved;
	const struct project_part *place; /* NULL for a dump */
	uint32_t part; /* index in the sequence's request */
};

static struct sequence_part *find_sequence_part(const struct loaded_data *x,
						const struct part_pair *pair)
{
	return LIST_AT(&x->sequence.request.parts, struct sequence_part, pair->part);
}

/* ---- the check ---- */

static bool joins_last_part(const struct loaded_data *x, const struct project_part *place)
{
	const struct part_pair *last =
		x->pairs.count ? LIST_AT(&x->pairs, struct part_pair, x->pairs.count - 1) : nullptr;

	return place && last && last->place && projects_is_releases(place->volume) &&
	       strcmp(last->place->volume, place->volume) == 0;
}

static void add_pair(struct loaded_data *x, struct part_pair pair, struct sequence_part part)
{
	struct arena *a = x->project->cli->arena;
	struct list *parts = &x->sequence.request.parts;

	if (!joins_last_part(x, pair.place)) {
		parts->items = arena_grow(a, parts->items, parts->count, sizeof(part));
		*LIST_AT(parts, struct sequence_part, parts->count++) = part;
	}
	pair.part = parts->count - 1;
	x->pairs.items = arena_grow(a, x->pairs.items, x->pairs.count, sizeof(pair));
	*LIST_AT(&x->pairs, struct part_pair, x->pairs.count++) = pair;
}

static void pair_dump(struct loaded_data *x, const struct archive_part *dump)
{
	const struct declared_service *d = project_find_key(x->project, slice_of(dump->name));

	if (!d || !d->stored)
		return;
	/* Skip the dump if --exclude names a volume of its service: loading the dump would empty
	 * that volume. */
	OBJECTS_EACH(archive_part, other, &x->reader->index.parts) {
		if (slice_is(slice_of(other->service), dump->name) &&
		    project_parts_is_excluded(x->excluded, other))
			return;
	}
	add_pair(x, (struct part_pair){ .saved = dump },
		 (struct sequence_part){ .database = d->spec->name });
}

static int pair_data(struct loaded_data *x, const struct archive_part *saved, struct errmsg *msg)
{
	const struct project_part *place =
		project_parts_match(x->project->cli->arena, &x->mounted, saved);

	if (!place)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "project %s has no mount that matches %s: deploy it with the "
				  "same mounts, or add --exclude %s",
				  x->project->name, saved->name, saved->path);
	if (place->obstacle)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "%s cannot be loaded, because %s: add --exclude %s", saved->name,
				  place->obstacle, saved->path);
	const struct placement *placement = place->service->spec->task_template.placement;
	const bool has_node = place->known && place->known->node_id;

	add_pair(x, (struct part_pair){ .saved = saved, .place = place },
		 (struct sequence_part){ place->volume,
					 .preferred = has_node ? place->known->node_id : x->home,
					 .constraints = placement->constraints });
	return 0;
}

/* Refuses parts that another project shares. Each gets its own line, since the list may be too long
 * for one message. */
static int refuse_shared_parts(const struct loaded_data *x, struct errmsg *msg)
{
	struct cli *cli = x->project->cli;
	uint32_t count = 0;

	OBJECTS_EACH(part_pair, pair, &x->pairs) {
		const struct sequence_part *part = find_sequence_part(x, pair);

		if (!part->other_user)
			continue;
		cli_printf(cli, CLI_ERR, "%s is shared with %s: --exclude %s\n", part->volume,
			   part->other_user, pair->saved->path);
		count++;
	}
	if (!count)
		return 0;
	return errmsg_set(msg, ERR_IN_USE, "shared data is not replaced: add %s to load the rest",
			  count == 1 ? "that option" : "these options");
}

int loaded_data_check(struct loaded_data *x, const struct labels *folders, struct errmsg *msg)
{
	const struct project *p = x->project;
	struct cli plain = p->edge->plain; /* bypasses --dry-run: this POST changes nothing */

	x->mounted = project_parts_list(p, folders);
	x->sequence =
		(struct sequence){ &plain, p->name, .request.origin = &x->reader->index.origin };
	int err = 0;

	OBJECTS_EACH(archive_part, saved, &x->reader->index.parts) {
		if (err < 0 || project_parts_is_excluded(x->excluded, saved))
			continue;
		if (saved->kind == ARCHIVE_OF_DUMP)
			pair_dump(x, saved);
		else if (archive_index_is_data(saved))
			err = pair_data(x, saved, msg);
	}
	if (err == 0 && x->pairs.count)
		err = sequence_check(&x->sequence, msg);
	x->sequence.cli = p->cli;
	return err < 0 ? err : refuse_shared_parts(x, msg);
}

/* ---- what the user is told ---- */

static bool is_replaced(const struct loaded_data *x, const struct project_part *place)
{
	OBJECTS_EACH(part_pair, pair, &x->pairs) {
		if (pair->place && pair->place->saved.path == place->saved.path)
			return true;
	}
	return false;
}

/* Returns the name to print. It includes the replica, since per-replica volumes share one name. */
static const char *describe_place(struct arena *a, const struct project_part *place)
{
	const struct archive_part *part = &place->saved;

	return part->slot ? arena_printf(a, "%s (replica %ju)", part->name, part->slot) :
			    part->name;
}

bool loaded_data_tell(const struct loaded_data *x)
{
	const struct project *p = x->project;
	const char *names = "";

	OBJECTS_EACH(part_pair, pair, &x->pairs) {
		if (pair->place && pair->place->known)
			names = arena_printf(p->cli->arena, "%s%s%s", names, *names ? ", " : "",
					     describe_place(p->cli->arena, pair->place));
		if (!pair->place && !find_sequence_part(x, pair)->is_unused)
			cli_printf(p->cli, CLI_ERR,
				   "note: %s is loaded from its dump, and so keeps its own users "
				   "and passwords\n",
				   pair->saved->name);
	}
	OBJECTS_EACH(project_part, place, &x->mounted) {
		if (archive_index_is_data(&place->saved) && place->known && !is_replaced(x, place))
			cli_printf(p->cli, CLI_ERR, "note: %s stays as it is\n",
				   describe_place(p->cli->arena, place));
	}
	if (*names)
		cli_printf(p->cli, CLI_ERR, "The archive of %s replaces this data of %s: %s\n",
			   x->reader->index.origin.project, p->name, names);
	return *names;
}

const char *loaded_data_find_home(const struct loaded_data *x)
{
	OBJECTS_EACH(part_pair, pair, &x->pairs) {
		const struct sequence_part *part = find_sequence_part(x, pair);

		if (pair->place && !part->constraints.count)
			return part->node_id;
	}
	return nullptr;
}

struct strings loaded_data_list_volumes(const struct loaded_data *x)
{
	struct strings names = {};

	OBJECTS_EACH(sequence_part, part, &x->sequence.request.parts) {
		if (!part->database)
			names = strings_with(x->project->cli->arena, &names, part->volume);
	}
	return names;
}

/* ---- the fetch ---- */

/* The state of one upload, which sends one or more parts of the archive to a node. */
struct part_input {
	struct loaded_data *data;
	const struct part_pair *pair, *end; /* the range of pairs that are still to send */
	bool is_in_pair;
	const char *top; /* replaces the part's path in the tar entries (archive_reader_pack) */
	struct buf piece;
	size_t given_bytes; /* bytes of `piece` that have been sent */
};

/* Begins a single bound file, which the volume `releases` stores in a folder for each version of
 * its content. Writes that folder's tar entry, and returns the file's name in the volume. A file
 * that is newer than its folder is treated as written by a task, so no later `up` removes it. */
static const char *begin_version(struct part_input *in, const struct project_part *place)
{
	struct arena *a = in->data->project->cli->arena;
	const struct slice version = projects_version_of(place->source);

	tar_write_head(&in->piece, &(struct tar_entry){ TAR_FOLDER, version, .mode = 0755 });
	return arena_printf(a, ".%s", place->source + strlen(place->volume));
}

static int begin_pair(struct part_input *in, struct errmsg *msg)
{
	const struct project_part *place = in->pair->place;

	in->is_in_pair = true;
	if (!place)
		in->top = nullptr;
	else if (projects_is_releases(place->volume))
		in->top = begin_version(in, place);
	else if (in->pair->saved->kind == ARCHIVE_OF_FILE)
		in->top = strrchr(place->source, '/') ? strrchr(place->source, '/') + 1 : "file";
	else
		in->top = ".";
	return archive_reader_seek(in->data->reader, in->pair->saved, msg);
}

/* Fills in->piece with the next bytes to send. It stays empty at the end of the input. */
static int fill_piece(struct part_input *in, struct errmsg *msg)
{
	buf_reset(&in->piece);
	in->given_bytes = 0;
	while (in->pair < in->end && in->piece.len < PIECE_BYTES) {
		if (!in->is_in_pair && begin_pair(in, msg) < 0)
			return ERR_CORRUPT;
		const int more = archive_reader_pack(in->data->reader, in->pair->saved, in->top,
						     &in->piece, PIECE_BYTES, msg);

		if (more)
			return more < 0 ? more : 0;
		in->is_in_pair = false;
		in->pair++;
		if (in->pair == in->end && in->top)
			tar_write_end(&in->piece);
	}
	return 0;
}

static int read_part_input(void *context, size_t max, struct slice *bytes, struct errmsg *msg)
{
	struct part_input *in = context;

	if (in->given_bytes == in->piece.len && fill_piece(in, msg) < 0)
		return ERR_CORRUPT;
	*bytes = slice_skip(buf_slice(&in->piece), in->given_bytes);
	bytes->len = bytes->len < max ? bytes->len : max;
	in->given_bytes += bytes->len;
	return 0;
}

static int fetch_part(struct loaded_data *x, const struct part_pair *first,
		      const struct part_pair *end, struct errmsg *msg)
{
	struct part_input in = { x, first, .end = end };
	struct volume_tar_exchange e = { first->place ? first->saved->name : first->saved->path,
					 .read = read_part_input, .context = &in,
					 .is_quiet = x->is_quiet };

	buf_init(&in.piece, PIECE_MAX);
	const int err = sequence_fetch(&x->sequence, find_sequence_part(x, first), &e, msg);

	buf_done(&in.piece);
	return err < 0 ? errmsg_prefix(msg, err, "%s", e.title) : 0;
}

static void keep_staged_parts(void *context)
{
	struct loaded_data *x = context;

	sequence_keep(&x->sequence);
}

int loaded_data_fetch(struct loaded_data *x, struct errmsg *msg)
{
	const struct part_pair *all = x->pairs.items;

	x->reader->on_read = keep_staged_parts;
	x->reader->context = x;
	for (uint32_t first = 0, end = 0; first < x->pairs.count; first = end) {
		while (end < x->pairs.count && all[end].part == all[first].part)
			end++;
		if (!find_sequence_part(x, &all[first])->is_unused &&
		    fetch_part(x, &all[first], &all[end], msg) < 0)
			return ERR_IO;
	}
	return 0;
}
