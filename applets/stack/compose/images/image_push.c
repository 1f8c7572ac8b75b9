/* Implements image_push.h. */
#include "applets/stack/compose/images/image_push.h"
#include "applets/stack/compose/compose.h"
#include "applets/stack/compose/images/upload.h"
#include "applets/swarm/volume/volume_show.h"
#include "applets/lib/engine/images/image.h"
#include "applets/lib/engine/images/image_export.h"

/* long, because the manager may have to export an image before it answers */
enum { OFFER_TIMEOUT_MS = 3600000 };

struct image_push {
	struct cli *cli;
	const struct compose_edge *edge;
	const char *name, *id;
	int quiet;
	struct image_offer offer; /* lists the blobs of the user's engine */
	struct image_offer plan; /* `offer`, with the layers that the manager has asked for */
	struct image_picker picker;
	struct upload upload;
	int is_saving; /* `docker save` runs */
	/* the last output of `docker save`; the engine's answer to a load */
	struct buf saved, answer;
	struct slice unread; /* the part of `saved` that is not processed yet */
};

/* ---- an image that needs no export ---- */

/* Returns "" for an empty value, which newer engines omit. node may be NULL. */
static const char *text_of_value(struct arena *a, const struct json *node)
{
	struct json_writer w;
	struct buf text;

	if (!node || !(json_count(node) || json_string(node).len || json_is_true(node) ||
		       json_type(node) == JSON_NUMBER))
		return "";
	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	json_write_node(&w, node);
	const char *result = arena_str(a, buf_slice(&text));

	buf_done(&text);
	return result;
}

static bool has_same_value(struct arena *a, const struct json *one, const struct json *other,
			   const char *key)
{
	return strcmp(text_of_value(a, json_get(one, key)),
		      text_of_value(a, json_get(other, key))) == 0;
}

static bool has_settings_of(struct arena *a, const struct json *one, const struct json *other)
{
	for (const struct json *e = json_first(other); e; e = json_next(e)) {
		if (!has_same_value(a, one, other, arena_str(a, json_key(e))))
			return false;
	}
	return true;
}

/* Returns true if two engines' inspections describe the same image. Their ids may differ, because
 * an id depends on the engine's image store. */
static bool is_same_image(struct arena *a, const struct json *one, const struct json *other)
{
	return has_same_value(a, one, other, "Id") ||
	       (has_same_value(a, one, other, "RootFS") &&
		has_same_value(a, one, other, "Created") &&
		has_same_value(a, one, other, "Architecture") &&
		has_settings_of(a, json_get(one, "Config"), json_get(other, "Config")) &&
		has_settings_of(a, json_get(other, "Config"), json_get(one, "Config")));
}

/* ---- docker save ---- */

/* Puts the next output into s->unread. Returns 1, 0 at the end, or an error. */
static int read_saved_piece(struct image_push *s, const char *image, struct errmsg *msg)
{
	const struct compose_program save = {
		.argv = (const char *[]){ "docker", "save", image, NULL },
		.is_read = 1,
	};

	if (!s->is_saving && s->edge->start(s->cli->arena, &save, msg) < 0)
		return ERR_IO;
	buf_reset(&s->saved);
	s->is_saving = s->edge->read(&s->saved);
	s->unread = buf_slice(&s->saved);
	if (!s->is_saving && !s->edge->finish(s->cli))
		return errmsg_set(msg, ERR_IO, "'docker save' failed");
	return s->is_saving;
}

static void finish_saving(struct image_push *s)
{
	struct errmsg ignored;

	while (s->is_saving)
		(void)read_saved_piece(s, s->id, &ignored); /* only drains the output */
}

static int read_own_image(struct image_push *s, struct image_export *x, struct errmsg *msg)
{
	for (;;) {
		const int more = read_saved_piece(s, s->id, msg);

		if (more <= 0)
			return more < 0 ? more : image_export_end(x, &s->offer, msg);
		if (image_export_feed(x, s->unread, msg) < 0)
			return ERR_CORRUPT;
	}
}

/* ---- the load ---- */

static int give_planned_piece(void *image_push, struct buf *out, struct errmsg *msg)
{
	struct image_push *s = image_push;
	struct image_piece piece;
	const int pick = image_export_pick(&s->picker, &s->unread, &piece, msg);

	if (pick < 0)
		return pick;
	if (pick == IMAGE_PICK_HUNGRY) {
		const int more = read_saved_piece(s, s->id, msg);

		return more ? more : errmsg_set(msg, ERR_IO, "'docker save' has omitted a layer");
	}
	s->upload.is_packed = pick == IMAGE_PICK_PIECE && piece.layer->blob.packing != IMAGE_PLAIN;
	if (pick == IMAGE_PICK_PIECE)
		image_offer_pack(&piece, out);
	else
		image_offer_pack_end(s->cli->arena, &s->plan, out);
	return pick == IMAGE_PICK_PIECE;
}

static int take_load_answer(void *upload, struct slice bytes)
{
	struct image_push *s = ((struct upload *)upload)->source;

	buf_add_slice(&s->answer, bytes);
	return 0;
}

/* Returns IMAGE_OFFER_LOADED, IMAGE_OFFER_REFUSED with msg, or an error without an answer. */
static int load_archive(struct image_push *s, struct errmsg *msg)
{
	const struct cli_request r = {
		.method = "POST",
		.path = "/images/load?quiet=1",
		.upload = upload_next,
		.piece = take_load_answer,
		.context = &s->upload,
	};
	struct cli_answer answer;

	s->upload = (struct upload){ s->cli, give_planned_piece, s, s->quiet,
				     .total_bytes = image_offer_totals(&s->plan).size };
	upload_init(&s->upload);
	buf_reset(&s->answer);
	const int err = s->cli->exchange(s->cli, &r, s->cli->arena, &answer, msg);

	upload_done(&s->upload);
	finish_saving(s);
	if (err < 0)
		return err;
	buf_add_slice(&s->answer, answer.body);
	const char *error = image_load_error(s->cli->arena, answer.status, buf_slice(&s->answer));

	if (error)
		errmsg_set(msg, 0, "the manager's engine says: %s", error);
	return error ? IMAGE_OFFER_REFUSED : IMAGE_OFFER_LOADED;
}

/* Sends the layers that the manager has chosen. Results are as for load_archive. */
static int load_chosen_layers(struct image_push *s, const struct json *choice, struct errmsg *msg)
{
	struct arena *a = s->cli->arena;

	s->plan = s->offer;
	s->plan.layers = arena_array(a, s->offer.count + 1, sizeof(*s->plan.layers));
	memcpy(s->plan.layers, s->offer.layers, s->offer.count * sizeof(*s->plan.layers));
	if (image_offer_adopt(a, choice, &s->plan, msg) < 0)
		return ERR_CORRUPT;
	const struct image_totals totals = image_offer_totals(&s->plan);

	if (!s->quiet)
		cli_printf(s->cli, CLI_ERR, "Sending %s to the manager: %u of %u layers, %s\n",
			   s->name, totals.count, s->plan.count, volume_show_size(a, totals.size));
	s->picker = (struct image_picker){ .offer = &s->plan };
	tar_read_init(&s->picker.tar);
	const int step = load_archive(s, msg);

	tar_read_done(&s->picker.tar);
	return step;
}

/* Tells the manager which layers the image has (s->offer), so that it can ask for those it lacks.
 * Errors are those of cli_call. */
static int post_offer(const struct image_push *s, int step, const struct json **answer,
		      struct errmsg *msg)
{
	struct cli_request r = { "POST", IMAGE_OFFER_PATH, .timeout_ms = OFFER_TIMEOUT_MS };
	struct cli_answer got;
	struct json_writer w;
	struct buf body;

	buf_init(&body, IMAGE_CONFIG_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	json_printf(&w, "'Step':%d,'Name':%s", step, s->name);
	json_write_key(&w, "Offer");
	image_offer_write(&w, &s->offer);
	json_close_object(&w);
	r.body = buf_slice(&body);
	const int err = cli_call(s->cli, &r, s->cli->arena, &got, msg);

	buf_done(&body);
	return err < 0 ? err : json_parse(s->cli->arena, got.body, answer, msg);
}

/* Offers the image, and loads the layers that the manager asks for. After a failed load, the
 * manager asks for all layers, but the whole image is sent only once. */
static int offer_own_image(struct image_push *s, struct errmsg *msg)
{
	struct errmsg why = { "a layer is damaged: build the image again with --no-cache" };
	int step = IMAGE_OFFER_NEW;

	for (int loads = 0; step >= 0; loads++) {
		const struct json *answer;
		const int err = post_offer(s, step, &answer, msg);

		if (err < 0 || !json_get(answer, "Offer"))
			return err;
		if (loads == 2 || (loads && image_offer_totals(&s->plan).count == s->plan.count))
			break;
		step = load_chosen_layers(s, json_get(answer, "Offer"), &why);
	}
	return errmsg_set(msg, ERR_IO, "%s", why.text);
}

int image_push_send(struct cli *cli, const char *name, const struct json *own, int quiet,
		    struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct image_push s = { cli, cli->edge, name, json_text(a, own, "Id"), .quiet = quiet };
	const struct json *had;
	struct image_export x;

	if (cli_get(cli, a, arena_printf(a, "/images/%s/json", name), &had, msg) == 0 &&
	    is_same_image(a, own, had))
		return 0;
	buf_init(&s.saved, CLI_INPUT_MAX);
	buf_init(&s.answer, CLI_FILE_MAX);
	image_export_init(&x, a);
	int err = read_own_image(&s, &x, msg);

	finish_saving(&s);
	if (err == 0)
		err = offer_own_image(&s, msg);
	image_export_done(&x);
	buf_done(&s.saved);
	buf_done(&s.answer);
	return err < 0 ? errmsg_prefix(msg, err, "cannot send %s", name) : 0;
}
