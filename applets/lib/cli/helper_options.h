/* helper_options.h - the option with which the daemon starts acme. Pure. */
#ifndef SB_APPLETS_CLI_HELPER_OPTIONS_H
#define SB_APPLETS_CLI_HELPER_OPTIONS_H
#include "applets/lib/cli/option.h"

struct helper_options {
	const char *netmap;
};
extern const struct option helper_options[];
#endif
