/* check_homes.h - a project's stored home changes only for a reason; in seeds and scenarios. Pure.
 *
 * While a project has services, its record never loses the home, and gets another one only if:
 *   - the same change says that a move to the new home has succeeded;
 *   - the project's data is on the new home, or a new folder of it begins there;
 *   - the old home is down, drained or removed, and has none of the project's volumes;
 *   - the project was placed beside another one, and another project is on the new home.
 */
#ifndef SB_TESTS_SIM_CHECK_HOMES_H
#define SB_TESTS_SIM_CHECK_HOMES_H
#include "sim.h"

/* Observes a committed change. */
void check_homes_changed(struct sim *sim, const struct change *change);
#endif
