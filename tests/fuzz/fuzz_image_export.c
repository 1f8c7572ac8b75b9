/* Uses the input as an engine's export of an image, and as the description of an image that a
 * sending node offers. Each archive that is packed from the export for a receiver must be valid. */
#include <stdlib.h>
#include "applets/lib/engine/images/image_export.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_packed_archive(struct slice archive)
{
	struct tar_reader r;
	int event = TAR_ENTRY;

	tar_read_init(&r);
	while (event > TAR_HUNGRY)
		event = tar_read_next(&r, &archive, NULL);
	if (event < 0 || tar_read_end(&r, NULL) < 0)
		abort();
	tar_read_done(&r);
}

static void pack_from_second_reading(struct arena *a, struct image_offer *o, struct slice in)
{
	struct image_picker picker = { .offer = o };
	int pick = IMAGE_PICK_PIECE;
	struct image_piece piece;
	struct errmsg why;
	struct buf out;

	for (uint32_t i = 0; i < o->count; i++) {
		o->layers[i].travels = 1;
		if (i % 2)
			o->layers[i].kept.data = NULL;
	}
	o->needs_layout = (int)(o->count % 2);
	buf_init(&out, JSON_TEXT_MAX);
	tar_read_init(&picker.tar);
	while (pick == IMAGE_PICK_PIECE) {
		pick = image_export_pick(&picker, &in, &piece, &why);
		if (pick == IMAGE_PICK_PIECE)
			image_offer_pack(&piece, &out);
	}
	image_offer_pack_end(a, o, &out);
	if (pick == IMAGE_PICK_DONE && !out.failed)
		check_packed_archive(buf_slice(&out));
	tar_read_done(&picker.tar);
	buf_done(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct slice text = { (const char *)data, size };
	const struct json *root;
	struct image_export x;
	struct image_offer o;
	struct errmsg why;
	struct arena a;

	arena_init(&a);
	image_export_init(&x, &a);
	if (image_export_feed(&x, text, &why) == 0 && image_export_end(&x, &o, &why) == 0)
		pack_from_second_reading(&a, &o, text);
	image_export_done(&x);
	if (json_parse(&a, text, &root, NULL) == 0 && image_offer_read(&a, root, &o, &why) == 0 &&
	    image_offer_adopt(&a, root, &o, &why) < 0)
		abort();
	arena_done(&a);
	return 0;
}
