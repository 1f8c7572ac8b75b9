/* rest.h - what the drivers of JSON APIs with a token share: requests, pages, offers. Pure.
 *
 * Each such driver has the settings "AccessToken" and "APIURL", and a struct cloud with the prefix
 * of the API's URLs.
 *
 * The default image is chosen from the provider's list of images, to fit the machine type's
 * processor.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_MACHINE_REST_H
#define SB_MACHINE_REST_H
#include "applets/machine/call.h"
#include "applets/machine/cloud.h"

enum {
	REST_PAGES_MAX = 50,
	REST_OFFERS_MAX = 6, /* as many as fit into a message */
};

/* Finds the API token: the callback `secret` of struct cloud. */
[[nodiscard]] int rest_secret(struct machine *m, const char **value, struct errmsg *msg);

/* Sends c, whose `url` is a target without the prefix: "/regions". Errors of call_provider and
 * driver_secret; if the token is refused, msg names its flag. */
[[nodiscard]] int rest_send(struct machine *m, struct call c, struct tree **answer,
			    struct errmsg *msg);
[[nodiscard]] int rest_get(struct machine *m, const char *target, struct tree **answer,
			   struct errmsg *msg);
/* Returns "/droplets/9" for "/droplets" and the config's member with the id, in m's arena. */
const char *rest_target(struct machine *m, const char *folder, const char *id_key);
/* Sets the config's member to the object's "id", if it has a proper one. */
void rest_take_id(struct machine *m, const char *id_key, const struct tree *object);
/* Posts the machine's public SSH key: the `request` of a struct cloud_object with these two
 * members. Errors of machine_make_key and rest_send. */
[[nodiscard]] int rest_request_key(struct machine *m, const char *target, const char *id_key,
				   const char *pending_key, struct errmsg *msg);

/* Reads all pages of a list: *first is its first element, or NULL. member: the list's name in a
 * page. Never ERR_NOT_FOUND, so that a missing list does not look like a missing element. */
[[nodiscard]] int rest_list(struct machine *m, const char *target, const char *member,
			    const struct tree **first, struct errmsg *msg);
/* Like rest_list, for a list whose own rate limit replaces the cloud's. */
[[nodiscard]] int rest_list_paced(struct machine *m, const char *target, const char *member,
				  const struct rate_limit *limit, const struct tree **first,
				  struct errmsg *msg);
/* Returns the first element from `first` on whose member `key` has this text, or NULL. key "": the
 * element itself is the text. */
const struct tree *rest_find(const struct tree *first, const char *key, const char *text);
/* Returns the decimal number or text at path in hundredths, rounded down; 0 if it is not one. */
int64_t rest_hundredths(const struct tree *t, const char *path);
/* Returns 13 for ("debian-13-x64", "-x64"); 0 for a name of another form. */
int64_t rest_debian_version(const char *name, const char *suffix);

/* The cheapest offers of the provider, collected for a message. Zero the struct before use. */
struct rest_offers {
	const char *names[REST_OFFERS_MAX + 1];
	int64_t cents[REST_OFFERS_MAX + 1];
	uint32_t count;
};

void rest_offer(struct rest_offers *o, const char *name, int64_t cents);
/* Returns "cpx12 (7.99 a month), cpx22 (9.49)", or "nothing", in m's arena. */
const char *rest_offers_text(struct machine *m, const struct rest_offers *o);
#endif
