/* initial_labels.h - the labels that `init` gives a new swarm. Pure.
 *
 * Such a label has an `initial` value in settings_table. Without the label, its setting is off, so
 * an upgrade changes nothing in a swarm that is older than the label. `health` lists the labels
 * that a swarm lacks. To avoid that notice, a label that the operator turns off is stored with its
 * off value, and not removed.
 *
 * The label swarmbox.NAME is set by the option --NAME of `swarm update`. Results are in the
 * arena.
 */
#ifndef SB_MODEL_INITIAL_LABELS_H
#define SB_MODEL_INITIAL_LABELS_H
#include "applets/lib/model/table.h"

/* Returns the labels of a new swarm: the given ones, and the initial values of the others. */
struct labels initial_labels_add(struct arena *a, struct labels given);
/* Returns the value that turns off the swarm's label with this key. For a label without an initial
 * value, returns "", which removes the label. */
const char *initial_labels_off_value(const char *key);
/* Returns the labels after an update. If the update removes a label that has an initial value, the
 * label is kept with its off value. */
struct labels initial_labels_keep(struct arena *a, struct labels updated,
				  const struct labels *stored);
/* Returns the text that lists the labels that a swarm lacks, with the command that adopts them; or
 * nullptr if it lacks none. */
const char *initial_labels_describe_unset(struct arena *a, const struct labels *labels);
#endif
