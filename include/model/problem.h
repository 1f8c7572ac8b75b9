/* problem.h - the present faults of a node, each with its cause and remedy. Pure.
 *
 * A part of a node sets a problem when it finds a fault, and clears it when the cause has ended:
 *
 *	the worker		problems_set(&w->problems, ...), reported after the step
 *	the daemon		problems_set(&d->problems, ...), reported within SESSION_LOAD_MS
 *	lb, acme, dns, tunnel	helper_problem_set(...) of io/helper_problems.h, likewise
 *
 * The worker sends the whole list to the leader, which keeps it in memory. `health`, alerts, the
 * page, the metrics and both doctors read it there. Setting the same problem again costs a lookup.
 *
 * A problem is a kind, a subject and a detail. Kind and subject identify it. The subject says which
 * port, host name, setting or object has the fault; readers show the id of a node, service or
 * network as its name. The detail is the reason as the kernel or a server gave it. Both may be "".
 * The words of each kind are a row in core/model/problem_kinds.c.
 */
#ifndef SB_MODEL_PROBLEM_H
#define SB_MODEL_PROBLEM_H
#include <stdbool.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/map.h"

enum problem_kind {
	/* The host, before it runs a node */
	PROBLEM_SOCKET,
	PROBLEM_SWARM,
	PROBLEM_FOLDER,
	PROBLEM_FULL,
	PROBLEM_UNFIT_DISK,
	PROBLEM_UNLIMITED_LOG,
	PROBLEM_ROOTLESS,
	PROBLEM_SNAP,
	PROBLEM_SLOW,
	PROBLEM_NOEXEC,
	PROBLEM_MEMORY,
	PROBLEM_MEMORY_LIMIT,
	PROBLEM_CLOCK,

	/* The daemon, its rights and its processes */
	PROBLEM_ENGINE,
	PROBLEM_ENGINE_WARNING,
	PROBLEM_HELPER,
	PROBLEM_ALERTS,
	PROBLEM_IMAGE_OPTION,
	PROBLEM_UNSEEN_FOLDER,
	PROBLEM_STALE_FILES,
	PROBLEM_COMPOSE,
	PROBLEM_DISPLACED,
	PROBLEM_OOM,
	PROBLEM_RENAMED,
	PROBLEM_STOP_HANGS,
	PROBLEM_UNSAVED,
	PROBLEM_UNRECALLED,

	/* The kernel and the firewall */
	PROBLEM_IPTABLES,
	PROBLEM_NFTABLES,
	PROBLEM_VXLAN,
	PROBLEM_BRIDGE,
	PROBLEM_FORWARDING,
	PROBLEM_CLOSED_PORT,
	PROBLEM_CLOSED_VXLAN,
	PROBLEM_CLOSED_TUNNEL,
	PROBLEM_CLOSED_VRRP,
	PROBLEM_PORT_ADDRESS,
	PROBLEM_SUBNET,
	PROBLEM_NETWORK_MTU,
	PROBLEM_ADDRESS,
	PROBLEM_FAMILY,
	PROBLEM_IPV6_RULES,
	PROBLEM_IPV6_PORT,

	/* Names and the tunnel */
	PROBLEM_DNS_PORT,
	PROBLEM_DNS_SERVERS,
	PROBLEM_TUN,
	PROBLEM_TUNNEL_RIGHTS,
	PROBLEM_TUNNEL,
	PROBLEM_HANDSHAKE,

	/* Images and transfers */
	PROBLEM_IMAGE,
	PROBLEM_PULL,
	PROBLEM_SPARE,

	/* lb and certificates */
	PROBLEM_CERTIFICATE_UNUSABLE,
	PROBLEM_CERTIFICATE_ENDING,
	PROBLEM_CERTIFICATE_ENDED,
	PROBLEM_CERTIFICATE_EARLY,
	PROBLEM_CERTIFICATE_HOST,
	PROBLEM_RENEWAL,
	PROBLEM_PROTECTION,

	/* What a node's probes find */
	PROBLEM_TCP,
	PROBLEM_UDP,
	PROBLEM_MTU,
	PROBLEM_CONTAINERS,
	PROBLEM_ENCRYPTED,
	PROBLEM_NAMES,
	PROBLEM_PORT_UNREACHED,
	PROBLEM_ROUTE_UNREACHED,
	PROBLEM_NETWORK_UNREACHED,
	PROBLEM_FULL_UNREACHED,
	PROBLEM_DNS_UNREACHED,
	PROBLEM_NOT_LISTENING,
	PROBLEM_HANGS,
	PROBLEM_NETMAP,
	PROBLEM_LISTEN,
	PROBLEM_FAILED,
	PROBLEM_DOWN,
	PROBLEM_KINDS,
};

enum problem_severity {
	PROBLEM_NOTICE, /* may still mend itself, or harms no service yet: no alert */
	PROBLEM_WARNING, /* some requests or tasks fail, or will soon */
	PROBLEM_CRITICAL, /* a service is lost to its users */
};

/* In both texts, $1 stands for the subject and $2 for the detail. */
struct problem_words {
	const char *name; /* the rule in `health` and in the metrics; it never changes */
	enum problem_severity severity;
	const char *cause; /* follows "node NAME: "; no full stop at its end */
	const char *remedy; /* sentences, without the last full stop */
};

extern const struct problem_words problem_kinds[PROBLEM_KINDS];

struct problem {
	const char *kind; /* a name of problem_kinds; a newer node may send others */
	const char *subject, *detail;
};

enum {
	PROBLEMS_OF_NODE_MAX = 200, /* further problems wait until one of these is cleared */
	PROBLEM_SUBJECT_MAX = 260, /* bytes, of which a host name has up to 253; the rest is cut */
	PROBLEM_DETAIL_MAX = 300,
	PROBLEMS_TEXT_MAX = 128 << 10, /* of problems_write */
};

/* Zeroed at first. */
struct problems {
	struct map items; /* read: its values are struct problem, ordered by kind and subject */
	uint64_t changes; /* read: counts them */
};

void problems_done(struct problems *p);
/* Adds the problem, or replaces its detail. Copies the texts, which may be NULL for "". Control
 * characters become blanks. */
void problems_set(struct problems *p, enum problem_kind kind, const char *subject,
		  const char *detail);
/* The same for a problem of any version. */
void problems_add(struct problems *p, const struct problem *problem);
/* Removes the problem, if the list has it. subject NULL: all of that kind. */
void problems_clear(struct problems *p, enum problem_kind kind, const char *subject);
/* Returns the problem, borrowed until the next change, or NULL. subject NULL: any of that kind. */
const struct problem *problems_find(const struct problems *p, enum problem_kind kind,
				    const char *subject);

/* Appends a line for each problem: the kind, a blank, the subject, and if there is a detail, a tab
 * and the detail. */
void problems_write(const struct problems *p, struct buf *out);
/* Makes the list what such lines say. p->changes stays if that is what the list had. */
void problems_read(struct problems *p, struct slice lines);

/* Returns the words of a kind; for an unknown kind, words that show subject and detail. */
const struct problem_words *problem_words(const char *kind);
/* Returns a cause or remedy in the arena, with subject and detail in their places. */
const char *problem_fill(struct arena *a, const char *text, const char *subject,
			 const char *detail);
#endif
