/* file_senders.h - tells the managers where a secret's or config's content comes from. Pure.
 *
 * With these facts, `restart` can distinguish an edit from the file of an outdated clone, and from
 * another file that the same secret has in another project. The facts are sent as hashes.
 * model/payload.h has the stored fields.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_FILE_SENDERS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_FILE_SENDERS_H
#include "applets/lib/model/project.h"
#include "applets/stack/compose/project/project.h"

/* Returns the hash of the checkout's computer and folder; in a. */
const char *file_senders_identify(struct arena *a, const struct project_checkout *here);
/* Fills in `sender` and `file` of the project's secrets and configs. */
void file_senders_note(struct project *p, const struct project_checkout *here);
#endif
