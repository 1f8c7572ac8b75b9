/* passwords.h - the users of basic authentication, and the queue of passwords to check. Pure.
 *
 * A hash may take seconds, so the edge computes it in a thread. Clients take turns there, and a
 * right password is remembered: wrong passwords delay only the first request of other users.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_PASSWORDS_H
#define SB_APPLETS_LB_MIDDLEWARE_PASSWORDS_H
#include "applets/lib/routes/htpasswd.h"
#include "applets/lib/routes/route.h"
#include "base/map.h"
#include "crypt/password.h"
#include "crypt/sha256.h"

enum {
	PASSWORDS_WAITING_MAX = 4096,
	/* waiting checks of one client: two connections with all their streams */
	PASSWORDS_OF_CLIENT_MAX = 256,
	/* the limit when the queue is half full, so that a few addresses cannot fill it */
	PASSWORDS_OF_CLIENT_FEW = 2,
	PASSWORDS_KNOWN = 4096, /* right passwords that are remembered: 128 KiB */
};

/* One password to check. It contains the clear password, so wipe it after use. */
struct lb_login {
	enum { LOGIN_NEW, LOGIN_WAITS, LOGIN_RIGHT, LOGIN_WRONG } state;
	uint32_t source; /* identifies the client */
	void (*wake)(void *context); /* announces the result */
	void *context;
	char password[PASSWORD_MAX + 1], hash[PASSWORD_HASH_MAX + 1];
	int is_decoy; /* the user does not exist; this and the following fields are private */
	uint8_t digest[SHA256_LEN];
	uint64_t turn;
	struct lb_login *next;
};

/* Zeroed at first; the edge sets the first three members. */
struct lb_passwords {
	uint8_t key[SHA256_LEN]; /* random */
	void (*wake)(void *context); /* asks for a later call of passwords_next */
	void *context;
	struct map files; /* file name -> its users; private from here on */
	struct lb_login *first;
	uint64_t turn;
	uint8_t (*known)[SHA256_LEN];
};

void passwords_done(struct lb_passwords *passwords);
/* Forgets all files. */
void passwords_forget_files(struct lb_passwords *passwords);
/* Stores the users of an htpasswd file or secret. Returns ERR_INVALID with msg if the text has no
 * user or a malformed line; the valid lines are still used. */
[[nodiscard]] int passwords_add_file(struct lb_passwords *passwords, const char *name,
				     struct slice text, struct errmsg *msg);
/* Returns the first of the route's files that is missing or has no user, or NULL. */
const char *passwords_find_missing(const struct lb_passwords *passwords,
				   const struct lb_settings *s);

/* Prepares a password check for the credentials "USER:PASSWORD". login->state is LOGIN_NEW unless
 * the result is already known. */
void passwords_prepare(struct lb_passwords *passwords, const struct lb_settings *s,
		       struct slice credentials, struct lb_login *login);
/* Returns true if both are for the same user, password and hash. */
bool passwords_are_equal(const struct lb_login *a, const struct lb_login *b);
/* Queues a login, and borrows it until its state changes or passwords_cancel. ERR_DENIED: its
 * client has too many waiting. ERR_LIMIT: the queue is full. */
[[nodiscard]] int passwords_add(struct lb_passwords *passwords, struct lb_login *login);
void passwords_cancel(struct lb_passwords *passwords, struct lb_login *login);
/* Copies the login whose turn it is. Returns false if the queue is empty. */
bool passwords_next(struct lb_passwords *passwords, struct lb_login *copy);
/* Stores the result of password_matches in all queued checks with the same user, password and hash
 * as `copy`. */
void passwords_finish(struct lb_passwords *passwords, const struct lb_login *copy, int is_match);
#endif
