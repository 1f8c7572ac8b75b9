/* retained.h - keeps the images that the swarm needs on this node, by adding tags to them. Pure.
 *
 * swarmbox's own tags (engine/own_tags.h) are identified by "keys". The node tells the leader which
 * tagged images it has, and the leader answers with the images that services need (TRANSFER_KEEP).
 * The node tags these, and removes its other tags after a while. The engine deletes an image with
 * its last tag, unless a container uses it. The same report says whether the node that holds a
 * volume's copy also has the images of the volume's tasks (transfer_copy.images).
 *
 * The leader also lists the images of destroyed projects, called "doomed"
 * (transfer_keep.doomed_images). The node removes their tags without the usual delay, and also the
 * names that their builds have given them.
 *
 * Calls step_context.h, engine/ and session/, and reads tasks/ and pulls.h.
 * docs/reference/images.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_RETAINED_H
#define SB_APPLETS_WORKER_RETAINED_H
#include "applets/worker/session/session.h"
#include "applets/worker/tasks/tasks.h"
#include "crypt/sha256.h"
#include "applets/lib/engine/images/image.h"
#include "applets/lib/engine/own_tags.h"

enum {
	/* how long an unneeded tag stays, so that the leader can ask for it first */
	RETAINED_UNUSED_MS = 60000,
	/* like RETAINED_UNUSED_MS, for an image that the engine may still be unpacking */
	RETAINED_LOADING_MS = 3600000,
	/* the pause between two listings, while the node has or needs images with our tags */
	RETAINED_LIST_MS = 30000,
	/* the pause between attempts to remove a destroyed project's image */
	RETAINED_DOOMED_MS = 2000,
	RETAINED_NAME_SIZE = 512, /* a repository has at most 255 bytes, and a tag 128 */
};

enum retained_call {
	RETAINED_LIST,
	RETAINED_TAG,
	RETAINED_CHECK, /* checks that an image still has the name that we gave it after a fetch */
	RETAINED_LOOK, /* like RETAINED_CHECK, before the tag of an unneeded image is removed */
	RETAINED_USERS, /* lists the containers that use the image's name */
	RETAINED_UNNAME, /* removes the image's name */
	RETAINED_REMOVE,
	RETAINED_SEEK, /* inspects an image that the tasks of a copied volume need */
	RETAINED_DOOMED_LOOK, /* checks that a destroyed project's image still has its name */
	RETAINED_DOOMED_UNNAME, /* removes the name of a destroyed project's image */
};

struct pulls;

struct retained {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	const struct worker_tasks *tasks;
	const struct pulls *pulls;
	/* image name that the tasks of a copied volume need -> the engine's answer */
	struct map sought;
	/* "NAME@ID" of a destroyed project's image -> the engine's answer */
	struct map doomed_names;
	struct map doomed_keys;
	struct map tags; /* key of our tag -> what the last list has shown */
	struct map needed; /* the keys that the leader needs */
	struct map to_tag, to_remove; /* keys whose tags must be added, or removed */
	/* keys of the names that we gave to images; a build or a pull may have moved the name */
	struct map to_check;
	enum retained_call asked;
	char key[OWN_TAG_SIZE]; /* the key that the current call is about */
	char name[RETAINED_NAME_SIZE]; /* for RETAINED_USERS, RETAINED_SEEK and doomed names */
	uint64_t call;
	uint64_t list_ms; /* when to list the tags; 0: not needed */
	int is_known; /* the engine's list of images has arrived */
	int is_due; /* the report may have changed */
	uint64_t sent_session; /* the session in which the last report was sent */
	uint8_t sent[SHA256_LEN]; /* the digest of the last report */
};

void retained_done(struct retained *retained);
/* Reads from the leader's list of struct transfer_message which images to keep (TRANSFER_KEEP), and
 * which images the tasks of copied volumes need. */
void retained_assign(struct retained *retained, const struct list *transfers);
/* Gives our tag to a pushed image that the engine knows only by its id. */
void retained_hold(struct retained *retained, const char *id);
/* Returns the engine's id of a pushed image, borrowed: the image of a task's container, or else the
 * pushed id. The two differ if the image was copied from another node. Our tags are not enough,
 * because the engine's prune removes them even from an image in use. */
const char *retained_local_id(const struct retained *retained, const char *id);
/* Lists the tags again, and reports any change. */
void retained_changed(struct retained *retained);
/* Handles an engine's event about an image. */
void retained_event(struct retained *retained, const struct docker_event *event);
/* Handles an answer. is_fetching: an image is arriving from another node. */
void retained_reply(struct retained *retained, const struct event_engine_reply *ev,
		    int is_fetching);
/* Makes the next call. */
void retained_pump(struct retained *retained);
/* Returns when retained_pump must run although nothing has happened; 0: never. */
uint64_t retained_due_ms(struct retained *retained);
/* Reports the node's images to the leader, if they have changed. spares: the images of which this
 * node should fetch a second copy, as struct session_image from arena_grow. */
void retained_report(struct retained *retained, struct list spares);
bool retained_is_report_due(const struct retained *retained);
/* Returns the image name that `key`, the key of one of our own tags, stands for, from the image's
 * inspection, in a; or NULL. Returns no digest if the image also has someone else's tag, because
 * containerd's store would remove that tag with the digest. */
const char *retained_find_name(struct arena *a, const struct json *about, const char *key);
#endif
