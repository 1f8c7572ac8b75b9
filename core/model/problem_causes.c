/* Implements model/problem_causes.h. */
#include "model/problem_causes.h"
#include <string.h>

static const struct problem_cause {
	enum problem_kind symptom, cause;
} known_causes[] = {
	{ PROBLEM_ENCRYPTED, PROBLEM_TUN },
	{ PROBLEM_ENCRYPTED, PROBLEM_TUNNEL_RIGHTS },
	{ PROBLEM_ENCRYPTED, PROBLEM_TUNNEL },
	{ PROBLEM_HANDSHAKE, PROBLEM_TUN },
	{ PROBLEM_HANDSHAKE, PROBLEM_TUNNEL_RIGHTS },
	{ PROBLEM_HANDSHAKE, PROBLEM_TUNNEL },
	{ PROBLEM_UDP, PROBLEM_VXLAN },
	{ PROBLEM_PORT_UNREACHED, PROBLEM_FORWARDING },
	{ PROBLEM_DNS_UNREACHED, PROBLEM_DNS_PORT },
};

bool problem_causes_explain(const struct problems *list, const char *symptom)
{
	for (size_t i = 0; list && i < sizeof(known_causes) / sizeof(known_causes[0]); i++) {
		if (strcmp(problem_kinds[known_causes[i].symptom].name, symptom) == 0 &&
		    problems_find(list, known_causes[i].cause, NULL))
			return true;
	}
	return false;
}
