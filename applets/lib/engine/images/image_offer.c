/* Implements image_offer.h. The other end may be an untrusted worker, so none of its texts becomes
 * a name in the archive. */
#include "applets/lib/engine/images/image_offer.h"
#include "base/bytes.h"
#include "codec/tar.h"
#include "crypt/sha256.h"
#include "applets/lib/engine/own_tags.h"

#define OCI_TYPE   "application/vnd.oci.image."
#define GZIP_MAGIC "\x1f\x8b\x08" /* RFC 1952, 2.3.1 */
#define ZSTD_MAGIC "\x28\xb5\x2f\xfd" /* RFC 8878, 3.1.1 */

enum { ASSUMED_RATIO = 4 }; /* for a blob that does not tell its unpacked size */

const char *image_offer_digest(struct arena *a, struct slice bytes)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256(bytes, hash);
	sha256_hex(hash, hex);
	return arena_printf(a, "sha256:%s", hex);
}

static int refuse_offer(struct errmsg *msg)
{
	return errmsg_set(msg, ERR_CORRUPT, "the image has an invalid description: build it again");
}

int image_offer_init(struct arena *a, struct slice config, struct image_offer *out,
		     struct errmsg *msg)
{
	const struct json *about;

	if (config.len > IMAGE_CONFIG_MAX || json_parse(a, config, &about, NULL) < 0)
		return refuse_offer(msg);
	const struct json *ids = json_get(json_get(about, "rootfs"), "diff_ids");

	if (json_count(ids) > IMAGE_LAYERS_MAX)
		return refuse_offer(msg);
	*out = (struct image_offer){
		.config = config,
		.digest = image_offer_digest(a, config),
		.architecture = json_text(a, about, "architecture"),
		.created = json_text(a, about, "created"),
		.layers = arena_array(a, json_count(ids) + 1, sizeof(struct image_layer)),
	};
	for (const struct json *e = json_first(ids); e; e = json_next(e))
		out->layers[out->count++] = (struct image_layer){
			.diff_id = arena_str(a, json_string(e)),
			.blob.digest = "",
		};
	return 0;
}

/* ---- the text ---- */

void image_offer_write(struct json_writer *w, const struct image_offer *o)
{
	json_open_object(w);
	json_printf(w, "'Config':%s,'Architecture':%s,'Created':%s", o->digest, o->architecture,
		    o->created);
	json_put_bool(w, "NeedsLayout", o->needs_layout);
	json_put_array(w, "Layers");
	for (const struct image_layer *l = o->layers; l < o->layers + o->count; l++) {
		json_open_object(w);
		json_printf(w, "'DiffID':%s,'Digest':%s,'Packing':%d,'Size':%ju,'Unpacked':%ju",
			    l->diff_id, l->blob.digest, (int)l->blob.packing, l->blob.size,
			    l->blob.unpacked);
		json_put_bool(w, "Travels", l->travels);
		json_close_object(w);
	}
	json_close_array(w);
	if (o->manifests.count)
		json_put_strings(w, "Manifests", o->manifests.items, o->manifests.count);
	json_close_object(w);
}

static int read_offered_layer(struct arena *a, const struct json *from, struct image_layer *l)
{
	uint64_t packing;

	if (json_to_u64(json_get(from, "Packing"), &packing) < 0 ||
	    json_to_u64(json_get(from, "Size"), &l->blob.size) < 0 ||
	    json_to_u64(json_get(from, "Unpacked"), &l->blob.unpacked) < 0)
		return ERR_CORRUPT;
	if (packing > IMAGE_ZSTD || l->blob.size > IMAGE_LAYER_MAX ||
	    l->blob.unpacked > ASSUMED_RATIO * IMAGE_LAYER_MAX)
		return ERR_CORRUPT;
	l->diff_id = json_text(a, from, "DiffID");
	l->blob.digest = json_text(a, from, "Digest");
	l->blob.packing = (enum image_packing)packing;
	l->travels = json_is_true(json_get(from, "Travels"));
	return 0;
}

int image_offer_read(struct arena *a, const struct json *from, struct image_offer *out,
		     struct errmsg *msg)
{
	const struct json *layers = json_get(from, "Layers");
	const struct json *manifests = json_get(from, "Manifests");
	struct image_offer o = {
		.digest = json_text(a, from, "Config"),
		.architecture = json_text(a, from, "Architecture"),
		.created = json_text(a, from, "Created"),
		.needs_layout = json_is_true(json_get(from, "NeedsLayout")),
	};

	if (!own_tags_of_id(a, OWN_TAG_CONFIG, o.digest) || json_count(layers) > IMAGE_LAYERS_MAX ||
	    json_count(manifests) > IMAGE_MANIFESTS_MAX)
		return refuse_offer(msg);
	for (const struct json *e = json_first(manifests); e; e = json_next(e))
		o.manifests = strings_with(a, &o.manifests, arena_str(a, json_string(e)));
	o.layers = arena_array(a, json_count(layers) + 1, sizeof(*o.layers));
	for (const struct json *e = json_first(layers); e; e = json_next(e)) {
		if (read_offered_layer(a, e, &o.layers[o.count++]) < 0)
			return refuse_offer(msg);
	}
	*out = o;
	return 0;
}

int image_offer_adopt(struct arena *a, const struct json *from, struct image_offer *o,
		      struct errmsg *msg)
{
	struct image_offer other = { .digest = "" };

	if (image_offer_read(a, from, &other, msg) < 0 || other.count != o->count ||
	    strcmp(other.digest, o->digest) != 0)
		return refuse_offer(msg);
	o->needs_layout = other.needs_layout;
	o->manifests = other.manifests;
	for (uint32_t i = 0; i < o->count; i++) {
		o->layers[i].blob = other.layers[i].blob;
		o->layers[i].travels = other.layers[i].travels;
	}
	return 0;
}

/* ---- sizes ---- */

enum image_packing image_offer_packing(struct slice start)
{
	if (slice_has_prefix(start, ZSTD_MAGIC))
		return IMAGE_ZSTD;
	return slice_has_prefix(start, GZIP_MAGIC) ? IMAGE_GZIP : IMAGE_PLAIN;
}

/* gzip ends with the unpacked size modulo 4 GB, of its last member only. A number that is clearly
 * below the packed size must be such a remainder. */
void image_offer_measure(struct image_blob *blob, uint64_t at, struct slice data)
{
	const size_t word = sizeof(blob->head);

	for (size_t i = 0; i < data.len && at + i < word; i++)
		blob->head[at + i] = data.data[i];
	for (size_t i = data.len > word ? data.len - word : 0; i < data.len; i++)
		blob->tail = blob->tail >> 8 | (uint32_t)(uint8_t)data.data[i] << 24;
	if (at + data.len < blob->size)
		return;
	blob->packing = image_offer_packing((struct slice){ blob->head, word });
	if (blob->packing == IMAGE_PLAIN)
		blob->unpacked = blob->size;
	else if (blob->packing == IMAGE_GZIP && blob->tail >= blob->size - blob->size / 100)
		blob->unpacked = blob->tail;
	else
		blob->unpacked = ASSUMED_RATIO * blob->size;
}

struct image_totals image_offer_totals(const struct image_offer *o)
{
	struct image_totals totals = { 0 };

	for (const struct image_layer *l = o->layers; l < o->layers + o->count; l++) {
		if (l->travels || l >= o->layers + o->common)
			totals.unpacked += l->blob.unpacked;
		if (!l->travels)
			continue;
		totals.count++;
		totals.size += l->blob.size;
	}
	return totals;
}

/* ---- the archive ---- */

/* containerd continues an interrupted file of the same name, so the name depends on the content. */
static void name_layer_file(const struct image_layer *l, char name[SHA256_HEX])
{
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(*l->blob.digest ? l->blob.digest : l->diff_id), hash);
	bytes_put(hash, sizeof(l->salt), bytes_get_u64(hash) ^ l->salt);
	sha256_hex(hash, name);
}

static void begin_packed_file(struct buf *out, const char *name, uint64_t size)
{
	const struct tar_entry e = { .path = slice_of(name), .mode = 0600, .size = size };

	tar_write_head(out, &e);
}

static void pack_whole_file(struct buf *out, const char *name, struct slice content)
{
	begin_packed_file(out, name, content.len);
	buf_add_slice(out, content);
	tar_write_padding(out, content.len);
}

void image_offer_pack(const struct image_piece *piece, struct buf *out)
{
	const uint64_t size = piece->layer->blob.size;
	char name[SHA256_HEX];

	if (!piece->at) {
		name_layer_file(piece->layer, name);
		begin_packed_file(out, name, size);
	}
	buf_add_slice(out, piece->data);
	if (piece->at + piece->data.len == size)
		tar_write_padding(out, size);
}

static const char *path_of_blob(struct arena *a, const char *digest)
{
	return arena_printf(a, "blobs/sha256/%s", digest + strlen("sha256:"));
}

static void write_oci_manifest(struct arena *a, struct json_writer *w, const struct image_offer *o)
{
	static const char *const types[] = {
		[IMAGE_PLAIN] = OCI_TYPE "layer.v1.tar",
		[IMAGE_GZIP] = OCI_TYPE "layer.v1.tar+gzip",
		[IMAGE_ZSTD] = OCI_TYPE "layer.v1.tar+zstd",
	};

	json_open_object(w);
	json_printf(w,
		    "'schemaVersion':2,'mediaType':'" OCI_TYPE "manifest.v1+json',"
		    "'config':{'mediaType':'" OCI_TYPE "config.v1+json','digest':%s,'size':%d}",
		    o->digest, (int)o->config.len);
	json_put_array(w, "layers");
	for (const struct image_layer *l = o->layers; l < o->layers + o->count; l++)
		json_printf(w, "{'mediaType':%s,'digest':%s,'size':%ju}", types[l->blob.packing],
			    l->blob.digest, l->blob.size);
	json_close_array(w);
	if (o->manifests.count) {
		json_put_object(w, "annotations");
		for (uint32_t i = 0; i < o->manifests.count; i++)
			json_put_str(w, arena_printf(a, IMAGE_KEPT_MANIFEST "%u", i),
				     o->manifests.items[i]);
		json_close_object(w);
	}
	json_close_object(w);
}

/* containerd stores each file under the digest of its content, whatever its name. */
static void pack_oci_layout(struct arena *a, const struct image_offer *o, const char *tag,
			    struct buf *out)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	write_oci_manifest(a, &w, o);
	const char *digest = image_offer_digest(a, buf_slice(&text));
	const int size = (int)text.len;

	pack_whole_file(out, path_of_blob(a, digest), buf_slice(&text));
	buf_reset(&text);
	json_begin(&w, &text);
	json_printf(&w,
		    "{'schemaVersion':2,'manifests':[{'mediaType':'" OCI_TYPE "manifest.v1+json',"
		    "'digest':%s,'size':%d,'annotations':{'io.containerd.image.name':%s}}]}",
		    digest, size, tag);
	pack_whole_file(out, "index.json", buf_slice(&text));
	pack_whole_file(out, "oci-layout", SLICE("{\"imageLayoutVersion\":\"1.0.0\"}"));
	buf_done(&text);
}

/* Returns true if the archive already has a file for the layer: an image may contain the same layer
 * twice. */
static bool is_layer_packed(const struct image_offer *o, const struct image_layer *l)
{
	for (const struct image_layer *other = o->layers; other < o->layers + o->count; other++) {
		if ((other->travels || other < l) && strcmp(other->diff_id, l->diff_id) == 0)
			return true;
	}
	return false;
}

/* Podman requires a file for each layer, so a layer that is not sent gets an empty one. */
static void pack_docker_manifest(struct arena *a, const struct image_offer *o, const char *tag,
				 struct buf *out)
{
	char name[SHA256_HEX];
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	buf_printf(&text, "[{\"Config\":\"%s\",\"RepoTags\":[\"%s\"],\"Layers\":[",
		   path_of_blob(a, o->digest), tag);
	for (uint32_t i = 0; i < o->count; i++) {
		name_layer_file(&o->layers[i], name);
		buf_printf(&text, "%s\"%s\"", i ? "," : "", name);
		if (!is_layer_packed(o, &o->layers[i]))
			pack_whole_file(out, name, SLICE(""));
	}
	buf_add_str(&text, "]}]");
	pack_whole_file(out, "manifest.json", buf_slice(&text));
	buf_done(&text);
}

void image_offer_pack_end(struct arena *a, const struct image_offer *o, struct buf *out)
{
	const char *tag = own_tags_reference(a, own_tags_of_id(a, OWN_TAG_LOADING, o->digest));

	pack_whole_file(out, path_of_blob(a, o->digest), o->config);
	(o->needs_layout ? pack_oci_layout : pack_docker_manifest)(a, o, tag, out);
	tar_write_end(out);
}
