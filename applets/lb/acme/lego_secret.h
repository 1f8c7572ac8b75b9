/* lego_secret.h - reads the secret with the DNS provider's credentials for acme-dns. Pure.
 *
 * The secret may have been written for version 4 of the ACME client lego. Its settings are
 * translated for lego 5, or the error says what to change.
 */
#ifndef SB_APPLETS_LB_ACME_LEGO_SECRET_H
#define SB_APPLETS_LB_ACME_LEGO_SECRET_H
#include "applets/lib/model/restic.h"

/* The advice comes first, because `health` truncates a long text. */
#define LEGO_TOO_OLD \
	"LEGO_IMAGE names lego 4, but swarmbox needs lego 5: remove that line from the secret, " \
	"or name an image of lego 5, with 'swarmbox secret rotate'"

struct lego_secret {
	const char *provider; /* lego's name for the DNS provider */
	const char *image;
	struct strings options; /* for `lego run`, as lego 5 spells them */
	struct restic_credentials lines;
};

/* Parses the secret into *out, allocated in a. `dns` is the setting acme-dns; `text` contains lines
 * NAME=VALUE, a private key and certificates. Returns ERR_INVALID with msg, which quotes no
 * value. */
[[nodiscard]] int lego_secret_read(struct arena *a, const char *dns, struct slice text,
				   struct lego_secret *out, struct errmsg *msg);
#endif
