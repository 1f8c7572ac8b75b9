/* web.h - the web page's limits and logins. Pure.
 *
 * `swarmbox web ls` shows each login's last use, to the hour.
 *
 * Logins are made, listed and checked by one clock: the leader's. If that clock is set back to a
 * time before a login was made, the login keeps the time that it had left, which the swarm's time
 * measures. If the clock was wrong and is set forward again, the login regains its old date. A
 * deploy token that was given a date, and no lifetime, always ends at that date.
 */
#ifndef SB_MODEL_WEB_H
#define SB_MODEL_WEB_H
#include "applets/lib/model/leader_clock.h"
#include "applets/lib/model/table.h"

#define WEB_ADDRESS_DEFAULT "127.0.0.1:2378"

enum {
	WEB_LOGINS_MAX = 100,		/* each login rewrites the whole list */
	WEB_LINK_S = 5 * 60,		/* lifetime of a link */
	WEB_SESSION_S = 12 * 3600,	/* and of the session that the link opens, by default */
	WEB_LIFE_DAYS_MAX = 3650,
	WEB_STACKS_MAX = 32,		/* of one login: each of its requests names them */
	WEB_USE_S = 3600,		/* a login's last use is stored so rarely */
	WEB_NAME_MAX = 128,		/* a certificate has room for such a name */
	WEB_SECRET_LEN = 32,		/* hexadecimal digits of a link or token */
	WEB_HASH_LEN = 64,
	WEB_ID_LEN = 12,		/* users see so much of a hash as the login's id */
};

enum web_role { WEB_VIEWER, WEB_OPERATOR, WEB_PROGRAM, WEB_DEPLOYER };

/* A link, a browser's session, or a program's token. The swarm never stores the secret itself. */
struct web_login {
	const char *hash;	/* SHA-256 of the secret, in hexadecimal digits */
	const char *name;	/* of the person or program */
	int role;		/* enum web_role */
	int is_link;		/* it only opens a session, once */
	int64_t expires_at;	/* Unix ns; 0: never. See web_login_by_clock */
	const char *stack;	/* the only stack that a WEB_DEPLOYER may release */
	struct strings stacks;	/* a person's login reaches only these; none: it has no limit */
	int64_t life_ns;	/* of a link's session or of a token; 0: the default */
	const char *maker, *maker_claimed;	/* as in struct author; each may be NULL */
	int64_t used_at;	/* 0: no use is known */
	int64_t ahead_ns;	/* that of the clock by which expires_at is written */
};

extern const struct table web_login_table;
extern const char *const web_role_names[];

/* Returns the login with the dates that it has by this clock. */
struct web_login web_login_by_clock(const struct web_login *l, struct leader_clock clock);
/* Returns 1 if the clock has gone back to a time before the login was made. */
int web_login_is_postdated(const struct web_login *l, struct leader_clock clock);
int web_login_has_expired(const struct web_login *l, struct leader_clock clock);
/* Returns the login with that hash, unless it has expired; else NULL. logins: struct web_login. */
const struct web_login *web_login_find(const struct list *logins, const char *hash,
				       struct leader_clock clock);
/* Returns 1 for the login of a program, and not of a person. */
int web_login_is_token(const struct web_login *l);
/* Returns 1 if a use at this time should be stored. */
int web_login_is_use_due(const struct web_login *l, int64_t now_ns);
#endif
