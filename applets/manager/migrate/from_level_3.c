/* Converts what 0.4 has stored. Implements steps_from_level_3 of steps.h. */
#include "applets/manager/migrate/steps.h"

migration_step *const steps_from_level_3[] = {
	NULL,
};
