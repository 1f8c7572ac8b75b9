/* transfer_plan.h - which node may fetch which image or copy from which other node. Pure.
 *
 * These lists are the only permission that a node has. pushed.c adds the images to them, and
 * volumes/orders.c the volumes; dispatch/transfers.c decides when they are computed again.
 *
 * This folder calls only network/, pass/ and state/.
 */
#ifndef SB_APPLETS_MANAGER_TRANSFERS_TRANSFER_PLAN_H
#define SB_APPLETS_MANAGER_TRANSFERS_TRANSFER_PLAN_H
#include "applets/manager/state/state.h"
#include "applets/manager/transfers/image_needs.h"

struct transfer_plan {
	struct map nodes; /* the result: node id -> struct list of struct transfer_message */
	int is_due; /* the plan is outdated: call transfers_run */
	/* set by the caller: a number that changes when the managers are restored (see struct
	 * node) */
	uint64_t era;
	const struct pushed *pushed; /* set by the caller; NULL if no node holds images */
	int has_images; /* services may need images that nodes hold; set when a node reports some */
	struct map tasks; /* private, as all below: ids of the tasks that need transfers */
	const struct state *state; /* during transfers_run */
	int has_volumes; /* the state has volumes */
	struct image_needs needs;
	int has_read; /* the whole state has been read once into `tasks` and `needs` */
	struct arena arena;
};

void transfer_plan_init(struct transfer_plan *p);
void transfer_plan_done(struct transfer_plan *p);
struct transfer;
/* Adds a copy of x to the node's list. */
void transfer_plan_add(struct transfer_plan *p, const char *node_id, const struct transfer *x);
/* Adds the transfer to the lists of both nodes. Returns false if `from` cannot send. */
[[nodiscard]] bool transfer_plan_add_both(struct transfer_plan *p, struct transfer x,
					  const struct node *from, const char *to);
#endif
