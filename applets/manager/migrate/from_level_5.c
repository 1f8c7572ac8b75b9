/* Converts what 0.6 has stored. Implements steps_from_level_5 of steps.h. */
#include "applets/manager/migrate/steps.h"

migration_step *const steps_from_level_5[] = {
	NULL,
};
