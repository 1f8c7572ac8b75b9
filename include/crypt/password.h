/* password.h - checks a password against a hash of htpasswd. Pure. */
#ifndef SB_CRYPT_PASSWORD_H
#define SB_CRYPT_PASSWORD_H

enum {
	PASSWORD_MAX = 256, /* bytes: htpasswd and musl take no more */
	PASSWORD_HASH_MAX = 127, /* SHA-512 crypt with its rounds has 121 */
};

/* Returns true if the hash is the password's: bcrypt, apr1, {SHA}, or another form of crypt(3). May
 * take seconds, and may run in any thread. */
bool password_matches(const char *password, const char *hash);
#endif
