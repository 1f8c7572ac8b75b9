/* pushed.h - keeps each pushed image on two nodes, and finds the nodes that can send it. Pure.
 *
 * An image is needed while a spec of state/retained_specs.h names it. The leader knows from the
 * nodes' reports who holds it; that knowledge ends with the session or the leadership.
 *
 * A receiver checks a worker's image by the digest of its configuration. With Docker's classic
 * store that is the pushed id. Otherwise a manager reports it, and the service stores it, so that
 * it outlives the host of the build.
 *
 * docs/reference/images.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_TRANSFERS_PUSHED_H
#define SB_APPLETS_MANAGER_TRANSFERS_PUSHED_H
#include "applets/manager/state/state.h"

struct service_pass;
struct session_images;
struct transfer_plan;
struct work_queue;

/* Zeroed at first; private. */
struct pushed {
	struct map nodes; /* node id -> its last report */
	uint64_t arrivals; /* the number of images that nodes have received so far */
};

void pushed_done(struct pushed *p);
/* Copies the node's report of the images that it holds. `in` is NULL when its session has ended.
 * Returns true if the transfers may change. */
bool pushed_report(struct pushed *p, struct work_queue *queue, const struct state *s,
		   const char *node_id, const struct session_images *in);
/* Returns true if no node that is up holds the spec's pushed image, or runs it for that service.
 * Returns false while a node has yet to report, and for other images: a registry may have them. */
bool pushed_is_lost(const struct pushed *p, const struct state *s, const char *service_id,
		    const struct container_spec *spec);
/* Like pushed_is_lost, but as if that node were down. */
bool pushed_is_lost_with(const struct pushed *p, const struct state *s, const char *service_id,
			 const struct container_spec *spec, const char *node_id);
/* Returns true if the reports of a volume's home and its copy's node show that only the home could
 * supply the spec's image: the image has only a tag, was built or loaded on the home, and is
 * neither on the copy's node nor known to be on another manager. */
bool pushed_is_local_to(const struct pushed *p, const struct state *s,
			const struct container_spec *spec, const char *home_id,
			const char *peer_id);
/* These two return true if the node's last report lists the image with that key (engine/own_tags.h)
 * as present, or as absent. p may be NULL. */
bool pushed_is_held(const struct pushed *p, const char *node_id, const char *key);
bool pushed_is_absent(const struct pushed *p, const char *node_id, const char *key);
/* Returns the keys of all images that a prune must spare, in a. */
struct strings pushed_needed_keys(struct arena *a, const struct state *s);
/* Stores the digests that managers have reported for the service's pushed images. */
void pushed_run(struct service_pass *sc, const struct pushed *p);
/* Returns true if the change may alter which images the nodes must keep or copy
 * (pushed_plan_copies). */
bool pushed_is_affected(const struct transfer_plan *p, const struct change *change);
/* Adds the sources for a task that wants its image from other nodes. */
void pushed_plan_fetch(struct transfer_plan *p, const struct state *s, const struct task *t,
		       const struct strings *managers);
/* Adds to the plan the images that each node must keep, and the transfers that bring each pushed
 * image to a second node. */
void pushed_plan_copies(struct transfer_plan *p, const struct state *s,
			const struct strings *managers);
#endif
