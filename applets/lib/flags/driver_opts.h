/* driver_opts.h - the options of network drivers, and where each is applied. Pure.
 *
 * One table serves compose files, the flags of commands and the API's warnings. It also gives each
 * option a class (key_class.h): whether it may be ignored, or is a restriction, which must not be
 * dropped silently. An option that is not in the table is treated as a restriction. tools/docs
 * copies the table to the manual.
 */
#ifndef SB_APPLETS_SPEC_DRIVER_OPTS_H
#define SB_APPLETS_SPEC_DRIVER_OPTS_H
#include <stdbool.h>
#include "base/err.h"
#include "applets/lib/model/table.h"

#define DRIVER_OPTS_SYSCTLS "com.docker.network.endpoint.sysctls"

/* Where an option is given. Each row of the table has a set of these bits. */
enum driver_opts_place {
	OPTS_OF_OVERLAY = 1 << 0, /* a network of a stack, or of `network create` */
	OPTS_OF_PROJECT = 1 << 1, /* a project's network with the driver bridge or overlay */
	OPTS_OF_MACVLAN = 1 << 2,
	OPTS_OF_IPVLAN = 1 << 3,
	OPTS_OF_IPAM = 1 << 4,
	OPTS_OF_INTERFACE = 1 << 5, /* a service's attachment to a network of the swarm */
	OPTS_OF_EXTERNAL = 1 << 6, /* a network that exists, and keeps its own options */
};

/* Returns the enum driver_opts_place for the options of a swarm network with this driver, which may
 * be NULL. */
enum driver_opts_place driver_opts_place_of(const char *driver, bool is_of_project);
bool driver_opts_is_applied(enum driver_opts_place place, const char *key);
/* Refuses an option that is a restriction and would be ignored. Returns 0, or ERR_UNSUPPORTED with
 * the option and the remedy in msg. */
[[nodiscard]] int driver_opts_check(enum driver_opts_place place, const struct label *option,
				    struct errmsg *msg);
/* Calls driver_opts_check for each option, and returns the first error. */
[[nodiscard]] int driver_opts_check_all(enum driver_opts_place place, const struct labels *options,
					struct errmsg *msg);
#endif
