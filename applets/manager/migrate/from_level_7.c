/* Converts what 0.8 has stored. Implements steps_from_level_7 of steps.h.
 *
 * Level 8 only adds fields whose absence is a valid value, so there is no step. A label that a new
 * swarm has is never added here: the operator adopts it (lib/model/initial_labels.h). */
#include "applets/manager/migrate/steps.h"

migration_step *const steps_from_level_7[] = {
	nullptr,
};
