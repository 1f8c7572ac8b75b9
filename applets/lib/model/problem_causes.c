/* Implements model/problem_causes.h. */
#include "applets/lib/model/problem_causes.h"
#include <string.h>

enum cause_place {
	CAUSE_AT_EITHER,
	CAUSE_AT_SUBJECT, /* reported by the node that the symptom is about, for the same port */
	CAUSE_ABOUT_SUBJECT, /* reported by the same node, with the same subject */
};

static const struct problem_cause {
	enum problem_kind symptom, cause;
	enum cause_place place;
} known_causes[] = {
	{ PROBLEM_ENCRYPTED, PROBLEM_TUN, CAUSE_AT_EITHER },
	{ PROBLEM_ENCRYPTED, PROBLEM_TUNNEL_RIGHTS, CAUSE_AT_EITHER },
	{ PROBLEM_ENCRYPTED, PROBLEM_TUNNEL, CAUSE_AT_EITHER },
	{ PROBLEM_ENCRYPTED, PROBLEM_CLOSED_TUNNEL, CAUSE_AT_EITHER },
	{ PROBLEM_HANDSHAKE, PROBLEM_TUN, CAUSE_AT_EITHER },
	{ PROBLEM_HANDSHAKE, PROBLEM_TUNNEL_RIGHTS, CAUSE_AT_EITHER },
	{ PROBLEM_HANDSHAKE, PROBLEM_TUNNEL, CAUSE_AT_EITHER },
	{ PROBLEM_HANDSHAKE, PROBLEM_CLOSED_TUNNEL, CAUSE_AT_EITHER },
	{ PROBLEM_ENCRYPTED, PROBLEM_VXLAN, CAUSE_AT_EITHER },
	{ PROBLEM_HANDSHAKE, PROBLEM_VXLAN, CAUSE_AT_EITHER },
	{ PROBLEM_ENCRYPTED, PROBLEM_NFTABLES, CAUSE_AT_EITHER },
	{ PROBLEM_HANDSHAKE, PROBLEM_NFTABLES, CAUSE_AT_EITHER },
	/* These two problems mean the same. Only PROBLEM_ENCRYPTED, which is found earlier, is
	 * shown, so that the alert does not change. */
	{ PROBLEM_HANDSHAKE, PROBLEM_ENCRYPTED, CAUSE_ABOUT_SUBJECT },
	{ PROBLEM_ENCRYPTED, PROBLEM_ADDRESS, CAUSE_AT_EITHER },
	{ PROBLEM_HANDSHAKE, PROBLEM_ADDRESS, CAUSE_AT_EITHER },
	{ PROBLEM_UDP, PROBLEM_ADDRESS, CAUSE_AT_EITHER },
	{ PROBLEM_UDP, PROBLEM_VXLAN, CAUSE_AT_EITHER },
	{ PROBLEM_UDP, PROBLEM_CLOSED_VXLAN, CAUSE_AT_EITHER },
	{ PROBLEM_CONTAINERS, PROBLEM_CLOSED_VXLAN, CAUSE_AT_EITHER },
	{ PROBLEM_PORT_UNREACHED, PROBLEM_FORWARDING, CAUSE_AT_EITHER },
	{ PROBLEM_PORT_UNREACHED, PROBLEM_LISTEN, CAUSE_AT_SUBJECT },
	{ PROBLEM_ROUTE_UNREACHED, PROBLEM_CLOSED_PORT, CAUSE_AT_SUBJECT },
	{ PROBLEM_DNS_UNREACHED, PROBLEM_DNS_PORT, CAUSE_AT_EITHER },
	/* A host that routes its tasks' packets into a VPN fails each probe that ends at a task. */
	{ PROBLEM_UDP, PROBLEM_DIVERTED, CAUSE_AT_EITHER },
	{ PROBLEM_ENCRYPTED, PROBLEM_DIVERTED, CAUSE_AT_EITHER },
	{ PROBLEM_CONTAINERS, PROBLEM_DIVERTED, CAUSE_AT_EITHER },
	{ PROBLEM_NAMES, PROBLEM_DIVERTED, CAUSE_AT_EITHER },
	{ PROBLEM_PORT_UNREACHED, PROBLEM_DIVERTED, CAUSE_AT_EITHER },
	{ PROBLEM_NETWORK_UNREACHED, PROBLEM_DIVERTED, CAUSE_AT_EITHER },
	{ PROBLEM_DNS_UNREACHED, PROBLEM_DIVERTED, CAUSE_AT_EITHER },
	{ PROBLEM_DIVERTED, PROBLEM_SUBNET, CAUSE_AT_EITHER },
};

/* Returns true if the list has the cause at this port. A problem at another port must not hide the
 * symptom, because it may affect only other services. */
static bool has_cause_at_port(const struct problems *list, enum problem_kind kind,
			      struct problem_port port)
{
	for (struct map_entry *e = map_first(&list->items); e; e = map_next(e)) {
		const struct problem *p = e->value;

		if (strcmp(p->kind, problem_kinds[kind].name) != 0)
			continue;
		const struct problem_port at = problem_port(p);

		if (!port.number || !at.number ||
		    (at.number == port.number && at.is_udp == port.is_udp))
			return true;
	}
	return false;
}

bool problem_causes_explain(const struct problem *symptom, const struct problems *own,
			    const struct problems *of_subject)
{
	for (size_t i = 0; i < sizeof(known_causes) / sizeof(known_causes[0]); i++) {
		const struct problem_cause *c = &known_causes[i];
		bool is_about = c->place == CAUSE_ABOUT_SUBJECT;

		if (strcmp(problem_kinds[c->symptom].name, symptom->kind) != 0)
			continue;
		if (c->place != CAUSE_AT_SUBJECT &&
		    problems_find(own, c->cause, is_about ? symptom->subject : NULL))
			return true;
		if (!is_about && of_subject &&
		    has_cause_at_port(of_subject, c->cause, problem_port(symptom)))
			return true;
	}
	return false;
}

bool problem_causes_need_all(const char *kind)
{
	return strcmp(kind, problem_kinds[PROBLEM_PORT_ADDRESS].name) == 0;
}
