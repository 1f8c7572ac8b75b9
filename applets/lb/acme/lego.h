/* lego.h - how lego 5 orders a certificate with the challenge dns-01, and why it has failed. Pure.
 *
 * lego keeps nothing between two runs. It gets the account that acme.h has registered, and prints
 * the chain and a new key.
 *
 * It runs on the leader, in the host's network, for one name at a time and for at most 90 minutes.
 * Each attempt is a new order, and an interrupted one may leave its TXT record. Errors show the
 * variables' names in place of their values.
 */
#ifndef SB_APPLETS_LB_ACME_LEGO_H
#define SB_APPLETS_LB_ACME_LEGO_H
#include "applets/lb/acme/acme.h"
#include "applets/lb/acme/lego_secret.h"
#include "applets/lib/routes/subjects.h"
#include "applets/lib/model/table.h"

/* One run of the ACME client lego. The first five members are as in struct tool_program. */
struct lego {
	const char *image;
	struct strings command;
	struct labels variables, files;
	const char *authorities;
	struct labels hidden; /* the secret's values to hide in the log, by name */
	struct errmsg said; /* the last entry of lego's log */
	struct errmsg alias; /* the last CNAME target that lego followed, or "" */
	/* the length in seconds of a sleep that lego has begun and that is not allowed, or 0; if it
	 * is set, the caller must stop lego */
	uint32_t told_s;
};

struct lego_order {
	const char *name; /* a host or a wildcard */
	const char *dns; /* the setting acme-dns */
	struct slice secret; /* lines NAME=VALUE, a private key, certificates */
};

/* Prepares a run of lego, allocated in a->arena. Call acme_register first. Returns ERR_INVALID with
 * msg, which does not quote the secret. */
[[nodiscard]] int lego_prepare(const struct acme *a, const struct lego_order *order,
			       struct lego *lego, struct errmsg *msg);
/* Describes a run that orders nothing, and succeeds if the image has a suitable lego. The result
 * borrows the image. */
struct lego lego_prepare_check(struct arena *a, const char *image);
/* Processes a line of lego's log. In lego->said, each hidden value and each long part of one is
 * replaced by $NAME, and the queries of URLs are removed. */
void lego_take_line(struct lego *lego, struct slice line);
/* Explains why lego exited with this status. With status 0, explains why we stop lego early. */
void lego_explain(const struct lego *lego, int status, struct errmsg *msg);
#endif
