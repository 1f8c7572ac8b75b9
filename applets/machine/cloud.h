/* cloud.h - creates and deletes a machine's server and SSH key so that neither is ever lost. Pure.
 *
 * A driver describes its two objects; the rules are here:
 *
 * - The config records the intent before the request (struct call's `pending`), and the id as soon
 *   as it is known. An object that is pending without an id is searched for; otherwise an object
 *   with the machine's name is another owner's.
 * - A provider may not know a new object at once. Until CLOUD_SETTLE_S after the last creating
 *   request, "not found" proves nothing: the question is repeated, and so is a deletion.
 * - Another account does not know the object either. So "not found" counts only with the secret
 *   that created the machine, or in an account that has the machine's SSH key.
 *
 * If the store does not say which account has created a machine, as with docker-machine's, it is
 * enough that the machine's address is silent.
 */
#ifndef SB_MACHINE_CLOUD_H
#define SB_MACHINE_CLOUD_H
#include "applets/machine/driver.h"
#include "applets/machine/rate_limit.h"

enum {
	CLOUD_SETTLE_S = 150
}; /* a request's time limit, and the 2 minutes that DigitalOcean's
				* Terraform provider waits for a new key */

typedef int (*cloud_step)(struct machine *m, struct errmsg *msg);

struct cloud_object {
	const char *noun; /* "droplet" */
	const char *id_key, *pending_key; /* members of "Driver"; the id is a number or a text */
	/* Requests the object with pending_key as the call's `pending`, and sets its id. */
	cloud_step request;
	/* Searches for the result of such a request, and sets its id. ERR_NOT_FOUND: only if a
	 * complete list lacks it. */
	cloud_step search;
	/* Deletes the object with that id. ERR_NOT_FOUND: the provider does not know it. */
	cloud_step delete;
	/* Returns 1 if the object is the user's own, and stays. NULL: never. */
	int (*is_borrowed)(const struct machine *m);
	/* A text that shows a request in the first release, which lacks pending_key; or NULL. */
	const char *old_sign;
};

struct cloud {
	const char *name; /* "DigitalOcean" */
	struct cloud_object server, key;
	/*
	 * Checks the secret and the settings against what the provider offers, and fills in those
	 * that the user has left open. It does not use the machine's name, and creates nothing: so
	 * it runs once for all machines of a command. msg names the flag at fault.
	 */
	cloud_step choose;
	/* Asks for the machine's SSH key, own or borrowed. ERR_NOT_FOUND: the account lacks it. */
	cloud_step find_key;
	/* Finds the secret that requests use now. ERR_DENIED: there is no secret. */
	int (*secret)(struct machine *m, const char **value, struct errmsg *msg);
	struct rate_limit rate_limit;
	/* Only an order shows where a server can be. So a swarm's first server is ordered alone,
	 * and is the `neighbour` of the others (machine.h). */
	bool is_placed_by_order;
	/* For rest.h: "/v2"; the member of a page that announces another; the largest page. */
	const char *prefix, *next_page;
	int page_size;
};

/* Returns 1 if the config has the object's id. */
int cloud_has_id(const struct machine *m, const struct cloud_object *o);
/* Returns 1 if the provider has the object, or may have it, and `rm` must delete it. */
int cloud_may_exist(const struct machine *m, const struct cloud_object *o);
/* Returns 1 if that is so for the server or the key; 0 for a driver without a cloud. */
int cloud_has_objects(const struct machine *m);
/* Returns "droplet 9", or "droplet NAME" without an id, in m's arena. */
const char *cloud_describe(const struct machine *m, const struct cloud_object *o);

/* Returns the config's member that identifies a request; if it is empty, makes a random one. */
const char *cloud_request_token(struct machine *m, const char *key);
/* Like machine_make_key, but never ERR_NOT_FOUND: for a search. */
[[nodiscard]] int cloud_public_key(struct machine *m, const char **text, struct errmsg *msg);
/* Compares two lines of public keys without their comments, which providers change. */
int cloud_is_same_key(const char *a, const char *b);

/* Repeats the step while it returns ERR_NOT_FOUND and the machine's objects are new. */
[[nodiscard]] int cloud_insist(struct machine *m, cloud_step step, struct errmsg *msg);
/* Learns the result of a request without an answer. Afterwards the object has an id, or has not
 * been created. Errors of its search. */
[[nodiscard]] int cloud_settle(struct machine *m, const struct cloud_object *o, struct errmsg *msg);
/* Makes sure that the object exists once, and saves its id. Errors of its steps. */
[[nodiscard]] int cloud_create(struct machine *m, const struct cloud_object *o, struct errmsg *msg);
/* Waits until the new server runs. look: reads its state, like the driver's `state`. Errors of
 * driver_wait. */
[[nodiscard]] int cloud_wait(struct machine *m, driver_look look, struct errmsg *msg);
/* Deletes the object if it may exist, and forgets its id. Errors of its steps. */
[[nodiscard]] int cloud_delete(struct machine *m, const struct cloud_object *o, struct errmsg *msg);
/* Deletes the server, then the key: a driver's `remove`. */
[[nodiscard]] int cloud_remove(struct machine *m, struct errmsg *msg);

/* Checks that the user has a valid secret of the account that has or had the machine's objects.
 * ERR_AMBIGUOUS: it may be another account's. 0 for a driver without a cloud. */
[[nodiscard]] int cloud_check_account(struct machine *m, struct errmsg *msg);
#endif
