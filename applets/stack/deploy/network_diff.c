/* Implements network_diff.h. */
#include "applets/stack/deploy/network_diff.h"
#include <string.h>
#include "applets/lib/flags/ports.h"
#include "base/ip.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

/* Returns the network's entry for that subnet, or NULL. IPv6 has several spellings. */
static const struct json *find_subnet(const struct json *have, const char *subnet)
{
	const struct json *e = json_first(json_get(json_get(have, "IPAM"), "Config"));
	struct ip_subnet parsed;
	char text[IP_TEXT_MAX];

	if (subnet && ipv6_parse_subnet(slice_of(subnet), &parsed) == 0)
		subnet = ip_format_subnet(&parsed, text);
	while (e && !slice_equal(json_string(json_get(e, "Subnet")), slice_of(subnet)))
		e = json_next(e);
	return e;
}

static bool has_other_option(const struct json *have, const struct network_spec *want,
			     const char *key)
{
	return !slice_equal(json_string(json_get(json_get(have, "Options"), key)),
			    slice_of(labels_get(&want->options, key)));
}

const char *network_diff_restriction(const struct json *have, const struct network_spec *want)
{
	const struct slice binding = slice_of(labels_get(&want->options, NETWORK_BINDING_OPTION));

	if (want->internal && !json_is_true(json_get(have, "Internal")))
		return "\"internal\"";
	if (binding.len && !slice_is(binding, "0.0.0.0") &&
	    has_other_option(have, want, NETWORK_BINDING_OPTION))
		return "the file's binding address";
	if (labels_get(&want->options, "encrypted") &&
	    !json_get(json_get(have, "Options"), "encrypted"))
		return "encryption";
	return NULL;
}

const char *network_diff_for_sharing(struct arena *a, const struct json *have,
				     const struct network_spec *want)
{
	const struct json *its = json_get(json_get(have, "IPAM"), "Config");
	const struct ipam_config *subnets = want->ipam.config.items;
	const char *driver = json_text(a, have, "Driver");

	if (strcmp(strcmp(driver, "bridge") == 0 ? "overlay" : driver, want->driver) != 0)
		return arena_printf(a, "the driver %s (it has %s)", want->driver, driver);
	if (has_other_option(have, want, "parent"))
		return "the same parent";
	for (uint32_t i = 0; i < want->ipam.config.count; i++)
		if (subnets[i].subnet && !find_subnet(have, subnets[i].subnet))
			return arena_printf(a, "the subnet %s (it has %s)", subnets[i].subnet,
					    json_text(a, json_first(its), "Subnet"));
	return network_diff_restriction(have, want);
}

/* Returns true if the gateway differs. The managers store an IPv4 gateway without a prefix length,
 * and choose the IPv6 gateway of an overlay network themselves. */
static bool has_other_gateway(const struct json *have, const struct network_spec *want,
			      const char *gateway)
{
	struct slice stored = json_string(json_get(have, "Gateway")), given = slice_of(gateway);

	if (!have || !gateway ||
	    (strchr(gateway, ':') && !interface_is_direct_driver(want->driver)))
		return false;
	return !slice_equal(slice_cut(&stored, '/'), slice_cut(&given, '/'));
}

static bool has_other_addresses(const struct json *have, const struct network_spec *want)
{
	for (uint32_t i = 0; i < want->ipam.config.count; i++) {
		const struct ipam_config *c = LIST_AT(&want->ipam.config, struct ipam_config, i);
		const struct json *e = find_subnet(have, c->subnet);

		if ((c->subnet && !e) || has_other_gateway(e, want, c->gateway))
			return true;
		if (c->ip_range && !slice_is(json_string(json_get(e, "IPRange")), c->ip_range))
			return true;
	}
	return false;
}

/* Returns true if an option such as ipvlan_mode differs, or has been dropped from the file. */
static bool has_other_driver_options(const struct json *have, const struct network_spec *want)
{
	const struct json *options = json_get(have, "Options");

	if (!interface_is_direct_driver(want->driver))
		return false;
	for (uint32_t i = 0; i < want->options.count; i++)
		if (!slice_is(json_string(json_get(options, want->options.items[i].key)),
			      want->options.items[i].value))
			return true;
	return json_count(options) != want->options.count ||
	       !slice_is(json_string(json_get(have, "Driver")), want->driver);
}

bool network_diff_exists(const struct json *have, const struct network_spec *want)
{
	return has_other_addresses(have, want) || has_other_option(have, want, "parent") ||
	       has_other_option(have, want, NETWORK_BINDING_OPTION) ||
	       has_other_driver_options(have, want) ||
	       json_is_true(json_get(have, "Internal")) != want->internal ||
	       json_is_true(json_get(have, "Attachable")) != want->attachable ||
	       json_is_true(json_get(have, "EnableIPv6")) != want->enable_ipv6 ||
	       !json_get(json_get(have, "Options"), "encrypted") !=
		       !labels_get(&want->options, "encrypted");
}
