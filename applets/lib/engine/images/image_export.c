/* Implements image_export.h. Each engine writes the manifest.json of the Docker Image
 * Specification 1.2, but names the files in its own way. */
#include "applets/lib/engine/images/image_export.h"
#include "base/mem.h"
#include "applets/lib/engine/images/manifest_chain.h"

#define BLOB_FOLDER "blobs/sha256/"

enum { EXPORTED_NAME_MAX = 255 }; /* the engines' longest has 77 bytes */

struct exported_file {
	const char *name;
	const char *target; /* a link's target, or NULL */
	struct image_blob blob;
	char *kept; /* the file's content if it is in memory, or NULL */
};

void image_export_init(struct image_export *x, struct arena *a)
{
	*x = (struct image_export){ .arena = a };
	tar_read_init(&x->tar);
}

void image_export_done(struct image_export *x)
{
	for (uint32_t i = 0; i < x->count; i++)
		mem_free(x->files[i].kept);
	tar_read_done(&x->tar);
}

/* Keeps the file in memory if possible. If the memory is full, drops the largest kept file, which
 * makes room for any smaller one. */
static void keep_if_small(struct image_export *x, struct exported_file *file)
{
	struct exported_file *largest = file;

	if (x->kept_bytes + file->blob.size > IMAGE_EXPORT_KEPT_MAX) {
		for (struct exported_file *f = x->files; f < file; f++) {
			if (f->kept && f->blob.size > largest->blob.size)
				largest = f;
		}
		if (largest == file)
			return;
		x->kept_bytes -= largest->blob.size;
		mem_free(largest->kept);
		largest->kept = NULL;
	}
	x->kept_bytes += file->blob.size;
	file->kept = mem_new((size_t)file->blob.size);
}

static int begin_exported_file(struct image_export *x, struct errmsg *msg)
{
	const struct tar_entry *e = &x->tar.entry;
	struct slice target = e->link;

	if (x->count == IMAGE_EXPORT_FILES_MAX || e->size > IMAGE_LAYER_MAX ||
	    e->path.len > EXPORTED_NAME_MAX || target.len > EXPORTED_NAME_MAX)
		return errmsg_set(msg, ERR_LIMIT,
				  "the image's archive is too large: use a registry");
	x->files = arena_grow(x->arena, x->files, x->count, sizeof(*x->files));
	struct exported_file *file = &x->files[x->count++];

	*file = (struct exported_file){ arena_str(x->arena, e->path), .blob.size = e->size };
	(void)slice_cut(&target, '/'); /* a layer that occurs twice is a link, "../NAME" */
	if (e->kind == TAR_SYMLINK)
		file->target = arena_str(x->arena, target);
	keep_if_small(x, file);
	return 0;
}

int image_export_feed(struct image_export *x, struct slice bytes, struct errmsg *msg)
{
	for (;;) {
		const int event = tar_read_next(&x->tar, &bytes, msg);

		if (event < 0 || event == TAR_HUNGRY)
			return event < 0 ? event : 0;
		if (event == TAR_ENTRY && begin_exported_file(x, msg) < 0)
			return ERR_LIMIT;
		if (event != TAR_DATA)
			continue;
		struct exported_file *file = &x->files[x->count - 1];

		image_offer_measure(&file->blob, x->tar.data_at, x->tar.data);
		if (file->kept)
			memcpy(file->kept + x->tar.data_at, x->tar.data.data, x->tar.data.len);
	}
}

static const struct exported_file *find_exported_file(const struct image_export *x,
						      struct slice name)
{
	for (uint32_t i = 0; i < x->count; i++) {
		if (slice_is(name, x->files[i].name))
			return &x->files[i];
	}
	return NULL;
}

/* Returns the file's content, or an empty slice if it is not in memory or file is NULL. */
static struct slice kept_bytes_of(const struct exported_file *file)
{
	if (!file || !file->kept)
		return (struct slice){ NULL, 0 };
	return (struct slice){ file->kept, (size_t)file->blob.size };
}

static const struct json *parse_exported_file(const struct image_export *x, const char *name)
{
	const struct slice text = kept_bytes_of(find_exported_file(x, slice_of(name)));
	const struct json *root;

	if (text.len > IMAGE_CONFIG_MAX || json_parse(x->arena, text, &root, NULL) < 0)
		return NULL;
	return root;
}

/* Fills in layer `index` of the offer from the export's file `name`. Layers with the same diff id
 * use the same file, even if the engine has two forms of them. */
static int describe_exported_layer(const struct image_export *x, struct slice name,
				   struct image_offer *o, uint32_t index)
{
	const struct exported_file *file = find_exported_file(x, name);
	struct image_layer *l = &o->layers[index];

	if (file && file->target)
		file = find_exported_file(x, slice_of(file->target));
	if (!file || file->target)
		return ERR_NOT_FOUND;
	l->file = file->name;
	l->kept = kept_bytes_of(file);
	l->blob = file->blob;
	if (l->blob.packing == IMAGE_PLAIN)
		l->blob.digest = l->diff_id;
	else if (slice_has_prefix(slice_of(l->file), BLOB_FOLDER))
		l->blob.digest = arena_printf(x->arena, "sha256:%s", l->file + strlen(BLOB_FOLDER));
	else
		l->blob.digest = "";
	for (uint32_t i = 0; i < index; i++) {
		if (strcmp(o->layers[i].diff_id, l->diff_id) == 0)
			*l = o->layers[i];
	}
	return 0;
}

int image_export_end(struct image_export *x, struct image_offer *out, struct errmsg *msg)
{
	const struct json *about = json_first(parse_exported_file(x, "manifest.json"));
	const char *name = about ? json_text(x->arena, about, "Config") : "manifest.json";
	const struct slice config = kept_bytes_of(find_exported_file(x, slice_of(name)));
	const struct json *file = json_first(json_get(about, "Layers"));
	struct image_offer o;

	if (tar_read_end(&x->tar, msg) < 0)
		return errmsg_set(msg, ERR_CORRUPT,
				  "the engine has sent only a part of the image: see its log");
	if (!about || !config.len)
		return errmsg_set(msg, ERR_CORRUPT, IMAGE_EXPORT_LACKS, name);
	if (image_offer_init(x->arena, arena_copy(x->arena, config), &o, msg) < 0)
		return ERR_CORRUPT;
	for (uint32_t i = 0; i < o.count; i++, file = json_next(file)) {
		if (!file || describe_exported_layer(x, json_string(file), &o, i) < 0)
			return errmsg_set(msg, ERR_CORRUPT, IMAGE_EXPORT_LACKS,
					  o.layers[i].diff_id);
	}
	*out = o;
	return 0;
}

void image_export_add_manifests(const struct image_export *x, struct image_offer *o)
{
	struct arena *a = x->arena;
	int has_zstd = 0;

	for (uint32_t i = 0; i < o->count; i++)
		has_zstd |= o->layers[i].blob.packing == IMAGE_ZSTD;
	if (!has_zstd)
		return;
	const struct json *index = parse_exported_file(x, "index.json");

	for (const struct exported_file *f = x->files; f < x->files + x->count; f++) {
		const struct slice text = kept_bytes_of(f);

		if (text.len <= MANIFEST_CHAIN_TEXT_MAX && slice_has_prefix(slice_trim(text), "{"))
			o->manifests = strings_with(a, &o->manifests, arena_str(a, text));
	}
	manifest_chain_follow(a, o,
			      json_text(a, json_first(json_get(index, "manifests")), "digest"));
	manifest_chain_add_kept(a, o);
}

/* ---- the layers that travel ---- */

/* Returns a layer that must be sent and has not begun, or NULL. Prefers a layer that is kept in
 * memory. file: the layer's file, or NULL for any. */
static const struct image_layer *find_due_layer(const struct image_picker *p,
						const struct slice *file)
{
	const struct image_layer *found = NULL;

	for (uint32_t i = 0; i < p->offer->count; i++) {
		const struct image_layer *l = &p->offer->layers[i];

		if (l->travels && !p->is_given[i] && (!file || slice_is(*file, l->file)) &&
		    (!found || l->kept.data))
			found = l;
	}
	return found;
}

static void begin_picked_layer(struct image_picker *p, const struct image_layer *l)
{
	p->layer = l;
	p->at = 0;
	for (uint32_t i = 0; i < p->offer->count; i++)
		p->is_given[i] |= p->offer->layers[i].file == l->file;
}

static int give_picked_piece(struct image_picker *p, struct slice data, struct image_piece *piece)
{
	*piece = (struct image_piece){ p->layer, p->at, data };
	p->at += data.len;
	if (p->at >= p->layer->blob.size)
		p->layer = NULL;
	return IMAGE_PICK_PIECE;
}

static int refuse_changed_export(struct errmsg *msg)
{
	return errmsg_set(msg, ERR_CORRUPT, "the image has changed while it was read: try again");
}

static int pick_from_export(struct image_picker *p, struct slice *in, struct image_piece *piece,
			    struct errmsg *msg)
{
	for (;;) {
		const int event = tar_read_next(&p->tar, in, msg);

		if (event < 0 || event == TAR_HUNGRY)
			return event < 0 ? event : IMAGE_PICK_HUNGRY;
		if (p->layer && (event != TAR_DATA || p->tar.data_at != p->at))
			return refuse_changed_export(msg);
		if (p->layer)
			return give_picked_piece(p, p->tar.data, piece);
		const struct image_layer *due =
			event == TAR_ENTRY ? find_due_layer(p, &p->tar.entry.path) : NULL;

		if (due && due->blob.size != p->tar.entry.size)
			return refuse_changed_export(msg);
		if (due)
			begin_picked_layer(p, due);
	}
}

int image_export_pick(struct image_picker *p, struct slice *in, struct image_piece *piece,
		      struct errmsg *msg)
{
	const struct image_layer *l = p->layer ? p->layer : find_due_layer(p, NULL);

	if (!l)
		return IMAGE_PICK_DONE;
	if (!l->kept.data)
		return pick_from_export(p, in, piece, msg);
	if (l->kept.len != l->blob.size)
		return refuse_changed_export(msg);
	if (!p->layer)
		begin_picked_layer(p, l);
	struct slice data = slice_skip(l->kept, (size_t)p->at);

	if (data.len > IMAGE_EXPORT_PIECE_MAX)
		data.len = IMAGE_EXPORT_PIECE_MAX;
	return give_picked_piece(p, data, piece);
}
