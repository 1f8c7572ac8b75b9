/* manager_root.h - a certificate authority for a test's cluster object. Pure. */
#ifndef SB_UNIT_MANAGER_ROOT_H
#define SB_UNIT_MANAGER_ROOT_H
#include "applets/manager/authority.h"

enum { MANAGER_ROOT_END_S = 4000000000 };	/* 2096 */

/* Creates a root with its key and a token for each role, all in a. */
void manager_root(struct cluster *c, const struct manager_config *config, struct rng *rng,
		  struct arena *a);
/* Derives a key from `start`; builds a certificate request for it as PEM, in a; name: "" = no
 * subject. */
void manager_root_key(uint8_t start, uint8_t key[X509_KEY_LEN]);
const char *manager_root_request(uint8_t start, const char *name, struct arena *a);
#endif
