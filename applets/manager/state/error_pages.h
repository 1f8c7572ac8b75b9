/* error_pages.h - the configs that routes name as their error pages. Pure.
 *
 * The nodes get them with the keyring (lib/routes/keyring.h). A route whose page is missing still
 * works, with lb's own page.
 */
#ifndef SB_APPLETS_MANAGER_STATE_ERROR_PAGES_H
#define SB_APPLETS_MANAGER_STATE_ERROR_PAGES_H
#include "applets/manager/state/state.h"

/* Returns the name of the page for all routes, in a; or NULL. */
const char *error_pages_default(struct arena *a, const struct cluster_spec *swarm);
/* Returns the page's content in base64, borrowed; NULL if error_pages_find_fault has a reason. */
const char *error_pages_data(const struct state *s, const char *name);
/* Returns why lb cannot get the page, and what to do, in a; or NULL. name may be NULL. */
const char *error_pages_find_fault(struct arena *a, const struct state *s, const char *name);
#endif
