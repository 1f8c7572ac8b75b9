/* owners.h - translates the owners of files for an engine with userns-remap. I/O.
 *
 * Specs, manifests, archives and backups contain the ids that a container sees, so they mean the
 * same on every node. A host's id that no container sees is copied unchanged. If it could be
 * mistaken for a container's id, OWNERS_OF_HOST is added to it.
 */
#ifndef SB_APPLETS_TRANSFER_OWNERS_H
#define SB_APPLETS_TRANSFER_OWNERS_H
#include <stdint.h>
#include "base/slice.h"

enum {
	OWNERS_OF_HOST = 2100000000, /* an offset above the id ranges of SSSD and systemd-nspawn */
	OWNERS_RANGES_MAX = 5, /* the most id ranges that Docker's manual allows */
};

enum owners_kind { OWNERS_USER, OWNERS_GROUP, OWNERS_KINDS };
enum owners_way { OWNERS_TO_HOST, OWNERS_FROM_HOST };

/* The ranges of host ids to which a container's ids 0, 1, 2 and so on are mapped. A zeroed struct
 * maps each id to itself. */
struct owners {
	struct owners_range {
		uint32_t first, count;
	} ranges[OWNERS_KINDS][OWNERS_RANGES_MAX];
};

/* Reads the ranges of the engine with that folder, whose name is "UID.GID" of the containers' root.
 * engine_dir NULL: the engine remaps nothing. */
struct owners owners_read(const char *engine_dir);
/* Reads from a text of subuid(5) the ranges of the user who has a range starting at `root`. Without
 * such a user, sets one range of the usual 65,536 ids. */
void owners_parse(struct slice text, uint32_t root, struct owners_range out[OWNERS_RANGES_MAX]);
uint32_t owners_map(const struct owners *o, enum owners_way way, enum owners_kind kind,
		    uint32_t id);
/* Translates the ids in an ACL or in a file's capabilities. Other attributes stay as they are. */
void owners_map_attribute(const struct owners *o, enum owners_way way, const char *name,
			  char *value, size_t size);
#endif
