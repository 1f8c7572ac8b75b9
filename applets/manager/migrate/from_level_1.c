/* Converts what 0.1 and 0.2 have stored. Implements steps_from_level_1 of steps.h. */
#include "applets/manager/migrate/steps.h"

migration_step *const steps_from_level_1[] = {
	NULL,
};
