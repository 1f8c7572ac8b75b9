/* Converts what 0.3 has stored. Implements steps_from_level_2 of steps.h. */
#include "applets/manager/migrate/steps.h"

migration_step *const steps_from_level_2[] = {
	NULL,
};
