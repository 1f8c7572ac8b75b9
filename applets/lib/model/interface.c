/* Implements interface.h. The control loops call these functions for each service, so the usual
 * case without options must be fast. */
#include "applets/lib/model/interface.h"
#include <string.h>
#include "base/err.h"
#include "base/ip.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/service.h"
#include "applets/lib/model/settings.h"

enum { VLAN_ID_MAX = 4094 };

bool interface_is_direct_driver(const char *driver)
{
	return driver && (strcmp(driver, "macvlan") == 0 || strcmp(driver, "ipvlan") == 0);
}

bool interface_is_local(const struct network_target *target)
{
	return target->driver_opts.count && settings_of_interface(&target->driver_opts).is_local;
}

const char *interface_address(const struct network_target *target)
{
	return target->driver_opts.count && !slice_of(target->address).len ?
		       settings_of_interface(&target->driver_opts).ip :
		       target->address;
}

bool interface_is_fixed(const struct task_spec *spec)
{
	const struct network_target *all = spec->networks.items;

	for (uint32_t i = 0; i < spec->networks.count; i++) {
		if (!all[i].driver_opts.count)
			continue;
		const struct settings set = settings_of_interface(&all[i].driver_opts);

		if (set.ip || set.ip6 || set.mac_address || set.link_local_ips)
			return true;
	}
	return false;
}

bool interface_has_parent(const struct node_description *node, const struct network_spec *network)
{
	const struct slice parent =
		slice_of(labels_get(&network->options, INTERFACE_PARENT_OPTION));
	struct slice vlan = parent;
	const struct slice trunk = slice_cut(&vlan, '.');
	uint64_t id = 0;
	const int is_creatable = slice_to_u64(vlan, VLAN_ID_MAX, &id) == 0 && id &&
				 parent.len <= LINK_NAME_MAX &&
				 !engine_is_older(&node->engine, ANY_DOCKER);

	for (uint32_t i = 0; i < node->interfaces.count; i++)
		if (slice_is(parent, node->interfaces.items[i]) ||
		    (is_creatable && slice_is(trunk, node->interfaces.items[i])))
			return true;
	return false;
}

const char *interface_option(struct arena *a, const char *field)
{
	const struct label_setting *s =
		settings_find(arena_printf(a, "swarmbox.%s", field), SETTING_OF_INTERFACE);

	return s ? s->name : NULL;
}

/* Returns true for six pairs of hex digits that form a unicast address. The lowest bit of the first
 * byte marks multicast. */
static bool is_unicast_mac(const char *text)
{
	enum { MAC_TEXT_LEN = 17 };

	if (strlen(text) != MAC_TEXT_LEN || !text[strspn(text, "0:-")] ||
	    !strchr("02468aceACE", text[1]))
		return false;
	for (int i = 0; i < MAC_TEXT_LEN; i++)
		if (!strchr(i % 3 == 2 ? ":-" : "0123456789abcdefABCDEF", text[i]))
			return false;
	return true;
}

/* Parses an address without brackets. The engine gets the text unchanged, and does not accept
 * them. */
static int parse_plain(struct slice text, struct ip *out)
{
	return text.len > 0 && text.data[0] == '[' ? ERR_INVALID : ip_parse(text, out);
}

/* Returns true if all addresses in the comma-separated list are in 169.254.0.0/16 or fe80::/10. */
static bool are_link_local(struct slice list)
{
	do {
		struct ip a;

		if (parse_plain(slice_cut(&list, ','), &a) < 0 ||
		    (ip_v4(a) >> 16 != 0xa9fe && !ip_is_link_local(a)))
			return false;
	} while (list.data);
	return true;
}

/* Returns a description of the expected value, or NULL if the value is valid. */
static const char *expected_of_option(const char *key, const char *value)
{
	const struct slice text = slice_of(value);
	struct ip a;

	if (strcmp(key, IP_OPTION) == 0 && ipv4_parse(text, &(uint32_t){ 0 }) < 0)
		return "an IPv4 address";
	if (strcmp(key, IP6_OPTION) == 0 && (parse_plain(text, &a) < 0 || ip_family(a) != IP_V6))
		return "an IPv6 address";
	if (strcmp(key, MAC_OPTION) == 0 && !is_unicast_mac(value))
		return "an interface's MAC address, such as 02:00:00:12:34:56";
	if (strcmp(key, LINK_LOCAL_OPTION) == 0 && !are_link_local(text))
		return "a list of addresses in 169.254.0.0/16 or fe80::/10";
	if (strcmp(key, GW_PRIORITY_OPTION) == 0 &&
	    slice_to_u64(slice_of(value + (*value == '-')), INT32_MAX, &(uint64_t){ 0 }) < 0)
		return "a whole number";
	if (strcmp(key, LOCAL_OPTION) == 0 && !slice_is(text, "true") && !slice_is(text, "false"))
		return "true or false";
	return NULL;
}

int interface_check_option(const char *key, const char *value, struct errmsg *msg)
{
	const char *expected = expected_of_option(key, value);

	return expected ? errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not %s",
				     SLICE_SHOWN(slice_of(value)), expected) :
			  0;
}

struct labels interface_engine_options(struct arena *a, const struct labels *options)
{
	struct labels rest = { arena_array(a, options->count, sizeof(*rest.items)), 0 };

	for (uint32_t i = 0; i < options->count; i++)
		if (!settings_find(options->items[i].key, SETTING_OF_INTERFACE))
			rest.items[rest.count++] = options->items[i];
	return rest;
}
