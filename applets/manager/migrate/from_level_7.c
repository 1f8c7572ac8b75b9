/* Converts what 0.8 has stored. Implements steps_from_level_7 of steps.h.
 *
 * Level 8 only adds fields whose absence is a valid value, so there is no step. A label that a new
 * swarm has is never added here: the operator adopts it (lib/model/initial_labels.h).
 *
 * A project's home needs level 8, so no step may write it. The leader's loops store it as soon as
 * the level has risen, by the rule that has determined the home until then
 * (project_placement/project_home.h). */
#include "applets/manager/migrate/steps.h"

migration_step *const steps_from_level_7[] = {
	nullptr,
};
