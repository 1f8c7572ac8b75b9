/* author.h - identifies the sender of a request, as determined by the receiving manager. Pure.
 *
 * The manager passes the author to the leader as the first parameters of the request's target. Only
 * the first parameter with a given name is used, so a client cannot choose its author.
 */
#ifndef SB_APPLETS_CLI_AUTHOR_H
#define SB_APPLETS_CLI_AUTHOR_H
#include "applets/lib/model/table.h"

/* The header in which a client may name its user, percent-encoded. The name is not verified. */
#define AUTHOR_HEADER "X-Swarmbox-User"
/* The header in which swarmbox commands send their feature level (model/level.h), in decimal. */
#define AUTHOR_LEVEL_HEADER "X-Swarmbox-Level"

enum { AUTHOR_NAME_MAX = 100 }; /* longer names are cut to this many bytes */

enum author_via {
	AUTHOR_UNKNOWN, /* the request has no author parameters, or the sending process is hidden */
	AUTHOR_USER, /* a user of the API's socket, as USER@HOST */
	AUTHOR_CONTAINER, /* a container that has mounted the API's socket */
	AUTHOR_CERTIFICATE, /* a client at the TLS port, by its certificate's common name */
	AUTHOR_LOGIN, /* a login of the web page */
	AUTHOR_TOKEN,
	AUTHOR_TCP, /* any program that connects to the port without TLS */
	AUTHOR_NODE, /* a host that joins with a token */
	AUTHOR_SWARM, /* the leader itself */
};

extern const char *const author_via_names[];

struct author {
	enum author_via via;
	const char *name;
	const char *claimed; /* a name that the client only claims; or NULL */
	struct strings stacks; /* the stacks to which the author is limited; empty if unlimited */
	uint32_t level; /* the sender's feature level (model/level.h), or 0 if it sent none */
};

struct cli;

/* Returns the target with the author's parameters inserted before the existing ones, in a. */
struct slice author_mark(struct arena *a, const struct author *author, struct slice target);
/* Returns the author in a query, in a. Its name is never NULL. */
struct author author_read(struct arena *a, struct slice query);
/* Parses the value of a level header or parameter. Returns 0 if it is not a number. */
uint32_t author_parse_level(struct slice text);
/* Returns true if name equals person, or is PERSON@HOST. name may be NULL. */
bool author_is_person(const char *name, const char *person);
/* Returns "NAME", or "NAME (claims to be CLAIMED)". claimed may be NULL or empty. */
const char *author_describe(struct arena *a, const char *name, const char *claimed);
/* Returns the name that a command claims for its user, or NULL. */
const char *author_claim(struct cli *cli);
#endif
