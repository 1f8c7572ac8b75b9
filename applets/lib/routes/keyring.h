/* keyring.h - the swarm's secrets that lb needs, and their names. Pure.
 *
 * A keyring has a line "NAME BASE64" for each secret. The leader sends each node the lines that the
 * node may have, and the daemon keeps them in a file in memory.
 */
#ifndef SB_APPLETS_ROUTES_KEYRING_H
#define SB_APPLETS_ROUTES_KEYRING_H
#include "applets/lib/routes/route.h"

enum { KEYRING_MAX = 4 << 20, KEYRING_SECRET_MAX = 32 << 10 };	/* some 800 certificates */

#define KEYRING_FILE "tasks/.keyring"		/* in the runtime folder */
#define KEYRING_LB_FOLDER "keys"		/* in lb's own folder (io/helper.h) */
#define KEYRING_LB_FILE KEYRING_LB_FOLDER "/keyring"	/* lacks KEYRING_ACCOUNT */
#define KEYRING_ACCOUNT "acme_account"		/* the ACME account's key: only for managers */
#define KEYRING_THUMBPRINT "acme_thumbprint"	/* its public hash: for all nodes */

/* Precedes the name of a further secret that only the managers' process acme gets. */
#define KEYRING_KEEPER "!"
/* Precedes the name of a config that is an error page. All nodes get those. */
#define KEYRING_PAGE "page:"

/* Returns the name of the secret or file with a subject's automatic certificate, in a. */
char *keyring_acme_name(struct arena *a, const char *host);
/* The same for the subject's unfinished renewal (applets/lb/acme/acme_renewal.h). */
char *keyring_order_name(struct arena *a, const char *host);
/* Returns keyring_acme_name for the subject that covers a host, or else for the first one. The
 * route must have subjects. */
char *keyring_host_name(struct arena *a, const struct lb_route *route, const char *host);
/* Appends the names of the secrets that the route needs, each with a line break. */
void keyring_names(struct lb_route *route, struct buf *out);
/* The same for those with KEYRING_KEEPER, which need not exist. */
void keyring_keeper_names(struct lb_route *route, struct buf *out);
/* Returns 1 if a setting of one of these routes' texts names the secret. */
int keyring_is_used(const struct strings *routes, const char *name);
/* Returns true if one of these routes' texts names the config as its error page. */
bool keyring_is_page(const struct strings *routes, const char *name);
/* Appends a secret's data. ERR_NOT_FOUND, or an error of base64_decode. */
int keyring_find(struct slice keyring, const char *name, struct buf *out);
#endif
