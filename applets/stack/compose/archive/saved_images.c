/* Implements saved_images.h. */
#include "applets/stack/compose/archive/saved_images.h"
#include <string.h>
#include "applets/lib/engine/images/image.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/stack/compose/archive/project_parts.h"
#include "applets/stack/compose/images/image_origins.h"
#include "docker/reference.h"

enum { PIECE_BYTES = 64 << 10, UPLOAD_MAX = 4 * TAR_EXTENSION_MAX, SHORT_ID_DIGITS = 12 };

/* ---- saving ---- */

static const char *name_built_image(struct arena *a, const char *project, const char *service)
{
	return reference_familiar(a, arena_printf(a, "%s-%s", project, service));
}

/* Adds the service to the users of the image with that id in `all`, which gets a new image if
 * necessary. After an `up` of only some services, two different images may have the same name. */
static void add_image_user(const struct project *p, const struct declared_service *d,
			   const char *id, struct list *all)
{
	struct arena *a = p->cli->arena;
	const char *key = d->details->key, *name = reference_familiar(a, d->container->image);

	if (strchr(name, '@') || slice_has_prefix(slice_of(name), "sha256:"))
		name = name_built_image(a, p->name, key);
	for (uint32_t i = 0; i < all->count; i++) {
		struct archive_part *image = LIST_AT(all, struct archive_part, i);

		if (strcmp(image->id, id) == 0) {
			image->users = strings_with(a, &image->users, key);
			return;
		}
		if (strcmp(image->name, name) == 0)
			name = name_built_image(a, p->name, key);
	}
	all->items = arena_grow(a, all->items, all->count, sizeof(struct archive_part));
	*LIST_AT(all, struct archive_part, all->count++) =
		(struct archive_part){ ARCHIVE_OF_IMAGE, name, arena_printf(a, "images/%s", key),
				       .id = id,
				       .users = strings_with(a, &(struct strings){}, key) };
}

struct list saved_images_list(const struct project *p)
{
	struct list all = {};

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (task_image_id_of(d->container))
			add_image_user(p, d, task_image_id_of(d->container), &all);
	}
	return all;
}

/* Returns the image's id in an engine, or NULL. `engine` is "" or "/nodes/ID". Another kind of
 * image store gives the image another id, so swarmbox's own tag for the image is matched, too. */
static const char *find_in_engine(struct cli *cli, const char *engine, const char *id)
{
	struct arena *a = cli->arena;
	const char *key = own_tags_of_id(a, OWN_TAG_PUSHED, id);
	const struct json *all = nullptr;

	if (cli_get(cli, a, arena_printf(a, "%s/images/json", engine), &all,
		    &(struct errmsg){ "" }) < 0)
		return nullptr;
	for (const struct json *image = json_first(all); image; image = json_next(image)) {
		bool is_wanted = slice_is(json_string(json_get(image, "Id")), id);

		for (const struct json *tag = json_first(json_get(image, "RepoTags")); tag && key;
		     tag = json_next(tag))
			is_wanted |= slice_is(own_tags_key(json_string(tag)), key);
		if (is_wanted)
			return json_text(a, image, "Id");
	}
	return nullptr;
}

int saved_images_locate(const struct project *p, const struct archive_part *image,
			const char **path, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *engine = "", *id = find_in_engine(p->cli, engine, image->id);
	struct objects nodes = {};

	if (!id && objects_list(p->cli, a, "/nodes", &node_table, &nodes, msg) < 0)
		return ERR_IO;
	OBJECTS_EACH(node, n, &nodes) {
		if (id || n->status.state != NODE_READY)
			continue;
		engine = cli_path(a, "/nodes/%s", n->meta.id);
		id = find_in_engine(p->cli, engine, image->id);
	}
	if (!id)
		return errmsg_set(msg, ERR_NOT_FOUND,
				  "no host has the image %s: build it again with 'up --build', or "
				  "add --exclude %s",
				  image->name, image->path);
	*path = arena_printf(a, "%s/images/%s/get", engine, id);
	return 0;
}

struct image_export {
	struct archive_writer *writer;
	struct errmsg why;
};

static int take_export_piece(void *context, struct slice bytes)
{
	struct image_export *x = context;

	return archive_writer_feed(x->writer, bytes, &x->why);
}

int saved_images_export(struct cli *cli, const char *path, struct archive_writer *w,
			struct errmsg *msg)
{
	struct image_export x = { .writer = w };
	const struct cli_request r = { .path = path, .piece = take_export_piece, .context = &x };
	struct cli_answer answer;

	if (archive_writer_add_top(w, msg) < 0)
		return ERR_IO;
	archive_writer_begin_source(w, 0);
	const int err = cli_call(cli, &r, cli->arena, &answer, msg);

	if (*x.why.text)
		return errmsg_set(msg, ERR_IO, "%s", x.why.text);
	return err < 0 ? err : archive_writer_end_source(w, msg);
}

/* ---- loading ---- */

static const char *follow_project_name(const struct project *p, const struct archive_index *index,
				       const struct archive_part *image)
{
	struct arena *a = p->cli->arena;

	for (uint32_t i = 0; i < image->users.count; i++) {
		const char *key = image->users.items[i];

		if (strcmp(image->name, name_built_image(a, index->origin.project, key)) == 0)
			return name_built_image(a, p->name, key);
	}
	return image->name;
}

/* Fails with ERR_EXISTS if tagging the loaded image with `name` would change the image that anyone
 * outside this project gets under that name. `id` is the loaded image's id in the manager's engine,
 * or NULL if the engine lacks it. */
static int check_name_is_free(struct project *p, const char *name, const char *id,
			      struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const struct json *image = nullptr;
	struct image_origins origins;
	struct errmsg why = { "" };
	const int err = cli_get(p->cli, a, arena_printf(a, "/images/%s/json", name), &image, &why);

	if (err < 0 && err != ERR_NOT_FOUND)
		return errmsg_set(msg, ERR_IO, "cannot look up the image %s: %s", name, why.text);
	const char *present = err < 0 ? nullptr : json_text(a, image, "Id");

	if (present && slice_is(slice_of(id), present))
		return 0;
	if (image_origins_read(p, reference_familiar(a, name), ORIGINS_ALL, &origins, msg) < 0)
		return ERR_IO;
	const struct project_image *own = origins.own;
	const bool is_own_build =
		own && own->is_built && own->holds_name && slice_is(slice_of(present), own->id);

	return origins.users.count || (present && !is_own_build) ? ERR_EXISTS : 0;
}

static bool is_chosen_name(const struct labels *names, const char *name)
{
	for (uint32_t i = 0; i < names->count; i++) {
		if (strcmp(names->items[i].value, name) == 0)
			return true;
	}
	return false;
}

/* Returns a free name for the image, preferring `wanted`; or NULL with msg. */
static const char *choose_free_name(struct project *p, const struct archive_part *image,
				    const char *wanted, const struct labels *names,
				    struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *id = find_in_engine(p->cli, "", image->id);
	const char *key = image->users.count ? image->users.items[0] : "image";
	struct slice digits = slice_of(image->id);

	(void)slice_cut(&digits, ':');
	const char *const choices[] = {
		wanted,
		name_built_image(a, p->name, key),
		name_built_image(a, p->name,
				 arena_printf(a, "%s:%.*s", key, SHORT_ID_DIGITS, digits.data)),
	};

	for (size_t i = 0; i < sizeof(choices) / sizeof(*choices); i++) {
		const int err = is_chosen_name(names, choices[i]) ?
					ERR_EXISTS :
					check_name_is_free(p, choices[i], id, msg);

		if (err != ERR_EXISTS)
			return err < 0 ? nullptr : choices[i];
	}
	errmsg_set(msg, ERR_EXISTS,
		   "each name for the image %s is taken: choose another name for the project",
		   wanted);
	return nullptr;
}

int saved_images_choose_names(struct project *p, const struct archive_index *index,
			      const struct strings *excluded, struct labels *names,
			      struct errmsg *msg)
{
	*names = (struct labels){};
	OBJECTS_EACH(archive_part, image, &index->parts) {
		if (image->kind != ARCHIVE_OF_IMAGE)
			continue;
		const char *wanted = follow_project_name(p, index, image);
		const char *name = project_parts_is_excluded(excluded, image) ?
					   wanted :
					   choose_free_name(p, image, wanted, names, msg);

		if (!name)
			return ERR_IO;
		if (strcmp(name, wanted) != 0)
			cli_printf(p->cli, CLI_ERR,
				   "note: the name %s belongs to another image here, so the "
				   "archive's image is named %s\n",
				   wanted, name);
		*names = labels_with(p->cli->arena, names, image->path, name);
	}
	return 0;
}

struct image_upload {
	struct archive_reader *reader;
	const struct archive_part *image;
	bool has_ended;
	struct buf piece, answer;
	struct errmsg why;
};

static int give_upload_piece(void *context, struct buf *out, struct errmsg *msg)
{
	struct image_upload *x = context;

	if (x->has_ended)
		return 0;
	buf_reset(&x->piece);
	const int more =
		archive_reader_pack(x->reader, x->image, ".", &x->piece, PIECE_BYTES, &x->why);

	if (more < 0)
		return errmsg_set(msg, more, "%s", x->why.text);
	x->has_ended = !more;
	if (x->has_ended)
		tar_write_end(&x->piece);
	buf_add_slice(out, buf_slice(&x->piece));
	return 1;
}

static int take_upload_answer(void *context, struct slice bytes)
{
	struct image_upload *x = context;

	buf_add_slice(&x->answer, bytes);
	return 0;
}

static int upload_image(struct cli *cli, struct image_upload *x, const char **id,
			struct errmsg *msg)
{
	const struct cli_request r = { .method = "POST",
				       .path = "/images/load?quiet=1",
				       .piece = take_upload_answer,
				       .upload = give_upload_piece,
				       .context = x };
	struct cli_answer answer;

	buf_init(&x->piece, UPLOAD_MAX);
	buf_init(&x->answer, CLI_FILE_MAX);
	int err = cli_call(cli, &r, cli->arena, &answer, msg);

	if (*x->why.text)
		err = errmsg_set(msg, ERR_CORRUPT, "%s", x->why.text);
	const char *error =
		err < 0 ? nullptr :
			  image_load_error(cli->arena, answer.status, buf_slice(&x->answer));

	if (error)
		err = errmsg_set(msg, ERR_IO, "%s", error);
	*id = image_load_name(cli->arena, buf_slice(&x->answer));
	buf_done(&x->piece);
	buf_done(&x->answer);
	return err;
}

int saved_images_load(struct project *p, struct archive_reader *r, const struct archive_part *image,
		      const char *name, struct list *loaded, struct errmsg *msg)
{
	struct loaded_image one = { name, .id = find_in_engine(p->cli, "", image->id) };

	one.is_new = !one.id;
	if (one.is_new) {
		if (archive_reader_seek(r, image, msg) < 0)
			return ERR_CORRUPT;
		if (upload_image(p->cli, &(struct image_upload){ .reader = r, .image = image },
				 &one.id, msg) < 0)
			return errmsg_prefix(msg, ERR_IO, "cannot load the image %s", one.name);
	}
	loaded->items = arena_grow(p->cli->arena, loaded->items, loaded->count, sizeof(one));
	*LIST_AT(loaded, struct loaded_image, loaded->count++) = one;
	return 0;
}

/* Filters `moves`, which lists the image that each name meant before the load tagged its images.
 * With was_there, returns the names that already meant the loaded image; otherwise returns the
 * rest. */
static struct list select_moves(struct arena *a, const struct list *moves,
				const struct list *loaded, bool was_there)
{
	struct project_image *chosen = arena_array(a, moves->count + 1, sizeof(*chosen));
	uint32_t count = 0;

	OBJECTS_EACH(project_image, before, moves) {
		bool is_same = false;

		OBJECTS_EACH(loaded_image, image, loaded)
			is_same |= strcmp(reference_familiar(a, image->name), before->name) == 0 &&
				   strcmp(image->id, before->id) == 0;
		if (is_same == was_there)
			chosen[count++] = *before;
	}
	return (struct list){ chosen, count };
}

int saved_images_name(struct project *p, const struct list *loaded, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct strings names = {};
	struct list moves;

	OBJECTS_EACH(loaded_image, image, loaded) {
		const int err = check_name_is_free(p, image->name, image->id, msg);

		if (err == ERR_EXISTS)
			return errmsg_set(msg, err,
					  "another image has taken the name %s meanwhile: run "
					  "'load' again",
					  image->name);
		if (err < 0)
			return err;
		names = strings_with(a, &names, image->name);
	}
	if (image_origins_begin_move(p, &names, &moves, msg) < 0)
		return ERR_IO;
	OBJECTS_EACH(loaded_image, image, loaded) {
		if (cli_send(p->cli, "POST", image_tag_request(a, image->id, image->name).target,
			     SLICE(""), msg) < 0)
			return errmsg_prefix(msg, ERR_IO, "cannot name the image %s", image->name);
	}
	/* If the engine already had the image under this name, `destroy` must not remove it. */
	const struct list found = select_moves(a, &moves, loaded, true);
	const struct list brought = select_moves(a, &moves, loaded, false);
	const int err = image_origins_end_move(p, &found, false, msg);

	return err < 0 ? err : image_origins_end_move(p, &brought, true, msg);
}

void saved_images_discard(struct cli *cli, const struct list *loaded)
{
	struct errmsg ignored = { "" }; /* a later prune removes any leftovers */

	OBJECTS_EACH(loaded_image, image, loaded) {
		const char *path = cli_path(cli->arena, "/images/%s", image->id);
		const struct json *found = nullptr;

		/* Remove only an image without tags: the engine may have had it before, under
		 * another id than the archive's. */
		if (image->is_new &&
		    cli_get(cli, cli->arena, arena_printf(cli->arena, "%s/json", path), &found,
			    &ignored) == 0 &&
		    !json_count(json_get(found, "RepoTags")))
			(void)cli_send(cli, "DELETE", path, SLICE(""), &ignored);
	}
}
