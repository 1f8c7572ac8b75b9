/* remaining_data.h - prints which data stays after `compose down`, and where. Pure.
 *
 * The user may go back to Docker's Compose next, which sees only its own host, and would silently
 * use old data, or none.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_REMAINING_DATA_H
#define SB_APPLETS_STACK_COMPOSE_REMAINING_DATA_H
#include "applets/stack/compose/project/project.h"

/* Lists the data that no service mounts, on standard error. Without progress output, it only
 * warns of old data. A failure is a warning, because `down` has succeeded. */
void remaining_data_tell(const struct project *p);
#endif
