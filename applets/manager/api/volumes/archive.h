/* archive.h - exports and imports a volume as a tar archive. Pure. Only for the API.
 *
 * An archive is streamed like the output or input of a command in a task (exec.c). Each request
 * takes ?node, a hostname or an id.
 *
 * docs/reference/api.md describes these requests.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_ARCHIVE_H
#define SB_APPLETS_MANAGER_API_VOLUMES_ARCHIVE_H
#include "applets/manager/api/private.h"

/* The next two functions return NULL after replying with an error. */
/* Returns the id of the node on which the volume c->ref may get new content.
 * named: a node, or "". */
const char *archive_choose_import_node(struct call *c, const char *named);
/* Returns the folder in which a node has unpacked the uploaded archive with the id `staged`. */
const char *archive_find_staged(struct call *c, const char *staged);
/* Returns true if that node can export the volume c->ref; else replies with an error. v may be
 * NULL. way_out: the advice to give if the node is not connected. */
[[nodiscard]] bool archive_may_read(struct call *c, const struct volume *v, const char *node_id,
				    const char *way_out);

/* POST /swarm/volumes/NAME/export */
[[nodiscard]] enum api_outcome archive_export(struct call *c);
/* POST /swarm/volumes/NAME/stage, also with ?strip: the node unpacks the input into a staging
 * folder, or with ?from reads that folder on its own host. With ?dump=1, the input is a database's
 * dump. Changes neither the volume nor the swarm's state. ?owner says to whom the staged data
 * belongs, as in struct transfer_stage. With ?drop=1, the node instead deletes the staged data
 * whose id, owner or project is NAME. */
[[nodiscard]] enum api_outcome archive_stage(struct call *c);
/* POST /swarm/volumes/NAME/import?staged=ID: stores the request to replace the volume's content by
 * the files that an earlier `stage` request has unpacked. */
[[nodiscard]] enum api_outcome archive_import(struct call *c);
/* POST /swarm/volumes/NAME/discard?node=NODE: tells the node to delete the volume's old data
 * (TRANSFER_DISCARD), and answers like an export. With ?left=1, it also deletes a folder that was
 * left behind there. With ?prune=1, it deletes only the old data that the body's "Paths" list
 * (old_data.h), and only if that is safe. The path "" stands for the volume itself on that node,
 * which leaves a named volume empty there. */
[[nodiscard]] enum api_outcome archive_discard(struct call *c);
#endif
