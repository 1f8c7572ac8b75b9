/* hetzner_choice.h - chooses a server's type, location and image at Hetzner. Pure.
 *
 * The settings "Type" and "Location" come from the user, and are never overwritten. The ordered
 * type and location are stored in separate members, so that --resume can distinguish the driver's
 * choice from the user's.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_MACHINE_HETZNER_CHOICE_H
#define SB_MACHINE_HETZNER_CHOICE_H
#include "applets/machine/machine.h"

/* Members of "Driver": the type and location of the last order. */
#define HETZNER_CHOSEN_TYPE	"ChosenType"
#define HETZNER_CHOSEN_LOCATION "ChosenLocation"

enum { HETZNER_REFUSALS_MAX = 32 }; /* more than the small types in all locations */

/* An order that Hetzner could not fulfil. */
struct hetzner_refusal {
	const char *type, *location, *reason;
};

/* The server orders that Hetzner has refused so far. Zero the struct before use. */
struct hetzner_refusals {
	struct hetzner_refusal items[HETZNER_REFUSALS_MAX];
	uint32_t count;
};

/* Checks that something can be ordered with the user's type, location and image, and fills in the
 * image. ERR_INVALID: msg names the flag, and what is on sale. Errors of rest_list. */
[[nodiscard]] int hetzner_choice_check(struct machine *m, struct errmsg *msg);
/* Chooses the best type and location that Hetzner has not refused, sets the two members
 * above, and prints them with their price. Errors as above; msg has the refusals' reasons. */
[[nodiscard]] int hetzner_choice_next(struct machine *m, const struct hetzner_refusals *refusals,
				      struct errmsg *msg);
#endif
