/* problem.h - the current problems of a node, each with its cause and remedy. Pure.
 *
 * A part of a node sets a problem when it finds one, and clears it when the cause has ended:
 *
 *	the worker		problems_set(&w->problems, ...), reported after the step
 *	the daemon		problems_set(&d->problems, ...), reported within SESSION_LOAD_MS
 *	lb, acme, dns, tunnel	helper_problem_set(...) of io/helper_problems.h, as the daemon's
 *
 * The worker sends the whole list to the leader, which keeps it in memory. `health`, alerts, the
 * page, the metrics and both doctors read it there. Setting the same problem again costs a lookup.
 *
 * A problem has a kind, a subject and a detail. Kind and subject identify it. The subject says
 * which port, host name, setting or object is affected; readers show the id of a node, service or
 * network as its name. The detail is the reason as the kernel or a server gave it. Both may be "".
 * The texts of each kind are a row in lib/model/problem_kinds.c. health_rules.h has the problems
 * that `health` finds by itself.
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
	PROBLEM_SELINUX,
	PROBLEM_SELINUX_RANGE,
	PROBLEM_SELINUX_INIT,
	PROBLEM_SLOW,
	PROBLEM_NOEXEC,
	PROBLEM_RUN_ON_DISK,
	PROBLEM_MEMORY,
	PROBLEM_MEMORY_LIMIT,
	PROBLEM_CLOCK,

	/* The daemon, its rights and its processes */
	PROBLEM_CRASHES,
	PROBLEM_SAFE_MODE,
	PROBLEM_TIME_AHEAD,
	PROBLEM_OLDER_SWARM,
	PROBLEM_ENGINE,
	PROBLEM_ENGINE_WARNING,
	PROBLEM_HELPER,
	PROBLEM_ALERTS,
	PROBLEM_IMAGE_OPTION,
	PROBLEM_UNSEEN_FOLDER,
	PROBLEM_CONTAINER_MOUNT,
	PROBLEM_MOUNTED_DATA,
	PROBLEM_DEAD_MOUNT,
	PROBLEM_STALE_FILES,
	PROBLEM_COMPOSE,
	PROBLEM_DISPLACED,
	PROBLEM_OLD_CONTAINER,
	PROBLEM_OOM,
	PROBLEM_RENAMED,
	PROBLEM_STOP_HANGS,
	PROBLEM_HIDDEN_CONTAINER,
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
	PROBLEM_DIVERTED,
	PROBLEM_NETWORK_MTU,
	PROBLEM_LEFTOVER_NETWORK,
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
	PROBLEM_SECOND_COPY,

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
	PROBLEM_UNANSWERED,
	PROBLEM_KINDS,
};

/* How bad a problem is, or a whole answer of `health`. A worse severity has a higher number. Only
 * the names are sent, so for a reader this is an open enum (answer.h). */
enum severity {
	SEVERITY_OTHER, /* only after decoding: a name that this version does not know */
	SEVERITY_OK, /* only for a whole answer: it has nothing worse than notices */
	SEVERITY_NOTICE, /* may still end by itself, or harms no service yet: no alert */
	SEVERITY_WARNING, /* some requests or tasks fail, or will soon */
	SEVERITY_CRITICAL, /* a service is lost to its users */
	SEVERITIES,
};

/* Which services a problem affects. */
enum problem_hits {
	HITS_NOTHING, /* only the host's operator needs to know */

	/* The services that have the following tasks on the node. "On both" means: also on the node
	 * that is the problem's subject. */
	HITS_TASKS, /* any task */
	HITS_TRAFFIC, /* tasks in any network; also all services with a port or a route */
	HITS_NETWORKS, /* tasks in any network, on both */
	HITS_ENCRYPTED, /* tasks in an encrypted network, on both */
	HITS_PEER_NETWORK, /* tasks in the network that the detail names, on both */
	HITS_PEER, /* tasks in any network, but only on the subject node */
	HITS_NETWORK, /* tasks in the network that is the subject */
	HITS_MEMORY_LIMITS, /* tasks with a memory limit */
	HITS_CONTAINER, /* the task whose container is the subject */
	HITS_PROJECT, /* tasks of the project that the detail names */
	HITS_IMAGE_TASKS, /* tasks whose image is the subject */
	HITS_IMAGE_WAITERS, /* tasks whose image is the subject, and that have never run */

	/* The services that are the subject, or use it. */
	HITS_SERVICE,
	HITS_IMAGE,
	HITS_FOLDER,
	HITS_PROCESS,
	HITS_ADDRESS,
	HITS_ROUTE,
	HITS_CERTIFICATE,
	HITS_HOST,

	HITS_LACKING_HOST, /* services with a route for the host name in the detail */
	HITS_PORT, /* services that publish problem_port, or have a route at that port */
};

/* In both texts, $1 stands for the subject and $2 for the detail. */
struct problem_words {
	const char *name; /* the rule in `health` and in the metrics; it never changes */
	enum severity severity;
	enum problem_hits hits;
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
	PROBLEMS_TEXT_MAX = 128 << 10, /* the longest output of problems_write */
};

/* A node's list of problems. Zero it before the first use. */
struct problems {
	struct map items; /* read-only: struct problem values, ordered by kind and subject */
	uint64_t changes; /* read-only: the number of changes so far */
};

void problems_done(struct problems *p);
/* Adds the problem, or replaces its detail. Copies the texts, which may be NULL for "". Control
 * characters become blanks. */
void problems_set(struct problems *p, enum problem_kind kind, const char *subject,
		  const char *detail);
/* Like problems_set, but takes the kind by name, which may be unknown to this version. */
void problems_add(struct problems *p, const struct problem *problem);
/* Removes the problem, if the list has it. subject NULL: all of that kind. */
void problems_clear(struct problems *p, enum problem_kind kind, const char *subject);
/* Returns the problem, borrowed until the next change, or NULL. subject NULL: any of that kind. */
const struct problem *problems_find(const struct problems *p, enum problem_kind kind,
				    const char *subject);

/* Appends a line for each problem: the kind, a blank, the subject, and if there is a detail, a tab
 * and the detail. */
void problems_write(const struct problems *p, struct buf *out);
/* Replaces the list by the problems in lines from problems_write. p->changes stays the same if the
 * list does. */
void problems_read(struct problems *p, struct slice lines);

/* Returns the texts and severity of a kind of problem. For an unknown kind, the texts just show the
 * subject and the detail. */
const struct problem_words *problem_words(const char *kind);

struct problem_port {
	uint16_t number; /* 0: the problem names no port */
	bool is_udp;
};

/* Returns the port of a problem with HITS_PORT. Nodes of all releases write it as NUMBER/PROTOCOL
 * within the subject; if the subject is a peer, the detail's first number is a TCP port. */
struct problem_port problem_port(const struct problem *p);
/* Returns a cause or remedy in the arena, with subject and detail in their places. */
const char *problem_fill(struct arena *a, const char *text, const char *subject,
			 const char *detail);
#endif
