/* Implements helper_options.h. */
#include "applets/lib/cli/helper_options.h"

const struct option helper_options[] = {
	{ "netmap", 0, OPTION_STRING, "file", NULL,
	  "File with the nodes, ports and tasks; reread when it changes",
	  offsetof(struct helper_options, netmap), NULL },
	{ .name = NULL },
};
