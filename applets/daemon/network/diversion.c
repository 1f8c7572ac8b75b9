/* Implements diversion.h. A bridge's route may be missing for a moment, until the worker has
 * restored it. So only the second failure in a row counts. */
#include "applets/daemon/network/diversion.h"
#include "applets/lib/model/problem.h"
#include "applets/worker/network/connectivity_probes.h"
#include "io/sock.h"

void diversion_check(struct diversion *v, const struct data_plane *d, struct problems *problems)
{
	char subnet_text[IP_TEXT_MAX], source_text[IP_TEXT_MAX];
	struct ip_subnet subnet = {};
	struct ip source = {};

	/* Ask for the subnet's second host address, because the first is the gateway, which belongs
	 * to this host. */
	if (connectivity_probes_choose_subnet(d, v->turn, &subnet))
		source = sock_own_address(ip_of_v4(ip_v4(subnet.first) + 2));
	const bool is_diverted = ip_is_set(source) && !ip_in_subnet(source, &subnet);

	if (!is_diverted) {
		problems_clear(problems, PROBLEM_DIVERTED, nullptr);
		v->turn++;
	} else if (v->was_diverted && !problems_find(problems, PROBLEM_DIVERTED, nullptr)) {
		problems_set(problems, PROBLEM_DIVERTED, ip_format_subnet(&subnet, subnet_text),
			     ip_format(source, source_text));
	}
	v->was_diverted = is_diverted;
}
