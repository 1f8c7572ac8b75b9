/* Implements doomed_images.h. */
#include "applets/manager/transfers/doomed_images.h"
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/transfer.h"
#include "applets/manager/pass/pass.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/manager/transfers/transfer_plan.h"

/* Returns the text by which a node is told to delete the image, as in struct transfer_keep. */
static const char *spell_order(struct arena *a, const struct doomed_image *image)
{
	return image->name ? arena_printf(a, "%s@%s", image->name, image->id) :
			     own_tags_of_id(a, OWN_TAG_PUSHED, image->id);
}

static bool is_left_on(struct arena *a, const struct pushed *reports,
		       const struct doomed_image *image, const char *node_id)
{
	if (!image->name)
		return pushed_is_held(reports, node_id, spell_order(a, image));
	return slice_is(slice_of(image->node_id), node_id) &&
	       !pushed_is_absent(reports, node_id, own_tags_of_name(a, spell_order(a, image)));
}

void doomed_images_plan(struct transfer_plan *p, const struct state *s)
{
	const struct cluster *cluster = state_cluster(s);

	if (!cluster || !cluster->doomed_images.count)
		return;
	p->has_images = 1;
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		struct transfer x = { .action = TRANSFER_KEEP, .task_id = "doomed-images" };
		struct strings *orders = &x.as.keep.doomed_images;

		for (uint32_t i = 0; i < cluster->doomed_images.count; i++) {
			const struct doomed_image *image =
				LIST_AT(&cluster->doomed_images, struct doomed_image, i);

			/* Keep telling the node that has the image's name to delete it: a node
			 * reports a name as absent only while it is told so. */
			if (slice_is(e->key, image->node_id ? image->node_id : "") ||
			    is_left_on(&p->arena, p->pushed, image, e->key.data))
				*orders = strings_with(&p->arena, orders,
						       spell_order(&p->arena, image));
		}
		if (orders->count)
			transfer_plan_add(p, e->key.data, &x);
	}
}

/* Returns true if a node still has to delete the image. `needed` comes from pushed_needed_keys. */
static bool is_pending(const struct pushed *reports, const struct pass *pass,
		       const struct doomed_image *image, const struct strings *needed)
{
	if (!image->name && strings_have(needed, spell_order(pass->arena, image)))
		return false;
	for (struct map_entry *e = state_first(pass->state, OBJECT_NODE); e; e = map_next(e)) {
		if (is_left_on(pass->arena, reports, image, e->key.data))
			return true;
	}
	return false;
}

void doomed_images_run(const struct pushed *reports, struct pass *pass)
{
	struct cluster cluster = *state_cluster(pass->state);
	const struct list all = cluster.doomed_images;

	/* If the transaction has no room, do nothing: another pass of the control loops follows. */
	if (!all.count || txn_touches(pass->txn, OBJECT_CLUSTER, cluster.meta.id) ||
	    !txn_has_room(pass->txn, 1))
		return;
	const struct strings needed = pushed_needed_keys(pass->arena, pass->state);
	struct doomed_image *pending = arena_array(pass->arena, all.count, sizeof(*pending));

	cluster.doomed_images = (struct list){ pending, 0 };
	for (uint32_t i = 0; i < all.count; i++) {
		const struct doomed_image *image = LIST_AT(&all, struct doomed_image, i);

		if (is_pending(reports, pass, image, &needed))
			pending[cluster.doomed_images.count++] = *image;
	}
	if (cluster.doomed_images.count < all.count)
		txn_put(pass->txn, OBJECT_CLUSTER, &cluster);
}
