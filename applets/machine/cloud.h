/* cloud.h - creates and deletes a machine's server and SSH key so that neither is ever lost. Pure.
 *
 * A driver describes its two objects, and this module applies these rules:
 *
 * - The config records the intent before the request (struct call's `pending`), and the id as soon
 *   as it is known. An object that is pending without an id is searched for. In any other case, an
 *   object with the machine's name belongs to someone else.
 * - A provider may not list a new object at once. Until CLOUD_SETTLE_S after the last create
 *   request, "not found" proves nothing, so lookups and deletions are repeated.
 * - Another account also answers "not found". So that answer is trusted only with the secret that
 *   created the machine, or in an account that has the machine's SSH key.
 *
 * docker-machine's store does not record which account created a machine. In such a store, "not
 * found" is trusted if the machine's address does not answer.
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
	/* Searches for the object that such a request created, and sets its id. Returns
	 * ERR_NOT_FOUND only if a complete list lacks the object. */
	cloud_step search;
	/* Deletes the object with that id. ERR_NOT_FOUND: the provider does not know it. */
	cloud_step delete;
	/* Returns 1 if the user provided the object, so that it must not be deleted. May be NULL if
	 * that never happens. */
	int (*is_borrowed)(const struct machine *m);
	/* Configs of the first release lack pending_key. For them, this names a member of "Driver"
	 * that is set if the object was requested. May be NULL. */
	const char *old_sign;
};

struct cloud {
	const char *name; /* "DigitalOcean" */
	struct cloud_object server, key;
	/*
	 * Checks the secret and the settings against what the provider offers, and fills in the
	 * settings that the user has omitted. It does not use the machine's name and creates
	 * nothing, so it runs once for all machines of a command. msg names the wrong flag.
	 */
	cloud_step choose;
	/* Asks for the machine's SSH key, own or borrowed. ERR_NOT_FOUND: the account lacks it. */
	cloud_step find_key;
	/* Finds the provider's API secret that requests use now. ERR_DENIED: there is no secret. */
	int (*secret)(struct machine *m, const char **value, struct errmsg *msg);
	struct rate_limit rate_limit;
	/* True if only ordering a server shows where the provider has capacity. Then a swarm's
	 * first server is ordered alone, and the others are placed near it (`neighbour` in
	 * machine.h). */
	bool is_placed_by_order;
	/* For rest.h: the URL prefix, such as "/v2"; the JSON member that announces a next page;
	 * and the maximum page size. */
	const char *prefix, *next_page;
	int page_size;
};

/* Returns true if the config has the object's id. */
bool cloud_has_id(const struct machine *m, const struct cloud_object *o);
/* Returns true if the provider has the object, or may have it, and `rm` must delete it. */
bool cloud_may_exist(const struct machine *m, const struct cloud_object *o);
/* Returns true if cloud_may_exist is true for the server or the key; false for a driver without a
 * cloud. */
bool cloud_has_objects(const struct machine *m);
/* Returns "droplet 9", or "droplet NAME" without an id, in m's arena. */
const char *cloud_describe(const struct machine *m, const struct cloud_object *o);

/* Returns the request's idempotency token from the config member `key`. Creates a random one if the
 * member is empty. */
const char *cloud_request_token(struct machine *m, const char *key);
/* Like machine_make_key, but never returns ERR_NOT_FOUND, which a search would mistake for a
 * missing object. */
[[nodiscard]] int cloud_public_key(struct machine *m, const char **text, struct errmsg *msg);
/* Compares two lines of public keys without their comments, which providers change. */
bool cloud_is_same_key(const char *a, const char *b);

/* Repeats the step while it returns ERR_NOT_FOUND and the machine's server or SSH key is so new
 * that the provider may not list it yet. */
[[nodiscard]] int cloud_insist(struct machine *m, cloud_step step, struct errmsg *msg);
/* Finds out whether an unanswered request created the object. Afterwards the object either has an
 * id or does not exist. Errors are those of its `search`. */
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

/* Checks that the user's secret is valid, and belongs to the account that has or had the machine's
 * objects. Returns ERR_AMBIGUOUS if it may belong to another account, and 0 for a driver without a
 * cloud. */
[[nodiscard]] int cloud_check_account(struct machine *m, struct errmsg *msg);
#endif
