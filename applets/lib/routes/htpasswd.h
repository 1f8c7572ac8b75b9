/* htpasswd.h - lines "USER:HASH", as Apache's htpasswd writes them. Pure.
 *
 * httpd.apache.org/docs/2.4/misc/password_encryptions.html. crypt/password.h checks a password.
 */
#ifndef SB_APPLETS_ROUTES_HTPASSWD_H
#define SB_APPLETS_ROUTES_HTPASSWD_H
#include "base/slice.h"

/* Describes a valid line, for messages, which must not show the line itself. */
#define HTPASSWD_WANTED "USER:HASH as 'htpasswd -nB USER' prints it"

/* Both are borrowed from the line. */
struct htpasswd_user {
	struct slice name, hash;
};

/* Parses a line, which may end in ":COMMENT". The hash is bcrypt, apr1, MD5 crypt, SHA-256 or
 * SHA-512 crypt, {SHA} or DES crypt. Returns 1; 0 for an empty line or a comment; ERR_INVALID. */
[[nodiscard]] int htpasswd_parse(struct slice line, struct htpasswd_user *user);
#endif
