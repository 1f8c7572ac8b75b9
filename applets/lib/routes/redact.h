/* redact.h - hides the credentials in labels from read-only clients. Pure.
 *
 * It hides the password hashes and header values of routes, and the commands of dumps, from local
 * users, tokens and the web page. */
#ifndef SB_APPLETS_ROUTES_REDACT_H
#define SB_APPLETS_ROUTES_REDACT_H
#include "base/buf.h"
#include "applets/lib/model/table.h"

/* With this query parameter, the API omits credentials from its answer, such as those in the labels
 * of the service catalog. */
#define HIDDEN_PARAMETER "hidden"

/* Returns true if the value of this label, or of this setting of a route, may have a credential. */
bool redact_is_due(struct slice key, struct slice value);
/* Returns the labels with "(hidden)" for each value that may contain a credential (redact_is_due),
 * in a. Borrows the other texts. */
struct labels redact_labels(struct arena *a, const struct labels *labels);
/* Appends the netmap's lines to `out`. Omits all routes of a service if one of their settings may
 * contain a credential (redact_is_due). */
void redact_netmap(struct slice lines, struct buf *out);
#endif
