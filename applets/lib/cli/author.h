/* author.h - who has sent a request, as the manager that receives it has found out. Pure.
 *
 * The author travels to the leader as the first parameters of the request's target. Only the first
 * parameter of a name counts, so a client cannot choose its author.
 */
#ifndef SB_APPLETS_CLI_AUTHOR_H
#define SB_APPLETS_CLI_AUTHOR_H
#include "applets/lib/model/table.h"

/* A client may name its user here, percent-encoded. Nothing proves that name. */
#define AUTHOR_HEADER "X-Swarmbox-User"
/* Our commands say their level here (model/level.h), in decimal. */
#define AUTHOR_LEVEL_HEADER "X-Swarmbox-Level"

enum { AUTHOR_NAME_MAX = 100 }; /* bytes that are kept of a name */

enum author_via {
	AUTHOR_UNKNOWN, /* the request has no such parameters, or its process is hidden */
	AUTHOR_USER, /* of the API's socket, as USER@HOST */
	AUTHOR_CONTAINER, /* a container that has mounted that socket */
	AUTHOR_CERTIFICATE, /* at the TLS port: its common name */
	AUTHOR_LOGIN, /* of the web page */
	AUTHOR_TOKEN,
	AUTHOR_TCP, /* any program on that host, at the port without TLS */
	AUTHOR_NODE, /* a host that joins with a token */
	AUTHOR_SWARM, /* the leader itself */
};

extern const char *const author_via_names[];

struct author {
	enum author_via via;
	const char *name;
	const char *claimed; /* a name that the client only claims; or NULL */
	struct strings stacks; /* the author is limited to these; none: it is not limited */
	uint32_t level; /* of the swarmbox that has sent the request; 0: it has not said */
};

struct cli;

/* Returns the target with the author before its own parameters, in a. */
struct slice author_mark(struct arena *a, const struct author *author, struct slice target);
/* Returns the author in a query, in a. Its name is never NULL. */
struct author author_read(struct arena *a, struct slice query);
/* Returns the level in such a header or parameter; 0 if that is not a number. */
uint32_t author_parse_level(struct slice text);
/* Returns 1 if the name is that person's: the same, or PERSON@HOST. name may be NULL. */
int author_is_person(const char *name, const char *person);
/* Returns "NAME", or "NAME (claims to be CLAIMED)". claimed may be NULL or empty. */
const char *author_describe(struct arena *a, const char *name, const char *claimed);
/* Returns the name that a command claims for its user, or NULL. */
const char *author_claim(struct cli *cli);
#endif
