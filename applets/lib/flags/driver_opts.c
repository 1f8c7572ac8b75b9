/* Implements driver_opts.h. Source of the names: Docker's manual of its network drivers. */
#include "applets/lib/flags/driver_opts.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/flags/key_class.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"

#define NETWORK "com.docker.network."
#define BRIDGE	NETWORK "bridge."
/* Docker reads a boolean as Go does. */
#define TRUE_WORDS  "true t 1"
#define FALSE_WORDS "false f 0"

struct driver_opt {
	const char *names; /* with blanks between them */
	/* the places at which the option takes effect: a set of enum driver_opts_place */
	unsigned applied;
	struct key_class class; /* whether it may be ignored wherever it is not applied */
};

static const struct driver_opt driver_opts[] = {
	{ "encrypted", OPTS_OF_OVERLAY | OPTS_OF_PROJECT, CLASS_RESTRICTS(FALSE_WORDS, NULL) },
	{ NETWORK_MTU_OPTION, OPTS_OF_OVERLAY | OPTS_OF_PROJECT, CLASS_HARMLESS(NULL) },
	{ INTERFACE_PARENT_OPTION, OPTS_OF_MACVLAN | OPTS_OF_IPVLAN, CLASS_HARMLESS(NULL) },
	{ "macvlan_mode", OPTS_OF_MACVLAN, CLASS_HARMLESS(NULL) },
	{ "ipvlan_flag ipvlan_mode", OPTS_OF_IPVLAN, CLASS_HARMLESS(NULL) },
	{ DRIVER_OPTS_SYSCTLS, OPTS_OF_INTERFACE, CLASS_RESTRICTS(NULL, NULL) },
	{ INTERFACE_NAME_OPTION, OPTS_OF_INTERFACE, CLASS_HARMLESS(NULL) },
	{ NETWORK_BINDING_OPTION, OPTS_OF_PROJECT,
	  CLASS_RESTRICTS("0.0.0.0", "give each port that address") },
	{ BRIDGE "enable_icc", 0,
	  CLASS_RESTRICTS(TRUE_WORDS, "give each service a network of its own") },
	{ BRIDGE "enable_ip_masquerade", 0,
	  CLASS_RESTRICTS(TRUE_WORDS, "make the network internal") },
	{ BRIDGE "gateway_mode_ipv4 " BRIDGE "gateway_mode_ipv6", 0,
	  CLASS_RESTRICTS("nat nat-unprotected", "use a local network") },
	{ BRIDGE "inhibit_ipv4", 0, CLASS_RESTRICTS(FALSE_WORDS, "use a local network") },
	{ NETWORK "host_ipv4 " NETWORK "host_ipv6", 0,
	  CLASS_RESTRICTS(NULL, "use a local network") },
	{ NETWORK "enable_ipv4", 0, CLASS_RESTRICTS(TRUE_WORDS, "use a local network") },
	{ BRIDGE "default_bridge " BRIDGE "name " BRIDGE "trusted_host_interfaces", 0,
	  CLASS_HARMLESS(NULL) },
	{ NETWORK "container_iface_prefix " NETWORK "enable_ipv6", 0, CLASS_HARMLESS(NULL) },
	{ NETWORK "driver.overlay.vxlanid_list " NETWORK "ipam.serial", 0, CLASS_HARMLESS(NULL) },
	{ .names = NULL },
};

/* Returns the last row, which has no class, for an unknown option. */
static const struct driver_opt *find_driver_opt(const char *key)
{
	const struct driver_opt *row = driver_opts;

	while (row->names && !words_have(row->names, slice_of(key)))
		row++;
	return row;
}

enum driver_opts_place driver_opts_place_of(const char *driver, bool is_of_project)
{
	if (slice_is(slice_of(driver), "macvlan"))
		return OPTS_OF_MACVLAN;
	if (slice_is(slice_of(driver), "ipvlan"))
		return OPTS_OF_IPVLAN;
	return is_of_project ? OPTS_OF_PROJECT : OPTS_OF_OVERLAY;
}

bool driver_opts_is_applied(enum driver_opts_place place, const char *key)
{
	if (place == OPTS_OF_INTERFACE && settings_find(key, SETTING_OF_INTERFACE))
		return true;
	return (find_driver_opt(key)->applied & place) != 0;
}

int driver_opts_check(enum driver_opts_place place, const struct label *option, struct errmsg *msg)
{
	const struct driver_opt *row = find_driver_opt(option->key);
	const char *instead = row->class.instead;
	const char *other = "";

	if (driver_opts_is_applied(place, option->key))
		return 0;
	if (slice_has_prefix(slice_of(option->key), "x-"))
		return 0;
	if (!key_class_restricts(&row->class, slice_of(option->value)))
		return 0;
	if (place == OPTS_OF_EXTERNAL)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "\"%.80s\" may restrict, but an external network keeps its own "
				  "options: give it to that network, and remove it here",
				  option->key);
	if (!row->names)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "\"%.80s\" is unknown and may restrict, but would be dropped: "
				  "correct or remove it",
				  option->key);
	if (place == OPTS_OF_OVERLAY && (row->applied & OPTS_OF_PROJECT))
		other = "; 'swarmbox compose up' applies it";
	return errmsg_set(msg, ERR_UNSUPPORTED,
			  "\"%s\" restricts, but would be dropped: %s%sremove it%s", option->key,
			  instead ? instead : "", instead ? ", or " : "", other);
}

int driver_opts_check_all(enum driver_opts_place place, const struct labels *options,
			  struct errmsg *msg)
{
	int err = 0;

	for (uint32_t i = 0; i < options->count && err == 0; i++)
		err = driver_opts_check(place, &options->items[i], msg);
	return err;
}
