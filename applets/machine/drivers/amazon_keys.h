/* amazon_keys.h - finds the credentials for Amazon. Pure.
 *
 * The key's id, its secret and the session token always come from one source, the first of these:
 *
 * 1. the flags of this `create`, completed from the environment if that has no other key;
 * 2. what the machine has saved, a key or the name of a profile, until Amazon refuses it;
 * 3. the environment;
 * 4. the web identity in $AWS_WEB_IDENTITY_TOKEN_FILE, unless the profile has a role;
 * 5. the profile $AWS_PROFILE, or "default", of ~/.aws/credentials and ~/.aws/config;
 * 6. the role of this container or instance. The metadata service is asked only on a host of EC2,
 *    or at $AWS_EC2_METADATA_SERVICE_ENDPOINT, and never with AWS_EC2_METADATA_DISABLED=true.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_MACHINE_AMAZON_KEYS_H
#define SB_MACHINE_AMAZON_KEYS_H
#include "applets/machine/machine.h"

/* Texts in the machine's arena. Never print the secret or the token. */
struct amazon_keys {
	const char *id, *secret;
	const char *token; /* the session token, or "" if the key is not temporary */
	const char *profile; /* the profile's name, or "" for another source */
	const char *source; /* for messages: "the profile \"work\"" */
};

/* Finds the credentials, and remembers them in m->secrets. ERR_NOT_FOUND: no source has any.
 * ERR_DENIED: a source is incomplete or fails; msg names it. */
[[nodiscard]] int amazon_keys_find(struct machine *m, struct amazon_keys *keys, struct errmsg *msg);
/* Forgets credentials that Amazon has refused. Returns true if a new search finds others: temporary
 * keys expire, and saved ones are revoked. */
[[nodiscard]] bool amazon_keys_renew(struct machine *m, const struct amazon_keys *refused);

/* Finds a setting such as "region" in the profile $AWS_PROFILE, or "default"; "" if it is not set.
 * ERR_DENIED with msg: a file cannot be read, or the named profile does not exist. */
[[nodiscard]] int amazon_keys_profile_setting(struct machine *m, const char *name,
					      const char **value, struct errmsg *msg);

/* Returns the settings of the section [name] in the text of such a file, in a; NULL without the
 * section. A name with blanks is compared word by word. */
struct tree *amazon_keys_section(struct arena *a, struct slice text, const char *name);
#endif
