/* key_changes.h - compares two versions of a service by the keys of a compose file. Pure.
 *
 * The output may go to the log of a CI job. So the value of a variable is never shown, and neither
 * is any other value that looks as if it had a password.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_STORED_KEY_CHANGES_H
#define SB_APPLETS_STACK_COMPOSE_STORED_KEY_CHANGES_H
#include "applets/lib/cli/tree.h"

#define KEY_CHANGES_HIDDEN "(hidden)"

struct key_change {
	const char *key; /* as "healthcheck.interval", or "volumes[/data]" */
	const char *old, *now; /* NULL if that version lacks the key */
};

struct described_service {
	const struct tree *keys; /* NULL if there is no such service */
	struct strings env; /* NAME=VALUE */
	/* The file of either version uses a variable whose name suggests a secret. Its value is
	 * unknown here, and may be a part of any command or label. */
	bool interpolates_secret;
};

/* Returns true if one of these variables' names suggests a secret. */
bool key_changes_has_secret_name(const struct strings *variables);
/* Adds the values of those variables whose names suggest a secret. env: NAME=VALUE. */
void key_changes_add_secrets(struct arena *a, const struct strings *env, struct strings *secrets);
/* Returns struct key_change, sorted by key; in a. It also hides values that contain one of
 * `secrets`. */
struct list key_changes_list(struct arena *a, const struct described_service *old,
			     const struct described_service *now, const struct strings *secrets);
#endif
