/* Converts what 0.5 has stored. Implements steps_from_level_4 of steps.h. */
#include "applets/manager/migrate/steps.h"

migration_step *const steps_from_level_4[] = {
	NULL,
};
